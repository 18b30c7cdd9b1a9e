//! Routes for inviting imported people.
//!
//! Owns: `/v1/admin/imported-users` and `/v1/admin/claim-links`.
//! Must not know: which accounts can be claimed, or how a code is derived.
//! Invariants: a link appears only in the response that creates it, and a mailed link in none. The audit log names every user for
//! whom a link was requested.

use super::invites::{MailView, ORIGIN_MAX, SECONDS_DEFAULT, web_origin};
use super::{ADMIN_READ, ADMIN_WRITE, Admin, Paging};
use crate::GatewayState;
use crate::parse::body::JsonBody;
use crate::parse::count::Count;
use crate::parse::cursor::NextCursor;
use crate::parse::extract::Params;
use crate::parse::read::request;
use crate::parse::values::{Bounded, List};
use crate::routes::operation::{CURSOR, Operation, PAGE_SIZE, Verb, body, success};
use crate::routes::respond::{json, json_done};
use crate::routing::on;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_identity::accounts::flows::{CLAIM_LINKS_MAX, ClaimStatus, ClaimTerms, IssuedLink, NoLink};
use messenger_identity::accounts::invite_codes::claim_url;
use messenger_proto::accounts::ListedAccount;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{LocalUserId, UserId};
use messenger_service::moderation::audit::Target;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json as example;

/// The maximum lifetime of a link: 30 days.
const SECONDS_MAX: u32 = 30 * 86_400;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/admin/imported-users",
        handler: |method| on(method, list),
        id: "listImportedAccounts",
        summary: "List imported people",
        about: "Returns the accounts that imports created for active people, and whether each was claimed. The order is \
                unspecified, and a page can be empty without being the last.",
        query: &[PAGE_SIZE, CURSOR],
        successes: &[success::<ImportedAccountPage>(200, "A page of accounts.")],
        errors: &[E::Forbidden, E::InvalidCursor],
        ..ADMIN_READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/admin/claim-links",
        handler: |method| on(method, create),
        id: "createClaimLinks",
        summary: "Invite imported people with personal links",
        about: "A link sets the first password of one unclaimed account, and so grants access to that person's private \
                conversations. Its code is redeemed with `POST /v1/auth/password/reset`. It ends when the account is \
                claimed in any way or deactivated, and when you lose the admin role, get a new password, or revoke this \
                session.",
        body: body::<NewClaimLinks>(
            || example!({ "user_ids": ["u5f0c1d2e3a4b5c6d7e8f9a0b"], "origin": "https://chat.example.org" }),
        ),
        successes: &[success::<ClaimLinks>(200, "The links, which cannot be retrieved again, and the skipped users.")],
        ..ADMIN_WRITE
    },
];

request! {
    /// The people to invite.
    struct NewClaimLinks {
        user_ids: List<LocalUserId, 1, CLAIM_LINKS_MAX>,
        /// The origin of the web client, such as `https://chat.example.org`.
        #[schemars(extend("pattern" = "^https?://[^/A-Z ]+$"))]
        origin: Bounded<ORIGIN_MAX>,
        /// Mails each link to its account's address instead of returning it.
        send_mail: Option<bool>,
        /// Also invites people who have a valid link, which ends that link.
        replace: Option<bool>,
        /// The default is seven days.
        expires_in_seconds: Option<Count<SECONDS_MAX>>,
    }
}

/// An account that an import created for a person.
#[derive(Serialize, JsonSchema)]
struct ImportedAccount {
    user_id: UserId,
    username: Option<String>,
    display_name: Option<String>,
    email: Option<String>,
    status: ClaimStatus,
    /// Null unless the status is `invited`.
    link_expires_at: Option<Rfc3339>,
    /// The progress of the email, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "MailView")]
    mail: Option<MailView>,
}

