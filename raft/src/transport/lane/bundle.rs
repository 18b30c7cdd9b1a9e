//! Bundles: requests to one group that leave as one call.
//!
//! The first request queues an empty call. Later requests append to its body until the lane sends it, so a bundle is never
//! delayed to collect requests, and needs no task or timer. The response can arrive in several parts, so a slow request delays no other.
//!
//! Owns: which bundle a request joins, and returning each response to its caller.
//! Must not know: what the requests mean.
//! Invariants: a request is reported as not sent only if its bundle never leaves. A bundle's deadline is the earliest of its
//! requests', so nothing leaves after its caller's deadline.

use super::{Failed, LaneSender, LinkError, Outgoing, Payload, Pending, Reply, Waiter, ended, full};
use crate::transport::config::{FRAME_MAX, FRAME_OVERHEAD};
use crate::transport::method::Method;
use crate::transport::traffic::{Kind, Meter};
use crate::types::GroupId;
use bytes::Bytes;
use messenger_proto::rpc::pb::Frame;
use messenger_proto::wire::{read_delimited, read_key};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::time::{Instant, timeout_at};

/// The most requests in a bundle.
pub(crate) const REQUESTS_MAX: usize = 256;
/// A bundle of this many bytes accepts no more requests.
const BYTES_ENOUGH: usize = 128 * 1024;
/// The initial capacity of a body: enough for a typical message.
const BYTES_INITIAL: usize = 1024;
/// How far the deadlines in a bundle can differ, and so how much time a request can lose by joining one.
const DEADLINE_SPREAD: Duration = Duration::from_millis(50);

/// The newest bundle of each group.
#[derive(Debug, Default)]
pub(super) struct OpenBundles(Mutex<BTreeMap<GroupId, Weak<Bundle>>>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Queued,
    Sent,
    Abandoned,
}

#[derive(Debug)]
struct State {
    phase: Phase,
    body: Vec<u8>,
    /// The body's share of the lane's byte limit.
    bytes: Option<OwnedSemaphorePermit>,
    /// By position in the bundle.
    callers: Vec<Option<oneshot::Sender<Reply>>>,
    earliest: Instant,
    latest: Instant,
}

impl State {
    fn accepts(&self, deadline: Instant) -> bool {
        self.phase == Phase::Queued
            && self.callers.len() < REQUESTS_MAX
            && self.body.len() < BYTES_ENOUGH
            && self.latest.max(deadline) - self.earliest.min(deadline) <= DEADLINE_SPREAD
    }

    fn abandon(&mut self) {
        if self.phase == Phase::Queued {
            (self.phase, self.body, self.bytes) = (Phase::Abandoned, Vec::new(), None);
            self.callers.clear();
        }
    }
}

/// A call with several requests. Only their callers keep it alive.
#[derive(Debug)]
pub(super) struct Bundle {
    number: u64,
    group: GroupId,
    meter: Meter,
    state: Mutex<State>,
    pending: Arc<Pending>,
    _slot: OwnedSemaphorePermit,
}

impl Bundle {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Closes the bundle and returns its frame, or `None` if it must not be sent.
    pub(super) fn seal(&self, now: Instant) -> Option<Frame> {
        let mut state = self.state();
        let left = state.earliest.saturating_duration_since(now);
        if state.phase != Phase::Queued || left.is_zero() {
            state.abandon();
            return None;
        }
        (state.phase, state.bytes) = (Phase::Sent, None);
        let body = Bytes::from(std::mem::take(&mut state.body));
        self.meter.call(&body);
        Some(super::frame(self.number, Method::Commands, self.group, body, left))
    }

    /// Distributes a part of the response. The tag of each field is a position in the bundle, plus one.
    pub(super) fn deliver(&self, part: Reply) {
        let mut state = self.state();
        let mut part = match part {
            Ok(part) => part,
            Err(failed) => return fail_all(&mut state, &failed),
        };
        self.meter.response(&part);
        while !part.is_empty() {
            let Ok(Some((tag, wire_type))) = read_key(&mut part) else { return state.callers.clear() };
            let Ok(response) = read_delimited(wire_type, &mut part) else { return state.callers.clear() };
            let position = (tag as usize).saturating_sub(1);
            if let Some(caller) = state.callers.get_mut(position).and_then(Option::take) {
                // The caller may have timed out.
                let _ = caller.send(Ok(response));
            }
        }
    }

    /// Ends all requests, because the connection has ended.
    pub(super) fn close(&self) {
        let mut state = self.state();
        state.abandon();
        state.callers.clear();
    }
}

fn fail_all(state: &mut State, failed: &Failed) {
    for caller in state.callers.drain(..).flatten() {
        let _ = caller.send(Err(failed.clone()));
    }
}

impl Drop for Bundle {
    fn drop(&mut self) {
        self.pending.forget(self.number);
    }
}

