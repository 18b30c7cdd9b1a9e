//! Accounts, for operators.
//!
//! Owns: `/admin/accounts`, listing, making and changing them, and `/admin/invitations`.
//! Must not know: how accounts are kept, or passwords hashed.
//! Invariants: no operator ever sees or sets a password: a code lets the person choose one.

use super::answer::{Problem, json, json_about, with_detail};
use super::auth::Named;
use super::routes::Route;
use super::{AdminContext, by_shard};
use axum::Json;
use axum::extract::rejection::JsonRejection;
use axum::extract::{RawPathParams, State};
use axum::http::Uri;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::auth::Role;
use messenger_base::config::Registration;
use messenger_base::operator_api::{
    AccountCode, AccountList, AccountRequest, AccountRow, DeletionRequest, GuestRequest, Invitation, InvitationRequest,
    KindRequest, RoleRequest,
};
use messenger_erased::Opaque;
use messenger_gateway::routing::{get, post};
use messenger_identity::accounts::flows::{AccountContext, Login, NewAccount, new_user};
use messenger_proto::account_kind::AccountKind;
use messenger_proto::accounts::{AccountsAnswer, AccountsQuery, ListedAccount, ServerRole};
use messenger_proto::error::ErrorCode;
use messenger_proto::guests::GuestTerms;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::profile::Profile;
use messenger_service::organization::guests;
use messenger_service::users::names::{Email, Username};
use messenger_service::users::profiles;

pub(super) const ROUTES: &[Route] = &[
    Route { path: "/admin/accounts", methods: || get(list).merge(post(create)), role: Role::Full, recorded: true },
    Route { path: "/admin/accounts/{account}/role", methods: || post(set_role), role: Role::Full, recorded: true },
    Route { path: "/admin/accounts/{account}/kind", methods: || post(set_kind), role: Role::Full, recorded: true },
    Route { path: "/admin/accounts/{account}/guest", methods: || post(make_guest), role: Role::Full, recorded: true },
    Route { path: "/admin/accounts/{account}/promote", methods: || post(promote), role: Role::Full, recorded: true },
    Route { path: "/admin/accounts/{account}/reset", methods: || post(reset), role: Role::Full, recorded: true },
    Route { path: "/admin/accounts/{account}/delete", methods: || post(delete), role: Role::Full, recorded: true },
    Route {
        path: "/admin/accounts/{account}/reset-two-factor",
        methods: || post(reset_two_factor),
        role: Role::Full,
        recorded: true,
    },
    Route { path: "/admin/invitations", methods: || post(invite), role: Role::Full, recorded: true },
];

/// The longest that an invitation is good: a year.
const INVITED_SECONDS_MAX: u64 = 366 * 86_400;

impl AdminContext {
    pub(super) fn accounts(&self) -> Result<AccountContext<'_>, Problem> {
        let detail = "Built-in accounts are not enabled: see [accounts] in the node configuration.";
        let accounts = self.accounts.as_ref().ok_or_else(|| ApiError::new(ErrorCode::NotFound, detail))?;
        Ok(AccountContext {
            accounts,
            router: &self.router,
            revocations: &self.revocations,
            deadline: Self::deadline(),
        })
    }
}

fn row(listed: ListedAccount) -> AccountRow {
    let ListedAccount { user, account, profile, suspended } = listed;
    AccountRow {
        user_id: user.to_string(),
        is_bot: account.is_bot(&profile),
        is_service: profile.is_service,
        username: profile.username.map(|name| name.text),
        display_name: profile.display_name.map(|name| name.text),
        role: account.role().as_str().to_owned(),
        is_guest: account.is_guest,
        guest_expires_at: account.guest_expires_at().map(Rfc3339),
        can_sign_in: account.has_sign_in_method(),
        deactivated_at: profile.deactivated_at.map(Rfc3339),
        email: account.email,
        email_verified: account.email_verified,
        created_at: Rfc3339(account.created_at),
        suspended,
    }
}

