//! API keys, for operators.
//!
//! Owns: `/admin/keys`: listing, making and revoking them, and `/admin/integrations`.
//! Must not know: how a key is kept or verified.
//! Invariants: a key is told once, to who made it.

use super::accounts::body;
use super::answer::{Asked, Problem, json, json_about, with_detail};
use super::auth::Named;
use super::people::meant;
use super::routes::Route;
use super::{AdminContext, by_shard};
use axum::Json;
use axum::extract::rejection::JsonRejection;
use axum::extract::{RawPathParams, State};
use axum::http::Uri;
use axum::response::Response;
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Role;
use messenger_base::config::Network;
use messenger_base::operator_api::{
    ApiKeyList, ApiKeyMade, ApiKeyRequest, ApiKeyRevoked, ApiKeyRow, Hidden, TakeoverRequest,
};
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_integrations::{takeover, webhooks};
use messenger_proto::api_key::{
    API_KEY_NAME_MAX, API_KEY_NETWORKS_MAX, ApiKeyPlace, ApiKeyQuery, ApiKeysAnswer, ApiKeysQuery, KeyScope,
    ListedApiKey,
};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_service::access::api_keys::{self, NewApiKey};
use messenger_service::users::profiles::{name_bot, tidy};

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/keys", methods: || get(list).merge(post(create)), role: Role::Full, recorded: true },
    Route {
        path: "/admin/keys/{user_id}/{device_id}/revoke",
        methods: || post(revoke),
        role: Role::Full,
        recorded: true,
    },
    Route { path: "/admin/integrations", methods: || get(integrations), role: Role::Full, recorded: false },
    Route { path: "/admin/integrations/takeover", methods: || post(take_over), role: Role::Full, recorded: true },
];

/// The longest that a key is good which is not so for ever: ten years.
const SECONDS_MAX: u64 = 10 * 366 * 86_400;

fn row(ListedApiKey { user, device, key }: ListedApiKey) -> ApiKeyRow {
    ApiKeyRow {
        user_id: user.to_string(),
        device_id: device.to_string(),
        name: key.name,
        scopes: key.scopes.into_iter().map(|scope| scope.as_str().to_owned()).collect(),
        networks: key.networks,
        created_at: Rfc3339(key.created_at),
        expires_at: key.expires_at.map(Rfc3339),
        last_used_at: key.used_at.map(Rfc3339),
    }
}

/// `GET /admin/keys`
async fn list(State(context): State<Opaque<AdminContext>>, uri: Uri) -> Result<Response, Problem> {
    // No id has a slash.
    let place = |text: &str| {
        let (user, device) = text.split_once('/')?;
        Some(ApiKeyPlace { user: UserId::from_internal(user).ok()?, device: device.parse().ok()? })
    };
    let ask = |after: Option<&str>, limit| {
        let after = match after {
            Some(text) => Some(place(text)?),
            None => None,
        };
        Some(ApiKeysQuery { user: None, after, limit })
    };
    let read = |page: ApiKeysAnswer| {
        let next = page.next.map(|place| format!("{}/{}", place.user, place.device));
        (page.keys.into_iter().map(row).collect(), next)
    };
    let (keys, next_cursor) = by_shard::page(&context, &uri, ask, read).await?;
    json(&ApiKeyList { keys, next_cursor })
}

/// What is to be made, but for whom.
fn read(asked: ApiKeyRequest, user: Option<UserId>, now: Millis) -> Result<NewApiKey, ApiError> {
    let ApiKeyRequest { name, scopes, networks, seconds, display_name, .. } = asked;
    let mut errors = Vec::new();
    let is_backend = scopes.iter().any(|scope| scope == KeyScope::Backend.as_str());
    if user.as_ref().is_none_or(|user| user.is_backend() && !is_backend) {
        errors.push(FieldError::new("user", "must be a username or a user id"));
    }
    if is_backend && display_name.is_some() {
        errors.push(FieldError::new("display_name", "must be omitted, because a backend has no profile"));
    }
    let name = name.and_then(|name| tidy(&name));
    if name.as_ref().is_some_and(|name| name.len() > API_KEY_NAME_MAX) {
        errors.push(FieldError::new("name", "must be at most 128 bytes"));
    }
    let known: Vec<KeyScope> =
        KeyScope::ALL.iter().copied().filter(|known| scopes.iter().any(|scope| scope == known.as_str())).collect();
    if scopes.is_empty() || scopes.iter().any(|scope| KeyScope::parse(scope).is_none()) {
        errors.push(FieldError::new(
            "scopes",
            "must be one or more of chat.read, chat.write, act, webhooks, moderation, system, scim, backend",
        ));
    }
    if known.contains(&KeyScope::Scim) && user.as_ref().is_some_and(|user| !user.is_in(None)) {
        errors.push(FieldError::new("scopes", "must not include scim for a user of a tenant"));
    }
    let parsed: Result<Vec<Network>, _> = networks.iter().map(|network| network.parse()).collect();
    if parsed.is_err() || networks.len() > API_KEY_NETWORKS_MAX {
        errors.push(FieldError::new(
            "networks",
            "must be up to 32 addresses or networks, such as 10.0.0.7 or 10.0.0.0/8",
        ));
    }
    if seconds.is_some_and(|seconds| !(1..=SECONDS_MAX).contains(&seconds)) {
        errors.push(FieldError::new("seconds", "must be 1 to 316,224,000 (ten years)"));
    }
    match (user, parsed) {
        (Some(user), Ok(networks)) if errors.is_empty() => {
            let expires_at = seconds.map(|seconds| Millis(now.0.saturating_add(seconds * 1_000)));
            Ok(NewApiKey { user, name, scopes: known, networks, expires_at })
        }
        _ => Err(ApiError::fields(errors)),
    }
}

