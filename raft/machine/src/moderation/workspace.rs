//! The workspace's settings.
//!
//! Owns: storing and reading them.
//! Must not know: who is a server admin, which the gateway checks.

use super::rows::workspace::WorkspaceKey;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse_field};
use crate::engine::tables::Tables;
use messenger_proto::command::Command;
use messenger_proto::ids::Millis;
use messenger_proto::workspace::{SetWorkspaceName, WORKSPACE_NAME_MAX, Workspace, WorkspaceQuery};

impl Rule for SetWorkspaceName {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        if self.name.as_ref().is_some_and(|name| name.len() > WORKSPACE_NAME_MAX) {
            return refuse_field("name", "is too long");
        }
        let is_kept = self.only_if_absent && step.get(&WorkspaceKey)?.is_some_and(|stored| stored.name.is_some());
        if !is_kept {
            step.put(&WorkspaceKey, &Workspace { name: self.name.clone() });
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for WorkspaceQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<Workspace, Stop> {
        Ok(rows::get(tables, &WorkspaceKey)?.unwrap_or_default())
    }
}
