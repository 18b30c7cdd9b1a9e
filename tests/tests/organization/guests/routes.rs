//! The test that calls every route as a guest. The API description lists the routes, and what a guest may do with each.

use super::{NO_MESSAGE, REFUSED, Target, World, upload};
use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use serde_json::{Value, json};

/// A request whose path and body have the placeholders of a [`Target`].
pub(crate) struct Request {
    id: String,
    /// Its `x-guests`.
    pub(crate) access: String,
    method: Method,
    path: String,
    body: Option<Value>,
}

/// The query and the body of a scoped operation, if it needs any. A new operation must succeed with what this returns.
fn input(id: &str) -> (&'static str, Option<Value>) {
    let body = match id {
        "listUsers" => return ("?ids={user_id}", None),
        "searchUsers" => return ("?q={name}", None),
        "searchMessages" => return ("?q=hello&thread_id={thread_id}", None),
        "listEvents" => return ("?wait=0", None),
        "queryGraphql" => return ("?query=%7Buser(id:%22{user_id}%22)%7Bid%7D%7D", None),
        "executeGraphql" => json!({"query": "{ user(id: \"{user_id}\") { id } }"}),
        "createThread" => json!({"type": "1_TO_1", "participants": ["{user_id}"]}),
        "updateThreadSettings" => json!({"favourite": true}),
        "updateParticipant" => json!({"role": "admin"}),
        "appendToMembershipLog" => json!({"position": 0, "entry": "AA=="}),
        "sendMessage" => json!({"client_seq": 1_001, "content": "text"}),
        "sendMessages" => json!({"items": [{"idempotency_key": "item", "client_seq": 1_002, "content": "text"}]}),
        "scheduleMessage" => json!({"send_at": "{tomorrow}", "content": "text"}),
        "editMessage" => json!({"content": "edited"}),
        "runCommand" => json!({"content": "/deploy"}),
        "markRead" => json!({"up_to_msg_id": "{message_id}"}),
        "addReaction" => json!({"emoji": "x"}),
        "addPin" => json!({"message_id": "{message_id}"}),
        "clickCard" => json!({"block_id": "a", "element_id": "b"}),
        "createInteraction" => json!({"state": "none", "type": "cancel"}),
        "reportAppEvent" => json!({"type": "home_opened"}),
        "runShortcut" => json!({"bot_id": "{user_id}", "callback_id": "a", "message_id": "{message_id}"}),
        "voteInPoll" => json!({"options": [0]}),
        "appendToStream" => json!({"text": "more"}),
        "updateReplyThread" => json!({"following": true}),
        "deleteMessagesForMe" => json!({"message_ids": ["{message_id}"]}),
        "createReminder" => json!({"message_id": "{message_id}", "at": "{tomorrow}"}),
        "claimKeys" => json!({"users": [{"user_id": "{user_id}"}]}),
        "report" => json!({"user_id": "{user_id}", "reason": "spam"}),
        _ => return ("", None),
    };
    ("", Some(body))
}

/// The status of a scoped operation that does not succeed for what the guest sees.
fn failure_when_visible(id: &str) -> Option<u16> {
    match id {
        // The guest is not an admin of the channel.
        "updateParticipant" | "removeParticipant" => Some(403),
        // A click needs a card, and a submission needs a form; see `integrations/interactions`.
        "createInteraction" => Some(410),
        // The last three need an app; see `integrations/slack_apps/surfaces`.
        "appendToMembershipLog"
        | "clickCard"
        | "runCommand"
        | "getUserNamedBatch"
        | "getAppHome"
        | "reportAppEvent"
        | "runShortcut" => Some(404),
        // These need an upgrade and the id of an event.
        "connect" => Some(426),
        "acknowledgeEvents" => Some(400),
        _ => None,
    }
}

/// Every operation. One that is not scoped has an empty body, so it changes nothing and names no other server.
pub(crate) async fn every_request(device: &Device) -> Vec<Request> {
    let document = device.get("/v1/openapi.json").await.expect(200);
    let mut requests = Vec::new();
    for (path, item) in document["paths"].as_object().expect("paths") {
        for (method, operation) in item.as_object().expect("operations") {
            let (id, access) = (text(operation, "operationId"), text(operation, "x-guests"));
            let (query, body) = input(&id);
            let body = body.or_else(|| operation.get("requestBody").map(|_| json!({})));
            let is_unknown = |part: &str| part.starts_with('{') && Target::absent().fill(part) == part;
            let fill = |part| match part {
                "{emoji}" | "{preview_id}" => "1",
                part if is_unknown(part) => NO_MESSAGE,
                part => part,
            };
            let path = path.split('/').map(fill).collect::<Vec<_>>().join("/") + query;
            requests.push(Request { id, access, method: method.to_uppercase().parse().expect("a method"), path, body });
        }
    }
    requests
}

