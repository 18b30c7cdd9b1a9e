//! Exported device: its methods by name, with arguments and answers in JSON.
//!
//! Owns: which method does what, and reading their arguments.
//! Must not know: how a message is encrypted.
//! Invariants: any arguments give an answer or a failure, which is JSON too.

use crate::arguments::{Arguments, id};
use crate::folding::fold;
use crate::host::{Disk, Host};
use crate::shown::{Failure, Shown, ShownNews, ShownStatus};
use crate::taking::{Taken, Taking, tell};
use messenger_client::e2e::{Asked, Asking, BackupState, E2e, E2eError, KeyStore, MembershipAction, Offering};
use messenger_client::files::MessageFile;
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, ThreadId, UserId};
use serde::Serialize;
use serde_json::value::RawValue;
use std::cell::RefCell;
use std::sync::Arc;
use std::time::Duration;
use wasm_bindgen::prelude::*;

/// What may be asked for at once is asked for after this: it was left out a moment ago.
const SOONEST: Duration = Duration::from_secs(1);

/// The keys, messages and sessions of a device.
#[wasm_bindgen]
pub struct Device {
    e2e: E2e<Host>,
    key_store: Arc<KeyStore>,
    host: Host,
    changed: RefCell<Vec<UserId>>,
    asking: RefCell<Option<Asking>>,
    offering: RefCell<Option<Offering>>,
}

/// `KeyRequest`.
#[derive(Serialize)]
#[serde(tag = "state", rename_all = "snake_case")]
enum KeyRequest {
    Waiting,
    Code {
        code: String,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        answered: bool,
    },
    Refused,
    Restored {
        messages: usize,
    },
}

/// `BackupState`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ShownBackup {
    state: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    recovery_key: Option<String>,
}

impl From<BackupState> for ShownBackup {
    fn from(state: BackupState) -> Self {
        let (state, recovery_key) = match state {
            BackupState::None => ("none", None),
            BackupState::Own(key) => ("own", Some(key.to_string())),
            BackupState::Restoring => ("restoring", None),
            BackupState::Other => ("other", None),
        };
        Self { state, recovery_key }
    }
}

/// `KeyOffer`.
#[derive(Serialize)]
struct KeyOffer {
    state: &'static str,
}

fn json(value: &impl Serialize) -> Result<String, Failure> {
    serde_json::to_string(value).map_err(Failure::argument)
}

fn thrown(failure: &Failure) -> JsValue {
    json(failure).unwrap_or_default().into()
}

/// What waits to be sent.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Queued {
    client_seq: u64,
    thread_id: String,
    text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    reply_to: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    files: Vec<MessageFile>,
}

#[derive(Serialize)]
struct SafetyNumber {
    #[serde(skip_serializing_if = "Option::is_none")]
    digits: Option<String>,
    devices: usize,
    unsigned: usize,
}

#[wasm_bindgen]
impl Device {
    /// Opens what is on the disk, or begins there. The key has 32 bytes.
    ///
    /// # Errors
    /// A failure as JSON.
    #[wasm_bindgen(constructor)]
    pub fn new(user: &str, device: &str, key: &[u8], disk: Disk, host: Host) -> Result<Device, JsValue> {
        Self::open(user, device, key, disk, host).map_err(|failure| thrown(&failure))
    }

    /// Calls a method. Arguments are a JSON array, the answer is JSON.
    ///
    /// # Errors
    /// A failure as JSON.
    pub async fn call(&self, method: String, arguments: String) -> Result<String, JsValue> {
        self.answer(&method, &arguments).await.map_err(|failure| thrown(&failure))
    }
}

