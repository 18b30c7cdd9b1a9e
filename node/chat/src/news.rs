//! Changes of devices and recipients, as the client reports them.
//!
//! Owns: showing each change once.
//! Must not know: how a change is detected.
//! Invariants: every change of a group's recipients is shown, either from its `thread` frame or from the report.

use super::backup::{interrupted, restored};
use super::conversation::Conversation;
use messenger_client::Participant;
use messenger_client::e2e::{News, Notice};
use messenger_client::messenger::{DeviceEvent, Result};
use messenger_proto::ids::{ThreadId, UserId};

impl Conversation {
    pub(super) async fn device_event(&mut self, event: DeviceEvent) -> Result<()> {
        match event {
            DeviceEvent::News(news) => {
                let is_new = self.own_devices.record(&news, self.messenger.user_id());
                if is_new {
                    self.console.screen.show(&self.view.news(&news));
                }
                self.note_warnings(&news).await?;
                if matches!(news, News::NewDevice(_) | News::NewKeys(_)) {
                    // An admin may have lost the key that signs changes.
                    self.check_group();
                }
            }
            DeviceEvent::Notice(Notice::RecipientAdded(thread, user)) => {
                self.recipient_changed(thread, &user, true).await;
            }
            DeviceEvent::Notice(Notice::RecipientRemoved(thread, user)) => {
                self.recipient_changed(thread, &user, false).await;
            }
            DeviceEvent::Notice(Notice::MemberUnverified(thread, user))
                if thread == self.thread.id && !self.unverified.contains(&user) =>
            {
                let warning = self.unverified_warning(user).await;
                self.notice(&warning);
            }
            DeviceEvent::Notice(Notice::DeviceSigned(device)) => {
                if device.user_id != *self.messenger.user_id() {
                    self.console.screen.show(&self.view.signed(&device));
                } else if self.own_devices.unverified.remove(&device.device_id) {
                    self.console.screen.show(&self.view.signed(&device));
                    self.messenger.recover();
                }
            }
            DeviceEvent::ResendRequested { by, count, is_held } => {
                if count > 0 {
                    self.console.screen.show(&self.view.requested(&by, count, is_held));
                }
                if is_held {
                    self.held.insert(by.user_id);
                }
            }
            DeviceEvent::KeysReplaced => self.notice(
                "the cluster no longer had this device's keys; it published new ones, and other users are notified",
            ),
            DeviceEvent::Checked { unverified, is_unsigned } => self.checked(unverified, is_unsigned),
            DeviceEvent::Restored { count } => {
                self.notice(&restored(count));
                self.show_warnings().await?;
            }
            DeviceEvent::RestoreDelayed(error) => self.notice(&interrupted(&error)),
            _ => {}
        }
        Ok(())
    }

    async fn unverified_warning(&mut self, user: UserId) -> String {
        self.unverified.insert(user.clone());
        if user == *self.messenger.user_id() {
            return "warning: you cannot read new messages here until an admin approves you".into();
        }
        self.view.names.learn(self.messenger.rest(), std::iter::once(&user)).await;
        let name = self.view.names.of(&user);
        format!(
            "warning: {name} was added without a valid signature and cannot read new messages; to allow it, type /approve {user}"
        )
    }

    /// The lines that `/who` appends for an encrypted group.
    pub(super) async fn membership(&mut self) -> Result<String> {
        if self.thread.kind != "GROUP" || self.view.is_readable {
            return Ok(String::new());
        }
        let Some(signed) = Box::pin(self.messenger.signed_members(self.thread.id)).await? else {
            return Ok(format!("\n{}", self.view.notice("membership is not signed: the server could add a reader")));
        };
        self.succession.shown.clear();
        self.check_group();
        let summary = if signed.iter().any(|member| member.is_outdated) {
            "membership is signed, but some members use an older app that does not check it"
        } else {
            "membership is signed"
        };
        let mut lines = vec![String::new(), self.view.notice(summary)];
        for Participant { user_id, .. } in self.thread.participants.clone() {
            if signed.iter().all(|member| member.user_id != user_id) {
                let warning = self.unverified_warning(user_id).await;
                lines.push(self.view.notice(&warning));
            }
        }
        Ok(lines.join("\n"))
    }

    pub(super) async fn approve_member(&mut self, id: &str) {
        let Some(user) = UserId::new(id).ok().filter(|user| self.unverified.contains(user)) else {
            return self.notice("no unverified member has this id; /who lists them");
        };
        match self.messenger.approve_members(self.thread.id, std::slice::from_ref(&user)).await {
            Ok(()) => {
                self.unverified.remove(&user);
                self.notice("approved; unless you are an admin, this applies only to your own messages");
            }
            Err(error) => self.notice(&error.to_string()),
        }
    }

    async fn recipient_changed(&mut self, thread: ThreadId, user: &UserId, is_added: bool) {
        // Resends go to other conversations too, and a change is reported only once.
        let elsewhere = (thread != self.thread.id).then_some(thread);
        if elsewhere.is_some() || self.set_member(user, is_added).await {
            self.view.names.learn(self.messenger.rest(), std::iter::once(user)).await;
            let text = self.view.recipient(user, is_added, elsewhere);
            self.console.screen.show(&text);
        }
    }

    /// Adds or removes a participant. Returns `false` if this change has already been shown.
    pub(super) async fn set_member(&mut self, user: &UserId, is_member: bool) -> bool {
        let was_member = self.is_member(user);
        if !is_member {
            self.thread.participants.retain(|member| member.user_id != *user);
        } else if !was_member {
            self.view.names.learn(self.messenger.rest(), std::iter::once(user)).await;
            let (role, joined_at) = ("member".to_owned(), String::new());
            self.thread.participants.push(Participant { user_id: user.clone(), role, joined_at });
        }
        self.announced.insert(user.clone(), is_member) != Some(is_member) || was_member != is_member
    }
}
