//! Guests: the routes that manage them, and the errors that only they receive.

use crate::api::surface::admin::admin;
use crate::api::surface::scene::{Scene, post};
use crate::moderation::administration::operate;
use crate::organization::guests::routes::every_request;
use crate::organization::guests::{Target, invited_guest};
use messenger_tests::device::{Device, unique};
use messenger_tests::wait::eventually;
use serde_json::json;

pub async fn all(scene: &Scene) {
    let admin = admin(scene).await;
    let thread = scene.readable_group(&admin, &["somebody"]).await;
    let guest = invited_guest(&scene.cluster, &admin, &[&thread]).await;
    let requests = every_request(&guest).await;
    let target = Target { thread, ..Target::absent() };
    // At least one of these nodes does not lead the guest's shard.
    for node in [1, 2] {
        let guest = scene.bearing(node, &guest.user, guest.token.clone());
        for request in requests.iter().filter(|request| request.access == "refused") {
            request.send(&guest, &target).await.expect_problem(403, request.refusal());
        }
        let pair = json!({"type": "1_TO_1", "participants": [target.user]});
        post(&guest, "/v1/threads", &pair).await.expect_problem(404, "not_found");
        let export = "/v1/exports?callback_url=https://127.0.0.1/done";
        post(&guest, export, &json!({})).await.expect_problem(403, "forbidden");
    }

    let path = |user: &str| format!("/v1/admin/users/{user}/guest");
    // `ELSEWHERE` lists `conflict` for all routes, so the ledger must not see it.
    let unwatched = Device::new(admin.http.addr(), &admin.user, "phone", admin.token().to_owned());
    unwatched.put(&path("me"), &json!({})).await.expect_problem(409, "conflict");
    admin.put(&path(&unique("nobody")), &json!({})).await.expect_problem(404, "not_found");
    admin.delete(&path(&unique("nobody"))).await.expect_problem(404, "not_found");
    let past = json!({"expires_at": "2020-01-01T00:00:00Z"});
    admin.put(&path(&guest.user), &past).await.expect_problem(400, "invalid_request");
    let _ = admin.put(&path(&guest.user), &json!({"expires_at": "2099-01-01T00:00:00Z"})).await.expect(204);

    operate(&scene.cluster, &["user", "guest", &guest.user, "--expires", "5s"]);
    let account = format!("/v1/admin/users/{}", guest.user);
    let has_expired = async || admin.get(&account).await.expect(200)["deactivated_at"].is_string().then_some(());
    eventually("the guest expires", has_expired).await;
    unwatched.delete(&format!("{account}/deactivation")).await.expect_problem(409, "conflict");
    let _ = admin.delete(&path(&guest.user)).await.expect(204);
}
