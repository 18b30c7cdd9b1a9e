//! Queries for reply threads and their unread counts.
//!
//! Owns: a member's state in a reply thread, the lists of reply threads, and counting unread replies.
//! Must not know: how a member comes to follow a root, or how the pages of several shards are merged.
//! Invariants: a reply thread is returned only to members who can see its root. Only replies that the member can see count as
//! unread. Every query reads a bounded number of rows, and a page is bounded in bytes.

use super::message::look;
use super::resume::Missed;
use super::{locate, receipts};
use crate::cold;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::imports::quiet;
use crate::messages::rows::followed_root::{FollowedRootKey, FollowedRootRow};
use crate::messages::rows::message::{MessageKey, MessageMeta};
use crate::messages::rows::message_id::MessageIdKey;
use crate::messages::rows::reply::ReplyKey;
use crate::messages::rows::reply_thread::{ReplyThreadKey, ReplyThreadRow};
use crate::messages::{disappear, replies, reply_counts};
use crate::threads::arrival;
use crate::threads::membership::is_arriving;
use crate::threads::rows::member::SeqRange;
use crate::threads::view::View;
use messenger_proto::ids::{DeviceId, MessageId, Millis, Seq};
use messenger_proto::limits::{PAGE_BYTES_MAX, PAGE_MAX, UNREAD_MAX};
use messenger_proto::replies::{
    Attention, FOLLOWED_ROOTS_MAX, FollowedQuery, ReplySummary, ReplyThread, ReplyThreadQuery, ReplyThreadsAnswer,
    ReplyThreadsQuery,
};
use messenger_proto::weight;
use std::cmp::Reverse;
use std::ops::ControlFlow;

/// The maximum number of roots that one page examines.
const ROOTS_SCANNED: usize = 50_000;
/// The maximum number of replies that are examined for one reply thread's own count.
const REPLIES_SCANNED: u32 = 100;
/// How long after the end of a thread's dormancy its sessions may still be subscribing.
const WAKING_MS: u64 = 600_000;

/// The position up to which the replies under a root count as read.
pub(crate) fn read_up_to(view: &View<'_>, root: Seq, state: &FollowedRootRow) -> Seq {
    // A follow outlasts a membership. In a channel, everything before the latest join counts as read.
    let joined = view.member.current().filter(|_| view.head.channel).map(|span| span.joined_seq);
    state.read.as_ref().map_or(root, |read| read.seq).max(joined.unwrap_or_default())
}

/// The read marker that must pass a mention or a reply before it stops counting as unread.
#[derive(PartialEq, Eq)]
pub(crate) enum Marker {
    Thread,
    ReplyThread,
}

/// The marker that a mention or a reply waits for. `None` if it was read in its reply thread, or does not concern the viewer.
pub(crate) fn awaited_marker(view: &View<'_>, seq: Seq, meta: &MessageMeta) -> Result<Option<Marker>, TableError> {
    let root = meta.root().map(|id| rows::expect(view.tables, &MessageIdKey { id })).transpose()?;
    // A root outside the viewer's history, as after joining a group, cannot be followed or marked as read.
    let Some(root) = root.map(|place| place.seq).filter(|root| view.member.sees(*root)) else {
        return Ok(Some(Marker::Thread));
    };
    let key = FollowedRootKey { thread: view.id, user: view.visibility.viewer().clone(), root };
    let state = rows::get(view.tables, &key)?.unwrap_or_default();
    if seq <= read_up_to(view, root, &state) {
        return Ok(None);
    }
    if state.following && view.sees(root)? {
        return Ok(Some(Marker::ReplyThread));
    }
    // Unlike other mentions, a mention of everyone makes no one a follower.
    Ok(meta.audience.as_ref().is_some_and(|audience| audience.everyone).then_some(Marker::Thread))
}

/// Counts the unread replies under a root. It examines up to `budget` replies, and subtracts those that it examined.
/// The count is partial if more remain.
fn count_unread(
    view: &View<'_>,
    (root, replies): (Seq, &ReplyThreadRow),
    state: &FollowedRootRow,
    budget: &mut u32,
) -> Result<Attention, TableError> {
    let (viewer, read, mut unread) = (view.visibility.viewer(), read_up_to(view, root, state), Attention::default());
    if !state.following || replies.last_seq <= read {
        return Ok(unread);
    }
    let live = quiet::exclude(&view.head, vec![SeqRange { first: read.next(), last: replies.last_seq }]);
    for range in live.into_iter().rev() {
        let range = KeyWriter::of::<ReplyKey>().thread(view.id).seq(root).numbers(range.first, range.last);
        rows::scan::<ReplyKey>(view.tables, &range, Direction::Backward, |ReplyKey { thread, seq, .. }, _| {
            if *budget == 0 {
                unread.partial = true;
                return Ok(ControlFlow::Break(()));
            }
            let meta = cold::expect_meta(view.tables, MessageKey { thread, seq })?;
            let counts =
                !meta.is_written_by(viewer) && !meta.deleted && view.member.sees(seq) && view.member.is_recipient(seq);
            if counts && !view.visibility.hides(view.tables, &meta.sender, seq)? {
                unread.replies += 1;
                unread.mentions += u32::from(meta.mentions(viewer));
            }
            *budget -= 1;
            Ok(ControlFlow::Continue(()))
        })?;
        if unread.partial {
            break;
        }
    }
    Ok(unread)
}

