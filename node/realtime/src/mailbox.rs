//! Mailbox of a session: its queue of events, bounded by bytes.
//!
//! Owns: a session's mail, bounded by bytes, and the marks that stand for what did not fit.
//! Must not know: shards, sockets, how losses are made good.
//! Invariants: it never holds more than [`MAILBOX_BYTES`] and one item; whatever is dropped leaves a mark, and marks are
//! taken before the mail that came after them. What is ephemeral lies beside the mail, at most [`EPHEMERAL_MAX`] of it,
//! is taken when there is no mail, and leaves no mark.

use super::event::{EphemeralFrame, EphemeralKind, LateReads, OwnRead, SharedChunk, SharedEvent};
use messenger_base::auth::{Identity, KeyMark};
use messenger_proto::asset::{Asset, KeptAsset};
use messenger_proto::event::UserEvent;
use messenger_proto::ids::{DeviceId, Millis, ShardId, ThreadId, UserId};
use messenger_proto::keys::{DeviceEvent, MemberDevices, PrekeysLow};
use messenger_proto::moderation::SuspensionEvent;
use messenger_proto::profile::ProfileEvent;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// Bytes of mail that wait for one session at most.
pub const MAILBOX_BYTES: usize = 256 * 1024;
/// Ephemeral frames that wait for one session at most; typing goes first.
pub const EPHEMERAL_MAX: usize = 1_024;
/// Mail kept allocated when there is none.
const IDLE_CAPACITY: usize = 8;

/// One piece of mail.
#[derive(Debug, Clone)]
pub enum Mail {
    /// Something happened in a thread.
    Event(Arc<SharedEvent>),
    /// Reads that were held back.
    Late(Arc<LateReads>),
    /// The user read a channel.
    Read(Arc<OwnRead>),
    /// The user's index changed.
    Index(UserEvent),
    /// One of the user's devices changed.
    Device(DeviceEvent),
    /// One of the user's devices has few keys left.
    Low(PrekeysLow),
    /// The user, or one of its devices, was suspended.
    Suspension(SuspensionEvent),
    /// The devices of another member of a thread changed.
    Member(MemberDevices),
    /// The user's profile changed, or that of another member of a thread.
    Profile(Arc<ProfileEvent>),
    /// The cluster looked into a file of the user's.
    Asset(Arc<KeptAsset>),
    /// The user's state in a reply thread changed: the members of the frame.
    ReplyThread(bytes::Bytes),
    /// One of the user's collections changed.
    Changed(messenger_proto::changed::Collection),
    /// Text was appended to a streamed reply.
    Chunk(Arc<SharedChunk>),
    /// A frame that is addressed to this connection: its members.
    Direct(bytes::Bytes),
}

impl Mail {
    fn weight(&self) -> usize {
        match self {
            Self::Event(event) => event.weight(),
            Self::Late(late) => late.reads.iter().map(|read| read.weight()).sum(),
            Self::Read(read) => size_of::<OwnRead>() + read.body.len(),
            Self::Index(_) => size_of::<UserEvent>(),
            Self::Device(_) => size_of::<DeviceEvent>(),
            Self::Low(_) => size_of::<PrekeysLow>(),
            Self::Suspension(_) => size_of::<SuspensionEvent>(),
            Self::ReplyThread(frame) | Self::Direct(frame) => size_of::<Self>() + frame.len(),
            Self::Changed(_) => size_of::<Self>(),
            Self::Chunk(chunk) => size_of::<SharedChunk>() + chunk.body.len(),
            Self::Member(_) => size_of::<MemberDevices>(),
            // Sessions share it.
            Self::Profile(_) => size_of::<ProfileEvent>(),
            Self::Asset(_) => size_of::<KeptAsset>() + size_of::<Asset>(),
        }
    }
}

/// Why a connection is to be closed from our side.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CloseReason {
    /// The node is going away.
    Draining,
    /// The node cannot deliver events.
    CutOff,
    /// Skipped messages are available again, and the next connection replays them.
    Rewound,
    /// A newer connection of the device took its place.
    Replaced,
    /// The device was deleted.
    Revoked,
    /// The user or the device was suspended.
    Suspended,
    /// The user was deleted.
    Deleted,
    /// The key that signed its token is not believed any more.
    Disowned,
}

