//! Contacts' keys and the history of signed groups in the backup.
//!
//! Owns: the entries that pass pins, warnings, verifications and ended rights to the user's other devices, and those by
//! which a device proves that it has the recovery key.
//! Must not know: how two copies are merged.
//! Invariants: an entry is read and merged before it is replaced, so a device does not erase what another has learned.

use super::BATCH_BYTES;
use crate::call::Caller;
use crate::e2e::client::{E2e, E2eError, unless_rejected};
use crate::e2e::key_store::KeyStore;
use crate::e2e::keys::recovery_key::RecoveryKey;
use crate::e2e::membership::{self, Memory};
use crate::e2e::peers::{put_user, user_row};
use crate::e2e::rows::{BACKUP, BackupRow, DueRow, KNOWLEDGE_DUE, ONLY, PeerRow, USERS, UserRow};
use crate::e2e::trust::user_of;
use crate::endpoints::{self, DataChange};
use crate::store::{StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::private_data::DATA_CHANGES_MAX;
use messenger_proto::wire::Wire;

pub(super) const PREFIX: &str = messenger_proto::private_data::TRUST_PREFIX;
/// A user id follows.
const CONTACTS: &str = "known.user.";
/// A thread id, a dot and the number of the part follow.
const GROUPS: &str = "known.group.";
/// The id of one of the user's own devices follows. The entry holds its identity.
const DEVICES: &str = "known.device.";
/// With more changes than this, all entries are listed instead of being fetched one by one.
const FETCHED_SINGLY_MAX: usize = 8;

fn mark(tx: &mut Tx<'_>, name: &str) -> Result<(), StoreError> {
    if tx.get::<BackupRow>(BACKUP, ONLY)?.is_none() {
        return Ok(());
    }
    tx.put(KNOWLEDGE_DUE, name.as_bytes(), &DueRow { change: rand::random() })
}

pub(in crate::e2e) fn mark_contact(tx: &mut Tx<'_>, user: &UserId) -> Result<(), StoreError> {
    mark(tx, &format!("{CONTACTS}{user}"))
}

pub(in crate::e2e) fn mark_group(tx: &mut Tx<'_>, thread: ThreadId) -> Result<(), StoreError> {
    mark(tx, &format!("{GROUPS}{thread}"))
}

pub(in crate::e2e) fn mark_all(tx: &mut Tx<'_>) -> Result<(), StoreError> {
    for user in tx.with_prefix::<UserRow>(USERS, b"")?.iter().filter_map(|(key, _)| user_of(key)) {
        mark_contact(tx, &user)?;
    }
    membership::stored_groups(tx)?.into_iter().try_for_each(|thread| mark_group(tx, thread))
}

fn group_in(name: &str) -> Option<ThreadId> {
    name.strip_prefix(GROUPS)?.split('.').next()?.parse().ok()
}

impl KeyStore {
    fn own_entry(&self) -> String {
        format!("{DEVICES}{}", self.device)
    }

    /// Only a signed device needs the proof.
    pub(super) fn mark_own_entry(&self) -> Result<(), StoreError> {
        if !self.has_account_key()? {
            return Ok(());
        }
        self.store.write(|tx| mark(tx, &self.own_entry()))
    }
}

impl<C: Caller> E2e<C> {
    fn contact_in(&self, name: &str) -> Option<UserId> {
        UserId::new(name.strip_prefix(CONTACTS)?).ok().filter(|user| user != self.key_store.user())
    }

    /// Returns the names and contents of the entries with a prefix.
    async fn saved_knowledge(&self, key: RecoveryKey, prefix: &str) -> Result<Vec<(String, Bytes)>, E2eError> {
        let (mut saved, mut cursor) = (Vec::new(), None);
        loop {
            let page = endpoints::data(&self.caller, prefix, cursor.as_deref()).await?;
            saved.extend(page.entries.iter().filter_map(|it| Some((it.name.clone(), key.open(&it.name, &it.value)?))));
            cursor = page.next_cursor;
            if cursor.is_none() {
                return Ok(saved);
            }
        }
    }

    /// The identities of the user's devices that have proved that they have the recovery key.
    pub(in crate::e2e) async fn recovery_key_holders(&self, key: RecoveryKey) -> Result<Vec<Bytes>, E2eError> {
        Ok(self.saved_knowledge(key, DEVICES).await?.into_iter().map(|(_, identity)| identity).collect())
    }

    /// Fetches a contact's devices if another of the user's devices has seen other keys of them. Outdated keys would cause a false
    /// warning, or end a true one, which the other device would then raise again.
    async fn update_contact(&self, user: &UserId, other: UserRow) -> Result<(), E2eError> {
        let mut row = self.key_store.user_row(user)?;
        row.merge(other);
        let may_be_outdated = |peer: &PeerRow| {
            let mut warnings = row.warnings.iter().filter(|warning| warning.identity == peer.identity);
            if row.trusts(&peer.identity, &peer.account_key) {
                warnings.next().is_some()
            } else if peer.is_suspect {
                warnings.all(|warning| warning.account_key != peer.account_key)
            } else {
                row.has_undisputed_key()
            }
        };
        if self.key_store.peers(user)?.iter().any(|(_, peer)| !peer.gone && may_be_outdated(peer)) {
            unless_rejected(Box::pin(self.find_out(user)).await)?;
        }
        Ok(())
    }

    /// Merges the entries with a prefix into the store, and returns their names and contents.
    pub(super) async fn merge_knowledge(
        &self,
        key: RecoveryKey,
        prefix: &str,
        is_restore: bool,
    ) -> Result<Vec<(String, Bytes)>, E2eError> {
        let saved = self.saved_knowledge(key, prefix).await?;
        for (name, content) in &saved {
            if let (Some(user), Ok(other)) = (self.contact_in(name), UserRow::from_wire(content)) {
                self.update_contact(&user, other).await?;
            }
        }
        let news = self.key_store.store.write(|tx| {
            let mut news = Vec::new();
            for (name, content) in &saved {
                if let (Some(user), Ok(other)) = (self.contact_in(name), UserRow::from_wire(content)) {
                    let mut row = user_row(tx, &user)?;
                    let mut completed = other.clone();
                    completed.merge(row.clone());
                    if completed.decisions != other.decisions
                        || completed.warnings != other.warnings
                        || completed.verified != other.verified
                    {
                        // A concurrent upload may have replaced this device's.
                        mark_contact(tx, &user)?;
                    }
                    row.merge(other);
                    put_user(tx, &user, &row)?;
                    news.append(&mut self.key_store.review(tx, &user, &[])?.news);
                }
            }
            Ok::<_, StoreError>(news)
        })?;
        self.tell(news);
        for parts in saved.chunk_by(|(one, _), (other, _)| group_in(one) == group_in(other)) {
            let Some(thread) = group_in(&parts[0].0) else { continue };
            let mut memory = Memory::default();
            for (_, part) in parts {
                memory.merge(&Memory::from_wire(part).unwrap_or_default());
            }
            self.merge_group(thread, &memory, is_restore)?;
        }
        Ok(saved)
    }

    /// Fetches what the user's other devices have learned.
    pub(in crate::e2e) async fn refresh_knowledge(&self, key: RecoveryKey) -> Result<(), E2eError> {
        let (saved, own) = (self.merge_knowledge(key, PREFIX, false).await?, self.key_store.own_entry());
        if saved.iter().all(|(name, _)| *name != own) {
            self.key_store.mark_own_entry()?;
        }
        Ok(())
    }

    /// Uploads the contacts and groups that have changed. Returns whether there were any.
    pub(super) async fn back_up_knowledge(&self, key: RecoveryKey) -> Result<bool, E2eError> {
        let due = self.key_store.store.read(|view| view.with_prefix::<DueRow>(KNOWLEDGE_DUE, b""))?;
        if due.is_empty() {
            return Ok(false);
        }
        self.require_backup(key).await?;
        let names: Vec<&str> = due.iter().filter_map(|(name, _)| std::str::from_utf8(name).ok()).collect();
        let (mut saved, mut current) = (Vec::new(), Vec::new());
        for prefix in if names.len() > FETCHED_SINGLY_MAX { &[PREFIX] } else { &names[..] } {
            saved.append(&mut self.merge_knowledge(key, prefix, false).await?);
        }
        // Merging marks entries again, and this upload covers those marks too.
        let mut covered = self.key_store.store.read(|view| view.with_prefix::<DueRow>(KNOWLEDGE_DUE, b""))?;
        covered.retain(|(name, _)| due.binary_search_by(|(other, _)| other.cmp(name)).is_ok());
        for name in names {
            if let Some(user) = self.contact_in(name) {
                current.push((
                    name.to_owned(),
                    UserRow { devices_version: 0, ..self.key_store.user_row(&user)? }.to_wire(),
                ));
            } else if let Some(thread) = group_in(name) {
                for (number, part) in Box::pin(self.group_memory(thread)).await?.parts().iter().enumerate() {
                    current.push((format!("{name}.{number}"), part.to_wire()));
                }
            } else if name == self.key_store.own_entry() {
                current.push((name.to_owned(), self.key_store.identity()?.as_bytes().to_vec()));
            }
        }
        current.retain(|(name, content)| !saved.iter().any(|saved| saved.0 == *name && saved.1 == *content));
        while !current.is_empty() {
            let (mut changes, mut bytes) = (Vec::new(), 0);
            // The last part of a group goes first, because new items push existing ones into later parts.
            while changes.len() < DATA_CHANGES_MAX
                && bytes < BATCH_BYTES
                && let Some((name, content)) = current.pop()
            {
                bytes += content.len();
                changes.push(DataChange { value: Some(key.seal(&name, &content)), name });
            }
            endpoints::change_data(&self.caller, changes, false).await?;
        }
        self.key_store.settle(KNOWLEDGE_DUE, &covered)?;
        Ok(true)
    }
}
