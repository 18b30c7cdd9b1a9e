//! Use cases of messages.
//!
//! Owns: sending, reading, changing and reacting to them, and how far a thread is read.
//! Must not know: what a message says.

pub mod activity;
pub mod app_messages;
pub mod bot_commands;
mod content;
pub mod history;
pub mod later;
pub mod link_previews;
pub mod message_batch;
pub mod own_deletions;
pub mod pins;
pub mod polls;
pub mod replies;
pub mod screening;
pub mod send_hook;
pub mod system_messages;
pub mod unread;
pub mod unread_messages;
mod updates;

pub use content::Sealed;
pub use updates::edit_within;
pub use updates::{MessageUpdate, update};

use crate::actor::Actor;
use crate::actor::idempotency::{BodyHash, IdempotencyKey, Origin, PostPath};
use crate::files::assets;
use crate::messages::send_hook::SendHook;
use crate::threads::thread_limits;
use messenger_admission::rates::Rates;
use messenger_proto::asset::AssetId;
use messenger_proto::command::{DeleteMessage, MarkRead, MessageReply, React, SendMessage};
use messenger_proto::edit_history::{EditsAnswer, EditsQuery};
use messenger_proto::emoji::Emoji;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ClientSeq, MessageId, ThreadId, UserId};
use messenger_proto::model::{ContentType, Message, Recipient};
use messenger_proto::moderation::DeletedMessage;
use messenger_proto::query::{HistoryQuery, HistoryRange, MessageQuery, MessagesAnswer, RecipientsQuery};
use messenger_proto::replies::SendExtras;
use messenger_proto::request::{CommandHeader, Replied};
use messenger_proto::slot::Slot;
use messenger_proto::wake::Notify;
use messenger_raft::send_phase::SendPhase;
use messenger_router::impact::{self, ReportedError};
use screening::Source;
use std::collections::BTreeSet;
use std::time::Instant;

/// A message to be stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Draft {
    /// The device's own number of it.
    pub client_seq: ClientSeq,
    /// What it says.
    pub content: Sealed,
    /// What kind of thing that is.
    pub content_type: ContentType,
    /// JSON objects, each on one line.
    pub attachments: Vec<String>,
    /// Those of them that the cluster keeps.
    pub assets: BTreeSet<AssetId>,
    /// The message that it answers.
    pub reply_to: Option<MessageId>,
    /// Seconds after which it disappears.
    pub ttl_s: Option<u32>,
    /// How it makes itself heard; `None` as usual.
    pub notify: Option<Notify>,
    /// Its root, mentions and metadata.
    pub extras: Option<Box<SendExtras>>,
    /// By which a repeat is told from another message.
    pub body_hash: u64,
}

/// Stores a message. Its duration is reported to admission control.
///
/// # Errors
/// The refusal of the send hook or of the shard.
pub fn send<'a>(
    actor: Actor<'a>,
    rates: &'a Rates,
    hook: &'a SendHook,
    key: Option<&'a IdempotencyKey>,
    thread: ThreadId,
    draft: Draft,
) -> impl Future<Output = Result<Replied<MessageReply>, Refusal>> + 'a {
    send_from(actor, rates, (hook, Source::Client), key, thread, draft)
}

/// Like [`send`], for a message from any source.
///
/// # Errors
/// As for [`send`].
pub async fn send_from(
    actor: Actor<'_>,
    rates: &Rates,
    (hook, source): (&SendHook, Source),
    key: Option<&IdempotencyKey>,
    thread: ThreadId,
    draft: Draft,
) -> Result<Replied<MessageReply>, Refusal> {
    let (header, op) = if screening::is_needed(actor, hook, &draft) {
        // Boxed, so that the future of an ordinary send does not grow.
        let mut prepared = Box::pin(prepare_from(actor, (hook, source), thread, vec![(key.cloned(), draft)])).await;
        prepared.pop().unwrap_or_else(no_result)?
    } else {
        prepare(actor, key, thread, (draft, None), Instant::now()).await?
    };
    let routed = tokio::time::Instant::now();
    let mut outcome = actor.router.run(header, op, actor.deadline).await;
    rates.record_sends(std::slice::from_ref(&outcome), routed);
    actor.conceal_in(&mut outcome).await;
    match &mut outcome {
        Ok(Replied { replayed, body }) if *replayed || body.duplicate => actor.redact_repeated(&mut body.message),
        Ok(_) => {}
        Err(refusal) => refusal.existing = refusal.existing.take().map(|other| actor.redact_message(*other).into()),
    }
    outcome
}

