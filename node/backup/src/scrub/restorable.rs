//! The newest restorable time, for status requests.
//!
//! Owns: when the backup location is read, and how long a request waits for it.
//! Must not know: how that time is determined.
//! Invariants: only a request starts a lookup, and a node starts at most one in [`FRESH_FOR`].

use super::progress::one_line;
use super::{Scrubber, check, open_backups, outage};
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::RestorableRow;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout, timeout_at};

const FRESH_FOR: Duration = Duration::from_secs(30);
const LOOKUP_WITHIN: Duration = Duration::from_secs(20);
/// Requests wait only during the beginning of a lookup. Later ones get the previous result.
const WAIT_FOR: Duration = Duration::from_secs(1);

/// The start of the latest lookup, and the latest result.
#[derive(Default)]
pub(super) struct RestorableCache(Mutex<Option<(Instant, watch::Receiver<RestorableRow>)>>);

impl RestorableCache {
    /// Returns the latest result, and runs `lookup` in the background if that is old.
    pub(super) async fn get(&self, lookup: impl Future<Output = RestorableRow> + Send + 'static) -> RestorableRow {
        let (started, mut result) = {
            let mut latest = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            let expired = latest.take_if(|(started, _)| started.elapsed() >= FRESH_FOR);
            let start = || {
                let previous = expired.map(|(_, result)| result.borrow().clone());
                let (sender, result) = watch::channel(previous.unwrap_or_default());
                messenger_erased::spawn(async move { sender.send_replace(lookup.await) });
                (Instant::now(), result)
            };
            latest.get_or_insert_with(start).clone()
        };
        let _finished = timeout_at(started + WAIT_FOR, result.changed()).await;
        result.borrow().clone()
    }
}

impl Scrubber {
    pub(super) async fn newest_restorable(&self) -> Option<RestorableRow> {
        let (config, clock) = (self.backup.clone()?, Arc::clone(&self.clock));
        if self.host.record().borrow().standby().is_some() {
            return None;
        }
        if self.host.record().borrow().epoch == 0 {
            // A starting node does not know yet which backups belong to its cluster.
            return Some(RestorableRow::default());
        }
        let origin = self.origin();
        let lookup = async move {
            let read = async { check::newest_restorable(&open_backups(config).await?, origin).await.map_err(outage) };
            let (newest, error) = match timeout(LOOKUP_WITHIN, read).await {
                Ok(Ok(newest)) => (newest.map(Rfc3339), None),
                Ok(Err(refusal)) => (None, Some(one_line(&refusal.detail))),
                Err(_) => (None, Some("backup.place did not respond".to_owned())),
            };
            RestorableRow { newest, checked_at: Some(Rfc3339(clock())), error }
        };
        Some(self.restorable.get(Box::pin(lookup)).await)
    }
}
