//! Rows that message search reads.
//!
//! Owns: which messages of a readable thread changed in a range of events, and which of them a viewer can read.
//! Must not know: how the index works, or the query syntax.
//! Invariants: changes nothing. Every change to the text of a message has an event number in its thread, so an index that is
//! current up to one event is brought up to date by [`changes`] alone. [`ViewerAccess`] applies the same rules as history,
//! or as the preview in a public channel that the viewer has not joined.

use crate::channels::{directory, preview};
use crate::cold::{self, Outlines};
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rows::of_message::of_message;
use crate::engine::rows::shard::ShardKey;
use crate::engine::rule::{Lookup, Read};
use crate::engine::step::{Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::disappear;
use crate::messages::query::receipts;
use crate::messages::rows::event::EventKey;
use crate::messages::rows::message::{self, MessageKey, MessageRow};
use crate::search::rows::readable_thread::ReadableThreadKey;
use crate::threads::membership;
use crate::threads::recent;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::SeqRange;
use crate::threads::view::View;
use crate::users::rows::earlier_text::EarlierTextKey;
use bytes::Bytes;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::event::ThreadEventBody;
use messenger_proto::ids::{MessageId, Millis, Seq, ThreadId};
use messenger_proto::message_search::{ReadableThreads, ReadableThreadsQuery, SearchMessages, SearchMessagesAnswer};
use messenger_proto::model::Message;
use messenger_proto::polls::Poll;
use messenger_proto::reach::Reach;
use messenger_proto::slot::Slot;
use std::borrow::Cow;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};

/// The number of bytes that reading a row counts for, in addition to its text.
pub const ROW_COST: usize = 400;
/// The number of public channels that a search covers in one shard, in addition to the viewer's own threads.
const PUBLIC_CHANNELS_MAX: usize = 10_000;

impl Lookup for ReadableThreadsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ReadableThreads, Stop> {
        let (entries, is_partial) = recent::working_set(tables, &self.user, false)?;
        let readable = entries.into_iter().filter(|(_, row)| row.readable);
        Ok(ReadableThreads { threads: readable.map(|(thread, _)| thread).collect(), is_partial })
    }
}

/// Finds messages by their text. The index is local to a replica, and only queries use it.
pub trait MessageIndex {
    /// The best matches of a search that its viewer may run, or `None` if the caller must wait for the index and repeat the query.
    ///
    /// # Errors
    /// [`TableError`] when storage fails or a row is corrupt.
    fn search(&mut self, query: &SearchMessages, now: Millis) -> Result<Option<SearchResult>, TableError>;
}

/// The matches of a search, or the reason why the index rejected it.
pub type SearchResult = Result<SearchMessagesAnswer, Refusal>;

/// The rows decide whether the search is allowed, and the index finds the matches.
impl Read for SearchMessages {
    fn read(
        &self,
        tables: &dyn Tables,
        index: &mut dyn MessageIndex,
        now: Millis,
    ) -> Result<Option<SearchMessagesAnswer>, Stop> {
        for thread in self.threads.iter().filter(|_| self.is_explicit) {
            if !is_open(tables, self, *thread)? && !View::open(tables, *thread, &self.viewer)?.head.readable {
                let detail = "the thread is end-to-end encrypted, so only its members' devices can search it";
                return refuse(ErrorCode::NotSearchable, detail);
            }
        }
        index.search(self, now)?.transpose().map_err(Stop::Refused)
    }

    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        for thread in self.threads.iter().filter(|_| self.is_explicit) {
            if membership::is_arriving(tables, *thread, &self.viewer)? {
                return Ok(None);
            }
        }
        Ok(Some(self))
    }
}

/// Whether a search may read a thread without membership.
fn is_open(tables: &dyn Tables, query: &SearchMessages, thread: ThreadId) -> Result<bool, TableError> {
    Ok(query.public.is_some() && preview::is_open_to(tables, thread, &query.viewer)?)
}

