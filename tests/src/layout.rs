//! Layout rules for the source tree.
//!
//! Owns: which crate may depend on which, what pure code must not name, what a file opens with and how long it may be.
//! Must not know: what the code does.
//! Invariants: a rule looks at one file at a time and says every breach it finds; comments, strings and test modules
//! never count as code.

mod code;
mod crates;
pub mod folders;

use code::{Words, code_of, without_tests};
use crates::{CRATES, INDEPENDENT, KEPT_IN};
use std::fmt;
use std::path::Path;

/// Lines a source file may have at most, its test modules not counted.
pub const LINES_MAX: usize = 450;

/// Lines a file of tests may have at most.
pub const TEST_LINES_MAX: usize = 600;

/// One breach of a rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Breach {
    /// The file, relative to the tree.
    pub file: String,
    /// What is wrong there.
    pub what: String,
}

impl fmt::Display for Breach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.file, self.what)
    }
}

impl Source {
    fn is_rust(&self) -> bool {
        Path::new(&self.path).extension().is_some_and(|extension| extension == "rs")
    }
}

/// A file of the tree.
#[derive(Debug, Clone)]
pub struct Source {
    /// Relative to the tree, with `/`.
    pub path: String,
    /// All of it.
    pub text: String,
}

/// Where the rules of the domain live: decided by their arguments alone.
const PURE: [&str; 18] = [
    "raft/machine/src/",
    "raft/src/background/budget.rs",
    "raft/src/group/leadership/balance.rs",
    "raft/src/group/meta_voters.rs",
    "raft/src/group/members.rs",
    "raft/src/group/rules.rs",
    "router/src/ring.rs",
    "router/src/placement/",
    "proto/src/cluster/rpc/backoff.rs",
    "node/backup/src/chunks.rs",
    "node/realtime/src/session/",
    "node/realtime/src/presence/shown_users.rs",
    "node/realtime/src/ephemeral/block_versions.rs",
    "node/admission/src/rates/bucket.rs",
    "node/service/src/moderation/audit/busiest.rs",
    "node/admin/src/console/live.rs",
    "node/admin/src/console/troubles.rs",
    "chaos/src/oracle/",
];

/// Rules of one node's memory: told what time it is, and never asking. No other node has to come to the same, so a map
/// may be in any order.
const TOLD_THE_TIME: [&str; 16] = [
    "router/src/retry.rs",
    "router/src/interest.rs",
    "node/service/src/moderation/audit/senders.rs",
    "node/chat/src/pending.rs",
    "node/chat/src/typing.rs",
    "node/chat/src/view.rs",
    "node/realtime/src/ack/pending.rs",
    "node/realtime/src/ephemeral/throttle.rs",
    "node/realtime/src/hub/reads.rs",
    "node/realtime/src/presence/table.rs",
    "node/realtime/src/presence/last_known.rs",
    "node/realtime/src/registry/connections.rs",
    "node/realtime/src/registry/leases.rs",
    "node/realtime/src/registry/ledger.rs",
    "node/realtime/src/shard_checks.rs",
    "node/base/src/rpc/gossip/table.rs",
];

/// What pure code has no business with: I/O, tasks, clocks, chance, and maps whose order differs between runs.
const IMPURE: [&str; 24] = [
    "tokio",
    "rocksdb",
    "openraft",
    "tonic",
    "axum",
    "hyper",
    "rand",
    "Instant",
    "SystemTime",
    "HashMap",
    "HashSet",
    "RandomState",
    "async",
    "await",
    "thread_local",
    "new_v4",
    "std::fs",
    "std::net",
    "std::io",
    "std::env",
    "std::thread",
    "std::process",
    "std::sync::Mutex",
    "metrics",
];

/// What such code may name all the same: a moment, which is a value.
const TOLD: [&str; 3] = ["Instant", "HashMap", "HashSet"];

/// How it would ask for the time itself.
const ASKING: [&str; 3] = ["Instant::now", "elapsed", "sleep"];

/// What even the vocabulary has no business with, though it defines the service and its bounds.
const IMPURE_FOR_PROTO: [&str; 8] =
    ["tokio", "rand", "Instant", "SystemTime", "std::fs", "std::net", "std::thread", "std::env"];

