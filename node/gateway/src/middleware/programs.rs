//! Requests of programs: whom they act for, and what they may not do.
//!
//! Owns: the headers by which an API key acts for another user or in a tenant, and enforcing the [`Programs`] of an operation.
//! Must not know: how a credential is verified, or any route.

use crate::GatewayState;
use crate::parse::values::ID_FORM;
use crate::routes::operation::{Operation, Programs};
use axum::http::{HeaderMap, HeaderName};
use messenger_admission::budgets::Claimant;
use messenger_base::api::error::ApiError;
use messenger_base::auth::{AuthError, Holder, Identity, Scope};
use messenger_proto::api_key::KeyScope;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{LocalUserId, TenantId, UserId};
use messenger_service::access::revocations::Decides;
use std::str::FromStr;
use std::sync::Arc;

/// Names the user that an API key acts for.
pub const ACTS_FOR: &str = "Messenger-User";
/// A lookup by a string would parse the name for every request.
static ACTS_FOR_NAME: HeaderName = HeaderName::from_static("messenger-user");

/// Names the tenant that a backend key for all tenants acts in.
pub const ACTS_IN: &str = "Messenger-Tenant";
static TENANT_NAME: HeaderName = HeaderName::from_static("messenger-tenant");

/// Whether an admitted caller also needs `chat.read` or `chat.write`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChatScope {
    Required,
    Waived,
}

/// Rejects a caller that `programs` excludes.
pub(crate) fn check(identity: &Identity, programs: Programs) -> Result<ChatScope, ApiError> {
    let require = |scope: Scope, then: ChatScope| {
        if identity.scopes.contains(scope) { Ok(then) } else { Err(ApiError::missing_scope(scope.as_str())) }
    };
    // The table in `routes::tenants::access` lists what a backend may call.
    if matches!(identity.holder, Holder::Backend(_)) {
        return Ok(ChatScope::Required);
    }
    let is_admitted = match (programs, &identity.holder) {
        (Programs::BackendKeys, Holder::ActsBy(_)) if identity.scopes.contains(Scope::Backend) => {
            let detail = "The backend calls this operation in its own name. Omit the Messenger-User header.";
            return Err(ApiError::new(ErrorCode::MissingScope, detail));
        }
        (Programs::BackendKeys, _) => return Err(ApiError::missing_scope(Scope::Backend.as_str())),
        (Programs::None, _) => false,
        // The handler of a moderation route checks a person's role.
        (Programs::All, _) | (Programs::ModerationKeys, Holder::Device) => true,
        (Programs::NoDelegatedApps, holder) => !matches!(holder, Holder::App(app) if identity.user != app.user()),
        (Programs::NoActingKeys, holder) => !matches!(holder, Holder::ActsBy(_)),
        (Programs::OwnKeys, holder) => matches!(holder, Holder::Key { .. }),
        (Programs::WebhookKeys, Holder::Key { .. }) => return require(Scope::Webhooks, ChatScope::Waived),
        // A webhook delivers messages, so creating or changing one is also a read.
        (Programs::WebhookKeys, Holder::Device) => return require(Scope::Read, ChatScope::Required),
        (Programs::WebhookKeys, _) => return Err(ApiError::missing_scope(Scope::Webhooks.as_str())),
        (Programs::ModerationKeys, _) if is_moderation_key(identity) => return Ok(ChatScope::Waived),
        (Programs::ModerationKeys, _) => return Err(ApiError::missing_scope(Scope::Moderation.as_str())),
        // No token can have this scope.
        (Programs::ScimKeys, _) => return require(Scope::Scim, ChatScope::Waived),
    };
    if !is_admitted {
        check_person(identity)?;
    }
    Ok(ChatScope::Required)
}

/// Whether the caller is an API key with the `moderation` scope that acts for its own user.
pub(crate) fn is_moderation_key(identity: &Identity) -> bool {
    identity.key_owner().is_some() && identity.scopes.contains(Scope::Moderation)
}

/// Refuses whoever is no person on a device of its own.
pub(crate) fn check_person(identity: &Identity) -> Result<(), ApiError> {
    if identity.holder == Holder::Device { Ok(()) } else { Err(ApiError::missing_scope("account")) }
}

