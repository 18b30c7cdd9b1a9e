//! Instructions or cache misses that a message costs the nodes of a cluster, counted by Valgrind.
//!
//! Owns: running Valgrind, and attributing its counts to functions and modules.
//! Must not know: what nodes do with a message.
//! Invariants: what clients do is not counted, nor what comes before each of them has sent something.

pub use super::chat_load::Load;

use super::chat_load::Pairs;
use super::launch::{LOG, Place, last_panic};
use super::play::settle_metrics;
use super::world::World;
use crate::workload::Seed;
use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::path::Path;
use std::process::Command;

/// What is counted, and within what, as Valgrind names functions.
const COUNTED: &str = "*sim::world::World::nodes_turn*";
const WHILE: &str = "*sim::cost::send_counted*";
const PROFILE: &str = "callgrind.out";
/// First- and second-level caches as many servers have them for each core. The third level is shared, and often busy with others' data.
const CACHES: [&str; 4] = ["--cache-sim=yes", "--I1=32768,8,64", "--D1=32768,8,64", "--LL=524288,8,64"];
/// Where a process begins.
const ENTRY: &str = "__libc_start_main";
/// Lines of a list.
const SHOWN: usize = 40;

/// What is counted, and as which of Valgrind's events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Unit {
    name: &'static str,
    events: &'static [&'static str],
}

const INSTRUCTIONS: Unit = Unit { name: "instructions", events: &["Ir"] };
const MISSES: Unit = Unit { name: "cache misses", events: &["ILmr", "DLmr", "DLmw"] };

/// Instructions or misses of a function.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Count {
    own: u64,
    /// With those of all that it calls; more often than once where it calls itself.
    all: u64,
}

/// Instructions or misses of the nodes, by function.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cost {
    unit: Unit,
    messages: u64,
    functions: BTreeMap<String, Count>,
}

/// The module or crate that a function is in.
fn part_of(function: &str) -> String {
    let name = function.trim_start_matches(|c: char| !c.is_alphanumeric() && c != '_');
    let name = name.strip_prefix("dyn ").unwrap_or(name);
    let end = name.find(|c: char| !c.is_alphanumeric() && c != '_' && c != ':').unwrap_or(name.len());
    let mut path = name[..end].split("::").filter(|part| !part.is_empty());
    match (path.next(), path.next(), path.next()) {
        (Some(own), Some(module), Some(_)) if own.starts_with("messenger_") => format!("{own}::{module}"),
        (Some(first), Some(_), _) => first.to_owned(),
        _ => "the system's libraries".to_owned(),
    }
}

impl Cost {
    /// Reads a profile (<https://valgrind.org/docs/manual/cl-format.html>): a function's name stands where its number comes first.
    fn read(profile: &str, messages: u64, unit: Unit) -> Self {
        let (mut names, mut counts) = (BTreeMap::new(), BTreeMap::<&str, Count>::new());
        let (mut function, mut calls, mut columns) = ("", false, Vec::new());
        for line in profile.lines() {
            if let Some(events) = line.strip_prefix("events: ") {
                columns = events.split(' ').map(|event| unit.events.contains(&event)).collect();
            } else if let Some(named) = line.strip_prefix("fn=").or_else(|| line.strip_prefix("cfn=")) {
                let (number, name) = named.split_once(' ').unwrap_or((named, ""));
                if !name.is_empty() {
                    names.insert(number, name);
                }
                if line.starts_with("fn=") {
                    function = number;
                }
            } else if line.starts_with("calls=") {
                calls = true;
            } else if line.starts_with(|c: char| c.is_ascii_digit() || matches!(c, '+' | '-' | '*')) {
                // After the position; zeros at the end are left out.
                let costs = line.split(' ').skip(1).zip(&columns).filter(|(_, is_counted)| **is_counted);
                let cost: u64 = costs.filter_map(|(cost, _)| cost.parse::<u64>().ok()).sum();
                let count = counts.entry(function).or_default();
                count.all += cost;
                count.own += if std::mem::take(&mut calls) { 0 } else { cost };
            }
        }
        let mut functions = BTreeMap::<_, Count>::new();
        for (number, count) in counts {
            let name = names.get(number).copied().unwrap_or_default();
            // Whoever calls what is counted is given all of it once more.
            if !name.starts_with(ENTRY) {
                let sum = functions.entry(name.to_owned()).or_default();
                (sum.own, sum.all) = (sum.own + count.own, sum.all + count.all);
            }
        }
        Self { unit, messages, functions }
    }

