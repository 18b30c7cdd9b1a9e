//! Tests of readable threads in a device's store, of pinned kinds, and of the earlier texts of encrypted messages.

use super::super::rows::{BACKUP_DUE, DueRow, ENCRYPTED_THREADS};
use super::super::{Arrival, KeyStore, RecordKind};
use super::world::{Engine, World, open};
use super::{ELSEWHERE, THREAD};
use crate::files::{Files, MessageFile};
use crate::frames::{DeleteFrame, EditFrame};
use crate::model::Message;
use crate::readable::Encryption::{E2e, Server};
use crate::readable::{CONTENT_MAX, Readable};
use messenger_proto::ids::ThreadId;

fn world() -> World {
    World::new(&[("alice", "phone"), ("bob", "phone")])
}

fn text(content: &str) -> Readable {
    Readable { content: Some(content.into()), files: Vec::new(), extras: crate::readable::Extras::default() }
}

/// A message as a readable thread has it: without a ciphertext.
fn bare(world: &mut World, thread: ThreadId) -> Message {
    Message { ciphertext: None, ..world.plain("bob", "curl", thread, b"").message }
}

fn edit(message: &Message, at: &str) -> EditFrame {
    EditFrame { thread_id: message.thread_id, id: message.id, ciphertext: None, edited_at: at.into() }
}

fn deletion(message: &Message) -> DeleteFrame {
    DeleteFrame { thread_id: message.thread_id, id: message.id, reason: "sender".into() }
}

fn texts(store: &KeyStore) -> Vec<String> {
    store.history(THREAD, 9).unwrap().into_iter().map(|record| record.text).collect()
}

#[test]
fn a_thread_that_was_seen_as_encrypted_stays_so_after_a_restart() {
    let mut world = world();
    let sent = world.send(0, THREAD, "secret");
    world.deliver(1, &sent);
    let forged = bare(&mut world, THREAD);
    for (at, engine) in [Engine::Redb, Engine::Journal].into_iter().enumerate() {
        world.key_stores[at].pin_encrypted(ELSEWHERE).unwrap();
        let (whose, disk) = (world.whose(at), super::world::Disk::of(world.disks[at].image()));
        let store = open(engine, &disk, &whose.user_id, &whose.device_id);
        for thread in [THREAD, ELSEWHERE] {
            assert_eq!(store.pin_encryption(thread, Server).unwrap(), E2e);
            let error = store.queue_readable(thread, "leak", None, &Files::default()).unwrap_err();
            assert!(error.to_string().contains("encrypted_thread"), "{error}");
        }
        assert_eq!(store.receive_readable(&forged, &text("forged")).unwrap(), None);
        assert_eq!(store.edited_readable(&edit(&sent.message, "1"), &text("forged")).unwrap(), None);
        assert!(!texts(&store).contains(&"forged".to_owned()));
    }
}

#[test]
fn history_without_a_pin_counts_as_encrypted_even_after_it_is_deleted() {
    let mut world = world();
    let sent = world.send(0, THREAD, "secret");
    world.deliver(1, &sent);
    let store = &world.key_stores[1];
    store.store.write(|tx| tx.delete(ENCRYPTED_THREADS, &THREAD.0)).unwrap();
    assert!(store.was_encrypted(THREAD).unwrap() && !store.was_encrypted(ELSEWHERE).unwrap());
    store.deleted(&deletion(&sent.message)).unwrap();
    assert_eq!(store.pin_encryption(THREAD, Server).unwrap(), E2e);
}

#[test]
fn a_ciphertext_ends_plain_text_in_a_thread() {
    let mut world = world();
    assert_eq!(world.key_stores[1].pin_encryption(THREAD, Server).unwrap(), Server);
    let sent = world.send(0, THREAD, "secret");
    assert_eq!(world.deliver(1, &sent).record.text, "secret");
    assert!(world.key_stores[1].require_readable(THREAD).is_err());
}

