//! The chat benchmark's users on an XMPP server, for comparison.
//!
//! Owns: the subset of XMPP that it takes to sign in, send, receive and acknowledge (RFC 6120, and XEP-0198 for acknowledgements).
//! Must not know: when messages are sent, or how the server is started.
//! Invariants: a send succeeds when the server reports the message as handled. Threads are 1:1. Buffered input is bounded.

use super::ledger::Ledger;
use super::traffic::{LIMIT, Message, System};
use super::workload::number_of;
use crate::fleet::{FleetError, run_name};
use crate::load::Failure;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::convert::Infallible;
use std::io::{Error, Result};
use std::rc::Rc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

/// Users that sign in at once.
const WIDTH: usize = 32;
/// The longest element that is read.
const ELEMENT_MAX: usize = 1 << 18;
const DOMAIN: &str = "localhost";
const REQUEST_ACK: &str = "<r xmlns='urn:xmpp:sm:3'/>";

/// An XMPP server for the domain `localhost`, without TLS. It has the accounts `s0` and `r0`, `s1` and `r1`, and so on.
#[derive(Debug, Clone)]
pub struct XmppTarget {
    /// The `host:port` of its client listener.
    pub server: String,
    /// The password of every account.
    pub password: String,
}

/// The length of the first complete child of the stream, or of the stream's header. Servers escape `<` and `>` in text and values.
fn element_length(input: &[u8]) -> Option<usize> {
    let (mut depth, mut end) = (0_usize, 0);
    loop {
        let start = end + input[end..].iter().position(|byte| *byte == b'<')?;
        end = start + input[start..].iter().position(|byte| *byte == b'>')? + 1;
        let tag = &input[start..end];
        if tag.starts_with(b"</") {
            depth = depth.saturating_sub(1);
        } else if !(tag.ends_with(b"/>") || tag.starts_with(b"<?") || tag.starts_with(b"<stream:stream")) {
            depth += 1;
        }
        if depth == 0 {
            return Some(end);
        }
    }
}

fn name_of(element: &str) -> &str {
    element.trim_start().trim_start_matches('<').split([' ', '/', '>']).next().unwrap_or_default()
}

struct Session {
    stream: TcpStream,
    input: Vec<u8>,
    /// Stanzas received since stream management was enabled.
    handled: u32,
}

impl Session {
    async fn open(target: &XmppTarget, user: &str, resource: &str) -> Result<Self> {
        let stream = TcpStream::connect(&target.server).await?;
        stream.set_nodelay(true)?;
        let mut session = Self { stream, input: Vec::with_capacity(2_048), handled: 0 };
        let header = format!(
            "<stream:stream to='{DOMAIN}' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>"
        );
        let credentials = STANDARD.encode(format!("\0{user}\0{}", target.password));
        let auth = format!("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>{credentials}</auth>");
        let bind = format!(
            "<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>{resource}</resource></bind></iq>"
        );
        session.exchange(&header, "stream:features").await?;
        session.exchange(&auth, "success").await?;
        session.exchange(&header, "stream:features").await?;
        session.exchange(&bind, "iq").await?;
        session.exchange("<enable xmlns='urn:xmpp:sm:3'/>", "enabled").await?;
        session.handled = 0;
        Ok(session)
    }

    /// The next element. Requests for an acknowledgement are answered here.
    async fn next(&mut self) -> Result<String> {
        loop {
            let Some(length) = element_length(&self.input) else {
                if self.input.len() > ELEMENT_MAX || self.stream.read_buf(&mut self.input).await? == 0 {
                    return Err(Error::other("the connection was closed, or an element is too long"));
                }
                continue;
            };
            let element = String::from_utf8_lossy(&self.input[..length]).into_owned();
            self.input.drain(..length);
            match name_of(&element) {
                "r" => {
                    let ack = format!("<a xmlns='urn:xmpp:sm:3' h='{}'/>", self.handled);
                    self.stream.write_all(ack.as_bytes()).await?;
                    continue;
                }
                "message" | "presence" | "iq" => self.handled = self.handled.wrapping_add(1),
                "failure" | "failed" | "stream:error" => return Err(Error::other(element)),
                _ => {}
            }
            return Ok(element);
        }
    }

