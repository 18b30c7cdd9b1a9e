//! The document of an export, written while it is taken.
//!
//! Owns: its lines and their order, for all of a user's data or for one thread.
//! Must not know: HTTP.
//! Invariants: it says what the user may see at that moment, and nothing that was sent after the export was asked for; a page of
//! messages is in memory, and some lines that the client is yet to take. One that ends early has no `end`, and breaks the answer
//! off.

use super::stream::{Broken, Download};
use crate::GatewayState;
use crate::routes::notifications::preferences::PreferencesView;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::{MessageView, ReminderView, SavedView, ScheduledView, ThreadView, UserView};
use messenger_base::auth::Identity;
use messenger_proto::accounts::{KeptSignIn, ServerRole};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::export::TaskId;
use messenger_proto::ids::{DeviceId, Millis, Seq, ThreadId, UserId};
use messenger_proto::inbox::Contacts;
use messenger_proto::limits::PROFILES_MAX;
use messenger_proto::model::{ContentType, Message, PresenceAudience, SearchAudience, Thread};
use messenger_proto::privacy::PresencePart;
use messenger_proto::query::{HistoryRange, SeqBound};
use messenger_service::access::api_keys;
use messenger_service::actor::Actor;
use messenger_service::messages::later::{reminders, saved, scheduled};
use messenger_service::organization::groups::{self, GroupId};
use messenger_service::users::profiles::{self, SeenUser};
use messenger_service::users::{self, contacts, exports};
use messenger_service::{messages, threads};
use serde::Serialize;
use std::collections::BTreeSet;

/// Messages read at a time.
pub(super) const PAGE: u32 = 50;

