//! The export of a thread as an HTML page.
//!
//! Owns: the markup of the page.
//! Must not know: HTTP, or which messages the user may see.
//! Invariants: every value that a user wrote passes through [`Escaped`] and appears only as text, never in an attribute. The page
//! has no scripts and loads nothing, and its content security policy enforces both.

use super::document::{PAGE, readable_text};
use super::stream::{Broken, Download};
use crate::GatewayState;
use messenger_base::api::card::Card;
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Identity;
use messenger_proto::ids::{Millis, Seq, UserId};
use messenger_proto::limits::PROFILES_MAX;
use messenger_proto::model::{Message, Thread};
use messenger_proto::query::{HistoryRange, SeqBound};
use messenger_service::messages;
use messenger_service::users::profiles;
use messenger_service::users::profiles::SeenUser;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display, Write};

const HEAD: &str = include_str!("page.html");

/// Text that is displayed literally.
struct Escaped<'a>(&'a str);

impl Display for Escaped<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.chars().try_for_each(|char| match char {
            '&' => f.write_str("&amp;"),
            '<' => f.write_str("&lt;"),
            '>' => f.write_str("&gt;"),
            '"' => f.write_str("&quot;"),
            '\'' => f.write_str("&#39;"),
            '\n' | '\r' | '\t' => f.write_char(char),
            _ if char.is_control() => f.write_char(char::REPLACEMENT_CHARACTER),
            _ => f.write_char(char),
        })
    }
}

/// The names of the users who appear on the page. A thread has had at most 2,500 members.
#[derive(Default)]
struct Names(BTreeMap<UserId, String>);

impl Names {
    /// Reads the profiles that are not known yet.
    async fn load(&mut self, state: &GatewayState, who: &Identity, users: BTreeSet<&UserId>) -> Result<(), Broken> {
        let new: Vec<UserId> = users.into_iter().filter(|user| !self.0.contains_key(*user)).cloned().collect();
        self.0.extend(new.iter().map(|user| (user.clone(), user.local().to_owned())));
        for some in new.chunks(PROFILES_MAX) {
            for SeenUser { user, profile, .. } in profiles::without_presence(state.actor(who), some).await? {
                if let Some(name) = profile.display_name.as_ref().or(profile.username.as_ref()) {
                    self.0.insert(user, name.text.clone());
                }
            }
        }
        Ok(())
    }

    /// The names of some users, separated by commas. `bdi` keeps a name's writing direction from affecting the rest.
    fn list<'a>(&self, users: impl IntoIterator<Item = &'a UserId>) -> String {
        let name =
            |user: &UserId| format!("<bdi>{}</bdi>", Escaped(self.0.get(user).map_or(user.local(), String::as_str)));
        users.into_iter().map(name).collect::<Vec<_>>().join(", ")
    }
}

/// A time, such as `2026-05-30 17:42 UTC`.
fn time(at: Millis) -> String {
    let full = Rfc3339(at).to_string();
    format!("<time datetime=\"{full}\">{} UTC</time>", full.get(..16).unwrap_or(&full).replace('T', " "))
}

fn header(thread: &Thread, names: &Names, created_at: Millis) -> String {
    let title = Escaped(thread.title.as_deref().unwrap_or("Conversation"));
    let description =
        thread.description.as_deref().map(|text| format!("<p class=\"text\" dir=\"auto\">{}</p>\n", Escaped(text)));
    format!(
        "{HEAD}<title>{title}</title>\n</head>\n<body>\n<header>\n<h1 dir=\"auto\">{title}</h1>\n{}\
         <p class=\"note\">Participants: {}</p>\n<p class=\"note\">Exported {}</p>\n</header>\n<main>\n",
        description.unwrap_or_default(),
        match thread.channel {
            Some(channel) => channel.members.to_string(),
            None => names.list(thread.participants.iter().map(|participant| &participant.user)),
        },
        time(created_at),
    )
}

/// The name of an attachment, or its id if the sender gave it none.
fn attachment_name(json: &str) -> String {
    let attachment: Value = serde_json::from_str(json).unwrap_or_default();
    ["name", "file_name", "filename", "id"]
        .into_iter()
        .find_map(|field| attachment[field].as_str())
        .unwrap_or_default()
        .to_owned()
}

