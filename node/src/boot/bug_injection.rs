//! Activation of an injected bug, in test builds alone.
//!
//! Owns: hearing which mistake to make, and saying so before anything else happens.
//! Must not know: what the mistakes are.
//! Invariants: a build for operators never looks; nobody is left to think that such a node is sound.

use super::BootError;
use messenger_proto::bug_injection::{Bug, commit};

/// Names the mistake.
const ENV: &str = "MESSENGER_SABOTAGE";

/// Has this process make the mistake that the environment names, if it does and this is no build for operators.
///
/// # Errors
/// [`BootError::Config`] when there is no such mistake.
pub(super) fn begin() -> Result<(), BootError> {
    let named = if cfg!(debug_assertions) { std::env::var_os(ENV) } else { None };
    let Some(name) = named else { return Ok(()) };
    let bug = name.to_str().and_then(Bug::named);
    let bug = bug.ok_or_else(|| BootError::Config(format!("{ENV} is not a known bug: {}", name.display())))?;
    commit(bug);
    tracing::error!("{ENV}={bug}: this node is deliberately broken and loses or corrupts data");
    Ok(())
}
