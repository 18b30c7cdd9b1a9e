//! Bound on what transfers hold in memory.
//!
//! Owns: how many uploads or downloads a node has at once, and how many of one user.
//! Must not know: what comes.
//! Invariants: nobody waits here: there is room, or the client tries again; nobody takes it all.

use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::UserId;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Transfers of one kind.
#[derive(Debug, Clone)]
pub struct Transfers(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    most: usize,
    most_of_one: usize,
    of_users: Mutex<BTreeMap<UserId, usize>>,
}

/// Room for one transfer, until it is dropped.
#[derive(Debug)]
pub struct TransferRoom(Transfers, UserId);

impl Transfers {
    /// Allows so many at once, and so many of one user.
    #[must_use]
    pub fn new(most: usize, most_of_one: usize) -> Self {
        Self(Arc::new(Inner { most, most_of_one, of_users: Mutex::default() }))
    }

    fn of_users(&self) -> MutexGuard<'_, BTreeMap<UserId, usize>> {
        self.0.of_users.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes room for a transfer of a user's.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`] when there is none.
    pub fn enter(&self, user: &UserId) -> Result<TransferRoom, Refusal> {
        let mut of_users = self.of_users();
        let (all, own) = (of_users.values().sum::<usize>(), of_users.get(user).copied().unwrap_or_default());
        if all >= self.0.most || own >= self.0.most_of_one {
            return Err(Refusal::new(
                ErrorCode::Overloaded,
                "Too many file transfers are in progress on this node; try again.",
            ));
        }
        of_users.insert(user.clone(), own + 1);
        Ok(TransferRoom(self.clone(), user.clone()))
    }
}

impl Drop for TransferRoom {
    fn drop(&mut self) {
        let mut of_users = self.0.of_users();
        match of_users.get_mut(&self.1) {
            Some(own) if *own > 1 => *own -= 1,
            _ => drop(of_users.remove(&self.1)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_takes_all_the_room_and_it_comes_back() {
        let uploads = Transfers::new(7, 3);
        let user = |n: usize| UserId::new(&format!("u{n}")).unwrap();
        let mut taken: Vec<_> = (0..3).map(|_| uploads.enter(&user(0)).unwrap()).collect();
        assert_eq!(uploads.enter(&user(0)).unwrap_err().code, ErrorCode::Overloaded);
        taken.extend((3..7).map(|n| uploads.enter(&user(n)).unwrap()));
        assert_eq!(uploads.enter(&user(999)).unwrap_err().code, ErrorCode::Overloaded);
        taken.clear();
        assert!(uploads.of_users().is_empty());
    }
}