/// What was lost on the way to a session since it last looked.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Losses {
    /// Threads whose mail did not fit.
    pub threads: BTreeSet<ThreadId>,
    /// Shards whose stream was interrupted.
    pub shards: BTreeSet<ShardId>,
    /// A change of the user's index or devices did not fit.
    pub index: bool,
}

impl Losses {
    /// Whether nothing was lost.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.threads.is_empty() && self.shards.is_empty() && !self.index
    }
}

/// Identifies a mailbox within the process. Unlike a memory address, it is never reused, and is the same in each run of a simulation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MailboxId(u64);

impl Default for MailboxId {
    fn default() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Self(NEXT.fetch_add(1, Ordering::Relaxed))
    }
}

/// A session's mail.
#[derive(Debug, Default)]
pub struct Mailbox {
    pub(crate) id: MailboxId,
    inner: Mutex<Inner>,
    wake: Notify,
    /// Separate from `wake`, so that waiting for a close consumes no signal for mail.
    closed: Notify,
    owner: Option<Owner>,
    /// Whether its owner may go on is to be asked.
    doubted: AtomicBool,
    /// Threads that its owner has not let in: nobody there is shown to it.
    requests: Mutex<BTreeSet<ThreadId>>,
    /// Whether there are any, which is rare.
    has_requests: AtomicBool,
}

/// Whose a mailbox is.
#[derive(Debug)]
pub struct Owner {
    /// The user.
    pub user: UserId,
    /// Its device.
    pub device: DeviceId,
}

/// What its session was opened by, or goes on with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Proof {
    /// When the token was issued.
    pub issued_at: Millis,
    /// The key that signed it.
    pub signed_by: KeyMark,
}

impl Proof {
    /// Of a verified token.
    #[must_use]
    pub fn of(identity: &Identity) -> Self {
        Self { issued_at: identity.issued_at, signed_by: identity.signed_by }
    }
}

#[derive(Debug, Default)]
struct Inner {
    mail: VecDeque<Mail>,
    bytes: usize,
    losses: Losses,
    ephemeral: BTreeMap<(EphemeralKind, UserId), Arc<EphemeralFrame>>,
    close: Option<CloseReason>,
    proof: Option<Proof>,
}

impl Mailbox {
    /// The mailbox of a device with such a token; the device's deletion asks the session to close.
    #[must_use]
    pub fn of(owner: Owner, proof: Proof) -> Self {
        let inner = Inner { proof: Some(proof), ..Inner::default() };
        Self { owner: Some(owner), inner: Mutex::new(inner), ..Self::default() }
    }

    /// Whose it is.
    #[must_use]
    pub fn owner(&self) -> Option<&Owner> {
        self.owner.as_ref()
    }

    /// What its owner is believed by.
    #[must_use]
    pub fn proof(&self) -> Option<Proof> {
        self.lock().proof
    }

    /// Its owner gave a fresh token.
    pub fn renew(&self, proof: Proof) {
        self.lock().proof = Some(proof);
    }

    /// Its owner's token counts no more if it was issued up to `at`.
    pub fn revoked(&self, at: Millis) {
        if self.proof().is_some_and(|proof| proof.issued_at <= at) {
            self.close(CloseReason::Revoked);
        }
    }

