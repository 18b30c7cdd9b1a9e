//! Tests of account invites, account search, report resolutions and custom emoji.

use crate::engine::tests::*;
use messenger_proto::accounts::{
    Account, AccountChange, AccountQuery, ChangeAccount, CreateAccount, NameId, NewRole, ServerRole,
};
use messenger_proto::administration::{
    ACCOUNT_INVITES_MAX, ACCOUNTS_SCANNED_MAX, AccountFilter, AccountInvite, AccountInvitesQuery, CreateAccountInvite,
    FindAccounts, RedeemAccountInvite, Redemption, RevokeAccountInvite,
};
use messenger_proto::custom_emoji::{
    CUSTOM_EMOJI_MAX, CustomEmojiQuery, EmojiImage, EmojiImageQuery, SetCustomEmoji, emoji_name,
};
use messenger_proto::leaving::{DeleteUser, LeftMessages};
use messenger_proto::moderation::Suspend;
use messenger_proto::request::ShardQuery;

const HOUR: u64 = 3_600_000;

fn ask<Q: ShardQuery>(shard: &Shard, query: Q) -> Result<Q::Answer, Refusal> {
    shard.ask(&query.into()).map(|answer| Q::answer_in(answer).unwrap())
}

fn add_account(shard: &mut Shard, name: &str, role: ServerRole) {
    let account = Account { role: Some(role), email: Some(format!("{name}@Example.org")), ..Account::default() };
    shard.run(CreateAccount { user: user(name), account: account.into(), profile: Box::default() }.into()).unwrap();
}

fn set_role(shard: &mut Shard, role: ServerRole) {
    let based_on = ask(shard, AccountQuery { user: user("root") }).unwrap().account.unwrap().version;
    let change = AccountChange::Role(NewRole { role });
    shard.run(ChangeAccount { user: user("root"), based_on, change, names: None }.into()).unwrap();
}

fn id(number: usize) -> NameId {
    NameId((number as u128).to_be_bytes())
}

fn new_invite(shard: &Shard, number: usize, max_uses: u32) -> Op {
    let (created_at, expires_at) = (Millis(shard.now), Millis(shard.now + HOUR));
    let invite = AccountInvite {
        guest: None,
        role: ServerRole::User,
        created_at,
        expires_at,
        max_uses,
        uses: 0,
        recent: vec![],
        mail: None,
        issuer: None,
    };
    CreateAccountInvite { user: user("root"), id: id(number), invite: invite.into() }.into()
}

fn with_invite(max_uses: u32) -> Shard {
    let mut shard = Shard::new();
    add_account(&mut shard, "root", ServerRole::Admin);
    shard.run(new_invite(&shard, 0, max_uses)).unwrap();
    shard
}

fn redeem(newcomer: &str, refund: bool) -> Op {
    let step = if refund { Redemption::Refund } else { Redemption::Begin };
    RedeemAccountInvite { user: user("root"), id: id(0), newcomer: user(newcomer), step }.into()
}

fn set_emoji(name: &str, bytes: Option<&'static [u8]>) -> Op {
    let image = bytes.map(|bytes| EmojiImage { content_type: "image/png".into(), bytes: Bytes::from_static(bytes) });
    SetCustomEmoji { name: emoji_name(name).unwrap(), image, tenant: None }.into()
}

#[test]
fn an_invite_counts_each_newcomer_once_up_to_its_limit() {
    let mut shard = with_invite(2);
    for newcomer in ["ann", "ann", "ben", "ann"] {
        shard.run(redeem(newcomer, false)).unwrap();
    }
    assert_eq!(shard.refused(redeem("cy", false)), ErrorCode::InvalidInvitation);
    // Only a counted use is returned, and only once.
    for newcomer in ["cy", "ben", "ben"] {
        shard.run(redeem(newcomer, true)).unwrap();
    }
    shard.run(redeem("cy", false)).unwrap();
    assert_eq!(shard.refused(redeem("di", false)), ErrorCode::InvalidInvitation);
}

