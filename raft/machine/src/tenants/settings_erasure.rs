//! Erasure of a tenant's maximum age, custom emoji and reports.
//!
//! Owns: the size of a batch.
//! Must not know: why the tenant is erased.
//! Invariants: the command is sent to every shard, and can be repeated.

use super::max_age;
use super::rows::tenant_emoji::TenantEmojiKey;
use super::rows::tenant_emoji_image::TenantEmojiImageKey;
use crate::cluster::confirmation;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::Direction;
use crate::moderation::administration::emoji;
use crate::moderation::reports;
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::retention::RetentionProgress;
use messenger_proto::tenant_settings::EraseTenantSettings;

/// The maximum number of emoji, and of reports, that one command deletes.
const BATCH_MAX: usize = 128;

impl Rule for EraseTenantSettings {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        confirmation::require_confirmed(step)?;
        max_age::erase(step, &self.tenant)?;
        let range = emoji::of_tenant(&self.tenant);
        let found = rows::collect::<TenantEmojiKey>(&step.rows, &range, Direction::Forward, BATCH_MAX)?;
        for (key, _) in &found {
            step.delete(key);
            step.delete(&TenantEmojiImageKey { tenant: key.tenant.clone(), name: key.name.clone() });
        }
        let deleted_reports = reports::erase(step, &self.tenant, BATCH_MAX)?;
        let more = found.len() == BATCH_MAX || deleted_reports == BATCH_MAX;
        let body = ReplyBody::RetentionProgress(RetentionProgress { more });
        Ok(Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None })
    }
}
