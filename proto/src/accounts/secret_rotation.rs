//! Rotation of the cluster's signing secret.
//!
//! Owns: the commands and limits of a rotation, which secret signs at a given time, and the keys of tickets.
//! Must not know: the format of any token or ticket.
//! Invariants: a secret is accepted exactly as long as the cluster record lists it. The cluster secret never changes, so thread ids,
//! cursors and the Web Push key survive a rotation.

use crate::ids::Millis;
use crate::meta::{ClusterState, SecretBytes, SigningSecret};
use crate::thread_id::ClusterSecret;
use sha2::{Digest, Sha256};

/// How long nodes may take to receive a new secret. Until then, they sign with the previous one if it is still accepted.
pub const SIGNS_AFTER_MS: u64 = 2_000;
/// The longest grace period.
pub const GRACE_SECONDS_MAX: u32 = 366 * 86_400;
/// The maximum number of secrets that are accepted at one time.
pub const SIGNING_SECRETS_MAX: usize = 8;

crate::wire_struct! {
    /// See [`crate::meta::MetaCommand::RotateSigningSecret`].
    pub struct RotateSigningSecret {
        /// One above the number of the newest secret.
        1 => number: u32,
        2 => secret: SecretBytes,
        /// With 0, the same write deletes all earlier secrets.
        3 => grace_seconds: u32,
    }
}

crate::wire_struct! {
    /// See [`crate::meta::MetaCommand::RetireSigningSecrets`].
    pub struct RetireSigningSecrets {}
}

crate::wire_struct! {
    /// See [`crate::rpc::NodeCall::SigningSecret`].
    pub struct SigningSecretQuery {}
}

crate::wire_struct! {
    /// The number of the newest signing secret in a node's copy of the cluster record, or 0.
    pub struct KnownSigningSecret { 1 => number: u32 }
}

/// The secret that signs at a time, unless there is none.
#[must_use]
pub fn current(secrets: &[SigningSecret], now: Millis) -> Option<&SigningSecret> {
    secrets.iter().rev().find(|secret| now.0 >= secret.since.0.saturating_add(SIGNS_AFTER_MS)).or(secrets.first())
}

/// The keys of short-lived credentials that do not depend on built-in accounts: interaction tokens, upload URLs and Socket Mode
/// URLs. The cluster secret is their key until a signing secret that signs tickets is created.
#[derive(Debug, Clone)]
pub struct TicketKeys {
    /// The key of new tickets.
    pub current: ClusterSecret,
    /// All keys whose tickets are valid.
    pub accepted: Vec<ClusterSecret>,
}

impl From<ClusterSecret> for TicketKeys {
    fn from(key: ClusterSecret) -> Self {
        Self { current: key.clone(), accepted: vec![key] }
    }
}

impl TicketKeys {
    /// Returns `None` before the node has joined its cluster.
    #[must_use]
    pub fn of(record: &ClusterState, now: Millis) -> Option<Self> {
        let cluster = ClusterSecret(<[u8; 32]>::try_from(&record.secret[..]).ok()?);
        let Some(signing) = current(&record.signing_secrets, now) else { return Some(cluster.into()) };
        let key = |secret: &SigningSecret| {
            if !secret.signs_tickets {
                return cluster.clone();
            }
            ClusterSecret(Sha256::new().chain_update(b"tickets\0").chain_update(&secret.secret.0).finalize().into())
        };
        Some(Self { current: key(signing), accepted: record.signing_secrets.iter().map(key).collect() })
    }
}
