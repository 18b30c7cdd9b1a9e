//! Routes for the maximum age of messages, and for legal holds.
//!
//! Owns: `/v1/threads/{id}/retention`, `/v1/admin/retention` and `/v1/admin/legal-holds`.
//! Must not know: how or when messages are erased.
//! Invariants: only server admins and backends can see or change a hold, each in their tenant.
//! The audit record of a server admin's change has the new value.

use super::admin::Admin;
use crate::GatewayState;
use crate::parse::body::{JsonBody, read_body};
use crate::parse::count::Count;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::{Caller, Params, ThreadPath};
use crate::parse::read::request;
use crate::parse::values::Bounded;
use crate::routes::operation::{
    CURSOR, DONE, OF_THREAD, Operation, PAGE_SIZE, PROGRAM_READ, Programs, READ, Verb, WRITE, body, success,
};
use crate::routes::respond::{json, no_content};
use crate::routes::threads::group_admin::OF_ADMINS;
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::retention::{HOLD_REASON_MAX, HeldThread, MAX_AGE_MAX_S, MaxAgeSetting};
use messenger_proto::thread_policy::MaxAge;
use messenger_service::moderation::retention::{self, MaxAges};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

const THREAD_PATH: &str = "/v1/threads/{thread_id}/retention";
const CLUSTER_PATH: &str = "/v1/admin/retention";
const ANY_THREAD_PATH: &str = "/v1/admin/retention/threads/{thread_id}";
const HOLD_PATH: &str = "/v1/admin/legal-holds/{thread_id}";
const OF_SERVER_ADMINS: &[E] = &[E::Forbidden, E::NotFound];

const SET: Operation = Operation {
    verb: Verb::Put,
    tag: "admin",
    body: body::<NewRetention>(|| json!({ "max_age_seconds": 31_536_000 })),
    successes: DONE,
    errors: OF_SERVER_ADMINS,
    ..WRITE
};

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: THREAD_PATH,
        handler: |method| on(method, of_thread),
        id: "getThreadRetention",
        tag: "threads",
        summary: "Retrieve a thread's retention",
        successes: &[success::<ThreadRetention>(200, "The maximum ages that apply to the thread.")],
        errors: OF_THREAD,
        ..PROGRAM_READ
    },
    Operation {
        path: THREAD_PATH,
        handler: |method| on(method, set_for_thread),
        programs: Programs::All,
        id: "setThreadRetention",
        tag: "threads",
        summary: "Set a thread's retention",
        about: "Only admins of a group or channel can set its maximum age. Older messages, including existing ones, are \
            erased permanently with their files. A lower maximum age of the cluster takes precedence. A first or shorter \
            age is pending first, for a day by default. To cancel it, set the active age again.",
        errors: OF_ADMINS,
        ..SET
    },
    Operation {
        path: CLUSTER_PATH,
        handler: |method| on(method, of_cluster),
        id: "getClusterRetention",
        tag: "admin",
        summary: "Retrieve the cluster's retention",
        about: "For a backend key in a tenant, returns that tenant's maximum age instead.",
        successes: &[success::<ClusterRetention>(200, "The maximum age of all messages.")],
        errors: &[E::Forbidden],
        ..READ
    },
    Operation {
        path: CLUSTER_PATH,
        handler: |method| on(method, set_for_cluster),
        id: "setClusterRetention",
        summary: "Set the cluster's retention",
        about: "Older messages, including existing ones, are erased permanently with their files in every thread that \
            is not under a legal hold. A first or shorter age is pending first, for a day by default. To cancel \
            it, set the active age again. A backend key must act in a tenant, and sets that tenant's maximum age \
            instead.",
        errors: &[E::Forbidden],
        ..SET
    },
    Operation {
        path: ANY_THREAD_PATH,
        handler: |method| on(method, of_any_thread),
        id: "getAnyThreadRetention",
        tag: "admin",
        summary: "Retrieve the retention of any thread",
        successes: &[success::<ThreadRetention>(200, "The maximum ages that apply to the thread.")],
        errors: OF_SERVER_ADMINS,
        ..READ
    },
    Operation {
        path: ANY_THREAD_PATH,
        handler: |method| on(method, set_for_any_thread),
        id: "setAnyThreadRetention",
        summary: "Set the retention of any thread",
        about: "Sets the same value as `setThreadRetention`, also for a one-to-one thread and without being a \
            participant. The thread's admins cannot change the age until a server admin removes it.",
        ..SET
    },
    Operation {
        path: "/v1/admin/legal-holds",
        handler: |method| on(method, holds),
        id: "listLegalHolds",
        tag: "admin",
        summary: "List legal holds",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<LegalHoldPage>(200, "A page of holds, in no particular order.")],
        errors: &[E::Forbidden, E::InvalidCursor],
        ..READ
    },
    Operation {
        path: HOLD_PATH,
        handler: |method| on(method, place_hold),
        id: "placeLegalHold",
        summary: "Place a legal hold",
        about: "Until the hold is released, the thread is exempt from every maximum age, and messages that are edited, \
            deleted or expire are preserved for admins. Participants are not notified. Placing the hold again replaces \
            its reason.",
        body: body::<NewLegalHold>(|| json!({ "reason": "Case 2031-17" })),
        ..SET
    },
    Operation {
        verb: Verb::Delete,
        path: HOLD_PATH,
        handler: |method| on(method, release_hold),
        id: "releaseLegalHold",
        summary: "Release a legal hold",
        about: "The preserved messages, and messages that exceeded a maximum age during the hold, are then erased.",
        body: None,
        ..SET
    },
];

