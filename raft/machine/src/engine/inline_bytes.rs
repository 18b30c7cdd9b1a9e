//! A short byte string that needs no allocation.
//!
//! Owns: its capacity check and its encoding, which is that of any other bytes.
//! Must not know: what the bytes mean.

use bytes::Bytes;
use messenger_proto::wire::{Field, WireError, read_delimited, write_delimited};
use prost::encoding::WireType;
use std::fmt;
use std::ops::Deref;

/// Up to `N` bytes.
#[derive(Clone)]
pub struct InlineBytes<const N: usize> {
    length: usize,
    bytes: [u8; N],
}

impl<const N: usize> InlineBytes<N> {
    /// Appends bytes. Returns false, and changes nothing, if they do not fit.
    #[must_use]
    #[inline]
    pub fn try_extend(&mut self, more: &[u8]) -> bool {
        let Some(free) = self.bytes.get_mut(self.length..self.length + more.len()) else { return false };
        free.copy_from_slice(more);
        self.length += more.len();
        true
    }
}

impl<const N: usize> Default for InlineBytes<N> {
    fn default() -> Self {
        Self { length: 0, bytes: [0; N] }
    }
}

impl<const N: usize> Deref for InlineBytes<N> {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes[..self.length]
    }
}

impl<const N: usize> PartialEq for InlineBytes<N> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<const N: usize> Eq for InlineBytes<N> {}

impl<const N: usize> fmt::Debug for InlineBytes<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:02x?}", &**self)
    }
}

impl<const N: usize> Field for InlineBytes<N> {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        if !self.is_empty() {
            write_delimited(tag, buf, |buf| buf.extend_from_slice(self));
        }
    }

    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let fits = slot.insert(Self::default()).try_extend(&read_delimited(wire_type, buf)?);
        if fits { Ok(()) } else { Err(WireError::Invalid("length")) }
    }

    fn missing() -> Option<Self> {
        Some(Self::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::wire::Wire;
    use proptest::prelude::*;

    messenger_proto::wire_struct! {
        struct ShortField { 1 => bytes: InlineBytes<8> }
    }

    messenger_proto::wire_struct! {
        struct UnboundedField { 1 => bytes: Bytes }
    }

    proptest! {
        #[test]
        fn bytes_round_trip_unless_they_exceed_the_capacity(bytes in proptest::collection::vec(any::<u8>(), 0..12)) {
            let encoded = UnboundedField { bytes: bytes.clone().into() }.to_wire();
            let decoded = ShortField::from_wire(&encoded).ok().map(|short| (short.bytes.to_vec(), short.to_wire()));
            prop_assert_eq!(decoded, (bytes.len() <= 8).then_some((bytes, encoded)));
        }
    }
}
