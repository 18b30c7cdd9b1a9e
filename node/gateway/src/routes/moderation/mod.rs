//! Routes for moderators: reports, suspending users and deleting messages.
//!
//! Owns: `/v1/moderation/…`.
//! Must not know: how reports are kept, or what follows from a suspension.
//! Invariants: the user's shard says who moderates, whatever a token says: a role that was taken away is worth nothing at once.
//! An API key needs the `moderation` scope instead of a role, and cannot suspend users.

pub(crate) mod admin;
pub(crate) mod preserved;
pub(crate) mod reports;
pub(crate) mod retention;
pub(crate) mod retention_preview;

use super::operation::{CURSOR, DONE, Operation, PAGE_SIZE, Parameter, Programs, READ, Shape, Verb, WRITE, success};
use super::respond::{json, no_content};
use crate::GatewayState;
use crate::middleware::audited;
use crate::middleware::programs::is_moderation_key;
use crate::parse::cursor::{CursorSeal, List, NextCursor};
use crate::parse::extract::{Caller, MessagePath, Params, ThreadPath, UserPath};
use crate::routes::integrations::incoming_webhooks::id_in;
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_base::operator_api::ReportRow;
use messenger_integrations::incoming_webhooks;
use messenger_proto::accounts::ServerRole;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::ReportId;
use messenger_proto::moderation::ReportsQuery;
use messenger_service::{messages, users};
use schemars::{JsonSchema, json_schema};
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/moderation/reports",
        handler: |method| on(method, list),
        programs: Programs::ModerationKeys,
        id: "listReports",
        tag: "moderation",
        summary: "List reports",
        about: "For admins, moderators and API keys with the `moderation` scope.",
        query: &[
            Parameter {
                name: "status",
                about: "Return only open or only resolved reports. A page can then be empty without being the last.",
                shape: Shape::inline(|_| json_schema!({ "type": "string", "enum": ["open", "resolved"] })),
                is_required: false,
            },
            PAGE_SIZE,
            CURSOR,
        ],
        successes: &[success::<Reports>(200, "A page of reports, oldest first.")],
        errors: &[E::Forbidden, E::InvalidCursor],
        ..READ
    },
    Operation {
        verb: Verb::Put,
        path: "/v1/moderation/suspensions/{user_id}",
        handler: |method| on(method, suspend),
        id: "suspendUser",
        tag: "moderation",
        summary: "Suspend a user",
        about: "Closes the user's connections and rejects their requests on all nodes until the suspension is lifted. \
            Admins cannot be suspended, and moderators cannot suspend other moderators.",
        successes: DONE,
        errors: &[E::Forbidden],
        ..WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/moderation/suspensions/{user_id}",
        handler: |method| on(method, unsuspend),
        id: "unsuspendUser",
        tag: "moderation",
        summary: "Unsuspend a user",
        successes: DONE,
        errors: &[E::Forbidden],
        ..WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/moderation/messages/{message_id}",
        handler: |method| on(method, delete),
        programs: Programs::ModerationKeys,
        id: "moderateMessage",
        tag: "moderation",
        summary: "Delete a message as a moderator",
        about: "Removes the content of a message in any thread. The message keeps its position, and devices receive a \
            `del` frame with the reason `moderator`. Deleting it again returns 204. For admins, moderators and API keys \
            with the `moderation` scope.",
        successes: DONE,
        errors: &[E::NotFound, E::Forbidden],
        ..WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/moderation/threads/{thread_id}/incoming-webhooks/{incoming_webhook_id}",
        handler: |method| on(method, revoke_webhook),
        programs: Programs::ModerationKeys,
        id: "moderateIncomingWebhook",
        tag: "moderation",
        summary: "Revoke an incoming webhook as a moderator",
        about: "Revokes an incoming webhook of any thread, such as the `author` of a reported message. Its creator is \
            not affected. Revoking it again returns 204. For admins, moderators and API keys with the `moderation` scope.",
        successes: DONE,
        errors: &[E::NotFound, E::Forbidden],
        ..WRITE
    },
];

