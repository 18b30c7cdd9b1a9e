//! Command line of `messenger`.
//!
//! Owns: the commands, the arguments they share, and how their errors are shown: one line, and an exit status that
//! says which kind.
//! Must not know: how a node or a client works inside.

/// Prints a line, as `println!` does; that nobody reads any more (`| head`) is no reason to end otherwise than it would.
macro_rules! outln {
    ($($line:tt)*) => { { $crate::cli::print(format_args!("{}\n", format_args!($($line)*))); } };
}

/// The same without the end of a line.
macro_rules! out {
    ($($text:tt)*) => { { $crate::cli::print(format_args!($($text)*)); } };
}

pub mod app;
pub mod audit;
pub mod backup;
pub mod bench;
pub mod cert;
pub mod chat;
pub mod cluster;
pub mod config;
pub mod credential;
pub mod debug;
pub mod dev;
pub mod doctor;
pub mod exit;
pub mod export;
pub mod files;
pub mod health;
mod identity;
pub mod import;
pub mod init;
pub mod jobs;
pub mod key;
pub mod listen;
pub mod login;
pub mod mail;
mod migrate;
pub mod operators;
pub mod organization;
pub mod reports;
pub mod secrets;
pub mod serve;
pub mod setup;
pub mod shell;
pub mod slack_app;
pub mod token;
pub mod user;
pub mod webhooks;

pub use backup::restore;
pub use cluster::moves;
pub use user::{accounts, people};

mod environment;
mod local;
mod terminal;

pub use exit::CliError;

use clap::error::ErrorKind;
use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum};
use exit::EXIT_STATUS;
use messenger_base::variables::UnknownVariable;
use messenger_client::{ServerUrl, Servers};
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

/// A self-hosted messenger backend: a cluster of identical nodes that store, order and deliver messages.
#[derive(Debug, Parser)]
#[command(name = "messenger", version = concat!(env!("CARGO_PKG_VERSION"), " (", env!("BUILD_COMMIT"), ")"))]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Dev(dev::DevArgs),
    Setup(setup::SetupArgs),
    Init(init::InitArgs),
    Serve(serve::ServeArgs),
    Config(config::ConfigArgs),
    Doctor(doctor::DoctorArgs),
    Health(health::HealthArgs),
    Token(token::TokenArgs),
    Credential(credential::MakeArgs),
    Secrets(secrets::SecretsArgs),
    Cert(cert::CertArgs),
    Login(login::LoginArgs),
    Logout(login::LogoutArgs),
    Chat(chat::ChatArgs),
    Listen(listen::ListenArgs),
    Cluster(cluster::ClusterArgs),
    Backup(backup::BackupArgs),
    Restore(restore::RestoreArgs),
    RestoreThreads(backup::threads::RestoreThreadsArgs),
    Recover(backup::recover::RecoverArgs),
    Migrate(migrate::MigrateArgs),
    Import(import::ImportArgs),
    Export(export::ExportArgs),
    Files(files::FilesArgs),
    User(user::UserArgs),
    Group(organization::group::GroupArgs),
    Key(key::KeyArgs),
    App(app::AppArgs),
    SlackApp(slack_app::SlackAppArgs),
    Webhooks(webhooks::WebhooksArgs),
    Audit(audit::AuditArgs),
    Reports(reports::ReportsArgs),
    Senders(reports::SendersArgs),
    Jobs(jobs::JobsArgs),
    Mail(mail::MailArgs),
    Ldap(organization::ldap::LdapArgs),
    Debug(debug::DebugArgs),
    Bench(bench::BenchArgs),
    Completions(shell::CompletionsArgs),
    Man(shell::ManArgs),
}

/// The output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum Output {
    /// Human-readable text
    #[default]
    Text,
    /// Machine-readable JSON
    Json,
}

/// The nodes to connect to.
#[derive(Debug, Clone, Args)]
pub struct ServerArgs {
    /// Base URL of a node; repeatable or comma-separated, for failover [default: the nodes of the local cluster in
    /// --data, or ports 7401 to 7403 of 127.0.0.1]
    #[arg(long = "server", value_name = "URL", env = "MESSENGER_SERVER", value_delimiter = ',')]
    servers: Vec<ServerUrl>,
    #[command(flatten)]
    trust: cert::TrustArgs,
}

impl ServerArgs {
    /// The nodes that were specified, or else those of the local cluster.
    ///
    /// # Errors
    /// [`CliError`] when the CA file or the local cluster's configuration cannot be read.
    pub fn servers(&self, local: &DataArgs) -> Result<Servers, CliError> {
        let trust = self.trust.trust()?;
        let believed =
            local.urls(&self.servers, local::Listener::Client)?.into_iter().map(|server| server.trusting(&trust));
        Ok(Servers::new(believed.collect())?)
    }
}

/// The data directory of a local cluster.
#[derive(Debug, Clone, Args)]
pub struct DataArgs {
    /// Data directory of the local cluster, which contains its keys and addresses
    #[arg(long, value_name = "DIR", env = "MESSENGER_HOME", default_value = ".messenger")]
    pub data: PathBuf,
}

/// Prints; says whether somebody still reads. What can't be written otherwise ends the command: it may be the only copy.
fn print(text: std::fmt::Arguments<'_>) -> bool {
    let mut out = std::io::stdout().lock();
    match out.write_fmt(text).and_then(|()| out.flush()) {
        Ok(()) => true,
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => false,
        Err(error) => {
            eprintln!("messenger: cannot write to standard output: {error}");
            std::process::exit(1);
        }
    }
}

