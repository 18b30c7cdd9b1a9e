//! Tests of roles, rules, bans and thread metadata.

use crate::engine::tests::*;
use crate::integrations::tests::webhooks::{deliveries, register, webhook};
use crate::users::tests::blocks;
use messenger_proto::channel::{ChannelSettings, ChannelVisibility, JoinBasis, JoinChannel};
use messenger_proto::envelope::{CONTROL, Envelope, EnvelopeKind, Envelopes, KindName};
use messenger_proto::event::ThreadEventBody;
use messenger_proto::metadata::{Metadata, MetadataEntry, ThreadFilter};
use messenger_proto::model::{Encryption, Role};
use messenger_proto::query::ActivityQuery;
use messenger_proto::request::ShardQuery;
use messenger_proto::thread_policy::{Audience, BansQuery, RulesChange, SetBan, SetRole, SetRules};
use messenger_proto::webhook::WebhookId;

pub(crate) fn ask<Q: ShardQuery>(shard: &Shard, query: Q) -> Result<Q::Answer, ErrorCode> {
    shard.ask(&query.into()).map(|answer| Q::answer_in(answer).unwrap()).map_err(|refusal| refusal.code)
}

/// An encrypted group of ann, who is its admin, bob and cid.
pub(crate) fn group() -> Shard {
    let mut shard = Shard::new();
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob", "cid"])).unwrap();
    shard
}

/// A public channel of the same users.
pub(crate) fn channel() -> Shard {
    let Op::CreateThread(op) = create(GROUP, ThreadKind::Channel, "ann", &["bob", "cid"]) else { unreachable!() };
    let channel = Some(ChannelSettings {
        visibility: ChannelVisibility::Public,
        is_default: false,
        archived: false,
        hides_members: false,
    });
    let mut shard = Shard::new();
    shard.run(CreateThread { encryption: Encryption::Server, channel, ..op }.into()).unwrap();
    shard
}

pub(crate) fn role(actor: &str, name: &str, role: Role) -> Op {
    SetRole { thread: GROUP, actor: user(actor), user: user(name), role }.into()
}

pub(crate) fn all_rules(actor: &str, to: Audience) -> Op {
    let to = Some(to);
    let change = RulesChange { post: to, add_members: to, pin: to, edit_details: to, mention_all: to };
    SetRules { thread: GROUP, actor: user(actor), change }.into()
}

pub(crate) fn ban(actor: &str, name: &str, banned: bool) -> Op {
    SetBan { thread: GROUP, actor: user(actor), user: user(name), banned }.into()
}

fn metadata(key: &str, json: &str) -> Metadata {
    Metadata { entries: vec![MetadataEntry { key: key.into(), json: json.into() }] }
}

fn set_metadata(thread: ThreadId, actor: &str, metadata: Metadata) -> UpdateThread {
    let (actor, metadata) = (user(actor), Some(metadata));
    UpdateThread {
        thread,
        actor,
        title: None,
        description: None,
        picture: None,
        metadata,
        name_permit: None,
        if_match: None,
    }
}

#[test]
fn admins_appoint_and_dismiss_admins_except_the_last() {
    for mut shard in [group(), channel()] {
        assert_eq!(shard.refused(role("bob", "bob", Role::Admin)), ErrorCode::Forbidden);
        assert_eq!(shard.refused(role("eve", "bob", Role::Admin)), ErrorCode::NotAMember);
        assert_eq!(shard.refused(role("ann", "eve", Role::Admin)), ErrorCode::NotFound);
        assert_eq!(shard.refused(role("ann", "ann", Role::Member)), ErrorCode::LastAdmin);
        shard.run(role("ann", "bob", Role::Admin)).unwrap();
        let events = shard.events.len();
        shard.run(role("ann", "bob", Role::Admin)).unwrap();
        assert_eq!(shard.events.len(), events);
        shard.run(role("bob", "ann", Role::Member)).unwrap();
        assert_eq!(shard.refused(role("ann", "bob", Role::Member)), ErrorCode::Forbidden);
        assert_eq!(shard.refused(role("bob", "bob", Role::Member)), ErrorCode::LastAdmin);
        let members = shard.thread(GROUP, "cid").unwrap().participants;
        let admins = members.into_iter().filter(|member| member.role == Role::Admin).map(|member| member.user);
        assert_eq!(admins.collect::<Vec<_>>(), users(&["bob"]));
    }
}

