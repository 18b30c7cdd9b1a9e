//! Checks of the open-file limit and the data disk.
//!
//! Owns: their measurements and thresholds.
//! Must not know: the contents of the data directory.

use super::node::LocalNode;
use super::process::NodeProcess;
use super::report::Finding;
use indicatif::HumanBytes;
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::Path;
use std::time::{Duration, Instant};

/// An allowance for database files and peer connections.
const OTHER_FILES: u64 = 4_096;
const SYNC_SAMPLES: usize = 21;
/// No further sample starts after this time.
const SYNC_BUDGET: Duration = Duration::from_secs(2);
/// Every send waits for a sync.
const SYNC_SLOW: Duration = Duration::from_millis(25);
/// The threshold of the slow-disk alert.
const SYNC_TOO_SLOW: Duration = Duration::from_millis(250);
const INODES_MIN: u64 = 1_000;

pub(super) fn open_files(node: &LocalNode) -> Vec<Finding> {
    vec![match &node.process {
        Some(process) => file_limit_verdict(process, node.config.limits.connections.into()),
        None => Finding::skipped(
            "the node's process was not found, so its limit is unknown",
            "Start the node, and run this command on its Linux host with sudo, or in its container.",
        ),
    }]
}

fn file_limit_verdict(process: &NodeProcess, connections: u64) -> Finding {
    let (limit, needed) = (process.file_limit, connections + OTHER_FILES);
    let usage = process.open_files.map(|open| format!(" and has {open} open")).unwrap_or_default();
    let detail = format!("process {} can open {limit} files{usage}", process.pid);
    let advised = needed.max(limit * 2).max(1 << 20);
    let fix = format!(
        "Set LimitNOFILE={advised} under [Service] with `systemctl edit messenger`, or give the container `--ulimit \
         nofile={advised}`, and restart the node."
    );
    if process.open_files.is_some_and(|open| open * 10 >= limit * 9) {
        Finding::failed(detail, fix)
    } else if limit < needed {
        Finding::warning(format!("{detail}; limits.connections = {connections} requires {needed}"), fix)
    } else {
        Finding::ok(detail)
    }
}

fn inaccessible(data: &Path, error: &io::Error) -> Finding {
    let detail = format!("cannot test {}: {error}", data.display());
    match error.kind() {
        ErrorKind::NotFound => Finding::skipped(detail, "Start the node, which creates it, or correct node.data_dir."),
        ErrorKind::PermissionDenied => Finding::failed(
            detail,
            format!("Run this command with sudo. If you did, run `chown -R messenger: {}`.", data.display()),
        ),
        _ => Finding::failed(detail, "Make sure that the disk is mounted read-write and is not full; see `dmesg`."),
    }
}

pub(super) fn disk_sync(node: &LocalNode) -> Vec<Finding> {
    let data = &node.config.node.data_dir;
    vec![match measure_syncs(data) {
        Ok(times) => sync_verdict(times[times.len() / 2], times[times.len() - 1]),
        Err(error) => inaccessible(data, &error),
    }]
}

/// Appends to a file and syncs it, as the write-ahead log does. Returns at least one duration, in ascending order.
fn measure_syncs(data: &Path) -> io::Result<Vec<Duration>> {
    let path = data.join(format!("doctor-{:016x}.tmp", rand::random::<u64>()));
    let mut file = File::create_new(&path)?;
    // Unlinking first means that an interrupted measurement leaves no file.
    std::fs::remove_file(&path)?;
    let mut times: Vec<Duration> = Vec::new();
    while times.len() < SYNC_SAMPLES && times.iter().sum::<Duration>() < SYNC_BUDGET {
        let started = Instant::now();
        file.write_all(&[0x5a; 4_096])?;
        file.sync_data()?;
        times.push(started.elapsed());
    }
    times.sort_unstable();
    Ok(times)
}

