//! Send queues of a connection, one for each thread.
//!
//! Owns: the queue of each thread's sends, and which of them go together.
//! Must not know: how a command is carried out, frames.
//! Invariants: within a thread sends begin only when those before them have ended, and those that waited meanwhile begin
//! together, so they commit in frame order; what waits is bounded, and beyond it the socket is not read; a send's time runs
//! from when it came.

use super::inbound::RequestId;
use messenger_proto::ids::ThreadId;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::messages::Draft;
use messenger_service::moderation::audit::Payload;
use std::collections::{HashMap, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// Sends of one socket that wait or are under way, at most.
const SENDS_MAX: usize = 64;
/// The lowest value to which overload reduces that limit.
const SENDS_MIN: usize = 16;
/// Bytes of them, at most, and one more.
const BYTES_MAX: usize = 256 * 1024;

/// Bytes of those that begin together, unless it is one alone.
const RUN_BYTES_MAX: usize = 64 * 1024;
/// How much later the last of them may have come than the first, whose time is that of all.
const SPREAD: Duration = Duration::from_millis(500);

/// A send.
#[derive(Debug)]
pub(super) struct Send {
    pub(super) thread: ThreadId,
    pub(super) request_id: RequestId,
    pub(super) key: Option<IdempotencyKey>,
    pub(super) draft: Draft,
    /// The frame that it came in.
    pub(super) payload: Payload,
    pub(super) bytes: usize,
    pub(super) arrived: Instant,
    /// When it must have ended.
    pub(super) until: Instant,
}

impl Send {
    /// Whether the shard may put it off until it knows all devices. Others don't go with it, or they would overtake it.
    fn may_wait(&self) -> bool {
        self.draft.content.envelopes.as_ref().is_some_and(|envelopes| !envelopes.allow_mismatch)
    }
}

/// A thread's sends.
#[derive(Debug, Default)]
struct Thread {
    waiting: Vec<Send>,
    /// Those that were given out last have not ended yet.
    under_way: bool,
}

/// The sends of one socket.
#[derive(Debug, Default)]
pub(super) struct Sends {
    /// Those with sends that wait or are under way.
    threads: HashMap<ThreadId, Thread>,
    /// Threads whose sends may begin.
    ready: VecDeque<ThreadId>,
    count: usize,
    /// The part of [`SENDS_MAX`] that is unavailable because of overload.
    withheld: usize,
    bytes: usize,
}

impl Sends {
    /// Whether another one may come.
    pub(super) fn has_room(&self) -> bool {
        self.count + self.withheld < SENDS_MAX && self.bytes < BYTES_MAX
    }

    /// Adapts the limit to the outcome of a run. Rejecting a frame costs almost as much as executing it, so an overloaded node leaves
    /// a flooding client's frames unread.
    pub(super) fn adapt(&mut self, is_overloaded: bool) {
        self.withheld = if is_overloaded { SENDS_MAX - SENDS_MIN } else { self.withheld.saturating_sub(1) };
    }

    /// Takes a send in.
    pub(super) fn enter(&mut self, send: Send) {
        self.count += 1;
        self.bytes += send.bytes;
        let id = send.thread;
        let thread = self.threads.entry(id).or_default();
        if thread.waiting.is_empty() && !thread.under_way {
            self.ready.push_back(id);
            // Most runs have one send, and a send is large.
            thread.waiting.reserve_exact(1);
        }
        thread.waiting.push(send);
    }

    /// Sends of a thread that may begin, in their order.
    pub(super) fn begin(&mut self) -> Option<Vec<Send>> {
        let thread = self.threads.get_mut(&self.ready.pop_front()?)?;
        thread.under_way = true;
        let first = thread.waiting.first()?;
        let (mut bytes, may_wait, latest) = (0, first.may_wait(), first.until + SPREAD);
        let fits = |send: &&Send| {
            bytes += send.bytes;
            // Files are attached first, which takes other shards.
            let is_quick = bytes <= RUN_BYTES_MAX && send.draft.assets.is_empty();
            is_quick && send.may_wait() == may_wait && send.until <= latest
        };
        let count = thread.waiting.iter().take_while(fits).count().max(1);
        // Usually all of them begin, and then this allocates nothing.
        let rest = thread.waiting.split_off(count);
        Some(std::mem::replace(&mut thread.waiting, rest))
    }

    /// Those of a thread that were begun, so many with so many bytes, have ended.
    pub(super) fn ended(&mut self, id: ThreadId, count: usize, bytes: usize) {
        self.count = self.count.saturating_sub(count);
        self.bytes = self.bytes.saturating_sub(bytes);
        match self.threads.get_mut(&id) {
            Some(thread) if !thread.waiting.is_empty() => {
                thread.under_way = false;
                self.ready.push_back(id);
            }
            _ => drop(self.threads.remove(&id)),
        }
        if self.threads.is_empty() {
            self.threads.shrink_to(4);
            self.ready.shrink_to(4);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use messenger_proto::envelope::Envelopes;
    use messenger_proto::ids::ClientSeq;
    use messenger_proto::model::ContentType;
    use messenger_service::messages::Sealed;
    use std::collections::BTreeSet;

    fn send(thread: u8, n: u64) -> Send {
        let draft = Draft {
            client_seq: ClientSeq(n),
            content: Sealed {
                ciphertext: Bytes::new(),
                envelopes: None,
                readable: false,
                card: None,
                slack_source: None,
            },
            content_type: ContentType::Text,
            attachments: Vec::new(),
            assets: BTreeSet::new(),
            reply_to: None,
            ttl_s: None,
            notify: None,
            body_hash: n,
            extras: None,
        };
        Send {
            thread: ThreadId([thread; 16]),
            request_id: None,
            key: None,
            draft,
            payload: Payload::of(b""),
            bytes: 1_000,
            arrived: Instant::now(),
            until: Instant::now(),
        }
    }

    fn begun(sends: &mut Sends) -> Option<Vec<u64>> {
        sends.begin().map(|run| run.iter().map(|send| send.draft.body_hash).collect())
    }

    #[test]
    fn sends_to_a_thread_wait_for_each_other_and_for_no_one_else() {
        let mut sends = Sends::default();
        sends.enter(send(1, 1));
        assert_eq!((begun(&mut sends), begun(&mut sends)), (Some(vec![1]), None));
        for (thread, number) in [(1, 2), (2, 3), (1, 4)] {
            sends.enter(send(thread, number));
        }
        assert_eq!((begun(&mut sends), begun(&mut sends)), (Some(vec![3]), None));
        sends.ended(ThreadId([1; 16]), 1, 1_000);
        assert_eq!((begun(&mut sends), begun(&mut sends)), (Some(vec![2, 4]), None), "those that waited go together");
        sends.ended(ThreadId([2; 16]), 1, 1_000);
        sends.ended(ThreadId([1; 16]), 2, 2_000);
        assert_eq!(begun(&mut sends), None);
        assert_eq!((sends.count, sends.bytes, sends.threads.len()), (0, 0, 0));
    }

    #[test]
    fn a_large_one_goes_alone_and_none_overtakes_one_that_may_wait() {
        let mut sends = Sends::default();
        for (number, bytes) in [(1, 10), (2, RUN_BYTES_MAX), (3, 10), (4, 10)] {
            sends.enter(Send { bytes, ..send(1, number) });
        }
        let envelopes = Envelopes { list: Vec::new(), allow_mismatch: false, device_list: None };
        let mut sealed = send(1, 5);
        sealed.draft.content.envelopes = Some(envelopes);
        sends.enter(sealed);
        for expected in [vec![1], vec![2], vec![3, 4], vec![5]] {
            assert_eq!((begun(&mut sends), begun(&mut sends)), (Some(expected.clone()), None));
            sends.ended(ThreadId([1; 16]), expected.len(), 10);
        }
    }

    #[test]
    fn overload_lowers_the_limit_until_sends_succeed_again() {
        let mut sends = Sends::default();
        sends.adapt(true);
        for (successes, limit) in [(0, SENDS_MIN), (1, SENDS_MIN + 1), (100, SENDS_MAX)] {
            (0..successes).for_each(|_| sends.adapt(false));
            while sends.has_room() {
                sends.enter(send(1, 0));
            }
            assert_eq!(sends.count, limit);
        }
    }

    #[test]
    fn what_waits_is_bounded() {
        let mut sends = Sends::default();
        for n in 0..SENDS_MAX as u64 {
            assert!(sends.has_room());
            sends.enter(send(1, n));
        }
        assert!(!sends.has_room());
        sends.begin();
        assert!(!sends.has_room(), "what is under way counts, too");
        sends.ended(ThreadId([1; 16]), 1, 1_000);
        assert!(sends.has_room());
        sends.enter(Send { bytes: BYTES_MAX, ..send(2, 0) });
        assert!(!sends.has_room());
    }
}
