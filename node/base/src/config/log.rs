//! Configuration of logs and traces.
//!
//! Owns: the shape, defaults and checks of `[log]` and `[traces]`.
//! Must not know: how lines and spans are made or sent.

use super::ConfigError;
use serde::{Deserialize, Serialize};
use tracing::level_filters::LevelFilter;
use tracing_subscriber::EnvFilter;

/// What a node says.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LogConfig {
    /// A `tracing` filter.
    pub filter: String,
    /// `text` or `json`.
    pub format: LogFormat,
}

/// The log output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}

/// Levels by the names that other programs give them.
const LEVELS: [(&str, &str); 9] = [
    ("warning", "warn"),
    ("err", "error"),
    ("critical", "error"),
    ("fatal", "error"),
    ("notice", "info"),
    ("information", "info"),
    ("none", "off"),
    ("silent", "off"),
    ("all", "trace"),
];

/// A level as `tracing` spells it.
fn level(word: &str) -> Option<String> {
    let word = word.trim().to_ascii_lowercase();
    let known = LEVELS.iter().find(|(name, _)| *name == word).map(|(_, level)| (*level).to_owned());
    known.or_else(|| word.parse::<LevelFilter>().is_ok().then_some(word))
}

/// A filter as `tracing` takes it. There a word that is no level names a part of the program, and all others fall silent.
fn directives(filter: &str) -> Result<String, String> {
    let unknown = |word: &str| format!("{word:?} is not a log level (off, error, warn, info, debug or trace)");
    let (mut taken, mut is_general, mut doubtful) = (Vec::new(), false, None);
    for part in filter.split(',').map(str::trim).filter(|part| !part.is_empty()) {
        let fields_end = part.rfind(']').unwrap_or(0);
        if let Some((target, word)) = part.rsplit_once('=').filter(|(target, _)| target.len() >= fields_end) {
            taken.push(format!("{}={}", target.trim(), level(word).ok_or_else(|| unknown(word.trim()))?));
        } else if let Some(level) = level(part) {
            is_general = true;
            taken.push(level);
        } else {
            let is_part =
                ["messenger", "openraft"].iter().any(|ours| part.starts_with(ours)) || part.contains(['[', ':']);
            doubtful = doubtful.or((!is_part).then_some(part));
            taken.push(part.to_owned());
        }
    }
    match doubtful.filter(|_| !is_general) {
        Some(word) => Err(format!("{}; to log only one module, use {word}=trace", unknown(word))),
        None => Ok(taken.join(",")),
    }
}

impl LogConfig {
    /// Spells the filter as `tracing` does, if it is one.
    pub(super) fn settle(&mut self) {
        if let Ok(filter) = directives(&self.filter) {
            self.filter = filter;
        }
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        let filter = directives(&self.filter);
        let taken = filter.and_then(|filter| EnvFilter::try_new(filter).map_err(|error| error.to_string()));
        taken.map(|_| ()).map_err(|problem| ConfigError::invalid("log.filter", problem))
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        Self { filter: "info,openraft=error".into(), format: LogFormat::Text }
    }
}

/// Traces of requests, for a collector that speaks OTLP over gRPC.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TracesConfig {
    /// The collector, as `http://127.0.0.1:4317`; without one nothing is traced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub collector: Option<String>,
    /// Of so many requests whose callers say nothing of it one is traced; 0 for none. What a caller says counts in any case.
    pub one_in: u32,
}

impl Default for TracesConfig {
    fn default() -> Self {
        Self { collector: None, one_in: 100 }
    }
}

impl TracesConfig {
    /// Whether nothing is configured.
    #[must_use]
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        let Some(collector) = &self.collector else { return Ok(()) };
        if collector.contains('@') {
            let problem = "contains a username or password, which nodes do not send and which would be displayed with \
                           the configuration";
            return Err(ConfigError::invalid("traces.collector", problem));
        }
        let authority = collector.strip_prefix("http://").and_then(|rest| rest.parse::<http::uri::Authority>().ok());
        if authority.is_some_and(|authority| authority.port().is_some()) {
            return Ok(());
        }
        let problem =
            format!("{collector:?} must be a plain http URL with a port and no path, such as http://127.0.0.1:4317");
        Err(ConfigError::invalid("traces.collector", problem))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_filter_never_silences_the_log_by_a_word_that_is_no_level() {
        for (written, taken) in [
            ("warning", "warn"),
            ("INFO", "info"),
            ("Warning, openraft=ERR", "warn,openraft=error"),
            ("info,openraft=error", "info,openraft=error"),
            ("info,h2", "info,h2"),
            ("messenger_raft", "messenger_raft"),
            ("messenger_node[{a=b}]=debug", "messenger_node[{a=b}]=debug"),
            ("info,[{a=b}]", "info,[{a=b}]"),
            ("", ""),
        ] {
            assert_eq!(directives(written).as_deref(), Ok(taken), "{written}");
        }
        for (written, named) in
            [("warnings", "warnings"), ("loud,openraft=error", "loud"), ("info,h2=loud", "loud"), ("h2", "h2=trace")]
        {
            let problem = directives(written).unwrap_err();
            assert!(problem.contains(named) && problem.contains("debug"), "{problem}");
        }
    }

    proptest! {
        #[test]
        fn a_settled_filter_settles_as_itself(filter in "[a-z0-9=,:\\[\\]{} ]{0,24}|(warning|info|h2)(,[a-z]{1,4}=(err|debug|2))?") {
            if let Ok(settled) = directives(&filter) {
                prop_assert_eq!(directives(&settled), Ok(settled));
            }
        }
    }
}
