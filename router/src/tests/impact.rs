//! Tests of recording a request's effects, against scripted nodes and a paused clock.

use super::support::*;
use crate::Router;
use crate::impact::{Impact, PendingWrite, ReportedError, guard, observe};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::meta::ClusterState;
use messenger_proto::rpc::{CommandOutcome, RunOutcome, ShardOutcome};
use messenger_proto::version::Versions;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::yield_now;
use tokio::time::timeout;

fn one_shard() -> (Fake, Router) {
    let fake = Fake::new(1);
    fake.lead(0, 1);
    let record = ClusterState { version: Versions::SPOKEN.newest, ..ClusterState::clone(&state(3, &[&[1, 2, 3]])) };
    (fake.clone(), Router::new(fake, watch_of(Arc::new(record)).1))
}

#[tokio::test(start_paused = true)]
async fn a_command_counts_unless_every_attempt_was_rejected() {
    for (script, expected) in [
        (vec![], Impact::Change),
        (vec![redirect(Some(2)), refused(ErrorCode::Overloaded)], Impact::None),
        (vec![refused(ErrorCode::NotAMember)], Impact::None),
        (vec![lost(), refused(ErrorCode::NotAMember)], Impact::Change),
    ] {
        let (fake, router) = one_shard();
        fake.script(script);
        assert_eq!(observe(|| router.command(slot_of(0, 1), command(1), in_secs(5))).await.1, expected);
        assert_eq!(observe(|| router.query(slot_of(0, 1), query(), in_secs(5))).await.1, Impact::None);
    }
}

#[tokio::test(start_paused = true)]
async fn a_read_that_fails_after_a_write_leaves_the_outcome_unknown() {
    let (fake, router) = one_shard();
    let request = || async {
        router.command(slot_of(0, 1), command(1), in_secs(5)).await?;
        fake.script([refused(ErrorCode::Overloaded)]);
        router.query(slot_of(0, 1), query(), in_secs(5)).await
    };
    assert_eq!(guard(request).await.unwrap_err().code, ErrorCode::OutcomeUnknown);
}

#[tokio::test(start_paused = true)]
async fn a_write_that_a_timeout_abandons_counts() {
    let write = || async {
        let _in_flight = PendingWrite::begin();
        std::future::pending::<()>().await;
    };
    assert_eq!(observe(|| timeout(Duration::from_secs(1), write())).await.1, Impact::Change);
    assert_eq!(observe(|| timeout(Duration::from_secs(1), observe(write))).await.1, Impact::Change);
}

#[tokio::test]
async fn concurrent_items_have_separate_effects_and_their_request_has_all() {
    let item = |impact: Impact| {
        observe(move || async move {
            impact.record();
            yield_now().await;
        })
    };
    let ((first, second), whole) = observe(|| async { tokio::join!(item(Impact::Change), item(Impact::None)) }).await;
    assert_eq!([first.1, second.1, whole], [Impact::Change, Impact::None, Impact::Change]);
}

#[test]
fn a_named_cause_survives_a_preparation_but_not_a_change() {
    use ErrorCode::{OutcomeUnknown, StorageFull, Unavailable, UsernameTaken};
    let codes =
        |refusal: Refusal| [Impact::Preparation, Impact::Change].map(|impact| refusal.clone().after(impact).code);
    assert_eq!(codes(Refusal::new(Unavailable, "")), [OutcomeUnknown; 2]);
    assert_eq!(codes(Refusal::new(StorageFull, "")), [StorageFull, OutcomeUnknown]);
    assert_eq!(codes(Refusal::needs_version(Versions::SPOKEN.newest)), [Unavailable, OutcomeUnknown]);
    assert_eq!(codes(Refusal::new(UsernameTaken, "")), [UsernameTaken; 2]);
}

#[tokio::test(start_paused = true)]
async fn the_commands_of_a_run_whose_response_was_lost_are_not_reported_as_overloaded() {
    let (fake, router) = one_shard();
    let outcomes = vec![CommandOutcome::Refused(Refusal::new(ErrorCode::Overloaded, "as scripted")); 2];
    fake.script([lost(), Ok(ShardOutcome::Run(RunOutcome { outcomes })), refused(ErrorCode::Overloaded)]);
    let results = router.commands(slot_of(0, 1), [1, 2].map(command).into(), in_secs(5)).await;
    let codes: Vec<_> = results.into_iter().map(|result| result.err().map(|refusal| refusal.code)).collect();
    assert_eq!(codes, [Some(ErrorCode::OutcomeUnknown), None]);
}
