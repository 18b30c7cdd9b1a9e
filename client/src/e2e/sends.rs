//! One view of the encrypted and the readable outbox, with deduplication keys and rejections.
//!
//! Owns: the keys that make queueing idempotent, and what is recorded about a message besides its outbox row.
//! Must not know: when a message is sent.
//! Invariants: a message and its key are stored in one write. Outbox rows keep their released format.

use super::client::E2eError;
use super::key_store::{KeyStore, now};
use super::rows::{OUTBOX, OutgoingRow, READABLE_OUTBOX, outgoing_key};
use super::{outbox, readable};
use crate::files::{Files, MessageFile};
use crate::store::{StoreError, Table, Tx, View};
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, MessageId, Millis, ThreadId};
use sha2::{Digest, Sha256};

/// By number: the options and the rejection of a queued message.
const SENDS: Table = Table::new("sends");
/// By thread and hash of a deduplication key: the message that was queued with it.
const SEND_KEYS: Table = Table::new("send_keys");
/// By number: the same keys, oldest first.
const SEND_KEY_AGES: Table = Table::new("send_key_ages");

/// A deduplication key is remembered for at least 30 days.
const KEY_KEPT_MS: u64 = 30 * 24 * 60 * 60 * 1_000;
/// Expired keys that are deleted with each new one. It is more than one, so that a backlog shrinks.
const EXPIRED_PER_WRITE: usize = 4;

messenger_proto::wire_struct! {
    /// See [`SENDS`].
    #[derive(Default)]
    pub(crate) struct SendRow {
        /// The root of a readable message. An encrypted one has its root and mentions in its text.
        1 => root: Option<MessageId>,
        2 => parses_mentions: bool,
        /// The code of the error that rejected the message; empty if it is still to be sent.
        3 => failure_code: String,
        4 => failure_text: String,
        5 => is_forwarded: bool,
        /// A JSON object, or empty.
        6 => metadata: String,
        /// A JSON object, or empty.
        7 => card: String,
        8 => is_streaming: bool,
    }
}

messenger_proto::wire_struct! {
    /// See [`SEND_KEYS`].
    struct KeyedRow { 1 => number: ClientSeq }
}

messenger_proto::wire_struct! {
    /// See [`SEND_KEY_AGES`].
    struct KeyAgeRow { 1 => key: Bytes, 2 => at: Millis }
}

/// A message to be queued.
pub(crate) struct NewSend {
    pub(crate) thread: ThreadId,
    pub(crate) is_readable: bool,
    pub(crate) text: String,
    pub(crate) reply_to: Option<MessageId>,
    pub(crate) files: Files,
    pub(crate) key: Option<String>,
    pub(crate) details: SendRow,
}

/// A queued message.
pub(crate) struct StoredSend {
    pub(crate) number: ClientSeq,
    pub(crate) thread: ThreadId,
    pub(crate) is_readable: bool,
    pub(crate) text: String,
    pub(crate) reply_to: Option<MessageId>,
    pub(crate) files: Vec<MessageFile>,
    pub(crate) details: SendRow,
}

/// The keys of rows are not encrypted, so the application's key is hashed.
fn hashed(thread: ThreadId, key: &str) -> Vec<u8> {
    [&thread.0[..], &Sha256::digest(key)].concat()
}

fn remember_key(tx: &mut Tx<'_>, key: Vec<u8>, number: ClientSeq) -> Result<(), StoreError> {
    for (place, old) in tx.first_with_prefix::<KeyAgeRow>(SEND_KEY_AGES, b"", EXPIRED_PER_WRITE)? {
        if now().0.saturating_sub(old.at.0) > KEY_KEPT_MS {
            tx.delete(SEND_KEYS, &old.key)?;
            tx.delete(SEND_KEY_AGES, &place)?;
        }
    }
    tx.put(SEND_KEYS, &key, &KeyedRow { number })?;
    tx.put(SEND_KEY_AGES, &outgoing_key(number), &KeyAgeRow { key: key.into(), at: now() })
}

