//! Queries for the thread list.
//!
//! Owns: the user's index, when threads were last active, and the rows of a page.
//! Must not know: how the parts from many shards are put together.
//! Invariants: activity as of an instant is the same however often and whenever it is asked for later.

use super::memo::Listing;
use super::recent;
use super::view::View;
use crate::cold::Outlines;
use crate::engine::memo::{self, ThreadReads};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::imports::quiet;
use crate::messages::disappear;
use crate::messages::query::{locate, receipts, reply_threads};
use crate::messages::rows::message::{self, MessageKey, MessageMeta};
use crate::messages::watermarks;
use crate::threads::arrival;
use crate::threads::rows::departure::DepartureKey;
use crate::threads::rows::former_thread::FormerThreadKey;
use crate::threads::rows::head::LastMessage;
use crate::threads::rows::member::SeqRange;
use crate::threads::rows::user_thread::{UserThreadKey, UserThreadRow};
use crate::users::contacts;
use crate::users::deletion;
use crate::users::rows::user::UserKey;
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, Millis, Seq, ThreadId, UserId};
use messenger_proto::inbox::Contacts;
use messenger_proto::limits::{DEPARTURES_MAX, UNREAD_MAX, USER_THREADS_MAX};
use messenger_proto::model::{Message, ThreadSummary};
use messenger_proto::query::{
    ActivityAnswer, ActivityQuery, SummariesAnswer, SummariesQuery, ThreadActivity, ThreadCapacityAnswer,
    ThreadCapacityQuery, UserThread, UserThreadsAnswer, UserThreadsQuery,
};
use messenger_proto::replies::Attention;
use messenger_proto::wire::Wire;
use std::ops::ControlFlow;

/// The messages after the read marker that a count examines. Replies and the viewer's own messages are not counted, so this is
/// more than [`UNREAD_MAX`].
const UNREAD_SCAN: u32 = 10_000;
/// The newest messages that a count also examines once it has reached a limit.
const NEWEST_SCAN: u32 = 1_000;

/// Threads that a user's list shows: more than the bound by as much as invitations at the same time might go over it.
pub(super) const LIST_MAX: usize = 2 * USER_THREADS_MAX;

/// A larger row of the list is not kept in the thread's memo.
const REMEMBERED_SUMMARY_BYTES: usize = 4_096;

impl Lookup for UserThreadsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<UserThreadsAnswer, Stop> {
        user_threads(tables, self, None, |_| true)
    }
}

/// The user's threads that `is_wanted` selects, up to the limit of [`recent::working_set`], and those that the user has recently left.
/// If `known` is set, it includes all wanted entries, and the index is not read.
pub(crate) fn user_threads(
    tables: &dyn Tables,
    query: &UserThreadsQuery,
    known: Option<Vec<recent::Entry>>,
    is_wanted: impl FnMut(&recent::Entry) -> bool,
) -> Result<UserThreadsAnswer, Stop> {
    let (mut entries, is_partial) = match known {
        Some(known) => (known.into_iter().filter(|(_, row)| !query.accepted || row.shares_presence()).collect(), false),
        None => recent::working_set(tables, &query.user, query.accepted)?,
    };
    entries.retain(is_wanted);
    let threads = entries.into_iter().map(|(thread, row)| UserThread { thread, source_seq: row.source_seq });
    let threads = threads.collect();
    let left = query.left_since.map_or_else(|| Ok(Vec::new()), |since| departures(tables, &query.user, since))?;
    Ok(UserThreadsAnswer { threads, left, is_partial })
}

/// The user's index, in order of thread. A service account can exceed [`LIST_MAX`], so the caller must check the user's count first.
pub(crate) fn index(tables: &dyn Tables, user: &UserId) -> Result<Vec<(UserThreadKey, UserThreadRow)>, TableError> {
    let range = KeyWriter::of::<UserThreadKey>().slotted_user(user).range();
    rows::collect::<UserThreadKey>(tables, &range, Direction::Forward, LIST_MAX)
}