/// A page of reports. Some reports may be missing while part of the cluster is unavailable.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "KeptReports")]
struct Reports {
    reports: Vec<ReportRow>,
    next_cursor: NextCursor,
}

/// What somebody may do on the whole cluster, if that is more than others.
async fn role_of(state: &GatewayState, who: &Identity) -> Result<ServerRole, ApiError> {
    let role = state.accounts()?.role(&who.user).await?;
    if role > ServerRole::User {
        Ok(role)
    } else {
        Err(ApiError::new(E::Forbidden, "This operation requires the moderator role."))
    }
}

/// Rejects a caller who is not a backend, and has neither a role nor an API key with the `moderation` scope.
async fn check_moderator(state: &GatewayState, who: &Identity) -> Result<(), ApiError> {
    if who.user.is_backend() || is_moderation_key(who) { Ok(()) } else { role_of(state, who).await.map(drop) }
}

/// `GET /v1/moderation/reports`
async fn list(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let resolved = params.take("status", |text| match text {
        "open" | "resolved" => Ok(text == "resolved"),
        _ => Err("must be one of open, resolved".into()),
    });
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    check_moderator(&state, &who).await?;
    let seal = CursorSeal::new(&state.secret()?, &who.user, List::Reports);
    let after = match cursor {
        None => ReportId::default(),
        Some(cursor) => {
            let place = seal.open(&cursor)?;
            ReportId(u128::from_be_bytes(
                place.as_slice().try_into().map_err(|_| ApiError::internal("report cursor has an invalid length"))?,
            ))
        }
    };
    let query = ReportsQuery { after, before: ReportId(u128::MAX), limit, tenant: who.user.tenant() };
    let page = messenger_service::moderation::reports::page(state.router(), &query, state.deadline()).await;
    let last = page.reports.last().filter(|_| page.more).map(|last| seal.seal(&last.id.0.to_be_bytes()));
    let size = 64 + 1_024 * page.reports.len();
    let matching =
        page.reports.into_iter().filter(|kept| resolved.is_none_or(|it| it == kept.report.resolution.is_some()));
    let reports = matching.map(ReportRow::of).collect();
    json(&state, StatusCode::OK, &Reports { reports, next_cursor: NextCursor(last) }, size)
}

async fn switch(state: &GatewayState, who: &Identity, path: UserPath, suspended: bool) -> Result<Response, ApiError> {
    let user = path.id(who)?;
    let role = role_of(state, who).await?;
    let theirs = state.accounts()?.role(&user).await?;
    if theirs >= role {
        return Err(ApiError::new(
            E::Forbidden,
            "Only an operator can suspend or unsuspend a user whose role is equal to or higher than yours.",
        ));
    }
    Box::pin(users::mistaken_names::check_suspension(state.router(), &user, suspended, state.deadline())).await?;
    users::suspend(state.router(), state.revocations(), &user, None, suspended, state.deadline()).await?;
    Ok(no_content())
}

/// `PUT /v1/moderation/suspensions/{id}`
async fn suspend(State(state): State<GatewayState>, Caller(who): Caller, path: UserPath) -> Result<Response, ApiError> {
    switch(&state, &who, path, true).await
}

/// `DELETE /v1/moderation/suspensions/{id}`
async fn unsuspend(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: UserPath,
) -> Result<Response, ApiError> {
    switch(&state, &who, path, false).await
}

/// `DELETE /v1/moderation/threads/{id}/incoming-webhooks/{id}`
async fn revoke_webhook(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let (thread, id) = (path.id()?, id_in(&uri)?);
    check_moderator(&state, &who).await?;
    incoming_webhooks::moderate(state.actor(&who), thread, id).await?;
    Ok(no_content())
}

/// `DELETE /v1/moderation/messages/{id}`
async fn delete(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: MessagePath,
) -> Result<Response, ApiError> {
    let id = path.id()?;
    check_moderator(&state, &who).await?;
    Ok(audited::deleted(messages::moderate(state.actor(&who), id).await?))
}
