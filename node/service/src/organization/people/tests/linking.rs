//! Tests of the rules that give a person an existing account, and of the admins whom a directory cannot deactivate.

use super::*;
use crate::accounts::Password;
use crate::accounts::flows::Login;
use futures_util::future::join;
use messenger_base::auth::PersonClaims;
use messenger_base::config::Registration;
use messenger_proto::accounts::{LinkedIdentity, NameId, NameKind};
use serde_json::json;

#[tokio::test(start_paused = true)]
async fn only_the_operator_s_rule_links_an_account() {
    use LinkRule::{Never, Username, VerifiedEmail};
    let address = |is_verified| Some(("ann@corp.example", is_verified));
    for (link, username, email, expected) in [
        (Never, "ann", None, Conflict::UsernameTaken.into()),
        (Never, "other", address(true), Conflict::EmailTaken.into()),
        (Never, "other", address(false), Action::Create),
        (Username, "Ann", None, Action::Link),
        (Username, "other", address(true), Conflict::EmailTaken.into()),
        (VerifiedEmail, "other", address(true), Action::Link),
        (VerifiedEmail, "other", address(false), Action::Create),
        (VerifiedEmail, "ann", address(false), Conflict::UsernameTaken.into()),
    ] {
        let (world, ann) = (World::new(), person("1", "ann@corp.example"));
        let local = world.local(username, email, ServerRole::User).await;
        let (ldap, before) = (People { link, ..world.people(Source::Ldap) }, world.writes());
        if let Action::Conflict(_) = expected {
            assert_eq!(ldap.apply(&ann).await.unwrap(), Outcome { action: expected, user: None }, "{link:?}");
            assert_eq!(world.writes(), before);
            continue;
        }
        let user = world.apply_with(ldap, &ann, expected).await;
        assert_eq!(user == local, expected == Action::Link, "{link:?} {username}");
        assert_eq!(world.username(&local).await, username);
        assert_eq!(ldap.find_by_email("ann@corp.example").await.unwrap().unwrap().user, user);
    }
}

#[tokio::test(start_paused = true)]
async fn saml_opens_a_provisioned_account_by_the_rule_and_changes_none_of_its_names() {
    for (provisioned, external_id, user_name) in [
        (ProvisionedRule::UserName, "idp\nother", "ANN@corp.example"),
        (ProvisionedRule::ExternalId, "idp\n1", "other@corp.example"),
    ] {
        let world = World::new();
        let user = world.apply_with(world.people(Source::Scim), &person("1", "ann@corp.example"), Action::Create).await;
        let before = world.account(&user).await;
        let asserted = Person { first_name: Some("Eve".into()), ..person(external_id, user_name) };
        assert_ne!(world.people(Source::Saml).plan(&asserted).await.unwrap().action, Action::Link);
        let saml = People { provisioned, ..world.people(Source::Saml) };
        assert_eq!(world.apply_with(saml, &asserted, Action::Link).await, user);
        let after = world.account(&user).await;
        assert_eq!((after.profile, after.account.email), (before.profile, before.account.email));
        let second = Person { external_id: Some(format!("second-{external_id}")), ..asserted };
        assert_eq!(saml.apply(&second).await.unwrap(), Outcome { action: Conflict::Exists.into(), user: None });
    }
}

#[tokio::test(start_paused = true)]
async fn openid_connect_opens_a_provisioned_account_only_by_the_rule() {
    const ISSUER: &str = "https://id.example";
    for (rule, subject, user_name, opens) in [
        ("never", "1", "ann@corp.example", false),
        ("external_id", "1", "other", true),
        ("external_id", "2", "ann@corp.example", false),
        ("user_name", "2", "Ann@corp.example", true),
        ("user_name", "1", "ann", false),
    ] {
        let provider = serde_json::from_value(json!({ "issuer": ISSUER, "client_id": "chat", "provisioned": rule }));
        let providers = [("corp".to_owned(), provider.unwrap())].into();
        let world =
            World::with(AccountsConfig { providers, registration: Registration::Closed, ..AccountsConfig::default() });
        let user = world.ldap(&person("1", "ann@corp.example"), Action::Create).await;
        let vouched = crate::accounts::Person {
            identity: LinkedIdentity { name: NameId::of(NameKind::External, subject), issuer: ISSUER.into() },
            subject: subject.into(),
            email: None,
            claims: PersonClaims { preferred_username: Some(user_name.into()), ..PersonClaims::default() },
            token_hash: None,
            saml: None,
        };
        let signed_in = world.context().sign_in_vouched(&vouched, None, phone()).await;
        let found = signed_in.map(|(admitted, _)| admitted.user).map_err(|error| error.code());
        assert_eq!(found, if opens { Ok(user) } else { Err(ErrorCode::RegistrationClosed) }, "{rule} {subject}");
    }
}

