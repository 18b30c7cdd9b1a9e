//! Routes for profiles.
//!
//! Owns: `GET` and `PATCH /v1/users/me`, `GET /v1/users/{id}` and `GET /v1/users?ids=`.
//! Must not know: who is shown what of a user; its shard does.

use crate::GatewayState;
use crate::middleware::programs;
use crate::parse::body::JsonBody;
use crate::parse::extract::{Caller, Params, UserPath};
use crate::parse::metadata::MetadataInput;
use crate::parse::read::request;
use crate::parse::values::{Bounded, Change, Picture, Time};
use crate::routes::etag::{self, IF_MATCH};
use crate::routes::operation::{
    Operation, PROGRAM_READ, Parameter, Programs, Shape, UNCHANGED, Verb, WRITE, body, parameter, success,
};
use crate::routes::respond::{json_tagged_by, json_updated};
use crate::routing::on;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::UserView;
use messenger_proto::emoji::Emoji;
use messenger_proto::ephemeral::PresenceStatus;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::limits::{PROFILE_NAME_MAX, PROFILES_MAX, STATUS_MESSAGE_MAX};
use messenger_proto::precondition;
use messenger_proto::profile::StatusChange;
use messenger_service::users::names::Username;
use messenger_service::users::profiles::{self, SeenUser};
use schemars::{JsonSchema, json_schema};
use serde::Serialize;
use serde_json::json;

/// `.`, `..` and `me` are no ids, either.
const USER_IDS: &str = "^[A-Za-z0-9_.~-]{1,64}(,[A-Za-z0-9_.~-]{1,64}){0,99}$";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/users",
        handler: |method| on(method, several),
        id: "listUsers",
        tag: "users",
        summary: "Retrieve multiple users",
        about: "Returns the users in the order requested. Users who have never signed in are omitted.",
        query: &[
            Parameter {
                name: "ids",
                about: "Up to 100 user ids, separated by commas.",
                shape: Shape::inline(|_| json_schema!({ "type": "string", "pattern": USER_IDS })),
                is_required: true,
            },
            parameter::<bool>(
                "presence",
                "If false, `last_active_at` is null, and the request costs much less. The default is true.",
            ),
        ],
        successes: &[success::<Users>(200, "The users."), UNCHANGED],
        ..PROGRAM_READ
    },
    Operation {
        path: "/v1/users/me",
        handler: |method| on(method, own),
        id: "getMe",
        tag: "users",
        summary: "Retrieve your profile",
        successes: &[success::<UserView>(200, "Your profile."), UNCHANGED],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Patch,
        path: "/v1/users/me",
        handler: |method| on(method, update),
        programs: Programs::NoDelegatedApps,
        id: "updateMe",
        tag: "users",
        summary: "Update your profile",
        about: "Omitted fields are unchanged, and null clears a field. Users who share a thread with you receive a \
            `user` frame. Users that you have blocked cannot see your status message.",
        headers: IF_MATCH,
        body: body::<NewProfile>(
            || json!({ "display_name": "Ann Smith", "status_message": "On holiday until Monday" }),
        ),
        successes: &[success::<UserView>(200, "The updated profile.")],
        errors: &[E::NotFound, E::Forbidden, E::UsernameTaken, E::AssetProcessing, E::PreconditionFailed],
        ..WRITE
    },
    Operation {
        path: "/v1/users/{user_id}",
        handler: |method| on(method, one),
        id: "getUser",
        tag: "users",
        summary: "Retrieve a user",
        about: "For a user whose tokens come from an external issuer, the profile is created on their first request \
            from the token's standard claims.",
        successes: &[success::<UserView>(200, "The user."), UNCHANGED],
        errors: &[E::NotFound],
        ..PROGRAM_READ
    },
];

/// The users, in the order requested.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Users<'a> {
    #[schemars(length(max = PROFILES_MAX))]
    users: Vec<UserView<'a>>,
}

request! {
    /// Changes to your profile. Omitted fields are unchanged.
    struct NewProfile {
        /// Unique within the cluster. Only for users with a built-in account.
        username: Option<Username>,
        #[schemars(with = "Option<Bounded<PROFILE_NAME_MAX>>")]
        display_name: Change<Bounded<PROFILE_NAME_MAX>>,
        #[schemars(with = "Option<Bounded<PROFILE_NAME_MAX>>")]
        first_name: Change<Bounded<PROFILE_NAME_MAX>>,
        #[schemars(with = "Option<Bounded<PROFILE_NAME_MAX>>")]
        last_name: Change<Bounded<PROFILE_NAME_MAX>>,
        #[schemars(with = "Option<Picture>")]
        picture: Change<Picture>,
        #[schemars(with = "Option<Bounded<STATUS_MESSAGE_MAX>>")]
        status_message: Change<Bounded<STATUS_MESSAGE_MAX>>,
        #[schemars(with = "Option<Emoji>")]
        status_emoji: Change<Emoji>,
        /// When the status message and emoji are cleared. Ignored if neither is set.
        #[schemars(with = "Option<Time>")]
        status_expires_at: Change<Time>,
        /// Replaces the whole object. Every user who can see your status message can read it.
        #[schemars(with = "Option<MetadataInput>")]
        metadata: Change<MetadataInput>,
    }
}

