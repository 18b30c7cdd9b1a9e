//! Directory layout of a local cluster.
//!
//! Owns: its files, ports and what is printed about them.
//! Must not know: processes.
//! Invariants: a directory made for one shape of cluster is never reused for another.

use crate::cli::exit::CliError;
use messenger_base::auth;
use messenger_base::config::{
    AccountsConfig, AuditConfig, AuthConfig, ClusterConfig, Config, ConsentConfig, FeaturesConfig, LimitsConfig,
    LogConfig, MailConfig, MediaConfig, NodeConfig, PeerConfig, ProxiesConfig, PushConfig, RateLimitsConfig,
    Registration, TlsConfig, TracesConfig, WebConfig, WebhooksConfig,
};
use messenger_base::files;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use toml::{Table, Value};

/// Nodes of a local cluster at most.
pub const NODES_MAX: u64 = 9;
/// Where browsers may come from in development.
const DEV_ORIGIN: &str = "http://localhost:5173";
/// Whom its mails come from.
const DEV_SENDER: &str = "Messenger <messenger@localhost>";

/// A local cluster's directory.
#[derive(Debug)]
pub struct Layout {
    root: PathBuf,
    /// The nodes' configurations, in order of id.
    pub nodes: Vec<Config>,
}

fn failed(path: &Path, error: impl std::fmt::Display) -> CliError {
    CliError::WrongData(format!("{}: {error}", path.display()))
}

/// How to chat in a browser, if this program has the client for it.
fn browser(node: &str) -> String {
    if messenger_web::FILES.is_empty() {
        return String::new();
    }
    format!("Chat in a browser: open {node} in two windows, one of them private, and register in each.\n\n")
}

impl Layout {
    /// Whether a directory holds a local cluster, or the beginnings of one.
    #[must_use]
    pub fn exists(root: &Path) -> bool {
        cluster_id_path(root).exists()
    }

    /// Makes the directory, or checks that it holds a cluster of this shape. Without `shards`, an existing cluster keeps its setting.
    ///
    /// # Errors
    /// [`CliError`] when it holds another cluster or can't be written.
    pub fn prepare(
        root: &Path,
        nodes: u16,
        shards: impl Into<Option<u32>>,
        base_port: u16,
        restore: bool,
    ) -> Result<Self, CliError> {
        std::fs::create_dir_all(root).map_err(|error| failed(root, error))?;
        let root = root.canonicalize().map_err(|error| failed(root, error))?;
        let (auth, id) = (prepare_auth(&root)?, cluster_id(&root)?);
        let shards = shards.into().or_else(|| configured_shards(&root));
        let peers = peers(nodes, base_port);
        let web = WebConfig { servers: peers.iter().map(|peer| format!("http://{}", peer.client_addr)).collect() };
        // A push server to try things out with runs on this machine, too.
        let push = PushConfig { private_hosts: vec!["127.0.0.1".into(), "localhost".into()], ..PushConfig::default() };
        let media = MediaConfig::kept_in(root.join("media").to_string_lossy().into_owned());
        let configs = (1..=nodes).map(|node| Config {
            file: None,
            node: NodeConfig {
                id: node.into(),
                data_dir: "data".into(),
                host: None,
                listen_ip: None,
                zone: String::new(),
                client_addr: None,
                peer_addr: None,
                admin_addr: None,
            },
            cluster: ClusterConfig {
                id: id.clone(),
                bootstrap: node == 1,
                restore: restore && node == 1,
                shards,
                replication: Some(3),
                contacts: Vec::new(),
                replace_after_seconds: ClusterConfig::REPLACE_AFTER_SECONDS,
                round_trip_ms: 0,
                leader_zones: Vec::new(),
                nodes: peers.clone(),
            },
            auth: auth.clone(),
            accounts: Some(AccountsConfig {
                registration: Registration::Open,
                two_factor: on_localhost(),
                ..AccountsConfig::default()
            }),
            // The nodes share one machine, so none can size itself by its memory.
            limits: LimitsConfig { store_bytes: 512 << 20, ..LimitsConfig::default() },
            rate_limits: RateLimitsConfig::never_met(),
            proxies: ProxiesConfig::default(),
            tls: TlsConfig::default(),
            // Who tries it out writes to people who are not there to be asked.
            consent: ConsentConfig { requests: Some(false) },
            audit: AuditConfig::default(),
            web: web.clone(),
            features: FeaturesConfig::default(),
            traces: TracesConfig::default(),
            backup: None,
            media: Some(media.clone()),
            mail: Some(MailConfig::put_into(mail_dir(&root), DEV_SENDER)),
            push: Some(push.clone()),
            log: LogConfig::default(),
            threads: messenger_base::config::ThreadsConfig::default(),
            link_previews: messenger_base::config::LinkPreviewsConfig::default(),
            send_hook: None,
            mcp: messenger_base::config::McpConfig::default(),
            scrub: messenger_base::config::ScrubConfig::default(),
            search: messenger_base::config::SearchConfig::default(),
            // Receivers under development run on this machine.
            webhooks: WebhooksConfig { allowed_hosts: push.private_hosts.clone(), ..WebhooksConfig::default() },
        });
        let layout = Self { nodes: configs.collect(), root };
        layout.write()?;
        Ok(layout)
    }

