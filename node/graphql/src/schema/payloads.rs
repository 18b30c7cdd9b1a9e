//! Results of mutations, and the steps that every mutation field goes through.
//!
//! Owns: the payload types; the REST operation and the audit route of each field; which errors a payload reports.
//! Must not know: what a mutation does.
//! Invariants: an audited field that begins has exactly one audit record, even if its client disconnects; after a field fails with a
//! top-level error, no later field runs, because its result could not be returned.

use super::conversation::Conversation;
use super::message::Message;
use super::scalars::{DateTime, PresenceStatus};
use crate::failure::Failure;
use crate::run::Run;
use async_graphql::{Context, ID, SimpleObject};
use messenger_admission::overload::Turn;
use messenger_base::api::error::ApiError;
use messenger_base::api::impact;
use messenger_gateway::middleware::service_level;
use messenger_proto::error::ErrorCode;
use messenger_service::access::revocations::Decides;
use messenger_service::moderation::audit::service_level::Indicator;
use messenger_service::moderation::audit::{Ending, Pending, Target};
use tokio::time::Instant;

/// How a mutation field maps to the rest of the API.
#[derive(Debug)]
pub(crate) struct MutationField {
    pub(crate) name: &'static str,
    /// The `route` of its audit records.
    route: &'static str,
    /// The REST operation whose scope and rate limit apply.
    pub(crate) operation: &'static str,
}

impl MutationField {
    /// Presence and typing store nothing, so no shard sees a command for them.
    fn is_ephemeral(&self) -> bool {
        matches!(self.name, "updatePresence" | "setTyping")
    }

    /// `None` for ephemeral fields, which are not audited on the realtime socket either.
    pub(crate) fn audit_route(&self) -> Option<&'static str> {
        (!self.is_ephemeral()).then_some(self.route)
    }

    pub(crate) fn accepts_key(&self) -> bool {
        matches!(self.name, "sendMessage" | "addReaction" | "createConversation")
    }

    fn is_send(&self) -> bool {
        self.name == "sendMessage"
    }

    async fn admit(&self, run: &Run) -> Result<Turn, ApiError> {
        let began = Instant::now();
        let turn = run.admit(self.operation).await?;
        if self.is_send() {
            service_level::admitted(began);
        }
        if self.is_ephemeral() {
            // For other writes, the shard rejects a revoked token.
            run.api.gateway.revocations().check(&run.client.identity, Decides::Gateway).await?;
        }
        Ok(turn)
    }
}

macro_rules! fields {
    ($($name:literal => $operation:literal,)*) => {
        &[$(MutationField { name: $name, route: concat!("/v1/graphql#", $name), operation: $operation },)*]
    };
}

/// Presence and typing have no REST route. They count as any other write in a thread.
const FIELDS: &[MutationField] = fields! {
    "sendMessage" => "sendMessage",
    "editMessage" => "editMessage",
    "editEncryptedMessage" => "editMessage",
    "updateMessageMetadata" => "editMessage",
    "deleteMessage" => "deleteMessage",
    "addReaction" => "addReaction",
    "removeReaction" => "removeReaction",
    "markRead" => "markRead",
    "markUnread" => "updateThreadSettings",
    "deleteMessagesForMe" => "deleteMessagesForMe",
    "followReplyThread" => "updateReplyThread",
    "unfollowReplyThread" => "updateReplyThread",
    "createConversation" => "createThread",
    "joinChannel" => "joinChannel",
    "leaveConversation" => "removeParticipant",
    "updatePresence" => "markRead",
    "setTyping" => "markRead",
};

pub(crate) fn mutation_field(name: &str) -> Option<&'static MutationField> {
    FIELDS.iter().find(|field| field.name == name)
}

/// What a mutation did.
pub(super) struct Applied<T> {
    pub(super) value: T,
    /// As REST would have responded.
    pub(super) ending: Ending,
    /// The thread or message that it created, or the thread and sender of the message that it deleted.
    pub(super) created: Target,
}

impl<T> Applied<T> {
    pub(super) fn new(value: T, status: u16, replayed: bool) -> Self {
        Self { value, ending: Ending { replayed, ..Ending::done(status) }, created: Target::default() }
    }
}

/// The contents of a payload.
pub(super) struct Finished<T> {
    /// `None` if the input is invalid.
    pub(super) value: Option<T>,
    pub(super) replayed: bool,
    pub(super) errors: Vec<UserError>,
}

