//! Computes the sums of parts from the definitions in `docs/internals/format.md`.

use hollowcast::identifiers::{Fingerprint, TypeId};
use hollowcast::internal::loader::Chain;
use hollowcast::internal::wire::{gather, record_hash};
use hollowcast::{Dataset, Part, State};

/// Checks that the manifest of `state` has the sums of its records for `count` parts and for each smaller number, and for no larger one.
pub(crate) async fn check_part_sums(dataset: &Dataset, state: &State, count: u32) {
    let manifests = Chain::open(dataset).await.unwrap().manifests().await.unwrap();
    let (_, manifest) = manifests.iter().find(|(_, manifest)| manifest.version == state.version()).unwrap();
    assert_eq!(manifest.parts.count(), count);
    for (table, bits) in state.tables().iter().flat_map(|table| (1..=6).map(move |bits| (table, bits))) {
        let mut sums = vec![(0, Fingerprint::default()); 1 << bits];
        for row in table.rows() {
            let hash = table.keys().hash_of(state.seed(), row.reader()).unwrap();
            let mut message = Vec::new();
            gather(row.reader(), &mut message).unwrap();
            let (records, sum) = &mut sums[(hash.0 >> (64 - bits)) as usize];
            *records += 1;
            *sum = sum.plus(Fingerprint::of_record(TypeId::of(table.name()), record_hash(&message)));
        }
        for (index, expected) in (0..).zip(sums) {
            let part = Part::new(index, 1 << bits).unwrap();
            let expected = (part.count() <= count).then_some(expected);
            let place = format!("part {part} of {} in version {}", table.name(), state.version());
            assert_eq!(manifest.parts.of(table.name(), part), expected, "{place}");
        }
    }
}
