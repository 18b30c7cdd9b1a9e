//! Report of the rounds in Markdown, and a plan file to replay each.
//!
//! Owns: the report in Markdown, and the file that a round can be played again from.
//! Must not know: how a round is played.

use crate::history::Tick;
use crate::oracle::{INVARIANTS, waits};
use crate::round::{Planned, Round};
use crate::scenarios::{KINDS, kind};
use crate::workload::Seed;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt::Write;

/// A round that was played, and how it is called.
#[derive(Debug)]
pub struct Played {
    /// Its scenario.
    pub scenario: String,
    /// Its seed.
    pub seed: Seed,
    /// What plays it again.
    pub command: String,
    /// Its folder, beside the report.
    pub folder: String,
    /// What came of it.
    pub round: Round,
}

/// How a round ended; the worst of several is the greatest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    /// Every promise was kept.
    Kept,
    /// A thread kept messages waiting for longer than it may, and every other promise was kept.
    Late,
    /// Too little happened for it to mean anything, or it broke off before something struck.
    Void,
    /// A promise was broken, or it broke off afterwards: a node did not come back, or said what none may.
    Broken,
}

impl Verdict {
    /// In a word or two.
    #[must_use]
    pub fn text(self) -> &'static str {
        match self {
            Self::Kept => "kept",
            Self::Late => "late",
            Self::Void => "void",
            Self::Broken => "**broken**",
        }
    }
}

impl Played {
    /// How it ended.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        let Ok(conclusion) = &self.round.conclusion else {
            return if self.round.faults.is_empty() { Verdict::Void } else { Verdict::Broken };
        };
        let broken = conclusion.broken();
        // A busy machine keeps threads waiting, too.
        if broken.iter().any(|promise| *promise != waits::PROMISE) {
            Verdict::Broken
        } else if !conclusion.idle.is_empty() {
            Verdict::Void
        } else if broken.is_empty() && self.round.late().is_empty() {
            Verdict::Kept
        } else {
            Verdict::Late
        }
    }

    /// What is wrong, a line each.
    #[must_use]
    pub fn complaints(&self) -> Vec<String> {
        let mut complaints = match &self.round.conclusion {
            Ok(conclusion) if !conclusion.idle.is_empty() => {
                [conclusion.shown(), vec![format!("parts of the workload made no progress: {:?}", conclusion.idle)]]
                    .concat()
            }
            Ok(conclusion) => conclusion.shown(),
            Err(why) => vec![format!("the round aborted: {why}")],
        };
        complaints.extend(self.round.late().into_iter().map(|(fault, gap)| {
            let bound = fault.kind.bound.unwrap_or_default().as_secs();
            let said = fault.said.join(", ");
            format!("a thread accepted nothing for {:.1} s, over {bound} s: {said}", gap.as_secs_f64())
        }));
        complaints
    }

    /// All that is needed to play it again, and what came of it.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let faults = self.round.faults.iter().zip(self.round.longest_gaps());
        let faults = faults.map(|(fault, gap)| {
            json!({"number": fault.number, "at_us": fault.began.0, "fault": fault.kind.name, "said": fault.said,
                "whole_us": fault.whole.map(|whole| whole.0), "longest_gap_ms": gap.as_millis()})
        });
        json!({"scenario": self.scenario, "seed": self.seed.0, "command": self.command,
            "faults": faults.collect::<Vec<_>>(), "complaints": self.complaints()})
    }
}

/// The scenario, seed and faults of a round that was played; `None` where a file says something else.
#[must_use]
pub fn planned(file: &Value) -> Option<(String, Seed, Vec<Planned>)> {
    let planned = |fault: &Value| {
        let number = usize::try_from(fault["number"].as_u64()?).ok()?;
        Some(Planned { number, at: Tick(fault["at_us"].as_u64()?), kind: kind(fault["fault"].as_str()?)? })
    };
    let faults = file["faults"].as_array()?.iter().map(planned).collect::<Option<_>>()?;
    Some((file["scenario"].as_str()?.to_owned(), Seed(file["seed"].as_u64()?), faults))
}

