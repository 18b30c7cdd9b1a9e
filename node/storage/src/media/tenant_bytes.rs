//! This node's estimate of the size of each tenant's files.
//!
//! Owns: the recent measurements, and the uploads that this node has accepted since.
//! Must not know: how a tenant's files are measured, the clock, or where its quota is stored.
//! Invariants: an upload is accepted only by a measurement younger than [`TRUSTED`], and rejected only by one younger than [`FRESH`].
//! A tenant without a quota has no entry.

use messenger_proto::ids::TenantId;
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// Uploads through other nodes go unnoticed for up to this long.
const TRUSTED: Duration = Duration::from_secs(10);
/// A tenant that is full causes up to one measurement in this time.
const FRESH: Duration = Duration::from_secs(1);
/// Old entries are removed once there are this many.
const SWEPT_FROM: usize = 1_024;

#[derive(Debug, Clone, Copy)]
struct Estimate {
    at: Instant,
    measured: u64,
    accepted: u64,
}

impl Estimate {
    /// Counts an upload if it fits.
    fn accept(&mut self, size: u64, quota: u64) -> bool {
        let accepted = self.accepted.saturating_add(size);
        let fits = self.measured.saturating_add(accepted) <= quota;
        if fits {
            self.accepted = accepted;
        }
        fits
    }
}

/// The estimates of one node.
#[derive(Debug, Default)]
pub struct TenantBytes(Mutex<HashMap<TenantId, Estimate>>);

impl TenantBytes {
    fn lock(&self) -> MutexGuard<'_, HashMap<TenantId, Estimate>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether an upload fits, in which case it is counted. Returns `None` if the caller must measure the tenant's files.
    #[must_use]
    pub fn admit(&self, tenant: &TenantId, size: u64, quota: u64, now: Instant) -> Option<bool> {
        let mut estimates = self.lock();
        let estimate = estimates.get_mut(tenant).filter(|estimate| now < estimate.at + TRUSTED)?;
        if estimate.accept(size, quota) {
            return Some(true);
        }
        // An accepted upload may have failed, or may have been smaller than it announced.
        (now < estimate.at + FRESH && estimate.measured.saturating_add(size) > quota).then_some(false)
    }

    /// [`Self::admit`] after a measurement that began at `began`. Measurements that overlap share the first one's estimate, so that
    /// simultaneous uploads count against each other.
    #[must_use]
    pub fn admit_measured(
        &self,
        tenant: &TenantId,
        (size, quota): (u64, u64),
        (measured, began): (u64, Instant),
        now: Instant,
    ) -> bool {
        let mut estimates = self.lock();
        if estimates.len() >= SWEPT_FROM {
            estimates.retain(|_, estimate| now < estimate.at + TRUSTED);
        }
        let new = Estimate { at: now, measured, accepted: 0 };
        let estimate = estimates.entry(tenant.clone()).or_insert(new);
        if estimate.at <= began {
            *estimate = new;
        }
        estimate.accept(size, quota)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uploads_count_until_the_next_measurement() {
        let (bytes, clinic, start) = (TenantBytes::default(), TenantId::new("clinic").unwrap(), Instant::now());
        let at = |ms: u64| start + Duration::from_millis(ms);
        assert_eq!(bytes.admit(&clinic, 30, 100, at(0)), None);
        assert!(bytes.admit_measured(&clinic, (30, 100), (20, at(0)), at(5)));
        assert!(!bytes.admit_measured(&clinic, (60, 100), (20, at(1)), at(6)), "it overlaps the first");
        assert_eq!(bytes.admit(&clinic, 50, 100, at(7)), Some(true));
        assert_eq!(bytes.admit(&clinic, 1, 100, at(8)), None);
        assert!(!bytes.admit_measured(&clinic, (1, 100), (100, at(8)), at(9)));
        assert_eq!(bytes.admit(&clinic, 1, 100, at(10)), Some(false));
        assert_eq!(bytes.admit(&clinic, 1, 100, at(1_009)), None, "files may have been deleted");
        assert_eq!(bytes.admit(&clinic, 1, 200, at(10_008)), Some(true));
        assert_eq!(bytes.admit(&clinic, 1, 200, at(10_009)), None);
    }
}
