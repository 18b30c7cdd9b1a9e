//! Configuration of authentication.
//!
//! Owns: the shape of `[auth]`: where keys and operators are named.
//! Must not know: what is in those files.

use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// Who may come in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AuthConfig {
    /// A JSON file that names the issuer, the audience and the keys of tokens.
    pub keys: PathBuf,
    /// A JSON file that names operators and the hashes of their credentials. Without one, the listener for operators answers
    /// only the machine itself, but for `/livez` and `/readyz`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operators: Option<PathBuf>,
    /// Origins that browsers may come from, exactly; none by default.
    #[serde(default)]
    pub allowed_origins: Vec<String>,
    /// Whether a token that is signed with one of `keys`, and a request of a backend key, must name a tenant.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub require_tenant: bool,
}
