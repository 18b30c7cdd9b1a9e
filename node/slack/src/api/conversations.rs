//! The methods that create and change conversations.
//!
//! Owns: their arguments, scopes and error names.
//! Must not know: who may change a thread, which its shard decides.
//! Invariants: every thread that an app creates is server-readable.

use super::args::invalid;
use super::lookup::{self, MANAGE, Visible, scope_for};
use super::{Call, Outcome, SlackError};
use crate::{ids, render};
use messenger_gateway::routes::{graphql as rest, slack_api};
use messenger_proto::channel::ChannelChange;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::UserId;
use messenger_proto::limits::{DESCRIPTION_MAX, PROFILES_MAX, TITLE_MAX};
use messenger_proto::model::{TextChange, Thread};
use messenger_service::actor::idempotency::{BodyHash, IdempotencyKey, Origin};
use messenger_service::channels::{self, MemberFilter};
use messenger_service::messages;
use messenger_service::threads::{self, ThreadChange};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Scopes that allow only invitations, and only changes of the topic, in the order of [`lookup::TYPES`].
const INVITES: &[&str] = &["channels:write.invites", "groups:write.invites", "im:write", "mpim:write"];
const TOPIC: &[&str] = &["channels:write.topic", "groups:write.topic", "im:write.topic", "mpim:write.topic"];

fn described(call: Call<'_>, thread: &Thread) -> Value {
    json!({ "channel": render::channel(call.app(), thread) })
}

/// The thread in `channel`, if the app may manage it or has the narrower scope in `scopes`.
async fn managed(call: Call<'_>, scopes: &[&'static str]) -> Result<Thread, SlackError> {
    let thread = lookup::channel(call).await?;
    let kind = render::channel_type(&thread);
    call.require_scope(&[scope_for(MANAGE, kind), scope_for(scopes, kind)])?;
    Ok(thread)
}

/// The users in the argument `users`, sorted and without duplicates.
fn users(call: Call<'_>) -> Result<Vec<UserId>, SlackError> {
    let users: Option<BTreeSet<UserId>> = call.args.list("users").iter().map(|id| ids::parse_user(id)).collect();
    match users.ok_or_else(|| SlackError::new("user_not_found"))? {
        users if users.is_empty() => Err(invalid("missing required field: users")),
        users if users.len() > PROFILES_MAX => Err(SlackError::new("too_many_users")),
        users => Ok(users.into_iter().collect()),
    }
}

fn name(call: Call<'_>) -> Result<String, SlackError> {
    match call.args.text("name").unwrap_or_default().trim() {
        "" => Err(SlackError::new("invalid_name_required")),
        name if name.len() > TITLE_MAX => Err(SlackError::new("invalid_name_maxlength")),
        name => Ok(name.to_owned()),
    }
}

pub(super) async fn create(call: Call<'_>) -> Outcome {
    let is_private = call.args.flag("is_private") == Some(true);
    call.require_scope(&[scope_for(MANAGE, if is_private { "group" } else { "channel" })])?;
    let visibility = if is_private { "private" } else { "public" };
    let body = json!({ "type": "CHANNEL", "title": name(call)?, "visibility": visibility }).to_string();
    let thread = rest::create_thread(call.gateway(), &call.caller.client, None, body.as_bytes()).await?.body.thread;
    call.subject.thread.get_or_init(|| thread.id);
    Ok(described(call, &thread))
}

pub(super) async fn open(call: Call<'_>) -> Outcome {
    let (thread, is_new) = if call.args.text("channel").is_some() {
        (lookup::channel_with(call, MANAGE).await?, false)
    } else {
        let mut users = users(call)?;
        users.retain(|user| *user != call.identity().user);
        call.require_scope(&[scope_for(MANAGE, if users.len() > 1 { "mpim" } else { "im" })])?;
        match &users[..] {
            [] => return Err(SlackError::new("cannot_dm_bot")),
            [user] => lookup::direct(call, user.clone()).await?,
            _ => group(call, &users).await?,
        }
    };
    let mut response = described(call, &thread);
    if !is_new {
        (response["no_op"], response["already_open"]) = (true.into(), true.into());
    }
    Ok(response)
}

/// Opens a group. Its idempotency key is derived from its members, so the same members get the same group.
async fn group(call: Call<'_>, users: &[UserId]) -> Result<(Thread, bool), SlackError> {
    lookup::check_users(call, users).await?;
    let mut hash = BodyHash::new("slack group");
    hash.list(users.iter().map(UserId::as_str));
    let key = IdempotencyKey::new(&format!("slack-group-{:016x}", hash.finish())).ok();
    let names: Vec<&str> = users.iter().map(UserId::as_str).collect();
    let body = json!({ "type": "GROUP", "participants": names, "encryption": "server" }).to_string();
    let created = rest::create_thread(call.gateway(), &call.caller.client, key, body.as_bytes()).await?;
    call.subject.thread.get_or_init(|| created.body.thread.id);
    Ok((created.body.thread, created.body.created && !created.replayed))
}

