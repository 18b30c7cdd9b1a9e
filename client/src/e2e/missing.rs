//! Messages that this device could not read.
//!
//! Owns: which ones are still expected, when they may be requested, and their effect on the read marker.
//! Must not know: how they are requested or resent.
//! Invariants: a control message never leaves a placeholder in the history.

use super::backup::{LookupRow, look_up_later};
use super::key_store::{KeyStore, now};
use super::rows::{
    AtRow, CONTROL, HISTORY, LOOKUPS, LOST_CONTROL, MISSING, MissingRow, PEERS, PeerRow, Record, RecordKind,
    message_key, message_of, peer_key,
};
use crate::store::{StoreError, Tx};
use messenger_proto::ids::{MessageId, Millis, ThreadId};
use std::collections::BTreeSet;
use std::time::Duration;

/// A message that was asked for and did not come is asked for again after this.
pub(super) const ASKED_AGAIN_AFTER: Duration = Duration::from_hours(24);
/// A missing message is given up after this.
pub(super) const GIVEN_UP_AFTER: Duration = Duration::from_hours(7 * 24);
/// The shortest and the longest pause between requests to a device from which nothing can be read.
const PAUSE: (Duration, Duration) = (Duration::from_mins(1), Duration::from_hours(24));

/// How much is left of a time that began then.
fn left(since: Millis, time: Duration) -> Duration {
    time.saturating_sub(Duration::from_millis(now().0.saturating_sub(since.0)))
}

pub(super) fn is_within(since: Millis, time: Duration) -> bool {
    !left(since, time).is_zero()
}

/// How long until a device may be asked again, after so many requests since it was understood last.
pub(super) fn pause_before_asking(peer: &PeerRow) -> Duration {
    match peer.asked {
        0 => Duration::ZERO,
        asked => left(peer.asked_at, PAUSE.0.saturating_mul(4u32.saturating_pow(asked - 1)).min(PAUSE.1)),
    }
}

/// The record of a missing message, which may be a control message.
pub(super) fn unread_record(tx: &Tx<'_>, key: &[u8]) -> Result<Option<Record>, StoreError> {
    Ok(tx.get(HISTORY, key)?.or(tx.get(LOST_CONTROL, key)?))
}

/// Notes that an edit is missing of a message whose earlier text stays visible.
pub(super) fn await_edit(tx: &mut Tx<'_>, key: &[u8], edited_at: &str) -> Result<(), StoreError> {
    if tx.get::<MissingRow>(MISSING, key)?.is_some_and(|row| row.edited_at.as_str() >= edited_at) {
        return Ok(());
    }
    look_up_later(tx, key, edited_at)?;
    tx.put(
        MISSING,
        key,
        &MissingRow { since: now(), asked_at: Millis(0), perhaps_read: false, edited_at: edited_at.to_owned() },
    )
}

impl KeyStore {
    /// Notes that a message misses here, or does no more.
    pub(super) fn note_missing(&self, tx: &mut Tx<'_>, record: &Record) -> Result<(), StoreError> {
        let key = message_key(record.thread, record.id);
        let (is_missing, perhaps_read) = match record.kind {
            RecordKind::Unreadable => (!record.waits(), false),
            RecordKind::Absent => (record.sender != self.user, true),
            _ => (false, false),
        };
        if !record.has_text() && !record.is_gone() && !record.waits() {
            look_up_later(tx, &key, &record.edited_at)?;
        }
        match tx.get::<MissingRow>(MISSING, &key)? {
            None if is_missing => tx.put(
                MISSING,
                &key,
                &MissingRow { since: now(), asked_at: Millis(0), perhaps_read, edited_at: String::new() },
            ),
            Some(_) if !is_missing => tx.delete(MISSING, &key),
            _ => Ok(()),
        }
    }

