//! The test of a tenant's whole life: its import from Stream, its export into another tenant, and its erasure.

use super::{Caller, Checks, SIZE, Tenant, backend_key, column};
use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::text;
use serde_json::{Value, json};

/// Bob is in both teams, and each team has one channel.
const STREAM_FILE: &str = include_str!("stream.jsonl");
const VISIT: &str = "GET /v1/backend/threads/messaging:visit";
const INTAKE: &str = "GET /v1/backend/threads/messaging:intake";
const USAGE: &str = "GET /v1/backend/usage";
const ATTACHMENT: &str = "Rest for two weeks.";

/// Some members of an object, as an array.
fn pick(object: &Value, members: &[&str]) -> Value {
    members.iter().map(|member| object[*member].clone()).collect()
}

/// Uploads a file, and returns its id.
async fn upload(caller: &Caller, bytes: &[u8]) -> String {
    let headers: Vec<(&str, &str)> = caller.headers.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let answer = Box::pin(caller.device.try_call(Method::POST, "/v1/assets", &headers, bytes.to_vec())).await;
    text(&answer.expect("a response").expect(201), "id")
}

/// Starts a task, and returns it when it is ready. The output of a failed test has every task with its result.
async fn run_task(caller: &Caller, line: &str, body: &Value, checks: &Checks) -> Value {
    let poll = format!("GET /v1/tasks/{}", text(&caller.send(line, body).await.expect(202), "id"));
    let is_running = async || json!(caller.call(&poll).await.json()["state"] == "running");
    checks.settles(&format!("whether {line} is running"), &json!(false), is_running).await;
    let task = caller.call(&poll).await.expect(200);
    eprintln!("{line}: {task}");
    assert_eq!(task["state"], "ready", "{task}");
    task
}

/// Imports a file, and returns the numbers of new users, new messages, known messages and new files.
async fn import(backend: &Caller, file: &[u8], team: Option<&str>, checks: &Checks) -> Value {
    let body = json!({"asset_id": upload(backend, file).await, "team": team});
    let task = Box::pin(run_task(backend, "POST /v1/imports", &body, checks)).await;
    pick(&task["result"], &["users_created", "messages", "messages_already_imported", "files"])
}

/// The messages of a thread, newest first.
async fn history(reader: &Caller, thread: &str) -> Value {
    reader.call(&format!("GET /v1/threads/{thread}/messages")).await.expect(200)["messages"].clone()
}

/// The author, text, root's text, reactions, metadata and file names of each message. None of these depends on a generated id.
fn transcript(history: &Value) -> Value {
    let messages = history.as_array().expect("a list of messages");
    let describe = |message: &Value| {
        let root = messages.iter().find(|root| root["id"] == message["root_id"]).map(|root| &root["content"]);
        let reactions = message["reactions"].as_array().into_iter().flatten();
        let reactions: Vec<Value> = reactions.map(|reaction| pick(reaction, &["emoji", "by"])).collect();
        let files = column(&message["attachments"], "name");
        json!([message["sender_id"], message["content"], root, reactions, message["metadata"], files])
    };
    messages.iter().map(describe).collect()
}

/// Checks the titles of a user's threads.
async fn check_titles(tenant: &Tenant<'_>, user: &str, expected: &Value, checks: &Checks) {
    let caller = tenant.user(user);
    let titles = async || json!(column(&caller.call("GET /v1/threads").await.json()["threads"], "title"));
    checks.settles(&format!("the threads of {user} in {}", tenant.name), expected, titles).await;
}

