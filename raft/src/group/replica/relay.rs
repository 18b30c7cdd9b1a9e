//! Relaying of the meta log to the replicas that are not members of the group.
//!
//! For example, the leader commits a placement change with the voters. Node 6 has a request waiting at a voter, which responds as
//! soon as it has applied the entry. Node 6 passes the entry to its Raft core, applies it, and responds to the request of node 11.
//!
//! Owns: both sides of that request, and switching to another relay.
//! Must not know: what the entries contain, or how a node reports that it has no relay.
//! Invariants: a relay sends only applied entries, under the vote of an elected leader whose log contains them. Every relayed append
//! is therefore one that this leader could have sent. Voters request nothing, so relays take no part in commits or elections.

use super::Replica;
use crate::group::meta_relays::relays_of;
use crate::group::timing::Timing;
use crate::transport::{Append, Lane, LinkError, Links, Method, decode_append, encode_append};
use crate::types::LogId;
use crate::wire::LogIdWire;
use bytes::Bytes;
use messenger_proto::ids::NodeId;
use messenger_proto::meta::NodeState;
use messenger_proto::wire::Wire;
use messenger_proto::wire_struct;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::storage::RaftLogReader;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How long a relay waits for new entries before it responds without any.
const HOLD: Duration = Duration::from_secs(1);
/// How much longer a response may take within one data center.
const SLACK: Duration = Duration::from_millis(500);
/// After this time, a node tries its first relay again, which keeps the tree balanced.
const RETURN_AFTER: Duration = Duration::from_secs(30);

wire_struct! {
    /// The body of [`Method::MetaLog`].
    struct MetaLogRequest { 1 => applied: Option<LogIdWire>, 2 => may_wait: bool }
}

wire_struct! {
    /// Its response.
    struct MetaLogResponse {
        /// The relay has had recent contact with a leader, directly or through its own relay, and is applying its log.
        1 => is_connected: bool,
        /// An encoded append, or empty if there are no new entries.
        2 => append: Bytes,
    }
}

fn next_index(position: Option<LogId>) -> u64 {
    position.map_or(0, |position| position.index.saturating_add(1))
}

impl Replica {
    /// Whether this replica receives its log from a relay.
    #[must_use]
    pub fn has_relay(&self) -> bool {
        self.0.liveness.has_relay()
    }

    /// Serves another node's [`Method::MetaLog`].
    ///
    /// # Errors
    /// Why the caller must use another relay.
    pub async fn relay_log(&self, to: NodeId, request: Bytes) -> Result<Bytes, String> {
        let request = MetaLogRequest::decode_from(request).map_err(|error| error.to_string())?;
        if self.0.record.borrow().state_of(to).is_none_or(|state| state == NodeState::Removed) {
            return Err(format!("node {to} is not in the cluster"));
        }
        let after: Option<LogId> = request.applied.map(Into::into);
        let committed = next_index(self.with_metrics(|metrics| metrics.cluster_committed));
        if request.may_wait {
            self.wait_applied(next_index(after), HOLD).await;
        }
        let append = self.append_for(to, after).await?;
        // Heartbeats still reach a relay that waits for its disk or for a snapshot. The nodes below it must not wait too.
        let is_stuck = self.0.stall.is_stuck() || (append.is_empty() && next_index(after) < committed);
        let is_connected = if is_stuck {
            false
        } else if self.leads() {
            self.is_level()
        } else {
            self.has_direct_contact() || self.0.liveness.is_relayed_within(HOLD + 2 * self.slack())
        };
        Ok(MetaLogResponse { is_connected, append }.to_wire().into())
    }

    /// Encodes the applied entries that follow `after`, up to the size of one read of the log.
    async fn append_for(&self, to: NodeId, after: Option<LogId>) -> Result<Bytes, String> {
        let Some(applied) = self.with_metrics(|metrics| metrics.last_applied).filter(|it| Some(*it) != after) else {
            return Ok(Bytes::new());
        };
        let mut log = self.0.store.log(self.0.group).map_err(|error| error.to_string())?;
        // The append names this relay's own entry before the new ones. The caller compares it with the entries that it has committed.
        let previous = match after {
            Some(after) => log.position(after.index.min(applied.index)).await.map_err(|error| error.to_string())?,
            None => None,
        };
        let previous = previous.or(after);
        let (start, end) = (next_index(previous), next_index(Some(applied)));
        if after.is_some_and(|after| after > applied && after.index > applied.index) {
            return Ok(Bytes::new());
        }
        // The vote is read after the applied position, so it is at least as new as the leader that committed those entries.
        let vote = self.0.raft.with_raft_state(|state| *state.vote_ref()).await.map_err(|error| error.to_string())?;
        // A former leader that received its own vote would resume its term.
        if !vote.committed || vote.leader_id.node_id == to.0 {
            return Err("the relay does not know the current leader".into());
        }
        if start >= end {
            return Ok(encode_append(0, &vote, previous, Some(applied), &[]));
        }
        let entries = log.limited_get_log_entries(start, end).await.map_err(|error| error.to_string())?;
        if entries.first().is_none_or(|first| first.log_id.index != start) {
            return Err(format!("the relay's log no longer has entry {start}"));
        }
        Ok(encode_append(0, &vote, previous, entries.last().map(|last| last.log_id), &entries))
    }

