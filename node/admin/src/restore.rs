//! Restore of a backup into a new cluster.
//!
//! Owns: having a cluster that waits for a backup make its shards, handing rows to them, and having the nodes serve in the end.
//! Must not know: where backups are kept, what becomes of a row.
//! Invariants: rows go through the shards' logs, so that what was answered is on disk at a majority and whoever dies is
//! replaced; all that is asked here may be asked again; nodes serve only when every shard says that it has all.

mod confirm;
pub(super) mod histories;
pub(super) mod standby;
mod threads;

use super::AdminContext;
use super::answer::{Asked, Problem, json};
use super::auth::Named;
use super::moves::shard_of;
use super::routes::Route;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, RawPathParams, State};
use axum::http::Uri;
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::{StreamExt, TryStreamExt, stream};
use messenger_backup::timelines;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Role;
use messenger_base::operator_api::{BackupSplit, RestoreBegun, RestoreKnown, RestoreRequest, RowsTaken};
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_integrations::webhooks;
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{BackupId, CommandId, Millis, ShardId};
use messenger_proto::meta::{BeginRestore, ClusterState, EndRestore, MetaCommand};
use messenger_proto::request::CommandHeader;
use messenger_proto::restore::{LoadRows, Loaded, NoteRestore, Whole};
use messenger_proto::slot::Slot;
use messenger_proto::timeline::{BeginTimeline, TimelineCause, TimelineId};
use messenger_proto::version::Versions;
use messenger_router::placement;
use messenger_service::files::assets;
use messenger_storage::cold;

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/restore", methods: || get(known).merge(post(begin)), role: Role::Full, recorded: true },
    Route { path: "/admin/restore/end", methods: || post(end), role: Role::Full, recorded: true },
    Route {
        path: "/admin/restore/confirm",
        methods: || get(confirm::preview).merge(post(confirm::confirm)),
        role: Role::Full,
        recorded: true,
    },
    Route {
        path: "/admin/restore/note",
        methods: || post(note).layer(DefaultBodyLimit::max(NOTE_MAX)),
        role: Role::Full,
        recorded: true,
    },
    Route {
        path: "/admin/restore/threads/{thread_id}",
        methods: || post(threads::step).layer(DefaultBodyLimit::max(ROWS_MAX)),
        role: Role::Full,
        recorded: true,
    },
    // What lies between a beginning and an end that are recorded: one request for each chunk.
    Route {
        path: "/admin/restore/shards/{shard_id}",
        methods: || post(rows).layer(DefaultBodyLimit::max(ROWS_MAX)),
        role: Role::Full,
        recorded: false,
    },
];

/// Bytes of rows that come at once at most: what a chunk can have.
const ROWS_MAX: usize = 4 << 20;
/// The maximum size of a note, which has a number for each shard.
const NOTE_MAX: usize = 256 << 10;
/// Shards that are asked at once whether they have all.
const ASKED: usize = 16;
/// So far may the clock here be behind the one that a backup was made by.
const BEHIND_MS: u64 = 60_000;

fn conflict(why: String) -> Problem {
    ApiError::new(ErrorCode::Conflict, why).into()
}

/// The record; a cluster that is being made will have one shortly.
async fn record(context: &AdminContext) -> Result<ClusterState, Problem> {
    context.meta.record(AdminContext::deadline()).await.map_err(|refusal| match refusal.code {
        ErrorCode::NotFound => ApiError::new(ErrorCode::Unavailable, "The cluster is still bootstrapping.").into(),
        _ => refusal.into(),
    })
}

/// `GET /admin/restore`
pub(super) async fn known(State(context): State<Opaque<AdminContext>>) -> Result<Response, Problem> {
    let record = record(&context).await?;
    let backup = record.restore.and_then(|restore| restore.backup).or(record.restored);
    let encryption_key_ids = context.accounts.as_ref().map(|accounts| accounts.totp_keys().ids());
    json(&RestoreKnown {
        encryption_key_ids,
        backup_id: backup.map(|backup| backup.to_string()),
        cluster_id: record.cluster.to_string(),
        note: Some(record.restore_note.unwrap_or_default()),
    })
}

/// `POST /admin/restore/note`; the body is the text.
async fn note(State(context): State<Opaque<AdminContext>>, _: Named, note: String) -> Result<Response, Problem> {
    // A cluster that is still bootstrapping responds with a retryable error.
    record(&context).await?;
    context.meta.decide(MetaCommand::NoteRestore(NoteRestore { note }), AdminContext::deadline()).await?;
    json(&serde_json::json!({}))
}

