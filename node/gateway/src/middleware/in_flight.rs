//! Bounds the requests, bodies and large responses that the gateway has in flight.
//!
//! Owns: the bounds on requests in flight, on the bytes of their bodies, and on large answers not yet taken.
//! Must not know: what a request asks for.
//! Invariants: nothing waits here: there is room, or the client is turned away; room comes back when its holder is gone; a body
//! takes room as it arrives, since what was only announced costs whoever announces it nothing.

use super::held::{self, Holding};
use bytes::Bytes;
use messenger_admission::budgets::{Budget, Claim, Claimant, FairQueue};
use messenger_admission::overload::Turn;
use messenger_base::api::error::ApiError;
use messenger_base::config::LimitsConfig;
use messenger_proto::limits::BODY_MAX;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Answers up to this many bytes are covered by the bound on requests; larger ones have a bound of their own, for as
/// long as the client has not taken them.
pub(crate) const SMALL_ANSWER: usize = 64 * 1024;
/// The bytes of a body that the limit on requests covers, so that a short message is accepted whatever other bodies hold.
const SMALL_BODY: usize = 4 * 1024;

/// How much there may be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InFlightLimits {
    /// Requests in flight.
    pub requests: u32,
    /// Bytes of request bodies in flight.
    pub request_bytes: u32,
    /// Bytes of large answers that clients have not taken yet.
    pub answer_bytes: u32,
    /// How long a body may take to arrive.
    pub body_time: Duration,
}

impl InFlightLimits {
    /// What is configured, and what is not for operators to choose.
    #[must_use]
    pub fn of(limits: &LimitsConfig) -> Self {
        Self {
            requests: limits.requests,
            request_bytes: limits.request_bytes,
            answer_bytes: 128 * 1024 * 1024,
            body_time: Duration::from_secs(20),
        }
    }
}

/// What is left of the limits.
#[derive(Debug)]
pub(crate) struct InFlight {
    requests: Budget,
    request_bytes: Budget,
    answer_bytes: Budget,
    /// Each user runs one message search at a time, because a shard serves searches in order.
    pub(crate) searches: FairQueue,
}

/// Counts a request as in flight until it is dropped.
#[derive(Debug)]
pub(crate) struct Admitted {
    /// The request carries a clone to the code that reads its body.
    pub(crate) body: BodyRoom,
}

impl Drop for Admitted {
    fn drop(&mut self) {
        let mut permits = self.body.lock();
        (permits.request, permits.turn) = (None, None);
    }
}

/// The capacity that a request's body uses, until all clones are dropped.
#[derive(Debug, Clone)]
pub(crate) struct BodyRoom(Arc<Mutex<Permits>>);

#[derive(Debug)]
struct Permits {
    request: Option<Claim>,
    turn: Option<Turn>,
    bytes: Claim,
    anonymous_max: usize,
}

impl BodyRoom {
    fn lock(&self) -> MutexGuard<'_, Permits> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stops counting the request as in flight. Another limit must cover it from now on.
    pub(crate) fn release_request(&self) {
        self.lock().request = None;
    }

    /// Keeps the request's turn until the request ends, or until its body proves to be slow.
    pub(crate) fn keep_turn(&self, turn: Turn) {
        self.lock().turn = Some(turn);
    }

    /// Limits the body to `bytes`, unless the client authenticates before it is read.
    pub(crate) fn limit_anonymous(&self, bytes: usize) {
        self.lock().anonymous_max = bytes;
    }

    /// The most bytes that the body may have.
    pub(crate) fn max(&self) -> usize {
        if Claimant::current().is_user() { BODY_MAX } else { self.lock().anonymous_max }
    }

    /// Notes that the client determines how long the request lasts. The request gives up its turn, and counts toward the client's share.
    ///
    /// # Errors
    /// The client has too many such requests.
    pub(crate) fn wait_for_client(&self) -> Result<(), ApiError> {
        let mut permits = self.lock();
        if let Some(turn) = permits.turn.take() {
            turn.release();
        }
        Ok(permits.request.as_mut().map_or(Ok(()), |request| request.assign(Claimant::current()))?)
    }

    /// Accounts for a body of which `total` bytes have arrived.
    ///
    /// # Errors
    /// The node or the client has too many such bytes.
    pub(crate) fn arrived(&self, total: usize) -> Result<(), ApiError> {
        if total <= SMALL_BODY {
            return Ok(());
        }
        let mut permits = self.lock();
        let claimed = permits.bytes.amount();
        if claimed == 0 {
            permits.bytes.assign(Claimant::current())?;
        }
        Ok(permits.bytes.grow(total.saturating_sub(claimed))?)
    }
}

impl InFlight {
    /// All of the limits.
    #[must_use]
    pub(crate) fn new(limits: InFlightLimits) -> Self {
        Self {
            requests: Budget::new("requests in flight", limits.requests as usize),
            request_bytes: Budget::new("request bytes", limits.request_bytes as usize),
            answer_bytes: Budget::new("unread response bytes", limits.answer_bytes as usize),
            searches: FairQueue::default(),
        }
    }

