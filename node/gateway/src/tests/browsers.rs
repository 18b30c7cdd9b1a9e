//! Tests of CORS and compression.

use super::harness::{Answer, Client, ORIGIN, World, world};
use axum::body::Body;
use axum::http::{Method, Request};
use messenger_base::readiness::Phase;
use serde_json::{Value, json};

const THREAD: &str = "/v1/threads/00000000-0000-4000-8000-000000000000";

/// The methods that a page may be told it can use: all that some path has.
const METHODS: &str = "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS";

async fn preflight(world: &World, path: &str, origin: &str) -> Answer {
    let request = Request::builder()
        .method(Method::OPTIONS)
        .uri(path)
        .header("origin", origin)
        .header("access-control-request-method", "POST")
        .header("access-control-request-headers", "authorization,idempotency-key");
    world.request(request.body(Body::empty()).unwrap()).await
}

async fn get_with(client: &Client<'_>, path: &str, headers: &[(&str, &str)]) -> Answer {
    client.request(Method::GET, path, headers, Body::empty()).await
}

fn cors(answer: &Answer) -> Vec<&str> {
    let names = answer.headers.keys().map(axum::http::HeaderName::as_str);
    names.filter(|name| name.starts_with("access-control-")).collect()
}

#[tokio::test]
async fn a_preflight_is_told_what_the_api_takes() {
    let world = world();
    for phase in [Phase::Ready, Phase::Draining] {
        world.phase.send_replace(phase);
        let told = preflight(&world, THREAD, ORIGIN).await.expect_empty(204);
        assert_eq!(told.header("access-control-allow-origin"), Some(ORIGIN));
        assert_eq!(told.header("access-control-allow-methods"), Some(METHODS));
        assert_eq!(told.header("allow"), Some("GET, HEAD, PATCH, DELETE, OPTIONS"));
        let allowed = told.header("access-control-allow-headers").unwrap();
        for name in ["Authorization", "Content-Type", "Idempotency-Key", "If-Match", "If-None-Match"] {
            assert!(allowed.split(", ").any(|allowed| allowed == name), "{name} in {allowed}");
        }
        assert_eq!(told.header("access-control-max-age"), Some("3600"));
        assert_eq!(told.header("vary"), Some("Origin"));
        assert!(!told.headers.contains_key("access-control-allow-credentials"));
    }
    let like = [&format!("{ORIGIN}:8443"), &format!("{ORIGIN}.evil"), "http://chat.example", "null", "*"];
    for origin in like {
        let told = preflight(&world, THREAD, origin).await.expect_empty(204);
        assert_eq!((cors(&told), told.header("vary")), (vec![], Some("Origin")), "{origin}");
    }
}

#[tokio::test]
async fn a_page_can_read_why_a_path_or_a_method_is_not_there() {
    let world = world();
    let alice = world.client("alice");
    let origin = [("origin", ORIGIN)];
    for (method, path, status, code) in [
        (Method::POST, "/v1/none", 404, "not_found"),
        (Method::GET, "/v1/threads/", 404, "not_found"),
        (Method::PUT, "/v1/threads", 405, "method_not_allowed"),
    ] {
        let told = preflight(&world, path, ORIGIN).await.expect_empty(204);
        let methods = told.header("access-control-allow-methods").unwrap();
        assert!(methods.split(", ").any(|allowed| allowed == method.as_str()), "{method} in {methods}");
        let answer = alice.request(method, path, &origin, Body::empty()).await;
        assert_eq!(answer.header("access-control-allow-origin"), Some(ORIGIN));
        answer.problem(status, code);
    }
    // Whoever is no browser is told the truth.
    alice.request(Method::OPTIONS, "/v1/none", &origin, Body::empty()).await.problem(404, "not_found");
}

#[tokio::test]
async fn a_browser_that_opens_the_address_gets_to_the_documents() {
    let world = world();
    let nobody = world.bearing("");
    let page = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";
    for method in [Method::GET, Method::HEAD] {
        let sent_on = nobody.request(method, "/", &[("accept", page)], Body::empty()).await.expect_empty(307);
        assert_eq!(sent_on.header("location"), Some("docs"), "relative, for proxies");
    }
    assert_eq!(nobody.get("/docs").await.status, 200);
    for (method, path, accept) in [
        (Method::GET, "/", "*/*"),
        (Method::GET, "/", "application/json"),
        (Method::POST, "/", page),
        (Method::GET, "/v1/none", page),
    ] {
        let problem =
            nobody.request(method, path, &[("accept", accept)], Body::empty()).await.problem(404, "not_found");
        assert!(problem["detail"].as_str().unwrap().contains("the client address"), "{problem}");
    }
}

#[tokio::test]
async fn a_page_sees_answers_and_refusals_alike() {
    let world = world();
    let alice = world.client("alice");
    let origin = [("origin", ORIGIN)];
    for (path, status) in [("/v1/threads", 200), (THREAD, 404), ("/v1/none", 404)] {
        let answer = get_with(&alice, path, &origin).await;
        assert_eq!((answer.status.as_u16(), answer.header("access-control-allow-origin")), (status, Some(ORIGIN)));
        let exposed = answer.header("access-control-expose-headers").unwrap();
        for name in ["X-Request-Id", "ETag", "Retry-After", "RateLimit", "X-RateLimit-Reset", "Idempotent-Replayed"] {
            assert!(exposed.split(", ").any(|exposed| exposed == name), "{name} in {exposed}");
        }
        assert!(cors(&get_with(&alice, path, &[("origin", "https://evil.example")]).await).is_empty());
        assert!(cors(&alice.get(path).await).is_empty());
    }
    world.phase.send_replace(Phase::Draining);
    let refused = get_with(&alice, "/v1/threads", &origin).await;
    assert_eq!(refused.header("access-control-allow-origin"), Some(ORIGIN));
    refused.problem(503, "unavailable");
}