/// Whether a request names a user or a tenant to act for.
pub(super) fn names_other_caller(headers: &HeaderMap) -> bool {
    headers.contains_key(&ACTS_FOR_NAME) || headers.contains_key(&TENANT_NAME)
}

/// Who is acted for, if the request says so, and its credential lets it. `operation` is that of a REST route.
pub(crate) async fn acting(
    state: &GatewayState,
    identity: Arc<Identity>,
    headers: &HeaderMap,
    operation: Option<&Operation>,
) -> Result<Arc<Identity>, ApiError> {
    if !identity.scopes.contains(Scope::Backend) && !names_other_caller(headers) {
        return Ok(identity);
    }
    // Boxed, so that the future of every other request does not grow.
    let acting = Box::pin(act_for_named_user(state, identity, headers)).await?;
    Claimant::identify(&acting.user);
    if !(acting.user.is_backend() && operation.is_some_and(Operation::spans_tenants)) {
        check_tenant_named(state, &acting)?;
    }
    Ok(acting)
}

/// Rejects a backend key that acts outside tenants, if `auth.require_tenant` is set.
pub(crate) fn check_tenant_named(state: &GatewayState, who: &Identity) -> Result<(), ApiError> {
    if who.scopes.contains(Scope::Backend) && who.user.tenant_name().is_none() && state.bearers().requires_tenant() {
        return Err(ApiError::field(ACTS_IN, "is missing, and this cluster requires it (auth.require_tenant)"));
    }
    Ok(())
}

/// Reads a header that may be absent, but must not be malformed or repeated.
fn single_header<T: FromStr>(
    headers: &HeaderMap,
    name: &HeaderName,
    error: impl FnOnce() -> ApiError,
) -> Result<Option<T>, ApiError> {
    let mut values = headers.get_all(name).iter();
    let Some(value) = values.next() else { return Ok(None) };
    let parsed = value.to_str().ok().and_then(|text| text.parse().ok());
    parsed.filter(|_| values.next().is_none()).map(Some).ok_or_else(error)
}

