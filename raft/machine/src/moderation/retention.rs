//! Retention: erasing messages at a maximum age, and legal holds.
//!
//! Owns: the maximum ages, which messages are due, the size of a batch, and when the jobs run.
//! Must not know: who runs the jobs, or what erasing a message involves; see [`changes::take_away`].
//! Invariants: the result depends only on the rows, the command and the log's time. The hold is checked when a batch is applied,
//! so nothing is erased by age after a hold is acknowledged. A maximum age has exactly one current job, whose due time is in the
//! row; earlier jobs run once more and add no successor. Without an active or pending maximum age, no job runs.

use super::rows::cluster_retention::{ClusterRetentionKey, ClusterRetentionRow};
use super::rows::legal_hold::LegalHoldKey;
use super::rows::thread_retention::ThreadRetentionKey;
use super::{preserved, retention_delay, user_holds};
use crate::cluster::confirmation;
use crate::cold::Outlines;
use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::message::{self, MessageKey, MessageMeta};
use crate::messages::{changes, disappear};
use crate::tenants;
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::threads::rows::member::SeqRange;
use crate::threads::rows::thread::ThreadKey;
use crate::threads::{group_admin, thread_policy};
use bytes::Bytes;
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, Millis, Seq, ThreadId, UserId};
use messenger_proto::job::{JobSubject, NewJob, WebhooksSubject};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::model::DeletionReason;
use messenger_proto::retention::{
    CLUSTER_RETENTION, ClusterMaxAgeQuery, ContinueRetention, EraseOldMessages, HOLD_REASON_MAX, HeldThread,
    KEY_MESSAGE_GRACE_MS, LegalHold, LegalHolds, LegalHoldsQuery, MAX_AGE_MAX_S, OverdueThreads, OverdueThreadsQuery,
    RetentionProgress, RetentionRun, SetClusterMaxAge, SetLegalHold, SetThreadMaxAge, SweepCursor, THREAD_RETENTION,
};
use messenger_proto::thread_policy::{MaxAge, PolicyUpdate};
use messenger_proto::wire::Wire;
use std::ops::{Bound, ControlFlow};

/// The maximum number of messages that one command erases.
pub(crate) const BATCH_MAX: usize = 64;
/// The maximum number of threads that one query examines.
const EXAMINED_MAX: usize = 256;
/// The maximum number of legal holds that one query examines.
pub(super) const HOLDS_EXAMINED_MAX: usize = 10_000;
const HOUR_MS: u64 = 60 * 60 * 1_000;
/// The longest wait of a thread's job, which bounds how long a superseded job stays in the queue.
const WAIT_MAX_MS: u64 = 24 * HOUR_MS;

fn after(at: Millis, ms: u64) -> Millis {
    Millis(at.0.saturating_add(ms))
}

fn due_at(message: &MessageMeta, max_age_s: u32) -> Millis {
    after(message.id.created_at(), u64::from(max_age_s) * 1_000)
}

/// The time between two passes, so that steady traffic is erased in batches: 1/60 of the age, from a second to an hour.
pub(crate) fn interval_ms(max_age_s: u32) -> u64 {
    (u64::from(max_age_s) * 1_000 / 60).clamp(1_000, HOUR_MS)
}

pub(crate) fn check_max_age(max_age: MaxAge) -> Result<(), Stop> {
    if max_age.seconds.is_some_and(|seconds| !(1..=MAX_AGE_MAX_S).contains(&seconds)) {
        return refuse_field("max_age_seconds", "must be between one second and 50 years");
    }
    Ok(())
}

/// Whether retention has erased a message, which must then not be sent again.
pub(crate) fn is_erased(tables: &dyn Tables, key: MessageKey) -> Result<bool, TableError> {
    Ok(rows::get(tables, &ThreadRetentionKey { thread: key.thread })?.is_some_and(|row| key.seq <= row.erased_to))
}

