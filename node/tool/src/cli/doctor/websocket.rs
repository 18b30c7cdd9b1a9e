//! Check of WebSocket connections through the public URL.
//!
//! Owns: sending a browser's handshake, and diagnosing the response.
//! Must not know: the realtime protocol.
//! Invariants: the handshake carries no credential.

use super::node::LocalNode;
use super::public_url::{PublicUrl, public_urls};
use super::report::Finding;
use futures_util::future::join_all;
use http::{HeaderValue, Method, header};
use messenger_client::Call;

/// The example key of RFC 6455, and the response that it requires.
const KEY: &str = "dGhlIHNhbXBsZSBub25jZQ==";
const ACCEPT: &str = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=";

pub(super) async fn check(node: &LocalNode) -> Vec<Finding> {
    let (urls, findings) = public_urls(node);
    join_all(urls.iter().map(|url| handshake(node, url))).await.into_iter().chain(findings).collect()
}

async fn handshake(node: &LocalNode, url: &PublicUrl) -> Finding {
    let call = Call::new(Method::GET, format!("{}/v1/realtime", url.prefix))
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
