//! Background work of encryption: publishing keys, recovering unreadable messages, checking devices and groups, and updating the backup.
//!
//! Owns: when each job runs and is retried.
//! Must not know: what a key is.
//! Invariants: a job never runs twice at once, and a request during a run causes another. Resends are requested only after this
//! device's keys are published and the replay is complete.

use super::transport::Transport;
use super::{Activity, DeviceEvent, Error, ErrorKind, Event, Inner, Messenger, Result, Task, unblocked};
use crate::{Backoff, Call, Problem};
use http::Method;
use messenger_proto::ids::ThreadId;
use serde_json::Value;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// The minimum delay before a resend that could not be requested yet.
const REQUEST_PAUSE: Duration = Duration::from_secs(1);
/// The time between two updates of the backup.
const BACKUP_PAUSE: Duration = Duration::from_secs(5);
/// The number of signed groups that can wait for a check. Any other is checked by its next send.
const GROUPS_MAX: usize = 10_000;

#[derive(Clone, Copy)]
enum Job {
    Keys,
    Recovery,
    DeviceCheck,
    Membership,
    History,
}

#[derive(Clone, Copy, Default)]
struct JobStatus {
    is_due: bool,
    is_running: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Keys {
    /// No publication has ended in this run.
    #[default]
    Unknown,
    Failed,
    Published,
}

#[derive(Default)]
struct Status {
    jobs: [JobStatus; 5],
    /// The signed groups whose members have changed since their last check.
    groups: HashSet<ThreadId>,
    keys: Keys,
    is_started: bool,
    is_caught_up: bool,
    needs_prekeys: bool,
}

impl Status {
    fn request(&mut self, job: Job) {
        let is_allowed = match job {
            Job::Keys | Job::History => true,
            Job::Recovery => self.is_ready(),
            Job::DeviceCheck => self.keys == Keys::Published,
            Job::Membership => self.is_caught_up && !self.groups.is_empty(),
        };
        self.jobs[job as usize].is_due |= is_allowed && self.is_started;
    }

    fn is_ready(&self) -> bool {
        self.keys == Keys::Published && self.is_caught_up
    }

    fn is_idle(&self) -> bool {
        self.jobs.iter().all(|job| !job.is_due && !job.is_running)
    }
}

#[derive(Clone, Default)]
pub(super) struct Upkeep(watch::Sender<Status>);

impl Upkeep {
    fn request(&self, job: Job) {
        self.0.send_modify(|status| status.request(job));
    }

    pub(super) fn recover(&self) {
        self.request(Job::Recovery);
    }

    pub(super) fn reconcile(&self) {
        self.request(Job::History);
    }

    pub(super) fn check_keys(&self) {
        self.request(Job::Keys);
    }

    /// Schedules a check of a thread, if it is a signed group.
    pub(super) fn check_members(&self, thread: ThreadId) {
        self.0.send_modify(|status| {
            if thread.is_signed_group() && status.groups.len() < GROUPS_MAX {
                status.groups.insert(thread);
                status.request(Job::Membership);
            }
        });
    }

    pub(super) fn refill_keys(&self) {
        self.0.send_modify(|status| status.needs_prekeys = true);
        self.request(Job::Keys);
    }

    /// While the client was offline, the device may have been deleted or the cluster restored.
    pub(super) fn connected(&self, is_again: bool) {
        if is_again || self.0.borrow().keys == Keys::Failed {
            self.check_keys();
        }
    }

    pub(super) fn set_caught_up(&self, is_caught_up: bool) {
        self.0.send_modify(|status| {
            status.is_caught_up = is_caught_up;
            status.request(Job::Membership);
            status.request(Job::Recovery);
        });
    }

    async fn until(&self, condition: impl FnMut(&Status) -> bool) {
        // The sender is `self`, so the channel cannot close.
        let _ = self.0.subscribe().wait_for(condition).await;
    }

    /// Waits until the first publication has ended, successfully or not.
    pub(super) async fn keys_attempted(&self) {
        self.until(|status| status.keys != Keys::Unknown).await;
    }

