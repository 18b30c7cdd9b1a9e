//! Outgoing webhooks: their delivery, and the use cases of their [`management`].
//!
//! When Ann sends a message, her thread's shard queues a delivery for each subscribed webhook. The shard's leader passes a batch
//! to the `courier`, which waits for the endpoint's concurrency limit and `breaker`, renders the `payload`, adds the headers from
//! [`signing`], and posts it through the `sender`. A failure gets its next attempt from the `schedule`, and `gone` disables
//! a webhook after a 410. Once a minute, `check` judges each webhook's `health` from the statistics of all shards, and queues `alerts`.
//!
//! Owns: signatures, payloads, the retry schedule, the limits that protect each endpoint, and the webhook jobs.
//! Must not know: routes, or how the delivery queue is stored.
//! Invariants: no error or log line contains a secret, a URL's path or query, or a message's text.

mod alerts;
mod breaker;
mod check;
mod courier;
mod gone;
mod health;
pub mod management;
mod payload;
mod registry;
mod rotation;
mod slack;
#[cfg(test)]
mod tests;
mod totals;

pub(crate) use check::is_authorized;
pub use messenger_raft::group::jobs::courier::Turn;
pub use payload::{payload, request_headers};
pub use registry::{Statistics, reconcile, statistics, sync};
pub use rotation::move_to_successor;

use courier::HttpCourier;
use messenger_identity::notifications::account_mail::Mails;
use messenger_outbound::mail;
use messenger_outbound::webhooks::WebhookSender;
use messenger_proto::ids::Millis;
use messenger_proto::webhook::{WEBHOOK_CHECK, WEBHOOK_SYNC};
use messenger_raft::group::jobs::kinds::{Failure, Kinds};
use messenger_router::Router;
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

/// The time limit for one step of a job.
const STEP_WITHIN: Duration = Duration::from_secs(5);

fn deadline() -> Instant {
    Instant::now() + STEP_WITHIN
}

/// Registers the webhook metrics at zero. Call it after the metrics recorder is installed.
pub fn register_metrics() {
    courier::register_metrics();
    check::Gauges::default().publish();
}

/// What the webhook jobs of a node need. Cheap to clone.
#[derive(Clone)]
pub struct Webhooks {
    sender: WebhookSender,
    /// The mailer, the clock and the router.
    mails: Mails,
    /// The timer that resets the cluster-wide gauges when this node no longer runs the check.
    gauge_reset: Arc<Mutex<Option<AbortOnDropHandle<()>>>>,
    /// Weak, because the tree holds the router, which holds these jobs.
    totals: Arc<OnceLock<Weak<totals::TotalsTree>>>,
}

impl Webhooks {
    /// Uses the mailer, clock and router of `mails`.
    #[must_use]
    pub fn new(sender: WebhookSender, mails: Mails) -> Self {
        Self { sender, mails, gauge_reset: Arc::default(), totals: Arc::default() }
    }

    /// Returns job kinds with the courier and the webhook jobs, which run on `runtime`.
    #[must_use]
    pub fn register(&self, runtime: Handle) -> Kinds {
        let (syncing, checking, alerting) = (self.clone(), self.clone(), self.clone());
        let courier = HttpCourier::new(self.sender.clone(), self.mails.clock.clone());
        Kinds::new(runtime.clone())
            .with_courier(Arc::new(courier.on_gone(self.on_gone(runtime))))
            .with(WEBHOOK_SYNC, check::POLICY, move |_| syncing.clone().run_sync())
            .with(WEBHOOK_CHECK, check::POLICY, move |task| checking.clone().run_check(task))
            .with(messenger_proto::deactivation::END_WEBHOOKS, check::POLICY, {
                let ending = self.clone();
                move |task| ending.clone().run_end(task)
            })
            .with(alerts::WEBHOOK_NOTICE, mail::POLICY, move |task| alerting.clone().send_alert(task))
    }

    /// The node's sender.
    #[must_use]
    pub fn sender(&self) -> &WebhookSender {
        &self.sender
    }

    /// The cluster's current time.
    #[must_use]
    pub fn now(&self) -> Millis {
        self.mails.clock.agreed()
    }

    fn router(&self) -> Result<Arc<Router>, Failure> {
        self.mails.cross.router().ok_or_else(|| Failure::new("the node is starting"))
    }
}
