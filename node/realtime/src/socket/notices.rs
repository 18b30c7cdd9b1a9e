//! Notifications of a connection about its user, and about other users' devices and profiles.
//!
//! Owns: asking the user's shard, once it is listened to; which changes of devices and profiles were told already.
//! Must not know: sockets, how frames are numbered.
//! Invariants: whoever asks hears what happens from then on; one change of someone's devices or profile is told once, in however
//! many threads it is announced, as long as it is among the last few; a profile never comes behind a newer one.

use super::replay::deadline;
use super::work::Done;
use crate::mailbox::{Mail, Mailbox};
use crate::{Realtime, encode};
use bytes::Bytes;
use messenger_base::auth::Identity;
use messenger_proto::changed::Collection;
use messenger_proto::command::Bearer;
use messenger_proto::dormancy::OmitDormant;
use messenger_proto::ids::{DeviceId, UserId};
use messenger_router::Topic;
use messenger_service::devices::sessions;
use std::collections::VecDeque;
use std::sync::Arc;

/// Changes of a kind that are remembered as told.
const TOLD_MAX: usize = 16;

/// Reads the user's threads, blocks and device status, once the subscription to their changes is active.
pub(super) async fn ask(
    node: Realtime,
    user: UserId,
    device: DeviceId,
    dormant: Option<OmitDormant>,
    mailbox: Arc<Mailbox>,
) -> Done {
    node.hub().listen(vec![Topic::User(user.clone())], &mailbox).await;
    let state = sessions::user_state(node.router(), user.clone(), device, dormant, node.now(), deadline()).await;
    node.unavailable().note(node.shard_of_user(&user), state.as_ref().err());
    Done::Indexed(state)
}

/// Adds a new device to its user's list.
pub(super) async fn list(node: Realtime, identity: Arc<Identity>) {
    let bearer = Bearer { device: identity.device.clone(), issued_at: identity.issued_at };
    if let Err(refusal) = sessions::list_device(node.router(), identity.user.clone(), bearer, deadline()).await {
        tracing::debug!(%refusal, "failed to record a device; retrying when it reconnects");
    }
}

/// Which changes were told.
#[derive(Debug, Default)]
pub(super) struct Told {
    devices: Changes,
    profiles: Changes,
    /// The revision of the user's collections when their shard was last read.
    collections: Option<u64>,
}

impl Told {
    /// Records the revision of the user's collections, and returns those whose `changed` event may have been lost. The shard is read
    /// again only after a loss, and its revision does not identify the collection.
    pub(super) fn changed_collections(&mut self, revision: u64) -> &'static [Collection] {
        if self.collections.replace(revision).is_some_and(|earlier| earlier != revision) {
            Collection::ALL
        } else {
            &[]
        }
    }

    /// The frame that mail about devices comes to, if any.
    pub(super) fn frame(&mut self, mail: &Mail, me: &Identity) -> Option<Bytes> {
        match mail {
            Mail::Low(event) => {
                (event.device == me.device).then(|| encode::prekeys_low(&event.device, event.remaining))
            }
            // What a device does to itself it knows.
            Mail::Device(event) => (event.device != me.device).then(|| encode::device(&event.user)),
            // The user's own devices hear of each other through the user's shard.
            Mail::Member(event) => {
                let news = event.user != me.user && self.devices.are_new(&event.user, event.version);
                news.then(|| encode::device(&event.user))
            }
            Mail::Profile(event) => {
                let is_told = event.hidden_from.binary_search(&me.user).is_err();
                let news = is_told && self.profiles.are_new(&event.user, event.version);
                news.then(|| encode::user(event, &me.user))
            }
            Mail::ReplyThread(frame) | Mail::Direct(frame) => Some(frame.clone()),
            Mail::Changed(what) => Some(encode::changed(*what)),
            Mail::Asset(kept) => Some(encode::asset(kept)),
            Mail::Event(_) | Mail::Chunk(_) | Mail::Late(_) | Mail::Read(_) | Mail::Index(_) | Mail::Suspension(_) => {
                None
            }
        }
    }
}

/// The last changes of some kind that were told: of each user the newest.
#[derive(Debug, Default)]
struct Changes(VecDeque<(UserId, u64)>);

impl Changes {
    /// Whether a user is now known to have changed since what was told; it is not any more.
    fn are_new(&mut self, user: &UserId, version: u64) -> bool {
        if let Some(at) = self.0.iter().position(|(of, _)| of == user) {
            if self.0[at].1 >= version {
                return false;
            }
            self.0.remove(at);
        }
        if self.0.len() == TOLD_MAX {
            self.0.pop_front();
        }
        self.0.push_back((user.clone(), version));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_told_once_and_forgotten_in_the_end() {
        let (user, other) = (UserId::new("u").unwrap(), UserId::new("v").unwrap());
        let mut told = Changes::default();
        assert!(told.are_new(&user, 1) && told.are_new(&other, 1));
        assert!(!told.are_new(&user, 1) && told.are_new(&user, 2));
        assert!(!told.are_new(&user, 1), "what is older comes late");
        for at in 0..TOLD_MAX {
            told.are_new(&UserId::new(&format!("u{at}")).unwrap(), 10);
        }
        assert_eq!(told.0.len(), TOLD_MAX);
        assert!(told.are_new(&user, 1));
    }
}
