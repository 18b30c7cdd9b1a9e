//! Replica moves and leadership transfers, as operators see and change them.
//!
//! Owns: showing what is to move; pausing; cancelling a move, and having cancelled ones planned again; handing a shard's
//! leadership to another of its replicas.
//! Must not know: by which rules moves are planned, or how a group carries one out.
//! Invariants: a change is made to the record as it was read, or computed anew from what it is then; what is shown is what the
//! planner would do, computed by its own rule.

mod replicas;

use super::AdminContext;
use super::answer::{Asked, Problem, json};
use super::auth::Named;
use super::routes::Route;
use super::users::param;
use axum::extract::{RawPathParams, State};
use axum::http::Uri;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Role;
use messenger_base::operator_api::{MoveState, MovesChanged, MovesPlan, PlannedMove, ShardChanged};
use messenger_base::rpc::observed::observed;
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::{ChangeMoves, ClusterState, MetaCommand, NodeState, ShardPlacement};
use messenger_proto::rpc::{NodeCall, NodeStatus, StatusQuery};
use messenger_raft::blocking;
use messenger_router::placement::plan::{self, Observed};
use messenger_router::placement::prefer;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::time::Instant;

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/moves", methods: || get(planned), role: Role::Watch, recorded: true },
    Route { path: "/admin/moves/pause", methods: || post(pause), role: Role::Full, recorded: true },
    Route { path: "/admin/moves/resume", methods: || post(resume), role: Role::Full, recorded: true },
    Route { path: "/admin/moves/rebalance", methods: || post(rebalance), role: Role::Full, recorded: true },
    Route { path: "/admin/replicas", methods: || post(replicas::set), role: Role::Full, recorded: true },
    Route { path: "/admin/shards/{shard_id}/cancel", methods: || post(cancel), role: Role::Full, recorded: true },
    Route { path: "/admin/shards/{shard_id}/transfer", methods: || post(transfer), role: Role::Full, recorded: true },
];

fn ids<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> Vec<u64> {
    nodes.into_iter().map(|node| node.0).collect()
}

fn conflict(why: String) -> Problem {
    ApiError::new(ErrorCode::Conflict, why).into()
}

pub(super) fn shard_of(params: &RawPathParams) -> Result<ShardId, Problem> {
    let id: Option<u32> = param(params, "shard_id")?;
    id.map(ShardId).ok_or_else(|| ApiError::internal("the route has no shard id").into())
}

async fn observe(context: &AdminContext) -> BTreeMap<ShardId, Observed> {
    let (answers, _) = context.ask_all::<NodeStatus>(|_| NodeCall::Status(StatusQuery {})).await;
    observed(answers.into_iter().map(|(_, status)| status))
}

/// The moves from where groups are to where they should be in the end.
fn moves(record: &ClusterState, target: &plan::Plan, seen: &BTreeMap<ShardId, Observed>) -> Vec<PlannedMove> {
    let of = |(placed, wanted): (&ShardPlacement, &ShardPlacement)| {
        let group = seen.get(&placed.shard);
        let meant: BTreeSet<NodeId> = placed.replicas.iter().copied().collect();
        let from = group.map_or_else(|| meant.clone(), |group| group.voters.clone());
        let (state, to) = if plan::in_flight(record, placed, group) {
            (MoveState::UnderWay, meant)
        } else {
            let state = if plan::is_held(record, placed) { MoveState::Cancelled } else { MoveState::Waiting };
            (state, wanted.replicas.iter().copied().collect())
        };
        (from != to || state == MoveState::UnderWay).then(|| PlannedMove {
            shard: placed.shard.0,
            from: ids(&from),
            to: ids(&to),
            state,
        })
    };
    record.shards.iter().zip(&target.shards).filter_map(of).collect()
}

async fn view(context: &AdminContext, record: ClusterState) -> Result<Response, Problem> {
    let seen = observe(context).await;
    let paused = record.moves_paused;
    // A placement of thousands of shards takes its time.
    let planned = blocking::run(move || match plan::target(&record) {
        Ok(Some(target)) => moves(&record, &target, &seen),
        Ok(None) | Err(_) => Vec::new(),
    });
    let moves = planned.await.map_err(|error| ApiError::internal(error.to_string()))?;
    json(&MovesPlan { paused, moves })
}

