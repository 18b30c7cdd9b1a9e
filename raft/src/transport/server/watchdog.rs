//! Detection of a dead caller on an inbound connection that has no regular keep-alive.
//!
//! A node that restarts is rejected as a copy while a stream of its previous process is open, so those streams must end in time.
//!
//! Owns: the check of one stream.
//! Must not know: why a check is requested, or what the stream carries.
//! Invariants: a living caller's lane never ends, so a copy of a node cannot displace the original.

use crate::transport::connect::keep_alive::PING_REQUEST;
use crate::transport::inbound::Answers;
use bytes::Bytes;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout_at};

pub(super) struct Watchdog {
    pub(super) checks: watch::Receiver<()>,
    /// The number of reads from the connection.
    pub(super) reads: Arc<AtomicU64>,
    /// Long enough for the HTTP/2 ping of an earlier release.
    pub(super) timeout: Duration,
}

impl Watchdog {
    /// Returns once the caller has sent nothing during a check. On a `lane`, a check starts by requesting a ping.
    pub(super) async fn until_dead(mut self, lane: Option<Answers>) {
        while self.checks.changed().await.is_ok() {
            let (before, deadline) = (self.reads.load(Ordering::Relaxed), Instant::now() + self.timeout);
            if let Some(lane) = &lane {
                // The queue to a dead caller can be full.
                let _ = timeout_at(deadline, lane.send(PING_REQUEST, Ok(Bytes::new()))).await;
            }
            sleep_until(deadline).await;
            if self.reads.load(Ordering::Relaxed) == before {
                return;
            }
        }
        std::future::pending::<()>().await;
    }
}
