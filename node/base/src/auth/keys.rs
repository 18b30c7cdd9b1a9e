//! Verification keys of tokens.
//!
//! Owns: how keys are configured, and the set of them that a node runs with.
//! Must not know: where the configuration comes from, or what a token claims.
//! Invariants: a key id names one key, and a key one algorithm; no secret is ever printed.

use super::encryption_keys::EncryptionKeyConfig;
use super::subject::{SUBJECT, SubjectForm, UserRule};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use jsonwebtoken::jwk::{
    AlgorithmParameters, EllipticCurve, EllipticCurveKeyParameters, Jwk, OctetKeyPairParameters, RSAKeyParameters,
};
use jsonwebtoken::{Algorithm, DecodingKey};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;

/// Bytes of an HS256 secret at least: the hash's own size (RFC 7518, section 3.2).
const SECRET_MIN: usize = 32;

/// Bits of an RSA key: fewer can be broken, and more the library does not verify with.
const RSA_BITS_MIN: usize = 2_048;
const RSA_BITS_MAX: usize = 4_096;
/// Bits of its exponent at most, as far as the library goes.
const RSA_EXPONENT_BITS_MAX: usize = 33;
/// Bytes of a coordinate of P-256, and of an Ed25519 key.
const CURVE_BYTES: usize = 32;

/// The algorithms a key may be pinned to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyAlgorithm {
    /// HMAC with SHA-256 and a shared secret.
    HS256,
    /// RSA PKCS#1 v1.5 with SHA-256.
    RS256,
    /// ECDSA over P-256 with SHA-256.
    ES256,
    /// Ed25519.
    EdDSA,
}

impl KeyAlgorithm {
    pub(super) fn jwa(self) -> Algorithm {
        match self {
            Self::HS256 => Algorithm::HS256,
            Self::RS256 => Algorithm::RS256,
            Self::ES256 => Algorithm::ES256,
            Self::EdDSA => Algorithm::EdDSA,
        }
    }
}

/// A secret in a text form; never shown.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SecretText(pub String);

impl fmt::Debug for SecretText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(secret)")
    }
}

impl SecretText {
    /// The bytes behind it: base64, standard with padding or URL-safe without.
    #[must_use]
    pub fn bytes(&self) -> Option<Vec<u8>> {
        let text = self.0.trim();
        STANDARD.decode(text).or_else(|_| URL_SAFE_NO_PAD.decode(text)).ok()
    }
}

/// One key: `secret` for HS256, `jwk` (RFC 7517) for the others.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyConfig {
    /// The `kid` of the tokens it verifies.
    pub kid: String,
    /// The only algorithm it verifies.
    pub algorithm: KeyAlgorithm,
    /// The shared secret, at least 32 bytes in base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<SecretText>,
    /// The file that holds the shared secret in `secret`'s stead, beside the file of the keys if it says no more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_file: Option<PathBuf>,
    /// The public key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub jwk: Option<Jwk>,
}

/// Whose tokens are believed, as the file says that `auth.keys` of a node's configuration names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BelievedKeys {
    /// Every token's `iss`.
    pub issuer: String,
    /// Among every token's `aud`.
    pub audience: String,
    /// The claim that says who the user is, in place of `sub`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_claim: Option<String>,
    /// How that claim becomes a user id.
    #[serde(default, skip_serializing_if = "SubjectForm::is_plain")]
    pub subject: SubjectForm,
    /// The keys in force.
    pub keys: Vec<KeyConfig>,
    /// The keys that encrypt stored secrets. They are unrelated to tokens.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub encryption_keys: Vec<EncryptionKeyConfig>,
}

impl BelievedKeys {
    /// Tokens of this issuer for this audience, whose `sub` is a user id.
    #[must_use]
    pub fn new(issuer: impl Into<String>, audience: impl Into<String>, keys: Vec<KeyConfig>) -> Self {
        let (issuer, audience) = (issuer.into(), audience.into());
        Self { issuer, audience, user_claim: None, subject: SubjectForm::Plain, keys, encryption_keys: Vec::new() }
    }

    /// Who a token's user is.
    #[must_use]
    pub fn users(&self) -> UserRule {
        UserRule { claim: self.user_claim.clone().unwrap_or_else(|| SUBJECT.into()), form: self.subject }
    }
}

