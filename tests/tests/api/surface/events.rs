//! The long poll and its acknowledgement, as the API description has them.

use crate::api::surface::scene::{Scene, saying};
use http::Method;
use messenger_tests::device::{Device, text};
use messenger_tests::http::Answer;

async fn acknowledge(device: &Device, headers: &[(&str, &str)]) -> Answer {
    device.try_call(Method::POST, "/v1/events/ack", headers, "").await.expect("a response")
}

/// A position of this history, of another one, and a malformed one.
async fn positions(scene: &Scene) {
    let (hers, _, thread) = scene.pair().await;
    let token = text(&hers.connect().await.next_of("hello").await, "history");
    let (foreign, path) = (format!("{}-1", "7".repeat(32)), format!("/v1/threads/{thread}/messages"));
    let send = async |position| {
        hers.post(&path, &[("idempotency-key", "once"), ("messenger-history", position)], &saying(1, "hello")).await
    };
    send("nonsense").await.expect_problem(400, "invalid_request");
    let rejected = send(&foreign).await;
    rejected.expect_problem(409, "history_changed");
    assert_eq!(rejected.header("messenger-history"), Some(&*token));
    let accepted = send(&token).await;
    assert_eq!((accepted.status.as_u16(), accepted.header("idempotent-replayed")), (202, None));

    let mut socket = hers.connect_with(&format!("&history={foreign}")).await;
    assert_eq!(socket.next_of("hello").await["reload"], true);
    assert_eq!(socket.next_of("reload").await["history"], token);
}

pub async fn all(scene: &Scene) {
    positions(scene).await;
    let (hers, his, thread) = scene.pair().await;
    hers.send(&thread, "hello").await;
    let page = his.get("/v1/events").await.expect(200);
    assert_eq!(page["events"][0]["thread_id"], thread);
    let id = text(&page, "last_event_id");
    let _ = acknowledge(&his, &[("last-event-id", &id)]).await.expect(204);

    for query in ["wait=61", "wait=-1", "wait=", "wait=1&wait=2"] {
        his.get(&format!("/v1/events?{query}")).await.expect_problem(400, "invalid_request");
    }
    his.get(&format!("/v1/events?last_event_id={id}A")).await.expect_problem(400, "invalid_cursor");
    acknowledge(&his, &[]).await.expect_problem(400, "invalid_request");
    acknowledge(&his, &[("last-event-id", "42")]).await.expect_problem(400, "invalid_cursor");

    let (back_end, admin) = (scene.user("backend"), format!("http://{}", scene.cluster.admin_addr(1)));
    let arguments = ["key", "create", "--id", &back_end, "--scopes", "chat.read,act", "--admin", &admin];
    let key = String::from_utf8(scene.cluster.messenger(&arguments).stdout).expect("the key is text");
    let (acting, for_him) = (scene.bearing(1, &back_end, key.trim().to_owned()), [("messenger-user", &*his.user)]);
    let listed = acting.try_call(Method::GET, "/v1/events", &for_him, "").await.expect("a response");
    listed.expect_problem(403, "forbidden");
    acknowledge(&acting, &for_him).await.expect_problem(403, "forbidden");
}
