//! Merging the pages that several shards return for one list.
//!
//! Owns: where the merged page ends.
//! Must not know: what the list contains.
//! Invariants: a page skips no item, although a shard may stop before it has filled its page.

/// Merges each shard's items and the position at which it stopped. Returns up to `limit` items, and the position after which the
/// next page starts.
pub(crate) fn merge<T, P: Ord + Copy>(
    parts: Vec<(Vec<T>, Option<P>)>,
    position: impl Fn(&T) -> P,
    limit: usize,
) -> (Vec<T>, Option<P>) {
    let end = parts.iter().filter_map(|(_, stopped_at)| *stopped_at).min();
    let mut items: Vec<T> = parts.into_iter().flat_map(|(items, _)| items).collect();
    items.retain(|item| end.is_none_or(|end| position(item) <= end));
    items.sort_by_key(&position);
    if items.len() <= limit {
        return (items, end);
    }
    items.truncate(limit);
    let next = items.last().map(position);
    (items, next)
}

#[cfg(test)]
mod tests {
    use super::merge;

    #[test]
    fn a_page_ends_where_the_first_shard_stopped_or_at_the_limit() {
        let parts = || vec![(vec![1, 4], Some(5)), (vec![2, 3, 9], None)];
        assert_eq!(merge(parts(), |item| *item, 10), (vec![1, 2, 3, 4], Some(5)));
        assert_eq!(merge(parts(), |item| *item, 3), (vec![1, 2, 3], Some(3)));
        assert_eq!(merge(vec![(vec![2], None), (vec![1], None)], |item| *item, 2), (vec![1, 2], None));
    }
}
