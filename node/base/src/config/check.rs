//! Validation of a configuration.
//!
//! Owns: the bounds of every value.
//! Must not know: where values came from.

use super::{Address, Config, ConfigError, PeerConfig};
use messenger_proto::limits::ZONE_MAX;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::path::Path;

const MIB: u64 = 1 << 20;

pub(super) fn within(field: &str, value: u64, bounds: RangeInclusive<u64>) -> Result<(), ConfigError> {
    if bounds.contains(&value) {
        return Ok(());
    }
    Err(ConfigError::invalid(field, format!("{value} is outside the range {} to {}", bounds.start(), bounds.end())))
}

/// An origin is compared as browsers spell it: a scheme and a host, without path, default port or capital letters.
///
/// # Errors
/// [`ConfigError`] when no browser would send it.
pub fn check_origin(allowed: &str) -> Result<(), ConfigError> {
    origin("auth.allowed_origins", allowed)
}

pub(super) fn origin(field: &str, origin: &str) -> Result<(), ConfigError> {
    let (scheme, authority) = origin.split_once("://").unwrap_or_default();
    let default_port =
        matches!((scheme, authority.rsplit_once(':')), ("http", Some((_, "80"))) | ("https", Some((_, "443"))));
    let plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b".-:[]+".contains(&byte);
    if !scheme.is_empty() && !authority.is_empty() && !default_port && origin.replace("://", "").bytes().all(plain) {
        return Ok(());
    }
    let problem = format!("{origin:?} is not an origin in the form that browsers send, such as https://chat.example");
    Err(ConfigError::invalid(field, problem))
}

/// An address by which others call a node is no place to listen at.
fn reachable(field: impl Into<String>, address: &Address) -> Result<(), ConfigError> {
    if address.is_connectable() {
        return Ok(());
    }
    let advice =
        "specify the host and port that they connect to; to listen on all addresses, set node.listen_ip = \"0.0.0.0\"";
    Err(ConfigError::invalid(field, format!("{address} is not an address that other hosts can connect to: {advice}")))
}

/// Whether a node has its data in a directory.
fn is_used(directory: &Path) -> bool {
    std::fs::read_dir(directory).is_ok_and(|mut entries| entries.next().is_some())
}

/// What was found wrong so far.
#[derive(Default)]
pub(super) struct Problems(Vec<ConfigError>);

impl Problems {
    /// Takes note of what a check found.
    pub(super) fn add<T>(&mut self, checked: Result<T, ConfigError>) -> Option<T> {
        checked.map_err(|error| self.0.push(error)).ok()
    }

    #[cfg(test)]
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The fields that are wrong.
    #[cfg(test)]
    pub(super) fn fields(&self) -> Vec<String> {
        let field = |error: &ConfigError| match error {
            ConfigError::Invalid { field, .. } => field.clone(),
            other => other.to_string(),
        };
        self.0.iter().map(field).collect()
    }
}

impl Config {
    /// All that contradicts itself or is out of bounds; nothing if the configuration can be used.
    #[must_use]
    pub fn problems(&self) -> Vec<ConfigError> {
        let mut found = Problems::default();
        found.add(self.cluster_id());
        if self.joins() {
            self.check_newcomer(&mut found);
        } else {
            self.check_first(&mut found);
        }
        if let Some(shards) = self.cluster.shards {
            found.add(within("cluster.shards", shards.into(), 1..=messenger_proto::meta::SHARDS_MAX.into()));
        }
        let replace_after = self.cluster.replace_after_seconds.into();
        found.add(within("cluster.replace_after_seconds", replace_after, 0..=30 * 86_400));
        self.cluster.check_regions(&mut found);
        found.add(within("cluster.contacts, in addresses,", self.cluster.contacts.len() as u64, 0..=16));
        for contact in &self.cluster.contacts {
            found.add(reachable("cluster.contacts", contact));
        }
        self.check_limits(&mut found);
        self.rate_limits.check(&mut found);
        self.accounts.iter().for_each(|accounts| accounts.check(&mut found));
        self.threads.check(&mut found);
        self.search.check(&mut found);
        self.link_previews.check(&mut found);
        self.audit.check(&mut found);
        self.backup.iter().for_each(|backup| backup.check(&mut found));
        self.media.iter().for_each(|media| media.check(&mut found));
        self.mail.iter().for_each(|mail| mail.check(&mut found));
        self.push.iter().for_each(|push| push.check(&mut found));
        self.webhooks.check(&mut found);
        self.send_hook.iter().for_each(|hook| hook.check(&mut found));
        self.check_features(&mut found);
        found.add(self.tls.check());
        found.add(self.traces.check());
        for origin in &self.auth.allowed_origins {
            found.add(check_origin(origin));
        }
        self.web.check(&mut found);
        self.mcp.check(&mut found);
        self.scrub.check(&mut found);
        found.add(self.log.check());
        found.0
    }

