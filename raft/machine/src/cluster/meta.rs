//! State machine of the meta group: the cluster record.
//!
//! Owns: what may change the record, and its epoch.
//! Must not know: how a placement is computed or carried out.
//! Invariants: the record is made once; its epoch grows by one with every change; a command that finds its change
//! already made succeeds, so that a retry whose first answer was lost is no error.

mod acme;
pub(crate) mod layout;
mod nodes;
mod replicas;
mod restore;
mod signing;
mod splits;
mod standby;
mod timeline;
mod version;

use crate::engine::apply::Applied;
use crate::engine::step::{Step, Stop, refuse, run_one};
use crate::engine::tables::{Overlay, TableError, Tables};
use messenger_proto::asset::FILES_MARK;
use messenger_proto::command::{CommandBatch, Done, Op, Reply, ReplyBody};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{LogIndex, ShardId};
use messenger_proto::meta::{
    CheckIn, ClusterState, MetaCommand, NodeInfo, NodeState, PlaceShards, ReplacePlacement, ShardPlacement,
};
use messenger_proto::query::{Answer, Query, QueryResult};

/// Bytes of the cluster's secret.
const SECRET_BYTES: usize = 32;

/// Applies the log entry at `index`; there are no events.
///
/// # Errors
/// [`TableError`] when storage fails or the record is corrupt.
pub fn apply(tables: &mut Overlay<'_>, index: LogIndex, batch: &CommandBatch) -> Result<Applied, TableError> {
    let mut applied = Applied::default();
    for command in &batch.commands {
        let result = run_one(tables, batch, &mut applied, |step| match &command.op {
            Op::Meta(MetaCommand::Bootstrap(state)) => bootstrap(step, state),
            Op::Meta(MetaCommand::CheckIn(check_in)) => self::check_in(step, check_in),
            Op::Meta(MetaCommand::Replace(replace)) => self::replace(step, replace),
            Op::Meta(MetaCommand::Place(place)) => self::place(step, place),
            Op::Meta(MetaCommand::Join(join)) => nodes::join(step, join),
            Op::Meta(MetaCommand::Relocate(relocate)) => nodes::relocate(step, relocate),
            Op::Meta(MetaCommand::Change(change)) => nodes::change(step, change),
            Op::Meta(MetaCommand::Moves(moves)) => nodes::moves(step, moves),
            Op::Meta(MetaCommand::SetReplicas(set)) => replicas::set(step, set),
            Op::Meta(MetaCommand::Finalize(finalize)) => version::finalize(step, finalize),
            Op::Meta(MetaCommand::BeginRestore(begin)) => restore::begin(step, begin),
            Op::Meta(MetaCommand::EndRestore(end)) => restore::end(step, end),
            Op::Meta(MetaCommand::NoteRestore(op)) => restore::note(step, &op.note),
            Op::Meta(MetaCommand::ConfirmRestore(_)) => restore::confirm(step),
            Op::Meta(MetaCommand::BeginTimeline(begin)) => timeline::begin(step, begin),
            Op::Meta(MetaCommand::ReportStandby(progress)) => standby::report(step, progress),
            Op::Meta(MetaCommand::FollowSplit(begin)) => standby::split(step, begin),
            Op::Meta(MetaCommand::BeginPromotion(begin)) => standby::begin_promotion(step, begin),
            Op::Meta(MetaCommand::EndPromotion(end)) => standby::end_promotion(step, end),
            Op::Meta(MetaCommand::SetDemoted(set)) => standby::set_demoted(step, set),
            Op::Meta(MetaCommand::AddSigningSecret(add)) => signing::add(step, add),
            Op::Meta(MetaCommand::RotateSigningSecret(rotate)) => signing::rotate(step, rotate),
            Op::Meta(MetaCommand::RetireSigningSecrets(_)) => signing::retire(step),
            Op::Meta(MetaCommand::BeginSplit(begin)) => splits::begin(step, begin),
            Op::Meta(MetaCommand::FinishSplit(end)) => splits::finish(step, end),
            Op::Meta(MetaCommand::ClearSplit(end)) => splits::clear(step, end),
            Op::Meta(MetaCommand::AutoSplit(change)) => splits::switch(step, change),
            Op::Meta(MetaCommand::StoreAcme(revision)) => acme::store(step, revision),
            _ => refuse(ErrorCode::Internal, "the meta group does not store threads"),
        });
        let fail = |TableError(error)| TableError(format!("applying meta log entry {index}: {error}"));
        applied.results.push(result.map_err(fail)?);
    }
    Ok(applied)
}

/// Answers [`Query::ClusterState`]; `not_found` before the bootstrap.
///
/// # Errors
/// [`TableError`] when storage fails or the record is corrupt.
pub fn answer(tables: &dyn Tables, query: &Query) -> Result<QueryResult, TableError> {
    Ok(match query {
        Query::ClusterState(query) => match layout::load(tables)? {
            Some(state) if query.known_digest != 0 && query.known_digest == state.digest() => {
                Ok(Answer::ClusterState(ClusterState {
                    nodes: Vec::new(),
                    shards: Vec::new(),
                    splits: Vec::new(),
                    acme: None,
                    ..state
                }))
            }
            Some(state) => Ok(Answer::ClusterState(state)),
            None => Err(Refusal::new(ErrorCode::NotFound, "the cluster has not been created yet")),
        },
        _ => Err(Refusal::new(ErrorCode::Internal, "the meta group does not store threads")),
    })
}

fn done() -> Reply {
    Reply { replayed: false, body: ReplyBody::Done(Done {}), barrier: None }
}

fn in_order(shards: &[ShardPlacement]) -> bool {
    !shards.is_empty() && (0u32..).zip(shards).all(|(number, placement)| placement.shard == ShardId(number))
}

