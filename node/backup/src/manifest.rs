//! Manifest of a backup.
//!
//! Owns: the JSON of a backup and of the list of a shard's chunks.
//! Must not know: where they are kept.
//! Invariants: a manifest that was altered is not read; the cluster's secret is in it, and shown by nothing.

use super::chunks::ChunkName;
use super::key::Generation;
use bytes::Bytes;
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::{BackupSplit, Hidden};
use messenger_proto::ids::{BackupId, ClusterId, IncarnationId};
use messenger_proto::meta::ClusterState;
use messenger_proto::restore::Whole;
use messenger_proto::split::SlotTable;
use messenger_proto::timeline::{Timeline, TimelineId};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// The form of manifests in which every shard has a digest.
const WITH_DIGESTS: u32 = 1;
/// The form in which some have none. It has a number of its own since the first release can't restore such a backup.
const WITHOUT_DIGESTS: u32 = 2;
/// The format of a backup with splits. Earlier releases must reject it, because they would assign the wrong slots to its shards.
const WITH_SPLITS: u32 = 3;
/// The format of a backup whose objects are named after its key. Earlier releases would not find them.
const WITH_KEY_NAMES: u32 = 4;

/// Ids as they are written.
mod text {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};
    use std::fmt::Display;
    use std::str::FromStr;

    pub(super) fn serialize<T: Display, S: Serializer>(value: &T, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(value)
    }

    pub(super) fn deserialize<'de, T: FromStr<Err: Display>, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
        String::deserialize(from)?.parse().map_err(D::Error::custom)
    }
}

/// Ids that may be missing, as they are written.
mod optional_text {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};
    use std::fmt::Display;
    use std::str::FromStr;

    #[allow(clippy::ref_option)] // as serde calls it
    pub(super) fn serialize<T: Display, S: Serializer>(value: &Option<T>, to: S) -> Result<S::Ok, S::Error> {
        match value {
            Some(value) => to.collect_str(value),
            None => to.serialize_none(),
        }
    }

    pub(super) fn deserialize<'de, T: FromStr<Err: Display>, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Option<T>, D::Error> {
        Option::<String>::deserialize(from)?.map(|text| text.parse().map_err(D::Error::custom)).transpose()
    }
}

/// Keys as they are written.
mod key {
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use bytes::Bytes;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(key: &Bytes, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(&STANDARD.encode(key))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Bytes, D::Error> {
        STANDARD.decode(String::deserialize(from)?).map(Bytes::from).map_err(D::Error::custom)
    }
}

/// The form of a manifest of these shards.
#[must_use]
pub fn format_of(shards: &[ShardEntry], splits: &[BackupSplit]) -> u32 {
    if shards.iter().any(|shard| matches!(shard.generation, Generation::Key(_))) {
        WITH_KEY_NAMES
    } else if !splits.is_empty() {
        WITH_SPLITS
    } else if shards.iter().all(|shard| shard.digest.is_some()) {
        WITH_DIGESTS
    } else {
        WITHOUT_DIGESTS
    }
}

/// A backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// See [`format_of`].
    pub format: u32,
    /// The backup.
    #[serde(with = "text")]
    pub backup_id: BackupId,
    /// When it was begun; every shard is as it was then or later.
    pub made_at: Rfc3339,
    /// When the last shard had been read. A restore to a point in time can start from this backup for any later time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finished_at: Option<Rfc3339>,
    /// Whether a restore to a point in time built this backup from another one and the shipped log.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replayed: bool,
    /// Whether a recovery built this backup from data directories.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub recovered: bool,
    /// Whether its writer had only the public key. It is set when the manifest is stored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub public_key_only: bool,
    /// The version that made it.
    pub version: String,
    /// The cluster it is of.
    #[serde(with = "text")]
    pub cluster_id: ClusterId,
    /// See [`Origin`].
    #[serde(default, with = "optional_text", skip_serializing_if = "Option::is_none")]
    pub incarnation: Option<IncarnationId>,
    /// The cluster's timeline, unless that was its first.
    #[serde(default, with = "optional_text", skip_serializing_if = "Option::is_none")]
    pub timeline: Option<TimelineId>,
    /// That cluster's secret, base64: the ids of threads depend on it. It is empty if it was read without the secret key.
    pub secret: Hidden,
    /// The format of the rows.
    pub store_format: u32,
    /// In order, all of them.
    pub shards: Vec<ShardEntry>,
    /// The splits that created the last shards.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub splits: Vec<BackupSplit>,
}

/// The cluster that a backup is of: another one may have been made anew under the same id, empty or from a backup, and has other
/// rows at the same places of its log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Origin {
    /// What it is called.
    pub cluster: ClusterId,
    /// What was drawn when it was made; `None` of clusters of the first release.
    pub incarnation: Option<IncarnationId>,
}

impl Origin {
    /// The cluster that has this record.
    #[must_use]
    pub fn of(record: &ClusterState) -> Self {
        Self { cluster: record.cluster, incarnation: record.incarnation }
    }
}

