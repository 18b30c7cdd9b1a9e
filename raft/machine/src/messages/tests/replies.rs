//! Tests of whom mentions and replies notify, and of the rows that they leave.

use crate::engine::rule::Lookup;
use crate::engine::tests::*;
use crate::notifications::tests::wake::{bursts, jobs, world_in};
use crate::threads::tests::group_admin::ask;
use crate::users::tests::deletion::settle_outbox;
use messenger_proto::channel::{ChannelSettings, ChannelVisibility};
use messenger_proto::channel_wake::{WAKE_CHANNEL, WAKE_PAGE_MAX, WakePage, WakePageAnswer, WakePageQuery};
use messenger_proto::inbox::{SetThreadSettings, TimeChange};
use messenger_proto::leaving::{EraseMember, LeftMessages};
use messenger_proto::metadata::{Metadata, MetadataEntry};
use messenger_proto::model::Encryption;
use messenger_proto::own_deletions::DeleteForUser;
use messenger_proto::push::{PushPlatform, PushTarget, SetPushTarget};
use messenger_proto::replies::{
    Audience, FOLLOWED_ROOTS_MAX, FollowedQuery, ReplyThreadQuery, SendExtras, UpdateReplyThread,
};
use messenger_proto::unread::UnreadQuery;
use messenger_proto::unread_messages::UnreadMessagesQuery;
use messenger_proto::wake::{Notify, ToWakeQuery, WAKE, WAKE_AFTER_MS, WITHDRAW};
use messenger_proto::wire::Wire;

fn mentioning(names: &[&str]) -> Audience {
    Audience { mentions: users(names), ..Audience::default() }
}

fn under(root: MessageId) -> Audience {
    Audience { root: Some(root), ..Audience::default() }
}

fn sending(shard: &Shard, sender: &str, extras: SendExtras) -> Op {
    let Op::SendMessage(op) = send(GROUP, sender, shard.log.len() as u64) else { unreachable!() };
    let readable = shard.thread(GROUP, sender).unwrap().encryption.is_readable();
    SendMessage { readable, extras: extras.if_any(), ..op }.into()
}

/// Sends a message in a burst of its own.
fn say(shard: &mut Shard, sender: &str, audience: Audience) -> MessageId {
    shard.now += WAKE_AFTER_MS;
    let op = sending(shard, sender, SendExtras { audience, ..SendExtras::default() });
    message(shard.run(op)).id
}

/// How the latest burst of the group notifies bob, if it does.
fn notifies_bob(shard: &Shard) -> Option<Notify> {
    let query = ToWakeQuery { thread: GROUP, burst: bursts(shard).pop().unwrap(), user: None };
    let Ok(Answer::ToWake(answer)) = shard.ask(&query.into()) else { panic!("no answer") };
    answer.members.first().map(|found| found.notify)
}

fn follow(name: &str, root: MessageId, following: bool) -> Op {
    UpdateReplyThread { id: root, user: user(name), following: Some(following), read_up_to: None }.into()
}

fn settings(name: &str) -> SetThreadSettings {
    let (muted_until, archived, favourite, hidden, state, marked_unread) = (None, None, None, None, None, None);
    SetThreadSettings {
        thread: GROUP,
        user: user(name),
        muted_until,
        archived,
        favourite,
        hidden,
        state,
        marked_unread,
        level: None,
    }
}

/// A channel of ann and of members named m000, m001 and so on, each of whom has a push target.
fn channel(members: usize) -> Shard {
    let mut shard = Shard::new();
    let Op::CreateThread(op) = create(GROUP, ThreadKind::Channel, "ann", &[]) else { unreachable!() };
    let channel = Some(ChannelSettings {
        visibility: ChannelVisibility::Public,
        is_default: false,
        archived: false,
        hides_members: false,
    });
    shard.run(CreateThread { encryption: Encryption::Server, channel, ..op }.into()).unwrap();
    for name in (0..members).map(|number| format!("m{number:03}")) {
        let (platform, address) = (PushPlatform::Android, name.clone());
        let target = PushTarget { platform, address, keys: None, app_version: None, registered_at: Millis(1) };
        shard.run(SetPushTarget { user: user(&name), device: device("phone"), target }.into()).unwrap();
        shard.run(add("ann", &[name.as_str()])).unwrap();
    }
    settle_outbox(&mut shard);
    shard
}

