//! The backend's list of a tenant's threads.
//!
//! Owns: which threads a shard examines for one page, and their order.
//! Must not know: how the pages of several shards are merged.
//! Invariants: a query examines up to [`EXAMINED_THREADS_MAX`] threads. In a tenant, it reads no row of another tenant.

use super::rows::tenant_thread::TenantThreadKey;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Lookup;
use crate::engine::step::{Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::thread::ThreadKey;
use crate::threads::thread_policy;
use crate::threads::view::View;
use messenger_proto::backend::{
    BackendThread, BackendThreads, BackendThreadsQuery, EXAMINED_THREADS_MAX, ThreadPosition,
};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, ThreadId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::slot::Slot;
use std::ops::ControlFlow;

fn by_id(thread: ThreadId) -> ThreadPosition {
    ThreadPosition { rank: Slot::of_thread(thread).get().into(), thread }
}

/// Visits the threads that may match, in order of [`by_id`].
fn scan(
    tables: &dyn Tables,
    query: &BackendThreadsQuery,
    after: Option<ThreadId>,
    mut visit: impl FnMut(ThreadId) -> Result<ControlFlow<()>, TableError>,
) -> Result<(), TableError> {
    if let Some(among) = &query.among {
        let mut positions: Vec<ThreadPosition> = among.iter().copied().map(by_id).collect();
        positions.sort_unstable();
        for position in positions.into_iter().filter(|position| Some(*position) > after.map(by_id)) {
            if visit(position.thread)?.is_break() {
                break;
            }
        }
        return Ok(());
    }
    if let Some(tenant) = query.viewer.tenant() {
        let mut range = KeyWriter::of::<TenantThreadKey>().part(&tenant).range();
        if let Some(thread) = after {
            range = range.after(&TenantThreadKey::new(&tenant, thread));
        }
        return rows::scan::<TenantThreadKey>(tables, &range, Direction::Forward, |key, _| visit(key.thread));
    }
    let mut range = KeyWriter::of::<HeadKey>().range();
    if let Some(thread) = after {
        range = range.after(&HeadKey { thread });
    }
    rows::scan::<HeadKey>(tables, &range, Direction::Forward, |key, _| visit(key.thread))
}

/// The position of a thread that passes the query's filters.
fn position_of(
    tables: &dyn Tables,
    query: &BackendThreadsQuery,
    thread: ThreadId,
) -> Result<Option<ThreadPosition>, TableError> {
    let Some(view) = View::find(tables, thread, &query.viewer)? else { return Ok(None) };
    let updated_at = rows::expect(tables, &ThreadKey { thread })?.updated_at;
    let active_at = view.head.last.as_ref().map_or(updated_at, |last| last.id.created_at().max(updated_at));
    let matches = query.active_since.is_none_or(|since| since <= active_at)
        && query.active_before.is_none_or(|before| active_at < before)
        && thread_policy::matches(&view, query.filter.as_ref())?;
    let position =
        if query.by_activity { ThreadPosition { rank: u64::MAX - active_at.0, thread } } else { by_id(thread) };
    Ok(Some(position).filter(|position| matches && Some(*position) > query.after))
}

impl Lookup for BackendThreadsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<BackendThreads, Stop> {
        let limit = self.limit.clamp(1, PAGE_MAX) as usize;
        let (mut found, mut examined, mut last, mut stopped_at) = (Vec::new(), 0, None, None);
        let after = self.after.filter(|_| !self.by_activity).map(|after| after.thread);
        scan(tables, self, after, |thread| {
            if examined == EXAMINED_THREADS_MAX || (found.len() == limit && !self.by_activity) {
                stopped_at = last.map(by_id);
                return Ok(ControlFlow::Break(()));
            }
            found.extend(position_of(tables, self, thread)?);
            (examined, last) = (examined + 1, Some(thread));
            Ok(ControlFlow::Continue(()))
        })?;
        if self.by_activity {
            if stopped_at.is_some() {
                let detail = "there are too many threads to order by activity; filter by member, or omit order";
                return refuse(ErrorCode::Conflict, detail);
            }
            found.sort_unstable();
            stopped_at = (found.len() > limit).then(|| found[limit - 1]);
            found.truncate(limit);
        }
        let mut threads = Vec::with_capacity(found.len());
        for position in found {
            let thread = View::open(tables, position.thread, &self.viewer)?.thread()?;
            let external_id = rows::expect(tables, &ThreadKey { thread: position.thread })?.external_id;
            threads.push(BackendThread { position, thread, external_id });
        }
        Ok(BackendThreads { threads, stopped_at })
    }
}
