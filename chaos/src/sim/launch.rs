//! Launcher for simulations, each in a process of its own under the machine's shim.
//!
//! Owns: the place where they run, the libraries they run on, and what is told of each.
//! Must not know: what happens in them.

use super::Story;
use super::machine::Page;
use crate::power;
use crate::shrink::Chosen;
use crate::workload::Seed;
use messenger_tests::cluster::preload;
use serde_json::Value;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use tempfile::TempDir;

/// Where memory is a file system; nodes sync all the time, and no disk is to be waited for.
const MEMORY: &str = "/dev/shm";
/// The page of the machine, in a simulation's directory.
pub(super) const PAGE: &str = "page";
/// Records of what disks are sure of.
pub(super) const SYNCED: &str = "synced";
/// The numbers of the faults that struck, a line each.
pub(super) const STRUCK: &str = "struck";
/// What came of it.
const OUTCOME: &str = "outcome.json";
/// What it said.
pub(super) const LOG: &str = "log";
/// Lines of it that say why a story broke off.
const SAID: usize = 4;

/// A place for simulations.
#[derive(Debug)]
pub struct Place {
    directory: TempDir,
    libraries: OsString,
}

/// What came of a story.
#[derive(Debug)]
pub struct Told {
    /// The faults that struck.
    pub struck: Chosen,
    /// Its outcome, as [`super::play::play`] has it; or why there is none.
    pub outcome: Result<Value, String>,
    /// Where all that is known of it lies, until the next one is played.
    pub directory: PathBuf,
}

impl Place {
    /// Makes one.
    ///
    /// # Errors
    /// When there is no C compiler; what the file system says.
    pub fn new() -> io::Result<Self> {
        let memory = Path::new(MEMORY);
        let parent = if memory.is_dir() { memory.to_owned() } else { std::env::temp_dir() };
        let directory = tempfile::Builder::new().prefix("messenger-sim-").tempdir_in(parent)?;
        let machine = preload::compile("chaos/src/sim/machine.c", &directory.path().join("machine.so"))?.1;
        let synced = preload::compile(power::SHIM, &directory.path().join("synced.so"))?.1;
        Ok(Self { directory, libraries: [machine, synced].join(":".as_ref()) })
    }

    /// A directory for a cluster.
    pub(super) fn room(&self, seed: Seed) -> io::Result<PathBuf> {
        let directory = self.directory.path().join(format!("seed-{}", seed.0));
        if directory.exists() {
            fs::remove_dir_all(&directory)?;
        }
        power::make_records(&directory.join(SYNCED));
        Page::make(&directory.join(PAGE))?;
        Ok(directory)
    }

    /// Runs a command on the machine, in such a directory; what it says is in its log.
    pub(super) fn run(&self, mut command: Command, directory: &Path, seed: Seed) -> io::Result<ExitStatus> {
        let log = File::create(directory.join(LOG))?;
        command
            .env("LD_PRELOAD", &self.libraries)
            .env("SIM_PAGE", directory.join(PAGE))
            .env("SIM_SEED", seed.0.to_string())
            .env("SYNCED_HOME", directory.join(SYNCED))
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .status()
    }

    /// Runs a subcommand of `program` in a new simulation, and returns the contents of the file `result` that it writes.
    pub(super) fn measure(
        program: &Path,
        subcommand: &str,
        arguments: &[String],
        seed: Seed,
        result: &str,
    ) -> io::Result<Vec<u8>> {
        let place = Self::new()?;
        let directory = place.room(seed)?;
        let mut command = Command::new(program);
        command.arg(subcommand).arg(&directory).args(arguments);
        let status = place.run(command, &directory, seed)?;
        if !status.success() {
            return Err(io::Error::other(format!("{status}: {}", last_panic(&directory.join(LOG)))));
        }
        fs::read(directory.join(result))
    }

    /// Has `program`, whose command `simulate` is [`simulate`], play a story, and waits for its end.
    ///
    /// # Errors
    /// What the system says.
    pub fn play(&self, program: &Path, story: &Story) -> io::Result<Told> {
        let directory = self.room(story.seed)?;
        let mut command = Command::new(program);
        command
            .arg("simulate")
            .arg(&directory)
            .args([story.seed.0.to_string(), story.nodes.to_string(), story.length.as_secs().to_string()])
            .args(story.only.as_ref().map(Chosen::to_string));
        let status = self.run(command, &directory, story.seed)?;
        let outcome = match fs::read(directory.join(OUTCOME)) {
            Ok(text) => serde_json::from_slice(&text).map_err(|error| error.to_string()),
            Err(_) => Err(format!("{status}: {}", last_panic(&directory.join(LOG)))),
        };
        let struck = fs::read_to_string(directory.join(STRUCK)).unwrap_or_default();
        let struck = Chosen(struck.lines().filter_map(|line| line.parse().ok()).collect());
        Ok(Told { struck, outcome, directory })
    }
}

/// Where it panicked and why, or the last that it said.
pub(super) fn last_panic(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    let panic = lines.iter().rposition(|line| line.contains("panicked at"));
    let from = panic.unwrap_or_else(|| lines.len().saturating_sub(SAID));
    lines.into_iter().skip(from).take(SAID).collect::<Vec<_>>().join("\n")
}

/// Plays a story in this process, which [`Place::play`] has started.
///
/// # Errors
/// What the file system says.
pub fn simulate(directory: &Path, story: Story) -> io::Result<()> {
    let outcome = super::play::play(directory, story);
    fs::write(directory.join(OUTCOME), outcome.to_string())
}
