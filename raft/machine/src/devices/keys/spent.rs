//! Set of key numbers that are never stored again, as ranges.
//!
//! Owns: a set of numbers as ranges, and which of them has to go elsewhere when there are too many.
//! Must not know: what the numbers are of, or where they go.
//! Invariants: ranges are in order and apart from each other; a number that was added stays, or goes with its range. There
//! are at most [`SPENT_RANGES_MAX`]. Whoever counts up never has more than a few.

use crate::devices::rows::device::SpentRange;
use messenger_proto::ids::KeyId;
use messenger_proto::limits::SPENT_RANGES_MAX;

/// Whether a number is in the set.
pub(crate) fn contains(ranges: &[SpentRange], id: KeyId) -> bool {
    let after = ranges.partition_point(|range| range.first <= id);
    after.checked_sub(1).and_then(|at| ranges.get(at)).is_some_and(|range| id <= range.last)
}

/// Adds a number; gives a range that there is no room for any more.
#[must_use]
pub(crate) fn add(ranges: &mut Vec<SpentRange>, id: KeyId) -> Option<SpentRange> {
    if contains(ranges, id) {
        return None;
    }
    let at = ranges.partition_point(|range| range.first <= id);
    ranges.insert(at, SpentRange { first: id, last: id });
    join_next(ranges, at);
    if let Some(before) = at.checked_sub(1) {
        join_next(ranges, before);
    }
    (ranges.len() > SPENT_RANGES_MAX).then(|| ranges.remove(0))
}

/// Makes a range and the next one one, if no number is between them.
fn join_next(ranges: &mut Vec<SpentRange>, at: usize) {
    let (Some(range), Some(next)) = (ranges.get(at), ranges.get(at + 1)) else { return };
    if range.last.0.checked_add(1) == Some(next.first.0) {
        let next = ranges.remove(at + 1);
        ranges[at].last = next.last;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    fn number() -> impl Strategy<Value = u64> {
        prop_oneof![4 => 0u64..40, 4 => (0u64..2_000).prop_map(|n| n * 3), 1 => any::<u64>(), 1 => Just(u64::MAX)]
    }

    proptest! {
        #[test]
        fn what_was_added_is_here_or_went_elsewhere_and_nothing_else_is(
            ids in proptest::collection::vec(number(), 0..400),
        ) {
            let (mut ranges, mut gone, mut model) = (Vec::new(), Vec::new(), BTreeSet::new());
            for id in ids {
                // Whoever keeps the others does not ask for them again.
                if !contains(&gone, KeyId(id)) {
                    gone.extend(add(&mut ranges, KeyId(id)));
                    gone.sort_by_key(|range: &SpentRange| range.first);
                }
                model.insert(id);
                prop_assert!(ranges.len() <= SPENT_RANGES_MAX);
            }
            for pair in ranges.windows(2) {
                prop_assert!(pair[0].last.0 + 1 < pair[1].first.0, "{pair:?}");
            }
            prop_assert!(model.iter().all(|id| contains(&ranges, KeyId(*id)) || contains(&gone, KeyId(*id))));
            let all = ranges.iter().chain(&gone).map(|range| u128::from(range.last.0 - range.first.0) + 1);
            prop_assert_eq!(all.sum::<u128>(), model.len() as u128);
        }
    }
}
