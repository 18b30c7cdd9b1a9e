//! Typing and presence on one connection.
//!
//! Owns: how often one connection may say it; and when its device is shown who is there, if it is.
//! Must not know: the shape of frames, who else is shown what.
//! Invariants: whatever a client sends, what leaves the node is bounded by the interval and by [`THREADS_MAX`]; what was
//! found out about a user never comes behind what is newer; until it is known that the user does not hide, nobody's
//! presence is shown, and [`MEMBERS_MAX`] users' is held at most.

use crate::ephemeral::throttle::Throttle;
use crate::event::{EphemeralFrame, EphemeralKind};
use crate::presence::greeting::{Found, MEMBERS_MAX};
use crate::presence::prefetch::Prefetch;
use crate::session::Session;
use crate::{Realtime, encode};
use messenger_proto::ephemeral::{Ephemeral, Presence, Typing};
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::limits::TYPING_INTERVAL;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

/// Threads that somebody types in on one connection at a time.
const THREADS_MAX: usize = 16;

/// What one connection told of late; made when it is first needed.
#[derive(Debug, Default)]
pub(super) struct Hints {
    typing: Option<Box<Throttle<ThreadId>>>,
    greeting: Greeting,
    greetings: u32,
    is_completing: bool,
    pub(super) prefetch: Prefetch,
}

/// Presence of users, by user.
type Held = BTreeMap<UserId, Arc<EphemeralFrame>>;

/// Telling the device who is there, and whether it is shown that at all.
#[derive(Debug)]
enum Greeting {
    /// It is to be found out; what came since is held.
    Due(Held),
    /// It is being found out.
    UnderWay(Held),
    /// It is shown what comes.
    Open,
    /// The same, but the lookup may have omitted users. Those in the set have been shown, and need no second lookup.
    Partial(BTreeSet<UserId>),
    /// It is shown nothing: the user hides.
    Closed,
}

impl Default for Greeting {
    fn default() -> Self {
        Self::Due(Held::new())
    }
}

impl Greeting {
    /// What came of a user is out of date, and what is being found out may be.
    fn now_blocked(&mut self, user: &UserId) {
        match self {
            Self::Due(held) => drop(held.remove(user)),
            Self::UnderWay(held) => {
                held.remove(user);
                *self = Self::Due(std::mem::take(held));
            }
            Self::Partial(_) => self.note_shown(user),
            Self::Open | Self::Closed => {}
        }
    }

    /// Excludes a user from the completion of a partial lookup, and abandons the completion if there are too many.
    fn note_shown(&mut self, user: &UserId) {
        if let Self::Partial(shown) = self
            && shown.insert(user.clone())
            && shown.len() > 2 * MEMBERS_MAX
        {
            *self = Self::Open;
        }
    }
}

/// Sends an offline status for those of some absent users whom the device displays as present.
fn retract<'a>(session: &mut Session, absent: impl Iterator<Item = &'a UserId>) {
    for user in absent {
        if session.displays(user) {
            session.show(&encode::presence(&Presence::unknown(user.clone())));
        }
    }
}

impl Hints {
    /// Whether it is to be found out now who is there, and for the how manieth time.
    pub(super) fn begin_greeting(&mut self) -> Option<u32> {
        let Greeting::Due(held) = &mut self.greeting else { return None };
        self.greeting = Greeting::UnderWay(std::mem::take(held));
        self.greetings = self.greetings.wrapping_add(1);
        Some(self.greetings)
    }

    /// Whether the device is shown presence, and no lookup is pending.
    pub(super) fn is_open(&self) -> bool {
        matches!(self.greeting, Greeting::Open)
    }

    /// Starts a further lookup, and returns its number. Call it only if [`Self::is_open`].
    pub(super) fn greet_again(&mut self) -> u32 {
        self.greeting = Greeting::UnderWay(Held::new());
        self.greetings = self.greetings.wrapping_add(1);
        self.greetings
    }

