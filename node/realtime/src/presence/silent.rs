//! Unresponsive shards, which are asked less often.
//!
//! Owns: which of them are still asked who is there, and by whom.
//! Must not know: what they are asked.
//! Invariants: a shard that fails is asked by everybody for [`GRACE`], then by one every [`SILENCE`], which is shorter than a
//! device insists on an answer of all; its first answer ends that.

use messenger_proto::ids::ShardId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// For so long after its first failure a shard is still asked for every device: it may just be electing a leader.
const GRACE: Duration = Duration::from_secs(5);
/// How long one that fails on is left alone then.
const SILENCE: Duration = Duration::from_secs(3);

/// Shards that did not answer: since when, and until when nobody asks them.
#[derive(Debug, Default)]
pub(crate) struct Silent {
    shards: Mutex<BTreeMap<ShardId, (Instant, Instant)>>,
    /// Held by the one device that repeats a lookup which omitted such shards.
    pub(super) completions: tokio::sync::Mutex<()>,
}

impl Silent {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<ShardId, (Instant, Instant)>> {
        self.shards.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Which of some shards to ask: of those that fail, only those whose time has come, and then whoever asks does for all
    /// others. With `whole` it is `None` if that is not all of them, and nobody's turn is taken.
    pub(super) fn take_turns(&self, shards: Vec<ShardId>, whole: bool) -> Option<BTreeSet<ShardId>> {
        let (mut silent, now) = (self.lock(), Instant::now());
        // What is long ago says nothing any more.
        silent.retain(|_, (_, until)| now < *until + SILENCE);
        let is_asked =
            |shard: &ShardId| silent.get(shard).is_none_or(|(since, until)| now < *since + GRACE || now >= *until);
        let all = shards.len();
        let asked: BTreeSet<ShardId> = shards.into_iter().filter(is_asked).collect();
        if whole && asked.len() < all {
            return None;
        }
        for shard in &asked {
            if let Some((since, until)) = silent.get_mut(shard)
                && now >= *since + GRACE
            {
                *until = now + SILENCE;
            }
        }
        Some(asked)
    }

    /// Whether a shard answered.
    pub(super) fn note(&self, shard: ShardId, answers: bool) {
        let (mut silent, now) = (self.lock(), Instant::now());
        if answers {
            silent.remove(&shard);
        } else {
            silent.entry(shard).or_insert((now, now)).1 = now + SILENCE;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_silent_shard_is_asked_by_one_now_and_then() {
        let (silent, [dead, alive]) = (Silent::default(), [ShardId(1), ShardId(2)]);
        let asked = |whole| silent.take_turns(vec![dead, alive], whole).map(|asked| asked.len());
        assert_eq!(asked(true), Some(2));
        silent.note(dead, false);
        assert_eq!([asked(true), asked(true)], [Some(2), Some(2)], "it may be electing");
        tokio::time::advance(SILENCE).await;
        silent.note(dead, false);
        tokio::time::advance(Duration::from_secs(2)).await;
        assert_eq!([asked(true), asked(false)], [None, Some(1)]);
        tokio::time::advance(SILENCE / 2).await;
        assert_eq!([asked(true), asked(true), asked(false)], [Some(2), None, Some(1)], "one asks");
        silent.note(dead, true);
        assert_eq!([asked(true), asked(true)], [Some(2), Some(2)]);
        silent.note(dead, false);
        tokio::time::advance(SILENCE * 2).await;
        assert_eq!([asked(true), asked(true)], [Some(2), Some(2)], "that was long ago");
    }
}
