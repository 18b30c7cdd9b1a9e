//! Blocks between users, and what they hide in a thread.
//!
//! Owns: at the user's shard, the list ([`own`]); at a thread's shard, the stretches of events in which a member kept
//! another one away ([`thread`]), and with them which messages failed for whom and what is hidden from it
//! ([`visibility`]): those messages, edits ([`versions`]), reactions, titles ([`titles`]) and whole threads ([`hidden`]).
//! Must not know: who carries a list from shard to shard; sockets.
//! Invariants: of every member in the thread whose member snapshot came, a stretch is open for each on its list who is or
//! was a member, and for no other. A block that was there before the member joined counts from its join on, whenever the
//! member snapshot comes; a channel has stretches for the whole list, which also cover the earlier history. What fails for somebody is decided by where the message stands, so a message's row does not
//! name anybody, and a thread without blocks costs nothing.

pub(crate) mod hidden;
pub(crate) mod own;
pub(crate) mod thread;
pub(crate) mod titles;
pub(crate) mod versions;
pub(crate) mod visibility;

use super::rows::block::{self, BlockKey, BlockRow};
use super::rows::blocker::{BlockerKey, BlockerRow};
use crate::cold;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::step::Step;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::message::MessageKey;
use crate::threads::rows::head::HeadRow;
use crate::threads::rows::member::MemberKey;
use messenger_proto::ids::{Seq, ThreadId, UserId};

/// Whether a block hides the message or the change of `sender` at `seq` from `blocker`. No block hides a system message.
fn in_force(
    tables: &dyn Tables,
    thread: ThreadId,
    sender: &UserId,
    blocker: &UserId,
    seq: Seq,
) -> Result<bool, TableError> {
    let range = block::stretches(thread, sender, blocker, seq);
    let last = rows::collect::<BlockKey>(tables, &range, Direction::Backward, 1)?;
    let is_blocked = last.first().is_some_and(|(_, row)| row.to.is_none_or(|to| seq < to));
    Ok(is_blocked && cold::meta_at(tables, MessageKey { thread, seq })?.is_none_or(|meta| !meta.is_system()))
}

/// Everyone who ever kept a member away here, in order of name; one look-up for each.
fn blockers(tables: &dyn Tables, thread: ThreadId, blocked: &UserId) -> Result<Vec<UserId>, TableError> {
    let (mut range, mut found) = (block::blocks_of(thread, blocked), Vec::new());
    while let Some((key, _)) = rows::collect::<BlockKey>(tables, &range, Direction::Forward, 1)?.pop() {
        range = range.after(&BlockKey { from: Seq(u64::MAX), ..key.clone() });
        found.push(key.blocker);
    }
    Ok(found)
}

/// Those of them who do so now.
pub(crate) fn keeping_away(
    tables: &dyn Tables,
    head: &HeadRow,
    thread: ThreadId,
    sender: &UserId,
) -> Result<Vec<UserId>, TableError> {
    let mut found = Vec::new();
    if head.blocks == 0 {
        return Ok(found);
    }
    for blocker in blockers(tables, thread, sender)? {
        let key = BlockerKey { thread, blocker, blocked: sender.clone() };
        if rows::get(tables, &key)?.is_some_and(|row| row.since.is_some()) {
            found.push(key.blocker);
        }
    }
    Ok(found)
}

/// Whom a member keeps away now, of those who are or were members, in order of name.
pub(crate) fn kept_away(tables: &dyn Tables, thread: ThreadId, blocker: &UserId) -> Result<Vec<UserId>, TableError> {
    let mut pairs = KeyWriter::of::<BlockerKey>();
    let range = pairs.thread(thread).user(blocker).range();
    let pairs = rows::collect::<BlockerKey>(tables, &range, Direction::Forward, usize::MAX)?;
    Ok(pairs.into_iter().filter(|(_, row)| row.since.is_some()).map(|(pair, _)| pair.blocked).collect())
}

/// Those who kept a member away at an event. What it sent then failed for them; it may have been sent again to them since.
pub(crate) fn blocking_at(
    tables: &dyn Tables,
    head: &HeadRow,
    thread: ThreadId,
    sender: &UserId,
    seq: Seq,
) -> Result<Vec<UserId>, TableError> {
    let mut found = Vec::new();
    if !head.is_hidden {
        return Ok(found);
    }
    for blocker in blockers(tables, thread, sender)? {
        if in_force(tables, thread, sender, &blocker, seq)? {
            found.push(blocker);
        }
    }
    Ok(found)
}

/// Whether a message of a sender's in a thread failed for one member because of a block.
pub(crate) fn has_failed(
    tables: &dyn Tables,
    head: &HeadRow,
    (thread, sender): (ThreadId, &UserId),
    member: &UserId,
    seq: Seq,
) -> Result<bool, TableError> {
    Ok(head.is_hidden && in_force(tables, thread, sender, member, seq)?)
}

/// Begins a stretch, unless one is open.
fn begin(step: &mut Step<'_>, head: &mut HeadRow, pair: &BlockerKey, from: Seq) -> Result<(), TableError> {
    if step.get(pair)?.is_some_and(|row| row.since.is_some()) {
        return Ok(());
    }
    step.put(&stretch(pair, from), &BlockRow { to: None });
    step.put(pair, &BlockerRow { since: Some(from) });
    head.blocks = head.blocks.saturating_add(1);
    head.is_hidden = true;
    Ok(())
}

/// Ends the stretch that began at `since`; one without events is as if it had not been.
fn end(step: &mut Step<'_>, head: &mut HeadRow, pair: &BlockerKey, (since, to): (Seq, Seq)) -> Result<(), TableError> {
    head.blocks = head.blocks.saturating_sub(1);
    // A channel also has stretches for users who were never members. They hid nothing, and keeping them would be unbounded.
    let is_void = head.channel && step.get(&MemberKey { thread: pair.thread, user: pair.blocked.clone() })?.is_none();
    if since < to && !is_void {
        step.put(&stretch(pair, since), &BlockRow { to: Some(to) });
        step.put(pair, &BlockerRow { since: None });
        return Ok(());
    }
    step.delete(&stretch(pair, since));
    let rest = block::stretches(pair.thread, &pair.blocked, &pair.blocker, Seq(u64::MAX));
    if rows::any(&step.rows, &rest)? {
        step.put(pair, &BlockerRow { since: None });
    } else {
        step.delete(pair);
    }
    Ok(())
}

fn stretch(pair: &BlockerKey, from: Seq) -> BlockKey {
    let BlockerKey { thread, blocker, blocked } = pair.clone();
    BlockKey { thread, blocked, blocker, from }
}
