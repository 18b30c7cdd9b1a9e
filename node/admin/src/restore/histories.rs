//! The steps by which `messenger cluster resolve` chooses between two histories.
//!
//! Owns: the routes under `/admin/histories`. Each concerns only the replicas of the node that receives it.
//! Must not know: which history is kept.
//! Invariants: no route needs a leader or a majority, and each can be repeated.

use crate::AdminContext;
use crate::accounts::body;
use crate::answer::{Asked, Problem, cursor, json};
use crate::auth::Named;
use crate::moves::shard_of;
use crate::routes::Route;
use axum::Json;
use axum::extract::rejection::JsonRejection;
use axum::extract::{RawPathParams, State};
use axum::http::Uri;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::view::MessageView;
use messenger_base::auth::Role;
use messenger_base::operator_api::{HistoryChoice, HistoryGroups, HistoryMessages, ReplicaHistories, ReplicaHistory};
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_machine::history;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, Seq, ShardId};
use messenger_proto::timeline::{BeginTimeline, TimelineCause, TimelineId};
use messenger_raft::blocking;
use messenger_raft::types::{GroupId, META_GROUP};

pub(crate) const ROUTES: &[Route] = &[
    Route { path: "/admin/histories", methods: || get(list), role: Role::Full, recorded: false },
    Route { path: "/admin/histories/{shard_id}/messages", methods: || get(messages), role: Role::Full, recorded: true },
    Route { path: "/admin/histories/halt", methods: || post(halt), role: Role::Full, recorded: true },
    Route { path: "/admin/histories/restart", methods: || post(restart), role: Role::Full, recorded: true },
];

fn group_of(shard: Option<u32>) -> GroupId {
    shard.map_or(META_GROUP, |shard| GroupId::of_shard(ShardId(shard)))
}

/// Rejects groups that the node does not store, so that a request cannot create one.
fn stored(context: &AdminContext, shards: &[Option<u32>]) -> Result<Vec<GroupId>, Problem> {
    let known = context.host.stored_groups().map_err(ApiError::internal)?;
    let find = |shard: &Option<u32>| known.iter().copied().find(|group| group.shard().map(|it| it.0) == *shard);
    let groups = shards.iter().map(find).collect::<Option<Vec<_>>>();
    groups.ok_or_else(|| ApiError::new(ErrorCode::NotFound, "This node has no replica of that shard.").into())
}

/// `GET /admin/histories`
async fn list(State(context): State<Opaque<AdminContext>>, _: Named) -> Result<Response, Problem> {
    let mut replicas = Vec::new();
    for group in context.host.stored_groups().map_err(ApiError::internal)? {
        let reader = context.host.reader(group).map_err(ApiError::internal)?;
        let view = reader.view();
        // A discarded replica starts empty, and belongs to neither history.
        if view.applied().map_err(ApiError::internal)?.is_none() {
            continue;
        }
        let gaps = history::run_gaps(&view).map_err(ApiError::internal)?.gaps;
        replicas.push(ReplicaHistory {
            shard: group.shard().map(|shard| shard.0),
            changed_at: history::last_change(&view).map_err(ApiError::internal)?.0,
            stops: gaps.iter().map(|gap| [gap.after.0, gap.until.0]).collect(),
        });
    }
    json(&ReplicaHistories { replicas })
}

/// `GET /admin/histories/{shard_id}/messages`
async fn messages(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    uri: Uri,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let (since, seen) = (Millis(asked.id("since_ms").unwrap_or(0)), asked.cursor::<(String, u64)>());
    asked.finish()?;
    let invalid = |_| ApiError::field("cursor", "is not a valid cursor for this list");
    let after =
        seen.map(|(thread, seq)| thread.parse().map(|thread| (thread, Seq(seq))).map_err(invalid)).transpose()?;
    let shard = Some(shard_of(&params)?.0);
    stored(&context, &[shard])?;
    let reader = context.host.reader(group_of(shard)).map_err(ApiError::internal)?;
    let page = blocking::run(move || history::messages_since(&reader.view(), since, after)).await;
    let page = page.map_err(ApiError::internal)?.map_err(ApiError::internal)?;
    let next_cursor = page.next.map(|(thread, seq)| cursor(&(thread.to_string(), seq.0)));
    json(&HistoryMessages { messages: page.messages.iter().map(MessageView::of).collect(), next_cursor })
}

/// `POST /admin/histories/halt`
async fn halt(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    request: Result<Json<HistoryGroups>, JsonRejection>,
) -> Result<Response, Problem> {
    for group in stored(&context, &body(request)?.shards)? {
        context.host.halt(group, None).await.map_err(ApiError::internal)?;
    }
    json(&serde_json::json!({}))
}

/// `POST /admin/histories/restart`
async fn restart(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    request: Result<Json<HistoryChoice>, JsonRejection>,
) -> Result<Response, Problem> {
    let HistoryChoice { discard, branched_at, chosen_at } = body(request)?;
    let (halted, groups) = (context.host.halted().borrow().clone(), stored(&context, &discard)?);
    if halted.is_empty() || !groups.iter().all(|group| halted.contains_key(group)) {
        let detail = "Only halted replicas can be discarded or restarted. Run `messenger cluster resolve` again.";
        return Err(ApiError::new(ErrorCode::Conflict, detail).into());
    }
    let timeline = BeginTimeline {
        id: TimelineId(rand::random()),
        parent: None,
        cause: TimelineCause::Contradiction,
        branched_at: Millis(branched_at),
        after: Millis(chosen_at).min(context.now()),
    };
    // A separate task, so that a client that disconnects cannot leave the work half done.
    let host = context.host.clone();
    let discarded = messenger_erased::spawn(async move { host.discard(&groups, &timeline).await }).await;
    discarded.map_err(ApiError::internal)?.map_err(ApiError::internal)?;
    json(&serde_json::json!({}))
}
