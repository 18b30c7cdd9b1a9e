//! Reads of offloaded blocks: the node's cache, and its requests to file storage.
//!
//! Owns: the bounds on both, and when a query stops waiting for its blocks.
//! Must not know: where file storage is, or which blocks a request needs; see [`messenger_machine::cold`].
//! Invariants: only verified blocks are returned. Concurrent readers of a block share one request, which continues if they time out,
//! so that their retries find the block. Applying a log entry never uses this module.

mod health;
mod recall;
pub(crate) mod space;
#[cfg(test)]
mod tests;

use crate::blocking;
use crate::metric_names::{COLD_CACHE_BYTES, COLD_READS, OUTCOME};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared, join_all};
use health::{Health, Response};
use lru::LruCache;
use messenger_erased::boxed;
use messenger_machine::cold::codec::{self, BlockRows};
use messenger_proto::cold::{BlockLocation, ColdBlock};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::restore::Row;
use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout, timeout_at};

/// The time limit of a fetch. It is shorter than a client request's deadline, so that the client receives the cause.
const FETCH_WITHIN: Duration = Duration::from_secs(3);
/// How long a fetch waits for its turn, before that limit starts.
const QUEUE_WITHIN: Duration = Duration::from_secs(2);
/// How long a query waits for a segment that has just timed out.
const FAILING_WAIT: Duration = Duration::from_millis(250);
/// How long a query waits for other segments during an outage.
const OUTAGE_WAIT: Duration = Duration::from_secs(1);
/// The maximum number of concurrent requests to file storage.
const REQUESTS_MAX: usize = 64;
/// The maximum number of fetches, including those that wait for their turn.
const FETCHES_MAX: usize = 1_024;
/// The memory of a cache entry, in addition to its rows.
const ENTRY_BYTES: usize = 256;

/// The storage that holds segments.
pub trait SegmentStore: Send + Sync + 'static {
    /// Reads the bytes of a block; `None` if its segment does not exist.
    fn read(&self, location: BlockLocation) -> BoxFuture<'_, Result<Option<Bytes>, Refusal>>;
}

/// A verified block.
#[derive(Clone)]
pub struct LoadedBlock {
    /// Its encoding.
    pub content: Bytes,
    rows: BlockRows,
}

impl LoadedBlock {
    fn memory(&self) -> usize {
        ENTRY_BYTES + self.content.len() + self.rows.len() * size_of::<Row>()
    }
}

type Fetched = Result<LoadedBlock, Refusal>;

/// A node's access to offloaded blocks. Cheap to clone. The default has no storage, so every fetch fails.
#[derive(Clone, Default)]
pub struct BlockCache(Option<Arc<Inner>>);

impl std::fmt::Debug for BlockCache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BlockCache").finish_non_exhaustive()
    }
}

struct Inner {
    store: Arc<dyn SegmentStore>,
    runtime: Handle,
    bytes_max: usize,
    requests: Semaphore,
    state: Mutex<State>,
}

struct State {
    blocks: LruCache<BlockLocation, LoadedBlock>,
    bytes: usize,
    fetches: HashMap<BlockLocation, Shared<BoxFuture<'static, Fetched>>>,
    health: Health,
}

fn unavailable() -> Refusal {
    Refusal::new(
        ErrorCode::StorageUnavailable,
        "Older messages are in file storage, which is temporarily unavailable; try again.",
    )
}

fn overloaded() -> Refusal {
    Refusal::new(ErrorCode::Overloaded, "too many older messages are being loaded; try again shortly")
}

fn damaged() -> Refusal {
    Refusal::new(
        ErrorCode::StorageUnavailable,
        "Older messages are damaged or missing in file storage; an operator must restore them.",
    )
}

