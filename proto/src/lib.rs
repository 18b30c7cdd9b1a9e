//! Shared vocabulary of nodes, clients and logs: ids, commands, events, queries, errors and limits.
//!
//! Owns: ids, slots, commands, events, queries, error codes, limits and their byte form.
//! Must not know: any other crate of the workspace, I/O, time or randomness.

#![forbid(unsafe_code)]

pub mod accounts;
mod barrier;
pub mod bug_injection;
mod channels;
mod cluster;
pub mod command;
mod command_result;
mod devices;
pub mod ephemeral;
pub mod error;
pub mod event;
pub mod feature;
mod files;
pub mod ids;
mod imports;
mod integrations;
pub mod job;
pub mod json;
pub mod limits;
mod messages;
pub mod metadata;
pub mod model;
pub mod moderation;
mod notifications;
mod organization;
pub mod precondition;
pub mod query;
pub mod reach;
pub mod request;
mod search;
mod tenants;
mod threads;
pub mod trace;
mod users;
pub mod version;
pub mod weight;
pub mod wire;

pub use accounts::provider_sessions;
pub use accounts::{account_kind, account_upgrade, credentials, name_upgrade, secret_rotation, two_factor};
pub use channels::{channel, channel_names, channel_reads, channel_wake};
#[cfg(feature = "rpc")]
pub use cluster::rpc;
pub use cluster::{cold, meta, node_settings, node_stats, redundancy, restore, scrub, slot, split, standby, timeline};
pub use devices::{device_list, envelope, keys, private_data, user_state};
pub use files::{asset, asset_repair, file_name};
pub use imports::{claims, import};
pub use integrations::app_home;
pub use integrations::app_post;
pub use integrations::card;
pub use integrations::streams;
pub use integrations::view_names;
pub use integrations::{api_key, app, bot_commands, delivery, incoming_webhook, send_check, slack_app, task, webhook};
pub use messages::{
    activity, custom_emoji, edit_history, emoji, expiry, later, mention_text, message_batch, own_deletions, pins,
    replies, unread, unread_messages,
};
pub use messages::{link_previews, message_update, polls, system_messages, url_text};
pub use moderation::{administration, audit, compliance, preserved, retention, user_holds, workspace};
pub use notifications::mail_ledger;
pub use notifications::{decision, digest, keywords, mail, message_filter, push, wake};
pub use organization::guests;
pub use organization::ldap;
pub use organization::scim;
pub use organization::{access_changes, link_requests, repair};
pub use organization::{deactivation, people};
pub use organization::{group_sync, user_groups};
pub use search::message_search;
pub use tenants::{backend, tenant_settings, tenant_usage, user_roles};
use threads::encryption;
pub use threads::{
    dormancy, inbox, member_snapshot, membership_log, thread_id, thread_invite, thread_limits, thread_policy,
    thread_update,
};
pub use threads::{thread_deletion, thread_restore};
pub use users::{changed, export, leaving, mutual_contacts, privacy, profile, service_accounts, sidebar};

#[cfg(test)]
mod tests;
