//! The client of an LDAP directory.
//!
//! Owns: choosing a server, finding a user and checking a password, reading all users and groups, and the connection test.
//! Must not know: accounts, or how a verified user is signed in.
//! Invariants: a password is sent only for an entry that the user filter selects and that a name identifies uniquely. The number
//! and the duration of concurrent sign-ins are bounded.

mod connection;
mod dn;
mod entry;
mod snapshot;

pub use entry::DirectoryUser;
pub use snapshot::{DirectoryGroup, Expected, Snapshot};

use super::Password;
use connection::{Connection, Search};
use entry::Entry;
use futures_util::future::join_all;
use ldap3::Scope;
use messenger_base::api::ldap::{LdapTest, LdapTestStep};
use messenger_base::config::LdapConfig;
use messenger_base::metric_names::LDAP_SIGN_IN_ERRORS;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::Millis;
use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

/// The maximum number of sign-ins that a node has in progress at the directory.
const SIGN_INS_MAX: usize = 64;
/// The timeout of each step of a sign-in if there are several servers. It leaves time to try another one.
const SIGN_IN_STEP: Duration = Duration::from_secs(2);
/// The timeout of a sign-in's search, including all attempts to connect. Clients wait for five seconds.
const LOOKUP_WITHIN: Duration = Duration::from_secs(4);
/// The timeout of a connection test. Operator commands wait for eight seconds.
const TEST_WITHIN: Duration = Duration::from_secs(7);
/// The timeout of reading the whole directory.
const READ_WITHIN: Duration = Duration::from_mins(30);

/// A step of using the directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Connect,
    Tls,
    Bind,
    Users,
    Groups,
}

impl Step {
    fn name(self) -> &'static str {
        match self {
            Self::Connect => "connect",
            Self::Tls => "tls",
            Self::Bind => "bind",
            Self::Users => "users",
            Self::Groups => "groups",
        }
    }
}

/// A failure to use the directory.
#[derive(Debug, thiserror::Error)]
#[error("LDAP step \"{}\" failed: {detail}", .step.name())]
pub struct DirectoryError {
    step: Step,
    detail: String,
}

impl DirectoryError {
    fn new(step: Step, detail: impl Display) -> Self {
        // The text may come from the server.
        let detail: String = detail.to_string().chars().filter(|char| !char.is_control()).take(300).collect();
        Self { step, detail: detail.trim_end().to_owned() }
    }
}

/// Logs the failure of a sign-in, and returns an error without details of the directory.
fn unavailable(error: &DirectoryError) -> Refusal {
    tracing::warn!(%error, "the directory is unavailable for a sign-in");
    metrics::counter!(LDAP_SIGN_IN_ERRORS).increment(1);
    Refusal::new(ErrorCode::ProviderUnavailable, "The directory is unavailable. Try again later.")
}

fn user_search(config: &LdapConfig, filter: String) -> Search<'_> {
    let attributes = DirectoryUser::attributes(config);
    Search { step: Step::Users, base: &config.user_base_dn, scope: Scope::Subtree, filter, attributes, sample: None }
}

/// A user whose password has not been checked yet.
pub struct UnverifiedUser {
    user: DirectoryUser,
    connection: Connection,
    permit: OwnedSemaphorePermit,
}

impl UnverifiedUser {
    /// The immutable id, or the DN if the entry has none.
    #[must_use]
    pub fn id(&self) -> &str {
        self.user.person.external_id.as_deref().unwrap_or(&self.user.dn)
    }

    /// Returns the user if the directory accepts the password.
    ///
    /// # Errors
    /// [`ErrorCode::ProviderUnavailable`].
    pub async fn verify(self, password: &Password) -> Result<Option<DirectoryUser>, Refusal> {
        let Self { user, connection, permit } = self;
        let result = connection.accepts(&user.dn, password.entered()).await;
        drop(permit);
        Ok(result.map_err(|error| unavailable(&error))?.then_some(user))
    }
}

