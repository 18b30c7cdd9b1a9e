//! Tests of the inbox and of the view of unread messages.

use crate::channels::tests::channels::{join, new_channel};
use crate::engine::tests::*;
use crate::threads::tests::group_admin::ask;
use crate::users::tests::blocks::tell;
use crate::users::tests::deletion::settle_outbox;
use messenger_proto::activity::ActivityKind::{Mention, Reaction, Reply};
use messenger_proto::activity::{
    ActivityFilter, ActivityItem, ActivityItems, ActivityItemsQuery, ActivityKind, MarkReactionsSeen,
    ReactionsSeenQuery,
};
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::leaving::{EraseMember, LeftMessages};
use messenger_proto::own_deletions::DeleteForUser;
use messenger_proto::replies::{Audience, SendExtras, UpdateReplyThread};
use messenger_proto::unread_messages::{UnreadCursor, UnreadMessagesQuery, UnreadPlace, UnreadPlacesQuery};

const UNREAD: ActivityFilter = ActivityFilter { kind: None, unread_only: true };

/// An encrypted group of ann, bob and cid, and a pair of ann and bob.
fn world() -> Shard {
    let mut shard = Shard::new();
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob", "cid"])).unwrap();
    shard.run(create(PAIR, ThreadKind::OneToOne, "ann", &["bob"])).unwrap();
    settle_outbox(&mut shard);
    shard
}

fn mentioning(name: &str) -> Audience {
    Audience { mentions: users(&[name]), ..Audience::default() }
}

fn everyone() -> Audience {
    Audience { everyone: true, ..Audience::default() }
}

fn under(root: MessageId) -> Audience {
    Audience { root: Some(root), ..Audience::default() }
}

fn say_with(
    shard: &mut Shard,
    (thread, ttl_s): (ThreadId, Option<u32>),
    sender: &str,
    audience: Audience,
) -> MessageId {
    shard.now += 1;
    let Op::SendMessage(op) = send(thread, sender, shard.log.len() as u64) else { unreachable!() };
    let readable = shard.thread(thread, sender).unwrap().encryption.is_readable();
    let extras = SendExtras { audience, ..SendExtras::default() }.if_any();
    message(shard.run(SendMessage { readable, extras, ttl_s, ..op }.into())).id
}

fn say(shard: &mut Shard, sender: &str, audience: Audience) -> MessageId {
    say_with(shard, (GROUP, None), sender, audience)
}

fn page(shard: &Shard, filter: ActivityFilter, before: Option<MessageId>, limit: u32) -> ActivityItems {
    let seen = ask(shard, ReactionsSeenQuery { user: user("bob") }).unwrap().up_to;
    let (threads, viewer, device) = (vec![GROUP, PAIR], user("bob"), device("phone"));
    ask(shard, ActivityItemsQuery { threads, viewer, device, filter, seen, before, limit }).unwrap()
}

/// Bob's items, which must be the same for every page size.
fn items(shard: &Shard, filter: ActivityFilter) -> Vec<ActivityItem> {
    let [all, by_one, by_two] = [100, 1, 2].map(|limit| {
        let (mut all, mut before) = (Vec::new(), None);
        loop {
            let page = page(shard, filter, before, limit);
            assert!(page.items.len() <= limit as usize && !page.partial);
            all.extend(page.items);
            before = page.stopped_at;
            if before.is_none() {
                return all;
            }
        }
    });
    assert_eq!((&all, &all), (&by_one, &by_two));
    all
}

fn listed(shard: &Shard, filter: ActivityFilter) -> Vec<(ActivityKind, MessageId)> {
    items(shard, filter).iter().map(|item| (item.kind, item.message.id)).collect()
}

fn all(shard: &Shard) -> Vec<(ActivityKind, MessageId)> {
    listed(shard, ActivityFilter::default())
}

fn index_rows(shard: &Shard) -> usize {
    shard.tables.0.keys().filter(|key| key[0] == 0x50).count()
}

