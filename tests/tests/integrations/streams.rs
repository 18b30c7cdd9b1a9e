//! Tests of streamed replies through real nodes.

use super::bots::{HOOK, configure_hook};
use crate::notifications::push;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, number, text, unique};
use messenger_tests::http::Answer;
use messenger_tests::servers::Receiver;
use messenger_tests::socket::Socket;
use messenger_tests::wait::{self, eventually};
use serde_json::{Value, json};
use std::time::Duration;

const ONE_NODE: Size = Size { nodes: 1, shards: 1 };
const ONE_SHARD: Size = Size { nodes: 3, shards: 1 };

/// Sends a POST request, and repeats it while the cluster is unavailable.
async fn post(device: &Device, path: &str, body: &Value) -> Answer {
    eventually(path, || async {
        Some(device.post(path, &[], body).await).filter(|answer| answer.status.as_u16() < 500)
    })
    .await
}

fn offset_in(value: &Value) -> usize {
    usize::try_from(number(value, "offset")).expect("an offset is small")
}

/// A bot's reply, with the text that the bot has generated.
struct Reply {
    thread: String,
    id: String,
    path: String,
    text: String,
}

impl Reply {
    async fn start(bot: &Device, thread: &str, timeout_s: u32) -> Self {
        let body = json!({"content": "", "streaming": true, "stream_timeout_seconds": timeout_s});
        let id = text(&bot.send_body(thread, body).await, "id");
        Self {
            thread: thread.to_owned(),
            path: format!("/v1/threads/{thread}/messages/{id}/stream"),
            id,
            text: String::new(),
        }
    }

    /// Appends as a bot must: if the server lacks earlier text, again from the server's offset. Returns the stream's state.
    async fn append(&mut self, bot: &Device, chunk: &str) -> String {
        let mut offset = self.text.len();
        self.text.push_str(chunk);
        loop {
            let result =
                post(bot, &self.path, &json!({"offset": offset, "text": &self.text[offset..]})).await.expect(200);
            if result["accepted"] == true || result["state"] != "open" {
                return text(&result, "state");
            }
            offset = offset_in(&result);
        }
    }

    /// Appends until a checkpoint is stored.
    async fn reach_checkpoint(&mut self, bot: &Device) {
        let before = self.stored(bot).await;
        while self.stored(bot).await["stream"] == before["stream"] {
            assert_eq!(self.append(bot, "wörd ").await, "open");
            tokio::time::sleep(wait::PAUSE).await;
        }
    }

    /// Finishes with the text that the server has.
    async fn finish(&self, bot: &Device) -> Value {
        post(bot, &format!("{}/finish", self.path), &json!({"offset": self.text.len()})).await.expect(200)
    }

    async fn stored(&self, device: &Device) -> Value {
        let path = format!("/v1/messages/{}", self.id);
        eventually(&path, || async { Some(device.get(&path).await).filter(|answer| answer.status == 200) }).await.json()
    }

    async fn closed(&self, device: &Device) -> Value {
        eventually("the stream closes", || async {
            Some(self.stored(device).await).filter(|it| it["stream"]["state"] != "open")
        })
        .await
    }
}

async fn online(device: &Device) -> Socket {
    let mut socket = device.connect().await;
    socket.catch_up().await;
    socket
}

/// The frames up to and including the one that closes a stream, which are acknowledged.
async fn until_closed(socket: &mut Socket) -> Vec<Value> {
    let mut frames = Vec::new();
    loop {
        let frame = socket.next().await;
        socket.ack(&frame).await;
        let is_last = frame["stream"]["state"].as_str().is_some_and(|state| state != "open");
        frames.push(frame);
        if is_last {
            return frames;
        }
    }
}

/// Checks that every chunk among the frames is a part of the text, and returns their number.
fn chunks_of(frames: &[Value], whole: &str) -> usize {
    let chunks: Vec<_> = frames.iter().filter(|frame| frame["t"] == "chunk").collect();
    for chunk in &chunks {
        assert!(whole[offset_in(chunk)..].starts_with(&text(chunk, "text")), "{chunk}");
    }
    chunks.len()
}

/// The text and the edit time that a released client stores. It knows only `msg` and `edit` frames and fetched messages, and ignores
/// any of them whose `edited_at` is earlier than the stored one.
fn released_client(items: &[Value]) -> (String, String) {
    let mut stored = (String::new(), String::new());
    for item in items.iter().filter(|item| matches!(item["t"].as_str(), None | Some("msg" | "edit"))) {
        let edited_at = item["edited_at"].as_str().unwrap_or_default().to_owned();
        if edited_at >= stored.1 {
            stored = (text(item, "content"), edited_at);
        }
    }
    stored
}

