//! Row that lists a thread in its tenant.
//!
//! Layout: `a7 | tenant NUL | slot BE16 | thread 16`.
//! Owns: the list of a tenant's threads, in the same order as the threads' own rows.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::ids::{TenantId, ThreadId};
use messenger_proto::slot::Slot;

row_key! {
    pub struct TenantThreadKey[0xa7] => Nothing { tenant: TenantId, slot: Slot, thread: ThreadId }
}

impl TenantThreadKey {
    /// The key of a thread.
    #[must_use]
    pub fn new(tenant: &TenantId, thread: ThreadId) -> Self {
        Self { tenant: tenant.clone(), slot: Slot::of_thread(thread), thread }
    }
}
