//! Tests of invite links and requests to join.

use super::group_admin::{all_rules, ask, ban, channel, group, role};
use crate::cluster::tests::restore;
use crate::engine::tests::*;
use messenger_proto::command::Bearer;
use messenger_proto::credentials::{Issuer, Standing};
use messenger_proto::member_snapshot::{Access, DeletedDevice, MemberSnapshot, UpdateMemberSnapshot};
use messenger_proto::model::Role;
use messenger_proto::thread_invite::{
    AcceptThreadInvite, CreateThreadInvite, DecideJoinRequest, InvitePreviewQuery, JOIN_REQUEST_LIFETIME_MS,
    JOIN_REQUESTS_MAX, JoinRequestsQuery, JoinStatus, MEMBER_INVITES_MAX, RevokeThreadInvite, THREAD_INVITES_MAX,
    ThreadInvite, ThreadInviteId, ThreadInvitesQuery,
};
use messenger_proto::thread_policy::Audience;

const INVALID: Result<JoinStatus, ErrorCode> = Err(ErrorCode::InvalidInvitation);

fn invite(creator: &str, id: u8) -> ThreadInvite {
    ThreadInvite {
        id: ThreadInviteId(id.into()),
        creator: user(creator),
        hash: vec![id].into(),
        created_at: Millis(0),
        expires_at: None,
        max_uses: None,
        uses: 0,
        requires_approval: false,
        api_key: None,
        issuer: None,
    }
}

fn store(invite: ThreadInvite) -> Op {
    CreateThreadInvite { thread: GROUP, invite: invite.into() }.into()
}

fn revoke(actor: &str, id: u8) -> Op {
    RevokeThreadInvite { thread: GROUP, actor: user(actor), id: ThreadInviteId(id.into()) }.into()
}

fn decide(actor: &str, name: &str, approve: bool) -> Op {
    DecideJoinRequest { thread: GROUP, actor: user(actor), user: user(name), approve }.into()
}

fn preview(shard: &Shard, name: &str, id: u8) -> Result<JoinStatus, ErrorCode> {
    ask(shard, InvitePreviewQuery { thread: GROUP, viewer: user(name), hash: vec![id].into() }).map(|seen| seen.status)
}

fn accept(shard: &mut Shard, name: &str, id: u8) -> Result<JoinStatus, ErrorCode> {
    let op =
        AcceptThreadInvite { thread: GROUP, user: user(name), hash: vec![id].into(), access: None, membership: None };
    let reply = shard.run(op.into()).map_err(|refusal| refusal.code)?;
    let is_member = shard.thread(GROUP, name).is_ok();
    assert_eq!((matches!(reply.body, ReplyBody::Thread(_)), reply.barrier.is_some()), (is_member, is_member));
    Ok(if is_member { JoinStatus::Joined } else { JoinStatus::Pending })
}

fn waiting(shard: &Shard) -> Vec<UserId> {
    let requests = ask(shard, JoinRequestsQuery { thread: GROUP, viewer: user("ann") }).unwrap().requests;
    requests.into_iter().map(|request| request.user).collect()
}

#[test]
fn a_link_admits_users_until_it_is_used_up_expired_or_revoked() {
    for mut shard in [group(), channel()] {
        assert_eq!(shard.refused(store(invite("bob", 1))), ErrorCode::Forbidden);
        shard.run(store(ThreadInvite { max_uses: Some(2), ..invite("ann", 1) })).unwrap();
        shard.run(store(ThreadInvite { expires_at: Some(Millis(shard.now + 10)), ..invite("ann", 2) })).unwrap();
        shard.run(store(invite("ann", 3))).unwrap();
        assert_eq!((preview(&shard, "dan", 1), preview(&shard, "dan", 9)), (Ok(JoinStatus::None), INVALID));
        // Members and repeats consume no use.
        for name in ["bob", "dan", "dan", "eve"] {
            assert_eq!(accept(&mut shard, name, 1), Ok(JoinStatus::Joined));
        }
        assert_eq!(accept(&mut shard, "fay", 1), INVALID);
        shard.now += 9;
        assert_eq!(preview(&shard, "fay", 2), Ok(JoinStatus::None));
        shard.now += 1;
        assert_eq!(accept(&mut shard, "fay", 2), INVALID);
        shard.run(ban("ann", "fay", true)).unwrap();
        assert_eq!(accept(&mut shard, "fay", 3), Err(ErrorCode::Banned));
        let listed = ask(&shard, ThreadInvitesQuery { thread: GROUP, viewer: user("ann") }).unwrap().invites;
        assert_eq!(listed, [ThreadInvite { hash: Bytes::new(), ..invite("ann", 3) }]);
        assert_eq!(shard.refused(revoke("bob", 3)), ErrorCode::Forbidden);
        shard.run(revoke("ann", 3)).unwrap();
        assert_eq!(accept(&mut shard, "gus", 3), INVALID);
    }
}

