//! The JSON lines and CSV rows of a compliance export.
//!
//! Owns: their fields and columns.
//! Must not know: how content is read, or how lines are divided into files.

use super::files::FileView;
use messenger_base::api::card::Card;
use messenger_base::api::csv;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::{BallotView, MessageView};
use messenger_proto::compliance::{ExportedMember, ExportedThread, ExportedVersion};
use messenger_proto::ids::{DeviceId, MessageId, Millis, ThreadId, UserId};
use messenger_proto::incoming_webhook::PostingWebhook;
use messenger_proto::model::{DeletionReason, Encryption, Message, ThreadKind};
use messenger_proto::polls::Poll;
use serde::Serialize;
use std::collections::BTreeMap;

/// The first row of a CSV file.
pub(super) const COLUMNS: [&str; 22] = [
    "thread_id",
    "thread_kind",
    "thread_name",
    "message_id",
    "sent_at",
    "sender_id",
    "sender_username",
    "sender_name",
    "text",
    "version",
    "status",
    "preserved",
    "edited_at",
    "removed_at",
    "removal_reason",
    "root_id",
    "reply_to_msg_id",
    "poll",
    "files",
    "card",
    "sender_type",
    "webhook_created_by",
];

/// A line, whose only field names its type.
#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Line<'a> {
    Thread(ThreadLine<'a>),
    Person { user_id: &'a UserId, username: Option<&'a str>, display_name: Option<&'a str> },
    Message(Box<MessageLine<'a>>),
    Vote { thread_id: ThreadId, message_id: MessageId, user_id: &'a UserId, options: BallotView },
}

/// The names of incoming webhooks, by id.
pub(super) type WebhookNames = BTreeMap<DeviceId, String>;

/// The names of a user.
#[derive(Clone, Default)]
pub(super) struct Names {
    pub(super) username: Option<String>,
    pub(super) display_name: Option<String>,
}

/// The user, the incoming webhook or the back end that wrote a version.
#[derive(Serialize)]
pub(super) struct Author<'a> {
    r#type: &'static str,
    id: &'a str,
    username: Option<&'a str>,
    name: Option<&'a str>,
    /// The creator of the incoming webhook.
    #[serde(skip_serializing_if = "Option::is_none")]
    created_by: Option<&'a UserId>,
}

impl<'a> Author<'a> {
    /// `sender` has the names of the message's sender. `webhooks` names a webhook whose post does not.
    pub(super) fn of(message: &'a Message, sender: &'a Names, webhooks: &'a WebhookNames) -> Self {
        if let Some(PostingWebhook { id, name }) = message.webhook_author() {
            let name = name.or_else(|| webhooks.get(id).map(String::as_str));
            let (name, created_by) = (Some(PostingWebhook { id, name }.label()), Some(&message.sender));
            return Self { r#type: "incoming_webhook", id: id.as_str(), username: None, name, created_by };
        }
        let (username, name) = (sender.username.as_deref(), sender.display_name.as_deref());
        let r#type = if message.is_system() { "system" } else { "user" };
        Self { r#type, id: message.sender.local(), username, name, created_by: None }
    }
}

#[derive(Serialize)]
pub(super) struct ThreadLine<'a> {
    id: ThreadId,
    kind: ThreadKind,
    title: Option<&'a str>,
    description: Option<&'a str>,
    visibility: Option<&'static str>,
    encryption: &'static str,
    legal_hold: bool,
    created_at: Rfc3339,
    created_by: &'a UserId,
    members: Vec<MemberView<'a>>,
}

#[derive(Serialize)]
struct MemberView<'a> {
    user_id: &'a UserId,
    first_joined_at: Option<Rfc3339>,
    has_left: bool,
}

impl<'a> ThreadLine<'a> {
    pub(super) fn of(id: ThreadId, thread: &'a ExportedThread) -> Self {
        let member = |member: &'a ExportedMember| MemberView {
            user_id: &member.user,
            first_joined_at: member.first_joined_at.map(Rfc3339),
            has_left: member.has_left,
        };
        Self {
            id,
            kind: thread.kind,
            title: thread.title.as_deref(),
            description: thread.description.as_deref(),
            visibility: thread.channel.as_ref().map(|channel| channel.visibility.as_str()),
            encryption: Encryption::of(thread.is_readable).as_str(),
            legal_hold: thread.is_held,
            created_at: Rfc3339(thread.created_at),
            created_by: &thread.created_by,
            members: thread.members.iter().map(member).collect(),
        }
    }
}

#[derive(Serialize)]
pub(super) struct MessageLine<'a> {
    #[serde(flatten)]
    message: MessageView<'a>,
    author: Author<'a>,
    version: u32,
    status: &'static str,
    preserved: bool,
    edit_reason: Option<&'a str>,
    removed_at: Option<Rfc3339>,
    removal_reason: Option<&'static str>,
    files: &'a [FileView],
}

impl<'a> MessageLine<'a> {
    pub(super) fn of(version: &'a ExportedVersion, author: Author<'a>, files: &'a [FileView]) -> Self {
        Self {
            message: MessageView::of(&version.message).for_all(),
            author,
            version: version.number,
            status: status(version),
            preserved: version.is_preserved,
            edit_reason: version.edit_reason.as_deref(),
            removed_at: version.removed_at.map(Rfc3339),
            removal_reason: removal_reason(version),
            files,
        }
    }
}

fn status(version: &ExportedVersion) -> &'static str {
    match (version.removed_at, version.deletion) {
        (None, _) => "current",
        (_, None) => "replaced",
        (_, Some(_)) => "deleted",
    }
}

fn removal_reason(version: &ExportedVersion) -> Option<&'static str> {
    version.removed_at.map(|_| version.deletion.map_or("edit", DeletionReason::as_str))
}

fn poll_cell(poll: &Poll) -> String {
    poll.options.iter().map(|option| format!("{} ({})", option.text, option.votes)).collect::<Vec<_>>().join("\n")
}

fn file_cell(file: &FileView) -> String {
    let place = file.path.as_ref().unwrap_or(&file.id);
    file.skipped.map_or_else(|| place.clone(), |reason| format!("{place} ({reason})"))
}

/// Appends the CSV row of a version. `thread` is its thread's kind and name.
pub(super) fn push_row(
    out: &mut String,
    thread: (ThreadKind, &str),
    author: &Author<'_>,
    (version, files): (&ExportedVersion, &[FileView]),
) {
    let message = &version.message;
    let time = |time: Option<Millis>| time.map(|time| Rfc3339(time).to_string()).unwrap_or_default();
    let id = |id: Option<MessageId>| id.map(|id| id.to_string()).unwrap_or_default();
    csv::push_row(
        out,
        &[
            &message.thread.to_string(),
            thread.0.as_str(),
            thread.1,
            &message.id.to_string(),
            &time(Some(message.id.created_at())),
            author.id,
            author.username.unwrap_or_default(),
            author.name.unwrap_or_default(),
            message.content().unwrap_or_default(),
            &version.number.to_string(),
            status(version),
            if version.is_preserved { "true" } else { "false" },
            &time(message.edited_at),
            &time(version.removed_at),
            removal_reason(version).unwrap_or_default(),
            &id(message.extras.as_ref().and_then(|extras| extras.sent.audience.root)),
            &id(message.reply_to),
            &message.poll().map(poll_cell).unwrap_or_default(),
            &files.iter().map(file_cell).collect::<Vec<_>>().join("\n"),
            &Card::of(message).map(|card| card.fallback()).unwrap_or_default(),
            author.r#type,
            author.created_by.map_or("", UserId::local),
        ],
    );
}
