//! Message search, on this device and on the server.
//!
//! Owns: where a search may run, and filtering the server's results.
//! Must not know: how messages are matched or ranked.
//! Invariants: a search of an encrypted thread sends nothing to the server, and no result from the server belongs to a thread that
//! this device has seen as encrypted.

use super::history::{check_count, unstored};
use super::{Error, ErrorKind, Message, Messenger, Result};
use crate::readable::{Encryption, SearchQuery};
use messenger_proto::ids::ThreadId;
use std::ops::Range;

/// A page of results from the server.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct SearchPage {
    /// The best match is first.
    pub results: Vec<SearchResult>,
    /// `None` on the last page.
    pub next_cursor: Option<String>,
    /// Whether results may be missing because a shard did not respond.
    pub partial: bool,
}

/// A message that matches a search.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct SearchResult {
    /// The message.
    pub message: Message,
    /// Higher is better. Scores are comparable only within one search.
    pub score: f64,
    /// The matching parts of the text, as byte ranges that are always valid for slicing it.
    pub highlights: Vec<Range<usize>>,
}

impl Messenger {
    /// Returns up to `count` stored messages whose text or file names contain `text` in any letter case, newest first. It sends no
    /// request, and reads every stored message of the thread, or of all threads.
    ///
    /// # Errors
    /// `invalid_argument` if `count` exceeds 1,000; the store failed.
    pub fn search_stored(&self, text: &str, thread: Option<ThreadId>, count: usize) -> Result<Vec<Message>> {
        check_count(count)?;
        self.ensure_open()?;
        let records = self.key_store().search(text, thread, count)?;
        records.into_iter().map(|record| Message::load(self.key_store(), record)).collect()
    }

    /// A non-member cannot retrieve a thread's kind, but can search it if it is a public channel.
    async fn is_encrypted_for_search(&self, thread: ThreadId) -> Result<bool> {
        match self.kind_of(thread).await {
            Err(error) if error.code() == "not_a_member" && !self.key_store().was_encrypted(thread)? => Ok(false),
            kind => Ok(kind? == Encryption::E2e),
        }
    }

    /// Searches the user's readable threads and public channels on the server.
    ///
    /// # Errors
    /// `not_searchable` if the query names an encrypted thread; `readable_not_allowed`; the request failed.
    pub async fn search(&self, query: &SearchQuery) -> Result<SearchPage> {
        self.ensure_usable(Encryption::Server)?;
        if let Some(thread) = query.thread_id
            && self.is_encrypted_for_search(thread).await?
        {
            let message = "the server cannot search an encrypted thread; search the stored messages instead";
            return Err(Error::new(ErrorKind::InvalidRequest, "not_searchable", message));
        }
        let page = self.rest().search(query).await?;
        self.with_store(move |key_store| {
            let mut results = Vec::new();
            for result in page.results {
                let Some(message) = unstored(&result.message, key_store.user()) else { continue };
                if !key_store.was_encrypted(message.thread_id)? {
                    let highlights = result.highlights.iter().filter_map(|part| part.bytes_in(&message.text)).collect();
                    results.push(SearchResult { message, score: result.score, highlights });
                }
            }
            Ok(SearchPage { results, next_cursor: page.next_cursor, partial: page.partial })
        })
        .await
    }
}
