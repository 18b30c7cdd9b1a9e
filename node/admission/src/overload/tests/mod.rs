//! Tests of waiting for turns, with a paused clock.

mod load;

use super::*;
use futures_util::FutureExt;
use futures_util::future::join_all;

const MS: Duration = Duration::from_millis(1);

/// A node with one core.
fn node() -> Admission {
    blocking::work_here(Duration::ZERO);
    Admission::new()
}

async fn resume(node: &Admission, user: u8) -> Option<Turn> {
    node.enter(Priority::Resume, Client::named(&[user])).await
}

/// The time in which 40 resumes of 10 ms each complete.
async fn storm(node: &Admission) -> Duration {
    let began = Instant::now();
    join_all((0..40).map(async |user| {
        let _turn = resume(node, user).await.unwrap();
        sleep(10 * MS).await;
    }))
    .await;
    began.elapsed()
}

#[tokio::test(start_paused = true)]
async fn resumes_yield_only_to_sends_and_not_to_distance() {
    let node = node();
    assert_eq!(storm(&node).await, 50 * MS);
    node.record_send(MS);
    let took = storm(&node).await;
    assert!((250 * MS..350 * MS).contains(&took), "groups of four, each with a pause of twice its time: {took:?}");
    node.allow_for(200 * MS);
    assert_eq!(storm(&node).await, 10 * MS);
}

#[tokio::test(start_paused = true)]
async fn a_stuck_resume_blocks_no_send_and_loses_its_slot() {
    let (node, began) = (node(), Instant::now());
    node.record_send(MS);
    let _stuck = resume(&node, 1).await;
    sleep(TICK).await;
    let mut next = Box::pin(resume(&node, 2));
    assert!((&mut next).now_or_never().is_none());
    assert!(node.enter(Priority::Send, Client::named(b"ann")).now_or_never().unwrap().is_some());
    assert!(next.await.is_some());
    assert_eq!(began.elapsed(), 500 * MS);
}

#[tokio::test(start_paused = true)]
async fn a_canceled_or_expired_wait_keeps_neither_its_place_nor_its_turn() {
    let (node, began) = (node(), Instant::now());
    sleep(Priority::Resume.wait_max()).await;
    node.record_send(MS);
    let first = resume(&node, 1).await;
    sleep(MS).await;
    assert!(resume(&node, 2).now_or_never().is_none());
    assert!(node.enter_since(request(Priority::Resume, Client::named(b"late"), 1), began).await.is_none());
    assert!(node.lock().0.queue.is_empty());
    let mut granted_but_canceled = Box::pin(resume(&node, 3));
    assert!((&mut granted_but_canceled).now_or_never().is_none());
    drop(first);
    drop(granted_but_canceled);
    assert!(resume(&node, 4).now_or_never().unwrap().is_some());
    sleep(2 * TICK).await;
    assert_eq!(Arc::strong_count(&node.0), 1);
}

#[tokio::test(start_paused = true)]
async fn shard_leaders_are_informed_for_as_long_as_busy_threads_reject_requests() {
    let (node, background) = (node(), Background::default());
    node.govern(background.clone());
    node.enter_sends(Client::named(b"ann"), 100, Instant::now()).await.unwrap().release();
    assert!(node.rejects(Priority::Send, Client::named(b"ann"), true));
    node.enter(Priority::Send, Client::named(b"ben")).await.unwrap().release();
    for (lag_ms, after_ms, is_overloaded) in [(1, 10, false), (50, 2_900, true), (50, 100, false)] {
        node.lock().0.queue.window.lag = lag_ms * MS;
        sleep(after_ms * MS).await;
        assert_eq!(background.is_overloaded(), is_overloaded);
    }
    assert_eq!(Arc::strong_count(&node.0), 1);
}

#[tokio::test(start_paused = true)]
async fn background_work_slows_when_sends_take_longer_than_usual() {
    let (node, background) = (node(), Background::default());
    background.set_minimum_share(10);
    node.govern(background.clone());
    for (took, share) in [(3, 100), (10, 100), (30, 10), (3, 100)] {
        let mut size = 0;
        for _ in 0..25 {
            node.record_send(took * MS);
            sleep(100 * MS).await;
            size = background.batch_size(100);
        }
        assert_eq!(size, share, "{took} ms");
    }
}
