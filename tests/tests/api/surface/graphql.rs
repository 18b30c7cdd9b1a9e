//! The GraphQL endpoint as the API description has it: its methods, its upgrade and its HTTP errors.

use crate::api::surface::scene::Scene;
use http::Method;
use messenger_tests::device::Device;
use messenger_tests::http::{Answer, form};
use serde_json::json;

const PATH: &str = "/v1/graphql";
const QUERY: &str = "{ me { id } }";
const JSON: (&str, &str) = ("content-type", "application/json");
const UPGRADE: [(&str, &str); 5] = [
    ("connection", "upgrade"),
    ("upgrade", "websocket"),
    ("sec-websocket-version", "13"),
    ("sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ=="),
    ("sec-websocket-protocol", "graphql-transport-ws"),
];

async fn get(device: &Device, query: &str) -> Answer {
    device.get(&format!("{PATH}?{}", form(&[("query", query)]))).await
}

async fn post(device: &Device, content_type: (&str, &str), body: String) -> Answer {
    device.try_call(Method::POST, PATH, &[content_type], body).await.expect("a response")
}

async fn upgrade(device: &Device, more: &[(&str, &str)]) -> Answer {
    device.try_call(Method::GET, PATH, &[&UPGRADE[..], more].concat(), "").await.expect("a response")
}

pub async fn all(scene: &Scene) {
    let device = scene.phone(1, "alice");
    let (request, response) = (json!({"query": QUERY}).to_string(), json!({"data": {"me": {"id": device.user}}}));
    assert_eq!(get(&device, QUERY).await.expect(200), response);
    assert_eq!(post(&device, JSON, request.clone()).await.expect(200), response);
    assert_eq!(upgrade(&device, &[]).await.header("sec-websocket-protocol"), Some("graphql-transport-ws"));

    device.get(PATH).await.expect_problem(400, "invalid_request");
    get(&device, "mutation { __typename }").await.expect_problem(405, "method_not_allowed");
    upgrade(&device, &[("origin", "https://elsewhere.example")]).await.expect_problem(403, "forbidden");
    post(&device, JSON, "{".into()).await.expect_problem(400, "invalid_request");
    post(&device, JSON, " ".repeat(1024 * 1024 + 1)).await.expect_problem(413, "body_too_large");
    post(&device, ("content-type", "text/plain"), request.clone()).await.expect_problem(415, "unsupported_media_type");

    let lacking = scene.bearing(1, &device.user, scene.cluster.key().token_for(&device.user, "phone", "another.scope"));
    upgrade(&lacking, &[]).await.expect_problem(403, "missing_scope");
    // Over HTTP, each field checks its own scope.
    let denied = post(&lacking, JSON, request.clone()).await.expect(200);
    assert_eq!(denied["errors"][0]["extensions"]["code"], "missing_scope");
    let forged = scene.bearing(1, &device.user, "not.a.token".into());
    get(&forged, QUERY).await.expect_problem(401, "unauthenticated");
    post(&forged, JSON, request).await.expect_problem(401, "unauthenticated");
}
