//! The history that a supervised connection belongs to.
//!
//! Owns: presenting the device's position, and advancing it as frames are read.
//! Must not know: what a reload requires.
//! Invariants: a connection that reports a reload neither advances the position nor carries sends until the reload is stored. Other
//! frames advance the position when they are read, so that a reconnect presents those that are still queued.

use super::Task;
use crate::frames::ServerFrame;
use crate::position::Position;
use crate::socket::FrameDetail;
use messenger_proto::ids::MessageId;
use std::sync::{Arc, OnceLock};

/// The history of one connection.
#[derive(Default)]
pub(crate) struct ConnectionHistory {
    pub(crate) presented: Position,
    /// The [`Position::changes`] under which the device knows the connection's history. It is set at `hello`, or after a reload.
    pub(crate) changes: OnceLock<u64>,
}

impl Task {
    /// Begins a connection's history, and returns its `history` and `last_seen_id` parameters.
    pub(super) fn present_position(&mut self) -> (Option<String>, Option<MessageId>) {
        let last_seen = self.taken.borrow().last_seen;
        let Some(supervision) = &self.supervision else { return (None, last_seen) };
        let presented = supervision.position.get();
        if presented.changes != self.history.presented.changes {
            self.outbox.forget_reads();
        }
        // After a history change, the last message that was taken may be a lost one.
        let parameters = (presented.text(), last_seen.min(presented.newest));
        self.history = Arc::new(ConnectionHistory { presented, changes: OnceLock::new() });
        parameters
    }

    pub(super) fn follow_history(&mut self, frame: &ServerFrame, detail: &mut FrameDetail) {
        let Some(supervision) = &self.supervision else { return };
        let ConnectionHistory { presented, changes } = &*self.history;
        match (frame, &detail.json, changes.get()) {
            (ServerFrame::Hello(_), Some(hello), None) if hello["reload"] == true => self.outbox.forget_reads(),
            (ServerFrame::Hello(_), Some(hello), None) => {
                supervision.position.adopt(presented, hello["history"].as_str());
                changes.get_or_init(|| presented.changes);
            }
            (ServerFrame::Other(kind), _, None) if kind == "reload" => detail.history = Some(Arc::clone(&self.history)),
            (ServerFrame::Message(message), _, Some(changes)) => supervision.position.observe(*changes, message.id),
            _ => {}
        }
    }
}
