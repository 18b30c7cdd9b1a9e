//! Tests of a team's move: channels whose names exist, and inviting the imported people.

use super::support::{call, cluster, contents, examples, file, finish, get, ids_of, import, jsonl, start, zip};
use http::Method;
use messenger_tests::accounts::{PASSWORD, auth, signs_in_as};
use messenger_tests::device::{Device, text};
use messenger_tests::servers::{Behavior, Receiver};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

async fn create(admin: &Device, title: &str, visibility: &str) -> String {
    let body = json!({"type": "CHANNEL", "title": title, "visibility": visibility});
    text(&call(admin, Method::POST, "/v1/threads", body.to_string().into()).await, "id")
}

async fn directory(device: &Device) -> Vec<String> {
    let page = get(device, "/v1/channels").await;
    page["channels"].as_array().expect("a list").iter().map(|channel| text(channel, "title")).collect()
}

/// A Slack export in which each channel has Ann as its member, and one message. A channel's id is its name.
fn export(public: &[&str], private: &[&str], message: &Value) -> Vec<u8> {
    let list =
        |names: &[&str]| file(&names.iter().map(|name| json!({"id": name, "name": name, "members": ["U1"]})).collect());
    let days: Vec<String> = public.iter().chain(private).map(|name| format!("{name}/2020-09-13.json")).collect();
    let mut entries = vec![
        ("users.json".as_bytes(), file(&json!([{"id": "U1", "name": "ann"}]))),
        ("channels.json".as_bytes(), list(public)),
        ("groups.json".as_bytes(), list(private)),
    ];
    entries.extend(days.iter().map(|day| (day.as_bytes(), file(&json!([message])))));
    zip(&entries)
}

fn post(second: u32, content: &str) -> Value {
    json!({"user": "U1", "ts": format!("{}.000000", 1_600_000_000 + second), "text": content})
}

#[tokio::test]
async fn an_import_never_duplicates_a_public_name_and_merges_only_public_history() {
    let (cluster, admin) = cluster().await;
    let ann = cluster.device(1, "ann", "phone");
    let options = json!({"download_files": true, "users": [{"name": "ann", "user_id": "ann"}]});
    let (general, busy) = (create(&admin, "General", "public").await, create(&admin, "busy", "public").await);
    let (board, staff) = (create(&admin, "board", "public").await, create(&admin, "staff", "private").await);
    admin.send_text(&busy, "welcome").await;
    let archive = export(&["general", "busy", "staff"], &["board"], &post(0, "old"));
    for stored in [4, 0] {
        let (result, output) = import(&admin, &archive, options.clone()).await;
        assert_eq!(directory(&ann).await, ["board", "busy", "busy (history)", "General", "staff"]);
        assert_eq!(result["messages"], stored);
        assert_eq!(contents(&ann.history(&general).await), ["old"]);
        assert_eq!(contents(&ann.history(&busy).await), ["welcome"]);
        assert_eq!(contents(&ann.history(&ids_of(&output, "thread", "busy")[1]).await), ["old"]);
        assert!(admin.history(&board).await.is_empty());
        assert_eq!(admin.thread(&staff).await["member_count"], 1);
    }

    // The channels have become private in Slack.
    let (_, output) = import(&admin, &export(&[], &["general", "busy"], &post(1, "secret")), options.clone()).await;
    assert_eq!(directory(&ann).await, ["board", "busy", "busy (history)", "General", "staff"]);
    for name in ["general", "busy"] {
        let private = ids_of(&output, "thread", name).pop().expect("a thread");
        assert_eq!(contents(&ann.history(&private).await), ["secret"]);
    }
    assert_eq!(contents(&admin.history(&general).await), ["old"]);

    // Another source shares no channel with the first.
    let channel = |name: &str| ("channel", json!({"team": "t", "name": name, "display_name": name, "type": "O"}));
    let (result, output) = import(&admin, &jsonl(&["board", "general", "staff"].map(channel)), json!({})).await;
    assert_eq!(ids_of(&output, "thread", "t/board"), [board]);
    assert_eq!(examples(&result, "channel_name_taken"), json!(["general (2)", "staff (2)"]));

    // A channel is created while its namesake is being imported.
    let (receiver, mut message) = (Receiver::start(), post(2, "slow"));
    receiver.behave("/held", Behavior::Hold);
    message["files"] = json!([{"id": "F1", "name": "a.txt", "url_private_download": receiver.url("/held")}]);
    let task = start(&admin, &export(&["late"], &[], &message), options).await;
    receiver.wait_for("/held", |_| true);
    let late = create(&admin, "late", "public").await;
    cluster.kill(1);
    receiver.respond("/held", 200, "notes");
    cluster.start_node(1);
    cluster.wait_ready();
    finish(&admin, &task).await;
    assert_eq!(contents(&ann.history(&late).await), ["slow"]);
    assert_eq!(directory(&ann).await.iter().filter(|title| title.starts_with("late")).count(), 1);
}

