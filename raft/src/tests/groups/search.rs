//! Tests of message search on a replica, with a real index.
//!
//! Owns: that results follow the rows through changes, restarts, a lost index and a snapshot.
//! Must not know: routers, gateways.

use super::fixture::{Node, SHARD, THREAD, WITHIN, addresses, agree, call, create, send, store_messages, user};
use super::split::{CHILD, call_at, split_alone};
use crate::group::replica::Replica;
use crate::group::timing::Timing;
use messenger_proto::command::{Command, DeleteMessage, EditMessage, Op, ReplyBody, Retention};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, DeviceId, MessageId, NodeId};
use messenger_proto::message_search::{Criteria, Rank, SearchMessages, SearchMessagesAnswer};
use messenger_proto::model::Encryption;
use messenger_proto::query::Answer;
use messenger_proto::rpc::{ShardCall, ShardOutcome};
use std::time::Duration;
use tokio::time::{sleep, timeout};

async fn run(nodes: &[&Node], command: Command) -> ReplyBody {
    match call(nodes, ShardCall::Command(command)).await {
        ShardOutcome::Reply(reply) => reply.body,
        other => panic!("{other:?}"),
    }
}

async fn create_readable(nodes: &[&Node]) {
    let mut command = create();
    let Op::CreateThread(op) = &mut command.op else { panic!("{command:?}") };
    op.encryption = Encryption::Server;
    run(nodes, command).await;
}

async fn say(nodes: &[&Node], number: u64, text: &str) -> MessageId {
    let mut command = send(number);
    let Op::SendMessage(op) = &mut command.op else { panic!("{command:?}") };
    (op.ciphertext, op.readable) = (text.to_owned().into(), true);
    match run(nodes, command).await {
        ReplyBody::Message(reply) => reply.message.id,
        other => panic!("{other:?}"),
    }
}

async fn change(nodes: &[&Node], op: impl Into<Op>) {
    let id = CommandId(rand::random());
    run(nodes, Command { id, retention: Retention::Minted, body_hash: 0, nonce: 0, bearer: None, op: op.into() }).await;
}

fn edit(id: MessageId, text: &str) -> EditMessage {
    let (actor, ciphertext) = (user("a"), text.to_owned().into());
    EditMessage {
        id,
        actor,
        ciphertext,
        envelopes: None,
        device: None,
        readable: true,
        reason: None,
        cluster_limits: None,
        card: None,
        slack_source: None,
    }
}

fn delete(id: MessageId) -> DeleteMessage {
    DeleteMessage { id, actor: user("a"), moderates: false, cluster_limits: None }
}

fn query(viewer: &str, text: &str) -> SearchMessages {
    SearchMessages {
        viewer: user(viewer),
        device: DeviceId::new("d").unwrap(),
        threads: vec![THREAD],
        is_explicit: true,
        criteria: Criteria { text: text.to_owned(), ..Criteria::default() },
        after: None,
        limit: 7,
        public: None,
    }
}

/// The first answer that is not partial.
async fn complete(nodes: &[&Node], query: SearchMessages) -> SearchMessagesAnswer {
    let asking = async {
        loop {
            match call(nodes, ShardCall::Query(query.clone().into())).await {
                ShardOutcome::Answer(Answer::SearchMessages(answer)) if answer.partial => {}
                ShardOutcome::Answer(Answer::SearchMessages(answer)) => return answer,
                other => panic!("{other:?}"),
            }
        }
    };
    timeout(WITHIN, asking).await.expect("the index catches up")
}

/// The results of all pages, in order of id.
async fn found(nodes: &[&Node], text: &str) -> Vec<MessageId> {
    let mut ranks: Vec<Rank> = Vec::new();
    loop {
        let page = complete(nodes, SearchMessages { after: ranks.last().copied(), ..query("b", text) }).await;
        ranks.extend(page.hits.iter().map(messenger_proto::message_search::Hit::rank));
        if !page.has_more {
            assert!(ranks.is_sorted());
            let mut ids: Vec<MessageId> = ranks.iter().map(|rank| rank.id).collect();
            ids.sort();
            return ids;
        }
    }
}

/// Sends more text than a search reads from the rows, so that complete results require the index.
async fn say_much(nodes: &[&Node], numbers: std::ops::Range<u64>) -> Vec<MessageId> {
    let mut ids = Vec::new();
    for number in numbers {
        ids.push(say(nodes, number, &format!("report n{number} {}", "-".repeat(60_000))).await);
    }
    ids
}

