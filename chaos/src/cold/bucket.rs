//! An S3 server that fails on demand.
//!
//! Owns: starting, controlling and stopping `bucket.py`.
//! Must not know: what is stored.

use messenger_tests::cluster::{Environment, process};
use messenger_tests::servers::Server;
use messenger_tests::{wait, workspace};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;
use tempfile::TempDir;

/// The first start installs the server.
const READY_WITHIN: Duration = Duration::from_mins(5);
const VARIABLES: [&str; 4] = ["AWS_ENDPOINT", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION"];

/// How the server treats requests.
#[derive(Debug, Clone, Copy)]
pub enum Health {
    /// All succeed.
    Up,
    /// Some requests for segments and timeline records fail, with or without an error.
    Flaky,
    /// None receives a response.
    Down,
}

/// A bucket on a running server.
pub struct Bucket {
    /// The value of `media.place`.
    pub place: String,
    /// The variables that the nodes need.
    pub environment: Environment,
    proxy: Server,
    _guard: process::Guard,
    directory: TempDir,
}

impl Bucket {
    /// Starts a healthy server; `None`, with a note, if the test servers are not installed.
    #[must_use]
    pub fn start(seed: u64) -> Option<Self> {
        let (directory, root) = (tempfile::tempdir().expect("a temporary directory"), workspace::root());
        let guard = process::Guard::over(directory.path());
        let script = std::fs::read_to_string(root.join("chaos/src/cold/bucket.py")).expect("the script is readable");
        let settings = json!({ "directory": directory.path(), "scripts": root.join("node/scripts"), "seed": seed });
        let proxy = Server::start_python(&script, &settings)?;
        let ready: Value = wait::until("the S3 server starts", READY_WITHIN, || proxy.said().get(1).cloned());
        let text = |name: &str| messenger_tests::device::text(&ready, name);
        let environment: Environment = VARIABLES.into_iter().map(|name| (name, text(name).into())).collect();
        Some(Self { place: text("place"), environment, proxy, _guard: guard, directory })
    }

    /// Changes how later requests are treated.
    pub fn set(&self, health: Health) {
        std::fs::write(self.directory.path().join("health"), format!("{health:?}")).expect("the directory is writable");
    }

    /// How often each kind of fault was injected.
    #[must_use]
    pub fn faults(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::<String, usize>::new();
        for fault in self.proxy.said().iter().filter_map(|line| line["fault"].as_str()) {
            *counts.entry(fault.to_owned()).or_default() += 1;
        }
        counts
    }
}
