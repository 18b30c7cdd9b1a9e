//! Oracle tests with a change of leader.
//!
//! Owns: what happens in each.
//! Must not know: which mistake a node makes, or what is right.

use super::play::{OTHER, Placed, Play, SENDER};
use crate::actors::membership;
use crate::caller;
use crate::history::members::{Seen, Turn};
use crate::history::{Ear, Fate, Heard};
use messenger_tests::cluster::trouble::{self, Trouble};
use messenger_tests::device::{number, text, text_of};
use messenger_tests::socket::Next;
use messenger_tests::wait;
use serde_json::json;
use std::time::Duration;
use tokio::time::Instant;

/// Messages that are sent in a row.
const SOME: usize = 10;
/// An hour, in seconds.
const HOUR: i64 = 3_600;
/// For how long a clock tells the time twice, in seconds.
const TWICE: i64 = 2;
/// How long something may take that comes about by itself once all nodes are well, on a busy machine, too.
const BY_ITSELF: Duration = Duration::from_secs(10);

/// A leader is cut off, and asked for what others have acknowledged since.
pub(super) async fn old_leader_is_asked(play: &mut Play<'_>) {
    let thread = play.thread().await;
    let leader = play.leader(&thread);
    let others = play.others(leader);
    play.insist(&thread, &[leader]).await;
    cut(play, leader, &others);
    play.insist(&thread, &others).await;
    play.look(&thread, leader).await;
    play.testbed.links.mend();
    play.tell_all().await;
}

fn cut(play: &Play<'_>, node: u16, others: &[u16]) {
    for other in others {
        play.testbed.links.change(node, *other, |way| way.closed = true);
        play.testbed.links.change(*other, node, |way| way.closed = true);
    }
}

/// A leader dies with its answer, and the message is sent again, as it was.
pub(super) async fn answer_is_lost(play: &mut Play<'_>) {
    let thread = play.thread().await;
    let leader = play.leader(&thread);
    play.insist(&thread, &[leader]).await;
    play.cluster().kill(leader);
    let others = play.others(leader);
    let deadline = Instant::now() + wait::PATIENCE;
    for node in others.iter().cycle() {
        if play.repeat(*node).await {
            break;
        }
        assert!(Instant::now() < deadline, "no message is accepted");
    }
    play.cluster().start_node(leader);
    play.tell_all().await;
}

/// The clock of a thread's leader is set back, while messages are sent.
pub(super) async fn clock_is_set_back(play: &mut Play<'_>) {
    let thread = play.thread().await;
    let leader = play.leader(&thread);
    play.insist(&thread, &[leader]).await;
    trouble::begin(play.cluster(), leader, Trouble::Ahead(-HOUR));
    for _ in 0..SOME {
        play.insist(&thread, &[leader]).await;
    }
    trouble::end(play.cluster(), leader);
    play.tell_all().await;
}

/// The clock of a thread's leader is set back by as long as messages were sent, and as many are sent once more.
pub(super) async fn clock_tells_a_time_twice(play: &mut Play<'_>) {
    let thread = play.thread().await;
    let leader = play.leader(&thread);
    send_for(play, &thread, leader, TWICE).await;
    trouble::begin(play.cluster(), leader, Trouble::Ahead(-TWICE));
    send_for(play, &thread, leader, TWICE).await;
    trouble::end(play.cluster(), leader);
    play.tell_all().await;
}

async fn send_for(play: &mut Play<'_>, thread: &str, node: u16, seconds: i64) {
    let until = Instant::now() + Duration::from_secs(seconds.unsigned_abs());
    while Instant::now() < until {
        play.insist(thread, &[node]).await;
    }
}

