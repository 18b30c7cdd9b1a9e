//! The state machine of a shard: pure rules over rows.
//!
//! Owns: what each command does and what each query answers.
//! Must not know: tokio, RocksDB, clocks, randomness, consensus; a test keeps it so.
//! Invariants: the same log gives the same rows, replies and events on every replica, however its commands are grouped
//! in batches; a refused command leaves nothing behind; corrupt rows are a [`tables::TableError`], never a panic.
//!
//! [`apply`] is the only entry for changes and [`answer`] the one for questions; the meta group has its own in [`meta`].
//! Commands run in a [`step::Step`]: an overlay of its own, the time, and the events so far.

#![forbid(unsafe_code)]

mod access;
mod accounts;
mod administration;
mod api_keys;
mod apply;
mod apps;
mod arrival;
pub mod assets;
mod audience;
mod backfill;
mod bans;
mod begun;
mod blocks;
mod bot_commands;
pub mod caching;
mod changes;
mod channels;
mod contacts;
mod dedupe;
mod deletion;
mod device_list;
mod disappear;
mod edit_history;
mod envelopes;
mod exports;
mod group_admin;
mod imports;
mod inbox;
mod incoming_webhooks;
mod index;
mod invites;
mod jobs;
mod keys;
mod member_snapshot;
mod membership;
mod message_batch;
pub mod message_search;
mod messages;
pub mod meta;
mod name_upgrade;
mod named_assets;
mod outbox;
mod own_deletions;
mod pins;
mod preserved;
mod privacy;
mod private_data;
mod processed_assets;
mod profile_pictures;
mod profiles;
mod push;
mod query;
mod reactions;
mod readable;
mod receipts;
mod replies;
mod reports;
mod resend;
mod restore;
mod retention;
pub mod rows;
mod rule;
mod search;
mod send_check;
mod senders;
pub mod split;
mod step;
mod suspension;
pub mod tables;
mod tasks;
#[cfg(test)]
mod tests;
mod thread_policy;
mod threads;
mod wake;
pub mod webhooks;
mod withdrawal;

pub use apply::{Applied, apply};
pub use backfill::{Backfill, backfill};
pub use changes::says_again;
pub use disappear::due_messages;
pub use jobs::{adds_timed_rows, first_jobs, job_at, job_counts};
pub use member_snapshot::{member_snapshot_of, member_snapshots_due, threads_told};
pub use outbox::{outbox_pending, outbox_scan};
pub use query::list::threads_of;
pub use query::{answer, answerable};
pub use rows::of_message::{OfMessage, of_messages};
pub use rows::of_user::places as places_of_user;
