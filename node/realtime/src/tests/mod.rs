//! Tests of realtime over real sockets, on in-memory shards with the real state machine.

mod blocks;
mod changes;
mod channel_typing;
mod chat;
mod cluster;
mod connecting;
pub(crate) mod described_frames;
mod device;
mod devices;
mod dismissal;
mod dormancy;
mod envelopes;
mod ephemeral;
mod faults;
mod handshake;
mod impact;
mod inbox;
mod interest;
mod limits;
mod outlet;
mod peers;
mod profiles;
mod splits;
