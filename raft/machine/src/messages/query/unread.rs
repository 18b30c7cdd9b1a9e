//! Query for a user's unread counts.
//!
//! Owns: counting the unread messages of many threads within a budget of rows.
//! Must not know: how the answers of several shards are combined.
//! Invariants: a thread's count equals its count in the thread list. A thread that the budget did not cover is left out, and the
//! answer is marked as partial. A thread whose own count is partial is listed, even if that count is zero.

use crate::engine::memo::{self, ThreadReads};
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{TableError, Tables};
use crate::threads::arrival;
use crate::threads::list;
use crate::threads::memo::Unread;
use crate::threads::view::View;
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};
use messenger_proto::unread::{UNREAD_ROWS_MAX, UnreadAnswer, UnreadQuery, UnreadThread};

impl Lookup for UnreadQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<UnreadAnswer, Stop> {
        Ok(count(tables, self, now, UNREAD_ROWS_MAX)?)
    }

    /// Leaves out threads that the user is still joining, as the thread list does.
    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        let threads = arrival::shown(tables, self.threads, &self.viewer, |thread| *thread)?;
        Ok(Some(Self { threads, ..self }))
    }
}

/// Counts until `budget` messages have been read. The thread that exhausts the budget is counted completely.
pub(crate) fn count(
    tables: &dyn Tables,
    query: &UnreadQuery,
    now: Millis,
    mut budget: u32,
) -> Result<UnreadAnswer, TableError> {
    let mut threads = Vec::new();
    for &thread in &query.threads {
        let unread = match memo::recall(tables, thread, |memo| memo.viewer(&query.viewer)?.unread.clone()) {
            Some(unread) => Some(unread),
            None => count_thread(tables, thread, &query.viewer, &mut budget)?,
        };
        match unread {
            None => return Ok(UnreadAnswer { threads, partial: true }),
            Some(Unread::Nothing) => {}
            Some(Unread::Counted(counted)) => {
                let (counts, muted_until) = *counted;
                threads.push(UnreadThread { muted: muted_until.is_some_and(|until| until > now), ..counts });
            }
        }
    }
    Ok(UnreadAnswer { threads, partial: false })
}

/// Counts a thread from its rows, and remembers the result. Returns `None` if it needs counting and the budget is spent.
pub(crate) fn count_thread(
    tables: &dyn Tables,
    thread: ThreadId,
    viewer: &UserId,
    budget: &mut u32,
) -> Result<Option<Unread>, TableError> {
    let reads = ThreadReads::new(tables, thread);
    let Some(view) = View::find(&reads, thread, viewer)? else { return Ok(Some(Unread::Nothing)) };
    let read = list::last_read(&view, viewer)?.map_or(Seq(0), |read| read.seq);
    let last = view.last_message()?;
    let settings = view.member.settings.as_ref().map(|row| row.shown(last.as_ref())).unwrap_or_default();
    let mut unread = Unread::Nothing;
    if last.as_ref().is_some_and(|last| last.seq > read) || view.head.has_replies || settings.marked_unread {
        if *budget == 0 {
            return Ok(None);
        }
        let counted = list::unread(&view, viewer, read)?;
        *budget = budget.saturating_sub(counted.rows);
        if counted.unread > 0 || counted.attention.is_some() || settings.marked_unread {
            let counts = UnreadThread {
                thread,
                unread: counted.unread,
                attention: counted.attention,
                marked_unread: settings.marked_unread,
                active_at: last.map_or(Millis(0), |last| last.id.created_at()),
                muted: false,
                archived: settings.archived,
                state: settings.state,
            };
            unread = Unread::Counted(Box::new((counts, settings.muted_until)));
        }
    }
    reads.remember(|memo| memo.update_viewer(viewer, |memo| memo.unread = Some(unread.clone())));
    Ok(Some(unread))
}
