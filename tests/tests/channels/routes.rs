//! Tests of the routes of channels, through real nodes.

use crate::moderation::administration::{app_token, operate, with_role};
use http::Method;
use messenger_tests::accounts::{register, username};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::ops::Deref;

/// A device that repeats a request with the same idempotency key while the cluster is unavailable.
struct Client(Device);

impl Deref for Client {
    type Target = Device;

    fn deref(&self) -> &Device {
        &self.0
    }
}

impl Client {
    async fn call(&self, method: Method, path: &str, body: String) -> Answer {
        let key = unique("key");
        let headers = [("content-type", "application/json"), ("idempotency-key", key.as_str())];
        eventually("the cluster is available", async || {
            let answer = self.try_call(method.clone(), path, &headers, body.clone()).await.ok();
            answer.filter(|answer| answer.status != 503)
        })
        .await
    }

    async fn get(&self, path: &str) -> Answer {
        self.call(Method::GET, path, String::new()).await
    }

    async fn post(&self, path: &str, body: &Value) -> Answer {
        self.call(Method::POST, path, body.to_string()).await
    }

    async fn put(&self, path: &str, body: &Value) -> Answer {
        self.call(Method::PUT, path, body.to_string()).await
    }

    async fn patch(&self, path: &str, body: &Value) -> Answer {
        self.call(Method::PATCH, path, body.to_string()).await
    }

    async fn delete(&self, path: &str) -> Answer {
        self.call(Method::DELETE, path, String::new()).await
    }
}

async fn try_create(owner: &Client, mut body: Value) -> Answer {
    body["type"] = json!("CHANNEL");
    owner.post("/v1/threads", &body).await
}

async fn create(owner: &Client, title: &str, visibility: &str) -> String {
    text(&try_create(owner, json!({"title": title, "visibility": visibility})).await.expect(201), "id")
}

async fn join(device: &Client, channel: &str) -> Answer {
    device.post(&format!("/v1/channels/{channel}/join"), &json!({})).await
}

fn column(page: &Value, list: &str, field: &str) -> Vec<String> {
    page[list].as_array().expect("a list").iter().map(|row| text(row, field)).collect()
}

/// One field of every item of a list, read two at a time. `path` has a query string.
async fn paged(device: &Client, path: &str, list: &str, field: &str) -> Vec<String> {
    let (mut all, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = device.get(&format!("{path}&page_size=2{cursor}")).await.expect(200);
        all.extend(column(&page, list, field));
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return all,
        }
    }
}

async fn graphql(device: &Client, query: &str, variables: Value) -> Value {
    let (request, key) = (json!({"query": query, "variables": variables}), unique("key"));
    let body = eventually("the cluster is available", async || {
        let answer = device.0.post("/v1/graphql", &[("idempotency-key", &key)], &request).await;
        Some(answer.json()).filter(|body| answer.status != 503 && body["errors"][0]["extensions"]["status"] != 503)
    })
    .await;
    assert!(body.get("errors").is_none(), "{body}");
    body["data"].clone()
}

