//! Isolation of a restored local cluster from the real users in its backup.
//!
//! Owns: the settings that stop such a cluster from sending push notifications, webhooks and mail, and a standby's location.
//! Must not know: how they are sent.
//! Invariants: the settings are written to the nodes' files before every start, so they also apply to a node that is started by
//! hand, and to a cluster that an earlier release restored.

use super::{Layout, RESTORED, say};
use crate::cli::exit::CliError;
use messenger_base::files;
use std::path::Path;
use toml::{Table, Value};

/// The keys of `[mail]` that select a mail server.
const MAIL_SERVER: [&str; 5] = ["host", "port", "tls", "user", "password_file"];

fn failed(path: &Path, error: impl std::fmt::Display) -> CliError {
    CliError::WrongData(format!("{}: {error}", path.display()))
}

fn read(path: &Path) -> Result<Table, CliError> {
    let text = files::text(path).map_err(|error| CliError::WrongData(error.to_string()))?;
    text.parse().map_err(|error| failed(path, error))
}

/// Gives the nodes of a standby the `[backup]` section through which they follow a location, unless they have one.
pub(super) fn follow_backups(layout: &Layout, place: &str, key_file: Option<&Path>) -> Result<(), CliError> {
    // A relative path in a configuration would start at the node's directory.
    let absolute = |path: &Path| std::path::absolute(path).map(|path| Value::from(path.to_string_lossy().into_owned()));
    let mut backup = Table::new();
    backup.insert("place".into(), if place.contains("://") { place.into() } else { absolute(Path::new(place))? });
    backup.insert("operator".into(), absolute(&messenger_base::auth::dev_operator_paths(layout.root()).1)?);
    if let Some(file) = key_file {
        backup.insert("key_file".into(), absolute(file)?);
    }
    for config in &layout.nodes {
        let path = layout.config_path(config.node.id);
        let mut table = read(&path)?;
        if !table.contains_key("backup") {
            table.insert("backup".into(), backup.clone().into());
            std::fs::write(&path, table.to_string()).map_err(|error| failed(&path, error))?;
        }
    }
    Ok(())
}

/// Disables push notifications and webhooks, and redirects mail to the terminal if the cluster was created from a backup.
pub(super) fn apply(layout: &Layout) -> Result<(), CliError> {
    let first = read(&layout.config_path(1))?;
    let restores = first.get("cluster").and_then(|cluster| cluster.get("restore")) == Some(&Value::Boolean(true));
    if !restores && !layout.root().join(RESTORED).exists() {
        return Ok(());
    }
    for config in &layout.nodes {
        let path = layout.config_path(config.node.id);
        let original = read(&path)?;
        let mut table = original.clone();
        for name in ["push", "webhooks"] {
            if let Some(section) = table.entry(name).or_insert_with(|| Table::new().into()).as_table_mut() {
                section.insert("enabled".into(), false.into());
            }
        }
        if let Some(mail) = table.get_mut("mail").and_then(Value::as_table_mut).filter(|mail| mail.contains_key("host"))
        {
            let saved = path.with_extension("toml.saved");
            std::fs::copy(&path, &saved).map_err(|error| failed(&saved, error))?;
            mail.retain(|key, _| !MAIL_SERVER.contains(&key));
            mail.insert("directory".into(), layout.mail_dir().to_string_lossy().into_owned().into());
            say(&format!("removed the mail server from {}; the original is {}", path.display(), saved.display()));
        }
        if table != original {
            let new = path.with_extension("toml.new");
            let replaced = std::fs::write(&new, table.to_string()).and_then(|()| std::fs::rename(&new, &path));
            replaced.map_err(|error| failed(&path, error))?;
        }
    }
    say(
        "this cluster is a restored copy: it sends no push notifications or webhooks, and prints mail instead of sending it",
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::config::Config;

    #[test]
    fn a_restored_cluster_is_isolated_at_every_start_and_no_other_is() {
        for is_restored in [true, false] {
            let directory = tempfile::tempdir().unwrap();
            let path = Layout::prepare(directory.path(), 2, 4, 7401, is_restored).unwrap().config_path(2);
            let mut table = read(&path).unwrap();
            table.remove("push");
            table["mail"] =
                "from = 'chat@example.org'\nhost = 'localhost'\nport = 2525".parse::<Table>().unwrap().into();
            std::fs::write(&path, table.to_string()).unwrap();

            // A later start does not repeat --restore.
            let layout = Layout::prepare(directory.path(), 2, 4, 7401, false).unwrap();
            apply(&layout).unwrap();
            let config: Config = read(&path).unwrap().try_into().unwrap();
            let mail = config.mail.unwrap();
            assert_eq!(config.push.unwrap_or_default().enabled, is_restored.then_some(false));
            assert_eq!(config.webhooks.enabled, !is_restored);
            assert_eq!((mail.host.is_none(), mail.directory), (is_restored, is_restored.then(|| layout.mail_dir())));
            assert_eq!(read(&path.with_extension("toml.saved")).ok(), is_restored.then_some(table));
        }
    }
}
