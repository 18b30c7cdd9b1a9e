//! Stream Chat's exports and import files, and the exports of tenants, which use the same records.
//!
//! Records can come in any order, so the files are read twice: first for users, channels and reactions, and then for members and
//! messages. What only the export of a tenant has is in a record's `messenger` object.
//!
//! Owns: what users, channels and members become.
//! Must not know: the layout of a file, or which tenant a team becomes.
//! Invariants: a user has one identity per team, and a conversation refers only to identities in its own team.

mod fields;
mod messages;
mod scan;

pub(crate) use scan::is_stream;

use crate::builder::Builder;
use crate::error::Error;
use crate::model::{Attachment, Conversation, ConversationKind, User, UserIndex};
use crate::skipped::Reason;
use crate::zip::{self, Zip};
use fields::{Fields, Unread};
use messenger_proto::backend::{ProfileField, is_external_id};
use messenger_proto::limits::THREAD_MEMBERS_MAX;
use messenger_proto::model::ThreadKind;
use messenger_proto::user_roles::UserRole;
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::Read;

#[rustfmt::skip]
const USER: Unread = Unread {
    name: "user",
    ignored: &[
        "created_at", "updated_at", "last_active", "last_engaged_at", "online", "unread_count", "total_unread_count",
        "unread_channels", "unread_threads", "avg_response_time", "latest_hidden_channels", "revoke_tokens_issued_before",
    ],
    reported: &[
        "invisible", "language", "shadow_banned", "ban_expires", "devices", "mutes", "user_mutes", "channel_mutes",
        "blocked_user_ids", "push_notifications", "push_preferences", "privacy_settings",
    ],
};

#[rustfmt::skip]
const CHANNEL: Unread = Unread {
    name: "channel",
    ignored: &[
        "updated_at", "last_message_at", "member_count", "message_count", "config", "own_capabilities", "truncated_by",
        "truncated_by_id", "hidden", "blocked", "muted",
    ],
    reported: &[
        "frozen", "disabled", "cooldown", "config_overrides", "banned_users", "auto_translation_enabled",
        "auto_translation_language", "hide_messages_before",
    ],
};

#[rustfmt::skip]
const MEMBER: Unread = Unread {
    name: "member",
    ignored: &["created_at", "updated_at", "status"],
    reported: &[
        "last_read", "hide_channel", "hide_messages_before", "shadow_banned", "ban_expires", "notifications_muted",
        "archived_at", "pinned_at",
    ],
};

/// The files of a zip archive that are Stream's, or none if the archive has another format.
pub(crate) fn files_in(zip: &Zip) -> Vec<usize> {
    let is_json = |name: &str| {
        let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
        ["json", "jsonl", "ndjson"].iter().any(|known| extension.eq_ignore_ascii_case(known))
    };
    let depth = |index: usize| zip.entries[index].name.matches('/').count();
    let mut files: Vec<usize> = (0..zip.entries.len()).filter(|index| is_json(&zip.entries[*index].name)).collect();
    let top = files.iter().copied().map(depth).min();
    files.retain(|index| Some(depth(*index)) == top);
    let mut is_found = false;
    for index in &files {
        let mut start = Vec::new();
        if let Ok(bytes) = zip.read(*index) {
            // The reader of the format reports a damaged entry.
            let _ = bytes.take(1_024).read_to_end(&mut start);
        }
        if is_stream(&start) {
            is_found = true;
        } else if zip.entries[*index].name.rsplit('/').next().is_some_and(crate::slack::is_list) {
            return Vec::new();
        }
    }
    if is_found { files } else { Vec::new() }
}

