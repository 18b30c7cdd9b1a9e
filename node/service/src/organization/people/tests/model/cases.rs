//! Short sequences for the model, each of which shows one rule.

use super::Step::*;
use super::*;
use crate::organization::people::Source;
use serde_json::json;

const JOHN: usize = 0;
const JANE: usize = 1;
const JOE: usize = 3;
const WEISS: usize = 4;
const WEISZ: usize = 5;
const PLAIN: Setup = Setup {
    ids: Ids::Omitted,
    reuses_addresses: false,
    sends_names: true,
    link: LinkRule::Never,
    provisioned: ProvisionedRule::Never,
};
const BY_USERNAME: Setup = Setup { link: LinkRule::Username, ..PLAIN };

/// John arrives with `first` and leaves. Jane then receives his user name.
fn succession(first: Step, then: &[Step]) -> Vec<(usize, Step)> {
    let start = [(JOHN, Hire), (JOHN, first), (JOHN, Dismiss(Notice::Disable)), (JANE, Hire)];
    start.into_iter().chain(then.iter().map(|step| (JANE, *step))).collect()
}

#[test]
fn a_takeover_fails_in_any_number_of_requests() {
    use Push::{Activate, Address, Deactivate, Erase, Names, Post, PutWithoutId};
    for pushes in
        [&[Activate, PutWithoutId][..], &[Activate, Names, Address], &[Activate, Erase, Deactivate, Activate, Address]]
    {
        let steps: Vec<Step> = pushes.iter().copied().map(Scim).collect();
        for ids in [Ids::Omitted, Ids::Permanent] {
            run(Setup { ids, ..PLAIN }, &succession(Scim(Post), &steps)).unwrap();
        }
    }
}

#[test]
fn a_reused_name_or_address_does_not_open_a_reactivated_account() {
    let setup = Setup { reuses_addresses: true, provisioned: ProvisionedRule::UserName, ..BY_USERNAME };
    for step in [ForgotPassword, Saml, Oidc, Ldap, Import] {
        run(setup, &succession(Scim(Push::Post), &[Scim(Push::Activate), step])).unwrap();
    }
}

#[test]
fn an_id_that_is_a_reused_name_does_not_restore_an_account() {
    for step in [Scim(Push::Post), Scim(Push::Put), Ldap] {
        run(Setup { ids: Ids::Names, ..PLAIN }, &succession(step, &[step])).unwrap();
    }
}

#[test]
fn names_and_addresses_that_only_fold_alike_link_no_account() {
    let by_address = Setup { link: LinkRule::VerifiedEmail, reuses_addresses: true, ..PLAIN };
    for setup in [Setup { provisioned: ProvisionedRule::UserName, ..PLAIN }, BY_USERNAME, by_address] {
        for step in [Saml, Oidc, Ldap, Import] {
            run(setup, &[(WEISS, Hire), (WEISS, Scim(Push::Post)), (WEISZ, Hire), (WEISZ, step)]).unwrap();
        }
    }
}

#[test]
fn a_numbered_username_links_no_account() {
    let mut steps = succession(Scim(Push::Post), &[Scim(Push::Post)]);
    steps[2].1 = Dismiss(Notice::Delete);
    steps.push((JOE, Hire));
    run(BY_USERNAME, &steps).unwrap();
}

#[test]
fn a_username_that_was_numbered_at_a_sign_in_links_no_account() {
    for (first, reuses_addresses) in [(Oidc, true), (Scim(Push::Post), false)] {
        for step in [Scim(Push::Post), Ldap, Saml] {
            let mut steps = succession(first, &[Oidc]);
            steps.extend([(JOE, Hire), (JOE, step)]);
            run(Setup { reuses_addresses, sends_names: false, ..BY_USERNAME }, &steps).unwrap();
        }
    }
}

#[test]
fn a_username_does_not_link_an_imported_former_employee() {
    run(BY_USERNAME, &[(JOHN, Hire), (JOHN, Dismiss(Notice::Disable)), (JOHN, Import), (JANE, Hire)]).unwrap();
}

#[test]
fn a_dismissed_person_reaches_no_bot() {
    run(PLAIN, &succession(Ldap, &[])).unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_rehire_without_an_id_can_be_renamed_after_any_confirmation() {
    for confirmation in [Some(Saml), Some(Oidc), Some(Ldap), Some(AdminReset), Some(AdminReactivate), None] {
        let mut company = Company::new(BY_USERNAME).await;
        let arrival = [Hire, Scim(Push::Post), Saml, Oidc, Ldap, Scim(Push::Deactivate), Scim(Push::Activate)];
        for step in arrival.into_iter().chain(confirmation) {
            company.step(JOHN, step).await.unwrap();
        }
        let [john] = &company.staff[JOHN].accounts[..] else { panic!("John has several accounts") };
        let rename = async || company.patch(john, json!({ "userName": "jmiller@corp.example" })).await;
        if confirmation.is_none() {
            assert!(rename().await.is_err() && company.world.is_deactivated(john).await);
            company.world.set_deactivated(john, false).await;
        }
        rename().await.unwrap();
        assert!(!company.people(Source::Scim).get(john).await.unwrap().unwrap().is_deactivated, "{confirmation:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn no_reset_mail_goes_to_a_person_whom_a_later_export_lists_as_deactivated() {
    let mut company = Company::new(PLAIN).await;
    for step in [Hire, Import] {
        company.step(JOHN, step).await.unwrap();
    }
    company.world.context().mark_imported(&company.staff[JOHN].accounts[0], true).await.unwrap();
    assert_eq!(company.forgot_password(JOHN).await, Ok(None));
}

#[tokio::test(start_paused = true)]
async fn a_saml_id_that_is_a_former_name_does_not_open_the_renamed_account() {
    let mut company = Company::new(Setup { sends_names: false, ..BY_USERNAME }).await;
    for who in [JOHN, JANE] {
        company.setup.ids = Ids::Permanent;
        for step in [Hire, Scim(Push::Post)] {
            company.step(who, step).await.unwrap();
        }
        company.setup.ids = Ids::Names;
        company.step(who, Saml).await.unwrap();
        company.setup.ids = Ids::Permanent;
        company.staff[who].names = vec![format!("renamed{who}")];
        company.put(who, &company.staff[who].accounts[0]).await.unwrap();
    }
}
