//! Storage limits and RocksDB tuning.
//!
//! Owns: every bound of the store, and RocksDB's settings.
//! Must not know: what is stored.
//! Invariants: memory is bounded by [`StoreOptions`]; the log is never written past a sync that failed.

use super::{keys, manifest};
use crate::setting::Setting;
use messenger_proto::version::Versions;
use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, ColumnFamilyDescriptor, DBCompressionType, DBRecoveryMode, LogLevel,
    Options, WriteBufferManager,
};
use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;

const KIB: usize = 1024;
const MIB: usize = 1024 * KIB;

/// The parts of the memory for write buffers that make one buffer of the log, and bound one of rows.
const PARTS_PER_MEMTABLE: usize = 12;
/// Write buffers of a column family, those being flushed included.
const MEMTABLES_MAX: i32 = 6;
/// Full write buffers of rows that become one file, where there is memory for three times as many.
const ROWS_MEMTABLES_MERGED: usize = 8;
/// Of a write buffer, for its filter: some 20 bits per row.
const MEMTABLE_BLOOM_RATIO: f64 = 0.02;

/// Seconds.
const DAY: u64 = 24 * 60 * 60;

/// Of the levels of sorted files, from the newest.
const LEVEL_COMPRESSION: [DBCompressionType; 7] = {
    let mut levels = [DBCompressionType::Lz4; 7];
    levels[0] = DBCompressionType::None;
    levels[1] = DBCompressionType::None;
    levels
};

/// A moment at which a crash is interesting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Moment {
    /// A batch of the log writer is about to be written.
    Writing,
    /// A batch of the log writer is in the write-ahead log and not yet synced.
    Written,
    /// All that was written up to the last [`Moment::Written`] is on disk.
    Synced,
    /// A received snapshot's rows are in the database, and not yet in force.
    RowsIngested,
    /// A received snapshot's rows are in force, and the old ones are still there.
    SnapshotInForce,
    /// Some rows of a split's two halves are in the database, and nothing refers to them.
    HalvesIngested,
    /// The halves of a split are complete, and the entry that commits it is not applied yet.
    HalvesComplete,
    /// A split is on disk, and the parent's undivided rows are still there.
    SplitStored,
    /// The rows that a received snapshot or a split replaced are gone.
    OldRowsDropped,
}

/// Is told of each [`Moment`]; an error it returns is taken as the disk's. For tests of crashes and failing disks.
pub trait Observer: Send + Sync + 'static {
    /// Called on the thread that does the work.
    ///
    /// # Errors
    /// Whatever the disk should seem to have said.
    fn at(&self, moment: Moment) -> io::Result<()>;
}

/// The bounds of a store.
#[derive(Clone)]
pub struct StoreOptions {
    /// Bytes of blocks cached for reading, index and filters included.
    pub block_cache_bytes: usize,
    /// Bytes of rows and filters that all groups together cache for applying commands.
    pub row_cache_bytes: usize,
    /// Bytes of results that queries keep about unchanged threads; see [`messenger_machine::memo`].
    pub memo_cache_bytes: usize,
    /// Bytes of rows not yet in sorted files.
    pub memtable_bytes: usize,
    /// The size of one write buffer of rows, which also scales the first level. A small one stays in the processor's cache, and a
    /// large one is flushed less often.
    pub row_buffer_bytes: usize,
    /// Whether several threads can insert into the write buffers at once. With few threads, this costs more than it saves.
    pub concurrent_writes: bool,
    /// Bytes of write-ahead log, and so of what a start has to replay, and of what may be deleted at once: a file system that
    /// is mounted with `discard` syncs nothing meanwhile.
    pub wal_bytes: u64,
    /// Bytes of entries and votes that may wait for the log writer; an append waits when there are more.
    pub queue_bytes: usize,
    /// Bytes the log writer writes at once.
    pub batch_bytes: usize,
    /// How long entries that are already committed wait for a sync that they can share.
    pub sync_delay: Duration,
    /// Bytes of recent entries, of all groups, kept at hand for replication and apply.
    pub log_cache_bytes: usize,
    /// Bytes of entries read at once for a follower, unless a single entry is larger.
    pub read_bytes: usize,
    /// Bytes of command batches applied in one write, unless a single command batch is larger.
    pub apply_bytes: usize,
    /// Entries applied in one batch.
    pub apply_entries: usize,
    /// Files the database keeps open.
    pub open_files: i32,
    /// Threads of the database for flushes and compaction.
    pub background_jobs: i32,
    /// Bytes of rows per frame of a snapshot, unless a single row is larger.
    pub snapshot_frame_bytes: usize,
    /// Bytes per second at which this node sends a snapshot.
    pub snapshot_bytes_per_second: Setting<u64>,
    /// Bytes of one file of a received snapshot, roughly.
    pub snapshot_file_bytes: u64,
    /// Bytes that are to stay free on the disk when a snapshot comes in: a log that can't be written ends the node.
    pub disk_reserve_bytes: Setting<u64>,
    /// Bytes of log that all shards together retain for a continuous backup; 0 without one.
    pub unshipped_bytes: u64,
    /// What the node speaks: the formats of a data directory that it can use.
    pub versions: Versions,
    /// Told of crash-worthy moments.
    pub observer: Option<Arc<dyn Observer>>,
}

