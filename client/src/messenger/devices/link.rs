//! Linking two devices of a user, which transfers the messages and the account key.
//!
//! Owns: which device provides the messages, polling for the other one, and the time limit.
//! Must not know: how the code is derived and the key is encrypted.
//! Invariants: a recovery key from another device is used only after a receipt or the user confirms that this device's code was
//! accepted there.
//!
//! Both devices call [`Messenger::link`], and then [`Link::next`] in a loop:
//!
//! | New device | Device with more messages |
//! |---|---|
//! | [`LinkStep::ShowCode`] | [`LinkStep::EnterCode`], then [`Link::enter_code`] |
//! | Without a valid receipt: [`LinkStep::Confirm`], then [`Link::confirm`] | |
//! | [`LinkStep::Received`], then [`Messenger::restore_backup`] | [`Messenger::await_account_key`] |

use crate::e2e::link_receipt::Receipt;
use crate::e2e::{Asked, Asking, BackupState, E2eClient, E2eError, Offering, RecoveryKey};
use crate::messenger::{Error, Messenger, Result, unblocked};
use crate::{ClientError, Problem};
use messenger_proto::ids::DeviceId;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The polling interval.
const PAUSE: Duration = Duration::from_secs(1);
/// How long to wait for the other device.
const WITHIN: Duration = Duration::from_mins(10);
/// If both devices send a request, the one with more messages responds within this time. A browser waits for this device to respond.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);
/// The number of offers in one link. Each reveals a new public key to the server, even if its request fails.
const OFFERS_MAX: u32 = 4;

/// What the application must do next in a [`Link`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LinkStep {
    /// Display this code, for the user to enter on the other device.
    ShowCode(String),
    /// Ask for the code that the other device displays, and call [`Link::enter_code`].
    EnterCode,
    /// Ask whether the other device reported that the code matches, and call [`Link::confirm`]. Never confirm automatically: the
    /// server could respond in place of the other device. `Options::links_with_receipt` can make this step unnecessary.
    Confirm,
    /// The link is complete. Pass the key to [`Messenger::restore_backup`].
    Received(RecoveryKey),
    /// A different code was entered on the other device, and the link has ended.
    Refused,
    /// The other device did not respond within ten minutes, and the link has ended.
    TimedOut,
}

/// The result of [`Link::confirm`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Confirmation {
    /// [`Link::next`] now returns the key.
    Accepted,
    /// The user declined, and the key was discarded.
    Canceled,
    /// The confirmation came too late, and the key was discarded.
    Expired,
}

enum Phase {
    /// `receipt` is set once the code is displayed.
    Asking {
        asking: Box<Asking>,
        receipt: Option<Receipt>,
        offers: u32,
    },
    Offering {
        offering: Box<Offering>,
        is_code_shown: bool,
    },
    Ended,
}

/// One device's side of a link in progress.
pub struct Link {
    messenger: Messenger,
    phase: Phase,
    until: Instant,
}

/// Returns the device whose request this one must respond to, even if this one has sent a request too.
async fn waiting_device(e2e: &E2eClient, until: Instant) -> Result<Option<DeviceId>, E2eError> {
    let device = match e2e.lesser_device().await? {
        None if Instant::now() + WITHIN > until + ANSWERS_WITHIN => e2e.asking_devices().await?.into_iter().next(),
        lesser => lesser,
    };
    // A device that cannot open the existing backup has no key to give, however many messages it has.
    if device.is_some() && matches!(e2e.backup_state().await?, BackupState::Other) {
        return Ok(None);
    }
    Ok(device)
}

async fn offer(messenger: &Messenger, device: DeviceId) -> Result<Offering, E2eError> {
    let e2e = messenger.e2e();
    if messenger.options().links_with_receipt {
        e2e.offer_with_receipt(device).await
    } else {
        e2e.offer_key(device).await
    }
}

impl Phase {
    async fn begin(messenger: &Messenger, until: Instant) -> Result<Self, E2eError> {
        let e2e = messenger.e2e();
        Ok(match waiting_device(e2e, until).await? {
            Some(device) => {
                Self::Offering { offering: Box::new(offer(messenger, device).await?), is_code_shown: false }
            }
            None => Self::Asking { asking: Box::new(e2e.ask_with_receipt().await?), receipt: None, offers: 0 },
        })
    }

