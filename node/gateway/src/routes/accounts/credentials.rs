//! Routes for passwords and addresses of accounts.
//!
//! Owns: `/v1/auth/password…` and `/v1/auth/email…`.
//! Must not know: how codes and passwords are made, or mail is sent.
//! Invariants: whether there is an account is not said to who forgot its password.

use super::values::{NewPasswordText, PasswordText};
use super::{NAMES, TOKEN_MAX, attempts, named};
use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::parse::body::read_body;
use crate::parse::extract::Caller;
use crate::parse::read::request;
use crate::parse::values::Bounded;
use crate::routes::operation::{DONE, Operation, READ, SIGN_IN, Verb, WRITE, bare, body, success};
use crate::routes::respond::{json, no_content};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use messenger_admission::rates::Class;
use messenger_base::api::error::ApiError;
use messenger_identity::accounts::flows::Login;
use messenger_proto::error::ErrorCode as E;
use messenger_service::users::names::Email;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json as example;

/// How often a change of an account is tried while others change it.
const TRIES: usize = 4;

/// Does again what an account is read for, where something else changed the account meanwhile.
macro_rules! again {
    ($change:expr) => {{
        let mut tried = 1;
        loop {
            match $change.await {
                Err(refusal) if refusal.code == E::Conflict && tried < TRIES => tried += 1,
                done => break done,
            }
        }
    }};
}

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/auth/password/forgot",
        handler: |method| on(method, forgot),
        id: "forgotPassword",
        summary: "Request a password reset code",
        about: "Sends the code by email. The response is the same whether or not the account exists.",
        body: body::<Forgotten>(|| example!({ "email": "ann@example.com" })),
        successes: &[bare(202, "If the account exists and has a verified email address, a code will be sent.")],
        limit: Class::Codes,
        ..SIGN_IN
    },
    Operation {
        path: "/v1/auth/password/reset",
        handler: |method| on(method, reset),
        id: "resetPassword",
        summary: "Reset a password",
        about: "Sets a new password using a reset code, and signs out all devices.",
        body: body::<Resetting>(
            || example!({ "email": "ann@example.com", "code": "7K3D-0QXA-9MZT", "new_password": "correct horse battery" }),
        ),
        successes: DONE,
        errors: &[E::InvalidCode, E::Forbidden, E::Conflict],
        ..SIGN_IN
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/auth/password",
        handler: |method| on(method, change_password),
        id: "changePassword",
        tag: "accounts",
        summary: "Change your password",
        about: "Signs out all your other devices, and ends the access of apps and the credentials that your sessions created.",
        body: body::<PasswordChange>(
            || example!({ "current_password": "correct horse battery", "new_password": "staple battery horse" }),
        ),
        successes: DONE,
        errors: &[E::NotFound, E::WrongCredentials, E::Forbidden, E::Conflict],
        ..WRITE
    },
    Operation {
        path: "/v1/auth/email",
        handler: |method| on(method, email),
        id: "getEmail",
        tag: "accounts",
        summary: "Retrieve your email address",
        successes: &[success::<AddressView>(200, "The current address and the pending one, if any.")],
        errors: &[E::NotFound],
        ..READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/auth/email",
        handler: |method| on(method, change_email),
        id: "changeEmail",
        tag: "accounts",
        summary: "Change your email address",
        about: "Sends a verification code to the new address. A verified address stays in use until the new one is \
            verified. Submitting the same address again resends the code.",
        body: body::<EmailChange>(|| example!({ "email": "ann@example.com", "password": "correct horse battery" })),
        successes: &[bare(202, "A code will be sent if the cluster is configured to send email.")],
        errors: &[E::NotFound, E::EmailTaken, E::Conflict, E::WrongCredentials, E::Forbidden],
        limit: Class::Codes,
        ..WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/auth/email/verify",
        handler: |method| on(method, verify_email),
        id: "verifyEmail",
        tag: "accounts",
        summary: "Verify your email address",
        body: body::<CodeTyped>(|| example!({ "code": "7K3D-0QXA-9MZT" })),
        successes: DONE,
        errors: &[E::NotFound, E::InvalidCode, E::EmailTaken, E::Conflict],
        ..WRITE
    },
];

request! {
    /// The account whose password is to be reset.
    struct Forgotten { username: Option<Login>, email: Option<Login> }
    one_of NAMES;
}

