//! Steps on a signed group, in the order of requests and signatures that the SDKs use.

use super::devices::SENT_WHILE_AWAY;
use super::trial::{DAY, Fact, Group, Invite, Trial};
use crate::clock::SIMULATED;
use crate::e2e::MembershipAction as Action;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::json;

impl Trial {
    /// Returns whether the change was signed.
    pub(super) fn sign(&mut self, at: usize, action: Action, subject: &str) -> bool {
        let (app, group, subjects) = (self.app(at), self.truth.group_id, [subject.to_owned()]);
        let signed = app.attempt(|| app.e2e.sign_membership(group, action, &subjects));
        let is_full = self.listed().is_log_full;
        if signed.is_ok() == is_full {
            self.violate("a change succeeds unless the log is full", signed);
        }
        !is_full
    }

    pub(super) fn is_admin(&self, at: usize) -> bool {
        self.listed().admins.contains(&self.app(at).user)
    }

    /// Whether the application offers to add members on this device.
    pub(super) fn can_sign(&self, at: usize) -> bool {
        let app = self.app(at);
        self.is_admin(at) && app.sees_admin(self.truth.group_id, &app.user)
    }

    pub(super) fn read_group(&mut self, at: usize) {
        let (app, id) = (self.app(at), self.truth.group_id);
        if !self.is_listed(&app.user) {
            return;
        }
        self.check_members(at);
        if app.skew.get() == 0
            && !self.truth.group.unconfirmed.is_empty()
            && self.can_sign(at)
            && !self.listed().is_log_full
        {
            self.truth.group.unconfirmed.retain(|_, expires_at| *expires_at < self.time.get());
        }
        let removed = self.truth.group.reasons.iter().filter(|(_, reason)| reason.starts_with("removed"));
        self.facts[at].extend(removed.map(|(name, _)| Fact::Removed(id, name.clone())));
    }

    pub(super) fn list(&mut self, name: &str) {
        if !self.is_listed(name) {
            self.listed().members.push(name.to_owned());
            self.data().appoint_successors();
            // Devices may already have ended a grant to someone who was not a participant.
            self.truth.group.disputed.extend(self.truth.group.ghosts.remove_entry(name).map(|(name, _)| name));
        }
    }

    pub(super) fn approve(&mut self, name: &str) {
        let (group, removed) = (&mut self.truth.group, Fact::Removed(self.truth.group_id, name.to_owned()));
        group.approved.insert(name.to_owned());
        group.reasons.remove(name);
        let snapshot = self.snapshot.iter_mut().flat_map(|snapshot| snapshot.truth.backups.values_mut());
        for facts in self.truth.backups.values_mut().chain(snapshot).map(|(_, facts)| facts).chain(&mut self.facts) {
            facts.remove(&removed);
        }
    }

    pub(super) fn add(&mut self, at: usize, name: &str) {
        if self.can_sign(at) && self.sign(at, Action::Add, name) {
            self.approve(name);
            self.list(name);
            self.truth.group.disputed.remove(name);
            self.truth.group.unconfirmed.remove(name);
        }
    }

    /// Removes a participant on the server, as a program without keys would.
    pub(super) fn unlist(&mut self, name: &str) {
        self.listed().members.retain(|member| member != name);
        self.end_role(name);
        self.truth.group.expelled.insert(name.to_owned());
        self.truth.group.disputed.insert(name.to_owned());
        if let Some(snapshot) = &mut self.snapshot {
            snapshot.changed.insert(name.to_owned());
        }
        self.excuse_former_member(name);
    }

    /// A former member cannot fetch a group's messages.
    fn excuse_former_member(&mut self, name: &str) {
        let data = &self.node.borrow().data;
        for (id, written) in &mut self.truth.written {
            if data.threads[&data.messages[id].thread].members.iter().all(|member| member != name) {
                written.restorable.retain(|user, reason| user != name || *reason != SENT_WHILE_AWAY);
            }
        }
    }

    fn end_role(&mut self, name: &str) {
        self.listed().admins.remove(name);
        self.data().appoint_successors();
        let group = &mut self.truth.group;
        group.invite.take_if(|invite| invite.creator == name);
        if group.signers.remove(name)
            && let Some(snapshot) = &mut self.snapshot
        {
            snapshot.has_lost_rights = true;
        }
    }

    fn disapprove(&mut self, name: &str, reason: &'static str) {
        let group = &mut self.truth.group;
        group.disputed.remove(name);
        group.unconfirmed.remove(name);
        group.ghosts.remove(name);
        if group.approved.remove(name) {
            group.reasons.insert(name.to_owned(), reason);
        }
    }

    pub(super) fn remove(&mut self, at: usize, name: &str) {
        let app = self.app(at);
        if !self.is_admin(at) || !self.is_listed(name) || app.user == name {
            return;
        }
        let can_sign = self.can_sign(at);
        self.unlist(name);
        let is_signed = self.sign(at, Action::Remove, name);
        // The removal can also apply to the groups that this one continues.
        self.excuse_former_member(name);
        if is_signed && self.truth.group.signers.contains(&app.user) {
            self.disapprove(name, if can_sign { "removed" } else { "removed by an unlinked device" });
            for (ghost, signer) in self.truth.group.ghosts.clone() {
                if signer == name && can_sign {
                    self.disapprove(&ghost, "granted by a former admin");
                }
            }
        }
    }

