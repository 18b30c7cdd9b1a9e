//! Deterministic simulation: real nodes in one process and on one thread, in turns.
//!
//! Time passes only when nothing is left to do, chance follows from a seed, and connections never leave the process:
//! `machine.c` sees to that, which is loaded in front of the system's libraries. So a seed always tells the same story.
//!
//! Owns: the machine, its nodes, what goes wrong, and playing stories.
//! Must not know: what is right; the same oracle judges as elsewhere.

mod chat_load;
pub mod cost;
pub mod counts;
pub mod day;
mod faults;
mod guest;
pub mod large;
pub mod launch;
mod machine;
mod node;
mod node_health;
mod part;
pub mod play;
mod recorder;
pub mod regions;
pub mod scale;
mod wake_load;
mod world;

use crate::called;
use crate::report::Verdict;
use crate::shrink::{Chosen, shrink};
use crate::workload::Seed;
use launch::{Place, Told};
use serde_json::Value;
use std::error::Error;
use std::num::NonZero;
use std::ops::{AddAssign, Range};
use std::panic::resume_unwind;
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{fmt, fs, io, thread};

/// What is played: it comes to the same end each time.
#[derive(Debug, Clone)]
pub struct Story {
    /// What everything follows from.
    pub seed: Seed,
    /// The number of initial nodes.
    pub nodes: u16,
    /// How long faults strike, in whole seconds.
    pub length: Duration,
    /// The faults that do, if not all.
    pub only: Option<Chosen>,
}

/// As the command that plays it, without the program's name.
impl fmt::Display for Story {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "sim --seeds {} --nodes {} --for {}s", self.seed.0, self.nodes, self.length.as_secs())?;
        self.only.as_ref().map_or(Ok(()), |only| write!(f, " --only {only}"))
    }
}

/// How much there was to one story, or several.
#[derive(Debug, Clone, Copy, Default)]
struct Lived {
    /// Of the cluster's time.
    seconds: f64,
    /// Those that were acknowledged.
    messages: u64,
    faults: usize,
    splits: u64,
}

impl AddAssign for Lived {
    fn add_assign(&mut self, other: Self) {
        self.seconds += other.seconds;
        self.messages += other.messages;
        self.faults += other.faults;
        self.splits += other.splits;
    }
}

impl Told {
    fn verdict(&self) -> Verdict {
        let has = |outcome: &Value, part: &str| outcome[part].as_array().is_some_and(|items| !items.is_empty());
        match &self.outcome {
            Ok(outcome) if has(outcome, "broken") => Verdict::Broken,
            Ok(outcome) if !has(outcome, "idle") => Verdict::Kept,
            Err(_) if !self.struck.0.is_empty() => Verdict::Broken,
            _ => Verdict::Void,
        }
    }

    /// What is wrong, in a way that another story's end can be compared with.
    fn fault(&self) -> Option<String> {
        match &self.outcome {
            Ok(outcome) => outcome["broken"][0].as_str().map(str::to_owned),
            Err(_) => Some("it broke off".into()),
        }
    }

    /// Keeps what is known of it.
    fn keep(&self, directory: &Path) -> io::Result<()> {
        fs::create_dir_all(directory)?;
        for name in ["log", "record.txt", "outcome.json"] {
            if self.directory.join(name).exists() {
                fs::copy(self.directory.join(name), directory.join(name))?;
            }
        }
        Ok(())
    }

    fn lived(&self) -> Lived {
        let Ok(outcome) = &self.outcome else { return Lived::default() };
        Lived {
            seconds: outcome["seconds"].as_f64().unwrap_or(0.0),
            messages: outcome["counts"][0][1].as_u64().unwrap_or(0),
            faults: self.struck.0.len(),
            splits: outcome["splits"].as_u64().unwrap_or(0),
        }
    }

