//! Preparation and execution of one operation, for either transport.
//!
//! Owns: the order of the checks, and the charges and audit records of rejected mutations.
//! Must not know: HTTP or WebSocket messages.
//! Invariants: the transport has already charged one read; a request that may have been a mutation is audited even if it is
//! rejected before any resolver runs.

use crate::ledger::Reservation;
use crate::loaders::Loaders;
use crate::plan::{self, Node, Planner};
use crate::run::Run;
use crate::schema::mutation_field;
use crate::{document, failure};
use async_graphql::parser::types::OperationType;
use async_graphql::{Request, Response, ServerError, Value, Variables};
use futures_util::stream::{self, BoxStream, StreamExt};
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_base::api::impact::{self, Impact};
use messenger_gateway::routes::graphql::{self as rest, GraphqlRequest};
use messenger_gateway::routes::guest_access;
use messenger_proto::error::ErrorCode;
use messenger_service::access::revocations::Decides;
use serde::Serialize;
use std::sync::Arc;

/// The approximate memory of an operation, without its document and variables.
const OPERATION_BYTES: usize = 8 * 1024;
/// The approximate memory of a parsed document, for each byte of its text.
const PARSED_BYTES: usize = 16;
/// Parsing and validating this much of a document counts as one read.
const DOCUMENT_BYTES_PER_READ: usize = 2 * 1024;
/// The same for arguments, with a variable counted at each use.
const INPUT_BYTES_PER_READ: usize = 128 * 1024;

/// The result of an operation, or of one event of a subscription.
#[derive(Debug, Serialize)]
pub(crate) struct Outcome {
    /// `None` if the operation was rejected before it ran.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) data: Option<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) errors: Vec<serde_json::Value>,
    /// Covers the result until it is sent.
    #[serde(skip)]
    pub(crate) reservation: Option<Reservation>,
}

/// Why an operation does not run.
pub(crate) enum Rejection {
    /// The document or its variables are invalid, or exceed a limit.
    Invalid(Vec<ServerError>),
    /// The client may not run an operation now.
    Denied(ApiError),
}

impl From<ServerError> for Rejection {
    fn from(error: ServerError) -> Self {
        Self::Invalid(vec![error])
    }
}

impl Rejection {
    pub(crate) fn into_outcome(self, run: &Run) -> Outcome {
        let errors = match self {
            Self::Invalid(errors) => errors,
            Self::Denied(error) => vec![failure::of_operation(error)],
        };
        Outcome {
            data: None,
            errors: failure::render(&errors, run.client.trace, run.api.gateway.now()),
            reservation: None,
        }
    }
}

/// An operation that is within the limits.
pub(crate) struct Prepared {
    pub(crate) kind: OperationType,
    run: Arc<Run>,
    request: Request,
    roots: Vec<Node>,
    reservation: Reservation,
}

/// What is known of a request so far, for the audit log.
#[derive(Default)]
struct Known {
    kind: Option<OperationType>,
    roots: Vec<Node>,
}

/// Parses and checks a request. `may_write` is false for GET, which is never audited.
pub(crate) fn prepare(run: &Arc<Run>, parameters: GraphqlRequest, may_write: bool) -> Result<Prepared, Rejection> {
    let mut known = Known::default();
    let checked = check(run, parameters, &mut known);
    let is_write = may_write && known.kind == Some(OperationType::Mutation);
    if may_write && known.kind.is_none() {
        run.record_rejected(Some(rest::PATH), ErrorCode::InvalidRequest);
    }
    let fields = known.roots.iter().filter_map(|root| mutation_field(&root.name));
    run.state().keyed_fields = fields.filter(|field| field.accepts_key()).count();
    match checked {
        Ok((kind, request, reservation)) => {
            Ok(Prepared { kind, run: Arc::clone(run), request, roots: plan::merge(known.roots), reservation })
        }
        Err(rejection) if is_write => Err(reject_mutation(run, &known.roots, rejection)),
        Err(rejection) => Err(rejection),
    }
}

fn check(
    run: &Run,
    parameters: GraphqlRequest,
    known: &mut Known,
) -> Result<(OperationType, Request, Reservation), Rejection> {
    let GraphqlRequest { query, operation_name, variables, .. } = parameters;
    if query.len() <= document::LENGTH_MAX {
        run.charge_work(query.len() / DOCUMENT_BYTES_PER_READ).map_err(Rejection::Denied)?;
    }
    let parsed = document::parse(&query)?;
    let operation = plan::select(&parsed, operation_name.as_deref())?;
    let kind = *known.kind.insert(operation.ty);
    let mut variables = Variables::from_json(variables.unwrap_or_default().into());
    plan::fill_variables(operation, &mut variables);
    let input_bytes = document::check_expansion(&parsed, &variables)?;
    known.roots = Planner { types: &run.api.types, document: &parsed, variables: &variables }.roots(operation);
    plan::check(operation, &known.roots, &variables)?;
    run.charge_work(input_bytes / INPUT_BYTES_PER_READ).map_err(Rejection::Denied)?;
    let bytes = OPERATION_BYTES + PARSED_BYTES * query.len() + input_bytes;
    let reservation =
        run.api.ledger.open(&run.client.identity.user, run.client.address, bytes).map_err(Rejection::Denied)?;

    let mut request = Request::new(query).variables(variables);
    request.operation_name = operation_name;
    request.set_parsed_query(parsed);
    Ok((kind, request, reservation))
}

