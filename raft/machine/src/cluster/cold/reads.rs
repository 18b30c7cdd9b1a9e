//! The block reads of one attempt at a request.
//!
//! Owns: recording the blocks that the attempt lacked, and whether it could continue without them.
//! Must not know: which rows a block has, or how it is fetched.

use super::codec::BlockRows;
use crate::engine::tables::{TableError, Tables};
use messenger_proto::cold::ColdBlock;
use messenger_proto::error::Refusal;
use std::cell::{Cell, RefCell};

/// The maximum number of blocks that one attempt at a request records. Each message of a page can be in another block.
const MISSED_MAX: usize = 128;
/// The maximum stored bytes of those blocks, which must fit in the cache together.
const MISSED_BYTES_MAX: usize = 8 << 20;

/// Returns the rows of a block, if they are available.
pub type BlockSource<'a> = &'a dyn Fn(&ColdBlock) -> Option<BlockRows>;

/// The block reads of one attempt at a request. By default, no block is available.
#[derive(Default)]
pub struct ColdReads<'a> {
    source: Option<BlockSource<'a>>,
    has_failed: Option<&'a dyn Fn(&ColdBlock) -> bool>,
    /// The block of the latest failed read, which is not requested again for each of its rows.
    latest: Cell<Option<ColdBlock>>,
    missed: RefCell<Vec<ColdBlock>>,
    /// The block of a failed read that the request has not declared [`optional`].
    required: Cell<Option<ColdBlock>>,
}

impl<'a> ColdReads<'a> {
    /// Reads blocks from `source`.
    #[must_use]
    pub fn new(source: BlockSource<'a>) -> Self {
        Self { source: Some(source), ..Self::default() }
    }

    /// Names the blocks that the caller has failed to fetch. They are not recorded again.
    #[must_use]
    pub fn excluding(self, has_failed: &'a dyn Fn(&ColdBlock) -> bool) -> Self {
        Self { has_failed: Some(has_failed), ..self }
    }

    pub(super) fn awaits_blocks(&self) -> bool {
        self.source.is_some() && !self.missed.borrow().is_empty()
    }

    pub(super) fn take_required(&self) -> Option<ColdBlock> {
        self.required.take()
    }

    /// The blocks to fetch. If there are any, the request's result is a refusal or is incomplete.
    #[must_use]
    pub fn into_missed(self) -> Vec<ColdBlock> {
        self.missed.into_inner()
    }

    /// The refusal of a query that lacked a required block.
    pub(crate) fn refusal_of_query(&self) -> Option<Refusal> {
        self.required.get().map(|block| Refusal::awaits_cold(Some(block)))
    }

    /// The refusal of a command that lacked any block.
    pub(crate) fn refusal_of_command(&self) -> Option<Refusal> {
        self.missed.borrow().first().map(|block| Refusal::awaits_cold(Some(*block)))
    }

    pub(super) fn rows(&self, block: &ColdBlock) -> Result<BlockRows, TableError> {
        let source = self.source.filter(|_| self.latest.get() != Some(*block));
        source.and_then(|source| source(block)).ok_or_else(|| self.miss(block))
    }

    pub(super) fn miss(&self, block: &ColdBlock) -> TableError {
        let mut missed = self.missed.borrow_mut();
        if self.latest.replace(Some(*block)) != Some(*block)
            && !self.has_failed.is_some_and(|has_failed| has_failed(block))
            && missed.len() < MISSED_MAX
            && missed.iter().map(|block| block.location.length as usize).sum::<usize>() < MISSED_BYTES_MAX
            && !missed.contains(block)
        {
            missed.push(*block);
        }
        self.required.set(Some(*block));
        TableError(format!("a block of segment {} is not loaded", block.location.segment))
    }
}

/// Converts a read that lacked a block to `None`, so that a query can continue. The replica then fetches all such blocks
/// concurrently and repeats the query. It uses the incomplete result only if that fails.
///
/// # Errors
/// Any other error of the read.
pub fn optional<T>(tables: &dyn Tables, read: Result<T, TableError>) -> Result<Option<T>, TableError> {
    match read {
        Err(_) if tables.skip_missed_block() => Ok(None),
        read => read.map(Some),
    }
}
