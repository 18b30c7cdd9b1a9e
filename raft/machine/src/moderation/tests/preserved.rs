//! Tests of the message versions that a legal hold preserves.

use super::retention::hold;
use crate::cluster::tests::restore;
use crate::cluster::tests::split;
use crate::engine::tests::*;
use crate::files::tests::assets::{is_named, released, send_with};
use crate::integrations::tests::deliveries::stores;
use crate::moderation::retention::BATCH_MAX;
use crate::threads::tests::group_admin::{ask, group};
use crate::{due_messages, first_jobs};
use messenger_proto::asset::AssetId;
use messenger_proto::edit_history::VERSIONS_MAX;
use messenger_proto::envelope::{Envelope, Envelopes};
use messenger_proto::leaving::{EraseMember, LeftMessages};
use messenger_proto::model::DeletionReason;
use messenger_proto::preserved::{
    ERASE_PRESERVED, ErasePreserved, PreservedFileQuery, PreservedVersion, PreservedVersionsQuery,
};
use messenger_proto::slot::Slot;

fn held() -> Shard {
    let mut shard = group();
    shard.run(hold(true)).unwrap();
    shard
}

fn preserved(shard: &Shard) -> Vec<PreservedVersion> {
    let (mut all, mut after) = (Vec::new(), None);
    loop {
        let page = ask(shard, PreservedVersionsQuery { thread: GROUP, after, limit: 7, viewer: None }).unwrap();
        all.extend(page.versions);
        after = page.next;
        if after.is_none() {
            return all;
        }
    }
}

fn text(version: &PreservedVersion) -> &str {
    str::from_utf8(version.message.ciphertext.as_ref().unwrap()).unwrap()
}

/// Erases one batch, and returns whether more remain.
fn erase(shard: &mut Shard) -> bool {
    let reply = shard.run(ErasePreserved { thread: GROUP }.into()).unwrap();
    matches!(reply.body, ReplyBody::RetentionProgress(progress) if progress.more)
}

fn erase_member(name: &str) -> Op {
    EraseMember { thread: GROUP, user: user(name), messages: LeftMessages::Erase }.into()
}

#[test]
fn every_kind_of_deletion_preserves_the_message_and_members_notice_no_difference() {
    let [with_hold, without] = [true, false].map(|is_held| {
        let mut shard = group();
        shard.run(hold(is_held)).unwrap();
        let ids = [1, 2, 3].map(|number| shard.send(GROUP, "bob", number).id);
        shard.run(send_for("bob", 4, 5)).unwrap();
        shard.send(GROUP, "cid", 5);
        shard.run(react("ann", ids[0], "👍", true)).unwrap();
        shard.run(delete("bob", ids[0])).unwrap();
        shard.run(delete("ann", ids[1])).unwrap();
        shard
            .run(DeleteMessage { id: ids[2], actor: user("root"), moderates: true, cluster_limits: None }.into())
            .unwrap();
        shard.now += 5_000;
        shard.run(expire(due_messages(&shard.tables, 9).unwrap())).unwrap();
        shard.run(erase_member("cid")).unwrap();
        shard
    });
    assert_eq!(with_hold.events, without.events);
    assert_eq!(with_hold.history(GROUP, "ann"), without.history(GROUP, "ann"));
    assert!(!stores(&without, "bob 1"));
    let versions = preserved(&with_hold);
    let found: Vec<_> = versions.iter().map(|version| (text(version), version.deletion.unwrap())).collect();
    let expected = [
        ("bob 1", DeletionReason::Sender),
        ("bob 2", DeletionReason::Moderator),
        ("bob 3", DeletionReason::Moderator),
        ("bob 4", DeletionReason::Expired),
        ("cid 5", DeletionReason::Sender),
    ];
    assert_eq!(found, expected);
    assert_eq!(versions[0].message.reactions[0].by, [user("ann")]);
}

#[test]
fn every_version_is_preserved_once_including_those_from_before_the_hold_and_beyond_the_history() {
    let mut shard = group();
    let (id, sent_at, edits) = (shard.send(GROUP, "ann", 0).id, shard.now, VERSIONS_MAX + 20);
    for number in 1..=edits {
        shard.now += 1;
        shard.run(edit("ann", id, &format!("ann {number}"))).unwrap();
        if number == 3 {
            shard.run(hold(true)).unwrap();
        }
    }
    shard.now += 1;
    shard.run(delete("ann", id)).unwrap();
    let versions = preserved(&shard);
    assert_eq!(versions.len(), edits as usize + 1);
    for (number, version) in (0..).zip(&versions) {
        assert_eq!((version.number, text(version)), (number, format!("ann {number}").as_str()));
        assert_eq!(version.removed_at, Millis(sent_at + u64::from(number) + 1));
        assert_eq!(version.deletion.is_some(), number == edits);
    }
}

