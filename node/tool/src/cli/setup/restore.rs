//! `messenger setup --restore`: fills a new server from a backup.
//!
//! Owns: the options, whether this server can be restored, its configuration for a restore, and running `messenger restore`.
//! Must not know: how a backup is read or loaded.
//! Invariants: only a cluster that was created for this restore is changed, and no data is deleted. [`PENDING`] exists from
//! before the node first starts until the restore is complete.

use super::backups;
use super::layout::{self, Layout, has_data, write_private};
use super::node::LocalNode;
use super::old_keys::OldKeys;
use crate::cli::backup::restore::RestoreArgs;
use crate::cli::backup::{AS_OF_HELP, AsOf, KeyArgs};
use crate::cli::config::test_store;
use crate::cli::exit::INCOMPLETE;
use crate::cli::{CliError, environment};
use clap::Args;
use messenger_backup::BackupStore;
use messenger_base::variables;
use messenger_node::boot::PARENT_ENV;
use messenger_proto::ids::BackupId;
use std::ffi::OsString;
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;

/// Files in the cluster's directory. The first is renamed to the second, and both hold the requested backup and time.
const PENDING: &str = "restore-pending";
const COMPLETE: &str = "restore-complete";

/// The options of a restore.
#[derive(Debug, Args)]
#[command(next_help_heading = "Restore")]
pub(super) struct RestoreOptions {
    /// Restore the latest state from this directory or bucket
    #[arg(long, value_name = "PLACE")]
    restore: Option<String>,
    /// Restore this backup, without the log that follows it
    #[arg(long, value_name = "ID", requires = "restore")]
    backup: Option<BackupId>,
    /// Restore a continuous backup to this time, as with `messenger restore --at`
    #[arg(long, value_name = "TIME", requires = "restore")]
    at: Option<String>,
    /// Earlier state of the location
    #[arg(long, value_name = "TIME", requires = "restore", help = AS_OF_HELP)]
    as_of: Option<AsOf>,
    #[command(flatten)]
    key: KeyArgs,
    /// The old server's keys: a copy of /etc/messenger or of its `cluster` directory, or a keys file
    #[arg(long, value_name = "PATH", requires = "restore")]
    old_keys: Option<PathBuf>,
    /// File storage of the restored server. For a bucket, the `AWS_*` variables are saved in node.env [default: the usual
    /// directory, with any files that it contains]
    #[arg(long, value_name = "PLACE", requires = "restore")]
    media: Option<String>,
    /// Revoke all API keys, because the backup may contain keys that were revoked later
    #[arg(long, requires = "restore")]
    revoke_api_keys: bool,
    /// Restore without the old keys; users with an authenticator app then need a recovery code or a passkey
    #[arg(long, requires = "restore")]
    ignore_missing_totp_keys: bool,
    /// Other options of `messenger restore`, such as --no-files
    #[arg(last = true, value_name = "RESTORE_OPTIONS", requires = "restore")]
    forwarded: Vec<OsString>,
}

/// A restore that has passed its checks.
pub(super) struct Restore {
    request: String,
    arguments: Vec<OsString>,
    keys: Option<OldKeys>,
    media: Option<String>,
    /// The key of the restored backups, which also encrypts the new ones.
    backup_key: Option<Vec<u8>>,
}

/// How to replace an installation without deleting anything.
fn start_over(layout: &Layout) -> String {
    let data = if layout.is_system { format!(" and {}", layout.data.display()) } else { String::new() };
    let etc = layout.etc.display();
    format!("stop the node, move {etc}{data} elsewhere, and run the command again with --old-keys and the moved {etc}")
}

impl RestoreOptions {
    pub(super) fn is_requested(&self) -> bool {
        self.restore.is_some()
    }

    pub(super) fn key_file(&self) -> Option<&Path> {
        self.key.key_file.as_deref()
    }

