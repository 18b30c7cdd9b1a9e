//! The tokens of a stored session.
//!
//! Owns: their stored form, and rotating them.
//! Must not know: the time of day. A token is replaced when a caller reports it as stale, so a wrong clock has no effect.
//! Invariants: one refresh runs at a time, and cancelling its caller does not cancel it. New tokens are stored before they are used.
//!
//! The server repeats its response to a refresh for 30 seconds. Before cluster version 12, it treats a later retry as theft and signs
//! the device out. So a refresh is recorded before it is sent, and one with an unknown outcome is repeated as soon as possible, also
//! after a restart.

use crate::accounts::SignedIn;
use crate::call::{Call, IDEMPOTENCY_KEY, from_json, key_value};
use crate::error::{ClientError, Problem};
use crate::messenger::{DeviceStore, Error, ErrorKind, Options, Result, blocking};
use crate::rest::Rest;
use crate::token::{Mint, NoToken, TokenFuture, TokenSource};
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::time::{Instant, sleep};

/// The name of the stored [`Tokens`].
pub(super) const SESSION: &str = "session";
/// How long the server repeats the response to a refresh.
const REPEAT_WINDOW: Duration = Duration::from_secs(30);
/// The pause between two requests of one refresh.
const PAUSE: Duration = Duration::from_millis(250);

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Tokens {
    pub(super) access: String,
    pub(super) refresh: String,
    /// The server may have rotated `refresh` already.
    pub(super) is_refreshing: bool,
}

impl From<SignedIn> for Tokens {
    fn from(signed_in: SignedIn) -> Self {
        Self { access: signed_in.access_token, refresh: signed_in.refresh_token, is_refreshing: false }
    }
}

impl Tokens {
    pub(super) fn load(store: &DeviceStore) -> Result<Option<Self>> {
        // The parser's error is dropped, because it can quote a token.
        let damaged =
            |_| Error::new(ErrorKind::Storage, "store_failed", "the stored session is damaged; sign in again");
        store.get(SESSION)?.map(|bytes| serde_json::from_slice(&bytes).map_err(damaged)).transpose()
    }

    pub(super) fn save(&self, store: &DeviceStore) -> Result<()> {
        store.put(SESSION, &serde_json::to_vec(self).expect("strings and a flag are valid JSON"))
    }
}

/// Exchanges a refresh token for new tokens.
pub(super) type Exchange = Arc<dyn Fn(String) -> BoxFuture<'static, Result<Tokens, ClientError>> + Send + Sync>;

/// A session; clones share its tokens.
#[derive(Clone)]
pub(super) struct Session {
    store: DeviceStore,
    exchange: Exchange,
    /// `None` once the session has ended. Locked for the duration of a refresh.
    tokens: Arc<Mutex<Option<Tokens>>>,
}

fn signed_out() -> ClientError {
    ClientError::Refused(Box::new(Problem::local(401, "signed_out", "This device was signed out; sign in again")))
}

impl Session {
    pub(super) fn new(store: DeviceStore, tokens: Tokens, exchange: Exchange) -> Self {
        Self { store, exchange, tokens: Arc::new(Mutex::new(Some(tokens))) }
    }

    pub(super) fn over_rest(options: &Options, store: DeviceStore, tokens: Tokens) -> Self {
        let rest = Rest::new(options.rest_config(TokenSource::fixed("")));
        let exchange: Exchange = Arc::new(move |refresh_token| {
            let rest = rest.clone();
            Box::pin(async move {
                let call = Call::new(http::Method::POST, "/v1/auth/refresh")
                    .body(serde_json::json!({ "refresh_token": refresh_token }).to_string())
                    .header(IDEMPOTENCY_KEY, key_value(&crate::fresh_key())?);
                from_json::<SignedIn>(&rest.call(call).await?).map(Tokens::from)
            })
        });
        Self::new(store, tokens, exchange)
    }

