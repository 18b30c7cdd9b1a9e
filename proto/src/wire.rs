//! Protobuf encoding of everything that is stored or sent between nodes.
//!
//! Owns: the protobuf encoding (<https://protobuf.dev/programming-guides/encoding/>) of domain types, written with
//! prost's primitives so that a field can be a validated newtype rather than a bare string or integer.
//! Must not know: what any value means.
//! Invariants: encoding is deterministic (fields in tag order, no maps); a decoder skips unknown fields, so version
//! N reads what N+1 wrote as long as it adds fields only; decoding never panics and allocates at most the input's size.

pub mod added;
mod macros;
mod varint;

use crate::version::Version;
use bytes::{Buf, Bytes};
use prost::encoding::{self, DecodeContext, WireType};
use std::sync::Arc;
use varint::{put_varint, take_varint};

/// Why bytes are not a value of the expected type.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// The bytes are not well-formed protobuf.
    #[error("malformed protobuf: {0}")]
    Malformed(String),
    /// A field without a default is absent.
    #[error("field {0} is missing")]
    Missing(&'static str),
    /// A field is present but its value is outside its type.
    #[error("invalid {0}")]
    Invalid(&'static str),
}

impl From<prost::DecodeError> for WireError {
    fn from(error: prost::DecodeError) -> Self {
        Self::Malformed(error.to_string())
    }
}

/// A condition on the users in a value.
pub type UserTest<'a> = &'a dyn Fn(&crate::ids::UserId) -> bool;

/// A value with a protobuf message encoding.
pub trait Wire: Sized {
    /// Appends the message's fields to `buf`, without a length.
    fn encode_to(&self, buf: &mut Vec<u8>);
    /// Reads a message that takes up all of `bytes`.
    ///
    /// # Errors
    /// [`WireError`] when the bytes are malformed, a required field is absent or a value is out of range.
    fn decode_from(bytes: Bytes) -> Result<Self, WireError>;

    /// See [`Field::requires`].
    fn required_version(&self) -> Version {
        Version::FIRST
    }

    /// See [`Field::holds_user`].
    fn names_user(&self, _: UserTest<'_>) -> bool {
        false
    }

    /// The message as bytes.
    fn to_wire(&self) -> Vec<u8> {
        let mut buf = Vec::with_capacity(128);
        self.encode_to(&mut buf);
        buf
    }

    /// [`Wire::decode_from`] for borrowed bytes.
    ///
    /// # Errors
    /// As [`Wire::decode_from`].
    fn from_wire(bytes: &[u8]) -> Result<Self, WireError> {
        Self::decode_from(Bytes::copy_from_slice(bytes))
    }
}

/// A value that can stand as a field of a message.
pub trait Field: Sized {
    /// Appends the field, tag included; may append nothing for a default.
    fn write(&self, tag: u32, buf: &mut Vec<u8>);
    /// Reads one occurrence of the field.
    ///
    /// # Errors
    /// As [`Wire::decode_from`].
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError>;
    /// The value of an absent field, or `None` when the field is required.
    fn missing() -> Option<Self>;

    /// The highest version that a field, variant or code in this value requires.
    fn requires(&self) -> Version {
        Version::FIRST
    }

    /// Whether the value contains, at any depth, a user id that passes a test.
    fn holds_user(&self, _: UserTest<'_>) -> bool {
        false
    }
}

/// Writes `tag`, then the length of what `body` appends, then that.
pub fn write_delimited(tag: u32, buf: &mut Vec<u8>, body: impl FnOnce(&mut Vec<u8>)) {
    let at = begin_delimited(tag, buf);
    body(buf);
    end_delimited(at, buf);
}

/// Writes `tag` and a message with its length.
pub fn write_message(tag: u32, buf: &mut Vec<u8>, message: &impl Wire) {
    let at = begin_delimited(tag, buf);
    message.encode_to(buf);
    end_delimited(at, buf);
}

/// Writes `tag`, reserves one byte for the length, and returns the position of that byte.
fn begin_delimited(tag: u32, buf: &mut Vec<u8>) -> usize {
    put_varint(u64::from(tag << 3 | WireType::LengthDelimited as u32), buf);
    buf.push(0);
    buf.len() - 1
}

/// Writes the length of the content that follows `at`. The content is moved if its length needs more than one byte.
fn end_delimited(at: usize, buf: &mut Vec<u8>) {
    let end = buf.len();
    let mut length = end - at - 1;
    let more = encoding::encoded_len_varint(length as u64) - 1;
    if more > 0 {
        buf.resize(end + more, 0);
        buf.copy_within(at + 1..end, at + 1 + more);
    }
    for byte in &mut buf[at..at + more] {
        *byte = length as u8 | 0x80;
        length >>= 7;
    }
    buf[at + more] = length as u8;
}

/// Takes a length-delimited field's content off `buf`.
///
/// # Errors
/// [`WireError::Malformed`] when the wire type or the length does not fit.
pub fn read_delimited(wire_type: WireType, buf: &mut Bytes) -> Result<Bytes, WireError> {
    encoding::check_wire_type(WireType::LengthDelimited, wire_type)?;
    let length = take_varint(buf)?;
    match usize::try_from(length) {
        Ok(length) if length <= buf.remaining() => Ok(buf.split_to(length)),
        _ => Err(WireError::Malformed("length exceeds the buffer".into())),
    }
}

/// Reads the next tag, or `None` at the end.
///
/// # Errors
/// [`WireError::Malformed`].
pub fn read_key(buf: &mut Bytes) -> Result<Option<(u32, WireType)>, WireError> {
    let Some(first) = buf.first().copied() else { return Ok(None) };
    // Most tags are below 16, and take one byte with their type.
    if (8..0x80).contains(&first)
        && let Ok(wire_type) = WireType::try_from(u64::from(first & 7))
    {
        buf.advance(1);
        return Ok(Some((u32::from(first >> 3), wire_type)));
    }
    let (tag, wire_type) = encoding::decode_key(buf)?;
    Ok(Some((tag, wire_type)))
}

/// Skips a field this version does not know.
///
/// # Errors
/// [`WireError::Malformed`].
pub fn skip(tag: u32, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
    Ok(encoding::skip_field(wire_type, tag, buf, DecodeContext::default())?)
}

/// Writes a non-zero integer as a varint field.
pub fn write_varint(value: u64, tag: u32, buf: &mut Vec<u8>) {
    if value != 0 {
        put_varint(u64::from(tag << 3), buf);
        put_varint(value, buf);
    }
}

/// Reads a varint field.
///
/// # Errors
/// [`WireError::Malformed`].
pub fn read_varint(wire_type: WireType, buf: &mut Bytes) -> Result<u64, WireError> {
    encoding::check_wire_type(WireType::Varint, wire_type)?;
    take_varint(buf)
}

impl Field for u64 {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        write_varint(*self, tag, buf);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        *slot = Some(read_varint(wire_type, buf)?);
        Ok(())
    }
    fn missing() -> Option<Self> {
        Some(0)
    }
}

