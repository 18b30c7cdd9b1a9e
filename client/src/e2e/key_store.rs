//! Key store of a device: its keys, sessions, message history and outbox, changed in single atomic writes.
//!
//! Owns: opening the store, the device's own keys and what it publishes of them.
//! Must not know: the network.
//! Invariants: each method is one atomic write or one read; what it answers is on disk. Keys and messages are not cached
//! in memory.

use super::group_inbox::forget_old_keyless;
use super::outbox::forget_old_discarded;
use super::rows::{ACCOUNT, ALL, AccountRow, KeyRow, ONLY, PEERS, PeerRow, THREADS, ThreadRow};
use super::sessions;
pub(super) use crate::clock::now;
use crate::devices::{DeviceRef, Prekey, PublishKeys};
use crate::e2e::keys::identity::{BadBundle, Identity, KeyUse, Owner, publish};
use crate::model::Thread;
use crate::store::{StorageBackend, Store, StoreError, Tx};
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, DeviceId, Millis, ThreadId, UserId};
#[cfg(feature = "os")]
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use vodozemac::olm::Account;

/// One-time keys that a device means to have published.
const KEYS_WANTED: u32 = 50;
/// The key that stands in for one-time keys is replaced after this.
const FALLBACK_AGE: Duration = Duration::from_hours(7 * 24);
/// Registration ids are this large at most: other clients keep them in 31 bits.
const REGISTRATION_MAX: u64 = 0x7fff_ffff;

/// A change of devices or recipients that the application should show to the user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum News {
    /// A known user has a new device that is not signed by a known account key.
    NewDevice(DeviceRef),
    /// A device's keys have changed, or it presents a new account key.
    NewKeys(DeviceRef),
    /// A device was removed.
    Gone(DeviceRef),
    /// A device's published keys are invalid or exhausted, so messages are not encrypted for it.
    NotBelieved(DeviceRef, BadBundle),
    /// Messages are now also encrypted for this user, who was not among the members that the caller passed.
    Joined(UserId),
}

/// Further changes that the user should see; see [`E2e::with_notices`](super::E2e::with_notices).
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Notice {
    /// Messages in a group are now also encrypted for this user.
    RecipientAdded(ThreadId, UserId),
    /// Messages in a group are no longer encrypted for this user.
    RecipientRemoved(ThreadId, UserId),
    /// A device that caused a warning has been signed by a known account key of its user.
    DeviceSigned(DeviceRef),
    /// The server lists this user in a signed group, but no authorized member signed the addition, so the user receives no keys. It
    /// can be this device's own user. It is reported whenever the group's recipients are fetched.
    MemberUnverified(ThreadId, UserId),
}

/// The encrypted local store of one device: its keys, sessions, message history and outbox.
///
/// Its methods never use the network, and block until their changes are on disk. See [`E2e`](super::E2e) for sending.
/// When you receive over a realtime connection, also call [`KeyStore::replays`] and [`KeyStore::caught_up`].
///
/// # Examples
///
/// ```no_run
/// use messenger_client::e2e::{Arrival, KeyStore, RecordKind};
/// use std::path::Path;
///
/// # fn example(message: messenger_client::Message) -> Result<(), Box<dyn std::error::Error>> {
/// let store = KeyStore::open(Path::new("ben-data"), "ben".parse()?, "phone".parse()?)?;
/// // `message` is from a realtime connection.
/// if let Arrival::Message(received) = store.receive(&message)? {
///     if received.is_new && received.record.kind == RecordKind::Encrypted {
///         println!("{}: {}", received.record.sender, received.record.text);
///     }
/// }
/// # Ok(())
/// # }
/// ```
pub struct KeyStore {
    pub(super) store: Arc<Store>,
    pub(super) user: UserId,
    pub(super) device: DeviceId,
    /// What comes is what was missed.
    pub(super) in_replay: AtomicBool,
    pub(super) holds_for_verified: AtomicBool,
    #[cfg(feature = "os")]
    pub(super) position: Arc<crate::position::SharedPosition>,
}

impl KeyStore {
    /// Opens the key store in a directory. If there is none, it creates the directory and generates new keys.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store is in use, is damaged or cannot be read.
    #[cfg(feature = "os")]
    pub fn open(directory: &Path, user: UserId, device: DeviceId) -> Result<Self, StoreError> {
        Self::over(Store::open(directory, &ALL)?, user, device)
    }

    /// Opens the key store on storage that the caller provides, and generates new keys if that is empty. Every stored
    /// value is encrypted with `key`. The caller must ensure that nothing else writes to the storage.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store is damaged, was encrypted with another key or cannot be read.
    pub fn open_on(
        disk: impl StorageBackend,
        key: &[u8; 32],
        user: UserId,
        device: DeviceId,
    ) -> Result<Self, StoreError> {
        Self::over(Store::over(disk, key, &ALL)?, user, device)
    }

