//! Dormancy at a thread's shard: which members rely on the thread being unchanged, and the marks that end that.
//!
//! A member's shard can store a [copy](super::dormant_copies) of what an idle thread contributes to a wake. The thread records that
//! member. The first command that writes one of the thread's rows posts a *mark* for each recorded member to the outbox, and the
//! [member's shard](super::dormant_index) then drops the copy.
//!
//! Owns: when a thread may become dormant, detecting its next change, and the marks.
//! Must not know: what a copy contains.
//! Invariants: a change is detected from the keys that a command writes, so no rule has to report one. A member is marked once per
//! period of dormancy, however many changes follow. A new period starts only after all marks of the previous one were delivered.

use super::membership;
use super::rows::dormant_member::DormantMemberKey;
use super::rows::head::{Dormancy, HeadKey, HeadRow};
use super::rows::member::MemberKey;
use crate::channels;
use crate::devices::rows::member_devices::MemberDevicesKey;
use crate::engine::apply::Outcome;
use crate::engine::memo;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::outbox::{OutboxRow, OutboxRowKey};
use crate::engine::rows::{self, Nothing, families};
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::message_id::MessageIdKey;
use crate::notifications::rows::channel_subscriber::ChannelSubscriberKey;
use messenger_proto::channel_reads::ResumedChannel;
use messenger_proto::command::{Command, Op, OutboxBarrier, Reply};
use messenger_proto::dormancy::{DORMANT_MEMBERS_MAX, DormancyRequest, IdleThread, MakeDormant};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{MessageId, Millis, Seq, ThreadId, UserId};
use messenger_proto::query::ResumedThread;
use std::sync::Arc;

/// The key of a mark has this number plus the start of its period. No event has such a number.
const FIRST_MARK: u64 = 1 << 63;

/// `present` is false, because the outbox treats such a row as a pending join otherwise.
const MARK: OutboxRow = OutboxRow { present: false, requested: false, accepts: false, is_activity: false };

/// The period of dormancy that an outbox row ends, if the row is a mark.
pub(crate) fn period_of_mark(seq: Seq) -> Option<Millis> {
    seq.0.checked_sub(FIRST_MARK).map(Millis)
}

fn marks(thread: ThreadId) -> KeyRange {
    KeyWriter::of::<OutboxRowKey>().thread(thread).numbers(Seq(FIRST_MARK), Seq(u64::MAX))
}

/// The members whose marks are not delivered yet.
pub(crate) fn unmarked(tables: &dyn Tables, thread: ThreadId) -> Result<Vec<UserId>, TableError> {
    let posted = rows::collect::<OutboxRowKey>(tables, &marks(thread), Direction::Forward, usize::MAX)?;
    Ok(posted.into_iter().map(|(key, _)| key.user).collect())
}

/// Records that a thread has no marks left, if that is so.
pub(crate) fn marks_delivered(step: &mut Step<'_>, thread: ThreadId) -> Result<(), TableError> {
    let mut head = rows::expect(&step.rows, &HeadKey { thread })?;
    if let Some(dormancy) = &mut head.dormancy
        && !rows::any(&step.rows, &marks(thread))?
    {
        Arc::make_mut(dormancy).has_marks = false;
        step.put(&HeadKey { thread }, &head);
    }
    Ok(())
}

fn allows_dormancy(head: &HeadRow, user: &UserId) -> bool {
    let has_marks = head.dormancy.as_ref().is_some_and(|dormancy| dormancy.has_marks);
    head.members as usize <= DORMANT_MEMBERS_MAX && !head.tracked.contains(user) && !has_marks
}

/// Returns the thread if it may become dormant for a user whose resume had this result. Receipts do not prevent that, because the
/// device acknowledges them without changing the thread. A thread whose dormancy has ended after `active_since` stays active.
pub(crate) fn idle(
    tables: &dyn Tables,
    user: &UserId,
    resumed: &ResumedThread,
    active_since: Millis,
) -> Result<Option<IdleThread>, TableError> {
    let ResumedThread { thread, events, more, gap, left, .. } = resumed;
    if *more || *left || gap.is_some() || events.iter().any(|event| event.seq.is_some()) {
        return Ok(None);
    }
    let Some(head) = rows::get_shared(tables, &HeadKey { thread: *thread })? else { return Ok(None) };
    let is_active = head.dormancy.as_ref().is_some_and(|dormancy| dormancy.ended_at > Some(active_since));
    let idle = IdleThread { thread: *thread, rev: head.rev, read: marker_of(resumed.channel.as_ref()) };
    Ok((!is_active && allows_dormancy(&head, user)).then_some(idle))
}

fn marker_of(channel: Option<&ResumedChannel>) -> Option<MessageId> {
    channel?.read.as_ref().map(|read| read.up_to)
}

impl Rule for MakeDormant {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        for request in &self.requests {
            add_member(step, request)?;
        }
        Ok(Outcome::done(None))
    }
}

