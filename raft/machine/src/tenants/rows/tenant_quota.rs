//! Row of a tenant's limits.
//!
//! Layout: `c2 | tenant NUL`.
//! Owns: the key. The row exists only while a limit is set.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::TenantId;
use messenger_proto::tenant_usage::TenantQuota;

row_key! {
    pub struct TenantQuotaKey[0xc2] => TenantQuota { tenant: TenantId }
}