    pub(super) fn leave(&mut self, at: usize) {
        let name = &self.app(at).user;
        if self.is_listed(name) {
            let (can_sign, admins) = (self.can_sign(at), self.listed().admins.clone());
            let is_signed = self.sign(at, Action::Remove, name);
            let successors = &self.listed().admins - &admins;
            if can_sign && is_signed {
                self.truth.group.signers.extend(successors);
            }
            let expelled = self.truth.group.expelled.clone();
            self.unlist(name);
            if is_signed {
                self.truth.group.expelled = expelled;
                self.disapprove(name, "removed by leaving");
            }
        }
    }

    pub(super) fn promote(&mut self, at: usize, name: &str) {
        let (app, id) = (self.app(at), self.truth.group_id);
        if !self.can_sign(at) || !app.members(id).contains(name) {
            return;
        }
        self.listed().admins.insert(name.to_owned());
        if self.sign(at, Action::Promote, name) {
            self.truth.group.signers.insert(name.to_owned());
            if self.has_signed_device(name) && !self.rekeyed.contains(name) && !app.sees_admin(id, name) {
                self.violate("a promotion takes effect", name);
            }
        }
    }

    pub(super) fn demote(&mut self, at: usize, name: &str) {
        if self.is_admin(at) && self.listed().admins.contains(name) && self.app(at).user != name {
            self.end_role(name);
            self.sign(at, Action::Demote, name);
        }
    }

    pub(super) fn deactivate(&mut self, name: &str) {
        self.devices_of(name).into_iter().for_each(|at| self.lose(at));
        self.data().accounts.keys.retain(|(user, _), _| user != name);
        self.truth.backups.remove(name);
        self.data().deactivated.insert(name.to_owned());
        self.data().appoint_successors();
    }

    pub(super) fn invite(&mut self, at: usize, expires: bool) {
        let (app, id) = (self.app(at), self.truth.group_id);
        if !self.can_sign(at) || self.listed().is_log_full {
            return;
        }
        let (code, lifetime_s) = (format!("ti_{}", URL_SAFE_NO_PAD.encode(id.0)), if expires { 86_400 } else { 0 });
        let signed = app.attempt(async || {
            let invite = self.listed().log.len().to_string();
            app.e2e.sign_invite(id, (&invite, &code), lifetime_s, 0).await
        });
        self.truth.group.invite = Some(Invite {
            code: signed.unwrap(),
            creator: app.user.clone(),
            expires_at: expires.then(|| self.time.get() + DAY),
            is_revoked: false,
            has_true_expiry: app.skew.get() == 0,
        });
    }

    pub(super) fn revoke(&mut self, at: usize) {
        let is_authorized = self.is_admin(at) && self.truth.group.signers.contains(&self.app(at).user);
        // Revoking an unknown id ends all links.
        if is_authorized
            && let Some(invite) = self.truth.group.invite.take()
            && self.sign(at, Action::Revoke, &self.time.get().to_string())
        {
            self.truth.group.invite = Some(Invite { is_revoked: true, ..invite });
            if let Some(snapshot) = &mut self.snapshot {
                snapshot.truth.group.invite = None;
            }
        }
    }

    /// Joins by the latest link. The node also admits a link that has ended, and the user can state any time.
    pub(super) fn join(&mut self, at: usize, stated_time: Option<u64>) {
        let app = self.app(at);
        let Some(invite) = self.truth.group.invite.clone() else { return };
        if self.is_listed(&app.user) || self.listed().is_log_full {
            return;
        }
        app.use_clock();
        SIMULATED.set(stated_time.or(SIMULATED.get()));
        let entry = app.store.sign_join(&invite.code).unwrap().entry;
        self.listed().log.push(json!({ "user_id": app.user, "entry": entry }));
        self.list(&app.user);
        let is_expired = invite.expires_at.is_some_and(|expires_at| expires_at < self.time.get());
        let group = &mut self.truth.group;
        if invite.is_revoked || (is_expired && invite.has_true_expiry) {
            group.expired.extend((!invite.is_revoked).then(|| app.user.clone()));
            if !group.approved.contains(&app.user) {
                group.reasons.insert(app.user.clone(), if invite.is_revoked { "revoked link" } else { "expired link" });
            }
            return;
        }
        // Whether a link admits a removed member depends on its age, which the log's own tests cover.
        if !invite.has_true_expiry || group.expelled.contains(&app.user) {
            group.disputed.insert(app.user.clone());
        }
        group.unconfirmed.extend(invite.expires_at.map(|expires_at| (app.user.clone(), expires_at)));
        self.approve(&app.user);
    }

    pub(super) fn continue_group(&mut self, at: usize, insists: bool) {
        let (app, old) = (self.app(at), self.truth.group_id);
        if !self.is_admin(at) || !app.store.has_account_key().unwrap() {
            return;
        }
        self.check_members(at);
        let verified = app.members(old);
        let mut approved = &verified - &self.data().deactivated;
        approved.insert(app.user.clone());
        let before = self.listed().clone();
        let Some(new) = app.continue_group(old, insists || self.forked.contains(&old)) else { return };
        self.truth.group_id = new;
        self.truth.earlier.push(old);
        self.check_handover(at, old, &before);
        if !self.listed().members.iter().eq(&approved) {
            self.violate("a group continues with the same people", &approved);
        }
        self.truth.group = Group { approved, signers: [app.user.clone()].into(), ..Group::default() };
    }
}
