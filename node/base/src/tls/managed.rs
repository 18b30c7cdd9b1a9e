//! Certificates that a listener selects by server name.
//!
//! Owns: the certificate obtained by ACME, and the responses to TLS-ALPN-01 challenges (RFC 8737).
//! Must not know: how a certificate is ordered or stored.
//! Invariants: a challenge certificate is presented only to a client that offers the ACME protocol and no other.

use super::listener::{ALPN, server_config};
use rcgen::{CertificateParams, CustomExtension, KeyPair};
use rustls::ServerConfig;
use rustls::crypto::ring::{default_provider, sign::any_supported_type};
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The application protocol of a validation request.
pub(super) const ACME_ALPN: &[u8] = b"acme-tls/1";

/// Why a certificate cannot be served.
#[derive(Debug, thiserror::Error)]
pub enum ManagedError {
    /// The chain or the key is not PEM.
    #[error("the certificate or its key is not valid PEM")]
    Pem(#[from] pem::Error),
    /// The certificate is invalid, or does not match the key.
    #[error("the certificate is unusable: {0}")]
    Tls(#[from] rustls::Error),
    /// A challenge certificate cannot be created.
    #[error("cannot create a challenge certificate: {0}")]
    Challenge(#[from] rcgen::Error),
}

/// TLS settings by server name. Other names get the listener's configured certificate.
#[derive(Default)]
pub struct ManagedCertificates {
    pub(super) certificates: BTreeMap<String, Arc<ServerConfig>>,
    pub(super) challenges: BTreeMap<String, Arc<ServerConfig>>,
}

impl ManagedCertificates {
    /// Adds a certificate chain and its key, both in PEM. Returns its expiry in seconds since the Unix epoch.
    ///
    /// # Errors
    /// [`ManagedError`].
    pub fn add_certificate(&mut self, names: &[String], chain: &[u8], key: &[u8]) -> Result<i64, ManagedError> {
        let chain = CertificateDer::pem_slice_iter(chain).collect::<Result<Vec<_>, _>>()?;
        let expires = super::pem::expiry(&chain).ok_or(pem::Error::NoItemsFound)?;
        let certified = CertifiedKey::from_der(chain, PrivateKeyDer::from_pem_slice(key)?, &default_provider())?;
        let config = server_config(certified, &ALPN)?;
        self.certificates.extend(names.iter().map(|name| (name.clone(), Arc::clone(&config))));
        Ok(expires)
    }

    /// Adds the response to a challenge. `digest` is the SHA-256 hash of the key authorization.
    ///
    /// # Errors
    /// [`ManagedError`].
    pub fn add_challenge(&mut self, name: &str, digest: &[u8; 32]) -> Result<(), ManagedError> {
        let key = KeyPair::generate()?;
        let mut params = CertificateParams::new([name.to_owned()])?;
        params.custom_extensions.push(CustomExtension::new_acme_identifier(digest));
        let chain = vec![params.self_signed(&key)?.der().clone()];
        // `from_der` would reject the certificate, because rustls does not recognize its critical extension.
        let certified =
            CertifiedKey::new(chain, any_supported_type(&PrivateKeyDer::Pkcs8(key.serialize_der().into()))?);
        self.challenges.insert(name.to_owned(), server_config(certified, &[ACME_ALPN])?);
        Ok(())
    }
}
