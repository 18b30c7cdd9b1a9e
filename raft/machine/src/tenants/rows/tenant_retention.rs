//! Row of a tenant's maximum age of messages.
//!
//! Layout: `be | slot BE16 | tenant NUL`.
//! Owns: the active and the pending age, and which job enforces them. The row exists only with one of the two.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::{Millis, TenantId};
use messenger_proto::job::JobId;
use messenger_proto::retention::PendingMaxAge;

row_key! {
    pub struct TenantRetentionKey[0xbe, settings_slot(tenant)] => TenantRetentionRow { tenant: TenantId }
}

messenger_proto::wire_struct! {
    /// The tenant's setting.
    #[derive(Default)]
    pub struct TenantRetentionRow {
        1 => max_age_s: Option<u32>,
        /// When the latest job of the active age is or was due.
        2 => run: Millis,
        /// That job.
        3 => job: Option<JobId>,
        4 => pending: Option<PendingMaxAge>,
    }
}
