//! Parsers of option values.
//!
//! Owns: their syntax and error messages.
//! Must not know: which commands use them.

use crate::rollback::plan::Case;
use crate::scenarios::{Scenario, scenario};
use messenger_proto::bug_injection::Bug;
use std::ops::Range;
use std::time::Duration;

pub(super) fn named(name: &str) -> Result<&'static Scenario, String> {
    scenario(name).ok_or_else(|| "unknown scenario; `messenger-chaos list` lists the scenarios".into())
}

pub(super) fn case(name: &str) -> Result<&'static Case, String> {
    Case::named(name).ok_or_else(|| "unknown case; `messenger-chaos list` lists the cases".into())
}

pub(super) fn mistake(name: &str) -> Result<Bug, String> {
    let names = || Bug::ALL.map(Bug::name).join(", ");
    Bug::named(name).ok_or_else(|| format!("unknown bug; expected one of {}", names()))
}

pub(super) fn duration(text: &str) -> Result<Duration, String> {
    let read = text.parse::<jiff::SignedDuration>().ok().and_then(|length| Duration::try_from(length).ok());
    read.filter(|length| length.as_secs() > 0)
        .ok_or_else(|| "expected a duration of at least one second, such as 90s, 10m or 2h".into())
}

pub(super) fn seeds(text: &str) -> Result<Range<u64>, String> {
    let (first, end) = text.split_once("..").unwrap_or((text, ""));
    let first: u64 = first.parse().map_err(|_| "expected a range such as 0..100, or a seed such as 17")?;
    let end = if end.is_empty() { first.checked_add(1) } else { end.parse().ok() };
    end.filter(|end| *end > first)
        .map(|end| first..end)
        .ok_or_else(|| "expected a range such as 0..100, or a seed such as 17".into())
}