    fn is_of(&self, device: &DeviceId) -> bool {
        self.owner.as_ref().is_some_and(|owner| owner.device == *device)
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds mail, or a mark that it was lost. Whether it fitted.
    pub fn push(&self, mail: Mail) -> bool {
        // Whatever waits, and however slowly it is read.
        if let Mail::Device(event) = &mail
            && event.deleted
            && self.is_of(&event.device)
        {
            self.revoked(event.at);
        }
        // It closes whom it concerns, and tells the others nothing.
        if let Mail::Suspension(event) = &mail {
            if event.device.as_ref().is_none_or(|device| self.is_of(device)) {
                self.close(if event.deleted { CloseReason::Deleted } else { CloseReason::Suspended });
            }
            return true;
        }
        let weight = mail.weight();
        let mut inner = self.lock();
        // Chunks leave half of the mailbox to stored events, whose loss costs a read from storage.
        let capacity = if matches!(mail, Mail::Chunk(_)) { MAILBOX_BYTES / 2 } else { MAILBOX_BYTES };
        let fits = inner.bytes == 0 || inner.bytes + weight <= capacity;
        match &mail {
            // Storage will tell it: more of a thread that lost something is of no use.
            Mail::Event(event) if !fits || inner.losses.threads.contains(&event.thread) => {
                inner.losses.threads.insert(event.thread);
            }
            Mail::Late(late) if !fits || inner.losses.threads.contains(&late.thread) => {
                inner.losses.threads.insert(late.thread);
            }
            Mail::Read(read) if !fits => {
                inner.losses.threads.insert(read.thread);
            }
            Mail::Index(_) | Mail::Device(_) | Mail::Low(_) if !fits || inner.losses.index => {
                inner.losses.index = true;
            }
            Mail::Changed(_) if !fits => inner.losses.index = true,
            // It is news for those who listen, and kept nowhere.
            Mail::Member(_)
            | Mail::Chunk(_)
            | Mail::Profile(_)
            | Mail::ReplyThread(_)
            | Mail::Asset(_)
            | Mail::Direct(_)
                if !fits => {}
            _ => {
                inner.bytes += weight;
                inner.mail.push_back(mail);
            }
        }
        drop(inner);
        self.wake.notify_one();
        fits
    }

    /// Adds what is told once, in the place of what is out of date by it. Whether there was room.
    pub fn push_ephemeral(&self, frame: &Arc<EphemeralFrame>) -> bool {
        let mut inner = self.lock();
        if matches!(frame.kind, EphemeralKind::Blocked | EphemeralKind::BlockedBy) {
            inner.ephemeral.remove(&(EphemeralKind::Presence, frame.from.clone()));
        }
        let key = (frame.kind, frame.from.clone());
        let mut fits = inner.ephemeral.len() < EPHEMERAL_MAX || inner.ephemeral.contains_key(&key);
        if !fits
            && !matches!(frame.kind, EphemeralKind::Typing(_))
            && let Some(last) = inner.ephemeral.last_entry()
            && last.key().0 > frame.kind
        {
            last.remove();
            fits = true;
        }
        if fits {
            inner.ephemeral.insert(key, Arc::clone(frame));
        }
        drop(inner);
        self.wake.notify_one();
        fits
    }

    /// Takes an ephemeral frame; to be asked when there is no mail.
    #[must_use]
    pub fn pop_ephemeral(&self) -> Option<Arc<EphemeralFrame>> {
        let mut inner = self.lock();
        let ((kind, _), frame) = inner.ephemeral.pop_first()?;
        // An emptied map keeps its last node. That is useful only for typing, which is repeated.
        if inner.ephemeral.is_empty() && !matches!(kind, EphemeralKind::Typing(_)) {
            inner.ephemeral = BTreeMap::new();
        }
        Some(frame)
    }

    /// Its owner let a thread in, or has yet to.
    pub fn let_in(&self, thread: ThreadId, accepted: bool) {
        let mut requests = self.requests.lock().unwrap_or_else(PoisonError::into_inner);
        if accepted {
            requests.remove(&thread);
        } else {
            requests.insert(thread);
        }
        self.has_requests.store(!requests.is_empty(), Ordering::Release);
    }

    /// Whether its owner is shown who is there, and types, in a thread that it listens to.
    #[must_use]
    pub fn shows(&self, thread: ThreadId) -> bool {
        let is_request = || self.requests.lock().unwrap_or_else(PoisonError::into_inner).contains(&thread);
        !(self.has_requests.load(Ordering::Acquire) && is_request())
    }

    /// Marks that a shard's stream was interrupted.
    pub fn interrupted(&self, shard: ShardId) {
        self.lock().losses.shards.insert(shard);
        self.wake.notify_one();
    }

    /// Asks the session to close; the first reason counts.
    pub fn close(&self, reason: CloseReason) {
        self.lock().close.get_or_insert(reason);
        self.wake.notify_one();
        self.closed.notify_waiters();
    }

    /// Runs `work`, or returns `None` as soon as the session must close, so that an unreachable shard cannot delay the close.
    pub async fn unless_closed<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let closed = self.closed.notified();
        if self.closing().is_some() {
            return None;
        }
        tokio::select! {
            biased;
            result = work => Some(result),
            () = closed => None,
        }
    }

