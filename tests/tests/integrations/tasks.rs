//! Batches and background tasks on real nodes: order, callbacks, API keys, and a crash during a task.

use http::Method;
use messenger_tests::accounts::{PASSWORD, register, signs_in_as, username};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, number, text, text_of, unique};
use messenger_tests::http::{Answer, form};
use messenger_tests::servers::{Receiver, verify_signatures};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Repeats a request with one idempotency key while it returns 503.
async fn call(device: &Device, method: Method, path: &str, body: &Value) -> Answer {
    let key = unique("key");
    let headers = [("content-type", "application/json"), ("idempotency-key", key.as_str())];
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let attempt =
        async || device.try_call(method.clone(), path, &headers, body.clone()).await.ok().filter(|it| it.status != 503);
    eventually(path, attempt).await
}

async fn get(device: &Device, path: &str) -> Answer {
    call(device, Method::GET, path, &Value::Null).await
}

/// Runs an operator command and returns its output.
fn operate(cluster: &Cluster, arguments: &[&str]) -> String {
    let output = cluster.messenger(&[arguments, &["--admin", &format!("http://{}", cluster.admin_addr(1))]].concat());
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// Waits until a task satisfies a condition, and returns it.
async fn task_when(device: &Device, task: &Value, reached: impl Fn(&Value) -> bool) -> Value {
    let path = format!("/v1/tasks/{}", text(task, "id"));
    eventually("the task advances", async || Some(get(device, &path).await.expect(200)).filter(&reached)).await
}

fn has_ended(task: &Value) -> bool {
    task["state"] != "running"
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn batches_are_stored_once_in_the_order_of_their_items() {
    let cluster = Cluster::shared();
    let ann = cluster.device(1, &unique("ann"), "phone");
    for atomic in [false, true] {
        let thread = ann.readable_group("batch", &[&unique("ben")]).await;
        let order = [7, 8, 3, 9, 1, 2];
        let item = |number: u64| json!({ "idempotency_key": number.to_string(), "client_seq": number, "content": number.to_string() });
        let body = json!({ "items": order.map(item), "atomic": atomic });
        for node in [2, 3] {
            let (device, path) = (ann.at(cluster.client_addr(node)), format!("/v1/threads/{thread}/messages/batch"));
            let all_succeed =
                async || (call(&device, Method::POST, &path, &body).await.expect(207)["failed"] == 0).then_some(());
            eventually("every item succeeds", all_succeed).await;
        }
        let stored: Vec<String> = ann.history(&thread).await.iter().map(text_of).collect();
        assert_eq!(stored, order.map(|number| number.to_string()), "atomic: {atomic}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_signed_callback_reports_the_end_of_a_task_and_is_retried() {
    let (cluster, receiver) = (Cluster::start(Size { nodes: 1, shards: 1 }), Receiver::start());
    cluster.reload(1, |config| {
        let webhooks: toml::Table = "allowed_hosts = ['127.0.0.1']\nretry_base_ms = 100".parse().unwrap();
        config.insert("webhooks".into(), webhooks.into());
    });
    let ann = register(&cluster, "ann", None).await;
    operate(&cluster, &["user", "role", "ann", "admin"]);
    let thread = ann.readable_group("minutes", &["ben"]).await;
    ann.send_text(&thread, "a <b> c").await;
    receiver.respond("/thread", 500, "");
    let body = json!({ "format": "html", "callback_url": receiver.url("/thread") });
    let task = call(&ann, Method::POST, &format!("/v1/threads/{thread}/exports"), &body).await.expect(202);
    let failed = receiver.wait_for("/thread", |_| true);
    receiver.respond("/thread", 204, "");
    let delivered = receiver.wait_for("/thread", |request| request.status == Some(204));
    assert_eq!(failed.headers["webhook-id"], delivered.headers["webhook-id"]);
    let (callback, ready) = (delivered.json(), task_when(&ann, &task, has_ended).await);
    assert_eq!((&callback["type"], &callback["data"]), (&json!("task.ready"), &ready));
    assert_eq!(text(&callback, "timestamp"), text(&callback, "created_at"));
    let page = get(&ann, &text(&ready, "url")).await;
    assert!(String::from_utf8_lossy(&page.body).contains("a &lt;b&gt; c"));
    assert_eq!(page.header("x-content-type-options"), Some("nosniff"));
    let policy = page.header("content-security-policy").expect("a policy");
    assert!(policy.starts_with("default-src 'none';") && policy.ends_with("sandbox"), "{policy}");

    let path = format!("/v1/exports?{}", form(&[("callback_url", &receiver.url("/account"))]));
    let account = call(&ann, Method::POST, &path, &Value::Null).await.expect(202);
    let of_account = receiver.wait_for("/account", |_| true);
    assert_eq!(of_account.json()["data"]["url"], format!("/v1/exports/{}", text(&account, "id")));
    let (one, other) = (text(&task, "callback_secret"), text(&account, "callback_secret"));
    if let Some(valid) = verify_signatures(&[(&one, &delivered), (&other, &of_account), (&other, &delivered)]) {
        assert_eq!(valid, [true, true, false]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_allowed_host_receives_only_the_callbacks_of_those_who_may_manage_webhooks() {
    let (cluster, receiver) = (Cluster::start(Size { nodes: 1, shards: 1 }), Receiver::start());
    cluster.reload(1, |config| {
        let webhooks: toml::Table =
            "allowed_hosts = ['127.0.0.1', 'crm.internal']\nretry_base_ms = 100".parse().unwrap();
        config.insert("webhooks".into(), webhooks.into());
    });
    let ann = cluster.device(1, "ann", "phone");
    let path = format!("/v1/threads/{}/exports", ann.readable_group("minutes", &["ben"]).await);
    let [chat_key, webhook_key] = ["chat.read,chat.write", "chat.read,chat.write,webhooks"].map(|scopes| {
        Device::new(
            cluster.client_addr(1),
            "ann",
            "key",
            operate(&cluster, &["key", "create", "--id", "ann", "--scopes", scopes]),
        )
    });
    let body = |url: &str| json!({ "format": "html", "callback_url": url });
    for url in [&receiver.url("/done"), "https://CRM.internal./done", "http://0x7f.1/done"] {
        let of_account = format!("/v1/exports?{}", form(&[("callback_url", url)]));
        for (caller, path) in [(&ann, &path), (&chat_key, &path), (&ann, &of_account)] {
            let problem = call(caller, Method::POST, path, &body(url)).await.expect(400);
            assert!(text(&problem["errors"][0], "message").contains("only admins"), "{problem}");
        }
    }

    receiver.respond("/done", 500, "");
    let _task = call(&webhook_key, Method::POST, &path, &body(&receiver.url("/done"))).await.expect(202);
    receiver.wait_for("/done", |_| true);
    operate(&cluster, &["key", "revoke", webhook_key.token()]);
    let is_dead = async || operate(&cluster, &["jobs", "dead"]).contains("only admins").then_some(());
    eventually("the retry is not sent", is_dead).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_api_key_exports_a_thread_but_cannot_access_other_tasks() {
    let cluster = Cluster::shared();
    let ann = cluster.device(1, &unique("ann"), "phone");
    let thread = ann.readable_group("archive", &[&unique("ben")]).await;
    let admin = format!("http://{}", cluster.admin_addr(1));
    let key =
        cluster.messenger(&["key", "create", "--id", &ann.user, "--scopes", "chat.read,chat.write", "--admin", &admin]);
    assert!(key.status.success(), "{key:?}");
    let program =
        Device::new(cluster.client_addr(2), &ann.user, "key", String::from_utf8_lossy(&key.stdout).trim().into());
    let path = format!("/v1/threads/{thread}/exports");
    let task = call(&program, Method::POST, &path, &json!({ "format": "jsonl" })).await.expect(202);
    assert_eq!(get(&program, &text(&task_when(&program, &task, has_ended).await, "url")).await.status, 200);

    let id = text(&call(&ann, Method::POST, "/v1/exports", &Value::Null).await.expect(202), "id");
    for path in [format!("/v1/tasks/{id}"), format!("/v1/tasks/{id}/output"), format!("/v1/exports/{id}")] {
        get(&program, &path).await.expect_problem(403, "missing_scope");
    }
    call(&program, Method::DELETE, &format!("/v1/tasks/{id}"), &Value::Null).await.expect_problem(403, "missing_scope");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_user_batch_resumes_after_a_crash_and_creates_each_account_once() {
    const COUNT: u64 = 200;
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let (name, member) = (username("root"), username("ann"));
    let root = register(&cluster, &name, None).await;
    let granted =
        cluster.messenger(&["user", "role", &name, "admin", "--admin", &format!("http://{}", cluster.admin_addr(1))]);
    assert!(granted.status.success(), "{granted:?}");
    let small = json!({ "items": [{ "idempotency_key": "ann", "username": member, "password": PASSWORD }] });
    let create = async || {
        let results = call(&root, Method::POST, "/v1/users/batch", &small).await.expect(207);
        results["items"][0]["user_id"].as_str().map(str::to_owned)
    };
    let created = eventually("the account is created", create).await;
    assert_eq!(signs_in_as(&cluster, &member).await, Some(created));

    let item = |number: u64| json!({ "idempotency_key": number.to_string(), "username": format!("user{number}") });
    let body = json!({ "items": (0..COUNT).map(item).collect::<Value>(), "async": true });
    let task = call(&root, Method::POST, "/v1/users/batch", &body).await.expect(202);
    let mut now = task_when(&root, &task, |task| task["progress"]["done"] != 0).await;
    cluster.kill(1);
    cluster.start_node(1);
    cluster.wait_ready();
    // Each checkpoint has its own time limit, so a slow machine does not fail the test.
    while !has_ended(&now) {
        now = task_when(&root, &task, |task| has_ended(task) || task["progress"] != now["progress"]).await;
    }
    assert_eq!((&now["state"], &now["result"]), (&json!("ready"), &json!({ "succeeded": COUNT, "failed": 0 })));
    let output = get(&root, &text(&now, "url")).await.body;
    let lines: Vec<Value> = String::from_utf8_lossy(&output).lines().map(|line| line.parse().unwrap()).collect();
    assert!(lines.iter().map(|line| number(line, "index")).eq(0..COUNT));
    assert_eq!(lines.iter().map(|line| text(line, "user_id")).collect::<BTreeSet<_>>().len(), lines.len());
}