#[test]
fn metadata_is_replaced_by_a_frame_or_by_history_until_the_message_is_deleted() {
    let mut world = world();
    let message = bare(&mut world, THREAD);
    let store = &world.key_stores[0];
    store.pin_encryption(THREAD, Server).unwrap();
    let paid = serde_json::json!({"paid": true});
    let change = || store.metadata_changed(THREAD, message.id, paid.as_object().unwrap()).unwrap();
    let stored = || store.extras(THREAD, message.id).unwrap().metadata;
    assert_eq!(change(), None, "the message is not stored yet");
    store.receive_readable(&message, &text("Order")).unwrap();
    assert_eq!(change().unwrap().record.edited_at, "");
    assert_eq!(stored(), paid.to_string());
    store.receive_readable(&message, &text("Order")).unwrap();
    assert_eq!(stored(), "");
    store.deleted(&deletion(&message)).unwrap();
    assert_eq!((change(), stored()), (None, String::new()));
}

#[test]
fn readable_messages_are_stored_once_and_never_requested_or_backed_up() {
    let mut world = world();
    let (absent, message, other) = (bare(&mut world, THREAD), bare(&mut world, THREAD), bare(&mut world, THREAD));
    let store = &world.key_stores[0];
    assert_eq!(store.receive_readable(&message, &text("early")).unwrap(), None, "the thread is not pinned yet");
    // This is how an earlier release stores a readable message.
    assert_eq!(store.take(&absent).unwrap().record.kind, RecordKind::Absent);
    assert_eq!(store.pin_encryption(THREAD, Server).unwrap(), Server);
    store.next_recovery_key().unwrap();

    assert!(matches!(store.receive(&other).unwrap(), Arrival::Control(_)));
    let looks_encrypted = "\0messenger-olm\u{1}";
    assert!(store.receive_readable(&absent, &text(looks_encrypted)).unwrap().unwrap().is_new);
    assert!(store.receive_readable(&message, &text("first")).unwrap().unwrap().is_new);
    store.edited_readable(&edit(&message, "2"), &text("third")).unwrap().unwrap();
    // Outdated copies change nothing.
    assert_eq!(store.edited_readable(&edit(&message, "1"), &text("second")).unwrap(), None);
    assert!(!store.receive_readable(&message, &text("first")).unwrap().unwrap().is_new);
    store.edited(&edit(&message, "3")).unwrap();
    assert_eq!(texts(store), [looks_encrypted, "third"]);
    assert_eq!(store.readable().unwrap(), 0);

    store.deleted(&deletion(&message)).unwrap();
    store.receive_readable(&message, &text("first")).unwrap();
    assert_eq!(texts(store), [looks_encrypted, ""]);
    assert!(store.awaited(THREAD).unwrap().is_empty());
    assert!(store.store.read(|view| view.with_prefix::<DueRow>(BACKUP_DUE, b"")).unwrap().is_empty());
}

#[test]
fn the_two_outboxes_are_separate_and_plain_text_is_bounded() {
    let world = world();
    let store = &world.key_stores[0];
    store.pin_encryption(THREAD, Server).unwrap();
    let queue =
        |text: &str, files: Vec<MessageFile>| store.queue_readable(THREAD, text, None, &Files::new(files).unwrap());
    let number = queue(&"x".repeat(CONTENT_MAX), Vec::new()).unwrap();
    assert!(queue(&"x".repeat(CONTENT_MAX + 1), Vec::new()).is_err());
    assert!(queue("", vec![MessageFile { key: vec![1; 32].into(), ..MessageFile::default() }]).is_err());
    let secret = store.queue(ELSEWHERE, "secret").unwrap();
    let numbers = |all: Vec<super::super::Outgoing>| all.iter().map(|outgoing| outgoing.number).collect::<Vec<_>>();
    assert_eq!(numbers(store.waiting_readable().unwrap()), [number]);
    assert_eq!(numbers(store.waiting().unwrap()), [secret]);
}

