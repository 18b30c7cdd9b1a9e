//! `messenger-chaos rollback`.
//!
//! Owns: the choice of rounds, and their output.
//! Must not know: what happens in a round.

use super::arguments::RollbackArgs;
use crate::report::Verdict;
use crate::rollback::plan::{CASES, Case, Plan};
use crate::workload::Seed;
use crate::{called, rollback};
use rand::RngExt;
use std::error::Error;
use std::fs;

pub(super) fn run(args: &RollbackArgs) -> Result<Verdict, Box<dyn Error>> {
    let (cases, seeds): (Vec<&Case>, _) = match &args.seeds {
        Some(seeds) => (Vec::new(), seeds.clone()),
        None if args.case.is_empty() => {
            let first = rand::rng().random_range(0..1_000_000);
            (CASES.iter().collect(), first..first + u64::from(args.rounds))
        }
        None => (args.case.clone(), 0..0),
    };
    let fixed = cases.into_iter().map(|case| ("--case", case.name.to_owned(), case.plan()));
    let random = seeds.map(|seed| ("--seeds", seed.to_string(), Plan::draw(Seed(seed))));
    let (mut rounds, mut failed) = (0, Vec::new());
    for (option, name, plan) in fixed.chain(random) {
        println!("\nmessenger-chaos rollback {option} {name}");
        let logs = args.place.report.join(format!("rollback-{name}"));
        fs::create_dir_all(&logs)?;
        let complaints = rollback::play(&plan, &logs);
        rounds += 1;
        if !complaints.is_empty() {
            println!("{}\nthe node logs and the record are in {}", complaints.join("\n"), logs.display());
            println!("reproduce with: {} rollback {option} {name}", called::program());
            failed.push(name);
        }
    }
    if failed.is_empty() {
        println!("\n{rounds} rounds, all invariants held");
        return Ok(Verdict::Kept);
    }
    println!("\n{rounds} rounds, of which these failed: {}", failed.join(", "));
    Ok(Verdict::Broken)
}
