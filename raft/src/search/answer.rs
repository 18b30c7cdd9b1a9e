//! Answers a search from the index and the rows of one replica.
//!
//! Owns: combining the index's candidates with the changes that it lacks, and the bounds on a search's work.
//! Must not know: other shards, or who may read a message.
//! Invariants: each hit is read from the rows as its viewer sees it, and its score and highlights are computed from that text. An
//! answer includes every change that was applied before the search began, or it is marked partial.

use super::Search;
use crate::store::GroupReader;
use messenger_machine::cold::{self, ColdReads, ColdTables};
use messenger_machine::message_search::{self as rows, ViewerAccess};
use messenger_machine::rows::member::SeqRange;
use messenger_machine::split;
use messenger_machine::tables::{TableError, Tables};
use messenger_proto::ids::{Millis, Seq, ShardId, ThreadId};
use messenger_proto::limits::{PAGE_BYTES_MAX, PAGE_MAX};
use messenger_proto::message_search::{Hit, Rank, SearchMessages, SearchMessagesAnswer};
use messenger_proto::reach::Reach;
use messenger_proto::weight;
use messenger_search::{Candidate, Document, IndexError, Query, Request, Snapshot};
use std::collections::{BTreeMap, BTreeSet};

/// The bytes of unindexed rows that a search reads itself, which is about 100 short messages. With more, it waits for the index.
const UNINDEXED_BYTES_MAX: usize = 96 * 1024;
/// The number of candidates that the rows may reject, as when they are from a blocked user, before the search stops.
const REJECTED_MAX: usize = 2_000;
/// The maximum number of candidates that are taken from the index at a time.
const CANDIDATES_MAX: usize = 1_024;

/// A search, and the state that it keeps between attempts.
pub(super) struct Job {
    search: Search,
    shard: ShardId,
    reader: GroupReader,
    query: Query,
    /// The threads that the index may lag behind, each with its last event at the first attempt.
    targets: Option<Vec<(ThreadId, Seq)>>,
    /// The number of withdrawn snapshots at the last attempt.
    withdrawals: u64,
}

/// The result of one attempt at a search.
pub(super) enum Attempt {
    Found(SearchMessagesAnswer),
    /// The index is damaged or too far behind, and the search can still wait for it.
    Behind,
    /// The shard has split since the search was admitted, and no longer has all of its threads.
    WrongShard,
}

impl Job {
    pub(super) fn new(search: Search, shard: ShardId, reader: GroupReader, query: Query) -> Self {
        Self { search, shard, reader, query, targets: None, withdrawals: 0 }
    }

    /// Finds the best matches. `now` decides which messages have expired.
    pub(super) fn attempt(
        &mut self,
        message: &SearchMessages,
        reads: &ColdReads<'_>,
        now: Millis,
        can_wait: bool,
    ) -> Result<Attempt, TableError> {
        let (threads, is_truncated) = rows::searched_threads(&self.reader.view(), message)?;
        let (snapshot, behind) = {
            let state = self.search.state();
            // A rebuild also loses the threads that were fully indexed at the first attempt.
            if std::mem::replace(&mut self.withdrawals, state.withdrawals) != state.withdrawals {
                self.targets = None;
            }
            (state.snapshot.clone(), state.backlog.behind(self.shard, &threads))
        };
        // The rows must not be older than the snapshot, which lacks the threads that a split has removed.
        let local = self.reader.view();
        let view = ColdTables::open(&local, reads)?;
        if split::extent(&view)?.is_some_and(|extent| !message.slots().all(|slot| extent.contains(slot))) {
            return Ok(Attempt::WrongShard);
        }
        let mut targets = if let Some(targets) = self.targets.take() {
            targets
        } else {
            let target = |thread: &ThreadId| Ok((*thread, rows::last_event(&view, *thread)?.unwrap_or_default()));
            behind.iter().map(target).collect::<Result<Vec<_>, TableError>>()?
        };
        let behind: BTreeSet<ThreadId> = behind.into_iter().collect();
        targets.retain(|(thread, _)| behind.contains(thread));

        let limit = message.limit.clamp(1, PAGE_MAX) as usize;
        let SearchMessages { criteria, after, .. } = message;
        let request = Request { query: &self.query, criteria, threads: &threads, after: *after, limit: limit + 1 };
        let access = ViewerAccess::new(&view, message, now)?;
        let mut page = Page {
            tables: &view,
            unloaded: 0,
            lacks_blocks: false,
            request,
            access,
            checked: BTreeSet::new(),
            hits: BTreeMap::new(),
            partial: false,
        };
        let mut outcome = page.add_unindexed(snapshot.as_ref(), &targets);
        if outcome.is_ok() && page.partial && can_wait {
            self.targets = Some(targets);
            return Ok(Attempt::Behind);
        }
        if let Some(snapshot) = &snapshot {
            outcome = outcome.and_then(|()| page.add_indexed(snapshot));
        }
        match outcome {
            Ok(()) => {}
            Err(Failure::Rows(error)) => return Err(error),
            Err(Failure::Index(error)) => {
                self.search.suspect(&error);
                if can_wait {
                    return Ok(Attempt::Behind);
                }
                page.partial = true;
            }
        }
        page.partial |= is_truncated;
        page.finish(limit).map(Attempt::Found)
    }
}

