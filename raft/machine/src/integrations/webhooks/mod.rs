//! Webhooks in a shard: the registry or its copy, and one queue of deliveries for each webhook.
//!
//! When a message is sent, [`events`] adds a pending delivery for each webhook that subscribes to it, in the same write as the
//! message. The shard's leader finds the queue with [`next_work`], reads a batch with [`due_parcels`], sends it, and proposes
//! the outcomes. Each delivery then becomes delivered, retrying or dead, and is deleted when it is too old.
//!
//! Owns: the rules and queries of [`messenger_proto::webhook`] and [`messenger_proto::delivery`].
//! Must not know: HTTP, signatures, the retry schedule.
//! Invariants: a webhook never causes another command to be rejected. A delivery holds no message text and, since version 9, no emoji.

pub(crate) mod events;
mod outcomes;
mod parcels;
mod queue;
mod reads;
pub(crate) mod recount;
mod registry;
pub(crate) mod responses;
mod slack_apps;

pub use reads::{Work, changes_queues, due_parcels, next_work, pending, webhook};
