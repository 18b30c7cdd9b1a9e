//! Pushes of the threads and users whose shards this node leads.
//!
//! Owns: the jobs that lead from a message to a push for each device that lacks it, and what a push says.
//! Must not know: how a service is spoken with; how a thread's shard finds whom to wake.
//! Invariants: what was true when a job was left is looked up again before anything is sent: who is connected, has read the
//! message, muted the thread or wants to hear of nothing is left alone. Nobody is woken for what is over a day old.

mod channel;
mod payload;
mod reminder;
mod rotation;
mod withdraw;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::{StreamExt, stream};
use messenger_base::metric_names::{PLATFORM, PUSHES, RESULT};
use messenger_base::rpc::cross::RouterCross;
use messenger_outbound::push::{Display, Notification, PushError, Pusher, quiet_hours};
use messenger_proto::decision::{Decision, Facts, decide};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{DeviceId, Millis, ThreadId, UserId};
use messenger_proto::job::{JobSubject, NewJob};
use messenger_proto::meta::ClusterState;
use messenger_proto::push::{DropPushTarget, PushAnswer, PushPlatform, PushQuery, PushTarget};
use messenger_proto::query::MessageQuery;
use messenger_proto::request::CommandHeader;
use messenger_proto::thread_id::ClusterSecret;
use messenger_proto::wake::{
    Burst, EndWake, Push, ReadElsewhere, ToWake, ToWakeQuery, WAKE_AFTER_MS, WAKE_MEMBER, WAKE_WITHIN_MS, Wake,
    WakeMember,
};
use messenger_proto::wire::Wire;
use messenger_raft::clock::HybridClock;
use messenger_raft::group::jobs::kinds::{Failure, Policy, Task};
use messenger_router::Router;
use payload::{Addressee, Payload};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// How long a shard may take for one step.
const STEP_WITHIN: Duration = Duration::from_secs(5);
/// A push that failed so often gives way to a later one of its thread: after an outage a device hears once of each thread.
const FAILURES_ALONE: u32 = 3;
/// Members whose shards are told at once.
const TOLD_AT_ONCE: usize = 16;

/// Of jobs that find out whom to wake.
pub const WAKE_POLICY: Policy = Policy {
    concurrency: 16,
    // Nobody in a large group waits for those whose shards don't answer: 250 of them take 80 s.
    deadline: Duration::from_mins(2),
    attempts: u32::MAX,
    pause: Duration::from_secs(1),
    pause_max: Duration::from_mins(1),
};

/// Of jobs that send a push: until it is too old.
pub const PUSH_POLICY: Policy =
    Policy { concurrency: 32, pause: Duration::from_secs(5), pause_max: Duration::from_mins(15), ..WAKE_POLICY };

/// Platforms that the log has said there are no credentials for.
static TOLD: [AtomicBool; PushPlatform::ALL.len()] = [const { AtomicBool::new(false) }; PushPlatform::ALL.len()];

/// The cluster's record, which is set once the node has started.
pub type LateRecord = Arc<OnceLock<watch::Receiver<Arc<ClusterState>>>>;

/// Returns whether a device has a realtime connection.
pub type IsConnected = Arc<dyn Fn(&UserId, &DeviceId) -> bool + Send + Sync>;

/// What waking devices takes; cheap to clone.
#[derive(Clone)]
pub struct Pushes {
    pusher: Pusher,
    clock: HybridClock,
    /// The way to the shards; the groups that run jobs are made before it.
    cross: Arc<RouterCross>,
    /// The cluster's record, likewise.
    record: LateRecord,
    is_connected: IsConnected,
}

impl Pushes {
    /// `cross` and `record` can be set later, because the groups that run jobs are created first.
    #[must_use]
    pub fn new(
        (cross, record): (Arc<RouterCross>, LateRecord),
        clock: HybridClock,
        pusher: Pusher,
        is_connected: IsConnected,
    ) -> Self {
        Self { pusher, clock, cross, record, is_connected }
    }

    fn router(&self) -> Result<Arc<Router>, Failure> {
        self.cross.router().ok_or_else(|| Failure::new("the node is starting"))
    }

