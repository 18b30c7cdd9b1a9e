//! Query for a page of a user's inbox.
//!
//! Each thread has up to four sources of items: three feeds of the index, and the replies under followed roots. The thread's head row
//! bounds the time of each source's newest item. Sources are read newest first, until none can contribute to the page.
//!
//! Owns: which items a user may see, which of them are unread, and the limits on the work for one page.
//! Must not know: how the pages of several shards are merged.
//! Invariants: every item is checked against the current membership, blocks and message row. A mention or reply is unread exactly if
//! the thread's unread counts include it. The page has every item from `stopped_at` up, unless it is marked as partial.

use super::locate;
use super::reply_threads::{self, Followed, Marker};
use crate::cold;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::imports::quiet;
use crate::messages::disappear;
use crate::messages::rows::activity::{ActivityKey, ActivityRow, Feed};
use crate::messages::rows::message::{MessageKey, MessageMeta, MessageRow};
use crate::messages::rows::reply::ReplyKey;
use crate::threads::list;
use crate::threads::membership::is_arriving;
use crate::threads::rows::head::{HeadKey, HeadRow, LastMessage};
use crate::threads::view::View;
use bytes::Bytes;
use messenger_proto::activity::{ActivityItem, ActivityItems, ActivityItemsQuery, ActivityKind};
use messenger_proto::ids::{MessageId, Millis, Seq, ThreadId};
use messenger_proto::limits::{PAGE_BYTES_MAX, PAGE_MAX};
use messenger_proto::model::{Message, Reaction};
use messenger_proto::weight;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::ControlFlow::{self, Break, Continue};

/// The page ends where one scan has examined this many rows.
const SCAN_ROWS_MAX: usize = 500;
/// No further scan starts after this many rows, and the page is marked as partial.
const QUERY_ROWS_MAX: usize = 50_000;

enum Source {
    Feed(Feed),
    Replies,
}

/// A thread as the viewer sees it, with the viewer's read marker.
struct Reader<'a> {
    view: View<'a>,
    read: Option<LastMessage>,
}

/// A message and, separately, its reactions. An item has only its own reaction, because a message can have a thousand.
struct Reacted {
    seq: Seq,
    message: Message,
    reactions: Vec<Reaction>,
}

/// The newest items found so far.
struct Page<'a> {
    query: &'a ActivityItemsQuery,
    now: Millis,
    items: BTreeMap<MessageId, ActivityItem>,
    bytes: usize,
    /// Items below this id are left for the next page.
    floor: Option<MessageId>,
    examined: usize,
    /// Some items may be missing.
    partial: bool,
}

impl Lookup for ActivityItemsQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<ActivityItems, Stop> {
        let mut sources = Vec::new();
        for thread in &self.threads {
            if let Some(head) = rows::get(tables, &HeadKey { thread: *thread })? {
                sources.extend(sources_of(self, &head).map(|(latest, source)| (latest, *thread, source)));
            }
        }
        sources.sort_by_key(|(latest, ..)| Reverse(*latest));

        let items = BTreeMap::new();
        let mut page = Page { query: self, now, items, bytes: 0, floor: None, examined: 0, partial: false };
        let mut readers = BTreeMap::new();
        for (latest, thread, source) in sources {
            if page.floor.is_some_and(|floor| latest < floor.created_at()) || !page.may_scan() {
                break;
            }
            let reader = match readers.entry(thread) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(entry) => entry.insert(Reader::open(tables, thread, self)?),
            };
            match (reader.as_ref(), source) {
                (Some(reader), Source::Feed(feed)) => page.scan_feed(reader, &feed)?,
                (Some(reader), Source::Replies) => page.scan_replies(reader)?,
                (None, _) => {}
            }
        }
        Ok(ActivityItems {
            items: page.items.into_values().rev().collect(),
            stopped_at: page.floor,
            partial: page.partial,
        })
    }
}

/// The sources of a thread that can have selected items, each with an upper bound on their times.
fn sources_of(query: &ActivityItemsQuery, head: &HeadRow) -> impl Iterator<Item = (Millis, Source)> {
    let (filter, viewer, latest) = (query.filter, &query.viewer, head.activity.unwrap_or_default());
    let (mentions, reactions) = (filter.includes(ActivityKind::Mention), filter.includes(ActivityKind::Reaction));
    // A scan for unread mentions stops at the thread's read marker, so those in replies are found under their roots.
    let replies = head.has_replies && (filter.includes(ActivityKind::Reply) || (mentions && filter.unread_only));
    [
        latest.mention.filter(|_| mentions).map(|at| (at, Source::Feed(Feed::Mentions(viewer.clone())))),
        latest.everyone.filter(|_| mentions).map(|at| (at, Source::Feed(Feed::Everyone))),
        latest.reaction.filter(|_| reactions).map(|at| (at, Source::Feed(Feed::Reactions(viewer.clone())))),
        head.last.as_ref().filter(|_| replies).map(|last| (last.id.created_at(), Source::Replies)),
    ]
    .into_iter()
    .flatten()
}