/// The roots with replies that a viewer follows.
#[derive(Default)]
pub(super) struct Followed {
    /// Newest first.
    pub(super) roots: Vec<(Seq, ReplyThreadRow, FollowedRootRow)>,
    /// The number of roots that were examined.
    pub(super) examined: usize,
    /// Older roots were not examined.
    pub(super) partial: bool,
}

/// Finds the roots with replies that the viewer follows, among the newest [`FOLLOWED_ROOTS_MAX`].
pub(super) fn followed(view: &View<'_>) -> Result<Followed, TableError> {
    if !view.head.has_replies {
        return Ok(Followed::default());
    }
    let range = KeyWriter::of::<FollowedRootKey>().thread(view.id).user(view.visibility.viewer()).range();
    let states = rows::collect::<FollowedRootKey>(view.tables, &range, Direction::Backward, FOLLOWED_ROOTS_MAX + 1)?;
    let mut found = Followed { roots: Vec::new(), examined: states.len(), partial: states.len() > FOLLOWED_ROOTS_MAX };
    for (key, state) in states.into_iter().take(FOLLOWED_ROOTS_MAX) {
        if state.following
            && let Some(replies) = rows::get(view.tables, &ReplyThreadKey { thread: view.id, root: key.root })?
            && view.sees(key.root)?
        {
            found.roots.push((key.root, replies, state));
        }
    }
    Ok(found)
}

/// Counts the unread replies in the reply threads that the viewer follows. Also returns the number of rows that it read.
pub(crate) fn unread(view: &View<'_>) -> Result<(Attention, u32), TableError> {
    let Followed { roots, examined, partial } = followed(view)?;
    let (mut total, mut budget) = (Attention::default(), UNREAD_MAX);
    for (root, replies, state) in roots {
        let unread = count_unread(view, (root, &replies), &state, &mut budget)?;
        total.mentions += unread.mentions;
        total.replies += unread.replies;
        if unread.partial {
            total.partial = true;
            break;
        }
    }
    total.partial |= partial;
    Ok((total, examined as u32 + UNREAD_MAX - budget))
}

/// The viewer's state in the reply thread under a visible root, without the root message.
pub(crate) fn state(view: &View<'_>, root: Seq, id: MessageId) -> Result<ReplyThread, TableError> {
    let (thread, user) = (view.id, view.visibility.viewer().clone());
    let replies = rows::get(view.tables, &ReplyThreadKey { thread, root })?;
    let state = rows::get(view.tables, &FollowedRootKey { thread, user, root })?.unwrap_or_default();
    let mut budget = REPLIES_SCANNED;
    let unread =
        replies.as_ref().map(|replies| count_unread(view, (root, replies), &state, &mut budget)).transpose()?;
    // The last reply is the cursor of a list and the target of a read marker, so it is returned even if it was deleted.
    let summary = |row: ReplyThreadRow| {
        reply_counts::remaining(view.tables, MessageKey { thread, seq: root }, &row, Some(&view.visibility))
            .map(|remaining| ReplySummary { count: remaining.map_or(0, |it| it.count), last: row.replies.last })
    };
    Ok(ReplyThread {
        thread,
        root: id,
        replies: replies.map(summary).transpose()?,
        following: state.following,
        last_read: state.read.map(|read| read.id),
        unread: unread.unwrap_or_default(),
        message: None,
    })
}

/// The viewer's states that have changed since the thread's last period of dormancy began, if that period has ended recently.
///
/// Such a change is published only live, so a session that subscribes after its mark would miss it.
pub(super) fn changed_since_dormancy(missed: &Missed<'_>) -> Result<Vec<ReplyThread>, TableError> {
    let is_recent = |at: Millis| missed.now.0.saturating_sub(at.0) < WAKING_MS;
    let Some(dormancy) = missed.head.dormancy.as_ref().filter(|dormancy| dormancy.ended_at.is_some_and(is_recent))
    else {
        return Ok(Vec::new());
    };
    let Some(view) = &View::find(missed.tables, missed.thread, &missed.query.user)? else { return Ok(Vec::new()) };
    let range = KeyWriter::of::<FollowedRootKey>().thread(view.id).user(view.visibility.viewer()).range();
    let mut changed = Vec::new();
    for (key, row) in rows::collect::<FollowedRootKey>(view.tables, &range, Direction::Backward, FOLLOWED_ROOTS_MAX)? {
        if row.updated_at >= Some(dormancy.since) && changed.len() < PAGE_MAX as usize && view.sees(key.root)? {
            let id = cold::expect_meta(view.tables, MessageKey { thread: view.id, seq: key.root })?.id;
            changed.push(state(view, key.root, id)?);
        }
    }
    Ok(changed)
}