/// Stores messages of a thread in their order, each under the client's key if it has one; what came of each.
pub async fn send_each(
    actor: Actor<'_>,
    rates: &Rates,
    hook: &SendHook,
    thread: ThreadId,
    drafts: Vec<(Option<IdempotencyKey>, Draft)>,
) -> Vec<Result<Replied<MessageReply>, Refusal>> {
    let mut outcomes = Vec::with_capacity(drafts.len());
    let mut run: Vec<(CommandHeader, SendMessage)> = Vec::with_capacity(drafts.len());
    // Preparing a message attaches its files.
    let (prepared, impact) = impact::observe(|| prepare_each(actor, hook, thread, drafts)).await;
    for prepared in prepared {
        outcomes.push(prepared.map(|prepared| run.push(prepared)));
    }
    let routed = tokio::time::Instant::now();
    let mut sent = actor.router.run_each(Slot::of_thread(thread), run, actor.deadline).await;
    rates.record_sends(&sent, routed);
    for outcome in &mut sent {
        actor.conceal_in(outcome).await;
    }
    let mut sent = sent.into_iter();
    let outcomes = outcomes.into_iter().map(|prepared| prepared.and_then(|()| sent.next().unwrap_or_else(no_result)));
    outcomes.map(|outcome| outcome.map_err(|refusal| refusal.after(impact))).collect()
}

fn no_result<T>() -> Result<T, Refusal> {
    Err(Refusal::new(ErrorCode::Internal, "no result was returned for a message"))
}

/// Builds the commands of several messages, in order: calls the send hook, resolves slash commands and attaches files.
pub async fn prepare_each(
    actor: Actor<'_>,
    hook: &SendHook,
    thread: ThreadId,
    drafts: Vec<(Option<IdempotencyKey>, Draft)>,
) -> Vec<Result<(CommandHeader, SendMessage), Refusal>> {
    prepare_from(actor, (hook, Source::Client), thread, drafts).await
}

async fn prepare_from(
    actor: Actor<'_>,
    (hook, source): (&SendHook, Source),
    thread: ThreadId,
    mut drafts: Vec<(Option<IdempotencyKey>, Draft)>,
) -> Vec<Result<(CommandHeader, SendMessage), Refusal>> {
    let begun = Instant::now();
    let is_screened = drafts.iter().any(|(_, draft)| screening::is_needed(actor, hook, draft));
    let screened = if is_screened {
        Box::pin(screening::screen(actor, (hook, source), thread, &mut drafts)).await
    } else {
        Vec::new()
    };
    let (mut screened, mut prepared) = (screened.into_iter(), Vec::with_capacity(drafts.len()));
    for (key, draft) in drafts {
        prepared.push(match screened.next().unwrap_or(Ok(None)) {
            Ok(invokes) => prepare(actor, key.as_ref(), thread, (draft, invokes), begun).await,
            Err(refusal) => Err(actor.conceal(refusal).await),
        });
    }
    prepared
}

async fn prepare(
    actor: Actor<'_>,
    key: Option<&IdempotencyKey>,
    thread: ThreadId,
    (draft, invokes): (Draft, Option<UserId>),
    begun: Instant,
) -> Result<(CommandHeader, SendMessage), Refusal> {
    let Draft {
        client_seq,
        content,
        content_type,
        attachments,
        assets,
        reply_to,
        ttl_s,
        notify,
        mut extras,
        body_hash,
    } = draft;
    system_messages::check_send(actor, content_type)?;
    let is_system = content_type == ContentType::System;
    if is_system {
        // This also confirms the key.
        Box::pin(actor.refuse_guest()).await?;
    }
    if content.card.is_some() {
        extras.get_or_insert_default().card = content.card;
    }
    if content.slack_source.is_some() {
        extras.get_or_insert_default().slack_source = content.slack_source;
    }
    if let Some(extras) = extras.as_mut().filter(|extras| !is_system && !extras.audience.groups.is_empty()) {
        Box::pin(crate::organization::groups::mentions::resolve(actor, thread, &mut extras.audience)).await?;
    }
    // Most messages name none, and all would make room for it.
    let attached = if assets.is_empty() { Ok(assets) } else { Box::pin(assets::attach(actor, thread, assets)).await };
    let (assets, lacks_asset) = match attached {
        Ok(assets) => (assets, false),
        // It may have been there when this was sent first.
        Err(refusal) if refusal.code == ErrorCode::NotFound => (BTreeSet::new(), true),
        Err(refusal) => return Err(refusal),
    };
    let (user, device) = (actor.identity.user.clone(), actor.identity.device.clone());
    let origin = Origin::of_send(&user, thread, key);
    let op = SendMessage {
        thread,
        sender: user,
        device,
        client_seq,
        ciphertext: content.ciphertext,
        content_type,
        attachments,
        reply_to,
        ttl_s,
        envelopes: content.envelopes,
        assets: assets.into_iter().collect(),
        lacks_asset,
        readable: content.readable,
        invokes,
        extras,
        notify,
    };
    SendPhase::Prepare.record(begun.elapsed());
    Ok((actor.header(origin, body_hash), op))
}

/// A message as the actor's device sees it.
///
/// # Errors
/// The shard's refusal.
pub async fn one(actor: Actor<'_>, id: MessageId) -> Result<Message, Refusal> {
    let (viewer, device) = (actor.identity.user.clone(), actor.identity.device.clone());
    actor.ask(MessageQuery { id, viewer, device }).await
}

