//! A read-only view of the index.
//!
//! Owns: how far each thread is indexed, and the open columns of each segment.
//! Must not know: how the index is written.
//! Invariants: a snapshot never changes, and stays usable when its files are deleted.

use crate::index::IndexError;
use crate::schema::{self, COLUMNS, KEY};
use messenger_proto::ids::{Seq, ThreadId};
use std::sync::{Arc, OnceLock};
use tantivy::columnar::ColumnValues;
use tantivy::schema::IndexRecordOption;
use tantivy::{DocSet, Searcher, TERMINATED};

/// The numeric fields of a segment, in the order of [`COLUMNS`].
type Columns = [Arc<dyn ColumnValues<u64>>; COLUMNS.len()];

/// The documents of one commit. Cheap to clone.
#[derive(Clone)]
pub struct Snapshot {
    pub(crate) searcher: Searcher,
    columns: Arc<[OnceLock<Columns>]>,
}

impl Snapshot {
    pub(crate) fn new(searcher: Searcher) -> Self {
        let columns = searcher.segment_readers().iter().map(|_| OnceLock::new()).collect();
        Self { searcher, columns }
    }

    /// The columns of the segment at this position. Opening one decodes a header for each of its blocks, so searches share them.
    pub(crate) fn columns(&self, segment: usize) -> Result<&Columns, IndexError> {
        if let Some(columns) = self.columns[segment].get() {
            return Ok(columns);
        }
        let fields = self.searcher.segment_readers()[segment].fast_fields();
        let open = |index: usize| fields.u64(COLUMNS[index]).map(|column| column.first_or_default_col(0));
        let columns = [open(0)?, open(1)?, open(2)?, open(3)?];
        Ok(self.columns[segment].get_or_init(|| columns))
    }

    /// The number of documents, including markers.
    #[must_use]
    pub fn documents(&self) -> u64 {
        self.searcher.num_docs()
    }

    /// The highest sequence number among a thread's documents and markers, or 0. A writer that indexes a thread's events in order
    /// can resume after it.
    ///
    /// # Errors
    /// [`IndexError`] when the files are damaged.
    pub fn indexed_through(&self, thread: ThreadId) -> Result<Seq, IndexError> {
        let (mut through, mut key) = (Seq(0), Vec::new());
        for segment in self.searcher.segment_readers() {
            let keys = segment.inverted_index(KEY)?;
            let (terms, known) = (keys.terms(), schema::message_key(thread, through));
            // The library's backward stream continues past its lower bound through the whole dictionary, so this uses ordinals.
            let mut following = terms.range().gt(schema::message_key(thread, Seq(u64::MAX))).into_stream()?;
            let end = if following.advance() { following.term_ord() } else { terms.num_terms() as u64 };
            for ordinal in (0..end).rev() {
                if !terms.ord_to_term(ordinal, &mut key)? || key[..] <= known[..] {
                    break;
                }
                let info = &terms.get(&key)?.ok_or(IndexError::Invalid("lacks a listed key"))?;
                let mut documents = keys.read_postings_from_terminfo(info, IndexRecordOption::Basic)?;
                while documents.doc() != TERMINATED && segment.is_deleted(documents.doc()) {
                    documents.advance();
                }
                if documents.doc() != TERMINATED {
                    let seq = key.last_chunk().ok_or(IndexError::Invalid("has a malformed key"))?;
                    through = Seq(u64::from_be_bytes(*seq));
                    break;
                }
            }
        }
        Ok(through)
    }

    /// The first message of a thread after `after` that has a placeholder instead of its text.
    ///
    /// # Errors
    /// [`IndexError`] when the files are damaged.
    pub fn next_deferred(&self, thread: ThreadId, after: Seq) -> Result<Option<Seq>, IndexError> {
        let mut first = None;
        for segment in self.searcher.segment_readers() {
            let keys = segment.inverted_index(KEY)?;
            let [from, to] = [after, first.unwrap_or(Seq(u64::MAX))].map(|seq| schema::placeholder_key(thread, seq));
            let mut terms = keys.terms().range().gt(from).lt(to).into_stream()?;
            while terms.advance() {
                let mut documents = keys.read_postings_from_terminfo(terms.value(), IndexRecordOption::Basic)?;
                while documents.doc() != TERMINATED && segment.is_deleted(documents.doc()) {
                    documents.advance();
                }
                if documents.doc() != TERMINATED {
                    let seq = terms.key().last_chunk().ok_or(IndexError::Invalid("has a malformed key"))?;
                    first = Some(Seq(u64::from_be_bytes(*seq)));
                    break;
                }
            }
        }
        Ok(first)
    }
}
