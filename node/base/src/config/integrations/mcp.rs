//! Configuration of the MCP server.
//!
//! Owns: the shape, defaults and checks of `[mcp]`, and which redirect URIs an assistant can register.
//! Must not know: the protocol, or how a registration is stored.

use crate::config::check::Problems;
use crate::config::{ConfigError, is_listed, is_redirect};
use reqwest::Url;
use serde::{Deserialize, Serialize};

/// The URI schemes of desktop editors, which are not reverse domain names.
const EDITOR_SCHEMES: [&str; 3] = ["cursor", "vscode", "vscode-insiders"];

/// The `[mcp]` section.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct McpConfig {
    /// Whether the node serves `/mcp`.
    pub enabled: bool,
    /// Whether assistants can register themselves as OAuth clients.
    pub registration: bool,
    /// If not empty, the only redirect URIs that an assistant can register and use.
    pub redirect_uris: Vec<String>,
    /// If not empty, the only host names at which `/mcp` is served.
    pub hosts: Vec<String>,
}

impl Default for McpConfig {
    fn default() -> Self {
        Self { enabled: true, registration: true, redirect_uris: Vec::new(), hosts: Vec::new() }
    }
}

fn is_host_name(host: &str) -> bool {
    Url::parse(&format!("http://{host}/")).is_ok_and(|url| url.host_str() == Some(host))
}

/// Whether an assistant may name this URI. The consent page shows its origin, and names it in a security policy.
fn is_assistant_redirect(uri: &str) -> bool {
    let Ok(url) = Url::parse(uri) else { return false };
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b".-_[]:".contains(&byte);
    let is_editor = EDITOR_SCHEMES.contains(&url.scheme()) && url.fragment().is_none();
    (is_redirect(uri) || is_editor)
        && uri.bytes().all(|byte| byte.is_ascii_graphic())
        && url.host_str().unwrap_or_default().bytes().all(is_plain)
        && url.username().is_empty()
        && url.password().is_none()
}

impl McpConfig {
    pub(in crate::config) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub(in crate::config) fn check(&self, found: &mut Problems) {
        for uri in self.redirect_uris.iter().filter(|uri| !is_assistant_redirect(uri)) {
            let problem = format!("{uri:?} is not an https URL, a loopback http URL or the URI of a native app");
            found.add::<()>(Err(ConfigError::invalid("mcp.redirect_uris", problem)));
        }
        for host in self.hosts.iter().filter(|host| !is_host_name(host)) {
            let problem = format!("{host:?} is not a lowercase host name without a port, such as chat.example");
            found.add::<()>(Err(ConfigError::invalid("mcp.hosts", problem)));
        }
    }

    /// Whether assistants can register themselves, and users can authorize those assistants.
    #[must_use]
    pub fn accepts_registrations(&self) -> bool {
        self.enabled && self.registration
    }

    /// Whether an assistant that registers itself may use this redirect URI.
    #[must_use]
    pub fn allows_redirect(&self, uri: &str) -> bool {
        is_assistant_redirect(uri) && (self.redirect_uris.is_empty() || is_listed(&self.redirect_uris, uri))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_assistant_can_redirect_only_to_a_private_and_plain_uri() {
        let open = McpConfig::default();
        for uri in ["https://ai.example/cb", "http://localhost:7/cb", "http://[::1]/", "cursor://a.b/cb", "a.b:/cb"] {
            assert!(open.allows_redirect(uri), "{uri}");
        }
        for uri in [
            "http://ai.example/cb",
            "javascript:alert(1)",
            "https://ai.example/cb#part",
            "https://chat.example@ai.example/",
            "https://ai.example;sandbox/",
            "https://ai.example/a b",
        ] {
            assert!(!open.allows_redirect(uri), "{uri}");
        }
        let listed = McpConfig { redirect_uris: vec!["http://localhost/cb".into()], ..open };
        assert!(listed.allows_redirect("http://localhost:7/cb") && !listed.allows_redirect("https://ai.example/cb"));
    }

    #[test]
    fn an_mcp_host_has_no_scheme_or_port() {
        assert!(["chat.example", "127.0.0.1", "[::1]"].into_iter().all(is_host_name));
        assert!(!["", "Chat.example", "chat.example:80", "https://chat.example"].into_iter().any(is_host_name));
    }
}
