//! A model test of stored data.
//!
//! It runs the real code of backups, restores and cold history over shards and buckets in memory, with a controlled clock.
//! [`steps`] generates a sequence from a seed, [`world`] executes it, and [`oracle`] checks it. A failing sequence is shrunk.
//! `MODEL_SEQUENCES` sets the number of sequences, and `MODEL_SEED` the first seed.

mod bucket;
mod budgeted;
mod cases;
mod cluster;
mod commands;
mod oracle;
mod protected;
mod shards;
mod steps;
mod world;

use oracle::Violation;
use std::collections::BTreeMap;
use std::sync::Mutex;
use steps::Step;
use world::World;

fn simulate<T>(test: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()
        .unwrap()
        .block_on(Box::pin(test))
}

/// Returns the first violation, and the position of its step.
fn run(steps: &[Step]) -> Option<(usize, Violation)> {
    simulate(async {
        let mut world = World::new().await;
        for (position, step) in steps.iter().enumerate() {
            if let Err(violation) = world.step(*step).await {
                return Some((position, violation));
            }
        }
        None
    })
}

/// Removes steps for as long as the same rule is violated.
fn shrink(mut steps: Vec<Step>, mut violation: Violation) -> (Vec<Step>, Violation) {
    loop {
        let length = steps.len();
        for position in (0..length - 1).rev() {
            let shorter = [&steps[..position], &steps[position + 1..]].concat();
            if let Some((_, found)) = run(&shorter).filter(|(_, found)| found.rule == violation.rule) {
                (steps, violation) = (shorter, found);
            }
        }
        if steps.len() == length {
            return (steps, violation);
        }
    }
}

#[test]
fn generated_sequences_keep_the_promises_about_stored_data() {
    let setting = |name: &str, default: u64| std::env::var(name).map_or(default, |text| text.parse().expect(name));
    let (first, count) = (setting("MODEL_SEED", 0), setting("MODEL_SEQUENCES", 80));
    let (seeds, failures) = (Mutex::new(first..first + count), Mutex::new(BTreeMap::<_, u64>::new()));
    let work = || {
        for seed in std::iter::from_fn(|| seeds.lock().unwrap().next()) {
            let steps = steps::generate(seed);
            let outcome =
                std::panic::catch_unwind(|| run(&steps)).unwrap_or_else(|_| panic!("MODEL_SEED={seed}: {steps:?}"));
            let Some((last, violation)) = outcome else { continue };
            let number = *failures.lock().unwrap().entry(violation.rule).and_modify(|count| *count += 1).or_insert(1);
            if number <= setting("MODEL_SHRUNK", 3) {
                let (steps, Violation { rule, detail }) = shrink(steps[..=last].to_vec(), violation);
                println!("{rule}: MODEL_SEED={seed} {steps:?}: {detail}");
            }
        }
    };
    std::thread::scope(|scope| (0..messenger_raft::blocking::cores()).for_each(|_| drop(scope.spawn(work))));
    assert_eq!(failures.into_inner().unwrap(), BTreeMap::new(), "violations in {count} sequences");
}
