//! Tests of retention on real nodes: the jobs, files, legal holds and the audit log.

use crate::administration::with_role;
use crate::group_callers::call;
use http::Method;
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Http;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

/// The number of messages that still have content, as the first page of the history shows them.
async fn kept(device: &Device, thread: &str) -> usize {
    let path = format!("/v1/threads/{thread}/messages?page_size=100");
    let page = call(device, &Method::GET, &path, &Value::Null).await.expect(200);
    page["messages"].as_array().expect("a list").iter().filter(|message| message["deleted"] == false).count()
}

async fn erased(device: &Device, thread: &str) {
    eventually("the messages are erased", async || (kept(device, thread).await == 0).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_threads_maximum_age_erases_existing_messages_and_their_files() {
    let cluster = Cluster::shared();
    let [ann, bob] = ["ann", "bob"].map(|name| cluster.device(2, &unique(name), "phone"));
    let thread = ann.readable_group("Team", &[&bob.user]).await;
    let other = ann.readable_group("Other", &[&bob.user]).await;
    ann.send_text(&other, "stays").await;
    let file = ann.try_call(Method::POST, "/v1/assets", &[], "some bytes").await.expect("a response").expect(201);
    let sent = ann.send_body(&thread, json!({"content": "old", "attachments": [{"id": file["id"]}]})).await;
    assert_eq!(bob.get(&text(&file, "url")).await.status, 200);
    let mut socket = bob.connect().await;
    socket.catch_up().await;

    let path = format!("/v1/threads/{thread}/retention");
    let _ = call(&ann, &Method::PUT, &path, &json!({"max_age_seconds": 1})).await.expect(204);
    let deleted = socket.next_of("del").await;
    assert_eq!((&deleted["id"], &deleted["reason"]), (&sent["id"], &json!("expired")));
    assert_eq!(call(&bob, &Method::GET, &text(&file, "url"), &Value::Null).await.status, 404);
    ann.send_text(&thread, "new").await;
    erased(&bob, &thread).await;
    assert_eq!(kept(&bob, &other).await, 1);
    let _ = call(&ann, &Method::PUT, &path, &json!({"max_age_seconds": null})).await.expect(204);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_clusters_maximum_age_spares_a_held_thread_and_outlives_a_node() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 4 });
    let admin = with_role(&cluster, "admin").await;
    let (ann, bob) = (cluster.device(1, &unique("ann"), "phone"), unique("bob"));
    let mut threads = Vec::new();
    for shard in 0..4 {
        let thread = ann.readable_group_in(shard, 4, &[&bob]).await;
        ann.send_text(&thread, "old").await;
        threads.push(thread);
    }
    let held = ann.one_to_one(&bob).await;
    ann.send(&held, "evidence").await;
    let hold_path = format!("/v1/admin/legal-holds/{held}");
    let _ = call(&admin, &Method::PUT, &hold_path, &json!({"reason": "Case 17"})).await.expect(204);
    let _ = call(&admin, &Method::PUT, "/v1/admin/retention", &json!({"max_age_seconds": 1})).await.expect(204);
    for thread in &threads {
        erased(&ann, thread).await;
    }
    let (http, operator) = (Http::new(cluster.admin_addr(1)), bearer("dana"));
    let path = format!("/admin/audit?user={}&page_size=100", admin.user);
    eventually("the hold and the maximum age are audited", async || {
        let page = http.request(Method::GET, &path, &[("authorization", operator.as_str())], "").await.ok()?;
        let records = page.json().to_string();
        ["legal-holds", held.as_str(), "max_age_seconds=1"].iter().all(|part| records.contains(part)).then_some(())
    })
    .await;

    cluster.kill(2);
    // These messages are newer than the held one, so every shard has been swept since that one was due.
    for thread in &threads {
        ann.send_text(thread, "later").await;
    }
    for thread in &threads {
        erased(&ann, thread).await;
    }
    assert_eq!(kept(&ann, &held).await, 1);
    let _ = call(&admin, &Method::DELETE, &hold_path, &Value::Null).await.expect(204);
    erased(&ann, &held).await;
}
