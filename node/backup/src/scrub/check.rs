//! The steps of a pass.
//!
//! Every pass first reads the objects that are known to be damaged. A *full* pass then reads each shard's segments, each shard's
//! files, and the backups. A *budgeted* pass compares the same data with listings, and then reads contents from where the previous
//! pass stopped, until its allowance is spent. If the allowance covers everything, it continues as a full pass.
//!
//! Owns: the order of those phases, and the cursor between steps.
//! Must not know: when a pass runs, or how the allowance is computed.
//! Invariants: an outage is an error, never damage. A pass counts a damaged object once, unless its node changes.

use super::budget::Allowance;
use super::findings::{Checked, Kind, Target};
use super::media::{Depth, MediaStep, Position};
use crate::log::{self, History};
use crate::manifest::{Manifest, Origin};
use crate::{BackupStore, BackupStoreError, Findings, Inspection, LocalFiles, Scope, Verification};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::Millis;
use messenger_router::Router;
use messenger_storage::media::{Listing, Media, Pace};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::Instant;

/// A step over the contents of backups ends after this time. Each step lists a folder and reads an index again.
const BACKUP_STEP_FOR: Duration = Duration::from_mins(2);
/// However slow that is, such a step considers this many objects.
const BACKUP_STEP_OBJECTS_MIN: u32 = 16;

/// The stores that a pass checks.
pub struct Checker {
    /// The connection to the shards.
    pub router: Arc<Router>,
    /// File storage.
    pub media: Option<Media>,
    /// The backup location.
    pub backups: Option<BackupStore>,
    /// This cluster.
    pub origin: Origin,
}

/// What a step needs to know about its pass.
#[derive(Default)]
pub struct PassContext {
    /// Limits and counts the reads of the step from both stores.
    pub pace: Pace,
    /// What the step may read; `None` if the cluster has no budget yet.
    pub allowance: Option<Allowance>,
    /// Where the reading of contents continues.
    pub position: Vec<u8>,
    /// The objects that were known to be damaged when the pass began.
    pub known: Vec<Target>,
    /// The problems that the pass has reported, and the names of their objects.
    pub reported: BTreeSet<String>,
    /// File storage is listed once in a pass.
    pub listing: OnceCell<Listing>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
enum Cursor {
    Known {
        is_full: bool,
    },
    Full(Position),
    /// With the size of what has been listed.
    ListMedia(Position, u64),
    ListBackups {
        shard: u32,
        bytes: u64,
    },
    Contents,
}

/// The position of the reading of contents.
#[derive(Serialize, Deserialize)]
enum Reading {
    Media(Position),
    Backups(String),
}

fn encode(value: &impl Serialize) -> Vec<u8> {
    // Cursors have no maps, so this cannot fail.
    serde_json::to_vec(value).unwrap_or_default()
}

/// The first cursor of a pass that reads everything, regardless of the budget.
#[must_use]
pub fn full_pass() -> Vec<u8> {
    encode(&Cursor::Known { is_full: true })
}

impl Checker {
    /// Continues a pass, or starts one if the cursor is empty. It can be cancelled at any point.
    ///
    /// # Errors
    /// The error of a shard or a store; retry with the same cursor.
    pub async fn step(&self, cursor: &[u8], pass: &PassContext) -> Result<Checked, Refusal> {
        let cursor = serde_json::from_slice(cursor).unwrap_or(Cursor::Known { is_full: pass.allowance.is_none() });
        let mut step = Step {
            router: &self.router,
            files: self.media.clone().map(|media| LocalFiles(media, pass.pace.clone())),
            backups: self.backups.as_ref().map(|store| store.paced(pass.pace.clone())),
            origin: self.origin,
            pass,
            checked: Checked::default(),
        };
        let next = Box::pin(step.run(cursor)).await;
        let next = next.map_err(|error| Refusal::new(ErrorCode::StorageUnavailable, error.to_string()))?;
        Ok(Checked { next: next.as_ref().map(encode), ..step.checked })
    }
}

struct Step<'a> {
    router: &'a Router,
    files: Option<LocalFiles>,
    backups: Option<BackupStore>,
    origin: Origin,
    pass: &'a PassContext,
    checked: Checked,
}

