//! One round: a fresh cluster, a load, and one fault after another.
//!
//! Owns: drawing faults from a scenario or taking them from a plan, striking with them, and what came of it.
//! Must not know: how a round is shown.
//! Invariants: the same seed draws the same faults, each striking the same node for as long; a fault waits until the
//! cluster is whole: every node is ready, and every replica has applied what any had when the one before was over.

use crate::actors::Stage;
use crate::actors::starvation::StarvationActors;
use crate::availability_probe::{self, AvailabilityProbe};
use crate::conclusion::Conclusion;
use crate::faults;
use crate::history::{Record, Span, Thread, Tick};
use crate::run;
use crate::scenarios::{Kind, Scenario, kind};
use crate::testbed::{self, Testbed};
use crate::workload::{Actor, Seed, Shape};
use messenger_tests::cluster::{Cluster, Environment, Size};
use messenger_tests::wait;
use rand::seq::SliceRandom;
use std::collections::BTreeMap;
use std::iter;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// The load.
const SHAPE: Shape = Shape { crowd: 16, rest: REST, presence: true, ..Shape::DEFAULT };
/// Clients that never rest take all that a machine has, and nodes that start or hand over wait for a processor: then it is that
/// which is measured.
const REST: Duration = Duration::from_millis(100);
/// Between two messages by which it is felt whether a thread accepts any.
const PROBE_INTERVAL: Duration = Duration::from_millis(200);

/// What is to strike.
#[derive(Debug, Clone)]
pub enum Plan {
    /// Faults of a scenario, for so long.
    Draw(&'static Scenario, Duration),
    /// These, each at its moment, or as soon after it as the cluster is whole.
    Again(Vec<Planned>),
}

/// A fault that struck once, and is to strike again.
#[derive(Debug, Clone)]
pub struct Planned {
    /// Which of its round's it was: whom it strikes, and for how long, follows from that.
    pub number: usize,
    /// When.
    pub at: Tick,
    /// Which.
    pub kind: &'static Kind,
}

/// A fault that struck.
#[derive(Debug, Clone)]
pub struct Struck {
    /// Its number; the first one is 0.
    pub number: usize,
    /// Which.
    pub kind: &'static Kind,
    /// What was done, step by step.
    pub said: Vec<String>,
    /// When it struck.
    pub began: Tick,
    /// When the cluster was whole again; none, if it never was.
    pub whole: Option<Tick>,
}

/// What came of a round.
#[derive(Debug)]
pub struct Round {
    /// The faults, in their order.
    pub faults: Vec<Struck>,
    /// What clients saw; nothing of it, if the round broke off.
    pub record: Record,
    /// The times in which a thread accepted nothing.
    pub gaps: Vec<Span>,
    /// The judgement, or why the round broke off.
    pub conclusion: Result<Conclusion, String>,
}

impl Round {
    /// The longest time in which a thread accepted nothing, for each fault; none is held against two of them.
    #[must_use]
    pub fn longest_gaps(&self) -> Vec<Duration> {
        let mut longest = vec![Duration::ZERO; self.faults.len()];
        for gap in &self.gaps {
            let meets = |fault: &Struck| fault.began < gap.to && fault.whole.is_none_or(|whole| gap.from < whole);
            if let Some(at) = self.faults.iter().position(meets) {
                longest[at] = longest[at].max(gap.length());
            }
        }
        longest
    }

