//! The file that preserves last-seen times over a restart.
//!
//! Owns: reading and replacing the file, and when a write is due.
//! Must not know: how presence is derived or published.
//! Invariants: the file is replaced atomically. It is only a cache, so a node runs without it if it cannot be read or written.

use messenger_proto::ephemeral::Presence;
use messenger_proto::rpc::KnownPresence;
use messenger_proto::wire::Wire;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// The interval between writes while users are connected and nothing changes.
const REFRESH: Duration = Duration::from_secs(10);
/// The pause after a write for each of its users, which limits the disk traffic of a busy node.
const PAUSE_PER_USER: Duration = Duration::from_micros(500);

/// The content of one write.
pub(super) struct Checkpoint {
    pub(super) people: Vec<Presence>,
    /// Identifies the state from which it was taken.
    pub(super) revision: u64,
    /// Some user is not offline, so a time advances without a new revision.
    pub(super) has_sessions: bool,
}

pub(super) struct CheckpointFile {
    path: PathBuf,
    revision: u64,
    not_before: Instant,
    refresh_at: Option<Instant>,
    has_failed: bool,
}

impl CheckpointFile {
    pub(super) fn new(path: PathBuf) -> Self {
        Self { path, revision: 0, not_before: Instant::now(), refresh_at: None, has_failed: false }
    }

    pub(super) fn read(&self) -> Vec<Presence> {
        match fs::read(&self.path).and_then(|bytes| KnownPresence::from_wire(&bytes).map_err(io::Error::other)) {
            Ok(known) => known.people,
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            Err(error) => {
                tracing::warn!(path = %self.path.display(), %error, "cannot read the last-seen times");
                Vec::new()
            }
        }
    }

    /// Whether to write now. The last write before a shutdown is not delayed.
    pub(super) fn is_due(&self, revision: u64, is_last: bool) -> bool {
        let has_passed = |at: Instant| is_last || at <= Instant::now();
        has_passed(self.not_before) && (revision != self.revision || self.refresh_at.is_some_and(has_passed))
    }

    /// Blocks until the checkpoint is on disk. After a failure, another write is due in [`REFRESH`].
    pub(super) fn write(&mut self, Checkpoint { people, revision, has_sessions }: Checkpoint) {
        let pause = PAUSE_PER_USER.saturating_mul(u32::try_from(people.len()).unwrap_or(u32::MAX));
        let result = self.replace(&KnownPresence { people }.to_wire());
        if let (Err(error), false) = (&result, self.has_failed) {
            tracing::warn!(path = %self.path.display(), %error, "cannot save the last-seen times");
        }
        let now = Instant::now();
        (self.revision, self.has_failed, self.not_before) = (revision, result.is_err(), now + pause);
        self.refresh_at = (has_sessions || self.has_failed).then_some(now + REFRESH);
    }

    fn replace(&self, bytes: &[u8]) -> io::Result<()> {
        let temporary = self.path.with_extension("new");
        let mut file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&temporary)?;
        file.write_all(bytes)?;
        file.sync_data()?;
        fs::rename(temporary, &self.path)
    }
}
