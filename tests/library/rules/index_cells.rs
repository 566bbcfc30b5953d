//! Hash indexes that hold no copy of their keys (semantics 28).

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::os::unix::fs::{FileExt, PermissionsExt};

use hollowcast::dynamic::RecordBuilder;
use hollowcast::schema::{DeclaredType, DefaultValue};
use hollowcast::state::{Index, IndexDefinition, IndexValue, RowBuffer};
use hollowcast::{Consumer, Producer};

use super::fixture::Fixture;
use crate::support::cities::{add, add_many, cities, delete, upsert};
use crate::support::declarations::{field, schema};
use crate::support::packing::packed;
use crate::support::published;

/// Returns the first field of the records with a key, sorted.
fn ids(index: &Index, key: IndexValue<'_>) -> Vec<u32> {
    let mut buffer = RowBuffer::new();
    let mut ids: Vec<_> = index.find(&[key]).unwrap().map(|row| buffer.read(row).u32(0)).collect();
    assert_eq!(index.get(&[key]).unwrap().map(|row| buffer.read(row).u32(0)), ids.first().copied());
    ids.sort_unstable();
    ids
}

async fn by_name(fixture: &Fixture, is_packed: bool) -> Consumer {
    let builder = fixture.quiet_consumer().memory(fixture.mapped()).packed(is_packed);
    builder.index(IndexDefinition::hash("name", "City", ["name"])).start().await.unwrap()
}

/// Renames each third of the first 900 cities, and removes the next one.
async fn change(producer: &mut Producer) {
    let changed = producer.incremental(|writer| {
        (0..900).step_by(3).try_for_each(|id| {
            upsert(writer, &[(id, &format!("Town {id}"))])?;
            delete(writer, id + 1)
        })
    });
    published(changed.await);
}

#[tokio::test]
async fn only_frequent_keys_are_copied() {
    for (distinct, bytes) in [(5000, 25_000..26_000), (500, 26_000..45_000)] {
        let fixture = Fixture::new();
        let name = |id: u32| format!("The city with the long name {:03}", id % distinct);
        let mut producer = fixture.producer().await;
        published(
            producer.cycle(|writer| (0..5000).try_for_each(|id| add(writer, &[(id, &name(id))]))).await,
        );
        let state = by_name(&fixture, false).await.state();
        let index = &state.indexes()[0];
        assert!(bytes.contains(&index.memory_bytes()), "{distinct}: {}", index.memory_bytes());
        assert_eq!(
            ids(index, name(7).as_str().into()),
            (7..5000).step_by(distinct as usize).collect::<Vec<_>>()
        );
    }
}

#[tokio::test]
async fn plain_and_packed_rows_are_found_as_by_a_scan_semantics_28() {
    for is_packed in [false, true] {
        let fixture = Fixture::on_disk();
        let mut producer = fixture.producer().await;
        published(producer.cycle(|writer| add_many(writer, 4000)).await);
        if is_packed {
            // The index is then built from the packed rows.
            let builder = fixture.quiet_consumer().memory(fixture.mapped()).packed(true);
            packed(builder.start().await.unwrap()).await;
        }
        let consumer = by_name(&fixture, is_packed).await;
        change(&mut producer).await;
        let odd = [(0, ""), (3, ""), (6, "\u{1}"), (9, "\u{1}\u{1}"), (12, "Köln"), (15, "City 2")];
        published(producer.incremental(|writer| upsert(writer, &odd)).await);
        consumer.refresh().await.unwrap();

        let state = consumer.state();
        let mut expected: BTreeMap<_, _> = (0..4100).map(|id| (format!("City {id}"), Vec::new())).collect();
        for (id, name) in cities(&state) {
            expected.entry(name).or_default().push(id);
        }
        let index = &state.indexes()[0];
        assert!(index.memory_bytes() < 6 * 5000, "{}", index.memory_bytes());
        for (name, expected) in expected {
            assert_eq!(ids(index, name.as_str().into()), expected, "{name:?}");
        }
        assert!(ids(index, IndexValue::Null).is_empty());
    }
}