    fn secret(&self) -> Result<ClusterSecret, Failure> {
        let record = self.record.get().map(|record| Arc::clone(&record.borrow()));
        let secret = record.and_then(|record| <[u8; 32]>::try_from(&record.secret[..]).ok());
        secret.map(ClusterSecret).ok_or_else(|| Failure::new("the node is starting"))
    }

    fn is_over(&self, since: Millis) -> bool {
        self.clock.agreed().0 >= since.0.saturating_add(WAKE_WITHIN_MS)
    }

    /// Runs a job of the kind [`messenger_proto::wake::WAKE`].
    ///
    /// # Errors
    /// A [`Failure`], which says whether the job is retried.
    pub async fn wake(self, task: Task) -> Result<(), Failure> {
        let JobSubject::Thread(subject) = task.subject else {
            return Err(Failure::for_good("the wake job has no thread"));
        };
        let (thread, burst) = (subject.thread, Burst::decode_from(task.payload).map_err(Failure::for_good)?);
        if self.is_over(burst.until) {
            return Ok(());
        }
        let router = self.router()?;
        let query = ToWakeQuery { thread, burst: burst.clone(), user: None };
        let found = router.ask(query, Instant::now() + STEP_WITHIN).await.map_err(Failure::new)?;
        self.wake_members(&router, thread, &burst, found.members).await
    }

    /// Notifies the members' shards, and enqueues a separate job for each member whose shard does not respond.
    async fn wake_members(
        &self,
        router: &Router,
        thread: ThreadId,
        burst: &Burst,
        members: Vec<ToWake>,
    ) -> Result<(), Failure> {
        let failing = async |found: ToWake| {
            let user = found.user.clone();
            tell(router, thread, burst.clone(), found).await.err().map(|why| (user, why))
        };
        let told: Vec<_> = stream::iter(members).map(failing).buffer_unordered(TOLD_AT_ONCE).collect().await;
        for (user, why) in told.into_iter().flatten() {
            tracing::debug!(%why, "failed to notify a member's shard of a push; retrying later");
            let payload = WakeMember { user, burst: burst.clone() }.to_wire().into();
            let due = Millis(self.clock.agreed().0.saturating_add(WAKE_AFTER_MS));
            let again = NewJob { kind: WAKE_MEMBER, subject: thread.into(), due, payload };
            match router.run(CommandHeader::INTERNAL, again, Instant::now() + STEP_WITHIN).await {
                // So many jobs wait that one of them wakes the member.
                Err(refusal) if refusal.code != ErrorCode::Overloaded => return Err(Failure::new(refusal)),
                _ => {}
            }
        }
        Ok(())
    }

    /// Runs a job of the kind [`messenger_proto::wake::WAKE_MEMBER`].
    ///
    /// # Errors
    /// A [`Failure`], which says whether the job is retried.
    pub async fn wake_member(self, task: Task) -> Result<(), Failure> {
        let JobSubject::Thread(subject) = task.subject else {
            return Err(Failure::for_good("the wake job has no thread"));
        };
        let WakeMember { user, burst } = WakeMember::decode_from(task.payload).map_err(Failure::for_good)?;
        if self.is_over(burst.until) {
            return Ok(());
        }
        let router = self.router()?;
        let query = ToWakeQuery { thread: subject.thread, burst: burst.clone(), user: Some(user) };
        let found = router.ask(query, Instant::now() + STEP_WITHIN).await.map_err(Failure::new)?.members.pop();
        let Some(found) = found else { return Ok(()) };
        tell(&router, subject.thread, burst, found).await.map_err(Failure::new)
    }

    /// Runs a job of the kind [`messenger_proto::wake::READ_ELSEWHERE`].
    ///
    /// # Errors
    /// A [`Failure`], which says whether the job is retried.
    pub async fn read_elsewhere(self, task: Task) -> Result<(), Failure> {
        let JobSubject::Thread(subject) = task.subject else {
            return Err(Failure::for_good("the read notification job has no thread"));
        };
        let ReadElsewhere { user, read } = ReadElsewhere::decode_from(task.payload).map_err(Failure::for_good)?;
        if self.is_over(task.id.added_at()) {
            return Ok(());
        }
        let end = EndWake { user, thread: subject.thread, read: Some(read), until: None };
        let done = self.router()?.run(CommandHeader::INTERNAL, end, Instant::now() + STEP_WITHIN).await;
        done.map(drop).map_err(Failure::new)
    }