    /// The faults that kept a thread waiting for longer than they may, each with for how long.
    #[must_use]
    pub fn late(&self) -> Vec<(&Struck, Duration)> {
        let late = self.faults.iter().zip(self.longest_gaps());
        late.filter(|(fault, gap)| fault.kind.bound.is_some_and(|bound| *gap > bound)).collect()
    }
}

/// Plays a round, and keeps the logs of all nodes.
#[must_use]
pub fn play(seed: Seed, plan: &Plan, logs: &Path) -> Round {
    let faults = Mutex::new(Vec::new());
    let mut gaps = Vec::new();
    let played = testbed::visit(Size::default(), Environment::new(), logs, async |testbed| {
        let record = record(testbed, seed, plan, &faults, &mut gaps).await;
        (Conclusion::of(&record), record)
    });
    let faults = faults.into_inner().unwrap_or_else(PoisonError::into_inner);
    match played {
        Ok((conclusion, record)) => Round { faults, record, gaps, conclusion: Ok(conclusion) },
        Err(why) => Round { faults, record: Record::default(), gaps, conclusion: Err(why) },
    }
}

async fn record(
    testbed: &Testbed,
    seed: Seed,
    plan: &Plan,
    faults: &Mutex<Vec<Struck>>,
    gaps: &mut Vec<Span>,
) -> Record {
    let (mut felt, mut observing) = (Vec::new(), None);
    // They connect before the load starts, because a busy node may reject a handshake.
    let witnesses = StarvationActors::connect(&testbed.cluster).await;
    let strike = async |stage: &Stage, threads: &Arc<[Thread]>| {
        let load = stage.clone();
        observing = Some(tokio::spawn(witnesses.observe(move |_| load.goes_on())));
        let probe = AvailabilityProbe::start(stage, "user-0", threads, PROBE_INTERVAL);
        strike(testbed, stage, plan, faults).await;
        println!("{:>7.1} s  fault injection finished; reading all data from every node", stage.clock.now().seconds());
        felt = probe.stop().await;
    };
    let mut record = run::record_while(testbed.cluster.endpoints(), SHAPE, seed, strike).await;
    *gaps = availability_probe::gaps(&felt);
    (record.waits, record.calm) =
        (availability_probe::waits(&felt), calm(&faults.lock().unwrap_or_else(PoisonError::into_inner)));
    record.sends.extend(felt);
    if let Some(observing) = observing {
        record.witnesses = observing.await.expect("the witnesses stop with the load");
    }
    record
}

/// The times in which the cluster was whole, before, between and after faults.
fn calm(faults: &[Struck]) -> Vec<Span> {
    let whole = iter::once(Some(Tick::default())).chain(faults.iter().map(|fault| fault.whole));
    let struck = faults.iter().map(|fault| fault.began).chain([Tick(u64::MAX)]);
    whole.zip(struck).filter_map(|(from, to)| Some(Span { from: from?, to })).collect()
}

async fn strike(testbed: &Testbed, stage: &Stage, plan: &Plan, faults: &Mutex<Vec<Struck>>) {
    let mut director = stage.seed.actor(Actor::Director, 0);
    let mut deck: Vec<&'static Kind> = Vec::new();
    for turn in 0.. {
        let (number, kind) = match plan {
            Plan::Draw(scenario, length) => {
                if stage.clock.now().since(Tick::default()) >= *length {
                    return;
                }
                let possible = |kind: &&Kind| kind.is_possible(&testbed.cluster);
                deck.retain(possible);
                if deck.is_empty() {
                    deck = scenario.kinds.iter().filter_map(|name| kind(name)).filter(possible).collect();
                    deck.shuffle(&mut director);
                }
                // A round of guests ends with the last that may come.
                let Some(kind) = deck.pop() else { return };
                faults::pause(&mut director, faults::PAUSE).await;
                (turn, kind)
            }
            Plan::Again(planned) => {
                let Some(Planned { number, at, kind }) = planned.get(turn) else { return };
                tokio::time::sleep(at.since(stage.clock.now())).await;
                (*number, *kind)
            }
        };
        let faults = || faults.lock().unwrap_or_else(PoisonError::into_inner);
        faults().push(Struck { number, kind, said: Vec::new(), began: stage.clock.now(), whole: None });
        let mut say = |said: String| {
            println!("{:>7.1} s  {said}", stage.clock.now().seconds());
            faults()[turn].said.push(said);
        };
        let mut random = stage.seed.actor(Actor::Fault, number + 1);
        faults::blow(&testbed.cluster, kind.at(testbed), &mut random, &mut say).await;
        caught_up(&testbed.cluster).await;
        faults()[turn].whole = Some(stage.clock.now());
    }
}

/// Waits until every replica has applied what any of its shard had at first.
async fn caught_up(cluster: &Cluster) {
    let mut due: BTreeMap<u64, u64> = BTreeMap::new();
    for replica in run::replicas(&cluster.status(1)) {
        let most = due.entry(replica.shard).or_default();
        *most = replica.applied.max(*most);
    }
    let all = run::expected_replicas(cluster).await;
    wait::eventually("every replica has caught up", || {
        let now = run::replicas(&cluster.status(1));
        let level = now.iter().all(|replica| due.get(&replica.shard).is_none_or(|due| replica.applied >= *due));
        async move { (level && now.len() == all).then_some(()) }
    })
    .await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_is_calm_whenever_it_is_whole() {
        let struck = |number: usize, began: u64, whole: Option<u64>| Struck {
            number,
            kind: kind("kill").unwrap(),
            said: Vec::new(),
            began: Tick(began),
            whole: whole.map(Tick),
        };
        let calm = calm(&[struck(0, 10, Some(15)), struck(1, 30, Some(38)), struck(2, 50, None)]);
        let spans: Vec<(u64, u64)> = calm.iter().map(|span| (span.from.0, span.to.0)).collect();
        assert_eq!(spans, [(0, 10), (15, 30), (38, 50)]);
    }
}
