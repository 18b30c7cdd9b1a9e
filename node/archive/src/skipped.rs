//! The items that an import skips.
//!
//! Owns: the reasons, and a count with a few examples for each.
//! Must not know: where the report is stored.
//! Invariants: its size is bounded, and it holds no message text.

use crate::error::shorten;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const EXAMPLES_MAX: usize = 3;
/// Some reasons have further examples until they take this many bytes.
const MORE_EXAMPLES_BYTES: usize = 2 << 10;

/// Why something was not imported, or was imported with a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "`description` documents each reason")]
pub enum Reason {
    MemberNotInExport,
    MembersUnchecked,
    AccountStillActive,
    AdminNotPromoted,
    SystemMessage,
    DeletedMessage,
    EmptyMessage,
    DuplicateMessage,
    FutureMessage,
    DeletedUser,
    UnlistedChannel,
    NoMembers,
    UnsupportedRecord,
    UnsupportedContent,
    UnknownParticipants,
    ChannelRenamed,
    ChannelMadePrivate,
    LinkPreview,
    PictureLinked,
    ForwardQuoted,
    MentionUnlinked,
    EmojiMissing,
    PinUnlinked,
    ReactionIncomplete,
    TextTruncated,
    ReplyUnlinked,
    ReactionLimit,
    MemberLimit,
    SeparateThread,
    EmailNotSet,
    MappingIgnored,
    FileMissing,
    FileLinked,
    FileRejected,
    EmptyConversation,
    MentionLimit,
    PinLimit,
    NameTruncated,
    InactiveMember,
    MemberNotAdded,
    SettingsKept,
    VisibilityChanged,
    KeptAsGroup,
    Guest,
    InactiveUser,
    EmailTakenOver,
    UsernameChanged,
    ProfilePictureSkipped,
    EmojiRejected,
    AlreadyImported,
    TimeInSeconds,
    ProfileFieldsDropped,
    UnderlineDropped,
    ReplyBroadcastDropped,
    BookmarkDropped,
    ChannelMerged,
    ChannelNameTaken,
    FieldDropped,
    PropertyDropped,
    ProfileNotImported,
    MemberRemoved,
    UserDeactivated,
    DeactivatedHere,
    OtherTeam,
    DeletedChannel,
    MemberNotJoined,
    RestrictedMessage,
    ReactionUnlinked,
    UserHasAccount,
    UserBanned,
    ThreadUnavailable,
    UnknownRole,
}

impl Reason {
    /// Whether the admin must act on each occurrence, or each example has another name.
    fn has_more_examples(self) -> bool {
        matches!(
            self,
            Self::MemberNotInExport
                | Self::MembersUnchecked
                | Self::AccountStillActive
                | Self::AdminNotPromoted
                | Self::MemberRemoved
                | Self::DeactivatedHere
                | Self::UnknownRole
                | Self::FieldDropped
                | Self::PropertyDropped
        )
    }

