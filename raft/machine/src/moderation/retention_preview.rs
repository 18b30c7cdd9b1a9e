//! Counting the messages that a maximum age would erase.
//!
//! Owns: which messages count, and the cost of one page.
//! Must not know: who may see the count, or how many pages are read.
//! Invariants: the pages of a count include each message once. Deleted messages and control messages do not count.

use super::rows::thread_retention::ThreadRetentionKey;
use crate::cold::Outlines;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::message::{self, MessageKey};
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::SeqRange;
use crate::threads::thread_policy;
use messenger_proto::ids::{Millis, Seq, ThreadId};
use messenger_proto::retention::{CountCursor, Erasable, ErasableQuery};
use std::ops::{Bound, ControlFlow};

/// The maximum number of threads in a page.
pub(crate) const THREADS_MAX: usize = 256;
/// The maximum number of messages in a page. A large message counts once for each KiB.
pub(crate) const ROWS_MAX: usize = 2_048;

/// The threads of a page, and the first thread of the next one.
fn threads(tables: &dyn Tables, query: &ErasableQuery) -> Result<Vec<ThreadId>, TableError> {
    if let Some(thread) = query.thread {
        return Ok(vec![thread]);
    }
    if let Some(tenant) = &query.tenant {
        let from = query.from.map_or(Bound::Unbounded, |from| Bound::Included(from.thread));
        return crate::tenants::max_age::threads(tables, tenant, from, THREADS_MAX + 1);
    }
    let mut range = KeyWriter::of::<HeadKey>().range();
    if let Some(from) = query.from {
        range.from = HeadKey { thread: from.thread }.encode();
    }
    let heads = rows::collect::<HeadKey>(tables, &range, Direction::Forward, THREADS_MAX + 1)?;
    Ok(heads.into_iter().map(|(key, _)| key.thread).collect())
}

impl Lookup for ErasableQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<Erasable, Stop> {
        let (mut messages, mut cost) = (0, 0);
        for (index, thread) in threads(tables, self)?.into_iter().enumerate() {
            let mut after = self.from.filter(|from| from.thread == thread).map_or(Seq(0), |from| from.after);
            if index < THREADS_MAX && (self.includes_held || !thread_policy::is_held(tables, thread)?) {
                after = after.max(rows::get(tables, &ThreadRetentionKey { thread })?.unwrap_or_default().erased_to);
                let range = message::messages(thread, SeqRange { first: after.next(), last: Seq(u64::MAX) });
                rows::scan::<MessageKey>(&Outlines(tables), &range, Direction::Forward, |key, row| {
                    let meta = message::meta_of(row)?;
                    if meta.id.created_at() > self.sent_until {
                        return Ok(ControlFlow::Break(()));
                    }
                    messages += u64::from(!meta.deleted && !meta.control);
                    cost += row.len().div_ceil(1_024);
                    after = key.seq;
                    Ok(if cost < ROWS_MAX { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
                })?;
            }
            if index == THREADS_MAX || cost >= ROWS_MAX {
                return Ok(Erasable { messages, next: Some(CountCursor { thread, after }) });
            }
        }
        Ok(Erasable { messages, next: None })
    }
}
