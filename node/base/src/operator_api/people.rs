//! JSON of people, for operators.
//!
//! Owns: what `GET /admin/people` answers.
//! Must not know: how a name is looked up.

use serde::{Deserialize, Serialize};

/// Those whom a name means, or who have some ids.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct People {
    /// Of a name, those whom the cluster knows by it, the one whom it means first; of ids, what each is called.
    pub people: Vec<PersonRow>,
    /// Whether the cluster has accounts. Without them, users are there by being named.
    pub has_accounts: bool,
}

/// Somebody.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PersonRow {
    /// Who it is in threads and tokens.
    pub user_id: String,
    /// What others call it.
    pub username: Option<String>,
    /// Where its mail goes.
    pub email: Option<String>,
    /// Whether it signs in at the cluster itself.
    pub has_account: bool,
    /// `user`, `moderator` or `admin`. It is absent without an account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// Whether the account is neither suspended nor deactivated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_active: Option<bool>,
    /// Whether the account has a local password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub has_password: Option<bool>,
}
