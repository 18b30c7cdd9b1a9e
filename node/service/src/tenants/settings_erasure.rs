//! Erasure of a tenant's maximum age, custom emoji and reports.
//!
//! Owns: the pass over all shards.
//! Must not know: how they are stored.
//! Invariants: the erasure can be repeated.

use crate::cluster::bulk::BulkWork;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{ShardId, TenantId};
use messenger_proto::request::CommandHeader;
use messenger_proto::tenant_settings::EraseTenantSettings;
use messenger_router::Router;

/// Deletes a tenant's maximum age with its jobs, its custom emoji, and its reports.
///
/// # Errors
/// A shard's refusal.
pub async fn erase_settings(router: &Router, work: &BulkWork, tenant: &TenantId) -> Result<(), Refusal> {
    let mut shard = 0;
    // The count is read for each batch, so that the pass also visits shards that a split creates meanwhile.
    while shard < router.shard_count() {
        let (id, op) = (ShardId(shard), EraseTenantSettings { tenant: tenant.clone() });
        let reply = work.step(|deadline| router.run_on(id, CommandHeader::INTERNAL, op, deadline)).await?;
        shard += u32::from(!reply.body.more);
    }
    Ok(())
}