/// The totals of some rounds, and the downtime for each kind of fault. CHAOS.md quotes this text.
#[must_use]
pub fn summary(about: &str, played: &[Played]) -> String {
    let conclusions = || played.iter().filter_map(|played| played.round.conclusion.as_ref().ok());
    let total = |wanted: &str| -> usize {
        conclusions().flat_map(|it| &it.counts).filter(|(what, _)| *what == wanted).map(|(_, count)| count).sum()
    };
    let with = |verdict: Verdict| played.iter().filter(|played| played.verdict() == verdict).count();
    let mut lines = vec![
        format!("{about}\n\n| Total | Count |\n|---|--:|"),
        format!("| Rounds | {} |", played.len()),
        format!("| Rounds that violated an invariant or aborted | {} |", with(Verdict::Broken)),
        format!("| Rounds that exceeded a downtime limit | {} |", with(Verdict::Late)),
        format!("| Inconclusive rounds | {} |", with(Verdict::Void)),
        format!("| Faults | {} |", played.iter().map(|played| played.round.faults.len()).sum::<usize>()),
        format!("| Shard splits | {} |", total("shard splits")),
        format!("| Messages acknowledged | {} |", total("messages acknowledged")),
        format!("| Messages delivered | {} |", total("messages heard by them")),
        "\n| Fault | Count | Median downtime | Maximum downtime | Limit |\n|---|--:|--:|--:|--:|".to_owned(),
    ];
    let struck = played.iter().flat_map(|played| played.round.faults.iter().zip(played.round.longest_gaps()));
    let struck: Vec<_> = struck.map(|(fault, gap)| (fault.kind.name, gap.as_secs_f64())).collect();
    for kind in &KINDS {
        let mut gaps: Vec<f64> = struck.iter().filter(|(name, _)| *name == kind.name).map(|(_, gap)| *gap).collect();
        gaps.sort_by(f64::total_cmp);
        let Some(longest) = gaps.last() else { continue };
        let (count, median) = (gaps.len(), gaps[gaps.len() / 2]);
        let limit = kind.bound.map_or("None".to_owned(), |bound| format!("{} s", bound.as_secs()));
        lines.push(format!("| `{}` | {count} | {median:.1} s | {longest:.1} s | {limit} |", kind.name));
    }
    lines.join("\n") + "\n"
}

/// The report of some rounds; `about` says of what and where.
#[must_use]
pub fn write(about: &str, played: &[Played]) -> String {
    let mut text = String::new();
    let mut say = |line: std::fmt::Arguments<'_>| {
        // Text can always be added to text.
        let _written = writeln!(text, "{line}");
    };
    say(format_args!("# Chaos test report\n\n{}\n## Rounds\n", summary(about, played)));
    say(format_args!(
        "| scenario | faults | longest wait for a thread | invariants | reproduce with |\n|---|---|---|---|---|"
    ));
    for played in played {
        let longest = played.round.longest_gaps().into_iter().max().unwrap_or_default().as_secs_f64();
        let (faults, verdict) = (played.round.faults.len(), played.verdict().text());
        say(format_args!("| {} | {faults} | {longest:.1} s | {verdict} | `{}` |", played.scenario, played.command));
    }
    say(format_args!("\n## What was checked\n\n| invariant | violations |\n|---|---|"));
    let of = |played: &Played| Some((played.scenario.clone(), played.round.conclusion.as_ref().ok()?.clone()));
    let judged: Vec<_> = played.iter().filter_map(of).collect();
    for (promise, _) in INVARIANTS {
        let broken = judged.iter().flat_map(|(_, judged)| &judged.violations);
        let broken = broken.filter(|one| one.invariant == promise).count();
        say(format_args!("| {promise} | {broken} |"));
    }
    // Every part of the load meets every fault.
    let mut scenarios: BTreeSet<&str> = judged.iter().map(|(scenario, _)| scenario.as_str()).collect();
    if scenarios.is_empty() {
        scenarios.insert("none");
    }
    let columns = scenarios.iter().copied().collect::<Vec<_>>().join(" | ");
    say(format_args!("\n| checked | {columns} | total |\n|---|{}--:|", "--:|".repeat(scenarios.len())));
    // All rounds count the same things.
    for (at, (what, _)) in judged.first().iter().flat_map(|(_, judged)| judged.counts.iter().enumerate()) {
        let count = |wanted: Option<&str>| -> usize {
            let meant = judged.iter().filter(|(scenario, _)| wanted.is_none_or(|wanted| wanted == scenario));
            meant.map(|(_, judged)| judged.counts[at].1).sum()
        };
        let cells: Vec<String> = scenarios.iter().map(|scenario| count(Some(scenario)).to_string()).collect();
        say(format_args!("| {what} | {} | {} |", cells.join(" | "), count(None)));
    }
    for played in played {
        say(format_args!("\n## {}, seed {}\n", played.scenario, played.seed.0));
        say(format_args!("![Accepted messages and latency during the faults]({}/timeline.svg)\n", played.folder));
        for complaint in played.complaints() {
            say(format_args!("- {complaint}"));
        }
        say(format_args!("\n| at | fault | recovered after | longest wait for a thread |\n|---|---|---|---|"));
        for (fault, gap) in played.round.faults.iter().zip(played.round.longest_gaps()) {
            let whole = fault
                .whole
                .map_or("never".to_owned(), |whole| format!("{:.1} s", whole.since(fault.began).as_secs_f64()));
            let (at, gap) = (fault.began.seconds(), gap.as_secs_f64());
            say(format_args!("| {at:.1} s | {} | {whole} | {gap:.1} s |", fault.said.join("; ")));
        }
    }
    text
}
