//! The encoding of commands that a node forwards to a shard's leader in a bundle, and of their outcomes.
//!
//! A request holds its commands exactly as a log entry does, so the leader copies them into the log without encoding them again.
//! A response omits the bodies of sent messages, which the caller already has.
//!
//! Owns: which calls can be bundled, and both encodings.
//! Must not know: how bundles travel, or how commands are proposed.
//! Invariants: the leader decodes every command before it proposes it, because an entry that cannot be decoded stops all replicas.
//! The caller receives exactly the outcome that the leader had.

use crate::transport::BUNDLE_REQUESTS_MAX;
use bytes::{Buf, Bytes};
use messenger_proto::command::{Command, Op, Reply, ReplyBody};
use messenger_proto::rpc::{CommandOutcome, ShardCall, ShardOutcome};
use messenger_proto::wire::{Field, Wire, WireError, read_delimited, read_key, write_delimited};

/// The tag of a request with one command.
const ONE: u32 = 1;
/// The tag of a request with a run of commands.
const RUN: u32 = 2;
/// The tag of `CommandBatch::commands`.
const COMMANDS: u32 = 2;

/// The first byte of a complete response.
const COMPLETE: u8 = 0;
/// The first byte of a response without message bodies.
const WITHOUT_BODIES: u8 = 1;

/// Appends commands as elements of `CommandBatch::commands`.
pub(crate) fn write_commands(commands: &[Command], buf: &mut Vec<u8>) {
    for command in commands {
        write_delimited(COMMANDS, buf, |buf| command.write(1, buf));
    }
}

/// A call that can be bundled, as its caller has it.
#[derive(Debug, Clone, Copy)]
pub struct Forwarded<'a> {
    tag: u32,
    commands: &'a [Command],
}

impl<'a> Forwarded<'a> {
    /// Returns `None` for a query, and for a command whose outcome depends on the caller's slot table.
    #[must_use]
    pub fn of(call: &'a ShardCall) -> Option<Self> {
        let (tag, commands) = match call {
            ShardCall::Command(command) => (ONE, std::slice::from_ref(command)),
            ShardCall::Run(run) if !run.commands.is_empty() => (RUN, &run.commands[..]),
            _ => return None,
        };
        commands.iter().all(|command| !command.op.is_shard_wide()).then_some(Self { tag, commands })
    }

    /// Appends the request to a bundle.
    pub fn write(self, bundle: &mut Vec<u8>) {
        write_delimited(self.tag, bundle, |buf| write_commands(self.commands, buf));
    }

    /// Decodes the response, and restores the message bodies that it omits.
    ///
    /// # Errors
    /// [`WireError`] if the response is malformed.
    pub fn outcome(self, mut response: Bytes) -> Result<ShardOutcome, WireError> {
        let form = response.try_get_u8().map_err(|_| WireError::Missing("response form"))?;
        let mut outcome = ShardOutcome::decode_from(response)?;
        match form {
            COMPLETE => {}
            WITHOUT_BODIES => visit_bodies(self.commands, &mut outcome, |sent, body| *body = Some(sent.clone())),
            _ => return Err(WireError::Invalid("response form")),
        }
        Ok(outcome)
    }
}

/// The commands of a received request.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "nearly all requests have one command")]
pub(crate) enum Commands {
    One(Command),
    Run(Vec<Command>),
}

impl Commands {
    pub(crate) fn as_slice(&self) -> &[Command] {
        match self {
            Self::One(command) => std::slice::from_ref(command),
            Self::Run(commands) => commands,
        }
    }
}

/// A request of a bundle, as the leader has it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Received {
    pub(crate) commands: Commands,
    /// The same commands, as [`write_commands`] wrote them.
    pub(crate) encoded: Bytes,
}

