//! `messenger init`: writes the configuration, secrets and certificates of a cluster's nodes.
//!
//! Owns: the command's arguments, and the instructions that it prints.
//! Must not know: how a node runs; it contacts no node.
//! Invariants: an existing file is never changed; no secret is printed.

pub(super) mod acme;
mod add;
mod create;
mod host;
mod restore;
mod staging;
mod template;

pub(super) use create::{CA_CERT, DEFAULT_BACKUPS, DEFAULT_MEDIA, SETUP_MARKER, absolute};
pub(super) use host::Host;
pub(super) use staging::STAGING_PREFIX;

use super::CliError;
use acme::{AcmeOptions, AcmeSettings, HTTPS_PORT};
use clap::Args;
use messenger_base::config::{MailTls, Registration};
use restore::{BackupSettings, RestoreOptions};
use serde::de::DeserializeOwned;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};

/// The directory from which the systemd unit reads a node's files.
pub(super) const INSTALL_DIR: &str = "/etc/messenger";
pub(super) const DEFAULT_DATA: &str = "/var/lib/messenger";

const EXAMPLES: &str = "Examples:
  messenger init --dir cluster chat.example.org
  messenger init --dir cluster 10.0.0.1 10.0.0.2 10.0.0.3 --media s3://chat-files/prod --env-file aws.env
  messenger init --dir cluster a.example b.example c.example --media /var/lib/messenger-media \\
      --mail-host smtp.example.org --mail-from 'Chat <chat@example.org>' --mail-user chat --mail-password-file smtp
  messenger init --dir cluster 10.0.0.1 --acme chat.example.org --agree-tos
  messenger init --dir cluster --add 10.0.0.4
  messenger init --dir restored 10.1.0.1 10.1.0.2 10.1.0.3 --media s3://new-files/prod --env-file aws.env \\
      --restore s3://chat-backups/prod --key-file backup.key --old-keys cluster

Writes DIR/node-N for each host: copy its contents to /etc/messenger on that host. The cluster has accounts, file
storage, backups, and TLS on all ports. DIR also holds the CA and the operators' credentials, so keep it private, and
keep it for adding nodes and renewing certificates. Existing files are never changed.

--add copies the settings of the lowest-numbered node in DIR. If you have changed them on the servers, copy that
node's /etc/messenger back to DIR first. --name, --data-dir and --listen-ip are not copied: pass them again.
After `messenger setup`, DIR is /etc/messenger/cluster, and --add copies the current settings of that server.";

/// Write the configuration, secrets and certificates for a new cluster, or for a node that joins it
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct InitArgs {
    /// Host name or IP address of each node. With a port, that is the client port, the peer port is 100 higher and
    /// the admin port 200 higher [default ports: 7401 (443 with ACME), 7501 and 7601]
    #[arg(value_name = "HOST[:PORT]", required = true, value_delimiter = ',')]
    hosts: Vec<Host>,
    /// Output directory; for a new cluster, it must be missing or empty
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// Write the files for one more node of the cluster in DIR
    #[arg(long, conflicts_with = "ClusterOptions")]
    add: bool,
    /// With --add, the id that the cluster will assign: the next id that has never appeared in `cluster status`
    /// [default: one more than the highest in DIR]
    #[arg(long, value_name = "N", requires = "add", value_parser = clap::value_parser!(u64).range(2..=u64::from(u32::MAX)))]
    id: Option<u64>,
    #[command(flatten)]
    node: NodeOptions,
    #[command(flatten)]
    cluster: ClusterOptions,
    #[command(flatten)]
    acme: AcmeOptions,
    #[command(flatten)]
    restore: RestoreOptions,
}

/// The options that apply to both initial and added nodes.
#[derive(Debug, Clone, Args)]
struct NodeOptions {
    /// Zone (failure domain) of each host, comma-separated [default: a separate zone for each node]
    #[arg(long = "zone", value_name = "ZONE", value_delimiter = ',')]
    zones: Vec<String>,
    /// Additional name in the nodes' certificates, such as that of a load balancer; repeatable
    #[arg(long = "name", value_name = "HOST", value_delimiter = ',')]
    names: Vec<String>,
    /// Data directory on the hosts. Nodes that share a host get a subdirectory each
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DATA)]
    data_dir: PathBuf,
    /// IP address to listen on [default: the host's IP address, or all addresses for a host name and with ACME]
    #[arg(long, value_name = "IP")]
    listen_ip: Option<IpAddr>,
}

