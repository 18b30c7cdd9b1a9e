//! Suspension of users and devices, and deactivation and deletion of users, by operators.
//!
//! Owns: `GET /admin/users/{id}`; suspending and lifting that, of a user or of one device; designating a service
//! account; deleting a user.
//! Must not know: what follows from it in sockets and requests; they ask, or hear of it by the user's stream.
//! Invariants: a change is answered once it is committed and every node that can be reached asks anew; who changes something
//! says who it is (see [`super::auth`]).

use super::AdminContext;
use super::accounts::body;
use super::answer::{Problem, json_about};
use super::auth::Named;
use super::routes::Route;
use axum::Json;
use axum::extract::rejection::JsonRejection;
use axum::extract::{RawPathParams, State};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Role;
use messenger_base::operator_api::{DeletionRequest, SuspendedDevice, UserDeleted, UserState};
use messenger_erased::Opaque;
use messenger_gateway::routing::{delete as delete_method, get, post, put};
use messenger_identity::organization::deactivation;
use messenger_identity::organization::people::ScimOwner;
use messenger_proto::asset::AssetRoomQuery;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::leaving::LeftMessages;
use messenger_proto::moderation::{SuspensionQuery, SuspensionState};
use messenger_service::users::{self, deletion, mistaken_names, service_accounts};
use serde::Serialize;
use std::str::FromStr;

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/users/{user_id}", methods: || get(show), role: Role::Full, recorded: true },
    Route { path: "/admin/users/{user_id}/suspend", methods: || post(suspend), role: Role::Full, recorded: true },
    Route { path: "/admin/users/{user_id}/unsuspend", methods: || post(unsuspend), role: Role::Full, recorded: true },
    Route { path: "/admin/users/{user_id}/deactivate", methods: || post(deactivate), role: Role::Full, recorded: true },
    Route { path: "/admin/users/{user_id}/reactivate", methods: || post(reactivate), role: Role::Full, recorded: true },
    Route {
        path: "/admin/users/{user_id}/service-account",
        methods: || put(designate).merge(delete_method(undesignate)),
        role: Role::Full,
        recorded: true,
    },
    Route { path: "/admin/users/{user_id}/delete", methods: || post(delete_named), role: Role::Full, recorded: true },
    Route {
        path: "/admin/users/{user_id}/devices/{device_id}/suspend",
        methods: || post(suspend),
        role: Role::Full,
        recorded: true,
    },
    Route {
        path: "/admin/users/{user_id}/devices/{device_id}/unsuspend",
        methods: || post(unsuspend),
        role: Role::Full,
        recorded: true,
    },
];

/// A response about a user, with the owner of the account if SCIM manages it.
#[derive(Serialize)]
pub(super) struct WithOwner<T> {
    #[serde(flatten)]
    view: T,
    #[serde(skip_serializing_if = "Option::is_none")]
    scim: Option<ScimOwner>,
}

pub(super) async fn with_owner<T>(context: &AdminContext, user: &UserId, view: T) -> Result<WithOwner<T>, Problem> {
    let scim = ScimOwner::read(&context.router, user, AdminContext::deadline()).await?;
    Ok(WithOwner { view, scim })
}

async fn view(context: &AdminContext, user: &UserId) -> Result<Response, Problem> {
    let (state, known) = (state_of(context, user).await?, is_known(context, user).await?);
    let devices =
        state.devices.iter().map(|it| SuspendedDevice { device_id: it.device.to_string(), since: Rfc3339(it.since) });
    let causes = state.deactivation.clone().map(|known| known.causes).unwrap_or_default();
    let files_bytes = match context.files_bytes_max {
        Some(_) => {
            Some(context.router.ask(AssetRoomQuery { user: user.clone() }, AdminContext::deadline()).await?.bytes)
        }
        None => None,
    };
    let shown = UserState {
        user_id: user.to_string(),
        known,
        suspended: state.since.is_some(),
        since: state.since.map(Rfc3339),
        devices: devices.collect(),
        deactivated_at: state.deactivation.as_ref().map(|known| Rfc3339(known.since)),
        deactivated_by: causes.iter().map(|cause| cause.as_str().to_owned()).collect(),
        is_service: service_accounts::is_service(&context.router, user, AdminContext::deadline()).await?,
        files_bytes,
        files_bytes_max: context.files_bytes_max,
    };
    json_about(user, &with_owner(context, user, shown).await?)
}

