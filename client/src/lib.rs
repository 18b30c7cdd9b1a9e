//! Rust client for the REST and realtime APIs of a Messenger cluster.
//!
//! Most applications need only [`messenger::Messenger`]. It signs in, encrypts and stores messages, and delivers them
//! through outages and restarts. Use the lower-level types to control each request or to avoid a local store:
//!
//! | Type | Purpose |
//! |---|---|
//! | [`accounts::Accounts`] | Registers users and signs them in. |
//! | [`TokenSource`] | Supplies bearer tokens to the other types. |
//! | [`Rest`] | Sends REST requests, and retries them on the next node. |
//! | [`Live`] | Maintains a realtime connection, and acknowledges frames. |
//! | [`Socket`] | Reads and writes frames on a single WebSocket connection. |
//! | [`e2e::E2e`] | Provides end-to-end encryption. |
//!
//! # Features
//!
//! The default feature `os` enables everything that needs sockets, TLS or files. Without it, the crate contains only
//! the data types and the encryption, and you supply the network ([`Caller`], [`Sender`]) and the storage
//! ([`e2e::StorageBackend`]).
//!
//! # Design
//!
//! Owns: addresses, tokens, typed REST calls, typed realtime frames, reconnection and retries.
//! Must not know: the internals of a node. The crate uses only the public API.
//! Invariants: a retried request has the same idempotency key and body. Every wait has a deadline, and every queue has
//! a size limit.

#![forbid(unsafe_code)]

#[cfg(feature = "os")]
pub mod accounts;
#[cfg(feature = "os")]
mod address;
#[cfg(feature = "os")]
mod backoff;
mod call;
mod clock;
mod dedupe;
mod devices;
pub mod e2e;
mod endpoints;
mod error;
pub mod files;
mod frames;
#[cfg(feature = "os")]
mod gap;
mod group_endpoints;
#[cfg(feature = "os")]
mod http1;
#[cfg(feature = "os")]
pub mod integrations;
#[doc(hidden)]
pub mod json;
#[cfg(feature = "os")]
mod live;
#[cfg(feature = "os")]
mod live_task;
#[cfg(feature = "os")]
mod marks;
#[cfg(feature = "os")]
pub mod messenger;
mod model;
#[cfg(feature = "os")]
mod outbox;
#[cfg(feature = "os")]
mod pool;
#[cfg(feature = "os")]
mod position;
#[cfg(feature = "os")]
pub mod readable;
#[cfg(feature = "os")]
mod rest;
#[cfg(feature = "os")]
mod socket;
mod store;
#[cfg(feature = "os")]
pub mod testing;
#[cfg(feature = "os")]
#[cfg(test)]
mod tests;
mod text;
#[cfg(feature = "os")]
mod token;
#[cfg(feature = "os")]
mod wire;

#[cfg(feature = "os")]
pub use address::{InvalidServer, ServerUrl, Servers};
#[cfg(feature = "os")]
pub use backoff::{Backoff, Pause};
pub use call::{Answer, Call, Caller, Sender};
pub use dedupe::Seen;
pub use devices::{Bundle, Bundles, Device, DeviceRef, Envelope, KeyCounts, Mismatch, Prekey, PublishKeys};
pub use error::{ClientError, FieldError, Problem};
pub use frames::{
    ClientFrame, DeleteFrame, EditFrame, Gap, Hello, Incoming, InvalidFrame, PresenceFrame, ReactionFrame,
    ReceiptFrame, ServerFrame, ThreadChange, ThreadFrame, TypingFrame,
};
#[cfg(feature = "os")]
pub use gap::GapReader;
#[cfg(feature = "os")]
pub use http1::{Connection, Download, TransportError};
#[cfg(feature = "os")]
pub use live::{AckMode, EndReason, Live, LiveConfig, LiveEvent, LiveSender, Sending};
pub use model::{
    Content, Draft, HistoryQuery, Message, MessagePage, NewThread, Participant, Reaction, Readers, ReceiptCounts,
    Recipient, Sent, Thread, ThreadPage, ThreadSummary,
};
#[cfg(feature = "os")]
pub use rest::{Rest, RestConfig};
#[cfg(feature = "os")]
pub use socket::{CloseReason, Socket, SocketConfig, SocketItem};
#[cfg(feature = "os")]
pub use token::{Mint, NoToken, TokenFuture, TokenSource, bearer_of};
#[cfg(feature = "os")]
pub use wire::{InvalidTrust, Trust};

/// Returns a new idempotency key: 128 random bits in hexadecimal.
#[must_use]
pub fn fresh_key() -> String {
    format!("{:032x}", rand::random::<u128>())
}