/// Decodes all requests of a bundle.
pub(crate) fn read_bundle(mut bundle: Bytes) -> Result<Vec<Received>, WireError> {
    let mut requests = Vec::with_capacity(count_requests(bundle.clone())?);
    while let Some((tag, wire_type)) = read_key(&mut bundle)? {
        let encoded = read_delimited(wire_type, &mut bundle)?;
        let mut rest = encoded.clone();
        let first = read_command(&mut rest)?;
        let commands = match tag {
            ONE if rest.is_empty() => Commands::One(first),
            RUN => {
                let mut commands = vec![first];
                while !rest.is_empty() {
                    commands.push(read_command(&mut rest)?);
                }
                Commands::Run(commands)
            }
            _ => return Err(WireError::Invalid("bundled request")),
        };
        requests.push(Received { commands, encoded });
    }
    Ok(requests)
}

fn count_requests(mut bundle: Bytes) -> Result<usize, WireError> {
    let mut count = 0;
    while let Some((_, wire_type)) = read_key(&mut bundle)? {
        read_delimited(wire_type, &mut bundle)?;
        count += 1;
    }
    if count > BUNDLE_REQUESTS_MAX { Err(WireError::Invalid("number of bundled requests")) } else { Ok(count) }
}

/// Reads one element of `CommandBatch::commands`. Any other field is an error, because it would change the entry's stamp or version.
fn read_command(bytes: &mut Bytes) -> Result<Command, WireError> {
    let Some((COMMANDS, wire_type)) = read_key(bytes)? else { return Err(WireError::Missing("bundled command")) };
    let mut command = None;
    Option::<Command>::merge(&mut command, wire_type, bytes)?;
    let command = command.flatten().ok_or(WireError::Missing("bundled command"))?;
    if command.op.is_shard_wide() { Err(WireError::Invalid("shard-wide command in a bundle")) } else { Ok(command) }
}

/// Appends the response to a request.
pub(crate) fn write_outcome(commands: &[Command], mut outcome: ShardOutcome, buf: &mut Vec<u8>) {
    // A repeated send returns the message as it is now, which may be edited or deleted.
    let mut are_unchanged = true;
    visit_bodies(commands, &mut outcome, |sent, body| are_unchanged &= body.as_ref() == Some(sent));
    if are_unchanged {
        visit_bodies(commands, &mut outcome, |_, body| *body = None);
    }
    buf.push(if are_unchanged { WITHOUT_BODIES } else { COMPLETE });
    outcome.encode_to(buf);
}

