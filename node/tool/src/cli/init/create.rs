//! `messenger init` for a new cluster.
//!
//! Owns: the layout of the output directory, and generating the cluster's id, CA and secrets.
//! Must not know: the text of a node's configuration.
//! Invariants: no node receives the CA key or an operator's credential. Nodes have a separate credential for backups.
//!
//! | path | contents |
//! |---|---|
//! | `ca/` | the CA, in the layout that `messenger cert node --dir` expects |
//! | `operator.secret`, `prometheus.secret`, `join.secret` | credentials with the roles `full`, `watch` and `join` |
//! | `operator.env` | shell variables for operator commands |
//! | `setup` | a marker that `messenger setup` created the directory, inside the configuration directory of node 1 |
//! | `node-N/` | everything that node N needs in `/etc/messenger` |

use super::acme::{ACME_CA, AcmeSettings};
use super::host::Host;
use super::restore::BackupSettings;
use super::staging::Staging;
use super::template::{self, Node};
use super::{ClusterOptions, DEFAULT_DATA, NodeOptions};
use crate::cli::CliError;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use messenger_base::auth::{Role, add_operator};
use messenger_base::config::Address;
use messenger_base::files::{self, FileError};
use messenger_base::tls::{Authority, Validity};
use messenger_proto::ids::{ClusterId, UserId};
use std::fmt::{Display, Write};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// The directory that the Debian package creates for files, and that the systemd unit may write to.
pub(crate) const DEFAULT_MEDIA: &str = "/var/lib/messenger-media";
/// The same for backups.
pub(crate) const DEFAULT_BACKUPS: &str = "/var/lib/messenger-backups";
pub(crate) const CA_CERT: &str = "ca/ca.pem";
pub(super) const CA_KEY: &str = "ca/ca.key";
pub(super) const JOIN_SECRET: &str = "join.secret";
pub(crate) const SETUP_MARKER: &str = "setup";
pub(super) const CA_VALIDITY: Validity = Validity { days: 3_650 };
/// A cluster starts with up to this many nodes.
const INITIAL_NODES_MAX: usize = 9;
const OPERATORS: [(&str, Role); 3] = [("operator", Role::Full), ("prometheus", Role::Watch), ("join", Role::Join)];
const KEYS: &str = r#"{
  "issuer": "messenger-init",
  "audience": "messenger",
  "keys": [{ "kid": "init", "algorithm": "HS256", "secret_file": "hs256" }],
  "encryption_keys": [{ "secret_file": "encryption-key" }]
}
"#;

fn failed(error: impl Display) -> CliError {
    CliError::Failed(error.to_string())
}

/// The locations of a new cluster.
pub(super) struct Places {
    pub(super) media: String,
    pub(super) backups: String,
}