    /// A line each for those that take the most.
    fn list<'a>(
        &self,
        f: &mut fmt::Formatter<'_>,
        counts: impl Iterator<Item = (&'a str, u64)>,
        title: &str,
    ) -> fmt::Result {
        let mut counts: Vec<_> = counts.collect();
        counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        writeln!(f, "\n{title}")?;
        for (name, count) in counts.into_iter().take(SHOWN) {
            writeln!(f, "{:>9}  {name}", count / self.messages.max(1))?;
        }
        Ok(())
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let total: u64 = self.functions.values().map(|count| count.own).sum();
        writeln!(f, "{} {} per message, over all nodes", total / self.messages.max(1), self.unit.name)?;
        let mut parts: BTreeMap<String, u64> = BTreeMap::new();
        for (function, count) in &self.functions {
            *parts.entry(part_of(function)).or_default() += count.own;
        }
        self.list(f, parts.iter().map(|(part, count)| (part.as_str(), *count)), "by module and crate:")?;
        let functions = || self.functions.iter().map(|(name, count)| (name.as_str(), count));
        self.list(f, functions().map(|(name, count)| (name, count.own)), "by function:")?;
        let own = functions().filter(|(name, _)| name.contains("messenger_"));
        self.list(f, own.map(|(name, count)| (name, count.all)), "by function, including callees:")
    }
}

/// Counts, in a process of its own that Valgrind runs. The profile is kept in `report`.
///
/// # Errors
/// When there is no Valgrind or no C compiler; what went wrong in that process.
pub fn count(load: Load, misses: bool, report: &Path) -> Result<Cost, Box<dyn Error>> {
    let (place, seed) = (Place::new()?, Seed(1));
    let directory = place.room(seed)?;
    let profile = directory.join(PROFILE);
    let unit = if misses { MISSES } else { INSTRUCTIONS };
    let mut command = Command::new("valgrind");
    command
        .args(["--tool=callgrind", "--collect-atstart=no", "--dump-line=no"])
        .args(CACHES.iter().filter(|_| misses))
        .args([format!("--toggle-collect={COUNTED}"), format!("--zero-before={WHILE}")])
        .arg(format!("--callgrind-out-file={}", profile.display()))
        .arg(std::env::current_exe()?)
        .arg("count")
        .arg(&directory)
        .args(load.arguments());
    let status = place.run(command, &directory, seed).map_err(|error| format!("valgrind: {error}"))?;
    if !status.success() {
        return Err(format!("{status}: {}", last_panic(&directory.join(LOG))).into());
    }
    let kept = report.join(PROFILE);
    std::fs::copy(&profile, &kept)?;
    let profile = std::fs::read(&kept)?;
    Ok(Cost::read(&String::from_utf8_lossy(&profile), load.total(), unit))
}

/// Sends the load in this process, which [`count`] has started.
pub fn send(home: &Path, load: Load) {
    settle_metrics();
    let (mut world, pairs) = Pairs::start(home, load);
    send_counted(&mut world, pairs);
}

/// Valgrind finds this function by its name.
#[inline(never)]
fn send_counted(world: &mut World, pairs: Pairs) {
    pairs.run(world);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn functions_belong_to_modules_of_ours_and_to_crates_of_others() {
        for (function, part) in [
            ("messenger_raft::machine::apply::run", "messenger_raft::machine"),
            ("<messenger_node::gateway::Call as core::future::Future>::poll", "messenger_node::gateway"),
            ("<&dyn tracing::Subscriber as X>::enter", "tracing"),
            ("rocksdb::MemTable::Get(rocksdb::LookupKey const&)", "rocksdb"),
            ("__memcpy_avx_unaligned_erms", "the system's libraries"),
        ] {
            assert_eq!(part_of(function), part, "{function}");
        }
    }

    #[test]
    fn a_profile_is_read() {
        let profile = "events: Ir\n\nfn=(1) a::b::c\n0 5\ncfn=(2) memcpy\ncalls=3 0\n0 40\n+2 1\n\nfn=(2)\n0 40\n\n\
                       fn=(3) __libc_start_main@@GLIBC_2.34\n0 46\n";
        let cost = Cost::read(profile, 2, INSTRUCTIONS);
        let counts = [("a::b::c", Count { own: 6, all: 46 }), ("memcpy", Count { own: 40, all: 40 })];
        assert_eq!(cost.functions, counts.map(|(name, count)| (name.to_owned(), count)).into());
        assert!(cost.to_string().starts_with("23 instructions per message"), "{cost}");
    }

    #[test]
    fn misses_are_those_of_the_second_level() {
        let profile = "events: Ir Dr I1mr ILmr DLmr DLmw\n\nfn=(1) a::b::c\n0 500 90 70 3 2 1\n+4 80 10 5 4\n* 7\n";
        let cost = Cost::read(profile, 2, MISSES);
        assert_eq!(cost.functions, [("a::b::c".to_owned(), Count { own: 10, all: 10 })].into());
        assert!(cost.to_string().starts_with("5 cache misses per message"), "{cost}");
    }
}
