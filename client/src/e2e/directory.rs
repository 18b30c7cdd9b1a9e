//! Discovery of the devices that a message must be encrypted for.
//!
//! Owns: fetching device lists and bundles, for a whole thread or for one user, and caching the result.
//! Must not know: how a message is encrypted.
//! Invariants: a cached list can be outdated, because the cluster rejects a message for an outdated one. A device with invalid or
//! no prekeys is left out and reported, so that it cannot block the conversation.

use super::client::{E2e, E2eError};
use super::key_store::{KeyStore, News, Notice, account};
use super::peers::{self, Findings, user_row};
use super::rows::{PEERS, PeerRow, peer_key};
use crate::call::Caller;
use crate::devices::{Device, DeviceRef, Mismatch};
use crate::e2e::keys::identity::BadBundle;
use crate::endpoints;
use crate::error::{ClientError, Problem};
use crate::group_endpoints::{self, Claim, Claimed, MemberDevices};
use crate::store::StoreError;
use messenger_proto::ids::{DeviceId, ThreadId, UserId};
use messenger_proto::limits::{CLAIMED_DEVICES_MAX, THREAD_MEMBERS_MAX, USER_DEVICES_MAX};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The cache is cleared after this many messages, so that unanswered sessions are replaced in time.
const CLEARED_AFTER: u32 = 250;
/// The number of threads whose recipients are cached.
const ROSTERS_MAX: usize = 64;
/// The `type` of a direct thread.
const DIRECT: &str = "1_TO_1";

/// The recipients of a thread's messages.
#[derive(Debug, Clone, Default)]
pub(super) struct Roster {
    /// The version of the thread's device list.
    pub(super) version: String,
    pub(super) is_direct: bool,
    pub(super) members: Vec<UserId>,
    /// Users whom the server lists in a signed group without a valid signature. They are in none of the other lists.
    pub(super) unverified: Vec<UserId>,
    /// Members who block this user, and so do not receive the messages.
    pub(super) blockers: Vec<UserId>,
    /// Members whom this user blocks.
    pub(super) blocked: Vec<UserId>,
    /// The members' devices, except this one. There is a session with each.
    pub(super) devices: Vec<(UserId, Device)>,
}

impl Roster {
    /// The same without the users that `is_kept` rejects.
    pub(super) fn restricted(&self, is_kept: &dyn Fn(&UserId) -> bool) -> Self {
        let mut roster = self.clone();
        roster.members.retain(is_kept);
        roster.devices.retain(|(user, _)| is_kept(user));
        roster
    }
}

/// The cached devices of users and threads.
#[derive(Debug, Default)]
pub struct Directory {
    known: BTreeMap<UserId, Vec<Device>>,
    rosters: Vec<(ThreadId, Arc<Roster>)>,
    /// Devices whose keys are invalid or exhausted.
    left_out: BTreeSet<DeviceRef>,
    /// Messages since the cache was cleared.
    messages: u32,
}

impl Directory {
    /// Returns a user's devices, or `None` if they are not cached.
    #[must_use]
    pub fn of(&self, user: &UserId) -> Option<&[Device]> {
        self.known.get(user).map(Vec::as_slice)
    }
}

impl KeyStore {
    /// Compares a thread's device list with the known devices. Returns what to fetch, and the number of bundles for each user.
    fn survey(&self, members: &[MemberDevices], news: &mut Vec<News>) -> Result<Vec<(Claim, usize)>, StoreError> {
        self.store.write(|tx| {
            let mut claims = Vec::new();
            for member in members {
                let needed = self.compare_in(tx, &member.user_id, &member.devices, true, news)?;
                if !needed.is_empty() || user_row(tx, &member.user_id)?.devices_version != member.devices_version {
                    let named = needed.iter().take(USER_DEVICES_MAX).map(DeviceId::to_string).collect();
                    let device_ids = (needed.is_empty() || needed.len() < member.devices.len()).then_some(named);
                    claims.push((Claim { user_id: member.user_id.clone(), device_ids }, needed.len()));
                }
            }
            Ok(claims)
        })
    }

