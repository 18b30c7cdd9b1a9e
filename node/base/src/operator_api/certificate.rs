//! JSON of the cluster's automatic certificate.
//!
//! Owns: the response of `GET /admin/certificate`.
//! Must not know: how the certificate is obtained.

use serde::{Deserialize, Serialize};

/// The route that returns a [`CertificateStatus`].
pub const CERTIFICATE_PATH: &str = "/admin/certificate";

/// The stored certificate, and the outcome of the last order. Times are in milliseconds since the Unix epoch.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateStatus {
    /// The names in the certificate; empty until one is issued.
    pub names: Vec<String>,
    /// When the certificate expires.
    pub expires_at_ms: Option<u64>,
    /// When the next one will be ordered.
    pub renews_at_ms: Option<u64>,
    /// Why the last order failed, if it did.
    pub error: Option<String>,
    /// When it failed.
    pub failed_at_ms: Option<u64>,
    /// When the cluster retries an unsuccessful order.
    pub retry_at_ms: Option<u64>,
    /// The end of the delay that the certificate authority requested with `Retry-After`.
    pub rate_limited_until_ms: Option<u64>,
}
