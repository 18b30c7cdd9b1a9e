//! Handler of other nodes' calls.
//!
//! Owns: the decoding of calls and their way to the groups, the session registry and the sockets; passing on what is for a node
//! that whoever asks does not reach.
//! Must not know: how calls travel.
//! Invariants: bytes that are no call get an error and nothing else happens; what is passed on is passed on once.

use super::endpoints::Endpoints;
use super::gossip::Gossip;
use super::holders::HolderIndex;
use super::streams::StreamBuffers;
use super::subscribers::Subscribers;
use super::transport::over_link;
use crate::readiness::Readiness;
use bytes::Bytes;
use futures_util::stream::BoxStream;
use messenger_proto::audit::{AuditPage, AuditQuery, SendersAnswer, SendersQuery};
use messenger_proto::ephemeral::{Ephemeral, PresenceAnswer, PresenceCall};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{NodeId, ShardId, Term, UserId};
use messenger_proto::node_settings::NodeSettings;
use messenger_proto::node_stats::NodeStats;
use messenger_proto::query::Query;
use messenger_proto::rpc::{
    ForgetDevice, ForgetUser, Handover, Holders, HoldersQuery, InterestChange, LedShard, NodeCall, NodeStatus,
    NoticeCall, PushFrame, RateBalances, RateUsage, Redirect, RegisterConnection, Relay, RowsAnswer, RowsQuery,
    SessionCall, SessionOutcome, ShardCall, ShardOutcome, ShardRequest, StreamItem, WitnessAnswer,
};
use messenger_proto::secret_rotation::KnownSigningSecret;
use messenger_proto::slot::Slot;
use messenger_proto::split::Extent;
use messenger_proto::wire::Wire;
use messenger_raft::group::host::{Host, Troubles};
use messenger_raft::group::outcome::Lost;
use messenger_raft::group::replica::Replica;
use messenger_raft::transport::{LinkHandler, Links, Method, Parts};
use messenger_raft::types::{GroupId, META_GROUP};
use messenger_router::CallError;
use opentelemetry::context::FutureExt;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::time::Instant;

/// No message at all.
const UNREADABLE: &[u8] = &[0xff];

/// What the node does with calls that no group answers.
pub trait Sessions: Send + Sync + 'static {
    /// Updates a lease or locates a user's connections. This node leads the shard in this term.
    fn session(&self, shard: ShardId, term: Term, call: SessionCall) -> SessionOutcome;
    /// Whether nodes may still be registering their connections with this node, which leads the shard in this term.
    fn is_recovering(&self, shard: ShardId, term: Term) -> bool;
    /// The nodes that may have a connection of a user, whose shard this node leads.
    fn connected_nodes(&self, shard: ShardId, user: &UserId) -> Vec<NodeId>;
    /// Says who is there; this node leads the shard, in this term.
    fn presence(&self, shard: ShardId, term: Term, call: PresenceCall) -> PresenceAnswer;
    /// Closes a connection that a newer one of its device replaced.
    fn close_replaced(&self, session: RegisterConnection);
    /// Handles notices that are delivered by interest.
    fn notices(&self, call: NoticeCall);
    /// Publishes an item to the nodes that need it, including this one.
    fn publish(&self, item: &Ephemeral);
    /// Queues a frame for connections of this node. Returns whether any accepted it.
    fn push_frame(&self, push: &PushFrame) -> bool;
    /// What is known of a device is out of date.
    fn forget_device(&self, device: ForgetDevice);
    /// What is known of a user's devices is out of date.
    fn forget_user(&self, user: ForgetUser);
    /// Records of writes that this node took, unless they can't be read. Reads files.
    fn audit(&self, query: &AuditQuery) -> Option<AuditPage>;
    /// Who sends the most through this node.
    fn senders(&self, query: &SendersQuery) -> SendersAnswer;
    /// How the node is doing, once it counts. Takes a moment.
    fn stats(&self) -> Option<NodeStats>;
    /// What the rows of a replica here come to; `None` if it can't be told.
    fn rows(&self, query: &RowsQuery) -> Option<RowsAnswer>;
    /// Shards whose replicas this node has found to hold different rows.
    fn differing(&self) -> Vec<ShardId>;
    /// The settings that nodes compare, once the node can report them.
    fn settings(&self) -> Option<NodeSettings>;
    /// Counts another node's usage against this node's rate limits. Returns the balances if the report requests them.
    fn absorb_usage(&self, usage: &RateUsage) -> Option<RateBalances>;
}