impl Inner {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn download(self: Arc<Self>, location: BlockLocation) -> Fetched {
        let Ok(_turn) = timeout(QUEUE_WITHIN, self.requests.acquire()).await else {
            self.state().fetches.remove(&location);
            return Err(overloaded());
        };
        let response = timeout(FETCH_WITHIN, self.store.read(location)).await.ok();
        let failure = if response.is_some() { Response::Failed } else { Response::TimedOut };
        let response = response.and_then(Result::ok);
        let is_failing = response.is_none();
        // The copy releases the response's buffer, which can be much larger than the block.
        let content = response.flatten().map(|content| Bytes::copy_from_slice(&content));
        let loaded =
            content.and_then(|content| Some(LoadedBlock { rows: codec::decode_block(&location, &content)?, content }));
        let (outcome, fetched) = match loaded {
            Some(block) => ("done", Ok(block)),
            None if is_failing => ("failed", Err(unavailable())),
            None => {
                tracing::error!(segment = %location.segment, "a segment of cold history is damaged or missing; see `messenger files restore`");
                ("damaged", Err(damaged()))
            }
        };
        metrics::counter!(COLD_READS, OUTCOME => outcome).increment(1);
        self.finish(location, &fetched, if fetched.is_ok() { Response::Intact } else { failure });
        fetched
    }

    fn finish(&self, location: BlockLocation, fetched: &Fetched, response: Response) {
        let mut state = self.state();
        state.fetches.remove(&location);
        state.health.record(location, response);
        let Ok(block) = fetched else { return };
        state.bytes += block.memory();
        state.blocks.put(location, block.clone());
        while state.bytes > self.bytes_max {
            let Some((_, evicted)) = state.blocks.pop_lru() else { break };
            state.bytes -= evicted.memory();
        }
        metrics::gauge!(COLD_CACHE_BYTES).set(u32::try_from(state.bytes).unwrap_or(u32::MAX));
    }
}

impl BlockCache {
    /// A cache of up to `bytes_max`, whose requests run on `runtime`.
    #[must_use]
    pub fn new(store: Arc<dyn SegmentStore>, runtime: Handle, bytes_max: usize) -> Self {
        let state = Mutex::new(State {
            blocks: LruCache::unbounded(),
            bytes: 0,
            fetches: HashMap::new(),
            health: Health::new(),
        });
        Self(Some(Arc::new(Inner { store, runtime, bytes_max, requests: Semaphore::new(REQUESTS_MAX), state })))
    }

    /// The rows of a block, if it is cached.
    pub(crate) fn get(&self, block: &ColdBlock) -> Option<BlockRows> {
        self.0.as_ref()?.state().blocks.get(&block.location).map(|block| Arc::clone(&block.rows))
    }

    pub(crate) fn is_failing(&self) -> bool {
        self.0.as_ref().is_some_and(|inner| inner.state().health.is_outage())
    }

    fn has_failed(&self, block: &ColdBlock) -> bool {
        self.0.as_ref().is_some_and(|inner| inner.state().health.has_failed(&block.location))
    }

    /// As [`Self::fetch`], but fails early if the request is likely to time out.
    async fn fetch_for_query(&self, block: &ColdBlock) -> Result<(), Refusal> {
        let wait = if self.0.as_ref().is_some_and(|inner| inner.state().health.has_timed_out(block.location.segment)) {
            FAILING_WAIT
        } else if self.is_failing() {
            OUTAGE_WAIT
        } else {
            2 * FETCH_WITHIN
        };
        timeout(wait, self.fetch(block)).await.map_err(|_| unavailable())?.map(drop)
    }

    /// Starts to load a block for background work, unless that has recently failed.
    pub(crate) fn prefetch(&self, block: &ColdBlock) {
        if !self.has_failed(block) {
            drop(self.fetch(block));
        }
    }