fn sync_verdict(median: Duration, slowest: Duration) -> Finding {
    let detail = format!("the median sync took {median:.1?} and the slowest {slowest:.1?}");
    let fix = "Move node.data_dir to a local SSD or a volume with more IOPS, or move other workloads off the disk.";
    if median > SYNC_TOO_SLOW {
        Finding::failed(detail, fix)
    } else if median > SYNC_SLOW || slowest > SYNC_TOO_SLOW {
        Finding::warning(detail, fix)
    } else {
        Finding::ok(detail)
    }
}

/// Checks the data directory, and the directories for files and backups.
pub(super) fn disk_space(node: &LocalNode) -> Vec<Finding> {
    let stores = crate::cli::config::stores(&node.config);
    let directories = stores.into_iter().map(|(_, place)| Path::new(place)).filter(|path| path.is_dir());
    let mut findings = vec![space_in(&node.config.node.data_dir, node.config.limits.disk_reserve_bytes)];
    findings.extend(directories.map(|path| space_in(path, 0)));
    findings
}

fn space_in(path: &Path, reserve: u64) -> Finding {
    match nix::sys::statvfs::statvfs(path) {
        // A file system that allocates inodes dynamically reports a total of 0.
        Ok(disk) if disk.files() > 0 && disk.files_available() < INODES_MIN => Finding::failed(
            format!("{} has only {} free inodes", path.display(), disk.files_available()),
            "Enlarge the file system, or delete unrelated small files (`du --inodes -x` finds them).",
        ),
        Ok(disk) => {
            let bytes = |blocks: u64| blocks.saturating_mul(disk.fragment_size());
            space_verdict(path, bytes(disk.blocks_available()), bytes(disk.blocks()), reserve)
        }
        Err(error) => inaccessible(path, &error.into()),
    }
}

fn space_verdict(path: &Path, free: u64, total: u64, reserve: u64) -> Finding {
    let detail = format!("{} has {} free of {}", path.display(), HumanBytes(free), HumanBytes(total));
    let fix = "Enlarge the volume or delete unrelated files. Do not delete files in the data directory.";
    if free < reserve {
        Finding::failed(format!("{detail}; the node rejects writes below {}", HumanBytes(reserve)), fix)
    } else if free < total / 10 || free / 2 < reserve {
        Finding::warning(detail, fix)
    } else {
        Finding::ok(detail)
    }
}

#[cfg(test)]
mod tests {
    use super::super::report::Status;
    use super::*;

    #[test]
    fn the_file_limit_must_cover_the_connection_limit_and_current_use() {
        let status =
            |file_limit, open_files| file_limit_verdict(&NodeProcess { pid: 1, file_limit, open_files }, 904).status;
        assert_eq!(status(5_000, Some(4_499)), Status::Ok);
        assert_eq!(status(4_999, None), Status::Warning);
        assert_eq!(status(5_000, Some(4_500)), Status::Failed);
    }

    #[test]
    fn one_slow_sync_warns_and_a_slow_median_fails() {
        let status =
            |median, slowest| sync_verdict(Duration::from_millis(median), Duration::from_millis(slowest)).status;
        assert_eq!(status(25, 250), Status::Ok);
        assert_eq!([status(26, 26), status(1, 251)], [Status::Warning; 2]);
        assert_eq!(status(251, 251), Status::Failed);
    }

    #[test]
    fn measuring_leaves_no_file_and_creates_no_directory() {
        let data = tempfile::tempdir().unwrap();
        assert!(!measure_syncs(data.path()).unwrap().is_empty());
        let missing = data.path().join("missing");
        assert_eq!(inaccessible(&missing, &measure_syncs(&missing).unwrap_err()).status, Status::Skipped);
        assert_eq!(std::fs::read_dir(data.path()).unwrap().count(), 0);
    }

    #[test]
    fn low_space_warns_before_the_reserve_is_reached() {
        let status = |free, reserve| space_verdict(Path::new("data"), free, 1_000, reserve).status;
        assert_eq!(status(100, 50), Status::Ok);
        assert_eq!([status(99, 0), status(399, 200)], [Status::Warning; 2]);
        assert_eq!(status(199, 200), Status::Failed);
    }
}
