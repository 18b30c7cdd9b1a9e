//! Tests of pinned members and of the user's own devices in the chat.

use super::fixture::{Person, Place};

/// Starts Alice's tablet after her phone has checked her devices once.
async fn add_tablet(place: &Place, phone: &mut Person) -> Person {
    phone.types("/devices").await;
    phone.sees("phone, this device").await;
    let tablet = place.sit_down("alice", "tablet");
    let warning = phone.sees("warning: your device tablet is not verified").await;
    assert!(warning.contains("/devices remove tablet"), "{warning}");
    tablet
}

#[tokio::test]
async fn a_direct_chat_is_encrypted_only_for_the_user_that_was_asked_for() {
    let place = Place::new(1).await;
    // The node responds to a request for a thread with Bob with one that has Eve in it.
    place.cluster.memory().members = vec!["alice".into(), "eve".into()];
    let _eve = place.sit_down("eve", "phone");
    place.has_keys(1).await;
    let mut alice = place.sit_down("alice", "phone");
    alice.types("for Bob only").await;
    assert!(alice.sees("not sent: “for Bob only”").await.contains("unexpected_recipient"));
    assert!(place.cluster.memory().messages.is_empty());
}

#[tokio::test]
async fn an_unverified_own_device_causes_a_warning_at_every_start_until_it_is_removed() {
    let place = Place::new(1).await;
    let (mut phone, _bob) = place.both().await;
    add_tablet(&place, &mut phone).await.leaves().await;
    phone.leaves().await;
    assert!(!phone.seen().concat().contains("warning"), "one warning per chat");

    let mut phone = place.sit_down("alice", "phone");
    phone.sees("warning: your device tablet is not verified").await;
    phone.types("/devices").await;
    phone.sees("tablet, not verified").await;
    for (command, reply) in [
        ("/devices remove phone", "that is this device"),
        ("/devices remove laptop", "you have no device laptop"),
        ("/devices approve laptop", "you have no device laptop"),
        ("/devices remove tablet", "removed your device tablet"),
    ] {
        phone.types(command).await;
        phone.sees(reply).await;
    }
    phone.types("/devices").await;
    assert!(!phone.sees("phone, this device").await.contains("tablet"));
    assert_eq!(place.cluster.memory().devices.len(), 2);
}

#[tokio::test]
async fn past_messages_go_to_an_own_device_after_its_approval_and_not_after_resend() {
    let place = Place::new(1).await;
    let (mut phone, _bob) = place.both().await;
    add_tablet(&place, &mut phone).await.leaves().await;
    phone.types("secret").await;
    phone.sees("you: secret").await;
    std::fs::remove_dir_all(place.disks.path().join("alice/tablet")).unwrap();
    let mut tablet = place.sit_down("alice", "tablet");
    phone.sees("your device tablet requested a message but is not verified").await;
    phone.types("/resend").await;
    phone.sees("no messages are waiting to be resent to other users").await;
    phone.sees("nothing is resent to your own devices until you link or approve them").await;
    phone.types("/devices").await;
    phone.sees("tablet, not verified").await;

    phone.types("/devices approve tablet").await;
    tablet.sees("you: secret").await;
    phone.types("/devices").await;
    assert!(!phone.sees("phone, this device").await.contains("not verified"));
}

#[tokio::test]
async fn a_warning_survives_a_restart_and_holds_messages_to_a_verified_contact_until_it_is_accepted() {
    let place = Place::new(1).await;
    let (mut alice, mut bob) = place.both().await;
    for (command, reply) in [
        ("/verified eve", "no other participant has this name"),
        ("/verified bob", "first type /verify"),
        ("/verify", "type /verified bob"),
        ("/verified bob", "marked bob as verified"),
    ] {
        alice.types(command).await;
        alice.sees(reply).await;
    }
    let _tablet = place.sit_down("bob", "tablet");
    place.has_keys(3).await;
    alice.types("secret").await;
    alice.sees("held because bob's keys changed").await;
    alice.leaves().await;

    let mut alice = place.sit_down("alice", "phone");
    alice.sees("bob has a new device, tablet").await;
    alice.sees("held because bob's keys changed").await;
    assert!(place.cluster.memory().messages.is_empty());
    alice.types("/accept bob").await;
    alice.leaves().await;
    bob.sees("alice: secret").await;
}
