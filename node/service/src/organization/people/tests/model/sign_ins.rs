//! The ways in which the model's people obtain an account, and the sessions that result.

use super::Checked;
use super::company::{CAST, Company, ISSUER};
use crate::access::revocations::{BELIEVED, Decides};
use crate::accounts::flows::{Admitted, Authenticated, ClaimTerms, Login, NewAccount, NewDevice, new_user};
use crate::accounts::{Asserted, Email, Username, provider_identity};
use crate::actor::Actor;
use crate::integrations::interactions::{Interactions, Submission};
use crate::integrations::send_hook::SendHook;
use crate::integrations::webhooks::WebhookSender;
use crate::organization::people::{Action, Person, Source};
use crate::organization::saml;
use crate::users::profiles;
use messenger_base::auth::{Holder, Identity, KeyMark, PersonClaims, Scopes};
use messenger_base::config::LinkRule;
use messenger_proto::accounts::{AccountChange, ChangeAccount, NewPassword, PasswordHash, ServerRole};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::profile::Profile;
use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

thread_local! {
    static UPTIME: Cell<Duration> = const { Cell::new(Duration::from_hours(1)) };
}

pub fn uptime() -> Duration {
    UPTIME.get()
}

pub struct Session {
    identity: Identity,
    refresh: String,
    /// The person was dismissed after signing in.
    pub is_ended: bool,
}

fn device() -> NewDevice {
    NewDevice { id: DeviceId::new(&format!("d{}", rand::random::<u64>())).unwrap(), device_type: None, platform: None }
}

fn profile(who: usize) -> Profile {
    let name = |text: &str| Some(profiles::name(text.to_owned()));
    Profile { first_name: name(CAST[who].0), last_name: name(CAST[who].1), ..Profile::default() }
}

impl Company {
    fn identity(&self, user: UserId, device: DeviceId) -> Identity {
        Identity {
            user,
            device,
            scopes: Scopes::ALL,
            issued_at: self.world.accounts.now(),
            expires_at: Millis(u64::MAX),
            signed_by: KeyMark(0),
            role: ServerRole::User,
            person: None,
            holder: Holder::Device,
        }
    }

    /// Whether the other node starts an interaction with a bot for this token. No shard authorizes that.
    async fn reaches_bots(&self, identity: &Identity) -> bool {
        if self.other_node.check(identity, Decides::Shard).await.is_err() {
            return false;
        }
        let (router, deadline, now) = (&self.world.router, self.world.context().deadline, self.world.accounts.now());
        let bots =
            Interactions::new(router.clone(), WebhookSender::default(), SendHook::default(), Arc::new(move || now));
        let actor = Actor { identity, router, revocations: Some(&self.other_node), deadline };
        let result = Box::pin(bots.submit(actor, "form", Submission::Cancel)).await;
        result.is_err_and(|refusal| refusal.code == ErrorCode::InteractionExpired)
    }

    async fn signed_in(&mut self, who: usize, admitted: Option<Admitted>) -> Checked {
        let Some(Admitted { user, device, refresh, .. }) = admitted else { return Ok(()) };
        self.obtained(who, &user)?;
        let identity = self.identity(user, device);
        if !self.reaches_bots(&identity).await {
            return Err("a new session does not work".into());
        }
        self.staff[who].sessions.push(Session { identity, refresh, is_ended: false });
        Ok(())
    }

    /// Checks each person's last session from before a dismissal. A reactivation must not revive it either.
    pub async fn check_ended_sessions(&self) -> Checked {
        UPTIME.set(uptime() + BELIEVED);
        for session in self.staff.iter().filter_map(|one| one.sessions.iter().rfind(|session| session.is_ended)) {
            if self.reaches_bots(&session.identity).await {
                return Err("a dismissed person reaches a bot".into());
            }
            if self.world.context().refresh(&session.refresh).await.is_ok() {
                return Err("a dismissed person refreshes a token".into());
            }
        }
        Ok(())
    }

    pub async fn ldap(&mut self, who: usize) -> Checked {
        let outcome = self.people(Source::Ldap).apply(&self.person(who, Source::Ldap)).await.unwrap();
        let Some(user) = outcome.user.filter(|_| !matches!(outcome.action, Action::Conflict(_))) else { return Ok(()) };
        self.obtained(who, &user)?;
        let admitted = Box::pin(self.people(Source::Ldap).sign_in(&user, device())).await;
        self.signed_in(who, admitted.ok()).await
    }

    pub async fn saml(&mut self, who: usize) -> Checked {
        let asserted = Asserted {
            person: self.person(who, Source::Saml),
            link: self.setup.link,
            provisioned: self.setup.provisioned,
            may_create: true,
            attempt: rand::random(),
        };
        let admitted = Box::pin(saml::sign_in(&self.world.context(), &asserted, false, device())).await;
        self.signed_in(who, admitted.ok().map(|(admitted, _)| admitted)).await
    }

