//! Tests of data from released versions: it opens whole, and reads answer what they did then.

use crate::moderation::compliance::sha256;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::Method;
use jiff::Timestamp;
use messenger_proto::version::Versions;
use messenger_tests::accounts::{finds_self, register, signs_in_as};
use messenger_tests::cluster::{Cluster, Endpoints, Size, ports};
use messenger_tests::device::Device;
use messenger_tests::device::{ids, text};
use messenger_tests::standalone::{Nodes, messenger, printed};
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
    let verified = cluster.backup(&["verify", &path("backups"), "--key-file", &path("backup.key")], &Vec::new());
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
    wait::until("the released cluster's ports are free", wait::PATIENCE, || {
        ports::are_free(ports::RELEASED, 3).then_some(())
    });
    released::unpack(release, "data", directory);
    Endpoints::new(Size { nodes: 3, shards: 4 }, ports::RELEASED, &directory.join("data"))
}

#[tokio::test]
async fn names_from_version_7_are_upgraded_and_colliding_accounts_both_keep_working() {
    let _ports = PORTS.lock().await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let cluster = unpacked(released::SECOND, directory.path());
    let mut nodes = Nodes::new(directory.path());
    cluster.nodes().for_each(|node| nodes.start(&cluster.config(node), &[]));
    nodes.wait_ready();
    let (unicode, ascii) = ("a@bücher.example", "a@xn--bcher-kva.example");
    let (lower, upper) =
        (register(&cluster, "νικος", Some(unicode)).await, register(&cluster, "ΝΙΚΟΣ", Some(ascii)).await);
    let ipek = register(&cluster, "İpek", Some("i@bücher.example")).await;
    let _ = ipek.patch("/v1/users/me", &json!({ "display_name": "王小明 کریمی" })).await.expect(200);
    assert!(signs_in_as(&cluster, "ipek").await.is_none() && !finds_self(&ipek, "小明").await);
    assert!(finds_self(&ipek, "کریمی").await && !finds_self(&ipek, "كريمي").await);

    let look_alikes = [register(&cluster, "olga", None).await, register(&cluster, "\u{43e}lga", None).await];

    let home = [("MESSENGER_HOME".to_owned(), cluster.data().display().to_string())];
    let finalized = messenger(&home, &["cluster", "finalize", "--admin", &format!("http://{}", cluster.admin_addr(1))]);
    assert!(finalized.status.success(), "{}", printed(&finalized));
    // The existing names are not indexed yet.
    let rename = async |device: &Device, name: &str| device.patch("/v1/users/me", &json!({ "username": name })).await;
    rename(&ipek, "yu\u{455}uf").await.expect_problem(409, "username_taken");
    wait::eventually("her names are upgraded", async || finds_self(&ipek, "小明").await.then_some(())).await;
    assert!(finds_self(&ipek, "کریمی").await && finds_self(&ipek, "كريمي").await);
    for (logins, device) in
        [(["ipek", "i@xn--bcher-kva.example"], &ipek), (["νικος", unicode], &lower), (["ΝΙΚΟΣ", ascii], &upper)]
    {
        for login in logins {
            assert_eq!(signs_in_as(&cluster, login).await.as_ref(), Some(&device.user), "{login}");
        }
    }
    let _ = lower.patch("/v1/users/me", &json!({ "username": "Νικος" })).await.expect(200);
    ipek.patch("/v1/users/me", &json!({ "username": "νικος" })).await.expect_problem(409, "username_taken");

    let log = |node| std::fs::read_to_string(directory.path().join(format!("node-{node}.log"))).unwrap_or_default();
    let is_indexed = |node| log(node).contains("all usernames are indexed");
    wait::until("the usernames are indexed", wait::PATIENCE, || cluster.nodes().all(is_indexed).then_some(()));
    rename(&ipek, "yu\u{455}uf").await.expect_problem(409, "username_taken");
    for (name, device) in ["Olga", "\u{41e}lga"].into_iter().zip(&look_alikes) {
        let _ = rename(device, name).await.expect(200);
        assert_eq!(signs_in_as(&cluster, name).await.as_ref(), Some(&device.user));
    }
    // The skeleton stays reserved for as long as either of the two accounts has it.
    for (name, device) in ["first", "second"].into_iter().zip(&look_alikes) {
        rename(&ipek, "0lga").await.expect_problem(409, "username_taken");
        let _ = rename(device, name).await.expect(200);
    }
    let _ = rename(&ipek, "0lga").await.expect(200);
}

