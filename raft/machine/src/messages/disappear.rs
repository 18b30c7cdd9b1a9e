//! Disappearing messages.
//!
//! Owns: what happens when a message's time has come, which messages that is, and what is shown of one between that
//! moment and the command that takes it away.
//! Must not know: who keeps the time.
//! Invariants: a message that is to disappear has a due row until it is taken away, by its time or by its sender; from its
//! time on nobody reads what it said, whether or not the command has come; its place and its recipients stay.

use super::changes;
use super::rows::due::DueKey;
use super::rows::message::{MessageKey, MessageRow};
use crate::engine::apply::Outcome;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::{self, Nothing};
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::envelope::EnvelopeKind;
use messenger_proto::expiry::{DueMessage, ExpireMessages};
use messenger_proto::ids::Millis;
use messenger_proto::model::{DeletionReason, Message};

/// Has a message that was just stored taken away in time.
pub(crate) fn schedule(step: &mut Step<'_>, key: MessageKey, row: &MessageRow) {
    if let Some(at) = row.expires_at {
        step.put(&due(key, at), &Nothing {});
    }
}

/// Nobody need take the message away any more.
pub(crate) fn unschedule(step: &mut Step<'_>, key: MessageKey, row: &MessageRow) {
    if let Some(at) = row.expires_at {
        step.delete(&due(key, at));
    }
}

fn due(MessageKey { thread, seq }: MessageKey, at: Millis) -> DueKey {
    DueKey { at, thread, seq }
}

impl Rule for ExpireMessages {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        expire(step, self)
    }
}

/// Takes messages away whose time has come.
fn expire(step: &mut Step<'_>, op: &ExpireMessages) -> Result<Outcome, Stop> {
    for DueMessage { at, thread, seq } in op.due.iter().cloned() {
        if at > step.now || step.get(&DueKey { at, thread, seq })?.is_none() {
            continue;
        }
        let key = MessageKey { thread, seq };
        let row = rows::expect(&step.rows, &key)?;
        changes::take_away(step, key, row, DeletionReason::Expired)?;
        if crate::moderation::preserved::is_command_full(step) {
            // The others keep their due rows, so the leader proposes them again.
            break;
        }
    }
    Ok(Outcome::done(None))
}

/// The first messages in order of their time, `limit` at most.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn due_messages(tables: &dyn Tables, limit: usize) -> Result<Vec<DueMessage>, TableError> {
    let range = KeyWriter::of::<DueKey>().range();
    let rows = rows::collect::<DueKey>(tables, &range, Direction::Forward, limit)?;
    Ok(rows.into_iter().map(|(DueKey { at, thread, seq }, _)| DueMessage { at, thread, seq }).collect())
}

/// Whether a message's time has come.
pub(crate) fn is_over(expires_at: Option<Millis>, now: Millis) -> bool {
    expires_at.is_some_and(|at| at <= now)
}

/// Takes out of a message what nobody may read any more.
pub(crate) fn conceal(message: &mut Message, now: Millis) {
    if is_over(message.expires_at, now) {
        message.ciphertext = None;
        message.enveloped.take_if(|enveloped| enveloped.kind != Some(EnvelopeKind::control()));
        message.attachments = Vec::new();
        message.reactions = Vec::new();
        if let Some(extras) = &mut message.extras {
            extras.erase_content();
        }
        message.deleted = true;
    }
}

/// Takes out of the reply to a command, which may be the one to an old one, what nobody may read any more.
pub(crate) fn conceal_in_reply(reply: &mut Reply, now: Millis) {
    if let ReplyBody::Message(reply) = &mut reply.body {
        conceal(&mut reply.message, now);
    }
}
