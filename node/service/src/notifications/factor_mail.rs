//! The job that notifies a user of a change to their second factors.
//!
//! Owns: the text of the email, and whether a failure is retried.
//! Must not know: which changes are reported.
//! Invariants: the email goes only to a verified address. It omits the factor's name, which an intruder could have chosen.

use crate::notifications::account_mail::Mails;
use crate::notifications::mail::{MailError, Notice};
use messenger_base::api::time::Rfc3339;
use messenger_proto::accounts::AccountQuery;
use messenger_proto::job::JobSubject;
use messenger_proto::mail::{FactorEvent, FactorMail};
use messenger_proto::wire::Wire;
use messenger_raft::group::jobs::kinds::{Failure, Task};
use std::time::Duration;
use tokio::time::Instant;

/// The deadline of the job's query.
const QUERY_WITHIN: Duration = Duration::from_secs(5);

fn text(mail: &FactorMail, service: &str, name: &str) -> String {
    let change = match mail.event {
        FactorEvent::TotpAdded => "An authenticator app was added",
        FactorEvent::TotpReplaced => "The authenticator app was replaced",
        FactorEvent::TotpRemoved => "The authenticator app was removed",
        FactorEvent::PasskeyAdded => "A passkey was added",
        FactorEvent::PasskeyRemoved => "A passkey was removed",
        FactorEvent::RecoveryCodesReplaced => "The recovery codes were replaced",
        FactorEvent::Reset => "An administrator removed all second factors and recovery codes",
    };
    let state = if mail.turned_off { " Two-factor sign-in is off until you add a factor." } else { "" };
    format!(
        "Hello {name},\n\nThe two-factor sign-in settings of your {service} account changed at {at}.\n\n{change}.{state}\n\n\
         If you did not make or request this change, change your password and contact your administrator immediately.\n",
        at = Rfc3339(mail.at),
    )
}

/// Runs a job of the kind [`messenger_proto::mail::FACTOR_MAIL`]. A cluster without `[mail]` discards it.
///
/// # Errors
/// A [`Failure`], which says whether the job is retried.
pub async fn send(mails: Mails, task: Task) -> Result<(), Failure> {
    let Some(service) = mails.mailer.service_name() else { return Ok(()) };
    let (JobSubject::User(subject), Ok(mail)) = (task.subject, FactorMail::decode_from(task.payload)) else {
        return Err(Failure::new("this node does not support this kind of email"));
    };
    let router = mails.cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    let query = AccountQuery { user: subject.user.clone() };
    let known = router.ask(query, Instant::now() + QUERY_WITHIN).await.map_err(Failure::new)?;
    let Some(address) = known.account.filter(|account| account.email_verified).and_then(|account| account.email) else {
        return Ok(());
    };
    let name = known.profile.and_then(|profile| profile.username).map_or_else(|| address.clone(), |name| name.text);
    let (title, text) = (format!("Two-factor sign-in changed for {service}"), text(&mail, &service, &name));
    match mails.mailer.send_notice(Notice { id: task.id.0, address: &address, subject: title, text }).await {
        Ok(()) => Ok(()),
        Err(MailError::Undeliverable(why)) => {
            tracing::info!(user = %subject.user, %why, "a user's email address is undeliverable");
            Ok(())
        }
        Err(error @ MailError::Refused(_)) => Err(Failure::for_good(error)),
        Err(error) => Err(Failure::new(error)),
    }
}
