//! Route for creating several accounts in one request.
//!
//! Owns: `POST /v1/users/batch`, and the check that the caller is an admin.
//! Must not know: how an account is created.
//! Invariants: the response has one result per item, in the order of the request. The body can contain passwords, so the audit
//! log has no hash of it.

use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::parse::body::read_with;
use crate::parse::extract::{Caller, UserPath, idempotency_key};
use crate::parse::input::text;
use crate::parse::read::{FromJson, Members, Wrong, request};
use crate::parse::values::{Bounded, List};
use crate::routes::accounts::values::NewPasswordText;
use crate::routes::batch::{BatchRequest, Invalid, Item};
use crate::routes::integrations::tasks::{self, CallbackUrl};
use crate::routes::operation::{Key, Operation, PROGRAM_READ, UNCHANGED, Verb, WRITE, body, located, success};
use crate::routes::respond::json_done;
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use messenger_admission::rates::Class;
use messenger_base::api::error::{AnyProblem, ApiError, FieldError, Problem};
use messenger_base::api::schema::inline_schema;
use messenger_base::api::view::{TaskView, UserView};
use messenger_base::auth::Identity;
use messenger_identity::accounts::flows::batch::{self, BatchItem, BatchUser, TASK_ITEMS_MAX};
use messenger_proto::accounts::ServerRole;
use messenger_proto::error::{ErrorCode as E, Refusal};
use messenger_proto::ids::UserId;
use messenger_proto::limits::PROFILE_NAME_MAX;
use messenger_proto::message_batch::BATCH_ITEMS_MAX;
use messenger_proto::request::Replied;
use messenger_router::impact;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::users::names::{Email, Password, Username};
use schemars::{JsonSchema, json_schema};
use serde::Serialize;
use serde_json::json;
use serde_json::value::RawValue;
use std::time::Duration;
use tokio::time::Instant;

/// A synchronous batch starts no further item after this time.
const BATCH_WITHIN: Duration = Duration::from_secs(25);
/// The maximum length of the error that a task stores for an invalid item, in bytes.
const STORED_DETAIL_MAX: usize = 128;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/users/batch",
        handler: |method| on(method, create),
        id: "createUsers",
        tag: "accounts",
        summary: "Create a batch of users",
        about: "Creates up to 100 accounts and returns the result of each item. Requires the admin role. With `async`, \
            a task creates up to 10,000 accounts without passwords, and writes the result of each item to its output. \
            Repeating an item with the same `idempotency_key` returns the same user. The `Idempotency-Key` header \
            identifies the task of an asynchronous batch.",
        key: Key::Honoured,
        body: body::<UserBatch>(|| json!({ "items": [{ "idempotency_key": "employee-17", "username": "ann" }] })),
        successes: &[
            located::<TaskView>(202, "The task of an asynchronous batch."),
            success::<UserResults>(207, "The result of each item. Check each `status`."),
        ],
        errors: &[E::Forbidden, E::QuotaExceeded],
        ..WRITE
    },
    Operation {
        path: "/v1/users/batch",
        handler: |method| on(method, user_named_batch),
        id: "getUserNamedBatch",
        tag: "users",
        summary: "Retrieve the user whose id is batch",
        about: "`batch` is a valid user id, so this request behaves like `GET /v1/users/{user_id}`.",
        successes: &[success::<UserView>(200, "The user."), UNCHANGED],
        errors: &[E::NotFound],
        ..PROGRAM_READ
    },
];

request! {
    /// The accounts to create.
    struct UserBatch {
        /// Up to 100 items, or up to 10,000 with `async`.
        items: List<Item<NewUser>, 1, TASK_ITEMS_MAX>,
        /// Create the accounts in a background task. The default is false.
        r#async: Option<bool>,
        callback_url: Option<CallbackUrl>,
    }
}

request! {
    /// An account to create.
    #[schemars(rename = "BatchUser")]
    struct NewUser {
        idempotency_key: IdempotencyKey,
        username: Username,
        email: Option<Email>,
        /// Whether the address is known to belong to the user. A verified address can reset the password.
        email_verified: Option<bool>,
        /// Not accepted with `async`.
        password: Option<NewPasswordText>,
        display_name: Option<Bounded<PROFILE_NAME_MAX>>,
        first_name: Option<Bounded<PROFILE_NAME_MAX>>,
        last_name: Option<Bounded<PROFILE_NAME_MAX>>,
        role: Option<GrantedRole>,
    }
}

/// A role that an admin can grant. Only an operator can create an admin.
#[derive(Debug, Clone, Copy, PartialEq)]
struct GrantedRole(ServerRole);

impl FromJson for GrantedRole {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let role = ServerRole::parse(&text(value)?).filter(|role| *role < ServerRole::Admin);
        role.map(Self).ok_or_else(|| "must be one of user, moderator".into())
    }
}

impl JsonSchema for GrantedRole {
    inline_schema!("GrantedRole", _generator => json_schema!({ "type": "string", "enum": ["user", "moderator"] }));
}

impl NewUser {
    fn split(self) -> (BatchUser, Option<Password>) {
        let name = |name: Option<Bounded<PROFILE_NAME_MAX>>| name.map(|Bounded(name)| name);
        let user = BatchUser {
            key: self.idempotency_key.as_str().to_owned(),
            username: self.username.shown().to_owned(),
            email: self.email.map(|email| email.as_str().to_owned()),
            email_verified: self.email_verified.unwrap_or_default(),
            role: self.role.map_or(ServerRole::User, |GrantedRole(role)| role),
            display_name: name(self.display_name),
            first_name: name(self.first_name),
            last_name: name(self.last_name),
        };
        (user, self.password.map(|NewPasswordText(password)| password))
    }
}

