//! Audit records of realtime frames.
//!
//! Owns: what is recorded of a frame: sends and reads, carried out, refused or abandoned, and frames that are none.
//! Must not know: how frames are carried out, how a record is kept.
//! Invariants: what only acknowledges (`client_ack`, `delivered`) is not recorded, since that would be a record per message
//! and device, and neither is what is told and never stored. A frame is found again under its connection's id, and
//! a send that was carried out under its trace, as in logs and spans.

use super::Connection;
use messenger_base::api::trace::TraceId;
use messenger_proto::command::MessageReply;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::request::Replied;
use messenger_service::moderation::audit::{Ending, Kind, Payload, Pending, Record, Target};
use std::sync::Arc;
use std::time::Duration;

/// What a request is answered with that does the same as a send.
const ACCEPTED: u16 = 202;
/// And as a read.
const NO_CONTENT: u16 = 204;

impl Connection {
    fn record(&self, method: &'static str, payload: Option<Payload>, thread: Option<ThreadId>) -> Record {
        Record {
            at: self.node.now(),
            kind: Kind::Frame,
            who: Some(Arc::clone(&self.identity)),
            operator: None,
            address: self.address,
            method,
            route: "",
            trace: TraceId(self.id.0),
            payload,
            target: Target { thread, ..Target::default() },
            ending: Ending::default(),
            took: Duration::ZERO,
        }
    }

    /// A frame is about to be carried out.
    pub(super) fn begin_record(&self, method: &'static str, payload: Payload, thread: ThreadId) -> Pending {
        Pending::new(self.node.audit(), self.record(method, Some(payload), Some(thread)))
    }

    /// A frame was refused before anything was done.
    pub(super) fn record_refused(
        &self,
        method: &'static str,
        payload: Option<Payload>,
        thread: Option<ThreadId>,
        code: ErrorCode,
    ) {
        let record = self.record(method, payload, thread);
        self.node.audit().note(Record { ending: Ending::refused(code), ..record });
    }
}

/// How a send ended, as a request is answered that does the same, and the message that it made.
pub(super) fn ending_of_send(outcome: &Result<Replied<MessageReply>, Refusal>) -> (Ending, Option<MessageId>) {
    match outcome {
        Err(refusal) => (Ending::refused(refusal.code), None),
        Ok(Replied { replayed, body: MessageReply { message, duplicate } }) => {
            let recipients = message.receipts.as_ref().map(|receipts| receipts.of);
            let ending = Ending { replayed: *replayed || *duplicate, recipients, ..Ending::done(ACCEPTED) };
            (ending, Some(message.id))
        }
    }
}

/// How a read ended, as a request is answered that does the same.
pub(super) fn ending_of_read(outcome: &Result<bool, Refusal>) -> Ending {
    match outcome {
        Err(refusal) => Ending::refused(refusal.code),
        Ok(replayed) => Ending { replayed: *replayed, ..Ending::done(NO_CONTENT) },
    }
}
