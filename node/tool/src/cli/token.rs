//! `messenger token`: prints a bearer token of a local cluster.
//!
//! Owns: its arguments; prints a bearer token alone on its line.
//! Must not know: how tokens are signed or checked.

use super::{CliError, DataArgs};
use crate::dev_key::{DevKey, Grant};
use clap::Args;
use messenger_base::auth::Scopes;
use messenger_proto::ids::{DeviceId, TenantId};
use messenger_proto::user_roles::UserRole;
use std::path::PathBuf;
use std::time::Duration;

const EXAMPLES: &str = "\
Examples:
  messenger token alice
  messenger token alice --device phone --ttl 1h
  messenger token bob --scope chat.read
  messenger token ann --tenant clinic --role participant
  messenger token alice --keys /etc/messenger/keys.json
  messenger token 'auth0|5f7c8ec7' --keys /etc/messenger/keys.json
  curl -H \"Authorization: Bearer $(messenger token alice)\" http://127.0.0.1:7401/v1/threads";

/// Print a bearer token for a user of the local cluster, or of a cluster whose signing secret you have
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct TokenArgs {
    /// The token's user id, or its subject if the keys file maps subjects; `messenger user id` shows the resulting user
    /// id
    #[arg(value_name = "USER")]
    subject: String,
    /// Tenant of the user [default: none]
    #[arg(long)]
    tenant: Option<TenantId>,
    /// Role of the user: member, collaborator, contact or participant [default: the role in the user's profile]
    #[arg(long, value_parser = role)]
    role: Option<UserRole>,
    /// Device id
    #[arg(long, default_value = "cli")]
    device: DeviceId,
    /// Scopes, separated by spaces
    #[arg(long, default_value = "chat.read chat.write", value_parser = scope)]
    scope: Scopes,
    /// Lifetime: a number with the unit s, m, h or d, such as 90s, 15m, 24h or 7d
    #[arg(long, default_value = "24h", value_parser = ttl)]
    ttl: Duration,
    /// File of token keys that nodes trust (`auth.keys`); its first secret signs the token
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    #[command(flatten)]
    data: DataArgs,
}

fn scope(text: &str) -> Result<Scopes, String> {
    let known = |name: &&str| matches!(*name, "chat.read" | "chat.write");
    match text.split_whitespace().find(|name| !known(name)) {
        Some(name) => Err(format!("{name:?} is neither chat.read nor chat.write")),
        None => Ok(Scopes::parse(text)),
    }
}

fn role(text: &str) -> Result<UserRole, String> {
    UserRole::parse(text).ok_or_else(|| "must be member, collaborator, contact or participant".to_owned())
}

/// Reads `90s`, `15m`, `24h` or `7d`. A bare number is refused: who writes it may mean any unit.
pub(super) fn ttl(text: &str) -> Result<Duration, String> {
    if text.ends_with(|last: char| last.is_ascii_digit()) {
        return Err(format!("{text:?} has no unit: use a value such as 90s, 15m, 24h or 7d"));
    }
    duration(text)
}

/// Reads `90`, `90s`, `15m`, `24h` or `7d`; a bare number counts seconds, for flags that are named so.
pub(super) fn duration(text: &str) -> Result<Duration, String> {
    let invalid = || format!("{text:?} is not a valid duration: use a value such as 90s, 15m, 24h or 7d");
    let digits = text.trim_end_matches(['s', 'm', 'h', 'd']);
    let unit = match &text[digits.len()..] {
        "" | "s" => 1,
        "m" => 60,
        "h" => 3600,
        "d" => 86_400,
        _ => return Err(invalid()),
    };
    let number: u64 = digits.parse().map_err(|_| invalid())?;
    number
        .checked_mul(unit)
        .filter(|seconds| *seconds <= 10 * 365 * 86_400)
        .map(Duration::from_secs)
        .ok_or_else(invalid)
}

/// Prints the token.
///
/// # Errors
/// [`CliError::Token`] when there is no key.
pub fn run(args: &TokenArgs) -> Result<(), CliError> {
    let key = match &args.keys {
        Some(path) => DevKey::of_file(path)?,
        None => DevKey::load(&args.data.data)?,
    };
    let user = key.user_of(&args.subject).map_err(|_| {
        CliError::Usage(format!(
            "{:?} is not a valid user id: use 1-64 characters of A-Z a-z 0-9 _ . ~ - (`me` is reserved)",
            args.subject
        ))
    })?;
    let user = user.local_id().within(args.tenant.as_ref());
    let grant =
        Grant { user, device: args.device.clone(), scopes: args.scope.with_role(args.role), lifetime: args.ttl };
    outln!("{}", key.mint_as(&args.subject, &grant)?);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read() {
        for (text, seconds) in [("90", 90), ("90s", 90), ("15m", 900), ("24h", 86_400), ("7d", 604_800), ("0s", 0)] {
            assert_eq!(duration(text), Ok(Duration::from_secs(seconds)), "{text}");
        }
        for text in ["", "h", "1w", "1hh", "-1s", "1.5h", "99999999999999999999d", "9999999d"] {
            assert!(duration(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn a_token_lasts_as_long_as_a_number_and_a_unit_say() {
        assert_eq!(ttl("5m"), Ok(Duration::from_mins(5)));
        for text in ["5", "0", "90"] {
            let said = ttl(text).unwrap_err();
            assert!(said.contains("no unit") && said.contains("90s, 15m, 24h or 7d"), "{said}");
        }
        for text in ["", "h", "5 m", "five"] {
            assert!(ttl(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn scopes_are_checked() {
        assert_eq!(scope(" chat.read  chat.write"), Ok(Scopes::ALL));
        assert_eq!(scope(""), Ok(Scopes::default()));
        assert!(scope("chat.read admin").unwrap_err().contains("admin"));
    }
}
