//! Settings that must be the same on all nodes.
//!
//! Owns: which settings nodes compare, and the form in which a node reports them.
//! Must not know: how nodes exchange them, or how differences are shown.
//! Invariants: a secret, and the contents of any file, leave the node only as a digest that is keyed with the cluster's secret,
//! so a report cannot be used to test guesses. Paths are not compared, because they may differ between hosts.

mod differences;
mod ignored;
mod usage;

pub use differences::differences;
pub use ignored::{IgnoredSetting, ignored};
pub use usage::{Peer, Usage};

use crate::auth::{self, BelievedKeys, KeyFileError};
use crate::config::{Config, is_reloadable};
use crate::features::Features;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use messenger_proto::node_settings::NamedSetting;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The name under which a node reports the zones in which leaders should be.
pub const LEADER_ZONES: &str = "cluster.leader_zones";
/// The name under which a node reports its encryption keys.
pub const ENCRYPTION_KEYS: &str = "auth.keys.encryption_keys";
/// The name under which a node reports its operators.
const OPERATORS: &str = "auth.operators";
/// The sections and keys that are compared, except for those in [`LOCAL`].
const COMPARED: [&str; 21] = [
    "accounts",
    "media",
    "mail",
    "push",
    "consent",
    "threads",
    "link_previews",
    "backup",
    "scrub",
    "web",
    "webhooks.allowed_hosts",
    "auth.allowed_origins",
    "auth.require_tenant",
    "cluster.replace_after_seconds",
    "cluster.round_trip_ms",
    LEADER_ZONES,
    "send_hook",
    "mcp",
    "tls.acme.names",
    "tls.acme.directory",
    "tls.acme.email",
];
/// Keys that may differ between nodes. The cluster metadata identifies the file storage independently of its path.
const LOCAL: [&str; 4] = ["accounts.hashes", "media.place", "mail.directory", "backup.operator"];
/// Keys whose value can be a credential: some mail services use an API token as the user name.
const CONFIDENTIAL: [&str; 2] = ["mail.user", "send_hook.url"];
/// The value that represents the presence of an optional section.
const CONFIGURED: &str = "configured";
/// Longer values are reported as digests, which bounds the size of a report.
const VALUE_MAX: usize = 200;

/// The value of a setting.
#[derive(Clone, PartialEq, Eq)]
enum Value {
    Plain(String),
    /// A hash that is not keyed, and that therefore stays in this process.
    Hidden([u8; 32]),
}

impl Value {
    fn plain(text: String) -> Self {
        if text.len() > VALUE_MAX { Self::hidden(text) } else { Self::Plain(text) }
    }

    fn hidden(bytes: impl AsRef<[u8]>) -> Self {
        Self::Hidden(Sha256::digest(bytes).into())
    }
}

/// The compared settings of one node.
#[derive(Clone)]
pub struct Settings {
    values: BTreeMap<String, Value>,
    disabled: Features,
    leader_zones: Vec<String>,
}

impl Settings {
    /// Collects the settings from a configuration and the files that it references.
    ///
    /// # Errors
    /// [`KeyFileError`] when the token keys or the operators cannot be read.
    pub fn read(config: &Config) -> Result<Self, KeyFileError> {
        let mut values = BTreeMap::new();
        let files: Vec<PathBuf> = config.referenced_paths().into_iter().map(|(_, path)| path).collect();
        for (name, value) in config.values().into_iter().filter(|(name, _)| is_compared(name)) {
            let value = match value {
                toml::Value::String(text) if files.iter().any(|file| file == Path::new(&text)) => {
                    Value::hidden(contents(Path::new(&text)))
                }
                toml::Value::String(text) if CONFIDENTIAL.contains(&name.as_str()) => Value::hidden(text),
                toml::Value::String(text) if name == "backup.place" && !text.contains("://") => {
                    Value::Plain("a directory".into())
                }
                toml::Value::Array(mut items) => {
                    items.sort_by_cached_key(ToString::to_string);
                    Value::plain(toml::Value::Array(items).to_string())
                }
                other => Value::plain(other.to_string()),
            };
            values.insert(name, value);
        }
        let providers = config.accounts.iter().flat_map(|accounts| accounts.providers.keys());
        let providers = providers.map(|id| format!("accounts.providers.{id}"));
        let backup = config.backup.as_ref().map(|_| "backup".to_owned());
        let sections = config.enabled_features().sections().into_iter().chain(providers).chain(backup);
        values.extend(sections.map(|section| (section, Value::Plain(CONFIGURED.into()))));
        values.extend(token_keys(&auth::read_keys(&config.auth.keys)?));
        let encryption_keys = auth::load_encryption_keys(&config.auth.keys)?;
        if !encryption_keys.is_empty() {
            let ids: Vec<u8> = encryption_keys.iter().flat_map(|key| key.id().to_be_bytes()).collect();
            values.insert(ENCRYPTION_KEYS.into(), Value::hidden(ids));
        }
        if let Some(operators) = auth::load_operators(config.auth.operators.as_deref())? {
            values.insert(OPERATORS.into(), Value::hidden(operators.fingerprint()));
        }
        let leader_zones = config.cluster.leader_zones.clone();
        Ok(Self { values, disabled: config.features.disabled.iter().copied().collect(), leader_zones })
    }