    fn has_started(&self) -> bool {
        // A node that was ever started has a log, wherever its data are.
        (1..=NODES_MAX).any(|node| self.log_path(node).exists() || self.node_dir(node).join("data").exists())
    }

    /// Takes away what was written for a cluster of another shape that never began, as when its ports were taken.
    fn clear(&self) -> Result<(), CliError> {
        if self.has_started() {
            return Ok(());
        }
        for node in 1..=NODES_MAX {
            let path = self.config_path(node);
            let Ok(existing) = std::fs::read_to_string(&path) else { continue };
            if !self.nodes.iter().any(|config| config.node.id == node && fits(&existing, config)) {
                std::fs::remove_file(&path).map_err(|error| failed(&path, error))?;
            }
        }
        Ok(())
    }

    fn write(&self) -> Result<(), CliError> {
        self.clear()?;
        for config in &self.nodes {
            let dir = self.node_dir(config.node.id);
            std::fs::create_dir_all(&dir).map_err(|error| failed(&dir, error))?;
            let path = self.config_path(config.node.id);
            let text = toml::to_string_pretty(config).map_err(|error| failed(&path, error))?;
            let existing = std::fs::read_to_string(&path).ok();
            match existing {
                None => std::fs::write(&path, text).map_err(|error| failed(&path, error))?,
                Some(existing) if fits(&existing, config) => {
                    if let Some(added) = with_new_sections(&existing, config) {
                        std::fs::write(&path, added).map_err(|error| failed(&path, error))?;
                    }
                }
                Some(existing) => return Err(failed(&self.root, another_shape(&existing))),
            }
        }
        let beyond = self.config_path(self.nodes.len() as u64 + 1);
        if beyond.exists() {
            let existing = std::fs::read_to_string(&beyond).unwrap_or_default();
            return Err(failed(&self.root, another_shape(&existing)));
        }
        Ok(())
    }

    /// Lets pages of these origins use the API, and of no others; if none are named, the files stay as they are.
    ///
    /// # Errors
    /// [`CliError`] when a file can't be written.
    pub fn allow(&self, origins: &[String]) -> Result<(), CliError> {
        if origins.is_empty() { Ok(()) } else { self.set("auth", "allowed_origins", &Value::from(origins.to_vec())) }
    }

    /// Has the nodes keep photos and files at a place.
    ///
    /// # Errors
    /// [`CliError`] when a file can't be written.
    pub fn keep_files_in(&self, place: &str) -> Result<(), CliError> {
        self.set("media", "place", &Value::from(place))
    }

    /// Sets a key in all configurations; what has it already stays as it is.
    fn set(&self, section: &str, key: &str, value: &Value) -> Result<(), CliError> {
        for path in self.nodes.iter().map(|config| self.config_path(config.node.id)) {
            let mut table: Table = files::text(&path)
                .map_err(|error| CliError::WrongData(error.to_string()))?
                .parse()
                .map_err(|error| failed(&path, error))?;
            let section = table.get_mut(section).and_then(Value::as_table_mut);
            if let Some(section) = section.filter(|section| section.get(key) != Some(value)) {
                section.insert(key.into(), value.clone());
                std::fs::write(&path, table.to_string()).map_err(|error| failed(&path, error))?;
            }
        }
        Ok(())
    }