/// Every thread in a user's index, even for a service account.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn threads_of(tables: &dyn Tables, user: &UserId) -> Result<Vec<ThreadId>, TableError> {
    let (range, mut threads) = (KeyWriter::of::<UserThreadKey>().slotted_user(user).range(), Vec::new());
    rows::scan::<UserThreadKey>(tables, &range, Direction::Forward, |key, _| {
        threads.push(key.thread);
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(threads)
}

fn departures(tables: &dyn Tables, user: &UserId, since: Millis) -> Result<Vec<UserThread>, TableError> {
    let range = DepartureKey::since(user, since);
    let rows = rows::collect::<DepartureKey>(tables, &range, Direction::Backward, DEPARTURES_MAX)?;
    Ok(rows.into_iter().map(|(key, row)| UserThread { thread: key.thread, source_seq: row.source_seq }).collect())
}

impl Lookup for ThreadCapacityQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ThreadCapacityAnswer, Stop> {
        thread_capacity(tables, self)
    }
}

/// Which of the users have no room for a thread, or let not everybody bring them into one.
pub(crate) fn thread_capacity(tables: &dyn Tables, query: &ThreadCapacityQuery) -> Result<ThreadCapacityAnswer, Stop> {
    let mut answer =
        ThreadCapacityAnswer { full: Vec::new(), closed: Vec::new(), wary: Vec::new(), deleted: Vec::new() };
    for user in &query.users {
        if deletion::is_deleted(tables, user)? {
            answer.deleted.push(user.clone());
            continue;
        }
        let counted = rows::get(tables, &UserKey { user: user.clone() })?.unwrap_or_default();
        let (is_full, contacts) = (counted.is_full(query.pair), contacts::of(tables, user)?);
        if !is_full && contacts == Contacts::Everyone {
            continue;
        }
        let (there, former) = (
            UserThreadKey { user: user.clone(), thread: query.thread },
            FormerThreadKey { user: user.clone(), thread: query.thread },
        );
        let is_known = rows::get(tables, &there)?.is_some() || (query.creates && rows::get(tables, &former)?.is_some());
        if is_known {
            continue;
        }
        if is_full {
            answer.full.push(user.clone());
        }
        match contacts {
            Contacts::Everyone => {}
            Contacts::Known => answer.wary.push(user.clone()),
            Contacts::Nobody => answer.closed.push(user.clone()),
        }
    }
    Ok(answer)
}

impl Lookup for ActivityQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ActivityAnswer, Stop> {
        activity(tables, self)
    }

    /// The list of a user's threads does without.
    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        let threads = arrival::shown(tables, self.threads, &self.viewer, |thread| *thread)?;
        Ok(Some(Self { threads, ..self }))
    }
}

/// When threads were last active: the last message in sight, or else the viewer's joining, which is the creation for
/// those who were there from the start.
pub(crate) fn activity(tables: &dyn Tables, query: &ActivityQuery) -> Result<ActivityAnswer, Stop> {
    let mut threads = Vec::new();
    for &thread in &query.threads {
        if let Some(listing) = listing(tables, query, thread)?
            && (query.list.is_none() || query.list == listing.list)
        {
            threads.push(ThreadActivity { thread, at: listing.active_at });
        }
    }
    Ok(ActivityAnswer { threads })
}

/// Returns `None` if the viewer cannot see the thread, or it does not match the query's filter.
pub(super) fn listing(
    tables: &dyn Tables,
    query: &ActivityQuery,
    thread: ThreadId,
) -> Result<Option<Listing>, TableError> {
    if query.filter.is_none()
        && let Some(listing) = memo::recall(tables, thread, |memo| memo.viewer(&query.viewer)?.listing)
        && listing.active_at <= query.as_of
    {
        return Ok(Some(listing));
    }
    let reads = ThreadReads::new(tables, thread);
    let Some(view) = View::find(&reads, thread, &query.viewer)? else { return Ok(None) };
    if !crate::threads::thread_policy::matches(&view, query.filter.as_ref())? {
        return Ok(None);
    }
    let joined = view.member.current().map_or(Millis(0), |span| span.joined_at);
    let active_at = last_as_of(&view, query.as_of)?.map_or(joined, |last| last.id.created_at().max(joined));
    let listing = Listing { list: view.list()?, active_at };
    if view.head.last.as_ref().is_none_or(|last| last.id.created_at() <= query.as_of) {
        reads.remember(|memo| memo.update_viewer(&query.viewer, |viewer| viewer.listing = Some(listing)));
    }
    Ok(Some(listing))
}

pub(crate) fn last_as_of(view: &View<'_>, as_of: Millis) -> Result<Option<LastMessage>, TableError> {
    let last = view.last_message()?;
    if last.as_ref().is_none_or(|last| last.id.created_at() <= as_of) {
        return Ok(last);
    }
    let later = Millis(as_of.0.saturating_add(1));
    let place = locate::last_before(view.tables, view.id, &view.head, later)?;
    view.last_message_up_to(place.seq)
}