#[test]
fn each_rule_decides_for_members_and_never_binds_admins() {
    let mut shard = group();
    let sent = shard.send(GROUP, "bob", 1);
    assert_eq!(shard.refused(all_rules("bob", Audience::Everyone)), ErrorCode::Forbidden);
    let actions =
        |name: &str| [send(GROUP, name, 2), add(name, &["dan"]), pin(name, sent.id, true), title(name, Some(name))];
    shard.run(all_rules("ann", Audience::Admins)).unwrap();
    for op in actions("bob").into_iter().chain([edit("bob", sent.id, "new"), pin("bob", sent.id, false)]) {
        assert_eq!(shard.refused(op), ErrorCode::Forbidden);
    }
    shard.run(react("bob", sent.id, "+", true)).unwrap();
    for op in actions("ann") {
        shard.run(op).unwrap();
    }
    shard.run(all_rules("ann", Audience::Everyone)).unwrap();
    for op in actions("bob") {
        shard.run(op).unwrap();
    }
    assert_eq!(shard.refused(remove("bob", "cid")), ErrorCode::Forbidden);
}

#[test]
fn a_member_who_cannot_post_can_send_a_control_message_but_not_turn_it_into_a_post() {
    let mut shard = group();
    shard.run(all_rules("ann", Audience::Admins)).unwrap();
    let sealed = |kind: &str| {
        let kind = Some(EnvelopeKind::Name(KindName { name: kind.into() }));
        let envelope =
            Envelope { user: user("ann"), device: device("phone"), registration: None, kind, ciphertext: "x".into() };
        let Op::SendMessage(op) = send(GROUP, "bob", 1) else { unreachable!() };
        let envelopes = Some(Envelopes { list: vec![envelope], allow_mismatch: true, device_list: None });
        Op::SendMessage(SendMessage { ciphertext: Bytes::new(), envelopes, ..op })
    };
    assert_eq!(shard.refused(sealed("text")), ErrorCode::Forbidden);
    let control = message(shard.run(sealed(CONTROL)));
    assert_eq!(shard.refused(edit("bob", control.id, "a post")), ErrorCode::Forbidden);
}

#[test]
fn a_ban_removes_a_member_and_closes_every_way_in_until_it_is_lifted() {
    for (mut shard, is_channel) in [(group(), false), (channel(), true)] {
        assert_eq!(shard.refused(ban("bob", "cid", true)), ErrorCode::Forbidden);
        assert_eq!(shard.refused(ban("ann", "ann", true)), ErrorCode::InvalidRequest);
        assert!(shard.run(ban("ann", "bob", true)).unwrap().barrier.is_some());
        shard.run(ban("ann", "eve", true)).unwrap();
        assert_eq!(shard.thread(GROUP, "bob").unwrap_err().code, ErrorCode::NotAMember);
        assert_eq!(shard.refused(add("ann", &["dan", "bob"])), ErrorCode::Banned);
        if is_channel {
            let join = JoinChannel { thread: GROUP, user: user("eve"), basis: JoinBasis::ALL[0], access: None };
            assert_eq!(shard.refused(join.into()), ErrorCode::Banned);
        }
        let page = |viewer: &str, after: Option<&str>| {
            let page = ask(&shard, BansQuery { thread: GROUP, viewer: user(viewer), after: after.map(user), limit: 1 });
            page.map(|page| (page.bans[0].user.to_string(), page.more))
        };
        assert_eq!(page("ann", None), Ok(("bob".into(), true)));
        assert_eq!(page("ann", Some("bob")), Ok(("eve".into(), false)));
        assert_eq!(page("cid", None), Err(ErrorCode::Forbidden));
        shard.run(ban("ann", "bob", false)).unwrap();
        shard.run(add("ann", &["bob"])).unwrap();
    }
}

