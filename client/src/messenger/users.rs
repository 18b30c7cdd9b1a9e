//! Other users.
//!
//! Owns: looking users up by id or name, and blocking them.
//! Must not know: threads.
//! Invariants: the id of an account always means that account, even if another account uses it as a username.

use super::{Messenger, Result};
use crate::accounts::User;
use crate::readable::with_query;
use icu_normalizer::ComposingNormalizer;
use messenger_proto::ids::UserId;
use serde::Deserialize;

/// The maximum number of ids in a request.
const IDS_MAX: usize = 100;
/// The maximum number of pages that are searched for a username. Exact matches are ranked first.
const PAGES_MAX: usize = 10;

/// A page of users.
#[derive(Debug, Clone, Deserialize)]
#[non_exhaustive]
pub struct UserPage {
    /// The best match is first.
    pub users: Vec<User>,
    /// `None` on the last page.
    #[serde(default)]
    pub next_cursor: Option<String>,
}

fn folded(username: &str) -> String {
    ComposingNormalizer::new_nfkc().normalize(username.trim()).to_lowercase()
}

impl Messenger {
    /// Fetches the user's own profile.
    ///
    /// # Errors
    /// The request failed.
    pub async fn me(&self) -> Result<User> {
        self.ensure_open()?;
        Ok(self.rest().read("/v1/users/me".into()).await?)
    }

    /// Fetches the profiles of users. Unknown users are omitted.
    ///
    /// # Errors
    /// A request failed.
    pub async fn users(&self, ids: &[UserId]) -> Result<Vec<User>> {
        self.ensure_open()?;
        let mut users = Vec::new();
        for chunk in ids.chunks(IDS_MAX) {
            let ids: Vec<&str> = chunk.iter().map(UserId::as_str).collect();
            users.extend(self.rest().read::<UserPage>(format!("/v1/users?ids={}", ids.join(","))).await?.users);
        }
        Ok(users)
    }

    /// Searches for users by name.
    ///
    /// # Errors
    /// The request failed.
    pub async fn search_users(&self, words: &str, cursor: Option<&str>) -> Result<UserPage> {
        self.ensure_open()?;
        let query = [("q", Some(words.to_owned())), ("cursor", cursor.map(str::to_owned))];
        Ok(self.rest().read(with_query("/v1/users/search?page_size=100".into(), &query)).await?)
    }

    /// Finds a user by id, or by username in any letter case. Returns `None` if the user does not exist or has opted out of search.
    ///
    /// # Errors
    /// A request failed.
    pub async fn find_user(&self, username_or_id: &str) -> Result<Option<User>> {
        let by_id = match UserId::new(username_or_id.trim()) {
            Ok(id) => self.users(&[id]).await?.pop(),
            Err(_) => None,
        };
        if by_id.as_ref().is_some_and(|user| user.username.is_some()) {
            return Ok(by_id);
        }
        Ok(self.user_named(&folded(username_or_id)).await?.or(by_id))
    }

    async fn user_named(&self, wanted: &str) -> Result<Option<User>> {
        let mut cursor = None;
        for _ in 0..PAGES_MAX {
            let page = match self.search_users(wanted, cursor.as_deref()).await {
                // A text that is too short or too long to search for is not a username.
                Err(error) if error.status() == Some(400) && cursor.is_none() => break,
                page => page?,
            };
            let is_wanted = |user: &User| user.username.as_deref().is_some_and(|name| folded(name) == wanted);
            if let Some(user) = page.users.into_iter().find(is_wanted) {
                return Ok(Some(user));
            }
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
        Ok(None)
    }

    /// Blocks or unblocks a user.
    ///
    /// # Errors
    /// The request failed.
    pub async fn set_blocked(&self, user: &UserId, is_blocked: bool) -> Result<()> {
        self.ensure_open()?;
        Ok(self.rest().set_block(user, is_blocked).await?)
    }
}

#[cfg(test)]
mod tests {
    use super::folded;

    #[test]
    fn usernames_match_in_any_case_and_normal_form() {
        assert_eq!(folded(" Zoe\u{308} "), folded("ZO\u{cb}"));
        assert_eq!(folded("\u{ff21}nn"), "ann");
        assert_ne!(folded("zoe"), folded("zo\u{eb}"));
    }
}
