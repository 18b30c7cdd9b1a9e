//! Frames of the client, as they come.
//!
//! Owns: which frames are taken together, and handing each to what carries it out; how many that are none are forgiven.
//! Must not know: how a frame is read, or carried out.

use super::{Connection, Over};
use crate::session::FrameSeq;
use crate::socket::inbound::{self, Inbound, RequestId};
use crate::socket::sends::SENDS_MAX;
use crate::socket::wire::{Close, Heard};
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_base::metric_names as names;
use messenger_gateway::routes::guest_access;
use messenger_service::moderation::audit::Payload;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;
use std::time::Instant;

/// The most frames that are read after another one before anything else is done. They can form one run of sends.
const TOGETHER_MAX: usize = SENDS_MAX - 1;
/// Malformed frames in a row beyond which the connection is closed; one is forgiven a second.
const STRIKES_MAX: u32 = 20;

/// The record of the client's frames. A frame that is not already paid for is charged to the socket's meter.
#[derive(Default)]
pub(super) struct Tally {
    /// A rate limit has admitted the current frame, or it acknowledges a frame for the first time.
    pub(super) is_paid: bool,
    acknowledged: u64,
    /// The malformed frames that have not been forgiven.
    strikes: u32,
}

impl Tally {
    pub(super) fn acknowledge(&mut self, frame: FrameSeq) {
        self.is_paid = frame.0 > self.acknowledged;
        self.acknowledged = self.acknowledged.max(frame.0);
    }
}

impl Connection {
    /// Takes a frame and those that came with it, so that sends to one thread go together.
    pub(super) async fn hear(&mut self, first: Heard) -> Result<(), Over> {
        self.heard(first).await?;
        for _ in 0..TOGETHER_MAX {
            let listens = self.listens();
            let Some(next) = poll_fn(|cx| Poll::Ready(self.wire.heard_already(cx, listens))).await else { break };
            self.assure().await?;
            // Nothing more is taken from one that is to be closed.
            if self.mailbox.closing().is_some() {
                break;
            }
            if let Err(over) = self.heard(next).await {
                // What was said before the end is carried out.
                self.begin_sends();
                return Err(over);
            }
        }
        Ok(())
    }

    async fn heard(&mut self, heard: Heard) -> Result<(), Over> {
        let text = match heard {
            Heard::Text(text) => text,
            Heard::Broken(close) => return Err(Over(Some(close))),
            Heard::Gone => return Err(Over(None)),
        };
        let (request_id, inbound) = inbound::parse(&text);
        let may_be_long = matches!(
            inbound,
            Ok(Inbound::Send { .. }
                | Inbound::Append { .. }
                | Inbound::Subscribe(_)
                | Inbound::Watch(_)
                | Inbound::Auth(_))
        );
        if let Some(class) = inbound.as_ref().ok().and_then(class_of) {
            self.node.rates().pace(class, Some(&self.identity), self.address).await;
        }
        if inbound.as_ref().is_ok_and(|frame| !guest_access::allows_frame(frame.kind())) {
            let (node, identity, until) = (self.node.clone(), Arc::clone(&self.identity), self.until());
            let allowed = Box::pin(async move { node.actor(&identity, until).refuse_guest().await });
            if let Err(refusal) = allowed.await {
                self.refuse(&request_id, &ApiError::from(refusal));
                return self.settle(text.len(), may_be_long);
            }
        }
        match inbound {
            Ok(Inbound::Pong) => self.timers.pong(Instant::now()),
            Ok(Inbound::Ack(frame)) => self.acknowledge(&request_id, FrameSeq(frame))?,
            Ok(Inbound::Send { thread, key, request }) => {
                self.send(request_id, thread, key, *request, Payload::of(text.as_bytes()));
            }
            Ok(Inbound::Read { thread, up_to }) => {
                self.read(request_id, thread, up_to, Payload::of(text.as_bytes()));
            }
            Ok(Inbound::Append { at, offset, text }) => self.append(request_id, at, offset, text),
            Ok(Inbound::Delivered { thread, up_to }) => self.deliver(request_id, thread, up_to),
            Ok(Inbound::Subscribe(threads)) => self.subscribe(&request_id, threads),
            Ok(Inbound::Watch(threads)) => self.watch(&request_id, &threads),
            Ok(Inbound::Typing { thread, stop }) => self.types(&request_id, thread, stop),
            Ok(Inbound::Presence { away }) => self.node.registrations().set_away(self.id, away),
            Ok(Inbound::Auth(token)) => self.renew(request_id, &token),
            Err(error) => self.strike(&request_id, &error)?,
        }
        self.settle(text.len(), may_be_long)
    }

    /// Charges what is still owed for the current frame.
    fn settle(&mut self, bytes: usize, may_be_long: bool) -> Result<(), Over> {
        let is_paid = std::mem::take(&mut self.tally.is_paid);
        let Some(meter) = self.wire.meter().filter(|_| !(is_paid && may_be_long)) else { return Ok(()) };
        let charged = if is_paid { meter.charge_padding(bytes) } else { meter.charge(bytes) };
        charged.map_err(|flood| Over(Some(flood)))
    }

    /// Refuses a frame that no well-behaved client sends.
    pub(super) fn strike(&mut self, request_id: &RequestId, error: &ApiError) -> Result<(), Over> {
        let now = Instant::now();
        let forgiven = u32::try_from(now.duration_since(self.last_strike).as_secs()).unwrap_or(u32::MAX);
        self.tally.strikes = self.tally.strikes.saturating_sub(forgiven) + 1;
        self.last_strike = now;
        metrics::counter!(names::FRAMES_REFUSED).increment(1);
        if self.tally.strikes > STRIKES_MAX {
            return Err(Over(Some(Close::ABUSE)));
        }
        self.record_refused("frame", None, None, error.code());
        self.refuse(request_id, error);
        Ok(())
    }
}

/// The rate limit that a frame counts toward.
fn class_of(frame: &Inbound) -> Option<Class> {
    match frame {
        Inbound::Send { .. } => Some(Class::Sends),
        Inbound::Append { .. } => Some(Class::Appends),
        Inbound::Read { .. } | Inbound::Delivered { .. } | Inbound::Typing { .. } => Some(Class::Writes),
        Inbound::Subscribe(_) | Inbound::Watch(_) | Inbound::Auth(_) => Some(Class::Reads),
        Inbound::Pong | Inbound::Ack(_) | Inbound::Presence { .. } => None,
    }
}
