//! Routes for the thread and the message that a report names.
//!
//! Owns: `/v1/admin/reports/{user_id}/{report_id}/context` and `…/files/{asset_id}`, and their JSON.
//! Must not know: how reports or messages are stored.
//! Invariants: API keys are not admitted, because the `moderation` scope cannot read messages. No response may be cached, so every
//! read has an audit record.

use super::values::PathParams;
use super::{ADMIN_READ, Moderator, Staff};
use crate::GatewayState;
use crate::parse::extract::{AssetPath, UserPath};
use crate::routes::files::assets::download::send_file;
use crate::routes::moderation::preserved::uncached;
use crate::routes::operation::{Operation, UNCHANGED, bare, success};
use crate::routes::respond::json;
use crate::routing::on;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::MessageView;
use messenger_proto::compliance::ExportedThread;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{ReportId, UserId};
use messenger_proto::model::{Encryption, Message, ThreadKind};
use messenger_service::moderation::audit::Target;
use messenger_service::moderation::report_context;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/admin/reports/{user_id}/{report_id}/context",
        handler: |method| on(method, context),
        id: "getReportContext",
        summary: "Retrieve the thread and message of a report",
        about: "For admins and moderators, who need not be participants. `user_id` is the reporter.",
        successes: &[success::<Context>(200, "The current state of what was reported.")],
        errors: &[E::Forbidden, E::NotFound],
        ..ADMIN_READ
    },
    Operation {
        path: "/v1/admin/reports/{user_id}/{report_id}/files/{asset_id}",
        handler: |method| on(method, download),
        id: "downloadReportedFile",
        summary: "Download a file of a reported message",
        about: "For admins and moderators. Returns an attachment of the `message` of `getReportContext`, as \
            `downloadAsset` does.",
        successes: &[bare(200, "The file."), bare(206, "The requested range of the file."), UNCHANGED],
        errors: &[
            E::Forbidden,
            E::NotFound,
            E::FileMissing,
            E::RangeNotSatisfiable,
            E::StorageUnavailable,
            E::AssetProcessing,
            E::MetadataNotRemoved,
        ],
        ..ADMIN_READ
    },
];

/// The thread and the message that a report names.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ReportContext")]
struct Context<'a> {
    /// Omitted in the report of a user.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "ThreadView")]
    thread: Option<ThreadView<'a>>,
    /// The current version. Omitted if the thread is end-to-end encrypted, or if the message was deleted or has expired.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "MessageView")]
    message: Option<MessageView<'a>>,
    /// The version at the time of the report. Present only with `message`, if that was edited since.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "MessageView")]
    reported_message: Option<MessageView<'a>>,
}

/// The thread of a report.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ReportedThread")]
struct ThreadView<'a> {
    #[serde(rename = "type")]
    kind: ThreadKind,
    title: Option<&'a str>,
    description: Option<&'a str>,
    encryption: Encryption,
    /// The two participants of a one-to-one thread. Otherwise empty.
    participant_ids: Vec<&'a UserId>,
}

impl<'a> ThreadView<'a> {
    fn of(thread: &'a ExportedThread) -> Self {
        let pair = thread.members.iter().filter(|_| thread.kind == ThreadKind::OneToOne);
        Self {
            kind: thread.kind,
            title: thread.title.as_deref(),
            description: thread.description.as_deref(),
            encryption: if thread.is_readable { Encryption::Server } else { Encryption::E2e },
            participant_ids: pair.map(|member| &member.user).collect(),
        }
    }
}

/// Parses the report's id, and adds it to the audit record.
fn report_in(staff: &Staff, path: &PathParams) -> Result<ReportId, ApiError> {
    let id = path.get("report_id", "must be a report id", |text| text.parse().ok())?;
    staff.record(Target { report: Some(id), ..Target::default() });
    Ok(id)
}

/// Adds a second audit record, which names the message that was read and its sender. The request's own record names the reporter.
fn record_read(staff: &Staff, report: ReportId, message: &Message) {
    staff.record_each(vec![Target {
        thread: Some(message.thread),
        message: Some(message.id),
        user: Some(message.sender.clone()),
        report: Some(report),
        ..Target::default()
    }]);
}

/// `GET /v1/admin/reports/{user_id}/{report_id}/context`
async fn context(
    State(state): State<GatewayState>,
    Moderator(staff): Moderator,
    reporter: UserPath,
    path: PathParams,
) -> Result<Response, ApiError> {
    let (reporter, id) = (reporter.id(&staff.who)?, report_in(&staff, &path)?);
    let found = report_context::read(state.actor(&staff.who), &reporter, id).await?;
    let current = found.message.as_ref().map(|versions| &versions.current.message);
    if let Some(message) = current {
        record_read(&staff, id, message);
    }
    let earlier = found.message.as_ref().and_then(|versions| Some(&versions.reported.as_ref()?.message));
    let size = 1_024 + current.into_iter().chain(earlier).map(MessageView::size_hint).sum::<usize>();
    let view = Context {
        thread: found.thread.as_ref().map(ThreadView::of),
        message: current.map(MessageView::of),
        reported_message: earlier.map(MessageView::of),
    };
    json(&state, StatusCode::OK, &view, size).map(uncached)
}

/// `GET /v1/admin/reports/{user_id}/{report_id}/files/{asset_id}`
async fn download(
    State(state): State<GatewayState>,
    Moderator(staff): Moderator,
    reporter: UserPath,
    path: PathParams,
    asset: AssetPath,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let (reporter, id, asset) = (reporter.id(&staff.who)?, report_in(&staff, &path)?, asset.id()?);
    let (message, file) =
        report_context::find_file(state.actor(&staff.who), state.media()?, (&reporter, id), asset).await?;
    record_read(&staff, id, &message);
    send_file(&state, &staff.who, &file, &headers).await.map(uncached)
}
