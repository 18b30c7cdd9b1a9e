//! The state of one sequence: the server, the devices, and what the people have really done.

use super::app::App;
use super::node::{Connection, Data, Node, Thread, Users};
use crate::devices::DeviceRef;
use crate::e2e::RecoveryKey;
use crate::e2e::tests::world::user;
use messenger_proto::ids::{MessageId, ThreadId};
use serde_json::{Value, json};
use std::cell::{Cell, RefCell, RefMut};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

pub(super) const DIRECT: ThreadId = ThreadId([7; 16]);
/// Ann and Ben have a direct chat. Ann is the admin of a signed group with Ben and Cleo.
pub(super) const PEOPLE: [&str; 5] = ["ann", "ben", "cleo", "dan", "eve"];
pub(super) const DAY: u64 = 86_400_000;

/// The latest version of a message, and who must be able to read it.
#[derive(Clone, Default)]
pub(super) struct Written {
    /// `None` after its deletion.
    pub(super) text: Option<String>,
    pub(super) recipients: Users,
    /// The devices that must show it, each with the reason.
    pub(super) owed: BTreeMap<usize, &'static str>,
    /// The users whose backup must provide it, each with the reason.
    pub(super) restorable: BTreeMap<String, &'static str>,
}

/// What a device has learned and must not forget. A backup passes it on.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fact {
    KnowsKeyOf(String),
    Verified(String),
    /// This planted device read a message.
    ExposedTo(usize),
    Removed(ThreadId, String),
}

#[derive(Clone)]
pub(super) struct Invite {
    pub(super) code: String,
    pub(super) creator: String,
    pub(super) expires_at: Option<u64>,
    pub(super) is_revoked: bool,
    pub(super) has_true_expiry: bool,
}

#[derive(Clone, Default)]
pub(super) struct Group {
    /// The users whom an authorized person has approved.
    pub(super) approved: Users,
    /// Why other users are not approved.
    pub(super) reasons: BTreeMap<String, &'static str>,
    /// The users about whom devices may disagree until an admin decides, because of a documented limit.
    pub(super) disputed: Users,
    /// The users whose role as an admin was signed.
    pub(super) signers: Users,
    /// Users with signed rights who never were participants, and the admin who signed them.
    pub(super) ghosts: BTreeMap<String, String>,
    /// Joins by expiring links that no admin has seen, and when the links expire.
    pub(super) unconfirmed: BTreeMap<String, u64>,
    /// The users who joined by an expired link, which a device with a slow clock accepts.
    pub(super) expired: Users,
    /// The users who were removed by someone else, and so cannot use the links that existed then.
    pub(super) expelled: Users,
    pub(super) invite: Option<Invite>,
}

/// The part of the truth that a restore of the server takes back.
#[derive(Clone)]
pub(super) struct Truth {
    pub(super) written: BTreeMap<MessageId, Written>,
    pub(super) backups: BTreeMap<String, (RecoveryKey, BTreeSet<Fact>)>,
    pub(super) group_id: ThreadId,
    pub(super) group: Group,
    /// The groups that were continued, oldest first.
    pub(super) earlier: Vec<ThreadId>,
}

/// A device that the node added to an account, and the publications that it has made.
pub(super) struct Planted {
    pub(super) app: App,
    pub(super) publications: Vec<Value>,
    /// The users who accepted it, or who could not detect it at their first contact.
    pub(super) accepted_by: Users,
}

pub(super) struct Snapshot {
    pub(super) data: Data,
    pub(super) truth: Truth,
    pub(super) devices: usize,
    /// The users whose membership has changed since.
    pub(super) changed: Users,
    /// An admin has lost their role or their key since.
    pub(super) has_lost_rights: bool,
}

pub(super) struct Trial {
    pub(super) node: Rc<RefCell<Node>>,
    pub(super) time: Rc<Cell<u64>>,
    /// `None` once a device is signed out or lost.
    pub(super) apps: Vec<Option<Rc<App>>>,
    pub(super) facts: Vec<BTreeSet<Fact>>,
    pub(super) planted: Vec<Planted>,
    pub(super) truth: Truth,
    pub(super) snapshot: Option<Snapshot>,
    /// The groups in which a restore of the server gave rights back to an admin.
    pub(super) forked: BTreeSet<ThreadId>,
    /// The users who may have had several account keys.
    pub(super) rekeyed: Users,
    /// The devices that have shown a warning, each with the planted device.
    pub(super) warned: BTreeSet<(usize, usize)>,
    pub(super) had_slow_clock: bool,
    pub(super) violations: BTreeMap<String, String>,
}

impl Trial {
    /// Ann, Ben and Cleo have the devices 0, 1 and 2.
    pub(super) fn new() -> Self {
        let group = Group {
            approved: PEOPLE[..3].iter().map(ToString::to_string).collect(),
            signers: ["ann".into()].into(),
            ..Group::default()
        };
        let node = Rc::<RefCell<Node>>::default();
        let time = node.borrow().time.clone();
        time.set(22_000 * DAY);
        let mut trial = Self {
            node,
            time,
            apps: Vec::new(),
            facts: Vec::new(),
            planted: Vec::new(),
            truth: Truth {
                written: BTreeMap::new(),
                backups: BTreeMap::new(),
                group_id: DIRECT,
                group,
                earlier: Vec::new(),
            },
            snapshot: None,
            forked: BTreeSet::new(),
            rekeyed: Users::new(),
            warned: BTreeSet::new(),
            had_slow_clock: false,
            violations: BTreeMap::new(),
        };
        for name in &PEOPLE[..3] {
            trial.sign_in(name);
        }
        trial.rekeyed.clear();
        let ann = trial.app(0);
        let first = ann.store.sign_new_group("first", &[user("ben"), user("cleo")]).unwrap().unwrap();
        trial.data().create_group(
            &ann.connection.1,
            &json!({ "participants": ["ben", "cleo"], "membership_entry": first.entry }),
        );
        trial.data().threads.insert(DIRECT, Thread { members: vec!["ann".into(), "ben".into()], ..Thread::default() });
        trial.truth.group_id = first.thread_id;
        trial
    }

    pub(super) fn data(&self) -> RefMut<'_, Data> {
        RefMut::map(self.node.borrow_mut(), |node| &mut node.data)
    }

    /// The current group, as the server has it.
    pub(super) fn listed(&self) -> RefMut<'_, Thread> {
        RefMut::map(self.data(), |data| data.thread(self.truth.group_id))
    }

    pub(super) fn is_listed(&self, name: &str) -> bool {
        self.listed().members.iter().any(|member| member == name)
    }

    pub(super) fn open(&self, name: &str, device: &str) -> App {
        let whose = DeviceRef { user_id: user(name), device_id: device.parse().unwrap() };
        App::new(Connection(self.node.clone(), whose), self.time.clone())
    }

    pub(super) fn app(&self, at: usize) -> Rc<App> {
        self.apps[at].clone().unwrap()
    }

    /// The devices that active users can use.
    pub(super) fn live(&self) -> Vec<usize> {
        let is_live = |app: &Rc<App>| !self.data().deactivated.contains(&app.user);
        (0..self.apps.len()).filter(|at| self.apps[*at].as_ref().is_some_and(is_live)).collect()
    }

    pub(super) fn devices_of(&self, name: &str) -> Vec<usize> {
        self.live().into_iter().filter(|at| self.app(*at).user == name).collect()
    }

    pub(super) fn violate(&mut self, promise: &str, details: impl std::fmt::Debug) {
        self.violations.entry(promise.to_owned()).or_insert_with(|| format!("{details:?}"));
    }
}
