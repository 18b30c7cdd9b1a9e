//! Minimum-cost flow by successive shortest paths.
//!
//! For example, after a join every shard starts on the nodes that it already has. Each unit above the minimum of its node's share
//! then follows its cheapest path to the sink: it moves to the new node, or stays if its node may keep it. No other unit needs a
//! search.
//!
//! Owns: the order in which units are routed (Ahuja, Magnanti and Orlin, "Network Flows", chapter 9.7).
//! Must not know: whether a unit is a replica or a leader.
//! Invariants: pure and deterministic; the result has the minimum cost, whichever shards exist already.

use super::network::{Network, Problem};
use super::search::Search;

/// The nodes of each shard in a cheapest assignment, in no particular order, or `None` if there is no assignment.
pub(super) fn solve(problem: &Problem<'_>) -> Option<Vec<Vec<usize>>> {
    let mut network = Network::new(problem);
    let (existing, new): (Vec<_>, Vec<_>) = (0..problem.shards.len()).partition(|&shard| problem.shards[shard].exists);
    for shard in existing {
        network.seed(shard)?;
    }
    let mut search = Search::new(&network);
    let mut sources: Vec<usize> = (0..problem.zones.len()).filter(|&node| network.has_excess(node)).collect();
    while !sources.is_empty() {
        network.discount_above_floor();
        search.push(&mut network, &sources)?;
        network.discount_above_floor();
        search.push_ties(&mut network, &sources);
        sources.retain(|&node| network.has_excess(node));
    }
    for shard in new {
        let source = network.shard_vertex(shard);
        for _ in 0..problem.units {
            search.push(&mut network, &[source])?;
        }
    }
    Some(network.assigned)
}

#[cfg(test)]
mod tests {
    use super::super::cost::Cost;
    use super::super::network::Candidates;
    use super::super::shares::Share;
    use super::*;
    use proptest::prelude::*;

    /// Assigns each row to a different column. A row lists the costs of the first columns and cannot use the others.
    fn assign(costs: &[Vec<i64>], columns: usize, exists: bool) -> Option<Vec<usize>> {
        let candidates = |row: &Vec<i64>| {
            let priced = row.iter().copied().map(Cost::from).enumerate().collect();
            Candidates { priced, exists, ..Candidates::default() }
        };
        let rows: Vec<_> = costs.iter().map(candidates).collect();
        let shares = vec![Share { least: 1, most: 1 }; columns];
        Some(solve(&Problem { shards: &rows, units: 1, zones: &vec![0; columns], shares: &shares })?.concat())
    }

    #[test]
    fn an_earlier_unit_gives_way_when_that_is_cheaper() {
        let costs = [vec![0, 5], vec![1], vec![1]];
        for exists in [false, true] {
            assert_eq!(assign(&costs[..1], 2, exists), Some(vec![0]));
            assert_eq!(assign(&costs[..2], 2, exists), Some(vec![1, 0]));
            assert_eq!(assign(&costs, 2, exists), None, "both columns are full");
        }
    }

    /// The cheapest way to give each row another column, by trying all.
    fn cheapest(costs: &[Vec<i64>], row: usize, taken: u32) -> i64 {
        if row == costs.len() {
            return 0;
        }
        let columns = (0..costs[row].len()).filter(|column| taken & (1 << column) == 0);
        columns.map(|column| costs[row][column] + cheapest(costs, row + 1, taken | 1 << column)).min().unwrap()
    }

    proptest! {
        #[test]
        fn the_result_is_as_cheap_as_exhaustive_search(
            costs in prop::collection::vec(prop::collection::vec(0_i64..20, 6), 1..6),
        ) {
            for exists in [false, true] {
                let columns = assign(&costs, 6, exists).unwrap();
                let total: i64 = costs.iter().zip(columns).map(|(row, column)| row[column]).sum();
                prop_assert_eq!(total, cheapest(&costs, 0, 0));
            }
        }
    }
}
