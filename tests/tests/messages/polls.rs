//! Tests of polls through real nodes.

use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::cluster::operators::bearer;
use messenger_tests::device::{text, unique};
use messenger_tests::http::Http;
use messenger_tests::readable::results;
use messenger_tests::wait::eventually;
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_anonymous_vote_is_replayed_and_queried_without_its_voter_and_is_not_audited() {
    let cluster = Cluster::shared();
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let thread = alice.readable_group("Retro", &[&bob.user]).await;
    let poll = json!({"options": ["Good", "Bad"], "anonymous": true});
    let id = text(&alice.send_body(&thread, json!({"content": "How was it?", "poll": poll})).await, "id");
    let vote = format!("/v1/messages/{id}/poll/vote");
    for option in [0, 1] {
        assert_eq!(bob.put(&vote, &json!({"options": [option]})).await.expect(200)["own_votes"], json!([option]));
    }
    alice.get(&format!("{vote}s")).await.expect_problem(403, "forbidden");

    let replay = alice.connect().await.catch_up().await;
    let frames: Vec<_> = replay.iter().filter(|frame| frame["t"] == "poll").collect();
    assert_eq!(frames.iter().map(|frame| &frame["poll"]["options"][1]["votes"]).collect::<Vec<_>>(), [&json!(1)]);
    assert!(!frames[0].to_string().contains(&bob.user) && frames[0]["poll"].get("own_votes").is_none());

    let node = "node { poll { voters ownVotes options { votes } } linkPreviews { url } }";
    let query = format!(r#"{{ conversation(id: "{thread}") {{ messages {{ edges {{ {node} }} }} }} }}"#);
    let page = alice.post("/v1/graphql", &[], &json!({"query": query})).await.expect(200);
    let poll = json!({"voters": 1, "ownVotes": [], "options": [{"votes": 0}, {"votes": 1}]});
    assert_eq!(page["data"]["conversation"]["messages"]["edges"][0]["node"], json!({"poll": poll, "linkPreviews": []}));

    // Records are written in order, so a vote would be in the log by the time that this reaction is.
    let _reacted = bob.post(&format!("/v1/messages/{id}/reactions"), &[], &json!({"emoji": "+"})).await.expect(200);
    let (admin, path) = (Http::new(cluster.admin_addr(2)), format!("/admin/audit?user={}", bob.user));
    let records = eventually("the reaction is audited", || async {
        let page = admin.request(Method::GET, &path, &[("authorization", &bearer("dana"))], "").await;
        Some(page.expect("a response").expect(200).to_string()).filter(|records| records.contains("/reactions"))
    })
    .await;
    assert!(!records.contains("/poll"), "{records}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn search_finds_the_options_of_a_poll_and_highlights_only_its_question() {
    let cluster = Cluster::shared();
    let alice = cluster.device(1, &unique("alice"), "phone");
    let thread = alice.readable_group("Team", &[&unique("bob")]).await;
    let poll = alice.send_body(&thread, json!({"content": "Lunch?", "poll": {"options": ["Ramen", "Tacos"]}})).await;
    let page = alice.finds(&[("q", "tacos lunch"), ("joined_only", "true")], &[&poll]).await;
    assert_eq!(results(&page)[0]["highlights"], json!([{"start": 0, "end": 5}]));
}
