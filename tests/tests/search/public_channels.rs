//! Tests of search in public channels that the user has not joined.

use bytes::Bytes;
use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::readable::result_ids;
use serde_json::json;

async fn put(device: &Device, path: &str) {
    let _ = device.try_call(Method::PUT, path, &[], Bytes::new()).await.expect("a response").expect(204);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_public_channel_is_searched_unless_a_ban_a_block_or_its_visibility_hides_it() {
    let cluster = Cluster::shared();
    let [ann, bob, banned, blocker] =
        ["ann", "bob", "banned", "blocker"].map(|name| cluster.device(1, &unique(name), "phone"));
    let word = unique("word");
    let body = json!({"type": "CHANNEL", "title": word, "visibility": "public"});
    let channel = text(&ann.post("/v1/threads", &[("idempotency-key", &word)], &body).await.expect(201), "id");
    let (sent, deleted) = (ann.send_text(&channel, &word).await, ann.send_text(&channel, &word).await);
    let _ = ann.delete(&format!("/v1/messages/{}", text(&deleted, "id"))).await.expect(204);
    let (everywhere, within) = ([("q", word.as_str())], [("thread_id", channel.as_str())]);
    for device in [&ann, &bob, &banned, &blocker] {
        device.finds(&everywhere, &[&sent]).await;
        device.finds(&within, &[&sent]).await;
    }
    bob.finds(&[("q", &word), ("joined_only", "true")], &[]).await;
    let finds_nothing = async |device: &Device| result_ids(&device.search(&everywhere).await.expect(200)).is_empty();

    put(&ann, &format!("/v1/threads/{channel}/bans/{}", banned.user)).await;
    put(&blocker, &format!("/v1/users/me/blocks/{}", ann.user)).await;
    assert!(finds_nothing(&banned).await && finds_nothing(&blocker).await);
    banned.search(&within).await.expect_problem(403, "not_a_member");

    let settings = format!("/v1/channels/{channel}");
    let _ = ann.patch(&settings, &json!({"visibility": "private"})).await.expect(200);
    assert!(finds_nothing(&bob).await);
    bob.search(&within).await.expect_problem(403, "not_a_member");
    let _ = ann.patch(&settings, &json!({"visibility": "public", "archived": true})).await.expect(200);
    bob.finds(&everywhere, &[&sent]).await;
}