    /// One sentence for the admin.
    #[must_use]
    #[allow(clippy::too_many_lines, reason = "one sentence per reason")]
    pub fn description(self) -> &'static str {
        match self {
            Self::MemberNotInExport => {
                "These members are not in the export's channel, but the export does not show that they have left it, so \
                 they stay."
            }
            Self::MembersUnchecked => {
                "The members of these channels could not be compared with the export. Remove those who have left."
            }
            Self::AccountStillActive => {
                "These users are deactivated in the export, but can still sign in here. Deactivate each with \
                 `messenger user deactivate USER_ID`."
            }
            Self::AdminNotPromoted => {
                "These users are owners or admins in the export, but not here. Promote those who need the role with \
                 `messenger user role USER_ID admin`."
            }
            Self::MemberRemoved => "These members were removed, because the export does not have them as members.",
            Self::UserDeactivated => "These users are deactivated in the export, so their accounts are deactivated.",
            Self::DeactivatedHere => {
                "These users seem to have left: a former user of this cluster has their address or name, or another person \
                 has their address. Their new accounts are deactivated. If one has not left, use `messenger user \
                 reactivate USER_ID`."
            }
            Self::OtherTeam => "These users and channels are not in the team that was imported.",
            Self::DeletedChannel => "These channels were deleted before the export.",
            Self::MemberNotJoined => {
                "These members were not added, because they are banned from the channel or have not accepted their invite."
            }
            Self::RestrictedMessage => "These messages were hidden from some members, so they are not imported.",
            Self::ReactionUnlinked => {
                "These reactions belong to messages that were not imported, or exceed the limit of a message."
            }
            Self::UserHasAccount => {
                "These ids belong to accounts of this cluster, so the users and their messages are not imported."
            }
            Self::UserBanned => "These users are banned, deactivated or deleted in the export, so they were banned.",
            Self::ThreadUnavailable => {
                "The ids of these channels belong to threads that are deleted, encrypted or of another type."
            }
            Self::UnknownRole => {
                "These roles have no equivalent here, so their new users get `participant`, the most restricted role."
            }
            Self::SystemMessage => "System messages, such as joins and topic changes, are not imported.",
            Self::DeletedMessage => "These messages were deleted before the export.",
            Self::EmptyMessage => "These messages have neither text nor files.",
            Self::DuplicateMessage => "The export contains these messages more than once.",
            Self::FutureMessage => "These messages are dated after the start of the import.",
            Self::DeletedUser => "These messages belong to users who were deleted from this cluster.",
            Self::UnlistedChannel => "The export has messages of these channels, but does not list the channels.",
            Self::NoMembers => "These channels have no active members, so the importing admin is their only member.",
            Self::UnsupportedRecord => "These records and files, such as canvases, have no equivalent here.",
            Self::UnsupportedContent => {
                "These parts of messages, such as buttons without a link and input fields, have no equivalent here."
            }
            Self::UnknownParticipants => "The export does not list the participants of these direct messages.",
            Self::ChannelRenamed => {
                "These channels have the same name as a channel of another team, so their team's name was added."
            }
            Self::ChannelMerged => "These channels were merged into the existing public channels of the same name.",
            Self::ChannelNameTaken => {
                "These channels got a number, because a public channel that they cannot be merged into has their name."
            }
            Self::ChannelMadePrivate => {
                "These channels were public only within a closed team, so they were imported as private channels."
            }
            Self::LinkPreview => "These previews of links are not imported. The links are.",
            Self::PictureLinked => "These pictures and videos are on other servers, so their messages link to them.",
            Self::ForwardQuoted => "These forwarded messages were imported as quotes that name their author.",
            Self::MentionUnlinked => "These mentions of user groups and unknown users were imported as text.",
            Self::EmojiMissing => "The archive has no image for these custom emoji, so they appear as `:name:`.",
            Self::PinUnlinked => "These pins refer to messages or files that the export does not contain.",
            Self::ReactionIncomplete => "The export counts these reactions, but does not list their users.",
            Self::TextTruncated => "These messages were truncated to 64 KiB.",
            Self::ReplyUnlinked => "These replies were imported without a link, because their parent was not.",
            Self::ReactionLimit => "These reactions exceed the limits of a message, or belong to deleted users.",
            Self::MemberLimit => {
                "These users were not added, because their channel or group is full, or because they are in 10,000 \
                 threads. Their messages were imported."
            }
            Self::SeparateThread => {
                "These conversations already had newer messages, so the rest was imported into a separate thread."
            }
            Self::EmailNotSet => {
                "These users got a new account without an email address, because theirs is invalid or another account \
                 has verified it."
            }
            Self::MappingIgnored => {
                "These entries of the user map name no user of the export, or one whom another entry or an earlier import \
                 assigned."
            }
            Self::FileMissing => "These files are not in the archive. Their messages show their names.",
            Self::FileLinked => {
                "The archive has only links to these files, and downloading was not requested. Their messages show \
                 their names."
            }
            Self::FileRejected => "These files could not be read or stored. Their messages show their names.",
            Self::EmptyConversation => "These direct conversations have no messages.",
            Self::MentionLimit => {
                "These mentions exceed 50 users or name deleted users, so they were imported as text."
            }
            Self::PinLimit => {
                "These pins exceed the 3 of a thread, or their messages were skipped or imported earlier."
            }
            Self::NameTruncated => "The names or descriptions of these users and channels were truncated.",
            Self::InactiveMember => {
                "These members are bots, or are deactivated, external or deleted, so this import did not add them."
            }
            Self::MemberNotAdded => {
                "These users were not added, because an earlier import set the thread's members, or the channel is closed to them."
            }
            Self::SettingsKept => {
                "These channels keep their visibility and archived state, which differ from the export."
            }
            Self::VisibilityChanged => {
                "These public channels were made private, because the export has them as private."
            }
            Self::KeptAsGroup => "These channels remain groups, because an earlier release imported them as groups.",
            Self::Guest => {
                "These users were guests. The accounts that the import created are guests without an expiry. Existing \
                 accounts that were matched keep their access."
            }
            Self::InactiveUser => "These users are inactive, so their accounts have no email address.",
            Self::EmailTakenOver => {
                "Other accounts had entered these users' addresses without verifying them, and lost those addresses."
            }
            Self::UsernameChanged => "These usernames are taken or invalid, so the accounts have other usernames.",
            Self::ProfilePictureSkipped => "The profile pictures of these users were not imported.",
            Self::EmojiRejected => "These custom emoji were not imported.",
            Self::AlreadyImported => {
                "These messages were imported earlier and are unchanged. Later edits, reactions and deletions are not \
                 imported."
            }
            Self::TimeInSeconds => {
                "These messages are dated 1970, because their `create_at` seems to be in seconds instead of milliseconds."
            }
            Self::ProfileFieldsDropped => "The job titles, phone numbers and statuses of these users are not imported.",
            Self::UnderlineDropped => "These messages were imported without their underlining.",
            Self::ReplyBroadcastDropped => {
                "These replies were also sent to their channel, and were imported as ordinary replies."
            }
            Self::BookmarkDropped => "These marks of saved posts and favorite conversations are not imported.",
            Self::FieldDropped => {
                "These fields of the export have no equivalent here. Each example names a first occurrence."
            }
            Self::PropertyDropped => "These custom properties were not stored as metadata.",
            Self::ProfileNotImported => {
                "These users are mapped to ids that have not signed in yet. Their names and pictures will come from their \
                 tokens, and not from the export."
            }
        }
    }
}

