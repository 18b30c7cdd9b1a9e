//! The table of guest access for each operation, GraphQL root field and client frame.
//!
//! Owns: that table. To add an operation, add its id to one list here, and extend `tests/tests/organization/guests` if the
//! operation is [`GuestAccess::Scoped`].
//! Must not know: how a use case limits what a guest sees; see [`messenger_service::actor::Actor::is_guest`].
//! Invariants: anything that is not listed is refused to guests, and fails a test.

use crate::routes::operation::Operation;
use std::collections::HashMap;
use std::sync::LazyLock;

/// What a guest may do with an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GuestAccess {
    /// It takes no token, so it is the same for everyone.
    Public,
    /// It concerns only the caller's own account and settings, or data that names no person or thread.
    Own,
    /// Its use case limits it to the guest's threads and the people in them.
    Scoped,
    /// It fails with `forbidden`.
    Refused,
}

impl GuestAccess {
    /// The value of `x-guests` in the API description.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Public => "public",
            Self::Own => "own",
            Self::Scoped => "scoped",
            Self::Refused => "refused",
        }
    }
}

/// Every operation under these paths needs a role or a key, which a guest cannot have.
const STAFF_PATHS: &[&str] = &["/v1/admin", "/v1/backend", "/v1/moderation"];

/// The operations that are [`GuestAccess::Public`].
#[rustfmt::skip]
const PUBLIC: &[&str] = &[
    "register", "login", "refreshToken", "completeSignIn", "startPasskeySignIn", "signInWithPasskey", "forgotPassword",
    "resetPassword",
    "listProviders", "startProviderSignIn", "signInByProvider", "getSamlMetadata", "receiveSamlResponse",
    "receiveLogoutToken", "receiveSamlLogout", "receiveSamlLogoutRedirect",
    "oauthMetadata", "oauthAuthorize", "oauthDecide", "oauthSignIn", "oauthSignedIn", "oauthSignedInForm", "oauthToken",
    "oauthRevoke", "oauthRegister", "oauthResourceMetadata", "listAssetLinks",
    "postToIncomingWebhook", "postToIncomingWebhookUrl", "showUnsubscribePage", "unsubscribeFromDigests",
    "openapi", "asyncapi", "docs", "livez", "readyz",
];

/// The operations that are [`GuestAccess::Own`].
#[rustfmt::skip]
const OWN: &[&str] = &[
    "getMe", "updateMe", "deleteMe", "logout", "listSessions", "endSession", "changePassword", "getEmail",
    "changeEmail", "verifyEmail",
    "getTwoFactor", "confirmIdentity", "startFactorSetup", "addFactor", "removeFactor", "replaceRecoveryCodes",
    "getOwnAccess", "undoOwnRelink",
    "listIdentities", "linkIdentity", "unlinkIdentity", "listApiKeys", "revokeApiKey", "listApps", "removeApp",
    "getCommands",
    "deleteDevice", "publishKeys", "countKeys", "listData", "changeData",
    "getPrivacy", "setPrivacy", "getContacts", "setContacts", "listBlocks", "block", "unblock", "getSidebar",
    "setSidebar",
    "registerForNotifications", "endNotifications", "getNotificationWebKey", "sendTestNotification",
    "getNotificationPreferences", "setNotificationPreferences", "updateNotificationPreferences", "getMailPreferences",
    "updateMailPreferences",
    "beginExport", "downloadExport", "getTask", "cancelTask", "downloadTaskOutput",
    "uploadAsset", "createUpload", "markInboxSeen", "snoozeReminder", "deleteReminder", "updateScheduledMessage",
    "cancelScheduledMessage",
    "getCapabilities", "getWorkspace", "listCustomEmoji", "downloadCustomEmoji",
];

/// The operations that are [`GuestAccess::Scoped`].
#[rustfmt::skip]
const SCOPED: &[&str] = &[
    "createThread", "listThreads", "getThread", "updateThreadSettings", "listParticipants", "removeParticipant",
    "updateParticipant", "getThreadLimits", "getThreadRetention", "listThreadDevices", "listThreadCommands", "runCommand",
    "getMembershipLog", "appendToMembershipLog",
    "getChannel", "previewChannel",
    "sendMessage", "sendMessages", "listMessages", "listDirectMessages", "getMessage", "editMessage", "deleteMessage",
    "listEdits", "listRecipients", "markRead", "addReaction", "removeReaction", "listPins", "addPin", "removePin",
    "removeLinkPreview", "voteInPoll", "closePoll", "listPollVotes", "getReplyThread", "updateReplyThread",
    "listReplyThreads", "listFollowedReplyThreads", "deleteMessagesForMe", "listMessagesDeletedForMe",
    "clickCard", "createInteraction",
    "getStream", "appendToStream", "finishStream", "stopStream",
    "listInstalledApps", "getAppHome", "reportAppEvent", "runShortcut",
    "getUnread", "listUnreadMessages", "listInbox", "searchMessages",
    "listSavedMessages", "saveMessage", "unsaveMessage", "listReminders", "createReminder", "scheduleMessage",
    "listScheduledMessages",
    "getUser", "getUserNamedBatch", "listUsers", "searchUsers", "listUserDirectory", "getPresence", "listDevices",
    "takeKeys", "claimKeys", "report",
    "downloadAsset", "deleteAsset", "getUpload", "continueUpload", "endUpload",
    "connect", "listEvents", "acknowledgeEvents", "queryGraphql", "executeGraphql",
];

