//! Admission of work that has no request to reject, such as the replay of an open connection.
//!
//! Owns: its priority, and retrying after the node's admission queue rejects it.
//! Must not know: how the queue orders or paces work.
//! Invariants: a caller has one entry in the queue at a time, and its attempts back off. It reads nothing while it waits, so
//! waiting costs less than closing the connection and accepting it again.

use messenger_admission::overload::{Priority, Turn};
use messenger_admission::rates::Rates;
use messenger_proto::ids::UserId;
use messenger_proto::rpc::Backoff;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// The time between the starts of two attempts.
const INTERVALS: Backoff = Backoff { min: Duration::from_millis(100), max: Duration::from_secs(5) };

/// A device that has caught up takes precedence over those that are connecting.
pub(crate) fn priority(is_live: bool) -> Priority {
    if is_live { Priority::Read } else { Priority::Resume }
}

/// Waits until the node admits one step of a user's work. Cancel-safe.
pub(crate) async fn wait(rates: &Rates, priority: Priority, user: &UserId) -> Turn {
    retry(|| rates.enter_user(priority, user)).await
}

async fn retry<T, E, F: Future<Output = Result<T, E>>>(attempt: impl Fn() -> F) -> T {
    let mut failures = 0;
    loop {
        let started = Instant::now();
        if let Ok(turn) = attempt().await {
            return turn;
        }
        sleep_until(started + INTERVALS.nth(failures, rand::random())).await;
        failures = failures.saturating_add(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[tokio::test(start_paused = true)]
    async fn rejected_work_backs_off_and_starts_when_the_overload_ends() {
        let (attempts, end) = (Cell::new(0), Instant::now() + Duration::from_mins(1));
        let attempt = || {
            attempts.set(attempts.get() + 1);
            std::future::ready(Instant::now().checked_duration_since(end).ok_or(()))
        };
        assert!(retry(attempt).await <= INTERVALS.max);
        assert!(attempts.get() <= 32, "{attempts:?}");
    }
}