/// The options that apply to a new cluster only.
#[derive(Debug, Default, Args)]
struct ClusterOptions {
    #[arg(
        long,
        value_name = "PLACE",
        help = "File storage: s3://BUCKET/PREFIX, or a directory that all hosts share. Required for more than one host \
                [default: /var/lib/messenger-media]"
    )]
    media: Option<String>,
    #[arg(
        long,
        value_name = "PLACE",
        help = "Backup location: s3://BUCKET/PREFIX, or a directory that all hosts share [default: \
                /var/lib/messenger-backups on a single host, or else a location beside the files]"
    )]
    backups: Option<String>,
    /// File of NAME=VALUE lines for each node's environment, such as the bucket's `AWS_*` credentials
    #[arg(long, value_name = "FILE")]
    env_file: Option<PathBuf>,
    /// Who can create an account: open, invitation or closed [default: invitation]
    #[arg(long, value_name = "MODE", value_parser = keyword::<Registration>)]
    registration: Option<Registration>,
    /// Number of shards; turns automatic splitting off [default: two per node, split automatically as the cluster grows]
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=4096))]
    shards: Option<u32>,
    /// Public DNS name for which the cluster obtains and renews a certificate by ACME; repeatable
    #[arg(long = "acme", value_name = "NAME", value_delimiter = ',', value_parser = acme::public_name, conflicts_with = "client_cert")]
    acme_names: Vec<String>,
    /// Set by `messenger setup`, whose operator commands run on the node's host: the address that they connect to.
    #[arg(skip)]
    local_ip: Option<IpAddr>,
    /// Certificate chain (PEM) that browsers trust, for the client port [default: one issued by the cluster's CA]
    #[arg(long, value_name = "FILE", requires = "client_key")]
    client_cert: Option<PathBuf>,
    /// Private key of --client-cert
    #[arg(long, value_name = "FILE", requires = "client_cert")]
    client_key: Option<PathBuf>,
    /// SMTP server, for address verification and password resets
    #[arg(long, value_name = "HOST", requires = "mail_from")]
    mail_host: Option<String>,
    /// Sender of emails, such as `Example Chat <chat@example.org>`
    #[arg(long, value_name = "ADDRESS", requires = "mail_host")]
    mail_from: Option<String>,
    /// SMTP port [default: 587, 465 or 25, depending on --mail-tls]
    #[arg(long, value_name = "PORT", requires = "mail_host")]
    mail_port: Option<u16>,
    /// SMTP encryption: starttls, tls or none [default: starttls]
    #[arg(long, value_name = "MODE", requires = "mail_host", value_parser = keyword::<MailTls>)]
    mail_tls: Option<MailTls>,
    /// SMTP user name
    #[arg(long, value_name = "NAME", requires_all = ["mail_host", "mail_password_file"])]
    mail_user: Option<String>,
    /// File that contains the SMTP password
    #[arg(long, value_name = "FILE", requires = "mail_user")]
    mail_password_file: Option<PathBuf>,
}

/// Parses a word that the configuration file accepts.
fn keyword<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_value(text.into()).map_err(|error| error.to_string())
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when the arguments do not describe a valid cluster, or the files exist or cannot be written.
pub async fn run(args: InitArgs) -> Result<(), CliError> {
    let zones = args.node.zones.len();
    if zones != 0 && zones != args.hosts.len() {
        return Err(CliError::Usage(format!("--zone lists {zones} zones for {} hosts", args.hosts.len())));
    }
    if args.cluster.acme_names.is_empty() && args.acme != AcmeOptions::default() {
        return Err(CliError::Usage("the ACME options require --acme NAME, and apply only to a new cluster".into()));
    }
    if args.add {
        let [host] = &args.hosts[..] else {
            return Err(CliError::Usage(
                "add one node at a time: ids are assigned in the order in which nodes join".into(),
            ));
        };
        let added = add::add(&args.dir, host, args.id, &args.node)?;
        outln!("Wrote the files for node {}.\n\n{}", added.id, installation(&args.dir, &[(added.id, host)]));
        for file in added.not_copied {
            outln!("\nThe configuration also references {}: install it on the new host.", file.display());
        }
        for (name, place) in added.shared_directories {
            outln!("\n{name} are stored in {place}: mount the same file system there, or move them to a bucket.");
        }
        outln!(
            "\nAdd https://{} to the comma-separated MESSENGER_ADMIN in {}, so that commands can use this node.",
            host.admin,
            args.dir.join("operator.env").display()
        );
        outln!("\nThe node joins the cluster when it starts. `messenger cluster status` shows replicas moving to it.");
        return Ok(());
    }
    let settings = Box::pin(args.restore.check(args.cluster.backups.as_deref())).await?;
    new_cluster(&args, &settings)
}

