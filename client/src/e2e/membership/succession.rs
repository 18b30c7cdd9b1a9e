//! Succession in signed groups.
//!
//! Owns: the successor of an admin who leaves, detecting a group that no one can manage, and continuing it in a new one.
//! Must not know: how the two groups are displayed.
//! Invariants: a continuation has only members who were verified in the group that it continues. Each device checks that itself.

use super::entry::{self, Change, MembershipAction as Action, NEW_GROUP};
use super::group::Group;
use super::invalid_membership;
use super::memory::id_of;
use super::state::Authority;
use crate::call::Caller;
use crate::e2e::client::{E2e, E2eError, unless_rejected};
use crate::e2e::key_store::now;
use crate::endpoints::{self, Members};
use crate::error::{ClientError, Problem};
use crate::group_endpoints;
use crate::store::StoreError;
use messenger_proto::ids::{ThreadId, UserId};

/// Whether a signed group can be managed, and how it began.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupStatus {
    /// No active admin can sign changes, or the log is full. [`E2e::continue_group`] resolves that.
    pub is_stuck: bool,
    /// The group that this one continues, if this device trusts the creator's key and has verified all first members there.
    pub continues: Option<ThreadId>,
    /// The group that an admin named when closing this one. Its own status shows whether it is a verified continuation.
    pub continued_in: Option<ThreadId>,
    /// The users who have signed rights but are not participants. Such rights end after ten minutes.
    pub absent: Vec<UserId>,
}

impl<C: Caller> E2e<C> {
    /// Whether a user is an admin for every reader, and is not known to have replaced the recorded key.
    fn can_manage(&self, group: &Group, user: &UserId) -> Result<bool, StoreError> {
        let key = group.member(user.as_str()).map(|member| member.key.clone()).unwrap_or_default();
        let has_key = if user == self.key_store.user() && self.key_store.has_account_key()? {
            self.key_store.account_key()? == key
        } else {
            self.key_store
                .peers(user)?
                .iter()
                .all(|(_, peer)| peer.gone || peer.account_key.is_empty() || peer.account_key == key)
        };
        Ok(has_key && group.authority(user.as_str(), &key) == Authority::Admin)
    }

