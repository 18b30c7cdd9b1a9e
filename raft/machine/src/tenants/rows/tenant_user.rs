//! Row that lists a user in a tenant.
//!
//! Layout: `a8 | user NUL`.
//! Owns: the list of a tenant's users. Their ids start with the tenant, so their rows are adjacent.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::ids::UserId;

row_key! {
    pub struct TenantUserKey[0xa8] => Nothing { user: UserId }
}
