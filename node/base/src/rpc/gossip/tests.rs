//! Tests of gossip between in-memory nodes, on a paused clock.

use super::*;
use messenger_proto::ids::Term;
use messenger_proto::wire::Wire;
use tokio::task::JoinHandle;
use tokio::time::sleep;

/// Peers are chosen at random, so the tests allow many more rounds than a change needs.
const SETTLE: Duration = Duration::from_secs(20);

struct State {
    nodes: BTreeMap<NodeId, (Gossip, JoinHandle<()>)>,
    members: Vec<NodeId>,
    /// Node `n` leads shard `n`, and this is the term of shard 1.
    term: u64,
    is_cut: fn(u64, u64) -> bool,
    calls: usize,
    bytes: usize,
}

#[derive(Clone)]
struct Network(Arc<Mutex<State>>);

impl Network {
    async fn settled(count: u64) -> Self {
        let members = (1..=count).map(NodeId).collect();
        let state = State { nodes: BTreeMap::new(), members, term: 1, is_cut: |_, _| false, calls: 0, bytes: 0 };
        let network = Self(Arc::new(Mutex::new(state)));
        (1..=count).for_each(|node| network.start(node));
        sleep(SETTLE + PROBE_EVERY / 2).await;
        network
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    fn node(&self, node: u64) -> Gossip {
        self.state().nodes[&NodeId(node)].0.clone()
    }

    fn start(&self, node: u64) {
        let gossip = Gossip::new(NodeId(node));
        let (running, network) = (gossip.clone(), self.clone());
        let task = messenger_erased::spawn(async move {
            let observe = || {
                let state = network.state();
                let term = Term(if node == 1 { state.term } else { 1 });
                (state.members.clone(), vec![LedShard { shard: ShardId(node as u32), term }])
            };
            running.run(observe, |peer, request| network.call(node, peer.0, request)).await;
        });
        if let Some((_, previous)) = self.state().nodes.insert(NodeId(node), (gossip, task)) {
            previous.abort();
        }
    }

    async fn call(&self, from: u64, to: u64, request: GossipExchange) -> Option<GossipExchange> {
        let is_cut = self.state().is_cut;
        if is_cut(from, to) {
            sleep(Duration::from_secs(2)).await;
            return None;
        }
        let request = request.to_wire();
        let response = self.node(to).respond(GossipExchange::from_wire(&request).unwrap()).to_wire();
        let mut state = self.state();
        state.calls += 1;
        state.bytes += request.len() + response.len();
        Some(GossipExchange::from_wire(&response).unwrap())
    }

    fn alive_for(&self, observer: u64) -> Vec<u64> {
        let (observer, state) = (self.node(observer), self.state());
        let processes = state.nodes.values().map(|(gossip, _)| gossip.process());
        processes.filter(|(node, process)| observer.is_alive(*node, *process)).map(|(node, _)| node.0).collect()
    }
}

#[tokio::test(start_paused = true)]
async fn an_idle_node_makes_two_small_calls_a_second_at_any_size() {
    for count in [12, 128] {
        let network = Network::settled(count as u64).await;
        assert!((1..=count as u64).all(|node| network.alive_for(node).len() == count));
        network.state().calls = 0;
        network.state().bytes = 0;
        sleep(10 * PROBE_EVERY).await;
        let state = network.state();
        assert!((10 * count..=20 * count).contains(&state.calls), "{} calls of {count} nodes", state.calls);
        assert!(state.bytes <= 16 * state.calls, "{} bytes in {} calls", state.bytes, state.calls);
    }
}

#[tokio::test(start_paused = true)]
async fn the_sides_of_a_partition_suspect_each_other_and_recover() {
    let network = Network::settled(24).await;
    let disruptions = |shard| network.node(5).disruptions(ShardId(shard));
    let before = [disruptions(2), disruptions(20)];
    network.state().is_cut = |from, to| (from <= 16) != (to <= 16);
    sleep(DETECTION).await;
    assert_eq!(network.alive_for(16), (1..=16).collect::<Vec<_>>(), "consecutive failures are detected together");
    sleep(SETTLE).await;
    assert_eq!(
        [network.alive_for(5), network.alive_for(20)],
        [(1..=16).collect::<Vec<_>>(), (17..=24).collect::<Vec<_>>()]
    );
    assert_eq!([disruptions(2), disruptions(20)], before);
    network.state().is_cut = |_, _| false;
    sleep(SETTLE).await;
    assert!((1..=24).all(|node| network.alive_for(node).len() == 24));
    assert!(disruptions(20) > before[1], "its leader may have expired this node's lease");
}

#[tokio::test(start_paused = true)]
async fn one_broken_link_disrupts_no_shard() {
    let network = Network::settled(3).await;
    let before = network.node(3).disruptions(ShardId(2));
    network.state().is_cut = |from, to| from + to == 3;
    sleep(SETTLE).await;
    assert!(network.node(2).table().own.version.revision > 2, "it has refuted a suspicion");
    assert_eq!(network.node(3).disruptions(ShardId(2)), before);
}

#[tokio::test(start_paused = true)]
async fn new_terms_settings_restarts_and_removals_reach_every_node() {
    let network = Network::settled(12).await;
    let (before, (node, previous)) = (network.node(9).disruptions(ShardId(1)), network.node(2).process());
    let settings = NodeSettings { settings: vec![], missing: vec!["mail".into()], abstains: vec![] };
    network.state().term = 2;
    network.node(2).publish_settings(Some(settings.clone()));
    sleep(SETTLE).await;
    assert_eq!(network.node(9).disruptions(ShardId(1)), before + 1);
    assert_eq!(network.node(9).settings(), [(node, settings)].into());
    network.start(2);
    network.state().members.pop();
    sleep(SETTLE).await;
    assert!(!network.node(9).is_alive(node, previous) && network.node(9).settings().is_empty());
    assert_eq!(network.alive_for(9), (1..=11).collect::<Vec<_>>());
}

#[tokio::test(start_paused = true)]
async fn a_node_that_returns_without_metadata_is_neither_suspected_nor_relayed() {
    let (network, third) = (Network::settled(3).await, NodeId(3));
    let seen = async || {
        sleep(SETTLE).await;
        let reports = network.node(1).relay_reports();
        (reports.relayed.contains(&third), reports.suspected.contains(&third))
    };
    network.node(3).publish_status(None, true);
    assert_eq!(seen().await, (true, false));
    network.state().nodes[&third].1.abort();
    network.state().is_cut = |_, to| to == 3;
    assert_eq!(seen().await, (false, true));
    network.state().nodes.get_mut(&third).unwrap().0 = Gossip::new(third);
    network.state().is_cut = |_, _| false;
    assert_eq!(seen().await, (false, false));
}
