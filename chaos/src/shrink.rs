//! Shrinking: finds fewer faults that still cause the same failure.
//!
//! Owns: which faults of a run are left out next, and how a choice of them is written.
//! Must not know: what a fault is, or how a run with some of them ends.
//! Invariants: what is returned was seen to come to that end, and without any single one of it no run did.

use std::error::Error;
use std::fmt;
use std::str::FromStr;

/// Faults of a run, by their numbers, in order.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Chosen(pub Vec<usize>);

impl fmt::Display for Chosen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str("none");
        }
        let numbers: Vec<String> = self.0.iter().map(usize::to_string).collect();
        f.write_str(&numbers.join(","))
    }
}

impl FromStr for Chosen {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let given = if text == "none" { "" } else { text };
        let numbers = given.split(',').filter(|_| !given.is_empty()).map(str::parse);
        let mut numbers: Vec<usize> =
            numbers.collect::<Result<_, _>>().map_err(|_| "expected fault numbers such as 0,3,7, or none")?;
        numbers.sort_unstable();
        numbers.dedup();
        Ok(Self(numbers))
    }
}

/// Leaves out ever smaller parts of `all` for as long as the rest still `ends` the same way. (Zeller and Hildebrandt,
/// "Simplifying and Isolating Failure-Inducing Input", 2002.)
///
/// # Errors
/// Those of `ends`.
pub fn shrink(
    all: Chosen,
    mut ends: impl FnMut(&Chosen) -> Result<bool, Box<dyn Error>>,
) -> Result<Chosen, Box<dyn Error>> {
    let mut kept = all;
    let mut parts = 2;
    while !kept.0.is_empty() {
        let size = kept.0.len().div_ceil(parts);
        let mut fewer = None;
        for at in (0..kept.0.len()).step_by(size) {
            let rest = Chosen([&kept.0[..at], &kept.0[(at + size).min(kept.0.len())..]].concat());
            if ends(&rest)? {
                fewer = Some(rest);
                break;
            }
        }
        match fewer {
            Some(rest) => (kept, parts) = (rest, (parts - 1).max(2)),
            None if size == 1 => break,
            None => parts = (parts * 2).min(kept.0.len()),
        }
    }
    Ok(kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_needed_is_found_in_few_runs() {
        for needed in [vec![], vec![7], vec![0, 39], vec![3, 4, 20], vec![10, 11, 12, 13]] {
            let mut runs = 0;
            let found = shrink(Chosen((0..40).collect()), |chosen| {
                runs += 1;
                Ok(needed.iter().all(|number| chosen.0.contains(number)))
            });
            assert_eq!(found.unwrap().0, needed);
            assert!(runs <= 60, "{runs} runs for {needed:?}");
        }
    }

    #[test]
    fn a_choice_is_read_as_it_is_written() {
        for text in ["none", "3", "0,3,7"] {
            assert_eq!(text.parse::<Chosen>().unwrap().to_string(), text);
        }
        assert_eq!("7,3,3".parse(), Ok(Chosen(vec![3, 7])));
        for wrong in ["x", "1,,2", "-1"] {
            assert!(wrong.parse::<Chosen>().is_err(), "{wrong}");
        }
    }
}
