//! The steps that follow the creation of a continuation.
//!
//! Owns: which settings the new group inherits, and closing the earlier group in its log and on the server.
//! Must not know: who the members of the new group are.
//! Invariants: every step can be repeated. The settings are copied before the closing is signed, and the rules change after that,
//! so a repeated call does not copy the rules of a closed group. `sdk/typescript/src/continued-groups.ts` has the same steps.

use super::entry::MembershipAction as Action;
use crate::call::{Call, Caller, from_json};
use crate::e2e::client::{E2e, E2eError, unless_rejected};
use crate::endpoints::{self, Member};
use crate::error::ClientError;
use crate::model::encode_query;
use http::Method;
use messenger_proto::ids::{ThreadId, UserId};
use serde_json::{Map, Value, json};

/// The number of pages of bans that are copied.
const BAN_PAGES_MAX: usize = 1_000;

impl<C: Caller> E2e<C> {
    async fn fetch(&self, thread: ThreadId, path: &str) -> Result<Value, ClientError> {
        from_json(&self.caller.call(Call::new(Method::GET, format!("/v1/threads/{thread}{path}"))).await?)
    }

    async fn change(&self, method: Method, thread: ThreadId, path: &str, body: &Value) -> Result<(), ClientError> {
        let call = Call::new(method, format!("/v1/threads/{thread}{path}"));
        self.caller.call(if body.is_null() { call } else { call.body(body.to_string()) }).await.map(drop)
    }

    /// Copies a group's settings to its continuation, and closes the group if this user is one of its admins.
    pub(super) async fn hand_over(&self, from: ThreadId, to: ThreadId) -> Result<(), E2eError> {
        let me = self.key_store.user();
        if self.key_store.continued_in(from)? != Some(to) {
            self.copy_details(from, to).await?;
            unless_rejected(self.copy_max_age(from, to).await)?;
            unless_rejected(self.copy_bans(from, to).await)?;
        }
        let mut admins = endpoints::members(&self.caller, from).await?.participants;
        admins.retain(Member::is_admin);
        if admins.iter().all(|admin| admin.user_id != *me) {
            return Ok(());
        }
        if self.key_store.continued_in(from)? != Some(to) {
            // A full log rejects the entry. The rules then still stop the other members.
            unless_rejected(Box::pin(self.sign_membership(from, Action::Close, &[to.to_string()])).await)?;
        }
        // Another admin's closing came first.
        if self.key_store.continued_in(from)?.is_some_and(|successor| successor != to) {
            return Ok(());
        }
        let rules = json!({ "post": "admins", "add_members": "admins", "pin": "admins", "edit_details": "admins" });
        self.change(Method::PATCH, from, "/rules", &rules).await?;
        for Member { user_id, .. } in admins.iter().filter(|admin| admin.user_id != *me) {
            let path = format!("/participants/{user_id}");
            unless_rejected(self.change(Method::PATCH, from, &path, &json!({ "role": "member" })).await)?;
        }
        Ok(())
    }

    /// Copies the rules, the description and a picture that is not an uploaded file.
    async fn copy_details(&self, from: ThreadId, to: ThreadId) -> Result<(), E2eError> {
        let (old, new) = (self.fetch(from, "").await?, self.fetch(to, "").await?);
        let mut rules = old["rules"].as_object().cloned().unwrap_or_default();
        // The server reports the old rules. It must not obtain a signature that lets every member add readers.
        let group = self.key_store.group(from)?;
        let is_open = rules.remove("add_members").is_some_and(|audience| audience == "everyone")
            && group.memory.holds(&group.view.open);
        if is_open {
            rules.insert("add_members".into(), "everyone".into());
        }
        if !rules.is_empty() {
            self.change(Method::PATCH, to, "/rules", &rules.into()).await?;
        }
        if is_open {
            Box::pin(self.sign_membership(to, Action::Open, &[])).await?;
        }
        let mut details = Map::new();
        for name in ["description", "picture"] {
            // A group can use only an asset of the user who sets its picture.
            let is_asset = |value: &str| name == "picture" && value.starts_with("/v1/assets/");
            if new[name].is_null() && old[name].as_str().is_some_and(|value| !is_asset(value)) {
                details.insert(name.into(), old[name].clone());
            }
        }
        if !details.is_empty() {
            unless_rejected(self.change(Method::PATCH, to, "", &details.into()).await)?;
        }
        Ok(())
    }

    async fn copy_max_age(&self, from: ThreadId, to: ThreadId) -> Result<(), ClientError> {
        let retention = self.fetch(from, "/retention").await?;
        match retention["pending"]["max_age_seconds"].as_u64().or(retention["max_age_seconds"].as_u64()) {
            Some(seconds) => self.change(Method::PUT, to, "/retention", &json!({ "max_age_seconds": seconds })).await,
            None => Ok(()),
        }
    }

    async fn copy_bans(&self, from: ThreadId, to: ThreadId) -> Result<(), E2eError> {
        let mut path = "/bans".to_owned();
        for _ in 0..BAN_PAGES_MAX {
            let page = self.fetch(from, &path).await?;
            let bans = page["bans"].as_array().map(Vec::as_slice).unwrap_or_default();
            for user in bans.iter().filter_map(|ban| UserId::new(ban["user_id"].as_str()?).ok()) {
                unless_rejected(self.change(Method::PUT, to, &format!("/bans/{user}"), &Value::Null).await)?;
            }
            let Some(cursor) = page["next_cursor"].as_str() else { break };
            "/bans?cursor=".clone_into(&mut path);
            encode_query(cursor, &mut path);
        }
        Ok(())
    }
}
