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
            1 => CreateThread(CreateThread) -> ThreadReply, thread, of_new_thread;
            2 => AddParticipants(AddParticipants) -> ThreadReply, thread, |op| (op.users.len() + op.requests.len()) * ITEM;
            3 => RemoveParticipant(RemoveParticipant) -> Done, thread;
            4 => SendMessage(SendMessage) -> MessageReply, thread, of_sent;
            5 => MarkRead(MarkRead) -> Done, thread;
            6 => Acknowledge(Acknowledge) -> Done, for_shard, |op| op.items.len() * (ITEM + BASE);
            7 => OutboxDelivered(OutboxDelivered) -> Done, for_shard, of_delivered;
            8 => IndexMembership(IndexMembership) -> Option<MemberSnapshot>, user;
            9 => Meta(MetaCommand) -> Done, for_shard;
            10 => ClaimKey(ClaimKey) -> Done, for_shard;
            11 => UpdateThread(UpdateThread) -> ThreadReply, thread, |op| {
                of_change(op.title.as_ref()) + of_change(op.description.as_ref()) + of_change(op.picture.as_ref())
                    + $crate::metadata::size_of(op.metadata.as_ref())
            };
            12 => EditMessage(EditMessage) -> MessageReply, message, |op| {
                op.ciphertext.len() + of_sealed(op.envelopes.as_ref()) + of_text(op.reason.as_ref())
                    + of_text(op.card.as_ref())
            };
            13 => DeleteMessage(DeleteMessage) -> Done, message;
            14 => React(React) -> Option<MessageReply>, message;
            15 => Pin(PinMessage) -> Option<PinsReply>, thread;
            640 => Vote($crate::polls::Vote) -> MessageReply, message;
            641 => ClosePoll($crate::polls::ClosePoll) -> MessageReply, message;
            642 => EraseVotes($crate::polls::EraseVotes) -> $crate::retention::RetentionProgress, thread;
            645 => SetLinkPreviews($crate::link_previews::SetLinkPreviews) -> Done, message, |op| {
                $crate::link_previews::weight(&op.previews) + $crate::card::weight(&op.card_pictures)
            };
            646 => RemoveLinkPreview($crate::link_previews::RemoveLinkPreview) -> Done, message;
            820 => WriteStream($crate::streams::WriteStream) -> Option<MessageReply>, message, $crate::streams::WriteStream::weight;
            16 => ExpireMessages(ExpireMessages) -> Done, for_shard, |op| op.due.len() * ITEM;
            660 => SetSaved($crate::later::SetSaved) -> Done, user, |op| op.messages.len() * ITEM;
            661 => CreateReminder($crate::later::CreateReminder) -> $crate::later::Reminder, user;
            662 => SnoozeReminder($crate::later::SnoozeReminder) -> $crate::later::Reminder, user;
            663 => DeleteReminders($crate::later::DeleteReminders) -> Done, user, |op| op.ids.len() * ITEM;
            664 => FireReminder($crate::later::FireReminder) -> Done, user;
            665 => ScheduleMessage($crate::later::ScheduleMessage) -> $crate::later::ScheduledMessage, user, |op| op.content.weight();
            666 => EditScheduled($crate::later::EditScheduled) -> $crate::later::ScheduledMessage, user, |op| {
                of_text(op.change.text.as_ref()) + op.change.mentions.as_ref().map_or(0, Vec::len) * ITEM
            };
            667 => CancelScheduled($crate::later::CancelScheduled) -> Done, user;
            668 => ClaimScheduled($crate::later::ClaimScheduled) -> Option<$crate::later::ClaimedMessage>, user;
            669 => SettleScheduled($crate::later::SettleScheduled) -> Done, user;
            670 => SetClusterLimits($crate::thread_limits::SetClusterLimits) -> Done, webhooks;
            750 => ScheduleLdapSync($crate::ldap::ScheduleLdapSync) -> Done, webhooks;
            751 => RequestLdapSync($crate::ldap::RequestLdapSync) -> Done, webhooks;
            752 => StartLdapSync($crate::ldap::StartLdapSync) -> Done, webhooks;
            753 => FinishLdapSync($crate::ldap::FinishLdapSync) -> Done, webhooks, $crate::ldap::FinishLdapSync::weight;
            671 => SetThreadLimits($crate::thread_limits::SetThreadLimits) -> Done, thread;
            40 => SetPrivacy(SetPrivacy) -> Done, user;
            240 => UpdatePrivacy(UpdatePrivacy) -> Done, user;
            20 => PublishKeys(PublishKeys) -> KeyCounts, user, |op| of_keys(&op.keys);
            21 => TakePrekeys(TakePrekeys) -> Bundles, user;
            22 => DeleteDevice(DeleteDevice) -> Done, user;
            23 => ListDevice(ListDevice) -> Done, user;
            24 => UpdateMemberSnapshot(UpdateMemberSnapshot) -> Done, for_shard, |op| {
                op.threads.len() * ITEM + of_member_snapshot(&op.snapshot)
            };
            25 => MemberSnapshotDelivered(MemberSnapshotDelivered) -> Done, user;
            70 => Suspend(Suspend) -> Done, user;
            71 => FileReport(FileReport) -> ReportReply, reporter, |op| of_text(op.note.as_ref());
            80 => AddJob(NewJob) -> Done, subject, |op| op.payload.len();
            81 => SettleJob(SettleJob) -> Done, for_shard;
            82 => RetryJob(RetryJob) -> Done, job;
            83 => DropJob(DropJob) -> Done, job;
            26 => SetBlock(SetBlock) -> Done, user;
            27 => BeginThread(BeginThread) -> KnownAccess, user;
            28 => TellAccess(TellAccess) -> Done, for_shard;
            110 => UpdateProfile(UpdateProfile) -> ProfileReply, user, of_profile_change;
            111 => BeginProfile(BeginProfile) -> Done, user, |op| of_profile(&op.profile);
            120 => SetThreadSettings(SetThreadSettings) -> Option<ThreadSettingsReply>, thread;
            370 => UpdateReplyThread($crate::replies::UpdateReplyThread) -> Done, message;
            371 => DeleteForUser($crate::own_deletions::DeleteForUser) -> Done, thread, |op| op.messages.len() * ITEM;
            121 => SetContacts(SetContacts) -> Done, user;
            95 => LoadRows(LoadRows) -> Loaded, for_shard, |op| op.rows.len();
            100 => ClaimName(ClaimName) -> NameHolder, name;
            101 => ReleaseName(ReleaseName) -> Done, name;
            102 => SettleName(SettleName) -> NameSettled, user;
            103 => CreateAccount(CreateAccount) -> Done, user, |op| BASE + of_text(op.account.email.as_ref());
            104 => ChangeAccount(ChangeAccount) -> Done, user, |_| BASE;
            105 => SignIn(SignIn) -> SignedIn, user, |op| of_text(op.device_type.as_ref()) + of_text(op.platform.as_ref());
            106 => RefreshSignIn(RefreshSignIn) -> SignedIn, user;
            107 => EndSignIns(EndSignIns) -> Done, user;
            700 => Provision($crate::people::Provision) -> Done, user, |op| BASE + 2 * op.person.size();
            705 => ClaimNames($crate::people::ClaimNames) -> Done, for_shard, |op| op.claims.len() * 2 * ITEM;
            706 => CreatePeople($crate::people::CreatePeople) -> Done, for_shard, |op| op.people.iter().map(|one| BASE + 2 * one.person.size()).sum::<usize>();
            701 => SetDeactivated($crate::deactivation::SetDeactivated) -> Done, user;
            430 => UseFactor($crate::two_factor::UseFactor) -> Option<$crate::two_factor::FactorRejected>, user;
            431 => ChangeFactors($crate::two_factor::ChangeFactors) -> Done, user, |_| BASE + 2_048;
            680 => SetMailPreferences($crate::digest::SetMailPreferences) -> Done, user;
            681 => SetDigestWindow($crate::digest::SetDigestWindow) -> Done, for_shard;
            682 => NoteMissed($crate::digest::NoteMissed) -> Done, user;
            683 => FinishDigest($crate::digest::FinishDigest) -> Done, user, |op| op.done.len() * ITEM;
            520 => MarkUsernamesIndexed($crate::account_upgrade::MarkUsernamesIndexed) -> Done, for_shard;
            521 => EncryptTotp($crate::account_upgrade::EncryptTotp) -> Done, user;
            200 => UpgradeNames(UpgradeNames) -> Done, for_shard, of_upgraded_names;
            130 => CreateApiKey(CreateApiKey) -> Done, user, |op| {
                of_text(op.key.name.as_ref()) + of_texts(&op.key.networks)
            };
            131 => DeleteApiKey(DeleteApiKey) -> Done, user;
            132 => NoteApiKeyUse(NoteApiKeyUse) -> Done, user;
            133 => CreateApp(CreateApp) -> Done, app, |op| op.about.name.len() + of_texts(&op.about.redirect_uris);
            134 => DeleteApp(DeleteApp) -> Done, app;
            140 => DeleteUser(DeleteUser) -> Done, user;
            141 => EraseUser(EraseUser) -> LeftToErase, user, |op| (op.released.len() + op.left.len()) * ITEM;
            142 => EraseMember(EraseMember) -> MemberErased, thread;
            280 => BeginTask($crate::task::BeginTask) -> $crate::task::TaskReply, user, $crate::task::BeginTask::size;
            281 => AdvanceTask($crate::task::AdvanceTask) -> Done, user, $crate::task::AdvanceTask::size;
            282 => FinishTask($crate::task::FinishTask) -> Done, user, |op| of_text(op.result.as_ref());
            283 => CancelTask($crate::task::CancelTask) -> $crate::task::TaskReply, user;
            284 => ExpireTask($crate::task::ExpireTask) -> Done, user;
            285 => SendMessages($crate::message_batch::SendMessages) -> $crate::message_batch::SentMessages, thread, $crate::message_batch::SendMessages::weight;
            143 => BeginExport(BeginExport) -> Export, user;
            144 => CountExport(CountExport) -> Done, user;
            270 => CreateIncomingWebhook($crate::incoming_webhook::CreateIncomingWebhook) -> Done, thread, |_| BASE;
            271 => RevokeIncomingWebhook($crate::incoming_webhook::RevokeIncomingWebhook) -> Done, thread;
            272 => SetBotCommands($crate::bot_commands::SetBotCommands) -> Done, user, |op| op.commands.len() * (BASE + ITEM);
            400 => CreateAccountInvite($crate::administration::CreateAccountInvite) -> Done, user, |_| BASE;
            401 => RevokeAccountInvite($crate::administration::RevokeAccountInvite) -> Done, user;
            402 => RedeemAccountInvite($crate::administration::RedeemAccountInvite) -> Done, user;
            403 => ResolveReport($crate::administration::ResolveReport) -> Done, reporter;
            404 => SetCustomEmoji($crate::custom_emoji::SetCustomEmoji) -> Done, for_shard, |op| op.image.as_ref().map_or(0, |image| image.bytes.len());
            150 => ChangeData(ChangeData) -> Done, user, ChangeData::size;
            170 => SetPushTarget(SetPushTarget) -> Done, user, |op| BASE + op.target.address.len();
            171 => DropPushTarget(DropPushTarget) -> Done, user;
            172 => SetPushPreferences(SetPushPreferences) -> Done, user;
            600 => UpdatePushPreferences($crate::message_filter::UpdatePushPreferences) -> Done, user, |op| {
                BASE + op.change.keywords.as_ref().map_or(0, |change| $crate::message_filter::weight(&change.to))
            };
            601 => RecordKeywordMatches($crate::channel_wake::RecordKeywordMatches) -> Done, thread, |op| op.users.len() * ITEM;
            173 => Wake(Wake) -> Done, user, |op| op.reached.len() * ITEM;
            174 => EndWake(EndWake) -> Done, user;
            236 => WithdrawNotification(WithdrawNotification) -> Done, user;
            290 => CreateImportedThread($crate::import::CreateImportedThread) -> Done, thread, |op| {
                of_text(op.title.as_ref()) + of_text(op.description.as_ref())
            };
            291 => PublishImportedThread($crate::import::PublishImportedThread) -> Done, thread, |op| {
                (op.members.len() + op.admins.len()) * ITEM
            };
            292 => ImportMessages($crate::import::ImportMessages) -> Done, thread, |op| {
                op.messages.iter().map($crate::import::ImportedMessage::weight).sum()
            };
            293 => ImportAccount($crate::import::ImportAccount) -> Done, user, |_| BASE;
            294 => RecordImportedAuthors($crate::import::RecordImportedAuthors) -> Done, for_shard, |op| op.users.len() * ITEM;
            540 => AnnounceImport($crate::import::AnnounceImport) -> Done, thread;
            541 => MarkImportedGuest($crate::import::MarkImportedGuest) -> Done, user;
            770 => MakeGuest($crate::guests::MakeGuest) -> Done, user;
            771 => PromoteGuest($crate::guests::PromoteGuest) -> Done, user;
            772 => ExpireGuest($crate::guests::ExpireGuest) -> Done, user;
            773 => AdmitGuest($crate::guests::AdmitGuest) -> Done, thread;
            774 => RefreshGroupMember($crate::user_groups::RefreshGroupMember) -> Done, webhooks;
            160 => BeginAsset(BeginAsset) -> KeptAsset, user, |_| BASE;
            161 => ExtendAsset(ExtendAsset) -> KeptAsset, asset, |op| BASE + op.parts.len() * ITEM;
            162 => AttachAsset(AttachAsset) -> Done, asset;
            163 => DetachAsset(DetachAsset) -> Done, asset;
            164 => DeleteAsset(DeleteAsset) -> Done, asset;
            165 => EndAsset(EndAsset) -> Option<KeptAsset>, asset;
            166 => ForgetAsset(ForgetAsset) -> Done, asset;
            168 => ProcessedAsset(ProcessedAsset) -> KeptAsset, asset, |op| BASE + op.parts.len() * ITEM;
            167 => ForgetReleasedAssets(ForgetReleasedAssets) -> Done, thread, |op| op.assets.len() * ITEM;
            250 => CreateWebhook($crate::webhook::CreateWebhook) -> Done, webhooks, |op| op.webhook.weight();
            251 => ChangeWebhook($crate::webhook::ChangeWebhook) -> Done, webhooks, |op| BASE + of_text(op.url.as_ref());
            840 => PutSlackApp($crate::slack_app::PutSlackApp) -> Done, webhooks, |op| op.webhook.weight();
            841 => NoteSlackApp($crate::slack_app::NoteSlackApp) -> Done, webhooks, |op| BASE + of_text(op.verified_url.as_ref());
            252 => DeleteWebhook($crate::webhook::DeleteWebhook) -> Done, webhooks;
            253 => CopyWebhooks($crate::webhook::CopyWebhooks) -> Done, for_shard, |op| {
                op.registry.webhooks.iter().map($crate::webhook::Webhook::weight).sum()
            };
            254 => ScheduleWebhookCheck($crate::webhook::ScheduleWebhookCheck) -> Done, webhooks;
            255 => SettleDeliveries($crate::delivery::SettleDeliveries) -> Done, for_shard, |op| {
                op.outcomes.iter().map(|outcome| BASE + of_text(outcome.response.as_ref())).sum()
            };
            256 => SweepDeliveries($crate::delivery::SweepDeliveries) -> Done, for_shard;
            257 => Redeliver($crate::delivery::Redeliver) -> Option<$crate::delivery::Queued>, job;
            340 => SetRole($crate::thread_policy::SetRole) -> ThreadReply, thread;
            341 => SetRules($crate::thread_policy::SetRules) -> ThreadReply, thread;
            342 => SetBan($crate::thread_policy::SetBan) -> Done, thread;
            343 => CreateThreadInvite($crate::thread_invite::CreateThreadInvite) -> Done, thread, |_| BASE;
            344 => RevokeThreadInvite($crate::thread_invite::RevokeThreadInvite) -> Done, thread;
            345 => AcceptThreadInvite($crate::thread_invite::AcceptThreadInvite) -> Option<ThreadReply>, thread, |_| BASE;
            346 => DecideJoinRequest($crate::thread_invite::DecideJoinRequest) -> Done, thread;
            347 => SetThreadMaxAge($crate::retention::SetThreadMaxAge) -> Done, thread;
            348 => SetClusterMaxAge($crate::retention::SetClusterMaxAge) -> Done, webhooks;
            349 => EraseOldMessages($crate::retention::EraseOldMessages) -> $crate::retention::RetentionProgress, thread;
            350 => ContinueRetention($crate::retention::ContinueRetention) -> Done, webhooks;
            351 => SetLegalHold($crate::retention::SetLegalHold) -> Done, thread, |op| of_text(op.reason.as_ref());
            580 => ErasePreserved($crate::preserved::ErasePreserved) -> $crate::retention::RetentionProgress, thread;
            720 => CreateUserGroup($crate::user_groups::CreateUserGroup) -> Option<$crate::user_groups::MembersChanged>, webhooks, |op| op.fields.weight();
            721 => UpdateUserGroup($crate::user_groups::UpdateUserGroup) -> Option<$crate::user_groups::MembersChanged>, webhooks, |op| op.change.weight();
            722 => DeleteUserGroup($crate::user_groups::DeleteUserGroup) -> Done, webhooks;
            723 => ChangeGroupMembers($crate::user_groups::ChangeGroupMembers) -> Option<$crate::user_groups::MembersChanged>, webhooks, |op| (op.add.len() + op.remove.len()) * ITEM;
            724 => SetGroupChannel($crate::user_groups::SetGroupChannel) -> Option<$crate::user_groups::MembersChanged>, webhooks;
            725 => ForgetGroupMember($crate::user_groups::ForgetGroupMember) -> Done, webhooks;
            726 => SettleGroupWork($crate::group_sync::SettleGroupWork) -> Done, webhooks, |op| op.outcomes.len() * BASE;
            727 => FollowGroups($crate::group_sync::FollowGroups) -> $crate::group_sync::GroupsFollowed, thread, |op| (op.join.len() + op.leave.len()) * ITEM;
            728 => SetGroupRole($crate::group_sync::SetGroupRole) -> $crate::group_sync::GroupRoleSet, user;
            300 => PrepareSplit($crate::split::PrepareSplit) -> Done, for_shard;
            301 => CommitSplit($crate::split::CommitSplit) -> Done, for_shard;
            302 => AbortSplit($crate::split::AbortSplit) -> Done, for_shard;
            310 => JoinChannel($crate::channel::JoinChannel) -> ThreadReply, thread;
            620 => MarkReactionsSeen($crate::activity::MarkReactionsSeen) -> Done, user;
            621 => SetSidebar($crate::sidebar::SetSidebar) -> Done, user, $crate::sidebar::SetSidebar::weight;
            622 => ClaimChannelName($crate::channel_names::ClaimChannelName) -> $crate::channel_names::ChannelClaim, name;
            623 => RevokeNamePermits($crate::channel_names::RevokeNamePermits) -> $crate::channel_names::ChannelNaming, thread;
            311 => UpdateChannel($crate::channel::UpdateChannel) -> $crate::channel::ChannelEntry, thread, |op| {
                of_change(op.change.title.as_ref()) + of_change(op.change.description.as_ref())
            };
            258 => QueueTestEvent($crate::delivery::QueueTestEvent) -> Option<$crate::delivery::Queued>, webhooks;
        }
    };
}
