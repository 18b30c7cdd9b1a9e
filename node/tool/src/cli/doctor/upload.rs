//! Check of large uploads through the public URL.
//!
//! Owns: the sizes that are tried, and distinguishing the node's response from a proxy's.
//! Must not know: how files are stored.
//! Invariants: the requests carry no credential, so the node rejects them and stores nothing.

use super::node::LocalNode;
use super::public_url::{PublicUrl, public_urls};
use super::report::Finding;
use futures_util::future::join_all;
use http::{HeaderValue, Method, header};
use messenger_client::Call;
use serde_json::Value;

/// A typical photo.
const PHOTO_MIB: usize = 3;
/// The largest piece in which the SDKs upload a file.
const PIECE_MIB: usize = 8;
const RAISE_LIMIT: &str = "Remove the proxy's limit on request bodies; the node enforces its own. In nginx: \
                           `client_max_body_size 0; proxy_request_buffering off;`.";

/// Why a request did not reach the node.
enum Obstacle {
    Rejected(u16),
    NoResponse(String),
}

pub(super) async fn check(node: &LocalNode) -> Vec<Finding> {
    if node.config.media.is_none() {
        return vec![Finding::unused("the node stores no files")];
    }
    let (urls, findings) = public_urls(node);
    join_all(urls.iter().map(|url| check_url(node, url))).await.into_iter().chain(findings).collect()
}

async fn check_url(node: &LocalNode, url: &PublicUrl) -> Finding {
    // The empty request shows whether a later failure is due to the size.
    for mib in [0, PHOTO_MIB, PIECE_MIB] {
        if let Err(obstacle) = upload(node, url, mib).await {
            return verdict(&url.text, mib, &obstacle);
        }
    }
    Finding::ok(format!("an upload of {PIECE_MIB} MiB to {} reaches the node", url.text))
}

async fn upload(node: &LocalNode, url: &PublicUrl, mib: usize) -> Result<(), Obstacle> {
    let call = Call::new(Method::POST, format!("{}/v1/assets", url.prefix))
        .header(header::HOST, url.host.clone())
        .header(header::CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"))
        .header(header::CONTENT_LENGTH, HeaderValue::from(mib << 20))
        .body(vec![0_u8; mib << 20]);
    let (response, _) = node.send(&url.server, &call).await.map_err(|error| Obstacle::NoResponse(error.to_string()))?;
    let problem: Value = serde_json::from_slice(&response.body).unwrap_or_default();
    let is_from_node = problem["code"].is_string() && problem["trace_id"].is_string();
    if is_from_node { Ok(()) } else { Err(Obstacle::Rejected(response.status)) }
}

fn verdict(url: &str, mib: usize, obstacle: &Obstacle) -> Finding {
    let cause = match obstacle {
        Obstacle::Rejected(status) => format!("a proxy responded with HTTP {status}"),
        Obstacle::NoResponse(error) => error.clone(),
    };
    if mib == 0 {
        let fix = "Fix the `websocket` check first. The proxy must forward /v1/assets, and pass on the node's errors.";
        return Finding::skipped(format!("cannot test uploads to {url}: {cause}"), fix);
    }
    let detail = format!("an upload of {mib} MiB to {url} failed: {cause}");
    match obstacle {
        Obstacle::Rejected(413) if mib == PHOTO_MIB => Finding::failed(detail, RAISE_LIMIT),
        Obstacle::Rejected(413) => Finding::warning(detail, RAISE_LIMIT),
        _ => Finding::warning(detail, format!("Read the proxy's log, and check the network's speed. {RAISE_LIMIT}")),
    }
}
