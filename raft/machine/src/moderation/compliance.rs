//! The reads of a compliance export.
//!
//! Owns: listing a user's current and former threads, locating a period in a thread, and merging each message's edit history,
//! preserved versions and current version.
//! Must not know: who is a server admin, which the caller checks.
//! Invariants: the cost of a query does not depend on the messages outside its range. Deleted or expired content is returned only
//! while its thread is held. The votes of an anonymous poll are never read.

use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::of_message::of_message;
use crate::engine::rule::Lookup;
use crate::engine::step::{Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::query::locate;
use crate::messages::rows::message::{self, MessageKey, MessageRow};
use crate::messages::rows::message_version::MessageVersionKey;
use crate::messages::rows::vote::VoteKey;
use crate::messages::{disappear, edit_history};
use crate::moderation::rows::preserved_version::PreservedVersionKey;
use crate::moderation::user_holds;
use crate::threads::rows::former_thread::FormerThreadKey;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::{MemberKey, MemberRow, SeqRange};
use crate::threads::rows::thread::ThreadKey;
use crate::threads::rows::user_thread::UserThreadKey;
use crate::threads::thread_policy::is_held;
use crate::users::deletion;
use bytes::Bytes;
use messenger_proto::compliance::{
    EXPORT_USERS_MAX, ExportedMember, ExportedThread, ExportedThreadQuery, ExportedVersion, ExportedVersions,
    ExportedVersionsQuery, ExportedVotesQuery, JOINED_THREADS_MAX, JoinedThreads, JoinedThreadsQuery,
};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};
use messenger_proto::limits::{PAGE_BYTES_MAX, PAGE_MAX};
use messenger_proto::model::{DeletionReason, Message};
use messenger_proto::polls::{UserVote, VotesAnswer};
use messenger_proto::preserved::{PreservedVersion, VersionPosition};
use messenger_proto::weight;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

/// The maximum number of deleted messages that one page skips.
const DELETED_MAX: u64 = 2_000;
/// The maximum number of one message's preserved versions on a page.
const PRESERVED_MAX: usize = 32;

impl Lookup for JoinedThreadsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<JoinedThreads, Stop> {
        let mut current = KeyWriter::of::<UserThreadKey>().slotted_user(&self.user).range();
        let mut former = KeyWriter::of::<FormerThreadKey>().slotted_user(&self.user).range();
        if let Some(thread) = self.after {
            current = current.after(&UserThreadKey { user: self.user.clone(), thread });
            former = former.after(&FormerThreadKey { user: self.user.clone(), thread });
        }
        let current = rows::collect::<UserThreadKey>(tables, &current, Direction::Forward, JOINED_THREADS_MAX)?;
        let former = rows::collect::<FormerThreadKey>(tables, &former, Direction::Forward, JOINED_THREADS_MAX)?;
        let mut threads: Vec<ThreadId> = current.iter().map(|(key, _)| key.thread).collect();
        threads.extend(former.iter().map(|(key, _)| key.thread));
        threads.extend(user_holds::retained(tables, &self.user, self.after, JOINED_THREADS_MAX)?);
        threads.sort_unstable();
        threads.dedup();
        threads.truncate(JOINED_THREADS_MAX);
        Ok(JoinedThreads { threads, is_deleted: deletion::is_deleted(tables, &self.user)? })
    }
}

impl Lookup for ExportedThreadQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ExportedThread, Stop> {
        let thread = self.thread;
        let Some(head) = rows::get(tables, &HeadKey { thread })? else {
            return refuse(ErrorCode::NotFound, "the thread does not exist");
        };
        let row = rows::expect(tables, &ThreadKey { thread })?;
        let last_before = |at: Millis| locate::last_before(tables, thread, &head, at).map(|position| position.seq);
        let newest = head.last.as_ref().map_or(Seq(0), |last| last.seq);
        Ok(ExportedThread {
            kind: row.kind,
            title: row.title,
            description: row.description,
            created_at: row.created_at,
            created_by: row.created_by,
            channel: row.channel,
            is_readable: head.readable,
            is_held: is_held(tables, thread)?,
            members: match &self.members {
                Some(users) => members(tables, thread, head.channel.then_some(users.as_slice()))?,
                None => Vec::new(),
            },
            after: self.from.map_or(Ok(Seq(0)), last_before)?,
            last: self.to.map_or(Ok(newest), last_before)?,
        })
    }
}