    /// Loads a block into the cache. The request starts immediately, and continues if the future is dropped.
    #[must_use]
    pub fn fetch(&self, block: &ColdBlock) -> BoxFuture<'static, Result<LoadedBlock, Refusal>> {
        let ready = |fetched: Fetched| std::future::ready(fetched).boxed();
        let Some(inner) = &self.0 else {
            let detail =
                "Older messages are in file storage, but this node has no [media] section; an operator must add it.";
            metrics::counter!(COLD_READS, OUTCOME => "failed").increment(1);
            return ready(Err(Refusal::new(ErrorCode::StorageUnavailable, detail)));
        };
        let (location, mut state) = (block.location, inner.state());
        if let Some(block) = state.blocks.get(&location) {
            return ready(Ok(block.clone()));
        }
        if state.fetches.len() >= FETCHES_MAX {
            return ready(Err(overloaded()));
        }
        let start = || {
            let task = inner.runtime.spawn(boxed(Arc::clone(inner).download(location)));
            task.map(|ended| ended.unwrap_or_else(|_| Err(unavailable()))).boxed().shared()
        };
        state.fetches.entry(location).or_insert_with(start).clone().boxed()
    }

    /// Loads a block on a thread for blocking work. After a recent failure, it only starts the request.
    pub(crate) fn fetch_blocking(&self, block: &ColdBlock) -> Option<BlockRows> {
        // One request is enough to detect the end of an outage.
        if self.is_failing() && !self.0.as_ref()?.state().fetches.is_empty() {
            return None;
        }
        let fetch = self.fetch(block);
        if self.is_failing() || self.has_failed(block) || blocking::is_here() {
            return None;
        }
        let (sender, receiver) = std::sync::mpsc::channel();
        self.0.as_ref()?.runtime.spawn(boxed(fetch.map(move |fetched| drop(sender.send(fetched)))));
        receiver.recv_timeout(2 * FETCH_WITHIN).ok()?.ok().map(|block| block.rows)
    }
}

/// What a query does after an attempt that lacked blocks.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum NextStep {
    Repeat,
    /// The blocks cannot be loaded. The query returns its incomplete result if it has one, and otherwise this error.
    GiveUp(Refusal),
    /// The blocks are still being loaded, so the router should retry.
    TimedOut,
}

/// The blocks that a query does not wait for again.
#[derive(Clone, Default)]
pub(crate) struct FailedBlocks {
    blocks: HashSet<ColdBlock>,
    is_outage: bool,
}

impl FailedBlocks {
    pub(crate) fn contains(&self, block: &ColdBlock) -> bool {
        self.is_outage || self.blocks.contains(block)
    }
}

/// The fetches of one query.
#[derive(Default)]
pub(crate) struct QueryFetches {
    /// Each block is fetched once, so a query that needs more than the cache holds also ends.
    tried: HashSet<ColdBlock>,
    failure: Option<Refusal>,
    pub(crate) failed: FailedBlocks,
}

impl QueryFetches {
    pub(crate) async fn load(&mut self, cache: &BlockCache, mut missed: Vec<ColdBlock>, deadline: Instant) -> NextStep {
        missed.retain(|block| self.tried.insert(*block));
        if missed.is_empty() {
            let evicted =
                || Refusal::new(ErrorCode::Overloaded, "the cache of older messages is full; try again shortly");
            return NextStep::GiveUp(self.failure.take().unwrap_or_else(evicted));
        }
        let fetches: Vec<_> = missed.iter().map(|block| cache.fetch_for_query(block)).collect();
        let Ok(results) = timeout_at(deadline, join_all(fetches)).await else { return NextStep::TimedOut };
        for (block, result) in missed.into_iter().zip(results) {
            let Err(refusal) = result else { continue };
            self.failed.is_outage = cache.is_failing();
            // A busy node must not report an intact block as unavailable.
            if refusal.code == ErrorCode::Overloaded && !self.failed.is_outage {
                return NextStep::TimedOut;
            }
            self.failed.blocks.insert(block);
            self.failure = Some(refusal);
        }
        // The query is repeated after a failure too, because the block may have moved to another segment.
        NextStep::Repeat
    }
}
