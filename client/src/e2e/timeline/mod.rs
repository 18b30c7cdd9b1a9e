//! The device's reaction to a change of the server's history, such as a restore from a backup.
//!
//! Owns: discarding what the device believes the server and other devices have received from it.
//! Must not know: how a change is detected.
//! Invariants: the change is one write, and repeating it is harmless. Messages, sessions, received group keys and trust are kept.
//!
//! Ann sends her group key, and the server is restored from before that message while Ben is offline. Her store still lists Ben as a
//! holder, so he could not read her next message. After [`KeyStore::history_changed`], that message has a new key, which is sent first.

#[cfg(feature = "os")]
mod lost;
#[cfg(feature = "os")]
pub(super) mod reloads;

use super::key_store::{KeyStore, now, register_anew};
use super::missing::is_within;
use super::recovery::repeat_requests;
use super::rows::{AtRow, HISTORY_CHANGE, ONLY, USERS, UserRow};
use super::{E2e, E2eError, group_outbox, outbox};
use crate::call::Caller;
use crate::store::{StoreError, Tx};
use std::collections::BTreeSet;
use std::time::Duration;

/// How long after a change new sessions avoid one-time prekeys. Devices that connect within this time have replaced theirs.
const PREKEYS_AVOIDED_FOR: Duration = Duration::from_hours(24);

/// Whether the server may offer one-time prekeys that were already used in the history that it lost.
pub(super) fn may_reuse_prekeys(tx: &Tx<'_>) -> Result<bool, StoreError> {
    Ok(tx.get::<AtRow>(HISTORY_CHANGE, ONLY)?.is_some_and(|change| is_within(change.at, PREKEYS_AVOIDED_FOR)))
}

fn forget_deliveries(tx: &mut Tx<'_>) -> Result<(), StoreError> {
    group_outbox::discard_keys(tx)?;
    outbox::unseal_all(tx)?;
    repeat_requests(tx)?;
    // The server can reuse a version for another list.
    for (key, row) in tx.with_prefix::<UserRow>(USERS, b"")? {
        tx.put(USERS, &key, &UserRow { devices_version: 0, ..row })?;
    }
    // This replaces the one-time prekeys, and makes senders of every release replace the group keys that this device may have missed.
    register_anew(tx)?;
    tx.put(HISTORY_CHANGE, ONLY, &AtRow { at: now() })
}

impl KeyStore {
    /// See [`E2e::history_changed`].
    pub(super) fn history_changed(&self) -> Result<(), StoreError> {
        // This can take several writes, so it comes first. After a crash, the server reports the change again.
        self.mark_all(&BTreeSet::new())?;
        self.store.write(forget_deliveries)
    }
}

impl<C: Caller> E2e<C> {
    /// Prepares this device for a server whose history has changed. Call it on a `reload` frame or the error `history_changed`, before
    /// you store the new history token. It sends no request, and is safe to repeat.
    ///
    /// All of this device's group keys are replaced, queued messages are encrypted again, resend requests are repeated, and the backup is
    /// uploaded again. The next call of [`E2e::publish`], [`E2e::publish_if_gone`] or [`E2e::recover`] publishes new prekeys.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn history_changed(&self) -> Result<(), StoreError> {
        self.key_store.history_changed()?;
        self.forget_all();
        Ok(())
    }

    /// Publishes the registration that a history change created, unless that has been done.
    pub(super) async fn publish_after_change(&self) -> Result<(), E2eError> {
        let has_changed = self.key_store.store.read(|view| view.get::<AtRow>(HISTORY_CHANGE, ONLY))?.is_some();
        if has_changed && !self.key_store.is_published()? {
            Box::pin(self.publish()).await?;
        }
        Ok(())
    }
}
