//! Flow network of an assignment: shard → zone → node → sink.
//!
//! Owns: the current assignment, the vertex potentials, and the initial assignment of an existing shard. Edges are derived from
//! each shard's [`Candidates`] and never stored, because there is one for every pair of a shard and a node.
//! Must not know: whether a unit is a replica or a leader, or how paths are found.
//! Invariants: a shard has up to one unit on each node; every edge with spare capacity has a non-negative reduced cost
//! (`cost + potential[from] - potential[to]`), which proves that a complete assignment is optimal; a node's potential starts at
//! zero and never rises.

use super::cost::{self, ABOVE_FLOOR, Cost, INFINITE};
use super::shares::Share;
use std::ops::Range;

/// The nodes that one shard can use.
#[derive(Debug, Default)]
pub(super) struct Candidates<'a> {
    /// Nodes with an explicit, non-negative cost. For a node that is also in `ranked`, this cost must be the lower one.
    pub(super) priced: Vec<(usize, Cost)>,
    /// Nodes that cost a move plus their position in this list.
    pub(super) ranked: &'a [u32],
    /// The cost of each pair of units in the same zone.
    pub(super) collision: Cost,
    /// Whether the shard has a previous placement to start from.
    pub(super) exists: bool,
}

/// An assignment problem. Shards, nodes and zones are numbered from zero.
#[derive(Debug)]
pub(super) struct Problem<'a> {
    pub(super) shards: &'a [Candidates<'a>],
    /// The number of distinct nodes that each shard needs.
    pub(super) units: usize,
    /// The zone of each node.
    pub(super) zones: &'a [usize],
    /// The share of each node.
    pub(super) shares: &'a [Share],
}

/// The meaning of a vertex. The nodes are numbered first, then each shard followed by one zone vertex per unit.
#[derive(Debug, Clone, Copy)]
pub(super) enum Vertex {
    Node,
    /// A shard. It also represents the zones that the shard does not use, which would all have its distance and potential.
    Shard(usize),
    /// A zone in which a shard has `units` units. With no units, the vertex is free to represent another zone.
    Zone {
        shard: usize,
        zone: usize,
        units: u32,
    },
}

/// A partial solution of a [`Problem`].
#[derive(Debug)]
pub(super) struct Network<'a> {
    pub(super) problem: &'a Problem<'a>,
    pub(super) vertices: Vec<Vertex>,
    pub(super) potential: Vec<Cost>,
    /// The number of nodes in each zone.
    pub(super) zone_sizes: Vec<usize>,
    /// The nodes of each shard.
    pub(super) assigned: Vec<Vec<usize>>,
    /// The units on each node, as the zone vertex that they come from and their cost.
    pub(super) incoming: Vec<Vec<(usize, Cost)>>,
    /// The number of units that each node passes to the sink. Its other units still need a path.
    accepted: Vec<u32>,
    /// The cost of a unit above the minimum of its node's share.
    above_floor: Cost,
    /// The total number of units by which nodes are below the minimum of their shares.
    pub(super) shortfall: u32,
}

impl<'a> Network<'a> {
    /// A network without flow.
    pub(super) fn new(problem: &'a Problem<'a>) -> Self {
        let nodes = problem.zones.len();
        let mut vertices = vec![Vertex::Node; nodes];
        for shard in 0..problem.shards.len() {
            vertices.push(Vertex::Shard(shard));
            vertices.extend(std::iter::repeat_n(Vertex::Zone { shard, zone: 0, units: 0 }, problem.units));
        }
        let mut zone_sizes = vec![0; problem.zones.iter().max().map_or(0, |last| last + 1)];
        for &zone in problem.zones {
            zone_sizes[zone] += 1;
        }
        Self {
            problem,
            potential: vec![0; vertices.len()],
            vertices,
            zone_sizes,
            assigned: vec![Vec::new(); problem.shards.len()],
            incoming: vec![Vec::new(); nodes],
            accepted: vec![0; nodes],
            above_floor: ABOVE_FLOOR,
            shortfall: problem.shares.iter().map(|share| share.least).sum(),
        }
    }

    pub(super) fn shard_vertex(&self, shard: usize) -> usize {
        self.problem.zones.len() + shard * (self.problem.units + 1)
    }

    fn zone_vertices(&self, shard: usize) -> Range<usize> {
        self.shard_vertex(shard) + 1..self.shard_vertex(shard + 1)
    }

    /// The vertex, the zone and the number of units of each zone that a shard uses.
    pub(super) fn used_zones(&self, shard: usize) -> impl Iterator<Item = (usize, usize, u32)> {
        self.zone_vertices(shard).filter_map(|vertex| match self.vertices[vertex] {
            Vertex::Zone { zone, units, .. } if units > 0 => Some((vertex, zone, units)),
            _ => None,
        })
    }

    /// The number of units that a shard has in a zone.
    pub(super) fn units_in(&self, shard: usize, zone: usize) -> usize {
        self.assigned[shard].iter().filter(|&&node| self.problem.zones[node] == zone).count()
    }

    /// The cost of passing one more unit from a node to the sink, or `None` if the node is full.
    pub(super) fn sink_cost(&self, node: usize) -> Option<Cost> {
        let (accepted, share) = (self.accepted[node], self.problem.shares[node]);
        (accepted < share.most).then_some(if accepted < share.least { 0 } else { self.above_floor })
    }

