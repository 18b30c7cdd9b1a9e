//! HTTP server of a listener.
//!
//! Owns: connections: how many, how long they may idle or dawdle, and how they end.
//! Must not know: what is served.
//! Invariants: every connection is bounded in number, header size, buffer and time; serving ends within its grace.

mod idle;
mod linger;
mod proxy_protocol;

pub use crate::middleware::shed::Shedder;
pub use proxy_protocol::Balancers;

use crate::middleware::held::{HeldAnswers, Holding, Small, TakeLimits};
use crate::middleware::in_flight::SMALL_ANSWER;
use crate::server::idle::{Answered, Use, Uses};
use crate::server::linger::{Lingering, Unread, discard_when_dropped};
use axum::http::{HeaderValue, Request, StatusCode, Version, header};
use axum::response::Response;
use axum::routing::future::RouteFuture;
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use hyper_util::server::graceful::GracefulShutdown;
use messenger_admission::budgets::{Budget, Claim};
use messenger_base::api::peer::PeerAddress;
use messenger_base::tls::ListenerTls;
use messenger_erased::{BoxFuture, boxed};
use messenger_raft::transport::{NOISE, Refusals};
use std::convert::Infallible;
use std::error::Error;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;
use tower::Service;

/// How much the server takes on.
#[derive(Debug, Clone)]
pub struct ServeLimits {
    /// The listener's name, in the log and the metrics.
    pub listener: &'static str,
    /// Connections at once, realtime ones included; more wait in the listener's backlog.
    pub connections: Budget,
    /// How long a connection may take to send a request's head, and idle before it does.
    pub head_time: Duration,
    /// How long connections may take to finish what they are doing once the server ends.
    pub grace: Duration,
    /// How fast a client must take an answer.
    pub take: TakeLimits,
    /// The `Strict-Transport-Security` header of every response, if any.
    pub hsts: Option<HeaderValue>,
    /// The peers that send a PROXY protocol header.
    pub balancers: Balancers,
    /// Rejects requests under overload before they are routed.
    pub shedder: Shedder,
}

impl ServeLimits {
    /// Limits of a listener for clients that takes so many connections.
    #[must_use]
    pub fn new(connections: Budget) -> Self {
        Self {
            listener: "client",
            connections,
            head_time: Duration::from_secs(75),
            grace: Duration::from_secs(10),
            take: TakeLimits::default(),
            hsts: None,
            balancers: Balancers::default(),
            shedder: Shedder::default(),
        }
    }
}

/// Bytes of a connection's read buffer at most; a head over [`super::HEADERS_MAX`] still fits and gets its answer, one
/// over this gets a bare 431.
const READ_BUFFER: usize = 128 * 1024;
/// Requests of one HTTP/2 connection at once.
const STREAMS: u32 = 256;
/// How long a peer may leave what we sent unacknowledged, or take none of it.
const TAKE_TIME: Duration = Duration::from_mins(2);
/// Pause after a failed accept, most likely for want of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Serves until `shutdown`, then lets connections finish within the grace. An upgraded connection is its owner's.
pub async fn serve(
    listener: TcpListener,
    tls: Option<ListenerTls>,
    app: axum::Router,
    limits: ServeLimits,
    shutdown: impl Future<Output = ()>,
) {
    let ServeLimits { connections: room, head_time, grace, take, hsts, .. } = limits.clone();
    let graceful = GracefulShutdown::new();
    let mut connections = tokio::task::JoinSet::new();
    let (builder, refused) = (Arc::new(builder(&limits)), Arc::new(Refusals::new(limits.listener)));
    tokio::pin!(shutdown);
    loop {
        let (mut stream, peer, mut permit) = tokio::select! {
            accepted = accept(&listener, &room) => accepted,
            Some(_) = connections.join_next() => continue,
            () = &mut shutdown => break,
        };
        let uses = Arc::new(Uses::default());
        let held = Arc::new(HeldAnswers::default());
        let unread = Unread::default();
        let shared = Arc::new(Shared {
            held: Arc::clone(&held),
            take,
            unread: unread.clone(),
            hsts: hsts.clone(),
            shedder: limits.shedder.clone(),
            connections: room.clone(),
        });
        let app = app.clone();
        let (tls, builder, watcher) = (tls.clone(), Arc::clone(&builder), graceful.watcher());
        let (refused, balancers) = (Arc::clone(&refused), limits.balancers.clone());
        connections.spawn(boxed(async move {
            let Some(peer) = balancers.client(&mut stream, peer, head_time, &refused).await else { return };
            let Ok(()) = permit.assign(balancers.claimant(peer)) else { return };
            let room = ConnectionRoom { _permit: Arc::new(permit) };
            let service = Front { app, peer, is_tls: tls.is_some(), uses: Arc::clone(&uses), room, shared };
            let Some(stream) = agreed(tls.as_ref(), stream, &refused).await else { return };
            let stream = TokioIo::new(Lingering::new(stream, unread));
            let connection = builder.serve_connection_with_upgrades(stream, service).into_owned();
            let mut connection = std::pin::pin!(watcher.watch(connection));
            let served = async {
                // The builder waits for the first bytes without a timeout of its own.
                let first = tokio::time::timeout(head_time, connection.as_mut()).await;
                let was_heard = uses.any();
                match first {
                    Ok(Err(error)) if !was_heard && is_noise(&*error) => {
                        refused.note(NOISE, "the peer did not send valid HTTP");
                    }
                    Err(_) if was_heard => tokio::select! {
                        _ = connection => {}
                        () = uses.idle(head_time) => {}
                    },
                    _ => {}
                }
            };
            tokio::select! {
                () = served => {}
                () = held.overdue() => tracing::debug!("connection closed: the client did not read a response in time"),
            }
        }));
    }
    drop(listener);
    if tokio::time::timeout(grace, graceful.shutdown()).await.is_err() {
        tracing::warn!("closed connections that did not finish within the shutdown grace period");
    }
    connections.abort_all();
}