    /// Stores users' attestations and starts a session for each bundle, in one write. Users who are among `members` count as met.
    fn absorb(&self, claimed: &[Claimed], members: &[MemberDevices]) -> Result<Findings, StoreError> {
        self.store.write(|tx| {
            let (mut found, (_, own)) = (Findings::default(), account(tx)?);
            for Claimed { user_id: user, devices, bundles, .. } in claimed {
                // Known devices come first, because they can introduce the account key that signed a new one.
                self.restate(tx, user, devices, &mut found)?;
                for bundle in bundles {
                    found.news.extend(self.begin_session(tx, &own, user, bundle, devices)?);
                }
                if let Some(member) =
                    members.iter().find(|member| member.user_id == *user && !member.devices.is_empty())
                {
                    peers::met(tx, user, Some(member.devices_version))?;
                }
            }
            Ok(found)
        })
    }

    /// Whether there is a session with a device's current registration.
    fn has_session(&self, user: &UserId, device: &Device) -> Result<bool, StoreError> {
        let peer: Option<PeerRow> = self.store.read(|view| view.get(PEERS, &peer_key(user, &device.device_id)))?;
        Ok(peer.is_some_and(|peer| peer.has_session(device.registration_id)))
    }
}

impl<C: Caller> E2e<C> {
    /// Removes a user's devices from the cache. Call it when they have changed.
    pub fn forget(&self, user: &UserId) {
        let mut directory = self.directory();
        directory.known.remove(user);
        directory.rosters.retain(|(_, roster)| !roster.members.contains(user));
    }

