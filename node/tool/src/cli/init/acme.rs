//! The ACME options of `messenger init` and `messenger setup`.
//!
//! Owns: the options, the form of a public name, consent to the CA's terms, and the text of `[tls.acme]`.
//! Must not know: the ACME protocol; it contacts no host.

use super::template::line;
use crate::cli::CliError;
use clap::Args;
use messenger_base::config::{AcmeConfig, is_rp_id};
use messenger_base::files;
use messenger_client::Trust;
use std::io::IsTerminal;
use std::net::IpAddr;
use std::path::PathBuf;

pub(crate) const HTTPS_PORT: u16 = 443;
const HTTP_PORT: u16 = 80;
/// The copy of `--acme-ca` in a node's directory.
pub(crate) const ACME_CA: &str = "tls/acme-ca.pem";

/// How certificates are obtained.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(crate) struct AcmeOptions {
    /// Directory URL of the ACME certificate authority (CA) [default: Let's Encrypt]
    #[arg(long, value_name = "URL", value_parser = directory)]
    acme_directory: Option<String>,
    /// Additional root certificates (PEM) to trust when connecting to --acme-directory
    #[arg(long, value_name = "FILE")]
    acme_ca: Option<PathBuf>,
    /// Contact address for the account at the CA
    #[arg(long, value_name = "ADDRESS", value_parser = email)]
    email: Option<String>,
    /// Accept the CA's terms of service without a prompt
    #[arg(long)]
    agree_tos: bool,
    /// Port that redirects HTTP to HTTPS, or 0 for none [default: 80 if the client port is 443]
    #[arg(long, value_name = "PORT")]
    redirect_port: Option<u16>,
}

/// The contents of `[tls.acme]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AcmeSettings {
    pub(crate) names: Vec<String>,
    pub(crate) directory: String,
    pub(crate) email: Option<String>,
    /// The contents of [`ACME_CA`].
    pub(crate) roots: Option<String>,
    pub(crate) redirect_port: Option<u16>,
}

impl AcmeSettings {
    /// The defaults for a node with this client port.
    pub(crate) fn new(names: Vec<String>, port: u16) -> Self {
        let redirect_port = (port == HTTPS_PORT).then_some(HTTP_PORT);
        Self { names, directory: AcmeConfig::LETS_ENCRYPT.to_owned(), email: None, roots: None, redirect_port }
    }

    /// The settings of an existing node.
    pub(crate) fn read(config: &AcmeConfig) -> Result<Self, CliError> {
        let roots = config.ca.as_deref().map(files::text).transpose();
        Ok(Self {
            names: config.names.clone(),
            directory: config.directory.clone(),
            email: config.email.clone(),
            roots: roots.map_err(|error| CliError::Config(error.to_string()))?,
            redirect_port: config.redirect_port,
        })
    }

    pub(crate) fn section(&self) -> String {
        let lines = [
            line("names", Some(&self.names)),
            line("directory", Some(&self.directory)),
            line("email", self.email.as_ref()),
            line("ca", self.roots.as_ref().map(|_| ACME_CA)),
            line("redirect_port", self.redirect_port),
        ];
        format!("\n[tls.acme]\n{}", lines.concat())
    }

    /// The address of the web client.
    pub(crate) fn url(&self, port: u16) -> String {
        let name = self.names.first().map_or("", String::as_str);
        // Let's Encrypt validates on port 443, so another port must be forwarded from there.
        if port == HTTPS_PORT || self.directory == AcmeConfig::LETS_ENCRYPT {
            format!("https://{name}")
        } else {
            format!("https://{name}:{port}")
        }
    }
}

impl AcmeOptions {
    /// Overrides `base` with the options that were specified.
    pub(crate) fn apply(&self, base: AcmeSettings) -> Result<AcmeSettings, CliError> {
        let roots = self.acme_ca.as_deref().map(files::text).transpose();
        let roots = roots.map_err(|error| CliError::Usage(format!("--acme-ca: {error}")))?;
        if let Some(pem) = &roots {
            Trust::only(pem.as_bytes()).map_err(|error| CliError::Usage(format!("--acme-ca: {error}")))?;
        }
        Ok(AcmeSettings {
            names: base.names,
            directory: self.acme_directory.clone().unwrap_or(base.directory),
            email: self.email.clone().or(base.email),
            roots: roots.or(base.roots),
            redirect_port: self.redirect_port.or(base.redirect_port).filter(|port| *port != 0),
        })
    }

