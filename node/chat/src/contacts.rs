//! Warnings about other users' keys, and the user's decisions about them.
//!
//! Owns: showing stored warnings and why messages are held, and the commands `/accept`, `/verified` and `/unverified`.
//! Must not know: which keys are trusted.
//! Invariants: a command applies only to the warnings and safety numbers that this chat has shown.

use super::conversation::Conversation;
use messenger_client::DeviceRef;
use messenger_client::e2e::{Compared, News};
use messenger_client::messenger::Result;
use messenger_proto::ids::UserId;
use std::collections::{BTreeMap, BTreeSet};

/// What this chat has shown about other users.
#[derive(Default)]
pub(super) struct Contacts {
    warning_ids: BTreeMap<UserId, BTreeSet<String>>,
    numbers: BTreeMap<UserId, String>,
}

impl Contacts {
    /// Returns whether the warning had not been shown yet.
    fn record(&mut self, user: &UserId, id: String) -> bool {
        self.warning_ids.entry(user.clone()).or_default().insert(id)
    }
}

impl Conversation {
    /// Records the warnings that displayed news stand for.
    pub(super) async fn note_warnings(&mut self, news: &News) -> Result<()> {
        let (News::NewDevice(device) | News::NewKeys(device)) = news else { return Ok(()) };
        for warning in self.messenger.key_warnings().await? {
            if warning.user_id == device.user_id && warning.device_id == device.device_id {
                self.contacts.record(&device.user_id, warning.id);
            }
        }
        Ok(())
    }

    /// Shows the participants' stored warnings that have not been shown. Returns the users for whom messages are held.
    pub(super) async fn show_warnings(&mut self) -> Result<BTreeSet<UserId>> {
        let mut held = BTreeSet::new();
        for warning in self.messenger.key_warnings().await? {
            if self.view.is_readable || !self.is_member(&warning.user_id) {
                continue;
            }
            if warning.holds_messages {
                held.insert(warning.user_id.clone());
            }
            if self.contacts.record(&warning.user_id, warning.id) {
                let device = DeviceRef { user_id: warning.user_id, device_id: warning.device_id };
                let news = if warning.kind == "new_device" { News::NewDevice(device) } else { News::NewKeys(device) };
                self.console.screen.show(&self.view.news(&news));
            }
        }
        Ok(held)
    }

    /// Like [`Conversation::show_warnings`], and also explains why messages are held.
    pub(super) async fn show_holds(&mut self) -> Result<()> {
        let held = self.show_warnings().await?;
        self.queue.is_held &= !held.is_empty();
        for user in held {
            let name = self.view.names.of(&user);
            self.notice(&format!(
                "your messages are held because {name}'s keys changed after you verified them\n\
                 compare the number from /verify and type /verified {user}, or type /accept {user} to send anyway"
            ));
        }
        Ok(())
    }

    /// Records a displayed safety number, and shows whether it is the verified one.
    pub(super) async fn show_verification(&mut self, with: &Compared) -> Result<()> {
        let (user, Some(number)) = (&with.user, &with.number) else { return Ok(()) };
        self.contacts.numbers.insert(user.clone(), number.clone());
        let text = match self.messenger.verified_number(user).await? {
            Some(verified) if verified == *number => "you have verified this number".to_owned(),
            Some(_) => format!("this is not the number that you verified; if it matches theirs, type /verified {user}"),
            None => format!("if it matches theirs, type /verified {user}"),
        };
        self.notice(&text);
        Ok(())
    }

    /// Finds a participant, or a user with a displayed warning, by id or else by name. Reports it if there is none.
    fn contact(&mut self, name: &str) -> Option<UserId> {
        let members = self.thread.participants.iter().map(|member| &member.user_id);
        let mut users: Vec<UserId> = members.chain(self.contacts.warning_ids.keys()).cloned().collect();
        users.retain(|user| user != self.messenger.user_id());
        let by_id = users.iter().find(|user| user.as_str() == name);
        let found = by_id.or_else(|| users.iter().find(|user| self.view.names.of(user) == name)).cloned();
        if found.is_none() {
            self.notice("no other participant has this name; /who lists them");
        }
        found
    }

    pub(super) async fn accept_keys(&mut self, name: &str) -> Result<()> {
        let Some(user) = self.contact(name) else { return Ok(()) };
        if let Some(ids) = self.contacts.warning_ids.remove(&user) {
            self.messenger.accept_keys(&user, &Vec::from_iter(ids)).await?;
            self.notice(&format!("accepted {}'s keys", self.view.names.of(&user)));
            // A continuation is confirmed only once its creator's key is trusted.
            self.check_group();
        } else {
            self.notice(&format!("there is nothing to accept for {}", self.view.names.of(&user)));
        }
        self.show_holds().await
    }

    pub(super) async fn set_verified(&mut self, name: &str, is_verified: bool) -> Result<()> {
        let Some(user) = self.contact(name) else { return Ok(()) };
        let number = self.contacts.numbers.get(&user).filter(|_| is_verified).cloned();
        if is_verified && number.is_none() {
            self.notice("first type /verify, and compare the safety number over another channel");
            return Ok(());
        }
        self.messenger.set_verified(&user, number.as_deref()).await?;
        let state =
            if is_verified { "verified; if their keys change, your messages will wait" } else { "not verified" };
        self.notice(&format!("marked {} as {state}", self.view.names.of(&user)));
        self.check_group();
        self.show_holds().await
    }
}
