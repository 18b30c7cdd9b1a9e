//! JSON of abuse reports.
//!
//! Owns: a page of `GET /admin/reports`.
//! Must not know: how reports are kept, how they are shown.

use crate::api::time::Rfc3339;
use crate::api::view::AuthorView;
use messenger_proto::moderation::{KeptReport, ReportSubject};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Reports of all shards, in order of time. Who shows them as they came reads rows as raw JSON.
#[derive(Debug, Serialize, Deserialize)]
pub struct Reports<Row = ReportRow> {
    /// The oldest first.
    pub reports: Vec<Row>,
    /// Where the next page begins, if there is more.
    pub next_cursor: Option<String>,
    /// Shards whose reports are not among them.
    pub unanswered_shards: Vec<u64>,
}

/// A report of a message, a thread or a user. Only the fields that apply to its subject are present.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "KeptReport")]
pub struct ReportRow {
    /// The report id.
    pub report_id: String,
    /// When the report was filed.
    pub at: Option<Rfc3339>,
    /// The user who filed the report.
    pub reporter: String,
    /// The device from which the report was filed.
    pub reporter_device: String,
    /// The reason for the report.
    pub reason: String,
    /// The reporter's note.
    pub note: Option<String>,
    /// The reported message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message_id: Option<String>,
    /// The sequence number of the message in its thread.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seq: Option<u64>,
    /// Who wrote the message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "AuthorView")]
    pub author: Option<AuthorView>,
    /// The user who is accountable for the message: its author, or the owner of the incoming webhook or API key that posted it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sender_id: Option<String>,
    /// The device that sent the message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sender_device_id: Option<String>,
    /// When the message was sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent_at: Option<Rfc3339>,
    /// The reported thread, or the thread of the reported message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread_id: Option<String>,
    /// The creator of the reported thread.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread_created_by: Option<String>,
    /// The reported user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_id: Option<String>,
    /// The moderator who marked the report as resolved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resolved_by: Option<String>,
    /// When the report was marked as resolved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resolved_at: Option<Rfc3339>,
}

impl ReportRow {
    /// A report as it is kept.
    #[must_use]
    pub fn of(kept: KeptReport) -> Self {
        let KeptReport { id, report } = kept;
        let view = ReportRow {
            report_id: id.to_string(),
            at: Some(Rfc3339(id.filed_at())),
            reporter: report.reporter.local().to_owned(),
            reporter_device: report.device.to_string(),
            reason: report.reason.as_str().to_owned(),
            note: report.note,
            resolved_by: report.resolution.as_ref().map(|resolution| resolution.by.local().to_owned()),
            resolved_at: report.resolution.map(|resolution| Rfc3339(resolution.at)),
            ..ReportRow::default()
        };
        match report.subject {
            ReportSubject::Message(of) => ReportRow {
                message_id: Some(of.message.to_string()),
                seq: Some(of.seq.0),
                author: Some(AuthorView::new(of.author(), &of.sender)),
                sender_id: Some(of.sender.local().to_owned()),
                sender_device_id: Some(of.sender_device.to_string()),
                sent_at: Some(Rfc3339(of.sent_at)),
                thread_id: Some(of.thread.to_string()),
                ..view
            },
            ReportSubject::Thread(of) => ReportRow {
                thread_id: Some(of.thread.to_string()),
                thread_created_by: Some(of.created_by.local().to_owned()),
                ..view
            },
            ReportSubject::User(of) => ReportRow { user_id: Some(of.user.local().to_owned()), ..view },
        }
    }
}
