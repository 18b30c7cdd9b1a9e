//! The URLs through which `messenger doctor` reaches the node as a user would.
//!
//! Owns: choosing and parsing them.
//! Must not know: which requests are sent.

use super::node::{LocalNode, url_of};
use super::report::Finding;
use crate::cli::CliError;
use http::{HeaderValue, Uri};
use messenger_client::ServerUrl;
use std::str::FromStr;

/// A URL that users open, which can have a path prefix.
#[derive(Debug, Clone)]
pub(super) struct PublicUrl {
    pub(super) text: String,
    pub(super) server: ServerUrl,
    pub(super) host: HeaderValue,
    pub(super) origin: HeaderValue,
    pub(super) prefix: String,
}

impl FromStr for PublicUrl {
    type Err = CliError;

    fn from_str(text: &str) -> Result<Self, CliError> {
        let invalid = || CliError::Usage(format!("{text:?} is not a URL such as https://chat.example.org"));
        let uri: Uri = text.parse().map_err(|_| invalid())?;
        let (scheme, authority) = uri.scheme_str().zip(uri.authority()).ok_or_else(invalid)?;
        // Browsers omit the default port, and the node compares Origin with Host.
        let default_port = if scheme == "https" { ":443" } else { ":80" };
        let host = authority.as_str().trim_end_matches(default_port).to_ascii_lowercase();
        let origin = format!("{scheme}://{host}");
        Ok(Self {
            text: text.to_owned(),
            server: origin.parse::<ServerUrl>()?,
            host: HeaderValue::from_str(&host).map_err(|_| invalid())?,
            origin: HeaderValue::from_str(&origin).map_err(|_| invalid())?,
            prefix: uri.path().trim_end_matches('/').to_owned(),
        })
    }
}

/// The URLs to check, and a finding for each that is unknown or invalid.
pub(super) fn public_urls(node: &LocalNode) -> (Vec<PublicUrl>, Vec<Finding>) {
    const PASS_URL: &str = "Pass the URL that users open with --url.";
    let (config, mut urls, mut findings) = (&node.config, node.args.url.clone(), Vec::new());
    if urls.is_empty() {
        let mut derived = config.web.servers.clone();
        if derived.is_empty() {
            derived.extend(config.tls.acme.iter().flat_map(|acme| &acme.names).map(|name| format!("https://{name}")));
        }
        if derived.is_empty() {
            derived.push(url_of(&node.addresses.client_addr, config.tls.client.is_some()));
            findings.push(Finding::skipped("the public URL is unknown, so no proxy was tested", PASS_URL));
        }
        for text in derived {
            match text.parse::<PublicUrl>() {
                Ok(url) => urls.push(url),
                Err(error) => findings.push(Finding::skipped(error.to_string(), PASS_URL)),
            }
        }
    }
    (urls, findings)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_produces_the_headers_of_a_browser() {
        let url: PublicUrl = "https://Example.org:443/chat/".parse().unwrap();
        assert_eq!(url.host, "example.org");
        assert_eq!(url.origin, "https://example.org");
        assert_eq!(url.prefix, "/chat");
        assert_eq!("http://[::1]:8080".parse::<PublicUrl>().unwrap().host, "[::1]:8080");
        for text in ["", "example.org", "ftp://example.org", "https://ann@example.org"] {
            assert!(text.parse::<PublicUrl>().is_err(), "{text}");
        }
    }
}
