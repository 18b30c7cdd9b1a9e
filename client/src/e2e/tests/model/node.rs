//! The model's server: threads, roles and membership logs, with the keys and data of the simpler fixture.

use crate::call::{Answer, Call, Caller};
use crate::devices::DeviceRef;
use crate::e2e::tests::cluster::{State, refuse};
use crate::error::ClientError;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::membership_log::MembershipEntry;
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Pages are short, so that most lists have several.
const PAGE: usize = 6;

pub(super) type Users = BTreeSet<String>;

#[derive(Clone, Default)]
pub(super) struct Thread {
    /// In the order in which they joined.
    pub(super) members: Vec<String>,
    pub(super) admins: Users,
    pub(super) log: Vec<Value>,
    pub(super) is_log_full: bool,
    /// The rules that differ from the defaults.
    pub(super) rules: BTreeMap<String, String>,
    pub(super) bans: Users,
    pub(super) max_age_s: Option<u64>,
}

impl Thread {
    pub(super) fn only_admins(&self, rule: &str) -> bool {
        self.rules.get(rule).is_some_and(|audience| audience == "admins")
    }

    /// Returns a page of the membership log, or appends to it.
    fn membership_log(&mut self, me: &str, method: &str, start: usize, body: &Value) -> Result<Value, ClientError> {
        match method {
            "GET" => {
                let entries: Vec<_> = self.log.iter().skip(start).take(PAGE).collect();
                Ok(json!({ "entries": entries, "length": self.log.len() }))
            }
            _ if body["position"] != self.log.len() => Err(refuse(409, "conflict")),
            _ if self.is_log_full => Err(refuse(409, "quota_exceeded")),
            _ => {
                self.log.push(json!({ "user_id": me, "entry": body["entry"] }));
                Ok(Value::Null)
            }
        }
    }

    /// Handles the requests for settings and roles.
    fn configure(&mut self, me: &str, method: &str, route: &[&str], body: &Value) -> Result<Value, ClientError> {
        match (method, route) {
            ("GET", ["retention"]) => return Ok(json!({ "max_age_seconds": self.max_age_s })),
            _ if !self.admins.contains(me) => return Err(refuse(403, "forbidden")),
            ("GET", ["bans"]) => {
                return Ok(
                    json!({ "bans": self.bans.iter().map(|user| json!({ "user_id": user })).collect::<Value>() }),
                );
            }
            ("PUT", ["bans", user]) => _ = self.bans.insert((*user).to_owned()),
            ("PUT", ["retention"]) => self.max_age_s = body["max_age_seconds"].as_u64(),
            ("PATCH", ["rules"]) => self.rules.append(&mut serde_json::from_value(body.clone()).unwrap()),
            ("PATCH", ["participants", user]) if body["role"] == "admin" => _ = self.admins.insert((*user).to_owned()),
            ("PATCH", ["participants", user]) => _ = self.admins.remove(*user),
            ("DELETE", ["participants", user]) => {
                self.members.retain(|member| member != user);
                self.admins.remove(*user);
            }
            other => panic!("unexpected call: {other:?}"),
        }
        Ok(Value::Null)
    }
}

#[derive(Clone)]
pub(super) struct Stored {
    pub(super) thread: ThreadId,
    pub(super) from: DeviceRef,
    pub(super) audience: Vec<String>,
    pub(super) is_control: bool,
    pub(super) is_deleted: bool,
    pub(super) sent_at: u64,
    pub(super) edited_at: Option<String>,
    body: Value,
}

#[derive(Clone, Copy)]
pub(super) enum Event {
    Sent,
    Edited,
    Deleted,
}

/// What a backup of the server contains.
#[derive(Clone, Default)]
pub(super) struct Data {
    pub(super) accounts: State,
    pub(super) threads: BTreeMap<ThreadId, Thread>,
    pub(super) messages: BTreeMap<MessageId, Stored>,
    pub(super) events: Vec<(Event, MessageId)>,
    pub(super) deactivated: Users,
}

