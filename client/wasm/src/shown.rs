//! JSON of what comes out.
//!
//! Owns: its names and shapes, as `sdk/typescript/src/encryption/types.ts` has them.
//! Must not know: how it came about.

use messenger_client::ClientError;
use messenger_client::DeviceRef;
use messenger_client::e2e::{E2eError, GroupStatus, KeyStore, News, Notice, Record, SealError, StoreError};
use messenger_client::files::MessageFile;
use messenger_proto::ids::MessageId;
use serde::Serialize;

/// A reaction of `KeptMessage`.
#[derive(Serialize)]
struct ShownReaction {
    emoji: String,
    by: String,
}

/// `KeptMessage`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Shown {
    id: String,
    thread_id: String,
    seq: u64,
    sender_id: String,
    sender_device_id: String,
    client_seq: u64,
    created_at: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    edited_at: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    reply_to: Option<String>,
    kind: &'static str,
    text: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    files: Vec<MessageFile>,
    reactions: Vec<ShownReaction>,
    waits: bool,
}

impl Shown {
    pub(crate) fn of(key_store: &KeyStore, record: Record) -> Result<Self, StoreError> {
        let reply_to = key_store.reply_to(record.thread, record.id)?.as_ref().map(MessageId::to_string);
        let files = key_store.files(record.thread, record.id)?;
        let reactions = record.reactions.iter();
        Ok(Self {
            id: record.id.to_string(),
            thread_id: record.thread.to_string(),
            seq: record.seq,
            sender_id: record.sender.to_string(),
            sender_device_id: record.sender_device.to_string(),
            client_seq: record.number.0,
            reply_to,
            files,
            kind: record.kind.as_str(),
            reactions: reactions.map(|r| ShownReaction { emoji: r.emoji.clone(), by: r.by.to_string() }).collect(),
            waits: record.waits(),
            created_at: record.created_at,
            edited_at: record.edited_at,
            text: record.text,
        })
    }

    pub(crate) fn all(key_store: &KeyStore, records: Vec<Record>) -> Result<Vec<Self>, StoreError> {
        records.into_iter().map(|record| Self::of(key_store, record)).collect()
    }
}

/// `GroupStatus`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ShownStatus {
    is_stuck: bool,
    continues: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    continued_in: Option<String>,
    absent: Vec<String>,
}

impl From<GroupStatus> for ShownStatus {
    fn from(GroupStatus { is_stuck, continues, continued_in, absent, .. }: GroupStatus) -> Self {
        Self {
            is_stuck,
            continues: continues.map(|id| id.to_string()),
            continued_in: continued_in.map(|id| id.to_string()),
            absent: absent.iter().map(ToString::to_string).collect(),
        }
    }
}

/// `DeviceNews`.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ShownNews {
    r#type: &'static str,
    user_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    device_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    count: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    thread_id: Option<String>,
}

impl ShownNews {
    fn of(r#type: &'static str, whose: &DeviceRef) -> Self {
        let device_id = Some(whose.device_id.to_string());
        Self { r#type, user_id: whose.user_id.to_string(), device_id, ..Self::default() }
    }

    pub(crate) fn of_notice(notice: &Notice) -> Option<Self> {
        let (r#type, thread, user) = match notice {
            Notice::RecipientAdded(thread, user) => ("recipient_added", thread, user),
            Notice::RecipientRemoved(thread, user) => ("recipient_removed", thread, user),
            Notice::MemberUnverified(thread, user) => ("member_unverified", thread, user),
            Notice::DeviceSigned(whose) => return Some(Self::of("device_signed", whose)),
            _ => return None,
        };
        Some(Self { r#type, user_id: user.to_string(), thread_id: Some(thread.to_string()), ..Self::default() })
    }

    pub(crate) fn held(whose: &DeviceRef, count: usize) -> Self {
        Self { count: Some(count), ..Self::of("resend_held", whose) }
    }
}

impl From<&News> for ShownNews {
    fn from(news: &News) -> Self {
        match news {
            News::NewDevice(whose) => Self::of("new_device", whose),
            News::NewKeys(whose) => Self::of("new_keys", whose),
            News::Gone(whose) => Self::of("gone", whose),
            News::NotBelieved(whose, why) => Self { reason: Some(why.to_string()), ..Self::of("not_believed", whose) },
            News::Joined(user) => Self { r#type: "joined", user_id: user.to_string(), ..Self::default() },
        }
    }
}

/// `EncryptionFailure`.
#[derive(Debug, Serialize)]
pub(crate) struct Failure {
    code: String,
    message: String,
    retryable: bool,
}

impl Failure {
    /// The caller gave something that is not what it is to be.
    pub(crate) fn argument(message: impl ToString) -> Self {
        Self { code: "invalid_argument".into(), message: message.to_string(), retryable: false }
    }
}

impl From<StoreError> for Failure {
    fn from(error: StoreError) -> Self {
        E2eError::from(error).into()
    }
}

impl From<SealError> for Failure {
    fn from(error: SealError) -> Self {
        E2eError::from(error).into()
    }
}

impl From<E2eError> for Failure {
    fn from(error: E2eError) -> Self {
        let code = match &error {
            E2eError::Client(ClientError::Lost { .. }) => "unreachable",
            E2eError::Client(error) => error.code(),
            E2eError::Seal(SealError::TooLong(_)) => "too_long",
            E2eError::Seal(_) => "store",
            E2eError::Nobody => "nobody",
            E2eError::Changing => "changing",
            E2eError::BackupExists => "backup_exists",
            E2eError::WrongRecoveryKey => "wrong_recovery_key",
        };
        Self { code: code.to_owned(), message: error.to_string(), retryable: error.passes() }
    }
}