    /// Fetches the log from relays whenever this replica is not a voter. Returns when the cluster is no longer large.
    pub async fn follow_relays(&self, links: &Links) {
        let (mut turn, mut switched_at, mut working) = (0_usize, Instant::now(), None);
        while self.0.record.borrow().is_large() && !self.0.history.is_contradicted() {
            let this = links.local();
            let is_member = self.with_metrics(|it| it.membership_config.membership().get_node(&this.0).is_some());
            self.0.quiescence.set_detached(!is_member && !self.votes_or_leads());
            if switched_at.elapsed() >= RETURN_AFTER {
                turn = 0;
            }
            let Some(relay) = self.relays(this).get(turn).copied() else {
                turn = 0;
                sleep(HOLD).await;
                continue;
            };
            // The first request to a relay does not wait, so that a useless one is skipped quickly.
            match self.fetch(links, relay, working == Some(relay)).await {
                Ok(()) => {
                    self.0.liveness.note_relay();
                    working = Some(relay);
                }
                Err(error) => {
                    tracing::debug!(%relay, error, "cannot fetch the meta log from a relay");
                    (turn, switched_at, working) = (turn + 1, Instant::now(), None);
                }
            }
        }
        self.0.quiescence.set_detached(false);
    }

    fn relays(&self, this: NodeId) -> Vec<NodeId> {
        let Some(members) = self.applied_members().filter(|_| !self.votes_or_leads()) else { return Vec::new() };
        relays_of(&self.0.record.borrow(), &members.voters, this)
    }

    /// Requests entries once, and applies them.
    async fn fetch(&self, links: &Links, relay: NodeId, may_wait: bool) -> Result<(), String> {
        let applied = self.with_metrics(|metrics| metrics.last_applied).map(LogIdWire::from);
        let body = MetaLogRequest { applied, may_wait }.to_wire().into();
        let deadline = Instant::now() + self.slack() + if may_wait { HOLD } else { Duration::ZERO };
        let response = links.call(relay, Lane::Bulk, Method::MetaLog, self.0.group, body, deadline).await;
        if matches!(response, Err(LinkError::Lost(_))) {
            // The link does not count these requests when it detects a silent peer.
            links.check(relay);
        }
        let response = response.map_err(|error| error.to_string())?;
        let response = MetaLogResponse::decode_from(response).map_err(|error| error.to_string())?;
        if !response.append.is_empty() {
            let (_, append) = decode_append(response.append).map_err(|error| error.to_string())?;
            self.apply_relayed(append).await?;
        }
        if response.is_connected { Ok(()) } else { Err("the relay is not following a leader".into()) }
    }

    async fn apply_relayed(&self, append: Append) -> Result<(), String> {
        let Some(last) = append.leader_commit else { return Err("the relayed entries are not committed".into()) };
        self.0.history.check_append(&append, self.with_metrics(|metrics| metrics.local_committed)).await?;
        // While the leader replicates to this node, possibly with a snapshot, it remains the only source. A learner is not
        // notified of its removal, so it waits until that contact has ended.
        if self.has_direct_contact() && self.wait_applied(last.index, self.contact_timeout()).await {
            return Ok(());
        }
        if !self.has_direct_contact() && !self.votes_or_leads() {
            self.wake();
            // After a rejection, the wait below fails.
            let _response = self.0.raft.append_entries(append).await.map_err(|error| error.to_string())?;
        }
        if self.wait_applied(last.index, HOLD).await {
            Ok(())
        } else {
            Err("the relayed entries were not applied".into())
        }
    }

    /// Waits for up to `time`, and returns whether the entry at `index` has been applied.
    async fn wait_applied(&self, index: u64, time: Duration) -> bool {
        let mut metrics = self.0.raft.metrics();
        let applied = async move {
            loop {
                let next = next_index(metrics.borrow_watched().last_applied);
                if next > index {
                    return;
                }
                if metrics.changed().await.is_err() {
                    // The core has stopped. Returning at once would make the caller spin.
                    std::future::pending::<()>().await;
                }
            }
        };
        timeout(time, applied).await.is_ok()
    }

    fn votes_or_leads(&self) -> bool {
        self.votes() || self.leads()
    }

    fn has_direct_contact(&self) -> bool {
        self.0.liveness.is_direct_within(self.contact_timeout())
    }

    /// Shorter than the pauses in the heartbeats of a leader that has lost its quorum.
    fn contact_timeout(&self) -> Duration {
        Timing::for_round_trip(self.0.quiescence.round_trip()).lost_after()
    }

    fn slack(&self) -> Duration {
        SLACK + 4 * self.0.quiescence.round_trip()
    }
}
