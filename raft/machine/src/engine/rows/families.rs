//! List of all row families, in order of their tags.
//!
//! Owns: the list, the validation of rows, and how each family is divided when its shard splits.
//! Must not know: what is in a row.

use super::division::{self, Division};
use super::key::Key;
use crate::engine::tables::TableError;
use Division::{Copied, Corrected, Derived, Prefix};
use bytes::Bytes;

macro_rules! families {
    ($($folder:ident::$module:ident::$key:ident => $division:expr),* $(,)?) => {
        pub(crate) mod modules {
            $(pub use crate::$folder::rows::$module;)*
        }

        /// The tag of each family, its module, and the property test of its keys.
        #[cfg(test)]
        pub(crate) const FAMILIES: &[(u8, &str, crate::engine::tests::keys::Check)] = &[$((
            <modules::$module::$key as Key>::TAG,
            stringify!($module),
            crate::engine::tests::keys::check::<modules::$module::$key>,
        )),*];

        /// The tags of the families whose keys begin with a user.
        #[cfg(test)]
        pub(crate) fn tags_of_users() -> Vec<u8> {
            [$(crate::engine::tests::keys::tag_if_of_user::<modules::$module::$key>()),*].into_iter().flatten().collect()
        }

        /// For each tag, its family's [`Key::IS_OF_THREAD`].
        pub(crate) static IS_OF_THREAD: [bool; 256] = {
            let mut tags = [false; 256];
            $(tags[<modules::$module::$key as Key>::TAG as usize] = <modules::$module::$key as Key>::IS_OF_THREAD;)*
            tags
        };

        /// How the family of a key is divided when its shard splits.
        ///
        /// # Errors
        /// [`TableError`] when the key belongs to no family.
        pub(crate) fn division(key: &[u8]) -> Result<Division, TableError> {
            match key.first() {
                $(Some(&<modules::$module::$key as Key>::TAG) => Ok($division),)*
                _ => Err(TableError("unknown row family".into())),
            }
        }

        /// Makes sure that this is a row of some family.
        ///
        /// # Errors
        /// [`TableError`] when the key or the value can't be read.
        pub(crate) fn check(key: &[u8], value: Bytes) -> Result<(), TableError> {
            match key.first() {
                $(Some(tag) if *tag == <modules::$module::$key as Key>::TAG => {
                    <modules::$module::$key as Key>::decode(key)?;
                    super::decode::<modules::$module::$key>(value).map(drop)
                })*
                _ => Err(TableError("unknown row family".into())),
            }
        }
    };
}

