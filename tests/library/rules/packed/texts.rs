//! Indexes on one text, which is read directly from the packed rows.

use std::collections::BTreeMap;

use hollowcast::dynamic::RecordBuilder;
use hollowcast::internal::prelude::*;
use hollowcast::schema::DeclaredType;
use hollowcast::state::{IndexDefinition, IndexValue, RowBuffer};

use crate::rules::fixture::Fixture;
use crate::support::declarations::{fields, schema};
use crate::support::published;

const NOTES: u32 = 1000;

/// Most texts are distinct. The others take each path of the reader.
fn text(id: u32, pointer: u16) -> Option<String> {
    Some(match (id + 100 * u32::from(pointer)) % 250 {
        0 => return None,
        1 => String::new(),
        2 => format!("\u{1} begins like a mark {id}"),
        3 => format!("Zürich {id} 東京"),
        4 => format!("{id} is longer than a group ").repeat(300),
        5..8 => format!("{id} nearly fills a group ").repeat(40),
        8 => format!("zero \0 within {id}"),
        // This column has a frequent value, so its hashed runs have keys instead of cells.
        9..90 if pointer == 1 => "a text that many rows share".to_owned(),
        _ => format!("the note number {id} in the column {pointer}"),
    })
}

fn note(id: u32) -> Vec<u64> {
    let mut record = RecordBuilder::new();
    let root = record.root(1, 2).unwrap();
    record.set_bits_at(root, 0, 32, u64::from(id));
    for pointer in 0..2 {
        if let Some(text) = text(id, pointer) {
            record.set_text(record.pointer(root, pointer.into()), &text).unwrap();
        }
    }
    record.words().to_vec()
}

#[tokio::test]
async fn an_index_finds_every_kind_of_text_in_packed_rows() {
    let fixture = Fixture::on_disk();
    let schema = schema(vec![(
        "Note",
        &["id"],
        fields(&[
            ("id", DeclaredType::UInt32),
            ("first", DeclaredType::Text),
            ("second", DeclaredType::Text),
        ]),
    )]);
    let mut producer = fixture.producer_builder(schema).start().await.unwrap();
    let cycle = producer.cycle(|writer| {
        (0..NOTES).try_for_each(|id| writer.add_words(writer.type_index("Note")?, &note(id)))
    });
    published(cycle.await);
    for (pointer, field) in [(0, "first"), (1, "second")] {
        let builder = fixture.quiet_consumer().memory(fixture.mapped()).unpacks_lookups();
        let builder = builder.index(IndexDefinition::hash("hash", "Note", [field]));
        let consumer =
            builder.index(IndexDefinition::sorted("sorted", "Note", [field])).start().await.unwrap();
        let (state, mut buffer) = (consumer.state(), RowBuffer::new());
        assert!(state.table("Note").unwrap().rows().all(|row| row.is_packed()));
        let mut expected = BTreeMap::<_, Vec<u32>>::new();
        (0..NOTES).for_each(|id| expected.entry(text(id, pointer)).or_default().push(id));
        for (text, ids) in &expected {
            for index in ["hash", "sorted"] {
                let key = [text.as_deref().map_or(IndexValue::Null, IndexValue::Text)];
                let rows = state.index(index).unwrap().find(&key).unwrap();
                let mut found: Vec<_> = rows.map(|row| buffer.read(row).u32(0)).collect();
                found.sort_unstable();
                assert_eq!(&found, ids, "{index} index on {field}: {text:?}");
            }
        }
    }
}