/// The future response to one request of a bundle.
#[derive(Debug)]
pub(crate) struct BundledAnswer {
    bundle: Arc<Bundle>,
    receiver: oneshot::Receiver<Reply>,
}

impl BundledAnswer {
    /// Waits for the response until `deadline`, which must be the one with which the request was added.
    pub(crate) async fn until(mut self, deadline: Instant) -> Result<Bytes, LinkError> {
        let why = match timeout_at(deadline, &mut self.receiver).await {
            Ok(Ok(reply)) => return reply.map_err(LinkError::from),
            Ok(Err(_)) => "the call ended without a response",
            Err(_) => "deadline exceeded",
        };
        let mut state = self.bundle.state();
        state.abandon();
        Err(if state.phase == Phase::Sent { LinkError::Lost(why.into()) } else { LinkError::NotSent(why.into()) })
    }
}

impl LaneSender {
    /// Adds the request that `write` appends to a group's open bundle, or starts a new bundle.
    pub(crate) fn try_bundle(
        &self,
        group: GroupId,
        deadline: Instant,
        write: &dyn Fn(&mut Vec<u8>),
    ) -> Result<BundledAnswer, LinkError> {
        let open = || self.bundles.0.lock().unwrap_or_else(PoisonError::into_inner);
        let newest = open().get(&group).and_then(Weak::upgrade);
        if let Some(bundle) = newest {
            let mut state = bundle.state();
            if state.accepts(deadline) {
                let receiver = self.append(&mut state, deadline, write)?;
                drop(state);
                return Ok(BundledAnswer { bundle, receiver });
            }
        }
        let answer = self.start_bundle(group, deadline, write)?;
        open().insert(group, Arc::downgrade(&answer.bundle));
        Ok(answer)
    }

    fn start_bundle(
        &self,
        group: GroupId,
        deadline: Instant,
        write: &dyn Fn(&mut Vec<u8>),
    ) -> Result<BundledAnswer, LinkError> {
        let slot = self.in_flight.clone().try_acquire_owned().map_err(|_| self.no_capacity())?;
        let mut state = State {
            phase: Phase::Queued,
            body: Vec::with_capacity(BYTES_INITIAL),
            bytes: None,
            callers: Vec::new(),
            earliest: deadline,
            latest: deadline,
        };
        let receiver = self.append(&mut state, deadline, write)?;
        let bundle = Arc::new(Bundle {
            number: self.next.fetch_add(1, Ordering::Relaxed),
            group,
            meter: Kind::COMMANDS.outbound(),
            state: Mutex::new(state),
            pending: Arc::clone(&self.pending),
            _slot: slot,
        });
        if !self.pending.register(bundle.number, Waiter::Bundle(Arc::downgrade(&bundle))) {
            return Err(ended());
        }
        match self.queue.try_send(Outgoing(Payload::Bundle(Arc::downgrade(&bundle)))) {
            Ok(()) => Ok(BundledAnswer { bundle, receiver }),
            Err(TrySendError::Full(_)) => Err(full()),
            Err(TrySendError::Closed(_)) => Err(ended()),
        }
    }

    /// Appends a request. After an error, the bundle is unchanged.
    fn append(
        &self,
        state: &mut State,
        deadline: Instant,
        write: &dyn Fn(&mut Vec<u8>),
    ) -> Result<oneshot::Receiver<Reply>, LinkError> {
        let start = state.body.len();
        write(&mut state.body);
        let added = state.body.len() - start;
        let permit = if state.body.len() > FRAME_MAX {
            Err(LinkError::NotSent(format!("{added} bytes exceed the size limit of a call")))
        } else {
            // At most `FRAME_MAX + FRAME_OVERHEAD`.
            let cost = (added + FRAME_OVERHEAD).min(self.bytes_max) as u32;
            self.bytes.clone().try_acquire_many_owned(cost).map_err(|_| self.no_capacity())
        };
        let permit = permit.inspect_err(|_| state.body.truncate(start))?;
        match &mut state.bytes {
            Some(held) => held.merge(permit),
            None => state.bytes = Some(permit),
        }
        (state.earliest, state.latest) = (state.earliest.min(deadline), state.latest.max(deadline));
        let (caller, receiver) = oneshot::channel();
        state.callers.push(Some(caller));
        Ok(receiver)
    }

