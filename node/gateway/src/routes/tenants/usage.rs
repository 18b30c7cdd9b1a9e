//! Routes by which a backend lists, measures, limits and erases tenants.
//!
//! Owns: their requests and views, and which of them need a key for all tenants.
//! Must not know: what counts as usage, or how a tenant is erased.

use super::{BACKEND_READ, BACKEND_WRITE};
use crate::GatewayState;
use crate::parse::body::{read_body, read_with};
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params, idempotency_key};
use crate::parse::input::integer;
use crate::parse::read::{FromJson, Members, Wrong, request};
use crate::parse::values::Change;
use crate::routes::integrations::tasks::{CallbackUrl, accepted, callback_url};
use crate::routes::operation::{CURSOR, Key, Operation, PAGE_SIZE, Verb, body, located, success};
use crate::routes::respond::{json, json_done};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::inline_schema;
use messenger_base::api::view::TaskView;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{ClientSeq, TenantId};
use messenger_proto::tenant_usage::{TenantQuota, TenantUsage};
use messenger_service::actor::idempotency::BodyHash;
use messenger_service::tenants::{erasure, usage};
use schemars::{JsonSchema, json_schema};
use serde::Serialize;
use serde_json::json;
use serde_json::value::RawValue;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/backend/tenants",
        handler: |method| on(method, list),
        id: "listTenants",
        summary: "List the tenants",
        about: "Returns the tenants that have a user, a thread, a file or a limit, in order of id. Requires a key for all \
            tenants.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<TenantPage>(200, "A page of tenants.")],
        errors: &[E::Forbidden, E::InvalidCursor],
        ..BACKEND_READ
    },
    Operation {
        path: "/v1/backend/usage",
        handler: |method| on(method, get_usage),
        id: "getTenantUsage",
        summary: "Get a tenant's usage",
        about: "Counts what the tenant stores now. The time that this takes grows with the number of users and threads.",
        successes: &[success::<UsageView>(200, "The usage.")],
        errors: &[E::Forbidden],
        ..BACKEND_READ
    },
    Operation {
        path: "/v1/backend/limits",
        handler: |method| on(method, get_limits),
        id: "getTenantLimits",
        summary: "Get a tenant's limits",
        successes: &[success::<LimitsView>(200, "The limits.")],
        errors: &[E::Forbidden],
        ..BACKEND_READ
    },
    Operation {
        verb: Verb::Patch,
        path: "/v1/backend/limits",
        handler: |method| on(method, update_limits),
        id: "updateTenantLimits",
        summary: "Change a tenant's limits",
        about: "Requires a key for all tenants. Omitted fields are unchanged, and null removes a limit. A lower limit \
            deletes nothing.",
        body: body::<TenantLimitsChange>(|| json!({ "storage_bytes": 1_000_000_000 })),
        successes: &[success::<LimitsView>(200, "The limits.")],
        errors: &[E::Forbidden],
        ..BACKEND_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/backend/erasures",
        handler: |method| on(method, erase),
        id: "eraseTenant",
        summary: "Erase a tenant",
        about: "Creates a task that permanently deletes the tenant's users, threads, files, webhooks, settings and limits. \
            Threads under a legal hold are hidden but kept, and the task's result lists them. A key that belongs to the \
            tenant is deleted too, so it can receive the result only through `callback_url`.",
        key: Key::Honoured,
        body: body::<NewTenantErasure>(|| json!({ "tenant": "clinic" })),
        successes: &[located::<TaskView>(202, "The erasure task. Poll it until it is ready.")],
        errors: &[E::Forbidden, E::QuotaExceeded],
        ..BACKEND_WRITE
    },
];

/// A number of bytes that every JSON reader represents exactly.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct ByteCount(u64);

impl FromJson for ByteCount {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Ok(Self(integer(value, ClientSeq::MAX)?))
    }
}

impl JsonSchema for ByteCount {
    inline_schema!("ByteCount", _generator => {
        json_schema!({ "type": "integer", "format": "int64", "minimum": 0, "maximum": ClientSeq::MAX })
    });
}

request! {
    /// Changes to a tenant's limits. Omitted fields are unchanged.
    struct TenantLimitsChange {
        /// The maximum size of all of the tenant's files, or null for no limit.
        #[schemars(with = "Option<ByteCount>")]
        storage_bytes: Change<ByteCount>,
    }
}

