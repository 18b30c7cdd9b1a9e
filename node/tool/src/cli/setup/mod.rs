//! `messenger setup`: turns a server with a DNS name into a running one-node cluster.
//!
//! Owns: the command's arguments, the order of its steps, and what it prints.
//! Must not know: the ACME protocol, or how secrets and internal certificates are generated.
//! Invariants: the checks precede the first write; every step can be repeated after a crash; the node is contacted only at a local
//! address, because a server behind NAT may be unable to reach its public one.

mod backups;
mod checks;
mod layout;
mod node;
mod old_keys;
mod restore;
mod service;

pub(super) use backups::require_usable;
pub(super) use node::likely_fix;
pub(super) use old_keys::OldKeys;
pub(super) use restore::{bucket_variables, require_backup};

use super::CliError;
use super::init::acme::{AcmeOptions, AcmeSettings, HTTPS_PORT, public_name};
use super::init::{self, Host};
use clap::Args;
use layout::Layout;
use messenger_base::config::{Address, Config};
use messenger_service::users::names::Username;
use node::LocalNode;
use restore::RestoreOptions;
use service::Service;
use std::fs::File;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

const EXAMPLES: &str = "Examples:
  sudo messenger setup chat.example.org
  sudo messenger setup chat.example.org --agree-tos --email ops@example.org --address 10.0.0.1
  sudo messenger setup chat.example.org --backups /mnt/backups --key-file backup.key.pub
  sudo messenger setup chat.example.org --restore /mnt/backups --old-keys /mnt/etc-messenger
  messenger setup chat.example.org --dir chat --port 8443 --acme-directory https://ca.example.org/directory

The name must resolve to this server, and the CA must be able to reach its port 443. The command writes
/etc/messenger, starts the service, waits for the certificate and the first backup, and prints a link for the first
admin. The node makes a daily backup with files, and ships every change to the backup location within seconds.

If a step fails, fix the cause and run the command again. It resumes, and omitted ACME options keep their values.
It never replaces another configuration, deletes data or resets a password.";

/// Set up this server: configure and start a node, obtain a certificate, and create the first admin
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct SetupArgs {
    /// Public DNS name of the server
    #[arg(value_parser = public_name)]
    name: String,
    #[command(flatten)]
    acme: AcmeOptions,
    /// Username of the first admin
    #[arg(long, value_name = "USERNAME", default_value = "admin")]
    admin_user: String,
    /// Permanent IP address or host name at which backups and added nodes reach this node [default: the IP address of
    /// the interface with the default route]
    #[arg(long, value_name = "HOST")]
    address: Option<String>,
    /// HTTPS port. Unless it is 443, the peer port is 100 higher and the admin port 200 higher [default: 443, with 7501
    /// and 7601]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=65_335))]
    port: Option<u16>,
    /// IP address to listen on [default: all addresses]
    #[arg(long, value_name = "IP")]
    listen_ip: Option<IpAddr>,
    /// Keep everything in this directory, and run the node in the background as the current user, without systemd
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    #[arg(
        long,
        value_name = "PLACE",
        help = "Backup location: a directory, preferably on another disk, or s3://BUCKET/PREFIX, whose AWS_* variables \
                are saved in node.env [default: /var/lib/messenger-backups]"
    )]
    backups: Option<String>,
    /// Do not check that this server can resolve the name
    #[arg(long)]
    skip_dns_check: bool,
    /// Change the name after setup has completed; existing passkeys and links stop working
    #[arg(long)]
    rename: bool,
    /// How long to wait for the node, and then for the certificate: a number with the unit s, m or h
    #[arg(long, value_name = "TIME", default_value = "3m", value_parser = super::token::ttl)]
    timeout: Duration,
    #[command(flatten)]
    restore: RestoreOptions,
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when a check fails, the node does not start, or the CA issues no certificate.
pub async fn run(args: SetupArgs) -> Result<(), CliError> {
    Username::new(&args.admin_user).map_err(|error| CliError::Usage(format!("--admin-user: {error}")))?;
    let layout = Layout::new(args.dir.as_deref())?;
    let restore = args.restore.check(&layout).await?;
    let earlier = layout.earlier_setup(restore.is_some())?;
    if !args.skip_dns_check {
        checks::dns(&args.name).await?;
    }
    let (_lock, acme) = if let Some(config) = &earlier {
        resume(&args, &layout, config)?
    } else {
        let place = backups::choose(args.backups.as_deref(), args.restore.key_file(), &layout).await?;
        create(&args, &layout, &place)?
    };
    backups::save_credentials(args.backups.as_deref(), &layout)?;
    backups::save_key(args.restore.key_file(), &layout)?;
    let mut service = Service::install(&layout)?;
    match &restore {
        Some(restore) => restore.prepare(&layout, service.group())?,
        None => layout.install(service.group())?,
    }
    let config = layout::read(&layout.config())?;
    service.allow_backups(&config)?;
    let node = LocalNode::new(&layout, &config)?;
    let before = settings(&config)?;
    let change = layout.prepare_change(&before, &acme)?;
    let mut started_ms = 0;
    // A restart applies any fix in node.env or the system's root certificates.
    if change.is_some() || restore.is_some() || !node.has_certificate(&args.name).await? {
        // Stopping first ensures that a crash cannot leave a node running with outdated settings.
        service.stop(&config.node.data_dir).await?;
        if let Some(text) = change {
            layout.apply_change(&text, &acme, service.group())?;
        }
        outln!("Starting the node with {}.", layout.config().display());
        started_ms = node::now_ms();
        service.start()?;
    }
    // A missing file or backup does not stop the remaining steps, but determines the exit status.
    let mut outcome = Ok(());
    if let Some(restore) = &restore {
        node.wait_restorable(&mut service, args.timeout).await?;
        outcome = restore.run(&layout, &node).await?.map_or(Ok(()), Err);
    }
    node.wait_ready(&mut service, args.timeout).await?;
    service.enable()?;
    // With other settings, the node places a new order by itself.
    if (&before.names, &before.directory, &before.email) == (&acme.names, &acme.directory, &acme.email) {
        node.retry_order(&args.name, started_ms).await?;
    }
    outln!("Waiting for a certificate for {} from {}.", args.name, acme.directory);
    node.wait_certificate(&args.name, started_ms, &mut service, args.timeout).await?;
    // A restored cluster makes its first backup after the confirmation.
    if !config.cluster.restore && config.backup.as_ref().is_some_and(|backup| backup.every_seconds > 0) {
        outcome = node.wait_backup(&mut service, args.timeout).await;
    }
    layout.mark_complete()?;
    conclude(&args, &layout, &config, &node, &acme.url(node.client_port)).await?;
    outcome
}

