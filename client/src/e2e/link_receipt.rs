//! Link receipts, which prove to a new device that the old one accepted its code.
//!
//! Owns: the random digits that follow a link code, and the entry in which the old device publishes them. The TypeScript SDK
//! implements the same exchange.
//! Must not know: how the code is derived.
//! Invariants: a receipt belongs to one request, and reaches the server only after its code was accepted. The server gets one guess.

use super::client::{E2e, E2eError};
use super::link::{Asking, CODE_DIGITS, Offering};
use crate::call::Caller;
use crate::endpoints::{self, DataChange};
use bytes::Bytes;
use messenger_proto::ids::DeviceId;
use std::time::{Duration, Instant};

/// The name of the entry, which the new device's id follows.
const ENTRY: &str = "link-receipt.";
/// The entry's value while the old device waits for the code. Earlier releases write no entry, and accept no further digits.
const PROMISED: &[u8] = b"promised";
/// How long a receipt may arrive after the key.
const WITHIN: Duration = Duration::from_secs(10);

/// The receipt that a new device expects.
#[derive(Default)]
pub(crate) struct Receipt {
    /// `None` if the old device promised no receipt, or after the one comparison.
    digits: Option<String>,
    key_arrived_at: Option<Instant>,
}

impl<C: Caller> E2e<C> {
    async fn clear_receipt(&self, device: &DeviceId) -> Result<(), E2eError> {
        let change = DataChange { name: format!("{ENTRY}{device}"), value: None };
        Ok(endpoints::change_data(&self.caller, vec![change], false).await?)
    }

    /// [`E2e::ask_for_key`], after deleting the promise or receipt of an earlier request.
    pub(crate) async fn ask_with_receipt(&self) -> Result<Asking, E2eError> {
        self.clear_receipt(self.key_store.device()).await?;
        self.ask_for_key().await
    }

    /// [`E2e::offer_key`], with the promise of a receipt.
    pub(crate) async fn offer_with_receipt(&self, device: DeviceId) -> Result<Offering, E2eError> {
        self.write_step(ENTRY, &device, Bytes::from_static(PROMISED)).await?;
        self.offer_key(device).await
    }

    /// Returns the code to display, which ends with a new receipt if the old device has promised to publish it.
    pub(crate) async fn code_with_receipt(&self, code: String) -> Result<(String, Receipt), E2eError> {
        if self.written(ENTRY, self.key_store.device()).await?.as_deref() != Some(PROMISED) {
            return Ok((code, Receipt::default()));
        }
        let digits = format!("{:06}", rand::random_range(0..1_000_000_u32));
        Ok((
            format!("{code} {} {}", &digits[..3], &digits[3..]),
            Receipt { digits: Some(digits), key_arrived_at: None },
        ))
    }

    /// [`E2e::give_key`], which also publishes the digits that follow a correct code.
    pub(crate) async fn give_with_receipt(&self, offering: Offering, entered: &str) -> Result<bool, E2eError> {
        let digits: String = entered.chars().filter(char::is_ascii_digit).collect();
        let (code, receipt) = digits.split_at(digits.len().min(CODE_DIGITS as usize));
        let device = offering.device.clone();
        if !self.give_key(offering, code).await? {
            return Ok(false);
        }
        // If this fails, the new device asks the user to confirm.
        let _ = match receipt {
            "" => self.clear_receipt(&device).await,
            _ => self.write_step(ENTRY, &device, receipt.to_owned().into()).await,
        };
        Ok(true)
    }

    /// After the key has arrived, returns whether the old device published the receipt, or `None` while it still may.
    pub(crate) async fn check_receipt(&self, receipt: &mut Receipt) -> Result<Option<bool>, E2eError> {
        let published = self.written(ENTRY, self.key_store.device()).await?;
        let is_early = receipt.key_arrived_at.get_or_insert_with(Instant::now).elapsed() < WITHIN;
        if receipt.digits.is_some() && is_early && published.as_deref() == Some(PROMISED) {
            return Ok(None);
        }
        Ok(Some(receipt.digits.take().is_some_and(|digits| published.as_deref() == Some(digits.as_bytes()))))
    }
}
