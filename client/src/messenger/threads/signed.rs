//! Requests that change the membership of a signed group.
//!
//! Owns: which requests are signed, and whether before or after they are sent.
//! Must not know: the format of an entry.
//! Invariants: signed users and limits come from the request, never from the response. The secret of an invite code is not sent.

use crate::e2e::{MembershipAction as Action, SignedEntry, SignedMember};
use crate::messenger::{Messenger, Result, unblocked};
use crate::readable::{Encryption, ThreadInfo};
use crate::{ClientError, NewThread, fresh_key};
use messenger_proto::ids::{ThreadId, UserId};
use serde_json::{Value, json};

/// The change that a request makes. `route` is its path below the thread.
fn change_of(method: &str, route: &[&str], body: &Value) -> Option<(Action, Vec<String>)> {
    let (action, subject) = match (method, route) {
        ("POST", ["participants"]) => {
            return Some((Action::Add, serde_json::from_value(body["user_ids"].clone()).ok()?));
        }
        ("PATCH", ["rules"]) => {
            let is_open = body["add_members"].as_str()? == "everyone";
            return Some((if is_open { Action::Open } else { Action::Close }, Vec::new()));
        }
        ("POST", ["join-requests", user, "approve"]) => (Action::Add, user),
        ("DELETE", ["participants", user]) | ("PUT", ["bans", user]) => (Action::Remove, user),
        ("PATCH", ["participants", user]) if body["role"] == "admin" => (Action::Promote, user),
        ("PATCH", ["participants", user]) if body["role"] == "member" => (Action::Demote, user),
        ("DELETE", ["invites", id]) => (Action::Revoke, id),
        _ => return None,
    };
    Some((action, vec![(*subject).to_owned()]))
}

fn check_thread(signed: &SignedEntry, returned: Option<ThreadId>) -> Result<()> {
    if returned == Some(signed.thread_id) {
        return Ok(());
    }
    Err(ClientError::Protocol("the server returned a different thread".into()).into())
}

impl Messenger {
    async fn sign(&self, thread: ThreadId, action: Action, subjects: &[String]) -> Result<()> {
        self.ensure_open()?;
        Ok(unblocked(Box::pin(self.e2e().sign_membership(thread, action, subjects))).await?)
    }

    /// Creates a group. With `is_signed`, an encrypted one is signed if the cluster supports that and this device has the account key.
    pub(in crate::messenger) async fn new_group(
        &self,
        title: &str,
        members: &[UserId],
        encryption: Encryption,
        is_signed: bool,
    ) -> Result<ThreadInfo> {
        let new = NewThread::group(Some(title.to_owned()), members);
        if is_signed && encryption == Encryption::E2e && self.rest().capabilities().await?.signed_groups {
            if !self.key_store().has_account_key()? {
                // A user's first device creates the account key when it publishes its keys.
                self.inner.start_upkeep();
                self.inner.stopped.run_until_cancelled(self.inner.upkeep.keys_attempted()).await;
            }
            if let Some(signed) = self.key_store().sign_new_group(&fresh_key(), members)? {
                let mut body = json!(new);
                body["membership_entry"] = json!(signed.entry);
                let created: ThreadInfo = self.request_as("POST", "/v1/threads", Some(&body)).await?;
                return check_thread(&signed, Some(created.thread.id)).map(|()| created);
            }
        }
        Ok(self.rest().create_thread_as(&new, encryption, &fresh_key()).await?)
    }

    /// Creates an encrypted group whose members share keys only with users whom an authorized member added. The group is unsigned if
    /// the cluster does not support that or this device lacks the account key; see [`ThreadId::is_signed_group`].
    ///
    /// # Errors
    /// As [`Messenger::create_group`].
    pub async fn create_signed_group(&self, title: &str, members: &[UserId]) -> Result<ThreadInfo> {
        self.ensure_open()?;
        let created = Box::pin(self.new_group(title, members, Encryption::E2e, true)).await?;
        self.accept_created(created.thread, Encryption::E2e, members).await
    }