impl Lookup for SummariesQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<SummariesAnswer, Stop> {
        summaries(tables, self)
    }

    fn conceal(&self, page: &mut SummariesAnswer, now: Millis) {
        conceal(&mut page.summaries, now);
    }

    /// The list of a user's threads does without.
    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        let threads = arrival::shown(tables, self.threads, &self.viewer, |thread| *thread)?;
        Ok(Some(Self { threads, ..self }))
    }
}

/// Removes the content of last messages that have expired.
pub(super) fn conceal(summaries: &mut [ThreadSummary], now: Millis) {
    let last = summaries.iter_mut().filter_map(|summary| summary.last_message.as_mut());
    last.for_each(|message| disappear::conceal(message, now));
}

/// The rows of a page.
pub(crate) fn summaries(tables: &dyn Tables, query: &SummariesQuery) -> Result<SummariesAnswer, Stop> {
    let mut summaries = Vec::new();
    for &thread in &query.threads {
        summaries.extend(summary(tables, query, thread)?);
    }
    Ok(SummariesAnswer { summaries })
}

pub(super) fn summary(
    tables: &dyn Tables,
    query: &SummariesQuery,
    thread: ThreadId,
) -> Result<Option<ThreadSummary>, TableError> {
    let SummariesQuery { viewer, device, .. } = query;
    if let Some(encoded) = memo::recall(tables, thread, |memo| memo.device(viewer, device)?.summary.clone())
        && let Ok(summary) = ThreadSummary::decode_from(encoded)
    {
        return Ok(Some(summary));
    }
    let reads = ThreadReads::new(tables, thread);
    let Some(view) = View::find(&reads, thread, viewer)? else { return Ok(None) };
    let read = last_read(&view, viewer)?;
    let counted = unread(&view, viewer, read.as_ref().map_or(Seq(0), |read| read.seq))?;
    let summary = ThreadSummary {
        thread: view.thread()?,
        last_message: last_message(&view, viewer, device)?,
        unread: counted.unread,
        attention: counted.attention,
        last_read: read.map(|read| read.id),
    };
    let encoded = summary.to_wire();
    if encoded.len() <= REMEMBERED_SUMMARY_BYTES {
        let encoded = || Some(Bytes::copy_from_slice(&encoded));
        reads.remember(|memo| memo.update_device(viewer, device, |memo| memo.summary = encoded()));
    }
    Ok(Some(summary))
}

/// The last message that the viewer has read, whether or not the other members know.
pub(crate) fn last_read(view: &View<'_>, viewer: &UserId) -> Result<Option<LastMessage>, TableError> {
    let marks = watermarks::get(view.tables, (view.id, &view.head), viewer)?;
    let marked = marks.own_read().map(|mark| LastMessage { id: mark.id, seq: mark.seq });
    // Reads of a request are kept in the member's row until the request is accepted.
    let kept = view.member.settings.as_ref().and_then(|settings| settings.read.clone());
    quiet::extend_read(view, kept.or(marked))
}

fn last_message(view: &View<'_>, viewer: &UserId, device: &DeviceId) -> Result<Option<Message>, TableError> {
    let Some((key, row)) = view.preview()? else { return Ok(None) };
    let mut message = view.message(Some(device), key, row)?;
    receipts::count_own(view.tables, viewer, std::slice::from_mut(&mut message))?;
    Ok(Some(message))
}

/// A count of unread messages, and its cost.
pub(crate) struct UnreadCount {
    pub(crate) unread: u32,
    /// `None` if both of its counts are zero, and all counts are exact.
    pub(crate) attention: Option<Attention>,
    /// The message rows that were read.
    pub(crate) rows: u32,
}

/// Whether a message is from another author and has content that the viewer sees.
pub(crate) fn is_incoming(view: &View<'_>, viewer: &UserId, seq: Seq, meta: &MessageMeta) -> Result<bool, TableError> {
    let is_news = !meta.is_written_by(viewer) && !meta.deleted && !meta.control;
    Ok(is_news && !view.visibility.hides(view.tables, &meta.sender, seq)?)
}

/// Whether a message counts as a mention of the viewer until the thread is read.
fn is_mention(view: &View<'_>, viewer: &UserId, seq: Seq, meta: &MessageMeta) -> Result<bool, TableError> {
    if !meta.mentions(viewer) || !is_incoming(view, viewer, seq, meta)? {
        return Ok(false);
    }
    Ok(reply_threads::awaited_marker(view, seq, meta)? == Some(reply_threads::Marker::Thread))
}

