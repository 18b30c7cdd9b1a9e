//! Benchmark of NATS under the same load, for comparison.
//!
//! Owns: the little of NATS's protocol that a publication with an acknowledgement takes.
//! Must not know: how NATS is started.

use super::load::{Failure, Plan, Progress, Run, Sender, closed_loop, on_own_thread};
use super::payload::Payload;
use super::report::SendReport;
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::io::{Error, Result};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufStream};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

/// Of one publication.
const LIMIT: Duration = Duration::from_secs(10);
/// The longest answer that is read.
const ANSWER_MAX: usize = 1 << 20;
const CONNECT: &[u8] =
    b"CONNECT {\"verbose\":false,\"pedantic\":false,\"tls_required\":false,\"lang\":\"rust\",\"version\":\"0\"}\r\n";

/// What to do to a NATS.
#[derive(Debug, Clone)]
pub struct NatsLoad {
    /// Addresses of the servers, as `127.0.0.1:4222`.
    pub servers: Vec<String>,
    /// Closed-loop publishers, each with a connection.
    pub clients: usize,
    /// How many servers keep each message.
    pub replicas: usize,
    /// Bytes of a message.
    pub payload: usize,
    /// How long.
    pub plan: Plan,
    /// How long to wait for NATS to come up.
    pub wait: Duration,
}

/// A connection, which waits for one answer at a time.
struct Connection {
    stream: BufStream<TcpStream>,
    inbox: String,
    requests: u64,
    line: String,
    answer: Vec<u8>,
}

impl Connection {
    async fn open(server: &str) -> Result<Self> {
        let stream = TcpStream::connect(server).await?;
        stream.set_nodelay(true)?;
        let inbox = format!("_INBOX.{:016x}", rand::random::<u64>());
        let mut stream = BufStream::new(stream);
        stream.write_all(CONNECT).await?;
        stream.write_all(format!("SUB {inbox}.* 1\r\n").as_bytes()).await?;
        Ok(Self { stream, inbox, requests: 0, line: String::new(), answer: Vec::new() })
    }

    /// Publishes, and gives the answer, which is JSON.
    async fn request(&mut self, subject: &str, body: &[u8]) -> Result<&[u8]> {
        self.requests += 1;
        self.line.clear();
        // Writing to a String cannot fail.
        let _ = write!(self.line, "PUB {subject} {}.{} {}\r\n", self.inbox, self.requests, body.len());
        self.stream.write_all(self.line.as_bytes()).await?;
        self.stream.write_all(body).await?;
        self.stream.write_all(b"\r\n").await?;
        self.stream.flush().await?;
        loop {
            self.line.clear();
            if self.stream.read_line(&mut self.line).await? == 0 {
                return Err(Error::other("the connection was closed"));
            }
            let mut words = self.line.split_ascii_whitespace();
            match words.next() {
                Some("MSG") => {
                    let number = words.next().and_then(|subject| subject.rsplit('.').next()?.parse().ok());
                    let length = words.next_back().and_then(|length| length.parse().ok());
                    let length: usize =
                        length.filter(|length| *length <= ANSWER_MAX).ok_or(Error::other("invalid response"))?;
                    self.answer.resize(length + 2, 0);
                    self.stream.read_exact(&mut self.answer).await?;
                    // One that was given up may be answered late.
                    if number == Some(self.requests) {
                        return Ok(&self.answer[..length]);
                    }
                }
                Some("PING") => {
                    self.stream.write_all(b"PONG\r\n").await?;
                    self.stream.flush().await?;
                }
                Some("-ERR") => return Err(Error::other(self.line.trim())),
                _ => {}
            }
        }
    }
}

/// What an acknowledgement says: nothing wrong, or what.
fn acknowledged(answer: &[u8]) -> std::result::Result<(), String> {
    let answer: Value = serde_json::from_slice(answer).map_err(|error| error.to_string())?;
    match (&answer["error"]["description"], &answer["seq"]) {
        (Value::Null, Value::Number(_)) => Ok(()),
        (error, _) => Err(error.as_str().unwrap_or("no acknowledgement").to_owned()),
    }
}

struct Publisher {
    server: String,
    connection: Option<Connection>,
    subject: String,
    payload: Payload,
}

