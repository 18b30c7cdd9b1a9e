//! Tests of backend keys, and of the claims and headers that name a tenant.

use super::{Caller, Checks, Tenant, backend_key, column, id_of, operate};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, unique};
use messenger_tests::socket::{Socket, handshake};
use serde_json::{Value, json};

const TENANT: &str = "messenger-tenant";
const USER: &str = "messenger-user";
const VISIT: &str = "/v1/backend/threads/visit";

fn visit() -> Value {
    json!({"type": "GROUP", "title": "Visit", "participants": ["ann", "bob"]})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backend_key_serves_all_tenants_or_only_its_own() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let (north, south) = (Tenant::new(&cluster).await, Tenant::new(&cluster).await);
    let all = Caller::of(backend_key(&cluster, &unique("ops")).await);
    let (get, mut threads) = (format!("GET {VISIT}"), Vec::new());
    for tenant in [&north, &south] {
        let key = all.with(TENANT, &tenant.name);
        let thread = id_of(&checks.status(&key.send(&format!("PUT {VISIT}"), &visit()).await, 201));
        for own in [&tenant.backend, &tenant.backend.with(TENANT, &tenant.name)] {
            checks.equal("the thread's id", &checks.status(&own.call(&get).await, 200)["id"], &json!(thread));
        }
        let sent = checks.status(&key.with(USER, "ann").say(&thread, &tenant.name).await, 202);
        checks.equal("the sender", &sent["sender_id"], &json!("ann"));
        for reader in [&key, &tenant.backend, &tenant.user("bob")] {
            checks.equal("the history", &reader.contents(&thread).await, &json!([tenant.name]));
        }
        let listed = checks.status(&key.call("GET /v1/backend/threads").await, 200);
        checks.equal("the tenant's threads", &json!(column(&listed["threads"], "id")), &json!([thread]));
        threads.push(thread);
    }
    checks.holds(threads[0] != threads[1], "both tenants have the same thread");
    for outsider in [&all, &all.with(TENANT, &south.name), &south.backend] {
        checks.problem(&outsider.call(&format!("GET /v1/threads/{}", threads[0])).await, "not_found");
    }
    checks.problem(&all.call(&get).await, "not_found");
    checks.problem(&north.backend.with(TENANT, &south.name).call(&get).await, "unauthenticated");

    // The operations of users and those of the backend need different callers.
    checks.problem(&north.backend.call("GET /v1/threads").await, "missing_scope");
    checks.status(&north.backend.with(USER, "ann").call("GET /v1/threads").await, 200);
    checks.problem(&north.backend.with(USER, "ann").call(&get).await, "missing_scope");
    checks.problem(&north.user("ann").call(&get).await, "missing_scope");
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revoking_a_backend_key_ends_its_access_in_every_tenant_on_every_node() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let (north, south) = (Tenant::new(&cluster).await, Tenant::new(&cluster).await);
    let all = Caller::of(backend_key(&cluster, &unique("ops")).await);
    for (key, tenants) in [(&all, vec![&north, &south]), (&north.backend, vec![&north])] {
        let mut callers = Vec::new();
        for tenant in tenants {
            let thread = id_of(&checks.success(&tenant.create("visit", &visit()).await));
            callers.extend(
                cluster.nodes().map(|node| (key.at(&cluster, node).with(TENANT, &tenant.name), thread.clone())),
            );
        }
        for is_revoked in [false, true] {
            if is_revoked {
                let path = format!("/admin/keys/{}/{}/revoke", key.device.user, key.device.device);
                operate(&cluster, &path, &json!({})).await;
            }
            for (caller, thread) in &callers {
                let send = format!("POST /v1/threads/{thread}/messages");
                let text = json!({"client_seq": key.device.next_client_seq(), "content": "text"});
                for answer in [
                    caller.call(&format!("GET {VISIT}")).await,
                    caller.send(&send, &json!({"content": "text", "content_type": "system"})).await,
                    caller.with(USER, "ann").call("GET /v1/threads").await,
                    caller.with(USER, "ann").send(&send, &text).await,
                ] {
                    if is_revoked {
                        checks.status(&answer, 401);
                    } else {
                        checks.success(&answer);
                    }
                }
            }
        }
    }
    checks.status(&south.backend.call(&format!("GET {VISIT}")).await, 200);
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn malformed_claims_headers_and_internal_ids_are_rejected() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let (tenant, key) = (Tenant::new(&cluster).await, cluster.key());
    let read = format!("GET /v1/threads/{}", id_of(&checks.status(&tenant.create("visit", &visit()).await, 201)));
    let (name, internal, long) = (tenant.name.as_str(), format!("{}:ann", tenant.name), "x".repeat(65));
    let claiming = |claim: &str, value: Value| {
        let mut claims = key.claims("ann", "phone", "chat.read chat.write");
        claims["messenger_tenant"] = json!(name);
        claims[claim] = value;
        Caller::of(Device::new(cluster.client_addr(1), "ann", "phone", key.sign(&claims)))
    };
    checks.status(&claiming("messenger_role", json!("participant")).call(&read).await, 200);
    for value in [Value::Null, json!(""), json!("me"), json!("a:b"), json!("a!"), json!(long), json!(7), json!([name])]
    {
        checks.problem(&claiming("messenger_tenant", value).call(&read).await, "unauthenticated");
    }
    for value in [Value::Null, json!(""), json!("admin"), json!(["member"])] {
        checks.problem(&claiming("messenger_role", value).call(&read).await, "unauthenticated");
    }
    checks.problem(&claiming("sub", json!("ops!")).call(&read).await, "unauthenticated");
    checks.problem(&Caller::of(cluster.device(1, &internal, "phone")).call(&read).await, "unauthenticated");
    let with_scope = claiming("scope", json!("chat.read chat.write backend"));
    checks.problem(&with_scope.call(&format!("GET {VISIT}")).await, "missing_scope");

    let all = Caller::of(backend_key(&cluster, &unique("ops")).await);
    checks.status(&all.with(TENANT, name).call(&read).await, 200);
    for value in ["", "me", "a:b", "a b", "a!", &long] {
        checks.problem(&all.with(TENANT, value).call(&read).await, "invalid_request");
    }
    for value in [internal.as_str(), "ops!"] {
        checks.problem(&all.with(USER, value).call(&read).await, "unauthenticated");
        checks.problem(&all.call(&format!("GET /v1/backend/users/{value}")).await, "invalid_request");
        checks.problem(&all.call(&format!("GET /v1/backend/threads?member={value}")).await, "invalid_request");
        let thread = json!({"type": "GROUP", "participants": [value]});
        checks.problem(&all.send(&format!("PUT {VISIT}"), &thread).await, "invalid_request");
        checks.problem(&tenant.user("bob").send("POST /v1/threads", &thread).await, "invalid_request");
    }
    let outsider = Caller::of(cluster.device(1, &unique("eve"), "phone"));
    checks.problem(&outsider.with(TENANT, name).call(&read).await, "missing_scope");
    checks.problem(&tenant.user("ann").with(TENANT, "other").call(&read).await, "unauthenticated");
    checks.problem(&tenant.user("eve").with(USER, "ann").call(&read).await, "missing_scope");
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backend_key_opens_no_socket_and_outlives_the_ban_of_its_namesake() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let tenant = Tenant::new(&cluster).await;
    checks.success(&tenant.backend.send("PATCH /v1/backend/users/ops", &json!({"display_name": "Ops"})).await);
    checks.success(&tenant.backend.call("PUT /v1/backend/users/ops/ban").await);
    checks.problem(&tenant.user("ops").call("GET /v1/users/me").await, "suspended");
    checks.status(&tenant.backend.call("GET /v1/backend/threads").await, 200);

    let address = cluster.client_addr(1);
    let opened = Socket::try_open(address, handshake(address, "", Some(&tenant.backend.device.token))).await;
    checks.holds(opened.is_err(), "a backend key has opened a socket");
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_rotates_a_backend_key_with_its_webhooks() {
    let (cluster, checks) = (Cluster::start(super::SIZE), Checks::default());
    let (old, new) = (Caller::of(backend_key(&cluster, "ops").await), Caller::of(backend_key(&cluster, "ops").await));
    let listener = json!({"listener": true, "events": ["*"]});
    checks.status(&old.with(TENANT, "north").send("POST /v1/webhooks", &listener).await, 201);
    let path = format!("/admin/keys/ops!/{}/revoke?successor={}", old.device.device, new.device.device);
    checks.equal("the moved webhooks", &operate(&cluster, &path, &json!({})).await["moved_webhooks"], &json!(1));
    checks.status(&old.call("GET /v1/backend/threads").await, 401);
    checks.status(&new.call("GET /v1/backend/threads").await, 200);
    checks.finish();
}
