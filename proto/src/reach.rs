//! The slots that each request concerns.
//!
//! Owns: how a shard recognizes a request that was routed by a slot table from before a split.
//! Must not know: which slots a shard owns, or what a request does.
//! Invariants: every entry of the request tables implements [`Reach`], so a new `for_shard` request does not compile until it is
//! listed here. A shard-wide command is idempotent, because it may be rejected after it ran.

use crate::command::{Acknowledge, ClaimKey, Op, OutboxDelivered};
use crate::query::{
    ActivityQuery, ClusterStateQuery, PrivacyQuery, Query, ResumeQuery, SummariesQuery, ThreadCapacityQuery,
};
use crate::request::Routed;
use crate::slot::Slot;
use crate::{
    accounts, api_key, app, bot_commands, delivery, expiry, import, inbox, job, member_snapshot, message_search, meta,
    moderation, mutual_contacts, name_upgrade, profile, restore, split, unread, webhook,
};
use std::iter::{empty, once};

/// The part of a shard that a request reads or writes.
pub trait Reach {
    /// The slots that the shard must own. Other threads and users that the request mentions, such as a viewer, are not included.
    fn slots(&self) -> impl Iterator<Item = Slot>;

    /// Whether the request concerns every slot that its sender believes the shard to own.
    fn is_shard_wide(&self) -> bool {
        false
    }
}

impl<R: Routed> Reach for R {
    fn slots(&self) -> impl Iterator<Item = Slot> {
        once(self.slot())
    }
}

impl Reach for message_search::SearchMessages {
    fn slots(&self) -> impl Iterator<Item = Slot> {
        self.threads.iter().copied().map(Slot::of_thread)
    }

    fn is_shard_wide(&self) -> bool {
        self.public.is_some() && !self.is_explicit
    }
}

impl Reach for crate::backend::BackendThreadsQuery {
    fn slots(&self) -> impl Iterator<Item = Slot> {
        self.among.iter().flatten().copied().map(Slot::of_thread)
    }

    fn is_shard_wide(&self) -> bool {
        self.among.is_none()
    }
}

macro_rules! names_slots {
    ($($request:ty => |$this:pat_param| $slots:expr;)*) => {
        $(impl Reach for $request {
            fn slots(&self) -> impl Iterator<Item = Slot> {
                let $this = self;
                $slots
            }
        })*
    };
}

names_slots! {
    ActivityQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    SummariesQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    ResumeQuery => |query| query.threads.iter().map(|from| Slot::of_thread(from.thread));
    crate::user_state::WakeQuery => |query| query.resume.slots();
    crate::dormancy::DormantCopiesQuery => |query| query.requests.iter().map(|it| Slot::of_thread(it.idle.thread));
    crate::privacy::PresenceMembersQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    crate::replies::FollowedQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    unread::UnreadQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    crate::activity::ActivityItemsQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    crate::unread_messages::UnreadPlacesQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    crate::unread_messages::UnreadMessagesQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    mutual_contacts::PartnersQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    ThreadCapacityQuery => |query| query.users.iter().map(Slot::of_user);
    crate::guests::SharingQuery => |query| query.users.iter().map(Slot::of_user);
    crate::guests::SearchAmong => |query| query.users.iter().map(Slot::of_user);
    crate::guests::ThreadPeopleQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    crate::group_sync::JoinCandidatesQuery => |query| query.users.iter().map(Slot::of_user);
    crate::scim::ScimUsersAmong => |query| query.users.iter().map(Slot::of_user);
    crate::group_sync::ChannelTitlesQuery => |query| query.threads.iter().copied().map(Slot::of_thread);
    PrivacyQuery => |query| query.users.iter().map(Slot::of_user);
    profile::ProfilesQuery => |query| query.users.iter().map(Slot::of_user);
    bot_commands::BotCommandsQuery => |query| query.users.iter().map(Slot::of_user);
    mutual_contacts::AcceptedQuery => |query| query.users.iter().map(|of| Slot::of_user(&of.user));
    inbox::StrangersQuery => |query| query.users.iter().map(Slot::of_user);
    crate::people::HeldNamesQuery => |query| query.names.iter().map(|name| Slot::of(&name.0));

    crate::people::ClaimNames => |op| op.claims.iter().map(Routed::slot);
    crate::people::CreatePeople => |op| op.people.iter().map(Routed::slot);
    Acknowledge => |op| op.items.iter().map(|item| Slot::of_thread(item.thread));
    crate::dormancy::MakeDormant => |op| op.requests.iter().map(|request| Slot::of_thread(request.idle.thread));
    crate::dormancy::StoreDormant => |op| op.copies.iter().map(|copy| Slot::of_user(&copy.user));
    OutboxDelivered => |op| {
        op.rows.iter().map(|row| row.thread).chain(op.members.iter().map(|new| new.thread)).map(Slot::of_thread)
    };
    expiry::ExpireMessages => |op| op.due.iter().map(|due| Slot::of_thread(due.thread));
    member_snapshot::UpdateMemberSnapshot => |op| op.threads.iter().copied().map(Slot::of_thread);
    job::SettleJob => |op| once(op.place.id.slot());
    crate::cold::OpenSegment => |op| [op.first, op.last].into_iter().map(Slot::of_thread);
    crate::cold::CommitBlocks => |op| op.blocks.iter().map(|block| Slot::of_thread(block.span.thread));
    crate::cold::RecallBlocks => |op| op.blocks.iter().map(|block| Slot::of_thread(block.span.thread));
    crate::timeline::LostEventQuery => |query| once(Slot::from_low_bits(query.slot as u16));
    crate::cold::KnownSegmentsQuery => |query| once(Slot::from_low_bits(query.slot as u16));
    name_upgrade::UpgradeNames => |op| op.users.iter().map(|of| &of.user).chain([&op.last]).map(Slot::of_user);
    import::RecordImportedAuthors => |op| op.users.iter().map(Slot::of_user);
    delivery::SettleDeliveries => |op| op.outcomes.iter().map(|outcome| outcome.id.slot());

    // These concern the group itself, whatever slots it owns.
    crate::digest::DigestWindowQuery => |_| empty();
    crate::digest::SetDigestWindow => |_| empty();
    ClusterStateQuery => |_| empty();
    meta::MetaCommand => |_| empty();
    split::ExtentQuery => |_| empty();
    split::PrepareSplit => |_| empty();
    split::CommitSplit => |_| empty();
    split::AbortSplit => |_| empty();
}