/// All pages of the latest job of the channel.
fn pages(shard: &Shard) -> Vec<WakePageAnswer> {
    let mut page = WakePage::decode_from(jobs(shard, &WAKE_CHANNEL).pop().unwrap().payload).unwrap();
    let mut pages = Vec::new();
    loop {
        let query = WakePageQuery { thread: GROUP, page: page.clone() };
        let Ok(Answer::WakePage(answer)) = shard.ask(&query.into()) else { panic!("no answer") };
        page.after.clone_from(&answer.next);
        pages.push(answer);
        if page.after.is_none() {
            return pages;
        }
    }
}

fn woken(shard: &Shard) -> Vec<UserId> {
    pages(shard).into_iter().flat_map(|page| page.wake).map(|found| found.user).collect()
}

#[test]
fn a_mention_notifies_in_a_muted_group() {
    let mut shard = world_in(Shard::new());
    let muted_until = Some(TimeChange { to: Some(Millis(u64::MAX)) });
    shard.run(SetThreadSettings { muted_until, ..settings("bob") }.into()).unwrap();
    say(&mut shard, "ann", mentioning(&["cid"]));
    assert_eq!(notifies_bob(&shard), None);
    say(&mut shard, "ann", mentioning(&["bob"]));
    assert_eq!(notifies_bob(&shard), Some(Notify::Urgent));
    say(&mut shard, "ann", Audience { everyone: true, ..Audience::default() });
    assert_eq!(notifies_bob(&shard), Some(Notify::Urgent));
}

#[test]
fn a_mention_after_many_messages_is_counted_and_notifies() {
    let mut shard = world_in(Shard::new());
    let muted_until = Some(TimeChange { to: Some(Millis(u64::MAX)) });
    shard.run(SetThreadSettings { muted_until, ..settings("bob") }.into()).unwrap();
    for audience in std::iter::repeat_n(Audience::default(), 1_100).chain([mentioning(&["bob"])]) {
        let op = sending(&shard, "ann", SendExtras { audience, ..SendExtras::default() });
        shard.run(op).unwrap();
    }
    assert_eq!((bursts(&shard).len(), notifies_bob(&shard)), (1, Some(Notify::Urgent)));
    let summary = crate::users::tests::hidden::summary(&shard, "bob").unwrap();
    assert_eq!((summary.unread, summary.attention.unwrap().mentions), (999, 1));
}

fn say_many(shard: &mut Shard, sender: &str, audience: &Audience, count: usize) {
    for _ in 0..count {
        let op = sending(shard, sender, SendExtras { audience: audience.clone(), ..SendExtras::default() });
        shard.run(op).unwrap();
    }
}

/// Bob's unread messages and replies, and whether they are lower bounds. The thread list and the totals must agree.
fn counts_of_bob(shard: &Shard) -> (u32, u32, bool) {
    let listed = crate::users::tests::hidden::summary(shard, "bob").unwrap();
    let totals = ask(shard, UnreadQuery { viewer: user("bob"), threads: vec![GROUP] }).unwrap();
    assert_eq!((totals.threads[0].unread, totals.threads[0].attention), (listed.unread, listed.attention));
    let attention = listed.attention.unwrap_or_default();
    (listed.unread, attention.replies, attention.partial)
}

#[test]
fn messages_after_many_replies_are_counted_or_the_count_is_partial() {
    let mut shard = world_in(Shard::new());
    let root = say(&mut shard, "ann", Audience::default());
    shard.run(read_in(GROUP, "bob", root)).unwrap();
    let with_messages = |shard: &Shard| {
        let query = UnreadMessagesQuery { threads: vec![GROUP], viewer: user("bob"), device: device("phone") };
        let found = query.look_up(&shard.tables, Millis(shard.now)).ok().unwrap().threads.remove(0);
        (found.unread, found.messages.len(), found.partial)
    };
    say_many(&mut shard, "ann", &under(root), 10_000);
    say_many(&mut shard, "ann", &Audience::default(), 2);
    assert_eq!((counts_of_bob(&shard), with_messages(&shard)), ((2, 0, false), (2, 2, false)));
    say_many(&mut shard, "ann", &under(root), 1_000);
    assert_eq!((counts_of_bob(&shard), with_messages(&shard)), ((0, 0, true), (0, 0, true)));
}