impl Publisher {
    async fn publish(&mut self) -> Result<()> {
        let connection = match &mut self.connection {
            Some(connection) => connection,
            none => none.insert(Connection::open(&self.server).await?),
        };
        let answer = connection.request(&self.subject, self.payload.fill()).await?;
        acknowledged(answer).map_err(Error::other)
    }
}

impl Sender for Publisher {
    async fn send_one(&mut self) -> std::result::Result<Option<Instant>, Failure> {
        let code = match timeout(LIMIT, self.publish()).await {
            Ok(Ok(())) => return Ok(None),
            Ok(Err(error)) => error.to_string(),
            Err(_) => "timed_out".to_owned(),
        };
        self.connection = None;
        Err(Failure { code, again: true })
    }
}

/// Publishes messages to a stream, each waiting until that has them.
///
/// # Errors
/// A text when NATS cannot be reached, or makes no stream.
pub async fn publish(load: NatsLoad, progress: Progress) -> std::result::Result<SendReport, String> {
    let (clients, payload) = (load.clients, load.payload);
    let run = on_own_thread(move || run(load, progress)).await.map_err(|e| e.to_string())??;
    Ok(SendReport::new("nats", "tcp", clients, payload, &run))
}

async fn run(load: NatsLoad, progress: Progress) -> std::result::Result<Run, String> {
    let server = load.servers.first().ok_or("specify at least one server")?;
    let stream = format!("bench-{:08x}", rand::random::<u32>());
    let made = json!({"name": stream, "subjects": [format!("{stream}.>")], "storage": "file",
        "num_replicas": load.replicas, "retention": "limits", "discard": "old"});
    let until = Instant::now() + load.wait;
    loop {
        let making = async {
            let mut connection = Connection::open(server).await?;
            let (subject, body) = (format!("$JS.API.STREAM.CREATE.{stream}"), made.to_string());
            let answer: Value = serde_json::from_slice(connection.request(&subject, body.as_bytes()).await?)?;
            match &answer["error"]["description"] {
                Value::Null => Ok(()),
                error => Err(Error::other(error.to_string())),
            }
        };
        match timeout(LIMIT, making).await.unwrap_or_else(|_| Err(Error::other("timed out"))) {
            Ok(()) => break,
            Err(error) if Instant::now() >= until => return Err(format!("cannot create the NATS stream: {error}")),
            Err(_) => sleep(Duration::from_millis(200)).await,
        }
    }
    let publisher = |number: usize| Publisher {
        server: load.servers[number % load.servers.len()].clone(),
        connection: None,
        subject: format!("{stream}.{number}"),
        payload: Payload::new(load.payload),
    };
    Ok(closed_loop((0..load.clients).map(publisher).collect(), load.plan, progress).await)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    #[test]
    fn an_acknowledgement_has_a_number() {
        assert_eq!(acknowledged(br#"{"stream":"a","seq":7}"#), Ok(()));
        let refused = acknowledged(br#"{"error":{"code":503,"description":"no responders"}}"#);
        assert_eq!(refused, Err("no responders".into()));
        assert!(acknowledged(b"{}").is_err() && acknowledged(b"").is_err());
    }

    #[tokio::test]
    async fn an_answer_is_that_of_the_request() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = listener.local_addr().unwrap().to_string();
        let serving = tokio::spawn(async move {
            let mut stream = BufStream::new(listener.accept().await.unwrap().0);
            stream.write_all(b"INFO {}\r\nPING\r\n").await.unwrap();
            let (mut line, mut inbox) = (String::new(), String::new());
            while !line.starts_with("PUB") {
                line.clear();
                stream.read_line(&mut line).await.unwrap();
                if let Some(subject) = line.strip_prefix("SUB ") {
                    inbox = subject.split('*').next().unwrap().to_owned();
                }
            }
            assert_eq!(line, format!("PUB a.b {inbox}1 4\r\n"));
            let late = format!("MSG {inbox}0 1 3\r\nold\r\nMSG {inbox}1 1 3\r\nnew\r\n");
            stream.write_all(late.as_bytes()).await.unwrap();
            stream.flush().await.unwrap();
            stream
        });
        let mut connection = Connection::open(&server).await.unwrap();
        assert_eq!(connection.request("a.b", b"\r\n\r\n").await.unwrap(), b"new");
        drop(serving.await.unwrap());
    }
}