/// Checks that each tenant has its team's part of [`STREAM_FILE`] once, and nothing else.
async fn check_teams(north: &Tenant<'_>, south: &Tenant<'_>, checks: &Checks) {
    let visit = json!([
        ["bob", "Since when?", "My knee hurts", [], null, []],
        ["ann", "My knee hurts", null, [["\u{1f44d}", ["bob"]]], {"urgency": "high"}, []],
    ]);
    let intake = json!([["cat", "Hello", null, [], null, []]]);
    for (tenant, other, line, (title, member, ward), messages) in
        [(north, south, VISIT, ("Visit", "ann", 7), visit), (south, north, INTAKE, ("Intake", "cat", 9), intake)]
    {
        let thread = tenant.backend.call(line).await.expect(200);
        checks.equal(line, &pick(&thread, &["title", "metadata"]), &json!([title, {"ward": ward}]));
        let id = text(&thread, "id");
        for user in [member, "bob"] {
            check_titles(tenant, user, &json!([title]), checks).await;
            let found = transcript(&history(&tenant.user(user), &id).await);
            checks.equal(&format!("the messages of {user} in {title} at "), &found, &messages);
        }
        let bob = tenant.backend.call("GET /v1/backend/users/bob").await.expect(200);
        checks.equal("Bob at ", &pick(&bob, &["display_name", "metadata"]), &json!(["Bob Lee", {"grade": "senior"}]));
        let usage = tenant.backend.call(USAGE).await.expect(200);
        checks.equal("the users and threads at ", &pick(&usage, &["users", "threads"]), &json!([2, 1]));

        checks.problem(&other.backend.call(line).await, "not_found");
        checks.problem(&other.backend.call(&format!("GET /v1/backend/users/{member}")).await, "not_found");
        checks.problem(&other.user("bob").call(&format!("GET /v1/threads/{id}/messages")).await, "not_found");
    }
}

/// Sends a message with a file, and returns the thread's messages and the tenant's archive.
async fn export(tenant: &Tenant<'_>, other: &Tenant<'_>, checks: &Checks) -> (Value, Vec<u8>) {
    let (ann, thread) = (tenant.user("ann"), text(&tenant.backend.call(VISIT).await.expect(200), "id"));
    let file = json!({"id": upload(&ann, ATTACHMENT.as_bytes()).await, "name": "plan.txt"});
    let message = json!({"client_seq": 1, "content": "The plan", "attachments": [file]});
    checks.status(&ann.send(&format!("POST /v1/threads/{thread}/messages"), &message).await, 202);

    let task = Box::pin(run_task(&tenant.backend, "POST /v1/backend/exports", &json!({}), checks)).await;
    checks.equal("the export at ", &task["result"], &json!({"users": 2, "threads": 1, "encrypted_threads": 0}));
    let download = format!("GET {}", text(&task, "url"));
    for caller in [&other.backend, &ann] {
        checks.problem(&caller.call(&download).await, "not_found");
    }
    let archive = tenant.backend.call(&download).await;
    checks.status(&archive, 200);
    (history(&ann, &thread).await, archive.body.to_vec())
}

/// Checks that a tenant has the exported messages, with their times and their file.
async fn check_copy(tenant: &Tenant<'_>, exported: &Value, checks: &Checks) {
    let (bob, thread) = (tenant.user("bob"), tenant.backend.call(VISIT).await.expect(200));
    checks.equal("the copied thread at ", &pick(&thread, &["title", "metadata"]), &json!(["Visit", {"ward": 7}]));
    check_titles(tenant, "bob", &json!(["Visit"]), checks).await;
    let copied = history(&bob, &text(&thread, "id")).await;
    checks.equal("the copied messages at ", &transcript(&copied), &transcript(exported));
    checks.equal("their times at ", &json!(column(&copied, "created_at")), &json!(column(exported, "created_at")));
    let file = bob.call(&format!("GET /v1/assets/{}", text(&copied[0]["attachments"][0], "id"))).await;
    checks.equal("the copied file", &json!(String::from_utf8_lossy(&file.body)), &json!(ATTACHMENT));
}

