//! Routes for API keys and the bot accounts that own them.
//!
//! Owns: `/v1/admin/keys` and `/v1/admin/bots`.
//! Must not know: how a key is stored or verified.
//! Invariants: the owner of a key is a bot or the admin, and is outside tenants. The scopes `act` and `backend` are reserved for
//! operators, so an admin cannot read as another person. A key appears only in the response that creates it.

use super::users::AccountView;
use super::{ADMIN_READ, ADMIN_WRITE, Admin, Paging};
use crate::GatewayState;
use crate::parse::body::JsonBody;
use crate::parse::count::Count;
use crate::parse::cursor::NextCursor;
use crate::parse::extract::{DevicePath, Params, UserPath};
use crate::parse::input::text;
use crate::parse::read::{FromJson, Wrong, request};
use crate::parse::values::{Bounded, List};
use crate::routes::operation::{CURSOR, DONE, Operation, PAGE_SIZE, Verb, body, success};
use crate::routes::respond::{json, json_done, no_content};
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::inline_schema;
use messenger_base::api::time::Rfc3339;
use messenger_identity::accounts::flows::{NewAccount, new_user};
use messenger_proto::accounts::ServerRole;
use messenger_proto::api_key::{API_KEY_NAME_MAX, KeyScope, ListedApiKey};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{DeviceId, LocalUserId, Millis, UserId};
use messenger_proto::limits::PROFILE_NAME_MAX;
use messenger_service::access::api_keys::{self, NewApiKey};
use messenger_service::moderation::administration;
use messenger_service::moderation::audit::Target;
use messenger_service::users::names::Username;
use messenger_service::users::profiles;
use schemars::{JsonSchema, json_schema};
use serde::Serialize;
use serde_json::json as example;
use serde_json::value::RawValue;

/// The maximum lifetime of a key that expires: ten years.
const SECONDS_MAX: u32 = 10 * 366 * 86_400;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/admin/keys",
        handler: |method| on(method, list),
        id: "listAllApiKeys",
        summary: "List the API keys of all users",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<KeyPage>(200, "A page of keys.")],
        errors: &[E::Forbidden, E::InvalidCursor],
        ..ADMIN_READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/admin/keys",
        handler: |method| on(method, create),
        id: "createApiKey",
        summary: "Create an API key",
        about: "The owner is you or an account with `is_bot`. \
                The key ends when you lose the admin role, get a new password, or revoke this session, unless \
                another admin has taken it over. Your own key, other than for SCIM, also ends with the identity \
                provider's session in which you create it.",
        body: body::<KeyRequest>(|| example!({ "user_id": "alerts", "name": "Monitoring", "scopes": ["chat.write"] })),
        successes: &[success::<CreatedKey>(201, "The key. It cannot be retrieved again.")],
        errors: &[E::Forbidden, E::NotFound, E::Conflict],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/admin/keys/{user_id}/{device_id}",
        handler: |method| on(method, revoke),
        id: "revokeAnyApiKey",
        summary: "Revoke the API key of any user",
        about: "Also closes the connections that use the key.",
        successes: DONE,
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/admin/bots",
        handler: |method| on(method, create_bot),
        id: "createBot",
        summary: "Create a bot account",
        about: "A bot has no password, and authenticates with an API key.",
        body: body::<BotRequest>(|| example!({ "username": "alerts", "display_name": "Alerts" })),
        successes: &[success::<AccountView>(201, "The account.")],
        errors: &[E::Forbidden, E::UsernameTaken, E::Conflict],
        ..ADMIN_WRITE
    },
];

/// A scope that an admin can grant.
#[derive(Debug, Clone, Copy, PartialEq)]
struct GrantedScope(KeyScope);

impl FromJson for GrantedScope {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let scope = KeyScope::parse(&text(value)?).filter(|scope| !matches!(scope, KeyScope::Act | KeyScope::Backend));
        scope.map(Self).ok_or_else(|| "must be one of chat.read, chat.write, webhooks, moderation, system, scim".into())
    }
}

impl JsonSchema for GrantedScope {
    inline_schema!("GrantedScope", _generator => {
        json_schema!({ "type": "string", "enum": ["chat.read", "chat.write", "webhooks", "moderation", "system", "scim"] })
    });
}

request! {
    /// The options of a new API key.
    #[schemars(rename = "NewApiKey")]
    struct KeyRequest {
        /// The owner.
        user_id: LocalUserId,
        /// The purpose of the key.
        name: Option<Bounded<API_KEY_NAME_MAX>>,
        /// `scim` cannot be combined with another scope.
        scopes: List<GrantedScope, 1, 8>,
        /// By default, the key does not expire.
        expires_in_seconds: Option<Count<SECONDS_MAX>>,
    }
}

