//! Test support: clusters of real nodes, clients, and the layout rules.
//!
//! Owns: the cluster fixture, the device client, the steady sender, the chats and the browser that the suites drive it with,
//! the ledger of what they saw, servers of others that nodes talk to, samples of released data, the layout rules.
//! Must not know: the inside of a node; the suites see what a user or an operator sees.

#![forbid(unsafe_code)]

pub mod accounts;
pub mod browser;
pub mod cluster;
pub mod collector;
pub mod described;
pub mod device;
pub mod dormancy;
pub mod event_stream;
pub mod files;
pub mod http;
pub mod layout;
pub mod ledger;
pub mod readable;
pub mod released;
pub mod s3;
pub mod sdk;
pub mod servers;
pub mod socket;
pub mod standalone;
pub mod steady;
pub mod talker;
pub mod token;
pub mod two_factor;
pub mod wait;
pub mod workspace;
pub mod yaml;

pub use messenger_missing as missing;
pub use servers::pebble;
