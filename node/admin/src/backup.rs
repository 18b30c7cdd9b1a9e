//! Backup source: the cluster's record, and the rows of the shards this node leads.
//!
//! Owns: `GET /admin/backup`, what is to be known of the cluster; and the rows of a shard that this node leads, read out of
//! one frozen view.
//! Must not know: where backups are kept, what a row says.
//! Invariants: the rows have all that was acknowledged before they were asked for; of those that an earlier backup has, only
//! what may have changed since is read, if that is known; what is read holds back no more than a bounded time of somebody who
//! does not take it, costs a bounded rate, and two shards of a node are read at once at most; what did not come to its end is
//! cut off, and so known to be.

use super::AdminContext;
use super::answer::{Asked, Problem, json};
use super::auth::Named;
use super::moves::shard_of;
use super::routes::Route;
use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, RawPathParams, State};
use axum::http::{Uri, header};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use messenger_backup::chunks::{Chunk, ChunkName, Chunker};
use messenger_backup::frames::{Held, KnownChunk, NewChunk, ShardEnd, ShardFrame, encode};
use messenger_backup::prior::Prior;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Role;
use messenger_base::operator_api::{BackupSource, BackupSplit, Hidden};
use messenger_erased::{Opaque, boxed};
use messenger_gateway::routing::{get, post};
use messenger_machine::split;
use messenger_machine::tables::{Direction, Tables};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{LogIndex, ShardId};
use messenger_proto::restore::{Whole, chain};
use messenger_proto::wire::Wire;
use messenger_raft::background::{Background, WorkKind};
use messenger_raft::blocking;
use messenger_raft::group::replica::Replica;
use messenger_raft::store::GroupTables;
use std::collections::HashSet;
use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/backup", methods: || get(source), role: Role::Full, recorded: true },
    Route {
        path: "/admin/backup/shards/{shard_id}",
        methods: || post(shard).layer(DefaultBodyLimit::max(HELD_MAX)),
        role: Role::Full,
        recorded: true,
    },
    Route {
        path: "/admin/backup/shards/{shard_id}/changes",
        methods: || post(changes).layer(DefaultBodyLimit::max(HELD_MAX)),
        role: Role::Full,
        recorded: true,
    },
];

/// Shards of this node that are read at once.
pub const READS: usize = 2;
/// Bytes in which whoever asks says what it has, at most.
const HELD_MAX: usize = 32 << 20;
/// Frames read ahead of the network.
const AHEAD: usize = 4;
/// How long whoever asked may take for a frame.
const TAKEN_WITHIN: Duration = Duration::from_secs(30);

/// `GET /admin/backup`; `splits=true` declares that the caller records splits.
pub(super) async fn source(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    uri: Uri,
) -> Result<Response, Problem> {
    let mut asked = Asked::of(&uri)?;
    let records_splits = asked.take("splits", "must be true or false", |text| text.parse().ok()).unwrap_or(false);
    asked.finish()?;
    let record = context.meta.record(AdminContext::deadline()).await?;
    if record.restore.is_some() {
        return Err(ApiError::new(ErrorCode::Conflict, "The cluster is restoring a backup.").into());
    }
    if !records_splits && !record.splits.is_empty() {
        let why =
            "The cluster's shards have split, which this release of `messenger backup` cannot record. Upgrade it.";
        return Err(ApiError::new(ErrorCode::Conflict, why).into());
    }
    json(&BackupSource {
        cluster_id: record.cluster.to_string(),
        incarnation: record.incarnation.map(|incarnation| incarnation.to_string()),
        timeline: record.timelines().last().map(|timeline| timeline.id.to_string()),
        now: Rfc3339(context.now()),
        shards: record.shards.len() as u32,
        splits: record.splits.iter().map(|split| BackupSplit { parent: split.parent.0, at: split.at }).collect(),
        store_format: record.version.0,
        secret: Hidden(STANDARD.encode(&record.secret)),
    })
}

/// `POST /admin/backup/shards/{shard_id}`; the body names chunks that need not be sent.
pub(super) async fn shard(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    body: Bytes,
) -> Result<Response, Problem> {
    send(&context, shard_of(&params)?, Held { applied: LogIndex(0), chunks: vec![], names: body, end_slot: 0 }).await
}

