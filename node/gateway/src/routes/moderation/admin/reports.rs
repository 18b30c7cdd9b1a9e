//! Routes for resolving abuse reports.
//!
//! Owns: `/v1/admin/reports`. The list is `GET /v1/moderation/reports`.
//! Must not know: how reports are stored.
//! Invariants: resolving never deletes a report, so a moderator cannot hide one from the others.

use super::values::PathParams;
use super::{ADMIN_WRITE, ModeratorOrKey};
use crate::GatewayState;
use crate::parse::extract::UserPath;
use crate::routes::operation::{DONE, Operation, Programs, Verb};
use crate::routes::respond::no_content;
use crate::routing::on;
use axum::extract::State;
use axum::http::Method;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::ReportId;
use messenger_service::moderation::administration;
use messenger_service::moderation::audit::Target;

const PATH: &str = "/v1/admin/reports/{user_id}/{report_id}/resolution";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Put,
        path: PATH,
        handler: |method| on(method, resolve),
        programs: Programs::ModerationKeys,
        id: "resolveReport",
        summary: "Mark a report as resolved",
        about: "For admins, moderators and API keys with the `moderation` scope. `user_id` is the reporter.",
        successes: DONE,
        errors: &[E::Forbidden, E::NotFound],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: PATH,
        handler: |method| on(method, resolve),
        programs: Programs::ModerationKeys,
        id: "reopenReport",
        summary: "Reopen a report",
        about: "For admins, moderators and API keys with the `moderation` scope. `user_id` is the reporter.",
        successes: DONE,
        errors: &[E::Forbidden, E::NotFound],
        ..ADMIN_WRITE
    },
];

/// `PUT` and `DELETE /v1/admin/reports/{user_id}/{report_id}/resolution`
async fn resolve(
    State(state): State<GatewayState>,
    ModeratorOrKey(staff): ModeratorOrKey,
    method: Method,
    reporter: UserPath,
    path: PathParams,
) -> Result<Response, ApiError> {
    let reporter = reporter.id(&staff.who)?;
    let id: ReportId = path.get("report_id", "must be a report id", |text| text.parse().ok())?;
    staff.record(Target { report: Some(id), ..Target::default() });
    administration::resolve_report(state.actor(&staff.who), reporter, id, method == Method::PUT).await?;
    Ok(no_content())
}
