//! The text of streamed replies since their last checkpoint, in the memory of their shard's replicas.
//!
//! For example, a bot appends a word through node 1, and node 2 leads the thread's shard. Node 2 authorizes the append with a query,
//! adds the word to its buffer and publishes it as a chunk. Readers see the word, and the followers copy it. If node 2 dies, the next
//! leader continues from its copy, or from the last checkpoint, and reports its offset so that the bot can repeat the rest.
//!
//! Owns: the buffers and their bounds, reusing a query's result, and when a checkpoint is due.
//! Must not know: how a call or a chunk travels, or how a checkpoint is stored.
//! Invariants: a buffer may be lost at any time. A query's result is reused only while the replica has applied no further log entry,
//! so an append observes every earlier stop, deletion and change of members. Withheld text is returned only to its sender's writes.

mod buffer;
mod leader;
#[cfg(test)]
mod tests;

pub(super) use self::leader::StreamBuffers;

use self::buffer::Buffer;
use lru::LruCache;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{LogIndex, MessageId, ShardId, Term};
use messenger_proto::limits::CIPHERTEXT_MAX;
use messenger_proto::streams::{
    Append, CHECKPOINT_INTERVALS_MS, Chunk, STREAM_TIMEOUT_MAX_S, StoredStream, StreamAccess, StreamOutcome,
    StreamQuery, StreamStatus, offset_of,
};
use messenger_proto::weight::ITEM;
use std::collections::VecDeque;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The approximate size of all buffers of a node. The streams with the oldest appends are evicted first.
const BYTES_MAX: usize = 64 << 20;
/// The approximate size of an entry without its text and its readers.
const ENTRY_BYTES: usize = 1_024;
/// A follower is not notified when a stream closes, and drops its copy after the longest timeout has certainly passed.
const KEPT_FOR: Duration = Duration::from_secs(STREAM_TIMEOUT_MAX_S as u64 + 60);
/// How long a query's result is reused, which bounds the appends that a deposed leader accepts.
const REUSED_FOR: Duration = Duration::from_secs(1);
/// The time after which a checkpoint that was not stored is assigned to another append.
const CHECKPOINT_RETRY: Duration = Duration::from_secs(5);
/// The period over which the checkpoints of streams that start together are spread.
const CHECKPOINT_SPREAD_MS: u64 = 1_000;
/// The number of recent appends without an offset that are recognized when the router repeats them.
const NONCES_MAX: usize = 16;

/// The age at which a stream stores its first checkpoint. Each later one counts from the previous one, so they stay spread.
fn first_checkpoint_age(id: MessageId) -> Duration {
    let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(id.0);
    Duration::from_millis(CHECKPOINT_INTERVALS_MS[0] + hash % CHECKPOINT_SPREAD_MS)
}

/// The state of the leader's replica before a query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Position {
    shard: ShardId,
    term: Term,
    applied: LogIndex,
}

/// A query with its result.
#[derive(Debug)]
struct Authorized {
    query: StreamQuery,
    stored: StoredStream,
    position: Position,
    at: Instant,
}

#[derive(Debug)]
struct Entry {
    buffer: Buffer,
    is_withheld: bool,
    appended_at: Instant,
    nonces: VecDeque<u64>,
    /// The authorization of the last append. `None` on a follower.
    authorized: Option<Arc<Authorized>>,
    /// The stored offset for which a checkpoint was last assigned, and when.
    checkpoint: Option<(u32, Instant)>,
}

impl Entry {
    fn new(now: Instant) -> Self {
        let (buffer, nonces) = (Buffer::default(), VecDeque::new());
        Self { buffer, is_withheld: false, appended_at: now, nonces, authorized: None, checkpoint: None }
    }

    fn bytes(&self) -> usize {
        let readers = self.authorized.as_ref().map_or(0, |authorized| authorized.stored.readers.users.len());
        ENTRY_BYTES + self.buffer.bytes() + readers * ITEM
    }

    fn remember(&mut self, nonce: u64) {
        if self.nonces.len() == NONCES_MAX {
            self.nonces.pop_front();
        }
        self.nonces.push_back(nonce);
    }

    /// Discards a buffer that does not continue the stored text.
    fn anchor(&mut self, authorized: &Arc<Authorized>) {
        let leadership = |it: &Authorized| (it.position.shard, it.position.term);
        let stored = authorized.stored.status.offset;
        // Queries can finish out of order, so within a term an offset before the buffer is only an outdated result.
        let is_anchored = self.authorized.as_deref().map(leadership) == Some(leadership(authorized));
        if self.buffer.since(stored).is_none() && !(is_anchored && stored < self.buffer.start()) {
            self.buffer.restart(stored);
            self.nonces.clear();
        }
        self.authorized = Some(Arc::clone(authorized));
    }

