//! Signed group membership: a device shares keys only with members whose addition it has verified.
//!
//! Owns: fetching a group's membership log, storing what was verified, and comparing it with the server's list of members.
//! Must not know: how a message is encrypted.
//! Invariants: the thread id alone decides whether a group is signed. Without a valid first entry, nothing is sent to such a group.
//!
//! When Ann adds Eve, `signing` appends an `entry` to the log, and the application then sends the ordinary request. The server
//! rejects Ben's next message because the device list has changed. His device reads the new entry, `group` finds that Ann's key
//! belongs to an admin, and Eve becomes a recipient.

mod closed;
mod entry;
mod group;
#[cfg(feature = "os")]
mod handover;
mod memory;
mod migrations;
mod signing;
mod state;
mod succession;
#[cfg(test)]
mod tests;

pub(super) use closed::{FORBIDDEN, closed};
pub use entry::MembershipAction;
pub(super) use memory::Memory;
pub use signing::SignedEntry;
pub use succession::GroupStatus;

use super::backup::knowledge;
use super::client::{E2e, E2eError, unless_rejected};
use super::key_store::{KeyStore, Notice, now};
use super::keys::attestation::SIGNED_GROUPS;
use super::rows::{self, SIGNED_MEMBERS};
use crate::call::Caller;
use crate::endpoints::{self, Members};
use crate::error::{ClientError, Problem};
use crate::group_endpoints;
use crate::store::{StoreError, Tx};
use group::{Group, Reader};
use messenger_proto::ids::{ThreadId, UserId};
use migrations::ReleasedGroup;
use serde::Serialize;
use state::Authority;

/// The number of requests for one reading of a log. It allows four passes over a full log.
const PAGES_MAX: usize = 512;
/// The number of times that the log is compared with the participants while either keeps changing.
const COMPARISONS_MAX: usize = 4;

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
        Ok(self.store.read(|view| view.get(rows::SIGNED_GROUPS, &thread.0))?.unwrap_or_default())
    }

    fn released_group(&self, thread: ThreadId) -> Result<Option<ReleasedGroup>, StoreError> {
        self.store.read(|view| view.get(SIGNED_MEMBERS, &thread.0))
    }
}

messenger_proto::wire_struct! {
    /// The field that a group's row has in every release.
    struct Position { 1 => length: u32 }
}

/// The signed groups that this device has read. A group can be listed twice.
pub(super) fn stored_groups(tx: &Tx<'_>) -> Result<Vec<ThreadId>, StoreError> {
    let rows = [tx.with_prefix::<Position>(rows::SIGNED_GROUPS, b"")?, tx.with_prefix(SIGNED_MEMBERS, b"")?].concat();
    Ok(rows.iter().filter_map(|(key, _)| Some(ThreadId(*key.first_chunk()?))).collect())
}

impl<C: Caller> E2e<C> {
    /// Changes what is stored of a group in one write, and returns the result.
    fn update_group(&self, thread: ThreadId, change: &mut dyn FnMut(&mut Group)) -> Result<Group, StoreError> {
        let (group, has_changed) = self.key_store.store.write(|tx| {
            let before: Group = tx.get(rows::SIGNED_GROUPS, &thread.0)?.unwrap_or_default();
            let mut group = before.clone();
            change(&mut group);
            let has_changed = group != before;
            if has_changed {
                tx.put(rows::SIGNED_GROUPS, &thread.0, &group)?;
            }
            if group.memory != before.memory {
                knowledge::mark_group(tx, thread)?;
            }
            Ok::<_, StoreError>((group, has_changed))
        })?;
        if has_changed {
            self.forget_thread(thread);
        }
        Ok(group)
    }

    pub(super) fn merge_group(&self, thread: ThreadId, saved: &Memory, is_restore: bool) -> Result<(), StoreError> {
        if self.update_group(thread, &mut |group| group.merge(saved, is_restore))?.memory != *saved {
            self.key_store.store.write(|tx| knowledge::mark_group(tx, thread))?;
        }
        Ok(())
    }

    /// The memory of a group, for the backup. The state of release 0.4.0 is converted first.
    pub(super) async fn group_memory(&self, thread: ThreadId) -> Result<Memory, E2eError> {
        if self.key_store.released_group(thread)?.is_some() && self.key_store.group(thread)?.length == 0 {
            unless_rejected(self.read_log(thread).await)?;
        }
        Ok(self.key_store.group(thread)?.memory)
    }

