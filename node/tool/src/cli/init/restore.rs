//! The backups of a cluster that `messenger init` prepares: their key, and the restore that the cluster will wait for.
//!
//! Owns: the options, their checks, and the instructions for a restore or a standby.
//! Must not know: the layout of the output directory, or how a backup is read.
//! Invariants: the checks write nothing, and read a location only for a restore. With `--node-key-file`, no node receives the
//! file of `--key-file`.

use super::create::{DEFAULT_MEDIA, absolute, quoted};
use crate::cli::CliError;
use crate::cli::backup::{AS_OF_HELP, AsOf, KeyArgs};
use crate::cli::setup::{OldKeys, bucket_variables, require_backup, require_usable};
use clap::Args;
use messenger_base::files;
use messenger_storage::objects::{Purpose, bucket_of, variable_prefix};
use std::path::{Path, PathBuf};

const WITHOUT_OLD_KEYS: &str = "the cluster has new keys, because --old-keys is missing. It rejects all tokens that your \
    application signs with the old ones, and authenticator apps stop working. If you have a copy of the old keys, delete the \
    directory and run this command again with --old-keys. If they are lost, add --ignore-missing-totp-keys to `messenger \
    restore`; users with an authenticator app then need a recovery code or a passkey.";

/// The options for encrypted backups and for a restore.
#[derive(Debug, Args)]
#[command(next_help_heading = "Backup key and restore")]
pub(super) struct RestoreOptions {
    /// File with the key that encrypts the backups, from `messenger backup keygen`; operator.env refers to it
    #[arg(long, value_name = "FILE", conflicts_with = "add")]
    key_file: Option<PathBuf>,
    /// Key file that the nodes receive, such as the public key [default: --key-file]
    #[arg(long, value_name = "FILE", conflicts_with_all = ["add", "standby"])]
    node_key_file: Option<PathBuf>,
    /// Prepare a cluster that waits for a restore from this directory or bucket, which is also the default for --backups
    #[arg(long, value_name = "PLACE", conflicts_with_all = ["add", "shards"])]
    restore: Option<String>,
    /// The old cluster's keys: a copy of its `messenger init` directory or of a node's /etc/messenger, or a keys file
    #[arg(long, value_name = "PATH", requires = "restore")]
    old_keys: Option<PathBuf>,
    #[arg(long, value_name = "TIME", help = AS_OF_HELP, requires_all = ["restore", "backups"])]
    as_of: Option<AsOf>,
    /// Prepare a standby that follows the continuous backup in PLACE. It needs separate file storage
    #[arg(long, requires_all = ["restore", "old_keys"], conflicts_with = "backups")]
    standby: bool,
}

/// What the checked options add to a new cluster.
#[derive(Default)]
pub(super) struct BackupSettings {
    /// The location to restore from.
    pub(super) restore: Option<String>,
    pub(super) old_keys: Option<OldKeys>,
    /// The content of the nodes' `backup.key_file`.
    pub(super) node_key: Option<String>,
    /// What operator commands need to read the backups.
    pub(super) variables: Vec<(String, String)>,
    is_standby: bool,
    as_of: Option<AsOf>,
}

fn read_key(option: &str, file: &Path) -> Result<String, CliError> {
    files::text(file).map_err(|error| CliError::Usage(format!("{option}: {error}")))
}

impl RestoreOptions {
    /// Reads the keys, and checks them against the locations. `backups` is the value of `--backups`.
    pub(super) async fn check(&self, backups: Option<&str>) -> Result<BackupSettings, CliError> {
        let key = self.key_file.as_deref().map(|file| read_key("--key-file", file)).transpose()?;
        let node_key = self.node_key_file.as_deref().map(|file| read_key("--node-key-file", file)).transpose()?;
        let old_keys = self.old_keys.as_deref().map(OldKeys::read).transpose()?;
        let restore = self.restore.as_deref().map(|place| absolute("--restore", place)).transpose()?;
        let mut variables = Vec::new();
        if let Some(file) = &self.key_file {
            variables.push(("MESSENGER_BACKUP_KEY_FILE".to_owned(), std::path::absolute(file)?.display().to_string()));
        }
        if let Some(place) = &restore {
            let store = KeyArgs { key_file: self.key_file.clone() }.open_as_of(place, self.as_of.as_ref()).await?;
            require_backup(&store, None).await?;
            // Only the nodes may have credentials for another bucket.
            if backups.is_none_or(|backups| backups == place || bucket_of(backups).is_none()) {
                let node_key = self.node_key_file.as_deref().or(self.key_file.as_deref());
                require_usable(backups.unwrap_or(place), node_key).await?;
            }
            if bucket_of(place).is_some() {
                variables.extend(bucket_variables(variable_prefix(Purpose::Backups)));
            }
        }
        let (node_key, as_of) = (node_key.or(key), self.as_of.clone());
        Ok(BackupSettings { restore, old_keys, node_key, variables, is_standby: self.standby, as_of })
    }
}

