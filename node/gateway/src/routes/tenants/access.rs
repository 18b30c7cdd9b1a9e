//! The table of the operations that a tenant's users and a backend key may call.
//!
//! Owns: that table, and enforcing it. GraphQL fields count as the operations that they mirror.
//! Must not know: how a use case limits itself to a tenant.
//! Invariants: an operation that is not listed is refused in a tenant and to a backend, and fails a test. The tests in
//! `tests/tests/tenants` call every operation from another tenant.

use crate::routes::operation::{Access, Operation, Programs};
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode;
use std::collections::HashSet;
use std::sync::LazyLock;

/// What an operation does in a tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TenantAccess {
    /// It takes no token, so it has no tenant.
    Public,
    /// It concerns only the caller's tenant.
    Scoped,
    /// It fails with `missing_scope`.
    Refused,
}

impl TenantAccess {
    /// The value of `x-tenants` in the API description.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Public => "public",
            Self::Scoped => "scoped",
            Self::Refused => "refused",
        }
    }
}

/// The operations for a tenant's users. A backend calls them only with `Messenger-User`, because it is never a member.
#[rustfmt::skip]
const USERS: &[&str] = &[
    "getMe", "updateMe", "deleteMe", "listApiKeys", "revokeApiKey", "getCommands", "setCommands",
    "deleteDevice", "publishKeys", "countKeys", "takeKeys", "claimKeys", "listData", "changeData",
    "getPrivacy", "setPrivacy", "getContacts", "setContacts", "listBlocks", "block", "unblock", "getSidebar", "setSidebar",
    "registerForNotifications", "endNotifications", "getNotificationWebKey", "sendTestNotification",
    "getNotificationPreferences", "setNotificationPreferences", "updateNotificationPreferences",
    "beginExport",
    "createThread", "listThreads", "updateThreadSettings", "listThreadDevices", "listThreadCommands", "runCommand",
    "getMembershipLog", "appendToMembershipLog", "joinChannel", "exportThread",
    "createThreadInvite", "previewThreadInvite", "acceptThreadInvite", "createIncomingWebhook",
    "listDirectMessages", "markRead", "addReaction", "removeReaction", "addPin", "removePin", "removeLinkPreview",
    "voteInPoll", "closePoll", "updateReplyThread", "listFollowedReplyThreads", "deleteMessagesForMe",
    "listMessagesDeletedForMe",
    "clickCard", "createInteraction", "respondToInteraction", "updateForm", "sendPrivateMessage", "createCommandToken",
    "getStream", "appendToStream", "finishStream", "stopStream",
    "getUnread", "listUnreadMessages", "listInbox", "markInboxSeen", "searchMessages",
    "listSavedMessages", "saveMessage", "unsaveMessage", "listReminders", "createReminder", "snoozeReminder",
    "deleteReminder", "scheduleMessage", "listScheduledMessages", "updateScheduledMessage", "cancelScheduledMessage",
    "getPresence", "report",
    "connect", "listEvents", "acknowledgeEvents",
    // These list what exists outside tenants, and are empty in a tenant. Clients call them when they start.
    "listInstalledApps", "listUserGroups", "getWorkspace",
];

/// The operations for both a tenant's users and a backend.
#[rustfmt::skip]
const SHARED: &[&str] = &[
    "getCapabilities", "getTask", "cancelTask", "downloadTaskOutput",
    "downloadExport",
    "getThread", "updateThread", "deleteThread", "restoreThread", "listDeletedThreads",
    "listParticipants", "addParticipants", "removeParticipant", "updateParticipant", "updateThreadRules",
    "getThreadLimits", "updateThreadLimits", "getThreadRetention", "setThreadRetention", "previewThreadRetention",
    "listBans", "banUser", "unbanUser", "listThreadInvites", "revokeThreadInvite", "listJoinRequests",
    "approveJoinRequest", "deleteJoinRequest", "listIncomingWebhooks", "revokeIncomingWebhook",
    "listChannels", "getChannel", "previewChannel", "updateChannel",
    "sendMessage", "sendMessages", "listMessages", "getMessage", "editMessage", "deleteMessage", "listEdits",
    "listRecipients", "listPins", "listPollVotes", "getReplyThread", "listReplyThreads",
    "getUser", "getUserNamedBatch", "listUsers", "searchUsers", "listUserDirectory", "listDevices",
    "uploadAsset", "createUpload", "getUpload", "continueUpload", "endUpload", "downloadAsset", "deleteAsset",
    "listCustomEmoji", "downloadCustomEmoji",
    "queryGraphql", "executeGraphql",

    "createWebhook", "listWebhooks", "getWebhook", "updateWebhook", "deleteWebhook", "rotateWebhookSecret", "testWebhook",
    "listWebhookDeliveries", "getWebhookDelivery", "resendWebhookDelivery", "listWebhookDeadLetters",
    "replayWebhookDeadLetters", "replayWebhookEvents", "pollWebhookRequests", "reportWebhookResults",
];

/// The operations of admins and moderators that are limited to the caller's tenant, and that a backend may therefore call.
#[rustfmt::skip]
const STAFF: &[&str] = &[
    "listReports", "resolveReport", "reopenReport", "getReportContext", "downloadReportedFile",
    "moderateMessage", "moderateIncomingWebhook",
    "listLegalHolds", "placeLegalHold", "releaseLegalHold", "listPreservedMessages", "downloadPreservedFile",
    "listUserHolds", "placeUserHold", "releaseUserHold", "listUserHoldThreads",
    "createComplianceExport", "listComplianceExports", "downloadComplianceExport",
    "getAnyThreadRetention", "setAnyThreadRetention", "previewAnyThreadRetention",
    // In a tenant, these concern the tenant's maximum age. A backend without a tenant can only read the cluster's.
    "getClusterRetention", "setClusterRetention", "previewClusterRetention",
    "putCustomEmoji", "deleteCustomEmoji",
    "beginImport",
];

