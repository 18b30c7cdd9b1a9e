//! Tests of the jobs by which channels and roles follow groups, over the real rules.

use super::{GroupId, GroupSource, GroupUpdate, Groups, NewGroup, sync};
use crate::channels;
use messenger_fixtures::{MemoryShard, cluster_state, deliver, plain};
use messenger_proto::accounts::ServerRole::{Admin, Moderator, User};
use messenger_proto::accounts::{
    Account, AccountChange, AccountQuery, ChangeAccount, CreateAccount, NewRole, ServerRole,
};
use messenger_proto::channel::{ChannelSettings, ChannelVisibility, MembersQuery};
use messenger_proto::command::{Command, CommandResult, CreateThread, Op};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::group_sync::{GroupWorkQuery, SYNC_USERS_MAX};
use messenger_proto::guests::PromoteGuest;
use messenger_proto::ids::{Millis, NodeId, ShardId, ThreadId, UserId};
use messenger_proto::model::{Encryption, ThreadKind};
use messenger_proto::query::Query;
use messenger_proto::request::ShardQuery;
use messenger_proto::rpc::{ShardCall, ShardOutcome, ShardRequest};
use messenger_router::{CallError, Router, ShardStream, ShardTransport};
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::Instant;

const CHANNELS: [ThreadId; 2] = [ThreadId([1; 16]), ThreadId([2; 16])];

#[derive(Default)]
struct State {
    shard: MemoryShard,
    /// The number of requests so far.
    requests: usize,
    /// Whether the commands of jobs are withheld, like those of a leader that has lost its connection.
    is_cut_off: bool,
    /// The commands of jobs, which can arrive again at any later time.
    sent: Vec<Command>,
}

/// Serves every shard from the same rows, and runs no jobs.
#[derive(Clone, Default)]
struct Rows(Arc<Mutex<State>>);

impl Rows {
    fn apply(&self, command: Command) -> CommandResult {
        let apply = |command| self.0.lock().unwrap().shard.apply(Millis(1_000), command).0;
        let result = apply(command);
        let outbox = self.0.lock().unwrap().shard.outbox();
        deliver(ShardId(0), outbox, |_, command| apply(command));
        result
    }

    fn ask<Q: ShardQuery>(&self, query: Q) -> Q::Answer {
        let query: Query = query.into();
        Q::answer_in(self.0.lock().unwrap().shard.query(&query).unwrap()).unwrap()
    }

    fn serve(&self, call: ShardCall) -> ShardOutcome {
        let mut state = self.0.lock().unwrap();
        state.requests += 1;
        let command = match call {
            ShardCall::Query(query) => {
                return state.shard.query(&query).map_or_else(ShardOutcome::Refused, ShardOutcome::Answer);
            }
            ShardCall::Command(command) => command,
            other => panic!("{other:?}"),
        };
        if matches!(command.op, Op::FollowGroups(_) | Op::SetGroupRole(_) | Op::SettleGroupWork(_)) {
            state.sent.push(command.clone());
            if state.is_cut_off {
                return ShardOutcome::Refused(Refusal::new(ErrorCode::Forbidden, "cut off"));
            }
        }
        drop(state);
        self.apply(command).map_or_else(ShardOutcome::Refused, ShardOutcome::Reply)
    }
}

#[async_trait::async_trait]
impl ShardTransport for Rows {
    fn local(&self) -> NodeId {
        NodeId(1)
    }

    async fn call(&self, _: NodeId, requests: Vec<ShardRequest>, _: Instant) -> Vec<Result<ShardOutcome, CallError>> {
        requests.into_iter().map(|request| Ok(self.serve(request.call))).collect()
    }

    async fn open(&self, _: NodeId, _: ShardId) -> Result<ShardStream, CallError> {
        Err(CallError::NotSent("there are no streams".into()))
    }
}

fn user(name: &str) -> UserId {
    UserId::new(name).unwrap()
}

/// Two private channels of `owner`.
struct World {
    rows: Rows,
    router: Router,
}