    /// What came for the device: gives what it is to be shown now.
    pub(super) fn take(&mut self, frame: Arc<EphemeralFrame>) -> Option<Arc<EphemeralFrame>> {
        if matches!(frame.kind, EphemeralKind::Blocked | EphemeralKind::BlockedBy | EphemeralKind::Privacy) {
            self.prefetch = Prefetch::Ended;
        }
        match (frame.kind, &mut self.greeting) {
            (EphemeralKind::Blocked | EphemeralKind::BlockedBy, greeting) => {
                greeting.now_blocked(&frame.from);
                return Some(frame);
            }
            (EphemeralKind::Typing(_), _) | (EphemeralKind::Presence, Greeting::Open) => return Some(frame),
            (EphemeralKind::Presence, Greeting::Partial(_)) => {
                self.greeting.note_shown(&frame.from);
                return Some(frame);
            }
            (EphemeralKind::Presence, Greeting::Due(held) | Greeting::UnderWay(held)) => {
                if held.len() < MEMBERS_MAX || held.contains_key(&frame.from) {
                    held.insert(frame.from.clone(), frame);
                }
            }
            (EphemeralKind::Presence, Greeting::Closed) | (EphemeralKind::Privacy, Greeting::Due(_)) => {}
            (EphemeralKind::Privacy, Greeting::UnderWay(held)) => self.greeting = Greeting::Due(std::mem::take(held)),
            (EphemeralKind::Privacy, Greeting::Open | Greeting::Partial(_) | Greeting::Closed) => {
                self.greeting = Greeting::default();
            }
        }
        None
    }

    /// It was found out who is there, or that the user hides; tells the device, unless that is out of date.
    pub(super) fn greet(&mut self, session: &mut Session, greeting: u32, found: Found) {
        let Greeting::UnderWay(held) = &mut self.greeting else { return };
        if greeting != self.greetings {
            return;
        }
        let held = std::mem::take(held);
        session.keep_away(found.away.users, found.away.version);
        let Some(present) = found.present else {
            self.greeting = Greeting::Closed;
            return;
        };
        let shown = present.iter().map(|presence| &presence.user).chain(held.keys()).cloned();
        self.greeting = if found.is_partial { Greeting::Partial(shown.collect()) } else { Greeting::Open };
        for presence in present.iter().filter(|presence| !held.contains_key(&presence.user)) {
            session.show(&encode::presence(presence));
        }
        retract(session, found.absent.iter().filter(|user| !held.contains_key(*user)));
        for frame in held.values() {
            session.show(frame);
        }
    }

    /// The number of the partial lookup that must be completed now, if any. One completion runs at a time.
    pub(super) fn begin_completion(&mut self) -> Option<u32> {
        let is_due = matches!(self.greeting, Greeting::Partial(_)) && !self.is_completing;
        self.is_completing |= is_due;
        is_due.then_some(self.greetings)
    }

    /// Shows the users whom a partial lookup omitted, unless the device has received their presence since.
    pub(super) fn complete(&mut self, session: &mut Session, greeting: u32, found: &Found) {
        self.is_completing = false;
        if let Greeting::Partial(shown) = &self.greeting
            && greeting == self.greetings
        {
            for presence in found.present.iter().flatten().filter(|presence| !shown.contains(&presence.user)) {
                session.show(&encode::presence(presence));
            }
            retract(session, found.absent.iter().filter(|user| !shown.contains(*user)));
            self.greeting = Greeting::Open;
        }
    }

