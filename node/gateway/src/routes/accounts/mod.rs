//! Routes for accounts: registration, signing in, and going on with that.
//!
//! Owns: `/v1/auth/register`, `login` and `refresh`.
//! Must not know: how passwords and tokens are made, or what is stored.
//! Invariants: only the outcome of these requests is recorded, and only registration reveals whether a name exists.

pub(crate) mod access;
pub(crate) mod asset_links;
pub(crate) mod attempts;
pub(crate) mod credentials;
pub(crate) mod deletion;
pub(crate) mod factors;
pub(crate) mod identities;
pub(crate) mod provider_logout;
pub(crate) mod providers;
pub(crate) mod second_step;
pub(crate) mod sessions;
pub(crate) mod user_batch;
pub(super) mod values;

use super::operation::{Key, Operation, SIGN_IN, body, success};
use super::respond::{json_done, replayed};
use crate::GatewayState;
use crate::parse::body::read_body;
use crate::parse::extract::idempotency_key;
use crate::parse::read::{OneOf, request};
use crate::parse::values::Bounded;
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use messenger_admission::rates::Class;
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::api::view::UserView;
use messenger_identity::accounts::flows::{AccountContext, Admitted, Applicant, Login, NewDevice};
use messenger_identity::organization::ldap::sign_in::{PasswordAttempt, SignInName};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::DeviceId;
use messenger_proto::profile::Profile;
use messenger_service::users::names::{Email, Username};
use messenger_service::users::profiles;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use values::{NewPasswordText, PasswordText};

/// Bytes of what a client calls its device's type or platform.
const WORD_MAX: usize = 64;
/// Bytes of a token or a code that is handed back.
const TOKEN_MAX: usize = 1_024;
/// Bytes of a name that others read.
const NAME_MAX: usize = 256;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/auth/register",
        handler: |method| on(method, register),
        id: "register",
        summary: "Create an account",
        about: "Creates an account and signs in. The cluster's configuration determines whether registration is open \
            or requires an invitation. If the username or the address belongs to an imported account that no one has \
            claimed, the `errors` of `username_taken` or `email_taken` name the field `invitation`.",
        key: Key::Honoured,
        body: body::<Registration>(|| json!({ "username": "ann", "password": "correct horse battery" })),
        successes: &[success::<SignedInView>(201, "The account was created and the device is signed in.")],
        errors: &[
            E::Forbidden,
            E::UsernameTaken,
            E::EmailTaken,
            E::RegistrationClosed,
            E::InvalidInvitation,
            E::Suspended,
            E::TwoFactorRequired,
        ],
        ..SIGN_IN
    },
    Operation {
        path: "/v1/auth/login",
        handler: |method| on(method, login),
        id: "login",
        summary: "Sign in with a password",
        about: "Replaces any earlier session on the same device: its tokens are revoked and its connections are closed. The \
            device keeps its encryption keys. After `two_factor_required`, continue with `POST /v1/auth/two-factor`. With an \
            LDAP directory, the response can take up to three minutes while the user approves the sign-in, and each retry \
            requests another approval.",
        body: body::<Credentials>(|| json!({ "username": "ann", "password": "correct horse battery" })),
        successes: &[success::<SignedInView>(200, "The device is signed in.")],
        errors: &[E::WrongCredentials, E::Forbidden, E::Suspended, E::TwoFactorRequired, E::ProviderUnavailable],
        ..SIGN_IN
    },
    Operation {
        path: "/v1/auth/refresh",
        handler: |method| on(method, refresh),
        // A refresh token cannot be guessed, and sign-in attempts from the same address must not block it.
        limit: Class::Writes,
        id: "refreshToken",
        summary: "Refresh an access token",
        about: "A refresh token stays valid until a token that was issued for it is used, so a request \
            whose response was lost can be repeated. Any later reuse signs the device out, because the token \
            may have been stolen.",
        body: body::<Refreshing>(|| json!({ "refresh_token": "mrt_CAESIQ" })),
        successes: &[success::<SignedInView>(200, "The new tokens.")],
        errors: &[E::InvalidRefreshToken, E::Suspended],
        ..SIGN_IN
    },
];

/// What names an account.
const NAMES: OneOf = OneOf { names: &["username", "email"], usual: "username" };

