//! Tests of the rules behind the unique names of public channels.

use super::channels::{change, new_channel};
use crate::engine::tests::*;
use crate::threads::tests::group_admin::ask;
use messenger_proto::accounts::NameId;
use messenger_proto::channel::ChannelVisibility::{Private, Public};
use messenger_proto::channel::{ChannelChange, UpdateChannel};
use messenger_proto::channel_names::{ClaimChannelName, NameInUseQuery, NamePermit, RevokeNamePermits};
use messenger_text::channel_name;

fn permitted(op: Op, title: Option<&str>, epoch: u64) -> Op {
    let name_permit = Some(Box::new(NamePermit { title: title.map(str::to_owned), epoch }));
    match op {
        Op::CreateThread(op) => CreateThread { name_permit, ..op }.into(),
        Op::UpdateThread(op) => UpdateThread { name_permit, ..op }.into(),
        Op::UpdateChannel(op) => UpdateChannel { name_permit, ..op }.into(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_delayed_command_cannot_use_a_claim_that_was_taken_over() {
    let mut shard = Shard::new();
    let claim = |shard: &mut Shard, thread, instead_of| match shard
        .run(ClaimChannelName { name: NameId([1; 16]), thread, instead_of }.into())
        .unwrap()
        .body
    {
        ReplyBody::ChannelClaim(claim) => (claim.thread, claim.number),
        other => panic!("{other:?}"),
    };
    assert_eq!(claim(&mut shard, GROUP, None), (GROUP, 1));
    assert_eq!(claim(&mut shard, PAIR, None), (GROUP, 1));
    assert_eq!(claim(&mut shard, GROUP, None), (GROUP, 2));
    assert_eq!(claim(&mut shard, PAIR, Some(1)), (GROUP, 2), "the holder has claimed the name again");
    shard.run(RevokeNamePermits { thread: GROUP }.into()).unwrap();
    assert_eq!(claim(&mut shard, PAIR, Some(2)), (PAIR, 3));
    let create = |thread| permitted(new_channel(thread, "ops", Public, &[]), Some("ops"), 0);
    assert_eq!(shard.refused(create(GROUP)), ErrorCode::ChannelNameTaken);
    shard.run(create(PAIR)).unwrap();
}

#[test]
fn only_a_new_public_name_needs_a_permit_and_it_must_be_for_that_title() {
    let mut shard = Shard::new();
    let visibility = |to| change("ann", false, ChannelChange { visibility: Some(to), ..ChannelChange::default() });
    shard.run(permitted(new_channel(GROUP, "a", Private, &[]), None, 0)).unwrap();
    shard.run(permitted(title("ann", Some("b")), None, 0)).unwrap();
    assert_eq!(shard.refused(permitted(visibility(Public), Some("a"), 0)), ErrorCode::ChannelNameTaken);
    shard.run(permitted(visibility(Public), Some("b"), 0)).unwrap();
    shard.run(permitted(visibility(Public), None, 0)).unwrap();
    assert_eq!(shard.refused(permitted(title("eve", Some("c")), None, 0)), ErrorCode::NotAMember);
    assert_eq!(shard.refused(permitted(title("ann", Some("c")), None, 0)), ErrorCode::ChannelNameTaken);
    shard.run(permitted(title("ann", Some("c")), Some("c"), 0)).unwrap();
    assert_eq!(shard.refused(permitted(title("ann", Some("B")), Some("B"), 0)), ErrorCode::ChannelNameTaken);
    shard.run(permitted(visibility(Private), None, 0)).unwrap();
}

#[test]
fn channels_without_a_claim_are_found_by_name_in_any_case() {
    let mut shard = Shard::new();
    let long = "Очень длинное название канала";
    for (id, title, visibility) in [(1, " Büro", Public), (2, long, Public), (3, "secret", Private)] {
        shard.run(new_channel(ThreadId([id; 16]), title, visibility, &[])).unwrap();
    }
    let is_used = |title: &str, except| {
        ask(
            &shard,
            NameInUseQuery { name: channel_name(title), except: ThreadId([except; 16]), after: None, tenant: None },
        )
        .unwrap()
        .found
    };
    assert!(is_used("BÜRO", 0) && is_used(&long.to_uppercase(), 0));
    assert!(!is_used("büro", 1) && !is_used("buro", 0) && !is_used(&format!("{long} 2"), 0) && !is_used("secret", 0));
}

#[test]
fn a_stored_title_is_found_by_a_name_that_looks_like_it() {
    let mut shard = Shard::new();
    let long = "the channel for the whole company and its guests";
    let marked = format!("# {long}");
    for (id, title) in [(1, "#general"), (2, "Iegal"), (3, "s\u{430}les"), (4, marked.as_str())] {
        shard.run(new_channel(ThreadId([id; 16]), title, Public, &[])).unwrap();
    }
    let is_used = |name: &str| {
        ask(&shard, NameInUseQuery { name: name.to_owned(), except: ThreadId([0; 16]), after: None, tenant: None })
            .unwrap()
            .found
    };
    assert_eq!(["general", "#general", "legal", "sales", long].map(is_used), [true; 5]);
    assert_eq!(["genera", "saies"].map(is_used), [false; 2]);
}