/// `GET /admin/moves`
pub(super) async fn planned(State(context): State<Opaque<AdminContext>>) -> Result<Response, Problem> {
    let record = context.meta.record(AdminContext::deadline()).await?;
    view(&context, record).await
}

/// Puts shards in the place of a record's. `false` when it has changed since, as it does all the time while shards move: then it is to
/// be read again.
async fn replace(
    context: &AdminContext,
    record: &ClusterState,
    shards: Vec<ShardPlacement>,
    until: Instant,
) -> Result<bool, Problem> {
    if shards == record.shards {
        return Ok(true);
    }
    match context.meta.decide(record.placement_change(shards, 0), until).await {
        Err(refusal) if refusal.code == ErrorCode::Conflict && Instant::now() < until => Ok(false),
        decided => Ok(decided.map(|()| true)?),
    }
}

/// `POST /admin/moves/rebalance`
pub(super) async fn rebalance(State(context): State<Opaque<AdminContext>>, _: Named) -> Result<Response, Problem> {
    let until = AdminContext::deadline();
    loop {
        let record = context.meta.record(until).await?;
        let freed = record.shards.iter().map(|placed| ShardPlacement { held: false, ..placed.clone() });
        let shards: Vec<ShardPlacement> = freed.collect();
        if replace(&context, &record, shards.clone(), until).await? {
            return view(&context, ClusterState { shards, ..record }).await;
        }
    }
}

/// `POST /admin/shards/{shard_id}/cancel`
pub(super) async fn cancel(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let shard = shard_of(&params)?;
    let until = AdminContext::deadline();
    loop {
        // Asked first: a node that hangs takes its time, in which the record may change.
        let seen = observe(&context).await;
        let record = context.meta.record(until).await?;
        let stays = stay(&record, shard, seen.get(&shard)).map_err(conflict)?;
        let mut shards = record.shards.clone();
        shards.iter_mut().filter(|placed| placed.shard == shard).for_each(|placed| *placed = stays.clone());
        if replace(&context, &record, shards, until).await? {
            return json(&ShardChanged { shard: shard.0, replicas: ids(&stays.replicas) });
        }
    }
}

/// A shard that stays where its group is.
fn stay(record: &ClusterState, shard: ShardId, seen: Option<&Observed>) -> Result<ShardPlacement, String> {
    let placed = record.shards.iter().find(|placed| placed.shard == shard);
    let placed = placed.ok_or_else(|| format!("there is no shard {shard}"))?;
    let Some(group) = seen else {
        return Err(format!("shard {shard} has no reachable leader, so its current placement is unknown; try again"));
    };
    if group.joint {
        return Err(format!("the move of shard {shard} is almost complete and can no longer be cancelled"));
    }
    let goes = |id: &&NodeId| record.node(**id).is_none_or(|node| node.state != NodeState::Active);
    if let Some(node) = group.voters.iter().find(goes) {
        return Err(format!(
            "shard {shard} is moving off node {node}, which is draining or absent; undrain that node first"
        ));
    }
    Ok(ShardPlacement { replicas: plan::where_it_is(placed, group), held: true, ..placed.clone() })
}

/// `POST /admin/shards/{shard_id}/transfer`
pub(super) async fn transfer(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    uri: Uri,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let shard = shard_of(&params)?;
    let mut asked = Asked::of(&uri)?;
    let to: Option<u64> = asked.id("to");
    asked.finish()?;
    let to = to.ok_or_else(|| ApiError::field("to", "must be the id of the new leader node"))?;
    let until = AdminContext::deadline();
    loop {
        let record = Arc::new(context.meta.record(until).await?);
        check_leader_zones(&record, &context.host.leader_zones(), shard, NodeId(to)).map_err(conflict)?;
        let from = Arc::clone(&record);
        let wished = blocking::run(move || prefer::prefer(&from, shard, NodeId(to)));
        let wished = wished.await.map_err(|error| ApiError::internal(error.to_string()))?;
        let shards = wished.map_err(|error| conflict(error.to_string()))?;
        let replicas = shards.iter().find(|placed| placed.shard == shard).map(|placed| ids(&placed.replicas));
        if replace(&context, &record, shards, until).await? {
            return json(&ShardChanged { shard: shard.0, replicas: replicas.unwrap_or_default() });
        }
    }
}

