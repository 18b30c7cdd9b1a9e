//! Use cases of system messages.
//!
//! Owns: which callers may send, read, edit and delete them.
//! Must not know: how they are stored, or how a thread treats them.
//! Invariants: every send of every API passes [`check_send`]. A thread's shard does not know the devices of a non-member, so the
//! node confirms the key before each write. A key with the `system` scope and without `chat.write` changes no other message.

use crate::actor::Actor;
use messenger_base::auth::Scope;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::MessageId;
use messenger_proto::model::{ContentType, Message};
use messenger_proto::system_messages::{DeleteSystemMessage, SystemMessageQuery};

/// The detail is the scope's name, from which the API builds its message and its challenge.
fn missing(scope: Scope) -> Refusal {
    Refusal::new(ErrorCode::MissingScope, scope.as_str())
}

/// Rejects a key that the gateway admitted only because of its `system` scope.
fn check_ordinary(actor: Actor<'_>) -> Result<(), Refusal> {
    let identity = actor.identity;
    if identity.is_system_key() && !identity.scopes.contains(Scope::Write) {
        return Err(missing(Scope::Write));
    }
    Ok(())
}

/// Checks that the actor has the scope for a new message of this type.
pub(crate) fn check_send(actor: Actor<'_>, content_type: ContentType) -> Result<(), Refusal> {
    match content_type {
        ContentType::System if actor.identity.is_system_key() => Ok(()),
        ContentType::System => Err(missing(Scope::System)),
        // This precedes the lookup, so the response does not depend on the thread.
        _ if actor.identity.user.is_backend() => {
            let detail = "A backend is not a participant of any thread. Name the sender in the Messenger-User header, or \
                set content_type to system.";
            Err(Refusal::new(ErrorCode::NotAMember, detail))
        }
        _ => check_ordinary(actor),
    }
}

/// Returns a message if it is a system message that the actor's key may change. It costs other callers no query.
///
/// # Errors
/// The shard's refusal.
pub async fn own(actor: Actor<'_>, id: MessageId) -> Result<Option<Message>, Refusal> {
    if !actor.identity.is_system_key() {
        return Ok(None);
    }
    let found = actor.ask(SystemMessageQuery { id, sender: actor.identity.user.clone() }).await?;
    Ok(found.message.map(|message| *message))
}

/// Authorizes a change of a message. Returns it if it is one of the actor's system messages, and `None` if the ordinary rules apply.
pub(super) async fn authorize_change(actor: Actor<'_>, id: MessageId) -> Result<Option<Message>, Refusal> {
    let Some(message) = own(actor, id).await? else { return check_ordinary(actor).map(|()| None) };
    actor.refuse_guest().await.map(|()| Some(message))
}

/// Deletes a message that [`authorize_change`] returned.
pub(super) async fn delete(actor: Actor<'_>, id: MessageId) -> Result<(), Refusal> {
    actor.do_once(DeleteSystemMessage { id, sender: actor.identity.user.clone() }).await.map(drop)
}
