//! Cache of deleted devices and suspended users, by which tokens are rejected.
//!
//! Owns: what this node knows of deletions and suspensions, when it asks again, and for how long it goes by an answer.
//! Must not know: what either is; the user's shard does.
//! Invariants: a device that is known to be deleted stays so. Any other answer is asked for anew after [`FRESH`], and counts
//! for nothing [`BELIEVED`] after its question was sent, by a clock that goes on while the process is stopped. The node that
//! carries a change out tells the others before it answers; of one that it does not reach it waits until what that one
//! believed has run out, so once it answers the change is in force everywhere. What is remembered is bounded.
//! In a large cluster, a node is notified only for [`HELD_FOR`] after its query, so it does not use an older status.
//!
//! Only a write that a thread's shard authorizes may use an older status, so that it continues while the user's shard is
//! unavailable. Every other request then fails. A send of a device that the node has seen before needs no query at all: see
//! [`Revocations::is_known_sender`].

mod senders;
mod uptime;

pub use uptime::{Lapses, uptime};

use crate::actor::Restrictions;
use lru::LruCache;
use messenger_base::auth::{AuthError, Identity};
use messenger_base::rpc::holders::HELD_FOR;
use messenger_erased::Opaque;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::command::Bearer;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{DeviceId, Millis, NodeId, UserId};
use messenger_proto::keys::{DeviceStatus, DeviceStatusQuery};
use messenger_proto::rpc::{ForgetDevice, ForgetUser};
use messenger_proto::user_roles::UserRole;
use messenger_router::Router;
use senders::KnownSenders;
use std::num::NonZeroUsize;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// After this an answer is asked for anew.
const FRESH: Duration = Duration::from_secs(1);
/// The refresh interval of a status that allows a device, for [`Decides::ThreadShard`].
const FRESH_FOR_THREADS: Duration = Duration::from_mins(1);
/// For so long it is gone by if nothing newer comes.
pub const BELIEVED: Duration = Duration::from_secs(2);
/// How long a request waits for a newer answer than one it may go by.
const DEADLINE: Duration = Duration::from_millis(300);
/// How long it waits for any: longer than a shard is without a leader when one dies.
const PATIENCE: Duration = Duration::from_secs(5);
/// Before a question is asked again that failed.
const PAUSE: Duration = Duration::from_millis(50);
/// Devices remembered at most.
const REMEMBERED: NonZeroUsize = NonZeroUsize::new(16_384).expect("not zero");

#[derive(Debug, Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts about one device")]
struct Known {
    /// When its question was sent, by [`uptime`].
    asked: Duration,
    revoked_at: Option<Millis>,
    suspended: bool,
    /// The user was deleted, which stays so.
    deleted: bool,
    /// The user has no profile yet, and nobody was told so.
    unknown: bool,
    guest: bool,
    role: UserRole,
}

impl Known {
    fn is_fresh(&self, decides: Decides, now: Duration) -> bool {
        // A suspension must be lifted promptly, and `note` sets `asked` to zero for a status that may be outdated.
        let lasts = decides == Decides::ThreadShard && allow(*self).is_ok() && !self.asked.is_zero();
        self.is_within(if lasts { FRESH_FOR_THREADS } else { FRESH }, now)
    }

    fn is_within(&self, time: Duration, now: Duration) -> bool {
        now.saturating_sub(self.asked) < time
    }
}

/// A device that somebody asked about.
#[derive(Debug, Default)]
struct Entry {
    known: Option<Known>,
    /// Closed once the question that is under way has ended.
    question: Option<watch::Receiver<()>>,
}

#[derive(Debug)]
struct Devices {
    known: LruCache<(UserId, DeviceId), Entry>,
    senders: KnownSenders,
}

impl Devices {
    /// Updates the known senders with a device's new status.
    fn update_sender(&mut self, (user, device): (&UserId, &DeviceId), status: Known) {
        if allow(status).is_ok() && !status.unknown && !status.asked.is_zero() {
            self.senders.insert(user, device, status.revoked_at);
        } else {
            self.senders.remove(user, device);
        }
    }
}

/// The component that rejects a request whose credential has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decides {
    /// This node, which requires a status that is younger than [`BELIEVED`].
    Gateway,
    /// The shard that applies the command. The node accepts a status of any age, so the request must have no other effect.
    Shard,
    /// As [`Self::Shard`], for a frequent write that the thread's shard is known to authorize. A status
    /// that allows the device is refreshed once a minute.
    ThreadShard,
}