#[tokio::test]
async fn integers_are_compared_with_their_sign_and_default() {
    let fixture = Fixture::new();
    let fields = vec![
        field("id", 0, DeclaredType::UInt32, DefaultValue::Zero),
        field("short", 1, DeclaredType::Int16, DefaultValue::Bits(0xFFF9)),
        field("long", 2, DeclaredType::UInt64, DefaultValue::Zero),
    ];
    let mut producer =
        fixture.producer_builder(schema(vec![("Item", &["id"], fields)])).start().await.unwrap();
    let values = |id: u16| (id.wrapping_mul(331).cast_signed(), u64::MAX - (u64::from(id) << 56));
    let cycle = producer.cycle(|writer| {
        (0..200_u16).try_for_each(|id| {
            let mut record = RecordBuilder::new();
            let root = record.root(2, 0).unwrap();
            record.set_bits_at(root, 0, 32, id.into());
            record.set_bits_at(root, 2, 16, (values(id).0.cast_unsigned() ^ 0xFFF9).into());
            record.set_bits_at(root, 1, 64, values(id).1);
            writer.add_words(writer.type_index("Item")?, record.words())
        })
    });
    published(cycle.await);
    let builder = fixture.quiet_consumer().index(IndexDefinition::unique("short", "Item", ["short"]));
    let consumer = builder.index(IndexDefinition::hash("long", "Item", ["long"])).start().await.unwrap();
    let state = consumer.state();
    let [short, long] = state.indexes() else { panic!("two are declared") };
    assert!(short.memory_bytes() < 6 * 200 && long.memory_bytes() < 6 * 200);
    for id in 0..200 {
        let (signed, unsigned) = values(id);
        assert_eq!([ids(short, signed.into()), ids(long, unsigned.into())], [[u32::from(id)]; 2]);
        assert!(ids(short, (i32::from(signed) + 65_536).into()).is_empty());
    }
}

#[tokio::test]
async fn a_start_finds_a_single_duplicate_in_the_base_or_the_changes() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    let cycle = producer.cycle(|writer| {
        add_many(writer, 3000)?;
        add(writer, &[(3000, "City 77")])
    });
    published(cycle.await);
    let start = || fixture.quiet_consumer().index(IndexDefinition::unique("name", "City", ["name"])).start();
    let error = start().await.err().unwrap().to_string();
    assert!(error.contains("3000 and 77 have the same name"), "{error}");

    published(producer.incremental(|writer| upsert(writer, &[(3000, "City 3000")])).await);
    assert!(start().await.unwrap().read().indexes()[0].memory_bytes() < 6 * 3000);

    published(producer.incremental(|writer| upsert(writer, &[(5, "City 6")])).await);
    let error = start().await.err().unwrap().to_string();
    assert!(error.contains("5 and 6 have the same name"), "{error}");
}

#[tokio::test]
async fn a_file_that_is_damaged_in_use_gives_no_wrong_record() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    published(producer.cycle(|writer| add_many(writer, 3000)).await);
    let consumer = by_name(&fixture, false).await;
    let note = fs::read_dir(fixture.folder.path().join("derived")).unwrap().next().unwrap().unwrap();
    let note = fs::read_to_string(note.path()).unwrap();
    let path =
        fixture.folder.path().join(format!("segments/{}.seg", note.split_whitespace().nth(1).unwrap()));
    change(&mut producer).await;
    consumer.refresh().await.unwrap();
    let state = consumer.state();
    let (current, intact) = (cities(&state), fs::read(&path).unwrap());

    fs::set_permissions(&path, Permissions::from_mode(0o600)).unwrap();
    let file = File::options().write(true).open(&path).unwrap();
    // A cell that leads to the next row finds the copy of its record, if that slot is unused.
    for damage in [1, u32::MAX, 4000, 0x8000_0000] {
        let numbers = intact[32..].as_chunks::<4>().0.iter().map(|number| u32::from_le_bytes(*number));
        let damaged: Vec<_> = numbers.flat_map(|number| number.wrapping_add(damage).to_le_bytes()).collect();
        for bytes in [4 * 3000, damaged.len()] {
            file.write_all_at(&intact, 0).unwrap();
            file.write_all_at(&damaged[..bytes], 32).unwrap();
            let mut found = 0;
            for name in (0..3000).map(|id| format!("City {id}")) {
                for id in ids(&state.indexes()[0], name.as_str().into()) {
                    assert_eq!(current.get(&id), Some(&name));
                    found += 1;
                }
            }
            assert!(found < 100, "the damage has reached the index");
        }
    }
}