    /// Runs a job of a kind of [`messenger_proto::wake::push_kind`].
    ///
    /// # Errors
    /// A [`Failure`], which says whether the job is retried.
    pub async fn push(self, task: Task) -> Result<(), Failure> {
        let JobSubject::User(subject) = task.subject else { return Err(Failure::for_good("the push job has no user")) };
        let (user, push) = (subject.user, Push::decode_from(task.payload).map_err(Failure::for_good)?);
        let router = self.router()?;
        let query = PushQuery { user: user.clone(), thread: Some(push.thread) };
        let known = router.ask(query, Instant::now() + STEP_WITHIN).await;
        let PushAnswer { devices, preferences, woken, latest } = known.map_err(Failure::new)?;
        let Some(found) = devices.into_iter().find(|found| found.device == push.device) else { return Ok(()) };
        let is_retired = Box::pin(rotation::is_retired(&router, &user, &found, Instant::now() + STEP_WITHIN)).await;
        if is_retired.map_err(Failure::new)? {
            return Ok(());
        }
        let target = found.target;
        if self.is_over(push.at) {
            count(&target, "expired");
            return Ok(());
        }
        let is_connected = (self.is_connected)(&user, &push.device);
        // A connected device receives reads and deletions over its socket.
        let is_redundant = is_connected && (push.read.is_some() || push.withdrawn.is_some());
        if is_redundant || gives_way(&push, latest, task.failures) || is_superseded(&push, latest) {
            return Ok(());
        }
        let to =
            Addressee { user: &user, device: &push.device, target: &target, preferences: &preferences, badge: woken };
        if let Some(reminder) = push.reminder {
            return self.remind(&router, &to, (task.id, &push, reminder)).await;
        }
        let Some(Payload { sealed, fallback, display }) = self.payload(&router, &to, &push).await? else {
            return Ok(());
        };
        // A device without a network looks connected until it misses a ping. It has until the next try to acknowledge the message.
        if is_connected && task.failures == 0 {
            return Err(Failure::new("the device is connected but has not acknowledged the message yet"));
        }
        let notification = Notification {
            id: task.id.0,
            tag: tag(&user, &push.device, push.thread),
            tenant: user.tenant(),
            sealed,
            fallback,
            display,
            badge: Some(woken),
            expires: Millis(push.at.0.saturating_add(WAKE_WITHIN_MS)),
        };
        let sent = self.pusher.send(&self.secret()?, &target, &notification, self.clock.agreed()).await;
        self.judge(&router, (user, push.device), target, sent).await
    }

    /// The payload of a push, or `None` if the device does not need the push any more.
    async fn payload(&self, router: &Router, to: &Addressee<'_>, push: &Push) -> Result<Option<Payload>, Failure> {
        let (thread, withdrawn) = (push.thread, push.withdrawn.as_ref());
        let Some(burst) = &push.burst else { return Ok(to.dismissal(push)) };
        let within = || Instant::now() + STEP_WITHIN;
        let query = ToWakeQuery { thread, burst: burst.clone(), user: Some(to.user.clone()) };
        let found = router.ask(query, within()).await.map_err(Failure::new)?.members.pop();
        if found.is_none() && withdrawn.is_none() {
            self.end_burst(router, to.user, thread, burst).await?;
        }
        let Some(found) = found.filter(|found| !found.reached.contains(to.device)) else {
            return Ok(to.dismissal(push));
        };
        let now = self.clock.agreed();
        let is_quiet = to.preferences.quiet.as_ref().is_some_and(|quiet| quiet_hours::are_now(quiet, now));
        let display =
            match decide(to.preferences.complete(Facts::ordinary(found.notify), found.is_group, now, is_quiet)) {
                Decision::None => return Ok(to.dismissal(push)),
                Decision::Sound if withdrawn.is_none() => Display::Sound,
                Decision::Sound | Decision::Silent => Display::Quiet,
            };
        if to.target.keys.is_none() {
            return Ok(Some(Payload { sealed: String::new(), fallback: None, display }));
        }
        let query = MessageQuery { id: found.message, viewer: to.user.clone(), device: to.device.clone() };
        // If the message cannot be read, the device is notified without its content.
        let message = router.ask(query, within()).await.ok();
        to.message(push, &found, message.as_ref(), display).map(Some).map_err(Failure::for_good)
    }

