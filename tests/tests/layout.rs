//! Tests of the layout rules: the tree keeps them, and each rule catches its breach.

use messenger_tests::layout::{self, Breach, Source, folders};
use messenger_tests::workspace;

fn source(path: &str, text: &str) -> Source {
    Source { path: path.to_owned(), text: text.to_owned() }
}

fn found(breaches: &[Breach]) -> Vec<&str> {
    breaches.iter().map(|breach| breach.what.as_str()).collect()
}

#[test]
fn the_tree_keeps_every_rule() {
    let sources = layout::sources(&workspace::root()).unwrap();
    assert!(sources.len() > 20, "the tree was not found: {} files", sources.len());
    let paths = layout::paths(&workspace::root()).unwrap();
    let breaches = [layout::check(&sources), folders::crowded(&paths), folders::missing_features(&paths)].concat();
    let lines: Vec<String> = breaches.iter().map(ToString::to_string).collect();
    assert!(breaches.is_empty(), "\n{}\n", lines.join("\n"));
}

#[test]
fn a_version_number_outside_tests_is_caught() {
    let count = |path, text| layout::version_numbers(&source(path, text)).len();
    assert_eq!(count("router/src/a.rs", "v >= Version::FLOOR || v < Version(12) || v == Version(n)"), 1);
    assert_eq!(count("router/src/a.rs", "#[cfg(test)]\nmod tests { Version(12) }"), 0);
    assert_eq!(count("router/src/tests/a.rs", "Version(12)"), 0);
}

#[test]
fn a_call_to_a_shard_that_bypasses_the_service_layer_is_caught() {
    let query = "let rows = node\n    .router()\n    .ask_each(queries, deadline).await;\n";
    let bad = source("node/realtime/src/socket/replay.rs", query);
    assert_eq!(found(&layout::shard_calls(&bad)), ["calls Router::ask_each instead of a use case"]);
    let bad = source("node/src/jobs/mod.rs", "self.router.run(header, op, deadline).await;\n");
    assert_eq!(found(&layout::shard_calls(&bad)), ["calls Router::run instead of a use case"]);
    assert!(layout::shard_calls(&source("node/service/src/messages/pins.rs", query)).is_empty());
}

#[test]
fn a_test_file_that_would_not_be_compiled_is_caught() {
    let sources = [
        source("tests/tests/main.rs", "mod messages;\n// mod pins;\n"),
        source("tests/tests/messages/mod.rs", "pub(crate) mod chat;\n"),
        source("tests/tests/messages/chat.rs", ""),
        source("tests/tests/messages/edits.rs", ""),
        source("tests/tests/pins.rs", ""),
        source("raft/tests/store.rs", ""),
        source("raft/src/tests/store.rs", ""),
        source("raft/src/store.rs", ""),
    ];
    let files: Vec<String> = layout::undeclared_tests(&sources).into_iter().map(|breach| breach.file).collect();
    assert_eq!(
        files,
        ["tests/tests/messages/edits.rs", "tests/tests/pins.rs", "raft/tests/store.rs", "raft/src/tests/store.rs"]
    );
}

#[test]
fn a_dependency_against_the_layers_is_caught() {
    let lints = "[lints]\nworkspace = true\n";
    let bad = source("raft/Cargo.toml", &format!("[dev-dependencies]\nmessenger-router.workspace = true\n{lints}"));
    assert_eq!(found(&layout::manifests(&bad)), ["dev-dependencies hold messenger_router"]);
    let bad = source("proto/Cargo.toml", &format!("[dependencies]\nmessenger-raft = {{ path = '../raft' }}\n{lints}"));
    assert_eq!(found(&layout::manifests(&bad)), ["dependencies hold messenger_raft"]);
    let bad = source("node/backup/Cargo.toml", &format!("[dependencies]\nmessenger-service.workspace = true\n{lints}"));
    assert_eq!(found(&layout::manifests(&bad)), ["dependencies hold messenger_service"]);
    let bad = source("node/Cargo.toml", "[dependencies]\nmessenger-raft.workspace = true\n");
    assert_eq!(found(&layout::manifests(&bad)), ["does not take the workspace's lints"]);
    let good = source("node/Cargo.toml", &format!("[dependencies]\nmessenger-raft.workspace = true\n{lints}"));
    assert!(layout::manifests(&good).is_empty());
}

