//! The tenants and users of an import from Stream, or of a tenant's export.
//!
//! Owns: who may import which format, the tenant into which a team is imported, and creating its users.
//! Must not know: how a conversation is stored.
//! Invariants: only a key for all tenants imports into a tenant other than its request's. No account is created, matched or
//! changed. A user who has a profile keeps it, with its role.

use super::assignments::account;
use super::plan::AT_ONCE;
use super::report::{Journal, NAME_MAX, Notes};
use super::users::Users;
use super::{Import, clipped, deadline, profile, retried};
use futures_util::future::try_join_all;
use messenger_archive::{Conversation, Export, Format, Reason, User};
use messenger_base::auth::SubjectForm;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{LocalUserId, TenantId, UserId};
use messenger_proto::limits::STATUS_MESSAGE_MAX;
use messenger_proto::profile::{BeginProfile, Profile};
use messenger_proto::user_roles::UserRole;
use messenger_service::access::revocations::Revocations;
use messenger_service::tasks::Halt;
use messenger_service::users::{self, profiles};
use serde_json::json;

/// The id of a user or a team here. It is unchanged if it is valid, and otherwise escaped like the subject of a token.
fn local_id(id: &str) -> Option<LocalUserId> {
    LocalUserId::new(id).ok().or_else(|| Some(SubjectForm::Escaped.user(id).ok()?.local_id()))
}

/// The team of each user and conversation.
fn teams(export: &Export) -> impl Iterator<Item = Option<&str>> {
    let of_users = export.users.iter().map(|person| person.team.as_deref());
    of_users.chain(export.conversations.iter().map(|source| source.team.as_deref()))
}

pub(super) fn has_teams(export: &Export) -> bool {
    teams(export).any(|team| team.is_some())
}

/// The identity under which `admin` imports a team, or `None` if the team is left out. `wanted` is the team that the request names.
fn importer_of(admin: &UserId, (wanted, has_teams): (Option<&str>, bool), team: Option<&str>) -> Option<UserId> {
    let tenant = match team {
        Some(team) => Some(TenantId::new(local_id(team)?.as_str()).ok()?),
        None => None,
    };
    if wanted.is_some() && wanted != team {
        None
    } else if admin.is_backend() && admin.tenant_name().is_none() {
        Some(admin.local_id().within(tenant.as_ref()).to_backend())
    } else {
        (wanted.is_some() || !has_teams || admin.is_in(tenant.as_ref())).then(|| admin.clone())
    }
}

impl Import {
    /// The identity that imports a team, and so the team's tenant. It is `None` if the team is left out.
    pub(super) fn importer_of(&self, team: Option<&str>) -> Option<UserId> {
        importer_of(&self.admin, (self.options.team.as_deref(), self.has_teams), team)
    }

    /// The identity that imports a conversation which is not left out.
    pub(super) fn admin_of(&self, source: &Conversation) -> UserId {
        self.importer_of(source.team.as_deref()).unwrap_or_else(|| self.admin.clone())
    }
}

/// Rejects an import whose caller or options do not fit its format.
pub(super) fn check(import: &Import) -> Result<(), Halt> {
    let fail = |code: ErrorCode, why: &str| Err(Halt::failed(code, format!("{why} Nothing was imported.")));
    let (export, options) = (&import.export, &import.options);
    if export.format != Format::Stream {
        if !import.admin.is_plain() {
            return fail(
                ErrorCode::Forbidden,
                "Only an admin can import Slack and Mattermost exports, which create accounts.",
            );
        }
        if options.team.is_some() {
            return fail(ErrorCode::InvalidRequest, "The option team applies only to Stream's files.");
        }
        return Ok(());
    }
    import.router.require(Feature::Tenants).map_err(|refusal| Halt::failed(refusal.code, refusal.detail))?;
    if !options.users.is_empty() || options.match_usernames {
        return fail(ErrorCode::InvalidRequest, "Stream's users keep their ids, so they cannot be mapped or matched.");
    }
    if teams(export).next().is_some() && teams(export).all(|team| import.importer_of(team).is_none()) {
        let why = "The file has nothing in the team to import. By default, that is the team with the tenant's name; name \
                   another with the option team.";
        return fail(ErrorCode::InvalidRequest, why);
    }
    Ok(())
}

