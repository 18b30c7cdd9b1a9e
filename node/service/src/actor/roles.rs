//! The restrictions that an actor's role imposes.
//!
//! Owns: which role applies to a request, and the refusal for a missing permission.
//! Must not know: which use case needs which permission.
//! Invariants: the role comes from the token or the revocation cache, so checking it costs no query.

use super::Actor;
use crate::access::revocations::Decides;
use messenger_base::auth::{Identity, Scope};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::user_roles::{Permission, UserRole};
use tokio::time::timeout_at;

/// What limits a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Restrictions {
    /// The user is a guest.
    pub is_guest: bool,
    /// The role that applies to the request.
    pub role: UserRole,
}

impl Restrictions {
    /// The restrictions of a request whose user has the role `stored`. No role restricts a backend that acts for the user.
    pub(crate) fn of(identity: &Identity, is_guest: bool, stored: UserRole) -> Self {
        let role = identity.scopes.role().unwrap_or(stored);
        Self { is_guest, role: if identity.scopes.contains(Scope::Backend) { UserRole::Member } else { role } }
    }
}

impl Actor<'_> {
    /// What limits the actor.
    pub(super) async fn restrictions(&self) -> Result<Restrictions, Refusal> {
        let Some(revocations) = self.revocations else { return Ok(Restrictions::default()) };
        match Box::pin(timeout_at(self.deadline, revocations.restrictions(self.identity, Decides::Gateway))).await {
            Ok(Ok(Some(restrictions))) => Ok(restrictions),
            Ok(Err(error)) => Err(Refusal::new(error.code(), error.to_string())),
            Ok(Ok(None)) | Err(_) => Err(Refusal::new(ErrorCode::Unavailable, "the user's shard did not respond")),
        }
    }

    /// Rejects an actor whose role lacks a permission.
    ///
    /// # Errors
    /// [`ErrorCode::Forbidden`]; as [`Self::is_guest`].
    pub async fn permit(&self, permission: Permission) -> Result<(), Refusal> {
        let role = self.restrictions().await?.role;
        if role.allows(permission) {
            return Ok(());
        }
        let detail = format!("Users with the role {} cannot {}.", role.as_str(), permission.action());
        Err(Refusal::new(ErrorCode::Forbidden, detail))
    }

    /// Whether the actor sees only the members of the actor's own threads.
    ///
    /// # Errors
    /// As [`Self::is_guest`].
    pub async fn sees_only_members(&self) -> Result<bool, Refusal> {
        let Restrictions { is_guest, role } = self.restrictions().await?;
        Ok(is_guest || !role.allows(Permission::FindPeople))
    }
}