    /// Writes a request, and reads up to the element with this name.
    async fn exchange(&mut self, request: &str, response: &str) -> Result<()> {
        self.stream.write_all(request.as_bytes()).await?;
        while name_of(&self.next().await?) != response {}
        Ok(())
    }

    async fn receive(mut self, receiver: usize, ledger: &Ledger) -> Result<Infallible> {
        loop {
            let element = self.next().await?;
            if let Some(number) = element.split_once("<body>").and_then(|(_, body)| number_of(body)) {
                ledger.arrived(number, receiver, Instant::now());
            }
        }
    }
}

pub(super) struct Server {
    /// The session of each pair's sender; `None` after it has failed.
    senders: Vec<Mutex<Option<Session>>>,
    resource: String,
    payload: usize,
    _receivers: JoinSet<()>,
}

pub(super) async fn set_up(target: &XmppTarget, ledger: &Rc<Ledger>) -> std::result::Result<Server, FleetError> {
    let resource = &run_name();
    let sign_in = |number: usize| async move {
        let sender = Session::open(target, &format!("s{number}"), resource).await?;
        let mut receiver = Session::open(target, &format!("r{number}"), resource).await?;
        receiver.exchange("<presence/>", "presence").await?;
        Ok::<_, Error>((sender, receiver))
    };
    let in_time = |number: usize| async move { timeout(LIMIT, sign_in(number)).await.map_err(Error::from)? };
    let pairs: Vec<(Session, Session)> =
        stream::iter(0..ledger.workload.pairs).map(in_time).buffered(WIDTH).try_collect().await?;
    let (mut senders, mut receivers) = (Vec::new(), JoinSet::new());
    for (number, (sender, receiver)) in pairs.into_iter().enumerate() {
        senders.push(Mutex::new(Some(sender)));
        let ledger = Rc::clone(ledger);
        receivers.spawn_local(async move {
            let Err(_) = receiver.receive(number, &ledger).await;
            ledger.error("receiver_lost");
        });
    }
    Ok(Server { senders, resource: resource.clone(), payload: ledger.workload.payload, _receivers: receivers })
}

impl System for Server {
    type Connection = ();

    fn connection(&self, _: usize) {}

    async fn send(&self, (): &mut (), message: &Message) -> std::result::Result<(), Failure> {
        let lost = || Failure { code: "connection_lost".into(), again: false };
        let (Message { thread, number, body }, resource) = (message, &self.resource);
        // The body is text, so the payload size is its length in characters.
        let text = body.get(..self.payload).unwrap_or(body);
        let request = format!(
            "<message to='r{thread}@{DOMAIN}/{resource}' type='chat' id='{number}'><body>{text}</body></message>{REQUEST_ACK}"
        );
        let mut slot = self.senders[*thread].lock().await;
        // A session whose exchange is interrupted is dropped, because its late acknowledgement would confirm the next message.
        let mut session = slot.take().ok_or_else(lost)?;
        session.exchange(&request, "a").await.map_err(|_| lost())?;
        *slot = Some(session);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const ELEMENTS: [(&str, &str); 5] = [
        ("<?xml version='1.0'?>", "?xml"),
        ("<stream:stream id='1'>", "stream:stream"),
        (" <a h='1'/>", "a"),
        ("<message id='1'><archived/><x><y>z</y></x><body>a/b</body></message>", "message"),
        ("<r/>", "r"),
    ];

    #[test]
    fn an_element_is_complete_only_with_its_last_byte() {
        for (element, name) in ELEMENTS {
            assert_eq!(element_length(format!("{element}<r/>").as_bytes()), Some(element.len()), "{element}");
            assert!((0..element.len()).all(|cut| element_length(&element.as_bytes()[..cut]).is_none()), "{element}");
            assert_eq!(name_of(element), name);
        }
    }

    proptest! {
        #[test]
        fn any_input_yields_a_length_within_it(input in "[<>/?a ]{0,40}") {
            prop_assert!(element_length(input.as_bytes()).is_none_or(|length| (2..=input.len()).contains(&length)));
        }
    }
}