    pub(super) fn source(&self) -> TokenSource {
        TokenSource::Minted(Arc::new(self.clone()))
    }

    /// Repeats, in the background, a refresh that an earlier process began.
    pub(super) fn finish_interrupted_refresh(&self) {
        if let Ok(tokens) = Arc::clone(&self.tokens).try_lock_owned()
            && tokens.as_ref().is_some_and(|tokens| tokens.is_refreshing)
        {
            // After a failure the refresh stays recorded, and the next request repeats it and reports the error.
            tokio::spawn(self.clone().refresh(tokens));
        }
    }

    async fn save(&self, tokens: Option<Tokens>) -> Result<(), ClientError> {
        let store = self.store.clone();
        let saved = blocking(move || tokens.map_or_else(|| store.delete(SESSION), |tokens| tokens.save(&store))).await;
        saved.map_err(|error| ClientError::Token(format!("the session cannot be stored: {error}")))
    }

    /// Retries while the outcome is unknown and the server would still repeat its response. The flag reports whether a request may
    /// have had an effect.
    async fn exchange(&self, refresh_token: &str) -> Result<Tokens, (ClientError, bool)> {
        let (until, mut is_unknown) = (Instant::now() + REPEAT_WINDOW, false);
        loop {
            let error = match (self.exchange)(refresh_token.to_owned()).await {
                Ok(tokens) => return Ok(tokens),
                Err(error) => error,
            };
            is_unknown |= error.may_have_had_effects();
            let pause = error.problem().and_then(|problem| problem.retry_after).unwrap_or_default().max(PAUSE);
            if !is_unknown || !error.retryable() || pause >= until.saturating_duration_since(Instant::now()) {
                return Err((error, is_unknown));
            }
            sleep(pause).await;
        }
    }

    async fn refresh(self, mut current: OwnedMutexGuard<Option<Tokens>>) -> Result<String, ClientError> {
        let old = current.clone().ok_or_else(signed_out)?;
        let recorded = Tokens { is_refreshing: true, ..old.clone() };
        if !old.is_refreshing {
            self.save(Some(recorded.clone())).await?;
            *current = Some(recorded);
        }
        match self.exchange(&old.refresh).await {
            Ok(new) => {
                // If this write fails, the old tokens stay in memory as they do on disk, and the refresh is repeated.
                self.save(Some(new.clone())).await?;
                let access = new.access.clone();
                *current = Some(new);
                Ok(access)
            }
            // A suspension can be lifted, and the session then continues.
            Err((ClientError::Refused(problem), _)) if problem.status == 401 && problem.code != "suspended" => {
                *current = None;
                self.save(None).await?;
                Err(signed_out())
            }
            Err((error, is_unknown)) => {
                if !is_unknown && !old.is_refreshing {
                    self.save(Some(old.clone())).await?;
                    *current = Some(old);
                }
                Err(error)
            }
        }
    }
}

impl Mint for Session {
    fn mint(&self) -> Result<String, NoToken> {
        let tokens = self.tokens.try_lock().map_err(|_| NoToken("the session is being refreshed".into()))?;
        tokens.as_ref().map(|tokens| tokens.access.clone()).ok_or_else(|| NoToken(signed_out().to_string()))
    }

    fn provide<'a>(&'a self, stale: Option<&'a str>) -> TokenFuture<'a> {
        Box::pin(async move {
            let current = Arc::clone(&self.tokens).lock_owned().await;
            let tokens = current.as_ref().ok_or_else(signed_out)?;
            if !tokens.is_refreshing && stale != Some(tokens.access.as_str()) {
                return Ok(tokens.access.clone());
            }
            let refreshing = tokio::spawn(self.clone().refresh(current));
            refreshing.await.map_err(|_| ClientError::Closed("the runtime is shutting down".into()))?
        })
    }

    /// A deleted device's refresh token is rejected, so nothing is revived. Attempting the refresh removes the stored session.
    fn revives(&self) -> bool {
        true
    }
}
