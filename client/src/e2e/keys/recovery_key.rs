//! Recovery key of a user's backup.
//!
//! Owns: how it is written and read by people, and what is encrypted with it.
//! Must not know: where anything lies.
//! Invariants: a mistyped key is noticed; an entry opens only under the name that it was sealed for.

use bytes::Bytes;
use chacha20poly1305::aead::{Aead, KeyInit, Payload};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use sha2::{Digest, Sha256};
use std::fmt;
use std::str::FromStr;

const NONCE: usize = 24;
/// Those of Crockford's base32: no letter looks like a digit.
const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
/// Digits that stand for the secret.
const SECRET_DIGITS: usize = 24;
/// Digits by which a mistyped key is noticed.
const CHECK_DIGITS: usize = 4;
const GROUP: usize = 4;
const SECRET_MASK: u128 = (1 << (5 * SECRET_DIGITS)) - 1;

/// The 120-bit secret that decrypts a user's backup. `Display` and `FromStr` use seven groups of four characters, of
/// which the last is a checksum.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct RecoveryKey(u128);

impl fmt::Debug for RecoveryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecoveryKey(..)")
    }
}

/// The error for text that is not a recovery key or contains a typing error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("invalid recovery key: expected seven groups of four letters and digits")]
pub struct InvalidRecoveryKey;

fn digits(number: u128, count: usize) -> impl Iterator<Item = u8> {
    (0..count).rev().map(move |place| DIGITS[(number >> (5 * place)) as usize & 31])
}

impl RecoveryKey {
    /// Generates a new key.
    #[must_use]
    pub fn random() -> Self {
        Self(rand::random::<u128>() & SECRET_MASK)
    }

    fn hash(self, label: &str) -> [u8; 32] {
        Sha256::new()
            .chain_update("messenger backup\0")
            .chain_update(label)
            .chain_update(self.0.to_be_bytes())
            .finalize()
            .into()
    }

    fn check(self) -> u128 {
        let [a, b, c, ..] = self.hash("check");
        u128::from(u32::from_be_bytes([0, a, b, c]) >> 4)
    }

    pub(crate) fn to_bytes(self) -> Bytes {
        Bytes::copy_from_slice(&self.0.to_be_bytes())
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        bytes.try_into().ok().map(|bytes| Self(u128::from_be_bytes(bytes) & SECRET_MASK))
    }

    fn cipher(self) -> XChaCha20Poly1305 {
        XChaCha20Poly1305::new(&self.hash("key").into())
    }

    /// What is kept under a name.
    pub(crate) fn seal(self, name: &str, value: &[u8]) -> Bytes {
        let nonce: [u8; NONCE] = rand::random();
        let payload = Payload { msg: value, aad: name.as_bytes() };
        let sealed = self.cipher().encrypt(&XNonce::from(nonce), payload).expect("it is far below the cipher's bound");
        [&nonce[..], &sealed].concat().into()
    }

    /// What was sealed, if it was with this key and for this name.
    pub(crate) fn open(self, name: &str, sealed: &[u8]) -> Option<Bytes> {
        let (nonce, body) = sealed.split_first_chunk::<NONCE>()?;
        let payload = Payload { msg: body, aad: name.as_bytes() };
        self.cipher().decrypt(&XNonce::from(*nonce), payload).ok().map(Bytes::from)
    }
}

impl fmt::Display for RecoveryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let all: Vec<u8> = digits(self.0, SECRET_DIGITS).chain(digits(self.check(), CHECK_DIGITS)).collect();
        let groups: Vec<_> = all.chunks(GROUP).map(|group| String::from_utf8_lossy(group)).collect();
        f.write_str(&groups.join("-"))
    }
}

impl FromStr for RecoveryKey {
    type Err = InvalidRecoveryKey;

    fn from_str(text: &str) -> Result<Self, InvalidRecoveryKey> {
        let typed = text.chars().filter(|char| !char.is_whitespace() && !matches!(char, '-' | '\u{2010}'..='\u{2015}'));
        let digit = |char: char| {
            let char = match char.to_ascii_uppercase() {
                'O' => '0',
                'I' | 'L' => '1',
                char => char,
            };
            DIGITS.iter().position(|digit| char::from(*digit) == char)
        };
        let typed: Vec<usize> = typed.map(digit).collect::<Option<_>>().ok_or(InvalidRecoveryKey)?;
        let number = |digits: &[usize]| digits.iter().fold(0, |number, digit| number << 5 | *digit as u128);
        let (secret, check) = typed.split_at_checked(SECRET_DIGITS).ok_or(InvalidRecoveryKey)?;
        let key = Self(number(secret));
        if check.len() == CHECK_DIGITS && number(check) == key.check() { Ok(key) } else { Err(InvalidRecoveryKey) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn the_form_is_pinned() {
        let key = RecoveryKey(0x0123_4567_89ab_cdef_0123_4567_89ab_cdef & SECRET_MASK);
        assert_eq!(key.to_string().len(), 34);
        let typed = key.to_string().to_lowercase().replace('-', " ").replace('0', "o").replace('1', "l");
        assert_eq!(format!(" {typed}\n").parse(), Ok(key));
        assert_eq!(format!("{key:?}"), "RecoveryKey(..)");
    }

    proptest! {
        #[test]
        fn a_mistyped_key_is_noticed(place in 0_usize..28, by in 1_usize..32) {
            let key = RecoveryKey::random();
            let mut typed: Vec<u8> = key.to_string().replace('-', "").into_bytes();
            prop_assert_eq!(String::from_utf8(typed.clone()).unwrap().parse(), Ok(key));
            let digit = DIGITS.iter().position(|digit| *digit == typed[place]).unwrap();
            typed[place] = DIGITS[(digit + by) % 32];
            // One in a million is not.
            let other: Result<RecoveryKey, _> = String::from_utf8(typed).unwrap().parse();
            prop_assert!(other != Ok(key));
        }

        #[test]
        fn no_text_upsets_the_reader(text in ".{0,40}") {
            let _ = text.parse::<RecoveryKey>();
        }

        #[test]
        fn an_entry_opens_under_its_name_alone(value: Vec<u8>) {
            let key = RecoveryKey::random();
            let sealed = key.seal("a", &value);
            prop_assert_eq!(key.open("a", &sealed), Some(value.into()));
            prop_assert_eq!(key.open("b", &sealed), None);
            prop_assert_eq!(RecoveryKey::random().open("a", &sealed), None);
        }
    }
}
