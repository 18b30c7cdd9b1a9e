//! Identity that a command speaks for: an account that signed in, a user of the local cluster, or whoever a token names.
//!
//! Owns: the order in which these are looked for.
//! Must not know: what the command does.
//! Invariants: who names an account that is not signed in here does not go on as another user whose id is that name.

use super::{CliError, DataArgs};
use crate::chat::called;
use crate::cli::login::sign_ins::{Resumed, resume};
use crate::dev_key::{DevKey, Grant, MintError};
use messenger_base::auth::Scopes;
use messenger_client::accounts::Session;
use messenger_client::{Rest, RestConfig, Servers, TokenSource, bearer_of};
use messenger_proto::ids::{DeviceId, UserId};
use std::time::Duration;
use tokio::time::timeout;

/// So long is waited to hear whether a name is an account's.
const SOON: Duration = Duration::from_secs(2);
/// Who asks that: nobody's id, as the cluster knows whoever asked something.
const ASKER: &str = "messenger";

/// What the command line says of it.
pub(super) struct Whose<'a> {
    /// An account or a user id.
    pub(super) name: Option<&'a str>,
    /// The device of a user of the local cluster.
    pub(super) device: &'a DeviceId,
    /// A token that was given.
    pub(super) token: Option<&'a str>,
    /// Where sign-ins and keys lie.
    pub(super) data: &'a DataArgs,
}

/// Who speaks, and by which tokens.
pub(super) struct Bearer {
    pub(super) user: UserId,
    pub(super) device: DeviceId,
    pub(super) token: TokenSource,
    /// Of an account; its tokens are good for as long as this is kept.
    pub(super) session: Option<Session>,
}

impl Whose<'_> {
    /// Finds out.
    ///
    /// # Errors
    /// [`CliError`]: a sign-in that has ended or is in use, a token of somebody else's, or no key to sign one with.
    pub(super) async fn find(&self, servers: &Servers) -> Result<Bearer, CliError> {
        if let (Some(account), None) = (self.name, self.token) {
            if let Some(resumed) = resume(&self.data.data, account, servers.clone()).await? {
                let Resumed { session, user, device } = resumed;
                return Ok(Bearer { user, device, token: session.token(), session: Some(session) });
            }
            let key = DevKey::load(&self.data.data).map_err(|error| match error {
                MintError::NoKey(_) => CliError::Token(format!(
                    "{account} is not signed in on this machine: run `messenger login {account}`. For a \
                         local cluster: {error}"
                )),
                error => error.into(),
            })?;
            if is_account(servers, key, self.device, account).await? {
                return Err(CliError::Token(format!("{account} is signed out: run `messenger login {account}`")));
            }
        }
        let user = self.name.map(UserId::new).transpose();
        let user =
            user.map_err(|_| CliError::Usage("--as is neither a signed-in account nor a valid user id".into()))?;
        let (user, device, token) = self.without_account(user)?;
        Ok(Bearer { user, device, token, session: None })
    }

    fn without_account(&self, user: Option<UserId>) -> Result<(UserId, DeviceId, TokenSource), CliError> {
        if let Some(token) = self.token {
            let bearer = bearer_of(token)
                .ok_or_else(|| CliError::Token("the token is not a JWT with sub and did claims".into()))?;
            if user.is_some_and(|user| user != bearer.0) {
                let why = format!(
                    "the token in --token or MESSENGER_TOKEN belongs to {}: omit either the token or --as",
                    bearer.0
                );
                return Err(CliError::Usage(why));
            }
            return Ok((bearer.0, bearer.1, TokenSource::fixed(token)));
        }
        let user = user.ok_or_else(|| CliError::Usage("specify a user with --as".into()))?;
        let key = DevKey::load(&self.data.data)?;
        let grant = Grant::full(user.clone(), self.device.clone());
        Ok((user, self.device.clone(), key.source(grant)))
    }
}

/// Whether an account of the cluster has this username, as far as a node says so soon.
async fn is_account(servers: &Servers, key: DevKey, device: &DeviceId, name: &str) -> Result<bool, CliError> {
    let asker = UserId::new(ASKER).map_err(|error| CliError::Failed(error.to_string()))?;
    let grant = Grant { scopes: Scopes::of(true, false), ..Grant::full(asker, device.clone()) };
    let rest = Rest::new(RestConfig::new(servers.clone(), key.source(grant)));
    Ok(matches!(timeout(SOON, called(&rest, name)).await, Ok(Ok(Some(_)))))
}
