//! Tests of the block cache.

use super::*;
use messenger_proto::cold::{BlockSpan, SegmentId};
use messenger_proto::ids::{Seq, ThreadId};
use messenger_proto::restore::Rows;
use messenger_proto::wire::Wire;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Every block has the same content, and takes its offset in milliseconds to read. Offset 0 is forbidden.
#[derive(Default)]
struct SlowStore(AtomicUsize);

fn content() -> Bytes {
    Rows { rows: vec![Row { key: "key".into(), value: vec![7_u8; 4_000].into() }] }.to_wire().into()
}

impl SegmentStore for SlowStore {
    fn read(&self, location: BlockLocation) -> BoxFuture<'_, Result<Option<Bytes>, Refusal>> {
        self.0.fetch_add(1, Ordering::Relaxed);
        if location.offset == 0 {
            return std::future::ready(Err(unavailable())).boxed();
        }
        tokio::time::sleep(Duration::from_millis(location.offset.into())).map(|()| Ok(Some(content()))).boxed()
    }
}

fn block(offset: u32) -> ColdBlock {
    let location = BlockLocation {
        segment: SegmentId(1),
        offset,
        length: 1,
        checksum: codec::checksum(&content()),
        compressed: None,
    };
    ColdBlock { span: BlockSpan { thread: ThreadId([1; 16]), first: Seq(1), last: Seq(2) }, location }
}

#[tokio::test(start_paused = true)]
async fn readers_share_a_request_and_the_cache_is_bounded() {
    let store = Arc::new(SlowStore::default());
    let cache = BlockCache::new(store.clone(), Handle::current(), 10_000);
    assert!(join_all([10, 10, 20, 30].map(|offset| cache.fetch(&block(offset)))).await.iter().all(Result::is_ok));
    assert_eq!(store.0.load(Ordering::Relaxed), 3);
    assert_eq!([10, 20, 30].map(|offset| cache.get(&block(offset)).is_some()), [false, true, true]);
}

#[tokio::test(start_paused = true)]
async fn a_query_gives_up_only_after_a_failure() {
    let cache = BlockCache::new(Arc::new(SlowStore::default()), Handle::current(), 10_000);
    let (soon, hanging) = (|| Instant::now() + Duration::from_secs(2), block(60_000));
    assert_eq!(QueryFetches::default().load(&cache, vec![hanging], soon()).await, NextStep::TimedOut);
    let mut wrong = block(1);
    wrong.location.checksum[0] ^= 1;
    for (block, error) in [(hanging, unavailable()), (wrong, damaged())] {
        let mut fetches = QueryFetches::default();
        assert_eq!(fetches.load(&cache, vec![block], soon()).await, NextStep::Repeat);
        assert_eq!(fetches.load(&cache, vec![block], soon()).await, NextStep::GiveUp(error));
    }
    assert!(!cache.is_failing(), "a damaged block is not an outage");
}

#[tokio::test(start_paused = true)]
async fn a_forbidden_or_hanging_object_does_not_fail_the_read_of_another() {
    for mut bad in [block(0), block(60_000)] {
        let cache = BlockCache::new(Arc::new(SlowStore::default()), Handle::current(), 10_000);
        bad.location.segment = SegmentId(2);
        assert!(cache.fetch(&bad).await.is_err());
        QueryFetches::default().load(&cache, vec![block(1_500)], Instant::now() + FETCH_WITHIN).await;
        assert!(cache.get(&block(1_500)).is_some());
    }
}

#[tokio::test(start_paused = true)]
async fn a_timeout_in_the_queue_is_not_a_failure_of_storage() {
    let cache = BlockCache::new(Arc::new(SlowStore::default()), Handle::current(), 10_000);
    let results = join_all((1_600..1_800).map(|offset| cache.fetch(&block(offset)))).await;
    let refusals: Vec<_> = results.into_iter().filter_map(Result::err).collect();
    assert_eq!(refusals, vec![overloaded(); 200 - 2 * REQUESTS_MAX]);
    assert!(!cache.has_failed(&block(1_799)));
}
