//! Configuration of two-factor sign-in.
//!
//! Owns: the shape, defaults and checks of `[accounts.two_factor]`, and which origins may use passkeys.
//! Must not know: how a factor is verified.

use super::ConfigError;
use super::check::{Problems, origin, within};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use messenger_proto::accounts::ServerRole;
use serde::{Deserialize, Serialize};

/// The prefix of an Android app's origin. The SHA-256 hash of the app's signing certificate follows.
const ANDROID: &str = "android:apk-key-hash:";

/// Who must use a second factor.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TwoFactorPolicy {
    /// Each user decides.
    #[default]
    None,
    /// Admins and moderators.
    Admins,
    /// All users with an account.
    Everyone,
}

impl TwoFactorPolicy {
    /// Whether an account with this role must have a second factor.
    #[must_use]
    pub fn covers(self, role: ServerRole) -> bool {
        self == Self::Everyone || (self == Self::Admins && role != ServerRole::User)
    }
}

/// Two-factor sign-in. It must be the same on every node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TwoFactorConfig {
    /// Who must use a second factor: `none`, `admins` or `everyone`.
    pub required: TwoFactorPolicy,
    /// The domain that passkeys are bound to. Without it, passkeys are unavailable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rp_id: Option<String>,
    /// The web origins and Android apps that may use passkeys. If no web origin is listed, `https://` and `rp_id` may, with any port.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<String>,
    /// The package names of the Android apps in `origins`, which `/.well-known/assetlinks.json` lists.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub android_packages: Vec<String>,
}

/// Whether browsers accept a name as a relying party id: a lowercase domain name, and not an IP address.
#[must_use]
pub fn is_rp_id(name: &str) -> bool {
    let is_label = |label: &str| {
        let is_plain = label.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-');
        is_plain && (1..=63).contains(&label.len())
    };
    let ends_in_number = name.rsplit('.').next().is_some_and(|last| last.bytes().all(|byte| byte.is_ascii_digit()));
    name.len() <= 253 && name.split('.').all(is_label) && !ends_in_number
}

/// The host of an origin on which browsers offer passkeys.
fn secure_host(origin: &str) -> Option<&str> {
    let (scheme, authority) = origin.split_once("://")?;
    let (host, port) = authority.split_once(':').unwrap_or((authority, "0"));
    let is_secure = scheme == "https" || (scheme == "http" && host.rsplit('.').next() == Some("localhost"));
    (is_secure && port.parse::<u16>().is_ok()).then_some(host)
}

/// Whether a name is a valid Android application id.
fn is_android_package(name: &str) -> bool {
    let is_segment = |segment: &str| {
        segment.starts_with(|first: char| first.is_ascii_alphabetic())
            && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
    };
    name.len() <= 255 && name.contains('.') && name.split('.').all(is_segment)
}

impl TwoFactorConfig {
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Whether a page or an app of this origin may use passkeys.
    #[must_use]
    pub fn allows(&self, origin: &str) -> bool {
        if !origin.starts_with(ANDROID) && self.origins.iter().all(|listed| listed.starts_with(ANDROID)) {
            return self.rp_id.as_deref().is_some_and(|rp_id| secure_host(origin) == Some(rp_id));
        }
        self.origins.iter().any(|listed| listed == origin)
    }

    /// The SHA-256 fingerprints of the Android apps' signing certificates, in the form `FA:C6:…`.
    #[must_use]
    pub fn android_fingerprints(&self) -> Vec<String> {
        let hashes = self.origins.iter().filter_map(|it| URL_SAFE_NO_PAD.decode(it.strip_prefix(ANDROID)?).ok());
        hashes.map(|hash| hash.iter().map(|byte| format!("{byte:02X}")).collect::<Vec<_>>().join(":")).collect()
    }

    fn check_android_packages(&self, found: &mut Problems) {
        const PACKAGES: &str = "accounts.two_factor.android_packages";
        found.add(within(&format!("{PACKAGES}, number of packages,"), self.android_packages.len() as u64, 0..=16));
        for name in self.android_packages.iter().filter(|name| !is_android_package(name)) {
            let problem = format!("{name:?} is not a package name, such as com.example.chat");
            found.add::<()>(Err(ConfigError::invalid(PACKAGES, problem)));
        }
        if !self.android_packages.is_empty() && !self.origins.iter().any(|listed| listed.starts_with(ANDROID)) {
            let problem = format!("requires the app's signing certificate in origins, as \"{ANDROID}HASH\"");
            found.add::<()>(Err(ConfigError::invalid(PACKAGES, problem)));
        }
    }

