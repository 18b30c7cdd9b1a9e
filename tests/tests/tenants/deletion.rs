//! Tests of deleting and restoring threads while a member is connected.

use super::{Caller, Checks, Tenant, column, id_of};
use messenger_tests::cluster::Cluster;
use serde_json::{Value, json};

/// The lists in which a thread appears while it exists.
async fn listings(tenant: &Tenant<'_>, member: &Caller, thread: &str) -> Value {
    let mut lists = Vec::new();
    for (caller, path) in [
        (member, "/v1/threads"),
        (member, "/v1/unread"),
        (member, "/v1/search/messages?q=hello"),
        (member, "/v1/channels"),
        (&tenant.backend, "/v1/backend/threads"),
    ] {
        if caller.call(&format!("GET {path}")).await.json().to_string().contains(thread) {
            lists.push(path);
        }
    }
    json!(lists)
}

async fn deleted(caller: &Caller, checks: &Checks) -> Value {
    json!(column(&checks.status(&caller.call("GET /v1/deleted-threads").await, 200)["threads"], "id"))
}

/// Creates a thread of `ann` and `bob`, deletes it and restores it. A 1:1 has no admin, so the backend deletes it.
async fn delete_and_restore(cluster: &Cluster, new: &Value) {
    let checks = Checks::default();
    let (tenant, other) = (Tenant::new(cluster).await, Tenant::new(cluster).await);
    let (ann, bob) = (tenant.user("ann"), tenant.user("bob"));
    let admin = if new["type"] == "1_TO_1" { &tenant.backend } else { &ann };
    let thread = id_of(&checks.status(&ann.send("POST /v1/threads", new).await, 201));
    let message = id_of(&checks.status(&ann.say(&thread, "hello").await, 202));
    let (path, mut socket) = (format!("/v1/threads/{thread}"), bob.online().await);
    let (delete, restore) = (format!("DELETE {path}"), format!("POST {path}/restore"));
    let mut lists = vec!["/v1/threads", "/v1/unread", "/v1/search/messages?q=hello"];
    lists.extend((new["type"] == "CHANNEL").then_some("/v1/channels"));
    lists.push("/v1/backend/threads");
    checks
        .settles("the lists before the deletion", &json!(lists), async || listings(&tenant, &bob, &thread).await)
        .await;

    checks.problem(&bob.call(&delete).await, "forbidden");
    checks.problem(&other.backend.call(&delete).await, "not_found");
    for _ in 0..2 {
        checks.status(&admin.call(&delete).await, 204);
    }
    for caller in [&ann, &bob, &tenant.backend] {
        for read in [path.clone(), format!("{path}/messages"), format!("/v1/messages/{message}")] {
            checks.problem(&caller.call(&format!("GET {read}")).await, "not_found");
        }
    }
    checks.problem(&bob.say(&thread, "late").await, "not_found");
    checks.problem(&tenant.user("eve").call(&format!("POST /v1/channels/{thread}/join")).await, "not_found");
    checks.equal("the lists after the deletion", &listings(&tenant, &bob, &thread).await, &json!([]));
    checks.frame(&mut socket, &json!({"thread_id": thread, "op": "participant_removed", "user_id": "bob"})).await;
    for caller in [admin, &tenant.backend] {
        checks.equal("the deleted threads", &deleted(caller, &checks).await, &json!([thread]));
    }
    for caller in [&bob, &other.backend, &other.user("ann")] {
        checks.equal("the deleted threads of others", &deleted(caller, &checks).await, &json!([]));
        checks.problem(&caller.call(&restore).await, "not_found");
    }

    for _ in 0..2 {
        checks.status(&admin.call(&restore).await, 204);
    }
    checks.frame(&mut socket, &json!({"thread_id": thread, "op": "participant_added"})).await;
    let again = id_of(&checks.status(&ann.say(&thread, "again").await, 202));
    checks.frame(&mut socket, &json!({"t": "msg", "id": again})).await;
    checks.equal("the restored history", &bob.contents(&thread).await, &json!(["again", "hello"]));
    checks.settles("the lists after the restore", &json!(lists), async || listings(&tenant, &bob, &thread).await).await;
    checks.equal("the deleted threads after the restore", &deleted(admin, &checks).await, &json!([]));
    // The roles have returned too.
    checks.problem(&bob.call(&delete).await, "forbidden");
    checks.status(&admin.call(&delete).await, 204);
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_group_is_deleted_and_restored() {
    let new = json!({"type": "GROUP", "encryption": "server", "participants": ["bob"]});
    Box::pin(delete_and_restore(&Cluster::shared(), &new)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_one_to_one_is_deleted_and_restored() {
    let new = json!({"type": "1_TO_1", "encryption": "server", "participants": ["bob"]});
    Box::pin(delete_and_restore(&Cluster::shared(), &new)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_public_channel_is_deleted_and_restored() {
    let new = json!({"type": "CHANNEL", "title": "general", "visibility": "public", "participants": ["bob"]});
    Box::pin(delete_and_restore(&Cluster::shared(), &new)).await;
}
