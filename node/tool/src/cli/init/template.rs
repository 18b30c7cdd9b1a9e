//! The files of one node that `messenger init` writes.
//!
//! Owns: the text of `node.toml`, the node's certificate, and the validation of the result.
//! Must not know: the layout of the output directory.

use super::create::{CA_VALIDITY, Places};
use super::host::Host;
use super::staging::Staging;
use super::{ClusterOptions, NodeOptions};
use crate::cli::{CliError, config};
use messenger_base::config::{Config, Overrides};
use messenger_base::tls::{Authority, Issued, NodeNames, Validity};
use messenger_proto::ids::{ClusterId, NodeId};
use serde::Serialize;
use std::fmt::Write;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::Path;
use toml::{Table, Value};

pub(super) const CA: &str = "tls/ca.pem";
pub(super) const CERT: &str = "tls/node.pem";
pub(super) const KEY: &str = "tls/node.key";
pub(super) const CLIENT_CERT: &str = "tls/client.pem";
pub(super) const CLIENT_KEY: &str = "tls/client.key";
pub(super) const MAIL_PASSWORD: &str = "smtp-password";
pub(super) const BACKUP_SECRET: &str = "backups.secret";
pub(super) const BACKUP_KEY: &str = "backup.key";
const NODE_VALIDITY: Validity = Validity { days: 365 };

/// A node and its place in the cluster.
pub(super) struct Node<'a> {
    pub(super) id: u64,
    pub(super) host: &'a Host,
    pub(super) zone: String,
    pub(super) shares_host: bool,
    pub(super) uses_acme: bool,
}

impl Node<'_> {
    /// The keys of `[node]` that initial and joining nodes have in common.
    pub(super) fn section(&self, options: &NodeOptions) -> Table {
        let mut data = options.data_dir.clone();
        if self.shares_host && data.is_absolute() {
            data.push(format!("node-{}", self.id));
        }
        let mut table = Table::new();
        table.insert("data_dir".into(), data.to_string_lossy().into_owned().into());
        // The CA connects to the public address, which may be on another interface than the node's address.
        let public = self.host.client.ip().filter(|ip| self.uses_acme && !ip.is_loopback());
        let all = public
            .map(|ip| if ip.is_ipv4() { IpAddr::V4(Ipv4Addr::UNSPECIFIED) } else { IpAddr::V6(Ipv6Addr::UNSPECIFIED) });
        if let Some(ip) = options.listen_ip.or(self.host.listen_ip()).or(all) {
            table.insert("listen_ip".into(), ip.to_string().into());
        }
        table
    }

    /// The node's zone and addresses.
    pub(super) fn location(&self) -> Table {
        let Host { client, peer, admin, .. } = self.host;
        let addresses = [("client_addr", client), ("peer_addr", peer), ("admin_addr", admin)];
        let addresses = addresses.map(|(key, address)| (key.to_owned(), address.to_string().into()));
        addresses.into_iter().chain([("zone".to_owned(), self.zone.clone().into())]).collect()
    }

    /// Issues the node's certificate.
    pub(super) fn certificate(&self, ca: &Authority, cluster: ClusterId, names: &[String]) -> Result<Issued, CliError> {
        let hosts = std::iter::once(self.host.name()).chain(names.iter().cloned()).collect();
        // Operators who chose automatic certificates do not expect to renew the internal ones every year.
        let validity = if self.uses_acme { CA_VALIDITY } else { NODE_VALIDITY };
        let issued = ca.issue(&NodeNames { cluster, node: NodeId(self.id), hosts }, validity);
        issued.map_err(|error| CliError::Usage(format!("cannot issue a certificate: {error}")))
    }
}

/// A `key = value` line; empty without a value.
pub(super) fn line(key: &str, value: Option<impl Serialize>) -> String {
    let value = value.and_then(|value| Value::try_from(value).ok());
    value.map(|value| format!("{key} = {value}\n")).unwrap_or_default()
}

