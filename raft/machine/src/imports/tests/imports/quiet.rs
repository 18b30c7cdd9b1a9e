//! Tests of imports since version 9: channels, replies, mentions, pins, guests, and history that is not news.

use super::*;
use crate::messages::rows::followed_root::FollowedRootKey;
use crate::notifications::tests::wake::jobs;
use messenger_proto::accounts::{Account, AccountChange, ChangeAccount, CreateAccount, NewPassword, PasswordHash};
use messenger_proto::channel::{
    ChannelSettings, ChannelVisibility, ChannelsQuery, JOIN_DEFAULT_CHANNELS, JoinBasis, JoinChannel,
};
use messenger_proto::channel_names::{NamePermit, RevokeNamePermits};
use messenger_proto::feature::Feature;
use messenger_proto::import::{
    AnnounceImport, ImportAccount, ImportedMembersQuery, ImportedSpan, MarkImportedGuest, MessagesImported,
    RemoveImportedMembers,
};
use messenger_proto::limits::RESUME_EVENTS_MAX;
use messenger_proto::query::SummariesQuery;
use messenger_proto::replies::{Audience, SendExtras};
use messenger_proto::wake::Burst;

const PUBLIC: ChannelSettings =
    ChannelSettings { visibility: ChannelVisibility::Public, is_default: false, archived: false, hides_members: false };

fn append(shard: &mut Shard, messages: Vec<ImportedMessage>) {
    shard.run(ImportMessages { thread: GROUP, run: 5, messages, quiet: true }.into()).unwrap();
}

/// A message by a user who is not a member, which mentions everyone.
fn shout(ms: u64, root: Option<MessageId>) -> ImportedMessage {
    let audience = Some(Box::new(Audience { root, mentions: users(&["bob"]), everyone: true, ..Audience::default() }));
    ImportedMessage { audience, ..imported(GROUP, "gone", ms) }
}

fn open_channel() -> Op {
    let Op::CreateImportedThread(op) = open(GROUP, None) else { unreachable!() };
    CreateImportedThread { kind: ThreadKind::Channel, title: Some("general".into()), ..op }.into()
}

fn admit(members: &[&str], settings: ChannelSettings, has_more: bool) -> Op {
    let (members, channel) = (users(members), Some(settings));
    PublishImportedThread { thread: GROUP, members, admins: Vec::new(), channel, has_more, name: None }.into()
}

fn announce() -> Op {
    AnnounceImport { thread: GROUP, by: user("root") }.into()
}

fn join_public(name: &str) -> Op {
    JoinChannel { thread: GROUP, user: user(name), basis: JoinBasis::Public, access: None }.into()
}

/// An unpublished channel with two messages.
fn unpublished() -> Shard {
    let mut shard = Shard::new();
    shard.run(open_channel()).unwrap();
    append(&mut shard, vec![imported(GROUP, "bob", 100), shout(200, None)]);
    shard
}

/// A public channel of Ann and Bob with two messages.
fn channel() -> Shard {
    let mut shard = unpublished();
    shard.run(admit(&["ann", "bob"], PUBLIC, false)).unwrap();
    shard.run(announce()).unwrap();
    deliver_outbox(&mut shard);
    shard
}

/// The unread messages, mentions and replies in a member's thread list, and the time of the last read message.
fn counts(shard: &Shard, viewer: &str) -> ([u32; 3], Option<u64>) {
    let query = SummariesQuery { threads: vec![GROUP], viewer: user(viewer), device: DeviceId::new("phone").unwrap() };
    let summary = crate::threads::list::summaries(&shard.tables, &query).unwrap().summaries.remove(0);
    let attention = summary.attention.unwrap_or_default();
    ([summary.unread, attention.mentions, attention.replies], summary.last_read.map(|id| id.created_at().0))
}

fn listed(shard: &Shard) -> usize {
    let (viewer, visibility) = (user("eve"), ChannelVisibility::Public);
    let query = ChannelsQuery { viewer, visibility, words: Vec::new(), archived_too: true, after: None, limit: 10 };
    crate::engine::rule::Lookup::look_up(&query, &shard.tables, Millis(shard.now)).unwrap().channels.len()
}

