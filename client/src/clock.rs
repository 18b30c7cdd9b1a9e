//! The time of day.
//!
//! Owns: asking for it, also where there is no operating system to ask.
//! Must not know: what it is asked for.

use messenger_proto::ids::Millis;
#[cfg(not(target_family = "wasm"))]
use std::time::{SystemTime, UNIX_EPOCH};
#[cfg(target_family = "wasm")]
use web_time::{SystemTime, UNIX_EPOCH};

#[cfg(test)]
thread_local! {
    /// Replaces the system's time on this thread.
    pub(crate) static SIMULATED: std::cell::Cell<Option<u64>> = const { std::cell::Cell::new(None) };
}

pub(crate) fn now() -> Millis {
    #[cfg(test)]
    if let Some(time) = SIMULATED.get() {
        return Millis(time);
    }
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Millis(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}
