//! A tenant's limits and usage, and the list of tenants.
//!
//! Owns: what counts as usage, and finding the next tenant without reading the rows of the previous one.
//! Must not know: how the results of several shards are combined, or where a limit is enforced.
//! Invariants: usage is computed from rows that exist anyway, so it costs a send nothing. Each query reads a bounded number of rows.

use super::rows::tenant_quota::TenantQuotaKey;
use super::rows::tenant_thread::TenantThreadKey;
use super::rows::tenant_user::TenantUserKey;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::files::rows::asset_room::AssetRoomKey;
use crate::threads::rows::head::HeadKey;
use crate::users::rows::profile::ProfileKey;
use bytes::Bytes;
use messenger_proto::command::Command;
use messenger_proto::ids::{Millis, TenantId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::tenant_usage::{
    COUNTED_MAX, SetTenantQuota, TenantIds, TenantIdsQuery, TenantQuota, TenantQuotaQuery, TenantScan, TenantUsage,
    TenantUsagePart, TenantUsageQuery,
};

impl Rule for SetTenantQuota {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let key = TenantQuotaKey { tenant: self.tenant.clone() };
        if self.quota == TenantQuota::default() {
            step.delete(&key);
        } else {
            step.put(&key, &self.quota);
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for TenantQuotaQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<TenantQuota, Stop> {
        Ok(rows::get(tables, &TenantQuotaKey { tenant: self.tenant.clone() })?.unwrap_or_default())
    }
}

/// Some keys, and the encoded key that follows them.
type Page<K> = (Vec<K>, Option<Bytes>);

fn page<K: Key>(tables: &dyn Tables, mut range: KeyRange, from: &[u8], limit: usize) -> Result<Page<K>, TableError> {
    if (range.from.as_slice()..range.to.as_slice()).contains(&from) {
        range.from = from.to_vec();
    }
    let found = rows::collect::<K>(tables, &range, Direction::Forward, limit + 1)?;
    let next = found.get(limit).map(|(key, _)| Bytes::from(key.encode()));
    Ok((found.into_iter().take(limit).map(|(key, _)| key).collect(), next))
}

fn user_range(tenant: &TenantId) -> KeyRange {
    KeyWriter::of::<TenantUserKey>().users_of(tenant).range()
}

/// Up to `limit` of the tenant's users and backends.
pub(super) fn users(tables: &dyn Tables, scan: &TenantScan, limit: usize) -> Result<Page<TenantUserKey>, TableError> {
    page(tables, user_range(&scan.tenant), &scan.from, limit)
}

/// Up to `limit` of the tenant's threads.
pub(super) fn threads(
    tables: &dyn Tables,
    scan: &TenantScan,
    limit: usize,
) -> Result<Page<TenantThreadKey>, TableError> {
    page(tables, KeyWriter::of::<TenantThreadKey>().part(&scan.tenant).range(), &scan.from, limit)
}

impl Lookup for TenantUsageQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<TenantUsagePart, Stop> {
        let mut usage = TenantUsage::default();
        if self.scan.of_threads {
            let (keys, next) = threads(tables, &self.scan, COUNTED_MAX)?;
            for TenantThreadKey { thread, .. } in keys {
                if let Some(head) = rows::get(tables, &HeadKey { thread })?.filter(|head| head.deletion.is_none()) {
                    let skipped: u64 = head.skipped.iter().map(|range| range.numbers).sum();
                    let events = head.seq.0.saturating_sub(skipped);
                    usage.include(TenantUsage { threads: 1, events, ..TenantUsage::default() });
                }
            }
            return Ok(TenantUsagePart { usage, next });
        }
        let (keys, next) = users(tables, &self.scan, COUNTED_MAX)?;
        for TenantUserKey { user } in keys {
            let profile = rows::get(tables, &ProfileKey { user: user.clone() })?;
            let counts = !user.is_backend() && profile.is_some_and(|profile| !profile.deleted);
            let file_bytes = rows::get(tables, &AssetRoomKey { user })?.unwrap_or_default().bytes;
            usage.include(TenantUsage { users: u64::from(counts), file_bytes, ..TenantUsage::default() });
        }
        Ok(TenantUsagePart { usage, next })
    }
}

fn first<K: Key>(tables: &dyn Tables, range: &KeyRange) -> Result<Option<K>, TableError> {
    Ok(rows::collect::<K>(tables, range, Direction::Forward, 1)?.pop().map(|(key, _)| key))
}

/// The keys of a family from the point at which those that start with the tenant and its terminator end.
fn beyond<K: Key>(after: Option<&TenantId>) -> KeyRange {
    let mut range = KeyWriter::of::<K>().range();
    if let Some(tenant) = after {
        range.from = KeyWriter::of::<K>().part(tenant).range().to;
    }
    range
}

/// The lowest tenant after `after` that has a user.
///
/// The separator in a user's id sorts after digits, `-` and `.`, so the users of `a` follow those of `a-1`. The order of the keys
/// differs from that of the tenants only in this way, where one tenant's id is a prefix of another's.
fn next_with_users(tables: &dyn Tables, after: Option<&TenantId>) -> Result<Option<TenantId>, TableError> {
    let mut range = beyond::<TenantUserKey>(after);
    let found = loop {
        let Some(tenant) = first::<TenantUserKey>(tables, &range)?.and_then(|key| key.user.tenant()) else {
            return Ok(None);
        };
        if Some(&tenant) > after {
            break tenant;
        }
        range.from = user_range(&tenant).to;
    };
    let name = found.as_str();
    for (end, _) in name.bytes().enumerate().filter(|(_, byte)| *byte < b':') {
        if let Ok(shorter) = TenantId::new(&name[..end])
            && Some(&shorter) > after
            && rows::any(tables, &user_range(&shorter))?
        {
            return Ok(Some(shorter));
        }
    }
    Ok(Some(found))
}

impl Lookup for TenantIdsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<TenantIds, Stop> {
        let mut tenants: Vec<TenantId> = Vec::new();
        for _ in 0..=self.limit.clamp(1, PAGE_MAX) {
            let after = tenants.last().or(self.after.as_ref());
            let candidates = [
                next_with_users(tables, after)?,
                first::<TenantThreadKey>(tables, &beyond::<TenantThreadKey>(after))?.map(|key| key.tenant),
                first::<TenantQuotaKey>(tables, &beyond::<TenantQuotaKey>(after))?.map(|key| key.tenant),
            ];
            let Some(next) = candidates.into_iter().flatten().min() else { break };
            tenants.push(next);
        }
        Ok(TenantIds { tenants })
    }
}
