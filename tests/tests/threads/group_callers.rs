//! Tests of the routes for roles, rules, invites, bans, metadata and retention against every kind of caller.

use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::{Answer, form};
use messenger_tests::wait::{PATIENCE, eventually, until};
use serde_json::{Value, json};

/// Sends a request with an optional JSON body, again while the cluster is busy.
pub async fn call(device: &Device, method: &Method, path: &str, body: &Value) -> Answer {
    eventually("the cluster responds", async || {
        let headers = [("content-type", "application/json")];
        let answer = if body.is_null() {
            device.try_call(method.clone(), path, &[], "").await
        } else {
            device.try_call(method.clone(), path, &headers, body.to_string()).await
        };
        answer.ok().filter(|answer| !matches!(answer.status.as_u16(), 429 | 503))
    })
    .await
}

/// The error code of a response, or `ok`.
fn outcome(answer: &Answer) -> String {
    if answer.status.is_success() { "ok".into() } else { text(&answer.json(), "code") }
}

/// The output of an operator's command, which is repeated while the cluster is busy.
fn command(cluster: &Cluster, arguments: &[&str]) -> String {
    let admin = format!("http://{}", cluster.admin_addr(1));
    until(&arguments.join(" "), PATIENCE, || {
        let output = cluster.messenger(&[arguments, &["--admin", &admin]].concat());
        output.status.success().then(|| String::from_utf8(output.stdout).expect("text").trim().to_owned())
    })
}

async fn app(cluster: &Cluster) -> Device {
    let created = command(cluster, &["app", "create", "Helper", "--scopes", "chat.read,chat.write"]);
    let (id, secret) = created.split_once('\n').expect("an id and a secret");
    let fields = form(&[("grant_type", "client_credentials"), ("client_id", id), ("client_secret", secret)]);
    let client = Device::new(cluster.client_addr(2), id, "app", String::new());
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let tokens = client.http.request(Method::POST, "/oauth/token", &headers, fields).await.expect("a response");
    Device::new(cluster.client_addr(2), id, "app", text(&tokens.expect(200), "access_token"))
}

struct Callers {
    admin: Device,
    member: Device,
    /// A member whom the admin has blocked.
    blocked: Device,
    stranger: Device,
    former: Device,
    banned: Device,
    /// A read-only key of the admin.
    reader: Device,
    /// An app that is an admin.
    app: Device,
}

impl Callers {
    async fn new(cluster: &Cluster) -> Self {
        let phone = |name: &str| cluster.device(2, &unique(name), "phone");
        let admin = phone("admin");
        let key = command(cluster, &["key", "create", "--id", &admin.user, "--scopes", "chat.read"]);
        let reader = Device::new(cluster.client_addr(3), &admin.user, "key", key);
        let [member, blocked, stranger, former, banned] =
            ["member", "blocked", "stranger", "former", "banned"].map(phone);
        let block = format!("/v1/users/me/blocks/{}", blocked.user);
        let _ = call(&admin, &Method::PUT, &block, &Value::Null).await.expect(204);
        Self { admin, member, blocked, stranger, former, banned, reader, app: app(cluster).await }
    }

    /// Creates a thread in which each caller has its standing, and returns its id.
    async fn thread(&self, kind: &str) -> String {
        let others = [&self.member, &self.blocked, &self.former, &self.banned, &self.app].map(|other| &other.user);
        let new = json!({"type": kind, "title": "Team", "participants": others});
        let id = text(&call(&self.admin, &Method::POST, "/v1/threads", &new).await.expect(201), "id");
        for (method, rest, body) in [
            (Method::DELETE, format!("participants/{}", self.former.user), Value::Null),
            (Method::PUT, format!("bans/{}", self.banned.user), Value::Null),
            (Method::PATCH, format!("participants/{}", self.app.user), json!({"role": "admin"})),
        ] {
            assert_eq!(outcome(&call(&self.admin, &method, &format!("/v1/threads/{id}/{rest}"), &body).await), "ok");
        }
        id
    }

