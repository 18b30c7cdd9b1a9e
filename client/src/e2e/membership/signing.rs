//! Signing changes to a group's membership.
//!
//! Owns: the entries that this device writes, the account keys that they record, and the secret of an invite link.
//! Must not know: the requests that change the server's list of members.
//! Invariants: an addition is signed only for users whom the caller names. The secret of a link is
//! neither stored nor sent. A restriction applies on this device even if the server rejects its entry.

use super::entry::{self, Change, MembershipAction as Action, NEW_GROUP, public_key};
use super::group::{Group, Reader};
use super::invalid_membership;
use super::state::Authority;
use crate::call::Caller;
use crate::e2e::client::{E2e, E2eError, unless_rejected};
use crate::e2e::key_store::{KeyStore, now};
use crate::error::{ClientError, Problem};
use crate::group_endpoints;
use crate::store::StoreError;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use bytes::Bytes;
use messenger_proto::ids::{ThreadId, UserId};
use serde::Serialize;
use sha2::{Digest, Sha256};
use vodozemac::Ed25519SecretKey;

/// The number of attempts to append an entry while other members append theirs.
const ATTEMPTS_MAX: usize = 16;

/// An entry that is sent with the request that creates or joins a signed group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct SignedEntry {
    /// The group. Reject a response that names another thread.
    #[serde(with = "crate::text::shown")]
    pub thread_id: ThreadId,
    /// The value of the request's `membership_entry`.
    pub entry: String,
}

/// The signed group that the server's part of an invite code names.
fn group_of(code: &str) -> Option<ThreadId> {
    let bytes = URL_SAFE_NO_PAD.decode(code.strip_prefix("ti_")?).ok()?;
    Some(ThreadId(*bytes.first_chunk()?)).filter(|thread| thread.is_signed_group())
}

impl KeyStore {
    /// The account key of a user's current devices; empty if none is known or they differ. A key that caused a warning is returned
    /// only with `accepts_suspect`.
    pub(super) fn account_key_of(&self, user: &UserId, accepts_suspect: bool) -> Result<Bytes, StoreError> {
        if user == self.user() {
            return self.account_key();
        }
        let peers = self.peers(user)?;
        let mut current = peers.iter().map(|(_, peer)| peer).filter(|peer| !peer.gone && !peer.account_key.is_empty());
        let key = current.next().map(|peer| peer.account_key.clone()).unwrap_or_default();
        let is_suspect = !self.user_row(user)?.is_pinned(&key);
        let is_usable = current.all(|peer| peer.account_key == key) && (accepts_suspect || !is_suspect);
        Ok(if is_usable { key } else { Bytes::new() })
    }

    /// Signs the first entry of a group with these members, or returns `None` if this device lacks the account key. `request_key` is
    /// the request's idempotency key, so that a retry creates the same group.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn sign_new_group(&self, request_key: &str, members: &[UserId]) -> Result<Option<SignedEntry>, StoreError> {
        self.sign_first_entry(request_key.as_bytes(), members, None)
    }

    pub(super) fn sign_first_entry(
        &self,
        seed: &[u8],
        members: &[UserId],
        continues: Option<ThreadId>,
    ) -> Result<Option<SignedEntry>, StoreError> {
        let Some(key) = self.signing_key()? else { return Ok(None) };
        let mut changes: Vec<Change> = Vec::new();
        for user in members.iter().chain([self.user()]).map(UserId::as_str) {
            // The server orders members who join together by id when it chooses the next admin.
            if let Err(at) = changes.binary_search_by(|change| change.subject.as_str().cmp(user)) {
                changes.insert(at, Change::new(Action::Add, user, 1, Bytes::new()));
            }
        }
        changes.push(Change::new(Action::Promote, self.user().as_str(), 2, public_key(&key)));
        let previous = Bytes::copy_from_slice(&Sha256::digest(seed));
        let entry = entry::sign_body(
            NEW_GROUP,
            (self.user(), &key),
            &entry::Body { previous, signer: public_key(&key), changes, continues },
        );
        Ok(Some(SignedEntry { thread_id: entry.group_id(), entry: STANDARD.encode(&entry.content) }))
    }

    /// Signs this user's join with a code from [`E2e::sign_invite`]. Send only the part of the code before its dot to the server.
    ///
    /// # Errors
    /// The code `invalid_membership` if the invite code is malformed; or the store failed.
    pub fn sign_join(&self, code: &str) -> Result<SignedEntry, E2eError> {
        let parsed = code.split_once('.').and_then(|(code, secret)| {
            let secret: [u8; 32] = URL_SAFE_NO_PAD.decode(secret).ok()?.try_into().ok()?;
            Some((group_of(code)?, Ed25519SecretKey::from_slice(&secret)))
        });
        let (thread_id, key) = parsed.ok_or_else(|| invalid_membership("The invite link is incomplete or mistyped"))?;
        let change = Change::new(Action::Join, self.user().as_str(), now().0, self.account_key()?);
        let entry = entry::sign(thread_id, (self.user(), &key), crate::fresh_key().into(), vec![change]);
        Ok(SignedEntry { thread_id, entry: STANDARD.encode(&entry.content) })
    }
}

