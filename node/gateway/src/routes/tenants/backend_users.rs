//! Routes by which a backend manages its users.
//!
//! Owns: their requests and views.
//! Must not know: which users a backend may change.

use super::{BACKEND_READ, BACKEND_WRITE};
use crate::GatewayState;
use crate::parse::body::JsonBody;
use crate::parse::extract::{Caller, Params, UserPath};
use crate::parse::metadata::MetadataInput;
use crate::parse::read::request;
use crate::parse::values::{Bounded, Change, List, Picture};
use crate::routes::operation::{DONE, Operation, Verb, body, parameter, success};
use crate::routes::respond::{json, no_content};
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::UserView;
use messenger_proto::backend::ProfileField;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::UserId;
use messenger_proto::leaving::LeftMessages;
use messenger_proto::limits::{PROFILE_NAME_MAX, STATUS_MESSAGE_MAX};
use messenger_proto::user_roles::UserRole;
use messenger_service::tenants::backend_users::{self, ManagedUser};
use messenger_service::users::profiles::ProfileChange;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/backend/users/{user_id}",
        handler: |method| on(method, one),
        id: "getBackendUser",
        summary: "Get a user with the role and the ban",
        about: "A user exists from the first request of one of the user's tokens, or from the backend's first change.",
        successes: &[success::<BackendUserView>(200, "The user.")],
        errors: &[E::NotFound],
        ..BACKEND_READ
    },
    Operation {
        verb: Verb::Patch,
        path: "/v1/backend/users/{user_id}",
        handler: |method| on(method, update),
        id: "upsertBackendUser",
        summary: "Create or change a user",
        about: "Omitted fields are unchanged, and null removes a value. A user with a built-in account cannot be changed.",
        body: body::<BackendUserChange>(
            || json!({ "display_name": "Sam Lee", "role": "participant", "locked_fields": ["display_name"] }),
        ),
        successes: &[success::<BackendUserView>(200, "The user.")],
        errors: &[E::Forbidden, E::UserDeleted],
        ..BACKEND_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/backend/users/{user_id}",
        handler: |method| on(method, delete),
        id: "deleteBackendUser",
        summary: "Delete a user",
        about: "Deletion is permanent, and the id can never be used again in the tenant. The user's tokens are rejected at \
            once, and the user is then removed from all threads.",
        query: &[parameter::<LeftMessages>(
            "messages",
            "`erase` deletes the user's messages. By default they are kept, without the user's name.",
        )],
        successes: DONE,
        errors: &[E::Forbidden],
        ..BACKEND_WRITE
    },
    Operation {
        verb: Verb::Put,
        path: "/v1/backend/users/{user_id}/ban",
        handler: |method| on(method, ban),
        id: "banBackendUser",
        summary: "Ban a user",
        about: "The user's tokens are rejected with `suspended`, and the user's connections close. The user keeps all \
            memberships and messages.",
        successes: DONE,
        errors: &[E::Forbidden],
        ..BACKEND_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/backend/users/{user_id}/ban",
        handler: |method| on(method, unban),
        id: "unbanBackendUser",
        summary: "Lift a user's ban",
        about: "Tokens that have not expired are accepted again.",
        successes: DONE,
        errors: &[E::Forbidden],
        ..BACKEND_WRITE
    },
];

request! {
    /// Changes to a user. Omitted fields are unchanged.
    struct BackendUserChange {
        #[schemars(with = "Option<Bounded<PROFILE_NAME_MAX>>")]
        display_name: Change<Bounded<PROFILE_NAME_MAX>>,
        #[schemars(with = "Option<Bounded<PROFILE_NAME_MAX>>")]
        first_name: Change<Bounded<PROFILE_NAME_MAX>>,
        #[schemars(with = "Option<Bounded<PROFILE_NAME_MAX>>")]
        last_name: Change<Bounded<PROFILE_NAME_MAX>>,
        /// An `https` or `http` URL. To use an uploaded file, act for the user.
        #[schemars(with = "Option<Picture>")]
        picture: Change<Picture>,
        #[schemars(with = "Option<Bounded<STATUS_MESSAGE_MAX>>")]
        status_message: Change<Bounded<STATUS_MESSAGE_MAX>>,
        /// Replaces the whole object. Every user who can see this user can read it.
        #[schemars(with = "Option<MetadataInput>")]
        metadata: Change<MetadataInput>,
        /// Applies to tokens without a `messenger_role` claim. A token with that claim replaces it.
        role: Option<UserRole>,
        /// Replaces the list of fields that only the backend can change.
        locked_fields: Option<List<ProfileField, 0, 16>>,
    }
}

/// A user, as the backend sees it.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "BackendUser")]
struct BackendUserView<'a> {
    #[serde(flatten)]
    user: UserView<'a>,
    role: UserRole,
    /// The fields that only the backend can change.
    locked_fields: &'a [ProfileField],
    /// Whether the user's tokens are rejected.
    banned: bool,
}

fn respond(state: &GatewayState, user: &UserId, managed: &ManagedUser) -> Result<Response, ApiError> {
    let ManagedUser { profile, is_banned } = managed;
    let user = UserView::of(user, profile, None);
    let size = 192 + user.size_hint();
    let view = BackendUserView {
        user,
        role: profile.role.unwrap_or_default(),
        locked_fields: &profile.locked,
        banned: *is_banned,
    };
    json(state, StatusCode::OK, &view, size)
}

/// `GET /v1/backend/users/{id}`
async fn one(State(state): State<GatewayState>, Caller(who): Caller, path: UserPath) -> Result<Response, ApiError> {
    let user = path.id(&who)?;
    respond(&state, &user, &backend_users::one(state.actor(&who), &user).await?)
}

/// `PATCH /v1/backend/users/{id}`
async fn update(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: UserPath,
    JsonBody(asked): JsonBody<BackendUserChange>,
) -> Result<Response, ApiError> {
    let user = path.id(&who)?;
    let change = ProfileChange {
        display_name: asked.display_name.text(|Bounded(text)| text),
        first_name: asked.first_name.text(|Bounded(text)| text),
        last_name: asked.last_name.text(|Bounded(text)| text),
        picture: asked.picture.text(|Picture(url)| url),
        status_message: asked.status_message.text(|Bounded(text)| text),
        metadata: asked.metadata.metadata(),
        ..ProfileChange::default()
    };
    let controls = (asked.role, asked.locked_fields.map(|List(fields)| fields));
    respond(
        &state,
        &user,
        &backend_users::update((state.actor(&who), state.revocations()), &user, change, controls).await?,
    )
}

/// `DELETE /v1/backend/users/{id}`
async fn delete(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: UserPath,
    uri: Uri,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let user = path.among(&who, &mut params);
    let messages =
        params.take("messages", |text| LeftMessages::parse(text).ok_or_else(|| "must be keep or erase".into()));
    let user = params.finish_with(user)?;
    backend_users::delete((state.actor(&who), state.revocations()), &user, messages.unwrap_or_default()).await?;
    Ok(no_content())
}

/// `PUT /v1/backend/users/{id}/ban`
async fn ban(State(state): State<GatewayState>, Caller(who): Caller, path: UserPath) -> Result<Response, ApiError> {
    backend_users::set_ban((state.actor(&who), state.revocations()), &path.id(&who)?, true).await?;
    Ok(no_content())
}

/// `DELETE /v1/backend/users/{id}/ban`
async fn unban(State(state): State<GatewayState>, Caller(who): Caller, path: UserPath) -> Result<Response, ApiError> {
    backend_users::set_ban((state.actor(&who), state.revocations()), &path.id(&who)?, false).await?;
    Ok(no_content())
}
