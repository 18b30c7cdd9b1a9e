//! Tests of a backend key's requests, of what ends the key, and of what ends with it.

use super::harness::{Answer, Client, World, in_flight, world, world_with};
use super::webhooks::{deadline, key, person};
use crate::GatewayState;
use crate::routes::graphql;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::Method;
use messenger_base::api::error::ApiError;
use messenger_base::auth::ApiKeyText;
use messenger_integrations::webhooks::move_to_successor;
use messenger_proto::accounts::ServerRole;
use messenger_proto::api_key::KeyScope;
use messenger_proto::error::ErrorCode;
use messenger_proto::webhook::WebhooksQuery;
use messenger_service::access::api_keys;
use messenger_service::tasks::{Halt, while_key_is_valid};
use serde_json::{Value, json};

const THREADS: &str = "/v1/backend/threads";

async fn backend<'a>(world: &'a World, name: &str) -> (Client<'a>, ApiKeyText) {
    let client = key(world, name, &[KeyScope::Backend]).await;
    let text = ApiKeyText::read(client.token()).unwrap();
    (client, text)
}

async fn revoke(state: &GatewayState, key: &ApiKeyText) {
    let named = (key.user.clone(), key.device.clone());
    api_keys::revoke((state.router(), state.revocations()), None, named, deadline()).await.unwrap();
}

#[tokio::test]
async fn no_user_or_admin_lists_or_ends_a_backend_key() {
    let world = world();
    let (ops, text) = backend(&world, "ops").await;
    let (namesake, (_, admin)) = (world.client("ops"), person(&world, "ann", ServerRole::Admin).await);
    assert_eq!(namesake.get("/v1/users/me/keys").await.expect(200)["keys"], json!([]));
    assert_eq!(admin.get("/v1/admin/keys").await.expect(200)["keys"], json!([]));
    namesake.delete(&format!("/v1/users/me/keys/{}", text.device)).await.expect_empty(204);
    admin.delete(&format!("/v1/admin/keys/ops/{}", text.device)).await.expect_empty(204);
    assert!(ops.delete("/v1/backend/users/ops").await.status.is_success());
    ops.get(THREADS).await.expect(200);

    revoke(&world.state, &text).await;
    ops.get(THREADS).await.problem(401, "device_revoked");
}

#[tokio::test]
async fn a_rotation_moves_the_webhooks_of_all_tenants_but_not_those_of_a_revoked_key() {
    let world = world();
    let ((old_client, old), (leaked_client, leaked)) = (backend(&world, "ops").await, backend(&world, "ops").await);
    let ((_, new), (_, foreign)) = (backend(&world, "ops").await, backend(&world, "other").await);
    let body = json!({"url": "https://crm.example.com/hooks", "events": ["*"]}).to_string();
    for (client, tenant) in [(&old_client, "north"), (&old_client, "south"), (&leaked_client, "north")] {
        client.post_text("/v1/webhooks", &[("messenger-tenant", tenant)], &body).await.expect(201);
    }
    let rotate = async |from: &ApiKeyText, to: &ApiKeyText| {
        let moving =
            move_to_successor(&world.router, (&from.user, &from.device), &to.device, world.state.now(), deadline());
        moving.await.map_err(|refusal| refusal.code)
    };
    revoke(&world.state, &leaked).await;
    for successor in [&old, &foreign, &leaked] {
        assert_eq!(rotate(&old, successor).await, Err(ErrorCode::InvalidRequest));
    }
    assert_eq!(rotate(&leaked, &new).await, Err(ErrorCode::Conflict));
    assert_eq!(rotate(&old, &new).await, Ok(2));
    revoke(&world.state, &old).await;
    assert_eq!(rotate(&old, &new).await, Ok(0), "a rotation can be repeated");

    let webhooks = world.router.ask(WebhooksQuery {}, deadline()).await.unwrap().webhooks;
    let count = |key: &ApiKeyText| webhooks.iter().filter(|it| it.key.as_ref() == Some(&key.device)).count();
    assert_eq!([&old, &new, &leaked].map(count), [0, 2, 1]);
}

#[tokio::test]
async fn the_work_of_a_task_stops_when_its_key_is_revoked_and_does_not_resume() {
    let world = world();
    let (_, text) = backend(&world, "ops").await;
    let (router, key, now) = (&world.router, (&text.user, &text.device), || world.state.now());
    assert_eq!(while_key_is_valid(router, key, now, async { Ok(()) }).await, Ok(()));
    let endless = async {
        revoke(&world.state, &text).await;
        std::future::pending::<Result<(), Halt>>().await
    };
    let stopped = while_key_is_valid(router, key, now, Box::pin(endless)).await;
    assert!(matches!(&stopped, Err(Halt::Failed(error)) if error.code == ErrorCode::Forbidden), "{stopped:?}");
    assert_eq!(while_key_is_valid(router, key, now, async { Ok(()) }).await, stopped);
}

/// Reads and authorizes a request as the GraphQL server does before it sends a message.
async fn authorize_send(State(state): State<GatewayState>, request: Request) -> Result<(), ApiError> {
    let mut standing = None;
    let (client, ..) = Box::pin(graphql::read(&state, request, &mut standing)).await?;
    Box::pin(graphql::authorize(&state, &client, "sendMessage")).await
}

