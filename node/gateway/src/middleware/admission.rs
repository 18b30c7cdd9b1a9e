//! Admission control of the gateway: bounds requests, bodies and large answers.
//!
//! Owns: the bounds on requests in flight, on the bytes of their bodies, and on large answers not yet taken.
//! Must not know: what a request asks for.
//! Invariants: nothing waits here: there is room, or the client is turned away; room comes back when its holder is gone; a body
//! takes room as it arrives, since what was only announced costs whoever announces it nothing.

use super::held::{self, Holding};
use crate::server::room::Room;
use bytes::Bytes;
use messenger_base::api::error::ApiError;
use messenger_base::config::LimitsConfig;
use messenger_proto::error::ErrorCode;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;

/// Answers up to this many bytes are covered by the bound on requests; larger ones have a bound of their own, for as
/// long as the client has not taken them.
pub(crate) const SMALL_ANSWER: usize = 64 * 1024;

/// How much there may be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AdmissionLimits {
    /// Requests in flight.
    pub requests: u32,
    /// Bytes of request bodies in flight.
    pub request_bytes: u32,
    /// Bytes of large answers that clients have not taken yet.
    pub answer_bytes: u32,
    /// How long a body may take to arrive.
    pub body_time: Duration,
}

impl AdmissionLimits {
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
pub(crate) struct Admission {
    requests: Room,
    request_bytes: Room,
    answer_bytes: Room,
}

/// Counts a request as in flight until it is dropped.
#[derive(Debug)]
pub(crate) struct Admitted {
    /// The request carries a clone to the code that reads its body.
    pub(crate) body: BodyRoom,
}

impl Drop for Admitted {
    fn drop(&mut self) {
        self.body.release_request();
    }
}

/// The capacity that a request's body uses, until all clones are dropped.
#[derive(Debug, Clone)]
pub(crate) struct BodyRoom(Arc<Mutex<Permits>>);

#[derive(Debug)]
struct Permits {
    request: Option<OwnedSemaphorePermit>,
    bytes: Option<OwnedSemaphorePermit>,
    bytes_left: Room,
}

impl BodyRoom {
    fn lock(&self) -> MutexGuard<'_, Permits> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stops counting the request as in flight. Another limit must cover it from now on.
    pub(crate) fn release_request(&self) {
        self.lock().request = None;
    }

    /// Takes so many more bytes of the body.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`] when there is no room.
    pub(crate) fn take(&self, bytes: usize) -> Result<(), ApiError> {
        let bytes = u32::try_from(bytes).map_err(|_| overloaded())?;
        let mut permits = self.lock();
        let more = permits.bytes_left.try_take(bytes).map_err(|_| overloaded())?;
        match &mut permits.bytes {
            Some(taken) => taken.merge(more),
            none => *none = Some(more),
        }
        Ok(())
    }
}

impl Admission {
    /// All of the limits.
    #[must_use]
    pub(crate) fn new(limits: AdmissionLimits) -> Self {
        Self {
            requests: Room::new(limits.requests as usize),
            request_bytes: Room::new(limits.request_bytes as usize),
            answer_bytes: Room::new(limits.answer_bytes as usize),
        }
    }

    /// Goes by other bounds from now on.
    pub(crate) fn resize(&self, limits: AdmissionLimits) {
        self.requests.resize(limits.requests as usize);
        self.request_bytes.resize(limits.request_bytes as usize);
    }

    /// Whether more than three quarters of the limit on requests in flight is used.
    pub(crate) fn is_crowded(&self) -> bool {
        self.requests.is_nearly_full()
    }

    /// Takes a request, whose body is yet to come.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`] when there is no room.
    pub(crate) fn admit(&self) -> Result<Admitted, ApiError> {
        let request = Some(self.requests.try_take(1).map_err(|_| overloaded())?);
        let permits = Permits { request, bytes: None, bytes_left: self.request_bytes.clone() };
        Ok(Admitted { body: BodyRoom(Arc::new(Mutex::new(permits))) })
    }