/// The handler of a node; cheap to clone.
#[derive(Clone)]
pub struct NodeHandler {
    host: Host,
    links: Links,
    sessions: Arc<dyn Sessions>,
    readiness: Readiness,
    /// The runtime for calls that would occupy a consensus thread for too long.
    queries: Handle,
    gossip: Gossip,
    subscribers: Subscribers,
    holders: HolderIndex,
    endpoints: Endpoints,
    streams: StreamBuffers,
}

impl NodeHandler {
    /// A handler for the node's groups and sessions. Stream calls, audit queries and statistics run on `queries`.
    #[must_use]
    pub fn new(host: Host, links: Links, sessions: Arc<dyn Sessions>, readiness: Readiness, queries: Handle) -> Self {
        let (gossip, subscribers) = (Gossip::new(host.node()), Subscribers::default());
        Self {
            host,
            links,
            sessions,
            readiness,
            queries,
            gossip,
            subscribers,
            holders: HolderIndex::default(),
            endpoints: Endpoints::default(),
            streams: StreamBuffers::default(),
        }
    }

    /// The node's view of the other nodes.
    #[must_use]
    pub fn gossip(&self) -> &Gossip {
        &self.gossip
    }

    /// The other nodes that subscribe at this node's replicas.
    #[must_use]
    pub fn subscribers(&self) -> &Subscribers {
        &self.subscribers
    }

    /// The nodes that cache the status of users in the shards that this node leads.
    #[must_use]
    pub fn holders(&self) -> &HolderIndex {
        &self.holders
    }

    /// The node's endpoints.
    #[must_use]
    pub fn endpoints(&self) -> &Endpoints {
        &self.endpoints
    }

    /// The node's groups.
    #[must_use]
    pub fn host(&self) -> &Host {
        &self.host
    }

    /// Carries out a call to a shard.
    pub async fn shard_call(&self, request: &ShardRequest) -> ShardOutcome {
        let shard = request.shard;
        if let ShardCall::Query(Query::DeviceStatus(query)) = &request.call
            && let Some(holder) = query.holder
        {
            self.holders.record(&query.user, holder);
        }
        if let ShardCall::Stream(call) = &request.call {
            let (outcome, chunk) = Box::pin(self.streams.call(&self.host, request, call)).await;
            if let Some(chunk) = chunk {
                self.sessions.publish(&Ephemeral::Chunk(chunk));
            }
            return outcome;
        }
        if !matches!(request.call, ShardCall::Session(_) | ShardCall::Presence(_)) {
            return self.group_call(GroupId::of_shard(shard), request).await;
        }
        let Some(replica) = self.host.shard(shard) else {
            return ShardOutcome::Redirect(Redirect { leader: None });
        };
        // In a large cluster, a confirmed lease promises deletion notices. A deposed leader cannot keep that promise, and neither can
        // the parent of a split for the users that it has lost.
        if matches!(request.call, ShardCall::Session(SessionCall::Lease(_)))
            && replica.leads()
            && self.host.record().borrow().is_large()
        {
            if !replica.is_level() {
                return ShardOutcome::Redirect(Redirect { leader: None });
            }
            if replica.extent().is_some_and(|extent| extent.is_newer_than(request.known_shards)) {
                return ShardOutcome::Refused(Refusal::wrong_shard());
            }
        }
        match (&request.call, replica.leading_term()) {
            (call, Some(_)) if replica.extent().is_some_and(|extent| !is_within(call, &extent)) => {
                ShardOutcome::Refused(Refusal::wrong_shard())
            }
            (ShardCall::Session(call), Some(term)) => {
                let is_partial = matches!(call, SessionCall::Locate(_)) && self.sessions.is_recovering(shard, term);
                let mut outcome = self.sessions.session(shard, term, call.clone());
                // A new leader starts with an empty registry. The router retries this refusal, so a frame for a connected user
                // waits for the registration instead of being dropped.
                if is_partial && outcome.connections.is_empty() {
                    let detail = "the shard's new leader is still registering connections";
                    return ShardOutcome::Refused(Refusal::new(ErrorCode::Unavailable, detail));
                }
                outcome.is_partial = is_partial;
                ShardOutcome::Session(outcome)
            }
            (ShardCall::Presence(call), Some(term)) => {
                ShardOutcome::Presence(self.sessions.presence(shard, term, call.clone()))
            }
            _ => ShardOutcome::Redirect(Redirect { leader: replica.leader() }),
        }
    }

