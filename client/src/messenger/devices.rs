//! Devices, safety numbers and the account key.
//!
//! Owns: the calls with which a user verifies other users, and approves or removes devices.
//! Must not know: how a device is signed.
//! Invariants: an approval applies to the keys that this device already knows. They are not fetched again, because they could differ
//! from those that the user was warned about.

pub(crate) mod backup;
pub(crate) mod device_store;
pub(crate) mod link;

use super::{Error, ErrorKind, Messenger, Result, unblocked};
use crate::e2e::{Compared, KeyWarning};
use crate::{Call, ClientError, DeviceRef};
use messenger_proto::ids::{DeviceId, UserId};

/// A device that receives a user's encrypted messages.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeviceInfo {
    /// Its id.
    pub id: DeviceId,
    /// When it published its keys, in RFC 3339. Empty for an unverified device that the server does not list.
    pub updated_at: String,
    /// Whether it is this device.
    pub is_current: bool,
    /// Whether it is one of the user's own devices that was neither linked nor approved.
    pub is_unverified: bool,
}

impl Messenger {
    /// Returns the safety number with each of the other users. Call it only to display the numbers: devices that are added
    /// afterward receive past messages only after [`Messenger::resend_to`].
    ///
    /// # Errors
    /// A request or the store failed.
    pub async fn safety_numbers(&self, users: &[UserId]) -> Result<Vec<Compared>> {
        self.ensure_open()?;
        Ok(unblocked(Box::pin(self.e2e().safety_numbers(users))).await?)
    }

    /// Like [`Messenger::safety_numbers`], for one other user. Returns `None` if that user has no device.
    ///
    /// # Errors
    /// A request or the store failed.
    pub async fn safety_number(&self, user: &UserId) -> Result<Option<String>> {
        Ok(self.safety_numbers(std::slice::from_ref(user)).await?.pop().and_then(|compared| compared.number))
    }

    /// Returns the warnings about other users' devices that the user has not accepted. It sends no request.
    ///
    /// # Errors
    /// The store failed or was closed.
    pub async fn key_warnings(&self) -> Result<Vec<KeyWarning>> {
        self.with_store(|key_store| Ok(key_store.key_warnings()?)).await
    }

    /// Dismisses warnings about a user, trusts their keys, and sends the messages that were held because of the warnings.
    /// Pass only the [ids](KeyWarning::id) of warnings that the user has seen.
    ///
    /// # Errors
    /// The store failed or was closed.
    pub async fn accept_keys(&self, user: &UserId, ids: &[String]) -> Result<()> {
        let (user, ids) = (user.clone(), ids.to_vec());
        self.with_store(move |key_store| Ok(key_store.accept_keys(&user, &ids)?)).await?;
        self.retry_held();
        Ok(())
    }

    /// Marks a contact as verified with the safety number that the user compared, or clears the mark. If the number is the current
    /// one, the keys that it covers are accepted. See [`Options::hold_for_verified`](super::Options::hold_for_verified).
    ///
    /// # Errors
    /// The store failed or was closed.
    pub async fn set_verified(&self, user: &UserId, number: Option<&str>) -> Result<()> {
        let (user, number) = (user.clone(), number.map(str::to_owned));
        self.with_store(move |key_store| Ok(key_store.set_verified(&user, number.as_deref())?)).await?;
        self.retry_held();
        Ok(())
    }

    /// Returns the number from [`Messenger::set_verified`]. It differs from the current one if keys have changed since.
    ///
    /// # Errors
    /// The store failed or was closed.
    pub async fn verified_number(&self, user: &UserId) -> Result<Option<String>> {
        let user = user.clone();
        self.with_store(move |key_store| Ok(key_store.verified_number(&user)?)).await
    }

    fn retry_held(&self) {
        self.inner.outbox.hurry();
        self.recover();
    }

    /// Lists the devices of a user that have published keys. The backup device is listed only if it is unverified or has a warning.
    ///
    /// # Errors
    /// A request or the store failed.
    pub async fn devices(&self, user: &UserId) -> Result<Vec<DeviceInfo>> {
        self.ensure_open()?;
        let is_own = user == self.user_id();
        let unverified = if is_own { unblocked(Box::pin(self.e2e().unverified_devices())).await? } else { Vec::new() };
        let mut listed = match self.rest().devices(user).await {
            Err(ClientError::Refused(problem)) if problem.status == 404 => Vec::new(),
            listed => listed?,
        };
        let has_warning = self.key_warnings().await?.iter().any(|it| it.user_id == *user && it.device_id.is_backup());
        listed.retain(|device| !device.device_id.is_backup() || has_warning || unverified.contains(&device.device_id));
        let info = |id: &DeviceId, updated_at: &str| DeviceInfo {
            id: id.clone(),
            updated_at: updated_at.to_owned(),
            is_current: is_own && id == self.device_id(),
            is_unverified: unverified.contains(id),
        };
        let hidden = unverified.iter().filter(|id| listed.iter().all(|device| device.device_id != **id));
        let shown = listed.iter().map(|device| info(&device.device_id, &device.updated_at));
        Ok(shown.chain(hidden.map(|id| info(id, ""))).collect())
    }

    /// Trusts one of the user's own devices, which can then request past messages.
    ///
    /// # Errors
    /// `unknown_device` if this device has not seen its keys; the store failed.
    pub async fn approve_device(&self, device: &DeviceId) -> Result<()> {
        self.ensure_open()?;
        let device = device.clone();
        self.with_store(move |key_store| {
            if !key_store.knows_own_device(&device)? {
                let message = format!("this device knows no other device {device} of yours");
                return Err(Error::new(ErrorKind::NotFound, "unknown_device", message));
            }
            Ok(key_store.approve_device(&device)?)
        })
        .await?;
        self.recover();
        Ok(())
    }

    /// Deletes another device of the user's, which signs it out.
    ///
    /// # Errors
    /// `invalid_argument` for this device; the request failed.
    pub async fn remove_device(&self, device: &DeviceId) -> Result<()> {
        self.ensure_open()?;
        if device == self.device_id() {
            return Err(Error::invalid("a device cannot remove itself; sign out instead"));
        }
        self.rest().call(Call::new(http::Method::DELETE, format!("/v1/users/me/devices/{device}"))).await?;
        self.e2e().forget(self.user_id());
        self.check_devices();
        Ok(())
    }

    /// Replaces the account key, for example after a device was stolen. Safety numbers change, other users are warned, and the user's
    /// other devices must be linked again unless they share this device's backup.
    ///
    /// # Errors
    /// A request or the store failed. After a retryable error, the new key is stored and a connected client publishes it later.
    pub async fn reset_account_key(&self) -> Result<()> {
        self.ensure_open()?;
        let reset = unblocked(Box::pin(self.e2e().reset_account_key())).await;
        self.check_keys();
        Ok(reset?)
    }

    /// Agrees to resend past messages to the new devices of other users, and returns the devices whose requests were held. The user's
    /// own devices are excluded, because comparing a safety number with someone else does not verify them.
    ///
    /// # Errors
    /// The store failed.
    pub fn resend_to(&self, users: &[UserId]) -> Result<Vec<DeviceRef>> {
        self.ensure_open()?;
        let mut devices = Vec::new();
        for user in users.iter().filter(|user| *user != self.user_id()) {
            devices.extend(self.key_store().agree_to_resend_to(Some(user))?);
        }
        if !devices.is_empty() {
            self.recover();
        }
        Ok(devices)
    }
}
