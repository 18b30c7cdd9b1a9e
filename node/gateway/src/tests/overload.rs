//! Tests of a gateway whose shards receive twice as many requests as they can serve.

use super::harness::{Client, Fault, ORIGIN, in_flight, world, world_with};
use super::memory::SERVICE_TIME;
use crate::middleware::in_flight::InFlightLimits;
use crate::server::Shedder;
use axum::body::Body;
use axum::http::Request;
use futures_util::future::join_all;
use http_body_util::BodyExt;
use messenger_admission::budgets::{Budget, Claimant};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::sleep;

/// Sends at a fixed interval for 16 seconds, whatever the responses, and returns the statuses.
async fn offer(client: &Client<'_>, path: &str, interval: Duration) -> Vec<u16> {
    join_all((1..=(16_000 / interval.as_millis()) as u32).map(async |number| {
        sleep(interval * number).await;
        let body = json!({"client_seq": number, "ciphertext": "aGk="});
        let answer = client.post_as(&format!("k{number}"), path, &body).await;
        let status = answer.status.as_u16();
        if status != 202 {
            answer.problem(503, "overloaded");
        }
        status
    }))
    .await
}

#[tokio::test(start_paused = true)]
async fn a_flood_costs_only_its_sender_and_is_rejected_before_routing() {
    let world = world();
    let (heavy, quiet) = (world.client("alice"), world.client("bob"));
    let path = format!("/v1/threads/{}/messages", heavy.pair("bob").await);
    quiet.get(&path).await.expect(200);
    let (shedder, connections) = (Shedder::of(&world.state), Budget::new("connections", 8));
    let reject = |request| shedder.reject(&request, &connections);
    let request = |client: &Client<'_>, path: &str| {
        let request = Request::post(path).header("authorization", format!("Bearer {}", client.token()));
        let trace = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-00";
        request.header("origin", ORIGIN).header("traceparent", trace).body(Body::empty()).unwrap()
    };
    let compare = async {
        for _ in 0..15_000 {
            sleep(Duration::from_millis(1)).await;
            let Some(early) = reject(request(&heavy, &path)) else { continue };
            assert!(reject(request(&quiet, &path)).is_none());
            assert!(reject(request(&heavy, "/v1/events/ack")).is_none());
            let routed = world.request(request(&heavy, &path)).await;
            let full = connections.take(Claimant::default(), 7).unwrap();
            let (immediate, began) = (reject(request(&heavy, &path)), tokio::time::Instant::now());
            drop(full);
            immediate.expect("the flood continues").delayed().await;
            assert_eq!(began.elapsed(), Duration::ZERO, "a delay must not occupy the last connections");
            let early = early.delayed().await;
            assert_eq!(began.elapsed(), Duration::from_secs(1));
            for name in ["content-type", "retry-after", "x-request-id", "cache-control", "access-control-allow-origin"]
            {
                assert_eq!(early.headers()[name], routed.headers[name]);
            }
            let body = early.into_body().collect().await.unwrap().to_bytes();
            assert_eq!(serde_json::from_slice::<Value>(&body).unwrap(), routed.problem(503, "overloaded"));
            return;
        }
        panic!("no request was rejected before routing");
    };
    world.fault(Fault::Saturated);
    let (flood, few, ()) =
        tokio::join!(offer(&heavy, &path, SERVICE_TIME / 2), offer(&quiet, &path, Duration::from_secs(1)), compare);
    assert_eq!(few, [202; 16]);
    let accepted = flood.iter().filter(|status| **status == 202).count();
    assert!((flood.len() * 4 / 10..flood.len() * 6 / 10).contains(&accepted), "{accepted} of {}", flood.len());
    assert!(reject(request(&heavy, &path)).is_none());
}

#[tokio::test(start_paused = true)]
async fn a_flood_cannot_use_up_the_limit_on_requests_in_flight() {
    let world = world_with(InFlightLimits { requests: 24, ..in_flight() }, axum::Router::new());
    let (heavy, quiet) = (world.client("alice"), world.client("bob"));
    let path = format!("/v1/threads/{}/messages", heavy.pair("bob").await);
    world.fault(Fault::Saturated);
    let (flood, few) =
        tokio::join!(offer(&heavy, &path, SERVICE_TIME / 2), offer(&quiet, &path, Duration::from_millis(997)));
    assert!(flood.contains(&503));
    assert_eq!(few, [202; 16]);
}
