//! Key files.
//!
//! Owns: the JSON file that names issuer, audience and keys, and the one a local cluster makes for itself.
//! Must not know: how tokens are verified or signed.
//! Invariants: the file of a local cluster is readable by its owner only, and its keys are never replaced.

use super::encryption_keys::EncryptionKeyConfig;
use super::keys::{BelievedKeys, KeyAlgorithm, KeyConfig, KeyError, KeySet, SecretText};
use super::mint::SigningKey;
use super::subject::UserRule;
use crate::files::{self, FileError};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// The parties of a local cluster's tokens.
const DEV_ISSUER: &str = "messenger-dev";
const DEV_AUDIENCE: &str = "messenger";
const DEV_KID: &str = "dev";

/// Why a key file can't be used.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// It can't be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// It can't be made.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// What the system said.
        source: std::io::Error,
    },
    /// What it says can't be used.
    #[error("{}: {message}", path.display())]
    Malformed {
        /// The file.
        path: PathBuf,
        /// What is wrong; never a secret.
        message: String,
    },
    /// Its keys can't be used.
    #[error("{}: {source}", path.display())]
    Keys {
        /// The file.
        path: PathBuf,
        /// Which key, and why.
        source: KeyError,
    },
    /// It holds no key to sign with.
    #[error("{}: contains no HS256 signing key", .0.display())]
    NoSigningKey(PathBuf),
}

/// Where a local cluster's directory keeps its keys.
#[must_use]
pub fn dev_keys_path(root: &Path) -> PathBuf {
    root.join("keys").join("dev.json")
}

/// What the file says, without the secrets that stand in files of their own.
pub(super) fn parse(path: &Path) -> Result<BelievedKeys, KeyFileError> {
    Ok(files::json(path)?)
}

/// Reads the file, and the secrets that are in separate files.
///
/// # Errors
/// [`KeyFileError`].
pub fn read_keys(path: &Path) -> Result<BelievedKeys, KeyFileError> {
    let mut config = parse(path)?;
    config.keys.iter_mut().try_for_each(|key| fetch_secret(path, key))?;
    Ok(config)
}

/// Reads a secret that stands in a file of its own.
fn fetch_secret(keys: &Path, key: &mut KeyConfig) -> Result<(), KeyFileError> {
    let Some(file) = key.secret_file.take() else { return Ok(()) };
    if key.secret.is_some() {
        let message = format!("key {:?} has both secret and secret_file", key.kid);
        return Err(KeyFileError::Malformed { path: keys.into(), message });
    }
    key.secret = Some(SecretText(read_secret(keys, &file)?));
    Ok(())
}

/// Where a file lies that another one names: beside it, if it says no more.
pub(super) fn beside(naming: &Path, file: &Path) -> PathBuf {
    naming.parent().unwrap_or(Path::new(".")).join(file)
}

/// A secret in a file of its own.
pub(super) fn read_secret(naming: &Path, file: &Path) -> Result<String, KeyFileError> {
    let file = files::path(file.to_owned())
        .map_err(|error| KeyFileError::Malformed { path: naming.into(), message: format!("secret_file: {error}") })?;
    Ok(files::secret(&beside(naming, &file))?)
}

/// The keys a node verifies with.
///
/// # Errors
/// [`KeyFileError`].
pub fn load_keys(path: &Path) -> Result<KeySet, KeyFileError> {
    KeySet::load(&read_keys(path)?).map_err(|source| KeyFileError::Keys { path: path.into(), source })
}

/// Who the users of tokens are, by a file of keys.
///
/// # Errors
/// [`KeyFileError`].
pub fn load_users(path: &Path) -> Result<UserRule, KeyFileError> {
    read_keys(path).map(|config| config.users())
}

