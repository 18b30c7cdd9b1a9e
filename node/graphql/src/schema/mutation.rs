//! The root fields of mutations.
//!
//! Owns: their arguments, and the use case that each calls.
//! Must not know: scopes, rate limits and audit records, which `payloads::mutate` applies.

use super::conversation::Conversation;
use super::inputs::{CreateConversationInput, EncryptedContentInput, SendMessageInput};
use super::message::Message;
use super::payloads::{
    AddReactionPayload, Applied, CreateConversationPayload, DeleteMessagePayload, DeleteMessagesForMePayload,
    EditMessagePayload, FollowReplyThreadPayload, JoinChannelPayload, LeaveConversationPayload, MarkReadPayload,
    MarkUnreadPayload, RemoveReactionPayload, SendMessagePayload, SetTypingPayload, UnfollowReplyThreadPayload,
    UpdatePresencePayload, mutate,
};
use super::scalars::{DateTime, PresenceStatus, parse_id};
use crate::failure::Failure;
use crate::run::Run;
use async_graphql::{Context, ID, Object};
use messenger_base::api::error::ApiError;
use messenger_gateway::parse::send::SendRequest;
use messenger_gateway::routes::graphql as rest;
use messenger_proto::emoji::Emoji;
use messenger_proto::ids::Millis;
use messenger_proto::own_deletions::OWN_DELETIONS_MAX;
use messenger_proto::request::Replied;
use messenger_realtime::PRESENCE_LEASE;
use messenger_service::actor::idempotency::{IdempotencyKey, Origin};
use messenger_service::messages::{own_deletions, replies};
use messenger_service::moderation::audit::Target;
use messenger_service::threads::inbox;
use messenger_service::{channels, messages, threads};
use serde_json::json;
use std::sync::Arc;

pub(crate) struct Mutation;

/// Every field requires the `chat.write` scope.
#[Object]
impl Mutation {
    async fn send_message(&self, ctx: &Context<'_>, input: SendMessageInput) -> Result<SendMessagePayload, Failure> {
        Ok(mutate(ctx, in_thread(&input.conversation_id), send(Run::of(ctx), &input)).await?.into())
    }

    /// Edits your own message in a server-readable conversation, within its time limit (15 minutes by default).
    /// An edit without `card` removes the card.
    async fn edit_message(
        &self,
        ctx: &Context<'_>,
        id: ID,
        content: String,
        edit_reason: Option<String>,
        card: Option<serde_json::Value>,
    ) -> Result<EditMessagePayload, Failure> {
        let body = json!({ "content": content, "card": card, "edit_reason": edit_reason }).to_string();
        Ok(mutate(ctx, of_message(&id), edit(Run::of(ctx), &id, body, None)).await?.into())
    }

    /// The same as `editMessage`, in an encrypted conversation. The server can read `editReason`.
    async fn edit_encrypted_message(
        &self,
        ctx: &Context<'_>,
        id: ID,
        input: EncryptedContentInput,
        edit_reason: Option<String>,
    ) -> Result<EditMessagePayload, Failure> {
        let body = input.body(edit_reason.as_deref());
        Ok(mutate(ctx, of_message(&id), edit(Run::of(ctx), &id, body, None)).await?.into())
    }

    /// Replaces the metadata of your own message in a server-readable conversation, at any time. `{}` removes it. The message
    /// is not marked as edited. With `expectedMetadata`, it fails with `precondition_failed` unless that is the current object.
    async fn update_message_metadata(
        &self,
        ctx: &Context<'_>,
        id: ID,
        metadata: serde_json::Value,
        expected_metadata: Option<serde_json::Value>,
    ) -> Result<EditMessagePayload, Failure> {
        let body = json!({ "metadata": metadata }).to_string();
        let expected = expected_metadata.map(|expected| expected.to_string());
        Ok(mutate(ctx, of_message(&id), edit(Run::of(ctx), &id, body, expected)).await?.into())
    }

    /// The sender can delete a message within the conversation's time limit (15 minutes by default), and a group admin at any time.
    async fn delete_message(&self, ctx: &Context<'_>, id: ID) -> Result<DeleteMessagePayload, Failure> {
        let work = async {
            let deleted = messages::delete(Run::of(ctx).actor(), parse_id("id", &id)?).await?;
            Ok(Applied {
                created: deleted.map(Target::from).unwrap_or_default(),
                ..Applied::new(id.clone(), 204, false)
            })
        };
        Ok(mutate(ctx, of_message(&id), work).await?.into())
    }

    async fn add_reaction(
        &self,
        ctx: &Context<'_>,
        message_id: ID,
        emoji: String,
        idempotency_key: Option<String>,
    ) -> Result<AddReactionPayload, Failure> {
        let run = Run::of(ctx);
        let work = async {
            let (id, key) = (parse_id("messageId", &message_id)?, key_of(run, idempotency_key.as_deref())?);
            let Replied { replayed, body } =
                messages::react(run.actor(), key.as_ref(), id, parse_emoji(&emoji)?).await?;
            Ok(Applied::new(Message::of(&body)?, 200, replayed))
        };
        Ok(mutate(ctx, of_message(&message_id), work).await?.into())
    }

