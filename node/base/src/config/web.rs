//! Configuration of the web client that nodes serve.
//!
//! Owns: the shape and checks of `[web]`.
//! Must not know: how pages are told of it.

use super::check::{Problems, origin, within};
use super::{Config, ConfigError};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Addresses that a page is told of at most: browsers and proxies bound what a header may say.
const SERVERS_MAX: u64 = 64;

/// The web client.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct WebConfig {
    /// Where browsers reach each node by itself, as `https://a.chat.example`: a page that one of them served goes on through the
    /// others. Empty where they reach all nodes at one address.
    pub servers: Vec<String>,
}

impl WebConfig {
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn check(&self, found: &mut Problems) {
        const FIELD: &str = "web.servers";
        found.add(within(&format!("{FIELD}, number of addresses,"), self.servers.len() as u64, 0..=SERVERS_MAX));
        let (mut known, mut schemes) = (BTreeSet::new(), BTreeSet::new());
        for server in &self.servers {
            if found.add(origin(FIELD, server)).is_none() {
                continue;
            }
            let scheme = server.split_once("://").map_or("", |(scheme, _)| scheme);
            if !["http", "https"].contains(&scheme) {
                let problem = format!("{server:?} is not a node URL such as https://a.chat.example");
                found.add::<()>(Err(ConfigError::invalid(FIELD, problem)));
            } else if !known.insert(server) {
                found.add::<()>(Err(ConfigError::invalid(FIELD, format!("{server} is listed twice"))));
            } else {
                schemes.insert(scheme);
            }
        }
        if schemes.len() > 1 {
            let problem = "mixes http and https: browsers block requests from a page on one to the other";
            found.add::<()>(Err(ConfigError::invalid(FIELD, problem)));
        }
    }
}

impl Config {
    /// Origins whose pages may use the API: those that are allowed, and those of the nodes themselves.
    #[must_use]
    pub fn origins(&self) -> Vec<String> {
        self.auth.allowed_origins.iter().chain(&self.web.servers).cloned().collect()
    }
}