/// Up to `limit` of the oldest messages that retention has not passed yet.
fn oldest(
    tables: &dyn Tables,
    thread: ThreadId,
    head: &HeadRow,
    limit: usize,
) -> Result<Vec<(MessageKey, MessageMeta)>, TableError> {
    let mut found = Vec::new();
    let first = rows::get(tables, &ThreadRetentionKey { thread })?.unwrap_or_default().erased_to.next();
    let last = head.last.as_ref().map_or(Seq(0), |last| last.seq);
    if first <= last {
        let range = message::messages(thread, SeqRange { first, last });
        rows::scan::<MessageKey>(&Outlines(tables), &range, Direction::Forward, |key, row| {
            found.push((key, message::meta_of(row)?));
            Ok(if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
        })?;
    }
    Ok(found)
}

/// The due time for a job that follows the one at `previous`. The times differ, because they identify the jobs.
pub(crate) fn next_run(previous: Millis, due: Millis) -> Millis {
    if due == previous { after(due, 1) } else { due }
}

fn schedule_thread(step: &mut Step<'_>, thread: ThreadId, due: Millis, command: CommandId) -> Result<(), Stop> {
    let key = ThreadRetentionKey { thread };
    let mut row = step.get(&key)?.unwrap_or_default();
    row.run = next_run(row.run, due);
    step.put(&key, &row);
    let payload = RetentionRun { due: row.run, from: SweepCursor::default() }.to_wire().into();
    jobs::add(step, NewJob { kind: THREAD_RETENTION, subject: thread.into(), due: row.run, payload }, command)
}

fn schedule_cluster(
    step: &mut Step<'_>,
    row: &ClusterRetentionRow,
    (due, from): (Millis, SweepCursor),
    command: CommandId,
) -> Result<(), Stop> {
    let due = next_run(row.run, due);
    step.put(&ClusterRetentionKey, &ClusterRetentionRow { run: due, ..row.clone() });
    if row.max_age_s.is_none() {
        return Ok(());
    }
    let (subject, payload) = (JobSubject::Webhooks(WebhooksSubject {}), RetentionRun { due, from }.to_wire().into());
    jobs::add(step, NewJob { kind: CLUSTER_RETENTION, subject, due, payload }, command)
}

fn own_max_age(step: &Step<'_>, thread: ThreadId) -> Result<Option<u32>, Stop> {
    Ok(thread_policy::of(&step.rows, thread, &step.head(thread)?)?.and_then(|policy| policy.max_age_s))
}

fn set_own_max_age(
    step: &mut Step<'_>,
    thread: ThreadId,
    by: &UserId,
    max_age: MaxAge,
    command: CommandId,
) -> Result<(), Stop> {
    if thread_policy::change(step, thread, by, PolicyUpdate::MaxAge(max_age))? && max_age.seconds.is_some() {
        schedule_thread(step, thread, step.now, command)?;
    }
    Ok(())
}

/// Keeps a thread's admins from changing a maximum age that a server admin has set.
fn update_lock(step: &mut Step<'_>, thread: ThreadId, as_server_admin: bool) -> Result<(), Stop> {
    if !step.has(Feature::ChannelAuthority) {
        return Ok(());
    }
    if retention_delay::of_thread(&step.rows, thread)?.is_locked && !as_server_admin {
        let detail = "a server admin set this maximum age; it can be changed only under /v1/admin/retention/threads";
        return refuse(ErrorCode::Forbidden, detail);
    }
    let key = ThreadRetentionKey { thread };
    let mut row = step.get(&key)?.unwrap_or_default();
    if row.is_imposed != as_server_admin {
        row.is_imposed = as_server_admin;
        step.put(&key, &row);
    }
    Ok(())
}

impl Rule for SetThreadMaxAge {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let Self { thread, ref actor, max_age, as_server_admin, .. } = *self;
        check_max_age(max_age)?;
        if !as_server_admin {
            group_admin::require_admin(step, thread, actor)?;
        }
        update_lock(step, thread, as_server_admin)?;
        if !retention_delay::defer_in_thread(step, self, command.id)? {
            set_own_max_age(step, thread, actor, max_age, command.id)?;
        }
        Ok(Outcome::done(None))
    }
}

