//! Sealed cursors of paginated lists.
//!
//! Owns: sealing a place so that it is opaque, and believing only what was sealed for the same list and viewer.
//! Must not know: what a place means.
//! Invariants: a cursor that was changed, cut, made up, or belongs to another list or viewer does not open.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit, Mac};
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::or_null;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::inbox::ThreadList;
use messenger_proto::thread_id::ClusterSecret;
use messenger_proto::webhook::WebhookId;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Serialize;
use sha2::Sha256;
use std::borrow::Cow;

const TAG: usize = 16;
/// Characters of a cursor at most; longer ones were never ours.
const TEXT_MAX: usize = 8 * 1024;

/// The cursor of the page that follows, if there is one.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct NextCursor(pub(crate) Option<String>);

impl JsonSchema for NextCursor {
    fn schema_name() -> Cow<'static, str> {
        "Cursor".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        or_null::<String>(generator, "The cursor for the next page, or null on the last page.")
    }
}

/// The list a place is in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum List {
    /// One of the viewer's lists of threads.
    Threads(ThreadList),
    /// A thread's messages.
    Messages(ThreadId),
    /// The directory of channels, identified by the hash of its filters.
    Channels(u64),
    /// A thread's participants, optionally of one role.
    Members(ThreadId, Option<messenger_proto::model::Role>),
    /// What moderators are shown.
    Reports,
    /// The inbox, with its filter.
    Activity(messenger_proto::activity::ActivityFilter),
    /// The threads with unread messages.
    UnreadMessages,
    /// The people directory.
    PeopleDirectory,
    /// Not a list: the ticket of a signed upload URL.
    UploadTicket,
    /// The users who are banned from a thread.
    Bans(ThreadId),
    /// The votes in a poll.
    Votes(messenger_proto::ids::MessageId),
    /// The threads under a legal hold.
    LegalHolds,
    /// The viewer's saved messages, reminders or scheduled messages.
    Later(messenger_proto::changed::Collection),
    /// The message versions that a thread's legal hold preserves.
    Preserved(ThreadId),
    /// One of the viewer's lists of threads with a filter, identified by the hash of both.
    FilteredThreads(u64),
    /// The user groups or the members of one, identified by the hash of the list and its filters.
    UserGroups(u64),
    /// A list for admins, identified by the hash of its name and filters.
    Admin(u64),
    /// People found by something; by its hash.
    People(u64),
    /// What a user's devices keep, whose names begin so; by the hash of that.
    Data(u64),
    /// The results of a message search, identified by the hash of its parameters.
    Search(u64),
    /// A webhook's deliveries.
    Deliveries(WebhookId),
    /// The events of one device, identified by the hash of its id.
    Events(u64),
}

/// Seals and opens the places of one viewer in one list.
pub(crate) struct CursorSeal {
    mac: Hmac<Sha256>,
}

impl CursorSeal {
    /// For a viewer and a list, in any node of the cluster with this secret.
    pub(crate) fn new(secret: &ClusterSecret, viewer: &UserId, list: List) -> Self {
        let mut mac = Hmac::<Sha256>::new_from_slice(&secret.0).expect("HMAC takes a key of any length");
        mac.update(b"messenger cursor v1");
        mac.update(&(viewer.as_str().len() as u64).to_be_bytes());
        mac.update(viewer.as_str().as_bytes());
        match list {
            List::Threads(ThreadList::Accepted) => mac.update(b"threads"),
            List::Threads(ThreadList::Requested) => mac.update(b"requests"),
            List::Reports => mac.update(b"reports"),
            List::Activity(filter) => {
                mac.update(if filter.unread_only { b"inbox unread " } else { b"inbox entire " });
                mac.update(filter.kind.map_or("any", |kind| kind.as_str()).as_bytes());
            }
            List::UnreadMessages => mac.update(b"unread messages"),
            List::PeopleDirectory => mac.update(b"directory"),
            List::Votes(poll) => mac.update(&[&b"votes"[..], &poll.0.to_be_bytes()[..]].concat()),
            List::UserGroups(list) => mac.update(&[&b"user groups"[..], &list.to_be_bytes()[..]].concat()),
            List::UploadTicket => mac.update(b"ticket of an upload"),
            List::LegalHolds => mac.update(b"holds"),
            List::Later(list) => mac.update(&[b"later", list.as_str().as_bytes()].concat()),
            List::Preserved(thread) => mac.update(&[&b"preserved"[..], &thread.0[..]].concat()),
            List::Bans(thread) => mac.update(&[&b"bans"[..], &thread.0[..]].concat()),
            List::FilteredThreads(filter) => mac.update(&[&b"filtered"[..], &filter.to_be_bytes()[..]].concat()),
            List::Channels(filter) => {
                mac.update(b"channels");
                mac.update(&filter.to_be_bytes());
            }
            List::Members(thread, role) => {
                mac.update(b"members");
                mac.update(&thread.0);
                mac.update(role.map_or("any", |role| role.as_str()).as_bytes());
            }
            List::Messages(thread) => {
                mac.update(b"messages");
                mac.update(&thread.0);
            }
            List::Admin(list) => {
                mac.update(b"admin");
                mac.update(&list.to_be_bytes());
            }
            List::People(search) => {
                mac.update(b"people");
                mac.update(&search.to_be_bytes());
            }
            List::Search(search) => {
                mac.update(b"search");
                mac.update(&search.to_be_bytes());
            }
            List::Events(device) => {
                mac.update(b"events");
                mac.update(&device.to_be_bytes());
            }
            List::Deliveries(webhook) => {
                mac.update(b"deliveries");
                mac.update(&webhook.0.to_be_bytes());
            }
            List::Data(prefix) => {
                mac.update(b"data");
                mac.update(&prefix.to_be_bytes());
            }
        }
        Self { mac }
    }

