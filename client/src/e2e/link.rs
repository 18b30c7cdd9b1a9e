//! Handing over of the recovery key from one of a user's devices to a new one.
//!
//! Owns: what both write for each other, and the code by which a person tells that nobody stands between them.
//! Must not know: when either looks, and how the code is shown.
//! Invariants: the key goes only to the device whose screen shows the code that the person entered, one try each; the cluster,
//! which carries all of it, learns neither. The new device accepts a key only after the user confirms that the other device
//! accepted the code, because the cluster can answer a request too.
//!
//! The new device commits itself to a public key before it sees that of the other one, and shows it only then. So whoever stands
//! between them would have to guess what the code will be.

use super::client::{E2e, E2eError};
use super::key_store::now;
use crate::call::Caller;
use crate::e2e::keys::recovery_key::RecoveryKey;
use crate::endpoints::{self, DataChange};
use crate::store::StoreError;
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, Millis};
use messenger_proto::wire::Wire;
use sha2::{Digest, Sha256};
use std::time::Duration;
use vodozemac::Curve25519PublicKey;
use vodozemac::sas::{EstablishedSas, Sas};

/// What a device has not answered for so long is over.
const WITHIN: Duration = Duration::from_mins(10);
/// Digits of a code.
pub(super) const CODE_DIGITS: u32 = 8;

/// The steps, by the entries in which they are written; the new device's id follows.
const ASKS: &str = "link-1.";
const OFFERS: &str = "link-2.";
const SHOWS: &str = "link-3.";
const GIVES: &str = "link-4.";

messenger_proto::wire_struct! {
    /// The new device: the hash of its public key, and how many messages it can show.
    struct Ask { 1 => at: Millis, 2 => commitment: Bytes, 3 => messages: u64 }
}

messenger_proto::wire_struct! {
    /// A device that has the recovery key, to whom asked so: its public key.
    struct Offer { 1 => commitment: Bytes, 2 => public: Bytes }
}

/// The state of a new device's request for the recovery key; see [`E2e::ask_for_key`].
pub struct Asking {
    sas: Option<Sas>,
    public: Curve25519PublicKey,
    commitment: Bytes,
    secret: Option<EstablishedSas>,
    info: String,
    /// A key from an unauthenticated responder. It is not stored or used until the user confirms.
    offered: Option<RecoveryKey>,
    received: Option<RecoveryKey>,
    is_revealed: bool,
}

impl Asking {
    /// Whether a key has arrived. Ask the user whether the other device accepted the code, and call [`E2e::confirm_link`].
    #[must_use]
    pub fn needs_confirmation(&self) -> bool {
        self.offered.is_some()
    }

    /// Whether the user ended the request in [`E2e::confirm_link`].
    #[must_use]
    pub fn is_declined(&self) -> bool {
        self.secret.is_none() && self.sas.is_none()
    }
}

/// The progress of a request for the recovery key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Asked {
    /// No other device has responded yet.
    Waiting,
    /// The user enters this code on the other device. See also [`Asking::needs_confirmation`].
    Code(String),
    /// The recovery key has arrived, and the user has confirmed the link.
    Received(RecoveryKey),
}

/// The state of an offer to send the recovery key to a new device; see [`E2e::offer_key`].
pub struct Offering {
    pub(super) device: DeviceId,
    commitment: Bytes,
    sas: Option<Sas>,
    public: Curve25519PublicKey,
    secret: Option<EstablishedSas>,
    info: String,
}

fn commitment(public: &[u8]) -> Bytes {
    Bytes::copy_from_slice(&Sha256::new().chain_update("messenger link\0").chain_update(public).finalize())
}

fn broken<E>(_: E) -> E2eError {
    StoreError::Damaged("the other device sent invalid data").into()
}

/// What the code and the key are made for.
fn info(user: &str, device: &DeviceId, new: &Curve25519PublicKey, old: &Curve25519PublicKey) -> String {
    format!("messenger link|{user}|{}|{}|{}", device.as_str(), new.to_base64(), old.to_base64())
}