/// What a node knows of deleted and suspended devices; a cheap handle to clone.
#[derive(Clone)]
pub struct Revocations(Opaque<Inner>);

/// The other nodes of the cluster.
pub trait Peers: Send + Sync + 'static {
    /// This node.
    fn local(&self) -> NodeId;
    /// Has them ask again whether a device was deleted; returns whether all of them know.
    fn forget_device(&self, device: ForgetDevice) -> Pin<Box<dyn Future<Output = bool> + Send + '_>>;
    /// Has them ask again how any device of a user stands; returns whether all of them know.
    fn forget_user(&self, user: ForgetUser) -> Pin<Box<dyn Future<Output = bool> + Send + '_>>;
}

struct Inner {
    router: Router,
    peers: Option<Arc<dyn Peers>>,
    known: Mutex<Devices>,
    uptime: fn() -> Duration,
    /// Hears what is forgotten.
    listener: OnceLock<Listener>,
}

/// Hears of which user something is forgotten, and of which device if not of all.
type Listener = Box<dyn Fn(&UserId, Option<&DeviceId>) + Send + Sync>;

impl Revocations {
    /// Knows nothing yet, and asks by this way.
    #[must_use]
    pub fn new(router: Router) -> Self {
        Self::of(router, None, uptime)
    }

    /// The same, knowing nothing, and telling other nodes of deletions.
    #[must_use]
    pub fn with_peers(self, peers: Arc<dyn Peers>) -> Self {
        Self::of(self.0.router.clone(), Some(peers), self.0.uptime)
    }

    /// An empty cache with the same peers, which measures the age of its entries by another clock than [`uptime`].
    #[must_use]
    pub fn with_uptime(self, uptime: fn() -> Duration) -> Self {
        Self::of(self.0.router.clone(), self.0.peers.clone(), uptime)
    }

    fn of(router: Router, peers: Option<Arc<dyn Peers>>, uptime: fn() -> Duration) -> Self {
        let devices = Devices { known: LruCache::new(REMEMBERED), senders: KnownSenders::new() };
        Self(Opaque::new(Inner { router, peers, known: Mutex::new(devices), uptime, listener: OnceLock::new() }))
    }

    /// Has somebody else hear whenever something is forgotten, who goes by it for longer than a request takes. For the first
    /// one that asks.
    pub fn listen(&self, listener: impl Fn(&UserId, Option<&DeviceId>) + Send + Sync + 'static) {
        let _ = self.0.listener.set(Box::new(listener));
    }

    fn lock(&self) -> MutexGuard<'_, Devices> {
        self.0.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn now(&self) -> Duration {
        (self.0.uptime)()
    }

    /// Whether a verified token still counts.
    ///
    /// # Errors
    /// [`AuthError::Revoked`] when its device was deleted since it was issued, [`AuthError::Suspended`] while it or its user
    /// is suspended, [`AuthError::Deleted`] once its user is, [`AuthError::Unconfirmed`] when neither can be ruled out and it is to be decided here.
    pub async fn check(&self, identity: &Identity, decides: Decides) -> Result<(), AuthError> {
        self.status(identity, decides).await.map(drop)
    }

    /// Checks a token after a replay or a rejection, for which the shard has not checked it. If the user's shard does not respond
    /// promptly, the last status applies, so that a client can still find out the outcome of its write.
    ///
    /// # Errors
    /// As [`Self::check`], except for [`AuthError::Unconfirmed`].
    pub async fn recheck(&self, identity: &Identity) -> Result<(), AuthError> {
        let patience = DEADLINE + 2 * self.0.router.round_trip();
        let current = Box::pin(tokio::time::timeout(patience, self.check(identity, Decides::Gateway))).await;
        match current {
            Ok(Err(AuthError::Unconfirmed)) | Err(_) => Box::pin(self.check(identity, Decides::Shard)).await,
            Ok(checked) => checked,
        }
    }

    /// Whether a write that the thread's shard authorizes can skip [`Self::check`]: the last status of the device, however old,
    /// allowed this token, and the user has a profile. The caller must still check the device before any effect outside that
    /// shard, and before it returns a rejection or a replay, because the shard checks only new writes.
    #[must_use]
    pub fn is_known_sender(&self, identity: &Identity) -> bool {
        self.lock().senders.contains(&identity.user, &identity.device, identity.issued_at)
    }

