//! The online members of the channel benchmark.
//!
//! Owns: their sockets and acknowledgements, and the time at which each event has reached all of them.
//! Must not know: what causes the events.
//! Invariants: every device is up to date before anything is counted, and acknowledges what it receives, as a real client does.

use super::{ChannelLoad, LIMIT};
use crate::fleet::{FleetError, device};
use crate::send_socket::{Counted, kind};
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_client::{ClientError, CloseReason, SocketConfig};
use messenger_devkey::Grant;
use messenger_proto::ids::{ThreadId, UserId};
use serde::Deserialize;
use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

/// Handshakes in flight.
const WIDTH: usize = 32;
/// The pause before a handshake is repeated.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// The pause between two checks for an event. It does not affect the recorded time.
const POLL: Duration = Duration::from_millis(10);

#[derive(Default)]
struct Arrivals {
    /// For each event: how many devices have it, and when the last of them received it.
    events: HashMap<(ThreadId, u64), (usize, Instant)>,
    unwanted_frames: u64,
    closed: Option<CloseReason>,
}

/// The connected devices. They disconnect when this is dropped.
pub(super) struct Audience {
    arrivals: Rc<RefCell<Arrivals>>,
    devices: JoinSet<()>,
}

impl Audience {
    /// Connects one device for each user, and waits until all are up to date.
    pub(super) async fn connect(load: &ChannelLoad, users: &[UserId]) -> Result<Self, FleetError> {
        let connections = users.iter().enumerate().map(|(number, user)| async move {
            let token = load.key.mint(&Grant::full(user.clone(), device(0)))?.into();
            let server = load.servers.at(number).clone();
            let config = SocketConfig { server, token, device: device(0), last_seen: None, limit: LIMIT };
            let socket = timeout(LIMIT, connect(&config)).await;
            Ok::<_, FleetError>(socket.map_err(|_| ClientError::TimedOut(LIMIT))??)
        });
        let mut connections = stream::iter(connections).buffer_unordered(WIDTH);
        let mut audience = Self { arrivals: Rc::default(), devices: JoinSet::new() };
        while let Some(socket) = connections.try_next().await? {
            let arrivals = Rc::clone(&audience.arrivals);
            audience.devices.spawn_local(async move {
                let Err(reason) = listen(socket, &arrivals).await;
                arrivals.borrow_mut().closed = Some(reason);
            });
        }
        Ok(audience)
    }

    /// Waits until every device has an event, and returns when the last one received it.
    pub(super) async fn reached_all(&self, channel: ThreadId, seq: u64) -> Result<Instant, FleetError> {
        let (deadline, all) = (Instant::now() + LIMIT, self.devices.len());
        loop {
            if let Some(reason) = self.arrivals.borrow_mut().closed.take() {
                return Err(ClientError::Closed(reason.to_string()).into());
            }
            let (count, last) = self.arrivals.borrow().events.get(&(channel, seq)).copied().unwrap_or((0, deadline));
            if count >= all {
                return Ok(last);
            }
            if Instant::now() >= deadline {
                return Err(FleetError::Invalid(format!("event {seq} reached only {count} of {all} devices")));
            }
            sleep(POLL).await;
        }
    }

    /// The number of receipt and presence frames that all devices have received.
    pub(super) fn unwanted_frames(&self) -> u64 {
        self.arrivals.borrow().unwanted_frames
    }
}

/// Connects, and retries while the nodes are too busy with the other devices' replays.
async fn connect(config: &SocketConfig) -> Result<Counted, ClientError> {
    loop {
        match Counted::caught_up(config).await {
            Err(error) if error.retryable() => sleep(RETRY_PAUSE).await,
            outcome => return outcome,
        }
    }
}

async fn listen(mut socket: Counted, arrivals: &RefCell<Arrivals>) -> Result<std::convert::Infallible, CloseReason> {
    let mut latest = HashMap::new();
    loop {
        socket.ack().await?;
        record(&socket.next().await?, &mut latest, arrivals);
    }
}

/// `latest` has the device's last event in each channel. A `members` frame covers all events since then.
fn record(frame: &str, latest: &mut HashMap<ThreadId, u64>, arrivals: &RefCell<Arrivals>) {
    #[derive(Deserialize)]
    struct Event<'a> {
        thread_id: &'a str,
        seq: u64,
    }
    let (mut arrivals, now) = (arrivals.borrow_mut(), Instant::now());
    match kind(frame).as_ref() {
        "msg" | "thread" | "members" => {
            if let Ok(event) = serde_json::from_str::<Event<'_>>(frame)
                && let Ok(channel) = event.thread_id.parse()
            {
                let first = latest.insert(channel, event.seq).map_or(event.seq, |previous| previous + 1);
                for seq in first..=event.seq {
                    let (count, last) = arrivals.events.entry((channel, seq)).or_insert((0, now));
                    (*count, *last) = (*count + 1, now);
                }
            }
        }
        "delivered" | "read" | "presence" => arrivals.unwanted_frames += 1,
        _ => {}
    }
}