fn varies(answer: &Answer) -> bool {
    let mut names = answer.headers.get_all("vary").iter();
    names.any(|name| name.as_bytes().eq_ignore_ascii_case(b"accept-encoding"))
}

#[tokio::test]
async fn a_304_varies_by_what_its_200_varies_by() {
    let world = world();
    let alice = world.client("alice");
    let small = format!("/v1/threads/{}", alice.pair("bob").await);
    let members: Vec<String> = (0..20).map(|n| format!("member-{n}")).collect();
    let members: Vec<&str> = members.iter().map(String::as_str).collect();
    let large = format!("/v1/threads/{}", alice.group(&members).await);
    for path in [&small, &large, "/v1/openapi.json", "/v1/asyncapi.json"] {
        for (method, encoding) in [(Method::GET, "gzip"), (Method::GET, "identity"), (Method::HEAD, "br")] {
            let whole = alice.request(method.clone(), path, &[("accept-encoding", encoding)], Body::empty()).await;
            let tag = whole.header("etag").unwrap();
            let headers = [("accept-encoding", encoding), ("if-none-match", tag)];
            let same = alice.request(method, path, &headers, Body::empty()).await.expect_empty(304);
            let of = |answer: &Answer| {
                let vary = answer.headers.get_all("vary").iter();
                let mut names: Vec<String> = vary.map(|name| name.to_str().unwrap().to_lowercase()).collect();
                names.sort();
                names
            };
            assert_eq!((of(&same), whole.status.as_u16()), (of(&whole), 200), "{path}");
            assert_eq!(of(&same), ["accept-encoding", "origin"], "{path}");
            assert_eq!(same.header("cache-control"), whole.header("cache-control"), "{path}");
        }
    }
}

/// Whether a body begins as one in an encoding does.
fn magic(encoding: &str, body: &[u8]) -> bool {
    match encoding {
        "gzip" => body.starts_with(&[0x1f, 0x8b]),
        "zstd" => body.starts_with(&[0x28, 0xb5, 0x2f, 0xfd]),
        // It has none.
        _ => true,
    }
}

#[tokio::test]
async fn large_answers_are_compressed_as_the_client_likes() {
    let world = world();
    let alice = world.client("alice");
    let thread = alice.group(&["bob", "carol", "dave", "erin"]).await;
    for n in 0..10 {
        alice.say(&thread, n).await;
    }
    let path = format!("/v1/threads/{thread}/messages");
    let plain = alice.get(&path).await;
    assert!(plain.body.len() > 2_000 && !plain.headers.contains_key("content-encoding"));
    assert!(varies(&plain));
    for encoding in ["gzip", "br", "zstd"] {
        let small = get_with(&alice, &path, &[("accept-encoding", encoding)]).await;
        assert_eq!((small.status.as_u16(), small.header("content-encoding")), (200, Some(encoding)));
        assert!(magic(encoding, &small.body) && small.body.len() * 2 < plain.body.len(), "{}", small.body.len());
        assert!(varies(&small));
        let head = alice.request(Method::HEAD, &path, &[("accept-encoding", encoding)], Body::empty()).await;
        assert_eq!((head.status.as_u16(), head.header("content-encoding")), (200, Some(encoding)));
        assert!(head.body.is_empty() && !head.headers.contains_key("content-length"));
    }
    for refused in ["identity;q=0", "*;q=0", "deflate", "identity, gzip;q=0"] {
        let same = get_with(&alice, &path, &[("accept-encoding", refused)]).await;
        assert_eq!(same.header("content-encoding"), None, "{refused}");
        assert_eq!(same.expect(200), plain.json(), "{refused}");
    }
    let small = get_with(&world.client("zoe"), "/v1/threads", &[("accept-encoding", "gzip")]).await;
    assert!(small.body.len() < 1024 && !small.headers.contains_key("content-encoding"));
}

#[tokio::test]
async fn large_refusals_are_compressed_too() {
    let world = world();
    let alice = world.client("alice");
    let thread = alice.pair("bob").await;
    let (path, body) = (format!("/v1/threads/{thread}/messages"), |seq: u64| {
        json!({"client_seq": seq, "ciphertext": "a".repeat(4_000)}).to_string()
    });
    let send = async |key: &str| {
        let headers = [("idempotency-key", key), ("accept-encoding", "gzip")];
        alice.post_text(&path, &headers, &body(1)).await
    };
    let accepted = send("k1").await;
    assert_eq!((accepted.status.as_u16(), accepted.header("content-encoding")), (202, Some("gzip")));
    let duplicate = send("k2").await;
    assert_eq!((duplicate.status.as_u16(), duplicate.header("content-encoding")), (409, Some("gzip")));
    assert_eq!(duplicate.header("content-type"), Some("application/problem+json"));
    let all: Value = alice.get(&path).await.expect(200);
    assert_eq!(all["messages"].as_array().unwrap().len(), 1);
}