#[test]
fn each_kind_is_listed_newest_first_and_has_its_own_read_state() {
    let mut shard = world();
    let own = say(&mut shard, "bob", mentioning("bob"));
    let direct = say_with(&mut shard, (PAIR, None), "ann", mentioning("bob"));
    let reply = say(&mut shard, "ann", under(own));
    let both = say(&mut shard, "cid", Audience { root: Some(own), ..mentioning("bob") });
    let other = say(&mut shard, "ann", mentioning("cid"));
    say(&mut shard, "cid", under(other));
    shard.run(react("bob", own, "b", true)).unwrap();
    shard.run(react("cid", own, "c", true)).unwrap();
    let broadcast = say(&mut shard, "ann", everyone());
    let expected = [(Mention, broadcast), (Reaction, own), (Mention, both), (Reply, reply), (Mention, direct)];
    assert_eq!((all(&shard), listed(&shard, UNREAD)), (expected.to_vec(), expected.to_vec()));
    for (kind, unread_only) in ActivityKind::ALL.iter().flat_map(|kind| [(*kind, false), (*kind, true)]) {
        let of_kind: Vec<_> = expected.into_iter().filter(|item| item.0 == kind).collect();
        assert_eq!(listed(&shard, ActivityFilter { kind: Some(kind), unread_only }), of_kind);
    }

    shard.run(read("bob", broadcast)).unwrap();
    assert_eq!(listed(&shard, UNREAD), expected[1..]);
    assert_eq!(listed(&shard, ActivityFilter { kind: Some(Mention), ..UNREAD }), [(Mention, both), (Mention, direct)]);
    let reaction = items(&shard, UNREAD).remove(0);
    assert_eq!((reaction.by, reaction.emoji), (user("cid"), Emoji::new("c").ok()));
    for up_to in [reaction.id, own] {
        shard.run(MarkReactionsSeen { user: user("bob"), up_to }.into()).unwrap();
    }
    shard
        .run(UpdateReplyThread { id: own, user: user("bob"), following: None, read_up_to: Some(both) }.into())
        .unwrap();
    assert_eq!(listed(&shard, UNREAD), [(Mention, direct)]);
    let unread: Vec<_> = items(&shard, ActivityFilter::default()).iter().map(|item| item.unread).collect();
    assert_eq!(unread, [false, false, false, false, true]);
}

#[test]
fn nothing_is_listed_that_the_user_cannot_read() {
    let mut shard = world();
    let own = say(&mut shard, "bob", Audience::default());
    let [deleted, hidden, kept] = [(); 3].map(|()| say(&mut shard, "ann", mentioning("bob")));
    say_with(&mut shard, (GROUP, Some(1)), "ann", mentioning("bob"));
    let reply = say(&mut shard, "ann", under(own));
    shard.run(react("ann", own, "a", true)).unwrap();
    assert_eq!(all(&shard).len(), 6);

    shard.now += 1_000;
    shard.run(delete("ann", deleted)).unwrap();
    shard.run(delete("ann", reply)).unwrap();
    shard.run(DeleteForUser { thread: GROUP, user: user("bob"), messages: vec![hidden] }.into()).unwrap();
    shard.run(react("ann", own, "a", false)).unwrap();
    shard.run(tell("bob", 1, &["cid"])).unwrap();
    say(&mut shard, "cid", mentioning("bob"));
    say(&mut shard, "cid", under(own));
    shard.run(react("cid", own, "c", true)).unwrap();
    assert_eq!(all(&shard), [(Mention, kept)]);
    shard.run(remove("ann", "bob")).unwrap();
    assert_eq!(all(&shard), []);
}

#[test]
fn index_rows_end_with_their_message_or_user() {
    let mut shard = crate::threads::tests::group_admin::group();
    let broadcast = say(&mut shard, "ann", everyone());
    say(&mut shard, "ann", mentioning("stranger"));
    assert_eq!(index_rows(&shard), 1, "a mention of everyone is one row");
    for (name, present) in [("bob", true), ("cid", true), ("cid", false)] {
        shard.now += 1;
        shard.run(react(name, broadcast, "x", present)).unwrap();
    }
    say(&mut shard, "ann", mentioning("bob"));
    assert_eq!(index_rows(&shard), 3);
    shard.run(delete("ann", broadcast)).unwrap();
    shard.run(EraseMember { thread: GROUP, user: user("bob"), messages: LeftMessages::Erase }.into()).unwrap();
    assert_eq!(index_rows(&shard), 0);
}

