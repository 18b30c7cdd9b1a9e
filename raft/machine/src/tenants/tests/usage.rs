//! Tests of a tenant's limits and usage, of the list of tenants, and of the last steps of an erasure.

use crate::engine::rows::Nothing;
use crate::engine::rows::subject_jobs::SubjectJobsKey;
use crate::engine::tests::*;
use crate::tenants::rows::tenant_thread::TenantThreadKey;
use crate::tenants::rows::tenant_user::TenantUserKey;
use messenger_proto::api_key::{ApiKey, ApiKeyAnswer, ApiKeyQuery, CreateApiKey, KeyScope};
use messenger_proto::asset::{AssetId, BeginAsset, EndAsset, ForgetAsset};
use messenger_proto::backend::ManageUser;
use messenger_proto::export::TaskId;
use messenger_proto::feature::Feature;
use messenger_proto::ids::TenantId;
use messenger_proto::leaving::{DeleteUser, LeftMessages};
use messenger_proto::request::{Operation, ReplyType, ShardQuery};
use messenger_proto::task::{BeginTask, FinishTask, TaskKind, TaskQuery};
use messenger_proto::tenant_usage::{
    COUNTED_MAX, ReleaseTenantUser, SetTenantQuota, TenantIdsQuery, TenantQuota, TenantQuotaQuery, TenantRemainsQuery,
    TenantScan, TenantUsage, TenantUsageQuery, TenantUserReleased,
};
use messenger_proto::thread_deletion::DeleteThread;
use messenger_proto::user_roles::UserRole;

fn new_shard() -> Shard {
    Shard { version: Feature::Tenants.version(), ..Shard::new() }
}

fn tenant(name: &str) -> TenantId {
    TenantId::new(name).unwrap()
}

fn id(name: &str) -> UserId {
    UserId::from_internal(name).unwrap()
}

fn execute<O: Operation>(shard: &mut Shard, op: O) -> O::Reply {
    <O::Reply as ReplyType>::reply_in(shard.run(op.into()).unwrap().body).unwrap()
}

fn query<Q: ShardQuery>(shard: &Shard, query: Q) -> Q::Answer {
    Q::answer_in(shard.ask(&query.into()).unwrap()).unwrap()
}

fn scan(name: &str, of_threads: bool) -> TenantScan {
    TenantScan { tenant: tenant(name), of_threads, from: Bytes::new() }
}

fn usage_of(shard: &Shard, name: &str) -> TenantUsage {
    let mut usage = query(shard, TenantUsageQuery { scan: scan(name, false) }).usage;
    usage.include(query(shard, TenantUsageQuery { scan: scan(name, true) }).usage);
    usage
}

fn listed(shard: &Shard, after: Option<&str>, limit: u32) -> Vec<String> {
    let found = query(shard, TenantIdsQuery { after: after.map(tenant), limit });
    found.tenants.iter().map(ToString::to_string).collect()
}

fn add_user(shard: &mut Shard, name: &str) {
    execute(shard, ManageUser { user: id(name), change: None, role: Some(UserRole::Member), locked: None });
}

fn add_file(shard: &mut Shard, name: &str, size: u64) -> AssetId {
    execute(shard, BeginAsset { user: id(name), about: Box::default(), size, room: u64::MAX }).id
}

fn add_task(shard: &mut Shard, name: &str, kind: TaskKind) -> TaskId {
    let op = BeginTask { user: id(name), kind, params: Bytes::new(), input: Vec::new(), total: None, callback: None };
    execute(shard, op).task.id
}

fn release(shard: &mut Shard, name: &str) -> TenantUserReleased {
    execute(shard, ReleaseTenantUser { user: id(name), after: None })
}

#[test]
fn a_tenant_has_a_row_only_while_it_has_a_limit() {
    let mut shard = new_shard();
    for (storage_bytes, tenants) in [(Some(0), 1), (Some(9), 1), (None, 0)] {
        let quota = TenantQuota { storage_bytes };
        execute(&mut shard, SetTenantQuota { tenant: tenant("clinic"), quota });
        assert_eq!(query(&shard, TenantQuotaQuery { tenant: tenant("clinic") }), quota);
        assert_eq!(query(&shard, TenantQuotaQuery { tenant: tenant("school") }), TenantQuota::default());
        assert_eq!(listed(&shard, None, 10).len(), tenants);
    }
}

#[test]
fn usage_counts_only_the_tenant_and_omits_what_is_deleted() {
    let mut shard = new_shard();
    for name in ["clinic:ann", "clinic:bob", "clinic2:ann", "ann"] {
        add_user(&mut shard, name);
        add_file(&mut shard, name, 10_000);
    }
    add_file(&mut shard, "clinic:ops!", 5_000);
    let Op::CreateThread(group) = create(GROUP, ThreadKind::Group, "ann", &[]) else { panic!() };
    execute(&mut shard, CreateThread { creator: id("clinic:ann"), others: vec![id("clinic:bob")], ..group });
    let before = usage_of(&shard, "clinic");
    assert_eq!((before.users, before.threads, before.file_bytes), (2, 1, 25_000));
    let Op::SendMessage(sent) = send(GROUP, "ann", 1) else { panic!() };
    execute(&mut shard, SendMessage { sender: id("clinic:ann"), ..sent });
    assert_eq!(usage_of(&shard, "clinic").events, before.events + 1);

    execute(&mut shard, DeleteUser { user: id("clinic:bob"), messages: LeftMessages::Keep });
    execute(
        &mut shard,
        DeleteThread { thread: GROUP, actor: id("clinic:ops!"), as_server_admin: false, erases_now: true },
    );
    assert_eq!(usage_of(&shard, "clinic"), TenantUsage { users: 1, threads: 0, events: 0, file_bytes: 25_000 });
    let remains = query(&shard, TenantRemainsQuery { scan: scan("clinic", true) }).threads;
    assert_eq!(remains.iter().map(|it| (it.thread, it.is_due, it.is_held)).collect::<Vec<_>>(), [(GROUP, true, false)]);
}

