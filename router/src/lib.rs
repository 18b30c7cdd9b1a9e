//! Routing from a key to the node that answers for it: placement, forwarding, subscriptions.
//!
//! Owns: the ring and the placement rule (pure), calls to shard leaders with deadline, redirect and retry, and
//! subscriptions to shard streams that survive the loss of their source.
//! Must not know: consensus, storage, sockets, HTTP; how a call travels is a [`ShardTransport`]'s matter.
//! Invariants: a command keeps its id through every retry; every wait, queue and retry is bounded; an `unavailable`
//! command surely had no effect.

#![forbid(unsafe_code)]

mod attempts;
mod directory;
pub mod forward;
mod grouped;
pub mod impact;
mod in_flight;
mod interest;
pub mod metric_names;
mod nearest;
pub mod placement;
mod reach;
mod retry;
pub mod ring;
mod route;
mod scatter;
mod source;
mod splits;
pub mod subscribe;
pub mod transport;
mod weight;

#[cfg(test)]
mod tests;

pub use directory::SlotWatch;
pub use forward::Router;
pub use grouped::Group;
pub use in_flight::Limits;
pub use reach::Reach;
pub use subscribe::{INITIAL_STAMP, Interest, Stamp, Subscription, SubscriptionItem, Topic};
pub use transport::{CallError, ShardStream, ShardTransport};