/// `POST /admin/restore`
pub(super) async fn begin(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    body: Bytes,
) -> Result<Response, Problem> {
    let malformed =
        |error| ApiError::new(ErrorCode::InvalidRequest, format!("The body is not a valid restore request: {error}"));
    let asked: RestoreRequest = serde_json::from_slice(&body).map_err(malformed)?;
    let backup: BackupId = asked.backup_id.parse().map_err(|_| ApiError::field("backup_id", "must be a backup id"))?;
    let secret = STANDARD.decode(&asked.secret.0).map_err(|_| ApiError::field("secret", "must be base64"))?;
    if context.now().0.saturating_add(BEHIND_MS) < asked.made_at.0.0 {
        return Err(conflict(
            "the backup's timestamp is in the future according to this node's clock: correct the clocks first".into(),
        ));
    }
    let record = record(&context).await?;
    if record.restored == Some(backup) && !asked.standby {
        return json(&begun(backup, &record));
    }
    // Loading again would copy files that the primary has deleted since.
    if asked.standby && record.standby().is_some_and(|standby| standby.progress.target.0 > 0) {
        return json(&RestoreBegun { restored: true, ..begun(backup, &record) });
    }
    let readable = Versions::READABLE.oldest.0..=record.version.0;
    if !readable.contains(&asked.store_format) {
        return Err(conflict(format!(
            "the backup has data version {}, but this cluster reads {} to {}: create the cluster with the release that \
             made the backup, then upgrade",
            asked.store_format,
            readable.start(),
            readable.end()
        )));
    }
    let placed = placement::first(&record.nodes, asked.shards, record.wished);
    let (shards, replication) = placed.map_err(|error| conflict(error.to_string()))?;
    if BackupSplit::table(asked.shards, &asked.splits).is_none() {
        return Err(ApiError::field("splits", "must each divide an earlier shard").into());
    }
    let splits = BackupSplit::restored(asked.shards, &asked.splits);
    let parent = asked
        .timeline
        .map(|id| id.parse())
        .transpose()
        .map_err(|_| ApiError::field("timeline", "must be a timeline id"))?;
    let mut begin =
        BeginRestore { backup, secret: secret.into(), shards, replication, splits, timeline: None, standby: None };
    if asked.standby {
        return Box::pin(begin_standby(&context, record, begin)).await;
    }
    begin.timeline = record.version.has(Feature::Timelines).then(|| BeginTimeline {
        id: TimelineId(rand::random()),
        parent,
        cause: if asked.recovered { TimelineCause::Recovery } else { TimelineCause::Restore },
        branched_at: asked.made_at.0,
        after: asked.made_at.0,
    });
    context.meta.decide(MetaCommand::BeginRestore(begin), AdminContext::deadline()).await?;
    let record = self::record(&context).await?;
    let warnings = timelines::fence_old_cluster(&context.locations, &record, context.now()).await?;
    json(&RestoreBegun { warnings, ..begun(backup, &record) })
}

/// A standby begins no timeline, and fences nothing.
async fn begin_standby(context: &AdminContext, record: ClusterState, begin: BeginRestore) -> Result<Response, Problem> {
    record.version.require(Feature::Standby)?;
    if record.restore.is_none() {
        return Err(conflict("the cluster already has data: only a new cluster can become a standby".into()));
    }
    let (backup, record) = (begin.backup, ClusterState { secret: begin.secret.clone(), ..record });
    let (base, standby) = messenger_backup::standby::read_base(&context.locations, &record, backup).await?;
    let begin = BeginRestore { standby: Some(Box::new(standby)), ..begin };
    context.meta.decide(MetaCommand::BeginRestore(begin), AdminContext::deadline()).await?;
    messenger_backup::standby::begin_following(&context.router, &base, AdminContext::deadline()).await?;
    json(&begun(backup, &record))
}

fn begun(backup: BackupId, record: &ClusterState) -> RestoreBegun {
    let (backup_id, restored) = (backup.to_string(), record.restored == Some(backup));
    let unconfirmed = record.restore.is_some() || record.restore_unconfirmed;
    RestoreBegun { backup_id, nodes: record.nodes.len(), restored, unconfirmed, warnings: Vec::new() }
}