/// The current and former members `among` some users, or all of them, which outside a channel are limited in number.
fn members(tables: &dyn Tables, thread: ThreadId, among: Option<&[UserId]>) -> Result<Vec<ExportedMember>, TableError> {
    let exported = |(key, row): (MemberKey, MemberRow)| ExportedMember {
        user: key.user,
        first_joined_at: row.spans.first().map(|span| span.joined_at),
        has_left: !row.present(),
    };
    let Some(users) = among else {
        let range = KeyWriter::of::<MemberKey>().thread(thread).range();
        let all = rows::collect::<MemberKey>(tables, &range, Direction::Forward, usize::MAX)?;
        return Ok(all.into_iter().map(exported).collect());
    };
    let mut found = Vec::new();
    for user in users.iter().take(EXPORT_USERS_MAX) {
        let key = MemberKey { thread, user: user.clone() };
        if let Some(row) = rows::get(tables, &key)? {
            found.push(exported((key, row)));
        }
    }
    Ok(found)
}

impl Lookup for ExportedVersionsQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<ExportedVersions, Stop> {
        let Self { thread, after, last } = *self;
        if !rows::get(tables, &HeadKey { thread })?.is_some_and(|head| head.readable) {
            return refuse(ErrorCode::NotFound, "the thread does not exist or is end-to-end encrypted");
        }
        let first = Seq(after.message.0.saturating_add(u64::from(after.is_end())));
        let mut page = Page { now, is_held: is_held(tables, thread)?, bytes: 0, found: ExportedVersions::default() };
        if first <= last {
            let range = message::messages(thread, SeqRange { first, last });
            rows::scan::<MessageKey>(tables, &range, Direction::Forward, |key, row| {
                let row = rows::decode::<MessageKey>(Bytes::copy_from_slice(row))?;
                let written_after = if key.seq == after.message { after.written } else { Seq(0) };
                let reached = page.add_message(tables, key, row, written_after)?;
                if reached.is_end() && (key.seq == last || !page.is_full()) {
                    return Ok(ControlFlow::Continue(()));
                }
                page.found.next = Some(reached);
                Ok(ControlFlow::Break(()))
            })?;
        }
        Ok(page.found)
    }
}

/// A page that is being filled.
struct Page {
    now: Millis,
    is_held: bool,
    bytes: usize,
    found: ExportedVersions,
}

impl Page {
    fn is_full(&self) -> bool {
        self.found.versions.len() >= PAGE_MAX as usize
            || self.bytes >= PAGE_BYTES_MAX
            || self.found.deleted >= DELETED_MAX
    }

    fn push(&mut self, version: ExportedVersion) {
        self.bytes += weight::BASE + weight::of_message(&version.message);
        self.found.versions.push(version);
    }