#[test]
fn a_count_skips_the_runs_of_replies_that_mention_no_one() {
    let mut shard = world_in(Shard { version: messenger_proto::feature::Feature::ReplyRuns.version(), ..Shard::new() });
    let root = say(&mut shard, "ann", Audience::default());
    let mut markers = vec![root];
    for audience in [Audience::default(), Audience { everyone: true, ..under(root) }, Audience::default()] {
        say_many(&mut shard, "ann", &under(root), 50);
        markers.push(say(&mut shard, "ann", under(root)));
        say_many(&mut shard, "ann", &under(root), 50);
        say(&mut shard, "ann", audience);
    }
    say_many(&mut shard, "ann", &under(root), 100);
    let expected = [(2, 1, 3), (2, 1, 3), (1, 1, 2), (1, 0, 1)];
    for (marker, expected) in markers.into_iter().zip(expected) {
        let view = crate::threads::view::View::find(&shard.tables, GROUP, &user("bob")).unwrap().unwrap();
        let read = shard.history(GROUP, "bob").unwrap().into_iter().find(|message| message.id == marker).unwrap().seq;
        let counted = crate::threads::list::unread(&view, &user("bob"), read).unwrap();
        assert_eq!((counted.unread, counted.attention.unwrap_or_default().mentions, counted.rows), expected);
    }
}

#[test]
fn a_count_that_reaches_its_maximum_is_partial_only_if_more_follow() {
    for has_root in [false, true] {
        let mut shard = world_in(Shard::new());
        let root = say(&mut shard, "bob", Audience::default());
        shard.run(read_in(GROUP, "bob", root)).unwrap();
        let (audience, unread, replies) = if has_root { (under(root), 0, 999) } else { (Audience::default(), 999, 0) };
        for (count, partial) in [(999, false), (1, true)] {
            say_many(&mut shard, "ann", &audience, count);
            assert_eq!(counts_of_bob(&shard), (unread, replies, partial));
        }
    }
}

#[test]
fn a_reply_under_an_old_root_is_counted_or_the_result_is_partial() {
    let mut shard = world_in(Shard::new());
    let oldest = say(&mut shard, "bob", Audience::default());
    shard.run(read_in(GROUP, "bob", oldest)).unwrap();
    say(&mut shard, "ann", under(oldest));
    for (roots, replies, partial) in [(FOLLOWED_ROOTS_MAX - 1, 1, false), (1, 0, true)] {
        for _ in 0..roots {
            let op = sending(&shard, "bob", SendExtras::default());
            let root = message(shard.run(op)).id;
            shard.run(follow("bob", root, true)).unwrap();
        }
        assert_eq!(counts_of_bob(&shard), (0, replies, partial));
        let query = FollowedQuery {
            threads: vec![GROUP],
            viewer: user("bob"),
            device: device("phone"),
            before: None,
            limit: 9,
        };
        let followed = ask(&shard, query).unwrap();
        assert_eq!((followed.threads.len(), followed.partial), (replies as usize, partial));
    }
}

/// A member's unread mentions and unread replies.
fn attention(shard: &mut Shard, name: &str) -> (u32, u32) {
    settle_outbox(shard);
    let attention = crate::users::tests::hidden::summary(shard, name).unwrap().attention.unwrap_or_default();
    (attention.mentions, attention.replies)
}

#[test]
fn a_mention_under_a_root_from_before_a_join_counts_until_the_thread_is_read() {
    let mut shard = world_in(Shard::new());
    shard.run(remove("cid", "cid")).unwrap();
    let root = say(&mut shard, "ann", Audience::default());
    shard.run(add("ann", &["cid", "dan"])).unwrap();
    say(&mut shard, "ann", under(root));
    let first = say(&mut shard, "ann", Audience { mentions: users(&["bob", "cid", "dan"]), ..under(root) });
    let last = say(&mut shard, "ann", Audience { everyone: true, ..under(root) });
    assert_eq!(["bob", "cid", "dan"].map(|name| attention(&mut shard, name)), [(2, 2), (2, 0), (2, 0)]);
    shard.run(read("cid", first)).unwrap();
    shard.run(read("dan", last)).unwrap();
    assert_eq!(["cid", "dan"].map(|name| attention(&mut shard, name)), [(1, 0), (0, 0)]);
    shard.run(delete("ann", last)).unwrap();
    assert_eq!(attention(&mut shard, "cid"), (0, 0));
}

#[test]
fn a_mention_from_an_earlier_membership_counts_after_many_messages() {
    let mut shard = world_in(Shard::new());
    for audience in std::iter::repeat_n(Audience::default(), 1_000).chain([mentioning(&["bob"])]) {
        let op = sending(&shard, "ann", SendExtras { audience, ..SendExtras::default() });
        shard.run(op).unwrap();
    }
    shard.run(remove("bob", "bob")).unwrap();
    shard.run(add("ann", &["bob"])).unwrap();
    assert_eq!(attention(&mut shard, "bob"), (1, 0));
}

