//! Reading allocates no memory.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

use hollowcast::collections::{MapView, SetView};
use hollowcast::consumer::{Memory, Packing};
use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::internal::format::sections::packed::{self, PackedRows, UnpackedRow, Wanted};
use hollowcast::internal::segment::Segment;
use hollowcast::schema::Compatibility;
use hollowcast::state::{IndexDefinition, IntervalDefinition, RowBuffer};
use hollowcast::{Consumer, Producer, Schema, Store};

use generated::collections_capnp::{maps, name, sets};
use generated::keys_capnp::{by_text, by_three, item, parcel};

#[rustfmt::skip]
#[allow(warnings, clippy::all, clippy::pedantic)]
mod generated {
    pub(crate) mod collections_capnp;
    pub(crate) mod keys_capnp;
}

#[path = "../src/waiting.rs"]
mod waiting;

thread_local! {
    static ALLOCATIONS: Cell<u64> = const { Cell::new(0) };
    /// The allocated bytes, and the most that they have been.
    static BYTES: Cell<(i64, i64)> = const { Cell::new((0, 0)) };
}

/// The system's allocator. Counts the allocations of each thread.
struct Counting;

#[global_allocator]
static COUNTING: Counting = Counting;

// SAFETY: the system's allocator does all the work. Counting only changes thread-local numbers.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let _ = ALLOCATIONS.try_with(|count| count.set(count.get() + 1));
        count_bytes(layout.size() as i64);
        // SAFETY: the caller keeps the contract of this method.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
        count_bytes(-(layout.size() as i64));
        // SAFETY: the caller keeps the contract of this method.
        unsafe { System.dealloc(memory, layout) }
    }
}

fn count_bytes(more: i64) {
    let _ = BYTES.try_with(|bytes| bytes.update(|(now, most)| (now + more, most.max(now + more))));
}

#[cfg(feature = "serde")]
#[derive(serde::Deserialize)]
struct Named<'s> {
    name: &'s str,
}

fn allocations_of(work: impl FnOnce()) -> u64 {
    let before = ALLOCATIONS.get();
    work();
    ALLOCATIONS.get() - before
}

#[test]
fn allocations_are_counted() {
    assert_eq!(allocations_of(|| drop(std::hint::black_box(Box::new(1)))), 1);
}

/// Each cycle and each `diff` compares two schemas, which seldom differ.
#[test]
fn comparing_a_schema_with_its_stored_form_allocates_nothing() {
    let schema = Schema::builder().record::<item::Owned>().record::<parcel::Owned>().build().unwrap();
    let stored = Schema::from_stored_bytes(&schema.stored_bytes()).unwrap();
    assert_eq!(allocations_of(|| assert_eq!(stored, schema)), 0);
    assert_eq!(allocations_of(|| assert_eq!(stored.compatibility(&schema), Compatibility::Same)), 0);
}

#[test]
fn unpacking_allocates_nothing_once_the_buffer_has_grown() {
    let bytes = include_bytes!("golden/packed-1/shapes.packed");
    let words: Vec<u64> = bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
    let rows = PackedRows::open(Segment::heap(words, bytes.len() as u64).unwrap().into()).unwrap();
    let mut row = UnpackedRow::default();
    let mut unpack_all =
        || (0..rows.len()).for_each(|slot| rows.unpack(slot, &Wanted::ALL, &mut row).unwrap());
    assert!(allocations_of(&mut unpack_all) > 0);
    assert_eq!(allocations_of(&mut unpack_all), 0);
}

