//! The node that `messenger doctor` checks.
//!
//! Owns: loading its configuration, CAs and operator credential, and sending requests to it.
//! Must not know: what a response means for a check.
//! Invariants: the credential is sent only to the admin listener; files that only root can read are loaded before the
//! process switches users.

use super::process::{NodeProcess, adopt_environment, adopt_user};
use super::report::Finding;
use super::{DoctorArgs, INSTALLED_CONFIG};
use crate::cli::CliError;
use crate::cli::credential::CredentialArgs;
use crate::cli::init::{SETUP_MARKER, local_ip};
use bytes::Bytes;
use http::{HeaderValue, Method};
use messenger_base::config::{Address, Config, PeerConfig};
use messenger_base::files;
use messenger_base::operator_api::{ClusterStatus, NodeRow, NodeStanding};
use messenger_client::{Answer, Call, Connection, ServerUrl, TransportError, Trust};
use serde::de::DeserializeOwned;
use std::path::Path;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::timeout;

/// The timeout of one request, including the connection.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);

pub(super) struct LocalNode {
    pub(super) args: DoctorArgs,
    pub(super) config: Config,
    pub(super) addresses: PeerConfig,
    pub(super) admin: ServerUrl,
    pub(super) process: Option<NodeProcess>,
    private_cas: Option<Trust>,
    credential: Option<HeaderValue>,
    members: OnceCell<Result<Vec<NodeRow>, Finding>>,
}

impl LocalNode {
    /// Loads the node's files, and adopts its environment and user.
    pub(super) fn load(args: DoctorArgs) -> Result<Self, CliError> {
        adopt_environment(&args.config.with_file_name("node.env"))?;
        let config =
            Config::read(&args.config, &args.overrides).map_err(|error| CliError::Config(error.to_string()))?;
        let addresses = config.this_node().map_err(|error| CliError::Config(error.to_string()))?;
        // A server behind NAT may be unable to reach its own address. Certificates from setup also contain a local one.
        let local = config.node.listen_ip.filter(|_| args.config.with_file_name("cluster").join(SETUP_MARKER).exists());
        let configured: ServerUrl =
            url_of(&addresses.admin_addr.listening_at(local.map(local_ip)), config.tls.admin.is_some()).parse()?;
        let admin = args.admin.clone().unwrap_or(configured);
        let credential = args.credential.authorization()?.or_else(|| {
            let from_setup = args.config.with_file_name("cluster").join("operator.secret");
            let for_backups = config.backup.as_ref().and_then(|backup| backup.operator.clone());
            let mut paths = std::iter::once(from_setup).chain(for_backups);
            paths.find_map(|path| CredentialArgs::in_file(Some(path)).authorization().ok().flatten())
        });
        let private_cas = private_cas(&args, &config)?;
        let process = NodeProcess::find(&config.node.data_dir);
        adopt_user(process.as_ref(), &config.node.data_dir, args.config == Path::new(INSTALLED_CONFIG))?;
        Ok(Self { args, config, addresses, admin, process, private_cas, credential, members: OnceCell::new() })
    }

    /// Sends a request. Also returns whether the server's certificate is from a private CA.
    pub(super) async fn send(&self, server: &ServerUrl, call: &Call) -> Result<(Answer, bool), TransportError> {
        let exchange = Box::pin(async {
            let (mut connection, is_private) = self.connect(server).await?;
            connection.exchange(call).await.map(|response| (response, is_private))
        });
        let late = |_| TransportError::Lost(format!("timed out after {} s", REQUEST_TIMEOUT.as_secs()));
        timeout(REQUEST_TIMEOUT, exchange).await.map_err(late)?
    }

    async fn connect(&self, server: &ServerUrl) -> Result<(Connection, bool), TransportError> {
        if let Some(cas) = self.private_cas.as_ref().filter(|_| server.trust().is_some()) {
            let private = server.clone().trusting(cas);
            match Connection::open(&private, REQUEST_TIMEOUT).await {
                // The issuer may be one of the system's CAs.
                Err(error) if error.to_string().contains("UnknownIssuer") => {}
                outcome => return outcome.map(|connection| (connection, true)),
            }
        }
        Ok((Connection::open(server, REQUEST_TIMEOUT).await?, false))
    }

    /// Reads `subject` from the admin API. The error is the finding for a check that depends on it.
    pub(super) async fn get(&self, path: &str, subject: &str) -> Result<Bytes, Finding> {
        let skipped = |why: &str, fix: &str| Finding::skipped(format!("cannot read {subject}: {why}"), fix);
        let call = Call::new(Method::GET, path).authorized(self.credential.clone());
        let sent = self.send(&self.admin, &call).await;
        let (response, _) = sent.map_err(|_| skipped("the node is not responding", "Fix the `node` check first."))?;
        match response.status {
            200 => Ok(response.body),
            401 | 403 => Err(skipped(
                "the operator credential is missing or was rejected",
                "Pass an operator credential with --credential-file, such as operator.secret from `messenger init`.",
            )),
            status => Err(skipped(
                &format!("{}{path} returned HTTP {status}", self.admin),
                "Wait until the node is ready. Restart it if it is running an older release or configuration.",
            )),
        }
    }

    pub(super) async fn get_json<T: DeserializeOwned>(&self, path: &str, subject: &str) -> Result<T, Finding> {
        let body = self.get(path, subject).await?;
        serde_json::from_slice(&body).map_err(|error| {
            Finding::skipped(format!("cannot read {subject}: {error}"), "Use the same release as the running node.")
        })
    }

    /// The cluster's current nodes, as this node sees them.
    pub(super) async fn members(&self) -> Result<Vec<NodeRow>, Finding> {
        self.members.get_or_init(|| self.read_members()).await.clone()
    }

    async fn read_members(&self) -> Result<Vec<NodeRow>, Finding> {
        let status: ClusterStatus = self.get_json("/v1/cluster/status", "the cluster status").await?;
        Ok(status.nodes.into_iter().filter(|row| row.state != NodeStanding::Removed).collect())
    }

    /// Whether a row describes this node. A node that joined has no id in its configuration.
    pub(super) fn is_self(&self, row: &NodeRow) -> bool {
        row.id == self.addresses.id || row.peer_addr.parse::<Address>().is_ok_and(|at| at == self.addresses.peer_addr)
    }
}

pub(super) fn url_of(address: &Address, uses_tls: bool) -> String {
    format!("{}://{address}", if uses_tls { "https" } else { "http" })
}

fn private_cas(args: &DoctorArgs, config: &Config) -> Result<Option<Trust>, CliError> {
    let mut bundles: Vec<Vec<u8>> = Vec::new();
    if let Some(path) = &args.ca {
        let pem = files::bytes(path).map_err(|error| CliError::Usage(error.to_string()))?;
        Trust::only(&pem).map_err(|error| CliError::Usage(format!("{}: {error}", path.display())))?;
        bundles.push(pem);
    }
    let from_setup = args.config.with_file_name("cluster").join("ca/ca.pem");
    let paths = config.tls.peer.iter().map(|peer| &peer.ca).chain([&from_setup]);
    // The configuration check reports an unusable `tls.peer.ca`.
    bundles.extend(paths.filter_map(|path| files::bytes(path).ok()).filter(|pem| Trust::only(pem).is_ok()));
    let all: Vec<u8> = bundles.join(&b'\n');
    Ok(Trust::only(&all).ok())
}
