//! `messenger config`: checks and prints a configuration.
//!
//! Owns: saying all that is wrong with a configuration, and what is in force by it.
//! Must not know: what a value is for.
//! Invariants: what is printed holds no secret; nothing is created or listened on, and only `--connect` opens connections.

use super::exit::CliError;
use clap::{Args, Subcommand};
use messenger_backup::{BackupKey, BackupStore, BackupStoreError};
use messenger_base::auth;
use messenger_base::config::{AccountsConfig, Config, ConfigError, LdapConfig, Overrides};
use messenger_identity::accounts::ldap::Directory;
use messenger_identity::accounts::{Providers, Saml};
use messenger_node::boot::{first_record, tls_problem};
use messenger_outbound::mail::Post;
use messenger_outbound::push::Services;
use messenger_outbound::webhooks::SenderSettings;
use messenger_proto::version::Versions;
use messenger_service::messages::send_hook::HookEndpoint;
use messenger_storage::media::Forbidden;
use messenger_storage::objects::Purpose;
use messenger_storage::store_check;
use std::io::Write;
use std::path::PathBuf;

const CHECK_EXAMPLES: &str = "Examples:
  messenger config check --config node.toml
  messenger config check --config node.toml --connect
  MESSENGER_HOST=messenger-0.messenger messenger config check --config node.toml

Prints one line per problem to standard error and exits with status 3 if there are any. Also reads the keys file, the
operators file and the files referenced under [accounts], [tls], [media], [mail] and [push].

--connect also writes, reads, lists and deletes a test object in media.place and backup.place, signs in to the mail
server without sending an email, tests the LDAP servers, and checks that backup.key_file matches backup.place.
Run it as the node's user, with the node's AWS_* and MESSENGER_BACKUP_AWS_* variables.";

const PRINT_EXAMPLES: &str = "Examples:
  messenger config print --config node.toml
  messenger config print --config node.toml > all.toml && messenger serve --config all.toml

Prints the effective configuration, after applying defaults, the file, MESSENGER_* variables and flags, as a valid
configuration file. Secrets are not printed: they stay in the files that the configuration references.";

/// Check or print a node's configuration
#[derive(Debug, Args)]
pub struct ConfigArgs {
    #[command(subcommand)]
    command: ConfigCommand,
}

#[derive(Debug, Subcommand)]
enum ConfigCommand {
    /// Report all problems in a configuration
    #[command(after_help = CHECK_EXAMPLES)]
    Check(CheckArgs),
    /// Print the effective configuration
    #[command(after_help = PRINT_EXAMPLES)]
    Print(FileArgs),
}

#[derive(Debug, Args)]
struct CheckArgs {
    #[command(flatten)]
    file: FileArgs,
    /// Also test the file storage, the backup storage, the mail server and the LDAP directory
    #[arg(long)]
    connect: bool,
}

#[derive(Debug, Args)]
struct FileArgs {
    /// The node's configuration file
    #[arg(long, env = "MESSENGER_CONFIG", value_name = "FILE", default_value = "node.toml")]
    config: PathBuf,
    #[command(flatten)]
    overrides: Overrides,
}

/// Runs the command.
///
/// # Errors
/// [`CliError::Config`] when the configuration is wrong.
pub fn run(args: &ConfigArgs) -> Result<(), CliError> {
    match &args.command {
        ConfigCommand::Check(args) => check(&args.file, args.connect),
        ConfigCommand::Print(file) => print(file),
    }
}

