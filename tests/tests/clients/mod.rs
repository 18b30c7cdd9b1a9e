//! Tests of the Rust client and the terminal chat.

pub(crate) mod chat_files;
pub(crate) mod chat_groups;
pub(crate) mod chat_readable;
pub(crate) mod encrypted_sdk;
pub(crate) mod high_level;
pub(crate) mod rust_client;
pub(crate) mod terminal;
