//! Row of the image of a tenant's custom emoji.
//!
//! Layout: `bd | slot BE16 | tenant NUL | name NUL`.
//! Owns: the row's key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::custom_emoji::EmojiImage;
use messenger_proto::ids::TenantId;
use messenger_proto::private_data::DataName;

row_key! {
    pub struct TenantEmojiImageKey[0xbd, settings_slot(tenant)] => EmojiImage { tenant: TenantId, name: DataName }
}