fn new_cluster(args: &InitArgs, settings: &BackupSettings) -> Result<(), CliError> {
    let dir = args.dir.display();
    let (mut hosts, mut acme) = (args.hosts.clone(), None);
    let mut page = hosts.first().map(Host::client_url).unwrap_or_default();
    if !args.cluster.acme_names.is_empty() {
        hosts = hosts.iter().map(|host| host.or_client_port(HTTPS_PORT)).collect();
        let port = hosts.first().map_or(HTTPS_PORT, |host| host.client.port());
        let settings = args.acme.apply(AcmeSettings::new(args.cluster.acme_names.clone(), port))?;
        args.acme.agree(&settings.directory)?;
        page = settings.url(port);
        acme = Some(settings);
    }
    let create::Places { media, backups } =
        create::create(&args.dir, &hosts, &args.node, &args.cluster, acme.as_ref(), settings)?;
    let nodes: Vec<(u64, &Host)> = (1..).zip(&args.hosts).collect();
    outln!("Wrote {dir}. Keep it private: it contains the CA key and the operators' credentials.\n");
    outln!("{}\n", installation(&args.dir, &nodes));
    if media.contains("://") && args.cluster.env_file.is_none() {
        outln!("Unless the hosts have an IAM role for {media}, add its AWS_* credentials to each node.env first.\n");
    } else if !media.contains("://") && media != DEFAULT_MEDIA {
        outln!("The node must be able to write to {media}: with systemd, add it to the unit's ReadWritePaths=.\n");
    }
    outln!("Backups are stored in {backups}. They contain no keys, so keep a copy of {dir} elsewhere.\n");
    if !backups.contains("://") && backups != DEFAULT_BACKUPS && !Path::new(&backups).starts_with(&media) {
        outln!("The node must be able to write to {backups}: with systemd, add it to the unit's ReadWritePaths=.\n");
    }
    if backups.contains("://") && !media.contains("://") && args.cluster.env_file.is_none() {
        outln!("Unless the hosts have an IAM role for {backups}, add its AWS_* credentials to each node.env first.\n");
    }
    outln!("Then, on this machine:\n  . {dir}/operator.env");
    if let Some(place) = &settings.restore {
        settings.print_next_steps(place);
    } else {
        print_first_steps(args.cluster.registration.unwrap_or_default(), &page);
    }
    if args.cluster.client_cert.is_none() && acme.is_none() {
        outln!("Browsers must trust {dir}/ca/ca.pem, unless you set another certificate under [tls.client].");
    }
    Ok(())
}

fn print_first_steps(registration: Registration, page: &str) {
    outln!("  messenger cluster status");
    match registration {
        Registration::Open => outln!("\nUsers sign up at {page}."),
        Registration::Invitation => outln!("  messenger user invite\n\nUsers sign up with an invitation at {page}."),
        Registration::Closed => outln!("  messenger user create NAME\n\nUsers sign in at {page}."),
    }
    outln!(
        "\nCreate the first admin, who can then invite people in the web client:\n  \
         messenger user create admin --role admin --url {page}\n"
    );
}

/// The address at which a node that listens on `listen_ip` is reachable from its own host, even behind NAT.
pub(super) fn local_ip(listen_ip: IpAddr) -> IpAddr {
    if listen_ip.is_unspecified() { Ipv4Addr::LOCALHOST.into() } else { listen_ip }
}

/// Writes the directory of a cluster whose only node runs on this host, for `messenger setup`.
pub(super) fn create_local(
    dir: &Path,
    host: &Host,
    listen_ip: IpAddr,
    data: &Path,
    media: &Path,
    backups: &str,
    acme: &AcmeSettings,
) -> Result<(), CliError> {
    let local = local_ip(listen_ip);
    let names = if host.client.ip() == Some(local) { Vec::new() } else { vec![local.to_string()] };
    let node = NodeOptions { zones: Vec::new(), names, data_dir: data.to_owned(), listen_ip: Some(listen_ip) };
    let media = Some(media.to_string_lossy().into_owned());
    let options =
        ClusterOptions { media, backups: Some(backups.to_owned()), local_ip: Some(local), ..ClusterOptions::default() };
    create::create(dir, std::slice::from_ref(host), &node, &options, Some(acme), &BackupSettings::default()).map(drop)
}

/// How to install and start these nodes.
fn installation(dir: &Path, nodes: &[(u64, &Host)]) -> String {
    let line =
        |(id, host): &(u64, &Host)| format!("  {}  to  {}\n", dir.join(format!("node-{id}")).display(), host.name());
    format!(
        "Copy the contents of each directory to {INSTALL_DIR} on its host:\n{}\nOn each host, run as root:\n  \
         chown -R root:messenger {INSTALL_DIR} && chmod -R u=rwX,g=rX,o= {INSTALL_DIR}\n  \
         systemctl enable --now --no-block messenger\n\
         Without systemd, set the variables in node.env and run: messenger serve --config {INSTALL_DIR}/node.toml\n\
         Nodes that share a host each need a separate directory; adjust the paths in their node.env.",
        nodes.iter().map(line).collect::<String>()
    )
}
