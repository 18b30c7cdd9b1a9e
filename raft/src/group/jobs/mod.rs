//! The job queue of a shard: its leader runs what is due, at least once.
//!
//! Owns: the workers of a replica, one per kind, and waking them.
//! Must not know: what a job does (see [`kinds`]); what becomes of one after a run (see [`machine::first_jobs`]).
//! Invariants: only a leader begins anything, and ends what it began when it leads no more; what is under way of a kind is
//! bounded, as is what is read to find it, however much waits; a shard without jobs costs nothing.
//!
//! Messages that disappear are worked off by the same loop over rows of their own (see [`messages`]), and so are webhook
//! deliveries (see [`deliveries`]).

pub mod courier;
mod deliveries;
pub mod kinds;
mod messages;
mod queue;
mod run;

use super::outcome::Proposed;
use super::proposer::Proposer;
use super::reads::ReadGate;
use crate::clock::HybridClock;
use crate::store::GroupReader;
use crate::types::Vote;
use deliveries::Deliveries;
pub(super) use deliveries::cost::timed_entry;
use futures_util::future::join_all;
use kinds::Kinds;
use messages::Messages;
use messenger_proto::meta::ClusterState;
use messenger_proto::request::CommandHeader;
use messenger_proto::restore::ResumeDeletions;
use queue::{PAUSE_FAILED, work_off};
use run::KindQueue;
use tokio::sync::watch;
use tokio::time::sleep;

/// A group's jobs at this replica; cheap to clone.
#[derive(Clone)]
pub struct Jobs {
    reader: GroupReader,
    pub(super) kinds: Kinds,
    wake: watch::Sender<()>,
    /// Separate, because every message may wake it.
    wake_deliveries: watch::Sender<()>,
    /// The slots from this one up have moved to child shards since the replica started.
    slots_end: watch::Sender<u32>,
}

/// What running jobs takes of a replica.
pub(super) struct Means<L> {
    pub(super) proposer: Proposer,
    pub(super) gate: ReadGate,
    pub(super) clock: HybridClock,
    /// The vote by which this replica leads, if it does.
    pub(super) leads: L,
}

impl Jobs {
    /// Jobs whose workers are yet to be started.
    #[must_use]
    pub fn new(reader: GroupReader, kinds: Kinds) -> Self {
        let (wake, wake_deliveries) = (watch::Sender::new(()), watch::Sender::new(()));
        Self { reader, kinds, wake, wake_deliveries, slots_end: watch::Sender::new(u32::MAX) }
    }

    /// Says that something may be due sooner than what is known, or that this replica may lead now, or no longer.
    pub fn wake(&self) {
        self.wake.send_replace(());
        self.wake_deliveries();
    }

    /// Reports that the slots from `at` up have moved to a child shard. Running jobs of those slots are stopped, and the outcomes of
    /// their deliveries are discarded. Call it before the results of the split's log entry are returned.
    pub fn divided(&self, at: u32) {
        self.slots_end.send_replace(at);
        self.wake();
    }

    /// Reports that a queue of webhook deliveries has changed.
    pub fn wake_deliveries(&self) {
        self.wake_deliveries.send_replace(());
    }

    /// Waits until the shard has stored the cluster's history, and proposes that while this replica leads. A shard on an old copy would
    /// otherwise erase and send until its first write on the unconfirmed timeline.
    async fn catch_up<L: Fn() -> Option<Vote>>(&self, means: &Means<L>, record: &ClusterState) {
        let mut woken = self.wake.subscribe();
        loop {
            let is_outdated = messenger_machine::is_outdated(&self.reader.view(), record);
            match is_outdated {
                Ok(false) => return,
                Ok(true) => {}
                Err(error) => self.reader.fail("reading the shard's history", &error.to_string()),
            }
            if (means.leads)().is_none() {
                // The sender lives in `self`.
                let _ = woken.changed().await;
            } else if !matches!(
                means.proposer.propose_own(&CommandHeader::INTERNAL.with(ResumeDeletions {})).await,
                Ok(Proposed::Applied(Ok(_)))
            ) {
                sleep(PAUSE_FAILED).await;
            }
        }
    }

    /// Runs what is due while this replica leads. `record` must be current in its run, timeline and confirmation.
    pub(super) async fn work<L>(&self, means: &Means<L>, record: &ClusterState)
    where
        L: Fn() -> Option<Vote> + Send + Sync,
    {
        self.catch_up(means, record).await;
        let messages = Messages { reader: &self.reader, proposer: &means.proposer };
        let queues = self.kinds.all().map(|kind| KindQueue {
            kind,
            runtime: &self.kinds.runtime,
            reader: &self.reader,
            proposer: &means.proposer,
            gate: &means.gate,
            clock: &means.clock,
            slots_end: &self.slots_end,
        });
        let queues: Vec<_> = queues.collect();
        let all = queues.iter().map(|queue| work_off(queue, &self.reader, means, self.wake.subscribe()));
        let deliveries = self.kinds.courier.as_deref().filter(|_| !record.is_unconfirmed()).map(|courier| Deliveries {
            courier,
            background: self.kinds.background(),
            looked: std::sync::Mutex::default(),
            prompt_batches: 0.into(),
            runtime: &self.kinds.runtime,
            reader: &self.reader,
            proposer: &means.proposer,
            gate: &means.gate,
            clock: &means.clock,
            slots_end: &self.slots_end,
        });
        let woken = || self.wake_deliveries.subscribe();
        let sending = deliveries.iter().map(|queue| work_off(queue, &self.reader, means, woken()));
        tokio::select! {
            _ = join_all(sending), if deliveries.is_some() => {}
            () = work_off(&messages, &self.reader, means, self.wake.subscribe()) => {}
            _ = join_all(all), if !queues.is_empty() => {}
        }
    }
}
