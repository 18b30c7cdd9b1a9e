//! `messenger cert`: a small certificate authority.
//!
//! Owns: its arguments, and the files that it makes.
//! Must not know: what is in a certificate.
//! Invariants: private keys are readable by their owner only; an authority is never overwritten; a certificate takes the
//! place of an older one whole.

use super::CliError;
use clap::{Args, Subcommand};
use messenger_base::auth::put;
use messenger_base::files;
use messenger_base::tls::{Authority, Issued, NodeNames, Validity};
use messenger_client::Trust;
use messenger_proto::ids::{ClusterId, NodeId};
use std::path::{Path, PathBuf};

const CA_EXAMPLES: &str = "Examples:
  messenger cert ca --dir tls
  messenger cert ca --dir tls --days 730

Do not copy ca.key to the nodes: they need only ca.pem.";

const NODE_EXAMPLES: &str = "Examples:
  messenger cert node --dir tls --cluster 000102030405060708090a0b0c0d0e0f --node 1 --host 10.0.0.1
  messenger cert node --dir tls --cluster $ID --node 4 --host 10.0.0.4,chat.example.org --days 90

Set cert and key under [tls.client], [tls.admin] and [tls.peer] to the two generated files, and ca under [tls.peer]
to the CA certificate. Running the command again for the same node replaces the files; send the node SIGHUP to load
them.";

/// The certificate authorities to trust for HTTPS.
#[derive(Debug, Clone, Default, Args)]
pub struct TrustArgs {
    /// For HTTPS, trust the CA certificates in this PEM file instead of the system's
    #[arg(long = "ca", value_name = "FILE", env = "MESSENGER_CA")]
    ca: Option<PathBuf>,
    #[arg(skip)]
    additional: Vec<u8>,
}

impl TrustArgs {
    /// Also trusts the CA certificates in `path`. A file that is unreadable or invalid is ignored.
    #[must_use]
    pub fn adding(self, path: Option<&Path>) -> Self {
        let pem = path.and_then(|path| files::bytes(path).ok()).filter(|pem| Trust::only(pem).is_ok());
        let Some(additional) = pem else { return self };
        Self { additional, ..self.or(path) }
    }

    /// Whom.
    ///
    /// # Errors
    /// [`CliError::Usage`] when the file holds no authorities.
    pub fn trust(&self) -> Result<Trust, CliError> {
        self.trust_or(None)
    }

    /// The same with the authorities of another file, if none are named.
    #[must_use]
    pub fn or(self, other: Option<&Path>) -> Self {
        Self { ca: self.ca.or_else(|| other.map(Path::to_owned)), additional: self.additional }
    }

    /// Whom; those of `other` if none are named.
    ///
    /// # Errors
    /// [`CliError::Usage`] when the file holds no authorities.
    pub fn trust_or(&self, other: Option<&Path>) -> Result<Trust, CliError> {
        let Some(path) = self.ca.as_deref().or(other) else { return Ok(Trust::default()) };
        let pem = files::bytes(path).map_err(|error| CliError::Usage(error.to_string()))?;
        let pem = [pem.as_slice(), self.additional.as_slice()].join(&b'\n');
        Trust::only(&pem).map_err(|error| CliError::Usage(format!("{}: {error}", path.display())))
    }
}

/// Issue node certificates from a private certificate authority (CA)
#[derive(Debug, Args)]
pub struct CertArgs {
    #[command(subcommand)]
    command: CertCommand,
}

#[derive(Debug, Subcommand)]
enum CertCommand {
    /// Create the CA: ca.pem and ca.key
    #[command(after_help = CA_EXAMPLES)]
    Ca(CaArgs),
    /// Issue a node certificate: node-N.pem and node-N.key
    #[command(after_help = NODE_EXAMPLES)]
    Node(NodeArgs),
}

#[derive(Debug, Args)]
struct CaArgs {
    /// Output directory
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// Name of the CA
    #[arg(long, default_value = "Messenger")]
    name: String,
    /// Validity period in days
    #[arg(long, default_value_t = 3_650, value_parser = clap::value_parser!(u32).range(1..=36_500))]
    days: u32,
}

