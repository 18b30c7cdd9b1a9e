//! Shortest path from a vertex to the sink.
//!
//! Owns: Dijkstra's algorithm on reduced costs, and the bounds that let it skip most of a shard's preference order.
//! Must not know: whether a unit is a replica or a leader.
//! Invariants: the bounds never change the result. A search from a new shard visits vertices at equal distances by shard, then by
//! zone, with the nodes last, and uses the first of several equally short paths. A cluster's first placement depends on this order.

use super::cost::{self, Cost, INFINITE};
use super::network::{Network, Vertex};
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// With more zones than this, one bound for all zones is cheaper than combining the bounds of a shard's unused zones.
const ZONE_BOUNDS_MAX: usize = 16;

/// Upper bounds over the unvisited nodes of a zone. Both values only fall during a search, so stale bounds remain valid.
#[derive(Debug, Clone, Copy)]
struct Bounds {
    potential: Cost,
    /// Distance plus potential, which is the scale on which edge costs add up.
    label: Cost,
}

impl Bounds {
    const EMPTY: Self = Self { potential: -2 * INFINITE, label: -INFINITE };

    fn union(self, other: Self) -> Self {
        Self { potential: self.potential.max(other.potential), label: self.label.max(other.label) }
    }
}

/// The working memory of a search. It is reused, so that a search takes time only for the vertices that it reaches.
#[derive(Debug)]
pub(super) struct Search {
    distance: Vec<Cost>,
    /// The previous vertex on the shortest path. A source is its own parent.
    parent: Vec<usize>,
    reached: Vec<usize>,
    /// The distance, the order among equal distances, and the vertex.
    queue: BinaryHeap<Reverse<(Cost, u64, usize)>>,
    /// Unvisited vertices at distance zero, which bypass the queue unless `is_ordered` is set.
    nearest: Vec<usize>,
    /// Whether vertices at distance zero must be visited in order. This applies to the units of new shards.
    is_ordered: bool,
    /// The length of the shortest path to the sink that is known so far.
    limit: Cost,
    /// The bounds of each zone, followed by their union.
    bounds: Vec<Bounds>,
    /// Whether `bounds` was computed during the current search.
    has_bounds: bool,
    /// The number of candidates examined since the search began or `bounds` was computed.
    examined: usize,
}

impl Search {
    pub(super) fn new(network: &Network<'_>) -> Self {
        Self {
            distance: vec![INFINITE; network.vertices.len()],
            parent: vec![0; network.vertices.len()],
            reached: Vec::new(),
            queue: BinaryHeap::new(),
            nearest: Vec::new(),
            is_ordered: false,
            limit: INFINITE,
            bounds: vec![Bounds::EMPTY; network.zone_sizes.len() + 1],
            has_bounds: false,
            examined: 0,
        }
    }

    /// Sends one unit to the sink from the nearest of `sources`, rerouting other units where that is cheaper.
    ///
    /// Returns `None` if there is no path.
    pub(super) fn push(&mut self, network: &mut Network<'_>, sources: &[usize]) -> Option<()> {
        self.reset(0, INFINITE);
        self.is_ordered = matches!(network.vertices[*sources.first()?], Vertex::Shard(_));
        for &source in sources {
            self.relax(network, source, source, network.potential[source]);
        }
        let (mut last, mut length) = (None, INFINITE);
        while let Some(at) = self.pop().filter(|&at| self.distance[at] < length) {
            if let Some(through) = self.length_through(network, at).filter(|&through| through < length) {
                (last, length) = (Some(at), through);
            }
            self.visit(network, at);
        }
        let path = self.path_to(last?);
        for &vertex in &self.reached {
            network.potential[vertex] += (self.distance[vertex] - length).min(0);
        }
        network.augment(&path);
        Some(())
    }

