//! The status of a signed group in the chat, and the `/continue` command.
//!
//! Owns: offering to continue a group that no admin can manage, and pointing from either group to the other.
//! Must not know: how a continuation is created or verified.
//! Invariants: a check never delays the chat, and repeats a notice only after `/who`.

use super::conversation::Conversation;
use messenger_client::messenger::{Messenger, Result};
use messenger_proto::ids::ThreadId;
use tokio::task::JoinSet;

const STUCK: &str = "no admin can sign changes to this group's members";

#[derive(Default)]
pub(super) struct Succession {
    /// The latest check, which returns its notices. One that fails is repeated after the next reconnect, change or `/who`.
    pub(super) check: JoinSet<Result<Vec<String>>>,
    pub(super) shown: Vec<String>,
}

fn continued_in(later: ThreadId) -> String {
    format!("this group continues in a new one; open it with --thread {later}")
}

async fn is_admin(messenger: &Messenger, thread: ThreadId) -> Result<bool> {
    let members = messenger.rest().thread(thread).await?.participants;
    Ok(members.iter().any(|member| member.user_id == *messenger.user_id() && member.role == "admin"))
}

async fn notices(messenger: Messenger, thread: ThreadId) -> Result<Vec<String>> {
    let mut notices = Vec::new();
    let Some(status) = messenger.group_status(thread).await? else { return Ok(notices) };
    if let Some(earlier) = status.continues {
        notices.push(format!("this group continues an earlier one; read its messages with --thread {earlier}"));
    }
    if let Some(later) = messenger.find_continuation(thread).await? {
        notices.push(continued_in(later));
    } else if status.is_stuck {
        let subject = if is_admin(&messenger, thread).await? { "you" } else { "an admin" };
        notices.push(format!("{STUCK}; {subject} can type /continue to start a new group with the same people"));
    }
    for user in status.absent {
        notices.push(format!("{user} has signed rights here but is not a participant; they end within ten minutes"));
    }
    Ok(notices)
}

async fn continue_if_stuck(messenger: &Messenger, thread: ThreadId) -> Result<String> {
    Ok(if let Some(later) = messenger.find_continuation(thread).await? {
        continued_in(later)
    } else if !messenger.group_status(thread).await?.is_some_and(|status| status.is_stuck) {
        "/continue applies only to a signed group that no admin can manage".to_owned()
    } else if is_admin(messenger, thread).await? {
        let (earlier, later) = (messenger.rest().thread(thread).await?, messenger.continue_group(thread).await?.thread);
        let users = earlier.participants.iter().map(|member| member.user_id.as_str());
        let omitted: Vec<&str> =
            users.filter(|user| later.participants.iter().all(|member| member.user_id.as_str() != *user)).collect();
        if omitted.is_empty() {
            continued_in(later.id)
        } else {
            format!(
                "not added (deactivated, unverified or by privacy setting): {}; {}",
                omitted.join(", "),
                continued_in(later.id)
            )
        }
    } else {
        "only an admin can continue this group; /who lists the participants".to_owned()
    })
}

impl Conversation {
    /// Starts a check in the background, and cancels the previous one.
    pub(super) fn check_group(&mut self) {
        if self.is_caught_up && self.thread.id.is_signed_group() {
            self.succession.check = JoinSet::new();
            self.succession.check.spawn(notices(self.messenger.clone(), self.thread.id));
        }
    }

    pub(super) fn group_checked(&mut self, notices: Vec<String>) {
        for text in &notices {
            if !self.succession.shown.contains(text) {
                self.notice(text);
            }
        }
        self.succession.shown = notices;
    }

    pub(super) async fn continue_group(&mut self) {
        let result = Box::pin(continue_if_stuck(&self.messenger, self.thread.id)).await;
        let text = result.unwrap_or_else(|error| error.to_string());
        self.notice(&text);
        self.succession.shown.push(text);
        self.check_group();
    }
}
