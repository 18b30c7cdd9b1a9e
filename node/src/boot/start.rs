//! Startup order of a node's groups.
//!
//! Owns: the order in which its groups start, and what each step waits for; readiness says which that is.
//! Must not know: what a group's replicas do.
//! Invariants: a group that has data here runs here, whatever the placement says by now; none begins anew that has moved. A
//! shard that has lost its majority keeps the node from serving the others for a while, and not for good.

use super::bootstrap::mark_created;
use super::check_in::check_in;
use super::drain::PARENT_ENV;
use super::history::Arrival;
use super::node::Node;
use super::{BootError, behind};
use futures_util::TryFutureExt;
use messenger_base::config::Config;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::{CheckIn, ClusterState};
use messenger_raft::blocking;
use messenger_raft::group::fitness::Fitness;
use messenger_raft::group::host::HostError;
use messenger_raft::group::replica::Replica;
use messenger_raft::types::{GroupId, META_GROUP};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// A node that makes a cluster all alone may have been in one before, whose nodes call it within this: the transport's longest
/// try and longest pause.
const CALLED_WITHIN: Duration = Duration::from_secs(4);
/// How long other nodes are waited for that may not be there. Where nobody listens, that is known at once.
const HEARD_WITHIN: Duration = Duration::from_secs(1);
/// Between two looks at whether every replica has a leader.
const SETTLE_POLL: Duration = Duration::from_millis(25);
/// How long shards without a leader are waited for once others have one; elections take less.
const LED_WITHIN: Duration = Duration::from_secs(15);

impl Node {
    /// Brings the node to where it can take requests.
    pub(super) async fn start(
        &self,
        first: Option<ClusterState>,
        stored: Option<&ClusterState>,
        config: &Config,
    ) -> Result<(), BootError> {
        // Before it votes, or answers for anything: its data may be an old copy.
        self.readiness.waiting("other nodes have not confirmed this node's identity yet");
        self.links.settled(HEARD_WITHIN).await;
        let arrival = Box::pin(self.arrive(stored)).await?;
        self.readiness.waiting("the meta group has no leader yet");
        self.host.start_meta().await?;
        let mut halted = self.host.halted();
        tokio::select! {
            biased;
            Ok(()) = halted.wait_for(|halted| halted.contains_key(&META_GROUP)).map_ok(drop) => {}
            joined = Box::pin(self.join_cluster(first, &arrival, config)) => return joined,
        }
        // The node cannot check in, but its shards may complete a majority, or have two histories too.
        self.start_stored_shards().await?;
        self.readiness.waiting("the node has another history than the meta group; run `messenger cluster resolve`");
        std::future::pending().await
    }

    async fn join_cluster(
        &self,
        first: Option<ClusterState>,
        arrival: &Arrival,
        config: &Config,
    ) -> Result<(), BootError> {
        if let Some(first) = first.filter(|_| self.host.record().borrow().epoch == 0) {
            let members: Vec<(NodeId, String)> =
                first.nodes.iter().map(|node| (node.id, node.peer_addr.clone())).collect();
            // Before anything is made that the next start would go on with. `messenger dev` knows that there is nobody else.
            if members.len() == 1 && std::env::var_os(PARENT_ENV).is_none() {
                self.readiness.waiting("checking whether other nodes know this node, in case its data was lost");
                sleep(CALLED_WITHIN).await;
            }
            self.host.initialize(META_GROUP, &members).await?;
            self.meta.bootstrap(first).await?;
        }
        let mut record = self.host.record();
        self.readiness.waiting("the cluster metadata is not available yet");
        if record.wait_for(|state| state.epoch > 0).await.is_err() {
            return Err(BootError::Runtime("the meta group stopped".into()));
        }
        if config.cluster.bootstrap {
            mark_created(config, self.identity.cluster);
        }
        self.readiness.waiting("the node has not checked in with the meta group yet");
        self.begin_timeline(arrival).await?;
        let begins_run = arrival.begins_run && record.borrow().version.has(Feature::Timelines);
        let this = self.host.node();
        let (run, store, versions) = (Some(self.runs.own()), self.identity.store, self.spoken);
        let known_files = record.borrow().node(this).and_then(|node| node.files);
        let files = match &self.media {
            // In a simulation nothing waits for other threads, as the store does.
            Some(media) if !blocking::is_here() => media.mark_expecting(known_files).await,
            _ => None,
        };
        check_in(
            || async { Ok(self.meta.known_record().await?.node(this).and_then(|node| node.run)) },
            |recorded| self.runs.lacks(this, recorded),
            |found| self.meta.check_in(CheckIn { node: this, store, versions, run, found, files, begins_run }),
        )
        .await?;
        self.announce(config).await?;
        // The shards' leaders take the run and the timeline from the local record.
        let epoch = self.meta.known_record().await?.epoch;
        self.wait_for_record("the cluster metadata is not current yet", |state| state.epoch >= epoch).await;
        // There are no shards before.
        self.wait_for_record("no backup has been restored yet; run `messenger restore`", |state| {
            !state.shards.is_empty()
        })
        .await;
        Box::pin(self.history.renew()).await?;
        let expected = self.start_shards().await?;
        self.readiness.waiting("a replica has no leader yet");
        let led = self.led(&expected).await;
        self.readiness.waiting("a replica is behind its leader");
        behind::catch_up(&self.host, &self.transport, &led).await;
        let has_data = |state: &Arc<ClusterState>| state.restore.is_none() || state.standby().is_some();
        self.wait_for_record("a backup is being restored", has_data).await;
        Ok(())
    }

