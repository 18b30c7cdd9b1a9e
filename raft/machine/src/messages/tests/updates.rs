//! Tests of metadata updates and conditional writes.

use super::polls::{copies_of_canary, editing, readable, replayed, saying, seen};
use crate::engine::tests::*;
use crate::integrations::tests::webhooks::{ALL, deliveries, register, webhook};
use crate::users::tests::blocks::tell;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::message_update::UpdateMessage;
use messenger_proto::metadata::{Metadata, MetadataEntry};
use messenger_proto::precondition::{self, Precondition};
use messenger_proto::preserved::PreservedVersionsQuery;
use messenger_proto::profile::{Profile, UpdateProfile};
use messenger_proto::replies::SendExtras;
use messenger_proto::webhook::EventType;
use proptest::prelude::*;

pub(super) fn object(value: &str) -> Metadata {
    Metadata { entries: vec![MetadataEntry { key: "k".into(), json: format!("\"{value}\"") }] }
}

/// A readable group, and a message of bob that has metadata.
fn start() -> (Shard, MessageId) {
    let mut shard = readable(ThreadKind::Group);
    let extras = SendExtras { metadata: Some(object("sent")), ..SendExtras::default() }.if_any();
    let op = SendMessage { extras, ..saying(&shard, "Order") };
    let id = message(shard.run(op.into())).id;
    shard.events.clear();
    (shard, id)
}

pub(super) fn update(id: MessageId, value: &str) -> UpdateMessage {
    let (actor, metadata) = (user("bob"), Some(object(value)));
    UpdateMessage { id, actor, device: device("phone"), edit: None, metadata, if_match: None, is_system: false }
}

fn with_edit(op: UpdateMessage, text: &str) -> UpdateMessage {
    let Op::EditMessage(edit) = editing(op.id, text) else { unreachable!() };
    UpdateMessage { edit: Some(Box::new(edit)), ..op }
}

/// The metadata in each replayed message and metadata event.
fn replayed_metadata(shard: &Shard, viewer: &str) -> Vec<Option<Metadata>> {
    let of = |body| match body {
        ThreadEventBody::Message(message) => Some(message.metadata().cloned()),
        ThreadEventBody::Metadata(changed) => Some(changed.current),
        _ => None,
    };
    replayed(shard, viewer).into_iter().filter_map(of).collect()
}

#[test]
fn metadata_changes_at_any_time_and_is_not_an_edit() {
    let (mut shard, id) = start();
    shard.run(register(webhook(ALL, None))).unwrap();
    let before = shard.thread(GROUP, "ann").unwrap().last_seq.0;
    shard.now += 86_400_000;
    assert_eq!(shard.refused(with_edit(update(id, "paid"), "Late").into()), ErrorCode::ChangeWindowClosed);
    for _ in 0..2 {
        let updated = message(shard.run(update(id, "paid").into()));
        assert_eq!((updated.metadata(), updated.edited_at), (Some(&object("paid")), None));
    }
    let [event] = &shard.thread_events(GROUP)[..] else { panic!("{:?}", shard.events) };
    assert!(matches!(&event.body, ThreadEventBody::Metadata(changed) if changed.current == Some(object("paid"))));
    assert_eq!(shard.changed(GROUP, "ann", before).unwrap()[0].metadata(), Some(&object("paid")));
    let queued: Vec<_> = deliveries(&shard, ALL, None).into_iter().map(|it| (it.event.kind, it.event.actor)).collect();
    assert_eq!(queued, [(EventType::MessageUpdated, Some(user("bob")))]);
    shard.run(UpdateMessage { metadata: Some(Metadata::default()), ..update(id, "") }.into()).unwrap();
    assert_eq!(seen(&shard, "ann").metadata(), None);
}

#[test]
fn only_the_sender_changes_metadata_and_only_in_a_readable_thread() {
    let (mut shard, id) = start();
    for (name, is_system, code) in [
        ("ann", false, ErrorCode::Forbidden),
        ("eve", false, ErrorCode::NotAMember),
        ("bob", true, ErrorCode::NotFound),
    ] {
        assert_eq!(shard.refused(UpdateMessage { actor: user(name), is_system, ..update(id, "x") }.into()), code);
    }
    assert_eq!(shard.refused(update(id, &"x".repeat(4_096)).into()), ErrorCode::InvalidRequest);
    shard.run(create(PAIR, ThreadKind::OneToOne, "bob", &["ann"])).unwrap();
    let encrypted = shard.send(PAIR, "bob", 1).id;
    assert_eq!(shard.run(update(encrypted, "x").into()).unwrap_err().field.as_deref(), Some("metadata"));
}

#[test]
fn only_the_latest_metadata_is_stored_and_replayed() {
    let (mut shard, id) = start();
    shard.run(remove("cid", "cid")).unwrap();
    shard.run(update(id, "canary").into()).unwrap();
    shard.run(update(id, "paid").into()).unwrap();
    assert_eq!(copies_of_canary(&shard), 0);
    assert_eq!(replayed_metadata(&shard, "ann"), [Some(object("paid")), Some(object("paid"))]);
    assert_eq!(replayed_metadata(&shard, "cid"), [None], "cid left before the change");
    shard.run(update(id, "canary").into()).unwrap();
    assert_eq!(copies_of_canary(&shard), 1);
    shard.run(delete("bob", id)).unwrap();
    assert_eq!(shard.refused(update(id, "canary").into()), ErrorCode::MessageDeleted);
    assert_eq!(copies_of_canary(&shard), 0);
}

