//! Jobs: work that the leader of a shard runs later, and again until it succeeds.
//!
//! Owns: what a job is, the commands and questions about jobs, and how many there may be.
//! Must not know: which kinds there are, or what running one does.
//! Invariants: a kind is a name and nothing else, so that nodes which do not know it yet still store, replicate and show its
//! jobs.

use crate::asset::AssetId;
use crate::ids::{InvalidId, MessageId, Millis, ThreadId, UserId, ulid_id};
use crate::slot::Slot;
use crate::wire::{Field, WireError, read_delimited, write_delimited};
use bytes::Bytes;
use prost::encoding::WireType;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

/// Bytes of a kind's name at most.
pub const JOB_KIND_MAX: usize = 32;
/// Bytes of a job's payload at most. It names what the work is about; what that says now is read when the job runs.
pub const JOB_PAYLOAD_MAX: usize = 4 * 1024;
/// Jobs of one kind that wait for one subject at most.
pub const SUBJECT_JOBS_MAX: u32 = 1_000;
/// Dead jobs of one kind that a shard keeps; of more, the newest.
pub const DEAD_JOBS_MAX: u32 = 1_000;
/// Bytes of a job's last error that are kept.
pub const JOB_ERROR_MAX: usize = 512;
/// Jobs of one kind and shard that are counted at most.
pub const JOBS_COUNTED: usize = 1_000;
/// Dead jobs that one question to a shard is answered with at most.
pub const DEAD_JOBS_PAGE_MAX: u32 = 200;

/// A job's ULID, laid out as a [`MessageId`], so that it names the slot of its subject.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct JobId(pub u128);

impl JobId {
    /// When the job was added.
    #[must_use]
    pub fn added_at(self) -> Millis {
        MessageId(self.0).created_at()
    }

    /// The key slot of the job's subject.
    #[must_use]
    pub fn slot(self) -> Slot {
        MessageId(self.0).slot()
    }
}

ulid_id!(JobId, "job id");

/// What kind of work a job is: 1 to 32 of `a-z 0-9 _`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct JobKind(Cow<'static, str>);

const fn is_kind(name: &str) -> bool {
    let bytes = name.as_bytes();
    let mut at = 0;
    while at < bytes.len() {
        if !matches!(bytes[at], b'a'..=b'z' | b'0'..=b'9' | b'_') {
            return false;
        }
        at += 1;
    }
    !bytes.is_empty() && bytes.len() <= JOB_KIND_MAX
}

impl JobKind {
    /// A kind that the program knows by name.
    ///
    /// # Panics
    /// When it is no name of a kind: at compile time, where it is a constant.
    #[must_use]
    pub const fn of(name: &'static str) -> Self {
        assert!(is_kind(name), "a kind is 1 to 32 of a-z 0-9 _");
        Self(Cow::Borrowed(name))
    }

    /// Its name.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for JobKind {
    type Err = InvalidId;
    fn from_str(text: &str) -> Result<Self, InvalidId> {
        if is_kind(text) { Ok(Self(Cow::Owned(text.to_owned()))) } else { Err(InvalidId("job kind")) }
    }
}

impl fmt::Display for JobKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for JobKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Field for JobKind {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        write_delimited(tag, buf, |buf| buf.extend_from_slice(self.0.as_bytes()));
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let bytes = read_delimited(wire_type, buf)?;
        let text = std::str::from_utf8(&bytes).map_err(|_| WireError::Invalid("job kind"))?;
        *slot = Some(text.parse().map_err(|_| WireError::Invalid("job kind"))?);
        Ok(())
    }
    fn missing() -> Option<Self> {
        None
    }
}

crate::wire_enum! {
    /// Whose work it is: the job lives in the shard that owns the subject.
    #[derive(PartialOrd, Ord)]
    pub enum JobSubject {
        1 => Thread(ThreadSubject),
        2 => User(UserSubject),
        3 => Asset(AssetSubject),
        4 => Webhooks(WebhooksSubject),
    }
}

crate::wire_struct! {
    /// The registry of webhooks.
    #[derive(PartialOrd, Ord)]
    pub struct WebhooksSubject {}
}

crate::wire_struct! {
    /// A thread.
    #[derive(PartialOrd, Ord)]
    pub struct ThreadSubject { 1 => thread: ThreadId }
}

crate::wire_struct! {
    /// A user.
    #[derive(PartialOrd, Ord)]
    pub struct UserSubject { 1 => user: UserId }
}

crate::wire_struct! {
    /// An asset.
    #[derive(PartialOrd, Ord)]
    pub struct AssetSubject { 1 => asset: AssetId }
}

impl From<AssetId> for JobSubject {
    fn from(asset: AssetId) -> Self {
        Self::Asset(AssetSubject { asset })
    }
}

