//! Backups and restores of test clusters.
//!
//! Owns: the commands for both, as an operator would type them.
//! Must not know: what is in a backup.

use super::{Cluster, Environment, Size, binary, ports};
use crate::wait;
use jiff::Timestamp;
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::time::{Duration, SystemTime};

impl Cluster {
    /// Backs the cluster up to a place, a directory or `s3://…`, while it runs; what the command says of it.
    ///
    /// # Panics
    /// When it fails.
    #[must_use]
    pub fn back_up(&self, place: &str) -> Value {
        let output = self.backup(&["create", place], &Environment::new());
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
    }

    /// The same, with every row read anew.
    ///
    /// # Panics
    /// When it fails.
    #[must_use]
    pub fn back_up_fully(&self, place: &str) -> Value {
        let output = self.backup(&["create", place, "--full"], &Environment::new());
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
    }

    /// Runs `messenger backup` for programs, with more in its environment.
    ///
    /// # Panics
    /// When the binary does not start.
    #[must_use]
    pub fn backup(&self, arguments: &[&str], environment: &Environment) -> Output {
        let nodes: Vec<String> = self.nodes().map(|node| format!("http://{}", self.admin_addr(node))).collect();
        Command::new(binary::messenger())
            .arg("backup")
            .args(arguments)
            .args(["--output", "json"])
            .env("MESSENGER_ADMIN", nodes.join(","))
            .env("MESSENGER_HOME", self.data())
            .envs(environment.iter().cloned())
            .current_dir(self.directory.path())
            .stdin(Stdio::null())
            .output()
            .expect("the binary starts")
    }

    /// Restarts all nodes with a continuous backup and further `[backup]` settings, and waits for its first restorable time.
    ///
    /// # Panics
    /// If the backup does not start.
    pub fn back_up_continuously(&self, place: &str, settings: &str) {
        let section = "[backup]\ncontinuous = true\ncontinuous_seconds = 1\noperator = '../keys/dana'";
        for node in self.nodes() {
            self.kill(node);
            let config = std::fs::read_to_string(self.config(node)).expect("the configuration is readable");
            let config = format!("{config}\n{section}\nplace = '{place}'\n{settings}\n");
            std::fs::write(self.config(node), config).expect("the configuration is writable");
        }
        self.nodes().for_each(|node| self.start_node(node));
        self.wait_ready();
        self.wait_shipped(place);
    }

    /// Kills the node that makes the scheduled backups in the directory `place`.
    ///
    /// The node may be pruning, and its lease would then block backups for ten minutes. That lease is backdated, as if they had passed.
    ///
    /// # Panics
    /// If a lease cannot be backdated.
    pub fn kill_and_expire_lease(&self, node: u16, place: &Path) {
        self.kill(node);
        for lease in fs::read_dir(place.join("running")).into_iter().flatten().flatten() {
            if lease.file_name().to_string_lossy().starts_with("prune-")
                && let Ok(file) = fs::File::open(lease.path())
            {
                file.set_modified(SystemTime::now() - Duration::from_mins(11)).expect("the lease is writable");
            }
        }
    }

    /// The periods that a location can restore, oldest first.
    #[must_use]
    pub fn restorable(&self, place: &str) -> Vec<(Timestamp, Timestamp)> {
        let output = self.backup(&["list", place], &Environment::new());
        let listed: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let time = |value: &Value| value.as_str()?.parse::<Timestamp>().ok();
        let windows = listed["windows"].as_array().into_iter().flatten();
        windows.filter_map(|window| time(&window["from"]).zip(time(&window["to"]))).collect()
    }

    /// Waits until everything that has been acknowledged can be restored.
    pub fn wait_shipped(&self, place: &str) {
        let now = Timestamp::now();
        wait::until("the log is shipped", wait::PATIENCE, || self.restorable(place).pop().filter(|(_, to)| *to > now));
    }

    /// Deletes the data of a single-node cluster, and starts the node again to wait for a restore. File storage is kept.
    pub fn reset_for_restore(&self) {
        self.kill(1);
        std::fs::remove_dir_all(self.node_directory(1).join("data")).expect("the node has data");
        let config = std::fs::read_to_string(self.config(1)).expect("the file is readable");
        let lines: Vec<&str> = config.lines().filter(|line| !line.starts_with("restore =")).collect();
        let config = lines.join("\n").replace("[cluster]\n", "[cluster]\nrestore = true\n");
        std::fs::write(self.config(1), config).expect("the file is writable");
        self.start_node(1);
    }

