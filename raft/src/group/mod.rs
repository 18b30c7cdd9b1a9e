//! Raft groups of a node.
//!
//! Owns: replicas and everything around their consensus handles; steps ③ to ⑥ of a message.
//! Must not know: what a command means (the machine), how bytes reach disk (the store) or a peer (the transport).

pub mod host;
pub mod jobs;
pub(crate) mod leadership;
pub mod members;
pub mod meta_relays;
pub mod meta_voters;
pub mod outbox;
pub mod outcome;
pub mod proposer;
pub mod quiescence;
mod readers;
pub mod reads;
pub mod registry;
pub mod rejoin_guard;
pub mod replica;
pub mod stall;
mod steadiness;
pub mod tail;
pub mod timing;

use leadership::leader_zones;
pub use leadership::{balance, fitness, leader_liveness};

mod backfill;
mod caller;
mod disk_pressure;
mod divergence;
mod erase;
mod hook;
mod pace;
mod port;
mod rules;
mod seen;
mod sequence;
mod trim;
