//! Tests of webhooks in tenants, and of the webhooks of a deleted thread.

use crate::engine::tests::*;
use crate::integrations::tests::webhooks::{deliveries, lookup, register, webhook};
use messenger_proto::delivery::{Parcel, ParcelQuery};
use messenger_proto::feature::Feature;
use messenger_proto::ids::TenantId;
use messenger_proto::incoming_webhook::{
    CreateIncomingWebhook, FindIncomingWebhook, IncomingWebhook, RevokeIncomingWebhook,
};
use messenger_proto::model::Encryption;
use messenger_proto::moderation::Suspend;
use messenger_proto::thread_deletion::{DeleteThread, RestoreThread};
use messenger_proto::webhook::{ALL_TENANTS_WEBHOOKS_MAX, EventType, TENANT_WEBHOOKS_MAX, Webhook, WebhookId};

fn new_shard() -> Shard {
    Shard { version: Feature::Tenants.version(), ..Shard::new() }
}

/// A webhook that subscribes to every event. That of a backend receives all threads.
fn owned(id: u128, owner: &str) -> Webhook {
    let all_threads = user(owner).is_backend();
    Webhook { all_threads, events: EventType::ALL.to_vec(), ..webhook(WebhookId(id), Some(owner)) }
}

fn parcels(shard: &Shard, id: u128) -> Vec<Parcel> {
    let webhook = WebhookId(id);
    deliveries(shard, webhook, None).iter().map(|it| *lookup(shard, ParcelQuery { webhook, id: it.id })).collect()
}

fn delete_thread() -> Op {
    DeleteThread { thread: GROUP, actor: user("a:ann"), as_server_admin: false, erases_now: false }.into()
}

fn restore_thread() -> Op {
    RestoreThread { thread: GROUP, actor: user("a:ann"), as_server_admin: false }.into()
}

#[test]
fn a_webhook_receives_only_the_events_of_its_tenant() {
    let mut shard = new_shard();
    let for_all = Webhook { all_tenants: true, ..owned(5, "ops!") };
    for new in [webhook(WebhookId(1), None), owned(2, "ops!"), owned(3, "a:ops!"), owned(4, "b:ops!"), for_all] {
        shard.run(register(new)).unwrap();
    }
    shard.run(create(GROUP, ThreadKind::Group, "a:ann", &["a:bob"])).unwrap();
    shard.run(create(PAIR, ThreadKind::Group, "ann", &["bob"])).unwrap();
    shard.run(Suspend { user: user("b:cy"), device: None, suspended: true }.into()).unwrap();
    let tenants = |id| -> Vec<_> { parcels(&shard, id).into_iter().map(|it| it.delivery.event.tenant).collect() };
    let [first, second] = ["a", "b"].map(|name| TenantId::new(name).ok());
    assert_eq!((tenants(1), tenants(2)), (vec![None], vec![None]));
    assert_eq!((tenants(3), tenants(4)), (vec![first.clone()], vec![second.clone()]));
    let mut all = tenants(5);
    all.sort();
    assert_eq!(all, [None, first, second]);
}

#[test]
fn tenants_cannot_fill_the_registry() {
    let mut shard = new_shard();
    for index in 0..ALL_TENANTS_WEBHOOKS_MAX {
        let owner = format!("t{}:ops!", index / TENANT_WEBHOOKS_MAX);
        shard.run(register(owned(index as u128, &owner))).unwrap();
        if index + 1 == TENANT_WEBHOOKS_MAX {
            assert_eq!(shard.refused(register(owned(1_000, "t0:bot"))), ErrorCode::Conflict);
        }
    }
    assert_eq!(shard.refused(register(owned(1_001, "late:ops!"))), ErrorCode::Conflict);
    shard.run(register(owned(1_002, "bot"))).unwrap();
    shard.run(register(Webhook { all_tenants: true, ..owned(1_003, "ops!") })).unwrap();
}

#[test]
fn a_deletion_and_a_restore_are_one_event_each() {
    let mut shard = new_shard();
    for new in [owned(1, "a:ops!"), owned(2, "a:bob"), owned(3, "a:eve")] {
        shard.run(register(new)).unwrap();
    }
    shard.run(create(GROUP, ThreadKind::Group, "a:ann", &["a:bob"])).unwrap();
    for op in [delete_thread(), delete_thread(), restore_thread(), restore_thread(), title("a:ann", Some("New"))] {
        shard.run(op).unwrap();
    }
    for id in [1, 2] {
        let events: Vec<_> = parcels(&shard, id).into_iter().map(|it| it.delivery.event).collect();
        let kinds: Vec<_> = events.iter().map(|event| event.kind.as_str()).collect();
        assert_eq!(kinds, ["thread.created", "thread.deleted", "thread.restored", "thread.updated"]);
        assert!(events.is_sorted_by(|a, b| a.sequence < b.sequence));
    }
    assert!(parcels(&shard, 3).is_empty());
}

#[test]
fn pending_deliveries_have_no_content_while_their_thread_is_deleted() {
    let mut shard = new_shard();
    shard.run(register(owned(1, "a:ops!"))).unwrap();
    shard.run(create(GROUP, ThreadKind::Group, "a:ann", &["a:bob"])).unwrap();
    let id = shard.send(GROUP, "a:ann", 1).id;
    shard.run(react("a:bob", id, "👍", true)).unwrap();
    let content = |shard: &Shard| {
        let all = parcels(shard, 1);
        [
            all.iter().any(|it| it.thread.is_some()),
            all.iter().any(|it| it.message.is_some()),
            all.iter().any(|it| it.delivery.event.emoji.is_some()),
        ]
    };
    shard.run(delete_thread()).unwrap();
    assert_eq!(content(&shard), [false; 3]);
    shard.run(restore_thread()).unwrap();
    assert_eq!(content(&shard), [true; 3]);
}

#[test]
fn an_incoming_webhook_is_unknown_while_its_thread_is_deleted_and_only_its_backend_revokes_it() {
    let mut shard = new_shard();
    let Op::CreateThread(group) = create(GROUP, ThreadKind::Group, "a:ann", &["a:bob"]) else { unreachable!() };
    shard.run(CreateThread { encryption: Encryption::Server, ..group }.into()).unwrap();
    let incoming = IncomingWebhook {
        id: device("hook"),
        sender: user("a:bob"),
        name: "Alerts".into(),
        hash: "hash".into(),
        created_at: Millis(1),
        api_key: None,
        password_mark: None,
        issuer: None,
    };
    shard.run(CreateIncomingWebhook { thread: GROUP, webhook: incoming.into() }.into()).unwrap();
    let found =
        |shard: &Shard| lookup(shard, FindIncomingWebhook { thread: GROUP, hash: "hash".into() }).webhooks.len();
    let revoke = |actor: &str| -> Op {
        RevokeIncomingWebhook { thread: GROUP, actor: user(actor), id: device("hook"), moderates: false }.into()
    };
    shard.run(delete_thread()).unwrap();
    assert_eq!(found(&shard), 0);
    shard.run(restore_thread()).unwrap();
    assert_eq!(shard.refused(revoke("b:ops!")), ErrorCode::NotFound);
    assert_eq!(found(&shard), 1);
    shard.run(revoke("a:ops!")).unwrap();
    assert_eq!(found(&shard), 0);
}