    fn node_dir(&self, node: u64) -> PathBuf {
        self.root.join(format!("node-{node}"))
    }

    /// Where a node has its data.
    #[must_use]
    pub fn data_dir(&self, node: &Config) -> PathBuf {
        self.node_dir(node.node.id).join(&node.node.data_dir)
    }

    /// A node's configuration file.
    #[must_use]
    pub fn config_path(&self, node: u64) -> PathBuf {
        self.node_dir(node).join("node.toml")
    }

    /// Where nodes put their mail.
    #[must_use]
    pub fn mail_dir(&self) -> PathBuf {
        mail_dir(&self.root)
    }

    /// Where all is.
    #[must_use]
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Where operators ask the nodes, with commas between.
    #[must_use]
    pub fn admin_urls(&self) -> String {
        let nodes = self.nodes.iter().filter_map(|config| config.this_node().ok());
        nodes.map(|node| format!("http://{}", node.admin_addr)).collect::<Vec<_>>().join(",")
    }

    /// A node's log file.
    #[must_use]
    pub fn log_path(&self, node: u64) -> PathBuf {
        self.node_dir(node).join("log")
    }

    /// The command that starts a node by itself.
    #[must_use]
    pub fn how_to_start(&self, node: u64) -> String {
        format!("{} serve --config {}", program(), self.config_path(node).display())
    }

    /// What a newcomer needs to try the cluster, whose nodes run in these processes.
    pub fn how_to_try(&self, process_of: impl Fn(u64) -> Option<u32>) -> String {
        let me = program();
        let data = self.root.display();
        let urls: Vec<String> = self
            .nodes
            .iter()
            .filter_map(|config| config.this_node().ok())
            .map(|peer| format!("http://{}", peer.client_addr))
            .collect();
        let first = urls.first().cloned().unwrap_or_default();
        // Each through another node, and through the rest when that one is gone.
        let from_first = urls.join(",");
        let from_last = urls.iter().rev().map(String::as_str).collect::<Vec<_>>().join(",");
        let rows: Vec<String> = self
            .nodes
            .iter()
            .filter_map(|config| config.this_node().ok().map(|peer| (config.node.id, peer)))
            .map(|(id, peer)| {
                let log = self.log_path(id);
                let process = process_of(id).map_or_else(String::new, |process| format!("  process {process}"));
                format!(
                    "  node {id}  http://{}  admin http://{}{process}  log {}",
                    peer.client_addr,
                    peer.admin_addr,
                    log.display()
                )
            })
            .collect();
        format!(
            "{count} nodes are ready:\n{rows}\n\n{browser}\
             Create the first admin, then open the printed link:\n  \
             {me} user create admin --role admin --url {first} --data {data} --admin http://{admin}\n\n\
             Create a thread (through node 1):\n  \
             TOKEN=$({me} token alice --data {data})\n  \
             curl -sS {first}/v1/threads -H \"Authorization: Bearer $TOKEN\" -H 'Content-Type: application/json' \\\n    \
             -d '{{\"type\":\"1_TO_1\",\"participants\":[\"bob\"]}}'\n\n\
             Create an account and sign in:\n  \
             curl -sS {first}/v1/auth/register -H 'Content-Type: application/json' \\\n    \
             -d '{{\"username\":\"ann\",\"password\":\"correct horse battery\"}}'\n\n\
             Or chat, through different nodes, with each command in a separate terminal:\n  \
             {me} chat --data {data} --server {from_first} --as alice --with bob\n  \
             {me} chat --data {data} --server {from_last} --as bob --with alice\n\n\
             Inspect the cluster:\n  {me} cluster status --data {data} --admin http://{admin}\n  \
             or http://{admin} in a browser; sign in with the credential in {credential}\n\n\
             Ctrl-C stops the cluster; the data stays in {data}.",
            count = self.nodes.len(),
            browser = browser(&first),
            credential = auth::dev_operator_paths(&self.root).1.display(),
            rows = rows.join("\n"),
            admin = self
                .nodes
                .first()
                .and_then(|config| config.this_node().ok())
                .map_or(String::new(), |peer| peer.admin_addr.to_string()),
        )
    }
}

