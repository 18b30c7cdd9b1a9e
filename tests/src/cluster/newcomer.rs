//! Nodes that join a running test cluster.
//!
//! Owns: their configurations and how they are started for the first time.
//! Must not know: how a node joins.

use super::{Cluster, Endpoints, Size};
use std::sync::atomic::Ordering;

impl Cluster {
    /// Starts a cluster of one node with this value of `cluster.replication`.
    ///
    /// # Panics
    /// When it does not come up.
    #[must_use]
    pub fn start_alone(shards: u32, replication: u32) -> Self {
        Self::start_alone_with(shards, |config| {
            assert!(config.contains("replication = 3"), "the configuration names no replication");
            config.replace("replication = 3", &format!("replication = {replication}"))
        })
    }

    /// Starts a cluster of one node with the default number of shards and replicas, so that its shards split as nodes join.
    ///
    /// # Panics
    /// When it does not start.
    #[must_use]
    pub fn start_growing() -> Self {
        Self::start_alone_with(2, |config| {
            let mut config: toml::Table = config.parse().expect("it is TOML");
            let cluster = config["cluster"].as_table_mut().expect("it has a [cluster] section");
            cluster.retain(|name, _| !matches!(name, "shards" | "replication"));
            config.to_string()
        })
    }

    fn start_alone_with(shards: u32, change: impl FnOnce(&str) -> String) -> Self {
        let cluster = Self::start(Size { nodes: 1, shards });
        // What is to be known of the cluster's key and addresses is there now; the wish is made anew.
        cluster.kill(1);
        let _ended = cluster.wait_dev();
        std::fs::remove_dir_all(cluster.node_directory(1).join("data")).expect("the node had a directory");
        // A cluster is created only if nothing shows that it has existed.
        std::fs::remove_dir_all(cluster.data().join("media")).expect("the cluster had file storage");
        std::fs::remove_file(cluster.config(1).with_added_extension("bootstrapped")).expect("the node left a marker");
        let config = std::fs::read_to_string(cluster.config(1)).expect("it has a configuration");
        std::fs::write(cluster.config(1), change(&config)).expect("the directory is writable");
        cluster.restart(1);
        cluster
    }

    /// Starts a node that was added, to join through another one; without waiting until it is ready.
    pub fn start_joining(&self, node: u16, via: u16) {
        let credential = self.data().join("keys/pod");
        let credential = credential.to_str().expect("temporary directories are UTF-8");
        let admin = format!("http://{}", self.admin_addr(via));
        self.start_node_with(node, &["--join", &admin, "--credential-file", credential]);
    }

    /// Adds a node, has it join and waits until it is ready.
    #[must_use]
    pub fn join(&self, zone: &str, via: u16) -> u16 {
        let node = self.add(zone);
        self.start_joining(node, via);
        self.wait_node_ready(node);
        node
    }

    /// What a node has logged so far.
    #[must_use]
    pub fn log(&self, node: u16) -> String {
        std::fs::read_to_string(self.node_directory(node).join("log")).unwrap_or_default()
    }
}

impl Endpoints {
    /// Prepares one more node, with a directory and addresses of its own, and says its number. The cluster may give it
    /// another id, if several join at once.
    ///
    /// # Panics
    /// When its directory can't be written.
    #[must_use]
    pub fn add(&self, zone: &str) -> u16 {
        let node = self.size.nodes + self.added.fetch_add(1, Ordering::Relaxed) + 1;
        std::fs::create_dir_all(self.node_directory(node)).expect("the directory is writable");
        std::fs::write(self.config(node), self.newcomer(node, zone)).expect("the directory is writable");
        node
    }

    fn newcomer(&self, node: u16, zone: &str) -> String {
        let first = std::fs::read_to_string(self.config(1)).expect("the first node has a configuration");
        let first: toml::Table = first.parse().expect("it is TOML");
        let mut own = toml::Table::new();
        own.insert("data_dir".into(), "data".into());
        own.insert("zone".into(), zone.into());
        own.insert("client_addr".into(), self.client_addr(node).to_string().into());
        own.insert("peer_addr".into(), self.peer_addr(node).to_string().into());
        own.insert("admin_addr".into(), self.admin_addr(node).to_string().into());
        let mut cluster = toml::Table::new();
        cluster.insert("id".into(), first["cluster"]["id"].clone());
        let mut config = first;
        config.insert("node".into(), own.into());
        config.insert("cluster".into(), cluster.into());
        // A certificate is valid for one node only, and limits are the first node's own.
        config.remove("tls");
        config.remove("limits");
        config.to_string()
    }
}