/// All that is wrong, one line each.
pub(super) fn problems(config: &Config) -> Vec<String> {
    let mut found: Vec<String> = config.problems().iter().map(ConfigError::to_string).collect();
    if let Err(error) = auth::load_keys(&config.auth.keys).and_then(|_| auth::load_encryption_keys(&config.auth.keys)) {
        found.push(format!("auth.keys: {error}"));
    }
    if let Err(error) = auth::load_operators(config.auth.operators.as_deref()) {
        found.push(format!("auth.operators: {error}"));
    }
    found.extend(tls_problem(config));
    found.extend(backup_key_problem(config));
    found.extend(config.media.as_ref().and_then(|media| Forbidden::configured(media).err()));
    found.extend(Post::configured(config.mail.as_ref()).err());
    found.extend(Services::configured(config.push.as_ref()).err());
    found.extend(SenderSettings::read(&config.webhooks).err());
    found.extend(HookEndpoint::configured(config).err().filter(|problem| problem.starts_with("send_hook")));
    found.extend(Providers::read(config.accounts.as_ref()).err());
    found.extend(ldap(config).and_then(|ldap| Directory::check(ldap).err()));
    // Where the nodes are listed wrongly, the record says no more than that.
    if found.is_empty() && config.cluster.bootstrap {
        let made = config.cluster_id().map(|cluster| first_record(config, cluster, Versions::SPOKEN.newest));
        found.extend(made.ok().and_then(Result::err).map(|error| format!("cluster: {error}")));
    }
    found.iter().map(|line| line.replace('\n', " ")).collect()
}

/// Why the backup key cannot be used, if one is configured.
fn backup_key_problem(config: &Config) -> Option<String> {
    let error = BackupKey::read(config.backup.as_ref()?.key_file.as_deref()?).err()?;
    Some(format!("backup.key_file: {error}"))
}

/// Why the backup location rejects the configured key, or requires one. [`test_store`] reports an unreachable location.
pub(super) async fn backup_key_mismatch(config: &Config) -> Option<String> {
    let backup = config.backup.as_ref()?;
    let store = BackupStore::open(&backup.place).ok()?.with_key_file(backup.key_file.as_deref()).ok()?;
    let Err(BackupStoreError::Unusable(why)) = store.check_key().await else { return None };
    Some(why)
}

/// The configured storage locations, each with its configuration key.
pub(super) fn stores(config: &Config) -> Vec<(&'static str, &str)> {
    let media = config.media.as_ref().map(|media| ("media.place", media.place.as_str()));
    let backup = config.backup.as_ref().map(|backup| ("backup.place", backup.place.as_str()));
    media.into_iter().chain(backup).collect()
}

/// The purpose of the location that a configuration key names.
pub(super) fn purpose_of(key: &str) -> Purpose {
    if key == "backup.place" { Purpose::Backups } else { Purpose::Files }
}

/// Tests a storage location, and describes the result.
pub(super) async fn test_store(key: &str, place: &str) -> Result<String, CliError> {
    let checked = store_check::check(place, purpose_of(key)).await;
    let can_delete = checked.map_err(|error| CliError::Config(format!("{key}: {error}")))?;
    let limit = if can_delete { "" } else { ", but denies deletions, so another host must prune it" };
    Ok(format!("{key}: {place} is writable{limit}"))
}

/// Signs in to the mail server, if one is configured, and describes the result.
pub(super) async fn test_mail(config: &Config) -> Result<Option<String>, CliError> {
    let Some(mail) = &config.mail else { return Ok(None) };
    let Some(host) = &mail.host else { return Ok(None) };
    let server = format!("{host} port {}", mail.port());
    match Post::read(mail).map_err(CliError::Config)?.check_connection().await {
        Ok(()) => Ok(Some(format!("mail.host: connected to {server}"))),
        Err(error) => Err(CliError::Config(format!("mail.host: cannot use {server}: {error}"))),
    }
}

fn ldap(config: &Config) -> Option<&LdapConfig> {
    config.accounts.as_ref()?.ldap.as_deref()
}

/// Tests every LDAP server, if a directory is configured. Returns a description of the result, and the warnings.
pub(super) async fn test_ldap(config: &Config) -> Result<Option<(String, Vec<String>)>, CliError> {
    use super::organization::ldap::{first_failure, warnings};
    let Some(ldap) = ldap(config) else { return Ok(None) };
    let test = Directory::new(ldap.clone()).test().await;
    match first_failure(&test) {
        Some(failure) => Err(CliError::Config(format!("accounts.ldap: {failure}"))),
        None => Ok(Some((format!("accounts.ldap: connected to {}", ldap.urls.join(", ")), warnings(&test)))),
    }
}

