//! Delivery of a shard's events to the mailboxes of their listeners.
//!
//! Owns: which listeners receive an event, and which events are held back.
//! Must not know: how topics are subscribed.

use super::counts::HeldCounts;
use super::lock;
use super::reads::{HeldReads, LARGE};
use super::routes::Routes;
use crate::encode;
use crate::event::SharedEvent;
use crate::mailbox::Mail;
use messenger_proto::envelope::of_device;
use messenger_proto::event::{Event, ThreadEvent, ThreadEventBody};
use messenger_proto::trace::SpanName;
use messenger_raft::send_phase::SendPhase;
use messenger_raft::trace;
use messenger_router::Topic;
use std::cell::Cell;
use std::sync::{Arc, Mutex};
use std::time::Instant;

/// Listeners of a node whose part in a traced event has a span.
const TRACED_LISTENERS: u32 = 8;

/// The events that a shard's subscription holds back.
#[derive(Default)]
pub(super) struct Held {
    reads: HeldReads,
    counts: HeldCounts,
}

impl Held {
    pub(super) fn due(&self) -> Option<Instant> {
        self.reads.due().into_iter().chain(self.counts.due()).min()
    }
}

/// Delivers the held events that are due at `now`.
pub(super) fn deliver_held(routes: &Mutex<Routes>, held: &mut Held, now: Instant) {
    for count in held.counts.take(now) {
        deliver_count(routes, count);
    }
    for late in held.reads.take(now) {
        let topic = Topic::Thread(late.thread);
        lock(routes).deliver(&topic, &Mail::Late(Arc::new(late)));
    }
}

fn deliver_count(routes: &Mutex<Routes>, count: SharedEvent) {
    lock(routes).deliver(&Topic::Thread(count.thread), &Mail::Event(Arc::new(count)));
}

pub(super) fn deliver(routes: &Mutex<Routes>, held: &mut Held, event: &Event) {
    let (topic, mail) = match event {
        Event::Thread(event) => return deliver_in_thread(routes, held, event),
        Event::ReplyThread(changed) => {
            let mail = || Mail::ReplyThread(encode::reply_thread(&changed.state));
            return lock(routes).deliver_to_user(&Topic::Thread(changed.state.thread), &changed.user, mail);
        }
        Event::Imported(_) => return,
        Event::ChannelRead(read) => {
            let mail = || Mail::Read(Arc::new(encode::own_read(read)));
            return lock(routes).deliver_to_user(&Topic::Thread(read.thread), &read.user, mail);
        }
        Event::User(event) => (Topic::User(event.user.clone()), Mail::Index(event.clone())),
        Event::Device(event) => (Topic::User(event.user.clone()), Mail::Device(event.clone())),
        Event::Suspension(event) => (Topic::User(event.user.clone()), Mail::Suspension(event.clone())),
        Event::PrekeysLow(event) => (Topic::User(event.user.clone()), Mail::Low(event.clone())),
        Event::Changed(event) => (Topic::User(event.user.clone()), Mail::Changed(event.what)),
        Event::MemberDevices(event) => (Topic::Thread(event.thread), Mail::Member(event.clone())),
        Event::Asset(kept) => (Topic::User(kept.asset.owner.clone()), Mail::Asset(Arc::new(kept.clone()))),
        Event::Profile(event) => {
            let topic = event.thread.map_or_else(|| Topic::User(event.user.clone()), Topic::Thread);
            (topic, Mail::Profile(Arc::new(event.clone())))
        }
    };
    lock(routes).deliver(&topic, &mail);
}

fn deliver_in_thread(routes: &Mutex<Routes>, held: &mut Held, event: &ThreadEvent) {
    let listeners = lock(routes).count(&Topic::Thread(event.thread));
    if listeners == 0 {
        return;
    }
    let is_quiet = event.body.quiet_count().is_some();
    let earlier = if is_quiet {
        let count = encode::shared(event, LARGE);
        // The user must stop receiving typing and streamed replies at once.
        if let ThreadEventBody::ParticipantRemoved(removed) = &event.body {
            let mail = || Mail::Event(Arc::new(count.clone()));
            lock(routes).deliver_to_user(&Topic::Thread(event.thread), &removed.user, mail);
        }
        held.counts.hold(count, listeners, Instant::now())
    } else {
        held.counts.take_of(event.thread)
    };
    if let Some(count) = earlier {
        deliver_count(routes, count);
    }
    if is_quiet {
        return;
    }
    let begun = matches!(event.body, ThreadEventBody::Message(_)).then(Instant::now);
    let span = event.span.as_ref().map(|cause| trace::under(cause, "fan out", vec![]));
    hand_out(routes, held, event, span.as_ref().map(trace::name_of).as_ref());
    if let Some(begun) = begun {
        SendPhase::FanOut.record(begun.elapsed());
    }
}

/// Delivers an event to all listeners. The first few also receive its tracing span.
fn hand_out(routes: &Mutex<Routes>, held: &mut Held, event: &ThreadEvent, span: Option<&SpanName>) {
    if !event.envelopes.is_empty() {
        return deliver_sealed(routes, event, span);
    }
    let topic = Topic::Thread(event.thread);
    let event = Arc::new(encode::shared(event, LARGE));
    held.reads.hold(&event, Instant::now());
    if span.is_none() {
        return lock(routes).deliver(&topic, &Mail::Event(event));
    }
    let next = first_few(span);
    lock(routes).deliver_each(&topic, |_| match next() {
        Some(span) => Mail::Event(Arc::new(SharedEvent { span: Some(span), ..SharedEvent::clone(&event) })),
        None => Mail::Event(Arc::clone(&event)),
    });
}

/// Gives a span so many times, and then no more: a message to thousands must not fill the way to the collector.
fn first_few(span: Option<&SpanName>) -> impl Fn() -> Option<SpanName> {
    let left = Cell::new(TRACED_LISTENERS);
    move || {
        left.set(left.get().checked_sub(1)?);
        span.cloned()
    }
}

/// Hands each listener what all have in common, and what its own device has; nobody is handed another's.
fn deliver_sealed(routes: &Mutex<Routes>, event: &ThreadEvent, span: Option<&SpanName>) {
    let topic = Topic::Thread(event.thread);
    let (shared, without_envelope) = (encode::sealed(event), encode::without_envelope(event));
    let next = first_few(span);
    lock(routes).deliver_each(&topic, |listener| {
        let own = listener.owner().and_then(|owner| of_device(&event.envelopes, &owner.user, &owner.device));
        let for_device = own.map_or_else(|| without_envelope.clone(), encode::opened);
        Mail::Event(Arc::new(SharedEvent { for_device, span: next(), ..shared.clone() }))
    });
}
