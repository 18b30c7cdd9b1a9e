//! Configuration of a node.
//!
//! Owns: the file's shape, defaults, bounds and checks; flags win over `MESSENGER_*`, which win over the file.
//! Must not know: how a value is used.
//! Invariants: no value is a secret: those are in files that it names; a loaded [`Config`] is consistent: addresses parse, ids
//! are unique, R is odd; it is of a node that its cluster starts with, or of one that joins, and nothing between.

mod accounts;
mod acme;
mod address;
mod audit;
mod auth;
mod backup;
mod changed;
mod check;
mod cluster;
mod consent;
mod features;
mod host;
mod integrations;
mod limits;
mod link_previews;
mod log;
mod mail;
mod media;
mod organization;
mod providers;
mod push;
mod rates;
mod search;
mod send_hook;
mod shape;
mod shown;
mod storage;
mod threads;
mod tls;
mod two_factor;
mod web;
mod webhooks;

pub use accounts::{AccountsConfig, LinkRule, ProvisionedRule, Registration, ScimConfig};
pub use acme::AcmeConfig;
pub use address::{Address, NotAnAddress};
pub use audit::AuditConfig;
pub use auth::AuthConfig;
pub use backup::BackupConfig;
pub use changed::is_reloadable;
pub use check::check_origin;
pub use cluster::{ClusterConfig, PeerConfig};
pub use consent::ConsentConfig;
pub use features::FeaturesConfig;
pub use integrations::mcp::McpConfig;
pub use limits::LimitsConfig;
pub use link_previews::LinkPreviewsConfig;
pub use log::{LogConfig, LogFormat, TracesConfig};
pub use mail::{DigestConfig, MailConfig, MailOAuthConfig, MailTls};
pub use media::MediaConfig;
pub use organization::ldap::{LdapAttributes, LdapBases, LdapConfig, LdapPreset, LdapSchema};
pub use providers::{
    ClientAuth, ProfileFields, ProviderConfig, ProviderKind, REDIRECT_URI_MAX, ResponseMode, SamlAttributes,
    SamlConfig, is_listed, is_loopback, is_provider_id, is_redirect,
};
pub use push::{ApnsConfig, FcmConfig, PushConfig};
pub use rates::{
    ClassLimits, FailedAuthLimits, ForwardedHeader, KeyFetchLimits, Network, ProxiesConfig, RateLimitsConfig,
    TOKENS_MAX, TenantLimits, WINDOW_S_MAX,
};
pub use search::SearchConfig;
pub use send_hook::{HookFailure, SendHookConfig};
pub use storage::scrub::ScrubConfig;
pub use threads::ThreadsConfig;
pub use tls::{CertifiedFiles, ClientTls, PeerTlsFiles, TlsConfig};
pub use two_factor::{TwoFactorConfig, TwoFactorPolicy, is_rp_id};
pub use web::WebConfig;
pub use webhooks::WebhooksConfig;

use crate::files::{self, FileError};
use messenger_proto::ids::{ClusterId, NodeId};
use messenger_proto::meta::{NodeInfo, NodeState};
use messenger_proto::version::Versions;
use serde::{Deserialize, Serialize};
use shape::Misfit;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

/// Why a configuration can't be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file can't be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The file isn't TOML of the right shape.
    #[error("{path}: {message}")]
    Parse {
        /// The file.
        path: PathBuf,
        /// Where and why, on one line.
        message: String,
    },
    /// A value is out of bounds or contradicts another.
    #[error("{field}: {problem}")]
    Invalid {
        /// Dotted name of the field.
        field: String,
        /// What is wrong with it.
        problem: String,
    },
}

impl ConfigError {
    fn invalid(field: impl Into<String>, problem: impl Into<String>) -> Self {
        Self::Invalid { field: field.into(), problem: problem.into() }
    }
}