/// Erases both tenants. A file stays attached for at least a minute, so the test cannot await the end of North's erasure.
async fn erase(north: &Tenant<'_>, south: &Tenant<'_>, checks: &Checks) {
    let line = "POST /v1/backend/erasures";
    checks.status(&north.backend.send(line, &json!({"tenant": north.name})).await, 202);
    let usage = async || pick(&north.backend.call(USAGE).await.json(), &["users", "threads", "events"]);
    checks.settles("the usage of North at ", &json!([0, 0, 0]), usage).await;
    checks.problem(&north.backend.call(VISIT).await, "not_found");
    checks.status(&south.user("bob").call("GET /v1/users/me").await, 200);

    upload(&south.user("cat"), ATTACHMENT.as_bytes()).await;
    let task = Box::pin(run_task(&south.backend, line, &json!({"tenant": south.name}), checks)).await;
    checks.equal("the erasure at ", &pick(&task["result"], &["users", "threads", "held_threads"]), &json!([2, 1, 0]));
    let nothing = json!({"users": 0, "threads": 0, "events": 0, "file_bytes": 0});
    checks.equal("the usage of South at ", &south.backend.call(USAGE).await.expect(200), &nothing);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_is_imported_from_stream_copied_by_its_export_and_erased() {
    let (cluster, checks) = (Cluster::start(SIZE), Checks::default());
    let backend = Caller::of(backend_key(&cluster, "ops").await);
    let [north, south, copy] = ["north", "south", "copy"].map(|name| Tenant {
        cluster: &cluster,
        name: name.to_owned(),
        backend: backend.with("messenger-tenant", name),
    });
    for (what, expected) in [("the import at ", json!([4, 3, 0, 0])), ("its repeat at ", json!([0, 0, 3, 0]))] {
        checks.equal(what, &Box::pin(import(&backend, STREAM_FILE.as_bytes(), None, &checks)).await, &expected);
        Box::pin(check_teams(&north, &south, &checks)).await;
    }
    checks.problem(&backend.call(VISIT).await, "not_found");

    let (exported, archive) = Box::pin(export(&north, &south, &checks)).await;
    let counts = Box::pin(import(&copy.backend, &archive, Some("north"), &checks)).await;
    checks.equal("the import of the archive at ", &counts, &json!([2, 3, 0, 1]));
    Box::pin(check_copy(&copy, &exported, &checks)).await;

    Box::pin(erase(&north, &south, &checks)).await;
    Box::pin(check_copy(&copy, &exported, &checks)).await;
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_command_imports_a_stream_file_with_a_backend_key() {
    let (cluster, checks) = (Cluster::start(SIZE), Checks::default());
    std::fs::write(cluster.directory().join("stream.jsonl"), STREAM_FILE).expect("it is writable");
    let server = format!("http://{}", cluster.client_addr(1));
    let run = |caller: &Caller, arguments: &[&str]| {
        let common = ["import", "stream.jsonl", "--token", caller.device.token.as_str(), "--server", server.as_str()];
        let done = cluster.messenger(&[&common[..], arguments].concat());
        (done.status.success(), String::from_utf8([done.stdout, done.stderr].concat()).expect("it is UTF-8"))
    };
    let backend = Caller::of(backend_key(&cluster, "ops").await);
    let (succeeded, printed) = run(&backend, &["--as", "east"]);
    assert!(!succeeded && printed.contains("omit either the key or --as"), "{printed}");

    let (succeeded, printed) = run(&backend, &[]);
    assert!(succeeded && printed.contains("Messages:  3 imported") && !printed.contains("--mail-links"), "{printed}");
    let [north, south] = ["north", "south"].map(|name| Tenant {
        cluster: &cluster,
        name: name.to_owned(),
        backend: backend.with("messenger-tenant", name),
    });
    Box::pin(check_teams(&north, &south, &checks)).await;

    let east = Caller::of(backend_key(&cluster, "east:ops").await);
    let (succeeded, printed) = run(&east, &["--team", "north"]);
    assert!(succeeded && printed.contains("Messages:  2 imported"), "{printed}");
    checks.status(&east.call(VISIT).await, 200);
    checks.problem(&east.call(INTAKE).await, "not_found");
    checks.finish();
}
