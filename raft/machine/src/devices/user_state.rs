//! The queries of a connecting device.
//!
//! Owns: which other queries they combine.
//! Must not know: the rows that those queries read.

use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{TableError, Tables};
use crate::threads::{changed_threads, dormancy, list};
use crate::users::revisions;
use messenger_proto::dormancy::OmitDormant;
use messenger_proto::ids::{DeviceId, Millis};
use messenger_proto::keys::DeviceStatusQuery;
use messenger_proto::privacy::PresenceMembersQuery;
use messenger_proto::query::{BlocksQuery, PrivacyQuery, UserThreadsAnswer, UserThreadsQuery};
use messenger_proto::user_state::{UserStateAnswer, UserStateQuery, WakeAnswer, WakeQuery};

impl Lookup for UserStateQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<Box<UserStateAnswer>, Stop> {
        let user = || self.user.clone();
        let index = UserThreadsQuery { user: user(), left_since: self.left_since, accepted: self.accepted };
        let status = self.device.clone().map(|device| DeviceStatusQuery { user: user(), device, holder: None });
        let blocks = BlocksQuery { user: user() }.look_up(tables, now)?;
        let revisions = self.device.as_ref().map(|device| revisions::of(tables, &self.user, device, blocks.version));
        let (index, omits_dormant) = match self.dormant {
            Some(omit) => without_dormant(tables, &index, self.device.as_ref(), omit)?,
            None => (index.look_up(tables, now)?, false),
        };
        Ok(Box::new(UserStateAnswer {
            revisions: revisions.transpose()?.flatten(),
            index,
            omits_dormant,
            blocks,
            privacy: PrivacyQuery { users: vec![user()], viewer: None }.look_up(tables, now)?,
            status: status.map(|query| query.look_up(tables, now)).transpose()?,
        }))
    }
}

/// Returns the index without the threads that are dormant for a device, or for any device, and [`UserStateAnswer::omits_dormant`].
fn without_dormant(
    tables: &dyn Tables,
    query: &UserThreadsQuery,
    device: Option<&DeviceId>,
    OmitDormant { history, last_seen }: OmitDormant,
) -> Result<(UserThreadsAnswer, bool), Stop> {
    let changed = changed_threads::read(tables, &query.user, history)?;
    let listed =
        changed.as_ref().and_then(|row| device.map_or_else(|| row.active(), |it| row.of_device(it, last_seen)));
    let known = changed_threads::entries(tables, &query.user, listed)?;
    let index = list::user_threads(tables, query, known, |(_, entry)| match device {
        _ if changed.is_none() => true,
        Some(device) => !entry.is_caught_up(history, device, last_seen),
        None => entry.dormant_in(history).is_none(),
    })?;
    Ok((index, device.is_some() || changed.is_some()))
}

impl Lookup for WakeQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<WakeAnswer, Stop> {
        let resumed = self.resume.look_up(tables, now)?;
        let (mut contacts, mut idle) = (Vec::new(), Vec::new());
        if self.contacts_max > 0 {
            let shared = resumed.threads.iter().filter(|thread| !(thread.requested || thread.hidden || thread.left));
            let threads = shared.map(|thread| thread.thread).collect();
            let members = PresenceMembersQuery { viewer: self.resume.user.clone(), threads, limit: self.contacts_max };
            contacts = members.look_up(tables, now)?.threads;
        }
        if let Some(active_ms) = self.active_ms {
            for thread in &resumed.threads {
                idle.extend(dormancy::idle(
                    tables,
                    &self.resume.user,
                    thread,
                    Millis(now.0.saturating_sub(active_ms)),
                )?);
            }
        }
        Ok(WakeAnswer { resumed, contacts, idle })
    }

    fn conceal(&self, answer: &mut WakeAnswer, now: Millis) {
        self.resume.conceal(&mut answer.resumed, now);
    }

    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        let Self { resume, contacts_max, active_ms } = self;
        Ok(resume.answerable(tables)?.map(|resume| Self { resume, contacts_max, active_ms }))
    }
}

#[cfg(test)]
mod tests {
    use crate::engine::tests::*;
    use messenger_proto::query::{ResumeFrom, ResumeQuery};
    use messenger_proto::user_state::WakeQuery;

    #[test]
    fn a_wake_is_a_resume_with_the_contacts_of_accepted_threads() {
        let mut shard = Shard::new();
        let Op::CreateThread(mut group) = create(GROUP, ThreadKind::Group, "ann", &["bob", "cid", "dee"]) else {
            unreachable!()
        };
        group.requests = users(&["cid"]);
        shard.run(Op::CreateThread(group)).unwrap();
        shard.send(GROUP, "ann", 1);
        shard.run(remove("ann", "dee")).unwrap();
        for (name, expected) in [("ann", users(&["bob"])), ("cid", Vec::new()), ("dee", Vec::new())] {
            let threads = vec![ResumeFrom { thread: GROUP, position: None, unless_new: false }];
            let resume =
                ResumeQuery { user: user(name), device: device("phone"), threads, last_seen: None, max_bytes: 100_000 };
            let alone = shard.ask(&resume.clone().into());
            let Ok(Answer::Wake(woken)) = shard.ask(&WakeQuery { resume, contacts_max: 10, active_ms: None }.into())
            else {
                unreachable!()
            };
            assert_eq!(Ok(Answer::Resume(woken.resumed)), alone, "{name}");
            let contacts: Vec<_> = woken.contacts.into_iter().flat_map(|thread| thread.users).collect();
            assert_eq!(contacts, expected, "{name}");
        }
    }
}