impl From<ThreadId> for JobSubject {
    fn from(thread: ThreadId) -> Self {
        Self::Thread(ThreadSubject { thread })
    }
}

impl From<UserId> for JobSubject {
    fn from(user: UserId) -> Self {
        Self::User(UserSubject { user })
    }
}

impl JobSubject {
    /// The slot of the subject's data.
    #[must_use]
    pub fn slot(&self) -> Slot {
        match self {
            Self::Thread(subject) => Slot::of_thread(subject.thread),
            Self::User(subject) => Slot::of_user(&subject.user),
            Self::Asset(subject) => subject.asset.slot(),
            Self::Webhooks(_) => crate::webhook::registry_slot(),
        }
    }
}

crate::wire_struct! {
    /// Enqueues a job in the shard that owns its subject.
    pub struct NewJob {
        1 => kind: JobKind,
        2 => subject: JobSubject,
        /// Not before this time, by the shard's clock.
        3 => due: Millis,
        /// At most [`JOB_PAYLOAD_MAX`] bytes.
        4 => payload: Bytes,
    }
}

crate::wire_struct! {
    /// A job as its shard keeps it.
    pub struct Job {
        1 => subject: JobSubject,
        2 => payload: Bytes,
        /// How often it was run in vain.
        3 => failures: u32,
        /// Why the last run failed.
        4 => error: Option<String>,
    }
}

crate::wire_struct! {
    /// A job's place among those that wait; it changes with every run that fails.
    #[derive(PartialOrd, Ord, Hash)]
    pub struct JobPlace { 1 => kind: JobKind, 2 => due: Millis, 3 => id: JobId }
}

crate::wire_struct! {
    /// A job that no longer runs by itself.
    #[derive(PartialOrd, Ord)]
    pub struct DeadJob { 1 => kind: JobKind, 2 => id: JobId }
}

crate::wire_struct! {
    /// Has a dead job run again, as if it were new.
    pub struct RetryJob { 1 => id: JobId }
}

crate::wire_struct! {
    /// Forgets a dead job.
    pub struct DropJob { 1 => id: JobId }
}

crate::wire_struct! {
    /// What came of a run; ignored unless the job is still in its place.
    pub struct SettleJob { 1 => place: JobPlace, 2 => outcome: JobOutcome }
}

crate::wire_enum! {
    /// What came of a run.
    pub enum JobOutcome {
        /// It is done, and forgotten.
        1 => Done(JobDone),
        /// It failed, and runs again.
        2 => Again(JobAgain),
        /// It failed for good: operators decide.
        3 => Dead(JobDead),
    }
}

crate::wire_struct! {
    /// See [`JobOutcome::Done`].
    pub struct JobDone {}
}

crate::wire_struct! {
    /// See [`JobOutcome::Again`].
    pub struct JobAgain { 1 => due: Millis, 2 => error: String }
}

crate::wire_struct! {
    /// See [`JobOutcome::Dead`].
    pub struct JobDead { 1 => error: String }
}

crate::wire_struct! {
    /// How many there are of each kind. Answer: [`JobCountsAnswer`].
    pub struct JobCountsQuery {}
}

crate::wire_struct! {
    /// Dead jobs, by kind and then in the order in which they were added. Answer: [`JobAnswer::Dead`].
    pub struct DeadJobsQuery {
        /// Exclusive.
        1 => after: Option<DeadJob>,
        /// `None` for all.
        2 => kind: Option<JobKind>,
        /// Up to [`DEAD_JOBS_PAGE_MAX`].
        3 => limit: u32,
    }
}

crate::wire_struct! {
    /// In order of kind; none of a kind that has no jobs.
    pub struct JobCountsAnswer { 1 => kinds: Vec<JobCounts> }
}

crate::wire_struct! {
    /// How many jobs of a kind there are. Of those that wait, the first [`JOBS_COUNTED`] are counted.
    pub struct JobCounts {
        1 => kind: JobKind,
        /// They wait for their time, or run.
        2 => waiting: u64,
        /// Those of them whose time has come.
        3 => due: u64,
        4 => dead: u64,
        /// When the first of those that wait was or is due.
        5 => oldest: Option<Millis>,
    }
}

impl JobCounts {
    /// Counts of several shards, added up by kind.
    #[must_use]
    pub fn sum(all: impl IntoIterator<Item = Self>) -> Vec<Self> {
        let mut kinds: BTreeMap<JobKind, Self> = BTreeMap::new();
        for more in all {
            let Some(sum) = kinds.get_mut(&more.kind) else {
                kinds.insert(more.kind.clone(), more);
                continue;
            };
            sum.waiting += more.waiting;
            sum.due += more.due;
            sum.dead += more.dead;
            sum.oldest = sum.oldest.into_iter().chain(more.oldest).min();
        }
        kinds.into_values().collect()
    }
}

