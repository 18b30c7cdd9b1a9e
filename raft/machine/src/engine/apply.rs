//! Application of a command batch.
//!
//! Owns: the order of a command's parts: a repeat is answered first, then the rule runs, then it is remembered.
//! Must not know: what a rule does.
//! Invariants: commands of a batch see the ones before them; a refusal touches none of them and is not remembered;
//! results don't depend on how commands are grouped in batches,
//! except that a send is refused temporarily if it would overtake one that waits for an offloaded block.

use super::dedupe;
use super::rows::Nothing;
use super::rows::dedupe::{DoneRef, Reference};
use super::rule::{Replay, Rule};
use super::step::{Step, Stop, refuse, run_one};
use super::tables::{Overlay, TableError};
use crate::cluster::{split, standby};
use crate::devices::access;
use crate::integrations::webhooks;
use crate::messages::disappear;
use crate::tenants::{self, gate};
use crate::threads::dormancy;
use messenger_proto::command::{
    ClaimKey, Command, CommandBatch, CommandResult, Done, Op, OutboxBarrier, Reply, ReplyBody, Retention,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::event::Event;
use messenger_proto::ids::{LogIndex, UserId};
use messenger_proto::meta::MetaCommand;
use messenger_proto::split::Split;
use messenger_proto::trace::SpanName;

/// What a batch gave.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Applied {
    /// One per command, in order.
    pub results: Vec<CommandResult>,
    /// For the shard's stream, in order.
    pub events: Vec<Event>,
    /// The split that the batch committed. The rows must be divided before the next batch; see [`split`].
    pub split: Option<Split>,
    /// Whether the shard's extent changed.
    pub reshaped: bool,
    /// The events that are missing from `events`; see [`Outputs::live_events`].
    pub omitted: Omitted,
}

/// The results of a batch that a replica uses. The rows do not depend on them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Outputs {
    /// A caller waits for the replies. Otherwise the reply to a send that stores a new message is [`ReplyBody::Done`].
    pub replies: bool,
    /// The shard's stream has a subscriber. Otherwise the events of receipts and of new encrypted messages may be omitted, because
    /// search and erasure do not use them.
    pub live_events: bool,
}

impl Outputs {
    /// Every reply and every event.
    pub const ALL: Self = Self { replies: true, live_events: true };
}

/// The numbers of events that were not built.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Omitted {
    /// New messages.
    pub messages: usize,
    /// Receipts.
    pub receipts: usize,
}

/// What a rule did.
pub(crate) struct Outcome {
    /// The answer.
    pub(crate) reply: Reply,
    /// Where a repeat finds it; `None` leaves the command forgotten, since nothing was done.
    pub(crate) reference: Option<Reference>,
}

impl Outcome {
    /// Nothing to say but that it is done.
    pub(crate) fn done(barrier: Option<OutboxBarrier>) -> Self {
        let reply = Reply { replayed: false, body: ReplyBody::Done(Done {}), barrier: barrier.clone() };
        Self { reply, reference: Some(Reference::Done(DoneRef { barrier })) }
    }
}

/// Applies the log entry at `index` to the tables.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt; the overlay is then worth nothing.
pub fn apply(tables: &mut Overlay<'_>, index: LogIndex, batch: &CommandBatch) -> Result<Applied, TableError> {
    apply_for(tables, index, batch, Outputs::ALL)
}

/// As [`apply`], but skips the work for results that the replica does not use.
///
/// # Errors
/// As [`apply`].
pub fn apply_for(
    tables: &mut Overlay<'_>,
    index: LogIndex,
    batch: &CommandBatch,
    outputs: Outputs,
) -> Result<Applied, TableError> {
    let mut applied = Applied { results: Vec::with_capacity(batch.commands.len()), ..Applied::default() };
    // Most commands of a large batch are sends, each with one event. Events are large, so growing the vector step by step is costly.
    if batch.commands.len() > 4 {
        applied.events.reserve(batch.commands.len());
    }
    let mut awaits_block = false;
    for (position, command) in (0..).zip(&batch.commands) {
        if awaits_block && crate::cold::would_overtake(command, &batch.commands, &applied.results) {
            applied.results.push(Err(Refusal::awaits_cold(None)));
            continue;
        }
        let before = applied.events.len();
        let may_reshape = matches!(command.op, Op::PrepareSplit(_) | Op::CommitSplit(_) | Op::AbortSplit(_));
        let extent = if may_reshape { split::extent(tables)? } else { None };
        let result = run_one(tables, batch, &mut applied, |step| run(step, command, outputs))
            .map_err(|TableError(error)| TableError(format!("applying log entry {index}: {error}")))?;
        awaits_block |= matches!(&result, Err(Refusal { cold: Some(_), .. }));
        applied.results.push(result);
        if may_reshape && split::extent(tables)? != extent {
            applied.reshaped = true;
            if let Op::CommitSplit(op) = &command.op {
                applied.split = Some(op.split);
            }
        }
        if let Some(traced) = batch.traced.iter().find(|traced| traced.position == position) {
            name_cause(&mut applied.events[before..], &traced.span);
        }
    }
    Ok(applied)
}