impl Step<'_> {
    async fn run(&mut self, cursor: Cursor) -> Result<Option<Cursor>, BackupStoreError> {
        Ok(match cursor {
            Cursor::Known { is_full } => {
                Box::pin(self.read_known()).await?;
                Some(if is_full { Cursor::Full(Position::start()) } else { Cursor::ListMedia(Position::start(), 0) })
            }
            Cursor::Full(Position::End) => {
                Box::pin(self.verify_backups()).await?;
                self.checked.has_read_all = true;
                None
            }
            Cursor::Full(from) => Some(Cursor::Full(self.walk_media(from, Depth::Contents(None)).await?.0)),
            Cursor::ListMedia(Position::End, bytes) => Some(Cursor::ListBackups { shard: 0, bytes }),
            Cursor::ListMedia(from, bytes) => {
                let (next, listed, _) = self.walk_media(from, Depth::Existence).await?;
                Some(Cursor::ListMedia(next, bytes + listed))
            }
            Cursor::ListBackups { shard, bytes } => Some(Box::pin(self.list_backups(shard, bytes)).await?),
            Cursor::Contents => Box::pin(self.read_contents()).await?.then_some(Cursor::Contents),
        })
    }

    fn allowance(&self) -> Allowance {
        self.pass.allowance.unwrap_or_default()
    }

    /// Returns the next position, the size of the objects that were passed, and whether the allowance is spent.
    async fn walk_media(&mut self, from: Position, depth: Depth) -> Result<(Position, u64, bool), BackupStoreError> {
        let Some(files) = &self.files else { return Ok((Position::End, 0, false)) };
        let mut step = MediaStep::new(self.router, files, self.backups.as_ref(), self.pass, &mut self.checked);
        let next = Box::pin(step.walk(from, depth)).await?;
        Ok((next, step.bytes, step.is_spent))
    }

    async fn read_known(&mut self) -> Result<(), BackupStoreError> {
        let (pass, mut paths) = (self.pass, Vec::new());
        let mut media = (self.files.as_ref())
            .map(|files| MediaStep::new(self.router, files, self.backups.as_ref(), pass, &mut self.checked));
        for target in &pass.known {
            match (target, &mut media) {
                (Target::Backup(path), _) => paths.push(path),
                (Target::Stored(suspect), Some(media)) => Box::pin(media.examine(*suspect)).await?,
                (Target::Stored(_), None) => {}
            }
        }
        drop(media);
        let is_read = |target: &&Target| self.backups.is_some() || matches!(target, Target::Stored(_));
        self.checked.read_again = pass.known.iter().filter(is_read).map(ToString::to_string).collect();
        let Some(store) = self.backups.as_ref().filter(|_| !paths.is_empty()) else { return Ok(()) };
        let mut inspection = Inspection::begin(store, self.files.as_ref(), self.origin).await?;
        for path in paths {
            inspection.read_again(path).await?;
        }
        let found = inspection.finish();
        self.add(found).await
    }

    async fn verify_backups(&mut self) -> Result<(), BackupStoreError> {
        let Some(store) = &self.backups else { return Ok(()) };
        let verification =
            Verification { scope: Scope::Cluster(self.origin), media: self.files.as_ref(), repairs: true };
        let found = match verification.run(store).await {
            Err(BackupStoreError::MissingKey(_)) => return Box::pin(self.list_all_backups()).await,
            found => found?,
        };
        let damage = found.damage().map(|line| (line.clone(), found.paths.get(line).cloned())).collect();
        self.add(Findings {
            repaired: found.repaired,
            damage,
            is_newest_damaged: found.is_newest_damaged,
            listed_bytes: 0,
        })
        .await
    }

    /// Checks what can be checked without the secret keys: that every object exists, and has the right size.
    async fn list_all_backups(&mut self) -> Result<(), BackupStoreError> {
        let Some(store) = &self.backups else { return Ok(()) };
        let mut inspection = Inspection::begin(store, self.files.as_ref(), self.origin).await?;
        inspection.list_shared().await?;
        for shard in 0..inspection.shards() {
            Box::pin(inspection.list_shard(shard, &|_| true)).await?;
        }
        let found = inspection.finish();
        self.add(found).await
    }

    async fn list_backups(&mut self, shard: u32, mut bytes: u64) -> Result<Cursor, BackupStoreError> {
        let (allowance, pass) = (self.allowance(), self.pass);
        if let Some(store) = &self.backups {
            let mut inspection = Inspection::begin(store, self.files.as_ref(), self.origin).await?;
            let shards = inspection.shards();
            if shard == 0 {
                inspection.list_shared().await?;
            }
            // The rows of older backups must leave most of the allowance for contents.
            let limit = allowance.bytes / 4 / u64::from(shards.max(1));
            Box::pin(inspection.list_shard(shard, &|size| pass.pace.bytes() + size <= limit)).await?;
            let found = inspection.finish();
            bytes += found.listed_bytes;
            self.add(found).await?;
            if shard + 1 < shards {
                return Ok(Cursor::ListBackups { shard: shard + 1, bytes });
            }
        }
        self.checked.stored_bytes = Some(bytes);
        // A full pass also compares the log with its index. It reads some objects twice.
        let covers_all = pass.pace.bytes().saturating_add(bytes.saturating_mul(2)) < allowance.bytes;
        Ok(if covers_all { Cursor::Full(Position::start()) } else { Cursor::Contents })
    }

    /// Returns whether the pass continues.
    async fn read_contents(&mut self) -> Result<bool, BackupStoreError> {
        let allowance = self.allowance();
        if allowance.bytes == 0 {
            return Ok(false);
        }
        let (next, is_spent) =
            match serde_json::from_slice(&self.pass.position).unwrap_or(Reading::Media(Position::start())) {
                Reading::Media(Position::End) => (Some(Reading::Backups(String::new())), false),
                Reading::Media(from) => {
                    let (next, _, is_spent) = self.walk_media(from, Depth::Contents(Some(allowance))).await?;
                    (Some(Reading::Media(next)), is_spent)
                }
                Reading::Backups(after) => self.read_backups(after).await?,
            };
        self.checked.has_read_all = next.is_none();
        self.checked.position = next.as_ref().map(encode);
        Ok(next.is_some() && !is_spent)
    }

    /// Returns the next position, and whether the allowance is spent.
    async fn read_backups(&mut self, after: String) -> Result<(Option<Reading>, bool), BackupStoreError> {
        let readable = self.backups.as_ref().filter(|store| store.require_secret_keys().is_ok());
        let Some(store) = readable else { return Ok((None, false)) };
        let (allowance, pass, until) = (self.allowance(), self.pass, Instant::now() + BACKUP_STEP_FOR);
        let (is_spent, objects) = (AtomicBool::new(false), AtomicU32::new(0));
        let may_read = |size: u64| {
            let is_allowed = allowance.covers(pass.pace.bytes(), size);
            is_spent.store(!is_allowed, Relaxed);
            is_allowed && (objects.fetch_add(1, Relaxed) < BACKUP_STEP_OBJECTS_MIN || Instant::now() < until)
        };
        let mut inspection = Inspection::begin(store, self.files.as_ref(), self.origin).await?;
        let next = Box::pin(inspection.read_from(after, &may_read)).await?;
        let found = inspection.finish();
        self.add(found).await?;
        Ok((next.map(Reading::Backups), is_spent.load(Relaxed)))
    }

    async fn add(&mut self, found: Findings) -> Result<(), BackupStoreError> {
        // A backup that was made during the check may have reused the damaged objects.
        if found.is_newest_damaged
            && let Some(store) = &self.backups
            && let Some(newest) = store.newest_of(self.origin).await?.filter(|it| it.missing_segments() == 0)
        {
            log::mark_damaged(store, &newest).await?;
        }
        self.checked.repaired += found.repaired;
        for (problem, path) in found.damage {
            if !self.pass.reported.contains(&problem) {
                self.checked.add(Kind::Backup, path.map(Target::Backup), problem);
            }
        }
        Ok(())
    }
}

/// The newest time that a cluster can be restored to, from backups that are not known to lack messages.
///
/// # Errors
/// [`BackupStoreError`] if the location cannot be read.
pub async fn newest_restorable(store: &BackupStore, origin: Origin) -> Result<Option<Millis>, BackupStoreError> {
    let damaged = log::marked_damaged(store, origin).await?;
    let is_usable =
        |it: &Manifest| it.origin() == origin && it.missing_segments() == 0 && Some(it.backup_id) != damaged;
    let Some(base) = store.newest(is_usable).await? else { return Ok(None) };
    // The damage may be in the log.
    if damaged > Some(base.backup_id) {
        return Ok(Some(base.made_at.0));
    }
    Ok(History::of_backups(store, &[base]).await?.pop().map(|history| history.latest().time()))
}
