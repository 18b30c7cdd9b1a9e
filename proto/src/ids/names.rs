//! The ids that applications choose: of users, tenants and devices.
//!
//! Owns: these newtypes, their bounds, and their text and byte forms.
//! Must not know: how a user's id includes the tenant; see [`super::tenant`].

use super::InvalidId;
use super::name_text::NameText;
use crate::feature::Feature;
use crate::version::Version;
use crate::wire::{Field, UserTest, WireError, read_delimited, write_delimited};
use bytes::Bytes;
use prost::encoding::WireType;
use std::fmt;
use std::str::FromStr;

/// Characters a user or device id may hold at most.
pub const NAME_MAX: usize = 64;

pub(super) fn is_name(text: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | b'~' | b'-');
    (1..=NAME_MAX).contains(&text.len()) && text.bytes().all(allowed) && !matches!(text, "." | ".." | "me")
}

macro_rules! name_id {
    ($(#[$meta:meta])* $name:ident, $kind:literal, $decode:ident $(, $method:item)*) => {
        $(#[$meta])*
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub(super) NameText);

        impl $name {
            /// Checks and wraps a text.
            ///
            /// # Errors
            /// [`InvalidId`] unless it is 1-64 of `A-Z a-z 0-9 _ . ~ -` and not `.`, `..` or `me`.
            pub fn new(text: &str) -> Result<Self, InvalidId> {
                if is_name(text) { Ok(Self(NameText::new(text))) } else { Err(InvalidId($kind)) }
            }
            /// The id's text.
            #[must_use]
            pub fn as_str(&self) -> &str {
                self.0.as_str()
            }
        }
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.as_str())
            }
        }
        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.as_str())
            }
        }
        impl FromStr for $name {
            type Err = InvalidId;
            fn from_str(text: &str) -> Result<Self, InvalidId> {
                Self::new(text)
            }
        }
        impl Field for $name {
            fn write(&self, tag: u32, buf: &mut Vec<u8>) {
                write_delimited(tag, buf, |buf| buf.extend_from_slice(self.0.as_bytes()));
            }
            fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
                let bytes = read_delimited(wire_type, buf)?;
                let text = std::str::from_utf8(&bytes).map_err(|_| WireError::Invalid($kind))?;
                *slot = Some(Self::$decode(text).map_err(|_| WireError::Invalid($kind))?);
                Ok(())
            }
            $($method)*
            fn missing() -> Option<Self> {
                None
            }
        }
    };
}

name_id!(
    /// A user's internal id, which includes the user's tenant, if any. [`Self::as_str`] and `Display` return that form. Clients
    /// receive [`Self::local`], and send a [`LocalUserId`].
    UserId, "user id", from_internal,
    fn requires(&self) -> Version {
        if self.is_plain() { Version::FIRST } else { Feature::Tenants.version() }
    },
    fn holds_user(&self, test: UserTest<'_>) -> bool {
        test(self)
    }
);
name_id!(
    /// A user's id as a client sends it. It names a user only within a tenant; see [`UserId::peer`].
    LocalUserId, "user id", new
);
name_id!(
    /// A customer of the application. Users, threads and files of different tenants never meet.
    TenantId, "tenant id", new,
    fn requires(&self) -> Version {
        Feature::Tenants.version()
    }
);
name_id!(
    /// One device of a user; unique within the user only.
    DeviceId, "device id", new
);
