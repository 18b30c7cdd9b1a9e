//! The message backup, and linking a new device to it.
//!
//! Owns: their exported records and calls, and the `Link` object.
//! Must not know: the backup format or the linking protocol.
//! Invariants: no type that holds a recovery key implements `Debug`.

use crate::client::Client;
use crate::convert::{parse, signed};
use crate::error::Result;
use messenger_client::{e2e, messenger as rust};
use std::sync::Arc;
use tokio::sync::Mutex;

/// This device's relation to the user's backup.
#[derive(uniffi::Enum)]
pub enum BackupStatus {
    /// The user has no backup.
    Absent,
    /// This device adds to it.
    Own,
    /// This device has its key, but not yet all of its messages.
    Restoring,
    /// This device does not have its key.
    Other,
}

/// The state of the backup.
#[derive(uniffi::Record)]
pub struct BackupState {
    pub status: BackupStatus,
    /// Set if the status is `Own`.
    pub recovery_key: Option<String>,
}

/// What the application must do next to link two devices.
#[derive(uniffi::Enum)]
pub enum LinkStep {
    /// Show the code, which the user enters on the other device.
    ShowCode {
        code: String,
    },
    /// Prompt for the other device's code, and call `enter_code`.
    EnterCode,
    /// Prompt whether the other device accepted the code, and call `confirm`.
    Confirm,
    /// Call `restore_backup` with the key.
    Received {
        recovery_key: String,
    },
    Refused,
    TimedOut,
}

/// The outcome of `confirm`.
#[derive(uniffi::Enum)]
pub enum Confirmation {
    Accepted,
    Canceled,
    Expired,
}

/// One side of a device link in progress.
#[derive(uniffi::Object)]
pub struct Link {
    link: Arc<Mutex<rust::Link>>,
    client: Arc<Client>,
}

#[uniffi::export]
impl Link {
    /// Waits for the next step. A link times out after 10 minutes.
    pub async fn next_step(&self) -> Result<LinkStep> {
        let link = self.link.clone();
        Ok(match self.client.call(|_| async move { Ok(link.lock().await.next().await?) }).await? {
            rust::LinkStep::ShowCode(code) => LinkStep::ShowCode { code },
            rust::LinkStep::EnterCode => LinkStep::EnterCode,
            rust::LinkStep::Confirm => LinkStep::Confirm,
            rust::LinkStep::Received(key) => LinkStep::Received { recovery_key: key.to_string() },
            rust::LinkStep::Refused => LinkStep::Refused,
            rust::LinkStep::TimedOut => LinkStep::TimedOut,
        })
    }

    /// Returns whether the code matches. The link ends on this device in both cases.
    pub async fn enter_code(&self, code: String) -> Result<bool> {
        let link = self.link.clone();
        let enter = |messenger: rust::Messenger| async move {
            let matches = link.lock().await.enter_code(&code).await?;
            if matches {
                tokio::spawn(async move { messenger.await_account_key().await });
            }
            Ok(matches)
        };
        self.client.call(enter).await
    }

    /// Reports whether the other device accepted the code. After `Accepted`, the next step is `Received`.
    pub async fn confirm(&self, is_accepted: bool) -> Result<Confirmation> {
        let link = self.link.clone();
        Ok(match self.client.call(move |_| async move { Ok(link.lock().await.confirm(is_accepted).await?) }).await? {
            rust::Confirmation::Accepted => Confirmation::Accepted,
            rust::Confirmation::Canceled => Confirmation::Canceled,
            rust::Confirmation::Expired => Confirmation::Expired,
        })
    }
}

#[uniffi::export]
impl Client {
    /// Returns the state of the backup.
    pub async fn backup_state(&self) -> Result<BackupState> {
        let (status, recovery_key) =
            match self.call(|messenger| async move { Ok(messenger.backup_state().await?) }).await? {
                e2e::BackupState::None => (BackupStatus::Absent, None),
                e2e::BackupState::Own(key) => (BackupStatus::Own, Some(key.to_string())),
                e2e::BackupState::Restoring => (BackupStatus::Restoring, None),
                e2e::BackupState::Other => (BackupStatus::Other, None),
            };
        Ok(BackupState { status, recovery_key })
    }

    /// Creates the backup and returns its recovery key.
    pub async fn enable_backup(&self) -> Result<String> {
        self.call(|messenger| async move { Ok(messenger.enable_backup().await?.to_string()) }).await
    }

    /// Uploads what the backup lacks, if this device maintains one.
    pub async fn back_up(&self) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.back_up().await?) }).await
    }

    /// Deletes the backup on the server.
    pub async fn delete_backup(&self) -> Result<()> {
        self.call(|messenger| async move { Ok(messenger.delete_backup().await?) }).await
    }

    /// Restores the backup and returns the number of messages. After an error, a repeated call continues.
    pub async fn restore_backup(&self, recovery_key: String) -> Result<i64> {
        let key = parse(&recovery_key)?;
        self.call(move |messenger| async move { Ok(signed(messenger.restore_backup(key).await?)) }).await
    }

    /// Starts linking. Call it on both devices; the one with more messages provides them.
    pub async fn link(self: Arc<Self>) -> Result<Arc<Link>> {
        let link = self.call(|messenger| async move { Ok(messenger.link().await?) }).await?;
        Ok(Arc::new(Link { link: Arc::new(Mutex::new(link)), client: self }))
    }
}
