//! The requests of `messenger setup` to the node on this host.
//!
//! Owns: waiting for readiness and the certificate, explaining the CA's errors, and creating the first admin.
//! Must not know: how the node was configured or started.
//! Invariants: no password code is created once an admin can sign in.

use super::layout::Layout;
use super::service::Service;
use crate::cli::CliError;
use crate::cli::accounts::{PAGE, password_link, path_of, post};
use crate::cli::cert::TrustArgs;
use crate::cli::init::{CA_CERT, local_ip};
use crate::cli::operators::{AdminArgs, Query};
use http::Method;
use messenger_base::config::Config;
use messenger_base::metric_names::BACKUP_LAST;
use messenger_base::operator_api::certificate::{CERTIFICATE_PATH, CertificateStatus};
use messenger_base::operator_api::{AccountCode, AccountList};
use messenger_client::Call;
use serde_json::json;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use tokio::time::{sleep, timeout};

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(250);
const READY_REQUEST_TIMEOUT: Duration = Duration::from_secs(8);

/// Parts of an error in lower case, such as the problem types of RFC 8555, and the likely fix. The first match applies.
const FIXES: [(&[&str], &str); 8] = [
    (&["ratelimited", "too many"], "Wait until the CA's rate limit expires"),
    (&["error:caa", "caa record"], "Allow this CA in the domain's CAA record"),
    (&["invalidcontact", "unsupportedcontact"], "Use another address for --email (tls.acme.email)"),
    (&["rejectedidentifier"], "Use a name in a public domain that you control"),
    (&["error:dns", "dns problem"], "Create a public A or AAAA record with this server's address"),
    (
        &["error:connection", "failed to connect"],
        "Check that every A and AAAA record of the name leads to this server, and open or forward TCP port 443",
    ),
    (
        &["error:tls", "error:unauthorized"],
        "Check that the name leads to this server, and that no proxy or CDN terminates TLS on port 443",
    ),
    (
        &["unknownissuer"],
        "Install the ca-certificates package, or pass the root certificate of a private CA with --acme-ca (tls.acme.ca)",
    ),
];

/// Advice for the error of a failed certificate order.
pub(crate) fn likely_fix(error: &str) -> &'static str {
    let error = error.to_lowercase();
    let found = FIXES.iter().find(|(parts, _)| parts.iter().any(|part| error.contains(*part)));
    found.map_or("Check that this server can reach the CA's directory, and that the CA can reach port 443", |entry| {
        entry.1
    })
}

pub(super) fn now_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64
}

fn covers(status: &CertificateStatus, name: &str) -> bool {
    status.names.iter().any(|listed| listed == name) && status.expires_at_ms.is_some_and(|expiry| expiry > now_ms())
}

/// A client of the node's admin listener.
pub(super) struct LocalNode {
    admin: AdminArgs,
    address: String,
    pub(super) client_port: u16,
}

impl LocalNode {
    pub(super) fn new(layout: &Layout, config: &Config) -> Result<Self, CliError> {
        let this = config.this_node().map_err(|error| CliError::Config(error.to_string()))?;
        let address = this.admin_addr.listening_at(config.node.listen_ip.map(local_ip)).to_string();
        let cluster = layout.cluster();
        let trust = TrustArgs::default().or(Some(&cluster.join(CA_CERT)));
        let credential = Some(cluster.join("operator.secret"));
        let admin = AdminArgs::of_node("https", std::slice::from_ref(&address), trust, credential, cluster)?;
        Ok(Self { admin, address, client_port: this.client_addr.port() })
    }

    async fn certificate(&self) -> Result<CertificateStatus, CliError> {
        self.admin.ask(&Call::new(Method::GET, CERTIFICATE_PATH)).await?.read()
    }

    /// Whether the node is running and has a valid certificate for the name.
    pub(super) async fn has_certificate(&self, name: &str) -> Result<bool, CliError> {
        match self.certificate().await {
            Err(CliError::Unreachable(_)) => Ok(false),
            status => Ok(covers(&status?, name)),
        }
    }

    pub(super) async fn wait_ready(&self, service: &mut Service, limit: Duration) -> Result<(), CliError> {
        self.wait_for("/readyz", service, limit).await
    }

    /// Waits until the node accepts a restore. It becomes ready only after one.
    pub(super) async fn wait_restorable(&self, service: &mut Service, limit: Duration) -> Result<(), CliError> {
        self.wait_for("/admin/restore", service, limit).await
    }

    /// This program as an operator of the node, whichever cluster the shell's variables select.
    pub(super) fn operator_command(&self, layout: &Layout) -> Result<tokio::process::Command, CliError> {
        let mut command = tokio::process::Command::new(std::env::current_exe()?);
        command.env("MESSENGER_ADMIN", format!("https://{}", self.address));
        command.env("MESSENGER_CA", layout.cluster().join(CA_CERT));
        command.env("MESSENGER_CREDENTIAL_FILE", layout.cluster().join("operator.secret"));
        command.env_remove("MESSENGER_CREDENTIAL").kill_on_drop(true);
        Ok(command)
    }