impl World {
    fn new() -> Self {
        let rows = Rows::default();
        for thread in CHANNELS {
            let settings = ChannelSettings {
                visibility: ChannelVisibility::Private,
                is_default: false,
                archived: false,
                hides_members: false,
            };
            let op = CreateThread {
                thread,
                kind: ThreadKind::Channel,
                creator: user("owner"),
                others: Vec::new(),
                title: Some("Private".into()),
                description: None,
                access: None,
                requests: Vec::new(),
                encryption: Encryption::Server,
                channel: Some(settings),
                metadata: None,
                name_permit: None,
                membership: None,
                managed: None,
            };
            rows.apply(plain(op.into())).unwrap();
        }
        Self { router: Router::new(rows.clone(), tokio::sync::watch::channel(Arc::new(cluster_state())).1), rows }
    }

    fn groups(&self) -> Groups<'_> {
        Groups { router: &self.router, source: GroupSource::Manual, deadline: Instant::now() + Duration::from_mins(5) }
    }

    async fn create(&self, name: &str, role: Option<ServerRole>) -> GroupId {
        self.groups().create(NewGroup { name: name.into(), role, ..NewGroup::default() }).await.unwrap().id
    }

    fn account(&self, user: &UserId, account: Account) {
        let op = CreateAccount { user: user.clone(), account: account.into(), profile: Box::default() };
        self.rows.apply(plain(op.into())).unwrap();
    }

    fn role(&self, user: &UserId) -> ServerRole {
        self.rows.ask(AccountQuery { user: user.clone() }).account.unwrap().role()
    }

    fn assign(&self, user: &UserId, role: ServerRole) -> Result<(), ErrorCode> {
        let based_on = self.rows.ask(AccountQuery { user: user.clone() }).account.unwrap().version;
        let op =
            ChangeAccount { user: user.clone(), based_on, change: AccountChange::Role(NewRole { role }), names: None };
        self.rows.apply(plain(op.into())).map(drop).map_err(|refusal| refusal.code)
    }

    /// The number of a channel's members, and those of `users` who are among them.
    fn members(&self, thread: ThreadId, users: &[UserId]) -> (u32, BTreeSet<UserId>) {
        let (viewer, users) = (user("owner"), users.to_vec());
        let found = self.rows.ask(MembersQuery { thread, viewer, role: None, users, after: None, limit: 100 });
        (found.members, found.participants.into_iter().map(|member| member.user).collect())
    }

    async fn round(&self) -> Result<(), Refusal> {
        let background = messenger_raft::background::Background::default();
        sync::run_round(&self.router, &background, self.rows.ask(GroupWorkQuery {}).round).await
    }

    async fn drain(&self) {
        while !self.rows.ask(GroupWorkQuery {}).items.is_empty() {
            self.round().await.unwrap();
        }
    }
}

#[tokio::test]
async fn a_large_group_is_followed_page_by_page_and_an_unchanged_list_costs_nothing() {
    let world = World::new();
    let (groups, id) = (world.groups(), world.create("Design", None).await);
    let all: BTreeSet<UserId> = (0..2 * SYNC_USERS_MAX + 5).map(|number| user(&format!("m{number}"))).collect();
    let guest = user("m7");
    world.account(&guest, Account { is_guest: true, ..Account::default() });
    groups.set_members(&groups.require(id).await.unwrap(), &all).await.unwrap();
    let group = groups.attach(id, CHANNELS[0]).await.unwrap();
    world.drain().await;
    assert_eq!(
        world.members(CHANNELS[0], &[guest]),
        (group.members, BTreeSet::new()),
        "all but the guest, and the owner"
    );

    let requests = world.rows.0.lock().unwrap().requests;
    groups.set_members(&group, &all).await.unwrap();
    assert_eq!(world.rows.0.lock().unwrap().requests, requests);

    groups.delete(id).await.unwrap();
    world.drain().await;
    assert_eq!(world.members(CHANNELS[0], &[]).0, 1);
}