    /// What follows from a try.
    async fn judge(
        &self,
        router: &Router,
        (user, device): (UserId, DeviceId),
        target: PushTarget,
        sent: Result<(), PushError>,
    ) -> Result<(), Failure> {
        let result = match &sent {
            Ok(()) => "sent",
            Err(PushError::NotConfigured) => "not_configured",
            Err(PushError::Disabled) => "disabled",
            Err(PushError::Gone(_)) => "gone",
            Err(PushError::Refused(_)) => "refused",
            Err(PushError::Failed { .. }) => "failed",
        };
        count(&target, result);
        let platform = target.platform.as_str();
        match sent {
            Ok(()) | Err(PushError::Disabled) => Ok(()),
            Err(PushError::NotConfigured) => {
                // Anybody may register such devices.
                if !TOLD[target.platform as usize].swap(true, Ordering::Relaxed) {
                    tracing::warn!(
                        platform,
                        "cannot send push notifications: this node has no credentials for the platform"
                    );
                }
                Ok(())
            }
            Err(PushError::Gone(why)) => {
                // From Apple and Google it may also be the configuration that is wrong.
                if target.keys.is_some() {
                    tracing::debug!(platform, why, "push target is no longer valid");
                } else {
                    tracing::info!(platform, why, "push target is no longer valid");
                }
                let gone = DropPushTarget { user, device, address: Some(target.address) };
                let dropped = router.run(CommandHeader::INTERNAL, gone, Instant::now() + STEP_WITHIN).await;
                dropped.map(drop).map_err(Failure::new)
            }
            // Whoever subscribes chooses the service, and so what it says.
            Err(PushError::Refused(why)) if target.keys.is_some() => {
                tracing::debug!(platform, why, "push notification rejected");
                Ok(())
            }
            Err(PushError::Refused(why)) => {
                tracing::warn!(platform, why, "push notification rejected");
                Ok(())
            }
            Err(PushError::Failed { why, wait: Some(wait) }) => Err(Failure::not_before(why, wait)),
            Err(PushError::Failed { why, wait: None }) => Err(Failure::new(why)),
        }
    }
}

/// Has a member's shard wake its devices; a repeat changes nothing.
async fn tell(router: &Router, thread: ThreadId, burst: Burst, found: ToWake) -> Result<(), Refusal> {
    let ToWake { user, reached, is_group, .. } = found;
    let op = Wake { user, thread, burst, reached, is_group };
    router.run(CommandHeader::INTERNAL, op, Instant::now() + STEP_WITHIN).await.map(drop)
}

fn count(target: &PushTarget, result: &'static str) {
    metrics::counter!(PUSHES, PLATFORM => target.platform.as_str(), RESULT => result).increment(1);
}

/// Whether a later push of the thread, up to `latest`, says what this one would.
fn gives_way(push: &Push, latest: Option<Millis>, failures: u32) -> bool {
    failures >= FAILURES_ALONE && push.burst.as_ref().is_some_and(|burst| latest > Some(burst.until))
}

/// Whether the user was notified of a newer message than the one that a push dismisses. The push would dismiss the newer
/// notification, or replace it in the queue of the push service.
fn is_superseded(push: &Push, latest: Option<Millis>) -> bool {
    let read = push.read.map(|read| Millis(read.created_at().0.saturating_add(WAKE_AFTER_MS)));
    let dismissed = push.withdrawn.as_ref().map(|withdrawn| withdrawn.before).or(read);
    dismissed.is_some() && latest > dismissed
}

