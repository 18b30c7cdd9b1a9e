//! Signed group membership: a device shares keys only with members whose addition it has verified.
//!
//! Owns: fetching a group's membership log, storing what was verified, and comparing it with the server's list of members.
//! Must not know: how a message is encrypted.
//! Invariants: the thread id alone decides whether a group is signed. Without a valid first entry, nothing is sent to such a group.
//!
//! When Ann adds Eve, `signing` appends an `entry` to the log, and the application then sends the ordinary request. The server
//! rejects Ben's next message because the device list has changed. His device reads the new entry, `state` finds that Ann's key
//! belongs to an admin, and Eve becomes a recipient.

mod entry;
mod signing;
mod state;
#[cfg(test)]
mod tests;

pub use entry::MembershipAction;
pub use signing::SignedEntry;

use super::client::{E2e, E2eError};
use super::key_store::{KeyStore, Notice, now};
use super::keys::attestation::SIGNED_GROUPS;
use super::rows::SIGNED_MEMBERS;
use crate::call::Caller;
use crate::error::{ClientError, Problem};
use crate::group_endpoints;
use crate::store::StoreError;
use messenger_proto::ids::{ThreadId, UserId};
use serde::Serialize;
use state::Group;

/// The number of requests for one reading of a log. A full log has fewer than half as many pages.
const PAGES_MAX: usize = 256;

/// A member of a signed group whose addition this device has verified.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct SignedMember {
    /// The member.
    #[serde(with = "crate::text::shown")]
    pub user_id: UserId,
    /// Whether the member is an admin, and is not known to have lost the account key with which they were appointed.
    pub is_admin: bool,
    /// Whether other members accept the additions and links that this member signs.
    pub can_add: bool,
    /// Whether a known device of the member runs a release that shares its keys with unverified members.
    pub is_outdated: bool,
}

fn invalid_membership(title: &str) -> E2eError {
    ClientError::Refused(Box::new(Problem::local(409, "invalid_membership", title))).into()
}

impl KeyStore {
    fn group(&self, thread: ThreadId) -> Result<Group, StoreError> {
        Ok(self.store.read(|view| view.get(SIGNED_MEMBERS, &thread.0))?.unwrap_or_default())
    }
}

impl<C: Caller> E2e<C> {
    /// Changes what is stored of a group in one write, and returns the result.
    fn update_group(&self, thread: ThreadId, change: &mut dyn FnMut(&mut Group)) -> Result<Group, StoreError> {
        let (group, has_changed) = self.key_store.store.write(|tx| {
            let before: Group = tx.get(SIGNED_MEMBERS, &thread.0)?.unwrap_or_default();
            let mut group = before.clone();
            change(&mut group);
            let has_changed = group != before;
            if has_changed {
                tx.put(SIGNED_MEMBERS, &thread.0, &group)?;
            }
            Ok::<_, StoreError>((group, has_changed))
        })?;
        if has_changed {
            self.forget_thread(thread);
        }
        Ok(group)
    }

    /// Fetches and verifies the entries that this device has not read.
    async fn read_log(&self, thread: ThreadId) -> Result<Group, E2eError> {
        let (own_key, started_at) = (self.key_store.account_key()?, now().0);
        for _ in 0..PAGES_MAX {
            let Group { length, head, .. } = self.key_store.group(thread)?;
            // The last known entry is fetched again, to detect a log that was restored from a backup.
            let page = group_endpoints::membership_log(&self.caller, thread, length.saturating_sub(1)).await?;
            let (mut is_valid, mut is_complete) = (true, false);
            let group = self.update_group(thread, &mut |group| {
                // A concurrent call has read further.
                if group.head != head {
                    return;
                }
                let mut entries = page.entries.iter();
                if length > 0 && entries.next().is_none_or(|last| last.hash(&group.previous_head)[..] != head[..]) {
                    return group.rewind();
                }
                is_valid =
                    entries.all(|it| group.read(thread, it, (self.key_store.user(), &own_key))) && group.length > 0;
                is_complete = group.length >= page.length;
                if is_complete {
                    group.is_rereading = false;
                    group.end_links(started_at);
                }
            })?;
            if !is_valid {
                break;
            }
            if is_complete {
                return Ok(group);
            }
        }
        Err(invalid_membership("The server did not provide this group's signed list of members"))
    }

    /// Removes the unverified users from the members that the server lists, and reports and returns them. `is_current` means that
    /// the list was just fetched.
    pub(super) async fn exclude_unverified(
        &self,
        thread: ThreadId,
        members: &mut Vec<UserId>,
        is_current: bool,
    ) -> Result<Vec<UserId>, E2eError> {
        let mut unverified = Vec::new();
        if !thread.is_signed_group() {
            return Ok(unverified);
        }
        let mut group = self.current_group(thread).await?;
        if is_current {
            group = self.update_group(thread, &mut |group| group.compare(members))?;
        }
        for user in std::mem::take(members) {
            let is_verified = group.member(user.as_str()).is_some();
            if !is_verified {
                self.notify(Notice::MemberUnverified(thread, user.clone()));
            }
            if is_verified || user == *self.key_store.user() {
                members.push(user);
            } else {
                unverified.push(user);
            }
        }
        Ok(unverified)
    }

    /// Fetches the members' devices.
    async fn meet_members(&self, thread: ThreadId) -> Result<(), E2eError> {
        match Box::pin(self.roster(thread, &[], true)).await {
            Ok(_) | Err(E2eError::Nobody) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Returns the verified members of a signed group, or `None` for any other thread. A participant who is not among them receives
    /// no keys from this device. With `fetches_devices`, the members' devices are fetched first, as for a send.
    ///
    /// # Errors
    /// [`E2eError`]. The code `invalid_membership` means that the server withholds or has replaced the log.
    pub async fn signed_members(
        &self,
        thread: ThreadId,
        fetches_devices: bool,
    ) -> Result<Option<Vec<SignedMember>>, E2eError> {
        if !thread.is_signed_group() {
            return Ok(None);
        }
        if fetches_devices {
            self.meet_members(thread).await?;
        }
        let mut found = Vec::new();
        let Group { members, is_open, .. } = self.current_group(thread).await?;
        for member in members {
            let Some(user_id) = UserId::new(&member.user).ok().filter(|_| member.is_present) else { continue };
            let key = self.key_store.account_key_of(&user_id, true)?;
            let is_unknown = key.is_empty() && user_id != *self.key_store.user();
            let has_key = !member.key.is_empty() && (is_unknown || key == member.key);
            let (is_admin, can_add) = (has_key && member.is_admin, has_key && (member.is_admin || is_open));
            let peers = self.key_store.peers(&user_id)?;
            let is_outdated = peers.iter().any(|(_, peer)| !peer.gone && peer.features & SIGNED_GROUPS == 0);
            found.push(SignedMember { user_id, is_admin, can_add, is_outdated });
        }
        Ok(Some(found))
    }
}