#[test]
fn an_invite_ends_when_it_expires_or_is_revoked_or_its_creator_is_no_active_admin() {
    let endings: [fn(&mut Shard); 5] = [
        |shard| shard.now += 2 * HOUR,
        |shard| drop(shard.run(RevokeAccountInvite { user: user("root"), id: id(0) }.into()).unwrap()),
        |shard| set_role(shard, ServerRole::Moderator),
        |shard| drop(shard.run(Suspend { user: user("root"), device: None, suspended: true }.into()).unwrap()),
        |shard| drop(shard.run(DeleteUser { user: user("root"), messages: LeftMessages::Keep }.into()).unwrap()),
    ];
    for (ending, still_listed) in endings.into_iter().zip([0, 0, 1, 1, 0]) {
        let mut shard = with_invite(5);
        shard.run(redeem("ann", false)).unwrap();
        ending(&mut shard);
        assert_eq!(shard.refused(redeem("ben", false)), ErrorCode::InvalidInvitation);
        let listed = ask(&shard, AccountInvitesQuery { after: None, limit: 10 }).unwrap().invites;
        assert_eq!(listed.len(), still_listed);
        assert!(listed.iter().all(|invite| !invite.is_backed));
    }
}

#[test]
fn an_admin_has_a_bounded_number_of_invites_and_spent_ones_free_capacity() {
    let mut shard = with_invite(1);
    for number in 1..ACCOUNT_INVITES_MAX {
        shard.run(new_invite(&shard, number, 1)).unwrap();
    }
    assert_eq!(shard.refused(new_invite(&shard, 1_000, 1)), ErrorCode::QuotaExceeded);
    shard.run(redeem("ann", false)).unwrap();
    shard.run(new_invite(&shard, 1_000, 1)).unwrap();
    assert_eq!(shard.refused(new_invite(&shard, 1_001, 1)), ErrorCode::QuotaExceeded);
    shard.now += 2 * HOUR;
    shard.run(new_invite(&shard, 1_001, 1)).unwrap();
    set_role(&mut shard, ServerRole::Moderator);
    assert_eq!(shard.refused(new_invite(&shard, 1_002, 1)), ErrorCode::Forbidden);
}

#[test]
fn a_search_examines_a_bounded_number_of_accounts_and_finds_each_match_once() {
    let mut shard = Shard::new();
    for number in 0..ACCOUNTS_SCANNED_MAX + 50 {
        let role = if number % 100 == 0 { ServerRole::Moderator } else { ServerRole::User };
        add_account(&mut shard, &format!("n{number}"), role);
    }
    let search = |filter: AccountFilter, limit: u32| {
        let (mut after, mut found, mut queries) = (None, 0, 0);
        loop {
            let page = ask(&shard, FindAccounts { filter: filter.clone(), after, limit }).unwrap();
            (found, queries) = (found + page.accounts.len(), queries + 1);
            let Some(next) = page.next else { return (found, queries) };
            after = Some(next);
        }
    };
    assert_eq!(search(AccountFilter { text: "N77@example".into(), ..AccountFilter::default() }, 100), (1, 2));
    assert_eq!(search(AccountFilter { role: Some(ServerRole::Moderator), ..AccountFilter::default() }, 2).0, 11);
    assert_eq!(search(AccountFilter { only_suspended: true, ..AccountFilter::default() }, 100).0, 0);
}

#[test]
fn custom_emoji_are_bounded_and_are_deleted_with_their_images() {
    let mut shard = Shard::new();
    for number in 0..CUSTOM_EMOJI_MAX {
        shard.run(set_emoji(&format!("e{number}"), Some(b"first"))).unwrap();
    }
    assert_eq!(shard.refused(set_emoji("more", Some(b"x"))), ErrorCode::QuotaExceeded);
    shard.run(set_emoji("e0", Some(b"second"))).unwrap();
    let image = |shard: &Shard| ask(shard, EmojiImageQuery { name: emoji_name("e0").unwrap(), tenant: None });
    assert_eq!(image(&shard).unwrap().bytes, "second");
    let listed = ask(&shard, CustomEmojiQuery { tenant: None }).unwrap().emoji;
    assert!(listed.len() == CUSTOM_EMOJI_MAX && listed[0].version != listed[1].version);
    shard.run(set_emoji("e0", None)).unwrap();
    assert_eq!(image(&shard).unwrap_err().code, ErrorCode::NotFound);
    shard.run(set_emoji("more", Some(b"x"))).unwrap();
}
