//! The methods of reactions and pins.
//!
//! Owns: emoji names as arguments, and Slack's errors for a change that has already been made.
//! Must not know: the limits of reactions and pins.

use super::{Call, Outcome, SlackError, lookup};
use crate::ids;
use crate::render::{self, Authors};
use futures_util::future::join_all;
use messenger_proto::emoji::Emoji;
use messenger_proto::model::{Message, Thread};
use messenger_proto::query::MessageQuery;
use messenger_service::messages::{self, pins};
use serde_json::{Value, json};

async fn item(call: Call<'_>) -> Result<(Thread, Message), SlackError> {
    let thread = lookup::channel(call).await?;
    let message = lookup::message(call, &thread, "timestamp").await?;
    Ok((thread, message))
}

fn emoji(call: Call<'_>) -> Result<Emoji, SlackError> {
    emoji_named(&call.args.required("name")?).ok_or_else(|| SlackError::new("invalid_name"))
}

/// The standard emoji with a name, or `:name:` for a custom one.
pub(super) fn emoji_named(name: &str) -> Option<Emoji> {
    let name = name.trim_matches(':');
    let is_custom = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_+-".contains(&byte));
    let text = messenger_archive::emoji_named(name).map(str::to_owned).or(is_custom.then(|| format!(":{name}:")));
    text.and_then(|text| Emoji::new(&text).ok())
}

fn has_reacted(call: Call<'_>, message: &Message, emoji: &Emoji) -> bool {
    message.reactions.iter().any(|reaction| reaction.emoji == *emoji && reaction.by.contains(&call.identity().user))
}

pub(super) async fn add(call: Call<'_>) -> Outcome {
    let (emoji, (_, message)) = (emoji(call)?, item(call).await?);
    if has_reacted(call, &message, &emoji) {
        return Err(SlackError::new("already_reacted"));
    }
    messages::react(call.actor(), None, message.id, emoji).await?;
    Ok(json!({}))
}

pub(super) async fn remove(call: Call<'_>) -> Outcome {
    let (emoji, (_, message)) = (emoji(call)?, item(call).await?);
    if !has_reacted(call, &message, &emoji) {
        return Err(SlackError::new("no_reaction"));
    }
    messages::unreact(call.actor(), message.id, emoji).await?;
    Ok(json!({}))
}

fn described(call: Call<'_>, thread: &Thread, message: &Message, authors: &Authors<'_>) -> Value {
    let channel = ids::channel(call.app(), thread.id, thread.kind);
    json!({ "type": "message", "channel": channel, "message": render::message(message, authors) })
}

pub(super) async fn get(call: Call<'_>) -> Outcome {
    let (thread, message) = item(call).await?;
    let authors =
        Authors::load(call.actor(), call.app(), std::slice::from_ref(&message), &call.caller.base_url).await?;
    Ok(described(call, &thread, &message, &authors))
}

async fn is_pinned(call: Call<'_>, message: &Message) -> Result<bool, SlackError> {
    Ok(pins::list(call.actor(), message.thread).await?.iter().any(|pin| pin.message == message.id))
}

pub(super) async fn pin(call: Call<'_>) -> Outcome {
    let (thread, message) = item(call).await?;
    if is_pinned(call, &message).await? {
        return Err(SlackError::new("already_pinned"));
    }
    pins::pin(call.actor(), None, thread.id, message.id).await?;
    Ok(json!({}))
}

pub(super) async fn unpin(call: Call<'_>) -> Outcome {
    let (thread, message) = item(call).await?;
    if !is_pinned(call, &message).await? {
        return Err(SlackError::new("no_pin"));
    }
    pins::unpin(call.actor(), thread.id, message.id).await?;
    Ok(json!({}))
}

pub(super) async fn pins(call: Call<'_>) -> Outcome {
    let thread = lookup::channel(call).await?;
    let pinned = pins::list(call.actor(), thread.id).await?;
    let mut reads = Vec::new();
    for pin in &pinned {
        reads.push(messages::one(call.actor(), pin.message));
    }
    let mut found = Vec::new();
    for answer in join_all(reads).await {
        found.extend(MessageQuery::available(answer)?);
    }
    let authors = Authors::load(call.actor(), call.app(), &found, &call.caller.base_url).await?;
    let items = pinned.iter().filter_map(|pin| {
        let mut item = described(call, &thread, found.iter().find(|message| message.id == pin.message)?, &authors);
        (item["created"], item["created_by"]) = ((pin.at.0 / 1_000).into(), ids::user(&pin.by).into());
        Some(item)
    });
    Ok(json!({ "items": items.collect::<Value>() }))
}