async fn applied(cluster: &Cluster) -> u64 {
    let newest = |status: Value| {
        status["shards"][0]["replicas"].as_array()?.iter().filter_map(|it| it["applied"].as_u64()).max()
    };
    eventually("the shard's position", || async { newest(cluster.overview(1).await) }).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_thousand_chunks_cost_at_most_twenty_log_entries_and_one_notification() {
    let cluster = Cluster::start(ONE_SHARD);
    let Some(service) = push::service(&cluster) else { return };
    let (bots, phone) =
        ([1, 2, 3].map(|node| cluster.device(node, "bot", "server")), cluster.device(2, "ann", "phone"));
    push::register(&phone, &service, "/d/phone").await;
    let thread = bots[0].readable_group("Agent", &["ann"]).await;
    let mut tablet = online(&cluster.device(3, "ann", "tablet")).await;
    let before = applied(&cluster).await;

    // The reply lasts longer than its timeout, so the entries of the job that watches it are counted too.
    let mut reply = Reply::start(&bots[0], &thread, 6).await;
    let writing = async {
        let mut pace = tokio::time::interval(Duration::from_millis(7));
        for bot in bots.iter().cycle().take(1_000) {
            pace.tick().await;
            assert_eq!(reply.append(bot, "é").await, "open");
        }
        reply.finish(&bots[1]).await
    };
    let (finished, frames) = tokio::join!(writing, until_closed(&mut tablet));
    assert_eq!((text(&finished, "content"), &finished["edited_at"]), ("é".repeat(1_000), &finished["created_at"]));
    assert!(chunks_of(&frames, &reply.text) > 0);

    let pushed = |id: &str| {
        let is_it = |line: &Value| line["said"]["message_id"] == id;
        service.wait_said("a push", |line| Some(line["said"].clone()).filter(|_| is_it(line)))
    };
    assert_eq!(pushed(&reply.id)["message"]["content"], reply.text);
    let entries = applied(&cluster).await - before;
    assert!(entries <= 20, "{entries} log entries");
    // A second notification of the reply would precede that of a later message.
    pushed(&text(&bots[0].send_text(&thread, "later").await, "id"));
    assert_eq!(service.said().iter().filter(|line| line["said"]["message_id"] == reply.id).count(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_device_that_connects_midway_and_a_released_client_end_with_the_final_text() {
    let cluster = Cluster::shared();
    let (bot, ann) = (cluster.device(1, &unique("bot"), "server"), unique("ann"));
    let [early, midway, late] =
        [(1, "early"), (2, "midway"), (3, "late")].map(|(node, name)| cluster.device(node, &ann, name));
    let thread = bot.readable_group("Agent", &[&ann]).await;
    let mut from_start = online(&early).await;
    let mut reply = Reply::start(&bot, &thread, 60).await;
    reply.reach_checkpoint(&bot).await;
    reply.append(&bot, "after the checkpoint").await;

    let mut from_midway = midway.connect().await;
    let mut seen_midway = from_midway.catch_up().await;
    let so_far = midway.get(&reply.path).await.expect(200);
    assert_eq!(so_far, json!({"state": "open", "offset": reply.text.len(), "content": reply.text}));
    reply.append(&bot, ", and the end").await;
    let finished = reply.finish(&bot).await;
    assert_eq!(finished["stream"], json!({"state": "finished", "offset": reply.text.len()}));
    seen_midway.extend(until_closed(&mut from_midway).await);
    chunks_of(&seen_midway, &reply.text);
    assert_eq!(seen_midway.last().expect("the closing frame")["content"], reply.text);

    let (live, replayed) = (until_closed(&mut from_start).await, late.connect().await.catch_up().await);
    // This client goes offline after the checkpoint, and later fetches the history instead of a replay.
    let checkpoint = live.iter().position(|frame| frame["t"] == "edit").expect("a checkpoint");
    let interrupted = [&live[..=checkpoint], &early.history(&thread).await[..]].concat();
    for items in [&live, &seen_midway, &replayed, &interrupted] {
        assert_eq!(released_client(items), (reply.text.clone(), text(&finished, "created_at")));
    }
    late.finds(&[("q", "checkpoint"), ("thread_id", &thread)], &[&finished]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reader_stops_a_reply_and_the_bot_learns_it_from_its_next_append() {
    let cluster = Cluster::shared();
    let (bot, ann) = (cluster.device(1, &unique("bot"), "server"), cluster.device(2, &unique("ann"), "phone"));
    let mut reply = Reply::start(&bot, &bot.readable_group("Agent", &[&ann.user]).await, 60).await;
    reply.append(&bot, "so far").await;
    let stopped = post(&ann, &format!("{}/stop", reply.path), &json!({})).await.expect(200);
    assert_eq!((&stopped["content"], &stopped["stream"]["state"]), (&json!("so far"), &json!("stopped")));
    assert_eq!(reply.append(&bot, " and more").await, "stopped");
    assert_eq!(reply.finish(&bot).await["content"], "so far");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pipelined_frames_are_appended_in_order_and_reach_only_those_who_may_read_the_message() {
    let cluster = Cluster::start(ONE_NODE);
    let [bot, ann, blocker, former, newcomer] =
        ["bot", "ann", "blocker", "former", "newcomer"].map(|name| cluster.device(1, name, "phone"));
    let thread = bot.readable_group("Agent", &["ann", "blocker", "former"]).await;
    let (mut writer, mut reader) = (online(&bot).await, online(&ann).await);
    let mut others = [online(&blocker).await, online(&former).await, online(&newcomer).await];
    let mut reply = Reply::start(&bot, &thread, 60).await;
    let participants = format!("/v1/threads/{thread}/participants");
    let _added =
        bot.post(&participants, &[("idempotency-key", "k")], &json!({"user_ids": ["newcomer"]})).await.expect(200);
    let _removed = bot.delete(&format!("{participants}/former")).await.expect(204);
    let _blocked = blocker.put("/v1/users/me/blocks/bot", &json!({})).await.expect(204);

    for number in 0..100 {
        let (offset, chunk) = (reply.text.len(), format!("secret{number} "));
        let frame = json!({"t": "append", "request_id": number, "thread_id": reply.thread, "id": reply.id, "offset": offset, "text": chunk});
        writer.say(&frame).await;
        reply.text.push_str(&chunk);
    }
    for number in 0..100 {
        let result = writer.next_of("appended").await;
        assert_eq!((&result["request_id"], &result["accepted"]), (&json!(number), &json!(true)));
    }
    let mut grown = String::new();
    while grown != reply.text {
        let chunk = reader.next_of("chunk").await;
        assert_eq!(offset_in(&chunk), grown.len());
        grown.push_str(&text(&chunk, "text"));
    }
    assert_eq!(blocker.get(&reply.path).await.expect(200)["content"], "");

    // Each socket receives this message after any chunk that was queued for it.
    let marker = ann.readable_group("Other", &["blocker", "former", "newcomer"]).await;
    let marker = ann.send_text(&marker, "marker").await;
    for socket in &mut others {
        loop {
            let frame = socket.next().await;
            assert!(!frame.to_string().contains("secret"), "{frame}");
            if frame["id"] == marker["id"] {
                break;
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_reply_of_a_dead_bot_times_out_with_its_text() {
    let cluster = Cluster::shared();
    let (bot, ann) = (cluster.device(1, &unique("bot"), "server"), cluster.device(2, &unique("ann"), "phone"));
    let thread = bot.readable_group("Agent", &[&ann.user]).await;
    let mut reader = online(&ann).await;
    let mut reply = Reply::start(&bot, &thread, 5).await;
    assert_eq!(reply.append(&bot, "last words").await, "open");
    let closing = until_closed(&mut reader).await.pop().expect("the closing frame");
    assert_eq!((&closing["content"], &closing["stream"]["state"]), (&json!("last words"), &json!("timed_out")));
    assert_eq!(reply.append(&bot, " too late").await, "timed_out");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_all_memory_is_lost_a_dead_bot_keeps_its_checkpoint_and_a_live_bot_repeats_its_text() {
    let cluster = Cluster::start(ONE_NODE);
    let bot = cluster.device(1, "bot", "server");
    let thread = bot.readable_group("Agent", &["ann"]).await;
    let (mut alive, mut dead) = (Reply::start(&bot, &thread, 600).await, Reply::start(&bot, &thread, 5).await);
    dead.reach_checkpoint(&bot).await;
    // The first of these appends may store a checkpoint, and the next one is not due for several seconds.
    for reply in [&mut alive, &mut dead] {
        for chunk in ["only in ", "memory"] {
            assert_eq!(reply.append(&bot, chunk).await, "open");
        }
    }
    let checkpoint = text(&dead.stored(&bot).await, "content");
    cluster.kill(1);
    cluster.restart(1);

    let bot = cluster.device(1, "bot", "server");
    // A checkpoint is stored in the background, so one may have completed just before the kill.
    let (stored, kept) = (alive.stored(&bot).await, text(&dead.stored(&bot).await, "content"));
    assert!(checkpoint.starts_with("wörd ") && kept.starts_with(&checkpoint) && dead.text.starts_with(&kept), "{kept}");
    let beyond = post(&bot, &alive.path, &json!({"offset": alive.text.len() + 1, "text": "x"})).await.expect(200);
    assert_eq!(beyond, json!({"state": "open", "offset": stored["stream"]["offset"], "accepted": false}));
    alive.append(&bot, ", again").await;
    assert_eq!(alive.finish(&bot).await["content"], "only in memory, again");
    let closed = dead.closed(&bot).await;
    assert_eq!((&closed["content"], &closed["stream"]["state"]), (&json!(kept), &json!("timed_out")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reply_continues_after_its_leader_dies_and_the_next_leader_closes_an_abandoned_one() {
    let cluster = Cluster::start(ONE_SHARD);
    let leader = cluster.settled_leaders()[0];
    let survivors: Vec<u16> = cluster.nodes().filter(|node| *node != leader).collect();
    let (doomed, bot) = (cluster.device(leader, "bot", "server"), cluster.device(survivors[0], "bot", "server"));
    let thread = bot.readable_group("Agent", &["ann"]).await;
    let mut reader = online(&cluster.device(survivors[1], "ann", "phone")).await;
    let mut reply = Reply::start(&doomed, &thread, 600).await;
    for _ in 0..20 {
        reply.append(&doomed, "before ").await;
    }
    let abandoned = Reply::start(&doomed, &bot.readable_group("Other", &["bob"]).await, 4).await;
    cluster.kill(leader);
    for _ in 0..20 {
        assert_eq!(reply.append(&bot, "after ").await, "open");
    }
    assert_eq!(reply.finish(&bot).await["content"], "before ".repeat(20) + &"after ".repeat(20));
    let frames = until_closed(&mut reader).await;
    chunks_of(&frames, &reply.text);
    assert_eq!(released_client(&frames).0, reply.text);
    assert_eq!(abandoned.closed(&bot).await["stream"]["state"], "timed_out");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn readers_see_only_text_that_the_send_hook_has_reviewed() {
    let (cluster, receiver) = (Cluster::start(ONE_NODE), Receiver::start());
    configure_hook(&cluster, 1, &receiver, "timeout_ms = 4000");
    let (bot, ann) = (cluster.device(1, "bot", "server"), cluster.device(1, "ann", "phone"));
    let thread = bot.readable_group("Agent", &["ann"]).await;
    let mut reader = online(&ann).await;
    let mut replies = Vec::new();
    for _ in 0..3 {
        replies.push(Reply::start(&bot, &thread, 60).await);
    }
    // Once the last one has a checkpoint, the first checkpoint of the others is due too.
    let [stopped, rejected, replaced] = &mut replies[..] else { unreachable!("there are three") };

    receiver.respond(HOOK, 200, r#"{"action": "replace", "content": "[removed]"}"#);
    replaced.append(&bot, "secret").await;
    replaced.reach_checkpoint(&bot).await;
    replaced.append(&bot, "secret").await;
    assert_eq!(ann.get(&replaced.path).await.expect(200)["content"], "[removed]");
    assert_eq!(replaced.finish(&bot).await["content"], "[removed]");
    // The first append stores a checkpoint, and the second is only buffered.
    for _ in 0..2 {
        stopped.append(&bot, "secret").await;
    }
    assert_eq!(post(&ann, &format!("{}/stop", stopped.path), &json!({})).await.expect(200)["content"], "[removed]");

    receiver.respond(HOOK, 200, r#"{"action": "reject", "reason": "No secrets."}"#);
    let finish = post(&bot, &format!("{}/finish", rejected.path), &json!({"content": "secret"})).await;
    assert_eq!(finish.expect_problem(403, "forbidden")["detail"], "No secrets.");
    post(&bot, &rejected.path, &json!({"text": "secret"})).await.expect_problem(403, "forbidden");
    assert_eq!(rejected.stored(&ann).await["stream"]["state"], "stopped");
    for _ in 0..3 {
        let frames = json!(until_closed(&mut reader).await).to_string();
        assert!(!frames.contains("secret") && !frames.contains("wörd"), "{frames}");
    }
}
