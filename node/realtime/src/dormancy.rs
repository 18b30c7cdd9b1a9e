//! The worker that makes idle threads dormant.
//!
//! Owns: the queue of the threads that replays have found idle, the delay before they become dormant, and the batches.
//! Must not know: sessions, or what a shard stores.
//! Invariants: one batch is in flight at a time, and it waits for admission like a replay. A request that does not fit or fails is
//! dropped, because the device's next connection repeats it.

use crate::turns;
use messenger_admission::overload::Priority;
use messenger_admission::rates::Rates;
use messenger_base::metric_names as names;
use messenger_proto::dormancy::{DORMANT_BATCH_MAX, DormancyRequest};
use messenger_router::Router;
use messenger_service::threads::dormancy::make_dormant;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

/// The most requests that wait on a node.
const QUEUE: usize = 65_536;
/// How long each step of a batch may take.
const DEADLINE: Duration = Duration::from_secs(2);

/// A request, and when it is due.
type Queued = (Instant, DormancyRequest);

/// The queue of a node. The worker ends when it is dropped.
pub(crate) struct Dormancy {
    queue: mpsc::Sender<Queued>,
    delay: Duration,
}

impl Dormancy {
    /// Starts the worker, which executes each request after `delay`. Needs a runtime.
    pub(crate) fn start(router: Router, rates: Rates, delay: Duration) -> Self {
        let (queue, queued) = mpsc::channel(QUEUE);
        messenger_erased::spawn(work(router, rates, queued));
        Self { queue, delay }
    }

    /// Queues requests, as far as they fit.
    pub(crate) fn request(&self, requests: impl Iterator<Item = DormancyRequest>) {
        let due = Instant::now() + self.delay;
        let _ = requests.map(|request| (due, request)).try_for_each(|queued| self.queue.try_send(queued).ok());
    }
}

async fn work(router: Router, rates: Rates, mut queued: mpsc::Receiver<Queued>) {
    let mut next = queued.recv().await;
    while let Some((due, first)) = next {
        sleep_until(due).await;
        let turn = turns::wait(&rates, Priority::Resume, &first.user).await;
        let (mut batch, now) = (vec![first], Instant::now());
        next = queued.try_recv().ok();
        while let Some((_, request)) = next.take_if(|(due, _)| *due <= now && batch.len() < DORMANT_BATCH_MAX) {
            batch.push(request);
            next = queued.try_recv().ok();
        }
        // The batch can wait for an unavailable shard, which is not a sign of load.
        turn.release();
        let stored = make_dormant(&router, batch, || Instant::now() + DEADLINE).await;
        metrics::counter!(names::THREADS_MADE_DORMANT).increment(stored as u64);
        if next.is_none() {
            next = queued.recv().await;
        }
    }
}
