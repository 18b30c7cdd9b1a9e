//! Pinned members of threads.
//!
//! Owns: which users a thread's messages were last encrypted for, and which changes of that list are allowed.
//! Must not know: devices, or where a list of members came from.
//! Invariants: a direct thread never has more than the two users that it was pinned with. A change of a group is reported before
//! it is stored, so a crash can repeat a report but not lose one.

use super::client::{E2e, E2eError};
use super::key_store::{KeyStore, News, Notice};
use super::rows::MEMBERS;
use crate::call::Caller;
use crate::error::{ClientError, Problem};
use crate::store::{StoreError, Tx};
use messenger_proto::ids::{ThreadId, UserId};

messenger_proto::wire_struct! {
    /// See [`MEMBERS`].
    struct MembersRow { 1 => users: Vec<UserId>, 2 => is_direct: bool }
}

fn unexpected_recipient() -> E2eError {
    let title = "Nothing was sent: the server lists another user in this direct conversation";
    ClientError::Refused(Box::new(Problem::local(409, "unexpected_recipient", title))).into()
}

/// Whether a user cannot have sent a message in a thread, because it is a direct thread of two others.
pub(super) fn is_outsider(tx: &Tx<'_>, thread: ThreadId, user: &UserId) -> Result<bool, StoreError> {
    let row: Option<MembersRow> = tx.get(MEMBERS, &thread.0)?;
    Ok(row.is_some_and(|row| row.is_direct && row.users.len() == 2 && !row.users.contains(user)))
}

impl KeyStore {
    fn pinned(&self, thread: ThreadId) -> Result<Option<MembersRow>, StoreError> {
        self.store.read(|view| view.get(MEMBERS, &thread.0))
    }

    pub(super) fn is_pinned(&self, thread: ThreadId) -> Result<bool, StoreError> {
        Ok(self.pinned(thread)?.is_some())
    }

    /// Records a thread's members as the user first sees them. A direct thread is then never encrypted for anyone else, and later
    /// changes of a group are reported as [`Notice`]s. A group that is already pinned keeps its pin.
    ///
    /// # Errors
    /// The code `unexpected_recipient` if a direct thread is already pinned as a group or with another user; or the store failed.
    pub fn pin_members(&self, thread: ThreadId, users: &[UserId], is_direct: bool) -> Result<(), E2eError> {
        let known = self.pinned(thread)?;
        let mut row = match &known {
            Some(_) if !is_direct => return Ok(()),
            Some(row) if !row.is_direct => return Err(unexpected_recipient()),
            Some(row) => row.clone(),
            None => MembersRow { users: vec![self.user.clone()], is_direct },
        };
        for user in users {
            if !row.users.contains(user) {
                row.users.push(user.clone());
            }
        }
        if is_direct && row.users.len() > 2 {
            return Err(unexpected_recipient());
        }
        if known.as_ref() != Some(&row) {
            self.store.write(|tx| tx.put(MEMBERS, &thread.0, &row))?;
        }
        Ok(())
    }
}

impl<C: Caller> E2e<C> {
    /// Checks the users that a message is about to be encrypted for against the pin, and against `shown`, the members that the
    /// caller knows of. Returns whether the thread is direct. `unverified` users are reported separately.
    pub(super) fn check_members(
        &self,
        thread: ThreadId,
        (users, is_direct): (&[UserId], bool),
        shown: &[UserId],
        unverified: &[UserId],
    ) -> Result<bool, E2eError> {
        let shown = if shown.is_empty() { users } else { shown };
        if !self.key_store.is_pinned(thread)? {
            self.key_store.pin_members(thread, shown, is_direct)?;
        }
        let pinned = self.key_store.pinned(thread)?.ok_or(StoreError::Damaged("a thread's members are missing"))?;
        if pinned.is_direct {
            return self.key_store.pin_members(thread, users, true).map(|()| true);
        }
        let mut has_changed = false;
        for user in users.iter().filter(|user| *user != self.key_store.user()) {
            let (is_pinned, is_shown) = (pinned.users.contains(user), shown.contains(user));
            if !is_shown {
                self.tell(vec![News::Joined(user.clone())]);
            }
            if !is_pinned || !is_shown {
                self.notify(Notice::RecipientAdded(thread, user.clone()));
            }
            has_changed |= !is_pinned;
        }
        for user in pinned.users.iter().filter(|user| !users.contains(user) && *user != self.key_store.user()) {
            if !unverified.contains(user) {
                self.notify(Notice::RecipientRemoved(thread, user.clone()));
            }
            has_changed = true;
        }
        if has_changed {
            let row = MembersRow { users: users.to_vec(), is_direct: false };
            self.key_store.store.write(|tx| tx.put(MEMBERS, &thread.0, &row))?;
        }
        Ok(false)
    }
}