#[test]
fn a_link_ends_permanently_when_its_creator_loses_the_right_to_add_members() {
    let appoint = || role("ann", "bob", Role::Admin);
    let open = || all_rules("ann", Audience::Everyone);
    let cases = [
        (appoint(), role("ann", "bob", Role::Member), appoint()),
        (open(), all_rules("ann", Audience::Admins), open()),
        (open(), remove("ann", "bob"), add("ann", &["bob"])),
        (open(), remove("bob", "bob"), add("ann", &["bob"])),
    ];
    for (grant, withdraw, restore) in cases {
        for mut shard in [group(), channel()] {
            for op in [grant.clone(), store(invite("ann", 1)), store(invite("bob", 2))] {
                shard.run(op).unwrap();
            }
            assert_eq!(preview(&shard, "dan", 2), Ok(JoinStatus::None));
            shard.run(withdraw.clone()).unwrap();
            shard.run(restore.clone()).unwrap();
            assert_eq!(accept(&mut shard, "dan", 2), INVALID);
            assert_eq!(accept(&mut shard, "dan", 1), Ok(JoinStatus::Joined));
        }
    }
}

#[test]
fn a_link_pauses_with_a_suspension_and_ends_with_its_api_key() {
    for mut shard in [group(), channel()] {
        let api_key = Some(Bearer { device: device("key"), issued_at: Millis(5) });
        shard.run(store(invite("ann", 1))).unwrap();
        shard.run(store(ThreadInvite { api_key, ..invite("ann", 2) })).unwrap();
        let mut valid_after = |version, access: Access| {
            let snapshot = MemberSnapshot { version, access: Some(access), ..MemberSnapshot::default() };
            shard.run(UpdateMemberSnapshot { user: user("ann"), snapshot, threads: vec![GROUP] }.into()).unwrap();
            [1, 2].map(|id| preview(&shard, "dan", id).is_ok())
        };
        assert_eq!(valid_after(1, Access { suspended: true, ..Access::default() }), [false, false]);
        assert_eq!(valid_after(2, Access::default()), [true, true]);
        let deleted = vec![DeletedDevice { device: device("key"), at: Millis(6) }];
        assert_eq!(valid_after(3, Access { deleted, ..Access::default() }), [true, false]);
    }
}

#[test]
fn a_request_reserves_a_use_until_it_is_decided() {
    for mut shard in [group(), channel()] {
        let expires_at = Some(Millis(shard.now + 10));
        shard
            .run(store(ThreadInvite { requires_approval: true, max_uses: Some(2), expires_at, ..invite("ann", 1) }))
            .unwrap();
        for name in ["dan", "dan", "eve"] {
            assert_eq!(accept(&mut shard, name, 1), Ok(JoinStatus::Pending));
        }
        assert_eq!((preview(&shard, "dan", 1), accept(&mut shard, "fay", 1)), (Ok(JoinStatus::Pending), INVALID));
        assert_eq!(shard.refused(decide("dan", "dan", true)), ErrorCode::NotAMember);
        assert_eq!(shard.refused(decide("bob", "dan", true)), ErrorCode::Forbidden);
        assert_eq!(shard.refused(decide("eve", "dan", false)), ErrorCode::NotAMember);
        for (end, next) in [(decide("eve", "eve", false), "fay"), (decide("ann", "fay", false), "gus")] {
            shard.run(end).unwrap();
            assert_eq!(accept(&mut shard, next, 1), Ok(JoinStatus::Pending));
        }
        shard.run(ban("ann", "gus", true)).unwrap();
        assert_eq!(waiting(&shard), users(&["dan"]));
        assert_eq!(shard.refused(decide("ann", "eve", true)), ErrorCode::NotFound);
        shard.now += 10;
        for _ in 0..2 {
            assert!(shard.run(decide("ann", "dan", true)).unwrap().barrier.is_some());
        }
        assert!(shard.thread(GROUP, "dan").is_ok() && waiting(&shard).is_empty());
    }
}

