//! Jobs of background tasks.
//!
//! Owns: how often and for how long a task's jobs are attempted, and when a task is given up.
//! Must not know: what a task does; see [`messenger_service::tasks`].
//! Invariants: a task fails before its job is dead, so that its creator sees an error instead of a task that never ends.

use messenger_base::config::AccountsConfig;
use messenger_base::rpc::cross::RouterCross;
use messenger_identity::accounts::flows::batch;
use messenger_identity::accounts::{Accounts, Providers};
use messenger_identity::notifications::account_mail::Mails;
use messenger_outbound::webhooks::{CALLBACK_POLICY, WebhookSender};
use messenger_proto::error::ErrorCode;
use messenger_proto::export::TaskId;
use messenger_proto::ids::UserId;
use messenger_proto::job::JobSubject;
use messenger_proto::task::{
    COMPLIANCE_EXPORT, EXPIRE_TASK, TASK_CALLBACK, TENANT_EXPORT, THREAD_EXPORT, TaskRef, USER_BATCH,
};
use messenger_proto::tenant_usage::TENANT_ERASURE;
use messenger_proto::wire::Wire;
use messenger_raft::background::WorkKind;
use messenger_raft::group::jobs::kinds::{Failure, Kinds, Policy, Task};
use messenger_router::Router;
use messenger_service::access::revocations::Revocations;
use messenger_service::cluster::bulk::BulkWork;
use messenger_service::moderation::compliance::plan;
use messenger_service::tasks::{self, Halt, Run};
use messenger_service::tenants::erasure;
use messenger_service::threads::thread_exports;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

const STARTING: &str = "the node is starting";
/// The number of failed runs after which a task fails: about three hours of errors.
const RUNS_MAX: u32 = 250;

/// The policy of a job that executes a task. A run that reaches the deadline is resumed from its checkpoint.
pub(crate) const POLICY: Policy = Policy {
    concurrency: 4,
    deadline: Duration::from_hours(6),
    attempts: 10_000,
    pause: Duration::from_secs(1),
    pause_max: Duration::from_mins(1),
};

/// Adds the kinds that all tasks share, and those of thread exports, user batches and compliance exports.
pub(crate) fn register(kinds: Kinds, mails: &Mails, sender: WebhookSender) -> Kinds {
    let [export, import] = [WorkKind::Export, WorkKind::Import].map(|kind| BulkWork::new(kinds.background(), kind));
    kinds
        .with(
            THREAD_EXPORT,
            POLICY,
            super::bulk(&mails.cross, &export, |cross, work, job| {
                run(cross, job, |run| thread_exports::count(run, work))
            }),
        )
        .with(
            TENANT_EXPORT,
            POLICY,
            super::bulk(&mails.cross, &export, |cross, work, job| {
                run(cross, job, |run| Box::pin(messenger_service::tenants::exports::count(run, work)))
            }),
        )
        .with(USER_BATCH, POLICY, {
            let mails = mails.clone();
            move |job| {
                let (accounts, work) = (accounts(&mails), import.clone());
                run(Arc::clone(&mails.cross), job, |run| async move { batch::run_task(run, accounts?, work).await })
            }
        })
        .with(
            COMPLIANCE_EXPORT,
            POLICY,
            super::bulk(&mails.cross, &export, |cross, work, job| {
                run(cross, job, |run| Box::pin(plan::run_task(run, work)))
            }),
        )
        .with(TASK_CALLBACK, CALLBACK_POLICY, {
            let mails = mails.clone();
            move |job| send_callback(mails.clone(), sender.clone(), job)
        })
        .with(EXPIRE_TASK, POLICY, {
            let cross = Arc::clone(&mails.cross);
            move |job| expire(Arc::clone(&cross), job)
        })
}

/// It is set when the node starts to serve, which is after its groups have started.
pub(crate) type RevocationsSlot = Arc<OnceLock<Revocations>>;

/// Adds the kind that erases a tenant.
pub(crate) fn register_erasure(kinds: Kinds, cross: &Arc<RouterCross>, slot: &RevocationsSlot) -> Kinds {
    let work = BulkWork::new(kinds.background(), WorkKind::Erasure);
    // The slot leads back to the host that owns the kinds. A strong reference would keep a stopped node's store open.
    let (cross, slot) = (Arc::clone(cross), Arc::downgrade(slot));
    kinds.with(TENANT_ERASURE, POLICY, move |job| {
        let (revocations, work) = (slot.upgrade().and_then(|slot| slot.get().cloned()), work.clone());
        run(Arc::clone(&cross), job, |run| async move {
            let revocations = revocations.ok_or_else(|| Halt::Retry(STARTING.to_owned()))?;
            Box::pin(erasure::run_task(run, work, revocations)).await
        })
    })
}

/// The account service for a job. It has no providers and default settings, which creating an account does not use.
pub(crate) fn accounts(mails: &Mails) -> Result<Accounts, Halt> {
    let record = mails.record.get().ok_or_else(|| Halt::Retry(STARTING.to_owned()))?.clone();
    let clock = mails.clock.clone();
    let clock = Arc::new(move || clock.agreed());
    Ok(Accounts::new(AccountsConfig::default(), record, clock, mails.mailer.clone(), Providers::default()))
}

fn open(cross: &RouterCross, job: &Task) -> Result<(Arc<Router>, (UserId, TaskId)), Failure> {
    let JobSubject::User(subject) = &job.subject else { return Err(Failure::for_good("the task's job has no user")) };
    let TaskRef { id } = TaskRef::decode_from(job.payload.clone()).map_err(Failure::for_good)?;
    Ok((cross.router().ok_or_else(|| Failure::new(STARTING))?, (subject.user.clone(), id)))
}

/// Runs the job of a task. `work` returns the task's result as a JSON object.
pub(crate) async fn run<F: Future<Output = Result<String, Halt>>>(
    cross: Arc<RouterCross>,
    job: Task,
    work: impl FnOnce(Run) -> F,
) -> Result<(), Failure> {
    let (router, task) = open(&cross, &job)?;
    if job.failures < RUNS_MAX {
        return tasks::execute(&router, task, work).await.map_err(Failure::new);
    }
    let failure = Halt::failed(ErrorCode::Unavailable, "The task was interrupted by errors too many times.");
    tasks::execute(&router, task, |_| std::future::ready(Err(failure))).await.map_err(Failure::new)
}

async fn send_callback(mails: Mails, sender: WebhookSender, job: Task) -> Result<(), Failure> {
    let (router, task) = open(&mails.cross, &job)?;
    tasks::send_callback(&router, &sender, task, (job.failures, mails.clock.agreed())).await
}

async fn expire(cross: Arc<RouterCross>, job: Task) -> Result<(), Failure> {
    let (router, task) = open(&cross, &job)?;
    tasks::expire(&router, task).await.map_err(Failure::new)
}
