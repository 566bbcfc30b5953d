//! Validators run before a version is published (semantics 7).

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use hollowcast::dynamic::DynamicValue;
use hollowcast::environment::SeededRandom;
use hollowcast::producer::{
    Candidate, ChangeWriter, ChangedRecord, ChangedRecords, Check, CountChange, CycleOptions, CycleOutcome,
    DanglingReferences, Finding, Limit, MAX_EXAMPLES, MinimumCount, ProducerError, Validator, Verdict,
};
use hollowcast::state::Row;
use hollowcast::tools::Refusal;
use hollowcast::{ErrorKind, Result};

use super::fixture::Fixture;
use super::parcels::{self, Model, Parcel, draw};
use super::store::Answer;
use crate::support::cities::{add, cities, delete, later_schema, schema, upsert};
use crate::support::published;

const FIRST: [(u32, &str); 3] = [(1, "Rome"), (2, "Oslo"), (3, "Lima")];

/// The error of a refused cycle, and the verdicts in it.
#[track_caller]
fn refused(outcome: Result<CycleOutcome>) -> (String, Vec<Verdict>) {
    let error = outcome.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Invalid, "{error}");
    let Some(ProducerError::Refused(verdicts)) = error.downcast_ref() else { panic!("{error}") };
    (error.to_string(), verdicts.clone())
}

fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "`{part}` is missing in: {text}");
    }
}

/// Records the number of cities before and after, and refuses the version if there is a `refusal`.
struct Recorder {
    name: &'static str,
    refusal: Option<&'static str>,
    seen: Arc<Mutex<Vec<(usize, usize)>>>,
}

impl Validator for Recorder {
    fn name(&self) -> &str {
        self.name
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let counts = (cities(candidate.before()).len(), cities(candidate.after()).len());
        self.seen.lock().unwrap().push(counts);
        self.refusal.map(Finding::new).into_iter().collect()
    }
}

#[tokio::test]
async fn all_validators_run_before_anything_is_uploaded_semantics_7() {
    let fixture = Fixture::new();
    let seen = Arc::new(Mutex::new(Vec::new()));
    let recorder = |name, refusal| Recorder { name, refusal, seen: Arc::clone(&seen) };
    fixture.producer_with(&FIRST).await.stop().await;
    let builder = fixture.producer_builder(schema());
    let builder = builder.validator(recorder("strict", Some("no second version")));
    let builder = builder.validator(recorder("easy", None));
    let builder = builder.validator(MinimumCount::new(3).of_type("City"));
    let mut producer = builder.start().await.unwrap();
    fixture.store.requests();
    let (text, verdicts) = refused(producer.cycle(|writer| add(writer, &FIRST[..2])).await);
    assert_contains(&text, &["strict: no second version", "minimum count: type City", "at least 3, found 2"]);
    let names: Vec<&str> = verdicts.iter().map(|verdict| verdict.validator.as_str()).collect();
    assert_eq!(names, ["strict", "minimum count"]);
    assert_eq!(*seen.lock().unwrap(), [(3, 2), (3, 2)]);
    let [note] = &fixture.store.writes()[..] else { panic!("only the refusal is stored") };
    assert!(note.starts_with("PUT places/refusals/"), "{note}");
    assert_eq!(producer.version().0, 1);
}

#[tokio::test(start_paused = true)]
async fn a_refused_version_leaves_a_note_for_people_semantics_7() {
    let fixture = Fixture::new();
    let builder = fixture.producer_builder(schema()).writer("importer@jobs-2");
    let mut producer = builder.validator(MinimumCount::new(3).of_type("City")).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let nightly = || CycleOptions { message: "nightly import".to_owned(), ..CycleOptions::default() };
    let (text, _) = refused(producer.cycle_with(nightly(), |writer| add(writer, &FIRST[..2])).await);
    let emptied = producer.cycle_with(nightly(), |_| Ok(())).await.unwrap_err().to_string();

    let refusals = Refusal::newest(&fixture.dataset(), 9).await.unwrap();
    assert_eq!(refusals.len(), 2);
    for refusal in &refusals {
        let told = (refusal.version.0, refusal.writer.as_str(), refusal.message.as_str());
        assert_eq!(told, (2, "importer@jobs-2", "nightly import"));
        assert_eq!(refusal.at, SystemTime::UNIX_EPOCH + Duration::from_secs(1_800_000_000));
    }
    let reasons: BTreeSet<&str> = refusals.iter().map(|refusal| refusal.reasons[0].as_str()).collect();
    let finding = text.lines().last().unwrap().trim();
    assert_eq!(reasons, BTreeSet::from([finding, emptied.as_str()]));

    fixture.store.answer("PUT places/refusals", Answer::Hang);
    let (unstored, _) = refused(producer.cycle(|writer| add(writer, &FIRST[..2])).await);
    assert_eq!(unstored, text, "a silent store does not hide the refusal");
    fixture.store.recover();
    assert_eq!(Refusal::newest(&fixture.dataset(), 9).await.unwrap().len(), 2);
}