impl Request {
    fn template(&self) -> String {
        format!("{} {} {}", self.method, self.path, self.body.as_ref().unwrap_or(&Value::Null))
    }

    /// The error code of a refused operation. The scope that only a backend key has is checked before the guest status.
    pub(crate) fn refusal(&self) -> &'static str {
        if self.path.starts_with("/v1/backend/") { "missing_scope" } else { "forbidden" }
    }

    pub(crate) async fn send(&self, device: &Device, target: &Target) -> Answer {
        let tomorrow = (jiff::Timestamp::now() + jiff::SignedDuration::from_hours(24)).to_string();
        let body = self.body.as_ref().map(|body| target.fill(&body.to_string()).replace("{tomorrow}", &tomorrow));
        let key = unique("key");
        let mut headers = vec![("idempotency-key", key.as_str()), ("tus-resumable", "1.0.0")];
        let body = if self.id == "continueUpload" {
            headers.extend([("content-type", "application/offset+octet-stream"), ("upload-offset", "0")]);
            "a".to_owned()
        } else {
            headers.push(("content-type", "application/json"));
            body.unwrap_or_default()
        };
        device.try_call(self.method.clone(), &target.fill(&self.path), &headers, body).await.expect("a response")
    }
}

fn status_and_body(answer: &Answer) -> Value {
    let body = serde_json::from_slice(&answer.body).unwrap_or_else(|_| json!(String::from_utf8_lossy(&answer.body)));
    json!([answer.status.as_u16(), body])
}

