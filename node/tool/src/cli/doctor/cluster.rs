//! Checks of the node's readiness, clock and peers.
//!
//! Owns: their verdicts, and the fallback when the cluster status is unavailable.
//! Must not know: how nodes detect failures or compare clocks.

use super::node::{LocalNode, REQUEST_TIMEOUT};
use super::report::Finding;
use futures_util::future::join_all;
use http::Method;
use messenger_base::operator_api::{NodeRow, NodeStanding};
use messenger_client::Call;
use messenger_proto::limits::CLOCK_SKEW_MAX;
use std::io;
use tokio::net::TcpStream;
use tokio::process::Command;
use tokio::time::timeout;

const READ_LOG: &str = "For the cause, see `journalctl -u messenger`, or the log of the container or process.";
const ENABLE_NTP: &str =
    "On the host, install chrony or run `timedatectl set-ntp true`, and allow outbound UDP port 123.";

pub(super) async fn readiness(node: &LocalNode) -> Vec<Finding> {
    let admin = &node.admin;
    let sent = node.send(admin, &Call::new(Method::GET, "/readyz")).await;
    vec![match (sent, &node.process) {
        (Ok((response, _)), _) if response.is_success() => Finding::ok(format!("{admin} is ready")),
        (Ok((response, _)), _) => Finding::failed(
            format!("{admin} is not ready: {:.300}", String::from_utf8_lossy(&response.body)),
            format!("Fix the other failed checks; a majority of the nodes must be running. {READ_LOG}"),
        ),
        (Err(error), Some(process)) => Finding::failed(
            format!("process {} is running, but {admin} is not responding: {error}", process.pid),
            format!("If the address or the CA is wrong, pass --admin or --ca. Otherwise restart the node. {READ_LOG}"),
        ),
        (Err(error), None) => Finding::failed(
            format!("{admin} is not responding: {error}"),
            format!("Start the node with `systemctl start messenger`, or start its container or process. {READ_LOG}"),
        ),
    }]
}

pub(super) async fn clock(node: &LocalNode) -> Vec<Finding> {
    let members = node.members().await.unwrap_or_default();
    let active = members.iter().filter(|row| row.state == NodeStanding::Active).count();
    let is_comparable = active > 1 && active * 2 > members.len();
    let own = members.iter().find(|row| node.is_self(row));
    let agrees = own.filter(|row| row.clock_off || is_comparable).map(|row| !row.clock_off);
    vec![clock_verdict(agrees, is_synchronized().await)]
}

/// Whether the kernel considers the clock synchronized, by any NTP client. `None` without systemd.
async fn is_synchronized() -> Option<bool> {
    let mut command = Command::new("timedatectl");
    command.args(["show", "--property=NTPSynchronized", "--value"]).kill_on_drop(true);
    let output = timeout(REQUEST_TIMEOUT, command.output()).await.ok()?.ok()?;
    match output.stdout.trim_ascii() {
        b"yes" => Some(true),
        b"no" => Some(false),
        _ => None,
    }
}

fn clock_verdict(agrees_with_cluster: Option<bool>, synchronized: Option<bool>) -> Finding {
    match (agrees_with_cluster, synchronized) {
        (Some(false), _) => Finding::failed(
            format!("the clock differs from the majority's by more than {CLOCK_SKEW_MAX:?}, so the node cannot lead"),
            ENABLE_NTP,
        ),
        (_, Some(false)) => Finding::warning("the clock is not synchronized with a time server", ENABLE_NTP),
        (_, Some(true)) => Finding::ok("the clock is synchronized with a time server"),
        (Some(true), None) => Finding::ok("the clock agrees with the majority of the nodes"),
        (None, None) => Finding::skipped(
            "timedatectl is unavailable, and the clock cannot be compared with other nodes",
            "Check the host's clock with `timedatectl` or `chronyc tracking`.",
        ),
    }
}

pub(super) async fn peers(node: &LocalNode) -> Vec<Finding> {
    match node.members().await {
        Ok(members) => {
            let findings = join_all(members.iter().filter(|row| !node.is_self(row)).map(member)).await;
            if findings.is_empty() { vec![Finding::unused("the cluster has no other nodes")] } else { findings }
        }
        Err(skipped) => {
            // The file lists only the initial nodes, which may have been removed since, so a closed port is only a warning.
            let others = node.config.cluster.nodes.iter().filter(|peer| peer.id != node.addresses.id);
            let probes = others.map(|peer| async move {
                let address = peer.peer_addr.to_string();
                let name = format!("node {} of cluster.nodes at {address}", peer.id);
                match probe(&address).await {
                    Ok(()) => Finding::ok(format!("{name} accepts TCP connections")),
                    Err(error) => Finding::warning(format!("{name} is unreachable: {error}"), open_port(&address)),
                }
            });
            std::iter::once(skipped).chain(join_all(probes).await).collect()
        }
    }
}

async fn member(row: &NodeRow) -> Finding {
    let detail = format!("node {} at {} is {}", row.id, row.peer_addr, row.state.as_str());
    let fix = format!("Run `messenger doctor` on node {}.", row.id);
    match row.state {
        NodeStanding::Unreachable | NodeStanding::Absent => match probe(&row.peer_addr).await {
            Ok(()) => Finding::failed(
                format!("{detail}, although its port is open"),
                format!("{fix} Both nodes need the same cluster.id and valid certificates from tls.peer.ca."),
            ),
            Err(error) => Finding::failed(format!("{detail}: {error}"), open_port(&row.peer_addr)),
        },
        _ if row.clock_off => Finding::warning(format!("{detail}, but its clock is wrong"), fix),
        _ if row.short_of_disk || row.disk_stalled => {
            Finding::warning(format!("{detail}, but its disk is full or stalled"), fix)
        }
        NodeStanding::Active => Finding::ok(detail),
        _ => Finding::warning(detail, fix),
    }
}

fn open_port(address: &str) -> String {
    format!("Start that node, and allow TCP connections from this host to {address}.")
}

async fn probe(address: &str) -> io::Result<()> {
    timeout(REQUEST_TIMEOUT, TcpStream::connect(address)).await?.map(drop)
}

#[cfg(test)]
mod tests {
    use super::super::report::Status;
    use super::*;

    #[test]
    fn the_clock_passes_only_with_evidence() {
        for (agrees, synchronized, status) in [
            (Some(false), Some(true), Status::Failed),
            (Some(true), Some(false), Status::Warning),
            (Some(true), None, Status::Ok),
            (None, Some(true), Status::Ok),
            (None, None, Status::Skipped),
        ] {
            assert_eq!(clock_verdict(agrees, synchronized).status, status, "{agrees:?} {synchronized:?}");
        }
    }
}
