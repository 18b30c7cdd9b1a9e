//! Routes for a cluster's admins and moderators, under `/v1/admin`.
//!
//! Owns: the role check that every such route starts with, the cursors of their lists, and `GET /v1/admin`.
//! Must not know: how accounts or roles are stored.
//! Invariants: the role is read from the account's shard for every request, never from the token. Only a person's own device with
//! both scopes is admitted, so no API key or app has these rights. The exception is [`ModeratorOrKey`].

pub(crate) mod access_changes;
pub(crate) mod audit;
pub(crate) mod claims;
pub(crate) mod compliance;
pub(crate) mod integrations;
pub(crate) mod invites;
pub(crate) mod keys;
pub(crate) mod link_requests;
pub(crate) mod report_context;
pub(crate) mod reports;
pub(crate) mod service_accounts;
pub(crate) mod storage;
pub(crate) mod user_holds;
pub(crate) mod users;
pub(crate) mod values;
pub(crate) mod workspace;

use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::middleware::limited::Authorized;
use crate::middleware::programs::{check_person, is_moderation_key};
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params};
use crate::routes::operation::{Operation, READ, WRITE, success};
use crate::routes::respond::json;
use crate::routing::on;
use axum::extract::{FromRequestParts, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::auth::{Identity, Scope};
use messenger_base::operator_api::MailStatus;
use messenger_outbound::mail;
use messenger_proto::accounts::ServerRole;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::wire::Wire;
use messenger_service::moderation::administration::ListPosition;
use messenger_service::moderation::audit::Target;
use schemars::JsonSchema;
use serde::Serialize;
use std::sync::Arc;

/// The template of an operation that reads.
pub(crate) const ADMIN_READ: Operation = Operation { tag: "admin", errors: &[E::Forbidden], ..READ };
/// The template of an operation that writes.
pub(crate) const ADMIN_WRITE: Operation = Operation { tag: "admin", errors: &[E::Forbidden], ..WRITE };

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    path: "/v1/admin",
    handler: |method| on(method, overview),
    id: "getAdministration",
    summary: "Retrieve your role and the cluster's features",
    about: "For admins and moderators.",
    successes: &[success::<Overview>(200, "Your current role.")],
    ..ADMIN_READ
}];

/// A caller whose role has been checked.
pub(crate) struct Staff {
    pub(crate) who: Arc<Identity>,
    pub(crate) role: ServerRole,
    gathered: Option<Gathered>,
}

impl Staff {
    async fn admit(parts: &mut Parts, state: &GatewayState, needed: ServerRole) -> Result<Self, ApiError> {
        let Caller(who) = Caller::from_request_parts(parts, state).await?;
        let gathered = parts.extensions.get::<Gathered>().cloned();
        // A backend reaches only the operations that are listed for it, and they are limited to its tenant.
        if who.user.is_backend() {
            return Ok(Self { who, role: ServerRole::Admin, gathered });
        }
        check_person(&who)?;
        // A reset code or an API key would give a narrow token more rights than it has.
        if let Some(scope) = [Scope::Read, Scope::Write].into_iter().find(|scope| !who.scopes.contains(*scope)) {
            return Err(ApiError::missing_scope(scope.as_str()));
        }
        let role = match state.accounts() {
            Ok(context) => context.current_role(&who.user).await?,
            Err(_) => ServerRole::User,
        };
        if role < needed {
            return Err(ApiError::new(E::Forbidden, format!("This operation requires the {} role.", needed.as_str())));
        }
        Ok(Self { who, role, gathered })
    }

    /// Adds what the path does not show to the request's audit record. Only the first call has an effect.
    pub(crate) fn record(&self, target: Target) {
        if let Some(gathered) = &self.gathered {
            gathered.describe(target);
        }
    }

    /// Repeats the request's audit record for each of `targets`. Only the first call has an effect.
    pub(crate) fn record_each(&self, targets: Vec<Target>) {
        if let Some(gathered) = &self.gathered {
            gathered.also_record(targets);
        }
    }

    /// Adds a short, bounded description to the audit record. It must not contain secrets or users' free text.
    pub(crate) fn note(&self, detail: impl Into<String>) {
        self.record(Target { detail: Some(detail.into()), ..Target::default() });
    }
}

/// Extracts a caller who is an admin.
pub(crate) struct Admin(pub(crate) Staff);

impl FromRequestParts<GatewayState> for Admin {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        Staff::admit(parts, state, ServerRole::Admin).await.map(Self)
    }
}

/// Extracts a caller who is a moderator or an admin.
pub(crate) struct Moderator(pub(crate) Staff);

impl FromRequestParts<GatewayState> for Moderator {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        Staff::admit(parts, state, ServerRole::Moderator).await.map(Self)
    }
}

/// Extracts a [`Moderator`], or an API key with the `moderation` scope.
pub(crate) struct ModeratorOrKey(pub(crate) Staff);

impl FromRequestParts<GatewayState> for ModeratorOrKey {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &GatewayState) -> Result<Self, ApiError> {
        if !parts.extensions.get::<Authorized>().is_some_and(|caller| is_moderation_key(&caller.identity)) {
            return Staff::admit(parts, state, ServerRole::Moderator).await.map(Self);
        }
        let Caller(who) = Caller::from_request_parts(parts, state).await?;
        Ok(Self(Staff { who, role: ServerRole::Moderator, gathered: parts.extensions.get::<Gathered>().cloned() }))
    }
}

/// The paging of a list that spans all shards.
struct Paging {
    seal: CursorSeal,
    from: (ListPosition, u32),
}

impl Paging {
    /// Takes the last two parameters. `list` identifies the list and its filters.
    fn finish(state: &GatewayState, staff: &Staff, mut params: Params, list: &[u8]) -> Result<Self, ApiError> {
        let limit = params.page_size();
        let cursor = params.take("cursor", |text| Ok(text.to_owned()));
        params.finish()?;
        let seal = CursorSeal::new(&state.secret()?, &staff.who.user, List::Admin(xxhash_rust::xxh3::xxh3_64(list)));
        let position = match cursor {
            Some(cursor) => ListPosition::decode_from(seal.open(&cursor)?.into()).map_err(|_| invalid_cursor())?,
            None => ListPosition::default(),
        };
        Ok(Self { seal, from: (position, limit) })
    }

    fn cursor(&self, next: Option<ListPosition>) -> NextCursor {
        NextCursor(next.map(|position| self.seal.seal(&position.to_wire())))
    }
}

/// Your role, and the optional features that the administration pages depend on.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Administration")]
struct Overview {
    role: ServerRole,
    /// Whether invites can be sent by email.
    sends_mail: bool,
    /// Whether file storage is configured.
    stores_files: bool,
    /// The results of recent email. Present only for admins of a cluster that has used a mail server.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "MailStatus")]
    mail: Option<MailStatus>,
}

/// `GET /v1/admin`
async fn overview(State(state): State<GatewayState>, Moderator(staff): Moderator) -> Result<Response, ApiError> {
    let sends_mail = state.accounts()?.accounts.mails();
    let mail = if sends_mail && staff.role == ServerRole::Admin { mail::status(state.router()).await } else { None };
    let overview = Overview { role: staff.role, sends_mail, stores_files: state.media().is_ok(), mail };
    json(&state, StatusCode::OK, &overview, 256)
}
