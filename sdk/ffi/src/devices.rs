//! Devices and trust.
//!
//! Owns: the exported calls for safety numbers and device management.
//! Must not know: keys.

use crate::client::Client;
use crate::convert::{convert_all, parse, parse_all, signed};
use crate::error::Result;
use messenger_client::e2e;
use messenger_client::messenger as rust;

/// A device that has published keys.
#[derive(uniffi::Record)]
pub struct DeviceInfo {
    pub id: String,
    pub updated_at: String,
    /// Whether it is this device.
    pub is_current: bool,
    /// Whether it is one of the user's own devices and has not been approved.
    pub is_unverified: bool,
}

impl From<rust::DeviceInfo> for DeviceInfo {
    fn from(it: rust::DeviceInfo) -> Self {
        Self {
            id: it.id.to_string(),
            updated_at: it.updated_at,
            is_current: it.is_current,
            is_unverified: it.is_unverified,
        }
    }
}

/// A warning about another user's device, which lasts until it is accepted or the device is linked.
#[derive(uniffi::Record)]
pub struct KeyWarning {
    pub id: String,
    pub user_id: String,
    pub device_id: String,
    /// `new_device` or `new_keys`.
    pub kind: String,
    /// When it was raised, in milliseconds since 1970.
    pub at_ms: i64,
    /// Whether messages to this user wait until it is accepted.
    pub holds_messages: bool,
}

impl From<e2e::KeyWarning> for KeyWarning {
    fn from(it: e2e::KeyWarning) -> Self {
        Self {
            id: it.id,
            user_id: it.user_id.to_string(),
            device_id: it.device_id.to_string(),
            kind: it.kind.to_owned(),
            at_ms: signed(it.at),
            holds_messages: it.holds_messages,
        }
    }
}

#[uniffi::export]
impl Client {
    /// Returns the number to compare with a user through another channel, or nothing if the user has no device.
    pub async fn safety_number(&self, user: String) -> Result<Option<String>> {
        let user = parse(&user)?;
        self.call(|messenger| async move { Ok(messenger.safety_number(&user).await?) }).await
    }

    /// Returns the warnings about other users' devices that have not been accepted.
    pub async fn key_warnings(&self) -> Result<Vec<KeyWarning>> {
        self.call(|messenger| async move { Ok(convert_all(messenger.key_warnings().await?)) }).await
    }

    /// Dismisses these warnings about a user, and trusts their keys.
    pub async fn accept_keys(&self, user: String, ids: Vec<String>) -> Result<()> {
        let user = parse(&user)?;
        self.call(|messenger| async move { Ok(messenger.accept_keys(&user, &ids).await?) }).await
    }

    /// Marks a contact as verified with a safety number, or clears the mark.
    pub async fn set_verified(&self, user: String, number: Option<String>) -> Result<()> {
        let user = parse(&user)?;
        self.call(|messenger| async move { Ok(messenger.set_verified(&user, number.as_deref()).await?) }).await
    }

    /// Returns the safety number with which a contact was verified.
    pub async fn verified_number(&self, user: String) -> Result<Option<String>> {
        let user = parse(&user)?;
        self.call(|messenger| async move { Ok(messenger.verified_number(&user).await?) }).await
    }

    /// Lists a user's devices.
    pub async fn devices(&self, user: String) -> Result<Vec<DeviceInfo>> {
        let user = parse(&user)?;
        self.call(|messenger| async move { Ok(convert_all(messenger.devices(&user).await?)) }).await
    }

    /// Approves another of the user's own devices.
    pub async fn approve_device(&self, device: String) -> Result<()> {
        let device = parse(&device)?;
        self.call(|messenger| async move { Ok(messenger.approve_device(&device).await?) }).await
    }

    /// Deletes another of the user's own devices.
    pub async fn remove_device(&self, device: String) -> Result<()> {
        let device = parse(&device)?;
        self.call(|messenger| async move { Ok(messenger.remove_device(&device).await?) }).await
    }

    /// Replaces the account key, which changes the user's safety numbers.
    pub async fn reset_account_key(&self) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.reset_account_key().await?) }).await
    }

    /// Grants these users' held requests to send messages again. Returns the number of devices.
    pub async fn resend_to(&self, users: Vec<String>) -> Result<i64> {
        let users = parse_all(&users)?;
        self.call_blocking(move |messenger| Ok(signed(messenger.resend_to(&users)?.len()))).await
    }
}