/// One node's configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// The file that a running node was started with.
    #[serde(skip)]
    pub file: Option<PathBuf>,
    /// This node.
    pub node: NodeConfig,
    /// The cluster it belongs to.
    pub cluster: ClusterConfig,
    /// Who may come in.
    pub auth: AuthConfig,
    /// People who sign in at the cluster itself; without this, tokens come from elsewhere alone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accounts: Option<AccountsConfig>,
    /// Bounds of what it takes on.
    #[serde(default)]
    pub limits: LimitsConfig,
    /// How much clients may ask of it.
    #[serde(default)]
    pub rate_limits: RateLimitsConfig,
    /// What stands between it and its clients.
    #[serde(default)]
    pub proxies: ProxiesConfig,
    /// What it encrypts.
    #[serde(default, skip_serializing_if = "TlsConfig::is_none")]
    pub tls: TlsConfig,
    /// What strangers may do.
    #[serde(default, skip_serializing_if = "ConsentConfig::is_default")]
    pub consent: ConsentConfig,
    /// The kinds of threads that users can create.
    #[serde(default, skip_serializing_if = "ThreadsConfig::is_default")]
    pub threads: ThreadsConfig,
    /// The index of messages in server-readable threads.
    #[serde(default, skip_serializing_if = "SearchConfig::is_default")]
    pub search: SearchConfig,
    /// What it records of writes.
    #[serde(default, skip_serializing_if = "AuditConfig::is_default")]
    pub audit: AuditConfig,
    /// When the cluster backs itself up, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<BackupConfig>,
    /// How often and how fast stored data is checked.
    #[serde(default, skip_serializing_if = "ScrubConfig::is_default")]
    pub scrub: ScrubConfig,
    /// How it sends mail, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mail: Option<MailConfig>,
    /// How it wakes devices that have no connection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub push: Option<PushConfig>,
    /// Whether it fetches previews of links.
    #[serde(default, skip_serializing_if = "LinkPreviewsConfig::is_default")]
    pub link_previews: LinkPreviewsConfig,
    /// The service that can reject or change a readable message before it is stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub send_hook: Option<SendHookConfig>,
    /// How it sends webhooks and callbacks.
    #[serde(default, skip_serializing_if = "WebhooksConfig::is_default")]
    pub webhooks: WebhooksConfig,
    /// The MCP server for AI assistants.
    #[serde(default, skip_serializing_if = "McpConfig::is_default")]
    pub mcp: McpConfig,
    /// The web client that it serves.
    #[serde(default, skip_serializing_if = "WebConfig::is_default")]
    pub web: WebConfig,
    /// Where photos, voice, video and files are kept, if they are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub media: Option<MediaConfig>,
    /// The features that it deliberately runs without.
    #[serde(default, skip_serializing_if = "FeaturesConfig::is_default")]
    pub features: FeaturesConfig,
    /// What it tells of single requests.
    #[serde(default, skip_serializing_if = "TracesConfig::is_default")]
    pub traces: TracesConfig,
    /// What it says.
    #[serde(default)]
    pub log: LogConfig,
}

/// This node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeConfig {
    /// Its id, one of `cluster.nodes`; from 1, never used again once its disk is gone. Left out at a node that joins: the
    /// cluster gives it one.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub id: u64,
    /// Where it keeps everything.
    pub data_dir: PathBuf,
    /// The name or IP address by which others reach this node's host, where nodes share one file: the node is the one of
    /// `cluster.nodes` whose `peer_addr` is there, and joins if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host: Option<String>,
    /// The IP address to listen at, if others reach the node at another one or by a name; `0.0.0.0` or `::` for all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listen_ip: Option<IpAddr>,
    /// At a node that joins, what fails together with it; at the others `cluster.nodes` says so.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub zone: String,
    /// At a node that joins, where it listens for clients.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_addr: Option<Address>,
    /// At a node that joins, where it listens for other nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peer_addr: Option<Address>,
    /// At a node that joins, where it listens for operators.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admin_addr: Option<Address>,
}

#[allow(clippy::trivially_copy_pass_by_ref)] // as serde calls it
fn is_unset(id: &u64) -> bool {
    *id == 0
}