/// The result of [`scan_unread`].
pub(crate) struct UnreadScan {
    /// Up to [`UNREAD_MAX`].
    pub(crate) unread: u32,
    /// There may be more unread messages.
    pub(crate) partial: bool,
    /// The message rows that were read.
    pub(crate) rows: u32,
}

/// The visible parts of a thread's messages after an event, without the [runs of replies](crate::messages::reply_runs).
pub(crate) fn ranges_after(view: &View<'_>, after: Seq) -> Result<Vec<SeqRange>, TableError> {
    // The events after the last message have no message rows, so a thread that has been read needs no scan.
    let last = view.head.last.as_ref().map_or(Seq(0), |last| last.seq);
    // The history that a member of a group was given is not unread.
    let ranges =
        if view.member.has_history { view.member.followed(after, last) } else { view.member.visible(after, last) };
    let ranges = quiet::exclude(&view.head, ranges);
    crate::messages::reply_runs::exclude(view.tables, (view.id, &view.head), ranges)
}

/// The newest message after `after` that is not among the [`NEWEST_SCAN`] newest ones.
fn last_skipped(view: &View<'_>, after: Seq) -> Result<Option<Seq>, TableError> {
    let (mut rows, mut skipped) = (0, None);
    for range in ranges_after(view, after)?.into_iter().rev() {
        message::newest_first(&Outlines(view.tables), view.id, range, |key, _| {
            rows += 1;
            skipped = (rows > NEWEST_SCAN).then_some(key.seq);
            Ok(if skipped.is_none() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
        })?;
        if skipped.is_some() {
            break;
        }
    }
    Ok(skipped)
}

type UnreadTest<'a> = dyn FnMut(MessageKey, &[u8]) -> Result<bool, TableError> + 'a;

/// Visits the messages after the read marker, oldest first, and counts those for which `is_unread` returns true. At a limit, it
/// skips ahead to the newest messages.
pub(crate) fn scan_unread(
    view: &View<'_>,
    read: Seq,
    is_unread: &mut UnreadTest<'_>,
) -> Result<UnreadScan, TableError> {
    let (mut unread, mut examined) = (0, 0);
    // Returns the message at which a limit stopped it.
    let mut scan = |after: Seq, is_limited: bool| -> Result<Option<Seq>, TableError> {
        let mut stopped_at = None;
        for range in ranges_after(view, after)? {
            let range = message::messages(view.id, range);
            rows::scan::<MessageKey>(&Outlines(view.tables), &range, Direction::Forward, |key, row| {
                unread += u32::from(is_unread(key, row)?);
                examined += 1;
                stopped_at = (is_limited && (unread >= UNREAD_MAX || examined >= UNREAD_SCAN)).then_some(key.seq);
                Ok(if stopped_at.is_none() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
            })?;
            if stopped_at.is_some() {
                break;
            }
        }
        Ok(stopped_at)
    };
    let mut skipped = None;
    if let Some(stopped_at) = scan(read, true)? {
        skipped = last_skipped(view, stopped_at)?;
        scan(skipped.unwrap_or(stopped_at), false)?;
    }
    Ok(UnreadScan { unread: unread.min(UNREAD_MAX), partial: skipped.is_some() || unread > UNREAD_MAX, rows: examined })
}

/// Others' visible, undeleted messages after the read mark, but for those that only devices read. Replies are counted
/// separately, against the read marks of their roots.
pub(crate) fn unread(view: &View<'_>, viewer: &UserId, read: Seq) -> Result<UnreadCount, TableError> {
    let mut mentions = 0;
    let scanned = scan_unread(view, read, &mut |key, row| {
        let meta = message::meta_of(row)?;
        mentions += u32::from(is_mention(view, viewer, key.seq, &meta)?);
        Ok(meta.root().is_none() && is_incoming(view, viewer, key.seq, &meta)?)
    })?;
    let (in_replies, rows) = reply_threads::unread(view)?;
    mentions += in_replies.mentions;
    let attention = Attention {
        mentions: mentions.min(UNREAD_MAX),
        replies: in_replies.replies,
        partial: scanned.partial || in_replies.partial || mentions > UNREAD_MAX,
    };
    Ok(UnreadCount {
        unread: scanned.unread,
        attention: (attention != Attention::default()).then_some(attention),
        rows: scanned.rows + rows,
    })
}
