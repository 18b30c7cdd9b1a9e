//! Detection of a dead caller on an inbound connection that has no regular keep-alive.
//!
//! A node that restarts is rejected as a copy while a stream of its previous process is open, so those streams must end in time.
//!
//! Owns: the check of a lane, and ending the caller's other streams if it fails.
//! Must not know: why a check is requested, or what the stream carries.
//! Invariants: a living caller's lane never ends, so a copy of a node cannot displace the original.

use crate::transport::config::TransportConfig;
use crate::transport::connect::keep_alive::{Checks, PING_REQUEST};
use crate::transport::inbound::Answers;
use crate::transport::tls::Caller;
use bytes::Bytes;
use messenger_erased::{BoxFuture, boxed};
use messenger_proto::ids::NodeId;
use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// A check waits in this many steps, so that a pause of this process uses up only one of them.
const STEPS: u32 = 3;

pub(super) struct Watchdog {
    /// All steps together are long enough for the HTTP/2 ping of an earlier release.
    step: Duration,
    failed: Arc<Checks>,
}

impl Watchdog {
    pub(super) fn new(config: &TransportConfig) -> Self {
        Self { step: (config.keepalive_interval + config.keepalive_timeout) / STEPS, failed: Arc::default() }
    }

    /// Requests a ping on a lane for each check, and resolves if the connection then stays silent.
    pub(super) fn watch_lane(
        &self,
        from: NodeId,
        caller: Option<&Caller>,
        checks: Option<&Checks>,
        lane: Answers,
    ) -> BoxFuture<'static, ()> {
        let reads = caller.and_then(|caller| caller.reads.clone());
        let (Some(reads), Some(checks)) = (reads, checks) else { return boxed(pending()) };
        let (mut checks, failed, step) = (checks.subscribe(from), Arc::clone(&self.failed), self.step);
        boxed(async move {
            while checks.changed().await.is_ok() {
                let requested_at = *checks.borrow();
                let before = reads.load(Ordering::Relaxed);
                // The queue to a dead caller can be full.
                let _ = timeout(step, lane.send(PING_REQUEST, Ok(Bytes::new()))).await;
                for _ in 0..STEPS {
                    sleep(step).await;
                }
                if reads.load(Ordering::Relaxed) == before {
                    return failed.publish(from, requested_at);
                }
            }
            pending::<()>().await;
        })
    }

    /// Resolves if a lane of the caller fails a check that is requested from now on. A snapshot or a subscription cannot be judged
    /// by its own silence. An earlier check may concern a connection that the caller has already replaced.
    pub(super) fn watch_stream(&self, from: NodeId) -> BoxFuture<'static, ()> {
        let (mut failed, opened_at) = (self.failed.subscribe(from), Instant::now());
        boxed(async move {
            while failed.changed().await.is_ok() {
                if *failed.borrow() > opened_at {
                    return;
                }
            }
            pending::<()>().await;
        })
    }
}
