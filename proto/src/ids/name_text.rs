//! Storage for the text of user and device ids.
//!
//! Every command, row and event contains such ids, so a short one is stored inline. It needs no allocation, and cloning it updates no
//! counter that threads share.
//!
//! Owns: the two representations.
//! Must not know: which texts are valid ids.
//! Invariants: a text has exactly one representation; values compare and hash as their texts do.

use std::cmp::Ordering;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// The longest inline text. It fits the ids of accounts and ULIDs, and makes the type 32 bytes long.
const INLINE_MAX: usize = 30;

/// An immutable text.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum NameText {
    /// The bytes after `length` are zero.
    Inline {
        length: u8,
        bytes: [u8; INLINE_MAX],
    },
    Shared(Arc<str>),
}

impl NameText {
    pub(super) fn new(text: &str) -> Self {
        let mut bytes = [0; INLINE_MAX];
        let Some(start) = bytes.get_mut(..text.len()) else { return Self::Shared(text.into()) };
        start.copy_from_slice(text.as_bytes());
        Self::Inline { length: text.len() as u8, bytes }
    }

    #[inline]
    pub(super) fn as_bytes(&self) -> &[u8] {
        match self {
            Self::Inline { length, bytes } => &bytes[..usize::from(*length)],
            Self::Shared(text) => text.as_bytes(),
        }
    }

    pub(super) fn as_str(&self) -> &str {
        match self {
            Self::Inline { .. } => std::str::from_utf8(self.as_bytes()).expect("the bytes were copied from a str"),
            Self::Shared(text) => text,
        }
    }
}

impl Ord for NameText {
    fn cmp(&self, other: &Self) -> Ordering {
        self.as_bytes().cmp(other.as_bytes())
    }
}

impl PartialOrd for NameText {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for NameText {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write(self.as_bytes());
        // No text contains this byte, so adjacent texts remain distinct.
        state.write_u8(0xff);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

    proptest! {
        #[test]
        fn both_representations_behave_as_their_text(a in "(a{28})?[ab]{0,4}", b in "(a{28})?[ab]{0,4}") {
            let (first, second) = (NameText::new(&a), NameText::new(&b));
            prop_assert_eq!(first.as_str(), &a);
            prop_assert_eq!((first.cmp(&second), first == second), (a.cmp(&b), a == b));
            let hasher = BuildHasherDefault::<DefaultHasher>::default();
            prop_assert_eq!(hasher.hash_one(&first) == hasher.hash_one(&second), a == b);
        }
    }

    #[test]
    fn an_optional_text_takes_32_bytes() {
        assert_eq!(size_of::<Option<NameText>>(), 32);
    }
}
