//! Tests of profiles and of the search for people.

use crate::tests::harness::{Client, World, world, world_limited};
use axum::body::Body;
use axum::http::Method;
use messenger_base::config::{ClassLimits, RateLimitsConfig};
use serde_json::{Value, json};

const ME: &str = "/v1/users/me";

async fn called(client: &Client<'_>, name: &str) {
    client.patch(ME, &json!({"display_name": name})).await.expect(200);
}

/// The ids of a search's pages, and how many there were.
async fn found(client: &Client<'_>, query: &str) -> (Vec<String>, usize) {
    let (mut ids, mut pages, mut cursor) = (Vec::new(), 0, String::new());
    loop {
        let page = client.get(&format!("/v1/users/search?q={query}{cursor}")).await.expect(200);
        let users = page["users"].as_array().unwrap().iter();
        ids.extend(users.map(|user| user["user_id"].as_str().unwrap().to_owned()));
        pages += 1;
        let Some(next) = page["next_cursor"].as_str() else { return (ids, pages) };
        cursor = format!("&cursor={next}");
    }
}

async fn ids(client: &Client<'_>, query: &str) -> Vec<String> {
    found(client, query).await.0
}

#[tokio::test]
async fn a_profile_is_there_from_the_first_request_on_and_is_changed_by_its_user() {
    let world = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    bob.get("/v1/users/alice").await.problem(404, "not_found");
    alice.get("/v1/threads").await.expect(200);
    let bare = json!({
        "user_id": "alice", "username": null, "display_name": null, "first_name": null, "last_name": null,
        "picture": null, "status_message": null, "deleted": false, "last_active_at": null,
    });
    assert_eq!(bob.get("/v1/users/alice").await.expect(200), bare);
    let change = json!({
        "display_name": "  Alice \n Lidell ", "first_name": "Alice", "picture": "https://example.com/a.png",
        "status_message": "Down the hole",
    });
    let changed = alice.patch(ME, &change).await.expect(200);
    assert_eq!(
        (&changed["display_name"], &changed["status_message"]),
        (&json!("Alice Lidell"), &json!("Down the hole"))
    );
    let seen = bob.get("/v1/users/alice").await.expect(200);
    assert_eq!((&seen["first_name"], &seen["picture"]), (&json!("Alice"), &json!("https://example.com/a.png")));
    let less = alice.patch(ME, &json!({"first_name": null, "last_name": " "})).await.expect(200);
    assert_eq!(
        (&less["first_name"], &less["last_name"], &less["display_name"]),
        (&Value::Null, &Value::Null, &json!("Alice Lidell"))
    );
    assert_eq!(alice.get(ME).await.expect(200)["display_name"], json!("Alice Lidell"));
}

#[tokio::test]
async fn one_s_own_profile_is_there_at_once() {
    let world = world();
    assert_eq!(world.client("alice").get(ME).await.expect(200)["user_id"], json!("alice"));
    let changed = world.client("bob").patch(ME, &json!({"display_name": "Bob"})).await.expect(200);
    assert_eq!(changed["display_name"], json!("Bob"));
}

#[tokio::test]
async fn bad_changes_are_named() {
    let world = world();
    let alice = world.client("alice");
    let long = "a".repeat(600);
    let bad = json!({
        "display_name": long, "first_name": 7, "picture": "javascript:alert(1)", "status_message": long, "user_id": "x",
    });
    let fields = alice.patch(ME, &bad).await.bad_fields();
    assert_eq!(fields, ["display_name", "first_name", "picture", "status_message", "user_id"]);
    assert_eq!(world.commands(), 0);
}

#[tokio::test]
async fn several_are_asked_for_at_once() {
    let world = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    for client in [&alice, &bob] {
        client.get(ME).await.expect(200);
    }
    let answer = alice.get("/v1/users?ids=bob,nobody,alice").await.expect(200);
    let users: Vec<_> = answer["users"].as_array().unwrap().iter().map(|user| &user["user_id"]).collect();
    assert_eq!(users, ["bob", "alice"]);
    let many = vec!["u"; 101].join(",");
    for query in ["", "?ids=", "?ids=a,,b", "?ids=a%20b", "?ids=a&ids=b", &format!("?ids={many}")] {
        assert_eq!(alice.get(&format!("/v1/users{query}")).await.bad_fields(), ["ids"], "{query}");
    }
}

#[tokio::test]
async fn whom_a_user_blocks_sees_no_status_and_does_not_find_it() {
    let world = world();
    let (alice, bob, eve) = (world.client("alice"), world.client("bob"), world.client("eve"));
    alice.patch(ME, &json!({"display_name": "Alice", "status_message": "here"})).await.expect(200);
    alice.request(Method::PUT, "/v1/users/me/blocks/eve", &[], Body::empty()).await.expect_empty(204);
    assert_eq!(eve.get("/v1/users/alice").await.expect(200)["status_message"], Value::Null);
    assert_eq!(bob.get("/v1/users/alice").await.expect(200)["status_message"], json!("here"));
    assert_eq!((ids(&eve, "ali").await, ids(&bob, "ali").await), (vec![], vec!["alice".to_owned()]));
}