    /// A key store in an open database.
    pub(crate) fn over(store: impl Into<Arc<Store>>, user: UserId, device: DeviceId) -> Result<Self, StoreError> {
        let key_store = Self {
            store: store.into(),
            user,
            device,
            in_replay: AtomicBool::new(true),
            holds_for_verified: AtomicBool::new(false),
            #[cfg(feature = "os")]
            position: Arc::default(),
        };
        #[cfg(feature = "os")]
        key_store.load_position()?;
        key_store.store.write(|tx| match tx.get::<AccountRow>(ACCOUNT, ONLY)? {
            Some(row) if row.stores_warnings && !row.identity.is_empty() => Ok(()),
            Some(row) => {
                let identity = identity_of(&sessions::restore_account(&row.pickle)?);
                key_store.migrate_pins(tx)?;
                tx.put(ACCOUNT, ONLY, &AccountRow { identity, stores_warnings: true, ..row })
            }
            None => tx.put(ACCOUNT, ONLY, &new_account()?),
        })?;
        Ok(key_store)
    }

    /// Marks the start of a replay, in which missed messages arrive thread by thread instead of in the order of their
    /// encryption. Call it whenever a realtime connection is established.
    pub fn replays(&self) {
        self.in_replay.store(true, Ordering::Relaxed);
    }

    /// Marks the end of a replay. Call it on a `caught_up` frame. It decrypts the remaining [deferred
    /// messages](KeyStore::waiting_messages), and deletes the session state that was kept for the replay.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn caught_up(&self) -> Result<(), StoreError> {
        let mut waiting = self.waiting_messages()?;
        while waiting.next_batch()?.is_some() {}
        self.in_replay.store(false, Ordering::Relaxed);
        self.store.write(|tx| {
            for (key, mut peer) in tx.with_prefix::<PeerRow>(PEERS, &[])? {
                let mut has_changed = peer.forget_ended_sessions();
                for session in &mut peer.sessions {
                    has_changed |= session.before.take().is_some() | session.begun_with.take().is_some();
                }
                if has_changed {
                    tx.put(PEERS, &key, &peer)?;
                }
            }
            forget_old_discarded(tx)?;
            forget_old_keyless(tx)
        })
    }

    /// Returns the user who owns the store.
    #[must_use]
    pub fn user(&self) -> &UserId {
        &self.user
    }

    /// Returns the device that the store belongs to.
    #[must_use]
    pub fn device(&self) -> &DeviceId {
        &self.device
    }

    pub(super) fn whose(&self) -> DeviceRef {
        DeviceRef { user_id: self.user.clone(), device_id: self.device.clone() }
    }

    pub(super) fn account_row(&self) -> Result<AccountRow, StoreError> {
        let row = self.store.read(|view| view.get::<AccountRow>(ACCOUNT, ONLY))?;
        row.ok_or(StoreError::Damaged("the keys are missing"))
    }

    /// Returns this device's public identity keys.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn identity(&self) -> Result<Identity, StoreError> {
        Ok(Identity::of(&sessions::restore_account(&self.account_row()?.pickle)?))
    }

    /// Returns the registration id, which identifies this device's current set of keys.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn registration(&self) -> Result<u64, StoreError> {
        Ok(self.account_row()?.registration)
    }

    /// Whether the cluster has ever accepted keys with the current registration id.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn is_published(&self) -> Result<bool, StoreError> {
        Ok(self.account_row()?.published)
    }

    /// Returns the keys to publish, given that the cluster holds `in_store` of this device's one-time prekeys. It
    /// returns the same one-time prekeys until [`KeyStore::published`] is called.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn publication(&self, in_store: u32) -> Result<PublishKeys, StoreError> {
        self.store.write(|tx| {
            let (mut row, mut own) = account(tx)?;
            if now().0.saturating_sub(row.fallback_made_at.0)
                > u64::try_from(FALLBACK_AGE.as_millis()).unwrap_or(u64::MAX)
            {
                replace_fallback(&mut row, &mut own)?;
            }
            let missing = KEYS_WANTED.saturating_sub(in_store);
            if row.unpublished.is_empty() && missing > 0 {
                own.generate_one_time_keys(missing as usize);
                for key in own.one_time_keys().into_values() {
                    row.last_key_id += 1;
                    row.unpublished.push(KeyRow { id: row.last_key_id, key: Bytes::copy_from_slice(key.as_bytes()) });
                }
                // From here on it is this row that knows which are to be published.
                own.mark_keys_as_published();
            }
            row.pickle = sessions::keep_account(&own)?;
            tx.put(ACCOUNT, ONLY, &row)?;
            Ok(public_keys(&self.whose(), &row, &own))
        })
    }

    /// Records that the cluster accepted the keys from [`KeyStore::publication`].
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn published(&self, keys: &PublishKeys) -> Result<(), StoreError> {
        self.store.write(|tx| {
            let (mut row, _) = account(tx)?;
            row.unpublished.retain(|key| !keys.one_time_prekeys.iter().any(|sent| sent.key_id == key.id));
            // The registration may have been replaced while the request was in flight.
            row.published |= row.registration == keys.registration_id;
            tx.put(ACCOUNT, ONLY, &row)
        })
    }

    /// Generates new identity keys and a new registration id. Call it if the cluster no longer accepts the current
    /// ones. All sessions are deleted, and the message history is kept.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn renew_keys(&self) -> Result<(), StoreError> {
        self.store.write(|tx| {
            let (old, _) = account(tx)?;
            let row = AccountRow { last_number: old.last_number, ..new_account()? };
            for (key, mut peer) in tx.with_prefix::<PeerRow>(PEERS, b"")? {
                peer.sessions.clear();
                peer.former.clear();
                tx.put(PEERS, &key, &peer)?;
            }
            tx.put(ACCOUNT, ONLY, &row)
        })
    }

    /// Generates a new registration id, and keeps the identity keys and sessions. Call it if the cluster was restored
    /// from a backup and no longer knows which one-time prekeys it has handed out. Then publish the keys again.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn register_anew(&self) -> Result<(), StoreError> {
        self.store.write(register_anew)
    }

    /// Stores a copy of a thread under a name that the caller chooses, for use while offline.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn remember(&self, name: &str, thread: &Thread) -> Result<(), StoreError> {
        let json = serde_json::to_vec(thread).map(Bytes::from).map_err(StoreError::database)?;
        self.store.write(|tx| tx.put(THREADS, name.as_bytes(), &ThreadRow { json }))
    }

    /// Returns the thread that [`KeyStore::remember`] last stored under a name.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn remembered(&self, name: &str) -> Result<Option<Thread>, StoreError> {
        let row: Option<ThreadRow> = self.store.read(|view| view.get(THREADS, name.as_bytes()))?;
        Ok(row.and_then(|row| crate::json::from_slice(&row.json).ok()))
    }
}