/// Writes the directory of a new cluster.
pub(super) fn create(
    dir: &Path,
    hosts: &[Host],
    node: &NodeOptions,
    options: &ClusterOptions,
    acme: Option<&AcmeSettings>,
    settings: &BackupSettings,
) -> Result<Places, CliError> {
    let dir = vacant(dir)?;
    for host in hosts {
        require_own_address(host, acme.map_or(&[][..], |acme| &acme.names[..]))?;
    }
    let nodes = nodes(hosts, node, acme.is_some())?;
    let media = media(hosts, options.media.as_deref())?;
    settings.check_media(&media)?;
    let backups = match options.backups.as_ref().or(settings.restore.as_ref()) {
        Some(place) => absolute("--backups", place)?,
        None => default_backups(hosts, &node.data_dir, &media),
    };
    let places = Places { media, backups };
    let mut shared = supplied_files(options)?;
    shared.extend(acme.and_then(|acme| acme.roots.clone()).map(|roots| (ACME_CA, roots)));

    let staging = Staging::begin(&dir)?;
    let cluster = ClusterId(rand::random());
    let ca = Authority::create("Messenger", CA_VALIDITY).map_err(failed)?;
    staging.write(CA_CERT, &ca.certificate)?;
    staging.write(CA_KEY, &ca.key)?;
    let authority = Authority::from_pem(&ca.certificate, &ca.key).map_err(failed)?;
    staging.write("operator.env", operator_env(&dir, hosts, options, &places.backups, &settings.variables))?;
    if options.local_ip.is_some() {
        staging.write(SETUP_MARKER, "Created by `messenger setup`. Node 1 runs from the parent directory.\n")?;
    }
    shared.push((template::CA, ca.certificate));
    shared.extend(settings.node_key.clone().map(|key| (template::BACKUP_KEY, key)));
    let keys = settings.old_keys.as_ref().map_or_else(new_keys, |old| old.files.clone());
    shared.extend(operators(&staging)?);
    for this in &nodes {
        let folder = PathBuf::from(format!("node-{}", this.id));
        let issued = this.certificate(&authority, cluster, &node.names)?;
        let config = template::identity(this, &nodes, cluster, node, settings.restore.is_some())
            + &template::shared(options, &places, settings.node_key.is_some())
            + &template::passkeys(hosts, acme.map_or(&node.names, |acme| &acme.names))
            + &acme.map(AcmeSettings::section).unwrap_or_default();
        let own = [("node.toml", config), (template::CERT, issued.certificate), (template::KEY, issued.key)];
        for (name, contents) in shared.iter().chain(&own) {
            staging.write(folder.join(name), contents)?;
        }
        keys.iter().try_for_each(|(name, contents)| staging.write(folder.join(name), contents))?;
        template::validate(&staging, &folder.join("node.toml"))?;
    }
    staging.publish()?;
    Ok(places)
}

/// The keys file, and the secrets that it references.
fn new_keys() -> Vec<(String, Vec<u8>)> {
    let secret = || STANDARD.encode(rand::random::<[u8; 32]>()) + "\n";
    let files = [("keys.json", KEYS.to_owned()), ("hs256", secret()), ("encryption-key", secret())];
    files.into_iter().map(|(name, text)| (name.to_owned(), text.into_bytes())).collect()
}

/// Rejects a public name as a node's address. A node keeps its address permanently, and the name will resolve to other nodes too.
pub(super) fn require_own_address(host: &Host, public_names: &[String]) -> Result<(), CliError> {
    if public_names.contains(&host.name()) {
        return Err(CliError::Usage(format!(
            "{} is the public name of the whole cluster: identify the node by its IP address or a separate host name",
            host.name()
        )));
    }
    Ok(())
}

/// The absolute path of a directory that is missing or empty.
fn vacant(dir: &Path) -> Result<PathBuf, CliError> {
    let dir = files::path(dir.to_owned()).map_err(|error| CliError::Usage(format!("--dir: {error}")))?;
    if dir.exists() && !std::fs::read_dir(&dir).is_ok_and(|mut entries| entries.next().is_none()) {
        return Err(CliError::Usage(format!(
            "{} exists and is not an empty directory, so nothing was written: choose another --dir for a new cluster, or \
             add a node with --add",
            dir.display()
        )));
    }
    let dir = dir.canonicalize().or_else(|_| std::path::absolute(&dir))?;
    if std::env::current_dir().is_ok_and(|current| current == dir) {
        return Err(CliError::Usage(
            "--dir must not be the current directory: specify a new one, such as cluster".into(),
        ));
    }
    Ok(dir)
}

fn nodes<'a>(hosts: &'a [Host], options: &NodeOptions, uses_acme: bool) -> Result<Vec<Node<'a>>, CliError> {
    if hosts.len() > INITIAL_NODES_MAX {
        return Err(CliError::Usage(format!(
            "a cluster starts with up to {INITIAL_NODES_MAX} nodes: add the others with --add"
        )));
    }
    let mut nodes = Vec::new();
    for (id, (index, host)) in (1..).zip(hosts.iter().enumerate()) {
        if hosts[..index].iter().any(|other| other.client == host.client) {
            let advice = "to run several nodes on one host, give each a port, such as HOST:7401 HOST:7402";
            return Err(CliError::Usage(format!("{} is listed twice: {advice}", host.name())));
        }
        let zone = options.zones.get(index).cloned().unwrap_or_else(|| format!("zone-{id}"));
        let shares_host = hosts.iter().filter(|other| other.name() == host.name()).count() > 1;
        nodes.push(Node { id, host, zone, shares_host, uses_acme });
    }
    Ok(nodes)
}