impl Field for u32 {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        write_varint(u64::from(*self), tag, buf);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let value = read_varint(wire_type, buf)?;
        *slot = Some(u32::try_from(value).map_err(|_| WireError::Invalid("u32"))?);
        Ok(())
    }
    fn missing() -> Option<Self> {
        Some(0)
    }
}

impl Field for bool {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        write_varint(u64::from(*self), tag, buf);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        *slot = Some(read_varint(wire_type, buf)? != 0);
        Ok(())
    }
    fn missing() -> Option<Self> {
        Some(false)
    }
}

impl Field for Bytes {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        if !self.is_empty() {
            write_delimited(tag, buf, |buf| buf.extend_from_slice(self));
        }
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        *slot = Some(read_delimited(wire_type, buf)?);
        Ok(())
    }
    fn missing() -> Option<Self> {
        Some(Bytes::new())
    }
}

impl Field for String {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        if !self.is_empty() {
            write_delimited(tag, buf, |buf| buf.extend_from_slice(self.as_bytes()));
        }
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let bytes = read_delimited(wire_type, buf)?;
        *slot = Some(String::from_utf8(bytes.to_vec()).map_err(|_| WireError::Invalid("UTF-8"))?);
        Ok(())
    }
    fn missing() -> Option<Self> {
        Some(String::new())
    }
}

