//! Bearer tokens: fixed, or minted on demand.
//!
//! Owns: where a client's token comes from.
//! Must not know: how tokens are signed or checked.
//! Invariants: a token never reaches a URL, a log or an error text.

use crate::error::ClientError;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use messenger_proto::ids::{DeviceId, UserId};
use serde::Deserialize;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The error of a token source that cannot provide a token. Its text gives the reason, and must not contain a secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct NoToken(pub String);

/// The result of [`Mint::provide`].
pub type TokenFuture<'a> = Pin<Box<dyn Future<Output = Result<String, ClientError>> + Send + 'a>>;

/// Provides tokens on demand, for example by signing them or by requesting them from your server. See [`TokenSource`]
/// for an example.
pub trait Mint: Send + Sync {
    /// Returns a token that is currently valid.
    ///
    /// # Errors
    /// Returns [`NoToken`] if no token is available.
    fn mint(&self) -> Result<String, NoToken>;

    /// Returns a token, for sources that must wait for one. Clients call this method, which calls [`Mint::mint`] by default.
    ///
    /// `stale` is a token that the server rejected or that is about to expire, and must not be returned again. Calls can be
    /// concurrent and can be cancelled. A [retryable](ClientError::retryable) error is retried, and any other ends the connection.
    fn provide<'a>(&'a self, stale: Option<&'a str>) -> TokenFuture<'a> {
        let _ = stale;
        Box::pin(async move { self.mint().map_err(|error| ClientError::Token(error.0)) })
    }

    /// Whether the client requests a new token and continues after its device was deleted. The default is `true`.
    /// Return `false` if the user must sign in again first. The connection then ends; see
    /// [`EndReason::is_deletion`](crate::EndReason::is_deletion).
    fn revives(&self) -> bool {
        true
    }
}

/// The source of a client's bearer tokens. For an account, use [`Session::token`](crate::accounts::Session::token).
///
/// # Examples
///
/// ```no_run
/// use messenger_client::{Mint, NoToken, TokenSource};
/// use std::sync::Arc;
///
/// // Reads the token from a file that another process keeps up to date.
/// struct TokenFile;
///
/// impl Mint for TokenFile {
///     fn mint(&self) -> Result<String, NoToken> {
///         let text = std::fs::read_to_string("token.txt").map_err(|error| NoToken(error.to_string()))?;
///         Ok(text.trim().to_owned())
///     }
/// }
///
/// let renewable = TokenSource::Minted(Arc::new(TokenFile));
/// let fixed = TokenSource::fixed("an API key or a JWT");
/// ```
#[derive(Clone)]
pub enum TokenSource {
    /// A single token or API key, which is never renewed.
    Fixed(Arc<str>),
    /// A provider that is called whenever the client needs a new token.
    Minted(Arc<dyn Mint>),
}

impl fmt::Debug for TokenSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Fixed(_) => "Fixed(..)",
            Self::Minted(_) => "Minted(..)",
        })
    }
}

impl TokenSource {
    /// Creates a source that always returns `token`, without surrounding whitespace.
    #[must_use]
    pub fn fixed(token: &str) -> Self {
        Self::Fixed(token.trim().into())
    }

    /// Returns the fixed token, or the result of [`Mint::mint`]. Clients use [`Mint::provide`] instead, which can wait.
    ///
    /// # Errors
    /// Returns [`NoToken`] if the provider has no token.
    pub fn token(&self) -> Result<Arc<str>, NoToken> {
        match self {
            Self::Fixed(token) => Ok(Arc::clone(token)),
            Self::Minted(mint) => mint.mint().map(Into::into),
        }
    }

    /// See [`Mint::provide`].
    pub(crate) async fn provide(&self, stale: Option<&str>) -> Result<Arc<str>, ClientError> {
        match self {
            Self::Fixed(token) => Ok(Arc::clone(token)),
            Self::Minted(mint) => mint.provide(stale).await.map(Into::into),
        }
    }

    /// The same tokens, but a deleted device stays signed out.
    pub(crate) fn without_revival(self) -> Self {
        match self {
            Self::Minted(mint) if mint.revives() => Self::Minted(Arc::new(WithoutRevival(mint))),
            other => other,
        }
    }

    /// Whether a device that was deleted comes back by itself.
    pub(crate) fn revives(&self) -> bool {
        matches!(self, Self::Minted(mint) if mint.revives())
    }

    /// Whether the source can replace a token that has expired or was rejected.
    #[must_use]
    pub fn renews(&self) -> bool {
        matches!(self, Self::Minted(_))
    }
}

struct WithoutRevival(Arc<dyn Mint>);

impl Mint for WithoutRevival {
    fn mint(&self) -> Result<String, NoToken> {
        self.0.mint()
    }

    fn provide<'a>(&'a self, stale: Option<&'a str>) -> TokenFuture<'a> {
        self.0.provide(stale)
    }

    fn revives(&self) -> bool {
        false
    }
}

/// The remaining life of a token that the server has just accepted. If the local clock contradicts that, the token is assumed to be
/// new, and without an `iat` claim its life is unknown.
pub(crate) fn accepted_life_of(token: &str) -> Option<Duration> {
    #[derive(Deserialize)]
    struct Span {
        iat: f64,
        exp: f64,
    }
    let by_clock = life_of(token).filter(|life| !life.is_zero());
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let span = serde_json::from_slice::<Span>(&claims).ok();
    let whole = span.and_then(|Span { iat, exp }| Duration::try_from_secs_f64(exp - iat).ok());
    by_clock.into_iter().chain(whole).min()
}

/// How much longer a token says it is good, unchecked; `None` if it says nothing of an end.
pub(crate) fn life_of(token: &str) -> Option<Duration> {
    #[derive(Deserialize)]
    struct End {
        exp: f64,
    }
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let End { exp } = serde_json::from_slice(&claims).ok()?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).ok()?;
    Duration::try_from_secs_f64(exp).ok().map(|end| end.saturating_sub(now))
}

/// Returns the user and the device in a JWT's `sub` and `did` claims, or `None` if it lacks valid ones. The signature
/// is not verified, so do not use the result for authorization.
#[must_use]
pub fn bearer_of(token: &str) -> Option<(UserId, DeviceId)> {
    #[derive(Deserialize)]
    struct Bearer {
        sub: String,
        did: String,
    }
    let claims = URL_SAFE_NO_PAD.decode(token.trim().split('.').nth(1)?).ok()?;
    let Bearer { sub, did } = serde_json::from_slice(&claims).ok()?;
    Some((UserId::new(&sub).ok()?, DeviceId::new(&did).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::minted;

    #[test]
    fn a_token_says_whose_it_is() {
        let token = minted("alice").token().unwrap();
        let bearer = bearer_of(&token).unwrap();
        assert_eq!((bearer.0.as_str(), bearer.1.as_str()), ("alice", "phone"));
        assert!(bearer_of("a.b.c").is_none() && bearer_of("").is_none());
    }

    #[test]
    fn a_token_does_not_show_in_debug() {
        let shown = format!("{:?}", TokenSource::fixed(" secret\n"));
        assert!(!shown.contains("secret"));
        assert_eq!(&*TokenSource::fixed(" secret\n").token().unwrap(), "secret");
    }
}
