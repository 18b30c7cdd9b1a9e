//! Tests of profiles and of the index of names.

use crate::engine::tests::properties::{family, run_batches};
use crate::engine::tests::*;
use crate::search::rows::name_word::NameWordKey;
use messenger_proto::command::SetBlock;
use messenger_proto::command::SetPrivacy;
use messenger_proto::limits::STATUS_MESSAGE_MAX;
use messenger_proto::model::PresenceAudience;
use messenger_proto::profile::{
    BeginProfile, Name, NameChange, NameWord, Profile, ProfilesQuery, ShownUser, UpdateProfile,
};
use proptest::prelude::*;

/// A name whose words are those of its text.
fn name(text: &str) -> Name {
    Name { text: text.to_owned(), words: text.split(' ').filter_map(NameWord::new).collect(), parts: vec![] }
}

pub(crate) fn update(who: &str) -> UpdateProfile {
    let (display_name, first_name, last_name, picture, status_message) = (None, None, None, None, None);
    UpdateProfile {
        user: user(who),
        display_name,
        first_name,
        last_name,
        picture,
        status_message,
        metadata: None,
        status: None,
        if_match: None,
    }
}

fn called(who: &str, text: &str) -> Op {
    Op::UpdateProfile(UpdateProfile {
        display_name: Some(NameChange { to: Some(Box::new(name(text))) }),
        ..update(who)
    })
}

fn says(who: &str, text: &str) -> Op {
    let status_message = Some(TextChange { to: Some(text.to_owned()) });
    Op::UpdateProfile(UpdateProfile { status_message, ..update(who) })
}

fn shown(shard: &Shard, names: &[&str], viewer: &str, threads: &[ThreadId]) -> Vec<ShownUser> {
    let query = ProfilesQuery { users: users(names), viewer: user(viewer), threads: threads.to_vec() };
    match shard.ask(&Query::Profiles(query)).unwrap() {
        Answer::Profiles(answer) => answer.users,
        other => panic!("{other:?}"),
    }
}

fn index(tables: &MemoryTables) -> Vec<(String, String)> {
    let rows = family::<NameWordKey>(tables);
    rows.iter().map(|(key, _)| (key.word.as_str().to_owned(), key.user.to_string())).collect()
}

fn pairs(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
    pairs.iter().map(|(word, who)| ((*word).to_owned(), (*who).to_owned())).collect()
}

#[test]
fn a_profile_changes_by_what_is_named_and_keeps_the_rest() {
    let mut shard = Shard::new();
    shard.run(called("ann", "ann smith")).unwrap();
    let changed = shard.now;
    shard.now += 5;
    let ReplyBody::Profile(reply) = shard.run(says("ann", "away")).unwrap().body else { panic!() };
    assert_eq!((reply.profile.display_name, reply.profile.updated_at), (Some(name("ann smith")), Millis(changed + 5)));
    assert_eq!(reply.profile.status_message.as_deref(), Some("away"));
    let before = shard.tables.clone();
    shard.now += 5;
    shard.run(Op::UpdateProfile(update("ann"))).unwrap();
    assert_eq!(family::<crate::users::rows::profile::ProfileKey>(&before), family(&shard.tables), "nothing new");
}

#[test]
fn the_index_follows_the_names() {
    let mut shard = Shard::new();
    shard.run(called("ann", "ann smith")).unwrap();
    let first_name = Some(NameChange { to: Some(Box::new(name("ann"))) });
    shard.run(Op::UpdateProfile(UpdateProfile { first_name, ..update("ann") })).unwrap();
    shard.run(called("bob", "smith")).unwrap();
    assert_eq!(index(&shard.tables), pairs(&[("ann", "ann"), ("smith", "ann"), ("smith", "bob")]));
    let display_name = Some(NameChange { to: None });
    shard.run(Op::UpdateProfile(UpdateProfile { display_name, ..update("ann") })).unwrap();
    assert_eq!(index(&shard.tables), pairs(&[("ann", "ann"), ("smith", "bob")]), "the first name still has the word");
}

#[test]
fn a_profile_begins_once() {
    let mut shard = Shard::new();
    let begin = |text| {
        let profile = Profile { display_name: Some(name(text)), ..Profile::default() };
        Op::BeginProfile(BeginProfile { user: user("ann"), profile: profile.into() })
    };
    shard.run(begin("ann")).unwrap();
    shard.run(begin("other")).unwrap();
    assert_eq!(shown(&shard, &["ann", "bob"], "ann", &[]).len(), 1, "bob has none");
    assert_eq!(index(&shard.tables), pairs(&[("ann", "ann")]));
}

#[test]
fn a_status_message_is_bounded() {
    let mut shard = Shard::new();
    shard.run(says("ann", &"a".repeat(STATUS_MESSAGE_MAX))).unwrap();
    let refusal = shard.run(says("ann", &"a".repeat(STATUS_MESSAGE_MAX + 1))).unwrap_err();
    assert_eq!((refusal.code, refusal.field.as_deref()), (ErrorCode::InvalidRequest, Some("status_message")));
}

