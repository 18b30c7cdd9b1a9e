//! Routes for repairing the names and links of an account.
//!
//! Owns: `links`, `rename`, `detach` and `relink` under `/v1/admin/users/{user_id}`.
//! Must not know: what a repair changes, or which accounts an admin may repair.
//! Invariants: a change of links always signs the user out.

use crate::GatewayState;
use crate::parse::body::JsonBody;
use crate::parse::extract::UserPath;
use crate::parse::read::request;
use crate::parse::values::Bounded;
use crate::routes::moderation::admin::{ADMIN_READ, ADMIN_WRITE, Admin, Staff};
use crate::routes::operation::{Operation, Verb, body, success};
use crate::routes::respond::{json, json_done};
use crate::routing::on;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::repair::{AccountLinks, DetachRequest, RelinkRequest, RenameRequest, RepairReport};
use messenger_identity::organization::repair::Repairs;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{LocalUserId, UserId};
use messenger_proto::people::IDENTIFIER_MAX;
use messenger_service::moderation::audit::Target;
use messenger_service::users::names::Username;
use serde_json::json as example;
use std::sync::{Mutex, PoisonError};

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/admin/users/{user_id}/links",
        handler: |method| on(method, links),
        id: "listAccountLinks",
        summary: "List the external identities of an account",
        successes: &[success::<AccountLinks>(200, "The account's links to directories and identity providers.")],
        errors: &[E::Forbidden, E::NotFound],
        ..ADMIN_READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/admin/users/{user_id}/rename",
        handler: |method| on(method, rename),
        id: "renameAccount",
        summary: "Change the username of an account, or release its address",
        about: "The account may be deactivated, a guest, or managed by a directory, but not your own. Its sessions \
                continue.",
        body: body::<AccountRename>(|| example!({ "username": "alex.guest" })),
        successes: &[success::<RepairReport>(200, "The change.")],
        errors: &[E::Forbidden, E::NotFound, E::Conflict, E::UsernameTaken],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/admin/users/{user_id}/detach",
        handler: |method| on(method, detach),
        id: "detachAccount",
        summary: "Remove the links of an account",
        about: "The user is signed out, and leaves the directory's user groups. A deactivated account stays \
                deactivated. Only an operator can detach an account that cannot have a local password.",
        body: body::<AccountDetach>(|| example!({ "provider": "scim" })),
        successes: &[success::<RepairReport>(200, "The change.")],
        errors: &[E::Forbidden, E::NotFound, E::Conflict],
        ..ADMIN_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/admin/users/{user_id}/relink",
        handler: |method| on(method, relink),
        id: "relinkAccount",
        summary: "Link an account to another external identity",
        about: "The holder of that identity receives the account with its role and messages, and the user is signed \
                out. Only an operator can relink an account that cannot have a local password. The owner is \
                notified and can undo the relink.",
        body: body::<AccountRelink>(|| example!({ "provider": "scim", "external_id": "00u7", "dry_run": true })),
        successes: &[success::<RepairReport>(200, "The change.")],
        errors: &[E::Forbidden, E::NotFound, E::Conflict, E::ProviderUnavailable],
        ..ADMIN_WRITE
    },
];

request! {
    /// The new username of an account.
    struct AccountRename {
        /// It is required unless `release_email` is true.
        username: Option<Username>,
        /// Removes the address, so that another account can have it. SCIM or LDAP must not manage the account.
        release_email: Option<bool>,
        /// Reports the change without making it.
        dry_run: Option<bool>,
    }
}

request! {
    /// The links to remove.
    struct AccountDetach {
        /// `scim`, `ldap`, `saml`, a provider's id, or an issuer. If it is omitted, all links are removed.
        provider: Option<Bounded<IDENTIFIER_MAX>>,
        /// Reports the change without making it.
        dry_run: Option<bool>,
    }
}

request! {
    /// The new identity of an account.
    struct AccountRelink {
        /// `scim`, `ldap` or a provider's id.
        provider: Bounded<IDENTIFIER_MAX>,
        /// The new id or subject. By default, SAML keeps the subject, and LDAP finds the entry by its user name.
        external_id: Option<Bounded<IDENTIFIER_MAX>>,
        /// The duplicate account whose identity is taken over. It implies `replace`.
        from_user_id: Option<LocalUserId>,
        /// The provider's former issuer, whose link is removed.
        from_issuer: Option<Bounded<IDENTIFIER_MAX>>,
        /// Takes the identity from an account that already has it. That account is deactivated, unless it has a password
        /// or another directory manages it.
        replace: Option<bool>,
        /// Removes the account's other links.
        detach_others: Option<bool>,
        /// Reports the change without making it.
        dry_run: Option<bool>,
    }
    not_both ["external_id", "from_user_id"];
}

