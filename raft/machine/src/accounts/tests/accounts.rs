//! Tests of accounts, their names and their sign-ins.

use crate::accounts::rows::sign_in::SignInKey;
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use messenger_proto::accounts::{
    Account, AccountAnswer, AccountChange, AccountQuery, ChangeAccount, ClaimName, CreateAccount, EmailVerified,
    EndSignIns, LinkedIdentity, NameHolder, NameId, NewEmail, NewPassword, PasswordHash, REFRESH_REPEAT_MS,
    RefreshSignIn, ReleaseName, SIGN_INS_MAX, SettleName, SignIn, SignInId, SignedIn, UnlinkName,
};

use messenger_proto::api_key::KeyScope;
use messenger_proto::app::{AppGrant, AppId};
use messenger_proto::feature::Feature;
use messenger_proto::keys::{DeleteDevice, DeviceStatusQuery};
use messenger_proto::request::CommandHeader;

const NAME: NameId = NameId([3; 16]);

fn claim(shard: &mut Shard, name: &str, instead_of: Option<&str>) -> UserId {
    let claim = ClaimName { name: NAME, user: user(name), instead_of: instead_of.map(user) };
    match shard.run(Op::ClaimName(claim)).unwrap().body {
        ReplyBody::NameHolder(NameHolder { user, .. }) => user,
        other => panic!("{other:?}"),
    }
}

fn is_listed(shard: &mut Shard, name: &str) -> bool {
    match shard.run(Op::SettleName(SettleName { user: user(name), name: NAME })).unwrap().body {
        ReplyBody::NameSettled(settled) => settled.listed,
        other => panic!("{other:?}"),
    }
}

fn create(name: &str, names: Vec<NameId>) -> Op {
    let password = Some(PasswordHash("$".into()));
    let account = Account { names, password, ..Account::default() };
    Op::CreateAccount(CreateAccount { user: user(name), account: account.into(), profile: Box::default() })
}

fn account(shard: &Shard, name: &str) -> Option<Account> {
    match shard.ask(&Query::Account(AccountQuery { user: user(name) })).unwrap() {
        Answer::Account(AccountAnswer { account, .. }) => account.map(|account| *account),
        other => panic!("{other:?}"),
    }
}

fn change(name: &str, based_on: u64, change: AccountChange) -> Op {
    Op::ChangeAccount(ChangeAccount { user: user(name), based_on, change, names: None })
}

fn signed_in(result: CommandResult) -> SignedIn {
    match result.unwrap().body {
        ReplyBody::SignedIn(signed_in) => signed_in,
        other => panic!("{other:?}"),
    }
}

fn sign_in(shard: &mut Shard, on: &str, id: u8) -> SignedIn {
    let (device_type, platform) = (Some("mobile".into()), None);
    let sign_in = SignIn {
        user: user("ann"),
        device: device(on),
        id: SignInId([id; 16]),
        device_type,
        platform,
        app: None,
        password_mark: None,
        origin: None,
    };
    signed_in(shard.run(Op::SignIn(sign_in)))
}

fn refresh(on: &str, id: u8, generation: u64) -> Op {
    Op::RefreshSignIn(RefreshSignIn {
        user: user("ann"),
        device: device(on),
        id: SignInId([id; 16]),
        generation,
        unknown_origin_age_ms: None,
    })
}

fn revoked_at(shard: &Shard, on: &str) -> Option<Millis> {
    match shard
        .ask(&Query::DeviceStatus(DeviceStatusQuery { user: user("ann"), device: device(on), holder: None }))
        .unwrap()
    {
        Answer::DeviceStatus(status) => status.revoked_at,
        other => panic!("{other:?}"),
    }
}

fn with_ann() -> Shard {
    let mut shard = Shard::new();
    shard.run(create("ann", vec![NAME])).unwrap();
    shard
}

#[test]
fn a_name_has_one_holder_until_that_one_releases_it() {
    let mut shard = Shard::new();
    assert_eq!([claim(&mut shard, "ann", None), claim(&mut shard, "bob", None)], [user("ann"), user("ann")]);
    assert_eq!(claim(&mut shard, "bob", Some("eve")), user("ann"), "it was somebody else's meanwhile");
    shard.run(Op::ReleaseName(ReleaseName { name: NAME, user: user("bob") })).unwrap();
    assert_eq!(claim(&mut shard, "bob", None), user("ann"));
    shard.run(Op::ReleaseName(ReleaseName { name: NAME, user: user("ann") })).unwrap();
    assert_eq!(claim(&mut shard, "bob", None), user("bob"));
}