#[test]
fn replies_from_before_a_member_rejoined_a_channel_are_not_unread() {
    let mut shard = channel(1);
    let root = say(&mut shard, "m000", Audience::default());
    let mention = || Audience { mentions: users(&["m000"]), ..under(root) };
    say(&mut shard, "ann", under(root));
    shard.run(remove("m000", "m000")).unwrap();
    say(&mut shard, "ann", mention());
    shard.run(add("ann", &["m000"])).unwrap();
    assert_eq!(attention(&mut shard, "m000"), (0, 0));
    say(&mut shard, "ann", mention());
    assert_eq!(attention(&mut shard, "m000"), (1, 1));
}

#[test]
fn a_reply_notifies_a_follower_until_it_is_read() {
    let mut shard = world_in(Shard::new());
    let root = say(&mut shard, "ann", Audience::default());
    say(&mut shard, "cid", under(root));
    assert_eq!(notifies_bob(&shard), None);
    shard.run(follow("bob", root, true)).unwrap();
    let reply = say(&mut shard, "cid", under(root));
    assert_eq!(notifies_bob(&shard), Some(Notify::Normal));

    let (withdrawals, rev) = (jobs(&shard, &WITHDRAW).len(), shard.thread(GROUP, "ann").unwrap().rev);
    shard
        .run(UpdateReplyThread { id: root, user: user("bob"), following: None, read_up_to: Some(reply) }.into())
        .unwrap();
    assert_eq!((notifies_bob(&shard), jobs(&shard, &WITHDRAW).len()), (None, withdrawals + 1));
    assert_eq!(shard.thread(GROUP, "ann").unwrap().rev, rev, "other members have nothing to process");
}

#[test]
fn a_channel_notifies_only_mentioned_users_and_followers() {
    let mut shard = channel(4);
    let root = say(&mut shard, "m000", Audience::default());
    assert_eq!((jobs(&shard, &WAKE).len(), jobs(&shard, &WAKE_CHANNEL).len()), (0, 0));
    let mention = say(&mut shard, "ann", mentioning(&["m001", "stranger"]));
    assert_eq!(woken(&shard), users(&["m001"]));

    shard.now += WAKE_AFTER_MS;
    shard.run(delete("ann", mention)).unwrap();
    let withdrawn: Vec<_> =
        pages(&shard).remove(0).withdraw.into_iter().map(|found| (found.user, found.deleted)).collect();
    assert_eq!((withdrawn, jobs(&shard, &WITHDRAW).len()), (vec![(user("m001"), Some(mention))], 0));

    shard.run(follow("m002", root, true)).unwrap();
    say(&mut shard, "ann", under(root));
    assert_eq!(woken(&shard), users(&["m000", "m002"]));
    shard.run(follow("m000", root, false)).unwrap();
    shard.run(remove("m002", "m002")).unwrap();
    say(&mut shard, "ann", Audience { mentions: users(&["m003"]), ..under(root) });
    assert_eq!(woken(&shard), users(&["m003"]));
}

#[test]
fn a_mention_of_everyone_is_paged_and_writes_the_same_rows_in_any_channel() {
    let new_rows = |shard: &mut Shard| {
        let before = shard.tables.0.len();
        say(shard, "ann", Audience { everyone: true, ..Audience::default() });
        shard.tables.0.len() - before
    };
    let (mut small, mut large) = (channel(2), channel(WAKE_PAGE_MAX + 10));
    assert_eq!(new_rows(&mut small), new_rows(&mut large));
    let everyone: Vec<UserId> = (0..WAKE_PAGE_MAX + 10).map(|number| user(&format!("m{number:03}"))).collect();
    assert_eq!((pages(&large).len(), woken(&large)), (2, everyone));
}

#[test]
fn metadata_is_erased_from_the_rows_with_its_message() {
    let mut shard = channel(1);
    let metadata = Some(Metadata { entries: vec![MetadataEntry { key: "note".into(), json: "\"canary\"".into() }] });
    let op = sending(&shard, "ann", SendExtras { metadata, ..SendExtras::default() });
    let id = message(shard.run(op)).id;
    let copies = |shard: &Shard| shard.tables.0.values().filter(|row| row.windows(6).any(|at| at == b"canary")).count();
    assert_eq!(copies(&shard), 1);
    shard.run(delete("ann", id)).unwrap();
    assert_eq!(copies(&shard), 0);
}