/// Visits the body of each send that succeeded, and the body in its reply.
fn visit_bodies(commands: &[Command], outcome: &mut ShardOutcome, mut visit: impl FnMut(&Bytes, &mut Option<Bytes>)) {
    let mut pair = |command: &Command, reply: &mut Reply| {
        if let (Op::SendMessage(send), ReplyBody::Message(reply)) = (&command.op, &mut reply.body) {
            visit(&send.ciphertext, &mut reply.message.ciphertext);
        }
    };
    match (commands, outcome) {
        ([command], ShardOutcome::Reply(reply)) => pair(command, reply),
        (_, ShardOutcome::Run(run)) => {
            for (command, outcome) in commands.iter().zip(&mut run.outcomes) {
                if let CommandOutcome::Reply(reply) = outcome {
                    pair(command, reply);
                }
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::groups::fixture::{create, send, user};
    use messenger_proto::command::{CommandBatch, MessageReply};
    use messenger_proto::error::Refusal;
    use messenger_proto::ids::{MessageId, Millis, Seq};
    use messenger_proto::model::Message;
    use messenger_proto::rpc::{CommandRun, RunOutcome};
    use proptest::prelude::*;

    fn with_body(number: u64, body: &[u8]) -> Command {
        let mut command = send(number);
        let Op::SendMessage(send) = &mut command.op else { unreachable!() };
        send.ciphertext = Bytes::copy_from_slice(body);
        command
    }

    fn reply(command: &Command, ciphertext: Option<Bytes>) -> Reply {
        let Op::SendMessage(send) = &command.op else { unreachable!() };
        let message = Message {
            id: MessageId(7),
            thread: send.thread,
            seq: Seq(1),
            sender: user("ann"),
            device: send.device.clone(),
            client_seq: send.client_seq,
            ciphertext,
            content_type: send.content_type,
            attachments: Vec::new(),
            reply_to: None,
            edited_at: None,
            expires_at: None,
            deleted: false,
            receipts: None,
            reactions: Vec::new(),
            enveloped: None,
            readable: false,
            extras: None,
        };
        Reply { replayed: false, body: ReplyBody::Message(MessageReply { message, duplicate: false }), barrier: None }
    }

    fn bundle(calls: &[ShardCall]) -> Vec<u8> {
        let mut bundle = Vec::new();
        for call in calls {
            Forwarded::of(call).unwrap().write(&mut bundle);
        }
        bundle
    }

    fn batch_of(requests: &[Received]) -> Result<CommandBatch, WireError> {
        let mut entry = Vec::new();
        Millis(5).write(1, &mut entry);
        entry.extend(requests.iter().flat_map(|request| request.encoded.iter()));
        CommandBatch::from_wire(&entry)
    }

    #[test]
    fn the_bytes_of_a_bundle_are_those_of_a_log_entry() {
        let run = ShardCall::Run(CommandRun { commands: vec![send(2), send(3)] });
        let requests = read_bundle(bundle(&[ShardCall::Command(create()), run]).into()).unwrap();
        let decoded: Vec<_> = requests.iter().map(|request| request.commands.clone()).collect();
        assert_eq!(decoded, [Commands::One(create()), Commands::Run(vec![send(2), send(3)])]);
        assert_eq!(batch_of(&requests).unwrap().commands, [create(), send(2), send(3)]);
    }

    #[test]
    fn a_response_omits_an_unchanged_body() {
        let (command, mut response) = (with_body(1, &[7; 4_096]), Vec::new());
        let outcome = ShardOutcome::Reply(reply(&command, Some(vec![7; 4_096].into())));
        write_outcome(&[command], outcome, &mut response);
        assert!(response.len() < 128, "{} bytes", response.len());
    }

    #[test]
    fn too_many_requests_are_rejected() {
        let calls = vec![ShardCall::Command(send(1)); BUNDLE_REQUESTS_MAX + 1];
        assert!(read_bundle(bundle(&calls[1..]).into()).is_ok());
        assert!(read_bundle(bundle(&calls).into()).is_err());
    }

    fn bodies() -> impl Strategy<Value = Vec<u8>> {
        proptest::collection::vec(0..2_u8, 0..2)
    }

    proptest! {
        /// Each send is refused, or returns no body, the same body or another one.
        #[test]
        fn the_caller_receives_the_outcome_that_the_leader_had(
            sends in proptest::collection::vec((bodies(), proptest::option::of(proptest::option::of(bodies()))), 1..4),
        ) {
            let commands: Vec<_> = sends.iter().zip(1..).map(|((body, _), number)| with_body(number, body)).collect();
            let results = commands.iter().zip(&sends).map(|(command, (_, stored))| {
                stored.clone().map(|body| reply(command, body.map(Bytes::from))).ok_or_else(Refusal::wrong_shard)
            });
            let outcome = match &results.collect::<Vec<_>>()[..] {
                [one] => one.clone().map_or_else(ShardOutcome::Refused, ShardOutcome::Reply),
                many => ShardOutcome::Run(RunOutcome { outcomes: many.iter().cloned().map(Into::into).collect() }),
            };
            let mut response = Vec::new();
            write_outcome(&commands, outcome.clone(), &mut response);
            let forwarded = Forwarded { tag: RUN, commands: &commands };
            prop_assert_eq!(forwarded.outcome(response.into()), Ok(outcome));
        }

        #[test]
        fn a_damaged_bundle_is_rejected_or_makes_a_valid_entry(at in any::<proptest::sample::Index>(), byte in any::<u8>()) {
            let run = ShardCall::Run(CommandRun { commands: vec![send(2), send(3)] });
            let mut bytes = bundle(&[ShardCall::Command(send(1)), run]);
            *at.get_mut(&mut bytes) = byte;
            if let Ok(requests) = read_bundle(bytes.into()) {
                let batch = batch_of(&requests).unwrap();
                let decoded: Vec<_> = requests.iter().flat_map(|request| request.commands.as_slice().to_vec()).collect();
                prop_assert_eq!((batch.stamp, batch.commands), (Millis(5), decoded));
            }
        }
    }
}
