//! Signed membership through the Rust client. The SDK's tests cover a dishonest node.

use super::{World, event, received, say};
use messenger_client::messenger::{Event, Messenger, SendOptions};
use messenger_tests::wait::eventually;
use serde_json::json;

async fn reads(client: &Messenger, text: &str) {
    event(client, |event| matches!(event, Event::Message(message) if message.text == text).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_and_the_next_admin_add_readers_but_a_plain_request_does_not() {
    let world = World::new();
    let ((ann, ben), (cleo, eve)) = (world.pair().await, world.pair().await);
    let thread = ann.create_signed_group("signed", &[ben.user_id().clone()]).await.unwrap().thread.id;
    let invite = ann.request("POST", &format!("/v1/threads/{thread}/invites"), Some(&json!({}))).await.unwrap();
    cleo.request("POST", "/v1/invites/accept", Some(&json!({"code": invite["code"]}))).await.unwrap();
    let added = [eve.user_id().clone()];
    ann.rest().add_participants(thread, &added).await.unwrap();
    assert_eq!(ben.unverified_members(thread).await.unwrap().unwrap(), added);
    say(&ben, thread, "secret").await;
    reads(&cleo, "secret").await;

    ann.leave(thread).await.unwrap();
    ben.approve_members(thread, &added).await.unwrap();
    say(&cleo, thread, "welcome").await;
    reads(&eve, "welcome").await;
    assert!(eve.history(thread, 10, None).await.unwrap().iter().all(|message| message.text != "secret"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_admins_device_signs_an_unsigned_removal_in_the_background() {
    let world = World::new();
    let (ann, ben) = world.pair().await;
    let thread = ann.create_signed_group("signed", &[ben.user_id().clone()]).await.unwrap().thread.id;
    say(&ann, thread, "hello").await;
    let unlinked = world.0.device(1, ann.user_id().as_str(), "unlinked");
    let _ = unlinked.delete(&format!("/v1/threads/{thread}/participants/{}", ben.user_id())).await.expect(204);
    let log = format!("/v1/threads/{thread}/membership-log");
    let is_signed = async || (unlinked.get(&log).await.expect(200)["length"] == 2).then_some(());
    eventually("the removal is signed", is_signed).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_to_a_continuation_follows_those_that_were_queued_for_the_closed_group() {
    let world = World::new();
    let (ann, ben) = world.pair().await;
    let closed = ann.create_signed_group("signed", &[ben.user_id().clone()]).await.unwrap().thread.id;
    let continuation = ann.continue_group(closed).await.unwrap().thread.id;
    say(&ann, continuation, "hello").await;
    reads(&ben, "hello").await;
    let texts: Vec<String> = (0..10).map(|number| number.to_string()).collect();
    for (at, text) in texts.iter().enumerate() {
        let thread = if at + 1 < texts.len() { closed } else { continuation };
        ann.queue(thread, text, SendOptions::default()).await.unwrap();
    }
    for text in &texts {
        assert_eq!(received(&ben).await.text, *text);
    }
}