/// There are enough changes that levels of the overlay are merged.
#[tokio::test]
async fn lookups_and_scans_allocate_nothing() {
    const RECORDS: u32 = 5000;
    let dataset = Store::memory().dataset("reading").unwrap();
    let schema = Schema::builder().record::<item::Owned>().record::<by_text::Owned>();
    let schema = schema.record::<by_three::Owned>().record::<parcel::Owned>().build().unwrap();
    let mut producer = Producer::builder(&dataset, schema).memory(Memory::Heap).start().await.unwrap();
    let names: Vec<String> = (0..RECORDS).map(|id| format!("name {id}")).collect();
    producer
        .cycle(|writer| {
            names.iter().zip(0..).try_for_each(|(name, id)| {
                writer.add::<item::Owned>(|mut item| {
                    item.set_id(id);
                    item.set_name(name);
                })?;
                writer.add::<by_text::Owned>(|mut record| record.set_key(name))?;
                writer.add::<by_three::Owned>(|mut record| {
                    record.set_country(name);
                    record.set_number(-1);
                    record.set_code(b"code");
                })?;
                writer.add::<parcel::Owned>(|mut record| {
                    record.set_id(id);
                    record.set_label(name);
                    let mut three = record.reborrow().init_three();
                    three.set_country(name);
                    three.set_number(-1);
                    three.set_code(b"code");
                    record.get_spare().set_value(id + 1);
                })
            })
        })
        .await
        .unwrap();
    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).start().await.unwrap();
    for round in 0..6 {
        producer
            .incremental(|writer| {
                (0..500).try_for_each(|at| {
                    let id = (at * 7 + round) % RECORDS;
                    writer.upsert::<item::Owned>(|mut item| {
                        item.set_id(id);
                        item.set_name("changed");
                    })
                })?;
                writer.delete::<by_text::Owned, String>(&names[round as usize])
            })
            .await
            .unwrap();
        consumer.refresh().await.unwrap();
    }
    let items = consumer.table::<item::Owned, u32>().unwrap();
    let texts = consumer.table::<by_text::Owned, String>().unwrap();
    let threes = consumer.table::<by_three::Owned, (String, i32, Vec<u8>)>().unwrap();
    let label = consumer.reference::<parcel::Owned, by_text::Owned, String>("label").unwrap();
    let references = ["label", "three", "spare"];
    let references = references.map(|path| consumer.read().reference("Parcel", path).unwrap());
    let (mut found, mut bytes, mut fields, mut targets) = (0, 0, 0, 0);
    let counted = allocations_of(|| {
        for (name, id) in names.iter().zip(0..) {
            let state = consumer.read();
            found += u32::from(items.get(&state, id).is_some());
            found += u32::from(items.get(&state, id + RECORDS).is_none());
            found += u32::from(texts.get(&state, name).is_some());
            found += u32::from(threes.get(&state, (name, -1, b"code")).is_some());
            bytes += items.get(&state, id).unwrap().get_name().unwrap().len();
        }
        let state = consumer.read();
        for id in 0..RECORDS {
            let item = state.records("Item").unwrap().get(id).unwrap().unwrap();
            fields += item.fields().count();
            #[cfg(feature = "serde")]
            assert!(!item.deserialize::<Named<'_>>().unwrap().name.is_empty());
        }
        found += items.iter(&state).count() as u32 + state.records("Item").unwrap().iter().count() as u32;
        for row in state.table("Parcel").unwrap().rows() {
            for reference in &references {
                targets += reference.follow(&state, row).unwrap().flatten().count();
            }
            let key = row.typed::<parcel::Owned>().get_label().unwrap().to_str().unwrap();
            targets += usize::from(label.follow(&state, key).is_some());
        }
    });
    // Six texts were deleted, and the spare item of the last parcel does not exist.
    assert_eq!(targets, 4 * RECORDS as usize - 2 * 6 - 1);
    assert_eq!(found, 4 * RECORDS - 6 + 2 * RECORDS);
    assert!(bytes > 0 && fields == 2 * RECORDS as usize, "{fields}");
    assert_eq!(counted, 0, "allocations");
    producer.stop().await;
}

