//! Rules and lookups for a cluster's admins.
//!
//! Owns: account search, storage use and the resolution of reports; invites and custom emoji have their own files.
//! Must not know: who may send these requests; the gateway checks the role.
//! Invariants: every scan is bounded.

pub(crate) mod emoji;
mod invites;

use crate::accounts::rows::account::AccountKey;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, Tables};
use crate::files::rows::asset_room::AssetRoomKey;
use crate::moderation::rows::user_report::UserReportKey;
use crate::moderation::{reports, suspension};
use crate::users::profiles;
use messenger_proto::accounts::{Account, ListedAccount};
use messenger_proto::administration::{
    ACCOUNTS_SCANNED_MAX, AccountFilter, FindAccounts, FoundAccounts, ReportResolution, ResolveReport,
    STORAGE_SCANNED_MAX, StorageQuery, StorageUse, UserStorage,
};
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::profile::Profile;
use messenger_text::names;

fn matches_text(filter: &AccountFilter, user: &UserId, account: &Account, profile: &Profile) -> bool {
    let text = filter.text.to_lowercase();
    let stored = profile.words();
    text.is_empty()
        || user.as_str() == filter.text
        || account.email.as_ref().is_some_and(|email| email.to_lowercase().contains(&text))
        || names::find(&filter.words, &stored).is_some()
        || names::find(&names::words(&filter.text), &stored).is_some()
}

impl Lookup for FindAccounts {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<FoundAccounts, Stop> {
        let mut range = KeyWriter::of::<AccountKey>().range();
        if let Some(user) = &self.after {
            range = range.after(&AccountKey { user: user.clone() });
        }
        let scanned = rows::collect::<AccountKey>(tables, &range, Direction::Forward, ACCOUNTS_SCANNED_MAX)?;
        let next = scanned.last().filter(|_| scanned.len() == ACCOUNTS_SCANNED_MAX).map(|(key, _)| key.user.clone());
        let mut accounts = Vec::new();
        for (AccountKey { user }, row) in scanned {
            let has_role = |account: &Account| self.filter.role.is_none_or(|role| account.role() == role);
            let Some(account) = row.there().filter(has_role) else { continue };
            if self.filter.only_guests && !account.is_guest {
                continue;
            }
            let profile = profiles::of(tables, &user)?.unwrap_or_default();
            if self.filter.deactivated.is_some_and(|wanted| wanted != profile.deactivated_at.is_some())
                || self.filter.directory.is_some_and(|source| !account.directories.contains(&source))
                || !matches_text(&self.filter, &user, &account, &profile)
            {
                continue;
            }
            let suspended = suspension::of(tables, &user)?.since.is_some();
            if suspended || !self.filter.only_suspended {
                let account = crate::accounts::kind::resolved(tables, &user, account)?;
                accounts.push(ListedAccount { user: user.clone(), account, profile, suspended });
            }
            if accounts.len() == self.limit.clamp(1, PAGE_MAX) as usize {
                return Ok(FoundAccounts { accounts, next: Some(user) });
            }
        }
        Ok(FoundAccounts { accounts, next })
    }
}

impl Lookup for StorageQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<StorageUse, Stop> {
        let range = KeyWriter::of::<AssetRoomKey>().range();
        let scanned = rows::collect::<AssetRoomKey>(tables, &range, Direction::Forward, STORAGE_SCANNED_MAX)?;
        let mut total = StorageUse { is_partial: scanned.len() == STORAGE_SCANNED_MAX, ..StorageUse::default() };
        // A server admin sees no users of tenants.
        for (key, row) in scanned.into_iter().filter(|(key, row)| row.bytes > 0 && key.user.tenant_name().is_none()) {
            total.bytes = total.bytes.saturating_add(row.bytes);
            total.users += 1;
            total.top.push(UserStorage { user: key.user, bytes: row.bytes });
        }
        total.rank();
        Ok(total)
    }
}

impl Rule for ResolveReport {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let is_filed = step.get(&UserReportKey { user: self.reporter.clone(), report: self.id })?.is_some();
        let Some(mut report) = reports::stored(&step.rows, &self.reporter, self.id)?.filter(|_| is_filed) else {
            return refuse(ErrorCode::NotFound, "there is no such report");
        };
        if report.resolution.is_some() != self.by.is_some() {
            report.resolution = self.by.clone().map(|by| ReportResolution { by, at: step.now });
            reports::store(step, self.id, &report);
        }
        Ok(Outcome::done(None))
    }
}