    /// Checks once what the other device has done.
    async fn poll(&mut self, messenger: &Messenger, until: Instant) -> Result<Option<LinkStep>, E2eError> {
        let e2e = messenger.e2e();
        match self {
            Self::Asking { asking, receipt, offers } => match e2e.asked(asking).await? {
                Asked::Received(key) => Ok(Some(LinkStep::Received(key))),
                Asked::Code(_) if matches!(e2e.is_refused(asking).await, Ok(true)) => Ok(Some(LinkStep::Refused)),
                Asked::Code(code) if receipt.is_none() => {
                    let (code, expected) = if messenger.options().links_with_receipt {
                        e2e.code_with_receipt(code).await?
                    } else {
                        (code, Receipt::default())
                    };
                    *receipt = Some(expected);
                    Ok(Some(LinkStep::ShowCode(code)))
                }
                Asked::Code(_) if !asking.needs_confirmation() => Ok(None),
                Asked::Code(_) => match e2e.check_receipt(receipt.get_or_insert_default()).await? {
                    Some(true) => e2e.confirm_link(asking, true).await.map(|()| None),
                    Some(false) => Ok(Some(LinkStep::Confirm)),
                    None => Ok(None),
                },
                Asked::Waiting => {
                    // Both devices may have sent a request. The one with more messages responds.
                    let Ok(Some(device)) = waiting_device(e2e, until).await else { return Ok(None) };
                    if *offers >= OFFERS_MAX {
                        let title = "The link failed repeatedly; start a new one on both devices";
                        return Err(ClientError::Refused(Box::new(Problem::local(409, "link_failed", title))).into());
                    }
                    *offers += 1;
                    if let Ok(offering) = offer(messenger, device).await {
                        *self = Self::Offering { offering: Box::new(offering), is_code_shown: false };
                    }
                    Ok(None)
                }
            },
            Self::Offering { offering, is_code_shown } => {
                *is_code_shown = e2e.is_shown(offering).await?;
                Ok(is_code_shown.then_some(LinkStep::EnterCode))
            }
            Self::Ended => Ok(None),
        }
    }
}

impl Link {
    /// Waits for the next step. If this call is cancelled, start a new link on both devices.
    ///
    /// # Errors
    /// `link_failed` or another error that is not retryable, which ends the link; `invalid_argument` if it has already ended.
    pub async fn next(&mut self) -> Result<LinkStep> {
        if matches!(self.phase, Phase::Ended) {
            return Err(Error::invalid("the link has ended; start a new one on both devices"));
        }
        let step = loop {
            self.messenger.ensure_open()?;
            match unblocked(Box::pin(self.phase.poll(&self.messenger, self.until))).await {
                Ok(Some(step)) => break Ok(step),
                Err(error) if !error.passes() => break Err(error.into()),
                _ if Instant::now() >= self.until => break Ok(LinkStep::TimedOut),
                _ => sleep(PAUSE).await,
            }
        };
        if !matches!(step, Ok(LinkStep::ShowCode(_) | LinkStep::EnterCode | LinkStep::Confirm)) {
            self.phase = Phase::Ended;
        }
        step
    }

    /// Sends the recovery key to the other device if it displays this code, and returns whether it does. It starts a backup if there
    /// is none. There is only one attempt, after which the link has ended on this device.
    ///
    /// # Errors
    /// `invalid_argument` unless the last step was [`LinkStep::EnterCode`]; a request or the store failed.
    pub async fn enter_code(&mut self, code: &str) -> Result<bool> {
        self.messenger.ensure_open()?;
        match std::mem::replace(&mut self.phase, Phase::Ended) {
            Phase::Offering { offering, is_code_shown: true } => {
                let given = unblocked(Box::pin(self.messenger.e2e().give_with_receipt(*offering, code))).await;
                self.messenger.check_devices();
                Ok(given?)
            }
            phase => {
                self.phase = phase;
                Err(Error::invalid("the link is not waiting for a code"))
            }
        }
    }

    /// Accepts or discards the recovery key that arrived, depending on whether the other device accepted the code.
    ///
    /// # Errors
    /// `invalid_argument` unless the last step was [`LinkStep::Confirm`]; a request or the store failed.
    pub async fn confirm(&mut self, is_accepted: bool) -> Result<Confirmation> {
        self.messenger.ensure_open()?;
        let asking = match &mut self.phase {
            Phase::Asking { asking, .. } if asking.needs_confirmation() => asking,
            _ => return Err(Error::invalid("the link is not waiting for confirmation")),
        };
        let confirmation = match (is_accepted, Instant::now() < self.until) {
            (false, _) => Confirmation::Canceled,
            (true, false) => Confirmation::Expired,
            (true, true) => Confirmation::Accepted,
        };
        let is_accepted = confirmation == Confirmation::Accepted;
        let confirmed = unblocked(self.messenger.e2e().confirm_link(asking, is_accepted)).await;
        if is_accepted && confirmed.is_ok() {
            self.until = Instant::now() + WITHIN;
        } else {
            self.phase = Phase::Ended;
        }
        confirmed?;
        Ok(confirmation)
    }
}

impl Messenger {
    /// Starts linking this device with another one of the same user. Call it on both devices, or open Settings in the web client. The
    /// device with more messages provides them.
    ///
    /// # Errors
    /// A request or the store failed. An API key cannot link devices.
    pub async fn link(&self) -> Result<Link> {
        self.ensure_open()?;
        let until = Instant::now() + WITHIN;
        let phase = unblocked(Box::pin(Phase::begin(self, until))).await?;
        Ok(Link { messenger: self.clone(), phase, until })
    }

    /// Waits up to ten minutes until this device has the account key. Call it after [`Link::enter_code`]: if only the other device had
    /// the key, that device adds it to the backup, where this one finds it. Otherwise this device finds it at its next connection.
    pub async fn await_account_key(&self) {
        let until = Instant::now() + WITHIN;
        while Instant::now() < until && !self.is_closed() && !matches!(self.is_unsigned().await, Ok(false)) {
            sleep(PAUSE).await;
            // The next round repeats a failed attempt.
            let _ = unblocked(Box::pin(self.e2e().publish_if_gone())).await;
        }
        self.check_devices();
    }
}
