//! The table of queries.
//!
//! Owns: each query's entry; [`super`] describes the columns.
//! Must not know: how a query is executed.
//! Invariants: tags are stored and sent between nodes, so a tag is never reused.

/// Passes every query to the macro `$then`.
#[macro_export]
macro_rules! query_table {
    ($then:ident) => {
        $then! {
            1 => Thread(ThreadQuery) -> Thread(Thread), thread;
            2 => Message(MessageQuery) -> Message(Message), message;
            245 => Edits($crate::edit_history::EditsQuery) -> Edits($crate::edit_history::EditsAnswer), message;
            3 => Recipients(RecipientsQuery) -> Recipients(RecipientsAnswer), message;
            4 => History(HistoryQuery) -> Messages(MessagesAnswer), thread;
            5 => UserThreads(UserThreadsQuery) -> UserThreads(UserThreadsAnswer), user;
            6 => Activity(ActivityQuery) -> Activity(ActivityAnswer), for_shard, |query| query.threads.len() * ITEM;
            7 => Summaries(SummariesQuery) -> Summaries(SummariesAnswer), for_shard, |query| query.threads.len() * ITEM;
            8 => Resume(ResumeQuery) -> Resume(ResumeAnswer), for_shard, |query| query.threads.len() * ITEM;
            9 => ClusterState(ClusterStateQuery) -> ClusterState(ClusterState), for_shard;
            10 => ThreadCapacity(ThreadCapacityQuery) -> ThreadCapacity(ThreadCapacityAnswer), for_shard, |query| query.users.len() * ITEM;
            11 => Pins(PinsQuery) -> Pins(PinsAnswer), thread;
            660 => Saved($crate::later::SavedQuery) -> Saved($crate::later::SavedPage), user;
            661 => Reminders($crate::later::RemindersQuery) -> Reminders($crate::later::ReminderPage), user;
            662 => Scheduled($crate::later::ScheduledQuery) -> Scheduled($crate::later::ScheduledPage), user;
            670 => ClusterLimits($crate::thread_limits::ClusterLimitsQuery) -> ClusterLimits($crate::thread_limits::Limits), webhooks;
            750 => LdapState($crate::ldap::LdapStateQuery) -> LdapState(Box<$crate::ldap::LdapState>), webhooks;
            640 => Votes($crate::polls::VotesQuery) -> Votes($crate::polls::VotesAnswer), message;
            645 => Links($crate::link_previews::LinksQuery) -> Links($crate::link_previews::MessageLinks), message;
            820 => Stream($crate::streams::StreamQuery) -> Stream($crate::streams::StoredStream), message;
            40 => Privacy(PrivacyQuery) -> Privacy(PrivacyAnswer), for_shard, |query| query.users.len() * ITEM;
            20 => Devices(DevicesQuery) -> Devices(DevicesAnswer), user;
            202 => DeviceList(DeviceListQuery) -> DeviceList(DeviceList), thread;
            21 => KeyCounts(KeyCountsQuery) -> KeyCounts(KeyCounts), user;
            22 => DeviceStatus(DeviceStatusQuery) -> DeviceStatus(DeviceStatus), user;
            70 => Suspension(SuspensionQuery) -> Suspension(SuspensionState), user;
            71 => Reports(ReportsQuery) -> Reports(ReportsAnswer), for_shard;
            80 => JobCounts(JobCountsQuery) -> JobCounts(JobCountsAnswer), for_shard;
            81 => DeadJobs(DeadJobsQuery) -> DeadJobs(DeadJobsAnswer), for_shard;
            41 => Blocks(BlocksQuery) -> Blocks(BlocksAnswer), user;
            111 => SearchUsers(SearchUsers) -> SearchUsers(SearchUsersAnswer), for_shard, |query| (query.words.len() + query.terms.len()) * ITEM;
            112 => PrivacySettings(PrivacySettingsQuery) -> PrivacySettings(PrivacySettings), user;
            110 => Profiles(ProfilesQuery) -> Profiles(ProfilesAnswer), for_shard, |query| {
                (query.users.len() + query.threads.len()) * ITEM
            };
            680 => DigestWindow($crate::digest::DigestWindowQuery) -> DigestWindow($crate::digest::DigestWindow), for_shard;
            681 => MissedBy($crate::digest::MissedByQuery) -> MissedBy($crate::digest::MissedBy), thread;
            682 => Digest($crate::digest::DigestQuery) -> Digest($crate::digest::PendingDigest), user;
            683 => Missed($crate::digest::MissedQuery) -> Missed($crate::digest::Missed), thread;
            100 => Name(NameQuery) -> Name(NameAnswer), name;
            101 => Account(AccountQuery) -> Account(AccountAnswer), user;
            102 => SignIns(SignInsQuery) -> SignIns(SignInsAnswer), user;
            103 => Accounts(AccountsQuery) -> Accounts(AccountsAnswer), for_shard;
            200 => NamesToUpgrade(NamesToUpgradeQuery) -> NamesToUpgrade(NamesToUpgrade), for_shard;
            520 => UnindexedUsernames($crate::account_upgrade::UnindexedUsernamesQuery) -> UnindexedUsernames($crate::account_upgrade::UnindexedUsernames), for_shard;
            521 => OutdatedTotp($crate::account_upgrade::OutdatedTotpQuery) -> OutdatedTotp($crate::account_upgrade::OutdatedTotp), for_shard;
            201 => AppDevices(AppDevicesQuery) -> AppDevices(AppDevicesAnswer), for_shard;
            130 => ApiKey(ApiKeyQuery) -> ApiKey(ApiKeyAnswer), user;
            131 => ApiKeys(ApiKeysQuery) -> ApiKeys(ApiKeysAnswer), for_shard;
            132 => App(AppQuery) -> App(AppAnswer), app;
            133 => Apps(AppsQuery) -> Apps(AppsAnswer), for_shard;
            280 => Task($crate::task::TaskQuery) -> Task($crate::task::TaskAnswer), user;
            281 => TaskPart($crate::task::TaskPartQuery) -> TaskPart($crate::task::TaskPartAnswer), user;
            143 => Export(ExportQuery) -> Export(ExportAnswer), user;
            270 => IncomingWebhooks($crate::incoming_webhook::IncomingWebhooksQuery) -> IncomingWebhooks($crate::incoming_webhook::IncomingWebhooks), thread;
            271 => FindIncomingWebhook($crate::incoming_webhook::FindIncomingWebhook) -> FoundIncomingWebhook($crate::incoming_webhook::IncomingWebhooks), thread;
            272 => BotCommands($crate::bot_commands::BotCommandsQuery) -> BotCommands($crate::bot_commands::BotCommandsAnswer), for_shard, |query| query.users.len() * ITEM;
            273 => SendCheck($crate::send_check::SendCheckQuery) -> SendCheck($crate::send_check::SendCheck), thread, |query| query.sends.len() * ITEM;
            400 => AccountInvite($crate::administration::AccountInviteQuery) -> AccountInvite($crate::administration::AccountInviteAnswer), user;
            401 => AccountInvites($crate::administration::AccountInvitesQuery) -> AccountInvites($crate::administration::AccountInvitesAnswer), for_shard;
            402 => FindAccounts($crate::administration::FindAccounts) -> FoundAccounts($crate::administration::FoundAccounts), for_shard, |_| BASE;
            403 => Storage($crate::administration::StorageQuery) -> Storage($crate::administration::StorageUse), for_shard;
            404 => CustomEmoji($crate::custom_emoji::CustomEmojiQuery) -> CustomEmoji($crate::custom_emoji::CustomEmojiList), for_shard;
            405 => EmojiImage($crate::custom_emoji::EmojiImageQuery) -> EmojiImage($crate::custom_emoji::EmojiImage), for_shard;
            700 => DirectoryAccount($crate::people::DirectoryAccountQuery) -> DirectoryAccount($crate::people::DirectoryAccount), user;
            705 => HeldNames($crate::people::HeldNamesQuery) -> HeldNames($crate::people::HeldNames), for_shard, |query| query.names.len() * ITEM;
            701 => Provisioned($crate::people::ProvisionedQuery) -> Provisioned($crate::people::ProvisionedPage), for_shard;
            740 => ScimUsers($crate::scim::ScimUsersQuery) -> ScimUsers($crate::scim::ScimUsers), for_shard;
            150 => Data(DataQuery) -> Data(DataAnswer), user;
            170 => Push(PushQuery) -> Push(PushAnswer), user;
            171 => ToWake(ToWakeQuery) -> ToWake(ToWakeAnswer), thread;
            236 => ToWithdraw(ToWithdrawQuery) -> ToWithdraw(ToWithdrawAnswer), thread;
            160 => Asset(AssetQuery) -> Asset(AssetAnswer), asset;
            161 => AssetRoom(AssetRoomQuery) -> AssetRoom(AssetRoomAnswer), user;
            162 => NamesAsset(NamesAssetQuery) -> NamesAsset(NamesAssetAnswer), thread;
            163 => ReleasedAssets(ReleasedAssetsQuery) -> ReleasedAssets(ReleasedAssetsAnswer), thread;
            237 => SearchMessages($crate::message_search::SearchMessages) -> SearchMessages($crate::message_search::SearchMessagesAnswer), for_shard, |query| {
                query.threads.len() * ITEM + query.criteria.text.len()
            };
            238 => ReadableThreads($crate::message_search::ReadableThreadsQuery) -> ReadableThreads($crate::message_search::ReadableThreads), user;
            240 => Unread(UnreadQuery) -> Unread(UnreadAnswer), for_shard, |query| query.threads.len() * ITEM;
            620 => ActivityItems($crate::activity::ActivityItemsQuery) -> ActivityItems($crate::activity::ActivityItems), for_shard, |query| query.threads.len() * ITEM;
            621 => ReactionsSeen($crate::activity::ReactionsSeenQuery) -> ReactionsSeen($crate::activity::ReactionsSeen), user;
            622 => UnreadPlaces($crate::unread_messages::UnreadPlacesQuery) -> UnreadPlaces($crate::unread_messages::UnreadPlaces), for_shard, |query| query.threads.len() * ITEM;
            623 => UnreadMessages($crate::unread_messages::UnreadMessagesQuery) -> UnreadMessages($crate::unread_messages::UnreadMessages), for_shard, |query| query.threads.len() * ITEM;
            624 => Sidebar($crate::sidebar::SidebarQuery) -> Sidebar($crate::sidebar::Sidebar), user;
            625 => PeopleDirectory($crate::profile::PeopleDirectoryQuery) -> PeopleDirectory(SearchUsersAnswer), for_shard;
            626 => ChannelNaming($crate::channel_names::ChannelNamingQuery) -> ChannelNaming($crate::channel_names::ChannelNaming), thread;
            627 => NameInUse($crate::channel_names::NameInUseQuery) -> NameInUse($crate::channel_names::NameInUse), for_shard, |query| query.name.len();
            241 => Partners(PartnersQuery) -> Partners(PartnersAnswer), for_shard, |query| query.threads.len() * ITEM;
            242 => Accepted(AcceptedQuery) -> Accepted(AcceptedAnswer), for_shard, |query| query.ids() * ITEM;
            840 => SlackApp($crate::slack_app::SlackAppQuery) -> SlackApp($crate::slack_app::FoundSlackApp), webhooks;
            250 => Webhooks($crate::webhook::WebhooksQuery) -> Webhooks($crate::webhook::Registry), webhooks;
            251 => Deliveries($crate::delivery::DeliveriesQuery) -> Deliveries($crate::delivery::Deliveries), for_shard;
            252 => Parcel($crate::delivery::ParcelQuery) -> Parcel(Box<$crate::delivery::Parcel>), job;
            253 => DueParcels($crate::delivery::DueParcelsQuery) -> DueParcels($crate::delivery::Parcels), for_shard;
            254 => Queues($crate::delivery::QueuesQuery) -> Queues($crate::delivery::Queues), for_shard;
            290 => ImportStatus($crate::import::ImportStatusQuery) -> ImportStatus($crate::import::ImportStatus), thread, |query| (query.ids.len() + query.users.len() + query.roots.len()) * ITEM;
            340 => Bans($crate::thread_policy::BansQuery) -> Bans($crate::thread_policy::BansAnswer), thread;
            341 => ThreadInvites($crate::thread_invite::ThreadInvitesQuery) -> ThreadInvites($crate::thread_invite::ThreadInvites), thread;
            342 => JoinRequests($crate::thread_invite::JoinRequestsQuery) -> JoinRequests($crate::thread_invite::JoinRequests), thread;
            343 => InvitePreview($crate::thread_invite::InvitePreviewQuery) -> InvitePreview($crate::thread_invite::InvitePreview), thread;
            344 => ClusterMaxAge($crate::retention::ClusterMaxAgeQuery) -> ClusterMaxAge($crate::thread_policy::MaxAge), webhooks;
            345 => OverdueThreads($crate::retention::OverdueThreadsQuery) -> OverdueThreads($crate::retention::OverdueThreads), for_shard;
            346 => LegalHolds($crate::retention::LegalHoldsQuery) -> LegalHolds($crate::retention::LegalHolds), for_shard;
            580 => PreservedVersions($crate::preserved::PreservedVersionsQuery) -> PreservedVersions($crate::preserved::PreservedVersions), thread;
            581 => PreservedFile($crate::preserved::PreservedFileQuery) -> PreservedFile($crate::preserved::PreservedFile), thread;
            780 => JoinedThreads($crate::compliance::JoinedThreadsQuery) -> JoinedThreads($crate::compliance::JoinedThreads), user;
            781 => ExportedThread($crate::compliance::ExportedThreadQuery) -> ExportedThread($crate::compliance::ExportedThread), thread, |query| query.members.as_ref().map_or(0, Vec::len) * ITEM;
            782 => ExportedVersions($crate::compliance::ExportedVersionsQuery) -> ExportedVersions($crate::compliance::ExportedVersions), thread;
            783 => ExportedVotes($crate::compliance::ExportedVotesQuery) -> ExportedVotes($crate::polls::VotesAnswer), thread;
            784 => Tasks($crate::task::TasksQuery) -> Tasks($crate::task::TaskList), user;
            300 => Extent($crate::split::ExtentQuery) -> Extent($crate::split::ExtentAnswer), for_shard;
            310 => Channels($crate::channel::ChannelsQuery) -> Channels($crate::channel::ChannelsAnswer), for_shard, |query| query.words.len() * ITEM;
            311 => DefaultChannels($crate::channel::DefaultChannelsQuery) -> DefaultChannels($crate::channel::DefaultChannels), for_shard;
            312 => ChannelPreview($crate::channel::ChannelPreviewQuery) -> ChannelPreview($crate::channel::ChannelPreview), thread, |query| query.blocked.len() * ITEM;
            313 => Members($crate::channel::MembersQuery) -> Members($crate::channel::MembersAnswer), thread, |query| query.users.len() * ITEM;
            314 => ChannelBots($crate::channel::ChannelBotsQuery) -> ChannelBots($crate::channel::ChannelBots), thread;
            720 => FindUserGroups($crate::user_groups::FindUserGroups) -> FoundGroups($crate::user_groups::FoundGroups), webhooks, |query| (query.ids.len() + query.keys.len()) * ITEM;
            721 => UserGroups($crate::user_groups::UserGroupsQuery) -> UserGroups($crate::user_groups::GroupPage), webhooks;
            722 => GroupMembers($crate::user_groups::GroupMembersQuery) -> GroupMembers($crate::user_groups::MemberPage), webhooks;
            723 => MemberGroups($crate::user_groups::MemberGroupsQuery) -> MemberGroups($crate::user_groups::MemberGroups), webhooks;
            724 => GroupMentions($crate::user_groups::GroupMentionsQuery) -> GroupMentions($crate::user_groups::GroupMentions), webhooks;
            725 => ParticipantsAmong($crate::user_groups::ParticipantsAmong) -> ParticipantsAmong($crate::user_groups::MemberPage), thread, |query| query.users.len() * ITEM;
            726 => GroupWork($crate::group_sync::GroupWorkQuery) -> GroupWork($crate::group_sync::PendingGroupWork), webhooks;
            727 => Entitlements($crate::group_sync::EntitlementsQuery) -> Entitlements($crate::group_sync::Entitlements), webhooks, |query| query.users.len() * ITEM;
            728 => JoinCandidates($crate::group_sync::JoinCandidatesQuery) -> JoinCandidates($crate::group_sync::JoinCandidates), for_shard, |query| query.users.len() * ITEM;
            729 => GroupJoins($crate::group_sync::GroupJoinsQuery) -> GroupJoins($crate::user_groups::MemberPage), thread;
            730 => ChannelTitles($crate::group_sync::ChannelTitlesQuery) -> ChannelTitles($crate::group_sync::ChannelTitles), for_shard, |query| query.threads.len() * ITEM;
            370 => FilteredHistory($crate::replies::FilteredHistoryQuery) -> FilteredMessages(MessagesAnswer), thread;
            371 => ReplyThread($crate::replies::ReplyThreadQuery) -> ReplyThread($crate::replies::ReplyThread), message;
            372 => ReplyThreads($crate::replies::ReplyThreadsQuery) -> ReplyThreads($crate::replies::ReplyThreadsAnswer), thread;
            373 => Followed($crate::replies::FollowedQuery) -> Followed($crate::replies::ReplyThreadsAnswer), for_shard, |query| query.threads.len() * ITEM;
            374 => OwnDeletions($crate::own_deletions::OwnDeletionsQuery) -> OwnDeletions($crate::own_deletions::OwnDeletionsAnswer), thread;
            375 => WakePage($crate::channel_wake::WakePageQuery) -> WakePage($crate::channel_wake::WakePageAnswer), thread;
            770 => GuestThread($crate::guests::GuestThreadQuery) -> GuestThread($crate::guests::GuestThreadAccepted), thread;
            771 => Sharing($crate::guests::SharingQuery) -> Sharing($crate::guests::UserIds), for_shard, |query| (query.users.len() + query.threads.len()) * ITEM;
            772 => ThreadPeople($crate::guests::ThreadPeopleQuery) -> ThreadPeople($crate::guests::UserIds), for_shard, |query| query.threads.len() * ITEM;
            773 => SearchAmong($crate::guests::SearchAmong) -> SearchAmong(SearchUsersAnswer), for_shard, |query| query.users.len() * ITEM;
            120 => Contacts(ContactsQuery) -> Contacts(ContactsAnswer), user;
            121 => Strangers(StrangersQuery) -> Strangers(StrangersAnswer), for_shard, |query| {
                (query.users.len() + query.threads.len()) * ITEM
            };
        }
    };
}
