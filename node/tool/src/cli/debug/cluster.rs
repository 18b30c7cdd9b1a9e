//! Cluster state in a debug bundle.
//!
//! Owns: asking for its status, overview and moves, and each node for its metrics.
//! Must not know: what they mean.
//! Invariants: no node is waited for longer than [`METRICS_WITHIN`], and [`NODES_AT_ONCE`] are asked side by side.

use super::archive::{Bundle, FILE_MAX};
use crate::cli::CliError;
use crate::cli::operators::AdminArgs;
use futures_util::{StreamExt, stream};
use http::Method;
use messenger_base::operator_api::{ClusterStatus, NodeRow, NodeStanding};
use messenger_client::Call;
use serde_json::Value;
use std::time::Duration;
use tokio::time::timeout;

/// How long a node may take to send its metrics.
const METRICS_WITHIN: Duration = Duration::from_secs(10);
/// Nodes that are asked at once.
const NODES_AT_ONCE: usize = 16;

/// Adds all that the cluster tells.
pub(super) async fn gather(bundle: &mut Bundle, admin: &AdminArgs, with_ids: bool) {
    let ask = async |path: &str| admin.ask(&Call::new(Method::GET, path)).await;
    let status = ask("/v1/cluster/status").await;
    if let Err(error) = &status {
        // The same would be said of each, as late.
        return bundle.lacks("cluster: status, overview, moves and metrics", error);
    }
    let nodes = status.as_ref().ok().and_then(|said| said.read::<ClusterStatus>().ok()).map(|status| status.nodes);
    bundle.add("cluster/status.json", status.map(|said| said.laid_out()));
    bundle.add("cluster/moves.json", ask("/admin/moves").await.map(|said| said.laid_out()));
    let overview = ask("/v1/cluster/overview").await.and_then(|said| said.read::<Value>());
    let overview = overview.and_then(|told| {
        let told = if with_ids { told } else { without_threads(told) };
        serde_json::to_vec_pretty(&told).map_err(|error| CliError::Failed(error.to_string()))
    });
    bundle.add("cluster/overview.json", overview);
    let present = nodes.into_iter().flatten().filter(|node| node.state != NodeStanding::Removed);
    let asked = present.map(|node| async move { (node.id, metrics(admin, &node).await) });
    let mut told = stream::iter(asked).buffer_unordered(NODES_AT_ONCE);
    while let Some((node, metrics)) = told.next().await {
        bundle.add(format!("metrics/node-{node}.txt"), metrics);
    }
}

/// Takes the ids of busy threads out of an overview.
fn without_threads(mut overview: Value) -> Value {
    let threads = overview.get_mut("threads").and_then(Value::as_array_mut);
    for id in threads.into_iter().flatten().filter_map(|thread| thread.get_mut("thread_id")) {
        *id = "(left out)".into();
    }
    overview
}

async fn metrics(admin: &AdminArgs, node: &NodeRow) -> Result<Vec<u8>, CliError> {
    let lost = |why: String| CliError::Unreachable(format!("{}: {why}", node.admin_addr));
    let all = async {
        let mut answer = admin.download(&node.admin_addr, &Call::new(Method::GET, "/metrics")).await?;
        let mut text = Vec::new();
        while let Some(piece) = answer.next().await.map_err(|error| lost(error.to_string()))? {
            text.extend_from_slice(&piece);
            if text.len() > FILE_MAX {
                break;
            }
        }
        Ok(text)
    };
    timeout(METRICS_WITHIN, all).await.unwrap_or_else(|_| Err(lost("timed out".into())))
}