    /// Sends excess units of the `sources` nodes along paths as cheap as the last one. Such a path has length zero.
    pub(super) fn push_ties(&mut self, network: &mut Network<'_>, sources: &[usize]) {
        self.reset(0, 0);
        for &source in sources {
            while network.has_excess(source) {
                // The vertices of a failed search stay marked as reached, because they lead nowhere for other sources either.
                let dead_ends = self.reached.len();
                let Some(last) = self.find_tie(network, source) else { break };
                let shortfall = network.shortfall;
                network.augment(&self.path_to(last));
                if shortfall > 0 && network.shortfall == 0 {
                    // The remaining units are routed faster after `Network::discount_above_floor`.
                    return;
                }
                self.reset(dead_ends, 0);
            }
        }
    }

    /// Searches breadth-first for a path of length zero, and returns its last node.
    fn find_tie(&mut self, network: &Network<'_>, source: usize) -> Option<usize> {
        let mut next = self.reached.len();
        self.relax(network, source, source, network.potential[source]);
        while let Some(&at) = self.reached.get(next) {
            if self.length_through(network, at) == Some(0) {
                return Some(at);
            }
            self.visit(network, at);
            next += 1;
        }
        None
    }

    /// Prepares a search for paths of length up to `limit`. The first `keep` reached vertices stay reached.
    fn reset(&mut self, keep: usize, limit: Cost) {
        for vertex in self.reached.drain(keep..) {
            self.distance[vertex] = INFINITE;
        }
        self.queue.clear();
        self.nearest.clear();
        (self.limit, self.has_bounds, self.examined) = (limit, false, 0);
    }

    /// Removes the nearest unvisited vertex from the queue.
    fn pop(&mut self) -> Option<usize> {
        if let Some(vertex) = self.nearest.pop() {
            return Some(vertex);
        }
        loop {
            let Reverse((distance, _, vertex)) = self.queue.pop()?;
            if distance == self.distance[vertex] {
                return Some(vertex);
            }
        }
    }

    /// The length of the path that enters the sink from a reached vertex, if that is a node with spare capacity.
    fn length_through(&self, network: &Network<'_>, vertex: usize) -> Option<Cost> {
        let Vertex::Node = network.vertices[vertex] else { return None };
        Some(self.distance[vertex] + network.potential[vertex] + network.sink_cost(vertex)?)
    }

    fn path_to(&self, last: usize) -> Vec<usize> {
        let back = |&vertex: &usize| Some(self.parent[vertex]).filter(|&parent| parent != vertex);
        let mut path: Vec<usize> = std::iter::successors(Some(last), back).collect();
        path.reverse();
        path
    }

    /// Follows the edges that leave a vertex whose distance is final.
    fn visit(&mut self, network: &Network<'_>, at: usize) {
        let label = self.distance[at] + network.potential[at];
        match network.vertices[at] {
            Vertex::Node => {
                for &(vertex, cost) in &network.incoming[at] {
                    self.relax(network, at, vertex, label - cost);
                }
            }
            Vertex::Shard(shard) => {
                let collision = network.problem.shards[shard].collision;
                for (vertex, _, units) in network.used_zones(shard) {
                    self.relax(network, at, vertex, label + Cost::from(units) * collision);
                }
                if network.used_zones(shard).count() < network.zone_sizes.len() {
                    self.relax_candidates(network, at, shard, None);
                }
            }
            Vertex::Zone { shard, zone, units } => {
                let saved = Cost::from(units - 1) * network.problem.shards[shard].collision;
                self.relax(network, at, network.shard_vertex(shard), label - saved);
                if (units as usize) < network.zone_sizes[zone] {
                    self.relax_candidates(network, at, shard, Some(zone));
                }
            }
        }
    }

    /// Whether reaching a vertex with this label shortens its path, and could be part of a shortest path to the sink.
    fn improves(&self, network: &Network<'_>, vertex: usize, label: Cost) -> bool {
        let distance = label - network.potential[vertex];
        distance <= self.limit && distance < self.distance[vertex]
    }