/// A line.
#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Line<'a> {
    Export {
        id: TaskId,
        user_id: &'a UserId,
        created_at: Rfc3339,
        format: u32,
    },
    User(UserView<'a>),
    Account {
        email: Option<&'a str>,
        email_verified: bool,
        role: ServerRole,
        created_at: Rfc3339,
    },
    Session {
        device_id: &'a DeviceId,
        device_type: Option<&'a str>,
        platform: Option<&'a str>,
        created_at: Rfc3339,
        last_used_at: Rfc3339,
    },
    Device {
        device_id: &'a DeviceId,
        updated_at: Rfc3339,
    },
    Settings {
        presence: PresenceAudience,
        search: SearchAudience,
        last_seen: PresenceAudience,
        online_status: PresenceAudience,
        read_receipts: PresenceAudience,
        contacts: Contacts,
    },
    NotificationPreferences(PreferencesView),
    Block {
        user_id: &'a UserId,
    },
    SidebarSection(crate::routes::users::sidebar::SectionView<'a>),
    UserGroup {
        id: GroupId,
        handle: &'a str,
        name: &'a str,
    },
    ApiKey {
        device_id: &'a DeviceId,
        name: Option<&'a str>,
        created_at: Rfc3339,
        last_used_at: Option<Rfc3339>,
    },
    SavedMessage(SavedView<'a>),
    Reminder(ReminderView<'a>),
    ScheduledMessage(ScheduledView<'a>),
    Thread(ThreadView<'a>),
    /// What somebody in the thread before it is called.
    Person {
        user_id: &'a UserId,
        username: Option<&'a str>,
        display_name: Option<&'a str>,
    },
    Message(ReadableMessage<'a>),
    End {
        threads: u64,
        messages: u64,
    },
}

/// A message, and what it says where people can read that.
#[derive(Serialize)]
struct ReadableMessage<'a> {
    #[serde(flatten)]
    message: MessageView<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<&'a str>,
}

impl<'a> ReadableMessage<'a> {
    fn of(message: &'a Message) -> Self {
        Self { message: MessageView::of(message).for_export(), text: readable_text(message) }
    }
}

/// The text of a message whose content is not encrypted.
pub(super) fn readable_text(message: &Message) -> Option<&str> {
    let is_text = message.content_type == ContentType::Text && message.enveloped.is_none();
    message.ciphertext.as_deref().filter(|_| is_text).and_then(readable)
}

/// Text that was sent as it is. What a client encrypted in its own way is hardly ever without control characters.
fn readable(bytes: &[u8]) -> Option<&str> {
    let is_written = |char: char| !char.is_control() || matches!(char, '\n' | '\r' | '\t');
    std::str::from_utf8(bytes).ok().filter(|text| text.chars().all(is_written))
}

/// Writes the export of all of a user's data.
pub(super) async fn write_account(
    out: Download,
    (state, who): (&GatewayState, &Identity),
    id: TaskId,
) -> Result<(), Broken> {
    let source = Source { state, who, asked: id.begun_at() };
    let mut document = Document::begin(out, &source, id).await?;
    document.write(&source).await?;
    document.end().await
}

/// Writes the export of one thread, up to the event `last_seq`.
pub(super) async fn write_one_thread(
    out: Download,
    (state, who): (&GatewayState, &Identity),
    (thread, last_seq): (&Thread, Seq),
    id: TaskId,
) -> Result<(), Broken> {
    let source = Source { state, who, asked: id.begun_at() };
    let mut document = Document::begin(out, &source, id).await?;
    document.write_messages(&source, thread, BTreeSet::new(), |message| message.seq > last_seq).await?;
    document.end().await
}

/// What is exported.
struct Source<'a> {
    state: &'a GatewayState,
    who: &'a Identity,
    /// When it was asked for.
    asked: Millis,
}

impl Source<'_> {
    /// Each question has its own time.
    fn actor(&self) -> Actor<'_> {
        self.state.actor(self.who)
    }
}

struct Document {
    out: Download,
    threads: u64,
    messages: u64,
}

impl Document {
    async fn put(&mut self, line: &Line<'_>) -> Result<(), Broken> {
        let unwritable = |error| Refusal::new(ErrorCode::Internal, format!("serialization failed: {error}"));
        let mut bytes = serde_json::to_vec(line).map_err(unwritable)?;
        bytes.push(b'\n');
        self.out.put(&bytes).await
    }

    async fn begin(out: Download, source: &Source<'_>, id: TaskId) -> Result<Self, Broken> {
        let mut document = Self { out, threads: 0, messages: 0 };
        let (user_id, created_at) = (&source.who.user, Rfc3339(source.asked));
        document.put(&Line::Export { id, user_id, created_at, format: 1 }).await?;
        Ok(document)
    }

    async fn end(mut self) -> Result<(), Broken> {
        let (threads, messages) = (self.threads, self.messages);
        self.put(&Line::End { threads, messages }).await?;
        self.out.flush().await
    }

    async fn write(&mut self, source: &Source<'_>) -> Result<(), Broken> {
        self.write_user(source).await?;
        self.write_settings(source).await?;
        self.write_later(source).await?;
        let state = source.state;
        for thread in threads::all_of(state.router(), &source.who.user, || state.deadline()).await? {
            match self.write_thread(source, thread).await {
                // It was left meanwhile.
                Err(Broken::Refused(refusal)) if refusal.code == ErrorCode::NotAMember => {}
                written => written?,
            }
        }
        Ok(())
    }

    async fn write_user(&mut self, source: &Source<'_>) -> Result<(), Broken> {
        let (router, user) = (source.state.router(), source.who.user.clone());
        let seen = profiles::own(source.actor(), source.state.now()).await?;
        self.put(&Line::User(UserView::of(&seen.user, &seen.profile, seen.last_active_at))).await?;
        if let Some(account) = exports::account(source.actor()).await? {
            let (email, email_verified) = (account.email.as_deref(), account.email_verified);
            let (role, created_at) = (account.role(), Rfc3339(account.created_at));
            self.put(&Line::Account { email, email_verified, role, created_at }).await?;
        }
        let sign_ins = exports::sign_ins(source.actor()).await?;
        for KeptSignIn { device, device_type, platform, created_at, used_at, .. } in &sign_ins {
            let (device_type, platform) = (device_type.as_deref(), platform.as_deref());
            let (created_at, last_used_at) = (Rfc3339(*created_at), Rfc3339(*used_at));
            self.put(&Line::Session { device_id: device, device_type, platform, created_at, last_used_at }).await?;
        }
        for device in users::devices(source.actor(), user.clone()).await? {
            let updated_at = Rfc3339(device.updated_at);
            self.put(&Line::Device { device_id: &device.device, updated_at }).await?;
        }
        for listed in api_keys::of_user(router, &user, source.state.deadline()).await? {
            let (name, last_used_at) = (listed.key.name.as_deref(), listed.key.used_at.map(Rfc3339));
            let created_at = Rfc3339(listed.key.created_at);
            self.put(&Line::ApiKey { device_id: &listed.device, name, created_at, last_used_at }).await?;
        }
        Ok(())
    }

    async fn write_settings(&mut self, source: &Source<'_>) -> Result<(), Broken> {
        let privacy = users::privacy(source.actor()).await?;
        let contacts = contacts::of(source.actor()).await?;
        let settings = Line::Settings {
            presence: privacy.presence,
            search: privacy.search,
            last_seen: privacy.audience(PresencePart::LastSeen),
            online_status: privacy.audience(PresencePart::OnlineStatus),
            read_receipts: privacy.read_receipts(),
            contacts,
        };
        self.put(&settings).await?;
        let preferences = PreferencesView::read(source.state, source.who).await?;
        self.put(&Line::NotificationPreferences(preferences)).await?;
        for user_id in &users::blocks(source.actor()).await? {
            self.put(&Line::Block { user_id }).await?;
        }
        for section in &users::sidebar::of(source.actor()).await?.sections {
            self.put(&Line::SidebarSection(crate::routes::users::sidebar::SectionView::of(section))).await?;
        }
        for group in &groups::own(source.actor()).await? {
            self.put(&Line::UserGroup { id: group.id, handle: &group.handle, name: &group.name }).await?;
        }
        Ok(())
    }

    async fn write_later(&mut self, source: &Source<'_>) -> Result<(), Broken> {
        let mut position = Some(None);
        while let Some(before) = position {
            let page = saved::list(source.actor(), before, PAGE).await?.complete()?;
            for (saved, message) in &page.entries {
                self.put(&Line::SavedMessage(SavedView::of(saved.at, message).for_export())).await?;
            }
            position = page.next.map(Some);
        }
        let mut position = Some(None);
        while let Some(from) = position {
            let page = reminders::list(source.actor(), from, PAGE).await?.complete()?;
            for (reminder, message) in &page.entries {
                self.put(&Line::Reminder(ReminderView::of(reminder, Some(message)).for_export())).await?;
            }
            position = page.next.map(Some);
        }
        let mut position = Some(None);
        while let Some(from) = position {
            let page = scheduled::list(source.actor(), from, PAGE).await?;
            for message in &page.messages {
                self.put(&Line::ScheduledMessage(ScheduledView::of(message))).await?;
            }
            position = page.next.map(Some);
        }
        Ok(())
    }

    async fn write_thread(&mut self, source: &Source<'_>, id: ThreadId) -> Result<(), Broken> {
        let thread = threads::one(source.actor(), id).await?;
        if thread.created_at > source.asked {
            return Ok(());
        }
        // The document begins with the user itself.
        let named = BTreeSet::from([source.who.user.clone()]);
        self.write_messages(source, &thread, named, |message| message.id.created_at() > source.asked).await
    }

    /// Writes a thread, the users who are not `named` yet, and the messages before the first one that `is_later`.
    async fn write_messages(
        &mut self,
        source: &Source<'_>,
        thread: &Thread,
        mut named: BTreeSet<UserId>,
        is_later: impl Fn(&Message) -> bool + Send,
    ) -> Result<(), Broken> {
        self.put(&Line::Thread(ThreadView::of(thread))).await?;
        self.threads += 1;
        self.name(source, &mut named, thread.participants.iter().map(|participant| &participant.user)).await?;
        let mut next = Some(Seq(0));
        while let Some(seq) = next {
            let range = HistoryRange::OldestAfter(SeqBound { seq });
            let page = messages::history(source.actor(), thread.id, range, PAGE).await?;
            next = page.next;
            self.name(source, &mut named, page.messages.iter().map(|message| &message.sender)).await?;
            for message in &page.messages {
                if is_later(message) {
                    return Ok(());
                }
                self.put(&Line::Message(ReadableMessage::of(message))).await?;
                self.messages += 1;
            }
        }
        Ok(())
    }

    /// Says what those are called who were not named yet.
    async fn name(
        &mut self,
        source: &Source<'_>,
        named: &mut BTreeSet<UserId>,
        users: impl Iterator<Item = &UserId>,
    ) -> Result<(), Broken> {
        let new: Vec<UserId> = users.filter(|user| named.insert((*user).clone())).cloned().collect();
        for some in new.chunks(PROFILES_MAX) {
            for SeenUser { user, profile, .. } in &profiles::without_presence(source.actor(), some).await? {
                let [username, display_name] =
                    [&profile.username, &profile.display_name].map(|name| name.as_ref().map(|it| &*it.text));
                if username.or(display_name).is_some() {
                    self.put(&Line::Person { user_id: user, username, display_name }).await?;
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_told_from_what_was_encrypted() {
        assert_eq!(readable("h\u{e9}llo\n\u{1f600}".as_bytes()), Some("h\u{e9}llo\n\u{1f600}"));
        for bytes in [&[0xff, 0xfe][..], b"\0hello", b"\x1b[2J"] {
            assert_eq!(readable(bytes), None, "{bytes:?}");
        }
    }
}
