//! Tests of channels.

use crate::channels::rows::channel_member::ChannelMemberKey;
use crate::cluster::tests::restore;
use crate::cluster::tests::split;
use crate::devices::tests::access::{World, forget};
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::files::tests::assets;
use crate::notifications::tests::wake;
use crate::threads::rows::head::HeadKey;
use crate::users::rows::block::BlockKey;
use crate::users::rows::blocker::BlockerKey;
use crate::users::tests::blocks::block;
use crate::{outbox_scan, threads_of};
use messenger_proto::accounts::{Account, AccountChange, ChangeAccount, CreateAccount, NewPassword, PasswordHash};
use messenger_proto::asset::AssetId;
use messenger_proto::bot_commands::{BotCommand, SetBotCommands};
use messenger_proto::channel::ChannelVisibility::{Private, Public};
use messenger_proto::channel::{
    CHANNEL_MEMBERS_MAX, ChannelBotsQuery, ChannelChange, ChannelPreview, ChannelPreviewQuery, ChannelSettings,
    ChannelVisibility, ChannelsQuery, DefaultChannelsQuery, JOIN_DEFAULT_CHANNELS, JoinBasis, JoinChannel,
    LISTED_ADMINS_MAX, MembersQuery, UpdateChannel,
};
use messenger_proto::command::BeginThread;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::inbox::{Contacts, SetContacts, StrangersQuery};
use messenger_proto::model::{Encryption, Role};
use messenger_proto::own_deletions::DeleteForUser;
use messenger_proto::query::{SummariesQuery, UserThreadsQuery};
use messenger_proto::request::ShardQuery;
use messenger_proto::thread_policy::{SetBan, SetRole};

pub(crate) fn new_channel(thread: ThreadId, title: &str, visibility: ChannelVisibility, others: &[&str]) -> Op {
    let Op::CreateThread(op) = create(thread, ThreadKind::Channel, "ann", others) else { unreachable!() };
    let channel = Some(ChannelSettings { visibility, is_default: false, archived: false, hides_members: false });
    CreateThread { title: Some(title.to_owned()), encryption: Encryption::Server, channel, ..op }.into()
}

pub(crate) fn join_by(name: &str, basis: JoinBasis) -> Op {
    JoinChannel { thread: GROUP, user: user(name), basis, access: None }.into()
}

pub(crate) fn join(name: &str) -> Op {
    join_by(name, JoinBasis::Public)
}

pub(crate) fn say(sender: &str, client_seq: u64) -> Op {
    let Op::SendMessage(op) = send(GROUP, sender, client_seq) else { unreachable!() };
    SendMessage { readable: true, ..op }.into()
}

pub(crate) fn reword(name: &str, id: MessageId) -> Op {
    let Op::EditMessage(op) = edit(name, id, "edited") else { unreachable!() };
    EditMessage { readable: true, ..op }.into()
}

pub(crate) fn change(actor: &str, as_server_admin: bool, change: ChannelChange) -> Op {
    UpdateChannel { thread: GROUP, actor: user(actor), change, as_server_admin, access: None, name_permit: None }.into()
}

pub(crate) fn archived(archived: bool) -> ChannelChange {
    ChannelChange { archived: Some(archived), ..ChannelChange::default() }
}

pub(crate) fn members(viewer: &str, limit: u32) -> MembersQuery {
    MembersQuery { thread: GROUP, viewer: user(viewer), role: None, users: Vec::new(), after: None, limit }
}

pub(crate) fn directory(words: &[&str], limit: u32) -> ChannelsQuery {
    let words = words.iter().map(|word| (*word).to_owned()).collect();
    ChannelsQuery { viewer: user("eve"), visibility: Public, words, archived_too: false, after: None, limit }
}

pub(crate) fn preview(viewer: &str, blocked: &[&str]) -> ChannelPreviewQuery {
    let (viewer, device, blocked) = (user(viewer), device("phone"), users(blocked));
    ChannelPreviewQuery { thread: GROUP, viewer, device, limit: 10, blocked }
}

