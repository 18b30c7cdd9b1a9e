//! Kinds of jobs: what running one does, how many at once, for how long, and how often again.
//!
//! Owns: the table of the kinds that this node runs, and how long to wait after a failure.
//! Must not know: rows, shards, who leads.
//! Invariants: a kind is there once; the pause before another run grows up to its bound, and is at least half of its step.

use super::courier::Courier;
use crate::background::Background;
use crate::cold::BlockCache;
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use messenger_proto::job::{JOB_ERROR_MAX, JobId, JobKind, JobSubject};
use messenger_proto::rpc::Backoff;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;

/// How jobs of a kind are run.
#[derive(Debug, Clone, Copy)]
pub struct Policy {
    /// Jobs of a shard that run at once at most.
    pub concurrency: usize,
    /// A run that takes longer is ended, and has failed.
    pub deadline: Duration,
    /// Runs before a job that always fails is dead.
    pub attempts: u32,
    /// Before the second run; doubles with each one that follows.
    pub pause: Duration,
    /// The longest pause.
    pub pause_max: Duration,
}

impl Default for Policy {
    /// For calls to other services: ten tries within about four hours.
    fn default() -> Self {
        Self {
            concurrency: 8,
            deadline: Duration::from_secs(30),
            attempts: 10,
            pause: Duration::from_secs(30),
            pause_max: Duration::from_hours(1),
        }
    }
}

/// A job that runs. It may have run before, also to the end: what it does has to bear that.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Task {
    /// The same in every run.
    pub id: JobId,
    /// Whose work it is.
    pub subject: JobSubject,
    /// What was left for it.
    pub payload: Bytes,
    /// How often it failed before.
    pub failures: u32,
}

/// Why a run failed, and whether to try again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    why: String,
    again: Again,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Again {
    AfterPause,
    NotBefore(Duration),
    Never,
}

impl Failure {
    /// The job runs again after its kind's pause, unless it has used up its runs.
    #[must_use]
    pub fn new(why: impl fmt::Display) -> Self {
        Self { why: why.to_string(), again: Again::AfterPause }
    }

    /// The same, but not before a time that whoever refused it asked for.
    #[must_use]
    pub fn not_before(why: impl fmt::Display, wait: Duration) -> Self {
        Self { why: why.to_string(), again: Again::NotBefore(wait) }
    }

    /// Another run would fail as well: the job is dead.
    #[must_use]
    pub fn for_good(why: impl fmt::Display) -> Self {
        Self { why: why.to_string(), again: Again::Never }
    }

    /// The reason as it is kept, and how long to wait before the next run; `None` if there is none.
    pub(super) fn judge(self, policy: &Policy, failures: u32, chance: f64) -> (String, Option<Duration>) {
        let Self { mut why, again } = self;
        why.truncate(why.floor_char_boundary(JOB_ERROR_MAX));
        let nth = failures.saturating_add(1);
        let pause = Backoff { min: policy.pause, max: policy.pause_max }.nth(failures, chance);
        let pause = match again {
            _ if nth >= policy.attempts => None,
            Again::AfterPause => Some(pause),
            Again::NotBefore(wait) => Some(wait.max(pause)),
            Again::Never => None,
        };
        (why, pause)
    }
}

type Runner = Arc<dyn Fn(Task) -> BoxFuture<'static, Result<(), Failure>> + Send + Sync>;

/// A kind that this node runs.
#[derive(Clone)]
pub(super) struct Kind {
    pub(super) name: JobKind,
    pub(super) policy: Policy,
    pub(super) run: Runner,
}

/// The kinds that this node runs; cheap to clone. Jobs of others wait for a leader that knows them.
#[derive(Clone)]
pub struct Kinds {
    /// Where they run: not on the threads of consensus.
    pub(super) runtime: Handle,
    by_name: Arc<BTreeMap<JobKind, Kind>>,
    pub(super) courier: Option<Arc<dyn Courier>>,
    background: Background,
    pub(crate) blocks: BlockCache,
}

impl Kinds {
    /// No kinds yet; those that are added run on `runtime`.
    #[must_use]
    pub fn new(runtime: Handle) -> Self {
        Self {
            runtime,
            by_name: Arc::default(),
            courier: None,
            background: Background::default(),
            blocks: BlockCache::default(),
        }
    }

    /// Sets the node's admission control. Call it before adding a kind that uses [`Self::background`].
    #[must_use]
    pub fn with_background(self, background: Background) -> Self {
        Self { background, ..self }
    }

    /// The node's admission control for background work.
    #[must_use]
    pub fn background(&self) -> &Background {
        &self.background
    }

    /// The runtime on which jobs run.
    #[must_use]
    pub fn runtime(&self) -> &Handle {
        &self.runtime
    }

    /// Sets the node's access to offloaded blocks, which its replicas share with its jobs.
    #[must_use]
    pub fn with_blocks(self, blocks: BlockCache) -> Self {
        Self { blocks, ..self }
    }

    /// Sets the sender of webhook deliveries.
    #[must_use]
    pub fn with_courier(self, courier: Arc<dyn Courier>) -> Self {
        Self { courier: Some(courier), ..self }
    }

    /// Adds a kind.
    ///
    /// # Panics
    /// When it is there already: two features gave theirs the same name.
    #[must_use]
    pub fn with<R, F>(mut self, name: JobKind, policy: Policy, run: R) -> Self
    where
        R: Fn(Task) -> F + Send + Sync + 'static,
        F: Future<Output = Result<(), Failure>> + Send + 'static,
    {
        let kind = Kind { name: name.clone(), policy, run: Arc::new(move |task| run(task).boxed()) };
        let former = Arc::make_mut(&mut self.by_name).insert(name, kind);
        assert!(former.is_none(), "two kinds of jobs have the same name");
        self
    }

    /// Their names.
    pub fn names(&self) -> impl Iterator<Item = &JobKind> {
        self.by_name.keys()
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Kind> {
        self.by_name.values()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const POLICY: Policy = Policy {
        concurrency: 1,
        deadline: Duration::from_secs(1),
        attempts: 4,
        pause: Duration::from_millis(100),
        pause_max: Duration::from_secs(1),
    };

    #[test]
    fn a_job_dies_after_its_last_run_or_when_no_other_helps() {
        let judge = |failure: Failure, failures| failure.judge(&POLICY, failures, 1.0);
        assert_eq!(judge(Failure::new("x"), 0), ("x".into(), Some(Duration::from_millis(100))));
        assert_eq!(judge(Failure::new("x"), 2), ("x".into(), Some(Duration::from_millis(400))));
        assert_eq!(judge(Failure::new("x"), 3), ("x".into(), None));
        let wait = Duration::from_mins(1);
        assert_eq!(judge(Failure::not_before("x", wait), 0).1, Some(wait));
        assert_eq!(judge(Failure::not_before("x", Duration::ZERO), 0).1, Some(POLICY.pause), "no sooner than others");
        assert_eq!(judge(Failure::not_before("x", wait), 3).1, None);
        assert_eq!(judge(Failure::for_good("x"), 0).1, None);
        let long = judge(Failure::new("é".repeat(JOB_ERROR_MAX)), 0).0;
        assert_eq!(long.len(), JOB_ERROR_MAX);
    }

    #[tokio::test]
    #[should_panic(expected = "the same name")]
    async fn two_kinds_of_one_name_are_a_mistake() {
        let kinds = Kinds::new(Handle::current());
        let add = |kinds: Kinds| kinds.with(JobKind::of("mail"), POLICY, |_| async { Ok(()) });
        let _ = add(add(kinds));
    }
}