/// Collects the changed accounts, and adds them to the audit log when the request ends or is cancelled.
struct Changes<'a> {
    staff: &'a Staff,
    /// The account in the path, whose change the request's own record describes.
    user: &'a UserId,
    dry_run: bool,
    targets: Mutex<Vec<Target>>,
}

impl<'a> Changes<'a> {
    fn new(staff: &'a Staff, user: &'a UserId, dry_run: bool) -> Self {
        Self { staff, user, dry_run, targets: Mutex::default() }
    }

    fn add(&self, target: Target) {
        self.targets.lock().unwrap_or_else(PoisonError::into_inner).push(target);
    }
}

impl Drop for Changes<'_> {
    fn drop(&mut self) {
        let mut targets = std::mem::take(self.targets.get_mut().unwrap_or_else(PoisonError::into_inner));
        let own = targets.iter().position(|target| target.user.as_ref() == Some(self.user));
        let change = own.and_then(|index| targets.remove(index).detail);
        self.staff.note(change.unwrap_or_else(|| format!("dry_run={}", self.dry_run)));
        self.staff.record_each(targets);
    }
}

pub(crate) fn repairs<'a>(
    state: &'a GatewayState,
    staff: &'a Staff,
    record: &'a (dyn Fn(Target) + Sync),
) -> Result<Repairs<'a>, ApiError> {
    Ok(Repairs { context: state.accounts()?, admin: Some(&staff.who.user), record })
}

/// `GET /v1/admin/users/{user_id}/links`
async fn links(State(state): State<GatewayState>, Admin(staff): Admin, path: UserPath) -> Result<Response, ApiError> {
    let links = repairs(&state, &staff, &drop::<Target>)?.links(&path.id(&staff.who)?).await?;
    json(&state, StatusCode::OK, &links, 512)
}

/// `POST /v1/admin/users/{user_id}/rename`
async fn rename(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: UserPath,
    JsonBody(body): JsonBody<AccountRename>,
) -> Result<Response, ApiError> {
    let request = RenameRequest {
        username: body.username.map(|name| name.shown().to_owned()),
        release_email: body.release_email.unwrap_or(false),
        dry_run: body.dry_run.unwrap_or(false),
    };
    let user = path.id(&staff.who)?;
    let changes = Changes::new(&staff, &user, request.dry_run);
    let record = |target: Target| changes.add(target);
    let report = Box::pin(repairs(&state, &staff, &record)?.rename(&user, &request)).await?;
    json_done(&state, StatusCode::OK, &report, 512)
}

/// `POST /v1/admin/users/{user_id}/detach`
async fn detach(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: UserPath,
    JsonBody(body): JsonBody<AccountDetach>,
) -> Result<Response, ApiError> {
    let request = DetachRequest {
        provider: body.provider.map(|name| name.0),
        keep_sessions: false,
        dry_run: body.dry_run.unwrap_or(false),
    };
    let user = path.id(&staff.who)?;
    let changes = Changes::new(&staff, &user, request.dry_run);
    let record = |target: Target| changes.add(target);
    let report = Box::pin(repairs(&state, &staff, &record)?.detach(&user, &request)).await?;
    json_done(&state, StatusCode::OK, &report, 1_024)
}

/// `POST /v1/admin/users/{user_id}/relink`
async fn relink(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: UserPath,
    JsonBody(body): JsonBody<AccountRelink>,
) -> Result<Response, ApiError> {
    let request = RelinkRequest {
        provider: body.provider.0,
        external_id: body.external_id.map(|id| id.0),
        from_user_id: body.from_user_id.map(|user| user.to_string()),
        from_issuer: body.from_issuer.map(|issuer| issuer.0),
        replace: body.replace.unwrap_or(false),
        detach_others: body.detach_others.unwrap_or(false),
        keep_sessions: false,
        dry_run: body.dry_run.unwrap_or(false),
    };
    let user = path.id(&staff.who)?;
    let changes = Changes::new(&staff, &user, request.dry_run);
    let record = |target: Target| changes.add(target);
    let report = Box::pin(repairs(&state, &staff, &record)?.relink(&user, &request)).await?;
    json_done(&state, StatusCode::OK, &report, 1_024)
}
