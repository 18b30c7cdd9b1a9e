//! A webhook receiver on loopback, and signature verification by the Standard Webhooks libraries.
//!
//! Owns: recording requests, and responding to each path as the test chooses.
//! Must not know: which events are expected.
//! Invariants: a request is recorded before its response is sent. The receiver keeps its port even while it acts as if it were
//! down, and its threads end when it is dropped.

use super::Server;
use crate::wait;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

/// How the receiver treats the requests to a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Behavior {
    /// Responds with this status and body. The default is 204.
    Respond(u16, String),
    /// Responds with 200, this `Content-Type` and these bytes.
    Serve(&'static str, &'static [u8]),
    /// Responds with 200 and this HTML, compressed with gzip whatever the request accepts.
    ServeGzipped(Vec<u8>),
    /// Responds with this status and the request's body.
    Echo(u16),
    /// Responds with 400 to events of this type, and with 204 to others.
    Reject(&'static str),
    /// Answers Slack's `url_verification`, and responds to other requests with this status.
    Challenge(u16),
    /// Responds with 307 and this `Location`.
    Redirect(String),
    /// Responds with 503 and a `Retry-After` of this many seconds.
    RetryAfter(u32),
    /// Closes the connection without a response.
    Disconnect,
    /// Keeps the connection open without a response, and closes it when the path gets another behavior.
    Hold,
}

/// A recorded request.
#[derive(Debug, Clone)]
pub struct Received {
    /// The headers, with lowercase names.
    pub headers: BTreeMap<String, String>,
    /// The body.
    pub body: String,
    /// The status of the receiver's response, if it responded.
    pub status: Option<u16>,
}

impl Received {
    /// The body as JSON, or null.
    #[must_use]
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or(Value::Null)
    }
}

#[derive(Default)]
struct State {
    behaviors: BTreeMap<String, Behavior>,
    received: BTreeMap<String, Vec<Received>>,
    is_stopped: bool,
}

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Serves one request and closes the connection.
    fn serve(&self, mut stream: &TcpStream) -> io::Result<()> {
        stream.set_read_timeout(Some(wait::PATIENCE))?;
        let (path, request) = read_request(stream)?;
        let mut state = self.state();
        let response = match state.behaviors.get(&path).cloned() {
            None => Some((204, String::new(), Vec::new())),
            Some(Behavior::Respond(status, body)) => Some((status, String::new(), body.into_bytes())),
            Some(Behavior::Serve(kind, body)) => Some((200, format!("content-type: {kind}\r\n"), body.to_vec())),
            Some(Behavior::ServeGzipped(html)) => {
                let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
                encoder.write_all(&html)?;
                Some((200, "content-type: text/html\r\ncontent-encoding: gzip\r\n".to_owned(), encoder.finish()?))
            }
            Some(Behavior::Echo(status)) => Some((status, String::new(), request.body.clone().into_bytes())),
            Some(Behavior::Reject(kind)) => {
                Some((if request.json()["type"] == kind { 400 } else { 204 }, String::new(), Vec::new()))
            }
            Some(Behavior::Challenge(status)) => Some(match request.json()["challenge"].as_str() {
                Some(challenge) => (200, String::new(), challenge.as_bytes().to_vec()),
                None => (status, String::new(), Vec::new()),
            }),
            Some(Behavior::Redirect(location)) => Some((307, format!("location: {location}\r\n"), Vec::new())),
            Some(Behavior::RetryAfter(seconds)) => Some((503, format!("retry-after: {seconds}\r\n"), Vec::new())),
            Some(Behavior::Disconnect | Behavior::Hold) => None,
        };
        let status = response.as_ref().map(|(status, ..)| *status);
        state.received.entry(path.clone()).or_default().push(Received { status, ..request });
        let is_held = |state: &mut State| !state.is_stopped && state.behaviors.get(&path) == Some(&Behavior::Hold);
        drop(self.changed.wait_while(state, is_held));
        let Some((status, header, body)) = response else { return Ok(()) };
        let head = format!("HTTP/1.1 {status} Test\r\n{header}connection: close\r\ncontent-length: {}", body.len());
        stream.write_all(&[head.as_bytes(), b"\r\n\r\n", &body].concat())
    }
}

