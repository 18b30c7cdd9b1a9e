//! Tests of imports into a tenant, and of the list of users for its export.

use crate::engine::rule::Lookup;
use crate::engine::tests::{ErrorCode, GROUP, Shard, ThreadKind};
use crate::threads::rows::member::MemberKey;
use crate::threads::rows::thread::ThreadKey;
use messenger_proto::backend::ExportedUsersQuery;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::import::{CreateImportedThread, PublishImportedThread};
use messenger_proto::model::Role;
use messenger_proto::profile::BeginProfile;
use messenger_proto::thread_deletion::DeleteThread;

fn id(text: &str) -> UserId {
    UserId::from_internal(text).unwrap()
}

fn newest() -> Shard {
    let mut shard = Shard::new();
    shard.version = Feature::Tenants.version();
    shard
}

fn create(kind: ThreadKind) -> CreateImportedThread {
    CreateImportedThread {
        thread: GROUP,
        kind,
        creator: id("north:ann"),
        partner: None,
        title: Some("Visit".into()),
        description: None,
        created_at: Millis(50),
        metadata: None,
        external_id: Some("support:1".into()),
    }
}

fn publish(members: Vec<UserId>) -> PublishImportedThread {
    PublishImportedThread { thread: GROUP, members, admins: Vec::new(), channel: None, has_more: false, name: None }
}

#[test]
fn an_imported_thread_has_its_external_id_and_appoints_no_admin() {
    let mut shard = newest();
    shard.run(create(ThreadKind::Group).into()).unwrap();
    shard.run(publish(vec![id("north:ann")]).into()).unwrap();
    let row = crate::engine::rows::expect(&shard.tables, &ThreadKey { thread: GROUP }).unwrap();
    assert_eq!(row.external_id.as_deref(), Some("support:1"));
    let key = MemberKey { thread: GROUP, user: id("north:ann") };
    assert_eq!(crate::engine::rows::expect(&shard.tables, &key).unwrap().role, Role::Member);
}

#[test]
fn a_repeated_import_accepts_a_grown_group_but_not_a_pair_or_a_deleted_thread() {
    let mut shard = newest();
    shard.run(create(ThreadKind::Group).into()).unwrap();
    shard.run(publish(vec![id("north:ann")]).into()).unwrap();
    shard.run(create(ThreadKind::Channel).into()).unwrap();
    let pair = CreateImportedThread { partner: Some(id("north:bob")), ..create(ThreadKind::OneToOne) };
    assert_eq!(shard.refused(pair.into()), ErrorCode::Forbidden);
    let delete = DeleteThread { thread: GROUP, actor: id("north:ops!"), as_server_admin: false, erases_now: false };
    shard.run(delete.into()).unwrap();
    assert_eq!(shard.refused(create(ThreadKind::Group).into()), ErrorCode::Forbidden);
}

#[test]
fn only_a_backend_lists_the_users_of_its_own_tenant() {
    let mut shard = newest();
    for name in ["north:ann", "north:bob", "north2:eve", "ann"] {
        shard.run(BeginProfile { user: id(name), profile: Box::default() }.into()).unwrap();
    }
    let page = |viewer: &str, after: Option<UserId>| {
        let query = ExportedUsersQuery { viewer: id(viewer), after, limit: 1 };
        let Ok(found) = query.look_up(&shard.tables, Millis(shard.now)) else { panic!("the query failed") };
        (found.users.into_iter().map(|listed| listed.user).collect::<Vec<_>>(), found.next)
    };
    let (ann, bob) = (id("north:ann"), id("north:bob"));
    assert_eq!(page("north:ops!", None), (vec![ann.clone()], Some(ann.clone())));
    assert_eq!(page("north:ops!", Some(ann)), (vec![bob.clone()], Some(bob.clone())));
    assert_eq!(page("north:ops!", Some(bob)), (Vec::new(), None));
    assert_eq!(page("north:ann", None), (Vec::new(), None));
}
