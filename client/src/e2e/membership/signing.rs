//! Signing changes to a group's membership.
//!
//! Owns: the entries that this device writes, the account keys that they record, and the secret of an invite link.
//! Must not know: the requests that change the server's list of members.
//! Invariants: an addition is signed only for users whom the caller names. The secret of a link is
//! neither stored nor sent. A restriction applies on this device even if the server rejects its entry.

use super::entry::{self, Change, MembershipAction as Action, NEW_GROUP, public_key};
use super::invalid_membership;
use super::state::{Authority, Group};
use crate::call::Caller;
use crate::e2e::client::{E2e, E2eError};
use crate::e2e::key_store::{KeyStore, now};
use crate::error::ClientError;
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

fn next_change(group: &Group, action: Action, subject: &str, key: Bytes) -> Change {
    Change::new(action, subject, now().0.max(group.version_of(action, subject).saturating_add(1)), key)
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
        // Only the first device with a new key causes a warning, and the server may have removed that device since.
        let is_suspect = peers.iter().any(|(_, peer)| peer.is_suspect && peer.account_key == key);
        let is_usable = current.all(|peer| peer.account_key == key) && (accepts_suspect || !is_suspect);
        Ok(if is_usable { key } else { Bytes::new() })
    }

    /// Signs the first entry of a group with these members, or returns `None` if this device lacks the account key. `request_key` is
    /// the request's idempotency key, so that a retry creates the same group.
    ///
    /// # Errors
    /// [`StoreError`].
    pub fn sign_new_group(&self, request_key: &str, members: &[UserId]) -> Result<Option<SignedEntry>, StoreError> {
        let Some(key) = self.signing_key(false)? else { return Ok(None) };
        let mut changes: Vec<Change> = Vec::new();
        for user in members.iter().chain([self.user()]).map(UserId::as_str) {
            // The server orders members who join together by id when it chooses the next admin.
            if let Err(at) = changes.binary_search_by(|change| change.subject.as_str().cmp(user)) {
                changes.insert(at, Change::new(Action::Add, user, 1, Bytes::new()));
            }
        }
        changes.push(Change::new(Action::Promote, self.user().as_str(), 2, public_key(&key)));
        let nonce = Bytes::copy_from_slice(&Sha256::digest(request_key.as_bytes()));
        let entry = entry::sign(NEW_GROUP, (self.user(), &key), nonce, changes);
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
        let change = next_change(&self.group(thread_id)?, Action::Join, self.user().as_str(), self.account_key()?);
        let entry = entry::sign(thread_id, (self.user(), &key), Bytes::new(), vec![change]);
        Ok(SignedEntry { thread_id, entry: STANDARD.encode(&entry.content) })
    }
}

impl<C: Caller> E2e<C> {
    /// Reads the log. If it records the account key that this user has since reset, that key signs its replacement.
    pub(super) async fn current_group(&self, thread: ThreadId) -> Result<Group, E2eError> {
        let (group, me) = (self.read_log(thread).await?, self.key_store.user().as_str());
        let is_recorded = |key: &Ed25519SecretKey| group.member(me).is_some_and(|own| own.key == public_key(key));
        let Some(replaced) = self.key_store.signing_key(true)?.filter(is_recorded) else { return Ok(group) };
        let change = next_change(&group, Action::Rekey, me, self.key_store.account_key()?);
        self.append(thread, Some(replaced), vec![change]).await
    }

    fn apply_own(&self, thread: ThreadId, changes: &[Change]) -> Result<Group, StoreError> {
        self.update_group(thread, &mut |group| {
            for change in changes {
                group.apply(self.key_store.user().as_str(), Authority::Admin, change);
            }
        })
    }

    /// Appends an entry, and applies it on this device. Without a key, other devices accept only that this user leaves.
    async fn append(
        &self,
        thread: ThreadId,
        key: Option<Ed25519SecretKey>,
        changes: Vec<Change>,
    ) -> Result<Group, E2eError> {
        let key = key.unwrap_or_default();
        for _ in 0..ATTEMPTS_MAX {
            let Group { length, head, .. } = self.key_store.group(thread)?;
            let entry = entry::sign(thread, (self.key_store.user(), &key), head, changes.clone());
            match group_endpoints::append_membership(&self.caller, thread, length, &entry.content).await {
                Err(ClientError::Refused(problem)) if problem.code == "conflict" => drop(self.read_log(thread).await?),
                // With a full log, each device still decides who receives its own keys.
                Err(error) if error.code() != "quota_exceeded" => return Err(error.into()),
                _ => return Ok(self.apply_own(thread, &changes)?),
            }
        }
        Err(E2eError::Changing)
    }

    /// The changes that accompany an action: the members' keys when all may add members, and the successor of the last admin.
    async fn implied_changes(&self, thread: ThreadId, action: Action) -> Result<Vec<Change>, E2eError> {
        self.meet_members(thread).await?;
        let (group, me) = (self.key_store.group(thread)?, self.key_store.user().as_str());
        let mut changes = Vec::new();
        for member in group.members.iter().filter(|it| it.is_present && it.was_listed && it.user != me) {
            let Ok(user) = UserId::new(&member.user) else { continue };
            let key = self.key_store.account_key_of(&user, false)?;
            if action == Action::Open {
                if !member.is_admin && member.key.is_empty() {
                    changes.push(next_change(&group, Action::Rekey, &member.user, key));
                }
            } else if member.is_admin {
                return Ok(Vec::new());
            } else if changes.is_empty() {
                changes.push(next_change(&group, Action::Promote, &member.user, key));
            }
        }
        Ok(changes)
    }

    /// Signs a change that the user has requested. It does nothing unless the thread is a signed group. Sign an addition or the
    /// user's own departure before the request to the server, and any other change after it. If the user is not authorized, the
    /// change applies only to the user's own devices, or only to this one if it lacks the account key.
    ///
    /// # Errors
    /// [`E2eError`]. The call can be repeated.
    pub async fn sign_membership(&self, thread: ThreadId, action: Action, subjects: &[String]) -> Result<(), E2eError> {
        if !thread.is_signed_group() {
            return Ok(());
        }
        let fetched = self.current_group(thread).await;
        let (group, me) = (self.key_store.group(thread)?, self.key_store.user().as_str());
        let mut changes = Vec::new();
        if matches!(action, Action::Open | Action::Close) {
            changes.push(next_change(&group, action, "", Bytes::new()));
        }
        for subject in subjects {
            let mut key = Bytes::new();
            if (action == Action::Promote || (action == Action::Add && group.is_open))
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
                changes.insert(at, next_change(&group, action, subject, key));
            }
        }
        let is_leaving = action == Action::Remove && subjects.iter().any(|subject| subject == me);
        if action.restricts() && !is_leaving {
            self.apply_own(thread, &changes)?;
        }
        fetched?;
        if action == Action::Open || (is_leaving && group.member(me).is_some_and(|own| own.is_admin)) {
            changes.append(&mut self.implied_changes(thread, action).await?);
        }
        self.append(thread, self.key_store.signing_key(false)?, changes).await.map(drop)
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
        let (group, key) = (self.current_group(thread).await?, Ed25519SecretKey::new());
        let expires_at = if lifetime_s == 0 { 0 } else { now().0 + u64::from(lifetime_s) * 1_000 };
        let change = Change { expires_at, max_uses, ..next_change(&group, Action::Invite, id, public_key(&key)) };
        self.append(thread, self.key_store.signing_key(false)?, vec![change]).await?;
        Ok(format!("{code}.{}", URL_SAFE_NO_PAD.encode(&key.to_bytes()[..])))
    }
}
