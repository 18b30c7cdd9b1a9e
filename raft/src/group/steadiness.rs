//! The period in which a leader must not use the copies of dormant threads.
//!
//! A response stops waiting for a mark once the member's shard has been failing for a while, so that one unavailable shard does not
//! block threads elsewhere. When that shard recovers, its copies can be outdated until those marks are retried. A leader therefore
//! ignores them after its election, and after it has rejected a command or was slow to apply one.
//!
//! Owns: that period.
//! Must not know: what a copy contains.

use crate::types::Vote;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// Longer than a call that delivers marks, together with the pause before the next one.
const RECOVERY: Duration = Duration::from_secs(10);

/// A command that takes longer may have been a mark whose sender has stopped waiting.
const SLOW: Duration = Duration::from_secs(1);

/// The vote by which a replica leads, and the time from which it is steady. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct Steadiness(Arc<Mutex<Option<(Vote, Instant)>>>);

impl Steadiness {
    fn lock(&self) -> MutexGuard<'_, Option<(Vote, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the vote by which the replica leads, if it does.
    pub(super) fn leads_by(&self, vote: Option<Vote>) {
        let mut state = self.lock();
        if state.map(|(vote, _)| vote) != vote {
            *state = vote.map(|vote| (vote, Instant::now() + RECOVERY));
        }
    }

    /// Records that a request failed or timed out at this replica.
    pub(super) fn failed(&self) {
        if let Some((_, from)) = &mut *self.lock() {
            *from = Instant::now() + RECOVERY;
        }
    }

    /// Times a command until the result is dropped, which also happens if its caller gives up.
    pub(super) fn timed(&self) -> Timed<'_> {
        Timed(self, Instant::now())
    }

    /// Whether the replica, which now leads by `vote`, has executed every command for long enough.
    pub(super) fn is_steady(&self, vote: Option<Vote>) -> bool {
        self.lock().is_some_and(|(known, from)| Some(known) == vote && from <= Instant::now())
    }
}

/// See [`Steadiness::timed`].
pub(super) struct Timed<'a>(&'a Steadiness, Instant);

impl Drop for Timed<'_> {
    fn drop(&mut self) {
        if self.1.elapsed() >= SLOW {
            self.0.failed();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    #[tokio::test(start_paused = true)]
    async fn an_election_or_a_failure_suspends_the_use_of_copies() {
        let (steadiness, [first, second]) =
            (Steadiness::default(), [1, 2].map(|term| Some(Vote::new_committed(term, 1))));
        steadiness.leads_by(first);
        assert!(!steadiness.is_steady(first));
        advance(RECOVERY).await;
        steadiness.leads_by(first);
        assert!(steadiness.is_steady(first) && !steadiness.is_steady(second) && !steadiness.is_steady(None));
        drop(steadiness.timed());
        let slow = steadiness.timed();
        advance(SLOW).await;
        assert!(steadiness.is_steady(first));
        drop(slow);
        assert!(!steadiness.is_steady(first));
        advance(RECOVERY).await;
        assert!(steadiness.is_steady(first));
        steadiness.leads_by(second);
        assert!(!steadiness.is_steady(second));
    }
}