#[test]
fn a_deleted_user_leaves_no_follows_or_deletions() {
    let mut shard = world_in(Shard::new());
    let root = say(&mut shard, "bob", Audience::default());
    let reply = say(&mut shard, "bob", under(root));
    shard.run(DeleteForUser { thread: GROUP, user: user("bob"), messages: vec![reply] }.into()).unwrap();
    let personal = |shard: &Shard| shard.tables.0.keys().filter(|key| (0xe2..=0xe5).contains(&key[0])).count();
    assert_eq!(personal(&shard), 4);
    shard.run(EraseMember { thread: GROUP, user: user("bob"), messages: LeftMessages::Erase }.into()).unwrap();
    assert_eq!(personal(&shard), 0);
}

#[test]
fn a_mention_of_everyone_in_a_reply_counts_once_until_it_is_read() {
    let mut shard = world_in(Shard::new());
    let root = say(&mut shard, "ann", Audience::default());
    let everyone = || Audience { everyone: true, ..under(root) };
    let first = say(&mut shard, "cid", everyone());
    let second = say(&mut shard, "cid", everyone());
    assert_eq!(["ann", "bob", "cid"].map(|name| attention(&mut shard, name)), [(2, 2), (2, 0), (0, 0)]);
    shard.run(read("bob", first)).unwrap();
    assert_eq!(attention(&mut shard, "bob"), (1, 0));
    for name in ["ann", "bob"] {
        let op = UpdateReplyThread { id: root, user: user(name), following: None, read_up_to: Some(second) };
        shard.run(op.into()).unwrap();
    }
    shard.run(follow("ann", root, false)).unwrap();
    assert_eq!(["ann", "bob"].map(|name| attention(&mut shard, name)), [(0, 0); 2]);
    let third = say(&mut shard, "cid", everyone());
    assert_eq!(["ann", "bob"].map(|name| attention(&mut shard, name)), [(1, 0); 2]);
    shard.run(delete("cid", third)).unwrap();
    assert_eq!(attention(&mut shard, "bob"), (0, 0));
}

/// The count and the last reply of the thread's first message. Its reply thread must have the same count.
fn remaining(shard: &Shard, name: &str) -> Option<(u64, MessageId)> {
    let root = shard.history(GROUP, name).unwrap().remove(0);
    let replies = root.extras.and_then(|extras| extras.replies);
    let state = ask(shard, ReplyThreadQuery { id: root.id, viewer: user(name), device: device("phone") }).unwrap();
    assert_eq!(state.replies.unwrap().count, replies.map_or(0, |replies| replies.count));
    replies.map(|replies| (replies.count, replies.last))
}

#[test]
fn reply_counts_omit_replies_after_any_kind_of_deletion() {
    for version in [VERSION_10, Version::FLOOR] {
        let mut shard = world_in(Shard { version, ..Shard::new() });
        let root = say(&mut shard, "ann", Audience::default());
        let ids = ["cid", "bob", "bob"].map(|name| say(&mut shard, name, under(root)));
        shard.run(delete("bob", ids[2])).unwrap();
        shard.version = Version::FLOOR;
        shard.run(delete("bob", ids[2])).unwrap();
        assert_eq!(remaining(&shard, "ann"), Some((2, ids[1])));
        shard.run(DeleteForUser { thread: GROUP, user: user("bob"), messages: vec![ids[1]] }.into()).unwrap();
        assert_eq!(["ann", "bob"].map(|name| remaining(&shard, name)), [Some((2, ids[1])), Some((1, ids[0]))]);
        shard.run(delete("ann", ids[1])).unwrap();
        assert_eq!(["ann", "bob"].map(|name| remaining(&shard, name)), [Some((1, ids[0])); 2]);
        shard.run(EraseMember { thread: GROUP, user: user("cid"), messages: LeftMessages::Erase }.into()).unwrap();
        assert_eq!(remaining(&shard, "ann"), None);

        let Op::SendMessage(op) = send_for("ann", 999, 60) else { unreachable!() };
        let op = SendMessage { extras: SendExtras { audience: under(root), ..SendExtras::default() }.if_any(), ..op };
        let expiring = message(shard.run(op.clone().into()));
        assert_eq!(expiring.extras.unwrap().reply_number, 4);
        shard.now += 60_000;
        let due = crate::messages::disappear::due_messages(&shard.tables, 1).unwrap();
        shard.run(expire(due)).unwrap();
        assert_eq!(remaining(&shard, "ann"), None);
        let (id, retention) = (CommandId([1; 16]), Retention::Keyed);
        shard.command(Command { id, retention, body_hash: 1, nonce: 0, bearer: None, op: op.into() }).unwrap();
        assert_eq!(remaining(&shard, "ann"), Some((1, expiring.id)), "a resend restores it");
    }
}
