//! The permission to create an account: by the registration policy, an operator's invitation, or an admin's invite.
//!
//! Owns: checking an admin's invite, and counting its use around the creation of an account.
//! Must not know: how invites are created.
//! Invariants: a use is counted before the account exists, and is returned only when the account can never exist. A crash in
//! between wastes a use, and never exceeds the limit.

use super::{AccountContext, NewAccount};
use crate::accounts::invite_codes;
use messenger_erased::boxed;
use messenger_proto::accounts::{AccountQuery, CreateAccount, NameId, ServerRole, SettleName};
use messenger_proto::administration::{AccountInvitePlace, AccountInviteQuery, RedeemAccountInvite, Redemption};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::guests::{GuestTerms, GuestThreads};
use messenger_proto::ids::UserId;
use messenger_service::organization::guests;
use messenger_service::users::names::Email;
use std::time::Duration;
use tokio::time::Instant;

/// How long a registration waits for a guest to be added to threads.
const ADMIT_WITHIN: Duration = Duration::from_secs(2);

/// The permission to create an account.
#[derive(Default)]
pub struct RegistrationPermit {
    /// The operator's invitation that the account uses.
    pub invitation: Option<NameId>,
    /// The role of the account.
    pub role: ServerRole,
    invite: Option<AccountInvitePlace>,
    /// The address that the invite was mailed to.
    address: Option<Email>,
    /// Set if the account is a guest.
    pub(super) guest: Option<GuestTerms>,
}

impl AccountContext<'_> {
    /// Checks whether a registration is allowed. An admin's invite is accepted under every registration policy.
    ///
    /// # Errors
    /// [`ErrorCode::RegistrationClosed`], [`ErrorCode::InvalidInvitation`]; a shard's refusal.
    pub async fn registration_permit(&self, invitation: Option<&str>) -> Result<RegistrationPermit, Refusal> {
        let Some(code) = invitation.filter(|text| invite_codes::is_code(text)) else {
            return Ok(RegistrationPermit { invitation: self.invited(invitation)?, ..RegistrationPermit::default() });
        };
        let invalid = || Refusal::new(ErrorCode::InvalidInvitation, "The invitation is invalid or has expired.");
        let place = invite_codes::place_of(code).ok_or_else(invalid)?;
        // The use limit is checked later, so that the retry of a completed registration succeeds.
        let query = AccountInviteQuery { user: place.user.clone(), id: place.id };
        let invite = self.ask(query).await?.invite.ok_or_else(invalid)?;
        if invite_codes::is_retired(&self.accounts.0.cluster.borrow().signing_secrets, &place, &invite) {
            return Err(invalid());
        }
        let address = invite.mail.as_ref().and_then(|mail| Email::new(&mail.address).ok());
        let guest = invite.guest.map(|guest| GuestTerms {
            expires_at: guest.expires_at,
            threads: Some(GuestThreads { inviter: place.user.clone(), threads: guest.threads }),
            ..GuestTerms::default()
        });
        Ok(RegistrationPermit { invitation: None, role: invite.role, invite: Some(place), address, guest })
    }

    /// Records a step in the use of the permit's invite, if it has one.
    async fn record_use(
        &self,
        permit: &RegistrationPermit,
        newcomer: &UserId,
        step: Redemption,
    ) -> Result<(), Refusal> {
        let Some(AccountInvitePlace { user, id }) = permit.invite.clone() else { return Ok(()) };
        self.run_once(None, RedeemAccountInvite { user, id, newcomer: newcomer.clone(), step }).await.map(drop)
    }

    /// Counts a use of the permit's invite.
    pub(super) async fn count_use(&self, permit: &RegistrationPermit, newcomer: &UserId) -> Result<(), Refusal> {
        self.record_use(permit, newcomer, Redemption::Begin).await
    }

    /// Runs the steps of an invite that follow the creation of the account.
    pub(super) async fn complete_use(&self, permit: &RegistrationPermit, newcomer: &UserId) {
        tokio::join!(boxed(self.admit_guest(permit, newcomer)), boxed(self.erase_address(permit, newcomer)));
    }

    /// Adds a guest to the invite's threads.
    async fn admit_guest(&self, permit: &RegistrationPermit, newcomer: &UserId) {
        if let Some(threads) = permit.guest.as_ref().and_then(|guest| guest.threads.as_ref()) {
            // The sign-in that follows needs part of the request's time.
            let deadline = self.deadline.min(Instant::now() + ADMIT_WITHIN);
            if let Err(refusal) = Box::pin(guests::admit(self.router, newcomer, threads, deadline)).await {
                tracing::debug!(%refusal, "failed to add a new guest to threads; a job will retry");
            }
        }
    }

    /// Erases the address from a mailed invite, so that it does not outlive the account.
    pub(super) async fn erase_address(&self, permit: &RegistrationPermit, newcomer: &UserId) {
        if permit.address.is_some()
            && let Err(refusal) = self.record_use(permit, newcomer, Redemption::Complete).await
        {
            tracing::warn!(%refusal, "failed to erase the address of a used invite");
        }
    }

    async fn refund(&self, permit: &RegistrationPermit, newcomer: &UserId) -> Result<(), Refusal> {
        let Some(place) = &permit.invite else { return Ok(()) };
        // This prevents a concurrent request with the same idempotency key from creating the account after the refund.
        self.run(SettleName { user: newcomer.clone(), name: place.id }).await?;
        if self.ask(AccountQuery { user: newcomer.clone() }).await?.profile.is_some() {
            return Ok(());
        }
        self.record_use(permit, newcomer, Redemption::Refund).await
    }

    /// Creates an account as a registration does, without hashing a password or signing in.
    #[cfg(test)]
    pub(crate) async fn create_admitted(
        &self,
        permit: &RegistrationPermit,
        new: NewAccount,
    ) -> Result<super::Authenticated, Refusal> {
        let created = self.store(self.reserve_admitted(permit, new).await?).await?;
        self.complete_use(permit, &created.user).await;
        Ok(created)
    }

    /// Counts a use of the invite, and reserves the names of an account with the permit's role. An address that the invite was
    /// mailed to counts as verified.
    pub(super) async fn reserve_admitted(
        &self,
        permit: &RegistrationPermit,
        mut new: NewAccount,
    ) -> Result<CreateAccount, Refusal> {
        (new.invitation, new.role) = (permit.invitation, permit.role);
        if let Some(address) = &permit.address
            && new.email.as_ref().is_none_or(|(entered, _)| entered.id() == address.id())
        {
            new.email = Some((address.clone(), true));
        }
        let user = new.user.clone();
        let reserved = boxed(self.reserve(new, permit.guest.clone(), boxed(self.count_use(permit, &user)))).await;
        if matches!(reserved, Err(Refusal { code: ErrorCode::UsernameTaken | ErrorCode::EmailTaken, .. }))
            && let Err(refusal) = self.refund(permit, &user).await
        {
            tracing::warn!(%refusal, "failed to refund the use of an invite");
        }
        reserved
    }
}
