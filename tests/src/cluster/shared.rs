//! The cluster that tests share.
//!
//! Owns: starting it once per process, and printing its logs when a test that uses it fails.
//! Must not know: what the tests do with it.
//! Invariants: it is never dropped; its guard kills the nodes and deletes the directory when the process exits.

use super::{Cluster, Size, admission};
use std::cell::Cell;
use std::sync::{Arc, OnceLock};

static SHARED: OnceLock<Arc<Cluster>> = OnceLock::new();

thread_local! {
    /// Whether the test on this thread uses the shared cluster.
    static IS_USED: Cell<bool> = const { Cell::new(false) };
}

impl Cluster {
    /// The cluster that all tests of this process share. Use it only in tests that stop no node, change no setting, and do not
    /// count what other tests also write.
    #[must_use]
    pub fn shared() -> Arc<Self> {
        admission::enter();
        IS_USED.set(true);
        Arc::clone(SHARED.get_or_init(|| {
            let cluster = Self::start(Size::COMPACT);
            // Leaders still move after the nodes are ready, and a new leader knows no connection or presence for up to five seconds.
            let _leaders = cluster.settled_leaders();
            print_logs_on_panic();
            Arc::new(cluster)
        }))
    }
}

fn print_logs_on_panic() {
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        report(panic);
        if let Some(cluster) = SHARED.get().filter(|_| IS_USED.replace(false)) {
            cluster.print_logs();
        }
    }));
}
