//! Merges a follower's appends with the commit notices around them.
//!
//! A commit notice is an append without entries, and costs both nodes almost as much as one with entries. Two rules avoid most of them:
//!
//! - While entries follow their predecessors' commits closely, a notice waits for the next entries.
//! - If an entry commits without a follower's response, that follower starts *trailing*: its entries wait for their commit notice. It
//!   can apply them just as early, and need not sync them immediately. If the notice is late, the majority may need this follower, so
//!   it stops trailing.
//!
//! Owns: when appends are sent, and which are merged.
//! Must not know: links, calls, or the members of the group.
//! Invariants: entries keep their order, and none is dropped. At most one append is held, for a bounded time. The first append of a
//! stream, which probes the follower's log, is never held.

use super::codec::Append;
use super::config::TransportConfig;
use crate::types::LogId;
use futures_util::stream::{Fuse, Stream, StreamExt};
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::{Instant, Sleep};

/// After a late commit, a follower does not trail for this long.
const TRAIL_BACKOFF: Duration = Duration::from_millis(250);

/// See the module.
pub(crate) struct Commits<S> {
    input: Fuse<S>,
    commit_delay: Duration,
    trail_delay: Duration,
    begun: bool,
    held: Option<Append>,
    /// Ends the wait of the held append.
    timer: Pin<Box<Sleep>>,
    /// The last entry that the follower has acknowledged.
    matched: Option<LogId>,
    /// The last commit position that was sent.
    notified: Option<LogId>,
    /// When the commit position last advanced.
    committed_at: Instant,
    /// Whether the last entries followed a commit so closely that its notice could wait for them.
    is_busy: bool,
    is_trailing: bool,
    may_trail_at: Instant,
}

impl<S: Stream<Item = Append> + Unpin> Commits<S> {
    pub(crate) fn new(input: S, config: &TransportConfig) -> Self {
        let now = Instant::now();
        Self {
            input: input.fuse(),
            commit_delay: config.commit_delay,
            trail_delay: config.trail_delay,
            begun: false,
            held: None,
            timer: Box::pin(tokio::time::sleep_until(now)),
            matched: None,
            notified: None,
            committed_at: now,
            is_busy: true,
            is_trailing: false,
            may_trail_at: now,
        }
    }

    /// Records the follower's response.
    pub(crate) fn acknowledged(&mut self, matched: LogId) {
        self.matched = Some(matched);
    }

    /// Merges an append into the held one, and returns whether the result must be sent now.
    fn accept(&mut self, mut append: Append) -> bool {
        let now = Instant::now();
        if append.leader_commit > self.held.as_ref().map_or(self.notified, |held| held.leader_commit) {
            self.committed_at = now;
            let was_overtaken = self.matched.is_some() && append.leader_commit > self.matched;
            self.is_trailing = was_overtaken && now >= self.may_trail_at;
        }
        if !append.entries.is_empty() {
            self.is_busy = now <= self.committed_at + 2 * self.commit_delay;
        }
        let delay = if append.entries.is_empty() {
            self.is_busy.then_some(self.commit_delay)
        } else {
            let has_new_commit = append.leader_commit > self.notified || is_committed(&append);
            (self.is_trailing && !has_new_commit).then_some(self.trail_delay)
        };
        let is_first = !std::mem::replace(&mut self.begun, true);
        match (&mut self.held, delay.filter(|_| !is_first)) {
            (Some(held), _) if !held.entries.is_empty() => {
                debug_assert_eq!(append.prev_log_id, held.entries.last().map(|entry| entry.log_id));
                held.entries.append(&mut append.entries);
                held.leader_commit = append.leader_commit;
                true
            }
            (held, delay) => {
                if let (None, Some(delay)) = (held.replace(append), delay) {
                    self.timer.as_mut().reset(now + delay);
                }
                delay.is_none()
            }
        }
    }
}

/// Whether an append has no entry that still needs a majority.
pub(super) fn is_committed(append: &Append) -> bool {
    append.entries.last().is_none_or(|entry| Some(entry.log_id) <= append.leader_commit)
}