    /// Checks the server and the options, without changing the server. Returns `None` if there is nothing to restore.
    pub(super) async fn check(&self, layout: &Layout) -> Result<Option<Restore>, CliError> {
        let is_pending = layout.cluster().join(PENDING).exists();
        let Some(place) = &self.restore else {
            let why = "the restore of this server is incomplete: run the command again with --restore";
            return if is_pending { Err(CliError::Usage(why.into())) } else { Ok(None) };
        };
        let as_of = self.as_of.as_ref().map_or("", |as_of| as_of.text.as_str());
        let request = format!("{}\n{:?}\n{:?}\n{as_of}", place.trim_end_matches('/'), self.backup, self.at);
        if has_data(&layout.data)
            && fs::read_to_string(layout.cluster().join(COMPLETE)).is_ok_and(|done| done == request)
        {
            outln!("This server is already restored, and keeps its keys and all later changes.");
            return Ok(None);
        }
        require_unused(layout)?;
        let arguments = self.arguments(place)?;
        let keys = self.old_keys.as_deref().map(OldKeys::read).transpose()?;
        require_backup(&self.key.open_as_of(place, self.as_of.as_ref()).await?, self.backup).await?;
        let media = match &self.media {
            Some(path) if !path.contains("://") => Some(std::path::absolute(path)?.to_string_lossy().into_owned()),
            other => other.clone(),
        };
        if let Some(media) = &media {
            test_store("--media", media).await?;
        }
        let backup_key = self.key.key_file.as_ref().map(fs::read).transpose()?;
        Ok(Some(Restore { request, arguments, keys, media, backup_key }))
    }

    /// The validated command line of `messenger restore`.
    fn arguments(&self, place: &str) -> Result<Vec<OsString>, CliError> {
        let mut arguments: Vec<OsString> = vec!["restore".into(), place.into()];
        arguments.extend(self.backup.map(|backup| format!("--backup={backup}").into()));
        arguments.extend(self.at.as_ref().map(|time| format!("--at={time}").into()));
        arguments.extend(self.as_of.as_ref().map(|as_of| format!("--as-of={}", as_of.text).into()));
        arguments.extend(self.key.key_file.iter().flat_map(|file| ["--key-file".into(), file.into()]));
        arguments.extend(self.revoke_api_keys.then(|| "--revoke-api-keys".into()));
        arguments.extend(self.ignore_missing_totp_keys.then(|| "--ignore-missing-totp-keys".into()));
        arguments.extend(self.forwarded.iter().cloned());
        let command = environment::read_as_written(RestoreArgs::augment_args(clap::Command::new("restore")));
        command.try_get_matches_from(&arguments).map_err(|error| {
            CliError::Usage(error.to_string().lines().next().unwrap_or_default().trim_start_matches("error: ").into())
        })?;
        Ok(arguments)
    }
}

/// Fails unless the location has the given backup, or any backup if none is given.
pub(in crate::cli) async fn require_backup(store: &BackupStore, backup: Option<BackupId>) -> Result<(), CliError> {
    store.require_secret_keys()?;
    if store.backups().await?.into_iter().any(|found| backup.is_none_or(|wanted| wanted == found)) {
        return Ok(());
    }
    let id = backup.map(|id| format!(" {id}")).unwrap_or_default();
    Err(CliError::Usage(format!("no backup{id} found in {store}")))
}

/// An empty data directory is not enough: its disk may be unmounted, and a restore needs a new cluster id.
fn require_unused(layout: &Layout) -> Result<(), CliError> {
    let is_used = layout.is_configured() || layout.is_complete() || has_data(&layout.data);
    if is_used && !layout.cluster().join(PENDING).exists() {
        let why = "nothing was changed, because this server has an existing installation";
        return Err(CliError::WrongData(format!("{why}. To replace it, {}", start_over(layout))));
    }
    Ok(())
}

