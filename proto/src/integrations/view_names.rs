//! The names by which an app refers to its forms and Home tabs.
//!
//! Owns: the requests that store and resolve a name.
//! Must not know: what a view contains, or how its id is made.

use crate::accounts::NameId;
use crate::ids::{Millis, UserId};

/// The maximum length of a view's id, in bytes.
pub const VIEW_ID_MAX: usize = 2_048;

crate::wire_struct! {
    /// The view that a name refers to.
    pub struct NamedView {
        /// The user who sees it.
        1 => viewer: UserId,
        /// Its id.
        2 => view: String,
        3 => expires_at: Millis,
        /// Until this time, the name can also mean a view of another user.
        4 => ambiguous_until: Millis,
    }
}

crate::wire_struct! {
    /// Makes a name refer to a view.
    pub struct NameView {
        /// The app's bot.
        1 => user: UserId,
        /// A hash of the name.
        2 => name: NameId,
        3 => viewer: UserId,
        4 => view: String,
        5 => lifetime_ms: u64,
    }
}

crate::wire_struct! {
    /// Resolves a name of the bot `user`. Fails with `conflict` while the name is ambiguous, so that no user receives another's view.
    pub struct ViewNameQuery { 1 => user: UserId, 2 => name: NameId }
}

crate::wire_struct! {
    /// See [`ViewNameQuery`].
    pub struct FoundViewName { 1 => named: Option<NamedView> }
}