pub(super) fn param<T: FromStr>(params: &RawPathParams, name: &str) -> Result<Option<T>, Problem> {
    let text = params.iter().find(|(param, _)| *param == name).map(|(_, text)| text);
    let read = text.map(str::parse).transpose();
    read.map_err(|_| ApiError::field(name, "must be an id").into())
}

/// The path's user, who may belong to a tenant.
fn user_of(params: &RawPathParams) -> Result<UserId, Problem> {
    let text: String = param(params, "user_id")?.unwrap_or_default();
    let user = UserId::from_internal(&text).ok().filter(|user| !user.is_backend());
    user.ok_or_else(|| ApiError::field("user_id", "must be an id").into())
}

/// The path's user in an operation on accounts, which exist only outside tenants.
pub(super) fn plain_user_of(params: &RawPathParams) -> Result<UserId, Problem> {
    param(params, "user_id")?.ok_or_else(|| ApiError::internal("the route has no user id").into())
}

/// `GET /admin/users/{id}`
pub(super) async fn show(
    State(context): State<Opaque<AdminContext>>,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let user = user_of(&params)?;
    view(&context, &user).await
}

pub(super) async fn state_of(context: &AdminContext, user: &UserId) -> Result<SuspensionState, Problem> {
    Ok(context.router.ask(SuspensionQuery { user: user.clone() }, AdminContext::deadline()).await?)
}

pub(super) async fn is_known(context: &AdminContext, user: &UserId) -> Result<bool, Problem> {
    Ok(mistaken_names::is_known(&context.router, user, AdminContext::deadline()).await?)
}

/// `POST /admin/users/{id}/suspend`, and of a device.
pub(super) async fn suspend(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    switch(&context, &params, true).await
}

/// `POST /admin/users/{id}/unsuspend`, and of a device.
pub(super) async fn unsuspend(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    switch(&context, &params, false).await
}

async fn switch(context: &AdminContext, params: &RawPathParams, suspended: bool) -> Result<Response, Problem> {
    let device: Option<DeviceId> = param(params, "device_id")?;
    let user = user_of(params)?;
    let (router, deadline) = (&context.router, AdminContext::deadline());
    mistaken_names::check_suspension(router, &user, suspended, deadline).await?;
    users::suspend(router, &context.revocations, &user, device, suspended, deadline).await?;
    view(context, &user).await
}

/// `POST /admin/users/{id}/deactivate`
async fn deactivate(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    set_deactivated(&context, &user_of(&params)?, true).await
}

/// `POST /admin/users/{id}/reactivate`
async fn reactivate(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    set_deactivated(&context, &user_of(&params)?, false).await
}

async fn set_deactivated(context: &AdminContext, user: &UserId, deactivated: bool) -> Result<Response, Problem> {
    deactivation::set((&context.router, &context.revocations), user, deactivated, AdminContext::deadline()).await?;
    view(context, user).await
}

/// `PUT /admin/users/{id}/service-account`
async fn designate(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    set_service(&context, &user_of(&params)?, true).await
}

/// `DELETE /admin/users/{id}/service-account`
async fn undesignate(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    set_service(&context, &user_of(&params)?, false).await
}

async fn set_service(context: &AdminContext, user: &UserId, is_service: bool) -> Result<Response, Problem> {
    service_accounts::set(&context.router, user, is_service, AdminContext::deadline()).await?;
    view(context, user).await
}

/// `POST /admin/users/{id}/delete`
async fn delete_named(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    request: Result<Json<DeletionRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let (user, asked) = (user_of(&params)?, body(request)?);
    // A slip would keep the id from whoever is to have it.
    if !is_known(&context, &user).await? {
        return Err(ApiError::new(ErrorCode::NotFound, "The cluster has no threads or devices for this user.").into());
    }
    delete(&context, &user, &asked).await
}

/// Deletes a user, and says who it was.
pub(super) async fn delete(
    context: &AdminContext,
    user: &UserId,
    asked: &DeletionRequest,
) -> Result<Response, Problem> {
    let messages = if asked.erase_messages { LeftMessages::Erase } else { LeftMessages::Keep };
    let (router, deadline) = (&context.router, AdminContext::deadline());
    deletion::delete(router, &context.revocations, (user, None), messages, deadline).await?;
    json_about(user, &UserDeleted { user_id: user.to_string() })
}