    async fn group_call(&self, group: GroupId, request: &ShardRequest) -> ShardOutcome {
        let unknown = |Lost(why)| ShardOutcome::Refused(Refusal::new(ErrorCode::OutcomeUnknown, why));
        self.host.call(group, request).await.unwrap_or_else(unknown)
    }

    /// Has another node carry out a call to a shard; `None` if it surely never heard of it.
    async fn pass_on(&self, Relay { to, request }: Relay) -> Option<ShardOutcome> {
        let deadline = Instant::now() + Duration::from_millis(request.deadline_ms.into());
        // The caller could not reach that node, and this one may not have tried since it failed.
        self.links.suspect(to);
        match over_link(&self.links, to, &request, deadline).await {
            Ok(outcome) => Some(outcome),
            Err(CallError::NotSent(_)) => None,
            Err(CallError::Lost(why)) => Some(ShardOutcome::Refused(Refusal::new(ErrorCode::OutcomeUnknown, why))),
        }
    }

    /// Carries out a call to the node itself and says what there is to say.
    pub async fn node_call(&self, call: NodeCall) -> Bytes {
        match call {
            NodeCall::CloseReplaced(session) => {
                self.sessions.close_replaced(session);
                Bytes::new()
            }
            // No supported release sends this call.
            NodeCall::Ephemeral(_) => Bytes::from_static(UNREADABLE),
            NodeCall::Notices(call) => {
                self.streams.follow(&self.host, &call);
                self.sessions.notices(call);
                Bytes::new()
            }
            NodeCall::PushFrame(push) => {
                Handover { accepted: self.sessions.push_frame(&push), reply: None }.to_wire().into()
            }
            NodeCall::CallEndpoint(call) => self.endpoints.call(call).await.to_wire().into(),
            NodeCall::Gossip(request) => self.gossip.respond(request).to_wire().into(),
            NodeCall::ForgetDevice(device) => {
                self.sessions.forget_device(device);
                Bytes::new()
            }
            NodeCall::ForgetUser(user) => {
                self.sessions.forget_user(user);
                Bytes::new()
            }
            NodeCall::Holders(query) => self.list_holders(query).await,
            NodeCall::Audit(query) => {
                let sessions = Arc::clone(&self.sessions);
                let page = self.queries.spawn_blocking(move || sessions.audit(&query)).await.ok().flatten();
                // What nobody takes for a page counts as no answer.
                page.map_or(Bytes::from_static(UNREADABLE), |page| page.to_wire().into())
            }
            NodeCall::Senders(query) => self.sessions.senders(&query).to_wire().into(),
            NodeCall::NodeStats(_) => {
                let sessions = Arc::clone(&self.sessions);
                let stats = self.queries.spawn_blocking(move || sessions.stats()).await.ok().flatten();
                stats.map_or(Bytes::from_static(UNREADABLE), |stats| stats.to_wire().into())
            }
            NodeCall::Members(query) => {
                let Some(replica) = self.host.shard(query.shard) else { return Bytes::from_static(UNREADABLE) };
                let members = replica.confirmed_members().await;
                members.map_or(Bytes::from_static(UNREADABLE), |members| members.to_wire().into())
            }
            NodeCall::Rows(query) => {
                let rows = self.sessions.rows(&query);
                rows.map_or(Bytes::from_static(UNREADABLE), |rows| rows.to_wire().into())
            }
            NodeCall::Settings(_) => {
                self.sessions.settings().map_or(Bytes::from_static(UNREADABLE), |settings| settings.to_wire().into())
            }
            NodeCall::RateUsage(usage) => {
                self.sessions.absorb_usage(&usage).map_or_else(Bytes::new, |balances| balances.to_wire().into())
            }
            NodeCall::Relay(relay) => {
                let outcome = self.pass_on(relay).await;
                outcome.map_or(Bytes::from_static(UNREADABLE), |outcome| outcome.to_wire().into())
            }
            NodeCall::SigningSecret(_) => {
                let number = self.host.record().borrow().signing_secrets.last().map_or(0, |newest| newest.number);
                KnownSigningSecret { number }.to_wire().into()
            }
            NodeCall::PendingAges(_) => self.pending_ages().await,
            NodeCall::Witness(query) => self.witness(query.shard),
            NodeCall::Status(_) => self.status().to_wire().into(),
        }
    }