/// Prints the next steps.
async fn conclude(
    args: &SetupArgs,
    layout: &Layout,
    config: &Config,
    node: &LocalNode,
    url: &str,
) -> Result<(), CliError> {
    outln!("\nMessenger is running at {url}. Its certificate renews automatically.");
    outln!("For operator commands, first run: . {}", layout.cluster().join("operator.env").display());
    backups::describe(layout, config);
    if args.restore.is_requested() {
        outln!(
            "Users can connect after you confirm the restore. Review it first: messenger cluster confirm-restore --dry-run"
        );
        outln!("Backups contain no configuration, so add sections such as [mail] to node.toml again.");
    }
    match node.first_admin(&args.admin_user, url).await? {
        Some(link) => {
            outln!("\nOpen this link within one hour to set the password of {}:\n\n  {link}", args.admin_user);
        }
        None => outln!("\nAn admin can already sign in. To replace a forgotten password, use `messenger user reset`."),
    }
    Ok(())
}

/// Checks a new server, and writes the cluster's directory. Returns the lock and the requested settings.
fn create(args: &SetupArgs, layout: &Layout, backups: &str) -> Result<(File, AcmeSettings), CliError> {
    let port = args.port.unwrap_or(HTTPS_PORT);
    let acme = args.acme.apply(AcmeSettings::new(vec![args.name.clone()], port))?;
    let listen_ip = args.listen_ip.unwrap_or_else(checks::all_interfaces);
    let address = args.address.clone().unwrap_or_else(|| checks::own_ip(listen_ip).to_string());
    let host = host(&address, port)?;
    checks::ports(listen_ip, &[port, host.peer.port(), host.admin.port()], acme.redirect_port)?;
    args.acme.agree(&acme.directory)?;
    let lock = layout.lock()?;
    init::create_local(&layout.cluster(), &host, listen_ip, &layout.data, &layout.media, backups, &acme)?;
    outln!("Created a cluster. Nodes that you add later will reach this one at {}.", host.peer);
    Ok((lock, acme))
}

fn host(address: &str, port: u16) -> Result<Host, CliError> {
    let client = Address::of(address, port)
        .map_err(|_| CliError::Usage("--address: expected an IP address or a host name, without a port".into()))?;
    let text = if port == HTTPS_PORT { address.to_owned() } else { client.to_string() };
    let host = text.parse::<Host>().map_err(|error| CliError::Usage(format!("--address: {error}")))?;
    Ok(host.or_client_port(port))
}

/// Checks the arguments against an earlier run. Returns the lock and the requested settings.
fn resume(args: &SetupArgs, layout: &Layout, config: &Config) -> Result<(File, AcmeSettings), CliError> {
    let client = config.this_node().map_err(|error| CliError::Config(error.to_string()))?.client_addr;
    if args.port.is_some_and(|port| port != client.port())
        || args.address.as_ref().is_some_and(|address| !client.is_of(address))
        || args.listen_ip.is_some_and(|ip| Some(ip) != config.node.listen_ip)
    {
        return Err(CliError::Usage(format!(
            "the node is configured at {client}, and setup cannot change --address, --port or --listen-ip: omit them, or \
             see docs/operating/move.md"
        )));
    }
    backups::require_unchanged(args.backups.as_deref(), layout, config)?;
    let before = settings(config)?;
    let mut acme = args.acme.apply(before.clone())?;
    if !before.names.contains(&args.name) {
        // The original configuration, which replaces a lost one, can have a name that was corrected later.
        if layout.is_complete() && layout.is_configured() && !args.rename {
            return Err(CliError::Usage(format!(
                "this server is already set up as {}. To change the name, which invalidates passkeys and links, add --rename",
                before.names.join(", ")
            )));
        }
        acme.names = vec![args.name.clone()];
    }
    if let Some(ip) = config.node.listen_ip.filter(|_| acme.redirect_port != before.redirect_port) {
        checks::ports(ip, &[], acme.redirect_port)?;
    }
    if acme.directory != before.directory {
        args.acme.agree(&acme.directory)?;
        if layout.is_complete() {
            outln!("The current certificate stays active until the new CA issues one. Check with `messenger doctor`.");
        }
    }
    Ok((layout.lock()?, acme))
}

fn settings(config: &Config) -> Result<AcmeSettings, CliError> {
    let removed = || CliError::Config("nothing was changed, because node.toml no longer has [tls.acme]".into());
    AcmeSettings::read(config.tls.acme.as_ref().ok_or_else(removed)?)
}