    /// The settings that are active after a reload: changes that require a restart are not.
    #[must_use]
    pub fn reloaded(&self, fresh: Self) -> Self {
        let kept = self.values.clone().into_iter().filter(|(name, _)| !is_reloadable(name));
        let applied = fresh.values.into_iter().filter(|(name, _)| is_reloadable(name));
        Self { values: kept.chain(applied).collect(), disabled: fresh.disabled, leader_zones: fresh.leader_zones }
    }

    /// The zones in which leaders should be.
    #[must_use]
    pub fn leader_zones(&self) -> &[String] {
        &self.leader_zones
    }

    /// The features that the node has.
    #[must_use]
    pub fn enabled(&self) -> Features {
        Features::of_sections(self.values.keys())
    }

    /// The features that the node deliberately runs without.
    #[must_use]
    pub fn disabled(&self) -> Features {
        self.disabled
    }

    /// The settings as other nodes and operators see them.
    #[must_use]
    pub fn report(&self, cluster_secret: &[u8]) -> Vec<NamedSetting> {
        let setting = |(name, value): (&String, &Value)| {
            let value = match value {
                Value::Plain(text) => text.clone(),
                Value::Hidden(hash) => digest(cluster_secret, name, hash),
            };
            NamedSetting { name: name.clone(), value }
        };
        self.values.iter().map(setting).collect()
    }
}

/// Whether `name` is a key or a section inside `section`.
fn is_inside(name: &str, section: &str) -> bool {
    name.strip_prefix(section).is_some_and(|rest| rest.starts_with('.'))
}

fn is_compared(name: &str) -> bool {
    // Nodes reload SAML metadata while they run, so its contents at startup say nothing about them.
    let is_local = LOCAL.contains(&name) || name.ends_with(".saml.metadata_file");
    COMPARED.iter().any(|compared| name == *compared || is_inside(name, compared)) && !is_local
}

fn digest(cluster_secret: &[u8], name: &str, hash: &[u8; 32]) -> String {
    let mac = Hmac::<Sha256>::new_from_slice(cluster_secret).expect("HMAC accepts keys of any length");
    let mac = mac.chain_update("compared setting\0").chain_update(hash).chain_update(name).finalize();
    format!("digest {}", URL_SAFE_NO_PAD.encode(&mac.into_bytes()[..9]))
}

/// The contents of a file, without what editors change: a byte order mark, line endings and surrounding white space. For a
/// directory, the names and contents of its files.
fn contents(path: &Path) -> Vec<u8> {
    // The part of the node that uses a file reports when it is unreadable.
    let file = |path: &Path| {
        let mut bytes = std::fs::read(path).unwrap_or_default();
        bytes.retain(|byte| *byte != b'\r');
        bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).trim_ascii().to_vec()
    };
    let Ok(entries) = std::fs::read_dir(path) else { return file(path) };
    let files = entries.flatten().filter(|entry| entry.path().is_file());
    let files: BTreeMap<_, _> = files.map(|entry| (entry.file_name(), file(&entry.path()))).collect();
    files.iter().flat_map(|(name, bytes)| [name.as_encoded_bytes(), b"\0", bytes, b"\0"].concat()).collect()
}

fn token_keys(believed: &BelievedKeys) -> Vec<(String, Value)> {
    let users = believed.users();
    let subject = format!("{:?}", users.form).to_lowercase();
    let claims = [
        ("issuer", &believed.issuer),
        ("audience", &believed.audience),
        ("user_claim", &users.claim),
        ("subject", &subject),
    ];
    let claims = claims.map(|(name, text)| (format!("auth.keys.{name}"), Value::plain(format!("{text:?}"))));
    let keys = believed.keys.iter().map(|key| {
        let secret = key.secret.as_ref().and_then(auth::SecretText::bytes);
        let material = serde_json::json!([key.algorithm, secret, key.jwk.as_ref().map(|jwk| &jwk.algorithm)]);
        (format!("auth.keys[{:?}]", key.kid), Value::hidden(material.to_string()))
    });
    claims.into_iter().chain(keys).collect()
}

#[cfg(test)]
mod tests;