async fn until(what: &str, condition: impl Fn() -> bool) {
    let waiting = async {
        while !condition() {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(WITHIN, waiting).await.expect(what);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn results_reflect_each_acknowledged_change() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let node = Node::start(1, directory.path(), &addresses[..1], Timing::default()).await;
    let nodes = &[&node];
    create_readable(nodes).await;
    let (first, second) = (say(nodes, 1, "red apple").await, say(nodes, 2, "green apple").await);
    assert_eq!(found(nodes, "apple").await, [first, second]);
    let reports = say_much(nodes, 3..23).await;
    assert_eq!(found(nodes, "report").await, reports);

    change(nodes, edit(first, "red cherry")).await;
    change(nodes, delete(second)).await;
    for more in [23..23, 23..26] {
        say_much(nodes, more).await;
        assert_eq!(found(nodes, "apple").await, []);
        assert_eq!(found(nodes, "red cher*").await, [first]);
    }

    let outsider = SearchMessages { is_explicit: false, ..query("c", "report") };
    assert_eq!(complete(nodes, outsider).await, SearchMessagesAnswer::default());
    let refused = call(nodes, ShardCall::Query(query("c", "report").into())).await;
    assert!(matches!(refused, ShardOutcome::Refused(refusal) if refusal.code == ErrorCode::NotAMember));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_encrypted_thread_is_not_searchable_and_creates_no_index() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let node = Node::start(1, directory.path(), &addresses[..1], Timing::default()).await;
    run(&[&node], create()).await;
    store_messages(&[&node], 0..5).await;
    let refused = call(&[&node], ShardCall::Query(query("b", "word").into())).await;
    assert!(matches!(refused, ShardOutcome::Refused(refusal) if refusal.code == ErrorCode::NotSearchable));
    assert!(!directory.path().join("1/search").exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_index_that_is_deleted_while_the_node_runs_is_rebuilt() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let node = Node::start(1, directory.path(), &addresses[..1], Timing::default()).await;
    let nodes = &[&node];
    create_readable(nodes).await;
    // More than one round can index.
    let mut reports = say_much(nodes, 0..90).await;
    change(nodes, delete(reports.remove(3))).await;
    assert_eq!(found(nodes, "n89").await, reports[88..]);

    let index = directory.path().join("1/search");
    std::fs::rename(&index, directory.path().join("gone")).unwrap();
    until("the index is created again", || index.join("OWNER").exists()).await;
    assert_eq!(found(nodes, "report").await, reports);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_installs_a_snapshot_indexes_what_it_missed() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let timing = Timing { snapshot_every: 10, keep_entries: 2, ..Timing::default() };
    let mut nodes = Vec::new();
    for id in 1..=3 {
        nodes.push(Node::start(id, directory.path(), &addresses, timing).await);
    }
    let all: Vec<&Node> = nodes.iter().collect();
    create_readable(&all).await;
    let edited = say(&all, 0, "apple").await;
    let mut reports = say_much(&all, 1..4).await;
    agree(&all).await;

    let away = nodes.pop().unwrap();
    let had = away.host.shard(SHARD).unwrap().metrics().last_log_index.unwrap();
    away.stop().await;
    let left: Vec<&Node> = nodes.iter().collect();
    change(&left, edit(edited, "cherry")).await;
    reports.extend(say_much(&left, 4..40).await);
    let purged = |node: &&Node| node.store.purged(node.host.shard(SHARD).unwrap().group()).is_some_and(|at| at.0 > had);
    until("the log is purged", || left.iter().all(purged)).await;

    nodes.push(Node::start(3, directory.path(), &addresses, timing).await);
    agree(&nodes.iter().collect::<Vec<_>>()).await;
    // A stalled machine can cause an election at any time, so leadership is returned for as long as the queries run.
    let keep_leading = async {
        loop {
            for replica in nodes[..2].iter().filter_map(|node| node.host.shard(SHARD)).filter(Replica::leads) {
                replica.transfer(NodeId(3)).await;
            }
            sleep(Duration::from_millis(100)).await;
        }
    };
    let returned = &[&nodes[2]];
    let search = async {
        assert_eq!(found(returned, "report").await, reports);
        assert_eq!((found(returned, "apple").await, found(returned, "cherry").await), (vec![], vec![edited]));
    };
    tokio::select! {
        () = search => {}
        () = keep_leading => {}
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_child_of_a_split_finds_the_messages_of_its_threads() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let node = Node::start(1, directory.path(), &addresses[..1], Timing::default()).await;
    let nodes = &[&node];
    create_readable(nodes).await;
    let mut reports = say_much(nodes, 1..4).await;
    assert_eq!(found(nodes, "report").await, reports);
    reports.extend(say_much(nodes, 4..7).await);
    split_alone(&node).await;

    let search = ShardCall::Query(query("b", "report").into());
    let at_parent = call(nodes, search.clone()).await;
    assert!(matches!(&at_parent, ShardOutcome::Refused(refusal) if refusal.is_wrong_shard()), "{at_parent:?}");
    let asking = async {
        loop {
            match call_at(nodes, CHILD, search.clone()).await {
                ShardOutcome::Answer(Answer::SearchMessages(answer)) if answer.partial => {}
                ShardOutcome::Answer(Answer::SearchMessages(answer)) => return answer.hits,
                other => panic!("{other:?}"),
            }
        }
    };
    let hits = timeout(WITHIN, asking).await.expect("the index catches up");
    let mut ids: Vec<MessageId> = hits.iter().map(|hit| hit.message.id).collect();
    ids.sort();
    assert_eq!(ids, reports);
}