    /// Waits until the expected shards have leaders; those that do, if others seem to have lost their majority.
    async fn led(&self, expected: &BTreeSet<ShardId>) -> BTreeSet<ShardId> {
        let is_led = |shard: &ShardId| self.host.shard(*shard).is_some_and(|replica| replica.leader().is_some());
        let begun = Instant::now();
        loop {
            let led: BTreeSet<ShardId> = expected.iter().copied().filter(is_led).collect();
            // A halted replica never gets a leader.
            let missing = expected.difference(&led).filter(|shard| self.host.shard(**shard).is_some()).count();
            if missing == 0 {
                return led;
            }
            if !led.is_empty() && begun.elapsed() > LED_WITHIN {
                tracing::warn!(missing, "some shards have no leader; serving the others");
                return led;
            }
            sleep(SETTLE_POLL).await;
        }
    }

    /// Waits until the local record meets a condition, and reports `what` meanwhile.
    async fn wait_for_record(&self, what: &'static str, so_far: impl Fn(&Arc<ClusterState>) -> bool) {
        let mut record = self.host.record();
        if !so_far(&record.borrow()) {
            self.readiness.waiting(what);
            // It ends with the host alone.
            let _ = record.wait_for(so_far).await;
        }
    }

    /// Starts a replica, unless it is halted.
    async fn start_shard(&self, shard: ShardId) -> Result<Option<Replica>, BootError> {
        match self.host.start_shard(shard).await {
            Err(HostError::Halted) => Ok(None),
            started => Ok(Some(started?)),
        }
    }

    async fn start_stored_shards(&self) -> Result<(), BootError> {
        for shard in self.host.stored_shards()? {
            self.start_shard(shard).await?;
        }
        Ok(())
    }

    /// Starts the replicas that have data here, as their groups may count on them whatever the placement says by now, and
    /// those that the placement puts here. Says of which of them it is to be expected that they are led: a group may have
    /// gone on without a replica that was away, and one that is new here waits for its group to take it in.
    async fn start_shards(&self) -> Result<BTreeSet<ShardId>, BootError> {
        let this = self.host.node();
        self.readiness.waiting("replicas are starting");
        self.start_stored_shards().await?;
        self.host.reclaim_destroyed()?;
        // Not the record as this node knows it: by an old one it could begin a group anew that has moved since.
        let state = self.meta.known_record().await?;
        let mut expected = BTreeSet::new();
        for placed in state.shards.iter().filter(|placed| placed.replicas.contains(&this)) {
            // Its parent creates it while catching up.
            if self.host.awaits_split(&state, placed.shard)? {
                continue;
            }
            let Some(replica) = self.start_shard(placed.shard).await? else { continue };
            let is_first = !placed.moved && placed.first_members.contains(&this);
            if is_first || replica.is_known() {
                expected.insert(placed.shard);
            }
            if !is_first {
                continue;
            }
            let address = |id: &NodeId| (*id, state.node(*id).map_or_else(String::new, |node| node.peer_addr.clone()));
            let members: Vec<(NodeId, String)> = placed.first_members.iter().map(address).collect();
            let initialized = self.host.initialize(GroupId::of_shard(placed.shard), &members).await;
            // A replica can be halted at any moment.
            if self.host.shard(placed.shard).is_some() {
                initialized?;
            }
            let should_lead = placed.replicas.first() == Some(&this) && self.host.troubles().fitness() == Fitness::Fit;
            if should_lead && replica.leader().is_none() {
                replica.campaign().await;
            }
        }
        Ok(expected)
    }
}