fn is_one_host(hosts: &[Host]) -> bool {
    hosts.iter().all(|host| host.name() == hosts[0].name())
}

/// A relative path in the configuration would be a different directory for each node.
pub(crate) fn absolute(option: &str, place: &str) -> Result<String, CliError> {
    if place.contains("://") {
        return Ok(place.to_owned());
    }
    let path = files::path(place.into()).map_err(|error| CliError::Usage(format!("{option}: {error}")))?;
    Ok(std::path::absolute(path)?.to_string_lossy().into_owned())
}

/// A location that every node can reach. With several hosts, only the medium of file storage is known to be shared.
fn default_backups(hosts: &[Host], data: &Path, media: &str) -> String {
    let media = media.trim_end_matches('/');
    let is_inside = match media.strip_prefix("s3://") {
        Some(bucket) => !bucket.contains('/'),
        None if is_one_host(hosts) && (data == Path::new(DEFAULT_DATA) || media == DEFAULT_MEDIA) => {
            return DEFAULT_BACKUPS.into();
        }
        None => !is_one_host(hosts),
    };
    format!("{media}{}backups", if is_inside { '/' } else { '-' })
}

fn media(hosts: &[Host], given: Option<&str>) -> Result<String, CliError> {
    match given {
        Some(place) => absolute("--media", place),
        None if is_one_host(hosts) => Ok(DEFAULT_MEDIA.into()),
        None => Err(CliError::Usage(format!(
            "all nodes need the same file storage: pass --media s3://BUCKET/PREFIX, or --media {DEFAULT_MEDIA} if you \
             mount a shared file system there on every host"
        ))),
    }
}

/// The files that the operator supplies for every node, by their names in a node's directory.
fn supplied_files(options: &ClusterOptions) -> Result<Vec<(&'static str, String)>, CliError> {
    let unreadable = |error: FileError| CliError::Usage(error.to_string());
    let mut environment =
        "# The environment of the node's process, such as AWS_* credentials for file storage.\n".to_owned();
    if let Some(file) = &options.env_file {
        environment.push_str(&variables(file, &files::text(file).map_err(unreadable)?)?);
    }
    let mut supplied = vec![("node.env", environment)];
    for (name, file) in [(template::CLIENT_CERT, &options.client_cert), (template::CLIENT_KEY, &options.client_key)] {
        if let Some(file) = file {
            supplied.push((name, files::text(file).map_err(unreadable)?));
        }
    }
    if let Some(file) = &options.mail_password_file {
        supplied.push((template::MAIL_PASSWORD, files::secret(file).map_err(unreadable)? + "\n"));
    }
    Ok(supplied)
}

/// The variables of an environment file in the form that systemd reads, which has no `export`.
fn variables(file: &Path, text: &str) -> Result<String, CliError> {
    let mut all = String::new();
    for (number, line) in (1..).zip(text.replace("\r\n", "\n").split(['\r', '\n']).map(str::trim)) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let is_name =
            |name: &str| !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        let pair = line.strip_prefix("export ").unwrap_or(line).split_once('=');
        let Some((name, value)) = pair.filter(|(name, _)| is_name(name.trim())) else {
            return Err(CliError::Usage(format!("{}: line {number} is not of the form NAME=VALUE", file.display())));
        };
        // Writing to a String cannot fail.
        let _ = writeln!(all, "{}={}", name.trim(), value.trim());
    }
    Ok(all)
}