#[tokio::test]
async fn features_of_an_inactive_version_name_the_command_that_activates_it() {
    let _ports = PORTS.lock().await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let cluster = unpacked(released::FIRST, directory.path());
    // Not `messenger dev`, which finalizes.
    let mut nodes = Nodes::new(directory.path());
    for config in cluster.nodes().map(|node| cluster.config(node)) {
        let sections = "[accounts]\nregistration = 'open'\n[media]\nplace = '../media'\n";
        let text = std::fs::read_to_string(&config).expect("it is there");
        std::fs::write(&config, format!("{text}\n{sections}")).expect("it is writable");
        nodes.start(&config, &[]);
    }
    nodes.wait_ready();

    let mut unexplained = unexplained_api_errors(&cluster.device(1, "ann", "phone")).await;
    let admin = format!("http://{}", cluster.admin_addr(1));
    let home = [("MESSENGER_HOME".to_owned(), cluster.data().display().to_string())];
    let run = |command: &str| messenger(&home, &command.split(' ').chain(["--admin", &admin]).collect::<Vec<_>>());
    for command in COMMANDS_OF_VERSION_7 {
        let output = run(command);
        let said = printed(&output);
        if output.status.code() != Some(9) || !said.contains(FINALIZE) || said.contains("local cluster") {
            unexplained.push(format!("{command}: {}: {said}", output.status));
        }
    }
    assert!(unexplained.is_empty(), "{unexplained:#?}");
    assert!(printed(&run("cluster status")).contains(FINALIZE));
}

const FINALIZE: &str = "messenger cluster finalize";
const COMMANDS_OF_VERSION_7: [&str; 10] = [
    "user invite",
    "user create zoe",
    "user reset zoe",
    "user role zoe moderator",
    "user delete --id ann",
    "key create --id bob --scopes chat.read",
    "app create Calendar --scopes chat.read",
    "jobs list",
    "webhooks list",
    "webhooks create --url https://crm.example/hooks",
];

/// The requests for features of version 7 whose responses do not name the remedy.
async fn unexplained_api_errors(ann: &Device) -> Vec<String> {
    let threads = ann.get("/v1/threads").await.expect(200);
    let group = threads["threads"].as_array().into_iter().flatten().find(|thread| thread["type"] != "1_TO_1");
    let group = format!("/v1/threads/{}", text(group.expect("she is in a group"), "id"));
    let credentials = json!({"username": "zoe", "password": "correct horse battery"});
    let requests = [
        (Method::POST, "/v1/auth/register", credentials),
        (Method::POST, "/oauth/register", json!({"redirect_uris": ["http://127.0.0.1/"]})),
        (Method::POST, "/v1/assets", json!("a file")),
        (Method::POST, "/v1/exports", json!({})),
        (Method::PATCH, "/v1/users/me", json!({"display_name": "Ann"})),
        (Method::DELETE, "/v1/users/me", json!({})),
        (Method::PUT, "/v1/users/me/contacts", json!({"from": "known"})),
        (Method::PUT, "/v1/users/me/privacy", json!({"presence": "nobody", "search": "nobody"})),
        (Method::PATCH, &format!("{group}/me"), json!({"archived": true})),
        (Method::PATCH, &group, json!({"picture": "https://pictures.example/a.png"})),
        (Method::GET, "/v1/notifications/preferences", Value::Null),
        (Method::GET, "/v1/users/me/data", Value::Null),
        (Method::GET, "/v1/webhooks", Value::Null),
    ];
    let mut unexplained = Vec::new();
    for (method, path, body) in requests {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        // Leaders move just after the start, and a request that is in flight then must be retried.
        let problem = wait::eventually("the outcome is known", async || {
            let answer =
                ann.try_call(method.clone(), path, &[("content-type", "application/json")], body.clone()).await;
            Some(answer.expect("it responds").json()).filter(|problem| problem["code"] != "outcome_unknown")
        })
        .await;
        if problem["code"] != "unavailable"
            || !problem["detail"].as_str().is_some_and(|detail| detail.contains(FINALIZE))
        {
            unexplained
                .push(format!("{method} {path}: {} {} {}", problem["code"], problem["detail"], problem["errors"]));
        }
    }
    unexplained
}