    /// Returns whether a current device of a user has caused a warning and was not signed or accepted since. If that user's devices
    /// change, pass the user to [`E2e::devices_of`] to find out whether the warning still applies.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn has_warning(&self, user: &UserId) -> Result<bool, StoreError> {
        let peers = self.key_store.peers(user)?;
        // A warning from the backup can concern a device that this one has not fetched yet.
        let is_unfetched = |device: &DeviceId| peers.iter().all(|(known, _)| known != device);
        Ok(peers.iter().any(|(_, peer)| peer.is_suspect && !peer.gone)
            || self.key_store.user_row(user)?.warnings.iter().any(|warning| is_unfetched(&warning.device)))
    }

    /// Drops the cached recipients of a thread, because its members changed.
    pub(crate) fn forget_thread(&self, thread: ThreadId) {
        self.directory().rosters.retain(|(of, _)| *of != thread);
    }

    /// Clears the cache of devices. Call it when changes may have been missed, such as after a reconnect.
    pub fn forget_all(&self) {
        let mut directory = self.directory();
        directory.known.clear();
        directory.rosters.clear();
        directory.messages = 0;
    }

    /// Returns those of these users who are known to have no device.
    #[must_use]
    pub fn without_devices(&self, users: &[UserId]) -> Vec<UserId> {
        let directory = self.directory();
        let has_none = |user: &&UserId| directory.of(user).is_some_and(<[Device]>::is_empty);
        users.iter().filter(has_none).cloned().collect()
    }

    /// Returns the current devices of these users, each with a session. Devices with invalid keys are left out.
    ///
    /// # Errors
    /// Returns [`E2eError`] if a request or the store fails.
    pub async fn devices_of(&self, users: &[UserId]) -> Result<Vec<(UserId, Device)>, E2eError> {
        let mut found = Vec::new();
        for user in users {
            let known = self.directory().of(user).map(<[Device]>::to_vec);
            let devices = match known {
                Some(devices) => devices,
                None => self.find_out(user).await?,
            };
            found.extend(devices.into_iter().map(|device| (user.clone(), device)));
        }
        Ok(found)
    }

    /// Fetches one user's devices, with a request for each bundle.
    pub(super) async fn find_out(&self, user: &UserId) -> Result<Vec<Device>, E2eError> {
        let listed = endpoints::devices(&self.caller, user).await?;
        let devices: Vec<Device> = listed.iter().map(crate::devices::ListedDevice::device).collect();
        let (news, needed) = self.key_store.compare(user, &devices)?;
        self.tell(news);
        let mut claimed = [Claimed { user_id: user.clone(), devices: listed, bundles: Vec::new(), error: None }];
        self.report(self.key_store.absorb(&claimed, &[])?);
        let mut worn = self.key_store.unanswering(user)?;
        worn.retain(|device| !needed.contains(device));
        for device in needed.iter().chain(&worn) {
            match endpoints::take_keys(&self.caller, user, Some(device), &crate::fresh_key()).await {
                Ok(bundles) => {
                    claimed[0].bundles = bundles.devices;
                    claimed[0].bundles.retain(|bundle| bundle.device_id == *device);
                    self.report(self.key_store.absorb(&claimed, &[])?);
                }
                // The current session continues.
                Err(_) if worn.contains(device) => {}
                Err(ClientError::Refused(problem)) if problem.code == "prekeys_exhausted" => {
                    self.exhausted(user, device);
                }
                // The device was deleted, which the response to the message will show.
                Err(ClientError::Refused(problem)) if problem.code == "not_found" => {}
                Err(error) => return Err(error.into()),
            }
        }
        if !devices.is_empty() {
            self.key_store.met(user)?;
        }
        self.enter(user, devices, &mut Roster::default())
    }

    /// Caches and returns those of a user's devices that can be encrypted for, and adds them to a roster.
    fn enter(&self, user: &UserId, devices: Vec<Device>, roster: &mut Roster) -> Result<Vec<Device>, E2eError> {
        let mut usable = Vec::new();
        for device in devices {
            let whose = DeviceRef { user_id: user.clone(), device_id: device.device_id.clone() };
            if whose != self.key_store.whose() {
                if !self.key_store.has_session(user, &device)? {
                    continue;
                }
                roster.devices.push((user.clone(), device.clone()));
                self.directory().left_out.remove(&whose);
            }
            usable.push(device);
        }
        self.directory().known.insert(user.clone(), usable.clone());
        Ok(usable)
    }

    fn exhausted(&self, user: &UserId, device: &DeviceId) {
        let whose = DeviceRef { user_id: user.clone(), device_id: device.clone() };
        self.report(Findings { news: vec![News::NotBelieved(whose, BadBundle::Exhausted)], signed: Vec::new() });
    }

    /// Reports findings. A device that is left out is reported once.
    fn report(&self, Findings { mut news, signed }: Findings) {
        news.retain(
            |news| !matches!(news, News::NotBelieved(whose, _) if !self.directory().left_out.insert(whose.clone())),
        );
        self.tell(news);
        for whose in signed {
            self.notify(Notice::DeviceSigned(whose));
        }
    }

    /// Returns the recipients of a thread's next message. `shown` is the list of members that the caller knows of, and may be
    /// empty. With `is_stale`, the cluster has rejected the previous recipients.
    pub(super) async fn roster(
        &self,
        thread: ThreadId,
        shown: &[UserId],
        is_stale: bool,
    ) -> Result<Arc<Roster>, E2eError> {
        self.directory().messages += 1;
        if self.directory().messages > CLEARED_AFTER {
            self.forget_all();
        }
        let cached = self
            .directory()
            .rosters
            .iter()
            .find(|(of, _)| *of == thread && !is_stale)
            .map(|(_, roster)| Arc::clone(roster));
        let is_current = |roster: &Roster| {
            let mut verified = shown.iter().filter(|user| !roster.unverified.contains(user));
            shown.is_empty()
                || (verified.clone().count() == roster.members.len()
                    && verified.all(|user| roster.members.contains(user)))
        };
        if let Some(roster) = cached.filter(|roster| is_current(roster)) {
            return Ok(roster);
        }
        let roster = self.fetch_roster(thread, shown).await?;
        if roster.devices.iter().all(|(user, _)| user == self.key_store.user()) {
            // A member may add a device before the next attempt.
            self.forget_all();
            return Err(E2eError::Nobody);
        }
        let (roster, rosters) = (Arc::new(roster), &mut self.directory().rosters);
        rosters.retain(|(of, _)| *of != thread);
        rosters.truncate(ROSTERS_MAX - 1);
        rosters.insert(0, (thread, Arc::clone(&roster)));
        Ok(roster)
    }

    async fn fetch_roster(&self, thread: ThreadId, shown: &[UserId]) -> Result<Roster, E2eError> {
        let mut list = group_endpoints::device_list(&self.caller, thread).await?;
        let mut members: Vec<UserId> = list.members.iter().map(|member| member.user_id.clone()).collect();
        let unverified = Box::pin(self.exclude_unverified(thread, &mut members)).await?;
        list.members.retain(|member| !unverified.contains(&member.user_id));
        let is_direct = self.check_members(thread, (&members, list.kind == DIRECT), shown, &unverified)?;
        let mut news = Vec::new();
        let claims = self.key_store.survey(&list.members, &mut news)?;
        self.tell(news);
        let (mut batch, mut bundles) = (Vec::new(), 0);
        for (claim, count) in claims {
            // Half the limit leaves room for devices that were added since the list was read.
            if batch.len() == THREAD_MEMBERS_MAX || bundles + count > CLAIMED_DEVICES_MAX / 2 {
                self.claim(&std::mem::take(&mut batch), &list.members).await?;
                bundles = 0;
            }
            batch.push(claim);
            bundles += count;
        }
        if !batch.is_empty() {
            self.claim(&batch, &list.members).await?;
        }
        let mut roster =
            Roster { version: list.device_list_version, is_direct, members, unverified, ..Roster::default() };
        for MemberDevices { user_id: user, devices, blocks_you, blocked, .. } in list.members {
            self.enter(&user, devices, &mut roster)?;
            roster.blockers.extend(blocks_you.then(|| user.clone()));
            roster.blocked.extend(blocked.then_some(user));
        }
        Ok(roster)
    }

    /// Claims bundles and starts sessions. If the request failed for some users, the others' sessions are stored first.
    async fn claim(&self, claims: &[Claim], members: &[MemberDevices]) -> Result<(), E2eError> {
        let mut claimed = group_endpoints::claim(&self.caller, claims).await?;
        let failure = claimed.iter().find_map(|user| user.error.clone());
        claimed.retain(|user| user.error.is_none() && claims.iter().any(|claim| claim.user_id == user.user_id));
        self.report(self.key_store.absorb(&claimed, members)?);
        for Claimed { user_id: user, devices, bundles, .. } in &claimed {
            let named = claims.iter().find(|claim| claim.user_id == *user).and_then(|claim| claim.device_ids.as_ref());
            for device in devices.iter().map(|device| &device.device_id) {
                let is_own = user == self.key_store.user() && device == self.key_store.device();
                let was_claimed = !is_own && named.is_none_or(|named| named.iter().any(|id| id == device.as_str()));
                if was_claimed && bundles.iter().all(|bundle| bundle.device_id != *device) {
                    self.exhausted(user, device);
                }
            }
        }
        let failed = |code: String| Problem::local(503, &code, "The keys of some members could not be fetched");
        failure.map_or(Ok(()), |code| Err(ClientError::Refused(Box::new(failed(code))).into()))
    }

    /// Drops the cached devices that a mismatch names.
    pub(super) fn forget_mismatched(&self, mismatch: &Mismatch) {
        let Mismatch { missing_devices, extra_devices, stale_devices } = mismatch;
        for device in missing_devices.iter().chain(extra_devices).chain(stale_devices) {
            self.forget(&device.user_id);
        }
    }

    /// Whether a mismatch consists only of devices that are left out because of their keys.
    pub(super) fn is_left_out(&self, mismatch: &Mismatch) -> bool {
        let left_out = &self.directory().left_out;
        let Mismatch { missing_devices, extra_devices, stale_devices } = mismatch;
        let fits = extra_devices.is_empty() && stale_devices.is_empty() && !missing_devices.is_empty();
        fits && missing_devices.iter().all(|device| left_out.contains(device))
    }
}
