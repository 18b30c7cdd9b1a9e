//! The list of tenants, and a tenant's limits, usage, export and erasure: their routes and errors.

use crate::api::surface::scene::{Scene, ids_of};
use crate::integrations::interactions::stage::create_key;
use http::Method;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

const ERASURES: &str = "/v1/backend/erasures";
const EXPORTS: &str = "/v1/backend/exports";
const LIMITS: &str = "/v1/backend/limits";
const TENANTS: &str = "/v1/backend/tenants";
const USAGE: &str = "/v1/backend/usage";

/// A key for all tenants, in one of them.
struct Backend {
    key: Device,
    tenant: String,
}

impl Backend {
    async fn call(&self, method: Method, path: &str, more: (&str, &str), body: String) -> Answer {
        let headers = [("messenger-tenant", self.tenant.as_str()), more];
        self.key.try_call(method, path, &headers, body).await.expect("a response")
    }

    async fn get(&self, path: &str) -> Value {
        self.call(Method::GET, path, ("accept", "application/json"), String::new()).await.expect(200)
    }

    async fn write(&self, method: Method, path: &str, body: &Value) -> Answer {
        self.call(method, path, ("content-type", "application/json"), body.to_string()).await
    }

    async fn upload(&self) -> Answer {
        self.call(Method::POST, "/v1/assets", ("content-type", "text/plain"), "x".repeat(5_000)).await
    }

    async fn is_listed(&self) -> bool {
        ids_of(&self.key.get(&format!("{TENANTS}?page_size=100")).await.expect(200), "tenants").contains(&self.tenant)
    }
}

pub async fn all(scene: &Scene) {
    let owner = scene.user("billing");
    let key = scene.bearing(1, &owner, create_key(&scene.cluster, &owner, "backend"));
    for path in [USAGE, LIMITS] {
        key.get(path).await.expect_problem(403, "forbidden");
    }
    key.patch(LIMITS, &json!({ "storage_bytes": 1 })).await.expect_problem(403, "forbidden");
    key.post(ERASURES, &[], &json!({ "tenant": "clinic" })).await.expect_problem(403, "forbidden");
    key.get(&format!("{TENANTS}?cursor=AAAA")).await.expect_problem(400, "invalid_cursor");
    key.get(&format!("{TENANTS}?page_size=0")).await.expect_problem(400, "invalid_request");
    key.post(EXPORTS, &[], &json!({})).await.expect_problem(403, "forbidden");

    let backend = Backend { key, tenant: unique("clinic") };
    assert!(!backend.is_listed().await);
    fill(&backend).await;
    Box::pin(export(&backend)).await;
    let own = scene.bearing(2, &owner, create_key(&scene.cluster, &format!("{}:{owner}", backend.tenant), "backend"));
    assert_eq!(own.get(LIMITS).await.expect(200), json!({ "storage_bytes": 8_000 }));
    own.patch(LIMITS, &json!({ "storage_bytes": null })).await.expect_problem(403, "forbidden");
    own.get(TENANTS).await.expect_problem(403, "forbidden");
    own.post(ERASURES, &[], &json!({ "tenant": "another" })).await.expect_problem(400, "invalid_request");

    // The task deletes the key that starts it. Both keys have the same name, so the other one can poll it.
    let keyed = [("idempotency-key", "k"), ("messenger-tenant", backend.tenant.as_str())];
    let task = own.post(ERASURES, &keyed, &json!({ "tenant": backend.tenant })).await.expect(202);
    let other = json!({ "tenant": backend.tenant, "callback_url": "https://callback.invalid/" });
    backend.key.post(ERASURES, &keyed, &other).await.expect_problem(422, "idempotency_key_reused");
    let path = format!("/v1/tasks/{}", text(&task, "id"));
    let ended = async || {
        // This keeps the key's status in its node's cache.
        let _limits = own.get(LIMITS).await;
        Some(backend.get(&path).await).filter(|task| task["state"] != "running")
    };
    let task = eventually("the tenant is erased", ended).await;
    own.patch("/v1/backend/users/late", &json!({ "display_name": "Late" })).await.expect_problem(401, "device_revoked");
    assert_eq!(task["result"], json!({ "users": 2, "threads": 1, "held_threads": 0, "held_thread_ids": [] }), "{task}");
    assert_eq!(backend.get(USAGE).await, json!({ "users": 0, "threads": 0, "events": 0, "file_bytes": 0 }));
    assert_eq!(backend.get(LIMITS).await, json!({ "storage_bytes": null }));
    assert!(!backend.is_listed().await);
}

/// Creates two users, a thread, and as many files as the quota allows.
async fn fill(backend: &Backend) {
    for user in ["ann", "bob"] {
        let path = format!("/v1/backend/users/{user}");
        let _user = backend.write(Method::PATCH, &path, &json!({ "display_name": user })).await.expect(200);
    }
    let thread = json!({ "type": "GROUP", "title": "Visit", "participants": ["ann", "bob"] });
    let _thread = backend.write(Method::PUT, "/v1/backend/threads/visit", &thread).await.expect(201);
    let limits = json!({ "storage_bytes": 8_000 });
    assert_eq!(backend.write(Method::PATCH, LIMITS, &limits).await.expect(200), limits);
    let _file = backend.upload().await.expect(201);
    backend.upload().await.expect_problem(409, "quota_exceeded");
    let usage = backend.get(USAGE).await;
    assert_eq!([&usage["users"], &usage["threads"], &usage["file_bytes"]], [2, 1, 5_000]);
    assert!(backend.is_listed().await);
}

/// Exports what [`fill`] has created.
async fn export(backend: &Backend) {
    let (wrong, nothing) = (format!("{EXPORTS}?callback_url=x"), json!({}));
    backend.write(Method::POST, &wrong, &nothing).await.expect_problem(400, "invalid_request");
    let task = backend.write(Method::POST, EXPORTS, &nothing).await.expect(202);
    assert_eq!(task["kind"], "tenant_export");
    let path = format!("/v1/tasks/{}", text(&task, "id"));
    let ended = async || Some(backend.get(&path).await).filter(|task| task["state"] != "running");
    let task = eventually("the export is ready", ended).await;
    assert_eq!(task["result"], json!({ "users": 2, "threads": 1, "encrypted_threads": 0 }), "{task}");
    let url = text(&task, "url");
    let archive = backend.call(Method::GET, &url, ("accept", "application/zip"), String::new()).await;
    assert_eq!((archive.status.as_u16(), archive.header("content-type")), (200, Some("application/zip")));
    assert!(archive.body.starts_with(b"PK"));
    // The task belongs to the tenant, so the same key does not find it outside tenants.
    backend.key.get(&url).await.expect_problem(404, "not_found");
}
