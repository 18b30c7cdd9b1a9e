//! Interactions: clicks, forms and private messages.
//!
//! Owns: only the list of these modules.
//! Must not know: routes or sockets.

pub mod connections;
