//! Routes for designating service accounts.
//!
//! Owns: `/v1/admin/users/{user_id}/service-account`.
//! Must not know: what a service account may do.

use super::{ADMIN_WRITE, Admin, Staff};
use crate::GatewayState;
use crate::parse::extract::UserPath;
use crate::routes::operation::{DONE, Operation, Verb};
use crate::routes::respond::no_content;
use crate::routing::on;
use axum::extract::State;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_proto::error::ErrorCode as E;
use messenger_service::users::service_accounts;

const PATH: &str = "/v1/admin/users/{user_id}/service-account";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Put,
        path: PATH,
        handler: |method| on(method, designate),
        id: "designateServiceAccount",
        summary: "Make a user a service account",
        about: "The new threads of a service account are not message requests, and it can be in 1,000,000 threads. \
                Users can still mute or block it. The user can be a person or a bot, but not a guest.",
        successes: DONE,
        errors: &[E::Forbidden, E::NotFound, E::Conflict],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: PATH,
        handler: |method| on(method, undesignate),
        id: "undesignateServiceAccount",
        summary: "Make a service account an ordinary user",
        about: "The user keeps all threads, and the ordinary limits apply to new ones.",
        successes: DONE,
        errors: &[E::Forbidden, E::NotFound],
        ..ADMIN_WRITE
    },
];

/// `PUT /v1/admin/users/{user_id}/service-account`
async fn designate(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: UserPath,
) -> Result<Response, ApiError> {
    set(&state, &staff, path, true).await
}

/// `DELETE /v1/admin/users/{user_id}/service-account`
async fn undesignate(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: UserPath,
) -> Result<Response, ApiError> {
    set(&state, &staff, path, false).await
}

async fn set(state: &GatewayState, staff: &Staff, path: UserPath, is_service: bool) -> Result<Response, ApiError> {
    let user = path.id(&staff.who)?;
    service_accounts::set_existing(state.router(), &user, is_service, state.deadline()).await?;
    Ok(no_content())
}