impl Manifest {
    /// Whose backup it is.
    #[must_use]
    pub fn origin(&self) -> Origin {
        Origin { cluster: self.cluster_id, incarnation: self.incarnation }
    }

    /// The timeline that it is of.
    #[must_use]
    pub fn timeline_id(&self) -> TimelineId {
        self.timeline.unwrap_or_else(|| Timeline::first(self.cluster_id, self.incarnation).id)
    }

    /// The slots of its shards; `None` if it has no shards.
    #[must_use]
    pub fn slot_table(&self) -> Option<SlotTable> {
        BackupSplit::table(self.shards.len() as u32, &self.splits)
    }

    /// How its objects are encrypted and named.
    #[must_use]
    pub fn generation(&self) -> Generation {
        self.shards.first().map(|shard| shard.generation).unwrap_or_default()
    }

    /// The number of segments that could not be copied. Unless it is 0, the backup is incomplete.
    #[must_use]
    pub fn missing_segments(&self) -> u64 {
        self.shards.iter().map(|shard| shard.missing_segments).sum()
    }

    /// The totals over all shards, if the backup includes files.
    #[must_use]
    pub fn files(&self) -> Option<FilesEntry> {
        let add = |sum: FilesEntry, shard: FilesEntry| FilesEntry {
            count: sum.count + shard.count,
            bytes: sum.bytes + shard.bytes,
            missing: sum.missing + shard.missing,
            missing_list: None,
        };
        self.shards.iter().filter_map(|shard| shard.files).reduce(add)
    }
}

/// One shard of a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardEntry {
    /// Which.
    pub shard: u32,
    /// The last log entry whose effects it has.
    pub applied: u64,
    /// Its rows.
    pub rows: u64,
    /// What they are together; nothing if some were taken over from an earlier backup without being read. Their chunks are
    /// called by their content in any case.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<u64>,
    /// Bytes of its chunks.
    pub bytes: u64,
    /// The chunk that lists the others, as [`ChunkEntry`]s.
    #[serde(with = "text")]
    pub list: ChunkName,
    /// Its files, if the backup includes them. Earlier releases ignore this field and restore only the rows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<FilesEntry>,
    /// The number of segments of cold history that its rows reference, but that could not be copied.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub missing_segments: u64,
    /// The number of messages that those segments lack. Release 0.4.0 did not record it.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub missing_messages: u64,
    /// How its objects are encrypted and named, which is the same as for the manifest itself.
    #[serde(skip)]
    pub generation: Generation,
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The files that a backup includes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FilesEntry {
    /// The number of files.
    pub count: u64,
    /// Their bytes.
    pub bytes: u64,
    /// The number of other files, which the rows reference but file storage had lost.
    pub missing: u64,
    /// The chunk that lists their ids, one per line.
    #[serde(default, with = "optional_text", skip_serializing_if = "Option::is_none")]
    pub missing_list: Option<ChunkName>,
}

impl ShardEntry {
    /// Whether these are all its rows.
    #[must_use]
    pub fn is_of(&self, whole: &Whole) -> bool {
        whole.rows == self.rows && self.digest.is_none_or(|digest| digest == whole.digest)
    }
}

/// One chunk of a shard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChunkEntry {
    /// What it is called.
    #[serde(with = "text")]
    pub name: ChunkName,
    /// Its bytes.
    pub bytes: u64,
    /// Its rows.
    pub rows: u32,
    /// The key of the first of them; nothing in backups of the first release.
    #[serde(default, with = "key", skip_serializing_if = "Bytes::is_empty")]
    pub first: Bytes,
}

/// A manifest as it is kept.
#[derive(Serialize, Deserialize)]
struct Sealed {
    manifest: Box<RawValue>,
    #[serde(with = "text")]
    sha256: ChunkName,
}

/// The file of a manifest.
///
/// # Errors
/// When it can't be written as JSON.
pub fn seal(manifest: &Manifest) -> Result<Vec<u8>, serde_json::Error> {
    let manifest = serde_json::value::to_raw_value(manifest)?;
    let sha256 = ChunkName::of(manifest.get().as_bytes());
    serde_json::to_vec(&Sealed { manifest, sha256 })
}