/// The operations that concern built-in accounts, directories or Slack apps, which exist only outside tenants. Any other under
/// `/v1/admin`, `/v1/moderation` and `/scim` is refused too.
#[cfg(test)]
#[rustfmt::skip]
const REFUSED: &[&str] = &[
    "logout", "listSessions", "endSession", "changePassword", "getEmail", "changeEmail", "verifyEmail",
    "getTwoFactor", "confirmIdentity", "startFactorSetup", "addFactor", "removeFactor", "replaceRecoveryCodes",
    "getOwnAccess", "undoOwnRelink", "listIdentities", "linkIdentity", "unlinkIdentity", "listApps", "removeApp",
    "getMailPreferences", "updateMailPreferences", "createUsers", "getUserGroup", "listUserGroupMembers",
    "getAppHome", "reportAppEvent", "runShortcut",

    "confirmImport",
];

/// The operations that a key for all tenants may call without naming one, even with `auth.require_tenant`.
#[rustfmt::skip]
const ACROSS_TENANTS: &[&str] = &[
    "getCapabilities", "listTenants",
    // An import of several tenants, with its archive and its task.
    "beginImport", "uploadAsset", "createUpload", "getUpload", "continueUpload", "endUpload", "deleteAsset",
    "getTask", "cancelTask", "downloadTaskOutput",
    // The handler of `createWebhook` requires `all_tenants`.
    "createWebhook", "listWebhooks", "getWebhook", "updateWebhook", "deleteWebhook", "rotateWebhookSecret", "testWebhook",
    "listWebhookDeliveries", "getWebhookDelivery", "resendWebhookDelivery", "listWebhookDeadLetters",
    "replayWebhookDeadLetters", "replayWebhookEvents", "pollWebhookRequests", "reportWebhookResults",
];

static FOR_USERS: LazyLock<HashSet<&str>> = LazyLock::new(|| USERS.iter().copied().collect());
static FOR_BACKEND: LazyLock<HashSet<&str>> = LazyLock::new(|| SHARED.iter().chain(STAFF).copied().collect());

impl Operation {
    /// Whether a backend key may call it without acting for a user.
    pub(crate) fn admits_backend(&self) -> bool {
        self.programs == Programs::BackendKeys || FOR_BACKEND.contains(self.id)
    }

    /// Whether a backend may call it without a tenant when `auth.require_tenant` is set.
    pub(crate) fn spans_tenants(&self) -> bool {
        ACROSS_TENANTS.contains(&self.id)
    }

    /// What it does in a tenant.
    pub(crate) fn tenant_access(&self) -> TenantAccess {
        if matches!(self.access, Access::Open | Access::Anyone) {
            TenantAccess::Public
        } else if FOR_USERS.contains(self.id) || self.admits_backend() {
            TenantAccess::Scoped
        } else {
            TenantAccess::Refused
        }
    }
}

/// Rejects an operation that is not listed for the caller.
pub(crate) fn check(identity: &Identity, operation: &Operation) -> Result<(), ApiError> {
    let user = &identity.user;
    if user.is_plain() || operation.admits_backend() {
        return Ok(());
    }
    match operation.tenant_access() {
        TenantAccess::Refused => Err(unavailable(identity)),
        _ if user.is_backend() => {
            let detail = "Only a user can call this operation. Name one in the Messenger-User header.";
            Err(ApiError::new(ErrorCode::MissingScope, detail))
        }
        _ => Ok(()),
    }
}

/// The error for a caller in a tenant, or a backend, who requests what exists only for other users.
pub(crate) fn unavailable(identity: &Identity) -> ApiError {
    let detail = if identity.user.is_backend() {
        "A backend key cannot call this operation."
    } else {
        "This operation is not available in a tenant."
    };
    ApiError::new(ErrorCode::MissingScope, detail)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::routes::all;
    use crate::routes::operation::READ;

    #[test]
    fn every_operation_states_its_rule_in_a_tenant() {
        let is_staff =
            |path: &str| ["/v1/admin", "/v1/moderation", "/scim"].iter().any(|start| path.starts_with(start));
        let unlisted: Vec<_> = all()
            .filter(|it| it.tenant_access() == TenantAccess::Refused && !is_staff(it.path) && !REFUSED.contains(&it.id))
            .map(|it| it.id)
            .collect();
        assert!(unlisted.is_empty(), "add these operations to a list in tenants/access.rs: {unlisted:?}");
    }

    #[test]
    fn the_tenant_table_lists_existing_operations_once() {
        let ids = [USERS, SHARED, STAFF, REFUSED].concat();
        assert_eq!(ids.len(), ids.iter().collect::<HashSet<_>>().len());
        let unknown: Vec<_> = ids.into_iter().filter(|id| all().all(|operation| operation.id != *id)).collect();
        assert!(unknown.is_empty(), "{unknown:?}");
        assert_eq!(all().filter(|it| it.spans_tenants() && it.admits_backend()).count(), ACROSS_TENANTS.len());
    }

    #[test]
    fn what_is_not_listed_is_refused_in_a_tenant_and_to_a_backend() {
        let operation = Operation { id: "unlisted", ..READ };
        assert_eq!((operation.tenant_access(), operation.admits_backend()), (TenantAccess::Refused, false));
    }
}
