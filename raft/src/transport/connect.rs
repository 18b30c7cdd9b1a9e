//! Connection keeper for one peer.
//!
//! Owns: dialling, the handshake, opening the lanes, noticing the end, and the wait before the next attempt.
//! Must not know: what is called.
//! Invariants: a connection is published only after both ends know each other, and withdrawn before anything else
//! happens to it; attempts continue while the peer is listed and needed, and never come faster than the backoff.

mod dial;
pub(super) mod keep_alive;
mod silence;

use super::batch::{BatchLimits, batches};
use super::config::{MESSAGE_MAX, TransportConfig};
use super::demand::{Demand, Link, Slot};
use super::discovery::Directory;
use super::identity::{Mismatch, Peer, Peers, stamp};
use super::lane::{LaneSender, Outgoing, Pending, lane};
use super::method::Lane;
use super::refusals::lasting;
use super::runs::{Heard, Runs};
use super::subscribe::SharedStream;
use super::traffic::sockets::Purpose;
use crate::clock::HybridClock;
use crate::types::Identity;
use bytes::Bytes;
use keep_alive::{Checks, FALLBACK_INTERVAL, KeepAlive, PING_REQUEST};
use messenger_proto::ids::{Millis, NodeId, StoreId};
use messenger_proto::rpc::pb;
use messenger_proto::rpc::pb::peer_client::PeerClient;
use silence::SilenceDetector;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;
use tonic::transport::Channel;
use tonic::{Code, Status};

/// How long a peer may still hear this node from another process. One that died without a word is silent before: the peer's
/// keep-alive ends its connections.
const RIVAL_MAX: Duration = Duration::from_secs(15);

/// A connection to a peer, open and identified.
#[derive(Debug)]
pub(crate) struct Connection {
    lanes: [LaneSender; Lane::ALL.len()],
    /// Snapshots and subscriptions travel on a second connection, made when first needed: what is left lying there
    /// fills its window, and must not keep a heartbeat's answer from fitting into this one's.
    pub(crate) streams: PeerClient<Channel>,
    /// The stream that all subscriptions share.
    pub(super) events: SharedStream,
    /// Set when the connection has ended, or to end it.
    pub(crate) ended: CancellationToken,
    pub(super) silence: SilenceDetector,
    /// `None` if the connection has regular HTTP/2 pings instead.
    pub(super) keep_alive: Option<KeepAlive>,
}

impl Connection {
    pub(crate) fn lane(&self, lane: Lane) -> &LaneSender {
        &self.lanes[lane.index()]
    }

    fn note_response(&self) {
        self.silence.note_response();
        if let Some(keep_alive) = &self.keep_alive {
            keep_alive.note_response();
        }
    }
}

/// Why there is no connection.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectError {
    #[error("the address is not host:port")]
    Address,
    #[error("{0}")]
    Dial(String),
    #[error("TLS: {0}")]
    Tls(String),
    #[error("rejected by the peer: {0}")]
    Refused(String),
    #[error("rejected by the peer: {0}")]
    Supplanted(String),
    #[error("rejected by the peer: {0}")]
    Rival(String),
    #[error(transparent)]
    Mismatch(#[from] Mismatch),
    #[error("connection timed out after {0:?}")]
    Timeout(Duration),
}

/// What came of the attempts to connect with a peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tried {
    /// The first one goes on.
    NotYet,
    /// Whether this node may take part or not, the peer has said all that it has to say for now.
    Yes,
    /// The peer hears this node from another process.
    Rival,
}

/// What every peer's task shares.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) identity: Identity,
    pub(crate) runs: Runs,
    pub(crate) clock: HybridClock,
    pub(crate) config: TransportConfig,
    pub(crate) peers: watch::Receiver<Arc<Peers>>,
    pub(super) directory: Directory,
    pub(super) checks: Checks,
    /// Why the cluster knows another data directory under this node's id, once some peer says so.
    pub(crate) supplanted: watch::Sender<Option<String>>,
}

/// The task that keeps one peer's connection.
pub(super) struct Keeper {
    pub(crate) shared: Arc<Shared>,
    pub(crate) node: NodeId,
    pub(crate) peer: watch::Receiver<Peer>,
    pub(crate) slot: Arc<Slot>,
    pub(crate) demand: Arc<Demand>,
    pub(crate) tried: watch::Sender<Tried>,
    pub(crate) stop: CancellationToken,
}

/// Withdraws a connection, however its task ends.
struct Published<'a> {
    slot: &'a Slot,
    connection: Arc<Connection>,
    pending: Vec<Arc<Pending>>,
    heard: Option<Arc<Heard>>,
}

impl Drop for Published<'_> {
    fn drop(&mut self) {
        if self.slot.borrow().is_open() {
            self.slot.send_replace(Link::Down);
        }
        self.connection.ended.cancel();
        for lane in &self.connection.lanes {
            lane.close();
        }
        for pending in &self.pending {
            pending.close();
        }
    }
}