impl Default for StoreOptions {
    fn default() -> Self {
        Self {
            block_cache_bytes: 64 * MIB,
            row_cache_bytes: 32 * MIB,
            memo_cache_bytes: 16 * MIB,
            memtable_bytes: 96 * MIB,
            row_buffer_bytes: MIB,
            concurrent_writes: false,
            wal_bytes: 64 * MIB as u64,
            queue_bytes: 32 * MIB,
            batch_bytes: 4 * MIB,
            sync_delay: Duration::from_millis(25),
            log_cache_bytes: 32 * MIB,
            read_bytes: 128 * KIB,
            apply_bytes: 16 * KIB,
            apply_entries: 64,
            open_files: 512,
            background_jobs: 2,
            snapshot_frame_bytes: 256 * KIB,
            snapshot_bytes_per_second: (64 * MIB as u64).into(),
            snapshot_file_bytes: 64 * MIB as u64,
            disk_reserve_bytes: 0.into(),
            versions: Versions::SPOKEN,
            unshipped_bytes: 0,
            observer: None,
        }
    }
}

impl fmt::Debug for StoreOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StoreOptions")
            .field("block_cache_bytes", &self.block_cache_bytes)
            .field("memtable_bytes", &self.memtable_bytes)
            .field("wal_bytes", &self.wal_bytes)
            .finish_non_exhaustive()
    }
}

impl StoreOptions {
    /// What all column families share.
    pub(crate) fn database(&self, create: bool) -> Options {
        let mut options =
            Options::default().get_options_from_string(manifest::options()).expect("the database knows these options");
        options.create_if_missing(create);
        options.create_missing_column_families(create);
        // A torn tail is what a crash leaves, so recovery ends there; every prefix of the log is a valid state.
        options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
        // A closed log that is missing or short is not a torn tail.
        options.set_track_and_verify_wals_in_manifest(true);
        options.set_max_total_wal_size(self.wal_bytes);
        // What is not synced is nobody's to rely on, so it reaches the file with the next sync, or by the mebibyte.
        options.set_manual_wal_flush(true);
        options.set_write_buffer_manager(&WriteBufferManager::new_write_buffer_manager(self.memtable_bytes, false));
        options.set_max_background_jobs(self.background_jobs);
        options.set_max_open_files(self.open_files);
        options.set_bytes_per_sync(MIB as u64);
        options.set_avoid_unnecessary_blocking_io(true);
        options.set_allow_concurrent_memtable_write(self.concurrent_writes);
        options.set_enable_write_thread_adaptive_yield(false);
        options.set_stats_dump_period_sec(0);
        options.set_stats_persist_period_sec(0);
        options.set_keep_log_file_num(4);
        options.set_max_log_file_size(4 * MIB);
        options.set_log_level(LogLevel::Warn);
        options
    }

    /// The column families, tuned each for its rows.
    pub(crate) fn families(&self) -> Vec<ColumnFamilyDescriptor> {
        // The LRU cache cannot hold a block that exceeds one of its 64 shards. An entry size of 0 lets HyperClockCache size its table.
        let cache = Cache::new_hyper_clock_cache(self.block_cache_bytes, 0);
        [keys::LOG, keys::META, keys::STATE]
            .map(|name| ColumnFamilyDescriptor::new(name, self.family(name, Some(&cache))))
            .into()
    }

