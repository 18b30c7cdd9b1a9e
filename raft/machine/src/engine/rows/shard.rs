//! Row of the shard itself: its clock, the counter of its message ids, its dedupe sweep and its log's version.
//!
//! Layout: `01`.
//! Owns: the one row that is not about a thread or a user.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use super::expiry::OpenBucket;
use super::key::row_key;
use bytes::Bytes;
use messenger_proto::asset_repair::AssetReference;
use messenger_proto::ids::{BackupId, CommandId, Millis};
use messenger_proto::split::{Extent, Split};
use messenger_proto::standby::FileChange;
use messenger_proto::timeline::HistoryStamp;
use messenger_proto::version::Version;

/// The value of [`ShardRow::usernames_from`] or [`ShardRow::members_from`] when no user is left. It sorts after every key.
pub(crate) const ALL_INDEXED: Bytes = Bytes::from_static(&[0xff]);

row_key! {
    #[derive(Copy)]
    pub struct ShardKey[0x01] => ShardRow;
}

messenger_proto::wire_struct! {
    /// What applying a command goes on from.
    pub struct ShardRow {
        /// The shard's time: no time it stored is later.
        1 => last: Millis,
        /// The counter of the last message id made at `last`.
        2 => counter: u32,
        /// Expiry rows up to this one are gone.
        3 => swept_to: Option<ExpiryWire>,
        /// Nothing expires before this.
        4 => sweep_at: Millis,
        /// The highest version that a batch of its log named.
        5 => version: Version,
        /// Where the search for deletions and suspensions that threads are yet to be told of goes on: a key. See
        /// [`crate::migrations::backfill`].
        6 => access_from: Bytes,
        /// The key of the first profile whose names the pass of version 8 has not upgraded; see [`crate::migrations`].
        7 => names_from: Bytes,
        /// Whether a webhook is enabled. Without one, a command reads no row about webhooks.
        8 => has_webhooks: bool,
        /// The shard's slots, once a split has involved it.
        9 => extent: Option<Extent>,
        /// The slot after the child's last, from the commit of a split until its rows are divided.
        10 => child_to: Option<u32>,
        /// The key of the first account whose username may not be indexed by its skeleton.
        45 => usernames_from: Bytes,
        /// The same position for the pass of version 9.
        55 => terms_from: Bytes,
        /// The length of the windows for mail digests, or 0 if digests are off.
        680 => digest_window_ms: u64,
        /// The latest commands with idempotency keys; see [`crate::engine::expiry`].
        1100 => keyed_bucket: Option<OpenBucket>,
        /// The latest other remembered commands.
        1101 => minted_bucket: Option<OpenBucket>,
        /// The number of the latest bucket.
        1102 => last_bucket: u64,
        /// The shard has a record of a segment. Without one, no request reads a row about [cold history](crate::cold).
        1880 => has_cold: bool,
        /// The key of the first user whose threads may lack the status of the account. See [`crate::migrations::backfill`].
        11 => members_from: Bytes,
        /// The run and the timeline of the last change; see [`crate::history`].
        12 [Timelines] => history: Option<HistoryStamp>,
        /// The key from which the copied rows of dormant threads may be from an earlier timeline, until all of those are deleted.
        13 [Dormancy] => summaries_from: Option<Bytes>,
        /// Threads and versions count from above this number, because another timeline may have used the lower ones.
        95 => ahead: u64,
        /// The backup that the shard began with, if it did.
        96 => load: Option<Load>,
        /// The cluster was demoted, and the shard rejects all changes.
        2850 [Standby] => is_sealed: bool,
    }
}