    /// The cursor of a place.
    pub(crate) fn seal(&self, place: &[u8]) -> String {
        let mut mac = self.mac.clone();
        mac.update(place);
        let mut sealed = mac.finalize().into_bytes()[..TAG].to_vec();
        sealed.extend_from_slice(place);
        URL_SAFE_NO_PAD.encode(sealed)
    }

    /// The place of a cursor.
    ///
    /// # Errors
    /// [`ErrorCode::InvalidCursor`] when it was not sealed for this viewer and list.
    pub(crate) fn open(&self, text: &str) -> Result<Vec<u8>, ApiError> {
        self.try_open(text).ok_or_else(invalid_cursor)
    }

    fn try_open(&self, text: &str) -> Option<Vec<u8>> {
        if text.len() > TEXT_MAX {
            return None;
        }
        let sealed = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (tag, place) = sealed.split_at_checked(TAG)?;
        let mut mac = self.mac.clone();
        mac.update(place);
        mac.verify_truncated_left(tag).ok()?;
        Some(place.to_vec())
    }
}

/// The answer to a cursor that is not of its list.
pub(crate) fn invalid_cursor() -> ApiError {
    ApiError::new(ErrorCode::InvalidCursor, "Use the next_cursor value from the previous page of this list, unchanged.")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn seal(secret: u8, viewer: &str, list: List) -> CursorSeal {
        CursorSeal::new(&ClusterSecret([secret; 32]), &UserId::new(viewer).unwrap(), list)
    }

    proptest! {
        #[test]
        fn a_place_comes_back_and_only_to_its_own(place in proptest::collection::vec(any::<u8>(), 0..80)) {
            let own = seal(1, "alice", List::Threads(ThreadList::Accepted));
            let text = own.seal(&place);
            prop_assert!(text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_'));
            prop_assert_eq!(&own.open(&text).unwrap(), &place);
            let thread = ThreadId([1; 16]);
            let others = [
                seal(2, "alice", List::Threads(ThreadList::Accepted)),
                seal(1, "bob", List::Threads(ThreadList::Accepted)),
                seal(1, "alice", List::Threads(ThreadList::Requested)),
                seal(1, "alice", List::Messages(thread)),
                seal(1, "alice", List::People(7)),
            ];
            for other in others {
                prop_assert!(other.open(&text).is_err());
            }
            let messages = seal(1, "alice", List::Messages(thread)).seal(&place);
            prop_assert!(seal(1, "alice", List::Messages(ThreadId([2; 16]))).open(&messages).is_err());
        }

        #[test]
        fn a_changed_cursor_does_not_open(
            place in proptest::collection::vec(any::<u8>(), 0..40),
            at in any::<prop::sample::Index>(),
            to in "[A-Za-z0-9_-]",
            cut in any::<prop::sample::Index>(),
        ) {
            let own = seal(1, "alice", List::Threads(ThreadList::Accepted));
            let text = own.seal(&place);
            let at = at.index(text.len());
            let mut changed = text.clone();
            changed.replace_range(at..=at, &to);
            prop_assert!(changed == text || own.open(&changed).is_err());
            prop_assert!(own.open(&text[..cut.index(text.len())]).is_err());
            let padded = format!("{text}=");
            prop_assert!(own.open(&padded).is_err());
        }

        #[test]
        fn a_made_up_cursor_does_not_open(text in ".{0,80}") {
            prop_assert!(seal(1, "alice", List::Threads(ThreadList::Accepted)).open(&text).is_err());
        }
    }

    #[test]
    fn an_overlong_cursor_is_not_looked_at() {
        let own = seal(1, "alice", List::Threads(ThreadList::Accepted));
        assert!(own.open(&own.seal(&vec![0; 10_000])).is_err());
    }
}
