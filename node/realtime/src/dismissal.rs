//! Sending all devices to other nodes, because this node is draining or cut off.
//!
//! Owns: the pace at which connections are closed, and closing those that open meanwhile.
//! Must not know: how a cut is detected, or which protocol a connection uses.
//! Invariants: a connection registers before it reads the reason, and the reason is set before the connections are listed, so none
//! is missed. A drain is final.

use crate::Realtime;
use crate::mailbox::{CloseReason, Mailbox};
use messenger_proto::ids::ShardId;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout};

/// The pause between two closes, unless there are too many connections for the available time.
const CLOSE_EVERY: Duration = Duration::from_millis(25);
/// The time in which a node that is cut off closes all connections. It is short because they receive nothing meanwhile.
const CUT_OFF_WITHIN: Duration = Duration::from_secs(2);
/// How long a draining node waits for the devices' last requests, and then for their last acknowledgements.
const FINISH_WITHIN: Duration = Duration::from_secs(2);

impl Realtime {
    /// Closes every connection with 1001, one at a time but all `within` this time, and finishes their requests and
    /// acknowledgements. A connection works normally until its turn. The gateway must reject new ones.
    pub async fn drain(&self, within: Duration) {
        self.0.dismissal.send_replace(Some(CloseReason::Draining));
        self.close_all(within).await;
        self.0.tasks.close();
        if timeout(FINISH_WITHIN, self.0.tasks.wait()).await.is_err() {
            tracing::warn!("timed out waiting for in-flight device requests during shutdown");
        }
        let _ = tokio::join!(self.0.acks.flush(FINISH_WITHIN), timeout(FINISH_WITHIN, self.0.publisher.flush()));
    }

    /// Sets whether the node is cut off. While it is, every connection is closed with 1001. Needs a runtime.
    pub fn set_cut_off(&self, is_cut_off: bool) {
        let next = is_cut_off.then_some(CloseReason::CutOff);
        let has_changed = self.0.dismissal.send_if_modified(|reason| {
            *reason != Some(CloseReason::Draining) && std::mem::replace(reason, next) != next
        });
        if has_changed && is_cut_off {
            let node = self.clone();
            messenger_erased::spawn(async move { node.close_all(CUT_OFF_WITHIN).await });
        }
    }

    /// The shards whose events a connection needs, and that no replica currently streams to this node.
    #[must_use]
    pub fn interrupted_shards(&self) -> Vec<ShardId> {
        self.hub().interrupted_shards()
    }

    /// Stops early if the node recovers.
    async fn close_all(&self, within: Duration) {
        let mailboxes: Vec<_> = self.registrations().mailboxes().iter().map(Arc::downgrade).collect();
        let (pause, mut due) = (pause_between(mailboxes.len(), within), Instant::now());
        for mailbox in mailboxes {
            let Some(mailbox) = mailbox.upgrade() else { continue };
            if due > Instant::now() {
                sleep_until(due).await;
            }
            let Some(reason) = *self.0.dismissal.borrow() else { return };
            mailbox.close(reason);
            due += pause;
        }
    }

    /// Closes a connection that has just registered, if the node is draining or cut off.
    pub(crate) fn close_if_dismissing(&self, mailbox: &Mailbox) {
        if let Some(reason) = *self.0.dismissal.borrow() {
            mailbox.close(reason);
        }
    }

    /// Resolves once the node is draining.
    pub(crate) async fn drains(&self) {
        // The sender lives as long as `self`.
        let _ = self.0.dismissal.subscribe().wait_for(|reason| *reason == Some(CloseReason::Draining)).await;
    }
}

fn pause_between(connections: usize, within: Duration) -> Duration {
    CLOSE_EVERY.min(within / u32::try_from(connections.max(1)).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn closing_takes_longer_with_more_connections_up_to_the_limit() {
        let total = |count: u32| (pause_between(count as usize, Duration::from_secs(15)) * count).as_millis();
        assert_eq!([0, 4, 400, 100_000].map(total), [0, 100, 10_000, 15_000]);
    }
}
