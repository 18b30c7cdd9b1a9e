//! Replayed messages that are held back and decrypted in order once the replay is complete.
//!
//! Owns: which ones wait, and opening them in the order in which they were encrypted.
//! Must not know: connections, and who is shown what.
//! Invariants: what waits is on disk, and has a record, before its frame is acknowledged; a message is opened after all
//! that came and stand before it in its chain, so that its session never has to pass over them.
//!
//! A replay brings thread after thread, while a session counts the messages of all threads. It keeps the keys of few that it
//! passes over, and refuses to pass over more than [`GAP_MAX`](sessions::GAP_MAX).

use super::backup::{delete_record, put_record};
use super::decrypt::Place;
use super::history::keep_beside;
use super::inbox::{Arrival, Received, hash_of};
use super::key_store::KeyStore;
use super::reading::Read;
use super::recovery::ControlReceived;
use super::rows::{
    HISTORY, LOST_CONTROL, PEERS, PeerRow, Record, RecordKind, WAITING, WaitingRow, message_key, message_of, peer_key,
};
use super::sessions;
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::MessageId;
use std::collections::BTreeMap;
use vodozemac::olm::OlmMessage;

/// Messages opened in one write.
const BATCH: usize = 64;
/// Bytes of a ratchet key, which names a chain.
const CHAIN: usize = 32;
/// What the record of a message that waits says.
const WAITS: &str = "it is opened once the messages before it have come";

/// A deferred message that was processed at the end of a replay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Opened {
    /// The record that was stored while the message was deferred.
    pub before: Record,
    /// The result of decrypting it.
    pub now: Arrival,
}

/// Decrypts deferred messages in batches; see [`KeyStore::waiting_messages`]. Each batch is one atomic write.
pub struct WaitingReader<'v> {
    key_store: &'v KeyStore,
    /// The last one is next.
    chains: Vec<[u8; CHAIN]>,
}

impl Record {
    /// Whether decryption of this message is deferred until the end of the replay, because earlier messages of its
    /// session may still arrive.
    #[must_use]
    pub fn waits(&self) -> bool {
        self.kind == RecordKind::Unreadable && self.text == WAITS
    }
}

impl Read {
    pub(super) fn waits(&self) -> bool {
        self.kind == RecordKind::Unreadable && self.text == WAITS
    }
}

/// Whether opening a message now may cost the keys of others that are still to come.
pub(super) fn must_wait(tx: &Tx<'_>, message: &OlmMessage, place: &Place<'_>) -> Result<bool, StoreError> {
    if sessions::chain(message).chain_index() > sessions::GAP_MAX {
        return Ok(true);
    }
    let OlmMessage::PreKey(first) = message else { return Ok(false) };
    let peer: Option<PeerRow> = tx.get(PEERS, &peer_key(place.sender, place.device))?;
    Ok(peer.is_some_and(|peer| !sessions::knows(&peer.sessions, first) && sessions::is_full(&peer.sessions)))
}

/// Keeps an envelope for later.
pub(super) fn wait(
    tx: &mut Tx<'_>,
    ciphertext: &Bytes,
    message: &OlmMessage,
    place: &Place<'_>,
) -> Result<Read, StoreError> {
    let chain = sessions::chain(message);
    let (of, index) = (chain.ratchet_key().to_bytes(), chain.chain_index().to_be_bytes());
    let key = [&of[..], &index, &message_key(place.thread, place.id)].concat();
    let row = WaitingRow { ciphertext: ciphertext.clone(), edited: place.edited, original: place.original };
    tx.put(WAITING, &key, &row)?;
    Ok(Read::unreadable(WAITS, Vec::new()))
}

impl KeyStore {
    /// Returns a reader that decrypts the messages that were deferred during a replay. Read it to the end when the
    /// replay is complete, before [`KeyStore::caught_up`], which otherwise decrypts them without reporting them.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn waiting_messages(&self) -> Result<WaitingReader<'_>, StoreError> {
        // Message ids are times: any one of a chain tells which chain was written first.
        let mut chains: BTreeMap<[u8; CHAIN], MessageId> = BTreeMap::new();
        let note = |key: &[u8]| {
            if let (Some(chain), Some((_, id))) = (key.first_chunk::<CHAIN>(), message_of(key)) {
                chains.entry(*chain).and_modify(|first| *first = id.min(*first)).or_insert(id);
            }
        };
        self.store.read(|view| view.keys(WAITING, note))?;
        let mut chains: Vec<_> = chains.into_iter().map(|(chain, first)| (first, chain)).collect();
        chains.sort_unstable_by(|one, other| other.cmp(one));
        Ok(WaitingReader { key_store: self, chains: chains.into_iter().map(|(_, chain)| chain).collect() })
    }

    fn open_waiting(&self, tx: &mut Tx<'_>, key: &[u8], row: &WaitingRow) -> Result<Option<Opened>, StoreError> {
        tx.delete(WAITING, key)?;
        let Some((thread, id)) = message_of(key) else { return Ok(None) };
        let before: Option<Record> = tx.get(HISTORY, &message_key(thread, id))?;
        // One that was edited or deleted meanwhile says something else, or nothing.
        let Some(before) = before.filter(|record| record.hash == hash_of(Some(&row.ciphertext))) else {
            return Ok(None);
        };
        let read = self.read(tx, &row.ciphertext, &Place::of(&before, row.edited, row.original), false)?;
        if read.is_outdated {
            let now = Arrival::Message(Received { record: before.clone(), is_new: false, news: read.news });
            return Ok(Some(Opened { before, now }));
        }
        let is_control = tx.get::<Record>(LOST_CONTROL, &message_key(thread, id))?.is_some();
        tx.delete(LOST_CONTROL, &message_key(thread, id))?;
        if is_control && read.control.is_none() {
            self.hide_control(tx, &Record { kind: read.kind, text: String::new(), ..before.clone() })?;
            let now = Arrival::Control(ControlReceived { news: read.news, ..ControlReceived::default() });
            return Ok(Some(Opened { before, now }));
        }
        if let Some(control) = read.control {
            delete_record(tx, &message_key(thread, id))?;
            let now = Arrival::Control(self.take_control(tx, &before, (control, read.author), read.news)?);
            return Ok(Some(Opened { before, now }));
        }
        #[cfg(feature = "os")]
        super::event_log::announce_if_recovered(tx, &before, read.kind)?;
        let record = Record { kind: read.kind, text: read.text, ..before.clone() };
        put_record(tx, &record)?;
        keep_beside(tx, &message_key(thread, id), read.reply_to, read.files)?;
        self.note_missing(tx, &record)?;
        Ok(Some(Opened { before, now: Arrival::Message(Received { record, is_new: false, news: read.news }) }))
    }
}

impl WaitingReader<'_> {
    /// Decrypts and returns the next batch, or `None` if no messages are left.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn next_batch(&mut self) -> Result<Option<Vec<Opened>>, StoreError> {
        while let Some(chain) = self.chains.last() {
            let opened = self.key_store.store.write(|tx| {
                let rows = tx.first_with_prefix::<WaitingRow>(WAITING, chain, BATCH)?;
                if rows.is_empty() {
                    return Ok(None);
                }
                let opened = rows.iter().map(|(key, row)| self.key_store.open_waiting(tx, key, row));
                opened.collect::<Result<Vec<_>, StoreError>>().map(Some)
            })?;
            match opened {
                Some(opened) => return Ok(Some(opened.into_iter().flatten().collect())),
                None => drop(self.chains.pop()),
            }
        }
        Ok(None)
    }
}
