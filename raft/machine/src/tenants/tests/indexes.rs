//! Tests of what is found without membership, and of a backend's access without a member row.

use super::fixtures::*;
use crate::channels::tests::channels::{directory, members, preview};
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::files::tests::assets::{attach, upload};
use crate::search::message_search::{ViewerAccess, searched_threads};
use crate::search::tests::people::called;
use crate::threads::rows::member::MemberKey;
use crate::threads::tests::group_admin::ask;
use messenger_proto::asset::AssetId;
use messenger_proto::channel::ChannelVisibility::{self, Private, Public};
use messenger_proto::channel::{ChannelSettings, ChannelsQuery, DefaultChannelsQuery};
use messenger_proto::channel_names::NameInUseQuery;
use messenger_proto::group_sync::ChannelTitlesQuery;
use messenger_proto::message_batch::{BatchedSend, SendMessages};
use messenger_proto::message_search::{Criteria, PublicAccess};
use messenger_proto::profile::{NameWord, PeopleDirectoryQuery, SearchUsers};
use messenger_proto::thread_deletion::{ContinueThreadDeletion, DeleteThread};
use messenger_proto::thread_policy::{BansQuery, SetBan};

/// A default channel that is titled `Secret` and hides its members.
fn channel(thread: ThreadId, creator: &str, others: &[&str], visibility: ChannelVisibility) -> Op {
    let channel = Some(ChannelSettings { visibility, is_default: true, archived: false, hides_members: true });
    CreateThread { channel, ..readable(thread, ThreadKind::Channel, creator, others) }.into()
}

fn listed(shard: &Shard, viewer: &str) -> Vec<ThreadId> {
    let page = ask(shard, ChannelsQuery { viewer: user(viewer), ..directory(&[], 10) }).unwrap();
    page.channels.iter().map(|channel| channel.entry.id).collect()
}

fn is_name_used(shard: &Shard, viewer: &str) -> bool {
    let query =
        NameInUseQuery { name: "secret".into(), except: ThreadId([0; 16]), after: None, tenant: user(viewer).tenant() };
    ask(shard, query).unwrap().found
}

fn delete_now(actor: &str) -> Op {
    DeleteThread { thread: GROUP, actor: user(actor), as_server_admin: true, erases_now: true }.into()
}

#[test]
fn people_are_found_only_in_their_tenant_and_a_backend_never() {
    let mut shard = shard();
    for name in ["a:u1", "a:u2", "ab:u1", "u1", BACKEND, "ops!"] {
        shard.run(called(name, &["ann"])).unwrap();
    }
    let find = |shard: &Shard, viewer: &str| {
        let words = vec![NameWord::new("an").unwrap()];
        let search = SearchUsers { words, terms: Vec::new(), viewer: user(viewer), after: None, limit: 10 };
        let found = ask(shard, search).unwrap().found;
        let (mut paged, mut after) = (Vec::new(), None);
        loop {
            let page = ask(shard, PeopleDirectoryQuery { viewer: user(viewer), after, limit: 1 }).unwrap();
            paged.extend(page.found);
            after = page.searched_to;
            if after.is_none() {
                break;
            }
        }
        let found: Vec<UserId> = found.into_iter().map(|place| place.user).collect();
        (found, paged.into_iter().map(|place| place.user).collect::<Vec<_>>())
    };
    let both = |names: &[&str]| (users(names), users(names));
    assert_eq!(find(&shard, "a:eve"), both(&["a:u1", "a:u2"]));
    assert_eq!(find(&shard, "ab:eve"), both(&["ab:u1"]));
    assert_eq!(find(&shard, "eve"), both(&["u1"]));
    assert_eq!(find(&shard, "b:eve"), both(&[]));
    shard.run(called("a:u1", &["zoe"])).unwrap();
    assert_eq!(find(&shard, BACKEND), (users(&["a:u2"]), users(&["a:u2", "a:u1"])));
}

#[test]
fn channels_and_their_names_belong_to_one_tenant() {
    let mut shard = shard();
    shard.run(channel(GROUP, "a:ann", &[], Public)).unwrap();
    assert_eq!(["a:eve", "b:eve", "eve"].map(|viewer| is_name_used(&shard, viewer)), [true, false, false]);
    shard.run(channel(PAIR, "ann", &[], Public)).unwrap();
    assert_eq!(["a:eve", "b:eve", "eve"].map(|viewer| listed(&shard, viewer)), [vec![GROUP], vec![], vec![PAIR]]);
    assert_eq!(ask(&shard, DefaultChannelsQuery {}).unwrap().threads, [PAIR]);
    let titles = ask(&shard, ChannelTitlesQuery { threads: vec![GROUP, PAIR] }).unwrap().channels;
    assert_eq!(titles.iter().map(|channel| channel.thread).collect::<Vec<_>>(), [PAIR]);
}

