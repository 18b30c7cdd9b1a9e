//! WebSocket connection that carries another subprotocol, such as GraphQL.
//!
//! Owns: its handshake, its place in the connection limit, its timers, and closing it when its token stops being valid.
//! Must not know: what its messages mean.
//! Invariants: it is not registered as its device's connection, so it replaces no other connection and acknowledges nothing;
//! nothing is read or written while the validity of its token is in doubt; it accepts output only after the socket has
//! taken all earlier output.

use super::replay::deadline;
use super::shares::Seat;
use super::timers::{Due, Timers};
use super::upgrade::{self, UPGRADE_TIME};
use super::wire::{Close, Heard, Wire, WireEvent};
use crate::Realtime;
use crate::mailbox::{CloseReason, Mailbox, Owner, Proof};
use crate::registry::next_connection_id;
use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use messenger_admission::overload::Priority;
use messenger_admission::rates::{Class, Standing};
use messenger_base::api::error::ApiError;
use messenger_base::auth::{AuthError, Identity};
use messenger_base::metric_names as names;
use messenger_base::rpc::holders::RECHECK_AFTER;
use messenger_gateway::peer_of;
use messenger_proto::ids::ConnectionId;
use messenger_router::Topic;
use messenger_service::access::revocations::Decides;
use messenger_service::devices::sessions;
use messenger_service::users::profiles;
use std::future::poll_fn;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio::time::{sleep, sleep_until, timeout, timeout_at};

/// How long a connection waits for a shard to confirm its token before the client is sent to another node.
const UNCONFIRMED_MAX: Duration = Duration::from_secs(30);
/// The pause between two attempts to confirm a token.
const CONFIRM_PAUSE: Duration = Duration::from_millis(250);
/// The longest that a connection lives on one token.
const LIFETIME_MAX: Duration = Duration::from_hours(365 * 24);

/// What happened on a channel.
#[derive(Debug)]
pub enum ChannelEvent<T> {
    /// The client sent a message.
    Text(String),
    /// The next output is ready, and the socket can take it.
    Output(T),
    /// The socket has taken all output.
    Flushed,
    /// It is time to ping the client. Any message counts as a reply.
    PingDue,
    /// A client that has not authenticated ran out of time.
    AuthenticationOverdue,
    /// The connection must be closed with this code, or the client is gone.
    Closed(Option<Close>),
}

/// An open connection.
pub struct Channel {
    node: Realtime,
    wire: Wire,
    address: Option<IpAddr>,
    /// The identity from the handshake's `Authorization` header.
    offered: Option<Arc<Identity>>,
    opened: Instant,
    member: Option<Member>,
    seat: Seat,
}

/// The state of an authenticated connection.
struct Member {
    node: Realtime,
    id: ConnectionId,
    identity: Arc<Identity>,
    mailbox: Arc<Mailbox>,
    timers: Timers,
    lapses: u64,
    /// Events of the user's shard may have been missed, so the device's status must be read.
    is_stale: bool,
    /// When the last check of the device began.
    checked_at: Instant,
}

impl Realtime {
    /// Upgrades a request to a WebSocket with the subprotocol `protocol`, and runs `serve` on the connection.
    pub async fn accept<F>(
        &self,
        request: Request,
        protocol: &'static str,
        serve: impl FnOnce(Channel) -> F + Send + 'static,
    ) -> Response
    where
        F: Future<Output = ()> + Send,
    {
        let mut standing = None;
        let accepted = self.try_accept(request, protocol, serve, &mut standing).await;
        let mut response = accepted.unwrap_or_else(IntoResponse::into_response);
        if let Some(standing) = standing {
            standing.set_headers(response.headers_mut());
        }
        response
    }

    async fn try_accept<F>(
        &self,
        mut request: Request,
        protocol: &'static str,
        serve: impl FnOnce(Channel) -> F + Send + 'static,
        standing: &mut Option<Standing>,
    ) -> Result<Response, ApiError>
    where
        F: Future<Output = ()> + Send,
    {
        let (key, on_upgrade) = match upgrade::handshake(&mut request) {
            Ok(found) => found,
            Err(rejection) => return Ok(*rejection),
        };
        if !upgrade::has_token(request.headers(), header::SEC_WEBSOCKET_PROTOCOL, protocol) {
            return Err(ApiError::field("Sec-WebSocket-Protocol", format!("must include {protocol}")));
        }
        let peer = peer_of(&request);
        let ask = upgrade::check(self, request.uri(), request.headers(), peer, standing).await?;
        if let Some(identity) = &ask.identity {
            upgrade::check_device(self, identity).await?;
        }
        let seat = upgrade::take_seat(self, &mut request)?;
        let (node, address, offered) = (self.clone(), ask.address, ask.identity);
        messenger_erased::spawn(async move {
            let Ok(Ok(upgraded)) = timeout(UPGRADE_TIME, on_upgrade).await else { return };
            let wire = Wire::new(upgraded);
            serve(Channel { node, wire, address, offered, opened: Instant::now(), member: None, seat }).await;
        });

        let mut response = Response::new(Body::empty());
        *response.status_mut() = StatusCode::SWITCHING_PROTOCOLS;
        let headers = response.headers_mut();
        headers.insert(header::CONNECTION, HeaderValue::from_static("upgrade"));
        headers.insert(header::UPGRADE, HeaderValue::from_static("websocket"));
        headers.insert(header::SEC_WEBSOCKET_ACCEPT, key);
        headers.insert(header::SEC_WEBSOCKET_PROTOCOL, HeaderValue::from_static(protocol));
        Ok(response)
    }
}