    /// Checks the outcome of a request for each caller. The admins succeed, unless the app's outcome is another one.
    async fn check(&self, (method, path, body): (Method, String, Value), members: &str, app: &str) {
        let reader = if method == Method::GET { "ok" } else { "missing_scope" };
        for (caller, expected) in [
            (&self.stranger, "not_a_member"),
            (&self.former, "not_a_member"),
            (&self.banned, "not_a_member"),
            (&self.member, members),
            (&self.blocked, members),
            (&self.reader, reader),
            (&self.app, app),
            (&self.admin, "ok"),
        ] {
            assert_eq!(
                outcome(&call(caller, &method, &path, &body).await),
                expected,
                "{method} {path} by {}",
                caller.user
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_route_of_a_group_or_channel_admits_only_its_callers() {
    let cluster = Cluster::shared();
    let callers = Callers::new(&cluster).await;
    for kind in ["GROUP", "CHANNEL"] {
        let thread = format!("/v1/threads/{}", callers.thread(kind).await);
        let at = |method: Method, rest: &str, body: Value| (method, format!("{thread}{rest}"), body);
        let (applicant, other) = (cluster.device(3, &unique("applicant"), "phone"), unique("other"));
        let approval = json!({"requires_approval": true});
        let invite = call(&callers.admin, &Method::POST, &format!("{thread}/invites"), &approval).await.expect(201);
        let code = json!({"code": invite["code"]});
        assert_eq!(call(&applicant, &Method::POST, "/v1/invites/accept", &code).await.expect(200)["status"], "pending");

        for (caller, preview, accept) in [
            (&callers.stranger, "ok", "ok"),
            (&callers.former, "ok", "ok"),
            (&callers.banned, "banned", "banned"),
            (&callers.member, "ok", "ok"),
            (&callers.blocked, "ok", "ok"),
            (&callers.reader, "ok", "missing_scope"),
            (&callers.app, "ok", "ok"),
        ] {
            for (path, expected) in [("/v1/invites/preview", preview), ("/v1/invites/accept", accept)] {
                assert_eq!(
                    outcome(&call(caller, &Method::POST, path, &code).await),
                    expected,
                    "{path} by {}",
                    caller.user
                );
            }
        }
        callers.check(at(Method::POST, "/invites", json!({})), "forbidden", "missing_scope").await;
        for rest in ["/invites", "/retention", "/limits"] {
            callers.check(at(Method::GET, rest, Value::Null), "ok", "ok").await;
        }
        let scheduled = json!({"send_at": crate::messages::later::in_seconds(3_600), "content": "later"});
        if kind == "CHANNEL" {
            callers.check(at(Method::POST, "/scheduled-messages", scheduled), "ok", "ok").await;
        }
        let own = call(&callers.member, &Method::GET, &format!("{thread}/invites"), &Value::Null).await.expect(200);
        assert_eq!(own, json!({"invites": []}));
        for request in [
            at(Method::PATCH, &format!("/participants/{}", callers.member.user), json!({"role": "member"})),
            at(Method::PATCH, "/rules", json!({"pin": "admins"})),
            at(Method::PATCH, "", json!({"metadata": {"team": "red"}})),
            at(Method::GET, "/bans", Value::Null),
            at(Method::PUT, &format!("/bans/{other}"), Value::Null),
            at(Method::DELETE, &format!("/bans/{other}"), Value::Null),
            at(Method::GET, "/join-requests", Value::Null),
            at(Method::POST, &format!("/join-requests/{}/approve", applicant.user), Value::Null),
            at(Method::DELETE, &format!("/join-requests/{other}"), Value::Null),
            at(Method::DELETE, &format!("/invites/{}", text(&invite, "id")), Value::Null),
            at(Method::GET, "/retention/preview?max_age_seconds=60", Value::Null),
            at(Method::PUT, "/retention", json!({"max_age_seconds": 86_400})),
            at(Method::PATCH, "/limits", json!({"max_pins": 5})),
        ] {
            callers.check(request, "forbidden", "ok").await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_routes_of_polls_and_previews_admit_only_their_callers() {
    let cluster = Cluster::shared();
    let callers = Callers::new(&cluster).await;
    for visibility in ["private", "public"] {
        let thread = callers.thread("CHANNEL").await;
        let (channel, title) = (format!("/v1/channels/{thread}"), json!({"title": unique("polls")}));
        let _ = call(&callers.admin, &Method::PATCH, &format!("/v1/threads/{thread}"), &title).await.expect(200);
        let _ = call(&callers.admin, &Method::PATCH, &channel, &json!({"visibility": visibility})).await.expect(200);
        let poll = json!({"content": "Lunch?", "poll": {"options": ["Soup", "Rice"]}});
        let message = format!("/v1/messages/{}", text(&callers.admin.send_body(&thread, poll).await, "id"));
        let at = |method: Method, rest: &str, body: Value| (method, format!("{message}/{rest}"), body);
        callers.check(at(Method::PUT, "poll/vote", json!({"options": [1]})), "ok", "ok").await;
        callers.check(at(Method::GET, "poll/votes", Value::Null), "ok", "ok").await;
        let read = call(&callers.member, &Method::GET, &message, &Value::Null).await.expect(200);
        assert_eq!(read["poll"]["voters"], 4, "the admin, the app and two members voted");
        callers.check(at(Method::DELETE, "link-previews/1", Value::Null), "forbidden", "forbidden").await;
        callers.check(at(Method::POST, "poll/close", Value::Null), "forbidden", "ok").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_routes_of_streamed_replies_admit_only_their_callers() {
    let cluster = Cluster::shared();
    let callers = Callers::new(&cluster).await;
    let thread = callers.thread("CHANNEL").await;
    let id = text(&callers.admin.send_body(&thread, json!({"content": "", "streaming": true})).await, "id");
    let at = |method, rest: &str, body| (method, format!("/v1/threads/{thread}/messages/{id}/stream{rest}"), body);
    callers.check(at(Method::POST, "", json!({"offset": 0, "text": "a"})), "forbidden", "forbidden").await;
    callers.check(at(Method::GET, "", Value::Null), "ok", "ok").await;
    callers.check(at(Method::POST, "/stop", Value::Null), "ok", "ok").await;
    callers.check(at(Method::POST, "/finish", json!({})), "forbidden", "forbidden").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metadata_is_hidden_from_blocked_users_and_from_write_only_tokens() {
    let cluster = Cluster::shared();
    let [ann, bob] = ["ann", "bob"].map(|name| cluster.device(1, &unique(name), "phone"));
    let metadata = json!({"metadata": {"note": "<b>private</b>"}});
    let _ = call(&ann, &Method::PATCH, "/v1/users/me", &metadata).await.expect(200);
    let profile = format!("/v1/users/{}", ann.user);
    assert_eq!(call(&bob, &Method::GET, &profile, &Value::Null).await.expect(200)["metadata"], metadata["metadata"]);
    let thread = format!("/v1/threads/{}", ann.group("Team", &[&bob.user]).await);
    let _ = call(&ann, &Method::PATCH, &thread, &metadata).await.expect(200);

    let _ = call(&ann, &Method::PUT, &format!("/v1/users/me/blocks/{}", bob.user), &Value::Null).await.expect(204);
    assert_eq!(call(&bob, &Method::GET, &profile, &Value::Null).await.expect(200).get("metadata"), None);
    let writer =
        Device::new(cluster.client_addr(1), &ann.user, "w", cluster.key().token_for(&ann.user, "w", "chat.write"));
    let changed =
        call(&writer, &Method::PATCH, &format!("{thread}/rules"), &json!({"post": "admins"})).await.expect(200);
    assert_eq!((changed.get("metadata"), &changed["rules"]["post"]), (None, &json!("admins")));
}