/// Why keys cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// Nobody could ever be let in.
    #[error("auth: no key is configured")]
    None,
    /// Empty issuer or audience would match tokens made for anyone.
    #[error("auth: issuer and audience must not be empty")]
    EmptyParty,
    /// No token has a claim without a name.
    #[error("auth: user_claim must not be empty")]
    EmptyClaim,
    /// Two keys have one id.
    #[error("auth: the key id {0:?} is duplicated or empty")]
    Kid(String),
    /// The key's material is not what its algorithm takes.
    #[error("auth: key {kid:?}: {what}")]
    Material {
        /// Which key.
        kid: String,
        /// What is wrong with it.
        what: Cow<'static, str>,
    },
}

/// Tells a key, with whose tokens it is for, from every other one, and is the same whenever that is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyMark(pub u64);

impl KeyMark {
    /// Of API keys, which nobody signs.
    pub const API_KEY: Self = Self(u64::MAX);

    fn of(config: &BelievedKeys, entry: &KeyConfig) -> Result<Self, &'static str> {
        let entry = serde_json::to_string(entry).map_err(|_| "the key cannot be serialized")?;
        let mut hasher = DefaultHasher::new();
        (&config.issuer, &config.audience, &config.user_claim, config.subject, entry).hash(&mut hasher);
        Ok(Self(hasher.finish()))
    }
}

pub(super) struct VerifyingKey {
    pub(super) mark: KeyMark,
    pub(super) algorithm: KeyAlgorithm,
    pub(super) key: DecodingKey,
    /// What signs for who takes the secret's base64 for the secret: believed by nobody, but told apart from other mistakes.
    pub(super) undecoded: Option<DecodingKey>,
}

/// The keys in force, by key id, and the issuer and audience they stand for.
pub struct KeySet {
    pub(super) issuer: String,
    pub(super) audience: String,
    pub(super) users: UserRule,
    /// Whether the tokens' `role` counts.
    pub(super) gives_roles: bool,
    /// Whether a token without a tenant is rejected.
    pub(super) requires_tenant: bool,
    keys: HashMap<String, VerifyingKey>,
}

impl fmt::Debug for KeySet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kids: Vec<_> = self.keys.keys().collect();
        f.debug_struct("KeySet").field("issuer", &self.issuer).field("kids", &kids).finish_non_exhaustive()
    }
}

impl KeySet {
    /// Checks and takes a configuration.
    ///
    /// # Errors
    /// [`KeyError`] naming the first thing that cannot be used.
    pub fn load(config: &BelievedKeys) -> Result<Self, KeyError> {
        if config.issuer.is_empty() || config.audience.is_empty() {
            return Err(KeyError::EmptyParty);
        }
        if config.user_claim.as_ref().is_some_and(String::is_empty) {
            return Err(KeyError::EmptyClaim);
        }
        if config.keys.is_empty() {
            return Err(KeyError::None);
        }
        let mut keys = HashMap::with_capacity(config.keys.len());
        for entry in &config.keys {
            let material = |what: Cow<'static, str>| KeyError::Material { kid: entry.kid.clone(), what };
            let mark = KeyMark::of(config, entry).map_err(|what| material(what.into()))?;
            let key = material_of(entry).map_err(material)?;
            let undecoded = entry.secret.as_ref().map(|secret| DecodingKey::from_secret(secret.0.trim().as_bytes()));
            let key = VerifyingKey { mark, algorithm: entry.algorithm, key, undecoded };
            if entry.kid.is_empty() || keys.insert(entry.kid.clone(), key).is_some() {
                return Err(KeyError::Kid(entry.kid.clone()));
            }
        }
        let (issuer, audience) = (config.issuer.clone(), config.audience.clone());
        Ok(Self { issuer, audience, users: config.users(), gives_roles: false, requires_tenant: false, keys })
    }

    /// The same, of tokens whose `role` counts.
    #[must_use]
    pub fn giving_roles(self) -> Self {
        Self { gives_roles: true, ..self }
    }

    /// The same keys, whose tokens must name a tenant if `requires_tenant` is set.
    #[must_use]
    pub fn requiring_tenant(self, requires_tenant: bool) -> Self {
        Self { requires_tenant, ..self }
    }

    pub(super) fn find(&self, kid: &str) -> Option<&VerifyingKey> {
        self.keys.get(kid)
    }

    pub(super) fn has(&self, mark: KeyMark) -> bool {
        self.keys.values().any(|key| key.mark == mark)
    }
}

