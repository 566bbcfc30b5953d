//! Reference data at memory speed, on every instance of a fleet.
//!
//! A [`Producer`] publishes a dataset as a chain of versions to an object store. [`Consumer`]s fetch the
//! changes, verify them, and switch to each version atomically. A lookup needs no network call and no lock.
//!
//! Start with `#[derive(hollowcast::Record)]`, which takes the schema, the key and the indexes from your
//! struct. Enable the feature `derive`. A publisher also needs `hollowcast-records`, with the same feature.
//!
//! ```
//! use hollowcast::{Consumer, Dataset};
//!
//! # #[cfg(feature = "derive")]
//! #[derive(Debug, PartialEq, hollowcast::Record)]
//! struct Item {
//!     #[hollowcast(key)]
//!     sku: String,
//!     #[hollowcast(index)]
//!     brand: String,
//!     price: f64,
//! }
//!
//! # #[cfg(feature = "derive")]
//! #[tokio::main]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let url = "./data/items";
//! #     let folder = tempfile::tempdir()?;
//! #     let url = &format!("{}/items", folder.path().display())[..];
//!
//!     // In the publisher
//!     let items = [Item { sku: "T-1".into(), brand: "Acme".into(), price: 19.5 }];
//! #     /* That crate depends on this one.
//!     hollowcast_records::publish(url).all(&items).await?;
//! #     */
//! #     let mut producer = hollowcast::Producer::open(url, hollowcast::Schema::default()).await?;
//! #     producer.declare::<Item>()?;
//! #     producer.cycle(|writer| writer.add_record(&items[0])).await?;
//!
//!     // In each service
//!     let consumer = Consumer::builder(&Dataset::open(url)?).record::<Item>().start().await?;
//!     let state = consumer.read(); // one version, without a lock
//!     assert_eq!(state.get::<Item>("T-1")?.as_ref(), items.first());
//!     assert_eq!(state.find(Item::BRAND, "Acme")?, items);
//!     Ok(())
//! }
//! # #[cfg(not(feature = "derive"))]
//! # fn main() {}
//! ```
//!
//! # Which way to take
//!
//! Take the first row that fits. A reader need not take the same way as the writer.
//!
//! | to read | use |
//! |---|---|
//! | fields that you know | the derive, as above; a `&str` borrows from the dataset |
//! | parts of large records in place | [generated code](#with-generated-code) |
//! | through your own `Deserialize` | [serde](dynamic#serde), which is slower and not checked at the start |
//! | any schema, as a tool does | [`dynamic`] |
//!
//! | to write | use |
//! |---|---|
//! | a CSV, Excel, JSON or Parquet file | the command `hollowcast publish` |
//! | all records of one type | the derive and `hollowcast_records::publish`, as above |
//! | single changes, or several types at once | the derive and a [`Producer`], with `declare` |
//! | by a Cap'n Proto schema | [generated code](#with-generated-code) |
//! | by a schema that is known only at run time | [`dynamic`] |
//!
//! # Features
//!
//! None is on by default. Stores in a local folder or in memory need none.
//!
//! | feature | adds |
//! |---|---|
//! | `derive` | `#[derive(Record)]`, and the modules `record` and `testing` |
//! | `chrono`, `ipnet`, `rust_decimal`, `serde_json`, `time`, `uuid` | the types of that crate as fields |
//! | `serde` | records from any `Serialize` and into any `Deserialize` |
//! | `s3`, `gcs`, `azure` | stores in Amazon S3, Google Cloud Storage and Azure Blob Storage |
//! | `web` | mirrors at `https://` and `http://` |
//!
//! # With generated code
//!
//! ```standalone_crate
//! // src/main.rs
//! use hollowcast::{Consumer, Producer, Schema};
//! use movies_capnp::movie;
//!
//! # /*
//! capnp::generated_code!(pub mod movies_capnp);
//! # */
//! # #[allow(warnings, clippy::all)]
//! # pub mod movies_capnp {
//! #     include!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/generated/movies_capnp.rs"));
//! # }
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! #     let folder = tempfile::tempdir()?;
//! #     std::env::set_current_dir(folder.path())?;
//!     // In the producer
//!     let mut producer = Producer::open("./data/movies", Schema::of::<movie::Owned>()?).await?;
//!     producer
//!         .cycle(|writer| {
//!             for (id, title) in [(42, "Solaris"), (43, "Stalker")] {
//!                 writer.add::<movie::Owned>(|mut movie| {
//!                     movie.set_id(id);
//!                     movie.set_title(title);
//!                 })?;
//!             }
//!             Ok(())
//!         })
//!         .await?;
//!
//!     // In each service
//!     let consumer = Consumer::open("./data/movies").await?;
//!     let movies = consumer.table::<movie::Owned, u32>()?;
//!     let state = consumer.read(); // one version of everything: no lock, no await
//!     if let Some(movie) = movies.get(&state, 42) {
//!         println!("{} in version {}", movie.get_title()?.to_str()?, state.version());
//!     }
//! #     assert_eq!(movies.get(&state, 43).ok_or("movie 43 is there")?.get_title()?.to_str()?, "Stalker");
//! #     assert!(movies.get(&state, 44).is_none());
//!     Ok(())
//! }
//! ```
//!
//! `movies_capnp` is generated from a Cap'n Proto schema, which names the primary key of each record type:
//!
//! ```capnp
//! @0xd1f8a3b6c5e20749;
//! using Hollowcast = import "/hollowcast.capnp";
//!
//! struct Movie $Hollowcast.key(["id"]) {
//!   id @0 :UInt32;
//!   title @1 :Text;
//! }
//! ```
//!
//! A build script compiles the schema with `hollowcast-build`, which needs no Cap'n Proto installation:
//!
//! ```ignore
//! // build.rs
//! fn main() -> Result<(), hollowcast_build::Error> {
//!     hollowcast_build::compile("schemas/movies.capnp")
//! }
//! ```
//!
//! `capnp::generated_code!` in the program above includes the generated module.
//!
//! A schema can also be [declared or inferred](schema) at run time; records are then read and written through [`dynamic`].
//!
//! # Where to go next
//!
//! | to | see |
//! |---|---|
//! | publish | [`producer`]: [`Validator`](producer::Validator)s decide whether a version may go out, [`Standby`](producer::Standby) takes over from a producer that died |
//! | build a version on many machines | [`producer::distributed`] |
//! | follow and read | [`consumer`], [`state::TypedTable`] |
//! | find records by other fields than their key | [`state::IndexDefinition`], [`state::TypedIndex`], [`state::SortedIndex`], [`state::Index`] |
//! | combine indexes, count matches, and page through them | [`state::Search`] |
//! | use references, lists, sets and maps of a record | [`Consumer::reference`], [`collections`] |
//! | pin consumers to a version, delete old versions | [`Operator`], [`Retention`] |
//! | release a version ring by ring | [`rollout`] |
//! | compare versions, read a record's history, verify a dataset | [`tools`] |
//! | see which consumer serves which version | [`fleet`] |
//! | announce new versions on a bus | [`announce`] |
//! | handle an error | [`ErrorKind`], [`advice`] |
//!
//! The programs under `examples/` show the library at work, the smallest first: `movies`, `dynamic`, `airports`, `catalogue`, `flags`, `devices`, `commerce`,
//! `metrics`.
//!
// Only rustdoc reads the page, so a build neither needs it nor is repeated when it changes.
#![cfg_attr(doc, doc = include_str!("../docs/glossary.md"))]
#![deny(unsafe_code)]
// The traits of `internal::prelude` are never used as bounds, so callers see whether their futures are `Send`.
#![allow(async_fn_in_trait)]

