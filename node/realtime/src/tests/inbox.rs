//! Tests of frames for one's own settings of threads.

use super::cluster::Cluster;
use messenger_fixtures::plain;
use messenger_proto::command::{Bearer, Command, CreateThread, Op};
use messenger_proto::ids::{DeviceId, Millis, ThreadId, UserId};
use messenger_proto::inbox::{SetThreadSettings, ThreadState};
use messenger_proto::model::ThreadKind;
use messenger_proto::slot::Slot;
use serde_json::{Value, json};

/// Alice archives a thread on her phone, or takes it back.
async fn archive(cluster: &Cluster, thread: ThreadId, archived: bool) {
    let op = Op::SetThreadSettings(SetThreadSettings {
        thread,
        user: UserId::new("alice").unwrap(),
        muted_until: None,
        archived: Some(archived),
        favourite: None,
        hidden: None,
        state: None,
        marked_unread: None,
        level: None,
    });
    let bearer = Some(Bearer { device: DeviceId::new("phone").unwrap(), issued_at: Millis(1) });
    cluster.command_as(Command { bearer, ..plain(op) }, Slot::of_thread(thread)).await;
}

fn kinds(frames: &[Value]) -> Vec<&str> {
    frames.iter().map(|frame| frame["t"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_user_s_other_devices_are_told_and_nobody_else_is() {
    let cluster = Cluster::start(2).await;
    let thread = cluster.group("alice", &["bob"]).await;
    let mut phone = cluster.online(1, "alice", "phone").await;
    let mut tablet = cluster.online(2, "alice", "tablet").await;
    let mut bob = cluster.online(1, "bob", "d").await;
    archive(&cluster, thread.id, true).await;
    let told = tablet.expect("me").await;
    let expected = json!({
        "frame_seq": told["frame_seq"], "t": "me", "thread_id": thread.id.to_string(), "at": told["at"],
        "muted_until": null, "archived": true, "favourite": false, "hidden": false, "state": "accepted",
    });
    assert_eq!(told, expected);
    let sent = cluster.say(thread.id, "bob", 1, 8).await;
    for device in [&mut phone, &mut bob] {
        let (heard, before) = device.until("msg").await;
        assert_eq!(heard["id"], json!(sent.id.to_string()));
        assert!(!kinds(&before).contains(&"me"), "{before:?}");
    }
    archive(&cluster, thread.id, true).await;
    let laptop = cluster.connect(1, "alice", "laptop", "").await.caught_up().await;
    assert_eq!(kinds(&laptop), ["thread", "msg", "me"], "a device that was away is told as well");
    assert_eq!((&laptop[0]["thread"]["me"]["archived"], &laptop[2]["archived"]), (&json!(true), &json!(true)));
    let phone = cluster.connect(2, "alice", "phone", "").await.caught_up().await;
    assert_eq!(kinds(&phone), ["thread", "msg"]);
}

#[tokio::test]
async fn a_request_shows_neither_of_the_two_to_the_other_before_it_is_accepted() {
    let cluster = Cluster::start(2).await;
    let user = |name: &str| UserId::new(name).unwrap();
    let thread = ThreadId(rand::random());
    let op = Op::CreateThread(CreateThread {
        thread,
        kind: ThreadKind::OneToOne,
        creator: user("eve"),
        others: vec![user("bob")],
        title: None,
        description: None,
        access: None,
        requests: vec![user("bob")],
        encryption: messenger_proto::model::Encryption::E2e,
        channel: None,
        metadata: None,
        name_permit: None,
        membership: None,
        managed: None,
    });
    cluster.command(Slot::of_thread(thread), op).await.unwrap();
    let known = cluster.group("ann", &["bob", "eve"]).await;
    let mut bob = cluster.connect(1, "bob", "phone", "").await;
    let replayed = bob.caught_up().await;
    let made = replayed.iter().find(|frame| frame["thread_id"] == json!(thread.to_string())).unwrap();
    assert_eq!(made["thread"]["me"]["state"], json!("requested"));
    let mut eve = cluster.online(2, "eve", "phone").await;
    let types = |thread: ThreadId| json!({"t": "typing", "thread_id": thread.to_string()});
    eve.say(&types(thread)).await;
    bob.say(&types(thread)).await;
    eve.say(&types(known.id)).await;
    bob.say(&types(known.id)).await;
    for device in [&mut eve, &mut bob] {
        assert_eq!(
            device.expect("typing").await["thread_id"],
            json!(known.id.to_string()),
            "of the other thread alone"
        );
    }
    let sent = cluster.say(thread, "eve", 1, 8).await;
    for device in [&mut eve, &mut bob] {
        assert_eq!(device.expect("msg").await["id"], json!(sent.id.to_string()));
    }
    let taken = cluster.acknowledgements();
    bob.ack().await;
    while cluster.acknowledgements() == taken {
        tokio::task::yield_now().await;
    }
    let answer = Op::SetThreadSettings(SetThreadSettings {
        thread,
        user: user("bob"),
        muted_until: None,
        archived: None,
        favourite: None,
        hidden: None,
        state: Some(ThreadState::Accepted),
        marked_unread: None,
        level: None,
    });
    // Whatever eve was told of it would come before this.
    cluster.say(thread, "eve", 2, 8).await;
    assert!(!kinds(&eve.until("msg").await.1).contains(&"delivered"));
    cluster.command(Slot::of_thread(thread), answer).await.unwrap();
    assert_eq!(eve.expect("delivered").await["id"], json!(sent.id.to_string()));
    assert_eq!(bob.expect("me").await["state"], json!("accepted"));
    bob.say(&types(thread)).await;
    assert_eq!(eve.expect("typing").await["thread_id"], json!(thread.to_string()));
}