    fn no_capacity(&self) -> LinkError {
        if self.bytes.is_closed() { ended() } else { full() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transport::TransportConfig;
    use crate::transport::batch::Queued;
    use crate::transport::lane::lane;
    use messenger_proto::wire::write_delimited;

    const GROUP: GroupId = GroupId(1);

    fn soon() -> Instant {
        Instant::now() + Duration::from_secs(2)
    }

    fn add(sender: &LaneSender, group: GroupId, deadline: Instant, text: &str) -> Result<BundledAnswer, LinkError> {
        sender.try_bundle(group, deadline, &|body| body.extend_from_slice(text.as_bytes()))
    }

    fn part(call: u64, position: u32, text: &str) -> Frame {
        let mut body = Vec::new();
        write_delimited(position + 1, &mut body, |body| body.extend_from_slice(text.as_bytes()));
        Frame { call, body: body.into(), ..Frame::default() }
    }

    #[tokio::test(start_paused = true)]
    async fn requests_share_a_call_until_it_is_sent_and_are_answered_separately() {
        let (sender, mut queue, pending) = lane(&TransportConfig::default());
        let [a, b] = ["a", "b"].map(|text| add(&sender, GROUP, soon(), text).unwrap());
        let other_group = add(&sender, GroupId(2), soon(), "c").unwrap();
        let frame = queue.try_recv().unwrap().into_frame(Instant::now()).unwrap();
        assert_eq!((&frame.body[..], frame.group, frame.deadline_ms), (&b"ab"[..], 1, 2_000));
        let late = add(&sender, GROUP, soon(), "d").unwrap();
        let hurried = add(&sender, GROUP, soon() - 2 * DEADLINE_SPREAD, "e").unwrap();
        let rest = std::iter::from_fn(|| queue.try_recv().ok()?.into_frame(Instant::now()));
        assert_eq!(rest.map(|frame| frame.body).collect::<Vec<_>>(), ["c", "d", "e"]);

        pending.complete(part(frame.call, 1, "B"));
        assert_eq!(b.until(soon()).await.unwrap(), "B", "it does not wait for the first request");
        pending.complete(part(frame.call, 0, "A"));
        assert_eq!(a.until(soon()).await.unwrap(), "A");
        drop((other_group, late, hurried));
        assert_eq!(pending.len(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_is_reported_as_not_sent_only_if_its_bundle_never_leaves() {
        let (sender, mut queue, _pending) = lane(&TransportConfig::default());
        let deadline = soon();
        let expired = add(&sender, GROUP, deadline, "a").unwrap();
        let patient = add(&sender, GROUP, deadline + DEADLINE_SPREAD, "b").unwrap();
        assert!(matches!(expired.until(deadline).await, Err(LinkError::NotSent(_))));
        // The lane may have read the clock before the deadline.
        assert_eq!(queue.try_recv().unwrap().into_frame(deadline - DEADLINE_SPREAD), None);
        assert!(matches!(patient.until(deadline + DEADLINE_SPREAD).await, Err(LinkError::NotSent(_))));

        let sent = add(&sender, GROUP, soon(), "c").unwrap();
        queue.try_recv().unwrap().into_frame(Instant::now()).unwrap();
        let queued = add(&sender, GROUP, soon(), "d").unwrap();
        let closed_at = Instant::now();
        sender.close();
        assert!(matches!(sent.until(soon()).await, Err(LinkError::Lost(_))));
        assert!(matches!(queued.until(soon()).await, Err(LinkError::NotSent(_))));
        assert_eq!(Instant::now(), closed_at, "both end with the connection");
        assert_eq!(queue.try_recv().unwrap().into_frame(Instant::now()), None);
        assert!(matches!(add(&sender, GROUP, soon(), "e"), Err(LinkError::NotSent(_))));
    }

    #[tokio::test(start_paused = true)]
    async fn bundles_are_bounded_and_a_rejected_request_leaves_no_bytes() {
        let queued_bytes = (REQUESTS_MAX + 1) * (FRAME_OVERHEAD + 1);
        let (sender, mut queue, _pending) = lane(&TransportConfig { queued_bytes, ..TransportConfig::default() });
        let _waiting: Vec<_> = (0..=REQUESTS_MAX).map(|_| add(&sender, GROUP, soon(), "x").unwrap()).collect();
        assert_eq!(add(&sender, GROUP, soon(), "y").unwrap_err(), full());
        let frames = std::iter::from_fn(|| queue.try_recv().ok()?.into_frame(Instant::now()));
        assert_eq!(frames.map(|frame| frame.body.len()).collect::<Vec<_>>(), [REQUESTS_MAX, 1]);
        assert_eq!(sender.bytes.available_permits(), queued_bytes);
    }

    #[tokio::test(start_paused = true)]
    async fn a_malformed_response_loses_the_requests_and_a_refusal_reaches_all() {
        let (sender, mut queue, pending) = lane(&TransportConfig::default());
        let mut exchange = |response: Frame| {
            let answers = ["a", "b"].map(|text| add(&sender, GROUP, soon(), text).unwrap());
            let call = queue.try_recv().unwrap().into_frame(Instant::now()).unwrap().call;
            pending.complete(Frame { call, ..response });
            answers
        };
        for answer in exchange(Frame { body: Bytes::from_static(b"\x0a\x7f"), ..Frame::default() }) {
            assert!(matches!(answer.until(soon()).await, Err(LinkError::Lost(_))));
        }
        for answer in exchange(Frame { error: "no".into(), ..Frame::default() }) {
            assert_eq!(answer.until(soon()).await, Err(LinkError::Refused("no".into())));
        }
    }
}