/// Writes a credential for each role, and returns the nodes' files: the hashes of all credentials, and the one for backups.
fn operators(staging: &Staging) -> Result<[(&'static str, String); 2], CliError> {
    let file = staging.path("operators.json");
    for (name, role) in OPERATORS {
        let credential = add_operator(&file, &UserId::new(name).map_err(failed)?, role).map_err(failed)?;
        staging.write(format!("{name}.secret"), credential + "\n")?;
    }
    let backups = add_operator(&file, &UserId::new("backups").map_err(failed)?, Role::Full).map_err(failed)?;
    let text = std::fs::read_to_string(&file)?;
    std::fs::remove_file(&file)?;
    Ok([("operators.json", text), (template::BACKUP_SECRET, backups + "\n")])
}

fn operator_env(
    dir: &Path,
    hosts: &[Host],
    options: &ClusterOptions,
    backups: &str,
    more: &[(String, String)],
) -> String {
    let url = |address: Address| {
        let local = options.local_ip.map(|ip| SocketAddr::new(ip, address.port()));
        format!("https://{}", local.map_or(address, Address::from))
    };
    let urls = |address: fn(&Host) -> Address| hosts.iter().map(address).map(url).collect::<Vec<_>>().join(",");
    let mut variables = vec![
        ("MESSENGER_ADMIN", urls(|host| host.admin.clone())),
        ("MESSENGER_CA", dir.join(CA_CERT).display().to_string()),
        ("MESSENGER_CREDENTIAL_FILE", dir.join("operator.secret").display().to_string()),
        ("MESSENGER_BACKUPS", backups.to_owned()),
    ];
    // `MESSENGER_CA` replaces the system's CAs, so it would reject another certificate on the client port. An ACME
    // certificate is served only for the public names, which are never the address of a node.
    if options.client_cert.is_none() {
        variables.push(("MESSENGER_SERVER", urls(|host| host.client.clone())));
    }
    variables.extend(more.iter().map(|(name, value)| (name.as_str(), value.clone())));
    let lines: Vec<String> =
        variables.iter().map(|(name, value)| format!("export {name}={}\n", quoted(value))).collect();
    lines.concat()
}

/// The text as one word of a shell command.
pub(super) fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn an_environment_file_is_rewritten_for_systemd_and_errors_repeat_no_value() {
        let read = |text: &str| variables(Path::new("aws.env"), text).map_err(|error| error.to_string());
        assert_eq!(read("# keys\r\nexport A=b=c\r\n\r\n B = \"d\" \rC=").as_deref(), Ok("A=b=c\nB=\"d\"\nC=\n"));
        assert_eq!(read("A=b\r\nhunter2\n").unwrap_err(), "aws.env: line 2 is not of the form NAME=VALUE");
    }

    proptest! {
        #[test]
        fn rewriting_an_environment_file_again_changes_nothing(text in "((export )?[A-C_ #]{0,3}=?\\PC{0,6}(\n|\r\n|\r)){0,4}") {
            if let Ok(once) = variables(Path::new("f"), &text) {
                prop_assert_eq!(variables(Path::new("f"), &once).ok(), Some(once));
            }
        }
    }

    #[test]
    fn the_default_backup_location_is_one_that_all_hosts_share() {
        for (names, data, media, expected) in [
            ("a.example", DEFAULT_DATA, DEFAULT_MEDIA, DEFAULT_BACKUPS),
            ("a.example", DEFAULT_DATA, "/mnt/files", DEFAULT_BACKUPS),
            ("a.example:7401 a.example:7402", "/home/ann/data", "/home/ann/media/", "/home/ann/media-backups"),
            ("a.example b.example", DEFAULT_DATA, DEFAULT_MEDIA, "/var/lib/messenger-media/backups"),
            ("a.example b.example", DEFAULT_DATA, "s3://chat/prod/", "s3://chat/prod-backups"),
            ("a.example", DEFAULT_DATA, "s3://chat", "s3://chat/backups"),
        ] {
            let hosts: Vec<Host> = names.split(' ').map(|name| name.parse().unwrap()).collect();
            assert_eq!(default_backups(&hosts, Path::new(data), media), expected);
        }
    }
}
