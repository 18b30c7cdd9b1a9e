//! Row families of the `devices` feature.
//!
//! Owns: only the list of these modules; [`crate::rows`] documents their tags and keys.
//! Must not know: when a row is written or read.

pub mod bundles;
pub mod connected_device;
pub mod device;
pub mod device_past;
pub mod devices;
pub mod envelopes;
pub mod member_access;
pub mod member_devices;
pub mod prekey;
pub mod private_data;
pub mod private_data_size;
pub mod spent;
pub mod version_envelopes;
