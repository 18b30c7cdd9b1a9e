//! Tests of cards through real nodes: frames, GraphQL, search, pictures and the send hook.

use super::bots::{HOOK, configure_hook};
use super::slack_api::{App, manifest};
use crate::moderation::administration::with_role;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{text, unique};
use messenger_tests::servers::{Behavior, Receiver};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

/// A GIF of one pixel.
const PICTURE: &[u8] = b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;";

fn section(text: &str) -> Value {
    json!({"blocks": [{"type": "section", "text": text}]})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_card_reaches_frames_graphql_and_search() {
    let cluster = Cluster::shared();
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let thread = alice.readable_group("Deploys", &[&bob.user]).await;
    let mut live = bob.connect().await;
    live.catch_up().await;
    let id = text(&alice.send_body(&thread, json!({"card": section("zeppelin")})).await, "id");
    let frame = live.next_of("msg").await;
    assert_eq!((&frame["content"], &frame["card"]), (&json!("zeppelin"), &section("zeppelin")));
    eventually("the fallback is indexed", || async {
        bob.get("/v1/search/messages?q=zeppelin&joined_only=true").await.json().to_string().contains(&id).then_some(())
    })
    .await;

    let query = format!(
        r#"mutation($card: JSON) {{ editMessage(id: "{id}", content: "", card: $card) {{ message {{ content card edits {{ card }} }} }} }}"#
    );
    let request = json!({"query": query, "variables": {"card": section("landed")}});
    let edited = alice.post("/v1/graphql", &[], &request).await.expect(200);
    let edits = json!([{"card": section("zeppelin")}, {"card": section("landed")}]);
    let expected = json!({"content": "landed", "card": section("landed"), "edits": edits});
    assert_eq!(edited["data"]["editMessage"]["message"], expected, "{edited}");
    assert_eq!(live.next_of("edit").await["card"], section("landed"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_server_copies_the_pictures_of_a_card_and_the_send_hook_sees_it() {
    let (cluster, site) = (Cluster::start(Size { nodes: 1, shards: 2 }), Receiver::start());
    site.behave("/chart/", Behavior::Serve("image/gif", PICTURE));
    let previews: toml::Table = "enabled = true\nallowed_hosts = ['127.0.0.1']".parse().expect("TOML");
    cluster.reload(1, |table| drop(table.insert("link_previews".into(), previews.into())));
    cluster.kill(1);
    cluster.restart(1);
    cluster.wait_ready();

    let [alice, bob, eve] = ["alice", "bob", "eve"].map(|name| cluster.device(1, name, "phone"));
    let thread = alice.readable_group("Alerts", &["bob"]).await;
    let mut live = bob.connect().await;
    live.catch_up().await;
    let url = site.url("/chart/");
    let card = json!({"blocks": [{"type": "picture", "picture": {"alt": "Load", "url": url}}]});
    let sent = alice.send_body(&thread, json!({"content": site.url("/page"), "card": card})).await;
    let message = format!("/v1/messages/{}", text(&sent, "id"));
    let pictures = live.next_of("link_previews").await["card_pictures"].take();
    let asset = text(&pictures[0], "id");
    assert_eq!(pictures, json!([{"url": url, "id": asset, "width": 1, "height": 1}]));
    assert_eq!(bob.get(&message).await.expect(200)["card_pictures"], pictures);
    let picture = format!("/v1/assets/{asset}");
    assert_eq!((bob.get(&picture).await.status.as_u16(), eve.get(&picture).await.status.as_u16()), (200, 404));
    assert_eq!(site.received("/page").len(), 0);

    configure_hook(&cluster, 1, &site, "timeout_ms = 4000");
    site.respond(HOOK, 200, r#"{"action": "replace", "content": "****"}"#);
    let edit = json!({"content": "harmless", "card": section("4111")});
    let edited = alice.patch(&message, &edit).await.expect(200);
    let replaced = alice.send_body(&thread, edit).await;
    for stored in [edited, replaced] {
        assert_eq!((&stored["content"], stored.get("card")), (&json!("****"), None));
    }
    bob.get(&picture).await.expect_problem(404, "not_found");
    for request in site.received(HOOK) {
        let data = request.json()["data"].take();
        assert_eq!((&data["card"], &data["card_text"]), (&section("4111"), &json!("4111")));
    }
    site.respond(HOOK, 200, "");
    let allowed = alice.send_body(&thread, json!({"content": "harmless", "card": section("4111")})).await;
    assert_eq!(allowed["card"], section("4111"));
    let reviewed: Vec<_> = site.received(HOOK).iter().map(|request| request.json()["data"]["content"].take()).collect();
    assert_eq!(reviewed[reviewed.len() - 2..], ["harmless", "4111"]);
    copies_the_icon_and_screens_the_post_of_an_app(&cluster, &site).await;
}

async fn copies_the_icon_and_screens_the_post_of_an_app(cluster: &Cluster, site: &Receiver) {
    let admin = with_role(cluster, "admin").await;
    let app = App::create(cluster, &admin, &manifest("relay", &["chat:write", "chat:write.customize"])).await;
    let (thread, icon) = (admin.readable_group("Relayed", &[&app.user]).await, site.url("/chart/"));
    site.respond(HOOK, 200, r#"{"action": "replace", "content": "hidden"}"#);
    let posted = app.ok("chat.postMessage", json!({"channel": "relayed", "text": "4111", "icon_url": icon})).await;
    assert_eq!(posted["message"]["text"], "hidden");
    let is_copied = async || (admin.history(&thread).await[0]["card_pictures"][0]["url"] == icon).then_some(());
    eventually("the icon is copied", is_copied).await;
}
