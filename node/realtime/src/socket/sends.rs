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

/// The most sends of one socket that wait or are in flight.
pub(super) const SENDS_MAX: usize = 64;
/// The lowest value to which overload reduces that limit.
const SENDS_MIN: usize = 4;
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

/// The result of a run's wait for admission.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Admitted {
    InTime,
    /// It used more than half of the time after which it would have been rejected.
    Late,
    Rejected,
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
    /// Whether the reduced limit was reached. The socket is then read only after all sends to some thread have ended, so that the
    /// next ones form one run, which costs much less than several short ones.
    is_draining: bool,
    bytes: usize,
}

impl Sends {
    /// Whether another one may come.
    pub(super) fn has_room(&self) -> bool {
        self.count + self.withheld < SENDS_MAX && self.bytes < BYTES_MAX && !self.is_draining
    }

    /// Adapts the limit to the admission of a run. Rejecting a frame costs almost as much as executing it, so an overloaded node
    /// leaves a flooding client's frames unread, and lowers the limit before it has to reject any.
    pub(super) fn adapt(&mut self, admitted: Admitted) {
        let limit = SENDS_MAX - self.withheld;
        let limit = match admitted {
            Admitted::InTime => limit + 1,
            Admitted::Late => limit * 7 / 8,
            Admitted::Rejected => limit / 2,
        };
        self.withheld = SENDS_MAX - limit.clamp(SENDS_MIN, SENDS_MAX);
    }

    /// Takes a send in.
    pub(super) fn enter(&mut self, send: Send) {
        self.count += 1;
        self.bytes += send.bytes;
        self.is_draining |= self.withheld > 0 && self.count + self.withheld >= SENDS_MAX;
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
            _ => {
                self.threads.remove(&id);
                self.is_draining = false;
            }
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

    /// Reads a flooding client for as long as there is capacity, and returns the number of sends.
    fn flood(sends: &mut Sends) -> usize {
        let before = sends.count;
        while sends.has_room() {
            sends.enter(send(1, 0));
        }
        sends.count - before
    }

    #[test]
    fn overload_lowers_the_limit_until_sends_are_admitted_in_time_again() {
        let mut sends = Sends::default();
        for (admitted, times, limit) in [
            (Admitted::Late, 1, 56),
            (Admitted::Rejected, 1, 28),
            (Admitted::Late, 100, SENDS_MIN),
            (Admitted::InTime, 1, SENDS_MIN + 1),
            (Admitted::InTime, 100, SENDS_MAX),
        ] {
            (0..times).for_each(|_| sends.adapt(admitted));
            assert_eq!((flood(&mut sends), begun(&mut sends).unwrap().len()), (limit, limit));
            sends.ended(ThreadId([1; 16]), limit, limit * 1_000);
        }
    }

    #[test]
    fn under_overload_only_a_flooding_client_is_read_in_whole_runs() {
        let mut sends = Sends::default();
        sends.adapt(Admitted::Rejected);
        sends.enter(send(1, 0));
        sends.begin();
        assert_eq!(flood(&mut sends), 31, "one send in flight does not stop the reading");
        sends.ended(ThreadId([1; 16]), 1, 1_000);
        assert_eq!((begun(&mut sends).unwrap().len(), flood(&mut sends)), (31, 0));
        sends.ended(ThreadId([1; 16]), 31, 31_000);
        assert_eq!(flood(&mut sends), 32);
    }

    #[test]
    fn under_overload_a_stuck_send_does_not_stop_the_other_threads() {
        let mut sends = Sends::default();
        sends.adapt(Admitted::Rejected);
        sends.enter(send(2, 0));
        for _ in 0..2 {
            assert_eq!(flood(&mut sends), 31);
            while sends.begin().is_some() {}
            sends.ended(ThreadId([1; 16]), 31, 31_000);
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
