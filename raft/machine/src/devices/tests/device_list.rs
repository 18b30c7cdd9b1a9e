//! Tests of a thread's device list, and of messages that are encrypted once for it.

use crate::devices::rows::envelopes::EnvelopesKey;
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::users::rows::earlier_text::EarlierTextKey;
use crate::{answerable, due_messages, member_snapshot_of};
use messenger_proto::command::SetBlock;
use messenger_proto::device_list::{DeviceList, DeviceListQuery};
use messenger_proto::envelope::{DeviceMismatch, Envelope, EnvelopeKind, Envelopes, of_device};
use messenger_proto::event::ThreadEventBody;
use messenger_proto::ids::{KeyId, RegistrationId};
use messenger_proto::keys::{DeleteDevice, DevicesQuery, Prekey, PublishKeys, PublishedKeys};
use messenger_proto::limits::ATTESTATION_MAX;
use messenger_proto::member_snapshot::UpdateMemberSnapshot;
use messenger_proto::query::{MessageQuery, SummariesQuery};
use messenger_proto::retention::{EraseOldMessages, KEY_MESSAGE_GRACE_MS};
use messenger_proto::version::Versions;
use std::collections::BTreeSet;

/// The content that a device receives, and whether it is marked as a control message.
type Content = Option<(String, bool)>;

fn publish(name: &str, of: &str, registration: u64, attestation: Option<&[u8]>) -> Op {
    let keys = PublishedKeys {
        registration: RegistrationId(registration),
        identity_key: Bytes::from(format!("identity of {name} {of}")),
        signed_prekey: Prekey { id: KeyId(1), public_key: Bytes::from_static(b"signed"), signature: None },
        one_time: Vec::new(),
        pq_one_time: Vec::new(),
        last_resort: None,
        pq_last_resort: None,
        attestation: attestation.map(Bytes::copy_from_slice),
    };
    Op::PublishKeys(PublishKeys {
        user: user(name),
        device: device(of),
        issued_at: Millis(u64::MAX),
        keys: keys.into(),
    })
}

fn block(name: &str, other: &str, present: bool) -> Op {
    Op::SetBlock(SetBlock { user: user(name), other: user(other), present })
}

/// Applies a command of a user's shard, and delivers the resulting member snapshot to the group.
fn change(shard: &mut Shard, name: &str, op: Op) {
    shard.run(op).unwrap();
    let snapshot = member_snapshot_of(&shard.tables, &user(name)).unwrap();
    let update = UpdateMemberSnapshot { user: user(name), snapshot, threads: vec![GROUP] };
    shard.run(Op::UpdateMemberSnapshot(update)).unwrap();
}

/// Ann sends from her phone. Bob has a phone and a computer, and Cid has no device with keys.
fn group() -> Shard {
    let mut shard = Shard::new();
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob", "cid"])).unwrap();
    for name in ["ann", "bob", "cid"] {
        shard.bring(name, 0, &[]);
    }
    for (name, of) in [("ann", "phone"), ("bob", "pc"), ("bob", "phone")] {
        change(&mut shard, name, publish(name, of, 1, None));
    }
    shard
}

fn query(viewer: &str) -> Query {
    Query::DeviceList(DeviceListQuery { thread: GROUP, viewer: user(viewer) })
}

fn list(shard: &Shard, viewer: &str) -> Result<DeviceList, ErrorCode> {
    match shard.ask(&query(viewer)) {
        Ok(Answer::DeviceList(list)) => Ok(list),
        Err(refusal) => Err(refusal.code),
        other => panic!("{other:?}"),
    }
}

fn version(shard: &Shard) -> u64 {
    list(shard, "ann").unwrap().version
}

/// An envelope for Bob's computer.
fn envelope(text: &str, is_control: bool) -> Envelope {
    Envelope {
        user: user("bob"),
        device: device("pc"),
        registration: Some(RegistrationId(1)),
        kind: is_control.then(EnvelopeKind::control),
        ciphertext: Bytes::from(text.to_owned()),
    }
}