#[tokio::test]
async fn a_rejected_name_leaves_the_members_unchanged() {
    let (world, ann) = (World::new(), [user("ann")]);
    let (groups, new) = (world.groups(), NewGroup { name: "Design".into(), ..NewGroup::default() });
    let group = groups.create_with_members(new, &ann).await.unwrap();
    world.create("Sales", None).await;
    let many: Vec<UserId> = (0..1_500).map(|number| user(&format!("m{number}"))).collect();
    let rename = |name: &str| GroupUpdate { name: Some(name.into()), ..GroupUpdate::default() };
    for (name, code) in [("sales", ErrorCode::UserGroupExists), (" ", ErrorCode::InvalidRequest)] {
        assert_eq!(groups.edit(group.clone(), rename(name), &many, &ann).await.unwrap_err().code, code);
        assert_eq!(groups.require(group.id).await.unwrap(), group);
    }
    let requests = world.rows.0.lock().unwrap().requests;
    let group = groups.edit(group, rename("Brand"), &many, &ann).await.unwrap();
    assert_eq!(world.rows.0.lock().unwrap().requests - requests, 1);
    assert!(group.name == "Brand" && group.has_members(&many.into_iter().collect()));
}

#[tokio::test]
async fn the_job_of_a_promotion_applies_the_groups_after_a_crash() {
    let (world, guests) = (World::new(), [user("gus")]);
    let gus = &guests[0];
    world.account(gus, Account { is_guest: true, ..Account::default() });
    let id = world.create("Moderators", Some(Moderator)).await;
    world.groups().change_members(id, &guests, &[]).await.unwrap();
    world.groups().attach(id, CHANNELS[0]).await.unwrap();
    world.drain().await;
    world.rows.apply(plain(PromoteGuest { user: gus.clone() }.into())).unwrap();
    world.drain().await;
    assert_eq!((world.role(gus), world.members(CHANNELS[0], &[]).0), (User, 1));

    channels::join_defaults(&world.router, &channels::DefaultsLookup::default(), gus).await.unwrap();
    world.drain().await;
    assert_eq!((world.role(gus), world.members(CHANNELS[0], &[]).0), (Moderator, 2));
}

#[tokio::test]
async fn a_role_from_a_group_ends_with_the_membership_and_an_assigned_one_stays() {
    let world = World::new();
    let all = ["ann", "bob", "cid", "guest"].map(user);
    for (user, role) in all.iter().zip([User, Moderator, User, User]) {
        world.account(user, Account { role: Some(role), is_guest: user.as_str() == "guest", ..Account::default() });
    }
    let id = world.create("Admins", Some(Admin)).await;
    world.groups().change_members(id, &all, &[]).await.unwrap();
    world.drain().await;
    assert_eq!(all.each_ref().map(|user| world.role(user)), [Admin, Admin, Admin, User]);
    assert_eq!(world.assign(&all[0], User), Err(ErrorCode::Conflict));
    world.assign(&all[2], Admin).unwrap();

    world.groups().change_members(id, &[], &all).await.unwrap();
    world.drain().await;
    assert_eq!(all.each_ref().map(|user| world.role(user)), [User, Moderator, Admin, User]);
    let standing = world.rows.ask(AccountQuery { user: user("ann") }).account.unwrap().standing;
    assert!(standing.unwrap().admin_from > 0, "what ann created as an admin has ended");
}

#[tokio::test]
async fn the_last_admin_keeps_the_role_until_there_is_another() {
    let world = World::new();
    let [ann, bob, cid] = ["ann", "bob", "cid"].map(user);
    for user in [&ann, &bob, &cid] {
        world.account(user, Account::default());
    }
    let id = world.create("Admins", Some(Admin)).await;
    world.groups().change_members(id, &[ann.clone(), bob.clone()], &[]).await.unwrap();
    world.drain().await;
    world.groups().delete(id).await.unwrap();
    world.drain().await;
    assert_eq!([world.role(&ann), world.role(&bob)], [User, Admin]);
    assert_eq!(sync::end_role(&world.router, bob.clone()).await.unwrap_err().code, ErrorCode::LastAdmin);

    world.assign(&cid, Admin).unwrap();
    sync::end_role(&world.router, bob.clone()).await.unwrap();
    assert_eq!(world.role(&bob), User);
}

