//! Data that a user's devices keep on the cluster for each other.
//!
//! Owns: names and values of entries, the command and the question about them, and how much there may be.
//! Must not know: what is in a value; devices encrypt it.

use crate::ids::{DeviceId, UserId};
use crate::wire::{Field, WireError};
use bytes::Bytes;
use prost::encoding::WireType;

/// Characters of a name.
pub const DATA_NAME_MAX: usize = 128;
/// Bytes of a value.
pub const DATA_VALUE_MAX: usize = 65_536;
/// Entries that one command changes.
pub const DATA_CHANGES_MAX: usize = 100;
/// Bytes of all names and values of a user.
pub const DATA_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// An answer has no more bytes than that, but for one entry.
pub const DATA_ANSWER_MAX: usize = 512 * 1024;

/// The prefix of the entries in which devices share the keys that their user trusts. A change of one causes a `changed` frame.
pub const TRUST_PREFIX: &str = "known.";

/// The reserved id of the device that receives messages for a user's backup. It has keys, but no token can name it.
pub const BACKUP_DEVICE: &str = "~backup-device";

impl DeviceId {
    /// Whether this is [`BACKUP_DEVICE`].
    #[must_use]
    pub fn is_backup(&self) -> bool {
        self.as_str() == BACKUP_DEVICE
    }
}

/// What an entry is called, or how its name begins: 1-128 of `A-Z a-z 0-9 _ . ~ -`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DataName(String);

impl DataName {
    /// Wraps a name; `None` if it is none.
    #[must_use]
    pub fn new(text: &str) -> Option<Self> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"_.~-".contains(&byte);
        ((1..=DATA_NAME_MAX).contains(&text.len()) && text.bytes().all(is_allowed)).then(|| Self(text.to_owned()))
    }

    /// The name.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Field for DataName {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        self.0.write(tag, buf);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let mut text = None;
        String::merge(&mut text, wire_type, buf)?;
        *slot = Some(Self::new(&text.unwrap_or_default()).ok_or(WireError::Invalid("entry name"))?);
        Ok(())
    }
    fn missing() -> Option<Self> {
        None
    }
}

crate::wire_struct! {
    /// An entry is this from now on; without a value it is deleted.
    pub struct DataChange { 1 => name: DataName, 2 => value: Option<Bytes> }
}

crate::wire_struct! {
    /// To a user's shard: changes all of these entries, or none.
    pub struct ChangeData {
        1 => user: UserId,
        2 => changes: Vec<DataChange>,
        /// Only if none of them is there.
        3 => only_new: bool,
    }
}

impl ChangeData {
    /// Bytes of all names and values.
    #[must_use]
    pub fn size(&self) -> usize {
        self.changes.iter().map(|change| change.name.0.len() + change.value.as_ref().map_or(0, Bytes::len)).sum()
    }
}

crate::wire_struct! {
    /// A user's entries whose names begin so, in order. Answer: [`DataAnswer`].
    pub struct DataQuery { 1 => user: UserId, 2 => prefix: Option<DataName>, 3 => after: Option<DataName>, 4 => limit: u32 }
}

crate::wire_struct! {
    /// An entry.
    pub struct DataEntry { 1 => name: DataName, 2 => value: Bytes }
}

crate::wire_struct! {
    /// See [`DataQuery`]; there may be more after the last one if `more` says so.
    pub struct DataAnswer { 1 => entries: Vec<DataEntry>, 2 => more: bool }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_plain() {
        for good in ["a", "history.01MA-x_~9", &"x".repeat(DATA_NAME_MAX)] {
            assert_eq!(DataName::new(good).unwrap().as_str(), good);
        }
        for bad in ["", "a/b", "a b", "\u{e9}", "a\0", &"x".repeat(DATA_NAME_MAX + 1)] {
            assert_eq!(DataName::new(bad), None, "{bad:?}");
        }
    }
}