/// `POST /admin/keys`
async fn create(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    request: Result<Json<ApiKeyRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let asked = body(request)?;
    let user = match &asked.user_id {
        Some(id) => UserId::from_internal(id).ok(),
        None => meant(&context, &asked.user).await?,
    };
    let display_name = asked.display_name.clone();
    let new = read(asked, user, context.now())?;
    if let Some(name) = &display_name {
        name_bot(&context.router, new.user.clone(), name, AdminContext::deadline()).await?;
    }
    let key = api_keys::create(&context.router, new, None, AdminContext::deadline()).await?;
    let (user_id, device_id) = (key.user.to_string(), key.device.to_string());
    json_about(&key.user, &ApiKeyMade { user_id, device_id, key: Hidden(key.text()) })
}

/// `POST /admin/keys/{user_id}/{device_id}/revoke`, with an optional `successor` that receives the webhooks of a backend key.
async fn revoke(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    uri: Uri,
) -> Result<Response, Problem> {
    let part = |name: &str| params.iter().find(|(param, _)| *param == name).map_or("", |(_, text)| text);
    let user = UserId::from_internal(part("user_id")).map_err(|_| ApiError::field("user_id", "must be a user id"))?;
    let device: DeviceId =
        part("device_id").parse().map_err(|_| ApiError::field("device_id", "must be a device id"))?;
    let (router, deadline) = (&context.router, AdminContext::deadline());
    let mut query = Asked::of(&uri)?;
    let successor: Option<DeviceId> = query.id("successor");
    query.finish()?;
    let mut moved_webhooks = None;
    if let Some(successor) = &successor {
        router.require(Feature::Tenants)?;
        let backend = user.to_backend();
        let moving = webhooks::move_to_successor(router, (&backend, &device), successor, context.now(), deadline);
        moved_webhooks = Some(Box::pin(moving).await?);
    }
    // A backend key is created with the id `ops` and stored under `ops!`. A revocation with the first id must not miss it.
    let may_be_backend = !user.is_backend()
        && router.has(Feature::Tenants)
        && router.ask(ApiKeyQuery { user: user.clone(), device: device.clone() }, deadline).await?.key.is_none();
    for owner in std::iter::once(user.clone()).chain(may_be_backend.then(|| user.to_backend())) {
        api_keys::revoke((router, &context.revocations), None, (owner, device.clone()), deadline).await?;
    }
    json(&ApiKeyRevoked { user_id: user.to_string(), device_id: device.to_string(), moved_webhooks })
}

/// `GET /admin/integrations`
async fn integrations(State(context): State<Opaque<AdminContext>>, uri: Uri) -> Result<Response, Problem> {
    let mut params = Asked::of(&uri)?;
    let admin: Option<UserId> = params.id("admin_id");
    params.finish()?;
    json(&Box::pin(takeover::list(&context.router, admin.as_ref(), context.now(), AdminContext::deadline())).await?)
}

/// `POST /admin/integrations/takeover`
async fn take_over(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    request: Result<Json<TakeoverRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let TakeoverRequest { id, keep_secret } = body(request)?;
    let manager = super::slack_apps::manager(&context)?;
    let (before, taken) = Box::pin(takeover::take_over(&manager, &id, keep_secret)).await?;
    Ok(with_detail(json(&taken)?, taken.audit_detail(&before, keep_secret)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_that_is_wrong_with_a_key_is_named() {
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>();
        let wrong = ApiKeyRequest {
            user: "no user".into(),
            user_id: None,
            name: Some("x".repeat(129)),
            scopes: texts(&["chat.read", "everything"]),
            networks: texts(&["10.0.0.0/33"]),
            seconds: Some(0),
            display_name: None,
        };
        let problem = read(wrong, None, Millis(0)).unwrap_err();
        for field in ["user", "name", "scopes", "networks", "seconds"] {
            assert!(format!("{problem:?}").contains(&format!("{field:?}")), "{field} in {problem:?}");
        }
        let scopes = texts(&["act", "chat.read"]);
        let (bot, right) =
            (UserId::new("bot").ok(), ApiKeyRequest { scopes, seconds: Some(1), ..ApiKeyRequest::default() });
        let key = read(right.clone(), bot.clone(), Millis(5)).unwrap();
        assert_eq!((key.scopes, key.expires_at), (vec![KeyScope::Read, KeyScope::Act], Some(Millis(1_005))));
        assert!(
            read(ApiKeyRequest { scopes: Vec::new(), ..right }, bot, Millis(0)).is_err(),
            "a key that may do nothing"
        );
    }
}
