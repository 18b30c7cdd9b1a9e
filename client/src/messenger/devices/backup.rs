//! The encrypted backup of a user's messages.
//!
//! Owns: the calls that enable, restore and delete it.
//! Must not know: its format, and when new messages are added to it.
//! Invariants: a restore can bring the account key, for which the server sends no event, so the devices are checked after it.

use crate::e2e::{BackupState, RecoveryKey};
use crate::messenger::{Error, Messenger, Result, unblocked};
use std::time::Duration;
use tokio::time::sleep;

/// The pause before an interrupted restore continues.
const PAUSE: Duration = Duration::from_secs(5);

impl Messenger {
    /// Fetches the state of the user's backup.
    ///
    /// # Errors
    /// The request or the store failed. An API key cannot use a backup.
    pub async fn backup_state(&self) -> Result<BackupState> {
        self.ensure_open()?;
        Ok(unblocked(self.e2e().backup_state()).await?)
    }

    /// Starts a backup, and returns the recovery key that the user must keep. On a device that already has one, it returns the same
    /// key. A connected client adds messages in the background.
    ///
    /// # Errors
    /// `backup_exists` if another device started one: restore or delete that first.
    pub async fn enable_backup(&self) -> Result<RecoveryKey> {
        self.ensure_open()?;
        let key = unblocked(Box::pin(self.e2e().begin_backup())).await;
        self.check_devices();
        Ok(key?)
    }

    /// Uploads what the backup lacks now, instead of in the background. It does nothing if this device maintains no backup. Queued
    /// messages are not backed up; see [`Messenger::waiting`].
    ///
    /// # Errors
    /// `backup_exists` if another device has deleted or replaced the backup; a request or the store failed.
    pub async fn back_up(&self) -> Result<()> {
        self.ensure_open()?;
        unblocked(self.inner.back_up()).await
    }

    /// Deletes the backup from the server, whichever device started it.
    ///
    /// # Errors
    /// A request or the store failed; a repeated call deletes the rest.
    pub async fn delete_backup(&self) -> Result<()> {
        self.ensure_open()?;
        Ok(unblocked(self.e2e().end_backup()).await?)
    }

    /// Restores the messages that this device lacks and the account key, and returns the number of messages. They appear in
    /// [`Messenger::history`], not as events.
    ///
    /// # Errors
    /// `wrong_recovery_key`, also if there is no backup. After a retryable error, a repeated call restores the rest.
    pub async fn restore_backup(&self, key: RecoveryKey) -> Result<usize> {
        self.ensure_open()?;
        let restored = unblocked(Box::pin(self.e2e().restore_backup(key, drop))).await;
        self.check_devices();
        Ok(restored?)
    }

    /// Like [`Messenger::restore_backup`], but retries until it succeeds or the client is closed. `on_interrupted` receives the first
    /// retryable error. Without a key, it continues an unfinished restore, and returns `None` if there is none.
    ///
    /// # Errors
    /// `wrong_recovery_key`, `closed`, or another error that is not retryable.
    pub async fn restore(
        &self,
        key: Option<RecoveryKey>,
        mut on_interrupted: impl FnMut(&Error) + Send,
    ) -> Result<Option<usize>> {
        let (mut total, mut is_reported) = (0, false);
        loop {
            self.ensure_open()?;
            let mut partial = 0;
            let restored = match key {
                Some(key) => {
                    unblocked(Box::pin(self.e2e().restore_backup(key, |count| partial = count))).await.map(Some)
                }
                None => unblocked(Box::pin(self.e2e().resume_restore())).await,
            };
            match restored {
                Err(error) if error.passes() => {
                    total += partial;
                    if !std::mem::replace(&mut is_reported, true) {
                        on_interrupted(&error.into());
                    }
                    sleep(PAUSE).await;
                }
                restored => {
                    self.check_devices();
                    return Ok(restored?.map(|count| total + count));
                }
            }
        }
    }
}