#[derive(Default)]
pub(super) struct Node {
    pub(super) data: Data,
    /// The number of calls that succeed before one times out, and whether that one is executed.
    pub(super) fault: Option<(usize, bool)>,
    /// A thread whose history cannot be read, with the status of the error.
    pub(super) outage: Option<(ThreadId, u16)>,
    pub(super) time: Rc<Cell<u64>>,
    /// The number of writes to users' data.
    pub(super) uploads: usize,
    /// Registrations that a restore of the server has retired.
    retired: BTreeSet<u64>,
    published: BTreeSet<DeviceRef>,
    counter: u128,
}

impl Data {
    pub(super) fn thread(&mut self, id: ThreadId) -> &mut Thread {
        self.threads.get_mut(&id).unwrap()
    }

    /// Gives each group an active admin, as the real server does.
    pub(super) fn appoint_successors(&mut self) {
        for Thread { members, admins, .. } in self.threads.values_mut() {
            admins.retain(|admin| members.contains(admin));
            if admins.is_subset(&self.deactivated) {
                admins.extend(members.iter().find(|user| !self.deactivated.contains(*user)).cloned());
            }
        }
    }

    /// A message as a device receives it.
    pub(super) fn shown(&self, id: MessageId, user: &str, device: &str) -> Value {
        let Stored { thread, from, body, is_control, is_deleted, edited_at, .. } = &self.messages[&id];
        let mut envelopes = body["envelopes"].as_array().unwrap().iter();
        let own = envelopes.find(|it| it["user_id"] == user && it["device_id"] == device).unwrap_or(body);
        json!({ "id": id.to_string(), "thread_id": thread.to_string(), "seq": id.0 as u64, "sender_id": from.user_id.as_str(),
            "sender_device_id": from.device_id.as_str(), "client_seq": body["client_seq"], "deleted": is_deleted,
            "ciphertext": (!is_deleted).then(|| &own["ciphertext"]), "envelope_type": is_control.then_some("control"),
            "created_at": "2030-01-01T10:00:00.000Z", "edited_at": edited_at })
    }

    /// The users who were sent an envelope with a new message, or with the key message before it.
    pub(super) fn newest_recipients(&self, id: MessageId) -> Users {
        let envelopes =
            self.messages.range(MessageId(id.0 - 1)..=id).filter(|_| self.messages[&id].edited_at.is_none());
        let envelopes = envelopes
            .filter(|(_, it)| it.thread == self.messages[&id].thread)
            .flat_map(|(_, it)| it.body["envelopes"].as_array().unwrap());
        envelopes.map(|it| it["user_id"].as_str().unwrap().to_owned()).collect()
    }

    fn device_list(&mut self, id: ThreadId, viewer: &str) -> Value {
        self.accounts.members = self.threads[&id].members.iter().cloned().collect();
        self.accounts.is_direct = !id.is_signed_group();
        let mut list = self.accounts.list(viewer);
        list["device_list_version"] = json!(format!("{}.{}", list["device_list_version"], self.threads[&id].log.len()));
        list
    }

    /// Rejects content that is not for the thread's current devices.
    fn check(&mut self, id: ThreadId, from: &DeviceRef, body: &Value) -> Result<(), ClientError> {
        let is_current = if let Some(version) = body.get("device_list_version") {
            *version == self.device_list(id, from.user_id.as_str())["device_list_version"]
        } else {
            let registration = |it: &Value| it["registration_id"].as_u64();
            let listed = self.accounts.keys.iter().filter(|((user, device), _)| {
                self.threads[&id].members.contains(user) && device != from.device_id.as_str()
            });
            let named: BTreeSet<_> = body["envelopes"].as_array().unwrap().iter().map(registration).collect();
            named == listed.map(|(_, keys)| registration(keys)).collect()
        };
        if is_current { Ok(()) } else { Err(refuse(409, "device_mismatch")) }
    }

