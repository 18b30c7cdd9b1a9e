//! The `messenger` command: it runs nodes, operator commands, the terminal chat and the benchmarks.
//!
//! Owns: the command line, and what asks a cluster as any client would.
//! Must not know: how a node does what it is asked for.

#![forbid(unsafe_code)]

pub mod cli;

pub use {messenger_bench as bench, messenger_chat as chat, messenger_devkey as dev_key};
