//! Reader for environment variables.
//!
//! Owns: what counts as a variable's value, and telling a mistyped name.
//! Must not know: what a variable means, or which there are.
//! Invariants: an empty variable is one that is not set.

use std::ffi::{OsStr, OsString};

/// What the names of this program's variables begin with.
const PREFIX: &str = "MESSENGER_";
/// How alike two names are at least, of 1, for one to be taken for the other mistyped.
const ALIKE: f64 = 0.8;
/// Quotes that `docker run --env-file` and the like leave around a value.
const QUOTES: [(char, char); 4] = [('"', '"'), ('\'', '\''), ('“', '”'), ('‘', '’')];

/// A value without white space around it, and without one pair of quotes.
#[must_use]
pub fn unquoted(value: &str) -> &str {
    let value = value.trim();
    let inner = |(open, close)| value.strip_prefix(open)?.strip_suffix(close);
    QUOTES.into_iter().find_map(inner).map_or(value, str::trim)
}

/// A variable's value, if it is set to anything.
#[must_use]
pub fn value(name: &str) -> Option<String> {
    let value = std::env::var(name).ok()?;
    Some(unquoted(&value).to_owned()).filter(|value| !value.is_empty())
}

/// Whether a variable is there, and set to nothing.
#[must_use]
pub fn is_blank(name: &OsStr) -> bool {
    std::env::var_os(name).is_some_and(|value| value.to_str().is_some_and(|value| unquoted(value).is_empty()))
}

/// A variable with a name that begins as this program's do, and that it does not read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the variable {name} has no effect{}",
    nearest.as_ref().map_or(String::new(), |near| format!(": did you mean {near}?"))
)]
pub struct UnknownVariable {
    /// Its name.
    pub name: String,
    /// The known one that is most like it.
    pub nearest: Option<String>,
}

/// Kubernetes and Docker name variables after services, and a service may be called `messenger`.
fn is_of_a_service(name: &str, value: &OsStr) -> bool {
    let value = value.to_str().unwrap_or_default();
    name.contains("_SERVICE_") || name.contains("_PORT_") || value.starts_with("tcp://") || value.starts_with("udp://")
}

/// The variables that are set and have no effect, of an environment; `known` are those that have one.
#[must_use]
pub fn unknown(environment: impl IntoIterator<Item = (OsString, OsString)>, known: &[String]) -> Vec<UnknownVariable> {
    let mut found: Vec<UnknownVariable> = Vec::new();
    for (name, value) in environment {
        let Some(name) = name.to_str() else { continue };
        // Whatever an editor put before it: the first line of a file of variables may begin with a byte order mark.
        let upper = name.trim_start_matches('\u{feff}').trim().to_uppercase();
        let Some(own) = upper.strip_prefix(PREFIX) else { continue };
        if known.iter().any(|known| known == name) || is_of_a_service(&upper, &value) {
            continue;
        }
        let likeness = |known: &String| strsim::jaro_winkler(own, known.strip_prefix(PREFIX).unwrap_or(known));
        let nearest = known.iter().map(|known| (likeness(known), known)).filter(|(alike, _)| *alike >= ALIKE);
        let nearest = nearest.max_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, known)| known.clone());
        found.push(UnknownVariable { name: name.escape_debug().to_string(), nearest });
    }
    found.sort_by(|a, b| a.name.cmp(&b.name));
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_what_stands_within_quotes_and_white_space() {
        for written in ["/data", "\"/data\"", "'/data'", " /data\r", " \" /data \" ", "“/data”"] {
            assert_eq!(unquoted(written), "/data", "{written:?}");
        }
        for nothing in ["", " ", "\"\"", "''", "\" \""] {
            assert_eq!(unquoted(nothing), "", "{nothing:?}");
        }
        // One quote is part of a value, and so are those within.
        for kept in ["\"", "\"a", "a'b", "a\"b\"c"] {
            assert_eq!(unquoted(kept), kept);
        }
    }

    #[test]
    fn a_mistyped_name_is_told_with_the_one_that_was_meant() {
        let known = ["MESSENGER_DATA", "MESSENGER_ZONE", "MESSENGER_LOG", "MESSENGER_LOG_FORMAT"].map(String::from);
        let nearest = |name: &str| {
            let found = unknown([(name.into(), "x".into())], &known);
            found.first().map(|found| found.nearest.clone().unwrap_or_default())
        };
        for (name, meant) in [
            ("MESSENGER_DATA_DIR", "MESSENGER_DATA"),
            ("MESSENGER_ZONES", "MESSENGER_ZONE"),
            ("MESSENGER_LOGFORMAT", "MESSENGER_LOG_FORMAT"),
            ("MESSENGER_LOG_LEVEL", "MESSENGER_LOG"),
            ("messenger_data", "MESSENGER_DATA"),
            ("\u{feff}MESSENGER_DATA", "MESSENGER_DATA"),
            ("MESSENGER_IMAGE", ""),
        ] {
            assert_eq!(nearest(name).as_deref(), Some(meant), "{name}");
        }
        for name in ["MESSENGER_DATA", "PATH", "MESSENGER_SERVICE_HOST", "MESSENGER_PORT_7401_TCP_ADDR"] {
            assert_eq!(nearest(name), None, "{name}");
        }
        assert!(unknown([("MESSENGER_PORT".into(), "tcp://10.0.0.1:80".into())], &known).is_empty());
    }
}
