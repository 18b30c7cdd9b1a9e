//! Dismissals, and what the model's admins and operators do.

use super::company::{Company, Ids};
use super::{Checked, Notice};
use crate::accounts::flows::Login;
use crate::moderation::audit::Target;
use crate::organization::people::Source;
use crate::organization::people::tests::inactive;
use crate::organization::repair::Repairs;
use messenger_base::api::repair::RelinkRequest;
use messenger_proto::deactivation::Cause;
use messenger_proto::ids::UserId;
use serde_json::json;
use std::sync::Mutex;

impl Company {
    /// Notifies the server through each directory that manages an account of the person, and otherwise through an admin.
    pub async fn dismiss(&mut self, who: usize, notice: Notice) -> Checked {
        for user in &self.staff[who].accounts {
            let mut entries = self.stored(user).await.entries;
            entries.retain(|entry| entry.source != Source::Saml && !entry.is_removed && notice != Notice::AdminOnly);
            if entries.is_empty() {
                self.world.set_deactivated(user, true).await;
            }
            for entry in entries {
                match (entry.source, notice) {
                    (Source::Scim, Notice::Delete) => self.scim().delete_user(user.as_str()).await.unwrap(),
                    (Source::Scim, _) => self.patch(user, json!({ "active": false })).await.unwrap(),
                    _ => drop(self.people(Source::Ldap).apply(&inactive(&entry.person)).await.unwrap()),
                }
            }
            if !self.world.is_deactivated(user).await {
                return Err("a dismissed person's account is active".into());
            }
        }
        self.staff[who].is_employed = false;
        self.staff[who].sessions.iter_mut().for_each(|session| session.is_ended = true);
        Ok(())
    }

    pub async fn admin_reset(&mut self, who: usize) -> Checked {
        let Some(user) = self.staff[who].accounts.first().cloned() else { return Ok(()) };
        let profile = self.world.account(&user).await.profile;
        let Some(name) = profile.username.filter(|_| profile.deactivated_at.is_none()) else { return Ok(()) };
        let code = self.world.context().begin_reset(&Login::new(&name.text).unwrap(), false).await.unwrap();
        self.use_code(who, &code.ok_or("an operator cannot create a reset code")?.user).await
    }

    /// Reactivates a person's first account, and has the provider send the person again.
    pub async fn reactivate(&self, who: usize) {
        if let Some(user) = self.staff[who].accounts.first() {
            self.world.set_deactivated(user, false).await;
            let _ = self.put(who, user).await;
        }
    }

    pub async fn relink(&mut self, who: usize) -> Checked {
        let Some(user) = self.look_up(who).await.filter(|_| self.setup.ids == Ids::Permanent) else { return Ok(()) };
        let Some(owner) = self.owner(&user).filter(|owner| !self.staff[*owner].is_employed) else { return Ok(()) };
        let records = Mutex::new(Vec::new());
        let record = |target: Target| records.lock().unwrap().push(target.user);
        let external_id = self.person(who, Source::Scim).external_id;
        let request = RelinkRequest { provider: "scim".into(), external_id, detach_others: true, ..Default::default() };
        let operator = Repairs { context: self.world.context(), admin: None, record: &record };
        if Box::pin(operator.relink(&user, &request)).await.is_err() {
            return Ok(());
        }
        if !records.lock().unwrap().contains(&Some(user.clone())) {
            return Err("a relink has no audit record".into());
        }
        self.staff[owner].accounts.retain(|account| *account != user);
        self.staff[who].accounts.push(user.clone());
        self.put(who, &user).await.map_err(|error| format!("the provider cannot complete a relink: {}", error.refusal))
    }

    /// Checks that a permanent id restores an account, and that an admin's reactivation does so otherwise.
    async fn check_provider_restores(&mut self, who: usize, user: &UserId) -> Checked {
        let name = self.person(who, Source::Scim).user_name;
        if let Some(other) = self.people(Source::Scim).find_by_user_name(&name).await.unwrap()
            && other.user != *user
        {
            self.scim().delete_user(other.user.as_str()).await.unwrap();
        }
        if self.setup.ids != Ids::Permanent || self.stored(user).await.causes.iter().any(|cause| *cause != Cause::Scim)
        {
            self.world.set_deactivated(user, false).await;
        }
        self.put(who, user)
            .await
            .map_err(|error| format!("the provider cannot restore a rehire: {}", error.refusal))?;
        self.wait();
        let has_address = self.world.account(user).await.account.email == Some(self.address(who));
        if has_address && self.forgot_password(who).await?.as_ref() != Some(user) {
            return Err("a restored rehire receives no reset mail".into());
        }
        Ok(())
    }

    pub async fn check_way_back(&mut self, who: usize) -> Checked {
        let employee = &self.staff[who];
        let Some(user) = employee.accounts.first().filter(|_| employee.is_employed).cloned() else { return Ok(()) };
        if self.people(Source::Scim).get(&user).await.unwrap().is_some() {
            self.check_provider_restores(who, &user).await?;
        } else {
            self.world.set_deactivated(&user, false).await;
        }
        if self.world.is_deactivated(&user).await {
            return Err("a rehire stays deactivated".into());
        }
        self.admin_reset(who).await
    }
}