#[test]
fn a_library_outside_its_crate_is_caught() {
    let bad = source("node/src/boot.rs", "let config = openraft::Config::default();\n");
    assert_eq!(found(&layout::kept_libraries(&bad)), ["names openraft, which only raft may"]);
    let bad = source("node/Cargo.toml", "[dependencies]\nrocksdb.workspace = true\n");
    assert_eq!(found(&layout::kept_libraries(&bad)), ["names rocksdb, which only raft may"]);
    let good = source("raft/src/store.rs", "use openraft::Vote; use rocksdb::DB;\n");
    assert!(layout::kept_libraries(&good).is_empty());
}

#[test]
fn a_clock_chance_or_io_in_pure_code_is_caught() {
    let cases = [
        ("raft/machine/src/send.rs", "use std::time::Instant;\n", "Instant"),
        ("raft/machine/src/send.rs", "let now = std::time::SystemTime::now();\n", "SystemTime"),
        ("raft/machine/src/read/page.rs", "use std::collections::HashMap;\n", "HashMap"),
        ("router/src/placement/flow.rs", "let n: u8 = rand::random();\n", "rand"),
        ("router/src/ring.rs", "pub async fn f() {}\n", "async"),
        ("node/realtime/src/session/mod.rs", "use tokio::sync::mpsc;\n", "tokio"),
        ("node/realtime/src/presence/shown_users.rs", "use std::collections::HashMap;\n", "HashMap"),
        ("node/realtime/src/presence/table.rs", "let now = tokio::time::Instant::now();\n", "Instant::now"),
        ("node/realtime/src/registry/connections.rs", "use tokio::sync::mpsc;\n", "tokio"),
        ("node/realtime/src/ack/pending.rs", "let late = due.elapsed();\n", "elapsed"),
        ("node/realtime/src/hub/reads.rs", "async fn f() {}\n", "async"),
        ("node/service/src/moderation/audit/senders.rs", "use std::fs;\n", "std::fs"),
        ("node/chat/src/view.rs", "let colour: u8 = rand::random();\n", "rand"),
        ("router/src/interest.rs", "let at = std::time::SystemTime::now();\n", "SystemTime"),
        ("node/realtime/src/session/window.rs", "use std::{fmt, fs};\n", "std::fs"),
        ("proto/src/ids.rs", "use std::time::Instant;\n", "Instant"),
    ];
    for (path, text, name) in cases {
        assert_eq!(found(&layout::purity(&source(path, text))), [format!("is pure, and names {name}")], "{path}");
    }
    let tests_may = "fn pure() {}\n\n#[cfg(test)]\nmod tests {\n    use std::collections::HashMap;\n}\n";
    assert!(layout::purity(&source("raft/machine/src/send.rs", tests_may)).is_empty());
    let after_tests = format!("{tests_may}use std::collections::HashSet;\n");
    assert_eq!(layout::purity(&source("raft/machine/src/send.rs", &after_tests)).len(), 1);
    let good = "/// Not an Instant.\nuse std::time::Duration;\nlet operand = 1;\n";
    assert!(layout::purity(&source("raft/machine/src/send.rs", good)).is_empty());
    assert!(layout::purity(&source("node/realtime/src/socket.rs", "use tokio::net;\n")).is_empty());
    let told = "use std::collections::HashMap;\nuse tokio::time::Instant;\nfn at(now: Instant) {}\n";
    assert!(layout::purity(&source("node/realtime/src/registry/connections.rs", told)).is_empty());
}

#[test]
fn a_pure_file_that_was_moved_is_missed() {
    let mut sources = layout::sources(&workspace::root()).unwrap();
    assert!(layout::listed(&sources).is_empty());
    for moved in ["node/realtime/src/registry/connections.rs", "chaos/src/oracle/"] {
        sources.retain(|source| !source.path.starts_with(moved));
        let missed = layout::listed(&sources).into_iter().find(|breach| breach.file == moved);
        assert_eq!(missed.unwrap().what, "is to be pure, and is not there");
    }
}

