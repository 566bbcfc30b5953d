use super::*;
use crate::cache::Spool;
use crate::format::sections::shard::ShardRecords;
use crate::format::sections::sharding::Sharding;
use crate::identifiers::DatasetId;
use crate::producer::CycleKind;
use crate::state::testing::{SEED, schema};
use crate::state::{AddedRecords, Step};
use crate::wire::{KeyPlan, RecordBuilder};

/// Prepares the version after `published`.
fn after(published: Arc<State>) -> Preparation {
    Preparation {
        parent: Arc::clone(&published),
        published,
        is_break: false,
        had_checked_references: false,
        counts_before: Vec::new(),
        segments: SegmentStore::heap(),
        blobs: BlobWriterOptions::default(),
        tags: Tags::new(),
        publishes_schema: false,
        unfilled: crate::unfilled::FieldsByType::default(),
        has_new_tags: false,
        deltas: [Deltas::Rows; 2],
        kept_parts: None,
        parts: 1,
        allow_empty: false,
        snapshot: SnapshotDue::BeyondDelta(u64::MAX),
        seeds: vec![SEED],
    }
}

/// States items with these values and with the ids 0, 1, 2, …
fn stated(preparation: &Preparation, values: &[u64]) -> StagedRecords {
    let table = &preparation.parent.tables()[0];
    let stated = StagedRecords::new(CycleKind::Full, &preparation.parent, Spool::new(None, None));
    for (id, value) in (0..).zip(values) {
        let mut record = RecordBuilder::new();
        let root = record.root(2, 0).unwrap();
        record.set_bits_at(root, 0, 64, id);
        record.set_bits_at(root, 1, 64, *value);
        stated.put(0, table, record.words(), &mut Vec::new()).unwrap();
    }
    stated
}

/// A version with three items, and the steps to the next one and back.
fn steps() -> (Arc<State>, Step, Step) {
    let none = State::without_records(DatasetId([7; 16]), Version::NONE, SEED, Arc::new(schema()));
    let none = after(Arc::new(none));
    let items = stated(&none, &[1, 2, 3]);
    let first = none.run(items).unwrap().unwrap().0.state;
    let next = after(Arc::clone(&first));
    let changes = next.compare(stated(&next, &[1, 20, 3, 4])).unwrap();
    let [(forward, _), (backward, _)] = next.encode_deltas(&changes).unwrap().0;
    (first, forward, backward)
}

#[test]
fn encoded_deltas_lead_forward_and_back_semantics_8() {
    let (first, forward, backward) = steps();
    let to = forward.types[0].to;
    let state = delta::apply_both(&first, forward, backward).unwrap();
    assert_eq!((state.version(), state.fingerprint(), state.len()), (Version(2), to, 4));
}

#[test]
fn wrong_deltas_are_refused_semantics_8() {
    let (first, mut forward, backward) = steps();
    forward.types[0].sections.clone_from(&backward.types[0].sections);
    let refused = delta::apply_both(&first, forward, backward);
    assert!(matches!(refused, Err(ProducerError::SelfCheck(_))));

    let (first, forward, mut backward) = steps();
    backward.types[0].sections.clone_from(&forward.types[0].sections);
    let refused = delta::apply_both(&first, forward, backward);
    assert!(matches!(refused, Err(ProducerError::SelfCheck(_))));

    let (first, forward, mut backward) = steps();
    backward.types.clear();
    let refused = delta::apply_both(&first, forward, backward);
    assert!(matches!(refused, Err(ProducerError::NotReversible { .. })));
}

#[test]
fn shards_may_be_wider_or_narrower_than_partitions() {
    let none = State::without_records(DatasetId([7; 16]), Version::NONE, SEED, Arc::new(schema()));
    let none = after(Arc::new(none));
    let partitions = stated(&none, &[1; 3000]).finish().unwrap().remove(0).partitions;
    for sharding in [4, 256, 1024].map(|shards| Sharding::of_parts(shards).unwrap()) {
        let hashes = (0..3000_u64).map(|id| (id, KeyPlan::hash(SEED, &id.to_le_bytes())));
        let hashes: Vec<_> = hashes.collect();
        for shard in 0..sharding.shards() {
            let mut records = ShardRecords::with_capacity(0);
            partitions.collect(sharding, shard, &mut records);
            for (id, hash) in hashes.iter().filter(|(_, hash)| sharding.shard(*hash).abs_diff(shard) <= 1) {
                let found: Vec<u64> = records.with_hash(hash.0).map(|record| record.u64(0)).collect();
                assert_eq!(found, Vec::from_iter((sharding.shard(*hash) == shard).then_some(*id)));
            }
        }
    }
}