fn code(secret: &EstablishedSas, info: &str) -> Result<String, E2eError> {
    let bytes = secret.bytes_raw(&format!("{info}|code"), 8).map_err(broken)?;
    let number = bytes.iter().fold(0_u64, |number, byte| number << 8 | u64::from(*byte)) % 10_u64.pow(CODE_DIGITS);
    let digits = format!("{number:08}");
    Ok(format!("{} {}", &digits[..4], &digits[4..]))
}

/// The secret that both devices have, as a key to seal with.
fn shared(secret: &EstablishedSas, info: &str) -> Result<RecoveryKey, E2eError> {
    let bytes = secret.bytes_raw(&format!("{info}|key"), 16).map_err(broken)?;
    RecoveryKey::from_bytes(&bytes).ok_or(()).map_err(broken)
}

/// What deletes all that was written for a device.
fn no_steps(device: &DeviceId) -> [DataChange; 4] {
    [ASKS, OFFERS, SHOWS, GIVES].map(|step| DataChange { name: format!("{step}{}", device.as_str()), value: None })
}

impl<C: Caller> E2e<C> {
    pub(super) async fn written(&self, step: &str, device: &DeviceId) -> Result<Option<Bytes>, E2eError> {
        let name = format!("{step}{}", device.as_str());
        let page = endpoints::data(&self.caller, &name, None).await?;
        Ok(page.entries.into_iter().find(|entry| entry.name == name).map(|entry| entry.value))
    }

    pub(super) async fn write_step(&self, step: &str, device: &DeviceId, value: Bytes) -> Result<(), E2eError> {
        let change = DataChange { name: format!("{step}{}", device.as_str()), value: Some(value) };
        Ok(endpoints::change_data(&self.caller, vec![change], false).await?)
    }

    pub(super) async fn clear_steps(&self, device: &DeviceId) -> Result<(), E2eError> {
        Ok(endpoints::change_data(&self.caller, no_steps(device).into(), false).await?)
    }