impl<C: Caller> E2e<C> {
    /// Reads the log. If it records an account key that this user has since replaced, that key signs the current one.
    pub(super) async fn current_group(&self, thread: ThreadId) -> Result<Group, E2eError> {
        let (group, me) = (self.read_log(thread).await?, self.key_store.user().as_str());
        let recorded = group.shared.find(me).filter(|_| !group.is_full).map(|own| own.key.clone()).unwrap_or_default();
        let Some(superseded) = self.key_store.superseded_key(&recorded)? else { return Ok(group) };
        let change = Change::new(Action::Rekey, me, now().0, self.key_store.account_key()?);
        unless_rejected(self.append(thread, Some(superseded), vec![change]).await)?;
        self.read_log(thread).await
    }

    /// Appends an entry if `read` has the whole log, and applies it on this device. Without a key, other users accept only its
    /// restrictions.
    pub(super) async fn append_after(
        &self,
        thread: ThreadId,
        read: &Group,
        key: Option<&Ed25519SecretKey>,
        changes: Vec<Change>,
    ) -> Result<(), E2eError> {
        let user = self.key_store.user();
        let entry = entry::sign(thread, (user, key.unwrap_or(&Ed25519SecretKey::new())), read.head.clone(), changes);
        if key.is_none() {
            self.update_group(thread, &mut |group| group.adopt(&entry, &read.head))?;
        }
        match group_endpoints::append_membership(&self.caller, thread, read.length, &entry.content).await {
            Err(ClientError::Refused(problem)) if problem.code == "quota_exceeded" => {
                self.update_group(thread, &mut |group| group.is_full = true)?;
                let title = "The change was not signed, because the group's membership log or your share of it is full";
                return Err(ClientError::Refused(Box::new(Problem::local(problem.status, &problem.code, title))).into());
            }
            appended => appended?,
        }
        let reader = Reader { user, account_key: &self.key_store.account_key()?, now: now().0 };
        self.update_group(thread, &mut |group| {
            group.is_full = false;
            if group.head == read.head {
                group.read(thread, &entry, reader);
            }
        })?;
        Ok(())
    }

    /// The same at the end of the log, while other members append too.
    async fn append(
        &self,
        thread: ThreadId,
        key: Option<Ed25519SecretKey>,
        changes: Vec<Change>,
    ) -> Result<(), E2eError> {
        let mut group = self.key_store.group(thread)?;
        for _ in 0..ATTEMPTS_MAX {
            match self.append_after(thread, &group, key.as_ref(), changes.clone()).await {
                Err(E2eError::Client(error)) if error.code() == "conflict" => group = self.read_log(thread).await?,
                appended => return appended,
            }
        }
        Err(E2eError::Changing)
    }

    /// The changes that record the members' keys, which they need once everyone may add members.
    async fn members_keys(&self, thread: ThreadId) -> Result<Vec<Change>, E2eError> {
        self.meet_members(thread).await?;
        let (group, mut changes) = (self.key_store.group(thread)?, Vec::new());
        for member in group.view.members.iter().filter(|it| it.membership.was_listed && it.key.is_empty()) {
            if let (Ok(user), Authority::Member | Authority::Inviter) =
                (UserId::new(&member.user), group.view.rank(&member.user, &group.memory))
            {
                let key = self.key_store.account_key_of(&user, false)?;
                changes.push(Change::new(Action::Rekey, &member.user, now().0, key));
            }
        }
        Ok(changes)
    }