    /// Writes an append, and returns the part that is new. `None` if earlier text is missing.
    fn write<'a>(&mut self, append: &'a Append) -> Result<Option<&'a str>, Refusal> {
        if append.offset.is_none() && self.nonces.contains(&append.nonce) {
            return Ok(Some(""));
        }
        let offset = append.offset.unwrap_or(self.buffer.end());
        if offset as usize + append.text.len() > CIPHERTEXT_MAX {
            return Err(Refusal::new(ErrorCode::CiphertextTooLarge, "a streamed reply must be at most 65536 bytes"));
        }
        self.remember(append.nonce);
        Ok(self.buffer.write(offset, &append.text))
    }

    /// Whether the current append must store a checkpoint, which is then assigned to it.
    fn assign_checkpoint(&mut self, Authorized { query, stored, at, .. }: &Authorized, now: Instant) -> bool {
        let (offset, elapsed) = (stored.status.offset, now.duration_since(*at));
        // Readers see withheld text only at a checkpoint, so that is not postponed.
        let is_old_enough =
            self.is_withheld || Duration::from_millis(stored.age_ms) + elapsed >= first_checkpoint_age(query.id);
        let is_due = is_old_enough && stored.checkpoint_in_ms.is_some_and(|ms| elapsed >= Duration::from_millis(ms));
        let is_assigned =
            self.checkpoint.is_some_and(|(of, at)| of >= offset && now.duration_since(at) < CHECKPOINT_RETRY);
        let assigns = is_due && !is_assigned && self.buffer.end() > offset;
        if assigns {
            self.checkpoint = Some((offset, now));
        }
        assigns
    }
}

/// The buffers of a node.
struct LiveStreams {
    entries: LruCache<MessageId, Entry>,
    bytes: usize,
}

impl Default for LiveStreams {
    fn default() -> Self {
        Self { entries: LruCache::unbounded(), bytes: 0 }
    }
}

fn outcome_of(stored: &StoredStream) -> StreamOutcome {
    StreamOutcome {
        status: stored.status,
        content: stored.content.clone(),
        accepted: false,
        is_checkpoint_due: false,
        idle_ms: None,
        age_ms: stored.age_ms,
        timeout_s: stored.timeout_s,
    }
}

impl LiveStreams {
    /// The result of an earlier append's query, if it is still valid.
    fn reusable(&self, query: &StreamQuery, position: Position, now: Instant) -> Option<Arc<Authorized>> {
        let known = self.entries.peek(&query.id)?.authorized.as_ref()?;
        let is_valid = known.query == *query && known.position == position && now.duration_since(known.at) < REUSED_FOR;
        is_valid.then(|| Arc::clone(known))
    }

    /// The stored text, followed by the buffered text that the caller may see.
    fn read(&mut self, Authorized { query, stored, .. }: &Authorized, now: Instant) -> StreamOutcome {
        let mut outcome = outcome_of(stored);
        if !stored.status.is_open() {
            self.take(query.id);
        }
        let Some(entry) = self.entries.peek(&query.id) else { return outcome };
        outcome.idle_ms = Some(u64::try_from(now.duration_since(entry.appended_at).as_millis()).unwrap_or(u64::MAX));
        let is_visible = query.access == StreamAccess::Write || !(entry.is_withheld || stored.is_frozen);
        if let Some(text) = entry.buffer.since(stored.status.offset).filter(|_| is_visible) {
            outcome.content.push_str(text);
            outcome.status.offset = entry.buffer.end();
        }
        outcome
    }

    /// Appends as the leader. Returns the chunk to publish, if any text is new.
    fn append(
        &mut self,
        authorized: &Arc<Authorized>,
        append: &Append,
        now: Instant,
    ) -> Result<(StreamOutcome, Option<Chunk>), Refusal> {
        let Authorized { query, stored, position, .. } = &**authorized;
        let entry = self.take(query.id);
        let Some(sender) = query.user.as_ref().filter(|_| stored.status.is_open()) else {
            return Ok((outcome_of(stored), None));
        };
        let mut entry = entry.unwrap_or_else(|| Entry::new(now));
        entry.anchor(authorized);
        entry.is_withheld |= append.is_withheld;
        entry.appended_at = now;
        let result = entry.write(append).map(|new| {
            let end = entry.buffer.end();
            let chunk = new.filter(|new| !new.is_empty()).map(|new| Chunk {
                thread: query.thread,
                id: query.id,
                shard: position.shard,
                sender: sender.clone(),
                device: append.device.clone(),
                offset: end - offset_of(new),
                text: new.to_owned(),
                nonce: append.nonce,
                is_withheld: entry.is_withheld,
                readers: stored.readers.clone(),
            });
            let outcome = StreamOutcome {
                status: StreamStatus { offset: end, ..stored.status },
                accepted: new.is_some(),
                is_checkpoint_due: entry.assign_checkpoint(authorized, now),
                ..outcome_of(stored)
            };
            (outcome, chunk)
        });
        self.put(query.id, entry, now);
        result
    }

    /// Copies a chunk as a follower.
    fn follow(&mut self, chunk: &Chunk, now: Instant) {
        let mut entry = self.take(chunk.id).unwrap_or_else(|| Entry::new(now));
        // A former leader may hold text that its successor never received.
        if entry.authorized.take().is_some() {
            entry.buffer.truncate(chunk.offset);
        }
        if entry.buffer.write(chunk.offset, &chunk.text).is_none() {
            // The copy becomes usable again once a checkpoint covers the gap.
            entry.buffer.restart(chunk.offset);
            entry.buffer.write(chunk.offset, &chunk.text);
        }
        entry.remember(chunk.nonce);
        entry.is_withheld |= chunk.is_withheld;
        entry.appended_at = now;
        self.put(chunk.id, entry, now);
    }

    fn take(&mut self, id: MessageId) -> Option<Entry> {
        let entry = self.entries.pop(&id)?;
        self.bytes -= entry.bytes();
        Some(entry)
    }

    fn put(&mut self, id: MessageId, entry: Entry, now: Instant) {
        self.bytes += entry.bytes();
        self.entries.put(id, entry);
        while let Some((&oldest, entry)) = self.entries.peek_lru()
            && (self.bytes > BYTES_MAX || now.duration_since(entry.appended_at) > KEPT_FOR)
        {
            self.take(oldest);
        }
    }
}
