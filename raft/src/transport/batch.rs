//! Batching of queued frames into messages.
//!
//! Owns: draining a queue into messages of many frames. Only deferrable frames wait for others.
//! Must not know: whether the frames are calls or answers.
//! Invariants: frames keep their order; a message is bounded by count and bytes, but for a single larger frame.

use super::config::{FRAME_OVERHEAD, TransportConfig};
use super::runs::Runs;
use crate::clock::HybridClock;
use futures_util::{Stream, stream};
use messenger_proto::rpc::pb::{Frame, Frames};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

/// How long deferrable frames wait for another frame.
const DEFER_MAX: Duration = Duration::from_millis(25);
/// This many deferrable frames are sent without waiting longer.
const DEFERRED_FRAMES_MAX: usize = 8;

/// A frame that waits, with what must be given back when it goes.
pub(crate) trait Queued: Send + 'static {
    /// Whether no request waits for it, so that it can travel with a later frame.
    fn is_deferrable(&self) -> bool {
        false
    }
    /// The frame, or `None` when it need not be sent any more.
    fn into_frame(self, now: Instant) -> Option<Frame>;
}

/// The bounds of a message.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BatchLimits {
    pub(crate) frames: usize,
    pub(crate) bytes: usize,
}

impl From<&TransportConfig> for BatchLimits {
    fn from(config: &TransportConfig) -> Self {
        Self { frames: config.batch_frames, bytes: config.batch_bytes }
    }
}

/// Messages of what waits in `queue`; ends with it.
pub(crate) fn batches<T: Queued>(
    queue: mpsc::Receiver<T>,
    clock: HybridClock,
    runs: Runs,
    limits: BatchLimits,
) -> impl Stream<Item = Frames> + Send + 'static {
    stream::unfold((queue, clock, runs), move |(mut queue, clock, runs)| async move {
        loop {
            let frames = next_frames(&mut queue, limits).await?;
            if !frames.is_empty() {
                let (clock_ms, wall_ms, synced) = (clock.now().0, clock.wall().0, runs.synced());
                return Some((Frames { clock_ms, wall_ms, synced, frames }, (queue, clock, runs)));
            }
        }
    })
}

/// The frames of the next message; `None` when the queue has ended.
async fn next_frames<T: Queued>(queue: &mut mpsc::Receiver<T>, limits: BatchLimits) -> Option<Vec<Frame>> {
    let mut next = Some(queue.recv().await?);
    let now = Instant::now();
    let (mut frames, mut bytes, mut may_wait) = (Vec::new(), 0, true);
    while let Some(item) = next {
        may_wait &= item.is_deferrable();
        if let Some(frame) = item.into_frame(now) {
            bytes += frame.body.len() + FRAME_OVERHEAD;
            frames.push(frame);
        }
        next = if frames.len() >= limits.frames || bytes >= limits.bytes {
            None
        } else if may_wait && frames.len() < DEFERRED_FRAMES_MAX {
            timeout_at(now + DEFER_MAX, queue.recv()).await.ok().flatten()
        } else {
            queue.try_recv().ok()
        };
    }
    Some(frames)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transport::runs::testing::FakeRuns;
    use futures_util::StreamExt;

    struct Item(u64, usize, bool);

    impl Queued for Item {
        fn is_deferrable(&self) -> bool {
            self.1 == 0
        }
        fn into_frame(self, _: Instant) -> Option<Frame> {
            self.2.then(|| Frame { call: self.0, body: vec![0; self.1].into(), ..Frame::default() })
        }
    }

    async fn messages(items: Vec<Item>) -> Vec<Vec<u64>> {
        let (sender, queue) = mpsc::channel(100);
        for item in items {
            sender.send(item).await.unwrap_or_else(|_| unreachable!("the queue is held"));
        }
        drop(sender);
        let limits = BatchLimits { frames: 4, bytes: 1_000 };
        batches(queue, HybridClock::system(), FakeRuns::fresh(), limits)
            .map(|message| message.frames.iter().map(|frame| frame.call).collect())
            .collect()
            .await
    }

    #[tokio::test]
    async fn what_waits_goes_together_in_order_and_within_bounds() {
        let by_count = (0..9).map(|number| Item(number, 1, true)).collect();
        assert_eq!(messages(by_count).await, [vec![0, 1, 2, 3], vec![4, 5, 6, 7], vec![8]]);
        let by_bytes = (0..4).map(|number| Item(number, 600, true)).collect();
        assert_eq!(messages(by_bytes).await, [[0, 1], [2, 3]]);
    }

    #[tokio::test]
    async fn what_nobody_waits_for_is_passed_over() {
        let items = vec![Item(0, 1, false), Item(1, 1, true), Item(2, 5_000, false), Item(3, 1, true)];
        assert_eq!(messages(items).await, [[1, 3]]);
        assert!(messages(vec![Item(0, 1, false)]).await.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn deferrable_frames_wait_for_another_frame_within_bounds() {
        let (sender, mut queue) = mpsc::channel(100);
        let cases =
            [(vec![0, 0], DEFER_MAX), (vec![0, 1, 0], Duration::ZERO), (vec![0; DEFERRED_FRAMES_MAX], Duration::ZERO)];
        for (costs, wait) in cases {
            assert!(costs.iter().all(|cost| sender.try_send(Item(0, *cost, true)).is_ok()));
            let began = Instant::now();
            let frames = next_frames(&mut queue, BatchLimits { frames: 100, bytes: 1_000 }).await.unwrap();
            assert_eq!((frames.len(), began.elapsed()), (costs.len(), wait));
        }
    }
}
