//! Declarations and searches that cannot work.

use hollowcast::consumer::{ConsumerBuilder, StateChange};
use hollowcast::schema::Type::UInt32;
use hollowcast::state::{IndexDefinition, IntervalDefinition};
use hollowcast::{Error, ErrorKind, Version};

use super::catalogue::{reference, schema, with_indexes};
use super::published_catalogue;
use crate::rules::fixture::Fixture;

#[track_caller]
fn assert_invalid(error: Option<Error>, expected: &str) {
    let error = error.unwrap_or_else(|| panic!("no error says {expected}"));
    assert!(error.kind() == ErrorKind::Invalid && error.to_string().contains(expected), "{error}");
}

#[tokio::test]
async fn a_declaration_that_cannot_work_fails_the_start() {
    let fixture = Fixture::new();
    published_catalogue(&fixture).await;
    let new = || fixture.quiet_consumer();
    let hash = |fields: &str| new().index(IndexDefinition::hash("x", "Package", fields.split(' ')));
    let path = |references: usize| format!("{}size", "depends.".repeat(references));
    hash(&path(8)).start().await.unwrap();
    let refused: Vec<(ConsumerBuilder, &str)> = vec![
        (hash(&path(9)), "follows more than 8 references"),
        (hash("source.maintainer.nmae"), "`Maintainer` has no field `nmae`"),
        (hash("size.name"), "`size.name` leads nowhere, because `Package.size` is no reference"),
        (hash("source.maintainer.name.first"), "because `Maintainer.name` is no reference"),
        (hash("source.maintainer.name size"), "declare an index for each"),
        (hash("source.maintainer.name source.uploaders.name"), "the same references"),
        (hash("summary:words size"), "`summary:words` must be the only field"),
        (hash("size:words"), "`size` is no plain text"),
        (hash("source.maintainer.name").types(["Package", "Maintainer"]), "Source was filtered out"),
        (hash("source.maintainer.name").types(["Package", "Source"]), "Maintainer was filtered out"),
        (hash("source.maintainer.name").part(0, 2, ["Source"]), "of type Source is loaded"),
        (hash("depends.size").part(0, 2, ["Package"]), "of type Package is loaded"),
        (new().index(IndexDefinition::unique("x", "Package", ["depends.size"])), "only a hash or sorted"),
        (new().index(IndexDefinition::unique("x", "Package", ["file:words"])), "only a hash or sorted"),
        (
            new().interval_index(IntervalDefinition::of("x", "Package", "depends.file")),
            "only a hash or sorted",
        ),
        (new().track_references("Pakage"), "references of Pakage: the dataset has no type"),
        (new().track_references("Package").types(["Source"]), "Package was filtered out"),
        (new().track_references("Package").part(0, 2, ["Maintainer"]), "of type Maintainer is loaded"),
        (new().track_references_except("Package", ["Package.size"]), "`Package.size` is no reference"),
        (new().track_references_except("Package", ["depends"]), "`depends` is no reference"),
    ];
    for (builder, expected) in refused {
        assert_invalid(builder.start().await.err(), expected);
    }
}

#[tokio::test]
async fn a_version_that_lacks_a_path_is_refused() {
    let fixture = Fixture::new();
    let (mut producer, model) = published_catalogue(&fixture).await;
    producer.set_schema(schema(vec![reference("sponsor", 5, UInt32, "Maintainer")]));
    model.publish(&model, &mut producer).await;
    let index = IndexDefinition::hash("sponsor", "Package", ["source.sponsor.name"]);
    let consumer = fixture.quiet_consumer().index(index).start().await.unwrap();
    let error = consumer.pin(Version(1)).await.unwrap_err().to_string();
    assert!(error.contains("index sponsor") && error.contains("sponsor.name"), "{error}");
    assert_eq!(consumer.read().version(), Version(2));
}

#[tokio::test]
async fn a_search_that_cannot_work_is_refused() {
    let fixture = Fixture::new();
    published_catalogue(&fixture).await;
    let builder = with_indexes(fixture.quiet_consumer())
        .index(IndexDefinition::hash("person", "Maintainer", ["name"]))
        .index(IndexDefinition::sorted("ties", "Package", ["size"]))
        .index(IndexDefinition::sorted("needed", "Package", ["depends.id"]))
        .index_ignoring_case(IndexDefinition::sorted("any case", "Source", ["name", "release"]));
    let state = builder.start().await.unwrap().state();
    let all = || state.search("Package").unwrap();
    let by = |index| all().order_by(index).unwrap();
    for (search, expected) in [
        (state.search("Pakage"), "no type Pakage"),
        (all().equal("person", "Ada"), "index person: a search of Package needs"),
        (all().equal("tagg", "net"), "one of these: maintainer,"),
        (all().equal("size", "large"), "expected a value of type UInt32"),
        (all().equal("tag", ("net", 1)), "found 2 values"),
        (all().range("tag", "a".."b"), "declare it as a sorted index"),
        (all().starting_with("tag", "a"), "declare it as a sorted index"),
        (all().words("tag", ""), "declare it on FIELD:words"),
        (all().order_by("tag"), "declare it as a sorted index"),
        (all().order_by("text"), "words give records no order"),
        (all().reversed(), "needs an order"),
        (all().after(1), "needs an order"),
        (by("size").after(1), "found 1 values"),
        (by("ties").after(1), "would skip records"),
        (by("needed").after(1), "would skip records"),
        (state.search("Source").unwrap().order_by("any case").unwrap().after(("a", 1)), "would skip records"),
    ] {
        assert_invalid(search.err(), expected);
    }
    assert_invalid(by("uploader").rows().err(), "add a range on this index");
    let change = StateChange { previous: state.clone(), state: state.clone() };
    assert_invalid(change.deep_keys("Package").err(), "references of Package: the consumer does not track");
}
