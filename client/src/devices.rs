//! JSON types of devices, prekeys and envelopes.
//!
//! Owns: the JSON shapes of device lists, published keys, bundles and envelopes, as the client contract has them.
//! Must not know: what a key is for.
//! Invariants: unknown members are ignored, so that a newer cluster can be talked to.

use crate::text::{base64_bytes, base64_option, shown};
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, UserId};
use serde::{Deserialize, Serialize};

/// A device that has published its encryption keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Device {
    /// The device's id.
    #[serde(with = "shown")]
    pub device_id: DeviceId,
    /// Identifies the device's current set of keys.
    pub registration_id: u64,
    /// When the device last published keys, in RFC 3339.
    #[serde(default)]
    pub updated_at: String,
}

#[derive(Debug, Deserialize)]
pub(crate) struct DeviceList {
    pub(crate) devices: Vec<ListedDevice>,
}

/// A device, which may have no keys.
#[derive(Debug, Deserialize)]
pub(crate) struct ListedDevice {
    #[serde(with = "shown")]
    pub(crate) device_id: DeviceId,
    registration_id: u64,
    #[serde(default)]
    updated_at: String,
    /// Clusters of before say nothing of it, and list only those that have.
    #[serde(default = "yes")]
    has_keys: bool,
    #[serde(default, with = "base64_option")]
    pub(crate) identity_key: Option<Bytes>,
    #[serde(default, with = "base64_option")]
    pub(crate) attestation: Option<Bytes>,
}

fn yes() -> bool {
    true
}

impl ListedDevice {
    pub(crate) fn device(&self) -> Device {
        let (device_id, updated_at) = (self.device_id.clone(), self.updated_at.clone());
        Device { device_id, registration_id: self.registration_id, updated_at }
    }
}

impl DeviceList {
    /// The devices that have published keys.
    pub(crate) fn with_keys(mut self) -> Vec<ListedDevice> {
        self.devices.retain(|listed| listed.has_keys);
        self.devices
    }
}

/// Identifies one device of one user.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DeviceRef {
    /// The user who owns the device.
    #[serde(with = "shown")]
    pub user_id: UserId,
    /// The device's id.
    #[serde(with = "shown")]
    pub device_id: DeviceId,
}

/// The details of a `device_mismatch` error: how a message's envelopes differ from the thread's current devices.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
pub struct Mismatch {
    /// Devices for which the message has no envelope.
    #[serde(default)]
    pub missing_devices: Vec<DeviceRef>,
    /// Devices that have an envelope but are not recipients.
    #[serde(default)]
    pub extra_devices: Vec<DeviceRef>,
    /// Devices whose envelope has an outdated `registration_id`.
    #[serde(default)]
    pub stale_devices: Vec<DeviceRef>,
}

/// A copy of a message that is encrypted for one device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Envelope {
    /// The user who owns the receiving device.
    #[serde(with = "shown")]
    pub user_id: UserId,
    /// The receiving device.
    #[serde(with = "shown")]
    pub device_id: DeviceId,
    /// Identifies the set of keys that the ciphertext was encrypted for.
    pub registration_id: u64,
    /// The ciphertext, which is delivered only to this device.
    #[serde(with = "base64_bytes")]
    pub ciphertext: Bytes,
}

/// A public key that other devices use to start an encrypted session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Prekey {
    /// The key's id, which is unique within the device's set of keys.
    pub key_id: u64,
    /// The public key. The cluster does not interpret it.
    #[serde(with = "base64_bytes")]
    pub public_key: Bytes,
    /// The signature of a signed prekey. Other kinds of prekey may omit it.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "base64_option")]
    pub signature: Option<Bytes>,
}

/// The public keys that a device publishes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishKeys {
    /// Identifies this set of keys.
    pub registration_id: u64,
    /// The device's public identity key.
    #[serde(with = "base64_bytes")]
    pub identity_key: Bytes,
    /// A prekey that is signed with the identity key.
    pub signed_prekey: Prekey,
    /// Prekeys that the cluster hands out only once each.
    pub one_time_prekeys: Vec<Prekey>,
    /// A reusable prekey that the cluster hands out when no one-time prekey is left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_resort: Option<Prekey>,
}

/// The number of a device's prekeys that the cluster still holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub struct KeyCounts {
    /// The number of unused one-time prekeys.
    pub one_time: u32,
}

/// The public keys that are needed to start an encrypted session with one device.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Bundle {
    /// The device's id.
    #[serde(with = "shown")]
    pub device_id: DeviceId,
    /// Identifies the device's current set of keys.
    pub registration_id: u64,
    /// The device's public identity key.
    #[serde(with = "base64_bytes")]
    pub identity_key: Bytes,
    /// A prekey that is signed with the identity key.
    pub signed_prekey: Prekey,
    /// A prekey that no other caller receives, or the last-resort prekey if the one-time prekeys have run out.
    #[serde(default)]
    pub one_time_prekey: Option<Prekey>,
}

/// The prekey bundles of a user's devices.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Bundles {
    /// One bundle for each device.
    pub devices: Vec<Bundle>,
    /// The ids of devices that have no bundle because their prekeys have run out.
    #[serde(default)]
    pub exhausted: Vec<String>,
}
