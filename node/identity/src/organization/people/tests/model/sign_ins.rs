//! The ways in which the model's people obtain an account, and the sessions that result.

use super::company::{CAST, Company, ISSUER, Ids, PERSONAL};
use super::{Checked, Door};
use crate::accounts::Asserted;
use crate::accounts::flows::{Admitted, Authenticated, ClaimTerms, Login, NewAccount, NewDevice, new_user};
use crate::organization::people::tests::vouched;
use crate::organization::people::{Action, Person, Source};
use messenger_base::auth::{Holder, Identity, KeyMark, PersonClaims, Scopes};
use messenger_integrations::interactions::{Interactions, Submission};
use messenger_outbound::webhooks::WebhookSender;
use messenger_proto::accounts::{AccountChange, ChangeAccount, NewPassword, PasswordHash, ServerRole};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::profile::Profile;
use messenger_service::access::revocations::{BELIEVED, Decides};
use messenger_service::actor::Actor;
use messenger_service::messages::send_hook::SendHook;
use messenger_service::users::names::{Email, Username};
use messenger_service::users::profiles;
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
    NewDevice {
        id: DeviceId::new(&format!("d{}", rand::random::<u64>())).unwrap(),
        device_type: None,
        platform: None,
        provider: None,
    }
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

    /// The person as a provider describes them. The personal provider's id is the directory id of a colleague.
    pub fn vouched(&self, who: usize, door: Door) -> crate::accounts::Person {
        let person = self.person(who, Source::Ldap);
        let (issuer, subject) = match door {
            Door::Personal => (PERSONAL, format!("id-{}", (who + 3) % CAST.len())),
            _ => (ISSUER, person.external_id.unwrap()),
        };
        let asserted =
            || Asserted { person: self.person(who, Source::Saml), may_create: true, attempt: rand::random() };
        crate::accounts::Person {
            claims: PersonClaims {
                preferred_username: Some(person.user_name),
                given_name: person.first_name,
                family_name: person.last_name,
                ..PersonClaims::default()
            },
            saml: (door == Door::Saml).then(|| Box::new(asserted())),
            ..vouched(issuer, &subject, person.email.as_deref())
        }
    }

    async fn admitted(&self, who: usize, door: Door) -> Option<Admitted> {
        let admitted = Box::pin(self.world.context().sign_in_vouched(&self.vouched(who, door), None, device())).await;
        admitted.ok().map(|(admitted, _)| admitted)
    }

    pub async fn sign_in(&mut self, who: usize, door: Door) -> Checked {
        let admitted = self.admitted(who, door).await;
        self.signed_in(who, admitted).await
    }

    /// Signs in through a provider that has not been notified of the person's dismissal.
    pub async fn sign_in_dismissed(&mut self, who: usize, door: Door) -> Checked {
        let mut is_possible = self.staff[who].was_hired;
        if door != Door::Personal {
            // The company's provider has disabled a person before it reuses the name as an id, or reactivates the account.
            is_possible &= self.setup.ids != Ids::Names;
            for user in &self.staff[who].accounts {
                is_possible &= self.world.is_deactivated(user).await;
            }
        }
        if !is_possible {
            return Ok(());
        }
        let Some(Admitted { user, .. }) = self.admitted(who, door).await else { return Ok(()) };
        let is_closed = |(closed, own): &(Door, UserId)| *closed == door && self.staff[who].accounts.contains(own);
        if self.owner(&user) == Some(who) || self.staff[who].closed_doors.iter().any(is_closed) {
            return Err("a dismissed person signs in".into());
        }
        self.obtained(who, &user)?;
        // Registration is open, so an unknown identity has created an account, which an admin then deactivates.
        self.world.set_deactivated(&user, true).await;
        Ok(())
    }

    pub async fn link(&self, who: usize, door: Door) {
        let Some(session) = self.staff[who].sessions.last().filter(|session| !session.is_ended) else { return };
        let _ = Box::pin(self.world.context().link(&session.identity, &self.vouched(who, door))).await;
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
        let permit = context.registration_permit(Some(&invitation)).await.unwrap();
        let Ok(created) = Box::pin(context.create_admitted(&permit, account)).await else { return Ok(()) };
        let admitted = context.sign_in(created, device()).await;
        self.signed_in(who, admitted.ok()).await
    }

    /// Writes a person to an export, which lists a former employee as deactivated.
    pub fn export(&mut self, who: usize) {
        let (user_name, active) = (self.name(who).to_owned(), self.staff[who].is_employed);
        let person = Person { external_id: None, user_name, active, ..self.person(who, Source::Ldap) };
        if self.staff[who].was_hired && self.staff[who].exported.is_none() {
            self.staff[who].exported = Some(person);
        }
    }

    /// Imports a person from an earlier export, or from a current one. The admin confirms only a correct match.
    pub async fn import(&mut self, who: usize) -> Checked {
        self.export(who);
        let Some(person) = self.staff[who].exported.clone() else { return Ok(()) };
        if std::mem::replace(&mut self.staff[who].is_imported, true) {
            return Ok(());
        }
        let context = self.world.context();
        let proposed = context.accounts_of_imported(&person, true).await.unwrap();
        if person.active && proposed.first().is_some_and(|user| self.owner(user) == Some(who)) {
            return Ok(());
        }
        let (user, email) = (new_user(rand::random()), Email::new(person.email.as_deref().unwrap()).unwrap());
        let usernames = [person.user_name.clone(), format!("imported{who}")].map(|name| Username::new(&name).unwrap());
        let is_active = person.active && context.dismissed_namesakes(&person).await.unwrap().is_empty();
        if is_active {
            context.create_imported(&user, (&usernames, Some(&email)), profile(who), false).await.unwrap();
        } else {
            context.create_deactivated(&user, &usernames, profile(who), false).await.unwrap();
        }
        context.mark_imported(&user, !person.active).await.unwrap();
        if is_active && self.staff[who].is_employed && person.user_name == self.name(who) {
            return self.obtained(who, &user);
        }
        for own in self.staff[who].accounts.iter().filter(|_| is_active && !self.staff[who].is_employed) {
            if self.world.is_deactivated(own).await && self.world.account(own).await.account.email == person.email {
                return Err("an import revives a dismissed person".into());
            }
        }
        // If no account shows the dismissal or the rename, the admin who knows of it deactivates the new one.
        self.world.set_deactivated(&user, true).await;
        self.strays.push((who, user));
        Ok(())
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
