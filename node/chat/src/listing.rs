//! Text rendering of the list of conversations.
//!
//! Owns: a line for each conversation, and for each request with how to open one. Pure.
//! Must not know: how a conversation itself looks.

use super::view::{View, title};
use messenger_client::readable::{Encryption, ListedThread};

impl View {
    /// One line per thread, then one per request, with how to open one.
    #[must_use]
    pub fn threads(&self, threads: &[ListedThread], requests: &[ListedThread]) -> String {
        let all =
            threads.iter().map(|thread| ("", thread)).chain(requests.iter().map(|thread| ("request from ", thread)));
        let lines = all.map(|(what, listed)| {
            let summary = &listed.summary;
            let kind = if listed.encryption == Encryption::Server { "  (not encrypted)" } else { "" };
            let others = summary.thread.participants.iter().map(|p| &p.user_id).filter(|user| **user != self.me);
            let names = others.map(|user| self.names.of(user)).collect::<Vec<_>>().join(", ");
            let title = summary.thread.title.as_deref().map_or(String::new(), |name| format!("{}: ", title(name)));
            let unread =
                if summary.unread_count > 0 { format!(", {} unread", summary.unread_count) } else { String::new() };
            // A channel's participants are only a few of its members.
            let label = if summary.thread.is_channel() {
                format!("#{}", title.strip_suffix(": ").unwrap_or_default())
            } else {
                title + &names
            };
            format!("  {what}{label}{unread}  {}{kind}", self.style.dim(&summary.thread.id.to_string()))
        });
        let mut lines = lines.collect::<Vec<_>>();
        if !requests.is_empty() {
            let me = self.names.of(&self.me);
            lines.push(self.notice(&format!(
                "to open a request, /quit and run: messenger chat --as {me} --thread ID. Replying accepts the \
                 request"
            )));
        }
        if threads.iter().chain(requests).any(|listed| listed.encryption == Encryption::Server) {
            lines.push(self.notice("those marked \"not encrypted\" open with --readable; the others are encrypted"));
        }
        lines.join("\n")
    }
}
