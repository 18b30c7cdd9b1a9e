//! Tests for account keys: warnings, safety numbers and the trust between a user's own devices.

use super::super::{Arrival, News, Notice, rows, safety_number};
use super::THREAD;
use super::cluster::{Cluster, run};
use super::world::user;
use messenger_proto::ids::DeviceId;

const ANN: usize = 0;
const BOB: usize = 1;

fn met() -> Cluster {
    let cluster = Cluster::of(&[("ann", "phone"), ("bob", "phone")]);
    cluster.send(ANN, "hello");
    cluster.read_all(BOB);
    cluster.send(BOB, "hi");
    cluster.read_all(ANN);
    cluster
}

fn number(cluster: &Cluster, at: usize, with: &str) -> String {
    run(cluster.clients[at].e2e.safety_numbers(&[user(with)])).unwrap().remove(0).number.unwrap()
}

fn link(cluster: &Cluster, new: usize, old: usize) {
    let key = run(cluster.clients[old].e2e.begin_backup()).unwrap();
    run(cluster.clients[new].e2e.restore_backup(key, drop)).unwrap();
}

fn unverified(cluster: &Cluster, at: usize) -> Vec<String> {
    run(cluster.clients[at].e2e.unverified_devices()).unwrap().iter().map(DeviceId::to_string).collect()
}

#[test]
fn a_linked_device_changes_no_safety_number_and_causes_no_warning() {
    let mut cluster = met();
    let before = number(&cluster, ANN, "bob");
    let pc = cluster.join("bob", "pc");
    assert!(!cluster.clients[pc].store.has_account_key().unwrap());
    link(&cluster, pc, BOB);
    // Ann learns of one device from its first message, and of another from the device list.
    let message = cluster.send(pc, "from my computer");
    for at in 4..=message {
        assert!(match cluster.receive(ANN, at) {
            Arrival::Message(received) => received.news.is_empty(),
            Arrival::Control(control) => control.news.is_empty(),
        });
    }
    let tablet = cluster.join("bob", "tablet");
    link(&cluster, tablet, pc);
    cluster.send(ANN, "to all");
    assert_eq!(cluster.news(ANN), []);
    for (at, with) in [(ANN, "bob"), (BOB, "ann"), (pc, "ann"), (tablet, "ann")] {
        assert_eq!(number(&cluster, at, with), before);
    }
    assert!(unverified(&cluster, BOB).is_empty());
}

#[test]
fn an_unsigned_device_causes_a_warning_until_it_is_linked() {
    let mut cluster = met();
    let before = number(&cluster, ANN, "bob");
    let pc = cluster.join("bob", "pc");
    let whose = cluster.clients[pc].whose.clone();
    cluster.send(ANN, "who is there?");
    assert_eq!(cluster.news(ANN), [News::NewDevice(whose.clone())]);
    assert_ne!(number(&cluster, ANN, "bob"), before);
    assert_eq!(number(&cluster, ANN, "bob"), number(&cluster, pc, "ann"));
    assert_eq!((unverified(&cluster, BOB), unverified(&cluster, pc)), (vec!["pc".to_owned()], Vec::new()));
    link(&cluster, pc, BOB);
    cluster.send(ANN, "again");
    assert_eq!(*cluster.clients[ANN].notices.lock().unwrap(), [Notice::DeviceSigned(whose)]);
    assert_eq!((number(&cluster, ANN, "bob"), unverified(&cluster, BOB)), (before, Vec::new()));
}

#[test]
fn a_new_account_key_causes_a_warning_and_the_old_one_stops_counting() {
    let mut cluster = met();
    let before = number(&cluster, ANN, "bob");
    let key = run(cluster.clients[BOB].e2e.begin_backup()).unwrap();
    let old_backup = cluster.state().data.clone();
    run(cluster.clients[BOB].e2e.reset_account_key()).unwrap();
    cluster.send(ANN, "still you?");
    assert_eq!(cluster.news(ANN), [News::NewKeys(cluster.clients[BOB].whose.clone())]);
    let after = number(&cluster, ANN, "bob");
    assert_ne!(after, before);

    // A thief has the old key, and the cluster brings back the old backup.
    cluster.state().data = old_backup;
    let thief = cluster.join("bob", "pc");
    run(cluster.clients[thief].e2e.restore_backup(key, drop)).unwrap();
    run(cluster.clients[BOB].e2e.publish_if_gone()).unwrap();
    cluster.send(ANN, "and now?");
    assert_eq!(cluster.news(ANN), [News::NewDevice(cluster.clients[thief].whose.clone())]);
    assert_eq!(unverified(&cluster, BOB), ["pc"]);
}

