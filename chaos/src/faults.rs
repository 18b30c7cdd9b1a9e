//! Faults of processes, machines and network links, injected into a real cluster.
//!
//! Owns: striking processes, machines and the ways between them, and making all well again.
//! Must not know: what the load is, or what it should survive.
//! Invariants: after each fault every node is up and ready again before the next one; the same randomness strikes the
//! same nodes for as long.

use crate::links::Links;
use crate::power::Disks;
use crate::{churn, damage, splits};
use messenger_tests::cluster::trouble::{self, Trouble};
use messenger_tests::cluster::{Cluster, process};
use nix::sys::signal::Signal;
use rand::RngExt;
use rand::rngs::StdRng;
use std::time::Duration;

/// A kind of fault.
#[derive(Debug, Clone, Copy)]
pub enum Fault<'a> {
    /// `kill -9` of one node, which stays away for a while.
    KillOne,
    /// `kill -9` of every node at once.
    KillAll,
    /// One node is asked to end, as for an upgrade, and starts again.
    Restart,
    /// Every node is gone at once with all that it had not synced, and some are again while they recover from that.
    PowerLoss(&'a Disks),
    /// One node stands still for a while and goes on as if nothing had been, as a machine that swaps does.
    Freeze,
    /// One node stands still for so long that others have to take over what it led.
    Pause,
    /// Something is wrong with one node's machine, for a while.
    Machine(MachineFault),
    /// Something is wrong with the ways to and from one node, for a while.
    Network(&'a Links, Cut),
    /// One node's disk gives back something else than it was given.
    Damage,
    /// More is sent than the cluster can take, for a while.
    Flood,
    /// A node joins, takes its part and leaves or dies, while something goes wrong that others can make up for.
    Guest(&'a Links),
    /// The same while everything goes down.
    GuestInTheDark(&'a Disks),
    /// A busy shard splits.
    Split,
    /// A busy shard splits while one node has a fault.
    SplitDuringFault(&'a Links),
    /// A busy shard splits while all nodes are killed or lose power.
    SplitDuringOutage(&'a Disks),
}

/// What is wrong with a machine; its cluster has to run on [`trouble::machines_in`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MachineFault {
    /// Syncs don't end.
    StalledDisk,
    /// Hardly anything is left on the disk.
    FullDisk,
    /// The disk refuses what is written, has no room for it or does not sync it, so the node ends; it starts again when the
    /// disk is well.
    BrokenDisk,
    /// The clock is stepped, back or ahead, and set right afterwards.
    Clock,
}

/// What is wrong with the ways between nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cut {
    /// Nothing passes, either way.
    Apart,
    /// The same, for so long that the node must disconnect its devices.
    Isolated,
    /// The node hears nobody, and is heard.
    Deaf,
    /// The node hears everybody, and is not heard.
    Mute,
    /// It does not reach one other, and all else passes.
    OneWay,
    /// All is late, and not much passes at once.
    Slow,
    /// Connections are there, and lead nowhere; new ones do.
    Forgotten,
}

/// Does one fault at a random moment and returns when every node is ready again.
pub async fn strike(cluster: &Cluster, fault: Fault<'_>, random: &mut StdRng) {
    pause(random, PAUSE).await;
    blow(cluster, fault, random, &mut |said| println!("{said}")).await;
}

/// Before each fault, in milliseconds.
pub const PAUSE: std::ops::Range<u64> = 300..1500;
/// How long a fault lasts that others have to make up for, in milliseconds.
const LASTING: std::ops::Range<u64> = 4_000..10_000;
/// How long one does that is as good as there for good: connections have ended by then, and elections are long over.
const FOR_GOOD: std::ops::Range<u64> = 25_000..30_000;
/// Clients of a flood, their threads, and how long it lasts.
const FLOOD: (&str, &str, &str) = ("1500", "150", "8s");

/// Does one fault now, says what it is, and returns when every node is ready again.
pub async fn blow(cluster: &Cluster, fault: Fault<'_>, random: &mut StdRng, say: &mut (dyn FnMut(String) + Send)) {
    let all: Vec<u16> = cluster.nodes().collect();
    let node = all[random.random_range(0..all.len())];
    match fault {
        Fault::KillOne => {
            say(format!("kill -9 of node {node}"));
            cluster.kill(node);
            pause(random, 0..3000).await;
            cluster.start_node(node);
        }
        Fault::KillAll => {
            say("kill -9 of every node".into());
            for node in cluster.nodes() {
                cluster.strike(node);
            }
            for node in cluster.nodes() {
                cluster.wait_gone(node);
            }
            start(cluster, &all, random).await;
        }
        Fault::Restart => {
            say(format!("node {node} is restarted"));
            cluster.terminate(node);
            cluster.wait_gone(node);
            cluster.start_node(node);
        }
        Fault::PowerLoss(disks) => {
            say("the power fails at every node".into());
            disks.fail_power_while_syncing(cluster, &all);
            start(cluster, &all, random).await;
            pause(random, 0..1000).await;
            let some: Vec<u16> = all.into_iter().filter(|own| *own == node || random.random_bool(0.5)).collect();
            say(format!("the power fails at nodes {some:?}"));
            disks.fail_power(cluster, &some);
            start(cluster, &some, random).await;
        }
        Fault::Freeze => stand_still(cluster, node, random, 500..4000, say).await,
        Fault::Pause => stand_still(cluster, node, random, LASTING, say).await,
        Fault::Machine(ill) => break_machine(cluster, node, ill, random, say).await,
        Fault::Network(links, cut) => {
            let others: Vec<u16> = all.into_iter().filter(|other| *other != node).collect();
            say(break_ways(links, node, &others, cut, random));
            pause(random, if matches!(cut, Cut::OneWay | Cut::Isolated) { FOR_GOOD } else { LASTING }).await;
            links.mend();
        }
        Fault::Flood => flood(cluster, say),
        Fault::Damage => damage::strike(cluster, node, random, say).await,
        Fault::Guest(links) => churn::visit(cluster, &churn::bearable(links), &churn::slight(links), random, say).await,
        Fault::Split => splits::strike(cluster, &[], random, say).await,
        Fault::SplitDuringFault(links) => {
            let cuts = [Cut::Apart, Cut::Deaf, Cut::Mute, Cut::Slow].map(|cut| Fault::Network(links, cut));
            let stops = [Fault::KillOne, Fault::KillOne, Fault::Restart, Fault::Freeze];
            let stall = [Fault::Machine(MachineFault::StalledDisk)];
            splits::strike(cluster, &[&cuts[..], &stops, &stall].concat(), random, say).await;
        }
        Fault::SplitDuringOutage(disks) => {
            splits::strike(cluster, &[Fault::PowerLoss(disks), Fault::KillAll], random, say).await;
        }
        Fault::GuestInTheDark(disks) => {
            let dark = [Fault::PowerLoss(disks), Fault::KillAll];
            churn::visit(cluster, &dark, &dark, random, say).await;
        }
    }
    cluster.wait_ready();
}

/// Many clients more, in threads of their own, each of which sends again as soon as it is answered.
fn flood(cluster: &Cluster, say: &mut (dyn FnMut(String) + Send)) {
    say("more is sent than the cluster can take".into());
    let nodes: Vec<String> = cluster.nodes().map(|node| format!("http://{}", cluster.client_addr(node))).collect();
    let (clients, threads, seconds) = FLOOD;
    let load = ["bench", "send", "--clients", clients, "--threads", threads, "--seconds", seconds, "--warmup", "1s"];
    let sent = cluster.messenger(&[&load[..], &["--server", &nodes.join(",")]].concat());
    assert!(sent.status.success(), "{}", String::from_utf8_lossy(&sent.stderr));
}

async fn stand_still(
    cluster: &Cluster,
    node: u16,
    random: &mut StdRng,
    milliseconds: std::ops::Range<u64>,
    say: &mut (dyn FnMut(String) + Send),
) {
    say(format!("node {node} stands still"));
    let pid = cluster.pid(node).expect("every node is up");
    process::signal(pid, Signal::SIGSTOP);
    pause(random, milliseconds).await;
    process::signal(pid, Signal::SIGCONT);
}

async fn break_machine(
    cluster: &Cluster,
    node: u16,
    ill: MachineFault,
    random: &mut StdRng,
    say: &mut (dyn FnMut(String) + Send),
) {
    let (trouble, said) = match ill {
        MachineFault::StalledDisk => (Trouble::Stalled, format!("the disk of node {node} does not answer")),
        MachineFault::FullDisk => (Trouble::Free(1 << 20), format!("the disk of node {node} is almost full")),
        MachineFault::BrokenDisk => match random.random_range(0..3) {
            0 => (Trouble::Full, format!("others fill the disk of node {node}")),
            1 => (Trouble::ReadOnly, format!("the disk of node {node} can't be written")),
            _ => (Trouble::Unsynced, format!("the disk of node {node} does not sync what is written")),
        },
        MachineFault::Clock => {
            let seconds = random.random_range(1..=3_600) * if random.random_bool(0.5) { 1 } else { -1 };
            (Trouble::Ahead(seconds), format!("the clock of node {node} is stepped by {seconds} s"))
        }
    };
    say(said);
    trouble::begin(cluster, node, trouble);
    if ill == MachineFault::BrokenDisk {
        cluster.wait_gone(node);
    }
    pause(random, LASTING).await;
    trouble::end(cluster, node);
    if ill == MachineFault::BrokenDisk {
        cluster.start_node(node);
    }
}

/// Says what it did.
pub fn break_ways(links: &Links, node: u16, others: &[u16], cut: Cut, random: &mut StdRng) -> String {
    let close = |from: u16, to: u16| links.change(from, to, |way| way.closed = true);
    match cut {
        Cut::Apart | Cut::Isolated => {
            for other in others {
                close(node, *other);
                close(*other, node);
            }
            format!("node {node} is cut off")
        }
        Cut::Deaf => {
            for other in others {
                close(*other, node);
            }
            format!("node {node} hears no other")
        }
        Cut::Mute => {
            for other in others {
                close(node, *other);
            }
            format!("no other hears node {node}")
        }
        Cut::OneWay => {
            let other = others[random.random_range(0..others.len())];
            close(node, other);
            format!("node {other} does not hear node {node}")
        }
        Cut::Slow => {
            let delay = Duration::from_millis(random.random_range(20..200));
            let bytes_per_second = random.random_range(200_000..2_000_000);
            for (from, to) in others.iter().flat_map(|other| [(node, *other), (*other, node)]) {
                links.change(from, to, |way| (way.delay, way.bytes_per_second) = (delay, bytes_per_second));
            }
            format!("to and from node {node} it takes {delay:?}, at {} kB/s", bytes_per_second / 1_000)
        }
        Cut::Forgotten => {
            for other in others {
                links.forget(node, *other);
            }
            format!("the connections of node {node} are forgotten on the way")
        }
    }
}

async fn start(cluster: &Cluster, nodes: &[u16], random: &mut StdRng) {
    for node in nodes {
        pause(random, 0..500).await;
        cluster.start_node(*node);
    }
}

/// A random moment: what the load does meanwhile is up to the machine, and nothing is waited for.
pub async fn pause(random: &mut StdRng, milliseconds: std::ops::Range<u64>) {
    tokio::time::sleep(Duration::from_millis(random.random_range(milliseconds))).await;
}
