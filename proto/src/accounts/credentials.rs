//! Credentials that depend on the session that created them: invites, invite links, reset codes, API keys and webhooks.
//!
//! Owns: the [`Issuer`] that such a credential records, the [`Standing`] of an account, and whether the one is valid under the other.
//! Must not know: which events change a standing, or where a credential is stored.
//! Invariants: generations only increase, so a credential that has ended never becomes valid again. A credential without an
//! issuer has generation 0 and an unknown device.

use crate::accounts::{Account, LinkedIdentity, NameId, ServerRole};
use crate::ids::{DeviceId, Millis, UserId};
use crate::job::JobKind;

/// The job that deletes the API keys that its subject created as an admin, and that have ended.
pub const END_ISSUED_KEYS: JobKind = JobKind::of("end_issued_keys");
/// The number of revoked sessions that a standing records individually. An older one ends all credentials from before it.
pub const REVOKED_SESSIONS_MAX: usize = 64;

crate::wire_struct! {
    /// The session that created a credential.
    pub struct Issuer {
        1 => user: UserId,
        2 => device: DeviceId,
        /// The [`Standing::generation`] of the user's account at that time.
        3 => generation: u64,
    }
}

crate::wire_struct! {
    /// The oldest generation of which one device's credentials are valid.
    pub struct DeviceFloor { 1 => device: DeviceId, 2 => valid_from: u64 }
}

crate::wire_struct! {
    /// Which of the credentials that an account's sessions created are still valid.
    #[derive(Default)]
    pub struct Standing {
        /// Increases with every event that ends credentials.
        1 => generation: u64,
        /// Credentials of earlier generations have ended.
        2 => valid_from: u64,
        /// Replaces `valid_from` for the device that turned on two-factor sign-in.
        3 => spared: Option<DeviceFloor>,
        /// The sessions that were revoked since `valid_from`, oldest first.
        4 => revoked: Vec<DeviceFloor>,
        /// Credentials of earlier generations have ended if they need the admin role.
        5 => admin_from: u64,
    }
}

crate::wire_struct! {
    /// A provider identity that a signed-in device linked to its account.
    pub struct SessionLink { 1 => name: NameId, 2 => device: DeviceId }
}

impl Standing {
    /// Whether a credential is valid, if it needs no role.
    #[must_use]
    pub fn honors(&self, issuer: Option<&Issuer>) -> bool {
        issuer.map_or(self.valid_from == 0, |issuer| issuer.generation >= self.floor(&issuer.device))
    }

    /// Whether a credential that needs the admin role is valid, provided that the account has that role.
    #[must_use]
    pub fn honors_as_admin(&self, issuer: Option<&Issuer>) -> bool {
        self.honors(issuer) && issuer.map_or(0, |issuer| issuer.generation) >= self.admin_from
    }

    fn floor(&self, device: &DeviceId) -> u64 {
        let of_device = |floor: &DeviceFloor| (floor.device == *device).then_some(floor.valid_from);
        let general = self.spared.as_ref().and_then(of_device).unwrap_or(self.valid_from);
        self.revoked.iter().filter_map(of_device).fold(general, u64::max)
    }

    /// Generations follow the clock, so that an account that is restored from a backup does not reuse any.
    fn advance(&mut self, now: Millis) -> u64 {
        self.generation = self.generation.saturating_add(1).max(now.0);
        self.generation
    }

    /// Ends all credentials, except those of one device.
    pub fn end_all(&mut self, spared: Option<&DeviceId>, now: Millis) {
        self.spared = spared.map(|device| DeviceFloor { device: device.clone(), valid_from: self.floor(device) });
        self.valid_from = self.advance(now);
        self.revoked.clear();
    }

    /// Ends the credentials of one device.
    pub fn end_device(&mut self, device: &DeviceId, now: Millis) {
        let valid_from = self.advance(now);
        self.spared.take_if(|spared| spared.device == *device);
        self.revoked.retain(|revoked| revoked.device != *device);
        self.revoked.push(DeviceFloor { device: device.clone(), valid_from });
        if self.revoked.len() > REVOKED_SESSIONS_MAX {
            self.valid_from = self.revoked.remove(0).valid_from;
        }
    }

