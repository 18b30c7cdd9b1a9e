//! Tests of the registry of webhooks, and of which events each webhook receives.

use crate::engine::tests::*;
use crate::integrations::rows::delivery::DeliveryKey;
use messenger_proto::accounts::{Account, CreateAccount};
use messenger_proto::command::SetBlock;
use messenger_proto::delivery::{BATCH_MAX, DeliveriesQuery, Delivery, DeliveryStatus, Parcel, ParcelQuery};
use messenger_proto::leaving::{DeleteUser, EraseMember, LeftMessages};
use messenger_proto::model::DeletionReason;
use messenger_proto::moderation::{FileReport, ReportReason, ReportSubject, ReportedUser, Suspend};
use messenger_proto::profile::UpdateProfile;
use messenger_proto::request::ShardQuery;
use messenger_proto::webhook::{
    ChangeWebhook, CopyWebhooks, CreateWebhook, DeleteWebhook, DisabledReason, EventType as Kind, Notices,
    OWNER_WEBHOOKS_MAX, PayloadVersion, ROTATION_MS, Registry, ScheduleWebhookCheck, VersionChange, WEBHOOK_CHECK,
    WEBHOOK_SYNC, WEBHOOKS_MAX, Webhook, WebhookId, WebhooksQuery,
};

pub(crate) const ALL: WebhookId = WebhookId(1);
const BOT: WebhookId = WebhookId(2);

/// A webhook of all threads, or of one member, that subscribes to every event of version 11.
pub(crate) fn webhook(id: WebhookId, member: Option<&str>) -> Webhook {
    Webhook {
        id,
        owner: member.map(user),
        key: None,
        all_threads: member.is_none(),
        url: Some("https://example.com/hook".into()),
        description: None,
        events: Kind::ALL.iter().copied().filter(|kind| *kind < Kind::ThreadDeleted).collect(),
        version: PayloadVersion::First,
        next_version: None,
        fat: true,
        secret: "first".into(),
        previous_secret: None,
        disabled: None,
        created_at: Millis(0),
        expires_at: None,
        backlog_max: 1_000,
        notices: Notices::default(),
        password_mark: None,
        issuer: None,
        slack: None,
        url_revision: None,
        replay: None,
        all_tenants: false,
        key_owner: None,
    }
}

pub(crate) fn register(webhook: Webhook) -> Op {
    CreateWebhook { webhook: webhook.into() }.into()
}

pub(crate) fn lookup<Q: ShardQuery>(shard: &Shard, query: Q) -> Q::Answer {
    Q::answer_in(shard.ask(&query.into()).unwrap()).unwrap()
}

/// Oldest first.
pub(crate) fn deliveries(shard: &Shard, webhook: WebhookId, status: Option<DeliveryStatus>) -> Vec<Delivery> {
    let mut all: Vec<Delivery> = Vec::new();
    loop {
        let before = all.last().map(|delivery| delivery.id);
        let page = lookup(shard, DeliveriesQuery { webhook, status, before, limit: BATCH_MAX as u32 }).deliveries;
        if page.is_empty() {
            all.reverse();
            return all;
        }
        all.extend(page);
    }
}

fn kinds(shard: &Shard, webhook: WebhookId) -> Vec<Kind> {
    deliveries(shard, webhook, None).iter().map(|delivery| delivery.event.kind).collect()
}

fn parcel(shard: &Shard, webhook: WebhookId, kind: Kind) -> Box<Parcel> {
    let delivery = deliveries(shard, webhook, None).into_iter().find(|delivery| delivery.event.kind == kind).unwrap();
    lookup(shard, ParcelQuery { webhook, id: delivery.id })
}

/// A group of ann and bob, a webhook of all threads, and one of the user `bot`.
fn watched() -> Shard {
    let mut shard = Shard::new();
    shard.run(register(webhook(ALL, None))).unwrap();
    shard.run(register(webhook(BOT, Some("bot")))).unwrap();
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob"])).unwrap();
    shard
}

fn change(shard: &mut Shard, change: ChangeWebhook) -> Webhook {
    shard.run(ChangeWebhook { id: ALL, ..change }.into()).unwrap();
    lookup(shard, WebhooksQuery {}).webhooks.remove(0)
}

fn waiting_jobs(shard: &Shard, kind: &messenger_proto::job::JobKind) -> usize {
    crate::first_jobs(&shard.tables, kind, 100).unwrap().len()
}

