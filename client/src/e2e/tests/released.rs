//! Tests for stores written by released versions.

use super::super::{KeyStore, RecordKind};
use super::world::World;
use crate::readable::Encryption;
use messenger_proto::ids::UserId;
use std::path::Path;

/// A copy of the folder of a user's `terminal`, opened.
fn open(version: &str, user: &UserId, copy: &Path) -> KeyStore {
    let folder = Path::new("src/e2e/tests/released").join(version).join(user.as_str());
    std::fs::create_dir(copy).unwrap();
    for file in ["key", "store"] {
        std::fs::write(copy.join(file), std::fs::read(folder.join(file)).unwrap()).unwrap();
    }
    KeyStore::open(copy, user.clone(), "terminal".parse().unwrap()).unwrap()
}

#[test]
fn a_thread_of_0_1_0_counts_as_encrypted() {
    let copies = tempfile::tempdir().unwrap();
    let store = open("0.1.0", &UserId::new("alice").unwrap(), &copies.path().join("alice"));
    let thread = store.remembered("with bob").unwrap().unwrap().id;
    assert_eq!(store.pin_encryption(thread, Encryption::Server).unwrap(), Encryption::E2e);
}

#[test]
fn a_conversation_of_0_1_0_goes_on() {
    let copies = tempfile::tempdir().unwrap();
    let mut world = World::new(&[("alice", "terminal"), ("bob", "terminal")]);
    for at in 0..2 {
        let user = world.whose(at).user_id;
        world.key_stores[at] = open("0.1.0", &user, &copies.path().join(user.as_str()));
        world.publish(at);
    }
    let thread = world.key_stores[0].remembered("with bob").unwrap().unwrap().id;
    let said: Vec<_> = (0..2).map(|at| world.key_stores[at].history(thread, 1_000).unwrap()).collect();
    assert!(!said[0].is_empty() && said[0].iter().all(|record| record.kind == RecordKind::Encrypted));
    let texts = |at: usize| said[at].iter().map(|record| (record.id, record.text.clone())).collect::<Vec<_>>();
    assert_eq!(texts(0), texts(1));
    for (writer, reader) in [(0, 1), (1, 0), (1, 0), (0, 1)] {
        let sent = world.send(writer, thread, "and on");
        assert_eq!(world.deliver(reader, &sent).record.text, "and on");
        assert!(world.deliver(writer, &sent).is_new);
    }
    assert!(world.news.is_empty(), "they know each other: {:?}", world.news);
}
