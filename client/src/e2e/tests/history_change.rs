//! Tests of encryption after the server's history has gone back.

use super::super::E2eError;
use super::super::rows::{BACKUP_DUE, DueRow};
use super::THREAD;
use super::cluster::{Cluster, State, refuse, run};

const THREE: [(&str, &str); 3] = [("ann", "phone"), ("bob", "phone"), ("cid", "phone")];

/// Returns the server to a copy. Placeholders take the positions of the lost messages, because an id is never reused.
fn restore(cluster: &Cluster, mut copy: State) {
    for lost in &cluster.state().log[copy.log.len()..] {
        let body = serde_json::json!({ "client_seq": 0, "envelopes": [] });
        copy.commit(lost.from.clone(), body, String::new());
    }
    *cluster.state() = copy;
}

fn history_changed(cluster: &Cluster, at: usize) {
    cluster.clients[at].e2e.history_changed().unwrap();
}

#[test]
fn a_message_after_a_restore_is_readable_although_the_key_message_was_lost() {
    let mut cluster = Cluster::of(&THREE);
    let copy = cluster.state().clone();
    cluster.send(0, "lost");
    assert_eq!(cluster.read_all(2), ["lost"]);
    restore(&cluster, copy);
    history_changed(&cluster, 0);
    cluster.restart(0);
    cluster.send(0, "after");
    assert_eq!(cluster.read_all(1), ["after"], "his session's first message was lost too");
    assert_eq!(cluster.read_all(2), ["lost", "after"]);
}

#[test]
fn a_queued_message_that_was_encrypted_with_a_lost_key_is_encrypted_again() {
    let cluster = Cluster::of(&THREE);
    let copy = cluster.state().clone();
    cluster.send(0, "lost");
    cluster.state().fault = Some((0, false));
    cluster.try_send(0, "queued").unwrap_err();
    restore(&cluster, copy);
    history_changed(&cluster, 0);
    cluster.flush(0).unwrap();
    assert_eq!(cluster.read_all(1), ["queued"]);
    assert!(E2eError::from(refuse(409, "history_changed")).passes());
}

#[test]
fn a_new_session_avoids_a_one_time_prekey_that_was_used_in_the_lost_history() {
    let cluster = Cluster::of(&THREE);
    let copy = cluster.state().clone();
    cluster.send(0, "lost");
    cluster.read_all(1);
    restore(&cluster, copy);
    history_changed(&cluster, 2);
    cluster.send(2, "after");
    assert_eq!(cluster.read_all(1), ["lost", "after"]);
}

#[test]
fn a_receiver_that_missed_a_key_obtains_one_from_a_sender_that_noticed_nothing() {
    let publications: [fn(&Cluster); 2] =
        [|cluster| assert!(!run(cluster.clients[1].e2e.publish_if_gone()).unwrap()), |cluster| cluster.recover(&[1])];
    for publish in publications {
        let cluster = Cluster::of(&THREE);
        let (copy, identity) = (cluster.state().clone(), cluster.clients[1].store.identity().unwrap());
        cluster.send(0, "lost");
        restore(&cluster, copy);
        history_changed(&cluster, 1);
        publish(&cluster);
        cluster.send(0, "after");
        assert_eq!(cluster.read_all(1), ["after"]);
        assert_eq!((cluster.clients[1].store.identity().unwrap(), cluster.news(0)), (identity, Vec::new()));
    }
}

#[test]
fn a_publication_that_was_in_flight_does_not_count_for_the_new_registration() {
    let cluster = Cluster::of(&THREE);
    let store = &cluster.clients[0].store;
    let in_flight = store.publication(47).unwrap();
    history_changed(&cluster, 0);
    store.published(&in_flight).unwrap();
    assert!(!store.is_published().unwrap());
}

#[test]
fn a_resend_request_that_the_server_lost_is_repeated() {
    let mut cluster = Cluster::of(&THREE);
    let keys = std::mem::take(&mut cluster.state().keys);
    cluster.state().keys = keys.into_iter().filter(|((user, _), _)| user != "bob").collect();
    cluster.send(0, "before his device");
    let bob = cluster.join("bob", "pc");
    let copy = cluster.state().clone();
    cluster.recover(&[bob]);
    restore(&cluster, copy);
    history_changed(&cluster, bob);
    cluster.recover(&[bob, 0]);
    assert_eq!(cluster.texts(bob), ["before his device"]);
}

#[test]
fn the_backup_receives_again_what_the_server_lost() {
    let mut cluster = Cluster::of(&THREE);
    let back_up = |cluster: &Cluster| while run(cluster.clients[0].e2e.back_up()).unwrap() {};
    cluster.send(0, "saved after the copy");
    let key = run(cluster.clients[0].e2e.begin_backup()).unwrap();
    let copy = cluster.state().clone();
    back_up(&cluster);
    let due = cluster.clients[0].store.store.read(|view| view.with_prefix::<DueRow>(BACKUP_DUE, &THREAD.0));
    assert_eq!(due.unwrap().len(), 0);
    restore(&cluster, copy);
    history_changed(&cluster, 0);
    back_up(&cluster);
    let new = cluster.join("ann", "pc");
    run(cluster.clients[new].e2e.restore_backup(key, drop)).unwrap();
    assert_eq!(cluster.texts(new), ["saved after the copy"]);
}
