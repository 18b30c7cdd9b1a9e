//! The state of one running operation.
//!
//! Owns: charging and authorizing its fields, the size of its result, its deadline, and its audit records.
//! Must not know: the schema's types, or the transport.
//! Invariants: a resolver reads only while it holds a turn from [`Run::begin_read`], and writes only after [`Run::admit`].

use crate::Api;
use crate::failure::{self, Failure};
use crate::ledger::Reservation;
use async_graphql::{Context, Name};
use messenger_admission::overload::Turn;
use messenger_admission::rates::{Charged, Class, Standing};
use messenger_base::api::error::ApiError;
use messenger_gateway::routes::graphql::{self as rest, Client};
use messenger_proto::error::ErrorCode;
use messenger_service::actor::Actor;
use messenger_service::moderation::audit::{Ending, Kind, Payload, Record, Target};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep};

/// The most bytes in the result of a query or mutation.
const RESULT_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The most bytes in the result of one event of a subscription.
const EVENT_BYTES_MAX: usize = 512 * 1024;
/// The most bytes of messages that are read for one result.
const LOADED_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The step in which a result's reservation grows.
const RESERVATION_STEP: usize = 16 * 1024;
/// Resolving this many fields and list items counts as one read.
const FIELDS_PER_READ: usize = 100;
/// The most reads of one operation at a time.
const READS_MAX: usize = 8;
/// The time after which a query starts no more reads.
const READ_TIME: Duration = Duration::from_secs(10);
/// The same for an event, which may wait for the rate limit.
const EVENT_TIME: Duration = Duration::from_mins(1);

/// How an operation arrived, for its audit records.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Arrival {
    pub(crate) kind: Kind,
    pub(crate) payload: Payload,
}

pub(crate) struct Run {
    pub(crate) api: Arc<Api>,
    pub(crate) client: Client,
    arrival: Arrival,
    reads: Semaphore,
    state: Mutex<State>,
}

#[expect(clippy::struct_excessive_bools, reason = "independent facts about one operation")]
pub(crate) struct State {
    /// The tightest rate limit so far.
    pub(crate) standing: Option<Standing>,
    /// The operation has passed validation.
    pub(crate) is_valid: bool,
    /// No field has used the read that the transport charged for the operation.
    has_credit: bool,
    /// The number of mutation fields that accept an idempotency key.
    pub(crate) keyed_fields: usize,
    /// The keys of the mutation fields that have begun, and so have an audit record.
    pub(crate) begun: Vec<Name>,
    /// A mutation field failed, so the later ones must not run.
    pub(crate) is_aborted: bool,
    /// The operation is a subscription that has started.
    is_streaming: bool,
    reads_until: Instant,
    result: ResultSize,
}

/// The size of the result that is being built.
pub(crate) struct ResultSize {
    pub(crate) reservation: Reservation,
    /// Why the result was abandoned.
    pub(crate) overflow: Option<ApiError>,
    built: usize,
    loaded: usize,
    /// The fields that have not been charged yet.
    unpaid: usize,
}

impl ResultSize {
    fn new(api: &Api, client: &Client) -> Self {
        Self {
            reservation: api.ledger.empty(&client.identity.user, client.address),
            overflow: None,
            built: 0,
            loaded: 0,
            unpaid: 0,
        }
    }

    /// Reserves what was added, unless the result is too large.
    fn fits(&mut self, built_max: usize) -> bool {
        if self.overflow.is_some() {
            return false;
        }
        let missing = (self.built + self.loaded).saturating_sub(self.reservation.bytes());
        let too_large = |what: String| {
            Some(ApiError::new(ErrorCode::InvalidRequest, format!("{what}. Request fewer fields or smaller pages.")))
        };
        self.overflow = if self.built > built_max {
            too_large(format!("The result exceeds {built_max} bytes"))
        } else if self.loaded > LOADED_BYTES_MAX {
            too_large(format!("The operation reads more than {LOADED_BYTES_MAX} bytes"))
        } else {
            self.reservation.grow(missing.next_multiple_of(RESERVATION_STEP)).err()
        };
        self.overflow.is_none()
    }
}

impl Run {
    pub(crate) fn new(api: Arc<Api>, client: Client, arrival: Arrival) -> Self {
        let state = State {
            standing: None,
            is_valid: false,
            has_credit: true,
            keyed_fields: 0,
            begun: Vec::new(),
            is_aborted: false,
            is_streaming: false,
            reads_until: Instant::now() + READ_TIME,
            result: ResultSize::new(&api, &client),
        };
        Self { api, client, arrival, reads: Semaphore::new(READS_MAX), state: Mutex::new(state) }
    }