impl Rule for EraseOldMessages {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        confirmation::require_confirmed(step)?;
        let (thread, now) = (self.thread, step.now);
        if let Some((by, max_age)) = retention_delay::take_due_in_thread(step, thread, self.run)? {
            set_own_max_age(step, thread, &by, max_age, command.id)?;
        }
        let own = own_max_age(step, thread)?;
        let mut more = false;
        let max_age_s = own.into_iter().chain(self.cluster_max_age_s).min();
        if let (Some(max_age_s), false) = (max_age_s, user_holds::may_be_held(step, thread)?) {
            let head = step.head(thread)?;
            let mut messages = oldest(&step.rows, thread, &head, BATCH_MAX + 1)?;
            // The erasure of a deleted thread uses the same cursor, and must visit every message itself.
            let is_paused = head.deletion.as_ref().is_some_and(|deletion| deletion.blanked_to.is_some());
            let due = messages.iter().take_while(|(_, meta)| !is_paused && due_at(meta, max_age_s) <= now).count();
            more = due > BATCH_MAX;
            let kept = messages.split_off(due.min(BATCH_MAX));
            let mut next_batch = now;
            match crate::cold::paced(step, thread, command.id, |step| erase(step, &messages, Some(max_age_s))) {
                // A refusal would make the thread's job back off.
                Err(Stop::Refused(refusal)) if refusal.code == ErrorCode::RateLimited && self.run.is_some() => {
                    (more, next_batch) = (true, after(now, 1_000));
                }
                erased => erased?,
            }
            let current = step.get(&ThreadRetentionKey { thread })?.map(|row| row.run);
            if let Some(own) = own.filter(|_| self.run.is_some() && self.run == current) {
                let first = kept.first().map_or(after(now, u64::from(own) * 1_000), |(_, meta)| due_at(meta, own));
                let due =
                    if more { next_batch } else { first.clamp(after(now, interval_ms(own)), after(now, WAIT_MAX_MS)) };
                schedule_thread(step, thread, due, command.id)?;
            }
        }
        let body = ReplyBody::RetentionProgress(RetentionProgress { more });
        Ok(Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None })
    }
}

/// Makes [`erase_oldest`] start again at a thread's first message.
pub(crate) fn rewind(step: &mut Step<'_>, thread: ThreadId) -> Result<(), TableError> {
    let key = ThreadRetentionKey { thread };
    if let Some(mut row) = step.get(&key)? {
        row.erased_to = Seq(0);
        step.put(&key, &row);
    }
    Ok(())
}

/// Erases a batch of a thread's oldest messages, whatever their age, and returns their keys.
pub(crate) fn erase_oldest(step: &mut Step<'_>, thread: ThreadId, command: CommandId) -> Result<Vec<MessageKey>, Stop> {
    let messages = oldest(&step.rows, thread, &step.head(thread)?, BATCH_MAX)?;
    if !messages.is_empty() {
        crate::cold::paced(step, thread, command, |step| erase(step, &messages, None))?;
    }
    Ok(messages.into_iter().map(|(key, _)| key).collect())
}

fn erase(step: &mut Step<'_>, messages: &[(MessageKey, MessageMeta)], max_age_s: Option<u32>) -> Result<(), Stop> {
    for (key, meta) in messages.iter().filter(|(_, meta)| !meta.deleted) {
        let mut row = rows::expect(&step.rows, key)?;
        // A control message for a device list may carry the key of later messages, which an offline device has yet to receive.
        let needed_until = max_age_s.map_or(Millis(0), |age_s| after(due_at(meta, age_s), KEY_MESSAGE_GRACE_MS));
        let may_carry_key = meta.control && row.ciphertext.is_some() && row.expires_at.is_none();
        if may_carry_key && step.now < needed_until && step.has(Feature::KeyDelivery) {
            row.expires_at = Some(needed_until);
            disappear::schedule(step, *key, &row);
            step.put(key, &row);
        } else {
            changes::take_away(step, *key, row, DeletionReason::Expired)?;
        }
    }
    if let Some((MessageKey { thread, seq }, _)) = messages.last() {
        let key = ThreadRetentionKey { thread: *thread };
        let mut progress = step.get(&key)?.unwrap_or_default();
        progress.erased_to = *seq;
        step.put(&key, &progress);
    }
    Ok(())
}

impl Rule for SetClusterMaxAge {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        check_max_age(self.max_age)?;
        if retention_delay::defer_in_cluster(step, self, command.id)? {
            return Ok(Outcome::done(None));
        }
        let mut row = step.get(&ClusterRetentionKey)?.unwrap_or_default();
        row.max_age_s = self.max_age.seconds;
        schedule_cluster(step, &row, (step.now, SweepCursor::default()), command.id)?;
        Ok(Outcome::done(None))
    }
}

