//! The keys that encrypt secrets in the replicated data.
//!
//! Owns: `encryption_keys` in the file that `auth.keys` names, and the id of each key.
//! Must not know: what is encrypted, or with which cipher.
//! Invariants: a key is never printed, and neither its id nor the key for one purpose reveals it.

use super::file::{KeyFileError, parse, read_secret};
use super::keys::SecretText;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit, Mac};
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use std::path::{Path, PathBuf};

/// The minimum size of a key in bytes.
const KEY_MIN: usize = 32;

/// An entry of `encryption_keys`. It has exactly one of its members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EncryptionKeyConfig {
    /// At least 32 random bytes in base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<SecretText>,
    /// The file that contains the secret. A relative path starts at the directory of the keys file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_file: Option<PathBuf>,
}

impl EncryptionKeyConfig {
    pub(super) fn generate() -> Self {
        Self { secret: Some(SecretText(STANDARD.encode(rand::random::<[u8; 32]>()))), secret_file: None }
    }
}

/// An encryption key.
#[derive(Clone)]
pub struct EncryptionKey(Vec<u8>);

impl EncryptionKey {
    /// `None` if the secret is too short.
    #[must_use]
    pub fn new(secret: Vec<u8>) -> Option<Self> {
        (secret.len() >= KEY_MIN).then_some(Self(secret))
    }

    /// The key for one purpose.
    #[must_use]
    pub fn derive(&self, purpose: &str) -> [u8; 32] {
        let mac = Hmac::<Sha256>::new_from_slice(&self.0).expect("HMAC accepts keys of any length");
        mac.chain_update(purpose).finalize().into_bytes().into()
    }

    /// The id that is stored with a ciphertext. It is the same on every node that has the key.
    #[must_use]
    pub fn id(&self) -> u64 {
        let mut id = [0; 8];
        id.copy_from_slice(&self.derive("key id")[..8]);
        u64::from_be_bytes(id)
    }
}

/// Reads the encryption keys of a keys file. The first one encrypts, and all of them decrypt.
///
/// # Errors
/// [`KeyFileError`] if a file is unreadable or a key is invalid.
pub fn load_encryption_keys(path: &Path) -> Result<Vec<EncryptionKey>, KeyFileError> {
    let load = |(index, entry): (usize, EncryptionKeyConfig)| {
        let malformed = |problem: &str| KeyFileError::Malformed {
            path: path.into(),
            message: format!("encryption_keys[{index}] {problem}"),
        };
        let secret = match (entry.secret, entry.secret_file) {
            (Some(secret), None) => secret,
            (None, Some(file)) => SecretText(read_secret(path, &file)?),
            _ => return Err(malformed("must have either secret or secret_file")),
        };
        secret.bytes().and_then(EncryptionKey::new).ok_or_else(|| malformed("must be at least 32 bytes in base64"))
    };
    parse(path)?.encryption_keys.into_iter().enumerate().map(load).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::{make_missing_secrets, referenced_secrets};

    #[test]
    fn keys_are_generated_read_in_order_and_checked() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("keys.json");
        let write = |entries: &str| {
            let text = format!(r#"{{"issuer":"i","audience":"a","keys":[],"encryption_keys":[{entries}]}}"#);
            std::fs::write(&path, text).unwrap();
        };
        write(r#"{"secret":"MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="},{"secret_file":"old"}"#);
        assert!(load_encryption_keys(&path).is_err());
        assert_eq!(make_missing_secrets(&path, None).unwrap().len(), 1);
        assert_eq!(referenced_secrets(&path, None).unwrap(), [directory.path().join("old")]);
        let ids: Vec<u64> = load_encryption_keys(&path).unwrap().iter().map(EncryptionKey::id).collect();
        // Stored secrets name their key by this id.
        assert!(ids.len() == 2 && ids[0] == 0x39ed_5252_b09b_d183 && ids[1] != ids[0], "{ids:x?}");
        for (entry, problem) in [(r#"{"secret":"aHVudGVyMg=="}"#, "32 bytes"), ("{}", "either")] {
            write(entry);
            let error = load_encryption_keys(&path).err().unwrap().to_string();
            assert!(error.contains(problem) && !error.contains("aHVudGVyMg"), "{error}");
        }
    }
}
