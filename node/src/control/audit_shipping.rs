//! The copy of this node's audit log in the backup location.
//!
//! Owns: when new records are shipped.
//! Must not know: how they are read or stored.
//! Invariants: shipping sends no request to a node, so it causes no audit record. An idle node contacts the location only at its start.

use super::backups::open_store;
use messenger_backup::log::AuditWriter;
use messenger_backup::manifest::Origin;
use messenger_backup::{BackupStore, DataDisk};
use messenger_base::config::BackupConfig;
use messenger_base::metric_names::BACKUP_AUDIT_FAILURES;
use messenger_raft::blocking;
use messenger_raft::clock::HybridClock;
use messenger_raft::group::host::Host;
use messenger_service::moderation::audit::Audit;
use messenger_service::moderation::audit::segment::Stream;
use metrics::counter;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, OnceCell};
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

/// The maximum size of the records in one object.
const OBJECT_BYTES: usize = 4 << 20;
/// The time limit of one shipment. It allows an object of each log on the slowest link that an upload tolerates.
const SHIP_WITHIN: Duration = Duration::from_mins(20);
/// The time limit of the last shipment, when the node stops.
const FINISH_WITHIN: Duration = Duration::from_secs(5);

/// Dropping it stops the shipments.
pub(crate) struct AuditShipping {
    worker: Arc<Worker>,
    task: AbortOnDropHandle<()>,
}

struct Worker {
    config: BackupConfig,
    disk: DataDisk,
    host: Host,
    clock: HybridClock,
    audit: Audit,
    store: OnceCell<BackupStore>,
    writers: Mutex<BTreeMap<(Origin, Stream), AuditWriter>>,
}

impl AuditShipping {
    pub(crate) fn start(config: BackupConfig, disk: DataDisk, host: Host, clock: HybridClock, audit: Audit) -> Self {
        counter!(BACKUP_AUDIT_FAILURES).increment(0);
        let (store, writers) = (OnceCell::new(), Mutex::default());
        let worker = Arc::new(Worker { config, disk, host, clock, audit, store, writers });
        let running = Arc::clone(&worker);
        let task = AbortOnDropHandle::new(messenger_erased::spawn(async move {
            loop {
                if !running.ship_within(SHIP_WITHIN).await {
                    sleep(Duration::from_secs(running.config.continuous_seconds.into())).await;
                }
            }
        }));
        Self { worker, task }
    }

    /// Ships the last records, after the audit log was closed.
    pub(crate) async fn finish(self) {
        let Self { worker, task } = self;
        drop(task);
        worker.ship_within(FINISH_WITHIN).await;
    }
}

impl Worker {
    /// Returns whether more records can be shipped at once.
    async fn ship_within(&self, limit: Duration) -> bool {
        let why = match timeout(limit, Box::pin(self.ship())).await {
            Ok(Ok(has_more)) => return has_more,
            Ok(Err(why)) => why.replace('\n', " "),
            Err(_) => "the backup location did not respond in time".to_owned(),
        };
        counter!(BACKUP_AUDIT_FAILURES).increment(1);
        tracing::warn!(why, place = self.config.place, "cannot back up the audit log");
        false
    }

    async fn ship(&self) -> Result<bool, String> {
        let record = self.host.record().borrow().clone();
        if record.shards.is_empty() || record.is_unconfirmed() {
            return Ok(false);
        }
        let open = || async { open_store(&self.config).await.map(|store| store.sparing(&self.disk)) };
        let store = self.store.get_or_try_init(open).await?;
        let (origin, node, mut has_more) = (Origin::of(&record), self.host.node().0, false);
        let mut writers = self.writers.lock().await;
        for stream in Stream::ALL {
            let writer = match writers.entry((origin, stream)) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(unknown) => {
                    let resumed = AuditWriter::resume(store, origin, node, stream.name(), self.clock.agreed()).await;
                    unknown.insert(resumed.map_err(|error| error.to_string())?)
                }
            };
            let (audit, after) = (self.audit.clone(), writer.position());
            let read = blocking::run(move || audit.batch(stream, after, OBJECT_BYTES)).await;
            let batch = read.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
            has_more |= batch.has_more;
            writer.append(store, batch.lines).await.map_err(|error| error.to_string())?;
        }
        Ok(has_more)
    }
}