/// The part of an initial node's `node.toml` that differs between nodes.
pub(super) fn identity(
    this: &Node<'_>,
    nodes: &[Node<'_>],
    cluster: ClusterId,
    options: &NodeOptions,
    restores: bool,
) -> String {
    let mut list = String::new();
    for node in nodes {
        let entry: Table =
            [("id".to_owned(), node.id.cast_signed().into())].into_iter().chain(node.location()).collect();
        // Writing to a String cannot fail.
        let _ = writeln!(list, "    {},", Value::Table(entry));
    }
    format!(
        "# Node {id} of a Messenger cluster. Relative paths start at this file's directory. \
         See docs/operating/configuration.md.\n\n\
         [node]\nid = {id}\n{section}\n\
         [cluster]\nid = \"{cluster}\"\nbootstrap = {bootstrap}\n{restore}nodes = [\n{list}]\n",
        id = this.id,
        section = this.section(options),
        bootstrap = this.id == 1,
        restore = line("restore", (restores && this.id == 1).then_some(true)),
    )
}

/// The rest of `node.toml`, which continues the `[cluster]` section.
pub(super) fn shared(options: &ClusterOptions, places: &Places, has_backup_key: bool) -> String {
    let own = format!("cert = \"{CERT}\"\nkey = \"{KEY}\"\n");
    let public = options.client_cert.as_ref().map(|_| format!("cert = \"{CLIENT_CERT}\"\nkey = \"{CLIENT_KEY}\"\n"));
    let mail = options.mail_host.as_ref().map(|host| {
        let lines = [
            line("from", options.mail_from.as_ref()),
            line("host", Some(host)),
            line("port", options.mail_port),
            line("tls", options.mail_tls),
            line("user", options.mail_user.as_ref()),
            line("password_file", options.mail_password_file.as_ref().map(|_| MAIL_PASSWORD)),
        ];
        format!("\n[mail]\n{}", lines.concat())
    });
    format!(
        "{shards}\n[tls.client]\n{client}\n[tls.admin]\n{own}\n[tls.peer]\nca = \"{CA}\"\n{own}\n\
         # The following sections must be the same on every node.\n\n\
         [auth]\nkeys = \"keys.json\"\noperators = \"operators.json\"\n\n\
         [accounts]\n{registration}\n[media]\n{place}\n\
         [backup]\n# A daily backup with files, and every change since, for 14 days. See docs/operating/restore.md.\n\
         {backups}{key_file}continuous = true\noperator = \"{BACKUP_SECRET}\"\n{mail}",
        shards = line("shards", options.shards),
        client = public.as_ref().unwrap_or(&own),
        registration = line("registration", Some(options.registration.unwrap_or_default())),
        place = line("place", Some(&places.media)),
        backups = line("place", Some(&places.backups)),
        key_file = line("key_file", has_backup_key.then_some(BACKUP_KEY)),
        mail = mail.unwrap_or_default(),
    )
}

/// The section that enables passkeys, if users reach the cluster at one name: the first of `names`, or that of the only host.
pub(super) fn passkeys(hosts: &[Host], names: &[String]) -> String {
    let only_host = hosts.first().map(Host::name).filter(|name| hosts.iter().all(|host| host.name() == *name));
    let name = names.first().cloned().or(only_host).filter(|name| messenger_base::config::is_rp_id(name));
    let about = "# Passkeys work only on this domain, and stop working if it changes. See docs/apps/two-factor.md.";
    name.map(|name| format!("\n[accounts.two_factor]\n{about}\n{}", line("rp_id", Some(name)))).unwrap_or_default()
}

/// Runs the checks of `messenger config check` on a staged configuration.
pub(super) fn validate(staging: &Staging, file: &Path) -> Result<(), CliError> {
    let problems = match Config::read(&staging.path(file), &Overrides::default()) {
        Ok(config) => config::problems(&config),
        Err(error) => vec![error.to_string()],
    };
    if problems.is_empty() {
        return Ok(());
    }
    let problems = staging.as_published(&problems.join("; "));
    Err(CliError::Config(format!("nothing was written, because the configuration would be invalid: {problems}")))
}