/// The first HS256 key of a file, to sign with.
///
/// # Errors
/// [`KeyFileError`].
pub fn load_signing_key(path: &Path) -> Result<SigningKey, KeyFileError> {
    let config = read_keys(path)?;
    let users = config.users();
    let key = config.keys.into_iter().find_map(|key| match (key.algorithm, key.secret.and_then(|text| text.bytes())) {
        (KeyAlgorithm::HS256, Some(secret)) => Some((key.kid, secret)),
        _ => None,
    });
    let (kid, secret) = key.ok_or_else(|| KeyFileError::NoSigningKey(path.into()))?;
    Ok(SigningKey { kid, users, issuer: config.issuer, audience: config.audience, secret })
}

/// Creates a local cluster's key file, or adds an encryption key to an existing file that has none.
///
/// # Errors
/// [`KeyFileError`].
pub fn ensure_dev_keys(path: &Path) -> Result<(), KeyFileError> {
    let failed = |source| KeyFileError::Io { path: path.into(), source };
    let with_encryption_key = |config| {
        let config = BelievedKeys { encryption_keys: vec![EncryptionKeyConfig::generate()], ..config };
        serde_json::to_string_pretty(&config).map_err(|error| failed(std::io::Error::other(error)))
    };
    if path.exists() {
        let config = parse(path)?;
        if config.encryption_keys.is_empty() {
            super::operators::put(path, &with_encryption_key(config)?, 0o600).map_err(failed)?;
        }
        return Ok(());
    }
    if let Some(parent) = path.parent() {
        std::fs::create_dir_all(parent).map_err(failed)?;
    }
    let secret: [u8; 32] = rand::random();
    let key = SigningKey {
        kid: DEV_KID.into(),
        issuer: DEV_ISSUER.into(),
        audience: DEV_AUDIENCE.into(),
        users: UserRule::default(),
        secret: secret.to_vec(),
    };
    let text = with_encryption_key(BelievedKeys::new(DEV_ISSUER, DEV_AUDIENCE, vec![key.key_config()]))?;
    let mut file = std::fs::File::options().write(true).create_new(true).mode(0o600).open(path).map_err(failed)?;
    file.write_all(text.as_bytes()).map_err(failed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_local_cluster_makes_its_key_once_and_can_use_it() {
        let dir = tempfile::tempdir().unwrap();
        let path = dev_keys_path(dir.path());
        ensure_dev_keys(&path).unwrap();
        let first = std::fs::read_to_string(&path).unwrap();
        ensure_dev_keys(&path).unwrap();
        assert_eq!(std::fs::read_to_string(&path).unwrap(), first);
        assert!(load_keys(&path).is_ok());
        assert_eq!(load_signing_key(&path).unwrap().secret.len(), 32);
    }

    #[test]
    fn a_secret_may_stand_in_a_file_of_its_own() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("keys.json");
        let keys = |secret: &str| {
            let key = format!(r#"{{"kid":"k","algorithm":"HS256",{secret}}}"#);
            std::fs::write(&path, format!(r#"{{"issuer":"i","audience":"a","keys":[{key}]}}"#)).unwrap();
        };
        keys(r#""secret_file":"hs256""#);
        assert!(load_keys(&path).unwrap_err().to_string().contains("hs256"));
        std::fs::write(dir.path().join("hs256"), "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=\n").unwrap();
        assert!(load_keys(&path).is_ok());
        assert_eq!(load_signing_key(&path).unwrap().secret, b"0123456789abcdef0123456789abcdef");
        keys(r#""secret_file":"hs256","secret":"aHVudGVyMg==""#);
        let error = load_keys(&path).unwrap_err().to_string();
        assert!(error.contains("both") && !error.contains("aHVudGVyMg"), "{error}");
    }

    #[test]
    fn a_broken_file_is_named_without_its_content() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("keys.json");
        std::fs::write(&path, "{\"secret\": \"hunter2\"").unwrap();
        let error = load_keys(&path).unwrap_err().to_string();
        assert!(error.contains("keys.json") && !error.contains("hunter2"), "{error}");
        assert!(load_keys(&dir.path().join("absent")).is_err());
    }
}
