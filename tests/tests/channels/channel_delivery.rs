//! Tests of live delivery in channels, and of channels in the Rust client, the terminal chat and the benchmark.

use messenger_client::readable::{ChannelChange, ChannelQuery, NewChannel, TextDraft, Visibility};
use messenger_client::{Rest, RestConfig, Servers, TokenSource, fresh_key};
use messenger_proto::ids::{ClientSeq, UserId};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::socket::Socket;
use messenger_tests::talker::Talker;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

/// A Rust client of the device, which retries while the cluster is unavailable.
pub(crate) fn rest(device: &Device) -> Rest {
    let servers = Servers::new(vec![device.http.addr().to_string().parse().expect("an address")]).expect("one server");
    let config = RestConfig::new(servers, TokenSource::fixed(device.token()));
    Rest::new(RestConfig { deadline: messenger_tests::wait::PATIENCE, ..config })
}

pub(crate) fn user_id(device: &Device) -> UserId {
    UserId::new(&device.user).expect("a valid user id")
}

/// Creates a public channel, and returns its id.
pub(crate) async fn channel(owner: &Device, title: &str, others: &[&Device]) -> String {
    let mut new = NewChannel::new(title, Visibility::Public);
    new.participants = others.iter().copied().map(user_id).collect();
    rest(owner).create_channel(&new, &fresh_key()).await.expect("the channel is created").id.to_string()
}

pub(crate) async fn online(device: &Device) -> Socket {
    let mut socket = device.connect().await;
    socket.catch_up().await;
    socket
}

/// The frames up to and including the first one that matches.
async fn frames_until(socket: &mut Socket, is_last: impl Fn(&Value) -> bool) -> Vec<Value> {
    let mut frames = Vec::new();
    while !frames.last().is_some_and(&is_last) {
        frames.push(socket.next().await);
    }
    frames
}

