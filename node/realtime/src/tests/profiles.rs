//! Tests of frames about profiles.

use super::cluster::Cluster;
use messenger_proto::command::{Op, SetBlock};
use messenger_proto::ids::UserId;
use messenger_proto::model::TextChange;
use messenger_proto::profile::{Name, NameChange, UpdateProfile};
use messenger_proto::slot::Slot;
use serde_json::{Value, json};

fn user(name: &str) -> UserId {
    UserId::new(name).unwrap()
}

impl Cluster {
    /// Has Bob call himself something and say something.
    async fn bob_says(&self, name: &str, status: &str) {
        let name = Name { text: name.to_owned(), words: Vec::new(), parts: Vec::new() };
        let op = Op::UpdateProfile(UpdateProfile {
            user: user("bob"),
            display_name: Some(NameChange { to: Some(Box::new(name)) }),
            first_name: None,
            last_name: None,
            picture: None,
            status_message: Some(TextChange { to: Some(status.to_owned()) }),
            metadata: None,
            status: None,
            if_match: None,
        });
        self.command(Slot::of_user(&user("bob")), op).await.unwrap();
    }

    async fn block(&self, by: &str, whom: &str) {
        let op = Op::SetBlock(SetBlock { user: user(by), other: user(whom), present: true });
        self.command(Slot::of_user(&user(by)), op).await.unwrap();
    }
}

/// Whose profile a frame is of, and what it says.
fn told(frame: &Value) -> Vec<Value> {
    ["user_id", "display_name", "status_message"].map(|member| frame[member].clone()).to_vec()
}

#[tokio::test]
async fn those_who_share_a_thread_and_one_s_other_devices_hear_of_a_profile_once() {
    let cluster = Cluster::start(2).await;
    let threads = [cluster.group("ann", &["bob", "eve"]).await, cluster.group("bob", &["ann", "eve"]).await];
    let (mut ann, mut eve) = (cluster.online(1, "ann", "phone").await, cluster.online(2, "eve", "phone").await);
    let mut own = cluster.online(2, "bob", "tablet").await;
    cluster.block("bob", "eve").await;
    cluster.bob_says("Bob", "here").await;
    cluster.bob_says("Robert", "away").await;
    // In each thread's stream, what changed comes before what is sent then.
    for thread in &threads {
        cluster.say(thread.id, "ann", 1, 1).await;
    }
    for (device, sees_status) in [(&mut ann, true), (&mut eve, false), (&mut own, true)] {
        let (mut heard, mut messages) = (Vec::new(), 0);
        while messages < threads.len() {
            let frame = device.next().await;
            match frame["t"].as_str() {
                Some("msg") => messages += 1,
                Some("user") => heard.push(told(&frame)),
                Some("changed") => assert_eq!(frame["what"], "blocks"),
                other => assert_eq!(other, Some("presence")),
            }
        }
        let status = |text: &str| if sees_status { json!(text) } else { Value::Null };
        let expected =
            [vec![json!("bob"), json!("Bob"), status("here")], vec![json!("bob"), json!("Robert"), status("away")]];
        assert_eq!(heard, expected);
    }
}

#[tokio::test]
async fn who_blocks_somebody_hears_nothing_of_its_profile() {
    let cluster = Cluster::start(1).await;
    let thread = cluster.group("ann", &["bob"]).await;
    cluster.block("ann", "bob").await;
    let mut ann = cluster.online(1, "ann", "phone").await;
    cluster.bob_says("You know who", "look at me").await;
    cluster.say(thread.id, "ann", 1, 1).await;
    assert_eq!(ann.next().await["t"], json!("msg"));
}