fn code_in(link: &str) -> &str {
    link.split("https://chat.example/#code=").nth(1).and_then(|rest| rest.split('&').next()).expect("a link")
}

#[tokio::test]
async fn imported_people_claim_their_accounts_only_with_personal_links() {
    let (cluster, admin) = cluster().await;
    let users = json!([
        {"id": "U1", "name": "ann", "profile": {"email": "ann@example.org"}},
        {"id": "U2", "name": "bob", "profile": {"real_name": "=1+1", "display_name": "=1+1"}},
        {"id": "U3", "name": "gone", "deleted": true, "profile": {"email": "gone@example.org"}},
        {"id": "U4", "name": "robot", "is_bot": true},
    ]);
    let archive = zip(&[(b"users.json", file(&users)), (b"channels.json", file(&json!([])))]);
    let (_, output) = import(&admin, &archive, json!({})).await;
    let [ann, bob] = ["U1", "U2"].map(|id| ids_of(&output, "user", id).remove(0));
    let shared = admin.post("/v1/admin/invites", &[], &json!({"max_uses": 5})).await.expect(201);
    for (name, code) in [("Ann", "username_taken"), ("anna", "email_taken")] {
        let body =
            json!({"username": name, "email": "ann@example.org", "password": PASSWORD, "invitation": shared["code"]});
        let problem = auth(&cluster, 1, "register", &body).await.json();
        assert!(problem["code"] == code && text(&problem, "detail").contains("personal link"), "{problem}");
    }

    let server = format!("http://{}", cluster.client_addr(1));
    let run = |arguments: &[&str]| {
        let common = ["import", "--token", admin.token.as_str(), "--server", server.as_str(), "--output", "json"];
        let done = cluster.messenger(&[&common[..], arguments].concat());
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        serde_json::Deserializer::from_slice(&done.stdout)
            .into_iter()
            .map(|line| line.expect("JSON"))
            .collect::<Vec<Value>>()
    };
    let statuses = || run(&["--people"]).iter().map(|person| text(person, "status")).collect::<Vec<_>>();
    let mailed = run(&["--mail-links", "--origin", "https://chat.example"]);
    assert_eq!(mailed, [json!({"invited": 1, "already_invited": 0, "no_email": 1})]);
    assert_eq!(statuses(), ["invited", "not_invited"]);
    run(&["--save-links", "links.csv", "--origin", "https://chat.example/"]);
    let table = std::fs::read_to_string(cluster.directory().join("links.csv")).expect("it was written");
    assert!(table.lines().count() == 2 && table.contains("\"'=1+1\",\"bob\""), "{table}");
    for (name, user, link) in [("ann", &ann, cluster.mail_to("ann@example.org", 1)), ("bob", &bob, table)] {
        let body = json!({"username": name, "code": code_in(&link), "new_password": PASSWORD});
        assert_eq!(auth(&cluster, 1, "password/reset", &body).await.status, 204);
        assert_eq!(signs_in_as(&cluster, name).await.as_ref(), Some(user));
    }
    assert_eq!(statuses(), ["claimed", "claimed"]);
    let operator = format!("http://{}", cluster.admin_addr(1));
    eventually("the link is audited", async || {
        let log = cluster.messenger(&["audit", "--user", &bob, "--output", "json", "--admin", &operator]);
        String::from_utf8_lossy(&log.stdout).contains("send_mail=false").then_some(())
    })
    .await;
}
