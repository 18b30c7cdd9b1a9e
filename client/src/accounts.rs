//! Accounts: registering, signing in, and tokens that renew themselves.
//!
//! Owns: the calls that need no token, and keeping a sign-in's token good for as long as somebody uses it.
//! Must not know: where a refresh token is kept.
//! Invariants: a refresh token that replaces another one is handed over to be kept before a token that came with it is used;
//! no password or token is ever shown.

mod two_factor;

pub use two_factor::{TotpSetup, TwoFactorChallenge};

use crate::address::Servers;
use crate::backoff::{Backoff, Pause};
use crate::call::{Call, IDEMPOTENCY_KEY, from_json, key_value, to_json};
use crate::error::ClientError;
use crate::rest::{Rest, RestConfig};
use crate::token::{Mint, NoToken, TokenSource};
use http::Method;
use messenger_proto::ids::DeviceId;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio::time::sleep;

/// The username and idempotency key of the last registration that may be unfinished. It is global, because each call of
/// `Messenger::register` creates a new [`Accounts`].
fn unfinished() -> MutexGuard<'static, Option<(String, String)>> {
    static UNFINISHED: Mutex<Option<(String, String)>> = Mutex::new(None);
    UNFINISHED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Stores a registration as [`unfinished`] when it is dropped, which includes a cancelled call.
struct PendingRegistration(Option<(String, String)>);

impl Drop for PendingRegistration {
    fn drop(&mut self) {
        if self.0.is_some() {
            *unfinished() = self.0.take();
        }
    }
}

/// Somebody new.
#[derive(Clone, Default, Serialize)]
pub struct Registration {
    /// What others will call the account.
    pub username: String,
    /// At least 8 characters.
    pub password: String,
    /// Where codes go that reset a forgotten password.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// Where the cluster asks for one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invitation: Option<String>,
    /// A name for others to read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// The device; one is made up if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_id: Option<String>,
}

/// Who somebody is, by a password.
#[derive(Clone, Default, Serialize)]
pub struct Credentials {
    /// Or the email address.
    pub username: String,
    /// The password.
    pub password: String,
    /// The device; one that was signed in before keeps its id.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_id: Option<String>,
}

/// A sign-in by a provider that is under way.
#[derive(Clone, Deserialize)]
pub struct Started {
    /// To be opened in a browser.
    pub authorization_url: String,
    /// To be handed back with the code.
    pub session: String,
}

/// The issuer that a provider's redirect must name (RFC 9207). A server of an earlier release reports none.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct ExpectedIssuer {
    issuer: Option<String>,
    iss_required: bool,
}

impl ExpectedIssuer {
    /// Whether a redirect with this `iss` parameter can have come from the provider.
    #[must_use]
    pub fn matches(&self, iss: Option<&str>) -> bool {
        iss.map_or(!self.iss_required, |iss| self.issuer.as_deref().is_none_or(|issuer| issuer == iss))
    }
}

/// What a provider sent the browser back with.
#[derive(Clone, Default, Serialize)]
pub struct ProviderCode {
    /// The code.
    pub code: String,
    /// What came with it.
    pub state: String,
    /// What has been kept since the beginning.
    pub session: String,
    /// For somebody new, where the cluster asks for one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invitation: Option<String>,
    /// The device; one is made up if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_id: Option<String>,
}

/// What a user says of itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    /// Who it is in threads and messages.
    pub user_id: String,
    /// What others call it.
    #[serde(default)]
    pub username: Option<String>,
    /// A name for others to read.
    #[serde(default)]
    pub display_name: Option<String>,
}

/// Somebody who signed in.
#[derive(Clone, Deserialize)]
pub struct SignedIn {
    /// To use the API with.
    pub access_token: String,
    /// Gets the next one, once.
    pub refresh_token: String,
    /// Seconds for which the access token is good.
    pub expires_in: u64,
    /// The device that is signed in.
    pub device_id: String,
    /// Who.
    pub user: User,
}