    /// A node that its cluster starts with: the list says where it listens.
    fn check_first(&self, found: &mut Problems) {
        self.check_nodes(found);
        let this = found.add(self.this_node());
        let node = &self.node;
        // In a shared file, `node.zone` may be meant for the nodes that join.
        let sets_zone = !node.zone.is_empty() && node.host.is_none();
        if sets_zone || [&node.client_addr, &node.peer_addr, &node.admin_addr].iter().any(|at| at.is_some()) {
            let problem = "sets a zone or addresses that cluster.nodes also sets: remove one or the other";
            found.add::<()>(Err(ConfigError::invalid("node", problem)));
        }
        if let Some(this) = this {
            self.check_ports(found, &this);
        }
        found.add(within("cluster.replication", self.cluster.first_replication().into(), 1..=9));
        if self.cluster.first_replication().is_multiple_of(2) {
            let problem = "must be odd: an even number tolerates no additional failures";
            found.add::<()>(Err(ConfigError::invalid("cluster.replication", problem)));
        }
    }

    /// A node that joins: it speaks for itself alone.
    fn check_newcomer(&self, found: &mut Problems) {
        if self.node.id != 0 {
            let problem = "is assigned by the cluster when a node joins: omit it, or list the nodes in cluster.nodes";
            found.add::<()>(Err(ConfigError::invalid("node.id", problem)));
        }
        if self.cluster.bootstrap {
            let problem = "requires cluster.nodes, the list of initial nodes";
            found.add::<()>(Err(ConfigError::invalid("cluster.bootstrap", problem)));
        }
        let Some(this) = found.add(self.this_node()) else { return };
        found.add(within("node.zone, in bytes,", this.zone.len() as u64, 0..=ZONE_MAX as u64));
        self.check_ports(found, &this);
        let mut known = BTreeSet::new();
        let listens =
            [("client_addr", this.client_addr), ("peer_addr", this.peer_addr), ("admin_addr", this.admin_addr)];
        for (field, address) in listens {
            found.add(reachable(format!("node.{field}"), &address));
            if !known.insert(address.clone()) {
                let problem = format!("{address} is listed twice");
                found.add::<()>(Err(ConfigError::invalid(format!("node.{field}"), problem)));
            }
        }
    }

    /// At one IP address three listeners need three ports.
    fn check_ports(&self, found: &mut Problems, this: &PeerConfig) {
        let Some(ip) = self.node.listen_ip else { return };
        let ports = [&this.client_addr, &this.peer_addr, &this.admin_addr].map(Address::port);
        if BTreeSet::from(ports).len() < ports.len() {
            let problem = format!("is {ip}, so the node's three addresses need three different ports");
            found.add::<()>(Err(ConfigError::invalid("node.listen_ip", problem)));
        }
    }

    fn check_nodes(&self, found: &mut Problems) {
        found.add(within("cluster.nodes", self.cluster.nodes.len() as u64, 1..=9));
        let (mut ids, mut addresses) = (BTreeSet::new(), BTreeSet::new());
        // A single node that was created with such an address must still start.
        let is_made = self.cluster.nodes.len() == 1 && is_used(&self.node.data_dir);
        for peer in &self.cluster.nodes {
            found.add(within("cluster.nodes.id", peer.id, 1..=u64::from(u32::MAX)));
            if !ids.insert(peer.id) {
                let problem = format!("id {} is listed twice", peer.id);
                found.add::<()>(Err(ConfigError::invalid("cluster.nodes", problem)));
            }
            for address in [&peer.client_addr, &peer.peer_addr, &peer.admin_addr] {
                if !is_made {
                    found.add(reachable("cluster.nodes", address));
                }
                if !addresses.insert(address) {
                    let problem = format!("address {address} is listed twice");
                    found.add::<()>(Err(ConfigError::invalid("cluster.nodes", problem)));
                }
            }
        }
    }

