//! Simulated node: a real one on a runtime of its own, which can crash at any moment.
//!
//! Owns: its runtime, its beginning, and its end, which comes without notice and takes what was not synced.
//! Must not know: when either comes.
//! Invariants: nothing of a node outlives its runtime, so it can begin again on what its disk was sure of.

use super::machine::Page;
use super::part::Part;
use crate::power::cut::{self, Lost};
use messenger_base::config::{Config, ConfigError, Overrides};
use messenger_node::boot::{self, BootError, Join, Joining};
use messenger_proto::version::Versions;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

/// How long a sync takes on a disk that is well.
const SYNC: Duration = Duration::from_millis(1);
/// Bytes of memory for storage. So much is never written between two starts, so nothing leaves memory at a moment that would
/// depend on the database's own threads.
const STORE_BYTES: u64 = 1 << 30;

/// A node, running or not.
pub struct Node {
    file: PathBuf,
    running: Option<(Part, JoinHandle<Result<(), BootError>>)>,
    /// It stands still.
    pub still: bool,
    /// How long a sync takes.
    pub sync: Duration,
    /// The versions that it supports from its next start.
    pub versions: Versions,
    /// Reads its configuration file.
    pub load: fn(&Path) -> Result<Config, ConfigError>,
    /// The nodes through which it joins, unless it is an initial node.
    pub join: Option<Join>,
    /// The node is being removed, so it is expected to stop.
    pub is_leaving: bool,
    /// The node is shutting down, and then starts again.
    pub is_upgrading: bool,
    stop: Arc<Notify>,
}

impl Node {
    /// A node that has yet to start, by its configuration.
    pub fn new(file: PathBuf) -> Self {
        let load = |file: &Path| Config::load(file, &Overrides::default());
        Self {
            file,
            running: None,
            still: false,
            sync: SYNC,
            versions: Versions::SPOKEN,
            load,
            join: None,
            is_leaving: false,
            is_upgrading: false,
            stop: Arc::default(),
        }
    }

    /// What it runs on, if it does and doesn't stand still.
    pub fn part(&self) -> Option<&Part> {
        self.running.as_ref().filter(|_| !self.still).map(|(part, _)| part)
    }

    /// The same, to have its turn.
    pub fn part_mut(&mut self) -> Option<&mut Part> {
        self.running.as_mut().filter(|_| !self.still).map(|(part, _)| part)
    }

    /// Its disk is as it was in the beginning.
    pub fn heal(&mut self) {
        self.sync = SYNC;
    }

    /// Starts it, by its number on the machine.
    ///
    /// # Panics
    /// When its configuration is wrong.
    pub fn start(&mut self, number: u16, page: &Arc<Page>) {
        let (file, load) = (self.file.clone(), self.load);
        let read = move || {
            let mut config = load(&file)?;
            config.limits.store_bytes = STORE_BYTES;
            config.audit.enabled = false;
            config.log.filter = std::env::var("MESSENGER_LOG").unwrap_or_else(|_| "off".into());
            Ok(config)
        };
        let config = read().unwrap_or_else(|error: ConfigError| panic!("{error}"));
        let part = Part::new(number, page);
        let join = self.join.clone().map(|join| -> Joining { Box::new(|| Ok(join)) });
        let life = part.runtime().spawn(boot::run_here(config, join, Box::new(read), self.versions, self.stop.clone()));
        self.running = Some((part, life));
        self.still = false;
    }

    /// Begins a graceful shutdown. The next start supports all versions.
    pub fn stop_for_upgrade(&mut self) {
        (self.is_upgrading, self.versions) = (true, Versions::SPOKEN);
        self.stop.notify_one();
        if let Some(part) = self.part_mut() {
            part.rouse();
        }
    }

    /// Why it has ended by itself, if it has.
    pub fn ended(&mut self) -> Option<String> {
        let (part, life) = self.running.as_mut().filter(|(_, life)| life.is_finished())?;
        Some(match part.runtime().block_on(life) {
            Ok(Ok(())) => "as if it had been told to".into(),
            Ok(Err(error)) => error.to_string(),
            Err(panicked) => panicked.to_string(),
        })
    }

    /// Ends it at once, and takes from its disk what was not synced, by the records in `synced`.
    ///
    /// # Errors
    /// What the file system says.
    pub fn crash(&mut self, synced: &Path) -> io::Result<Lost> {
        if self.running.take().is_none() {
            return Ok(Lost::default());
        }
        let data = self.file.with_file_name("data");
        if data.exists() { cut::cut(synced, &data) } else { Ok(Lost::default()) }
    }
}
