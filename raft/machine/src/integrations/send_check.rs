//! The check that precedes the send hook and the resolution of slash commands.
//!
//! Owns: recognizing a retry without executing it, and whether a thread accepts text from a sender.
//! Must not know: the content of a message, or what the hook does.
//! Invariants: a send that is reported as a repeat cannot store a new message, so skipping the hook for it is safe.

use crate::devices::access;
use crate::engine::rows;
use crate::engine::rows::dedupe::{DedupeKey, Reference};
use crate::engine::rule::Lookup;
use crate::engine::step::{Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use crate::messages::readable::Form;
use crate::messages::rows::client_seq::ClientSeqKey;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::MemberKey;
use messenger_proto::command::Bearer;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::Millis;
use messenger_proto::send_check::{PlannedSend, SendCheck, SendCheckQuery};

/// An idempotency key that expires within this time does not count, because it could expire before the send is applied.
const EXPIRY_MARGIN_MS: u64 = 60_000;

impl Lookup for SendCheckQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<SendCheck, Stop> {
        let repeats = self.sends.iter().map(|send| is_repeat(tables, self, send, now)).collect::<Result<_, _>>()?;
        match accepts_text(tables, self) {
            Ok(()) => Ok(SendCheck { repeats, refusal: None }),
            Err(Stop::Refused(refusal)) => Ok(SendCheck { repeats, refusal: Some(refusal) }),
            Err(failed) => Err(failed),
        }
    }
}

fn is_repeat(tables: &dyn Tables, query: &SendCheckQuery, send: &PlannedSend, now: Millis) -> Result<bool, TableError> {
    let (user, device) = (query.sender.clone(), query.device.clone());
    if rows::get(tables, &ClientSeqKey { thread: query.thread, user, device, client_seq: send.client_seq })?.is_some() {
        return Ok(true);
    }
    let remembered = rows::get(tables, &DedupeKey { command: send.command })?;
    Ok(remembered.is_some_and(|row| {
        matches!(row.reference, Reference::Message(_)) && row.expires.0 > now.0.saturating_add(EXPIRY_MARGIN_MS)
    }))
}

fn accepts_text(tables: &dyn Tables, query: &SendCheckQuery) -> Result<(), Stop> {
    let Some(head) = rows::get(tables, &HeadKey { thread: query.thread })? else {
        return refuse(ErrorCode::NotFound, "there is no such thread");
    };
    let member = rows::get(tables, &MemberKey { thread: query.thread, user: query.sender.clone() })?;
    let Some(member) = member.filter(crate::threads::rows::member::MemberRow::present) else {
        return refuse(ErrorCode::NotAMember, "only participants of the thread may do this");
    };
    if let Some(issued_at) = query.issued_at.filter(|issued_at| *issued_at <= member.look_up_to) {
        access::check_snapshot(tables, &query.sender, &Bearer { device: query.device.clone(), issued_at })?;
    }
    crate::channels::check_open(tables, query.thread, &head)?;
    crate::threads::thread_policy::check(tables, query.thread, &member, crate::threads::thread_policy::Action::Post)?;
    // Only the kind of the content is known here. The send itself rejects an empty message.
    Form { is_text: true, bytes: &[], envelopes: None, has_attachments: true }.check(head.readable)?;
    let Some(audience) = &query.audience else { return Ok(()) };
    if head.deserted {
        return refuse(ErrorCode::UserDeleted, "the other user's account was deleted");
    }
    crate::messages::replies::check_audience(tables, query.thread, Some((&query.sender, &member)), audience, false)
}
