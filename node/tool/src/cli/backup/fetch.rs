//! Download of shards' rows into a backup.
//!
//! Owns: finding a shard's leader, telling it what there is, taking what it sends, and trying again where that was cut off.
//! Must not know: what becomes of the backup.
//! Invariants: a shard is given up when nobody sent anything of it for [`PATIENCE`]; what came before a cut is found by the
//! next try, so one that took long was not in vain.

use super::super::CliError;
use super::super::operators::AdminArgs;
use bytes::Bytes;
use futures_util::{Stream, TryStreamExt, stream};
use http::{HeaderValue, Method, header};
use messenger_backup::frames::{FrameReader, Held, KnownChunk, ShardFrame};
use messenger_backup::manifest::ShardEntry;
use messenger_backup::{BackupStore, BackupStoreError, MadeShard, MakeError, Making, without_hidden_keys};
use messenger_base::operator_api::ClusterStatus;
use messenger_client::{Call, Download};
use messenger_proto::ids::LogIndex;
use messenger_proto::wire::Wire;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Chunks that a node need not send, at most: more would be too long a request.
const KNOWN_MAX: usize = 500_000;
/// Bytes in which an earlier backup's chunks of a shard are told; where they take more, all rows are read.
const EARLIER_MAX: usize = 12 << 20;
/// How long a shard may be without anybody who sends it.
const PATIENCE: Duration = Duration::from_mins(2);
/// Between two tries.
const PAUSE: Duration = Duration::from_millis(500);
/// How long a node may take to begin: others may be backing up, too.
const BEGINS_WITHIN: Duration = Duration::from_mins(30);
/// And then, between two pieces.
const PIECE_WITHIN: Duration = Duration::from_mins(2);

/// The shards of the backup that a new one builds on, each with the slot after its last; empty if there is none.
pub(super) struct Earlier(Vec<(ShardEntry, u32)>);

impl Earlier {
    pub(super) fn of(shards: Vec<(ShardEntry, u32)>) -> Self {
        Self(shards)
    }

    /// What there is of a shard: the chunks of all backups, and which of them the earlier one has, if a node can go on from that.
    async fn held(&self, making: &Making, store: &BackupStore, shard: u32) -> Result<Held, BackupStoreError> {
        let there = making.reusable_chunks(shard).await?;
        let names: Vec<u8> = there.keys().take(KNOWN_MAX).flat_map(|name| name.0).collect();
        let nothing = Held { applied: LogIndex(0), chunks: vec![], names: names.into(), end_slot: 0 };
        let entry = self.0.iter().find(|(entry, _)| entry.shard == shard);
        let Some((entry, end_slot)) = entry else { return Ok(nothing) };
        // What is wrong with a list is the matter of whoever restores that backup.
        let Ok(listed) = store.listed(entry).await else { return Ok(nothing) };
        let chunks: Vec<KnownChunk> = listed
            .into_iter()
            .map(|chunk| {
                // One that is damaged or gone is named no more, and so comes anew.
                let is_there = store.has_size(there.get(&chunk.name), chunk.bytes);
                let name = if is_there { Bytes::copy_from_slice(&chunk.name.0) } else { Bytes::new() };
                KnownChunk { name, bytes: chunk.bytes, rows: chunk.rows, first: chunk.first }
            })
            .collect();
        let chunks = if store.require_secret_keys().is_ok() { chunks } else { without_hidden_keys(chunks) };
        let bytes: usize = chunks.iter().map(|chunk| chunk.first.len() + 64).sum();
        if bytes > EARLIER_MAX || chunks.iter().any(|chunk| chunk.first.is_empty()) {
            return Ok(nothing);
        }
        Ok(Held { applied: LogIndex(entry.applied), chunks, end_slot: *end_slot, ..nothing })
    }
}

/// Backs a shard up, through whichever node leads it.
pub(super) async fn shard(
    making: &Making,
    store: &BackupStore,
    admin: &AdminArgs,
    earlier: &Earlier,
    shard: u32,
) -> Result<MadeShard, CliError> {
    let heard = Mutex::new(Instant::now());
    loop {
        let error = match attempt(making, store, admin, earlier, shard, &heard).await {
            Ok(made) => return Ok(made),
            Err(error @ CliError::Unreachable(_)) => error,
            Err(error) => return Err(error),
        };
        if heard.lock().unwrap_or_else(PoisonError::into_inner).elapsed() > PATIENCE {
            return Err(error);
        }
        sleep(PAUSE).await;
    }
}

/// Somebody sends the shard right now.
fn hear(heard: &Mutex<Instant>) {
    *heard.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
}

async fn attempt(
    making: &Making,
    store: &BackupStore,
    admin: &AdminArgs,
    earlier: &Earlier,
    shard: u32,
    heard: &Mutex<Instant>,
) -> Result<MadeShard, CliError> {
    let status: ClusterStatus = admin.ask(&Call::new(Method::GET, "/v1/cluster/status")).await?.read()?;
    let leader = status.shards.iter().find(|row| row.id == shard).and_then(|row| row.leader);
    let node = leader.and_then(|leader| status.nodes.iter().find(|node| node.id == leader));
    let Some(node) = node else { return Err(CliError::Unreachable(format!("shard {shard} has no leader"))) };
    let held = earlier.held(making, store, shard).await?;
    let call = |path: &str, body: Bytes| {
        let octets = HeaderValue::from_static("application/octet-stream");
        let call = Call::new(Method::POST, format!("/admin/backup/shards/{shard}{path}"));
        call.body(body).header(header::CONTENT_TYPE, octets)
    };
    let asked = Instant::now();
    let request =
        if held.chunks.is_empty() { call("", held.names.clone()) } else { call("/changes", held.to_wire().into()) };
    let ask = admin.download(&node.admin_addr, &request);
    // It answers others, or nothing: asking again would take as long again.
    let unanswered =
        |_| CliError::Failed(format!("timed out waiting for node {} to start sending shard {shard}", node.id));
    let begun = timeout(BEGINS_WITHIN, ask).await.map_err(unanswered)?;
    // Who let it wait its turn was there, too.
    if begun.is_ok() || asked.elapsed() > PATIENCE {
        hear(heard);
    }
    let download = begun?;
    match making.shard(shard, frames(download).inspect_ok(|_| hear(heard))).await {
        Ok(made) => Ok(made),
        Err(MakeError::Store(error)) => Err(error.into()),
        // It would be sent the same once more.
        Err(error @ MakeError::Frame(_)) => Err(CliError::Failed(format!("node {}: shard {shard}: {error}", node.id))),
        Err(error) => Err(CliError::Unreachable(format!("node {}: shard {shard}: {error}", node.id))),
    }
}

/// What a node sends, frame by frame.
fn frames(download: Download) -> impl Stream<Item = Result<ShardFrame, MakeError>> {
    stream::try_unfold((download, FrameReader::default()), |(mut download, mut reader)| async move {
        loop {
            if let Some(frame) = reader.next_frame()? {
                return Ok(Some((frame, (download, reader))));
            }
            let piece = timeout(PIECE_WITHIN, download.next()).await;
            let piece = piece.map_err(|_| MakeError::Cut("timed out waiting for data".into()))?;
            match piece.map_err(|error| MakeError::Cut(error.to_string()))? {
                Some(piece) => reader.push(&piece),
                None => return Ok(None),
            }
        }
    })
}
