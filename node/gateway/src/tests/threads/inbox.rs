//! Tests of one's own settings of threads.

use crate::tests::harness::{Client, Fault, world};
use serde_json::{Value, json};

const UNKNOWN: &str = "/v1/threads/00000000-0000-4000-8000-000000000000/me";

async fn listed(client: &Client<'_>) -> Vec<Value> {
    client.get("/v1/threads").await.expect(200)["threads"].as_array().unwrap().clone()
}

#[tokio::test]
async fn settings_are_changed_one_by_one_and_seen_by_their_own_user_alone() {
    let world = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    let thread = alice.pair("bob").await;
    let (path, me) = (format!("/v1/threads/{thread}"), format!("/v1/threads/{thread}/me"));
    let untouched =
        json!({"muted_until": null, "archived": false, "favourite": false, "hidden": false, "state": "accepted"});
    assert_eq!(alice.get(&path).await.expect(200)["me"], untouched);
    assert_eq!(alice.patch(&me, &json!({})).await.expect(200), untouched);
    let muted = alice.patch(&me, &json!({"muted_until": "2030-01-01T02:00:00+02:00"})).await.expect(200);
    assert_eq!(muted["muted_until"], json!("2030-01-01T00:00:00.000Z"));
    let both = alice.patch(&me, &json!({"favourite": true, "archived": null})).await.expect(200);
    let expected = json!({
        "muted_until": "2030-01-01T00:00:00.000Z", "archived": false, "favourite": true, "hidden": false,
        "state": "accepted",
    });
    assert_eq!((&both, &world.device("alice", "tablet").get(&path).await.expect(200)["me"]), (&expected, &expected));
    assert_eq!((&listed(&alice).await[0]["me"], &listed(&bob).await[0]["me"]), (&expected, &untouched));
    let for_ever = alice.patch(&me, &json!({"muted_until": "9999-12-31T23:59:59.999Z"})).await.expect(200);
    assert_eq!(for_ever["muted_until"], json!("9999-12-31T23:59:59.999Z"));
    assert_eq!(alice.patch(&me, &json!({"muted_until": null})).await.expect(200)["muted_until"], Value::Null);
}

#[tokio::test]
async fn an_archived_thread_stays_on_the_list_and_a_hidden_one_comes_back_to_it() {
    let world = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    let thread = alice.pair("bob").await;
    let me = format!("/v1/threads/{thread}/me");
    bob.say(&thread, 1).await;
    alice.patch(&me, &json!({"archived": true})).await.expect(200);
    assert_eq!(listed(&alice).await[0]["me"]["archived"], json!(true));
    assert_eq!(alice.patch(&me, &json!({"hidden": true})).await.expect(200)["hidden"], json!(true));
    assert!(listed(&alice).await.is_empty());
    let messages = format!("/v1/threads/{thread}/messages");
    assert_eq!(alice.get(&messages).await.expect(200)["messages"], json!([]));
    let new = bob.say(&thread, 2).await;
    let row = listed(&alice).await.remove(0);
    assert_eq!(
        (&row["me"]["hidden"], &row["me"]["archived"], &row["unread_count"]),
        (&json!(false), &json!(false), &json!(1))
    );
    let page = alice.get(&messages).await.expect(200);
    assert_eq!((page["messages"].as_array().unwrap().len(), &page["messages"][0]["id"]), (1, &json!(new)));
    assert_eq!(bob.get(&messages).await.expect(200)["messages"].as_array().unwrap().len(), 2);
}

#[tokio::test]
async fn a_thread_that_was_hidden_reports_up_to_where_it_was_cleared() {
    let world = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    let thread = alice.pair("bob").await;
    bob.say(&thread, 1).await;
    let seq = listed(&alice).await[0]["last_message"]["seq"].clone();
    let hidden = alice.patch(&format!("/v1/threads/{thread}/me"), &json!({"hidden": true})).await.expect(200);
    bob.say(&thread, 2).await;
    assert_eq!((&hidden["cleared_seq"], &listed(&alice).await[0]["me"]["cleared_seq"]), (&seq, &seq));
    assert_eq!(listed(&bob).await[0]["me"].get("cleared_seq"), None);
}

#[tokio::test]
async fn threads_that_are_listed_by_id_include_hidden_ones_and_omit_those_of_other_users() {
    let world = world();
    let (alice, bob) = (world.client("alice"), world.client("bob"));
    let (hidden, unread, foreign) = (alice.pair("bob").await, alice.pair("carol").await, bob.pair("carol").await);
    alice.patch(&format!("/v1/threads/{hidden}/me"), &json!({"hidden": true})).await.expect(200);
    world.client("carol").say(&unread, 1).await;
    let page = alice.get(&format!("/v1/threads?ids={hidden},{foreign},{unread},{hidden}")).await.expect(200);
    let rows: Vec<_> =
        page["threads"].as_array().unwrap().iter().map(|it| json!([it["id"], it["unread_count"]])).collect();
    assert_eq!((rows, &page["next_cursor"]), (vec![json!([hidden, 0]), json!([unread, 1])], &Value::Null));
    for ids in ["nonsense".to_owned(), [unread.as_str(); 101].join(",")] {
        assert_eq!(
            alice.get(&format!("/v1/threads?ids={ids}")).await.problem(400, "invalid_request")["errors"][0]["field"],
            "ids"
        );
    }
}

#[tokio::test]
async fn a_change_whose_answer_was_lost_is_answered_all_the_same() {
    let world = world();
    let alice = world.client("alice");
    let me = format!("/v1/threads/{}/me", alice.pair("bob").await);
    let before = world.commands();
    world.fault(Fault::Lost);
    let change = json!({"archived": true});
    let recovers = async {
        while world.commands() == before {
            tokio::task::yield_now().await;
        }
        world.fault(Fault::None);
    };
    let (answer, ()) = tokio::join!(alice.patch(&me, &change), recovers);
    assert_eq!(answer.expect(200)["archived"], json!(true));
    assert!(world.commands() > before + 1, "it was asked again");
}

#[tokio::test]
async fn settings_that_may_not_be_are_refused() {
    let world = world();
    let (alice, eve) = (world.client("alice"), world.client("eve"));
    let bad = json!({"muted_until": "tomorrow", "archived": 1, "favourite": "yes", "hidden": [], "state": "requested", "x": 1});
    let fields = ["archived", "favourite", "hidden", "muted_until", "state", "thread_id", "x"];
    assert_eq!(alice.patch("/v1/threads/x/me", &bad).await.bad_fields(), fields);
    assert_eq!(world.commands(), 0);
    let archive = json!({"archived": true});
    alice.patch(UNKNOWN, &archive).await.problem(404, "not_found");
    let me = format!("/v1/threads/{}/me", alice.group(&["bob"]).await);
    eve.patch(&me, &archive).await.problem(403, "not_a_member");
    alice.patch(&me, &json!({"hidden": true})).await.problem(409, "not_a_pair");
    alice.patch(&me, &json!({"state": "declined"})).await.problem(409, "conflict");
    alice.patch(&me, &archive).await.expect(200);
}