/// Admits, runs and records the mutation field that is being resolved.
pub(super) async fn mutate<T>(
    ctx: &Context<'_>,
    target: Target,
    work: impl Future<Output = Result<Applied<T>, ApiError>>,
) -> Result<Finished<T>, Failure> {
    let (run, selected) = (Run::of(ctx), &ctx.item.node);
    let field =
        mutation_field(&selected.name.node).ok_or_else(|| ApiError::internal("a mutation is not in the table"))?;
    let is_aborted = {
        let mut state = run.state();
        state.begun.push(selected.response_key().node.clone());
        state.is_aborted
    };
    let pending = field.audit_route().map(|route| Pending::new(run.api.gateway.audit(), run.record(route, target)));
    let record = |ending: Ending, created: Target| {
        if let Some(status) = ending.status.filter(|_| field.is_send()) {
            Indicator::Send.count(status, ending.code);
        }
        let Some(pending) = pending else { return };
        pending.end(run.api.gateway.now(), ending, |record| {
            record.target.thread = record.target.thread.or(created.thread);
            record.target.message = record.target.message.or(created.message);
            record.target.user = record.target.user.take().or(created.user);
        });
    };
    let outcome = if is_aborted {
        Err(ApiError::new(ErrorCode::InvalidRequest, "This mutation did not run, because an earlier one failed."))
    } else {
        match field.admit(run).await {
            Ok(_turn) => impact::guard(|| Box::pin(work)).await,
            Err(error) => Err(error),
        }
    };
    // A shard checks the device only for a new write, and a replay returns current data.
    let is_replay = outcome.as_ref().is_ok_and(|applied| applied.ending.replayed);
    let rechecked = if is_replay { run.api.gateway.revocations().recheck(&run.client.identity).await } else { Ok(()) };
    let outcome = rechecked.map_err(ApiError::from).and(outcome);
    run.extend_reads();
    match outcome {
        Ok(Applied { value, ending, created }) => {
            let replayed = ending.replayed;
            record(ending, created);
            Ok(Finished { value: Some(value), replayed, errors: Vec::new() })
        }
        Err(error) => {
            record(Ending::refused(error.code()), Target::default());
            let failure = Failure::from(error);
            let (code, fields) = (failure.error().code(), failure.invalid_fields());
            if fields.is_empty() || !matches!(code.status(), 400 | 413) {
                run.state().is_aborted = true;
                return Err(failure);
            }
            let error = |(field, message)| UserError { field, message, code: code.as_str().to_owned() };
            Ok(Finished { value: None, replayed: false, errors: fields.into_iter().map(error).collect() })
        }
    }
}

/// An invalid input field. Every other failure is a top-level error.
#[derive(SimpleObject)]
pub(crate) struct UserError {
    field: String,
    message: String,
    /// The REST error code.
    code: String,
}

/// Declares a payload with one value, which is null if `errors` is not empty.
macro_rules! payload {
    ($name:ident { $(#[$doc:meta])* $field:ident: $value:ty $(, $replayed:ident)? }) => {
        #[derive(SimpleObject)]
        pub(crate) struct $name {
            $(#[$doc])*
            $field: Option<$value>,
            $(
                /// Whether this is the result of an earlier request with the same idempotency key.
                $replayed: bool,
            )?
            errors: Vec<UserError>,
        }

        impl From<Finished<$value>> for $name {
            fn from(finished: Finished<$value>) -> Self {
                Self { $field: finished.value, $($replayed: finished.replayed,)? errors: finished.errors }
            }
        }
    };
}

payload!(SendMessagePayload { message: Message, replayed });
payload!(EditMessagePayload { message: Message });
payload!(DeleteMessagePayload { message_id: ID });
payload!(AddReactionPayload { message: Message, replayed });
payload!(RemoveReactionPayload { message_id: ID });
payload!(MarkReadPayload { conversation_id: ID });
payload!(MarkUnreadPayload { conversation_id: ID });
payload!(DeleteMessagesForMePayload { message_ids: Vec<ID> });
payload!(FollowReplyThreadPayload { root_id: ID });
payload!(UnfollowReplyThreadPayload { root_id: ID });
payload!(JoinChannelPayload { conversation: Conversation });
payload!(LeaveConversationPayload { conversation_id: ID });
payload!(SetTypingPayload { conversation_id: ID });
payload!(CreateConversationPayload { conversation: Conversation, replayed });

#[derive(SimpleObject)]
pub(crate) struct UpdatePresencePayload {
    pub(super) status: PresenceStatus,
    /// When the status lapses unless it is set again. Null for `OFFLINE`.
    pub(super) expires_at: Option<DateTime>,
    pub(super) errors: Vec<UserError>,
}