pub(super) async fn join(call: Call<'_>) -> Outcome {
    match lookup::find(call, lookup::channel_id(call, "channel")?).await? {
        Visible::Joined(thread) if render::channel_type(&thread) != "channel" => {
            Err(SlackError::new("method_not_supported_for_channel_type"))
        }
        Visible::Joined(thread) => {
            let mut response = described(call, &thread);
            response["warning"] = "already_in_channel".into();
            Ok(response)
        }
        Visible::Public(entry) if entry.settings.archived => Err(SlackError::new("is_archived")),
        Visible::Public(entry) => Ok(described(call, &channels::join(call.actor(), entry.id, false).await?)),
    }
}

pub(super) async fn leave(call: Call<'_>) -> Outcome {
    let thread = lookup::channel_with(call, MANAGE).await?;
    threads::remove_participant(call.actor(), thread.id, call.identity().user.clone()).await?;
    Ok(json!({}))
}

async fn count_members(call: Call<'_>, thread: &Thread, users: &[UserId]) -> Result<usize, SlackError> {
    let filter = MemberFilter { role: None, users: users.to_vec() };
    Ok(channels::members(call.actor(), thread.id, filter, None, users.len() as u32).await?.participants.len())
}

pub(super) async fn invite(call: Call<'_>) -> Outcome {
    let (thread, users) = (managed(call, INVITES).await?, users(call)?);
    lookup::check_users(call, &users).await?;
    if count_members(call, &thread, &users).await? == users.len() {
        return Err(SlackError::new("already_in_channel"));
    }
    let asks = slack_api::asks_consent(call.gateway());
    let added =
        threads::add_participants(call.actor(), (asks, false), None, (thread.id, false), &users, users.clone()).await?;
    Ok(described(call, &added.body))
}

pub(super) async fn kick(call: Call<'_>) -> Outcome {
    let thread = lookup::channel_with(call, MANAGE).await?;
    let user = ids::parse_user(&call.args.required("user")?).ok_or_else(|| SlackError::new("user_not_found"))?;
    if user == call.identity().user {
        return Err(SlackError::new("cant_kick_self"));
    }
    if count_members(call, &thread, std::slice::from_ref(&user)).await? == 0 {
        return Err(SlackError::new("not_in_channel"));
    }
    threads::remove_participant(call.actor(), thread.id, user).await?;
    Ok(json!({}))
}

pub(super) async fn rename(call: Call<'_>) -> Outcome {
    let thread = lookup::channel_with(call, MANAGE).await?;
    let change = ThreadChange { title: Some(TextChange { to: Some(name(call)?) }), ..ThreadChange::default() };
    Ok(described(call, &threads::update(call.actor(), thread.id, change).await?))
}

/// A thread has one description, which is both its topic and its purpose.
async fn describe(call: Call<'_>, argument: &'static str) -> Outcome {
    let thread = managed(call, TOPIC).await?;
    let text = call.args.text(argument).map(String::from);
    if text.as_ref().is_some_and(|text| text.len() > DESCRIPTION_MAX) {
        return Err(SlackError::new("too_long"));
    }
    let change = ThreadChange { description: Some(TextChange { to: text }), ..ThreadChange::default() };
    Ok(described(call, &threads::update(call.actor(), thread.id, change).await?))
}

pub(super) async fn set_topic(call: Call<'_>) -> Outcome {
    describe(call, "topic").await
}

pub(super) async fn set_purpose(call: Call<'_>) -> Outcome {
    describe(call, "purpose").await
}

async fn set_archived(call: Call<'_>, archived: bool) -> Outcome {
    let thread = lookup::channel_with(call, MANAGE).await?;
    match thread.channel {
        None => return Err(SlackError::new("method_not_supported_for_channel_type")),
        Some(channel) if channel.settings.archived == archived => {
            return Err(SlackError::new(if archived { "already_archived" } else { "not_archived" }));
        }
        Some(_) => {}
    }
    let change = ChannelChange { archived: Some(archived), ..ChannelChange::default() };
    channels::update(call.actor(), thread.id, change, false).await?;
    Ok(json!({}))
}

pub(super) async fn archive(call: Call<'_>) -> Outcome {
    set_archived(call, true).await
}

pub(super) async fn unarchive(call: Call<'_>) -> Outcome {
    set_archived(call, false).await
}

pub(super) async fn mark(call: Call<'_>) -> Outcome {
    let thread = lookup::channel_with(call, MANAGE).await?;
    let message = lookup::message(call, &thread, "ts").await?;
    let marked = messages::mark_read(call.actor(), Origin::unremembered(), thread.id, message.id).await;
    marked.map_err(|error| SlackError::naming(error, &[(E::NotFound, "invalid_timestamp")]))?;
    Ok(json!({}))
}