request! {
    /// The names of a new bot.
    #[schemars(rename = "NewBot")]
    struct BotRequest { username: Username, display_name: Option<Bounded<PROFILE_NAME_MAX>> }
}

/// An API key and its owner, without the secret.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ManagedApiKey")]
pub(crate) struct KeyView {
    user_id: UserId,
    device_id: DeviceId,
    name: Option<String>,
    scopes: Vec<&'static str>,
    /// The networks from which the key can be used. Empty means any network.
    networks: Vec<String>,
    created_at: Rfc3339,
    expires_at: Option<Rfc3339>,
    /// Accurate to a few minutes.
    last_used_at: Option<Rfc3339>,
}

impl KeyView {
    pub(crate) fn of(ListedApiKey { user, device, key }: ListedApiKey) -> Self {
        Self {
            user_id: user,
            device_id: device,
            name: key.name,
            scopes: key.scopes.into_iter().map(KeyScope::as_str).collect(),
            networks: key.networks,
            created_at: Rfc3339(key.created_at),
            expires_at: key.expires_at.map(Rfc3339),
            last_used_at: key.used_at.map(Rfc3339),
        }
    }
}

/// A page of API keys.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ManagedApiKeyPage")]
struct KeyPage {
    keys: Vec<KeyView>,
    next_cursor: NextCursor,
}

/// A new API key.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CreatedApiKey")]
struct CreatedKey {
    user_id: UserId,
    device_id: DeviceId,
    /// The bearer token.
    key: String,
}

/// `GET /v1/admin/keys`
async fn list(State(state): State<GatewayState>, Admin(staff): Admin, uri: Uri) -> Result<Response, ApiError> {
    let paging = Paging::finish(&state, &staff, Params::of(&uri)?, b"keys")?;
    let (found, next) = administration::api_keys(state.actor(&staff.who), paging.from.clone()).await?;
    let keys = found.into_iter().filter(|listed| listed.user.is_plain()).map(KeyView::of).collect();
    let page = KeyPage { keys, next_cursor: paging.cursor(next) };
    json(&state, StatusCode::OK, &page, 64 + 512 * page.keys.len())
}

/// `POST /v1/admin/keys`
async fn create(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    JsonBody(KeyRequest { user_id, name, scopes: List(granted), expires_in_seconds }): JsonBody<KeyRequest>,
) -> Result<Response, ApiError> {
    let user_id = user_id.within(None);
    if user_id != staff.who.user && !state.accounts()?.is_bot(&user_id).await? {
        let detail = "You can create API keys only for yourself and for bots. If this account is a bot, an operator \
                      can record that with `messenger user kind`.";
        return Err(ApiError::new(E::Forbidden, detail));
    }
    let scopes: Vec<KeyScope> =
        KeyScope::ALL.iter().copied().filter(|scope| granted.contains(&GrantedScope(*scope))).collect();
    let detail = format!("scopes={}", scopes.iter().map(|scope| scope.as_str()).collect::<Vec<_>>().join(","));
    let new = NewApiKey {
        user: user_id,
        name: name.and_then(|Bounded(name)| profiles::tidy(&name)),
        scopes,
        networks: Vec::new(),
        expires_at: expires_in_seconds.map(|Count(seconds)| Millis(state.now().0 + u64::from(seconds) * 1_000)),
    };
    let key = api_keys::create(state.router(), new, Some(&staff.who), state.deadline()).await?;
    let (user, device) = (Some(key.user.clone()), Some(key.device.clone()));
    staff.record(Target { user, device, detail: Some(detail), ..Target::default() });
    let view = CreatedKey { key: key.text(), user_id: key.user.clone(), device_id: key.device.clone() };
    json_done(&state, StatusCode::CREATED, &view, 384)
}

/// `DELETE /v1/admin/keys/{user_id}/{device_id}`
async fn revoke(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    owner: UserPath,
    device: DevicePath,
) -> Result<Response, ApiError> {
    let key = (owner.id(&staff.who)?, device.id()?);
    api_keys::revoke((state.router(), state.revocations()), None, key, state.deadline()).await?;
    Ok(no_content())
}

/// `POST /v1/admin/bots`
async fn create_bot(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    JsonBody(BotRequest { username, display_name }): JsonBody<BotRequest>,
) -> Result<Response, ApiError> {
    let (context, user) = (state.accounts()?, new_user(rand::random()));
    staff.record(Target { user: Some(user.clone()), ..Target::default() });
    let display_name = display_name.map(|Bounded(name)| name);
    let profile = profiles::of_bot(display_name.as_deref(), Some(&username));
    let account = NewAccount {
        user: user.clone(),
        username: Some(username),
        email: None,
        password: None,
        identity: None,
        invitation: None,
        role: ServerRole::User,
        profile,
    };
    context.create(account).await?;
    json_done(&state, StatusCode::CREATED, &AccountView::of(context.listed(&user).await?), 512)
}
