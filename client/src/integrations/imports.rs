//! Imports from Slack and Mattermost.
//!
//! Owns: the requests that start one and confirm its proposals.
//! Must not know: how the archive was uploaded, or what is in it.

use super::{Task, post};
use crate::call::from_json;
use crate::endpoints::encoded;
use crate::error::ClientError;
use crate::rest::Rest;
use messenger_proto::asset::AssetId;
use messenger_proto::ids::UserId;
use serde_json::json;

/// The options of an import.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ImportOptions {
    /// A name for the installation that wrote the export. Imports with different sources share no threads.
    pub source: Option<String>,
    /// The only team to import from a Stream file or a tenant's export.
    pub team: Option<String>,
    /// Assigns the export's users, by Slack id, username or email address, to users of the cluster.
    pub users: Vec<(String, UserId)>,
    /// An uploaded file with up to 100,000 more assignments, for a map that does not fit into a request.
    pub user_map: Option<AssetId>,
    /// Proposes, for a user whose address matches no account, the account with the same username.
    pub match_usernames: bool,
    /// Downloads the files that a Slack export only links to.
    pub download_files: bool,
    /// Whether the custom properties of users become profile metadata, which other users can read. `None` stores those of a
    /// Mattermost export, and omits those of a Slack export.
    pub profile_properties: Option<bool>,
    /// Receives a signed request when the task ends.
    pub callback_url: Option<String>,
}

impl Rest {
    /// Starts the import of an uploaded archive. The user must be an admin. If it would change existing accounts, the task
    /// fails with `result.proposals` and lists them in its output; see [`Self::confirm_import`].
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn import(&self, archive: AssetId, options: &ImportOptions, key: &str) -> Result<Task, ClientError> {
        let users: Vec<_> =
            options.users.iter().map(|(name, user)| json!({"name": name, "user_id": user.as_str()})).collect();
        let body = json!({
            "asset_id": archive.to_string(),
            "source": options.source,
            "team": options.team,
            "users": users,
            "match_usernames": options.match_usernames,
            "download_files": options.download_files,
            "callback_url": options.callback_url,
            "user_map_asset_id": options.user_map.map(|file| file.to_string()),
            "profile_properties": options.profile_properties,
        });
        from_json(&self.call(post("/v1/imports", key, &body)?).await?)
    }

    /// Continues an import that has ended with proposals, and returns the new task. Proposals without doubts are accepted unless
    /// `reject` has their `source_id`, and the others only if `accept` has it.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn confirm_import(
        &self,
        task: &str,
        accept: &[String],
        reject: &[String],
        key: &str,
    ) -> Result<Task, ClientError> {
        let (path, body) =
            (format!("/v1/imports/{}/confirmation", encoded(task)), json!({"accept": accept, "reject": reject}));
        from_json(&self.call(post(path, key, &body)?).await?)
    }
}