    /// Requests the recovery key from the user's other devices. Then call [`E2e::asked`] about once a second.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn ask_for_key(&self) -> Result<Asking, E2eError> {
        let sas = Sas::new();
        let public = sas.public_key();
        let commitment = commitment(public.as_bytes());
        let device = self.key_store.device();
        self.clear_steps(device).await?;
        let ask = Ask { at: now(), commitment: commitment.clone(), messages: self.key_store.readable()? };
        self.write_step(ASKS, device, ask.to_wire().into()).await?;
        Ok(Asking {
            sas: Some(sas),
            public,
            commitment,
            secret: None,
            info: String::new(),
            offered: None,
            received: None,
            is_revealed: false,
        })
    }

    async fn reveal(&self, asking: &mut Asking) -> Result<(), E2eError> {
        if !asking.is_revealed {
            self.write_step(SHOWS, self.key_store.device(), Bytes::copy_from_slice(asking.public.as_bytes())).await?;
            asking.is_revealed = true;
        }
        Ok(())
    }

    /// Advances a request for the recovery key, and returns its progress.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request fails. Invalid data from the other device is reported as
    /// [`StoreError::Damaged`], and the link must then be restarted.
    pub async fn asked(&self, asking: &mut Asking) -> Result<Asked, E2eError> {
        let device = self.key_store.device();
        if let Some(key) = asking.received {
            self.clear_steps(device).await?;
            return Ok(Asked::Received(key));
        }
        if asking.secret.is_some() {
            self.reveal(asking).await?;
        }
        let Some(secret) = &asking.secret else {
            let offer = self.written(OFFERS, device).await?.map(Offer::decode_from).transpose().map_err(broken)?;
            let Some(offer) = offer.filter(|offer| offer.commitment == asking.commitment && !asking.is_declined())
            else {
                return Ok(Asked::Waiting);
            };
            let theirs = Curve25519PublicKey::from_slice(&offer.public).map_err(broken)?;
            // The offer is fixed from here on, even if revealing the public key fails and has to be repeated.
            let sas = asking.sas.take().ok_or(()).map_err(broken)?;
            let secret = sas.diffie_hellman(theirs).map_err(broken)?;
            asking.info = info(self.key_store.user().as_str(), device, &asking.public, &theirs);
            let code = code(&secret, &asking.info)?;
            asking.secret = Some(secret);
            self.reveal(asking).await?;
            return Ok(Asked::Code(code));
        };
        if asking.offered.is_none()
            && let Some(given) = self.written(GIVES, device).await?
        {
            let opened = shared(secret, &asking.info)?.open(GIVES, &given);
            asking.offered = Some(opened.and_then(|key| RecoveryKey::from_bytes(&key)).ok_or(()).map_err(broken)?);
        }
        Ok(Asked::Code(code(secret, &asking.info)?))
    }

    /// Reports whether the other device accepted the code, according to the user. If so, the next call to [`E2e::asked`] returns
    /// the key; this has no effect before [`Asking::needs_confirmation`]. If not, the request ends.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn confirm_link(&self, asking: &mut Asking, is_accepted: bool) -> Result<(), E2eError> {
        match asking.offered.take() {
            Some(key) if is_accepted => {
                // A code is valid once, so the key is stored before anything else can fail.
                self.key_store.keep_for_restore(key)?;
                asking.received = Some(key);
            }
            _ if is_accepted || asking.received.is_some() => {}
            _ => {
                // Without the secret, no later answer to this request can be opened.
                (asking.secret, asking.sas) = (None, None);
                self.clear_steps(self.key_store.device()).await?;
            }
        }
        Ok(())
    }

    /// Whether the request was withdrawn because a wrong code was entered on the other device. This device must then
    /// make a new request. Poll it while the code is displayed.
    ///
    /// # Errors
    /// Returns [`E2eError::Client`] if the request fails.
    pub async fn is_refused(&self, asking: &Asking) -> Result<bool, E2eError> {
        Ok(asking.received.is_none() && !self.asks_with(self.key_store.device(), &asking.commitment).await?)
    }

    /// Whether a device asks, and by this public key.
    async fn asks_with(&self, device: &DeviceId, commitment: &Bytes) -> Result<bool, E2eError> {
        let ask = self.written(ASKS, device).await?.and_then(|ask| Ask::decode_from(ask).ok());
        Ok(ask.is_some_and(|ask| ask.commitment == *commitment))
    }

    /// All requests that are not over.
    async fn asks(&self) -> Result<Vec<(DeviceId, Ask)>, E2eError> {
        let page = endpoints::data(&self.caller, ASKS, None).await?;
        let read = |endpoints::DataEntry { name, value }| {
            Some((DeviceId::new(name.strip_prefix(ASKS)?).ok()?, Ask::decode_from(value).ok()?))
        };
        let is_recent = |(_, ask): &(_, Ask)| now().0 < ask.at.0.saturating_add(WITHIN.as_secs() * 1_000);
        Ok(page.entries.into_iter().filter_map(read).filter(is_recent).collect())
    }

    /// Returns the user's other devices that have a pending request for the recovery key. Requests expire after ten
    /// minutes.
    ///
    /// # Errors
    /// Returns [`E2eError::Client`] if the request fails.
    pub async fn asking_devices(&self) -> Result<Vec<DeviceId>, E2eError> {
        let asks = self.asks().await?.into_iter().map(|(device, _)| device);
        Ok(asks.filter(|device| device != self.key_store.device()).collect())
    }

    /// Returns a device that is requesting the recovery key and has fewer messages than this one. Ties are decided by
    /// device id. This device should [offer the key](E2e::offer_key) to it, even if it has made a request itself.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn lesser_device(&self) -> Result<Option<DeviceId>, E2eError> {
        let asks = self.asks().await?;
        let device = self.key_store.device();
        // Both devices go by what was asked with, so that they agree.
        let own = match asks.iter().find(|(asking, _)| asking == device) {
            Some((_, ask)) => ask.messages,
            None => self.key_store.readable()?,
        };
        let is_lesser = |(asking, ask): &(DeviceId, Ask)| (ask.messages, asking) < (own, device);
        Ok(asks.into_iter().find(is_lesser).map(|(asking, _)| asking))
    }

    /// Responds to a device's request for the recovery key, and withdraws this device's own request. The other device
    /// then displays a code. Call [`E2e::is_shown`] about once a second until it does.
    ///
    /// # Errors
    /// Returns [`E2eError::Client`] if a request fails. If the device has no valid request, the error is
    /// [`StoreError::Damaged`].
    pub async fn offer_key(&self, device: DeviceId) -> Result<Offering, E2eError> {
        let ask = self.written(ASKS, &device).await?.ok_or(()).map_err(broken)?;
        let Ask { commitment, .. } = Ask::decode_from(ask).map_err(broken)?;
        let sas = Sas::new();
        let public = sas.public_key();
        let offer = Offer { commitment: commitment.clone(), public: Bytes::copy_from_slice(public.as_bytes()) };
        let mut changes = Vec::from(no_steps(self.key_store.device()));
        changes.push(DataChange { name: format!("{OFFERS}{}", device.as_str()), value: Some(offer.to_wire().into()) });
        endpoints::change_data(&self.caller, changes, false).await?;
        Ok(Offering { device, commitment, sas: Some(sas), public, secret: None, info: String::new() })
    }

    /// Whether the other device is displaying its code, so that the user can enter it.
    ///
    /// # Errors
    /// Returns [`E2eError`] if the request fails. [`StoreError::Damaged`] means that the response was invalid and may
    /// have been tampered with. The link must then be restarted.
    pub async fn is_shown(&self, offering: &mut Offering) -> Result<bool, E2eError> {
        if offering.secret.is_some() {
            return Ok(true);
        }
        let Some(shown) = self.written(SHOWS, &offering.device).await? else { return Ok(false) };
        if commitment(&shown) != offering.commitment {
            return Err(broken(()));
        }
        let theirs = Curve25519PublicKey::from_slice(&shown).map_err(broken)?;
        let sas = offering.sas.take().ok_or(()).map_err(broken)?;
        offering.secret = Some(sas.diffie_hellman(theirs).map_err(broken)?);
        offering.info = info(self.key_store.user().as_str(), &offering.device, &theirs, &offering.public);
        Ok(true)
    }

    /// Whether the request that an offer responds to is still pending. Returns `false` if the other device has
    /// withdrawn or replaced it.
    ///
    /// # Errors
    /// Returns [`E2eError::Client`] if the request fails.
    pub async fn is_awaited(&self, offering: &Offering) -> Result<bool, E2eError> {
        self.asks_with(&offering.device, &offering.commitment).await
    }

    /// Sends the recovery key if `entered` is the code that the other device displays, and returns whether it is. A
    /// wrong code ends the link. Before the key is sent, the backup is created if necessary and brought up to date.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn give_key(&self, offering: Offering, entered: &str) -> Result<bool, E2eError> {
        let secret = offering.secret.as_ref().ok_or(()).map_err(broken)?;
        let digits = |text: &str| text.chars().filter(char::is_ascii_digit).collect::<String>();
        if digits(entered) != digits(&code(secret, &offering.info)?) {
            // A failed request must not conceal that the codes differed.
            self.clear_steps(&offering.device).await.ok();
            return Ok(false);
        }
        let key = self.begin_backup().await?;
        // What the new device is to read is there before it looks.
        while self.back_up().await? {}
        let sealed = shared(secret, &offering.info)?.seal(GIVES, &key.to_bytes());
        self.write_step(GIVES, &offering.device, sealed).await?;
        Ok(true)
    }
}
