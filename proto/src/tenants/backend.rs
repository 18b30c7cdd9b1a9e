//! Requests that only an application's backend makes.
//!
//! Every other request has the backend's authority if its user is a [backend](UserId::is_backend).
//!
//! Owns: threads under the application's own ids, the list of a tenant's threads, and the management of users.
//! Must not know: which credential is a backend's.

use crate::ids::{Millis, ThreadId, UserId};
use crate::metadata::ThreadFilter;
use crate::model::Thread;
use crate::profile::{Profile, UpdateProfile};
use crate::user_roles::UserRole;

/// The maximum number of bytes in the application's own id of a thread.
pub const EXTERNAL_ID_MAX: usize = 128;
/// The maximum number of threads that one query examines in a shard.
pub const EXAMINED_THREADS_MAX: usize = 10_000;

/// Whether a text can be the application's own id of a thread.
#[must_use]
pub fn is_external_id(id: &str) -> bool {
    id.len() <= EXTERNAL_ID_MAX
        && id.starts_with(|first: char| first.is_ascii_alphanumeric() || "_!".contains(first))
        && id.chars().all(|char| char.is_ascii_alphanumeric() || "_.~:@!-".contains(char))
}

crate::wire_struct! {
    /// The part of [`crate::command::CreateThread`] that only a backend sets. Such a thread never appoints an admin by itself.
    pub struct ManagedThread {
        1 => external_id: String,
        /// The first members who are admins.
        2 => admins: Vec<UserId>,
    }
}

crate::wire_struct! {
    /// Lists a shard's threads in the tenant of `viewer`, who is a backend.
    pub struct BackendThreadsQuery {
        1 => viewer: UserId,
        /// The threads to examine. Without them, the shard examines all threads of the tenant.
        2 => among: Option<Vec<ThreadId>>,
        3 => filter: Option<ThreadFilter>,
        /// Only threads whose last activity is at or after this time.
        4 => active_since: Option<Millis>,
        /// Only threads whose last activity is before this time.
        5 => active_before: Option<Millis>,
        /// Orders by last activity, newest first, instead of by id. Fails if there are more than [`EXAMINED_THREADS_MAX`] threads.
        6 => by_activity: bool,
        7 => after: Option<ThreadPosition>,
        8 => limit: u32,
    }
}

crate::wire_struct! {
    /// A position in the backend's list of threads, which is in ascending order of this type.
    #[derive(Copy, PartialOrd, Ord)]
    pub struct ThreadPosition {
        /// Decreases with the last activity if the list is ordered by it. Otherwise it is the thread's slot.
        1 => rank: u64,
        2 => thread: ThreadId,
    }
}

crate::wire_struct! {
    /// A shard's part of the backend's list of threads.
    pub struct BackendThreads {
        1 => threads: Vec<BackendThread>,
        /// The position up to which the shard has searched, if it has more threads.
        2 => stopped_at: Option<ThreadPosition>,
    }
}

crate::wire_struct! {
    /// A thread in the backend's list.
    pub struct BackendThread { 1 => position: ThreadPosition, 2 => thread: Thread, 3 => external_id: Option<String> }
}

crate::wire_struct! {
    /// Lists a shard's users in the tenant of `viewer`, who is a backend, in order of their ids.
    pub struct ExportedUsersQuery { 1 => viewer: UserId, 2 => after: Option<UserId>, 3 => limit: u32 }
}

crate::wire_struct! {
    /// A page of a tenant's users. It can be empty without being the last.
    #[derive(Default)]
    pub struct ExportedUsers {
        1 => users: Vec<ExportedUser>,
        /// The `after` of the next page.
        2 => next: Option<UserId>,
    }
}

crate::wire_struct! {
    /// A user in the export of a tenant.
    pub struct ExportedUser { 1 => user: UserId, 2 => profile: Box<Profile>, 3 => is_banned: bool }
}

crate::wire_code! {
    /// A part of a profile that the backend can lock.
    pub enum ProfileField {
        1 => DisplayName = "display_name",
        2 => FirstName = "first_name",
        3 => LastName = "last_name",
        4 => Picture = "picture",
        /// The status message, its emoji and its expiry.
        5 => Status = "status",
        6 => Metadata = "metadata",
    }
}

crate::wire_struct! {
    /// Creates or changes a profile, including its locked fields. Anything that is `None` is unchanged.
    pub struct ManageUser {
        1 => user: UserId,
        2 => change: Option<Box<UpdateProfile>>,
        3 => role: Option<UserRole>,
        /// Replaces the list of fields that the user cannot change.
        4 => locked: Option<Vec<ProfileField>>,
    }
}
