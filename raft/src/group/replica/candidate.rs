//! Election candidacy of a replica.
//!
//! Owns: telling the consensus core.
//! Must not know: when a node is fit to lead (see [`crate::group::fitness`]).
//! Invariants: a replica that was destroyed here stands for nothing before it is whole (see [`crate::group::rejoin_guard`]).

use super::Replica;
use crate::group::fitness::Fitness;
use openraft::async_runtime::watch::WatchReceiver;

impl Replica {
    /// Whether it has again what it once had, if it was destroyed here before; see [`crate::group::rejoin_guard`].
    #[must_use]
    pub fn is_whole(&self) -> bool {
        self.0.rejoin_guard.is_lifted(self.0.raft.metrics().borrow_watched().last_applied)
    }

    /// Lets it stand for election from now on, or not, as its node is so fit to lead; in vain while it is not whole.
    pub fn campaigns(&self, fitness: Fitness) {
        let may = fitness == Fitness::Fit || {
            let alone = self.members().0.voters.len() == 1;
            fitness.may_campaign(alone, self.0.liveness.silence())
        };
        self.0.raft.runtime_config().elect(may && self.is_whole());
    }

    /// Stands for election now, unless a leader is known to be alive.
    pub async fn campaign(&self) {
        self.wake();
        if self.is_whole()
            && let Err(error) = self.0.raft.trigger().elect(true).await
        {
            tracing::warn!(group = %self.0.group, %error, "cannot start an election");
        }
    }
}
