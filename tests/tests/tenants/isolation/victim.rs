//! The tenant whose data the outsiders request, and the ids of that data.

use crate::messages::later::in_seconds;
use crate::tenants::{Caller, Checks, NO_ID, Tenant, column, id_of};
use messenger_proto::ids::ThreadId;
use messenger_proto::slot::Slot;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::unique;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// A PNG image of one pixel.
const PIXEL: &str = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8DwHwAFBQIAX8jx0gAAAABJRU5ErkJggg==";
/// A valid invite code that no invite has.
const NO_CODE: &str = "ti_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
/// The ids that a client chooses. An outsider may store the same ones in its own tenant.
const CHOSEN: [&str; 5] = ["{user_id}", "{device_id}", "{external_id}", "{emoji_name}", "{name}"];

/// The value of each placeholder in a request.
#[derive(Clone)]
pub(super) struct Ids(BTreeMap<&'static str, String>);

impl Ids {
    pub(super) fn is_named_in(&self, template: &str) -> bool {
        self.0.keys().any(|placeholder| template.contains(placeholder))
    }

    pub(super) fn fill(&self, template: &str) -> String {
        self.0.iter().fold(template.to_owned(), |text, (placeholder, id)| text.replace(placeholder, id))
    }

    /// Replaces the ids that a request contained with their placeholders.
    pub(super) fn conceal(&self, template: &str, response: &str) -> String {
        let sent = self.0.iter().filter(|(placeholder, _)| template.contains(*placeholder));
        sent.fold(response.to_owned(), |text, (placeholder, id)| text.replace(id.as_str(), placeholder))
    }

    /// The ids that the server generated.
    pub(super) fn generated(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter(|(placeholder, _)| !CHOSEN.contains(*placeholder)).map(|(_, id)| id.as_str())
    }

    /// Ids that nothing has, and that differ from these as little as possible. A message id must match its thread's slot.
    fn unknown(&self) -> Self {
        let change = |placeholder: &str, id: &str| match (placeholder, id.parse::<ThreadId>()) {
            ("{thread_id}", Ok(thread)) => loop {
                let other = ThreadId(*uuid::Uuid::new_v4().as_bytes());
                if Slot::of_thread(other) == Slot::of_thread(thread) {
                    break other.to_string();
                }
            },
            ("{invite_code}", _) => NO_CODE.to_owned(),
            _ => format!("{}{}", &id[..id.len() - 1], u8::from(id.ends_with('0'))),
        };
        Self(self.0.iter().map(|(placeholder, id)| (*placeholder, change(placeholder, id))).collect())
    }
}

pub(super) struct Victim {
    pub(super) tenant: String,
    pub(super) ann: Caller,
    pub(super) backend: Caller,
    /// A word that is in all the tenant's names and texts.
    pub(super) marker: String,
    /// The ids of a public channel, of a group and of a deleted group, each with those of the tenant's other data.
    pub(super) targets: Vec<Ids>,
    /// Unknown ids for each target.
    pub(super) unknown: Vec<Ids>,
}

fn member(body: &Value, name: &str) -> String {
    body[name].as_str().unwrap_or(NO_ID).to_owned()
}

impl Victim {
    pub(super) async fn new(cluster: &Cluster, checks: &Checks) -> Self {
        let tenant = Tenant::new(cluster).await;
        let word = || unique("w").replace('-', "")[..14].to_owned();
        let (marker, user, device) = (word(), unique("person"), unique("device"));
        let (ann, person) = (tenant.device("ann", &device, None), tenant.user(&user));
        let profile = json!({"display_name": format!("Pat {marker}"), "status_message": marker});
        for caller in [&ann, &person] {
            checks.success(&caller.send("PATCH /v1/users/me", &profile).await);
            checks.success(&Box::pin(caller.device.publish(1, 1..20)).await);
        }
        let (external_id, emoji) = (word(), word());
        let managed = json!({"type": "GROUP", "title": marker, "participants": ["ann", user]});
        checks.success(&tenant.create(&external_id, &managed).await);
        let image = json!({"image": PIXEL});
        checks.success(&tenant.backend.send(&format!("PUT /v1/admin/emoji/{emoji}"), &image).await);
        let report = json!({"user_id": user, "reason": "spam", "note": marker});
        let report = checks.success(&ann.send("POST /v1/reports", &report).await);
        let upload = ann.request("POST /v1/media", &[("tus-resumable", "1.0.0"), ("upload-length", "6")], "").await;
        checks.success(&upload);
        let upload = upload.header("location").and_then(|url| url.rsplit('/').next()).unwrap_or(NO_ID);
        let shared = Ids(BTreeMap::from([
            ("{name}", marker.clone()),
            ("{user_id}", user),
            ("{device_id}", device),
            ("{external_id}", external_id),
            ("{emoji_name}", emoji),
            ("{report_id}", member(&report, "report_id")),
            ("{upload_id}", upload.to_owned()),
            ("{asset_id}", id_of(&checks.success(&ann.request("POST /v1/assets", &[], &marker).await))),
        ]));

        let mut victim = Self {
            tenant: tenant.name,
            ann,
            backend: tenant.backend,
            marker,
            targets: Vec::new(),
            unknown: Vec::new(),
        };
        for visibility in [Some("public"), None, None] {
            let ids = Box::pin(victim.add_thread(&person, shared.clone(), visibility, checks)).await;
            victim.targets.push(ids);
        }
        checks.success(&victim.ann.call(&victim.targets[2].fill("DELETE /v1/threads/{thread_id}")).await);
        let search = format!("GET /v1/search/messages?q={}", victim.marker);
        let found = async || json!(column(&victim.ann.call(&search).await.json()["results"], "score").len());
        checks.settles("the number of the victim's search results", &json!(2), found).await;
        victim.add_webhook(checks).await;
        victim.unknown = victim.targets.iter().map(Ids::unknown).collect();
        victim
    }

    /// Creates a thread with a message, and everything that can refer to them.
    async fn add_thread(&self, person: &Caller, mut ids: Ids, visibility: Option<&str>, checks: &Checks) -> Ids {
        let (kind, later) = (if visibility.is_some() { "CHANNEL" } else { "GROUP" }, in_seconds(86_400));
        let thread = json!({"type": kind, "encryption": "server", "visibility": visibility, "title": "{name}",
            "participants": ["{user_id}"]});
        let client_seq = self.ann.device.next_client_seq();
        let message = if visibility.is_some() {
            json!({"client_seq": client_seq, "content": "hello {name}", "attachments": [{"id": "{asset_id}"}]})
        } else {
            json!({"client_seq": client_seq, "content": "hello {name}", "poll": {"options": ["yes", "no"]}})
        };
        let scheduled = json!({"send_at": later, "content": "{name}"});
        for (placeholder, line, body) in [
            ("{thread_id}", "POST /v1/threads", thread),
            ("{message_id}", "POST /v1/threads/{thread_id}/messages", message),
            ("{thread_invite_id}", "POST /v1/threads/{thread_id}/invites", json!({})),
            ("{incoming_webhook_id}", "POST /v1/threads/{thread_id}/incoming-webhooks", json!({"name": "{name}"})),
            ("{scheduled_id}", "POST /v1/threads/{thread_id}/scheduled-messages", scheduled),
            ("{reminder_id}", "POST /v1/users/me/reminders", json!({"message_id": "{message_id}", "at": later})),
            ("{task_id}", "POST /v1/threads/{thread_id}/exports", json!({"format": "html"})),
        ] {
            let body = serde_json::from_str(&ids.fill(&body.to_string())).expect("ids keep the JSON valid");
            let created = checks.success(&self.ann.send(&ids.fill(line), &body).await);
            ids.0.insert(placeholder, id_of(&created));
            if placeholder == "{thread_invite_id}" {
                ids.0.insert("{invite_code}", member(&created, "code"));
            }
        }
        let pin = json!({"message_id": ids.fill("{message_id}")});
        checks.success(&self.ann.send(&ids.fill("POST /v1/threads/{thread_id}/pins"), &pin).await);
        let reaction = json!({"emoji": "x"});
        checks.success(&person.send(&ids.fill("POST /v1/messages/{message_id}/reactions"), &reaction).await);
        let task = ids.fill("GET /v1/tasks/{task_id}");
        let is_ready = async || json!(self.ann.call(&task).await.json()["url"].is_string());
        checks.settles("the victim's export is ready", &json!(true), is_ready).await;
        ids
    }

    /// Creates a listener for changes to threads, with one delivery. An outsider's event would add another.
    async fn add_webhook(&mut self, checks: &Checks) {
        let webhook = json!({"listener": true, "events": ["thread.*", "member.*"], "description": self.marker});
        let webhook = id_of(&checks.success(&self.backend.send("POST /v1/webhooks", &webhook).await));
        let queued = checks.success(&self.backend.call(&format!("POST /v1/webhooks/{webhook}/test")).await);
        for ids in &mut self.targets {
            ids.0.extend([("{webhook_id}", webhook.clone()), ("{delivery_id}", member(&queued, "delivery_id"))]);
        }
    }

    /// The targets for which a request can have different results.
    pub(super) fn targets_of(&self, template: &str) -> &[Ids] {
        let has_thread = ["{thread_id}", "{message_id}", "{invite_code}"].iter().any(|id| template.contains(id));
        &self.targets[..if has_thread { self.targets.len() } else { 1 }]
    }
}