    /// The user types in a thread that it is in, or stopped.
    pub(super) fn typing(&mut self, node: &Realtime, session: &Session, user: &UserId, thread: ThreadId, stop: bool) {
        let throttle = self.typing.get_or_insert_with(|| Box::new(Throttle::new(TYPING_INTERVAL, THREADS_MAX)));
        if throttle.passes(thread, stop, Instant::now()) {
            let (user, (away, version)) = (user.clone(), session.kept_away());
            let channel = session.is_channel(thread);
            node.relay().tell(&Ephemeral::Typing(Typing { thread, user, stop, away, version, channel }));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ephemeral::PresenceStatus;
    use messenger_proto::ids::DeviceId;
    use messenger_proto::query::BlocksAnswer;

    fn presence(user: &str, status: PresenceStatus) -> Presence {
        Presence { user: UserId::new(user).unwrap(), status, last_seen: None }
    }

    fn change(user: &str, status: PresenceStatus) -> Arc<EphemeralFrame> {
        Arc::new(encode::presence(&presence(user, status)))
    }

    fn privacy() -> Arc<EphemeralFrame> {
        let from = UserId::new("self").unwrap();
        let (kind, body) = (EphemeralKind::Privacy, bytes::Bytes::new());
        Arc::new(EphemeralFrame { from, kind, body, away: Vec::new(), version: 0, stops: false })
    }

    fn found(present: Option<Vec<Presence>>) -> Found {
        Found { away: BlocksAnswer { users: Vec::new(), version: 0 }, present, absent: Vec::new(), is_partial: false }
    }

    fn session() -> Session {
        Session::new(UserId::new("self").unwrap(), DeviceId::new("phone").unwrap())
    }

    fn shown(session: &mut Session) -> Vec<String> {
        std::iter::from_fn(|| session.next_frame()).map(|frame| encode::text(&frame)).collect()
    }

    #[test]
    fn a_later_lookup_retracts_only_the_users_whom_the_device_displays() {
        let (mut hints, mut session) = (Hints::default(), session());
        session.omit_dormant();
        let greeting = hints.begin_greeting().unwrap();
        let online = ["ann", "bob"].map(|user| presence(user, PresenceStatus::Online));
        hints.greet(&mut session, greeting, found(Some(online.into())));
        session.show(&change("bob", PresenceStatus::Offline));
        assert_eq!(shown(&mut session).len(), 3);

        let (greeting, absent) =
            (hints.greet_again(), ["ann", "bob", "cid"].map(|user| UserId::new(user).unwrap()).into());
        hints.greet(&mut session, greeting, Found { absent, ..found(Some(Vec::new())) });
        let frames = shown(&mut session);
        assert!(matches!(&frames[..], [frame] if frame.contains("ann") && frame.contains("offline")), "{frames:?}");
    }

    #[test]
    fn a_partial_lookup_is_completed_once_and_never_overrides_a_change() {
        let (mut hints, mut session) = (Hints::default(), session());
        let online =
            |users: &[&str]| found(Some(users.iter().map(|it| presence(it, PresenceStatus::Online)).collect()));
        let greeting = hints.begin_greeting().unwrap();
        hints.greet(&mut session, greeting, Found { is_partial: true, ..online(&["ann"]) });
        assert_eq!(shown(&mut session).len(), 1);
        assert_eq!((hints.begin_completion(), hints.begin_completion()), (Some(greeting), None));
        assert!(hints.take(change("bob", PresenceStatus::Offline)).is_some());
        hints.complete(&mut session, greeting, &online(&["ann", "bob", "cat"]));
        let frames = shown(&mut session);
        assert!(matches!(&frames[..], [frame] if frame.contains("cat")), "{frames:?}");
        assert_eq!(hints.begin_completion(), None);
    }

    #[test]
    fn what_came_meanwhile_is_newer_than_what_was_found_out() {
        let (mut hints, mut session) = (Hints::default(), session());
        assert!(hints.take(change("ann", PresenceStatus::Online)).is_none());
        let greeting = hints.begin_greeting().unwrap();
        assert_eq!(hints.begin_greeting(), None);
        assert!(hints.take(change("ann", PresenceStatus::Offline)).is_none());
        let present = vec![presence("ann", PresenceStatus::Online), presence("bob", PresenceStatus::Away)];
        hints.greet(&mut session, greeting, found(Some(present)));
        let frames = shown(&mut session);
        assert_eq!(frames.len(), 2, "{frames:?}");
        assert!(frames[0].contains("bob") && frames[0].contains("away"), "{frames:?}");
        assert!(frames[1].contains("ann") && frames[1].contains("offline"), "{frames:?}");
        assert!(hints.take(change("ann", PresenceStatus::Online)).is_some());
    }

    #[test]
    fn one_that_hides_is_shown_nobody_until_it_does_not() {
        let (mut hints, mut session) = (Hints::default(), session());
        let outdated = hints.begin_greeting().unwrap();
        assert!(hints.take(privacy()).is_none());
        let greeting = hints.begin_greeting().unwrap();
        hints.greet(&mut session, outdated, found(Some(vec![presence("ann", PresenceStatus::Online)])));
        hints.greet(&mut session, greeting, found(None));
        assert!(hints.take(change("ann", PresenceStatus::Online)).is_none());
        assert!(shown(&mut session).is_empty() && hints.begin_greeting().is_none());
        assert!(hints.take(privacy()).is_none());
        let greeting = hints.begin_greeting().unwrap();
        hints.greet(&mut session, greeting, found(Some(vec![presence("ann", PresenceStatus::Online)])));
        assert_eq!(shown(&mut session).len(), 1);
    }
}
