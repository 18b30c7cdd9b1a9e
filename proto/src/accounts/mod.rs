//! Accounts of people who sign in at the cluster itself.
//!
//! Owns: what is known of an account, of its sign-ins and of the names that one account alone can have; the commands and
//! questions about them.
//! Must not know: how names are folded, passwords hashed or tokens made; gateways do that.
//! Invariants: a name is an account's if the name's shard says that the account holds it *and* the account lists it. No write
//! spans the two: whoever wants a name that is held, but listed by nobody, may take it over ([`SettleName`]). Whatever dies
//! between the two writes, a name is never taken for good by nobody, and never two accounts'.

pub mod account_kind;
pub mod account_upgrade;
pub mod credentials;
pub mod name_upgrade;
pub mod provider_sessions;
pub mod secret_rotation;
mod sign_ins;
pub mod two_factor;

pub use sign_ins::{EndSignIns, KeptSignIn, RefreshSignIn, SignIn, SignInsAnswer, SignInsQuery, SignedIn};

use crate::credentials::{Issuer, SessionLink, Standing};
use crate::ids::{DeviceId, InvalidId, Millis, UserId, opaque_id};
use crate::profile::{Name, Profile};
use crate::wire::{Field, WireError};
use bytes::Bytes;
use prost::encoding::WireType;
use sha2::{Digest, Sha256};
use std::fmt;
use std::str::FromStr;

/// Devices of an account that are signed in at most; of more, those that were used last.
pub const SIGN_INS_MAX: usize = 64;
/// Names that an account holds at most.
pub const ACCOUNT_NAMES_MAX: usize = 32;
/// Accounts that one question to a shard is answered with at most.
pub const ACCOUNTS_PAGE_MAX: u32 = 200;
/// For this long after its first use, a repeated refresh token yields the same successor.
pub const REFRESH_REPEAT_MS: u64 = 30_000;

opaque_id!(
    /// A name that one account alone can have, hashed; see [`NameKind`].
    NameId
);
opaque_id!(
    /// One sign-in of a device, from a password or the like to its end.
    SignInId
);

/// What a unique name is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NameKind {
    /// What others call the account.
    Username,
    /// Where its mail goes.
    Email,
    /// Who it is at another provider.
    External,
    /// An invitation that can be used once.
    Invitation,
    /// The appearance of a username (UTS 39).
    Skeleton,
}

impl NameId {
    /// The id of a name, folded so that all ways to write it are one.
    #[must_use]
    pub fn of(kind: NameKind, folded: &str) -> Self {
        let label: &[u8] = match kind {
            NameKind::Username => b"username",
            NameKind::Email => b"email",
            NameKind::External => b"external",
            NameKind::Invitation => b"invitation",
            NameKind::Skeleton => b"skeleton",
        };
        let mut hash = Sha256::new();
        hash.update(label);
        hash.update([0]);
        hash.update(folded.as_bytes());
        let mut id = [0; 16];
        id.copy_from_slice(&hash.finalize()[..16]);
        Self(id)
    }
}

/// A password's hash in the PHC string format; never shown.
#[derive(Clone, PartialEq, Eq)]
pub struct PasswordHash(pub String);

impl fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PasswordHash(..)")
    }
}

impl Field for PasswordHash {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        self.0.write(tag, buf);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let mut inner = None;
        String::merge(&mut inner, wire_type, buf)?;
        *slot = inner.map(Self);
        Ok(())
    }
    fn missing() -> Option<Self> {
        String::missing().map(Self)
    }
}

crate::wire_code! {
    /// What somebody may do on the whole cluster, whatever their place in a thread.
    #[derive(Default)]
    pub enum ServerRole {
        #[default]
        1 => User = "user",
        /// Sees reports, deletes messages, suspends.
        2 => Moderator = "moderator",
        /// And gives roles.
        3 => Admin = "admin",
    }
}

crate::wire_struct! {
    /// A one-time code that is out. The code itself is stored nowhere: the cluster's key makes it of this.
    pub struct Challenge { 1 => nonce: SignInId, 2 => expires: Millis }
}

crate::wire_struct! {
    /// Who an account is at another provider.
    pub struct LinkedIdentity {
        /// Its unique name, which the account lists among its names.
        1 => name: NameId,
        /// The provider's issuer URL.
        2 => issuer: String,
        /// The unique name of the person's id in the provider's directory, if that is not the subject. The account lists it too.
        3 [ProvenIdentities] => alias: Option<NameId>,
    }
}