#[tokio::test]
async fn people_are_found_by_the_beginnings_of_their_names_however_they_are_typed() {
    let world = world();
    for (id, name) in
        [("u1", "Zoë Smith"), ("u2", "Zo\u{e9} Jones"), ("u3", "Łukasz"), ("u4", "王小明"), ("u5", "Jean-Luc")]
    {
        called(&world.client(id), name).await;
    }
    let asker = world.client("asker");
    for (query, expected) in [
        ("zoe", vec!["u1", "u2"]),
        ("ZO%C3%8B", vec!["u1", "u2"]),
        ("%EF%BD%9Aoe", vec!["u1", "u2"]),
        ("smi%20zo", vec!["u1"]),
        ("smith,%20zoe", vec!["u1"]),
        ("luk", vec!["u3"]),
        ("%E7%8E%8B", vec!["u4"]),
        ("luc", vec!["u5"]),
        ("oe", vec![]),
        ("zoe%20x", vec![]),
    ] {
        assert_eq!(ids(&asker, query).await, expected, "{query}");
    }
    called(&world.client("u1"), "Someone else").await;
    assert_eq!(ids(&asker, "zoe").await, ["u2"]);
}

#[tokio::test]
async fn people_are_found_across_letter_variants_and_name_fields() {
    let world = world();
    called(&world.client("u1"), "کریمی").await;
    called(&world.client("u2"), "ℹ\u{fe0f}Support").await;
    world.client("u3").patch(ME, &json!({"last_name": "山田", "first_name": "太郎"})).await.expect(200);
    let asker = world.client("asker");
    for (query, expected) in [("كريم", "u1"), ("کریم", "u1"), ("support", "u2"), ("山田太郎", "u3")] {
        let encoded: Vec<String> = query.bytes().map(|byte| format!("%{byte:02X}")).collect();
        assert_eq!(ids(&asker, &encoded.concat()).await, [expected], "{query}");
    }
}

#[tokio::test]
async fn a_search_goes_on_over_all_shards() {
    let world = world();
    let mut expected = Vec::new();
    for n in 0..30 {
        let id = format!("user{n:02}");
        // Two of the words begin as asked, and it is found once.
        called(&world.client(&id), &format!("Anna{} Annabel", n % 3)).await;
        expected.push((n % 3, id));
    }
    expected.sort();
    let asker = world.client("asker");
    let (seen, pages) = found(&asker, "ann&page_size=7").await;
    assert!(pages >= 5);
    assert_eq!(seen, expected.into_iter().map(|(_, id)| id).collect::<Vec<_>>());
    let page = asker.get("/v1/users/search?q=ann&page_size=7").await.expect(200);
    let cursor = page["next_cursor"].as_str().unwrap();
    for (client, query) in [(&asker, "anna"), (&world.client("other"), "ann")] {
        client.get(&format!("/v1/users/search?q={query}&cursor={cursor}")).await.problem(400, "invalid_cursor");
    }
    for query in ["", "?q=", "?q=%20-", &format!("?q={}", "a".repeat(300))] {
        assert_eq!(asker.get(&format!("/v1/users/search{query}")).await.bad_fields(), ["q"], "{query}");
    }
}

async fn put_privacy(client: &Client<'_>, settings: Value) -> Value {
    let headers = [("content-type", "application/json")];
    client.request(Method::PUT, "/v1/users/me/privacy", &headers, Body::from(settings.to_string())).await.expect(200)
}

#[tokio::test]
async fn who_chooses_not_to_be_found_is_not() {
    let world: World = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    called(&alice, "Alice").await;
    let mut hidden = super::presence::settings(["everyone"; 3]);
    hidden["search"] = json!("nobody");
    assert_eq!(put_privacy(&alice, json!({"presence": "everyone", "search": "nobody"})).await, hidden);
    assert_eq!(ids(&bob, "alice").await, Vec::<String>::new());
    called(&alice, "Alicia").await;
    assert_eq!(put_privacy(&alice, json!({"presence": "everyone"})).await, hidden, "what is left out stays");
    assert_eq!(ids(&bob, "ali").await, Vec::<String>::new());
    assert_eq!(bob.get("/v1/users/alice").await.expect(200)["display_name"], json!("Alicia"), "by its id it is");
    put_privacy(&alice, json!({"presence": "everyone", "search": "everyone"})).await;
    assert_eq!(ids(&bob, "alicia").await, ["alice"]);
}

#[tokio::test]
async fn searches_have_a_limit_of_their_own() {
    let searches = ClassLimits { window_s: 60, per_user: 2, per_device: 0, per_address: 0 };
    let world = world_limited(&RateLimitsConfig { searches, ..RateLimitsConfig::never_met() });
    let alice = world.client("alice");
    for _ in 0..2 {
        alice.get("/v1/users/search?q=a").await.expect(200);
    }
    alice.get("/v1/users/search?q=a").await.problem(429, "rate_limited");
    alice.get(ME).await.expect(200);
}
