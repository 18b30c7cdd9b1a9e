//! Properties of compressed, damaged and rebuilt segments.

use crate::cold::codec;
use crate::cold::salvage::{Salvage, blocks_in};
use crate::engine::rows::key::Key;
use crate::engine::rows::message::MessageKey;
use bytes::Bytes;
use messenger_proto::cold::{BlockContent, BlockSpan, SegmentId, StoredBlock};
use messenger_proto::ids::{Seq, ThreadId};
use messenger_proto::restore::{Row, Rows};
use messenger_proto::wire::Wire;
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::RngSeed;

fn block((thread, text): (u8, String)) -> BlockContent {
    let (thread, seq) = (ThreadId([thread; 16]), Seq(1));
    let rows = vec![Row { key: MessageKey { thread, seq }.encode().into(), value: text.into() }];
    BlockContent { span: BlockSpan { thread, first: seq, last: seq }, content: Rows { rows }.to_wire().into() }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(11), ..ProptestConfig::with_cases(64) })]

    #[test]
    fn a_repair_restores_its_block_and_harms_no_other(
        texts in prop::collection::vec("[ab]{200,300}", 2..5), compresses: bool, truncates: bool, at: Index, wanted: Index,
    ) {
        let (id, blocks): (_, Vec<_>) = (SegmentId(1), (0..).zip(texts).map(block).collect());
        let (object, located) = codec::encode_segment(id, &blocks, compresses);
        prop_assert!(codec::is_original(id, &object));
        prop_assert_eq!(object.len() < blocks.iter().map(|block| block.content.len()).sum(), compresses);

        let (mut damaged, at, wanted) = (object.to_vec(), at.index(object.len()), wanted.index(blocks.len()));
        if truncates { damaged.truncate(at) } else { damaged[at] ^= 1 }
        let damaged = Bytes::from(damaged);
        prop_assert!(truncates || blocks_in(&damaged).len() >= blocks.len() - 1);

        let mut salvage = Salvage::new(id, &[StoredBlock { block: located[wanted], messages: 1, content_last: None }], Some(damaged.clone()));
        salvage.offer_blocks(&blocks_in(&codec::encode_segment(SegmentId(2), &blocks[wanted..], compresses).0));
        let repaired = salvage.repaired().unwrap();
        prop_assert!(codec::is_intact(id, &repaired));
        prop_assert_eq!(codec::is_original(id, &repaired), repaired == object);
        for (index, block) in located.iter().enumerate() {
            if index == wanted || codec::extract(&damaged, block).is_some() {
                prop_assert_eq!(codec::extract(&repaired, block), Some(blocks[index].clone()));
            }
        }
    }
}