fn as_default() -> ChannelChange {
    ChannelChange { is_default: Some(true), ..ChannelChange::default() }
}

fn ask<Q: ShardQuery>(shard: &Shard, query: Q) -> Result<Q::Answer, ErrorCode> {
    shard.ask(&query.into()).map(|answer| Q::answer_in(answer).unwrap()).map_err(|refusal| refusal.code)
}

/// A channel of ann's whose members' shards have responded.
pub(crate) fn world(visibility: ChannelVisibility, others: &[&str]) -> World {
    let mut world = World { threads: Shard::new(), users: Shard::new() };
    world.threads.run(new_channel(GROUP, "General", visibility, others)).unwrap();
    world.arrive();
    world
}

fn unread(shard: &Shard, viewer: &str) -> u32 {
    let query = SummariesQuery { viewer: user(viewer), device: device("phone"), threads: vec![GROUP] };
    ask(shard, query).unwrap().summaries[0].unread
}

/// All members with their roles, read two at a time.
fn roster(shard: &Shard, viewer: &str) -> Vec<(String, Role)> {
    let (mut all, mut query) = (Vec::new(), members(viewer, 2));
    loop {
        let page = ask(shard, query.clone()).unwrap();
        all.extend(page.participants.iter().map(|member| (member.user.to_string(), member.role)));
        query.after = page.next;
        if query.after.is_none() {
            assert_eq!(all.len(), page.members as usize);
            return all;
        }
    }
}

fn titles(shard: &Shard, mut query: ChannelsQuery) -> Vec<String> {
    let mut all = Vec::new();
    loop {
        let page = ask(shard, query.clone()).unwrap();
        all.extend(page.channels.into_iter().filter_map(|channel| channel.entry.title));
        query.after = page.stopped_at;
        if query.after.is_none() {
            return all;
        }
    }
}

#[test]
fn a_channel_requires_a_title_and_server_encryption() {
    let mut shard = Shard::new();
    assert_eq!(shard.refused(new_channel(GROUP, " ", Public, &[])), ErrorCode::InvalidRequest);
    let Op::CreateThread(op) = new_channel(GROUP, "General", Public, &["bob"]) else { unreachable!() };
    let encrypted = CreateThread { encryption: Encryption::E2e, ..op.clone() };
    assert_eq!(shard.refused(encrypted.into()), ErrorCode::InvalidRequest);
    for _ in 0..2 {
        assert!(thread_of(&shard.run(op.clone().into()).unwrap()).1);
    }
    assert_eq!(shard.refused(new_channel(GROUP, "General", Private, &["bob"])), ErrorCode::IdempotencyKeyReused);
    assert_eq!(shard.refused(title("ann", None)), ErrorCode::InvalidRequest);
}

#[test]
fn a_new_member_sees_the_history_but_is_neither_replayed_it_nor_has_it_unread() {
    let mut shard = world(Public, &[]).threads;
    let (file, Op::SendMessage(op)) = (AssetId(1), say("ann", 1)) else { unreachable!() };
    let old = message(shard.run(SendMessage { assets: vec![file], ..op }.into()));
    shard.run(pin("ann", old.id, true)).unwrap();
    assert!(!assets::is_named(&shard, file, Some("bob")));
    shard.run(join("bob")).unwrap();
    assert!(assets::is_named(&shard, file, Some("bob")));
    assert_eq!((shard.ids("bob"), unread(&shard, "bob")), (vec![old.id], 0));
    assert_eq!(shard.pins(GROUP, "bob").unwrap()[0].message, old.id);
    shard.run(react("bob", old.id, "+", true)).unwrap();
    let new = message(shard.run(say("ann", 2)));
    assert_eq!(unread(&shard, "bob"), 1);
    let replayed = |shard: &Shard| -> Vec<MessageId> {
        let events = shard.resume_one(GROUP, "bob", None, None).events.into_iter();
        events
            .filter_map(|event| if let ThreadEventBody::Message(it) = event.body { Some(it.id) } else { None })
            .collect()
    };
    assert_eq!(replayed(&shard), [new.id]);

    shard.run(remove("bob", "bob")).unwrap();
    let missed = message(shard.run(say("ann", 3)));
    assert_eq!(shard.history(GROUP, "bob").unwrap_err().code, ErrorCode::NotAMember);
    shard.run(join("bob")).unwrap();
    assert_eq!((shard.ids("bob"), unread(&shard, "bob")), (vec![old.id, new.id, missed.id], 0));
    assert_eq!(replayed(&shard), [new.id]);
    shard.run(reword("ann", old.id)).unwrap();
    assert_eq!(shard.thread_events(GROUP).pop().unwrap().hidden_from, []);
}

