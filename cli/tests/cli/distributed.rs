//! The checks of a `Publisher` in a distributed build, which must say what they say in an ordinary cycle, and what `retain` deletes of one.

use std::fs::File;
use std::time::{Duration, SystemTime};

use hollowcast::dynamic::RecordBuilder;
use hollowcast::internal::prelude::*;
use hollowcast::producer::distributed::{Driver, Estimate, Progression, Task, TaskOptions};
use hollowcast::producer::{CycleOptions, Memory, ProducerBuilder, Writer};
use hollowcast::schema::{DeclaredType, DefaultValue, MemberDeclaration, SchemaDeclaration};
use hollowcast::{Dataset, Producer, Result, Schema, Store};
use hollowcast_records::publication::{Checks, InputOptions, Publisher, Rules, mark_fed};

use crate::support::Sandbox;

/// The types `Item` and `Shop`, each with an id and a price.
fn schema() -> Schema {
    let field = |ordinal, name: &str| MemberDeclaration::Field {
        name: name.to_owned(),
        original_name: None,
        references: None,
        collection: None,
        ordinal,
        value_type: DeclaredType::UInt32,
        default: DefaultValue::Zero,
    };
    let mut declaration = SchemaDeclaration::default();
    for name in ["Item", "Shop"] {
        declaration.add_type(name, &["id"], vec![field(0, "id"), field(1, "price")]);
    }
    Schema::from_declaration(&declaration).unwrap()
}

/// Records with these ids, which cost `price` below the id `until`, and otherwise 5.
fn priced(ids: std::ops::Range<u64>, price: u64, until: u64) -> Vec<Vec<u64>> {
    let records = ids.map(|id| {
        let mut record = RecordBuilder::new();
        let root = record.root(1, 0).unwrap();
        record.set_bits_at(root, 0, 32, id);
        record.set_bits_at(root, 1, 32, if id < until { price } else { 5 });
        record.words().to_vec()
    });
    records.collect()
}

fn builder(dataset: &Dataset) -> ProducerBuilder {
    Producer::builder(dataset, schema()).memory(Memory::Heap)
}

/// Has 200 items and 3 shops, which all cost 5.
async fn first_version(options: CycleOptions) -> Dataset {
    let dataset = Store::memory().dataset("items").unwrap();
    let mut producer = builder(&dataset).start().await.unwrap();
    let populate = |writer: &Writer| {
        add(writer, "Item", &priced(0..200, 5, 0))?;
        add(writer, "Shop", &priced(0..3, 5, 0))
    };
    producer.cycle_with(options, populate).await.unwrap();
    producer.stop().await;
    dataset
}

fn add(writer: &Writer, name: &str, records: &[Vec<u64>]) -> Result<()> {
    let index = writer.type_index(name)?;
    records.iter().try_for_each(|record| writer.add_words(index, record))
}

async fn drive(publisher: &Publisher, dataset: &Dataset) -> Result<Driver> {
    let mut standby = publisher.stand_by(builder(dataset))?;
    Driver::load_outline(&mut standby).await?;
    Box::pin(Driver::claim(standby)).await
}

async fn in_tasks(publisher: &Publisher, items: &[Vec<u64>]) -> Result<u64> {
    let dataset = first_version(CycleOptions::default()).await;
    let mut driver = drive(publisher, &dataset).await?;
    let plan = driver.plan(CycleOptions::default(), &[Estimate::new("Item", 0, 0).tasks(8)]).await?;
    let (router, mut receipts) = (plan.router("Item")?, Vec::new());
    for number in 0..plan.tasks() {
        let mut task = Task::start(&dataset, &plan, number, TaskOptions::default()).await?;
        let mut own = items.iter().filter(|item| router.route(item, &mut Vec::new()).unwrap() == number);
        own.try_for_each(|item| task.add(item))?;
        receipts.push(task.finish(Rules::of_plan(&plan)?).await?);
    }
    let Progression::Done(outcome) = driver.commit(&receipts).await? else { panic!("the tasks agree") };
    Ok(outcome.version().0)
}

async fn in_one_cycle(publisher: &Publisher, items: &[Vec<u64>]) -> Result<u64> {
    let dataset = first_version(CycleOptions::default()).await;
    let mut producer = publisher.stand_by(builder(&dataset))?.start().await?;
    let populate = |writer: &Writer| {
        writer.carry_over_all_but(&[writer.type_index("Item")?]);
        add(writer, "Item", items)
    };
    Ok(producer.cycle(populate).await?.version().0)
}

fn publisher(checks: Checks, rules: &str) -> Publisher {
    Publisher::new(InputOptions::default()).checks(checks).rules(serde_json::from_str(rules).unwrap())
}