impl BackupSettings {
    /// Rejects the primary's file storage for a standby. The default directory is a different one at each site.
    pub(super) fn check_media(&self, media: &str) -> Result<(), CliError> {
        let (media, old) = (media.trim_end_matches('/'), self.old_keys.as_ref().and_then(|keys| keys.media.as_deref()));
        if self.is_standby && media != DEFAULT_MEDIA && old.is_some_and(|old| old.trim_end_matches('/') == media) {
            return Err(CliError::Usage(format!(
                "the primary stores its files in {media}, and a standby needs separate file storage: change --media"
            )));
        }
        Ok(())
    }

    /// Prints the commands that follow the start of the nodes, if the cluster waits for a restore from `place`.
    pub(super) fn print_next_steps(&self, place: &str) {
        let place = quoted(place);
        if self.is_standby {
            outln!(
                "  messenger restore {place} --standby\n\nTo make the standby take over:\n  messenger cluster promote"
            );
        } else {
            let as_of = self.as_of.as_ref().map(|it| format!(" --as-of {}", it.time)).unwrap_or_default();
            outln!(
                "  messenger restore {place}{as_of} --revoke-api-keys\n  messenger cluster confirm-restore --dry-run\n  \
                 messenger cluster confirm-restore\n\n\
                 Stop all nodes of the old cluster first. Before you confirm, repeat the revocations and deletions that the \
                 restore has undone. See docs/operating/restore.md."
            );
        }
        outln!(
            "\nBackups contain no configuration: add any other sections of the old node.toml, such as [push], to each node."
        );
        if self.old_keys.is_none() {
            eprintln!("\nwarning: {WITHOUT_OLD_KEYS}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{InitArgs, run};
    use clap::{Args, Command, FromArgMatches};
    use messenger_backup::BackupKey;
    use std::fs;
    use std::path::Path;

    /// Runs the command with `@` in place of the directory `root`.
    async fn init(root: &Path, line: &str) -> Result<(), String> {
        let words = line.split(' ').map(|word| word.replace('@', root.to_str().unwrap()));
        let command = InitArgs::augment_args(Command::new("init").no_binary_name(true));
        let matches = command.try_get_matches_from(words).map_err(|error| error.to_string())?;
        run(InitArgs::from_arg_matches(&matches).unwrap()).await.map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn nodes_receive_only_the_key_that_is_meant_for_them() {
        let root = tempfile::tempdir().unwrap();
        let read = |name: &str| fs::read_to_string(root.path().join(name)).unwrap();
        for name in ["own.key", "node.key"] {
            fs::write(root.path().join(name), BackupKey::generate()).unwrap();
        }
        init(root.path(), "a.example --dir @/one --key-file @/own.key").await.unwrap();
        init(root.path(), "a.example --dir @/two --key-file @/own.key --node-key-file @/node.key").await.unwrap();
        init(root.path(), "b.example --dir @/two --add").await.unwrap();
        assert_eq!(read("one/node-1/backup.key"), read("own.key"));
        assert_eq!([read("two/node-1/backup.key"), read("two/node-2/backup.key")], [(); 2].map(|()| read("node.key")));
        assert!(read("two/node-1/node.toml").contains("\nkey_file = \"backup.key\"\n"));
        assert!(
            read("two/operator.env").contains("/own.key'\n") && !read("two/node-1/node.toml").contains("restore =")
        );
    }

    #[tokio::test]
    async fn a_restore_that_cannot_work_is_rejected_before_anything_is_written() {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join("empty")).unwrap();
        let key = root.path().join("key.pub");
        fs::write(&key, BackupKey::generate()).unwrap();
        fs::write(&key, BackupKey::read(&key).unwrap().public_text()).unwrap();
        for (options, cause) in [
            ("--restore @/empty", "no backup found"),
            ("--restore @/empty --key-file @/key.pub", "needs the secret key"),
            ("--restore @/empty --old-keys @/empty", "cannot find keys.json"),
            ("--restore @/empty --shards 2", "cannot be used with"),
            ("--restore @/empty --standby", "--old-keys"),
            ("--restore @/empty --standby --old-keys @ --backups @/other", "cannot be used with"),
            ("--restore @/empty --standby --old-keys @ --node-key-file @/key.pub", "cannot be used with"),
            ("--old-keys @", "--restore"),
        ] {
            let error = init(root.path(), &format!("a.example --dir @/new {options}")).await.unwrap_err();
            assert!(error.contains(cause), "{options}: {error}");
            assert_eq!(fs::read_dir(root.path()).unwrap().count(), 2, "{options}");
        }
    }
}
