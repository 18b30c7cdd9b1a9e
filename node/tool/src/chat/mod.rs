//! Terminal chat client.
//!
//! Owns: one conversation on screen: history, live messages, receipts, commands.
//! Must not know: how messages travel or are encrypted; the client does.
//! Invariants: nothing another user wrote reaches the terminal but as printable text.

mod backup;
mod channels;
mod clock;
mod commands;
mod conversation;
mod edits;
mod files;
mod frames;
mod input;
mod keys;
mod leaving;
mod listing;
mod missing;
mod names;
mod news;
mod open;
mod own_devices;
mod paths;
mod pending;
mod reactions;
mod recovery;
mod retry;
mod screen;
mod search;
mod sending;
#[cfg(test)]
mod tests;
mod token;
mod transfers;
mod trust_view;
mod typing;
mod view;

pub use clock::LocalTime;
pub use conversation::{ChatConfig, ChatError, chat};
pub use input::Line;
pub use names::{Names, called, find};
pub use open::Target;
pub use view::{Style, View};