    pub(super) fn check(&self, found: &mut Problems) {
        const RP_ID: &str = "accounts.two_factor.rp_id";
        const ORIGINS: &str = "accounts.two_factor.origins";
        self.check_android_packages(found);
        let Some(rp_id) = &self.rp_id else {
            if !self.origins.is_empty() {
                found.add::<()>(Err(ConfigError::invalid(RP_ID, "is required if origins is set")));
            }
            return;
        };
        if !is_rp_id(rp_id) {
            let problem = format!("{rp_id:?} is not a lowercase domain name, such as chat.example");
            found.add::<()>(Err(ConfigError::invalid(RP_ID, problem)));
            return;
        }
        found.add(within(&format!("{ORIGINS}, number of origins,"), self.origins.len() as u64, 0..=64));
        let is_covered =
            |host: &str| host.strip_suffix(rp_id.as_str()).is_some_and(|sub| sub.is_empty() || sub.ends_with('.'));
        for listed in &self.origins {
            if let Some(hash) = listed.strip_prefix(ANDROID) {
                if !URL_SAFE_NO_PAD.decode(hash).is_ok_and(|hash| hash.len() == 32) {
                    let problem = format!("{listed:?} must end with a SHA-256 hash in base64url, without padding");
                    found.add::<()>(Err(ConfigError::invalid(ORIGINS, problem)));
                }
            } else if found.add(origin(ORIGINS, listed)).is_some() && !secure_host(listed).is_some_and(is_covered) {
                let problem = format!("{listed:?} must use https, and its host must be {rp_id} or a subdomain of it");
                found.add::<()>(Err(ConfigError::invalid(ORIGINS, problem)));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(text: &str) -> TwoFactorConfig {
        toml::from_str(text).unwrap()
    }

    #[test]
    fn only_the_configured_origins_may_use_passkeys() {
        let own = config("rp_id = 'chat.example'");
        assert!(own.allows("https://chat.example") && own.allows("https://chat.example:7401"));
        for other in ["http://chat.example", "https://a.chat.example", "https://chat.example:1@evil.example", ""] {
            assert!(!own.allows(other), "{other}");
        }
        assert!(config("rp_id = 'localhost'").allows("http://localhost:7401"));
        assert!(!config("").allows("null"));
        let listed = config("rp_id = 'chat.example'\norigins = ['https://a.chat.example']");
        assert!(listed.allows("https://a.chat.example") && !listed.allows("https://chat.example"));
    }

    #[test]
    fn an_android_app_must_be_listed_and_leaves_the_default_web_origin() {
        let app = format!("{ANDROID}{}", URL_SAFE_NO_PAD.encode([0xfb; 32]));
        let listed = config(&format!("rp_id = 'chat.example'\norigins = ['{app}']"));
        let mut found = Problems::default();
        listed.check(&mut found);
        assert_eq!(found.fields(), [""; 0]);
        assert!(listed.allows(&app) && listed.allows("https://chat.example"));
        assert!(!listed.allows(&format!("{ANDROID}{}", URL_SAFE_NO_PAD.encode([1; 32]))));
        assert!(!config("rp_id = 'chat.example'").allows(&app));
    }

    #[test]
    fn a_package_name_has_several_segments_that_start_with_letters() {
        assert!(is_android_package("com.Example.chat_2"));
        assert!(!["", "chat", "com..chat", "com.2chat", "com.my-chat"].into_iter().any(is_android_package));
    }

    #[test]
    fn settings_that_no_browser_accepts_are_rejected() {
        let cases = [
            ("rp_id = 'chat.example'\norigins = ['https://a.chat.example:8443']", None),
            ("rp_id = 'chat.example'\norigins = ['android:apk-key-hash:FA:C6:17']", Some("origins")),
            ("rp_id = 'chat.example'\nandroid_packages = ['com.example.chat']", Some("android_packages")),
            ("rp_id = '127.0.0.1'", Some("rp_id")),
            ("rp_id = 'https://chat.example'", Some("rp_id")),
            ("origins = ['https://chat.example']", Some("rp_id")),
            ("rp_id = 'chat.example'\norigins = ['http://chat.example']", Some("origins")),
            ("rp_id = 'chat.example'\norigins = ['https://notchat.example']", Some("origins")),
        ];
        for (text, field) in cases {
            let mut found = Problems::default();
            config(text).check(&mut found);
            let expected: Vec<String> = field.iter().map(|field| format!("accounts.two_factor.{field}")).collect();
            assert_eq!(found.fields(), expected, "{text}");
        }
    }
}
