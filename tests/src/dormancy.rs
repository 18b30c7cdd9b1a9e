//! Observation of dormant threads.
//!
//! Owns: the parameter that lets a connection skip them, and reading the nodes' metric.
//! Must not know: when a thread becomes dormant.

use crate::cluster::{Endpoints, operators};
use crate::http::Http;
use http::Method;

/// The parameter of a connection that skips dormant threads.
pub const WATCHED: &str = "&activity=watched";
const METRIC: &str = "messenger_threads_made_dormant_total";

/// How many threads the nodes have made dormant for a device.
///
/// # Panics
/// If a node does not respond.
pub async fn made_dormant(cluster: &Endpoints) -> u64 {
    let (credential, mut total) = (operators::bearer("prometheus"), 0);
    let headers = [("authorization", credential.as_str())];
    for node in cluster.nodes() {
        let response = Http::new(cluster.admin_addr(node)).request(Method::GET, "/metrics", &headers, "").await;
        let text = String::from_utf8_lossy(&response.expect("the node responds").body).into_owned();
        total += text.lines().find_map(|line| line.strip_prefix(METRIC)?.trim().parse::<u64>().ok()).unwrap_or(0);
    }
    total
}
