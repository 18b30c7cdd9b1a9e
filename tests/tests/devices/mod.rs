//! Tests of devices: their keys, their access, and the data that they share.

pub(crate) mod access;
mod backup_device;
pub(crate) mod encrypted;
pub(crate) mod envelopes;
pub(crate) mod group_keys;
pub(crate) mod new_device;
pub(crate) mod prekeys;
