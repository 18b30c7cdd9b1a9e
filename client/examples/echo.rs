//! An echo bot. Set `MESSENGER_URL` to a node's address and `MESSENGER_TOKEN` to an API key.
//!
//! Owns: what the bot replies.
//! Must not know: encryption, retries and reconnects.

use messenger_client::messenger::{ErrorKind, Event, Messenger, Options, State};
use std::env;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut options = Options::from_urls(&[env::var("MESSENGER_URL")?], "echo-data")?;
    options.allow_readable = true;
    let bot = Messenger::with_token(options, &env::var("MESSENGER_TOKEN")?).await?;
    bot.connect();
    while let Some(event) = bot.next_event().await {
        match event {
            Event::Message(message) if !message.is_own && !message.text.is_empty() => {
                match bot.reply(&message, &message.text).await {
                    // Exiting would repeat this message, and the error, at every start.
                    Err(error) if error.kind() == ErrorKind::InvalidRequest => eprintln!("cannot reply: {error}"),
                    result => _ = result?,
                }
            }
            Event::State(State::Ended { error, .. }) => return Err(error.into()),
            _ => {}
        }
    }
    Ok(())
}