impl Keeper {
    /// Every link connects once at startup, because the handshake detects whether this node runs on an outdated data directory.
    pub(crate) async fn run(mut self) {
        let (demand, slot, mut peer) = (self.demand.clone(), self.slot.clone(), self.peer.clone());
        let Some(idle_after) = self.shared.config.idle_after else { return self.keep_connected().await };
        loop {
            // In a larger cluster, each link is used less often, and opening it again costs more than keeping it.
            let idle_after = keep_alive::scaled(idle_after, self.shared.peers.borrow().len());
            tokio::select! {
                () = self.keep_connected() => return,
                () = demand.close_when_unused(&slot, &mut peer, idle_after) => {}
            }
            tokio::select! {
                () = self.stop.cancelled() => return,
                () = demand.resumed() => {}
                _ = peer.wait_for(|peer| !peer.on_demand) => {}
            }
        }
    }

    async fn keep_connected(&mut self) {
        let mut failures = 0_u32;
        let mut said = String::new();
        let mut rival_since = None;
        loop {
            let peer = self.peer.borrow_and_update().clone();
            let failed = tokio::select! {
                // First: what else ends with it, as the list of peers does, is no news then.
                biased;
                () = self.stop.cancelled() => return,
                result = self.connect_and_serve(&peer) => result.err(),
            };
            self.slot.send_replace(Link::Down);
            if self.peer.has_changed().is_err() {
                return;
            }
            failures = if failed.is_some() { failures.saturating_add(1) } else { 0 };
            self.report(&peer, failed.as_ref(), &mut said);
            self.judge(failed.as_ref(), &mut rival_since);
            let pause = self.shared.config.backoff.nth(failures.saturating_sub(1), rand::random());
            tokio::select! {
                () = self.stop.cancelled() => return,
                changed = self.peer.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(pause) => {}
            }
        }
    }

    /// Ends this node if the peer goes on hearing it from another process.
    fn judge(&self, failed: Option<&ConnectError>, rival_since: &mut Option<Instant>) {
        let Some(ConnectError::Rival(why)) = failed else {
            *rival_since = None;
            self.tried.send_replace(Tried::Yes);
            return;
        };
        self.tried.send_replace(Tried::Rival);
        // The attempts must continue until this is resolved.
        self.demand.begin_use();
        if rival_since.get_or_insert_with(Instant::now).elapsed() > RIVAL_MAX {
            self.shared.supplanted.send_replace(Some(why.clone()));
        }
    }

    /// Says why there is no connection, but not again and again.
    fn report(&self, peer: &Peer, failed: Option<&ConnectError>, said: &mut String) {
        let Some(error) = failed else {
            said.clear();
            return;
        };
        let text = error.to_string();
        if *said == text {
            return;
        }
        let (node, addr) = (self.node, &peer.addr);
        match error {
            ConnectError::Dial(_)
            | ConnectError::Timeout(_)
            | ConnectError::Rival(_)
            | ConnectError::Mismatch(Mismatch::Rival(_)) => {
                tracing::info!(%node, addr, %error, "no connection to the peer");
            }
            ConnectError::Supplanted(why) => {
                self.shared.supplanted.send_replace(Some(why.clone()));
            }
            ConnectError::Mismatch(mismatch) if mismatch.is_final() => {
                self.shared.supplanted.send_replace(Some(mismatch.to_string()));
            }
            ConnectError::Address | ConnectError::Tls(_) | ConnectError::Refused(_) | ConnectError::Mismatch(_) => {
                tracing::error!(%node, addr, %error, "cannot establish a link with the peer");
            }
        }
        *said = text;
    }

    /// Ends with `Ok` when a connection was there and went.
    async fn connect_and_serve(&self, peer: &Peer) -> Result<(), ConnectError> {
        let limit = self.shared.config.connect_timeout;
        let opened = tokio::select! {
            _ = moved(self.peer.clone(), peer, None) => return Ok(()),
            opened = timeout(limit, self.open(peer)) => opened.map_err(|_| ConnectError::Timeout(limit))??,
        };
        let (published, incoming, store) = opened;
        tracing::debug!(node = %self.node, addr = peer.addr, "connected to the peer");
        let [priority, bulk, calls] = incoming;
        let [first, second, third] = [0, 1, 2].map(|lane: usize| published.pending[lane].clone());
        let why = tokio::select! {
            why = self.answers(&published, priority, &first) => why,
            why = self.answers(&published, bulk, &second) => why,
            why = self.answers(&published, calls, &third) => why,
            why = moved(self.peer.clone(), peer, Some(store)) => why.into(),
            () = published.connection.ended.cancelled() => "no response to a keep-alive".into(),
        };
        tracing::info!(node = %self.node, addr = peer.addr, why, "the connection to the peer has ended");
        Ok(())
    }