    pub async fn oidc(&mut self, who: usize) -> Checked {
        let person = self.person(who, Source::Ldap);
        let subject = person.external_id.unwrap();
        let vouched = crate::accounts::Person {
            identity: provider_identity(ISSUER.into(), &subject),
            subject,
            email: Email::new(&self.address(who)).ok(),
            claims: PersonClaims {
                preferred_username: Some(person.user_name),
                given_name: person.first_name,
                family_name: person.last_name,
                ..PersonClaims::default()
            },
            token_hash: None,
            saml: None,
        };
        let admitted = Box::pin(self.world.context().sign_in_vouched(&vouched, None, device())).await;
        self.signed_in(who, admitted.ok().map(|(admitted, _)| admitted)).await
    }

    /// Registers with an invitation and a verified address.
    pub async fn register(&mut self, who: usize) -> Checked {
        let (context, now) = (self.world.context(), self.world.accounts.now());
        let invitation = context.accounts.secrets().unwrap().invite(Millis(now.0 + 60_000), now);
        let account = NewAccount {
            user: new_user(rand::random()),
            username: Username::new(self.name(who)).ok(),
            email: Some((Email::new(&self.address(who)).unwrap(), true)),
            password: Some(PasswordHash("first".into())),
            identity: None,
            invitation: None,
            role: ServerRole::User,
            profile: profile(who),
        };
        let admission = context.admission(Some(&invitation)).await.unwrap();
        let Ok(created) = Box::pin(context.create_admitted(&admission, account)).await else { return Ok(()) };
        let admitted = context.sign_in(created, device()).await;
        self.signed_in(who, admitted.ok()).await
    }

    /// Imports a person from an export, which lists a former employee as deactivated.
    pub async fn import(&mut self, who: usize) -> Checked {
        if !self.staff[who].was_hired || std::mem::replace(&mut self.staff[who].is_imported, true) {
            return Ok(());
        }
        let (context, is_employed) = (self.world.context(), self.staff[who].is_employed);
        let (username, email) = (Username::new(self.name(who)).unwrap(), Email::new(&self.address(who)).unwrap());
        let person = Person { external_id: None, user_name: self.name(who).into(), ..self.person(who, Source::Ldap) };
        let owned = context.accounts_of_imported(&person, self.setup.link == LinkRule::Username).await.unwrap();
        if let Some(user) = owned.first().filter(|_| is_employed) {
            return self.obtained(who, user);
        }
        let (user, usernames) =
            (new_user(rand::random()), [username, Username::new(&format!("imported{who}")).unwrap()]);
        context.create_imported(&user, (&usernames, is_employed.then_some(&email)), profile(who), false).await.unwrap();
        context.mark_imported(&user, !is_employed).await.unwrap();
        self.obtained(who, &user)
    }

    pub async fn personal_link(&mut self, who: usize) -> Checked {
        let admin =
            Identity { role: ServerRole::Admin, ..self.identity(self.root.clone(), DeviceId::new("desk").unwrap()) };
        let users: Vec<UserId> = self.staff.iter().flat_map(|employee| employee.accounts.clone()).collect();
        let terms = ClaimTerms { origin: "https://chat.example".into(), seconds: 60, by_mail: true, replaces: true };
        let links = self.world.context().issue_claim_links(&admin, &users, &terms).await.unwrap();
        for (user, link) in users.iter().zip(links) {
            if link.is_ok() && self.world.account(user).await.account.email == Some(self.address(who)) {
                self.use_code(who, user).await?;
            }
        }
        Ok(())
    }

    /// Does what the holder of a reset code can do, without the cost of hashing a password.
    pub async fn use_code(&mut self, who: usize, user: &UserId) -> Checked {
        let context = self.world.context();
        let change = AccountChange::Password(NewPassword { hash: PasswordHash("new".into()), keep: None });
        let based_on = context.account(user).await.unwrap().version;
        context.run_once(None, ChangeAccount { user: user.clone(), based_on, change, names: None }).await.unwrap();
        let proof = Authenticated::by_password(user.clone(), &context.account(user).await.unwrap());
        let admitted = Box::pin(context.sign_in(proof, device())).await.map_err(|_| "a new password does not work")?;
        self.signed_in(who, Some(admitted)).await
    }

    /// Returns the account whose code arrived in the person's mailbox.
    pub async fn forgot_password(&mut self, who: usize) -> Checked<Option<UserId>> {
        let login = Login::new(&self.address(who)).unwrap();
        let Some(code) = self.world.context().begin_reset(&login, true).await.unwrap() else { return Ok(None) };
        if self.world.account(&code.user).await.account.email != Some(self.address(who)) {
            return Ok(None);
        }
        self.use_code(who, &code.user).await?;
        Ok(Some(code.user))
    }
}