    /// The run of a resolver. `execute` attaches one to every request.
    pub(crate) fn of<'a>(ctx: &Context<'a>) -> &'a Arc<Self> {
        ctx.data_unchecked()
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The actor of one call to the service layer.
    pub(crate) fn actor(&self) -> Actor<'_> {
        rest::actor(&self.api.gateway, &self.client.identity)
    }

    /// Charges one request to the client's rate limits.
    pub(crate) fn charge(&self, class: Class) -> Result<(), ApiError> {
        let mut state = self.state();
        if class == Class::Reads && std::mem::take(&mut state.has_credit) {
            return Ok(());
        }
        let Charged { standing, outcome } = rest::charge(&self.api.gateway, &self.client, class);
        state.standing = Standing::tighter(state.standing.take(), standing);
        outcome
    }

    /// Applies admission control, the rate limit and the scope of the REST operation `id`. A running subscription retries the first
    /// two, because failing would end it.
    pub(crate) async fn admit(&self, id: &str) -> Result<Turn, ApiError> {
        let (class, rates) = (rest::class_of(id)?, rest::rates(&self.api.gateway));
        let turn = loop {
            rates.pace(class, Some(&self.client.identity), self.client.address).await;
            let entered = async {
                self.charge(class)?;
                rest::enter(&self.api.gateway, &self.client, class).await
            };
            let error = match entered.await {
                Ok(turn) => break turn,
                Err(error) => error,
            };
            self.wait_to_retry(error).await?;
        };
        rest::authorize(&self.api.gateway, &self.client, id).await?;
        Ok(turn)
    }

    /// Waits until a running subscription may retry after a limit. Any other operation fails with the error.
    async fn wait_to_retry(&self, error: ApiError) -> Result<(), ApiError> {
        let pause = Duration::from_secs(failure::retry_after(&error).unwrap_or(1).max(1));
        let can_wait = {
            let state = self.state();
            state.is_streaming && Instant::now() + pause < state.reads_until
        };
        if !can_wait {
            return Err(error);
        }
        sleep(pause).await;
        Ok(())
    }

    /// Charges work on this node as so many reads.
    pub(crate) fn charge_work(&self, reads: usize) -> Result<(), ApiError> {
        for _ in 0..reads {
            let Charged { standing, outcome } = rest::charge(&self.api.gateway, &self.client, Class::Reads);
            let mut state = self.state();
            state.standing = Standing::tighter(state.standing.take(), standing);
            outcome?;
        }
        Ok(())
    }

    /// Counts a field or a list item. Returns whether [`Self::pay_for_fields`] is due.
    pub(crate) fn count_field(&self) -> bool {
        let mut state = self.state();
        state.result.unpaid += 1;
        let is_due = state.result.unpaid >= FIELDS_PER_READ;
        if is_due {
            state.result.unpaid -= FIELDS_PER_READ;
        }
        is_due
    }

    /// Charges one read for the latest fields, or abandons the result.
    pub(crate) async fn pay_for_fields(&self) {
        while let Err(error) = self.charge_work(1) {
            if let Err(error) = self.wait_to_retry(error).await {
                self.state().result.overflow.get_or_insert(error);
                return;
            }
        }
    }

    /// Admits the REST read `id`, and waits until fewer than [`READS_MAX`] reads are in flight.
    pub(crate) async fn begin_read(&self, id: &str) -> Result<(SemaphorePermit<'_>, Turn), Failure> {
        let permit = self.reads.acquire().await.map_err(ApiError::internal)?;
        let (overflow, until) = {
            let state = self.state();
            (state.result.overflow.clone(), state.reads_until)
        };
        if let Some(overflow) = overflow {
            return Err(overflow.into());
        }
        if Instant::now() > until {
            return Err(
                ApiError::new(ErrorCode::Unavailable, "The operation timed out before this field was read.").into()
            );
        }
        Ok((permit, self.admit(id).await?))
    }

    /// Restarts the time for reads, after a mutation field.
    pub(crate) fn extend_reads(&self) {
        self.state().reads_until = Instant::now() + READ_TIME;
    }

    /// Restarts the time for reads, before a subscription reads or resolves an event.
    pub(crate) fn begin_event(&self) {
        let mut state = self.state();
        (state.is_streaming, state.reads_until) = (true, Instant::now() + EVENT_TIME);
    }

    /// Counts bytes of the result. Returns whether it is still within its limits.
    pub(crate) fn add_to_result(&self, bytes: usize) -> bool {
        let mut state = self.state();
        let most = if state.is_streaming { EVENT_BYTES_MAX } else { RESULT_BYTES_MAX };
        state.result.built += bytes;
        state.result.fits(most)
    }

    /// Counts bytes that were read from shards and are held until the result is built.
    pub(crate) fn add_loaded(&self, bytes: usize) {
        let mut state = self.state();
        state.result.loaded += bytes;
        state.result.fits(usize::MAX);
    }

    /// Ends a result, and starts counting the next one.
    pub(crate) fn end_result(&self) -> ResultSize {
        std::mem::replace(&mut self.state().result, ResultSize::new(&self.api, &self.client))
    }

    /// The audit record of a mutation field that begins now.
    pub(crate) fn record(&self, route: &'static str, target: Target) -> Record {
        Record {
            at: self.api.gateway.now(),
            kind: self.arrival.kind,
            who: Some(Arc::clone(&self.client.identity)),
            operator: None,
            address: self.client.address,
            method: "POST",
            route,
            trace: self.client.trace,
            payload: Some(self.arrival.payload),
            target,
            ending: Ending::default(),
            took: Duration::ZERO,
        }
    }

    /// Records a mutation that was rejected before its resolver ran, if it has an audit route.
    pub(crate) fn record_rejected(&self, route: Option<&'static str>, code: ErrorCode) {
        let Some(route) = route else { return };
        let record = self.record(route, Target::default());
        self.api.gateway.audit().note(Record { ending: Ending::refused(code), ..record });
    }
}