    /// Adds the versions of a message that were written after an event, as far as they fit. Returns the position that it reached.
    fn add_message(
        &mut self,
        tables: &dyn Tables,
        key: MessageKey,
        row: MessageRow,
        after: Seq,
    ) -> Result<VersionPosition, TableError> {
        let is_over = disappear::is_over(row.expires_at, self.now);
        // An expired message keeps its row until a command erases it, and under a hold that command preserves it.
        let is_stored = !row.meta.deleted && (self.is_held || !is_over);
        let mut earlier = if is_stored { history(tables, key, &row, is_over)? } else { BTreeMap::new() };
        earlier.retain(|written, _| *written > after);
        let mut preserved = Vec::new();
        if self.is_held && (row.meta.deleted || row.meta.changed > Seq(0)) {
            let position = VersionPosition { message: key.seq, written: after };
            let range =
                of_message::<PreservedVersionKey>(key).after(&PreservedVersionKey { thread: key.thread, position });
            preserved = rows::collect::<PreservedVersionKey>(tables, &range, Direction::Forward, PRESERVED_MAX)?;
        }
        let read_up_to = preserved.get(PRESERVED_MAX - 1).map(|(last, _)| last.position.written);
        // A version that is both in the edit history and preserved is returned once, as preserved.
        earlier.extend(preserved.into_iter().map(|(key, version)| (key.position.written, of_preserved(version))));
        for (written, version) in earlier {
            self.push(version);
            if self.is_full() || Some(written) == read_up_to {
                return Ok(VersionPosition { message: key.seq, written });
            }
        }
        if is_stored {
            self.push(ExportedVersion {
                number: edit_history::current_number(&row),
                edit_reason: row.last_edit.as_ref().and_then(|edit| edit.reason.clone()),
                removed_at: row.expires_at.filter(|_| is_over),
                deletion: is_over.then_some(DeletionReason::Expired),
                is_preserved: is_over,
                assets: row.assets.clone(),
                message: row.into_message(key),
            });
        } else if !self.is_held || !rows::any(tables, &of_message::<PreservedVersionKey>(key))? {
            self.found.deleted += 1;
        }
        Ok(VersionPosition::end_of(key.seq))
    }
}

fn of_preserved(version: PreservedVersion) -> ExportedVersion {
    let PreservedVersion { message, number, edit_reason, removed_at, deletion, assets, .. } = version;
    ExportedVersion { message, number, edit_reason, removed_at: Some(removed_at), deletion, is_preserved: true, assets }
}

/// The edit history of a message, by the event that wrote each version.
fn history(
    tables: &dyn Tables,
    key: MessageKey,
    row: &MessageRow,
    is_preserved: bool,
) -> Result<BTreeMap<Seq, ExportedVersion>, TableError> {
    let mut versions = BTreeMap::new();
    if row.last_edit.is_none() {
        return Ok(versions);
    }
    // The edit history does not record the reactions, replies, votes and previews that a version had.
    let mut sent = Message { reactions: Vec::new(), ..row.clone().into_message(key) };
    if let Some(extras) = &mut sent.extras {
        extras.hide_later_changes();
    }
    let (range, mut next_written_at) = (of_message::<MessageVersionKey>(key), row.edited_at);
    for (stored, earlier) in rows::collect::<MessageVersionKey>(tables, &range, Direction::Backward, usize::MAX)? {
        let written = earlier.edit.as_ref().map_or(key.seq, |edit| edit.event);
        let replaced_at = std::mem::replace(&mut next_written_at, earlier.edited_at);
        let version = ExportedVersion {
            message: Message {
                ciphertext: earlier.ciphertext,
                edited_at: earlier.edited_at,
                ..sent.clone().with_card(earlier.card)
            },
            number: stored.number,
            edit_reason: earlier.edit.and_then(|edit| edit.reason),
            removed_at: Some(replaced_at.unwrap_or(sent.id.created_at())),
            deletion: None,
            is_preserved,
            assets: row.assets.clone(),
        };
        versions.insert(written, version);
    }
    Ok(versions)
}

impl Lookup for ExportedVotesQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<VotesAnswer, Stop> {
        let key = MessageKey { thread: self.thread, seq: self.message };
        let row = rows::get(tables, &key)?.filter(|row| !disappear::is_over(row.expires_at, now));
        if row.and_then(|row| row.extras?.poll).is_none_or(|poll| poll.anonymous) {
            return Ok(VotesAnswer { votes: Vec::new(), next: None });
        }
        let mut range = of_message::<VoteKey>(key);
        if let Some(user) = self.after.clone() {
            range = range.after(&VoteKey { thread: key.thread, seq: key.seq, user });
        }
        let found = rows::collect::<VoteKey>(tables, &range, Direction::Forward, PAGE_MAX as usize)?;
        let next = found.get(PAGE_MAX as usize - 1).map(|(vote, _)| vote.user.clone());
        let votes = found.into_iter().map(|(vote, row)| UserVote { user: vote.user, ballot: row.ballot }).collect();
        Ok(VotesAnswer { votes, next })
    }
}