    fn view(&self, id: ThreadId) -> Value {
        let Thread { members, admins, rules, .. } = &self.threads[&id];
        let participant = |user: &String| {
            json!({ "user_id": user, "role": if admins.contains(user) { "admin" } else { "member" },
                "deactivated": self.deactivated.contains(user) })
        };
        json!({ "id": id.to_string(), "type": if id.is_signed_group() { "GROUP" } else { "1_TO_1" }, "title": "Team",
            "rules": rules, "participants": members.iter().map(participant).collect::<Value>() })
    }

    pub(super) fn create_group(&mut self, from: &DeviceRef, body: &Value) -> ThreadId {
        let (me, entry) = (from.user_id.to_string(), &body["membership_entry"]);
        let content = STANDARD.decode(entry.as_str().unwrap()).unwrap().into();
        let id = MembershipEntry { author: from.user_id.clone(), content }.group_id();
        let mut members: Users = serde_json::from_value(body["participants"].clone()).unwrap();
        members.insert(me.clone());
        let (members, log) = (Vec::from_iter(members), vec![json!({ "user_id": me, "entry": entry })]);
        self.threads.entry(id).or_insert(Thread { members, admins: [me].into(), log, ..Thread::default() });
        id
    }
}

fn parameter<'c>(call: &'c Call, name: &str) -> Option<&'c str> {
    call.target.split(['?', '&']).find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

impl Node {
    pub(super) fn restore(&mut self, backup: Data) {
        self.data = backup;
        for keys in self.data.accounts.keys.values_mut() {
            keys["one_time_prekeys"] = json!([]);
            self.retired.extend(keys["registration_id"].as_u64());
        }
    }

    fn answer(&mut self, from: &DeviceRef, call: &Call) -> Result<Value, ClientError> {
        let body: Value = serde_json::from_slice(&call.body).unwrap_or_default();
        let path: Vec<_> = call.target.split('?').next().unwrap().split('/').skip(2).collect();
        let (me, data) = (from.user_id.to_string(), &mut self.data);
        self.uploads += usize::from(call.method == "POST" && path.ends_with(&["data"]));
        match (call.method.as_str(), &path[..]) {
            ("GET", ["threads"]) => {
                let is_listed =
                    |thread: &Thread| thread.members.contains(&me) && parameter(call, "state") != Some("requested");
                let own = data.threads.iter().filter(|(_, thread)| is_listed(thread));
                Ok(json!({ "threads": own.map(|(id, _)| data.view(*id)).collect::<Value>() }))
            }
            ("POST", ["threads"]) => {
                let id = data.create_group(from, &body);
                Ok(data.view(id))
            }
            (_, ["threads", id, route @ ..]) => self.in_thread(id.parse().unwrap(), route, from, call, body),
            (_, ["messages", id]) => {
                let stored = data.messages.get(&id.parse().unwrap()).filter(|it| it.audience.contains(&me));
                let thread = stored.ok_or_else(|| refuse(404, "not_found"))?.thread;
                self.in_thread(thread, &path, from, call, body)
            }
            // A new device that sees an almost full stock generates few keys, which keeps the model fast.
            ("GET", [_, "me", _, _, "prekeys"]) if self.published.insert(from.clone()) => Ok(json!({ "one_time": 48 })),
            ("PUT", _) if self.retired.contains(&body["registration_id"].as_u64().unwrap()) => {
                Err(refuse(409, "stale_registration"))
            }
            ("POST", [.., "data"])
                if body["only_new"] == true && data.accounts.data.contains_key(&(me, "backup".into())) =>
            {
                Err(refuse(409, "conflict"))
            }
            _ => data.accounts.answer(from, call),
        }
    }