    /// Signs a change that the user has requested. It does nothing unless the thread is a signed group. Sign an addition or the
    /// user's own departure before the request to the server, and any other change after it. If the user is not authorized, the
    /// change applies only to the user's own devices. Without the account key, a grant applies only to this device. The last admin
    /// who leaves also appoints a successor.
    ///
    /// # Errors
    /// [`E2eError`]. The call can be repeated. The code `quota_exceeded` means that the log is full.
    pub async fn sign_membership(&self, thread: ThreadId, action: Action, subjects: &[String]) -> Result<(), E2eError> {
        if !thread.is_signed_group() {
            return Ok(());
        }
        let fetched = self.current_group(thread).await;
        let (group, me) = (self.key_store.group(thread)?, self.key_store.user().as_str());
        let mut changes = Vec::new();
        if matches!(action, Action::Open | Action::Close) {
            changes.push(Change::new(action, "", now().0, Bytes::new()));
        }
        for subject in subjects {
            let mut key = Bytes::new();
            if (action == Action::Promote || (action == Action::Add && group.memory.holds(&group.view.open)))
                && let Ok(user) = UserId::new(subject)
            {
                // The key is pinned like any other, so a substitute causes a warning and changes the safety number.
                let before = self.key_store.account_key_of(&user, true)?;
                Box::pin(self.find_out(&user)).await?;
                // A suspect key is signed only if its warning preceded the user's decision.
                let was_reported = action == Action::Promote && before == self.key_store.account_key_of(&user, true)?;
                key = self.key_store.account_key_of(&user, was_reported)?;
            }
            if let Err(at) = changes.binary_search_by(|change| change.subject.cmp(subject)) {
                changes.insert(at, Change::new(action, subject, now().0, key));
            }
        }
        let is_leaving = action == Action::Remove && subjects.iter().any(|subject| subject == me);
        if action.restricts() && !is_leaving {
            self.update_group(thread, &mut |group| {
                for change in &changes {
                    group.restrict(me, change);
                }
            })?;
        }
        fetched?;
        if action == Action::Open {
            changes.append(&mut Box::pin(self.members_keys(thread)).await?);
        } else if is_leaving && group.authority(me, &self.key_store.account_key()?) == Authority::Admin {
            changes.extend(Box::pin(self.appoint_successor(thread)).await?);
        }
        self.append(thread, self.key_store.signing_key()?, changes).await?;
        if action.restricts() && !is_leaving {
            // The grants that a former admin made to non-participants end with the role.
            unless_rejected(Box::pin(self.reconcile(thread)).await)?;
        }
        // This is last, so that an outage of an earlier group's shard does not leave the removal unsigned.
        if action == Action::Remove && !is_leaving {
            Box::pin(self.remove_from_earlier(thread, subjects)).await?;
        }
        Ok(())
    }

    /// Signs a new invite to a signed group, and returns its code with a secret appended. Users who have that code can sign their own
    /// addition. `lifetime_s` and `max_uses` are the limits that the user chose, or 0.
    ///
    /// # Errors
    /// [`E2eError`]. The code `invalid_membership` means that the server returned an invite to another thread.
    pub async fn sign_invite(
        &self,
        thread: ThreadId,
        (id, code): (&str, &str),
        lifetime_s: u32,
        max_uses: u32,
    ) -> Result<String, E2eError> {
        if group_of(code) != Some(thread) {
            return Err(invalid_membership("The server returned an invite to another conversation"));
        }
        self.current_group(thread).await?;
        let key = Ed25519SecretKey::new();
        let expires_at = if lifetime_s == 0 { 0 } else { now().0 + u64::from(lifetime_s) * 1_000 };
        let change = Change {
            expires_at,
            max_uses,
            confirms_joins: lifetime_s > 0,
            ..Change::new(Action::Invite, id, now().0, public_key(&key))
        };
        self.append(thread, self.key_store.signing_key()?, vec![change]).await?;
        Ok(format!("{code}.{}", URL_SAFE_NO_PAD.encode(&key.to_bytes()[..])))
    }
}