#[test]
fn a_repeat_is_answered_with_the_profile() {
    let mut shard = Shard::new();
    let (id, op) = (CommandId([9; 16]), called("ann", "ann"));
    let command = Command { id, retention: Retention::Minted, body_hash: 1, nonce: 0, bearer: None, op };
    shard.command(command.clone()).unwrap();
    shard.run(called("ann", "anna")).unwrap();
    let again = shard.command(command).unwrap();
    let ReplyBody::Profile(reply) = again.body else { panic!() };
    assert_eq!((again.replayed, reply.profile.display_name), (true, Some(name("anna"))), "as it is now");
}

#[test]
fn whom_a_user_blocks_sees_no_status_and_no_presence() {
    let mut shard = Shard::new();
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob", "cat"])).unwrap();
    for (name, seq) in [("ann", 1), ("bob", 1), ("cat", 1)] {
        let (user, source_seq) = (user(name), Seq(seq));
        let joined = messenger_proto::command::IndexMembership {
            readable: false,
            user,
            thread: GROUP,
            source_seq,
            present: true,
            requested: false,
            channel: false,
            active_at: None,
            mark: None,
        };
        shard.run(Op::IndexMembership(joined)).unwrap();
        shard.run(says(name, "here")).unwrap();
    }
    let sees = |shard: &Shard, viewer: &str, threads: &[ThreadId]| {
        let shown = shown(shard, &["ann"], viewer, threads).remove(0);
        (shown.profile.status_message.is_some(), shown.shows_presence)
    };
    assert_eq!(sees(&shard, "bob", &[GROUP]), (true, true));
    assert_eq!(sees(&shard, "bob", &[PAIR]), (true, false), "they share no thread");
    assert_eq!(sees(&shard, "ann", &[]), (true, true), "oneself");
    shard.run(Op::SetBlock(SetBlock { user: user("ann"), other: user("bob"), present: true })).unwrap();
    assert_eq!(sees(&shard, "bob", &[GROUP]), (false, false));
    assert_eq!(sees(&shard, "cat", &[GROUP]), (true, true));
    shard
        .run(Op::SetPrivacy(SetPrivacy { user: user("ann"), presence: PresenceAudience::Nobody, search: None }))
        .unwrap();
    assert_eq!(sees(&shard, "cat", &[GROUP]), (true, false));
}

proptest! {
    #[test]
    fn the_index_is_that_of_the_last_names_however_they_are_batched(
        changes in prop::collection::vec((0_usize..3, "[ab]{1,2}( [ab]{1,2}){0,2}"), 0..20),
    ) {
        let mut shard = Shard::new();
        let mut last = std::collections::BTreeMap::new();
        for (who, text) in &changes {
            let who = ["ann", "bob", "cat"][*who];
            shard.run(called(who, text)).unwrap();
            last.insert(who, text.clone());
        }
        let words = |(who, text): (&&str, &String)| {
            text.split(' ').map(|word| (word.to_owned(), (*who).to_owned())).collect::<Vec<_>>()
        };
        let expected: std::collections::BTreeSet<_> = last.iter().flat_map(words).collect();
        prop_assert_eq!(index(&shard.tables), expected.into_iter().collect::<Vec<_>>());
        let commands = shard.log.iter().flat_map(|batch| batch.commands.clone()).collect();
        let batch = CommandBatch { stamp: Millis(shard.now), version: Version::FLOOR, commands, traced: vec![], history: None };
        prop_assert_eq!(index(&run_batches(&[batch]).0), index(&shard.tables));
    }
}

#[test]
fn a_status_expires_as_a_whole_and_is_hidden_from_blocked_users() {
    let mut shard = Shard::new();
    let (emoji, expires_at) = (Emoji::new("🌴").ok(), Some(Millis(shard.now + 10)));
    let change = messenger_proto::profile::StatusChange {
        sets_emoji: true,
        emoji: emoji.clone(),
        sets_expiry: true,
        expires_at,
    };
    let text = |text: &str| Some(TextChange { to: Some(text.to_owned()) });
    let set =
        Op::UpdateProfile(UpdateProfile { status: Some(change.into()), status_message: text("away"), ..update("ann") });
    shard.run(set).unwrap();
    shard.run(super::blocks::block("ann", "eve", true)).unwrap();
    let seen = |shard: &Shard, viewer| {
        let query = messenger_proto::profile::ProfilesQuery {
            users: users(&["ann"]),
            viewer: user(viewer),
            threads: Vec::new(),
        };
        let profile = crate::threads::tests::group_admin::ask(shard, query).unwrap().users.remove(0).profile;
        (profile.status_message, profile.status_emoji, profile.status_expires_at)
    };
    assert_eq!(seen(&shard, "bob"), (Some("away".into()), emoji, expires_at));
    assert_eq!(seen(&shard, "eve"), (None, None, None));
    shard.now += 10;
    assert_eq!(seen(&shard, "ann"), (None, None, None));
    shard.run(Op::UpdateProfile(UpdateProfile { status_message: text("back"), ..update("ann") })).unwrap();
    assert_eq!(seen(&shard, "bob"), (Some("back".into()), None, None));
}