/// The threads in which a search looks for candidates, and whether some were omitted. [`ViewerAccess`] checks each candidate.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn searched_threads(tables: &dyn Tables, query: &SearchMessages) -> Result<(Vec<ThreadId>, bool), TableError> {
    let mut threads = if query.is_shard_wide() {
        directory::public(tables, &query.viewer, PUBLIC_CHANNELS_MAX + 1)?
    } else {
        Vec::new()
    };
    let is_truncated = threads.len() > PUBLIC_CHANNELS_MAX;
    threads.extend(&query.threads);
    threads.sort_unstable();
    threads.dedup();
    Ok((threads, is_truncated))
}

/// Up to `limit` readable threads of the shard that follow `after` in key order. There are none while a backup is being loaded,
/// because a thread's rows may be incomplete.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn readable_threads(
    tables: &dyn Tables,
    after: Option<ThreadId>,
    limit: usize,
) -> Result<Vec<ThreadId>, TableError> {
    if rows::get_shared(tables, &ShardKey)?.is_some_and(|shard| shard.lacks_rows()) {
        return Ok(Vec::new());
    }
    let mut range = KeyWriter::of::<ReadableThreadKey>().range();
    if let Some(thread) = after {
        range = range.after(&ReadableThreadKey { thread });
    }
    let found = rows::collect::<ReadableThreadKey>(tables, &range, Direction::Forward, limit)?;
    Ok(found.into_iter().map(|(key, _)| key.thread).collect())
}

/// The smallest range of slots that holds all of the shard's readable threads, if it has any.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn readable_slots(tables: &dyn Tables) -> Result<Option<Range<u16>>, TableError> {
    let all = KeyWriter::of::<ReadableThreadKey>().range();
    let outermost = |direction| {
        let found = rows::collect::<ReadableThreadKey>(tables, &all, direction, 1)?;
        Ok::<_, TableError>(found.first().map(|(key, _)| Slot::of_thread(key.thread).get()))
    };
    Ok(outermost(Direction::Forward)?.zip(outermost(Direction::Backward)?).map(|(first, last)| first..last + 1))
}

/// The number of a thread's last event, or `None` unless the thread is readable.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn last_event(tables: &dyn Tables, thread: ThreadId) -> Result<Option<Seq>, TableError> {
    Ok(rows::get(tables, &HeadKey { thread })?.filter(|head| head.readable).map(|head| head.seq))
}

/// The current state of a message that was sent or changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// The message's id.
    pub id: MessageId,
    /// The ids of the user or the incoming webhook that wrote its texts. A user's id is the local one.
    pub authors: Vec<String>,
    /// Whether it has attachments.
    pub has_attachments: bool,
    /// Its text, and the earlier texts that members who block the sender still see. Empty if it was deleted.
    pub texts: Vec<Bytes>,
    /// Whether it may have had another text before.
    pub replaces: bool,
}

/// The messages that some events sent or changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Changes {
    /// The messages, by their sequence numbers.
    pub messages: BTreeMap<Seq, Change>,
    /// The messages that are omitted, because their blocks are unavailable.
    pub unavailable: BTreeSet<Seq>,
    /// The last event that is covered.
    pub through: Seq,
}

