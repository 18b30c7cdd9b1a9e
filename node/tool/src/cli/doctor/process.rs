//! The node's process, environment and user.
//!
//! Owns: finding the running node, and giving this process the node's variables and user.
//! Must not know: what is checked.
//! Invariants: the data directory's lock is never taken, because that could prevent the node from starting.

use crate::cli::CliError;
use crate::cli::debug::is_node_process;
use messenger_base::files;
use messenger_base::variables::unquoted;
use nix::unistd::{Gid, Uid, User, setgid, setuid};
use std::collections::BTreeMap;
use std::fs::{read_dir, read_to_string};
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

/// The running node.
pub(super) struct NodeProcess {
    pub(super) pid: u32,
    /// Its soft limit on open files.
    pub(super) file_limit: u64,
    /// `None` if this user cannot list them.
    pub(super) open_files: Option<u64>,
}

impl NodeProcess {
    /// Finds the process that has locked a data directory.
    pub(super) fn find(data: &Path) -> Option<Self> {
        // Device numbers are not compared: on Btrfs and overlay file systems, /proc/locks and `stat` disagree on them.
        let lock = data.join("lock").metadata().ok()?;
        let inode = format!(":{}", lock.ino());
        let locks = read_to_string("/proc/locks").ok()?;
        let holders = locks.lines().filter_map(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
            [_, "FLOCK", _, _, pid, file, ..] if file.ends_with(&inode) => pid.parse::<u32>().ok(),
            _ => None,
        });
        // Another user could lock a file with the same inode number on another file system.
        let may_be_node =
            |pid: u32| numbers(pid, "status", "Uid:").first().is_some_and(|user| [0, lock.uid()].contains(user));
        let mut nodes = holders.filter(|pid| may_be_node(*pid) && is_node_process(*pid));
        let pid = nodes.next().filter(|first| nodes.all(|other| other == *first))?;
        let file_limit = u64::from(*numbers(pid, "limits", "Max open files").first()?);
        let open_files = read_dir(format!("/proc/{pid}/fd")).ok().map(|entries| entries.count() as u64);
        Some(Self { pid, file_limit, open_files })
    }

    fn account(&self) -> Option<Account> {
        let ids = |label: &str| numbers(self.pid, "status", label);
        Some(Account {
            user: Uid::from_raw(*ids("Uid:").first()?),
            group: Gid::from_raw(*ids("Gid:").first()?),
            supplementary: ids("Groups:").into_iter().map(Gid::from_raw).collect(),
        })
    }
}

/// The numbers that follow a label in a file of `/proc/PID`.
fn numbers(pid: u32, file: &str, label: &str) -> Vec<u32> {
    let text = read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
    let line = text.lines().find_map(|line| line.strip_prefix(label)).unwrap_or_default();
    line.split_whitespace().map_while(|word| word.parse().ok()).collect()
}

struct Account {
    user: Uid,
    group: Gid,
    supplementary: Vec<Gid>,
}

impl Account {
    /// The owner of the data directory, or the package's user if the node has never started.
    fn of_stopped_node(data: &Path, is_installed: bool) -> Option<Self> {
        match data.metadata() {
            Ok(owner) if owner.uid() != 0 => {
                let (user, group) = (Uid::from_raw(owner.uid()), Gid::from_raw(owner.gid()));
                let known = User::from_uid(user).ok().flatten();
                Some(known.as_ref().map_or(Self { user, group, supplementary: Vec::new() }, Self::of_user))
            }
            _ if is_installed => User::from_name("messenger").ok()?.as_ref().map(Self::of_user),
            _ => None,
        }
    }

    fn of_user(user: &User) -> Self {
        #[cfg(target_os = "linux")]
        let supplementary = std::ffi::CString::new(user.name.as_str())
            .ok()
            .and_then(|name| nix::unistd::getgrouplist(&name, user.gid).ok())
            .unwrap_or_default();
        #[cfg(not(target_os = "linux"))]
        let supplementary = Vec::new();
        Self { user: user.uid, group: user.gid, supplementary }
    }

    fn assume(&self) -> nix::Result<()> {
        #[cfg(target_os = "linux")]
        nix::unistd::setgroups(&self.supplementary)?;
        setgid(self.group)?;
        setuid(self.user)
    }
}

/// Switches from root to the node's user. The checks then have the node's permissions, and cannot leave a root-owned
/// file behind, even if they are interrupted.
pub(super) fn adopt_user(process: Option<&NodeProcess>, data: &Path, is_installed: bool) -> Result<(), CliError> {
    if !Uid::effective().is_root() {
        return Ok(());
    }
    let account = process.and_then(NodeProcess::account).or_else(|| Account::of_stopped_node(data, is_installed));
    let Some(account) = account.filter(|account| !account.user.is_root()) else { return Ok(()) };
    account.assume().map_err(|error| {
        CliError::Failed(format!("cannot switch to user {}: {error}; run the command as that user", account.user))
    })
}

/// Executes this command again with the variables of an environment file, unless it already has them. The storage client
/// reads the process's environment, which a multithreaded process cannot change safely.
pub(super) fn adopt_environment(file: &Path) -> Result<(), CliError> {
    if !file.exists() {
        return Ok(());
    }
    let text = files::text(file).map_err(|error| CliError::Config(error.to_string()))?;
    let wanted = variables(&text);
    // The shell's settings for a bucket must not be combined with the node's key, which may be for another service.
    let has_key = |name: &str| {
        name.split_once("AWS_").is_some_and(|(store, _)| wanted.contains_key(&*format!("{store}AWS_ACCESS_KEY_ID")))
    };
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    let foreign: Vec<String> = names.filter(|name| has_key(name) && !wanted.contains_key(name.as_str())).collect();
    if foreign.is_empty()
        && wanted.iter().all(|(name, value)| std::env::var(name).is_ok_and(|current| current == *value))
    {
        return Ok(());
    }
    let mut command = Command::new(std::env::current_exe()?);
    for name in foreign {
        command.env_remove(name);
    }
    let error = command.args(std::env::args_os().skip(1)).envs(wanted).exec();
    Err(CliError::Config(format!("cannot apply the variables in {}: {error}", file.display())))
}

/// The variables that affect the checks. As in systemd, the last assignment wins and `export` lines are ignored.
fn variables(text: &str) -> BTreeMap<&str, &str> {
    const USED: [&str; 7] = ["MESSENGER_", "AWS_", "SSL_CERT_", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"];
    // The node's credential can only join the cluster, and another configuration file could lead to endless restarts.
    const IGNORED: [&str; 2] = ["MESSENGER_CREDENTIAL", "MESSENGER_CONFIG"];
    let listed = |name: &str, list: &[&str]| list.iter().any(|prefix| name.to_ascii_uppercase().starts_with(prefix));
    let pairs = text.lines().filter_map(|line| line.split_once('='));
    let pairs = pairs.map(|(name, value)| (name.trim(), unquoted(value)));
    pairs.filter(|(name, _)| listed(name, &USED) && !listed(name, &IGNORED)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_variables_that_affect_the_checks_are_adopted() {
        let text = "# AWS_A=1\nAWS_B=1\r\n AWS_B = \"x=y\"\nexport AWS_C=1\nLD_PRELOAD=a\nMESSENGER_HOST=h\n\
                    MESSENGER_CREDENTIAL_FILE=join\nMESSENGER_CONFIG=other\n";
        assert_eq!(variables(text), BTreeMap::from([("AWS_B", "x=y"), ("MESSENGER_HOST", "h")]));
    }
}
