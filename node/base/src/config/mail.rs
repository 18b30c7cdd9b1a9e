//! Configuration of mail.
//!
//! Owns: the shape, defaults and bounds of `[mail]`.
//! Must not know: what mails say, or how they are sent.

use super::ConfigError;
use super::address::is_name;
use super::check::Problems;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::path::PathBuf;

/// How nodes send mail; the same at every node, as any may have to send the next one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MailConfig {
    /// Whom mails come from, as `Example Chat <chat@example.org>`. The name stands in the mails, too.
    pub from: String,
    /// The mail server that takes them, by name or IP address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host: Option<String>,
    /// Its port, if not the usual one: 587 with `starttls`, 465 with `tls`, 25 with `none`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port: Option<u16>,
    /// How the connection is encrypted.
    #[serde(default)]
    pub tls: MailTls,
    /// Who signs in at the server; nobody by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The file with the password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_file: Option<PathBuf>,
    /// In place of a server, a directory where mails are put as files: to try things out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directory: Option<PathBuf>,
    /// A directory with templates in place of the usual ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub templates: Option<PathBuf>,
}

/// How the connection to the mail server is encrypted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MailTls {
    /// From the first command that the server offers it by; a server without it gets nothing.
    #[default]
    StartTls,
    /// From the first byte.
    Tls,
    /// Not at all.
    None,
}

impl MailTls {
    /// Where servers usually listen for it.
    #[must_use]
    pub fn usual_port(self) -> u16 {
        match self {
            Self::StartTls => 587,
            Self::Tls => 465,
            Self::None => 25,
        }
    }
}

impl MailConfig {
    /// Mail that is put into a directory.
    #[must_use]
    pub fn put_into(directory: PathBuf, from: &str) -> Self {
        Self {
            from: from.to_owned(),
            host: None,
            port: None,
            tls: MailTls::default(),
            user: None,
            password_file: None,
            directory: Some(directory),
            templates: None,
        }
    }

    /// The server's port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port.unwrap_or(self.tls.usual_port())
    }

    /// All paths, each with its field.
    pub(super) fn paths(&mut self) -> impl Iterator<Item = (&'static str, &mut PathBuf)> {
        let paths = [
            ("mail.password_file", &mut self.password_file),
            ("mail.directory", &mut self.directory),
            ("mail.templates", &mut self.templates),
        ];
        paths.into_iter().filter_map(|(field, path)| path.as_mut().map(|path| (field, path)))
    }

    pub(super) fn check(&self, found: &mut Problems) {
        let mut wrong = |field: &str, problem: &str| found.add::<()>(Err(ConfigError::invalid(field, problem)));
        let Some(host) = &self.host else {
            if self.directory.is_none() {
                wrong("mail.host", "is missing: specify the mail server, or set mail.directory instead");
            }
            return;
        };
        if self.directory.is_some() {
            wrong("mail.directory", "cannot be combined with mail.host: remove one or the other");
        }
        let ip = host.parse::<IpAddr>().ok();
        if (ip.is_none() && !is_name(host)) || self.port == Some(0) {
            wrong("mail.host", "must be a host name or an IP address; set the port in mail.port");
        }
        if self.user.is_some() != self.password_file.is_some() {
            wrong("mail.user", "and mail.password_file must be set together: set both or neither");
        }
        let is_here = host.eq_ignore_ascii_case("localhost") || ip.is_some_and(|ip| ip.is_loopback());
        if self.user.is_some() && self.tls == MailTls::None && !is_here {
            wrong("mail.tls", "is none, so the password would be sent in cleartext: use starttls or tls");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn problems(text: &str) -> Vec<String> {
        let config: MailConfig = toml::from_str(&format!("from = \"Chat <chat@example.org>\"\n{text}")).unwrap();
        let mut found = Problems::default();
        config.check(&mut found);
        found.fields()
    }

    #[test]
    fn a_server_or_a_directory_takes_mail() {
        for good in [
            "host = \"smtp.example.org\"\nuser = \"chat\"\npassword_file = \"p\"",
            "host = \"smtp.example.org\"\ntls = \"tls\"\nport = 2465",
            "host = \"mailpit\"\ntls = \"none\"",
            "host = \"::1\"\ntls = \"none\"\nuser = \"chat\"\npassword_file = \"p\"",
            "directory = \"mail\"",
        ] {
            assert_eq!(problems(good), Vec::<String>::new(), "{good}");
        }
        for (bad, field) in [
            ("", "mail.host"),
            ("host = \"smtp.example.org:587\"", "mail.host"),
            ("host = \"smtp.example.org\"\nport = 0", "mail.host"),
            ("host = \"smtp.example.org\"\nuser = \"chat\"", "mail.user"),
            ("host = \"smtp.example.org\"\ndirectory = \"mail\"", "mail.directory"),
            ("host = \"10.0.0.7\"\ntls = \"none\"\nuser = \"chat\"\npassword_file = \"p\"", "mail.tls"),
        ] {
            assert_eq!(problems(bad), [field], "{bad}");
        }
    }

    #[test]
    fn usual_ports_follow_from_the_encryption() {
        let port = |text: &str| toml::from_str::<MailConfig>(&format!("from = \"a@b\"\n{text}")).unwrap().port();
        let ports = ["", "tls = \"starttls\"", "tls = \"tls\"", "tls = \"none\"", "port = 2525"].map(port);
        assert_eq!(ports, [587, 587, 465, 25, 2525]);
    }
}