#[tokio::test]
async fn graphql_rejects_a_key_that_is_revoked_before_the_body_arrives() {
    const QUERY: &str = r#"{"query": "{ __typename }"}"#;
    let world = world_with(in_flight(), axum::Router::new().route("/probe", axum::routing::post(authorize_send)));
    for acting in [("messenger-tenant", "north"), ("messenger-user", "ann")] {
        let ((ops, text), state) = (backend(&world, "ops").await, world.state.clone());
        let headers = [("content-type", "application/json"), acting];
        assert_eq!(ops.request(Method::POST, "/probe", &headers, Body::from(QUERY)).await.status, 200);
        let late = Body::from_stream(futures_util::stream::once(async move {
            revoke(&state, &text).await;
            Ok::<_, String>(QUERY)
        }));
        ops.request(Method::POST, "/probe", &headers, late).await.problem(401, "device_revoked");
    }
}

const VISIT: &str = "/v1/backend/threads/visit-42";
const NORTH: &[(&str, &str)] = &[("messenger-tenant", "north")];
const SOUTH: &[(&str, &str)] = &[("messenger-tenant", "south")];

async fn call(client: &Client<'_>, method: Method, path: &str, headers: &[(&str, &str)]) -> Answer {
    client.request(method, path, headers, Body::empty()).await
}

async fn create_visit(client: &Client<'_>, headers: &[(&str, &str)]) -> Answer {
    let headers = [headers, &[("content-type", "application/json")]].concat();
    let body = json!({"type": "GROUP", "participants": ["ann"]}).to_string();
    client.request(Method::PUT, VISIT, &headers, Body::from(body)).await
}

fn path_of(thread: &Value) -> String {
    format!("/v1/threads/{}", thread["id"].as_str().unwrap())
}

#[tokio::test]
async fn require_tenant_rejects_a_backend_without_a_tenant_unless_the_operation_spans_tenants() {
    let world = world();
    let (ops, _) = backend(&world, "ops").await;
    ops.get(THREADS).await.expect(200);
    world.require_tenant();
    let mut webhook = json!({"url": "https://crm.example.com/hooks", "events": ["*"]});
    for answer in [
        create_visit(&ops, &[]).await,
        ops.get(THREADS).await,
        ops.post("/v1/webhooks", &webhook).await,
        call(&ops, Method::GET, "/v1/users/me", &[("messenger-user", "ann")]).await,
        call(&ops, Method::GET, "/v1/capabilities", &[("messenger-user", "ann")]).await,
    ] {
        assert_eq!(answer.bad_fields(), ["Messenger-Tenant"]);
    }
    create_visit(&ops, NORTH).await.expect(201);
    webhook["all_tenants"] = json!(true);
    ops.post("/v1/webhooks", &webhook).await.expect(201);
    for path in ["/v1/backend/tenants", "/v1/webhooks"] {
        ops.get(path).await.expect(200);
    }
}

#[tokio::test]
async fn only_the_backend_routes_reject_unknown_query_parameters() {
    let world = world();
    let (ops, _) = backend(&world, "ops").await;
    for path in [THREADS, VISIT, "/v1/backend/usage"] {
        assert_eq!(call(&ops, Method::GET, &format!("{path}?members=ann"), NORTH).await.bad_fields(), ["members"]);
    }
    ops.get(&format!("{THREADS}?member=ann&page_size=1")).await.expect(200);
    ops.get("/v1/deleted-threads?members=ann").await.expect(200);
    world.client("ann").get("/v1/threads?members=ann").await.expect(200);
}

#[tokio::test]
async fn a_send_without_a_sender_names_both_remedies_whatever_the_thread() {
    let world = world();
    let (ops, _) = backend(&world, "ops").await;
    let own = path_of(&create_visit(&ops, NORTH).await.expect(201));
    let foreign = path_of(&create_visit(&ops, SOUTH).await.expect(201));
    let headers = [NORTH[0], ("idempotency-key", "k")];
    for thread in [own.as_str(), foreign.as_str(), "/v1/threads/0b9c6a52-1f0e-4c55-9d3a-7e2f8b1c4d60"] {
        let answer = ops.post_text(&format!("{thread}/messages"), &headers, r#"{"content": "x"}"#).await;
        let detail = answer.problem(403, "not_a_member")["detail"].to_string();
        assert!(detail.contains("Messenger-User") && detail.contains("content_type"), "{detail}");
    }
}

#[tokio::test]
async fn the_error_for_a_malformed_tenant_or_user_names_the_allowed_characters() {
    let world = world();
    let (ops, _) = backend(&world, "ops").await;
    for (field, answer) in [
        ("Messenger-Tenant", call(&ops, Method::GET, THREADS, &[("messenger-tenant", "St Mary")]).await),
        ("user_id", ops.patch("/v1/backend/users/a@b.c", &json!({})).await),
    ] {
        let error = answer.problem(400, "invalid_request")["errors"][0].clone();
        assert_eq!(error["field"], field);
        assert!(error.to_string().contains("A-Z a-z 0-9 _ . ~ -"), "{error}");
    }
}

#[tokio::test]
async fn a_backend_restores_a_thread_of_its_tenant_by_its_external_id() {
    let world = world();
    let (ops, _) = backend(&world, "ops").await;
    let (thread, restore) = (create_visit(&ops, NORTH).await.expect(201), format!("{VISIT}/restore"));
    call(&ops, Method::DELETE, &path_of(&thread), NORTH).await.expect_empty(204);
    call(&ops, Method::POST, &restore, SOUTH).await.problem(404, "not_found");
    call(&ops, Method::GET, VISIT, NORTH).await.problem(404, "not_found");
    call(&ops, Method::POST, &restore, NORTH).await.expect_empty(204);
    assert_eq!(call(&ops, Method::GET, VISIT, NORTH).await.expect(200)["id"], thread["id"]);
}
