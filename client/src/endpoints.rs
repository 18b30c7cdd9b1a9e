//! Typed calls that the encryption needs, over any [`Caller`].
//!
//! Owns: their paths, and what they take and answer.
//! Must not know: how a call travels.
//! Invariants: every POST carries an `Idempotency-Key`.

use crate::call::{Answer, Call, Caller, IDEMPOTENCY_KEY, from_json, json_text, key_value, to_json};
use crate::devices::{Bundles, DeviceList, ListedDevice, PublishKeys};
use crate::error::ClientError;
use crate::model::{Content, ControlDraft, Draft, HistoryQuery, Message, MessagePage, Readers, encode_query, naming};
use crate::text::{base64_bytes, base64_option, shown, shown_option};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::Method;
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{DeviceId, MessageId, ThreadId, UserId};
use messenger_proto::private_data::BACKUP_DEVICE;
use serde::{Deserialize, Serialize};

/// Asks for a thread.
pub(crate) fn thread(thread: ThreadId) -> Call {
    Call::new(Method::GET, format!("/v1/threads/{thread}"))
}

/// Of a thread, who is in it.
#[derive(Deserialize)]
pub(crate) struct Members {
    #[serde(with = "shown")]
    pub(crate) id: ThreadId,
    #[serde(rename = "type")]
    pub(crate) kind: String,
    pub(crate) participants: Vec<Member>,
    #[serde(default)]
    pub(crate) title: Option<String>,
}

#[derive(Deserialize)]
pub(crate) struct Member {
    #[serde(with = "shown")]
    pub(crate) user_id: UserId,
    #[serde(default)]
    pub(crate) role: String,
    #[serde(default)]
    pub(crate) deactivated: bool,
}

impl Member {
    pub(crate) fn is_admin(&self) -> bool {
        self.role == "admin"
    }
}

impl Members {
    pub(crate) fn users(self) -> Vec<UserId> {
        self.participants.into_iter().map(|member| member.user_id).collect()
    }
}

pub(crate) async fn members(caller: &impl Caller, of: ThreadId) -> Result<Members, ClientError> {
    from_json(&caller.call(thread(of)).await?)
}

pub(crate) async fn message(caller: &impl Caller, id: MessageId) -> Result<Message, ClientError> {
    from_json(&caller.call(Call::new(Method::GET, format!("/v1/messages/{id}"))).await?)
}

/// How far the user has read a thread, on whatever device.
#[derive(Deserialize)]
pub(crate) struct ReadMark {
    #[serde(with = "shown")]
    pub(crate) id: ThreadId,
    #[serde(default, with = "shown_option")]
    pub(crate) last_read_msg_id: Option<MessageId>,
    #[serde(default)]
    encryption: String,
}

impl ReadMark {
    /// The newest message that need not be requested again.
    pub(crate) fn settled(&self) -> Option<MessageId> {
        // A program that passes readable messages to the key store without their text has them as absent. None can be resent.
        if self.encryption == "server" {
            return Some(MessageId(u128::MAX));
        }
        self.last_read_msg_id
    }
}

/// Of a page of the thread list, what it says of reading.
#[derive(Deserialize)]
pub(crate) struct ReadMarks {
    pub(crate) threads: Vec<ReadMark>,
    #[serde(default)]
    pub(crate) next_cursor: Option<String>,
}

pub(crate) async fn read_marks(caller: &impl Caller, cursor: Option<&str>) -> Result<ReadMarks, ClientError> {
    from_json(&caller.call(thread_page(Some(100), cursor)).await?)
}

