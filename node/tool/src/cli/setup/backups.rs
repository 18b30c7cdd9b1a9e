//! The backup location of `messenger setup`.
//!
//! Owns: the checks of `--backups`, its credentials, and what setup prints about the location.
//! Must not know: how backups are made.

use super::layout::{self, Layout, write_private};
use super::restore::save_bucket_variables;
use crate::cli::CliError;
use crate::cli::config::test_store;
use crate::cli::init::absolute;
use messenger_backup::{BackupKey, BackupStore};
use messenger_base::config::Config;
use messenger_storage::objects::{Purpose, is_same_medium, variable_prefix};
use std::fs;
use std::path::Path;

/// The directories that `ProtectHome` and `PrivateTmp` hide from the service.
const HIDDEN: [&str; 4] = ["/home", "/root", "/tmp", "/var/tmp"];

/// The location of a new server, whose backups will be encrypted with `key_file` if there is one.
pub(super) async fn choose(given: Option<&str>, key_file: Option<&Path>, layout: &Layout) -> Result<String, CliError> {
    let place = match given {
        Some(place) => absolute("--backups", place)?,
        None => layout.backups.to_string_lossy().into_owned(),
    };
    if let Some(hidden) = HIDDEN.iter().find(|hidden| layout.is_system && Path::new(&place).starts_with(hidden)) {
        return Err(CliError::Usage(format!(
            "--backups: the service cannot access {hidden}; choose another directory"
        )));
    }
    key_file.map(BackupKey::read).transpose()?;
    if given.is_some() {
        test_store("backup.place", &place).await?;
    }
    require_usable(&place, key_file).await?;
    Ok(place)
}

/// Rejects a location whose content does not match the key, or its absence. A directory need not exist yet.
pub(in crate::cli) async fn require_usable(place: &str, key_file: Option<&Path>) -> Result<(), CliError> {
    let Ok(store) = BackupStore::open(place) else { return Ok(()) };
    store.with_key_file(key_file)?.check_key().await.map_err(|error| {
        CliError::Usage(format!("the new server cannot store its backups: {error}; pass another location to --backups"))
    })
}

/// Rejects a location that differs from that of an earlier run.
pub(super) fn require_unchanged(given: Option<&str>, layout: &Layout, config: &Config) -> Result<(), CliError> {
    let Some(place) = given.map(|place| absolute("--backups", place)).transpose()? else { return Ok(()) };
    if config.backup.as_ref().is_some_and(|backup| backup.place == place) {
        return Ok(());
    }
    Err(CliError::Usage(format!(
        "setup cannot change the backup location: omit --backups, and edit [backup] in {}",
        layout.config().display()
    )))
}

/// Adds the bucket's variables to the generated files, unless they are already installed.
pub(super) fn save_credentials(given: Option<&str>, layout: &Layout) -> Result<(), CliError> {
    if layout.is_configured() || !given.is_some_and(|place| place.contains("://")) {
        return Ok(());
    }
    // The package installs its own node.env, which setup keeps.
    let files = [layout.cluster().join("node-1/node.env"), layout.etc.join("node.env")];
    let mut existing = files.iter().filter(|file| file.exists());
    // Only root reads the file: systemd, or setup itself, passes the variables to the node.
    existing.try_for_each(|file| save_bucket_variables(file, variable_prefix(Purpose::Backups), None))
}

/// Adds the key to the generated files, unless they are already installed.
pub(super) fn save_key(key_file: Option<&Path>, layout: &Layout) -> Result<(), CliError> {
    let Some(file) = key_file.filter(|_| !layout.is_configured()) else { return Ok(()) };
    BackupKey::read(file)?;
    install_key(&layout.cluster().join("node-1"), &fs::read(file)?, None)
}

/// Makes the node whose configuration is in `directory` encrypt its backups with a key.
pub(super) fn install_key(directory: &Path, key: &[u8], group: Option<u32>) -> Result<(), CliError> {
    write_private(&directory.join("backup.key"), key, group)?;
    let file = directory.join("node.toml");
    if layout::read(&file)?.backup.is_some_and(|backup| backup.key_file.is_none()) {
        let text = fs::read_to_string(&file)?.replacen("\n[backup]\n", "\n[backup]\nkey_file = \"backup.key\"\n", 1);
        write_private(&file, text.as_bytes(), group)?;
    }
    Ok(())
}

pub(super) fn describe(layout: &Layout, config: &Config) {
    let Some(backup) = &config.backup else { return };
    outln!(
        "Backups are stored in {}. They contain no keys, so keep a copy of {} elsewhere.",
        backup.place,
        layout.cluster().display()
    );
    if is_same_medium(&backup.place, &config.node.data_dir.to_string_lossy()) {
        outln!("The backups are on the same disk as the data. To survive its loss, change backup.place in node.toml.");
    }
}
