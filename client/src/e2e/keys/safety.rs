//! Safety numbers, by which two people detect a man in the middle.
//!
//! Owns: the number of a pair of users, and how it is written.
//! Must not know: where identities come from.
//! Invariants: both users compute the same number; it covers every device that receives their messages, either through
//! the account key that signed the device or through the device's own keys.

use super::identity::Identity;
use crate::call::Caller;
use crate::e2e::client::{E2e, E2eError};
use crate::e2e::key_store::KeyStore;
use crate::e2e::rows::PeerRow;
use crate::store::StoreError;
use bytes::Bytes;
use messenger_proto::ids::UserId;
use sha2::{Digest, Sha512};
use std::collections::BTreeSet;

/// So many rounds make it dear to search for keys with a number of one's choice.
const ROUNDS: usize = 5_200;
/// Digits in a group.
const GROUP: usize = 5;
/// Groups for each user.
const GROUPS: usize = 6;
const CONTEXT: &[u8] = b"messenger safety number v1\0";
const ACCOUNT_CONTEXT: &[u8] = b"messenger safety number v2\0";

/// Computes the safety number of two users from their devices' identities: 60 digits in twelve groups, which are the
/// same for both users. This form applies while either user has a device that does not support account keys.
/// [`E2e::safety_numbers`] chooses the correct form.
///
/// For each user, SHA-512 is iterated 5,200 times over the user id and the sorted identity keys. The first 30 bytes of
/// the result yield six groups of five digits, each from five bytes modulo 100,000. The smaller half comes first.
#[must_use]
pub fn safety_number(one: (&UserId, &[Identity]), other: (&UserId, &[Identity])) -> String {
    let of = |(user, devices): (&UserId, &[Identity])| {
        half(CONTEXT, user, devices.iter().map(|device| device.as_bytes().to_vec()).collect())
    };
    joined([of(one), of(other)])
}

fn joined(mut halves: [Vec<String>; 2]) -> String {
    halves.sort_unstable();
    halves.concat().join(" ")
}

impl KeyStore {
    /// A user's current devices, including this one.
    fn covered(&self, user: &UserId) -> Result<Vec<PeerRow>, StoreError> {
        let mut devices: Vec<_> =
            self.peers(user)?.into_iter().map(|(_, peer)| peer).filter(|peer| !peer.gone).collect();
        if *user == self.user {
            let own = self.account_row()?;
            let (identity, features) = (own.identity, u32::from(!own.attestation.is_empty()));
            devices.push(PeerRow { identity, features, account_key: self.account_key()?, ..PeerRow::default() });
        }
        Ok(devices)
    }

    /// Returns how many of a user's known devices are not signed by an account key.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn unsigned_devices(&self, user: &UserId) -> Result<usize, StoreError> {
        Ok(self.covered(user)?.iter().filter(|device| device.account_key.is_empty()).count())
    }

    /// The safety number with another user. A signed device is represented by its account key, so linking one changes nothing.
    pub(in crate::e2e) fn number_with(&self, user: &UserId) -> Result<String, StoreError> {
        let (own, theirs) = (self.covered(&self.user)?, self.covered(user)?);
        // A device of an earlier release supports only the per-device safety number, and all devices must show the same one.
        let by_account = own.iter().chain(&theirs).all(|device| device.features != 0);
        let key_of = |device: &PeerRow| -> Vec<u8> {
            let key: &Bytes = if device.account_key.is_empty() { &device.identity } else { &device.account_key };
            // The two kinds of keys differ in length, so each is preceded by its length.
            if by_account { [&[key.len() as u8], &key[..]].concat() } else { device.identity.to_vec() }
        };
        let context = if by_account { ACCOUNT_CONTEXT } else { CONTEXT };
        let of = |user: &UserId, devices: &[PeerRow]| half(context, user, devices.iter().map(key_of).collect());
        Ok(joined([of(&self.user, &own), of(user, &theirs)]))
    }
}