    fn check_limits(&self, found: &mut Problems) {
        let limits = &self.limits;
        let bounds = [
            ("limits.proposal_bytes", limits.proposal_bytes.into(), MIB..=u64::from(u32::MAX)),
            ("limits.request_bytes", limits.request_bytes.into(), MIB..=u64::from(u32::MAX)),
            ("limits.requests", limits.requests.into(), 1..=1_000_000),
            ("limits.connections", limits.connections.into(), 1..=10_000_000),
            ("limits.tail_bytes", limits.tail_bytes.into(), 64 * 1024..=1 << 30),
            ("limits.moves", limits.moves.into(), 0..=1_000),
            ("limits.moves_per_node", limits.moves_per_node.into(), 1..=1_000),
            ("limits.move_bytes_per_second", limits.move_bytes_per_second, 64 << 10..=16 << 30),
            ("limits.shard_bytes", limits.shard_bytes, if limits.shard_bytes == 0 { 0..=0 } else { MIB..=1 << 50 }),
            ("limits.shard_commands_per_second", limits.shard_commands_per_second.into(), 0..=10_000_000),
            ("limits.shard_busy_seconds", limits.shard_busy_seconds.into(), 5..=86_400),
            ("limits.background_percent", limits.background_percent.into(), 1..=100),
            ("limits.erase_every_seconds", limits.erase_every_seconds.into(), 1..=86_400),
        ];
        let automatic = [
            ("limits.store_bytes", limits.store_bytes, 32 * MIB..=1 << 40),
            ("limits.cores", limits.cores.into(), 1..=1_024),
            ("limits.raft_threads", limits.raft_threads.into(), 1..=1_024),
            ("limits.gateway_threads", limits.gateway_threads.into(), 1..=1_024),
            ("limits.store_threads", limits.store_threads.into(), 2..=1_024),
            ("limits.store_open_files", limits.store_open_files.into(), 64..=1_000_000),
        ];
        for (field, value, bounds) in
            bounds.into_iter().chain(automatic.into_iter().filter(|(_, value, _)| *value != 0))
        {
            found.add(within(field, value, bounds));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Config, Overrides};
    use std::io::Write;

    const GOOD: &str = r#"
[node]
id = 1
data_dir = "data"
[cluster]
id = "000102030405060708090a0b0c0d0e0f"
replication = 1
nodes = [{ id = 1, client_addr = "127.0.0.1:1", peer_addr = "127.0.0.1:2", admin_addr = "127.0.0.1:3" }]
[auth]
keys = "keys.json"
"#;

    fn load(text: &str) -> Result<Config, String> {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("node.toml");
        std::fs::write(&path, text).unwrap();
        Config::load(&path, &Overrides::default()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_good_file_loads_with_defaults_and_paths_beside_it() {
        let config = load(GOOD).unwrap();
        assert_eq!(config.cluster.shards, None);
        assert!(config.node.data_dir.is_absolute());
    }

    #[test]
    fn the_settings_for_regions_are_bounded() {
        let with = |line: &str| load(&GOOD.replace("[cluster]", &format!("[cluster]\n{line}")));
        let cluster = with("round_trip_ms = 300\nleader_zones = ['eu', 'us']").unwrap().cluster;
        assert_eq!((cluster.round_trip().as_millis(), cluster.leader_zones.len()), (300, 2));
        let many = format!("leader_zones = {:?}", (0..17).map(|zone| zone.to_string()).collect::<Vec<_>>());
        for (line, expected) in [
            ("round_trip_ms = 301", "cluster.round_trip_ms: 301 is outside the range 0 to 300"),
            ("round_trip_ms = '150ms'", "cluster.round_trip_ms"),
            ("leader_zones = ['eu', 'eu']", "\"eu\" is listed twice"),
            ("leader_zones = ['']", "in bytes per zone"),
            (many.as_str(), "17 is outside the range 0 to 16"),
        ] {
            let error = with(line).unwrap_err();
            assert!(error.contains(expected), "{line}: {error}");
        }
    }

    #[test]
    fn origins_are_taken_as_browsers_send_them() {
        let origins = r#"["https://chat.example", "http://localhost:5173", "http://[::1]:8080", "tauri://localhost"]"#;
        let config = load(&GOOD.replace("[auth]", &format!("[auth]\nallowed_origins = {origins}"))).unwrap();
        assert_eq!(config.auth.allowed_origins.len(), 4);
    }

    #[test]
    fn pages_of_nodes_may_use_the_api_like_those_that_are_allowed() {
        let sections = "[web]\nservers = [\"http://127.0.0.1:7401\", \"http://127.0.0.1:7402\"]\n[auth]\nallowed_origins = [\"http://a\"]";
        let config = load(&GOOD.replace("[auth]", sections)).unwrap();
        assert_eq!(config.origins(), ["http://a", "http://127.0.0.1:7401", "http://127.0.0.1:7402"]);
    }

    #[test]
    fn a_cluster_of_one_that_was_made_at_no_address_goes_on() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("node.toml");
        std::fs::write(&path, GOOD.replace("127.0.0.1", "0.0.0.0")).unwrap();
        assert!(Config::load(&path, &Overrides::default()).is_err());
        std::fs::create_dir_all(directory.path().join("data/db")).unwrap();
        assert!(Config::load(&path, &Overrides::default()).is_ok());
    }

    const NEWCOMER: &str = r#"
[node]
data_dir = "data"
zone = "b"
client_addr = "10.0.0.4:1"
peer_addr = "10.0.0.4:2"
admin_addr = "10.0.0.4:3"
[cluster]
id = "000102030405060708090a0b0c0d0e0f"
[auth]
keys = "keys.json"
"#;

    #[test]
    fn a_node_that_joins_speaks_for_itself_alone() {
        let config = load(NEWCOMER).unwrap();
        let this = config.this_node().unwrap();
        assert!(config.joins() && this.zone == "b" && this.peer_addr.port() == 2);
        assert!(config.first_nodes().is_empty());
        let cases = [
            ("[node]", "[node]\nid = 4", "node.id"),
            ("[cluster]", "[cluster]\nbootstrap = true", "cluster.bootstrap"),
            ("peer_addr = \"10.0.0.4:2\"\n", "", "node.peer_addr"),
            ("10.0.0.4:2", "10.0.0.4:1", "is listed twice"),
            ("10.0.0.4:2", "0.0.0.0:2", "node.peer_addr"),
            ("10.0.0.4:3", "10.0.0.4:0", "node.admin_addr"),
            ("zone = \"b\"", &format!("zone = \"{}\"", "z".repeat(65)), "node.zone"),
        ];
        for (from, to, expected) in cases {
            let error = load(&NEWCOMER.replacen(from, to, 1)).unwrap_err();
            assert!(error.contains(expected) && !error.contains('\n'), "{error}");
        }
    }

    #[test]
    fn all_mistakes_are_named_at_once() {
        let bad = GOOD.replace("replication = 1", "replication = 4\nshards = 0").replace("0e0f", "0e");
        let bad = bad.replace("[auth]", "[limits]\nrequests = 0\nmoves = 1001\n[audit]\nkeep_days = 0\n[auth]")
            + "[rate_limits.key_fetches]\nwindow_s = 0\nper_user = 1\nper_device = 1\nper_address = 1\nper_target = 1\n";
        let mut file = tempfile::NamedTempFile::new().unwrap();
        file.write_all(bad.as_bytes()).unwrap();
        let config = Config::read(file.path(), &Overrides::default()).unwrap();
        let found: Vec<String> = config.problems().iter().map(ToString::to_string).collect();
        let fields = [
            "cluster.id",
            "cluster.replication",
            "cluster.shards",
            "limits.requests",
            "limits.moves",
            "rate_limits.key_fetches.window_s",
            "audit.keep",
        ];
        assert_eq!(found.len(), fields.len(), "{found:?}");
        for (found, field) in found.iter().zip(fields) {
            assert!(found.starts_with(field), "{found}");
        }
    }

    #[test]
    fn three_listeners_of_one_address_need_three_ports() {
        let ports = |admin: &str| {
            let at = format!(
                "listen_ip = \"0.0.0.0\"\nclient_addr = \"a:1\"\npeer_addr = \"b:2\"\nadmin_addr = \"c:{admin}\""
            );
            let own = NEWCOMER
                .replace("client_addr = \"10.0.0.4:1\"\npeer_addr = \"10.0.0.4:2\"\nadmin_addr = \"10.0.0.4:3\"", &at);
            load(&own)
        };
        assert!(ports("3").is_ok());
        assert!(ports("2").unwrap_err().contains("node.listen_ip"));
    }

    #[test]
    fn each_mistake_is_named_on_one_line() {
        let cases = [
            ("id = 1\ndata_dir", "id = 1\nzone = \"a\"\ndata_dir", "node"),
            ("id = 1\ndata_dir", "id = 1\nclient_addr = \"127.0.0.1:1\"\ndata_dir", "cluster.nodes"),
            ("id = 1\ndata_dir", "id = 2\ndata_dir", "node.id"),
            ("replication = 1", "replication = 2", "cluster.replication"),
            ("[auth]", "[threads]\nallow_e2e = false\nallow_server = false\n[auth]", "threads: allow_e2e"),
            ("[auth]", "[limits]\nbackground_percent = 0\n[auth]", "limits.background_percent"),
            ("[auth]", "[search]\nmemory_bytes = 1024\n[auth]", "search.memory_bytes"),
            ("[auth]", "[link_previews]\nallowed_hosts = ['a/b']\n[auth]", "link_previews.allowed_hosts"),
            ("replication = 1", "replication = 11", "cluster.replication"),
            ("[auth]", "[limits]\nmoves = 1001\n[auth]", "limits.moves"),
            ("[auth]", "[limits]\nmove_bytes_per_second = 1\n[auth]", "limits.move_bytes_per_second"),
            ("replication = 1", "replication = 1\nreplace_after_seconds = 9999999", "cluster.replace_after_seconds"),
            ("0e0f", "0e", "cluster.id"),
            ("127.0.0.1:3", "127.0.0.1:2", "is listed twice"),
            ("127.0.0.1:2", "0.0.0.0:2", "cluster.nodes: 0.0.0.0:2 is not an address that other hosts can connect to"),
            ("127.0.0.1:2", "127.0.0.1:0", "cluster.nodes: 127.0.0.1:0 is not an address"),
            ("\"data\"", "\"\"", "node.data_dir: the path is empty"),
            ("\"data\"", "\"~/data\"", "node.data_dir: ~ is not expanded here"),
            ("\"keys.json\"", "\"~/keys.json\"", "auth.keys: ~ is not expanded here"),
            ("127.0.0.1:3", "127.0.0:3", "a host and a port"),
            ("[auth]", "[log]\nfilter = \"=x=\"\n[auth]", "log.filter"),
            ("[auth]", "[log]\nfilter = \"loud\"\n[auth]", "log.filter: \"loud\" is not a log level"),
            ("[auth]", "[limits]\nrequests = 0\n[auth]", "limits.requests"),
            ("[auth]", "[auth]\nallowed_origins = [\"*\"]", "auth.allowed_origins"),
            ("[auth]", "[auth]\nallowed_origins = [\"https://a.example/\"]", "auth.allowed_origins"),
            ("[auth]", "[auth]\nallowed_origins = [\"https://A.example\"]", "auth.allowed_origins"),
            ("[auth]", "[auth]\nallowed_origins = [\"https://a.example:443\"]", "auth.allowed_origins"),
            ("[auth]", "[web]\nservers = [\"a.example\"]\n[auth]", "web.servers: \"a.example\" is not"),
            ("[auth]", "[web]\nservers = [\"https://*.example\"]\n[auth]", "web.servers"),
            ("[auth]", "[web]\nservers = [\"tauri://localhost\"]\n[auth]", "web.servers"),
            (
                "[auth]",
                "[web]\nservers = [\"http://a\", \"http://a\"]\n[auth]",
                "web.servers: http://a is listed twice",
            ),
            ("[auth]", "[web]\nservers = [\"http://a\", \"https://b\"]\n[auth]", "web.servers: mixes http and https"),
            ("[auth]", "[rate_limits]\nremembered_keys = 1\n[auth]", "rate_limits.remembered_keys"),
            ("[auth]", "[backup]\nevery_seconds = 60\n[auth]", "place"),
            ("[auth]", "[backup]\nplace = \"b\"\nkeep_days = 9999\n[auth]", "backup.keep_days"),
            ("[auth]", "[rate_limits.sends]\nwindow_s = 60\n[auth]", "per_user"),
            (
                "[auth]",
                "[rate_limits.failed_auth]\nwindow_s = 0\nper_address = 1\n[auth]",
                "rate_limits.failed_auth.window_s",
            ),
            (
                "[auth]",
                "[rate_limits.failed_auth]\nwindow_s = 1\nper_address = 10000001\n[auth]",
                "failed_auth.per_address",
            ),
            ("[auth]", "[proxies]\ntrusted = [\"10.0.0.0/33\"]\n[auth]", "10.0.0.7"),
            ("[auth]", "[proxies]\nheader = \"x-real-ip\"\n[auth]", "x-real-ip"),
            ("[auth]", "[auth]\nsurprise = 1", "surprise"),
            ("id = 1\n", "id = \"one\"\n", "line 3"),
            ("id = 1\n", "id = 1\nsurprise = 1\n", "line 4"),
        ];
        for (from, to, expected) in cases {
            let error = load(&GOOD.replacen(from, to, 1)).unwrap_err();
            assert!(error.contains(expected), "{error}");
            assert!(!error.contains('\n'), "{error}");
        }
    }
}
