//! Delivery of other nodes' ephemeral items to this node's sessions.
//!
//! Owns: what is told is encoded once and handed to the hub; what came too often from several devices of a user, or from a
//! leader that is one no more, is not.
//! Must not know: how it came, who listens.
//! Invariants: whatever other nodes tell, a member is shown typing once per [`AT_LEAST`] in a thread; what is remembered
//! for that is bounded by [`TYPING_MAX`]. A change of presence reaches each device once, however many threads it shares.
//! What was told of a user before it blocked somebody is not shown to that one after word of the block.

use super::block_versions::BlockVersions;
use super::channel_typists::ChannelTypists;
use super::notice::Notice;
use super::recent::Delivered;
use super::throttle::Throttle;
use crate::encode;
use crate::event::{EphemeralFrame, EphemeralKind};
use crate::hub::{Hub, Listeners};
use crate::presence::PresencePublisher;
use crate::presence::shown_users::ShownUsers;
use bytes::Bytes;
use messenger_proto::ephemeral::{BlockChange, Ephemeral, Presence, PresenceChange, PresenceStatus, Typing};
use messenger_proto::ids::{ThreadId, UserId};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// Between two typings of a member that are shown: less than senders keep to, since the way here is not always as long.
const AT_LEAST: Duration = Duration::from_millis(2_500);
/// Members that type at a time, of threads that are heard here; more are not shown.
const TYPING_MAX: usize = 16_384;
/// A notice is withheld from sessions that began to listen more than this long after its publication. It may be outdated, and they
/// may have missed the block or privacy change that would hide it.
const LISTENING_GRACE: Duration = Duration::from_secs(1);

/// What shows.
pub(crate) struct Show {
    typing: Throttle<(ThreadId, UserId)>,
    channel_typists: ChannelTypists,
    now_blocked: BlockVersions,
    delivered: Delivered,
    hub: Hub,
    publisher: PresencePublisher,
    shown_users: Arc<Mutex<ShownUsers>>,
}

impl Show {
    /// Shows through a hub; the publisher and the shown users take note.
    pub(crate) fn new(hub: Hub, publisher: PresencePublisher, shown_users: Arc<Mutex<ShownUsers>>) -> Self {
        Self {
            typing: Throttle::new(AT_LEAST, TYPING_MAX),
            channel_typists: ChannelTypists::default(),
            now_blocked: BlockVersions::default(),
            delivered: Delivered::default(),
            hub,
            publisher,
            shown_users,
        }
    }

    /// Shows what the node is told, until nobody can tell it anything any more.
    pub(crate) async fn run(mut self, mut heard: mpsc::Receiver<Vec<Notice>>) {
        while let Some(notices) = heard.recv().await {
            for notice in notices {
                self.show(notice);
            }
        }
    }

    fn show(&mut self, notice: Notice) {
        let cutoff = notice.published + LISTENING_GRACE;
        let mut listeners = match &notice.item {
            Ephemeral::Presence(change) => self.hub.audience(&change.of.user, &change.threads, cutoff),
            _ => Listeners::default(),
        };
        if !self.delivered.admit(&notice, &mut listeners) {
            return;
        }
        let is_ranked = notice.number != 0 && notice.is_recent();
        match notice.item {
            Ephemeral::Typing(typing) => self.typing(typing, cutoff),
            Ephemeral::Presence(change) => self.presence(change, &listeners, cutoff, is_ranked),
            Ephemeral::Privacy(change) => self.privacy(change.user, cutoff),
            Ephemeral::Block(change) => self.block(change, cutoff),
            Ephemeral::Chunk(chunk) => {
                let listeners = self.hub.listeners(&[chunk.thread], cutoff);
                if !chunk.is_withheld && !listeners.is_empty() {
                    listeners.stream(encode::chunk(chunk));
                }
            }
        }
    }

    fn typing(&mut self, mut typing: Typing, cutoff: Instant) {
        // This comes first, because collecting a channel's listeners is expensive.
        if typing.channel && !self.channel_typists.admits(typing.thread, &typing.user, typing.stop, Instant::now()) {
            return;
        }
        let listeners = self.hub.listeners(&[typing.thread], cutoff);
        let key = (typing.thread, typing.user.clone());
        if !listeners.is_empty() && self.typing.passes(key, typing.stop, Instant::now()) {
            self.now_blocked.complete(&typing.user, typing.version, &mut typing.away);
            listeners.show(encode::typing(&typing));
        }
    }

    /// The user's own sessions look again what they may show, and its shard's leader what it may tell.
    fn privacy(&self, user: UserId, cutoff: Instant) {
        let sessions = self.hub.sessions_of(&user, cutoff);
        self.publisher.look_again(&user);
        sessions.show(EphemeralFrame {
            from: user,
            kind: EphemeralKind::Privacy,
            body: Bytes::new(),
            away: Vec::new(),
            version: 0,
            stops: false,
        });
    }

    /// A block between two that share a thread takes back, on either side, what was shown of the other. Where one ended, the
    /// user's sessions look again, and its shard's leader tells anew how it is. Word that was overtaken by a later one
    /// changes nothing.
    fn block(&mut self, change: BlockChange, cutoff: Instant) {
        if !self.now_blocked.hear(&change) {
            return;
        }
        let BlockChange { user, other, now_blocked, version } = change;
        if !now_blocked {
            return self.privacy(user, cutoff);
        }
        let gone = |user: &UserId, kind| {
            let of = Presence { user: user.clone(), status: PresenceStatus::Offline, last_seen: None };
            EphemeralFrame { kind, version, ..encode::presence(&of) }
        };
        self.hub.sessions_of(&user, cutoff).show(gone(&other, EphemeralKind::Blocked));
        self.hub.sessions_of(&other, cutoff).show(gone(&user, EphemeralKind::BlockedBy));
    }

    /// `is_ranked` means that no later change of this user has arrived, so the change counts even if its leader has been replaced.
    fn presence(&self, change: PresenceChange, listeners: &Listeners, cutoff: Instant, is_ranked: bool) {
        let told_in = change.leadership();
        let PresenceChange { of, threads, shard, mut away, version, omits_dormant, .. } = change;
        let is_followed = !listeners.is_empty() || !self.hub.audience(&of.user, &threads, Instant::now()).is_empty();
        let believed = {
            let mut shown_users = self.shown_users.lock().unwrap_or_else(PoisonError::into_inner);
            let is_current = shown_users.hear(shard, told_in, &of, is_followed);
            if is_ranked && !is_current {
                shown_users.hear_late(shard, &of, is_followed);
            }
            let believed = is_ranked || is_current;
            if believed {
                shown_users.provisional.note_published(shard, &of.user, cutoff.min(Instant::now()).into());
            }
            believed
        };
        if believed {
            self.now_blocked.complete(&of.user, version, &mut away);
            listeners.show(EphemeralFrame { away, ..encode::presence(&of) });
            self.publisher.hear(of, omits_dormant);
        }
    }
}
