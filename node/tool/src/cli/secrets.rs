//! `messenger secrets`: generates missing secret files.
//!
//! Owns: its arguments, and saying what was made and how to get a token with it.
//! Must not know: how a secret is made.
//! Invariants: no secret is printed.

use super::CliError;
use clap::Args;
use messenger_base::auth::make_missing_secrets;
use std::path::PathBuf;

const EXAMPLES: &str = "Examples:
  messenger secrets --keys /etc/messenger/keys.json
  messenger secrets --keys keys.json --operators operators.json

Creates each missing `secret_file` that these files reference, with 32 random bytes, readable only by its owner. The
credential of an operator with the watch role is also readable by the file's group. Existing files are never changed,
even if several instances run concurrently. All nodes of a cluster need the same secrets: create them once and copy
them.";

/// Generate the missing secrets for a new cluster
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct SecretsArgs {
    /// File of token keys that nodes trust (`auth.keys`)
    #[arg(long, env = "MESSENGER_KEYS", value_name = "FILE")]
    keys: PathBuf,
    /// Operators file (`auth.operators`)
    #[arg(long, env = "MESSENGER_OPERATORS", value_name = "FILE")]
    operators: Option<PathBuf>,
}

/// Makes them.
///
/// # Errors
/// [`CliError::Config`] when a file can't be read or made.
pub fn run(args: &SecretsArgs) -> Result<(), CliError> {
    let all = make_missing_secrets(&args.keys, args.operators.as_deref());
    for secret in all.map_err(|error| CliError::Config(error.to_string()))? {
        outln!("{} {}", secret.path.display(), if secret.made { "was created" } else { "already exists" });
    }
    outln!("to get a token, run this on a host with these files: messenger token alice --keys {}", args.keys.display());
    Ok(())
}
