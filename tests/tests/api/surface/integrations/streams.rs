//! Streamed replies: their routes, frames and errors.

use crate::api::surface::scene::{Scene, online, post};
use messenger_tests::device::{Device, text};
use messenger_tests::http::Answer;
use messenger_tests::socket::Next;
use serde_json::json;
use std::time::Duration;

/// The responses of all four routes.
async fn each_route(device: &Device, stream: &str) -> [Answer; 4] {
    [
        device.get(stream).await,
        post(device, stream, &json!({"text": "x"})).await,
        post(device, &format!("{stream}/finish"), &json!({})).await,
        post(device, &format!("{stream}/stop"), &json!({})).await,
    ]
}

pub async fn all(scene: &Scene) {
    let (hers, his, late) = (scene.phone(1, "alice"), scene.phone(2, "bob"), scene.phone(2, "carol"));
    let thread = scene.readable_group(&hers, &[&his.user]).await;
    let (mut alice, mut bob) = (online(&hers).await, online(&his).await);
    let messages = format!("/v1/threads/{thread}/messages");
    let send = async |number: u64, streaming: bool| {
        let body =
            json!({"client_seq": number, "content": "Hel", "streaming": streaming, "stream_timeout_seconds": 600});
        let id = text(&post(&hers, &messages, &body).await.expect(202), "id");
        (format!("/v1/messages/{id}"), format!("{messages}/{id}/stream"), id)
    };
    let (message, stream, id) = send(1, true).await;
    assert_eq!(bob.next_of("msg").await["stream"], json!({"state": "open", "offset": 3}));

    let appended = post(&hers, &stream, &json!({"offset": 3, "text": "lo"})).await.expect(200);
    assert_eq!(appended, json!({"state": "open", "offset": 5, "accepted": true}));
    assert_eq!(his.get(&stream).await.expect(200), json!({"state": "open", "offset": 5, "content": "Hello"}));
    // A chunk may be lost, so the appends continue until one arrives.
    for attempt in 0.. {
        assert!(attempt < 100, "no chunk arrived");
        alice.say(&json!({"t": "append", "thread_id": thread, "id": id, "text": "!"})).await;
        assert_eq!(alice.next_of("appended").await["accepted"], true);
        if matches!(bob.next_within(Duration::from_secs(1)).await, Next::Frame(frame) if frame["t"] == "chunk") {
            break;
        }
    }
    let (finish, too_long) = (format!("{stream}/finish"), "x".repeat(65_536));
    post(&hers, &stream, &json!({"text": too_long})).await.expect_problem(413, "ciphertext_too_large");
    post(&hers, &finish, &json!({"offset": 1})).await.expect_problem(409, "conflict");
    hers.patch(&message, &json!({"content": "edited"})).await.expect_problem(409, "conflict");

    let _added =
        post(&hers, &format!("/v1/threads/{thread}/participants"), &json!({"user_ids": [late.user]})).await.expect(200);
    for answer in each_route(&late, &stream).await {
        answer.expect_problem(403, "forbidden");
    }
    let card = json!({"blocks": [{"type": "divider"}]});
    let finished = post(&hers, &finish, &json!({"content": "Hello.", "card": card})).await.expect(200);
    let frame = bob.next_where("edit", |frame| frame["stream"]["state"] == "finished").await;
    assert_eq!(
        (&frame["content"], &frame["card"], &frame["edited_at"]),
        (&json!("Hello."), &finished["card"], &finished["edited_at"])
    );

    // A token that may only write receives the state without the text.
    let writer = scene.bearing(1, &his.user, scene.cluster.key().token_for(&his.user, "phone", "chat.write"));
    let redacted = post(&writer, &format!("{stream}/stop"), &json!({})).await.expect(200);
    assert_eq!(redacted["stream"], finished["stream"]);
    assert!(redacted["content"].is_null() && redacted["card"].is_null(), "{redacted}");

    let _deleted = hers.delete(&message).await.expect(204);
    for (stream, code) in [(stream, "message_deleted"), (send(2, false).await.1, "conflict")] {
        for answer in each_route(&hers, &stream).await {
            answer.expect_problem(409, code);
        }
    }
}
