//! The device that receives messages for a user's backup.

use crate::moderation::administration::with_role;
use messenger_tests::accounts::{PASSWORD, auth, register, username};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, base64, text, text_of, unique};
use messenger_tests::http::Answer;
use serde_json::{Value, json};

const ID: &str = "~backup-device";
const DEVICE: &str = "/v1/users/me/devices/~backup-device";

async fn publish(caller: &Device) -> Answer {
    let signed = json!({"key_id": 1, "public_key": "a2V5", "signature": "c2ln"});
    let keys = json!({"registration_id": 1, "identity_key": "aWQ=", "signed_prekey": signed, "last_resort": caller.prekey(1, 2)});
    caller.put(&format!("{DEVICE}/prekeys"), &keys).await
}

async fn send(sender: &Device, thread: &str, to: &str, content: &str) -> Value {
    let envelope = json!({"user_id": to, "device_id": ID, "ciphertext": base64(content)});
    let body = json!({"client_seq": sender.next_client_seq(), "envelopes": [envelope]});
    sender
        .post(&format!("/v1/threads/{thread}/messages"), &[("idempotency-key", &unique("key"))], &body)
        .await
        .expect(202)
}

#[tokio::test]
async fn it_outlives_the_sessions_that_manage_it_and_cannot_sign_in() {
    let (cluster, name) = (Cluster::shared(), username("ben"));
    let (root, ben) = (with_role(&cluster, "admin").await, register(&cluster, &name, None).await);
    let _ = publish(&ben).await.expect(200);
    let _ = ben.delete(DEVICE).await.expect(204);
    ben.get(&format!("{DEVICE}/prekeys")).await.expect_problem(404, "not_found");
    let _ = publish(&ben).await.expect(200);
    assert_eq!(ben.get(&format!("{DEVICE}/prekeys")).await.expect(200)["one_time"], 0);

    assert_eq!(cluster.device(1, &ben.user, ID).get("/v1/threads").await.status, 401);
    let login = json!({"username": name, "password": PASSWORD, "device_id": ID});
    auth(&cluster, 1, "login", &login).await.expect_problem(400, "invalid_request");

    let reset = root.post(&format!("/v1/admin/users/{}/password-reset", ben.user), &[], &json!({})).await.expect(200);
    let reset = json!({"username": name, "code": reset["code"], "new_password": PASSWORD});
    let _ = auth(&cluster, 1, "password/reset", &reset).await.expect(204);
    publish(&ben).await.expect_problem(401, "device_revoked");
    ben.delete(DEVICE).await.expect_problem(401, "device_revoked");
    let claimed = root.get(&format!("/v1/users/{}/prekeys?device_id={ID}", ben.user)).await.expect(200);
    assert_eq!(claimed["devices"][0]["one_time_prekey"]["last_resort"], true);
}

#[tokio::test]
async fn its_envelopes_are_read_without_receipts_after_their_sender_is_deactivated() {
    let cluster = Cluster::shared();
    let (root, ann) = (with_role(&cluster, "admin").await, register(&cluster, &username("ann"), None).await);
    let ben = cluster.device(2, &unique("ben"), "laptop");
    let _ = publish(&ben).await.expect(200);
    let thread = ann.group("Plans", &[&ben.user, &root.user]).await;
    let first = text(&send(&ann, &thread, &ben.user, "first").await, "id");
    let _ = publish(&ann).await.expect(200);
    let _ = root.put(&format!("/v1/admin/users/{}/deactivation", ann.user), &json!({})).await.expect(200);
    let second = text(&send(&root, &thread, &ben.user, "second").await, "id");

    let list = format!("/v1/threads/{thread}/messages?device_id={ID}&changed_since=0&page_size=1");
    let page = ben.get(&list).await.expect(200);
    let next = ben.get(&format!("{list}&cursor={}", text(&page, "next_cursor"))).await.expect(200);
    assert_eq!([text_of(&page["messages"][0]), text_of(&next["messages"][0])], ["first", "second"]);
    let one = format!("/v1/messages/{first}");
    assert_eq!(text_of(&ben.get(&format!("{one}?device_id={ID}")).await.expect(200)), "first");
    assert!(ben.get(&one).await.expect(200)["ciphertext"].is_null());
    assert!(root.get(&format!("{one}?device_id={ID}")).await.expect(200)["ciphertext"].is_null());
    ben.get(&format!("{one}?device_id=phone")).await.expect_problem(400, "invalid_request");
    assert!(root.recipients(&second).await.iter().all(|recipient| recipient["state"] == "SENT"));
}
