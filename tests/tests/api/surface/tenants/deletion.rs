//! Deleting and restoring threads: their routes and errors.

use crate::api::surface::scene::{Scene, ids_of, post};
use serde_json::json;

const DELETED: &str = "/v1/deleted-threads";

pub async fn all(scene: &Scene) {
    let (hers, his) = (scene.phone(1, "alice"), scene.phone(2, "bob"));
    let thread = scene.group(&hers, &[&his.user]).await;
    let path = format!("/v1/threads/{thread}");
    his.delete(&path).await.expect_problem(403, "forbidden");
    let _ = hers.delete(&path).await.expect(204);
    assert_eq!(ids_of(&hers.get(DELETED).await.expect(200), "threads"), [thread]);
    hers.get(&format!("{DELETED}?cursor=x")).await.expect_problem(400, "invalid_cursor");
    hers.get(&format!("{DELETED}?page_size=0")).await.expect_problem(400, "invalid_request");
    let _ = post(&hers, &format!("{path}/restore"), &json!({})).await.expect(204);
    let _ = his.get(&path).await.expect(200);
}