#[test]
fn every_change_of_a_thread_is_one_event_with_an_increasing_sequence() {
    let mut shard = watched();
    let id = shard.send(GROUP, "ann", 1).id;
    for op in [
        edit("ann", id, "edited"),
        react("bob", id, "👍", true),
        react("bob", id, "👍", false),
        pin("ann", id, true),
        pin("ann", id, false),
        read("bob", id),
        title("ann", Some("Plans")),
        add("ann", &["cy"]),
        remove("ann", "cy"),
        delete("ann", id),
    ] {
        shard.run(op).unwrap();
    }
    let mut all = deliveries(&shard, ALL, None);
    assert!(all.is_sorted_by(|a, b| a.event.sequence < b.event.sequence && a.event.id < b.event.id));
    all.retain(|delivery| delivery.event.kind != Kind::ReceiptDelivered);
    let found: Vec<_> =
        all.iter().map(|it| (it.event.kind.as_str(), it.event.actor.as_ref().unwrap().as_str())).collect();
    let expected = [
        ("thread.created", "ann"),
        ("message.created", "ann"),
        ("message.updated", "ann"),
        ("reaction.added", "bob"),
        ("reaction.removed", "bob"),
        ("message.pinned", "ann"),
        ("message.unpinned", "ann"),
        ("receipt.read", "bob"),
        ("thread.updated", "ann"),
        ("member.added", "ann"),
        ("member.removed", "ann"),
        ("message.deleted", "ann"),
    ];
    assert_eq!(found, expected);
    assert_eq!(all[11].event.reason, Some(DeletionReason::Sender));
    assert_eq!(parcel(&shard, ALL, Kind::ThreadUpdated).thread.unwrap().title.as_deref(), Some("Plans"));
    assert_eq!(parcel(&shard, ALL, Kind::MessageCreated).message.unwrap().ciphertext, None);
    assert_eq!(kinds(&shard, BOT), []);
}

/// Stores the emoji in the pending deliveries of reactions, as version 8 did.
fn store_emoji(shard: &mut Shard, emoji: &str) {
    super::feed::move_to_rows(shard);
    shard.rewrite::<DeliveryKey>(|delivery| {
        delivery.event.emoji = delivery.event.reaction.take().map(|_| Emoji::new(emoji).unwrap());
    });
}

#[test]
fn the_reactions_of_a_deleted_expired_or_erased_message_leave_the_log() {
    let ways = ["deleted", "expired", "erased"];
    for (is_old, way) in [true, false].into_iter().flat_map(|is_old| ways.map(|way| (is_old, way))) {
        let mut shard = watched();
        let id = message(shard.run(send_for("bob", 1, 60))).id;
        shard.run(react("ann", id, "👍", true)).unwrap();
        shard.run(react("ann", id, "👍", false)).unwrap();
        if is_old {
            store_emoji(&mut shard, "👍");
        }
        let shown = |shard: &Shard| {
            [Kind::ReactionAdded, Kind::ReactionRemoved]
                .map(|kind| parcel(shard, ALL, kind).delivery.event.emoji.is_some())
        };
        assert_eq!(shown(&shard), [true; 2]);
        let erase = EraseMember { thread: GROUP, user: user("bob"), messages: LeftMessages::Erase };
        match way {
            "deleted" => drop(shard.run(delete("bob", id)).unwrap()),
            "erased" => drop(shard.run(erase.into()).unwrap()),
            _ => shard.now += 60_000,
        }
        assert_eq!(shown(&shard), [false; 2], "{way} {is_old}");
    }
}

#[test]
fn a_new_delivery_stores_no_emoji_but_is_sent_with_it() {
    let mut shard = watched();
    let id = shard.send(GROUP, "ann", 1).id;
    shard.run(react("bob", id, "👍", true)).unwrap();
    store_emoji(&mut shard, "👍");
    for (emoji, present) in [("🎉", true), ("🦀", true), ("🎉", false)] {
        shard.run(react("bob", id, emoji, present)).unwrap();
    }
    shard.run(edit("ann", id, "edited")).unwrap();
    let emoji = |names: &[&str]| names.iter().map(|name| Emoji::new(name).unwrap()).collect::<Vec<_>>();
    let stored: Vec<_> = deliveries(&shard, ALL, None).into_iter().filter_map(|it| it.event.emoji).collect();
    assert_eq!(stored, emoji(&["👍"]));
    let due =
        crate::integrations::webhooks::due_parcels(&shard.tables, &webhook(ALL, None), BATCH_MAX, Millis(shard.now))
            .unwrap();
    let sent: Vec<_> = due.into_iter().filter_map(|parcel| parcel.delivery.event.emoji).collect();
    assert_eq!(sent, emoji(&["👍", "🎉", "🦀", "🎉"]));
}

