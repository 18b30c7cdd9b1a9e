//! Tests of the limit on typing indicators in channels.

use super::cluster::Cluster;
use messenger_proto::ephemeral::{Ephemeral, Typing};
use messenger_proto::ids::UserId;

#[tokio::test]
async fn only_three_members_of_a_channel_are_shown_typing() {
    let cluster = Cluster::start(1).await;
    let (crowded, quiet) = (cluster.group("alice", &["bob"]).await.id, cluster.group("alice", &["bob"]).await.id);
    let mut bob = cluster.online(1, "bob", "phone").await;
    let typists = (0..20).map(|number| (crowded, format!("user{number}"), true));
    for (thread, user, channel) in typists.chain([(quiet, "alice".to_owned(), false)]) {
        let user = UserId::new(&user).unwrap();
        let typing = Typing { thread, user, stop: false, away: Vec::new(), version: 0, channel };
        cluster.nodes[0].tell(&Ephemeral::Typing(typing));
    }
    let mut shown = Vec::new();
    while !shown.iter().any(|user| user == "alice") {
        shown.push(bob.expect("typing").await["user_id"].as_str().unwrap().to_owned());
    }
    // Every indicator is in the mailbox or sent by now, but the mailbox does not keep their order.
    while shown.len() < 4 {
        shown.push(bob.expect("typing").await["user_id"].as_str().unwrap().to_owned());
    }
    cluster.say(quiet, "alice", 1, 8).await;
    let (_, rest) = bob.until("msg").await;
    assert!(rest.iter().all(|frame| frame["t"] != "typing"), "{rest:?}");
    shown.sort();
    assert_eq!(shown, ["alice", "user0", "user1", "user2"]);
}