#[test]
fn the_envelopes_of_each_version_are_preserved() {
    let mut shard = group();
    shard.run(crate::devices::tests::envelopes::told("bob", 1, &[("phone", 1)])).unwrap();
    let sealed = |text: &'static str| {
        let (user, device) = (user("bob"), device("phone"));
        let list = vec![Envelope { user, device, registration: None, kind: None, ciphertext: text.into() }];
        Some(Envelopes { list, allow_mismatch: true, device_list: None })
    };
    let Op::SendMessage(op) = send(GROUP, "ann", 1) else { unreachable!() };
    let id = message(shard.run(SendMessage { ciphertext: Bytes::new(), envelopes: sealed("first"), ..op }.into())).id;
    let Op::EditMessage(op) = edit("ann", id, "") else { unreachable!() };
    shard.run(EditMessage { envelopes: sealed("second"), ..op }.into()).unwrap();
    shard.run(hold(true)).unwrap();
    shard.run(delete("ann", id)).unwrap();
    let found: Vec<_> = preserved(&shard).into_iter().flat_map(|it| it.envelopes).map(|it| it.ciphertext).collect();
    assert_eq!(found, ["first", "second"]);
}

#[test]
fn a_file_is_kept_for_admins_only_and_released_with_the_hold() {
    let (mut shard, asset) = (held(), AssetId(7));
    let file = |shard: &Shard| {
        let file = ask(shard, PreservedFileQuery { thread: GROUP, asset, viewer: None }).unwrap();
        (file.is_held, file.is_hidden)
    };
    let id = message(shard.run(send_with("ann", 1, vec![asset]))).id;
    assert_eq!(file(&shard), (false, false));
    shard.run(edit("ann", id, "edited")).unwrap();
    assert!(file(&shard) == (true, false) && is_named(&shard, asset, Some("bob")));
    shard.run(delete("ann", id)).unwrap();
    assert!(file(&shard) == (true, true) && !is_named(&shard, asset, Some("bob")));
    assert!(is_named(&shard, asset, None) && released(&shard).is_empty());
    shard.run(hold(false)).unwrap();
    assert_eq!(file(&shard), (false, true));
    erase(&mut shard);
    assert_eq!((is_named(&shard, asset, None), released(&shard)), (false, vec![asset]));
}

#[test]
fn versions_survive_a_restore_and_a_split_and_are_erased_in_batches_after_the_release() {
    let mut shard = held();
    for number in 0..=2 * BATCH_MAX as u64 {
        let id = shard.send(GROUP, "bob", number).id;
        shard.run(delete("bob", id)).unwrap();
    }
    let versions = preserved(&shard);
    let [_, upper] = split::divide(&shard, Slot::of_thread(GROUP).get().into());
    for mut shard in [restore::confirmed(&shard.tables, shard.now), upper, shard] {
        assert!(!erase(&mut shard));
        assert_eq!(preserved(&shard), versions);
        shard.run(hold(false)).unwrap();
        assert_eq!(first_jobs(&shard.tables, &ERASE_PRESERVED, 9).unwrap().len(), 1);
        let query = PreservedVersionsQuery { thread: GROUP, after: None, limit: 1, viewer: None };
        assert_eq!(ask(&shard, query), Err(ErrorCode::NotFound));
        assert!(erase(&mut shard));
        shard.run(hold(true)).unwrap();
        assert!(!erase(&mut shard), "a new hold stops the erasure");
        assert_eq!(preserved(&shard), versions[BATCH_MAX..]);
        shard.run(hold(false)).unwrap();
        assert_eq!([erase(&mut shard), erase(&mut shard)], [true, false]);
        assert!(!stores(&shard, "bob 1"));
    }
}

#[test]
fn a_command_and_a_page_are_bounded_in_bytes() {
    let mut shard = held();
    for (sender, ttl_s) in [("bob", Some(1)), ("cid", None)] {
        for number in 0..20 {
            let Op::SendMessage(op) = send(GROUP, sender, number) else { unreachable!() };
            shard.run(SendMessage { ciphertext: vec![b'x'; 65_536].into(), ttl_s, ..op }.into()).unwrap();
        }
    }
    shard.now += 1_000;
    for total in [16, 20] {
        shard.run(expire(due_messages(&shard.tables, 99).unwrap())).unwrap();
        assert_eq!(preserved(&shard).len(), total);
    }
    for total in [36, 40] {
        let ReplyBody::MemberErased(erased) = shard.run(erase_member("cid")).unwrap().body else { unreachable!() };
        assert_eq!((preserved(&shard).len(), erased.more), (total, total < 40));
    }
    let page = ask(&shard, PreservedVersionsQuery { thread: GROUP, after: None, limit: 100, viewer: None }).unwrap();
    assert_eq!((page.versions.len(), page.next.is_some()), (16, true));
}