/// `GET /admin/accounts`
async fn list(State(context): State<Opaque<AdminContext>>, uri: Uri) -> Result<Response, Problem> {
    context.accounts()?;
    let ask =
        |after: Option<&str>, limit| Some(AccountsQuery { after: after.map(str::parse).transpose().ok()?, limit });
    let read =
        |page: AccountsAnswer| (page.accounts.into_iter().map(row).collect(), page.next.map(|user| user.to_string()));
    let (accounts, next_cursor) = by_shard::page(&context, &uri, ask, read).await?;
    json(&AccountList { accounts, next_cursor })
}

pub(super) fn body<T>(body: Result<Json<T>, JsonRejection>) -> Result<T, Problem> {
    let Json(body) = body.map_err(|error| ApiError::new(ErrorCode::InvalidRequest, error.body_text()))?;
    Ok(body)
}

fn role_of(text: &str) -> Result<ServerRole, ApiError> {
    ServerRole::parse(text).ok_or_else(|| ApiError::field("role", "must be one of user, moderator, admin"))
}

/// `POST /admin/accounts`
async fn create(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    request: Result<Json<AccountRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let accounts = context.accounts()?;
    let AccountRequest { username, email, display_name, role, bot, guest } = body(request)?;
    let username = Username::new(&username).map_err(|wrong| ApiError::field("username", wrong))?;
    let email = email.map(|email| Email::new(&email)).transpose();
    let email = email.map_err(|wrong| ApiError::field("email", wrong))?;
    let role = role.map_or(Ok(ServerRole::User), |role| role_of(&role))?;
    if guest && role != ServerRole::User {
        return Err(ApiError::field("role", "must be user for a guest").into());
    }
    let profile = if bot {
        profiles::of_bot(display_name.as_deref(), Some(&username))
    } else {
        Profile {
            display_name: display_name.and_then(|name| profiles::tidy(&name)).map(profiles::name),
            ..Profile::default()
        }
    };
    let user = new_user(rand::random());
    let login = Login::Username(username.clone());
    let new = NewAccount {
        user: user.clone(),
        username: Some(username),
        email: email.map(|email| (email, false)),
        password: None,
        identity: None,
        invitation: None,
        role,
        profile,
    };
    accounts.create_as(new, guest.then(GuestTerms::default)).await?;
    if bot || !accounts.may_set_password(&user).await? {
        return json_about(&user, &AccountCode { user_id: user.to_string(), code: String::new() });
    }
    code_of(&accounts, &login).await
}

/// A code for somebody to choose a password with.
async fn code_of(accounts: &AccountContext<'_>, login: &Login) -> Result<Response, Problem> {
    let code = accounts.begin_reset(login, false).await?;
    let code = code.ok_or_else(|| ApiError::new(ErrorCode::NotFound, "No account has this name."))?;
    json_about(&code.user, &AccountCode { user_id: code.user.to_string(), code: code.code })
}

/// The account that a path names, by its username or address.
fn login_of(params: &RawPathParams) -> Result<Login, Problem> {
    let text = params.iter().find(|(param, _)| *param == "account").map_or("", |(_, text)| text);
    Ok(Login::new(text).map_err(|wrong| ApiError::field("account", wrong))?)
}

/// `POST /admin/accounts/{account}/reset`
async fn reset(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    code_of(&context.accounts()?, &login_of(&params)?).await
}

/// `POST /admin/accounts/{account}/reset-two-factor`
async fn reset_two_factor(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let accounts = context.accounts()?;
    let user = accounts.user_of(&login_of(&params)?).await?;
    let user = user.ok_or_else(|| ApiError::new(ErrorCode::NotFound, "No account has this name."))?;
    accounts.reset_two_factor(&user).await?;
    json_about(&user, &row(accounts.listed(&user).await?))
}