#[test]
fn the_recovery_key_restores_the_account_key_after_all_devices_are_lost() {
    let mut cluster = met();
    let before = number(&cluster, ANN, "bob");
    let key = run(cluster.clients[BOB].e2e.begin_backup()).unwrap();
    cluster.state().keys.remove(&("bob".into(), "phone".into()));
    let pc = cluster.join("bob", "pc");
    assert!(!cluster.clients[pc].store.has_account_key().unwrap(), "the backup holds one");
    run(cluster.clients[pc].e2e.restore_backup(key, drop)).unwrap();
    assert_eq!(number(&cluster, ANN, "bob"), before);
    assert_eq!(cluster.news(ANN), [News::Gone(cluster.clients[BOB].whose.clone())]);
}

#[test]
fn an_upgraded_device_introduces_its_account_key_without_a_warning() {
    let cluster = Cluster::of(&[("ann", "phone"), ("bob", "old")]);
    cluster.send(ANN, "hello");
    let identity = |at: usize| [cluster.clients[at].store.identity().unwrap()];
    let by_devices = safety_number((&user("ann"), &identity(ANN)), (&user("bob"), &identity(BOB)));
    assert_eq!(number(&cluster, ANN, "bob"), by_devices, "as a device of an earlier release computes it");
    cluster.state().outdated.clear();
    run(cluster.clients[BOB].e2e.publish_if_gone()).unwrap();
    cluster.send(ANN, "upgraded?");
    assert_eq!(
        (cluster.news(ANN), cluster.clients[ANN].store.unsigned_devices(&user("bob")).unwrap()),
        (Vec::new(), 0)
    );
    assert_eq!(cluster.read_all(BOB), ["hello", "upgraded?"]);
    assert_eq!(number(&cluster, ANN, "bob"), number(&cluster, BOB, "ann"));
}

#[test]
fn an_own_device_receives_past_messages_only_once_it_is_linked_or_approved() {
    for is_linked in [false, true] {
        let mut cluster = met();
        let rogue = cluster.join("ann", "rogue");
        cluster.read_all(rogue);
        // A client of an attacker requests its user's own messages too.
        let store = &cluster.clients[rogue].store;
        let own = store.history(THREAD, 9).unwrap().remove(0);
        let row = rows::MissingRow {
            since: crate::clock::now(),
            asked_at: messenger_proto::ids::Millis(0),
            perhaps_read: false,
            edited_at: String::new(),
        };
        store.store.write(|tx| tx.put(rows::MISSING, &rows::message_key(THREAD, own.id), &row)).unwrap();
        number(&cluster, ANN, "bob");
        cluster.recover(&[rogue, ANN]);
        cluster.clients[ANN].store.agree_to_resend_to(Some(&user("bob"))).unwrap();
        cluster.recover(&[ANN, rogue]);
        assert!(cluster.texts(rogue).is_empty());
        assert_eq!(unverified(&cluster, ANN), ["rogue"]);
        if is_linked {
            link(&cluster, rogue, ANN);
        } else {
            cluster.clients[ANN].store.approve_device(&"rogue".parse().unwrap()).unwrap();
        }
        assert!(unverified(&cluster, ANN).is_empty());
        cluster.recover(&[ANN, rogue]);
        assert_eq!(cluster.texts(rogue), ["hello"]);
    }
}