impl Field for [u8; 16] {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        write_delimited(tag, buf, |buf| buf.extend_from_slice(self));
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let bytes = read_delimited(wire_type, buf)?;
        *slot = Some(<[u8; 16]>::try_from(&bytes[..]).map_err(|_| WireError::Invalid("16-byte value"))?);
        Ok(())
    }
    fn missing() -> Option<Self> {
        None
    }
}

/// Returns the value that was read for a field, or its default.
///
/// # Errors
/// [`WireError::Missing`] if the field has neither.
pub fn required<T: Field>(slot: Option<T>, name: &'static str) -> Result<T, WireError> {
    if let Some(value) = slot {
        return Ok(value);
    }
    T::missing().ok_or(WireError::Missing(name))
}

type Merge<'a> = &'a mut dyn FnMut(WireType, &mut Bytes) -> Result<(), WireError>;

/// Reads a message of one field. It is not generic, because hundreds of types use it.
fn read_wrapped(wire_type: WireType, buf: &mut Bytes, merge: Merge<'_>) -> Result<(), WireError> {
    let mut content = read_delimited(wire_type, buf)?;
    while let Some((tag, wire_type)) = read_key(&mut content)? {
        match tag {
            1 => merge(wire_type, &mut content)?,
            _ => skip(tag, wire_type, &mut content)?,
        }
    }
    Ok(())
}

/// Absent and present-with-default are told apart: a present value is wrapped in a message of one field.
impl<T: Field> Field for Option<T> {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        if let Some(value) = self {
            write_delimited(tag, buf, |buf| value.write(1, buf));
        }
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let mut inner = None;
        read_wrapped(wire_type, buf, &mut |wire_type, content| T::merge(&mut inner, wire_type, content))?;
        *slot = Some(Some(required(inner, "optional value")?));
        Ok(())
    }
    fn missing() -> Option<Self> {
        Some(None)
    }
    fn requires(&self) -> Version {
        if let Some(value) = self { value.requires() } else { Version::FIRST }
    }
    fn holds_user(&self, test: UserTest<'_>) -> bool {
        if let Some(value) = self { value.holds_user(test) } else { false }
    }
}

/// Each element is wrapped in a message of one field, so that default elements keep their place.
impl<T: Field> Field for Vec<T> {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        for value in self {
            write_delimited(tag, buf, |buf| value.write(1, buf));
        }
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let mut one: Option<Option<T>> = None;
        Option::<T>::merge(&mut one, wire_type, buf)?;
        if let Some(Some(value)) = one {
            slot.get_or_insert_with(Vec::new).push(value);
        }
        Ok(())
    }
    fn missing() -> Option<Self> {
        Some(Vec::new())
    }
    fn requires(&self) -> Version {
        self.iter().fold(Version::FIRST, |version, value| version.max(value.requires()))
    }
    fn holds_user(&self, test: UserTest<'_>) -> bool {
        self.iter().any(|value| value.holds_user(test))
    }
}

impl<T: Wire> Field for Box<T> {
    fn requires(&self) -> Version {
        self.required_version()
    }
    fn holds_user(&self, test: UserTest<'_>) -> bool {
        self.names_user(test)
    }
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        write_message(tag, buf, &**self);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        *slot = Some(Box::new(T::decode_from(read_delimited(wire_type, buf)?)?));
        Ok(())
    }
    fn missing() -> Option<Self> {
        None
    }
}

impl<T: Wire> Field for Arc<T> {
    fn requires(&self) -> Version {
        self.required_version()
    }
    fn holds_user(&self, test: UserTest<'_>) -> bool {
        self.names_user(test)
    }
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        write_message(tag, buf, &**self);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        *slot = Some(Self::decode_from(read_delimited(wire_type, buf)?)?);
        Ok(())
    }
    fn missing() -> Option<Self> {
        None
    }
}

/// Shared by many readers.
impl<T: Wire> Wire for Arc<T> {
    fn encode_to(&self, buf: &mut Vec<u8>) {
        T::encode_to(self, buf);
    }
    fn decode_from(bytes: Bytes) -> Result<Self, WireError> {
        T::decode_from(bytes).map(Self::new)
    }
    fn required_version(&self) -> Version {
        T::required_version(self)
    }
    fn names_user(&self, test: UserTest<'_>) -> bool {
        T::names_user(self, test)
    }
}

#[cfg(test)]
mod tests;