/// By what services tell a thread's notifications at a device from others: of no use beyond that.
pub(super) fn tag(user: &UserId, device: &DeviceId, thread: ThreadId) -> String {
    let mut hash = ring::digest::Context::new(&ring::digest::SHA256);
    for part in [user.as_str().as_bytes(), b"\0", device.as_str().as_bytes(), b"\0", &thread.0] {
        hash.update(part);
    }
    URL_SAFE_NO_PAD.encode(&hash.finish().as_ref()[..16])
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_outbound::push::Services;
    use messenger_proto::ids::{MessageId, Seq};
    use messenger_proto::job::JobId;
    use messenger_proto::slot::Slot;
    use messenger_proto::wake::{ReadUpTo, Withdrawn};

    const THREAD: ThreadId = ThreadId([1; 16]);

    #[test]
    fn a_tag_tells_threads_of_a_device_apart_and_says_nothing_else() {
        let (ann, bob) = (UserId::new("ann").unwrap(), UserId::new("bob").unwrap());
        let phone = DeviceId::new("phone").unwrap();
        let (first, second) = (ThreadId([1; 16]), ThreadId([2; 16]));
        let tags = [tag(&ann, &phone, first), tag(&ann, &phone, second), tag(&bob, &phone, first)];
        assert!(tags[0] != tags[1] && tags[0] != tags[2] && tags.iter().all(|tag| tag.len() == 22));
        let [of_clinic, of_school] =
            ["clinic:ann", "school:ann"].map(|id| tag(&UserId::from_internal(id).unwrap(), &phone, first));
        assert!(of_clinic != of_school && of_clinic != tags[0]);
    }

    #[test]
    fn a_push_that_failed_often_gives_way_to_a_later_one_of_its_thread() {
        let burst = Some(Burst { after: Seq(1), until: Millis(10) });
        let device = DeviceId::new("phone").unwrap();
        let push = Push {
            device,
            thread: ThreadId([1; 16]),
            burst,
            read: None,
            at: Millis(10),
            withdrawn: None,
            reminder: None,
        };
        let of = |latest: Option<u64>, failures| gives_way(&push, latest.map(Millis), failures);
        assert!(of(Some(11), 3) && !of(Some(11), 2), "in a thread where somebody always writes each is tried");
        assert!(!of(Some(10), 9) && !of(None, 9), "it is the latest itself");
        let read = Push { burst: None, read: Some(MessageId(1)), ..push.clone() };
        assert!(!gives_way(&read, Some(Millis(11)), 9));
    }

    #[test]
    fn a_delayed_dismissal_does_not_dismiss_a_newer_notification() {
        let (device, at) = (DeviceId::new("phone").unwrap(), Millis(0));
        let push = Push { device, thread: THREAD, burst: None, read: None, at, withdrawn: None, reminder: None };
        let read = Push { read: Some(MessageId::new(Millis(1_000), Slot::of_thread(THREAD), 1, 0)), ..push.clone() };
        let withdrawal = Push { withdrawn: Some(Withdrawn { before: Millis(3_000), deleted: true }), ..push.clone() };
        for push in [read, withdrawal] {
            let superseded = [None, Some(3_000), Some(3_001)].map(|latest| is_superseded(&push, latest.map(Millis)));
            assert_eq!(superseded, [false, false, true], "{push:?}");
        }
        let message = Push { burst: Some(Burst { after: Seq(1), until: Millis(10) }), ..push };
        assert!(!is_superseded(&message, Some(Millis(3_001))));
    }

    #[tokio::test]
    async fn what_was_read_elsewhere_is_told_for_a_day_however_old_the_message_is() {
        let (cross, record, clock) = (Arc::default(), Arc::default(), HybridClock::system());
        let pushes = Pushes::new(
            (cross, record),
            clock.clone(),
            Pusher::new(Services::configured(None).unwrap()),
            Arc::new(|_, _| false),
        );
        let (user, message) = (UserId::new("ann").unwrap(), MessageId::new(Millis(1), Slot::of_thread(THREAD), 1, 0));
        let payload = ReadElsewhere { user, read: ReadUpTo { message, device: None } }.to_wire();
        let run = async |added: Millis| {
            let id = JobId(MessageId::new(added, Slot::of_thread(THREAD), 1, 0).0);
            let task = Task { id, subject: THREAD.into(), payload: payload.clone().into(), failures: 1 };
            pushes.clone().read_elsewhere(task).await
        };
        let now = clock.agreed();
        assert!(run(now).await.is_err(), "there are no shards yet: it is tried again");
        assert_eq!(run(Millis(now.0 - WAKE_WITHIN_MS)).await, Ok(()));
    }
}
