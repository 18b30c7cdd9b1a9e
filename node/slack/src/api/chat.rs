//! The methods that post, change and delete messages.
//!
//! Owns: building the equivalent REST request, so that it passes the same validation.
//! Must not know: Slack's text syntax.

use super::content::{self, Content};
use super::{Args, Call, Outcome, SlackError, lookup, reactions};
use crate::render::{self, Authors};
use crate::{ids, source};
use messenger_base::api::card::{Card, is_web_url};
use messenger_gateway::parse::send::SendRequest;
use messenger_gateway::routes::graphql as rest;
use messenger_integrations::cards::block_kit;
use messenger_integrations::interactions;
use messenger_proto::app_post::Persona;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{ClientSeq, MessageId, UserId};
use messenger_proto::model::{Message, Role, Thread};
use messenger_proto::thread_policy::{Audience, Rules};
use messenger_proto::user_groups::MentionedGroup;
use messenger_service::actor::idempotency::Origin;
use messenger_service::messages::{self, Sealed, app_messages};
use messenger_service::organization::groups::mentions;
use messenger_service::users::profiles::tidy;
use serde_json::{Value, json};
use std::time::Duration;

/// The scope that lets an app choose the name and icon of a post.
const CUSTOMIZE: &str = "chat:write.customize";
/// The maximum length of `username`, in characters.
const USERNAME_MAX: usize = 80;
/// How long the response to a write waits for the profiles and the root that its message object describes.
const DETAILS_WITHIN: Duration = Duration::from_secs(1);