fn article(message: &Message, names: &Names) -> String {
    let note = |html: &str| format!("<p class=\"note\">{html}</p>");
    let edited = if message.edited_at.is_some() && !message.deleted { " (edited)" } else { "" };
    let sender = names.list([&message.sender]);
    let author = match message.webhook_author() {
        Some(webhook) => {
            format!("<bdi>{}</bdi> <small>(webhook created by {sender})</small>", Escaped(webhook.label()))
        }
        None if message.is_system() => format!("System message <small>({sender})</small>"),
        None => sender,
    };
    let mut lines = vec![
        format!("<article id=\"m{}\">", message.id),
        format!("<h2>{author} <small>{}{edited}</small></h2>", time(message.id.created_at())),
    ];
    lines.extend(message.reply_to.map(|id| note(&format!("<a href=\"#m{id}\">In reply to an earlier message</a>"))));
    lines.push(match message.content().or_else(|| readable_text(message)) {
        _ if message.deleted => note("This message was deleted."),
        Some(text) => format!("<p class=\"text\" dir=\"auto\">{}</p>", Escaped(text)),
        None if message.readable => note("The text of this message is not available."),
        None => note("This message is end-to-end encrypted."),
    });
    if let Some(text) =
        Card::of(message).map(|card| card.fallback()).filter(|text| message.content() != Some(text.as_str()))
    {
        lines.push(format!("<p class=\"text\" dir=\"auto\">{}</p>", Escaped(&text)));
    }
    for option in message.poll().iter().flat_map(|poll| &poll.options) {
        lines.push(note(&format!("Poll option: <bdi>{}</bdi> (votes: {})", Escaped(&option.text), option.votes)));
    }
    for preview in message.link_previews() {
        lines.push(note(&format!("Link: <bdi>{}</bdi> ({})", Escaped(&preview.title), Escaped(&preview.url))));
    }
    for attachment in &message.attachments {
        lines.push(note(&format!("Attachment: <bdi>{}</bdi>", Escaped(&attachment_name(attachment)))));
    }
    for reaction in &message.reactions {
        lines.push(note(&format!("<bdi>{}</bdi> {}", Escaped(reaction.emoji.as_str()), names.list(&reaction.by))));
    }
    lines.join("\n") + "\n</article>\n"
}

/// Writes the page for the messages of a thread up to `last_seq`.
pub(super) async fn write(
    mut out: Download,
    (state, who): (&GatewayState, &Identity),
    (thread, last_seq): (&Thread, Seq),
    created_at: Millis,
) -> Result<(), Broken> {
    let mut names = Names::default();
    names.load(state, who, thread.participants.iter().map(|participant| &participant.user).collect()).await?;
    out.put(header(thread, &names, created_at).as_bytes()).await?;
    let (mut next, mut count) = (Some(Seq(0)), 0);
    while let Some(seq) = next {
        let range = HistoryRange::OldestAfter(SeqBound { seq });
        let mut page = messages::history(state.actor(who), thread.id, range, PAGE).await?;
        next = page.next.filter(|next| *next < last_seq);
        page.messages.retain(|message| message.seq <= last_seq);
        let mut users = BTreeSet::new();
        for message in &page.messages {
            users.insert(&message.sender);
            users.extend(message.reactions.iter().flat_map(|reaction| &reaction.by));
        }
        names.load(state, who, users).await?;
        for message in &page.messages {
            out.put(article(message, &names).as_bytes()).await?;
        }
        count += page.messages.len();
    }
    let footer =
        format!("</main>\n<footer class=\"note\">End of export. Messages: {count}</footer>\n</body>\n</html>\n");
    out.put(footer.as_bytes()).await?;
    out.flush().await
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn escaped_text_has_no_markup_and_reads_the_same(text in "([<>&\"'/ =;#]|&lt;|\\PC){0,40}") {
            let escaped = Escaped(&text).to_string();
            prop_assert!(!escaped.contains(['<', '>', '"', '\'']));
            let entities = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#39;", "'"), ("&amp;", "&")];
            prop_assert_eq!(entities.iter().fold(escaped, |text, (entity, char)| text.replace(entity, char)), text);
        }
    }

    #[test]
    fn control_characters_are_replaced_except_white_space() {
        assert_eq!(Escaped("a\0\u{1b}\n\tb").to_string(), "a\u{fffd}\u{fffd}\n\tb");
    }
}