/// Reads [`seal`]; says why not on one line.
///
/// # Errors
/// When it is damaged, or of another version.
pub fn open(file: &[u8]) -> Result<Manifest, String> {
    /// What every version has.
    #[derive(Deserialize)]
    struct Any {
        format: u32,
    }
    let Sealed { manifest, sha256 } = serde_json::from_slice(file).map_err(|_| "it is damaged".to_owned())?;
    if ChunkName::of(manifest.get().as_bytes()) != sha256 {
        return Err("it is damaged".into());
    }
    let unreadable = |error: serde_json::Error| format!("it can't be read: {error}");
    let Any { format } = serde_json::from_str(manifest.get()).map_err(unreadable)?;
    if !(WITH_DIGESTS..=WITH_KEY_NAMES).contains(&format) {
        return Err(format!("it has format {format}, but this release reads {WITH_DIGESTS} to {WITH_KEY_NAMES}"));
    }
    let manifest: Manifest = serde_json::from_str(manifest.get()).map_err(unreadable)?;
    if !manifest.splits.is_empty() && manifest.slot_table().is_none() {
        return Err("its splits do not match its shards".into());
    }
    Ok(manifest)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use messenger_proto::ids::{Millis, ShardId};
    use proptest::prelude::*;

    pub(in super::super) fn manifest(backup: u128, shards: Vec<ShardEntry>) -> Manifest {
        Manifest {
            format: format_of(&shards, &[]),
            backup_id: BackupId(backup),
            made_at: Rfc3339(Millis(1_780_162_931_000)),
            finished_at: None,
            replayed: false,
            recovered: false,
            public_key_only: false,
            version: "1.2.3".into(),
            cluster_id: ClusterId([7; 16]),
            incarnation: None,
            timeline: None,
            secret: Hidden("c2VjcmV0".into()),
            store_format: 5,
            shards,
            splits: Vec::new(),
        }
    }

    proptest! {
        #[test]
        fn a_manifest_survives_and_one_that_was_altered_is_refused(
            numbers in proptest::collection::vec(any::<(u64, u64, u64)>(), 0..4),
            at: proptest::sample::Index,
        ) {
            let entry = |(shard, (applied, rows, digest)): (u32, (u64, u64, u64))| {
                let digest = Some(digest).filter(|digest| !digest.is_multiple_of(3));
                let list = ChunkName::of(b"x");
                let files = digest.map(|count| FilesEntry { count, bytes: rows, missing: 1, missing_list: Some(list) });
                ShardEntry { shard, applied, rows, digest, bytes: rows, list, files, missing_segments: 0, missing_messages: 0, generation: Generation::Plain }
            };
            let manifest = manifest(9, (0u32..).zip(numbers).map(entry).collect());
            let mut file = seal(&manifest).unwrap();
            prop_assert_eq!(open(&file).unwrap(), manifest);
            let at = at.index(file.len());
            file[at] ^= 1;
            prop_assert!(open(&file).is_err());
        }
    }

    #[test]
    fn a_manifest_names_the_incarnation_of_its_cluster_where_it_has_one() {
        let old = manifest(9, vec![]);
        assert!(
            !String::from_utf8(seal(&old).unwrap()).unwrap().contains("incarnation"),
            "as the first release wrote it"
        );
        let new = Manifest { incarnation: Some(IncarnationId([3; 16])), ..old.clone() };
        assert_eq!((open(&seal(&old).unwrap()), open(&seal(&new).unwrap())), (Ok(old.clone()), Ok(new.clone())));
        assert_ne!(old.origin(), new.origin());
    }

    #[test]
    fn the_secret_is_in_the_file_alone_and_another_format_is_named() {
        let mut manifest = manifest(9, vec![]);
        assert!(!format!("{manifest:?}").contains("c2VjcmV0"));
        assert!(String::from_utf8(seal(&manifest).unwrap()).unwrap().contains("c2VjcmV0"));
        manifest.format = 5;
        assert!(open(&seal(&manifest).unwrap()).unwrap_err().contains("format 5"));
    }

    #[test]
    fn only_a_backup_with_splits_has_the_new_format_and_its_splits_are_checked() {
        let list = ChunkName::of(b"x");
        let entry = |shard| ShardEntry {
            shard,
            applied: 1,
            rows: 1,
            digest: Some(1),
            bytes: 1,
            list,
            files: None,
            missing_segments: 0,
            missing_messages: 0,
            generation: Generation::Plain,
        };
        let even = manifest(9, vec![entry(0), entry(1)]);
        assert_eq!(even.format, 1);
        assert!(!String::from_utf8(seal(&even).unwrap()).unwrap().contains("splits"));
        let with =
            |splits: Vec<BackupSplit>| Manifest { format: format_of(&even.shards, &splits), splits, ..even.clone() };
        let split = open(&seal(&with(vec![BackupSplit { parent: 0, at: 100 }])).unwrap()).unwrap();
        assert_eq!((split.format, split.slot_table().unwrap().slots_of(ShardId(0))), (3, 0..100));
        for (parent, at, count) in [(1, 100, 1), (0, 0, 1), (0, 1 << 20, 1), (0, 100, 2), (0, 100, 3)] {
            let file = seal(&with(vec![BackupSplit { parent, at }; count])).unwrap();
            assert_eq!(open(&file).unwrap_err(), "its splits do not match its shards");
        }
    }

    #[test]
    fn chunks_listed_by_the_first_release_are_read() {
        let name = ChunkName::of(b"x");
        let old = format!(r#"{{"name":"{name}","bytes":9,"rows":2}}"#);
        let read: ChunkEntry = serde_json::from_str(&old).unwrap();
        assert_eq!(read, ChunkEntry { name, bytes: 9, rows: 2, first: Bytes::new() });
        assert_eq!(serde_json::to_string(&read).unwrap(), old);
        let new = ChunkEntry { first: Bytes::from_static(b"\xffk"), ..read };
        assert_eq!(serde_json::from_slice::<ChunkEntry>(&serde_json::to_vec(&new).unwrap()).unwrap(), new);
    }
}
