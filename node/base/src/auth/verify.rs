//! Verification of bearer tokens, with a cache.
//!
//! Owns: the checks a token passes, and the memory of those that passed.
//! Must not know: where a token was found.
//! Invariants: the memory is bounded in entries and in bytes; it holds verified tokens only, those that have run out among them,
//! so that whoever repeats one costs no signature.

use super::claims::{Claims, person};
use super::keys::VerifyingKey;
use super::{AuthError, Clock, Holder, Identity, KeyMark, KeySet, TOKEN_MAX, leeway_ms};
use arc_swap::ArcSwap;
use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::{Algorithm, DecodingKey, Validation};
use lru::LruCache;
use messenger_proto::ids::Millis;
use serde_json::{Map, Value};
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Tokens remembered at most.
const REMEMBERED: NonZeroUsize = NonZeroUsize::new(16_384).expect("not zero");
/// Bytes of a token that is remembered at most: with [`REMEMBERED`], 32 MiB in all.
const REMEMBERED_TOKEN_MAX: usize = 2 * 1024;

/// Between two lines of the log about refused tokens.
const TOLD_EVERY_MS: u64 = 10_000;

/// Decides whether a token is believed, and whose it is.
pub struct Authenticator {
    ring: ArcSwap<Keyring>,
    clock: Clock,
    refusals: Refusals,
}

/// Tells the operator why tokens are refused: a line every [`TOLD_EVERY_MS`] at most, as anybody can send some.
#[derive(Debug, Default)]
struct Refusals {
    told_at: AtomicU64,
    untold: AtomicU64,
}

