//! Steps on a group's settings, and the erasure of its old messages.

use super::trial::{DAY, Trial};
use messenger_proto::ids::MessageId;
use messenger_proto::retention::KEY_MESSAGE_GRACE_MS;

impl Trial {
    pub(super) fn set_max_age(&mut self, days: Option<u64>) {
        self.listed().max_age_s = days.map(|days| days * DAY / 1_000);
    }

    /// Changes a rule and a ban, neither of which affects the other steps.
    pub(super) fn configure(&mut self, number: usize) {
        self.listed().rules.insert("pin".into(), ["admins", "everyone"][number % 2].into());
        self.listed().bans.insert(format!("outsider{number}"));
    }

    /// Erases the messages that have reached their thread's maximum age, by the server's rule.
    pub(super) fn erase_old(&mut self) {
        let due: Vec<MessageId> = {
            let data = self.data();
            let old = data.messages.iter().filter(|(_, it)| {
                let grace = if it.is_control { KEY_MESSAGE_GRACE_MS } else { 0 };
                let is_due = |age_s| it.sent_at + age_s * 1_000 + grace <= self.time.get();
                !it.is_deleted && data.threads[&it.thread].max_age_s.is_some_and(is_due)
            });
            old.map(|(id, _)| *id).collect()
        };
        for id in due {
            self.delete(id);
        }
    }

    /// Deletes all of the group's messages, including those that carried keys, while their senders are connected.
    pub(super) fn purge(&mut self) {
        let mut messages = self.data().messages.clone();
        messages.retain(|_, it| it.thread == self.truth.group_id && !it.is_deleted);
        for id in messages.keys() {
            self.delete(*id);
        }
        for at in self.live() {
            if messages.values().any(|it| it.from == self.app(at).connection.1) {
                self.sync(at);
            }
        }
    }
}