/// Reads the files with these names. `open` returns the bytes of one, by its position.
pub(crate) fn read<R: Read>(
    (names, open): (&[&str], impl Fn(usize) -> Result<R, Error>),
    zip: Option<&Zip>,
    builder: &mut Builder<'_>,
) -> Result<(), Error> {
    let limit = builder.limits.record_bytes;
    let mut reader = Reader { zip, builder, truncated: BTreeMap::new(), index: messages::Index::default() };
    for (at, name) in names.iter().enumerate() {
        scan::read((*name, open(at)?), limit, |kind, fields| reader.first_pass(kind, fields))?;
    }
    reader.index.sort();
    for (at, name) in names.iter().enumerate() {
        scan::read((*name, open(at)?), limit, |kind, fields| reader.second_pass(kind, fields))?;
    }
    reader.builder.skipped.add_many(Reason::ReactionUnlinked, reader.index.unused_reactions(), "reaction");
    reader.builder.conversations.iter_mut().for_each(settle_kind);
    Ok(())
}

/// Chooses the kind of thread that can hold a conversation's members.
fn settle_kind(conversation: &mut Conversation) {
    conversation.members.sort_unstable();
    conversation.members.dedup();
    conversation.kind = match (conversation.kind, conversation.members.len()) {
        (ConversationKind::Direct, 2) => ConversationKind::Direct,
        (kind, members) if kind == ConversationKind::Channel || members > THREAD_MEMBERS_MAX => {
            ConversationKind::Channel
        }
        _ => ConversationKind::Group,
    };
}

fn key_of(team: Option<&str>, id: &str) -> String {
    let team = team.unwrap_or_default();
    format!("{}:{team}{id}", team.len())
}

struct Reader<'a, 'b> {
    zip: Option<&'a Zip>,
    builder: &'a mut Builder<'b>,
    /// The times up to which the messages of conversations were removed, in microseconds.
    truncated: BTreeMap<usize, u64>,
    index: messages::Index,
}

impl Reader<'_, '_> {
    fn first_pass(&mut self, kind: &str, mut fields: Fields<'_>) -> Result<(), Error> {
        self.builder.check_stop()?;
        if kind != "user" {
            self.embedded_users(&fields)?;
        }
        match kind {
            "user" => self.person(fields, true),
            "channel" => self.channel(fields),
            "message" => self.note_links(&mut fields),
            "reaction" => self.reaction(&mut fields),
            // The latter is the first line of a tenant's export.
            "member" | "export" => Ok(()),
            other => {
                self.builder.skipped.add(Reason::UnsupportedRecord, &format!("{} ({other})", fields.place()));
                Ok(())
            }
        }
    }

    fn second_pass(&mut self, kind: &str, mut fields: Fields<'_>) -> Result<(), Error> {
        self.builder.check_stop()?;
        if !matches!(kind, "channel" | "member" | "message") {
            return Ok(());
        }
        let cid = if kind == "channel" { fields.clone().cid("")? } else { fields.cid("channel_")? };
        // Without the channel's record, its team is unknown.
        let Some(conversation) = self.builder.find_conversation(&cid) else {
            self.builder.skipped.add_many(Reason::UnlistedChannel, (kind == "message").into(), &cid);
            return Ok(());
        };
        match kind {
            "channel" => self.channel_people(conversation, fields),
            "member" => self.member(conversation, fields),
            _ => self.message(conversation, fields),
        }
    }

    /// An export has no records of users, but repeats each user's object wherever it refers to the user.
    fn embedded_users(&mut self, fields: &Fields<'_>) -> Result<(), Error> {
        let list = |key: &str| fields.map.get(key).and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
        let single = ["user", "created_by", "pinned_by"].into_iter().filter_map(|key| fields.map.get(key));
        let inner = list("latest_reactions").iter().chain(list("members")).map(|record| &record["user"]);
        for user in single.chain(inner).chain(list("mentioned_users")) {
            if user.as_object().is_some_and(|user| user.len() > 1) {
                self.person(fields.nested(user.clone()), false)?;
            }
        }
        Ok(())
    }

