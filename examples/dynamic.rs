//! Publishes and reads records whose schema is known only at run time: `cargo run --example dynamic`.

use hollowcast::consumer::Memory;
use hollowcast::dynamic::{DynamicValue, RecordBuilder};
use hollowcast::schema::{DeclaredType, MemberDeclaration, SchemaDeclaration};
use hollowcast::tools::json::JsonPrinter;
use hollowcast::{Consumer, Producer, Schema, Store};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let dataset = Store::memory().dataset("cities")?;
    let schema = Schema::from_declaration(&city_declaration())?;

    let mut producer = Producer::builder(&dataset, schema).memory(Memory::Heap).start().await?;
    producer
        .cycle(|writer| {
            let (schema, city) = (writer.parent().schema(), writer.type_index("City")?);
            let layout = schema.structure(schema.record_type(city).structure);
            let mut record = RecordBuilder::new();
            for (id, name, people) in [(1, "Köln", 1_087_353), (2, "Bonn", 335_789)] {
                let root = record.root(layout.data_words, layout.pointer_words)?;
                record.set_bits(root, &layout.fields[0], id);
                record.set_text(record.pointer(root, 0), name)?;
                record.set_bits(root, &layout.fields[2], people);
                writer.add_words(city, record.words())?;
            }
            Ok(())
        })
        .await?;

    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).start().await?;
    let state = consumer.read();
    let schema = state.schema();
    let city = schema.find_type("City").ok_or("type City is missing")?;
    let structure = schema.record_type(city).structure;
    let cities = state.records("City")?;

    let cologne = cities.get(1)?.ok_or("city 1 is missing")?;
    if let Some(DynamicValue::Text(name)) = cologne.get("name")? {
        println!("city 1 is {name}");
    }

    let printer = JsonPrinter::new(schema);
    for city in cities.iter() {
        let mut json = Vec::new();
        printer.print(structure, city.reader(), &mut json)?;
        println!("{}", String::from_utf8(json)?);
    }
    producer.stop().await;
    Ok(())
}

/// Declares `struct City $key(["id"]) { id @0 :UInt32; name @1 :Text; people @2 :UInt64; }`.
fn city_declaration() -> SchemaDeclaration {
    let mut declaration = SchemaDeclaration::default();
    let members = vec![
        MemberDeclaration::field("id", 0, DeclaredType::UInt32),
        MemberDeclaration::field("name", 1, DeclaredType::Text),
        MemberDeclaration::field("people", 2, DeclaredType::UInt64),
    ];
    declaration.add_type("City", &["id"], members);
    declaration
}
