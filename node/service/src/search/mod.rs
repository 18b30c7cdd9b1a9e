//! Use cases of search for messages and people.
//!
//! Owns: only the list of these modules.
//! Must not know: HTTP, JSON or frames.

pub mod message_search;
pub(crate) mod people;
