//! Check of WebSocket connections through the public URL.
//!
//! Owns: choosing the URLs, sending a browser's handshake, and diagnosing the response.
//! Must not know: the realtime protocol.
//! Invariants: the handshake carries no credential.

use super::node::{LocalNode, url_of};
use super::report::Finding;
use crate::cli::CliError;
use futures_util::future::join_all;
use http::{HeaderValue, Method, Uri, header};
use messenger_client::{Call, ServerUrl};
use std::str::FromStr;

/// The example key of RFC 6455, and the response that it requires.
const KEY: &str = "dGhlIHNhbXBsZSBub25jZQ==";
const ACCEPT: &str = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=";

/// A URL that users open, which can have a path prefix.
#[derive(Debug, Clone)]
pub(super) struct PublicUrl {
    text: String,
    server: ServerUrl,
    host: HeaderValue,
    origin: HeaderValue,
    path: String,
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
            path: format!("{}/v1/realtime", uri.path().trim_end_matches('/')),
        })
    }
}

pub(super) async fn check(node: &LocalNode) -> Vec<Finding> {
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
    join_all(urls.iter().map(|url| handshake(node, url))).await.into_iter().chain(findings).collect()
}

async fn handshake(node: &LocalNode, url: &PublicUrl) -> Finding {
    let call = Call::new(Method::GET, url.path.as_str())
        .header(header::HOST, url.host.clone())
        .header(header::ORIGIN, url.origin.clone())
        .header(header::CONNECTION, HeaderValue::from_static("Upgrade"))
        .header(header::UPGRADE, HeaderValue::from_static("websocket"))
        .header(header::SEC_WEBSOCKET_VERSION, HeaderValue::from_static("13"))
        .header(header::SEC_WEBSOCKET_KEY, HeaderValue::from_static(KEY));
    match node.send(&url.server, &call).await {
        Ok((response, is_private)) => {
            let has = |name: &str, token: &str| {
                response.header(name).is_some_and(|value| value.to_ascii_lowercase().contains(token))
            };
            let is_complete = has("upgrade", "websocket")
                && has("connection", "upgrade")
                && response.header("sec-websocket-accept") == Some(ACCEPT);
            let suffix = if is_private { " (certificate from a private CA)" } else { "" };
            verdict(&format!("{}{suffix}", url.text), response.status, is_complete)
        }
        Err(error) => {
            let fix = if error.to_string().starts_with("TLS") {
                "Serve a valid certificate for this name, with its full chain. For a private CA, pass --ca."
            } else {
                "Start the node and its proxy, point the DNS name at them, and open the port. If users open another \
                 URL, pass it with --url."
            };
            Finding::failed(format!("cannot connect to {}: {error}", url.text), fix)
        }
    }
}

fn verdict(url: &str, status: u16, has_upgrade_headers: bool) -> Finding {
    let detail = format!("{url} did not complete the WebSocket handshake (HTTP {status})");
    let fix = match status {
        101 if has_upgrade_headers => return Finding::ok(format!("{url} accepts WebSocket connections")),
        101 => "Make the proxy forward the Upgrade, Connection and Sec-WebSocket-Accept response headers.",
        400 | 426 => {
            "Make the proxy forward the Upgrade and Connection headers. In nginx: `proxy_http_version 1.1; \
             proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection \"upgrade\";`."
        }
        401 | 403 => {
            "Make the proxy preserve the Host header (in nginx: `proxy_set_header Host $http_host;`), or add the origin \
             to auth.allowed_origins. Exempt /v1/realtime from the proxy's access rules."
        }
        300..=399 => "WebSocket clients do not follow redirects. Remove the redirect, or pass its target with --url.",
        429 => return Finding::skipped(detail, "The request was rate limited. Run the command again later."),
        500..=599 => "Make sure that the node is ready, and that the proxy uses its client address and scheme.",
        _ => "Route /v1/realtime to the node's client address. If the proxy uses a path prefix, include it in --url.",
    };
    Finding::failed(detail, fix)
}

#[cfg(test)]
mod tests {
    use super::super::report::Status;
    use super::*;

    #[test]
    fn a_url_produces_the_headers_of_a_browser() {
        let url: PublicUrl = "https://Example.org:443/chat/".parse().unwrap();
        assert_eq!(url.host, "example.org");
        assert_eq!(url.origin, "https://example.org");
        assert_eq!(url.path, "/chat/v1/realtime");
        assert_eq!("http://[::1]:8080".parse::<PublicUrl>().unwrap().host, "[::1]:8080");
        for text in ["", "example.org", "ftp://example.org", "https://ann@example.org"] {
            assert!(text.parse::<PublicUrl>().is_err(), "{text}");
        }
    }

    #[test]
    fn each_proxy_fault_has_a_specific_fix() {
        assert_eq!(verdict("url", 101, true).status, Status::Ok);
        assert_eq!(verdict("url", 429, false).status, Status::Skipped);
        for (status, fix) in
            [(101, "response headers"), (426, "$http_upgrade"), (403, "Host"), (301, "redirect"), (200, "Route")]
        {
            let finding = verdict("url", status, false);
            assert!(finding.status == Status::Failed && finding.fix.unwrap().contains(fix), "{status}");
        }
    }
}
