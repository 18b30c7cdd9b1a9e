//! Webhooks: every route, through a listener, so that nothing is sent anywhere.

use crate::api::surface::scene::{Scene, post};
use messenger_tests::device::{Device, text, unique};
use serde_json::{Value, json};

const ROOT: &str = "/v1/webhooks";
const UNKNOWN: &str = "01KT0ABCDEFGHJKMNPQRSTVWXY";

pub async fn all(scene: &Scene) {
    let (user, admin) = (scene.user("bot"), format!("http://{}", scene.cluster.admin_addr(1)));
    let key = scene.cluster.messenger(&["key", "create", "--id", &user, "--scopes", "webhooks", "--admin", &admin]);
    assert!(key.status.success(), "{key:?}");
    let bot = scene.bearing(1, &user, String::from_utf8_lossy(&key.stdout).trim().to_owned());
    let (key, new) = (unique("key"), json!({ "listener": true, "events": ["*"] }));
    let keyed = [("idempotency-key", key.as_str())];
    let path = format!("{ROOT}/{}", text(&bot.post(ROOT, &keyed, &new).await.expect(201), "id"));
    let other = json!({ "listener": true, "events": ["message.*"] });
    bot.post(ROOT, &keyed, &other).await.expect_problem(422, "idempotency_key_reused");
    let _ = bot.get(ROOT).await.expect(200);
    let _ = bot.get(&path).await.expect(200);
    let _ = bot.patch(&path, &json!({ "payload": "fat" })).await.expect(200);
    let _ = post(&bot, &format!("{path}/rotate-secret"), &json!({})).await.expect(200);
    deliveries(&bot, &path).await;
    let _ = bot.delete(&path).await.expect(204);

    rejected(&bot, &path, (404, "not_found")).await;
    let person = scene.phone(1, "eve");
    rejected(&person, &path, (403, "forbidden")).await;
    person.get(ROOT).await.expect_problem(403, "forbidden");
    post(&person, ROOT, &new).await.expect_problem(403, "forbidden");
}

async fn deliveries(bot: &Device, path: &str) {
    let id = text(&post(bot, &format!("{path}/test"), &json!({})).await.expect(202), "delivery_id");
    assert_eq!(bot.get(&format!("{path}/requests")).await.expect(200)["requests"][0]["delivery_id"], json!(id));
    let results = json!({ "results": [{ "delivery_id": id, "status": 500, "duration_ms": 3 }] });
    let _ = post(bot, &format!("{path}/results"), &results).await.expect(204);
    for list in ["deliveries", "dead-letters"] {
        assert_eq!(bot.get(&format!("{path}/{list}")).await.expect(200)["deliveries"][0]["id"], json!(id));
        bot.get(&format!("{path}/{list}?cursor=x")).await.expect_problem(400, "invalid_cursor");
    }
    let replayed =
        post(bot, &format!("{path}/dead-letters/replay"), &json!({ "delivery_ids": [id] })).await.expect(200);
    let delivery = format!("{path}/deliveries/{}", text(&replayed["results"][0], "delivery_id"));
    assert_eq!(bot.get(&delivery).await.expect(200)["state"], "pending");
    let _ = post(bot, &format!("{delivery}/resend"), &json!({})).await.expect(202);
    let replay = format!("{path}/replay");
    assert_eq!(post(bot, &replay, &json!({ "dead_letters": true })).await.expect(202)["status"]["missed"], 0);
    let _ = bot.patch(path, &json!({ "enabled": false })).await.expect(200);
    post(bot, &replay, &json!({})).await.expect_problem(409, "conflict");
}

/// Checks that every route below a webhook fails in the same way.
async fn rejected(caller: &Device, path: &str, (status, code): (u16, &str)) {
    for read in ["", "/deliveries", &format!("/deliveries/{UNKNOWN}"), "/dead-letters", "/requests"] {
        caller.get(&format!("{path}{read}")).await.expect_problem(status, code);
    }
    let writes: [(&str, Value); 6] = [
        ("rotate-secret", json!({})),
        ("test", json!({})),
        (&format!("deliveries/{UNKNOWN}/resend"), json!({})),
        ("dead-letters/replay", json!({ "delivery_ids": [UNKNOWN] })),
        ("replay", json!({})),
        ("results", json!({ "results": [] })),
    ];
    for (write, body) in writes {
        post(caller, &format!("{path}/{write}"), &body).await.expect_problem(status, code);
    }
    caller.patch(path, &json!({ "enabled": true })).await.expect_problem(status, code);
    caller.delete(path).await.expect_problem(status, code);
}
