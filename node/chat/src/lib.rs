//! Terminal chat client.
//!
//! Owns: one conversation on screen: history, live messages, receipts, commands.
//! Must not know: how messages travel or are encrypted; the client does.
//! Invariants: nothing another user wrote reaches the terminal but as printable text.

#![forbid(unsafe_code)]

mod backup;
mod channels;
mod clock;
mod commands;
mod contacts;
mod conversation;
mod edits;
mod error;
mod events;
mod files;
mod input;
mod leaving;
mod listing;
mod names;
mod news;
mod own_devices;
mod paths;
mod pending;
mod reactions;
mod replay;
mod screen;
mod search;
mod sending;
mod succession;
#[cfg(test)]
mod tests;
mod transfers;
mod trust_view;
mod typing;
mod view;

pub use clock::LocalTime;
pub use conversation::{ChatConfig, chat};
pub use error::ChatError;
pub use input::Line;
pub use messenger_client::messenger::Target;
pub use names::{Names, called, find};
pub use view::{Style, View};