impl Channel {
    /// The client's address.
    #[must_use]
    pub fn address(&self) -> Option<IpAddr> {
        self.address
    }

    /// Authenticates the connection with `token`, or else with the token of the handshake.
    ///
    /// # Errors
    /// The token is missing, invalid or lacks `chat.read`; a rate limit is exceeded; the node is overloaded; the user's shard
    /// does not respond.
    pub async fn authenticate(&mut self, token: Option<&str>) -> Result<Arc<Identity>, ApiError> {
        let node = &self.node;
        let identity = match token {
            None => self.offered.take().ok_or(AuthError::Missing)?,
            Some(token) => {
                let identity = node.bearers().identify(Ok(token), self.address).await?;
                node.rates().pace(Class::Reads, Some(&identity), None).await;
                node.rates().charge_identity(Class::Reads, &identity).outcome?;
                upgrade::admit(&identity, None)?;
                identity
            }
        };
        let claimant = self.seat.sign_in(&identity.user)?;
        let _turn = node.rates().enter(Priority::Read, &identity).await?;
        let member = Member::new(node, &identity);
        let topics = vec![Topic::User(identity.user.clone())];
        let listening = node.hub().listen(topics, &member.mailbox);
        timeout_at(deadline(), listening).await.map_err(|_| AuthError::Unconfirmed)?;
        node.revocations().check(&identity, Decides::Gateway).await?;
        if node.revocations().take_unknown(&identity) {
            Box::pin(profiles::introduce(node.actor(&identity, deadline()))).await;
        }
        self.wire.trust(node.budgets().meter(claimant));
        self.member = Some(member);
        Ok(identity)
    }

    /// Charges a message of `bytes` that no rate limit has paid for.
    ///
    /// # Errors
    /// The client is flooding, and the connection must be closed.
    pub fn charge(&mut self, bytes: usize) -> Result<(), Close> {
        self.wire.meter().map_or(Ok(()), |meter| meter.charge(bytes))
    }

    /// Queues a message. A failure to write it is reported by [`Channel::next`].
    pub fn send(&mut self, text: &str) {
        self.wire.hand_over(text);
    }

    /// Waits for the next event. `output` is read only after authentication. Not cancel-safe.
    pub async fn next<T>(&mut self, output: &mut mpsc::Receiver<T>) -> ChannelEvent<T> {
        let Self { node, wire, member, opened, .. } = self;
        // Reading only while the socket is clear bounds the replies that a client can leave unread.
        let is_clear = wire.is_clear();
        let Some(member) = member else {
            return tokio::select! {
                biased;
                () = node.drains() => ChannelEvent::Closed(Some(Close::DRAINING)),
                () = sleep_until((*opened + node.tuning().auth).into()) => ChannelEvent::AuthenticationOverdue,
                event = poll_fn(|cx| wire.poll(cx, is_clear)) => event.into(),
            };
        };
        loop {
            let now = Instant::now();
            member.timers.progress(now, is_clear, wire.written());
            match member.timers.due(now, node.tuning()) {
                Due::Nothing => {}
                Due::Ping => {
                    wire.trim();
                    return ChannelEvent::PingDue;
                }
                Due::Close(close) => return ChannelEvent::Closed(Some(close)),
            }
            let event = tokio::select! {
                biased;
                () = member.mailbox.woken() => None,
                event = poll_fn(|cx| wire.poll(cx, is_clear)) => Some(event.into()),
                Some(item) = output.recv(), if is_clear => Some(ChannelEvent::Output(item)),
                () = sleep_until(member.timers.deadline(node.tuning()).into()) => None,
            };
            if let Err(close) = member.confirm().await {
                return ChannelEvent::Closed(Some(close));
            }
            if let Some(event) = event {
                if matches!(event, ChannelEvent::Text(_)) {
                    member.timers.pong(Instant::now());
                }
                return event;
            }
        }
    }

    /// Closes the connection with a code, or replies to the client's close.
    pub async fn close(mut self, close: Option<Close>) {
        self.member = None;
        if let Some(close) = close {
            metrics::counter!(names::SOCKETS_CLOSED, names::CODE => close.code.to_string()).increment(1);
        }
        self.wire.close(close, self.node.tuning().close).await;
    }
}