/// The configured directory.
pub struct Directory {
    config: Arc<LdapConfig>,
    /// The index of the URL to try first.
    preferred: AtomicUsize,
    sign_ins: Arc<Semaphore>,
}

impl Directory {
    /// Creates the client without connecting.
    #[must_use]
    pub fn new(config: LdapConfig) -> Self {
        Self {
            config: Arc::new(config),
            preferred: AtomicUsize::new(0),
            sign_ins: Arc::new(Semaphore::new(SIGN_INS_MAX)),
        }
    }

    /// Checks the filters and the files of a configuration.
    ///
    /// # Errors
    /// The first problem, with its key.
    pub fn check(config: &LdapConfig) -> Result<(), String> {
        let filters = [
            ("user_filter", &config.user_filter),
            ("disabled_filter", &config.disabled_filter),
            ("group_filter", &config.group_filter),
        ];
        for (key, filter) in filters {
            if filter.as_ref().is_some_and(|filter| !filter.starts_with('(') || ldap3::parse_filter(filter).is_err()) {
                return Err(format!("accounts.ldap.{key}: must be an LDAP filter in parentheses (RFC 4515)"));
            }
        }
        config.ca_certificates.as_deref().map(connection::tls_config).transpose()?;
        connection::service_password(config).map(drop)
    }

    /// The configuration.
    #[must_use]
    pub fn config(&self) -> &LdapConfig {
        &self.config
    }

    /// Connects to the first server that works, starting with the one that worked last.
    async fn connect(&self, limit: Duration) -> Result<Connection, DirectoryError> {
        let (urls, first) = (&self.config.urls, self.preferred.load(Ordering::Relaxed));
        let mut failure = DirectoryError::new(Step::Connect, "no URL is configured");
        for attempt in 0..urls.len() {
            let index = (first + attempt) % urls.len();
            // Stored before the attempt, so that a caller who times out has still moved the others past a failed server.
            self.preferred.store(index, Ordering::Relaxed);
            match Box::pin(Connection::open(&self.config, &urls[index], limit)).await {
                Ok(connection) => return Ok(connection),
                Err(error) => {
                    failure = DirectoryError::new(error.step, format_args!("{}: {}", urls[index], error.detail));
                }
            }
        }
        Err(failure)
    }

    /// Finds the only user with this name, or else the user with this id.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`], [`ErrorCode::ProviderUnavailable`].
    pub async fn find(
        &self,
        name: Option<&str>,
        id: Option<&str>,
        now: Millis,
    ) -> Result<Option<UnverifiedUser>, Refusal> {
        let full = |_| Refusal::new(ErrorCode::Overloaded, "too many sign-ins are in progress; try again");
        let permit = Arc::clone(&self.sign_ins).try_acquire_owned().map_err(full)?;
        let by_name = name.map(|name| entry::login_filter(&self.config, name));
        let filters: Vec<String> = by_name
            .into_iter()
            .chain(id.map(|id| entry::id_filter(&self.config, self.config.user_filter(), &[id])))
            .collect();
        let found = timeout(LOOKUP_WITHIN, Box::pin(self.find_by(filters, now))).await;
        let found = found.unwrap_or_else(|_| Err(DirectoryError::new(Step::Connect, "no server responded in time")));
        let found = found.map_err(|error| unavailable(&error))?;
        Ok(found.map(|(user, connection)| UnverifiedUser { user, connection, permit }))
    }

    async fn find_by(
        &self,
        filters: Vec<String>,
        now: Millis,
    ) -> Result<Option<(DirectoryUser, Connection)>, DirectoryError> {
        let config: &LdapConfig = &self.config;
        let mut connection = self.connect(if config.urls.len() > 1 { SIGN_IN_STEP } else { LOOKUP_WITHIN }).await?;
        for filter in filters {
            let search = Search { sample: Some(2), ..user_search(config, filter) };
            let found = connection.search(&search, |entry: Entry| DirectoryUser::of(entry, config, now)).await?;
            let Ok([mut user]) = <[DirectoryUser; 1]>::try_from(found) else { continue };
            if let Some(filter) = &config.disabled_filter {
                let search = Search { base: &user.dn, scope: Scope::Base, filter: filter.clone(), ..search };
                let is_enabled = connection.search(&search, drop).await?.is_empty();
                user.person.active &= is_enabled;
            }
            return Ok(Some((user, connection)));
        }
        Ok(None)
    }

