//! The `/search` and `/search-all` commands.
//!
//! Owns: where a search runs, and the text of its results.
//! Must not know: how the server matches and ranks messages.
//! Invariants: `/search` in an encrypted conversation sends nothing to the server; a result from the server is not shown if its
//! thread was seen as encrypted; an excerpt is one line of printable text.

use super::conversation::Conversation;
use super::names;
use super::view::{Style, title};
use messenger_client::e2e::{Record, RecordKind};
use messenger_client::messenger::{Author, Result};
use messenger_client::readable::SearchQuery;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::message_search::Has;
use messenger_proto::url_text::has_link;
use std::ops::Range;

/// The number of results from the server, and of results from this device.
const RESULTS_MAX: usize = 20;
/// Characters of an excerpt before its first match.
const CONTEXT: usize = 40;
/// Characters of an excerpt.
const EXCERPT_MAX: usize = 160;

/// A message that matches.
struct Hit {
    thread: ThreadId,
    sender: UserId,
    author: Author,
    created_at: String,
    excerpt: String,
}

/// A search as the user typed it.
#[derive(Debug, Default, PartialEq, Eq)]
struct Typed<'a> {
    words: String,
    /// The name after `from:`.
    from: Option<&'a str>,
    has: Option<Has>,
}

impl<'a> Typed<'a> {
    /// Separates the filters from the words. A filter inside quotes is text.
    fn parse(line: &'a str) -> Self {
        let (mut typed, mut words, mut is_quoted) = (Self::default(), Vec::new(), false);
        for word in line.split(' ') {
            match word.split_once(':').filter(|_| !is_quoted) {
                Some(("from", name)) if !name.is_empty() => typed.from = Some(name.trim_start_matches('@')),
                Some(("has", "link")) => typed.has = Some(Has::Link),
                Some(("has", "file" | "attachment")) => typed.has = Some(Has::Attachment),
                _ => words.push(word),
            }
            is_quoted ^= word.matches('"').count() % 2 == 1;
        }
        Self { words: words.join(" ").trim().to_owned(), ..typed }
    }
}

/// Returns the part of a text around its first match, with the matches emphasized. Matches are byte ranges.
fn excerpt(style: Style, text: &str, matches: &[Range<usize>]) -> String {
    let first = matches.iter().map(|range| range.start).min().unwrap_or(0);
    let before = text.char_indices().take_while(|(at, _)| *at < first).count();
    let skipped = before.saturating_sub(CONTEXT);
    let mut characters = text.char_indices().skip(skipped);
    let marked: Vec<(bool, char)> = characters
        .by_ref()
        .take(EXCERPT_MAX)
        .map(|(at, character)| (matches.iter().any(|range| range.contains(&at)), character))
        .collect();
    let mut line = String::from(if skipped > 0 { "…" } else { "" });
    for run in marked.chunk_by(|one, other| one.0 == other.0) {
        let part = title(&run.iter().map(|(_, character)| character).collect::<String>());
        line.push_str(&if run[0].0 { style.paint("1;4", &part) } else { part });
    }
    line + if characters.next().is_some() { "…" } else { "" }
}

/// Returns the first occurrence of a text in any case, as the key store finds it.
fn occurrence(text: &str, words: &str) -> Option<Range<usize>> {
    let start = text.to_lowercase().find(&words.to_lowercase())?;
    let end = start + words.to_lowercase().len();
    // A character's length can change with its case.
    let original = |offset: usize| {
        let mut lowered = 0;
        let reached = text.char_indices().find(|(_, character)| {
            let is_reached = lowered >= offset;
            lowered += character.to_lowercase().map(char::len_utf8).sum::<usize>();
            is_reached
        });
        reached.map_or(text.len(), |(at, _)| at)
    };
    Some(original(start)..original(end))
}

impl Conversation {
    /// Whether the conversation is readable. A restored backup or a received ciphertext can mark it as encrypted while it is open.
    fn is_still_readable(&self) -> Result<bool> {
        Ok(self.view.is_readable && !self.messenger.key_store().was_encrypted(self.thread.id)?)
    }

    /// Searches this conversation: on the server if it is readable, and otherwise on this device.
    pub(super) async fn search(&mut self, words: &str) -> Result<String> {
        let thread = Some(self.thread.id);
        if self.is_still_readable()? {
            self.on_server(words, thread).await
        } else {
            self.on_device(words, thread).await
        }
    }

    /// Searches the encrypted conversations on this device, and the readable ones on the server.
    pub(super) async fn search_all(&mut self, words: &str) -> Result<String> {
        let stored = self.on_device(words, None).await?;
        let readable = self.on_server(words, None).await;
        let failed = |error| self.view.notice(&format!("the server's search failed: {error}"));
        Ok(format!("{stored}\n{}", readable.unwrap_or_else(failed)))
    }

    /// Whether a stored message passes the filters. The name is compared with those already known, so no request reveals it.
    fn passes(&self, record: &Record, typed: &Typed<'_>) -> Result<bool> {
        let (sender, key_store) = (&record.sender, self.messenger.key_store());
        let is_sender = |name: &str| match name {
            "me" => sender == key_store.user(),
            _ => name == sender.as_str() || name.to_lowercase() == self.view.names.of(sender).to_lowercase(),
        };
        Ok(typed.from.is_none_or(is_sender)
            && match typed.has {
                Some(Has::Link) => has_link(&record.text),
                Some(Has::Attachment) => !key_store.files(record.thread, record.id)?.is_empty(),
                None => true,
            })
    }

