//! Row families of the `cluster` feature.
//!
//! Owns: only the list of these modules; [`crate::rows`] documents their tags and keys.
//! Must not know: when a row is written or read.

pub mod cluster;
pub mod cluster_node;
pub mod cluster_shard;
pub mod cluster_split;
pub mod cold_block;
pub mod cold_count;
pub mod cold_gap;
pub mod cold_numbers;
pub mod cold_policy;
pub mod cold_reference;
pub mod cold_segment;
pub mod cold_shard;
pub mod cold_thread;
pub mod escrowed_secrets;
pub mod run_gaps;
pub mod scrub_state;
pub mod storage_inventory;
