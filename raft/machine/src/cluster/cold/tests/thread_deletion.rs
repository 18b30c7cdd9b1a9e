//! Tests of erasing a deleted thread whose history is offloaded.

use super::*;
use crate::engine::rows;
use crate::engine::rows::client_seq::ClientSeqKey;
use crate::engine::rows::head::HeadKey;
use crate::engine::rows::message::MessageKey;
use crate::first_jobs;
use messenger_proto::feature::Feature;
use messenger_proto::thread_deletion::{ContinueThreadDeletion, DeleteThread, THREAD_DELETION};

#[test]
fn an_erasure_covers_offloaded_messages_and_waits_for_a_pass_without_failing() {
    let mut cold = ColdShard::of(&shard_with(1_000).0);
    cold.version = cold.version.max(Feature::ThreadDeletion.version());
    cold.offload(false);
    cold.once(DeleteThread { thread: GROUP, actor: user("ann"), as_server_admin: true, erases_now: true }).unwrap();
    let advance = CommandHeader::INTERNAL.with(ContinueThreadDeletion { thread: GROUP, held_members: Vec::new() });
    let is_erased =
        |cold: &ColdShard| rows::expect(&cold.tables, &HeadKey { thread: GROUP }).unwrap().deletion.unwrap().is_erased;
    let mut waits = 0;
    while !is_erased(&cold) {
        let reply = cold.command(&advance).results.remove(0).unwrap();
        if matches!(reply.body, ReplyBody::RetentionProgress(progress) if !progress.more) && !is_erased(&cold) {
            waits += 1;
            assert_eq!(first_jobs(&cold.tables, &THREAD_DELETION, 99).unwrap().len(), 1 + waits);
            // The pass never ends here, so the erasure continues after its longest wait.
            cold.offload(false);
            cold.now += 2 * 60 * 60 * 1_000;
        }
    }
    assert!(waits > 0);

    cold.offload(true);
    let left = cold.read(all_rows);
    assert!(left.iter().all(|(key, _)| key[0] != ClientSeqKey::TAG));
    let messages = left.into_iter().filter(|(key, _)| key[0] == MessageKey::TAG);
    let messages: Vec<_> = messages.map(|(_, row)| rows::decode::<MessageKey>(row.into()).unwrap()).collect();
    assert_eq!((messages.len(), messages.iter().filter(|row| row.ciphertext.is_some()).count()), (1_000, 0));
}
