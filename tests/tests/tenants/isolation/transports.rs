//! The same comparison for GraphQL fields and for the frames of a connection.

use super::Probe;
use super::victim::Ids;
use crate::api::graphql::subscriptions;
use crate::organization::guests::graphql::{MUTATIONS, QUERIES, SUBSCRIPTIONS};
use crate::tenants::{SETTLES_WITHIN, id_of, outcome};
use messenger_tests::described::{Described, Way};
use messenger_tests::socket::Next;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The client frames that have no id, and `watch`, which has no response; see [`live_events`].
const NOT_COMPARED: [&str; 5] = ["auth", "client_ack", "pong", "presence", "watch"];

/// The tests of guests check that these lists have every root field.
pub(super) async fn graphql(probe: &Probe<'_>) {
    let queries = QUERIES.iter().map(|field| format!("{{ {field} }}"));
    let mutations = MUTATIONS.iter().map(|field| format!("mutation {{ {field} {{ errors {{ code }} }} }}"));
    for query in queries.chain(mutations) {
        let call = async |ids: &Ids| {
            outcome(&probe.outsider.caller.send("POST /v1/graphql", &json!({"query": ids.fill(&query)})).await)
        };
        let result = probe.compare(&query, call).await;
        probe.checks.equal(&format!("the status of {query}"), &result["status"], &json!(200));
    }
}

/// A subscription to an unknown user's presence is accepted and has no events, so only those to threads are compared.
pub(super) async fn subscriptions(probe: &Probe<'_>) {
    for field in SUBSCRIPTIONS.iter().filter(|field| field.contains("{thread_id}")) {
        let query = format!("subscription {{ {field} }}");
        let first = async |ids: &Ids| {
            let mut socket = subscriptions::Socket::connect(&probe.outsider.caller.device).await;
            socket.start("1", &ids.fill(&query), json!({})).await;
            let message = tokio::time::timeout(SETTLES_WITHIN, socket.next()).await;
            message.map_or(Value::Null, |message| message.unwrap_or_else(|code| json!(code)))
        };
        probe.compare(&query, first).await;
    }
}

pub(super) async fn frames(probe: &Probe<'_>) {
    let caller = &probe.outsider.caller;
    let frames = [
        json!({"t": "send", "thread_id": "{thread_id}", "client_seq": 1, "content": "text"}),
        json!({"t": "append", "thread_id": "{thread_id}", "id": "{message_id}", "text": "more"}),
        json!({"t": "read", "thread_id": "{thread_id}", "up_to": "{message_id}"}),
        json!({"t": "delivered", "thread_id": "{thread_id}", "up_to": "{message_id}"}),
        json!({"t": "typing", "thread_id": "{thread_id}"}),
        json!({"t": "subscribe", "thread_ids": ["{thread_id}"]}),
    ];
    let listed: BTreeSet<&str> = frames.iter().filter_map(|frame| frame["t"].as_str()).chain(NOT_COMPARED).collect();
    let described = Described::of(caller.device.http.addr()).await.frames(Way::FromClient);
    probe.checks.equal("the client frames", &json!(listed), &json!(described.keys().collect::<Vec<_>>()));
    for frame in frames.iter().map(Value::to_string) {
        let exchange = async |ids: &Ids| {
            let mut socket = caller.online().await;
            socket.say_text(&ids.fill(&frame)).await;
            while let Next::Frame(response) = socket.next_within(SETTLES_WITHIN).await {
                if matches!(response["t"].as_str(), Some("error" | "subscribed" | "sent" | "appended")) {
                    return response;
                }
            }
            Value::Null
        };
        probe.compare(&frame, exchange).await;
    }
}

/// Checks that a connection which watches the victim's threads receives none of their events.
pub(super) async fn live_events(probe: &Probe<'_>) {
    let Probe { victim, outsider, checks } = *probe;
    let (mut socket, mut own) = (outsider.caller.online().await, victim.ann.online().await);
    let threads: Vec<String> = victim.targets[..2].iter().map(|ids| ids.fill("{thread_id}")).collect();
    socket.say(&json!({"t": "watch", "thread_ids": threads})).await;
    for thread in &threads {
        own.say(&json!({"t": "typing", "thread_id": thread})).await;
        let system = json!({"content": "live", "content_type": "system"});
        let sent = checks.success(&victim.backend.send(&format!("POST /v1/threads/{thread}/messages"), &system).await);
        checks.frame(&mut own, &json!({"t": "msg", "id": id_of(&sent)})).await;
    }
    own.close().await;
    // The victim has received the events, so any copy for the outsider precedes the response to this frame.
    socket.say(&json!({"t": "send", "thread_id": outsider.thread, "client_seq": 9_000, "content": "last"})).await;
    while let Next::Frame(frame) = socket.next_within(SETTLES_WITHIN).await {
        // An error may repeat the ids of the `watch` frame.
        if frame["t"] != "error" {
            probe.check_secrets("a connection", &frame.to_string());
        }
        if frame["t"] == "sent" {
            return;
        }
    }
    checks.fail(&format!("{} could not send through the connection", outsider.label));
}