#[test]
fn a_mention_of_everyone_concerns_only_those_who_were_members() {
    let mut shard = Shard::new();
    shard.run(new_channel(GROUP, "general", ChannelVisibility::Public, &[])).unwrap();
    say(&mut shard, "ann", everyone());
    shard.run(join("bob")).unwrap();
    let later = say(&mut shard, "ann", everyone());
    assert_eq!(all(&shard), [], "the shard does not know bob's blocks yet");
    settle_outbox(&mut shard);
    assert_eq!(all(&shard), [(Mention, later)]);
}

#[test]
fn a_long_run_of_hidden_items_ends_the_page_and_hides_nothing_behind_it() {
    let mut shard = world();
    let first = say(&mut shard, "ann", mentioning("bob"));
    shard.run(tell("bob", 1, &["cid"])).unwrap();
    for _ in 0..501 {
        say(&mut shard, "cid", mentioning("bob"));
    }
    let cut = page(&shard, UNREAD, None, 50);
    assert!(cut.items.is_empty() && cut.stopped_at.is_some());
    assert_eq!(all(&shard), [(Mention, first)]);
}

fn places(shard: &Shard, cursor: Option<UnreadCursor>) -> Vec<UnreadPlace> {
    ask(shard, UnreadPlacesQuery { threads: vec![GROUP, PAIR], viewer: user("bob"), cursor, limit: 9 }).unwrap().places
}

#[test]
fn the_unread_view_has_the_first_messages_that_count_and_keeps_its_order() {
    let mut shard = world();
    let root = say(&mut shard, "bob", Audience::default());
    say(&mut shard, "ann", under(root));
    let deleted = say(&mut shard, "ann", Audience::default());
    shard.run(delete("ann", deleted)).unwrap();
    shard.run(tell("bob", 1, &["cid"])).unwrap();
    say(&mut shard, "cid", Audience::default());
    assert_eq!(places(&shard, None), []);

    say_with(&mut shard, (GROUP, Some(1)), "ann", Audience::default());
    let sent = [(); 12].map(|()| say(&mut shard, "ann", Audience::default()));
    say_with(&mut shard, (PAIR, None), "ann", Audience::default());
    shard.now += 1_000;
    let query = UnreadMessagesQuery { threads: vec![GROUP], viewer: user("bob"), device: device("phone") };
    let found = ask(&shard, query).unwrap().threads.remove(0);
    assert_eq!((found.unread, found.messages.iter().map(|message| message.id).collect()), (12, sent[..10].to_vec()));

    let [pair, group] = places(&shard, None)[..] else { panic!("both threads are unread") };
    assert_eq!((pair.thread, group.thread), (PAIR, GROUP));
    let last = say(&mut shard, "ann", Audience::default());
    assert_eq!(places(&shard, Some(UnreadCursor { as_of: pair.active_at, after: pair })), [group]);
    shard.run(read("bob", last)).unwrap();
    assert_eq!(places(&shard, None), [pair]);
}

#[test]
fn the_message_of_a_reaction_has_only_that_reaction() {
    let mut shard = world();
    let [first, second] = [(); 2].map(|()| say(&mut shard, "bob", Audience::default()));
    let added = [("ann", first, "a"), ("cid", first, "a"), ("cid", second, "b"), ("cid", first, "c")];
    for (name, id, emoji) in added {
        shard.run(react(name, id, emoji, true)).unwrap();
    }
    let found = items(&shard, ActivityFilter::default());
    assert_eq!(found.len(), added.len());
    for (name, id, emoji) in added {
        let item = found.iter().find(|item| item.by == user(name) && item.emoji == Emoji::new(emoji).ok()).unwrap();
        let [reaction] = &item.message.reactions[..] else { panic!("{item:?} has other reactions") };
        assert_eq!(
            (item.message.id, reaction.emoji.as_str(), &reaction.by, reaction.at.len()),
            (id, emoji, &users(&[name]), 1)
        );
    }
}