/// Runs the command line of this process.
#[must_use]
pub fn main() -> ExitCode {
    let matches = environment::read_as_written(explained(Cli::command())).try_get_matches();
    let matches = matches.unwrap_or_else(|error| match error.kind() {
        // Of the command as it is: with the variables that are set to nothing, too.
        ErrorKind::DisplayHelp => explained(Cli::command()).get_matches(),
        _ => error.exit(),
    });
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let is_node = matches!(cli.command, Command::Serve(_));
    let status = run(cli.command).map_or_else(
        |error| {
            eprintln!("messenger: {}", error.report());
            error.status()
        },
        |()| 0,
    );
    if is_node {
        exit::at_once(status);
    }
    ExitCode::from(status)
}

/// The command and those below it, each with the exit statuses in its help.
fn explained(command: clap::Command) -> clap::Command {
    let own = command.get_after_help().map(|own| format!("{own}\n\n")).unwrap_or_default();
    command.after_help(format!("{own}{EXIT_STATUS}")).mut_subcommands(explained)
}

/// Warns of variables that have no effect. A node does so in its log.
fn warn_of(unknown: &[UnknownVariable], command: &Command) {
    let is_of_nodes = matches!(command, Command::Config(_) | Command::Doctor(_));
    if !matches!(command, Command::Serve(_)) {
        // Whoever runs other commands may have variables of their own that begin alike.
        for variable in unknown.iter().filter(|variable| is_of_nodes || variable.nearest.is_some()) {
            eprintln!("warning: {variable}");
        }
    }
}

fn run(command: Command) -> Result<(), CliError> {
    let unknown = environment::unknown(&Cli::command(), std::env::vars_os());
    warn_of(&unknown, &command);
    match command {
        // A node has runtimes of its own.
        Command::Serve(args) => serve::run(&args, &unknown),
        Command::Init(args) => block_on(init::run(args)),
        Command::Config(args) => config::run(&args),
        Command::Completions(args) => shell::completions(&args, explained(Cli::command())),
        Command::Man(args) => shell::man(&args, explained(Cli::command())),
        Command::Token(args) => token::run(&args),
        Command::Credential(args) => credential::run(&args),
        Command::Secrets(args) => secrets::run(&args),
        Command::Health(args) => block_on(health::run(args)),
        Command::Doctor(args) => block_on(doctor::run(args)),
        Command::Setup(args) => block_on(setup::run(args)),
        Command::Cert(args) => cert::run(&args),
        Command::Dev(args) => block_on(dev::run(args)),
        Command::Login(args) => block_on(login::run(args)),
        Command::Logout(args) => block_on(login::logout(args)),
        Command::Chat(args) => block_on(chat::run(args)),
        Command::Listen(args) => block_on(listen::run(args)),
        Command::Cluster(args) => block_on(cluster::run(args)),
        Command::Backup(args) => block_on(backup::run(args)),
        Command::Restore(args) => block_on(restore::run(args)),
        Command::RestoreThreads(args) => block_on(backup::threads::run(args)),
        Command::Recover(args) => block_on(backup::recover::run(args)),
        Command::Migrate(args) => migrate::run(&args),
        Command::Import(args) => block_on(import::run(args)),
        Command::Export(args) => block_on(export::run(args)),
        Command::Files(args) => block_on(files::run(args)),
        Command::User(args) => block_on(user::run(args)),
        Command::Group(args) => block_on(organization::group::run(args)),
        Command::Key(args) => block_on(key::run(args)),
        Command::App(args) => block_on(app::run(args)),
        Command::SlackApp(args) => block_on(slack_app::run(args)),
        Command::Webhooks(args) => block_on(webhooks::run(args)),
        Command::Audit(args) => block_on(audit::run(args)),
        Command::Reports(args) => block_on(reports::run(args)),
        Command::Senders(args) => block_on(reports::senders(args)),
        Command::Jobs(args) => block_on(jobs::run(args)),
        Command::Mail(args) => block_on(mail::run(args)),
        Command::Ldap(args) => block_on(organization::ldap::run(args)),
        Command::Debug(args) => block_on(debug::run(args)),
        Command::Bench(args) => block_on(bench::run(args)),
    }
}

fn block_on(command: impl Future<Output = Result<(), CliError>>) -> Result<(), CliError> {
    // A trait object, so that the runtime's code is not compiled again for each command.
    let command: futures_util::future::LocalBoxFuture<'_, _> = Box::pin(command);
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = runtime.map_err(|error| CliError::Failed(format!("cannot start the runtime: {error}")))?;
    let outcome = runtime.block_on(command);
    // A read of standard input may be under way for ever.
    runtime.shutdown_background();
    outcome
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(mut command: clap::Command) {
        let help = command.render_help().to_string();
        assert_eq!(help.matches(EXIT_STATUS).count(), 1, "{help}");
        let leaf = !command.has_subcommands();
        assert!(!leaf || help.contains("Examples:"), "{help}");
        for below in command.get_subcommands().filter(|below| below.get_name() != "help") {
            check(below.clone());
        }
    }

    #[test]
    fn every_argument_that_a_variable_sets_is_read_as_written() {
        environment::read_as_written(explained(Cli::command())).debug_assert();
        let tried = [("MESSENGER_DATA", "x"), ("MESSENGER_CREDENTIAL", "x"), ("MESSENGER_DATE", "x")];
        let unknown = environment::unknown(&Cli::command(), tried.map(|(name, value)| (name.into(), value.into())));
        assert_eq!(unknown.len(), 1, "{unknown:?}");
        assert_eq!(unknown[0].nearest.as_deref(), Some("MESSENGER_DATA"));
    }

    #[test]
    fn every_command_shows_examples_and_exit_statuses() {
        check(explained(Cli::command()));
    }
}