request! {
    /// The details of a new account.
    struct Registration {
        /// 2 to 32 characters: letters and digits of any script, `.`, `_` and `-`. Must be unique, ignoring case.
        username: Username,
        /// The address that receives password reset codes, once it is verified.
        email: Option<Email>,
        password: NewPasswordText,
        /// The code of an admin's invite, or an invitation from `messenger user invite`.
        invitation: Option<Bounded<TOKEN_MAX>>,
        display_name: Option<Bounded<NAME_MAX>>,
        first_name: Option<Bounded<NAME_MAX>>,
        last_name: Option<Bounded<NAME_MAX>>,
        /// Generated if omitted.
        device_id: Option<DeviceId>,
        /// For example, `mobile`.
        device_type: Option<Bounded<WORD_MAX>>,
        /// For example, `ios`.
        platform: Option<Bounded<WORD_MAX>>,
    }
}

request! {
    /// The credentials for signing in with a password.
    struct Credentials {
        /// A username or an email address. With an LDAP directory, also any name by which the directory finds the user.
        username: Option<SignInName>,
        email: Option<SignInName>,
        password: PasswordText,
        /// Generated if omitted. A device that has signed in before keeps its id.
        device_id: Option<DeviceId>,
        /// The `device_token` from an earlier sign-in of this client. With it, the client can sign in even while failed attempts
        /// by others have exhausted the account's rate limit. An invalid token is ignored.
        device_token: Option<Bounded<TOKEN_MAX>>,
        /// For example, `mobile`.
        device_type: Option<Bounded<WORD_MAX>>,
        /// For example, `ios`.
        platform: Option<Bounded<WORD_MAX>>,
    }
    one_of NAMES;
}

request! {
    /// The refresh token to exchange.
    struct Refreshing { refresh_token: Bounded<TOKEN_MAX> }
}

/// The result of a sign-in or a token refresh.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SignedIn")]
struct SignedInView<'a> {
    /// The bearer token for all other requests.
    access_token: &'a str,
    /// A single-use token for obtaining the next access token.
    refresh_token: &'a str,
    /// The lifetime of the access token, in seconds.
    expires_in: u64,
    /// The signed-in device. Matches the token's `did` claim.
    device_id: &'a DeviceId,
    /// Returned by a registration or a sign-in with a password. Keep it after signing out, and send it with the next sign-in. It
    /// grants no access.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    device_token: Option<&'a str>,
    user: UserView<'a>,
}

fn text<const MAX: usize>(text: Option<Bounded<MAX>>) -> Option<String> {
    text.and_then(|Bounded(text)| profiles::tidy(&text))
}

/// Rejects a device id that no sign-in may have.
fn unreserved(id: Option<DeviceId>) -> Result<Option<DeviceId>, ApiError> {
    if id.as_ref().is_some_and(DeviceId::is_backup) {
        return Err(ApiError::field("device_id", "is reserved for the backup device"));
    }
    Ok(id)
}

fn device(
    id: Option<DeviceId>,
    device_type: Option<Bounded<WORD_MAX>>,
    platform: Option<Bounded<WORD_MAX>>,
) -> Result<NewDevice, ApiError> {
    let drawn = || DeviceId::new(&format!("d{:016x}", rand::random::<u64>())).map_err(ApiError::internal);
    Ok(NewDevice {
        id: unreserved(id)?.map_or_else(drawn, Ok)?,
        device_type: text(device_type),
        platform: text(platform),
        provider: None,
    })
}

/// One of them is there, as the body was read.
fn named<T>(username: Option<T>, email: Option<T>) -> Result<T, ApiError> {
    username.or(email).ok_or_else(|| ApiError::internal("request body has neither a username nor an email address"))
}

impl<'a> SignedInView<'a> {
    fn of(admitted: &'a Admitted, profile: &'a Profile) -> Self {
        Self {
            access_token: &admitted.access.token,
            refresh_token: &admitted.refresh,
            expires_in: admitted.access.lifetime.as_secs(),
            device_id: &admitted.device,
            device_token: admitted.device_token.as_deref(),
            user: UserView::of(&admitted.user, profile, None),
        }
    }

