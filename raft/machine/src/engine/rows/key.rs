//! Encoding of row keys.
//!
//! Owns: the declaration of a key, from which its codec is derived, and ranges of keys.
//! Must not know: which families there are.
//! Invariants: byte order is the order of the parts; reading rejects bytes that writing cannot produce.

use super::key_part::{self, KeyPart, NUL};
use crate::engine::inline_bytes::InlineBytes;
use crate::engine::tables::TableError;
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{DeviceId, Seq, ThreadId, UserId};
use messenger_proto::private_data::DataName;
use messenger_proto::profile::NameWord;
use messenger_proto::slot::Slot;
use messenger_proto::wire::Wire;

/// Declares the key of a row family, and derives its codec.
///
/// `pub struct BanKey[0xd2, slot(thread)] => BanRow { thread: ThreadId, user: UserId }` is stored as the tag, the thread's slot, and
/// the fields in order. The optional call after the tag is to a function of [`key_part`]. `impl` declares an existing struct as a key.
macro_rules! row_key {
    ($(#[$meta:meta])* pub struct $name:ident $head:tt => $row:ty;) => {
        $(#[$meta])*
        #[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
        #[allow(missing_docs)] // the module describes its key
        pub struct $name;
        row_key!(impl $name $head => $row {});
    };
    ($(#[$meta:meta])* pub struct $name:ident $head:tt => $row:ty { $($(#[$doc:meta])* $field:ident: $part:ty),* $(,)? }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
        #[allow(missing_docs)] // the module describes its key
        pub struct $name { $($(#[$doc])* pub $field: $part),* }
        row_key!(impl $name $head => $row { $($field: $part),* });
    };
    (impl $name:ident[$tag:literal $(, $prefix:ident($($of:ident)?))?] => $row:ty { $($field:ident: $part:ty),* }) => {
        impl $crate::engine::rows::key::Key for $name {
            const TAG: u8 = $tag;
            const IS_OF_THREAD: bool = matches!(stringify!($($($of)?)?).as_bytes(), b"thread");
            type Row = $row;

            fn write(&self, _key: &mut $crate::engine::rows::key::KeyWriter) {
                $(_key.part(&$crate::engine::rows::key_part::$prefix($(&self.$of)?));)?
                $(_key.part(&self.$field);)*
            }

            fn read(_rest: &mut &[u8]) -> Option<Self> {
                $(let $prefix = $crate::engine::rows::key_part::KeyPart::read(_rest)?;)?
                let key = Self { $($field: <$part as $crate::engine::rows::key_part::KeyPart>::read(_rest)?),* };
                $(if $crate::engine::rows::key_part::$prefix($(&key.$of)?) != $prefix {
                    return None;
                })?
                Some(key)
            }
        }

        #[cfg(test)]
        impl $crate::engine::tests::keys::Sample for $name {
            const PREFIX: &'static str = stringify!($($prefix)?);
            const PARTS: &'static [&'static str] = &[$(stringify!($part)),*];

            fn sample(_dice: &mut $crate::engine::tests::keys::Dice) -> Self {
                Self { $($field: _dice.sample()),* }
            }
        }
    };
}
pub(crate) use row_key;

/// A typed key of one family of rows.
pub trait Key: Sized {
    /// The family's first byte.
    const TAG: u8;
    /// Whether the tag is followed by a thread's slot and id.
    const IS_OF_THREAD: bool = false;
    /// What the family's rows hold.
    type Row: Wire + Clone + PartialEq + Send + Sync + 'static;

    /// Appends the parts.
    fn write(&self, key: &mut KeyWriter);
    /// Takes the parts; `None` when they are not this family's.
    fn read(rest: &mut &[u8]) -> Option<Self>;

    /// The key's bytes.
    fn encode(&self) -> Vec<u8> {
        self.encode_inline().as_bytes().to_vec()
    }

    /// The key's bytes, without an allocation unless the key is unusually long.
    fn encode_inline(&self) -> KeyWriter {
        let mut key = KeyWriter::of::<Self>();
        self.write(&mut key);
        key
    }

    /// Reads a key that takes up all of `bytes`.
    ///
    /// # Errors
    /// [`TableError`] when the bytes are no key of this family.
    fn decode(bytes: &[u8]) -> Result<Self, TableError> {
        let mut rest = bytes;
        let tagged = u8::read(&mut rest) == Some(Self::TAG);
        match Self::read(&mut rest) {
            Some(value) if tagged && rest.is_empty() => Ok(value),
            _ => Err(TableError(format!("corrupt key of family {:02x}", Self::TAG))),
        }
    }
}

/// Builds keys and the prefixes that scans start from.
#[derive(Debug, Clone)]
pub struct KeyWriter {
    short: InlineBytes<128>,
    /// The whole key, once it exceeds `short`.
    long: Vec<u8>,
}

impl KeyWriter {
    /// The prefix of a family.
    #[must_use]
    pub fn of<K: Key>() -> Self {
        let mut key = Self { short: InlineBytes::default(), long: Vec::new() };
        key.byte(K::TAG);
        key
    }

    /// The bytes so far.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        if self.long.is_empty() { &self.short } else { &self.long }
    }

    pub(super) fn bytes(&mut self, bytes: &[u8]) -> &mut Self {
        if !self.long.is_empty() {
            self.long.extend_from_slice(bytes);
        } else if !self.short.try_extend(bytes) {
            self.long = [&self.short[..], bytes].concat();
        }
        self
    }

    /// Appends any part.
    pub fn part(&mut self, part: &impl KeyPart) -> &mut Self {
        part.write(self);
        self
    }

    /// Appends one byte.
    pub fn byte(&mut self, byte: u8) -> &mut Self {
        self.bytes(&[byte])
    }

    /// Appends the slot of the cluster's registries.
    pub fn registry(&mut self) -> &mut Self {
        self.part(&key_part::registry())
    }

    /// Appends a thread after its slot.
    pub fn thread(&mut self, thread: ThreadId) -> &mut Self {
        self.part(&Slot::of_thread(thread)).part(&thread)
    }

    /// Appends an asset after its slot.
    pub fn asset(&mut self, id: AssetId) -> &mut Self {
        self.part(&id.slot()).part(&id)
    }

    /// Appends a user after its slot.
    pub fn slotted_user(&mut self, user: &UserId) -> &mut Self {
        self.part(&Slot::of_user(user)).part(user)
    }

    /// Appends a user.
    pub fn user(&mut self, user: &UserId) -> &mut Self {
        self.part(user)
    }

    /// Appends the beginning of the ids of a tenant's users, for ranges.
    pub fn users_of(&mut self, tenant: &messenger_proto::ids::TenantId) -> &mut Self {
        self.bytes(tenant.user_prefix().as_bytes())
    }

    /// Appends a device.
    pub fn device(&mut self, device: &DeviceId) -> &mut Self {
        self.part(device)
    }

    /// Appends an event number.
    pub fn seq(&mut self, seq: Seq) -> &mut Self {
        self.part(&seq)
    }

    /// Appends the beginning of a word, for ranges.
    pub fn name_prefix(&mut self, beginning: &NameWord) -> &mut Self {
        self.bytes(beginning.as_str().as_bytes())
    }

    /// Appends the beginning of an entry's name, for ranges.
    pub fn data_prefix(&mut self, beginning: &DataName) -> &mut Self {
        self.bytes(beginning.as_str().as_bytes())
    }

    /// Every key that begins with what was written.
    #[must_use]
    pub fn range(&self) -> KeyRange {
        KeyRange { from: self.as_bytes().to_vec(), to: after_prefix(self.as_bytes().to_vec()) }
    }

    /// Every key that begins with what was written, followed by a number of `from..=to`.
    #[must_use]
    pub fn numbers(&self, from: Seq, to: Seq) -> KeyRange {
        let with = |number: Seq| self.clone().seq(number).as_bytes().to_vec();
        KeyRange { from: with(from), to: after_prefix(with(to)) }
    }
}

/// The keys of `from..to`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyRange {
    /// The first key.
    pub from: Vec<u8>,
    /// The end, exclusive.
    pub to: Vec<u8>,
}

impl KeyRange {
    /// The keys of the range that come after `key`.
    #[must_use]
    pub fn after<K: Key>(mut self, key: &K) -> Self {
        self.from = key.encode();
        self.from.push(NUL);
        self
    }
}

/// The lowest bytes above everything that begins with `prefix`.
pub(crate) fn after_prefix(mut prefix: Vec<u8>) -> Vec<u8> {
    // A tag is never ff, so there is always a byte to count up.
    while let Some(last) = prefix.pop() {
        if last < u8::MAX {
            prefix.push(last + 1);
            break;
        }
    }
    prefix
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Names with shared prefixes and the lowest and highest characters.
    pub(crate) fn user() -> impl Strategy<Value = UserId> {
        "[-az~]{1,3}|[A-Za-z0-9_~-]{64}".prop_map(|name| UserId::new(&name).unwrap())
    }

    pub(crate) fn device() -> impl Strategy<Value = DeviceId> {
        "[-az~]{1,3}|[A-Za-z0-9_~-]{64}".prop_map(|name| DeviceId::new(&name).unwrap())
    }

    /// Few threads, so that pairs often share one; ordered as their keys are.
    pub(crate) fn thread() -> impl Strategy<Value = ThreadId> {
        (0u8..3).prop_map(|byte| ThreadId([byte; 16]))
    }

    pub(crate) fn name_word() -> impl Strategy<Value = NameWord> {
        "[\u{1}a\u{e9}\u{10ffff}]{1,3}|[a-z]{64}".prop_map(|word| NameWord::new(&word).unwrap())
    }

    pub(crate) fn number() -> impl Strategy<Value = u64> {
        prop_oneof![0u64..3, Just(255), Just(256), Just(u64::MAX), any::<u64>()]
    }

    pub(crate) fn seq() -> impl Strategy<Value = Seq> {
        number().prop_map(Seq)
    }

    proptest! {
        #[test]
        fn a_key_of_any_length_keeps_its_parts(parts in proptest::collection::vec(proptest::collection::vec(any::<u8>(), 0..80), 0..6)) {
            let mut key = KeyWriter::of::<crate::engine::rows::shard::ShardKey>();
            for part in &parts {
                key.bytes(part);
            }
            prop_assert_eq!(&key.as_bytes()[1..], parts.concat());
        }
    }

    #[test]
    fn the_end_of_a_prefix_is_above_all_that_begins_with_it() {
        assert_eq!(after_prefix(vec![1, 2]), vec![1, 3]);
        assert_eq!(after_prefix(vec![1, 255, 255]), vec![2]);
    }
}