fn material_of(entry: &KeyConfig) -> Result<DecodingKey, Cow<'static, str>> {
    match (entry.algorithm, &entry.secret, &entry.jwk) {
        (KeyAlgorithm::HS256, Some(secret), None) => {
            let bytes = secret.bytes().ok_or("the secret is not base64; tokens are signed with its decoded bytes")?;
            if bytes.len() < SECRET_MIN {
                let bytes = bytes.len();
                return Err(format!(
                    "the secret is {bytes} bytes after base64 decoding, but at least {SECRET_MIN} are required"
                )
                .into());
            }
            Ok(DecodingKey::from_secret(&bytes))
        }
        (KeyAlgorithm::HS256, ..) => Err("HS256 requires a secret and no jwk".into()),
        (algorithm, None, Some(jwk)) => {
            let fits = match (algorithm, &jwk.algorithm) {
                (KeyAlgorithm::RS256, AlgorithmParameters::RSA(_)) => true,
                (KeyAlgorithm::ES256, AlgorithmParameters::EllipticCurve(key)) => key.curve == EllipticCurve::P256,
                (KeyAlgorithm::EdDSA, AlgorithmParameters::OctetKeyPair(key)) => key.curve == EllipticCurve::Ed25519,
                _ => false,
            };
            if !fits {
                return Err("the jwk is not a public key for its algorithm".into());
            }
            check_size(&jwk.algorithm)?;
            DecodingKey::from_jwk(jwk).map_err(|_| "the jwk cannot be read".into())
        }
        _ => Err("RS256, ES256 and EdDSA require a jwk and no secret".into()),
    }
}

/// Refuses keys that are weak, or that the library would only refuse once a token comes.
fn check_size(key: &AlgorithmParameters) -> Result<(), Cow<'static, str>> {
    let bytes = |text: &str| URL_SAFE_NO_PAD.decode(text).map_err(|_| "the jwk is not base64url without padding");
    let coordinates = match key {
        AlgorithmParameters::RSA(RSAKeyParameters { n, e, .. }) => return check_rsa(&bytes(n)?, &bytes(e)?),
        AlgorithmParameters::EllipticCurve(EllipticCurveKeyParameters { x, y, .. }) => vec![bytes(x)?, bytes(y)?],
        AlgorithmParameters::OctetKeyPair(OctetKeyPairParameters { x, .. }) => vec![bytes(x)?],
        _ => Vec::new(),
    };
    if coordinates.iter().any(|coordinate| coordinate.len() != CURVE_BYTES) {
        return Err(format!("x, and y if present, must be {CURVE_BYTES} bytes in a jwk").into());
    }
    Ok(())
}

fn check_rsa(modulus: &[u8], exponent: &[u8]) -> Result<(), Cow<'static, str>> {
    let bits_of_modulus = bits(modulus);
    if !(RSA_BITS_MIN..=RSA_BITS_MAX).contains(&bits_of_modulus) {
        let has =
            format!("an RSA key must have {RSA_BITS_MIN} to {RSA_BITS_MAX} bits, but this one has {bits_of_modulus}");
        return Err(has.into());
    }
    let is_odd = exponent.last().is_some_and(|last| last % 2 == 1);
    if !is_odd || !(2..=RSA_EXPONENT_BITS_MAX).contains(&bits(exponent)) {
        return Err("the RSA exponent e is invalid; it is almost always AQAB".into());
    }
    Ok(())
}

