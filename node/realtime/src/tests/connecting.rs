//! Tests of the cost and the pacing of new connections.

use super::cluster::Cluster;
use messenger_admission::overload::Priority;
use messenger_fixtures::SHARDS;
use messenger_proto::changed::Collection;
use messenger_proto::ids::UserId;
use messenger_proto::sidebar::SetSidebar;
use messenger_proto::slot::Slot;
use serde_json::json;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::task::JoinSet;

#[tokio::test]
async fn connecting_costs_a_few_queries_per_shard_and_none_per_thread() {
    let cluster = Cluster::start(1).await;
    for _ in 0..100 {
        cluster.group("alice", &["bob"]).await;
    }
    let mut devices = [cluster.online(1, "alice", "phone").await, cluster.online(1, "bob", "phone").await];
    for device in &mut devices {
        device.expect("presence").await;
    }
    assert_eq!(cluster.shared.resumes.load(Ordering::SeqCst), 2 * u64::from(SHARDS));
    let queries = cluster.shared.queries.load(Ordering::SeqCst) / 2;
    assert!(queries <= 15, "{queries} queries per device");
}

#[tokio::test]
async fn a_new_device_is_listed_during_its_replay_and_before_caught_up() {
    let cluster = Cluster::start(1).await;
    let thread = cluster.group("alice", &["bob"]).await.id;
    cluster.say(thread, "alice", 1, 10).await;
    // The first device creates the profile, whose command could otherwise share a call with the listing.
    let _laptop = cluster.online(1, "bob", "laptop").await;
    cluster.shared.listing.send_replace(false);
    let mut bob = cluster.connect(1, "bob", "phone", "").await;
    bob.expect("msg").await;
    bob.say(&json!({"t": "auth", "token": cluster.token("bob", "phone")})).await;
    let (_, before) = bob.until("authenticated").await;
    assert!(before.iter().all(|frame| frame["t"] != "caught_up"), "{before:?}");
    cluster.shared.listing.send_replace(true);
    bob.caught_up().await;
}

#[tokio::test]
async fn a_storm_delays_new_replays_but_not_sends_or_the_repair_of_a_live_device() {
    let cluster = Cluster::start(1).await;
    let thread = cluster.group("alice", &["bob", "carol"]).await.id;
    let mut bob = cluster.online(1, "bob", "phone").await;
    let mut storm = JoinSet::new();
    for number in 0..500 * messenger_raft::blocking::cores() {
        let (node, user) = (cluster.nodes[0].clone(), UserId::new(&format!("u{number}")).unwrap());
        // The set keeps each turn as the result of its task.
        storm.spawn(async move { node.turn(Priority::Resume, &user).await });
    }
    let mut carol = cluster.connect(1, "carol", "phone", "").await;
    cluster.deaf(true);
    cluster.say(thread, "alice", 1, 10).await;
    cluster.deaf(false);
    cluster.reset_streams();
    bob.expect("msg").await;
    let joined = cluster.group("alice", &["carol"]).await.id;
    carol.send(thread, "hello").await;
    let (_, before) = carol.until("sent").await;
    assert!(before.iter().all(|frame| frame["thread_id"].is_null()), "{before:?}");

    drop(storm);
    let replay = carol.caught_up().await;
    for id in [thread, joined] {
        assert!(replay.iter().any(|frame| frame["thread_id"] == json!(id.to_string())), "{replay:?}");
    }
}

#[tokio::test]
async fn a_resume_id_is_confirmed_until_another_client_uses_the_device() {
    let cluster = Cluster::start(1).await;
    cluster.group("alice", &["bob"]).await;
    let revisions = async |device: &str, id: Option<&str>| {
        let params = id.map(|id| format!("?resume_id={id}")).unwrap_or_default();
        cluster.connect(1, "bob", device, &params).await.expect("caught_up").await.get("revisions").cloned()
    };
    let resume = async |id: &str| revisions("phone", Some(id)).await.unwrap()["resume_id"].as_str().unwrap().to_owned();
    let first = resume("new").await;
    assert_eq!(revisions("laptop", None).await, None);
    assert_eq!(resume(&first).await, first);

    assert_eq!(revisions("phone", None).await, None);
    let second = resume(&first).await;
    assert_ne!(second, first, "a client without a resume id has used the device");
    assert_eq!(resume(&second).await, second);
    resume("new").await;
    assert_ne!(resume(&second).await, second, "a client with another resume id has used the device");
}

#[tokio::test]
async fn a_collection_that_changes_while_a_stream_is_interrupted_is_reported() {
    let cluster = Cluster::start(1).await;
    let mut bob = cluster.online(1, "bob", "phone").await;
    let user = UserId::new("bob").unwrap();
    cluster.deaf(true);
    let change = SetSidebar { user: user.clone(), based_on: 0, sections: Vec::new() };
    cluster.command(Slot::of_user(&user), change.into()).await.unwrap();
    cluster.deaf(false);
    cluster.reset_streams();
    for what in Collection::ALL {
        assert_eq!(bob.expect("changed").await["what"], json!(what));
    }

    cluster.deaf(true);
    cluster.group("alice", &["bob"]).await;
    cluster.deaf(false);
    cluster.reset_streams();
    let (_, before) = bob.until("thread").await;
    assert!(before.iter().all(|frame| frame["t"] != "changed"), "{before:?}");
}

#[tokio::test]
async fn nothing_is_replayed_until_the_resume_id_of_another_client_is_cleared() {
    let cluster = Cluster::start(1).await;
    let thread = cluster.group("alice", &["bob"]).await.id;
    cluster.connect(1, "bob", "phone", "?resume_id=new").await.caught_up().await;
    cluster.say(thread, "alice", 1, 10).await;
    cluster.shared.sets_resume_ids.send_replace(false);
    let mut bob = cluster.connect(1, "bob", "phone", "").await;
    // A replay that did not wait would have arrived by then.
    tokio::time::sleep(Duration::from_millis(200)).await;
    bob.say(&json!({"t": "auth", "token": cluster.token("bob", "phone")})).await;
    let (_, before) = bob.until("authenticated").await;
    assert!(before.iter().all(|frame| frame["thread_id"].is_null()), "{before:?}");
    cluster.shared.sets_resume_ids.send_replace(true);
    let replay = bob.caught_up().await;
    assert!(replay.iter().any(|frame| frame["t"] == "msg"), "{replay:?}");
}
