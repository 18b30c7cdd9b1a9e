//! Caching policy of each row family.
//!
//! Owns: how the rules access a family, so that storage can decide what to keep in memory.
//! Must not know: how a cache works, or how large it is.
//! Invariants: a policy affects only speed; every policy is correct for every key.

use super::rows::dedupe::DedupeKey;
use super::rows::expiry::ExpiryKey;
use super::rows::key::Key;
use super::rows::shard::ShardKey;
use crate::integrations::rows::delivery_queue::DeliveryQueueKey;
use crate::integrations::rows::webhook_filters::WebhookFiltersKey;
use crate::messages::rows::client_seq::ClientSeqKey;
use crate::messages::rows::history::HistoryKey;
use crate::messages::rows::message::MessageKey;
use crate::messages::rows::message_id::MessageIdKey;
use crate::messages::rows::position::PositionKey;
use crate::messages::rows::watermark::WatermarkKey;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::MemberKey;
use prost::encoding::{WireType, decode_key, decode_varint};

/// How the rules access a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccessPattern {
    /// A row that was read is likely to be read again, whether or not it exists.
    Repeated,
    /// As [`Self::Repeated`], and the row is read with [`get_decoded`](super::tables::Tables::get_decoded).
    Decoded,
    /// The row is not looked up again after it is written.
    WriteOnly,
    /// The row is small, and is read soon after it is written.
    Recent,
    /// As [`Self::Repeated`], and the row's [`first_field`] is read soon after the row is written.
    RecentFirstField,
    /// The key is [`COMMAND_ID_TAG`] and a random id. It is looked up once, before it is written.
    CommandId,
}

/// The first byte of every key with [`AccessPattern::CommandId`].
pub const COMMAND_ID_TAG: u8 = DedupeKey::TAG;

impl AccessPattern {
    /// The pattern of a key's family.
    #[must_use]
    pub fn of(key: &[u8]) -> Self {
        match key.first().copied() {
            Some(MessageIdKey::TAG) => Self::Recent,
            Some(MessageKey::TAG) => Self::RecentFirstField,
            Some(COMMAND_ID_TAG) => Self::CommandId,
            Some(ExpiryKey::TAG | HistoryKey::TAG | ClientSeqKey::TAG) => Self::WriteOnly,
            Some(tag) if is_decoded(tag) => Self::Decoded,
            _ => Self::Repeated,
        }
    }
}

/// Whether a family has [`AccessPattern::Decoded`]. Sends and acknowledgements read these families.
pub(crate) const fn is_decoded(tag: u8) -> bool {
    matches!(tag, ShardKey::TAG | HeadKey::TAG | MemberKey::TAG | WatermarkKey::TAG | PositionKey::TAG)
        || matches!(tag, WebhookFiltersKey::TAG | DeliveryQueueKey::TAG)
}

/// The start of an encoded row, through the end of field 1. `None` unless the row starts with that field and the field is
/// length-delimited.
#[must_use]
pub fn first_field(row: &[u8]) -> Option<&[u8]> {
    let mut rest = row;
    if decode_key(&mut rest).ok()? != (1, WireType::LengthDelimited) {
        return None;
    }
    let length = usize::try_from(decode_varint(&mut rest).ok()?).ok()?;
    row.get(..(row.len() - rest.len()).checked_add(length)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn the_first_field_must_be_complete_and_come_first() {
        assert_eq!(first_field(&[0x0a, 2, 7, 7, 0x10, 1]), Some(&[0x0a, 2, 7, 7][..]));
        for row in [&[][..], &[0x0a], &[0x0a, 2, 7], &[0x08, 1], &[0x12, 0, 0x0a, 0]] {
            assert_eq!(first_field(row), None, "{row:?}");
        }
    }

    proptest! {
        #[test]
        fn the_first_field_of_any_bytes_is_a_prefix(rest in proptest::collection::vec(any::<u8>(), 0..200)) {
            let row = [&[0x0a], rest.as_slice()].concat();
            prop_assert!(first_field(&row).is_none_or(|field| row.starts_with(field)));
        }
    }
}
