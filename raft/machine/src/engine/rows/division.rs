//! The ways in which a row family is divided when its shard splits.
//!
//! Owns: finding the slot of a row, for each way that `families.rs` can name.
//! Must not know: where a shard splits, or how rows are copied.
//! Invariants: a row's slot never changes, and is the slot by which the requests that read the row are routed.

use super::job::JobKey;
use super::key::Key;
use crate::engine::tables::TableError;
use crate::integrations::rows::delivery::DeliveryKey;
use crate::integrations::rows::delivery_due::DeliveryDueKey;
use crate::messages::rows::due::DueKey;
use crate::moderation::rows::report::ReportKey;
use crate::search::rows::name_word::NameWordKey;
use bytes::Bytes;
use messenger_proto::slot::{SLOT_COUNT, Slot};

/// How the rows of a family are divided.
#[derive(Clone, Copy)]
pub(crate) enum Division {
    /// By the slot that follows the tag.
    Prefix,
    /// By a slot that the function derives from the key or from an immutable part of the value.
    Derived(fn(&[u8], &[u8]) -> Result<Slot, TableError>),
    /// Both halves get every row.
    Copied,
    /// Both halves get every row, and [`crate::cluster::split::settle_half`] corrects it.
    Corrected,
}

impl Division {
    /// The slot of a row, or `None` if both halves get it.
    pub(crate) fn slot_of(self, key: &[u8], value: &[u8]) -> Result<Option<Slot>, TableError> {
        match (self, key) {
            (Self::Prefix, &[_, high, low, ..]) if u16::from_be_bytes([high, low]) < SLOT_COUNT => {
                Ok(Some(Slot::from_low_bits(u16::from_be_bytes([high, low]))))
            }
            (Self::Prefix, _) => Err(TableError("a key has no slot after its tag".into())),
            (Self::Derived(slot), _) => slot(key, value).map(Some),
            (Self::Copied | Self::Corrected, _) => Ok(None),
        }
    }
}

pub(crate) fn due_thread(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_thread(DueKey::decode(key)?.thread))
}

pub(crate) fn cold_reference(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_thread(super::cold_reference::ColdReferenceKey::decode(key)?.thread))
}

pub(crate) fn cold_count(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(super::cold_count::ColdCountKey::decode(key)?.slot)
}

pub(crate) fn tenant_quota(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(messenger_proto::tenant_usage::limits_slot(&super::tenant_quota::TenantQuotaKey::decode(key)?.tenant))
}

pub(crate) fn job_id(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(JobKey::decode(key)?.id.slot())
}

pub(crate) fn reporter(_: &[u8], value: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_user(&super::decode::<ReportKey>(Bytes::copy_from_slice(value))?.reporter))
}

pub(crate) fn named_user(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_user(&NameWordKey::decode(key)?.user))
}

pub(crate) fn listed_user(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_user(&crate::search::rows::directory_name::DirectoryNameKey::decode(key)?.user))
}

pub(crate) fn tenant_named_user(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_user(&super::tenant_name_word::TenantNameWordKey::decode(key)?.user))
}

pub(crate) fn tenant_listed_user(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_user(&super::tenant_directory_name::TenantDirectoryNameKey::decode(key)?.user))
}

pub(crate) fn tenant_channel(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_thread(super::tenant_channel_name::TenantChannelNameKey::decode(key)?.thread))
}

pub(crate) fn scim_user(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_user(&super::scim_name::ScimNameKey::decode(key)?.user))
}

pub(crate) fn named_channel(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_thread(crate::channels::rows::channel_name::ChannelNameKey::decode(key)?.thread))
}

pub(crate) fn tenant_thread(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_thread(super::tenant_thread::TenantThreadKey::decode(key)?.thread))
}

pub(crate) fn tenant_user(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(Slot::of_user(&super::tenant_user::TenantUserKey::decode(key)?.user))
}

pub(crate) fn delivery_id(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(DeliveryKey::decode(key)?.id.slot())
}

pub(crate) fn retry_id(key: &[u8], _: &[u8]) -> Result<Slot, TableError> {
    Ok(DeliveryDueKey::decode(key)?.id.slot())
}

pub(crate) fn feed_event(_: &[u8], value: &[u8]) -> Result<Slot, TableError> {
    let row = super::decode::<super::feed_event::FeedEventKey>(Bytes::copy_from_slice(value))?;
    Ok(messenger_proto::ids::MessageId(row.event.id.0).slot())
}
