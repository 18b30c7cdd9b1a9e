//! Tests of devices: their keys, their access, and the data that they share.

pub(crate) mod access;
pub(crate) mod device_list;
pub(crate) mod envelopes;
pub(crate) mod keys;
pub(crate) mod private_data;
