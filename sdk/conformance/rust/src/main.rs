//! Conformance driver of the Rust client.
//!
//! Owns: translating the runner's commands into calls of [`Messenger`], and its events into lines. `../README.md` has the protocol.
//! Must not know: scenarios and faults.
//! Invariants: it adds no retries, deduplication or sorting; an event is written before the next one is requested.

use messenger_client::accounts::Registration;
use messenger_client::messenger::{
    ClientSeq, Error, ErrorKind, Event, Messenger, Options, Result, SendOptions, ThreadId, UserId,
};
use messenger_client::readable::Encryption;
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};
use tokio::io::{AsyncBufReadExt, BufReader};

#[derive(Deserialize)]
struct Location {
    servers: Vec<String>,
    store: PathBuf,
}

#[derive(Deserialize)]
#[serde(tag = "op", rename_all = "snake_case")]
enum Command {
    Register {
        #[serde(flatten)]
        location: Location,
        username: String,
        password: String,
    },
    Resume(Location),
    WithTokenProvider {
        #[serde(flatten)]
        location: Location,
        token_file: PathBuf,
    },
    Connect,
    OpenDirect {
        user: String,
        readable: bool,
    },
    Queue {
        thread: String,
        text: String,
    },
    Waiting,
    Retry {
        client_seq: u64,
    },
    History {
        thread: String,
        limit: usize,
    },
}

impl Location {
    fn options(self) -> Result<Options> {
        let mut options = Options::from_urls(&self.servers, self.store)?;
        options.allow_readable = true;
        if let Some(value) = std::env::var_os("CONFORMANCE_SEND_OVER_SOCKET") {
            options.send_over_socket = value != "0";
        }
        Ok(options)
    }
}

#[derive(Default)]
struct Driver {
    messenger: Option<Messenger>,
}

impl Driver {
    async fn execute(&mut self, line: &str) -> Result<Value> {
        match serde_json::from_str(line).map_err(invalid)? {
            Command::Register { location, username, password } => {
                let registration = Registration { username, password, ..Registration::default() };
                self.adopt(Messenger::register(location.options()?, registration).await?)
            }
            Command::Resume(location) => {
                let signed_out = || Error::new(ErrorKind::Authentication, "signed_out", "there is no stored session");
                self.adopt(Messenger::resume(location.options()?).await?.ok_or_else(signed_out)?)
            }
            Command::WithTokenProvider { location, token_file } => {
                let provider = move |_rejected: Option<String>| {
                    let file = token_file.clone();
                    async move { tokio::fs::read_to_string(file).await.map_err(|error| error.to_string()) }
                };
                self.adopt(Messenger::with_token_provider(location.options()?, provider).await?)
            }
            Command::Connect => {
                let messenger = self.messenger()?;
                messenger.connect();
                tokio::spawn(report_events(messenger.clone()));
                Ok(json!({}))
            }
            Command::OpenDirect { user, readable } => {
                let encryption = if readable { Encryption::Server } else { Encryption::E2e };
                let opened = self.messenger()?.open_direct(&UserId::new(&user).map_err(invalid)?, encryption).await?;
                Ok(json!({ "thread": opened.thread.id.to_string() }))
            }
            Command::Queue { thread, text } => {
                let number = self.messenger()?.queue(thread_id(&thread)?, &text, SendOptions::default()).await?;
                Ok(json!({ "client_seq": number.0 }))
            }
            Command::Waiting => {
                let waiting = self.messenger()?.waiting().await?;
                Ok(json!({ "texts": waiting.iter().map(|message| &message.text).collect::<Vec<_>>() }))
            }
            Command::Retry { client_seq } => self.messenger()?.retry(ClientSeq(client_seq)).await.map(|()| json!({})),
            Command::History { thread, limit } => {
                let history = self.messenger()?.history(thread_id(&thread)?, limit, None).await?;
                Ok(json!({ "texts": history.iter().map(|message| &message.text).collect::<Vec<_>>() }))
            }
        }
    }

    fn adopt(&mut self, messenger: Messenger) -> Result<Value> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_err(invalid)?;
        let reply = json!({ "user_id": messenger.user_id().to_string(), "now_ms": now.as_millis() });
        self.messenger = Some(messenger);
        Ok(reply)
    }

    fn messenger(&self) -> Result<&Messenger> {
        self.messenger.as_ref().ok_or_else(|| Error::invalid("the client is not open"))
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
fn invalid(error: impl ToString) -> Error {
    Error::invalid(error.to_string())
}

fn thread_id(text: &str) -> Result<ThreadId> {
    text.parse().map_err(invalid)
}

async fn report_events(messenger: Messenger) {
    while let Some(event) = messenger.next_event().await {
        let line = match event {
            Event::Message(message) => json!({
                "event": "message",
                "thread": message.thread_id.to_string(),
                "id": message.id.to_string(),
                "text": message.text,
                "own": message.is_own,
            }),
            Event::Sent { client_seq, .. } => json!({ "event": "sent", "client_seq": client_seq.0 }),
            Event::Failed { message, error } => {
                json!({ "event": "failed", "client_seq": message.client_seq.0, "code": error.code() })
            }
            Event::Error { error, .. } => json!({ "event": "error", "message": error.to_string() }),
            _ => continue,
        };
        println!("{line}");
    }
}

#[tokio::main]
async fn main() -> std::io::Result<()> {
    let mut driver = Driver::default();
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        let reply = match driver.execute(&line).await {
            Ok(value) => json!({ "ok": value }),
            Err(error) => json!({ "error": { "code": error.code(), "message": error.to_string() } }),
        };
        println!("{reply}");
    }
    if let Some(messenger) = driver.messenger {
        messenger.close().await;
    }
    Ok(())
}