/// A message to send.
#[derive(Default)]
pub(super) struct Post {
    pub(super) content: Content,
    pub(super) root: Option<MessageId>,
    /// Further members of the REST request.
    pub(super) members: Vec<(&'static str, Value)>,
}

/// Slack posts a message even if its sender may not notify everyone.
pub(super) fn may_mention_everyone(thread: &Thread, user: &UserId) -> bool {
    let rules = thread.policy.as_ref().and_then(|policy| policy.rules).unwrap_or(Rules::defaults(thread.kind));
    let is_admin = thread.participants.iter().any(|member| member.user == *user && member.role == Role::Admin);
    is_admin || rules.mention_all == Audience::Everyone
}

/// The user groups that a message mentions, unless they reach too many participants.
pub(super) async fn mentioned_groups(
    call: Call<'_>,
    thread: &Thread,
    content: &Content,
) -> Result<Vec<MentionedGroup>, SlackError> {
    let handles: Vec<Vec<&str>> = content.groups.iter().map(|handle| vec![handle.as_str()]).collect();
    Ok(mentions::by_handle(call.actor(), thread.id, &handles).await?)
}

/// The name and icon in the arguments. Without the scope the result is empty, but still makes the post a `bot_message`, because
/// some apps would otherwise respond to their own posts.
pub(super) fn persona(call: Call<'_>) -> Option<Persona> {
    let [name, emoji, url] = ["username", "icon_emoji", "icon_url"].map(|name| call.args.text(name));
    name.as_ref().or(emoji.as_ref()).or(url.as_ref())?;
    if !call.app().has_scope(CUSTOMIZE) {
        return Some(Persona::default());
    }
    let name = name.and_then(|name| tidy(&name.chars().take(USERNAME_MAX).collect::<String>()));
    let icon_emoji = emoji.and_then(|name| reactions::emoji_named(&name)).map(|emoji| emoji.as_str().to_owned());
    let icon_url = url.filter(|url| icon_emoji.is_none() && is_web_url(url)).map(String::from);
    Some(Persona { name, icon_emoji, icon_url })
}

pub(super) async fn send(call: Call<'_>, thread: &Thread, post: Post) -> Result<Message, SlackError> {
    let groups = mentioned_groups(call, thread, &post.content).await?;
    let mut draft = {
        let mut body = json!({ "content": post.content.text, "card": post.content.card });
        // Slack's requests have no idempotency key, so the number is random.
        body["client_seq"] = (u128::from_be_bytes(Origin::minted().id.0) as u64 & ClientSeq::MAX).into();
        body["root_id"] = post.root.map(|root| root.to_string()).into();
        body["mentions"] = post.content.mentions.iter().map(UserId::local).collect();
        body["mention_all"] =
            (post.content.mentions_everyone && may_mention_everyone(thread, &call.identity().user)).into();
        for (name, value) in post.members {
            body[name] = value;
        }
        SendRequest::parse(body.to_string().as_bytes())?.into_draft(&call.identity().user)
    };
    let mut extras = *draft.extras.take().unwrap_or_default();
    extras.audience.groups = groups;
    extras.persona = persona(call).map(Box::new);
    extras.broadcast = post.root.is_some() && call.args.flag("reply_broadcast") == Some(true);
    (draft.extras, draft.content.slack_source) = (extras.if_any(), post.content.source);
    let (rates, hook) = (rest::rates(call.gateway()), call.gateway().send_hook());
    let message = messages::send(call.actor(), rates, hook, None, thread.id, draft).await?.body.message;
    call.subject.message.get_or_init(|| message.id);
    Ok(message)
}

/// Reports an argument that was ignored.
fn warn(response: &mut Value, code: &str, explanation: &str) {
    response["warning"] =
        response["warning"].as_str().map_or_else(|| code.to_owned(), |it| format!("{it},{code}")).into();
    for (name, item) in [("warnings", code.to_owned()), ("messages", format!("[WARN] {explanation}"))] {
        match &mut response["response_metadata"][name] {
            Value::Array(items) => items.push(item.into()),
            absent => *absent = json!([item]),
        }
    }
}

/// The response about a message that the bot has written. It cannot fail, because the app would repeat the write.
pub(super) async fn own_message(call: Call<'_>, thread: &Thread, message: &Message) -> Value {
    let (app, base_url) = (call.app(), call.caller.base_url.as_str());
    let authors =
        Authors::load(call.actor().within(DETAILS_WITHIN), app, std::slice::from_ref(message), base_url).await;
    let object = render::message(message, &authors.unwrap_or_else(|_| Authors::own(app, base_url)).in_thread(thread));
    let channel = ids::channel(app, thread.id, thread.kind);
    let mut response = json!({ "channel": channel, "ts": ids::ts(message.id), "message": object });
    if let Err(code) = source::metadata(call.args.all().get("metadata")) {
        let explanation = "metadata was ignored. It must have event_type and event_payload, and up to 32 KiB of JSON.";
        warn(&mut response, code, explanation);
    }
    response
}

async fn post(call: Call<'_>, content: Content) -> Outcome {
    let thread = lookup::destination(call, &call.args.required("channel")?).await?;
    let root = lookup::root(call, &thread).await?;
    let message = send(call, &thread, Post { content, root, members: Vec::new() }).await?;
    let mut response = own_message(call, &thread, &message).await;
    if message.persona().is_some() && !call.app().has_scope(CUSTOMIZE) {
        warn(&mut response, "missing_scope", "The name and icon are displayed only with chat:write.customize.");
    }
    Ok(response)
}

pub(super) async fn post_message(call: Call<'_>) -> Outcome {
    post(call, content::read(call.actor(), call.args).await?).await
}

pub(super) async fn me_message(call: Call<'_>) -> Outcome {
    let text = call.args.text("text").ok_or_else(|| SlackError::new("no_text"))?;
    let args = Args::of(json!({ "text": format!("_{}_", text.trim()) }));
    post(call, content::read(call.actor(), &args).await?).await
}

pub(super) async fn post_ephemeral(call: Call<'_>) -> Outcome {
    let user = ids::parse_user(&call.args.required("user")?).ok_or_else(|| SlackError::new("user_not_in_channel"))?;
    let Content { text, card, .. } = content::read(call.actor(), call.args).await?;
    let thread = lookup::destination(call, &call.args.required("channel")?).await?;
    let root = lookup::root(call, &thread).await?;
    let content = interactions::Content { content: text, card };
    let sent = call.gateway().interactions().send_private(call.actor(), thread.id, &user, root, content).await;
    match sent {
        Ok(_) => Ok(json!({ "message_ts": ids::ts_at(call.gateway().now()) })),
        Err(refusal) if refusal.field.as_deref() == Some("user_id") => Err(SlackError::new("user_not_in_channel")),
        Err(refusal) => Err(refusal.into()),
    }
}

/// The arguments of an update. As in Slack, attachments and metadata are kept unless they are replaced, and blocks unless they or the text are.
fn merged(args: &Args, message: &Message) -> Args {
    let mut all = args.all().clone();
    let is_given = |name: &str| all.get(name).is_some_and(|value| !value.is_null());
    let replaces_text = ["text", "blocks", "markdown_text"].into_iter().any(is_given);
    let replaces_attachments = is_given("attachments") || is_given("markdown_text");
    let replaces_metadata =
        all.get("metadata").is_some_and(|it| !it.is_null() && *it != "" && source::metadata(Some(it)).is_ok());
    let mut posted = source::of(message);
    if !posted["text"].is_string() {
        let card = Card::of(message).map(|card| block_kit::card_to_slack(&card, &render::mrkdwn));
        let (blocks, attachments) = card.map(|parts| (parts.blocks, parts.attachments)).unwrap_or_default();
        // The text of a message that has only attachments is made from them.
        if !blocks.is_empty() || attachments.is_empty() {
            posted["text"] = render::mrkdwn(message.content().unwrap_or_default()).into();
        }
        if !posted["blocks"].is_array() {
            (posted["blocks"], posted["attachments"]) = (blocks.into(), attachments.into());
        }
    }
    for (name, is_replaced) in [
        ("text", replaces_text),
        ("blocks", replaces_text),
        ("mrkdwn", replaces_text),
        ("attachments", replaces_attachments),
        ("metadata", replaces_metadata),
    ] {
        if !is_replaced {
            all.insert(name.into(), posted[name].take());
        }
    }
    Args::of(Value::Object(all))
}

pub(super) async fn update(call: Call<'_>) -> Outcome {
    let thread = lookup::channel(call).await?;
    let message = lookup::message(call, &thread, "ts").await?;
    if message.sender != call.identity().user || message.is_system() {
        return Err(SlackError::new("cant_update_message"));
    }
    let Content { text, card, source, .. } = content::read(call.actor(), &merged(call.args, &message)).await?;
    let mut content = match card {
        Some(card) => Sealed::with_card(Some(text), &card),
        None => Sealed::text(text),
    };
    content.slack_source = source;
    let edited = app_messages::edit(call.actor(), call.gateway().send_hook(), message.id, content).await;
    let edited = edited.map_err(|error| SlackError::naming(error, &[(E::Conflict, "streaming_state_conflict")]))?;
    let mut response = own_message(call, &thread, &edited).await;
    response["text"] = response["message"]["text"].clone();
    Ok(response)
}

pub(super) async fn delete(call: Call<'_>) -> Outcome {
    let thread = lookup::channel(call).await?;
    let message = lookup::message(call, &thread, "ts").await?;
    // A bot is the admin of a channel that it created, but Slack's scope covers only its own messages.
    if message.sender != call.identity().user {
        return Err(SlackError::new("cant_delete_message"));
    }
    let names = [(E::Forbidden, "cant_delete_message"), (E::ChangeWindowClosed, "cant_delete_message")];
    app_messages::delete(call.actor(), message.id).await.map_err(|error| SlackError::naming(error, &names))?;
    Ok(json!({ "channel": ids::channel(call.app(), thread.id, thread.kind), "ts": ids::ts(message.id) }))
}

pub(super) async fn permalink(call: Call<'_>) -> Outcome {
    let thread = lookup::channel(call).await?;
    let message = lookup::message(call, &thread, "message_ts").await?;
    let permalink = format!("{}/#/t/{}@{}", call.caller.base_url, thread.id, message.id);
    Ok(json!({ "channel": ids::channel(call.app(), thread.id, thread.kind), "permalink": permalink }))
}
