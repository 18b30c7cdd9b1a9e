//! Tests of a restored shard that waits for the operator's confirmation.

use super::restore::restored_into;
use super::split::divide;
use crate::engine::rows::shard::ShardKey;
use crate::engine::tests::*;
use crate::files::tests::assets::{released, send_with};
use crate::integrations::tests::deliveries::stores;
use crate::moderation::tests::retention::hold;
use crate::threads::tests::group_admin::{ask, group};
use crate::{due_messages, first_jobs, job_counts};
use messenger_proto::asset::{ASSET, AssetId, BeginAsset};
use messenger_proto::leaving::{EraseMember, LeftMessages};
use messenger_proto::preserved::{ERASE_PRESERVED, ErasePreserved, PreservedVersionsQuery};
use messenger_proto::restore::ResumeDeletions;
use messenger_proto::retention::{
    CLUSTER_RETENTION, EraseOldMessages, SetClusterMaxAge, SetThreadMaxAge, THREAD_RETENTION,
};
use messenger_proto::slot::Slot;
use messenger_proto::thread_policy::MaxAge;
use messenger_proto::version::Versions;

const FILE: AssetId = AssetId(7);
const MONTH_MS: u64 = 30 * 24 * 60 * 60 * 1_000;

/// A shard with both maximum ages, a message with a file, and an abandoned upload.
fn original() -> Shard {
    let (mut shard, max_age) = (group(), MaxAge { seconds: Some(60) });
    shard.run(send_with("bob", 1, vec![FILE])).unwrap();
    let own = SetThreadMaxAge { thread: GROUP, actor: user("ann"), max_age, as_server_admin: false, delay_s: None };
    shard.run(own.into()).unwrap();
    shard.run(SetClusterMaxAge { max_age, delay_s: None }.into()).unwrap();
    shard.run(BeginAsset { user: user("ann"), about: Box::default(), size: 1, room: u64::MAX }.into()).unwrap();
    shard
}

fn restore(shard: &Shard) -> Shard {
    restored_into(Shard { version: Versions::SPOKEN.newest, ..Shard::new() }, &shard.tables, shard.now + MONTH_MS)
}

fn erase_old() -> Op {
    EraseOldMessages { thread: GROUP, cluster_max_age_s: Some(60), run: None }.into()
}

/// Checks, for each kind that deletes data, whether its job is offered to the leader and reported as due.
fn assert_jobs_run(shard: &Shard, run: bool) {
    let counts = job_counts(&shard.tables, Millis(shard.now)).unwrap();
    for kind in [THREAD_RETENTION, CLUSTER_RETENTION, ASSET] {
        assert_eq!(first_jobs(&shard.tables, &kind, 9).unwrap().len(), usize::from(run), "{kind}");
        let count = counts.iter().find(|count| count.kind == kind).unwrap();
        assert_eq!((count.waiting, count.due, count.oldest.is_some()), (1, u64::from(run), run), "{kind}");
    }
}

/// A restored shard in which four messages were then deleted, edited, expired, and erased with their sender.
fn changed_while_waiting() -> Shard {
    let mut shard = group();
    let deleted = message(shard.run(send_with("bob", 1, vec![FILE]))).id;
    shard.run(send_for("bob", 2, 5)).unwrap();
    shard.send(GROUP, "cid", 3);
    let mut shard = restore(&shard);
    let edited = shard.send(GROUP, "ann", 4).id;
    shard.run(edit("ann", edited, "edited")).unwrap();
    shard
        .run(DeleteMessage { id: deleted, actor: user("root"), moderates: true, cluster_limits: None }.into())
        .unwrap();
    shard.run(expire(due_messages(&shard.tables, 9).unwrap())).unwrap();
    shard.run(EraseMember { thread: GROUP, user: user("cid"), messages: LeftMessages::Erase }.into()).unwrap();
    shard
}

fn preserved(shard: &Shard) -> usize {
    ask(shard, PreservedVersionsQuery { thread: GROUP, after: None, limit: 9, viewer: None }).unwrap().versions.len()
}

#[test]
fn a_restored_shard_applies_no_maximum_age_and_postpones_its_deletion_jobs() {
    let mut shard = restore(&original());
    assert_jobs_run(&shard, false);
    assert_eq!(shard.refused(erase_old()), ErrorCode::Unavailable);
    assert!(stores(&shard, "bob 1") && shard.history(GROUP, "ann").unwrap()[0].ciphertext.is_some());
}

#[test]
fn a_hold_that_is_placed_again_has_everything_that_was_removed_since_the_restore() {
    let mut shard = changed_while_waiting();
    assert_eq!(shard.refused(ErasePreserved { thread: GROUP }.into()), ErrorCode::Unavailable);
    shard.run(hold(true)).unwrap();
    assert_eq!((preserved(&shard), released(&shard)), (4, vec![]));

    shard.run(ResumeDeletions {}.into()).unwrap();
    shard.now += MONTH_MS;
    shard.run(ErasePreserved { thread: GROUP }.into()).unwrap();
    shard.run(erase_old()).unwrap();
    assert_eq!((preserved(&shard), released(&shard)), (4, vec![]));
}

#[test]
fn without_a_hold_the_confirmation_erases_what_was_preserved() {
    let mut shard = changed_while_waiting();
    assert!(first_jobs(&shard.tables, &ERASE_PRESERVED, 9).unwrap().is_empty());
    shard.run(ResumeDeletions {}.into()).unwrap();
    assert_eq!(first_jobs(&shard.tables, &ERASE_PRESERVED, 9).unwrap().len(), 1);
    shard.run(ErasePreserved { thread: GROUP }.into()).unwrap();
    assert!(!["bob 1", "bob 2", "cid 3"].iter().any(|text| stores(&shard, text)));
    assert_eq!(released(&shard), [FILE]);
}

#[test]
fn the_wait_survives_a_split_and_starts_again_with_every_restore() {
    let waiting = restore(&original());
    let mut confirmed = waiting.clone();
    for _ in 0..2 {
        confirmed.run(ResumeDeletions {}.into()).unwrap();
        assert_jobs_run(&confirmed, true);
    }
    let [_, child] = divide(&waiting, Slot::of_thread(GROUP).get().into());
    for mut shard in [child, restore(&waiting), restore(&confirmed)] {
        assert_eq!(shard.refused(erase_old()), ErrorCode::Unavailable);
        shard.run(ResumeDeletions {}.into()).unwrap();
        shard.run(erase_old()).unwrap();
        assert!(!stores(&shard, "bob 1"));
    }
}

#[test]
fn a_shard_that_was_restored_before_the_upgrade_does_not_wait() {
    let mut old = original();
    old.rewrite::<ShardKey>(|row| row.version = VERSION_10);
    let mut shard = restored_into(Shard { version: VERSION_10, ..Shard::new() }, &old.tables, old.now + MONTH_MS);
    shard.version = Versions::SPOKEN.newest;
    shard.run(erase_old()).unwrap();
    assert!(!stores(&shard, "bob 1"));
    assert_jobs_run(&shard, true);
}
