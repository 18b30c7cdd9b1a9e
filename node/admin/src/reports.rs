//! Abuse reports of all shards.
//!
//! Owns: `GET /admin/reports`: one page of what all shards keep.
//! Must not know: how reports are kept, who may file one.
//! Invariants: a page is in order of time; shards that did not answer are named, and what they keep is not on this page nor,
//! where it is older, on the following ones.

use super::AdminContext;
use super::answer::{Asked, Problem, cursor, json};
use super::routes::Route;
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Role;
use messenger_base::operator_api::{ReportRow, Reports};
use messenger_erased::Opaque;
use messenger_gateway::routing::get;
use messenger_proto::ids::ReportId;
use messenger_proto::moderation::ReportsQuery;
use messenger_service::moderation::reports;

pub(super) const ROUTES: &[Route] =
    &[Route { path: "/admin/reports", methods: || get(page), role: Role::Full, recorded: true }];

/// `GET /admin/reports`
pub(super) async fn page(State(context): State<Opaque<AdminContext>>, uri: Uri) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let since = asked.time("since").map(ReportId::floor);
    let until = asked.time("until").map(ReportId::floor);
    let limit = asked.page_size();
    let seen: Option<String> = asked.cursor();
    let seen = seen.map(|text| text.parse::<ReportId>());
    asked.finish()?;
    let seen = seen.transpose().map_err(|_| ApiError::field("cursor", "is not a valid cursor for this list"))?;
    // The bound is exclusive, and a time's first report counts.
    let from = since.map_or(ReportId(0), |since| ReportId(since.0.saturating_sub(1)));
    let query = ReportsQuery {
        after: seen.unwrap_or_default().max(from),
        before: until.unwrap_or(ReportId(u128::MAX)),
        limit,
        tenant: None,
    };
    let page = reports::page(&context.router, &query, AdminContext::deadline()).await;
    let last = page.reports.last().map(|kept| kept.id.to_string());
    json(&Reports {
        reports: page.reports.into_iter().map(ReportRow::of).collect(),
        next_cursor: last.filter(|_| page.more).map(|last| cursor(&last)),
        unanswered_shards: page.silent.into_iter().map(|shard| u64::from(shard.0)).collect(),
    })
}
