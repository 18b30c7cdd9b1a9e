//! Use cases of a tenant's limits and usage, and the list of tenants.
//!
//! Owns: adding up the shards' counts, and enforcing the storage quota.
//! Must not know: what counts as usage, or who may change a limit.
//! Invariants: an upload outside tenants sends no query, and one in a tenant without a quota sends one.

use crate::actor::Actor;
use bytes::Bytes;
use futures_util::future::{try_join, try_join_all};
use messenger_proto::asset::ASSET_BYTES_MIN;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{ShardId, TenantId};
use messenger_proto::tenant_usage::{
    SetTenantQuota, TenantIdsQuery, TenantQuota, TenantQuotaQuery, TenantScan, TenantUsage, TenantUsagePart,
    TenantUsageQuery,
};
use messenger_storage::media::Media;
use std::collections::BTreeSet;
use tokio::time::Instant;

/// The tenant of a request.
///
/// # Errors
/// [`ErrorCode::Forbidden`] outside tenants.
pub fn tenant_of(actor: Actor<'_>) -> Result<TenantId, Refusal> {
    let detail = "This operation applies to a tenant. Name one in the Messenger-Tenant header.";
    actor.identity.user.tenant().ok_or_else(|| Refusal::new(ErrorCode::Forbidden, detail))
}

/// Returns the limits of the actor's tenant.
///
/// # Errors
/// As [`tenant_of`]; the shard's refusal.
pub async fn quota(actor: Actor<'_>) -> Result<TenantQuota, Refusal> {
    actor.ask(TenantQuotaQuery { tenant: tenant_of(actor)? }).await
}

/// Replaces the limits of the actor's tenant.
///
/// # Errors
/// As [`tenant_of`]; the shard's refusal.
pub async fn set_quota(actor: Actor<'_>, quota: TenantQuota) -> Result<(), Refusal> {
    actor.do_once(SetTenantQuota { tenant: tenant_of(actor)?, quota }).await.map(drop)
}

/// Adds the rest of a shard's usage to its first part.
async fn complete(
    actor: Actor<'_>,
    scan: &TenantScan,
    (shard, first): (ShardId, Result<TenantUsagePart, Refusal>),
) -> Result<TenantUsage, Refusal> {
    let TenantUsagePart { mut usage, mut next } = first?;
    while let Some(from) = next {
        let query = TenantUsageQuery { scan: TenantScan { from, ..scan.clone() } };
        let part = actor.router.ask_on(shard, query, actor.deadline).await?;
        usage.include(part.usage);
        next = part.next;
    }
    Ok(usage)
}

/// The usage of a tenant's threads, or of its users.
async fn count(actor: Actor<'_>, tenant: TenantId, of_threads: bool) -> Result<TenantUsage, Refusal> {
    let query = TenantUsageQuery { scan: TenantScan { tenant, of_threads, from: Bytes::new() } };
    let firsts = actor.router.ask_all(&query, actor.deadline).await;
    let rests: Vec<_> = firsts.into_iter().map(|first| complete(actor, &query.scan, first)).collect();
    let parts = try_join_all(rests).await?;
    // After a split, the later parts would omit the rows that have moved.
    if parts.len() != actor.router.shard_count() as usize {
        return Err(Refusal::wrong_shard());
    }
    let mut usage = TenantUsage::default();
    for part in parts {
        usage.include(part);
    }
    Ok(usage)
}

/// Returns the usage of the actor's tenant.
///
/// # Errors
/// As [`tenant_of`]; a shard's refusal.
pub async fn total(actor: Actor<'_>) -> Result<TenantUsage, Refusal> {
    let tenant = tenant_of(actor)?;
    let (mut usage, of_threads) = try_join(count(actor, tenant.clone(), false), count(actor, tenant, true)).await?;
    usage.include(of_threads);
    Ok(usage)
}

/// Returns a page of the tenants that store anything, and the id after which the next page starts.
///
/// # Errors
/// A shard's refusal.
pub async fn list(
    actor: Actor<'_>,
    after: Option<TenantId>,
    limit: u32,
) -> Result<(Vec<TenantId>, Option<TenantId>), Refusal> {
    actor.require(Feature::Tenants)?;
    let (query, mut found) = (TenantIdsQuery { after, limit }, BTreeSet::new());
    for (_, answer) in actor.router.ask_all(&query, actor.deadline).await {
        found.extend(answer?.tenants);
    }
    let has_more = found.len() > limit as usize;
    let tenants: Vec<TenantId> = found.into_iter().take(limit as usize).collect();
    let next = tenants.last().filter(|_| has_more).cloned();
    Ok((tenants, next))
}

/// Rejects an upload of `size` bytes that would exceed the storage quota of the actor's tenant.
pub(crate) async fn check_storage(actor: Actor<'_>, media: &Media, size: u64) -> Result<(), Refusal> {
    let Some(tenant) = actor.identity.user.tenant() else { return Ok(()) };
    let Some(most) = quota(actor).await?.storage_bytes else { return Ok(()) };
    let (size, began) = (size.max(ASSET_BYTES_MIN), Instant::now());
    let fits = if let Some(fits) = media.tenant_bytes().admit(&tenant, size, most, began) {
        fits
    } else {
        let measured = count(actor, tenant.clone(), false).await?.file_bytes;
        media.tenant_bytes().admit_measured(&tenant, (size, most), (measured, began), Instant::now())
    };
    if fits {
        Ok(())
    } else {
        Err(Refusal::new(ErrorCode::QuotaExceeded, "The file would exceed the tenant's storage quota."))
    }
}