/// The results of a batch of users.
#[derive(Serialize, JsonSchema)]
struct UserResults<'a> {
    /// One result per item, in the order of the request.
    items: Vec<UserResult<'a>>,
    succeeded: u32,
    failed: u32,
}

/// The result of one user of a batch. It has either `user_id` or `error`.
#[derive(Serialize, JsonSchema)]
struct UserResult<'a> {
    /// The position of the item in the request, from 0.
    index: u32,
    /// 201, or the status of the error.
    status: u16,
    /// Whether an earlier request with the same key created the account.
    replayed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "UserId")]
    user_id: Option<&'a UserId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Problem")]
    error: Option<AnyProblem<'a>>,
}

/// Rejects a caller who is not an admin. The account decides, so a revoked role takes effect before the token expires.
pub(crate) async fn require_admin(state: &GatewayState, who: &Identity) -> Result<(), ApiError> {
    Ok(state.accounts()?.require_admin(&who.user).await?)
}

/// `POST /v1/users/batch`
async fn create(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    if let Some(gathered) = request.extensions().get::<Gathered>() {
        gathered.conceal();
    }
    let (batch, key) = (BatchRequest::of(&state, &request), idempotency_key(request.headers()));
    let (UserBatch { items: List(items), r#async, callback_url }, key) =
        read_with(&state, request, |object| UserBatch::take(object).zip(object.beside(key))).await?;
    require_admin(&state, &who).await?;
    let cost = (&*who, Class::Writes, items.len().min(BATCH_ITEMS_MAX));
    if r#async == Some(true) {
        let items: Vec<BatchItem> = items.into_iter().map(stored).collect();
        let new = batch::new_task(&items, tasks::callback_url(&state, &who, callback_url).await?);
        let begin = async {
            let created = messenger_service::tasks::begin(state.actor(&who), key.as_ref(), new).await?;
            tasks::accepted(&state, created)
        };
        return Ok(batch.charged(&state, cost, begin).await);
    }
    if items.len() > BATCH_ITEMS_MAX {
        return Err(ApiError::field(
            "items",
            format!("must have at most {BATCH_ITEMS_MAX} elements unless async is true"),
        ));
    }
    if callback_url.is_some() {
        return Err(ApiError::field("callback_url", "is accepted only if async is true"));
    }
    Ok(batch.charged(&state, cost, create_all(&state, &who, &batch, items)).await)
}

/// Converts an item to its form in a task's input.
fn stored(item: Item<NewUser>) -> BatchItem {
    let (code, mut detail) = match item.valid().map(NewUser::split) {
        Ok((user, None)) => return BatchItem::Valid(user),
        // The input is replicated and stored, and hashing thousands of passwords first would take minutes.
        Ok((_, Some(_))) => (E::InvalidRequest, "password is not accepted if async is true".to_owned()),
        Err(Invalid { code, fields }) => {
            (code, fields.first().map(|FieldError { field, message }| format!("{field} {message}")).unwrap_or_default())
        }
    };
    detail.truncate(detail.floor_char_boundary(STORED_DETAIL_MAX));
    BatchItem::Invalid(Refusal::new(code, detail))
}

async fn create_one(
    state: &GatewayState,
    admin: &Identity,
    item: Item<NewUser>,
    last_start: Instant,
) -> Result<Replied<UserId>, ApiError> {
    let (user, password) = item.valid()?.split();
    if Instant::now() >= last_start {
        return Err(ApiError::new(
            E::Unavailable,
            "The batch ran out of time before this item. Retry with the same key.",
        ));
    }
    Ok(state.accounts()?.create_batched(&admin.user, user, password).await?)
}

/// Creates the accounts one at a time, so that the first of two items with the same name succeeds.
async fn create_all(
    state: &GatewayState,
    admin: &Identity,
    batch: &BatchRequest,
    items: Vec<Item<NewUser>>,
) -> Result<Response, ApiError> {
    let (mut results, last_start) = (Vec::with_capacity(items.len()), Instant::now() + BATCH_WITHIN);
    for item in items {
        results.push(impact::guard(|| create_one(state, admin, item, last_start)).await);
    }
    let mut view = UserResults { items: Vec::new(), succeeded: 0, failed: 0 };
    for (index, result) in (0..).zip(&results) {
        view.items.push(match result {
            Ok(Replied { replayed, body }) => {
                view.succeeded += 1;
                UserResult { index, status: 201, replayed: *replayed, user_id: Some(body), error: None }
            }
            Err(error) => {
                view.failed += 1;
                let (status, error) = (error.code().status(), Some(batch.problem(error)));
                UserResult { index, status, replayed: false, user_id: None, error }
            }
        });
    }
    json_done(state, StatusCode::MULTI_STATUS, &view, 64 + 256 * results.len())
}

/// `GET /v1/users/batch`
async fn user_named_batch(
    state: State<GatewayState>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let user = UserId::new("batch").map_err(ApiError::internal)?;
    crate::routes::users::profiles::one(state, caller, UserPath::of(&user), headers).await
}