/// `POST /admin/accounts/{account}/role`
async fn set_role(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    request: Result<Json<RoleRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let accounts = context.accounts()?;
    let role = role_of(&body(request)?.role)?;
    let listed = accounts.set_role(&login_of(&params)?, role).await?;
    json_about(&listed.user.clone(), &row(listed))
}

/// The user whose account a path names.
async fn owner_of(accounts: &AccountContext<'_>, params: &RawPathParams) -> Result<UserId, Problem> {
    let login = login_of(params)?;
    let user = accounts.user_of(&login).await?;
    Ok(user.ok_or_else(|| ApiError::new(ErrorCode::NotFound, "No account has this name."))?)
}

/// `POST /admin/accounts/{account}/kind`
async fn set_kind(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    request: Result<Json<KindRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let accounts = context.accounts()?;
    let kind = AccountKind::parse(&body(request)?.kind);
    let kind = kind.ok_or_else(|| ApiError::field("kind", "must be person or bot"))?;
    let user = owner_of(&accounts, &params).await?;
    accounts.set_kind(&user, kind).await?;
    let response = json_about(&user, &row(accounts.listed(&user).await?))?;
    Ok(with_detail(response, format!("kind={}", kind.as_str())))
}

/// `POST /admin/accounts/{account}/guest`
async fn make_guest(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    request: Result<Json<GuestRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let accounts = context.accounts()?;
    let expires_at = body(request)?.seconds.map(|seconds| Millis(context.now().0 + u64::from(seconds) * 1_000));
    let user = owner_of(&accounts, &params).await?;
    guests::make((accounts.router, accounts.revocations), &user, expires_at, accounts.deadline).await?;
    json_about(&user, &row(accounts.listed(&user).await?))
}

/// `POST /admin/accounts/{account}/promote`
async fn promote(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
) -> Result<Response, Problem> {
    let accounts = context.accounts()?;
    let user = owner_of(&accounts, &params).await?;
    guests::promote((accounts.router, accounts.revocations), &user, accounts.deadline).await?;
    json_about(&user, &row(accounts.listed(&user).await?))
}

/// `POST /admin/accounts/{account}/delete`
async fn delete(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    request: Result<Json<DeletionRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let user = context.accounts()?.user_of(&login_of(&params)?).await?;
    let user = user.ok_or_else(|| ApiError::new(ErrorCode::NotFound, "No account has this name."))?;
    super::users::delete(&context, &user, &body(request)?).await
}

/// Refuses an invitation that nobody could use.
fn check_invites(registration: Registration) -> Result<(), ApiError> {
    if registration != Registration::Closed {
        return Ok(());
    }
    let detail = "Invitations are not enabled: set registration = \"invitation\" under [accounts] on every node and \
                  restart the nodes one at a time, or create the account with `messenger user create`.";
    Err(ApiError::new(ErrorCode::RegistrationClosed, detail))
}

/// `POST /admin/invitations`
async fn invite(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    request: Result<Json<InvitationRequest>, JsonRejection>,
) -> Result<Response, Problem> {
    let accounts = context.accounts()?;
    let InvitationRequest { seconds } = body(request)?;
    check_invites(accounts.accounts.config().registration)?;
    if !(1..=INVITED_SECONDS_MAX).contains(&seconds) {
        return Err(ApiError::field("seconds", "must be 1 to 31,622,400 (one year)").into());
    }
    let now = context.now();
    let expires = Millis(now.0.saturating_add(seconds * 1_000));
    let invitation = accounts.accounts.secrets()?.invite(expires, now);
    json(&Invitation { invitation, expires_at: Rfc3339(expires) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_is_invited_while_registration_is_closed() {
        assert!(check_invites(Registration::Open).is_ok() && check_invites(Registration::Invitation).is_ok());
        assert_eq!(check_invites(Registration::Closed).unwrap_err().code(), ErrorCode::RegistrationClosed);
    }
}