async fn act_for_named_user(
    state: &GatewayState,
    identity: Arc<Identity>,
    headers: &HeaderMap,
) -> Result<Arc<Identity>, ApiError> {
    let is_backend = identity.scopes.contains(Scope::Backend);
    let malformed = || ApiError::field(ACTS_IN, format!("must be given once, and {ID_FORM}"));
    let tenant = match single_header::<TenantId>(headers, &TENANT_NAME, malformed)? {
        None => identity.user.tenant(),
        Some(named) if identity.user.is_in(Some(&named)) => Some(named),
        Some(_) if identity.user.tenant_name().is_some() => return Err(AuthError::NoSuchTenant.into()),
        Some(named) if is_backend => Some(named),
        Some(_) => return Err(ApiError::missing_scope(Scope::Backend.as_str())),
    };
    if headers.contains_key(&ACTS_FOR_NAME) && identity.holder != (Holder::Key { acts: true }) {
        return Err(ApiError::missing_scope(KeyScope::Act.as_str()));
    }
    let named = single_header::<LocalUserId>(headers, &ACTS_FOR_NAME, || AuthError::NoSuchUser.into())?;
    let (user, holder): (UserId, _) = match named.map(|named| named.within(tenant.as_ref())) {
        Some(user) if user != identity.user => (user, Holder::ActsBy(identity.user.clone())),
        None if is_backend => {
            (identity.user.local_id().within(tenant.as_ref()).to_backend(), Holder::Backend(identity.user.clone()))
        }
        _ => return Ok(identity),
    };
    // Shards hold what is written against the devices of who is acted for, and the key is none of them.
    state.revocations().check(&identity, Decides::Gateway).await?;
    // A guest would otherwise see everything that the other user sees.
    if state.actor(&identity).is_guest().await? {
        return Err(ApiError::missing_scope(KeyScope::Act.as_str()));
    }
    // The key is not one of the user's credentials, so a past deactivation must not end it. Each request is a new grant, which a
    // current deactivation rejects as a suspension.
    let issued_at = state.now().max(identity.issued_at);
    Ok(Arc::new(Identity { user, holder, issued_at, ..(*identity).clone() }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::routes;
    use crate::routes::operation::{Access, READ, WRITE};
    use messenger_base::auth::{KeyMark, Scopes};
    use messenger_proto::accounts::ServerRole;
    use messenger_proto::app::AppId;
    use messenger_proto::ids::{DeviceId, Millis};

    #[test]
    fn each_declaration_admits_only_its_callers() {
        let (ann, app) = (UserId::new("ann").unwrap(), AppId([1; 16]));
        let callers = [
            (ann.clone(), Holder::Device),
            (ann.clone(), Holder::Key { acts: true }),
            (ann.clone(), Holder::ActsBy(UserId::new("bot").unwrap())),
            (app.user(), Holder::App(app)),
            (ann, Holder::App(app)),
        ];
        let callers = callers.map(|(user, holder)| Identity {
            user,
            device: DeviceId::new("phone").unwrap(),
            scopes: Scopes::ALL,
            issued_at: Millis(0),
            expires_at: Millis(0),
            signed_by: KeyMark(0),
            role: ServerRole::User,
            person: None,
            holder,
        });
        assert_eq!([READ.programs, WRITE.programs], [Programs::None; 2]);
        for (programs, admitted) in [
            (Programs::None, [true, false, false, false, false]),
            (Programs::All, [true; 5]),
            (Programs::NoDelegatedApps, [true, true, true, true, false]),
            (Programs::NoActingKeys, [true, true, false, true, true]),
            (Programs::OwnKeys, [true, true, false, false, false]),
            // The callers have only the chat scopes.
            (Programs::WebhookKeys, [true, false, false, false, false]),
            (Programs::ModerationKeys, [true, false, false, false, false]),
            (Programs::ScimKeys, [false; 5]),
        ] {
            assert_eq!(callers.each_ref().map(|who| check(who, programs).is_ok()), admitted, "{programs:?}");
        }
        let system = callers.clone().map(|who| Identity { scopes: Scopes::default().with_system(true), ..who });
        let [_, key, acting, ..] =
            callers.map(|who| Identity { scopes: Scopes::default().with_moderation(true), ..who });
        let allowed = |who: &Identity| {
            let guarded = routes::all().filter(|operation| !matches!(operation.access, Access::Open | Access::Anyone));
            let allowed =
                guarded.filter(|operation| crate::middleware::limited::check_route_scope(who, operation).is_ok());
            let mut ids: Vec<&str> = allowed.map(|operation| operation.id).collect();
            ids.sort_unstable();
            ids
        };
        assert_eq!(
            allowed(&key),
            ["listReports", "moderateIncomingWebhook", "moderateMessage", "reopenReport", "resolveReport"]
        );
        assert_eq!(allowed(&acting), [""; 0]);
        assert_eq!(allowed(&system[1]), ["deleteMessage", "editMessage", "sendMessage", "sendMessages"]);
        assert_eq!(system.each_ref().map(|who| allowed(who).is_empty()), [true, false, true, true, true]);
    }

    /// Whoever adds an operation decides here whether a third party's program may do it.
    #[test]
    fn what_is_for_people_alone_is_known() {
        let closed = routes::all().filter(|operation| !matches!(operation.access, Access::Open | Access::Anyone));
        let closed = closed.filter(|operation| operation.programs == Programs::None);
        let closed: Vec<String> =
            closed.map(|operation| format!("{} {}", operation.verb.as_str(), operation.path)).collect();
        for path in [
            "POST /v1/auth/password",
            "POST /v1/auth/email",
            "POST /v1/auth/logout",
            "GET /v1/users/me/sessions",
            "DELETE /v1/users/me/sessions/{device_id}",
            "GET /v1/users/me/keys",
            "DELETE /v1/users/me/keys/{device_id}",
            "DELETE /v1/users/me/devices/{device_id}",
            "PUT /v1/moderation/suspensions/{user_id}",
        ] {
            assert!(closed.iter().any(|closed| closed == path), "{path} is not among {closed:#?}");
        }
        for path in ["POST /v1/threads", "GET /v1/users/{user_id}", "DELETE /v1/users/me/blocks/{user_id}"] {
            assert!(!closed.iter().any(|closed| closed == path), "{path} is among {closed:#?}");
        }
    }
}
