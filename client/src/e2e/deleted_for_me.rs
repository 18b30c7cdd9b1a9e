//! Messages that the user deleted for themselves, singly or by hiding their thread.
//!
//! Owns: erasing them from the store and the backup, and how many of a thread's deletions this device has applied.
//! Must not know: how deletions are requested or reported.
//! Invariants: no replay, fetch or restore stores such a message again. The count advances in the write that erases its messages.

use super::backup::delete_record;
use super::inbox::Arrival;
use super::key_store::KeyStore;
use super::recovery::ControlReceived;
use super::rows::{HISTORY, REPLIES, Record, RecordKind, message_key};
use crate::store::{StoreError, Table, Tx};
use messenger_proto::ids::{ClientSeq, MessageId, ThreadId};

/// By thread and message.
const DELETED: Table = Table::new("deleted_for_me");
/// By thread: the number of the server's deletions that were applied.
const APPLIED: Table = Table::new("deleted_for_me_counts");
/// By thread: the `seq` up to which its messages were erased because the user hid it.
const CLEARED: Table = Table::new("cleared_positions");

messenger_proto::wire_struct! {
    /// See [`DELETED`].
    pub(super) struct DeletedRow {
        /// Whether the message has arrived. If not, it is processed before it is erased, because it may start a session.
        1 => has_arrived: bool,
        /// Its number, if this device sent it.
        2 => own_number: Option<ClientSeq>,
    }
}

messenger_proto::wire_struct! {
    /// See [`APPLIED`] and [`CLEARED`].
    struct CountRow { 1 => count: u64 }
}

pub(super) fn deletion_of(tx: &Tx<'_>, key: &[u8]) -> Result<Option<DeletedRow>, StoreError> {
    tx.get(DELETED, key)
}

/// Whether a message was deleted singly, or by hiding its thread.
pub(super) fn is_deleted(tx: &Tx<'_>, record: &Record) -> Result<bool, StoreError> {
    let is_cleared = tx.get::<CountRow>(CLEARED, &record.thread.0)?.is_some_and(|row| record.seq <= row.count);
    Ok(is_cleared || deletion_of(tx, &message_key(record.thread, record.id))?.is_some())
}

/// Prepares for a server that may have lost deletions: its counts start from other values, and the backup may have the messages again.
pub(super) fn forget_applied(tx: &mut Tx<'_>) -> Result<(), StoreError> {
    for table in [APPLIED, CLEARED] {
        for (thread, _) in tx.with_prefix::<CountRow>(table, b"")? {
            tx.delete(table, &thread)?;
        }
    }
    tx.with_prefix::<DeletedRow>(DELETED, b"")?.iter().try_for_each(|(key, _)| delete_record(tx, key))
}

impl KeyStore {
    fn erase(&self, tx: &mut Tx<'_>, key: &[u8]) -> Result<(), StoreError> {
        let record: Option<Record> = tx.get(HISTORY, key)?;
        let own = record.as_ref().filter(|record| record.sender == self.user && record.sender_device == self.device);
        tx.put(
            DELETED,
            key,
            &DeletedRow { has_arrived: record.is_some(), own_number: own.map(|record| record.number) },
        )?;
        if let Some(record) = record {
            self.put_gone(tx, record, RecordKind::Deleted)?;
            tx.delete(REPLIES, key)?;
        }
        // The backup can have a copy from another device even if this one has none.
        delete_record(tx, key)
    }

    /// Erases a message that arrived after its deletion.
    pub(super) fn erase_arrival(&self, tx: &mut Tx<'_>, arrival: Arrival) -> Result<Arrival, StoreError> {
        let Arrival::Message(received) = arrival else { return Ok(arrival) };
        self.erase(tx, &message_key(received.record.thread, received.record.id))?;
        Ok(Arrival::Control(ControlReceived { news: received.news, ..ControlReceived::default() }))
    }

    /// Erases messages, and returns those that were not deleted before. `applied` is the thread's new count, if it is known.
    pub(crate) fn delete_for_me(
        &self,
        thread: ThreadId,
        ids: &[MessageId],
        applied: Option<u64>,
    ) -> Result<Vec<MessageId>, StoreError> {
        self.store.write(|tx| {
            let mut erased = Vec::new();
            for &id in ids {
                let key = message_key(thread, id);
                if deletion_of(tx, &key)?.is_none() {
                    self.erase(tx, &key)?;
                    erased.push(id);
                }
            }
            if let Some(count) = applied {
                tx.put(APPLIED, &thread.0, &CountRow { count })?;
            }
            Ok(erased)
        })
    }

    /// Returns the stored messages of a thread up to `seq`, or `None` if [`Self::set_cleared`] has recorded that position.
    pub(crate) fn uncleared(&self, thread: ThreadId, seq: u64) -> Result<Option<Vec<MessageId>>, StoreError> {
        self.store.read(|view| {
            if view.get::<CountRow>(CLEARED, &thread.0)?.is_some_and(|row| row.count == seq) {
                return Ok(None);
            }
            let mut ids = Vec::new();
            view.each(HISTORY, &thread.0, |record: Record| ids.extend((record.seq <= seq).then_some(record.id)))?;
            Ok(Some(ids))
        })
    }

    /// Records that the messages up to `seq` are erased.
    pub(crate) fn set_cleared(&self, thread: ThreadId, seq: u64) -> Result<(), StoreError> {
        self.store.write(|tx| tx.put(CLEARED, &thread.0, &CountRow { count: seq }))
    }

    pub(crate) fn is_deleted_for_me(&self, thread: ThreadId, id: MessageId) -> Result<bool, StoreError> {
        Ok(self.store.read(|view| view.get::<DeletedRow>(DELETED, &message_key(thread, id)))?.is_some())
    }

    /// Whether a message of this device was committed and then deleted.
    pub(crate) fn is_send_deleted(&self, thread: ThreadId, number: ClientSeq) -> Result<bool, StoreError> {
        let mut is_found = false;
        self.store
            .read(|view| view.each(DELETED, &thread.0, |row: DeletedRow| is_found |= row.own_number == Some(number)))?;
        Ok(is_found)
    }

    pub(crate) fn applied_deletions(&self, thread: ThreadId) -> Result<u64, StoreError> {
        Ok(self.store.read(|view| view.get::<CountRow>(APPLIED, &thread.0))?.map_or(0, |row| row.count))
    }
}
