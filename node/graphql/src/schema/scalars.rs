//! Scalars and enums of the schema.
//!
//! Owns: their GraphQL form, and their conversion from and to the protocol's types.
//! Must not know: the objects that use them.

use async_graphql::{Enum, ID, InputValueError, InputValueResult, Scalar, ScalarType, Value};
use messenger_base::api::error::ApiError;
use messenger_base::api::time::{self, Rfc3339};
use messenger_proto::ephemeral;
use messenger_proto::ids::{ClientSeq, Millis};
use messenger_proto::model::{self, ContentType, ThreadKind};
use serde::{Deserialize, Deserializer};
use std::str::FromStr;

/// An id that is read from a JSON string.
#[derive(Debug)]
pub(super) struct Parsed<T>(pub(super) T);

impl<'de, T: FromStr> Deserialize<'de> for Parsed<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map(Self).map_err(|_| serde::de::Error::custom("not a valid id"))
    }
}

/// Parses the id in the argument `name`.
pub(super) fn parse_id<T: FromStr>(name: &'static str, id: &ID) -> Result<T, ApiError> {
    id.parse().map_err(|_| ApiError::field(name, "is not a valid id"))
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DateTime(pub(crate) Millis);

/// An RFC 3339 timestamp. The server writes UTC with milliseconds.
#[Scalar]
impl ScalarType for DateTime {
    fn parse(value: Value) -> InputValueResult<Self> {
        let at = if let Value::String(text) = &value { time::parse(text) } else { None };
        at.map(Self).ok_or_else(|| InputValueError::custom("must be an RFC 3339 timestamp"))
    }

    fn to_value(&self) -> Value {
        Value::String(Rfc3339(self.0).to_string())
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct BigInt(pub(crate) u64);

/// An integer from 0 to 2^53 - 1, written as a JSON number.
#[Scalar]
impl ScalarType for BigInt {
    fn parse(value: Value) -> InputValueResult<Self> {
        let number = if let Value::Number(number) = &value { number.as_u64() } else { None };
        let number = number.filter(|number| *number <= ClientSeq::MAX);
        number.map(Self).ok_or_else(|| InputValueError::custom("must be an integer from 0 to 2^53 - 1"))
    }

    fn to_value(&self) -> Value {
        Value::Number(self.0.into())
    }
}

/// Declares an enum that mirrors one of the protocol.
macro_rules! mirror {
    ($(#[$meta:meta])* $name:ident = $source:ty { $($(#[$doc:meta])* $variant:ident = $of:ident,)* }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Enum)]
        pub(crate) enum $name { $($(#[$doc])* $variant,)* }

        impl From<$source> for $name {
            fn from(source: $source) -> Self {
                match source { $(<$source>::$of => Self::$variant,)* }
            }
        }

        impl From<$name> for $source {
            fn from(value: $name) -> Self {
                match value { $($name::$variant => Self::$of,)* }
            }
        }
    };
}

mirror! {
    /// Whether a conversation is between two users, is a group, or is a channel.
    ConversationType = ThreadKind { Direct = OneToOne, Group = Group, Channel = Channel, }
}

mirror! {
    /// Whether every user can find and join a channel.
    ChannelVisibility = messenger_proto::channel::ChannelVisibility { Public = Public, Private = Private, }
}

mirror! {
    /// Who can read a conversation's messages. It is set at creation and never changes.
    Encryption = model::Encryption {
        /// Only the participants' devices. Messages have `ciphertext`.
        #[graphql(name = "E2E")]
        E2e = E2e,
        /// The server as well, which can search them. Messages have `content`.
        Server = Server,
    }
}

mirror! {
    /// The kind of content in a message, as declared by its sender.
    MessageType = ContentType { Text = Text, Image = ImageRef, Video = VideoRef, Audio = AudioRef, File = FileRef, System = System, }
}

mirror! {
    /// Whether a user is connected and active.
    PresenceStatus = ephemeral::PresenceStatus { Online = Online, Away = Away, Offline = Offline, }
}

/// How far a message has reached all of its recipients.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Enum)]
pub(crate) enum DeliveryStatus {
    Sent,
    Delivered,
    Read,
}
