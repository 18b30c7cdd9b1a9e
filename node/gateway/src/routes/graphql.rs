//! The route of the GraphQL API, and the rules that its fields share with REST operations.
//!
//! Owns: the description of `/v1/graphql`; authenticating its requests; applying a REST operation's scope and rate limit to
//! a field.
//! Must not know: the GraphQL language or schema. The `messenger-graphql` crate supplies the handler.
//! Invariants: a field takes its scope and its rate limit class from the route table, so the two APIs cannot differ.

mod shared;

pub use shared::{
    MessageFilter, Page, create_thread, edit_message, filter_threads, list_channels, list_participants, list_threads,
    search_messages, search_users,
};

use super::operation::{Access, Operation, PROGRAM_READ, Verb, bare, body, parameter, success};
use super::{closed, respond};
use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::middleware::authority::{Authority, CheckAfterBody};
use crate::middleware::limited::{check_guest, check_scope, peer_of};
use crate::middleware::programs;
use crate::parse::extract::{Params, bearer_of, idempotency_key, json_body};
use axum::extract::Request;
use axum::handler::Handler;
use axum::http::{Method, StatusCode, Uri};
use axum::response::Response;
use axum::routing::{MethodFilter, on};
use bytes::Bytes;
use messenger_admission::overload::Turn;
use messenger_admission::rates::{Charged, Class, Rates, Standing};
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::api::trace::TraceId;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode as E;
use messenger_service::actor::Actor;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::users::profiles;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// The path of the GraphQL API.
pub const PATH: &str = "/v1/graphql";

/// How long a request waits for its user's first profile to be created.
const INTRODUCED_WITHIN: Duration = Duration::from_millis(500);

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: PATH,
        access: Access::Later,
        id: "queryGraphql",
        tag: "realtime",
        summary: "Run a GraphQL query, or open a GraphQL WebSocket",
        about: "Runs a query; mutations require POST. A WebSocket upgrade with the subprotocol `graphql-transport-ws` \
            opens a connection for subscriptions, which can also authenticate in `connection_init`.",
        query: &[
            parameter::<String>("query", "The GraphQL document. Required, except for a WebSocket upgrade."),
            parameter::<String>("operationName", "The operation to run, if the document has several."),
            parameter::<String>("variables", "The values of the operation's variables, as a JSON object."),
            parameter::<String>("extensions", "A JSON object. Ignored."),
        ],
        successes: &[success::<GraphqlResponse>(200, RESULT), bare(101, "The connection was upgraded to a WebSocket.")],
        errors: &[E::Forbidden, E::MethodNotAllowed],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Post,
        path: PATH,
        access: Access::Later,
        id: "executeGraphql",
        tag: "realtime",
        summary: "Run a GraphQL query or mutation",
        about: "Each field requires the scope, and counts toward the rate limit, of the equivalent REST operation.",
        body: body::<GraphqlRequest>(|| json!({ "query": "{ me { id username } }" })),
        successes: &[success::<GraphqlResponse>(200, RESULT)],
        ..PROGRAM_READ
    },
];

const RESULT: &str = "The result. Errors are listed in `errors`, each with its code in `extensions.code`.";

/// A GraphQL request.
#[derive(JsonSchema, serde::Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct GraphqlRequest {
    /// The GraphQL document.
    pub query: String,
    /// The operation to run, if the document has several.
    pub operation_name: Option<String>,
    /// The values of the operation's variables.
    pub variables: Option<Map<String, Value>>,
    /// Ignored.
    pub extensions: Option<Map<String, Value>>,
}

/// A GraphQL response.
#[derive(JsonSchema, Serialize)]
#[schemars(extend("additionalProperties" = true))]
struct GraphqlResponse {
    /// The result. Absent if the operation was rejected before it ran.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<AnyObject>")]
    data: Option<Value>,
    /// The errors, if there are any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(default, with = "Vec<AnyObject>")]
    errors: Vec<Value>,
}

#[derive(JsonSchema)]
#[schemars(inline, extend("additionalProperties" = true))]
struct AnyObject {}

/// The route, with the handler of GET and POST.
pub fn route<H, T>(handler: H) -> axum::Router<GatewayState>
where
    H: Handler<T, GatewayState>,
    T: 'static,
{
    axum::Router::new().route(PATH, closed(PATH, on(MethodFilter::GET.or(MethodFilter::POST), handler)))
}

/// An authenticated client.
#[derive(Debug, Clone)]
pub struct Client {
    /// The token's identity, or that of the user whom an API key acts for.
    pub identity: Arc<Identity>,
    /// The client's address.
    pub address: Option<IpAddr>,
    /// The trace id of the request.
    pub trace: TraceId,
    /// The request's `Idempotency-Key` header.
    pub key: Result<Option<IdempotencyKey>, FieldError>,
}

/// The gateway's record of a request, which is written when the response is sent.
#[derive(Debug)]
pub struct RequestRecord(Option<Gathered>);

impl RequestRecord {
    /// The record of a request for [`PATH`].
    #[must_use]
    pub fn of(request: &Request) -> Self {
        let gathered = request.extensions().get::<Gathered>().cloned();
        if let Some(gathered) = &gathered {
            gathered.routed(PATH, PATH);
        }
        Self(gathered)
    }

    /// Sets the record's error code, for a response that is not a problem document.
    pub fn rejected(&self, code: E) {
        if let Some(gathered) = &self.0 {
            gathered.rejected(code);
        }
    }

