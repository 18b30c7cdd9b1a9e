//! Callers of a proposer, each waiting for what becomes of one command or of several.
//!
//! Owns: the way back of results.
//! Must not know: how commands are proposed.
//! Invariants: a caller is told once; one that went away needs no answer.

use super::outcome::{Lost, NotDone, Proposed};
use messenger_proto::command::CommandResult;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::sync::oneshot;

/// What a caller waits for.
pub(super) type Answer<T> = Result<Proposed<T>, Lost>;

/// See the module.
#[derive(Debug)]
pub(super) enum Caller {
    One(oneshot::Sender<Answer<CommandResult>>),
    /// Of so many commands, which are proposed together.
    Run(usize, oneshot::Sender<Answer<Vec<CommandResult>>>),
}

/// The results of a caller's commands.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "nearly all callers have one command")]
pub(super) enum Applied {
    One(CommandResult),
    Run(Vec<CommandResult>),
}

impl Applied {
    /// Whether the response must wait for other shards, or for an offloaded block.
    pub(super) fn has_barrier(&self) -> bool {
        let results = match self {
            Self::One(result) => std::slice::from_ref(result),
            Self::Run(results) => results,
        };
        results.iter().any(|result| match result {
            Ok(reply) => reply.barrier.is_some(),
            Err(refusal) => refusal.cold.is_some(),
        })
    }
}

/// The receiving end of a [`Caller`] of either kind.
#[derive(Debug)]
pub(super) enum Awaited {
    One(oneshot::Receiver<Answer<CommandResult>>),
    Run(oneshot::Receiver<Answer<Vec<CommandResult>>>),
}

impl Awaited {
    pub(super) fn poll(&mut self, context: &mut Context<'_>) -> Poll<Answer<Applied>> {
        match self {
            Self::One(answer) => Pin::new(answer).poll(context).map(|it| Ok(it.map_err(stopped)??.map(Applied::One))),
            Self::Run(answer) => Pin::new(answer).poll(context).map(|it| Ok(it.map_err(stopped)??.map(Applied::Run))),
        }
    }
}

/// The outcome of a caller that was dropped without an answer.
pub(super) fn stopped(_: oneshot::error::RecvError) -> Lost {
    Lost("the group stopped".into())
}

impl Caller {
    pub(super) fn of_one() -> (Self, Awaited) {
        let (answer, answered) = oneshot::channel();
        (Self::One(answer), Awaited::One(answered))
    }

    pub(super) fn of_run(commands: usize) -> (Self, Awaited) {
        let (answer, answered) = oneshot::channel();
        (Self::Run(commands, answer), Awaited::Run(answered))
    }

    /// Whether it waits no more.
    pub(super) fn has_left(&self) -> bool {
        match self {
            Self::One(answer) => answer.is_closed(),
            Self::Run(_, answer) => answer.is_closed(),
        }
    }

    /// How many commands are its own.
    pub(super) fn commands(&self) -> usize {
        match self {
            Self::One(_) => 1,
            Self::Run(commands, _) => *commands,
        }
    }

    /// Gives it the results of its commands, which come next.
    fn give(self, results: &mut impl Iterator<Item = CommandResult>) {
        let lost = || Lost("the log entry produced no result".into());
        match self {
            Self::One(answer) => {
                let _ = answer.send(results.next().map(Proposed::Applied).ok_or_else(lost));
            }
            Self::Run(commands, answer) => {
                let own: Vec<_> = results.take(commands).collect();
                let _ = answer.send(if own.len() == commands { Ok(Proposed::Applied(own)) } else { Err(lost()) });
            }
        }
    }

    fn settle(self, outcome: Result<NotDone, Lost>) {
        match self {
            Self::One(answer) => drop(answer.send(outcome.map(NotDone::of))),
            Self::Run(_, answer) => drop(answer.send(outcome.map(NotDone::of))),
        }
    }
}

/// Gives each caller the results of its commands.
pub(super) fn distribute(callers: Vec<Caller>, results: Vec<CommandResult>) {
    let mut results = results.into_iter();
    for caller in callers {
        caller.give(&mut results);
    }
}

/// Tells all that nothing was done, or that it is not known.
pub(super) fn settle(callers: impl IntoIterator<Item = Caller>, outcome: impl Fn() -> Result<NotDone, Lost>) {
    for caller in callers {
        caller.settle(outcome());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::error::{ErrorCode, Refusal};

    #[test]
    fn each_gets_its_own_results_in_their_order() {
        let ((one, single), (run, several), (last, short)) =
            (oneshot::channel(), oneshot::channel(), oneshot::channel());
        let result = |number: u8| Err(Refusal::new(ErrorCode::Internal, number.to_string()));
        let callers = vec![Caller::One(one), Caller::Run(2, run), Caller::Run(2, last)];
        distribute(callers, [1, 2, 3, 4].map(result).into());
        let (mut single, mut several, mut short) = (single, several, short);
        assert_eq!(single.try_recv().unwrap(), Ok(Proposed::Applied(result(1))));
        assert_eq!(several.try_recv().unwrap(), Ok(Proposed::Applied(vec![result(2), result(3)])));
        assert!(short.try_recv().unwrap().is_err(), "there was one for two");
    }
}