#[derive(Debug, Args)]
struct NodeArgs {
    /// Directory that contains the CA; the certificate is written there too
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// Cluster id: 32 hexadecimal digits
    #[arg(long, value_name = "ID")]
    cluster: ClusterId,
    /// Node id
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    node: u64,
    /// IP addresses and host names that clients and operators use to reach the node
    #[arg(long = "host", value_name = "HOST", value_delimiter = ',')]
    hosts: Vec<String>,
    /// Validity period in days
    #[arg(long, default_value_t = 365, value_parser = clap::value_parser!(u32).range(1..=36_500))]
    days: u32,
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when files can't be read or written.
pub fn run(args: &CertArgs) -> Result<(), CliError> {
    let made = match &args.command {
        CertCommand::Ca(args) => authority(args)?,
        CertCommand::Node(args) => node(args)?,
    };
    for path in made {
        outln!("{}", path.display());
    }
    Ok(())
}

fn failed(path: &Path, error: impl std::fmt::Display) -> CliError {
    CliError::Failed(format!("{}: {error}", path.display()))
}

fn authority(args: &CaArgs) -> Result<[PathBuf; 2], CliError> {
    std::fs::create_dir_all(&args.dir).map_err(|error| failed(&args.dir, error))?;
    let paths = [args.dir.join("ca.pem"), args.dir.join("ca.key")];
    if let Some(there) = paths.iter().find(|path| path.exists()) {
        return Err(failed(there, "a CA already exists; replacing it would invalidate the certificates it issued"));
    }
    let issued = Authority::create(&args.name, Validity { days: args.days }).map_err(|e| failed(&args.dir, e))?;
    write(&paths, &issued)?;
    Ok(paths)
}

fn node(args: &NodeArgs) -> Result<[PathBuf; 2], CliError> {
    let read = |name: &str| {
        files::text(&args.dir.join(name))
            .map_err(|error| CliError::Failed(format!("{error}: create the CA with `messenger cert ca`")))
    };
    let authority = Authority::from_pem(&read("ca.pem")?, &read("ca.key")?).map_err(|e| failed(&args.dir, e))?;
    let names = NodeNames { cluster: args.cluster, node: NodeId(args.node), hosts: args.hosts.clone() };
    let issued = authority.issue(&names, Validity { days: args.days });
    let issued = issued.map_err(|error| CliError::Usage(format!("--host: {error}")))?;
    let paths = ["pem", "key"].map(|end| args.dir.join(format!("node-{}.{end}", args.node)));
    write(&paths, &issued)?;
    Ok(paths)
}

fn write([certificate, key]: &[PathBuf; 2], issued: &Issued) -> Result<(), CliError> {
    put(key, &issued.key, 0o600).map_err(|error| failed(key, error))?;
    put(certificate, &issued.certificate, 0o644).map_err(|error| failed(certificate, error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::config::CertifiedFiles;
    use messenger_base::tls::Fresh;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn an_additional_ca_does_not_replace_the_configured_one() {
        let dir = tempfile::tempdir().unwrap();
        authority(&CaArgs { dir: dir.path().join("tls"), name: "test".into(), days: 2 }).unwrap();
        let (valid, missing) = (dir.path().join("tls/ca.pem"), dir.path().join("missing"));
        let alone = TrustArgs::default().adding(Some(valid.as_path()));
        assert_eq!(alone.ca.as_ref(), Some(&valid));
        alone.trust().unwrap();
        let both = TrustArgs::default().or(Some(missing.as_path())).adding(Some(valid.as_path()));
        assert_eq!((both.ca.as_ref(), both.additional.is_empty()), (Some(&missing), false));
        assert_eq!(TrustArgs::default().adding(Some(missing.as_path())).ca, None);
    }

    #[test]
    fn an_authority_is_made_once_and_certificates_as_often_as_wanted() {
        let dir = tempfile::tempdir().unwrap();
        let at = dir.path().join("tls");
        let node_args = NodeArgs {
            dir: at.clone(),
            cluster: ClusterId([1; 16]),
            node: 2,
            hosts: vec!["127.0.0.1".into(), "localhost".into()],
            days: 1,
        };
        assert!(node(&node_args).unwrap_err().to_string().contains("messenger cert ca"));
        let ca = CaArgs { dir: at.clone(), name: "test".into(), days: 2 };
        authority(&ca).unwrap();
        assert!(authority(&ca).unwrap_err().to_string().contains("already"));
        for _ in 0..2 {
            let [cert, key] = node(&node_args).unwrap();
            for (path, mode) in [(&cert, 0o644), (&key, 0o600), (&at.join("ca.key"), 0o600)] {
                assert_eq!(std::fs::metadata(path).unwrap().permissions().mode() & 0o777, mode, "{}", path.display());
            }
            assert!(Fresh::read(&CertifiedFiles { cert, key }).is_ok());
        }
        assert_eq!(std::fs::read_dir(&at).unwrap().count(), 4, "nothing is left beside them");
    }
}