/// Says of events which span led to them.
fn name_cause(events: &mut [Event], span: &SpanName) {
    for event in events {
        if let Event::Thread(event) = event {
            event.span = Some(span.clone());
        }
    }
}

fn run(step: &mut Step<'_>, command: &Command, outputs: Outputs) -> Result<Reply, Stop> {
    // This precedes deduplication: both halves remember the command, but only one has the rows that its reply is made from.
    if step.shard.extent.is_some_and(|extent| !command.op.is_within(&extent)) {
        return Err(Refusal::wrong_shard().into());
    }
    step.bearer.clone_from(&command.bearer);
    // A command that contains sends needs their replies.
    step.outputs = Outputs { replies: outputs.replies || !matches!(command.op, Op::SendMessage(_)), ..outputs };
    let mut reply = answer(step, command)?;
    dormancy::after_command(step, &command.op, &mut reply)?;
    disappear::conceal_in_reply(&mut reply, step.now);
    Ok(reply)
}

fn answer(step: &mut Step<'_>, command: &Command) -> Result<Reply, Stop> {
    let remembered = command.retention != Retention::None;
    let known = if remembered { dedupe::find(step, command)? } else { dedupe::Known::Nothing };
    if let dedupe::Known::Done(row) = known {
        return dedupe::replay(step, command, row);
    }
    let Outcome { reply, reference } = carry_out(step, command)?;
    webhooks::events::of_command(step, command)?;
    if let (true, Some(reference)) = (remembered, reference) {
        dedupe::remember(step, command, reference, &known)?;
    }
    Ok(reply)
}

fn carry_out(step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
    if let Some(user) = own_user(&command.op) {
        access::check_own(step, user)?;
    }
    standby::admit(&step.shard, &command.op)?;
    if let Some(replacement) = gate::replace_op(&step.rows, &command.op)? {
        let outcome = dispatch(step, &replacement, command)?;
        // Nothing may be stored under the replacement's id.
        let is_harmless = step.rows.writes().is_empty() && step.events().is_empty();
        return if is_harmless { Ok(outcome) } else { refuse(ErrorCode::NotFound, "there is no such thread") };
    }
    let outcome = dispatch(step, &command.op, command)?;
    tenants::list_user(step, &command.op)?;
    Ok(outcome)
}

macro_rules! define_dispatch {
    ($($tag:literal => $variant:ident($op:ty) -> $reply:ty, $feature:ident, $key:ident $(, $weight:expr)?;)*) => {
        fn own_user(op: &Op) -> Option<&UserId> {
            match op {
                $(Op::$variant(op) => op.own_user(),)*
            }
        }

        fn dispatch(step: &mut Step<'_>, op: &Op, command: &Command) -> Result<Outcome, Stop> {
            match op {
                $(Op::$variant(op) => op.carry_out(step, command),)*
            }
        }

        /// Answers a repeat of a command that was more than just done.
        pub(crate) fn replay(
            step: &Step<'_>,
            op: &Op,
            command: &Command,
            done: Reference,
        ) -> Result<Replay, Stop> {
            match op {
                $(Op::$variant(op) => op.replay(step, command, done),)*
            }
        }
    };
}
messenger_proto::command_table!(define_dispatch);

#[cfg(test)]
pub(crate) use define_dispatch;

/// Being remembered is all there is to it.
impl Rule for ClaimKey {
    fn carry_out(&self, _: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        Ok(Outcome { reference: Some(Reference::Claimed(Nothing {})), ..Outcome::done(None) })
    }

    fn replay(&self, _: &Step<'_>, _: &Command, _: Reference) -> Result<Replay, Stop> {
        Ok((ReplyBody::Done(Done {}), None))
    }
}

/// The meta group has its own entry point.
impl Rule for MetaCommand {
    fn carry_out(&self, _: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        refuse(ErrorCode::Internal, "shards do not store the cluster metadata")
    }
}