request! {
    /// A reset code and the new password.
    struct Resetting {
        username: Option<Login>,
        email: Option<Login>,
        code: Bounded<TOKEN_MAX>,
        new_password: NewPasswordText,
    }
    one_of NAMES;
}

request! {
    /// The current password and the new password.
    struct PasswordChange { current_password: PasswordText, new_password: NewPasswordText }
}

request! {
    /// A new email address.
    struct EmailChange {
        email: Email,
        /// Required to change the address if the account has a password.
        password: Option<PasswordText>,
    }
}

request! {
    /// A verification code received by email.
    struct CodeTyped { code: Bounded<TOKEN_MAX> }
}

/// `POST /v1/auth/password/forgot`
async fn forgot(State(state): State<GatewayState>, request: Request) -> Result<Response, ApiError> {
    state.accounts()?;
    let Forgotten { username, email } = read_body(&state, request).await?;
    let login = named(username, email)?;
    // In the background, so that the response time does not reveal whether the account exists.
    let later = state.clone();
    messenger_erased::spawn(async move {
        let Ok(context) = later.accounts() else { return };
        if let Err(refusal) = again!(context.begin_reset(&login, true)) {
            tracing::warn!(%refusal, "failed to send a password reset code");
        }
    });
    Ok(accepted())
}

fn accepted() -> Response {
    let mut response = no_content();
    *response.status_mut() = StatusCode::ACCEPTED;
    response
}

/// `POST /v1/auth/password/reset`
async fn reset(State(state): State<GatewayState>, request: Request) -> Result<Response, ApiError> {
    let context = state.accounts()?;
    let Resetting { username, email, code: Bounded(code), new_password: NewPasswordText(new) } =
        read_body(&state, request).await?;
    let login = named(username, email)?;
    // Only the address is limited. A code has 60 bits, and a limit per account would let a stranger block the reset.
    context.reset(&login, &code, new).await?;
    Ok(no_content())
}

/// Nothing of a body with a secret is recorded.
pub(super) fn conceal(request: &Request) {
    if let Some(gathered) = request.extensions().get::<Gathered>() {
        gathered.conceal();
    }
}

/// `POST /v1/auth/password`
async fn change_password(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    conceal(&request);
    let context = state.accounts()?;
    let PasswordChange { current_password: PasswordText(current), new_password: NewPasswordText(new) } =
        read_body(&state, request).await?;
    attempts::confirmation(&state, &who.user).await?;
    context.change_password(&who, current, new).await?;
    Ok(no_content())
}

/// The email address of an account.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "EmailAddress")]
struct AddressView {
    /// `null` if the account has no address.
    email: Option<String>,
    verified: bool,
    /// The pending address, which replaces `email` once it is verified.
    next_email: Option<String>,
    /// Whether the cluster sends email. If it does not, addresses cannot be verified.
    can_verify: bool,
}

/// `GET /v1/auth/email`
async fn email(State(state): State<GatewayState>, Caller(who): Caller) -> Result<Response, ApiError> {
    let context = state.accounts()?;
    let (account, can_verify) = (context.account(&who.user).await?, context.accounts.mails());
    let verified = context.is_address_proven(&account).await?;
    let next_email = account.next_email.map(|next| next.email);
    let view = AddressView { email: account.email, verified, next_email, can_verify };
    json(&state, StatusCode::OK, &view, 512)
}

/// `POST /v1/auth/email`
async fn change_email(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    conceal(&request);
    let context = state.accounts()?;
    let EmailChange { email, password } = read_body(&state, request).await?;
    // Resending the code changes nothing, so it needs no password.
    if !context.is_latest_address(&who.user, &email).await? {
        attempts::confirmation(&state, &who.user).await?;
        context.confirm(&who, password.map(|PasswordText(password)| password)).await?;
    }
    // The directory may have taken longer than the deadline to check the password.
    let context = state.accounts()?;
    again!(context.change_email(&who, &email))?;
    again!(context.begin_verification(&who.user))?;
    Ok(accepted())
}

/// `POST /v1/auth/email/verify`
async fn verify_email(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    conceal(&request);
    let context = state.accounts()?;
    let CodeTyped { code: Bounded(code) } = read_body(&state, request).await?;
    again!(context.verify_email(&who, &code))?;
    Ok(no_content())
}
