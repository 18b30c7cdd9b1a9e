//! Routes for legal holds on all one-to-one threads of a user.
//!
//! Owns: `/v1/admin/user-holds`.
//! Must not know: how a hold reaches the threads, or what it preserves.
//! Invariants: only server admins can see or change a hold.

use super::{ADMIN_READ, ADMIN_WRITE, Admin, Paging};
use crate::GatewayState;
use crate::parse::body::JsonBody;
use crate::parse::cursor::NextCursor;
use crate::parse::extract::{Params, UserPath};
use crate::parse::read::request;
use crate::parse::values::Bounded;
use crate::routes::operation::{CURSOR, DONE, Operation, PAGE_SIZE, Verb, body, success};
use crate::routes::respond::{json, no_content};
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::model::Encryption;
use messenger_proto::retention::HOLD_REASON_MAX;
use messenger_proto::user_holds::{HeldPair, HeldUser};
use messenger_service::moderation::user_holds;
use schemars::JsonSchema;
use serde::Serialize;

const PATH: &str = "/v1/admin/user-holds/{user_id}";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/admin/user-holds",
        handler: |method| on(method, list),
        id: "listUserHolds",
        summary: "List the legal holds on users",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<HoldPage>(200, "A page of holds, in no particular order.")],
        errors: &[E::Forbidden, E::InvalidCursor],
        ..ADMIN_READ
    },
    Operation {
        verb: Verb::Put,
        path: PATH,
        handler: |method| on(method, place),
        id: "placeUserHold",
        summary: "Place a legal hold on a user's one-to-one threads",
        about: "Has the effect of `placeLegalHold` in every one-to-one thread that the user has or later gets, for the \
            messages of both participants. The hold continues if the account is deleted. No one is notified. Placing \
            the hold again replaces its reason.",
        body: body::<NewUserHold>(|| serde_json::json!({ "reason": "Case 2031-17" })),
        successes: DONE,
        errors: &[E::Forbidden, E::NotFound],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: PATH,
        handler: |method| on(method, release),
        id: "releaseUserHold",
        summary: "Release the legal hold on a user",
        about: "Has the effect of `releaseLegalHold` in each of the threads that no other hold covers.",
        successes: DONE,
        ..ADMIN_WRITE
    },
    Operation {
        path: "/v1/admin/user-holds/{user_id}/threads",
        handler: |method| on(method, threads),
        id: "listUserHoldThreads",
        summary: "List the threads that a user's hold covers",
        about: "Read what a thread preserves with `listPreservedMessages`. Without a hold, the list is empty.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<ThreadPage>(200, "A page of threads, in no particular order.")],
        errors: &[E::Forbidden, E::InvalidCursor],
        ..ADMIN_READ
    },
];

request! {
    /// A legal hold on a user.
    struct NewUserHold { reason: Option<Bounded<HOLD_REASON_MAX>> }
}

/// A user whose one-to-one threads are under a legal hold.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "UserHold")]
struct HoldView {
    user_id: UserId,
    reason: Option<String>,
    placed_by: UserId,
    created_at: Rfc3339,
}

/// A page of holds on users.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "UserHoldPage")]
struct HoldPage {
    user_holds: Vec<HoldView>,
    next_cursor: NextCursor,
}

/// A one-to-one thread that a user's hold covers.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "UserHoldThread")]
struct ThreadView {
    thread_id: ThreadId,
    participant_ids: Vec<UserId>,
    encryption: Encryption,
    created_at: Rfc3339,
}

/// A page of the threads that a user's hold covers.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "UserHoldThreadPage")]
struct ThreadPage {
    threads: Vec<ThreadView>,
    next_cursor: NextCursor,
}

/// `GET /v1/admin/user-holds`
async fn list(State(state): State<GatewayState>, Admin(staff): Admin, uri: Uri) -> Result<Response, ApiError> {
    let paging = Paging::finish(&state, &staff, Params::of(&uri)?, b"user holds")?;
    let (held, next) = user_holds::users(state.actor(&staff.who), paging.from.clone()).await?;
    let size = 128 + 1_024 * held.len();
    let views = held.into_iter().map(|HeldUser { user, hold }| HoldView {
        user_id: user,
        reason: hold.reason,
        placed_by: hold.by,
        created_at: Rfc3339(hold.at),
    });
    json(&state, StatusCode::OK, &HoldPage { user_holds: views.collect(), next_cursor: paging.cursor(next) }, size)
}

/// `PUT /v1/admin/user-holds/{id}`
async fn place(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: UserPath,
    JsonBody(NewUserHold { reason }): JsonBody<NewUserHold>,
) -> Result<Response, ApiError> {
    user_holds::set(state.actor(&staff.who), path.id(&staff.who)?, true, reason.map(|Bounded(reason)| reason)).await?;
    Ok(no_content())
}

/// `DELETE /v1/admin/user-holds/{id}`
async fn release(State(state): State<GatewayState>, Admin(staff): Admin, path: UserPath) -> Result<Response, ApiError> {
    user_holds::set(state.actor(&staff.who), path.id(&staff.who)?, false, None).await?;
    Ok(no_content())
}

/// `GET /v1/admin/user-holds/{id}/threads`
async fn threads(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: UserPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let user = path.id(&staff.who)?;
    let paging = Paging::finish(&state, &staff, Params::of(&uri)?, format!("held threads {user}").as_bytes())?;
    let (held, next) = user_holds::threads(state.actor(&staff.who), &user, paging.from.clone()).await?;
    let size = 128 + 256 * held.len();
    let views = held.into_iter().map(|HeldPair { thread, participants, is_readable, created_at }| ThreadView {
        thread_id: thread,
        participant_ids: participants,
        encryption: if is_readable { Encryption::Server } else { Encryption::E2e },
        created_at: Rfc3339(created_at),
    });
    json(&state, StatusCode::OK, &ThreadPage { threads: views.collect(), next_cursor: paging.cursor(next) }, size)
}
