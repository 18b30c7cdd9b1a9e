//! Generated secret files of a new cluster.
//!
//! Owns: making the files that `secret_file` names in the files of keys and operators, where they are missing.
//! Must not know: who runs it, or where the files lie.
//! Invariants: a secret that is there is never changed; a file is there whole or not at all, and of several that make it at once
//! all find the same one.

use super::file::{KeyFileError, beside};
use super::keys::{BelievedKeys, KeyAlgorithm};
use super::operators::{self, Role};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// For its owner alone.
const PRIVATE: u32 = 0o600;
/// A credential that only watches: Prometheus reads it, as another user of the same group.
const SHARED: u32 = 0o640;

/// A secret's file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SecretFile {
    /// Where.
    pub path: PathBuf,
    /// It was not there before.
    pub made: bool,
}

/// Makes the secret files that are missing, and names all there are.
///
/// # Errors
/// [`KeyFileError`] when a file can't be read or made.
pub fn make_missing_secrets(keys: &Path, operators: Option<&Path>) -> Result<Vec<SecretFile>, KeyFileError> {
    let mut all = Vec::new();
    let BelievedKeys { keys: named, encryption_keys, .. } = super::file::parse(keys)?;
    let signing = named.into_iter().filter(|key| key.algorithm == KeyAlgorithm::HS256).map(|key| key.secret_file);
    for file in signing.chain(encryption_keys.into_iter().map(|key| key.secret_file)) {
        let path = file.map(|file| beside(keys, &file));
        let text = STANDARD.encode(rand::random::<[u8; 32]>());
        all.extend(path.map(|path| ensure(path, &text, PRIVATE)).transpose()?);
    }
    if let Some(operators) = operators {
        for (role, file) in operators::secret_files(operators)? {
            let text = URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>());
            let mode = if role == Role::Watch { SHARED } else { PRIVATE };
            all.push(ensure(beside(operators, &file), &text, mode)?);
        }
    }
    Ok(all)
}

/// The secret files that the keys file and the operators file reference.
///
/// # Errors
/// [`KeyFileError`] when one of the two cannot be read.
pub fn referenced_secrets(keys: &Path, operators: Option<&Path>) -> Result<Vec<PathBuf>, KeyFileError> {
    let BelievedKeys { keys: signing, encryption_keys, .. } = super::file::parse(keys)?;
    let named = signing.into_iter().filter_map(|key| key.secret_file);
    let named = named.chain(encryption_keys.into_iter().filter_map(|key| key.secret_file));
    let mut all: Vec<PathBuf> = named.map(|file| beside(keys, &file)).collect();
    if let Some(operators) = operators {
        all.extend(operators::secret_files(operators)?.iter().map(|(_, file)| beside(operators, file)));
    }
    Ok(all)
}

fn ensure(path: PathBuf, text: &str, permissions: u32) -> Result<SecretFile, KeyFileError> {
    match make(&path, text, permissions) {
        Ok(made) => Ok(SecretFile { path: path.canonicalize().unwrap_or(path), made }),
        Err(source) => Err(KeyFileError::Io { path, source }),
    }
}

/// Makes a file unless there is one; says whether it did.
fn make(path: &Path, text: &str, permissions: u32) -> std::io::Result<bool> {
    if path.try_exists()? {
        return Ok(false);
    }
    // Written whole under a name that nobody else uses, and linked, which fails where another one was quicker.
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(format!(".{:016x}", rand::random::<u64>()));
    let own = path.with_file_name(name);
    let write = || {
        let mut file = std::fs::File::options().write(true).create_new(true).mode(permissions).open(&own)?;
        file.write_all(format!("{text}\n").as_bytes())?;
        file.sync_all()?;
        std::fs::hard_link(&own, path)
    };
    let written = write();
    let _ = std::fs::remove_file(&own);
    match written {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(false),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::{load_keys, load_operators};
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn missing_secrets_are_made_and_others_stay() {
        let dir = tempfile::tempdir().unwrap();
        let file = |name: &str| dir.path().join(name);
        let key = |kid: &str| format!(r#"{{"kid":"{kid}","algorithm":"HS256","secret_file":"{kid}"}}"#);
        let keys = format!(r#"{{"issuer":"i","audience":"a","keys":[{},{}]}}"#, key("old"), key("new"));
        std::fs::write(file("keys.json"), keys).unwrap();
        let operator =
            |name: &str, role: &str| format!(r#"{{"name":"{name}","role":"{role}","secret_file":"{name}"}}"#);
        let known = format!(r#"{{"operators":[{},{}]}}"#, operator("dana", "full"), operator("prometheus", "watch"));
        std::fs::write(file("operators.json"), known).unwrap();
        std::fs::write(file("old"), "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=").unwrap();
        let run = || make_missing_secrets(&file("keys.json"), Some(&file("operators.json"))).unwrap();
        let made: Vec<bool> = run().iter().map(|secret| secret.made).collect();
        assert_eq!(made, [false, true, true, true]);
        load_keys(&file("keys.json")).unwrap();
        load_operators(Some(&file("operators.json"))).unwrap();
        let bits = |name: &str| std::fs::metadata(file(name)).unwrap().permissions().mode() & 0o777;
        // The umask may take more away.
        assert_eq!((bits("new"), bits("dana"), bits("prometheus") & !0o040), (0o600, 0o600, 0o600));
        let read = || ["old", "new", "dana", "prometheus"].map(|name| std::fs::read_to_string(file(name)).unwrap());
        let before = read();
        assert!(before[0].starts_with("MDEy"));
        assert!(run().iter().all(|secret| !secret.made));
        assert_eq!(read(), before);
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 6, "nothing else is left");
    }

    #[test]
    fn many_that_make_a_secret_at_once_find_one() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("secret");
        let made: Vec<bool> = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..8)
                .map(|n: u8| {
                    let path = &path;
                    scope.spawn(move || (make(path, &n.to_string(), PRIVATE).unwrap(), std::fs::read(path).unwrap()))
                })
                .collect();
            let all: Vec<_> = threads.into_iter().map(|thread| thread.join().unwrap()).collect();
            assert!(all.iter().all(|(_, read)| *read == all[0].1), "{all:?}");
            all.into_iter().map(|(made, _)| made).collect()
        });
        assert_eq!(made.iter().filter(|made| **made).count(), 1);
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 1);
    }
}