#[test]
fn a_channel_opens_with_its_first_members_and_later_members_read_its_history() {
    let mut shard = unpublished();
    assert_eq!((listed(&shard), shard.refused(join_public("eve"))), (0, ErrorCode::NotFound));
    let events = shard.events.len();
    shard.run(admit(&["bob", "ann"], PUBLIC, true)).unwrap();
    shard.run(remove("ann", "ann")).unwrap();
    shard.run(admit(&["ann", "cy"], PUBLIC, false)).unwrap();
    shard.run(admit(&["dan"], PUBLIC, false)).unwrap();
    assert_eq!(shard.events.len(), events + 1, "only the departure is an event");
    shard.run(join_public("eve")).unwrap();
    deliver_outbox(&mut shard);
    assert!(shard.thread(GROUP, "ann").is_err() && shard.thread(GROUP, "dan").is_err());
    for name in ["bob", "cy", "eve"] {
        assert_eq!((times(&shard, GROUP, name), counts(&shard, name)), (vec![100, 200], ([0; 3], Some(200))));
    }
    let ThreadEventBody::Created(created) = shard.resume_one(GROUP, "cy", None, None).events.remove(0).body else {
        panic!("the replay begins with the creation")
    };
    let roles: Vec<_> = created.thread.participants.iter().map(|one| (one.user.as_str(), one.role)).collect();
    assert_eq!(roles, [("bob", Role::Admin), ("cy", Role::Member)]);
    assert_eq!(
        (created.thread.channel.map(|info| (info.settings, info.members)), listed(&shard)),
        (Some((PUBLIC, 3)), 1)
    );
}

#[test]
fn an_archived_channel_gets_its_members_and_history_but_no_live_message() {
    let mut shard = unpublished();
    shard.run(admit(&["ann"], ChannelSettings { archived: true, ..PUBLIC }, true)).unwrap();
    shard.run(admit(&["bob"], PUBLIC, false)).unwrap();
    deliver_outbox(&mut shard);
    append(&mut shard, vec![imported(GROUP, "bob", 300)]);
    assert_eq!(times(&shard, GROUP, "bob"), [100, 200, 300]);
    assert_eq!(shard.refused(live(GROUP, "bob", 1)), ErrorCode::Forbidden);
}

#[test]
fn devices_receive_one_event_for_any_amount_of_history() {
    let mut shard = channel();
    let sent = message(shard.run(live(GROUP, "ann", 1)));
    let (position, events, start) =
        (shard.resume_one(GROUP, "bob", None, None).position, shard.events.len(), shard.now);
    shard.now += 2 * RESUME_EVENTS_MAX;
    for batch in 0..=RESUME_EVENTS_MAX / 100 {
        append(&mut shard, (1..=100).map(|at| shout(start + 100 * batch + at, None)).collect());
    }
    let first = MessagesImported { thread: GROUP, first: sent.seq.next(), last: Seq(sent.seq.0 + 100) };
    assert_eq!(shard.events[events], Event::Imported(first));
    shard.run(announce()).unwrap();
    shard.run(announce()).unwrap();
    let live_events = thread_events(&shard.events[events..], GROUP);
    let [ThreadEvent { rev, body: ThreadEventBody::Imported(imported), .. }] = &live_events[..] else { panic!() };
    let span = ImportedSpan { after: Some(sent.id), last: id_at(GROUP, start + RESUME_EVENTS_MAX + 100) };
    assert_eq!((*rev, imported.span), (position.rev.next(), span));
    let replay = shard.resume_one(GROUP, "bob", None, None);
    assert_eq!((replay.events.len(), replay.gap, replay.more), (4, None, false), "{:?}", replay.events);
    assert_eq!(replay.events.last(), live_events.last());
}

