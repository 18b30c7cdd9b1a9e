//! Benchmark of streamed replies: the time from an append to its arrival at a reader.
//!
//! Owns: one bot and one reader for each reply, on different nodes, and the schedule of the appends.
//! Must not know: how results are printed.
//! Invariants: a chunk is timed from when it was due, so a slow load generator counts against the result. A chunk that never
//! arrives counts as the slowest. Every reply must end with the text that was appended.

use super::fleet::{FleetError, device, run_name, user};
use super::inbox::{post, unexpected};
use super::load::{Plan, on_own_thread};
use super::report::{Latencies, Recorder};
use super::send_socket::{Counted, kind};
use futures_util::future::try_join_all;
use futures_util::{StreamExt, TryStreamExt, stream};
use http::Method;
use messenger_client::{Call, ClientError, Rest, RestConfig, Servers, SocketConfig};
use messenger_devkey::{DevKey, Grant};
use messenger_proto::ids::UserId;
use messenger_proto::limits::CIPHERTEXT_MAX;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::{Instant, timeout_at};

/// The deadline of a handshake or a request.
const LIMIT: Duration = Duration::from_secs(30);
/// How long a reader waits for a chunk after the last one was due.
const GRACE: Duration = Duration::from_secs(5);
/// Replies that are set up concurrently.
const WIDTH: usize = 32;
/// The text of every chunk.
const WORD: &str = "example ";

/// What to run.
#[derive(Debug, Clone)]
pub struct StreamsLoad {
    /// The nodes.
    pub servers: Servers,
    /// Signs the tokens.
    pub key: DevKey,
    /// The number of replies that stream at once.
    pub replies: u32,
    /// Chunks per second of each reply.
    pub rate: u32,
}

/// The result of a run.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct StreamsReport {
    /// The number of replies that streamed at once.
    pub replies: u32,
    /// Chunks per second of each reply.
    pub rate: u32,
    /// The chunks that were due within the measured time.
    pub chunks: u64,
    /// Those of them that reached their reader only with a checkpoint or the final text.
    pub lost: u64,
    /// From when a chunk was due until its reader received it.
    #[serde(flatten)]
    pub latencies: Latencies,
}

/// Runs the benchmark.
///
/// # Errors
/// [`FleetError`] if a request fails, a socket closes, or a reply ends with the wrong text.
pub async fn streams(load: StreamsLoad, plan: Plan) -> Result<StreamsReport, FleetError> {
    on_own_thread(move || async move { run(&load, plan).await }).await?
}

/// When the chunks of one reply are due.
#[derive(Clone, Copy)]
struct Schedule {
    first: Instant,
    every: Duration,
    /// The number of the first chunk after the warm-up.
    measured_from: u32,
    chunks: u32,
}

impl Schedule {
    fn due(&self, chunk: u32) -> Instant {
        self.first + self.every * chunk
    }
}

/// A thread with its bot and its reader.
struct Pair {
    thread: String,
    rest: Rest,
    bot: Counted,
    reader: Counted,
}

fn closed(reason: impl std::fmt::Display) -> FleetError {
    ClientError::Closed(reason.to_string()).into()
}

impl StreamsLoad {
    async fn online(&self, user: &UserId, node: usize) -> Result<Counted, FleetError> {
        let (server, token) =
            (self.servers.at(node).clone(), self.key.mint(&Grant::full(user.clone(), device(0)))?.into());
        Ok(Counted::caught_up(&SocketConfig { server, token, device: device(0), last_seen: None, limit: LIMIT })
            .await?)
    }

    async fn pair(&self, run: &str, number: usize) -> Result<Pair, FleetError> {
        let (bot, reader) = (user(run, "b", number), user(run, "r", number));
        let token = self.key.clone().source(Grant::full(bot.clone(), device(0)));
        let rest = Rest::new(RestConfig { deadline: LIMIT, ..RestConfig::new(self.servers.clone(), token) });
        let group =
            json!({"type": "GROUP", "encryption": "server", "title": "Agent", "participants": [reader.as_str()]});
        let thread = post(&rest, "/v1/threads", &group).await?;
        Ok(Pair {
            thread,
            rest,
            bot: self.online(&bot, number).await?,
            reader: self.online(&reader, number + 1).await?,
        })
    }
}