    /// The encoded response to [`NodeCall::PendingAges`].
    async fn pending_ages(&self) -> Bytes {
        let host = self.host.clone();
        self.queries.spawn_blocking(move || host.pending_ages()).await.unwrap_or_default().to_wire().into()
    }

    /// The encoded response to [`NodeCall::Witness`].
    fn witness(&self, shard: ShardId) -> Bytes {
        WitnessAnswer { witness: self.host.witness(GroupId::of_shard(shard)) }.to_wire().into()
    }

    /// The encoded response to a [`HoldersQuery`].
    async fn list_holders(&self, HoldersQuery { shard, user }: HoldersQuery) -> Bytes {
        let complete = async {
            let replica = self.host.shard(shard)?;
            // A deposed leader, or the parent of a split, has not seen the latest queries.
            if !replica.is_current().await || replica.extent().is_some_and(|it| !it.contains(Slot::of_user(&user))) {
                return None;
            }
            let term = replica.leading_term()?;
            let mut nodes = self.holders.of(LedShard { shard, term }, &user, Instant::now())?;
            nodes.extend(self.sessions.connected_nodes(shard, &user));
            Some(nodes)
        };
        let nodes = complete.await;
        Holders { is_complete: nodes.is_some(), nodes: nodes.into_iter().flatten().collect() }.to_wire().into()
    }

    /// The status of this node and its replicas.
    #[must_use]
    pub fn status(&self) -> NodeStatus {
        let replicas = self.host.replicas().iter().map(Replica::status).collect();
        let Troubles { short_of_disk, disk_stalled, clock_off } = self.host.troubles();
        NodeStatus {
            node: self.host.node(),
            ready: self.readiness.is_serving() || self.readiness.is_standby(),
            replicas,
            short_of_disk,
            draining: self.readiness.is_draining(),
            disk_stalled,
            clock_off,
            sending: self.host.sending(),
            differing: self.sessions.differing(),
            halted: self.host.halted().borrow().values().copied().collect(),
        }
    }
}

/// Whether a shard owns all users of a session or presence call. The state machine checks the other calls.
fn is_within(call: &ShardCall, extent: &Extent) -> bool {
    let users = match call {
        ShardCall::Session(SessionCall::Lease(update)) => {
            return update.opened.iter().chain(&update.closed).all(|it| extent.contains(Slot::of_user(&it.user)));
        }
        ShardCall::Session(SessionCall::Locate(locate)) => std::slice::from_ref(&locate.user),
        ShardCall::Presence(PresenceCall::Ask(ask)) => &ask.users,
        ShardCall::Presence(PresenceCall::Shown(shown)) => {
            return shown.users.iter().chain(&shown.offline).all(|user| extent.contains(Slot::of_user(user)));
        }
        ShardCall::Session(SessionCall::Register(_) | SessionCall::Unregister(_))
        | ShardCall::Command(_)
        | ShardCall::Query(_)
        | ShardCall::Run(_)
        | ShardCall::Stream(_) => &[],
    };
    users.iter().all(|user| extent.contains(Slot::of_user(user)))
}

