//! A directory's deactivation ends every kind of access on every node within the documented limit.

use super::scim::Directory;
use crate::api::graphql::subscriptions::Socket;
use crate::messages::later::schedule;
use crate::moderation::administration::{operate, with_role};
use http::Method;
use messenger_tests::accounts::{PASSWORD, auth, device_of, username};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text};
use messenger_tests::event_stream::EventStream;
use messenger_tests::http::{Answer, Http, form};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const LIMIT: Duration = Duration::from_secs(5);
/// The example of RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
const REDIRECT_URI: &str = "http://127.0.0.1:4711/back";

/// The time by which a deactivation must have taken effect.
pub(super) struct Dismissal(Instant);

impl Dismissal {
    /// For a deactivation that has just been acknowledged.
    pub(super) fn now() -> Self {
        Self(Instant::now() + LIMIT)
    }

    pub(super) fn remaining(&self) -> Duration {
        self.0.saturating_duration_since(Instant::now())
    }

    /// Fails if a request that starts after the limit is accepted. A slow response alone cannot fail it.
    pub(super) async fn assert_rejected(&self, device: &Device) {
        eventually("the credential is rejected", async || {
            let is_late = self.remaining().is_zero();
            let status = device.get("/v1/threads").await.status;
            assert!(
                !(is_late && status == 200),
                "a credential was accepted more than {LIMIT:?} after the deactivation"
            );
            (status == 401).then_some(())
        })
        .await;
    }
}

async fn post_form(cluster: &Cluster, path: &str, fields: &[(&str, &str)]) -> Answer {
    let headers = [("content-type", "application/x-www-form-urlencoded"), ("sec-fetch-site", "same-origin")];
    Http::new(cluster.client_addr(1)).request(Method::POST, path, &headers, form(fields)).await.expect("a response")
}

/// Authorizes a new app, and returns its id and tokens.
async fn authorize_app(cluster: &Cluster, name: &str) -> (String, Value) {
    let options = ["--scopes", "chat.read", "--public", "--redirect-uri", REDIRECT_URI];
    let app = operate(cluster, &[&["app", "create", "Calendar"], &options[..]].concat());
    let common = [("client_id", app.as_str()), ("redirect_uri", REDIRECT_URI)];
    let request = [("response_type", "code"), ("code_challenge", CHALLENGE), ("code_challenge_method", "S256")];
    let page = format!("/oauth/authorize?{}", form(&[&common[..], &request].concat()));
    let allowed = post_form(cluster, &page, &[("username", name), ("password", PASSWORD), ("decision", "allow")]).await;
    let mut parameters = allowed.header("location").expect("a redirect").split(['?', '&']);
    let code = parameters.find_map(|pair| pair.strip_prefix("code=")).expect("a code");
    let grant = [("grant_type", "authorization_code"), ("code", code), ("code_verifier", VERIFIER)];
    let tokens = post_form(cluster, "/oauth/token", &[&common[..], &grant].concat()).await.expect(200);
    (app, tokens)
}

/// Gives an account a password by a reset code.
async fn set_password(cluster: &Cluster, name: &str) {
    let body = json!({"username": name, "code": operate(cluster, &["user", "reset", name]), "new_password": PASSWORD});
    let _ = auth(cluster, 1, "password/reset", &body).await.expect(204);
}

async fn sign_in(cluster: &Cluster, node: u16, name: &str, device: &str) -> Device {
    let body = json!({"username": name, "password": PASSWORD, "device_id": device});
    device_of(cluster, node, &auth(cluster, node, "login", &body).await.expect(200))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dismissal_ends_connections_keys_app_grants_and_scheduled_messages() {
    let (cluster, name) = (Cluster::start(Size { nodes: 3, shards: 1 }), username("ann"));
    let (directory, admin) = (Directory::new(&cluster), with_role(&cluster, "admin").await);
    let user = directory.create("/Users", &json!({"userName": name})).await;
    set_password(&cluster, &name).await;
    let (phone, laptop) = (sign_in(&cluster, 1, &name, "phone").await, sign_in(&cluster, 2, &name, "laptop").await);
    let tablet = sign_in(&cluster, 3, &name, "tablet").await;
    let (app, tokens) = authorize_app(&cluster, &name).await;
    let key = operate(&cluster, &["key", "create", "--user", &name, "--scopes", "chat.read"]);
    let secrets = [phone.token.clone(), text(&tokens, "access_token"), key];
    let bearers = |node| secrets.clone().map(|secret| Device::new(cluster.client_addr(node), &user, "any", secret));
    let thread = admin.readable_group("Plans", &[&user]).await;
    schedule(&phone, &thread, 3_600, "later").await;

    let mut socket = phone.connect().await;
    let mut subscription = Socket::connect(&laptop).await;
    subscription
        .start("1", &format!("subscription {{ messageAdded(conversationId: \"{thread}\") {{ id }} }}"), json!({}))
        .await;
    subscription.first_event(async || drop(admin.send_body(&thread, json!({"content": "Hello"})).await)).await;
    let mut stream = EventStream::open(&tablet, None).await;
    stream.until("caught_up").await;
    let mut position = stream.last_event_id.clone().expect("an id");
    let polling = async {
        loop {
            let page = tablet.get(&format!("/v1/events?wait=30&last_event_id={position}")).await;
            if page.status != 200 {
                return page;
            }
            position = text(&page.json(), "last_event_id");
        }
    };
    let set_active = async |active: bool| {
        let change = json!([{"op": "replace", "path": "active", "value": active}]);
        let _ = directory.patch(&format!("/Users/{user}"), change).await.expect(200);
    };
    let ((polled, polled_at), dismissal) = tokio::join!(async { (polling.await, Instant::now()) }, async {
        // The poll has started when it replaces the stream.
        assert_eq!(stream.until_closed().await.1, 4409);
        // Every node has now cached every credential.
        for bearer in cluster.nodes().flat_map(bearers) {
            let _ = bearer.get("/v1/threads").await.expect(200);
        }
        set_active(false).await;
        Dismissal::now()
    });
    assert!(polled.status == 401 && polled_at <= dismissal.0, "{polled:?}");
    assert_eq!(socket.closed_within(dismissal.remaining()).await, Some(4401));
    let closed = async {
        loop {
            if let Err(code) = subscription.next().await {
                return code;
            }
        }
    };
    assert_eq!(tokio::time::timeout(dismissal.remaining(), closed).await, Ok(4403));
    for bearer in cluster.nodes().flat_map(bearers) {
        dismissal.assert_rejected(&bearer).await;
    }

    set_active(true).await;
    set_password(&cluster, &name).await;
    let scheduled = sign_in(&cluster, 1, &name, "new").await.get("/v1/users/me/scheduled-messages").await.expect(200);
    assert_eq!(scheduled["scheduled_messages"][0]["error"], "device_revoked", "{scheduled}");
    for bearer in bearers(2) {
        assert_eq!(bearer.get("/v1/threads").await.status, 401);
    }
    let refresh_token = text(&tokens, "refresh_token");
    let refresh = [("grant_type", "refresh_token"), ("refresh_token", &refresh_token), ("client_id", &app)];
    assert_eq!(post_form(&cluster, "/oauth/token", &refresh).await.expect(400)["error"], "invalid_grant");
}
