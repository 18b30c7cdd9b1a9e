//! Allowed dependencies between crates.
//!
//! Owns: which of our crates each one may import, and which crates may use a contained library.
//! Must not know: how a source file is checked.

/// The crates of the workspace: directory, name in code, and the crates of ours that it may import.
pub(super) const CRATES: &[(&str, &str, &[&str])] = &[
    ("proto", "messenger_proto", &[]),
    ("client", "messenger_client", &["messenger_proto"]),
    ("client/wasm", "messenger_wasm", &["messenger_proto", "messenger_client"]),
    ("router", "messenger_router", &["messenger_proto"]),
    ("raft/machine", "messenger_machine", &["messenger_proto"]),
    ("raft/search", "messenger_search", &["messenger_proto"]),
    ("raft", "messenger_raft", &["messenger_proto", "messenger_machine", "messenger_search"]),
    ("node/archive", "messenger_archive", &[]),
    ("node/base", "messenger_base", &["messenger_proto", "messenger_client", "messenger_router", "messenger_raft"]),
    ("node/fixtures", "messenger_fixtures", &["messenger_proto", "messenger_machine", "messenger_base"]),
    (
        "node/service",
        "messenger_service",
        &[
            "messenger_proto",
            "messenger_router",
            "messenger_machine",
            "messenger_raft",
            "messenger_base",
            "messenger_fixtures",
            "messenger_archive",
        ],
    ),
    (
        "node/gateway",
        "messenger_gateway",
        &[
            "messenger_proto",
            "messenger_router",
            "messenger_raft",
            "messenger_base",
            "messenger_fixtures",
            "messenger_service",
            "messenger_archive",
        ],
    ),
    (
        "node/realtime",
        "messenger_realtime",
        &[
            "messenger_proto",
            "messenger_router",
            "messenger_raft",
            "messenger_base",
            "messenger_fixtures",
            "messenger_service",
            "messenger_gateway",
        ],
    ),
    (
        "node/graphql",
        "messenger_graphql",
        &["messenger_proto", "messenger_base", "messenger_service", "messenger_gateway", "messenger_realtime"],
    ),
    (
        "node/admin",
        "messenger_admin",
        &[
            "messenger_proto",
            "messenger_router",
            "messenger_machine",
            "messenger_raft",
            "messenger_base",
            "messenger_fixtures",
            "messenger_service",
            "messenger_gateway",
        ],
    ),
    (
        "node",
        "messenger_node",
        &[
            "messenger_proto",
            "messenger_client",
            "messenger_router",
            "messenger_raft",
            "messenger_base",
            "messenger_fixtures",
            "messenger_service",
            "messenger_gateway",
            "messenger_realtime",
            "messenger_graphql",
            "messenger_admin",
        ],
    ),
    ("web", "messenger_web", &[]),
    (
        "node/tool",
        "messenger_tool",
        &[
            "messenger_proto",
            "messenger_client",
            "messenger_router",
            "messenger_raft",
            "messenger_base",
            "messenger_service",
            "messenger_gateway",
            "messenger_node",
            "messenger_web",
        ],
    ),
    ("tests", "messenger_tests", &["messenger_proto", "messenger_client"]),
    (
        "chaos",
        "messenger_chaos",
        &[
            "messenger_proto",
            "messenger_client",
            "messenger_router",
            "messenger_raft",
            "messenger_base",
            "messenger_node",
            "messenger_tests",
            "messenger_tool",
        ],
    ),
    ("tests/features", "messenger_features", &["messenger_proto", "messenger_client", "messenger_chaos"]),
];

/// Libraries that only some crates may use, so that replacing one affects no other crate.
pub(super) const KEPT_IN: [(&str, &[&str]); 9] = [
    ("rawzip", &["node/archive"]),
    ("tantivy", &["raft/search"]),
    ("async_graphql", &["node/graphql"]),
    ("openraft", &["raft"]),
    ("rocksdb", &["raft"]),
    ("hashring", &["router"]),
    ("axum", &["node/base", "node/service", "node/gateway", "node/realtime", "node/graphql", "node/admin", "node"]),
    ("vodozemac", &["client"]),
    ("redb", &["client"]),
];