#[tokio::test]
async fn a_panicking_validator_fails_only_the_cycle_semantics_7() {
    let fixture = Fixture::new();
    let broken = Check::new("broken", |_: &Candidate<'_>| panic!("no such price"));
    let builder = fixture.producer_builder(schema()).validator(broken);
    let last = MinimumCount::new(1).of_type("River");
    let mut producer = builder.validator(last).start().await.unwrap();
    let (text, verdicts) = refused(producer.cycle(|writer| add(writer, &FIRST)).await);
    assert_contains(&text, &["broken: it panicked: no such price", "minimum count: type River"]);
    assert_eq!(verdicts.len(), 2);
    assert_eq!(producer.version().0, 0);
}

#[tokio::test]
async fn too_large_a_change_of_a_count_is_refused_semantics_7() {
    let fixture = Fixture::new();
    let builder = fixture.producer_builder(schema());
    let builder = builder.validator(CountChange::shrinkage(Limit::Percent(50.0)));
    let builder = builder.validator(CountChange::growth(Limit::Records(2)).of_type("City"));
    let mut producer = builder.start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);

    let (text, _) = refused(producer.cycle(|writer| add(writer, &FIRST[..1])).await);
    assert_contains(&text, &["count change: type City", "at most 50 % fewer than 3", "1 (2 fewer, 66.7 %)"]);
    let more = [(4, "Cairo"), (5, "Quito"), (6, "Delhi")];
    let (text, _) = refused(producer.incremental(|writer| upsert(writer, &more)).await);
    assert_contains(&text, &["type City", "at most 2 more than 3", "6 (3 more, 100.0 %)"]);
    published(producer.cycle(|writer| add(writer, &FIRST[1..])).await);
    published(producer.incremental(|writer| upsert(writer, &more[..2])).await);
    let options = CycleOptions { allow_empty: true, ..CycleOptions::default() };
    let (text, _) = refused(producer.cycle_with(options, |_| Ok(())).await);
    assert_contains(&text, &["0 (4 fewer, 100.0 %)"]);

    let unknown = CountChange::shrinkage(Limit::Records(0)).of_type("Lake");
    let mut producer = fixture.producer_builder(schema()).validator(unknown).start().await.unwrap();
    let (text, _) = refused(producer.incremental(|writer| delete(writer, 2)).await);
    assert_contains(&text, &["type Lake", "no such type"]);
}

/// A city before and after a change.
type Change = (Option<(u32, String)>, Option<(u32, String)>);

fn side(row: Option<Row<'_>>) -> Option<(u32, String)> {
    let record = row?.reader();
    Some((record.u32(0), record.text(0).unwrap().unwrap_or_default().to_owned()))
}

/// Also after the schema gained a field, and across a break.
#[tokio::test]
async fn changed_records_are_passed_once_and_no_others_semantics_7() {
    let fixture = Fixture::new();
    let shown = Arc::new(Mutex::new(BTreeSet::new()));
    let validator = || {
        let shown = Arc::clone(&shown);
        ChangedRecords::new("nothing is called Nowhere", "City", move |record: &ChangedRecord<'_>| {
            let after = side(record.after());
            let is_fine = after.as_ref().is_none_or(|(_, name)| name != "Nowhere");
            let change: Change = (side(record.before()), after);
            assert!(shown.lock().unwrap().insert(change), "shown twice: {}", record.key());
            is_fine
        })
    };
    let take = || std::mem::take(&mut *shown.lock().unwrap());
    let city = |id: u32, name: &str| Some((id, name.to_owned()));
    let mut producer = fixture.producer_builder(schema()).validator(validator()).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    assert_eq!(take(), FIRST.map(|(id, name)| (None, city(id, name))).into());

    let change = |writer: &ChangeWriter| {
        delete(writer, 1)?;
        upsert(writer, &[(2, "Bergen"), (3, "Lima"), (9, "Cairo")])
    };
    published(producer.incremental(change).await);
    let changes: [Change; 3] =
        [(city(1, "Rome"), None), (city(2, "Oslo"), city(2, "Bergen")), (None, city(9, "Cairo"))];
    assert_eq!(take(), changes.clone().into());

    let many: Vec<(u32, String)> = (100..130).map(|id| (id, "Nowhere".to_owned())).collect();
    let many: Vec<(u32, &str)> = many.iter().map(|(id, name)| (*id, name.as_str())).collect();
    let (text, verdicts) = refused(producer.incremental(|writer| upsert(writer, &many)).await);
    assert_contains(&text, &["nothing is called Nowhere: type City", "30 in all", "100; 101"]);
    let finding = &verdicts[0].findings[0];
    assert_eq!((finding.count, finding.examples.len()), (30, MAX_EXAMPLES));
    assert_eq!(take().len(), 30);

    let later = fixture.producer_builder(later_schema()).validator(validator());
    let mut producer = later.start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &[(2, "Bergen"), (3, "Lima")])).await);
    assert_eq!(take(), [(city(9, "Cairo"), None)].into());
}

