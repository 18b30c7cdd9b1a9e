//! Execution context of one command.
//!
//! Owns: the overlay that holds a command's writes until it is known to succeed, its time, the ids it makes, and the
//! events it gives.
//! Must not know: what the command does.
//! Invariants: time never goes back and message ids of a shard never repeat; whatever a step that fails wrote is lost
//! with it; the shard's row is written by steps that changed something, and by no others.

use super::apply::{Applied, Omitted, Outputs};
use super::rows::key::Key;
use super::rows::shard::{ALL_INDEXED, ShardKey, ShardRow};
use super::rows::{self};
use super::tables::{Overlay, TableError, Tables};
use crate::cluster::history;
use crate::cold::{ColdReads, ColdTables};
use crate::threads::rows::head::{HeadKey, HeadRow};
use bytes::Bytes;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::command::{Bearer, CommandBatch, CommandResult, Reply};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::event::{Event, ThreadEvent, ThreadEventBody};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, MessageId, Millis, Rev, Seq, ThreadId};
use messenger_proto::slot::Slot;
use messenger_proto::version::Version;
use std::mem::take;
use std::sync::Arc;

/// Why a command or a query ended early.
#[derive(Debug)]
pub(crate) enum Stop {
    /// The answer is a refusal.
    Refused(Refusal),
    /// Storage failed: fatal.
    Failed(TableError),
}

impl From<TableError> for Stop {
    fn from(error: TableError) -> Self {
        Self::Failed(error)
    }
}

impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

/// A refusal, ready for `?`.
pub(crate) fn refuse<R>(code: ErrorCode, detail: &str) -> Result<R, Stop> {
    Err(Stop::Refused(Refusal::new(code, detail)))
}

/// A refusal of one member of the request.
pub(crate) fn refuse_field<R>(field: &str, detail: &str) -> Result<R, Stop> {
    let refusal = Refusal::new(ErrorCode::InvalidRequest, detail);
    Err(Stop::Refused(Refusal { field: Some(field.to_owned()), ..refusal }))
}

/// A command's overlay, time and events.
pub(crate) struct Step<'a> {
    /// The rows as the command left them so far.
    pub(crate) rows: Overlay<'a>,
    /// When it happens: not before anything that happened.
    pub(crate) now: Millis,
    /// Under whose token the command was asked for.
    pub(crate) bearer: Option<Bearer>,
    /// How far the sweep is, the clock, and the version that rules go by.
    pub(crate) shard: ShardRow,
    /// The results that this replica uses. They must not affect the rows.
    pub(crate) outputs: Outputs,
    /// The events that were not built.
    pub(crate) omitted: Omitted,
    /// The command offloads or recalls blocks, and may therefore write their rows.
    pub(crate) moves_cold_rows: bool,
    stored: Arc<ShardRow>,
    /// The events of the batch. This command's start at `first_event`.
    events: Vec<Event>,
    first_event: usize,
    webhooks_muted: bool,
}

/// Without a row, a shard is at the beginning of time.
pub(crate) const FRESH: ShardRow = ShardRow {
    last: Millis(0),
    counter: 0,
    swept_to: None,
    sweep_at: Millis(0),
    version: Version::FIRST,
    access_from: Bytes::new(),
    names_from: Bytes::new(),
    terms_from: Bytes::new(),
    has_webhooks: false,
    extent: None,
    child_to: None,
    usernames_from: Bytes::new(),
    digest_window_ms: 0,
    ahead: 0,
    load: None,
    keyed_bucket: None,
    minted_bucket: None,
    last_bucket: 0,
    has_cold: false,
    members_from: Bytes::new(),
    history: None,
    summaries_from: None,
    is_sealed: false,
};

impl<'a> Step<'a> {
    /// A step over `tables` at the time of its batch.
    pub(crate) fn new(tables: &'a dyn Tables, batch: &CommandBatch) -> Result<Self, TableError> {
        let mut stored = rows::get_shared(tables, &ShardKey)?.unwrap_or_else(|| Arc::new(FRESH));
        let stamp = if bug_injection::is(Bug::IdsCollide) { Millis(batch.stamp.0 / 100 * 100) } else { batch.stamp };
        if (bug_injection::is(Bug::IdsGoBack) || bug_injection::is(Bug::IdsCollide)) && stamp < stored.last {
            let stored = Arc::make_mut(&mut stored);
            (stored.last, stored.counter) = (stamp, 0);
        }
        let now = stored.last.max(Millis(stamp.0.min(MessageId::MS_MAX)));
        // A leader with stale metadata cannot lower the version.
        let mut shard = ShardRow::clone(&stored);
        shard.version = shard.version.max(batch.version);
        if let Some(stamp) = batch.history {
            history::enter(&mut shard, stamp);
        }
        if *stored == FRESH {
            // The shard has no accounts from an earlier version.
            shard.usernames_from = ALL_INDEXED;
            if !shard.is_version_10() {
                shard.members_from = ALL_INDEXED;
            }
        }
        Ok(Self {
            rows: Overlay::new(tables),
            now,
            bearer: None,
            stored,
            shard,
            outputs: Outputs::ALL,
            omitted: Omitted::default(),
            events: Vec::new(),
            first_event: 0,
            webhooks_muted: false,
            moves_cold_rows: false,
        })
    }

    /// The row at a key.
    pub(crate) fn get<K: Key>(&self, key: &K) -> Result<Option<K::Row>, TableError> {
        rows::get(&self.rows, key)
    }

    /// Puts a row.
    pub(crate) fn put<K: Key>(&mut self, key: &K, row: &K::Row) {
        rows::put(&mut self.rows, key, row);
    }

    /// Puts a row of whichever family.
    pub(crate) fn put_raw(&mut self, key: Vec<u8>, value: Bytes) {
        self.rows.put_bytes(key, value);
    }