request! {
    /// A maximum age.
    struct NewRetention {
        /// The age at which messages and their files are erased. Without it, they are kept.
        max_age_seconds: Option<Count<MAX_AGE_MAX_S>>,
    }
}

request! {
    /// A legal hold.
    struct NewLegalHold { reason: Option<Bounded<HOLD_REASON_MAX>> }
}

/// The maximum age of all messages in the cluster or in the tenant, or null.
#[derive(Serialize, JsonSchema)]
struct ClusterRetention {
    max_age_seconds: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "PendingRetention")]
    pending: Option<PendingRetention>,
}

/// A shorter maximum age that has not taken effect yet. To cancel it, set the active age again.
#[derive(Serialize, JsonSchema)]
struct PendingRetention {
    max_age_seconds: u32,
    effective_at: Rfc3339,
}

impl PendingRetention {
    fn of(setting: &MaxAgeSetting) -> Option<Self> {
        let pending = setting.pending.as_ref()?;
        Some(Self { max_age_seconds: pending.seconds, effective_at: Rfc3339(pending.effective_at) })
    }
}

/// The maximum ages that apply to a thread's messages. Each is null if there is none.
#[derive(Serialize, JsonSchema)]
struct ThreadRetention {
    max_age_seconds: Option<u32>,
    cluster_max_age_seconds: Option<u32>,
    /// Present only if the thread's tenant has a maximum age.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u32")]
    tenant_max_age_seconds: Option<u32>,
    /// The lowest of these.
    effective_max_age_seconds: Option<u32>,
    /// True if a server admin set the thread's age, which the thread's admins then cannot change. Otherwise omitted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    locked: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "PendingRetention")]
    pending: Option<PendingRetention>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "PendingRetention")]
    cluster_pending: Option<PendingRetention>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "PendingRetention")]
    tenant_pending: Option<PendingRetention>,
}

impl ThreadRetention {
    fn of(MaxAges { own, tenant, cluster }: &MaxAges) -> Self {
        Self {
            max_age_seconds: own.seconds,
            cluster_max_age_seconds: cluster.seconds,
            tenant_max_age_seconds: tenant.seconds,
            effective_max_age_seconds: own.seconds.into_iter().chain(tenant.seconds).chain(cluster.seconds).min(),
            locked: own.is_locked,
            pending: PendingRetention::of(own),
            cluster_pending: PendingRetention::of(cluster),
            tenant_pending: PendingRetention::of(tenant),
        }
    }
}

/// A thread that is exempt from retention.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LegalHold")]
struct HoldView {
    thread_id: ThreadId,
    title: Option<String>,
    reason: Option<String>,
    placed_by: UserId,
    created_at: Rfc3339,
}

/// A page of legal holds.
#[derive(Serialize, JsonSchema)]
struct LegalHoldPage {
    legal_holds: Vec<HoldView>,
    next_cursor: NextCursor,
}