    /// Records that the user of a token now has a profile.
    pub(crate) fn profile_created(&self, identity: &Identity) {
        let mut devices = self.lock();
        let key = (identity.user.clone(), identity.device.clone());
        if let Some(status) = devices.known.peek(&key).and_then(|entry| entry.known) {
            devices.update_sender((&key.0, &key.1), Known { unknown: false, ..status });
        }
    }

    /// What restricts the user of a token, from the same cached status as [`Self::check`]. It is `None` if a shard decides and no
    /// status is known.
    ///
    /// # Errors
    /// As [`Self::check`].
    pub async fn restrictions(&self, identity: &Identity, decides: Decides) -> Result<Option<Restrictions>, AuthError> {
        Ok(self.status(identity, decides).await?.map(|known| Restrictions::of(identity, known.guest, known.role)))
    }

    /// [`Self::check`], which returns the status that allowed the token.
    async fn status(&self, identity: &Identity, decides: Decides) -> Result<Option<Known>, AuthError> {
        let key = (identity.user.clone(), identity.device.clone());
        let started = self.now();
        loop {
            let (known, question) = self.look_up(&key, identity, decides);
            if let Some(known) = known {
                refuse_if(known.revoked_at, identity)?;
            }
            let allowed = known.map_or(Ok(()), allow).map(|()| known);
            let Some(mut question) = question else { return allowed };
            let now = self.now();
            let goes_on = decides != Decides::Gateway || known.is_some_and(|known| known.is_within(BELIEVED, now));
            let patience = if goes_on { DEADLINE } else { PATIENCE };
            let left = (started + patience).saturating_sub(now);
            if left.is_zero() {
                return if goes_on { allowed } else { Err(AuthError::Unconfirmed) };
            }
            // The channel closes when the query ends. The wait is boxed, so that the future of every request does not grow.
            let _ = Box::pin(tokio::time::timeout(left, question.changed())).await;
        }
    }

    /// Whether the cached status shows that the user has no profile, or another role than the token claims. It is true once for each
    /// status, so that only one request updates the profile.
    #[must_use]
    pub fn take_unknown(&self, identity: &Identity) -> bool {
        let mut devices = self.lock();
        let key = (identity.user.clone(), identity.device.clone());
        let known = devices.known.peek_mut(&key).and_then(|entry| entry.known.as_mut());
        known.is_some_and(|known| {
            let claimed = identity.scopes.role().unwrap_or(known.role);
            let has_new_role = std::mem::replace(&mut known.role, claimed) != claimed;
            std::mem::take(&mut known.unknown) || has_new_role
        })
    }

    /// What is known of a device, and the question that is to be waited for, if any.
    fn look_up(
        &self,
        key: &(UserId, DeviceId),
        identity: &Identity,
        decides: Decides,
    ) -> (Option<Known>, Option<watch::Receiver<()>>) {
        let mut devices = self.lock();
        let now = self.now();
        let entry = devices.known.get_or_insert_mut(key.clone(), Entry::default);
        if entry
            .known
            .is_some_and(|known| known.is_fresh(decides, now) || refuse_if(known.revoked_at, identity).is_err())
        {
            return (entry.known, None);
        }
        // Only recent holders are notified of a change in a large cluster.
        entry.known.take_if(|known| !known.is_within(HELD_FOR, now) && !known.deleted && self.0.router.is_large());
        if let Some(question) = entry.question.clone().filter(|question| question.has_changed().is_ok()) {
            // One of many requests waits for a newer answer; the others go by what is known while they may, if anything is.
            let may = |known: Known| decides != Decides::Gateway || known.is_within(BELIEVED, now);
            let goes_on = entry.known.is_some_and(may);
            return (entry.known, (!goes_on).then_some(question));
        }
        let (asking, question) = watch::channel(());
        entry.question = Some(question.clone());
        let known = entry.known;
        drop(devices);
        // Whoever asks may leave before the answer comes, and the next ones count on it.
        messenger_erased::spawn(self.clone().ask(key.clone(), now, asking));
        // Nor is whoever writes now and then to wait each time: the shard knows as it writes.
        let goes_on = decides != Decides::Gateway && known.is_some_and(|known| allow(known).is_ok());
        (known, (!goes_on).then_some(question))
    }