#[tokio::test]
async fn a_read_reaches_only_the_readers_other_devices_even_if_they_were_offline() {
    let cluster = Cluster::shared();
    let (ann, bob) = (cluster.device(1, &unique("ann"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let (tablet, laptop) = (cluster.device(3, &bob.user, "tablet"), cluster.device(1, &bob.user, "laptop"));
    let thread = channel(&ann, &unique("reads"), &[&bob]).await;
    let (mut at_ann, mut at_phone, mut at_tablet) = (online(&ann).await, online(&bob).await, online(&tablet).await);

    let message = ann.send_text(&thread, "first").await;
    let frame = at_phone.next_of("msg").await;
    at_phone.ack(&frame).await;
    bob.read(&thread, &text(&message, "id")).await;
    let read = at_tablet.next_of("read").await;
    assert_eq!((&read["by"], &read["up_to"], &read["thread_id"]), (&json!(bob.user), &message["id"], &json!(thread)));

    let replayed = laptop.connect().await.catch_up().await;
    let kinds: Vec<_> = replayed.iter().map(|frame| text(frame, "t")).filter(|t| t == "msg" || t == "read").collect();
    assert_eq!(kinds, ["msg", "read"], "{replayed:?}");

    // Events of one shard stay in order, so a receipt would arrive before this message.
    ann.send_text(&thread, "second").await;
    for socket in [&mut at_ann, &mut at_phone] {
        let frames = frames_until(socket, |frame| frame["content"] == "second").await;
        assert!(frames.iter().all(|frame| frame["t"] != "read" && frame["t"] != "delivered"), "{frames:?}");
    }
}

#[tokio::test]
async fn acknowledged_messages_are_not_replayed() {
    let cluster = Cluster::shared();
    let (ann, bob) = (cluster.device(1, &unique("ann"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let thread = channel(&ann, &unique("acks"), &[&bob]).await;
    let mut socket = online(&bob).await;
    ann.send_text(&thread, "once").await;
    let frame = socket.next_of("msg").await;
    socket.ack(&frame).await;
    socket.close().await;
    let is_stored = async || bob.connect().await.catch_up().await.iter().all(|frame| frame["t"] != "msg").then_some(());
    eventually("the acknowledgement is stored", is_stored).await;
}

#[tokio::test]
async fn presence_is_not_shared_through_a_channel() {
    let cluster = Cluster::shared();
    let [ann, early, late, friend] =
        ["ann", "early", "late", "friend"].map(|name| cluster.device(1, &unique(name), "phone"));
    channel(&ann, &unique("presence"), &[&early, &late, &friend]).await;
    ann.group("friends", &[&friend.user]).await;
    late.group("friends", &[&friend.user]).await;
    let (_early, mut at_friend) = (online(&early).await, online(&friend).await);
    let mut at_ann = online(&ann).await;
    let is_friend = |frame: &Value, status: &str| frame["user_id"] == friend.user && frame["status"] == status;
    let mut frames = frames_until(&mut at_ann, |frame| is_friend(frame, "online")).await;

    // Once the friend has this update, the node has delivered it to all its recipients.
    let _late = online(&late).await;
    at_friend.next_where("presence", |frame| frame["user_id"] == late.user).await;
    at_friend.say(&json!({"t": "presence", "status": "away"})).await;
    frames.extend(frames_until(&mut at_ann, |frame| is_friend(frame, "away")).await);
    frames.retain(|frame| frame["t"] == "presence" && frame["user_id"] != friend.user);
    assert_eq!(frames, [] as [Value; 0]);
}

#[tokio::test]
async fn the_rust_client_finds_previews_joins_and_manages_a_channel() {
    let cluster = Cluster::shared();
    let (ann, bob) = (cluster.device(1, &unique("ann"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let (owner, visitor, title) = (rest(&ann), rest(&bob), unique("client"));
    let id = channel(&ann, &title, &[]).await.parse().expect("a thread id");
    owner.send_text(id, &TextDraft::new(ClientSeq(1), "welcome")).await.unwrap();

    let mut query = ChannelQuery::default();
    query.words = Some(title);
    let found = visitor.channels(&query).await.unwrap().channels;
    assert_eq!(found.iter().map(|it| (it.id, it.member_count, it.joined)).collect::<Vec<_>>(), [(id, 1, false)]);
    assert_eq!(visitor.preview_channel(id, 10).await.unwrap()[0].content(), Some("welcome"));
    assert!(visitor.join_channel(id).await.unwrap().is_channel());
    assert!(visitor.threads(None, None).await.unwrap().threads[0].thread.is_channel());

    let first = visitor.members(id, Some(1), None).await.unwrap();
    let second = visitor.members(id, Some(1), first.next_cursor.as_deref()).await.unwrap();
    let members = [&first, &second].map(|page| (page.member_count, page.participants[0].user_id.clone()));
    assert_eq!(members, [(2, user_id(&ann)), (2, user_id(&bob))]);

    let mut socket = online(&bob).await;
    let mut change = ChannelChange::default();
    (change.visibility, change.archived) = (Some(Visibility::Private), Some(true));
    let changed = owner.update_channel(id, &change).await.unwrap();
    assert_eq!((changed.visibility, changed.archived), (Visibility::Private, true));
    let updated = socket.next_where("thread", |frame| frame["op"] == "updated").await;
    assert_eq!(
        updated["channel"],
        json!({"visibility": "private", "default": false, "archived": true, "hide_members": false})
    );
    assert!(visitor.channel(id).await.unwrap().joined);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_terminal_chat_joins_a_channel_by_name_and_shows_its_history() {
    let cluster = Cluster::shared();
    let (ann, bob, title) = (cluster.device(1, &unique("ann"), "phone"), unique("bob"), unique("lobby"));
    let thread = channel(&ann, &title, &[]).await;
    ann.send_text(&thread, "before the join").await;
    let mut at_ann = online(&ann).await;

    let mut chat = Talker::start_in(&cluster, 2, &bob, "terminal", &["--channel", &title]);
    chat.sees(&format!("#{title}"));
    chat.sees("before the join");
    ann.send_text(&thread, "after the join").await;
    chat.sees("after the join");
    chat.types("hello everyone");
    at_ann.next_where("msg", |frame| frame["content"] == "hello everyone").await;
    chat.types("/who");
    chat.sees("showing 2 of 2 members");
    chat.leave();

    let (member, mut other) = (unique("cat"), String::new());
    for _ in 0..2 {
        let private = json!({"type": "CHANNEL", "title": title, "participants": [member]});
        other = messenger_tests::device::text(&ann.post("/v1/threads", &[], &private).await.expect(201), "id");
    }
    let (server, data) = (format!("http://{}", cluster.client_addr(1)), cluster.data().display().to_string());
    for (name, error) in [(title, other.as_str()), (unique("missing"), "there is no channel named")] {
        let output =
            cluster.messenger(&["chat", "--as", &member, "--channel", &name, "--server", &server, "--data", &data]);
        assert!(!output.status.success() && String::from_utf8_lossy(&output.stderr).contains(error), "{output:?}");
    }
}

#[test]
fn the_channel_benchmark_reaches_every_online_member() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let (server, data) = (format!("http://{}", cluster.client_addr(1)), cluster.data().display().to_string());
    let size = "bench channel --members=12 --online=4 --messages=1 --joins=1 --output=json";
    let output = cluster.messenger(&size.split(' ').chain(["--server", &server, "--data", &data]).collect::<Vec<_>>());
    assert!(output.status.success(), "{output:?}");
    let report: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
    assert_eq!((&report["large"]["members"], &report["small"]["members"]), (&json!(12), &json!(5)), "{report}");
    assert!(report["large"]["send"]["reached_all"]["p99_ms"].as_f64() > Some(0.0), "{report}");
    assert!(report["join_ratio"]["response"].as_f64() > Some(0.0), "{report}");
    assert_eq!(report["receipt_and_presence_frames"], 0, "{report}");
}

#[tokio::test]
async fn a_large_channel_announces_its_number_of_members_and_a_removed_member_receives_nothing_later() {
    let cluster = Cluster::shared();
    let [ann, bob, cy] =
        [(1, "ann"), (2, "bob"), (2, "cy")].map(|(node, name)| cluster.device(node, &unique(name), "phone"));
    let id = channel(&ann, &unique("crowd"), &[&bob, &cy]).await;
    let (path, crowd) = (format!("/v1/threads/{id}/participants"), unique("crowd"));
    let add = async |numbers: std::ops::Range<u32>| {
        let users: Vec<String> = numbers.map(|number| format!("{crowd}-{number}")).collect();
        let _ = ann.post(&path, &[], &json!({"user_ids": users})).await.expect(200);
    };
    add(0..240).await;
    let (mut staying, mut leaving) = (online(&bob).await, online(&cy).await);
    add(240..340).await;
    let _ = ann.delete(&format!("{path}/{}", cy.user)).await.expect(204);
    let last = ann.send_text(&id, "after the removal").await;

    let frames = frames_until(&mut staying, |frame| frame["id"] == last["id"]).await;
    let counts = &frames[..frames.len() - 1];
    assert!(counts.len() < 20 && counts.iter().all(|frame| frame["t"] == "members"), "{frames:?}");
    assert_eq!(counts.last().expect("a count precedes the message")["member_count"], 342);

    let removal = frames_until(&mut leaving, |frame| frame["t"] != "members").await.pop().expect("a frame");
    assert_eq!((&removal["op"], &removal["user_id"]), (&json!("participant_removed"), &json!(cy.user)));
    let other = channel(&ann, &unique("other"), &[&cy]).await;
    let later = frames_until(&mut leaving, |frame| frame["thread_id"] == json!(other)).await;
    assert!(later.iter().all(|frame| frame["thread_id"] != json!(id)), "{later:?}");

    let replay = cluster.device(3, &bob.user, "new").connect().await.catch_up().await;
    assert!(replay.len() < 10, "{replay:?}");
}
