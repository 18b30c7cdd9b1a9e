//! The tenant in a user's id.
//!
//! The internal id of `ann` in the tenant `clinic` is `clinic:ann`. A request of the backend key that belongs to `ops` has the id
//! `clinic:ops!` there. Clients see `ann` and `ops`.
//!
//! Owns: that form, and the conversions between it and the ids that clients use.
//! Must not know: how a request names its tenant.
//! Invariants: no id that a client can send contains `:` or `!`, so a client can name neither another tenant's user nor a backend.

use super::name_text::NameText;
use super::names::is_name;
use super::{InvalidId, LocalUserId, TenantId, UserId};

const SEPARATOR: char = ':';
const BACKEND: char = '!';

impl UserId {
    /// Reads the result of [`Self::as_str`]. Use it only for stored data and for an operator's input.
    ///
    /// # Errors
    /// [`InvalidId`] if the tenant or the local id is malformed.
    pub fn from_internal(text: &str) -> Result<Self, InvalidId> {
        let name = text.strip_suffix(BACKEND).unwrap_or(text);
        let is_valid = is_name(name)
            || name.split_once(SEPARATOR).is_some_and(|(tenant, local)| is_name(tenant) && is_name(local));
        if is_valid { Ok(Self(NameText::new(text))) } else { Err(InvalidId("user id")) }
    }

    /// The id that clients see.
    #[must_use]
    pub fn local(&self) -> &str {
        let text = self.as_str();
        let name = text.strip_suffix(BACKEND).unwrap_or(text);
        name.split_once(SEPARATOR).map_or(name, |(_, local)| local)
    }

    /// [`Self::local`] as an id.
    #[must_use]
    pub fn local_id(&self) -> LocalUserId {
        LocalUserId(NameText::new(self.local()))
    }

    /// The name of the user's tenant.
    #[must_use]
    pub fn tenant_name(&self) -> Option<&str> {
        self.as_str().split_once(SEPARATOR).map(|(tenant, _)| tenant)
    }

    /// The user's tenant.
    #[must_use]
    pub fn tenant(&self) -> Option<TenantId> {
        self.tenant_name().map(|name| TenantId(NameText::new(name)))
    }

    /// Whether the user belongs to `tenant`. `None` stands for the users outside all tenants.
    #[must_use]
    pub fn is_in(&self, tenant: Option<&TenantId>) -> bool {
        self.tenant_name() == tenant.map(TenantId::as_str)
    }

    /// Whether two users belong to the same tenant, or both to none.
    #[must_use]
    pub fn shares_tenant(&self, other: &Self) -> bool {
        self.tenant_name() == other.tenant_name()
    }

    /// The user whom this user means by an id.
    #[must_use]
    pub fn peer(&self, local: &LocalUserId) -> Self {
        local.qualified(self.tenant_name())
    }

    /// [`Self::peer`] for each id.
    #[must_use]
    pub fn peers(&self, locals: &[LocalUserId]) -> Vec<Self> {
        locals.iter().map(|local| self.peer(local)).collect()
    }

    /// [`Self::peer`] for a text that a client has sent.
    ///
    /// # Errors
    /// [`InvalidId`] unless the text is a [`LocalUserId`].
    pub fn parse_peer(&self, text: &str) -> Result<Self, InvalidId> {
        Ok(self.peer(&LocalUserId::new(text)?))
    }

    /// Whether the id stands for the backend of its tenant. A backend is never a member, and can read and manage every thread of
    /// the tenant.
    #[must_use]
    pub fn is_backend(&self) -> bool {
        self.0.as_bytes().last() == Some(&(BACKEND as u8))
    }

    /// The backend that has this user's tenant and name.
    #[must_use]
    pub fn to_backend(&self) -> Self {
        if self.is_backend() { self.clone() } else { Self(NameText::new(&format!("{self}{BACKEND}"))) }
    }

    /// Whether the id has no tenant and is not a backend's.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        !self.0.as_bytes().iter().any(|byte| matches!(char::from(*byte), SEPARATOR | BACKEND))
    }
}

impl LocalUserId {
    /// The user who has this id in a tenant, or outside all tenants.
    #[must_use]
    pub fn within(&self, tenant: Option<&TenantId>) -> UserId {
        self.qualified(tenant.map(TenantId::as_str))
    }

    fn qualified(&self, tenant: Option<&str>) -> UserId {
        UserId(tenant.map_or_else(|| self.0.clone(), |tenant| NameText::new(&format!("{tenant}{SEPARATOR}{self}"))))
    }
}

impl TenantId {
    /// The id that locates the tenant's emoji and maximum age, and that is the subject of its retention job. It is only a routing
    /// key: no row of a user is stored under it.
    #[must_use]
    pub fn settings_subject(&self) -> UserId {
        UserId(NameText::new(&format!("{self}{SEPARATOR}settings{BACKEND}")))
    }

    /// The text with which the internal ids of exactly this tenant's users start.
    #[must_use]
    pub fn user_prefix(&self) -> String {
        format!("{self}{SEPARATOR}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::version::Version;
    use crate::wire::Field;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn an_internal_id_keeps_its_tenant_and_local_id_apart(
            tenant in proptest::option::of("[a-c~_-]{1,64}"),
            local in "[a-c~_-]{1,64}",
            is_backend: bool,
        ) {
            let tenant = tenant.map(|name| TenantId::new(&name).unwrap());
            let user = LocalUserId::new(&local).unwrap().within(tenant.as_ref());
            let user = if is_backend { user.to_backend() } else { user };
            prop_assert_eq!((user.tenant(), user.local(), user.is_backend()), (tenant.clone(), &*local, is_backend));
            prop_assert_eq!(UserId::from_internal(user.as_str()), Ok(user.clone()));
            let is_plain = tenant.is_none() && !is_backend;
            prop_assert_eq!(user.requires() == Version::FIRST, is_plain);
            prop_assert_eq!(user.parse_peer(user.as_str()).is_ok(), is_plain);
            prop_assert_eq!(user.as_str().parse::<UserId>().is_ok(), is_plain);
        }
    }

    #[test]
    fn a_malformed_internal_id_is_rejected() {
        for text in ["", "!", ":", "a:", ":a", "a:b:c", "a!!", "a!:b", "a:me", "me:a"] {
            assert!(UserId::from_internal(text).is_err(), "{text}");
        }
    }
}