    /// Defines a user in each of the user's teams. Only a record that `replaces` changes an earlier definition.
    fn person(&mut self, mut fields: Fields<'_>, replaces: bool) -> Result<(), Error> {
        let id = fields.required("id")?;
        let mut teams: Vec<Option<String>> = fields.ids("teams").into_iter().map(Some).collect();
        if teams.is_empty() {
            teams.push(None);
        }
        teams.retain(|team| replaces || self.builder.find_user(&key_of(team.as_deref(), &id)).is_none());
        if teams.is_empty() {
            return Ok(());
        }
        let (role, mut team_roles, place) = (fields.text("role"), fields.object("teams_role"), fields.place());
        let mut own = fields.object("messenger");
        let [is_deleted, is_deactivated, is_banned] =
            ["deleted_at", "deactivated_at", "banned"].map(|key| fields.flag(key));
        let (path, url, locked) = (own.text("picture"), fields.text("image"), own.ids("locked_fields"));
        let mut user = User {
            display_name: fields.text("name"),
            first_name: own.text("first_name"),
            last_name: own.text("last_name"),
            status: own.text("status_message"),
            picture: (path.is_some() || url.is_some()).then(|| self.file(fields.file, "picture".to_owned(), path, url)),
            is_active: true,
            locked: ProfileField::ALL
                .iter()
                .copied()
                .filter(|field| locked.iter().any(|name| name == field.as_str()))
                .collect(),
            properties: fields.into_properties(&USER, &mut self.builder.drops),
            ..User::default()
        };
        if is_deleted {
            user = User::default();
        }
        user.is_deactivated = is_deleted || is_deactivated || is_banned;
        for team in teams {
            let name = team.as_deref().and_then(|team| team_roles.text(team)).or_else(|| role.clone());
            let role = name.filter(|_| !is_deleted).and_then(|name| self.role(&name, &place));
            self.define(team, &id, User { role, ..user.clone() })?;
        }
        Ok(())
    }

    /// The role for one of Stream's, or `None` for the default. A file does not contain the permissions of a custom role, so such a
    /// role becomes the most restricted one.
    fn role(&mut self, name: &str, place: &str) -> Option<UserRole> {
        match name {
            "user" => None,
            "guest" | "anonymous" => Some(UserRole::Participant),
            "admin" => {
                self.builder.drops.add(Reason::FieldDropped, "user.role (admin)", place);
                None
            }
            _ => UserRole::parse(name).or_else(|| {
                self.builder.drops.add(Reason::UnknownRole, name, place);
                Some(UserRole::Participant)
            }),
        }
    }

    fn define(&mut self, team: Option<String>, id: &str, user: User) -> Result<UserIndex, Error> {
        self.builder.charge(user.status.as_ref().map_or(0, String::len))?;
        self.builder.define_user(User { key: key_of(team.as_deref(), id), username: id.to_owned(), team, ..user })
    }

    /// A user's identity in the team of a conversation. A user without teams, such as an admin, can take part in any team.
    fn identity(&mut self, conversation: usize, id: &str) -> Result<UserIndex, Error> {
        let team = self.builder.conversations[conversation].team.clone();
        if let Some(index) = self.builder.find_user(&key_of(team.as_deref(), id)) {
            return Ok(index);
        }
        let listed = self.builder.find_user(&key_of(None, id)).map(|index| self.builder.users[index as usize].clone());
        self.define(team, id, listed.unwrap_or_else(|| User { is_active: true, ..User::default() }))
    }

    /// A file that is at a URL, or at a path that is relative to the JSON file `beside`.
    fn file(&self, beside: &str, name: String, path: Option<String>, url: Option<String>) -> Attachment {
        let folder = beside.rsplit_once('/').map_or("", |(folder, _)| folder);
        let found = self.zip.zip(path).and_then(|(archive, path)| {
            let entry = archive.find(&zip::normalize(&format!("{folder}/{path}")))?;
            Some((entry as u32, archive.entries[entry].size()))
        });
        let (entry, size) = found.unzip();
        Attachment { name, entry, url, size }
    }