impl Device {
    fn open(user: &str, device: &str, key: &[u8], disk: Disk, host: Host) -> Result<Self, Failure> {
        let (user, device): (UserId, DeviceId) = (id(user)?, id(device)?);
        let key = key.try_into().map_err(|_| Failure::argument("the key must be 32 bytes"))?;
        let key_store = Arc::new(KeyStore::open_on(disk, key, user, device)?);
        let ear = host.clone();
        let e2e = E2e::new(host.clone(), Arc::clone(&key_store), Arc::new(move |news| tell(&ear, &(&news).into())));
        let ear = host.clone();
        let e2e = e2e.with_notices(Arc::new(move |notice| {
            if let Some(news) = ShownNews::of_notice(&notice) {
                tell(&ear, &news);
            }
        }));
        Ok(Self {
            e2e,
            key_store,
            host,
            changed: RefCell::default(),
            asking: RefCell::default(),
            offering: RefCell::default(),
        })
    }

    fn taking(&self) -> Taking<'_> {
        Taking {
            e2e: &self.e2e,
            key_store: &self.key_store,
            host: &self.host,
            changed: &self.changed,
            taken: Taken::default(),
        }
    }

    fn kept(&self, thread: ThreadId, message: MessageId) -> Result<String, Failure> {
        let record = self.key_store.record(thread, message)?;
        json(&record.map(|record| Shown::of(&self.key_store, record)).transpose()?)
    }

    async fn answer(&self, method: &str, arguments: &str) -> Result<String, Failure> {
        let store = &self.key_store;
        let mut arguments = Arguments::of(arguments)?;
        match method {
            "publish" => json(&self.e2e.publish().await?),
            "publishIfGone" => json(&self.e2e.publish_if_gone().await?),
            "historyChanged" => json(&self.e2e.history_changed()?),
            "connected" => {
                store.replays();
                self.e2e.forget_all();
                json(&())
            }
            "take" => {
                let mut taking = self.taking();
                taking.frame(arguments.json()?)?;
                json(&taking.taken)
            }
            "takeMessages" => {
                let mut taking = self.taking();
                for message in arguments.value::<Vec<&RawValue>>()? {
                    taking.message(message.get())?;
                }
                json(&taking.taken)
            }
            "recover" => {
                // If this fails, the warning stays until the next message is sent.
                self.e2e.devices_of(&self.changed.take()).await.ok();
                self.e2e.recover(&self.host).await?;
                json(&store.next_request()?.map(|wait| wait.max(SOONEST).as_millis() as u64))
            }
            "queue" => {
                let (thread, text) = (arguments.id()?, arguments.text()?);
                let reply_to = arguments.optional_id()?;
                json(&store.queue_files(thread, &text, reply_to, &arguments.files()?)?.0)
            }
            "waiting" => self.waiting(),
            "deliver" => {
                let (number, members) = (ClientSeq(arguments.value()?), arguments.ids()?);
                let Some(waiting) = store.outgoing(number)? else { return json(&()) };
                match self.e2e.deliver(&self.host, waiting.thread, number, members).await? {
                    Some(message) => self.kept(message.thread_id, message.id),
                    None => json(&()),
                }
            }
            "giveUp" => json(&store.give_up(ClientSeq(arguments.value()?))?),
            "edit" => {
                let (thread, message, text) = (arguments.id()?, arguments.id()?, arguments.text()?);
                let (members, reason) = (arguments.ids()?, arguments.optional_text()?);
                self.e2e.edit_with_reason(thread, message, &text, members, reason.as_deref()).await?;
                self.kept(thread, message)
            }
            "history" => {
                let (thread, count) = (arguments.id()?, arguments.value()?);
                let records = match arguments.optional_id()? {
                    Some(before) => store.history_before(thread, before, count)?,
                    None => store.history(thread, count)?,
                };
                json(&Shown::all(store, records)?)
            }
            "versions" => json(&Shown::all(store, store.versions(arguments.id()?, arguments.id()?)?)?),
            "latest" => json(&Shown::all(store, store.latest()?)?),
            "search" => {
                let wanted = fold(&arguments.text()?);
                let (count, thread) = (arguments.value()?, arguments.optional_id()?);
                let says = |said: &str| fold(said).contains(wanted.as_str());
                json(&Shown::all(store, store.search_by(thread, count, says)?)?)
            }
            "readUpTo" => {
                let (thread, shown_to) = (arguments.id()?, arguments.id()?);
                json(&store.read_up_to(thread, shown_to)?.map(|id| id.to_string()))
            }
            _ => self.trust(method, arguments).await,
        }
    }

    /// The methods that are about keys, recipients and which devices are trusted.
    async fn trust(&self, method: &str, mut arguments: Arguments<'_>) -> Result<String, Failure> {
        let store = &self.key_store;
        match method {
            "fetchKeys" => {
                let mut taking = self.taking();
                taking.fetch_keys().await?;
                json(&taking.taken)
            }
            "pinEncrypted" => json(&store.pin_encrypted(arguments.id()?)?),
            "wasEncrypted" => json(&store.was_encrypted(arguments.id()?)?),
            "pinMembers" => json(&store.pin_members(arguments.id()?, &arguments.ids()?, arguments.value()?)?),
            "signedMembers" => json(&self.e2e.signed_members(arguments.id()?, arguments.value()?).await?),
            "groupStatus" => json(&self.e2e.group_status(arguments.id()?).await?.map(ShownStatus::from)),
            "continueGroup" => json(&self.e2e.continue_group(arguments.id()?).await?.to_string()),
            "keyWarnings" => json(&store.key_warnings()?),
            "acceptKeys" => json(&store.accept_keys(&arguments.id()?, &arguments.value::<Vec<String>>()?)?),
            "setVerified" => json(&store.set_verified(&arguments.id()?, arguments.optional_text()?.as_deref())?),
            "verifiedNumber" => json(&store.verified_number(&arguments.id()?)?),
            "holdForVerified" => {
                store.hold_for_verified(arguments.value()?);
                json(&())
            }
            "signNewGroup" => json(&store.sign_new_group(&arguments.text()?, &arguments.ids()?)?),
            "signJoin" => json(&store.sign_join(&arguments.text()?)?),
            "signMembership" => {
                let (thread, action) = (arguments.id()?, MembershipAction::parse(&arguments.text()?));
                let action = action.ok_or_else(|| Failure::argument("unknown membership action"))?;
                json(&self.e2e.sign_membership(thread, action, &arguments.value::<Vec<String>>()?).await?)
            }
            "signInvite" => {
                let (thread, invite, code) = (arguments.id()?, arguments.text()?, arguments.text()?);
                json(&self.e2e.sign_invite(thread, (&invite, &code), arguments.value()?, arguments.value()?).await?)
            }
            "safetyNumber" => {
                let compared = self.e2e.safety_numbers(&[arguments.id()?]).await?.pop();
                let compared =
                    compared.ok_or_else(|| Failure::argument("no safety number is available for this user"))?;
                let unsigned = store.unsigned_devices(&compared.user)?;
                json(&SafetyNumber { digits: compared.number, devices: compared.devices, unsigned })
            }
            "agreeToResend" => json(&store.agree_to_resend_to(arguments.optional_id()?.as_ref()).map(drop)?),
            "unverifiedDevices" => {
                let devices = self.e2e.unverified_devices().await?;
                json(&devices.iter().map(DeviceId::as_str).collect::<Vec<_>>())
            }
            "approveDevice" => json(&store.approve_device(&arguments.id()?)?),
            "hasAccountKey" => json(&store.has_account_key()?),
            "resetAccountKey" => json(&self.e2e.reset_account_key().await?),
            "confirmLink" => {
                let is_accepted = arguments.value()?;
                let mut asking =
                    self.asking.take().ok_or_else(|| Failure::argument("no link request is in progress"))?;
                let confirmed = self.e2e.confirm_link(&mut asking, is_accepted).await;
                self.asking.replace(Some(asking));
                json(&confirmed?)
            }
            _ => self.backup(method, arguments).await,
        }
    }

    /// The methods that are about the backup, and about handing over its key.
    async fn backup(&self, method: &str, mut arguments: Arguments<'_>) -> Result<String, Failure> {
        match method {
            "recoveryKey" => json(&self.key_store.recovery_key()?.map(|key| key.to_string())),
            "backupState" => json(&ShownBackup::from(self.e2e.backup_state().await?)),
            "beginBackup" => json(&self.e2e.begin_backup().await?.to_string()),
            "backUp" => json(&self.e2e.back_up().await?),
            "restoreBackup" => {
                let key = arguments.text()?.parse().map_err(|_| Failure::from(E2eError::WrongRecoveryKey))?;
                json(&self.e2e.restore_backup(key, drop).await?)
            }
            "resumeRestore" => json(&self.e2e.resume_restore().await?),
            "endBackup" => json(&self.e2e.end_backup().await?),
            "askForKey" => {
                let asking = self.e2e.ask_for_key().await?;
                self.asking.replace(Some(asking));
                json(&())
            }
            "asked" => {
                let Some(mut asking) = self.asking.take() else {
                    // The key came, and the messages did not all.
                    let restored = self.e2e.resume_restore().await?;
                    let messages =
                        restored.ok_or_else(|| Failure::argument("no link request or restore is in progress"))?;
                    return json(&KeyRequest::Restored { messages });
                };
                let request = match self.e2e.asked(&mut asking).await {
                    Ok(Asked::Received(key)) => {
                        return json(&KeyRequest::Restored { messages: self.e2e.restore_backup(key, drop).await? });
                    }
                    Ok(Asked::Waiting) if asking.is_declined() => return json(&KeyRequest::Refused),
                    Ok(Asked::Waiting) => Ok(KeyRequest::Waiting),
                    Ok(Asked::Code(code)) => match self.e2e.is_refused(&asking).await {
                        Ok(true) => return json(&KeyRequest::Refused),
                        Ok(false) => Ok(KeyRequest::Code { code, answered: asking.needs_confirmation() }),
                        Err(error) => Err(error),
                    },
                    Err(error) => Err(error),
                };
                if request.as_ref().map_or_else(E2eError::passes, |_| true) {
                    self.asking.replace(Some(asking));
                }
                json(&request?)
            }
            "askingDevices" => {
                let devices = self.e2e.asking_devices().await?;
                json(&devices.iter().map(DeviceId::as_str).collect::<Vec<_>>())
            }
            "offerKey" => {
                let offering = self.e2e.offer_key(arguments.id()?).await?;
                self.offering.replace(Some(offering));
                json(&())
            }
            "offered" => {
                let Some(mut offering) = self.offering.take() else {
                    return Err(Failure::argument("no link offer is in progress"));
                };
                let state = match self.e2e.is_shown(&mut offering).await {
                    Ok(true) => Ok("shown"),
                    Ok(false) => {
                        let awaited = self.e2e.is_awaited(&offering).await;
                        awaited.map(|awaited| if awaited { "waiting" } else { "withdrawn" })
                    }
                    Err(error) => Err(error),
                };
                if state.as_ref().map_or_else(E2eError::passes, |_| true) {
                    self.offering.replace(Some(offering));
                }
                json(&KeyOffer { state: state? })
            }
            "giveKey" => {
                let code = arguments.text()?;
                let Some(offering) = self.offering.take() else {
                    return Err(Failure::argument("no link offer is in progress"));
                };
                json(&self.e2e.give_key(offering, &code).await?)
            }
            _ => Err(Failure::argument(format!("unknown method {method}"))),
        }
    }

    fn waiting(&self) -> Result<String, Failure> {
        let mut all = Vec::new();
        for waiting in self.key_store.waiting()? {
            let reply_to = self.key_store.outgoing_reply_to(waiting.number)?;
            all.push(Queued {
                client_seq: waiting.number.0,
                thread_id: waiting.thread.to_string(),
                text: waiting.text,
                reply_to: reply_to.map(|id| id.to_string()),
                files: self.key_store.outgoing_files(waiting.number)?,
            });
        }
        json(&all)
    }
}
