//! Data that a user's devices keep on the cluster for each other.
//!
//! Owns: its entries, and how much of it a user has.
//! Must not know: what is in a value.
//! Invariants: the size that is kept is that of the entries; no user has more than [`DATA_BYTES_MAX`].

use super::rows::private_data::{PrivateDataKey, PrivateDataRow};
use super::rows::private_data_size::PrivateDataSizeKey;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, Tables};
use crate::users::revisions;
use bytes::Bytes;
use messenger_proto::changed::Collection;
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::private_data::{
    ChangeData, DATA_ANSWER_MAX, DATA_BYTES_MAX, DataAnswer, DataEntry, DataName, DataQuery, TRUST_PREFIX,
};
use std::ops::ControlFlow;

fn size(name: &DataName, row: &PrivateDataRow) -> u64 {
    (name.as_str().len() + row.value.len()) as u64
}

impl Rule for ChangeData {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let size_key = PrivateDataSizeKey { user: self.user.clone() };
        let mut used = step.get(&size_key)?.unwrap_or_default();
        for change in &self.changes {
            let key = PrivateDataKey { user: self.user.clone(), name: change.name.clone() };
            if let Some(old) = step.get(&key)? {
                if self.only_new {
                    return refuse(ErrorCode::Conflict, "one of the entries already exists");
                }
                used.bytes = used.bytes.saturating_sub(size(&change.name, &old));
            }
            match &change.value {
                Some(value) => {
                    let row = PrivateDataRow { value: value.clone() };
                    used.bytes += size(&change.name, &row);
                    step.put(&key, &row);
                }
                None => step.delete(&key),
            }
        }
        if used.bytes > DATA_BYTES_MAX {
            return refuse(ErrorCode::QuotaExceeded, "a user's devices can store at most 256 MiB");
        }
        match used.bytes {
            0 => step.delete(&size_key),
            _ => step.put(&size_key, &used),
        }
        revisions::private_data_changed(step, &self.user)?;
        let changes_trust = self.changes.iter().any(|change| change.name.as_str().starts_with(TRUST_PREFIX));
        if changes_trust && step.has(Feature::KeyDelivery) {
            revisions::collection_changed(step, &self.user, Collection::Trust)?;
            // A device that reconnects checks its keys, and with them these entries, only if the account has changed.
            revisions::account_changed(step, &self.user)?;
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for DataQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<DataAnswer, Stop> {
        let mut prefix = KeyWriter::of::<PrivateDataKey>();
        prefix.slotted_user(&self.user);
        if let Some(beginning) = &self.prefix {
            prefix.data_prefix(beginning);
        }
        let mut range = prefix.range();
        if let Some(name) = &self.after {
            range = range.after(&PrivateDataKey { user: self.user.clone(), name: name.clone() });
        }
        let limit = self.limit.clamp(1, PAGE_MAX) as usize;
        let (mut entries, mut bytes, mut more) = (Vec::new(), 0, false);
        rows::scan::<PrivateDataKey>(tables, &range, Direction::Forward, |PrivateDataKey { name, .. }, row| {
            if entries.len() == limit || bytes >= DATA_ANSWER_MAX {
                more = true;
                return Ok(ControlFlow::Break(()));
            }
            let PrivateDataRow { value } = rows::decode::<PrivateDataKey>(Bytes::copy_from_slice(row))?;
            bytes += value.len();
            entries.push(DataEntry { name, value });
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(DataAnswer { entries, more })
    }
}
