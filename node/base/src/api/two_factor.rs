//! The challenge that a client answers with a second factor.
//!
//! Owns: its JSON form, which appears in responses and in `two_factor_required` errors.
//! Must not know: how a challenge is issued or verified.
//! Invariants: its debug form shows no secret.

use messenger_proto::ids::UserId;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};
use std::fmt;

/// A way to answer a challenge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TwoFactorMethod {
    /// A code from an authenticator app.
    Totp,
    /// A passkey.
    Passkey,
    /// A recovery code.
    RecoveryCode,
}

/// The secret for a new authenticator app.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TotpSetup {
    /// The secret in base 32, for manual entry.
    pub secret: String,
    /// The `otpauth://` URI, to be shown as a QR code.
    pub uri: String,
}

/// A request to prove or to set up a second factor.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TwoFactorChallenge {
    /// An opaque value to send back with the answer. It can be used once.
    pub challenge: String,
    /// The lifetime of the challenge, in seconds.
    pub expires_in: u64,
    /// The user who must answer. Absent in a sign-in with a passkey alone.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "UserId")]
    pub user_id: Option<UserId>,
    /// If true, the answer sets up a new factor.
    pub enroll: bool,
    /// The ways to answer.
    #[schemars(length(max = 3))]
    pub methods: Vec<TwoFactorMethod>,
    /// Present if `enroll` is true.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "TotpSetup")]
    pub totp: Option<TotpSetup>,
    /// The options for `navigator.credentials.get` or, if `enroll` is true, for `navigator.credentials.create`, in their JSON
    /// form. Present if `methods` includes `passkey`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Map<String, Value>")]
    pub passkey_options: Option<Value>,
}

impl fmt::Debug for TwoFactorChallenge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TwoFactorChallenge").field("methods", &self.methods).finish_non_exhaustive()
    }
}