/// What the guest sees. A message or an upload that the request changes is a new one of the guest's own.
async fn visible_target(world: &World, request: &Request) -> Target {
    let (guest, mut target) = (&world.guest, world.visible.clone());
    if request.template().contains("{message_id}") {
        let poll = request.path.contains("/poll/").then(|| json!({"options": ["yes", "no"]}));
        let streaming = request.path.contains("/stream");
        target.message = text(
            &guest.send_body(&target.thread, json!({"content": "mine", "poll": poll, "streaming": streaming})).await,
            "id",
        );
    }
    if request.path.starts_with("/v1/media/") {
        let tus = [("tus-resumable", "1.0.0"), ("upload-length", "6")];
        let begun = guest.try_call(Method::POST, "/v1/media", &tus, "").await.expect("a response");
        begun.header("location").and_then(|url| url.rsplit('/').next()).expect("a URL").clone_into(&mut target.asset);
    } else if request.id == "deleteAsset" {
        target.asset = upload(guest, b"unused".to_vec()).await;
    }
    target
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_route_reveals_a_hidden_thread_or_person_to_a_guest() {
    let cluster = Cluster::shared();
    let world = World::new(&cluster).await;
    let guest = &world.guest;
    let _ = guest.one_to_one(&world.colleague.user).await;
    guest.finds(&[("q", &world.visible.name)], &[&json!({"id": world.visible.message})]).await;
    let mut requests = every_request(guest).await;
    assert!(requests.len() > 200);
    requests.sort_by_key(|request| (request.id == "deleteMe", request.access != "scoped"));
    for request in &requests {
        let template = request.template();
        // An operation on the guest's account may sign its device out.
        let other = cluster.device(2, &guest.user, &unique("d")[..12]);
        let device = if request.access == "own" { &other } else { guest };
        let call = async |target: &Target| status_and_body(&request.send(device, target).await);
        world.assert_hidden_is_absent(&template, call).await;
        if request.access == "refused" && request.refusal() == "missing_scope" {
            request.send(guest, &world.visible).await.expect_problem(403, "missing_scope");
        } else if request.access == "refused" {
            let refused = request.send(guest, &world.visible).await;
            assert_eq!((refused.status.as_u16(), &refused.json()["detail"]), (403, &json!(REFUSED)), "{template}");
        } else if request.access == "scoped" {
            let control = request.send(guest, &visible_target(&world, request).await).await;
            let (status, shown) = (control.status, status_and_body(&control).to_string());
            let is_expected =
                failure_when_visible(&request.id).map_or(status.is_success(), |failure| status == failure);
            assert!(is_expected, "{template}: {shown}");
            world.assert_reveals_nothing(&template, &shown);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guest_finds_the_people_and_messages_that_a_member_finds_only_in_the_guests_threads() {
    let cluster = Cluster::shared();
    let world = World::new(&cluster).await;
    let World { admin, guest, colleague, stranger, visible, hidden, .. } = &world;
    // The admin is in none of the threads.
    for (path, shown) in [
        ("/v1/users/{user_id}", "{name}"),
        ("/v1/users?ids={user_id}", "{name}"),
        ("/v1/users/search?q={name}", "{user_id}"),
        ("/v1/users/{user_id}/devices", "first"),
        ("/v1/users/{user_id}/prekeys", "identity_key"),
        ("/v1/channels/{thread_id}", "{thread_id}"),
        ("/v1/channels/{thread_id}/messages", "{message_id}"),
    ] {
        for (device, target) in [(guest, visible), (admin, &hidden[0])] {
            let found = device.get(&target.fill(path)).await.expect(200).to_string();
            assert!(found.contains(&target.fill(shown)), "{path}: {found}");
        }
    }
    assert_eq!(admin.get(&hidden[1].fill("/v1/assets/{asset_id}")).await.status, 200);
    guest.finds(&[("q", "hello")], &[&json!({"id": visible.message})]).await;

    let everyone = async |path: &str| {
        let (mut found, mut cursor) = (Vec::new(), String::new());
        loop {
            let page = guest.get(&format!("{path}page_size=1{cursor}")).await.expect(200);
            found.extend(page["users"].as_array().expect("a list").iter().map(|user| text(user, "user_id")));
            let Some(next) = page["next_cursor"].as_str() else { return found };
            cursor = format!("&cursor={next}");
        }
    };
    assert_eq!(everyone("/v1/users/directory?").await, [guest.user.as_str(), &colleague.user]);
    assert_eq!(everyone("/v1/users/search?q=pat&").await, [colleague.user.as_str()]);

    // Joining the channel makes a person visible, and leaving it hides them again.
    let _ = stranger.post(&visible.fill("/v1/channels/{thread_id}/join"), &[], &json!({})).await.expect(200);
    assert_eq!(everyone("/v1/users/search?q=pat&").await.len(), 2);
    assert_eq!(guest.get(&hidden[1].fill("/v1/assets/{asset_id}")).await.status, 200);
    let _ =
        stranger.delete(&format!("/v1/threads/{}/participants/{}", visible.thread, stranger.user)).await.expect(204);
    guest.get(&format!("/v1/users/{}", stranger.user)).await.expect_problem(404, "not_found");
    assert_eq!(everyone("/v1/users/directory?").await.len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_inputs_of_a_route_reveal_nothing_to_a_guest() {
    let cluster = Cluster::shared();
    let world = World::new(&cluster).await;
    let (guest, own) = (&world.guest, &world.visible.thread);
    let send = format!("/v1/threads/{own}/messages");
    let leave = format!("/v1/threads/{{thread_id}}/participants/{}", guest.user);
    let item = json!({"idempotency_key": "item", "client_seq": 1, "content": "text"});
    for (method, path, body) in [
        (Method::HEAD, "/v1/users/{user_id}/prekeys", Value::Null),
        (Method::GET, "/v1/users/{user_id}/prekeys?device_id=first", Value::Null),
        (Method::GET, "/v1/search/messages?q=hello&from={user_id}", Value::Null),
        (Method::POST, "/v1/threads/{thread_id}/messages/batch", json!({"items": [item], "atomic": true})),
        (Method::POST, "/v1/threads/{thread_id}/messages", json!({"client_seq": 1, "content": "/command"})),
        (Method::POST, "/v1/threads/{thread_id}/messages", json!({"client_seq": 1, "ciphertext": "YQ=="})),
        (Method::DELETE, leave.as_str(), Value::Null),
        (
            Method::POST,
            send.as_str(),
            json!({"client_seq": 1, "content": "text", "attachments": [{"id": "{asset_id}"}]}),
        ),
        (Method::POST, send.as_str(), json!({"client_seq": 1, "content": "text", "reply_to_msg_id": "{message_id}"})),
        (Method::POST, send.as_str(), json!({"client_seq": 1, "content": "text", "root_id": "{message_id}"})),
        (Method::POST, "/v1/reports", json!({"thread_id": "{thread_id}", "reason": "spam"})),
        (Method::POST, "/v1/reports", json!({"message_id": "{message_id}", "reason": "spam"})),
        (Method::POST, "/v1/threads", json!({"type": "GROUP", "title": "new", "participants": ["{user_id}"]})),
    ] {
        let body = Some(body).filter(|body| !body.is_null());
        let request = Request { id: String::new(), access: String::new(), method, path: path.into(), body };
        let call = async |target: &Target| status_and_body(&request.send(guest, target).await);
        world.assert_hidden_is_absent(&request.template(), call).await;
    }
    for kind in ["GROUP", "CHANNEL"] {
        let body = json!({"type": kind, "title": unique("new"), "participants": [world.colleague.user]});
        assert_eq!(super::create(guest, &body).await.expect_problem(403, "forbidden")["detail"], REFUSED);
    }
    let _ = guest.delete(&format!("/v1/threads/{own}/participants/{}", guest.user)).await.expect(204);
    guest.get(&format!("/v1/threads/{own}")).await.expect_problem(404, "not_found");
}
