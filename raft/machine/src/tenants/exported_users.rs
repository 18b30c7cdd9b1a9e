//! The list of a tenant's users, for its export.
//!
//! Owns: one shard's page of that list.
//! Must not know: how the pages of several shards are merged.
//! Invariants: only a backend receives any user, and only those of its own tenant.

use super::rows::tenant_user::TenantUserKey;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{Direction, Tables};
use crate::moderation::suspension;
use crate::users::profiles;
use messenger_proto::backend::{ExportedUser, ExportedUsers, ExportedUsersQuery};
use messenger_proto::ids::Millis;
use messenger_proto::limits::PAGE_MAX;

impl Lookup for ExportedUsersQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<ExportedUsers, Stop> {
        let Some(tenant) = self.viewer.tenant().filter(|_| self.viewer.is_backend()) else {
            return Ok(ExportedUsers::default());
        };
        let mut range = KeyWriter::of::<TenantUserKey>().users_of(&tenant).range();
        if let Some(user) = self.after.clone().filter(|user| user.is_in(Some(&tenant))) {
            range = range.after(&TenantUserKey { user });
        }
        let limit = self.limit.clamp(1, PAGE_MAX) as usize;
        let found = rows::collect::<TenantUserKey>(tables, &range, Direction::Forward, limit)?;
        let next = found.last().filter(|_| found.len() == limit).map(|(key, _)| key.user.clone());
        let mut users = Vec::new();
        for (TenantUserKey { user }, _) in found.into_iter().filter(|(key, _)| !key.user.is_backend()) {
            let mut profile = profiles::of(tables, &user)?.unwrap_or_default();
            profile.expire_status(now);
            let is_banned = suspension::of(tables, &user)?.is_locked();
            users.push(ExportedUser { user, profile: Box::new(profile), is_banned });
        }
        Ok(ExportedUsers { users, next })
    }
}
