//! The user's own devices and account key in the chat.
//!
//! Owns: the warnings about unverified devices, and the commands that approve or remove a device or reset the account key.
//! Must not know: how a device is signed, or when the devices are checked.
//! Invariants: each unverified device causes one warning per chat.

use super::conversation::Conversation;
use messenger_client::e2e::News;
use messenger_client::messenger::Result;
use messenger_proto::ids::{DeviceId, UserId};
use std::collections::BTreeSet;

const UNSIGNED: &str = "this device is not signed by your account key, so other users see a warning about it; type /link \
    here and on another of your devices, or use /restore. If you have neither, type /reset-key";

const RESET_WARNING: &str =
    "this replaces your account key: your safety numbers change, other users see a warning, and \
    your other devices must be linked again unless they share this device's backup
    if a device was lost or stolen, first remove it (/devices remove ID) and delete the backup (/backup end)
    to continue, type /reset-key yes";

#[derive(Default)]
pub(super) struct OwnDevices {
    /// The devices that the user was warned about.
    pub(super) unverified: BTreeSet<DeviceId>,
    /// The devices that this chat removed, until the encryption client reports them as gone.
    removed: BTreeSet<DeviceId>,
    is_unsigned: bool,
    /// The user has seen what a reset of the account key does.
    is_reset_explained: bool,
}

impl OwnDevices {
    /// Records news about the user's own devices. Returns whether the news must be shown.
    pub(super) fn record(&mut self, news: &News, me: &UserId) -> bool {
        match news {
            News::NewDevice(device) if device.user_id == *me => self.unverified.insert(device.device_id.clone()),
            News::NewKeys(device) if device.user_id == *me => {
                self.unverified.insert(device.device_id.clone());
                true
            }
            News::Gone(device) if device.user_id == *me => {
                self.unverified.remove(&device.device_id);
                !self.removed.remove(&device.device_id)
            }
            _ => true,
        }
    }
}

impl Conversation {
    /// Shows the result of a check of the user's devices.
    pub(super) fn checked(&mut self, unverified: Vec<DeviceId>, is_unsigned: bool) {
        match (std::mem::replace(&mut self.own_devices.is_unsigned, is_unsigned), is_unsigned) {
            (false, true) => self.notice(UNSIGNED),
            (true, false) => self.notice("this device is now signed by your account key"),
            _ => {}
        }
        self.set_unverified(unverified);
    }

    /// Warns about the unverified devices that have not caused a warning yet.
    pub(super) fn set_unverified(&mut self, devices: Vec<DeviceId>) {
        let before = std::mem::replace(&mut self.own_devices.unverified, devices.into_iter().collect());
        for device in self.own_devices.unverified.difference(&before) {
            self.console.screen.show(&self.view.unverified(device));
        }
        if !before.is_subset(&self.own_devices.unverified) {
            // A device that is now verified may have requested messages.
            self.messenger.recover();
        }
    }

    pub(super) async fn approve_device(&mut self, device: &DeviceId) -> Result<()> {
        if device == self.messenger.device_id() {
            self.notice("that is this device; approve it on your other devices");
            return Ok(());
        }
        match self.messenger.approve_device(device).await {
            Ok(()) => {
                self.own_devices.unverified.remove(device);
                self.notice(&format!("approved your device {device}; it can now request your past messages"));
            }
            Err(error) if error.code() == "unknown_device" => {
                self.notice(&format!("you have no device {device}; /devices lists them"));
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    pub(super) async fn remove_device(&mut self, device: DeviceId) -> Result<()> {
        let me = self.messenger.user_id().clone();
        if device == *self.messenger.device_id() {
            self.notice("that is this device; remove it from another one");
        } else if device.is_backup() && !self.own_devices.unverified.contains(&device) {
            self.notice("that device belongs to your backup; /backup end deletes both");
        } else if self.own_devices.unverified.contains(&device)
            || self.messenger.rest().devices(&me).await?.iter().any(|listed| listed.device_id == device)
        {
            self.messenger.remove_device(&device).await?;
            self.notice(&format!("removed your device {device}; it is signed out and receives no new messages"));
            // If the cluster keeps listing the device, the next check warns again.
            self.own_devices.unverified.remove(&device);
            self.own_devices.removed.insert(device);
        } else {
            self.notice(&format!("you have no device {device}; /devices lists them"));
        }
        Ok(())
    }

    /// Explains a reset of the account key, and performs it if the user confirms after the explanation.
    pub(super) async fn reset_account_key(&mut self, is_confirmed: bool) {
        if !(is_confirmed && self.own_devices.is_reset_explained) {
            self.own_devices.is_reset_explained = true;
            return self.notice(RESET_WARNING);
        }
        self.own_devices.is_reset_explained = false;
        match self.messenger.reset_account_key().await {
            Ok(()) => self.notice("your account key was replaced; type /link to sign your other devices with it"),
            Err(error) if error.retryable() => {
                self.notice(&format!("{error}; your new account key will be published when the cluster responds"));
            }
            Err(error) => self.notice(&format!("cannot publish your new account key: {error}")),
        }
        self.check_group();
    }
}