impl<'a> Reader<'a> {
    /// `None` unless the viewer is a member who has accepted the thread or is in a channel, and whose blocks the shard has received.
    fn open(tables: &'a dyn Tables, thread: ThreadId, query: &ActivityItemsQuery) -> Result<Option<Self>, TableError> {
        let Some(view) = View::find(tables, thread, &query.viewer)? else { return Ok(None) };
        if (view.member.is_request() && !view.head.channel) || is_arriving(tables, thread, &query.viewer)? {
            return Ok(None);
        }
        Ok(Some(Self { read: list::last_read(&view, &query.viewer)?, view }))
    }

    /// Whether a mention or a reply is unread.
    fn is_unread(&self, seq: Seq, meta: &MessageMeta) -> Result<bool, TableError> {
        Ok(match reply_threads::awaited_marker(&self.view, seq, meta)? {
            Some(Marker::Thread) => self.read.as_ref().is_none_or(|read| read.seq < seq),
            Some(Marker::ReplyThread) => true,
            None => false,
        })
    }
}

impl Page<'_> {
    fn may_scan(&mut self) -> bool {
        let is_spent = self.examined >= QUERY_ROWS_MAX;
        self.partial |= is_spent;
        !is_spent
    }

    fn is_below_floor(&self, id: MessageId) -> bool {
        self.floor.is_some_and(|floor| id < floor)
    }

    /// Counts the row of the item `id`, and ends the page there if its scan has reached the limit.
    fn count_row(&mut self, scan_start: usize, id: MessageId) -> ControlFlow<()> {
        self.examined += 1;
        if self.examined - scan_start < SCAN_ROWS_MAX {
            return Continue(());
        }
        self.floor = self.floor.max(Some(id));
        self.items.retain(|kept, _| *kept >= id);
        self.bytes = self.items.values().map(|item| weight::of_message(&item.message)).sum();
        Break(())
    }

    /// Adds an item, and drops the oldest ones that exceed the page's limits.
    fn insert(&mut self, item: ActivityItem) {
        self.bytes += weight::of_message(&item.message);
        self.items.insert(item.id, item);
        let limit = self.query.limit.clamp(1, PAGE_MAX) as usize;
        while self.items.len() > limit || (self.bytes > PAGE_BYTES_MAX && self.items.len() > 1) {
            self.bytes -= self.items.pop_first().map_or(0, |(_, item)| weight::of_message(&item.message));
            self.floor = self.items.keys().next().copied();
        }
    }

    fn scan_feed(&mut self, reader: &Reader<'_>, feed: &Feed) -> Result<(), TableError> {
        let (view, thread) = (&reader.view, reader.view.id);
        let key = |id| ActivityKey { thread, feed: feed.clone(), id };
        let mut range = feed.range(thread);
        let read = match feed {
            Feed::Reactions(_) => self.query.seen,
            _ => reader.read.as_ref().map(|read| read.id),
        };
        if let Some(read) = read.filter(|_| self.query.filter.unread_only) {
            range = range.after(&key(read));
        }
        let joined = view.member.spans.first().map(|span| locate::floor(span.joined_at));
        if let Some(oldest) = self.floor.max(joined) {
            range.from = range.from.max(key(oldest).encode());
        }
        if let Some(before) = self.query.before {
            range.to = key(before).encode();
        }
        let (scan_start, mut reacted) = (self.examined, None);
        rows::scan::<ActivityKey>(view.tables, &range, Direction::Backward, |ActivityKey { id, .. }, row| {
            if self.is_below_floor(id) {
                return Ok(Break(()));
            }
            let listed = rows::decode::<ActivityKey>(Bytes::copy_from_slice(row))?;
            let key = MessageKey { thread, seq: listed.seq };
            if view.member.sees(key.seq) {
                if matches!(feed, Feed::Reactions(_)) {
                    self.add_reaction(view, (id, listed), &mut reacted)?;
                } else if let Some(row) = self.read(view, key)? {
                    self.add_message(reader, key, row)?;
                }
            }
            Ok(self.count_row(scan_start, id))
        })
    }

    fn scan_replies(&mut self, reader: &Reader<'_>) -> Result<(), TableError> {
        let (view, thread) = (&reader.view, reader.view.id);
        let Followed { mut roots, examined, partial } = reply_threads::followed(view)?;
        self.examined += examined;
        self.partial |= partial;
        roots.sort_by_key(|(_, row, _)| Reverse(row.last_seq));
        let up_to = match self.query.before {
            Some(before) if roots.first().is_some_and(|(_, row, _)| row.replies.last >= before) => {
                locate::last_below(view.tables, thread, &view.head, before)?.seq
            }
            _ => view.head.seq,
        };
        for (root, row, state) in roots {
            if self.is_below_floor(row.replies.last) || !self.may_scan() {
                break;
            }
            let after =
                if self.query.filter.unread_only { reply_threads::read_up_to(view, root, &state) } else { root };
            let (scan_start, mut flow) = (self.examined, Continue(()));
            let ranges = quiet::exclude(&view.head, view.member.followed(after, row.last_seq.min(up_to)));
            for range in ranges.into_iter().rev() {
                let range = KeyWriter::of::<ReplyKey>().thread(thread).seq(root).numbers(range.first, range.last);
                rows::scan::<ReplyKey>(view.tables, &range, Direction::Backward, |ReplyKey { seq, .. }, _| {
                    let key = MessageKey { thread, seq };
                    flow = Break(());
                    let Some(reply) = cold::optional(view.tables, rows::expect(view.tables, &key))? else {
                        self.partial = true;
                        return Ok(flow);
                    };
                    let id = reply.meta.id;
                    if !self.is_below_floor(id) {
                        self.add_message(reader, key, reply)?;
                        flow = self.count_row(scan_start, id);
                    }
                    Ok(flow)
                })?;
                if flow.is_break() {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Adds a mention or a reply, if it is visible and selected.
    fn add_message(&mut self, reader: &Reader<'_>, key: MessageKey, row: MessageRow) -> Result<(), TableError> {
        let (view, ActivityItemsQuery { viewer, device, filter, .. }) = (&reader.view, self.query);
        let (id, kind) =
            (row.meta.id, if row.meta.mentions(viewer) { ActivityKind::Mention } else { ActivityKind::Reply });
        // The members of a channel see its whole history, but a message concerns only those who were members when it was sent.
        let was_member = !view.member.attended(Seq(key.seq.0.saturating_sub(1)), key.seq).is_empty();
        let is_admitted = kind == ActivityKind::Mention || !view.member.is_request();
        let is_listed = was_member && is_admitted && filter.includes(kind) && !self.items.contains_key(&id);
        if !is_listed
            || disappear::is_over(row.expires_at, self.now)
            || !list::is_incoming(view, viewer, key.seq, &row.meta)?
        {
            return Ok(());
        }
        let unread = reader.is_unread(key.seq, &row.meta)?;
        if unread || !filter.unread_only {
            let message = view.message(Some(device), key, row)?;
            self.insert(ActivityItem { id, kind, by: message.sender.clone(), message, emoji: None, unread });
        }
        Ok(())
    }

    /// Reads a message. If its block of cold history is unavailable, the page becomes partial.
    fn read(&mut self, view: &View<'_>, key: MessageKey) -> Result<Option<MessageRow>, TableError> {
        let row = cold::optional(view.tables, rows::expect(view.tables, &key))?;
        self.partial |= row.is_none();
        Ok(row)
    }

    /// Adds a reaction, if the viewer sees it on its message. `last` keeps that message for the next reaction.
    fn add_reaction(
        &mut self,
        view: &View<'_>,
        (id, listed): (MessageId, ActivityRow),
        last: &mut Option<Reacted>,
    ) -> Result<(), TableError> {
        let ActivityRow { seq, by: Some(by), emoji: Some(emoji) } = listed else { return Ok(()) };
        if last.as_ref().is_none_or(|last| last.seq != seq) {
            let key = MessageKey { thread: view.id, seq };
            let Some(row) = self.read(view, key)? else { return Ok(()) };
            if disappear::is_over(row.expires_at, self.now)
                || view.visibility.hides(view.tables, &row.meta.sender, seq)?
            {
                return Ok(());
            }
            let mut message = view.message(Some(&self.query.device), key, row)?;
            *last = Some(Reacted { seq, reactions: std::mem::take(&mut message.reactions), message });
        }
        let Some(Reacted { message, reactions, .. }) = last else { return Ok(()) };
        let mut users = reactions.iter().filter(|reaction| reaction.emoji == emoji).flat_map(Reaction::with_times);
        if let Some((_, at)) = users.find(|(user, _)| **user == by) {
            let reactions = vec![Reaction { emoji: emoji.clone(), by: vec![by.clone()], at: Vec::from_iter(at) }];
            let (message, unread) = (Message { reactions, ..message.clone() }, self.query.seen < Some(id));
            self.insert(ActivityItem { id, kind: ActivityKind::Reaction, message, by, emoji: Some(emoji), unread });
        }
        Ok(())
    }
}