fn read_request(stream: &TcpStream) -> io::Result<(String, Received)> {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        if reader.read_line(&mut head)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    let fields = head.lines().skip(1).filter_map(|line| line.split_once(':'));
    let headers: BTreeMap<_, _> = fields.map(|(name, value)| (name.to_lowercase(), value.trim().to_owned())).collect();
    let mut body = vec![0; headers.get("content-length").and_then(|length| length.parse().ok()).unwrap_or(0)];
    reader.read_exact(&mut body)?;
    let path = head.split(' ').nth(1).unwrap_or_default().to_owned();
    Ok((path, Received { headers, body: String::from_utf8(body).map_err(io::Error::other)?, status: None }))
}

/// An HTTP server that records requests.
pub struct Receiver {
    address: SocketAddr,
    shared: Arc<Shared>,
}

impl Receiver {
    /// Starts a receiver on a free port.
    ///
    /// # Panics
    /// When no port is free.
    #[must_use]
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a loopback port is free");
        let (address, shared) = (listener.local_addr().expect("it is bound"), Arc::<Shared>::default());
        let serving = Arc::clone(&shared);
        std::thread::spawn(move || {
            for stream in listener.incoming().take_while(|_| !serving.state().is_stopped).flatten() {
                let serving = Arc::clone(&serving);
                // An error means that the node timed out or was killed, which is part of the tests.
                std::thread::spawn(move || serving.serve(&stream));
            }
        });
        Self { address, shared }
    }

    /// The URL of a path, which starts with a slash.
    #[must_use]
    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    /// Sets the behavior of a path.
    pub fn behave(&self, path: &str, behavior: Behavior) {
        self.shared.state().behaviors.insert(path.to_owned(), behavior);
        self.shared.changed.notify_all();
    }

    /// Sets the response of a path.
    pub fn respond(&self, path: &str, status: u16, body: &str) {
        self.behave(path, Behavior::Respond(status, body.to_owned()));
    }

    /// The requests to a path so far, oldest first.
    #[must_use]
    pub fn received(&self, path: &str) -> Vec<Received> {
        self.shared.state().received.get(path).cloned().unwrap_or_default()
    }

    /// Waits for the first request to a path that matches.
    ///
    /// # Panics
    /// When none arrives in time.
    pub fn wait_for(&self, path: &str, matches: impl Fn(&Received) -> bool) -> Received {
        wait::until(&format!("a request to {path}"), wait::PATIENCE, || self.received(path).into_iter().find(&matches))
    }
}

impl Drop for Receiver {
    fn drop(&mut self) {
        self.shared.state().is_stopped = true;
        self.shared.changed.notify_all();
        // The connection wakes the accepting thread.
        let _woken = TcpStream::connect(self.address);
    }
}

/// Returns which pairs of a secret and a request have valid signatures, or `None` if the libraries are not installed.
///
/// # Panics
/// When the `standardwebhooks` libraries for Node.js and Python and an independent check of `X-Signature` do not all agree.
#[must_use]
pub fn verify_signatures(cases: &[(&str, &Received)]) -> Option<Vec<bool>> {
    let case = |(secret, request): &(&str, &Received)| json!({ "secret": secret, "headers": request.headers, "body": request.body });
    let mut valid = Vec::new();
    // The cases are passed in an environment variable, whose size is limited.
    for some in cases.chunks(64) {
        let settings = json!({ "cases": some.iter().map(case).collect::<Vec<_>>() });
        let npm = Server::start(include_str!("verify_webhooks.mjs"), &settings)?.said().remove(0);
        let python = Server::start_python(include_str!("verify_webhooks.py"), &settings)?.said().remove(0);
        assert_eq!(npm["standard"], python["standard"], "the two libraries disagree");
        assert_eq!(npm["standard"], python["timestamped"], "X-Signature disagrees with webhook-signature");
        valid.extend(npm["standard"].as_array().into_iter().flatten().map(|result| result == true));
    }
    Some(valid)
}
