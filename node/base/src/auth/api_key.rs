//! Text form of an API key.
//!
//! Owns: drawing a key, writing it down and reading it; whether a secret is the one that a hash was made of.
//! Must not know: which keys there are.
//! Invariants: a key names its user, and so the shard that knows it; its secret is never shown but in the text itself.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::wire::Wire;
use sha2::{Digest, Sha256};
use std::fmt;

/// What a key begins with, so that scanners of code and logs know it.
const PREFIX: &str = "mk_";
/// Bytes of a secret.
const SECRET: usize = 32;
/// Characters of a key at most: of the longest ids.
const LENGTH_MAX: usize = 384;

messenger_proto::wire_struct! {
    struct Content { 1 => user: UserId, 2 => device: DeviceId, 3 => secret: Bytes }
}

/// An API key as its bearer has it.
#[derive(Clone, PartialEq, Eq)]
pub struct ApiKeyText {
    /// Whose it is.
    pub user: UserId,
    /// The device that it is.
    pub device: DeviceId,
    secret: [u8; SECRET],
}

impl fmt::Debug for ApiKeyText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ApiKeyText").field("user", &self.user).field("device", &self.device).finish_non_exhaustive()
    }
}

impl ApiKeyText {
    /// A new one.
    #[must_use]
    pub fn draw(user: UserId) -> Self {
        let device = DeviceId::new(&format!("key-{:016x}", rand::random::<u64>())).expect("letters and digits");
        Self { user, device, secret: rand::random() }
    }

    /// Whether a credential is a key, and no token.
    #[must_use]
    pub fn is_one(credential: &str) -> bool {
        credential.starts_with(PREFIX)
    }

    /// Reads one.
    #[must_use]
    pub fn read(text: &str) -> Option<Self> {
        Self::read_after(PREFIX, text)
    }

    /// Reads a key that was written with another prefix.
    #[must_use]
    pub fn read_after(prefix: &str, text: &str) -> Option<Self> {
        let encoded = text.strip_prefix(prefix).filter(|_| text.len() <= LENGTH_MAX)?;
        let Content { user, device, secret } =
            Content::decode_from(URL_SAFE_NO_PAD.decode(encoded).ok()?.into()).ok()?;
        Some(Self { user, device, secret: secret.as_ref().try_into().ok()? })
    }

    /// The text, to be shown to whom it is given and to nobody else.
    #[must_use]
    pub fn text(&self) -> String {
        self.text_after(PREFIX)
    }

    /// The key of the same device whose secret can be computed from this one only with `pepper`.
    #[must_use]
    pub fn derived(&self, pepper: &[u8; 32]) -> Self {
        let secret = Sha256::new().chain_update(b"derived API key").chain_update(pepper).chain_update(self.secret);
        Self { secret: secret.finalize().into(), ..self.clone() }
    }

    /// [`Self::text`] with another prefix.
    #[must_use]
    pub fn text_after(&self, prefix: &str) -> String {
        let (user, device) = (self.user.clone(), self.device.clone());
        let content = Content { user, device, secret: Bytes::copy_from_slice(&self.secret) };
        format!("{prefix}{}", URL_SAFE_NO_PAD.encode(content.to_wire()))
    }

    /// What is kept of the secret. It is as long as the hash and drawn at random, so nobody finds it by trying.
    #[must_use]
    pub fn hash(&self) -> Bytes {
        Bytes::copy_from_slice(&Sha256::digest(self.secret))
    }

    /// Whether the hash is this one's. How long it takes says nothing of the secret: who does not have it can't choose what
    /// is compared.
    #[must_use]
    pub fn has(&self, hash: &[u8]) -> bool {
        self.hash() == hash
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_key_is_read_as_it_was_written_and_kept_by_its_hash_alone() {
        let longest = UserId::new(&"u".repeat(64)).unwrap();
        for user in [UserId::new("bot").unwrap(), longest] {
            let key = ApiKeyText::draw(user);
            let text = key.text();
            assert!(ApiKeyText::is_one(&text) && ApiKeyText::read(&text).as_ref() == Some(&key), "{text}");
            assert!(key.has(&key.hash()) && !key.has(b"") && !key.has(&ApiKeyText::draw(key.user.clone()).hash()));
            assert!(!format!("{key:?}").contains(&format!("{:?}", key.secret)));
        }
    }

    proptest! {
        #[test]
        fn whatever_is_no_key_is_refused(text in "mk_[A-Za-z0-9_-]{0,300}|\\PC{0,40}") {
            if let Some(key) = ApiKeyText::read(&text) {
                prop_assert!(ApiKeyText::read(&key.text()) == Some(key));
            }
        }
    }
}
