//! Finds the best candidates for a query in some threads.
//!
//! Owns: the intersection of posting lists, and the bounds on its work.
//! Must not know: who may read a message.
//! Invariants: every matching document is a candidate, with the score that [`Query::find_in`] gives its text. A candidate may fail
//! to match only if the query has a prefix. Posting lists skip to the requested threads, so other threads add little work.

use crate::index::IndexError;
use crate::query::{Clause, OCCURRENCES_MAX, Query};
use crate::schema::{self, LABELS, START_CHARS_MAX, STARTS, THREAD, WORDS};
use crate::snapshot::Snapshot;
use messenger_proto::ids::{MessageId, Seq, ThreadId};
use messenger_proto::message_search::{Criteria, Rank};
use std::cmp::Reverse;
use std::collections::binary_heap::PeekMut;
use std::collections::{BTreeMap, BinaryHeap};
use std::io;
use tantivy::postings::{Postings, SegmentPostings};
use tantivy::schema::IndexRecordOption;
use tantivy::{DocId, DocSet, InvertedIndexReader, SegmentReader, TERMINATED};

/// If a prefix starts more words than this in a segment, only its first characters are looked up.
const EXPANSIONS_MAX: usize = 128;
/// The number of posting list steps and positions after which a search stops.
const WORK_MAX: usize = 20_000_000;

/// What to search for.
#[derive(Debug, Clone, Copy)]
pub struct Request<'a> {
    /// The parsed form of the text in `criteria`.
    pub query: &'a Query,
    /// The filters.
    pub criteria: &'a Criteria,
    /// The threads to search.
    pub threads: &'a [ThreadId],
    /// Only candidates that follow this rank.
    pub after: Option<Rank>,
    /// The maximum number of candidates.
    pub limit: usize,
}

impl Request<'_> {
    /// Whether a rank lies after the cursor, and its message in the requested period.
    #[must_use]
    pub fn includes(&self, rank: Rank) -> bool {
        self.after.is_none_or(|after| rank > after)
            && self.criteria.after.is_none_or(|after| rank.id > after)
            && self.criteria.before.is_none_or(|before| rank.id < before)
    }
}

/// The location of a message that probably matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Candidate {
    /// The thread.
    pub thread: ThreadId,
    /// The message's sequence number.
    pub seq: Seq,
}

/// The best candidates.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Candidates {
    /// The candidates, best first.
    pub ranked: BTreeMap<Rank, Candidate>,
    /// The search was too expensive to finish, so some may be missing.
    pub is_truncated: bool,
}

impl Snapshot {
    /// The best candidates among those that `admit` accepts.
    ///
    /// # Errors
    /// [`IndexError`] when the files are damaged.
    pub fn search(
        &self,
        request: &Request<'_>,
        admit: &mut dyn FnMut(Candidate) -> bool,
    ) -> Result<Candidates, IndexError> {
        let (mut ranked, mut work) = (BTreeMap::new(), 0);
        for (position, segment) in self.searcher.segment_readers().iter().enumerate() {
            let Some(mut lists) = Lists::open(segment, request)? else { continue };
            let [id_high, id_low, seq, length] = self.columns(position)?;
            let mut next = 0;
            while let Some(doc) = lists.seek(next, &mut work) {
                next = doc + 1;
                if segment.is_deleted(doc) {
                    continue;
                }
                let Some(score) = lists.score(length.get_val(doc) as u32, &mut work) else { continue };
                let worst: Option<Rank> = ranked.keys().next_back().copied().filter(|_| ranked.len() >= request.limit);
                if worst.is_some_and(|worst| score < worst.score) {
                    continue;
                }
                let id = MessageId(u128::from(id_high.get_val(doc)) << 64 | u128::from(id_low.get_val(doc)));
                let rank = Rank { score, id };
                let is_marker = score == 0 && id == schema::MARKER_ID;
                if is_marker || worst.is_some_and(|worst| rank >= worst) || !request.includes(rank) {
                    continue;
                }
                let candidate = Candidate { thread: lists.thread(), seq: Seq(seq.get_val(doc)) };
                if admit(candidate) {
                    ranked.insert(rank, candidate);
                    if ranked.len() > request.limit {
                        ranked.pop_last();
                    }
                }
            }
        }
        Ok(Candidates { ranked, is_truncated: work > WORK_MAX })
    }
}

/// The documents that are in any of several posting lists.
struct Union {
    lists: Vec<SegmentPostings>,
    /// The current document of each list, with the list's index.
    heads: BinaryHeap<Reverse<(DocId, usize)>>,
}

impl Union {
    fn of(lists: Vec<SegmentPostings>) -> Option<Self> {
        let heads = lists.iter().enumerate().map(|(index, list)| Reverse((list.doc(), index))).collect();
        (!lists.is_empty()).then_some(Self { lists, heads })
    }

    fn seek(&mut self, target: DocId, work: &mut usize) -> DocId {
        while let Some(mut head) = self.heads.peek_mut() {
            let Reverse((doc, index)) = *head;
            if doc >= target {
                return doc;
            }
            *work += 1;
            match self.lists[index].seek(target) {
                TERMINATED => drop(PeekMut::pop(head)),
                doc => *head = Reverse((doc, index)),
            }
        }
        TERMINATED
    }
}

/// The posting lists of a request in one segment.
struct Lists<'a> {
    /// Each clause, with the lists of its exact terms.
    clauses: Vec<(&'a Clause, Vec<SegmentPostings>)>,
    /// The threads, followed by the labels and the prefixes.
    filters: Vec<Union>,
    /// The thread of each list in the first filter.
    threads: Vec<ThreadId>,
    starts: Vec<u32>,
    positions: Vec<u32>,
}

