//! The progress objects in a backup location.
//!
//! A node writes each version of its progress as a new object, `hour-HOUR/TIME-NODE-TIMELINE-HOUR`. It writes the first version of
//! each hour as `NODE-TIMELINE-HOUR` too. Those *hourly* objects show which folders have each node's newest version, so a reader
//! lists few objects even if no node may delete any. Nodes of release 0.5.0 read only hourly objects, and overwrite their own. Before
//! version 11, the name was `NODE`.
//!
//! Owns: their names, and which of them are read.
//! Must not know: what progress means.
//! Invariants: they only summarize the segments, from which they can be rebuilt.

use super::super::encryption::Wanted;
use super::super::manifest::Origin;
use super::super::store::{BackupStore, BackupStoreError, unless_damaged};
use super::progress::{Progress, Timelines};
use super::segments::{seal, unseal};
use super::{CONCURRENCY, LOG, NODE_SKEW_MS, PROGRESS, folder};
use futures_util::future::try_join_all;
use object_store::ObjectMeta;
use object_store::path::Path as Place;
use std::collections::{BTreeMap, BTreeSet};

/// The writer of progress that was rebuilt from the segments. No node has this id.
const REBUILT: u64 = 0;
const HOUR_MS: u64 = 3_600_000;
/// The versions that remain of each node, so that a reader that has just listed them still finds one.
pub(super) const KEPT_VERSIONS: usize = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RecordName {
    pub(super) node: u64,
    pub(super) timeline: u64,
    pub(super) hour: u64,
    /// It is 0 for an hourly object.
    pub(super) time: u64,
}

fn hour_folder(origin: Origin, hour: u64) -> String {
    format!("{}/hour-{hour}", folder(origin, PROGRESS))
}

fn names_of(objects: &[ObjectMeta]) -> BTreeSet<RecordName> {
    objects.iter().filter_map(|object| RecordName::parse(&object.location)).collect()
}

/// The result of reading one object.
enum Loaded {
    Intact(Progress),
    Damaged,
    /// It was superseded and deleted after the listing.
    Deleted,
    /// Its node has written nothing since its key was removed from the key file.
    OtherKey(String),
}

impl RecordName {
    fn parse(place: &Place) -> Option<Self> {
        match place.filename()?.split('-').map(|number| number.parse().ok()).collect::<Option<Vec<u64>>>()?[..] {
            [node] => Some(Self { node, timeline: 0, hour: 0, time: 0 }),
            [node, timeline, hour] => Some(Self { node, timeline, hour, time: 0 }),
            [time, node, timeline, hour] => Some(Self { node, timeline, hour, time }),
            _ => None,
        }
    }

    fn writer(self) -> (u64, u64) {
        (self.timeline, self.node)
    }

    /// The earliest time at which it can have been written.
    fn start(self) -> u64 {
        self.time.max(self.hour.saturating_mul(HOUR_MS))
    }

    pub(super) fn place(self, origin: Origin) -> Place {
        let Self { node, timeline, hour, time } = self;
        Place::from(match (timeline, hour, time) {
            (0, 0, 0) => format!("{}/{node}", folder(origin, PROGRESS)),
            (_, _, 0) => format!("{}/{node}-{timeline}-{hour}", folder(origin, PROGRESS)),
            _ => format!("{}/{time:015}-{node}-{timeline}-{hour}", hour_folder(origin, hour)),
        })
    }

    pub(super) async fn write(
        self,
        store: &BackupStore,
        origin: Origin,
        progress: &Progress,
    ) -> Result<(), BackupStoreError> {
        let json = serde_json::to_vec(progress).map_err(|error| BackupStoreError::Unusable(error.to_string()))?;
        let content = seal(json);
        store.put_summarized(&self.place(origin), content.clone(), content).await
    }

    async fn load(self, store: &BackupStore, origin: Origin) -> Result<Loaded, BackupStoreError> {
        let place = self.place(origin);
        let object = match Box::pin(store.read(&place, Wanted::Either)).await {
            Err(BackupStoreError::MissingKey(why)) => return Ok(Loaded::OtherKey(why)),
            object => unless_damaged(object)?,
        };
        let progress = object.and_then(|it| unseal(&it.bytes)).and_then(|json| serde_json::from_slice(&json).ok());
        if let Some(progress) = progress {
            return Ok(Loaded::Intact(progress));
        }
        Ok(if store.exists(&place).await? { Loaded::Damaged } else { Loaded::Deleted })
    }
}

/// The hourly objects, and the versions in the last hour of each node.
async fn list(store: &BackupStore, origin: Origin) -> Result<BTreeSet<RecordName>, BackupStoreError> {
    let (hourly, folders) = store.list_level(&folder(origin, PROGRESS)).await?;
    let mut names = names_of(&hourly);
    let existing: BTreeSet<u64> =
        folders.iter().filter_map(|folder| folder.filename()?.strip_prefix("hour-")?.parse().ok()).collect();
    let last_hours: BTreeMap<(u64, u64), u64> = names.iter().map(|name| (name.writer(), name.hour)).collect();
    // The newest folder is listed even if its hourly objects are lost.
    let mut hours: BTreeSet<u64> = last_hours.into_values().chain(existing.last().copied()).collect();
    hours.retain(|hour| existing.contains(hour));
    for hour in hours {
        names.extend(names_of(&store.list(&hour_folder(origin, hour)).await?));
    }
    Ok(names)
}