/// Command-line and environment values. Each overrides the configuration file; an empty value counts as unset.
#[derive(Debug, Clone, Default, clap::Args)]
pub struct Overrides {
    /// The node's data directory.
    #[arg(long = "data", env = "MESSENGER_DATA", value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
    /// The file with the token verification keys.
    #[arg(long, env = "MESSENGER_KEYS", value_name = "FILE")]
    pub keys: Option<PathBuf>,
    /// The file that lists the operators and their credential hashes.
    #[arg(long, env = "MESSENGER_OPERATORS", value_name = "FILE")]
    pub operators: Option<PathBuf>,
    /// The host name or IP address that others use to reach this host, when nodes share one configuration file.
    #[arg(long, env = "MESSENGER_HOST", value_name = "HOST")]
    pub host: Option<String>,
    /// The IP address to listen on, if it differs from the advertised address.
    #[arg(long, env = "MESSENGER_LISTEN_IP", value_name = "IP")]
    pub listen_ip: Option<IpAddr>,
    /// The zone (failure domain) of this node, unless its entry in cluster.nodes has one.
    #[arg(long, env = "MESSENGER_ZONE", value_name = "ZONE")]
    pub zone: Option<String>,
    /// The current peer address of any node, to find the cluster after all nodes have moved; repeatable or comma-separated.
    #[arg(long = "contact", env = "MESSENGER_CONTACT", value_name = "HOST:PORT", value_delimiter = ',')]
    pub contacts: Vec<Address>,
    /// The number of cores to size the node for. The default is all that the process may use.
    #[arg(long, env = "MESSENGER_CORES", value_name = "N")]
    pub cores: Option<u32>,
    /// The trace collector URL, such as `http://127.0.0.1:4317`.
    #[arg(long, env = "MESSENGER_TRACES", value_name = "URL")]
    pub traces: Option<String>,
    /// A log filter, such as `info` or `info,messenger_raft=debug`.
    #[arg(long, env = "MESSENGER_LOG", value_name = "FILTER")]
    pub log: Option<String>,
    /// The log output format.
    #[arg(long, env = "MESSENGER_LOG_FORMAT", value_name = "FORMAT")]
    pub log_format: Option<LogFormat>,
}

impl Config {
    /// Reads a file, lays the overrides over it and checks the result.
    ///
    /// # Errors
    /// [`ConfigError`], each naming the file or field.
    pub fn load(path: &Path, overrides: &Overrides) -> Result<Self, ConfigError> {
        let config = Self::read(path, overrides)?;
        match config.problems().into_iter().next() {
            None => Ok(config),
            Some(problem) => Err(problem),
        }
    }

    /// The same without the check: see [`Config::problems`].
    ///
    /// # Errors
    /// [`ConfigError`] when the file can't be read, or is not of the right shape.
    pub fn read(path: &Path, overrides: &Overrides) -> Result<Self, ConfigError> {
        match Self::examine(path, overrides) {
            (Some(config), found) if found.is_empty() => Ok(config),
            // There is one: without any there is a configuration.
            (_, mut found) => Err(found.remove(0)),
        }
    }

    /// All for which [`Config::read`] refuses a file; with a configuration if the rest of it can be judged all the same.
    #[must_use]
    pub fn examine(path: &Path, overrides: &Overrides) -> (Option<Self>, Vec<ConfigError>) {
        let text = match files::text(path) {
            Ok(text) => text,
            Err(error) => return (None, vec![error.into()]),
        };
        let (config, misfits) = shape::read::<Self>(&text);
        let misfit = |misfit: Misfit| ConfigError::Parse { path: path.to_owned(), message: misfit.message };
        let mut found: Vec<ConfigError> = misfits.into_iter().map(misfit).collect();
        let Some(mut config) = config else { return (None, found) };
        let (base, shaped) = (path.parent().unwrap_or(Path::new(".")), found.len());
        for (field, path) in config.paths() {
            match files::path(std::mem::take(path)) {
                Ok(written) => *path = base.join(written),
                Err(error) => found.push(ConfigError::invalid(field, error.to_string())),
            }
        }
        config.backup.iter_mut().for_each(|backup| backup.lie_in(base));
        config.media.iter_mut().for_each(|media| media.lie_in(base));
        config.lay_over(overrides);
        config.log.settle();
        config.consent.settle(config.accounts.is_some());
        PushConfig::settle(&mut config.push, config.mail.as_ref());
        match config.settle_host() {
            Err(error) => found.push(error),
            Ok(()) if found.len() == shaped => return (Some(config), found),
            // What lies at a path that is wrong can't be looked at, and everything else can.
            Ok(()) => found.extend(config.problems()),
        }
        (None, found)
    }

