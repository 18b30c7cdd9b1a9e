//! Row families that go with a user who is deleted.
//!
//! Owns: that list, which a feature extends that keeps something of a user; where on disk what a user said of itself may lie.
//! Must not know: when a user is deleted.
//! Invariants: every family whose keys begin with a user is in one of the three lists; a test holds them against the table of
//! families.

#[cfg(test)]
use super::key::Key;
use super::key::{KeyRange, KeyWriter};
use crate::tenants::indexes::NameIndex;
use messenger_proto::ids::UserId;

macro_rules! families {
    ($(#[$meta:meta])* $vis:vis fn $ranges:ident, $tags:ident: $($module:ident: $key:ident),* $(,)?) => {
        $(#[$meta])*
        $vis fn $ranges(user: &UserId) -> Vec<KeyRange> {
            vec![$(KeyWriter::of::<super::$module::$key>().slotted_user(user).range()),*]
        }

        #[cfg(test)]
        const $tags: &[u8] = &[$(<super::$module::$key as Key>::TAG),*];
    };
}

families! {
    /// Rows by which a user is reached or signed in: the deletion itself deletes them, so there must not be many.
    pub(crate) fn at_once, AT_ONCE:
    device: DeviceKey,
    connected_device: ConnectedDeviceKey,
    sign_in: SignInKey,
    api_key: ApiKeyKey,
    stopped_api_key: StoppedApiKeyKey,
    reminder: ReminderKey,
    scheduled_message: ScheduledMessageKey,
    blocks: BlocksKey,
    privacy: PrivacyKey,
    contacts: ContactsKey,
    suspension: SuspensionKey,
    directory_entry: DirectoryEntryKey,
    access_change: AccessChangeKey,
    link_request: LinkRequestKey,
    push_target: PushTargetKey,
    push_preferences: PushPreferencesKey,
    bot_commands: BotCommandsKey,
    account_invite: AccountInviteKey,
    user_mail: UserMailKey,
}

families! {
    /// Rows that go after that, some by some.
    pub(crate) fn later, LATER:
    devices: DevicesKey,
    device_past: DevicePastKey,
    prekey: PrekeyKey,
    spent: SpentKey,
    departure: DepartureKey,
    begun_thread: BegunThreadKey,
    recent_thread: RecentThreadKey,
    dormant_summary: DormantSummaryKey,
    changed_threads: ChangedThreadsKey,
    dormant_listing: DormantListingKey,
    dormant_unread: DormantUnreadKey,
    reactions_seen: ReactionsSeenKey,
    sidebar: SidebarKey,
    revisions: RevisionsKey,
    app_home: AppHomeKey,
    view_name: ViewNameKey,
    view_name_expiry: ViewNameExpiryKey,
    imported_metadata: ImportedMetadataKey,
    export: ExportKey,
    saved_message: SavedMessageKey,
    task: TaskKey,
    task_part: TaskPartKey,
    user_tasks: UserTasksKey,
    private_data: PrivateDataKey,
    private_data_size: PrivateDataSizeKey,
    woken_thread: WokenThreadKey,
    missed_thread: MissedThreadKey,
    event_sequence: EventSequenceKey,
}

families! {
    /// Rows that stay, or go otherwise: those that say that the user is deleted, those by which shards agree, its threads, which
    /// are told first, and its reports, which go when they are old.
    fn kept, KEPT:
    member_blocks: MemberBlocksKey,
    member_access: MemberAccessKey,
    member_snapshot_due: MemberSnapshotDueKey,
    user_thread: UserThreadKey,
    user: UserKey,
    former_thread: FormerThreadKey,
    user_report: UserReportKey,
    account: AccountKey,
    profile: ProfileKey,
    deleted_user: DeletedUserKey,
    // A legal hold outlives the account.
    user_hold: UserHoldKey,
    retained_thread: RetainedThreadKey,
    // Its assets go with the last messages that name them, and groups that show them.
    asset_room: AssetRoomKey,
    // The erasure of the tenant deletes it, once the user's files are gone.
    tenant_user: TenantUserKey,
}

/// Where older versions of a user's rows may be on disk, in its own shard and in those of its threads.
#[must_use]
pub fn places(user: &UserId) -> Vec<KeyRange> {
    let blocks = KeyWriter::of::<crate::users::rows::member_blocks::MemberBlocksKey>().user(user).range();
    let access = KeyWriter::of::<crate::devices::rows::member_access::MemberAccessKey>().user(user).range();
    // Which words its names had is not known any more.
    let names = NameIndex::Words.prefix(user).range();
    let directory = NameIndex::Directory.prefix(user).range();
    let scim = KeyWriter::of::<super::scim_name::ScimNameKey>().range();
    at_once(user)
        .into_iter()
        .chain(later(user))
        .chain(kept(user))
        .chain([blocks, access, names, directory, scim])
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_family_of_a_user_is_in_one_of_the_lists() {
        let declared = crate::engine::rows::families::tags_of_users();
        let mut listed = [AT_ONCE, LATER, KEPT].concat();
        listed.sort_unstable();
        assert_eq!(listed, declared, "a feature that keeps rows of a user says here whether they go with it");
    }
}
