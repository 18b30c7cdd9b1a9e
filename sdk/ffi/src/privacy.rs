//! The user's privacy settings.
//!
//! Owns: their exported form and calls.
//! Must not know: how the server enforces them.

use crate::client::Client;
use crate::error::Result;
use messenger_client::messenger::{self as rust, Audience};

/// Who can see something about the user.
#[uniffi::remote(Enum)]
pub enum Audience {
    Everyone,
    Nobody,
}

/// The user's privacy settings.
#[derive(uniffi::Record)]
pub struct Privacy {
    pub last_seen: Audience,
    pub online_status: Audience,
    pub read_receipts: Audience,
    /// Who can find the user by name.
    pub search: Audience,
}

impl From<rust::Privacy> for Privacy {
    fn from(rust::Privacy { last_seen, online_status, read_receipts, search, .. }: rust::Privacy) -> Self {
        Self { last_seen, online_status, read_receipts, search }
    }
}

#[uniffi::export]
impl Client {
    /// Returns the user's privacy settings.
    pub async fn privacy(&self) -> Result<Privacy> {
        self.call(|messenger| async move { Ok(messenger.privacy().await?.into()) }).await
    }

    /// Changes the given privacy settings, and returns all of them.
    pub async fn set_privacy(
        &self,
        last_seen: Option<Audience>,
        online_status: Option<Audience>,
        read_receipts: Option<Audience>,
        search: Option<Audience>,
    ) -> Result<Privacy> {
        let mut change = rust::PrivacyChange::default();
        (change.last_seen, change.online_status) = (last_seen, online_status);
        (change.read_receipts, change.search) = (read_receipts, search);
        self.call(move |messenger| async move { Ok(messenger.set_privacy(change).await?.into()) }).await
    }
}
