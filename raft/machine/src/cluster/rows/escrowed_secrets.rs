//! Row of the encrypted copy of the signing secrets.
//!
//! Layout: `eb | registry slot BE16`.
//! Owns: the key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::standby::EscrowedSecrets;

row_key! {
    pub struct EscrowedSecretsKey[0xeb, registry()] => EscrowedSecrets;
}
