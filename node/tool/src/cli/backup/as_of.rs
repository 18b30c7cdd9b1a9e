//! The argument `--as-of`.
//!
//! Owns: which times it accepts, and when two runs of a restore read the same state of a bucket.
//! Must not know: how versions are read.

use super::moment::Moment;
use crate::cli::CliError;
use messenger_base::api::time::Rfc3339;
use messenger_proto::ids::Millis;
use serde::{Deserialize, Serialize};
use std::str::FromStr;

pub(in crate::cli) const AS_OF_HELP: &str = "Read a versioned bucket as it was at this time, and ignore later \
    writes and deletions; accepts the same times as `messenger restore --at`";

/// A time in the past, as it was typed and as it is understood.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::cli) struct AsOf {
    pub(in crate::cli) text: String,
    pub(in crate::cli) time: Rfc3339,
}

impl FromStr for AsOf {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let moment: Moment = text.parse()?;
        let now = Millis(jiff::Timestamp::now().as_millisecond().unsigned_abs());
        match moment {
            Moment::Exact(time) | Moment::Relative(time) if time <= now => {
                Ok(Self { text: text.to_owned(), time: Rfc3339(time) })
            }
            _ => Err("expected a time in the past; omit --as-of to read the current state"),
        }
    }
}

/// The state that a restore reads. A repeated text, such as `15m`, keeps the meaning that it had in the `earlier` run.
pub(super) fn of_restore(
    requested: Option<&AsOf>,
    earlier: Option<&AsOf>,
    has_begun: bool,
) -> Result<Option<AsOf>, CliError> {
    let is_same = match (requested, earlier) {
        (Some(requested), Some(earlier)) => requested.text == earlier.text || requested.time == earlier.time,
        (requested, earlier) => requested.is_none() && earlier.is_none(),
    };
    if is_same {
        return Ok(earlier.cloned());
    }
    if !has_begun {
        return Ok(requested.cloned());
    }
    let how = earlier.map_or_else(|| "without --as-of".to_owned(), |earlier| format!("with --as-of {}", earlier.time));
    Err(CliError::Refused(format!("this cluster's restore began {how}: repeat it that way, or create a new cluster")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_past_times_are_accepted() {
        for (text, is_valid) in
            [("15m", true), ("2020-01-01 00:00 UTC", true), ("latest", false), ("2999-01-01T00:00Z", false)]
        {
            assert_eq!(text.parse::<AsOf>().is_ok(), is_valid, "{text}");
        }
    }

    #[test]
    fn a_restore_that_has_begun_keeps_its_state_of_the_bucket() {
        let at = |text: &str, ms| Some(AsOf { text: text.into(), time: Rfc3339(Millis(ms)) });
        let first = at("15m", 1);
        for same in [at("15m", 2), at("exact", 1)] {
            for has_begun in [false, true] {
                assert_eq!(of_restore(same.as_ref(), first.as_ref(), has_begun).unwrap(), first);
            }
        }
        for (requested, earlier) in [(at("5m", 2), first.clone()), (None, first.clone()), (first.clone(), None)] {
            assert_eq!(of_restore(requested.as_ref(), earlier.as_ref(), false).unwrap(), requested);
            assert!(of_restore(requested.as_ref(), earlier.as_ref(), true).is_err());
        }
        assert_eq!(of_restore(None, None, true).unwrap(), None);
    }
}