/// The objects of all clusters that are no longer read.
pub(in super::super) async fn superseded_progress(store: &BackupStore) -> Result<Vec<Place>, BackupStoreError> {
    let mut superseded = Vec::new();
    for cluster in store.subfolders(LOG).await? {
        let objects = store.list(&format!("{cluster}/{PROGRESS}")).await?.into_iter();
        let named: BTreeMap<RecordName, Place> =
            objects.filter_map(|it| Some((RecordName::parse(&it.location)?, it.location))).collect();
        let mut newer: BTreeMap<_, usize> = BTreeMap::new();
        for (name, place) in named.into_iter().rev() {
            let count = newer.entry((name.writer(), name.time == 0)).or_default();
            *count += 1;
            let kept = if name.time == 0 { 2 } else { KEPT_VERSIONS };
            if *count > kept {
                superseded.push(place);
            }
        }
    }
    Ok(superseded)
}

/// The progress objects of one cluster.
#[derive(Debug, Default)]
pub(super) struct Records {
    names: BTreeSet<RecordName>,
    /// The newest intact object of each timeline and node.
    pub(super) intact: BTreeMap<(u64, u64), Progress>,
    pub(super) damaged: Vec<RecordName>,
    /// The objects whose key is missing, each with the error.
    locked: BTreeMap<RecordName, String>,
}

impl Records {
    /// Reads the objects of all nodes and timelines, or only those of some `nodes` in the newest timeline.
    pub(super) async fn read(
        store: &BackupStore,
        origin: Origin,
        nodes: Option<&BTreeSet<u64>>,
    ) -> Result<Self, BackupStoreError> {
        Self { names: list(store, origin).await?, ..Self::default() }.load(store, origin, nodes).await
    }

    /// Updates the result of an earlier read, without reading any version twice. If that read began at `read_at`, and all nodes write
    /// versions, this lists only the recent ones.
    pub(super) async fn read_again(
        mut self,
        store: &BackupStore,
        origin: Origin,
        nodes: Option<&BTreeSet<u64>>,
        read_at: Option<u64>,
        now: u64,
    ) -> Result<Self, BackupStoreError> {
        let known: BTreeMap<(u64, u64), RecordName> = self.names.iter().map(|name| (name.writer(), *name)).collect();
        let since = read_at.map(|time| time.saturating_sub(NODE_SKEW_MS));
        let (mut records, mut is_complete) = (Self::default(), false);
        if let Some(since) = since.filter(|since| since / HOUR_MS == now / HOUR_MS) {
            let (folder, after) = (hour_folder(origin, now / HOUR_MS), format!("{since:015}"));
            records.names = names_of(&store.list_after(&folder, &after).await?);
            // If a known version has vanished without a successor, the location has lost objects.
            is_complete = known.values().all(|it| it.time < since || records.newest(it.timeline, it.node) >= Some(*it));
            records.names.extend(known.values().copied());
        }
        if !is_complete {
            records.names = list(store, origin).await?;
        }
        for (writer, name) in known {
            if name.time > 0 && records.newest(name.timeline, name.node) == Some(name) {
                records.intact.extend(self.intact.remove_entry(&writer));
            }
        }
        records.load(store, origin, nodes).await
    }

    /// [`Self::read_again`] for a reader of all nodes that is not part of the cluster. Unless `lists_all` is set, it can miss a
    /// version that took long to write. Fails if the newest object needs a missing key, because the progress would then stand still.
    pub(super) async fn poll(
        self,
        store: &BackupStore,
        origin: Origin,
        now: u64,
        lists_all: bool,
    ) -> Result<Self, BackupStoreError> {
        let read_at = self.latest().map(|name| name.start().min(now)).filter(|_| !lists_all);
        let records = self.read_again(store, origin, None, read_at, now).await?;
        if let Some(why) = records.latest().and_then(|name| records.locked.get(&name)) {
            return Err(BackupStoreError::MissingKey(why.clone()));
        }
        Ok(records)
    }

    /// The newest object of any node.
    fn latest(&self) -> Option<RecordName> {
        self.names.iter().copied().max_by_key(|name| name.start())
    }