fn bootstrap(step: &mut Step<'_>, state: &ClusterState) -> Result<Reply, Stop> {
    match layout::load(&step.rows)? {
        Some(known) if known.cluster == state.cluster => return Ok(Reply { replayed: true, ..done() }),
        Some(_) => return refuse(ErrorCode::Conflict, "the cluster already exists"),
        None => {}
    }
    let waits = state.restore.is_some() && state.shards.is_empty();
    if state.secret.len() != SECRET_BYTES || state.nodes.is_empty() || !(waits || in_order(&state.shards)) {
        return refuse(
            ErrorCode::InvalidRequest,
            "a cluster requires a 32-byte secret, at least one node and an ordered shard list",
        );
    }
    layout::store(step, ClusterState { epoch: 1, ..state.clone() })?;
    Ok(done())
}

/// The record, to be changed.
fn record(step: &Step<'_>) -> Result<ClusterState, Stop> {
    match layout::load(&step.rows)? {
        Some(state) => Ok(state),
        None => refuse(ErrorCode::NotFound, "the cluster has not been created yet"),
    }
}

fn save(step: &mut Step<'_>, mut state: ClusterState) -> Result<Reply, Stop> {
    let epoch = state.epoch.checked_add(1);
    state.epoch = epoch.ok_or_else(|| TableError("corrupt epoch".into()))?;
    layout::store(step, state)?;
    Ok(done())
}

fn check_in(step: &mut Step<'_>, op: &CheckIn) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    version::speaks(&state, op.versions)?;
    let differs = |files| op.files.is_some_and(|own| own != files);
    let is_elsewhere = |node: &&NodeInfo| node.id != op.node && node.files.is_some_and(differs);
    let elsewhere = state.present().filter(|node| node.state != NodeState::Absent).find(is_elsewhere);
    let elsewhere = elsewhere.and_then(|node| Some((node.id, node.files?)));
    if state.was_removed(op.node) {
        return refuse(ErrorCode::Conflict, "the node was removed");
    }
    let Some(node) = state.nodes.iter_mut().find(|node| node.id == op.node) else {
        return refuse(ErrorCode::NotFound, "the node does not belong to this cluster");
    };
    if node.store.is_some_and(|store| store != op.store) {
        return refuse(ErrorCode::Conflict, "the node is registered with another data directory");
    }
    let known = node.run.filter(|known| op.run != Some(*known));
    if known.is_some_and(|known| op.found != Some(known.id)) {
        return refuse(ErrorCode::Conflict, "the node has checked in from another copy of its data directory");
    }
    let run = op.run.or(node.run);
    let files = op.files.or(node.files);
    if let Some((other, mark)) = elsewhere {
        let detail = format!(
            "node {other} uses different file storage (media.place): all nodes must be able to read each other's \
             uploads. Configure the same location on every node. If the files were moved or lost, the object \
             `{FILES_MARK}` in the new location must contain {mark}"
        );
        return refuse(ErrorCode::Conflict, &detail);
    }
    let now = NodeInfo { store: Some(op.store), versions: op.versions, run, files, ..node.clone() };
    if *node == now {
        return Ok(Reply { replayed: true, ..done() });
    }
    *node = now;
    if op.begins_run && state.version.has(Feature::Timelines) {
        timeline::begin_run(&mut state, step.now);
    }
    save(step, state)
}

/// A shard's new place. Who was first stays known, and that it moved once is never forgotten: a replica that comes back
/// empty must not take itself for a first one.
fn placed(new: &ShardPlacement, old: &ShardPlacement) -> ShardPlacement {
    let mut members: Vec<_> = old.first_members.clone();
    let mut replicas: Vec<_> = new.replicas.clone();
    members.sort_unstable();
    replicas.sort_unstable();
    let moved = old.moved || new.moved || members != replicas;
    ShardPlacement { first_members: old.first_members.clone(), moved, ..new.clone() }
}

fn place(step: &mut Step<'_>, op: &PlaceShards) -> Result<Reply, Stop> {
    let ClusterState { nodes, mut shards, .. } = record(step)?;
    for new in &op.shards {
        let Some(old) = shards.get_mut(new.shard.0 as usize) else {
            return refuse(ErrorCode::InvalidRequest, &format!("there is no shard {}", new.shard));
        };
        old.clone_from(new);
    }
    replace(step, &ReplacePlacement { based_on: op.based_on, nodes, shards, replication: op.replication })
}

fn replace(step: &mut Step<'_>, op: &ReplacePlacement) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    let replication = op.replication == 0 || op.replication == state.replication;
    let there = |(new, old): (&ShardPlacement, &ShardPlacement)| {
        new.shard == old.shard && new.replicas == old.replicas && new.held == old.held
    };
    let shards = state.shards.len() == op.shards.len() && op.shards.iter().zip(&state.shards).all(there);
    let same = state.nodes == op.nodes && shards && replication;
    if same && op.based_on.checked_add(1) == Some(state.epoch) {
        return Ok(Reply { replayed: true, ..done() });
    }
    if op.based_on != state.epoch {
        return refuse(ErrorCode::Conflict, "the cluster metadata was modified concurrently");
    }
    if op.nodes.is_empty() || !in_order(&op.shards) || op.shards.len() != state.shards.len() {
        return refuse(
            ErrorCode::InvalidRequest,
            "a placement cannot change the number of shards, and needs at least one node",
        );
    }
    if state.wished == 0 {
        state.wished = state.replication;
    }
    if op.replication > 0 {
        state.replication = op.replication;
    }
    state.nodes.clone_from(&op.nodes);
    state.shards = op.shards.iter().zip(&state.shards).map(|(new, old)| placed(new, old)).collect();
    save(step, state)
}