impl ImportedAccount {
    fn of((ListedAccount { user, account, profile, .. }, status): (ListedAccount, ClaimStatus)) -> Self {
        let link = account.claim_link().filter(|_| status == ClaimStatus::Invited);
        let link_expires_at = link.map(|link| Rfc3339(link.challenge.expires));
        let mail = account.claim_link().and_then(|link| link.mail_status.as_ref()).map(MailView::of);
        let [username, display_name] = [profile.username, profile.display_name].map(|name| name.map(|name| name.text));
        Self { user_id: user, username, display_name, email: account.email, status, link_expires_at, mail }
    }
}

/// A page of imported accounts.
#[derive(Serialize, JsonSchema)]
struct ImportedAccountPage {
    users: Vec<ImportedAccount>,
    next_cursor: NextCursor,
}

/// The personal link of an imported account.
#[derive(Serialize, JsonSchema)]
struct ClaimLink {
    user_id: UserId,
    username: String,
    /// Null if the link is mailed.
    url: Option<String>,
    /// The code in `url`. Null if the link is mailed.
    code: Option<String>,
    expires_at: Rfc3339,
}

/// A user who got no link.
#[derive(Serialize, JsonSchema)]
struct SkippedClaimLink {
    user_id: UserId,
    reason: NoLink,
}

/// The result of inviting imported people.
#[derive(Serialize, JsonSchema)]
struct ClaimLinks {
    links: Vec<ClaimLink>,
    skipped: Vec<SkippedClaimLink>,
}

/// `GET /v1/admin/imported-users`
async fn list(State(state): State<GatewayState>, Admin(staff): Admin, uri: Uri) -> Result<Response, ApiError> {
    let paging = Paging::finish(&state, &staff, Params::of(&uri)?, b"imported users")?;
    let (found, next) = state.accounts()?.imported_people(&staff.who, paging.from.clone()).await?;
    let users = found.into_iter().map(ImportedAccount::of).collect();
    let page = ImportedAccountPage { users, next_cursor: paging.cursor(next) };
    json(&state, StatusCode::OK, &page, 64 + 256 * page.users.len())
}

/// `POST /v1/admin/claim-links`
async fn create(
    State(state): State<GatewayState>,
    Admin(staff): Admin,
    JsonBody(new): JsonBody<NewClaimLinks>,
) -> Result<Response, ApiError> {
    let terms = ClaimTerms {
        origin: web_origin(Some(new.origin))?,
        seconds: new.expires_in_seconds.map_or(SECONDS_DEFAULT, |Count(seconds)| seconds).into(),
        by_mail: new.send_mail.unwrap_or_default(),
        replaces: new.replace.unwrap_or_default(),
    };
    let mut users = staff.who.user.peers(&new.user_ids.0);
    users.sort_unstable();
    users.dedup();
    // The users are recorded first, because a request that fails or is abandoned may have issued some of the links.
    let detail = format!("send_mail={} replace={}", terms.by_mail, terms.replaces);
    let target = |user: &UserId| Target { user: Some(user.clone()), detail: Some(detail.clone()), ..Target::default() };
    staff.record_each(users.iter().map(target).collect());
    let results = state.accounts()?.issue_claim_links(&staff.who, &users, &terms).await?;
    let mut view = ClaimLinks { links: Vec::new(), skipped: Vec::new() };
    for (user_id, result) in users.into_iter().zip(results) {
        match result {
            Ok(IssuedLink { username, code, expires }) => {
                let code = (!terms.by_mail).then_some(code);
                let url = code.as_ref().map(|code| claim_url(&terms.origin, &username, code));
                view.links.push(ClaimLink { user_id, username, url, code, expires_at: Rfc3339(expires) });
            }
            Err(reason) => view.skipped.push(SkippedClaimLink { user_id, reason }),
        }
    }
    staff.note(format!("links={} skipped={}", view.links.len(), view.skipped.len()));
    json_done(&state, StatusCode::OK, &view, 64 + 256 * view.links.len())
}
