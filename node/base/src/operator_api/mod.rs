//! JSON types of the operators' API.
//!
//! Owns: the shapes, once for who answers and who asks.
//! Must not know: HTTP, how an answer is made or shown.
//! Invariants: who shows an answer as JSON shows it as it came; these are for reading it, and a member that is not known is
//! passed over.

mod accounts;
mod api_keys;
mod apps;
mod audit;
mod backup;
pub mod certificate;
mod cold_history;
mod files;
mod integrations;
mod jobs;
mod mail;
mod moves;
mod nodes;
mod overview;
mod people;
mod redundancy;
mod regions;
mod reports;
mod scrub;
mod senders;
mod settings;
mod signing_secret;
mod slack_apps;
mod splits;
mod status;
mod timelines;
mod user_groups;
mod users;

pub use accounts::{
    AccountCode, AccountList, AccountRequest, AccountRow, GuestRequest, Invitation, InvitationRequest, KindRequest,
    RoleRequest,
};
pub use api_keys::{ApiKeyList, ApiKeyMade, ApiKeyRequest, ApiKeyRevoked, ApiKeyRow};
pub use apps::{AppDeleted, AppList, AppMade, AppRequest, AppRow};
pub use audit::{AuditBatch, AuditEnd, AuditRecords};
pub use backup::{
    BackupSource, BackupSplit, BackupsRow, Hidden, RestoreBegun, RestoreConfirmed, RestoreKnown, RestoreRequest,
    RowsTaken,
};
pub use cold_history::{
    ColdDiscardReport, ColdDiscardRequest, ColdHistoryRequest, ColdHistoryState, ColdHistoryStatus,
};
pub use files::{
    FILES_PER_REQUEST, FileParts, MissingFiles, MissingFilesRequest, OrphanDeletion, OrphanPage, OrphanRow,
    OrphansDeleted, ReferencedFile, ReferencedFiles,
};
pub use integrations::{IntegrationKind, IntegrationList, IntegrationRow, TakenOver, TakeoverRequest};
pub use jobs::{DeadJobRow, DeadJobs, JobChanged, JobKindRow, Jobs, JobsAdded};
pub use mail::MailStatus;
pub use moves::{MoveRow, MoveState, MoveStep, MovesChanged, MovesPlan, MovesRow, PlannedMove, ShardChanged};
pub use nodes::{Finalized, JoinAnswer, JoinPeer, JoinRequest, NodeChanged, NodeHoldings, RecordedSettings};
pub use overview::{Level, Live, NodeLive, Overview, ThreadRow, Trouble};
pub use people::{People, PersonRow};
pub use redundancy::{LearnerRow, RedundancyRow, ReplicaCount, SurvivedFailures};
pub use regions::RegionsRow;
pub use reports::{ReportRow, Reports};
pub use scrub::{ExpectedBackupsRow, RestorableRow, ScrubActivity, ScrubBudgetRow, ScrubPassRow, ScrubStatus};
pub use senders::{FanOut, SenderRow, Senders};
pub use settings::{MissingSections, SettingDifference, SettingValue, SettingsRow};
pub use signing_secret::{RotationRequest, SecretRotated};
pub use slack_apps::{SavedSlackApp, SlackAppCredentials, SlackAppList, SlackAppRow};
pub use splits::{AutoSplitChanged, SplitRow, SplitState, Splits, SplitsRow};
pub use status::{
    ClusterStatus, Demoted, DemotionShipped, MetaRow, NodeRow, NodeStanding, PendingAgeRow, PendingAgesRow, Promoted,
    ReplicaRow, ReplicaRows, Role, ShardRow, StandbyRow,
};
pub use timelines::{
    ConfirmationPreview, ContradictionRow, HistoryChoice, HistoryGroups, HistoryMessages, PostponedJobs,
    PostponedMessage, ReplicaHistories, ReplicaHistory, TimelineRow, group_name,
};
pub use user_groups::{
    UserGroupChannel, UserGroupFields, UserGroupList, UserGroupMembers, UserGroupMembersChange, UserGroupRow,
};
pub use users::{DeletionRequest, SuspendedDevice, UserDeleted, UserState};

/// What a 404 begins with that says that no route has the path, on a node's address for operators and on its other one.
pub const NO_ROUTE: &str = "Nothing has this path.";
