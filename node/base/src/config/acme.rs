//! Configuration of automatic certificates.
//!
//! Owns: the keys of `[tls.acme]` and their valid values.
//! Must not know: the ACME protocol.

use super::ConfigError;
use super::check::within;
use rustls::pki_types::DnsName;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

const NAMES_MAX: usize = 25;

/// A certificate for clients that the cluster obtains and renews by ACME (RFC 8555).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AcmeConfig {
    /// The DNS names in the certificate.
    pub names: Vec<String>,
    /// The contact address of the account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// The directory URL of the certificate authority.
    #[serde(default = "lets_encrypt")]
    pub directory: String,
    /// Additional root certificates for connections to `directory`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// A port on which plain HTTP requests are redirected to HTTPS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redirect_port: Option<u16>,
}

fn lets_encrypt() -> String {
    AcmeConfig::LETS_ENCRYPT.to_owned()
}

/// Whether a name is spelled as a client sends it in a TLS handshake.
fn is_server_name(name: &str) -> bool {
    DnsName::try_from(name).is_ok() && !name.ends_with('.') && !name.contains(|it: char| it.is_ascii_uppercase())
}

impl AcmeConfig {
    /// The default directory.
    pub const LETS_ENCRYPT: &'static str = "https://acme-v02.api.letsencrypt.org/directory";

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        if !(1..=NAMES_MAX).contains(&self.names.len()) {
            return Err(ConfigError::invalid("tls.acme.names", format!("must contain 1 to {NAMES_MAX} names")));
        }
        if let Some(name) = self.names.iter().find(|name| !is_server_name(name)) {
            let problem = format!(
                "{name:?} is not a lowercase ASCII DNS name such as chat.example.org; wildcards and IP addresses are not \
                 supported"
            );
            return Err(ConfigError::invalid("tls.acme.names", problem));
        }
        if !self.directory.parse::<http::Uri>().is_ok_and(|url| url.scheme_str() == Some("https")) {
            return Err(ConfigError::invalid("tls.acme.directory", "must be an https:// URL"));
        }
        if self.email.as_ref().is_some_and(|email| !email.contains('@') || email.contains([' ', ',', ':', '<'])) {
            return Err(ConfigError::invalid("tls.acme.email", "must be one address, such as ops@example.org"));
        }
        self.redirect_port.map_or(Ok(()), |port| within("tls.acme.redirect_port", port.into(), 1..=65_535))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_value_is_reported_with_its_key() {
        let check = |text: &str| toml::from_str::<AcmeConfig>(text).unwrap().check().map_err(|error| error.to_string());
        assert_eq!(check("names = ['chat.example.org', 'xn--bcher-kva.example']\nemail = 'a@b.example'"), Ok(()));
        for name in ["", "*.example.org", "10.0.0.1", "Chat.example", "a.example.", "https://a.example", "ü.example"] {
            assert!(check(&format!("names = ['{name}']")).unwrap_err().contains("tls.acme.names"), "{name}");
        }
        for (key, value) in [("directory", "'http://ca.example'"), ("email", "'ops'"), ("redirect_port", "0")] {
            assert!(check(&format!("names = ['a.example']\n{key} = {value}")).unwrap_err().contains(key));
        }
    }
}