    /// Returns the position to mark as read after the user has seen a thread up to `shown_to`. The position stops
    /// before the first message from another user that this device could not decrypt and may still receive. Returns
    /// `None` if no stored message precedes that one. It is never a message that the server has lost.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn read_up_to(&self, thread: ThreadId, shown_to: MessageId) -> Result<Option<MessageId>, StoreError> {
        let position = self.store.read(|view| {
            for (key, _) in view.with_prefix::<MissingRow>(MISSING, &thread.0)? {
                if key > message_key(thread, shown_to) {
                    break;
                }
                // One's own messages are not among those that one reads.
                if view
                    .get::<Record>(HISTORY, &key)?
                    .is_some_and(|record| record.sender != self.user && !record.has_text())
                {
                    let before = view.last_before::<Record>(HISTORY, &thread.0, &key)?;
                    return Ok(before.map(|(_, record)| record.id));
                }
            }
            Ok(Some(shown_to))
        });
        #[cfg(feature = "os")]
        let position = self.last_not_lost(thread, position?);
        position
    }

    /// Returns the messages of a thread that this device could not decrypt and may still receive. It stops waiting for
    /// a message after seven days.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn awaited(&self, thread: ThreadId) -> Result<BTreeSet<MessageId>, StoreError> {
        let rows = self.store.read(|view| view.with_prefix::<MissingRow>(MISSING, &thread.0))?;
        let awaited = rows.iter().filter(|(_, row)| is_within(row.since, GIVEN_UP_AFTER));
        Ok(awaited.filter_map(|(key, _)| message_of(key).map(|(_, id)| id)).collect())
    }

    /// Returns the time until the next attempt to obtain a missing message is due, or `None` if there is nothing to
    /// request. Call [`E2e::fetch_keys`](super::E2e::fetch_keys) and [`E2e::recover`](super::E2e::recover) then.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn next_request(&self) -> Result<Option<Duration>, StoreError> {
        self.store.read(|view| {
            let mut next = view.last_with_prefix::<LookupRow>(LOOKUPS, b"", 1)?.pop().map(|_| Duration::ZERO);
            for (key, row) in view.with_prefix::<MissingRow>(MISSING, b"")? {
                let record: Option<Record> = view.get(HISTORY, &key)?.or(view.get(LOST_CONTROL, &key)?);
                let Some(record) = record.filter(|_| !row.perhaps_read && is_within(row.since, GIVEN_UP_AFTER)) else {
                    continue;
                };
                let peer: Option<PeerRow> = view.get(PEERS, &peer_key(&record.sender, &record.sender_device))?;
                if peer.as_ref().is_some_and(|peer| peer.gone) {
                    continue;
                }
                let pause = peer.as_ref().map_or(Duration::ZERO, pause_before_asking);
                let wait = pause.max(left(row.asked_at, ASKED_AGAIN_AFTER));
                next = Some(next.map_or(wait, |next: Duration| next.min(wait)));
            }
            Ok(next)
        })
    }

    /// Returns the threads with messages that were not encrypted for this device, and that the user may have read on
    /// another. Those messages are not requested until [`KeyStore::read_elsewhere`] is called.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn perhaps_read_elsewhere(&self) -> Result<BTreeSet<ThreadId>, StoreError> {
        let rows = self.store.read(|view| view.with_prefix::<MissingRow>(MISSING, b""))?;
        let unclear = rows.iter().filter(|(_, row)| row.perhaps_read);
        Ok(unclear.filter_map(|(key, _)| message_of(key).map(|(thread, _)| thread)).collect())
    }

    /// Records the user's read position in a thread, from any device. Messages that were not encrypted for this device
    /// are requested from their senders only if they come after that position.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn read_elsewhere(&self, thread: ThreadId, up_to: Option<MessageId>) -> Result<(), StoreError> {
        self.store.write(|tx| {
            for (key, row) in tx.with_prefix::<MissingRow>(MISSING, &thread.0)? {
                match message_of(&key) {
                    _ if !row.perhaps_read => {}
                    Some((_, id)) if up_to < Some(id) => {
                        tx.put(MISSING, &key, &MissingRow { perhaps_read: false, ..row })?;
                    }
                    _ => tx.delete(MISSING, &key)?,
                }
            }
            Ok(())
        })
    }

    /// Whether a message or its latest edit could not be read. [`E2e::fetch_keys`](super::E2e::fetch_keys) and
    /// [`E2e::recover`](super::E2e::recover) may then obtain it. This includes control messages, which have no record.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn is_missing(&self, thread: ThreadId, id: MessageId) -> Result<bool, StoreError> {
        let key = message_key(thread, id);
        self.store.read(|view| {
            Ok(view.get::<MissingRow>(MISSING, &key)?.is_some() || view.get::<LookupRow>(LOOKUPS, &key)?.is_some())
        })
    }

    /// Keeps a control message without a readable content out of the history. If it was encrypted for this device, it is requested
    /// again, which makes its sender repeat any key or request in it.
    pub(super) fn hide_control(&self, tx: &mut Tx<'_>, record: &Record) -> Result<(), StoreError> {
        let key = message_key(record.thread, record.id);
        tx.delete(HISTORY, &key)?;
        if record.kind == RecordKind::Unreadable {
            tx.put(LOST_CONTROL, &key, record)?;
            return self.note_missing(tx, record);
        }
        tx.delete(MISSING, &key)?;
        tx.put(CONTROL, &key, &AtRow { at: now() })
    }
}
