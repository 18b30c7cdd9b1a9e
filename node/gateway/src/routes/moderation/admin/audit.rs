//! Route for searching the audit log.
//!
//! Owns: `GET /v1/admin/audit`: its filters, the routes in each category, its cursor and its JSON.
//! Must not know: how records are stored or merged.
//! Invariants: only server admins are admitted, and they see no record of a tenant's user. A cursor is valid only with the filters of its first page.

use super::{ADMIN_READ, Admin};
use crate::GatewayState;
use crate::parse::cursor::{CursorSeal, List, NextCursor, invalid_cursor};
use crate::parse::extract::Params;
use crate::routes::moderation::preserved::uncached;
use crate::routes::operation::{CURSOR, Operation, PAGE_SIZE, parameter, success};
use crate::routes::respond::json;
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::{self, Rfc3339};
use messenger_proto::audit::AuditQuery;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{MessageId, Millis, NodeId, ThreadId, UserId};
use messenger_proto::wire::Wire;
use messenger_service::moderation::audit::{Position, cluster};
use schemars::JsonSchema;
use serde::de::{DeserializeOwned, IntoDeserializer, value};
use serde::{Deserialize, Serialize};

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    path: "/v1/admin/audit",
    handler: |method| on(method, list),
    id: "listAuditRecords",
    summary: "Search the audit log",
    about: "Returns the records of all nodes, newest first. A request examines a bounded part of each log, so a page can \
        be short or empty without being the last.",
    query: &[
        parameter::<Category>("category", "Return only this kind of request."),
        parameter::<Outcome>("outcome", "Return only requests with this outcome."),
        parameter::<UserId>("user_id", "Return only requests that this user made, or that concern this user."),
        parameter::<ThreadId>("thread_id", "Return only requests that concern this thread."),
        parameter::<MessageId>("message_id", "Return only requests that concern this message."),
        parameter::<Rfc3339>("since", "Return only records from this time on."),
        parameter::<Rfc3339>("until", "Return only records before this time."),
        PAGE_SIZE,
        CURSOR,
    ],
    successes: &[success::<Page>(200, "A page of records.")],
    errors: &[E::Forbidden, E::InvalidCursor],
    ..ADMIN_READ
}];

/// A kind of request: `administration` for changes by admins, moderators and operators, `access` for their reads, `deletions` of
/// messages, and `sign_ins` with sign-outs and changes of credentials.
#[derive(Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "AuditCategory")]
enum Category {
    Administration,
    Access,
    Deletions,
    SignIns,
}

impl Category {
    /// See [`AuditQuery::actions`].
    fn actions(self) -> Vec<String> {
        const WRITES: &[&str] = &["POST", "PUT", "PATCH", "DELETE"];
        let (methods, routes): (&[&str], &[&str]) = match self {
            Self::Administration => (
                WRITES,
                &[
                    "/v1/admin/*",
                    "/v1/moderation/*",
                    "/admin/*",
                    "/v1/webhooks*",
                    "/v1/imports*",
                    "/v1/channels/{thread_id}",
                ],
            ),
            Self::Access => (&["GET"], &["/v1/admin/*", "/v1/moderation/*", "/admin/*"]),
            Self::Deletions => (
                &["DELETE", "POST"],
                &[
                    "/v1/messages/{message_id}",
                    "/v1/moderation/messages/{message_id}",
                    "/v1/graphql#deleteMessage",
                    "* method=chat.delete",
                ],
            ),
            Self::SignIns => (
                WRITES,
                &[
                    "/v1/auth/register",
                    "/v1/auth/log*",
                    "/v1/auth/two-factor*",
                    "/v1/auth/pass*",
                    "/v1/auth/email*",
                    "/v1/auth/oauth/*",
                    "/v1/auth/saml/*",
                ],
            ),
        };
        methods.iter().flat_map(|method| routes.iter().map(move |route| format!("{method} {route}"))).collect()
    }
}

/// `rejected` if the request certainly had no effect, and otherwise `accepted`.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "AuditOutcome")]
enum Outcome {
    Accepted,
    Rejected,
}

/// One request, or a count of requests that have no record. Fields that do not apply are null.
#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AuditRecord")]
struct RecordView {
    at: Rfc3339,
    /// The node that handled the request.
    node: u64,
    /// `request`, `frame` or `operator`. For a count: `lost`, or `refused` for rejected requests beyond the rate that is recorded.
    kind: String,
    /// The number of requests without a record.
    count: Option<u64>,
    /// The user who made the request.
    #[serde(alias = "user")]
    user_id: Option<String>,
    #[serde(alias = "device")]
    device_id: Option<String>,
    /// The owner of the API key that acted for the user.
    acted_by: Option<String>,
    /// The name of the operator who made the request.
    operator: Option<String>,
    /// The client's IP address.
    address: Option<String>,
    /// The HTTP method, or the type of the frame.
    method: Option<String>,
    /// The path as the API reference writes it, without ids.
    route: Option<String>,
    /// Null if the client disconnected first. The request may still have been executed.
    status: Option<u16>,
    /// The error code.
    code: Option<String>,
    trace_id: Option<String>,
    thread_id: Option<String>,
    message_id: Option<String>,
    /// The user whom the request concerns. For a deletion, the message's sender.
    #[serde(alias = "target_user")]
    target_user_id: Option<String>,
    #[serde(alias = "target_device")]
    target_device_id: Option<String>,
    report_id: Option<String>,
    webhook_id: Option<String>,
    /// What changed, such as `role=moderator`.
    detail: Option<String>,
}