impl<T> From<WireEvent> for ChannelEvent<T> {
    fn from(event: WireEvent) -> Self {
        match event {
            WireEvent::Flushed => Self::Flushed,
            WireEvent::Heard(Heard::Text(text)) => Self::Text(text.as_str().to_owned()),
            WireEvent::Heard(Heard::Broken(close)) => Self::Closed(Some(close)),
            WireEvent::Heard(Heard::Gone) => Self::Closed(None),
        }
    }
}

impl Member {
    fn new(node: &Realtime, identity: &Arc<Identity>) -> Self {
        let owner = Owner { user: identity.user.clone(), device: identity.device.clone() };
        let (id, mailbox) = (next_connection_id(), Arc::new(Mailbox::of(owner, Proof::of(identity))));
        node.registrations().attach(id, &mailbox);
        // A drain or a key change that began before the mailbox was attached has not seen it.
        node.close_if_dismissing(&mailbox);
        if !node.bearers().believes(identity.signed_by) {
            mailbox.close(CloseReason::Disowned);
        }
        mailbox.doubt();
        let left = Duration::from_millis(identity.valid_until().0.saturating_sub(node.now().0));
        let now = Instant::now();
        let timers = Timers::new(now, now + left.min(LIFETIME_MAX), node.tuning());
        Self {
            node: node.clone(),
            id,
            identity: Arc::clone(identity),
            mailbox,
            timers,
            lapses: 0,
            is_stale: true,
            checked_at: now,
        }
    }

    /// Checks that the token is still valid, and queries the user's shard if a revocation may have been missed.
    async fn confirm(&mut self) -> Result<(), Close> {
        self.is_stale |= self.mailbox.take_losses().is_some();
        // Mail that ends the connection has already closed the mailbox.
        while self.mailbox.pop().is_some() {}
        while self.mailbox.pop_ephemeral().is_some() {}

        let lapses = self.node.lapses().count();
        let mut is_doubted = self.mailbox.take_doubt() || self.is_stale || self.lapses != lapses;
        let now = Instant::now();
        // No shard has registered this connection, so in a large cluster only a recent check ensures a notice of a deletion.
        is_doubted |= now.duration_since(self.checked_at) >= RECHECK_AFTER && self.node.router().is_large();
        if is_doubted {
            self.checked_at = now;
        }
        let until = now + UNCONFIRMED_MAX;
        loop {
            match self.mailbox.closing() {
                Some(CloseReason::Draining) => return Err(Close::DRAINING),
                Some(CloseReason::CutOff) => return Err(Close::CUT_OFF),
                Some(CloseReason::Rewound) => return Err(Close::REWOUND),
                Some(CloseReason::Replaced) => return Err(Close::REPLACED),
                Some(CloseReason::Disowned) => return Err(Close::UNAUTHENTICATED),
                Some(CloseReason::Revoked) => return Err(Close::REVOKED),
                Some(CloseReason::Suspended) => return Err(Close::SUSPENDED),
                Some(CloseReason::Deleted) => return Err(Close::DELETED),
                None if self.identity.is_expired(self.node.now()) => return Err(Close::EXPIRED),
                None if !is_doubted => break,
                None if Instant::now() >= until => return Err(Close::UNCONFIRMED),
                None => {}
            }
            let mailbox = Arc::clone(&self.mailbox);
            is_doubted = mailbox.unless_closed(Box::pin(self.query_status())).await == Some(false);
            if is_doubted {
                sleep(CONFIRM_PAUSE).await;
            }
        }
        self.lapses = lapses;
        Ok(())
    }

    /// Closes the mailbox if the token was revoked. Returns whether the shard responded.
    async fn query_status(&mut self) -> bool {
        let Self { node, identity, mailbox, is_stale, .. } = self;
        if *is_stale {
            let (user, device) = (identity.user.clone(), identity.device.clone());
            let Ok(status) = sessions::device_status(node.router(), user, device, deadline()).await else {
                return false;
            };
            *is_stale = false;
            if let Some(at) = status.revoked_at {
                mailbox.revoked(at);
            }
            if status.deleted {
                mailbox.close(CloseReason::Deleted);
            } else if status.suspended {
                mailbox.close(CloseReason::Suspended);
            }
        }
        match node.revocations().check(identity, Decides::Gateway).await {
            Ok(()) => {}
            Err(AuthError::Revoked) => mailbox.close(CloseReason::Revoked),
            Err(AuthError::Suspended) => mailbox.close(CloseReason::Suspended),
            Err(AuthError::Deleted) => mailbox.close(CloseReason::Deleted),
            Err(_) => return false,
        }
        true
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        let Self { node, identity, mailbox, id, .. } = self;
        node.registrations().detach(*id);
        node.hub().release([Topic::User(identity.user.clone())], mailbox);
    }
}