impl Rule for ContinueRetention {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let mut row = step.get(&ClusterRetentionKey)?.unwrap_or_default();
        if let Some(pending) = row.pending.take_if(|pending| retention_delay::is_due(pending, step.now, Some(self.run)))
        {
            row.max_age_s = Some(pending.seconds);
            schedule_cluster(step, &row, (step.now, SweepCursor::default()), command.id)?;
        } else if let Some(max_age_s) = row.max_age_s.filter(|_| row.run == self.run) {
            let wait = if self.from.is_some() { 0 } else { interval_ms(max_age_s) };
            schedule_cluster(step, &row, (after(step.now, wait), self.from.unwrap_or_default()), command.id)?;
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for ClusterMaxAgeQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<MaxAge, Stop> {
        Ok(MaxAge { seconds: rows::get(tables, &ClusterRetentionKey)?.and_then(|row| row.max_age_s) })
    }
}

fn examined_heads(tables: &dyn Tables, query: &OverdueThreadsQuery) -> Result<Vec<(ThreadId, HeadRow)>, TableError> {
    if let Some(tenant) = &query.tenant {
        let from = query.after.map_or(Bound::Unbounded, Bound::Excluded);
        let threads = tenants::max_age::threads(tables, tenant, from, EXAMINED_MAX)?.into_iter();
        return threads.map(|thread| rows::expect(tables, &HeadKey { thread }).map(|head| (thread, head))).collect();
    }
    let mut range = KeyWriter::of::<HeadKey>().range();
    if let Some(thread) = query.after {
        range = range.after(&HeadKey { thread });
    }
    let heads = rows::collect::<HeadKey>(tables, &range, Direction::Forward, EXAMINED_MAX)?;
    Ok(heads.into_iter().map(|(key, head)| (key.thread, head)).collect())
}

impl Lookup for OverdueThreadsQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<OverdueThreads, Stop> {
        let heads = examined_heads(tables, self)?;
        let mut threads = Vec::new();
        for (thread, head) in &heads {
            let is_due = oldest(tables, *thread, head, 1)?.iter().any(|(_, meta)| due_at(meta, self.max_age_s) <= now);
            if is_due && !thread_policy::is_held(tables, *thread)? {
                threads.push(*thread);
            }
        }
        let next = heads.last().filter(|_| heads.len() == EXAMINED_MAX).map(|(thread, _)| *thread);
        Ok(OverdueThreads { threads, next })
    }
}

/// Schedules the erasure that a hold has postponed.
pub(crate) fn resume(step: &mut Step<'_>, thread: ThreadId, command: CommandId) -> Result<(), Stop> {
    preserved::schedule_erasure(step, thread, command)?;
    // The thread's job added no successor during the hold.
    if own_max_age(step, thread)?.is_some() {
        schedule_thread(step, thread, step.now, command)?;
    }
    Ok(())
}

impl Rule for SetLegalHold {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let thread = self.thread;
        // An erased thread has nothing to preserve, and its id can be used again.
        if step.head(thread)?.deletion.is_some_and(|deletion| deletion.is_erased) {
            return refuse(ErrorCode::NotFound, "there is no such thread");
        }
        if self.reason.as_ref().is_some_and(|reason| reason.len() > HOLD_REASON_MAX) {
            return refuse_field("reason", "is too long");
        }
        let key = LegalHoldKey { thread };
        match (step.get(&key)?, self.held) {
            (before, true) => {
                let (by, at) = before.map_or_else(|| (self.actor.clone(), step.now), |hold| (hold.by, hold.at));
                step.put(&key, &LegalHold { by, at, reason: self.reason.clone() });
            }
            (Some(_), false) => {
                step.delete(&key);
                resume(step, thread, command.id)?;
            }
            (None, false) => {}
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for LegalHoldsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<LegalHolds, Stop> {
        let mut range = KeyWriter::of::<LegalHoldKey>().range();
        if let Some(thread) = self.after {
            range = range.after(&LegalHoldKey { thread });
        }
        let limit = self.limit.min(PAGE_MAX + 1) as usize;
        let (mut answer, mut examined) = (LegalHolds { threads: Vec::new(), stopped_at: None }, 0);
        rows::scan::<LegalHoldKey>(tables, &range, Direction::Forward, |LegalHoldKey { thread }, row| {
            if answer.threads.len() == limit {
                return Ok(ControlFlow::Break(()));
            }
            let hold = rows::decode::<LegalHoldKey>(Bytes::copy_from_slice(row))?;
            // Only a caller in the thread's tenant can have placed the hold.
            if self.viewer.as_ref().is_none_or(|viewer| viewer.shares_tenant(&hold.by)) {
                let title = rows::expect(tables, &ThreadKey { thread })?.title;
                answer.threads.push(HeldThread { thread, title, hold });
            }
            examined += 1;
            if examined == HOLDS_EXAMINED_MAX {
                answer.stopped_at = Some(thread);
                return Ok(ControlFlow::Break(()));
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(answer)
    }
}