/// The path of every file in the tree, relative to it and sorted. Build output, installed packages and hidden folders are omitted.
///
/// # Errors
/// When a folder cannot be read.
pub fn paths(root: &Path) -> std::io::Result<Vec<String>> {
    let mut found = Vec::new();
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(&folder)? {
            let entry = entry?;
            let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
            if !entry.file_type()?.is_dir() {
                found.push(path.strip_prefix(root).unwrap_or(&path).to_string_lossy().replace('\\', "/"));
            } else if !matches!(&*name, "target" | "dist" | "node_modules") && !name.starts_with('.') {
                folders.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

/// Every Rust source and manifest of the workspace's crates, in order of path.
///
/// # Errors
/// When a folder or file cannot be read.
pub fn sources(root: &Path) -> std::io::Result<Vec<Source>> {
    let empty = paths(root)?.into_iter().map(|path| Source { path, text: String::new() });
    empty
        .filter(|source| crate_of(source).is_some() && (source.is_rust() || source.path.ends_with("/Cargo.toml")))
        .map(|Source { path, .. }| Ok(Source { text: std::fs::read_to_string(root.join(&path))?, path }))
        .collect()
}

/// Every breach of every rule.
#[must_use]
pub fn check(sources: &[Source]) -> Vec<Breach> {
    let rules =
        [manifests, kept_libraries, purity, headers, length, marks, version_numbers, shard_calls, outside_files];
    let found = sources.iter().flat_map(|source| rules.iter().flat_map(move |rule| rule(source)));
    found.chain(listed(sources)).chain(undeclared_tests(sources)).collect()
}

/// Every path that a rule names is there: what was moved would be checked no longer.
#[must_use]
pub fn listed(sources: &[Source]) -> Vec<Breach> {
    let gone = |path: &&&str| !sources.iter().any(|source| source.path.starts_with(**path));
    let paths = PURE.iter().chain(&TOLD_THE_TIME).filter(gone);
    paths.map(|path| Breach { file: (*path).to_owned(), what: "is to be pure, and is not there".to_owned() }).collect()
}

/// A manifest has no dependency that [`INDEPENDENT`] forbids, and uses the workspace's lints.
#[must_use]
pub fn manifests(source: &Source) -> Vec<Breach> {
    let Some(own) = crate_of(source) else { return Vec::new() };
    if !source.path.ends_with("Cargo.toml") {
        return Vec::new();
    }
    let Ok(manifest) = source.text.parse::<toml::Table>() else {
        return vec![breach(source, "is not TOML".to_owned())];
    };
    let mut breaches = Vec::new();
    let is_in = |folder: &str, folders: &[&str]| folders.iter().any(|above| Path::new(folder).starts_with(above));
    let is_forbidden = |other: &&String| INDEPENDENT.iter().any(|(from, to)| is_in(own, from) && is_in(other, to));
    for section in ["dependencies", "dev-dependencies"] {
        // The tests of a node's crates may use the crates above them.
        if section == "dev-dependencies" && is_in(own, &["node"]) {
            continue;
        }
        for other in CRATES.iter().filter(is_forbidden) {
            let name = format!("messenger-{}", other.rsplit('/').next().unwrap_or(other));
            if manifest.get(section).is_some_and(|dependencies| dependencies.get(&name).is_some()) {
                breaches.push(breach(source, format!("{section} hold {}", name.replace('-', "_"))));
            }
        }
    }
    let lints = manifest.get("lints").and_then(|lints| lints.get("workspace")).and_then(toml::Value::as_bool);
    if lints != Some(true) {
        breaches.push(breach(source, "does not take the workspace's lints".to_owned()));
    }
    breaches
}

/// A library that one crate keeps to itself is named nowhere else.
#[must_use]
pub fn kept_libraries(source: &Source) -> Vec<Breach> {
    let Some(folder) = crate_of(source) else { return Vec::new() };
    // This file has to name them.
    if source.path.starts_with("tests/") {
        return Vec::new();
    }
    let words = Words::of(&source.text);
    KEPT_IN
        .iter()
        .filter(|(library, homes)| !homes.contains(&folder) && words.contains(library))
        .map(|(library, homes)| breach(source, format!("names {library}, which only {} may", homes.join(", "))))
        .collect()
}

/// Pure code names nothing that another run, node or moment could answer differently.
#[must_use]
pub fn purity(source: &Source) -> Vec<Breach> {
    let is_of = |paths: &[&str]| paths.iter().any(|prefix| source.path.starts_with(prefix));
    if is_test_file(&source.path) {
        return Vec::new();
    }
    let mut words = Words::of(&source.text);
    let forbidden: Vec<&str> = if is_of(&PURE) {
        IMPURE.to_vec()
    } else if is_of(&TOLD_THE_TIME) {
        words.code = words.code.replace("tokio::time::Instant", "Instant");
        IMPURE.iter().filter(|name| !TOLD.contains(name)).chain(&ASKING).copied().collect()
    } else if source.path.starts_with("proto/src/") {
        IMPURE_FOR_PROTO.to_vec()
    } else {
        return Vec::new();
    };
    let named = forbidden.iter().filter(|name| words.contains(name));
    named.map(|name| breach(source, format!("is pure, and names {name}"))).collect()
}

/// A source opens with what it owns and what it must not know; a test, with what it is about.
#[must_use]
pub fn headers(source: &Source) -> Vec<Breach> {
    if !source.is_rust() {
        return Vec::new();
    }
    let opening: Vec<&str> = source.text.lines().take_while(|line| line.starts_with("//!")).collect();
    if opening.is_empty() {
        return vec![breach(source, "does not open with `//!`".to_owned())];
    }
    let thin = ["build.rs", "src/main.rs"].iter().any(|name| source.path.ends_with(name));
    if thin || is_test_file(&source.path) {
        return Vec::new();
    }
    let opening = opening.join("\n").to_lowercase();
    ["owns", "must not know"]
        .iter()
        .filter(|said| !opening.contains(*said))
        .map(|said| breach(source, format!("does not say what it {said}")))
        .collect()
}

/// A file is one idea.
#[must_use]
pub fn length(source: &Source) -> Vec<Breach> {
    if !source.is_rust() {
        return Vec::new();
    }
    let (lines, what, most) = if is_test_file(&source.path) {
        (source.text.lines().count(), "of tests", TEST_LINES_MAX)
    } else {
        (without_tests(&source.text).lines().count(), "without its tests", LINES_MAX)
    };
    if lines <= most {
        return Vec::new();
    }
    vec![breach(source, format!("has {lines} lines {what}, over {most}"))]
}

/// Nothing is left for later, no test is switched off, and no metric is named where it is counted: names have a file.
#[must_use]
pub fn marks(source: &Source) -> Vec<Breach> {
    if !source.is_rust() {
        return Vec::new();
    }
    let code = code_of(&source.text);
    ["todo!(", "unimplemented!(", "dbg!(", "#[ignore", "counter!(\"", "gauge!(\"", "histogram!(\""]
        .iter()
        .filter(|mark| code.contains(*mark))
        .map(|mark| breach(source, format!("holds {mark}")))
        .collect()
}

/// Only tests and migrations name a cluster version, because versions up to the floor have no features. Other code tests for a feature.
#[must_use]
pub fn version_numbers(source: &Source) -> Vec<Breach> {
    if !source.is_rust() || is_test_file(&source.path) || source.path.starts_with("raft/machine/src/migrations/") {
        return Vec::new();
    }
    let code = code_of(source.text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default());
    let named = code.split("Version(").skip(1).filter(|rest| rest.starts_with(|first: char| first.is_ascii_digit()));
    named.map(|_| breach(source, "names a version instead of a Feature".to_owned())).collect()
}

/// Routes, sockets and start-up code send commands and queries to shards only through the service layer.
#[must_use]
pub fn shard_calls(source: &Source) -> Vec<Breach> {
    let is_above = ["node/gateway/", "node/realtime/", "node/src/"].iter().any(|path| source.path.starts_with(path));
    if !is_above || !source.is_rust() || is_test_file(&source.path) {
        return Vec::new();
    }
    let code: String = code_of(&source.text).split_whitespace().collect();
    let is_called = |method: &&str| ["router", "router()"].iter().any(|on| code.contains(&format!("{on}.{method}(")));
    ["ask", "ask_at", "ask_each", "query", "scatter", "run", "run_at", "run_each", "command", "commands"]
        .into_iter()
        .filter(is_called)
        .map(|method| breach(source, format!("calls Router::{method} instead of a use case")))
        .collect()
}

/// A crate compiles no file from outside its directory. Cargo tracks such a file by its absolute path, so another clone that shares the
/// target directory would either compile the crate again or miss a change to the file.
#[must_use]
pub fn outside_files(source: &Source) -> Vec<Breach> {
    let Some(directory) = crate_of(source) else { return Vec::new() };
    let outside = "../".repeat(source.path[directory.len()..].matches('/').count());
    ["include!(", "include_str!(", "include_bytes!(", "#[path = ", "\nbuild = "]
        .iter()
        .filter(|opening| source.text.contains(&format!("{opening}\"{outside}")))
        .map(|_| breach(source, "compiles a file from outside its crate".to_owned()))
        .collect()
}

/// A test file is compiled only if the module above it declares it, which for a `tests` directory beside `src` is `main.rs`.
#[must_use]
pub fn undeclared_tests(sources: &[Source]) -> Vec<Breach> {
    let is_undeclared = |source: &&Source| {
        let module = source.path.trim_end_matches(".rs").trim_end_matches("/mod");
        let Some((parent, name)) = module.rsplit_once('/').filter(|_| source.is_rust() && is_test_file(&source.path))
        else {
            return false;
        };
        let declaration = format!("mod {name};");
        let declares = |above: &Source| {
            above
                .path
                .strip_prefix(parent)
                .is_some_and(|rest| matches!(rest, ".rs" | "/mod.rs" | "/main.rs" | "/lib.rs"))
                && above.text.lines().any(|line| line.ends_with(&declaration) && !line.starts_with("//"))
        };
        name != "main" && !sources.iter().any(declares)
    };
    sources
        .iter()
        .filter(is_undeclared)
        .map(|source| breach(source, "is not declared by its parent module".to_owned()))
        .collect()
}

fn breach(source: &Source, what: String) -> Breach {
    Breach { file: source.path.clone(), what }
}

fn crate_of(source: &Source) -> Option<&'static str> {
    let holds = |folder: &str| source.path.strip_prefix(folder).is_some_and(|inner| inner.starts_with('/'));
    // A crate may lie within another one's folder.
    CRATES.iter().map(String::as_str).filter(|own| holds(own)).max_by_key(|own| own.len())
}

/// Integration tests and test modules in files of their own.
fn is_test_file(path: &str) -> bool {
    let mut parts = path.split('/').skip(1);
    parts.any(|part| matches!(part, "tests" | "benches" | "tests.rs"))
}