impl LinkHandler for NodeHandler {
    async fn handle(&self, from: NodeId, method: Method, group: GroupId, body: Bytes) -> Result<Bytes, String> {
        let unreadable =
            |error: messenger_proto::wire::WireError| format!("malformed request from node {from}: {error}");
        match method {
            Method::Shard => {
                let request = ShardRequest::decode_from(body).map_err(unreadable)?;
                tracing::debug!(%from, shard = %request.shard, "handling a call");
                // A query only waits here, because its replica executes it on a reader thread.
                if !matches!(request.call, ShardCall::Stream(_)) {
                    return Ok(self.shard_call(&request).await.to_wire().into());
                }
                let handler = self.clone();
                let answer = async move { handler.shard_call(&request).await.to_wire().into() };
                self.queries
                    .spawn(answer.with_current_context())
                    .await
                    .map_err(|error| format!("the stream call failed: {error}"))
            }
            Method::Admin => {
                let request = ShardRequest::decode_from(body).map_err(unreadable)?;
                Ok(self.group_call(META_GROUP, &request).await.to_wire().into())
            }
            Method::MetaLog => {
                let meta = self.host.group(META_GROUP).ok_or("the meta group is not running")?;
                Box::pin(meta.relay_log(from, body)).await
            }
            Method::Node => {
                let call = NodeCall::decode_from(body).map_err(unreadable)?;
                Ok(self.node_call(call).await)
            }
            other => Err(format!("{other:?} for group {group} is not a node-level call")),
        }
    }

    async fn commands(
        &self,
        group: GroupId,
        bundle: Bytes,
        deadline: Instant,
        parts: &mut Parts,
    ) -> Result<(), String> {
        tracing::debug!(%group, "handling a bundle of commands");
        self.host.bundle(group, bundle, deadline, parts).await
    }

    fn subscribe(
        &self,
        from: NodeId,
        shard: ShardId,
        changes: mpsc::Receiver<InterestChange>,
    ) -> Result<BoxStream<'static, StreamItem>, String> {
        let changes = self.subscribers.track(from, changes);
        self.host.follow(shard, changes).ok_or_else(|| format!("shard {shard} has no replica on this node"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ephemeral::{AskPresence, ShownPresence};
    use messenger_proto::ids::{ConnectionId, DeviceId, Millis, UserId};
    use messenger_proto::rpc::LeaseUpdate;

    #[test]
    fn a_call_is_within_a_shard_only_if_all_of_its_users_are() {
        let [ann, bob] = ["ann", "bob"].map(|name| UserId::new(name).unwrap());
        let from = Slot::of_user(&ann).get().into();
        let extent = Extent { from, to: from + 1, pending: None, committed: None, settled: 0 };
        let ask = |users| {
            ShardCall::Presence(PresenceCall::Ask(AskPresence { users, published: false, is_subscribed: false }))
        };
        let shown = |users| ShardCall::Presence(PresenceCall::Shown(ShownPresence { users, offline: vec![] }));
        let offline = |offline| ShardCall::Presence(PresenceCall::Shown(ShownPresence { users: vec![], offline }));
        let register = |user| {
            let opened = vec![RegisterConnection {
                user,
                device: DeviceId::new("phone").unwrap(),
                connection: ConnectionId([1; 16]),
                node: NodeId(1),
                opened_at: Millis(1),
                away: false,
                settled: false,
            }];
            let update = LeaseUpdate { node: NodeId(1), process: 1, sequence: 1, opened, closed: vec![], grant: None };
            ShardCall::Session(SessionCall::Lease(update))
        };
        for call in [register(ann.clone()), ask(vec![ann.clone()]), shown(vec![])] {
            assert!(is_within(&call, &extent), "{call:?}");
        }
        for call in [register(bob.clone()), ask(vec![ann, bob.clone()]), offline(vec![bob.clone()]), shown(vec![bob])] {
            assert!(!is_within(&call, &extent), "{call:?}");
        }
    }
}