#[test]
fn reads_and_acknowledgements_concern_no_other_member() {
    let mut shard = world(Public, &["bob"]).threads;
    let [first, second] = [1, 2].map(|n| message(shard.run(say("ann", n))));
    let (rev, before) = (shard.thread(GROUP, "ann").unwrap().rev, shard.events.len());
    shard.run(ack("bob", second.seq.0, Some(Position { seq: second.seq, rev }))).unwrap();
    for id in [second.id, first.id, second.id] {
        shard.run(read("bob", id)).unwrap();
    }
    let [Event::ChannelRead(event)] = &shard.events[before..] else { panic!("{:?}", &shard.events[before..]) };
    assert_eq!((&event.user, event.up_to), (&user("bob"), second.id));
    assert_eq!((shard.thread(GROUP, "ann").unwrap().rev, unread(&shard, "bob")), (rev, 0));
    assert_eq!(shard.resume_one(GROUP, "bob", None, None).channel.unwrap().read.as_ref(), Some(event));

    assert_eq!(first.receipts, None);
    assert_eq!(shard.history(GROUP, "ann").unwrap()[0].receipts, None);
    assert_eq!(shard.recipients(first.id, "ann").unwrap(), []);
    assert!(shard.resume_one(GROUP, "ann", None, None).events.iter().all(|event| event.seq.is_some()));
}

#[test]
fn a_private_channel_looks_like_one_that_does_not_exist() {
    let mut shard = world(Private, &["bob"]).threads;
    for mut shard in [shard.clone(), Shard::new()] {
        assert_eq!(shard.refused(join("eve")), ErrorCode::NotFound);
        assert_eq!(shard.refused(change("eve", false, archived(true))), ErrorCode::NotFound);
        assert_eq!(ask(&shard, preview("eve", &[])), Err(ErrorCode::NotFound));
        assert_eq!(titles(&shard, directory(&[], 9)), [""; 0]);
    }
    assert!(ask(&shard, preview("bob", &[])).unwrap().entry.joined);
    shard.run(remove("ann", "bob")).unwrap();
    assert_eq!(shard.refused(join("bob")), ErrorCode::NotFound);
    shard.run(join_by("root", JoinBasis::ServerAdmin)).unwrap();
    assert_eq!(roster(&shard, "root"), [("ann".into(), Role::Admin), ("root".into(), Role::Admin)]);
}

#[test]
fn the_directory_ignores_how_a_title_is_spelled() {
    let mut shard = world(Public, &[]).threads;
    let cases = [
        ("izmir", "İzmir"),
        ("işik", "Işık"),
        ("u\u{308}bung", "Übung"),
        ("ärger", "A\u{308}rger"),
        ("ｑ３", "Q3 plan"),
        ("كتاب1", "کتـاب۱"),
        ("山田太郎", "山田 太郎"),
        ("glowbox®", "Glowbox™"),
        ("c++", "C++"),
    ];
    for (n, (_, title)) in (10..).zip(cases) {
        shard.run(new_channel(ThreadId([n; 16]), title, Public, &[])).unwrap();
    }
    for (word, title) in cases {
        assert_eq!(titles(&shard, directory(&[word], 9)), [title]);
    }
    assert!(titles(&shard, directory(&["\u{301}"], 9)).is_empty());
}