    async fn open(
        &self,
        peer: &Peer,
    ) -> Result<(Published<'_>, [tonic::Streaming<pb::Frames>; Lane::ALL.len()], StoreId), ConnectError> {
        let (config, nodes) = (&self.shared.config, self.shared.peers.borrow().len());
        let is_sparse = keep_alive::has_sparse_keep_alives(nodes);
        let ping_every = if is_sparse { FALLBACK_INTERVAL } else { config.keepalive_interval };
        let channel = self
            .endpoint(&peer.addr, config.lane_window, ping_every)?
            .connect_with_connector(self.dialer(peer, Purpose::Calls))
            .await
            .map_err(|error| dial_error(&error))?;
        let mut client =
            PeerClient::new(channel).max_decoding_message_size(MESSAGE_MAX).max_encoding_message_size(MESSAGE_MAX);
        let Agreed { store, heard, found } = self.handshake(&mut client).await?;
        let streams = self.endpoint(&peer.addr, config.lane_window, config.stream_ping_interval(nodes))?;
        let streams = streams.connect_with_connector_lazy(self.dialer(peer, Purpose::Streams));
        let streams =
            PeerClient::new(streams).max_decoding_message_size(MESSAGE_MAX).max_encoding_message_size(MESSAGE_MAX);

        let (senders, queues, pending) = self.lanes();
        let [first, second, third] = queues;
        let incoming = [
            self.open_lane(&mut client, first, &found).await?,
            self.open_lane(&mut client, second, &found).await?,
            self.open_lane(&mut client, third, &found).await?,
        ];
        let (ended, silence) = (CancellationToken::new(), SilenceDetector::new(config.round_trip));
        let keep_alive = is_sparse.then(|| KeepAlive::new(config, self.shared.checks.subscribe(self.node)));
        let connection = Arc::new(Connection {
            lanes: senders,
            streams,
            events: SharedStream::default(),
            ended,
            silence,
            keep_alive,
        });
        self.slot.send_replace(Link::Open(connection.clone()));
        self.tried.send_replace(Tried::Yes);
        Ok((Published { slot: &self.slot, connection, pending, heard }, incoming, store))
    }

    #[allow(clippy::type_complexity)] // three arrays of one thing each, taken apart at once
    fn lanes(&self) -> ([LaneSender; 3], [mpsc::Receiver<Outgoing>; 3], Vec<Arc<Pending>>) {
        let [(a, a_queue, a_pending), (b, b_queue, b_pending), (c, c_queue, c_pending)] =
            Lane::ALL.map(|_| lane(&self.shared.config));
        ([a, b, c], [a_queue, b_queue, c_queue], vec![a_pending, b_pending, c_pending])
    }

    async fn handshake(&self, client: &mut PeerClient<Channel>) -> Result<Agreed, ConnectError> {
        let (shared, spoken) = (&self.shared, self.shared.config.versions);
        let known = self.peer.borrow().store.map(|store| Bytes::copy_from_slice(&store.0)).unwrap_or_default();
        let peer_addr = shared.config.discovery.own_addr.clone();
        let hello = pb::Hello { known_store_id: known, peer_addr, ..shared.hello(self.node) };
        // It answers only if it has them.
        let told: Vec<Bytes> = hello.known_runs.iter().map(|run| run.id.clone()).collect();
        let theirs = client.handshake(hello).await.map_err(|status| refusal(&status))?.into_inner();
        let peers = shared.peers.borrow().clone();
        let met = shared.identity.check(&theirs, spoken, &peers, Some(self.node))?;
        let found = shared.runs.find(shared.identity.node, &theirs)?;
        let heard = shared.runs.meet(&met, &theirs, &told).await?;
        shared.clock.observe(self.node, Millis(theirs.clock_ms), Millis(theirs.wall_ms));
        tracing::debug!(node = %self.node, version = %met.version, "peer handshake completed");
        Ok(Agreed { store: met.store, heard, found })
    }

    async fn open_lane(
        &self,
        client: &mut PeerClient<Channel>,
        queue: mpsc::Receiver<Outgoing>,
        found: &[Bytes],
    ) -> Result<tonic::Streaming<pb::Frames>, ConnectError> {
        let shared = &self.shared;
        let limits = BatchLimits::from(&shared.config);
        let messages = batches(queue, shared.clock.clone(), shared.runs.clone(), limits);
        let mut request = tonic::Request::new(messages);
        let hello = pb::Hello { found_run_ids: found.to_vec(), ..shared.hello(self.node) };
        stamp(&hello, request.metadata_mut());
        let response = client.link(request).await.map_err(|status| refusal(&status))?;
        Ok(response.into_inner())
    }