/// Loads the metadata of a SAML provider, and describes the result.
async fn test_saml(id: &str, saml: &Saml) -> Result<String, CliError> {
    let since_epoch = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
    let now = messenger_proto::ids::Millis(since_epoch.as_secs().saturating_mul(1_000));
    saml.reload(now).await;
    let (status, key) = (saml.status(now), format!("accounts.providers.{id}"));
    if let Some(error) = status.error {
        return Err(CliError::Config(format!("{key}: {error}")));
    }
    let loaded = format!("{key}: loaded the SAML metadata; signing certificates: {}", status.certificates.len());
    let warnings = status.warnings.iter().map(|warning| format!("{key}: warning: {warning}"));
    Ok(std::iter::once(loaded).chain(warnings).collect::<Vec<_>>().join("\n"))
}

/// Tests the services that a valid configuration names. Prints a line for each that works, and adds the others to `found`.
async fn test_connections(config: &Config, found: &mut Vec<String>) -> Result<(), CliError> {
    let mut record = |outcome: Result<String, CliError>| match outcome {
        Ok(line) => outln!("{line}"),
        Err(error) => found.push(error.to_string()),
    };
    for (key, place) in stores(config) {
        let outcome = test_store(key, place).await;
        let checks_key = key == "backup.place" && outcome.is_ok();
        record(outcome);
        if checks_key && let Some(why) = backup_key_mismatch(config).await {
            record(Err(CliError::Config(format!("backup.key_file: {why}"))));
        }
    }
    if let Some(outcome) = test_mail(config).await.transpose() {
        record(outcome);
    }
    if let Some(outcome) = test_ldap(config).await.transpose() {
        record(outcome.map(|(line, warnings)| [vec![line], warnings].concat().join("\naccounts.ldap: warning: ")));
    }
    for provider in Providers::read(config.accounts.as_ref()).map_err(CliError::Config)?.iter() {
        if let Some(saml) = provider.saml() {
            record(test_saml(provider.id(), saml).await);
        }
    }
    Ok(())
}

fn check(file: &FileArgs, connect: bool) -> Result<(), CliError> {
    let (config, misfits) = Config::examine(&file.config, &file.overrides);
    let of_file = |line: &str| format!("{}: {line}", file.config.display());
    let misfit = |error: &ConfigError| match error {
        ConfigError::Invalid { .. } => of_file(&error.to_string()),
        named => named.to_string(),
    };
    let mut found: Vec<String> = misfits.iter().map(misfit).collect();
    found.extend(config.iter().flat_map(problems).map(|line| of_file(&line)));
    if let Some(config) = config.as_ref().filter(|_| connect && found.is_empty()) {
        let mut failures = Vec::new();
        super::block_on(test_connections(config, &mut failures))?;
        found.extend(failures.iter().map(|line| of_file(&line.replace(['\r', '\n'], " "))));
    }
    let accounts = config.as_ref().and_then(|config| config.accounts.as_ref());
    if let Some(warning) = accounts.and_then(AccountsConfig::lockout_warning) {
        eprintln!("{}", of_file(&format!("warning: {warning}")));
    }
    for line in &found {
        eprintln!("{line}");
    }
    match found.len() {
        0 => Ok(writeln!(std::io::stdout(), "{}: valid", file.config.display())?),
        1 => Err(CliError::Config("the configuration has 1 problem".into())),
        some => Err(CliError::Config(format!("the configuration has {some} problems"))),
    }
}

fn print(file: &FileArgs) -> Result<(), CliError> {
    let config = Config::load(&file.config, &file.overrides).map_err(|error| CliError::Config(error.to_string()))?;
    let shown = config.shown().map_err(|error| CliError::Config(error.to_string()))?;
    Ok(std::io::stdout().write_all(shown.as_bytes())?)
}
