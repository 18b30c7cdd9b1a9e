//! The roots of assistant threads.
//!
//! Owns: the message that starts such a thread, and its marker.
//! Must not know: who may start one.
//! Invariants: an assistant thread is an ordinary reply thread, so retention, search and deletion apply to it.

use crate::Slack;
use messenger_gateway::parse::send::SendRequest;
use messenger_gateway::routes::graphql as rest;
use messenger_integrations::slack_apps::{App, TokenKind};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ClientSeq, MessageId, ThreadId};
use messenger_proto::model::Message;
use messenger_service::messages;
use serde_json::json;

/// The metadata key that marks a root.
const MARKER: &str = "assistant_thread";

/// Whether a bot's message is the root of an assistant thread.
pub(crate) fn is_root(message: &Message) -> bool {
    let metadata = message.extras.as_ref().and_then(|extras| extras.sent.metadata.as_ref());
    metadata.is_some_and(|metadata| metadata.entries.iter().any(|entry| entry.key == MARKER))
}

pub(super) async fn create_root(slack: &Slack, app: &App, thread: ThreadId) -> Result<MessageId, Refusal> {
    let identity = slack.identity(app, TokenKind::Bot).await?;
    let identity = identity.ok_or_else(|| Refusal::new(ErrorCode::NotFound, "The app is disabled."))?;
    let client_seq = rand::random::<u64>() & ClientSeq::MAX;
    let body =
        json!({ "client_seq": client_seq, "content": "New chat", "notify": "silent", "metadata": { MARKER: true } });
    let draft = SendRequest::parse(body.to_string().as_bytes())
        .map_err(|_| Refusal::new(ErrorCode::Internal, "the root of an assistant thread is invalid"))?
        .into_draft(&identity.user);
    let (gateway, bot) = (&slack.gateway, rest::actor(&slack.gateway, &identity));
    let sent = messages::send(bot, rest::rates(gateway), gateway.send_hook(), None, thread, draft);
    Ok(sent.await?.body.message.id)
}
