//! Threads hidden from a member, by a block or since it declined them.
//!
//! Owns: when a thread is, and when it is shown.
//! Must not know: how members are told.
//! Invariants: what somebody makes, or adds a user to, who blocks that one, is hidden from the user until a member that it does
//! not block writes there or adds the user again, or the user itself turns to the thread. Until then the user is answered
//! as an outsider, though it is a member for all others. Of a new member that is decided when its list comes, before which
//! nothing is answered to it. One that the user declined is hidden until it turns to the thread itself, whoever writes there.

use super::{in_force, keeping_away};
use crate::cold::Outlines;
use crate::engine::rows;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::event::{EventKey, EventRow};
use crate::messages::rows::message;
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::threads::rows::member::SeqRange;
use crate::users::rows::thread_view;
use crate::users::rows::thread_view::{ThreadViewKey, ThreadViewRow};
use messenger_proto::event::{Shown, ThreadEventBody};
use messenger_proto::ids::{Seq, ThreadId, UserId};
use std::ops::ControlFlow;

/// Messages since a member joined that are looked at for one of somebody that it does not block; with more, there is one.
const LOOKED_AT: usize = 256;

/// Whether a thread is hidden from a member.
pub(crate) fn is_hidden(
    tables: &dyn Tables,
    head: &HeadRow,
    thread: ThreadId,
    user: &UserId,
) -> Result<bool, TableError> {
    Ok(head.hidden > 0
        && rows::get(tables, &ThreadViewKey { thread, user: user.clone() })?.is_some_and(|view| view.hidden))
}

/// A new member's list came: hides the thread if it is to be.
pub(super) fn judge(
    step: &mut Step<'_>,
    thread: ThreadId,
    head: &mut HeadRow,
    (user, joined): (&UserId, Seq),
) -> Result<(), TableError> {
    let by = match step.get(&EventKey { thread, seq: joined })?.map(|event| event.body) {
        Some(ThreadEventBody::Created(created)) => created.thread.created_by,
        Some(ThreadEventBody::ParticipantAdded(added)) => added.by,
        _ => return Ok(()),
    };
    if !in_force(&step.rows, thread, &by, user, joined)? {
        return Ok(());
    }
    let key = ThreadViewKey { thread, user: user.clone() };
    let view = step.get(&key)?.unwrap_or_default();
    // After a restore lists come anew.
    if view.hidden || view.shown || has_been_written_to(&step.rows, thread, head, (user, joined))? {
        return Ok(());
    }
    head.hidden = head.hidden.saturating_add(1);
    step.put(&key, &ThreadViewRow { hidden: true, ..view });
    Ok(())
}

/// Whether somebody wrote since a member joined whom it does not block.
fn has_been_written_to(
    tables: &dyn Tables,
    thread: ThreadId,
    head: &HeadRow,
    (user, joined): (&UserId, Seq),
) -> Result<bool, TableError> {
    if joined >= head.seq {
        return Ok(false);
    }
    let (mut found, mut left) = (false, LOOKED_AT);
    message::newest_first(&Outlines(tables), thread, SeqRange { first: joined.next(), last: head.seq }, |key, row| {
        left -= 1;
        let meta = message::meta_of(row)?;
        found = left == 0 || !(meta.is_system() || in_force(tables, thread, &meta.sender, user, key.seq)?);
        Ok(if found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    })?;
    Ok(found)
}

/// Somebody turns to members, or to all: shows the thread to those from whom it is hidden and who do not block that one.
pub(crate) fn show(step: &mut Step<'_>, thread: ThreadId, by: &UserId, members: Option<&[UserId]>) -> Result<(), Stop> {
    let mut head = step.head(thread)?;
    if head.hidden == 0 {
        return Ok(());
    }
    let blockers = keeping_away(&step.rows, &head, thread, by)?;
    let range = thread_view::of_thread(thread);
    let mut to = Vec::new();
    for (key, view) in rows::collect::<ThreadViewKey>(&step.rows, &range, Direction::Forward, usize::MAX)? {
        let is_meant = members.is_none_or(|members| members.contains(&key.user)) && !blockers.contains(&key.user);
        if view.hidden && if view.declined { key.user == *by } else { is_meant } {
            step.put(&key, &ThreadViewRow { hidden: false, shown: true, declined: false, ..view });
            to.push(key.user);
        }
    }
    if to.is_empty() {
        return Ok(());
    }
    head.hidden = head.hidden.saturating_sub(u32::try_from(to.len()).unwrap_or(u32::MAX));
    let (seq, rev) = head.next_event()?;
    step.put(&HeadKey { thread }, &head);
    let body = ThreadEventBody::Shown(Shown { to });
    step.put(&EventKey { thread, seq }, &EventRow { rev, at: step.now, body: body.clone(), previous: None });
    step.emit(thread, rev, Some(seq), step.now, body);
    Ok(())
}

/// A member declined the thread: hides it from the member.
pub(crate) fn decline(
    step: &mut Step<'_>,
    thread: ThreadId,
    head: &mut HeadRow,
    user: &UserId,
) -> Result<(), TableError> {
    let key = ThreadViewKey { thread, user: user.clone() };
    let view = step.get(&key)?.unwrap_or_default();
    head.hidden = head.hidden.saturating_add(u32::from(!view.hidden));
    step.put(&key, &ThreadViewRow { hidden: true, declined: true, ..view });
    Ok(())
}

/// A member left: whether it is hidden from it is decided anew when it comes back.
pub(super) fn left(step: &mut Step<'_>, thread: ThreadId, head: &mut HeadRow, user: &UserId) -> Result<(), TableError> {
    let key = ThreadViewKey { thread, user: user.clone() };
    if let Some(view) = step.get(&key)? {
        head.hidden = head.hidden.saturating_sub(u32::from(view.hidden));
        step.delete(&key);
    }
    Ok(())
}
