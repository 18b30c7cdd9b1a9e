//! Tests of data from released versions: it opens whole, and reads answer what they did then.

mod migration;

use crate::moderation::compliance::sha256;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use messenger_proto::version::Versions;
use messenger_tests::cluster::{Cluster, Endpoints, Size, ports};
use messenger_tests::device::Device;
use messenger_tests::device::{ids, text};
use messenger_tests::{released, wait};
use serde_json::{Value, json};
use std::collections::HashMap;
use tokio::sync::Mutex;

/// The released clusters all use the same ports.
pub static PORTS: Mutex<()> = Mutex::const_new(());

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

pub async fn sign_in(cluster: &Cluster, username: &str) -> Device {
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
        if row["until"].as_str().is_some_and(|until| until.parse::<Timestamp>().expect("a time") < Timestamp::now()) {
            continue;
        }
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

#[tokio::test]
async fn data_of_the_third_release_gives_the_same_responses_and_accepts_writes() {
    opens_and_accepts_writes(released::THIRD).await;
}

#[tokio::test]
async fn data_of_the_fourth_release_gives_the_same_responses_and_accepts_writes() {
    opens_and_accepts_writes(released::FOURTH).await;
}

#[tokio::test]
async fn data_of_the_fifth_release_gives_the_same_responses_and_accepts_writes() {
    opens_and_accepts_writes(released::FIFTH).await;
}

#[tokio::test]
async fn data_of_the_sixth_release_gives_the_same_responses_and_accepts_writes() {
    opens_and_accepts_writes(released::SIXTH).await;
}

#[tokio::test]
async fn an_encrypted_backup_of_the_fifth_release_is_restored_with_its_log() {
    restores_with_its_log(released::FIFTH).await;
}

#[tokio::test]
async fn an_encrypted_backup_of_the_sixth_release_is_restored_with_its_log() {
    restores_with_its_log(released::SIXTH).await;
}

#[tokio::test]
async fn backups_of_the_first_four_releases_are_restored() {
    for release in &released::ALL[..4] {
        let directory = tempfile::tempdir().expect("a temporary directory");
        released::unpack(release, "backup", directory.path());
        let recorded = std::fs::read(directory.path().join("answers.json")).expect("responses were recorded");
        let recorded: HashMap<String, Value> = serde_json::from_slice(&recorded).expect("they are JSON");
        let place = directory.path().join("backups").display().to_string();
        let cluster = Cluster::restored(Size { nodes: 1, shards: 4 }, &place);
        let mut found = Vec::new();
        for (thread, messages) in &recorded {
            let mut history = cluster.device(1, "ann", "phone").history(thread).await;
            history.reverse();
            differences(thread, messages, &Value::Array(history), &mut found);
        }
        assert!(recorded.len() >= 2 && found.is_empty(), "{release}: {found:#?}");
    }
}

async fn restores_with_its_log(release: &str) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    released::unpack(release, "backup", directory.path());
    let path = |name: &str| directory.path().join(name).display().to_string();
    let recorded = std::fs::read(path("answers.json")).expect("responses were recorded");
    let recorded: Value = serde_json::from_slice(&recorded).expect("they are JSON");
    let (expected, people) = (&recorded["answers"], &recorded["ids"]["people"]);
    let threads: [String; 2] = serde_json::from_value(recorded["ids"]["threads"].clone()).expect("two threads");
    let files: [String; 3] = serde_json::from_value(people["files"].clone()).expect("three files");
    let cluster = Cluster::restored_encrypted(Size { nodes: 1, shards: 4 }, &path("backups"), &path("backup.key"));
    let (place, key) = (path("backups"), path("backup.key"));
    let pruned = cluster.backup(&["prune", &place, "--keep", "1", "--key-file", &key], &Vec::new());
    assert_eq!(super::backup_files::parsed(&pruned)["warnings"], json!([]), "{pruned:?}");
    let verified = cluster.backup(&["verify", &place, "--key-file", &key], &Vec::new());
    assert_eq!(super::backup_files::parsed(&verified)["intact"], true, "{verified:?}");

    let mut found = Vec::new();
    for thread in &threads {
        let mut history = cluster.device(1, "ann", "phone").history(thread).await;
        history.reverse();
        let mut messages = expected[thread].as_array().expect("a list").clone();
        // One message disappears in January 2028, so its content is not compared.
        for message in messages.iter_mut().filter(|message| message["expires_at"].is_string()) {
            *message = json!({"id": message["id"], "expires_at": message["expires_at"]});
        }
        differences(thread, &Value::Array(messages), &Value::Array(history), &mut found);
    }
    assert!(found.is_empty(), "{found:#?}");
    assert_cold_history_was_read(&cluster);

    // These accounts and their files exist only in the log.
    for name in ["zoë", "yusuf"] {
        let device = sign_in(&cluster, name).await;
        assert_eq!(device.user, text(&people["users"], name));
        for file in &files {
            let (key, response) = (format!("{name} {file}"), device.get(file).await);
            assert_eq!(sha256(&response.body), text(expected, &key), "{key}: {}", response.status);
        }
    }
}

