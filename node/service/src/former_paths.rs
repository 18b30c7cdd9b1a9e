//! The public paths of earlier releases, from before the modules were sorted by feature.
//!
//! Owns: only re-exports. Code in this workspace uses the current paths.
//! Must not know: any module that was added since.

#![allow(missing_docs, reason = "each item is documented at its current path")]

pub use crate::cluster::backup;
pub use crate::files::{media, objects, store_check};
pub use crate::moderation::audit;

pub mod notify {
    pub use crate::integrations::webhooks;
    pub use crate::notifications::{account_mail, factor_mail, invite_mail, mail, outbound, push, wake};
}

pub mod use_cases {
    pub use crate::accounts::{credentials, flows as accounts};
    pub use crate::actor::{Actor, idempotency};
    pub use crate::cluster::splits;
    pub use crate::devices::{keys, private_data, sessions};
    pub use crate::files::{assets, stored_files};
    pub use crate::integrations::webhooks::management as webhooks;
    pub use crate::integrations::{api_keys, bot_commands, grants, incoming_webhooks, send_hook, tasks};
    pub use crate::messages::{history, message_batch, own_deletions, pins, replies, unread};
    pub use crate::moderation::{administration, reports, retention};
    pub use crate::notifications::targets as push;
    pub use crate::search::message_search;
    pub use crate::threads::{groups, inbox, thread_exports, thread_invites};
    pub use crate::users::{contacts, deletion, exports, presence, profiles};
    pub use crate::{channels, imports, messages, threads, users};
}
