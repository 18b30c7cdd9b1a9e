//! Leadership of this node's replicas: when to hand it over.
//!
//! Owns: looking up what speaks against its leading anything, and handing leaders over.
//! Must not know: by which rule a successor is chosen (see [`crate::group::balance`]), when a replica may stand for election
//! (see [`crate::group::fitness`]), or which nodes take requests.
//! Invariants: a group that was handed over is left alone until its successor has had its time.

use super::Host;
use crate::group::balance::{self, Leader};
use crate::group::fitness::{Fitness, Troubles};
use crate::group::leader_zones;
use crate::group::replica::Replica;

use crate::types::GroupId;
use messenger_proto::ids::{Millis, NodeId};
use messenger_proto::job::{JobCounts, JobKind};
use messenger_proto::meta::ClusterState;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// Leaders handed over per look at the groups.
const TRANSFERS_AT_ONCE: usize = 2;
/// How long a transfer has until another successor may be named.
const TRANSFER_WITHIN: Duration = Duration::from_secs(1);

impl Host {
    /// The longest round trip between two nodes that the timers allow for.
    #[must_use]
    pub fn round_trip(&self) -> Duration {
        self.inner.parts.timing.round_trip
    }

    /// The zones in which leaders should be; empty for no preference.
    #[must_use]
    pub fn leader_zones(&self) -> Vec<String> {
        self.inner.leader_zones.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Sets the zones to which [`Host::balance`] moves leaders.
    pub fn set_leader_zones(&self, zones: Vec<String>) {
        *self.inner.leader_zones.lock().unwrap_or_else(PoisonError::into_inner) = zones;
    }

    /// The nodes that should lead the group of a replica that leads, best first.
    fn ranking(&self, record: &ClusterState, replica: &Replica) -> Vec<NodeId> {
        let zones = self.leader_zones();
        if let Some(shard) = replica.group().shard() {
            return leader_zones::of_shard(record, &zones, shard);
        }
        let voters: Vec<NodeId> = replica.voters().iter().map(|voter| voter.node).collect();
        leader_zones::of_meta(record, &zones, self.node(), &voters)
    }

    /// What speaks against this node's leading anything.
    #[must_use]
    pub fn troubles(&self) -> Troubles {
        Troubles {
            short_of_disk: self.inner.budget.is_short_of_disk(),
            disk_stalled: self.inner.stall.is_unfit(),
            clock_off: !self.inner.parts.clock.leads_ok(),
        }
    }

    /// Sends away whoever listens to shards here of which nothing would come, or late: while the disk does not answer, and of
    /// replicas that have no leader or much to catch up with. To be called once a second.
    pub fn dismiss_listeners(&self) {
        let is_stuck = self.inner.stall.is_stuck();
        for replica in self.replicas().iter().filter(|replica| replica.is_behind() || is_stuck) {
            replica.tail().dismiss();
        }
    }

    /// How many groups this node leads.
    #[must_use]
    pub fn leads(&self) -> usize {
        self.replicas().iter().filter(|replica| replica.leads()).count()
    }

    /// The kinds of jobs that this node runs.
    pub fn job_kinds(&self) -> impl Iterator<Item = &JobKind> {
        self.inner.parts.jobs.names()
    }

    /// The time by the cluster's clocks.
    #[must_use]
    pub fn now(&self) -> Millis {
        self.inner.parts.clock.agreed()
    }

    /// How many jobs there are of each kind in the shards that this node leads, and by which time. Reads the disk.
    #[must_use]
    pub fn job_counts(&self) -> (Millis, Vec<JobCounts>) {
        let now = self.inner.parts.clock.agreed();
        let led = self.replicas().into_iter().filter(Replica::leads);
        let counts = led.flat_map(|replica| match messenger_machine::job_counts(&replica.reader().view(), now) {
            Ok(counts) => counts,
            Err(error) => {
                replica.reader().fail("counting jobs", &error.to_string());
                Vec::new()
            }
        });
        (now, JobCounts::sum(counts))
    }

    /// The nodes that leaders could be handed to, if they take requests: none while everything is where it should be.
    #[must_use]
    pub fn successors(&self, yielding: bool) -> BTreeSet<NodeId> {
        let record = self.inner.record.borrow().clone();
        let this = self.inner.parts.node;
        let led = self.replicas().into_iter().filter(Replica::leads);
        led.flat_map(|led| balance::candidates(this, &led.voters(), &self.ranking(&record, &led), yielding)).collect()
    }

    /// Hands over leaders that should be elsewhere, a few at a time, all of them when `yielding`; only to nodes that
    /// are `ready`. Says how many groups this node still leads.
    pub async fn balance(&self, yielding: bool, ready: &BTreeSet<NodeId>) -> usize {
        let (mut led, mut moved) = (0, 0);
        let record = self.inner.record.borrow().clone();
        let node = self.inner.parts.node;
        for replica in self.replicas().into_iter().filter(Replica::leads) {
            led += 1;
            if (!yielding && moved >= TRANSFERS_AT_ONCE) || self.is_moving(replica.group()) {
                continue;
            }
            let sent = self.inner.parts.store.sending();
            let is_sending = sent.is_some_and(|sent| sent.group == replica.group());
            let leader = Leader { node, yielding, occupied: is_sending || replica.members().0.joint };
            let ranking = self.ranking(&record, &replica);
            if let Some(to) = balance::successor(leader, &replica.voters(), &ranking, ready) {
                tracing::info!(group = %replica.group(), %to, "transferring leadership");
                self.moving().insert(replica.group(), Instant::now());
                replica.transfer(to).await;
                moved += 1;
            }
        }
        led
    }

    /// Whether a successor was named so lately that another one would only get in its way.
    fn is_moving(&self, group: GroupId) -> bool {
        // The request, a vote and the successor's first entry cross the network.
        let within = TRANSFER_WITHIN + 3 * self.round_trip();
        self.moving().get(&group).is_some_and(|since| since.elapsed() < within)
    }

    fn moving(&self) -> MutexGuard<'_, BTreeMap<GroupId, Instant>> {
        self.inner.moving.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Lets this node's replicas stand for election as far as a node so fit may. To be called once a second.
    pub fn campaigns(&self, fitness: Fitness) {
        for replica in self.replicas() {
            replica.campaigns(fitness);
        }
    }
}
