//! Queries for the unread messages of many threads.
//!
//! Owns: finding unread threads without counting their messages, and reading the messages of one page of threads.
//! Must not know: how the answers of several shards are combined.
//! Invariants: the threads are those that the totals of the unread counts include. Only the threads of a page are counted.

use crate::cold::{self, Outlines};
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{TableError, Tables};
use crate::messages::disappear;
use crate::messages::rows::message::{self, MessageMeta};
use crate::threads::arrival;
use crate::threads::list::{self, UnreadScan};
use crate::threads::membership::is_arriving;
use crate::threads::view::View;
use messenger_proto::ids::{Millis, Seq};
use messenger_proto::inbox::ThreadState;
use messenger_proto::limits::{PAGE_BYTES_MAX, PAGE_MAX};
use messenger_proto::unread_messages::{
    ThreadUnreadMessages, UNREAD_MESSAGES_MAX, UnreadMessages, UnreadMessagesQuery, UnreadPlace, UnreadPlaces,
    UnreadPlacesQuery,
};
use messenger_proto::weight;
use std::cmp::Reverse;
use std::ops::ControlFlow::{Break, Continue};

/// A thread with this many messages after the read marker is assumed to be unread. [`UnreadMessagesQuery`] then decides.
const PROBED_MAX: u32 = 100;

fn read_marker(view: &View<'_>) -> Result<Seq, TableError> {
    Ok(list::last_read(view, view.visibility.viewer())?.map_or(Seq(0), |read| read.seq))
}

fn is_counted(view: &View<'_>, seq: Seq, meta: &MessageMeta) -> Result<bool, TableError> {
    Ok(meta.root().is_none() && list::is_incoming(view, view.visibility.viewer(), seq, meta)?)
}

fn is_marked(view: &View<'_>) -> bool {
    view.member.settings.as_ref().is_some_and(|settings| settings.marked_unread)
}

fn may_be_unread(view: &View<'_>) -> Result<bool, TableError> {
    let (mut found, mut probed) = (is_marked(view), 0);
    for range in list::ranges_after(view, read_marker(view)?)?.into_iter().rev() {
        if found {
            break;
        }
        message::newest_first(&Outlines(view.tables), view.id, range, |key, row| {
            probed += 1;
            found = probed >= PROBED_MAX || is_counted(view, key.seq, &message::meta_of(row)?)?;
            Ok(if found { Break(()) } else { Continue(()) })
        })?;
    }
    Ok(found)
}

impl Lookup for UnreadPlacesQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<UnreadPlaces, Stop> {
        let mut candidates = Vec::new();
        for thread in &self.threads {
            let Some(view) = View::find(tables, *thread, &self.viewer)? else { continue };
            let last = view.last_message()?;
            let settings = view.member.settings.as_ref().map(|row| row.shown(last.as_ref())).unwrap_or_default();
            let is_muted = settings.muted_until.is_some_and(|until| until > now);
            if is_muted || settings.archived || settings.state != ThreadState::Accepted {
                continue;
            }
            let last = match self.cursor {
                Some(cursor) => list::last_as_of(&view, cursor.as_of)?,
                None => last,
            };
            let place = UnreadPlace { active_at: last.map_or(Millis(0), |last| last.id.created_at()), thread: *thread };
            if self.cursor.is_none_or(|cursor| place < cursor.after) {
                candidates.push((place, view));
            }
        }
        candidates.sort_unstable_by_key(|(place, _)| Reverse(*place));
        let mut places = Vec::new();
        for (place, view) in candidates {
            if places.len() == self.limit.clamp(1, PAGE_MAX + 1) as usize {
                break;
            }
            if may_be_unread(&view)? && !is_arriving(tables, place.thread, &self.viewer)? {
                places.push(place);
            }
        }
        Ok(UnreadPlaces { places })
    }
}

impl Lookup for UnreadMessagesQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<UnreadMessages, Stop> {
        let (mut threads, mut bytes) = (Vec::new(), 0);
        for thread in self.threads.iter().take(PAGE_MAX as usize) {
            let Some(view) = View::find(tables, *thread, &self.viewer)? else { continue };
            let mut messages = Vec::new();
            let UnreadScan { unread, partial, .. } = list::scan_unread(&view, read_marker(&view)?, &mut |key, row| {
                if !is_counted(&view, key.seq, &message::meta_of(row)?)? {
                    return Ok(false);
                }
                if messages.len() < UNREAD_MESSAGES_MAX
                    && bytes < PAGE_BYTES_MAX
                    && let Some(row) = cold::optional(tables, cold::full_row(tables, key, row))?
                {
                    if disappear::is_over(row.expires_at, now) {
                        return Ok(false);
                    }
                    let message = view.message(Some(&self.device), key, row)?;
                    bytes += weight::of_message(&message);
                    messages.push(message);
                }
                Ok(true)
            })?;
            if unread > 0 || partial || is_marked(&view) {
                threads.push(ThreadUnreadMessages { thread: *thread, unread, messages, partial });
            }
        }
        Ok(UnreadMessages { threads })
    }

    /// Leaves out threads that the user is still joining, as the thread list does.
    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        let threads = arrival::shown(tables, self.threads, &self.viewer, |thread| *thread)?;
        Ok(Some(Self { threads, ..self }))
    }
}
