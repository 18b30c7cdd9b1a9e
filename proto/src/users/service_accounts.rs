//! Service accounts: users that an admin has designated for support or notices, and that can be in very many threads.
//!
//! Owns: the designation, the limits of such an account, and the queries that avoid reading its whole thread index.
//! Must not know: who may designate an account, or how its threads are kept in order.

use crate::ids::{ThreadId, UserId};
use crate::inbox::ThreadList;
use crate::limits::USER_THREADS_MAX_FOR_PAIRS;
use crate::query::{ActivityAnswer, ThreadActivity, UserThreadsAnswer};

/// The maximum number of a service account's threads. It bounds the work of sending a changed member snapshot to all of them.
pub const SERVICE_THREADS_MAX: usize = 1_000_000;
/// How many of its most recently active threads stand for an account that has more: as many as any other user can have.
pub const RECENT_THREADS_MAX: usize = USER_THREADS_MAX_FOR_PAIRS;
/// A service account with more threads than this is *large*: its thread list is read in stored order instead of being sorted.
/// One page examines up to this many threads.
pub const SORTED_THREADS_MAX: usize = 1_000;

crate::wire_struct! {
    /// To a user's shard: makes the user a service account, or an ordinary user again.
    pub struct SetServiceAccount { 1 => user: UserId, 2 => is_service: bool }
}

crate::wire_struct! {
    /// To a user's shard: whether the user is a service account.
    pub struct ServiceAccountQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// The response to [`ServiceAccountQuery`].
    pub struct ServiceAccountAnswer { 1 => is_service: bool }
}

crate::wire_struct! {
    /// To a user's shard: all of the user's threads, unless the account is large.
    pub struct ThreadIndexQuery {
        1 => user: UserId,
        /// As in [`crate::query::UserThreadsQuery`].
        2 => accepted: bool,
    }
}

crate::wire_struct! {
    /// The response to [`ThreadIndexQuery`].
    pub struct ThreadIndex {
        /// In order of id. Empty if the account is large.
        1 => threads: Vec<ThreadId>,
        /// See [`SORTED_THREADS_MAX`].
        2 => is_large: bool,
        3 => is_service: bool,
    }
}

crate::wire_struct! {
    /// To a user's shard: which of some threads the user is in.
    pub struct SharedThreadsQuery {
        1 => user: UserId,
        2 => threads: Vec<ThreadId>,
        /// As in [`crate::query::UserThreadsQuery`].
        3 => accepted: bool,
    }
}

crate::wire_struct! {
    /// The response to [`SharedThreadsQuery`], in the order of the query.
    pub struct SharedThreads { 1 => threads: Vec<ThreadId> }
}

crate::wire_struct! {
    /// To a user's shard: the threads from which a page of the thread list is chosen.
    pub struct ListedThreadsQuery {
        1 => user: UserId,
        2 => list: ThreadList,
        /// The end of the previous page.
        3 => after: Option<ThreadActivity>,
        /// Up to [`SORTED_THREADS_MAX`].
        4 => limit: u32,
        5 [Dormancy] => dormant: Option<crate::dormancy::DormantPageRequest>,
    }
}

crate::wire_enum! {
    /// The response to [`ListedThreadsQuery`].
    pub enum ListedThreads {
        /// Every thread of an account that is not large. The caller filters and sorts them.
        1 => All(UserThreadsAnswer),
        /// The next threads of a large account's list, most recently active first.
        2 => Next(ActivityAnswer),
        /// Replaces [`Self::All`] if the shard has applied the query's `dormant`.
        3 [Dormancy] => Divided(crate::dormancy::DormantPage),
    }
}