impl Restore {
    /// Installs the configuration of a node that waits for a restore. The caller holds the lock.
    pub(super) fn prepare(&self, layout: &Layout, group: Option<u32>) -> Result<(), CliError> {
        // Another run may have finished between the checks and the lock.
        require_unused(layout)?;
        write_private(&layout.cluster().join(PENDING), self.request.as_bytes(), None)?;
        self.configure(&layout.cluster().join("node-1"), None)?;
        layout.install(group)?;
        // An earlier run may have installed other settings.
        self.configure(&layout.etc, group)
    }

    fn configure(&self, directory: &Path, group: Option<u32>) -> Result<(), CliError> {
        if let Some(keys) = &self.keys {
            keys.install(directory, group)?;
        }
        if let Some(key) = &self.backup_key {
            backups::install_key(directory, key, group)?;
        }
        let file = directory.join("node.toml");
        let (config, mut text) = (layout::read(&file)?, fs::read_to_string(&file)?);
        if !config.cluster.restore {
            text = text.replacen("\n[cluster]\n", "\n[cluster]\nrestore = true\n", 1);
        }
        if let Some((new, old)) = self.media.as_ref().zip(config.media) {
            let line = |place: &str| format!("\nplace = {}\n", toml::Value::from(place));
            if !text.contains(&line(&old.place)) {
                return Err(CliError::Config(format!("media.place in {} was edited: omit --media", file.display())));
            }
            text = text.replacen(&line(&old.place), &line(new), 1);
            if new.contains("://") {
                save_bucket_variables(&directory.join("node.env"), "AWS_", group)?;
            }
        }
        write_private(&file, text.as_bytes(), group)
    }

    /// Restores the backup into the running node. If the result lacks files or changes, returns the error to exit with later.
    pub(super) async fn run(&self, layout: &Layout, node: &LocalNode) -> Result<Option<CliError>, CliError> {
        let mut child =
            node.operator_command(layout)?.args(&self.arguments).env(PARENT_ENV, "1").stdin(Stdio::piped()).spawn()?;
        // The restore stops when this pipe closes, even if setup is killed.
        let _pipe = child.stdin.take();
        let status = child.wait().await?;
        let is_incomplete = status.code() == Some(INCOMPLETE.into());
        if !status.success() && !is_incomplete {
            let keys = if self.keys.is_none() { " (--old-keys supplies missing encryption keys)" } else { "" };
            let message = format!(
                "the restore is incomplete: fix the cause{keys}, and run this command again. Only if the error above asks for a new cluster, {}",
                start_over(layout)
            );
            let status = status.code().and_then(|code| code.try_into().ok()).unwrap_or(1);
            return Err(CliError::Node { status, message });
        }
        fs::rename(layout.cluster().join(PENDING), layout.cluster().join(COMPLETE))?;
        let why = "the server is running, but the restore lacks the files or changes that are listed above";
        Ok(is_incomplete.then(|| CliError::Incomplete(why.into())))
    }
}

/// Replaces all variables with a prefix in a file with those of this process, so that two sets of credentials are never mixed.
pub(super) fn save_bucket_variables(file: &Path, prefix: &str, group: Option<u32>) -> Result<(), CliError> {
    let old = fs::read_to_string(file).map_err(|error| layout::failed(file, &error))?;
    let others = old.lines().filter(|line| !line.trim_start().starts_with(prefix));
    let mut text: String = others.flat_map(|line| [line, "\n"]).collect();
    for (name, value) in bucket_variables(prefix) {
        // Writing to a String cannot fail.
        let _ = writeln!(text, "{name}='{value}'");
    }
    write_private(file, text.as_bytes(), group)
}

/// The names and values of this process's variables that have a prefix.
pub(in crate::cli) fn bucket_variables(prefix: &str) -> Vec<(String, String)> {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    let variable = |name: String| {
        let value = variables::value(&name).unwrap_or_default();
        (name, value)
    };
    names.filter(|name| name.starts_with(prefix)).map(variable).collect()
}