/// The operations that are [`GuestAccess::Refused`], besides those under [`STAFF_PATHS`].
#[rustfmt::skip]
const REFUSED: &[&str] = &[
    "listChannels", "joinChannel", "updateChannel",
    "addParticipants", "updateThread", "updateThreadRules", "updateThreadLimits", "setThreadRetention", "listBans",
    "previewThreadRetention",
    "banUser", "unbanUser", "exportThread", "deleteThread", "restoreThread", "listDeletedThreads",
    "createThreadInvite", "listThreadInvites", "revokeThreadInvite", "previewThreadInvite", "acceptThreadInvite",
    "listJoinRequests", "approveJoinRequest", "deleteJoinRequest",
    "listIncomingWebhooks", "createIncomingWebhook", "revokeIncomingWebhook", "setCommands",
    "createWebhook", "listWebhooks", "getWebhook", "updateWebhook", "deleteWebhook", "rotateWebhookSecret",
    "testWebhook", "listWebhookDeliveries", "getWebhookDelivery", "resendWebhookDelivery", "listWebhookDeadLetters",
    "replayWebhookDeadLetters", "replayWebhookEvents", "pollWebhookRequests", "reportWebhookResults",
    "respondToInteraction", "updateForm", "sendPrivateMessage", "createCommandToken",
    "createUsers", "beginImport", "confirmImport",
    "listUserGroups", "getUserGroup", "listUserGroupMembers",
];

/// The GraphQL root fields that a guest may use. Each is limited like the operation that it counts as.
#[rustfmt::skip]
const SCOPED_FIELDS: &[&str] = &[
    "me", "user", "conversations", "conversation", "channel", "message", "searchUsers", "searchMessages",
    "sendMessage", "editMessage", "editEncryptedMessage", "updateMessageMetadata", "deleteMessage", "addReaction",
    "removeReaction", "markRead", "markUnread", "deleteMessagesForMe", "followReplyThread", "unfollowReplyThread",
    "createConversation", "leaveConversation", "updatePresence", "setTyping",
    "messageAdded", "messageUpdated", "presenceChanged", "typingIndicator",
];

/// The GraphQL root fields whose operations are refused.
const REFUSED_FIELDS: &[&str] = &["channels", "joinChannel"];

/// The client frames that a guest may send. A connection follows only the threads of its user.
const SCOPED_FRAMES: &[&str] =
    &["auth", "client_ack", "pong", "send", "append", "read", "delivered", "typing", "presence", "subscribe", "watch"];

const OPERATIONS: [(&[&str], GuestAccess); 4] = [
    (PUBLIC, GuestAccess::Public),
    (OWN, GuestAccess::Own),
    (SCOPED, GuestAccess::Scoped),
    (REFUSED, GuestAccess::Refused),
];

static BY_ID: LazyLock<HashMap<&str, GuestAccess>> = LazyLock::new(|| {
    OPERATIONS.into_iter().flat_map(|(ids, access)| ids.iter().map(move |id| (*id, access))).collect()
});

fn listed(operation: &Operation) -> Option<GuestAccess> {
    let is_under = |prefix: &&str| {
        operation.path.strip_prefix(*prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    if STAFF_PATHS.iter().any(is_under) { Some(GuestAccess::Refused) } else { BY_ID.get(operation.id).copied() }
}

impl Operation {
    /// What a guest may do with it.
    pub(crate) fn guest_access(&self) -> GuestAccess {
        listed(self).unwrap_or(GuestAccess::Refused)
    }
}

/// What a guest may do with a GraphQL root field, if it is listed.
#[must_use]
pub fn of_field(name: &str) -> Option<GuestAccess> {
    if SCOPED_FIELDS.contains(&name) {
        return Some(GuestAccess::Scoped);
    }
    REFUSED_FIELDS.contains(&name).then_some(GuestAccess::Refused)
}

/// Whether a guest may send the client frame with this `t`.
#[must_use]
pub fn allows_frame(kind: &str) -> bool {
    SCOPED_FRAMES.contains(&kind)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::routes::all;
    use crate::routes::operation::{Access, READ};

    #[test]
    fn every_operation_states_what_a_guest_may_do() {
        let unlisted: Vec<_> = all().filter(|operation| listed(operation).is_none()).map(|it| it.id).collect();
        assert!(unlisted.is_empty(), "add these operations to a list in guest_access.rs: {unlisted:?}");
        for operation in all() {
            let takes_no_token = matches!(operation.access, Access::Open | Access::Anyone);
            assert_eq!(operation.guest_access() == GuestAccess::Public, takes_no_token, "{}", operation.id);
            // These check their tokens themselves, without the middleware that refuses guests.
            let is_own_check = operation.access == Access::Later;
            assert!(!is_own_check || operation.guest_access() == GuestAccess::Scoped, "{}", operation.id);
        }
    }

    #[test]
    fn the_guest_table_lists_existing_operations_once() {
        let ids: Vec<&str> = OPERATIONS.iter().flat_map(|(ids, _)| ids.iter().copied()).collect();
        assert_eq!(ids.len(), BY_ID.len());
        let unknown: Vec<_> = ids.into_iter().filter(|id| all().all(|operation| operation.id != *id)).collect();
        assert!(unknown.is_empty(), "{unknown:?}");
    }

    #[test]
    fn what_is_not_listed_is_refused_to_guests() {
        let operation = Operation { id: "unlisted", path: "/v1/administrators", ..READ };
        assert_eq!((listed(&operation), operation.guest_access()), (None, GuestAccess::Refused));
        assert_eq!((of_field("unlisted"), allows_frame("unlisted")), (None, false));
    }

    #[test]
    fn every_client_frame_states_what_a_guest_may_do() {
        let kinds: Vec<_> = crate::openapi::client_frame_kinds().collect();
        assert!(kinds.iter().all(|kind| allows_frame(kind)), "add the new frame to guest_access.rs: {kinds:?}");
        assert_eq!(kinds.len(), SCOPED_FRAMES.len());
    }
}
