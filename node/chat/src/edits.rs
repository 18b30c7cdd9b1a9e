//! The `/edits` command.
//!
//! Owns: choosing the message, and the text of its edit history.
//! Must not know: how versions are stored.

use super::conversation::Conversation;
use super::view::{INDENT, View, printable, title};
use messenger_client::e2e::{Record, RecordKind};
use messenger_client::messenger::{Result, Version};

/// The number of recent messages that are searched for edited ones.
const RECENT: usize = 1_000;

impl View {
    fn version(&self, version: &Version) -> String {
        let name = if version.version == 0 { "original".into() } else { format!("edit {}", version.version) };
        let reason =
            version.reason.as_deref().map_or_else(String::new, |reason| format!(" (reason: {})", title(reason)));
        let heading = self.style.dim(&format!("{} {name}{reason}:", self.clock.dated(&version.edited_at)));
        let text = version.text.as_deref().map_or_else(|| "(not stored on this device)".into(), printable);
        format!("  {heading} {}", text.trim_end().replace('\n', INDENT))
    }
}

impl Conversation {
    /// Returns the versions of the `nth` last edited message, starting at 1.
    pub(super) async fn edits(&mut self, nth: usize) -> Result<String> {
        let is_edited = |record: &Record| {
            !record.edited_at.is_empty() && !matches!(record.kind, RecordKind::Deleted | RecordKind::Expired)
        };
        let recent = self.messenger.key_store().history(self.thread.id, RECENT)?;
        let Some(record) = recent.into_iter().rev().filter(is_edited).nth(nth.saturating_sub(1)) else {
            return Ok(self.view.notice("there is no such edited message"));
        };
        let versions = self.messenger.edits(record.thread, record.id).await?;
        let author = self.messenger.key_store().author(&record)?;
        let (who, at) = (self.view.author_name(&record.sender, &author), self.view.clock.dated(&record.created_at));
        let mut lines = vec![self.view.notice(&format!("versions of the message from {who} at {at}"))];
        lines.extend(versions.iter().map(|version| self.view.version(version)));
        Ok(lines.join("\n"))
    }
}
