//! Clients whose tokens are issued elsewhere: a fixed token, an API key or a provider.
//!
//! Owns: determining a token's user and device, and calling the provider.
//! Must not know: how tokens are signed.
//! Invariants: the provider is called by one task at a time, for a bounded time, and a token for another identity is never used.

use super::{other_owner, stored_text};
use crate::accounts::User;
use crate::error::ClientError;
use crate::messenger::{DeviceStore, Error, ErrorKind, Messenger, Options, Result, blocking};
use crate::rest::Rest;
use crate::token::{Mint, NoToken, TokenFuture, TokenSource};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::future::BoxFuture;
use messenger_proto::ids::{DeviceId, UserId};
use messenger_proto::wire::Wire;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::timeout;

const API_KEY_PREFIX: &str = "mk_";
const PROVIDER_TIMEOUT: Duration = Duration::from_secs(30);
/// The name of the stored `sub` claim that the server mapped to the store's user.
const SUBJECT: &str = "subject";
/// The name of the stored tenant of the store's user. User ids repeat between tenants.
const TENANT: &str = "tenant";

/// A source of tokens, such as your application server. Async closures of the same shape implement it.
pub trait TokenProvider: Send + Sync + 'static {
    /// Returns a token. `rejected` is the previous one if it was rejected or is about to expire; do not return that from a cache.
    /// An error, or no result within 30 seconds, is treated like a network failure, and the call is repeated later.
    fn token(&self, rejected: Option<String>) -> BoxFuture<'_, Result<String, String>>;
}

impl<F, T> TokenProvider for F
where
    F: Fn(Option<String>) -> T + Send + Sync + 'static,
    T: Future<Output = Result<String, String>> + Send + 'static,
{
    fn token(&self, rejected: Option<String>) -> BoxFuture<'_, Result<String, String>> {
        Box::pin(self(rejected))
    }
}

messenger_proto::wire_struct! {
    /// The part of an API key that is not secret.
    struct KeyOwner { 1 => user: UserId, 2 => device: DeviceId }
}

/// The identity that a token claims. It is not verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Claimed {
    ApiKey(UserId, DeviceId),
    /// The server can map the subject, or another claim, to a different user id.
    Jwt {
        subject: String,
        device: DeviceId,
        tenant: Option<String>,
    },
}

impl Claimed {
    pub(super) fn of(token: &str) -> Option<Self> {
        #[derive(Deserialize)]
        struct Claims {
            #[serde(default)]
            sub: String,
            did: String,
            messenger_tenant: Option<String>,
        }
        if let Some(key) = token.strip_prefix(API_KEY_PREFIX) {
            let KeyOwner { user, device } = KeyOwner::from_wire(&URL_SAFE_NO_PAD.decode(key).ok()?).ok()?;
            return Some(Self::ApiKey(user, device));
        }
        let Claims { sub, did, messenger_tenant: tenant } =
            serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?).ok()?;
        Some(Self::Jwt { subject: sub, device: DeviceId::new(&did).ok()?, tenant })
    }

    fn required(token: &str) -> Result<Self> {
        let message = "the token is neither an API key nor a JWT with a valid did claim";
        Self::of(token).ok_or_else(|| Error::new(ErrorKind::Authentication, "invalid_token", message))
    }
}

/// The tokens of a provider.
pub(super) struct Provided<P> {
    provider: P,
    claimed: Claimed,
    token: Mutex<String>,
}

async fn request_token(provider: &impl TokenProvider, rejected: Option<String>) -> Result<String, ClientError> {
    let token = timeout(PROVIDER_TIMEOUT, provider.token(rejected)).await.unwrap_or_else(|_| Err("timed out".into()));
    let token = token.map_err(|reason| ClientError::Unreachable { server: "the token provider".into(), reason })?;
    Ok(token.trim().to_owned())
}

impl<P: TokenProvider> Provided<P> {
    pub(super) async fn new(provider: P) -> Result<Self> {
        let token = request_token(&provider, None).await?;
        Ok(Self { provider, claimed: Claimed::required(&token)?, token: Mutex::new(token) })
    }
}

impl<P: TokenProvider> Mint for Provided<P> {
    fn mint(&self) -> Result<String, NoToken> {
        self.token.try_lock().map(|token| token.clone()).map_err(|_| NoToken("the token is being renewed".into()))
    }

