//! Oracle tests without faults: client requests alone expose the injected bug.
//!
//! Owns: what happens in each.
//! Must not know: which mistake a node makes, or what is right.

use super::play::{OTHER, Play, SENDER};
use super::storage::mark;
use crate::actors::{Stage, changes, deletions, prekeys, waking};
use crate::caller;
use crate::history::changes::{Change, Deed, Event, Told};
use crate::history::{Ear, Fate, Outcome};
use crate::listener;
use crate::workload::{Seed, Shape};
use bytes::Bytes;
use messenger_client::Content;
use messenger_tests::device::number;

/// A message is edited while a device is away, which then comes back.
pub(super) async fn device_missed_an_edit(play: &mut Play<'_>) {
    let thread = play.thread().await;
    let first = number(&play.device(1, SENDER).thread(&thread).await, "last_seq");
    play.insist(&thread, &[1]).await;
    let (rest, text) = (play.client(1, SENDER), "it says something else".to_owned());
    let Outcome::Accepted { id, .. } = &play.record.sends[0].outcome else { panic!("nothing was acknowledged") };
    let (named, deed, began) = (id.clone(), Deed::Edit(text.clone()), play.clock.now());
    let id = id.parse().expect("a message has an id");
    rest.edit(id, &Content::Ciphertext(Bytes::from(text))).await.expect("a node that is well takes an edit");
    let change = Change { id: named, deed, began, ended: play.clock.now(), fate: Fate::Acknowledged };
    play.insist(&thread, &[1]).await;
    let mut socket = play.device(2, OTHER).connect().await;
    let frames = socket.catch_up().await;
    let events = frames.iter().filter_map(|frame| {
        let what = listener::what(frame)?;
        Some(Event { connection: 1, seq: number(frame, "seq"), what })
    });
    let heard = events.collect();
    let record = &mut play.record.changes;
    for (node, rest) in caller::afterwards(&play.testbed.cluster, SENDER, "hand") {
        let last_seq = rest.thread(caller::thread_id(&thread)).await.expect("a node answers after the scene").last_seq;
        let messages = caller::history(&rest, &thread).await.iter().map(changes::standing).collect();
        record.told.entry(thread.clone()).or_default().insert(node, Told { last_seq, messages });
    }
    record.sends = std::mem::take(&mut play.record.sends);
    record.changes.push(change);
    record.threads.insert(thread.clone(), first);
    record.heard.insert((Ear { user: OTHER.into(), device: "hand".into() }, thread), heard);
}

/// A user reads on, and says afterwards that it has read what lies further back.
pub(super) async fn mark_is_moved_back(play: &mut Play<'_>) {
    let thread = play.thread().await;
    for _ in 0..3 {
        play.insist(&thread, &[1]).await;
    }
    for nth in [2, 0] {
        mark(play, &thread, 1, nth).await;
    }
    play.tell_all().await;
    play.places(OTHER, &thread).await;
}

/// Several users take all the keys that one has published.
pub(super) async fn keys_are_taken(play: &mut Play<'_>) {
    let stage = Stage::new(play.testbed.cluster.endpoints(), Seed(1), play.clock, Shape::default());
    let takers = prekeys::PrekeyActors::start(&stage).await;
    stage.stop();
    play.record.keys = takers.finish(&stage).await;
}

/// A user deletes a device that is writing.
pub(super) async fn device_is_deleted(play: &mut Play<'_>) {
    let stage = Stage::new(play.testbed.cluster.endpoints(), Seed(1), play.clock, Shape::default());
    let leavers = deletions::DeletionActors::start(&stage).await;
    stage.stop();
    play.record.devices = leavers.finish(&stage).await;
}

/// A message is sent to a phone whose last connections found the thread unchanged.
pub(super) async fn phone_wakes(play: &mut Play<'_>) {
    let stage = Stage::new(play.testbed.cluster.endpoints(), Seed(1), play.clock, Shape::default());
    let phone = waking::WakingActors::start(&stage).await;
    stage.stop();
    play.record.wakes = phone.finish().await;
}

/// A message is sent to a thread that has become dormant.
pub(super) async fn dormant_thread_changes(play: &mut Play<'_>) {
    let stage = Stage::new(play.testbed.cluster.endpoints(), Seed(1), play.clock, Shape::default());
    play.record.wakes = waking::after_dormancy(&stage).await;
}
