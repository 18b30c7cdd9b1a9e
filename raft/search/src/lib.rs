//! The full-text index of server-readable messages.
//!
//! For the query `"Café au" lai*`, [`Query::parse`] produces a phrase and a prefix. [`Snapshot::search`] returns the best
//! candidates in the user's threads. The caller reads each candidate's row, and [`Query::find_in`] confirms that the text still
//! matches and computes its highlights.
//!
//! Owns: the query syntax, scores, and the index files.
//! Must not know: rows, shards, consensus, who may read a message, or when the index is updated.
//! Invariants: the index stores no text. A score depends only on the query and one message, and is the same whether it is
//! computed from the index or from the text.

#![forbid(unsafe_code)]

mod blocks;
mod directory;
mod index;
mod merges;
mod query;
mod retrieval;
mod schema;
mod snapshot;
#[cfg(test)]
mod tests;

pub use index::{Index, IndexError};
pub use query::{Match, Query, QueryError};
pub use retrieval::{Candidate, Candidates, Request};
pub use schema::Document;
pub use snapshot::Snapshot;