#[test]
fn a_second_import_changes_no_count_and_notifies_nobody() {
    let (mut shard, root) = (channel(), id_at(GROUP, 100));
    let Op::SendMessage(op) = live(GROUP, "ann", 1) else { unreachable!() };
    let extras = SendExtras { audience: Audience { root: Some(root), ..Audience::default() }, ..SendExtras::default() };
    shard.run(SendMessage { extras: extras.if_any(), ..op }.into()).unwrap();
    let sent = message(shard.run(live(GROUP, "ann", 2)));
    shard.run(read("ann", sent.id)).unwrap();
    let start = shard.now;
    shard.now += 10;
    append(&mut shard, vec![shout(start + 1, None), shout(start + 2, Some(root))]);
    assert_eq!(counts(&shard, "bob"), ([1, 0, 1], Some(200)));
    assert_eq!(counts(&shard, "ann"), ([0; 3], Some(start + 2)));
    let last = message(shard.run(live(GROUP, "ann", 3)));
    assert_eq!(counts(&shard, "bob").0, [2, 0, 1]);
    let burst = Burst { after: Seq(0), until: Millis(u64::MAX) };
    let notified =
        crate::notifications::wake::messages_of(&shard.tables, GROUP, &burst, |meta| meta.root().is_none()).unwrap();
    assert_eq!(notified.iter().map(|(seq, _)| *seq).collect::<Vec<_>>(), [sent.seq, last.seq]);
}

#[test]
fn a_large_import_does_not_hide_earlier_messages_from_a_withdrawal() {
    let mut shard = channel();
    let [kept, deleted] = [1, 2].map(|number| message(shard.run(live(GROUP, "ann", number))));
    let start = shard.now;
    shard.now += 1_000;
    for batch in 0..3 {
        append(&mut shard, (1..=100).map(|at| imported(GROUP, "ann", start + 100 * batch + at)).collect());
    }
    let last = message(shard.run(live(GROUP, "ann", 3)));
    shard.run(delete("ann", deleted.id)).unwrap();
    let newest = crate::notifications::withdrawal::newest_messages(&shard.tables, GROUP).unwrap();
    let found: Vec<_> = newest.iter().map(|(_, meta)| (meta.id, meta.deleted)).collect();
    assert_eq!(found, [(last.id, false), (deleted.id, true), (kept.id, false)]);
}

#[test]
fn a_group_that_was_not_imported_quietly_is_continued_with_replies_under_its_messages() {
    let (mut shard, root) = (group(), id_at(GROUP, 100));
    let later = || {
        let replies =
            [(400, MessageId::new(Millis(100), root.slot(), 0, 0)), (500, id_at(GROUP, 400)), (600, id_at(GROUP, 150))];
        [vec![imported(GROUP, "bob", 300)], replies.map(|(ms, root)| shout(ms, Some(root))).into()].concat()
    };
    append(&mut shard, later());
    append(&mut shard, later());
    let history = shard.history(GROUP, "bob").unwrap();
    let extras: Vec<_> = history.iter().map(|one| one.extras.as_deref().cloned().unwrap_or_default()).collect();
    let links: Vec<_> = extras.iter().map(|extras| (extras.sent.audience.root, extras.reply_number)).collect();
    assert_eq!(links, [(None, 0), (None, 0), (None, 0), (Some(root), 1), (Some(root), 2), (None, 0)]);
    assert_eq!(extras[0].replies.map(|replies| (replies.count, replies.last)), Some((2, id_at(GROUP, 500))));
    assert_eq!(extras[5].sent.audience.mentions, users(&["bob"]));
    assert_eq!([counts(&shard, "ann"), counts(&shard, "bob")], [([0; 3], Some(600)); 2]);
}

#[test]
fn deleting_an_author_who_is_not_a_member_ends_the_follows() {
    let mut shard = channel();
    append(&mut shard, vec![shout(300, Some(id_at(GROUP, 100)))]);
    let key = FollowedRootKey { thread: GROUP, user: user("gone"), root: Seq(2) };
    assert!(crate::engine::rows::get(&shard.tables, &key).unwrap().is_some());
    shard.run(EraseMember { thread: GROUP, user: user("gone"), messages: LeftMessages::Erase }.into()).unwrap();
    assert!(crate::engine::rows::get(&shard.tables, &key).unwrap().is_none());
}

#[test]
fn pins_are_added_within_the_limit_and_only_once() {
    let mut shard = channel();
    let pinned = || {
        let pin = |ms| Some(Pin { message: id_at(GROUP, ms), by: user("bob"), at: Millis(ms + 1) });
        [300, 400, 500, 600].map(|ms| ImportedMessage { pin: pin(ms), ..imported(GROUP, "ann", ms) }).into()
    };
    append(&mut shard, pinned());
    shard.run(pin("ann", id_at(GROUP, 300), false)).unwrap();
    append(&mut shard, pinned());
    assert_eq!(shard.pins(GROUP, "ann").unwrap().iter().map(|pin| pin.at.0).collect::<Vec<_>>(), [401, 501]);
}