    /// Requires consent to the CA's terms, from the flag or at a prompt.
    pub(crate) fn agree(&self, directory: &str) -> Result<(), CliError> {
        if self.agree_tos {
            return Ok(());
        }
        let terms = if directory == AcmeConfig::LETS_ENCRYPT {
            "the Let's Encrypt Subscriber Agreement (https://letsencrypt.org/repository/)".to_owned()
        } else {
            format!("the terms of service of the CA at {directory}")
        };
        if std::io::stdin().is_terminal() {
            eprint!("Do you accept {terms}? [y/N] ");
            let mut reply = String::new();
            std::io::stdin().read_line(&mut reply)?;
            if ["y", "yes"].contains(&reply.trim().to_lowercase().as_str()) {
                return Ok(());
            }
        }
        Err(CliError::Usage(format!("nothing was changed: to obtain a certificate, accept {terms} with --agree-tos")))
    }
}

/// Converts a name or a URL to the lower-case ASCII name that a certificate contains.
pub(crate) fn public_name(text: &str) -> Result<String, &'static str> {
    let text = text.trim().to_ascii_lowercase();
    let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://")).unwrap_or(&text);
    let rest = rest.trim_end_matches('/');
    let host = rest.strip_suffix(":443").unwrap_or(rest);
    if host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok() {
        return Err("an automatic certificate requires a DNS name, not an IP address");
    }
    if host.contains(['/', ':']) {
        return Err("expected a DNS name without a port or a path, such as chat.example.org");
    }
    let ascii = idna::domain_to_ascii(host).unwrap_or_default();
    let name = ascii.strip_suffix('.').unwrap_or(&ascii);
    let has_stray_hyphen = name.split('.').any(|label| label.starts_with('-') || label.ends_with('-'));
    if !is_rp_id(name) || !name.contains('.') || has_stray_hyphen {
        return Err("expected a fully qualified DNS name without a wildcard, such as chat.example.org");
    }
    Ok(name.to_owned())
}

fn directory(text: &str) -> Result<String, &'static str> {
    let is_https = text.trim().parse::<http::Uri>().is_ok_and(|url| url.scheme_str() == Some("https"));
    if is_https { Ok(text.trim().to_owned()) } else { Err("expected a URL that starts with https://") }
}

fn email(text: &str) -> Result<String, &'static str> {
    let text = text.trim();
    let has_parts = text.split_once('@').is_some_and(|(user, domain)| !user.is_empty() && public_name(domain).is_ok());
    if has_parts && !text.contains([' ', ',', '<', ':']) {
        Ok(text.to_owned())
    } else {
        Err("expected one email address, such as ops@example.org")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_normalized_or_rejected() {
        for text in
            ["chat.example.org", " Chat.Example.ORG. ", "HTTPS://chat.example.org:443/", "http://chat.example.org"]
        {
            assert_eq!(public_name(text).as_deref(), Ok("chat.example.org"), "{text}");
        }
        assert_eq!(public_name("B\u{dc}cher.example").as_deref(), Ok("xn--bcher-kva.example"));
        for text in
            ["", "chat", "10.0.0.1", "[::1]", "*.a.org", "a.org:8443", "a.org/chat", "a..org", "-a.org", "a@b.org"]
        {
            assert!(public_name(text).is_err(), "{text}");
        }
    }

    #[test]
    fn omitted_options_keep_their_values() {
        let base =
            AcmeSettings { directory: "https://ca.test".into(), ..AcmeSettings::new(vec!["a.test".into()], 443) };
        assert_eq!((base.redirect_port, base.url(443).as_str()), (Some(80), "https://a.test"));
        let options = AcmeOptions { redirect_port: Some(0), ..AcmeOptions::default() };
        assert_eq!(options.apply(base.clone()).unwrap(), AcmeSettings { redirect_port: None, ..base });
    }
}