#[test]
fn the_directory_is_sorted_searchable_and_follows_changes() {
    let mut shard = world(Public, &[]).threads;
    for (n, title) in (10..).zip(["design", "Büro Köln", "Zebra crossing", "announcements"]) {
        shard.run(new_channel(ThreadId([n; 16]), title, Public, &[])).unwrap();
    }
    let all = ["announcements", "Büro Köln", "design", "General", "Zebra crossing"];
    assert_eq!(titles(&shard, directory(&[], 2)), all);
    assert_eq!(titles(&shard, directory(&["köl", "bü"], 1)), ["Büro Köln"]);
    shard.run(title("ann", Some("All hands"))).unwrap();
    assert_eq!(titles(&shard, directory(&["al"], 9)), ["All hands"]);
    shard.run(change("ann", false, archived(true))).unwrap();
    assert_eq!(titles(&shard, directory(&[], 9)).len(), 4);
    assert_eq!(titles(&shard, ChannelsQuery { archived_too: true, ..directory(&[], 9) }).len(), 5);
    shard.run(change("ann", false, ChannelChange { visibility: Some(Private), ..archived(false) })).unwrap();
    assert_eq!(titles(&shard, ChannelsQuery { visibility: Private, ..directory(&[], 9) }), ["All hands"]);

    let halves = split::divide(&shard, 8_192);
    let mut divided: Vec<String> = halves.iter().flat_map(|half| titles(half, directory(&[], 9))).collect();
    divided.sort_by_key(|title| title.to_lowercase());
    assert_eq!(divided, titles(&shard, directory(&[], 9)));
}

#[test]
fn an_archived_channel_is_read_only_until_an_admin_restores_it() {
    let mut shard = world(Public, &["bob", "cy"]).threads;
    let sent = message(shard.run(say("ann", 1)));
    assert_eq!(shard.refused(change("bob", false, archived(true))), ErrorCode::Forbidden);
    assert_eq!(shard.refused(change("eve", false, archived(true))), ErrorCode::NotAMember);
    shard.run(change("root", true, archived(true))).unwrap();
    let ThreadEventBody::Updated(updated) = shard.thread_events(GROUP).pop().unwrap().body else { panic!() };
    assert!(updated.channel.unwrap().archived);
    let writes = [
        say("bob", 1),
        reword("ann", sent.id),
        react("bob", sent.id, "+", true),
        pin("ann", sent.id, true),
        add("ann", &["dee"]),
        join("eve"),
        title("ann", Some("Old")),
    ];
    for op in writes.clone() {
        assert_eq!(shard.refused(op), ErrorCode::Forbidden);
    }
    shard.run(read("bob", sent.id)).unwrap();
    shard.run(remove("cy", "cy")).unwrap();
    shard.run(change("ann", false, archived(false))).unwrap();
    for op in writes {
        shard.run(op).unwrap();
    }
}

#[test]
fn the_default_channels_are_joined_when_a_person_can_first_sign_in() {
    let hash = || PasswordHash("$".into());
    let account = |password| {
        let account = Account { password, ..Account::default() }.into();
        Op::CreateAccount(CreateAccount { user: user("bob"), account, profile: Box::default() })
    };
    let jobs = |shard: &Shard| wake::jobs(shard, &JOIN_DEFAULT_CHANNELS).len();
    let mut shard = Shard::new();
    shard.run(account(Some(hash()))).unwrap();
    shard.run(account(Some(hash()))).unwrap();
    assert_eq!(jobs(&shard), 1);
    let mut shard = Shard::new();
    shard.run(account(None)).unwrap();
    assert_eq!(jobs(&shard), 0);
    for based_on in [1, 2] {
        let change = AccountChange::Password(NewPassword { hash: hash(), keep: None });
        shard.run(ChangeAccount { user: user("bob"), based_on, change, names: None }.into()).unwrap();
        assert_eq!(jobs(&shard), 1);
    }
}

#[test]
fn a_resume_reports_whether_the_channel_is_archived() {
    let mut shard = world(Private, &[]).threads;
    for is_archived in [true, false] {
        shard.run(change("ann", false, archived(is_archived))).unwrap();
        assert_eq!(shard.resume_one(GROUP, "ann", None, None).channel.unwrap().archived, is_archived);
    }
}