    /// Confirms the cluster's new timeline.
    ///
    /// # Panics
    /// If the cluster was not waiting for that.
    pub fn confirm_restore(&self) {
        let admin = format!("http://{}", self.admin_addr(1));
        let output = self.messenger_as("dana", &["cluster", "confirm-restore", "--admin", &admin]);
        assert!(String::from_utf8_lossy(&output.stdout).contains("the timeline is confirmed"), "{output:?}");
    }

    fn confirmed(self) -> Self {
        self.confirm_restore();
        self
    }

    /// Starts a new cluster, of any size, with the newest backup of a place, and confirms the restore.
    ///
    /// # Panics
    /// When it does not come up.
    #[must_use]
    pub fn restored(size: Size, place: &str) -> Self {
        Self::launch(size, ports::free_base(size.nodes), &["--restore", place], |_, _| Environment::new()).confirmed()
    }

    /// The same for a point in time, without the confirmation.
    ///
    /// # Panics
    /// If the cluster does not start.
    #[must_use]
    pub fn restored_at(size: Size, place: &str, time: &str) -> Self {
        Self::launch(size, ports::free_base(size.nodes), &["--restore", place, "--at", time], |_, _| Environment::new())
    }

    /// Starts a standby of this cluster, with the same token and encryption keys, and waits until it can be promoted.
    ///
    /// # Panics
    /// If the standby does not start.
    #[must_use]
    pub fn standby(&self, size: Size, place: &str) -> Self {
        let keys = fs::read(self.data().join("keys/dev.json")).expect("the cluster has keys");
        let arguments = ["--restore", place, "--standby"];
        let standby = Self::launch(size, ports::free_base(size.nodes), &arguments, |directory, _| {
            fs::create_dir_all(directory.join("data/keys")).expect("the directory is writable");
            fs::write(directory.join("data/keys/dev.json"), keys).expect("the directory is writable");
            Environment::new()
        });
        let _following = standby.status_when(1, "it follows", |status| status["standby"]["state"] == "following");
        standby
    }

    /// Waits until this standby has everything that its primary has acknowledged, with the files.
    pub fn wait_followed(&self) {
        let now = Timestamp::now();
        let _followed = self.status_when(1, "the standby has caught up", |status| {
            let until = status["standby"]["complete_until"].as_str().and_then(|time| time.parse::<Timestamp>().ok());
            until > Some(now) && status["standby"]["pending_file_parts"] == 0
        });
    }

    /// Restores and confirms the end of an encrypted continuous backup.
    ///
    /// # Panics
    /// If the cluster does not start.
    #[must_use]
    pub fn restored_encrypted(size: Size, place: &str, key_file: &str) -> Self {
        let arguments = ["--restore", place, "--at", "latest", "--key-file", key_file];
        Self::launch(size, ports::free_base(size.nodes), &arguments, |_, _| Environment::new()).confirmed()
    }

    /// Restores the newest backup with the given file storage, without the confirmation.
    ///
    /// # Panics
    /// If the cluster does not start.
    #[must_use]
    pub fn restored_with_media(size: Size, place: &str, media: &str) -> Self {
        let arguments = ["--restore", place, "--media", media];
        Self::launch(size, ports::free_base(size.nodes), &arguments, |_, _| Environment::new())
    }

    /// Restores and confirms the newest backup, with the contents of the original cluster's key file, whose encryption keys are not in a backup.
    ///
    /// # Panics
    /// If the cluster does not start.
    #[must_use]
    pub fn restored_with_keys(size: Size, place: &str, keys: &[u8]) -> Self {
        Self::launch(size, ports::free_base(size.nodes), &["--restore", place], |directory, _| {
            std::fs::create_dir_all(directory.join("data/keys")).expect("the directory is writable");
            std::fs::write(directory.join("data/keys/dev.json"), keys).expect("the directory is writable");
            Environment::new()
        })
        .confirmed()
    }
}