    /// All paths, each with its field.
    fn paths(&mut self) -> impl Iterator<Item = (&'static str, &mut PathBuf)> {
        let own = [("node.data_dir", &mut self.node.data_dir), ("auth.keys", &mut self.auth.keys)];
        let operators = self.auth.operators.iter_mut().map(|path| ("auth.operators", path));
        let backups = self.backup.iter_mut().flat_map(BackupConfig::paths);
        let mail = self.mail.iter_mut().flat_map(MailConfig::paths);
        let push = self.push.iter_mut().flat_map(PushConfig::paths).chain(self.webhooks.paths());
        let accounts = self.accounts.iter_mut().flat_map(AccountsConfig::paths);
        let own = own.into_iter().chain(self.send_hook.iter_mut().map(|hook| ("send_hook.secret", &mut hook.secret)));
        own.chain(operators).chain(backups).chain(mail).chain(push).chain(accounts).chain(self.tls.paths())
    }

    fn lay_over(&mut self, overrides: &Overrides) {
        let Overrides { data_dir, keys, operators, host, listen_ip, zone, contacts, cores, traces, log, log_format } =
            overrides.clone();
        if !contacts.is_empty() {
            self.cluster.contacts = contacts;
        }
        self.limits.cores = cores.unwrap_or(self.limits.cores);
        let [host, zone, traces, log] = [host, zone, traces, log].map(|text| text.filter(|text| !text.is_empty()));
        let node = &mut self.node;
        node.data_dir = data_dir.unwrap_or(std::mem::take(&mut node.data_dir));
        node.host = host.or(node.host.take());
        node.listen_ip = listen_ip.or(node.listen_ip);
        node.zone = zone.unwrap_or(std::mem::take(&mut node.zone));
        self.auth.keys = keys.unwrap_or(std::mem::take(&mut self.auth.keys));
        self.auth.operators = operators.or(self.auth.operators.take());
        self.traces.collector = traces.or(self.traces.collector.take());
        self.log.filter = log.unwrap_or(std::mem::take(&mut self.log.filter));
        self.log.format = log_format.unwrap_or(self.log.format);
    }

    /// The cluster's id.
    ///
    /// # Errors
    /// [`ConfigError::Invalid`] when it is not 32 hexadecimal digits.
    pub fn cluster_id(&self) -> Result<ClusterId, ConfigError> {
        self.cluster.id.parse().map_err(|_| ConfigError::invalid("cluster.id", "must be 32 hexadecimal digits"))
    }

    /// Whether this node is none of those that its cluster started with: it has its id from the cluster.
    #[must_use]
    pub fn joins(&self) -> bool {
        self.cluster.nodes.is_empty()
    }

    /// This node's id; 0 at one that joins.
    #[must_use]
    pub fn node_id(&self) -> NodeId {
        NodeId(self.node.id)
    }

    /// This node's entry in the list, or what it says of itself if it joins.
    ///
    /// # Errors
    /// [`ConfigError::Invalid`] when it isn't listed, or says too little.
    pub fn this_node(&self) -> Result<PeerConfig, ConfigError> {
        if !self.joins() {
            let found = self.cluster.nodes.iter().find(|peer| peer.id == self.node.id);
            let problem =
                "is not listed in cluster.nodes; you can also select this node's entry with --host (MESSENGER_HOST)";
            return found.cloned().ok_or_else(|| ConfigError::invalid("node.id", problem));
        }
        let listens = |field: &str, address: Option<&Address>| {
            let problem =
                "is missing: without cluster.nodes, this node joins a cluster and must specify its own addresses";
            address.cloned().ok_or_else(|| ConfigError::invalid(field, problem))
        };
        Ok(PeerConfig {
            id: self.node.id,
            zone: self.node.zone.clone(),
            client_addr: listens("node.client_addr", self.node.client_addr.as_ref())?,
            peer_addr: listens("node.peer_addr", self.node.peer_addr.as_ref())?,
            admin_addr: listens("node.admin_addr", self.node.admin_addr.as_ref())?,
        })
    }

    /// The nodes the cluster starts with, as its record will hold them.
    #[must_use]
    pub fn first_nodes(&self) -> Vec<NodeInfo> {
        let info = |peer: &PeerConfig| NodeInfo {
            id: NodeId(peer.id),
            zone: peer.zone.clone(),
            client_addr: peer.client_addr.to_string(),
            peer_addr: peer.peer_addr.to_string(),
            admin_addr: peer.admin_addr.to_string(),
            state: NodeState::Active,
            store: None,
            versions: Versions::FIRST,
            run: None,
            files: None,
        };
        self.cluster.nodes.iter().map(info).collect()
    }
}
