//! `messenger credential`: makes operators' credentials, and finds the one for a command.
//!
//! Owns: `messenger credential`, which makes them, and finding the one that a command comes with.
//! Must not know: what is asked with it.
//! Invariants: a credential is never an argument, which other users of the machine could read; a local cluster's is shown to
//! this machine alone.

use super::CliError;
use clap::Args;
use http::HeaderValue;
use messenger_base::auth::{Role, add_operator, dev_operator_paths};
use messenger_base::files;
use messenger_base::variables;
use messenger_client::ServerUrl;
use messenger_proto::ids::UserId;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

/// Holds a credential itself.
pub(super) const VARIABLE: &str = "MESSENGER_CREDENTIAL";

const EXAMPLES: &str = "Examples:
  messenger credential dana --role full --file operators.json
  messenger credential prometheus --role watch --file operators.json > prometheus.secret
  messenger credential new-nodes --role join --file operators.json > join.secret

Prints the credential once and stores its hash in the file. Copy the file to the path in `auth.operators` on every
node, and send the nodes SIGHUP to reload it. An operator can have several credentials. To rotate one, create a new
credential, switch to it, then remove the old one from the file.";

/// Create an operator credential and add it to the operators file
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct MakeArgs {
    /// Operator name, as recorded in the audit log
    name: UserId,
    /// Operator role
    #[arg(long, value_enum)]
    role: Role,
    /// Operators file; created if missing
    #[arg(long, value_name = "FILE", env = "MESSENGER_OPERATORS", default_value = "operators.json")]
    file: PathBuf,
}

/// Makes one.
///
/// # Errors
/// [`CliError::Config`] when the file is something else, or can't be written.
pub fn run(args: &MakeArgs) -> Result<(), CliError> {
    let made = add_operator(&args.file, &args.name, args.role).map_err(|error| CliError::Config(error.to_string()))?;
    outln!("{made}");
    Ok(())
}

/// The credential sent to admin listeners.
#[derive(Debug, Clone, Args)]
pub struct CredentialArgs {
    /// File that contains your credential; alternatively, set `MESSENGER_CREDENTIAL` to the credential
    #[arg(long, value_name = "FILE", env = "MESSENGER_CREDENTIAL_FILE")]
    credential_file: Option<PathBuf>,
    #[arg(skip)]
    ignores_variable: bool,
}

impl CredentialArgs {
    /// That in a file.
    #[must_use]
    pub fn in_file(credential_file: Option<PathBuf>) -> Self {
        Self { credential_file, ignores_variable: false }
    }

    /// The same, except that `MESSENGER_CREDENTIAL` has no effect.
    #[must_use]
    pub fn ignoring_variable(self) -> Self {
        Self { ignores_variable: true, ..self }
    }

    /// What stands in `Authorization`, if there is a credential.
    ///
    /// # Errors
    /// [`CliError::Token`] when it can't be read.
    pub fn authorization(&self) -> Result<Option<HeaderValue>, CliError> {
        match (&self.credential_file, variables::value(VARIABLE).filter(|_| !self.ignores_variable)) {
            (Some(path), _) => read(path).map(Some),
            (None, Some(credential)) => bearer(&credential, VARIABLE).map(Some),
            (None, None) => Ok(None),
        }
    }

    /// The same, or that of a local cluster whose node is asked.
    ///
    /// # Errors
    /// [`CliError::Token`] when it can't be read.
    pub fn authorization_at(&self, admin: &ServerUrl, data: &Path) -> Result<Option<HeaderValue>, CliError> {
        let own = dev_operator_paths(data).1;
        let is_here = admin.host() == "localhost" || admin.host().parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
        match self.authorization()? {
            None if is_here && own.exists() => read(&own).map(Some),
            found => Ok(found),
        }
    }
}

fn read(path: &Path) -> Result<HeaderValue, CliError> {
    let credential = files::secret(path).map_err(|error| CliError::Token(error.to_string()))?;
    bearer(&credential, &path.display().to_string())
}

fn bearer(credential: &str, place: &str) -> Result<HeaderValue, CliError> {
    let value = HeaderValue::from_str(&format!("Bearer {credential}"));
    let mut value = value.map_err(|_| CliError::Token(format!("{place} does not contain a valid credential")))?;
    value.set_sensitive(true);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::auth::ensure_dev_operator;

    #[test]
    fn a_local_cluster_s_credential_is_found_and_shown_to_this_machine_alone() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("keys")).unwrap();
        let none = CredentialArgs::in_file(None);
        let at = |args: &CredentialArgs, url: &str| args.authorization_at(&url.parse().unwrap(), dir.path()).unwrap();
        assert_eq!(at(&none, "http://127.0.0.1:7601"), None);
        ensure_dev_operator(dir.path()).unwrap();
        let found = at(&none, "http://127.0.0.1:7601").unwrap();
        assert!(found.to_str().unwrap().len() > 40 && !format!("{found:?}").contains("Bearer"), "{found:?}");
        assert!(at(&none, "https://[::1]:7601").is_some() && at(&none, "http://localhost:7601").is_some());
        assert_eq!(at(&none, "http://10.0.0.1:7601"), None);

        let own = dir.path().join("own");
        let named = CredentialArgs::in_file(Some(own.clone()));
        assert!(matches!(named.authorization(), Err(CliError::Token(why)) if why.contains("own")));
        std::fs::write(&own, "my own\n").unwrap();
        assert_eq!(at(&named, "http://10.0.0.1:7601").unwrap(), "Bearer my own");
        std::fs::write(&own, "two\nlines").unwrap();
        assert!(matches!(named.authorization(), Err(CliError::Token(why)) if !why.contains("two")));
    }
}