/// `POST /admin/backup/shards/{shard_id}/changes`; the body is [`Held`], and says what an earlier backup has.
pub(super) async fn changes(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    body: Bytes,
) -> Result<Response, Problem> {
    let unreadable = |_| ApiError::new(ErrorCode::InvalidRequest, "The body is not a valid list of existing chunks.");
    send(&context, shard_of(&params)?, Held::decode_from(body).map_err(unreadable)?).await
}

async fn send(context: &Opaque<AdminContext>, shard: ShardId, held: Held) -> Result<Response, Problem> {
    let (names, rest) = held.names.as_chunks::<32>();
    if !rest.is_empty() {
        return Err(ApiError::new(ErrorCode::InvalidRequest, "Each chunk name must be 32 bytes.").into());
    }
    let known = names.iter().copied().map(ChunkName).collect();
    // Those before are read at a rate, or cut off; and who does not want to wait goes.
    let permit = Arc::clone(&context.reads).acquire_owned().await;
    let permit = permit.map_err(|_| ApiError::internal("the read semaphore was closed"))?;
    let replica = context.host.shard(shard);
    let Some(replica) = replica.filter(Replica::leads) else { return Err(elsewhere()) };
    if !replica.is_current().await {
        return Err(elsewhere());
    }
    let (out, frames) = mpsc::channel(AHEAD);
    let (applied, chunks, end_slot, pace) = (held.applied, held.chunks, held.end_slot, Pace::of(context));
    let reading = Reading { replica, applied, chunks, end_slot, known, pace, out, runtime: Handle::current() };
    tokio::task::spawn_blocking(move || reading.run(permit));
    let headers = [(header::CONTENT_TYPE, "application/octet-stream"), (header::CACHE_CONTROL, "no-store")];
    Ok((headers, Body::from_stream(ReceiverStream::new(frames))).into_response())
}

fn elsewhere() -> Problem {
    ApiError::new(
        ErrorCode::Unavailable,
        "This node is not the shard's leader; see the cluster status for the current leader.",
    )
    .into()
}

/// The rate limit and the admission control of one read of a shard.
pub(super) struct Pace {
    bytes_per_second: u64,
    begun: Instant,
    read: u64,
    background: Background,
    runtime: Handle,
    /// When the reader last stopped waiting.
    resumed_at: Instant,
}

impl Pace {
    /// The pace of one of [`READS`] concurrent reads, which share the rate equally.
    pub(super) fn of(context: &AdminContext) -> Self {
        let bytes_per_second = (context.read_bytes_per_second.get() / READS as u64).max(1);
        let (background, now) = (context.background.clone(), Instant::now());
        Self { bytes_per_second, begun: now, read: 0, background, runtime: Handle::current(), resumed_at: now }
    }

    /// Charges the read of `bytes`, and blocks until the next read may start.
    pub(super) fn keep(&mut self, bytes: u64) {
        // A simulation has one thread, which cannot wait for a task.
        if !blocking::is_here() {
            let (background, paused_at) = (self.background.clone(), Instant::now());
            background.charge(WorkKind::Backup, self.resumed_at.elapsed());
            // A task is canceled when the runtime shuts down, whereas a timer on this thread would panic.
            let admitted = self.runtime.spawn(boxed(async move { background.admit(WorkKind::Backup).await }));
            let _ = self.runtime.block_on(admitted);
            // The reader must not exceed its rate later to make up for this wait.
            self.begun += paused_at.elapsed();
        }
        self.read += bytes;
        let due = Duration::from_micros(self.read.saturating_mul(1_000_000) / self.bytes_per_second);
        std::thread::sleep(due.saturating_sub(self.begun.elapsed()));
        self.resumed_at = Instant::now();
    }
}

/// A shard on its way to whoever asked.
struct Reading {
    replica: Replica,
    /// An earlier backup's last entry.
    applied: LogIndex,
    /// And its chunks.
    chunks: Vec<KnownChunk>,
    /// The slot after the last one that the shard had then.
    end_slot: u32,
    /// Chunks that are not sent.
    known: HashSet<ChunkName>,
    pace: Pace,
    out: mpsc::Sender<io::Result<Bytes>>,
    runtime: Handle,
}