crate::wire_struct! {
    /// An account, beside its profile.
    #[derive(Default)]
    pub struct Account {
        1 => created_at: Millis,
        /// The names it has, for which their shards name it as the holder.
        2 => names: Vec<NameId>,
        /// As it was typed, but for spaces around it.
        3 => email: Option<String>,
        4 => email_verified: bool,
        /// Without one it signs in by another provider.
        5 => password: Option<PasswordHash>,
        6 => role: Option<ServerRole>,
        /// Grows with every change.
        7 => version: u64,
        /// To set a new password.
        8 => reset: Option<Challenge>,
        /// To prove that mail arrives.
        9 => verification: Option<Challenge>,
        /// Where else it signs in; one identity of each issuer.
        10 => identities: Vec<LinkedIdentity>,
        /// The invitation that made it, which is among its names and stays used when the account is gone.
        11 => invitation: Option<NameId>,
        /// The address that takes the place of a verified one once it is verified, too.
        12 => next_email: Option<NewEmail>,
        /// When a reset code was last mailed.
        13 => reset_mailed_at: Option<Millis>,
        /// Which credentials of its sessions are still valid; all, if there is none.
        40 => standing: Option<Box<Standing>>,
        /// The admin who created `reset`, if one did.
        41 => reset_issuer: Option<Box<Issuer>>,
        /// The names of the provider and SAML identities that a signed-in device linked.
        42 => session_links: Vec<SessionLink>,
        /// The directories that provision it, sorted.
        700 => directories: Vec<crate::people::Source>,
        /// When it was last deactivated. It stays set after a reactivation.
        701 => revoked_at: Option<Millis>,
        /// It sees only its own threads and the people in them, and has no role.
        50 => is_guest: bool,
        /// The expiry of a guest.
        770 => guest: Option<Box<crate::guests::GuestTerms>>,
        /// Set once a user group has affected `role`.
        720 => group_role: Option<Box<crate::group_sync::GroupRole>>,
        /// The second factors.
        48 => two_factor: Option<Box<crate::two_factor::TwoFactor>>,
        /// The shard sets it. Use [`Account::is_bot`], which also covers older accounts.
        920 => kind: Option<crate::account_kind::AccountKind>,
        /// Use [`Account::import_record`], which also covers older accounts.
        1150 => import: Option<Box<crate::claims::ImportRecord>>,
        /// The address with which an admin or an admin's key created the account, until the owner has shown that it is theirs.
        2330 [ProvenIdentities] => assigned_address: Option<Box<crate::access_changes::AssignedAddress>>,
    }
}

impl Account {
    /// What it may do on the whole cluster.
    #[must_use]
    pub fn role(&self) -> ServerRole {
        if self.is_guest {
            return ServerRole::User;
        }
        self.role.unwrap_or_default()
    }

    /// When the account is deactivated as a guest, or was.
    #[must_use]
    pub fn guest_expires_at(&self) -> Option<Millis> {
        self.guest.as_ref().and_then(|terms| terms.expires_at)
    }

    /// A value that changes whenever the password is set or the account is deactivated. It is derived from the salted hash, so it
    /// reveals nothing about the password.
    #[must_use]
    pub fn password_mark(&self) -> u64 {
        password_mark(self.password.as_ref()) ^ self.revoked_at.map_or(0, |at| at.0)
    }
}

/// [`Account::password_mark`] of an account with this password hash.
#[must_use]
pub fn password_mark(password: Option<&PasswordHash>) -> u64 {
    let mut mark = [0; 8];
    mark.copy_from_slice(&Sha256::digest(password.map_or("", |hash| &hash.0))[..8]);
    u64::from_be_bytes(mark)
}

crate::wire_struct! {
    /// To the name's shard: has a user hold a name that nobody holds, or `instead_of` alone.
    pub struct ClaimName { 1 => name: NameId, 2 => user: UserId, 3 => instead_of: Option<UserId> }
}

crate::wire_struct! {
    /// Who holds a name after the command, and since when.
    pub struct NameHolder { 1 => user: UserId, 2 => since: Millis }
}

crate::wire_struct! {
    /// To the name's shard: a user holds it no longer.
    pub struct ReleaseName { 1 => name: NameId, 2 => user: UserId }
}

crate::wire_struct! {
    /// To a holder's shard: whether the account lists the name. If not, it never will by a command that was under way.
    pub struct SettleName { 1 => user: UserId, 2 => name: NameId }
}

crate::wire_struct! {
    /// See [`SettleName`].
    pub struct NameSettled { 1 => listed: bool }
}

crate::wire_struct! {
    /// Makes an account, all of whose names its user holds.
    pub struct CreateAccount { 1 => user: UserId, 2 => account: Box<Account>, 3 => profile: Box<Profile> }
}

crate::wire_struct! {
    /// Changes an account, unless it changed since `based_on`.
    pub struct ChangeAccount {
        1 => user: UserId,
        2 => based_on: u64,
        3 => change: AccountChange,
        /// The names that the account lists afterward, instead of those that `change` implies.
        4 => names: Option<NameList>,
    }
}

crate::wire_struct! {
    /// All names of an account.
    pub struct NameList { 1 => names: Vec<NameId> }
}

crate::wire_struct! {
    /// See [`AccountChange::Names`].
    pub struct OnlyNames {}
}