macro_rules! shard_wide {
    ($($request:ty,)*) => {
        $(impl Reach for $request {
            fn slots(&self) -> impl Iterator<Item = Slot> {
                empty()
            }

            fn is_shard_wide(&self) -> bool {
                true
            }
        })*
    };
}

shard_wide! {
    crate::thread_deletion::DeletedThreadsQuery,
    crate::channel::ChannelsQuery,
    crate::channel::DefaultChannelsQuery,
    moderation::ReportsQuery,
    crate::retention::OverdueThreadsQuery,
    crate::retention::LegalHoldsQuery,
    crate::user_holds::UserHoldsQuery,
    crate::user_holds::HeldPairsQuery,
    crate::tenant_settings::EraseTenantSettings,
    job::JobCountsQuery,
    job::DeadJobsQuery,
    job::WaitingJobsQuery,
    profile::SearchUsers,
    profile::PeopleDirectoryQuery,
    crate::channel_names::NameInUseQuery,
    accounts::AccountsQuery,
    crate::backend::ExportedUsersQuery,
    crate::access_changes::OpenAccessChangesQuery,
    crate::link_requests::OpenLinkRequestsQuery,
    crate::people::ProvisionedQuery,
    crate::account_upgrade::UnindexedUsernamesQuery,
    crate::account_upgrade::OutdatedTotpQuery,
    crate::administration::AccountInvitesQuery,
    api_key::StoppedApiKeysQuery,
    crate::administration::FindAccounts,
    crate::administration::StorageQuery,
    crate::tenant_usage::TenantUsageQuery,
    crate::tenant_usage::TenantIdsQuery,
    crate::tenant_usage::TenantRemainsQuery,
    crate::scim::ScimUsersQuery,
    name_upgrade::NamesToUpgradeQuery,
    crate::message_filter::OutdatedKeywordsQuery,
    crate::asset_repair::UncheckedAssetsQuery,
    crate::cold::ColdCandidatesQuery,
    crate::cold::ColdUsageQuery,
    crate::cold::DueSegmentsQuery,
    crate::cold::SegmentBlocksQuery,
    crate::cold::NextSegmentQuery,
    crate::scrub::StoredFilesQuery,
    crate::cold::DropSegments,
    app::AppDevicesQuery,
    app::AppsQuery,
    delivery::DeliveriesQuery,
    delivery::DueParcelsQuery,
    delivery::QueuesQuery,

    // The sender of a claim chooses its slot, and the command does not name it.
    ClaimKey,
    crate::command::ReleaseKey,
    member_snapshot::TellAccess,
    member_snapshot::RefreshMembers,
    restore::LoadRows,
    restore::ResumeDeletions,
    crate::standby::BeginFollowing,
    crate::standby::FollowLog,
    crate::standby::PromoteShard,
    crate::standby::SealShard,
    crate::account_upgrade::MarkUsernamesIndexed,
    webhook::CopyWebhooks,
    delivery::SweepDeliveries,
}

impl Reach for api_key::ApiKeysQuery {
    fn slots(&self) -> impl Iterator<Item = Slot> {
        self.user.iter().map(Slot::of_user)
    }

    fn is_shard_wide(&self) -> bool {
        self.user.is_none()
    }
}

impl Reach for crate::retention::ErasableQuery {
    fn slots(&self) -> impl Iterator<Item = Slot> {
        self.thread.into_iter().map(Slot::of_thread)
    }

    fn is_shard_wide(&self) -> bool {
        self.thread.is_none()
    }
}

macro_rules! define_reach {
    ($request:ident: $($variant:ident)*) => {
        impl $request {
            /// Whether every one of [`Reach::slots`] is in the extent.
            #[must_use]
            pub fn is_within(&self, extent: &split::Extent) -> bool {
                match self {
                    $(Self::$variant(request) => request.slots().all(|slot| extent.contains(slot)),)*
                }
            }

            /// See [`Reach::is_shard_wide`].
            #[must_use]
            pub fn is_shard_wide(&self) -> bool {
                match self {
                    $(Self::$variant(request) => request.is_shard_wide(),)*
                }
            }
        }
    };
}

macro_rules! reach_of_commands {
    ($($tag:literal => $variant:ident($op:ty) -> $reply:ty, $feature:ident, $key:ident $(, $weight:expr)?;)*) => {
        define_reach!(Op: $($variant)*);
    };
}
crate::command_table!(reach_of_commands);

macro_rules! reach_of_queries {
    ($($tag:literal => $variant:ident($query:ty) -> $answer:ident($content:ty), $feature:ident, $key:ident $(, $weight:expr)?;)*) => {
        define_reach!(Query: $($variant)*);
    };
}
crate::query_table!(reach_of_queries);