#[tokio::test]
async fn changed_records_can_be_read_without_generated_code_semantics_7() {
    let fixture = Fixture::new();
    let capitals = Check::new("names begin with a capital", |candidate: &Candidate<'_>| {
        let is_small = |record: &ChangedRecord<'_>| {
            let name = record.after().map(|row| record.dynamic(row).get("name").unwrap());
            matches!(name, Some(Some(DynamicValue::Text(name))) if name.starts_with(char::is_lowercase))
        };
        let small: Vec<String> =
            candidate.changes("City").filter(is_small).map(|record| record.key()).collect();
        let finding = Finding::new("names begin small").of_type("City").records(small.len() as u64, small);
        if finding.count == 0 { Vec::new() } else { vec![finding] }
    });
    let mut producer = fixture.producer_builder(schema()).validator(capitals).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let (text, _) = refused(producer.incremental(|writer| upsert(writer, &[(7, "paris")])).await);
    assert_contains(&text, &["names begin with a capital: type City: names begin small, 1 in all: 7"]);
}

/// The number of dangling references is that of a model in plain maps. A refused cycle does not count as checked.
#[tokio::test]
async fn dangling_references_are_found_in_both_directions_semantics_7() {
    let (mut refusals, mut passes) = (0, 0);
    for seed in 0..6 {
        let fixture = Fixture::new();
        let random = SeededRandom::new(seed);
        let builder = fixture
            .producer_builder(parcels::schema())
            .snapshot_every(5)
            .validator(DanglingReferences::default());
        let mut producer = builder.start().await.unwrap();
        let mut model = Model::of_targets();
        published(producer.incremental(|writer| model.state(&Model::default(), writer)).await);
        for _ in 0..25 {
            let mut next = model.clone();
            next.change(&random, 1 + draw(&random, 3));
            let outcome = producer.incremental(|writer| next.state(&model, writer)).await;
            if next.dangling() == 0 {
                outcome.unwrap();
                model = next;
                passes += 1;
            } else {
                let (text, verdicts) = refused(outcome);
                let found: u64 = verdicts[0].findings.iter().map(|finding| finding.count).sum();
                assert_eq!(found, next.dangling(), "{text}\n{next:?}");
                refusals += 1;
            }
        }
    }
    assert!(refusals > 20 && passes > 20, "{refusals} refused, {passes} passed");
}

#[tokio::test]
async fn a_dangling_reference_is_reported_with_its_field_and_both_keys_semantics_7() {
    let fixture = Fixture::new();
    let mut producer = fixture
        .producer_builder(parcels::schema())
        .validator(DanglingReferences::default())
        .start()
        .await
        .unwrap();
    let mut model = Model::of_targets();
    model.parcels.insert(5, Parcel { items: vec![7, 8], ..Parcel::default() });
    published(producer.incremental(|writer| model.state(&Model::default(), writer)).await);

    let mut next = model.clone();
    next.items.remove(&7);
    next.parcels.insert(6, Parcel { spare: Some(77), items: vec![7], ..Parcel::default() });
    let (text, verdicts) = refused(producer.incremental(|writer| next.state(&model, writer)).await);
    assert_contains(
        &text,
        &[
            "dangling references: type Parcel: Parcel.items leads to records of Item that this version removes, \
             2 in all: 5 to 7; 6 to 7",
            ".value leads to no record of Item, 1 in all: 6 to 77",
        ],
    );
    assert_eq!(verdicts[0].findings.len(), 2);
}

/// A cycle checks all references if the newest version has not been checked.
#[tokio::test]
async fn dangling_references_of_unchecked_versions_are_found_semantics_7() {
    let fixture = Fixture::new();
    let mut careless = fixture.producer_builder(parcels::schema()).start().await.unwrap();
    let mut model = Model::of_targets();
    model.parcels.insert(5, Parcel { items: vec![99], ..Parcel::default() });
    published(careless.incremental(|writer| model.state(&Model::default(), writer)).await);

    let careful = fixture.producer_builder(parcels::schema()).validator(DanglingReferences::default());
    let mut careful = careful.start().await.unwrap();
    let mut next = model.clone();
    next.texts.insert("another".to_owned());
    let (text, _) = refused(careful.incremental(|writer| next.state(&model, writer)).await);
    assert_contains(&text, &["Parcel.items leads to no record of Item, 1 in all: 5 to 99"]);
    next.parcels.clear();
    published(careful.incremental(|writer| next.state(&model, writer)).await);
}