impl RecordView {
    /// Converts the record's user ids to local ones, or returns `None` if one belongs to a tenant.
    fn outside_tenants(mut self) -> Option<Self> {
        for id in [&mut self.user_id, &mut self.acted_by, &mut self.target_user_id].into_iter().flatten() {
            let user = UserId::from_internal(id).ok().filter(|user| user.is_in(None))?;
            user.local().clone_into(id);
        }
        Some(self)
    }
}

/// A page of audit records.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AuditRecordPage")]
struct Page {
    records: Vec<RecordView>,
    /// The nodes that did not respond, and whose records are missing from this page.
    unavailable_nodes: Vec<u64>,
    /// False if no responding node keeps an audit log.
    enabled: bool,
    next_cursor: NextCursor,
}

/// Where a page starts.
#[derive(Serialize, Deserialize)]
struct PagePosition {
    /// The end of the period. It is fixed by the first page, because each request adds a record.
    until: u64,
    /// Each node's id and the positions in its two logs. They count down from `u64::MAX`, and are negated to keep the cursor short.
    nodes: Vec<(u64, [u64; 2])>,
}

impl PagePosition {
    fn encode(until: u64, seen: Position) -> Vec<u8> {
        let nodes = seen.into_iter().map(|(node, at)| (node.0, at.map(u64::wrapping_neg))).collect();
        serde_json::to_vec(&Self { until, nodes }).unwrap_or_default()
    }

    fn seen(&self) -> Position {
        self.nodes.iter().map(|(node, at)| (NodeId(*node), at.map(u64::wrapping_neg))).collect()
    }
}

fn choice<T: DeserializeOwned>(text: &str) -> Option<T> {
    T::deserialize(IntoDeserializer::<value::Error>::into_deserializer(text)).ok()
}

fn filters(params: &mut Params) -> AuditQuery {
    let time = |text: &str| time::parse(text).ok_or_else(|| "must be an RFC 3339 time".into());
    let category = params.take("category", |text| {
        choice::<Category>(text).ok_or_else(|| "must be one of administration, access, deletions, sign_ins".into())
    });
    let outcome = params
        .take("outcome", |text| choice::<Outcome>(text).ok_or_else(|| "must be one of accepted, rejected".into()));
    AuditQuery {
        since: params.take("since", time).unwrap_or_default(),
        until: params.take("until", time).unwrap_or(Millis(u64::MAX)),
        user: params.take("user_id", |text| text.parse().map_err(|_| "must be a user id".into())),
        thread: params.take("thread_id", |text| text.parse().map_err(|_| "must be a thread id".into())),
        message: params.take("message_id", |text| text.parse().map_err(|_| "must be a message id".into())),
        newest_first: true,
        actions: category.map(Category::actions).unwrap_or_default(),
        refused: outcome.map(|outcome| outcome == Outcome::Rejected),
        ..AuditQuery::default()
    }
}

/// `GET /v1/admin/audit`
async fn list(State(state): State<GatewayState>, Admin(staff): Admin, uri: Uri) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let (query, limit) = (filters(&mut params), params.page_size());
    let cursor = params.take("cursor", |text| Ok(text.to_owned()));
    params.finish()?;
    state.router().require(Feature::AuditSearch)?;
    let list = List::Admin(xxhash_rust::xxh3::xxh3_64(&[&b"audit"[..], &query.to_wire()].concat()));
    let seal = CursorSeal::new(&state.secret()?, &staff.who.user, list);
    let from: PagePosition = if let Some(cursor) = cursor {
        serde_json::from_slice(&seal.open(&cursor)?).map_err(|_| invalid_cursor())?
    } else {
        let until = query.until.0.min(state.now().0.saturating_add(cluster::CLOCKS_DIFFER_MS));
        PagePosition { until, nodes: Vec::new() }
    };
    let (transport, nodes) = state.peers()?;
    let omits_tenants = state.router().has(Feature::Tenants);
    let query = AuditQuery { until: Millis(from.until), limit, omits_tenants, ..query };
    let found = cluster::page(transport, &nodes, &query, from.seen()).await;
    let records = found.records.iter().filter_map(|json| serde_json::from_str::<RecordView>(json).ok());
    let page = Page {
        records: records.filter(|record| record.kind != "segment").filter_map(RecordView::outside_tenants).collect(),
        unavailable_nodes: found.unanswered.into_iter().map(|node| node.0).collect(),
        enabled: !found.ends.is_empty(),
        next_cursor: NextCursor(found.next.map(|seen| seal.seal(&PagePosition::encode(from.until, seen)))),
    };
    json(&state, StatusCode::OK, &page, 256 + 768 * page.records.len()).map(uncached)
}