/// This program, as it is typed.
fn program() -> String {
    std::env::current_exe().map_or_else(|_| "messenger".into(), |path| path.display().to_string())
}

/// Whether a configuration file that is there is for a cluster of this shape: the same nodes, found and spoken to as this
/// command does. What else someone tries out in it is its own, and what the cluster began with is over.
fn fits(existing: &str, config: &Config) -> bool {
    let Ok(known) = toml::from_str::<Config>(existing) else { return false };
    let Config { node, cluster, auth, tls, .. } = known;
    let ClusterConfig { restore, replication, replace_after_seconds, round_trip_ms, .. } = config.cluster;
    let leader_zones = config.cluster.leader_zones.clone();
    let cluster = ClusterConfig { restore, replication, replace_after_seconds, round_trip_ms, leader_zones, ..cluster };
    (node, cluster, auth.keys, tls)
        == (config.node.clone(), config.cluster.clone(), config.auth.keys.clone(), config.tls.clone())
}

/// The shard count in the configuration of a cluster that has been started before.
fn configured_shards(root: &Path) -> Option<u32> {
    let layout = Layout { root: root.to_owned(), nodes: Vec::new() };
    let text = std::fs::read_to_string(layout.config_path(1)).ok().filter(|_| layout.has_started())?;
    toml::from_str::<Config>(&text).ok()?.cluster.shards
}

/// Browsers offer passkeys at `http://localhost`, but not at an IP address.
fn on_localhost() -> messenger_base::config::TwoFactorConfig {
    messenger_base::config::TwoFactorConfig { rp_id: Some("localhost".into()), ..Default::default() }
}

fn mail_dir(root: &Path) -> PathBuf {
    root.join("mail")
}

/// A file that was made before there were accounts and mail, or before pages went on through other nodes, with all of that.
fn with_new_sections(existing: &str, config: &Config) -> Option<String> {
    let known: Table = existing.parse().ok()?;
    let mut added = Table::new();
    if !known.contains_key("accounts") && !known.contains_key("mail") {
        added.insert("accounts".into(), Value::try_from(config.accounts.as_ref()?).ok()?);
        added.insert("mail".into(), Value::try_from(config.mail.as_ref()?).ok()?);
    }
    if !known.contains_key("web") {
        added.insert("web".into(), Value::try_from(&config.web).ok()?);
    }
    (!added.is_empty()).then(|| format!("{}\n\n{added}", existing.trim_end()))
}

/// What a directory holds whose configuration files are for another cluster, and what to do.
fn another_shape(existing: &str) -> String {
    let Ok(Config { cluster, .. }) = toml::from_str::<Config>(existing) else {
        return "contains an unreadable configuration; use another --data directory".into();
    };
    let port = cluster.nodes.first().map_or(0, |peer| peer.client_addr.port());
    let (shards, omitted) = match cluster.shards {
        Some(shards) => (format!(" --shards {shards}"), ""),
        None => (String::new(), " without --shards"),
    };
    format!(
        "contains a cluster with different settings: use --nodes {}{shards} --base-port {port}{omitted}, or another \
         --data directory (or revert any changes to its node.toml)",
        cluster.nodes.len()
    )
}

/// The nodes of a local cluster, each with its addresses.
#[must_use]
pub fn peers(nodes: u16, base_port: u16) -> Vec<PeerConfig> {
    (1..=nodes).map(|node| peer(node, base_port)).collect()
}

fn peer(node: u16, base_port: u16) -> PeerConfig {
    let address = |offset: u16| SocketAddr::from((Ipv4Addr::LOCALHOST, base_port + offset + node - 1)).into();
    PeerConfig {
        id: node.into(),
        zone: format!("zone-{node}"),
        client_addr: address(0),
        peer_addr: address(100),
        admin_addr: address(200),
    }
}