    /// Has the session ask whether its owner may go on, before anything else.
    pub fn doubt(&self) {
        self.doubted.store(true, Ordering::Release);
        self.wake.notify_one();
    }

    /// Whether it is to ask; once for each doubt.
    #[must_use]
    pub fn take_doubt(&self) -> bool {
        self.doubted.load(Ordering::Acquire) && self.doubted.swap(false, Ordering::AcqRel)
    }

    /// Why the session is to close, if it is.
    #[must_use]
    pub fn closing(&self) -> Option<CloseReason> {
        self.lock().close
    }

    /// Takes the marks, if there are any.
    #[must_use]
    pub fn take_losses(&self) -> Option<Losses> {
        let mut inner = self.lock();
        (!inner.losses.is_empty()).then(|| std::mem::take(&mut inner.losses))
    }

    /// Takes the oldest mail; the marks are to be taken before.
    #[must_use]
    pub fn pop(&self) -> Option<Mail> {
        let mut inner = self.lock();
        let mail = inner.mail.pop_front()?;
        inner.bytes -= mail.weight();
        if inner.mail.is_empty() && inner.mail.capacity() > IDLE_CAPACITY {
            inner.mail.shrink_to(IDLE_CAPACITY);
        }
        Some(mail)
    }

    /// Releases the capacity that a burst has left in empty queues, except for `spare` pieces of mail.
    pub fn trim(&self, spare: usize) {
        let mut inner = self.lock();
        if inner.mail.is_empty() {
            inner.mail.shrink_to(spare);
        }
        if inner.ephemeral.is_empty() {
            // An emptied map keeps its last node.
            inner.ephemeral = BTreeMap::new();
        }
    }

