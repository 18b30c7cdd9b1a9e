//! The sizes of a node's thread pools and storage buffers.
//!
//! Owns: how they follow from the machine and from `[limits]`.
//! Must not know: how the machine's resources are detected.
//! Invariants: a configured value always applies. The parts of the store's memory add up to its budget.

use super::resources::Resources;
use messenger_base::config::LimitsConfig;
use messenger_raft::store::StoreOptions;

const MIB: usize = 1 << 20;

#[derive(Debug, Clone, Copy)]
pub(super) struct Sizing {
    pub(super) cores: usize,
    pub(super) raft_threads: usize,
    pub(super) gateway_threads: usize,
    pub(super) file_threads: usize,
    pub(super) store_threads: usize,
    store_open_files: usize,
    store_bytes: usize,
    resources: Resources,
}

impl Sizing {
    pub(super) fn new(config: &LimitsConfig, resources: Resources) -> Self {
        let Resources { cores, memory_bytes, open_files } = resources;
        let choose = |configured: u64, derived: usize| if configured == 0 { derived } else { configured as usize };
        let memory = memory_bytes as usize;
        // Consensus and applying are slightly more than half of the work of a message.
        let raft_threads = choose(config.raft_threads.into(), cores.div_ceil(2));
        Self {
            cores,
            raft_threads,
            gateway_threads: choose(config.gateway_threads.into(), cores.saturating_sub(raft_threads).max(1)),
            file_threads: cores.div_ceil(2),
            store_threads: choose(config.store_threads.into(), (cores / 2).clamp(2, 16)),
            // Sockets need most of the limit.
            store_open_files: choose(config.store_open_files.into(), (open_files / 16).clamp(512, 65_536) as usize),
            // The page cache uses the memory that remains, and holds the same blocks compressed.
            store_bytes: choose(config.store_bytes, (memory / 4).clamp(32 * MIB, 512 * MIB).max(memory / 8)),
            resources,
        }
    }

    pub(super) fn log(self) {
        let Self { cores, raft_threads, gateway_threads, store_threads, store_open_files, store_bytes, .. } = self;
        tracing::info!(
            cores,
            raft_threads,
            gateway_threads,
            store_threads,
            store_open_files,
            store_bytes,
            "resource limits"
        );
        for (setting, available) in self.oversized() {
            tracing::warn!(
                setting,
                available,
                "a setting leaves no memory or files for the rest of the node; lower it"
            );
        }
    }

    /// The settings that claim all of a resource, each with the available amount.
    fn oversized(self) -> impl Iterator<Item = (&'static str, u64)> {
        [
            ("limits.store_bytes", self.store_bytes, self.resources.memory_bytes),
            ("limits.store_open_files", self.store_open_files, self.resources.open_files),
        ]
        .into_iter()
        .filter_map(|(setting, value, available)| (value as u64 >= available).then_some((setting, available)))
    }

    /// Divides the store's memory. Buffers and queues grow with the cores, which bound the write rate, and caches get the rest.
    pub(super) fn store_options(self) -> StoreOptions {
        let scale = (self.cores / 4).min(self.store_bytes / (512 * MIB)).clamp(1, 8);
        let eighth = self.store_bytes / 8;
        let buffer = eighth.min(scale * 128 * MIB);
        let read_caches = self.store_bytes - eighth - 5 * buffer;
        let small = StoreOptions::default();
        StoreOptions {
            memtable_bytes: 3 * buffer,
            log_cache_bytes: buffer,
            queue_bytes: buffer,
            row_cache_bytes: eighth,
            memo_cache_bytes: read_caches / 4,
            block_cache_bytes: read_caches - read_caches / 4,
            row_buffer_bytes: small.row_buffer_bytes * scale,
            wal_bytes: small.wal_bytes * scale as u64,
            concurrent_writes: self.raft_threads >= 4,
            background_jobs: i32::try_from(self.store_threads).unwrap_or(i32::MAX),
            open_files: i32::try_from(self.store_open_files).unwrap_or(i32::MAX),
            ..small
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn machine(cores: usize, gib: u64) -> Resources {
        Resources { cores, memory_bytes: gib << 30, open_files: 1 << 20 }
    }

    #[test]
    fn a_larger_machine_gets_more_threads_and_memory() {
        for (cores, gib, expected) in [
            (1, 1, [1, 1, 2, 256, 1]),
            (4, 4, [2, 2, 2, 512, 1]),
            (32, 2, [16, 16, 16, 512, 1]),
            (32, 128, [16, 16, 16, 16_384, 8]),
        ] {
            let sizing = Sizing::new(&LimitsConfig::default(), machine(cores, gib));
            let store = sizing.store_options();
            let caches =
                store.block_cache_bytes + store.row_cache_bytes + store.memo_cache_bytes + store.log_cache_bytes;
            let total = caches + store.memtable_bytes + store.queue_bytes;
            let Sizing { raft_threads, gateway_threads, store_threads, .. } = sizing;
            assert_eq!(
                [raft_threads, gateway_threads, store_threads, total / MIB, store.row_buffer_bytes / MIB],
                expected
            );
            assert_eq!(store.concurrent_writes, cores == 32);
        }
    }

    #[test]
    fn settings_that_exceed_the_machine_are_reported() {
        let config = LimitsConfig { store_bytes: 100 << 30, store_open_files: 100_000, ..LimitsConfig::default() };
        let oversized = |resources| Sizing::new(&config, resources).oversized().collect::<Vec<_>>();
        assert_eq!(oversized(Resources::SMALL), [("limits.store_bytes", 4 << 30), ("limits.store_open_files", 1_024)]);
        assert_eq!(oversized(machine(32, 128)), []);
    }

    #[test]
    fn configured_values_replace_derived_ones() {
        let config = LimitsConfig {
            raft_threads: 3,
            store_threads: 5,
            store_open_files: 100,
            store_bytes: 64 << 20,
            ..LimitsConfig::default()
        };
        let sizing = Sizing::new(&config, machine(32, 128));
        assert_eq!((sizing.raft_threads, sizing.gateway_threads), (3, 29));
        let store = sizing.store_options();
        assert_eq!((store.background_jobs, store.open_files), (5, 100));
        assert_eq!((store.block_cache_bytes, store.memo_cache_bytes), (12 * MIB, 4 * MIB));
    }
}
