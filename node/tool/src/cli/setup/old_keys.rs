//! The token and encryption keys that `messenger setup --restore` and `messenger init --restore` take from an earlier installation.
//!
//! Owns: finding them in a copy of its configuration, and installing them.
//! Must not know: what the keys protect.
//! Invariants: the copy is only read, and the installed keys do not refer to it.

use super::layout::write_private;
use crate::cli::CliError;
use messenger_base::auth::BelievedKeys;
use messenger_base::files::{self, FileError};
use std::path::Path;
use toml::Table;

const KEYS: &str = "keys.json";

/// The keys of an earlier installation.
pub(in crate::cli) struct OldKeys {
    /// The names and contents of the files to install. The keys file is last, after the secrets that it references.
    pub(in crate::cli) files: Vec<(String, Vec<u8>)>,
    /// The file storage of that installation, if the copy includes its configuration.
    pub(in crate::cli) media: Option<String>,
}

impl OldKeys {
    /// Reads a keys file, or the one in a configuration directory or a cluster's directory.
    pub(in crate::cli) fn read(path: &Path) -> Result<Self, CliError> {
        let unreadable = |error: FileError| CliError::Usage(format!("--old-keys: {error}"));
        let candidates = [path.to_owned(), path.join(KEYS), path.join("node-1").join(KEYS)];
        let missing = || CliError::Usage(format!("--old-keys: cannot find {KEYS} at {}", path.display()));
        let file = candidates.iter().find(|file| file.is_file()).ok_or_else(missing)?;
        let mut keys: BelievedKeys = files::json(file).map_err(unreadable)?;
        let signing = keys.keys.iter_mut().map(|key| ("hs256", &mut key.secret_file)).enumerate();
        let encryption =
            keys.encryption_keys.iter_mut().map(|key| ("encryption-key", &mut key.secret_file)).enumerate();
        let mut contents = Vec::new();
        for (index, (kind, reference)) in signing.chain(encryption) {
            let Some(reference) = reference else { continue };
            // On this server, an absolute path may lead to a newly generated key, so a file in the copy takes precedence.
            let copied = file.with_file_name(reference.file_name().unwrap_or_default());
            let source =
                if reference.is_absolute() && copied.exists() { copied } else { file.with_file_name(&*reference) };
            let name = if index == 0 { kind.to_owned() } else { format!("{kind}-{}", index + 1) };
            *reference = name.as_str().into();
            contents.push((name, files::bytes(&source).map_err(unreadable)?));
        }
        contents.push((KEYS.into(), serde_json::to_vec_pretty(&keys).map_err(std::io::Error::from)?));
        let config = files::text(&file.with_file_name("node.toml")).ok().and_then(|text| text.parse::<Table>().ok());
        let media = config.as_ref().and_then(|config| config.get("media")?.get("place")?.as_str()).map(str::to_owned);
        Ok(Self { files: contents, media })
    }

    /// Replaces the generated keys in a node's configuration directory.
    pub(super) fn install(&self, directory: &Path, group: Option<u32>) -> Result<(), CliError> {
        self.files.iter().try_for_each(|(name, content)| write_private(&directory.join(name), content, group))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::auth::{load_encryption_keys, load_keys};
    use std::fs;

    #[test]
    fn rotated_keys_are_installed_from_a_moved_directory() {
        let [old, new] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let secret = |letter: &str| letter.repeat(44);
        let keys = serde_json::json!({
            "issuer": "old", "audience": "messenger",
            "keys": [{ "kid": "a", "algorithm": "HS256", "secret": secret("a") }],
            "encryption_keys": [{ "secret_file": "/moved/b" }, { "secret_file": "c" }],
        });
        fs::write(old.path().join(KEYS), keys.to_string()).unwrap();
        assert!(OldKeys::read(old.path()).is_err());
        for name in ["b", "c"] {
            fs::write(old.path().join(name), secret(name)).unwrap();
        }
        OldKeys::read(old.path()).unwrap().install(new.path(), None).unwrap();
        drop(old);
        assert!(load_keys(&new.path().join(KEYS)).is_ok());
        assert_eq!(load_encryption_keys(&new.path().join(KEYS)).unwrap().len(), 2);
        assert_eq!(fs::read_to_string(new.path().join("encryption-key")).unwrap(), secret("b"));
    }
}