#[test]
fn links_and_requests_are_bounded_and_requests_end() {
    let mut shard = group();
    shard.run(all_rules("ann", Audience::Everyone)).unwrap();
    for number in 0..THREAD_INVITES_MAX {
        if number == MEMBER_INVITES_MAX {
            assert_eq!(shard.refused(store(invite("bob", 200))), ErrorCode::QuotaExceeded);
        }
        let creator = if number < MEMBER_INVITES_MAX { "bob" } else { "ann" };
        shard.run(store(ThreadInvite { requires_approval: true, ..invite(creator, number as u8) })).unwrap();
    }
    assert_eq!(shard.refused(store(invite("ann", 200))), ErrorCode::QuotaExceeded);
    for number in 0..JOIN_REQUESTS_MAX {
        accept(&mut shard, &format!("u{number}"), u8::from(number == 0)).unwrap();
    }
    assert_eq!(accept(&mut shard, "dan", 0), Err(ErrorCode::QuotaExceeded));
    shard.run(revoke("ann", 0)).unwrap();
    assert_eq!(waiting(&shard), users(&["u0"]));
    shard.now += JOIN_REQUEST_LIFETIME_MS;
    assert_eq!(shard.refused(decide("ann", "u0", true)), ErrorCode::NotFound);
}

#[test]
fn links_requests_rules_and_bans_survive_a_restore() {
    let mut shard = group();
    shard.run(store(ThreadInvite { requires_approval: true, ..invite("ann", 1) })).unwrap();
    accept(&mut shard, "dan", 1).unwrap();
    shard.run(all_rules("ann", Audience::Admins)).unwrap();
    shard.run(ban("ann", "cid", true)).unwrap();
    let mut shard = restore::restored(&shard.tables, shard.now + 1_000);
    assert_eq!(accept(&mut shard, "cid", 1), Err(ErrorCode::Banned));
    shard.run(decide("ann", "dan", true)).unwrap();
    assert_eq!(shard.refused(send(GROUP, "dan", 1)), ErrorCode::Forbidden);
}

#[test]
fn links_that_ended_with_their_session_lose_their_requests_and_free_their_quota() {
    for mut shard in [group(), channel()] {
        let api_key = Some(Bearer { device: device("key"), issued_at: Millis(5) });
        shard.run(store(ThreadInvite { api_key, ..invite("ann", 0) })).unwrap();
        for number in 1..THREAD_INVITES_MAX as u8 {
            shard.run(store(ThreadInvite { requires_approval: true, ..invite("ann", number) })).unwrap();
        }
        assert_eq!(accept(&mut shard, "dan", 1), Ok(JoinStatus::Pending));
        let standing = Some(Standing { generation: 7, valid_from: 7, ..Standing::default() }.into());
        let access = Some(Access { standing, ..Access::default() });
        let snapshot = MemberSnapshot { version: 1, access, ..MemberSnapshot::default() };
        shard.run(UpdateMemberSnapshot { user: user("ann"), snapshot, threads: vec![GROUP] }.into()).unwrap();

        assert_eq!(shard.refused(decide("ann", "dan", true)), ErrorCode::NotFound);
        let issuer = Some(Issuer { user: user("ann"), device: device("phone"), generation: 7 }.into());
        shard.run(store(ThreadInvite { issuer, ..invite("ann", 200) })).unwrap();
        assert_eq!([0, 1, 200].map(|id| preview(&shard, "dan", id).is_ok()), [true, false, true]);
    }
}