/// What a query string says of rows.
struct Sent {
    backup: BackupId,
    made_at: Millis,
    after: u64,
    whole: Option<Whole>,
}

fn sent(uri: &Uri) -> Result<Sent, Problem> {
    let mut asked = Asked::of(uri)?;
    let (backup, made_at, after) = (asked.id("backup"), asked.time("made_at"), asked.id("after"));
    let whole = asked.id("rows").zip(asked.id("digest")).map(|(rows, digest)| Whole { rows, digest });
    asked.finish()?;
    let missing = || ApiError::new(ErrorCode::InvalidRequest, "The backup id is missing.");
    Ok(Sent {
        backup: backup.ok_or_else(missing)?,
        made_at: made_at.ok_or_else(missing)?,
        after: after.unwrap_or(0),
        whole,
    })
}

async fn load(context: &AdminContext, shard: ShardId, load: LoadRows) -> Result<Loaded, Problem> {
    let Some(map) = context.record.borrow().slot_table() else {
        return Err(ApiError::new(ErrorCode::Unavailable, "This node has not received the shard map yet.").into());
    };
    let slots = map.slots_of(shard);
    if slots.is_empty() {
        return Err(conflict(format!("there is no shard {shard}")));
    }
    let header = CommandHeader { id: CommandId(rand::random()), ..CommandHeader::INTERNAL };
    let slot = Slot::from_low_bits(slots.start);
    Ok(context.router.run_at(slot, header, load, AdminContext::deadline()).await?.body)
}

/// `POST /admin/restore/shards/{shard_id}`; the body is rows.
pub(super) async fn rows(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    uri: Uri,
    params: RawPathParams,
    body: Bytes,
) -> Result<Response, Problem> {
    let (shard, Sent { backup, made_at, after, whole }) = (shard_of(&params)?, sent(&uri)?);
    let takes = |record: &ClusterState| record.restore.as_ref().is_some_and(|restore| restore.backup == Some(backup));
    // This node may not have heard yet.
    let known = takes(&context.record.borrow());
    if !known && !takes(&record(&context).await?) {
        return Err(conflict(format!("the cluster is not restoring backup {backup}")));
    }
    let Loaded { rows, whole } =
        load(&context, shard, LoadRows { backup, made_at, after, rows: body, whole, settled: false }).await?;
    json(&RowsTaken { rows, whole })
}

/// Runs before any job, because a job deletes a file that no thread references. The shards store their progress, so a repeated
/// request continues.
async fn repair_file_references(context: &Opaque<AdminContext>, shards: Vec<ShardId>) -> Result<(), Problem> {
    let repair = |shard: ShardId| {
        let context = context.clone();
        async move { assets::repair(&context.router, shard).await }
    };
    let repairs = stream::iter(shards).map(repair).buffer_unordered(ASKED).try_collect::<()>();
    let unfinished = |_| ApiError::new(ErrorCode::Unavailable, "The shards are still checking their file references.");
    Ok(tokio::time::timeout_at(AdminContext::deadline(), repairs).await.map_err(unfinished)??)
}

/// `POST /admin/restore/end`
pub(super) async fn end(State(context): State<Opaque<AdminContext>>, _: Named, uri: Uri) -> Result<Response, Problem> {
    let Sent { backup, made_at, .. } = sent(&uri)?;
    let record = record(&context).await?;
    if record.restore.is_some() {
        let ask = |shard: ShardId| {
            let context = context.clone();
            let nothing = LoadRows { backup, made_at, after: 0, rows: Bytes::new(), whole: None, settled: true };
            async move {
                let loaded = load(&context, shard, nothing).await?;
                if loaded.whole {
                    Ok(())
                } else {
                    Err(conflict(format!("shard {shard} has not received all rows yet")))
                }
            }
        };
        let shards: Vec<ShardId> = record.shards.iter().map(|placed| placed.shard).collect();
        stream::iter(shards.clone()).map(ask).buffer_unordered(ASKED).try_collect::<()>().await?;
        repair_file_references(&context, shards).await?;
        webhooks::reconcile(&context.router, AdminContext::deadline()).await?;
        if let Some(media) = &context.media {
            cold::resume_after_restore(&context.router, media, AdminContext::deadline()).await?;
        }
        context.meta.decide(MetaCommand::EndRestore(EndRestore { backup }), AdminContext::deadline()).await?;
    }
    json(&begun(backup, &record))
}