macro_rules! shown_without_secrets {
    ($($type:ident: $member:ident),*) => {
        $(impl fmt::Debug for $type {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.debug_struct(stringify!($type)).field(stringify!($member), &self.$member).finish_non_exhaustive()
            }
        })*
    };
}
shown_without_secrets!(Registration: username, Credentials: username, SignedIn: user, ProviderCode: device_id);

/// Calls of people who have no token yet.
#[derive(Clone)]
pub struct Accounts {
    rest: Rest,
    device_token: Arc<Mutex<Option<String>>>,
    challenge: Arc<Mutex<Option<TwoFactorChallenge>>>,
}

/// A request or a response with an optional device token.
#[derive(Serialize, Deserialize)]
struct WithDeviceToken<T> {
    #[serde(flatten)]
    body: T,
    #[serde(skip_serializing_if = "Option::is_none")]
    device_token: Option<String>,
}

impl Accounts {
    /// At these nodes.
    #[must_use]
    pub fn new(servers: Servers) -> Self {
        Self::with_config(RestConfig::new(servers, TokenSource::fixed("")))
    }

    pub(crate) fn with_config(config: RestConfig) -> Self {
        Self { rest: Rest::new(config), device_token: Arc::default(), challenge: Arc::default() }
    }

    /// The device token from the last registration or sign-in with a password. Store it, and pass it to
    /// [`Self::set_device_token`] before the next sign-in: failed attempts by others then cannot block that sign-in.
    #[must_use]
    pub fn device_token(&self) -> Option<String> {
        self.device_token.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Sets the token that [`Self::login`] sends.
    pub fn set_device_token(&self, token: Option<String>) {
        *self.device_token.lock().unwrap_or_else(PoisonError::into_inner) = token;
    }

    async fn sign_in(&self, path: &str, key: &str, request: &impl Serialize) -> Result<SignedIn, ClientError> {
        let WithDeviceToken { body, device_token } = self.post_with_key(path, key, request).await?;
        self.set_device_token(device_token);
        Ok(body)
    }

    async fn post<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T, ClientError> {
        self.post_with_key(path, &crate::fresh_key(), body).await
    }

    async fn post_with_key<T: DeserializeOwned>(
        &self,
        path: &str,
        key: &str,
        body: &impl Serialize,
    ) -> Result<T, ClientError> {
        let call = Call::new(Method::POST, path).body(to_json(body)?);
        let call = call.header(IDEMPOTENCY_KEY, key_value(key)?);
        from_json(&self.rest.call_inspecting(call, |answer| self.store_challenge(answer)).await?)
    }

    /// Creates an account and signs in. After a temporary failure, call it again to finish the same registration.
    ///
    /// # Errors
    /// [`ClientError`].
    pub async fn register(&self, new: &Registration) -> Result<SignedIn, ClientError> {
        loop {
            let earlier = unfinished().take_if(|(username, _)| *username == new.username);
            let is_resumed = earlier.is_some();
            let key = earlier.map_or_else(crate::fresh_key, |(_, key)| key);
            let mut pending = PendingRegistration(Some((new.username.clone(), key.clone())));
            let result = self.sign_in("/v1/auth/register", &key, new).await;
            if !result.as_ref().is_err_and(ClientError::retryable) {
                pending.0.take();
            }
            match result {
                // The password or the address has changed, so this is another registration.
                Err(error) if is_resumed && error.code() == "idempotency_key_reused" => {}
                result => return result,
            }
        }
    }

    /// Signs in.
    ///
    /// # Errors
    /// [`ClientError`].
    pub async fn login(&self, credentials: &Credentials) -> Result<SignedIn, ClientError> {
        let request = WithDeviceToken { body: credentials, device_token: self.device_token() };
        self.sign_in("/v1/auth/login", &crate::fresh_key(), &request).await
    }

    /// Begins a sign-in by a provider, which sends the browser to `redirect_uri` in the end.
    ///
    /// # Errors
    /// [`ClientError`].
    pub async fn start_at(&self, provider: &str, redirect_uri: &str) -> Result<Started, ClientError> {
        Ok(self.start_with_issuer(provider, redirect_uri).await?.0)
    }

    /// Like [`Self::start_at`], and also returns the issuer to check the redirect against.
    ///
    /// # Errors
    /// [`ClientError`].
    pub async fn start_with_issuer(
        &self,
        provider: &str,
        redirect_uri: &str,
    ) -> Result<(Started, ExpectedIssuer), ClientError> {
        #[derive(Deserialize)]
        struct Response {
            #[serde(flatten)]
            started: Started,
            #[serde(flatten)]
            issuer: ExpectedIssuer,
        }
        let body = serde_json::json!({ "redirect_uri": redirect_uri });
        let Response { started, issuer } = self.post(&format!("/v1/auth/oauth/{provider}/start"), &body).await?;
        Ok((started, issuer))
    }

    /// Signs in by a provider; for somebody new an account is made.
    ///
    /// # Errors
    /// [`ClientError`].
    pub async fn login_by(&self, provider: &str, code: &ProviderCode) -> Result<SignedIn, ClientError> {
        self.post(&format!("/v1/auth/oauth/{provider}"), code).await
    }

    /// Goes on with a sign-in; its refresh token is used up.
    ///
    /// # Errors
    /// [`ClientError`]; a refusal other than for a moment means that one has to sign in again.
    pub async fn refresh(&self, refresh_token: &str) -> Result<SignedIn, ClientError> {
        self.post("/v1/auth/refresh", &serde_json::json!({ "refresh_token": refresh_token })).await
    }
}

/// Keeps a refresh token, in place of the one before, until it is asked to.
pub trait Keep: Send + Sync + 'static {
    /// On disk, for instance.
    ///
    /// # Errors
    /// Why it could not; the sign-in goes on while the program runs.
    fn keep(&self, refresh_token: &str) -> std::io::Result<()>;
}