fn add_member(step: &mut Step<'_>, request: &DormancyRequest) -> Result<(), TableError> {
    let (IdleThread { thread, rev, read }, user) = (request.idle, &request.user);
    let Some(mut head) = step.get(&HeadKey { thread })? else { return Ok(()) };
    let is_member = step.get(&MemberKey { thread, user: user.clone() })?.is_some_and(|member| member.present());
    if head.rev != rev
        || !allows_dormancy(&head, user)
        || !is_member
        || marker_of(channels::reads::resumed(&step.rows, thread, &head, user)?.as_ref()) != read
        || membership::is_arriving(&step.rows, thread, user)?
    {
        return Ok(());
    }
    let previous = head.dormancy.as_deref().copied();
    if previous.is_none_or(|previous| previous.ended_at.is_some()) {
        let since = previous.map_or(step.now, |previous| step.now.max(Millis(previous.since.0 + 1)));
        head.dormancy = Some(Arc::new(Dormancy { since, rev, ended_at: None, has_marks: false }));
        step.put(&HeadKey { thread }, &head);
    }
    step.put(&DormantMemberKey { thread, user: user.clone() }, &Nothing {});
    Ok(())
}

/// The thread whose copies a write to this key can outdate.
///
/// Member snapshots are exempt, so that a new status or device does not wake all threads of its user. A copy depends only on whether
/// a member is passive, and a change of that also writes the head.
fn changed_thread(key: &[u8]) -> Option<ThreadId> {
    let tag = *key.first()?;
    let is_exempt = matches!(tag, OutboxRowKey::TAG | MemberDevicesKey::TAG | ChannelSubscriberKey::TAG);
    memo::thread_of(key).filter(|_| families::IS_OF_THREAD[usize::from(tag)] && !is_exempt)
}

/// Ends the dormancy of the threads that a command has changed, and makes its reply wait for their marks.
pub(crate) fn after_command(step: &mut Step<'_>, op: &Op, reply: &mut Reply) -> Result<(), TableError> {
    if !step.has(Feature::Dormancy) || matches!(op, Op::MakeDormant(_) | Op::LoadRows(_) | Op::FollowLog(_)) {
        return Ok(());
    }
    let (mut threads, mut previous) = (Vec::new(), None);
    for thread in step.rows.writes().keys().filter_map(changed_thread) {
        if previous.replace(thread) != Some(thread) && !threads.contains(&thread) && needs_marks(&step.rows, thread)? {
            threads.push(thread);
        }
    }
    // An acknowledgement that sends no receipt only moves a device forward, which outdates no copy.
    let needs_new_rev = matches!(op, Op::Acknowledge(_));
    for &thread in &threads {
        wake(step, thread, needs_new_rev)?;
    }
    // A repeated command writes nothing, but its first attempt may not have been waited for.
    if previous.is_none()
        && let Some(thread) = subject(&step.rows, op)?
        && rows::get_shared(&step.rows, &HeadKey { thread })?
            .is_some_and(|head| head.dormancy.as_ref().is_some_and(|dormancy| dormancy.has_marks))
    {
        threads.push(thread);
    }
    // These two are batches, which one unavailable shard must not delay. A copy's counts of receipts can therefore lag briefly.
    if !threads.is_empty() && !matches!(op, Op::Acknowledge(_) | Op::OutboxDelivered(_)) {
        reply.barrier = Some(OutboxBarrier::with_marks(reply.barrier.take(), threads));
    }
    Ok(())
}

/// Whether a thread is dormant, or has marks that are not delivered.
fn needs_marks(tables: &dyn Tables, thread: ThreadId) -> Result<bool, TableError> {
    let head = rows::get_shared(tables, &HeadKey { thread })?;
    let dormancy = head.as_ref().and_then(|head| head.dormancy.as_deref());
    Ok(dormancy.is_some_and(|dormancy| dormancy.ended_at.is_none() || dormancy.has_marks))
}

fn wake(step: &mut Step<'_>, thread: ThreadId, needs_new_rev: bool) -> Result<(), TableError> {
    let mut head = rows::expect(&step.rows, &HeadKey { thread })?;
    let Some(dormancy) = head.dormancy.as_deref().copied() else { return Ok(()) };
    if dormancy.ended_at.is_some() || (needs_new_rev && dormancy.rev == head.rev) {
        return Ok(());
    }
    let range = KeyWriter::of::<DormantMemberKey>().thread(thread).range();
    let members = rows::collect::<DormantMemberKey>(&step.rows, &range, Direction::Forward, usize::MAX)?;
    head.dormancy = Some(Arc::new(Dormancy { ended_at: Some(step.now), has_marks: !members.is_empty(), ..dormancy }));
    step.put(&HeadKey { thread }, &head);
    for (member, _) in members {
        step.delete(&member);
        step.put(&OutboxRowKey { thread, seq: Seq(FIRST_MARK + dormancy.since.0), user: member.user }, &MARK);
    }
    Ok(())
}

macro_rules! subject_by_key {
    (thread, $tables:ident, $op:ident) => {
        Some($op.thread)
    };
    (message, $tables:ident, $op:ident) => {
        rows::get($tables, &MessageIdKey { id: $op.id })?.map(|place| place.thread)
    };
    ($other:ident, $tables:ident, $op:ident) => {{
        let _ = $op;
        None
    }};
}

macro_rules! define_subject {
    ($($tag:literal => $variant:ident($op:ty) -> $reply:ty, $feature:ident, $key:ident $(, $weight:expr)?;)*) => {
        /// The thread of a command that is routed by a thread or a message.
        fn subject(tables: &dyn Tables, op: &Op) -> Result<Option<ThreadId>, TableError> {
            Ok(match op {
                $(Op::$variant(op) => subject_by_key!($key, tables, op),)*
            })
        }
    };
}
messenger_proto::command_table!(define_subject);
