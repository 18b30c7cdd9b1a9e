//! Receiver of snapshots: writes frames into SST files.
//!
//! Owns: turning frames into sorted files that the database can take in as they are.
//! Must not know: who sends them.
//! Invariants: one at a time per node, until it is installed or dropped; rows are written under a generation of their
//! own, so the files overlap with nothing; nothing outside the group's key range can be written, whatever is sent;
//! files that are not installed are deleted, at the latest at the next start.

use super::files::{Files, Workplace};
use super::frame::Header;
use super::room;
use super::sequence::Sequence;
use crate::blocking;
use crate::snapshot::SnapshotError;
use crate::store::group::Group;
use crate::store::keys::{self, Generation};
use crate::store::{Inner, SnapshotMeta};
use bytes::Bytes;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio::task::JoinHandle;

/// Frames that wait for the disk.
const WRITE_BEHIND: usize = 2;

/// A snapshot that came whole and can be installed.
pub struct ReceivedSnapshot {
    pub(super) header: Box<Header>,
    pub(super) generation: Generation,
    pub(super) files: Vec<PathBuf>,
    pub(super) workplace: Workplace,
    pub(super) permit: OwnedSemaphorePermit,
}

impl ReceivedSnapshot {
    /// What it covers: what the consensus core must be told.
    #[must_use]
    pub fn meta(&self) -> &SnapshotMeta {
        &self.header.meta
    }

    pub(crate) fn run_gaps(&self) -> &messenger_machine::history::RunGaps {
        &self.header.run_gaps
    }
}

/// Takes a snapshot's frames.
pub struct SnapshotSink {
    frames: mpsc::Sender<Bytes>,
    /// Taken once its failure was reported.
    writer: Option<JoinHandle<Result<Written, SnapshotError>>>,
    generation: Generation,
    workplace: Workplace,
    permit: OwnedSemaphorePermit,
}

const ENDED: SnapshotError = SnapshotError::Damaged("the transfer continued after a failure");

struct Written {
    header: Header,
    files: Vec<PathBuf>,
}

impl SnapshotSink {
    pub(in crate::store) async fn open(store: &Arc<Inner>, group: Arc<Group>) -> Result<Self, SnapshotError> {
        // Before it waits for its turn: others' snapshots may well have room.
        let least = group.machine().shortage.least(Instant::now());
        room::check(store.engine.root(), store.engine.options.disk_reserve_bytes.get(), least)?;
        let permit = Arc::clone(&store.receipts).acquire_owned().await.expect("the semaphore is never closed");
        let generation = group.machine().reserve();
        let path = store.engine.incoming().join(format!("{}-{}", group.id, generation.0));
        let workplace = Workplace::create(&path)?;
        let (frames, mut queue) = mpsc::channel::<Bytes>(WRITE_BEHIND);
        let options = store.engine.options.clone();
        let writer = blocking::take_turns(async move {
            let table = options.family(keys::STATE, None);
            let prefix = keys::state_prefix(group.id, generation);
            let mut files = Files::new(&path, &table, prefix, &options);
            let mut sequence = Sequence::of(group.id);
            while let Some(bytes) = queue.recv().await {
                let taken = sequence.take(&bytes, |key, value| files.put(key, value));
                if let Err(SnapshotError::NoRoom { .. }) = taken {
                    group.machine().shortage.note(files.bytes(), Instant::now());
                }
                taken?;
            }
            let header = sequence.finish()?;
            Ok(Written { header, files: files.finish()? })
        });
        Ok(Self { frames, writer: Some(writer), generation, workplace, permit })
    }

    /// Takes the next frame; waits for the disk.
    ///
    /// # Errors
    /// [`SnapshotError`] when this or an earlier frame is damaged or can't be stored; the sink is then useless.
    pub async fn write(&mut self, frame: Bytes) -> Result<(), SnapshotError> {
        if self.frames.send(frame).await.is_ok() {
            return Ok(());
        }
        // The thread ends before the frames do only when it failed.
        self.outcome().await.and(Err(ENDED))
    }

    async fn outcome(&mut self) -> Result<Written, SnapshotError> {
        let writer = self.writer.take().ok_or(ENDED)?;
        writer.await.map_err(|error| SnapshotError::Files(format!("the writing thread ended: {error}")))?
    }

    /// Ends the snapshot, once every frame was written.
    ///
    /// # Errors
    /// [`SnapshotError`] when something is missing or wrong.
    pub async fn finish(mut self) -> Result<ReceivedSnapshot, SnapshotError> {
        // Closes the queue, so that the thread comes to its end.
        self.frames = mpsc::channel(1).0;
        let Written { header, files } = self.outcome().await?;
        let Self { generation, workplace, permit, .. } = self;
        Ok(ReceivedSnapshot { header: Box::new(header), generation, files, workplace, permit })
    }
}
