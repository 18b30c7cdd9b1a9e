//! Machine and process state in a debug bundle.
//!
//! Owns: finding the nodes that run here; their configurations, what their processes use and what their threads do; disk, memory
//! and limits.
//! Must not know: what is wrong.
//! Invariants: nothing is changed, and nothing read of a process but what the system counts: neither its environment nor its
//! memory.

use super::archive::{Bundle, label};
use crate::bench::Machine;
use messenger_base::config::{Config, Overrides};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs::{read, read_dir, read_link, read_to_string};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long threads are watched.
const WATCHED_FOR: Duration = Duration::from_secs(3);
/// What Linux counts processor time in (`USER_HZ`).
const TICKS_PER_S: f64 = 100.0;
/// Nodes of this machine that are looked at.
const NODES_MAX: usize = 16;
/// Files of the system that say how it is.
const SYSTEM: [&str; 15] = [
    "/etc/os-release",
    "/proc/version",
    "/proc/uptime",
    "/proc/loadavg",
    "/proc/meminfo",
    "/proc/pressure/cpu",
    "/proc/pressure/io",
    "/proc/pressure/memory",
    "/proc/diskstats",
    "/proc/sys/fs/file-nr",
    "/proc/sys/net/core/somaxconn",
    "/sys/fs/cgroup/cpu.max",
    "/sys/fs/cgroup/memory.max",
    "/sys/fs/cgroup/memory.current",
    "/sys/devices/system/clocksource/clocksource0/current_clocksource",
];

/// A node that is configured on this machine.
pub(super) struct LocalNode {
    config: PathBuf,
}

impl LocalNode {
    /// Those whose files are named, or else the installed one and those of a local cluster.
    pub(super) fn find(named: &[PathBuf], data: &Path) -> Vec<Self> {
        if !named.is_empty() {
            return named.iter().map(|config| Self { config: config.clone() }).collect();
        }
        let local = node_directories(data).into_iter().map(|node| node.join("node.toml"));
        let known = std::iter::once("/etc/messenger/node.toml".into()).chain(local);
        known.filter(|config| config.exists()).take(NODES_MAX).map(|config| Self { config }).collect()
    }
}

/// The directories of a local cluster's nodes.
pub(super) fn node_directories(data: &Path) -> Vec<PathBuf> {
    let entries = read_dir(data).into_iter().flatten().flatten().map(|entry| entry.path());
    let is_node = |path: &PathBuf| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("node-"));
    let mut all: Vec<PathBuf> = entries.filter(is_node).collect();
    all.sort();
    all
}

/// Adds all that this machine tells.
pub(super) fn gather(bundle: &mut Bundle, nodes: &[LocalNode]) {
    if nodes.is_empty() {
        bundle.lacks("config", &"no node configuration found on this machine; specify one with --config");
    }
    let mut disks = String::new();
    for LocalNode { config: path } in nodes {
        let read = Config::read(path, &Overrides::default());
        if let Ok(config) = &read {
            disks += &disk_of(&config.node.data_dir);
        }
        bundle.add(format!("config/{}.toml", label(path)), read.map_err(|error| error.to_string()).and_then(shown));
    }
    bundle.add("host/disks.txt", Ok::<_, String>(disks));
    bundle.add("host/system.txt", Ok::<_, String>(system()));
    let processes = node_processes();
    if processes.is_empty() {
        return bundle
            .lacks("host/threads.txt", &"no node is running on this machine, or this user cannot see its process");
    }
    for pid in &processes {
        bundle.add(format!("host/process-{pid}.txt"), Ok::<_, String>(process(*pid)));
    }
    bundle.add("host/threads.txt", Ok::<_, String>(threads(&processes)));
}

/// A configuration as it would be in force, also one that has problems: these are said above it.
fn shown(mut config: Config) -> Result<String, String> {
    // The one place where someone may have put a password, which is refused at a start.
    let collector = config.traces.collector.take();
    config.traces.collector = collector.filter(|url| !url.contains('@'));
    let problems: String = config.problems().iter().fold(String::new(), |mut text, problem| {
        // Writing to a String cannot fail.
        let _ = writeln!(text, "# {}", problem.to_string().replace('\n', " "));
        text
    });
    let head = "# From the file only; the node's MESSENGER_* variables and flags may override these values.\n";
    config.shown().map(|text| format!("{head}{problems}{text}")).map_err(|error| error.to_string())
}

/// Room on the disk with a data directory, and how much each part of that takes.
fn disk_of(data: &Path) -> String {
    let mut text = format!("{}\n", data.display());
    match nix::sys::statvfs::statvfs(data) {
        Ok(disk) => {
            let bytes = |blocks| indicatif::HumanBytes(blocks * disk.fragment_size());
            let (all, free) = (bytes(disk.blocks()), bytes(disk.blocks_available()));
            let _ = writeln!(text, "  {all}, {free} free, {} of {} inodes free", disk.files_available(), disk.files());
        }
        Err(error) => _ = writeln!(text, "  {error}"),
    }
    for entry in read_dir(data).into_iter().flatten().flatten() {
        let (files, bytes) = size_of(&entry.path(), 0);
        let _ = writeln!(
            text,
            "  {}: {files} files, {}",
            entry.file_name().to_string_lossy(),
            indicatif::HumanBytes(bytes)
        );
    }
    text
}

/// Files below a path, and their bytes; links are not followed.
fn size_of(path: &Path, depth: usize) -> (u64, u64) {
    const DEPTH_MAX: usize = 4;
    let Ok(found) = path.symlink_metadata() else { return (0, 0) };
    if !found.is_dir() || depth == DEPTH_MAX {
        return (1, found.len());
    }
    let inner = read_dir(path).into_iter().flatten().flatten().map(|entry| size_of(&entry.path(), depth + 1));
    inner.fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1))
}

