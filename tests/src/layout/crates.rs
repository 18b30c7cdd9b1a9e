//! Restrictions on dependencies that Cargo does not enforce.
//!
//! Owns: which of our crates must stay independent of each other, and which crates may use a contained library.
//! Must not know: how a source file is checked.

use crate::workspace;
use std::sync::LazyLock;

/// The directories of the workspace's crates.
pub(super) static CRATES: LazyLock<Vec<String>> = LazyLock::new(|| {
    let manifest = std::fs::read_to_string(workspace::root().join("Cargo.toml")).expect("the manifest is readable");
    let manifest: toml::Table = manifest.parse().expect("the manifest is TOML");
    manifest["workspace"]["members"].clone().try_into().expect("the members are paths")
});

/// Crates, and those that they must not depend on. A directory includes the crates below it. Any other dependency against the layers
/// would form a cycle, which Cargo rejects.
pub(super) const INDEPENDENT: [(&[&str], &[&str]); 12] = [
    (&["proto", "client/trust", "raft/link", "web"], &["proto", "client", "router", "raft", "node"]),
    (&["client", "tests"], &["router", "raft", "node"]),
    (&["router"], &["client", "raft", "node"]),
    (&["raft"], &["client", "router", "node"]),
    (&["raft/search"], &["raft/machine"]),
    (&["node/archive"], &["client", "router", "raft", "node"]),
    (&["node/backup", "node/fixtures", "node/devkey"], &["node/service", "node/identity", "node/gateway"]),
    (&["node/backup", "node/service", "node/identity"], &["node/archive", "node/integrations", "node/imports"]),
    (&["node/service", "node/identity", "node/integrations", "node/imports", "node/gateway"], &["node/backup"]),
    (&["node/graphql", "node/mcp", "node/slack"], &["router", "raft", "node/backup"]),
    (&["node/admin"], &["node/realtime"]),
    (&["node/tool", "node/bench", "node/chat"], &["node/realtime", "node/admin"]),
];

/// Libraries that only some crates may use, so that replacing one affects no other crate.
pub(super) const KEPT_IN: [(&str, &[&str]); 11] = [
    ("ldap3", &["node/identity"]),
    ("rawzip", &["node/archive"]),
    ("tantivy", &["raft/search"]),
    ("async_graphql", &["node/graphql"]),
    ("rmcp", &["node/mcp"]),
    ("openraft", &["raft"]),
    ("rocksdb", &["raft"]),
    ("hashring", &["router"]),
    (
        "axum",
        &[
            "node/base",
            "node/admission",
            "node/storage",
            "node/outbound",
            "node/integrations",
            "node/gateway",
            "node/realtime",
            "node/graphql",
            "node/mcp",
            "node/slack",
            "node/admin",
            "node",
        ],
    ),
    ("vodozemac", &["client"]),
    ("redb", &["client"]),
];
