//! States built from plain maps, for tests.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::encode::PutRow;
use super::{Row, State, Step, TableEncoder, TypeSections, TypeStep};
use crate::cache::SegmentStore;
use crate::format::Tags;
use crate::format::sections::changes::{Change, Written};
use crate::identifiers::{DatasetId, Fingerprint, KeyHash, KeySeed, TypeId, Version};
use crate::schema::testing::field;
use crate::schema::{DeclaredType as T, Schema, SchemaDeclaration};
use crate::wire::{KeyPlan, record_hash};

/// The values of all items by id.
pub(crate) type Items = BTreeMap<u64, u64>;

pub(crate) const SEED: KeySeed = KeySeed(11);

/// `Item { id @0 :UInt64; value @1 :UInt64; }` by `id`.
pub(crate) fn schema() -> Schema {
    let mut declaration = SchemaDeclaration::default();
    declaration.add_type("Item", &["id"], vec![field("id", 0, T::UInt64), field("value", 1, T::UInt64)]);
    Schema::from_declaration(&declaration).unwrap()
}

/// The canonical message of an item: a root pointer and the data words without trailing zeros.
pub(crate) fn message(id: u64, value: u64) -> Vec<u64> {
    match (id, value) {
        (0, 0) => vec![0xFFFF_FFFC],
        (id, 0) => vec![1 << 32, id],
        (id, value) => vec![2 << 32, id, value],
    }
}

/// The fingerprint of `items`, computed from their messages.
pub(crate) fn fingerprint_of(items: &Items) -> Fingerprint {
    let share = |(id, value): (&u64, &u64)| record_hash(&message(*id, *value));
    items.iter().map(|item| Fingerprint::of_record(TypeId::of("Item"), share(item))).sum()
}

/// Opens a snapshot of `items` as version 1, on the heap.
pub(crate) fn base_of(items: &Items) -> State {
    let schema = Arc::new(schema());
    let empty = State::without_records(DatasetId([1; 16]), Version::NONE, SEED, Arc::clone(&schema));
    let (filled, segments) = (step(&empty, &Items::new(), items), SegmentStore::heap());
    let encoder = TableEncoder { table: &filled.tables()[0], segments: &segments, blob: None };
    let shards = encoder.write_base(super::encode::StoredForm::Plain, || false).unwrap();
    let expected = Some((items.len() as u64, fingerprint_of(items)));
    let types = vec![TypeSections { name: "Item".to_owned(), expected, shards }];
    State::open(DatasetId([1; 16]), Version(1), SEED, schema, Tags::new(), types, true).unwrap()
}

/// Applies a delta from `before`, the content of `state`, to `after`.
pub(crate) fn step(state: &State, before: &Items, after: &Items) -> State {
    step_to(state, state.version().next(), before, after, &SegmentStore::heap())
}

/// Applies a delta or reverse delta to the version `to`. Its sections are written to `segments`.
pub(crate) fn step_to(
    state: &State,
    to: Version,
    before: &Items,
    after: &Items,
    segments: &SegmentStore,
) -> State {
    let mut next = state.clone();
    next.apply(step_between(state, to, before, after, segments)).unwrap();
    next
}

/// Returns the step that [`step_to`] applies.
pub(crate) fn step_between(
    state: &State,
    to: Version,
    before: &Items,
    after: &Items,
    segments: &SegmentStore,
) -> Step {
    let table = &state.tables()[0];
    let written = after.iter().filter(|(id, value)| before.get(id) != Some(value));
    let written = written.map(|(id, value)| {
        let added = !before.contains_key(id);
        Written { hash: hash(*id), added, record: (*id, *value) }
    });
    let removed = before.keys().filter(|id| !after.contains_key(id)).map(|id| hash(*id));
    let mut change = Change { written: written.collect(), removed: removed.collect() };
    change.written.sort_by_key(|written| written.hash);
    change.removed.sort();
    let encoder = TableEncoder { table, segments, blob: None };
    let put = |(id, value): &(u64, u64), row: PutRow<'_>| row(&message(*id, *value));
    let sections = encoder.write_changes(&change, |_| Ok(2), |_| (), put).unwrap();
    let (name, from) = (table.name().to_owned(), table.fingerprint());
    let records = after.len() as u64;
    let types = vec![TypeStep { name, from, to: fingerprint_of(after), records, sections }];
    Step { to, seed: SEED, schema: None, tags: Tags::new(), types }
}

/// Compares a state with a map: by a scan, by lookups of all ids below `ids`, and by the fingerprint.
#[track_caller]
pub(crate) fn check(state: &State, items: &Items, ids: u64) {
    let table = &state.tables()[0];
    let item = |row: Row<'_>| (row.reader().u64(0), row.reader().u64(1));
    let scanned: Vec<(u64, u64)> = table.rows().map(item).collect();
    assert_eq!(scanned.len(), items.len(), "the scan returns each record once");
    assert_eq!(&scanned.into_iter().collect::<Items>(), items);
    for id in 0..ids {
        let found = table.get_bytes(&id.to_le_bytes()).map(item);
        assert_eq!(found, items.get(&id).map(|value| (id, *value)));
    }
    let many = table.get_many_bytes((0..ids).map(u64::to_le_bytes)).map(|row| row.map(item));
    assert!(many.eq((0..ids).map(|id| items.get(&id).map(|value| (id, *value)))));
    assert_eq!((table.len(), table.fingerprint()), (items.len() as u64, fingerprint_of(items)));
}

fn hash(id: u64) -> KeyHash {
    KeyPlan::hash(SEED, &id.to_le_bytes())
}
