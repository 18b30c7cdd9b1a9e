//! Start-up of a node: assembles the crates under `node/` into a server process.
//!
//! Owns: the start-up and shutdown order ([`boot`]), the table of job kinds (`jobs`) and the background loops (`control`).
//! Must not know: how consensus or storage work inside, or what a use case does.
//! Invariants: modules import each other only as `tests/src/layout/modules.rs` allows.

#![forbid(unsafe_code)]

pub mod boot;
mod control;
mod jobs;
#[cfg(test)]
mod tests;
