//! Rules, rows and tests of devices: their keys, their access, and the data that they share.
//!
//! Owns: only the list of these modules.
//! Must not know: consensus, or how rows are stored.

pub(crate) mod access;
pub(crate) mod device_list;
pub(crate) mod envelopes;
pub(crate) mod keys;
pub(crate) mod private_data;
pub(crate) mod rows;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod user_state;