    /// Sends a request, and signs the change that it makes to a signed group.
    pub(in crate::messenger) async fn signed_request(
        &self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Value> {
        let (verb, given) = (method.to_ascii_uppercase(), body.unwrap_or(&Value::Null));
        let parts: Vec<&str> = path.split('/').collect();
        let (thread, route) = match &parts[..] {
            ["", "v1", "invites", _] if given["code"].as_str().is_some_and(|code| code.contains('.')) => {
                return self.use_invite(path, given["code"].as_str().unwrap_or_default()).await;
            }
            ["", "v1", "threads", id, route @ ..] => (id.parse::<ThreadId>().ok(), route),
            all => (None, all),
        };
        let send = self.unsigned_request(method, path, body);
        let Some(thread) = thread.filter(|thread| thread.is_signed_group()) else { return send.await };
        if verb == "POST" && matches!(route, ["invites"]) {
            return self.with_secret(thread, given, send.await?).await;
        }
        let Some((action, mut subjects)) = change_of(&verb, route, given) else { return send.await };
        let me = self.user_id().as_str();
        subjects.iter_mut().filter(|subject| subject.as_str() == "me").for_each(|subject| me.clone_into(subject));
        if action == Action::Add {
            // No sender may see the new member without the signature.
            self.sign(thread, action, &subjects).await?;
            return send.await;
        }
        if verb == "DELETE" && action == Action::Remove && subjects == [me] {
            // Only members can append to the log, and a failure must not keep the user in the group.
            let _ = self.sign(thread, action, &subjects).await;
            return send.await;
        }
        let response = send.await?;
        self.sign(thread, action, &subjects).await.map(|()| response)
    }

    async fn with_secret(&self, thread: ThreadId, limits: &Value, mut invite: Value) -> Result<Value> {
        let limit = |name: &str| limits[name].as_u64().and_then(|limit| u32::try_from(limit).ok()).unwrap_or(0);
        let named = (invite["id"].as_str().unwrap_or_default(), invite["code"].as_str().unwrap_or_default());
        let signing = self.e2e().sign_invite(thread, named, limit("expires_in_seconds"), limit("max_uses"));
        let code = unblocked(Box::pin(signing)).await?;
        // An admin signs the joins of a link that requires approval, so its secret is discarded.
        if limits["requires_approval"] != true {
            invite["code"] = json!(code);
        }
        Ok(invite)
    }

    /// Previews or accepts an invite whose code contains a secret.
    async fn use_invite(&self, path: &str, code: &str) -> Result<Value> {
        self.ensure_open()?;
        let signed = self.key_store().sign_join(code)?;
        let mut body = json!({"code": code.split('.').next()});
        if path.ends_with("/accept") {
            body["membership_entry"] = json!(signed.entry);
        }
        let response = self.unsigned_request("POST", path, Some(&body)).await?;
        check_thread(&signed, response["thread_id"].as_str().and_then(|id| id.parse().ok()))?;
        Ok(response)
    }

    /// Fetches the verified members of a signed group and their devices. Returns `None` for any other thread.
    ///
    /// # Errors
    /// As [`Messenger::unverified_members`].
    pub async fn signed_members(&self, thread: ThreadId) -> Result<Option<Vec<SignedMember>>> {
        self.ensure_open()?;
        Ok(unblocked(Box::pin(self.e2e().signed_members(thread, true))).await?)
    }

    /// Returns the participants of a signed group whose addition no authorized member signed, or `None` for any other thread. They
    /// receive no keys until they are [approved](Messenger::approve_members).
    ///
    /// # Errors
    /// `invalid_membership` if the server withholds the signatures; a request or the store failed.
    pub async fn unverified_members(&self, thread: ThreadId) -> Result<Option<Vec<UserId>>> {
        self.ensure_open()?;
        let listed = self.rest().thread_info(thread).await?.thread.participants;
        let signed = unblocked(Box::pin(self.e2e().signed_members(thread, false))).await?;
        let users = listed.into_iter().map(|participant| participant.user_id);
        Ok(signed.map(|signed| users.filter(|user| signed.iter().all(|member| member.user_id != *user)).collect()))
    }

    /// Approves unverified members of a signed group, who can then read later messages. An approval by a user who may not add
    /// members applies only to that user's messages. Never approve automatically: the server may have added the member.
    ///
    /// # Errors
    /// A request or the store failed.
    pub async fn approve_members(&self, thread: ThreadId, users: &[UserId]) -> Result<()> {
        let subjects: Vec<String> = users.iter().map(ToString::to_string).collect();
        self.sign(thread, Action::Add, &subjects).await
    }
}
