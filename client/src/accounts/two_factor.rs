//! The second step of a sign-in, with a typed code.
//!
//! Owns: reading the challenge of a `two_factor_required` error, and answering it.
//! Must not know: how a user is asked for the code.

use super::{Accounts, SignedIn, WithDeviceToken};
use crate::call::Answer;
use crate::error::ClientError;
use serde::Deserialize;
use std::sync::PoisonError;

/// A request for a second factor.
#[derive(Clone, Deserialize)]
#[non_exhaustive]
pub struct TwoFactorChallenge {
    /// The value to send back with the code.
    pub challenge: String,
    /// The ways to answer: `totp`, `passkey` and `recovery_code`.
    pub methods: Vec<String>,
    /// Present if the account must set up its first factor.
    #[serde(default)]
    pub totp: Option<TotpSetup>,
}

/// The secret for a new authenticator app.
#[derive(Clone, Deserialize)]
#[non_exhaustive]
pub struct TotpSetup {
    /// The secret in base 32.
    pub secret: String,
    /// The `otpauth://` URI.
    pub uri: String,
}

impl Accounts {
    /// Returns the challenge of the last sign-in, if that failed with `two_factor_required`. A second call returns `None`.
    #[must_use]
    pub fn take_challenge(&self) -> Option<TwoFactorChallenge> {
        self.challenge.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    pub(super) fn store_challenge(&self, response: &Answer) {
        #[derive(Deserialize)]
        struct Document {
            two_factor: TwoFactorChallenge,
        }
        let document = serde_json::from_slice::<Document>(&response.body).ok();
        *self.challenge.lock().unwrap_or_else(PoisonError::into_inner) = document.map(|document| document.two_factor);
    }

    /// Completes a sign-in with a code from an authenticator app, or a recovery code. If this sets up the account's first factor,
    /// also returns the recovery codes.
    ///
    /// # Errors
    /// [`ClientError`]. After `invalid_code`, the challenge can be answered again.
    pub async fn complete_sign_in(
        &self,
        challenge: &TwoFactorChallenge,
        code: &str,
    ) -> Result<(SignedIn, Vec<String>), ClientError> {
        #[derive(Deserialize)]
        struct Response {
            #[serde(flatten)]
            signed_in: WithDeviceToken<SignedIn>,
            recovery_codes: Vec<String>,
        }
        let request = serde_json::json!({ "challenge": challenge.challenge, "code": code });
        let Response { signed_in, recovery_codes } = self.post("/v1/auth/two-factor", &request).await?;
        self.set_device_token(signed_in.device_token);
        Ok((signed_in.body, recovery_codes))
    }
}
