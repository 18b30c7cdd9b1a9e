//! Tests of joining and leaving a channel through a group.

use crate::channels::tests::channels::{archived, change, join, members, new_channel};
use crate::engine::rows::head::{HeadKey, HeadRow};
use crate::engine::rows::key::Key;
use crate::engine::tests::*;
use crate::threads::tests::group_admin::ask;
use crate::users::tests::deletion::settle_outbox;
use messenger_proto::channel::{ChannelVisibility, members_max};
use messenger_proto::group_sync::FollowGroups;
use messenger_proto::model::Role;
use messenger_proto::thread_policy::SetBan;
use messenger_proto::wire::Wire;

/// A channel whose admin is ann.
fn channel() -> Shard {
    let mut shard = Shard::new();
    shard.run(new_channel(GROUP, "General", ChannelVisibility::Public, &["bob"])).unwrap();
    shard
}

/// Returns the number of joins that a limit prevented.
fn follow(shard: &mut Shard, join: &[&str], leave: &[&str]) -> u32 {
    let op = FollowGroups { thread: GROUP, revision: 5, join: users(join), leave: users(leave) };
    let ReplyBody::GroupsFollowed(reply) = shard.run(op.into()).unwrap().body else { panic!() };
    reply.skipped
}

/// The participants, admins first and then in order of joining.
fn participants(shard: &mut Shard, viewer: &str) -> Vec<UserId> {
    settle_outbox(shard);
    ask(shard, members(viewer, 100)).unwrap().participants.into_iter().map(|member| member.user).collect()
}

#[test]
fn a_group_ends_only_a_stay_that_a_group_began() {
    let mut shard = channel();
    assert_eq!(follow(&mut shard, &["bob", "cid", "dan"], &[]), 0);
    shard.run(remove("dan", "dan")).unwrap();
    shard.run(join("dan")).unwrap();
    follow(&mut shard, &[], &["bob", "cid", "dan", "eve"]);
    assert_eq!(participants(&mut shard, "ann"), users(&["ann", "bob", "dan"]));
}

#[test]
fn a_removed_member_returns_only_after_leaving_the_group_and_a_banned_one_never() {
    let mut shard = channel();
    shard.run(SetBan { thread: GROUP, actor: user("ann"), user: user("eve"), banned: true }.into()).unwrap();
    assert_eq!(follow(&mut shard, &["cid", "eve"], &[]), 0);
    shard.run(remove("ann", "cid")).unwrap();
    follow(&mut shard, &["cid", "eve"], &[]);
    assert_eq!(participants(&mut shard, "ann"), users(&["ann", "bob"]));
    follow(&mut shard, &["cid", "eve"], &["cid", "eve"]);
    assert_eq!(participants(&mut shard, "ann"), users(&["ann", "bob", "cid"]));
}

#[test]
fn a_full_or_archived_channel_counts_the_skipped_and_still_lets_members_leave() {
    let mut shard = channel();
    let key = HeadKey { thread: GROUP };
    let head = crate::engine::rows::expect(&shard.tables, &key).unwrap();
    let almost_full = HeadRow { members: u32::try_from(members_max(false) - 1).unwrap(), ..head };
    shard.tables.0.insert(key.encode(), almost_full.to_wire().into());
    assert_eq!(follow(&mut shard, &["cid", "dan", "eve"], &[]), 2);
    shard.run(change("ann", false, archived(true))).unwrap();
    assert_eq!(follow(&mut shard, &["dan"], &["cid"]), 1);
    assert_eq!(participants(&mut shard, "ann"), users(&["ann", "bob"]));
}

#[test]
fn the_last_admin_leaves_with_the_group_and_another_member_becomes_admin() {
    let mut shard = channel();
    follow(&mut shard, &["cid", "dan"], &[]);
    for name in ["ann", "bob"] {
        shard.run(remove(name, name)).unwrap();
    }
    follow(&mut shard, &[], &["cid"]);
    settle_outbox(&mut shard);
    let left = ask(&shard, members("dan", 100)).unwrap().participants;
    assert_eq!(left.iter().map(|it| (it.user.as_str(), it.role)).collect::<Vec<_>>(), [("dan", Role::Admin)]);
}

#[test]
fn an_earlier_revision_is_rejected() {
    let mut shard = channel();
    follow(&mut shard, &[], &[]);
    let stale = FollowGroups { thread: GROUP, revision: 4, join: users(&["cid"]), leave: Vec::new() };
    assert_eq!(shard.refused(stale.into()), ErrorCode::Conflict);
}