impl<S: Stream<Item = Append> + Unpin> Stream for Commits<S> {
    type Item = Append;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Append>> {
        loop {
            match self.input.poll_next_unpin(context) {
                Poll::Ready(Some(append)) => {
                    if self.accept(append) {
                        break;
                    }
                }
                Poll::Ready(None) => break,
                Poll::Pending => {
                    if self.held.is_none() || self.timer.as_mut().poll(context).is_pending() {
                        return Poll::Pending;
                    }
                    if self.held.as_ref().is_some_and(|held| !held.entries.is_empty()) {
                        (self.is_trailing, self.may_trail_at) = (false, Instant::now() + TRAIL_BACKOFF);
                    }
                    break;
                }
            }
        }
        // A timer that stayed registered would wake the thread for nothing.
        self.timer.set(tokio::time::sleep(Duration::ZERO));
        self.notified = self.held.as_ref().and_then(|append| append.leader_commit);
        Poll::Ready(self.held.take())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transport::tests::fixture::append;
    use futures_util::{FutureExt, stream};
    use tokio::sync::mpsc;
    use tokio_stream::wrappers::ReceiverStream;

    const DELAY: Duration = Duration::from_millis(2);

    fn news(at: u64) -> Append {
        append(at, &[])
    }

    fn entry(at: u64) -> Append {
        append(at, &[10])
    }

    fn place(append: &Append) -> (Option<u64>, usize) {
        (append.prev_log_id.map(|id| id.index), append.entries.len())
    }

    fn places(appends: &[Append]) -> Vec<(Option<u64>, usize)> {
        appends.iter().map(place).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn news_goes_with_the_entries_behind_it() {
        let input = stream::iter([entry(1), news(2), entry(2), news(3), news(3)]);
        let sent: Vec<_> = Commits::new(input, &TransportConfig::default()).collect().await;
        assert_eq!(places(&sent), places(&[entry(1), entry(2), news(3)]), "and the last goes when the stream ends");
    }

    #[tokio::test(start_paused = true)]
    async fn the_first_append_goes_at_once() {
        let mut sent = Commits::new(stream::iter([news(4)]).chain(stream::pending()), &TransportConfig::default());
        assert_eq!(sent.next().now_or_never().flatten().as_ref().map(place), Some(place(&news(4))));
    }

    #[tokio::test(start_paused = true)]
    async fn news_alone_goes_after_the_delay_however_often_it_is_renewed() {
        let (appends, input) = mpsc::channel(8);
        let mut sent = Commits::new(ReceiverStream::new(input), &TransportConfig::default());
        appends.send(entry(1)).await.unwrap();
        sent.next().await.unwrap();
        appends.send(news(2)).await.unwrap();
        assert!(futures_util::poll!(sent.next()).is_pending());
        tokio::time::advance(DELAY.checked_sub(Duration::from_millis(1)).unwrap()).await;
        appends.send(news(2)).await.unwrap();
        assert!(futures_util::poll!(sent.next()).is_pending());
        tokio::time::advance(Duration::from_millis(1)).await;
        assert_eq!(sent.next().now_or_never().flatten().as_ref().map(place), Some(place(&news(2))));
        assert!(futures_util::poll!(sent.next()).is_pending());
    }

    fn at(index: u64) -> Option<LogId> {
        news(index + 1).prev_log_id
    }

    struct Follower(mpsc::Sender<Append>, Commits<ReceiverStream<Append>>);

    impl Follower {
        /// Passes an append with a commit position, and returns the number of entries and the commit position that are sent at once.
        fn pass(&mut self, append: Append, commit: u64) -> Option<(usize, Option<LogId>)> {
            self.0.try_send(Append { leader_commit: at(commit), ..append }).unwrap();
            self.1.next().now_or_never().flatten().map(|sent| (sent.entries.len(), sent.leader_commit))
        }

        /// A follower of a quiet group, which had acknowledged `matched` when entry 2 was committed.
        async fn of_quiet_group(matched: u64) -> Self {
            let (appends, input) = mpsc::channel(8);
            let mut follower = Self(appends, Commits::new(ReceiverStream::new(input), &TransportConfig::default()));
            follower.pass(news(2), 1);
            tokio::time::advance(Duration::from_secs(1)).await;
            assert_eq!(follower.pass(entry(2), 1), Some((1, at(1))));
            follower.1.acknowledged(at(matched).unwrap());
            assert_eq!(follower.pass(news(3), 2), Some((0, at(2))), "a quiet group does not delay notices");
            tokio::time::advance(Duration::from_secs(1)).await;
            follower
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_follower_that_was_not_needed_receives_entries_with_their_commit() {
        assert_eq!(Follower::of_quiet_group(2).await.pass(entry(3), 2), Some((1, at(2))));
        let mut trailing = Follower::of_quiet_group(1).await;
        assert_eq!(trailing.pass(entry(3), 2), None);
        assert_eq!(trailing.pass(news(4), 3), Some((1, at(3))));
        assert_eq!(trailing.pass(entry(4), 3), None);
        assert_eq!(trailing.pass(entry(5), 3), Some((2, at(3))), "only one append is held");
    }

    #[tokio::test(start_paused = true)]
    async fn a_late_commit_delays_only_one_entry() {
        let mut follower = Follower::of_quiet_group(1).await;
        let began = Instant::now();
        assert_eq!(follower.pass(entry(3), 2), None);
        assert_eq!(follower.1.next().await.as_ref().map(place), Some(place(&entry(3))));
        assert_eq!(began.elapsed(), TransportConfig::default().trail_delay);
        assert_eq!(follower.pass(entry(4), 2), Some((1, at(2))));
    }
}
