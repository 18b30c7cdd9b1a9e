//! The nodes' audit logs in the backup location.
//!
//! Owns: the objects `log/CLUSTER/audit/NODE-LOG/TIME-N-TIME-N-RANDOM`, which are named by their first and last record.
//! Must not know: where records come from, or more of a record than its time, node and number.
//! Invariants: a writer only lists and creates objects. Each object continues from an earlier one, so the latest name is a log's
//! position. Several writers can store the same record, and a reader returns it once.

use super::super::manifest::Origin;
use super::super::store::{BackupStore, BackupStoreError};
use super::segments::{seal, unseal};
use super::{AUDIT, CONCURRENCY, LOG, NODE_SKEW_MS, folder};
use futures_util::future::join_all;
use messenger_base::api::time::Rfc3339;
use messenger_proto::ids::{ClusterId, Millis};
use object_store::path::Path as Place;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

/// The time and the number of a record.
type Position = (Millis, u64);

#[derive(Deserialize)]
struct Head {
    n: u64,
    at: Rfc3339,
    node: u64,
}

fn head_of(line: &str) -> Option<Head> {
    serde_json::from_str(line).ok()
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Stored {
    first: Position,
    last: Position,
    place: Place,
}

async fn stored(store: &BackupStore, folder: &str) -> Result<Vec<Stored>, BackupStoreError> {
    let named = |place: Place| {
        let numbers = place.filename()?.split('-').map(|part| part.parse::<u64>().ok()).collect::<Option<Vec<_>>>()?;
        let [first_at, first, last_at, last, _] = numbers[..] else { return None };
        Some(Stored { first: (Millis(first_at), first), last: (Millis(last_at), last), place })
    };
    Ok(store.list(folder).await?.into_iter().filter_map(|object| named(object.location)).collect())
}

/// Appends to the copy of one log of one node.
pub struct AuditWriter {
    folder: String,
    position: Position,
}

impl AuditWriter {
    /// Finds where the copy ends. `log` is `writes` or `refused`.
    ///
    /// # Errors
    /// The location's error.
    pub async fn resume(
        store: &BackupStore,
        origin: Origin,
        node: u64,
        log: &str,
        now: Millis,
    ) -> Result<Self, BackupStoreError> {
        let folder = format!("{}/{node}-{log}", folder(origin, AUDIT));
        let ends = stored(store, &folder).await?.into_iter().map(|object| object.last);
        // A name from the future, which a wrong clock or an intruder left, would stop all further copies.
        let position = ends.filter(|(time, _)| time.0 <= now.0.saturating_add(NODE_SKEW_MS)).max().unwrap_or_default();
        Ok(Self { folder, position })
    }

    /// The time and the number of the last stored record.
    #[must_use]
    pub fn position(&self) -> (Millis, u64) {
        self.position
    }

    /// Stores the records that follow the position, which are JSON lines. It does nothing if there are none.
    ///
    /// # Errors
    /// The location's error, or [`BackupStoreError::Unusable`] for other lines. The position is then unchanged.
    pub async fn append(&mut self, store: &BackupStore, lines: String) -> Result<(), BackupStoreError> {
        if lines.is_empty() {
            return Ok(());
        }
        let ends = lines.lines().next().and_then(head_of).zip(lines.lines().next_back().and_then(head_of));
        let Some((first, last)) = ends.filter(|(_, last)| (last.at.0, last.n) > self.position) else {
            return Err(BackupStoreError::Unusable(format!("the records for {} are invalid", self.folder)));
        };
        let unique = rand::random::<u32>();
        let name = format!("{}/{:015}-{}-{:015}-{}-{unique}", self.folder, first.at.0.0, first.n, last.at.0.0, last.n);
        store.put(&Place::from(name), seal(lines.into_bytes())).await?;
        self.position = (last.at.0, last.n);
        Ok(())
    }
}

/// Reads the records of a period from all logs, in the order of their times.
pub struct AuditReader {
    store: BackupStore,
    period: Range<Millis>,
    unread: VecDeque<Stored>,
    /// Records that an unread object can still precede, each with its time, node and number.
    pending: BTreeSet<(Millis, u64, u64, String)>,
    /// The ids of the clusters that have records in the period.
    pub clusters: BTreeSet<String>,
    /// One line for each range of records that a log lacks between two of its objects.
    pub gaps: Vec<String>,
    /// One line for each damaged object that was read.
    pub damage: Vec<String>,
    /// One line for each object that was skipped because its secret key is missing.
    pub locked: Vec<String>,
}

impl AuditReader {
    /// Lists the objects of one cluster, or of all.
    ///
    /// # Errors
    /// The location's error.
    pub async fn open(
        store: &BackupStore,
        cluster: Option<ClusterId>,
        period: Range<Millis>,
    ) -> Result<Self, BackupStoreError> {
        let (wanted, mut clusters) = (cluster.map(|id| id.to_string()).unwrap_or_default(), BTreeSet::new());
        let mut objects: Vec<Stored> = Vec::new();
        for log in store.subfolders(LOG).await? {
            let id = log.filename().and_then(|name| name.split('-').next()).unwrap_or_default();
            if id.starts_with(&wanted) {
                let own = stored(store, &format!("{log}/{AUDIT}")).await?;
                clusters.extend(own.iter().any(|it| overlaps(&period, it.first, it.last)).then(|| id.to_owned()));
                objects.extend(own);
            }
        }
        objects.sort_unstable();
        let gaps = gaps(&objects, &period);
        objects.retain(|object| overlaps(&period, object.first, object.last));
        let (store, unread) = (store.clone(), objects.into());
        Ok(Self {
            store,
            period,
            unread,
            pending: BTreeSet::new(),
            clusters,
            gaps,
            damage: Vec::new(),
            locked: Vec::new(),
        })
    }

    /// The next records, as JSON, which can be none; `None` at the end.
    ///
    /// # Errors
    /// The location's error. Neither damage nor a missing key is an error.
    pub async fn read(&mut self) -> Result<Option<Vec<String>>, BackupStoreError> {
        let batch: Vec<Stored> = self.unread.drain(..CONCURRENCY.min(self.unread.len())).collect();
        if batch.is_empty() {
            return Ok(None);
        }
        let reads: Vec<_> = batch.iter().map(|object| self.store.find(&object.place)).collect();
        let contents = join_all(reads).await;
        for (object, content) in batch.iter().zip(contents) {
            let content = match content {
                Err(BackupStoreError::MissingKey(why)) => {
                    self.locked.push(why);
                    continue;
                }
                content => content?,
            };
            let Some(content) = content.as_ref().and_then(unseal) else {
                // Pruning may have deleted it since the listing.
                if self.store.exists(&object.place).await? {
                    self.damage.push(format!("{} in {} is damaged", object.place, self.store));
                }
                continue;
            };
            for line in String::from_utf8_lossy(&content).lines() {
                if let Some(head) = head_of(line).filter(|head| self.period.contains(&head.at.0)) {
                    self.pending.insert((head.at.0, head.node, head.n, line.to_owned()));
                }
            }
        }
        let horizon = self.unread.front().map_or(Millis(u64::MAX), |next| next.first.0);
        let later = self.pending.split_off(&(horizon, 0, 0, String::new()));
        Ok(Some(std::mem::replace(&mut self.pending, later).into_iter().map(|(.., line)| line).collect()))
    }
}

fn overlaps(period: &Range<Millis>, from: Position, to: Position) -> bool {
    from.0 < period.end && to.0 >= period.start
}

fn gaps(sorted: &[Stored], period: &Range<Millis>) -> Vec<String> {
    let (mut ends, mut gaps) = (BTreeMap::<&str, Position>::new(), Vec::new());
    for Stored { first, last, place } in sorted {
        let log = place.as_ref().rsplit_once('/').map_or("", |(log, _)| log);
        let end = ends.entry(log).or_insert(*first);
        if first.1 > end.1.saturating_add(1) && overlaps(period, *end, *first) {
            let (from, to) = (Rfc3339(end.0), Rfc3339(first.0));
            gaps.push(format!("{log} lacks {} audit records between {from} and {to}", first.1 - end.1 - 1));
        }
        *end = (*end).max(*last);
    }
    gaps
}

#[cfg(test)]
mod tests {
    use super::super::obsolete;
    use super::*;

    const ALWAYS: Range<Millis> = Millis(0)..Millis(u64::MAX);

    fn origin() -> Origin {
        Origin::of(&messenger_fixtures::cluster_state())
    }

    /// Record `n` of a node has the time `10 n + node`.
    fn line(node: u64, n: u64) -> String {
        serde_json::json!({ "n": n, "at": Rfc3339(Millis(10 * n + node)), "node": node }).to_string()
    }

    async fn resume(store: &BackupStore, node: u64) -> AuditWriter {
        AuditWriter::resume(store, origin(), node, "writes", Millis(1_000)).await.unwrap()
    }

    async fn append(store: &BackupStore, node: u64, numbers: Range<u64>) {
        let lines: Vec<String> = numbers.map(|n| line(node, n)).collect();
        resume(store, node).await.append(store, lines.join("\n")).await.unwrap();
    }

    async fn read(store: &BackupStore, period: Range<Millis>) -> (Vec<String>, AuditReader) {
        let (mut reader, mut all) = (AuditReader::open(store, None, period).await.unwrap(), Vec::new());
        while let Some(lines) = reader.read().await.unwrap() {
            all.extend(lines);
        }
        (all, reader)
    }

    #[tokio::test]
    async fn overlapping_copies_of_several_nodes_are_merged_in_order() {
        let directory = tempfile::tempdir().unwrap();
        let store = BackupStore::open(directory.path().to_str().unwrap()).unwrap();
        append(&store, 2, 1..21).await;
        for n in 1..20 {
            append(&store, 1, n..n + 2).await;
        }
        let expected: Vec<String> = (1..21).flat_map(|n| [line(1, n), line(2, n)]).collect();
        let (all, reader) = read(&store, ALWAYS).await;
        assert_eq!(all, expected);
        assert!(reader.gaps.is_empty() && reader.damage.is_empty() && reader.clusters.len() == 1);
        assert_eq!(read(&store, Millis(22)..Millis(41)).await.0, expected[3..6]);

        append(&store, 1, 1_000_000..1_000_001).await;
        assert_eq!(resume(&store, 1).await.position(), (Millis(201), 20), "a name from the future is ignored");
        assert!(resume(&store, 1).await.append(&store, line(1, 20)).await.is_err());
    }

    #[tokio::test]
    async fn records_after_an_object_with_a_missing_key_are_read() {
        let (directory, keys) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let open = |name: &str, text: &str| {
            let file = keys.path().join(name);
            std::fs::write(&file, text).unwrap();
            BackupStore::open(directory.path().to_str().unwrap()).unwrap().with_key_file(Some(file.as_path())).unwrap()
        };
        let (old, new) = (crate::BackupKey::generate(), crate::BackupKey::generate());
        append(&open("old", &old), 1, 1..3).await;
        append(&open("both", &format!("{new}{old}")), 1, 3..4).await;
        let (all, reader) = read(&open("new", &new), ALWAYS).await;
        assert_eq!((all, reader.locked.len(), reader.damage.len()), (vec![line(1, 3)], 1, 0));
    }

    #[tokio::test]
    async fn gaps_and_damage_are_reported_and_old_objects_are_pruned() {
        let directory = tempfile::tempdir().unwrap();
        let store = BackupStore::open(directory.path().to_str().unwrap()).unwrap();
        append(&store, 1, 1..3).await;
        append(&store, 1, 6..7).await;
        let first = stored(&store, LOG).await.unwrap().into_iter().min().unwrap().place;
        std::fs::write(directory.path().join(first.to_string()), "modified content").unwrap();
        let (all, reader) = read(&store, ALWAYS).await;
        assert_eq!((all, reader.damage.len(), reader.gaps.len()), (vec![line(1, 6)], 1, 1));
        assert!(reader.gaps[0].contains("lacks 3 audit records"), "{:?}", reader.gaps);

        // The records are older than either backup, but the first backup preceded their copy.
        for (oldest_backup, count) in [(Millis(1_000_000_000), 0), (Millis(u64::MAX), 2)] {
            let starts = BTreeMap::from([(origin(), oldest_backup)]);
            assert_eq!(obsolete(&store, &starts, None).await.unwrap().0.len(), count);
        }
    }
}
