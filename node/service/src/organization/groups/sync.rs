//! The jobs by which channels and roles follow user groups.
//!
//! Owns: executing the registry's pending work, and the check that a demotion leaves an admin.
//! Must not know: how often a job is retried.
//! Invariants: every step reads the current entitlements and can be repeated; see [`messenger_proto::group_sync`]. Admins are
//! demoted one at a time, so a group that has all admins leaves one of them.

use crate::access::credentials;
use crate::access::revocations::Revocations;
use futures_util::future::join_all;
use messenger_proto::accounts::{AccountQuery, ServerRole};
use messenger_proto::administration::{AccountFilter, FindAccounts};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::group_sync::{
    Entitlement, Entitlements, EntitlementsQuery, FollowGroups, GroupJoinsQuery, GroupWork, GroupWorkQuery,
    JoinCandidatesQuery, MembersWork, QueuedWork, ReviewWork, SYNC_USERS_MAX, SetGroupRole, SettleGroupWork,
    WorkOutcome,
};
use messenger_proto::ids::{ShardId, ThreadId, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::request::{CommandHeader, Operation, Routed};
use messenger_proto::slot::Slot;
use messenger_proto::user_groups::{AttachedChannel, ForgetGroupMember};
use messenger_raft::background::{Background, WorkKind};
use messenger_router::Router;
use std::time::Duration;
use tokio::time::Instant;

/// The time for one request to a shard.
const STEP_WITHIN: Duration = Duration::from_secs(10);
/// A job starts no further item after this time.
const ROUND_WITHIN: Duration = Duration::from_secs(30);
/// The number of accounts whose roles are set concurrently.
const ROLES_AT_ONCE: usize = 32;

fn deadline() -> Instant {
    Instant::now() + STEP_WITHIN
}

async fn run<O: Operation + Routed>(router: &Router, op: O) -> Result<O::Reply, Refusal> {
    Ok(router.run(CommandHeader::INTERNAL, op, deadline()).await?.body)
}

/// Removes a deleted user from all groups.
pub(crate) async fn forget(router: &Router, user: &UserId) -> Result<(), Refusal> {
    // A tenant has no groups, and the command would leave a row with the user's id outside the tenant.
    if user.tenant_name().is_some() {
        return Ok(());
    }
    run(router, ForgetGroupMember { member: user.clone() }).await.map(drop)
}

/// Executes the first items of the queue, and enqueues the next round.
///
/// # Errors
/// A shard's refusal. The failed item has moved to the end of the queue, and the job must be repeated.
pub async fn run_round(router: &Router, background: &Background, round: u64) -> Result<(), Refusal> {
    let pending = router.ask(GroupWorkQuery {}, deadline()).await?;
    if pending.round != round {
        return Ok(());
    }
    let (until, mut outcomes, mut result) = (Instant::now() + ROUND_WITHIN, Vec::new(), Ok(()));
    for item in pending.items {
        let mut outcome = WorkOutcome { number: item.number, failed: false, next: None, skipped: Vec::new() };
        result = execute(router, background, item, pending.revision, &mut outcome).await;
        outcomes.push(WorkOutcome { failed: result.is_err(), ..outcome });
        if result.is_err() || Instant::now() >= until {
            break;
        }
    }
    run(router, SettleGroupWork { outcomes, round: result.is_ok().then_some(round) }).await?;
    result
}

async fn execute(
    router: &Router,
    background: &Background,
    item: QueuedWork,
    revision: u64,
    outcome: &mut WorkOutcome,
) -> Result<(), Refusal> {
    let MembersWork { group, added, removed, threads, roles } = match item.work {
        GroupWork::Restored(_) => return Ok(()),
        GroupWork::Review(work) => {
            outcome.next = review(router, work, revision).await?;
            return Ok(());
        }
        GroupWork::Members(work) => work,
        GroupWork::Sweep(work) => {
            outcome.next = item.page.next;
            let (added, removed) = (item.page.users, Vec::new());
            MembersWork { group: work.group, added, removed, threads: work.threads, roles: work.roles }
        }
    };
    // Access ends promptly even under load, so reviews and removals bypass admission control.
    let unthrottled = Background::default();
    let background = if removed.is_empty() { background } else { &unthrottled };
    // A shard that does not respond must not delay the steps in other shards, so its error is returned last.
    let mut result = Ok(());
    if roles {
        for users in added.chunks(ROLES_AT_ONCE).chain(removed.chunks(ROLES_AT_ONCE)) {
            result =
                result.and(background.run(WorkKind::Directory, follow_roles(router, users.to_vec())).await.map(drop));
        }
    }
    for thread in threads {
        match background.run(WorkKind::Directory, follow_channel(router, thread, &added, &removed)).await {
            Ok(0) => {}
            Ok(skipped) => {
                tracing::warn!(%group, %thread, skipped, "members of a user group could not join an attached channel");
                outcome.skipped.push(AttachedChannel { thread, skipped });
            }
            Err(refusal) => result = Err(refusal),
        }
    }
    result
}

/// Applies a change of members to one channel, and returns how many users a limit kept out.
async fn follow_channel(
    router: &Router,
    thread: ThreadId,
    added: &[UserId],
    removed: &[UserId],
) -> Result<u32, Refusal> {
    for users in removed.chunks(SYNC_USERS_MAX) {
        leave(router, thread, users.to_vec()).await?;
    }
    let mut skipped = 0;
    for users in added.chunks(SYNC_USERS_MAX) {
        skipped += join(router, thread, users.to_vec()).await?;
    }
    Ok(skipped)
}

/// The revision, and those users whose entitlement to a channel is `wanted`.
async fn select(
    router: &Router,
    thread: ThreadId,
    users: Vec<UserId>,
    wanted: bool,
) -> Result<(u64, Vec<UserId>), Refusal> {
    let found = router.ask(EntitlementsQuery { users, channel: Some(thread) }, deadline()).await?;
    Ok((found.revision, found.users.into_iter().filter(|it| it.has_channel == wanted).map(|it| it.user).collect()))
}

/// Adds the users who are entitled to a channel, and returns how many of them a limit kept out.
async fn join(router: &Router, thread: ThreadId, users: Vec<UserId>) -> Result<u32, Refusal> {
    let (revision, users) = select(router, thread, users, true).await?;
    let (mut join, mut skipped) = (Vec::new(), 0);
    let query = |users| JoinCandidatesQuery { users, channel: thread };
    for answer in router.ask_grouped(users, Slot::of_user, query, deadline()).await {
        let answer = answer?;
        join.extend(answer.users);
        skipped += answer.full;
    }
    if !join.is_empty() {
        skipped += run(router, FollowGroups { thread, revision, join, leave: Vec::new() }).await?.skipped;
    }
    Ok(skipped)
}

/// Removes the users who are not entitled to a channel.
async fn leave(router: &Router, thread: ThreadId, users: Vec<UserId>) -> Result<(), Refusal> {
    let (revision, leave) = select(router, thread, users, false).await?;
    if !leave.is_empty() {
        run(router, FollowGroups { thread, revision, join: Vec::new(), leave }).await?;
    }
    Ok(())
}

/// Examines a page of the users who joined a channel through a group, and returns where the next page starts.
async fn review(router: &Router, work: ReviewWork, revision: u64) -> Result<Option<UserId>, Refusal> {
    let ReviewWork { thread, after } = work;
    // Without this, a former leader's job could add a user after the page has been read. A conflict means a later revision.
    match run(router, FollowGroups { thread, revision, join: Vec::new(), leave: Vec::new() }).await {
        Err(refusal) if refusal.code != ErrorCode::Conflict => return Err(refusal),
        _ => {}
    }
    let page = router.ask(GroupJoinsQuery { thread, after }, deadline()).await?;
    leave(router, thread, page.users).await?;
    Ok(page.next)
}

/// Gives users the roles of their groups. Returns false if one of them keeps the admin role because no other admin exists.
async fn follow_roles(router: &Router, users: Vec<UserId>) -> Result<bool, Refusal> {
    let Entitlements { revision, users } = router.ask(EntitlementsQuery { users, channel: None }, deadline()).await?;
    let (mut ops, mut running) = (Vec::new(), Vec::new());
    for Entitlement { user, role, .. } in users {
        let op = SetGroupRole { user, role, revision, may_demote_admin: false };
        running.push(run(router, op.clone()));
        ops.push(op);
    }
    let (replies, mut result) = (join_all(running).await, Ok(true));
    for (op, reply) in ops.into_iter().zip(replies) {
        let is_done = match reply {
            Ok(reply) if reply.is_deferred => demote_admin(router, op).await,
            other => other.map(|_| true),
        };
        result = result.and_then(|so_far: bool| Ok(is_done? && so_far));
    }
    result
}

/// Ends an admin role that came from a group, and returns false if no other admin exists.
async fn demote_admin(router: &Router, op: SetGroupRole) -> Result<bool, Refusal> {
    let user = op.user.clone();
    let Some(other) = another_admin(router, &user).await? else {
        tracing::warn!(%user, "the last admin keeps the role of a former user group until another admin exists");
        return Ok(false);
    };
    run(router, SetGroupRole { may_demote_admin: true, ..op.clone() }).await?;
    // The two accounts are in different shards, so the other admin may have been demoted at the same time.
    if !is_active_admin(router, &other).await? {
        run(router, SetGroupRole { role: ServerRole::Admin, ..op }).await?;
        return Ok(false);
    }
    tracing::info!(%user, "ended an admin role that came from a user group");
    let revocations = Revocations::new(router.clone());
    credentials::standing_changed((router, &revocations), &user, deadline()).await;
    Ok(true)
}

async fn is_active_admin(router: &Router, user: &UserId) -> Result<bool, Refusal> {
    let found = router.ask(AccountQuery { user: user.clone() }, deadline()).await?;
    let (account, profile) = (found.account.filter(|_| !found.suspended), found.profile.unwrap_or_default());
    Ok(account.is_some_and(|account| account.role() == ServerRole::Admin && !account.is_bot(&profile)))
}

async fn another_admin(router: &Router, user: &UserId) -> Result<Option<UserId>, Refusal> {
    let (mut shard, mut after) = (ShardId(0), None);
    while shard.0 < router.shard_count() {
        let filter = AccountFilter { role: Some(ServerRole::Admin), ..AccountFilter::default() };
        let query = FindAccounts { filter, after: after.take(), limit: PAGE_MAX };
        let page = router.ask_on(shard, query, deadline()).await?;
        for listed in page.accounts {
            if listed.user != *user && is_active_admin(router, &listed.user).await? {
                return Ok(Some(listed.user));
            }
        }
        after = page.next;
        shard.0 += u32::from(after.is_none());
    }
    Ok(None)
}

/// Completes a demotion that was deferred.
///
/// # Errors
/// [`ErrorCode::LastAdmin`] while no other admin exists; a shard's refusal.
pub async fn end_role(router: &Router, user: UserId) -> Result<(), Refusal> {
    if follow_roles(router, vec![user]).await? {
        return Ok(());
    }
    Err(Refusal::new(ErrorCode::LastAdmin, "the user is the last admin, and keeps the role of a former user group"))
}