    async fn on_device(&mut self, line: &str, thread: Option<ThreadId>) -> Result<String> {
        let (typed, mut hits) = (Typed::parse(line), Vec::new());
        let words = typed.words.as_str();
        let records = self.messenger.key_store().search(words, thread, usize::MAX)?;
        if thread.is_none() && typed.from.is_some() {
            let senders: Vec<&UserId> = records.iter().map(|record| &record.sender).collect();
            self.view.names.learn(self.messenger.rest(), senders.into_iter()).await;
        }
        for record in records {
            if !self.passes(&record, &typed)? {
                continue;
            }
            // The server searches readable threads.
            if record.kind == RecordKind::Encrypted || self.messenger.key_store().was_encrypted(record.thread)? {
                hits.push(self.stored_hit(record, words)?);
            }
            if hits.len() > RESULTS_MAX {
                break;
            }
        }
        let has_more = hits.len() > RESULTS_MAX;
        hits.truncate(RESULTS_MAX);
        Ok(self.results(&hits, has_more, "on this device").await)
    }

    fn stored_hit(&self, record: Record, words: &str) -> Result<Hit> {
        let mut text = record.text;
        for file in self.messenger.key_store().files(record.thread, record.id)? {
            text = format!("{text} [{}]", file.name);
        }
        let mut excerpt = excerpt(self.view.style, &text, occurrence(&text, words).as_slice());
        if record.kind == RecordKind::Plain {
            excerpt.push_str(&self.view.style.dim(" (not encrypted)"));
        }
        Ok(Hit {
            thread: record.thread,
            sender: record.sender,
            author: Author::User,
            created_at: record.created_at,
            excerpt,
        })
    }

    async fn on_server(&mut self, line: &str, thread: Option<ThreadId>) -> Result<String> {
        let Typed { words, from, has } = Typed::parse(line);
        let mut query = SearchQuery::new(words);
        query.has = has.map(|has| has.as_str().to_owned());
        if from == Some("me") {
            query.from = Some(self.messenger.key_store().user().clone());
        } else if let Some(name) = from {
            // A user with an external token may have no profile.
            query.from = names::find(self.messenger.rest(), name).await?.or_else(|| UserId::new(name).ok());
            if query.from.is_none() {
                return Ok(self.view.notice(&format!("no user is named {}", title(name))));
            }
        }
        (query.thread_id, query.limit) = (thread, u32::try_from(RESULTS_MAX).ok());
        let page = self.messenger.search(&query).await?;
        let mut hits = Vec::new();
        for result in page.results.iter().filter(|result| result.message.has_text()).take(RESULTS_MAX) {
            let message = &result.message;
            let matches = &result.highlights[..result.highlights.len().min(EXCERPT_MAX)];
            hits.push(Hit {
                thread: message.thread_id,
                sender: message.sender_id.clone(),
                author: message.author.clone(),
                created_at: message.created_at.clone(),
                excerpt: excerpt(self.view.style, &message.text, matches),
            });
        }
        let text = self.results(&hits, page.next_cursor.is_some(), "on the server").await;
        if page.partial {
            return Ok(format!(
                "{text}\n{}",
                self.view.notice("part of the cluster did not respond; results may be missing")
            ));
        }
        Ok(text)
    }

    async fn results(&mut self, hits: &[Hit], has_more: bool, place: &str) -> String {
        let senders: Vec<&UserId> = hits.iter().map(|hit| &hit.sender).collect();
        self.view.names.learn(self.messenger.rest(), senders.into_iter()).await;
        let view = &self.view;
        let mut lines = vec![view.notice(&match hits.len() {
            count if has_more => format!("the first {count} results {place}; narrow the search to see others"),
            0 => format!("no results {place}"),
            1 => format!("1 result {place}"),
            count => format!("{count} results {place}"),
        })];
        for hit in hits {
            let elsewhere = if hit.thread == self.thread.id { String::new() } else { format!(" in {}", hit.thread) };
            let heading = view.style.dim(&format!("{}{elsewhere}", view.clock.dated(&hit.created_at)));
            lines.push(format!("  {heading} {}: {}", view.author_name(&hit.sender, &hit.author), hit.excerpt));
        }
        lines.join("\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const PLAIN: Style = Style { colours: false };

    #[test]
    fn an_excerpt_surrounds_the_first_match_and_emphasizes_it() {
        let text = format!("{}İ Needle{}", "字".repeat(100), "b".repeat(200));
        let found = occurrence(&text, "nEEDLE");
        assert_eq!(&text[found.clone().unwrap()], "Needle");
        let expected = format!("…{}İ \x1b[1;4mNeedle\x1b[0m{}…", "字".repeat(38), "b".repeat(114));
        assert_eq!(excerpt(Style { colours: true }, &text, found.as_slice()), expected);
        assert_eq!(excerpt(PLAIN, "a\nb\x1b[2J", &[]), "a b\u{fffd}[2J");
    }

    #[test]
    fn filters_are_separated_from_words_outside_quotes() {
        assert_eq!(
            Typed::parse("from:@eve has:link"),
            Typed { words: String::new(), from: Some("eve"), has: Some(Has::Link) }
        );
        let words = "\"sent from:eve\"  at 10:30";
        assert_eq!(
            Typed::parse(&format!("{words} has:file")),
            Typed { words: words.into(), from: None, has: Some(Has::Attachment) }
        );
    }

    proptest! {
        #[test]
        fn an_excerpt_is_one_short_printable_line(text in "(?s)([\\x00-\\x9f]|.){0,300}", start in 0..400usize, end in 0..400usize) {
            let line = excerpt(PLAIN, &text, &[start..end, end..start]);
            prop_assert!(line.chars().count() <= EXCERPT_MAX + 2 && !line.chars().any(char::is_control));
        }
    }
}