    /// Reads and caches a device's status. The shard's leader records this node as a holder.
    async fn ask(self, (user, device): (UserId, DeviceId), now: Duration, asking: watch::Sender<()>) {
        let holder = self.0.peers.as_ref().map(|peers| peers.local());
        let query = DeviceStatusQuery { user: user.clone(), device: device.clone(), holder };
        match self.0.router.ask(query, Instant::now() + PATIENCE).await {
            Ok(status) => {
                let revoked_at = status.revoked_at.filter(|_| !bug_injection::is(Bug::DeletedDeviceWrites));
                let DeviceStatus { suspended, deleted, unknown, guest, role, .. } = status;
                let role = role.unwrap_or_default();
                let known = Known { asked: now, revoked_at, suspended, deleted, unknown, guest, role };
                self.note(&(user, device), known, &asking.subscribe());
            }
            Err(refusal) => {
                tracing::debug!(%refusal, "device status lookup failed");
                tokio::time::sleep(PAUSE).await;
            }
        }
        drop(asking);
    }

    /// Caches the response to a query. If the device's entry was removed meanwhile, the response may be outdated, so only a
    /// revocation is kept, which is permanent. Changes to other devices must not discard it: between distant zones, every
    /// query would overlap some user's sign-in.
    fn note(&self, key: &(UserId, DeviceId), answer: Known, query: &watch::Receiver<()>) {
        let mut devices = self.lock();
        let awaited = devices.known.peek(key).and_then(|entry| entry.question.as_ref());
        let is_current = awaited.is_some_and(|awaited| awaited.same_channel(query));
        if !is_current && answer.revoked_at.is_none() {
            return;
        }
        let entry = devices.known.get_or_insert_mut(key.clone(), Entry::default);
        let before = entry.known.and_then(|known| known.revoked_at);
        let asked = if is_current { answer.asked } else { Duration::ZERO };
        let status = Known { asked, revoked_at: before.max(answer.revoked_at), ..answer };
        entry.known = Some(status);
        devices.update_sender((&key.0, &key.1), status);
    }

    /// What any node knows of a user's devices is out of date. Returns once all of them go by that.
    pub async fn forget_user_everywhere(&self, user: &UserId) {
        self.forget_user(user);
        if let Some(peers) = &self.0.peers {
            self.tell(peers.forget_user(ForgetUser { user: user.clone() })).await;
        }
    }

    /// What is known of a user's devices may be out of date. Looks at all that is remembered: for operators' acts, which are
    /// few.
    pub fn forget_user(&self, user: &UserId) {
        let mut devices = self.lock();
        let of_user = devices.known.iter().filter(|((owner, _), _)| owner == user).map(|(key, _)| key.clone());
        for key in of_user.collect::<Vec<_>>() {
            devices.known.pop(&key);
        }
        devices.senders.remove_user(user);
        drop(devices);
        if let Some(listener) = self.0.listener.get() {
            listener(user, None);
        }
    }

    /// What any node knows of the device is out of date. Returns once all of them go by that.
    pub async fn forget_everywhere(&self, user: &UserId, device: &DeviceId) {
        self.forget(user, device);
        if let Some(peers) = &self.0.peers {
            let device = ForgetDevice { user: user.clone(), device: device.clone() };
            self.tell(peers.forget_device(device)).await;
        }
    }

    /// What is known of the device may be out of date.
    pub fn forget(&self, user: &UserId, device: &DeviceId) {
        let mut devices = self.lock();
        devices.known.pop(&(user.clone(), device.clone()));
        devices.senders.remove(user, device);
        drop(devices);
        if let Some(listener) = self.0.listener.get() {
            listener(user, Some(device));
        }
    }

    /// Waits until all know, or can't go by what they believed before.
    async fn tell(&self, all_know: impl Future<Output = bool>) {
        let run_out = Instant::now() + BELIEVED;
        if !matches!(tokio::time::timeout_at(run_out, all_know).await, Ok(true)) {
            tokio::time::sleep_until(run_out).await;
        }
    }
}

