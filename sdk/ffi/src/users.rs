//! Users.
//!
//! Owns: the exported records and calls of the user directory, and blocking.
//! Must not know: sessions.

use crate::client::Client;
use crate::convert::{convert_all, parse, parse_all};
use crate::error::Result;
use messenger_client::accounts;

/// A user.
#[derive(uniffi::Record)]
#[allow(clippy::struct_field_names, reason = "the names of the HTTP API")]
pub struct User {
    pub user_id: String,
    pub username: Option<String>,
    pub display_name: Option<String>,
}

impl From<accounts::User> for User {
    fn from(user: accounts::User) -> Self {
        Self { user_id: user.user_id, username: user.username, display_name: user.display_name }
    }
}

/// A page of users.
#[derive(uniffi::Record)]
pub struct UserPage {
    pub users: Vec<User>,
    pub next_cursor: Option<String>,
}

#[uniffi::export]
impl Client {
    /// Returns the signed-in user.
    pub async fn me(&self) -> Result<User> {
        self.call(|messenger| async move { Ok(messenger.me().await?.into()) }).await
    }

    /// Returns the users with these ids.
    pub async fn users(&self, ids: Vec<String>) -> Result<Vec<User>> {
        let ids = parse_all(&ids)?;
        self.call(|messenger| async move { Ok(convert_all(messenger.users(&ids).await?)) }).await
    }

    /// Looks up a user by exact username or id.
    pub async fn find_user(&self, username_or_id: String) -> Result<Option<User>> {
        self.call(|messenger| async move { Ok(messenger.find_user(&username_or_id).await?.map(User::from)) }).await
    }

    /// Searches the user directory.
    pub async fn search_users(&self, words: String, cursor: Option<String>) -> Result<UserPage> {
        let page =
            self.call(|messenger| async move { Ok(messenger.search_users(&words, cursor.as_deref()).await?) }).await?;
        Ok(UserPage { users: convert_all(page.users), next_cursor: page.next_cursor })
    }

    /// Blocks or unblocks a user.
    pub async fn set_blocked(&self, user: String, is_blocked: bool) -> Result<()> {
        let user = parse(&user)?;
        self.call(move |messenger| async move { Ok(messenger.set_blocked(&user, is_blocked).await?) }).await
    }
}