fn stored(view: &View<'_>, number: ClientSeq) -> Result<Option<StoredSend>, StoreError> {
    let key = outgoing_key(number);
    for (table, is_readable) in [(OUTBOX, false), (READABLE_OUTBOX, true)] {
        if let Some(row) = view.get::<OutgoingRow>(table, &key)?.filter(|row| row.control.is_empty()) {
            let OutgoingRow { thread, text, reply_to, files, .. } = row;
            let details = view.get(SENDS, &key)?.unwrap_or_default();
            return Ok(Some(StoredSend { number, thread, is_readable, text, reply_to, files, details }));
        }
    }
    Ok(None)
}

fn numbers(view: &View<'_>, table: Table) -> Result<Vec<ClientSeq>, StoreError> {
    let mut found = Vec::new();
    view.keys(table, |key| found.extend(key.try_into().ok().map(u64::from_be_bytes).map(ClientSeq)))?;
    Ok(found)
}

impl KeyStore {
    /// Returns the message that was queued with a deduplication key.
    pub(crate) fn keyed_send(&self, thread: ThreadId, key: &str) -> Result<Option<ClientSeq>, StoreError> {
        Ok(self.store.read(|view| view.get::<KeyedRow>(SEND_KEYS, &hashed(thread, key)))?.map(|row| row.number))
    }

    /// Queues a message unless its key is known. Returns its number, and whether it is new.
    pub(crate) fn queue_send(&self, send: &NewSend) -> Result<(ClientSeq, bool), E2eError> {
        let key = send.key.as_deref().map(|key| hashed(send.thread, key));
        self.store.write(|tx| {
            if let Some(key) = &key
                && let Some(known) = tx.get::<KeyedRow>(SEND_KEYS, key)?
            {
                return Ok((known.number, false));
            }
            let number = if send.is_readable {
                readable::enqueue(tx, send.thread, &send.text, send.reply_to, &send.files)?
            } else {
                outbox::enqueue(tx, send.thread, &send.text, send.reply_to, &send.files)?
            };
            if send.details != SendRow::default() {
                tx.put(SENDS, &outgoing_key(number), &send.details)?;
            }
            if let Some(key) = key {
                remember_key(tx, key, number)?;
            }
            Ok((number, true))
        })
    }

    pub(crate) fn stored_send(&self, number: ClientSeq) -> Result<Option<StoredSend>, StoreError> {
        self.store.read(|view| stored(view, number))
    }

    /// Returns the queued messages of both kinds, oldest first.
    pub(crate) fn stored_sends(&self) -> Result<Vec<StoredSend>, StoreError> {
        self.store.read(|view| {
            let mut all = [numbers(view, OUTBOX)?, numbers(view, READABLE_OUTBOX)?].concat();
            all.sort_unstable();
            all.into_iter().filter_map(|number| stored(view, number).transpose()).collect()
        })
    }

    /// Records the error that rejected a message. An empty code clears it.
    pub(crate) fn set_failure(&self, number: ClientSeq, code: &str, text: &str) -> Result<(), StoreError> {
        self.store.write(|tx| {
            let known: SendRow = tx.get(SENDS, &outgoing_key(number))?.unwrap_or_default();
            let row = SendRow { failure_code: code.to_owned(), failure_text: text.to_owned(), ..known };
            tx.put(SENDS, &outgoing_key(number), &row)
        })
    }

    /// Deletes a queued message. Its deduplication key stays.
    pub(crate) fn delete_send(&self, number: ClientSeq) -> Result<(), StoreError> {
        self.store.write(|tx| {
            outbox::discard(tx, number)?;
            [READABLE_OUTBOX, SENDS].into_iter().try_for_each(|table| tx.delete(table, &outgoing_key(number)))
        })
    }

    /// Deletes the details of messages that are no longer queued.
    pub(crate) fn trim_sends(&self) -> Result<(), StoreError> {
        for number in self.store.read(|view| numbers(view, SENDS))? {
            if self.stored_send(number)?.is_none() {
                self.store.write(|tx| tx.delete(SENDS, &outgoing_key(number)))?;
            }
        }
        Ok(())
    }
}
