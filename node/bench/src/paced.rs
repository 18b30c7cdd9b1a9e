//! Sends over REST at a fixed rate.
//!
//! Owns: the schedule of each sender.
//! Must not know: how results are reported.
//! Invariants: a send is timed from when it was due, so that a slow response also counts against the sends that it delays.

use super::fleet::{Fleet, FleetError};
use super::load::{Failure, Plan, Progress, Sender, closed_loop, on_own_thread};
use super::report::SendReport;
use super::send_rest::RestSender;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

struct Paced {
    sender: RestSender,
    due: Instant,
    every: Duration,
    accepted: Arc<AtomicU64>,
}

impl Sender for Paced {
    async fn send_one(&mut self) -> Result<Option<Instant>, Failure> {
        sleep_until(self.due).await;
        self.sender.send_one().await?;
        self.accepted.fetch_add(1, Ordering::Relaxed);
        let next = self.due + self.every;
        Ok(Some(std::mem::replace(&mut self.due, next)))
    }
}

/// Sends `rate` messages a second. Also returns the number of accepted messages, including those of the warm-up.
///
/// # Errors
/// [`FleetError`] when the load cannot be run.
pub async fn send_paced(
    fleet: Fleet,
    payload: usize,
    rate: f64,
    plan: Plan,
    progress: Progress,
) -> Result<(SendReport, u64), FleetError> {
    let (clients, accepted) = (fleet.members.len(), Arc::new(AtomicU64::new(0)));
    let counter = Arc::clone(&accepted);
    let run = on_own_thread(move || {
        let (began, gap) = (Instant::now(), Duration::from_secs_f64(1.0 / rate.max(1.0)));
        let senders = fleet.members.iter().enumerate().map(|(at, member)| Paced {
            sender: RestSender::new(&fleet.run, at, member, fleet.servers.clone(), payload),
            due: began + gap.mul_f64(at as f64),
            every: gap.mul_f64(clients as f64),
            accepted: Arc::clone(&counter),
        });
        closed_loop(senders.collect(), plan, progress)
    })
    .await?;
    Ok((SendReport::new("messenger", "rest", clients, payload, &run), accepted.load(Ordering::Relaxed)))
}
