//! `--wait` of `messenger cluster drain` and `messenger cluster replace`: follows a drain to its end.
//!
//! Owns: asking how much a node still holds, showing progress, and how the wait ends.
//! Must not know: how replicas move, or when a node can be removed: the cluster says so.
//! Invariants: however the wait ends, the drain goes on; it outlasts the node that was asked, as long as another one answers.

use super::ChangeArgs;
use crate::cli::operators::{AdminArgs, Said};
use crate::cli::{CliError, Output, terminal, token};
use clap::Args;
use http::Method;
use indicatif::ProgressBar;
use messenger_base::operator_api::{NodeHoldings, NodeStanding};
use messenger_client::Call;
use std::fmt::Write;
use std::future::pending;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Between two questions.
const ASK_EVERY: Duration = Duration::from_secs(2);
/// How long no node may answer before the wait ends: a cluster that is restarted whole is back sooner.
pub(super) const SILENT_MAX: Duration = Duration::from_mins(2);
/// Between two lines while no shard has left, where there is no terminal.
const LINE_EVERY: Duration = Duration::from_secs(30);

#[derive(Debug, Args)]
pub(super) struct WaitArgs {
    /// Show progress and wait until the node has no replicas and can be removed
    #[arg(long)]
    pub(super) wait: bool,
    /// Maximum time to wait, such as 90s, 15m or 2h [default: no limit]
    #[arg(long, value_name = "TIME", requires = "wait", value_parser = token::ttl)]
    pub(super) timeout: Option<Duration>,
}

/// Waits until a node that drains can be removed.
///
/// # Errors
/// [`CliError::TimedOut`] and [`CliError::Interrupted`] when the wait ended first; [`CliError::Failed`] when the drain was
/// undone; [`CliError::Unreachable`] when no node answers for long.
pub(super) async fn wait(change: &ChangeArgs, node: u64, timeout: Option<Duration>) -> Result<(), CliError> {
    let goes_on =
        format!("the drain of node {node} continues: run the same command to resume waiting, or cancel it with --undo");
    let mut progress = Progress::new(change.output, node);
    let ended = tokio::select! {
        ended = until_drained(&change.admin, node, &mut progress) => ended,
        Ok(()) = tokio::signal::ctrl_c() => Err(CliError::Interrupted(goes_on)),
        () = passed(timeout) => Err(CliError::TimedOut(format!("--timeout expired; {goes_on}"))),
    };
    progress.bar.finish_and_clear();
    let holdings = ended?;
    match (change.output, holdings.state) {
        // The last line said so.
        (Output::Json, _) => {}
        (Output::Text, NodeStanding::Removed) => outln!("node {node} is removed"),
        (Output::Text, _) => outln!("node {node} is drained; remove it with `messenger cluster remove {node}`"),
    }
    Ok(())
}

pub(super) async fn passed(timeout: Option<Duration>) {
    match timeout {
        Some(timeout) => sleep(timeout).await,
        None => pending().await,
    }
}

async fn until_drained(admin: &AdminArgs, node: u64, progress: &mut Progress) -> Result<NodeHoldings, CliError> {
    let admin = admin.with_all_nodes().await;
    let question = Call::new(Method::GET, format!("/admin/nodes/{node}"));
    let mut answered = Instant::now();
    loop {
        match admin.ask(&question).await {
            Ok(said) => {
                answered = Instant::now();
                let holdings: NodeHoldings = said.read()?;
                progress.show(&holdings, &said);
                if holdings.state == NodeStanding::Active {
                    return Err(CliError::Failed(format!("the drain of node {node} was cancelled")));
                }
                if holdings.removal_blocked_by.is_none() {
                    return Ok(holdings);
                }
            }
            Err(CliError::Unreachable(why)) if answered.elapsed() < SILENT_MAX => progress.silent(&why),
            Err(CliError::Unreachable(why)) => {
                return Err(CliError::Unreachable(format!(
                    "{why}; the drain of node {node} continues when the nodes are back"
                )));
            }
            // It took the drain, and does not know this question.
            Err(CliError::Usage(_)) => {
                let why = "the node runs an earlier version that does not report drain progress";
                return Err(CliError::Version(format!("{why}; the drain continues, see `cluster status`")));
            }
            Err(error) => return Err(error),
        }
        sleep(ASK_EVERY).await;
    }
}