#[test]
fn changes_are_replayed_despite_a_block_and_reach_webhooks() {
    let mut shard = group();
    shard.run(register(webhook(WebhookId(1), None))).unwrap();
    shard.run(role("ann", "bob", Role::Admin)).unwrap();
    shard.run(all_rules("ann", Audience::Admins)).unwrap();
    shard.run(ban("ann", "bob", true)).unwrap();
    shard.run(ban("ann", "bob", false)).unwrap();
    let events = deliveries(&shard, WebhookId(1), None).into_iter().map(|delivery| delivery.event.kind.as_str());
    let expected = ["member.updated", "thread.updated", "member.removed", "member.banned", "member.unbanned"];
    assert_eq!(events.collect::<Vec<_>>(), expected);

    // This user blocks the admin only after joining, so the thread itself stays visible.
    let mut shard = group();
    shard.bring("cid", 0, &[]);
    shard.run(blocks::tell("cid", 1, &["ann"])).unwrap();
    shard.run(all_rules("ann", Audience::Admins)).unwrap();
    let replayed = shard.resume_one(GROUP, "cid", None, None).events;
    assert!(matches!(&replayed.last().unwrap().body, ThreadEventBody::Updated(updated) if updated.policy.is_some()));
}

#[test]
fn metadata_follows_the_rules_and_selects_threads() {
    let mut shard = group();
    let Op::CreateThread(pair) = create(PAIR, ThreadKind::OneToOne, "ann", &["bob"]) else { unreachable!() };
    shard.run(CreateThread { metadata: Some(metadata("order", "1")), ..pair }.into()).unwrap();
    assert_eq!(shard.refused(set_metadata(GROUP, "bob", metadata("order", "2")).into()), ErrorCode::Forbidden);
    assert_eq!(shard.refused(set_metadata(GROUP, "ann", metadata("a b", "2")).into()), ErrorCode::InvalidRequest);
    let renames =
        UpdateThread { title: Some(TextChange { to: None }), ..set_metadata(PAIR, "bob", metadata("x", "3")) };
    assert_eq!(shard.refused(renames.into()), ErrorCode::NotAGroup);
    shard.run(set_metadata(GROUP, "ann", metadata("order", "2")).into()).unwrap();
    let listed = |shard: &Shard, kind, any_of: Metadata| {
        let filter = Some(ThreadFilter { kind, any_of: any_of.entries, name: None });
        let (viewer, threads, as_of) = (user("bob"), vec![GROUP, PAIR], Millis(shard.now));
        let active = ask(shard, ActivityQuery { viewer, threads, as_of, list: None, filter }).unwrap().threads;
        active.into_iter().map(|row| row.thread).collect::<Vec<_>>()
    };
    assert_eq!(listed(&shard, Some(ThreadKind::Group), Metadata::default()), [GROUP]);
    assert_eq!(listed(&shard, None, metadata("order", "1")), [PAIR]);
    assert!(listed(&shard, Some(ThreadKind::Group), metadata("order", "1")).is_empty());
    shard.run(set_metadata(PAIR, "bob", Metadata::default()).into()).unwrap();
    assert!(listed(&shard, None, metadata("order", "1")).is_empty());
}

#[test]
fn a_blocker_keeps_the_earlier_metadata_and_the_blocked_user_does_not_notice() {
    let mut shard = Shard::new();
    shard.run(create(GROUP, ThreadKind::OneToOne, "ann", &["bob"])).unwrap();
    shard.bring("ann", 0, &[]);
    shard.bring("bob", 0, &[]);
    let write = |shard: &mut Shard, name: &str, json: &str| {
        shard.run(set_metadata(GROUP, name, metadata("k", json)).into()).unwrap();
        shard.thread_events(GROUP).pop().unwrap().hidden_from
    };
    let seen = |shard: &Shard| {
        ["ann", "bob"]
            .map(|name| shard.thread(GROUP, name).unwrap().policy.unwrap().metadata.unwrap().entries.remove(0).json)
    };
    assert!(write(&mut shard, "bob", "1").is_empty());
    shard.run(blocks::tell("ann", 1, &["bob"])).unwrap();
    for json in ["2", "3"] {
        assert_eq!(write(&mut shard, "bob", json), users(&["ann"]));
        assert_eq!(seen(&shard), ["1", json]);
    }
    let replayed = shard.resume_one(GROUP, "ann", None, None).events;
    assert_eq!(replayed.iter().filter(|event| matches!(event.body, ThreadEventBody::Updated(_))).count(), 1);
    let filter = Some(ThreadFilter { kind: None, any_of: metadata("k", "3").entries, name: None });
    let query =
        ActivityQuery { viewer: user("ann"), threads: vec![GROUP], as_of: Millis(shard.now), list: None, filter };
    assert!(ask(&shard, query).unwrap().threads.is_empty());
    assert!(write(&mut shard, "ann", "3").is_empty());
    assert_eq!(seen(&shard), ["3", "3"]);
}