#[test]
fn a_repeated_or_rejected_command_queues_nothing() {
    let mut shard = watched();
    shard.send(GROUP, "ann", 1);
    let repeat = shard.log.last().unwrap().commands[0].clone();
    assert!(shard.command(repeat).unwrap().replayed);
    shard.send(GROUP, "ann", 1);
    shard.refused(send(GROUP, "stranger", 1));
    assert_eq!(kinds(&shard, ALL), [Kind::ThreadCreated, Kind::MessageCreated]);
}

#[test]
fn a_bot_receives_only_what_happens_while_it_is_a_member() {
    let mut shard = watched();
    let before = shard.send(GROUP, "ann", 1).id;
    shard.run(add("ann", &["bot"])).unwrap();
    shard.run(edit("ann", before, "not for the bot")).unwrap();
    let during = shard.send(GROUP, "ann", 2).id;
    assert_eq!(parcel(&shard, BOT, Kind::MessageCreated).message.unwrap().id, during);
    shard.run(remove("ann", "bot")).unwrap();
    shard.run(edit("ann", during, "after it left")).unwrap();
    shard.send(GROUP, "ann", 3);
    shard.run(Suspend { user: user("ann"), device: None, suspended: true }.into()).unwrap();
    assert_eq!(kinds(&shard, BOT), [Kind::MemberAdded, Kind::MessageCreated, Kind::MemberRemoved]);
    assert_eq!(parcel(&shard, BOT, Kind::MessageCreated).message, None);
}

#[test]
fn a_bot_receives_no_messages_of_a_user_that_it_blocks() {
    let mut shard = watched();
    shard.run(add("ann", &["bot"])).unwrap();
    shard.run(SetBlock { user: user("bot"), other: user("bob"), present: true }.into()).unwrap();
    let snapshot = crate::member_snapshot_of(&shard.tables, &user("bot")).unwrap();
    let update =
        messenger_proto::member_snapshot::UpdateMemberSnapshot { user: user("bot"), threads: vec![GROUP], snapshot };
    shard.run(update.into()).unwrap();
    shard.send(GROUP, "bob", 1);
    assert_eq!(kinds(&shard, BOT), [Kind::MemberAdded]);
    assert_eq!(kinds(&shard, ALL).last(), Some(&Kind::MessageCreated));
}

#[test]
fn a_slash_command_reaches_only_its_bot() {
    let mut shard = watched();
    shard.run(register(webhook(WebhookId(3), Some("bob")))).unwrap();
    shard.run(add("ann", &["bot"])).unwrap();
    let Op::SendMessage(op) = send(GROUP, "ann", 1) else { unreachable!() };
    shard.run(SendMessage { invokes: Some(user("bot")), ..op }.into()).unwrap();
    let invoked = [ALL, BOT, WebhookId(3)].map(|id| kinds(&shard, id).contains(&Kind::CommandInvoked));
    assert_eq!(invoked, [false, true, false]);
}

#[test]
fn a_user_s_events_are_numbered() {
    let mut shard = watched();
    let cy = user("cy");
    let suspend = |suspended| Op::from(Suspend { user: cy.clone(), device: None, suspended });
    let status_message = Some(TextChange { to: Some("away".into()) });
    let subject = ReportSubject::User(ReportedUser { user: user("eve") });
    for op in [
        CreateAccount { user: cy.clone(), account: Account::default().into(), profile: Box::default() }.into(),
        UpdateProfile {
            user: cy.clone(),
            display_name: None,
            first_name: None,
            last_name: None,
            picture: None,
            status_message,
            metadata: None,
            status: None,
            if_match: None,
        }
        .into(),
        FileReport {
            reporter: cy.clone(),
            device: device("phone"),
            reason: ReportReason::Spam,
            note: None,
            subject,
            resolution: None,
        }
        .into(),
        suspend(true),
        suspend(true),
        suspend(false),
        DeleteUser { user: cy.clone(), messages: LeftMessages::Keep }.into(),
    ] {
        shard.run(op).unwrap();
    }
    let events =
        deliveries(&shard, ALL, None).into_iter().map(|it| it.event).filter(|it| it.user.as_ref() == Some(&cy));
    let found: Vec<_> = events.map(|event| (event.kind.as_str(), event.sequence)).collect();
    let names =
        ["user.created", "user.updated", "report.created", "user.suspended", "user.unsuspended", "user.deleted"];
    assert_eq!(found, names.into_iter().zip(1..).collect::<Vec<_>>());
    assert_eq!(parcel(&shard, ALL, Kind::UserUpdated).profile.unwrap().status_message, None, "it was deleted");
    assert!(parcel(&shard, ALL, Kind::ReportCreated).report.is_some());
}