fn cluster_id_path(root: &Path) -> PathBuf {
    root.join("cluster-id")
}

/// Creates the development keys and the operator's credential, unless they exist.
fn prepare_auth(root: &Path) -> Result<AuthConfig, CliError> {
    let keys = auth::dev_keys_path(root);
    auth::ensure_dev_keys(&keys).map_err(|error| failed(&keys, error))?;
    auth::ensure_dev_operator(root).map_err(|error| failed(root, error))?;
    let operators = Some(auth::dev_operator_paths(root).0);
    Ok(AuthConfig { keys, operators, allowed_origins: vec![DEV_ORIGIN.into()], require_tenant: false })
}

/// The id a directory's cluster was given when it was made.
fn cluster_id(root: &Path) -> Result<String, CliError> {
    let path = cluster_id_path(root);
    if let Ok(id) = std::fs::read_to_string(&path) {
        return Ok(id.trim().to_owned());
    }
    let id = format!("{:032x}", rand::random::<u128>());
    std::fs::write(&path, format!("{id}\n")).map_err(|error| failed(&path, error))?;
    Ok(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRIED: &str = "[rate_limits.failed_auth]\nwindow_s = 5\nper_address = 7\n";

    #[test]
    fn a_directory_is_used_again_with_the_limits_it_has_and_for_no_other_shape() {
        let directory = tempfile::tempdir().unwrap();
        let prepare = |shards: u32| Layout::prepare(directory.path(), 1, shards, 7401, false);
        prepare(8).unwrap();
        let path = prepare(4).expect("the other cluster never began").config_path(1);
        std::fs::create_dir(path.with_file_name("data")).unwrap();
        let made = std::fs::read_to_string(&path).unwrap();
        let mut table: toml::Table = made.parse().unwrap();
        assert_eq!(toml::from_str::<Config>(&made).unwrap().rate_limits, RateLimitsConfig::never_met());
        let why = prepare(8).unwrap_err().to_string();
        assert!(why.contains("--nodes 1 --shards 4 --base-port 7401"), "{why}");
        let why = Layout::prepare(directory.path(), 3, 4, 7401, false).unwrap_err().to_string();
        assert!(why.contains("--nodes 1 --shards 4"), "{why}");
        let reused = Layout::prepare(directory.path(), 1, None, 7401, false).unwrap();
        assert_eq!(reused.nodes[0].cluster.shards, Some(4));

        // A file that was made before there were accounts, mail and named servers gets them, and is otherwise as it was.
        let mut older = table.clone();
        let [accounts, mail, web] = ["accounts", "mail", "web"].map(|name| older.remove(name).expect("it is there"));
        std::fs::write(&path, format!("# mine\n{older}")).unwrap();
        prepare(4).unwrap();
        let whole = std::fs::read_to_string(&path).unwrap();
        let read: toml::Table = whole.parse().unwrap();
        let added = ["accounts", "mail", "web"].map(|name| &read[name]);
        assert!(whole.starts_with("# mine") && added == [&accounts, &mail, &web], "{whole}");

        // Whatever someone tries out stays.
        for section in ["rate_limits", "proxies", "log"] {
            table.remove(section);
        }
        table["auth"]["allowed_origins"] = vec!["http://localhost:3000"].into();
        table["limits"]["requests"] = 7.into();
        let tried = format!("{table}{TRIED}");
        std::fs::write(&path, &tried).unwrap();
        let layout = prepare(4).unwrap();
        layout.allow(&[]).unwrap();
        assert_eq!(std::fs::read_to_string(&path).unwrap(), tried);
        assert!(prepare(8).is_err());

        // What is asked for takes its place, and nothing else's.
        layout.allow(&["http://localhost:8080".into()]).unwrap();
        let config: Config = toml::from_str(&std::fs::read_to_string(&path).unwrap()).unwrap();
        assert_eq!((config.auth.allowed_origins, config.limits.requests), (vec!["http://localhost:8080".into()], 7));
        assert!(prepare(4).is_ok());
    }
}