/// Bits of a number, big-endian, without leading zeros.
fn bits(number: &[u8]) -> usize {
    let leading: usize = number.iter().take_while(|byte| **byte == 0).count();
    let first = number.get(leading).map_or(0, |byte| byte.leading_zeros() as usize);
    (number.len() - leading) * 8 - first
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hs256(kid: &str, secret: &[u8]) -> KeyConfig {
        let secret = Some(SecretText(STANDARD.encode(secret)));
        KeyConfig { kid: kid.into(), algorithm: KeyAlgorithm::HS256, secret, secret_file: None, jwk: None }
    }

    fn config(keys: Vec<KeyConfig>) -> BelievedKeys {
        BelievedKeys::new("messenger", "messenger", keys)
    }

    fn refused(keys: Vec<KeyConfig>) -> KeyError {
        KeySet::load(&config(keys)).unwrap_err()
    }

    #[test]
    fn keys_are_read_from_a_file() {
        let text = r#"
            issuer = "https://id.example"
            audience = "messenger"
            [[keys]]
            kid = "dev"
            algorithm = "HS256"
            secret = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
            [[keys]]
            kid = "prod"
            algorithm = "EdDSA"
            jwk = { kty = "OKP", crv = "Ed25519", x = "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo" }
        "#;
        let keys = KeySet::load(&toml::from_str::<BelievedKeys>(text).unwrap()).unwrap();
        assert!(keys.find("dev").is_some() && keys.find("prod").is_some() && keys.find("").is_none());
        assert!(!format!("{keys:?}{:?}", toml::from_str::<BelievedKeys>(text)).contains("AAECAwQFBgcI"));
    }

    #[test]
    fn unusable_keys_are_named() {
        assert_eq!(refused(vec![]), KeyError::None);
        assert_eq!(refused(vec![hs256("a", &[1; 32]), hs256("a", &[2; 32])]), KeyError::Kid("a".into()));
        assert_eq!(refused(vec![hs256("", &[1; 32])]), KeyError::Kid(String::new()));
        assert!(refused(vec![hs256("a", &[1; 31])]).to_string().contains("31 bytes"));
        let with = |algorithm, secret: Option<&str>| KeyConfig {
            kid: "a".into(),
            algorithm,
            secret: secret.map(|text| SecretText(text.into())),
            secret_file: None,
            jwk: None,
        };
        assert!(refused(vec![with(KeyAlgorithm::HS256, Some("***"))]).to_string().contains("base64"));
        assert!(refused(vec![with(KeyAlgorithm::EdDSA, Some("AAAA"))]).to_string().contains("jwk"));
        let rsa: Jwk = serde_json::from_str(r#"{"kty":"RSA","n":"AQAB","e":"AQAB"}"#).unwrap();
        let crossed = KeyConfig { jwk: Some(rsa), ..with(KeyAlgorithm::ES256, None) };
        assert!(refused(vec![crossed]).to_string().contains("its algorithm"));
        let anyone = BelievedKeys { issuer: String::new(), ..config(vec![hs256("a", &[1; 32])]) };
        assert_eq!(KeySet::load(&anyone).unwrap_err(), KeyError::EmptyParty);
        let nameless = BelievedKeys { user_claim: Some(String::new()), ..config(vec![hs256("a", &[1; 32])]) };
        assert_eq!(KeySet::load(&nameless).unwrap_err(), KeyError::EmptyClaim);
    }

    #[test]
    fn keys_of_a_wrong_size_are_refused_by_name_when_they_are_read() {
        let load = |algorithm, jwk: serde_json::Value| {
            let jwk = Some(serde_json::from_value(jwk).unwrap());
            KeySet::load(&config(vec![KeyConfig {
                kid: "login-7".into(),
                algorithm,
                secret: None,
                secret_file: None,
                jwk,
            }]))
        };
        let rsa = |first: u8, bytes: usize, e: &str| {
            let n: Vec<u8> = [first].into_iter().chain(vec![0xff; bytes - 1]).collect();
            load(KeyAlgorithm::RS256, serde_json::json!({ "kty": "RSA", "n": URL_SAFE_NO_PAD.encode(n), "e": e }))
        };
        assert!(rsa(0x80, 256, "AQAB").is_ok() && rsa(0xff, 512, "AQAB").is_ok() && rsa(0, 257, "Aw").is_ok());
        for (key, why) in [
            (rsa(0x80, 128, "AQAB"), "has 1024"),
            (rsa(0x7f, 256, "AQAB"), "has 2047"),
            (rsa(1, 513, "AQAB"), "has 4097"),
            (rsa(0x80, 1024, "AQAB"), "has 8192"),
            (rsa(0x80, 256, "AQ"), "exponent"),
            (rsa(0x80, 256, "Ag"), "exponent"),
            (load(KeyAlgorithm::EdDSA, serde_json::json!({ "kty": "OKP", "crv": "Ed25519", "x": "AAAA" })), "32 bytes"),
            (
                load(KeyAlgorithm::ES256, serde_json::json!({ "kty": "EC", "crv": "P-256", "x": "AAAA", "y": "AAAA" })),
                "32 bytes",
            ),
        ] {
            let error = key.unwrap_err().to_string();
            assert!(error.contains("login-7") && error.contains(why), "{error}");
        }
    }
}