/// Gives a send or an edit a shared ciphertext and envelopes for a version of the device list.
fn listed(op: Op, version: u64, shared: &str, list: Vec<Envelope>) -> Op {
    let ciphertext = Bytes::from(shared.to_owned());
    let envelopes = Some(Envelopes { list, allow_mismatch: false, device_list: Some(version) });
    match op {
        Op::SendMessage(op) => Op::SendMessage(SendMessage { ciphertext, envelopes, ..op }),
        Op::EditMessage(op) => Op::EditMessage(EditMessage { ciphertext, envelopes, ..op }),
        other => panic!("{other:?}"),
    }
}

/// Applies a send or an edit with the texts "`text` shared" and, for Bob's computer, "`text` own".
fn write(shard: &mut Shard, op: Op, text: &str, is_control: bool) -> Message {
    let own = vec![envelope(&format!("{text} own"), is_control)];
    let op = listed(op, version(shard), &format!("{text} shared"), own);
    message(shard.run(op))
}

fn keyed(shard: &mut Shard, key: u8, op: Op) -> CommandResult {
    shard.command(Command {
        id: CommandId([key; 16]),
        retention: Retention::Keyed,
        body_hash: 5,
        nonce: 0,
        bearer: None,
        op,
    })
}

fn content(ciphertext: Option<&Bytes>, kind: Option<&EnvelopeKind>) -> Content {
    ciphertext.map(|bytes| (String::from_utf8(bytes.to_vec()).unwrap(), kind == Some(&EnvelopeKind::control())))
}

fn of_message(message: &Message) -> Content {
    content(message.ciphertext.as_ref(), message.enveloped.as_ref().and_then(|enveloped| enveloped.kind.as_ref()))
}

fn of_event(event: &ThreadEvent) -> Option<Content> {
    match &event.body {
        ThreadEventBody::Message(message) => Some(of_message(message)),
        ThreadEventBody::Edited(edited) => Some(content(edited.ciphertext.as_ref(), edited.kind.as_ref())),
        _ => None,
    }
}

/// What a device reads of the thread's only message. Asserts that all read paths agree.
fn read_by(shard: &Shard, id: MessageId, name: &str, of: &str) -> Content {
    let (viewer, device) = (user(name), device(of));
    let by_id = Query::Message(MessageQuery { id, viewer: viewer.clone(), device: device.clone() });
    let Ok(Answer::Message(one)) = shard.ask(&by_id) else { panic!("{name} cannot read the message") };
    let start = || SeqBound { seq: Seq(0) };
    for range in [HistoryRange::NewestBefore, HistoryRange::OldestAfter, HistoryRange::ChangedAfter] {
        let (viewer, device, range) = (viewer.clone(), device.clone(), range(start()));
        let history = Query::History(HistoryQuery { thread: GROUP, viewer, device, range, limit: 9 });
        let Ok(Answer::Messages(page)) = shard.ask(&history) else { panic!("expected a page") };
        assert_eq!(page.messages, std::slice::from_ref(&one));
    }
    let summaries = SummariesQuery { viewer: viewer.clone(), device: device.clone(), threads: vec![GROUP] };
    let Ok(Answer::Summaries(list)) = shard.ask(&Query::Summaries(summaries)) else { panic!("expected summaries") };
    let is_control = one.enveloped.as_ref().is_some_and(|own| own.kind == Some(EnvelopeKind::control()));
    assert_eq!(list.summaries[0].last_message.as_ref(), (!is_control).then_some(&one));
    let threads = vec![ResumeFrom { thread: GROUP, position: Some(Position::default()), unless_new: false }];
    let resumed = shard.resume(ResumeQuery { user: viewer, device, threads, last_seen: None, max_bytes: 1 << 30 });
    let replayed: BTreeSet<Content> = resumed[0].events.iter().filter_map(of_event).collect();
    assert_eq!(replayed, [of_message(&one)].into(), "{name} {of}");
    assert!(resumed[0].events.iter().all(|event| event.envelopes.is_empty()));
    of_message(&one)
}

const DEVICES: [(&str, &str); 5] =
    [("bob", "pc"), ("bob", "phone"), ("bob", "new"), ("ann", "phone"), ("cid", "keyless")];

fn read_by_all(shard: &Shard, id: MessageId) -> [Content; 5] {
    DEVICES.map(|(name, of)| read_by(shard, id, name, of))
}

