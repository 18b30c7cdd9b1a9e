//! A tenant's limits, usage and erasure, and the list of tenants.
//!
//! Owns: their commands and queries, and the bounds on the work of each.
//! Must not know: how a shard lists a tenant's users and threads.

use crate::asset::AssetId;
use crate::ids::{TenantId, ThreadId, UserId};
use crate::job::JobKind;
use crate::request::Routed;
use crate::slot::Slot;
use bytes::Bytes;

/// The job that erases a tenant. Its payload is a [`crate::task::TaskRef`].
pub const TENANT_ERASURE: JobKind = JobKind::of("tenant_erasure");
/// The maximum number of users or threads that one [`TenantUsageQuery`] examines.
pub const COUNTED_MAX: usize = 5_000;
/// The maximum number of users or threads in one [`TenantRemains`].
pub const REMAINS_MAX: usize = 200;

/// The slot that stores a tenant's limits.
#[must_use]
pub fn limits_slot(tenant: &TenantId) -> Slot {
    Slot::of(tenant.as_str().as_bytes())
}

crate::wire_struct! {
    /// The limits of one tenant. By default it has none.
    #[derive(Default, Copy)]
    pub struct TenantQuota {
        /// The maximum size of all files of its users and its backend.
        1 => storage_bytes: Option<u64>,
    }
}

crate::wire_struct! {
    /// Replaces a tenant's limits.
    pub struct SetTenantQuota { 1 => tenant: TenantId, 2 => quota: TenantQuota }
}

impl Routed for SetTenantQuota {
    fn slot(&self) -> Slot {
        limits_slot(&self.tenant)
    }
}

crate::wire_struct! {
    /// Returns a tenant's limits.
    pub struct TenantQuotaQuery { 1 => tenant: TenantId }
}

impl Routed for TenantQuotaQuery {
    fn slot(&self) -> Slot {
        limits_slot(&self.tenant)
    }
}

crate::wire_struct! {
    /// A part of a shard's list of a tenant's users or threads.
    pub struct TenantScan {
        1 => tenant: TenantId,
        2 => of_threads: bool,
        /// The `next` of this shard's previous response, or empty.
        3 => from: Bytes,
    }
}

crate::wire_struct! {
    /// Counts the usage of up to [`COUNTED_MAX`] users or threads.
    pub struct TenantUsageQuery { 1 => scan: TenantScan }
}

crate::wire_struct! {
    /// What a tenant stores.
    #[derive(Default, Copy)]
    pub struct TenantUsage {
        /// The users who have a profile and are not deleted.
        1 => users: u64,
        /// The threads that are not deleted.
        2 => threads: u64,
        /// The numbered events of those threads.
        3 => events: u64,
        /// The size of all files, as the quotas count it.
        4 => file_bytes: u64,
    }
}

impl TenantUsage {
    /// Adds the usage of other users or threads.
    pub fn include(&mut self, other: Self) {
        self.users = self.users.saturating_add(other.users);
        self.threads = self.threads.saturating_add(other.threads);
        self.events = self.events.saturating_add(other.events);
        self.file_bytes = self.file_bytes.saturating_add(other.file_bytes);
    }
}

crate::wire_struct! {
    /// The response to [`TenantUsageQuery`].
    pub struct TenantUsagePart { 1 => usage: TenantUsage, 2 => next: Option<Bytes> }
}

crate::wire_struct! {
    /// Lists the tenants that have a user, a thread or limits in a shard, in order of id.
    pub struct TenantIdsQuery { 1 => after: Option<TenantId>, 2 => limit: u32 }
}

crate::wire_struct! {
    /// The response to [`TenantIdsQuery`]. It has one more tenant than the limit if the shard has more.
    pub struct TenantIds { 1 => tenants: Vec<TenantId> }
}

crate::wire_struct! {
    /// Lists up to [`REMAINS_MAX`] users or threads that have not been erased.
    pub struct TenantRemainsQuery { 1 => scan: TenantScan }
}

crate::wire_struct! {
    /// The response to [`TenantRemainsQuery`].
    #[derive(Default)]
    pub struct TenantRemains { 1 => users: Vec<RemainingUser>, 2 => threads: Vec<RemainingThread>, 3 => next: Option<Bytes> }
}

crate::wire_struct! {
    /// A user or a backend that its tenant still lists.
    pub struct RemainingUser { 1 => user: UserId, 2 => is_deleted: bool }
}

crate::wire_struct! {
    /// A thread that has not been erased.
    pub struct RemainingThread {
        1 => thread: ThreadId,
        /// It is deleted, and the time of its erasure has come.
        2 => is_due: bool,
        3 => is_held: bool,
    }
}

crate::wire_struct! {
    /// Executes one batch of the last step for a deleted user or a backend of an erased tenant: deletes a backend's tasks, expires
    /// the files that nothing uses, and removes the user from the tenant's list once nothing remains.
    pub struct ReleaseTenantUser {
        1 => user: UserId,
        /// The `next` of the previous batch.
        2 => after: Option<AssetId>,
    }
}

crate::wire_struct! {
    /// The reply to [`ReleaseTenantUser`].
    #[derive(Default, Copy)]
    pub struct TenantUserReleased {
        /// The last file that was examined, if more follow.
        1 => next: Option<AssetId>,
        /// Something is still being deleted, so the command must be repeated later.
        2 => is_pending: bool,
        /// A thread still uses one of the files.
        3 => has_used_files: bool,
    }
}
