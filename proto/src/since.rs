//! Version that each command is there from.
//!
//! Owns: which commands older programs can't read.
//! Must not know: which version is in force.
//! Invariants: tags from 100 require version 7, from 200 version 8, and from 500 version 9. A command also requires the version
//! of any field that an older program would skip while it executes the rest.

use crate::command::Op;
use crate::version::Version;
use crate::webhook::EventType;

macro_rules! define_since {
    ($($tag:literal => $variant:ident($op:ty) -> $reply:ty, $key:ident $(, $weight:expr)?;)*) => {
        impl Op {
            /// The version that has it: a program that speaks none so new can't read it in its log, and stops.
            #[must_use]
            pub fn since(&self) -> Version {
                if self.has_field_of_ninth() {
                    return Version::NINE;
                }
                let needs_eighth = match self {
                    Self::CreateThread(op) if op.metadata.is_some() => true,
                    Self::UpdateThread(op) if op.metadata.is_some() => true,
                    Self::UpdateProfile(op) if op.metadata.is_some() => true,
                    Self::ChangeAccount(op) => op.names.is_some(),
                    Self::CreateApiKey(op) => op.key.scopes.contains(&crate::api_key::KeyScope::Webhooks),
                    Self::ProcessedAsset(op) => op.is_withheld,
                    Self::PublishKeys(op) => op.keys.attestation.is_some(),
                    Self::CreateThread(op) => op.encryption.is_readable(),
                    Self::IndexMembership(op) => op.readable,
                    Self::SetThreadSettings(op) => op.marked_unread.is_some(),
                    Self::SendMessage(op) if op.readable || op.extras.is_some() => true,
                    Self::EditMessage(op) if op.readable || op.reason.is_some() => true,
                    Self::SendMessage(op) => op.envelopes.as_ref().is_some_and(|sent| sent.device_list.is_some()),
                    Self::EditMessage(op) => op.envelopes.as_ref().is_some_and(|sent| sent.device_list.is_some()),
                    _ => false,
                };
                if needs_eighth {
                    return Version::EIGHT;
                }
                let says_more = match self {
                    Self::UpdateThread(op) => op.picture.is_some(),
                    Self::SendMessage(op) => op.notify.is_some(),
                    _ => false,
                };
                if says_more {
                    return Version::SEVEN;
                }
                match match self { $(Self::$variant(_) => $tag,)* } {
                    500_u32.. => Version::NINE,
                    200.. => Version::EIGHT,
                    100.. => Version::SEVEN,
                    _ => Version::FIRST,
                }
            }
        }
    };
}
crate::command_table!(define_since);

