//! Tests of the router through its public API.

mod auto_split;
mod effects;
mod forward;
mod growth;
mod scatter;
mod splits;
mod subscribe;
mod support;