    async fn wait_for(&self, path: &'static str, service: &mut Service, limit: Duration) -> Result<(), CliError> {
        let (started, call) = (Instant::now(), Call::new(Method::GET, path));
        loop {
            let cause = match timeout(READY_REQUEST_TIMEOUT, self.admin.download(&self.address, &call)).await {
                Ok(Ok(_)) => return Ok(()),
                Ok(Err(error)) => error.to_string(),
                Err(_) => "the request timed out".to_owned(),
            };
            service.require_running()?;
            if started.elapsed() > limit {
                return Err(CliError::TimedOut(format!("the node is not ready ({cause}): see {}", service.log())));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Ends the delay after an earlier run's failed order, unless the CA requested it.
    pub(super) async fn retry_order(&self, name: &str, since_ms: u64) -> Result<(), CliError> {
        let (status, now) = (self.certificate().await?, now_ms());
        let has_retried = status.failed_at_ms.is_some_and(|at| at >= since_ms);
        if covers(&status, name) || has_retried || status.retry_at_ms.is_none_or(|at| at <= now) {
            return Ok(());
        }
        if let Some(until) = status.rate_limited_until_ms.filter(|until| *until > now) {
            return Err(CliError::Failed(format!(
                "the CA accepts no order for {name} for another {} min ({}): run this command again after that",
                (until - now).div_ceil(60_000),
                status.error.unwrap_or_default()
            )));
        }
        self.admin.ask(&Call::new(Method::POST, format!("{CERTIFICATE_PATH}/renew"))).await.map(drop)
    }

    /// Waits for the certificate. Failures before `since_ms` belong to an earlier run, and are ignored.
    pub(super) async fn wait_certificate(
        &self,
        name: &str,
        since_ms: u64,
        service: &mut Service,
        limit: Duration,
    ) -> Result<(), CliError> {
        let started = Instant::now();
        while started.elapsed() <= limit {
            match self.certificate().await {
                Ok(status) if covers(&status, name) => return Ok(()),
                Ok(CertificateStatus { error: Some(error), failed_at_ms: Some(at), .. }) if at >= since_ms => {
                    return Err(CliError::Failed(format!(
                        "cannot obtain a certificate for {name}: {}. {}, then run this command again",
                        error.replace('\n', " ").trim_end_matches('.'),
                        likely_fix(&error)
                    )));
                }
                Ok(_) | Err(CliError::Unreachable(_)) => service.require_running()?,
                Err(error) => return Err(error),
            }
            sleep(POLL_INTERVAL).await;
        }
        Err(CliError::TimedOut(format!(
            "there is no certificate for {name} yet. The node keeps trying: see {}, and run this command again",
            service.log()
        )))
    }

    async fn has_backup(&self) -> Result<bool, CliError> {
        let mut download = self.admin.download(&self.address, &Call::new(Method::GET, "/metrics")).await?;
        let mut metrics = Vec::new();
        while let Some(piece) = download.next().await.map_err(|error| CliError::Unreachable(error.to_string()))? {
            metrics.extend_from_slice(&piece);
        }
        let time = |line: &str| line.strip_prefix(BACKUP_LAST)?.rsplit(' ').next()?.parse::<f64>().ok();
        Ok(String::from_utf8_lossy(&metrics).lines().filter_map(time).any(|time| time > 0.0))
    }

    /// Waits for the first backup, which shows that the node can reach itself and write to the location.
    pub(super) async fn wait_backup(&self, service: &mut Service, limit: Duration) -> Result<(), CliError> {
        let started = Instant::now();
        while !matches!(timeout(READY_REQUEST_TIMEOUT, self.has_backup()).await, Ok(Ok(true))) {
            service.require_running()?;
            if started.elapsed() > limit {
                return Err(CliError::TimedOut(format!(
                    "the server is running, but has no backup yet: look for `scheduled backup failed` in {}",
                    service.log()
                )));
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Returns the link that sets the first admin's password, or `None` if an admin can already sign in.
    pub(super) async fn first_admin(&self, username: &str, url: &str) -> Result<Option<String>, CliError> {
        let mut call = post("/admin/accounts".into(), &json!({ "username": username, "role": "admin" }));
        let mut cursor: Option<String> = None;
        loop {
            let query = Query::default().with("page_size", Some(PAGE)).with("cursor", cursor.take());
            let page: AccountList =
                self.admin.ask(&Call::new(Method::GET, query.of("/admin/accounts"))).await?.read()?;
            for account in page.accounts.iter().filter(|account| account.role == "admin") {
                if account.can_sign_in {
                    return Ok(None);
                }
                if account.username.as_ref().is_some_and(|name| name.to_lowercase() == username.to_lowercase()) {
                    call = post(path_of(username, "reset"), &json!({}));
                }
            }
            cursor = page.next_cursor;
            if cursor.is_none() {
                let AccountCode { code, .. } = self.admin.ask(&call).await?.read()?;
                return Ok(Some(password_link(url, &code, username)));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_of_the_ca_has_a_specific_fix() {
        for (error, fix) in [
            ("Timeout during connect (urn:ietf:params:acme:error:connection)", "forward TCP port 443"),
            ("urn:ietf:params:acme:error:rateLimited", "rate limit"),
            ("invalid peer certificate: UnknownIssuer", "--acme-ca"),
            ("tcp connect error: Connection refused", "directory"),
        ] {
            assert!(likely_fix(error).contains(fix), "{error}");
        }
    }

    #[test]
    fn a_certificate_must_be_current_and_contain_the_name() {
        let status = |expiry| CertificateStatus {
            names: vec!["a.test".into()],
            expires_at_ms: Some(expiry),
            ..CertificateStatus::default()
        };
        assert!(covers(&status(u64::MAX), "a.test"));
        assert!(!covers(&status(u64::MAX), "b.test") && !covers(&status(1), "a.test"));
    }
}