/// Reads the messages that the events in `range` sent or changed. Each row is charged to `budget`, and the result covers fewer
/// events, but at least one, if that runs out. With `only_sends`, the caller knows that the events changed no text.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn changes(
    tables: &dyn Tables,
    thread: ThreadId,
    range: SeqRange,
    only_sends: bool,
    budget: &mut usize,
) -> Result<Changes, TableError> {
    let (mut messages, mut unavailable, mut through) = (BTreeMap::new(), BTreeSet::new(), range.last);
    // Each of the two scans can use half of the budget, so that neither keeps the other from advancing.
    let reserved = if only_sends { 0 } else { *budget / 2 };
    let mut spend = |seq: Seq, cost: usize, floor: usize, through: &mut Seq| {
        *budget = budget.saturating_sub(cost);
        if *budget > floor {
            return ControlFlow::Continue(());
        }
        *through = seq;
        ControlFlow::Break(())
    };
    let mut sent = |key: MessageKey, row: &[u8]| {
        let Some(row) = cold::optional(tables, cold::full_row(tables, key, row))? else {
            unavailable.insert(key.seq);
            return Ok(spend(key.seq, ROW_COST, reserved, &mut through));
        };
        let change = change(tables, key, row, false)?;
        let cost = change.cost();
        messages.insert(key.seq, change);
        Ok(spend(key.seq, cost, reserved, &mut through))
    };
    if range.first == range.last {
        // A single lookup is much cheaper than a scan.
        let key = MessageKey { thread, seq: range.first };
        tables.get_outline(&key.encode())?.map(|row| sent(key, &row)).transpose()?;
    } else {
        let keys = message::messages(thread, range);
        rows::scan(&Outlines(tables), &keys, Direction::Forward, sent)?;
    }
    if !only_sends {
        let keys = KeyWriter::of::<EventKey>().thread(thread).numbers(range.first, through);
        rows::scan::<EventKey>(tables, &keys, Direction::Forward, |event, row| {
            let mut cost = ROW_COST;
            if let Some(seq) = rewritten(&rows::decode::<EventKey>(Bytes::copy_from_slice(row))?.body) {
                match messages.entry(seq) {
                    Entry::Occupied(known) => known.into_mut().replaces = true,
                    Entry::Vacant(vacant) => {
                        if let Some(change) = cold::optional(tables, current(tables, thread, seq))? {
                            cost = vacant.insert(change).cost();
                        } else {
                            unavailable.insert(seq);
                        }
                    }
                }
            }
            Ok(spend(event.seq, cost, 0, &mut through))
        })?;
        messages.retain(|seq, _| *seq <= through);
        unavailable.retain(|seq| *seq <= through);
    }
    Ok(Changes { messages, unavailable, through })
}

/// The current state of a message, which replaces any indexed one.
///
/// # Errors
/// [`TableError`] when storage fails, or the row is missing or unavailable.
pub fn current(tables: &dyn Tables, thread: ThreadId, seq: Seq) -> Result<Change, TableError> {
    let key = MessageKey { thread, seq };
    change(tables, key, rows::expect(tables, &key)?, true)
}

/// The message whose text an event replaced, removed or restored.
#[must_use]
pub fn rewritten(event: &ThreadEventBody) -> Option<Seq> {
    match event {
        ThreadEventBody::Edited(edited) => Some(edited.of.seq),
        ThreadEventBody::Deleted(deleted) => Some(deleted.of.seq),
        ThreadEventBody::Resent(resent) => Some(resent.of.seq),
        _ => None,
    }
}

impl Change {
    /// The bytes that reading the message counts for.
    #[must_use]
    pub fn cost(&self) -> usize {
        ROW_COST + self.texts.iter().map(Bytes::len).sum::<usize>()
    }
}

fn change(tables: &dyn Tables, key: MessageKey, row: MessageRow, replaces: bool) -> Result<Change, TableError> {
    let mut texts = Vec::new();
    if row.readable && !row.meta.deleted {
        texts.extend(row.ciphertext.clone());
        if row.earlier_versions {
            let keys = of_message::<EarlierTextKey>(key);
            let earlier = rows::collect::<EarlierTextKey>(tables, &keys, Direction::Forward, usize::MAX)?;
            texts.extend(earlier.into_iter().map(|(_, text)| text.ciphertext));
        }
    }
    if let Some(poll) = row.extras.as_ref().and_then(|extras| extras.poll.as_deref()) {
        for text in &mut texts {
            *text = searched_text(&String::from_utf8_lossy(text), Some(poll)).into_owned().into();
        }
    }
    let message = row.into_message(key);
    // The creator of an incoming webhook wrote the edits of its post, but not the first text.
    let first_author = message.incoming_webhook().filter(|_| texts.len() > 1).map(|webhook| webhook.id.as_str());
    let authors = message.author().id().into_iter().chain(first_author).map(str::to_owned).collect();
    Ok(Change { id: message.id, authors, has_attachments: !message.attachments.is_empty(), texts, replaces })
}