#[derive(Debug, Clone)]
enum Action {
    Member(usize, usize, bool),
    Channel(usize, usize, bool),
    Role(usize, bool),
    /// Deletes a group, and creates an empty one in its place.
    Replace(usize),
    Round,
    /// A round whose commands do not arrive yet.
    CutOffRound,
    /// A command of an earlier round arrives, for the first time or again.
    Late(prop::sample::Index),
}

fn action() -> impl Strategy<Value = Action> {
    let is_added = || prop::bool::weighted(0.6);
    prop_oneof![
        5 => (0..2_usize, 0..3_usize, is_added()).prop_map(|(group, user, adds)| Action::Member(group, user, adds)),
        4 => (0..2_usize, 0..2_usize, is_added()).prop_map(|(group, at, adds)| Action::Channel(group, at, adds)),
        2 => (0..2_usize, is_added()).prop_map(|(group, has_role)| Action::Role(group, has_role)),
        1 => (0..2_usize).prop_map(Action::Replace),
        2 => Just(Action::Round),
        3 => Just(Action::CutOffRound),
        3 => any::<prop::sample::Index>().prop_map(Action::Late),
    ]
}

async fn act(world: &World, ids: &mut [GroupId; 2], users: &[UserId], action: Action) {
    let groups = world.groups();
    match action {
        Action::Member(group, at, adds) => {
            let (one, none) = (&users[at..=at], &users[..0]);
            let (add, remove) = if adds { (one, none) } else { (none, one) };
            groups.change_members(ids[group], add, remove).await.unwrap();
        }
        Action::Channel(group, at, true) => drop(groups.attach(ids[group], CHANNELS[at]).await.unwrap()),
        Action::Channel(group, at, false) => drop(groups.detach(ids[group], CHANNELS[at]).await.unwrap()),
        Action::Role(group, has_role) => {
            let update = GroupUpdate { role: Some(has_role.then_some(Moderator)), ..GroupUpdate::default() };
            groups.update(ids[group], update).await.unwrap();
        }
        Action::Replace(group) => {
            groups.delete(ids[group]).await.unwrap();
            ids[group] = world.create(&format!("Group {group}"), None).await;
        }
        Action::Round => world.round().await.unwrap(),
        Action::CutOffRound => {
            world.rows.0.lock().unwrap().is_cut_off = true;
            let _ = world.round().await;
            world.rows.0.lock().unwrap().is_cut_off = false;
        }
        Action::Late(index) => {
            let sent = world.rows.0.lock().unwrap().sent.clone();
            if !sent.is_empty() {
                let _ = world.rows.apply(index.get(&sent).clone());
            }
        }
    }
}

async fn converges(actions: Vec<Action>) {
    let (world, users) = (World::new(), ["ann", "bob", "cid"].map(user));
    for user in &users {
        world.account(user, Account::default());
    }
    let mut ids = [world.create("Group 0", None).await, world.create("Group 1", None).await];
    for action in actions {
        act(&world, &mut ids, &users, action).await;
    }
    world.drain().await;
    let sent = world.rows.0.lock().unwrap().sent.clone();
    for command in sent.into_iter().rev() {
        let _ = world.rows.apply(command);
    }

    let (mut in_channel, mut moderators) = ([BTreeSet::new(), BTreeSet::new()], BTreeSet::new());
    for id in ids {
        let (group, members) =
            (world.groups().require(id).await.unwrap(), world.groups().all_members(id).await.unwrap());
        for (expected, _) in in_channel.iter_mut().zip(CHANNELS).filter(|(_, thread)| group.threads().contains(thread))
        {
            expected.extend(members.clone());
        }
        moderators.extend(members.into_iter().filter(|_| group.role.is_some()));
    }
    assert_eq!(CHANNELS.map(|thread| world.members(thread, &users).1), in_channel);
    assert_eq!(users.iter().filter(|user| world.role(user) == Moderator).cloned().collect::<BTreeSet<_>>(), moderators);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn channels_and_roles_converge_in_any_order_of_changes_and_late_commands(
        actions in prop::collection::vec(action(), 1..40),
    ) {
        tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap().block_on(converges(actions));
    }
}