request! {
    /// A request to erase a tenant.
    struct NewTenantErasure {
        /// The id of the request's tenant, as a confirmation.
        #[schemars(with = "TenantId")]
        tenant: String,
        callback_url: Option<CallbackUrl>,
    }
}

/// The limits of a tenant.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "TenantLimits")]
struct LimitsView {
    /// The maximum size of all of the tenant's files, or null if there is no limit.
    storage_bytes: Option<u64>,
}

/// What a tenant stores.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "TenantUsage")]
struct UsageView {
    /// The users who have signed in or whom the backend has created, unless they are deleted.
    users: u64,
    /// The threads that are not deleted.
    threads: u64,
    /// The events of those threads since their creation: messages, edits, deletions, reactions, and changes of the thread or its
    /// participants. Receipts do not count.
    events: u64,
    /// The size of all files, including unfinished uploads. Each file counts as at least 4,096 bytes.
    file_bytes: u64,
}

/// A tenant in the list.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Tenant")]
struct TenantView {
    id: TenantId,
}

/// A page of tenants.
#[derive(Serialize, JsonSchema)]
struct TenantPage {
    tenants: Vec<TenantView>,
    next_cursor: NextCursor,
}

/// Rejects a key that belongs to one tenant.
fn check_all_tenants(who: &Identity) -> Result<(), ApiError> {
    if who.key_owner().is_some_and(|owner| owner.tenant_name().is_none()) {
        return Ok(());
    }
    Err(ApiError::new(E::Forbidden, "This operation requires a backend key for all tenants."))
}

/// `GET /v1/backend/tenants`
async fn list(State(state): State<GatewayState>, Caller(who): Caller, uri: Uri) -> Result<Response, ApiError> {
    check_all_tenants(&who)?;
    let mut params = Params::of(&uri)?;
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let seal = CursorSeal::new(&state.secret()?, &who.user, List::Admin(BodyHash::new("tenants").finish()));
    let position = |bytes: Vec<u8>| TenantId::new(&String::from_utf8_lossy(&bytes)).map_err(|_| invalid_cursor());
    let after = cursor.map(|cursor| seal.open(&cursor).and_then(position)).transpose()?;
    let (found, next) = usage::list(state.actor(&who), after, limit).await?;
    let size = 256 + 80 * found.len();
    let tenants = found.into_iter().map(|id| TenantView { id }).collect();
    let next_cursor = NextCursor(next.map(|tenant| seal.seal(tenant.as_str().as_bytes())));
    json(&state, StatusCode::OK, &TenantPage { tenants, next_cursor }, size)
}

/// `GET /v1/backend/usage`
async fn get_usage(State(state): State<GatewayState>, Caller(who): Caller) -> Result<Response, ApiError> {
    let TenantUsage { users, threads, events, file_bytes } = usage::total(state.actor(&who)).await?;
    json(&state, StatusCode::OK, &UsageView { users, threads, events, file_bytes }, 128)
}

/// `GET /v1/backend/limits`
async fn get_limits(State(state): State<GatewayState>, Caller(who): Caller) -> Result<Response, ApiError> {
    let TenantQuota { storage_bytes } = usage::quota(state.actor(&who)).await?;
    json(&state, StatusCode::OK, &LimitsView { storage_bytes }, 64)
}

/// `PATCH /v1/backend/limits`
async fn update_limits(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    check_all_tenants(&who)?;
    let change: TenantLimitsChange = read_body(&state, request).await?;
    let storage_bytes = match change.storage_bytes {
        Change::Stays => usage::quota(state.actor(&who)).await?.storage_bytes,
        Change::To(to) => {
            let storage_bytes = to.map(|ByteCount(bytes)| bytes);
            usage::set_quota(state.actor(&who), TenantQuota { storage_bytes }).await?;
            storage_bytes
        }
    };
    json_done(&state, StatusCode::OK, &LimitsView { storage_bytes }, 64)
}

/// `POST /v1/backend/erasures`
async fn erase(State(state): State<GatewayState>, Caller(who): Caller, request: Request) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let (NewTenantErasure { tenant, callback_url: url }, key) =
        read_with(&state, request, |object| NewTenantErasure::take(object).zip(object.beside(key))).await?;
    let url = callback_url(&state, &who, url).await?;
    accepted(&state, erasure::begin(state.actor(&who), key.as_ref(), &tenant, url).await?)
}
