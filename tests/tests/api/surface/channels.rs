//! Channels and the list of participants: their routes and errors.

use crate::api::surface::scene::{Scene, ids_of, post};
use messenger_proto::ids::ThreadId;
use messenger_proto::slot::Slot;
use messenger_tests::device::{Device, text, unique};
use serde_json::json;

/// A public channel whose shard is led by the node that no client uses.
pub async fn channel(scene: &Scene, owner: &Device, title: &str) -> String {
    loop {
        let body = json!({"type": "CHANNEL", "title": title});
        let id = text(&post(owner, "/v1/threads", &body).await.expect(201), "id");
        if scene.is_led_there(Slot::of_thread(id.parse::<ThreadId>().expect("a thread id"))) {
            let _ = owner.patch(&format!("/v1/channels/{id}"), &json!({"visibility": "public"})).await.expect(200);
            return id;
        }
    }
}

pub async fn all(scene: &Scene) {
    let (hers, his, banned) = (scene.phone(1, "alice"), scene.phone(2, "bob"), scene.phone(2, "eve"));
    let title = unique("channel");
    let id = channel(scene, &hers, &title).await;
    let [path, preview, join] = ["", "/messages", "/join"].map(|rest| format!("/v1/channels/{id}{rest}"));
    let (members, nothing) = (format!("/v1/threads/{id}/participants"), json!({}));
    hers.send_text(&id, "hello").await;

    assert!(ids_of(&his.get(&format!("/v1/channels?q={title}")).await.expect(200), "channels").contains(&id));
    for list in ["/v1/channels", &members] {
        hers.get(&format!("{list}?cursor=x")).await.expect_problem(400, "invalid_cursor");
    }
    for query in ["archived=maybe".to_owned(), format!("q={}", "x".repeat(257))] {
        his.get(&format!("/v1/channels?{query}")).await.expect_problem(400, "invalid_request");
    }
    assert_eq!(his.get(&path).await.expect(200)["joined"], false);
    assert_eq!(his.get(&preview).await.expect(200)["messages"][0]["content"], "hello");
    his.patch(&path, &nothing).await.expect_problem(403, "not_a_member");
    assert_eq!(post(&his, &join, &nothing).await.expect(200)["member_count"], 2);
    assert_eq!(his.get(&format!("{members}?role=admin")).await.expect(200)["participants"][0]["user_id"], hers.user);
    for query in ["role=owner", "user_ids=", "user_ids=a,,b"] {
        his.get(&format!("{members}?{query}")).await.expect_problem(400, "invalid_request");
    }
    his.patch(&path, &nothing).await.expect_problem(403, "forbidden");

    let _ = hers.put(&format!("/v1/threads/{id}/bans/{}", banned.user), &nothing).await.expect(204);
    for answer in [banned.get(&path).await, banned.get(&preview).await, post(&banned, &join, &nothing).await] {
        answer.expect_problem(403, "banned");
    }

    let mut socket = crate::api::surface::scene::online(&his).await;
    assert_eq!(hers.patch(&path, &json!({"hide_members": true})).await.expect(200)["hide_members"], true);
    let _ = post(&scene.phone(1, "dave"), &join, &nothing).await.expect(200);
    assert_eq!(socket.next_of("members").await["member_count"], 3);
    assert_eq!(hers.patch(&path, &json!({"archived": true})).await.expect(200)["archived"], true);
    let frame = socket.next_where("thread", |frame| frame.get("channel").is_some() && frame["op"] == "updated").await;
    assert_eq!(frame["channel"]["archived"], true);
    post(&scene.phone(1, "carol"), &join, &nothing).await.expect_problem(403, "forbidden");
    let message = json!({"client_seq": 1, "content": "late"});
    post(&his, &format!("/v1/threads/{id}/messages"), &message).await.expect_problem(403, "forbidden");
}
