//! Reactions to messages.
//!
//! Owns: who put which emoji on a message, and how many there may be.
//! Must not know: which texts are emoji.
//! Invariants: a user has each emoji on a message once; what is put on again, or taken off when it is not there, is no
//! event; a deleted message has none. Those that somebody put on while another member blocked it are noted with their event,
//! by which they are hidden from that one.

use super::query::message;
use super::rows::message::{GuardedReaction, MessageKey, MessageRow};
use super::{activity, changes};
use crate::devices::access;
use crate::devices::envelopes::Viewer;
use crate::engine::apply::Outcome;
use crate::engine::outbox;
use crate::engine::rows::dedupe::Reference;
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse};
use crate::users::blocks;
use messenger_proto::command::{Command, React};
use messenger_proto::emoji::Emoji;
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Reacted, ThreadEventBody};
use messenger_proto::ids::{Millis, Seq, UserId};
use messenger_proto::limits::{MESSAGE_REACTIONS_MAX, USER_REACTIONS_MAX};
use messenger_proto::model::Reaction;

impl Rule for React {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        react(step, self)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Message(message) => {
                changes::replay(step, &message, Viewer { user: &self.actor, device: self.device.as_ref() })
            }
            _ => reused(),
        }
    }
}

/// Puts an emoji on a message, or takes it off.
fn react(step: &mut Step<'_>, op: &React) -> Result<Outcome, Stop> {
    let (key, mut row) = message::find(&step.rows, op.id, &op.actor)?;
    access::check(step, key.thread, &op.actor)?;
    crate::channels::check_open(&step.rows, key.thread, &step.head(key.thread)?)?;
    let changed = if op.present {
        changes::check_present(step, &row)?;
        add(&mut row.reactions, &op.emoji, &op.actor, step.now)?
    } else {
        activity::unlist_reactions(step, key.thread, &row, |by, emoji| *by == op.actor && *emoji == op.emoji);
        take_off(&mut row.reactions, &op.emoji, &op.actor)
    };
    if changed {
        if op.present {
            activity::reacted(step, key, &row.meta, (&op.actor, &op.emoji))?;
        }
        let since = if op.present { guard(step, key, &mut row, op)? } else { unguard(&mut row, op) };
        let React { actor, emoji, present, .. } = op.clone();
        let body = |of| ThreadEventBody::Reacted(Reacted { of, emoji, by: actor, present, since });
        changes::change(step, key, &mut row, body)?;
    }
    if op.present {
        changes::answer(step, key, row, Viewer { user: &op.actor, device: op.device.as_ref() })
    } else {
        Ok(Outcome::done(None))
    }
}

/// Whether it was not there yet.
fn add(reactions: &mut Vec<Reaction>, emoji: &Emoji, user: &UserId, at: Millis) -> Result<bool, Stop> {
    if has(reactions, emoji, user) {
        return Ok(false);
    }
    if reactions.iter().filter(|reaction| reaction.by.contains(user)).count() >= USER_REACTIONS_MAX {
        return refuse(ErrorCode::TooManyReactions, "a user can have at most 20 reactions on a message");
    }
    if reactions.iter().map(|reaction| reaction.by.len()).sum::<usize>() >= MESSAGE_REACTIONS_MAX {
        return refuse(ErrorCode::TooManyReactions, "a message can have at most 1000 reactions");
    }
    match reactions.iter_mut().find(|reaction| reaction.emoji == *emoji) {
        Some(reaction) => {
            reaction.by.push(user.clone());
            reaction.at.push(at);
        }
        None => reactions.push(Reaction { emoji: emoji.clone(), by: vec![user.clone()], at: vec![at] }),
    }
    Ok(true)
}

/// Notes the event that is about to put a reaction on, if somebody blocks its user, or may do so: whom a new member blocks is
/// not known yet. The event says its number in any case.
fn guard(
    step: &Step<'_>,
    key: MessageKey,
    row: &mut MessageRow,
    React { emoji, actor, .. }: &React,
) -> Result<Option<Seq>, Stop> {
    let head = step.head(key.thread)?;
    let at = head.seq.next();
    // In a channel, the blocks of users who join later apply as well.
    let is_blocked = head.channel || !blocks::keeping_away(&step.rows, &head, key.thread, actor)?.is_empty();
    if is_blocked || !outbox::awaited(&step.rows, key.thread)?.is_empty() {
        row.guarded.push(GuardedReaction { emoji: emoji.clone(), by: actor.clone(), at });
    }
    Ok(Some(at))
}

/// Forgets that event; gives it, if it was noted.
fn unguard(row: &mut MessageRow, React { emoji, actor, .. }: &React) -> Option<Seq> {
    let place = row.guarded.iter().position(|guarded| guarded.emoji == *emoji && guarded.by == *actor)?;
    Some(row.guarded.remove(place).at)
}

/// Takes a user's emoji off; whether it was there.
pub(crate) fn take_off(reactions: &mut Vec<Reaction>, emoji: &Emoji, user: &UserId) -> bool {
    let there = has(reactions, emoji, user);
    for reaction in reactions.iter_mut().filter(|reaction| reaction.emoji == *emoji) {
        reaction.retain(|by| by != user);
    }
    reactions.retain(|reaction| !reaction.by.is_empty());
    there
}

pub(super) fn has(reactions: &[Reaction], emoji: &Emoji, user: &UserId) -> bool {
    reactions.iter().any(|reaction| reaction.emoji == *emoji && reaction.by.contains(user))
}
