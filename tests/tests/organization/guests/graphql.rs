//! The test that calls every GraphQL root field as a guest.

use super::{REFUSED, Target, World};
use crate::api::graphql::subscriptions::Socket;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text};
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(crate) const QUERIES: &[&str] = &[
    "me { id isGuest }",
    r#"user(id: "{user_id}") { displayName profilePictureUrl isOnline }"#,
    "conversations { nodes { id title participants { id displayName } } }",
    r#"conversation(id: "{thread_id}") { title }"#,
    "channels { nodes { id } }",
    r#"channel(id: "{thread_id}") { title recentMessages { content } }"#,
    r#"message(id: "{message_id}") { content }"#,
    r#"searchUsers(query: "{name}") { nodes { id } }"#,
    r#"searchMessages(query: "hello", conversationId: "{thread_id}") { nodes { id } }"#,
];

/// In an order in which all of them succeed for one message.
pub(crate) const MUTATIONS: &[&str] = &[
    r#"sendMessage(input: {conversationId: "{thread_id}", content: "text"})"#,
    r#"editMessage(id: "{message_id}", content: "edited")"#,
    r#"editEncryptedMessage(id: "{message_id}", input: {ciphertext: "YQ=="})"#,
    r#"updateMessageMetadata(id: "{message_id}", metadata: {order: 7})"#,
    r#"addReaction(messageId: "{message_id}", emoji: "x")"#,
    r#"removeReaction(messageId: "{message_id}", emoji: "x")"#,
    r#"markRead(conversationId: "{thread_id}", messageId: "{message_id}")"#,
    r#"markUnread(conversationId: "{thread_id}")"#,
    r#"followReplyThread(rootId: "{message_id}")"#,
    r#"unfollowReplyThread(rootId: "{message_id}")"#,
    r#"createConversation(input: {type: DIRECT, participantIds: ["{user_id}"]})"#,
    r#"joinChannel(id: "{thread_id}")"#,
    "updatePresence(status: ONLINE)",
    r#"setTyping(conversationId: "{thread_id}", isTyping: true)"#,
    r#"deleteMessage(id: "{message_id}")"#,
    r#"deleteMessagesForMe(conversationId: "{thread_id}", messageIds: ["{message_id}"])"#,
    r#"leaveConversation(id: "{thread_id}")"#,
];

pub(crate) const SUBSCRIPTIONS: &[&str] = &[
    r#"messageAdded(conversationId: "{thread_id}") { content }"#,
    r#"messageUpdated(conversationId: "{thread_id}") { content }"#,
    r#"presenceChanged(userId: "{user_id}") { status }"#,
    r#"typingIndicator(conversationId: "{thread_id}") { userId }"#,
];

fn name_of(field: &str) -> &str {
    field.split(['(', ' ']).next().unwrap_or(field)
}

async fn execute(device: &Device, query: &str) -> Value {
    device.post("/v1/graphql", &[], &json!({"query": query})).await.expect(200)
}

async fn assert_every_field_is_listed(device: &Device) {
    for (root, fields) in [("queryType", QUERIES), ("mutationType", MUTATIONS), ("subscriptionType", SUBSCRIPTIONS)] {
        let schema = execute(device, &format!("{{ __schema {{ {root} {{ fields {{ name }} }} }} }}")).await;
        let names = schema["data"]["__schema"][root]["fields"].as_array().expect("a list");
        let names: BTreeSet<String> = names.iter().map(|field| text(field, "name")).collect();
        assert_eq!(names, fields.iter().map(|field| name_of(field).to_owned()).collect::<BTreeSet<_>>());
    }
}

async fn subscriptions(world: &World) {
    let (guest, colleague, thread) = (&world.guest, &world.colleague, &world.visible.thread);
    for field in SUBSCRIPTIONS {
        let open = async |target: &Target| {
            let mut socket = Socket::connect(guest).await;
            socket.start("1", &target.fill(&format!("subscription {{ {field} }}")), json!({})).await;
            socket
        };
        let first = async |target: &Target| open(target).await.next().await.expect("the connection is open");
        world.assert_hidden_is_absent(field, first).await;
        let cause = async || {
            let id = text(&colleague.send_text(thread, "text").await, "id");
            let _ = colleague.patch(&format!("/v1/messages/{id}"), &json!({"content": "edited"})).await.expect(200);
            let typing =
                format!(r#"mutation {{ setTyping(conversationId: "{thread}", isTyping: true) {{ __typename }} }}"#);
            execute(colleague, &typing).await;
        };
        assert!(open(&world.visible).await.first_event(cause).await.is_object(), "{field}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_graphql_field_reveals_a_hidden_thread_or_person_to_a_guest() {
    let cluster = Cluster::shared();
    let world = World::new(&cluster).await;
    let guest = &world.guest;
    assert_every_field_is_listed(guest).await;
    assert_eq!(execute(guest, "{ me { isGuest } }").await["data"]["me"]["isGuest"], true);
    // Sharing only a channel reveals nobody's presence.
    let pair = guest.one_to_one(&world.visible.user).await;
    subscriptions(&world).await;

    let message = text(&guest.send_text(&world.visible.thread, "mine").await, "id");
    let visible = Target { message, ..world.visible.clone() };
    let encrypted = Target { message: text(&guest.send(&pair, "mine").await, "id"), ..visible.clone() };
    let queries = QUERIES.iter().map(|field| (name_of(field), format!("{{ {field} }}")));
    let mutations =
        MUTATIONS.iter().map(|field| (name_of(field), format!("mutation {{ {field} {{ errors {{ code }} }} }}")));
    for (name, query) in queries.chain(mutations) {
        world.assert_hidden_is_absent(&query, async |target: &Target| execute(guest, &target.fill(&query)).await).await;
        let target = if name == "editEncryptedMessage" { &encrypted } else { &visible };
        let control = execute(guest, &target.fill(&query)).await;
        if ["channels", "joinChannel"].contains(&name) {
            assert_eq!(control["errors"][0]["message"], REFUSED, "{control}");
            continue;
        }
        let value = &control["data"][name];
        let has_no_errors = control.get("errors").is_none() && value.get("errors").is_none_or(|it| *it == json!([]));
        assert!(value.is_object() && has_no_errors, "{query}: {control}");
        world.assert_reveals_nothing(&query, &control.to_string());
    }
}
