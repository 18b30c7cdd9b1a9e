//! The table of replicated features.
//!
//! Owns: the name of each feature, the cluster version that enables it, and its description for operators. The gates of commands and
//! queries, the help of `cluster finalize` and the upgrade page are derived from it.
//! Must not know: which version is active.
//! Invariants: the table has two versions, so a new one replaces the features of its predecessor with [`Feature::Core`]. A released
//! version never gains a feature, which `node/scripts/wire_schema.py` checks.

use crate::error::Refusal;
use crate::version::Version;

macro_rules! features {
    ($($version:literal => { $($name:ident: $summary:literal,)* })*) => {
        /// A change to logs, rows or the peer protocol that an older binary would handle incorrectly.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Feature { $($(#[doc = $summary] $name,)*)* }

        impl Feature {
            /// Every feature, in order of version.
            pub const ALL: &'static [Self] = &[$($(Self::$name,)*)*];

            /// The version that enables it.
            #[must_use]
            pub const fn version(self) -> Version {
                match self { $($(Self::$name => Version($version),)*)* }
            }

            /// A sentence for operators.
            #[must_use]
            pub fn summary(self) -> &'static str {
                match self { $($(Self::$name => $summary,)*)* }
            }
        }

        /// The first version of the table.
        pub(crate) const OLDEST: Version = {
            let [oldest, ..] = [$($version),*];
            Version(oldest)
        };

        /// The last version of the table.
        pub(crate) const NEWEST: Version = {
            let [.., newest] = [$($version),*];
            Version(newest)
        };
    };
}

features! {
    11 => {
        Core: "Everything that the oldest supported version has.",
        Compatible: "Additions that are never replicated and that older nodes can ignore, such as a new statistic.",
    }
    12 => {
        Timelines: "A restore, a recovery or a detected rollback starts a timeline, which waits for an operator's confirmation. A device from another history receives a `reload` frame.",
        Standby: "A cluster can follow the continuous backup of another as a standby, and can be demoted for a switchover that loses nothing.",
        BackupInventory: "The cluster records which backups should exist, and alerts if one is missing. A file or segment that fails to be read is reported at once.",
        ScrubBudget: "The scrubber checks often that objects exist, and reads their contents within a monthly budget.",
        ProvenIdentities: "Admins decide link requests, users can link a SAML identity, a dismissed identity stays known, and a directory's change of an address is recorded for review.",
        ImportMatches: "An admin confirms an import's matches to existing accounts, and a later import removes the members who have left.",
        ProviderSessions: "A session from an identity provider has a maximum age, and the provider can end it.",
        KeyTakeover: "Admins see the integrations that depend on an admin or have stopped, and can take them over.",
        MailDelivery: "Nodes share the mail server's limits, and admins see which invitations were sent and why mail fails.",
        AgeDelay: "The cluster status lists the pending maximum ages of threads.",
        ChannelAuthority: "Joining an empty channel grants no admin role, and only a server admin can change a maximum age that a server admin set.",
        KeyDelivery: "A maximum age keeps a group's key messages until the messages that need them are erased, and a user's devices are notified of each other's verifications.",
        MutualGroups: "Mutual contacts are counted only through the groups of the user who searches.",
        MessageAuthors: "A report records the author of its message, and moderators can revoke any incoming webhook.",
        UserHolds: "A legal hold can cover all present and future one-to-one threads of a user.",
        AuditSearch: "Admins can search the audit log, and the record of a deletion names the message's author and thread.",
        WorkspaceName: "The workspace's name is a setting of the cluster, which does not depend on a channel.",
        DeviceSync: "A user's devices are notified when the user blocks someone or reads a message request.",
        ClearedPosition: "Every node reports up to which message hiding a thread has cleared it.",
        PartialCounts: "Unread counts that stopped at a limit are marked as partial on every node.",
        Dormancy: "A user's shard stores the state of the user's idle threads, so a reconnect, the thread list and the unread counts skip their shards.",
        LargeChannels: "A channel can have 1,000,000 members and can hide them, and a large one announces only their number.",
        ReplyRuns: "Unread counts skip long runs of replies that mention no one.",
        Tenants: "A token or a key can name a tenant, whose users, threads and files are isolated. A key with the `backend` scope manages them, and a user's role can restrict the user.",
        ThreadDeletion: "A thread can be deleted, and is erased a day later unless it is restored or under a legal hold.",
        ThreadRestore: "An operator can restore chosen threads from a backup into the running cluster.",
        SharedHistory: "A new member of a server-readable group can be given its earlier messages.",
        RefreshRetry: "A refresh token stays valid until a token that was issued for it is used, so a lost response does not sign the device out.",
        ArchivedTyping: "Typing indicators are not delivered in an archived channel.",
    }
}

impl Version {
    /// Whether this version includes a feature.
    #[must_use]
    pub const fn has(self, feature: Feature) -> bool {
        self.0 >= feature.version().0
    }

    /// Checks that this version includes a feature.
    ///
    /// # Errors
    /// `unavailable`, with the version that the feature requires.
    pub fn require(self, feature: Feature) -> Result<(), Refusal> {
        if self.has(feature) { Ok(()) } else { Err(feature.inactive()) }
    }

    /// The features that this version adds to the previous one, as the lines of a list.
    pub fn additions(self) -> impl Iterator<Item = String> {
        let added = Feature::ALL.iter().filter(move |feature| self > Self::FLOOR && feature.version() == self);
        added.map(|feature| format!("- {}", feature.summary()))
    }
}

impl Feature {
    /// The error for a request that needs this feature before its version is active.
    #[must_use]
    pub fn inactive(self) -> Refusal {
        Refusal::needs_version(self.version())
    }
}