/// A message of a thread that is known.
///
/// # Errors
/// [`ErrorCode::NotFound`] for one of another thread; the shard's refusal.
pub async fn one_of(actor: Actor<'_>, thread: ThreadId, id: MessageId) -> Result<Message, Refusal> {
    let message = one(actor, id).await?;
    if message.thread == thread {
        return Ok(message);
    }
    Err(Refusal::new(ErrorCode::NotFound, "There is no such message in the thread."))
}

/// Who has got a message, and who has read it.
///
/// # Errors
/// The shard's refusal.
pub async fn recipients(actor: Actor<'_>, id: MessageId) -> Result<Vec<Recipient>, Refusal> {
    Ok(actor.ask(RecipientsQuery { id, viewer: actor.identity.user.clone() }).await?.recipients)
}

/// A page of a thread's messages.
///
/// # Errors
/// The shard's refusal.
pub async fn history(
    actor: Actor<'_>,
    thread: ThreadId,
    range: HistoryRange,
    limit: u32,
) -> Result<MessagesAnswer, Refusal> {
    let (viewer, device) = (actor.identity.user.clone(), actor.identity.device.clone());
    let mut page = actor.ask(HistoryQuery { thread, viewer, device, range, limit }).await?;
    if let Some(gap) = page.gaps.pop() {
        actor.router.run(messenger_proto::request::CommandHeader::INTERNAL, gap, actor.deadline).await?;
    }
    Ok(page)
}

/// Notes that a thread was read up to a message; whether that was known.
///
/// # Errors
/// The shard's refusal.
pub async fn mark_read(actor: Actor<'_>, origin: Origin, thread: ThreadId, up_to: MessageId) -> Result<bool, Refusal> {
    let mut hash = BodyHash::new("read");
    hash.bytes(&up_to.0.to_be_bytes());
    let (user, device) = (actor.identity.user.clone(), Some(actor.identity.device.clone()));
    Ok(actor.run(origin, hash.finish(), MarkRead { thread, user, up_to, device }).await?.replayed)
}

/// Returns the versions of a message that the actor's device may see.
///
/// # Errors
/// The shard's refusal.
pub async fn edits(actor: Actor<'_>, id: MessageId) -> Result<EditsAnswer, Refusal> {
    let (viewer, device) = (actor.identity.user.clone(), actor.identity.device.clone());
    actor.ask(EditsQuery { id, viewer, device }).await
}

/// Deletes a message, and returns its thread and sender if the cluster's version reports them.
///
/// # Errors
/// The shard's refusal.
pub async fn delete(actor: Actor<'_>, id: MessageId) -> Result<Option<DeletedMessage>, Refusal> {
    if let Some(Message { thread, sender, .. }) = system_messages::authorize_change(actor, id).await? {
        system_messages::delete(actor, id).await?;
        return Ok(Some(DeletedMessage { thread, sender }));
    }
    let cluster_limits = thread_limits::for_command(actor).await?;
    actor.do_once(DeleteMessage { id, actor: actor.identity.user.clone(), moderates: false, cluster_limits }).await
}

/// [`delete`] in any thread. The caller has checked that the actor is a moderator.
///
/// # Errors
/// The shard's refusal.
pub async fn moderate(actor: Actor<'_>, id: MessageId) -> Result<Option<DeletedMessage>, Refusal> {
    actor.do_once(DeleteMessage { id, actor: actor.identity.user.clone(), moderates: true, cluster_limits: None }).await
}

/// Puts an emoji on a message, and gives the message.
///
/// # Errors
/// The shard's refusal.
pub async fn react(
    actor: Actor<'_>,
    key: Option<&IdempotencyKey>,
    id: MessageId,
    emoji: Emoji,
) -> Result<Replied<Message>, Refusal> {
    let mut hash = BodyHash::new("reaction");
    hash.bytes(emoji.as_str().as_bytes());
    let origin = Origin::of(&actor.identity.user, PostPath::Reactions(id), key);
    let Replied { replayed, body } = actor.run(origin, hash.finish(), reaction(actor, id, emoji.clone(), true)).await?;
    let nothing = || Refusal::new(ErrorCode::Internal, "the response to a reaction has no message");
    Ok(Replied { replayed, body: actor.redact_reacted(body.ok_or_else(nothing)?.message, emoji) })
}

/// Takes an emoji of the actor's off a message.
///
/// # Errors
/// The shard's refusal.
pub async fn unreact(actor: Actor<'_>, id: MessageId, emoji: Emoji) -> Result<(), Refusal> {
    actor.do_once(reaction(actor, id, emoji, false)).await.map(drop)
}

fn reaction(actor: Actor<'_>, id: MessageId, emoji: Emoji, present: bool) -> React {
    let (user, device) = (actor.identity.user.clone(), Some(actor.identity.device.clone()));
    React { id, actor: user, emoji, present, device }
}