#[test]
fn a_new_account_joins_a_default_channel_once() {
    let mut shard = world(Private, &[]).threads;
    let welcome = || join_by("bob", JoinBasis::NewAccount);
    assert_eq!(shard.refused(welcome()), ErrorCode::NotFound);
    assert_eq!(shard.refused(change("ann", false, as_default())), ErrorCode::Forbidden);
    shard.run(change("root", true, as_default())).unwrap();
    assert_eq!(ask(&shard, DefaultChannelsQuery {}).unwrap().threads, [GROUP]);
    shard.run(welcome()).unwrap();
    shard.run(welcome()).unwrap();
    shard.run(remove("ann", "ann")).unwrap();
    assert_eq!(roster(&shard, "bob"), [("bob".into(), Role::Member)], "a default channel promotes no member");
    shard.run(join_by("bob", JoinBasis::ServerAdmin)).unwrap();
    assert_eq!(roster(&shard, "bob"), [("bob".into(), Role::Admin)]);
    shard.run(remove("bob", "bob")).unwrap();
    assert_eq!(shard.refused(welcome()), ErrorCode::NotFound);
    shard.run(change("root", true, archived(true))).unwrap();
    assert_eq!(ask(&shard, DefaultChannelsQuery {}).unwrap().threads, []);
}

#[test]
fn members_are_paged_with_admins_first_and_the_longest_standing_one_is_promoted() {
    let mut world = world(Public, &[]);
    for name in ["zoe", "bob", "max", "cy"] {
        world.threads.run(join(name)).unwrap();
    }
    world.arrive();
    let mut shard = world.threads;
    shard.run(SetRole { thread: GROUP, actor: user("ann"), user: user("max"), role: Role::Admin }.into()).unwrap();
    let names = |shard: &Shard| roster(shard, "cy").into_iter().map(|(name, _)| name).collect::<Vec<_>>();
    assert_eq!(names(&shard), ["ann", "max", "zoe", "bob", "cy"]);
    let only = |query: MembersQuery| -> Vec<UserId> {
        ask(&shard, query).unwrap().participants.into_iter().map(|member| member.user).collect()
    };
    assert_eq!(only(MembersQuery { role: Some(Role::Admin), ..members("cy", 9) }), users(&["ann", "max"]));
    assert_eq!(only(MembersQuery { users: users(&["cy", "eve", "zoe"]), ..members("cy", 9) }), users(&["zoe", "cy"]));
    assert_eq!(ask(&shard, members("eve", 9)), Err(ErrorCode::NotAMember));
    for name in ["ann", "max"] {
        shard.run(remove(name, name)).unwrap();
    }
    assert_eq!(roster(&shard, "cy")[..2], [("zoe".into(), Role::Admin), ("bob".into(), Role::Member)]);
    for name in ["zoe", "bob", "cy"] {
        shard.run(remove(name, name)).unwrap();
    }
    assert_eq!(family::<ChannelMemberKey>(&shard.tables).len(), 0);
    shard.run(join("eve")).unwrap();
    assert_eq!(roster(&shard, "eve"), [("eve".into(), Role::Admin)]);
}

#[test]
fn joining_an_abandoned_channel_grants_no_role_until_it_has_had_an_admin_again() {
    let newest = || Shard { version: messenger_proto::version::Versions::SPOKEN.newest, ..Shard::new() };
    let mut world = World { threads: newest(), users: newest() };
    world.threads.run(new_channel(GROUP, "General", Public, &[])).unwrap();
    for op in [join("bob"), remove("ann", "ann"), remove("bob", "bob"), join("eve"), join("max"), remove("eve", "eve")]
    {
        world.arrive();
        world.threads.run(op).unwrap();
    }
    world.arrive();
    assert_eq!(roster(&world.threads, "max"), [("max".into(), Role::Member)]);
    world.threads.run(join_by("root", JoinBasis::ServerAdmin)).unwrap();
    world.arrive();
    world.threads.run(remove("root", "root")).unwrap();
    assert_eq!(roster(&world.threads, "max"), [("max".into(), Role::Admin)]);
}