/// Whoever died between the two writes, and whatever of it still comes.
#[test]
fn a_name_that_no_account_lists_is_taken_over_and_its_registration_never_ends_well() {
    let mut shard = Shard::new();
    claim(&mut shard, "ann", None);
    assert!(!is_listed(&mut shard, "ann"));
    assert_eq!(claim(&mut shard, "bob", Some("ann")), user("bob"));
    assert_eq!(shard.refused(create("ann", vec![NAME])), ErrorCode::Conflict);
    assert_eq!(account(&shard, "ann"), None);
    shard.run(create("bob", vec![NAME])).unwrap();
    assert!(is_listed(&mut shard, "bob"));
    shard.run(create("bob", vec![NAME])).unwrap();
    assert_eq!(shard.refused(create("bob", vec![])), ErrorCode::Conflict);
}

#[test]
fn a_change_that_would_list_a_name_is_too_late_once_the_name_was_given_away() {
    let mut shard = Shard::new();
    shard.run(create("ann", vec![])).unwrap();
    let version = account(&shard, "ann").unwrap().version;
    claim(&mut shard, "ann", None);
    assert!(!is_listed(&mut shard, "ann"));
    let link = || AccountChange::Link(LinkedIdentity { name: NAME, issuer: "https://id.example".into(), alias: None });
    assert_eq!(shard.refused(change("ann", version, link())), ErrorCode::Conflict);
    shard.run(change("ann", version + 1, link())).unwrap();
    assert!(is_listed(&mut shard, "ann"));
    assert_eq!(account(&shard, "ann").unwrap().identities.len(), 1);
    shard.run(change("ann", version + 2, AccountChange::Unlink(UnlinkName { name: NAME }))).unwrap();
    assert!(!is_listed(&mut shard, "ann") && account(&shard, "ann").unwrap().identities.is_empty());
}

#[test]
fn a_verified_address_counts_until_the_next_one_is_verified() {
    let mut shard = Shard::new();
    let (old, typo, next) = (NameId([1; 16]), NameId([2; 16]), NameId([4; 16]));
    shard.run(create("ann", vec![])).unwrap();
    let mut set = |email: &str, name: NameId, old: Option<NameId>| {
        let based_on = account(&shard, "ann").unwrap().version;
        let new = NewEmail { email: email.into(), name, old };
        shard.run(change("ann", based_on, AccountChange::Email(new))).unwrap();
        account(&shard, "ann").unwrap()
    };
    let first = set("old", old, None);
    assert_eq!((first.email.as_deref(), first.email_verified), (Some("old"), false));
    let verify = AccountChange::EmailVerified(EmailVerified {});
    shard.run(change("ann", first.version, verify.clone())).unwrap();
    let mut set = |email: &str, name: NameId| {
        let based_on = account(&shard, "ann").unwrap().version;
        let new = NewEmail { email: email.into(), name, old: Some(old) };
        shard.run(change("ann", based_on, AccountChange::Email(new))).unwrap();
        account(&shard, "ann").unwrap()
    };
    let mistyped = set("typo", typo);
    assert_eq!((mistyped.email.as_deref(), mistyped.email_verified), (Some("old"), true));
    assert_eq!(mistyped.names, [old, typo]);
    assert_eq!((set("old", old).next_email, set("next", next).names), (None, vec![old, next]));
    let based_on = account(&shard, "ann").unwrap().version;
    shard.run(change("ann", based_on, verify)).unwrap();
    let moved = account(&shard, "ann").unwrap();
    assert_eq!((moved.email.as_deref(), moved.email_verified, moved.names), (Some("next"), true, vec![next]));
    assert_eq!(moved.next_email, None);
}

#[test]
fn a_refresh_token_is_good_once_and_a_repeat_is_told_the_same_for_a_while() {
    let mut shard = with_ann();
    assert_eq!(sign_in(&mut shard, "phone", 1).generation, Some(0));
    assert_eq!(signed_in(shard.run(refresh("phone", 1, 0))).generation, Some(1));
    shard.now += REFRESH_REPEAT_MS;
    assert_eq!(signed_in(shard.run(refresh("phone", 1, 0))).generation, Some(1), "its answer was lost");
    assert_eq!(signed_in(shard.run(refresh("phone", 1, 1))).generation, Some(2));
    assert_eq!(revoked_at(&shard, "phone"), None);
    shard.now += REFRESH_REPEAT_MS + 1;
    assert_eq!(signed_in(shard.run(refresh("phone", 1, 1))).generation, None, "somebody else has it");
    assert_eq!(revoked_at(&shard, "phone"), Some(Millis(shard.now)));
    assert_eq!(shard.refused(refresh("phone", 1, 2)), ErrorCode::InvalidRefreshToken, "nor does the thief go on");
    assert!(family::<SignInKey>(&shard.tables).is_empty());
}