    fn provide<'a>(&'a self, stale: Option<&'a str>) -> TokenFuture<'a> {
        Box::pin(async move {
            let mut token = self.token.lock().await;
            if stale == Some(token.as_str()) {
                let new = request_token(&self.provider, Some(token.clone())).await?;
                if Claimed::of(&new).as_ref() != Some(&self.claimed) {
                    return Err(ClientError::Token(
                        "the provider's new token is not for the same user and device".into(),
                    ));
                }
                *token = new;
            }
            Ok(token.clone())
        })
    }

    fn revives(&self) -> bool {
        false
    }
}

/// Requests the user id of a JWT.
async fn user_of(options: &Options, tokens: &TokenSource, subject: &str) -> Result<UserId> {
    let user = match Rest::new(options.rest_config(tokens.clone())).read::<User>("/v1/users/me".into()).await {
        Ok(user) => user.user_id,
        // A token that can only write cannot read the profile.
        Err(ClientError::Refused(problem)) if problem.code == "missing_scope" => subject.to_owned(),
        Err(error) => return Err(error.into()),
    };
    Ok(UserId::new(&user).map_err(|error| ClientError::Protocol(error.to_string()))?)
}

/// Records the tenant of a new store, and rejects a store of another tenant.
async fn bind_tenant(store: &DeviceStore, tenant: Option<String>) -> Result<()> {
    let (store, tenant) = (store.clone(), tenant.unwrap_or_default());
    blocking(move || {
        if stored_text(&store, TENANT)?.unwrap_or_default() == tenant {
            return Ok(());
        }
        match store.owner()? {
            Some((user, device)) => Err(other_owner(&user, &device)),
            None => store.put(TENANT, tenant.as_bytes()),
        }
    })
    .await
}

async fn open(options: Options, tokens: TokenSource, claimed: Claimed) -> Result<Messenger> {
    let store = DeviceStore::open(&options).await?;
    let (subject, device) = match claimed {
        Claimed::ApiKey(user, device) => {
            bind_tenant(&store, user.tenant_name().map(str::to_owned)).await?;
            return Messenger::open_on(options, store, tokens, user.local_id().within(None), device).await;
        }
        Claimed::Jwt { subject, device, tenant } => bind_tenant(&store, tenant).await.map(|()| (subject, device))?,
    };
    let reading = store.clone();
    let (owner, known) = blocking(move || Ok((reading.owner()?, stored_text(&reading, SUBJECT)?))).await?;
    let user = match owner {
        Some((user, other)) if other != device => return Err(other_owner(&user, &other)),
        Some((user, _)) if user.as_str() == subject || known.as_ref() == Some(&subject) => user,
        _ => user_of(&options, &tokens, &subject).await?,
    };
    let is_new_mapping = !subject.is_empty() && user.as_str() != subject && known.as_ref() != Some(&subject);
    let messenger = Messenger::open_on(options, store.clone(), tokens, user, device).await?;
    if is_new_mapping {
        blocking(move || store.put(SUBJECT, subject.as_bytes())).await?;
    }
    Ok(messenger)
}

impl Messenger {
    /// Opens a client with an API key or a JWT. The token is not stored, and the client ends when it expires or is revoked. The
    /// first time that a store is opened with a JWT, the client requests its user id.
    ///
    /// # Errors
    /// `invalid_token`; `store_mismatch` if the store belongs to another user or device. Each API key is a separate device.
    pub async fn with_token(options: Options, token: &str) -> Result<Self> {
        open(options, TokenSource::fixed(token), Claimed::required(token.trim())?).await
    }

    /// Opens a client that calls `provider` now, and again whenever its token is rejected or about to expire. All tokens must be for
    /// the same user and device. If the device is deleted, the client ends without calling the provider.
    ///
    /// # Errors
    /// As [`Messenger::with_token`]; `unreachable` if the first call of the provider fails.
    pub async fn with_token_provider(options: Options, provider: impl TokenProvider) -> Result<Self> {
        let mint = Provided::new(provider).await?;
        let claimed = mint.claimed.clone();
        open(options, TokenSource::Minted(Arc::new(mint)), claimed).await
    }
}