    /// Discards the record, because the caller records each mutation itself.
    pub fn discard(&self) {
        if let Some(gathered) = &self.0 {
            gathered.discard();
        }
    }
}

/// Authenticates an HTTP request, charges it as one read, and then reads its parameters. Also returns the body of a POST.
/// Sets `standing` to the tightest rate limit, even if the request is rejected.
///
/// # Errors
/// The token is invalid, a rate limit is exceeded, or the request is malformed.
pub async fn read(
    state: &GatewayState,
    mut request: Request,
    standing: &mut Option<Standing>,
) -> Result<(Client, GraphqlRequest, Bytes), ApiError> {
    let mut note = |charged: Charged| {
        *standing = Standing::tighter(standing.take(), charged.standing);
        charged.outcome
    };
    let address = state.rates().client_address(peer_of(&request), request.headers());
    state.rates().pace(Class::Reads, None, address).await;
    note(state.rates().charge_address(Class::Reads, address))?;
    let trace = request.extensions().get::<TraceId>().copied().unwrap_or_else(TraceId::random);
    let gathered = request.extensions().get::<Gathered>().cloned();
    let headers = request.headers();
    let identity = state.bearers().identify(bearer_of(headers), address).await?;
    let identity = programs::acting(state, identity, headers, None).await?;
    if let Some(gathered) = gathered {
        gathered.identified(&identity);
    }
    state.rates().pace(Class::Reads, Some(&identity), None).await;
    note(state.rates().charge_identity(Class::Reads, &identity))?;
    let client = Client { identity, address, trace, key: idempotency_key(headers) };
    if *request.method() != Method::POST {
        return Ok((client, from_query(request.uri())?, Bytes::new()));
    }
    CheckAfterBody::add_for_key(&mut request, &client.identity);
    let body = json_body(state, request).await?;
    Ok((client, from_body(&body)?, body))
}

/// Parses a request that is written as JSON.
///
/// # Errors
/// It is not a JSON object of the expected shape.
pub fn from_body(body: &[u8]) -> Result<GraphqlRequest, ApiError> {
    // This bounds the nesting and rejects arrays, which serde would accept as a struct.
    crate::parse::input::Object::parse(body)?;
    let detail = "The request must have a string `query`. `operationName` must be a string, and `variables` and \
        `extensions` must be objects.";
    serde_json::from_slice(body).map_err(|_| ApiError::new(E::InvalidRequest, detail))
}

fn from_query(uri: &Uri) -> Result<GraphqlRequest, ApiError> {
    let mut params = Params::of(uri)?;
    let mut object = |name| {
        let read = |text: &str| match serde_json::from_str::<Option<Map<String, Value>>>(text) {
            Ok(object) if !crate::parse::input::too_deep(text.as_bytes()) => Ok(object),
            _ => Err("must be a JSON object".into()),
        };
        params.take(name, read).flatten()
    };
    let (variables, extensions) = (object("variables"), object("extensions"));
    let operation_name = params.take("operationName", |text| Ok(text.to_owned())).filter(|name| !name.is_empty());
    let query = params.take("query", |text| Ok(text.to_owned()));
    let query = params.required("query", query).unwrap_or_default();
    params.finish()?;
    Ok(GraphqlRequest { query, operation_name, variables, extensions })
}

fn operation(id: &str) -> Result<&'static Operation, ApiError> {
    super::all().find(|operation| operation.id == id).ok_or_else(|| ApiError::internal(format!("no operation {id}")))
}

/// The rate limit class of the REST operation `id`.
///
/// # Errors
/// There is no such operation.
pub fn class_of(id: &str) -> Result<Class, ApiError> {
    operation(id).map(|operation| operation.limit)
}

/// Charges one request to the client's rate limits.
#[must_use]
pub fn charge(state: &GatewayState, client: &Client, class: Class) -> Charged {
    state.rates().charge_frame(class, &client.identity, client.address)
}

/// Waits for the client's turn to run a request.
///
/// # Errors
/// The node is overloaded.
pub async fn enter(state: &GatewayState, client: &Client, class: Class) -> Result<Turn, ApiError> {
    crate::middleware::limited::enter(state, class, &client.identity).await
}

/// Checks that the client's token is not revoked and allows the REST operation `id`.
///
/// # Errors
/// The error that the REST operation would return.
pub async fn authorize(state: &GatewayState, client: &Client, id: &str) -> Result<(), ApiError> {
    let operation = operation(id)?;
    state.revocations().check(&client.identity, Authority::of(operation).0).await?;
    let identity = &client.identity;
    check_scope(identity, operation)?;
    check_guest(state, identity, operation).await?;
    if state.revocations().take_unknown(identity) {
        Box::pin(profiles::introduce(actor(state, identity).within(INTRODUCED_WITHIN))).await;
    }
    Ok(())
}

/// The actor of a request that begins now.
#[must_use]
pub fn actor<'a>(state: &'a GatewayState, identity: &'a Identity) -> Actor<'a> {
    state.actor(identity)
}

/// The node's rate limits.
#[must_use]
pub fn rates(state: &GatewayState) -> &Rates {
    state.rates()
}

/// Builds a JSON response. A response to a mutation is sent even if too many large responses are unread.
///
/// # Errors
/// [`E::Overloaded`] if too many large responses are unread.
pub fn response(
    state: &GatewayState,
    status: StatusCode,
    body: &impl Serialize,
    has_effects: bool,
) -> Result<Response, ApiError> {
    if has_effects { respond::json_done(state, status, body, 1024) } else { respond::json(state, status, body, 1024) }
}