#[tokio::test]
async fn a_user_finds_previews_joins_reads_and_leaves_a_channel() {
    let cluster = Cluster::shared();
    let (ann, bob) =
        (Client(cluster.device(1, &unique("ann"), "phone")), Client(cluster.device(2, &unique("bob"), "phone")));
    let word = unique("team");
    let titles = ["<b>art</b>", "Books", "cats", "Dogs", "eels"].map(|name| format!("{name} {word}"));
    let mut ids = Vec::new();
    for title in titles.iter().rev() {
        ids.push(create(&ann, title, "public").await);
    }
    create(&ann, &format!("secret {word}"), "private").await;
    let search = format!("/v1/channels?q={}", word.to_uppercase());
    assert_eq!(paged(&bob, &search, "channels", "title").await, titles);

    let channel = &ids[0];
    let (thread, early) = (format!("/v1/threads/{channel}"), ann.send_text(channel, "before the join").await);
    let _ = ann.post(&format!("{thread}/pins"), &json!({"message_id": early["id"]})).await.expect(200);
    let entry = bob.get(&format!("/v1/channels/{channel}")).await.expect(200);
    assert_eq!((&entry["joined"], &entry["member_count"]), (&json!(false), &json!(1)));
    let preview = bob.get(&format!("/v1/channels/{channel}/messages")).await.expect(200);
    assert_eq!(column(&preview, "messages", "content"), ["before the join"]);

    for _ in 0..2 {
        let joined = join(&bob, channel).await.expect(200);
        assert_eq!((&joined["type"], &joined["member_count"]), (&json!("CHANNEL"), &json!(2)));
        assert_eq!(
            joined["channel"],
            json!({"visibility": "public", "default": false, "archived": false, "hide_members": false})
        );
    }
    assert_eq!(bob.history(channel).await.len(), 1);
    bob.finds(&[("q", "before"), ("thread_id", channel)], &[&early]).await;
    assert_eq!(bob.get(&format!("{thread}/pins")).await.expect(200)["pins"][0]["message_id"], early["id"]);
    let late = ann.send_text(channel, "after the join").await;
    assert_eq!(late.get("receipts"), None);
    let unread = async || bob.get("/v1/threads").await.expect(200)["threads"][0]["unread_count"].clone();
    assert_eq!(unread().await, 1);
    let _ = bob.post(&format!("{thread}/read"), &json!({"up_to_msg_id": late["id"]})).await.expect(204);
    assert_eq!(unread().await, 0);

    let others = ["cy", "dee", "eve"].map(unique);
    let _ = ann.post(&format!("{thread}/participants"), &json!({"user_ids": others})).await.expect(200);
    let listed = paged(&bob, &format!("{thread}/participants?"), "participants", "user_id").await;
    assert_eq!(listed, [&[ann.user.clone(), bob.user.clone()][..], &others[..]].concat());
    assert_eq!(column(&bob.thread(channel).await, "participants", "user_id"), listed[..2]);
    let some = format!("{thread}/participants?user_ids=nobody,{}", others[1]);
    assert_eq!(paged(&bob, &some, "participants", "user_id").await, others[1..2]);

    let _ = bob.delete(&format!("{thread}/participants/{}", bob.user)).await.expect(204);
    assert_eq!(bob.get("/v1/threads").await.expect(200)["threads"], json!([]));
    let _ = ann.patch(&format!("/v1/channels/{channel}"), &json!({"archived": true})).await.expect(200);
    join(&bob, channel).await.expect_problem(403, "forbidden");
    assert_eq!(paged(&bob, &search, "channels", "title").await, titles[..4]);
    assert_eq!(paged(&bob, &format!("{search}&archived=true"), "channels", "title").await, titles);
}

#[tokio::test]
async fn invalid_channels_are_rejected_with_the_field_at_fault() {
    let ann = Client(Cluster::shared().device(1, &unique("ann"), "phone"));
    for (body, field) in [
        (json!({"type": "CHANNEL"}), "title"),
        (json!({"type": "CHANNEL", "title": "\u{a0}"}), "title"),
        (json!({"type": "CHANNEL", "title": "a", "encryption": "e2e"}), "encryption"),
        (json!({"type": "CHANNEL", "title": "a", "visibility": "open"}), "visibility"),
        (json!({"type": "GROUP", "participants": ["bob"], "visibility": "public"}), "visibility"),
        (json!({"type": "GROUP", "participants": ["bob"], "default": true}), "default"),
        (json!({"type": "GROUP", "participants": []}), "participants"),
        (json!({"type": "GROUP"}), "participants"),
    ] {
        let problem = ann.post("/v1/threads", &body).await.expect_problem(400, "invalid_request");
        assert_eq!(column(&problem, "errors", "field"), [field], "{body}");
    }
    assert_eq!(try_create(&ann, json!({"title": "a"})).await.expect(201)["channel"]["visibility"], "private");
    try_create(&ann, json!({"title": "a", "default": true})).await.expect_problem(403, "forbidden");
}

