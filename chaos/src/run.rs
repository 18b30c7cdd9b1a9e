//! One run: a load, faults meanwhile, and the record of both.
//!
//! Owns: setting the stage, starting the actors, and reading every thread from every node in the end.
//! Must not know: what is right; the oracle judges.

use crate::actors::presence::PresenceActors;
use crate::actors::reconnects::ReconnectActors;
use crate::actors::{Actors, Stage};
use crate::caller::{self, Caller};
use crate::faults::{self, Fault};
use crate::history::changes::{Event, What};
use crate::history::{Clock, Ear, Glance, Heard, Origin, Record, Replica, Stored, Thread};
use crate::listener::{End, Ends, Hearing, Listener};
use crate::sender::Sender;
use crate::workload::{Actor, Seed, Shape};
use messenger_client::{HistoryQuery, Rest};
use messenger_tests::cluster::{Cluster, Endpoints};
use messenger_tests::device::{number, text, text_of};
use messenger_tests::wait;
use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::watch;

/// How long the load runs on after the last fault, on a cluster that is whole again.
const AFTERMATH: Duration = Duration::from_secs(1);
/// Between two looks of one reader.
const LOOKS: Duration = Duration::from_millis(40);
/// Pages of one look, and messages of one page, at most.
const PAGES: std::ops::RangeInclusive<u32> = 1..=4;
const PAGE: std::ops::RangeInclusive<u32> = 1..=50;

