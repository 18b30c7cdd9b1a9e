//! Discovery of peers that are not at their listed addresses. It needs no quorum.
//!
//! Suppose that nodes 1, 2 and 3 have all moved, and that their contact is the new address of node 1. Nodes 2 and 3 probe it, which
//! identifies node 1 and announces their own addresses. Node 1 probes those and connects. Its next responses include both
//! addresses, so nodes 2 and 3 find each other.
//!
//! Owns: which addresses are probed and when, and which address a link uses.
//! Must not know: how a new address reaches the cluster record.
//! Invariants: only a link that is down changes its address, and the listed address has priority; the link still performs the whole
//! handshake; nothing is probed unless a contact is configured or some address differs from the list.

mod directory;
mod probe;

pub(super) use directory::Directory;

use super::connect::Shared;
use super::identity::Peers;
use super::links::Links;
use directory::Source;
use futures_util::future::join_all;
use messenger_proto::ids::NodeId;
use messenger_proto::limits::NODES_MAX;
use messenger_proto::rpc::{Backoff, pb};
use probe::probe;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The pause between rounds doubles within these bounds while they find nothing new.
const PAUSES: Backoff = Backoff { min: Duration::from_millis(100), max: Duration::from_secs(4) };
/// The rounds that a starting node waits for, if every one takes until its timeout.
const FIRST_ROUNDS: u32 = 3;

/// Where a node looks for its peers.
#[derive(Debug, Clone, Default)]
pub struct DiscoveryConfig {
    /// The peer address that this node announces. If it is empty, the node announces none.
    pub own_addr: String,
    /// Peer addresses of any nodes of the cluster.
    pub contacts: Vec<String>,
    /// The peer addresses in this node's configuration, which may be newer or older than the listed ones.
    pub configured: BTreeMap<NodeId, String>,
}

/// Records the address that an authenticated caller announces.
pub(super) fn note_caller(shared: &Shared, hello: &pb::Hello) {
    if !shared.runs.is_suspect(hello) {
        shared.directory.hint(NodeId(hello.node_id), Source::NodeItself, &hello.peer_addr);
    }
}

/// If this node has moved, waits until it has found the peers that it can find now. They may know that its data is outdated.
pub(super) async fn first_search(shared: &Shared) {
    let listed = shared.peers.borrow().clone();
    if has_moved(shared, &listed) {
        let mut searched = shared.directory.searched.subscribe();
        let _ = timeout(shared.config.connect_timeout * FIRST_ROUNDS, searched.wait_for(|done| *done)).await;
    }
}

fn has_moved(shared: &Shared, listed: &Peers) -> bool {
    let own = &shared.config.discovery.own_addr;
    !own.is_empty() && listed.get(&shared.identity.node).is_none_or(|peer| peer.addr != *own)
}

/// Searches for the peers whose links are down, until it is cancelled.
pub(super) async fn run(links: Links) {
    let shared = links.shared();
    let (mut hints, mut peers) = (shared.directory.hints.subscribe(), shared.peers.clone());
    let (mut quiet_rounds, mut logged) = (0_u32, BTreeMap::new());
    loop {
        hints.mark_unchanged();
        let listed = peers.borrow_and_update().clone();
        let is_needed = has_moved(shared, &listed)
            || !shared.config.discovery.contacts.is_empty()
            || !shared.directory.candidates(&listed).is_empty();
        if is_needed && (round(&links, &listed, &mut logged).await || hints.has_changed().unwrap_or(false)) {
            quiet_rounds = 0;
        } else {
            quiet_rounds = quiet_rounds.saturating_add(1);
            shared.directory.searched.send_replace(true);
        }
        sleep(PAUSES.min).await;
        tokio::select! {
            biased;
            changed = peers.changed() => if changed.is_err() { return },
            _ = hints.changed() => {}
            () = async { sleep(PAUSES.nth(quiet_rounds.saturating_sub(1), rand::random())).await }, if is_needed => {}
        }
    }
}

/// The addresses to probe in one round.
fn targets(links: &Links, listed: &Peers) -> BTreeSet<String> {
    let (shared, reachable) = (links.shared(), links.reachable());
    let is_down = |node: &NodeId| *node != links.local() && !reachable.contains_key(node);
    let (moved, mut targets) = (has_moved(shared, listed), BTreeSet::new());
    if !moved && !listed.keys().any(is_down) {
        return targets;
    }
    for (node, addr) in shared.directory.candidates(listed).into_iter().filter(|(node, _)| is_down(node)) {
        targets.insert(addr);
        targets.extend(listed.get(&node).map(|peer| peer.addr.clone()));
    }
    if moved {
        // A node that joined while this one was stopped may lead the meta group, and must receive this node's address.
        targets.extend(shared.directory.unlisted(listed));
    }
    targets.extend(shared.config.discovery.contacts.iter().cloned());
    targets.extend(reachable.values().nth(rand::random_range(0..reachable.len().max(1))).cloned());
    targets.remove(&shared.config.discovery.own_addr);
    targets
}

/// Probes the targets, and returns whether a link changed its address. `logged` has the last error of each contact.
async fn round(links: &Links, listed: &Peers, logged: &mut BTreeMap<String, String>) -> bool {
    let (shared, targets) = (links.shared(), targets(links, listed));
    let probes: Vec<_> = targets.iter().map(|addr| probe(shared, addr)).collect();
    let responses = join_all(probes).await;
    let mut found: BTreeMap<NodeId, &String> = BTreeMap::new();
    for (addr, response) in targets.iter().zip(responses) {
        match response {
            Ok((node, peers)) => {
                if !found.contains_key(&node) || listed.get(&node).is_some_and(|peer| peer.addr == *addr) {
                    found.insert(node, addr);
                }
                for peer in peers.iter().take(NODES_MAX).filter(|peer| peer.node_id != links.local().0) {
                    shared.directory.hint(NodeId(peer.node_id), Source::OtherNode, &peer.addr);
                }
            }
            Err(error) if shared.config.discovery.contacts.contains(addr) => {
                if logged.insert(addr.clone(), error.to_string()) != Some(error.to_string()) {
                    tracing::warn!(addr, %error, "cannot reach the cluster at a contact address");
                }
            }
            Err(error) => tracing::debug!(addr, %error, "no peer found"),
        }
    }
    let (reachable, mut changed) = (links.reachable(), false);
    for (node, peer) in listed.iter().filter(|(node, _)| !reachable.contains_key(node)) {
        let addr = found.get(node).copied().unwrap_or(&peer.addr);
        if shared.directory.locate(*node, &peer.addr, addr) {
            tracing::info!(%node, addr, recorded = peer.addr, "switching to another address of the peer");
            changed = true;
        }
    }
    changed
}
