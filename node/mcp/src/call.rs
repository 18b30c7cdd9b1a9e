//! The state of one request.
//!
//! Owns: charging and authorizing a tool's steps, and its audit record and metric.
//! Must not know: JSON-RPC, or what a tool does.
//! Invariants: a tool runs only after the REST operation that it stands for is admitted.

use crate::tools::{self, Access, Entry};
use messenger_admission::rates::{Charged, Class, Standing};
use messenger_base::api::error::ApiError;
use messenger_base::api::impact;
use messenger_base::auth::Identity;
use messenger_base::metric_names as names;
use messenger_gateway::GatewayState;
use messenger_gateway::routes::graphql::{self as rest, Client};
use messenger_proto::error::ErrorCode;
use messenger_service::actor::Actor;
use messenger_service::moderation::audit::service_level::Indicator;
use messenger_service::moderation::audit::{Ending, Kind, Payload, Pending, Record, Target};
use serde_json::Value;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// An authenticated request.
pub(crate) struct Call {
    pub(crate) gateway: GatewayState,
    pub(crate) client: Client,
    payload: Payload,
    state: Mutex<State>,
}

/// What a request has done so far.
#[derive(Default)]
pub(crate) struct State {
    /// The tightest rate limit.
    pub(crate) standing: Option<Standing>,
    /// A step has used the read that the transport charged for the request.
    has_used_credit: bool,
    /// A tool that writes has begun.
    pub(crate) has_effects: bool,
    /// An error that the client must receive as an HTTP status, so that it signs in again.
    pub(crate) denial: Option<ApiError>,
    /// What the audit record is about.
    pub(crate) target: Target,
    /// How REST would have responded to a write that succeeded.
    pub(crate) ending: Ending,
}

fn counter(tool: &'static str, result: &'static str) -> metrics::Counter {
    metrics::counter!(names::MCP_TOOL_CALLS, names::OPERATION => tool, names::RESULT => result)
}

/// Starts the counters at zero, so that their first increase is visible.
pub(crate) fn register_metrics() {
    for tool in tools::all() {
        for result in ["ok", "rejected", "failed"] {
            counter(tool.name, result).increment(0);
        }
    }
}

impl Call {
    pub(crate) fn new(gateway: GatewayState, client: Client, body: &[u8]) -> Self {
        Self { gateway, client, payload: Payload::of(body), state: Mutex::default() }
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn identity(&self) -> &Identity {
        &self.client.identity
    }

    /// The actor of one call to the service layer.
    pub(crate) fn actor(&self) -> Actor<'_> {
        rest::actor(&self.gateway, self.identity())
    }

    fn charge(&self, class: Class) -> Result<(), ApiError> {
        let mut state = self.state();
        if class == Class::Reads && !std::mem::replace(&mut state.has_used_credit, true) {
            return Ok(());
        }
        let Charged { standing, outcome } = rest::charge(&self.gateway, &self.client, class);
        state.standing = Standing::tighter(state.standing.take(), standing);
        outcome
    }

    /// Applies the rate limit of the REST operation `id`, and returns its class.
    async fn limit(&self, id: &str) -> Result<Class, ApiError> {
        let class = rest::class_of(id)?;
        rest::rates(&self.gateway).pace(class, Some(&self.client.identity), self.client.address).await;
        self.charge(class).map(|()| class)
    }

    /// Applies the rate limit, the scope and the guest rule of the REST operation `id`.
    pub(crate) async fn admit(&self, id: &str) -> Result<(), ApiError> {
        self.limit(id).await?;
        rest::authorize(&self.gateway, &self.client, id).await
    }

    /// Admits, runs and records a tool.
    pub(crate) async fn run(&self, tool: &'static Entry, arguments: Value) -> Result<Value, ApiError> {
        let pending = match tool.access {
            Access::Reads => None,
            Access::Sends(route) | Access::Reacts(route) => {
                Some(Pending::new(self.gateway.audit(), self.record(route)))
            }
        };
        self.state().has_effects = pending.is_some();
        let admitted = async {
            let class = self.limit(tool.operation).await?;
            let turn = rest::enter(&self.gateway, &self.client, class).await?;
            rest::authorize(&self.gateway, &self.client, tool.operation).await.map(|()| turn)
        };
        let outcome = match admitted.await {
            Ok(_turn) => impact::guard(|| (tool.run)(self, arguments)).await,
            Err(error) => Err(error),
        };
        let mut state = self.state();
        let (ending, result) = match &outcome {
            Ok(_) => (state.ending, "ok"),
            Err(error) if error.status().is_server_error() => (Ending::refused(error.code()), "failed"),
            Err(error) => (Ending::refused(error.code()), "rejected"),
        };
        counter(tool.name, result).increment(1);
        if let (Access::Sends(_), Some(status)) = (tool.access, ending.status) {
            Indicator::Send.count(status, ending.code);
        }
        if let Some(pending) = pending {
            pending.end(self.gateway.now(), ending, |record| record.target = std::mem::take(&mut state.target));
        }
        let needs_sign_in = |error: &&ApiError| error.code().status() == 401 || error.code() == ErrorCode::MissingScope;
        state.denial = outcome.as_ref().err().filter(needs_sign_in).cloned();
        outcome
    }

    fn record(&self, route: &'static str) -> Record {
        Record {
            at: self.gateway.now(),
            kind: Kind::Request,
            who: Some(Arc::clone(&self.client.identity)),
            operator: None,
            address: self.client.address,
            method: "POST",
            route,
            trace: self.client.trace,
            payload: Some(self.payload),
            target: Target::default(),
            ending: Ending::default(),
            took: Duration::ZERO,
        }
    }
}