    /// The bytes of an answer to what was carried out; a large one takes room as far as there is any, since it cannot be
    /// said any more that nothing was done.
    pub(crate) fn answer_done(&self, bytes: Vec<u8>) -> (Bytes, Option<Holding>) {
        if bytes.len() <= SMALL_ANSWER {
            return (bytes.into(), None);
        }
        let room = self.room_for(&bytes);
        let (bytes, holding) = held::hold(bytes, room);
        (bytes, Some(holding))
    }

    /// Checks that a response of this size would fit now. A command with a large response calls this before it takes effect,
    /// because [`Self::answer_done`] cannot reject it afterward.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`] if it would not fit.
    pub(crate) fn check_answer_room(&self, bytes: usize) -> Result<(), ApiError> {
        let fits =
            bytes <= SMALL_ANSWER || u32::try_from(bytes).is_ok_and(|bytes| self.answer_bytes.try_take(bytes).is_ok());
        if fits { Ok(()) } else { Err(overloaded()) }
    }

    fn room_for(&self, bytes: &[u8]) -> Option<OwnedSemaphorePermit> {
        let length = u32::try_from(bytes.len()).ok()?;
        self.answer_bytes.try_take(length).ok()
    }

    /// An answer's bytes; a large one takes room until they are sent.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`] when there is no room.
    pub(crate) fn answer(&self, bytes: Vec<u8>) -> Result<(Bytes, Option<Holding>), ApiError> {
        if bytes.len() <= SMALL_ANSWER {
            return Ok((bytes.into(), None));
        }
        let room = self.room_for(&bytes).ok_or_else(overloaded)?;
        let (bytes, holding) = held::hold(bytes, Some(room));
        Ok((bytes, Some(holding)))
    }
}

fn overloaded() -> ApiError {
    ApiError::new(ErrorCode::Overloaded, "This node has too many requests in flight. Retry, or use another node.")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn admission() -> Admission {
        let limits = AdmissionLimits::of(&LimitsConfig { requests: 2, request_bytes: 100, ..LimitsConfig::default() });
        Admission::new(AdmissionLimits { answer_bytes: 200_000, ..limits })
    }

    #[test]
    fn requests_and_their_bytes_are_bounded() {
        let admission = admission();
        let [first, second] = [(); 2].map(|()| admission.admit().unwrap());
        assert!(admission.admit().is_err(), "two are in flight");
        first.body.take(30).unwrap();
        first.body.clone().take(30).unwrap();
        assert_eq!(second.body.take(41).unwrap_err().code(), ErrorCode::Overloaded);
        second.body.take(40).unwrap();
        drop(first);
        let third = admission.admit().unwrap();
        third.body.take(60).unwrap();
        assert!(third.body.take(1).is_err());
        drop((second, third));
        assert!(admission.admit().unwrap().body.take(100).is_ok());
    }

    #[test]
    fn large_answers_take_room_until_they_are_gone() {
        let admission = admission();
        let large = admission.answer(vec![1; 150_000]).unwrap().0;
        let rest = large.slice(100_000..);
        drop(large);
        assert!(admission.answer(vec![1; 100_000]).is_err());
        assert_eq!(admission.answer(vec![7; SMALL_ANSWER]).unwrap().0.len(), SMALL_ANSWER);
        drop(rest);
        assert!(admission.answer(vec![1; 100_000]).is_ok());
    }

    #[test]
    fn a_check_for_a_large_response_reserves_nothing() {
        let admission = admission();
        admission.check_answer_room(200_000).unwrap();
        let _unread = admission.answer(vec![1; 150_000]).unwrap();
        assert_eq!(admission.check_answer_room(100_000).unwrap_err().code(), ErrorCode::Overloaded);
        admission.check_answer_room(SMALL_ANSWER).unwrap();
    }
}