/// This device's own keys.
pub(super) fn account(tx: &Tx<'_>) -> Result<(AccountRow, Account), StoreError> {
    let row = tx.get::<AccountRow>(ACCOUNT, ONLY)?.ok_or(StoreError::Damaged("the keys are missing"))?;
    let account = sessions::restore_account(&row.pickle)?;
    Ok((row, account))
}

/// See [`KeyStore::register_anew`].
pub(super) fn register_anew(tx: &mut Tx<'_>) -> Result<(), StoreError> {
    let (row, _) = account(tx)?;
    let (registration, unpublished) = (fresh_registration(), Vec::new());
    tx.put(ACCOUNT, ONLY, &AccountRow { registration, unpublished, published: false, ..row })
}

pub(super) fn own_identity(tx: &Tx<'_>) -> Result<Identity, StoreError> {
    let row = tx.get::<AccountRow>(ACCOUNT, ONLY)?.ok_or(StoreError::Damaged("the keys are missing"))?;
    Identity::from_slice(&row.identity).ok_or(StoreError::Damaged("the identity cannot be read"))
}

fn identity_of(account: &Account) -> Bytes {
    Bytes::copy_from_slice(Identity::of(account).as_bytes())
}

/// The signed public keys of a device.
pub(super) fn public_keys(whose: &DeviceRef, row: &AccountRow, account: &Account) -> PublishKeys {
    let owner = Owner { user: &whose.user_id, device: &whose.device_id, registration: row.registration };
    let signed = |key_use, key: &KeyRow| -> Prekey { publish(account, owner, key_use, key.id, &key.key) };
    PublishKeys {
        registration_id: row.registration,
        identity_key: identity_of(account),
        signed_prekey: signed(KeyUse::Signed, &row.fallback),
        one_time_prekeys: row.unpublished.iter().map(|key| signed(KeyUse::OneTime, key)).collect(),
        last_resort: Some(signed(KeyUse::LastResort, &row.fallback)),
    }
}

pub(super) fn fresh_registration() -> u64 {
    rand::random_range(1..=REGISTRATION_MAX)
}

pub(super) fn new_account() -> Result<AccountRow, StoreError> {
    let mut account = Account::new();
    let mut row = AccountRow {
        pickle: Bytes::new(),
        registration: fresh_registration(),
        last_key_id: 0,
        fallback: KeyRow { id: 0, key: Bytes::new() },
        fallback_made_at: Millis(0),
        unpublished: Vec::new(),
        last_number: ClientSeq(0),
        published: false,
        identity: identity_of(&account),
        attestation: Bytes::new(),
        stores_warnings: true,
    };
    replace_fallback(&mut row, &mut account)?;
    row.pickle = sessions::keep_account(&account)?;
    Ok(row)
}

/// A new stand-in for one-time keys; the one before stays good for what is under way.
fn replace_fallback(row: &mut AccountRow, account: &mut Account) -> Result<(), StoreError> {
    account.generate_fallback_key();
    let key =
        account.fallback_key().into_values().next().ok_or(StoreError::Damaged("no fallback key was generated"))?;
    account.mark_keys_as_published();
    row.last_key_id += 1;
    row.fallback = KeyRow { id: row.last_key_id, key: Bytes::copy_from_slice(key.as_bytes()) };
    row.fallback_made_at = now();
    Ok(())
}