#[test]
fn a_deleted_channel_is_not_listed_and_keeps_its_name_until_it_is_erased() {
    for owner in ["a:ann", "ann"] {
        let mut shard = shard();
        shard.run(channel(GROUP, owner, &[], Public)).unwrap();
        shard.run(delete_now(owner)).unwrap();
        assert_eq!((listed(&shard, owner), is_name_used(&shard, owner)), (vec![], true));
        assert!(ask(&shard, DefaultChannelsQuery {}).unwrap().threads.is_empty());
        for _ in 0..10 {
            shard.run(ContinueThreadDeletion { thread: GROUP, held_members: Vec::new() }.into()).unwrap();
        }
        assert_eq!((listed(&shard, owner), is_name_used(&shard, owner)), (vec![], false));
    }
}

#[test]
fn a_search_reads_only_the_public_channels_of_its_tenant_that_are_not_deleted() {
    let mut shard = shard();
    shard.run(channel(GROUP, "a:ann", &[], Public)).unwrap();
    let sent = message(shard.run(text(GROUP, "a:ann", 1)));
    let search = |shard: &Shard, viewer: &str| {
        let query = SearchMessages {
            viewer: user(viewer),
            device: device("phone"),
            threads: Vec::new(),
            is_explicit: false,
            criteria: Criteria::default(),
            after: None,
            limit: 10,
            public: Some(PublicAccess { blocked: Vec::new() }),
        };
        let mut access = ViewerAccess::new(&shard.tables, &query, Millis(shard.now)).unwrap();
        let is_readable = access.message(GROUP, sent.seq).unwrap().is_some();
        (searched_threads(&shard.tables, &query).unwrap().0, is_readable)
    };
    assert_eq!(search(&shard, "a:eve"), (vec![GROUP], true));
    assert_eq!([search(&shard, "b:eve"), search(&shard, "eve")], [(vec![], false), (vec![], false)]);
    shard.run(delete_now("a:ann")).unwrap();
    assert!(!search(&shard, "a:eve").1 && !search(&shard, "a:ann").1);
}

#[test]
fn a_file_of_another_tenant_has_the_error_of_an_unknown_one() {
    let mut shard = shard();
    let file = upload(&mut shard, 10);
    let foreign = shard.run(attach(file, "a:ann", true)).unwrap_err();
    assert_eq!(foreign, shard.run(attach(AssetId(1), "a:ann", true)).unwrap_err());
    shard.run(attach(file, "bob", true)).unwrap();
}

#[test]
fn a_batch_for_a_thread_of_another_tenant_has_the_error_of_an_unknown_thread() {
    let mut shard = with_group();
    let [foreign, unknown] = [GROUP, PAIR].map(|thread| {
        let Op::SendMessage(message) = text(thread, "b:ann", 1) else { unreachable!() };
        let items = vec![BatchedSend { id: CommandId([1; 16]), body_hash: 1, message }];
        shard.run(SendMessages { thread, items }.into()).unwrap_err()
    });
    assert_eq!(foreign, unknown);
}

#[test]
fn a_backend_reads_and_moderates_a_private_channel_without_a_member_row() {
    let mut shard = shard();
    shard.run(channel(GROUP, "a:ann", &["a:bob", "a:cid"], Private)).unwrap();
    let sent = message(shard.run(text(GROUP, "a:bob", 1)));
    assert_eq!(ask(&shard, preview("a:eve", &[])).unwrap_err(), ErrorCode::NotFound);
    assert_eq!(ask(&shard, preview("b:ops!", &[])).unwrap_err(), ErrorCode::NotFound);
    assert_eq!(ask(&shard, preview(BACKEND, &[])).unwrap().messages[0].id, sent.id);
    assert_eq!(ask(&shard, members(BACKEND, 10)).unwrap().participants.len(), 3);
    assert_eq!(shard.refused(edit(BACKEND, sent.id, "changed")), ErrorCode::Forbidden);
    shard.run(delete(BACKEND, sent.id)).unwrap();
    assert!(shard.history(GROUP, "a:cid").unwrap()[0].deleted);
    shard.run(SetBan { thread: GROUP, actor: user(BACKEND), user: user("a:bob"), banned: true }.into()).unwrap();
    let bans = ask(&shard, BansQuery { thread: GROUP, viewer: user(BACKEND), after: None, limit: 10 }).unwrap().bans;
    assert_eq!(bans[0].user, user("a:bob"));
    assert!(family::<MemberKey>(&shard.tables).iter().all(|(key, _)| !key.user.is_backend()));
}