/// Rejects a leader outside the leader zones if the shard has a replica inside them, which would stay its leader.
fn check_leader_zones(record: &ClusterState, zones: &[String], shard: ShardId, to: NodeId) -> Result<(), String> {
    let is_inside = |id: &NodeId| record.node(*id).is_some_and(|node| zones.contains(&node.zone));
    let placed = record.shards.iter().find(|placed| placed.shard == shard);
    if placed.is_some_and(|placed| placed.replicas.iter().any(is_inside)) && !is_inside(&to) {
        return Err(format!("node {to} is not in cluster.leader_zones ({})", zones.join(", ")));
    }
    Ok(())
}

/// `POST /admin/moves/pause`
pub(super) async fn pause(State(context): State<Opaque<AdminContext>>, _: Named) -> Result<Response, Problem> {
    switch(&context, true).await
}

/// `POST /admin/moves/resume`
pub(super) async fn resume(State(context): State<Opaque<AdminContext>>, _: Named) -> Result<Response, Problem> {
    switch(&context, false).await
}

async fn switch(context: &AdminContext, paused: bool) -> Result<Response, Problem> {
    context.meta.decide(MetaCommand::Moves(ChangeMoves { paused }), AdminContext::deadline()).await?;
    json(&MovesChanged { paused })
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_fixtures::cluster_state;
    use messenger_proto::meta::NodeInfo;

    fn seen(voters: &[u64], joint: bool) -> Observed {
        Observed { voters: voters.iter().copied().map(NodeId).collect(), learners: BTreeSet::new(), joint }
    }

    /// Two shards, the first of which is on its way from node 1 to node 2.
    fn moving() -> ClusterState {
        let mut record = cluster_state();
        let model = record.nodes[0].clone();
        record.nodes.push(NodeInfo { id: NodeId(2), ..model });
        record.shards.truncate(2);
        record.shards[0].replicas = vec![NodeId(2)];
        record
    }

    #[test]
    fn a_move_is_cancelled_while_that_can_be() {
        let record = moving();
        let stays = stay(&record, ShardId(0), Some(&seen(&[1], false))).unwrap();
        assert_eq!((stays.replicas, stays.held), (vec![NodeId(1)], true));
        let why = |record: &ClusterState, shard, group: Option<Observed>| {
            stay(record, ShardId(shard), group.as_ref()).unwrap_err()
        };
        assert!(why(&record, 7, None).contains("no shard 7"));
        assert!(why(&record, 0, None).contains("no reachable leader"));
        assert!(why(&record, 0, Some(seen(&[1], true))).contains("almost complete"));
        let mut drains = record;
        drains.nodes[0].state = NodeState::Draining;
        assert!(why(&drains, 0, Some(seen(&[1], false))).contains("undrain"));
    }

    #[test]
    fn what_is_to_move_is_told_with_how_far_it_is() {
        let mut record = moving();
        let target = plan::Plan { shards: record.shards.clone(), replication: 1 };
        let groups = |first| BTreeMap::from([(ShardId(0), first), (ShardId(1), seen(&[1], false))]);
        let under_way = moves(&record, &target, &groups(seen(&[1], false)));
        assert_eq!(under_way, [PlannedMove { shard: 0, from: vec![1], to: vec![2], state: MoveState::UnderWay }]);
        assert_eq!(moves(&record, &target, &groups(seen(&[2], false))), []);
        record.shards[0].replicas = vec![NodeId(1)];
        let state = |record: &ClusterState| moves(record, &target, &groups(seen(&[1], false)))[0].state;
        assert_eq!(state(&record), MoveState::Waiting);
        record.shards[0].held = true;
        assert_eq!(state(&record), MoveState::Cancelled);
    }
}
