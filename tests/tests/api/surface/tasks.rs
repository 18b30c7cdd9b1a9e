//! Batches, thread exports and tasks: their routes and errors.

use crate::api::surface::scene::{Scene, post};
use messenger_proto::ids::UserId;
use messenger_proto::slot::Slot;
use messenger_tests::accounts::{register, username};
use messenger_tests::device::{base64, text, unique};
use messenger_tests::wait::eventually;
use serde_json::json;

const UNKNOWN: &str = "/v1/tasks/01KT0ABCDEFGHJKMNPQRSTVWXY";
const USERS: &str = "/v1/users/batch";

pub async fn all(scene: &Scene) {
    messages_and_exports(scene).await;
    users(scene).await;
}

async fn messages_and_exports(scene: &Scene) {
    let (hers, his) = (scene.phone(1, "alice"), scene.phone(2, "bob"));
    let thread = format!("/v1/threads/{}", scene.group(&hers, &[&his.user]).await);
    let batch = json!({ "items": [{ "idempotency_key": "k", "client_seq": 1, "ciphertext": base64("one") }, {}] });
    let results = hers.post(&format!("{thread}/messages/batch"), &[], &batch).await.expect(207);
    assert_eq!([&results["items"][0]["status"], &results["items"][1]["status"]], [202, 400]);

    let (exports, keyed) = (format!("{thread}/exports"), [("idempotency-key", "k")]);
    let task = his.post(&exports, &keyed, &json!({ "format": "html" })).await.expect(202);
    his.post(&exports, &keyed, &json!({ "format": "jsonl" })).await.expect_problem(422, "idempotency_key_reused");
    let path = format!("/v1/tasks/{}", text(&task, "id"));
    let url = async || his.get(&path).await.expect(200)["url"].as_str().map(str::to_owned);
    let url = eventually("the export is ready", url).await;
    assert_eq!(his.get(&url).await.header("content-type"), Some("text/html; charset=utf-8"));
    let _ = hers.delete(&format!("{thread}/participants/{}", his.user)).await.expect(204);
    his.get(&url).await.expect_problem(403, "not_a_member");
    his.post("/v1/exports?callback_url=x", &[], &json!({})).await.expect_problem(400, "invalid_request");
    his.delete(UNKNOWN).await.expect_problem(404, "not_found");
    his.get(&format!("{UNKNOWN}/output")).await.expect_problem(404, "not_found");
}

async fn users(scene: &Scene) {
    let account = loop {
        let name = username("root");
        let account = register(&scene.cluster, &name, None).await;
        if scene.is_led_there(Slot::of_user(&account.user.parse::<UserId>().expect("a user id"))) {
            let operator = format!("http://{}", scene.cluster.admin_addr(1));
            let granted = scene.cluster.messenger(&["user", "role", &name, "admin", "--admin", &operator]);
            assert!(granted.status.success(), "{granted:?}");
            break account;
        }
    };
    let item = json!({ "idempotency_key": "k", "username": username("new") });
    for node in [1, 2] {
        let (admin, outsider) = (scene.bearing(node, &account.user, account.token.clone()), scene.phone(node, "eve"));
        let small = json!({ "items": [item] });
        assert_eq!(post(&admin, USERS, &small).await.expect(207)["succeeded"], 1);
        post(&outsider, USERS, &small).await.expect_problem(403, "forbidden");
        outsider.get(USERS).await.expect_problem(404, "not_found");

        // So many items take far longer than the next request.
        let (key, large) = (unique("key"), json!({ "items": vec![&item; 10_000], "async": true }));
        let keyed = [("idempotency-key", key.as_str())];
        let path = format!("/v1/tasks/{}", text(&admin.post(USERS, &keyed, &large).await.expect(202), "id"));
        let cancelled = admin.delete(&path).await.expect(200);
        assert_eq!(admin.get(&text(&cancelled, "url")).await.status, 200);
        let other = json!({ "items": [item], "async": true });
        admin.post(USERS, &keyed, &other).await.expect_problem(422, "idempotency_key_reused");
    }
    let _ = scene.device(1, "batch", "phone").patch("/v1/users/me", &json!({ "display_name": "B" })).await.expect(200);
    for node in [1, 2] {
        assert_eq!(scene.phone(node, "eve").get(USERS).await.expect(200)["user_id"], "batch");
        super::rows::unchanged(&scene.phone(node, "eve"), USERS).await;
    }
}
