//! Profiles and the search for people: each of their rows, frames and refusals.

use crate::api::surface::rows::{get_with, unchanged};
use crate::api::surface::scene::{Scene, online};
use messenger_tests::device::{text, unique};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

const ME: &str = "/v1/users/me";

pub async fn all(scene: &Scene) {
    let (hers, his, _) = scene.pair().await;
    let mut alice = online(&hers).await;
    // A word that nobody else here is called by.
    let name = unique("Zoë").replace('-', "");
    let change = json!({ "display_name": format!("{name} Smith"), "status_message": "here" });
    let changed = his.patch(ME, &change).await.expect(200);
    assert_eq!(his.get(ME).await.expect(200)["display_name"], changed["display_name"]);
    let told = alice.next_of("user").await;
    assert_eq!((&told["user_id"], &told["status_message"]), (&json!(his.user), &json!("here")));
    let seen = hers.get(&format!("/v1/users/{}", his.user)).await.expect(200);
    assert_eq!(seen["display_name"], changed["display_name"]);
    hers.get(&format!("/v1/users/{}", scene.user("nobody"))).await.expect_problem(404, "not_found");
    let both = hers.get(&format!("/v1/users?ids={},{}", his.user, hers.user)).await.expect(200);
    assert_eq!(users(&both), [his.user.as_str(), &hers.user]);
    for path in [ME, &format!("/v1/users/{}", his.user), &format!("/v1/users?ids={}", his.user)] {
        unchanged(&his, path).await;
    }
    // A connected user's `last_active_at` advances, and changes the tag once a minute.
    let connected = format!("/v1/users/{}", hers.user);
    eventually("a connected user's profile is not sent again", async || {
        let first = his.get(&connected).await;
        let again = get_with(&his, &connected, ("if-none-match", first.header("etag")?)).await;
        (first.json()["last_active_at"].is_string() && again.status == 304).then_some(())
    })
    .await;
    hers.get("/v1/users").await.expect_problem(400, "invalid_request");

    let typed = name.replace('ë', "e").to_uppercase();
    let search = format!("/v1/users/search?q={typed}%20smi");
    assert_eq!(users(&hers.get(&search).await.expect(200)), [his.user.as_str()]);
    hers.get(&format!("{search}&cursor=x")).await.expect_problem(400, "invalid_cursor");
    let hidden = json!({ "presence": "everyone", "search": "nobody", "last_seen": "nobody",
        "online_status": "everyone", "read_receipts": "nobody" });
    assert_eq!(his.put("/v1/users/me/privacy", &hidden).await.expect(200), hidden);
    assert_eq!(users(&hers.get(&search).await.expect(200)), Vec::<String>::new());
}

fn users(answer: &Value) -> Vec<String> {
    answer["users"].as_array().expect("a list").iter().map(|user| text(user, "user_id")).collect()
}
