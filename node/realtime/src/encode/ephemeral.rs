//! Typing and presence frames.
//!
//! Owns: what they are made of, and what a session needs to know of each.
//! Must not know: who is shown what; what a frame's members are called.

use super::members;
use crate::event::{EphemeralFrame, EphemeralKind};
use messenger_base::api::frames::{PresenceFrame, TypingFrame};
use messenger_base::api::view::PresenceView;
use messenger_proto::ephemeral::{Presence, PresenceStatus, Typing};
use messenger_proto::limits::TYPING_TTL;

/// A member types, or stopped.
#[must_use]
pub fn typing(typing: &Typing) -> EphemeralFrame {
    let Typing { thread, user, stop, away, .. } = typing;
    let ttl_s = if *stop { 0 } else { TYPING_TTL.as_secs() };
    let body = members(&TypingFrame { thread_id: *thread, user_id: user, ttl_s });
    let (from, kind) = (user.clone(), EphemeralKind::Typing(*thread));
    EphemeralFrame { from, kind, body, away: away.clone(), version: 0, stops: *stop }
}

/// How a user is; for those that it does not keep away.
#[must_use]
pub fn presence(presence: &Presence) -> EphemeralFrame {
    let body = members(&PresenceFrame { user_id: &presence.user, presence: PresenceView::of(presence) });
    let (from, kind) = (presence.user.clone(), EphemeralKind::Presence);
    let stops = presence.status == PresenceStatus::Offline;
    EphemeralFrame { from, kind, body, away: Vec::new(), version: 0, stops }
}