async fn max_age_of(state: &GatewayState, request: Request) -> Result<MaxAge, ApiError> {
    let NewRetention { max_age_seconds } = read_body(state, request).await?;
    Ok(MaxAge { seconds: max_age_seconds.map(|Count(seconds)| seconds) })
}

fn audit_detail(max_age: MaxAge) -> String {
    max_age.seconds.map_or_else(|| "max_age_seconds=none".into(), |seconds| format!("max_age_seconds={seconds}"))
}

/// `GET /v1/threads/{id}/retention`
async fn of_thread(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
) -> Result<Response, ApiError> {
    let ages = retention::of_thread(state.actor(&who), path.id()?).await?;
    json(&state, StatusCode::OK, &ThreadRetention::of(&ages), 448)
}

/// `GET /v1/admin/retention/threads/{id}`
async fn of_any_thread(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: ThreadPath,
) -> Result<Response, ApiError> {
    let ages = retention::of_any_thread(state.actor(&staff.who), path.id()?).await?;
    json(&state, StatusCode::OK, &ThreadRetention::of(&ages), 448)
}

/// `PUT /v1/threads/{id}/retention`
async fn set_for_thread(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let max_age = max_age_of(&state, request).await?;
    retention::set_for_thread(state.actor(&who), path.id()?, max_age, state.retention_delay_s(), false).await?;
    Ok(no_content())
}

/// `GET /v1/admin/retention`
async fn of_cluster(State(state): State<GatewayState>, Admin(staff): Admin) -> Result<Response, ApiError> {
    let setting = retention::of_tenant_or_cluster(state.actor(&staff.who)).await?;
    let view = ClusterRetention { max_age_seconds: setting.seconds, pending: PendingRetention::of(&setting) };
    json(&state, StatusCode::OK, &view, 128)
}

/// `PUT /v1/admin/retention`
async fn set_for_cluster(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    request: Request,
) -> Result<Response, ApiError> {
    let max_age = max_age_of(&state, request).await?;
    staff.note(audit_detail(max_age));
    retention::set_for_tenant_or_cluster(state.actor(&staff.who), max_age, state.retention_delay_s()).await?;
    Ok(no_content())
}

/// `PUT /v1/admin/retention/threads/{id}`
async fn set_for_any_thread(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let max_age = max_age_of(&state, request).await?;
    staff.note(audit_detail(max_age));
    retention::set_for_thread(state.actor(&staff.who), path.id()?, max_age, state.retention_delay_s(), true).await?;
    Ok(no_content())
}

/// `GET /v1/admin/legal-holds`
async fn holds(State(state): State<GatewayState>, Admin(staff): Admin, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let limit = params.page_size();
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    let seal = CursorSeal::new(&state.secret()?, &staff.who.user, List::LegalHolds);
    let thread = |place: Vec<u8>| <[u8; 16]>::try_from(place).map(ThreadId).map_err(|_| invalid_cursor());
    let after = cursor.map(|cursor| seal.open(&cursor).and_then(thread)).transpose()?;
    let (held, next) = retention::holds(state.actor(&staff.who), after, limit).await?;
    let next_cursor = NextCursor(next.map(|last| seal.seal(&last.0)));
    let size = 128 + 1_024 * held.len();
    let views = held.into_iter().map(|HeldThread { thread, title, hold }| HoldView {
        thread_id: thread,
        title,
        reason: hold.reason,
        placed_by: hold.by,
        created_at: Rfc3339(hold.at),
    });
    json(&state, StatusCode::OK, &LegalHoldPage { legal_holds: views.collect(), next_cursor }, size)
}

/// `PUT /v1/admin/legal-holds/{id}`
async fn place_hold(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: ThreadPath,
    JsonBody(NewLegalHold { reason }): JsonBody<NewLegalHold>,
) -> Result<Response, ApiError> {
    retention::set_hold(state.actor(&staff.who), path.id()?, true, reason.map(|Bounded(reason)| reason)).await?;
    Ok(no_content())
}

/// `DELETE /v1/admin/legal-holds/{id}`
async fn release_hold(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    path: ThreadPath,
) -> Result<Response, ApiError> {
    retention::set_hold(state.actor(&staff.who), path.id()?, false, None).await?;
    Ok(no_content())
}
