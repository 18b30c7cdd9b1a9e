//! The job that runs the scrubber's passes.
//!
//! Owns: its policy.
//! Must not know: when a pass runs, or what it checks; see [`messenger_backup::scrub`].

use messenger_backup::scrub::Scrubber;
use messenger_erased::Opaque;
use messenger_proto::scrub::SCRUB;
use messenger_raft::group::jobs::kinds::{Failure, Kinds, Policy};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// It is set when the node starts to serve, which is after its groups have started.
pub(crate) type ScrubberSlot = Arc<OnceLock<Opaque<Scrubber>>>;

const POLICY: Policy = Policy {
    concurrency: 1,
    // A single step can read all backups, so this only ends one that hangs.
    deadline: Duration::from_hours(7 * 24),
    attempts: u32::MAX,
    pause: Duration::from_secs(1),
    pause_max: Duration::from_mins(10),
};

/// Adds the kind.
pub(crate) fn register(kinds: Kinds, slot: &ScrubberSlot) -> Kinds {
    // The scrubber holds the host that owns the kinds. A strong reference would keep a stopped node's store open.
    let slot = Arc::downgrade(slot);
    kinds.with(SCRUB, POLICY, move |task| {
        let scrubber = slot.upgrade().and_then(|slot| slot.get().cloned());
        async move { scrubber.ok_or_else(|| Failure::new("the node is starting"))?.run_job(task).await }
    })
}