    fn managers<'m>(&self, group: &Group, listed: &'m Members) -> Result<Vec<&'m UserId>, StoreError> {
        let mut managers = Vec::new();
        for admin in listed.participants.iter().filter(|it| it.is_admin() && !it.deactivated) {
            managers.extend(self.can_manage(group, &admin.user_id)?.then_some(&admin.user_id));
        }
        Ok(managers)
    }

    /// If only this user can manage the group, makes an active member with a trusted account key an admin on the server, and
    /// returns the change to sign. It prefers the server's other admins, and then the longest-standing member.
    pub(super) async fn appoint_successor(&self, thread: ThreadId) -> Result<Option<Change>, E2eError> {
        self.meet_members(thread).await?;
        let ((group, listed), me) = (self.reconcile(thread).await?, self.key_store.user());
        if self.managers(&group, &listed)? != [me] {
            return Ok(None);
        }
        for is_admin in [true, false] {
            for member in group
                .shared
                .members
                .iter()
                .filter(|it| !it.membership.grants.is_empty() && group.member(&it.user).is_some())
            {
                let participant = listed.participants.iter().find(|it| it.user_id.as_str() == member.user);
                let Some(user) =
                    participant.filter(|it| it.is_admin() == is_admin && !it.deactivated).map(|it| &it.user_id)
                else {
                    continue;
                };
                let key = self.key_store.account_key_of(user, false)?;
                if user != me
                    && !key.is_empty()
                    && unless_rejected(group_endpoints::promote(&self.caller, thread, user).await)?.is_some()
                {
                    return Ok(Some(Change::new(Action::Promote, &member.user, now().0, key)));
                }
            }
        }
        Ok(None)
    }

    /// Verifies the first entry's claim to continue another group. Success is remembered, because keys and members change later.
    async fn predecessor(&self, thread: ThreadId, group: &Group) -> Result<Option<ThreadId>, E2eError> {
        let origin = group.origin.as_ref().and_then(|first| Some((&first.author, entry::verify(NEW_GROUP, first)?)));
        let Some((creator, entry::Body { signer, changes, continues: Some(previous), .. })) = origin else {
            return Ok(None);
        };
        let verified = id_of(&previous.0, "continues", &[]);
        if !group.memory.has_accepted(verified) {
            unless_rejected(self.read_log(previous).await)?;
            let earlier = self.key_store.group(previous)?;
            let is_trusted = if creator == self.key_store.user() && self.key_store.has_account_key()? {
                self.key_store.account_key()? == signer || self.key_store.superseded_key(&signer)?.is_some()
            } else {
                self.key_store.user_row(creator)?.is_pinned(&signer)
            };
            // Members may have left the earlier group since.
            let are_known = changes.iter().all(|change| earlier.view.find(&change.subject).is_some());
            if !is_trusted || !are_known || earlier.member(creator.as_str()).is_none() {
                return Ok(None);
            }
            self.update_group(thread, &mut |group| group.memory.accept(verified))?;
        }
        Ok(Some(previous))
    }

    /// Fetches the status of a signed group. Returns `None` for any other thread.
    ///
    /// # Errors
    /// As [`E2e::signed_members`].
    pub async fn group_status(&self, thread: ThreadId) -> Result<Option<GroupStatus>, E2eError> {
        if !thread.is_signed_group() {
            return Ok(None);
        }
        let (group, listed) = self.reconcile(thread).await?;
        let admins = listed.participants.iter().filter(|it| it.is_admin() && !it.deactivated).map(|it| &it.user_id);
        for user in admins.chain(group.origin.iter().map(|first| &first.author)) {
            unless_rejected(Box::pin(self.devices_of(std::slice::from_ref(user))).await)?;
        }
        let signed = group.view.members.iter().filter(|member| group.memory.holds(&member.membership.grants));
        let mut absent: Vec<UserId> = signed.filter_map(|member| UserId::new(&member.user).ok()).collect();
        absent.retain(|user| listed.participants.iter().all(|participant| participant.user_id != *user));
        // A member's share of the log can be full while admins can still append.
        let is_full =
            group.is_full && listed.participants.iter().any(|it| it.is_admin() && it.user_id == *self.key_store.user());
        let is_stuck = is_full || self.managers(&group, &listed)?.is_empty();
        let continues = Box::pin(self.predecessor(thread, &group)).await?;
        Ok(Some(GroupStatus { is_stuck, continues, continued_in: group.closing().map(|it| it.successor), absent }))
    }

    /// Creates a signed group with the title and the verified, active members of another, and with this user as its admin. Returns
    /// its id. Its metadata names the earlier group under `continues`. A repeated call with the same members returns the same group.
    /// Members whose privacy settings do not let this user add them are left out.
    ///
    /// With the `os` feature, the call also copies the settings and, if this user is an admin, closes the earlier group.
    ///
    /// # Errors
    /// The code `not_linked` if this device lacks the account key, `invalid_membership` if the thread is not a signed group, or
    /// the server's error.
    pub async fn continue_group(&self, thread: ThreadId) -> Result<ThreadId, E2eError> {
        if !thread.is_signed_group() {
            return Err(invalid_membership("Only a signed group can be continued"));
        }
        let (group, listed) = self.reconcile(thread).await?;
        let kept =
            listed.participants.iter().filter(|it| !it.deactivated && group.member(it.user_id.as_str()).is_some());
        let mut users: Vec<UserId> = kept.map(|participant| participant.user_id.clone()).collect();
        // An interrupted call has closed the group. The members may have changed since, which would create another continuation.
        let created = match group.closing().filter(|closing| closing.author == *self.key_store.user()) {
            Some(closing) => Ok(closing.successor),
            None => self.create_continuation(thread, &listed, &users).await,
        };
        let created = match created {
            // One member's privacy setting must not keep the group stuck. The error names them, and they can join by a link.
            Err(E2eError::Client(ClientError::Refused(problem))) if problem.code == "contact_refused" => {
                let named =
                    problem.detail.rsplit(": ").next().and_then(|list| list.strip_suffix('.')).unwrap_or_default();
                users.retain(|user| named.split(", ").all(|name| name != user.as_str()));
                self.create_continuation(thread, &listed, &users).await
            }
            created => created,
        };
        // The TypeScript SDK loads its own version of this step on demand, which keeps the WebAssembly module small.
        #[cfg(feature = "os")]
        if let Ok(successor) = created {
            Box::pin(self.hand_over(thread, successor)).await?;
        }
        created
    }

    async fn create_continuation(
        &self,
        thread: ThreadId,
        listed: &Members,
        users: &[UserId],
    ) -> Result<ThreadId, E2eError> {
        let sign = |seed: ThreadId| {
            let title = "Link this device or restore your backup before you continue the group";
            let unlinked = ClientError::Refused(Box::new(Problem::local(409, "not_linked", title)));
            self.key_store.sign_first_entry(&seed.0, users, Some(thread))?.ok_or(E2eError::Client(unlinked))
        };
        let mut first = sign(thread)?;
        // The id of a continuation that this user has left, or that a restore has lost, would bring back its ended rights. The loop
        // visits each stored group at most once.
        while self.key_store.group(first.thread_id)? != Group::default()
            && unless_rejected(endpoints::members(&self.caller, first.thread_id).await)?.is_none()
        {
            first = sign(first.thread_id)?;
        }
        if group_endpoints::create_continuation(&self.caller, listed, users, &first).await? != first.thread_id {
            return Err(invalid_membership("The server returned another conversation"));
        }
        Ok(first.thread_id)
    }
}
