//! Text rendering of devices, keys and recipients.
//!
//! Owns: the text of warnings, safety numbers and device lists. Pure.
//! Must not know: when any of them is shown.

use super::clock::day;
use super::view::View;
use messenger_client::e2e::{Identity, News};
use messenger_client::{Device, DeviceRef};
use messenger_proto::ids::{DeviceId, ThreadId, UserId};

/// The commands that resolve a warning about one of the user's own devices.
fn choices(device: &DeviceId) -> String {
    if device.is_backup() {
        return format!("if you have a backup, use /restore or /link; if not, type /devices remove {device}");
    }
    format!(
        "if it is yours, type /link on both devices or /devices approve {device}; if not, type /devices remove {device}"
    )
}

impl View {
    fn possessive(&self, user: &UserId) -> String {
        if *user == self.me { "your".into() } else { format!("{}'s", self.names.of(user)) }
    }

    /// A change of a user's devices.
    #[must_use]
    pub fn news(&self, news: &News) -> String {
        self.notice(&match news {
            News::NewDevice(device) if device.user_id == self.me => return self.unverified(&device.device_id),
            News::NewDevice(DeviceRef { user_id, device_id }) => format!(
                "{} has a new device, {device_id}, that is not signed by their known account key; /verify shows the \
                 new safety number, and /accept {user_id} trusts it",
                self.names.of(user_id)
            ),
            News::NewKeys(DeviceRef { user_id, device_id }) if *user_id == self.me => format!(
                "warning: your device {device_id} has new keys or a new account key, and receives your messages\n{}",
                choices(device_id)
            ),
            News::NewKeys(DeviceRef { user_id, device_id }) => format!(
                "{} device {device_id} has new keys: it or the account key was reset, or it is someone else's; \
                 /verify shows the new safety number, and /accept {user_id} trusts the keys",
                self.possessive(user_id)
            ),
            News::Gone(device) => {
                format!("{} device {} was removed", self.possessive(&device.user_id), device.device_id)
            }
            News::NotBelieved(DeviceRef { user_id, device_id }, why) => {
                format!("{} device {device_id} will not receive messages: {why}", self.possessive(user_id))
            }
            News::Joined(user) => return self.recipient(user, true, None),
        })
    }

    /// The warning about a device of the user's own that was neither linked nor approved.
    pub(super) fn unverified(&self, device: &DeviceId) -> String {
        let choices = choices(device);
        self.notice(&format!("warning: your device {device} is not verified, and receives your messages\n{choices}"))
    }

    /// A device that caused a warning has been signed.
    pub(super) fn signed(&self, DeviceRef { user_id, device_id }: &DeviceRef) -> String {
        let key = if *user_id == self.me { "your" } else { "their" };
        self.notice(&format!("{} device {device_id} is now signed by {key} account key", self.possessive(user_id)))
    }

    /// A change of the recipients of this conversation, or of the one in `elsewhere`.
    pub(super) fn recipient(&self, user: &UserId, is_added: bool, elsewhere: Option<ThreadId>) -> String {
        let user = self.names.of(user);
        let place = elsewhere.map_or(String::new(), |thread| format!("in thread {thread}, "));
        self.notice(&if is_added {
            format!("{place}{user} is now a participant and can read new messages")
        } else {
            format!("{place}{user} is no longer a participant and cannot read new messages")
        })
    }

    /// A device could not decrypt messages from this one, and has requested them.
    #[must_use]
    pub fn requested(&self, by: &DeviceRef, count: usize, is_held: bool) -> String {
        let is_own = by.user_id == self.me;
        let who = if is_own { format!("your device {}", by.device_id) } else { self.names.of(&by.user_id).to_owned() };
        let messages = if count == 1 { "a message".to_owned() } else { format!("{count} messages") };
        self.notice(&match (is_held, is_own) {
            (false, _) => format!("{who} could not decrypt {messages} from you: resent"),
            (true, true) => {
                format!(
                    "{who} requested {messages} but is not verified: nothing was resent\n{}",
                    choices(&by.device_id)
                )
            }
            (true, false) => format!(
                "{who} could not decrypt {messages} from you, and the keys have changed since you ran /verify: \
                 compare the new safety number, then type /resend"
            ),
        })
    }

    /// A note on the devices that a safety number covers individually.
    pub(super) fn unsigned(&self, user: &UserId, count: usize) -> String {
        let (verb, subject) = if count == 1 { ("is", "it is") } else { ("are", "they are") };
        self.notice(&format!(
            "{count} of {} devices {verb} not signed by an account key; the safety number changes when {subject} \
             linked or removed",
            self.possessive(user)
        ))
    }

    /// The safety number with a user.
    #[must_use]
    pub fn safety(&self, user: &UserId, devices: usize, number: Option<&str>) -> String {
        let user = self.names.of(user);
        let name = self.style.name(user);
        let Some(number) = number else { return format!("  {name} has no device yet") };
        let devices = if devices == 1 { "1 device".to_owned() } else { format!("{devices} devices") };
        let groups: Vec<&str> = number.split(' ').collect();
        let rows: Vec<String> = groups.chunks(6).map(|row| format!("    {}", row.join(" "))).collect();
        format!("  {name}, {devices}: {user} sees the same number unless the chat is intercepted\n{}", rows.join("\n"))
    }

    /// A user's devices. `own` applies to the user's own list. The backup device is shown only if it is in `unverified`.
    #[must_use]
    pub fn devices(
        &self,
        user: &UserId,
        devices: &[Device],
        known: &[(DeviceId, Identity)],
        own: Option<&DeviceId>,
        unverified: &[DeviceId],
    ) -> String {
        let mut lines = vec![format!("  {}:", self.style.name(self.names.of(user)))];
        for device in devices {
            let id = &device.device_id;
            let what = match known.iter().find(|(known, _)| known == id) {
                _ if own == Some(id) => ", this device",
                _ if unverified.contains(id) => ", not verified",
                _ if id.is_backup() => continue,
                Some(_) => "",
                None => ", no messages exchanged yet",
            };
            let since =
                self.clock.read(&device.updated_at).map_or(String::new(), |(date, _)| format!(", since {}", day(date)));
            lines.push(format!("    {id}{what}{since}"));
        }
        let unlisted = unverified.iter().filter(|id| devices.iter().all(|device| device.device_id != **id));
        lines.extend(
            unlisted.map(|id| format!("    {id}, not verified, receives messages but is not listed by the server")),
        );
        if lines.len() == 1 {
            lines.push("    none yet".into());
        }
        lines.join("\n")
    }
}