/// The way back of a reference would allocate if it did not use the index.
#[tokio::test]
async fn searches_in_indexes_allocate_nothing_semantics_28() {
    let dataset = Store::memory().dataset("searching").unwrap();
    let schema = Schema::builder().record::<item::Owned>().record::<parcel::Owned>().build().unwrap();
    let mut producer = Producer::builder(&dataset, schema).memory(Memory::Heap).start().await.unwrap();
    for ids in [0..1000, 1000..1010, 1010..1020, 1020..1030] {
        let write = |id, mut record: parcel::Builder<'_>| {
            record.set_id(id);
            record.set_label(format!("label {}", id % 10));
            record.set_items(&[id % 10, 10]).unwrap();
        };
        let cycle = producer.incremental(|writer| {
            ids.into_iter().try_for_each(|id| writer.upsert::<parcel::Owned>(|record| write(id, record)))
        });
        cycle.await.unwrap();
    }
    let consumer = Consumer::builder(&dataset)
        .memory(Memory::Heap)
        .index(IndexDefinition::hash("items", "Parcel", ["items"]))
        .index(IndexDefinition::sorted("labels", "Parcel", ["label", "id"]))
        .index_ignoring_case(IndexDefinition::hash("any case", "Parcel", ["label"]))
        .interval_index(IntervalDefinition::between("ranges", "Parcel", "items", "id"))
        .interval_index(IntervalDefinition::of("prefixes", "Parcel", "label").ignoring_case());
    let consumer = consumer.start().await.unwrap();
    let by_item = consumer.index::<parcel::Owned, u32>("items").unwrap();
    let labels = consumer.sorted_index::<parcel::Owned, String>("labels").unwrap();
    let items = consumer.reference::<parcel::Owned, item::Owned, u32>("items").unwrap();
    let state = consumer.read();
    let counted = allocations_of(|| {
        assert!(by_item.get(&state, 3).is_some() && labels.last(&state).is_some());
        assert_eq!(by_item.find(&state, 3).count(), 103);
        assert_eq!(labels.range(&state, "label 3".."label 5").rev().count(), 206);
        assert_eq!(labels.starting_with(&state, "lab").count(), 1030);
        assert_eq!(state.index("items").unwrap().find(&["10".into()]).unwrap().count(), 1030);
        assert_eq!(state.index("any case").unwrap().find(&["LABEL 3".into()]).unwrap().count(), 103);
        let [ranges, prefixes] = state.interval_indexes() else { panic!("two are declared") };
        assert_eq!(ranges.find(1020).unwrap().count(), 20);
        assert!(ranges.get("7").unwrap().is_some() && ranges.get(1030).unwrap().is_none());
        assert_eq!(prefixes.find("Label 3ß").unwrap().count(), 103);
        let back = items.referring(&state, 3).unwrap();
        assert_eq!(back.count(), 103);
    });
    assert_eq!(counted, 0, "allocations");
    producer.stop().await;
}

/// With generated code and without it.
#[tokio::test]
async fn reading_collections_allocates_nothing() {
    const ELEMENTS: u32 = 100;
    let dataset = Store::memory().dataset("shelves").unwrap();
    let schema = Schema::builder().record::<sets::Owned>().record::<maps::Owned>().build().unwrap();
    let mut producer = Producer::builder(&dataset, schema).memory(Memory::Heap).start().await.unwrap();
    let names: Vec<String> = (0..ELEMENTS).map(|at| format!("name {at}")).collect();
    producer
        .cycle(|writer| {
            writer.add::<sets::Owned>(|mut record| {
                record.set_numbers(&(0..ELEMENTS).rev().collect::<Vec<_>>()[..]).unwrap();
                record.set_texts(&names[..]).unwrap();
            })?;
            writer.add::<maps::Owned>(|record| {
                let mut list = record.init_names(ELEMENTS);
                names.iter().zip(0..).for_each(|(name, at)| list.reborrow().get(at).set_language(name));
            })
        })
        .await
        .unwrap();
    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).start().await.unwrap();
    let (state, sets) = (consumer.read(), consumer.table::<sets::Owned, u32>().unwrap());
    let maps = consumer.table::<maps::Owned, u32>().unwrap();
    let mut found = 0;
    let counted = allocations_of(|| {
        let (set, map) = (sets.get(&state, 0).unwrap(), maps.get(&state, 0).unwrap());
        let texts = SetView::read(set.has_texts(), set.get_texts()).unwrap().unwrap();
        let numbers = SetView::new(set.get_numbers().unwrap());
        let by_name = MapView::new(map.get_names().unwrap(), name::Reader::get_language);
        let record = |name: &str| {
            let structure = state.schema().record_type(state.schema().find_type(name).unwrap()).structure;
            let row = state.table(name).unwrap().get_bytes(&[0; 4]).unwrap();
            DynamicStruct::new(state.schema(), structure, row.reader())
        };
        let dynamic_set = SetView::of(record("Sets"), "texts").unwrap().unwrap();
        let dynamic_map = MapView::of(record("Maps"), "names").unwrap().unwrap();
        for (name, number) in names.iter().zip(0..) {
            found += u32::from(texts.contains(name.as_str()).unwrap());
            found += u32::from(numbers.contains(&number).unwrap());
            found += u32::from(by_name.get(name.as_str()).unwrap().is_some());
            found += u32::from(dynamic_set.contains(&DynamicValue::Text(name)).unwrap());
            found += u32::from(dynamic_map.contains_key(&DynamicValue::Text(name)).unwrap());
        }
        found +=
            texts.iter().count() as u32 + by_name.iter().count() as u32 + dynamic_map.iter().count() as u32;
    });
    assert_eq!(found, 8 * ELEMENTS);
    assert_eq!(counted, 0, "allocations");
    producer.stop().await;
}

