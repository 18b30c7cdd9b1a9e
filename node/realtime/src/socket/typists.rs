//! Typing users that a device is shown.
//!
//! Owns: ending that when a message of theirs is told.
//! Must not know: sockets; who may be shown typing.
//! Invariants: at most [`TYPISTS_MAX`] are remembered, each for as long as it is shown; of more, those shown last.

use crate::encode;
use crate::event::{EphemeralFrame, EphemeralKind, EventKind};
use crate::session::FrameBody;
use bytes::Bytes;
use messenger_proto::ephemeral::Typing;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::limits::TYPING_TTL;
use std::time::Instant;

/// Members typing at a time that are remembered; others stop being shown after [`TYPING_TTL`].
const TYPISTS_MAX: usize = 32;

#[derive(Debug)]
struct Typist {
    thread: ThreadId,
    user: UserId,
    since: Instant,
}

/// Who is shown as typing on one connection, the longest first.
#[derive(Debug, Default)]
pub(super) struct Typists(Vec<Typist>);

impl Typists {
    /// Takes note of a frame that the device is shown.
    pub(super) fn note(&mut self, frame: &EphemeralFrame, now: Instant) {
        let EphemeralKind::Typing(thread) = frame.kind else { return };
        self.0.retain(|typist| {
            let is_shown = now.saturating_duration_since(typist.since) < TYPING_TTL;
            is_shown && (typist.thread, &typist.user) != (thread, &frame.from)
        });
        if frame.stops {
            return;
        }
        if self.0.len() == TYPISTS_MAX {
            self.0.remove(0);
        }
        self.0.push(Typist { thread, user: frame.from.clone(), since: now });
    }

    /// The frame by which a member stops being shown as typing, if what the device was just told is a message of its.
    pub(super) fn stopped_by(&mut self, told: &FrameBody, now: Instant) -> Option<Bytes> {
        if self.0.is_empty() {
            return None;
        }
        let FrameBody::Event { event, .. } = told else { return None };
        let EventKind::Message { sender, .. } = &event.kind else { return None };
        let place = self.0.iter().position(|typist| (typist.thread, &typist.user) == (event.thread, sender))?;
        let Typist { thread, user, since } = self.0.remove(place);
        let is_shown = now.saturating_duration_since(since) < TYPING_TTL;
        is_shown.then(|| {
            encode::typing(&Typing { thread, user, stop: true, away: Vec::new(), version: 0, channel: false }).body
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::SharedEvent;
    use messenger_proto::ids::{Rev, Seq};
    use std::sync::Arc;

    const THREAD: ThreadId = ThreadId([1; 16]);

    fn typing(user: &str, stop: bool) -> EphemeralFrame {
        let user = UserId::new(user).unwrap();
        encode::typing(&Typing { thread: THREAD, user, stop, away: Vec::new(), version: 0, channel: false })
    }

    fn message(sender: &str, thread: ThreadId) -> FrameBody {
        let kind = EventKind::Message { sender: UserId::new(sender).unwrap(), hidden_from: Vec::new() };
        let (body, for_sender, for_device) = (Bytes::new(), Bytes::new(), Bytes::new());
        let (rev, seq) = (Rev(1), Some(Seq(1)));
        let event = SharedEvent {
            thread,
            rev,
            seq,
            at: messenger_proto::ids::Millis(0),
            kind,
            body,
            for_sender,
            for_device,
            span: None,
        };
        FrameBody::Event { event: Arc::new(event), own: false }
    }

    #[test]
    fn a_message_ends_its_senders_typing_once() {
        let (mut typists, now) = (Typists::default(), Instant::now());
        typists.note(&typing("ann", false), now);
        typists.note(&typing("bob", false), now);
        assert_eq!(typists.stopped_by(&message("cid", THREAD), now), None, "who did not type");
        assert_eq!(typists.stopped_by(&message("ann", ThreadId([2; 16])), now), None, "elsewhere");
        assert_eq!(typists.stopped_by(&message("ann", THREAD), now), Some(typing("ann", true).body));
        assert_eq!(typists.stopped_by(&message("ann", THREAD), now), None);
        typists.note(&typing("bob", true), now);
        assert_eq!(typists.stopped_by(&message("bob", THREAD), now), None, "who stopped by itself");
    }

    #[test]
    fn who_is_shown_no_more_needs_no_end_and_no_memory() {
        let (mut typists, now) = (Typists::default(), Instant::now());
        typists.note(&typing("ann", false), now);
        assert_eq!(typists.stopped_by(&message("ann", THREAD), now + TYPING_TTL), None);
        for n in 0..=TYPISTS_MAX {
            typists.note(&typing(&format!("u{n}"), false), now);
        }
        assert_eq!(typists.0.len(), TYPISTS_MAX);
        assert_eq!(typists.stopped_by(&message("u0", THREAD), now), None);
        assert!(typists.stopped_by(&message("u1", THREAD), now).is_some());
    }
}