    /// Hands answers to their callers until the lane ends; says why it did.
    async fn answers(
        &self,
        published: &Published<'_>,
        mut messages: tonic::Streaming<pb::Frames>,
        pending: &Pending,
    ) -> String {
        loop {
            match messages.message().await {
                Ok(Some(message)) => {
                    self.shared.clock.observe(self.node, Millis(message.clock_ms), Millis(message.wall_ms));
                    published.connection.note_response();
                    if let Some(heard) = &published.heard {
                        heard.note(message.synced);
                    }
                    for frame in message.frames {
                        match frame.call {
                            PING_REQUEST => published.connection.ping(self.shared.config.keepalive_timeout),
                            _ => pending.complete(frame),
                        }
                    }
                }
                Ok(None) => return "closed by the peer".into(),
                Err(status) => return status.message().into(),
            }
        }
    }
}

impl Shared {
    /// What this node says of itself to a peer.
    pub(crate) fn hello(&self, to: NodeId) -> pb::Hello {
        let recorded = self.peers.borrow().get(&to).and_then(|peer| peer.run);
        let hello = pb::Hello { to_node_id: to.0, ..self.identity.hello(&self.clock, self.config.versions) };
        self.runs.introduce(to, recorded, hello)
    }
}

/// What a handshake came to.
struct Agreed {
    /// The peer's data directory.
    store: StoreId,
    heard: Option<Arc<Heard>>,
    /// The runs of this node that the peer knows.
    found: Vec<Bytes>,
}

/// Resolves when the peer is listed with another address than it was `then`, with another store than the `connected`
/// one, or not at all any more; says which.
async fn moved(mut listed: watch::Receiver<Peer>, then: &Peer, connected: Option<StoreId>) -> &'static str {
    let moved = listed.wait_for(|now| {
        let same_store = now.store.is_none() || connected.is_none() || now.store == connected;
        now.addr != then.addr || !same_store
    });
    match moved.await {
        Ok(_) => "the peer's address or store changed",
        Err(_) => "the peer is no longer listed",
    }
}

fn of_tls(cause: &(dyn std::error::Error + 'static)) -> bool {
    let inner = cause.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref);
    cause.is::<rustls::Error>() || inner.and_then(|inner| inner.downcast_ref::<rustls::Error>()).is_some()
}

/// A peer that says no is told from one that left before it had said anything.
pub(super) fn refusal(status: &Status) -> ConnectError {
    let why = status.message().to_owned();
    match status.code() {
        Code::AlreadyExists => ConnectError::Supplanted(why),
        Code::Aborted => ConnectError::Rival(why),
        Code::Unauthenticated | Code::PermissionDenied | Code::FailedPrecondition => ConnectError::Refused(why),
        _ => ConnectError::Dial(why),
    }
}

/// A peer that is not there is told from one that is not believed, or does not believe.
pub(super) fn dial_error(error: &tonic::transport::Error) -> ConnectError {
    let mut causes = std::iter::successors(Some(error as &(dyn std::error::Error + 'static)), |error| error.source());
    if causes.any(of_tls) { ConnectError::Tls(lasting(chain(error))) } else { ConnectError::Dial(chain(error)) }
}

/// An error with all its causes, on one line.
fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_peer_that_moved_is_told_from_one_that_is_gone() {
        let peer = Peer {
            addr: "here:1".into(),
            store: Some(StoreId([1; 16])),
            run: None,
            on_demand: false,
            is_in_other_zone: false,
        };
        let (list, listed) = watch::channel(peer.clone());
        let watching = |connected| moved(listed.clone(), &peer, connected);
        list.send_replace(Peer { store: None, ..peer.clone() });
        assert!(futures_util::poll!(std::pin::pin!(watching(peer.store))).is_pending(), "nothing has changed");
        list.send_replace(Peer { addr: "there:1".into(), ..peer.clone() });
        assert!(watching(peer.store).await.contains("address or store changed"));
        list.send_replace(Peer { store: Some(StoreId([2; 16])), ..peer.clone() });
        assert!(watching(peer.store).await.contains("address or store changed"));
        list.send_replace(peer.clone());
        drop(list);
        assert!(watching(peer.store).await.contains("no longer listed"));
    }

    #[test]
    fn a_peer_that_says_no_is_told_from_one_that_went_away() {
        let says = |status: Status| refusal(&status);
        assert!(matches!(says(Status::already_exists("")), ConnectError::Supplanted(_)));
        assert!(matches!(says(Status::permission_denied("")), ConnectError::Refused(_)));
        assert!(matches!(says(Status::failed_precondition("")), ConnectError::Refused(_)));
        assert!(matches!(says(Status::unauthenticated("")), ConnectError::Refused(_)));
        for went in [Status::unavailable(""), Status::unknown("transport error"), Status::cancelled("")] {
            assert!(matches!(says(went), ConnectError::Dial(_)));
        }
    }
}