/// Appends every chunk when it is due, and waits for the responses.
async fn write(mut socket: Counted, thread: &str, id: &str, schedule: Schedule) -> Result<(), FleetError> {
    let (mut sent, mut answered) = (0, 0);
    while answered < schedule.chunks {
        let is_sending = sent < schedule.chunks;
        let until = if is_sending { schedule.due(sent) } else { Instant::now() + LIMIT };
        match timeout_at(until, socket.socket.next_text()).await {
            Ok(text) => {
                let text = text.map_err(closed)?;
                socket.count(&text).await.map_err(closed)?;
                match &*kind(&text) {
                    "appended" => answered += 1,
                    "error" => return Err(unexpected(text.as_str())),
                    _ => {}
                }
            }
            Err(_) if is_sending => {
                let offset = sent as usize * WORD.len();
                let frame =
                    format!(r#"{{"t":"append","thread_id":"{thread}","id":"{id}","offset":{offset},"text":"{WORD}"}}"#);
                socket.socket.send_text(frame).await.map_err(closed)?;
                sent += 1;
            }
            Err(_) => return Err(unexpected("an append received no response")),
        }
    }
    Ok(())
}

/// Records the delay of each measured chunk, and returns the number that did not arrive.
async fn read(mut socket: Counted, schedule: Schedule, delays: &RefCell<Recorder>) -> Result<u64, FleetError> {
    #[derive(Deserialize)]
    struct Chunk {
        offset: usize,
        text: String,
    }
    let (mut next, mut lost, until) = (schedule.measured_from, 0, schedule.due(schedule.chunks) + GRACE);
    while next < schedule.chunks
        && let Ok(text) = timeout_at(until, socket.next()).await
    {
        let text = text.map_err(closed)?;
        if kind(&text) != "chunk" {
            continue;
        }
        let Chunk { offset, text } = serde_json::from_str(&text).map_err(unexpected)?;
        // Appends that waited for an earlier one arrive in one frame.
        while (next as usize) * WORD.len() < offset + text.len() {
            if (next as usize) * WORD.len() < offset {
                lost += 1;
            } else {
                delays.borrow_mut().success(schedule.due(next).elapsed());
            }
            next += 1;
        }
    }
    Ok(lost + u64::from(schedule.chunks.saturating_sub(next)))
}

/// Streams one reply, and returns the number of chunks that its reader did not receive.
async fn reply(pair: Pair, schedule: Schedule, delays: Rc<RefCell<Recorder>>) -> Result<u64, FleetError> {
    let Pair { thread, rest, bot, reader } = pair;
    let messages = format!("/v1/threads/{thread}/messages");
    let id = post(&rest, &messages, &json!({"client_seq": 1, "content": "", "streaming": true})).await?;
    let ((), lost) = tokio::try_join!(write(bot, &thread, &id, schedule), read(reader, schedule, &delays))?;
    let finish = Call::new(Method::POST, format!("{messages}/{id}/stream/finish")).body("{}".to_owned());
    let message: Value = serde_json::from_slice(&rest.call(finish).await?.body).map_err(unexpected)?;
    if message["content"] != WORD.repeat(schedule.chunks as usize) {
        return Err(unexpected("a reply ended without all of its chunks"));
    }
    Ok(lost)
}

async fn run(load: &StreamsLoad, plan: Plan) -> Result<StreamsReport, FleetError> {
    let every = Duration::from_secs(1) / load.rate.max(1);
    let count = |time: Duration| u32::try_from(time.as_nanos() / every.as_nanos().max(1)).unwrap_or(u32::MAX);
    let (measured_from, chunks) = (count(plan.warmup), count(plan.warmup + plan.measured));
    if chunks as usize > CIPHERTEXT_MAX / WORD.len() {
        return Err(unexpected(format!(
            "a reply has room for {} chunks; shorten the run",
            CIPHERTEXT_MAX / WORD.len()
        )));
    }
    let run = run_name();
    let pairs = (0..load.replies as usize).map(|number| load.pair(&run, number));
    let pairs: Vec<Pair> = stream::iter(pairs).buffer_unordered(WIDTH).try_collect().await?;
    let (delays, start) = (Rc::new(RefCell::new(Recorder::default())), Instant::now() + Duration::from_secs(1));
    let replies = pairs.into_iter().zip(0..).map(|(pair, number)| {
        let schedule = Schedule { first: start + every * number / load.replies, every, measured_from, chunks };
        let task = spawn_local(reply(pair, schedule, Rc::clone(&delays)));
        async move { task.await.map_err(unexpected)? }
    });
    let lost: u64 = try_join_all(replies).await?.into_iter().sum();
    let mut delays = delays.take();
    (0..lost).for_each(|_| delays.success(GRACE));
    Ok(StreamsReport {
        replies: load.replies,
        rate: load.rate,
        chunks: delays.acked(),
        lost,
        latencies: delays.latencies(),
    })
}