    /// Goes by other bounds from now on.
    pub(crate) fn resize(&self, limits: InFlightLimits) {
        self.requests.resize(limits.requests as usize);
        self.request_bytes.resize(limits.request_bytes as usize);
    }

    /// Whether more than two thirds of the limit on requests in flight is used.
    pub(crate) fn is_crowded(&self) -> bool {
        self.requests.is_nearly_full()
    }

    /// Admits a request whose client is not known yet, and whose body is yet to come.
    ///
    /// # Errors
    /// The node or the address has too many requests in flight.
    pub(crate) fn admit(&self) -> Result<Admitted, ApiError> {
        let request = Some(self.requests.take(Claimant::current().site_only(), 1)?);
        let bytes = self.request_bytes.empty(Claimant::default());
        let permits = Permits { request, turn: None, bytes, anonymous_max: BODY_MAX };
        Ok(Admitted { body: BodyRoom(Arc::new(Mutex::new(permits))) })
    }

    /// The bytes of an answer to what was carried out; a large one takes room as far as there is any, since it cannot be
    /// said any more that nothing was done.
    pub(crate) fn answer_done(&self, bytes: Vec<u8>) -> (Bytes, Option<Holding>) {
        if bytes.len() <= SMALL_ANSWER {
            return (bytes.into(), None);
        }
        let room = self.room_for(bytes.len()).ok();
        let (bytes, holding) = held::hold(bytes, room);
        (bytes, Some(holding))
    }

    /// Checks that a response of this size would fit now. A command with a large response calls this before it takes effect,
    /// because [`Self::answer_done`] cannot reject it afterward.
    ///
    /// # Errors
    /// It would exceed the budget or the client's share.
    pub(crate) fn check_answer_room(&self, bytes: usize) -> Result<(), ApiError> {
        if bytes <= SMALL_ANSWER { Ok(()) } else { self.room_for(bytes).map(drop) }
    }

    fn room_for(&self, bytes: usize) -> Result<Claim, ApiError> {
        Ok(self.answer_bytes.take(Claimant::current(), bytes)?)
    }

    /// An answer's bytes; a large one takes room until they are sent.
    ///
    /// # Errors
    /// It exceeds the budget or the client's share.
    pub(crate) fn answer(&self, bytes: Vec<u8>) -> Result<(Bytes, Option<Holding>), ApiError> {
        if bytes.len() <= SMALL_ANSWER {
            return Ok((bytes.into(), None));
        }
        let room = self.room_for(bytes.len())?;
        let (bytes, holding) = held::hold(bytes, Some(room));
        Ok((bytes, Some(holding)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::error::ErrorCode;

    fn in_flight() -> InFlight {
        let limits =
            InFlightLimits::of(&LimitsConfig { requests: 2, request_bytes: 100_000, ..LimitsConfig::default() });
        InFlight::new(InFlightLimits { answer_bytes: 200_000, ..limits })
    }

    #[test]
    fn requests_and_their_bytes_are_bounded() {
        let in_flight = in_flight();
        let [first, second] = [(); 2].map(|()| in_flight.admit().unwrap());
        assert!(in_flight.admit().is_err(), "two are in flight");
        first.body.arrived(30_000).unwrap();
        first.body.clone().arrived(60_000).unwrap();
        assert_eq!(second.body.arrived(40_001).unwrap_err().code(), ErrorCode::Overloaded);
        second.body.arrived(40_000).unwrap();
        drop(first);
        let third = in_flight.admit().unwrap();
        third.body.arrived(60_000).unwrap();
        assert!(third.body.arrived(60_001).is_err());
        drop((second, third));
        assert!(in_flight.admit().unwrap().body.arrived(100_000).is_ok());
    }

    #[test]
    fn large_answers_take_room_until_they_are_gone() {
        let in_flight = in_flight();
        let large = in_flight.answer(vec![1; 150_000]).unwrap().0;
        let rest = large.slice(100_000..);
        drop(large);
        assert!(in_flight.answer(vec![1; 100_000]).is_err());
        assert_eq!(in_flight.answer(vec![7; SMALL_ANSWER]).unwrap().0.len(), SMALL_ANSWER);
        drop(rest);
        assert!(in_flight.answer(vec![1; 100_000]).is_ok());
    }

    #[test]
    fn a_check_for_a_large_response_reserves_nothing() {
        let in_flight = in_flight();
        in_flight.check_answer_room(200_000).unwrap();
        let _unread = in_flight.answer(vec![1; 150_000]).unwrap();
        assert_eq!(in_flight.check_answer_room(100_000).unwrap_err().code(), ErrorCode::Overloaded);
        in_flight.check_answer_room(SMALL_ANSWER).unwrap();
    }
}