/// Whether a user's credential is neither revoked nor suspended. It reads the user's shard, not the cache.
///
/// # Errors
/// A shard's refusal.
pub async fn is_accepted(router: &Router, user: &UserId, bearer: Bearer, deadline: Instant) -> Result<bool, Refusal> {
    let status =
        router.ask(DeviceStatusQuery { user: user.clone(), device: bearer.device, holder: None }, deadline).await?;
    Ok(!status.suspended && status.revoked_at.is_none_or(|at| bearer.issued_at > at))
}

fn refuse_if(revoked_at: Option<Millis>, identity: &Identity) -> Result<(), AuthError> {
    if revoked_at.is_some_and(|at| identity.issued_at <= at) { Err(AuthError::Revoked) } else { Ok(()) }
}

fn allow(known: Known) -> Result<(), AuthError> {
    match known {
        Known { deleted: true, .. } => Err(AuthError::Deleted),
        Known { suspended: true, .. } => Err(AuthError::Suspended),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::auth::{KeyMark, Scopes};
    use messenger_fixtures::cluster_state;
    use messenger_proto::ids::ShardId;
    use messenger_proto::meta::{ClusterState, NodeInfo};
    use messenger_proto::query::Answer;
    use messenger_proto::rpc::{ShardOutcome, ShardRequest};
    use messenger_proto::version::Versions;
    use messenger_router::{CallError, ShardStream, ShardTransport};
    use std::sync::atomic::{AtomicU64, Ordering};
    use tokio::sync::watch;

    /// A shard that says this of every device; nothing while it has no leader.
    struct Shard {
        says: watch::Receiver<Option<DeviceStatus>>,
        asked: Arc<AtomicU64>,
    }

    #[async_trait::async_trait]
    impl ShardTransport for Shard {
        fn local(&self) -> NodeId {
            NodeId(1)
        }
        async fn call(
            &self,
            _node: NodeId,
            requests: Vec<ShardRequest>,
            _deadline: Instant,
        ) -> Vec<Result<ShardOutcome, CallError>> {
            self.asked.fetch_add(1, Ordering::SeqCst);
            let mut says = self.says.clone();
            let says = says.wait_for(Option::is_some).await.unwrap().clone();
            let status = says.unwrap();
            requests.iter().map(|_| Ok(ShardOutcome::Answer(Answer::DeviceStatus(status.clone())))).collect()
        }
        async fn open(&self, _node: NodeId, _shard: ShardId) -> Result<ShardStream, CallError> {
            Err(CallError::NotSent("no streams here".into()))
        }
    }

    thread_local! {
        static STARTED: Instant = Instant::now();
    }

    /// Time as the tests move it.
    fn paused() -> Duration {
        Duration::from_hours(1) + STARTED.with(Instant::elapsed)
    }

    struct World {
        shard: watch::Sender<Option<DeviceStatus>>,
        asked: Arc<AtomicU64>,
        revocations: Revocations,
    }

    fn world() -> World {
        world_of(cluster_state())
    }

    fn world_of(record: ClusterState) -> World {
        let (shard, says) = watch::channel(Some(DeviceStatus {
            revoked_at: None,
            low: None,
            guest: false,
            suspended: false,
            unlisted: false,
            unknown: false,
            deleted: false,
            role: None,
        }));
        let asked = Arc::new(AtomicU64::new(0));
        let (_, record) = watch::channel(Arc::new(record));
        let router = Router::new(Shard { says, asked: Arc::clone(&asked) }, record);
        World { shard, asked, revocations: Revocations::of(router, None, paused) }
    }

    fn deleted_at(ms: u64) -> DeviceStatus {
        DeviceStatus {
            revoked_at: Some(Millis(ms)),
            low: None,
            guest: false,
            suspended: false,
            unlisted: false,
            unknown: false,
            deleted: false,
            role: None,
        }
    }

    fn issued_at(ms: u64) -> Identity {
        Identity {
            user: UserId::new("u").unwrap(),
            device: DeviceId::new("d").unwrap(),
            scopes: Scopes::ALL,
            issued_at: Millis(ms),
            expires_at: Millis(u64::MAX),
            signed_by: KeyMark(0),
            role: messenger_proto::accounts::ServerRole::User,
            person: None,
            holder: messenger_base::auth::Holder::Device,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_deletion_is_in_force_once_what_is_known_is_old() {
        let world = world();
        let (old, new) = (issued_at(5), issued_at(6));
        assert_eq!(world.revocations.check(&old, Decides::Gateway).await, Ok(()));
        world.shard.send_replace(Some(deleted_at(5)));
        assert_eq!(world.revocations.check(&old, Decides::Gateway).await, Ok(()));
        assert_eq!(world.asked.load(Ordering::SeqCst), 1, "it is believed for a while");
        tokio::time::advance(FRESH).await;
        assert_eq!(world.revocations.check(&old, Decides::Gateway).await, Err(AuthError::Revoked));
        assert_eq!(world.revocations.check(&new, Decides::Gateway).await, Ok(()));
        world.shard.send_replace(None);
        tokio::time::advance(10 * FRESH).await;
        assert_eq!(
            world.revocations.check(&old, Decides::Gateway).await,
            Err(AuthError::Revoked),
            "and stays, whoever can be asked"
        );
        assert_eq!(world.asked.load(Ordering::SeqCst), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn sends_refresh_an_allowed_device_rarely_and_other_requests_are_unaffected() {
        let (world, identity) = (world(), issued_at(5));
        let check = |decides| world.revocations.check(&identity, decides);
        let queries = async || {
            for _ in 0..100 {
                tokio::task::yield_now().await;
            }
            world.asked.load(Ordering::SeqCst)
        };
        for _ in 0..10 {
            assert_eq!(check(Decides::ThreadShard).await, Ok(()));
            tokio::time::advance(FRESH_FOR_THREADS / 10).await;
        }
        assert_eq!(queries().await, 1);
        assert_eq!(check(Decides::ThreadShard).await, Ok(()));
        assert_eq!(queries().await, 2);

        world.shard.send_replace(Some(suspended(true)));
        tokio::time::advance(FRESH).await;
        assert_eq!(check(Decides::Gateway).await, Err(AuthError::Suspended));
        assert_eq!(check(Decides::ThreadShard).await, Err(AuthError::Suspended));
        world.shard.send_replace(Some(suspended(false)));
        tokio::time::advance(FRESH).await;
        assert_eq!(check(Decides::ThreadShard).await, Ok(()));

        world.shard.send_replace(Some(deleted_at(5)));
        world.revocations.forget(&identity.user, &identity.device);
        assert_eq!(check(Decides::ThreadShard).await, Err(AuthError::Revoked));
    }

    #[tokio::test(start_paused = true)]
    async fn a_sender_stays_known_until_its_status_changes() {
        let (world, old, new) = (world(), issued_at(5), issued_at(6));
        let known_after = async |status| {
            world.shard.send_replace(Some(status));
            tokio::time::advance(BELIEVED).await;
            let _ = world.revocations.check(&new, Decides::Gateway).await;
            tokio::time::advance(Duration::from_hours(24)).await;
            [&old, &new].map(|identity| world.revocations.is_known_sender(identity))
        };
        assert!(!world.revocations.is_known_sender(&new));
        assert_eq!(known_after(DeviceStatus { unknown: true, ..suspended(false) }).await, [false; 2]);
        world.revocations.profile_created(&new);
        assert!(world.revocations.is_known_sender(&new));
        assert_eq!(known_after(suspended(true)).await, [false; 2]);
        assert_eq!(known_after(suspended(false)).await, [true; 2]);
        assert_eq!(known_after(deleted_at(5)).await, [false, true]);
        world.revocations.forget(&new.user, &new.device);
        assert!(!world.revocations.is_known_sender(&new));
        assert_eq!(known_after(deleted_at(5)).await, [false, true]);
        world.revocations.forget_user(&new.user);
        assert!(!world.revocations.is_known_sender(&new));
    }

    /// Peers that answer only after a while, and whether all of them know by then.
    struct Slow(Duration, bool);

    impl Peers for Slow {
        fn local(&self) -> NodeId {
            NodeId(1)
        }
        fn forget_device(&self, _: ForgetDevice) -> Pin<Box<dyn Future<Output = bool> + Send + '_>> {
            Box::pin(async move {
                tokio::time::sleep(self.0).await;
                self.1
            })
        }
        fn forget_user(&self, _: ForgetUser) -> Pin<Box<dyn Future<Output = bool> + Send + '_>> {
            self.forget_device(ForgetDevice { user: issued_at(5).user, device: issued_at(5).device })
        }
    }

    fn suspended(suspended: bool) -> DeviceStatus {
        DeviceStatus {
            revoked_at: None,
            low: None,
            guest: false,
            suspended,
            unlisted: false,
            unknown: false,
            deleted: false,
            role: None,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_guest_status_needs_no_query_of_its_own_and_follows_changes() {
        let (world, identity) = (world(), issued_at(5));
        assert_eq!(world.revocations.check(&identity, Decides::Gateway).await, Ok(()));
        assert_eq!(
            world.revocations.restrictions(&identity, Decides::Gateway).await,
            Ok(Some(Restrictions { is_guest: false, ..Restrictions::default() }))
        );
        assert_eq!(world.asked.load(Ordering::SeqCst), 1);
        world.shard.send_replace(Some(DeviceStatus { guest: true, ..suspended(false) }));
        world.revocations.forget_user_everywhere(&identity.user).await;
        assert_eq!(
            world.revocations.restrictions(&identity, Decides::Gateway).await,
            Ok(Some(Restrictions { is_guest: true, ..Restrictions::default() }))
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_suspension_is_in_force_and_lifted_as_soon_as_it_is_known() {
        let world = world();
        let identity = issued_at(5);
        assert_eq!(world.revocations.check(&identity, Decides::Gateway).await, Ok(()));
        world.shard.send_replace(Some(suspended(true)));
        world.revocations.forget_user_everywhere(&identity.user).await;
        assert_eq!(world.revocations.check(&identity, Decides::Gateway).await, Err(AuthError::Suspended));
        world.shard.send_replace(Some(suspended(false)));
        assert_eq!(
            world.revocations.check(&identity, Decides::Gateway).await,
            Err(AuthError::Suspended),
            "it is believed for a while"
        );
        tokio::time::advance(FRESH).await;
        assert_eq!(world.revocations.check(&identity, Decides::Gateway).await, Ok(()));
        world.shard.send_replace(Some(suspended(true)));
        tokio::time::advance(FRESH).await;
        assert_eq!(world.revocations.check(&identity, Decides::Gateway).await, Err(AuthError::Suspended));
        world.shard.send_replace(None);
        tokio::time::advance(FRESH).await;
        assert_eq!(
            world.revocations.check(&identity, Decides::Gateway).await,
            Err(AuthError::Suspended),
            "nobody says otherwise"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_change_waits_for_others_or_until_what_they_believed_has_run_out() {
        let soon = BELIEVED / 10;
        for (time, know, expected) in [(soon, true, soon), (soon, false, BELIEVED), (BELIEVED * 10, true, BELIEVED)] {
            let world = world();
            let revocations = world.revocations.with_peers(Arc::new(Slow(time, know)));
            let (device, started) = (issued_at(5), Instant::now());
            revocations.forget_everywhere(&device.user, &device.device).await;
            assert_eq!(started.elapsed().as_millis(), expected.as_millis());
            let started = Instant::now();
            revocations.forget_user_everywhere(&device.user).await;
            assert_eq!(started.elapsed().as_millis(), expected.as_millis());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn what_is_forgotten_is_asked_at_once() {
        let world = world();
        let old = issued_at(5);
        assert_eq!(world.revocations.check(&old, Decides::Gateway).await, Ok(()));
        world.shard.send_replace(Some(deleted_at(5)));
        world.revocations.forget(&old.user, &old.device);
        assert_eq!(world.revocations.check(&old, Decides::Gateway).await, Err(AuthError::Revoked));
    }

    #[tokio::test(start_paused = true)]
    async fn the_answer_is_heard_though_who_asked_has_left() {
        let world = world();
        let identity = issued_at(5);
        assert_eq!(world.revocations.check(&identity, Decides::Gateway).await, Ok(()));
        world.shard.send_replace(None);
        tokio::time::advance(FRESH).await;
        let mut check = Box::pin(world.revocations.check(&identity, Decides::Gateway));
        assert!(futures_util::poll!(&mut check).is_pending());
        drop(check);
        world.shard.send_replace(Some(deleted_at(5)));
        for _ in 0..100 {
            tokio::task::yield_now().await;
        }
        assert_eq!(world.revocations.check(&identity, Decides::Gateway).await, Err(AuthError::Revoked));
    }

    #[tokio::test(start_paused = true)]
    async fn an_answer_from_before_it_was_forgotten_is_not_kept() {
        let world = world();
        let old = issued_at(5);
        world.shard.send_replace(None);
        let mut check = Box::pin(world.revocations.check(&old, Decides::Gateway));
        assert!(futures_util::poll!(&mut check).is_pending());
        world.revocations.forget(&old.user, &old.device);
        world.shard.send_replace(Some(DeviceStatus {
            revoked_at: None,
            low: None,
            guest: false,
            suspended: false,
            unlisted: false,
            unknown: false,
            deleted: false,
            role: None,
        }));
        assert_eq!(check.await, Ok(()));
        assert_eq!(world.asked.load(Ordering::SeqCst), 2, "it is asked for anew");
    }

    #[tokio::test(start_paused = true)]
    async fn while_a_shard_does_not_answer_its_users_write_elsewhere_and_read_nothing_for_long() {
        let world = world();
        let (identity, started) = (issued_at(5), Instant::now());
        let reads = || world.revocations.check(&identity, Decides::Gateway);
        let writes = || world.revocations.check(&identity, Decides::Shard);
        assert_eq!(reads().await, Ok(()));
        world.shard.send_replace(None);
        tokio::time::advance(FRESH).await;
        assert_eq!(reads().await, Ok(()), "it is believed until there is a newer answer");
        assert!(started.elapsed() < BELIEVED);
        tokio::time::advance(BELIEVED.saturating_sub(started.elapsed())).await;
        let started = Instant::now();
        assert_eq!(writes().await, Ok(()));
        assert_eq!(started.elapsed(), Duration::ZERO, "nobody waits for an answer");
        assert_eq!(reads().await, Err(AuthError::Unconfirmed));
        assert_eq!(world.revocations.recheck(&identity).await, Ok(()), "a retried write still gets its outcome");
        let asked = world.asked.load(Ordering::SeqCst);
        for _ in 0..10 {
            assert_eq!(writes().await, Ok(()));
        }
        assert!(world.asked.load(Ordering::SeqCst) <= asked + 1, "it is not asked by all");
        let (answered, ()) = tokio::join!(reads(), async {
            tokio::time::sleep(PATIENCE / 2).await;
            world.shard.send_replace(Some(deleted_at(5)));
        });
        assert_eq!(answered, Err(AuthError::Revoked), "it waits for a new leader");
        assert_eq!(writes().await, Err(AuthError::Revoked));
    }

    #[tokio::test(start_paused = true)]
    async fn nobody_goes_by_what_was_known_before_the_process_was_stopped() {
        let world = world();
        let identity = issued_at(5);
        assert_eq!(world.revocations.check(&identity, Decides::Gateway).await, Ok(()));
        world.shard.send_replace(Some(deleted_at(5)));
        tokio::time::advance(BELIEVED).await;
        let many = (0..8).map(|_| world.revocations.check(&identity, Decides::Gateway));
        assert_eq!(futures_util::future::join_all(many).await, vec![Err(AuthError::Revoked); 8]);
        assert_eq!(world.asked.load(Ordering::SeqCst), 2, "one asks for all");
    }

    #[tokio::test(start_paused = true)]
    async fn an_answer_is_as_old_as_its_question() {
        let world = world();
        let identity = issued_at(5);
        world.shard.send_replace(None);
        let check = world.revocations.check(&identity, Decides::Gateway);
        let late = async {
            tokio::time::sleep(BELIEVED).await;
            world.shard.send_replace(Some(suspended(false)));
        };
        assert_eq!(tokio::join!(check, late).0, Ok(()));
        assert_eq!(world.asked.load(Ordering::SeqCst), 2, "the first answer came too late");
    }

    #[tokio::test(start_paused = true)]
    async fn in_a_large_cluster_a_write_does_not_use_a_status_whose_holder_was_forgotten() {
        for (count, expected) in [(8, Ok(())), (9, Err(AuthError::Revoked))] {
            let model = cluster_state();
            let nodes = (1..=count).map(|id| NodeInfo { id: NodeId(id), ..model.nodes[0].clone() }).collect();
            let world = world_of(ClusterState { nodes, version: Versions::SPOKEN.newest, ..model });
            assert_eq!(world.revocations.check(&issued_at(5), Decides::ThreadShard).await, Ok(()));
            tokio::time::advance(HELD_FOR).await;
            world.shard.send_replace(Some(deleted_at(5)));
            assert_eq!(world.revocations.check(&issued_at(5), Decides::ThreadShard).await, expected);
        }
    }
}
