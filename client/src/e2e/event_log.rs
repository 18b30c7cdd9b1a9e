//! Durable log of the messages that an application has yet to handle.
//!
//! Owns: the positions of the log, and which messages have been entered in it.
//! Must not know: how an entry reaches the application.
//! Invariants: positions have no gaps. A message is entered once, and once more if it becomes readable later. Whether it was entered
//! does not depend on whether it was stored before, so a crash between the two writes loses nothing.

use super::key_store::KeyStore;
use super::rows::{HISTORY, ONLY, Record, RecordKind, message_key};
use crate::store::{StoreError, Table, Tx};
use messenger_proto::ids::{MessageId, ThreadId};

/// By position: the entries that are not handled.
const EVENTS: Table = Table::new("events");
/// One row: the two ends of the log.
const EVENT_BOUNDS: Table = Table::new("event_bounds");
/// By thread and message: the position of its latest entry.
const ANNOUNCED: Table = Table::new("announced");

messenger_proto::wire_struct! {
    /// See [`EVENTS`].
    struct EventRow { 1 => thread: ThreadId, 2 => id: MessageId, 3 => is_late: bool }
}

messenger_proto::wire_struct! {
    /// See [`EVENT_BOUNDS`].
    #[derive(Default)]
    struct BoundsRow { 1 => handled: u64, 2 => last: u64 }
}

messenger_proto::wire_struct! {
    /// See [`ANNOUNCED`].
    struct PositionRow {
        1 => position: u64,
        /// The application has handled the message with its text. An edit can make it unreadable and then readable again.
        2 => is_delivered: bool,
    }
}

/// An entry of the log.
pub(crate) struct LoggedMessage {
    pub(crate) record: Record,
    /// The message was entered before, while it was unreadable.
    pub(crate) is_late: bool,
}

fn append(tx: &mut Tx<'_>, row: &EventRow) -> Result<u64, StoreError> {
    let mut bounds: BoundsRow = tx.get(EVENT_BOUNDS, ONLY)?.unwrap_or_default();
    bounds.last += 1;
    tx.put(EVENT_BOUNDS, ONLY, &bounds)?;
    tx.put(EVENTS, &bounds.last.to_be_bytes(), row)?;
    tx.put(ANNOUNCED, &message_key(row.thread, row.id), &PositionRow { position: bounds.last, is_delivered: false })?;
    Ok(bounds.last)
}

/// Enters a message again because it became readable. Does nothing if it was never entered, or was already delivered.
pub(super) fn announce_again(tx: &mut Tx<'_>, thread: ThreadId, id: MessageId) -> Result<(), StoreError> {
    if tx.get::<PositionRow>(ANNOUNCED, &message_key(thread, id))?.is_some_and(|row| !row.is_delivered) {
        append(tx, &EventRow { thread, id, is_late: true })?;
    }
    Ok(())
}

/// Appends another entry if an edit makes a message readable. This is part of the edit's write, because a replayed edit changes nothing.
pub(super) fn announce_if_recovered(tx: &mut Tx<'_>, before: &Record, after: RecordKind) -> Result<(), StoreError> {
    // A message that waits for the end of the replay has not been reported as unreadable.
    let was_missing = matches!(before.kind, RecordKind::Unreadable | RecordKind::Absent) && !before.waits();
    if was_missing && matches!(after, RecordKind::Encrypted | RecordKind::Plain) {
        announce_again(tx, before.thread, before.id)?;
    }
    Ok(())
}

impl KeyStore {
    /// Enters the messages that were never entered, in the given order. Returns the last position that it assigned.
    pub(crate) fn announce(&self, thread: ThreadId, ids: &[MessageId]) -> Result<Option<u64>, StoreError> {
        self.store.write(|tx| {
            let mut last = None;
            for &id in ids {
                if tx.get::<PositionRow>(ANNOUNCED, &message_key(thread, id))?.is_none() {
                    last = Some(append(tx, &EventRow { thread, id, is_late: false })?);
                }
            }
            Ok(last)
        })
    }

    pub(crate) fn is_announced(&self, thread: ThreadId, id: MessageId) -> Result<bool, StoreError> {
        Ok(self.store.read(|view| view.get::<PositionRow>(ANNOUNCED, &message_key(thread, id)))?.is_some())
    }

    /// Returns the last handled position and the last assigned one. The first position is 1.
    pub(crate) fn event_bounds(&self) -> Result<(u64, u64), StoreError> {
        let bounds: BoundsRow = self.store.read(|view| view.get(EVENT_BOUNDS, ONLY))?.unwrap_or_default();
        Ok((bounds.handled, bounds.last))
    }

    /// Returns the entry at a position, unless it was replaced, was already delivered, or turned out to be a control message.
    pub(crate) fn logged(&self, position: u64) -> Result<Option<LoggedMessage>, StoreError> {
        self.store.read(|view| {
            let Some(row) = view.get::<EventRow>(EVENTS, &position.to_be_bytes())? else { return Ok(None) };
            let key = message_key(row.thread, row.id);
            if view
                .get::<PositionRow>(ANNOUNCED, &key)?
                .is_some_and(|latest| latest.position != position || latest.is_delivered)
            {
                return Ok(None);
            }
            Ok(view.get(HISTORY, &key)?.map(|record| LoggedMessage { record, is_late: row.is_late }))
        })
    }

    /// Deletes the entries up to and including a position. `delivered` is the message that was handled with its text.
    pub(crate) fn mark_handled(
        &self,
        position: u64,
        delivered: Option<(ThreadId, MessageId)>,
    ) -> Result<(), StoreError> {
        self.store.write(|tx| {
            let mut bounds: BoundsRow = tx.get(EVENT_BOUNDS, ONLY)?.unwrap_or_default();
            if let Some(key) = delivered.map(|(thread, id)| message_key(thread, id))
                && let Some(row) = tx.get::<PositionRow>(ANNOUNCED, &key)?
            {
                tx.put(ANNOUNCED, &key, &PositionRow { is_delivered: true, ..row })?;
            }
            while bounds.handled < position.min(bounds.last) {
                bounds.handled += 1;
                tx.delete(EVENTS, &bounds.handled.to_be_bytes())?;
            }
            tx.put(EVENT_BOUNDS, ONLY, &bounds)
        })
    }
}
