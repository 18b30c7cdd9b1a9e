//! Use cases that change a sent message: edits, and updates of its metadata.
//!
//! Owns: the command for each combination of content, metadata and precondition, and passing the change through the send hook.
//! Must not know: who may change a message, or until when; the thread's shard decides.

use super::{Sealed, system_messages};
use crate::actor::Actor;
use crate::messages::screening;
use crate::messages::send_hook::SendHook;
use crate::threads::thread_limits::{self, Window};
use messenger_proto::command::EditMessage;
use messenger_proto::error::Refusal;
use messenger_proto::ids::MessageId;
use messenger_proto::message_update::UpdateMessage;
use messenger_proto::metadata::Metadata;
use messenger_proto::model::Message;
use messenger_proto::precondition::Precondition;

/// The new content, and the reason for the edit.
type Edit = (Sealed, Option<String>);

/// The changes to a message. What is `None` is unchanged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageUpdate {
    /// The new content, and the reason for the edit.
    pub edit: Option<(Sealed, Option<String>)>,
    /// Replaces the metadata. An empty object removes it.
    pub metadata: Option<Metadata>,
    /// The states of the message in which the update applies.
    pub if_match: Option<Precondition>,
}

/// Replaces the content of a message that the actor wrote as a participant.
///
/// # Errors
/// The hook's rejection or failure; a shard's refusal.
pub async fn edit_within(
    actor: Actor<'_>,
    hook: &SendHook,
    id: MessageId,
    edit: Edit,
    window: Window,
) -> Result<Message, Refusal> {
    let op = prepare_edit(actor, Some(hook), id, edit, (window, None)).await?;
    Ok(actor.redact_edited(actor.do_once(op).await?.message))
}

/// Replaces the content of a message, its metadata, or both atomically.
///
/// # Errors
/// The refusal of the send hook or of the shard.
pub async fn update(
    actor: Actor<'_>,
    hook: &SendHook,
    id: MessageId,
    MessageUpdate { edit, metadata, if_match }: MessageUpdate,
) -> Result<Message, Refusal> {
    let is_system = system_messages::authorize_change(actor, id).await?.is_some();
    let edit = match edit {
        Some(edit) if !is_system && metadata.is_none() && if_match.is_none() => {
            return Box::pin(edit_within(actor, hook, id, edit, Window::Normal)).await;
        }
        edit => edit,
    };
    // The hook reviews what users write, and no system message.
    let hook = (!is_system && hook.is_configured()).then_some(hook);
    let edit = match edit {
        Some(edit) => Some(Box::new(prepare_edit(actor, hook, id, edit, (Window::Normal, metadata.as_ref())).await?)),
        None => None,
    };
    let is_edit = edit.is_some();
    if let Some(hook) = hook.filter(|_| !is_edit) {
        Box::pin(screening::screen_metadata(actor, hook, id, metadata.as_ref())).await?;
    }
    let (user, device) = (actor.identity.user.clone(), actor.identity.device.clone());
    let op = UpdateMessage { id, actor: user, device, edit, metadata, if_match, is_system };
    let message = actor.do_once(op).await?.message;
    Ok(if is_edit { actor.redact_edited(message) } else { actor.redact_message(message) })
}

/// Passes an edit through the send hook, together with any new metadata, and builds its command.
async fn prepare_edit(
    actor: Actor<'_>,
    hook: Option<&SendHook>,
    id: MessageId,
    (mut content, reason): Edit,
    (window, metadata): (Window, Option<&Metadata>),
) -> Result<EditMessage, Refusal> {
    let reason = reason.filter(|reason| !reason.is_empty());
    if let Some(hook) = hook.filter(|hook| content.readable && hook.is_configured()) {
        content = Box::pin(screening::screen_edit(actor, hook, id, (content, reason.as_deref()), metadata)).await?;
    }
    let Sealed { ciphertext, envelopes, readable, card, slack_source } = content;
    let (user, device) = (actor.identity.user.clone(), Some(actor.identity.device.clone()));
    let cluster_limits = window.apply(thread_limits::for_command(actor).await?);
    Ok(EditMessage {
        id,
        actor: user,
        ciphertext,
        envelopes,
        device,
        readable,
        reason,
        cluster_limits,
        card,
        slack_source,
    })
}
