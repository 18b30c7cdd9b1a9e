//! Row of the cluster's setting for cold history.
//!
//! Layout: `f6 | registry slot BE16`.
//! Owns: the key and the value.
//! Must not know: when the row is written or read; see [`crate::cold`].
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::cold::{ColdHeartbeatState, ColdPolicy};
use messenger_proto::ids::Millis;
use messenger_proto::job::JobId;

row_key! {
    pub struct ColdPolicyKey[0xf6, registry()] => ColdPolicyRow;
}

messenger_proto::wire_struct! {
    /// The setting, and the only job that may schedule a successor.
    pub struct ColdPolicyRow {
        1 => policy: ColdPolicy,
        2 => job: JobId,
        3 => heartbeat: Option<ColdHeartbeatState>,
        /// When the next passes are due, if that job does not start them. Only before version 12.
        4 => passes_at: Option<Millis>,
    }
}