#[test]
fn a_channel_has_up_to_a_million_members_and_lists_only_the_viewer_and_some_admins() {
    let mut shard = world(Public, &[]).threads;
    let names: Vec<String> = (1..100).map(|n| format!("u{n}")).collect();
    shard.run(add("ann", &names.iter().map(String::as_str).collect::<Vec<_>>())).unwrap();
    shard.rewrite::<HeadKey>(|head| head.members = 10_000);
    assert_eq!(shard.refused(join("eve")), ErrorCode::ThreadFull);
    shard.version = messenger_proto::feature::Feature::LargeChannels.version();
    shard.run(join("eve")).unwrap();
    shard.rewrite::<HeadKey>(|head| head.members = u32::try_from(CHANNEL_MEMBERS_MAX).unwrap());
    for name in &names[..30] {
        shard.run(SetRole { thread: GROUP, actor: user("ann"), user: user(name), role: Role::Admin }.into()).unwrap();
    }
    assert_eq!(shard.refused(join("bob")), ErrorCode::ThreadFull);
    assert_eq!(shard.refused(join_by("root", JoinBasis::ServerAdmin)), ErrorCode::ThreadFull);
    assert_eq!(shard.refused(add("ann", &["bob"])), ErrorCode::ThreadFull);
    shard.run(remove("ann", "u77")).unwrap();
    let reply = shard.run(join("bob")).unwrap();
    let (thread, _) = thread_of(&reply);
    assert_eq!((thread.participants.len(), thread.channel.unwrap().members), (LISTED_ADMINS_MAX + 1, 1_000_000));
    assert_eq!(thread.participants.last().unwrap().user, user("bob"));
}

#[test]
fn a_block_hides_the_earlier_history_later_joiners_and_the_preview_but_not_the_title() {
    let mut world = world(Public, &["cy"]);
    for blocked in ["ann", "dee"] {
        world.change(block("bob", blocked, true));
    }
    let hidden = message(world.threads.run(say("ann", 1)));
    let shown = message(world.threads.run(say("cy", 1)));
    world.threads.run(react("ann", shown.id, "+", true)).unwrap();
    let ChannelPreview { messages, .. } = ask(&world.threads, preview("bob", &["ann"])).unwrap();
    assert_eq!(messages, std::slice::from_ref(&shown));
    for name in ["bob", "dee"] {
        world.threads.run(join(name)).unwrap();
        world.arrive();
    }
    let shard = &mut world.threads;
    for op in [say("dee", 1), reword("ann", hidden.id)] {
        shard.run(op).unwrap();
        assert_eq!(shard.thread_events(GROUP).pop().unwrap().hidden_from, users(&["bob"]));
    }
    assert_eq!((shard.history(GROUP, "bob").unwrap(), unread(shard, "bob")), (vec![shown], 0));
    assert_eq!(shard.ids("dee").len(), 3);
    shard.run(title("ann", Some("Renamed"))).unwrap();
    assert_eq!(shard.thread(GROUP, "bob").unwrap().title.as_deref(), Some("Renamed"));
}

#[test]
fn a_channel_shares_no_presence_and_does_not_circumvent_the_contact_setting() {
    let mut world = world(Public, &["bob"]);
    let listed = |accepted| ask(&world.users, UserThreadsQuery { user: user("bob"), left_since: None, accepted });
    assert_eq!([true, false].map(|accepted| listed(accepted).unwrap().threads.len()), [0, 1]);
    let strangers = |shard: &Shard| ask(shard, StrangersQuery { users: users(&["bob"]), threads: vec![GROUP] });
    assert_eq!(strangers(&world.users).unwrap().strangers, []);
    world.change(SetContacts { user: user("bob"), contacts: Contacts::Known }.into());
    assert_eq!(strangers(&world.users).unwrap().strangers, users(&["bob"]));
}