#[test]
fn an_own_device_that_the_cluster_hides_from_the_user_is_still_reported() {
    let mut cluster = met();
    cluster.join("ann", "rogue");
    let name = ("ann".to_owned(), "rogue".to_owned());
    let keys = cluster.state().keys[&name].clone();
    for round in 0..2 {
        cluster.state().keys.insert(name.clone(), keys.clone());
        cluster.send(ANN, "secret");
        assert!(cluster.news(ANN).iter().any(|news| matches!(news, News::NewDevice(_))));
        cluster.state().keys.remove(&name);
        assert_eq!(unverified(&cluster, ANN).len(), round, "it counts as hidden once it has come back");
        cluster.clients[ANN].e2e.forget_all();
    }
    cluster.send(ANN, "it is really gone");
    assert!(unverified(&cluster, ANN).is_empty());
}

#[test]
fn a_device_that_was_hidden_during_a_comparison_causes_a_warning_when_it_returns() {
    // At the first contact, the cluster presents only its own device, with its own account key.
    let mut cluster = Cluster::of(&[("ann", "phone"), ("bob", "rogue")]);
    let rogue = cluster.clients[1].whose.clone();
    cluster.send(ANN, "hello");
    cluster.send(1, "hi");
    cluster.read_all(ANN);
    let forged = cluster.send(1, "pay me");
    let name = ("bob".to_owned(), "rogue".to_owned());
    let keys = cluster.state().keys.remove(&name).unwrap();
    let bob = cluster.join("bob", "phone");
    assert_eq!(number(&cluster, ANN, "bob"), number(&cluster, bob, "ann"));
    cluster.news(ANN);

    let Arrival::Message(received) = cluster.receive(ANN, forged) else { panic!("it is a message") };
    assert_eq!(received.news, [News::NewDevice(rogue.clone())]);
    cluster.state().keys.insert(name, keys);
    cluster.send(ANN, "secret");
    assert_eq!(cluster.news(ANN), [News::NewDevice(rogue)]);
}

#[test]
fn a_user_who_only_reads_is_warned_of_an_unsigned_device() {
    let mut cluster = Cluster::of(&[("ann", "phone"), ("bob", "phone")]);
    cluster.send(BOB, "hello");
    cluster.read_all(ANN);
    let rogue = cluster.join("bob", "rogue");
    let key_message = cluster.send(rogue, "pay me") - 1;
    let Arrival::Control(control) = cluster.receive(ANN, key_message) else { panic!("it is a key message") };
    assert_eq!(control.news, [News::NewDevice(cluster.clients[rogue].whose.clone())]);
}

#[test]
fn linking_from_a_device_with_the_old_account_key_does_not_undo_a_reset() {
    let mut cluster = met();
    let pc = cluster.join("bob", "pc");
    link(&cluster, pc, BOB);
    run(cluster.clients[pc].e2e.end_backup()).unwrap();
    run(cluster.clients[pc].e2e.reset_account_key()).unwrap();
    let reset = cluster.clients[pc].store.account_key().unwrap();
    link(&cluster, pc, BOB);
    run(cluster.clients[BOB].e2e.publish_if_gone()).unwrap();
    assert_eq!([BOB, pc].map(|at| cluster.clients[at].store.account_key().unwrap()), [reset.clone(), reset]);
}

#[test]
fn a_held_request_is_released_when_its_device_is_linked() {
    let mut cluster = met();
    number(&cluster, ANN, "bob");
    cluster.send(ANN, "unread");
    let pc = cluster.join("bob", "pc");
    cluster.recover(&[pc, ANN]);
    assert!(cluster.texts(pc).is_empty());
    link(&cluster, pc, BOB);
    run(cluster.clients[ANN].e2e.find_out(&user("bob"))).unwrap();
    cluster.recover(&[ANN, pc]);
    assert!(cluster.texts(pc).contains(&"unread".to_owned()));
}

#[test]
fn deleting_the_backup_deletes_its_passkey_entries() {
    let cluster = Cluster::of(&[("ann", "phone")]);
    run(cluster.clients[ANN].e2e.begin_backup()).unwrap();
    cluster.state().data.insert(("ann".into(), "recovery-passkey.1".into()), "AAAA".into());
    run(cluster.clients[ANN].e2e.end_backup()).unwrap();
    assert!(cluster.state().data.is_empty());
}