/// Refreshes with each generation in turn, an hour apart, and returns the successors.
fn refresh_hourly<const N: usize>(shard: &mut Shard, generations: [u64; N]) -> [Option<u64>; N] {
    generations.map(|generation| {
        shard.now += 3_600_000;
        signed_in(shard.run(refresh("phone", 1, generation))).generation
    })
}

fn with_refresh_retry() -> Shard {
    let mut shard = with_ann();
    shard.version = Feature::RefreshRetry.version();
    sign_in(&mut shard, "phone", 1);
    shard
}

#[test]
fn a_refresh_can_be_repeated_late_and_continues_with_any_of_its_successors() {
    for successor in 1..=3 {
        let mut shard = with_refresh_retry();
        assert_eq!(refresh_hourly(&mut shard, [0, 0, 0, successor, successor, 5]), [1, 2, 3, 4, 5, 6].map(Some));
        assert_eq!(revoked_at(&shard, "phone"), None);
    }
}

#[test]
fn two_holders_of_a_refresh_token_are_detected_once_one_uses_a_successor() {
    for (first, second) in [(1, 2), (2, 1), (1, 0), (2, 0)] {
        let mut shard = with_refresh_retry();
        assert_eq!(refresh_hourly(&mut shard, [0, 0, first, second]), [Some(1), Some(2), Some(3), None]);
        assert_eq!(revoked_at(&shard, "phone"), Some(Millis(shard.now)));
        assert_eq!(shard.refused(refresh("phone", 1, 3)), ErrorCode::InvalidRefreshToken);
    }
}

#[test]
fn a_refresh_from_before_the_upgrade_can_be_repeated_late() {
    let mut shard = with_ann();
    sign_in(&mut shard, "phone", 1);
    assert_eq!(refresh_hourly(&mut shard, [0]), [Some(1)]);
    shard.version = Feature::RefreshRetry.version();
    assert_eq!(refresh_hourly(&mut shard, [0, 2, 1]), [Some(2), Some(3), None]);
}

#[test]
fn a_device_and_its_sign_in_end_together_whichever_is_ended() {
    for end in [
        Op::DeleteDevice(DeleteDevice { user: user("ann"), device: device("phone") }),
        Op::EndSignIns(EndSignIns { user: user("ann"), device: Some(device("phone")), keep: None }),
    ] {
        let mut shard = with_ann();
        sign_in(&mut shard, "phone", 1);
        sign_in(&mut shard, "desk", 2);
        shard.run(end.clone()).unwrap();
        assert_eq!(shard.refused(refresh("phone", 1, 0)), ErrorCode::InvalidRefreshToken);
        assert_eq!((revoked_at(&shard, "phone"), revoked_at(&shard, "desk")), (Some(Millis(shard.now)), None));
        // One whose tokens come from elsewhere has no sign-in.
        let mut shard = Shard::new();
        shard.run(end).unwrap();
        assert!(revoked_at(&shard, "phone").is_some());
    }
}

/// Who took the code from the app, or the app itself after that, has it used a second time.
#[test]
fn a_code_that_lets_an_app_in_twice_signs_it_out_for_good() {
    let mut shard = with_ann();
    let app = Some(AppGrant { app: AppId([9; 16]), scopes: vec![KeyScope::Read] });
    let redeem = |id: u8| {
        let (user, device, id, app) = (user("ann"), device("app-1"), SignInId([id; 16]), app.clone());
        Op::SignIn(SignIn {
            user,
            device,
            id,
            device_type: None,
            platform: None,
            app,
            password_mark: None,
            origin: None,
        })
    };
    assert_eq!(signed_in(shard.run(redeem(1))).generation, Some(0));
    assert_eq!(signed_in(shard.run(redeem(1))).generation, Some(0), "its answer was lost");
    assert_eq!(signed_in(shard.run(refresh("app-1", 1, 0))).generation, Some(1));
    assert_eq!(signed_in(shard.run(redeem(2))).generation, None);
    assert_eq!(revoked_at(&shard, "app-1"), Some(Millis(shard.now)));
    assert_eq!(shard.refused(refresh("app-1", 1, 1)), ErrorCode::InvalidRefreshToken);
    assert_eq!(signed_in(shard.run(redeem(3))).generation, None, "nor is it good once more");
    assert!(family::<SignInKey>(&shard.tables).is_empty());
}