#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error(transparent)]
    Index(#[from] IndexError),
    #[error(transparent)]
    Rows(#[from] TableError),
}

/// The best hits so far. It holds one more than is returned, which shows whether more follow.
struct Page<'a> {
    tables: &'a dyn Tables,
    /// The candidates whose offloaded blocks are being fetched.
    unloaded: usize,
    /// The page is partial in a way that waiting for the index does not change.
    lacks_blocks: bool,
    request: Request<'a>,
    access: ViewerAccess<'a>,
    checked: BTreeSet<(ThreadId, Seq)>,
    hits: BTreeMap<Rank, Hit>,
    partial: bool,
}

impl Page<'_> {
    /// Searches the messages that were sent or changed after the index's last commit.
    fn add_unindexed(&mut self, snapshot: Option<&Snapshot>, targets: &[(ThreadId, Seq)]) -> Result<(), Failure> {
        let mut budget = UNINDEXED_BYTES_MAX;
        for &(thread, last) in targets {
            let after = snapshot.map_or(Ok(Seq(0)), |snapshot| snapshot.indexed_through(thread))?;
            if let Some(snapshot) = snapshot {
                self.lacks_blocks |= snapshot.next_deferred(thread, Seq(0))?.is_some();
            }
            if after >= last {
                continue;
            }
            if budget == 0 {
                self.partial = true;
                break;
            }
            let changes =
                rows::changes(self.tables, thread, SeqRange { first: after.next(), last }, false, &mut budget)?;
            self.lacks_blocks |= !changes.unavailable.is_empty();
            self.partial |= changes.through < last;
            for (seq, change) in changes.messages {
                let mut texts = change.texts.iter().filter_map(|text| str::from_utf8(text).ok());
                if texts.any(|text| self.request.query.find_in(text).is_some()) {
                    self.check(Candidate { thread, seq })?;
                }
            }
        }
        Ok(())
    }

    /// Checks the index's candidates, best first, until the page is full.
    fn add_indexed(&mut self, snapshot: &Snapshot) -> Result<(), Failure> {
        let (mut request, mut rejected) = (self.request, 0);
        loop {
            let mut failure = None;
            let candidates = snapshot.search(&request, &mut |Candidate { thread, seq }| {
                self.access.covers(thread, seq).unwrap_or_else(|error| {
                    failure = Some(error);
                    false
                })
            })?;
            failure.map_or(Ok(()), Err)?;
            self.partial |= candidates.is_truncated;
            let is_last = candidates.ranked.len() < request.limit || candidates.is_truncated;
            for (rank, candidate) in candidates.ranked {
                rejected += usize::from(!self.check(candidate)?);
                let worst = self.hits.keys().next_back();
                if self.hits.len() == self.request.limit && worst.is_some_and(|worst| *worst <= rank) {
                    return Ok(());
                }
                // A cursor at this candidate would reveal a message that the viewer cannot read, so the search ends here.
                if rejected >= REJECTED_MAX || self.unloaded >= self.request.limit {
                    self.partial = true;
                    return Ok(());
                }
                request.after = Some(rank);
            }
            if is_last {
                return Ok(());
            }
            request.limit = CANDIDATES_MAX.min(request.limit * 8);
        }
    }

    /// Adds a candidate if the viewer can read it and it matches. Returns whether it was added.
    fn check(&mut self, Candidate { thread, seq }: Candidate) -> Result<bool, TableError> {
        if !self.checked.insert((thread, seq)) {
            return Ok(false);
        }
        let Some(message) = cold::optional(self.tables, self.access.message(thread, seq))? else {
            self.unloaded += usize::from(self.tables.awaits_blocks());
            self.lacks_blocks = true;
            return Ok(false);
        };
        let Some(message) = message else { return Ok(false) };
        let (content, criteria) = (message.content().unwrap_or_default(), self.request.criteria);
        let text = &*rows::searched_text(content, message.poll());
        let has_attachments = !message.attachments.is_empty();
        let document = Document { thread, seq, id: message.id, authors: &[], has_attachments, text };
        let passes = criteria.sender.as_ref().is_none_or(|author| message.author().id() == Some(author.local()))
            && criteria.has.is_none_or(|has| document.has(has));
        let Some(mut found) = self.request.query.find_in(text).filter(|_| passes) else { return Ok(false) };
        // Clients apply highlights to the content, which does not include a poll's options.
        let length = content.encode_utf16().count();
        found.highlights.retain(|highlight| highlight.end as usize <= length);
        let hit = Hit { message, score: found.score, highlights: found.highlights };
        if !self.request.includes(hit.rank()) {
            return Ok(false);
        }
        self.hits.insert(hit.rank(), hit);
        if self.hits.len() > self.request.limit {
            self.hits.pop_last();
        }
        Ok(true)
    }

    fn finish(self, limit: usize) -> Result<SearchMessagesAnswer, TableError> {
        let (found, mut hits, mut bytes) = (self.hits.len(), Vec::new(), 0);
        for mut hit in self.hits.into_values().take(limit) {
            bytes += weight::BASE + weight::of_message(&hit.message);
            if bytes > PAGE_BYTES_MAX && !hits.is_empty() {
                break;
            }
            self.access.count_receipts(std::slice::from_mut(&mut hit.message))?;
            hits.push(hit);
        }
        Ok(SearchMessagesAnswer { has_more: hits.len() < found, hits, partial: self.partial || self.lacks_blocks })
    }
}
