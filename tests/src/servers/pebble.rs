//! Pebble, an ACME certificate authority for tests.
//!
//! Owns: its addresses and root certificates.
//! Must not know: which client orders certificates.

use super::Server;
use crate::cluster::ports;
use crate::missing;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::process::Command;
use tempfile::TempDir;

/// A running authority, which resolves every name to 127.0.0.1.
pub struct Pebble {
    server: Server,
    files: TempDir,
}

impl Pebble {
    /// Starts an authority that validates names on `tls_port`. Returns `None` if the test is skipped.
    pub async fn start(tls_port: u16, validity_seconds: u32) -> Option<Self> {
        if Command::new("pebble").arg("-h").output().is_err() {
            missing::skip("Pebble is not installed (run .ci/setup ci)");
            return None;
        }
        let files = tempfile::tempdir().expect("a temporary directory can be created");
        let settings = json!({
            "directory": files.path(),
            "base_port": ports::free_base(4),
            "tls_port": tls_port,
            "validity_seconds": validity_seconds,
        });
        let starting = tokio::task::spawn_blocking(move || Server::start_python(include_str!("pebble.py"), &settings));
        Some(Self { server: starting.await.expect("Pebble starts")?, files })
    }

    /// The value for `tls.acme.directory`.
    #[must_use]
    pub fn directory(&self) -> String {
        format!("https://127.0.0.1:{}/dir", self.server.port)
    }

    /// A directory whose renewal information asks to replace every certificate immediately.
    #[must_use]
    pub fn extended_directory(&self) -> String {
        self.server.wait_said("its directory", |line| line["extended"].as_str().map(str::to_owned))
    }

    /// Makes that directory reject orders with a `Retry-After` of two hours, or accept them again.
    pub fn set_rate_limited(&self, is_limited: bool) {
        let marker = self.files.path().join("rate-limited");
        let changed = if is_limited { std::fs::write(marker, "") } else { std::fs::remove_file(marker) };
        changed.expect("the directory is writable");
    }

    /// What that directory has received: the `path` of each request, or each rejected `order`.
    #[must_use]
    pub fn received(&self, kind: &str) -> Vec<Value> {
        self.server.said().iter().filter_map(|line| line.get(kind).cloned()).collect()
    }

    /// The value for `tls.acme.ca`.
    #[must_use]
    pub fn ca(&self) -> PathBuf {
        self.files.path().join("ca.pem")
    }

    /// The root of the issued certificates, in PEM.
    pub async fn root(&self) -> String {
        tokio::fs::read_to_string(self.files.path().join("root.pem")).await.expect("it was saved at the start")
    }

    /// The number of registered accounts.
    #[must_use]
    pub fn accounts(&self) -> usize {
        let log = std::fs::read_to_string(self.files.path().join("log")).expect("it was created at the start");
        log.matches("accounts in memory").count()
    }
}
