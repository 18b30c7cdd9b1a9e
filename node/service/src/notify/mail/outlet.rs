//! Outlets of mail: an SMTP server, or a directory.
//!
//! Owns: the connection to the server, and whether what it answers is final.
//! Must not know: what a mail says.
//! Invariants: neither password nor mail leaves unencrypted where encryption is configured.

use super::templates::Letter;
use super::{MailError, message};
use lettre::message::Mailbox;
use lettre::transport::smtp;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::extension::ClientId;
use lettre::{Address, AsyncSmtpTransport, AsyncTransport, Tokio1Executor};
use messenger_base::config::{MailConfig, MailTls};
use messenger_base::files;
use std::error::Error;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::io::AsyncWriteExt;

type Smtp = AsyncSmtpTransport<Tokio1Executor>;

/// How long a connection may take.
const CONNECTED_WITHIN: Duration = Duration::from_secs(10);

/// Where mails go.
pub(super) enum Outlet {
    Server(Box<Smtp>),
    Directory(PathBuf),
}

impl Outlet {
    /// The outlet that is configured; `domain` is the sender's, which servers are greeted with.
    pub(super) fn new(config: &MailConfig, domain: &str) -> Result<Self, String> {
        let Some(host) = config.host.as_deref() else {
            return Ok(Self::Directory(config.directory.clone().unwrap_or_default()));
        };
        let server = match config.tls {
            MailTls::StartTls => Smtp::starttls_relay(host),
            MailTls::Tls => Smtp::relay(host),
            MailTls::None => Ok(Smtp::builder_dangerous(host)),
        };
        let server = server.map_err(|error| format!("mail.tls: {error}"))?;
        let mut server =
            server.port(config.port()).timeout(Some(CONNECTED_WITHIN)).hello_name(ClientId::Domain(domain.to_owned()));
        if let Some((user, file)) = config.user.clone().zip(config.password_file.as_deref()) {
            let password = files::secret(file).map_err(|error| format!("mail.password_file: {error}"))?;
            server = server.credentials(Credentials::new(user, password));
        }
        Ok(Self::Server(Box::new(server.build())))
    }

    /// Hands a mail over; once this is `Ok`, delivering it is the server's work.
    pub(super) async fn hand_over(
        &self,
        from: &Mailbox,
        to: Address,
        id: u128,
        letter: Letter,
    ) -> Result<(), MailError> {
        match self {
            Self::Server(server) => {
                let mail =
                    message::write(from, to, id, letter).map_err(|error| MailError::Failed(error.to_string()))?;
                server.send(mail).await.map(drop).map_err(|error| judge(&error))
            }
            Self::Directory(directory) => {
                let put = put(directory, &format!("{id:032x}"), &to, &letter).await;
                put.map_err(|error| MailError::Failed(format!("{}: {error}", directory.display())))
            }
        }
    }
}

/// What a server's refusal means.
fn judge(error: &smtp::Error) -> MailError {
    let why = error.to_string();
    let Some(status) = error.status().map(u16::from).filter(|_| error.is_permanent()) else {
        return MailError::Failed(why);
    };
    let said = error.source().map(ToString::to_string).unwrap_or_default();
    meaning(status, &said, why)
}

/// A permanent refusal, by its code and by the code that many servers say first in the text (RFC 3463).
fn meaning(status: u16, said: &str, why: String) -> MailError {
    // Who may not sign in is let in once the password is right: that is no fault of the mail.
    if matches!(status, 530 | 534 | 535 | 538) {
        return MailError::Failed(why);
    }
    let detail = said.split_whitespace().next().unwrap_or_default();
    // Not 5.1.7 and 5.1.8, which are about the sender.
    let is_address =
        detail.starts_with("5.2.") || ["5.1.0", "5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10"].contains(&detail);
    if is_address { MailError::Undeliverable(why) } else { MailError::Refused(why) }
}

/// Puts a mail as a file that is there whole or not at all. Only its owner may read it: it has a code.
async fn put(directory: &Path, name: &str, to: &Address, letter: &Letter) -> std::io::Result<()> {
    tokio::fs::create_dir_all(directory).await?;
    let (part, whole) = (directory.join(format!("{name}.part")), directory.join(format!("{name}.txt")));
    let mut options = std::fs::OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    let mut file = tokio::fs::OpenOptions::from(options).open(&part).await?;
    let text = format!("To: {to}\nSubject: {}\n\n{}", letter.subject, letter.text);
    file.write_all(text.as_bytes()).await?;
    file.flush().await?;
    tokio::fs::rename(part, whole).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_is_the_users_the_operators_or_passing() {
        let of = |status, said: &str| meaning(status, said, said.to_owned());
        for said in ["5.1.1 <x>: Recipient address rejected: User unknown", "5.2.1 The account is disabled"] {
            assert!(matches!(of(550, said), MailError::Undeliverable(_)), "{said}");
        }
        for said in ["5.7.1 Relaying denied", "5.1.8 Sender address rejected", "Message refused as spam", ""] {
            assert!(matches!(of(554, said), MailError::Refused(_)), "{said}");
        }
        assert!(matches!(of(535, "5.7.8 Authentication failed"), MailError::Failed(_)));
    }
}