/// A safety number for the user to compare with a contact.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Compared {
    /// The contact.
    pub user: UserId,
    /// The number of the contact's devices that it covers, excluding the backup device.
    pub devices: usize,
    /// The safety number, or `None` if the contact has no device.
    pub number: Option<String>,
}

impl<C: Caller> E2e<C> {
    /// Fetches the users' current devices, and returns the safety number with each user. Call it only to display the
    /// numbers: afterwards, a device that a number did not cover receives past messages only after
    /// [`KeyStore::agree_to_resend_to`].
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn safety_numbers(&self, users: &[UserId]) -> Result<Vec<Compared>, E2eError> {
        let me = self.key_store.user().clone();
        let others: Vec<UserId> = users.iter().filter(|user| **user != me).cloned().collect();
        self.forget_all();
        self.devices_of(&[&others[..], std::slice::from_ref(&me)].concat()).await?;
        let mut all = Vec::new();
        for user in others {
            let covered = self.key_store.covered(&user)?.len();
            let is_backup = |(id, peer): &(messenger_proto::ids::DeviceId, PeerRow)| {
                id.is_backup() && !peer.gone && !peer.is_suspect
            };
            let devices = covered.saturating_sub(usize::from(self.key_store.peers(&user)?.iter().any(is_backup)));
            let number = (covered > 0).then(|| self.key_store.number_with(&user)).transpose()?;
            self.key_store.compared(&user)?;
            all.push(Compared { user, devices, number });
        }
        Ok(all)
    }
}

fn half(label: &[u8], user: &UserId, keys: BTreeSet<Vec<u8>>) -> Vec<String> {
    let mut content = [label, user.as_str().as_bytes(), &[0]].concat();
    content.extend(keys.into_iter().flatten());
    let mut hash = Sha512::digest(&content);
    for _ in 0..ROUNDS {
        hash = Sha512::new().chain_update(hash).chain_update(&content).finalize();
    }
    let group = |bytes: &[u8]| {
        let number = bytes.iter().fold(0u64, |number, byte| (number << 8) | u64::from(*byte));
        format!("{:05}", number % 100_000)
    };
    hash.chunks_exact(GROUP).take(GROUPS).map(group).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use vodozemac::olm::Account;

    fn identities(count: usize) -> Vec<Identity> {
        (0..count).map(|_| Identity::of(&Account::new())).collect()
    }

    #[test]
    fn both_see_the_same_sixty_digits_and_any_new_key_changes_them() {
        let (alice, bob) = (UserId::new("alice").unwrap(), UserId::new("bob").unwrap());
        let (hers, his) = (identities(2), identities(3));
        let number = safety_number((&alice, &hers), (&bob, &his));
        let turned: Vec<_> = his.iter().rev().copied().collect();
        assert_eq!(number, safety_number((&bob, &turned), (&alice, &hers)));
        assert_eq!(number.chars().filter(char::is_ascii_digit).count(), 60);
        assert_eq!(number.split(' ').count(), 12);
        assert_ne!(number, safety_number((&alice, &hers), (&bob, &his[..2])));
        assert_ne!(number, safety_number((&alice, &hers[1..]), (&bob, &his)));
        assert_ne!(number, safety_number((&bob, &hers), (&alice, &his)), "whose they are counts");
    }

    #[test]
    fn the_number_is_pinned() {
        let key = |hex: &str| {
            let bytes: Vec<u8> = (0..32).map(|at| u8::from_str_radix(&hex[2 * at..2 * at + 2], 16).unwrap()).collect();
            Identity::from_slice(&[&bytes[..], &[5; 32]].concat()).unwrap()
        };
        // The public key of RFC 8032's first test vector.
        let known = key("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a");
        let (alice, bob) = (UserId::new("alice").unwrap(), UserId::new("bob").unwrap());
        assert_eq!(
            safety_number((&alice, &[known]), (&bob, &[])),
            "24341 50915 48433 59860 39547 92139 65450 21296 49886 24912 36721 02159"
        );
    }
}
