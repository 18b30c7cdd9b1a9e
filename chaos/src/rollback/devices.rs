//! Devices that stay connected through a round, in the three ways in which a client can resume.
//!
//! Owns: what each presents when it reconnects, and the record of what it receives.
//! Must not know: the mistakes, or what a device should receive.
//! Invariants: a device records a message before it acknowledges it, and keeps its position across clusters.

use super::traffic::{ATTEMPT, READER, RETRY, Shared, message};
use crate::history::rollback::Received;
use http::Method;
use messenger_tests::device::{Device, text};
use messenger_tests::socket::{Next, Socket, handshake};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How often a connected device checks whether it should go to sleep.
const CHECK_EVERY: Duration = Duration::from_millis(100);

/// How a device resumes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// A WebSocket that presents `history`. It relies on `resume_id` only if the server has no history tokens.
    History,
    /// A WebSocket that presents only `resume_id`, as clients of release 0.5.0 do.
    ResumeId,
    /// Long polls that present the last event id.
    Poll,
}

/// A device and its stored position.
pub(super) struct Follower {
    shared: Arc<Shared>,
    kind: Kind,
    /// A sleeper is offline from each mistake until the repaired cluster has accepted new messages.
    is_sleeper: bool,
    name: String,
    history: Option<String>,
    greatest_id: Option<String>,
    resume_id: Option<String>,
    event_id: String,
}

impl Follower {
    pub(super) fn new(shared: Arc<Shared>, kind: Kind, is_sleeper: bool) -> Self {
        let name = match kind {
            Kind::History => "history",
            Kind::ResumeId => "resume-id",
            Kind::Poll => "poll",
        };
        let name = format!("{name}-{}", if is_sleeper { "sleeper" } else { "device" });
        shared.record().devices.insert(name.clone(), Vec::new());
        let (history, greatest_id, resume_id, event_id) = Default::default();
        Self { shared, kind, is_sleeper, name, history, greatest_id, resume_id, event_id }
    }

    /// Connects to one node after another, until the task is aborted.
    pub(super) async fn run(mut self) {
        let token = self.shared.key.token(READER, &self.name);
        for turn in 0_usize.. {
            let device = Device::new(self.shared.address(turn), READER, &self.name, token.clone());
            if self.is_awake() {
                match self.kind {
                    Kind::Poll => self.poll(&device).await,
                    Kind::History | Kind::ResumeId => self.listen(&device).await,
                }
            }
            sleep(RETRY).await;
        }
    }

    fn is_awake(&self) -> bool {
        !(self.is_sleeper && self.shared.sleepers_are_offline())
    }

    fn note(&self, received: Received) {
        let mut record = self.shared.record();
        record.devices.entry(self.name.clone()).or_default().push((self.shared.clock.now(), received));
    }

    /// Polls one node until a request fails.
    async fn poll(&mut self, device: &Device) {
        while self.is_awake() {
            let path = format!("/v1/events?wait=1&last_event_id={}", self.event_id);
            let Ok(Ok(answer)) = timeout(ATTEMPT, device.try_call(Method::GET, &path, &[], "")).await else { return };
            if answer.status != 200 {
                return;
            }
            let page = answer.json();
            for event in page["events"].as_array().into_iter().flatten() {
                match event["t"].as_str() {
                    Some("msg") => self.note(Received::Message(message(event))),
                    Some("reload") => self.note(Received::Reload),
                    _ => {}
                }
            }
            self.event_id = text(&page, "last_event_id");
            sleep(RETRY).await;
        }
    }

    fn query(&self) -> String {
        let query = format!("device_id={}&resume_id={}", self.name, self.resume_id.as_deref().unwrap_or("new"));
        match (&self.history, &self.greatest_id) {
            (Some(token), Some(id)) => format!("{query}&history={token}.{id}"),
            (Some(token), None) => format!("{query}&history={token}"),
            (None, _) => query,
        }
    }

    /// Reads one connection until it closes.
    async fn listen(&mut self, device: &Device) {
        let addr = device.http.addr();
        let opening = Socket::try_open(addr, handshake(addr, &self.query(), Some(&device.token)));
        let Ok(Ok(mut socket)) = timeout(ATTEMPT, opening).await else { return };
        // Without a history token, only `caught_up` shows whether the replay continues the device's history.
        let mut replay = Some(Vec::new());
        while self.is_awake() {
            let frame = match socket.next_within(CHECK_EVERY).await {
                Next::Frame(frame) => frame,
                Next::Silence => continue,
                Next::Closed(_) => return,
            };
            match frame["t"].as_str() {
                Some("hello") if self.kind == Kind::History && frame["history"].is_string() => {
                    replay = None;
                    if frame["reload"] != true {
                        self.history = Some(text(&frame, "history"));
                    }
                }
                Some("reload") if self.kind == Kind::History => {
                    self.note(Received::Reload);
                    (self.history, self.greatest_id) = (Some(text(&frame, "history")), None);
                }
                Some("msg") => match &mut replay {
                    Some(replay) => replay.push(frame.clone()),
                    None => self.store(&frame),
                },
                Some("caught_up") => self.caught_up(&frame, replay.take()),
                _ => continue,
            }
            if replay.is_none() {
                socket.try_say(&json!({"t": "client_ack", "frame_seq": frame["frame_seq"]})).await;
            }
        }
    }

    fn caught_up(&mut self, frame: &Value, replay: Option<Vec<Value>>) {
        let resume_id = frame["revisions"]["resume_id"].as_str().map(str::to_owned);
        if let Some(replay) = replay {
            if resume_id.is_none() || resume_id != self.resume_id {
                self.note(Received::NewResumeId);
            }
            for frame in &replay {
                self.store(frame);
            }
        }
        self.resume_id = resume_id;
    }

    fn store(&mut self, frame: &Value) {
        let message = message(frame);
        self.greatest_id = self.greatest_id.take().max(Some(message.id.clone()));
        self.note(Received::Message(message));
    }
}
