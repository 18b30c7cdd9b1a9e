//! Read markers in channels.
//!
//! Owns: moving a member's marker, and reporting it to the member's own devices.
//! Must not know: how unread messages are counted.
//! Invariants: a read writes one watermark row. It leaves no history and does not advance the thread's `rev`, so it costs the
//! other members nothing. A member's marker starts at the last message before the join.

use crate::engine::rows;
use crate::engine::step::Step;
use crate::engine::tables::{TableError, Tables};
use crate::messages::rows::watermark::{Mark, WatermarkKey, WatermarkRow};
use crate::threads::rows::head::{HeadRow, LastMessage};
use crate::threads::rows::thread::ThreadKey;
use messenger_proto::channel_reads::{ChannelRead, ResumedChannel};
use messenger_proto::command::MarkRead;
use messenger_proto::event::Event;
use messenger_proto::ids::{DeviceId, Rev, Seq, ThreadId, UserId};

fn store(step: &mut Step<'_>, key: &WatermarkKey, (message, rev): (&LastMessage, Rev), reader: Option<DeviceId>) {
    let mark = Mark { seq: message.seq, id: message.id, at: step.now, rev };
    step.put(key, &WatermarkRow { delivered: Some(mark.clone()), read: Some(mark), reader, ..WatermarkRow::default() });
}

/// Marks the earlier history as read for a user who joins a channel. Has no effect in other threads.
pub(crate) fn start(step: &mut Step<'_>, thread: ThreadId, head: &HeadRow, user: &UserId) {
    if let Some(last) = head.last.as_ref().filter(|_| head.channel) {
        store(step, &WatermarkKey { thread, user: user.clone() }, (last, head.rev), None);
    }
}

/// Moves a member's marker forward to the message at `seq`.
pub(crate) fn advance(step: &mut Step<'_>, op: &MarkRead, head: &HeadRow, seq: Seq) -> Result<(), TableError> {
    let (thread, user, device) = (op.thread, op.user.clone(), op.device.clone());
    let key = WatermarkKey { thread, user: user.clone() };
    if step.get(&key)?.is_none_or(|marks| marks.read_seq() < seq) {
        store(step, &key, (&LastMessage { id: op.up_to, seq }, head.rev), device.clone());
        step.emit_event(Event::ChannelRead(ChannelRead { thread, user, device, up_to: op.up_to, at: step.now }));
    }
    Ok(())
}

/// The part of a resume response that only a channel has.
pub(crate) fn resumed(
    tables: &dyn Tables,
    thread: ThreadId,
    head: &HeadRow,
    user: &UserId,
) -> Result<Option<ResumedChannel>, TableError> {
    if !head.channel {
        return Ok(None);
    }
    let marks = rows::get(tables, &WatermarkKey { thread, user: user.clone() })?.unwrap_or_default();
    let device = marks.reader;
    let read = marks.read.map(|mark| ChannelRead { thread, user: user.clone(), device, up_to: mark.id, at: mark.at });
    let settings = rows::get(tables, &ThreadKey { thread })?.and_then(|row| row.channel);
    Ok(Some(ResumedChannel { read, archived: settings.is_some_and(|settings| settings.archived) }))
}