    fn relax(&mut self, network: &Network<'_>, from: usize, to: usize, label: Cost) {
        if !self.improves(network, to, label) {
            return;
        }
        let distance = label - network.potential[to];
        debug_assert!(from == to || distance >= self.distance[from], "a reduced cost is negative");
        if self.distance[to] == INFINITE {
            self.reached.push(to);
        }
        (self.distance[to], self.parent[to]) = (distance, from);
        let order = match network.vertices[to] {
            Vertex::Shard(shard) => (shard as u64) << 32,
            Vertex::Zone { shard, zone, .. } => ((shard as u64) << 32) + zone as u64 + 1,
            Vertex::Node => {
                if let Some(cost) = network.sink_cost(to) {
                    self.limit = self.limit.min(label + cost);
                }
                u64::MAX
            }
        };
        if distance == 0 && !self.is_ordered {
            self.nearest.push(to);
        } else {
            self.queue.push(Reverse((distance, order, to)));
        }
    }

    /// Follows the edges from `at` to a shard's candidates in `zone`, or in all its unused zones if `zone` is `None`.
    fn relax_candidates(&mut self, network: &Network<'_>, at: usize, shard: usize, zone: Option<usize>) {
        let (candidates, zones) = (&network.problem.shards[shard], network.problem.zones);
        let label = self.distance[at] + network.potential[at];
        let has_edge = |node: usize| match zone {
            Some(zone) => zones[node] == zone && !network.assigned[shard].contains(&node),
            None => network.units_in(shard, zones[node]) == 0,
        };
        for &(node, cost) in &candidates.priced {
            if has_edge(node) {
                self.relax(network, at, node, label + cost);
            }
        }
        if candidates.ranked.is_empty() || label + cost::of_move(0) > self.limit {
            return;
        }
        // Computing the bounds reads every node, so it waits until the search has done a similar amount of work.
        if self.examined >= zones.len() {
            self.compute_bounds(network, self.distance[at]);
        }
        let bounds = self.bounds_of(network, shard, zone);
        for (rank, &node) in candidates.ranked.iter().enumerate() {
            let (node, label) = (node as usize, label + cost::of_move(rank));
            // Costs rise with the rank, so no later candidate can be an improvement either.
            if label >= bounds.label || label - bounds.potential > self.limit {
                break;
            }
            self.examined += 1;
            if self.improves(network, node, label) && has_edge(node) {
                self.relax(network, at, node, label);
            }
        }
    }

    /// Computes the bounds over the nodes that are farther than `distance`. The other nodes' distances are final.
    fn compute_bounds(&mut self, network: &Network<'_>, distance: Cost) {
        self.bounds.fill(Bounds::EMPTY);
        let mut all = Bounds::EMPTY;
        for (node, &zone) in network.problem.zones.iter().enumerate() {
            if self.distance[node] > distance {
                let potential = network.potential[node];
                let bounds = Bounds { potential, label: self.distance[node].min(self.limit + 1) + potential };
                self.bounds[zone] = self.bounds[zone].union(bounds);
                all = all.union(bounds);
            }
        }
        self.bounds[network.zone_sizes.len()] = all;
        (self.has_bounds, self.examined) = (true, 0);
    }

    fn bounds_of(&self, network: &Network<'_>, shard: usize, zone: Option<usize>) -> Bounds {
        let zones = network.zone_sizes.len();
        match zone {
            _ if !self.has_bounds => Bounds { potential: 0, label: INFINITE },
            Some(zone) => self.bounds[zone],
            None if zones > ZONE_BOUNDS_MAX => self.bounds[zones],
            None => {
                let unused = (0..zones).filter(|&zone| network.units_in(shard, zone) == 0);
                unused.map(|zone| self.bounds[zone]).fold(Bounds::EMPTY, Bounds::union)
            }
        }
    }
}