/// The text that searches and keywords match: the message's content, followed by one line for each option of its poll.
#[must_use]
pub fn searched_text<'a>(content: &'a str, poll: Option<&Poll>) -> Cow<'a, str> {
    let Some(poll) = poll else { return content.into() };
    poll.options.iter().fold(content.to_owned(), |text, option| text + "\n" + &option.text).into()
}

/// The basis on which a viewer reads a thread.
enum Access<'a> {
    Member(Box<View<'a>>),
    /// A public channel that the viewer has not joined.
    Public,
    Denied,
}

impl Access<'_> {
    fn covers(&self, seq: Seq) -> bool {
        match self {
            Self::Member(view) => view.member.sees(seq),
            Self::Public => true,
            Self::Denied => false,
        }
    }
}

/// What the viewer of a search can read. A thread's rows are read when the thread is first needed.
pub struct ViewerAccess<'a> {
    tables: &'a dyn Tables,
    query: &'a SearchMessages,
    now: Millis,
    threads: BTreeMap<ThreadId, Access<'a>>,
}

impl<'a> ViewerAccess<'a> {
    /// What the query's viewer can read at the time `clock`.
    ///
    /// # Errors
    /// [`TableError`] when storage fails or a row is corrupt.
    pub fn new(tables: &'a dyn Tables, query: &'a SearchMessages, clock: Millis) -> Result<Self, TableError> {
        let now = rows::get(tables, &ShardKey)?.map_or(clock, |shard| shard.last.max(clock));
        Ok(Self { tables, query, now, threads: BTreeMap::new() })
    }

    fn access(&mut self, thread: ThreadId) -> Result<&Access<'a>, TableError> {
        let (tables, query) = (self.tables, self.query);
        let access = match self.threads.entry(thread) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(vacant) => vacant.insert(match View::find(tables, thread, &query.viewer)? {
                Some(view) if !membership::is_arriving(tables, thread, &query.viewer)? => {
                    Access::Member(Box::new(view))
                }
                _ if is_open(tables, query, thread)? => Access::Public,
                _ => Access::Denied,
            }),
        };
        Ok(access)
    }

    /// Whether the event lies in the history that the viewer may read. Reads no message.
    ///
    /// # Errors
    /// [`TableError`] when storage fails or a row is corrupt.
    pub fn covers(&mut self, thread: ThreadId, seq: Seq) -> Result<bool, TableError> {
        Ok(self.access(thread)?.covers(seq))
    }

    /// The message as the viewer sees it, without receipts, or `None` if it is hidden, deleted or expired.
    ///
    /// # Errors
    /// [`TableError`] when storage fails or a row is corrupt.
    pub fn message(&mut self, thread: ThreadId, seq: Seq) -> Result<Option<Message>, TableError> {
        let (tables, query, now) = (self.tables, self.query, self.now);
        let access = self.access(thread)?;
        if !access.covers(seq) {
            return Ok(None);
        }
        let key = MessageKey { thread, seq };
        let Some(row) = rows::get(tables, &key)? else { return Ok(None) };
        let is_gone = row.meta.deleted || disappear::is_over(row.expires_at, now);
        if is_gone || !row.readable {
            return Ok(None);
        }
        let Access::Member(view) = access else {
            let blocked = query.public.as_ref().map_or(&[][..], |public| public.blocked.as_slice());
            return preview::shown(tables, row.into_message(key), &query.viewer, blocked);
        };
        if view.visibility.hides(tables, &row.meta.sender, seq)? {
            return Ok(None);
        }
        view.message(Some(&query.device), key, row).map(Some)
    }

    /// Adds the receipt counts to the viewer's own messages.
    ///
    /// # Errors
    /// [`TableError`] when storage fails or a row is corrupt.
    pub fn count_receipts(&self, messages: &mut [Message]) -> Result<(), TableError> {
        receipts::count_own(self.tables, &self.query.viewer, messages)
    }
}
