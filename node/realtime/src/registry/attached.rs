//! Deletion notices for connections that no shard has registered, such as GraphQL sockets.
//!
//! Owns: the periodic status queries that keep this node among the holders of those connections' users.
//! Must not know: how holders are notified.
//! Invariants: two rounds take less than [`HELD_FOR`], so a user's position within a round does not matter.

use crate::Realtime;
use messenger_base::rpc::holders::HELD_FOR;
use messenger_proto::ids::{DeviceId, UserId};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// The time over which one query per user is spread.
const ROUND: Duration = Duration::from_secs(HELD_FOR.as_secs() * 4 / 9);

impl Realtime {
    /// Renews the status of attached connections while the cluster is large. Runs until its task is aborted.
    pub async fn renew_attached(self) {
        let mut record = self.router().watch_record();
        while record.wait_for(|state| state.is_large()).await.is_ok() {
            let (users, mut due) = (self.attached_users(), Instant::now());
            let (pause, end) = (ROUND / users.len().max(1) as u32, due + ROUND);
            for (user, device) in users {
                sleep_until(due).await;
                due += pause;
                messenger_erased::spawn(self.revocations().clone().renew(user, device));
            }
            sleep_until(end).await;
        }
    }

    /// Holders are recorded per user, so one device of each is enough.
    fn attached_users(&self) -> BTreeMap<UserId, DeviceId> {
        let mailboxes = self.registrations().attached();
        let owners = mailboxes.iter().filter_map(|mailbox| mailbox.owner());
        owners.map(|owner| (owner.user.clone(), owner.device.clone())).collect()
    }
}