fn assert_cold_history_was_read(cluster: &Cluster) {
    let has_read = |node| super::backup::metric(cluster, node, "messenger_cold_reads_total{outcome=\"done\"}") > 0.0;
    assert!(cluster.nodes().any(has_read), "no node has read a block from file storage");
}

async fn opens_and_accepts_writes(release: &str) {
    let _ports = PORTS.lock().await;
    let cluster = Cluster::released(release);
    assert_eq!(cluster.status(1)["version"], Versions::SPOKEN.newest.0);
    compare(&cluster, release).await;
    if release == released::FOURTH {
        slack_app_keeps_its_channel_ids(&cluster).await;
    } else if release == released::FIFTH {
        assert_cold_history_was_read(&cluster);
    } else if release == released::SIXTH {
        assert_cold_history_was_read(&cluster);
        service_account_keeps_its_threads_in_order(&cluster).await;
    }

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

async fn slack_app_keeps_its_channel_ids(cluster: &Cluster) {
    let rosa = sign_in(cluster, "rosa").await;
    let saved = rosa.post("/v1/admin/slack-apps/A9E8B63A00E5CF962/credentials", &[], &json!({})).await.expect(200);
    let thread = rosa.readable_group("Orders", &[&text(&saved["app"], "bot_user_id")]).await;
    let app = Device::new(cluster.client_addr(1), "app", "app", text(&saved["credentials"], "bot_token"));
    let post = json!({"channel": format!("C{}", thread.replace('-', "").to_uppercase()), "text": "Hello"});
    assert_eq!(app.post("/slack/api/chat.postMessage", &[], &post).await.expect(200)["channel"], post["channel"]);
}

/// The order of a service account's threads is stored, and the released channel must still update it.
async fn service_account_keeps_its_threads_in_order(cluster: &Cluster) {
    let piet = sign_in(cluster, "piet").await;
    let channel = thread_ids(&piet).await.pop().expect("he is in a channel");
    let group = piet.readable_group("Support", &["ben"]).await;
    wait_listed(&piet, [group.as_str(), channel.as_str()]).await;
    sign_in(cluster, "olga").await.send_text(&channel, "Is anyone there?").await;
    wait_listed(&piet, [channel.as_str(), group.as_str()]).await;
}

async fn thread_ids(device: &Device) -> Vec<String> {
    let page = device.get("/v1/threads").await.expect(200);
    ids(page["threads"].as_array().expect("a list"))
}

async fn wait_listed(device: &Device, order: [&str; 2]) {
    wait::eventually("the threads are in order", async || (thread_ids(device).await == order).then_some(())).await;
}

/// Unpacks a release's cluster into a directory. The caller must hold [`PORTS`].
pub fn unpacked(release: &str, directory: &std::path::Path) -> Endpoints {
    unpacked_from(release, "data", directory)
}

fn unpacked_from(release: &str, archive: &str, directory: &std::path::Path) -> Endpoints {
    wait::until("the released cluster's ports are free", wait::PATIENCE, || {
        ports::are_free(ports::RELEASED, 3).then_some(())
    });
    released::unpack(release, archive, directory);
    Endpoints::new(Size { nodes: 3, shards: 4 }, ports::RELEASED, &directory.join("data"))
}