/// What is shown meanwhile: a bar at a terminal, otherwise lines on standard error, or JSON on standard output.
struct Progress {
    output: Output,
    bar: ProgressBar,
    /// Shards that it held when this began.
    total: usize,
    left: Option<usize>,
    line: String,
    line_at: Instant,
}

impl Progress {
    fn new(output: Output, node: u64) -> Self {
        let bar = match output {
            Output::Text => terminal::count(&format!("draining node {node}"), 0),
            Output::Json => ProgressBar::hidden(),
        };
        Self { output, bar, total: 0, left: None, line: String::new(), line_at: Instant::now() }
    }

    fn show(&mut self, holdings: &NodeHoldings, said: &Said) {
        self.total = self.total.max(holdings.shards);
        self.bar.set_length(self.total as u64);
        self.bar.set_position((self.total - holdings.shards) as u64);
        let (line, json) = match self.output {
            Output::Text => (text(holdings, self.total), false),
            Output::Json => (said.to_string(), true),
        };
        let due = json || self.left != Some(holdings.shards) || self.line_at.elapsed() >= LINE_EVERY;
        self.left = Some(holdings.shards);
        self.say(line, due);
    }

    fn silent(&mut self, why: &str) {
        // On standard output is only what nodes say.
        if self.output == Output::Text {
            self.say(format!("waiting for a node to respond: {why}"), true);
        }
    }

    /// Says a line unless it is the last one again.
    fn say(&mut self, line: String, due: bool) {
        if line == self.line || (!due && self.bar.is_hidden()) {
            return;
        }
        match self.output {
            Output::Json => outln!("{line}"),
            Output::Text if self.bar.is_hidden() => eprintln!("{line}"),
            Output::Text => self.bar.set_message(line.clone()),
        }
        (self.line, self.line_at) = (line, Instant::now());
    }
}

/// How far a drain is, and what it waits for.
fn text(holdings: &NodeHoldings, total: usize) -> String {
    let NodeHoldings { node_id, shards, leads, moves, paused, silent, removal_blocked_by, .. } = holdings;
    if *shards == 0 {
        let why = removal_blocked_by.as_deref().unwrap_or("drained");
        return format!("node {node_id}: {why}");
    }
    let mut text = format!("node {node_id}: {shards} of {total} shards left, leader of {leads}");
    let bytes: u64 = moves.iter().filter_map(|row| row.bytes_left).sum();
    if bytes > 0 {
        // Writing to a String cannot fail.
        let _ = write!(text, ", {} left to copy", indicatif::HumanBytes(bytes));
    }
    if *paused {
        text += "; moves are paused (`messenger cluster resume`)";
    }
    if !silent.is_empty() {
        let nodes: Vec<String> = silent.iter().map(ToString::to_string).collect();
        let _ = write!(text, "; no response from nodes {}", nodes.join(", "));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::operator_api::{MoveRow, MoveStep};

    #[test]
    fn progress_says_how_much_is_left_and_what_it_waits_for() {
        let row = |bytes_left| MoveRow {
            shard: 3,
            from: vec![4],
            to: vec![1],
            step: MoveStep::Copies,
            entries_left: None,
            bytes_left,
            estimate_s: None,
        };
        let mut holdings = NodeHoldings {
            node_id: 4,
            state: NodeStanding::Draining,
            shards: 5,
            leads: 2,
            moves: vec![row(Some(3 << 20)), row(None)],
            paused: false,
            silent: vec![],
            removal_blocked_by: Some("the node still decides over the cluster's record".into()),
        };
        assert_eq!(text(&holdings, 8), "node 4: 5 of 8 shards left, leader of 2, 3.00 MiB left to copy");
        (holdings.paused, holdings.silent, holdings.moves) = (true, vec![5, 6], vec![]);
        let waits = "; moves are paused (`messenger cluster resume`); no response from nodes 5, 6";
        assert_eq!(text(&holdings, 8), format!("node 4: 5 of 8 shards left, leader of 2{waits}"));
        holdings.shards = 0;
        assert_eq!(text(&holdings, 8), "node 4: the node still decides over the cluster's record");
        holdings.removal_blocked_by = None;
        assert_eq!(text(&holdings, 8), "node 4: drained");
    }
}
