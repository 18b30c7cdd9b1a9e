//! Barriers: the effects on other shards that a reply waits for.
//!
//! Owns: the kinds of barrier and their encoding.
//! Must not know: how effects are delivered.

use crate::ids::{Seq, ThreadId, UserId};
use crate::slot::Slot;

crate::wire_struct! {
    /// Outbox rows of a thread, up to an event: those of some users, or of all where none is named.
    pub struct ThreadBarrier { 1 => thread: ThreadId, 2 => seq: Seq, 3 => users: Vec<UserId> }
}

crate::wire_struct! {
    /// A user's member snapshot, up to a version.
    pub struct MemberSnapshotBarrier { 1 => user: UserId, 2 => version: u64 }
}

crate::wire_struct! {
    /// See [`OutboxBarrier::All`].
    pub struct AllBarrier {}
}

crate::wire_struct! {
    /// The marks of threads that were dormant, and the command's other barrier if it has one.
    pub struct MarksBarrier {
        1 => threads: Vec<ThreadId>,
        2 => thread: Option<Box<ThreadBarrier>>,
        3 => snapshot: Option<Box<MemberSnapshotBarrier>>,
    }
}

crate::wire_enum! {
    /// What other shards are yet to be told.
    pub enum OutboxBarrier {
        1 => Thread(ThreadBarrier),
        2 => MemberSnapshot(MemberSnapshotBarrier),
        /// Whatever there is.
        95 => All(AllBarrier),
        3 [Dormancy] => Marks(MarksBarrier),
    }
}

impl OutboxBarrier {
    /// Extends a barrier by the marks of some threads.
    #[must_use]
    pub fn with_marks(barrier: Option<Self>, mut threads: Vec<ThreadId>) -> Self {
        let (thread, snapshot) = match barrier {
            None => (None, None),
            Some(Self::Thread(thread)) => (Some(Box::new(thread)), None),
            Some(Self::MemberSnapshot(snapshot)) => (None, Some(Box::new(snapshot))),
            Some(Self::Marks(marks)) => {
                threads.extend(marks.threads);
                (marks.thread, marks.snapshot)
            }
            Some(all @ Self::All(_)) => return all,
        };
        Self::Marks(MarksBarrier { threads, thread, snapshot })
    }

    /// The slots of the rows that it waits for. [`Self::All`] has none: only a restore uses it, during which no shard splits.
    #[must_use]
    pub fn slots(&self) -> Vec<Slot> {
        let (threads, thread, snapshot) = self.parts();
        let threads = threads.iter().copied().chain(thread.map(|barrier| barrier.thread));
        threads.map(Slot::of_thread).chain(snapshot.map(|barrier| Slot::of_user(&barrier.user))).collect()
    }

    /// The threads whose marks it waits for, and its other parts. All are empty for [`Self::All`].
    #[must_use]
    pub fn parts(&self) -> (&[ThreadId], Option<&ThreadBarrier>, Option<&MemberSnapshotBarrier>) {
        match self {
            Self::Thread(thread) => (&[], Some(thread), None),
            Self::MemberSnapshot(snapshot) => (&[], None, Some(snapshot)),
            Self::Marks(marks) => (&marks.threads, marks.thread.as_deref(), marks.snapshot.as_deref()),
            Self::All(_) => (&[], None, None),
        }
    }
}
