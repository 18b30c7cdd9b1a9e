//! JSON of accounts, for operators.
//!
//! Owns: what `/admin/accounts` and `/admin/invitations` take and answer.
//! Must not know: how accounts are kept.

use crate::api::time::Rfc3339;
use serde::{Deserialize, Serialize};

/// Accounts of all shards, in an order of the cluster's own. Who shows them as they came reads rows as raw JSON.
#[derive(Debug, Serialize, Deserialize)]
pub struct AccountList<Row = AccountRow> {
    /// The page.
    pub accounts: Vec<Row>,
    /// Where the next page begins, if there is more.
    pub next_cursor: Option<String>,
}

/// An account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "the fields of a JSON object")]
pub struct AccountRow {
    /// Who it is in threads and tokens.
    pub user_id: String,
    /// What others call it.
    pub username: Option<String>,
    /// What it calls itself.
    pub display_name: Option<String>,
    /// Where its mail goes.
    pub email: Option<String>,
    /// Whether mail is known to arrive there.
    pub email_verified: bool,
    /// `user`, `moderator` or `admin`.
    pub role: String,
    /// Whether it is a bot.
    pub is_bot: bool,
    /// Whether it is a service account. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_service: bool,
    /// Whether it is a guest.
    #[serde(default)]
    pub is_guest: bool,
    /// When the guest is deactivated, or was.
    #[serde(default)]
    pub guest_expires_at: Option<Rfc3339>,
    /// When it was made.
    pub created_at: Rfc3339,
    /// Whether an operator or a moderator keeps it out.
    pub suspended: bool,
    /// Whether the account has a password or a linked sign-in provider.
    pub can_sign_in: bool,
    /// When the account was deactivated. Absent for an active account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deactivated_at: Option<Rfc3339>,
}

/// An account to be made.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct AccountRequest {
    /// What others call it.
    pub username: String,
    /// Where its mail goes.
    pub email: Option<String>,
    /// What it calls itself.
    pub display_name: Option<String>,
    /// `user`, `moderator` or `admin`; `user` if it is left out.
    pub role: Option<String>,
    /// A program's, which signs in by API keys alone: no code is made.
    pub bot: bool,
    /// A guest, who sees only the threads that they are added to.
    pub guest: bool,
}

/// The body of `POST /admin/accounts/{account}/kind`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KindRequest {
    /// `person` or `bot`.
    pub kind: String,
}

/// A code that sets a password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountCode {
    /// Whose.
    pub user_id: String,
    /// To be given to the person alone; a program has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub code: String,
}

/// What somebody may do on the whole cluster from now on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RoleRequest {
    /// `user`, `moderator` or `admin`.
    pub role: String,
}

/// The expiry of a guest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct GuestRequest {
    /// The seconds until the guest is deactivated, or `None` if the guest does not expire.
    pub seconds: Option<u32>,
}

/// For how long an invitation is good.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InvitationRequest {
    /// Seconds, a year at most.
    pub seconds: u64,
}

/// An invitation, which makes one account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    /// To be given to the person who is invited.
    pub invitation: String,
    /// When it runs out.
    pub expires_at: Rfc3339,
}
