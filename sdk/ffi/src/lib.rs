//! The interface from which the Python, Kotlin and Swift bindings of `messenger_client::messenger` are generated.
//!
//! A call such as `Client::send` parses its arguments, runs the Rust client's call on the library's runtime, and converts the
//! result to a record of strings and signed integers. Retries, ordering and encryption are all in the Rust client.
//!
//! Owns: the exported names and types.
//! Must not know: the protocol, or the idioms of any one language.
//! Invariants: no exported name clashes with a member that Kotlin or Python adds (`close`, `destroy`, an error's `message`).

mod backup;
mod bots;
mod client;
mod convert;
mod devices;
mod error;
mod event;
mod files;
mod history;
mod inbox;
mod message;
mod outbox;
mod privacy;
mod reply_threads;
mod runtime;
mod search;
mod session;
mod threads;
mod users;

uniffi::setup_scaffolding!();