    fn in_thread(
        &mut self,
        id: ThreadId,
        route: &[&str],
        from: &DeviceRef,
        call: &Call,
        mut body: Value,
    ) -> Result<Value, ClientError> {
        let (me, data) = (from.user_id.to_string(), &mut self.data);
        let device = parameter(call, "device_id").unwrap_or(from.device_id.as_str());
        let thread = data.threads.get_mut(&id).filter(|thread| thread.members.contains(&me));
        let thread = thread.ok_or_else(|| refuse(403, "not_a_member"))?;
        let number = |name| parameter(call, name).map_or(0, |text| text.parse::<usize>().unwrap());
        let is_control = body["envelopes"][0]["type"] == "control";
        let may_post = is_control || thread.admins.contains(&me) || !thread.only_admins("post");
        self.counter += 1;
        Ok(match (call.method.as_str(), route) {
            ("GET", []) => data.view(id),
            ("GET", ["devices"]) => data.device_list(id, &me),
            (method, ["participants" | "rules" | "bans" | "retention", ..]) => {
                thread.configure(&me, method, route, &body)?
            }
            (method, ["membership-log"]) => thread.membership_log(&me, method, number("start"), &body)?,
            ("GET", ["messages"]) => {
                if let Some((_, status)) = self.outage.filter(|(thread, _)| *thread == id) {
                    return Err(refuse(status, "unavailable"));
                }
                let mut all: Vec<_> =
                    data.messages.iter().filter(|(_, it)| it.thread == id && it.audience.contains(&me)).collect();
                // `changed_since` lists a message at its last change.
                all.sort_by_key(|(id, _)| data.events.iter().rposition(|(_, changed)| changed == *id));
                let page: Vec<_> =
                    all.iter().skip(number("cursor")).take(PAGE).map(|(id, _)| data.shown(**id, &me, device)).collect();
                json!({ "next_cursor": (page.len() == PAGE).then(|| (number("cursor") + PAGE).to_string()), "messages": page })
            }
            ("GET", ["messages", message]) => data.shown(message.parse().unwrap(), &me, device),
            ("POST", ["messages"]) => {
                let audience = thread.members.clone();
                let earlier = data
                    .messages
                    .iter()
                    .find(|(_, it)| it.from == *from && it.body["client_seq"] == body["client_seq"]);
                if let Some((message, _)) = earlier {
                    return Ok(data.shown(*message, &me, device));
                }
                may_post.then_some(()).ok_or_else(|| refuse(403, "forbidden"))?;
                data.check(id, from, &body)?;
                let message = MessageId(self.counter);
                let stored = Stored {
                    thread: id,
                    from: from.clone(),
                    audience,
                    is_control,
                    is_deleted: false,
                    sent_at: self.time.get(),
                    edited_at: None,
                    body,
                };
                data.messages.insert(message, stored);
                data.events.push((Event::Sent, message));
                data.shown(message, &me, device)
            }
            ("PATCH", ["messages", message]) => {
                may_post.then_some(()).ok_or_else(|| refuse(403, "forbidden"))?;
                data.check(id, from, &body)?;
                let message = message.parse().unwrap();
                let stored = data.messages.get_mut(&message).unwrap();
                body["client_seq"] = stored.body["client_seq"].take();
                (stored.body, stored.edited_at) = (body, Some(format!("{:09}", self.counter)));
                data.events.push((Event::Edited, message));
                data.shown(message, &me, device)
            }
            other => panic!("unexpected call: {other:?}"),
        })
    }
}

#[derive(Clone)]
pub(super) struct Connection(pub(super) Rc<RefCell<Node>>, pub(super) DeviceRef);

impl Caller for Connection {
    async fn call(&self, call: Call) -> Result<Answer, ClientError> {
        let mut node = self.0.borrow_mut();
        let fault = node.fault.take();
        node.fault = fault.and_then(|(left, is_executed)| Some((left.checked_sub(1)?, is_executed)));
        if let Some((0, is_executed)) = fault {
            drop(is_executed.then(|| node.answer(&self.1, &call)));
            return Err(ClientError::TimedOut(std::time::Duration::ZERO));
        }
        let body = serde_json::to_vec(&node.answer(&self.1, &call)?).unwrap().into();
        Ok(Answer { status: 200, headers: http::HeaderMap::new(), body })
    }
}