    /// Whether a node has a unit that still needs a path to the sink.
    pub(super) fn has_excess(&self, node: usize) -> bool {
        self.incoming[node].len() > self.accepted[node] as usize
    }

    /// Once every node has its minimum, lowers the cost of exceeding it as far as the potentials allow.
    ///
    /// All remaining paths include this cost once, so it no longer decides between them. At its full value, a search would visit
    /// the whole network to look for a node below its minimum.
    pub(super) fn discount_above_floor(&mut self) {
        if self.shortfall == 0 {
            let open = (0..self.accepted.len()).filter(|&node| self.sink_cost(node).is_some());
            self.above_floor = open.map(|node| -self.potential[node]).max().unwrap_or(0);
        }
    }

    /// Assigns a shard to its cheapest nodes regardless of their shares. These are normally the nodes that it already has.
    ///
    /// It must precede the first search, while the node potentials are zero. Returns `None` if there are too few candidates.
    pub(super) fn seed(&mut self, shard: usize) -> Option<()> {
        let mut marginal = 0;
        for _ in 0..self.problem.units {
            let (total, node, cost) = self.cheapest_candidate(shard)?;
            let used = self.used_zones(shard).find(|&(_, zone, _)| zone == self.problem.zones[node]);
            let vertex = used.map_or_else(|| self.open_zone(shard, node), |(vertex, ..)| vertex);
            self.add_unit(vertex, node, cost);
            self.potential[vertex] = -cost;
            marginal = total;
            if self.sink_cost(node) == Some(0) {
                self.accept(node);
            }
        }
        // No chosen node costs more than `marginal` and no other node costs less, so no reduced cost is negative.
        let shard_vertex = self.shard_vertex(shard);
        self.potential[shard_vertex] = -marginal;
        for vertex in self.zone_vertices(shard) {
            if let Vertex::Zone { units, .. } = self.vertices[vertex] {
                let collisions = Cost::from(units) * self.problem.shards[shard].collision;
                self.potential[vertex] = self.potential[vertex].min(collisions - marginal);
            }
        }
        Some(())
    }

    /// The cheapest node to add to a shard: its cost with collisions, the node, and its cost without them.
    fn cheapest_candidate(&self, shard: usize) -> Option<(Cost, usize, Cost)> {
        let candidates = &self.problem.shards[shard];
        let collisions = |zone: usize| self.units_in(shard, zone) as Cost * candidates.collision;
        let offer = |node: usize, cost: Cost| {
            let is_free = !self.assigned[shard].contains(&node);
            (if is_free { cost + collisions(self.problem.zones[node]) } else { INFINITE }, node, cost)
        };
        // If any zone is unused, one of the first `units` zones is.
        let unavoidable = (0..self.zone_sizes.len().min(self.problem.units)).map(collisions).min()?;
        let mut best = candidates.priced.iter().map(|&(node, cost)| offer(node, cost)).fold((INFINITE, 0, 0), Ord::min);
        for (rank, &node) in candidates.ranked.iter().enumerate() {
            if best.0 <= unavoidable + cost::of_move(rank) {
                break;
            }
            best = best.min(offer(node as usize, cost::of_move(rank)));
        }
        (best.0 < INFINITE).then_some(best)
    }

    /// Sends one unit along a path whose reduced costs are zero, and from its last node to the sink.
    pub(super) fn augment(&mut self, path: &[usize]) {
        for (&from, &to) in path.iter().zip(path.iter().skip(1)) {
            let cost = self.potential[to] - self.potential[from];
            match (self.vertices[from], self.vertices[to]) {
                (Vertex::Node, _) => self.remove_unit(to, from),
                (Vertex::Zone { .. }, Vertex::Node) => self.add_unit(from, to, cost),
                (Vertex::Shard(shard), Vertex::Node) => {
                    let vertex = self.open_zone(shard, to);
                    self.add_unit(vertex, to, cost);
                }
                // The flow between a shard and a zone follows from the units in the zone.
                _ => {}
            }
        }
        if let Some(&node) = path.last() {
            self.accept(node);
        }
    }

    fn accept(&mut self, node: usize) {
        self.shortfall -= u32::from(self.accepted[node] < self.problem.shares[node].least);
        self.accepted[node] += 1;
    }

    /// Allocates a shard's vertex for the zone of `node`.
    fn open_zone(&mut self, shard: usize, node: usize) -> usize {
        let is_free = |&vertex: &usize| matches!(self.vertices[vertex], Vertex::Zone { units: 0, .. });
        let vertex = self.zone_vertices(shard).find(is_free).expect("a shard that lacks a unit has a free zone vertex");
        self.vertices[vertex] = Vertex::Zone { shard, zone: self.problem.zones[node], units: 0 };
        self.potential[vertex] = self.potential[self.shard_vertex(shard)];
        vertex
    }

    fn add_unit(&mut self, vertex: usize, node: usize, cost: Cost) {
        if let Vertex::Zone { shard, units, .. } = &mut self.vertices[vertex] {
            *units += 1;
            self.assigned[*shard].push(node);
            self.incoming[node].push((vertex, cost));
        }
    }

    fn remove_unit(&mut self, vertex: usize, node: usize) {
        if let Vertex::Zone { shard, units, .. } = &mut self.vertices[vertex] {
            *units -= 1;
            self.assigned[*shard].retain(|&other| other != node);
            self.incoming[node].retain(|&(other, _)| other != vertex);
        }
    }
}
