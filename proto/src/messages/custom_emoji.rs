//! Custom emoji that admins upload.
//!
//! Owns: their names and limits, and the commands and queries.
//! Must not know: image formats, or who may change an emoji.
//! Invariants: all emoji of a tenant, and all those outside tenants, are in one slot, so one query lists them and one write
//! enforces their limit.

use crate::accounts::NameId;
use crate::ids::{Millis, TenantId};
use crate::private_data::DataName;
use crate::request::Routed;
use crate::slot::Slot;
use crate::tenant_settings::settings_slot;
use bytes::Bytes;

/// The maximum number of custom emoji in each tenant, and outside tenants.
pub const CUSTOM_EMOJI_MAX: usize = 500;
/// The maximum size of an image, in bytes.
pub const EMOJI_IMAGE_BYTES_MAX: usize = 128 * 1024;
/// The maximum width and height of an image, in pixels.
pub const EMOJI_SIDE_MAX: u32 = 512;
/// The key whose slot holds the custom emoji outside tenants.
pub const EMOJI_REGISTRY: NameId = NameId(*b"custom emoji\0\0\0\0");

/// Validates the name of a custom emoji: 2 to 32 characters from `a-z 0-9 _ -`.
#[must_use]
pub fn emoji_name(text: &str) -> Option<DataName> {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || matches!(byte, b'_' | b'-');
    DataName::new(text).filter(|_| (2..=32).contains(&text.len()) && text.bytes().all(is_allowed))
}

crate::wire_struct! {
    /// An image and its media type.
    pub struct EmojiImage { 1 => content_type: String, 2 => bytes: Bytes }
}

crate::wire_struct! {
    /// A custom emoji without its image.
    pub struct CustomEmoji {
        1 => name: DataName,
        2 => content_type: String,
        3 => size: u64,
        /// A hash of the image.
        4 => version: u64,
        5 => created_at: Millis,
    }
}

crate::wire_struct! {
    /// Adds or replaces an emoji, or deletes it if `image` is absent.
    pub struct SetCustomEmoji {
        1 => name: DataName,
        2 => image: Option<EmojiImage>,
        2660 [Tenants] => tenant: Option<TenantId>,
    }
}

crate::wire_struct! {
    /// Lists the custom emoji of a tenant, or those outside tenants.
    pub struct CustomEmojiQuery { 2660 [Tenants] => tenant: Option<TenantId> }
}

crate::wire_struct! {
    /// All custom emoji, sorted by name.
    pub struct CustomEmojiList { 1 => emoji: Vec<CustomEmoji> }
}

crate::wire_struct! {
    /// Reads the image of an emoji.
    pub struct EmojiImageQuery { 1 => name: DataName, 2660 [Tenants] => tenant: Option<TenantId> }
}

macro_rules! in_registry {
    ($($request:ty),*) => {
        $(impl Routed for $request {
            fn slot(&self) -> Slot {
                self.tenant.as_ref().map_or_else(|| Slot::of(&EMOJI_REGISTRY.0), settings_slot)
            }
        })*
    };
}

in_registry!(SetCustomEmoji, CustomEmojiQuery, EmojiImageQuery);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_short_lowercase_ascii() {
        for name in ["ok", "party_parrot", "a-1", &"x".repeat(32)] {
            assert!(emoji_name(name).is_some(), "{name}");
        }
        for name in ["", "x", "Party", "a.b", "..", "a~b", "a:b", "<b>", "größe", &"x".repeat(33)] {
            assert!(emoji_name(name).is_none(), "{name}");
        }
    }
}