    async fn remove_reaction(
        &self,
        ctx: &Context<'_>,
        message_id: ID,
        emoji: String,
    ) -> Result<RemoveReactionPayload, Failure> {
        let work = async {
            messages::unreact(Run::of(ctx).actor(), parse_id("messageId", &message_id)?, parse_emoji(&emoji)?).await?;
            Ok(Applied::new(message_id.clone(), 204, false))
        };
        Ok(mutate(ctx, of_message(&message_id), work).await?.into())
    }

    /// Marks all messages up to the given one as read.
    async fn mark_read(
        &self,
        ctx: &Context<'_>,
        conversation_id: ID,
        message_id: ID,
    ) -> Result<MarkReadPayload, Failure> {
        let work = async {
            let (thread, up_to) = (parse_id("conversationId", &conversation_id)?, parse_id("messageId", &message_id)?);
            messages::mark_read(Run::of(ctx).actor(), Origin::unremembered(), thread, up_to).await?;
            Ok(Applied::new(conversation_id.clone(), 204, false))
        };
        Ok(mutate(ctx, in_thread(&conversation_id), work).await?.into())
    }

    /// Sets or clears `markedUnread`. Reading does not clear it, so clear it when the user opens the conversation.
    async fn mark_unread(
        &self,
        ctx: &Context<'_>,
        conversation_id: ID,
        #[graphql(default = true)] unread: bool,
    ) -> Result<MarkUnreadPayload, Failure> {
        let work = async {
            let change = inbox::Change { marked_unread: Some(unread), ..inbox::Change::default() };
            // Only accepting a message request notifies other nodes.
            inbox::change(Run::of(ctx).actor(), |_| {}, parse_id("conversationId", &conversation_id)?, change).await?;
            Ok(Applied::new(conversation_id.clone(), 200, false))
        };
        Ok(mutate(ctx, in_thread(&conversation_id), work).await?.into())
    }

    /// Permanently hides 1 to 100 messages from you. Other participants still see them.
    async fn delete_messages_for_me(
        &self,
        ctx: &Context<'_>,
        conversation_id: ID,
        message_ids: Vec<ID>,
    ) -> Result<DeleteMessagesForMePayload, Failure> {
        let work = async {
            let thread = parse_id("conversationId", &conversation_id)?;
            if !(1..=OWN_DELETIONS_MAX).contains(&message_ids.len()) {
                return Err(ApiError::field("messageIds", "must have 1 to 100 elements"));
            }
            let messages = message_ids.iter().map(|id| parse_id("messageIds", id)).collect::<Result<_, _>>()?;
            own_deletions::delete(Run::of(ctx).actor(), thread, messages).await?;
            Ok(Applied::new(message_ids.clone(), 204, false))
        };
        Ok(mutate(ctx, in_thread(&conversation_id), work).await?.into())
    }

    /// New replies under this message then notify you, and count in `unreadReplyCount`.
    async fn follow_reply_thread(&self, ctx: &Context<'_>, root_id: ID) -> Result<FollowReplyThreadPayload, Failure> {
        Ok(mutate(ctx, of_message(&root_id), follow(Run::of(ctx), &root_id, true)).await?.into())
    }

    /// Reverses `followReplyThread`, or the automatic following of a reply thread that you take part in.
    async fn unfollow_reply_thread(
        &self,
        ctx: &Context<'_>,
        root_id: ID,
    ) -> Result<UnfollowReplyThreadPayload, Failure> {
        Ok(mutate(ctx, of_message(&root_id), follow(Run::of(ctx), &root_id, false)).await?.into())
    }

    /// Two users have one direct conversation of each `encryption`. Creating it again returns the existing one.
    async fn create_conversation(
        &self,
        ctx: &Context<'_>,
        input: CreateConversationInput,
    ) -> Result<CreateConversationPayload, Failure> {
        let run = Run::of(ctx);
        let work = async {
            let (key, body) = (key_of(run, input.idempotency_key.as_deref())?, input.body());
            let Replied { replayed, body: reply } =
                rest::create_thread(&run.api.gateway, &run.client, key, body.as_bytes()).await?;
            let created = Target { thread: Some(reply.thread.id), ..Target::default() };
            let status = if reply.created { 201 } else { 200 };
            Ok(Applied { created, ..Applied::new(Conversation::Plain(Arc::new(reply.thread)), status, replayed) })
        };
        Ok(mutate(ctx, Target::default(), work).await?.into())
    }

    /// Joins a public channel. Joining again has no effect.
    async fn join_channel(&self, ctx: &Context<'_>, id: ID) -> Result<JoinChannelPayload, Failure> {
        let work = async {
            let thread = channels::join(Run::of(ctx).actor(), parse_id("id", &id)?, false).await?;
            Ok(Applied::new(Conversation::Plain(Arc::new(thread)), 200, false))
        };
        Ok(mutate(ctx, in_thread(&id), work).await?.into())
    }

