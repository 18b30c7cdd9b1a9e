//! Audit log of all nodes, as operators query it.
//!
//! Owns: `GET /admin/audit`: its filters, and one page of what all nodes answer; and this node's records for a backup.
//! Must not know: how records are kept, what is in one.
//! Invariants: a node that does not answer is named, and what it has comes on a later page if it answers then: the cursor
//! holds how far each node was seen. A cursor belongs to the filters it was made with.

use super::AdminContext;
use super::answer::{Asked, Problem, cursor, json};
use super::people::meant;
use super::routes::Route;
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Role;
use messenger_base::operator_api::AuditRecords;
use messenger_erased::Opaque;
use messenger_gateway::routing::get;
use messenger_proto::audit::AuditQuery;
use messenger_proto::ids::{Millis, NodeId, UserId};
use messenger_proto::wire::Wire;
use messenger_raft::blocking;
use messenger_service::moderation::audit::segment::Stream;
use messenger_service::moderation::audit::{Position, cluster};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_64;

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/audit", methods: || get(page), role: Role::Full, recorded: true },
    Route { path: "/admin/audit/batch", methods: || get(batch), role: Role::Full, recorded: true },
];

/// The maximum size of the records in a batch.
const BATCH_BYTES: usize = 1 << 20;

/// What is taken of an address at most: any fits.
const ADDRESS_MAX: usize = 64;
/// What is taken of a user's id or name at most, likewise.
const USER_MAX: usize = 256;

/// Where a page begins: which filters it is of, and how far each node was seen.
#[derive(Serialize, Deserialize)]
struct Place {
    of: u64,
    /// Records from this time on are not listed: each page of a list leaves a record itself.
    until: u64,
    seen: BTreeMap<u64, [u64; 2]>,
}

fn short(max: usize) -> impl FnOnce(&str) -> Option<String> {
    move |text: &str| (text.len() <= max).then(|| text.to_owned())
}

/// Whose records are wanted. An id is enough where nobody can say whose name it is: the log is there to be read then, too.
async fn whose(context: &AdminContext, text: &str) -> Result<UserId, Problem> {
    match (meant(context, text).await, UserId::from_internal(text).ok()) {
        (Ok(Some(user)), _) | (_, Some(user)) => Ok(user),
        (Err(problem), None) => Err(problem),
        (Ok(None), None) => {
            Err(ApiError::field("user", "must be a user id, or the username or email address of an account").into())
        }
    }
}

/// All filters but the user.
fn query(asked: &mut Asked) -> AuditQuery {
    AuditQuery {
        since: asked.time("since").unwrap_or_default(),
        until: asked.time("until").unwrap_or(Millis(u64::MAX)),
        device: asked.id("device"),
        thread: asked.id("thread_id"),
        message: asked.id("message_id"),
        address: asked.take("address", "must be a single address", short(ADDRESS_MAX)),
        status: asked.take("status", "must be a single status", |text| text.parse().ok()),
        trace: asked.take("trace_id", "must be a single trace id", short(32)),
        ..AuditQuery::default()
    }
}

/// `GET /admin/audit/batch`: the records of this node's `log` that follow the time `after` and the number `n`.
async fn batch(State(context): State<Opaque<AdminContext>>, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let stream =
        asked.take("log", "must be writes or refused", |text| Stream::ALL.into_iter().find(|log| log.name() == text));
    let time = asked.time("after").unwrap_or_default();
    let n = asked.take("n", "must be a single record number", |text| text.parse::<u64>().ok()).unwrap_or(0);
    asked.finish()?;
    let audit = context.audit.clone();
    let read = blocking::run(move || audit.batch(stream.unwrap_or(Stream::Writes), (time, n), BATCH_BYTES)).await;
    let read = read.unwrap_or_else(|error| Err(std::io::Error::other(error)));
    json(&read.map_err(|error| ApiError::internal(format!("cannot read the audit log: {error}")))?)
}

/// `GET /admin/audit`
pub(super) async fn page(State(context): State<Opaque<AdminContext>>, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let mut query = query(&mut asked);
    let user = asked.take("user", "must be a single user", short(USER_MAX));
    let limit = asked.page_size();
    let place: Option<Place> = asked.cursor();
    asked.finish()?;
    if let Some(user) = user {
        query.user = Some(whose(&context, &user).await?);
    }
    let of = xxh3_64(&query.to_wire());
    if place.as_ref().is_some_and(|place| place.of != of) {
        return Err(ApiError::field("cursor", "was issued for different filters").into());
    }
    let begun = context.now().0.saturating_add(cluster::CLOCKS_DIFFER_MS);
    let until = place.as_ref().map_or(begun, |place| place.until).min(query.until.0);
    let query = AuditQuery { until: Millis(until), limit, ..query };
    let seen: Position = place.into_iter().flat_map(|place| place.seen).map(|(node, at)| (NodeId(node), at)).collect();
    let record = context.record.borrow().clone();
    let page = cluster::page(&context.transport, &record, &query, seen).await;
    let place = |seen: Position| Place { of, until, seen: seen.into_iter().map(|(node, at)| (node.0, at)).collect() };
    json(&AuditRecords {
        records: page.records.into_iter().filter_map(|json| RawValue::from_string(json).ok()).collect(),
        next_cursor: page.next.map(|seen| cursor(&place(seen))),
        unanswered: page.unanswered.into_iter().map(|node| node.0).collect(),
        ends: page.ends,
    })
}
