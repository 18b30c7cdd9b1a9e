//! The backend's threads and users: their routes and errors. The key names no tenant, so it also reaches built-in accounts.

use crate::api::surface::admin::admin;
use crate::api::surface::scene::{Scene, post};
use messenger_tests::device::{text, unique};
use serde_json::json;

const THREADS: &str = "/v1/backend/threads";
const USERS: &str = "/v1/backend/users";

pub async fn threads(scene: &Scene) {
    let (backend, member) = (super::backend(scene).await, scene.user("alice"));
    let path = format!("{THREADS}/{}", unique("visit"));
    backend.get(&path).await.expect_problem(404, "not_found");
    let new = json!({"type": "CHANNEL", "title": unique("ward"), "visibility": "public", "admins": [member]});
    let created = backend.put(&path, &new).await.expect(201);
    assert_eq!(backend.put(&path, &new).await.expect(200)["id"], created["id"]);
    assert_eq!(backend.get(&path).await.expect(200)["id"], created["id"]);
    let other = format!("{THREADS}/{}", unique("visit"));
    backend.put(&other, &new).await.expect_problem(409, "channel_name_taken");
    let _ = backend.put(&other, &json!({"type": "GROUP", "participants": [member]})).await.expect(201);

    let list = format!("{THREADS}?member={member}&order=activity&page_size=1");
    let first = backend.get(&list).await.expect(200);
    let rest = backend.get(&format!("{list}&cursor={}", text(&first, "next_cursor"))).await.expect(200);
    assert_eq!(rest["threads"][0]["id"], created["id"]);
    backend.get(&format!("{THREADS}?cursor=x")).await.expect_problem(400, "invalid_cursor");
    backend.get(&format!("{THREADS}?order=x")).await.expect_problem(400, "invalid_request");

    let _ = backend.delete(&format!("/v1/threads/{}", text(&created, "id"))).await.expect(204);
    let _ = post(&backend, &format!("{path}/restore"), &json!({})).await.expect(204);
    post(&backend, &format!("{THREADS}/unused/restore"), &json!({})).await.expect_problem(404, "not_found");
}

pub async fn users(scene: &Scene) {
    let (backend, user, nothing) = (super::backend(scene).await, scene.user("sam"), json!({}));
    let (path, ban) = (format!("{USERS}/{user}"), format!("{USERS}/{user}/ban"));
    backend.get(&path).await.expect_problem(404, "not_found");
    let change = json!({"display_name": "Sam", "role": "contact", "locked_fields": ["display_name"]});
    assert_eq!(backend.patch(&path, &change).await.expect(200)["role"], "contact");
    let _ = backend.put(&ban, &nothing).await.expect(204);
    assert_eq!(backend.get(&path).await.expect(200)["banned"], true);
    let _ = backend.delete(&ban).await.expect(204);
    let _ = backend.delete(&path).await.expect(204);
    assert_eq!(backend.patch(&path, &change).await.json()["code"], "user_deleted");
    let new = json!({"type": "GROUP", "participants": [user]});
    assert_eq!(backend.put(&format!("{THREADS}/{}", unique("visit")), &new).await.json()["code"], "user_deleted");

    let account = format!("{USERS}/{}", admin(scene).await.user);
    let ban = format!("{account}/ban");
    backend.patch(&account, &change).await.expect_problem(403, "forbidden");
    backend.delete(&account).await.expect_problem(403, "forbidden");
    backend.put(&ban, &nothing).await.expect_problem(403, "forbidden");
    backend.delete(&ban).await.expect_problem(403, "forbidden");
}