#[test]
fn a_guest_joins_no_default_channel_at_the_import_or_when_it_claims_the_account() {
    let mut shard = Shard::new();
    let accounts =
        [("mailed", true, true), ("guest", true, false), ("earlier", false, false), ("member", false, false)];
    for (name, is_guest, has_email) in accounts {
        let account = Account { is_guest, email: has_email.then(|| "a@example.org".into()), ..Account::default() };
        let create = CreateAccount { user: user(name), account: account.into(), profile: Box::default() };
        shard.run(ImportAccount { user: user(name), create: create.into(), deactivated: false }.into()).unwrap();
    }
    shard.run(MarkImportedGuest { user: user("earlier") }.into()).unwrap();
    for (name, ..) in accounts {
        let change = AccountChange::Password(NewPassword { hash: PasswordHash("$".into()), keep: None });
        let based_on = if name == "earlier" { 2 } else { 1 };
        shard.run(ChangeAccount { user: user(name), based_on, change, names: None }.into()).unwrap();
        assert_eq!(jobs(&shard, &JOIN_DEFAULT_CHANNELS).len(), usize::from(name == "member"), "{name}");
    }
}

#[test]
fn a_channel_is_not_published_under_a_name_whose_permit_was_revoked() {
    let mut shard = Shard::new();
    shard.run(open_channel()).unwrap();
    shard.run(RevokeNamePermits { thread: GROUP }.into()).unwrap();
    let named = |epoch| {
        let Op::PublishImportedThread(op) = admit(&["ann"], PUBLIC, false) else { unreachable!() };
        let name = Some(Box::new(NamePermit { title: Some("general (2)".into()), epoch }));
        Op::from(PublishImportedThread { name, ..op })
    };
    assert!(shard.run(named(0)).is_err());
    assert_eq!(listed(&shard), 0);
    shard.run(named(1)).unwrap();
    assert_eq!(crate::channels::names::public_title(&shard.tables, GROUP).unwrap().as_deref(), Some("general (2)"));
}

#[test]
fn a_later_import_finds_and_removes_members_but_not_the_last_one_of_a_group() {
    let members = |shard: &Shard| {
        let Ok(Answer::ImportedMembers(page)) = shard.ask(&ImportedMembersQuery { thread: GROUP, after: None }.into())
        else {
            unreachable!()
        };
        (page.original, page.later, page.last_imported)
    };
    let remove = |names: &[&str]| Op::from(RemoveImportedMembers { thread: GROUP, members: users(names) });
    for (create, left) in [(open_channel(), users(&[])), (open(GROUP, None), users(&["bob"]))] {
        let mut shard = Shard { version: Feature::ImportMatches.version(), ..Shard::new() };
        shard.run(create).unwrap();
        append(&mut shard, vec![imported(GROUP, "ann", 100)]);
        shard.run(admit(&["ann", "bob"], PUBLIC, false)).unwrap();
        let later = if shard.run(join_public("eve")).is_ok() { users(&["eve"]) } else { Vec::new() };
        assert_eq!(members(&shard), (users(&["ann", "bob"]), later, Some(id_at(GROUP, 100))));
        for _ in 0..2 {
            shard.run(remove(&["stranger", "ann", "eve", "bob"])).unwrap();
            assert_eq!(members(&shard), (left.clone(), Vec::new(), Some(id_at(GROUP, 100))));
        }
    }
}

#[test]
fn an_account_arrives_deactivated_and_a_repeat_does_not_undo_its_reactivation() {
    let mut shard = Shard { version: Feature::ImportMatches.version(), ..Shard::new() };
    let create = CreateAccount { user: user("gone"), account: Box::default(), profile: Box::default() };
    let import = ImportAccount { user: user("gone"), create: create.into(), deactivated: true };
    let is_locked =
        |shard: &Shard| crate::moderation::suspension::of(&shard.tables, &user("gone")).unwrap().is_locked();
    shard.run(import.clone().into()).unwrap();
    assert!(is_locked(&shard));
    shard.run(messenger_proto::deactivation::SetDeactivated { user: user("gone"), deactivated: false }.into()).unwrap();
    shard.run(import.into()).unwrap();
    assert!(!is_locked(&shard));
}