#[test]
fn a_missing_header_is_caught() {
    assert_eq!(found(&layout::headers(&source("node/src/lib.rs", "pub mod a;\n"))), ["does not open with `//!`"]);
    let half = source("node/src/lib.rs", "//! A thing.\n//!\n//! Owns: it.\n\npub mod a;\n");
    assert_eq!(found(&layout::headers(&half)), ["does not say what it must not know"]);
    let whole = source("node/src/lib.rs", "//! A thing.\n//!\n//! Owns: it.\n//! Must not know: more.\n");
    assert!(layout::headers(&whole).is_empty());
    assert!(layout::headers(&source("tests/tests/messages/chat.rs", "//! Chat through different nodes.\n")).is_empty());
}

#[test]
fn a_long_file_is_caught() {
    let long = "// a line\n".repeat(layout::LINES_MAX + 1);
    assert_eq!(layout::length(&source("raft/src/lib.rs", &long)).len(), 1);
    let tests = format!("fn f() {{}}\n#[cfg(test)]\nmod tests {{\n{}}}\n", "    // a line\n".repeat(layout::LINES_MAX));
    assert!(layout::length(&source("raft/src/lib.rs", &tests)).is_empty());
    let long = "// a line\n".repeat(layout::TEST_LINES_MAX + 1);
    assert_eq!(layout::length(&source("node/chat/src/tests/mod.rs", &long)).len(), 1);
    assert_eq!(layout::length(&source("node/chat/src/tests.rs", &long)).len(), 1);
}

#[test]
fn a_crowded_folder_is_caught() {
    let mut paths: Vec<String> = (0..folders::FILES_MAX).map(|number| format!("web/src/{number}.ts")).collect();
    paths.extend(["web/src/logo.png", "web/src/inner/one.ts"].map(str::to_owned));
    assert!(folders::crowded(&paths).is_empty());
    paths.push("web/src/last.tsx".to_owned());
    assert_eq!(folders::crowded(&paths)[0].to_string(), "web/src: has 31 source files, over 30");
}

#[test]
fn a_layer_without_a_feature_folder_is_caught() {
    let mut paths = layout::paths(&workspace::root()).unwrap();
    paths.retain(|path| !path.starts_with("proto/src/channels/"));
    let missing: Vec<String> = folders::missing_features(&paths).into_iter().map(|breach| breach.file).collect();
    assert_eq!(missing, ["proto/src/channels/"]);
}

#[test]
fn unfinished_work_is_caught() {
    for mark in ["todo!(", "unimplemented!(", "dbg!("] {
        let bad = source("raft/src/lib.rs", &format!("fn f() {{ {mark}) }}\n"));
        assert_eq!(found(&layout::marks(&bad)), [format!("holds {mark}")]);
    }
    assert_eq!(layout::marks(&source("tests/tests/messages/chat.rs", "#[ignore = \"slow\"]\n")).len(), 1);
    assert!(layout::marks(&source("raft/src/lib.rs", "// todo!() would be caught\n")).is_empty());
    assert_eq!(layout::marks(&source("node/src/a.rs", "metrics::counter!(\"x_total\").increment(1);\n")).len(), 1);
    assert!(layout::marks(&source("node/src/a.rs", "metrics::counter!(names::X).increment(1);\n")).is_empty());
}

#[test]
fn a_file_from_outside_the_crate_is_caught() {
    let count = |path, text| layout::outside_files(&source(path, text)).len();
    assert_eq!(count("node/Cargo.toml", "[package]\nbuild = \"../raft/build.rs\"\n"), 1);
    assert_eq!(count("node/base/src/lib.rs", "#[path = \"../../src/x.rs\"]\nmod x;\n"), 1);
    assert_eq!(count("client/src/files/format.rs", "include_str!(\"../../../README.md\")"), 1);
    assert_eq!(count("client/src/files/format.rs", "include_str!(\"../../testdata/files.json\")"), 0);
}