fn builder(limits: &ServeLimits) -> Builder<TokioExecutor> {
    let mut builder = Builder::new(TokioExecutor::new());
    builder.http1().timer(TokioTimer::new()).header_read_timeout(limits.head_time).max_buf_size(READ_BUFFER);
    builder
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(STREAMS)
        .max_header_list_size(2 * super::HEADERS_MAX as u32)
        .keep_alive_interval(Some(limits.head_time))
        .keep_alive_timeout(limits.head_time);
    builder
}

/// A connection as it is, or one on which encryption was agreed.
type Stream = Either<TcpStream, Box<TlsStream<TcpStream>>>;

async fn agreed(tls: Option<&ListenerTls>, stream: TcpStream, refused: &Refusals) -> Option<Stream> {
    let Some(tls) = tls else { return Some(Stream::Left(stream)) };
    match tls.accept(stream).await {
        Ok(stream) => Some(Stream::Right(stream)),
        Err(error) => {
            refused.note_tls(&error);
            None
        }
    }
}

/// Whether what ended a connection was something other than its end.
fn is_noise(error: &(dyn Error + 'static)) -> bool {
    let Some(error) = error.downcast_ref::<hyper::Error>() else { return false };
    let has_hung_up = matches!(error.source(), Some(cause) if cause.is::<std::io::Error>());
    !(has_hung_up || error.is_incomplete_message() || error.is_closed() || error.is_canceled() || error.is_timeout())
}

/// The next connection, once there is room for it.
async fn accept(listener: &TcpListener, room: &Budget) -> (TcpStream, PeerAddress, Claim) {
    let permit = room.reserve().await;
    loop {
        match listener.accept().await {
            Ok((stream, address)) => {
                tune(&stream);
                let own = stream.local_addr().ok().map(|own| own.ip());
                return (stream, PeerAddress::of(address.ip(), own), permit);
            }
            // Nobody is served any more, nor told of it.
            Err(error) if tokio::runtime::is_rt_shutdown_err(&error) => return std::future::pending().await,
            Err(error) => {
                tracing::warn!(%error, "failed to accept a connection");
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}

/// Answers leave at once, and a peer that is gone is noticed.
fn tune(stream: &TcpStream) {
    let tuned = stream.set_nodelay(true).and_then(|()| {
        let socket = socket2::SockRef::from(stream);
        #[cfg(target_os = "linux")]
        socket.set_tcp_user_timeout(Some(TAKE_TIME))?;
        socket.set_keepalive(true)
    });
    if let Err(error) = tuned {
        tracing::debug!(%error, "failed to set socket options");
    }
}

/// The room that a connection takes. A request to upgrade carries it as an extension, for whoever takes the connection
/// over to keep as long as it is open.
#[derive(Debug, Clone)]
pub struct ConnectionRoom {
    _permit: Arc<Claim>,
}

/// Bytes of an answer at most, if there are any: what is compressed was small. One that is made up as it goes, as a backup is, has
/// none, and may take its time.
fn small_length(response: &Response) -> Option<usize> {
    match axum::body::HttpBody::size_hint(response.body()).exact() {
        Some(length) => usize::try_from(length).ok().filter(|length| *length > 0),
        None => response.headers().contains_key(header::CONTENT_ENCODING).then_some(SMALL_ANSWER),
    }
}

/// The app, and what it was asked on this connection.
struct Front {
    app: axum::Router,
    peer: PeerAddress,
    is_tls: bool,
    uses: Arc<Uses>,
    room: ConnectionRoom,
    shared: Arc<Shared>,
}

/// The state of a connection that its responses need.
struct Shared {
    held: Arc<HeldAnswers>,
    take: TakeLimits,
    unread: Unread,
    shedder: Shedder,
    connections: Budget,
    hsts: Option<HeaderValue>,
}

impl hyper::service::Service<Request<Incoming>> for Front {
    type Response = Response<Answered>;
    type Error = Infallible;
    type Future = Responding;

    fn call(&self, request: Request<Incoming>) -> Responding {
        let (under_way, is_http2) = (Some(self.uses.begin()), request.version() == Version::HTTP_2);
        let mut request =
            request.map(|body| if is_http2 { discard_when_dropped(body) } else { self.shared.unread.track(body) });
        let shared = Arc::clone(&self.shared);
        if let Some(rejection) = shared.shedder.reject(&request, &shared.connections) {
            return Responding {
                routed: Either::Right(boxed(async { Ok(rejection.delayed().await) })),
                shared,
                under_way,
                is_http2,
            };
        }
        request.extensions_mut().insert(self.peer);
        if self.is_tls {
            // Handlers that build URLs read the scheme from this header, whether a proxy or this listener terminates TLS.
            request.headers_mut().insert("x-forwarded-proto", HeaderValue::from_static("https"));
        }
        if request.headers().contains_key(header::UPGRADE) {
            request.extensions_mut().insert(self.room.clone());
        }
        Responding { routed: Either::Left(self.app.clone().call(request)), shared, under_way, is_http2 }
    }
}

/// The future of a response. It is a named type, so that it needs no box.
struct Responding {
    routed: Either<RouteFuture<Infallible>, BoxFuture<'static, Result<Response, Infallible>>>,
    shared: Arc<Shared>,
    /// Moves to the response's body.
    under_way: Option<Use>,
    is_http2: bool,
}

impl Future for Responding {
    type Output = Result<Response<Answered>, Infallible>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let Ok(mut response) = ready!(Pin::new(&mut self.routed).poll(context));
        let under_way = self.under_way.take().expect("a future is not polled after it has completed");
        let Shared { held, take, unread, hsts, .. } = &*self.shared;
        if let Some(hsts) = hsts {
            response.headers_mut().insert(header::STRICT_TRANSPORT_SECURITY, hsts.clone());
        }
        // Every listener's responses pass through here, so no browser interprets a body as another type.
        response.headers_mut().insert(header::X_CONTENT_TYPE_OPTIONS, const { HeaderValue::from_static("nosniff") });
        // If responses share a connection, TCP does not detect that the client never reads some of them.
        let mut small = None;
        if let Some(holding) = response.extensions_mut().remove::<Holding>() {
            held.add(holding, *take);
        } else if self.is_http2
            && let Some(bytes) = small_length(&response)
        {
            held.add(small.insert(Small::default()).holding(bytes), *take);
        }
        if !self.is_http2 && unread.requires_close(response.status()) {
            response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        if response.status() == StatusCode::NOT_MODIFIED {
            // axum sets it to 0, but in a 304 it would have to be the length of the omitted body.
            response.headers_mut().remove(header::CONTENT_LENGTH);
        }
        Poll::Ready(Ok(response.map(|body| under_way.until_taken(body, small))))
    }
}