pub mod advice;
pub mod announce;
pub mod collections;
pub mod consumer;
pub mod environment;
pub mod error;
pub mod fleet;
pub mod identifiers;
pub mod identity;
pub mod operator;
pub mod producer;
pub mod progress;
#[cfg(feature = "derive")]
pub mod record;
pub mod retention;
pub mod rollout;
pub mod schema;
pub mod signing;
pub mod state;
pub mod store;
#[cfg(feature = "derive")]
pub mod testing;
pub mod tools;

#[doc(hidden)]
pub mod internal;

mod agent;
mod cache;
mod format;
#[rustfmt::skip]
#[allow(dead_code, missing_docs, unreachable_pub, unsafe_code, clippy::all, clippy::pedantic, rustdoc::all)]
mod generated;
mod digest;
mod fields_by_type;
mod index;
mod json_text;
mod keys;
mod lines;
mod listeners;
mod loader;
mod log;
mod mirror;
mod omitted;
mod part;
mod reload;
mod rules;
mod segment;
mod small_message;
mod tasks;
mod unfilled;
#[cfg(test)]
mod waiting;
mod warnings;
mod wire;
mod workers;

pub mod dynamic {
    //! Reads and writes records whose schema is known only at run time.
    //!
    //! [`State::records`](crate::State::records) returns a [`DynamicTable`], which finds records by keys such as `"EDDF"` and iterates over them.
    //! [`DynamicStruct`] reads the fields of a record by name, [`RecordBuilder`] builds a record. The program `examples/dynamic.rs` publishes and reads a
    //! dataset with them.
    //!
    //! # Serde
    //!
    //! With the feature `serde`, `DynamicStruct::deserialize` and `DynamicStruct::field` read into any `Deserialize`. `Writer::add_serialized` and
    //! `ChangeWriter::upsert_serialized` take any `Serialize`, and `Producer::infer_type` infers its schema. See `examples/airports.rs`.
    //!
    //! | in the schema | in Rust |
    //! |---|---|
    //! | integers | any integer of up to 64 bits that holds the value |
    //! | `Float32`, `Float64` | `f32`, `f64`; an integer is written only if it stays exact |
    //! | `Text`, `Data` | `&str` or `String`; `&[u8]` or `Vec<u8>` |
    //! | an enum | an enum without contents, or a string |
    //! | a struct, a group | a struct, or a map from names |
    //! | a union | an enum |
    //! | a list, a set | any sequence |
    //! | a list of structs with two fields | also a map from the first field to the second |
    //! | `decimal` | a number, or a type that serializes as digits, such as `Decimal` |
    //! | `duration`, `timestamp`, `bytes` | also `Duration`, `SystemTime`, `Vec<u8>` |
    //! | `json` | any type; a string has the text of the JSON |
    //! | no field | `None` or the default; an empty list or map only if the struct reads all texts, lists and structs of the record |
    //! | null | `None`, or the default of a field with `#[serde(default)]` |
    //!
    //! Fields and variants have the names that they have in [JSON](crate::tools::json). For a schema that was written in Cap'n Proto, use
    //! `#[serde(rename_all = "camelCase")]`. Reading skips the fields that the Rust type lacks; writing refuses a value without a field.

    pub use crate::state::{DynamicTable, KeyValue, KeyValues, NaturalKey};
    #[cfg(feature = "serde")]
    pub use crate::wire::mapping::MappingError;
    pub use crate::wire::{
        DynamicList, DynamicStruct, DynamicValue, ElementSize, EnumValue, ListPosition, PointerPosition,
        RecordBuilder, RecordBuilderError, StructPosition,
    };
}

pub use consumer::Consumer;
pub use error::{Error, ErrorKind, Result};
#[cfg(feature = "derive")]
pub use hollowcast_derive::Record;
pub use identifiers::Version;
pub use operator::Operator;
pub use part::Part;
pub use producer::Producer;
#[cfg(feature = "derive")]
pub use record::Record;
pub use retention::{Retention, RetentionPolicy};
pub use schema::Schema;
pub use state::State;
pub use store::{Dataset, Store};