    /// Leaves a group or a channel.
    async fn leave_conversation(&self, ctx: &Context<'_>, id: ID) -> Result<LeaveConversationPayload, Failure> {
        let run = Run::of(ctx);
        let work = async {
            threads::remove_participant(run.actor(), parse_id("id", &id)?, run.client.identity.user.clone()).await?;
            Ok(Applied::new(id.clone(), 204, false))
        };
        Ok(mutate(ctx, in_thread(&id), work).await?.into())
    }

    /// Sets this device's status for 60 seconds. A user is online while any of their devices is.
    async fn update_presence(
        &self,
        ctx: &Context<'_>,
        status: PresenceStatus,
    ) -> Result<UpdatePresencePayload, Failure> {
        let run = Run::of(ctx);
        let until = Millis(run.api.gateway.now().0 + PRESENCE_LEASE.as_secs() * 1_000);
        let work = async {
            run.api.realtime.lease_presence(&run.client.identity, status.into()).await?;
            Ok(Applied::new((), 204, false))
        };
        let errors = mutate(ctx, Target::default(), work).await?.errors;
        let expires_at = (status != PresenceStatus::Offline).then_some(DateTime(until));
        Ok(UpdatePresencePayload { status, expires_at, errors })
    }

    /// Shows you as typing for 5 seconds. Repeat it every 3 seconds while the user types.
    async fn set_typing(
        &self,
        ctx: &Context<'_>,
        conversation_id: ID,
        is_typing: bool,
    ) -> Result<SetTypingPayload, Failure> {
        let run = Run::of(ctx);
        let work = async {
            let thread = parse_id("conversationId", &conversation_id)?;
            run.api.realtime.notify_typing(run.actor(), thread, !is_typing).await?;
            Ok(Applied::new(conversation_id.clone(), 204, false))
        };
        Ok(mutate(ctx, in_thread(&conversation_id), work).await?.into())
    }
}

fn in_thread(id: &ID) -> Target {
    Target { thread: id.parse().ok(), ..Target::default() }
}

fn of_message(id: &ID) -> Target {
    Target { message: id.parse().ok(), ..Target::default() }
}

fn parse_emoji(text: &str) -> Result<Emoji, ApiError> {
    let complaint = "must be 1-64 bytes without control characters, and not \".\" or \"..\"";
    Emoji::new(text).map_err(|_| ApiError::field("emoji", complaint))
}

/// The key in the argument, or else the one in the request's header.
fn key_of(run: &Run, argument: Option<&str>) -> Result<Option<IdempotencyKey>, ApiError> {
    match argument {
        Some(key) => IdempotencyKey::new(key).map(Some).map_err(|what| ApiError::field("idempotencyKey", what)),
        None if matches!(run.client.key, Ok(Some(_))) && run.state().keyed_fields > 1 => Err(ApiError::field(
            "idempotencyKey",
            "is required, because several fields cannot share the Idempotency-Key header",
        )),
        None => run.client.key.clone().map_err(|error| ApiError::fields(vec![error])),
    }
}

async fn send(run: &Run, input: &SendMessageInput) -> Result<Applied<Message>, ApiError> {
    let thread = parse_id("conversationId", &input.conversation_id)?;
    let key = key_of(run, input.idempotency_key.as_deref())?;
    let request = SendRequest::parse(input.body().as_bytes())?;
    let draft = request.numbered(&run.client.identity.user, thread, key.as_ref()).into_draft(&run.client.identity.user);
    let rates = rest::rates(&run.api.gateway);
    let hook = run.api.gateway.send_hook();
    let Replied { replayed, body: reply } =
        messages::send(run.actor(), rates, hook, key.as_ref(), thread, draft).await?;
    // Without a key, the client sequence number is what identifies a retry, as on the realtime socket.
    if reply.duplicate && key.is_some() {
        return Err(ApiError::duplicate(reply.message));
    }
    let mut applied = Applied::new(Message::of(&reply.message)?, 202, replayed || reply.duplicate);
    applied.ending.recipients = reply.message.receipts.as_ref().map(|receipts| receipts.of);
    applied.created.message = Some(reply.message.id);
    Ok(applied)
}

async fn edit(run: &Run, id: &ID, body: String, expected: Option<String>) -> Result<Applied<Message>, ApiError> {
    let id = parse_id("id", id)?;
    let message =
        rest::edit_message(&run.api.gateway, &run.client.identity, id, body.as_bytes(), expected.as_deref()).await?;
    Ok(Applied::new(Message::of(&message)?, 200, false))
}

async fn follow(run: &Run, root: &ID, following: bool) -> Result<Applied<ID>, ApiError> {
    replies::update(run.actor(), parse_id("rootId", root)?, Some(following), None).await?;
    Ok(Applied::new(root.clone(), 200, false))
}