/// Somebody is added to a group whose leader does not reach the one of that user, and dies with the news.
pub(super) async fn leader_dies_with_an_errand(play: &mut Play<'_>) {
    let (here, there) = strangers(play);
    let named = |n: u32| format!("guest-{n}");
    let guest = (0..10_000)
        .map(named)
        .find(|guest| play.shard_of_user(guest) == there.shard)
        .expect("a shard has one user of thousands");
    let thread = loop {
        let thread = play.thread().await;
        if play.shard_of(&thread) == here.shard {
            break thread;
        }
    };
    let followers: Vec<u16> = play.others(here.leader).into_iter().filter(|node| *node != there.leader).collect();
    let [near, between] = followers[..] else { panic!("the scene has four nodes") };
    // The nodes form a line. Both shards keep a majority, but a single relay cannot connect their leaders.
    cut(play, here.leader, &[there.leader, between]);
    cut(play, there.leader, &[near]);
    play.insist(&thread, &[between]).await;
    let began = play.clock.now();
    // Answered when the leader has given up telling the other shard, so that no new one is asked to do it again.
    let path = format!("/v1/threads/{thread}/participants");
    let answer = play.device(between, SENDER).post(&path, &[], &json!({"user_ids": [guest]})).await;
    let _unknown = answer.expect_problem(503, "outcome_unknown");
    play.cluster().kill(here.leader);
    // Nor does what it had sent come late.
    play.testbed.links.forget(here.leader, there.leader);
    play.testbed.links.mend();
    play.cluster().restart(here.leader);
    let turn = Turn { user: guest.clone(), add: true, began, ended: play.clock.now(), fate: Fate::Unknown };
    play.cluster().wait_ready();
    let clients = caller::afterwards(play.cluster(), &guest, "hand");
    let deadline = Instant::now() + BY_ITSELF;
    while !membership::lists(&caller::threads(&clients[0].1).await, &thread) && Instant::now() < deadline {
        tokio::time::sleep(wait::PAUSE).await;
    }
    let record = &mut play.record.members;
    (record.users, record.turns) = (vec![guest.clone()], vec![turn]);
    for (node, rest) in clients {
        // Without the word of its joining nobody is shown anything of the thread, nor told that it has no business there.
        let listed = membership::lists(&caller::threads(&rest).await, &thread);
        let seen = if listed { membership::seen(&rest, &thread).await } else { Seen::default() };
        record.told.entry(guest.clone()).or_default().insert(node, seen);
    }
    for (node, rest) in caller::afterwards(&play.testbed.cluster, SENDER, "hand") {
        let found = rest.thread(caller::thread_id(&thread)).await.expect("a node answers after the scene");
        let all = found.participants.iter().map(|participant| participant.user_id.to_string()).collect();
        record.participants.insert(node, all);
    }
    play.tell_all().await;
}

/// Two shards, neither of which is on the node that leads the other: nothing is amiss with either when those two nodes do
/// not reach each other.
fn strangers(play: &Play<'_>) -> (Placed, Placed) {
    let placed = play.placed();
    let strange =
        |one: &Placed, other: &Placed| !one.nodes.contains(&other.leader) && !other.nodes.contains(&one.leader);
    let found = placed.iter().find_map(|one| Some((one, placed.iter().find(|other| strange(one, other))?)));
    let (one, other) = found.expect("shards are spread over four nodes");
    (one.clone(), other.clone())
}

/// A device listens at the leader, whose disk stops answering, so that it has to hear the shard from elsewhere; it
/// says nothing itself, and nothing more happens that would show it a hole.
pub(super) async fn source_goes_away(play: &mut Play<'_>) {
    let thread = play.thread().await;
    let leader = play.leader(&thread);
    let others = play.others(leader);
    let mut socket = play.device(leader, OTHER).connect().await;
    socket.catch_up().await;
    trouble::begin(play.cluster(), leader, Trouble::Stalled);
    // The first keeps the disk busy, and what follows does not get there.
    for _ in 0..2 {
        play.insist(&thread, &others).await;
    }
    let mut heard = Vec::new();
    let deadline = Instant::now() + BY_ITSELF;
    while heard.len() < 2 {
        let left = deadline.saturating_duration_since(Instant::now());
        match socket.next_within(left).await {
            Next::Frame(frame) if frame["t"] == "msg" => {
                let (id, seq, body) = (text(&frame, "id"), number(&frame, "seq"), Some(text_of(&frame)));
                heard.push(Heard { connection: 1, id, seq, body });
            }
            Next::Frame(_) => {}
            Next::Closed(_) | Next::Silence => break,
        }
    }
    trouble::end(play.cluster(), leader);
    play.tell_all().await;
    play.record.heard.insert((Ear { user: OTHER.into(), device: "hand".into() }, thread), heard);
}