    async fn load(
        mut self,
        store: &BackupStore,
        origin: Origin,
        nodes: Option<&BTreeSet<u64>>,
    ) -> Result<Self, BackupStoreError> {
        let (mut unread, timeline) = (Vec::from_iter(self.names.clone()), self.timeline());
        unread.retain(|it| {
            nodes.is_none_or(|nodes| it.timeline == timeline && (it.node == REBUILT || nodes.contains(&it.node)))
        });
        loop {
            unread.retain(|it| !self.intact.contains_key(&it.writer()));
            let writers = unread.chunk_by(|one, next| one.writer() == next.writer());
            let batch: Vec<RecordName> = writers.filter_map(|names| names.last().copied()).take(CONCURRENCY).collect();
            if batch.is_empty() {
                return Ok(self);
            }
            let reads: Vec<_> = batch.iter().map(|name| name.load(store, origin)).collect();
            for (loaded, name) in try_join_all(reads).await?.into_iter().zip(&batch) {
                match loaded {
                    Loaded::Intact(progress) => drop(self.intact.insert(name.writer(), progress)),
                    Loaded::Damaged => self.damaged.push(*name),
                    Loaded::Deleted => {}
                    Loaded::OtherKey(why) => {
                        self.locked.insert(*name, why);
                        unread.retain(|it| it.writer() != name.writer());
                    }
                }
            }
            unread.retain(|it| !batch.contains(it));
        }
    }

    /// A node's newest object.
    fn newest(&self, timeline: u64, node: u64) -> Option<RecordName> {
        let last = RecordName { node, timeline, hour: u64::MAX, time: u64::MAX };
        self.names.range(..=last).next_back().copied().filter(|name| name.writer() == last.writer())
    }

    /// The newest timeline.
    pub(super) fn timeline(&self) -> u64 {
        self.names.iter().map(|name| name.timeline).max().unwrap_or(0)
    }

    /// The combined progress of the nodes.
    pub(super) fn timelines(&self) -> Timelines {
        let mut timelines: Timelines = self.names.iter().map(|name| (name.timeline, Progress::default())).collect();
        for ((timeline, _), progress) in &self.intact {
            timelines.entry(*timeline).or_default().merge(progress);
        }
        timelines
    }

    /// Writes a new version of a node's progress. In a new hour, it deletes all hourly objects but the previous one.
    pub(super) async fn append(
        &mut self,
        store: &BackupStore,
        origin: Origin,
        (timeline, node): (u64, u64),
        now: u64,
        progress: &Progress,
    ) -> Result<RecordName, BackupStoreError> {
        let previous = self.newest(timeline, node);
        // The version must be the newest even if the clock has gone back.
        let time = now.max(previous.map_or(0, RecordName::start).saturating_add(1));
        let name = RecordName { node, timeline, hour: time / HOUR_MS, time };
        if previous.is_none_or(|previous| previous.hour < name.hour) {
            RecordName { time: 0, ..name }.write(store, origin, progress).await?;
            let is_hourly = |it: &RecordName| it.writer() == name.writer() && it.time == 0;
            let superseded: Vec<RecordName> = self.names.iter().copied().filter(is_hourly).rev().skip(1).collect();
            for old in superseded {
                store.discard(&old.place(origin)).await;
            }
        }
        name.write(store, origin, progress).await?;
        self.names.insert(name);
        self.intact.insert(name.writer(), progress.clone());
        Ok(name)
    }

    /// Replaces a damaged object with progress that was rebuilt from the segments. Returns false if it could not be deleted.
    pub(super) async fn rebuild(
        store: &BackupStore,
        origin: Origin,
        damaged: RecordName,
        progress: &Progress,
    ) -> Result<bool, BackupStoreError> {
        let mut records = Self { names: list(store, origin).await?, ..Self::default() };
        records.append(store, origin, (damaged.timeline, REBUILT), damaged.start(), progress).await?;
        Ok(store.discard(&damaged.place(origin)).await)
    }
}

#[cfg(test)]
mod tests {
    use super::super::progress::Span;
    use super::*;
    use crate::BackupKey;

    #[tokio::test]
    async fn polling_follows_new_versions_until_their_key_is_missing() {
        let bucket: std::sync::Arc<dyn object_store::ObjectStore> =
            std::sync::Arc::new(object_store::memory::InMemory::new());
        let open = |keys: &str| {
            BackupStore::new(std::sync::Arc::clone(&bucket), "memory".into(), Some(BackupKey::parse(keys).unwrap()))
        };
        let (old, new) = (BackupKey::generate(), BackupKey::generate());
        let (both, origin) = (format!("{new}{old}"), Origin::of(&messenger_fixtures::cluster_state()));
        let (standby, mut written, mut polled) = (open(&old), Records::default(), Records::default());
        // The third version starts a new hour.
        for (keys, now) in [(&old, 2 * HOUR_MS - 2), (&old, 2 * HOUR_MS - 1), (&both, 2 * HOUR_MS)] {
            let mut progress = Progress::default();
            progress.add(0, Span { after: 0, last: now, through: now });
            written.append(&open(keys), origin, (0, 1), now, &progress).await.unwrap();
            polled = polled.poll(&standby, origin, now, false).await.unwrap();
            assert_eq!(polled.intact[&(0, 1)].through(0), Some(now));
        }
        let now = 2 * HOUR_MS + 1;
        written.append(&open(&new), origin, (0, 1), now, &Progress::default()).await.unwrap();
        assert!(matches!(polled.poll(&standby, origin, now, false).await, Err(BackupStoreError::MissingKey(_))));
    }
}
