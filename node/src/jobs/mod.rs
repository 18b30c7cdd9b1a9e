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
pub(crate) mod imports;
pub(crate) mod later;
pub(crate) mod ldap;
mod messages;
mod retention;
pub(crate) mod scrub;
mod streams;
pub(crate) mod tasks;
mod user_groups;

use messenger_admin::jobs::{CHECK, check};
use messenger_base::config::LinkPreviewsConfig;
use messenger_base::rpc::cross::RouterCross;
use messenger_identity::notifications::account_mail::Mails;
use messenger_integrations::webhooks::Webhooks;
use messenger_outbound::mail;
use messenger_proto::asset::{ASSET, PROCESS_ASSET, RELEASED_ASSETS};
use messenger_proto::channel_wake::{WAKE_CHANNEL, WakePage};
use messenger_proto::export::EXPORT;
use messenger_proto::leaving::ERASE_USER;
use messenger_proto::mail::MAIL;
use messenger_proto::push::PushPlatform;
use messenger_proto::wake::{READ_ELSEWHERE, WAKE, WAKE_MEMBER, WITHDRAW, push_kind};
use messenger_proto::wire::Wire;
use messenger_raft::background::WorkKind;
use messenger_raft::group::jobs::kinds::{Failure, Kinds, Policy, Task};
use messenger_service::cluster::bulk::BulkWork;
use messenger_service::messages::link_previews::Previewer;
use messenger_service::notifications::wake::{self, Pushes};
use messenger_storage::media::Media;
use std::path::PathBuf;
use std::sync::Arc;

/// Adds the kinds of all other features to those of `webhooks`.
pub(crate) fn kinds(
    kinds: Kinds,
    mails: Mails,
    pushes: Pushes,
    webhooks: &Webhooks,
    media: Option<Media>,
    (scratch, audit): (PathBuf, &imports::AuditSlot),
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
    let kinds = imports::register(kinds, (mails.clone(), webhooks.sender().clone()), media.clone(), scratch, audit);
    let kinds = tasks::register(kinds, &mails, webhooks.sender().clone());
    let [erasure, export, notifications] = [WorkKind::Erasure, WorkKind::Export, WorkKind::Notifications]
        .map(|kind| BulkWork::new(kinds.background(), kind));
    register_mail(kinds, mails)
        .with(WAKE, wake::WAKE_POLICY, {
            let pushes = pushes.clone();
            move |task| pushes.clone().wake(task)
        })
        .with(WAKE_CHANNEL, wake::WAKE_POLICY, {
            let pushes = pushes.clone();
            move |task| wake_channel(pushes.clone(), notifications.clone(), task)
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
        .with(EXPORT, exports::POLICY, bulk(&cross, &export, exports::run))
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
        .with(ERASE_USER, deletions::POLICY, bulk(&cross, &erasure, deletions::run))
}

/// The runner of a kind whose steps pass admission control.
fn bulk<R, F>(cross: &Arc<RouterCross>, work: &BulkWork, run: R) -> impl Fn(Task) -> F + use<R, F>
where
    R: Fn(Arc<RouterCross>, BulkWork, Task) -> F,
{
    let (cross, work) = (Arc::clone(cross), work.clone());
    move |task| run(Arc::clone(&cross), work.clone(), task)
}

/// Notifies a page of a channel's members. Most messages have only a first page, which is not slowed.
async fn wake_channel(pushes: Pushes, work: BulkWork, task: Task) -> Result<(), Failure> {
    let is_bulk = WakePage::decode_from(task.payload.clone()).is_ok_and(|page| page.after.is_some());
    let page = Box::pin(pushes.wake_channel(task));
    if is_bulk { work.step(|_| page).await } else { page.await }
}

fn register_mail(kinds: Kinds, mails: Mails) -> Kinds {
    kinds
        .with(messenger_proto::administration::INVITE_MAIL, mail::POLICY, {
            let mails = mails.clone();
            move |task| messenger_identity::notifications::invite_mail::send(mails.clone(), task)
        })
        .with(messenger_proto::claims::CLAIM_MAIL, mail::POLICY, {
            let mails = mails.clone();
            move |task| messenger_identity::notifications::invite_mail::send_claim(mails.clone(), task)
        })
        .with(messenger_proto::mail::FACTOR_MAIL, mail::POLICY, {
            let mails = mails.clone();
            move |task| messenger_identity::notifications::factor_mail::send(mails.clone(), task)
        })
        .with(messenger_proto::access_changes::ACCESS_MAIL, mail::POLICY, {
            let mails = mails.clone();
            move |task| messenger_identity::notifications::access_mail::send(mails.clone(), task)
        })
        .with(MAIL, mail::POLICY, move |task| mails.clone().send(task))
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_outbound::mail::Mailer;
    use messenger_outbound::push::{Pusher, Services};
    use messenger_outbound::webhooks::WebhookSender;
    use messenger_raft::clock::HybridClock;

    #[tokio::test]
    async fn no_two_kinds_share_a_name() {
        let (cross, record) = (Arc::default(), Arc::default());
        let mails = Mails { mailer: Mailer::new(None), clock: HybridClock::system(), cross, record };
        let pusher = Pusher::new(Services::configured(None).unwrap());
        let waking = Pushes::new(
            (mails.cross.clone(), mails.record.clone()),
            mails.clock.clone(),
            pusher,
            Arc::new(|_, _| false),
        );
        let webhooks = Webhooks::new(WebhookSender::default(), mails.clone());
        // It panics otherwise.
        let first = webhooks.register(tokio::runtime::Handle::current());
        let kinds = kinds(
            first,
            mails,
            waking,
            &webhooks,
            None,
            (PathBuf::new(), &Arc::default()),
            &LinkPreviewsConfig::default(),
        );
        drop(later::register(scrub::register(kinds, &Arc::default()), &Arc::default(), &Arc::default()));
    }
}