#[test]
fn a_large_tenant_is_counted_in_parts() {
    let mut shard = new_shard();
    add_user(&mut shard, "clinic:zoe");
    for number in 0..COUNTED_MAX {
        shard.put(&TenantUserKey { user: id(&format!("clinic:u{number}")) }, &Nothing {});
    }
    let first = query(&shard, TenantUsageQuery { scan: scan("clinic", false) });
    let rest =
        query(&shard, TenantUsageQuery { scan: TenantScan { from: first.next.unwrap(), ..scan("clinic", false) } });
    assert_eq!((first.usage.users, rest.usage.users, rest.next), (0, 1, None));
}

#[test]
fn tenants_are_listed_once_and_in_order_even_if_one_id_is_a_prefix_of_another() {
    let mut shard = new_shard();
    for name in ["a:x", "a:y", "a-1:x", "a-1-2:x", "a1:x", "aa:x", "b.c:x"] {
        shard.put(&TenantUserKey { user: id(name) }, &Nothing {});
    }
    for name in ["a", "a-0", "b"] {
        shard.put(&TenantThreadKey::new(&tenant(name), GROUP), &Nothing {});
    }
    let all = ["a", "a-0", "a-1", "a-1-2", "a1", "aa", "b", "b.c"];
    assert_eq!(listed(&shard, None, 100), all);
    for (index, after) in all.into_iter().enumerate() {
        assert_eq!(listed(&shard, Some(after), 1), all[index + 1..all.len().min(index + 3)], "after {after}");
    }
}

#[test]
fn a_deleted_user_leaves_the_list_after_its_erasure_and_its_files() {
    let mut shard = new_shard();
    let asset = add_file(&mut shard, "clinic:ann", 10_000);
    assert_eq!(shard.refused(ReleaseTenantUser { user: id("clinic:ann"), after: None }.into()), ErrorCode::Conflict);
    execute(&mut shard, DeleteUser { user: id("clinic:ann"), messages: LeftMessages::Keep });
    assert!(execute(&mut shard, EndAsset { asset }).is_none(), "an unused file is kept for a day");
    assert!(release(&mut shard, "clinic:ann").is_pending);
    assert!(execute(&mut shard, EndAsset { asset }).is_some());
    execute(&mut shard, ForgetAsset { asset });
    assert!(release(&mut shard, "clinic:ann").is_pending, "the user's job has not ended");
    assert_eq!(listed(&shard, None, 10), ["clinic"]);
    shard.clear::<SubjectJobsKey>();
    assert_eq!(release(&mut shard, "clinic:ann"), TenantUserReleased::default());
    assert!(listed(&shard, None, 10).is_empty());
}

#[test]
fn a_backend_keeps_only_its_erasure_which_does_not_list_the_tenant_again() {
    let (mut shard, backend) = (new_shard(), "clinic:ops!");
    let [import, erasure] = [TaskKind::Import, TaskKind::TenantErasure].map(|kind| add_task(&mut shard, backend, kind));
    assert_eq!(listed(&shard, None, 10), ["clinic"]);
    assert_eq!(release(&mut shard, backend), TenantUserReleased::default());
    execute(&mut shard, FinishTask { user: id(backend), id: erasure, result: None, error: None });
    let exists = |task: TaskId| query(&shard, TaskQuery { user: id(backend), id: task }).task.is_some();
    assert_eq!([exists(import), exists(erasure)], [false, true]);
    assert!(listed(&shard, None, 10).is_empty());
}

#[test]
fn a_backend_key_belongs_to_a_backend_and_is_erased_with_its_tenant() {
    let create = |owner: &str, scope| {
        let key = ApiKey {
            hash: vec![7; 32].into(),
            name: None,
            scopes: vec![scope],
            networks: Vec::new(),
            created_at: Millis(0),
            expires_at: None,
            used_at: None,
            issuer: None,
            by_operator: true,
            is_replaced: false,
        };
        CreateApiKey { user: id(owner), device: device("key-1"), key: key.into() }
    };
    let (mut shard, backend) = (new_shard(), "clinic:ops!");
    assert_eq!(shard.refused(create("clinic:ops", KeyScope::Backend).into()), ErrorCode::Forbidden);
    assert_eq!(shard.refused(create(backend, KeyScope::Read).into()), ErrorCode::Forbidden);
    execute(&mut shard, create(backend, KeyScope::Backend));
    assert_eq!(listed(&shard, None, 10), ["clinic"]);
    assert_eq!(release(&mut shard, backend), TenantUserReleased::default());
    let found = query(&shard, ApiKeyQuery { user: id(backend), device: device("key-1") });
    assert_eq!(found, ApiKeyAnswer { key: None, revoked: true });
    assert!(listed(&shard, None, 10).is_empty());
}