#[test]
fn the_settings_select_events_and_versions() {
    let mut shard = watched();
    let next_version = Some(VersionChange { to: Some(PayloadVersion::Preview) });
    let events = vec![Kind::MessageCreated];
    change(&mut shard, ChangeWebhook { events, next_version, fat: Some(false), ..ChangeWebhook::default() });
    let id = shard.send(GROUP, "ann", 1).id;
    shard.run(edit("ann", id, "unsubscribed")).unwrap();
    change(&mut shard, ChangeWebhook { disable: Some(DisabledReason::Requested), ..ChangeWebhook::default() });
    shard.send(GROUP, "ann", 2);
    let all = deliveries(&shard, ALL, None);
    let [_created, first, second] = all.as_slice() else { panic!("{all:?}") };
    assert_eq!((first.version, second.version), (PayloadVersion::First, PayloadVersion::Preview));
    assert_eq!(first.event, second.event);
    assert_eq!(parcel(&shard, ALL, Kind::MessageCreated).message, None);
}

#[test]
fn a_rotation_keeps_the_previous_secret_for_a_day() {
    let mut shard = watched();
    let rotate = || ChangeWebhook { secret: Some("second".into()), ..ChangeWebhook::default() };
    let until = Millis(shard.now + ROTATION_MS);
    change(&mut shard, rotate());
    let previous = change(&mut shard, rotate()).previous_secret.unwrap();
    assert_eq!((previous.secret, previous.until), ("first".into(), until));
    shard.now = until.0;
    assert_eq!(change(&mut shard, ChangeWebhook::default()).previous_secret, None);
}

#[test]
fn the_registry_has_limits() {
    let mut shard = Shard::new();
    for id in 0..WEBHOOKS_MAX {
        let member = (id < OWNER_WEBHOOKS_MAX).then_some("bot");
        shard.run(register(webhook(WebhookId(id as u128), member))).unwrap();
        if id + 1 == OWNER_WEBHOOKS_MAX {
            assert_eq!(shard.refused(register(webhook(WebhookId(1_000), member))), ErrorCode::Conflict);
        }
        if id + 1 == 80 {
            assert_eq!(shard.refused(register(webhook(WebhookId(1_000), Some("other")))), ErrorCode::Conflict);
        }
    }
    assert_eq!(shard.refused(register(webhook(WebhookId(1_000), None))), ErrorCode::Conflict);
    assert_eq!([WEBHOOK_SYNC, WEBHOOK_CHECK].map(|kind| waiting_jobs(&shard, &kind)), [2, 2]);
}

#[test]
fn a_copy_is_replaced_only_by_a_newer_one() {
    let (mut registry, mut other) = (watched(), Shard::new());
    let old = lookup(&registry, WebhooksQuery {});
    registry.run(DeleteWebhook { id: BOT }.into()).unwrap();
    let new = lookup(&registry, WebhooksQuery {});
    for registry in [old.clone(), new.clone(), old] {
        other.run(CopyWebhooks { registry }.into()).unwrap();
    }
    assert_eq!(lookup(&other, WebhooksQuery {}), new);
    let foreign = new.version + 1_000_000;
    registry.run(ScheduleWebhookCheck { due: Millis(0), foreign_version: Some(foreign) }.into()).unwrap();
    assert_eq!(lookup(&registry, WebhooksQuery {}), Registry { version: foreign + 1, ..new });
}

#[test]
fn a_restored_shard_keeps_its_deliveries_and_continues_their_sequence() {
    let mut shard = watched();
    let backup = shard.tables.clone();
    shard.send(GROUP, "ann", 1);
    let lost = deliveries(&shard, ALL, None).pop().unwrap().event.sequence;
    let mut restored = crate::cluster::tests::restore::restored(&backup, shard.now + 1_000);
    restored.send(GROUP, "ann", 2);
    assert_eq!(kinds(&restored, ALL), [Kind::ThreadCreated, Kind::MessageCreated]);
    assert!(deliveries(&restored, ALL, None)[1].event.sequence > lost);
}