    pub(super) async fn ready(&self) {
        self.until(Status::is_ready).await;
    }
}

impl Inner {
    /// Starts the jobs, unless they are started, and publishes this device's keys.
    pub(super) fn start_upkeep(self: &Arc<Self>) {
        let is_first = self.upkeep.0.send_if_modified(|status| {
            let is_first = !std::mem::replace(&mut status.is_started, true);
            status.jobs[Job::Keys as usize].is_due |= is_first;
            is_first
        });
        if is_first {
            for job in [Job::Keys, Job::Recovery, Job::DeviceCheck, Job::Membership, Job::History] {
                self.spawn(Arc::clone(self).run_job(job));
            }
        }
    }

    async fn run_job(self: Arc<Self>, job: Job) {
        let mut backoff = Backoff::new(self.options.timeouts.task_backoff(), 1);
        let mut again: Option<Duration> = None;
        loop {
            let due = || self.upkeep.until(|status| status.jobs[job as usize].is_due);
            if let Some(delay) = again
                && tokio::time::timeout(delay, due()).await.is_err()
            {
                self.upkeep.request(job);
            }
            due().await;
            self.upkeep
                .0
                .send_modify(|status| status.jobs[job as usize] = JobStatus { is_due: false, is_running: true });
            let (task, result) = match job {
                Job::Keys => (Task::Keys, self.publish().await),
                Job::Recovery => (Task::Recovery, self.recover().await),
                Job::DeviceCheck => (Task::DeviceCheck, self.check_devices().await),
                Job::Membership => (Task::Membership, self.check_groups().await),
                Job::History => (Task::History, Box::pin(self.reconcile()).await),
            };
            again = match result {
                Ok(again) => {
                    backoff.reset();
                    again
                }
                Err(error) if error.retryable() => Some(backoff.next_random().max(error.required_pause())),
                Err(error) => {
                    self.task_failed(task, error);
                    None
                }
            };
            if matches!(job, Job::Recovery) {
                self.report(Activity::RecoveryEnded);
            }
            self.upkeep.0.send_modify(|status| status.jobs[job as usize].is_running = false);
            if self.upkeep.0.borrow().is_idle() {
                self.report(Activity::Idle);
            }
        }
    }

    fn task_failed(&self, task: Task, error: Error) {
        // The connection reports a deleted device, and its own end.
        if !error.problem().is_some_and(Problem::is_deletion) && error.kind() != ErrorKind::Closed {
            self.events.emit(Event::Error { task, error });
        }
    }

    async fn publish(&self) -> Result<Option<Duration>> {
        let mut is_full = false;
        self.upkeep.0.send_modify(|status| {
            is_full = std::mem::take(&mut status.needs_prekeys) || status.keys != Keys::Published;
        });
        let result = if is_full { self.e2e.publish().await.map(|()| false) } else { self.e2e.publish_if_gone().await };
        if matches!(result, Ok(true)) {
            self.events.emit(Event::Devices(DeviceEvent::KeysReplaced));
        }
        self.upkeep.0.send_modify(|status| {
            status.keys = if result.is_ok() { Keys::Published } else { Keys::Failed };
            status.request(Job::Recovery);
            status.request(Job::DeviceCheck);
        });
        Ok(result.map(|_| None)?)
    }

    /// Returns when more resends can be requested.
    async fn recover(self: &Arc<Self>) -> Result<Option<Duration>> {
        // A message whose group key can be fetched needs no resend, so the keys come first.
        let fetched = self.e2e.fetch_keys().await;
        self.events.refresh()?;
        for (sender, arrival) in fetched? {
            self.take_arrival(sender, arrival)?;
        }
        // A device whose request is held may have been signed since. If this fails, the next send to its user checks again.
        let held = self.key_store.held_users()?;
        let _ = Box::pin(self.e2e.devices_of(&held)).await;
        let transport = Transport::new(self);
        self.e2e.with_caller(transport.clone()).recover(&transport).await?;
        Ok(self.key_store.next_request()?.map(|wait| wait.max(REQUEST_PAUSE)))
    }