crate::wire_enum! {
    /// See [`ChangeAccount`].
    pub enum AccountChange {
        1 => Password(NewPassword),
        2 => Username(NewUsername),
        3 => Email(NewEmail),
        4 => Role(NewRole),
        5 => Reset(NewCode),
        6 => Verification(NewCode),
        /// Mail arrives at the address.
        7 => EmailVerified(EmailVerified),
        /// It signs in by another provider, too.
        8 => Link(LinkedIdentity),
        /// It does so no longer; the name is released afterwards.
        9 => Unlink(UnlinkName),
        /// Only [`ChangeAccount::names`] changes.
        10 => Names(OnlyNames),
        /// Replaces the link of an unclaimed account.
        1150 => ClaimLink(crate::claims::ClaimLink),
        1151 => Imported(crate::claims::ImportedPerson),
    }
}

crate::wire_struct! {
    /// Whoever is signed in is so no longer, but for one device.
    pub struct NewPassword { 1 => hash: PasswordHash, 2 => keep: Option<DeviceId> }
}

crate::wire_struct! {
    /// The user holds the new name; the old one is released afterwards.
    pub struct NewUsername { 1 => username: Name, 2 => name: NameId, 3 => old: Option<NameId> }
}

crate::wire_struct! {
    /// The same of an address, which is yet to be verified. One that was verified counts until then, and so does its name.
    pub struct NewEmail { 1 => email: String, 2 => name: NameId, 3 => old: Option<NameId> }
}

crate::wire_struct! {
    /// See [`AccountChange::Role`].
    pub struct NewRole { 1 => role: ServerRole }
}

crate::wire_struct! {
    /// A one-time code is out, in place of any before; it is mailed if that is said.
    pub struct NewCode {
        1 => challenge: Challenge,
        2 => mailed: bool,
        /// The admin who created a reset code.
        40 => issuer: Option<Box<Issuer>>,
    }
}

crate::wire_struct! {
    /// See [`AccountChange::EmailVerified`].
    pub struct EmailVerified {}
}

crate::wire_struct! {
    /// See [`AccountChange::Unlink`].
    pub struct UnlinkName { 1 => name: NameId }
}

crate::wire_struct! {
    /// Who holds a name. Answer: [`NameAnswer`].
    pub struct NameQuery { 1 => name: NameId }
}

crate::wire_struct! {
    /// See [`NameQuery`].
    pub struct NameAnswer { 1 => holder: Option<NameHolder> }
}

crate::wire_struct! {
    /// A user's account. Answer: [`AccountAnswer`].
    pub struct AccountQuery { 1 => user: UserId }
}

crate::wire_struct! {
    /// See [`AccountQuery`].
    pub struct AccountAnswer {
        1 => account: Option<Box<Account>>,
        /// Also true for a deactivated user.
        2 => suspended: bool,
        3 => profile: Option<Box<Profile>>,
        /// `None` for the defaults.
        680 => mail: Option<crate::digest::MailPreferences>,
    }
}

crate::wire_struct! {
    /// A shard's accounts, in an order of its own. Answer: [`AccountsAnswer`].
    pub struct AccountsQuery { 1 => after: Option<UserId>, 2 => limit: u32 }
}

crate::wire_struct! {
    /// See [`AccountsQuery`]; there is more if it says where the next page begins.
    pub struct AccountsAnswer { 1 => accounts: Vec<ListedAccount>, 2 => next: Option<UserId> }
}

crate::wire_struct! {
    /// An account, for operators.
    pub struct ListedAccount { 1 => user: UserId, 2 => account: Account, 3 => profile: Profile, 4 => suspended: bool }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire;

    #[test]
    fn the_ids_of_names_are_pinned() {
        // Nodes of any version must agree: changing this frees every name.
        assert_eq!(NameId::of(NameKind::Username, "ann").to_string(), "52be1788e8df268ab8e3310014473595");
        let kinds = [NameKind::Username, NameKind::Email, NameKind::External, NameKind::Invitation];
        let ids: std::collections::BTreeSet<NameId> = kinds.into_iter().map(|kind| NameId::of(kind, "ann")).collect();
        assert_eq!(ids.len(), kinds.len());
    }

    #[test]
    fn the_tags_are_pinned() {
        let claim = ClaimName { name: NameId([1; 16]), user: UserId::new("al").unwrap(), instead_of: None };
        assert_eq!(claim.to_wire(), [&[0x0a, 16][..], &[1; 16], &[0x12, 2, b'a', b'l']].concat());
        let account =
            Account { created_at: Millis(5), role: Some(ServerRole::Admin), version: 2, ..Account::default() };
        assert_eq!(account.to_wire(), [0x08, 5, 0x32, 2, 0x08, 3, 0x38, 2]);
        let change = AccountChange::Password(NewPassword { hash: PasswordHash("$".into()), keep: None });
        assert_eq!(change.to_wire(), [0x0a, 3, 0x0a, 1, b'$']);
        assert!(!format!("{change:?}").contains('$'));
    }
}
