//! The schedule of a continuous backup.
//!
//! Owns: when this node ships its log and copies new files, and the metrics of both.
//! Must not know: which entries are shipped, or in what format.
//! Invariants: no request waits for a shipment, and a shutdown waits up to [`FINISH_WITHIN`].

use super::backups::{open_store, seconds};
use super::history_watch::rollback;
use messenger_backup::log::{ShardLog, Shipper};
use messenger_backup::{BackupStore, DataDisk};
use messenger_base::config::BackupConfig;
use messenger_base::metric_names::{BACKUP_LOG_BYTES, BACKUP_LOG_FAILURES, BACKUP_LOG_PENDING_PARTS, BACKUP_LOG_TIME};
use messenger_base::rpc::meta::MetaClient;
use messenger_proto::ids::Millis;
use messenger_raft::clock::HybridClock;
use messenger_raft::group::host::Host;
use messenger_raft::group::replica::Replica;
use messenger_storage::media::Media;
use metrics::{counter, gauge};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, OnceCell};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_util::task::AbortOnDropHandle;

/// The time limit of one shipment. It allows a full segment on the slowest link that an upload tolerates.
const SHIP_WITHIN: Duration = Duration::from_mins(15);
/// The time limit of the last shipment, when the node stops.
const FINISH_WITHIN: Duration = Duration::from_secs(5);
/// The time between two shipments of a demoted cluster.
const DEMOTED_EVERY: Duration = Duration::from_secs(1);
/// A node whose shards apply this many entries in the first half of an interval ships them at once. That halves a standby's lag
/// under load, and adds no request while the cluster is quiet.
const BUSY_ENTRIES: u64 = 50;
/// The shortest time between two shipments of a busy node, unless a segment is full.
const BUSY_EVERY_MIN: Duration = Duration::from_secs(1);
/// The number of intervals after which followers ship the entries that their leader has not.
const LEADER_INTERVALS: u32 = 2;

/// The continuous backup of one node. Dropping it stops the shipments.
pub(crate) struct LogShipping {
    worker: Arc<Worker>,
    task: AbortOnDropHandle<()>,
}

struct Worker {
    config: BackupConfig,
    disk: DataDisk,
    host: Host,
    meta: MetaClient,
    shipper: Shipper,
    store: OnceCell<BackupStore>,
    shipped: Notify,
}

impl LogShipping {
    pub(crate) fn start(
        (config, disk): (BackupConfig, DataDisk),
        (host, meta): (Host, MetaClient),
        clock: HybridClock,
        media: Option<Media>,
    ) -> Self {
        gauge!(BACKUP_LOG_TIME).set(0);
        gauge!(BACKUP_LOG_PENDING_PARTS).set(0);
        counter!(BACKUP_LOG_BYTES).increment(0);
        counter!(BACKUP_LOG_FAILURES).increment(0);
        let shipper = Shipper::new(host.node(), clock, media, config.files);
        let worker =
            Arc::new(Worker { config, disk, host, meta, shipper, store: OnceCell::new(), shipped: Notify::new() });
        let running = Arc::clone(&worker);
        let task = AbortOnDropHandle::new(messenger_erased::spawn(async move {
            tokio::join!(running.follow_log(), running.follow_files());
        }));
        Self { worker, task }
    }

    /// Ships the remaining entries of replicas that have stopped.
    pub(crate) async fn finish(self, replicas: &[Replica]) {
        let Self { worker, task } = self;
        drop(task);
        let rest = async {
            while worker.ship(replicas, Duration::ZERO).await? {}
            worker.copy_files().await
        };
        if let Err(why) = within(FINISH_WITHIN, rest).await {
            tracing::warn!(why, "stopping before the latest changes are backed up");
        }
    }
}

async fn within<T>(limit: Duration, work: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    timeout(limit, work).await.map_err(|_| "the backup location did not respond in time".to_owned())?
}

