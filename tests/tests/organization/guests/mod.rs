//! Tests of guests, and the people and threads that those tests share.

pub(crate) mod graphql;
mod lifecycle;
mod realtime;
pub(crate) mod routes;

use crate::moderation::administration::with_role;
use http::Method;
use image::{ImageFormat, RgbImage};
use messenger_tests::accounts::{PASSWORD, auth, device_of, register, username};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::io::Cursor;

/// A valid message id that no message has.
const NO_MESSAGE: &str = "01KT0ABCDEFGHJKMNPQRSTVWXY";
/// The detail of the error for an operation that guests may not call.
const REFUSED: &str = "Guests cannot do this.";

/// What a request is about.
#[derive(Debug, Clone)]
pub(crate) struct Target {
    pub(crate) thread: String,
    pub(crate) message: String,
    pub(crate) user: String,
    /// A word of the user's name.
    pub(crate) name: String,
    pub(crate) asset: String,
}

impl Target {
    /// Ids that nothing has.
    pub(crate) fn absent() -> Self {
        let (thread, asset) = (uuid::Uuid::new_v4().to_string(), format!("asset-{NO_MESSAGE}"));
        Self { thread, message: NO_MESSAGE.into(), user: unique("nobody"), name: word(), asset }
    }

    fn ids(&self) -> [(&'static str, &str); 4] {
        [
            ("{asset_id}", &self.asset),
            ("{thread_id}", &self.thread),
            ("{message_id}", &self.message),
            ("{user_id}", &self.user),
        ]
    }

    /// Replaces the placeholders in a path or a body.
    fn fill(&self, template: &str) -> String {
        let named = template.replace("{name}", &self.name);
        self.ids().into_iter().fold(named, |text, (placeholder, id)| text.replace(placeholder, id))
    }

    /// A response without what differs between any two requests, and without the ids that the request itself contained.
    fn normalize(&self, request: &str, response: &Value) -> String {
        fn strip(value: &mut Value) {
            match value {
                Value::Object(members) => {
                    members.retain(|name, _| {
                        !["trace_id", "timestamp", "frame_seq", "locations"].contains(&name.as_str())
                    });
                    members.values_mut().for_each(strip);
                }
                Value::Array(items) => items.iter_mut().for_each(strip),
                _ => {}
            }
        }
        let mut response = response.clone();
        strip(&mut response);
        let sent = self.ids().into_iter().filter(|(placeholder, _)| request.contains(placeholder));
        sent.fold(response.to_string(), |text, (placeholder, id)| text.replace(id, placeholder))
    }
}

/// A word that no other name or message has.
fn word() -> String {
    unique("w").replace('-', "")[..14].to_owned()
}

/// A guest who shares one channel with a colleague. The colleague also shares three threads with a stranger.
struct World {
    admin: Device,
    guest: Device,
    colleague: Device,
    stranger: Device,
    visible: Target,
    /// A public channel, a readable group and an encrypted group.
    hidden: [Target; 3],
    /// It is in the stranger's name, and in the titles and messages of the hidden threads.
    secret: String,
}

async fn create(by: &Device, body: &Value) -> Answer {
    by.post("/v1/threads", &[("idempotency-key", &unique("key"))], body).await
}

async fn channel(by: &Device, title: &str, others: &[&str]) -> String {
    let body = json!({"type": "CHANNEL", "title": title, "visibility": "public", "participants": others});
    text(&create(by, &body).await.expect(201), "id")
}

/// Registers an account with an invite for guests.
pub(crate) async fn invited_guest(cluster: &Cluster, admin: &Device, threads: &[&str]) -> Device {
    let invite = admin.post("/v1/admin/invites", &[], &json!({"guest": {"thread_ids": threads}})).await.expect(201);
    assert_eq!(invite["guest"], json!({"thread_ids": threads, "expires_at": null}));
    let body = json!({"username": username("guest"), "password": PASSWORD, "invitation": invite["code"]});
    let guest = device_of(cluster, 1, &auth(cluster, 1, "register", &body).await.expect(201));
    for thread in threads {
        let has_joined = async || (guest.get(&format!("/v1/threads/{thread}")).await.status == 200).then_some(());
        eventually("the guest is in the thread", has_joined).await;
    }
    guest
}

async fn upload(by: &Device, bytes: Vec<u8>) -> String {
    text(&by.try_call(Method::POST, "/v1/assets", &[], bytes).await.expect("a response").expect(201), "id")
}

/// Registers a person with keys, a name and a picture. Returns the picture's id too.
pub(crate) async fn person(cluster: &Cluster, name: &str) -> (Device, String) {
    let device = register(cluster, &username("person"), None).await;
    let _ = device.publish(1, 1..20).await.expect(200);
    let mut png = Cursor::new(Vec::new());
    RgbImage::new(2, 2).write_to(&mut png, ImageFormat::Png).expect("an image");
    let picture = upload(&device, png.into_inner()).await;
    let profile = json!({"display_name": format!("Pat {name}"), "picture": format!("/v1/assets/{picture}")});
    let is_set = async || (device.patch("/v1/users/me", &profile).await.status == 200).then_some(());
    eventually("the picture is processed", is_set).await;
    (device, picture)
}

impl World {
    async fn new(cluster: &Cluster) -> Self {
        let (admin, name, secret) = (with_role(cluster, "admin").await, word(), word());
        let ((colleague, picture), (stranger, portrait)) =
            tokio::join!(person(cluster, &name), person(cluster, &secret));
        let thread = channel(&colleague, &unique("shared"), &[]).await;
        let guest = invited_guest(cluster, &admin, &[&thread]).await;
        let hello = json!({"content": format!("hello {name}"), "mentions": [guest.user]});
        let message = text(&colleague.send_body(&thread, hello).await, "id");
        let visible = Target { thread, message, user: colleague.user.clone(), name, asset: picture };

        let file = upload(&stranger, secret.clone().into()).await;
        let (public, readable) = (
            channel(&stranger, &secret, &[&colleague.user]).await,
            stranger.readable_group(&secret, &[&colleague.user]).await,
        );
        let encrypted = stranger.group(&secret, &[&colleague.user]).await;
        let content = format!("hello {secret}");
        let mention = json!({"content": content, "mentions": [guest.user], "attachments": [{"id": file}]});
        let poll = json!({"content": content, "poll": {"options": ["yes", "no"]}});
        let target = |thread: &str, message: Value, asset: &str| Target {
            thread: thread.into(),
            message: text(&message, "id"),
            user: stranger.user.clone(),
            name: secret.clone(),
            asset: asset.into(),
        };
        let hidden = [
            target(&public, stranger.send_body(&public, mention).await, &file),
            target(&readable, stranger.send_body(&readable, poll).await, &portrait),
            target(&encrypted, stranger.send(&encrypted, "hello").await, &portrait),
        ];
        Self { admin, guest, colleague, stranger, visible, hidden, secret }
    }

    /// Checks that a response names nothing that is hidden from the guest.
    #[track_caller]
    fn assert_reveals_nothing(&self, what: &str, response: &str) {
        let ids = self.hidden.iter().flat_map(Target::ids).map(|(_, id)| id);
        for hidden in ids.chain([self.secret.as_str()]) {
            assert!(!response.contains(hidden), "{what} reveals {hidden}: {response}");
        }
    }

    /// Checks that `call` returns the same for each hidden target as for one that does not exist. `request` has its placeholders.
    async fn assert_hidden_is_absent(&self, request: &str, call: impl AsyncFn(&Target) -> Value) {
        let absent = Target::absent();
        let expected = absent.normalize(request, &call(&absent).await);
        self.assert_reveals_nothing(request, &expected);
        let has_target = request.contains("_id}") || request.contains("{name}");
        for hidden in self.hidden.iter().filter(|_| has_target) {
            assert_eq!(hidden.normalize(request, &call(hidden).await), expected, "{request}");
        }
    }
}