#[tokio::test]
async fn lookups_of_packed_rows_allocate_nothing_once_their_buffers_have_grown() {
    let dataset = Store::memory().dataset("reading").unwrap();
    let producer = Producer::builder(&dataset, Schema::of::<by_text::Owned>().unwrap()).memory(Memory::Heap);
    let names: Vec<String> = (0..100).map(|id| format!("name {id}")).collect();
    let mut producer = producer.start().await.unwrap();
    let cycle = producer.cycle(|writer| {
        names
            .iter()
            .take(90)
            .try_for_each(|name| writer.add::<by_text::Owned>(|mut record| record.set_key(name)))
    });
    cycle.await.unwrap();
    std::fs::create_dir_all(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let host = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let builder = Consumer::builder(&dataset).memory(Memory::Mapped(Some(host.path().into())));
    let consumer = builder.packed(true).start().await.unwrap();
    waiting::until(|| consumer.packing() == Some(Packing::Finished)).await;
    let mut reader = consumer.table::<by_text::Owned, String>().unwrap().reader();
    let (state, mut buffer, mut found) = (consumer.read(), RowBuffer::new(), 0);
    let mut look_up = || {
        for name in &names {
            found += u32::from(reader.get(&state, name).is_some());
            found += u32::from(buffer.get(state.records("ByText").unwrap(), name).unwrap().is_some());
        }
        reader.get_many(&state, names.iter().map(String::as_str), |record| {
            found += u32::from(record.is_some());
        });
    };
    look_up();
    assert_eq!((allocations_of(look_up), found), (0, 2 * 3 * 90));
}

mod busy {
    use super::*;

    /// The shard has the most slots, and begins with two of the largest rows, whose bytes are random.
    #[test]
    fn packing_keeps_its_budget_of_memory() {
        let (slots, list) = (1u64 << 21, (1 << 19) - 3);
        let mut plain =
            vec![2 << 48, 1 | 1 << 2 | 7 << 32 | (2 * slots) << 35, 0, slots << 2 | 1 << 32 | 1 << 48];
        plain.resize(4 + 2 * slots as usize, 0);
        let random = |number: u64| xxhash_rust::xxh3::xxh3_64(&number.to_le_bytes());
        for (at, words) in [(2, slots / 64), (5, list), (7, list)] {
            plain[at] = 1 | ((plain.len() - at - 1) as u64) << 2 | 2 << 32 | (8 * words) << 35;
            plain.extend((0..words).map(|word| random(word * at as u64)));
        }
        BYTES.set((0, 0));
        packed::pack(&plain, &mut std::io::sink()).unwrap();
        let most = BYTES.get().1 as u64;
        assert!((8 << 20..packed::PACKING_MEMORY_BYTES).contains(&most), "{most}");
    }
}