crate::wire_struct! {
    /// See [`DeadJobsQuery`].
    pub struct DeadJobsAnswer { 1 => jobs: Vec<KeptDeadJob> }
}

crate::wire_struct! {
    /// Requests a shard's first waiting jobs of a kind, even if they are postponed.
    pub struct WaitingJobsQuery {
        1 => kind: JobKind,
        /// At most [`DEAD_JOBS_PAGE_MAX`] are returned.
        2 => limit: u32,
    }
}

crate::wire_struct! {
    /// See [`WaitingJobsQuery`]. The jobs are in order of time.
    pub struct WaitingJobs { 1 => jobs: Vec<WaitingJob> }
}

crate::wire_struct! {
    /// A job and the time at which it is due.
    pub struct WaitingJob { 1 => due: Millis, 2 => job: Job }
}

crate::wire_struct! {
    /// A dead job, and what there is to know of it.
    pub struct KeptDeadJob { 1 => key: DeadJob, 2 => job: Job }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire;
    use proptest::prelude::*;

    fn subject() -> impl Strategy<Value = JobSubject> {
        prop_oneof![
            any::<[u8; 16]>().prop_map(|id| ThreadId(id).into()),
            "u[a-z]{1,8}".prop_map(|name| UserId::new(&name).unwrap().into()),
            any::<u128>().prop_map(|id| AssetId(id).into()),
        ]
    }

    fn outcome() -> impl Strategy<Value = JobOutcome> {
        prop_oneof![
            Just(JobOutcome::Done(JobDone {})),
            (any::<u64>(), ".{0,9}").prop_map(|(due, error)| JobOutcome::Again(JobAgain { due: Millis(due), error })),
            ".{0,9}".prop_map(|error| JobOutcome::Dead(JobDead { error })),
        ]
    }

    proptest! {
        #[test]
        fn commands_and_answers_come_back(
            kind in "[a-z0-9_]{1,32}", subject in subject(), outcome in outcome(), due: u64, id: u128, failures: u32,
            payload in prop::collection::vec(any::<u8>(), 0..20), error in prop::option::of(".{0,9}"),
        ) {
            let (kind, due, id): (JobKind, _, _) = (kind.parse().unwrap(), Millis(due), JobId(id));
            let payload = Bytes::from(payload);
            let add = NewJob { kind: kind.clone(), subject: subject.clone(), due, payload: payload.clone() };
            prop_assert_eq!(NewJob::from_wire(&add.to_wire()), Ok(add));
            let run = SettleJob { place: JobPlace { kind: kind.clone(), due, id }, outcome };
            prop_assert_eq!(SettleJob::from_wire(&run.to_wire()), Ok(run));
            let dead = DeadJob { kind, id };
            let job = Job { subject, payload, failures, error };
            let answer = DeadJobsAnswer { jobs: vec![KeptDeadJob { key: dead, job }] };
            prop_assert_eq!(DeadJobsAnswer::from_wire(&answer.to_wire()), Ok(answer));
        }

        #[test]
        fn bytes_that_are_none_are_refused_or_read(bytes in prop::collection::vec(any::<u8>(), 0..60)) {
            let _ = (NewJob::from_wire(&bytes), SettleJob::from_wire(&bytes), DeadJobsAnswer::from_wire(&bytes));
        }
    }

    #[test]
    fn a_kind_is_a_short_plain_name() {
        for bad in ["", "A", "a b", "a\0", "é", &"a".repeat(33)] {
            assert!(bad.parse::<JobKind>().is_err(), "{bad:?}");
        }
        assert_eq!("push_2".parse(), Ok(JobKind::of("push_2")));
    }

    #[test]
    fn counts_of_shards_are_added_up() {
        let of = |kind, due, oldest: Option<u64>| JobCounts {
            kind: JobKind::of(kind),
            waiting: 5,
            due,
            dead: 1,
            oldest: oldest.map(Millis),
        };
        let sum =
            JobCounts::sum([of("push", 1, Some(7)), of("mail", 0, None), of("push", 2, Some(3)), of("push", 0, None)]);
        assert_eq!(sum, [of("mail", 0, None), JobCounts { waiting: 15, dead: 3, ..of("push", 3, Some(3)) }]);
    }

    #[test]
    fn the_tags_of_a_row_are_pinned() {
        let subject = UserId::new("al").unwrap().into();
        let job = Job { subject, payload: Bytes::from_static(b"p"), failures: 2, error: Some("e".into()) };
        let bytes: [&[u8]; 4] =
            [&[0x0a, 6, 0x12, 4, 0x0a, 2, b'a', b'l'], &[0x12, 1, b'p'], &[0x18, 2], &[0x22, 3, 0x0a, 1, b'e']];
        assert_eq!(job.to_wire(), bytes.concat());
    }
}
