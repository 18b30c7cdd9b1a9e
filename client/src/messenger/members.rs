//! The members of threads, as the application shows them.
//!
//! Owns: keeping those lists current, so that encrypting for any other user is reported.
//! Must not know: devices.
//! Invariants: a thread without a list is checked only against its pinned members.

use messenger_proto::ids::{ThreadId, UserId};
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

const THREADS_MAX: usize = 1_024;

#[derive(Default)]
pub(super) struct ShownMembers(Mutex<HashMap<ThreadId, Vec<UserId>>>);

impl ShownMembers {
    fn lock(&self) -> MutexGuard<'_, HashMap<ThreadId, Vec<UserId>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn of(&self, thread: ThreadId) -> Vec<UserId> {
        self.lock().get(&thread).cloned().unwrap_or_default()
    }

    pub(super) fn replace(&self, thread: ThreadId, members: Vec<UserId>) {
        let mut known = self.lock();
        if known.len() >= THREADS_MAX {
            known.clear();
        }
        known.insert(thread, members);
    }

    pub(super) fn set(&self, thread: ThreadId, user: &UserId, is_member: bool) {
        if let Some(members) = self.lock().get_mut(&thread) {
            members.retain(|member| member != user);
            members.extend(is_member.then(|| user.clone()));
        }
    }
}
