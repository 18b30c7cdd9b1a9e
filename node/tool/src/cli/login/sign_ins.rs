//! Sign-ins that the terminal keeps.
//!
//! Owns: the files that they lie in, and going on with one.
//! Must not know: how anybody signs in.
//! Invariants: a refresh token lies in a file of its owner's alone, and the one that replaces it is there in its place before
//! it is used; one process at a time uses a sign-in.

use crate::cli::CliError;
use messenger_client::Servers;
use messenger_client::accounts::{Accounts, Keep, Session, SignedIn, User};
use messenger_proto::ids::{DeviceId, UserId};
use serde::{Deserialize, Serialize};
use std::fs::TryLockError;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// A sign-in that is kept.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Kept {
    username: String,
    user_id: String,
    device_id: String,
    refresh_token: String,
}

/// Where a sign-in is kept: by the name as it is typed, whatever its capitals.
fn path_of(data: &Path, account: &str) -> PathBuf {
    let folded = account.trim().to_lowercase();
    // All that usernames have, so that no two share a file.
    let is_safe = |char: char| char.is_alphanumeric() || matches!(char, '.' | '_' | '-' | '@' | '+');
    let name: String = folded.chars().map(|char| if is_safe(char) { char } else { '_' }).collect();
    data.join("logins").join(format!("{name}.json"))
}

fn write(path: &Path, kept: &Kept) -> std::io::Result<()> {
    let directory = path.parent().unwrap_or(Path::new("."));
    std::fs::create_dir_all(directory)?;
    let new = path.with_extension("new");
    let mut file = std::fs::File::options().write(true).create(true).truncate(true).mode(0o600).open(&new)?;
    file.write_all(&serde_json::to_vec(kept).map_err(std::io::Error::other)?)?;
    file.sync_all()?;
    std::fs::rename(&new, path)?;
    std::fs::File::open(directory)?.sync_all()
}

fn unwritten(path: &Path, error: &std::io::Error) -> CliError {
    CliError::Storage(format!("{}: {error}", path.display()))
}

struct File {
    path: PathBuf,
    kept: Kept,
    /// Held for as long as this lives: two who refresh one sign-in by turns would end it, as a stolen token does.
    _lock: std::fs::File,
}

/// Has no other process use a sign-in meanwhile.
fn lock(path: &Path, account: &str) -> Result<std::fs::File, CliError> {
    let lock = std::fs::File::options().create(true).append(true).mode(0o600).open(path.with_extension("lock"))?;
    lock.try_lock().map_err(|error| match error {
        TryLockError::WouldBlock => CliError::WrongData(format!(
            "another messenger command is using the session of {account}: stop it first, or sign in with another \
             --data directory"
        )),
        TryLockError::Error(error) => error.into(),
    })?;
    Ok(lock)
}

impl Keep for File {
    fn keep(&self, refresh_token: &str) -> std::io::Result<()> {
        write(&self.path, &Kept { refresh_token: refresh_token.to_owned(), ..self.kept.clone() })
    }
}

/// Keeps a sign-in, in place of the one before.
///
/// # Errors
/// [`CliError::Storage`].
pub(crate) fn keep(data: &Path, account: &str, signed_in: &SignedIn) -> Result<(), CliError> {
    let User { user_id, username, .. } = signed_in.user.clone();
    let username = username.unwrap_or_else(|| account.trim().to_owned());
    let path = path_of(data, &username);
    let (device_id, refresh_token) = (signed_in.device_id.clone(), signed_in.refresh_token.clone());
    let kept = Kept { username, user_id, device_id, refresh_token };
    write(&path, &kept).map_err(|error| unwritten(&path, &error))
}

/// The stored device token of an account. It outlives the sign-in.
pub(crate) fn device_token(data: &Path, account: &str) -> Option<String> {
    std::fs::read_to_string(path_of(data, account).with_extension("device")).ok().filter(|token| !token.is_empty())
}

/// Stores a device token. The server ignores a truncated one, so the write need not be atomic.
///
/// # Errors
/// [`CliError::Storage`].
pub(crate) fn keep_device_token(data: &Path, account: &str, token: &str) -> Result<(), CliError> {
    let path = path_of(data, account).with_extension("device");
    let file = std::fs::File::options().write(true).create(true).truncate(true).mode(0o600).open(&path);
    file.and_then(|mut file| file.write_all(token.as_bytes())).map_err(|error| unwritten(&path, &error))
}

/// A sign-in that goes on.
pub(crate) struct Resumed {
    /// Its tokens, for as long as this is kept.
    pub(crate) session: Session,
    /// Who.
    pub(crate) user: UserId,
    /// On which device.
    pub(crate) device: DeviceId,
}

/// Goes on with the sign-in of an account, if one is kept.
///
/// # Errors
/// [`CliError::Token`] when it has ended.
pub(crate) async fn resume(data: &Path, account: &str, servers: Servers) -> Result<Option<Resumed>, CliError> {
    let path = path_of(data, account);
    if !path.exists() {
        return Ok(None);
    }
    let lock = lock(&path, account)?;
    let Ok(text) = std::fs::read(&path) else { return Ok(None) };
    let kept: Kept = serde_json::from_slice(&text)
        .map_err(|error| CliError::CorruptData(format!("{}: {error}; sign in again", path.display())))?;
    let user =
        UserId::new(&kept.user_id).map_err(|error| CliError::CorruptData(format!("{}: {error}", path.display())))?;
    let accounts = Accounts::new(servers);
    let signed_in = accounts.refresh(&kept.refresh_token).await?;
    let file = File { path, kept, _lock: lock };
    // There and nowhere else, whatever the account is called by now: a token that was used signs the device out.
    file.keep(&signed_in.refresh_token).map_err(|error| unwritten(&file.path, &error))?;
    let device = signed_in.device()?;
    Ok(Some(Resumed { session: Session::start(accounts, signed_in, file), user, device }))
}

/// Keeps the sign-in of an account no longer.
///
/// # Errors
/// Why it could not.
pub(crate) fn forget(data: &Path, account: &str) -> std::io::Result<()> {
    std::fs::remove_file(path_of(data, account))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_account_has_a_file_of_its_own_whatever_its_capitals() {
        let path = |account: &str| path_of(Path::new("data"), account);
        assert_eq!(path(" Ann.B\n"), Path::new("data/logins/ann.b.json"));
        let names = ["ann.b", "ann_b", "ann-b", "..", "a+b@example.com", "a_b@example.com"];
        let paths: std::collections::BTreeSet<PathBuf> = names.map(path).into_iter().collect();
        assert_eq!(paths.len(), names.len());
        assert_eq!(path("../../x").parent(), path("x").parent());
    }
}