// The comments give the number of rows.
families! {
    engine::shard::ShardKey => Corrected, // one
    cluster::cluster::ClusterKey => Copied, // one, in the meta group alone
    cluster::cluster_node::ClusterNodeKey => Copied, // one per node, in the meta group alone
    cluster::cluster_shard::ClusterShardKey => Copied, // one per shard, in the meta group alone
    cluster::cluster_split::ClusterSplitKey => Copied, // one per split, in the meta group alone
    cluster::cold_gap::ColdGapKey => Prefix, // one per device that has skipped unavailable messages of a thread
    cluster::run_gaps::RunGapsKey => Copied, // one, if the shard has changed since the cluster recorded a run
    threads::thread::ThreadKey => Prefix, // one per thread
    threads::head::HeadKey => Prefix, // one per thread
    threads::member::MemberKey => Prefix, // one per member there ever was
    messages::message::MessageKey => Prefix, // one per message; it is also the message's event
    messages::event::EventKey => Prefix, // one per event that is no message
    messages::message_id::MessageIdKey => Prefix, // one per message
    messages::client_seq::ClientSeqKey => Prefix, // one per message
    devices::envelopes::EnvelopesKey => Prefix, // one per message in envelopes and user with devices among them
    messages::watermark::WatermarkKey => Prefix, // one per member that received a message, unless the head row holds it
    messages::history::HistoryKey => Prefix, // one per series of about a dozen steps of a watermark
    messages::position::PositionKey => Prefix, // one per device that acknowledged
    devices::member_devices::MemberDevicesKey => Prefix, // one per member that has devices or had
    users::member_blocks::MemberBlocksKey => Copied, // one per user that was a member here and blocks someone or did
    users::block::BlockKey => Prefix, // one per stretch in which one member blocked another
    users::blocker::BlockerKey => Prefix, // one per pair of them
    messages::resent::ResentKey => Prefix, // one per recipient that a message was sent to again
    engine::dedupe::DedupeKey => Copied, // one per remembered command
    engine::expiry::ExpiryKey => Copied, // one per bucket of up to 16 remembered commands
    messages::due::DueKey => Derived(division::due_thread), // one per message that is to disappear
    devices::member_access::MemberAccessKey => Copied, // one per user that was a member here and has devices that may not write, or had
    users::seen_version::SeenVersionKey => Prefix, // one per edited message and member from whom the last edits are hidden
    users::earlier_text::EarlierTextKey => Prefix, // one per text that such members see
    users::thread_view::ThreadViewKey => Prefix, // one per member from whom a title or the whole thread is hidden, or was, and who declined one
    messages::message_version::MessageVersionKey => Prefix, // one per earlier version of an edited message, up to 49 per message
    engine::outbox::OutboxRowKey => Prefix, // one per membership change not yet in the user's index
    threads::member_snapshot_due::MemberSnapshotDueKey => Prefix, // one per user of whom threads are yet to be told something
    engine::job::JobKey => Derived(division::job_id), // one per job that waits, runs or is dead
    engine::subject_jobs::SubjectJobsKey => Prefix, // one per subject with jobs of a kind that wait or run
    engine::dead_jobs::DeadJobsKey => Corrected, // one per kind with dead jobs
    devices::version_envelopes::VersionEnvelopesKey => Prefix, // one per such version and user with envelopes in it
    threads::dormant_member::DormantMemberKey => Prefix, // one per member whom a dormant thread must mark, up to 250 per thread
    messages::reply_run::ReplyRunKey => Prefix, // one per long run of replies that mention no one
    threads::user_thread::UserThreadKey => Prefix, // one per thread a user is in
    users::user::UserKey => Prefix, // one per user in a thread
    threads::departure::DepartureKey => Prefix, // one per thread a user left of late, 1,000 at most
    devices::device::DeviceKey => Prefix, // one per device that has keys published, 33 at most
    devices::prekey::PrekeyKey => Prefix, // one per one-time key in store, 1,000 of a kind at most
    devices::bundles::BundlesKey => Copied, // one per remembered command that took keys
    devices::device_past::DevicePastKey => Prefix, // one per device that was deleted or was reset, 1,032 at most
    devices::devices::DevicesKey => Prefix, // one per user with devices
    users::privacy::PrivacyKey => Prefix, // one per user that does not show everything
    devices::spent::SpentKey => Prefix, // one per range of numbers of keys that were handed out, beyond 128
    users::blocks::BlocksKey => Prefix, // one per user that blocks someone
    threads::former_thread::FormerThreadKey => Prefix, // one per thread a user was in
    threads::begun_thread::BegunThreadKey => Prefix, // one per thread a user is about to make, 1,000 at most
    devices::connected_device::ConnectedDeviceKey => Prefix, // one per device that connected and has no keys, 100 at most
    messages::unread_resent::UnreadResentKey => Prefix, // one per message sent again to a member that has not read it
    users::contacts::ContactsKey => Prefix, // one per user that not everybody may bring into threads
    search::readable_thread::ReadableThreadKey => Prefix, // one per server-readable thread
    organization::directory_entry::DirectoryEntryKey => Prefix, // one per account and directory that provisions it
    organization::user_group::UserGroupKey => Prefix, // one per user group, up to 10,000, all in one slot
    organization::group_name::GroupNameKey => Prefix, // one per handle, unique name and external id of a user group
    organization::group_member::GroupMemberKey => Prefix, // one per member of a user group
    organization::member_groups::MemberGroupsKey => Prefix, // one per user who is in a user group or was deleted
    organization::group_registry::GroupRegistryKey => Prefix, // one in the cluster
    organization::group_work::GroupWorkKey => Prefix, // one per pending change of the channels and roles that follow user groups
    organization::group_join::GroupJoinKey => Prefix, // one per user who joined a channel through a user group
    organization::group_revision::GroupRevisionKey => Prefix, // one per channel that has followed a user group
    messages::activity::ActivityKey => Prefix, // one per mentioned member, per mention of everyone, and per reaction
    messages::reactions_seen::ReactionsSeenKey => Prefix, // one per user who has marked reactions as seen
    users::sidebar::SidebarKey => Prefix, // one per user who has stored sidebar sections
    search::directory_name::DirectoryNameKey => Derived(division::listed_user), // one per user in the people directory
    channels::channel_claim::ChannelClaimKey => Prefix, // one per name that was claimed for a public channel
    channels::name_epoch::NameEpochKey => Prefix, // one per channel that was renamed, or whose claim was contested
    users::revisions::RevisionsKey => Prefix, // one per user who has changed their data, or has a device with a resume id
    messages::vote::VoteKey => Prefix, // one per poll and voter
    messages::voted_poll::VotedPollKey => Prefix, // one per poll and voter
    messages::deleted_poll::DeletedPollKey => Prefix, // one per deleted poll whose votes are not erased yet
    moderation::user_hold::UserHoldKey => Prefix, // one per user under a legal hold
    moderation::retained_thread::RetainedThreadKey => Prefix, // one per thread of a user who was deleted during a legal hold
    moderation::held_members::HeldMembersKey => Prefix, // one per one-to-one thread that a user's legal hold covers
    moderation::workspace::WorkspaceKey => Prefix, // one in the cluster, if its name was set
    moderation::suspension::SuspensionKey => Prefix, // one per user that is suspended, has devices that are, or was ever deactivated
    moderation::report::ReportKey => Derived(division::reporter), // one per report that is kept
    moderation::user_report::UserReportKey => Prefix, // one per report that is kept, 100 of a user at most
    moderation::preserved_version::PreservedVersionKey => Prefix, // one per message version that a legal hold preserves
    organization::scim_count::ScimCountKey => Prefix, // one per slot with SCIM users
    organization::scim_name::ScimNameKey => Derived(division::scim_user), // one per SCIM user with a display name
    organization::ldap_sync::LdapSyncKey => Prefix, // one in the cluster, if LDAP was ever configured
    notifications::mail_ledger::MailLedgerKey => Prefix, // one in the cluster, if it has used a mail server
    accounts::login_name::LoginNameKey => Prefix, // one per name that an account has, or that somebody is about to take
    accounts::account::AccountKey => Prefix, // one per account, and per registration that came to nothing
    accounts::sign_in::SignInKey => Prefix, // one per device that is signed in, 64 of a user at most
    accounts::access_change::AccessChangeKey => Prefix, // one per relink or similar change, up to 32 per account
    accounts::link_request::LinkRequestKey => Prefix, // up to 8 per account
    accounts::provider_name::ProviderNameKey => Prefix, // one per user and per session of an identity provider, until its sign-ins expire
    users::profile::ProfileKey => Prefix, // one per user that has a profile
    search::name_word::NameWordKey => Derived(division::named_user), // one per word of a user's names, 32 at most
    integrations::view_name::ViewNameKey => Prefix, // one per external id that an app has recently given to a view
    integrations::view_name_expiry::ViewNameExpiryKey => Prefix, // the same, in order of expiry
    users::imported_metadata::ImportedMetadataKey => Prefix, // one per imported user with metadata who has no profile yet
    integrations::api_key::ApiKeyKey => Prefix, // one per API key, 64 of a user at most
    integrations::app::AppKey => Prefix, // one per app of a third party
    integrations::stopped_api_key::StoppedApiKeyKey => Prefix, // one per key that ended with an admin, up to 64 per user
    users::deleted_user::DeletedUserKey => Prefix, // one per user that was deleted
    users::export::ExportKey => Prefix, // one per user that asked for an export
    threads::recent_thread::RecentThreadKey => Prefix, // one per thread of a user who is or was a service account
    threads::dormant_summary::DormantSummaryKey => Prefix, // one per dormant thread and device of a member, up to 8 devices
    threads::changed_threads::ChangedThreadsKey => Prefix, // one per user who has had a dormant thread
    threads::dormant_listing::DormantListingKey => Prefix, // one per dormant thread in a member's list
    threads::dormant_unread::DormantUnreadKey => Prefix, // one per dormant thread that a member has not read
    devices::private_data::PrivateDataKey => Prefix, // one per entry that a user's devices keep for each other, 256 MiB of a user at most
    devices::private_data_size::PrivateDataSizeKey => Prefix, // one per user with such entries
    notifications::push_target::PushTargetKey => Prefix, // one per device that is reached without a connection, 64 of a user at most
    notifications::push_preferences::PushPreferencesKey => Prefix, // one per user that does not want to be woken for everything
    notifications::woken_thread::WokenThreadKey => Prefix, // one per thread that a user was woken for and has not read since
    notifications::channel_subscriber::ChannelSubscriberKey => Prefix, // one per keyword of a channel's member who has a push target, and one for the level `all`
    notifications::keyword_match::KeywordMatchKey => Prefix, // one per burst and member of a channel whom it notified because of a keyword
    notifications::user_mail::UserMailKey => Prefix, // one per user with mail preferences or a digest
    notifications::missed_thread::MissedThreadKey => Prefix, // one per thread that the user's next digest covers
    files::asset::AssetKey => Prefix, // one per photo, voice message, video or file
    files::asset_thread::AssetThreadKey => Prefix, // one per thread in which messages name an asset, or which shows it, 100 of an asset at most
    files::thread_asset::ThreadAssetKey => Prefix, // the same, at the thread
    files::asset_room::AssetRoomKey => Prefix, // one per user with assets
    files::released_asset::ReleasedAssetKey => Prefix, // one per asset that was named and is yet to be told that it is no more
    threads::deleted_thread::DeletedThreadKey => Prefix, // one per deleted thread that can be restored
    threads::deleted_member::DeletedMemberKey => Prefix, // one per member whom such a deletion has removed
    tenants::tenant_thread::TenantThreadKey => Derived(division::tenant_thread), // one per thread in a tenant, until it is erased
    tenants::tenant_user::TenantUserKey => Derived(division::tenant_user), // one per user in a tenant
    tenants::tenant_name_word::TenantNameWordKey => Derived(division::tenant_named_user), // one per word of the names of a tenant's user
    tenants::tenant_directory_name::TenantDirectoryNameKey => Derived(division::tenant_listed_user), // one per user in a tenant's people directory
    tenants::tenant_channel_name::TenantChannelNameKey => Derived(division::tenant_channel), // one per channel in a tenant, until it is erased
    files::deleted_asset::DeletedAssetKey => Prefix, // one per file that its owner deleted, and per thumbnail of such a file
    users::erased_sender::ErasedSenderKey => Prefix, // one per thread of a user who was deleted with their messages
    integrations::webhook::WebhookKey => Copied, // one per webhook, in every shard
    integrations::webhook_filters::WebhookFiltersKey => Copied, // one, if there has been a webhook
    integrations::delivery_queue::DeliveryQueueKey => Corrected, // one per webhook, until a deleted one has no deliveries left
    integrations::delivery::DeliveryKey => Derived(division::delivery_id), // one per delivery that waits, is dead, was missed, or recently succeeded
    integrations::delivery_due::DeliveryDueKey => Derived(division::retry_id), // one per delivery that will be retried
    integrations::delivery_response::DeliveryResponseKey => Prefix, // one per delivery about a message that had a response body
    integrations::event_sequence::EventSequenceKey => Prefix, // one per user that had a webhook event
    integrations::feed::FeedKey => Corrected, // one, while the feed has events
    integrations::feed_event::FeedEventKey => Derived(division::feed_event), // in version 10, one per recent event that a webhook has not attempted
    integrations::delivered_batch::DeliveredBatchKey => Corrected, // one per batch of successful deliveries, up to 200 per webhook
    integrations::feed_page::FeedPageKey => Copied, // one per 16 recent events that a webhook has not attempted
    tenants::tenant_report::TenantReportKey => Derived(division::reporter), // one per report that is kept in a tenant
    tenants::tenant_emoji::TenantEmojiKey => Prefix, // one per custom emoji of a tenant, up to 500 per tenant
    tenants::tenant_emoji_image::TenantEmojiImageKey => Prefix, // one per custom emoji of a tenant
    tenants::tenant_retention::TenantRetentionKey => Prefix, // one per tenant with an active or pending maximum age
    integrations::incoming_webhooks::IncomingWebhooksKey => Prefix, // one per thread with incoming webhooks
    integrations::bot_commands::BotCommandsKey => Prefix, // one per user with slash commands
    tenants::tenant_quota::TenantQuotaKey => Derived(division::tenant_quota), // one per tenant that has a limit
    integrations::app_home::AppHomeKey => Prefix, // one per user and app that has published a Home tab for that user
    integrations::task::TaskKey => Prefix, // one per background task, 500 of a user at most
    integrations::task_part::TaskPartKey => Prefix, // one per part of a task's input or output
    integrations::user_tasks::UserTasksKey => Prefix, // one per user with tasks
    channels::channel_member::ChannelMemberKey => Prefix, // one per current member of a channel
    channels::channel_name::ChannelNameKey => Derived(division::named_channel), // one per channel
    channels::default_channel::DefaultChannelKey => Prefix, // one per default channel that is not archived
    channels::channel_bot::ChannelBotKey => Prefix, // one per member of a channel who has slash commands
    threads::membership_entry::MembershipEntryKey => Prefix, // one per entry of a signed group's log, up to 10,000 per group
    threads::membership_usage::MembershipUsageKey => Prefix, // one per member who has appended to that log while not an admin
    threads::thread_policy::ThreadPolicyKey => Prefix, // one per thread whose rules, maximum age or metadata were set
    threads::thread_invites::ThreadInvitesKey => Prefix, // one per thread with invite links
    threads::ban::BanKey => Prefix, // one per user who is banned from a thread, up to 10,000 per thread
    threads::ban_count::BanCountKey => Prefix, // one per thread that has had a ban
    moderation::thread_retention::ThreadRetentionKey => Prefix, // one per thread to which a maximum age has applied
    moderation::legal_hold::LegalHoldKey => Prefix, // one per thread under a legal hold
    moderation::cluster_retention::ClusterRetentionKey => Prefix, // one in the cluster, if its maximum age was set
    messages::reply_thread::ReplyThreadKey => Prefix, // one per message that has replies
    messages::reply::ReplyKey => Prefix, // one per reply
    messages::followed_root::FollowedRootKey => Prefix, // one per root that a member follows or has unfollowed
    messages::root_follower::RootFollowerKey => Prefix, // one per root and follower
    messages::own_deletion::OwnDeletionKey => Prefix, // one per message that a member deleted for themselves
    messages::own_deletion_log::OwnDeletionLogKey => Prefix, // the same, in order of deletion
    moderation::account_invite::AccountInviteKey => Prefix, // one per account invite, up to 500 per admin
    moderation::custom_emoji::CustomEmojiKey => Prefix, // one per custom emoji, up to 500, all in one slot
    moderation::emoji_image::EmojiImageKey => Prefix, // one per custom emoji
    cluster::escrowed_secrets::EscrowedSecretsKey => Prefix, // one in a cluster with a continuous backup
    cluster::storage_inventory::StorageInventoryKey => Prefix, // one in the cluster, after a backup or a failed read
    messages::saved_message::SavedMessageKey => Prefix, // one per saved message, up to 1,000 per user
    messages::reminder::ReminderKey => Prefix, // one per reminder, up to 200 per user
    messages::scheduled_message::ScheduledMessageKey => Prefix, // one per message that is not sent yet, up to 100 per user
    cluster::scrub_state::ScrubStateKey => Prefix, // one in the cluster, after the scrubber has started a pass
    threads::cluster_limits::ClusterLimitsKey => Prefix, // one in the cluster, if its limits were set
    threads::last_post::LastPostKey => Prefix, // one per channel member who has posted under slow mode
    cluster::cold_policy::ColdPolicyKey => Prefix, // one in the cluster, if cold history was ever set
    cluster::cold_shard::ColdShardKey => Copied, // one, if cold history was ever set
    cluster::cold_thread::ColdThreadKey => Prefix, // one per thread that has had an offloaded block
    cluster::cold_block::ColdBlockKey => Prefix, // one per offloaded block of up to 128 messages
    cluster::cold_numbers::ColdNumbersKey => Prefix, // one per run of up to 256 offloaded messages of a device
    cluster::cold_segment::ColdSegmentKey => Copied, // one per segment that the shard may reference
    cluster::cold_reference::ColdReferenceKey => Derived(division::cold_reference), // one per offloaded block
    cluster::cold_count::ColdCountKey => Derived(division::cold_count), // one per slot with offloaded blocks
}

#[cfg(test)]
mod tests {
    use super::FAMILIES;

    #[test]
    fn no_two_families_share_a_tag() {
        for pair in FAMILIES.windows(2) {
            assert!(pair[0].0 < pair[1].0, "{pair:x?}");
        }
        // What follows the last row of a family is found by counting its tag up.
        assert!(FAMILIES.iter().all(|(tag, ..)| *tag != 0xff));
    }

    #[test]
    fn the_list_has_every_module() {
        let helpers = ["division", "families", "key", "key_part", "mod", "of_message", "of_user"];
        // Cargo runs tests in the crate's directory.
        let folders = std::fs::read_dir("src")
            .unwrap()
            .filter_map(|feature| std::fs::read_dir(feature.unwrap().path().join("rows")).ok());
        let files = folders.flatten().map(|file| file.unwrap().file_name().into_string().unwrap());
        let files = files.filter_map(|file| file.strip_suffix(".rs").map(str::to_owned));
        let mut modules: Vec<String> = files.filter(|module| !helpers.contains(&module.as_str())).collect();
        let mut listed: Vec<&str> = FAMILIES.iter().map(|(_, module, _)| *module).collect();
        modules.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, modules);
    }
}
