//! Shared fixtures for the tests of isolation, backends and thread deletion.

use crate::engine::tests::*;
use messenger_proto::backend::ManagedThread;
use messenger_proto::feature::Feature;
use messenger_proto::model::Encryption;

pub(super) const BACKEND: &str = "a:ops!";

pub(super) fn shard() -> Shard {
    Shard { version: Feature::Tenants.version(), ..Shard::new() }
}

/// A server-readable thread that is titled `Secret`.
pub(super) fn readable(thread: ThreadId, kind: ThreadKind, creator: &str, others: &[&str]) -> CreateThread {
    let Op::CreateThread(op) = create(thread, kind, creator, others) else { unreachable!() };
    CreateThread { encryption: Encryption::Server, title: Some("Secret".into()), ..op }
}

/// A group that the backend of the tenant `a` creates.
pub(super) fn managed(thread: ThreadId, members: &[&str], admins: &[&str]) -> Op {
    let managed =
        Some(Box::new(ManagedThread { external_id: format!("visit-{}", thread.0[0]), admins: users(admins) }));
    CreateThread { managed, ..readable(thread, ThreadKind::Group, BACKEND, members) }.into()
}

/// A shard in which `a:ann` has created a readable [`GROUP`] with `a:bob`.
pub(super) fn with_group() -> Shard {
    let mut shard = shard();
    shard.run(readable(GROUP, ThreadKind::Group, "a:ann", &["a:bob"]).into()).unwrap();
    shard
}

pub(super) fn text(thread: ThreadId, sender: &str, client_seq: u64) -> Op {
    let Op::SendMessage(op) = send(thread, sender, client_seq) else { unreachable!() };
    SendMessage { readable: true, ciphertext: Bytes::from_static(b"Secret text"), ..op }.into()
}

/// The local id and the role of each participant.
pub(super) fn roles(thread: &Thread) -> Vec<(&str, &str)> {
    thread.participants.iter().map(|participant| (participant.user.local(), participant.role.as_str())).collect()
}