impl Reading {
    fn run(mut self, _permit: OwnedSemaphorePermit) {
        if let Err(error) = self.read() {
            tracing::warn!(group = %self.replica.group(), %error, "backup read of a shard did not complete");
            // An answer that ends like this is known to be cut off.
            let _ = self.out.blocking_send(Err(error));
        }
    }

    fn read(&mut self) -> io::Result<()> {
        let replica = self.replica.clone();
        // Before the rows are frozen: what comes then is of this backup or noted for the next one.
        replica.reader().note_changes();
        let Some(view) = replica.whole_view() else { return Err(io::Error::other("the replica was stopped")) };
        let applied = view.applied().map_err(io::Error::other)?.map_or(0, |at| at.index);
        // The extent comes from the same view as the rows, so it describes them even if the shard splits now.
        let extent = split::extent(&view).map_err(io::Error::other)?.filter(|extent| extent.committed.is_some());
        if let Some(extent) = extent {
            self.send(&ShardFrame::Extent(extent))?;
        }
        let has_same_slots = extent.is_none_or(|extent| extent.to == self.end_slot);
        let prior = match replica.reader().changes_since(self.applied).filter(|_| has_same_slots) {
            Some(changes) => Prior::new(std::mem::take(&mut self.chunks), |from, to| changes.touch(from, to)),
            None => Prior::default(),
        };
        let (mut all, mut unread, mut from) = (Whole { rows: 0, digest: 0 }, 0, Some(Vec::new()));
        while let Some(start) = from.take() {
            from = if let Some(at) = prior.beginning_with(&start) {
                let (chunk, next) = prior.chunk(at);
                self.send(&ShardFrame::Known(chunk.clone()))?;
                all.rows += u64::from(chunk.rows);
                unread += chunk.bytes;
                next.map(<[u8]>::to_vec)
            } else {
                self.read_from(&view, &start, &prior, &mut all)?
            };
        }
        let Whole { rows, digest } = all;
        self.send(&ShardFrame::End(ShardEnd { rows, digest, applied: LogIndex(applied), unread }))
    }

    /// Reads from a row on, up to the end or to a chunk that holds; the key with which that begins.
    fn read_from(
        &mut self,
        view: &GroupTables<'_>,
        start: &[u8],
        prior: &Prior,
        all: &mut Whole,
    ) -> io::Result<Option<Vec<u8>>> {
        let (mut chunker, mut next, mut failure) = (Chunker::default(), None, None);
        let scanned = view.scan(start, &[u8::MAX], Direction::Forward, &mut |key, value| {
            if chunker.is_between() && prior.beginning_with(key).is_some() {
                next = Some(key.to_vec());
                return ControlFlow::Break(());
            }
            all.rows += 1;
            all.digest = chain(all.digest, key, value);
            match chunker.push(key, value).map_or(Ok(()), |chunk| self.give(chunk)) {
                Ok(()) => ControlFlow::Continue(()),
                Err(error) => {
                    failure = Some(error);
                    ControlFlow::Break(())
                }
            }
        });
        if let Err(error) = scanned {
            self.replica.reader().fail("reading a shard for a backup", &error.to_string());
            return Err(io::Error::other(error));
        }
        failure.map_or(Ok(()), Err)?;
        chunker.finish().map_or(Ok(()), |chunk| self.give(chunk))?;
        Ok(next)
    }

    /// Sends a chunk, or only its name, at the pace that is allowed.
    fn give(&mut self, chunk: Chunk) -> io::Result<()> {
        let Chunk { first, content, rows } = chunk;
        let (first, name, bytes) = (first.into(), ChunkName::of(&content), content.len() as u64);
        self.pace.keep(bytes);
        self.send(&if self.known.contains(&name) {
            ShardFrame::Known(KnownChunk { name: Bytes::copy_from_slice(&name.0), bytes, rows, first })
        } else {
            ShardFrame::Chunk(NewChunk { content: content.into(), rows, first })
        })
    }

    fn send(&mut self, frame: &ShardFrame) -> io::Result<()> {
        let sent = self.runtime.block_on(timeout(TAKEN_WITHIN, self.out.send(Ok(encode(frame)))));
        // Waiting for the client is not work.
        self.pace.resumed_at = Instant::now();
        match sent {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) => Err(io::Error::other("the client disconnected")),
            Err(_) => Err(io::Error::other("timed out waiting for the client to read")),
        }
    }
}