/// Charges and records the fields of a mutation that did not run, as REST does with an invalid request.
fn reject_mutation(run: &Run, roots: &[Node], mut rejection: Rejection) -> Rejection {
    let mut fields: Vec<_> = roots.iter().filter_map(|root| mutation_field(&root.name)).collect();
    fields.truncate(plan::MUTATIONS_MAX);
    let class = |operation| rest::class_of(operation).unwrap_or(Class::Writes);
    let mut requests: Vec<_> = fields.iter().map(|field| (field.audit_route(), class(field.operation))).collect();
    if requests.is_empty() {
        requests.push((Some(rest::PATH), Class::Writes));
    }
    for (route, class) in requests {
        if let Err(error) = run.charge(class) {
            rejection = Rejection::Denied(error);
        }
        let code = if let Rejection::Denied(error) = &rejection { error.code() } else { ErrorCode::InvalidRequest };
        run.record_rejected(route, code);
    }
    rejection
}

impl Prepared {
    /// Runs a query or a mutation.
    pub(crate) async fn execute(self) -> Result<Outcome, Rejection> {
        let Self { kind, run, request, roots, reservation: _reservation } = self;
        let is_mutation = kind == OperationType::Mutation;
        let revocations = run.api.gateway.revocations();
        if !is_mutation {
            revocations
                .check(&run.client.identity, Decides::Gateway)
                .await
                .map_err(|it| Rejection::Denied(it.into()))?;
        }
        if let Err(rejection) = check_guest(&run, &roots).await {
            return Err(if is_mutation { reject_mutation(&run, &roots, rejection) } else { rejection });
        }
        let (response, impact) = impact::observe(|| Box::pin(run.api.schema.execute(attach(request, &run)))).await;
        let is_valid = run.state().is_valid;
        if !is_valid {
            let rejection = Rejection::Invalid(response.errors);
            return Err(if is_mutation { reject_mutation(&run, &roots, rejection) } else { rejection });
        }
        if is_mutation {
            record_skipped(&run, &roots);
        } else {
            // The token may have been revoked while the shards were read.
            revocations
                .check(&run.client.identity, Decides::Gateway)
                .await
                .map_err(|it| Rejection::Denied(it.into()))?;
        }
        Ok(finish(&run, &roots, response, impact))
    }

    /// Runs a subscription. It has failed once an outcome has no data.
    pub(crate) fn subscribe(self) -> BoxStream<'static, Outcome> {
        let opened = async move {
            let checked = check_guest(&self.run, &self.roots).await;
            match checked {
                Ok(()) => self.outcomes(),
                Err(rejection) => stream::iter([rejection.into_outcome(&self.run)]).boxed(),
            }
        };
        stream::once(opened).flatten().boxed()
    }

    fn outcomes(self) -> BoxStream<'static, Outcome> {
        let Self { run, request, roots, reservation, .. } = self;
        let responses = run.api.schema.execute_stream(attach(request, &run));
        let outcomes = responses.map(move |response| {
            let _held_until_the_end = &reservation;
            let is_valid = run.state().is_valid;
            if is_valid {
                finish(&run, &roots, response, Impact::None)
            } else {
                Rejection::Invalid(response.errors).into_outcome(&run)
            }
        });
        outcomes.boxed()
    }
}

/// Rejects a guest's operation with a root field of the schema that the table of guests' access does not list. A listed field is
/// checked when it runs, as the operation that it counts as.
async fn check_guest(run: &Run, roots: &[Node]) -> Result<(), Rejection> {
    if roots.iter().all(|root| !root.is_in_schema() || guest_access::of_field(&root.name).is_some()) {
        return Ok(());
    }
    run.actor().refuse_guest().await.map_err(|refusal| Rejection::Denied(refusal.into()))
}

fn attach(request: Request, run: &Arc<Run>) -> Request {
    request.data(Arc::clone(run)).data(Arc::new(Loaders::new(run)))
}

/// Records the mutation fields whose arguments the executor rejected without calling their resolver.
fn record_skipped(run: &Run, roots: &[Node]) {
    let begun = std::mem::take(&mut run.state().begun);
    let skipped = roots.iter().filter(|root| !begun.contains(&root.key));
    for field in skipped.filter_map(|root| mutation_field(&root.name)) {
        let charged = rest::class_of(field.operation).and_then(|class| run.charge(class));
        run.record_rejected(
            field.audit_route(),
            charged.map_or_else(|error| error.code(), |()| ErrorCode::InvalidRequest),
        );
    }
}

fn finish(run: &Run, roots: &[Node], response: Response, impact: Impact) -> Outcome {
    let size = run.end_result();
    let (data, errors, reservation) = match size.overflow {
        Some(overflow) => (None, vec![failure::of_operation(overflow)], None),
        None => (plan::complete(roots, response.data), response.errors, Some(size.reservation)),
    };
    let errors: Vec<_> = errors.into_iter().map(|error| failure::after(error, impact)).collect();
    let errors = failure::render(&errors, run.client.trace, run.api.gateway.now());
    Outcome { data: Some(data.unwrap_or(Value::Null)), errors, reservation }
}
