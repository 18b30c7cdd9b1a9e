//! Queries to a shard.
//!
//! Owns: what each query answers, and to whom it is refused.
//! Must not know: ReadIndex, HTTP, cursors' text form.
//! Invariants: a query changes nothing; its cost is bounded by what it answers, a page or `max_bytes`, and by the
//! members of the threads it names, never by the length of a thread. Who was never in a thread, or left it, gets
//! `not_a_member`; a member gets `forbidden` for what happened while it was away.

use super::rows::shard::ShardKey;
use super::rows::{self};
use super::rule::Lookup;
use super::step::{Stop, refuse};
use super::tables::{TableError, Tables};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::Millis;
use messenger_proto::meta::ClusterState;
use messenger_proto::query::{Answer, ClusterStateQuery, Query, QueryResult};

/// Answers a query to a shard, at a time: what has disappeared by then is not shown.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn answer(tables: &impl Tables, query: &Query, clock: Millis) -> Result<QueryResult, TableError> {
    let shard = rows::get(tables, &ShardKey)?;
    if shard.as_ref().and_then(|shard| shard.extent.as_ref()).is_some_and(|extent| !query.is_within(extent)) {
        return Ok(Err(Refusal::wrong_shard()));
    }
    // What happened at the shard's time has happened, whatever the clock says.
    let now = shard.map_or(clock, |shard| shard.last.max(clock));
    match look_up(tables, query, now) {
        Ok(answer) => Ok(Ok(answer)),
        Err(Stop::Refused(refusal)) => Ok(Err(refusal)),
        Err(Stop::Failed(error)) => Err(error),
    }
}

macro_rules! define_look_up {
    ($($tag:literal => $variant:ident($query:ty) -> $answer:ident($content:ty), $key:ident $(, $weight:expr)?;)*) => {
        fn look_up<T: Tables>(tables: &T, query: &Query, now: Millis) -> Result<Answer, Stop> {
            match query {
                $(Query::$variant(query) => {
                    let mut answer = query.look_up(tables, now)?;
                    query.conceal(&mut answer, now);
                    Ok(Answer::$answer(answer))
                })*
            }
        }

        /// The query without threads that are not to be shown to its user yet; `None` when it has to wait for them.
        ///
        /// # Errors
        /// [`TableError`] when storage fails or a row is corrupt.
        pub fn answerable<T: Tables>(tables: &T, query: Query) -> Result<Option<Query>, TableError> {
            Ok(match query {
                $(Query::$variant(query) => query.answerable(tables)?.map(Query::$variant),)*
            })
        }
    };
}
messenger_proto::query_table!(define_look_up);

/// The meta group has its own entry point.
impl Lookup for ClusterStateQuery {
    fn look_up<T: Tables>(&self, _: &T, _: Millis) -> Result<ClusterState, Stop> {
        refuse(ErrorCode::Internal, "shards do not store the cluster metadata")
    }
}