    /// Ends the credentials that need the admin role.
    pub fn end_admin(&mut self, now: Millis) {
        self.admin_from = self.advance(now);
    }
}

impl LinkedIdentity {
    /// The unique names that an account lists for the identity.
    #[must_use]
    pub fn names(&self) -> Vec<NameId> {
        std::iter::once(self.name).chain(self.alias).collect()
    }
}

impl Account {
    /// The issuer of a credential that the account's user creates now.
    #[must_use]
    pub fn issuer(&self, user: &UserId, device: &DeviceId) -> Box<Issuer> {
        let generation = self.standing.as_ref().map_or(0, |standing| standing.generation);
        Box::new(Issuer { user: user.clone(), device: device.clone(), generation })
    }

    /// See [`Standing::honors`].
    #[must_use]
    pub fn honors(&self, issuer: Option<&Issuer>) -> bool {
        self.standing.as_ref().is_none_or(|standing| standing.honors(issuer))
    }

    /// Whether a credential that needs the admin role is valid.
    #[must_use]
    pub fn honors_as_admin(&self, issuer: Option<&Issuer>) -> bool {
        self.role() == ServerRole::Admin
            && self.standing.as_ref().is_none_or(|standing| standing.honors_as_admin(issuer))
    }

    /// Whether the owner can sign in now. Unlike [`Self::has_sign_in_method`], this does not count SCIM, which signs no one in.
    #[must_use]
    pub fn has_credentials(&self) -> bool {
        self.password.is_some() || !self.identities.is_empty() || self.has_directory_sign_in()
    }

    /// Whether a person can sign in with a password, or through a provider or a directory.
    #[must_use]
    pub fn has_sign_in_method(&self) -> bool {
        self.password.is_some() || !self.identities.is_empty() || !self.directories.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire;
    use proptest::prelude::*;

    fn device(number: usize) -> DeviceId {
        DeviceId::new(&format!("d{number}")).unwrap()
    }

    fn issue(standing: &Standing, number: usize) -> Issuer {
        Issuer { user: UserId::new("ann").unwrap(), device: device(number), generation: standing.generation }
    }

    proptest! {
        /// The model records for each credential whether it is valid, and whether it is valid for an admin.
        #[test]
        fn each_event_ends_exactly_its_credentials(
            events in proptest::collection::vec((0..4_u8, 0..3_usize, 0..9_u64), 0..20),
        ) {
            let (mut standing, mut model) = (Standing::default(), vec![(None, true, true)]);
            for (kind, number, now) in events {
                model.extend((0..3).map(|number| (Some(issue(&standing, number)), true, true)));
                match kind {
                    0 => standing.end_all(None, Millis(now)),
                    1 => standing.end_all(Some(&device(number)), Millis(now)),
                    2 => standing.end_device(&device(number), Millis(now)),
                    _ => standing.end_admin(Millis(now)),
                }
                for (issuer, is_valid, is_valid_for_admin) in &mut model {
                    let is_named = issuer.as_ref().is_some_and(|issuer| issuer.device == device(number));
                    *is_valid &= [false, is_named, !is_named, true][usize::from(kind)];
                    *is_valid_for_admin &= *is_valid && kind != 3;
                    prop_assert_eq!(standing.honors(issuer.as_ref()), *is_valid);
                    prop_assert_eq!(standing.honors_as_admin(issuer.as_ref()), *is_valid_for_admin);
                }
            }
            prop_assert_eq!(Standing::from_wire(&standing.to_wire()), Ok(standing));
        }
    }

    #[test]
    fn a_full_list_of_revoked_sessions_revives_nothing() {
        let mut standing = Standing::default();
        let first = issue(&standing, 0);
        standing.end_all(Some(&device(0)), Millis(0));
        standing.end_device(&device(0), Millis(0));
        let later = issue(&standing, 0);
        (1..=REVOKED_SESSIONS_MAX).for_each(|number| standing.end_device(&device(number), Millis(0)));
        assert_eq!(standing.revoked.len(), REVOKED_SESSIONS_MAX);
        assert!(!standing.honors(Some(&first)) && standing.honors(Some(&later)));
    }
}
