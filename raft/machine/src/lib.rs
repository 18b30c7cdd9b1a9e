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

mod accounts;
mod channels;
mod cluster;
mod devices;
mod engine;
mod files;
mod imports;
mod integrations;
mod messages;
pub mod migrations;
mod moderation;
mod notifications;
mod organization;
mod search;
mod tenants;
mod threads;
mod users;

pub use cluster::{cold, history, meta, replay, saved_threads, split};
pub use engine::{caching, memo, rows, tables};
pub use files::assets;
pub use integrations::webhooks;
pub use search::message_search;

pub use cluster::confirmation::{is_outdated, runs_unconfirmed};
pub use cluster::restore::{is_restored, still_restoring};
pub use cluster::standby::followed_commands;
pub use engine::apply::{Applied, Omitted, Outputs, apply, apply_for};
pub use engine::jobs::{adds_timed_rows, first_jobs, job_at, job_counts};
pub use engine::outbox::{adds_outbox_rows, marks_pending, outbox_pending, outbox_scan};
pub use engine::query::{answer, answer_with, answerable};
pub use engine::rows::of_message::{OfMessage, of_messages};
pub use engine::rows::of_user::places as places_of_user;
pub use messages::changes::says_again;
pub use messages::disappear::due_messages;
pub use migrations::backfill::{Backfill, backfill, status_backfill};
pub use moderation::retention_delay::pending_ages;
pub use threads::deletion::places_of_thread;
pub use threads::list::threads_of;
pub use threads::member_snapshot::{member_snapshot_of, member_snapshots_due, threads_told};