/// Runs a load under faults and records it.
pub async fn record(cluster: &Arc<Cluster>, shape: Shape, seed: Seed, plan: &[Fault<'_>]) -> Record {
    let mut random = seed.actor(Actor::Fault, 0);
    let strike = async |_: &Stage, _: &Arc<[Thread]>| {
        for fault in plan {
            faults::strike(cluster, *fault, &mut random).await;
        }
    };
    record_while(cluster.endpoints(), shape, seed, strike).await
}

/// Runs a load while something happens, and records it.
pub async fn record_while(
    cluster: &Arc<Endpoints>,
    shape: Shape,
    seed: Seed,
    meanwhile: impl AsyncFnOnce(&Stage, &Arc<[Thread]>),
) -> Record {
    let clock = Clock::start();
    let users: Vec<String> = (0..shape.users).map(|n| format!("user-{n}")).collect();
    let scene = Stage::new(cluster, seed, clock, shape);
    let threads: Arc<[Thread]> = stage(&scene, shape, &users).await.into();
    let presence = if shape.presence { Some(PresenceActors::start(&scene).await) } else { None };
    let cast = Actors::start(&scene, &users, &threads).await;
    let (tell_ends, ends) = watch::channel::<Ends>(None);
    let crowds = ReconnectActors::start(&scene, &users, &threads, shape.crowd, &ends);

    let mut listeners = Vec::new();
    let mut senders = Vec::new();
    for (n, user) in users.iter().enumerate() {
        let listener = Listener::new(cluster, user, seed.actor(Actor::Listener, n), clock);
        listeners.push(tokio::spawn(listener.run(ends.clone())));
        let sender = Sender::new(cluster, user, seed.actor(Actor::Sender, n), clock).on(&scene);
        let (threads, scene) = (threads.clone(), scene.clone());
        senders.push(tokio::spawn(async move { sender.run(&threads, &scene).await }));
    }
    let mut readers = Vec::new();
    for n in 0..shape.readers {
        let caller = Caller::new(cluster, &users[n % users.len()], "eye", clock);
        let random = seed.actor(Actor::Reader, n);
        readers.push(tokio::spawn(look(caller, threads.clone(), scene.clone(), random)));
    }

    meanwhile(&scene, &threads).await;
    tokio::time::sleep(AFTERMATH).await;
    scene.wait_for_some().await;
    scene.stop();

    let mut record = Record { least: shape.least, ..Record::default() };
    let mut reached = BTreeMap::new();
    for (sender, user) in senders.into_iter().zip(&users) {
        let (sends, reach) = sender.await.expect("a sender comes to its end");
        record.sends.extend(sends);
        reached.insert(user.clone(), reach);
    }
    for reader in readers {
        record.glances.extend(reader.await.expect("a reader comes to its end"));
    }
    cast.finish(&scene, &mut record).await;
    for (user, reach) in reached {
        record.receipts.reached(&user, reach);
    }
    record.told = told(cluster, &users[0], &threads).await;
    record.splits = cluster.slot_table().await.shards().count() - cluster.size().shards as usize;
    record.replicas = settled(cluster).await;
    record.holdings = holdings(cluster).await;
    let (events, receipts) = (ends_of(&record, &threads), record.due_receipts());
    tell_ends.send_replace(Some(End { events, receipts }));
    for (listener, user) in listeners.into_iter().zip(users) {
        let heard = listener.await.expect("a listener comes to its end");
        note(&mut record, &Ear { user, device: "ear".into() }, &threads, heard);
    }
    for (ear, heard) in crowds.finish().await {
        note(&mut record, &ear, &threads, heard);
    }
    if let Some(presence) = presence {
        record.presence = presence.converge(cluster, &cluster.nodes().collect::<Vec<_>>()).await;
    }
    record
}

/// How far each thread goes, going by the first node.
fn ends_of(record: &Record, threads: &[Thread]) -> BTreeMap<Thread, u64> {
    let last = |thread: &Thread| record.history(thread).last().map_or(0, |stored| stored.seq);
    let changed = |thread: &Thread| record.changes.last_told(thread).map_or(0, |told| told.last_seq);
    let plain = threads.iter().map(|thread| (thread.clone(), last(thread)));
    plain.chain(record.changes.threads.keys().map(|thread| (thread.clone(), changed(thread)))).collect()
}

/// Notes what a device heard: of threads that nobody changes, the messages alone.
fn note(record: &mut Record, ear: &Ear, threads: &[Thread], hearing: Hearing) {
    let Hearing { events: mut heard, receipts, markings, reach } = hearing;
    record.receipts.reached(&ear.user, reach);
    record.receipts.heard.insert(ear.clone(), receipts);
    record.receipts.markings.extend(markings);
    let message = |Event { connection, seq, what }| match what {
        What::Message { id, body, .. } => Some(Heard { connection, id, seq, body }),
        _ => None,
    };
    for thread in threads {
        let messages = heard.remove(thread).unwrap_or_default().into_iter().filter_map(message).collect();
        record.heard.insert((ear.clone(), thread.clone()), messages);
    }
    for thread in record.changes.threads.keys() {
        let events = heard.remove(thread).unwrap_or_default();
        record.changes.heard.insert((ear.clone(), thread.clone()), events);
    }
}

/// Makes the threads, all members in each, so that nothing but messages takes a number afterwards.
async fn stage(scene: &Stage, shape: Shape, users: &[String]) -> Vec<Thread> {
    let owner = scene.cluster.device(1, &users[0], "hand");
    let others: Vec<&str> = users[1..].iter().map(String::as_str).collect();
    let mut threads = Vec::new();
    for n in 0..shape.threads {
        threads.push(scene.group(n, &owner, &format!("thread {n}"), &others).await);
    }
    threads
}

/// Looks at random threads, from their ends on, each page through a random node.
async fn look(caller: Caller, threads: Arc<[Thread]>, scene: Stage, mut random: StdRng) -> Vec<Glance> {
    let mut glances = Vec::new();
    while scene.goes_on() {
        let thread = threads[random.random_range(0..threads.len())].clone();
        let mut query = HistoryQuery { page_size: Some(random.random_range(PAGE)), ..HistoryQuery::default() };
        let id = caller::thread_id(&thread);
        let mut glance = Glance { thread, began: scene.clock.now(), pages: Vec::new(), whole: false };
        for _ in 0..random.random_range(PAGES) {
            let next = |rest: Rest| {
                let query = query.clone();
                async move { rest.messages(id, &query).await }
            };
            let Some((_, page, _)) = caller.ask(&mut random, next).await else { break };
            glance.pages.push(page.messages.iter().map(|message| message.seq).collect());
            query.cursor = page.next_cursor;
            glance.whole = query.cursor.is_none();
            if glance.whole {
                break;
            }
        }
        if !glance.pages.is_empty() {
            glances.push(glance);
        }
        tokio::time::sleep(LOOKS + scene.rest).await;
    }
    glances
}

/// Every thread's whole history, as every node tells it to one of its members.
///
/// # Panics
/// When a node does not answer in the end.
pub async fn told(
    cluster: &Endpoints,
    viewer: &str,
    threads: &[Thread],
) -> BTreeMap<Thread, BTreeMap<u16, Vec<Stored>>> {
    let device = cluster.device(1, viewer, "eye");
    let mut told: BTreeMap<Thread, BTreeMap<u16, Vec<Stored>>> = BTreeMap::new();
    for node in cluster.nodes() {
        let device = device.at(cluster.client_addr(node));
        for thread in threads {
            let history = device.history(thread).await.iter().map(stored).collect();
            told.entry(thread.clone()).or_default().insert(node, history);
        }
    }
    told
}

/// The number of replicas that the cluster has when nothing splits or moves.
pub(crate) async fn expected_replicas(cluster: &Endpoints) -> usize {
    cluster.slot_table().await.shards().count() * cluster.nodes().count().min(3)
}

/// Every replica as its node says it is, again and again until those of each shard have applied the same: what changes
/// after a run (acknowledgements, mostly) comes to rest by itself.
///
/// # Panics
/// When it does not.
pub async fn settled(cluster: &Endpoints) -> Vec<Replica> {
    let (seen, all) = (Mutex::new(Vec::new()), expected_replicas(cluster).await);
    wait::eventually("all replicas have applied the same", || async {
        let now = replicas(&cluster.overview(1).await);
        let level =
            now.iter().all(|one| now.iter().all(|other| one.shard != other.shard || one.applied == other.applied));
        let whole = now.len() == all;
        seen.lock().unwrap_or_else(PoisonError::into_inner).extend(now);
        (level && whole).then_some(())
    })
    .await;
    seen.into_inner().unwrap_or_else(PoisonError::into_inner)
}

/// All that every replica holds, read from its own disk: again and again until those of each shard were read at the same entry.
///
/// # Panics
/// When they never are.
pub async fn holdings(cluster: &Endpoints) -> Vec<Replica> {
    let mut placed: BTreeMap<u64, Vec<u16>> = BTreeMap::new();
    for Replica { shard, node, .. } in replicas(&cluster.overview(1).await) {
        placed.entry(shard).or_default().push(node);
    }
    let mut held = Vec::new();
    for (shard, nodes) in placed {
        let read = async || {
            let mut read = Vec::new();
            for node in &nodes {
                let rows = cluster.rows(*node, shard).await;
                let (applied, digest) = (rows["applied"].as_u64()?, rows["digest"].as_str()?.to_owned());
                read.push(Replica { shard, node: *node, applied, digest });
            }
            read.iter().all(|one| one.applied == read[0].applied).then_some(read)
        };
        held.extend(wait::eventually("replicas of a shard are read at the same entry", read).await);
    }
    held
}

/// Every replica, as a cluster's status has it.
#[must_use]
pub fn replicas(status: &Value) -> Vec<Replica> {
    let shards = status["shards"].as_array().into_iter().flatten();
    let of = |shard: &Value| {
        let id = shard["id"].as_u64()?;
        let replicas = shard["replicas"].as_array()?.iter().filter_map(move |replica| {
            Some(Replica {
                shard: id,
                node: u16::try_from(replica["node"].as_u64()?).ok()?,
                applied: replica["applied"].as_u64()?,
                digest: replica["digest"].as_str()?.to_owned(),
            })
        });
        Some(replicas.collect::<Vec<_>>())
    };
    shards.filter_map(of).flatten().collect()
}

pub(crate) fn stored(message: &Value) -> Stored {
    let origin = Origin {
        user: text(message, "sender_id"),
        device: text(message, "sender_device_id"),
        client_seq: number(message, "client_seq"),
    };
    Stored { id: text(message, "id"), seq: number(message, "seq"), origin, body: text_of(message) }
}