    /// One column family's options; also those of files made for it.
    pub(crate) fn family(&self, name: &str, cache: Option<&Cache>) -> Options {
        let mut table = BlockBasedOptions::default();
        match cache {
            Some(cache) => table.set_block_cache(cache),
            None => table.disable_cache(),
        }
        table.set_cache_index_and_filter_blocks(true);
        table.set_pin_l0_filter_and_index_blocks_in_cache(true);
        table.set_format_version(6);
        let mut options = Options::default();
        // The default depends on how RocksDB was built, and every build must be able to read the files.
        options.set_compression_type(DBCompressionType::Lz4);
        // Slow down late: what waits is bounded before it gets here.
        options.set_level_zero_slowdown_writes_trigger(24);
        options.set_level_zero_stop_writes_trigger(40);
        options.set_max_write_buffer_number(MEMTABLES_MAX);
        options.set_level_zero_file_num_compaction_trigger(8);
        // What no longer counts goes within days, asked for or not.
        options.set_ttl(DAY);
        match name {
            keys::LOG => {
                // Written once, read from memory, purged soon; batches are mostly ciphertext.
                options.set_write_buffer_size(self.memtable_bytes / PARTS_PER_MEMTABLE);
                options.set_compression_type(DBCompressionType::None);
            }
            keys::STATE => {
                table.set_bloom_filter(10.0, false);
                // A lookup loads one partition of a file's filter and index, so its cost does not depend on the size of the file.
                table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
                table.set_partition_filters(true);
                table.set_pin_top_level_index_and_filter(true);
                // Every command asks for ids that are new.
                options.set_memtable_prefix_bloom_ratio(MEMTABLE_BLOOM_RATIO);
                options.set_memtable_whole_key_filtering(true);
                table.set_block_size(8 * KIB);
                let buffer = self.row_buffer_bytes.min(self.memtable_bytes / PARTS_PER_MEMTABLE);
                let most = self.memtable_bytes / 2 / buffer.max(1);
                options.set_write_buffer_size(buffer);
                options.set_max_write_buffer_number(i32::try_from(most).unwrap_or(i32::MAX));
                let merged = ROWS_MEMTABLES_MERGED.min(most / 3);
                options.set_min_write_buffer_number_to_merge(i32::try_from(merged).unwrap_or(1));
                // What is merged at once, and then deleted, is small: processors and disk have other things to do, too.
                options.set_max_bytes_for_level_base(64 * self.row_buffer_bytes as u64);
                options.set_target_file_size_base(16 * MIB as u64);
                options.set_target_file_size_multiplier(2);
                // The upper levels are soon rewritten.
                options.set_compression_per_level(&LEVEL_COMPRESSION);
                // Queues in the rows (outbox, remembered ids) leave runs of tombstones at their head.
                options.add_compact_on_deletion_collector_factory(4096, 2048, 0.0);
            }
            _ => options.set_write_buffer_size((4 * MIB).min(self.memtable_bytes / 6)),
        }
        options.set_block_based_table_factory(&table);
        options
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use rocksdb::compaction_filter::Decision;

    /// Every send looks up a `client_seq` that does not exist, in files that grow with the age of the cluster.
    #[test]
    fn a_lookup_reads_little_even_if_the_filter_of_a_file_exceeds_the_cache() {
        const ROWS: u64 = 400_000;
        const LOOKUPS: u64 = 200;
        let store = StoreOptions { block_cache_bytes: 256 * KIB, ..StoreOptions::default() };
        let directory = tempfile::tempdir().unwrap();
        let (options, file) = (store.family(keys::STATE, None), directory.path().join("rows.sst"));
        let mut writer = rocksdb::SstFileWriter::create(&options);
        writer.open(&file).unwrap();
        (0..ROWS).for_each(|row| writer.put((2 * row).to_be_bytes(), []).unwrap());
        writer.finish().unwrap();
        let db = rocksdb::DB::open_cf_descriptors(&store.database(true), directory.path().join("db"), store.families());
        let db = db.unwrap();
        let rows = db.cf_handle(keys::STATE).unwrap();
        db.ingest_external_file_cf(&rows, vec![file]).unwrap();

        rocksdb::perf::set_perf_stats(rocksdb::PerfStatsLevel::EnableCount);
        let mut counters = rocksdb::PerfContext::default();
        counters.reset();
        for row in (0..LOOKUPS).map(|lookup| lookup * ROWS / LOOKUPS) {
            assert_eq!(db.get_cf(&rows, (2 * row + 1).to_be_bytes()), Ok(None));
        }
        let read = counters.metric(rocksdb::PerfMetric::BlockReadByte) / LOOKUPS;
        assert!(read < 8 * KIB as u64, "{read} bytes per lookup");
    }

    /// At a low priority, compaction falls behind on busy processors, and the node then rejects writes for seconds at a time.
    #[test]
    fn compaction_runs_at_the_priority_of_the_node() {
        let priority = || rustix::process::getpriority_process(None).unwrap();
        let (report, reported) = std::sync::mpsc::sync_channel(1);
        let mut options = StoreOptions::default().database(true);
        options.set_compaction_filter("priority", move |_: u32, _: &[u8], _: &[u8]| {
            let _ = report.try_send(priority());
            Decision::Keep
        });
        let directory = tempfile::tempdir().unwrap();
        let db = rocksdb::DB::open(&options, directory.path()).unwrap();
        db.put("key", "value").unwrap();
        db.compact_range(None::<&[u8]>, None::<&[u8]>);
        assert_eq!(reported.try_recv(), Ok(priority()));
    }
}
