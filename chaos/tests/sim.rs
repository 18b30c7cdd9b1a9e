//! Tests of the simulation: no invariant breaks, and a seed always gives the same run.

use messenger_chaos::sim::Story;
use messenger_chaos::sim::launch::Place;
use messenger_chaos::workload::Seed;
use serde_json::json;
use std::path::Path;
use std::thread;
use std::time::Duration;

#[test]
fn a_seed_tells_the_same_story_each_time_and_no_promise_is_broken_in_it() {
    crate::use_idle_time();
    let story = Story { seed: Seed(2), nodes: 3, length: Duration::from_secs(1), only: None };
    let play = || {
        let place = Place::new().expect("there is a place for it");
        let program = Path::new(env!("CARGO_BIN_EXE_messenger-chaos"));
        let told = place.play(program, &story).expect("it starts");
        assert!(!told.struck.0.is_empty(), "something goes wrong in it");
        told.outcome.expect("it comes to its end")
    };
    let (first, again) = thread::scope(|scope| {
        let other = scope.spawn(play);
        (play(), other.join().expect("it is played twice"))
    });
    assert_eq!(first["broken"], json!([]), "`messenger-chaos sim --seeds 2 --for 1s`: {:#}", first["violations"]);
    assert_eq!(first["idle"], json!([]));
    assert_eq!(first["splits"], 1, "a shard splits during the first fault");
    assert_eq!(first["trace"], again["trace"]);
}
