//! PEM files of certificates and keys.
//!
//! Owns: reading them, and until when a certificate is good.
//! Must not know: what they are used for.
//! Invariants: an error names the file, and nothing that is in it.

use crate::config::{CertifiedFiles, Config, PeerTlsFiles};
use crate::files::{self, FileError};
use messenger_raft::transport::{Credentials, TlsError};
use rustls::client::verify_server_name;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use std::path::{Path, PathBuf};

/// Why certificates can't be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsFileError {
    /// A file can't be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// It holds something else.
    #[error("{}: {problem}", path.display())]
    Malformed {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        problem: &'static str,
    },
    /// The certificate can't be used, or does not belong to the key.
    #[error("{}: {reason}", path.display())]
    Unusable {
        /// The certificate.
        path: PathBuf,
        /// Why.
        reason: String,
    },
}

impl TlsFileError {
    fn malformed(path: &Path, problem: &'static str) -> Self {
        Self::Malformed { path: path.to_owned(), problem }
    }

    /// Credentials that the wire between nodes refuses.
    #[must_use]
    pub fn refused(files: &PeerTlsFiles, error: &TlsError) -> Self {
        let path =
            if matches!(error, TlsError::NoAuthority | TlsError::Authority(_)) { &files.ca } else { &files.cert };
        Self::Unusable { path: path.clone(), reason: error.to_string() }
    }
}

pub(super) fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsFileError> {
    let text = files::bytes(path)?;
    let found: Result<Vec<_>, pem::Error> = CertificateDer::pem_slice_iter(&text).collect();
    let found = found.map_err(|_| TlsFileError::malformed(path, "is not PEM"))?;
    if found.is_empty() {
        return Err(TlsFileError::malformed(path, "contains no PEM certificate"));
    }
    Ok(found)
}

pub(super) fn private_key(path: &Path) -> Result<PrivateKeyDer<'static>, TlsFileError> {
    PrivateKeyDer::from_pem_slice(&files::bytes(path)?)
        .map_err(|_| TlsFileError::malformed(path, "contains no PEM private key"))
}

pub(super) type Certified = (Vec<CertificateDer<'static>>, PrivateKeyDer<'static>);

pub(super) fn certified(files: &CertifiedFiles) -> Result<Certified, TlsFileError> {
    Ok((certificates(&files.cert)?, private_key(&files.key)?))
}

/// What a node shows to other nodes, and whom it believes.
///
/// # Errors
/// [`TlsFileError`].
pub fn credentials(files: &PeerTlsFiles) -> Result<Credentials, TlsFileError> {
    Ok(Credentials {
        authorities: certificates(&files.ca)?,
        chain: certificates(&files.cert)?,
        key: private_key(&files.key)?,
    })
}

/// Until when the first certificate of a file is good: seconds since the Unix epoch.
///
/// # Errors
/// [`TlsFileError`].
pub fn good_until(path: &Path) -> Result<i64, TlsFileError> {
    expiry(&certificates(path)?).ok_or_else(|| TlsFileError::malformed(path, "contains no valid certificate"))
}

/// Describes the problem if the admin certificate is readable but lacks the host of `admin_addr`, as after a move.
#[must_use]
pub fn admin_name_problem(config: &Config) -> Option<String> {
    let (path, host) = (&config.tls.admin.as_ref()?.cert, config.this_node().ok()?.admin_addr.host());
    let chain = certificates(path).ok()?;
    let parsed = ParsedCertificate::try_from(chain.first()?).ok()?;
    verify_server_name(&parsed, &ServerName::try_from(host.as_str()).ok()?).err()?;
    Some(format!("tls.admin.cert ({}) is not valid for {host}, so backups cannot read from this node", path.display()))
}

pub(super) fn expiry(chain: &[CertificateDer<'_>]) -> Option<i64> {
    let (_, parsed) = x509_parser::parse_x509_certificate(chain.first()?).ok()?;
    Some(parsed.validity().not_after.timestamp())
}