/// The view of a user.
pub(crate) fn view(seen: &SeenUser) -> UserView<'_> {
    UserView::of(&seen.user, &seen.profile, seen.last_active_at)
}

/// The view that the `ETag` is computed from. A connected user's `last_active_at` is the current time, which would change the tag
/// on every request, so only its minute counts.
fn tagged_view(seen: &SeenUser) -> UserView<'_> {
    let is_connected = seen.status.is_some_and(|status| status != PresenceStatus::Offline);
    let last_active_at = seen.last_active_at.map(|at| if is_connected { Millis(at.0 - at.0 % 60_000) } else { at });
    UserView::of(&seen.user, &seen.profile, last_active_at)
}

/// The digest of the fields that an update can change.
fn digest(seen: &SeenUser) -> u64 {
    precondition::of_profile(&seen.user, &seen.profile)
}

fn respond(state: &GatewayState, headers: &HeaderMap, seen: &SeenUser) -> Result<Response, ApiError> {
    let view = view(seen);
    json_tagged_by(state, headers, (&tagged_view(seen), Some(digest(seen))), &view, view.size_hint())
}

/// `GET /v1/users`
pub(crate) async fn several(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let ids = params.take("ids", |text| {
        let ids: Result<Vec<UserId>, _> = text.split(',').map(|id| viewer.user.parse_peer(id)).collect();
        let ids = ids.map_err(|_| "must be user ids, separated by commas")?;
        if ids.len() > PROFILES_MAX {
            Err(format!("must contain at most {PROFILES_MAX} user ids").into())
        } else {
            Ok(ids)
        }
    });
    let ids = params.required("ids", ids);
    let presence = params.take("presence", |text| text.parse::<bool>().map_err(|_| "must be true or false".into()));
    let (ids, actor) = (params.finish_with(ids)?, state.actor(&viewer));
    let seen = match presence {
        Some(false) => profiles::without_presence(actor, &ids).await?,
        _ => profiles::several(actor, &ids, state.now()).await?,
    };
    let users: Vec<UserView> = seen.iter().map(view).collect();
    let size = 16 + users.iter().map(UserView::size_hint).sum::<usize>();
    let tagged: Vec<UserView> = seen.iter().map(tagged_view).collect();
    json_tagged_by(&state, &headers, (&tagged, None), &Users { users }, size)
}

/// `GET /v1/users/me`
pub(crate) async fn own(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let seen = profiles::own(state.actor(&viewer), state.now()).await?;
    let role = viewer.scopes.role().or(seen.profile.role).unwrap_or_default();
    let mut views = [view(&seen), tagged_view(&seen)];
    if let Ok(context) = state.accounts()
        && context.is_managed(&viewer.user).await?
    {
        let includes_password = !context.may_set_password(&viewer.user).await?;
        views = views.map(|view| view.managed(includes_password));
    }
    let [view, tagged] = views.map(|view| view.restricted(role, &seen.profile.locked));
    json_tagged_by(&state, &headers, (&tagged, Some(digest(&seen))), &view, view.size_hint())
}

/// `GET /v1/users/{id}`
pub(crate) async fn one(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: UserPath,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let seen = profiles::one(state.actor(&viewer), path.id(&viewer)?, state.now()).await?;
    respond(&state, &headers, &seen)
}

/// `PATCH /v1/users/me`: members that are left out stay as they are, null takes them away.
async fn update(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    headers: HeaderMap,
    JsonBody(asked): JsonBody<NewProfile>,
) -> Result<Response, ApiError> {
    let if_match = etag::if_match(&headers);
    if let Some(username) = &asked.username {
        programs::check_person(&actor)?;
        profiles::check_precondition(state.actor(&actor), if_match.as_ref(), state.now()).await?;
        state.accounts()?.rename(&actor, username).await?;
    }
    let mut status = StatusChange::default();
    if let Change::To(emoji) = asked.status_emoji {
        (status.sets_emoji, status.emoji) = (true, emoji);
    }
    if let Change::To(time) = asked.status_expires_at {
        (status.sets_expiry, status.expires_at) = (true, time.map(|Time(at)| at));
    }
    let change = profiles::ProfileChange {
        display_name: asked.display_name.text(|Bounded(text)| text),
        first_name: asked.first_name.text(|Bounded(text)| text),
        last_name: asked.last_name.text(|Bounded(text)| text),
        picture: asked.picture.text(|Picture(url)| url),
        status_message: asked.status_message.text(|Bounded(text)| text),
        metadata: asked.metadata.metadata(),
        status,
        if_match,
    };
    let seen = profiles::update(state.actor(&actor), change, state.now()).await?;
    let view = view(&seen);
    json_updated(&state, &actor, digest(&seen), &view, view.size_hint())
}
