//! The key of encrypted backups on the command line.
//!
//! Owns: `--key-file`, opening a backup location with it, and `messenger backup keygen`.
//! Must not know: how objects are encrypted.
//! Invariants: the key is checked before a command does anything else. An existing key file is never overwritten.

use super::AsOf;
use crate::cli::CliError;
use clap::Args;
use messenger_backup::{BackupKey, BackupStore};
use messenger_storage::objects;
use std::fmt::Display;
use std::fs::File;
use std::io::{ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

pub(super) const KEYGEN_EXAMPLES: &str = "Examples:
  messenger backup keygen backup.key
  messenger backup create s3://bucket/messenger --key-file backup.key.pub

The key is an age identity. The public key makes backups, and only the secret key reads them.
See docs/operating/backup-encryption.md.";

/// The key of a backup location.
#[derive(Debug, Clone, Args)]
#[group(id = "backup_key")]
pub(in crate::cli) struct KeyArgs {
    /// File with the keys of encrypted backups, from `messenger backup keygen`; the first encrypts new backups
    #[arg(long, value_name = "FILE", env = "MESSENGER_BACKUP_KEY_FILE")]
    pub(in crate::cli) key_file: Option<PathBuf>,
}

impl KeyArgs {
    /// Opens an existing location.
    pub(in crate::cli) async fn open(&self, place: &str) -> Result<BackupStore, CliError> {
        self.unlock(BackupStore::open(place)?).await
    }

    /// Opens an existing location, as it was at a time if one is given.
    pub(in crate::cli) async fn open_as_of(&self, place: &str, as_of: Option<&AsOf>) -> Result<BackupStore, CliError> {
        let Some(as_of) = as_of else { return self.open(place).await };
        let store = Box::pin(BackupStore::open_as_of(place, as_of.time.0)).await?;
        eprintln!("reading {place} as of {}", as_of.time);
        self.unlock(store).await
    }

    /// Opens a location, and creates its directory if necessary.
    pub(in crate::cli) async fn make(&self, place: &str) -> Result<BackupStore, CliError> {
        self.unlock(BackupStore::make(place)?).await
    }

    async fn unlock(&self, store: BackupStore) -> Result<BackupStore, CliError> {
        objects::report_delays_with(|notice| eprintln!("warning: {notice}"));
        let store = store.with_key_file(self.key_file.as_deref())?;
        store.check_key().await?;
        Ok(store)
    }
}

/// Prints a line for each item that a command skipped for lack of a key, and fails if there is any.
pub(super) fn verdict(locked: &[String]) -> Result<(), CliError> {
    for line in locked {
        eprintln!("warning: {line}");
    }
    if locked.is_empty() {
        return Ok(());
    }
    Err(CliError::Usage("some backups or objects were skipped: add their secret keys to the key file".into()))
}

fn create(path: &Path, text: &str) -> Result<(), CliError> {
    let written = File::options().write(true).create_new(true).mode(0o600).open(path).and_then(|mut file| {
        file.write_all(text.as_bytes())?;
        file.sync_all()
    });
    let path = path.display();
    written.map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => exists(&path),
        _ => CliError::Failed(format!("cannot write {path}: {error}")),
    })
}

fn exists(path: &impl Display) -> CliError {
    CliError::Usage(format!("{path} already exists, and backups may depend on it"))
}

/// Writes a new secret key, and its public key to a second file.
pub(super) fn generate(path: &Path) -> Result<(), CliError> {
    let mut public = path.as_os_str().to_owned();
    public.push(".pub");
    let public = PathBuf::from(public);
    if public.exists() {
        return Err(exists(&public.display()));
    }
    create(path, &BackupKey::generate())?;
    let key = BackupKey::read(path)?;
    create(&public, &key.public_text())?;
    let (id, path, public) = (key.first(), path.display(), public.display());
    outln!("Created the key {id} in {path}. Keep a copy outside the cluster: backups cannot be restored without it.");
    outln!("Nodes need only its public key, {public}.");
    Ok(())
}