fn system() -> String {
    let mut text = format!("{}\n", Machine::this());
    for path in SYSTEM {
        let content = read_to_string(path).unwrap_or_else(|error| error.to_string());
        let _ = writeln!(text, "\n== {path}\n{}", content.trim_end());
    }
    text
}

/// Whether a process is running `messenger serve`.
pub(in crate::cli) fn is_node_process(pid: u32) -> bool {
    let arguments = read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let mut arguments = arguments.split(|byte| *byte == 0);
    arguments.next().is_some_and(|program| program.ends_with(b"messenger")) && arguments.next() == Some(b"serve")
}

/// The node processes on this machine.
fn node_processes() -> Vec<u32> {
    let all = read_dir("/proc").into_iter().flatten().flatten();
    let ids = all.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let mut nodes: Vec<u32> = ids.filter(|pid| is_node_process(*pid)).take(NODES_MAX).collect();
    nodes.sort_unstable();
    nodes
}

fn process(pid: u32) -> String {
    let mut text = String::new();
    for file in ["status", "limits", "io", "smaps_rollup", "cgroup"] {
        let content = read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_else(|error| error.to_string());
        let _ = writeln!(text, "== {file}\n{}\n", content.trim_end());
    }
    let files = read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    let mut kinds: BTreeMap<&str, usize> = BTreeMap::new();
    for file in files {
        let target = read_link(file.path()).unwrap_or_default();
        let kind = match target.to_str() {
            Some(target) if target.starts_with("socket:") => "sockets",
            Some(target) if target.starts_with('/') => "files",
            _ => "others",
        };
        *kinds.entry(kind).or_default() += 1;
    }
    let _ = writeln!(text, "== open\n{kinds:?}");
    text
}

/// Processor time of a thread in clock ticks, user's and system's, its name, and what it does.
struct Thread {
    name: String,
    state: char,
    user: u64,
    system: u64,
}

fn threads_of(pid: u32) -> BTreeMap<String, Thread> {
    let tasks = read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let read = |task: std::fs::DirEntry| {
        let stat = read_to_string(task.path().join("stat")).ok()?;
        Some((task.file_name().to_string_lossy().into_owned(), parse(&stat)?))
    };
    tasks.filter_map(read).collect()
}

/// Reads `/proc/PID/task/TID/stat`: the name stands in brackets and may hold anything.
fn parse(stat: &str) -> Option<Thread> {
    let (head, rest) = stat.rsplit_once(") ")?;
    let name = head.split_once('(')?.1.to_owned();
    let mut fields = rest.split(' ');
    let state = fields.next()?.chars().next()?;
    // The 14th and 15th of all; the state is the 3rd.
    let mut times = fields.skip(10).map(str::parse::<u64>);
    Some(Thread { name, state, user: times.next()?.ok()?, system: times.next()?.ok()? })
}

/// What the threads of nodes did for a moment: how busy those of each name were, which is the profile of a node whose work is
/// spread by threads.
fn threads(processes: &[u32]) -> String {
    let before: Vec<_> = processes.iter().map(|pid| (*pid, threads_of(*pid))).collect();
    let begun = Instant::now();
    std::thread::sleep(WATCHED_FOR);
    let mut text = String::from("CPU use over 3 s, in percent of one core, by thread name\n");
    for (pid, before) in before {
        let after = threads_of(pid);
        let passed = begun.elapsed().as_secs_f64() * TICKS_PER_S / 100.0;
        let mut by_name: BTreeMap<&str, (usize, u64, u64, String)> = BTreeMap::new();
        for (id, thread) in &after {
            let was = before.get(id).map_or((thread.user, thread.system), |was| (was.user, was.system));
            let (count, user, system, states) = by_name.entry(&thread.name).or_default();
            *count += 1;
            *user += thread.user.saturating_sub(was.0);
            *system += thread.system.saturating_sub(was.1);
            states.push(thread.state);
        }
        let mut rows: Vec<_> = by_name.into_iter().collect();
        rows.sort_by_key(|(_, (_, user, system, _))| std::cmp::Reverse(user + system));
        let _ = writeln!(text, "\n== process {pid}\n{:>7} {:>7} {:>7}  name, states", "user", "system", "threads");
        for (name, (count, user, system, mut states)) in rows {
            states.truncate(32);
            let percent = |ticks: u64| f64::from(u32::try_from(ticks).unwrap_or(u32::MAX)) / passed;
            let _ = writeln!(text, "{:>7.1} {:>7.1} {count:>7}  {name} {states}", percent(user), percent(system));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_threads_of_a_process_are_read_whatever_they_are_called() {
        let stat = "7 (a) b (c) S 1 2 3 4 5 6 7 8 9 10 41 42 0 0 20 0 9 0 1";
        let thread = parse(stat).unwrap();
        assert_eq!((thread.name.as_str(), thread.state, thread.user, thread.system), ("a) b (c", 'S', 41, 42));
        assert!(parse("7 (a) S 1 2").is_none() && parse("").is_none());
        assert!(threads_of(std::process::id()).values().any(|thread| !thread.name.is_empty()));
    }

    #[test]
    fn a_password_in_a_collector_s_address_is_not_shown() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("node.toml");
        let text = "[node]\ndata_dir = \"data\"\n[cluster]\nid = \"1\"\n[auth]\nkeys = \"k\"\n[traces]\ncollector = \
                    \"http://a:hunter2@127.0.0.1:4317\"\n";
        std::fs::write(&path, text).unwrap();
        let shown = shown(Config::read(&path, &Overrides::default()).unwrap()).unwrap();
        assert!(shown.contains("# cluster.id: ") && shown.contains("[auth]") && !shown.contains("hunter2"), "{shown}");
    }
}
