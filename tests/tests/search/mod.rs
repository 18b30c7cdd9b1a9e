//! Tests of search for messages and people.

pub(crate) mod message_search;
mod public_channels;
