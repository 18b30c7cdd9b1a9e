//! Minting of development tokens.
//!
//! Owns: minting HS256 tokens, for development and for tests.
//! Must not know: where the secret is kept.

use super::claims::{CLIENT, ROLE, TENANT, USER_ROLE};
use super::subject::SUBJECT;
use super::{KeyAlgorithm, KeyConfig, Scopes, SecretText, UserRule};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use messenger_proto::accounts::ServerRole;
use messenger_proto::app::AppId;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use serde_json::{Value, json};
use std::time::Duration;

/// Signing failed; only a broken key does that.
#[derive(Debug, thiserror::Error)]
#[error("the token could not be signed: {0}")]
pub struct SignError(String);

/// A shared secret that tokens are signed with, and the parties they name.
pub struct SigningKey {
    /// The key's id.
    pub kid: String,
    /// The tokens' `iss`.
    pub issuer: String,
    /// The tokens' `aud`.
    pub audience: String,
    /// Which claim says who the user is, and how.
    pub users: UserRule,
    /// At least 32 bytes.
    pub secret: Vec<u8>,
}

/// Whom a token is for.
#[derive(Debug, Clone)]
pub struct Grant {
    /// The user.
    pub user: UserId,
    /// The user's device.
    pub device: DeviceId,
    /// What the device may do.
    pub scopes: Scopes,
    /// For how long; counted in whole seconds.
    pub lifetime: Duration,
}

impl Grant {
    /// Reading and writing for a day.
    #[must_use]
    pub fn full(user: UserId, device: DeviceId) -> Self {
        Self { user, device, scopes: Scopes::ALL, lifetime: Duration::from_hours(24) }
    }
}

impl SigningKey {
    /// A signed token, valid from `issued_at`.
    ///
    /// # Errors
    /// [`SignError`] when the library refuses the key.
    pub fn mint(&self, grant: &Grant, issued_at: Millis) -> Result<String, SignError> {
        self.mint_as(grant.user.local(), grant, issued_at)
    }

    /// The same, saying what the user may do on the whole cluster.
    ///
    /// # Errors
    /// [`SignError`] when the library refuses the key.
    pub fn mint_with_role(&self, grant: &Grant, issued_at: Millis, role: ServerRole) -> Result<String, SignError> {
        let mut claims = self.claims(grant.user.local(), grant, issued_at);
        claims[ROLE] = json!(role.as_str());
        self.sign(&claims)
    }

    /// The same for an app of a third party's; `name` is what the user is called that the app itself is.
    ///
    /// # Errors
    /// [`SignError`] when the library refuses the key.
    pub fn mint_for_app(
        &self,
        grant: &Grant,
        issued_at: Millis,
        app: AppId,
        name: Option<&str>,
    ) -> Result<String, SignError> {
        let mut claims = self.claims(grant.user.local(), grant, issued_at);
        claims[CLIENT] = json!(app.to_string());
        if let Some(name) = name {
            claims["name"] = json!(name);
        }
        self.sign(&claims)
    }

    /// The same for whoever a subject is, and not for the grant's user.
    ///
    /// # Errors
    /// [`SignError`] when the library refuses the key.
    pub fn mint_as(&self, subject: &str, grant: &Grant, issued_at: Millis) -> Result<String, SignError> {
        self.sign(&self.claims(subject, grant, issued_at))
    }

    fn claims(&self, subject: &str, grant: &Grant, issued_at: Millis) -> Value {
        // To the millisecond: a device that was deleted a moment ago may log in again.
        #[allow(clippy::cast_precision_loss)]
        let iat = issued_at.0 as f64 / 1000.0;
        let mut claims = json!({
            "iss": self.issuer,
            "aud": self.audience,
            SUBJECT: subject,
            "did": grant.device.as_str(),
            "scope": grant.scopes.text(),
            "iat": iat,
            "exp": (issued_at.0 / 1000).saturating_add(grant.lifetime.as_secs()),
        });
        claims[&self.users.claim] = json!(subject);
        if let Some(tenant) = grant.user.tenant_name() {
            claims[TENANT] = json!(tenant);
        }
        if let Some(role) = grant.scopes.role() {
            claims[USER_ROLE] = json!(role.as_str());
        }
        claims
    }

    fn sign(&self, claims: &Value) -> Result<String, SignError> {
        let header = Header { kid: Some(self.kid.clone()), ..Header::new(Algorithm::HS256) };
        let key = EncodingKey::from_secret(&self.secret);
        jsonwebtoken::encode(&header, claims, &key).map_err(|error| SignError(error.to_string()))
    }

    /// The configuration that verifies what this signs.
    #[must_use]
    pub fn key_config(&self) -> KeyConfig {
        KeyConfig {
            kid: self.kid.clone(),
            algorithm: KeyAlgorithm::HS256,
            secret: Some(SecretText(STANDARD.encode(&self.secret))),
            secret_file: None,
            jwk: None,
        }
    }
}