messenger_proto::wire_struct! {
    /// How far a shard is with the rows of a backup.
    pub struct Load {
        1 => backup: BackupId,
        /// Rows that it has taken, those that it did not keep included.
        2 => rows: u64,
        /// [`messenger_proto::restore::chain`] over them.
        3 => digest: u64,
        /// Numbers that each thread passes over.
        4 => skip: u64,
        /// There are no more.
        5 => whole: bool,
        /// The last file reference that was checked; see [`crate::files::asset_repair`].
        6 => assets_checked: Option<AssetReference>,
        /// Deletions are postponed; see [`crate::cluster::confirmation`].
        7 => unconfirmed: bool,
        /// Set in a standby's shard, which is not `whole` until its promotion.
        2850 [Standby] => followed: Option<Box<Followed>>,
        /// One-time keys that were published up to this time may have been handed out on an earlier timeline.
        2851 [Standby] => keys_stale_until: Option<Millis>,
    }
}

impl Load {
    /// The state before the first row.
    pub(crate) fn new(backup: BackupId) -> Self {
        Self {
            backup,
            rows: 0,
            digest: 0,
            skip: 0,
            whole: false,
            assets_checked: None,
            unconfirmed: false,
            followed: None,
            keys_stale_until: None,
        }
    }
}

messenger_proto::wire_struct! {
    /// How far a standby's shard has followed the primary's.
    #[derive(Default)]
    pub struct Followed {
        /// The last applied entry of the primary's shard.
        1 => applied: u64,
        /// The encoded [`ShardRow`] of that shard. Empty if it has none.
        2 => row: Bytes,
        /// All rows of the backup are stored.
        3 => is_loaded: bool,
        /// The split that the last entry committed, until this shard has split too.
        4 => split: Option<Split>,
        /// The changes that file storage still needs.
        5 => files: Vec<FileChange>,
    }
}

messenger_proto::wire_struct! {
    /// The key of an expiry row, as a value.
    pub struct ExpiryWire { 1 => expires: Millis, 2 => command: CommandId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::expiry::CommandIds;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::testing::row_round_trips;
    use messenger_proto::asset::AssetId;
    use messenger_proto::ids::ThreadId;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn rows_round_trip(last: u64, counter: u32, swept: Option<(u64, [u8; 16])>, sweep_at: u64, rows: Option<u64>) {
            let swept_to =
                swept.map(|(ms, id)| ExpiryWire { expires: Millis(ms), command: CommandId(id) });
            let assets_checked = swept.map(|(ms, id)| AssetReference { thread: ThreadId(id), asset: AssetId(ms.into()) });
            let load = rows.map(|rows| Load {
                backup: BackupId(1), rows, digest: last, skip: 7, whole: rows % 2 == 0, assets_checked,
                unconfirmed: rows % 3 == 0, keys_stale_until: Some(Millis(last)),
                followed: (rows % 5 == 0).then(|| Box::new(Followed { applied: rows, ..Followed::default() })),
            });
            let (last, sweep_at, version) = (Millis(last), Millis(sweep_at), Version(counter.max(1)));
            let access_from = Bytes::from(vec![0x36; rows.map_or(0, |rows| (rows % 4) as usize)]);
            let (names_from, terms_from, ahead) = (access_from.clone(), access_from.clone(), 5);
            let usernames_from = access_from.clone();
            let has_webhooks = counter % 2 == 0;
            let extent = rows.map(|settled| Extent { from: 0, to: counter, pending: None, committed: None, settled });
            let child_to = has_webhooks.then_some(counter);
            let bucket = rows.map(|number| OpenBucket { expires: last, number, commands: CommandIds::of(CommandId([7; 16])) });
            row_round_trips(&ShardRow {
                last, counter, swept_to, sweep_at, version, access_from, names_from, has_webhooks, extent, child_to,
                members_from: usernames_from.clone(), usernames_from, terms_from, ahead, load, digest_window_ms: ahead,
                keyed_bucket: bucket.clone(), minted_bucket: bucket, last_bucket: ahead, has_cold: ahead > 9,
                summaries_from: has_webhooks.then_some(ALL_INDEXED), is_sealed: has_webhooks,
                history: has_webhooks.then_some(HistoryStamp { run: last, timeline: last, confirmed: last }),
            });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        assert_eq!(ShardKey.encode(), [0x01]);
        assert_eq!(ShardKey::decode(&[0x01]).unwrap(), ShardKey);
        assert!(ShardKey::decode(&[0x01, 0]).is_err());
    }
}