    fn size_hint(&self) -> usize {
        1_024 + self.user.size_hint()
    }
}

async fn signed_in(
    state: &GatewayState,
    context: AccountContext<'_>,
    status: StatusCode,
    admitted: &Admitted,
) -> Result<Response, ApiError> {
    let profile = context.profile_of(admitted).await?;
    let view = SignedInView::of(admitted, &profile);
    json_done(state, status, &view, view.size_hint())
}

/// The error of a registration. If the name is that of an unclaimed imported account, it explains how to claim the account.
async fn explained(context: AccountContext<'_>, error: ApiError, applicant: &Applicant) -> ApiError {
    let login = match (error.code(), &applicant.email) {
        (E::UsernameTaken, _) => Login::Username(applicant.username.clone()),
        (E::EmailTaken, Some(email)) => Login::Email(email.clone()),
        _ => return error,
    };
    if !context.is_unclaimed(&login).await.unwrap_or_default() {
        return error;
    }
    let detail = "An imported account has this username or email address. If the account is yours, do not register: open \
        your personal link, or ask an admin for one.";
    ApiError::new(error.code(), detail).and_field(FieldError::new("invitation", "cannot claim an imported account"))
}

/// `POST /v1/auth/register`
async fn register(State(state): State<GatewayState>, request: Request) -> Result<Response, ApiError> {
    let context = state.accounts()?;
    let key = idempotency_key(request.headers()).map_err(|error| ApiError::fields(vec![error]))?;
    let language = crate::routes::notifications::mail::accepted_language(request.headers());
    let asked: Registration = read_body(&state, request).await?;
    let Registration { username, email, password: NewPasswordText(password), invitation, .. } = asked;
    let device = device(asked.device_id, asked.device_type, asked.platform)?;
    context.require_password_sign_in()?;
    attempts::registration(&state, &username).await?;
    let permit = context.registration_permit(invitation.as_ref().map(|Bounded(text)| text.as_str())).await?;
    let name = |text: Option<Bounded<NAME_MAX>>| self::text(text).map(profiles::name);
    let profile = Profile {
        display_name: name(asked.display_name),
        first_name: name(asked.first_name),
        last_name: name(asked.last_name),
        ..Profile::default()
    };
    let language = language.map(|language| language.tag);
    let applicant = Applicant { username, email, password, profile, language, device };
    match context.register(&permit, key.as_ref(), &applicant).await {
        Ok(done) => Ok(replayed(signed_in(&state, context, StatusCode::CREATED, &done.body).await?, done.replayed)),
        Err(error) => Err(explained(context, error, &applicant).await),
    }
}

/// `POST /v1/auth/login`
async fn login(State(state): State<GatewayState>, request: Request) -> Result<Response, ApiError> {
    let context = state.accounts()?;
    let Credentials {
        username,
        email,
        password: PasswordText(password),
        device_id,
        device_token,
        device_type,
        platform,
    } = read_body(&state, request).await?;
    let field = if username.is_some() { "username" } else { "email" };
    let (name, device) = (named(username, email)?, device(device_id, device_type, platform)?);
    if let Some(complaint) = name.complaint(context) {
        return Err(ApiError::field(field, complaint));
    }
    let attempt = Box::pin(PasswordAttempt::begin(context, &name)).await?;
    // The directory has separate timeouts, so each step that follows a request to it has a new deadline.
    let context = state.accounts()?;
    let device_token = device_token.as_ref().map(|Bounded(token)| token.as_str());
    let client = attempts::Client { device: Some(&device.id), device_token };
    attempts::password(&state, context, attempt.candidate(), client).await?;
    let authenticated = Box::pin(attempt.authenticate(context, password)).await?;
    let context = state.accounts()?;
    let admitted = context.sign_in(authenticated, device).await?;
    signed_in(&state, context, StatusCode::OK, &admitted).await
}

/// `POST /v1/auth/refresh`
async fn refresh(State(state): State<GatewayState>, request: Request) -> Result<Response, ApiError> {
    let context = state.accounts()?;
    let Refreshing { refresh_token: Bounded(token) } = read_body(&state, request).await?;
    let admitted = context.refresh(&token).await?;
    signed_in(&state, context, StatusCode::OK, &admitted).await
}