/// The occurrences of one reason.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// How many there are.
    pub count: u64,
    /// Where the first few are.
    pub examples: Vec<String>,
}

/// Everything that was skipped, by reason.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Skipped(pub BTreeMap<Reason, Tally>);

impl Skipped {
    /// Counts one occurrence.
    pub fn add(&mut self, reason: Reason, place: &str) {
        self.add_many(reason, 1, place);
    }

    /// Counts several occurrences in one place.
    pub fn add_many(&mut self, reason: Reason, count: u64, place: &str) {
        if count == 0 {
            return;
        }
        let tally = self.0.entry(reason).or_default();
        tally.count += count;
        let bytes = tally.examples.iter().map(String::len);
        if tally.examples.len() < EXAMPLES_MAX
            || (reason.has_more_examples() && bytes.sum::<usize>() < MORE_EXAMPLES_BYTES)
        {
            let place = shorten(place);
            if !tally.examples.contains(&place) {
                tally.examples.push(place);
            }
        }
    }

    /// Counts the occurrences of one reason under another.
    pub fn merge(&mut self, from: Reason, into: Reason) {
        let Some(Tally { count, examples }) = self.0.remove(&from) else { return };
        self.add_many(into, count, examples.first().map_or("", String::as_str));
    }

    /// The number of occurrences of a reason.
    #[must_use]
    pub fn count(&self, reason: Reason) -> u64 {
        self.0.get(&reason).map_or(0, |tally| tally.count)
    }
}
