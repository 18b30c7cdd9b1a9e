//! Dormant threads: those whose state for a member is stored at the member's shard, so that a wake need not visit them.
//!
//! Owns: the commands and queries that make a thread dormant, and the state that the member's shard stores.
//! Must not know: when a node sends them, or how a change is detected.

use crate::ids::{DeviceId, MessageId, Millis, Rev, Seq, ThreadId, UserId};
use crate::inbox::ThreadList;
use crate::limits::THREAD_MEMBERS_MAX;
use crate::model::ThreadSummary;
use crate::query::{ThreadActivity, UserThreadsAnswer};
use crate::unread::UnreadThread;
use crate::weight::{BASE, ITEM};
use bytes::Bytes;

/// A larger channel never becomes dormant, because its next change would have to mark too many members.
pub const DORMANT_MEMBERS_MAX: usize = THREAD_MEMBERS_MAX;
/// The most devices of a user for which a thread is dormant. Another device replaces the oldest.
pub const DORMANT_DEVICES_MAX: usize = 8;
/// A larger row of the thread list is not copied to the member's shard.
pub const DORMANT_SUMMARY_BYTES_MAX: usize = 4_096;
/// The most items in one command or query.
pub const DORMANT_BATCH_MAX: usize = 128;
/// The most threads in a `watch` frame.
pub const WATCHED_THREADS_MAX: usize = 100;

crate::wire_struct! {
    /// A thread that may become dormant, and its revision at that moment.
    #[derive(Copy)]
    pub struct IdleThread {
        1 => thread: ThreadId,
        2 => rev: Rev,
        /// The user's read marker, if the thread is a channel. Moving it takes no revision.
        3 => read: Option<MessageId>,
    }
}

crate::wire_struct! {
    /// A device that has found an idle thread.
    pub struct DormancyRequest {
        1 => idle: IdleThread,
        2 => user: UserId,
        3 => device: DeviceId,
        /// As in [`crate::query::ResumeQuery`].
        4 => last_seen: Option<MessageId>,
    }
}

crate::wire_struct! {
    /// To the shard of some threads: makes each thread mark the user at its next change. A thread that has changed is skipped.
    pub struct MakeDormant { 1 => requests: Vec<DormancyRequest> }
}

crate::wire_struct! {
    /// To the shard of some threads: what the users' shards should store, for the requests that [`MakeDormant`] has accepted.
    pub struct DormantCopiesQuery { 1 => requests: Vec<DormancyRequest> }
}

crate::wire_struct! {
    /// The response to [`DormantCopiesQuery`]. It omits a thread that has events to replay to the device.
    pub struct DormantCopies { 1 => copies: Vec<DormantCopy> }
}

crate::wire_struct! {
    /// The state of a dormant thread for one device.
    pub struct DormantCopy {
        1 => user: UserId,
        2 => thread: ThreadId,
        /// The thread's last event.
        3 => seq: Seq,
        4 => overview: ThreadOverview,
        5 => device: CaughtUpDevice,
        /// The encoded [`ThreadSummary`], unless it is too large or the thread is hidden.
        6 => summary: Option<Bytes>,
    }
}

crate::wire_struct! {
    /// What a dormant thread contributes to a member's thread list and unread counts.
    pub struct ThreadOverview {
        /// When the thread became dormant. It increases each time, and so identifies this period of dormancy.
        1 => since: Millis,
        /// `None` if the thread is in neither list.
        2 => list: Option<ThreadList>,
        3 => active_at: Millis,
        /// Its `muted` field is set when it is returned.
        4 => unread: Option<UnreadThread>,
        5 => muted_until: Option<Millis>,
    }
}

crate::wire_struct! {
    /// A device to which a thread has nothing to replay.
    pub struct CaughtUpDevice {
        1 => device: DeviceId,
        /// The `last_seen` that the device presented, if any. An earlier one could replay acknowledged events.
        3 => last_seen: Option<MessageId>,
    }
}

impl CaughtUpDevice {
    /// Whether the thread has nothing to replay to a device that presents `last_seen`. A device that presents none continues from its
    /// acknowledgements, so it never receives more.
    #[must_use]
    pub fn covers(&self, device: &DeviceId, last_seen: Option<MessageId>) -> bool {
        self.device == *device
            && last_seen.is_none_or(|presented| self.last_seen.is_some_and(|known| known <= presented))
    }
}

crate::wire_struct! {
    /// To the shard of some users: stores copies, unless their threads have marked the users since.
    pub struct StoreDormant {
        /// The [history](crate::meta::ClusterState::history_id) from before the threads became dormant.
        1 => history: u64,
        2 => copies: Vec<DormantCopy>,
    }
}

impl StoreDormant {
    pub(crate) fn weight(&self) -> usize {
        self.copies.iter().map(|copy| BASE + ITEM + copy.summary.as_ref().map_or(0, Bytes::len)).sum()
    }
}

crate::wire_struct! {
    /// Requests a thread index without the threads that are dormant for the query's device, or for any device if it names none.
    #[derive(Copy)]
    pub struct OmitDormant {
        /// The current history. Copies from another one are ignored.
        1 => history: u64,
        2 => last_seen: Option<MessageId>,
    }
}

crate::wire_struct! {
    /// Requests the part of a page of the thread list that the user's shard has.
    pub struct DormantPageRequest {
        1 => history: u64,
        2 => device: DeviceId,
        /// A thread with later activity is treated as active.
        3 => active_until: Millis,
    }
}

crate::wire_struct! {
    /// The response to a [`DormantPageRequest`].
    #[derive(Default)]
    pub struct DormantPage {
        /// The threads whose shards must be queried, in order of id.
        1 => active: Vec<ThreadId>,
        /// The next dormant threads of the list, most recently active first.
        2 => dormant: Vec<ThreadActivity>,
        /// The rows of those of them that have a copy for the device.
        3 => summaries: Vec<ThreadSummary>,
    }
}

crate::wire_struct! {
    /// To a user's shard: the unread counts of the user's dormant threads, and the ids of the other threads.
    pub struct DormantUnreadQuery {
        1 => user: UserId,
        /// With `None`, every thread is treated as active.
        2 => history: Option<u64>,
    }
}

crate::wire_struct! {
    /// The response to [`DormantUnreadQuery`].
    pub struct DormantUnread { 1 => active: UserThreadsAnswer, 2 => unread: Vec<UnreadThread> }
}

impl crate::query::Query {
    /// Makes the query treat every thread as active, if `must_ignore` returns true. It is called only for a query that uses copies.
    pub fn ignore_dormant_if(&mut self, must_ignore: impl FnOnce() -> bool) {
        match self {
            Self::UserState(query) => query.dormant = query.dormant.filter(|_| !must_ignore()),
            Self::ListedThreads(query) => query.dormant = query.dormant.take().filter(|_| !must_ignore()),
            Self::DormantUnread(query) => query.history = query.history.filter(|_| !must_ignore()),
            _ => {}
        }
    }
}