#[tokio::test(start_paused = true)]
async fn one_of_two_admins_stays_active_when_a_directory_disables_both() {
    let world = World::new();
    let ldap = People { link: LinkRule::Username, ..world.people(Source::Ldap) };
    let mut gone = Vec::new();
    for name in ["ann", "bob"] {
        world.local(name, None, ServerRole::Admin).await;
        world.apply_with(ldap, &person(name, name), Action::Link).await;
        gone.push(inactive(&person(name, name)));
    }
    let (first, second) = join(ldap.apply(&gone[0]), ldap.apply(&gone[1])).await;
    let outcomes = [first.unwrap(), second.unwrap()];
    let kept = outcomes.iter().position(|outcome| outcome.action == Conflict::ProtectedAdmin.into()).unwrap();
    assert_eq!(outcomes[1 - kept].action, Action::Deactivate);
    assert!(!world.is_deactivated(outcomes[kept].user.as_ref().unwrap()).await);
    assert_eq!(ldap.plan(&gone[kept]).await.unwrap().action, Conflict::ProtectedAdmin.into());
}

#[tokio::test]
async fn only_an_emergency_admin_keeps_a_local_password_and_is_never_deactivated() {
    let emergency_admins = vec!["Root".into(), "eve".into(), "spare".into()];
    let world =
        World::with(AccountsConfig { emergency_admins, ldap: Some(Box::default()), ..AccountsConfig::default() });
    let (context, password) = (world.context(), Password::chosen("correct horse").unwrap());
    let ldap = People { link: LinkRule::Username, ..world.people(Source::Ldap) };
    world.local("spare", None, ServerRole::Admin).await;
    assert_eq!(ldap.apply(&person("spare", "spare")).await.unwrap().action, Conflict::UsernameTaken.into());
    for (name, role, is_exempt) in [("root", ServerRole::Admin, true), ("eve", ServerRole::User, false)] {
        let (user, login) = (world.local(name, None, ServerRole::User).await, Login::new(name).unwrap());
        let code = context.begin_reset(&login, false).await.unwrap().unwrap().code;
        context.reset(&login, &code, password.clone()).await.unwrap();
        world.apply_with(ldap, &person(name, name), Action::Link).await;
        context.set_role(&login, role).await.unwrap();
        let checked = context.authenticate(context.candidate(&login).await.unwrap(), password.clone()).await;
        assert_eq!(checked.err().map(|refusal| refusal.code), (!is_exempt).then_some(ErrorCode::Forbidden));
        assert_eq!(context.begin_reset(&login, false).await.is_ok(), is_exempt);
        let renamed = person(name, &format!("{name}-new@corp.example"));
        world.apply_with(ldap, &renamed, Action::Update).await;
        assert_eq!(world.username(&user).await == name, is_exempt);
        assert_eq!(world.account(&user).await.account.email.is_none(), is_exempt);
        ldap.apply(&inactive(&renamed)).await.unwrap();
        assert_eq!(world.is_deactivated(&user).await, !is_exempt);
    }
}

#[tokio::test]
async fn accounts_can_use_local_passwords_after_the_directory_is_disconnected() {
    let world = World::with(AccountsConfig { ldap: Some(Box::default()), ..AccountsConfig::default() });
    let ann = world.ldap(&person("1", "ann@corp.example"), Action::Create).await;
    let bob = world.ldap(&inactive(&person("2", "bob@corp.example")), Action::Create).await;
    assert!(!world.context().may_set_password(&ann).await.unwrap());

    let without_ldap = World::new();
    let context = AccountContext { accounts: &without_ldap.accounts, ..world.context() };
    assert!(!world.is_deactivated(&ann).await && world.is_deactivated(&bob).await);
    world.set_deactivated(&bob, false).await;
    let password = Password::chosen("correct horse").unwrap();
    for (name, user) in [("ann", &ann), ("bob", &bob)] {
        let login = Login::new(name).unwrap();
        let code = context.begin_reset(&login, false).await.unwrap().unwrap().code;
        context.reset(&login, &code, password.clone()).await.unwrap();
        assert!(context.authenticate(context.candidate(&login).await.unwrap(), password.clone()).await.is_ok());
        assert!(context.is_managed(user).await.unwrap());
    }
}
