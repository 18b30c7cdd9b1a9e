//! Sign-in in a browser, whose last page leads back to this command.
//!
//! Owns: the listener on this machine that a provider sends the browser to (RFC 8252, section 7.3).
//! Must not know: what the code is good for.
//! Invariants: nothing that comes is shown again; a connection that says nothing holds up the next one for a moment only.

use crate::cli::CliError;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

/// How long somebody may take at the provider.
const SIGNED_IN_WITHIN: Duration = Duration::from_mins(10);
/// How long a connection may take to ask. Browsers open some that they don't use.
const ASKED_WITHIN: Duration = Duration::from_secs(2);
/// Bytes of a request's first line at most.
const LINE_MAX: usize = 16 << 10;

/// What the provider sent the browser back with.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Returned {
    Code { code: String, state: String, iss: Option<String> },
    Refused(String),
}

/// Waits for a browser.
pub(crate) struct Landing(TcpListener);

impl Landing {
    pub(crate) async fn open() -> Result<Self, CliError> {
        Ok(Self(TcpListener::bind(("127.0.0.1", 0)).await?))
    }

    /// Where the provider is to send the browser.
    pub(crate) fn uri(&self) -> Result<String, CliError> {
        Ok(format!("http://127.0.0.1:{}/", self.0.local_addr()?.port()))
    }

    /// Waits for the browser.
    pub(crate) async fn returned(&self) -> Result<Returned, CliError> {
        let came = async {
            loop {
                let (connection, _) = self.0.accept().await?;
                if let Ok(Ok(Some(returned))) = timeout(ASKED_WITHIN, answer(connection)).await {
                    return Ok(returned);
                }
            }
        };
        let late = |_| CliError::TimedOut("the sign-in was not completed within ten minutes".into());
        timeout(SIGNED_IN_WITHIN, came).await.map_err(late)?
    }
}

async fn answer(mut connection: TcpStream) -> std::io::Result<Option<Returned>> {
    let mut head = Vec::new();
    while !head.contains(&b'\n') && head.len() < LINE_MAX {
        if connection.read_buf(&mut head).await? == 0 {
            return Ok(None);
        }
    }
    let returned = read(&String::from_utf8_lossy(&head));
    let (status, text) = match &returned {
        Some(Returned::Code { .. }) => ("200 OK", "You can close this window and return to your terminal."),
        Some(Returned::Refused(_)) => ("200 OK", "Sign-in failed. You can close this window."),
        None => ("404 Not Found", "Not found."),
    };
    let length = text.len();
    let answer = format!(
        "HTTP/1.1 {status}\r\ncontent-type: text/plain; charset=utf-8\r\nx-content-type-options: nosniff\r\n\
         content-length: {length}\r\nconnection: close\r\n\r\n{text}"
    );
    connection.write_all(answer.as_bytes()).await?;
    connection.shutdown().await?;
    Ok(returned)
}

/// What a request says: its first line is as `GET /?code=…&state=… HTTP/1.1`.
fn read(head: &str) -> Option<Returned> {
    let target = head.strip_prefix("GET /?")?.split_whitespace().next()?;
    let mut said: BTreeMap<String, String> = form_urlencoded::parse(target.as_bytes()).into_owned().collect();
    if let Some(error) = said.remove("error") {
        // One of a few words (RFC 6749, section 4.1.2.1), if it is the provider that speaks.
        return Some(Returned::Refused(
            error.chars().filter(|char| char.is_ascii_alphanumeric() || *char == '_').collect(),
        ));
    }
    Some(Returned::Code { code: said.remove("code")?, state: said.remove("state")?, iss: said.remove("iss") })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_browser_brings_a_code_or_a_refusal() {
        let code = |code: &str, state: &str, iss: Option<&str>| {
            Some(Returned::Code { code: code.into(), state: state.into(), iss: iss.map(str::to_owned) })
        };
        for (head, returned) in [
            ("GET /?code=4%2F0A&state=a+b&iss=x HTTP/1.1\r\n", code("4/0A", "a b", Some("x"))),
            ("GET /?state=s&code=100%&x HTTP/1.1\r\n", code("100%", "s", None)),
            ("GET /?error=access_denied&state=s HTTP/1.1\r\n", Some(Returned::Refused("access_denied".into()))),
            ("GET /?error=%1b[2J&state=s HTTP/1.1\r\n", Some(Returned::Refused("2J".into()))),
            ("GET /favicon.ico HTTP/1.1\r\n", None),
            ("GET /?code=c HTTP/1.1\r\n", None),
            ("POST /?code=c&state=s HTTP/1.1\r\n", None),
            ("", None),
        ] {
            assert_eq!(read(head), returned, "{head}");
        }
    }

    #[tokio::test]
    async fn connections_without_a_word_hold_up_nobody() {
        let landing = Landing::open().await.unwrap();
        let address = landing.0.local_addr().unwrap();
        let silent = TcpStream::connect(address).await.unwrap();
        drop(silent);
        let browser = async {
            let mut browser = TcpStream::connect(address).await.unwrap();
            browser.write_all(b"GET /?code=c&state=s HTTP/1.1\r\n\r\n").await.unwrap();
            let mut page = String::new();
            browser.read_to_string(&mut page).await.unwrap();
            page
        };
        let (returned, page) = tokio::join!(landing.returned(), browser);
        assert_eq!(returned.unwrap(), Returned::Code { code: "c".into(), state: "s".into(), iss: None });
        assert!(page.contains("your terminal"), "{page}");
    }
}
