//! Shard splits, as operators see and control them.
//!
//! Owns: listing splits, beginning and cancelling one, and switching automatic splitting.
//! Must not know: the steps of a split, which the meta group's leader executes.
//! Invariants: a split is removed from the record only after the parent's log has aborted it.

use super::AdminContext;
use super::answer::{Asked, Problem, json};
use super::auth::Named;
use super::moves::shard_of;
use super::routes::Route;
use axum::extract::{RawPathParams, State};
use axum::http::Uri;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Role;
use messenger_base::operator_api::{AutoSplitChanged, SplitRow, SplitState, Splits, SplitsRow};
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::NodeId;
use messenger_proto::meta::{BeginSplit, ChangeAutoSplit, ClusterState, MetaCommand};
use messenger_proto::rpc::{NodeCall, NodeStatus, StatusQuery};
use messenger_proto::split::Split;
use messenger_router::placement::splits::{middle, preparation};
use messenger_service::cluster::splits::Parent;
use std::collections::BTreeMap;

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/splits", methods: || get(list), role: Role::Watch, recorded: true },
    Route { path: "/admin/splits/auto/on", methods: || post(switch_on), role: Role::Full, recorded: true },
    Route { path: "/admin/splits/auto/off", methods: || post(switch_off), role: Role::Full, recorded: true },
    Route { path: "/admin/shards/{shard_id}/split", methods: || post(begin), role: Role::Full, recorded: true },
    Route { path: "/admin/shards/{shard_id}/split/cancel", methods: || post(cancel), role: Role::Full, recorded: true },
];

fn conflict(why: String) -> Problem {
    ApiError::new(ErrorCode::Conflict, why).into()
}

/// The first and last slot of each shard.
pub(super) fn slots(record: &ClusterState) -> Vec<[u16; 2]> {
    let Some(table) = record.slot_table() else { return Vec::new() };
    table.shards().map(|shard| table.slots_of(shard)).map(|slots| [slots.start, slots.end.saturating_sub(1)]).collect()
}

/// The splits in progress, as the nodes report them.
pub(super) fn summary(record: &ClusterState, statuses: &BTreeMap<NodeId, NodeStatus>) -> SplitsRow {
    let mut rows = record.splits_in_progress().map(|split| in_progress(split, statuses));
    SplitsRow { auto_split: record.auto_split, current: rows.next(), concurrent: rows.collect() }
}

fn in_progress(split: Split, statuses: &BTreeMap<NodeId, NodeStatus>) -> SplitRow {
    if statuses.values().flat_map(|status| &status.replicas).any(|replica| replica.shard == Some(split.child)) {
        return SplitRow::new(split, SplitState::Finishing);
    }
    let prepared = preparation(split, statuses);
    let waits_for = prepared.waits_for.iter().map(|node| node.0).collect();
    SplitRow { percent: prepared.percent, waits_for, ..SplitRow::new(split, SplitState::Preparing) }
}

/// `GET /admin/splits`
async fn list(State(context): State<Opaque<AdminContext>>) -> Result<Response, Problem> {
    let record = context.meta.record(AdminContext::deadline()).await?;
    let mut statuses = BTreeMap::new();
    if record.splitting.is_some() {
        statuses.extend(context.ask_all::<NodeStatus>(|_| NodeCall::Status(StatusQuery {})).await.0);
    }
    let SplitsRow { auto_split, current, concurrent } = summary(&record, &statuses);
    let completed = record.splits.iter().map(|split| SplitRow::new(*split, SplitState::Done)).collect();
    json(&Splits { auto_split, current, concurrent, completed, slots: slots(&record) })
}

/// `POST /admin/shards/{shard_id}/split`
async fn begin(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    uri: Uri,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let parent = shard_of(&params)?;
    let mut asked = Asked::of(&uri)?;
    let at: Option<u32> = asked.take("at", "must be a single slot number", |text| text.parse().ok());
    let is_concurrent = asked.take("concurrent", "must be true or false", |text| text.parse().ok()) == Some(true);
    asked.finish()?;
    let deadline = AdminContext::deadline();
    let record = context.meta.record(deadline).await?;
    let at = at.or(record.splits_in_progress().find(|split| split.parent == parent).map(|split| split.at));
    // The meta group explains why a shard has no middle.
    let at = at.or_else(|| middle(&record.slot_table()?.slots_of(parent))).unwrap_or(0);
    // A client that did not request a concurrent split follows only the oldest one, and would report this one as cancelled.
    if let Some(oldest) = record.splitting.filter(|oldest| !is_concurrent && oldest.parent != parent)
        && !record.splits.iter().any(|split| split.parent == parent && split.at == at)
        && (record.split_blocking(parent).is_none() || record.split_at(parent, at).is_some())
        && (parent.0 as usize) < record.shards.len()
    {
        let advice = "wait for that split to finish, or use --concurrent (concurrent=true in the API)";
        return Err(conflict(format!("shard {} is splitting; {advice}", oldest.parent)));
    }
    context.meta.decide(MetaCommand::BeginSplit(BeginSplit { parent, at, automatic: false }), deadline).await?;
    let record = context.meta.record(deadline).await?;
    let split = record.split_at(parent, at);
    let split = split.ok_or_else(|| conflict(format!("the split of shard {parent} was cancelled")))?;
    json(&SplitRow::new(split, if record.splits.contains(&split) { SplitState::Done } else { SplitState::Preparing }))
}

/// `POST /admin/shards/{shard_id}/split/cancel`
async fn cancel(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let shard = shard_of(&params)?;
    let deadline = AdminContext::deadline();
    let record = context.meta.record(deadline).await?;
    let parent = Parent::all(&context.router, &record).into_iter().find(|parent| parent.split.parent == shard);
    let parent = parent.ok_or_else(|| conflict(format!("shard {shard} is not splitting")))?;
    match parent.abort(deadline).await {
        Err(refusal) if refusal.code == ErrorCode::Conflict => {
            return Err(conflict(format!("shard {shard} is already divided, so the split can no longer be cancelled")));
        }
        aborted => aborted?,
    }
    // If this fails, the meta group's leader finds the split aborted and removes it.
    match parent.clear(&context.meta, deadline).await {
        // A conflict means that another split has just begun.
        Err(refusal) if refusal.code != ErrorCode::Conflict => Err(refusal.into()),
        _ => json(&SplitRow::new(parent.split, SplitState::Cancelled)),
    }
}

/// `POST /admin/splits/auto/on`
async fn switch_on(State(context): State<Opaque<AdminContext>>, _: Named) -> Result<Response, Problem> {
    switch(&context, true).await
}

/// `POST /admin/splits/auto/off`
async fn switch_off(State(context): State<Opaque<AdminContext>>, _: Named) -> Result<Response, Problem> {
    switch(&context, false).await
}

async fn switch(context: &AdminContext, enabled: bool) -> Result<Response, Problem> {
    let deadline = AdminContext::deadline();
    context.meta.decide(MetaCommand::AutoSplit(ChangeAutoSplit { enabled }), deadline).await?;
    json(&AutoSplitChanged { auto_split: enabled })
}
