//! ⑤ State machines of shards and of the meta group, as the store applies them.
//!
//! Owns: the decoding of a batch on its way to the rules.
//! Must not know: what the rules are.
//! Invariants: a batch that can't be decoded was never proposed by this program: it stops the node rather than letting
//! replicas differ.

use super::erase::obsolete::Obsolete;
use super::jobs::timed_entry;
use super::tail::Tail;
use crate::background::{Background, WorkKind};
use crate::store::{LogPosition, Machine, Outcome};
use bytes::Bytes;
use messenger_machine::cold::offloaded_bytes;
use messenger_machine::tables::{Overlay, TableError};
use messenger_machine::{Applied, Omitted, Outputs};
use messenger_proto::command::{Command, CommandBatch, CommandResult, Op};
use messenger_proto::event::Event;
use messenger_proto::version::Version;
use messenger_proto::wire::Wire;
use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

fn decode(batch: &Bytes, position: LogPosition) -> Result<CommandBatch, TableError> {
    CommandBatch::decode_from(batch.clone())
        .map_err(|error| TableError(format!("log entry {} is not a command batch: {error}", position.index)))
}

/// What batches did that no event tells of, to the outbox and besides.
#[derive(Debug, Default)]
pub(super) struct BatchEffects {
    /// There may be new rows.
    pub(super) grows: AtomicBool,
    /// Rows are gone.
    pub(super) shrinks: AtomicBool,
    /// There may be rows that wait for their time.
    pub(super) timed: AtomicBool,
    /// A queue of webhook deliveries changed.
    pub(super) deliveries: AtomicBool,
    /// The last rows of a backup arrived. Until then, the search index and the jobs have nothing to do.
    pub(super) restored: AtomicBool,
    /// The bytes that were offloaded, whose rows occupy the disk until they are compacted.
    pub(super) offloaded: AtomicU64,
    /// Events were omitted because the tail had no subscriber.
    pub(super) omitted_events: AtomicBool,
}

/// The rules of a shard.
pub(super) struct ShardRules {
    pub(super) tail: Tail,
    /// For the hook that runs once the rows of a batch are there.
    pub(super) news: Arc<BatchEffects>,
    pub(super) background: Background,
}

impl Machine for ShardRules {
    fn apply(
        &self,
        tables: &mut Overlay<'_>,
        position: LogPosition,
        batch: &Bytes,
        has_caller: bool,
    ) -> Result<Outcome, TableError> {
        let batch = decode(batch, position)?;
        let shrinks = |command: &Command| matches!(command.op, Op::OutboxDelivered(_) | Op::MemberSnapshotDelivered(_));
        if batch.commands.iter().any(shrinks) {
            self.news.shrinks.store(true, Ordering::Relaxed);
        }
        if batch.commands.iter().any(|command| matches!(&command.op, Op::LoadRows(load) if load.whole.is_some())) {
            self.news.restored.store(true, Ordering::Relaxed);
        }
        let outputs = Outputs { replies: has_caller, live_events: self.tail.has_subscribers() };
        // A standby frees and erases what the commands of its primary make obsolete.
        let followed = messenger_machine::followed_commands(&batch.commands);
        let commands: Cow<'_, [Command]> = if followed.is_empty() {
            Cow::Borrowed(&batch.commands)
        } else {
            batch.commands.iter().cloned().chain(followed).collect()
        };
        let offloaded_before = offloaded_bytes(tables, &commands)?;
        let (applied, webhook_time) =
            timed_entry(&batch.commands, || messenger_machine::apply_for(tables, position.index, &batch, outputs));
        let applied = applied?;
        // A follower cannot slow these commands, so charging it would only starve the webhooks of the shards that it leads.
        if let Some(time) = webhook_time.filter(|_| has_caller) {
            self.background.charge(WorkKind::Webhooks, time);
        }
        let offloaded = offloaded_bytes(tables, &commands)?.saturating_sub(offloaded_before);
        self.news.offloaded.fetch_add(offloaded, Ordering::Relaxed);
        if applied.omitted != Omitted::default() {
            self.news.omitted_events.store(true, Ordering::Relaxed);
        }
        let resumes_jobs = batch.commands.iter().any(|command| matches!(command.op, Op::ResumeDeletions(_)));
        if resumes_jobs || messenger_machine::adds_timed_rows(tables.writes()) {
            self.news.timed.store(true, Ordering::Relaxed);
        }
        if messenger_machine::webhooks::changes_queues(tables.writes()) {
            self.news.deliveries.store(true, Ordering::Relaxed);
        }
        // A response with a barrier implies outbox rows. Profile changes, activity reports and some marks add rows without one.
        let waits = |result: &CommandResult| result.as_ref().is_ok_and(|reply| reply.barrier.is_some());
        let is_profile = |event: &Event| matches!(event, Event::Profile(profile) if profile.thread.is_none());
        if applied.results.iter().any(waits)
            || applied.events.iter().any(is_profile)
            || messenger_machine::adds_outbox_rows(tables.writes())
        {
            self.news.grows.store(true, Ordering::Relaxed);
        }
        let erasure = Obsolete::of(&commands, &applied, tables.writes()).map(Obsolete::encode);
        let Applied { results, events, reshaped, split, omitted } = applied;
        Ok(Outcome { results, events, omitted_messages: omitted.messages, reshaped, split, erasure })
    }

    fn version(&self, batch: &Bytes) -> Version {
        CommandBatch::version_of(batch)
    }
}

/// The rules of the meta group.
pub(super) struct MetaRules;

impl Machine for MetaRules {
    fn apply(
        &self,
        tables: &mut Overlay<'_>,
        position: LogPosition,
        batch: &Bytes,
        _: bool,
    ) -> Result<Outcome, TableError> {
        let applied = messenger_machine::meta::apply(tables, position.index, &decode(batch, position)?)?;
        Ok(Outcome { results: applied.results, events: applied.events, ..Outcome::default() })
    }

    fn version(&self, batch: &Bytes) -> Version {
        CommandBatch::version_of(batch)
    }
}