/// What the latest event carries for each device.
fn live(shard: &Shard) -> [Content; 5] {
    let event = shard.thread_events(GROUP).pop().unwrap();
    DEVICES.map(|(name, of)| match of_device(&event.envelopes, &user(name), &device(of)) {
        Some(own) => content(Some(&own.ciphertext), own.kind.as_ref()),
        None => of_event(&event).unwrap(),
    })
}

/// What [`write`] gives each of [`DEVICES`].
fn written(text: &str, is_control: bool) -> [Content; 5] {
    ["own", "shared", "shared", "shared", "shared"].map(|part| Some((format!("{text} {part}"), is_control)))
}

#[test]
fn the_list_has_current_members_with_their_devices_and_blocks() {
    let mut shard = group();
    change(&mut shard, "bob", block("bob", "ann", true));
    change(&mut shard, "ann", block("ann", "cid", true));
    let rows = |shard: &Shard, viewer: &str| {
        let members = list(shard, viewer).unwrap().members.into_iter();
        let row = |member: messenger_proto::device_list::ListedMember| {
            let devices: Vec<_> = member.devices.iter().map(|known| known.device.to_string()).collect();
            format!("{} {devices:?} {} {}", member.user, member.blocks_viewer, member.is_blocked)
        };
        members.map(row).collect::<Vec<_>>()
    };
    assert_eq!(list(&shard, "ann").unwrap().kind, ThreadKind::Group);
    let of_ann = [r#"ann ["phone"] false false"#, r#"bob ["pc", "phone"] true false"#, "cid [] false true"];
    assert_eq!(rows(&shard, "ann"), of_ann);
    let of_cid = [r#"ann ["phone"] true false"#, r#"bob ["pc", "phone"] false false"#, "cid [] false false"];
    assert_eq!(rows(&shard, "cid"), of_cid, "blocks between other members are not revealed");
    shard.run(remove("ann", "bob")).unwrap();
    assert_eq!(rows(&shard, "ann"), [of_ann[0], of_ann[2]]);
}

/// Replicas of different releases must agree on the version, because it decides whether a send is applied.
#[test]
fn the_version_of_a_fixed_list_is_pinned() {
    let mut shard = group();
    change(&mut shard, "bob", block("bob", "ann", true));
    change(&mut shard, "ann", block("ann", "cid", true));
    assert_eq!(format!("{:016x}", version(&shard)), "a9bc13dede55e380");
}

#[test]
fn the_version_changes_with_members_devices_keys_and_own_blocks() {
    let mut shard = group();
    let other_identity = match publish("bob", "pc", 2, None) {
        Op::PublishKeys(mut op) => {
            op.keys.identity_key = Bytes::from_static(b"another identity");
            Op::PublishKeys(op)
        }
        other => panic!("{other:?}"),
    };
    let changes = [
        ("bob", publish("bob", "new", 1, None)),
        ("bob", Op::DeleteDevice(DeleteDevice { user: user("bob"), device: device("new") })),
        ("bob", publish("bob", "pc", 2, None)),
        ("bob", other_identity),
        ("bob", publish("bob", "phone", 1, Some(b"first"))),
        ("bob", publish("bob", "phone", 1, Some(b"second"))),
        ("bob", publish("bob", "phone", 1, None)),
        ("ann", publish("ann", "tablet", 1, None)),
        ("bob", block("bob", "ann", true)),
        ("bob", block("bob", "ann", false)),
        ("ann", block("ann", "cid", true)),
        ("ann", block("ann", "cid", false)),
        ("cid", remove("ann", "cid")),
        ("bob", remove("bob", "bob")),
        ("dee", add("ann", &["dee"])),
    ];
    for (name, op) in changes {
        let (before, what) = (version(&shard), format!("{op:?}"));
        change(&mut shard, name, op);
        shard.bring(name, 0, &[]);
        assert_ne!(version(&shard), before, "{what}");
    }
}

#[test]
fn the_version_ignores_everything_else() {
    let mut shard = group();
    change(&mut shard, "bob", publish("bob", "pc", 1, Some(b"signed")));
    let (before, sent) = (version(&shard), shard.send(GROUP, "bob", 1));
    let changes = [
        ("bob", publish("bob", "pc", 1, Some(b"signed"))),
        ("bob", block("bob", "cid", true)),
        ("ann", block("ann", "outsider", true)),
        ("dee", publish("dee", "phone", 1, None)),
        ("ann", title("ann", Some("new"))),
        ("ann", read("ann", sent.id)),
        ("ann", react("ann", sent.id, "+", true)),
        ("bob", edit("bob", sent.id, "edited")),
    ];
    for (name, op) in changes {
        let what = format!("{op:?}");
        change(&mut shard, name, op);
        assert_eq!(version(&shard), before, "{what}");
    }
}

#[test]
fn only_members_can_read_the_list_or_send_with_its_version() {
    let mut shard = group();
    assert_eq!(list(&Shard::new(), "ann"), Err(ErrorCode::NotFound));
    shard.run(remove("ann", "cid")).unwrap();
    for name in ["cid", "eve"] {
        assert_eq!(list(&shard, name), Err(ErrorCode::NotAMember));
        let op = listed(send(GROUP, name, 1), version(&shard), "shared", Vec::new());
        assert_eq!(shard.refused(op), ErrorCode::NotAMember);
    }
}

#[test]
fn the_list_and_sends_wait_for_the_devices_of_a_new_member() {
    let mut shard = group();
    let op = listed(send(GROUP, "ann", 1), version(&shard), "shared", Vec::new());
    shard.run(add("ann", &["dee"])).unwrap();
    assert_eq!(list(&shard, "ann"), Err(ErrorCode::Unavailable));
    assert_eq!(shard.refused(op.clone()), ErrorCode::Unavailable);
    // The new member's blocks may hide the thread from them, so their query must not reveal that they were added.
    assert_eq!(answerable(&shard.tables, query("dee")).unwrap(), None);
    shard.bring("dee", 0, &[]);
    assert!(answerable(&shard.tables, query("dee")).unwrap().is_some());
    assert_eq!(shard.refused(op), ErrorCode::DeviceMismatch);
}

#[test]
fn a_stale_version_rejects_a_send_or_an_edit_without_effect() {
    let mut shard = group();
    let (stale, sent) = (version(&shard), write(&mut shard, send(GROUP, "ann", 1), "first", false));
    change(&mut shard, "bob", publish("bob", "new", 1, None));
    let (tables, events) = (shard.tables.clone(), shard.events.len());
    for op in [send(GROUP, "ann", 2), edit("ann", sent.id, "")] {
        for envelopes in [Vec::new(), vec![envelope("own", false)]] {
            let refusal = keyed(&mut shard, 1, listed(op.clone(), stale, "shared", envelopes)).unwrap_err();
            assert_eq!((refusal.code, refusal.mismatch), (ErrorCode::DeviceMismatch, Some(Box::default())));
        }
    }
    assert_eq!((&shard.tables, shard.events.len()), (&tables, events));
    let op = listed(send(GROUP, "ann", 2), version(&shard), "shared", Vec::new());
    assert!(!keyed(&mut shard, 1, op).unwrap().replayed, "the key and the number are still free");
}

#[test]
fn a_retry_succeeds_although_the_list_changed_after_the_first_attempt() {
    let mut shard = group();
    let current = version(&shard);
    let op = listed(send(GROUP, "ann", 1), current, "shared", vec![envelope("own", false)]);
    let sent = message(keyed(&mut shard, 1, op.clone()));
    let change_text = listed(edit("ann", sent.id, ""), current, "edited", vec![envelope("own", false)]);
    let edited = message(shard.run(change_text.clone()));
    assert_eq!(of_message(&edited), Some(("edited".into(), false)), "only the shared ciphertext differs");
    change(&mut shard, "bob", publish("bob", "new", 1, None));
    let events = shard.thread_events(GROUP).len();
    assert!(keyed(&mut shard, 1, op).unwrap().replayed);
    assert_eq!(message(shard.run(change_text)), edited);
    assert_eq!(shard.thread_events(GROUP).len(), events);
}

#[test]
fn envelopes_must_be_for_listed_devices_unless_a_mismatch_is_allowed() {
    let mut shard = group();
    let stale = Envelope { registration: Some(RegistrationId(9)), ..envelope("own", false) };
    let extra = Envelope { user: user("eve"), ..envelope("extra", false) };
    let expected = DeviceMismatch { missing: Vec::new(), extra: vec![extra.name()], stale: vec![stale.name()] };
    let op = listed(send(GROUP, "ann", 1), version(&shard), "shared", vec![stale, extra.clone()]);
    assert_eq!(shard.run(op).unwrap_err().mismatch, Some(expected.into()));

    let Op::SendMessage(mut op) =
        listed(send(GROUP, "ann", 1), 0, "any shared", vec![envelope("any own", false), extra])
    else {
        panic!("expected a send")
    };
    op.envelopes.as_mut().unwrap().allow_mismatch = true;
    let sent = message(shard.run(Op::SendMessage(op)));
    assert_eq!(read_by_all(&shard, sent.id), written("any", false));
    assert_eq!(family::<EnvelopesKey>(&shard.tables).len(), 1);
}

#[test]
fn a_device_reads_its_envelope_or_else_the_shared_ciphertext() {
    for is_control in [false, true] {
        let mut shard = group();
        let sent = write(&mut shard, send(GROUP, "ann", 1), "first", is_control);
        assert_eq!(of_message(&sent), Some(("first shared".into(), is_control)));
        assert_eq!(live(&shard), written("first", is_control));
        assert_eq!(read_by_all(&shard, sent.id), written("first", is_control));
        for (text, is_control) in [("second", is_control), ("third", !is_control)] {
            write(&mut shard, edit("ann", sent.id, ""), text, is_control);
            assert_eq!(live(&shard), written(text, is_control));
            assert_eq!(read_by_all(&shard, sent.id), written(text, is_control));
        }
    }
}

#[test]
fn only_a_control_message_is_excluded_from_the_unread_count() {
    let mut shard = group();
    write(&mut shard, send(GROUP, "ann", 1), "key", true);
    write(&mut shard, send(GROUP, "ann", 2), "text", false);
    message(shard.run(listed(send(GROUP, "ann", 3), version(&shard), "no envelopes", Vec::new())));
    let summaries = SummariesQuery { viewer: user("cid"), device: device("keyless"), threads: vec![GROUP] };
    let Ok(Answer::Summaries(list)) = shard.ask(&Query::Summaries(summaries)) else { panic!("expected summaries") };
    assert_eq!(list.summaries[0].unread, 2);
}

#[test]
fn an_edit_leaves_nothing_of_the_previous_form() {
    let mut shard = group();
    let sent = write(&mut shard, send(GROUP, "ann", 1), "first", false);
    let everyone = |text: &str| DEVICES.map(|_| Some((text.to_owned(), false)));
    message(shard.run(listed(edit("ann", sent.id, ""), version(&shard), "first shared", Vec::new())));
    assert_eq!((live(&shard), read_by_all(&shard, sent.id)), (everyone("first shared"), everyone("first shared")));
    assert!(family::<EnvelopesKey>(&shard.tables).is_empty());

    let list = vec![envelope("own", false), Envelope { device: device("phone"), ..envelope("own", false) }];
    let Op::EditMessage(op) = edit("ann", sent.id, "") else { panic!("expected an edit") };
    let envelopes = Some(Envelopes { list, allow_mismatch: false, device_list: None });
    message(shard.run(Op::EditMessage(EditMessage { envelopes, ..op })));
    let own = || Some(("own".to_owned(), false));
    assert_eq!(read_by_all(&shard, sent.id), [own(), own(), None, None, None]);

    write(&mut shard, edit("ann", sent.id, ""), "third", false);
    assert!(message(shard.run(edit("ann", sent.id, "third shared"))).enveloped.is_none());
    assert_eq!(read_by_all(&shard, sent.id), everyone("third shared"));
}

#[test]
fn a_member_who_blocks_the_sender_keeps_reading_the_version_before_the_block() {
    for is_control in [false, true] {
        let mut shard = group();
        let sent = write(&mut shard, send(GROUP, "ann", 1), "first", is_control);
        change(&mut shard, "bob", block("bob", "ann", true));
        for text in ["second", "third"] {
            write(&mut shard, edit("ann", sent.id, ""), text, !is_control);
            let read = read_by_all(&shard, sent.id);
            assert_eq!(read[..3], written("first", is_control)[..3]);
            assert_eq!(read[3..], written(text, !is_control)[3..]);
        }
        shard.run(delete("ann", sent.id)).unwrap();
        assert_eq!(read_by_all(&shard, sent.id), DEVICES.map(|_| None));
        assert!(family::<EarlierTextKey>(&shard.tables).is_empty());
    }
}

#[test]
fn deletion_and_expiry_remove_the_shared_ciphertext_and_the_envelopes() {
    for expires in [false, true] {
        let mut shard = group();
        let sent = write(&mut shard, send_for("ann", 1, 60), "secret", false);
        if expires {
            shard.now = sent.expires_at.unwrap().0;
            assert_eq!(read_by_all(&shard, sent.id), DEVICES.map(|_| None), "before the expiry is applied");
            shard.run(expire(due_messages(&shard.tables, 9).unwrap())).unwrap();
        } else {
            shard.run(delete("ann", sent.id)).unwrap();
        }
        assert_eq!(read_by_all(&shard, sent.id), DEVICES.map(|_| None));
        assert!(shard.tables.0.iter().all(|(_, row)| !row.windows(6).any(|bytes| bytes == b"secret")));
    }
}

#[test]
fn a_resend_restores_the_original_content_although_the_list_changed() {
    for is_control in [false, true] {
        let mut shard = group();
        let own = vec![envelope("first own", is_control)];
        let op = listed(send_for("ann", 1, 60), version(&shard), "first shared", own);
        let sent = message(keyed(&mut shard, 1, op.clone()));
        write(&mut shard, edit("ann", sent.id, ""), "second", !is_control);
        shard.now = sent.expires_at.unwrap().0;
        shard.run(expire(due_messages(&shard.tables, 9).unwrap())).unwrap();
        change(&mut shard, "bob", publish("bob", "new", 1, None));
        assert_eq!(message(keyed(&mut shard, 2, op)).id, sent.id);
        assert_eq!(live(&shard), written("first", is_control));
        assert_eq!(read_by_all(&shard, sent.id), written("first", is_control));
    }
}

#[test]
fn an_attestation_is_stored_replaced_removed_and_bounded() {
    let mut shard = group();
    let longest = vec![7; ATTESTATION_MAX];
    for attestation in [Some(&b"first"[..]), Some(&longest), None] {
        let reply = shard.run(publish("ann", "phone", 1, attestation)).unwrap().body;
        assert!(matches!(reply, ReplyBody::KeyCounts(counts) if counts.has_attestation == attestation.is_some()));
        let devices = Query::Devices(DevicesQuery { user: user("ann") });
        let Ok(Answer::Devices(found)) = shard.ask(&devices) else { panic!("expected devices") };
        assert_eq!(found.devices[0].attestation.as_deref(), attestation);
        assert_eq!(found.devices[0].identity_key.as_deref(), Some(&b"identity of ann phone"[..]));
    }
    for invalid in [Vec::new(), vec![7; ATTESTATION_MAX + 1]] {
        assert_eq!(shard.refused(publish("ann", "phone", 1, Some(&invalid))), ErrorCode::InvalidRequest);
    }
}

#[test]
fn a_maximum_age_keeps_a_key_message_while_later_messages_may_need_it() {
    let by_age = || Op::from(EraseOldMessages { thread: GROUP, cluster_max_age_s: Some(60), run: None });
    let erased = DEVICES.map(|_| None);
    for (is_control, late_ms, is_kept) in [(true, 0, true), (false, 0, false), (true, KEY_MESSAGE_GRACE_MS, false)] {
        let mut shard = Shard { version: Versions::SPOKEN.newest, ..group() };
        let sent = write(&mut shard, send(GROUP, "ann", 1), "key", is_control);
        let due = sent.id.created_at().0 + 60_000;
        shard.now = due + late_ms;
        shard.run(by_age()).unwrap();
        assert_eq!(read_by_all(&shard, sent.id), if is_kept { written("key", true) } else { erased.clone() });
        shard.now = shard.now.max(due + KEY_MESSAGE_GRACE_MS);
        shard.run(expire(due_messages(&shard.tables, 9).unwrap())).unwrap();
        assert_eq!(read_by_all(&shard, sent.id), erased);
        assert!(due_messages(&shard.tables, 9).unwrap().is_empty());
    }
}
