//! Shared vocabulary of nodes, clients and logs: ids, commands, events, queries, errors and limits.
//!
//! Owns: ids, slots, commands, events, queries, error codes, limits and their byte form.
//! Must not know: any other crate of the workspace, I/O, time or randomness.

#![forbid(unsafe_code)]

pub mod account_upgrade;
pub mod accounts;
pub mod administration;
pub mod api_key;
pub mod app;
pub mod asset;
pub mod audit;
mod barrier;
pub mod bot_commands;
pub mod bug_injection;
pub mod channel;
pub mod channel_reads;
pub mod channel_wake;
pub mod command;
mod command_result;
pub mod credentials;
pub mod custom_emoji;
pub mod delivery;
pub mod device_list;
pub mod edit_history;
pub mod emoji;
mod encryption;
pub mod envelope;
pub mod ephemeral;
pub mod error;
pub mod event;
pub mod expiry;
pub mod export;
pub mod file_name;
pub mod ids;
pub mod import;
pub mod inbox;
pub mod incoming_webhook;
pub mod job;
pub mod json;
pub mod keys;
pub mod leaving;
pub mod limits;
pub mod mail;
pub mod member_snapshot;
pub mod mention_text;
pub mod message_batch;
pub mod message_search;
pub mod meta;
pub mod metadata;
pub mod model;
pub mod moderation;
pub mod mutual_contacts;
pub mod name_upgrade;
pub mod node_settings;
pub mod node_stats;
pub mod own_deletions;
pub mod pins;
pub mod preserved;
pub mod privacy;
pub mod private_data;
pub mod profile;
pub mod push;
pub mod query;
pub mod reach;
pub mod replies;
pub mod request;
pub mod restore;
pub mod retention;
#[cfg(feature = "rpc")]
pub mod rpc;
pub mod send_check;
pub mod since;
pub mod slot;
pub mod split;
pub mod task;
pub mod thread_id;
pub mod thread_invite;
pub mod thread_policy;
pub mod thread_update;
pub mod trace;
pub mod two_factor;
pub mod unread;
pub mod version;
pub mod wake;
pub mod webhook;
pub mod weight;
pub mod wire;

#[cfg(test)]
mod tests;