/// Creates the users who have no profile yet. A resumed run does not report a user again.
pub(super) async fn assign(import: &Import, journal: &mut Journal) -> Result<Users, Halt> {
    let (mut users, reported) = (Users::new(), journal.state.users);
    for people in import.export.users.chunks(AT_ONCE) {
        let mut steps = Vec::new();
        for person in people {
            steps.push(retried(move || assign_one(import, person)));
        }
        for (person, (user, notes)) in people.iter().zip(try_join_all(steps).await?) {
            if users.len() >= reported {
                if let Some(user) = &user {
                    journal.write(&json!({
                        "type": "user",
                        "source_id": clipped(&person.username, NAME_MAX),
                        "user_id": user.local(),
                        "tenant": user.tenant_name(),
                        "created": notes.counts.users_created > 0,
                    }));
                }
                journal.add(notes);
                journal.state.users += 1;
                journal.state.done += 1;
            }
            users.push(user);
        }
        journal.save_if_due().await?;
    }
    journal.save().await?;
    Ok(users)
}

/// Bans the users who are banned in the export. It follows the conversations, because a banned user's files cannot be uploaded.
pub(super) async fn ban(import: &Import, assigned: &Users, journal: &mut Journal) -> Result<(), Halt> {
    let (revocations, mut notes) = (Revocations::new(import.router.clone()), Notes::default());
    for (person, user) in import.export.users.iter().zip(assigned) {
        if let Some(user) = user.as_ref().filter(|_| person.is_deactivated) {
            retried(|| users::suspend(&import.router, &revocations, user, None, true, deadline())).await?;
            notes.skip(Reason::UserBanned, 1, &person.username);
        }
    }
    journal.add(notes);
    Ok(())
}

async fn assign_one(import: &Import, person: &User) -> Result<(Option<UserId>, Notes), Refusal> {
    let mut notes = Notes::default();
    let Some((admin, id)) = import.importer_of(person.team.as_deref()).zip(local_id(&person.username)) else {
        notes.skip(Reason::OtherTeam, 1, &person.username);
        return Ok((None, notes));
    };
    let user = admin.peer(&id);
    let known = account(import, &user).await?;
    if known.account.is_some() || known.profile.as_ref().is_some_and(|profile| profile.is_service) {
        notes.skip(Reason::UserHasAccount, 1, &person.username);
        return Ok((None, notes));
    }
    match known.profile {
        Some(existing) if existing.deleted => return Ok((None, notes)),
        Some(existing) => {
            notes.counts.users_matched = 1;
            profile::complete(import, person, (&user, Some(&*existing)), &mut notes).await?;
        }
        None => Box::pin(create(import, person, &user, &mut notes)).await?,
    }
    Ok((Some(user), notes))
}

async fn create(import: &Import, person: &User, user: &UserId, notes: &mut Notes) -> Result<(), Refusal> {
    // A profile can link to a picture, so it is copied only on request.
    let link = person.picture.as_ref().and_then(|file| file.url.clone());
    let link = link.filter(|url| !import.options.download_files && profiles::is_picture(url));
    let described = User { picture: person.picture.clone().filter(|_| link.is_none()), ..person.clone() };
    let new = profile::of(import, &described, user, notes).await?;
    if new.metadata.is_none() && !person.properties.is_empty() {
        notes.skip(Reason::PropertyDropped, 1, &format!("{} (profile_properties is off)", person.username));
    }
    let profile = Box::new(Profile {
        display_name: new.display_name.filter(|_| person.display_name.is_some()),
        picture: link.or(new.picture),
        status_message: person.status.as_deref().map(|text| clipped(text, STATUS_MESSAGE_MAX).to_owned()),
        role: person.role.and_then(UserRole::stored),
        locked: person.locked.clone(),
        ..new
    });
    import.run(BeginProfile { user: user.clone(), profile }).await?;
    notes.counts.users_created = 1;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_key_for_all_tenants_imports_into_another_tenant() {
        for (admin, wanted, has_teams, team, expected) in [
            ("ops!", None, true, Some("north"), Some("north:ops!")),
            ("ops!", None, true, Some("St Mary"), Some("St~20Mary:ops!")),
            ("ops!", None, true, None, Some("ops!")),
            ("ops!", Some("south"), true, Some("north"), None),
            ("north:ops!", None, true, Some("north"), Some("north:ops!")),
            ("north:ops!", None, true, Some("south"), None),
            ("north:ops!", None, true, None, None),
            ("north:ops!", None, false, None, Some("north:ops!")),
            ("north:ops!", Some("south"), true, Some("south"), Some("north:ops!")),
            ("root", None, true, Some("north"), None),
            ("root", None, true, None, Some("root")),
        ] {
            let found = importer_of(&UserId::from_internal(admin).unwrap(), (wanted, has_teams), team);
            assert_eq!(found.as_ref().map(UserId::as_str), expected, "{admin} {team:?}");
        }
    }

    #[test]
    fn only_an_invalid_id_is_escaped() {
        for (id, expected) in [("ann", "ann"), ("a~40b", "a~40b"), ("a@b", "a~40b"), ("north:ann", "north~3Aann")] {
            assert_eq!(local_id(id).unwrap().as_str(), expected);
        }
    }
}
