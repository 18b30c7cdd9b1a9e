//! Custom emoji.
//!
//! Owns: adding, replacing, deleting and reading them, and their limits.
//! Must not know: image formats.
//! Invariants: an emoji and its image are written and deleted together. Each tenant has a separate set and limit.

use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::moderation::rows::custom_emoji::CustomEmojiKey;
use crate::moderation::rows::emoji_image::EmojiImageKey;
use crate::tenants::rows::tenant_emoji::TenantEmojiKey;
use crate::tenants::rows::tenant_emoji_image::TenantEmojiImageKey;
use messenger_proto::command::Command;
use messenger_proto::custom_emoji::{
    CUSTOM_EMOJI_MAX, CustomEmoji, CustomEmojiList, CustomEmojiQuery, EMOJI_IMAGE_BYTES_MAX, EmojiImage,
    EmojiImageQuery, SetCustomEmoji,
};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, TenantId};
use messenger_proto::tenant_settings::settings_slot;
use xxhash_rust::xxh3::xxh3_64;

/// The rows of a tenant's emoji, without their images.
pub(crate) fn of_tenant(tenant: &TenantId) -> KeyRange {
    KeyWriter::of::<TenantEmojiKey>().part(&settings_slot(tenant)).part(tenant).range()
}

fn in_range<K: Key<Row = CustomEmoji>>(tables: &dyn Tables, range: &KeyRange) -> Result<Vec<CustomEmoji>, TableError> {
    let found = rows::collect::<K>(tables, range, Direction::Forward, CUSTOM_EMOJI_MAX)?;
    Ok(found.into_iter().map(|(_, emoji)| emoji).collect())
}

fn all(tables: &dyn Tables, tenant: Option<&TenantId>) -> Result<Vec<CustomEmoji>, TableError> {
    match tenant {
        Some(tenant) => in_range::<TenantEmojiKey>(tables, &of_tenant(tenant)),
        None => in_range::<CustomEmojiKey>(tables, &KeyWriter::of::<CustomEmojiKey>().range()),
    }
}

fn set(
    step: &mut Step<'_>,
    op: &SetCustomEmoji,
    key: &impl Key<Row = CustomEmoji>,
    image_key: &impl Key<Row = EmojiImage>,
) -> Result<Outcome, Stop> {
    let Some(image) = &op.image else {
        step.delete(key);
        step.delete(image_key);
        return Ok(Outcome::done(None));
    };
    if image.bytes.len() > EMOJI_IMAGE_BYTES_MAX {
        return refuse_field("image", "must be at most 128 KiB");
    }
    if step.get(key)?.is_none() && all(&step.rows, op.tenant.as_ref())?.len() >= CUSTOM_EMOJI_MAX {
        let owner = if op.tenant.is_some() { "tenant" } else { "cluster" };
        return refuse(ErrorCode::QuotaExceeded, &format!("a {owner} can have up to 500 custom emoji"));
    }
    let emoji = CustomEmoji {
        name: op.name.clone(),
        content_type: image.content_type.clone(),
        size: image.bytes.len() as u64,
        version: xxh3_64(&image.bytes),
        created_at: step.now,
    };
    step.put(key, &emoji);
    step.put(image_key, image);
    Ok(Outcome::done(None))
}

impl Rule for SetCustomEmoji {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let name = self.name.clone();
        match self.tenant.clone() {
            Some(tenant) => {
                let key = TenantEmojiKey { tenant: tenant.clone(), name: name.clone() };
                set(step, self, &key, &TenantEmojiImageKey { tenant, name })
            }
            None => set(step, self, &CustomEmojiKey { name: name.clone() }, &EmojiImageKey { name }),
        }
    }
}

impl Lookup for CustomEmojiQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<CustomEmojiList, Stop> {
        Ok(CustomEmojiList { emoji: all(tables, self.tenant.as_ref())? })
    }
}

impl Lookup for EmojiImageQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<EmojiImage, Stop> {
        let name = self.name.clone();
        let image = match self.tenant.clone() {
            Some(tenant) => rows::get(tables, &TenantEmojiImageKey { tenant, name })?,
            None => rows::get(tables, &EmojiImageKey { name })?,
        };
        image.map_or_else(|| refuse(ErrorCode::NotFound, "there is no such emoji"), Ok)
    }
}