    async fn is_unsigned(&self) -> Result<bool> {
        if self.key_store.has_account_key()? {
            return Ok(false);
        }
        let target = format!("/v1/users/me/devices/{}/prekeys", self.key_store.device());
        let answer = self.rest.call(Call::new(Method::GET, target)).await?;
        Ok(serde_json::from_slice::<Value>(&answer.body).is_ok_and(|stored| stored["has_attestation"] == true))
    }

    async fn check_devices(&self) -> Result<Option<Duration>> {
        let is_unsigned = self.is_unsigned().await?;
        let unverified = self.e2e.unverified_devices().await?;
        self.events.emit(Event::Devices(DeviceEvent::Checked { unverified, is_unsigned }));
        Ok(None)
    }

    /// Verifies joins before their links expire, and lets an admin's device sign what is due.
    async fn check_groups(&self) -> Result<Option<Duration>> {
        let (mut groups, mut result) = (HashSet::new(), Ok(None));
        self.upkeep.0.send_modify(|status| groups = std::mem::take(&mut status.groups));
        for thread in groups {
            let Err(error) = Box::pin(self.e2e.signed_members(thread, false)).await.map_err(Error::from) else {
                continue;
            };
            let has_left = matches!(error.status(), Some(403 | 404));
            if error.retryable() {
                self.upkeep.0.send_modify(|status| status.groups.extend([thread]));
                result = Err(error);
            } else if !has_left {
                self.task_failed(Task::Membership, error);
            }
        }
        result
    }

    /// Uploads everything that the backup lacks. Calls take turns, so that an older copy cannot overwrite a newer one.
    pub(super) async fn back_up(&self) -> Result<()> {
        let _turn = self.backup_turn.lock().await;
        while Box::pin(self.e2e.back_up()).await? {}
        Ok(())
    }

    /// Finishes an interrupted restore, and then adds new messages to the backup, if there is one.
    pub(super) async fn maintain_backup(self: Arc<Self>) {
        self.resume_restore().await;
        loop {
            match self.back_up().await {
                // Another device has replaced the backup, and this one has dropped its key. Other errors are retried.
                Err(error) if error.code() == "backup_exists" => self.task_failed(Task::Backup, error),
                Ok(()) | Err(_) => {}
            }
            sleep(BACKUP_PAUSE).await;
        }
    }

    async fn resume_restore(&self) {
        let mut is_reported = false;
        loop {
            match self.e2e.resume_restore().await.map_err(Error::from) {
                Ok(None) => return,
                Ok(Some(count)) => {
                    self.events.emit(Event::Devices(DeviceEvent::Restored { count }));
                    return self.upkeep.request(Job::DeviceCheck);
                }
                Err(error) if !error.retryable() => return self.task_failed(Task::Backup, error),
                Err(error) => {
                    if !std::mem::replace(&mut is_reported, true) {
                        self.events.emit(Event::Devices(DeviceEvent::RestoreDelayed(error)));
                    }
                    sleep(BACKUP_PAUSE).await;
                }
            }
        }
    }
}

impl Messenger {
    /// Requests resends of unreadable messages and serves those of other devices, in the background. The client does this
    /// automatically, except after the user approves a device or a resend through the key store.
    pub fn recover(&self) {
        self.inner.upkeep.recover();
    }

    /// Publishes this device's keys again if the cluster lacks them or the account key changed, in the background.
    pub fn check_keys(&self) {
        self.inner.upkeep.check_keys();
    }

    /// Checks the user's own devices in the background. [`DeviceEvent::Checked`] reports the result.
    pub fn check_devices(&self) {
        self.inner.upkeep.request(Job::DeviceCheck);
    }

    /// Whether no key publication, recovery, reconciliation, or check of devices or groups is running or about to start. One that waits for a retry
    /// does not count.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.inner.upkeep.0.borrow().is_idle()
    }

    /// Waits until [`is_idle`](Self::is_idle), or until the client stops.
    pub async fn settled(&self) {
        self.inner.stopped.run_until_cancelled(self.inner.upkeep.until(Status::is_idle)).await;
    }

    /// Whether this device lacks the account key on a cluster that supports account keys.
    ///
    /// # Errors
    /// The request or the store failed.
    pub async fn is_unsigned(&self) -> Result<bool> {
        unblocked(self.inner.is_unsigned()).await
    }
}
