//! Registration, sign-in and automatic token refresh.
//!
//! [`Accounts`] obtains tokens, and [`Session`] refreshes them before they expire.
//!
//! # Design
//!
//! Owns: the requests that need no token, and refreshing a session's access token.
//! Must not know: where a refresh token is stored.
//! Invariants: a new refresh token is passed to [`Keep`] before the access token that came with it is used. Passwords
//! and tokens never appear in debug output.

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

/// The details of a new account.
#[derive(Clone, Default, Serialize)]
pub struct Registration {
    /// The username, by which other users find the account.
    pub username: String,
    /// The password, which must have at least 8 characters.
    pub password: String,
    /// The email address to which password reset codes are sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// An invitation code, if the cluster requires one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invitation: Option<String>,
    /// The name that other users see.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// The id of the device to sign in. With `None`, the server generates one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_id: Option<String>,
}

/// The credentials for a sign-in with a password.
#[derive(Clone, Default, Serialize)]
pub struct Credentials {
    /// The username or email address.
    pub username: String,
    /// The password.
    pub password: String,
    /// The id of the device to sign in. Pass the previous id if it was signed in before. With `None`, the server
    /// generates one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_id: Option<String>,
}

/// A sign-in with an identity provider that is in progress.
#[derive(Clone, Deserialize)]
pub struct Started {
    /// The provider's URL, which the user must open in a browser.
    pub authorization_url: String,
    /// An opaque value to pass back in [`ProviderCode::session`].
    pub session: String,
}

/// The issuer that a provider's redirect must name (RFC 9207).
#[derive(Debug, Clone, Deserialize)]
pub struct ExpectedIssuer {
    issuer: String,
    iss_required: bool,
}

impl ExpectedIssuer {
    /// Whether a redirect with this `iss` parameter can have come from the provider.
    #[must_use]
    pub fn matches(&self, iss: Option<&str>) -> bool {
        iss.map_or(!self.iss_required, |iss| iss == self.issuer)
    }
}

/// The parameters that complete a sign-in with an identity provider.
#[derive(Clone, Default, Serialize)]
pub struct ProviderCode {
    /// The `code` parameter of the provider's redirect.
    pub code: String,
    /// The `state` parameter of the provider's redirect.
    pub state: String,
    /// The value of [`Started::session`].
    pub session: String,
    /// An invitation code, if the user is new and the cluster requires one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invitation: Option<String>,
    /// The id of the device to sign in. With `None`, the server generates one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device_id: Option<String>,
}

/// A user's profile.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    /// The id that identifies the user in threads and messages.
    pub user_id: String,
    /// The username, if the user has one.
    #[serde(default)]
    pub username: Option<String>,
    /// The name that other users see.
    #[serde(default)]
    pub display_name: Option<String>,
}

/// The result of a successful sign-in or refresh.
#[derive(Clone, Deserialize)]
pub struct SignedIn {
    /// The bearer token for API requests.
    pub access_token: String,
    /// A single-use token for [`Accounts::refresh`].
    pub refresh_token: String,
    /// The lifetime of the access token, in seconds.
    pub expires_in: u64,
    /// The device that is signed in.
    pub device_id: String,
    /// The user who is signed in.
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

/// A client for the requests that need no token: registration, sign-in and refresh.
///
/// # Examples
///
/// ```no_run
/// use messenger_client::accounts::{Accounts, Credentials, Keep, Session};
/// use messenger_client::{Rest, RestConfig, Servers};
///
/// # async fn example(password: String, storage: impl Keep) -> Result<(), Box<dyn std::error::Error>> {
/// let servers = Servers::new(vec!["https://chat.example".parse()?])?;
/// let accounts = Accounts::new(servers.clone());
/// let signed_in = accounts.login(&Credentials { username: "ann".into(), password, device_id: None }).await?;
/// // `storage` is your implementation of `Keep`.
/// storage.keep(&signed_in.refresh_token)?;
/// let session = Session::start(accounts, signed_in, storage);
/// let rest = Rest::new(RestConfig::new(servers, session.token()));
/// # Ok(())
/// # }
/// ```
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
    /// Creates a client for the given nodes.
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
    /// Returns [`ClientError`] if the request fails.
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

    /// Signs in with a password.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails. After `two_factor_required`, call [`Self::take_challenge`].
    pub async fn login(&self, credentials: &Credentials) -> Result<SignedIn, ClientError> {
        let request = WithDeviceToken { body: credentials, device_token: self.device_token() };
        self.sign_in("/v1/auth/login", &crate::fresh_key(), &request).await
    }

    /// Starts a sign-in with an identity provider, which finally redirects the browser to `redirect_uri`. Complete it
    /// with [`Self::login_by`].
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn start_at(&self, provider: &str, redirect_uri: &str) -> Result<Started, ClientError> {
        Ok(self.start_with_issuer(provider, redirect_uri).await?.0)
    }

    /// Like [`Self::start_at`], and also returns the issuer to check the redirect against.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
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

    /// Completes a sign-in with an identity provider. An account is created if the user is new.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn login_by(&self, provider: &str, code: &ProviderCode) -> Result<SignedIn, ClientError> {
        self.post(&format!("/v1/auth/oauth/{provider}"), code).await
    }

    /// Exchanges a refresh token for a new access token and a new refresh token.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails. Unless the error is retryable, the user must sign in again.
    pub async fn refresh(&self, refresh_token: &str) -> Result<SignedIn, ClientError> {
        self.post("/v1/auth/refresh", &serde_json::json!({ "refresh_token": refresh_token })).await
    }
}

/// Persistent storage for the refresh token of a [`Session`].
pub trait Keep: Send + Sync + 'static {
    /// Stores a refresh token in place of the previous one, for example on disk.
    ///
    /// # Errors
    /// Returns an error if the token cannot be stored. The session continues, but the user may have to sign in again
    /// after a restart.
    fn keep(&self, refresh_token: &str) -> std::io::Result<()>;
}

/// Refreshes the tokens of a sign-in in the background before they expire. Dropping it stops the refreshes.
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
    /// Starts refreshing the tokens. It must be called within a Tokio runtime. `keep` receives each new refresh token,
    /// but not the one in `signed_in`, which you must store yourself.
    #[must_use]
    pub fn start(accounts: Accounts, signed_in: SignedIn, keep: impl Keep) -> Self {
        let tokens = Arc::new(Tokens(Mutex::new(Ok(signed_in.access_token.clone()))));
        let renewal = tokio::spawn(renew(accounts, signed_in, Arc::clone(&tokens), keep));
        Self { tokens, renewal }
    }

    /// Returns a source of the current access token, for [`Rest`] or [`Live`](crate::Live).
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
    /// Parses [`SignedIn::device_id`].
    ///
    /// # Errors
    /// Returns [`ClientError::Protocol`] if it is not a valid device id.
    pub fn device(&self) -> Result<DeviceId, ClientError> {
        DeviceId::new(&self.device_id).map_err(|error| ClientError::Protocol(error.to_string()))
    }
}
