//! Pebble, an ACME certificate authority for tests.
//!
//! Owns: its addresses and root certificates.
//! Must not know: which client orders certificates.

use super::Server;
use crate::cluster::ports;
use crate::missing;
use serde_json::json;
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
            missing::skip("Pebble is not installed (apt-get install pebble)");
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
