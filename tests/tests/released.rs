//! Tests of data from released versions: it opens whole, and reads answer what they did then.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use messenger_proto::version::Versions;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::Device;
use messenger_tests::device::{ids, text};
use messenger_tests::released;
use serde_json::{Value, json};
use std::collections::HashMap;
use tokio::sync::Mutex;

/// The released clusters all use the same ports.
static PORTS: Mutex<()> = Mutex::const_new(());

/// What of a recorded answer today's does not say, each with its path in it; members may have been added since.
fn differences(path: &str, recorded: &Value, now: &Value, found: &mut Vec<String>) {
    match (recorded, now) {
        (Value::Object(recorded), Value::Object(now)) => {
            for (name, value) in recorded {
                differences(&format!("{path}.{name}"), value, now.get(name).unwrap_or(&Value::Null), found);
            }
        }
        (Value::Array(recorded), Value::Array(now)) if recorded.len() == now.len() => {
            for (place, (recorded, now)) in recorded.iter().zip(now).enumerate() {
                differences(&format!("{path}[{place}]"), recorded, now, found);
            }
        }
        (recorded, now) if recorded != now => found.push(format!("{path}: {recorded} became {now}")),
        _ => {}
    }
}

async fn sign_in(cluster: &Cluster, username: &str) -> Device {
    let credentials = json!({"username": username, "password": "correct horse battery", "device_id": "test"});
    let session = cluster.device(1, "ann", "phone").post("/v1/auth/login", &[], &credentials).await.expect(200);
    Device::new(cluster.client_addr(1), &text(&session["user"], "user_id"), "test", text(&session, "access_token"))
}

async fn compare(cluster: &Cluster, release: &str) {
    let recorded = std::fs::read_to_string(released::folder(release).join("answers.json"));
    let recorded: Vec<Value> = serde_json::from_str(&recorded.expect("answers were recorded")).expect("they are JSON");
    assert!(recorded.len() > 20, "{}", recorded.len());
    let mut accounts = HashMap::new();
    let mut found = Vec::new();
    for (turn, row) in (0_u16..).zip(&recorded) {
        let (node, path) = (turn % 3 + 1, text(row, "path"));
        let (user, device) = if let Some(username) = row["login"].as_str() {
            if !accounts.contains_key(username) {
                accounts.insert(username, sign_in(cluster, username).await);
            }
            (username.to_owned(), accounts[username].at(cluster.client_addr(node)))
        } else {
            (text(row, "user"), cluster.device(node, &text(row, "user"), "phone"))
        };
        let answer = device.get(&path).await;
        match row["base64"].as_str() {
            Some(file) => assert!(STANDARD.encode(&answer.body) == file, "{user} {path} differs: {}", answer.status),
            None => differences(&format!("{user} {path}"), &row["answer"], &answer.expect(200), &mut found),
        }
    }
    assert!(
        found.is_empty(),
        "{}",
        found.join(
            "
"
        )
    );
}

#[tokio::test]
async fn data_of_the_first_release_say_what_they_said_and_can_be_added_to() {
    opens_and_accepts_writes(released::FIRST).await;
}

#[tokio::test]
async fn data_of_the_second_release_gives_the_same_responses_and_accepts_writes() {
    opens_and_accepts_writes(released::SECOND).await;
}

async fn opens_and_accepts_writes(release: &str) {
    let _ports = PORTS.lock().await;
    let cluster = Cluster::released(release);
    assert_eq!(cluster.status(1)["version"], Versions::SPOKEN.newest.0);
    compare(&cluster, release).await;

    let ann = cluster.device(2, "ann", "new-phone");
    let threads = ann.get("/v1/threads").await.expect(200);
    let thread = threads["threads"][0]["id"].as_str().expect("she has threads").to_owned();
    let before = ids(&ann.history(&thread).await);
    let sent = text(&ann.send(&thread, "and on it goes").await, "id");
    for node in cluster.nodes() {
        cluster.kill(node);
    }
    for node in cluster.nodes() {
        cluster.start_node(node);
    }
    cluster.wait_ready();
    // The connection that she had went with its node.
    let after = ids(&cluster.device(3, "ann", "new-phone").history(&thread).await);
    assert_eq!(after.len(), before.len() + 1);
    assert!(after.contains(&sent), "{sent} is not in {after:?}");
}