#[tokio::test]
async fn what_cannot_be_checked_is_refused_before_any_task() {
    let dangling = Checks { no_dangling: true, ..Checks::default() };
    for (publisher, text) in [
        (
            publisher(Checks::default(), r#"{"unique": ["price"]}"#),
            "the validation rule `unique` needs all records",
        ),
        (publisher(dangling, "{}"), "the validation rule `dangling references` needs all records"),
        (publisher(Checks::default(), r#"{"require": ["cost>0"]}"#), "the rule cost>0 does not fit"),
        (publisher(Checks::default(), r#"{"max_field_change": ["cost=1"]}"#), "the rule cost=1 does not fit"),
    ] {
        let dataset = first_version(CycleOptions::default()).await;
        let planned = async { drive(&publisher, &dataset).await?.plan(CycleOptions::default(), &[]).await };
        let error = planned.await.unwrap_err();
        assert!(error.to_string().contains(text), "{error}");
    }
    let mut fed = CycleOptions::default();
    mark_fed(&mut fed.tags, "PostgreSQL");
    let (publisher, dataset) = (publisher(Checks::default(), "{}"), first_version(fed).await);
    let driver = publisher.drive_next(builder(&dataset), |_, _| panic!("no frame is read"));
    let refused = Box::pin(driver).await.map(drop).unwrap_err();
    assert!(refused.to_string().contains("PostgreSQL feeds this dataset"), "{refused}");
}

#[test]
fn retention_deletes_the_unfinished_file_of_a_killed_task_after_an_hour() {
    let sandbox = Sandbox::new();
    sandbox.publish("items.csv", "id\n1\n", &["--type", "Item", "--key", "id"]).succeeds();
    let folder = sandbox.dataset().join("staging");
    std::fs::create_dir(&folder).unwrap();
    let files = [61, 1].map(|minutes: u64| {
        let path = folder.join(format!("{:020}-{:020}-{minutes:016x}#1", 2, 1));
        File::create(&path)
            .unwrap()
            .set_modified(SystemTime::now() - Duration::from_secs(60 * minutes))
            .unwrap();
        path
    });
    sandbox.run("retain", &[]).succeeds();
    assert_eq!(files.map(|path| path.exists()), [false, true]);
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn rules_and_limits_hold_for_the_sum_of_all_ranges() {
        let both = r#"{"require": ["price>0", "price<9"], "max_field_change": ["price=20%"]}"#;
        for (max_shrink, rules, items, expected) in [
            (None, both, priced(0..300, 6, 40), Ok(2)),
            (
                None,
                both,
                priced(0..300, 6, 41),
                Err("at most 20 % of 200, found 20.5 %, 41 in all, among them 0 {"),
            ),
            (
                None,
                both,
                priced(0..200, 0, 7),
                Err("7 records fail `price>0`, among them 0 {\"price\":0}; 1 {"),
            ),
            (None, both, priced(0..200, 5, 0), Ok(1)),
            (
                None,
                r#"{"require": ["Item:price>5"]}"#,
                priced(0..200, 5, 0),
                Err("200 records fail `price>5`"),
            ),
            (
                None,
                r#"{"require": ["price>5"]}"#,
                priced(0..200, 6, 200),
                Err("type Shop: 3 records fail `price>5`"),
            ),
            (None, "{}", priced(101..301, 5, 0), Err("101 of 200 records would be removed")),
            (None, r#"{"max_removed": ["10%"]}"#, priced(20..220, 5, 0), Ok(2)),
            (
                None,
                r#"{"max_removed": ["10%"]}"#,
                priced(21..221, 5, 0),
                Err("at most 10 % of 200, found 21"),
            ),
            (None, r#"{"max_removed": ["70%"]}"#, priced(140..340, 5, 0), Ok(2)),
            (Some("70%"), "{}", priced(140..340, 5, 0), Ok(2)),
            (Some("70%"), "{}", priced(141..341, 5, 0), Err("more than the limit of 140")),
        ] {
            let max_shrink = max_shrink.into_iter().map(|limit: &str| limit.parse().unwrap()).collect();
            let publisher = publisher(Checks { max_shrink, ..Checks::default() }, rules);
            let found = Box::pin(in_tasks(&publisher, &items)).await.map_err(|error| error.to_string());
            assert_eq!(
                found,
                Box::pin(in_one_cycle(&publisher, &items)).await.map_err(|error| error.to_string())
            );
            match expected {
                Ok(version) => assert_eq!(found, Ok(version)),
                Err(text) => assert!(found.as_ref().is_err_and(|found| found.contains(text)), "{found:?}"),
            }
        }
    }
}