#[test]
fn whoever_signs_in_on_a_device_takes_the_place_of_who_was_there() {
    let mut shard = with_ann();
    sign_in(&mut shard, "phone", 1);
    sign_in(&mut shard, "phone", 2);
    assert_eq!(shard.refused(refresh("phone", 1, 0)), ErrorCode::InvalidRefreshToken);
    shard.run(refresh("phone", 2, 0)).unwrap();
    // From a backup that is older than the token.
    assert_eq!(signed_in(shard.run(refresh("phone", 2, 7))).generation, Some(8));
}

#[test]
fn a_new_password_signs_all_others_out() {
    let mut shard = with_ann();
    for (id, on) in (1..).zip(["desk", "phone", "tablet"]) {
        sign_in(&mut shard, on, id);
    }
    let version = account(&shard, "ann").unwrap().version;
    let new = NewPassword { hash: PasswordHash("$2".into()), keep: Some(device("phone")) };
    shard.run(change("ann", version, AccountChange::Password(new))).unwrap();
    shard.run(refresh("phone", 2, 0)).unwrap();
    for (id, on) in [(1, "desk"), (3, "tablet")] {
        assert_eq!(shard.refused(refresh(on, id, 0)), ErrorCode::InvalidRefreshToken);
        assert!(revoked_at(&shard, on).is_some());
    }
    shard.run(Op::EndSignIns(EndSignIns { user: user("ann"), device: None, keep: None })).unwrap();
    assert!(family::<SignInKey>(&shard.tables).is_empty() && revoked_at(&shard, "phone").is_some());
}

#[test]
fn of_too_many_devices_the_one_is_signed_out_that_was_not_used_for_longest() {
    let mut shard = with_ann();
    for number in 0..=SIGN_INS_MAX {
        sign_in(&mut shard, &format!("d{number:02}"), 1);
        shard.now += 1;
        // The first is in use.
        signed_in(shard.run(refresh("d00", 1, number as u64)));
    }
    assert_eq!(family::<SignInKey>(&shard.tables).len(), SIGN_INS_MAX);
    assert!(revoked_at(&shard, "d01").is_some() && revoked_at(&shard, "d00").is_none());
}

#[test]
fn a_sign_in_is_tied_to_the_password_that_was_checked() {
    let mut shard = Shard::new();
    shard.run(create("ann", vec![NAME])).unwrap();
    let password_mark = Some(account(&shard, "ann").unwrap().password_mark());
    let (user, device, id) = (user("ann"), device("phone"), SignInId([1; 16]));
    let late = Op::SignIn(SignIn {
        user,
        device,
        id,
        device_type: None,
        platform: None,
        app: None,
        password_mark,
        origin: None,
    });
    let new = NewPassword { hash: PasswordHash("$new".into()), keep: None };
    shard.run(change("ann", 1, AccountChange::Password(new))).unwrap();
    assert_eq!(shard.refused(late), ErrorCode::WrongCredentials);
}

#[test]
fn a_revocation_covers_every_earlier_token_and_no_later_one_within_one_millisecond() {
    let mut shard = Shard::new();
    shard.run(create("ann", vec![NAME])).unwrap();
    let sign_in = |id: u8| {
        let (user, device, id) = (user("ann"), device("phone"), SignInId([id; 16]));
        Op::SignIn(SignIn {
            user,
            device,
            id,
            device_type: None,
            platform: None,
            app: None,
            password_mark: None,
            origin: None,
        })
    };
    let end = Op::EndSignIns(EndSignIns { user: user("ann"), device: None, keep: None });
    let commands = [sign_in(1), sign_in(2), sign_in(2), sign_in(3), end].map(|op| CommandHeader::INTERNAL.with(op));
    let mut results = shard.batch(commands.to_vec()).results;
    results.pop().unwrap().unwrap();
    let issued: Vec<u64> = results.into_iter().map(|result| signed_in(result).at.0 + 1).collect();
    assert!(issued[0] < issued[1] && issued[2] < issued[3], "{issued:?}");
    assert_eq!(issued[1], issued[2], "a repeated command revokes nothing");
    assert_eq!(revoked_at(&shard, "phone"), Some(Millis(issued[3])));
}