    /// Whether the log's version includes a feature.
    pub(crate) fn has(&self, feature: Feature) -> bool {
        self.shard.version.has(feature)
    }

    /// Rejects the command unless the log's version includes a feature.
    pub(crate) fn require(&self, feature: Feature) -> Result<(), Stop> {
        Ok(self.shard.version.require(feature)?)
    }

    /// Whether nothing ever happened in the shard.
    pub(crate) fn is_first(&self) -> bool {
        *self.stored == FRESH
    }

    /// Deletes a row.
    pub(crate) fn delete<K: Key>(&mut self, key: &K) {
        self.rows.delete(key.encode_inline().as_bytes());
    }

    /// A thread's counters. On a new timeline, its next event has a number that no other timeline has used.
    pub(crate) fn head(&self, thread: ThreadId) -> Result<HeadRow, Stop> {
        match self.get(&HeadKey { thread })? {
            Some(mut head) => {
                if self.shard.history.is_some() {
                    head.skip_to(Seq(self.shard.ahead));
                }
                Ok(head)
            }
            None => refuse(ErrorCode::NotFound, "there is no such thread"),
        }
    }

    /// Makes the next message id; its time may be a millisecond ahead of `now` when a millisecond's ids are used up.
    pub(crate) fn next_message_id(&mut self, slot: Slot, command: CommandId) -> Result<MessageId, Stop> {
        self.touch();
        if self.shard.counter < MessageId::SENT_COUNTER_MAX {
            self.shard.counter += 1;
        } else if self.shard.last.0 < MessageId::MS_MAX {
            self.shard.last = Millis(self.shard.last.0 + 1);
            self.shard.counter = 1;
        } else {
            return refuse(ErrorCode::Internal, "the clock has reached the maximum timestamp");
        }
        // The low 48 bits are taken.
        let entropy = if bug_injection::is(Bug::IdsCollide) { 0 } else { u128::from_be_bytes(command.0) as u64 };
        Ok(MessageId::new(self.shard.last, slot, self.shard.counter, entropy))
    }

    /// Keeps the time, so that what happens next is not before this; counters start at 1 in every millisecond.
    fn touch(&mut self) {
        if self.now > self.shard.last {
            self.shard.last = self.now;
            self.shard.counter = 0;
        }
    }

    /// Gives an event of a thread.
    pub(crate) fn emit(&mut self, thread: ThreadId, rev: Rev, seq: Option<Seq>, at: Millis, body: ThreadEventBody) {
        self.emit_event(Event::Thread(ThreadEvent::new(thread, rev, seq, at, body)));
    }

    /// Gives any event.
    pub(crate) fn emit_event(&mut self, event: Event) {
        self.events.push(event);
    }

    /// The events so far.
    pub(crate) fn events(&self) -> &[Event] {
        &self.events[self.first_event..]
    }

    /// Whether subscribers or webhooks consume the events of messages and receipts.
    pub(crate) fn has_audience(&self) -> bool {
        self.outputs.live_events || self.shard.has_webhooks
    }

    /// Queues no webhook events for this command.
    pub(crate) fn mute_webhooks(&mut self) {
        self.webhooks_muted = true;
    }

    /// Whether this command queues webhook events.
    pub(crate) fn feeds_webhooks(&self) -> bool {
        self.shard.has_webhooks && !self.webhooks_muted
    }

    /// Stores the shard's row, if the command wrote any row and changed that one.
    fn finish(&mut self) -> Result<(), TableError> {
        if !self.rows.writes().is_empty() {
            self.touch();
            if self.shard != *self.stored {
                // A following shard has the gaps of its primary.
                if self.shard.followed().is_none() {
                    history::note_run(&mut self.rows, &self.stored, &self.shard)?;
                }
                rows::put(&mut self.rows, &ShardKey, &self.shard);
            }
        }
        Ok(())
    }
}

/// Runs one command in a separate step. If the command succeeds, its writes go to `tables` and its events to `applied`.
pub(crate) fn run_one(
    tables: &mut Overlay<'_>,
    batch: &CommandBatch,
    applied: &mut Applied,
    command: impl FnOnce(&mut Step<'_>) -> Result<Reply, Stop>,
) -> Result<CommandResult, TableError> {
    let buffers = take(&mut tables.buffers);
    // Commands have no source of blocks, because their results must not depend on a replica's cache.
    let reads = ColdReads::default();
    let cold = ColdTables::new(&*tables, &reads);
    let mut step = Step::new(&*tables, batch)?;
    let has_cold = step.shard.has_cold;
    if has_cold {
        step.rows = Overlay::new(&cold);
    }
    step.rows.buffers = buffers;
    (step.first_event, step.omitted) = (applied.events.len(), applied.omitted);
    step.events = take(&mut applied.events);
    let mut result = command(&mut step);
    if has_cold {
        if result.is_ok()
            && !step.moves_cold_rows
            && let Err(error) = cold.check_writes(step.rows.writes())
        {
            result = Err(error.into());
        }
        // This also holds if the rule ignored the error of its read.
        if let Some(refusal) = reads.refusal_of_command() {
            result = Err(refusal.into());
        }
    }
    let result = match result {
        Ok(reply) => Ok(reply),
        Err(Stop::Refused(refusal)) => Err(refusal),
        Err(Stop::Failed(error)) => return Err(error),
    };
    if result.is_ok() {
        step.finish()?;
        applied.omitted = step.omitted;
    } else {
        step.events.truncate(step.first_event);
    }
    applied.events = step.events;
    let (buffers, writes) = (take(&mut step.rows.buffers), step.rows.into_writes());
    tables.buffers = buffers;
    if result.is_ok() {
        tables.absorb(writes);
    }
    Ok(result)
}
