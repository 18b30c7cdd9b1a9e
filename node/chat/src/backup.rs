//! The `/backup`, `/restore` and `/link` commands.
//!
//! Owns: their prompts and notices.
//! Must not know: how anything is encrypted, or what devices write for each other.
//! Invariants: the chat continues while they run. A link is confirmed only by the user.

use super::conversation::Conversation;
use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use messenger_client::e2e::RecoveryKey;
use messenger_client::messenger::{Confirmation, Error, Link, LinkStep, Result};
use tokio::sync::mpsc;

const CONFIRM: &str = "did your other device report that the code matches? Type /link yes if it did, or /link no if it \
    did not or you have not entered the code there";

pub(super) fn restored(count: usize) -> String {
    format!("restored {count} messages from the backup; use /history to see them")
}

pub(super) fn interrupted(error: &Error) -> String {
    format!("{error}; the restore will resume automatically")
}

/// The result of an operation.
pub(super) enum Step {
    Notice(String),
    /// The recovery key was sent to the other device.
    Given,
    Link(Box<Link>, LinkStep),
    /// There is nothing to show.
    Silent,
}

/// The operations in progress.
pub(super) struct Backup {
    under_way: FuturesUnordered<BoxFuture<'static, Result<Step>>>,
    /// Notices of restores that are still running.
    notices: (mpsc::Sender<String>, mpsc::Receiver<String>),
    /// A link that waits for the other device's code.
    offering: Option<Box<Link>>,
    /// A link that waits for the user's confirmation.
    confirming: Option<Box<Link>>,
}

impl Backup {
    pub(super) fn new() -> Self {
        Self { under_way: FuturesUnordered::new(), notices: mpsc::channel(4), offering: None, confirming: None }
    }

    fn start(&mut self, operation: impl Future<Output = Result<Step>> + Send + 'static) {
        self.under_way.push(Box::pin(operation));
    }

    /// Waits for the next result. It can be cancelled safely.
    pub(super) async fn next(&mut self) -> Step {
        tokio::select! {
            Some(step) = self.under_way.next() => step.unwrap_or_else(|error| Step::Notice(error.to_string())),
            Some(text) = self.notices.1.recv() => Step::Notice(text),
        }
    }
}

async fn advance(mut link: Box<Link>) -> Result<Step> {
    let step = link.next().await?;
    Ok(Step::Link(link, step))
}

impl Conversation {
    /// Starts a backup, or shows the recovery key of the existing one.
    pub(super) fn begin_backup(&mut self) {
        let messenger = self.messenger.clone();
        self.backup.start(async move {
            let key = messenger.enable_backup().await?;
            Ok(Step::Notice(format!(
                "your messages are backed up on the cluster, which cannot read them. Use this recovery key \
                 to restore them on a new device (/restore). Write it down and keep it secret:\n  {key}"
            )))
        });
    }

    pub(super) fn end_backup(&mut self) {
        let messenger = self.messenger.clone();
        self.backup.start(async move {
            messenger.delete_backup().await?;
            Ok(Step::Notice("the backup was deleted".into()))
        });
    }

    pub(super) fn restore_backup(&mut self, key: &str) {
        match key.parse::<RecoveryKey>() {
            Ok(key) => self.restore(key),
            Err(error) => self.notice(&error.to_string()),
        }
    }

    fn restore(&mut self, key: RecoveryKey) {
        let (messenger, notices) = (self.messenger.clone(), self.backup.notices.0.clone());
        self.backup.start(async move {
            let count = messenger.restore(Some(key), |error| drop(notices.try_send(interrupted(error)))).await?;
            Ok(count.map_or(Step::Silent, |count| Step::Notice(restored(count))))
        });
    }

    pub(super) fn link(&mut self) {
        let messenger = self.messenger.clone();
        self.backup.confirming = None;
        self.backup.start(async move { advance(Box::new(messenger.link().await?)).await });
        self.notice("looking for your other device; type /link there too, or open Settings in the web client");
    }

    /// Sends the recovery key to the device that shows this code.
    pub(super) fn give(&mut self, code: String) {
        let Some(mut link) = self.backup.offering.take() else {
            return self.notice("no device is waiting for a code; type /link on both devices first");
        };
        self.backup.start(async move {
            if link.enter_code(&code).await? {
                return Ok(Step::Given);
            }
            Ok(Step::Notice(
                "the code does not match the one on the other device; do not confirm there, and type /link on \
                 both devices to try again"
                    .into(),
            ))
        });
    }

    /// Accepts or discards the recovery key that arrived, depending on whether the other device accepted the code.
    pub(super) fn confirm_link(&mut self, is_accepted: bool) {
        let Some(mut link) = self.backup.confirming.take() else {
            return self.notice("no link is waiting for confirmation on this device");
        };
        self.backup.start(async move {
            let text = match link.confirm(is_accepted).await? {
                Confirmation::Accepted => return advance(link).await,
                Confirmation::Canceled => "the link was canceled, and nothing was accepted; type /link to try again",
                Confirmation::Expired => "the link has expired; type /link on both devices to try again",
            };
            Ok(Step::Notice(text.into()))
        });
    }

    pub(super) fn backed_up(&mut self, step: Step) {
        match step {
            Step::Notice(text) => self.notice(&text),
            Step::Given => {
                self.notice(
                    "the code matches; if your other device asks, confirm this there (in a terminal: /link yes)",
                );
                let messenger = self.messenger.clone();
                self.backup.start(async move {
                    messenger.await_account_key().await;
                    Ok(Step::Silent)
                });
            }
            Step::Link(link, step) => self.link_advanced(link, step),
            Step::Silent => {}
        }
    }

    fn link_advanced(&mut self, link: Box<Link>, step: LinkStep) {
        match step {
            LinkStep::ShowCode(code) => {
                self.notice(&format!("enter this code on your other device: /link {code}"));
                self.backup.start(advance(link));
            }
            LinkStep::EnterCode => {
                self.backup.offering = Some(link);
                self.notice("your other device is showing a code; enter it here: /link CODE");
            }
            LinkStep::Confirm => {
                self.backup.confirming = Some(link);
                self.notice(CONFIRM);
            }
            LinkStep::Received(key) => self.restore(key),
            LinkStep::Refused => {
                self.notice(
                    "a different code was entered on your other device; type /link on both devices to try again",
                );
            }
            LinkStep::TimedOut => self.notice(
                "the other device did not respond; type /link to try again. If you have a backup, one of the two \
                 devices must have its recovery key",
            ),
        }
    }
}