    fn channel(&mut self, mut fields: Fields<'_>) -> Result<(), Error> {
        let (cid, place) = (fields.cid("")?, fields.place());
        if fields.flag("deleted_at") {
            self.builder.skipped.add(Reason::DeletedChannel, &cid);
            return Ok(());
        }
        let mut own = fields.object("messenger");
        let own_kind = own.text("type").and_then(|kind| ThreadKind::parse(&kind));
        let kind = match own_kind {
            Some(ThreadKind::Channel) => ConversationKind::Channel,
            Some(ThreadKind::OneToOne) => ConversationKind::Direct,
            None if cid.contains(":!members-") => ConversationKind::Direct,
            Some(ThreadKind::Group) | None => ConversationKind::Group,
        };
        let mut external_id = if own_kind.is_some() { own.text("external_id") } else { Some(cid.clone()) };
        if external_id.take_if(|id| !is_external_id(id)).is_some() {
            self.builder.drops.add(Reason::FieldDropped, "channel.cid (not a valid external id)", &place);
        }
        let (team, truncated_at) = (fields.text("team"), fields.micros("truncated_at")?);
        let known = self.builder.find_conversation(&cid).map(|index| &self.builder.conversations[index]);
        if known.is_some_and(|known| known.team != team) {
            return Err(Error::at(fields.file, fields.line, format!("the channel {cid} is listed in two teams")));
        }
        // The second pass reads these.
        fields.map.retain(|key, _| !matches!(key.as_str(), "created_by" | "created_by_id" | "members"));
        self.builder.charge(cid.len() + team.as_ref().map_or(0, String::len))?;
        let is_channel = kind == ConversationKind::Channel;
        let new = Conversation {
            title: fields.text("name"),
            description: own.text("description"),
            created_at: fields.millis("created_at")?,
            is_public: is_channel && own.flag("public"),
            is_archived: is_channel && own.flag("archived"),
            team,
            external_id,
            properties: fields.into_properties(&CHANNEL, &mut self.builder.drops),
            ..Conversation::new(cid, kind)
        };
        let index = self.builder.define_conversation(new)?;
        self.truncated.extend(truncated_at.map(|at| (index, at)));
        Ok(())
    }

    /// Reads the creator and the members that a channel's own record names.
    fn channel_people(&mut self, conversation: usize, mut fields: Fields<'_>) -> Result<(), Error> {
        if let Some(id) = fields.user("created_by") {
            self.builder.conversations[conversation].creator = Some(self.identity(conversation, &id)?);
        }
        for id in fields.ids("member_ids") {
            self.join(conversation, &id, false)?;
        }
        for member in fields.list("members") {
            match member {
                Value::String(id) => self.join(conversation, &id, false)?,
                other => self.member(conversation, fields.nested(other))?,
            }
        }
        Ok(())
    }

    fn member(&mut self, conversation: usize, mut fields: Fields<'_>) -> Result<(), Error> {
        let (id, place) = (fields.user("user").ok_or_else(|| fields.missing("user_id"))?, fields.place());
        // The creator has the role `owner`, but is often a customer, so only moderators become admins.
        let roles = [fields.text("channel_role"), fields.text("role")];
        let has_role = roles.iter().flatten().any(|role| matches!(role.as_str(), "channel_moderator" | "moderator"));
        let is_admin = fields.flag("is_moderator") || has_role;
        let [invited, accepted] = ["invited", "invite_accepted_at"].map(|key| fields.flag(key));
        let is_out = ["invite_rejected_at", "banned", "deleted_at"].map(|key| fields.flag(key)).contains(&true);
        for key in fields.rest(&MEMBER, &mut self.builder.drops).keys() {
            let name = format!("member.{key} (a member has no metadata)");
            self.builder.drops.add(Reason::PropertyDropped, &name, &place);
        }
        if is_out || (invited && !accepted) {
            self.builder.skipped.add(Reason::MemberNotJoined, &place);
            return Ok(());
        }
        self.join(conversation, &id, is_admin)
    }

    fn join(&mut self, conversation: usize, id: &str, is_admin: bool) -> Result<(), Error> {
        let user = self.identity(conversation, id)?;
        let conversation = &mut self.builder.conversations[conversation];
        conversation.members.push(user);
        conversation.admins.extend(is_admin.then_some(user));
        self.builder.charge(2 * size_of_val(&user))
    }
}
