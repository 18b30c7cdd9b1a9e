//! Tests of server-readable threads.

use crate::engine::tests::*;
use messenger_proto::model::Encryption;

fn create_readable() -> Op {
    let Op::CreateThread(op) = create(GROUP, ThreadKind::Group, "al", &["ben"]) else { unreachable!() };
    CreateThread { encryption: Encryption::Server, ..op }.into()
}

#[test]
fn a_readable_thread_needs_version_8() {
    let mut shard = Shard::seventh();
    assert!(shard.run(create_readable()).unwrap_err().is_version_inactive());
    shard.version = Version::EIGHT;
    assert_eq!(thread_of(&shard.run(create_readable()).unwrap()).0.encryption, Encryption::Server);
}

#[test]
fn a_group_key_cannot_be_reused_for_the_other_kind() {
    let mut shard = Shard::eighth();
    shard.run(create_readable()).unwrap();
    let encrypted = create(GROUP, ThreadKind::Group, "al", &["ben"]);
    assert_eq!(shard.run(encrypted).unwrap_err().code, ErrorCode::IdempotencyKeyReused);
}