/// A sign-in whose tokens are renewed before they run out, until this is dropped.
pub struct Session {
    tokens: Arc<Tokens>,
    renewal: JoinHandle<()>,
}

struct Tokens(Mutex<Result<String, NoToken>>);

impl Tokens {
    fn set(&self, token: Result<String, NoToken>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = token;
    }
}

impl Mint for Tokens {
    fn mint(&self) -> Result<String, NoToken> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn revives(&self) -> bool {
        false
    }
}

impl Session {
    /// Goes on from here; must be called within a runtime.
    #[must_use]
    pub fn start(accounts: Accounts, signed_in: SignedIn, keep: impl Keep) -> Self {
        let tokens = Arc::new(Tokens(Mutex::new(Ok(signed_in.access_token.clone()))));
        let renewal = tokio::spawn(renew(accounts, signed_in, Arc::clone(&tokens), keep));
        Self { tokens, renewal }
    }

    /// Its tokens, for other clients.
    #[must_use]
    pub fn token(&self) -> TokenSource {
        TokenSource::Minted(Arc::clone(&self.tokens) as _)
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.renewal.abort();
    }
}

async fn renew(accounts: Accounts, mut signed_in: SignedIn, tokens: Arc<Tokens>, keep: impl Keep) {
    loop {
        sleep(Duration::from_secs(signed_in.expires_in) * 2 / 3).await;
        let mut backoff = Backoff::new(Pause::default(), 1);
        signed_in = loop {
            match accounts.refresh(&signed_in.refresh_token).await {
                Ok(next) => break next,
                Err(error) if error.retryable() => sleep(backoff.next_random()).await,
                Err(error) => return tokens.set(Err(NoToken(format!("signed out: {error}")))),
            }
        };
        // Without it the next start has to sign in; this run goes on.
        let _ = keep.keep(&signed_in.refresh_token);
        tokens.set(Ok(signed_in.access_token.clone()));
    }
}

impl SignedIn {
    /// The device's id.
    ///
    /// # Errors
    /// [`ClientError::Protocol`] when it is none.
    pub fn device(&self) -> Result<DeviceId, ClientError> {
        DeviceId::new(&self.device_id).map_err(|error| ClientError::Protocol(error.to_string()))
    }
}