impl Refusals {
    fn note(&self, error: &AuthError, now: Millis) {
        let told_at = self.told_at.load(Ordering::Relaxed);
        let is_due = told_at == 0 || now.0 >= told_at.saturating_add(TOLD_EVERY_MS);
        // Of several at once one tells.
        if is_due && self.told_at.compare_exchange(told_at, now.0, Ordering::Relaxed, Ordering::Relaxed).is_ok() {
            let more = self.untold.swap(0, Ordering::Relaxed);
            tracing::info!(%error, more, "rejected a client token; `more` counts the rejections since the last such \
                                          line");
        } else {
            self.untold.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// Keys, and what was verified by them and no others.
struct Keyring {
    /// Of those who sign elsewhere.
    keys: Arc<KeySet>,
    /// The cluster's own, if it has accounts.
    own: Option<Arc<KeySet>>,
    verified: Mutex<LruCache<Box<str>, Arc<Identity>>>,
}

impl Keyring {
    fn new(keys: Arc<KeySet>, own: Option<Arc<KeySet>>) -> Self {
        Self { keys, own, verified: Mutex::new(LruCache::new(REMEMBERED)) }
    }

    /// All keys, with whom they are for.
    fn sets(&self) -> impl Iterator<Item = &KeySet> {
        self.own.iter().chain(std::iter::once(&self.keys)).map(AsRef::as_ref)
    }

    fn find(&self, kid: &str) -> Option<(&KeySet, &VerifyingKey)> {
        self.sets().find_map(|keys| Some((keys, keys.find(kid)?)))
    }

    /// The error for a key id that no key has. The cluster's own key ids are `messenger-NUMBER`.
    fn missing_key_error(&self, kid: &str) -> AuthError {
        let is_own = kid.strip_prefix("messenger-").is_some_and(|number| number.parse::<u32>().is_ok());
        if is_own && self.own.is_some() { AuthError::RetiredKey } else { AuthError::UnknownKey }
    }

    fn verified(&self) -> MutexGuard<'_, LruCache<Box<str>, Arc<Identity>>> {
        self.verified.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl std::fmt::Debug for Authenticator {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Authenticator").field("keys", &self.ring.load().keys).finish_non_exhaustive()
    }
}

impl Authenticator {
    /// Verifies with these keys, by this clock.
    #[must_use]
    pub fn new(keys: KeySet, clock: Clock) -> Self {
        let ring = ArcSwap::from_pointee(Keyring::new(Arc::new(keys), None));
        Self { ring, clock, refusals: Refusals::default() }
    }

    /// Believes these keys and no others but the cluster's own from now on. A token that is verified again and again is so by
    /// these too.
    pub fn replace(&self, keys: KeySet) {
        let keys = Arc::new(keys);
        self.ring.rcu(|ring| Keyring::new(Arc::clone(&keys), ring.own.clone()));
    }

    /// Believes the cluster's own tokens by these keys, and by no others, from now on.
    pub fn believe_own(&self, keys: KeySet) {
        let own = Some(Arc::new(keys));
        self.ring.rcu(|ring| Keyring::new(Arc::clone(&ring.keys), own.clone()));
    }

    /// Whether `auth.require_tenant` is set.
    #[must_use]
    pub fn requires_tenant(&self) -> bool {
        self.ring.load().keys.requires_tenant
    }

    /// Whether tokens that a key signed are still believed.
    #[must_use]
    pub fn believes(&self, mark: KeyMark) -> bool {
        mark == KeyMark::API_KEY || self.ring.load().sets().any(|keys| keys.has(mark))
    }

    /// Whose token it is.
    ///
    /// # Errors
    /// [`AuthError`] when it is not to be believed.
    pub fn verify(&self, token: &str) -> Result<Arc<Identity>, AuthError> {
        let (now, ring) = ((self.clock)(), self.ring.load_full());
        let remembered = ring.verified().get(token).cloned();
        let identity = if let Some(identity) = remembered {
            identity
        } else {
            let identity = check(&ring, token, now).inspect_err(|error| self.refusals.note(error, now))?;
            let identity = Arc::new(identity);
            if token.len() <= REMEMBERED_TOKEN_MAX {
                ring.verified().put(token.into(), Arc::clone(&identity));
            }
            identity
        };
        if identity.is_expired(now) { Err(AuthError::Expired) } else { Ok(identity) }
    }

    /// Whose token it is, if it was verified before and is still good; costs no signature.
    #[must_use]
    pub fn recall(&self, token: &str) -> Option<Arc<Identity>> {
        let remembered = self.ring.load().verified().get(token).cloned();
        remembered.filter(|identity| !identity.is_expired((self.clock)()))
    }
}

/// Checks everything but whether it has run out.
fn check(ring: &Keyring, token: &str, now: Millis) -> Result<Identity, AuthError> {
    if token.len() > TOKEN_MAX {
        return Err(AuthError::Malformed);
    }
    if token.starts_with("xoxb-") || token.starts_with("xapp-") {
        return Err(AuthError::SlackOnly);
    }
    // `alg: none` is no value of the library's algorithms, so such a header is malformed.
    let header = jsonwebtoken::decode_header(token).map_err(|_| AuthError::Malformed)?;
    // RFC 7515, section 4.1.11: an extension that is marked critical and not understood makes the token invalid.
    if header.crit.is_some() {
        return Err(AuthError::Malformed);
    }
    let kid = header.kid.as_deref().ok_or(AuthError::UnknownKey)?;
    let (keys, key) = ring.find(kid).ok_or_else(|| ring.missing_key_error(kid))?;
    let algorithm = key.algorithm.jwa();
    if header.alg != algorithm {
        return Err(AuthError::WrongAlgorithm);
    }
    let claims = signed_claims(token, key, algorithm)?;
    let Claims { user, device, scopes, issued_at, not_before, expires_at, role, app } =
        Claims::read(&claims, keys).map_err(AuthError::BadClaims)?;
    let (signed_by, person) = (key.mark, person(&claims).map(Arc::new));
    let holder = app.map_or(Holder::Device, Holder::App);
    let identity = Identity { user, device, scopes, issued_at, expires_at, signed_by, role, person, holder };
    let is_later = |time: Millis| time.0 > now.0.saturating_add(leeway_ms());
    match not_before {
        _ if identity.is_expired(now) => Ok(identity),
        _ if is_later(issued_at) => Err(AuthError::NotYetValid("iat")),
        Some(start) if is_later(start) => Err(AuthError::NotYetValid("nbf")),
        _ => Ok(identity),
    }
}

/// The token in an `Authorization` header's value.
///
/// # Errors
/// [`AuthError::Missing`] when it holds none.
pub fn bearer(value: &str) -> Result<&str, AuthError> {
    match value.split_once(' ') {
        Some((scheme, token)) if scheme.eq_ignore_ascii_case("bearer") => Ok(token.trim_matches(' ')),
        _ => Err(AuthError::Missing),
    }
}

fn signed_claims(token: &str, key: &VerifyingKey, algorithm: Algorithm) -> Result<Map<String, Value>, AuthError> {
    // Times, issuer and audience are checked by the caller, against its own clock and with its own answers.
    let mut validation = Validation::new(algorithm);
    validation.required_spec_claims.clear();
    validation.validate_exp = false;
    validation.validate_aud = false;
    let decode = |key: &DecodingKey| jsonwebtoken::decode::<Map<String, Value>>(token, key, &validation);
    match decode(&key.key) {
        Ok(data) => Ok(data.claims),
        Err(error) => Err(match error.kind() {
            ErrorKind::InvalidSignature if key.undecoded.as_ref().is_some_and(|text| decode(text).is_ok()) => {
                AuthError::SecretNotDecoded
            }
            ErrorKind::InvalidSignature => AuthError::BadSignature,
            _ => AuthError::Malformed,
        }),
    }
}
