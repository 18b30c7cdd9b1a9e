//! Queries to a shard.
//!
//! Owns: what each query answers, and to whom it is refused.
//! Must not know: ReadIndex, HTTP, cursors' text form.
//! Invariants: a query changes nothing; its cost is bounded by what it answers, a page or `max_bytes`, and by the
//! members of the threads it names, never by the length of a thread. Who was never in a thread, or left it, gets
//! `not_a_member`; a member gets `forbidden` for what happened while it was away.

use super::rows::shard::ShardKey;
use super::rows::{self};
use super::rule::{Lookup, Read};
use super::step::{Stop, refuse};
use super::tables::{TableError, Tables};
use crate::cold::{ColdReads, ColdTables};
use crate::search::message_search::MessageIndex;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::Millis;
use messenger_proto::meta::ClusterState;
use messenger_proto::query::{Answer, ClusterStateQuery, Query, QueryResult};

/// Answers a query to a shard, without the messages that have expired at `clock`. Returns `None` if the query needs `index`, and
/// that is not ready.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn answer(
    tables: &dyn Tables,
    index: &mut dyn MessageIndex,
    query: &Query,
    clock: Millis,
) -> Result<Option<QueryResult>, TableError> {
    answer_with(tables, &ColdReads::default(), index, query, clock)
}

/// As [`answer`], with the offloaded blocks that `reads` provides. A query that requires another block is refused.
///
/// # Errors
/// As [`answer`].
pub fn answer_with(
    tables: &dyn Tables,
    reads: &ColdReads<'_>,
    index: &mut dyn MessageIndex,
    query: &Query,
    clock: Millis,
) -> Result<Option<QueryResult>, TableError> {
    let shard = rows::get(tables, &ShardKey)?;
    let cold = ColdTables::new(tables, reads);
    let reads_cold = shard.as_ref().is_some_and(|shard| shard.has_cold) && !matches!(query, Query::ColdCandidates(_));
    let tables: &dyn Tables = if reads_cold { &cold } else { tables };
    if shard.as_ref().and_then(|shard| shard.extent.as_ref()).is_some_and(|extent| !query.is_within(extent)) {
        return Ok(Some(Err(Refusal::wrong_shard())));
    }
    // A standby needs these to repeat a split, and to delete a segment.
    let is_for_standby = matches!(query, Query::Extent(_) | Query::KnownSegments(_));
    if shard.as_ref().is_some_and(|shard| shard.lacks_rows() || (shard.followed().is_some() && !is_for_standby)) {
        return Ok(Some(Err(crate::still_restoring())));
    }
    // What happened at the shard's time has happened, whatever the clock says.
    let now = shard.map_or(clock, |shard| shard.last.max(clock));
    let replacement = crate::tenants::gate::replace_query(tables, query).map_err(Stop::from);
    let result = replacement.and_then(|replacement| read(tables, index, replacement.as_ref().unwrap_or(query), now));
    if let Some(refusal) = reads.refusal_of_query() {
        return Ok(Some(Err(refusal)));
    }
    match result {
        Ok(answer) => Ok(answer.map(Ok)),
        Err(Stop::Refused(refusal)) => Ok(Some(Err(refusal))),
        Err(Stop::Failed(error)) => Err(error),
    }
}

macro_rules! define_read {
    ($($tag:literal => $variant:ident($query:ty) -> $answer:ident($content:ty), $feature:ident, $key:ident $(, $weight:expr)?;)*) => {
        fn read(
            tables: &dyn Tables,
            index: &mut dyn MessageIndex,
            query: &Query,
            now: Millis,
        ) -> Result<Option<Answer>, Stop> {
            Ok(match query {
                $(Query::$variant(query) => query.read(tables, index, now)?.map(Answer::$answer),)*
            })
        }

        /// The query without threads that are not to be shown to its user yet; `None` when it has to wait for them.
        ///
        /// # Errors
        /// [`TableError`] when storage fails or a row is corrupt.
        pub fn answerable(tables: &dyn Tables, query: Query) -> Result<Option<Query>, TableError> {
            Ok(match query {
                $(Query::$variant(query) => Read::answerable(query, tables)?.map(Query::$variant),)*
            })
        }
    };
}
messenger_proto::query_table!(define_read);

/// The meta group has its own entry point.
impl Lookup for ClusterStateQuery {
    fn look_up(&self, _: &dyn Tables, _: Millis) -> Result<ClusterState, Stop> {
        refuse(ErrorCode::Internal, "shards do not store the cluster metadata")
    }
}
