//! Link state and usage tracking.
//!
//! Owns: when a link becomes dormant, and when it is needed again.
//! Must not know: how a connection is made.

use super::connect::Connection;
use super::identity::Peer;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::sleep;

/// The state of a link.
#[derive(Debug, Clone)]
pub(super) enum Link {
    Open(Arc<Connection>),
    /// Closed because it was unused. A call opens it, and waits for that.
    Dormant,
    /// The peer has not been reached. Calls fail at once.
    Down,
}

impl Link {
    pub(super) fn is_open(&self) -> bool {
        matches!(self, Self::Open(_))
    }
}

/// Publishes the state of a link. Only its keeper writes to it.
pub(super) type Slot = watch::Sender<Link>;

/// Keeps a link open until it is dropped.
#[derive(Debug)]
pub(crate) struct InUse {
    _counted: Arc<()>,
}

/// Whether callers need a link.
#[derive(Debug, Default)]
pub(super) struct Demand {
    was_used: AtomicBool,
    users: Arc<()>,
    resumed: Notify,
}

impl Demand {
    /// Records a use. The caller must do this before it reads the link's state, so that the link cannot close in between.
    pub(super) fn begin_use(&self) -> InUse {
        let in_use = InUse { _counted: Arc::clone(&self.users) };
        if !self.was_used.swap(true, Ordering::SeqCst) {
            self.resumed.notify_one();
        }
        in_use
    }

    /// Waits until an on-demand link has been unused for `period`, and marks it as dormant.
    pub(super) async fn close_when_unused(&self, slot: &Slot, peer: &mut watch::Receiver<Peer>, period: Duration) {
        let close = |link: &mut Link| {
            let is_unused = !self.was_used.swap(false, Ordering::SeqCst) && Arc::strong_count(&self.users) == 1;
            if is_unused {
                *link = Link::Dormant;
            }
            is_unused
        };
        while peer.wait_for(|peer| peer.on_demand).await.is_ok() {
            sleep(period).await;
            if peer.borrow().on_demand && slot.send_if_modified(close) {
                return;
            }
        }
        // The peer is no longer listed, so its keeper is about to stop.
        std::future::pending::<()>().await;
    }

    /// Waits until a use begins on a dormant link.
    pub(super) async fn resumed(&self) {
        while !self.was_used.load(Ordering::SeqCst) {
            self.resumed.notified().await;
        }
    }
}
