//! A tenant's maximum age of messages, and the erasure of its settings.
//!
//! Owns: their commands, query and job, and the slot that stores a tenant's settings.
//! Must not know: how a message is erased, or who may change a setting.
//! Invariants: a tenant's maximum age and custom emoji are in one slot, which is derived from its id.

use crate::ids::{Millis, TenantId};
use crate::job::JobKind;
use crate::request::Routed;
use crate::retention::SweepCursor;
use crate::slot::Slot;
use crate::thread_policy::MaxAge;

/// The job that enforces a tenant's maximum age in all shards. Its subject is [`TenantId::settings_subject`], its payload is a
/// [`crate::retention::RetentionRun`], and each run adds the next.
pub const TENANT_RETENTION: JobKind = JobKind::of("tenant_retention");

/// The slot of a tenant's maximum age and custom emoji.
#[must_use]
pub fn settings_slot(tenant: &TenantId) -> Slot {
    Slot::of_user(&tenant.settings_subject())
}

crate::wire_struct! {
    /// Sets or removes a tenant's maximum age.
    pub struct SetTenantMaxAge {
        1 => tenant: TenantId,
        2 => max_age: MaxAge,
        /// The seconds for which the change is pending, if it shortens the age.
        3 => delay_s: Option<u32>,
    }
}

crate::wire_struct! {
    /// Schedules the next run of a tenant's job.
    pub struct ContinueTenantRetention {
        1 => tenant: TenantId,
        /// [`crate::retention::RetentionRun::due`] of the run that ends.
        2 => run: Millis,
        /// Where the next run continues, or `None` if the pass is complete.
        3 => from: Option<SweepCursor>,
    }
}

crate::wire_struct! {
    /// Reads a tenant's [`crate::retention::MaxAgeSetting`].
    pub struct TenantRetentionQuery { 1 => tenant: TenantId }
}

crate::wire_struct! {
    /// Deletes a batch of the maximum age, custom emoji and reports that a shard stores for a tenant.
    pub struct EraseTenantSettings { 1 => tenant: TenantId }
}

macro_rules! in_settings_slot {
    ($($request:ty),*) => {
        $(impl Routed for $request {
            fn slot(&self) -> Slot {
                settings_slot(&self.tenant)
            }
        })*
    };
}

in_settings_slot!(SetTenantMaxAge, ContinueTenantRetention, TenantRetentionQuery);
