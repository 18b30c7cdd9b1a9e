//! Tests of search for messages and people.

pub(crate) mod people;