#[test]
fn a_device_that_is_deleted_during_a_join_does_not_join() {
    let mut world = world(Public, &[]);
    let begun = world.users.run(BeginThread { user: user("bob"), thread: GROUP }.into()).unwrap();
    let ReplyBody::Access(access) = begun.body else { panic!("{begun:?}") };
    world.change(forget("bob", "phone"));
    let op =
        || JoinChannel { thread: GROUP, user: user("bob"), basis: JoinBasis::Public, access: Some(access.clone()) };
    assert_eq!(world.threads.ask_for(op().into(), "phone", 1), Err(ErrorCode::DeviceRevoked));
    assert_eq!(world.threads.ask_for(op().into(), "tablet", 1), Ok(()));
}

#[test]
fn a_channel_lists_the_members_who_have_slash_commands() {
    let mut world = world(Public, &["bot", "cy"]);
    let register = |name: &str, count: usize| -> Op {
        let command = BotCommand { name: "deploy".into(), description: None, usage: None };
        SetBotCommands { user: user(name), commands: vec![command; count] }.into()
    };
    let bots =
        |world: &World| ask(&world.threads, ChannelBotsQuery { thread: GROUP, viewer: user("cy") }).unwrap().users;
    world.change(register("bot", 1));
    world.change(register("late", 1));
    world.threads.run(join("late")).unwrap();
    world.arrive();
    assert_eq!(bots(&world), users(&["bot", "late"]));
    world.change(register("bot", 0));
    world.threads.run(remove("late", "late")).unwrap();
    assert_eq!(bots(&world), []);
}

#[test]
fn a_restored_channel_keeps_its_directory_entry_members_and_history() {
    let mut shard = world(Public, &[]).threads;
    let sent = message(shard.run(say("ann", 1)));
    shard.run(join("bob")).unwrap();
    let restored = restore::restored(&shard.tables, shard.now + 1);
    assert!(outbox_scan(&restored.tables, None, 9).unwrap().iter().all(|(_, change)| change.channel));
    let mut world = World { threads: restored, users: Shard::new() };
    world.arrive();
    assert_eq!(threads_of(&world.users.tables, &user("bob")).unwrap(), [GROUP]);
    world.threads.run(join("cy")).unwrap();
    assert_eq!((world.threads.ids("cy"), roster(&world.threads, "cy").len()), (vec![sent.id], 3));
    assert_eq!(titles(&world.threads, directory(&[], 9)), ["General"]);
}

#[test]
fn an_ended_block_of_a_user_who_was_never_a_member_leaves_no_rows() {
    let mut world = world(Public, &["bob"]);
    let blocked = ["ann", "outsider"];
    for name in blocked {
        world.change(block("bob", name, true));
    }
    world.threads.run(say("ann", 1)).unwrap();
    for name in blocked {
        world.change(block("bob", name, false));
    }
    let tables = &world.threads.tables;
    assert_eq!([family::<BlockerKey>(tables).len(), family::<BlockKey>(tables).len()], [1, 1]);
    assert_eq!(world.threads.ids("bob"), []);
}

#[test]
fn a_ban_does_not_keep_a_server_admin_out() {
    let mut shard = world(Public, &[]).threads;
    shard.run(SetBan { thread: GROUP, actor: user("ann"), user: user("root"), banned: true }.into()).unwrap();
    assert_eq!(shard.refused(join("root")), ErrorCode::Banned);
    shard.run(join_by("root", JoinBasis::ServerAdmin)).unwrap();
    assert!(ask(&shard, preview("root", &[])).unwrap().entry.joined);
}

#[test]
fn a_preview_omits_the_messages_that_the_viewer_deleted_for_themselves() {
    let mut shard = world(Public, &["bob"]).threads;
    let sent = message(shard.run(say("ann", 1)));
    shard.run(DeleteForUser { thread: GROUP, user: user("bob"), messages: vec![sent.id] }.into()).unwrap();
    assert_eq!(["bob", "eve"].map(|name| ask(&shard, preview(name, &[])).unwrap().messages.len()), [0, 1]);
}
