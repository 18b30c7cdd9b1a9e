//! Fault tests: workloads, injected faults, and an oracle over what clients observed.
//!
//! Owns: workloads, faults, the record of a run, and the oracle with one file per invariant.
//! Must not know: the inside of a node; it judges what clients were told and what every node answers.

#![forbid(unsafe_code)]

pub mod actors;
pub mod availability_probe;
mod called;
pub mod caller;
pub mod chart;
mod churn;
pub mod cli;
pub mod cold;
pub mod conclusion;
mod damage;
pub mod faults;
pub mod growth;
pub mod history;
pub mod links;
pub mod listener;
pub mod oracle;
pub mod power;
pub mod proof;
pub mod readable;
pub mod report;
pub mod restored;
pub mod rollback;
pub mod round;
pub mod run;
pub mod scenarios;
pub mod sender;
pub mod shrink;
pub mod sim;
mod splits;
pub mod testbed;
pub mod workload;
