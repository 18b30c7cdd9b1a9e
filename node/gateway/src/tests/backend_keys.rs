//! Tests of what ends a backend key, and of what ends with it.

use super::harness::{Client, World, world};
use super::webhooks::{deadline, key, person};
use messenger_base::auth::ApiKeyText;
use messenger_proto::accounts::ServerRole;
use messenger_proto::api_key::KeyScope;
use messenger_service::access::api_keys;
use serde_json::json;

const THREADS: &str = "/v1/backend/threads";

async fn backend<'a>(world: &'a World, name: &str) -> (Client<'a>, ApiKeyText) {
    let client = key(world, name, &[KeyScope::Backend]).await;
    let text = ApiKeyText::read(client.token()).unwrap();
    (client, text)
}

async fn revoke(state: &crate::GatewayState, key: &ApiKeyText) {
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