#[test]
fn a_blocker_does_not_see_metadata_written_during_the_block() {
    let (mut shard, id) = start();
    shard.run(tell("ann", 9, &["bob"])).unwrap();
    shard.run(update(id, "paid").into()).unwrap();
    assert_eq!(shard.thread_events(GROUP).last().unwrap().hidden_from, users(&["ann"]));
    assert_eq!((seen(&shard, "ann").metadata(), seen(&shard, "cid").metadata()), (None, Some(&object("paid"))));
    assert_eq!(replayed_metadata(&shard, "ann"), [None]);
}

#[test]
fn a_legal_hold_preserves_replaced_metadata() {
    let (mut shard, id) = start();
    shard.run(crate::moderation::tests::retention::hold(true)).unwrap();
    shard.run(update(id, "paid").into()).unwrap();
    shard.run(delete("bob", id)).unwrap();
    let query = PreservedVersionsQuery { thread: GROUP, after: None, limit: 9, viewer: None };
    let versions = crate::threads::tests::group_admin::ask(&shard, query).unwrap().versions;
    assert_eq!(versions.len(), 2);
    for value in ["sent", "paid"] {
        assert!(versions.iter().any(|version| version.message.metadata() == Some(&object(value))), "{value}");
    }
}

#[test]
fn content_and_metadata_change_together_or_not_at_all() {
    let (mut shard, id) = start();
    let if_match = Some(Precondition { digests: vec![precondition::of_message(&seen(&shard, "bob"))] });
    let conditional = |value: &str| with_edit(UpdateMessage { if_match: if_match.clone(), ..update(id, value) }, value);
    shard.run(conditional("first").into()).unwrap();
    let repeat = shard.log.last().unwrap().commands[0].clone();
    assert!(shard.command(repeat).unwrap().replayed, "a retry does not fail on its own write");
    shard.events.clear();
    assert_eq!(shard.refused(conditional("second").into()), ErrorCode::PreconditionFailed);
    let current = seen(&shard, "ann");
    assert_eq!((current.content(), current.metadata()), (Some("first"), Some(&object("first"))));
    assert!(current.edited_at.is_some() && shard.events.is_empty());
}

#[test]
fn the_digests_are_pinned() {
    let (shard, _) = start();
    let message = Message { id: MessageId(7), ..seen(&shard, "bob") };
    let digests = [
        precondition::of_thread(&shard.thread(GROUP, "ann").unwrap()),
        precondition::of_profile(&user("ann"), &Profile { status_message: Some("away".into()), ..Profile::default() }),
        precondition::of_message(&message),
        precondition::of_message_metadata(message.id, message.metadata()),
    ];
    assert_eq!(digests, [0x39c6_e1ea_112f_c1a5, 0x8310_22d0_860e_6e0e, 0x69b9_4dc4_46f5_a769, 0x8524_eb81_2fbc_c0f7]);
}

#[derive(Debug, Clone, Copy)]
enum Resource {
    Message,
    Thread,
    Profile,
}

impl Resource {
    /// The digest and the metadata.
    fn read(self, shard: &Shard) -> (u64, Option<Metadata>) {
        match self {
            Self::Message => {
                let message = seen(shard, "bob");
                (precondition::of_message(&message), message.metadata().cloned())
            }
            Self::Thread => {
                let thread = shard.thread(GROUP, "ann").unwrap();
                (precondition::of_thread(&thread), thread.policy.as_ref().and_then(|policy| policy.metadata.clone()))
            }
            Self::Profile => {
                let profile = crate::users::profiles::of(&shard.tables, &user("ann")).unwrap().unwrap_or_default();
                (precondition::of_profile(&user("ann"), &profile), profile.metadata)
            }
        }
    }

    fn write(self, id: MessageId, value: &str, digest: u64) -> Op {
        let (metadata, if_match) = (Some(object(value)), Some(Precondition { digests: vec![digest] }));
        match self {
            Self::Message => UpdateMessage { if_match, ..update(id, value) }.into(),
            Self::Thread => {
                let Op::UpdateThread(op) = title("ann", None) else { unreachable!() };
                UpdateThread { title: None, metadata, if_match, ..op }.into()
            }
            Self::Profile => {
                UpdateProfile { metadata, if_match, ..crate::users::tests::profiles::update("ann") }.into()
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// Three writers read and write in any order, between other changes to the thread.
    #[test]
    fn a_conditional_write_applies_only_if_no_other_came_after_its_read(
        resource in prop::sample::select(vec![Resource::Message, Resource::Thread, Resource::Profile]),
        steps in prop::collection::vec((0..3_usize, 0..4_u8), 1..20),
    ) {
        let (mut shard, id) = start();
        let mut reads = vec![resource.read(&shard); 3];
        let mut stored = reads[0].1.clone();
        for (number, (writer, action)) in steps.into_iter().enumerate() {
            match action {
                0 => reads[writer] = resource.read(&shard),
                1 => {
                    shard.run(saying(&shard, "More").into()).unwrap();
                    shard.run(react("ann", id, "👍", true)).unwrap();
                }
                _ => {
                    let value = number.to_string();
                    let is_current = reads[writer].1 == stored;
                    let refusal = shard.run(resource.write(id, &value, reads[writer].0)).err();
                    prop_assert_eq!(refusal.map(|it| it.code), (!is_current).then_some(ErrorCode::PreconditionFailed));
                    if is_current {
                        stored = Some(object(&value));
                    }
                }
            }
            prop_assert_eq!(&resource.read(&shard).1, &stored);
        }
    }
}