    /// Returns when something came since the last return, once per waiting task. Cancel-safe.
    pub async fn woken(&self) {
        self.wake.notified().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::EventKind;
    use bytes::Bytes;
    use messenger_proto::ids::{Rev, Seq, UserId};

    fn event(thread: u8, rev: u64, size: usize) -> Mail {
        let kind = EventKind::Message { sender: UserId::new("u").unwrap(), hidden_from: Vec::new() };
        let body = Bytes::from(vec![b'x'; size]);
        let thread = ThreadId([thread; 16]);
        let for_sender = Bytes::new();
        Mail::Event(Arc::new(SharedEvent {
            at: messenger_proto::ids::Millis(0),
            thread,
            rev: Rev(rev),
            seq: Some(Seq(rev)),
            kind,
            body,
            for_sender,
            for_device: Bytes::new(),
            span: None,
        }))
    }

    fn mailbox_of(device: &str) -> Mailbox {
        let (user, device) = (UserId::new("u").unwrap(), DeviceId::new(device).unwrap());
        Mailbox::of(Owner { user, device }, Proof { issued_at: Millis(5), signed_by: KeyMark(0) })
    }

    fn rev(mail: Option<Mail>) -> Option<u64> {
        match mail? {
            Mail::Event(event) => Some(event.rev.0),
            _ => None,
        }
    }

    #[test]
    fn what_does_not_fit_leaves_a_mark_and_takes_its_thread_with_it() {
        let mailbox = Mailbox::default();
        assert!(mailbox.push(event(1, 1, MAILBOX_BYTES / 2)));
        assert!(!mailbox.push(event(2, 1, MAILBOX_BYTES)));
        assert!(mailbox.push(event(2, 2, 1)), "it would fit, but its thread has a hole already");
        assert!(mailbox.push(event(1, 2, 1)));
        let losses = mailbox.take_losses().unwrap();
        assert_eq!(losses.threads, BTreeSet::from([ThreadId([2; 16])]));
        assert_eq!((rev(mailbox.pop()), rev(mailbox.pop()), rev(mailbox.pop())), (Some(1), Some(2), None));
        assert!(mailbox.take_losses().is_none());
        assert!(mailbox.push(event(2, 3, MAILBOX_BYTES * 2)), "one item fits whatever its size");
    }

    fn ephemeral(kind: EphemeralKind, from: usize, body: &'static str) -> Arc<EphemeralFrame> {
        let from = UserId::new(&format!("u{from}")).unwrap();
        Arc::new(EphemeralFrame {
            from,
            kind,
            body: Bytes::from_static(body.as_bytes()),
            away: Vec::new(),
            version: 0,
            stops: false,
        })
    }

    #[test]
    fn what_is_ephemeral_is_bounded_and_the_latest_counts() {
        let mailbox = Mailbox::default();
        let typing = EphemeralKind::Typing(ThreadId([1; 16]));
        for user in 0..EPHEMERAL_MAX {
            assert!(mailbox.push_ephemeral(&ephemeral(typing, user, "old")));
        }
        assert!(!mailbox.push_ephemeral(&ephemeral(typing, EPHEMERAL_MAX, "one too many")));
        assert!(mailbox.push_ephemeral(&ephemeral(typing, 0, "new")));
        assert!(mailbox.push_ephemeral(&ephemeral(EphemeralKind::Presence, 7, "in the place of a typing")));
        assert_eq!(mailbox.pop_ephemeral().unwrap().body, "in the place of a typing");
        assert_eq!(mailbox.pop_ephemeral().unwrap().body, "new");
        let left = std::iter::from_fn(|| mailbox.pop_ephemeral()).count();
        assert_eq!(left, EPHEMERAL_MAX - 2);
        assert!(mailbox.take_losses().is_none() && mailbox.pop().is_none());
    }

    #[test]
    fn the_first_reason_to_close_counts() {
        let mailbox = Mailbox::default();
        assert_eq!(mailbox.closing(), None);
        mailbox.close(CloseReason::Replaced);
        mailbox.close(CloseReason::Draining);
        assert_eq!(mailbox.closing(), Some(CloseReason::Replaced));
    }

    fn deletion(device: &str, at: u64) -> Mail {
        let (user, device) = (UserId::new("u").unwrap(), DeviceId::new(device).unwrap());
        Mail::Device(DeviceEvent { user, device, at: Millis(at), deleted: true })
    }

    #[test]
    fn a_device_s_deletion_closes_it_even_when_its_mailbox_is_full() {
        let mailbox = mailbox_of("d");
        assert!(mailbox.push(event(1, 1, MAILBOX_BYTES * 2)));
        assert!(!mailbox.push(deletion("e", 9)));
        assert!(mailbox.take_losses().unwrap().index, "storage tells of it");
        assert!(!mailbox.push(deletion("d", 4)));
        assert_eq!(mailbox.closing(), None, "its token is newer");
        assert!(!mailbox.push(deletion("d", 5)));
        assert_eq!(mailbox.closing(), Some(CloseReason::Revoked));
    }

    #[test]
    fn a_suspension_closes_its_user_s_mailboxes_however_full_they_are() {
        let suspension = |device: Option<&str>| {
            let device = device.map(|name| DeviceId::new(name).unwrap());
            Mail::Suspension(SuspensionEvent { user: UserId::new("u").unwrap(), device, deleted: false })
        };
        let mailbox = mailbox_of("d");
        assert!(mailbox.push(event(1, 1, MAILBOX_BYTES * 2)));
        assert!(mailbox.push(suspension(Some("e"))));
        assert_eq!(mailbox.closing(), None, "another device");
        assert!(mailbox.push(suspension(Some("d"))));
        assert_eq!(mailbox.closing(), Some(CloseReason::Suspended));
        let other = mailbox_of("e");
        other.push(suspension(None));
        assert_eq!(other.closing(), Some(CloseReason::Suspended));
        let deleted = mailbox_of("d");
        let event = SuspensionEvent { user: UserId::new("u").unwrap(), device: None, deleted: true };
        deleted.push(Mail::Suspension(event));
        assert_eq!(deleted.closing(), Some(CloseReason::Deleted));
    }

    #[tokio::test]
    async fn a_wake_up_is_not_lost_when_nobody_waits() {
        let mailbox = Mailbox::default();
        mailbox.interrupted(ShardId(3));
        mailbox.woken().await;
        assert_eq!(mailbox.take_losses().unwrap().shards, BTreeSet::from([ShardId(3)]));
    }
}