/// Returns all of the user's encrypted threads, including message requests.
pub(crate) async fn encrypted_threads(caller: &impl Caller) -> Result<Vec<ThreadId>, ClientError> {
    let mut threads = Vec::new();
    // Requests come first, so that one that is accepted meanwhile is not missed.
    for state in ["&state=requested", ""] {
        let mut cursor = None;
        loop {
            let mut call = thread_page(Some(100), cursor.as_deref());
            call.target.push_str(state);
            let page: ReadMarks = from_json(&caller.call(call).await?)?;
            threads.extend(page.threads.iter().filter(|thread| thread.encryption != "server").map(|thread| thread.id));
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
    }
    Ok(threads)
}

/// Returns a page of a thread as the backup device receives it, oldest change first.
pub(crate) async fn backup_messages(
    caller: &impl Caller,
    thread: ThreadId,
    cursor: Option<&str>,
) -> Result<MessagePage, ClientError> {
    let changed_since = cursor.is_none().then_some(0);
    let query = HistoryQuery {
        page_size: Some(100),
        changed_since,
        cursor: cursor.map(str::to_owned),
        ..HistoryQuery::default()
    };
    let target = format!("/v1/threads/{thread}/messages{}&device_id={BACKUP_DEVICE}", query.to_query());
    from_json(&caller.call(Call::new(Method::GET, target)).await?)
}

pub(crate) async fn backup_message(caller: &impl Caller, id: MessageId) -> Result<Message, ClientError> {
    from_json(&caller.call(Call::new(Method::GET, format!("/v1/messages/{id}?device_id={BACKUP_DEVICE}"))).await?)
}

/// Asks for a page of the thread list.
pub(crate) fn thread_page(page_size: Option<u32>, cursor: Option<&str>) -> Call {
    let query = HistoryQuery { page_size, cursor: cursor.map(str::to_owned), ..HistoryQuery::default() };
    Call::new(Method::GET, format!("/v1/threads{}", query.to_query()))
}

/// Adds `edit_reason` to the JSON object of an edit.
pub(crate) fn with_reason(mut edit: String, reason: Option<&str>) -> Result<String, ClientError> {
    let Some(reason) = reason else { return Ok(edit) };
    // Replaces the closing brace of the object.
    edit.pop();
    Ok(edit + ",\"edit_reason\":" + &json_text(&reason.to_owned())? + "}")
}

pub(crate) async fn edit(
    caller: &impl Caller,
    message: MessageId,
    content: &Content,
    reason: Option<&str>,
) -> Result<Message, ClientError> {
    let call =
        Call::new(Method::PATCH, format!("/v1/messages/{message}")).body(with_reason(json_text(content)?, reason)?);
    from_json(&caller.call(call).await?)
}

/// Sends a message; the answer is the message as it was committed.
pub(crate) async fn send(
    caller: &impl Caller,
    readers: Readers,
    thread: ThreadId,
    draft: &Draft,
    files: &[AssetId],
) -> Result<Answer, ClientError> {
    let allowing = if draft.allow_mismatch { "?allow_mismatch=true" } else { "" };
    let body = match readers {
        Readers::People => naming(json_text(draft)?, files).into_bytes(),
        Readers::Devices => to_json(&ControlDraft::from(draft))?,
    };
    let call = Call::new(Method::POST, format!("/v1/threads/{thread}/messages{allowing}"))
        .body(body)
        .header(IDEMPOTENCY_KEY, key_value(&draft.key)?);
    caller.call(call).await
}

pub(crate) async fn devices(caller: &impl Caller, user: &UserId) -> Result<Vec<ListedDevice>, ClientError> {
    let path = format!("/v1/users/{}/devices", encoded(user.as_str()));
    from_json::<DeviceList>(&caller.call(Call::new(Method::GET, path)).await?).map(DeviceList::with_keys)
}

/// What the cluster stores of a device's keys.
#[derive(Deserialize)]
pub(crate) struct StoredKeys {
    pub(crate) one_time: u32,
    /// `None` from a node that does not accept attestations.
    #[serde(default)]
    pub(crate) has_attestation: Option<bool>,
}

pub(crate) async fn publish_keys(
    caller: &impl Caller,
    device: &DeviceId,
    keys: &PublishKeys,
    attestation: Option<&Bytes>,
) -> Result<StoredKeys, ClientError> {
    let mut body = json_text(keys)?;
    if let Some(attestation) = attestation {
        // Replaces the closing brace of the object.
        body.pop();
        body = body + ",\"attestation\":\"" + &STANDARD.encode(attestation) + "\"}";
    }
    from_json(&caller.call(Call::new(Method::PUT, own_keys(device)).body(body)).await?)
}

pub(crate) async fn key_counts(caller: &impl Caller, device: &DeviceId) -> Result<StoredKeys, ClientError> {
    from_json(&caller.call(Call::new(Method::GET, own_keys(device))).await?)
}

pub(crate) async fn take_keys(
    caller: &impl Caller,
    user: &UserId,
    device: Option<&DeviceId>,
    key: &str,
) -> Result<Bundles, ClientError> {
    let mut path = format!("/v1/users/{}/prekeys", encoded(user.as_str()));
    if let Some(device) = device {
        path.push_str("?device_id=");
        encode_query(device.as_str(), &mut path);
    }
    from_json(&caller.call(Call::new(Method::GET, path).header(IDEMPOTENCY_KEY, key_value(key)?)).await?)
}

/// An entry that a user's devices keep for each other.
#[derive(Deserialize)]
pub(crate) struct DataEntry {
    pub(crate) name: String,
    #[serde(with = "base64_bytes")]
    pub(crate) value: Bytes,
}

/// A page of such entries.
#[derive(Deserialize)]
pub(crate) struct DataPage {
    pub(crate) entries: Vec<DataEntry>,
    #[serde(default)]
    pub(crate) next_cursor: Option<String>,
}

/// What becomes of an entry; without a value it is deleted.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct DataChange {
    pub(crate) name: String,
    #[serde(with = "base64_option")]
    pub(crate) value: Option<Bytes>,
}

#[derive(Serialize)]
struct DataChanges {
    entries: Vec<DataChange>,
    only_new: bool,
}

/// Entries whose names begin so.
pub(crate) async fn data(caller: &impl Caller, prefix: &str, cursor: Option<&str>) -> Result<DataPage, ClientError> {
    let mut path = format!("/v1/users/me/data?page_size=100&prefix={}", encoded(prefix));
    if let Some(cursor) = cursor {
        path.push_str("&cursor=");
        encode_query(cursor, &mut path);
    }
    from_json(&caller.call(Call::new(Method::GET, path)).await?)
}

pub(crate) async fn change_data(
    caller: &impl Caller,
    entries: Vec<DataChange>,
    only_new: bool,
) -> Result<(), ClientError> {
    let body = to_json(&DataChanges { entries, only_new })?;
    let call = Call::new(Method::POST, "/v1/users/me/data").body(body);
    caller.call(call.header(IDEMPOTENCY_KEY, key_value(&crate::fresh_key())?)).await.map(drop)
}

fn own_keys(device: &DeviceId) -> String {
    format!("/v1/users/me/devices/{}/prekeys", encoded(device.as_str()))
}

pub(crate) fn encoded(segment: &str) -> String {
    let mut text = String::new();
    encode_query(segment, &mut text);
    text
}