    fn say(&self, story: &Story) {
        let outcome = match &self.outcome {
            Ok(outcome) => outcome,
            Err(why) => return println!("seed {} aborted: {why}", story.seed.0),
        };
        let Lived { messages, faults, splits, .. } = self.lived();
        let trace = outcome["trace"].as_str().unwrap_or("?");
        let wait = outcome["longest_wait"].as_f64().unwrap_or(0.0);
        println!(
            "seed {}: {messages} messages, {faults} faults, {splits} splits, longest wait {wait:.1} s, trace {trace}",
            story.seed.0
        );
        for what in outcome["violations"].as_array().into_iter().flatten() {
            println!("  {}", what.as_str().unwrap_or_default());
        }
        if self.verdict() == Verdict::Void {
            println!("  inconclusive: no progress in {}", outcome["idle"]);
        }
    }
}

/// Plays seeds, as many at a time as there are processors, says what came of each, and keeps what is known of those that
/// failed.
///
/// # Errors
/// What the system says.
pub fn play_all(
    seeds: Range<u64>,
    nodes: u16,
    length: Duration,
    only: Option<&Chosen>,
    report: &Path,
) -> io::Result<Verdict> {
    let (place, program, begun) = (Place::new()?, std::env::current_exe()?, Instant::now());
    let (count, left) = (seeds.end - seeds.start, Mutex::new(seeds));
    let left = || left.lock().unwrap_or_else(PoisonError::into_inner);
    let play_one = |seed| -> io::Result<(Verdict, Lived)> {
        let story = Story { seed: Seed(seed), nodes, length, only: only.cloned() };
        let told = place.play(&program, &story)?;
        // So that what others say does not come in between.
        let _speech = io::stdout().lock();
        told.say(&story);
        if told.verdict() > Verdict::Kept {
            let kept = report.join(format!("seed-{seed}"));
            told.keep(&kept)?;
            println!("  reproduce with: {} {story}; see {}", called::program(), kept.display());
        }
        fs::remove_dir_all(&told.directory)?;
        Ok((told.verdict(), told.lived()))
    };
    let play = || -> io::Result<(Verdict, Lived)> {
        let (mut worst, mut all) = (Verdict::Kept, Lived::default());
        loop {
            let Some(seed) = left().next() else { return Ok((worst, all)) };
            // Where one can't be played, others can't either.
            let (verdict, lived) = play_one(seed).inspect_err(|_| *left() = 0..0)?;
            worst = worst.max(verdict);
            all += lived;
        }
    };
    let players = thread::available_parallelism().map_or(1, NonZero::get);
    let (mut worst, mut all) = (Verdict::Kept, Lived::default());
    thread::scope(|scope| {
        let playing: Vec<_> = (0..players).map(|_| scope.spawn(play)).collect();
        for player in playing {
            let (verdict, lived) = player.join().unwrap_or_else(|panicked| resume_unwind(panicked))?;
            worst = worst.max(verdict);
            all += lived;
        }
        io::Result::Ok(())
    })?;
    let took = begun.elapsed().as_secs_f64();
    let Lived { seconds, messages, faults, splits } = all;
    println!("{count} seeds, {messages} messages, {faults} faults, {splits} splits");
    println!("simulated {seconds:.0} s in {took:.0} s: {:.0} s per minute", seconds / took * 60.0);
    Ok(worst)
}

/// Finds the fewest faults of a story that bring it to the same end; none, if there is nothing wrong with it.
///
/// # Errors
/// What the system says.
pub fn shorten(story: &Story) -> Result<Option<Story>, Box<dyn Error>> {
    let (place, program) = (Place::new()?, std::env::current_exe()?);
    let first = place.play(&program, story)?;
    first.say(story);
    let Some(fault) = first.fault() else { return Ok(None) };
    let with = |only: &Chosen| Story { only: Some(only.clone()), ..story.clone() };
    let fewest = shrink(first.struck.clone(), |only| {
        let same = place.play(&program, &with(only))?.fault().as_ref() == Some(&fault);
        println!("  with faults {only}: {}", if same { "same failure" } else { "not reproduced" });
        Ok(same)
    })?;
    Ok(Some(with(&fewest)))
}