fn with_root(view: &View<'_>, device: &DeviceId, root: Seq, now: Millis) -> Result<ReplyThread, TableError> {
    let key = MessageKey { thread: view.id, seq: root };
    let mut message = view.message(Some(device), key, rows::expect(view.tables, &key)?)?;
    receipts::count_own(view.tables, view.visibility.viewer(), std::slice::from_mut(&mut message))?;
    disappear::conceal(&mut message, now);
    let state = state(view, root, message.id)?;
    Ok(ReplyThread { message: Some(Box::new(message)), ..state })
}

/// Builds a page from visible roots, until it reaches its limit in number or in bytes. An unavailable root is listed without its message.
fn page<'a>(
    roots: impl Iterator<Item = (&'a View<'a>, Seq)>,
    (device, limit): (&DeviceId, u32),
    partial: bool,
    now: Millis,
) -> Result<ReplyThreadsAnswer, TableError> {
    let (mut threads, mut bytes) = (Vec::new(), 0);
    for (view, root) in roots {
        if threads.len() >= limit.clamp(1, PAGE_MAX) as usize || bytes > PAGE_BYTES_MAX {
            return Ok(ReplyThreadsAnswer { threads, has_more: true, partial });
        }
        let thread = match cold::optional(view.tables, with_root(view, device, root, now))? {
            Some(thread) => thread,
            None => state(view, root, cold::expect_meta(view.tables, MessageKey { thread: view.id, seq: root })?.id)?,
        };
        bytes += weight::BASE + thread.message.as_deref().map_or(0, weight::of_message);
        threads.push(thread);
    }
    Ok(ReplyThreadsAnswer { threads, has_more: false, partial })
}

impl Lookup for ReplyThreadQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<ReplyThread, Stop> {
        let (view, key, row) = look(tables, self.id, &self.viewer)?;
        replies::check_root(&row, "message_id")?;
        Ok(with_root(&view, &self.device, key.seq, now)?)
    }

    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        Ok((!arrival::is_arriving_at(tables, self.id, &self.viewer)?).then_some(self))
    }
}

impl Lookup for ReplyThreadsQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<ReplyThreadsAnswer, Stop> {
        let view = View::open(tables, self.thread, &self.viewer)?;
        let up_to = match self.before {
            Some(before) => locate::last_below(tables, self.thread, &view.head, before)?.seq,
            None => view.head.seq,
        };
        let (mut roots, mut scanned) = (Vec::new(), 0);
        let wanted = self.limit.clamp(1, PAGE_MAX) as usize + 1;
        for range in view.member.visible(Seq(0), up_to).into_iter().rev() {
            let range = KeyWriter::of::<ReplyThreadKey>().thread(self.thread).numbers(range.first, range.last);
            rows::scan::<ReplyThreadKey>(tables, &range, Direction::Backward, |key, _| {
                if roots.len() == wanted || scanned == ROOTS_SCANNED {
                    return Ok(ControlFlow::Break(()));
                }
                scanned += 1;
                roots.extend(view.sees(key.root)?.then_some(key.root));
                Ok(ControlFlow::Continue(()))
            })?;
        }
        let partial = roots.len() < wanted && scanned == ROOTS_SCANNED;
        Ok(page(roots.into_iter().map(|root| (&view, root)), (&self.device, self.limit), partial, now)?)
    }

    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        Ok((!is_arriving(tables, self.thread, &self.viewer)?).then_some(self))
    }
}

impl Lookup for FollowedQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<ReplyThreadsAnswer, Stop> {
        let mut views = Vec::new();
        for thread in &self.threads {
            views.extend(View::find(tables, *thread, &self.viewer)?.filter(|view| view.head.has_replies));
        }
        // If the scan is cut short, it leaves out the least recently active threads.
        views.sort_by_key(|view| Reverse(view.head.last.as_ref().map(|last| last.id)));
        let (mut roots, mut examined, mut partial) = (Vec::new(), 0, false);
        for view in &views {
            if examined >= ROOTS_SCANNED {
                partial = true;
                break;
            }
            let found = followed(view)?;
            (examined, partial) = (examined + found.examined, partial || found.partial);
            roots.extend(found.roots.into_iter().map(|(root, row, _)| (row.replies.last, view, root)));
        }
        roots.retain(|(last, ..)| self.before.is_none_or(|before| *last < before));
        roots.sort_by_key(|(last, ..)| Reverse(*last));
        Ok(page(roots.into_iter().map(|(_, view, root)| (view, root)), (&self.device, self.limit), partial, now)?)
    }

    /// Leaves out threads that the user is still joining, as the thread list does.
    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        let threads = arrival::shown(tables, self.threads, &self.viewer, |thread| *thread)?;
        Ok(Some(Self { threads, ..self }))
    }
}
