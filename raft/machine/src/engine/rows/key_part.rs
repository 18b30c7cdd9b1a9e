//! The parts of which row keys consist.
//!
//! Owns: the bytes of each type of part, and the slots with which keys begin.
//! Must not know: which families there are.
//! Invariants: the bytes never change; they sort as the values do; a part has a fixed width or ends with a NUL that it cannot contain,
//! so that no key is a prefix of another.

use super::key::KeyWriter;
use crate::messages::rows::message_version::MessageVersionKey;
use messenger_proto::accounts::NameId;
use messenger_proto::app::AppId;
use messenger_proto::asset::AssetId;
use messenger_proto::channel::{ChannelVisibility, MemberPlace};
use messenger_proto::cold::SegmentId;
use messenger_proto::custom_emoji::EMOJI_REGISTRY;
use messenger_proto::delivery::{DeliveryId, DeliveryStatus};
use messenger_proto::export::TaskId;
use messenger_proto::ids::{
    ClientSeq, CommandId, DeviceId, KeyId, MessageId, Millis, ReportId, Seq, TenantId, ThreadId, UserId,
};
use messenger_proto::job::{JobId, JobKind, JobSubject, WebhooksSubject};
use messenger_proto::keys::KeyKind;
use messenger_proto::later::LaterId;
use messenger_proto::model::{ReceiptKind, Role};
use messenger_proto::people::Source;
use messenger_proto::preserved::VersionPosition;
use messenger_proto::private_data::DataName;
use messenger_proto::profile::NameWord;
use messenger_proto::slot::{SLOT_COUNT, Slot};
use messenger_proto::user_groups::GroupId;
use messenger_proto::webhook::WebhookId;

#[cfg(test)]
use crate::engine::tests::keys::{Dice, Sample};

pub(crate) use messenger_proto::tenant_settings::settings_slot;
pub(crate) use messenger_proto::webhook::registry_slot as registry;

/// Ends a name. It sorts before every character that a name can contain.
pub(super) const NUL: u8 = 0;

/// A type that can be a field of a key.
pub trait KeyPart: Sized {
    /// Appends the value.
    fn write(&self, key: &mut KeyWriter);
    /// Removes a value from the front of `rest`. Returns `None` if the bytes are not a valid value.
    fn read(rest: &mut &[u8]) -> Option<Self>;
}

impl<const N: usize> KeyPart for [u8; N] {
    fn write(&self, key: &mut KeyWriter) {
        key.bytes(self);
    }

    fn read(rest: &mut &[u8]) -> Option<Self> {
        rest.split_off(..N)?.try_into().ok()
    }
}

impl<A: KeyPart, B: KeyPart> KeyPart for (A, B) {
    fn write(&self, key: &mut KeyWriter) {
        key.part(&self.0).part(&self.1);
    }

    fn read(rest: &mut &[u8]) -> Option<Self> {
        Some((A::read(rest)?, B::read(rest)?))
    }
}

/// Parts that are stored as another part, with the conversions in both directions.
macro_rules! converted_parts {
    ($($part:ident as $stored:ty: |$value:ident| $to:expr, $from:expr;)*) => {$(
        impl KeyPart for $part {
            fn write(&self, key: &mut KeyWriter) {
                let $value = *self;
                <$stored>::write(&$to, key);
            }

            fn read(rest: &mut &[u8]) -> Option<Self> {
                let $value = <$stored>::read(rest)?;
                $from
            }
        }
    )*};
}

converted_parts! {
    u8 as [u8; 1]: |it| [it], Some(it[0]);
    u16 as [u8; 2]: |it| it.to_be_bytes(), Some(Self::from_be_bytes(it));
    u32 as u64: |it| it.into(), it.try_into().ok();
    u64 as [u8; 8]: |it| it.to_be_bytes(), Some(Self::from_be_bytes(it));
    u128 as [u8; 16]: |it| it.to_be_bytes(), Some(Self::from_be_bytes(it));
    bool as u8: |it| it.into(), (it <= 1).then_some(it == 1);
    Slot as u16: |it| it.get(), (it < SLOT_COUNT).then(|| Self::from_low_bits(it));
}

/// Structs that are stored as their fields, in the given order.
macro_rules! struct_parts {
    ($($part:ident { $($field:tt),* })*) => {$(
        #[allow(clippy::init_numbered_fields)] // one syntax for named and numbered fields
        impl KeyPart for $part {
            fn write(&self, key: &mut KeyWriter) {
                $(self.$field.write(key);)*
            }

            fn read(rest: &mut &[u8]) -> Option<Self> {
                Some(Self { $($field: KeyPart::read(rest)?),* })
            }
        }

        #[cfg(test)]
        #[allow(clippy::init_numbered_fields)]
        impl Sample for $part {
            fn sample(dice: &mut Dice) -> Self {
                Self { $($field: dice.sample()),* }
            }
        }
    )*};
}