impl<'a> Lists<'a> {
    /// Returns `None` if no document of the segment can match.
    fn open(segment: &SegmentReader, request: &Request<'a>) -> Result<Option<Self>, IndexError> {
        let (words, mut clauses) = (segment.inverted_index(WORDS)?, Vec::new());
        for clause in &request.query.clauses {
            let is_phrase = clause.exact.len() > 1;
            let record =
                if is_phrase { IndexRecordOption::WithFreqsAndPositions } else { IndexRecordOption::WithFreqs };
            let lists = clause.exact.iter().map(|term| postings(&words, term.text.as_bytes(), record));
            let Some(lists) = lists.collect::<io::Result<Option<Vec<_>>>>()? else { return Ok(None) };
            clauses.push((clause, lists));
        }
        let mut filters = Vec::new();
        let sender = request.criteria.sender.as_ref().map(|author| schema::author_label(author.local()));
        for label in sender.as_deref().into_iter().chain(request.criteria.has.map(schema::has_label)) {
            let list = postings(&*segment.inverted_index(LABELS)?, label, IndexRecordOption::Basic)?;
            filters.push(Union::of(Vec::from_iter(list)));
        }
        for prefix in request.query.clauses.iter().filter_map(|clause| clause.prefix.as_ref()) {
            filters.push(Union::of(expand(segment, &prefix.text)?));
        }
        let Some(mut filters) = filters.into_iter().collect::<Option<Vec<_>>>() else { return Ok(None) };
        // There can be thousands of threads, so they are looked up only in a segment that has all other terms.
        let (index, mut threads, mut lists) = (segment.inverted_index(THREAD)?, Vec::new(), Vec::new());
        for thread in request.threads {
            if let Some(list) = postings(&index, &schema::thread_key(*thread), IndexRecordOption::Basic)? {
                threads.push(*thread);
                lists.push(list);
            }
        }
        let Some(of_threads) = Union::of(lists) else { return Ok(None) };
        filters.insert(0, of_threads);
        Ok(Some(Self { clauses, filters, threads, starts: Vec::new(), positions: Vec::new() }))
    }

    /// Moves to the first document from `target` on that is in all lists.
    fn seek(&mut self, mut target: DocId, work: &mut usize) -> Option<DocId> {
        'lists: while target != TERMINATED && *work <= WORK_MAX {
            for filter in &mut self.filters {
                let doc = filter.seek(target, work);
                if doc > target {
                    target = doc;
                    continue 'lists;
                }
            }
            for list in self.clauses.iter_mut().flat_map(|(_, lists)| lists) {
                *work += 1;
                let doc = if list.doc() < target { list.seek(target) } else { list.doc() };
                if doc > target {
                    target = doc;
                    continue 'lists;
                }
            }
            return Some(target);
        }
        None
    }

    /// The thread of the current document.
    fn thread(&self) -> ThreadId {
        let Reverse((_, index)) = self.filters[0].heads.peek().expect("the current document is in a thread's list");
        self.threads[*index]
    }

    /// The score of the current document, or `None` if it lacks a phrase.
    fn score(&mut self, length_class: u32, work: &mut usize) -> Option<u32> {
        let mut score = 0;
        for (clause, lists) in &mut self.clauses {
            let occurrences = match lists.as_mut_slice() {
                [] => 1,
                [only] => only.term_freq() as usize,
                [first, rest @ ..] => {
                    first.positions(&mut self.starts);
                    for (list, term) in rest.iter_mut().zip(&clause.exact[1..]) {
                        list.positions(&mut self.positions);
                        *work += self.starts.len() + self.positions.len();
                        self.starts.retain(|start| self.positions.binary_search(&(start + term.offset)).is_ok());
                        if self.starts.is_empty() {
                            return None;
                        }
                    }
                    self.starts.len()
                }
            };
            score += clause.score(occurrences.min(OCCURRENCES_MAX), length_class);
        }
        Some(score)
    }
}

fn postings(
    index: &InvertedIndexReader,
    term: &[u8],
    record: IndexRecordOption,
) -> io::Result<Option<SegmentPostings>> {
    index.terms().get(term)?.map(|info| index.read_postings_from_terminfo(&info, record)).transpose()
}

/// Posting lists that together contain every document with a word that starts with `prefix`.
fn expand(segment: &SegmentReader, prefix: &str) -> Result<Vec<SegmentPostings>, IndexError> {
    let start = prefix.char_indices().nth(START_CHARS_MAX).map_or(prefix, |(at, _)| &prefix[..at]);
    if start != prefix {
        let words = segment.inverted_index(WORDS)?;
        // No UTF-8 text contains the byte 0xff.
        let mut range = words.terms().range().ge(prefix).lt([prefix.as_bytes(), &[0xff]].concat()).into_stream()?;
        let infos = std::iter::from_fn(|| range.next().map(|(_, info)| info.clone()));
        let infos: Vec<_> = infos.take(EXPANSIONS_MAX + 1).collect();
        if infos.len() <= EXPANSIONS_MAX {
            let lists = infos.iter().map(|info| words.read_postings_from_terminfo(info, IndexRecordOption::Basic));
            return Ok(lists.collect::<io::Result<_>>()?);
        }
    }
    Ok(Vec::from_iter(postings(&*segment.inverted_index(STARTS)?, start.as_bytes(), IndexRecordOption::Basic)?))
}
