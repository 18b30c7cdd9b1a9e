//! Row of a tenant's custom emoji, without its image.
//!
//! Layout: `bc | slot BE16 | tenant NUL | name NUL`.
//! Owns: the row's key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::custom_emoji::CustomEmoji;
use messenger_proto::ids::TenantId;
use messenger_proto::private_data::DataName;

row_key! {
    pub struct TenantEmojiKey[0xbc, settings_slot(tenant)] => CustomEmoji { tenant: TenantId, name: DataName }
}
