//! Tests of what ends a backend key, and of what ends with it.

use super::harness::{Client, World, in_flight, world, world_with};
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
use serde_json::json;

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
