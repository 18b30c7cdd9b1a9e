//! `messenger chat`: the terminal client.
//!
//! Owns: its arguments.
//! Must not know: how a conversation is held.

use super::identity::{Bearer, Whose};
use super::{CliError, DataArgs, ServerArgs, terminal};
use crate::chat::{ChatConfig, ChatError, Target, called, chat, find};
use clap::Args;
use messenger_client::e2e::StoreError;
use messenger_client::readable::Encryption;
use messenger_client::{Rest, RestConfig};
use messenger_proto::ids::{DeviceId, ThreadId, UserId};
use std::time::Duration;
use tokio::time::timeout;

const EXAMPLES: &str = "Examples:
  messenger chat --as alice --with bob
  messenger chat --as bob --with alice --server http://127.0.0.1:7402,http://127.0.0.1:7403
  messenger chat --as alice --group Friends --with bob,carol
  messenger chat --as alice --group Support --with bob,carol --readable
  messenger chat --as alice --channel general
  messenger chat --with bob --token \"$TOKEN\" --server http://chat.example:7401

Messages are end-to-end encrypted: only the participants' devices can read them. The cluster
still sees metadata: senders, recipients, conversations, times, devices, approximate message sizes, read receipts,
group titles, reactions, edit reasons, and which messages are edited, deleted or device-to-device control messages. /verify shows a
safety number for each person; if that person sees the same number, the conversation is not being intercepted.
Unencrypted messages from others are labelled. /link signs a new device with your account key, so that your safety
numbers stay the same. The chat warns about your own devices that were not linked; /devices lists them.

With --readable, the conversation is not encrypted: the server can read and search its messages and files, and a new
device shows its history at once. Two users can have one conversation of each kind. Without --readable, the chat never
opens a readable conversation, and it never sends plain text to one that this device has seen as encrypted.

Keys, messages and unsent messages are stored in DATA/chat/USER/DEVICE, encrypted with the key file in the same
directory; anyone who has both can read them. While you edit a line in a terminal, the other participants see a
typing indicator, but not the text; --no-typing turns this off. Only one chat can run per device. Input is read from
standard input, which can be a file or pipe: at the end of the input, the chat sends the queued messages, shows the
messages that this device missed, and exits. Colours are used only on a terminal, and never when NO_COLOR is set.";

/// Chat in the terminal
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ChatArgs {
    /// User to chat as: an account signed in with `messenger login`, or any user of a local cluster; with --token, the
    /// token's user
    #[arg(long = "as", value_name = "USER", required_unless_present = "token")]
    user: Option<String>,
    /// Username or user id to chat with; with --group, the members to invite to a new group (repeatable or
    /// comma-separated)
    #[arg(long, value_name = "USER", value_delimiter = ',', required_unless_present_any = ["group", "channel", "thread"])]
    with: Vec<String>,
    /// Group title
    #[arg(long, value_name = "TITLE", conflicts_with = "thread")]
    group: Option<String>,
    /// Channel name or id; joins a public channel if you are not a member. Channels are not encrypted, so this implies --readable
    #[arg(long, value_name = "NAME", conflicts_with_all = ["with", "group", "thread"])]
    channel: Option<String>,
    /// Thread id
    #[arg(long, value_name = "ID", conflicts_with = "with")]
    thread: Option<ThreadId>,
    /// Open or create a conversation that the server can read and search, instead of an encrypted one
    #[arg(long)]
    readable: bool,
    #[command(flatten)]
    server: ServerArgs,
    /// Bearer token to use instead of one signed with the local cluster's key
    #[arg(long, env = "MESSENGER_TOKEN", hide_env_values = true)]
    token: Option<String>,
    /// Device name; a device can have one connection at a time
    #[arg(long, default_value = "terminal")]
    device: DeviceId,
    /// Number of earlier messages to show
    #[arg(long, value_name = "COUNT", default_value_t = 20, value_parser = clap::value_parser!(u16).range(0..=1000))]
    history: u16,
    /// Do not send typing indicators
    #[arg(long)]
    no_typing: bool,
    #[command(flatten)]
    data: DataArgs,
}

/// So long a user without an account waits to hear whether a name is an account's.
const SOON: Duration = Duration::from_secs(2);

/// Who is called so: a username first.
async fn somebody(rest: &Rest, name: &str, has_account: bool) -> Result<UserId, CliError> {
    if has_account {
        return find(rest, name).await?.ok_or_else(|| CliError::Usage(format!("user {name} not found")));
    }
    // Users of tokens from outside are there by being named, and what this device has is shown without any node.
    if let Ok(Ok(Some(user))) = timeout(SOON, called(rest, name)).await {
        return Ok(user);
    }
    UserId::new(name).map_err(|_| CliError::Usage(format!("{name:?} is neither a known username nor a valid user id")))
}

impl ChatArgs {
    async fn target(&self, rest: &Rest, has_account: bool) -> Result<Target, CliError> {
        if let Some(name) = &self.channel {
            return Ok(Target::Channel(name.clone()));
        }
        let mut with = Vec::new();
        for name in &self.with {
            with.push(somebody(rest, name, has_account).await?);
        }
        match (&self.thread, &self.group, with.as_slice()) {
            (Some(id), ..) => Ok(Target::Thread(*id)),
            (None, Some(title), members) => Ok(Target::Group { title: title.clone(), members: members.to_vec() }),
            (None, None, [user]) => Ok(Target::With(user.clone())),
            (None, None, _) => Err(CliError::Usage("use --group to chat with more than one person".into())),
        }
    }
}

fn store_failure(error: &StoreError) -> CliError {
    match error {
        StoreError::InUse(_) => CliError::WrongData(error.to_string()),
        StoreError::Key(_) | StoreError::Damaged(_) => CliError::CorruptData(error.to_string()),
        StoreError::Io { .. } | StoreError::Database(_) => CliError::Storage(error.to_string()),
    }
}

impl From<ChatError> for CliError {
    fn from(error: ChatError) -> Self {
        match error {
            ChatError::Client(error) => error.into(),
            ChatError::NoGroup(_)
            | ChatError::NoChannel(_)
            | ChatError::AmbiguousChannel(_)
            | ChatError::IsReadable
            | ChatError::IsEncrypted => Self::Usage(error.to_string()),
            ChatError::Store(error) => store_failure(&error),
            ChatError::Messenger(error) => match error.store_error() {
                Some(cause) => store_failure(cause),
                None => Self::Failed(error.to_string()),
            },
            ChatError::Deleted(_) | ChatError::Ended(messenger_client::EndReason::Unauthenticated(_)) => {
                Self::Token(error.to_string())
            }
            ChatError::Ended(_) => Self::Refused(error.to_string()),
        }
    }
}

/// Chats.
///
/// # Errors
/// [`CliError`].
pub async fn run(args: ChatArgs) -> Result<(), CliError> {
    let servers = args.server.servers(&args.data)?;
    let who =
        Whose { name: args.user.as_deref(), device: &args.device, token: args.token.as_deref(), data: &args.data };
    let Bearer { user, device, token, session } = who.find(&servers).await?;
    let rest = Rest::new(RestConfig::new(servers.clone(), token.clone()));
    let target = args.target(&rest, session.is_some()).await?;
    let config = ChatConfig {
        servers,
        token,
        user,
        device,
        target,
        encryption: if args.readable || args.channel.is_some() { Encryption::Server } else { Encryption::E2e },
        store: args.data.data.join("chat"),
        history: usize::from(args.history),
        colours: terminal::colours(),
        tells_typing: !args.no_typing,
    };
    Ok(chat(config).await?)
}
