//! Tests of the router through its public API.

mod forward;
mod scatter;
mod subscribe;
mod support;
