//! The kinds of jobs that a node runs.
//!
//! Owns: the table of them: a feature that has work to be done later, and again until it succeeds, adds its kind here.
//! Must not know: how a run is found, bounded and repeated (see [`messenger_raft::group::jobs`]).
//! Invariants: a name that was released keeps its meaning, and so does what its payloads say: rows and backups hold them.

mod assets;
mod channels;
mod cold;
mod deletions;
pub(crate) mod digests;
mod exports;
mod grants;
mod guests;
mod imports;
pub(crate) mod later;
pub(crate) mod ldap;
mod messages;
mod retention;
mod streams;
mod tasks;
mod user_groups;

use messenger_admin::jobs::{CHECK, check};
use messenger_base::config::LinkPreviewsConfig;
use messenger_proto::asset::{ASSET, PROCESS_ASSET, RELEASED_ASSETS};
use messenger_proto::export::EXPORT;
use messenger_proto::leaving::ERASE_USER;
use messenger_proto::mail::MAIL;
use messenger_proto::push::PushPlatform;
use messenger_proto::wake::{READ_ELSEWHERE, WAKE, WAKE_MEMBER, WITHDRAW, push_kind};
use messenger_raft::group::jobs::kinds::{Kinds, Policy};
use messenger_service::files::media::Media;
use messenger_service::integrations::webhooks::Webhooks;
use messenger_service::messages::link_previews::Previewer;
use messenger_service::notifications::account_mail::Mails;
use messenger_service::notifications::mail;
use messenger_service::notifications::wake;
use messenger_service::notifications::wake::Pushes;
use std::path::PathBuf;
use std::sync::Arc;

/// Adds the kinds of all other features to those of `webhooks`.
pub(crate) fn kinds(
    kinds: Kinds,
    mails: Mails,
    pushes: Pushes,
    webhooks: &Webhooks,
    media: Option<Media>,
    scratch: PathBuf,
    previews: &LinkPreviewsConfig,
) -> Kinds {
    let cross = Arc::clone(&mails.cross);
    let kinds = PushPlatform::ALL.iter().fold(kinds, |kinds, platform| {
        let pushes = pushes.clone();
        kinds.with(push_kind(*platform), wake::PUSH_POLICY, move |task| pushes.clone().push(task))
    });
    let kinds = grants::register(retention::register(kinds, &cross), &cross);
    let kinds = guests::register(cold::register(kinds, &mails, media.clone()), &cross);
    let kinds = streams::register(kinds, &cross);
    let kinds = user_groups::register(kinds, &cross);
    let kinds = messages::register(kinds, &cross, Previewer::new(previews, media.clone()));
    let kinds = imports::register(kinds, mails.clone(), webhooks.sender().clone(), media.clone(), scratch);
    tasks::register(kinds, &mails, webhooks.sender().clone())
        .with(WAKE, wake::WAKE_POLICY, {
            let pushes = pushes.clone();
            move |task| pushes.clone().wake(task)
        })
        .with(messenger_proto::channel_wake::WAKE_CHANNEL, wake::WAKE_POLICY, {
            let pushes = pushes.clone();
            move |task| pushes.clone().wake_channel(task)
        })
        .with(WAKE_MEMBER, wake::WAKE_POLICY, {
            let pushes = pushes.clone();
            move |task| pushes.clone().wake_member(task)
        })
        .with(WITHDRAW, wake::WAKE_POLICY, {
            let pushes = pushes.clone();
            move |task| pushes.clone().withdraw(task)
        })
        .with(READ_ELSEWHERE, wake::WAKE_POLICY, move |task| pushes.clone().read_elsewhere(task))
        .with(CHECK, Policy { attempts: 2, ..Policy::default() }, |task| async move { check(&task) })
        .with(messenger_proto::administration::INVITE_MAIL, mail::POLICY, {
            let mails = mails.clone();
            move |task| messenger_service::notifications::invite_mail::send(mails.clone(), task)
        })
        .with(messenger_proto::mail::FACTOR_MAIL, mail::POLICY, {
            let mails = mails.clone();
            move |task| messenger_service::notifications::factor_mail::send(mails.clone(), task)
        })
        .with(MAIL, mail::POLICY, move |task| mails.clone().send(task))
        .with(EXPORT, exports::POLICY, {
            let cross = Arc::clone(&cross);
            move |task| exports::run(Arc::clone(&cross), task)
        })
        .with(ASSET, assets::POLICY, {
            let (cross, media) = (Arc::clone(&cross), media.clone());
            move |task| assets::tend(Arc::clone(&cross), media.clone(), task)
        })
        .with(PROCESS_ASSET, assets::PROCESSING_POLICY, {
            let cross = Arc::clone(&cross);
            move |task| assets::process(Arc::clone(&cross), media.clone(), task)
        })
        .with(RELEASED_ASSETS, assets::POLICY, {
            let cross = Arc::clone(&cross);
            move |task| assets::release(Arc::clone(&cross), task)
        })
        .with(messenger_proto::channel::JOIN_DEFAULT_CHANNELS, channels::POLICY, {
            let (cross, lookup) =
                (Arc::clone(&cross), Arc::new(messenger_service::channels::DefaultsLookup::default()));
            move |task| channels::run(Arc::clone(&cross), Arc::clone(&lookup), task)
        })
        .with(ERASE_USER, deletions::POLICY, move |task| deletions::run(Arc::clone(&cross), task))
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_raft::clock::HybridClock;
    use messenger_service::integrations::webhooks::WebhookSender;
    use messenger_service::notifications::mail::Mailer;
    use messenger_service::notifications::push::{Pusher, Services};

    #[tokio::test]
    async fn no_two_kinds_share_a_name() {
        let (cross, record) = (Arc::default(), Arc::default());
        let mails = Mails { mailer: Mailer::new(None), clock: HybridClock::system(), cross, record };
        let pusher = Pusher::new(Services::configured(None).unwrap());
        let waking = Pushes::beside(&mails, pusher, Arc::new(|_, _| false));
        let webhooks = Webhooks::new(WebhookSender::default(), mails.clone());
        // It panics otherwise.
        let first = webhooks.register(tokio::runtime::Handle::current());
        let kinds = kinds(first, mails, waking, &webhooks, None, PathBuf::new(), &LinkPreviewsConfig::default());
        drop(later::register(kinds, &Arc::default(), &Arc::default()));
    }
}
