//! Upgrades of the rows that earlier releases stored.
//!
//! Owns: converting those rows when the store is opened.
//! Must not know: the network.

use super::key_store::KeyStore;
use super::keys::pins::fingerprint;
use super::peers::put_user;
use super::rows::{PEERS, PeerRow, USERS, UserRow, peers_of};
use super::trust::user_of;
use crate::store::{StoreError, Tx};

impl KeyStore {
    /// Converts the rows of release 0.4.0 and earlier, which pinned the keys that they warned of and stored no warnings.
    pub(super) fn migrate_pins(&self, tx: &mut Tx<'_>) -> Result<(), StoreError> {
        for (key, mut row) in tx.with_prefix::<UserRow>(USERS, b"")? {
            let Some(user) = user_of(&key) else { continue };
            if row.account_keys.len() > 1 {
                row.account_keys.clone().iter().for_each(|key| row.accept(key));
            }
            for (_, peer) in tx.with_prefix::<PeerRow>(PEERS, &peers_of(&user))? {
                if peer.is_suspect && !peer.account_key.is_empty() {
                    row.retire(&peer.account_key);
                } else if !peer.is_suspect && !peer.gone {
                    row.first_devices.push(fingerprint(&peer.identity, &[]));
                }
            }
            put_user(tx, &user, &row)?;
            self.review(tx, &user, &[])?;
        }
        super::backup::knowledge::mark_all(tx)
    }
}
