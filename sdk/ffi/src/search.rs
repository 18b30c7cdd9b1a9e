//! Message search.
//!
//! Owns: the exported records and calls of local and server search.
//! Must not know: how text is matched.

use crate::client::Client;
use crate::convert::{convert_all, parse_optional, signed, unsigned};
use crate::error::Result;
use crate::message::Message;
use messenger_client::{messenger as rust, readable};

/// A search of readable threads.
#[derive(uniffi::Record)]
pub struct SearchQuery {
    /// Words that must all match.
    pub text: String,
    #[uniffi(default = None)]
    pub thread_id: Option<String>,
    #[uniffi(default = None)]
    pub sender_id: Option<String>,
    /// A message id or a time.
    #[uniffi(default = None)]
    pub since: Option<String>,
    /// A message id or a time.
    #[uniffi(default = None)]
    pub until: Option<String>,
    /// `attachment` or `link`.
    #[uniffi(default = None)]
    pub has: Option<String>,
    /// The page size, from 1 to 100.
    #[uniffi(default = None)]
    pub limit: Option<i32>,
    #[uniffi(default = None)]
    pub cursor: Option<String>,
}

impl SearchQuery {
    fn parse(self) -> Result<readable::SearchQuery> {
        let mut query = readable::SearchQuery::new(self.text);
        query.thread_id = parse_optional(self.thread_id.as_deref())?;
        query.from = parse_optional(self.sender_id.as_deref())?;
        query.since = self.since;
        query.until = self.until;
        query.has = self.has;
        query.limit = self.limit.map(|limit| unsigned("limit", limit)).transpose()?;
        query.cursor = self.cursor;
        Ok(query)
    }
}

/// A match, as UTF-8 byte offsets in the text of the message. The end is exclusive.
#[derive(uniffi::Record)]
pub struct Highlight {
    pub start: i64,
    pub end: i64,
}

/// A matching message.
#[derive(uniffi::Record)]
pub struct SearchResult {
    pub message: Message,
    pub score: f64,
    pub highlights: Vec<Highlight>,
}

impl From<rust::SearchResult> for SearchResult {
    fn from(result: rust::SearchResult) -> Self {
        let highlights = result.highlights.iter().map(|it| Highlight { start: signed(it.start), end: signed(it.end) });
        Self { message: result.message.into(), score: result.score, highlights: highlights.collect() }
    }
}

/// A page of results.
#[derive(uniffi::Record)]
pub struct SearchPage {
    pub results: Vec<SearchResult>,
    pub next_cursor: Option<String>,
    /// Whether results may be missing because a shard did not respond.
    pub partial: bool,
}

#[uniffi::export]
impl Client {
    /// Searches this device's store, including encrypted threads. Returns up to `count` messages, newest first.
    pub async fn search_stored(&self, text: String, thread: Option<String>, count: i32) -> Result<Vec<Message>> {
        let (thread, count) = (parse_optional(thread.as_deref())?, unsigned("count", count)?);
        self.call_blocking(move |messenger| Ok(convert_all(messenger.search_stored(&text, thread, count)?))).await
    }

    /// Searches readable threads on the server.
    pub async fn search(&self, query: SearchQuery) -> Result<SearchPage> {
        let query = query.parse()?;
        let page = self.call(|messenger| async move { Ok(messenger.search(&query).await?) }).await?;
        Ok(SearchPage { results: convert_all(page.results), next_cursor: page.next_cursor, partial: page.partial })
    }
}
