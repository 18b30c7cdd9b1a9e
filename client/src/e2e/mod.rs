//! End-to-end encryption between the devices of a conversation.
//!
//! A [`KeyStore`] holds a device's keys, messages and outbox, and encrypts and decrypts without using the network.
//! [`E2e`] connects it to a cluster, and has an example. [`Messenger`](crate::messenger::Messenger) manages both for
//! you.
//!
//! # Design
//!
//! Owns: a device's keys, its sessions and group keys (Olm and Megolm, from vodozemac), the format of envelopes, safety
//! numbers, and the store that holds them.
//! Must not know: how a conversation is displayed.
//! Invariants: a change to a ratchet is stored atomically with its result before that result is used. A ciphertext is
//! on disk before it is sent, and a text before it is shown or its frame is acknowledged.

mod backup;
mod client;
mod consent;
mod decrypt;
#[cfg(feature = "os")]
mod deleted_for_me;
mod directory;
mod envelopes;
#[cfg(feature = "os")]
mod event_log;
mod group_inbox;
mod group_outbox;
mod history;
mod inbox;
mod key_store;
pub(crate) mod keys;
mod link;
#[cfg(feature = "os")]
pub(crate) mod link_receipt;
mod members;
mod membership;
mod migrations;
mod missing;
mod outbox;
mod payload;
mod peers;
#[cfg(feature = "os")]
mod readable;
mod reading;
mod recovery;
mod rows;
#[cfg(feature = "os")]
mod sends;
mod sessions;
mod thread_kinds;
mod timeline;
mod trust;
mod versions;
mod waiting;

#[cfg(feature = "os")]
#[cfg(test)]
mod tests;

pub use crate::store::{StorageBackend, StoreError};
pub use backup::BackupState;
#[cfg(feature = "os")]
pub use client::E2eClient;
pub use client::{E2e, E2eError, Told};
pub use directory::Directory;
pub use inbox::{Arrival, Received};
pub use key_store::{KeyStore, News, Notice};
pub use keys::identity::{BadBundle, Identity};
pub use keys::recovery_key::{InvalidRecoveryKey, RecoveryKey};
pub use keys::safety::{Compared, safety_number};
pub use link::{Asked, Asking, Offering};
pub use membership::{GroupStatus, MembershipAction, SignedEntry, SignedMember};
pub use outbox::{Outgoing, SealError};
pub use payload::{TEXT_MAX, is_encrypted};
pub use recovery::ControlReceived;
pub use rows::{Record, RecordKind, RecordReaction};
pub use trust::KeyWarning;
pub use waiting::{Opened, WaitingReader};
#[cfg(feature = "os")]
pub(crate) use {
    inbox::reactions_of,
    readable::readable_record,
    rows::ALL as TABLES,
    sends::{NewSend, SendRow, StoredSend},
    timeline::reloads::{Reconciliation, Reload},
};
