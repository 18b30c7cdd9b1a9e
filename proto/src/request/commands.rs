//! The table of commands.
//!
//! Owns: each command's entry; [`super`] describes the columns.
//! Must not know: how a command is executed.
//! Invariants: tags are stored and sent between nodes, so a tag is never reused.

/// Passes every command to the macro `$then`.
#[macro_export]
macro_rules! command_table {
    ($then:ident) => {
        $then! {
            1 => CreateThread(CreateThread) -> ThreadReply, Core, thread, of_new_thread;
            2 => AddParticipants(AddParticipants) -> ThreadReply, Core, thread, |op| (op.users.len() + op.requests.len()) * ITEM;
            3 => RemoveParticipant(RemoveParticipant) -> Done, Core, thread;
            2600 => DeleteThread($crate::thread_deletion::DeleteThread) -> Done, ThreadDeletion, thread;
            2601 => RestoreThread($crate::thread_deletion::RestoreThread) -> Done, ThreadDeletion, thread;
            2602 => ContinueThreadDeletion($crate::thread_deletion::ContinueThreadDeletion) -> $crate::retention::RetentionProgress, ThreadDeletion, thread;
            2800 => RestoreMessages($crate::thread_restore::RestoreMessages) -> $crate::thread_restore::RestoredMessages, ThreadRestore, thread, |op| op.batch.weight();
            2801 => RestoreAsset($crate::thread_restore::RestoreAsset) -> Option<KeptAsset>, ThreadRestore, asset, |op| BASE + op.row.parts.len() * ITEM;
            2802 => RebuildThread($crate::thread_restore::RebuildThread) -> Done, ThreadRestore, thread, |op| op.saved.weight();
            2803 => SelectReturningMembers($crate::thread_restore::SelectReturningMembers) -> Done, ThreadRestore, thread, |op| {
                (op.members.len() + op.admins.len() + op.excluded.len()) * ITEM
            };
            2804 => FinishThreadRestore($crate::thread_restore::FinishThreadRestore) -> Done, ThreadRestore, thread;
            2603 => ManageUser($crate::backend::ManageUser) -> ProfileReply, Tenants, user, |op| op.change.as_deref().map_or(0, of_profile_change);
            4 => SendMessage(SendMessage) -> MessageReply, Core, thread, of_sent;
            5 => MarkRead(MarkRead) -> Done, Core, thread;
            6 => Acknowledge(Acknowledge) -> Done, Core, for_shard, |op| op.items.len() * (ITEM + BASE);
            7 => OutboxDelivered(OutboxDelivered) -> Done, Core, for_shard, of_delivered;
            8 => IndexMembership(IndexMembership) -> Option<MemberSnapshot>, Core, user;
            2500 => MakeDormant($crate::dormancy::MakeDormant) -> Done, Dormancy, for_shard, |op| op.requests.len() * BASE;
            2501 => StoreDormant($crate::dormancy::StoreDormant) -> Done, Dormancy, for_shard, $crate::dormancy::StoreDormant::weight;
            9 => Meta(MetaCommand) -> Done, Core, for_shard;
            10 => ClaimKey(ClaimKey) -> Done, Core, for_shard;
            1210 => ReleaseKey($crate::command::ReleaseKey) -> Done, Core, for_shard;
            11 => UpdateThread(UpdateThread) -> ThreadReply, Core, thread, |op| {
                of_change(op.title.as_ref()) + of_change(op.description.as_ref()) + of_change(op.picture.as_ref())
                    + $crate::metadata::size_of(op.metadata.as_ref()) + $crate::precondition::weight(op.if_match.as_ref())
            };
            12 => EditMessage(EditMessage) -> MessageReply, Core, message, $crate::weight::of_edit;
            2120 => UpdateMessage($crate::message_update::UpdateMessage) -> MessageReply, Core, message, $crate::message_update::UpdateMessage::weight;
            13 => DeleteMessage(DeleteMessage) -> Option<$crate::moderation::DeletedMessage>, Core, message;
            2101 => DeleteSystemMessage($crate::system_messages::DeleteSystemMessage) -> Done, Core, message;
            14 => React(React) -> Option<MessageReply>, Core, message;
            15 => Pin(PinMessage) -> Option<PinsReply>, Core, thread;
            640 => Vote($crate::polls::Vote) -> MessageReply, Core, message;
            641 => ClosePoll($crate::polls::ClosePoll) -> MessageReply, Core, message;
            642 => EraseVotes($crate::polls::EraseVotes) -> $crate::retention::RetentionProgress, Core, thread;
            645 => SetLinkPreviews($crate::link_previews::SetLinkPreviews) -> Done, Core, message, |op| {
                $crate::link_previews::weight(&op.previews) + $crate::card::weight(&op.card_pictures)
            };
            646 => RemoveLinkPreview($crate::link_previews::RemoveLinkPreview) -> Done, Core, message;
            820 => WriteStream($crate::streams::WriteStream) -> Option<MessageReply>, Core, message, $crate::streams::WriteStream::weight;
            16 => ExpireMessages(ExpireMessages) -> Done, Core, for_shard, |op| op.due.len() * ITEM;
            660 => SetSaved($crate::later::SetSaved) -> Done, Core, user, |op| op.messages.len() * ITEM;
            661 => CreateReminder($crate::later::CreateReminder) -> $crate::later::Reminder, Core, user;
            662 => SnoozeReminder($crate::later::SnoozeReminder) -> $crate::later::Reminder, Core, user;
            663 => DeleteReminders($crate::later::DeleteReminders) -> Done, Core, user, |op| op.ids.len() * ITEM;
            664 => FireReminder($crate::later::FireReminder) -> Done, Core, user;
            665 => ScheduleMessage($crate::later::ScheduleMessage) -> $crate::later::ScheduledMessage, Core, user, |op| op.content.weight();
            666 => EditScheduled($crate::later::EditScheduled) -> $crate::later::ScheduledMessage, Core, user, |op| {
                of_text(op.change.text.as_ref()) + op.change.mentions.as_ref().map_or(0, Vec::len) * ITEM
            };
            667 => CancelScheduled($crate::later::CancelScheduled) -> Done, Core, user;
            668 => ClaimScheduled($crate::later::ClaimScheduled) -> Option<$crate::later::ClaimedMessage>, Core, user;
            669 => SettleScheduled($crate::later::SettleScheduled) -> Done, Core, user;
            2680 => SetTenantQuota($crate::tenant_usage::SetTenantQuota) -> Done, Tenants, for_shard;
            2681 => ReleaseTenantUser($crate::tenant_usage::ReleaseTenantUser) -> $crate::tenant_usage::TenantUserReleased, Tenants, user;
            670 => SetClusterLimits($crate::thread_limits::SetClusterLimits) -> Done, Core, webhooks;
            750 => ScheduleLdapSync($crate::ldap::ScheduleLdapSync) -> Done, Core, webhooks;
            751 => RequestLdapSync($crate::ldap::RequestLdapSync) -> Done, Core, webhooks;
            752 => StartLdapSync($crate::ldap::StartLdapSync) -> Done, Core, webhooks;
            753 => FinishLdapSync($crate::ldap::FinishLdapSync) -> Done, Core, webhooks, $crate::ldap::FinishLdapSync::weight;
            671 => SetThreadLimits($crate::thread_limits::SetThreadLimits) -> Done, Core, thread;
            40 => SetPrivacy(SetPrivacy) -> Done, Core, user;
            240 => UpdatePrivacy(UpdatePrivacy) -> Done, Core, user;
            20 => PublishKeys(PublishKeys) -> KeyCounts, Core, user, |op| of_keys(&op.keys);
            21 => TakePrekeys(TakePrekeys) -> Bundles, Core, user;
            22 => DeleteDevice(DeleteDevice) -> Done, Core, user;
            23 => ListDevice(ListDevice) -> Done, Core, user;
            2200 => SetResumeId($crate::user_state::SetResumeId) -> Done, Core, user;
            24 => UpdateMemberSnapshot(UpdateMemberSnapshot) -> Done, Core, for_shard, |op| {
                op.threads.len() * ITEM + of_member_snapshot(&op.snapshot)
            };
            25 => MemberSnapshotDelivered(MemberSnapshotDelivered) -> Done, Core, user;
            70 => Suspend(Suspend) -> Done, Core, user;
            71 => FileReport(FileReport) -> ReportReply, Core, reporter, |op| of_text(op.note.as_ref());
            80 => AddJob(NewJob) -> Done, Core, subject, |op| op.payload.len();
            81 => SettleJob(SettleJob) -> Done, Core, for_shard;
            82 => RetryJob(RetryJob) -> Done, Core, job;
            83 => DropJob(DropJob) -> Done, Core, job;
            26 => SetBlock(SetBlock) -> Done, Core, user;
            27 => BeginThread(BeginThread) -> KnownAccess, Core, user;
            28 => TellAccess(TellAccess) -> Done, Core, for_shard;
            2010 => RefreshMembers($crate::member_snapshot::RefreshMembers) -> Done, Core, for_shard;
            110 => UpdateProfile(UpdateProfile) -> ProfileReply, Core, user, of_profile_change;
            111 => BeginProfile(BeginProfile) -> Done, Core, user, |op| of_profile(&op.profile);
            120 => SetThreadSettings(SetThreadSettings) -> Option<ThreadSettingsReply>, Core, thread;
            370 => UpdateReplyThread($crate::replies::UpdateReplyThread) -> Done, Core, message;
            371 => DeleteForUser($crate::own_deletions::DeleteForUser) -> Done, Core, thread, |op| op.messages.len() * ITEM;
            121 => SetContacts(SetContacts) -> Done, Core, user;
            95 => LoadRows(LoadRows) -> Loaded, Core, for_shard, |op| op.rows.len();
            17 => UpdateGap($crate::cold::UpdateGap) -> Done, Core, thread;
            1880 => SetColdPolicy($crate::cold::SetColdPolicy) -> Done, Core, webhooks;
            1881 => ContinueColdSchedule($crate::cold::ContinueColdSchedule) -> Done, Core, webhooks;
            1882 => StartColdPasses($crate::cold::StartColdPasses) -> Done, Core, thread;
            1883 => ContinueColdPass($crate::cold::ContinueColdPass) -> Done, Core, thread;
            1884 => OpenSegment($crate::cold::OpenSegment) -> $crate::cold::OpenedSegment, Core, for_shard;
            1885 => CommitBlocks($crate::cold::CommitBlocks) -> Done, Core, for_shard, |op| op.blocks.len() * 2 * ITEM;
            1886 => RecallBlocks($crate::cold::RecallBlocks) -> Done, Core, for_shard, |op| op.blocks.iter().map(|block| ITEM + block.content.len()).sum::<usize>();
            1887 => DropSegments($crate::cold::DropSegments) -> Done, Core, for_shard, |op| op.segments.len() * ITEM;
            1888 => DiscardBlock($crate::cold::DiscardBlock) -> Done, Core, thread;
            1889 => AdvanceColdHeartbeat($crate::cold::AdvanceColdHeartbeat) -> Done, Core, webhooks;
            1910 => SaveScrubState($crate::scrub::SaveScrubState) -> Done, Core, webhooks, $crate::scrub::SaveScrubState::weight;
            2320 => SaveStorageInventory($crate::scrub::SaveStorageInventory) -> Done, BackupInventory, webhooks, $crate::scrub::SaveStorageInventory::weight;
            2850 => BeginFollowing($crate::standby::BeginFollowing) -> Done, Standby, for_shard;
            2851 => FollowLog($crate::standby::FollowLog) -> $crate::standby::FollowedShard, Standby, for_shard, |op| {
                op.batches.iter().map(|batch| batch.len() + ITEM).sum::<usize>() + op.settled.len() * ITEM
            };
            2852 => PromoteShard($crate::standby::PromoteShard) -> Done, Standby, for_shard;
            2853 => SealShard($crate::standby::SealShard) -> Done, Standby, for_shard;
            2854 => EscrowSecrets($crate::standby::EscrowSecrets) -> Done, Standby, webhooks, |op| op.escrow.ciphertext.len();
            1900 => ResumeDeletions($crate::restore::ResumeDeletions) -> Done, Core, for_shard;
            100 => ClaimName(ClaimName) -> NameHolder, Core, name;
            101 => ReleaseName(ReleaseName) -> Done, Core, name;
            102 => SettleName(SettleName) -> NameSettled, Core, user;
            103 => CreateAccount(CreateAccount) -> Done, Core, user, |op| BASE + of_text(op.account.email.as_ref());
            104 => ChangeAccount(ChangeAccount) -> Done, Core, user, |_| BASE;
            105 => SignIn(SignIn) -> SignedIn, Core, user, |op| of_text(op.device_type.as_ref()) + of_text(op.platform.as_ref());
            106 => RefreshSignIn(RefreshSignIn) -> SignedIn, Core, user;
            107 => EndSignIns(EndSignIns) -> Done, Core, user;
            2350 => IndexProviderSession($crate::provider_sessions::IndexProviderSession) -> Done, ProviderSessions, name;
            2351 => RecordLogout($crate::provider_sessions::RecordLogout) -> Done, ProviderSessions, name;
            2352 => EndProviderSessions($crate::provider_sessions::EndProviderSessions) -> Done, ProviderSessions, user, |op| op.logout.sessions.len() * ITEM;
            2353 => ExpireSessions($crate::provider_sessions::ExpireSessions) -> Done, ProviderSessions, user;
            2354 => StopApiKey($crate::api_key::StopApiKey) -> Done, KeyTakeover, user;
            2355 => RebindApiKey($crate::api_key::RebindApiKey) -> Done, KeyTakeover, user;
            2356 => ReplaceApiKey($crate::api_key::ReplaceApiKey) -> Done, KeyTakeover, user;
            2357 => ReserveMail($crate::mail_ledger::ReserveMail) -> Done, MailDelivery, webhooks;
            2358 => SettleMail($crate::mail_ledger::SettleMail) -> Done, MailDelivery, webhooks, |op| op.error.len();
            2359 => NoteInviteMail($crate::mail_ledger::NoteInviteMail) -> Done, MailDelivery, user, |op| of_text(op.status.error.as_ref());
            700 => Provision($crate::people::Provision) -> Done, Core, user, |op| BASE + 2 * op.person.size();
            705 => ClaimNames($crate::people::ClaimNames) -> Done, Core, for_shard, |op| op.claims.len() * 2 * ITEM;
            706 => CreatePeople($crate::people::CreatePeople) -> Done, Core, for_shard, |op| op.people.iter().map(|one| BASE + 2 * one.person.size()).sum::<usize>();
            701 => SetDeactivated($crate::deactivation::SetDeactivated) -> Done, Core, user;
            920 => SetAccountKind($crate::account_kind::SetAccountKind) -> Done, Core, user;
            2140 => SetServiceAccount($crate::service_accounts::SetServiceAccount) -> Done, Core, user;
            911 => KeepAccessChange($crate::access_changes::KeepAccessChange) -> Done, Core, user;
            2330 => SetLinkRequest($crate::link_requests::SetLinkRequest) -> Done, ProvenIdentities, user, |op| BASE + op.request.as_ref().map_or(0, |request| request.person.size());
            910 => RepairAccount($crate::repair::RepairAccount) -> Done, Core, user, |op| BASE + 2 * op.entry_size();
            430 => UseFactor($crate::two_factor::UseFactor) -> Option<$crate::two_factor::FactorRejected>, Core, user;
            431 => ChangeFactors($crate::two_factor::ChangeFactors) -> Done, Core, user, |_| BASE + 2_048;
            680 => SetMailPreferences($crate::digest::SetMailPreferences) -> Done, Core, user;
            681 => SetDigestWindow($crate::digest::SetDigestWindow) -> Done, Core, for_shard;
            682 => NoteMissed($crate::digest::NoteMissed) -> Done, Core, user;
            683 => FinishDigest($crate::digest::FinishDigest) -> Done, Core, user, |op| op.done.len() * ITEM;
            520 => MarkUsernamesIndexed($crate::account_upgrade::MarkUsernamesIndexed) -> Done, Core, for_shard;
            521 => EncryptTotp($crate::account_upgrade::EncryptTotp) -> Done, Core, user;
            200 => UpgradeNames(UpgradeNames) -> Done, Core, for_shard, of_upgraded_names;
            130 => CreateApiKey(CreateApiKey) -> Done, Core, user, |op| {
                of_text(op.key.name.as_ref()) + of_texts(&op.key.networks)
            };
            131 => DeleteApiKey(DeleteApiKey) -> Done, Core, user;
            132 => NoteApiKeyUse(NoteApiKeyUse) -> Done, Core, user;
            133 => CreateApp(CreateApp) -> Done, Core, app, |op| op.about.name.len() + of_texts(&op.about.redirect_uris);
            134 => DeleteApp(DeleteApp) -> Done, Core, app;
            140 => DeleteUser(DeleteUser) -> Done, Core, user;
            141 => EraseUser(EraseUser) -> LeftToErase, Core, user, |op| (op.released.len() + op.left.len()) * ITEM;
            142 => EraseMember(EraseMember) -> MemberErased, Core, thread;
            280 => BeginTask($crate::task::BeginTask) -> $crate::task::TaskReply, Core, user, $crate::task::BeginTask::size;
            281 => AdvanceTask($crate::task::AdvanceTask) -> Done, Core, user, $crate::task::AdvanceTask::size;
            282 => FinishTask($crate::task::FinishTask) -> Done, Core, user, |op| of_text(op.result.as_ref());
            283 => CancelTask($crate::task::CancelTask) -> $crate::task::TaskReply, Core, user;
            284 => ExpireTask($crate::task::ExpireTask) -> Done, Core, user;
            285 => SendMessages($crate::message_batch::SendMessages) -> $crate::message_batch::SentMessages, Core, thread, $crate::message_batch::SendMessages::weight;
            143 => BeginExport(BeginExport) -> Export, Core, user;
            144 => CountExport(CountExport) -> Done, Core, user;
            270 => CreateIncomingWebhook($crate::incoming_webhook::CreateIncomingWebhook) -> Done, Core, thread, |_| BASE;
            271 => RevokeIncomingWebhook($crate::incoming_webhook::RevokeIncomingWebhook) -> Done, Core, thread;
            272 => SetBotCommands($crate::bot_commands::SetBotCommands) -> Done, Core, user, |op| op.commands.len() * (BASE + ITEM);
            400 => CreateAccountInvite($crate::administration::CreateAccountInvite) -> Done, Core, user, |_| BASE;
            401 => RevokeAccountInvite($crate::administration::RevokeAccountInvite) -> Done, Core, user;
            402 => RedeemAccountInvite($crate::administration::RedeemAccountInvite) -> Done, Core, user;
            403 => ResolveReport($crate::administration::ResolveReport) -> Done, Core, reporter;
            404 => SetCustomEmoji($crate::custom_emoji::SetCustomEmoji) -> Done, Core, for_shard, |op| op.image.as_ref().map_or(0, |image| image.bytes.len());
            150 => ChangeData(ChangeData) -> Done, Core, user, ChangeData::size;
            170 => SetPushTarget(SetPushTarget) -> Done, Core, user, |op| BASE + op.target.address.len();
            171 => DropPushTarget(DropPushTarget) -> Done, Core, user;
            172 => SetPushPreferences(SetPushPreferences) -> Done, Core, user;
            600 => UpdatePushPreferences($crate::message_filter::UpdatePushPreferences) -> Done, Core, user, |op| {
                BASE + op.change.keywords.as_ref().map_or(0, |change| $crate::message_filter::weight(&change.to))
            };
            940 => UpgradeKeywords($crate::message_filter::UpgradeKeywords) -> Done, Core, user, |op| $crate::message_filter::weight(&op.keywords);
            601 => RecordKeywordMatches($crate::channel_wake::RecordKeywordMatches) -> Done, Core, thread, |op| op.users.len() * ITEM;
            173 => Wake(Wake) -> Done, Core, user, |op| op.reached.len() * ITEM;
            174 => EndWake(EndWake) -> Done, Core, user;
            236 => WithdrawNotification(WithdrawNotification) -> Done, Core, user;
            290 => CreateImportedThread($crate::import::CreateImportedThread) -> Done, Core, thread, |op| {
                of_text(op.title.as_ref()) + of_text(op.description.as_ref()) + $crate::metadata::size_of(op.metadata.as_deref())
            };
            291 => PublishImportedThread($crate::import::PublishImportedThread) -> Done, Core, thread, |op| {
                (op.members.len() + op.admins.len()) * ITEM
            };
            292 => ImportMessages($crate::import::ImportMessages) -> Done, Core, thread, |op| {
                op.messages.iter().map($crate::import::ImportedMessage::weight).sum()
            };
            293 => ImportAccount($crate::import::ImportAccount) -> Done, Core, user, |op| {
                BASE + $crate::metadata::size_of(op.create.profile.metadata.as_ref())
            };
            2160 => ImportProfileMetadata($crate::import::ImportProfileMetadata) -> Done, Core, user, |op| op.metadata.size();
            294 => RecordImportedAuthors($crate::import::RecordImportedAuthors) -> Done, Core, for_shard, |op| op.users.len() * ITEM;
            540 => AnnounceImport($crate::import::AnnounceImport) -> Done, Core, thread;
            1150 => AddImportedMembers($crate::import::AddImportedMembers) -> Done, Core, thread, |op| op.members.len() * ITEM;
            2340 => RemoveImportedMembers($crate::import::RemoveImportedMembers) -> Done, ImportMatches, thread, |op| op.members.len() * ITEM;
            541 => MarkImportedGuest($crate::import::MarkImportedGuest) -> Done, Core, user;
            770 => MakeGuest($crate::guests::MakeGuest) -> Done, Core, user;
            771 => PromoteGuest($crate::guests::PromoteGuest) -> Done, Core, user;
            772 => ExpireGuest($crate::guests::ExpireGuest) -> Done, Core, user;
            773 => AdmitGuest($crate::guests::AdmitGuest) -> Done, Core, thread;
            774 => RefreshGroupMember($crate::user_groups::RefreshGroupMember) -> Done, Core, webhooks;
            160 => BeginAsset(BeginAsset) -> KeptAsset, Core, user, |_| BASE;
            161 => ExtendAsset(ExtendAsset) -> KeptAsset, Core, asset, |op| BASE + op.parts.len() * ITEM;
            162 => AttachAsset(AttachAsset) -> Done, Core, asset;
            163 => DetachAsset(DetachAsset) -> Done, Core, asset;
            164 => DeleteAsset(DeleteAsset) -> Done, Core, asset;
            165 => EndAsset(EndAsset) -> Option<KeptAsset>, Core, asset;
            166 => ForgetAsset(ForgetAsset) -> Done, Core, asset;
            168 => ProcessedAsset(ProcessedAsset) -> KeptAsset, Core, asset, |op| BASE + op.parts.len() * ITEM;
            970 => MarkAssetsChecked($crate::asset_repair::MarkAssetsChecked) -> Done, Core, thread;
            167 => ForgetReleasedAssets(ForgetReleasedAssets) -> Done, Core, thread, |op| op.assets.len() * ITEM;
            250 => CreateWebhook($crate::webhook::CreateWebhook) -> Done, Core, webhooks, |op| op.webhook.weight();
            251 => ChangeWebhook($crate::webhook::ChangeWebhook) -> Done, Core, webhooks, |op| BASE + of_text(op.url.as_ref());
            1870 => PutAppHome($crate::app_home::PutAppHome) -> Done, Core, user, |op| op.home.view.len();
            2161 => NameView($crate::view_names::NameView) -> Done, Core, user, |op| op.view.len();
            840 => PutSlackApp($crate::slack_app::PutSlackApp) -> Done, Core, webhooks, |op| op.webhook.weight();
            841 => NoteSlackApp($crate::slack_app::NoteSlackApp) -> Done, Core, webhooks, |op| BASE + of_text(op.verified_url.as_ref());
            2180 => ReplayEvents($crate::webhook::ReplayEvents) -> Done, Core, webhooks;
            252 => DeleteWebhook($crate::webhook::DeleteWebhook) -> Done, Core, webhooks;
            253 => CopyWebhooks($crate::webhook::CopyWebhooks) -> Done, Core, for_shard, |op| {
                op.registry.webhooks.iter().map($crate::webhook::Webhook::weight).sum()
            };
            254 => ScheduleWebhookCheck($crate::webhook::ScheduleWebhookCheck) -> Done, Core, webhooks;
            255 => SettleDeliveries($crate::delivery::SettleDeliveries) -> Done, Core, for_shard, |op| {
                op.outcomes.iter().map(|outcome| BASE + of_text(outcome.response.as_ref())).sum()
            };
            256 => SweepDeliveries($crate::delivery::SweepDeliveries) -> Done, Core, for_shard;
            257 => Redeliver($crate::delivery::Redeliver) -> Option<$crate::delivery::Queued>, Core, job;
            340 => SetRole($crate::thread_policy::SetRole) -> ThreadReply, Core, thread;
            341 => SetRules($crate::thread_policy::SetRules) -> ThreadReply, Core, thread;
            342 => SetBan($crate::thread_policy::SetBan) -> Done, Core, thread;
            343 => CreateThreadInvite($crate::thread_invite::CreateThreadInvite) -> Done, Core, thread, |_| BASE;
            344 => RevokeThreadInvite($crate::thread_invite::RevokeThreadInvite) -> Done, Core, thread;
            345 => AcceptThreadInvite($crate::thread_invite::AcceptThreadInvite) -> Option<ThreadReply>, Core, thread, |op| {
                BASE + $crate::membership_log::weight(op.membership.as_deref())
            };
            860 => AppendMembership($crate::membership_log::AppendMembership) -> Done, Core, thread, |op| op.entry.content.len();
            346 => DecideJoinRequest($crate::thread_invite::DecideJoinRequest) -> Done, Core, thread;
            347 => SetThreadMaxAge($crate::retention::SetThreadMaxAge) -> Done, Core, thread;
            348 => SetClusterMaxAge($crate::retention::SetClusterMaxAge) -> Done, Core, webhooks;
            349 => EraseOldMessages($crate::retention::EraseOldMessages) -> $crate::retention::RetentionProgress, Core, thread;
            350 => ContinueRetention($crate::retention::ContinueRetention) -> Done, Core, webhooks;
            2660 => SetTenantMaxAge($crate::tenant_settings::SetTenantMaxAge) -> Done, Tenants, for_shard;
            2661 => ContinueTenantRetention($crate::tenant_settings::ContinueTenantRetention) -> Done, Tenants, for_shard;
            2662 => EraseTenantSettings($crate::tenant_settings::EraseTenantSettings) -> $crate::retention::RetentionProgress, Tenants, for_shard;
            351 => SetLegalHold($crate::retention::SetLegalHold) -> Done, Core, thread, |op| of_text(op.reason.as_ref());
            2470 => SetUserHold($crate::user_holds::SetUserHold) -> Done, UserHolds, user, |op| of_text(op.reason.as_ref());
            2471 => SetWorkspaceName($crate::workspace::SetWorkspaceName) -> Done, WorkspaceName, webhooks, |op| of_text(op.name.as_ref());
            580 => ErasePreserved($crate::preserved::ErasePreserved) -> $crate::retention::RetentionProgress, Core, thread;
            720 => CreateUserGroup($crate::user_groups::CreateUserGroup) -> Option<$crate::user_groups::MembersChanged>, Core, webhooks, |op| op.fields.weight();
            721 => UpdateUserGroup($crate::user_groups::UpdateUserGroup) -> Option<$crate::user_groups::MembersChanged>, Core, webhooks, |op| op.change.weight();
            722 => DeleteUserGroup($crate::user_groups::DeleteUserGroup) -> Done, Core, webhooks;
            723 => ChangeGroupMembers($crate::user_groups::ChangeGroupMembers) -> Option<$crate::user_groups::MembersChanged>, Core, webhooks, |op| (op.add.len() + op.remove.len()) * ITEM;
            950 => EditUserGroup($crate::user_groups::EditUserGroup) -> Option<$crate::user_groups::MembersChanged>, Core, webhooks, |op| op.change.weight() + (op.add.len() + op.remove.len()) * ITEM;
            724 => SetGroupChannel($crate::user_groups::SetGroupChannel) -> Option<$crate::user_groups::MembersChanged>, Core, webhooks;
            725 => ForgetGroupMember($crate::user_groups::ForgetGroupMember) -> Done, Core, webhooks;
            726 => SettleGroupWork($crate::group_sync::SettleGroupWork) -> Done, Core, webhooks, |op| op.outcomes.len() * BASE;
            727 => FollowGroups($crate::group_sync::FollowGroups) -> $crate::group_sync::GroupsFollowed, Core, thread, |op| (op.join.len() + op.leave.len()) * ITEM;
            728 => SetGroupRole($crate::group_sync::SetGroupRole) -> $crate::group_sync::GroupRoleSet, Core, user;
            300 => PrepareSplit($crate::split::PrepareSplit) -> Done, Core, for_shard;
            301 => CommitSplit($crate::split::CommitSplit) -> Done, Core, for_shard;
            302 => AbortSplit($crate::split::AbortSplit) -> Done, Core, for_shard;
            310 => JoinChannel($crate::channel::JoinChannel) -> ThreadReply, Core, thread;
            620 => MarkReactionsSeen($crate::activity::MarkReactionsSeen) -> Done, Core, user;
            621 => SetSidebar($crate::sidebar::SetSidebar) -> Done, Core, user, $crate::sidebar::SetSidebar::weight;
            622 => ClaimChannelName($crate::channel_names::ClaimChannelName) -> $crate::channel_names::ChannelClaim, Core, name;
            623 => RevokeNamePermits($crate::channel_names::RevokeNamePermits) -> $crate::channel_names::ChannelNaming, Core, thread;
            311 => UpdateChannel($crate::channel::UpdateChannel) -> $crate::channel::ChannelEntry, Core, thread, |op| {
                of_change(op.change.title.as_ref()) + of_change(op.change.description.as_ref())
            };
            258 => QueueTestEvent($crate::delivery::QueueTestEvent) -> Option<$crate::delivery::Queued>, Core, webhooks;
        }
    };
}
