//! Parsers for everything that clients send: paths, queries, cursors, JSON bodies and realtime frames.
//!
//! Owns: validation of each value, and the schema that describes it.
//! Must not know: what a request does once it is parsed.

pub(crate) mod body;
mod card;
pub(crate) mod count;
pub(crate) mod cursor;
pub mod envelopes;
pub(crate) mod extract;
pub mod input;
pub mod metadata;
pub mod read;
pub mod said;
pub mod send;
pub(crate) mod slack;
pub mod streams;
pub mod values;
