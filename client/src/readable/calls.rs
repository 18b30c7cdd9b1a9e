//! Typed REST calls for readable threads, edit history, capabilities and unread counts.
//!
//! Owns: their paths and bodies.
//! Must not know: what a device has seen of a thread. Programs that also encrypt send through their key store, which checks that.
//! Invariants: every POST carries an `Idempotency-Key`; a new thread is returned only if it has the requested kind.

use super::Encryption;
use super::model::{
    Capabilities, DirectMessages, DirectQuery, MessageVersion, TextDraft, ThreadInfo, ThreadList, Unread,
};
use crate::call::{Call, IDEMPOTENCY_KEY, from_json, json_text, key_value};
use crate::endpoints::{self, encoded, with_reason};
use crate::error::ClientError;
use crate::model::{Content, HistoryQuery, Message, MessagePage, NewThread, Sent, encode_query};
use crate::rest::{REPLAYED, Rest};
use http::Method;
use messenger_proto::ids::{MessageId, ThreadId, UserId};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

#[derive(Serialize)]
struct NewThreadAs<'a> {
    #[serde(flatten)]
    thread: &'a NewThread,
    /// Omitted for the default.
    #[serde(skip_serializing_if = "Option::is_none")]
    encryption: Option<&'static str>,
}

#[derive(Deserialize)]
struct Versions {
    versions: Vec<MessageVersion>,
}

/// Appends the parameters that have a value to a path, which may already have a query.
pub(crate) fn with_query(mut target: String, parameters: &[(&str, Option<String>)]) -> String {
    for (name, value) in parameters {
        let Some(value) = value else { continue };
        target.push(if target.contains('?') { '&' } else { '?' });
        target.push_str(name);
        target.push('=');
        encode_query(value, &mut target);
    }
    target
}

impl TextDraft {
    /// The request that sends this message.
    pub(crate) fn call(&self, thread: ThreadId) -> Result<Call, ClientError> {
        let call = Call::new(Method::POST, format!("/v1/threads/{thread}/messages")).body(self.body().to_string());
        Ok(call.header(IDEMPOTENCY_KEY, key_value(&self.key)?))
    }
}

impl Rest {
    pub(crate) async fn read<T: DeserializeOwned>(&self, target: String) -> Result<T, ClientError> {
        from_json(&self.call(Call::new(Method::GET, target)).await?)
    }

    /// Returns what the cluster currently allows.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn capabilities(&self) -> Result<Capabilities, ClientError> {
        self.read("/v1/capabilities".into()).await
    }

    /// Creates a thread of the given kind, or returns the two users' direct thread of that kind.
    ///
    /// # Errors
    /// [`ClientError`]; [`ClientError::Protocol`] if the server returns a thread of the other kind.
    pub async fn create_thread_as(
        &self,
        thread: &NewThread,
        encryption: Encryption,
        key: &str,
    ) -> Result<ThreadInfo, ClientError> {
        let named = (encryption != Encryption::E2e).then(|| encryption.as_str());
        let call = Call::new(Method::POST, "/v1/threads").body(json_text(&NewThreadAs { thread, encryption: named })?);
        let created: ThreadInfo = from_json(&self.call(call.header(IDEMPOTENCY_KEY, key_value(key)?)).await?)?;
        if created.encryption == encryption {
            return Ok(created);
        }
        Err(ClientError::Protocol(format!(
            "the server returned a thread with encryption \"{}\" instead of \"{}\"",
            created.encryption.as_str(),
            encryption.as_str()
        )))
    }

    /// Returns a thread and its kind.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn thread_info(&self, thread: ThreadId) -> Result<ThreadInfo, ClientError> {
        from_json(&self.call(endpoints::thread(thread)).await?)
    }

    /// Returns a page of the user's threads and their kinds.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn thread_list(&self, page_size: Option<u32>, cursor: Option<&str>) -> Result<ThreadList, ClientError> {
        from_json(&self.call(endpoints::thread_page(page_size, cursor)).await?)
    }

    /// Sends plain text to a readable thread, and returns when it is committed.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn send_text(&self, thread: ThreadId, draft: &TextDraft) -> Result<Sent, ClientError> {
        let answer = self.call(draft.call(thread)?).await?;
        Ok(Sent { message: from_json(&answer)?, replayed: answer.header(REPLAYED) == Some("true") })
    }

    /// Replaces the text of the user's message in a readable thread.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn edit_text(
        &self,
        message: MessageId,
        content: &str,
        reason: Option<&str>,
    ) -> Result<Message, ClientError> {
        let body = with_reason(serde_json::json!({ "content": content }).to_string(), reason)?;
        from_json(&self.call(Call::new(Method::PATCH, format!("/v1/messages/{message}")).body(body)).await?)
    }

    /// The same as [`Rest::edit`], with a reason. The server can read the reason.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn edit_with_reason(
        &self,
        message: MessageId,
        content: &Content,
        reason: &str,
    ) -> Result<Message, ClientError> {
        endpoints::edit(self, message, content, Some(reason)).await
    }

    /// Returns a message's last 50 versions, oldest first and ending with the current one. A deleted message has none.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn edits(&self, message: MessageId) -> Result<Vec<MessageVersion>, ClientError> {
        self.read::<Versions>(format!("/v1/messages/{message}/edits")).await.map(|list| list.versions)
    }

    /// Like [`Rest::messages`], but ends before `until`, which is a message id or a time.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn messages_until(
        &self,
        thread: ThreadId,
        query: &HistoryQuery,
        until: &str,
    ) -> Result<MessagePage, ClientError> {
        let target = format!("/v1/threads/{thread}/messages{}", query.to_query());
        self.read(with_query(target, &[("until", Some(until.to_owned()))])).await
    }

    /// Returns a page of the direct thread with a user.
    ///
    /// # Errors
    /// [`ClientError`]; the code `not_found` if there is no such thread.
    pub async fn messages_with(&self, user: &UserId, query: &DirectQuery) -> Result<DirectMessages, ClientError> {
        let parameters = [
            ("encryption", query.encryption.map(|encryption| encryption.as_str().to_owned())),
            ("after_id", query.after_id.map(|id| id.to_string())),
            ("limit", query.limit.map(|limit| limit.to_string())),
            ("cursor", query.cursor.clone()),
        ];
        self.read(with_query(format!("/v1/users/{}/messages", encoded(user.as_str())), &parameters)).await
    }

    /// Returns the user's unread counts.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn unread(&self) -> Result<Unread, ClientError> {
        self.read("/v1/unread".into()).await
    }
}