    /// Reads all users and groups from one server.
    ///
    /// # Errors
    /// [`DirectoryError`] if no server is available, or if the result is incomplete.
    pub async fn read(&self, expected: Expected<'_>, now: Millis) -> Result<Snapshot, DirectoryError> {
        let mut connection = self.connect(Duration::from_secs(self.config.timeout_seconds.into())).await?;
        let result = timeout(READ_WITHIN, Box::pin(snapshot::read(&mut connection, &self.config, expected, now))).await;
        result.unwrap_or_else(|_| Err(DirectoryError::new(Step::Users, "reading the directory took over 30 minutes")))
    }

    /// Tests every server.
    pub async fn test(&self) -> LdapTest {
        let mut tests = Vec::new();
        for url in &self.config.urls {
            tests.push(self.test_server(url));
        }
        let steps: Vec<LdapTestStep> = join_all(tests).await.into_iter().flatten().collect();
        LdapTest { ok: steps.iter().all(|step| step.ok), steps }
    }

    async fn test_server(&self, url: &str) -> Vec<LdapTestStep> {
        let result = timeout(TEST_WITHIN, Box::pin(self.probe(url))).await;
        let slow = || DirectoryError::new(Step::Connect, "the server responds too slowly");
        let failure = result.unwrap_or_else(|_| Err(slow())).err();
        let successes = [
            (Step::Connect, "The server accepts connections."),
            (Step::Tls, "The certificate is valid."),
            (Step::Bind, "The service account can sign in."),
            (Step::Users, "The user filter finds users with the required attributes."),
            (Step::Groups, "The group filter finds groups."),
        ];
        let mut steps = Vec::new();
        for (step, success) in successes {
            let error = failure.as_ref().filter(|error| error.step == step);
            let detail = error.map_or(success, |error| error.detail.as_str()).to_owned();
            steps.push(LdapTestStep { url: url.to_owned(), step: step.name().to_owned(), ok: error.is_none(), detail });
            if error.is_some() || (step == Step::Users && self.config.group_base_dn.is_none()) {
                break;
            }
        }
        steps
    }

    async fn probe(&self, url: &str) -> Result<(), DirectoryError> {
        let config: &LdapConfig = &self.config;
        let mut connection = Box::pin(Connection::open(&self.config, url, LOOKUP_WITHIN)).await?;
        let search = Search { sample: Some(20), ..user_search(config, config.user_filter().to_owned()) };
        let users = connection.search(&search, |entry: Entry| DirectoryUser::of(entry, config, Millis(0))).await?;
        if users.iter().all(|user| user.missing_attribute.is_some()) {
            let detail = match users.first().and_then(|user| user.missing_attribute.as_ref()) {
                Some(attribute) => format!("users have no {attribute}, or the service account may not read it"),
                None => "user_filter matches no entry below user_base_dn".to_owned(),
            };
            return Err(DirectoryError::new(Step::Users, detail));
        }
        let Some(base) = &config.group_base_dn else { return Ok(()) };
        let id = config.schema().id;
        let search =
            Search { sample: Some(1), attributes: vec![id.to_owned()], ..snapshot::group_search(config, base) };
        match connection.search(&search, |entry: Entry| entry.id(id)).await?.first() {
            Some(Some(_)) => Ok(()),
            Some(None) => Err(DirectoryError::new(Step::Groups, format_args!("groups have no readable {id}"))),
            None => Err(DirectoryError::new(Step::Groups, "group_filter matches no entry below group_base_dn")),
        }
    }
}