impl Op {
    /// Whether an older command uses a field of version 9.
    fn has_field_of_ninth(&self) -> bool {
        let has_poll_or_groups = |op: &crate::command::SendMessage| {
            op.extras.as_ref().is_some_and(|extras| extras.poll.is_some() || !extras.audience.groups.is_empty())
        };
        let has_card =
            |op: &crate::command::SendMessage| op.extras.as_ref().is_some_and(|extras| extras.card.is_some());
        let has_stream =
            |op: &crate::command::SendMessage| op.extras.as_ref().is_some_and(|extras| extras.stream.is_some());
        match self {
            Self::SendMessage(op) if has_stream(op) => true,
            Self::SendMessages(batch) if batch.items.iter().any(|item| has_stream(&item.message)) => true,
            Self::SendMessage(op) if has_card(op) => true,
            Self::SendMessages(batch) if batch.items.iter().any(|item| has_card(&item.message)) => true,
            Self::EditMessage(op) if op.card.is_some() => true,
            Self::SendMessage(op) => has_poll_or_groups(op),
            Self::SendMessages(batch) => batch.items.iter().any(|item| has_poll_or_groups(&item.message)),
            Self::EditMessage(op) => op.cluster_limits.is_some(),
            Self::BeginTask(op) => op.kind == crate::task::TaskKind::ComplianceExport,
            Self::DeleteMessage(op) => op.cluster_limits.is_some(),
            Self::Pin(op) => op.cluster_limits.is_some(),
            Self::CreateAccount(op) if op.account.guest.is_some() => true,
            Self::CreateAccountInvite(op) => op.invite.guest.is_some(),
            Self::SetThreadSettings(op) => op.level.is_some(),
            Self::CreateThread(op) => op.name_permit.is_some(),
            Self::UpdateThread(op) => op.name_permit.is_some(),
            Self::UpdateChannel(op) => op.name_permit.is_some(),
            Self::CopyWebhooks(op) => op.registry.webhooks.iter().any(|webhook| webhook.slack.is_some()),
            Self::UpdateProfile(op) => op.status.is_some(),
            Self::CreateWebhook(op) if op.webhook.events.contains(&EventType::InteractionCreated) => true,
            Self::ChangeWebhook(op) if op.events.contains(&EventType::InteractionCreated) => true,
            Self::CreateAccount(op) => op.profile.is_bot,
            Self::BeginProfile(op) => op.profile.is_bot,
            Self::CreateApiKey(op) => op.key.scopes.contains(&crate::api_key::KeyScope::Scim),
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::asset::{AssetId, EndAsset};
    use crate::command::{DeleteMessage, EditMessage};
    use crate::ids::{MessageId, ThreadId, UserId};
    use crate::model::TextChange;
    use crate::thread_update::UpdateThread;

    #[test]
    fn what_the_first_release_has_is_told_from_what_it_lacks() {
        let delete = DeleteMessage {
            id: MessageId(1),
            actor: UserId::new("ann").unwrap(),
            moderates: false,
            cluster_limits: None,
        };
        assert_eq!(Op::DeleteMessage(delete).since(), Version::FIRST);
        assert_eq!(Op::EndAsset(EndAsset { asset: AssetId(1) }).since(), Version::SEVEN);
        let (thread, actor) = (ThreadId([1; 16]), UserId::new("ann").unwrap());
        let change = Some(TextChange { to: None });
        let title = UpdateThread {
            thread,
            actor,
            title: change.clone(),
            description: None,
            picture: None,
            metadata: None,
            name_permit: None,
        };
        assert_eq!(Op::UpdateThread(title.clone()).since(), Version::FIRST);
        assert_eq!(Op::UpdateThread(UpdateThread { picture: change, ..title }).since(), Version::SEVEN);
    }

    #[test]
    fn cluster_limits_need_version_9() {
        let (actor, cluster_limits) = (UserId::new("ann").unwrap(), Some(crate::thread_limits::Limits::default()));
        let delete = DeleteMessage { id: MessageId(1), actor, moderates: false, cluster_limits };
        assert_eq!(Op::DeleteMessage(delete).since(), Version::NINE);
    }

    #[test]
    fn tags_from_500_need_version_9() {
        let erase = crate::preserved::ErasePreserved { thread: ThreadId([1; 16]) };
        assert_eq!(Op::ErasePreserved(erase).since(), Version::NINE);
    }

    #[test]
    fn a_key_with_the_webhooks_scope_needs_version_8() {
        use crate::api_key::{ApiKey, CreateApiKey, KeyScope};
        let create = |scope| {
            let key = ApiKey {
                hash: "h".into(),
                name: None,
                scopes: vec![KeyScope::Read, scope],
                networks: Vec::new(),
                created_at: crate::ids::Millis(0),
                expires_at: None,
                used_at: None,
                issuer: None,
                by_operator: false,
            };
            let (user, device) = (UserId::new("bot").unwrap(), "key-1".parse().unwrap());
            Op::CreateApiKey(CreateApiKey { user, device, key: key.into() }).since()
        };
        assert_eq!([KeyScope::Act, KeyScope::Webhooks, KeyScope::Scim].map(create), [7, 8, 9].map(Version));
    }

    #[test]
    fn text_and_an_edit_reason_need_version_8() {
        let edit = |readable, reason: Option<&str>| {
            let (id, actor, reason) = (MessageId(1), UserId::new("ann").unwrap(), reason.map(str::to_owned));
            let ciphertext = "a".into();
            Op::EditMessage(EditMessage {
                id,
                actor,
                ciphertext,
                envelopes: None,
                device: None,
                readable,
                reason,
                cluster_limits: None,
                card: None,
            })
            .since()
        };
        assert_eq!([edit(false, None), edit(true, None), edit(false, Some("typo"))], [6, 8, 8].map(Version));
    }
}