/// Waits until the next shipment is due. `new_entries` counts the entries that were applied since the last one `began`.
async fn wait_until_due(began: Instant, every: Duration, new_entries: impl FnOnce() -> u64) {
    sleep_until(began + (every / 2).max(BUSY_EVERY_MIN)).await;
    if new_entries() < BUSY_ENTRIES {
        sleep_until(began + every).await;
    }
}

impl Worker {
    async fn follow_log(&self) {
        let every = Duration::from_secs(self.config.continuous_seconds.into());
        loop {
            let (began, applied) = (Instant::now(), self.applied());
            match within(SHIP_WITHIN, self.ship(&self.host.replicas(), every * LEADER_INTERVALS)).await {
                Ok(true) => continue,
                Ok(false) => {}
                Err(why) => self.report(&why),
            }
            tokio::select! {
                () = wait_until_due(began, every, || self.applied().saturating_sub(applied)) => {}
                () = self.demoted() => {}
            }
        }
    }

    /// The sum of the applied indexes of this node's shards. The meta group's log is not shipped.
    fn applied(&self) -> u64 {
        let replicas = self.host.replicas();
        let shards = replicas.iter().filter(|replica| replica.group().shard().is_some());
        shards.map(|replica| replica.applied_index().0).sum()
    }

    /// Resolves soon if the cluster is demoted, because a switchover waits for its last shipments.
    async fn demoted(&self) {
        let mut record = self.host.record();
        sleep(DEMOTED_EVERY).await;
        if record.wait_for(|record| record.is_demoted()).await.is_err() {
            std::future::pending::<()>().await;
        }
    }

    async fn follow_files(&self) {
        loop {
            self.shipped.notified().await;
            if let Err(why) = self.copy_files().await {
                self.report(&why);
            }
            // Measured after a pass, so that it is 0 whenever the copies keep up.
            gauge!(BACKUP_LOG_PENDING_PARTS).set(self.shipper.pending_parts() as u32);
        }
    }

    fn report(&self, why: &str) {
        counter!(BACKUP_LOG_FAILURES).increment(1);
        tracing::error!(why = why.replace('\n', " "), place = self.config.place, "continuous backup failed");
    }

    /// Returns whether more entries are waiting.
    async fn ship(&self, replicas: &[Replica], patience: Duration) -> Result<bool, String> {
        let record = self.host.record().borrow().clone();
        if record.standby().is_some() {
            // Its first backup follows the promotion, so no earlier entry is needed.
            for replica in replicas {
                replica.mark_shipped(replica.applied_index());
            }
        }
        if record.shards.is_empty() || record.is_unconfirmed() {
            return Ok(false);
        }
        let open = || async { open_store(&self.config).await.map(|store| store.sparing(&self.disk)) };
        let store = self.store.get_or_try_init(open).await?;
        let logs: Vec<&dyn ShardLog> = replicas.iter().map(|replica| replica as &dyn ShardLog).collect();
        let shipment = self.shipper.ship(store, &record, &logs, patience).await.map_err(|error| error.to_string())?;
        if shipment.found_rollback {
            let timeline = rollback(Millis(0), record.timeline().began_at);
            self.meta.begin_timeline(timeline).await.map_err(|refusal| refusal.detail)?;
        }
        counter!(BACKUP_LOG_BYTES).increment(shipment.bytes);
        if let Some(through) = shipment.through {
            gauge!(BACKUP_LOG_TIME).set(seconds(through));
        }
        self.shipped.notify_one();
        Ok(shipment.is_full)
    }

    async fn copy_files(&self) -> Result<(), String> {
        let Some(store) = self.store.get() else { return Ok(()) };
        self.shipper.copy_files(store).await.map_err(|error| error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_busy_node_ships_after_half_an_interval() {
        for (every, entries, expected) in
            [(10, 0, 10), (10, BUSY_ENTRIES - 1, 10), (10, BUSY_ENTRIES, 5), (1, BUSY_ENTRIES, 1)]
        {
            let began = Instant::now();
            wait_until_due(began, Duration::from_secs(every), || entries).await;
            assert_eq!(began.elapsed().as_secs(), expected, "{entries} entries, every {every} s");
        }
    }
}