struct_parts! {
    AppId { 0 } AssetId { 0 } ClientSeq { 0 } CommandId { 0 } DeliveryId { 0 } GroupId { 0 } JobId { 0 } KeyId { 0 } LaterId { 0 }
    MessageId { 0 } Millis { 0 } NameId { 0 } ReportId { 0 } Seq { 0 } TaskId { 0 } ThreadId { 0 } WebhookId { 0 }
    SegmentId { 0 }
    MemberPlace { role, joined, user }
    VersionPosition { message, written }
}

/// Enums that are stored as one byte.
macro_rules! coded_parts {
    ($($part:ident { $($code:literal => $variant:ident),* })*) => {$(
        converted_parts! {
            $part as u8: |it| match it { $(Self::$variant => $code),* }, match it { $($code => Some(Self::$variant),)* _ => None };
        }

        #[cfg(test)]
        impl Sample for $part {
            fn sample(dice: &mut Dice) -> Self {
                dice.pick(Self::ALL)
            }
        }
    )*};
}

coded_parts! {
    ChannelVisibility { 1 => Public, 2 => Private }
    DeliveryStatus { 0 => Pending, 1 => Retrying, 2 => Delivered, 3 => Dead, 4 => Missed }
    KeyKind { 1 => OneTime, 2 => PqOneTime }
    ReceiptKind { 1 => Delivered, 2 => Read }
    Role { 1 => Admin, 2 => Member }
    Source { 1 => Scim, 2 => Ldap, 3 => Saml }
}

/// Text that ends with a NUL, with its parser and the characters of its test values.
macro_rules! name_parts {
    ($($part:ident: $parse:expr, $alphabet:literal;)*) => {$(
        impl KeyPart for $part {
            fn write(&self, key: &mut KeyWriter) {
                key.bytes(self.as_str().as_bytes()).byte(NUL);
            }

            fn read(rest: &mut &[u8]) -> Option<Self> {
                read_name(rest).and_then($parse)
            }
        }

        #[cfg(test)]
        impl Sample for $part {
            fn sample(dice: &mut Dice) -> Self {
                dice.name($alphabet, $parse)
            }
        }
    )*};
}

name_parts! {
    DataName: Self::new, "-a~";
    DeviceId: |name| Self::new(name).ok(), "-a~";
    JobKind: |name| name.parse().ok(), "0_z";
    NameWord: Self::new, "\u{1}a\u{e9}\u{10ffff}";
    TenantId: |name| Self::new(name).ok(), "-a~";
    UserId: |name| Self::from_internal(name).ok(), "-a~";
}

fn read_name<'a>(rest: &mut &'a [u8]) -> Option<&'a str> {
    let end = rest.iter().position(|&byte| byte == NUL)?;
    std::str::from_utf8(&rest.split_off(..=end)?[..end]).ok()
}

impl KeyPart for JobSubject {
    fn write(&self, key: &mut KeyWriter) {
        match self {
            Self::Thread(of) => key.byte(1).part(&of.thread),
            Self::User(of) => key.byte(2).part(&of.user),
            Self::Asset(of) => key.byte(3).part(&of.asset),
            Self::Webhooks(_) => key.byte(4),
        };
    }

    fn read(rest: &mut &[u8]) -> Option<Self> {
        match u8::read(rest)? {
            1 => ThreadId::read(rest).map(Self::from),
            2 => UserId::read(rest).map(Self::from),
            3 => AssetId::read(rest).map(Self::from),
            4 => Some(Self::Webhooks(WebhooksSubject {})),
            _ => None,
        }
    }
}

impl KeyPart for MessageVersionKey {
    fn write(&self, key: &mut KeyWriter) {
        key.part(&self.thread).part(&self.seq).part(&self.number);
    }

    fn read(rest: &mut &[u8]) -> Option<Self> {
        Some(Self { thread: ThreadId::read(rest)?, seq: Seq::read(rest)?, number: u32::read(rest)? })
    }
}

/// A part that determines the slot of a row.
pub(crate) trait Slotted {
    fn row_slot(&self) -> Slot;
}

macro_rules! slotted {
    ($($part:ident: |$value:ident| $slot:expr;)*) => {$(
        impl Slotted for $part {
            fn row_slot(&self) -> Slot {
                let $value = self;
                $slot
            }
        }
    )*};
}

slotted! {
    AppId: |app| Slot::of(&app.0);
    AssetId: |asset| asset.slot();
    JobSubject: |subject| subject.slot();
    MessageId: |message| message.slot();
    MessageVersionKey: |version| Slot::of_thread(version.thread);
    NameId: |name| Slot::of(&name.0);
    ThreadId: |thread| Slot::of_thread(*thread);
    UserId: |user| Slot::of_user(user);
}

/// The prefix of a key that belongs to the slot of one of its parts.
pub(crate) fn slot(part: &impl Slotted) -> Slot {
    part.row_slot()
}

/// The prefix of the keys of custom emoji.
pub(crate) fn emoji_registry() -> (Slot, NameId) {
    (slot(&EMOJI_REGISTRY), EMOJI_REGISTRY)
}