/// The outcomes of retrieving, previewing, listing the members of, changing and joining a channel.
async fn outcomes(caller: &Client, channel: &str) -> Vec<String> {
    let path = format!("/v1/channels/{channel}");
    let answers = [
        caller.get(&path).await,
        caller.get(&format!("{path}/messages")).await,
        caller.get(&format!("/v1/threads/{channel}/participants")).await,
        caller.patch(&path, &json!({"archived": false})).await,
        join(caller, channel).await,
    ];
    answers.iter().map(|answer| answer.json()["code"].as_str().unwrap_or("ok").to_owned()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_route_checks_every_kind_of_caller() {
    const OUTSIDE: [&str; 5] = ["ok", "ok", "not_a_member", "not_a_member", "ok"];
    const HIDDEN: [&str; 5] = ["not_found", "not_found", "not_a_member", "not_found", "not_found"];
    const INSIDE: [&str; 5] = ["ok", "ok", "ok", "forbidden", "ok"];
    let cluster = Cluster::shared();
    let [owner, stranger, member, former, banned, blocked, critic, reader] =
        ["owner", "stranger", "member", "former", "banned", "blocked", "critic", "reader"]
            .map(|name| Client(cluster.device(2, &unique(name), "phone")));
    let bearing = |user: &str, token| Client(Device::new(cluster.client_addr(3), user, "key", token));
    let key =
        bearing(&reader.user, operate(&cluster, &["key", "create", "--id", &reader.user, "--scopes", "chat.read"]));
    let app = bearing("app", app_token(&cluster).await);
    let admin = Client(with_role(&cluster, "admin").await);
    let admins_key = operate(&cluster, &["key", "create", "--id", &admin.user, "--scopes", "chat.read,chat.write"]);
    let admins_key = bearing(&admin.user, admins_key);
    for (by, whom) in [(&owner, &blocked), (&critic, &owner)] {
        let _ = by.put(&format!("/v1/users/me/blocks/{}", whom.user), &json!({})).await.expect(204);
    }
    let title = unique("rules");
    for visibility in ["private", "public"] {
        let participants = [&member.user, &former.user, &banned.user, &reader.user];
        let body = json!({"title": title, "visibility": visibility, "participants": participants});
        let channel = text(&try_create(&owner, body).await.expect(201), "id");
        let _ = owner.delete(&format!("/v1/threads/{channel}/participants/{}", former.user)).await.expect(204);
        let _ = owner.put(&format!("/v1/threads/{channel}/bans/{}", banned.user), &json!({})).await.expect(204);
        owner.send_text(&channel, "hello").await;
        let is_public = visibility == "public";
        let either = |public, private| if is_public { public } else { private };
        if is_public {
            let preview = critic.get(&format!("/v1/channels/{channel}/messages")).await.expect(200);
            assert_eq!(preview["messages"], json!([]));
        }
        let as_admin = ["not_found", "not_found", "not_a_member", "ok", "not_found"];
        for (name, caller, expected) in [
            ("owner", &owner, ["ok"; 5]),
            ("member", &member, INSIDE),
            ("stranger", &stranger, either(OUTSIDE, HIDDEN)),
            ("former member", &former, either(OUTSIDE, HIDDEN)),
            ("blocked", &blocked, either(OUTSIDE, HIDDEN)),
            ("app", &app, either(OUTSIDE, HIDDEN)),
            ("banned", &banned, either(["banned", "banned", "not_a_member", "not_a_member", "banned"], HIDDEN)),
            ("read-only key", &key, ["ok", "ok", "ok", "missing_scope", "missing_scope"]),
            ("server admin", &admin, either(["ok", "ok", "not_a_member", "ok", "ok"], as_admin)),
            ("server admin's key", &admins_key, either(INSIDE, HIDDEN)),
        ] {
            assert_eq!(outcomes(caller, &channel).await, expected, "{name}, {visibility}");
            let found = caller.get(&format!("/v1/channels?q={title}")).await.expect(200);
            assert_eq!(column(&found, "channels", "id").len(), usize::from(is_public), "{name}, {visibility}");
        }
        if is_public {
            blocked.send_text(&channel, "unwanted").await;
            assert_eq!([owner.history(&channel).await.len(), member.history(&channel).await.len()], [1, 2]);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_account_joins_the_default_channels_even_if_the_node_crashes() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let (admin, owner) = (Client(with_role(&cluster, "admin").await), Client(cluster.device(1, "owner", "phone")));
    let general = text(&try_create(&admin, json!({"title": "general", "default": true})).await.expect(201), "id");
    admin.send_text(&general, "welcome").await;
    let (news, _optional) = (create(&owner, "news", "public").await, create(&owner, "optional", "public").await);
    let (path, default) = (format!("/v1/channels/{news}"), json!({"default": true}));
    owner.patch(&path, &default).await.expect_problem(403, "forbidden");
    assert_eq!(admin.patch(&path, &default).await.expect(200)["default"], true);

    let newcomer = register(&cluster, &username("new"), None).await;
    cluster.kill(1);
    cluster.start_node(1);
    cluster.wait_ready();
    let newcomer = Client(newcomer.at(cluster.client_addr(1)));
    let mut titles = eventually("the account is in both default channels", async || {
        let titles = column(&newcomer.get("/v1/threads").await.expect(200), "threads", "title");
        (titles.len() > 1).then_some(titles)
    })
    .await;
    titles.sort();
    assert_eq!(titles, ["general", "news"]);
    assert_eq!(newcomer.history(&general).await[0]["content"], "welcome");

    let admin = Client(admin.at(cluster.client_addr(1)));
    for n in 2..20 {
        let _ = try_create(&admin, json!({"title": format!("c{n}"), "default": true})).await.expect(201);
    }
    try_create(&admin, json!({"title": "more", "default": true})).await.expect_problem(409, "quota_exceeded");
    let _ = admin.patch(&path, &default).await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn archiving_a_default_channel_stores_the_workspace_name_unless_there_is_one() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let admin = Client(with_role(&cluster, "admin").await);
    let [owner, outsider] = ["owner", "outsider"].map(|name| Client(cluster.device(1, name, "phone")));
    let body = json!({"title": "general", "visibility": "public", "metadata": {"messenger.workspace": "Acme"}});
    let path = format!("/v1/channels/{}", text(&try_create(&owner, body).await.expect(201), "id"));
    let _ = admin.patch(&path, &json!({"default": true})).await.expect(200);
    let name = async || outsider.get("/v1/workspace").await.expect(200)["name"].clone();

    let archive = json!({"archived": true});
    assert_eq!(outsider.patch(&path, &archive).await.status, 403);
    assert_eq!(name().await, Value::Null);
    let _ = owner.patch(&path, &archive).await.expect(200);
    assert_eq!(name().await, "Acme");

    let _ = admin.put("/v1/admin/workspace", &json!({"name": "Other"})).await.expect(204);
    let _ = owner.patch(&path, &json!({"archived": false})).await.expect(200);
    let _ = owner.patch(&path, &archive).await.expect(200);
    assert_eq!(name().await, "Other");
}

#[tokio::test]
async fn a_channel_offers_the_slash_commands_of_any_member() {
    let cluster = Cluster::shared();
    let (ann, bot) =
        (Client(cluster.device(1, &unique("ann"), "phone")), Client(cluster.device(2, &unique("bot"), "phone")));
    let channel = create(&ann, &unique("ops"), "public").await;
    let _ = join(&bot, &channel).await.expect(200);
    let _ = bot.put("/v1/users/me/commands", &json!({"commands": [{"name": "deploy"}]})).await.expect(200);
    let offered = ann.get(&format!("/v1/threads/{channel}/commands")).await.expect(200);
    assert_eq!(column(&offered, "commands", "bot_id"), [bot.user.as_str()]);
}

#[tokio::test]
async fn graphql_creates_finds_previews_joins_and_leaves_a_channel() {
    let cluster = Cluster::shared();
    let (ann, bob) =
        (Client(cluster.device(1, &unique("ann"), "phone")), Client(cluster.device(2, &unique("bob"), "phone")));
    let title = unique("graph");
    let create = "mutation($title: String!) { createConversation(
        input: {type: CHANNEL, participantIds: [], title: $title, visibility: PUBLIC}) { conversation { id } } }";
    let id = text(&graphql(&ann, create, json!({"title": title})).await["createConversation"]["conversation"], "id");
    ann.send_text(&id, "hello").await;
    let find = "query($title: String!, $id: ID!) {
        channels(query: $title) { nodes { id joined memberCount settings { visibility } } }
        channel(id: $id) { recentMessages(first: 5) { content } } }";
    let found = graphql(&bob, find, json!({"title": title, "id": id})).await;
    let expected = json!([{"id": id, "joined": false, "memberCount": 1, "settings": {"visibility": "PUBLIC"}}]);
    assert_eq!(found["channels"]["nodes"], expected);
    assert_eq!(found["channel"]["recentMessages"], json!([{"content": "hello"}]));
    let join = "mutation($id: ID!) { joinChannel(id: $id) { conversation {
        type memberCount channel { archived } members { nodes { id } } } } }";
    let members = json!({"nodes": [{"id": ann.user}, {"id": bob.user}]});
    assert_eq!(
        graphql(&bob, join, json!({"id": id})).await["joinChannel"]["conversation"],
        json!({"type": "CHANNEL", "memberCount": 2, "channel": {"archived": false}, "members": members})
    );
    graphql(&bob, "mutation($id: ID!) { leaveConversation(id: $id) { conversationId } }", json!({"id": id})).await;
    assert_eq!(ann.thread(&id).await["member_count"], 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_of_many_concurrent_requests_gets_a_name_and_a_rename_releases_it() {
    let cluster = Cluster::shared();
    let owners = [1, 2, 3, 1, 2, 3].map(|node| Client(cluster.device(node, &unique("owner"), "phone")));
    let title = unique("contested");
    let public = || json!({"title": title, "visibility": "public"});
    let answers = futures_util::future::join_all(owners.iter().map(|owner| try_create(owner, public()))).await;
    let (won, lost): (Vec<_>, Vec<_>) = owners.iter().zip(answers).partition(|(_, answer)| answer.status == 201);
    let [(winner, created)] = &won[..] else { panic!("{} channels have the name", won.len()) };
    for (_, answer) in &lost {
        answer.expect_problem(409, "channel_name_taken");
    }

    let (first, rival) = (format!("/v1/threads/{}", text(&created.json(), "id")), lost[0].0);
    for new in [title.to_uppercase(), unique("renamed")] {
        try_create(rival, public()).await.expect_problem(409, "channel_name_taken");
        let _ = winner.patch(&first, &json!({"title": new})).await.expect(200);
    }
    let second = format!("/v1/channels/{}", create(rival, &title, "public").await);
    let _ = rival.patch(&second, &json!({"visibility": "private"})).await.expect(200);
    let _ = winner.patch(&first, &json!({"title": title})).await.expect(200);
    rival.patch(&second, &json!({"visibility": "public"})).await.expect_problem(409, "channel_name_taken");
    // The conflict does not reveal the private channel to an outsider.
    winner.patch(&second, &json!({"visibility": "public"})).await.expect_problem(404, "not_found");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_name_that_looks_like_another_is_taken() {
    let cluster = Cluster::shared();
    let (ann, title) = (Client(cluster.device(1, &unique("ann"), "phone")), unique("general"));
    create(&ann, &title, "public").await;
    let other = format!("/v1/threads/{}", create(&ann, &unique("#other"), "public").await);
    for similar in [format!("#{title}"), title.replacen('a', "\u{430}", 1), title.replacen('l', "I", 1)] {
        try_create(&ann, json!({"title": similar, "visibility": "public"}))
            .await
            .expect_problem(409, "channel_name_taken");
        ann.patch(&other, &json!({"title": similar})).await.expect_problem(409, "channel_name_taken");
    }
    let hidden = format!("/v1/channels/{}", create(&ann, &format!("#{title}"), "private").await);
    ann.patch(&hidden, &json!({"visibility": "public"})).await.expect_problem(409, "channel_name_taken");
}