#[test]
fn the_last_earlier_texts_are_kept_until_the_message_is_deleted() {
    let mut world = world();
    let sent = world.send(0, THREAD, "text 0");
    let id = sent.message.id;
    for reader in 0..2 {
        world.deliver(reader, &sent);
    }
    for version in 1..=51 {
        let (text, at) = (format!("text {version}"), format!("{version:02}"));
        let ciphertext = world.edit(0, THREAD, id, &text).pop().map(|envelope| envelope.ciphertext);
        world.key_stores[1].edited(&EditFrame { ciphertext, ..edit(&sent.message, &at) }).unwrap();
        // The editing device receives the frame before or after the response.
        for is_frame in [version % 2 == 0, version % 2 == 1] {
            if is_frame {
                world.key_stores[0].edited(&edit(&sent.message, &at)).unwrap();
            } else {
                world.key_stores[0].edited_here(THREAD, id, &text, &at).unwrap();
            }
        }
    }
    let expected: Vec<_> = (2..=50).map(|version| (format!("{version:02}"), format!("text {version}"))).collect();
    for store in &world.key_stores {
        let versions = store.versions(THREAD, id).unwrap().into_iter();
        assert_eq!(versions.map(|record| (record.edited_at, record.text)).collect::<Vec<_>>(), expected);
        store.deleted(&deletion(&sent.message)).unwrap();
        assert_eq!(store.versions(THREAD, id).unwrap(), []);
    }
}

#[test]
fn text_that_is_labelled_as_a_control_message_is_not_shown() {
    let mut world = world();
    for mut sent in [world.send(0, THREAD, "a post"), world.plain("alice", "curl", THREAD, b"a post")] {
        let mut json = serde_json::to_value(&sent.message).unwrap();
        json["envelope_type"] = "control".into();
        sent.message = serde_json::from_value(json).unwrap();
        assert!(matches!(world.receive(1, &sent), Arrival::Control(_)));
    }
}

fn streamed(content: &str, state: &str) -> Readable {
    Readable::of(&serde_json::json!({"content": content, "stream": {"state": state, "offset": content.len()}})).unwrap()
}

#[test]
fn a_stream_only_advances_and_is_not_marked_as_edited() {
    let mut world = world();
    let message = bare(&mut world, THREAD);
    let store = &world.key_stores[0];
    store.pin_encryption(THREAD, Server).unwrap();
    store.receive_readable(&message, &streamed("", "open")).unwrap();
    let checkpoint = store.edited_readable(&edit(&message, "2"), &streamed("one two", "open")).unwrap().unwrap();
    assert_eq!(checkpoint.record.edited_at, "");
    store.receive_readable(&message, &streamed("one", "open")).unwrap();
    assert_eq!(texts(store), ["one two"]);
    // A gap is filled with the message, which has no edit time.
    store.receive_readable(&message, &streamed("1", "finished")).unwrap();
    assert_eq!(store.edited_readable(&edit(&message, "3"), &streamed("one two three", "open")).unwrap(), None);
    assert_eq!(texts(store), ["1"]);
    store.edited_readable(&edit(&message, "4"), &text("edited")).unwrap().unwrap();
    assert_eq!(store.extras(THREAD, message.id).unwrap().stream_state, "");
    assert_eq!(store.edited_readable(&edit(&message, "5"), &streamed("1", "finished")).unwrap(), None);
}

#[test]
fn a_card_is_replaced_by_an_edit_and_erased_by_a_deletion() {
    let mut world = world();
    let message = bare(&mut world, THREAD);
    let store = &world.key_stores[0];
    let card = || store.extras(THREAD, message.id).unwrap().card;
    let with_card = Readable::of(&serde_json::json!({"content": "fallback", "card": {"blocks": []}})).unwrap();
    store.pin_encryption(THREAD, Server).unwrap();
    store.receive_readable(&message, &with_card).unwrap();
    assert_eq!(card(), r#"{"blocks":[]}"#);
    store.receive_readable(&Message { edited_at: Some("1".into()), ..message.clone() }, &text("plain")).unwrap();
    assert_eq!(card(), "");
    store.edited_readable(&edit(&message, "2"), &with_card).unwrap();
    assert_eq!(card(), r#"{"blocks":[]}"#);
    store.edited_readable(&edit(&message, "3"), &text("plain")).unwrap();
    assert_eq!(card(), "");
    store.edited_readable(&edit(&message, "4"), &with_card).unwrap();
    store.deleted(&deletion(&message)).unwrap();
    assert_eq!(card(), "");
}
