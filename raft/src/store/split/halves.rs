//! The two halves of a group's rows, while they are being copied.
//!
//! Owns: the generations that hold the halves, and how rows get there.
//! Must not know: which half a row belongs to (see [`messenger_machine::split`]), or when to copy.
//! Invariants: nothing refers to the halves until the split is committed, so the next start deletes what a crash leaves; a half that
//! is not kept is deleted with this value.

use crate::blocking::at_normal_priority;
use crate::snapshot::SnapshotError;
use crate::store::engine::{Engine, bounds, read_error};
use crate::store::keys::{self, Generation, STATE_PREFIX};
use crate::store::snapshot::files::{self, Files, Workplace};
use crate::store::{Inner, Moment, StoreError};
use crate::types::GroupId;
use messenger_machine::split::{Half, Side, side_of};
use messenger_proto::split::Split;
use rocksdb::WriteBatch;
use std::sync::Arc;

/// The amount of work between two pauses, in bytes.
const BURST_BYTES: usize = 256 << 10;
/// The work of handling one row, beyond its bytes.
const ROW_COST: usize = 128;

/// One half, and where it is stored.
#[derive(Debug, Clone, Copy)]
pub(super) struct Target {
    pub(super) half: Half,
    pub(super) group: GroupId,
    pub(super) generation: Generation,
}

impl Target {
    pub(super) fn prefix(self) -> [u8; STATE_PREFIX] {
        keys::state_prefix(self.group, self.generation)
    }

    pub(super) fn takes(self, side: Side) -> bool {
        matches!((self.half, side), (_, Side::Both) | (Half::Lower, Side::Lower) | (Half::Upper, Side::Upper))
    }
}

fn side_at(key: &[u8], value: &[u8], at: u32) -> Result<Side, StoreError> {
    side_of(key, value, at).map_err(|error| StoreError::Corrupt(error.to_string()))
}

/// See the module.
pub(super) struct Halves {
    store: Arc<Inner>,
    at: u32,
    /// The prefix of the undivided rows.
    source: [u8; STATE_PREFIX],
    pub(super) lower: Target,
    pub(super) upper: Target,
    kept: Vec<GroupId>,
}

impl Halves {
    /// Reserves two empty halves for the rows of `parent` in generation `source`.
    pub(super) fn reserve(
        store: &Arc<Inner>,
        parent: GroupId,
        source: Generation,
        split: Split,
    ) -> Result<Self, StoreError> {
        let target = |half, group| {
            let generation = store.group(group)?.machine().reserve();
            Ok::<_, StoreError>(Target { half, group, generation })
        };
        Ok(Self {
            store: Arc::clone(store),
            at: split.at,
            source: keys::state_prefix(parent, source),
            lower: target(Half::Lower, parent)?,
            upper: target(Half::Upper, GroupId::of_shard(split.child))?,
            kept: Vec::new(),
        })
    }

    fn engine(&self) -> &Engine {
        &self.store.engine
    }

    /// Marks a half as being in use.
    pub(super) fn keep(&mut self, target: Target) {
        self.kept.push(target.group);
    }

    pub(super) fn side_of(&self, key: &[u8], value: &[u8]) -> Result<Side, StoreError> {
        side_at(key, value, self.at)
    }

    /// Copies about one file's worth of rows, starting at the key `from`. Calls `pause` between bursts, and stops early if that returns
    /// false. Returns the first key that was not copied, or `None` at the end.
    pub(super) async fn copy_from<Pause: Future<Output = bool>>(
        &self,
        from: &[u8],
        pause: impl Fn() -> Pause,
    ) -> Result<Option<Vec<u8>>, SnapshotError> {
        let engine = self.engine();
        let path = |target: Target| engine.incoming().join(format!("{}-{}", target.group, target.generation.0));
        let (lower_path, upper_path) = (path(self.lower), path(self.upper));
        let _workplaces = (Workplace::create(&lower_path)?, Workplace::create(&upper_path)?);
        let table = engine.options.family(keys::STATE, None);
        let mut lower = Files::new(&lower_path, &table, self.lower.prefix(), &engine.options);
        let mut upper = Files::new(&upper_path, &table, self.upper.prefix(), &engine.options);

        let mut options = bounds([&self.source, from].concat(), keys::successor(&self.source));
        // The cache is for the rows that requests read.
        options.fill_cache(false);
        let mut rows = engine.db().raw_iterator_cf_opt(engine.family(keys::STATE), options);
        let (mut bytes, mut burst) = (0, 0);
        rows.seek_to_first();
        while let Some((key, value)) = rows.item() {
            let key = &key[STATE_PREFIX..];
            let side = self.side_of(key, value)?;
            if self.lower.takes(side) {
                lower.put(key, value)?;
            }
            if self.upper.takes(side) {
                upper.put(key, value)?;
            }
            bytes += (key.len() + value.len()) as u64;
            burst += ROW_COST + key.len() + value.len();
            rows.next();
            if bytes >= engine.options.snapshot_file_bytes {
                break;
            }
            if burst >= BURST_BYTES {
                burst = 0;
                if !pause().await {
                    break;
                }
            }
        }
        rows.status().map_err(|error| read_error(&error))?;
        let next = rows.key().map(|key| key[STATE_PREFIX..].to_vec());
        let (store, finished) = (Arc::clone(&self.store), [lower.finish()?, upper.finish()?].concat());
        at_normal_priority(move || files::ingest(&store.engine, finished, "splitting a shard"))?;
        engine.reach(Moment::HalvesIngested)?;
        Ok(next)
    }

    /// Makes the halves agree with the current values of these keys. At a low priority, this would not keep up with a busy shard.
    pub(super) fn update(&self, changed: &[Vec<u8>]) -> Result<(), StoreError> {
        let (store, changed) = (Arc::clone(&self.store), changed.to_vec());
        let (source, at, targets) = (self.source, self.at, [self.lower, self.upper]);
        at_normal_priority(move || {
            let (engine, mut batch) = (&store.engine, WriteBatch::default());
            let state = engine.family(keys::STATE);
            for key in &changed {
                let value = engine.get(keys::STATE, &[&source, key.as_slice()].concat())?;
                // A row never changes sides, but the side of a deleted row is unknown.
                let side = value.as_ref().map_or(Ok(Side::Both), |value| side_at(key, value, at))?;
                for target in targets.iter().filter(|target| target.takes(side)) {
                    let full = [&target.prefix(), key.as_slice()].concat();
                    match &value {
                        Some(value) => batch.put_cf(state, full, value),
                        None => batch.delete_cf(state, full),
                    }
                }
            }
            engine.write(batch)
        })
    }

    /// The approximate percentage of the rows that lie before a key. Always below 100.
    pub(super) fn percent_before(&self, key: &[u8]) -> u32 {
        let size = |to: &[u8]| self.engine().state_bytes(&self.source, to);
        let (before, all) = (size(&[&self.source, key].concat()), size(&keys::successor(&self.source)));
        (before * 100 / all.max(1)).min(99) as u32
    }
}

impl Drop for Halves {
    fn drop(&mut self) {
        for target in [self.lower, self.upper].into_iter().filter(|target| !self.kept.contains(&target.group)) {
            // A failure stops the node, and the next start deletes the rows.
            let _ = self.engine().drop_generation(target.group, target.generation);
        }
    }
}
