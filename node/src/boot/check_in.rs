//! The check-in of a starting node: it replaces its recorded run, after verifying that its data directory contains that run.
//!
//! Owns: when a rejected check-in is repeated.
//! Must not know: how the meta group is reached.

use super::BootError;
use messenger_proto::error::Refusal;
use messenger_proto::ids::RunId;
use messenger_proto::meta::Run;

/// Submits the check-in with the id of the recorded run. `outdated` returns a reason if the data directory lacks a run.
///
/// The check-in of a run that crashed can still commit after the record was read, which makes the meta group reject this one. It is
/// then repeated. Each repetition needs another earlier run of this directory, so their number is bounded.
pub(super) async fn check_in<R, S>(
    recorded_run: impl Fn() -> R,
    outdated: impl Fn(Run) -> Option<String>,
    submit: impl Fn(Option<RunId>) -> S,
) -> Result<(), BootError>
where
    R: Future<Output = Result<Option<Run>, Refusal>>,
    S: Future<Output = Result<(), Refusal>>,
{
    let mut recorded = recorded_run().await?;
    loop {
        if let Some(reason) = recorded.and_then(&outdated) {
            return Err(BootError::Outdated(reason));
        }
        let Err(refusal) = submit(recorded.map(|run| run.id)).await else { return Ok(()) };
        let current = recorded_run().await?;
        if current == recorded {
            return Err(refusal.into());
        }
        recorded = current;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::error::ErrorCode;
    use std::cell::Cell;
    use std::future::ready;

    fn run(number: u8) -> Run {
        Run { number: number.into(), id: RunId([number; 16]) }
    }

    /// The directory contains runs 1 and 2. The record has run 1, until `late` commits just before the first check-in.
    async fn racing_with(late: Run) -> Result<(), BootError> {
        let recorded = Cell::new(run(1));
        let submit = |found| {
            recorded.set(late);
            ready(if found == Some(late.id) { Ok(()) } else { Err(Refusal::new(ErrorCode::Conflict, "another copy")) })
        };
        check_in(|| ready(Ok(Some(recorded.get()))), |run| (run.number > 2).then(|| "unknown run".into()), submit).await
    }

    #[tokio::test]
    async fn a_late_check_in_of_a_crashed_run_does_not_stop_the_node() {
        racing_with(run(2)).await.unwrap();
    }

    #[tokio::test]
    async fn a_late_check_in_from_another_copy_stops_the_node() {
        assert!(matches!(racing_with(run(3)).await, Err(BootError::Outdated(_))));
    }

    #[tokio::test]
    async fn other_rejections_are_final() {
        let submit = |_| ready(Err(Refusal::new(ErrorCode::Conflict, "removed")));
        let outcome = check_in(|| ready(Ok(Some(run(1)))), |_| None, submit).await;
        assert!(matches!(outcome, Err(BootError::Refused(reason)) if reason == "removed"));
    }
}
