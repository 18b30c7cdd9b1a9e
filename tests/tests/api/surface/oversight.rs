//! The context of reports, the audit log, holds on users and the workspace's name: their responses and errors.

use crate::api::surface::rows::get_with;
use crate::api::surface::scene::{Scene, post};
use http::Method;
use messenger_proto::edit_history::VERSIONS_MAX;
use messenger_tests::device::{Device, text};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

pub async fn all(scene: &Scene) {
    let admin = crate::api::surface::admin::admin(scene).await;
    let (ann, bob) = (scene.phone(1, "ann"), scene.phone(2, "bob"));
    let deleted = report_context(scene, &admin, &ann, &bob).await;
    edited_beyond_the_history(scene, &admin, &ann, &bob).await;
    audit(&admin, &ann, &deleted).await;
    user_holds(scene, &admin).await;

    let _ = admin.put("/v1/admin/workspace", &json!({"name": " Acme "})).await.expect(204);
    assert_eq!(ann.get("/v1/workspace").await.expect(200), json!({"name": "Acme"}));
    ann.put("/v1/admin/workspace", &json!({"name": "Mine"})).await.expect_problem(403, "forbidden");
}

/// Returns the reported message, which the admin has deleted.
async fn report_context(scene: &Scene, admin: &Device, ann: &Device, bob: &Device) -> Value {
    let thread = scene.readable_group(ann, &[&bob.user]).await;
    let upload = async || ann.try_call(Method::POST, "/v1/assets", &[], "bytes").await.expect("a response").expect(201);
    let (file, other) = (upload().await, upload().await);
    let sent = ann.send_body(&thread, json!({"content": "Rude", "attachments": [{"id": file["id"]}]})).await;
    let id = text(&sent, "id");
    let filed = post(bob, "/v1/reports", &json!({"message_id": id, "reason": "abuse"})).await.expect(202);
    let _ = ann.patch(&format!("/v1/messages/{id}"), &json!({"content": "Polite"})).await.expect(200);
    let report = |reporter: &str| format!("/v1/admin/reports/{reporter}/{}", text(&filed, "report_id"));
    let context = format!("{}/context", report(&bob.user));
    let [download, unrelated] = [file, other].map(|file| format!("{}/files/{}", report(&bob.user), text(&file, "id")));

    let found = admin.get(&context).await.expect(200);
    assert_eq!([&found["reported_message"]["content"], &found["message"]["content"]], ["Rude", "Polite"]);
    assert_eq!(found["thread"]["title"], "a title");
    for (header, status) in [
        (("accept", "*/*"), 200),
        (("range", "bytes=1-"), 206),
        (("if-none-match", "*"), 304),
        (("range", "bytes=9-"), 416),
    ] {
        assert_eq!(get_with(admin, &download, header).await.status, status);
    }
    for path in [unrelated, format!("{}/context", report(&ann.user))] {
        admin.get(&path).await.expect_problem(404, "not_found");
    }
    for path in [&context, &download] {
        bob.get(path).await.expect_problem(403, "forbidden");
    }

    // A moderator must not detect a hold by what it preserves.
    let hold = format!("/v1/admin/legal-holds/{thread}");
    let _ = admin.put(&hold, &json!({})).await.expect(204);
    let _ = admin.delete(&format!("/v1/moderation/messages/{id}")).await.expect(204);
    assert_eq!(admin.get(&context).await.expect(200), json!({"thread": found["thread"]}));
    admin.get(&download).await.expect_problem(404, "not_found");
    let _ = admin.delete(&hold).await.expect(204);
    json!({"id": id, "thread_id": thread})
}