    /// Fetches and verifies the entries that this device has not read.
    async fn read_log(&self, thread: ThreadId) -> Result<Group, E2eError> {
        let (account_key, released) = (&self.key_store.account_key()?, self.key_store.released_group(thread)?);
        for _ in 0..PAGES_MAX {
            let Group { length, head, .. } = self.key_store.group(thread)?;
            // The last known entry is fetched again, to detect a log that was restored from a backup.
            let page = group_endpoints::membership_log(&self.caller, thread, length.saturating_sub(1)).await?;
            let reader = Reader { user: self.key_store.user(), account_key, now: now().0 };
            let (mut is_valid, mut is_complete) = (true, false);
            let group = self.update_group(thread, &mut |group| {
                // A concurrent call has read further.
                if group.head != head {
                    return;
                }
                let mut entries = page.entries.iter();
                if length > 0 && entries.next().is_none_or(|last| last.hash(&group.previous_head)[..] != head[..]) {
                    return group.displace();
                }
                for entry in entries {
                    is_valid = is_valid && group.read(thread, entry, reader);
                    if let Some(released) = released.as_ref().filter(|released| is_valid && released.head == group.head)
                    {
                        group.inherit(released);
                    }
                }
                is_valid &= group.length > 0;
                if is_valid && group.length >= page.length {
                    if let Some(released) = released.as_ref().filter(|_| !group.has_inherited) {
                        group.inherit(released);
                    }
                    is_complete = group.complete(reader.now);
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

    /// Reads the log, ends the rights that the server does not list, and signs what is overdue if this device can. Returns the
    /// result, and the group as the server lists it.
    async fn reconcile(&self, thread: ThreadId) -> Result<(Group, Members), E2eError> {
        let mut comparisons = 0;
        loop {
            comparisons += 1;
            // The participants are fetched after the log, so that they include everyone whose join was read.
            let read = Box::pin(self.current_group(thread)).await?;
            let listed = endpoints::members(&self.caller, thread).await?;
            let reader =
                Reader { user: self.key_store.user(), account_key: &self.key_store.account_key()?, now: now().0 };
            let mut compared = read.clone();
            compared.compare(&listed.participants, reader.now);
            if compared.memory != read.memory {
                // An admin's last entries, such as the appointment of a successor, must be read before their rights end.
                self.read_log(thread).await?;
            }
            let mut is_current = false;
            let group = self.update_group(thread, &mut |group| {
                // A concurrent call may have seen later participants.
                is_current = group.head == read.head && group.view == read.view;
                if is_current {
                    group.compare(&listed.participants, reader.now);
                }
            })?;
            let overdue = if group.is_full { Vec::new() } else { group.overdue(reader) };
            if is_current && (overdue.is_empty() || comparisons == COMPARISONS_MAX) {
                return Ok((group, listed));
            }
            if comparisons == COMPARISONS_MAX {
                return Err(E2eError::Changing);
            }
            if is_current {
                // After a conflict, the changes are determined again, because the other entry may have added the same member.
                unless_rejected(
                    Box::pin(self.append_after(thread, &group, self.key_store.signing_key()?.as_ref(), overdue)).await,
                )?;
            }
        }
    }

    /// Removes the unverified users from the members that the server lists, and reports and returns them.
    pub(super) async fn exclude_unverified(
        &self,
        thread: ThreadId,
        members: &mut Vec<UserId>,
    ) -> Result<Vec<UserId>, E2eError> {
        let mut unverified = Vec::new();
        if !thread.is_signed_group() {
            return Ok(unverified);
        }
        let (group, _) = self.reconcile(thread).await?;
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
    /// An admin's device also signs removals that were unsigned, and confirms joins by links that expire. Call it whenever the
    /// group's members change.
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
        let (group, _) = self.reconcile(thread).await?;
        for member in group.view.members.iter().filter(|member| group.memory.holds(&member.membership.grants)) {
            let Ok(user_id) = UserId::new(&member.user) else { continue };
            let key = self.key_store.account_key_of(&user_id, true)?;
            let authority = if user_id == *self.key_store.user() {
                group.authority(&member.user, &key)
            } else {
                group.view.authority(&member.user, if key.is_empty() { &member.key } else { &key }, &group.memory)
            };
            let (is_admin, can_add) = (authority == Authority::Admin, authority >= Authority::Inviter);
            let peers = self.key_store.peers(&user_id)?;
            let is_outdated = peers.iter().any(|(_, peer)| !peer.gone && peer.features & SIGNED_GROUPS == 0);
            found.push(SignedMember { user_id, is_admin, can_add, is_outdated });
        }
        Ok(Some(found))
    }
}
