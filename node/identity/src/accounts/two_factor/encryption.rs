//! Encryption of the secrets of authenticator apps, and of the copy of the signing secrets that a standby receives.
//!
//! Owns: the node's current keys, and the format of a ciphertext: a random nonce, then XChaCha20-Poly1305.
//! Must not know: where the keys are configured, or when stored secrets are encrypted again.
//! Invariants: the keys are never part of the replicated data. A ciphertext decrypts only for the user and factor it was made for.

use arc_swap::ArcSwap;
use chacha20poly1305::aead::{Aead, KeyInit, Payload};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use messenger_base::auth::EncryptionKey;
use messenger_proto::ids::UserId;
use messenger_proto::meta::{SecretBytes, SigningSecret};
use messenger_proto::standby::{EscrowedSecrets, SigningSecretList};
use messenger_proto::two_factor::{Credential, EncryptedTotpKey, Factor, FactorId};
use messenger_proto::wire::Wire;
use std::sync::Arc;

/// The size of the cipher's nonce in bytes.
const NONCE: usize = 24;

/// The encryption keys of a node. The first one encrypts, and all of them decrypt.
#[derive(Default)]
pub struct TotpKeys(ArcSwap<Vec<EncryptionKey>>);

fn cipher(key: &EncryptionKey) -> XChaCha20Poly1305 {
    XChaCha20Poly1305::new(&key.derive("totp secret").into())
}

fn escrow_cipher(key: &EncryptionKey) -> XChaCha20Poly1305 {
    XChaCha20Poly1305::new(&key.derive("signing secrets").into())
}

fn owner(user: &UserId, factor: FactorId) -> Vec<u8> {
    [&factor.0[..], user.as_str().as_bytes()].concat()
}

impl TotpKeys {
    /// Replaces the keys.
    pub fn replace(&self, keys: Vec<EncryptionKey>) {
        self.0.store(Arc::new(keys));
    }

    /// The ids of the keys, in order.
    #[must_use]
    pub fn ids(&self) -> Vec<u64> {
        self.0.load().iter().map(EncryptionKey::id).collect()
    }

    /// Encrypts the secret of a factor. Returns `None` if the node has no key.
    #[must_use]
    pub fn encrypt(&self, user: &UserId, factor: FactorId, secret: &SecretBytes) -> Option<EncryptedTotpKey> {
        let (keys, nonce) = (self.0.load(), rand::random::<[u8; NONCE]>());
        let key = keys.first()?;
        let payload = Payload { msg: &secret.0, aad: &owner(user, factor) };
        let encrypted = cipher(key).encrypt(&XNonce::from(nonce), payload).expect("a secret is far below the limit");
        Some(EncryptedTotpKey { key_id: key.id(), ciphertext: [&nonce[..], &encrypted].concat().into() })
    }

    /// The secret of an authenticator app. Returns `None` for a passkey, and if no key of this node decrypts it.
    #[must_use]
    pub fn secret(&self, user: &UserId, factor: &Factor) -> Option<SecretBytes> {
        let stored = match &factor.credential {
            Credential::Totp(plain) => return Some(plain.secret.clone()),
            Credential::Passkey(_) => return None,
            Credential::EncryptedTotp(stored) => stored,
        };
        let keys = self.0.load();
        let key = keys.iter().find(|key| key.id() == stored.key_id)?;
        let (nonce, msg) = stored.ciphertext.split_first_chunk::<NONCE>()?;
        let secret = cipher(key).decrypt(&XNonce::from(*nonce), Payload { msg, aad: &owner(user, factor.id) });
        Some(SecretBytes(secret.ok()?.into()))
    }

    /// Encrypts signing secrets. The result is empty if the node has no key.
    pub(crate) fn escrow(&self, secrets: &[SigningSecret]) -> EscrowedSecrets {
        let (keys, nonce) = (self.0.load(), rand::random::<[u8; NONCE]>());
        let Some(key) = keys.first() else { return EscrowedSecrets::default() };
        let plain = SigningSecretList { secrets: secrets.to_vec() }.to_wire();
        let payload = Payload { msg: &plain, aad: &[] };
        let encrypted =
            escrow_cipher(key).encrypt(&XNonce::from(nonce), payload).expect("secrets are far below the limit");
        let ciphertext = [&nonce[..], &encrypted].concat().into();
        EscrowedSecrets { key_id: key.id(), ciphertext, ..EscrowedSecrets::default() }
    }

    /// The inverse of [`Self::escrow`]. Returns `None` if no key of this node decrypts it.
    pub(crate) fn open_escrow(&self, escrow: &EscrowedSecrets) -> Option<Vec<SigningSecret>> {
        let keys = self.0.load();
        let key = keys.iter().find(|key| key.id() == escrow.key_id)?;
        let (nonce, msg) = escrow.ciphertext.split_first_chunk::<NONCE>()?;
        let plain = escrow_cipher(key).decrypt(&XNonce::from(*nonce), Payload { msg, aad: &[] }).ok()?;
        Some(SigningSecretList::from_wire(&plain).ok()?.secrets)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::Millis;
    use proptest::prelude::*;

    fn keys(bytes: &[u8]) -> TotpKeys {
        let keys = TotpKeys::default();
        keys.replace(bytes.iter().map(|byte| EncryptionKey::new(vec![*byte; 32]).unwrap()).collect());
        keys
    }

    #[test]
    fn signing_secrets_are_escrowed_only_under_a_key() {
        let secrets = vec![SigningSecret::new(3, Millis(5), SecretBytes(vec![7; 32].into()))];
        let escrow = keys(&[1, 2]).escrow(&secrets);
        assert!(!escrow.ciphertext.windows(32).any(|bytes| bytes == [7; 32]));
        assert_eq!(keys(&[2]).open_escrow(&escrow), None);
        assert_eq!(keys(&[]).escrow(&secrets), EscrowedSecrets::default());
        assert_eq!(keys(&[3, 1]).open_escrow(&escrow), Some(secrets));
    }

    proptest! {
        #[test]
        fn a_secret_decrypts_only_unchanged_with_its_key_user_and_factor(secret: [u8; 20], at in 0..60_usize) {
            let [ann, ben] = ["ann", "ben"].map(|name| UserId::new(name).unwrap());
            let (secret, id) = (SecretBytes(secret.to_vec().into()), FactorId([1; 16]));
            let stored = keys(&[1, 2]).encrypt(&ann, id, &secret).unwrap();
            let factor = |id, stored: &EncryptedTotpKey| {
                let credential = Credential::EncryptedTotp(stored.clone());
                Factor { id, name: None, credential, counter: 0, created_at: Millis(0), used_at: None }
            };
            prop_assert_eq!(keys(&[3, 1]).secret(&ann, &factor(id, &stored)), Some(secret));
            prop_assert_eq!(keys(&[2]).secret(&ann, &factor(id, &stored)), None);
            prop_assert_eq!(keys(&[1]).secret(&ben, &factor(id, &stored)), None);
            prop_assert_eq!(keys(&[1]).secret(&ann, &factor(FactorId([2; 16]), &stored)), None);
            let mut changed = stored.ciphertext.to_vec();
            changed[at] ^= 1;
            for ciphertext in [changed.into(), stored.ciphertext.slice(..at)] {
                let damaged = EncryptedTotpKey { ciphertext, key_id: stored.key_id };
                prop_assert_eq!(keys(&[1]).secret(&ann, &factor(id, &damaged)), None);
            }
        }
    }
}