async fn edited_beyond_the_history(scene: &Scene, admin: &Device, ann: &Device, bob: &Device) {
    let thread = scene.readable_group(ann, &[&bob.user]).await;
    let id = text(&ann.send_body(&thread, json!({"content": "Rude"})).await, "id");
    let filed = post(bob, "/v1/reports", &json!({"message_id": id, "reason": "abuse"})).await.expect(202);
    for number in 0..=VERSIONS_MAX {
        let _ = ann.patch(&format!("/v1/messages/{id}"), &json!({"content": number.to_string()})).await.expect(200);
    }
    let context = format!("/v1/admin/reports/{}/{}/context", bob.user, text(&filed, "report_id"));
    let found = admin.get(&context).await.expect(200);
    assert_eq!(found["message"]["content"], VERSIONS_MAX.to_string());
    assert_eq!(found["reported_message"], Value::Null);
}

async fn audit(admin: &Device, ann: &Device, deleted: &Value) {
    let thread = text(deleted, "thread_id");
    let own = text(&ann.send_body(&thread, json!({"content": "Oops"})).await, "id");
    let _ = ann.delete(&format!("/v1/messages/{own}")).await.expect(204);
    let path = format!("/v1/admin/audit?category=deletions&outcome=accepted&thread_id={thread}&user_id={}", ann.user);
    eventually("both deletions are recorded", async || {
        (admin.get(&path).await.expect(200)["records"].as_array()?.len() == 2).then_some(())
    })
    .await;
    // One read of the report's context and four of its file named the sender's message.
    let reads = format!("/v1/admin/audit?category=access&message_id={}&user_id={}", text(deleted, "id"), ann.user);
    eventually("the reads are recorded", async || {
        (admin.get(&reads).await.expect(200)["records"].as_array()?.len() == 5).then_some(())
    })
    .await;
    let first = admin.get(&format!("{path}&page_size=1")).await.expect(200);
    let cursor = text(&first, "next_cursor");
    let second = admin.get(&format!("{path}&cursor={cursor}")).await.expect(200);
    for (page, actor, message) in [(first, &ann.user, own), (second, &admin.user, text(deleted, "id"))] {
        let found =
            ["user_id", "target_user_id", "thread_id", "message_id"].map(|name| text(&page["records"][0], name));
        assert_eq!(found, [actor.clone(), ann.user.clone(), thread.clone(), message]);
    }
    admin.get(&format!("/v1/admin/audit?cursor={cursor}")).await.expect_problem(400, "invalid_cursor");
    for query in ["category=all", "outcome=x", "since=yesterday", "thread_id=x", "page_size=0"] {
        admin.get(&format!("/v1/admin/audit?{query}")).await.expect_problem(400, "invalid_request");
    }
    ann.get("/v1/admin/audit").await.expect_problem(403, "forbidden");
}

async fn user_holds(scene: &Scene, admin: &Device) {
    let (ann, _, thread) = scene.pair().await;
    let (list, hold) = ("/v1/admin/user-holds", format!("/v1/admin/user-holds/{}", ann.user));
    let threads = format!("{hold}/threads");
    let _ = admin.put(&hold, &json!({"reason": "Case"})).await.expect(204);
    assert_eq!(admin.get(list).await.expect(200)["user_holds"][0]["user_id"], *ann.user);
    // Finding a suitable pair may have given the user further threads.
    let covered = admin.get(&threads).await.expect(200);
    assert!(covered["threads"].as_array().into_iter().flatten().any(|held| held["thread_id"] == *thread), "{covered}");
    admin.put(&format!("{list}/{}", scene.user("typo")), &json!({})).await.expect_problem(404, "not_found");
    for path in [list, &threads] {
        admin.get(&format!("{path}?cursor=x")).await.expect_problem(400, "invalid_cursor");
        admin.get(&format!("{path}?page_size=0")).await.expect_problem(400, "invalid_request");
        ann.get(path).await.expect_problem(403, "forbidden");
    }
    ann.put(&hold, &json!({})).await.expect_problem(403, "forbidden");
    ann.delete(&hold).await.expect_problem(403, "forbidden");
    let _ = admin.delete(&hold).await.expect(204);
    assert_eq!(admin.get(&threads).await.expect(200)["threads"], json!([]));
}
