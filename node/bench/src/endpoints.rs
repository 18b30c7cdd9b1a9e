//! The two endpoints of the webhook benchmark.
//!
//! Owns: a loopback HTTP server on a dedicated thread, where one path accepts every event and the other never responds.
//! Must not know: how messages are sent.
//! Invariants: an event is counted once, when it first arrives.

use super::load::on_own_thread;
use super::report::{Latencies, Recorder};
use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt, Empty, Limited};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use messenger_proto::ids::MessageId;
use serde::Deserialize;
use std::collections::HashSet;
use std::error::Error;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::net::TcpListener;
use tokio::task::{JoinHandle, spawn_local};

const HEALTHY: &str = "/healthy";
const BODY_MAX: usize = 1 << 20;

#[derive(Debug, Default)]
struct Arrivals {
    events: HashSet<MessageId>,
    delays: Recorder,
}

/// The running server. It stops when this is dropped.
#[derive(Debug)]
pub struct Endpoints {
    address: SocketAddr,
    arrivals: Arc<Mutex<Arrivals>>,
    _stop: tokio::sync::oneshot::Sender<()>,
    _thread: JoinHandle<std::io::Result<std::io::Result<()>>>,
}

impl Endpoints {
    /// Listens on a free loopback port.
    ///
    /// # Errors
    /// When no port can be opened.
    pub fn start() -> std::io::Result<Self> {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let (address, arrivals) = (listener.local_addr()?, Arc::<Mutex<Arrivals>>::default());
        let ((stop, stopped), shared) = (tokio::sync::oneshot::channel(), Arc::clone(&arrivals));
        let thread = tokio::spawn(on_own_thread(move || async move {
            tokio::select! {
                failed = serve(listener, shared) => failed,
                _ = stopped => Ok(()),
            }
        }));
        Ok(Self { address, arrivals, _stop: stop, _thread: thread })
    }

    /// The URLs of the healthy endpoint and of the dead one.
    #[must_use]
    pub fn urls(&self) -> [String; 2] {
        [HEALTHY, "/dead"].map(|path| format!("http://{}{path}", self.address))
    }

    /// The number of distinct events that the healthy endpoint has received.
    #[must_use]
    pub fn received(&self) -> u64 {
        lock(&self.arrivals).delays.acked()
    }

    /// The time from an event to its arrival at the healthy endpoint.
    #[must_use]
    pub fn delays(&self) -> Latencies {
        lock(&self.arrivals).delays.latencies()
    }
}

fn lock(arrivals: &Mutex<Arrivals>) -> MutexGuard<'_, Arrivals> {
    arrivals.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn serve(listener: std::net::TcpListener, arrivals: Arc<Mutex<Arrivals>>) -> std::io::Result<()> {
    let listener = TcpListener::from_std(listener)?;
    loop {
        let ((stream, _), arrivals) = (listener.accept().await?, Arc::clone(&arrivals));
        let service = service_fn(move |request| receive(request, Arc::clone(&arrivals)));
        spawn_local(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
    }
}

async fn receive(
    request: Request<Incoming>,
    arrivals: Arc<Mutex<Arrivals>>,
) -> Result<Response<Empty<Bytes>>, Box<dyn Error + Send + Sync>> {
    #[derive(Deserialize)]
    struct Event {
        id: String,
    }
    let is_healthy = request.uri().path() == HEALTHY;
    let body = Limited::new(request.into_body(), BODY_MAX).collect().await?.to_bytes();
    if !is_healthy {
        // The node closes the connection at its timeout, which ends this future.
        return std::future::pending().await;
    }
    // An event's id is a ULID, which begins with its time.
    let id: MessageId = serde_json::from_slice::<Event>(&body)?.id.parse()?;
    let happened = UNIX_EPOCH + Duration::from_millis(id.created_at().0);
    let mut arrivals = lock(&arrivals);
    if arrivals.events.insert(id) {
        arrivals.delays.success(SystemTime::now().duration_since(happened).unwrap_or_default());
    }
    Ok(Response::new(Empty::new()))
}
