//! Tests that a device which looks up a user's status, and then receives the published changes, ends with the true status.
//!
//! Owns: a model of one leader, one user, and the devices that display that user.
//! Must not know: how the table decides what to publish.

use super::{CALM, GRACE, NEW, PresenceTable};
use PresenceStatus::{Away, Offline, Online};
use Step::{Connect, Disconnect, LookUp, Shown, Tick, Wait};
use messenger_proto::ephemeral::{Presence, PresenceStatus};
use messenger_proto::ids::{ConnectionId, DeviceId, Millis, NodeId, ShardId, Term, UserId};
use messenger_proto::rpc::RegisterConnection;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const PLACE: (ShardId, Term) = (ShardId(1), Term(7));
const SECOND: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy)]
enum Step {
    Wait(Duration),
    /// The leader publishes what is due.
    Tick,
    Connect {
        device: u8,
        away: bool,
        settled: bool,
    },
    Disconnect {
        device: u8,
    },
    /// A new viewer connects.
    LookUp,
    /// A node reports that it displays the user as present.
    Shown,
    /// A node reports a viewer whom the previous leader told that the user is offline.
    ShownOffline,
    /// The previous leader's last change arrives. The viewers connected too late to receive it.
    LateChange(PresenceStatus),
}

struct Model {
    table: PresenceTable,
    now: Instant,
    last_known: Option<PresenceStatus>,
    connections: BTreeMap<u8, RegisterConnection>,
    viewers: Vec<PresenceStatus>,
    published: Vec<PresenceStatus>,
}

fn user() -> UserId {
    UserId::new("ann").unwrap()
}

impl Model {
    /// Runs the steps, and then ticks until every timeout has passed.
    fn run(last_known: Option<PresenceStatus>, steps: &[Step]) -> Self {
        let (table, now) = (PresenceTable::default(), Instant::now());
        let (connections, viewers, published) = Default::default();
        let mut model = Self { table, now, last_known, connections, viewers, published };
        model.table.is_recovering(PLACE, now);
        let quiet = std::iter::repeat_n([Wait(SECOND), Tick], 40).flatten();
        for step in steps.iter().copied().chain(quiet) {
            model.apply(step);
        }
        model
    }

    fn apply(&mut self, step: Step) {
        let at = (self.now, Millis(1));
        let last_known = self.last_known.map(|status| Presence { user: user(), status, last_seen: None });
        match step {
            Wait(time) => {
                self.now += time;
                for connection in self.connections.values() {
                    self.table.register(PLACE, connection, self.last_known, (self.now, at.1));
                }
            }
            Tick => {
                for due in self.table.take_due(self.now, true, 10) {
                    self.last_known = Some(due.presence.status);
                    self.viewers.fill(due.presence.status);
                    self.published.push(due.presence.status);
                }
            }
            Connect { device: number, away, settled } => {
                let (device, connection) = (DeviceId::new(&format!("d{number}")).unwrap(), ConnectionId([number; 16]));
                let (user, node, opened_at) = (user(), NodeId(1), Millis(1));
                let session = RegisterConnection { user, device, connection, node, opened_at, away, settled };
                self.table.register(PLACE, &session, self.last_known, at);
                self.connections.insert(number, session);
            }
            Disconnect { device } => {
                if let Some(connection) = self.connections.remove(&device) {
                    self.table.unregister(PLACE, &connection, at);
                }
            }
            LookUp => self.viewers.push(self.table.ask(PLACE, &user(), last_known, at).status),
            Shown => self.table.shown(PLACE, vec![user()], |_| last_known.clone(), at),
            Step::ShownOffline => {
                self.viewers.push(Offline);
                self.table.shown_offline(PLACE, &[user()], self.now);
            }
            Step::LateChange(status) if self.published.is_empty() => {
                self.last_known = Some(status);
                self.table.note_published(&user(), status);
            }
            Step::LateChange(_) => {}
        }
    }

    fn truth(&self) -> PresenceStatus {
        let all_away = self.connections.values().map(|connection| connection.away).min();
        all_away.map_or(Offline, |away| if away { Away } else { Online })
    }
}

const ONLINE: Step = Connect { device: 0, away: false, settled: false };
const AWAY: Step = Connect { device: 0, away: true, settled: false };
const GONE: Step = Disconnect { device: 0 };

#[test]
fn a_user_who_returns_between_a_lookup_and_the_next_tick_is_published() {
    let model = Model::run(None, &[ONLINE, Tick, GONE, Wait(GRACE), LookUp, ONLINE]);
    assert_eq!(model.viewers, [Online]);
}

#[test]
fn a_short_change_is_corrected_only_if_a_lookup_saw_it() {
    let seen = Model::run(None, &[ONLINE, Tick, AWAY, LookUp, ONLINE]);
    assert_eq!((seen.viewers, seen.published), (vec![Online], vec![Online, Online]));
    let unseen = Model::run(None, &[ONLINE, Tick, LookUp, AWAY, ONLINE, LookUp]);
    assert_eq!(unseen.published, [Online]);
}

#[test]
fn a_user_whom_a_new_leader_reported_as_online_and_who_never_connects_goes_offline() {
    let model = Model::run(Some(Online), &[LookUp]);
    assert_eq!((model.viewers, model.published), (vec![Offline], vec![Offline]));
}

#[test]
fn a_correction_never_publishes_a_disconnected_user_as_online() {
    assert_eq!(Model::run(None, &[LookUp, Shown, Tick]).published, [Offline]);
}

fn status() -> impl Strategy<Value = PresenceStatus> {
    prop::sample::select(vec![Online, Away, Offline])
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        3 => prop::sample::select(vec![SECOND, CALM, GRACE / 2, GRACE, NEW]).prop_map(Wait),
        3 => Just(Tick),
        3 => (0..2_u8, any::<bool>(), any::<bool>()).prop_map(|(device, away, settled)| Connect { device, away, settled }),
        3 => (0..2_u8).prop_map(|device| Disconnect { device }),
        3 => Just(LookUp),
        1 => Just(Shown),
        1 => Just(Step::ShownOffline),
        1 => status().prop_map(Step::LateChange),
    ]
}

proptest! {
    #![proptest_config(Config { cases: 5_000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

    #[test]
    fn every_viewer_ends_with_the_true_status(
        last_known in prop::option::of(status()),
        steps in prop::collection::vec(step(), 1..16),
    ) {
        let model = Model::run(last_known, &steps);
        prop_assert_eq!(&model.viewers, &vec![model.truth(); model.viewers.len()]);
    }
}
