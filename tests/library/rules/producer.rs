//! Versions and cycles (semantics 1 to 5 and 12).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Barrier;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use hollowcast::internal::loader::Chain;
use hollowcast::producer::{CycleOptions, CycleOutcome, Writer};
use hollowcast::{Error, ErrorKind, Result, Version};

use super::fixture::Fixture;
use super::store::Answer;
use crate::support::cities::{add, cities, city_map, delete, schema, text_record, upsert};
use crate::support::published;

pub(super) const FIRST: [(u32, &str); 3] = [(1, "Rome"), (2, "Oslo"), (3, "Lima")];

#[tokio::test]
async fn a_version_is_uploaded_then_appended_then_announced_semantics_1() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    fixture.store.requests();
    published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    let requests = fixture.store.requests();
    let at = |part: &str| {
        let found = requests.iter().position(|request| request.contains(part));
        found.unwrap_or_else(|| panic!("{part} is not among {requests:#?}"))
    };
    let uploads = ["deltas", "reverse", "manifests"].map(|folder| at(&format!("PUT places/{folder}/")));
    let append = at("CREATE places/log/");
    let look = append + requests[append..].iter().position(|request| request.starts_with("LIST")).unwrap();
    let hint = at("PUT places/hints/announced");
    assert!(uploads.iter().all(|upload| *upload < append) && append < look && look < hint, "{requests:#?}");
}

/// After any failure before the append, the next cycle continues from the version before.
#[tokio::test(start_paused = true)]
async fn a_failure_before_the_append_leaves_no_trace_semantics_1() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.consumer().await;
    let log = fixture.objects("log").await;
    let before = producer.state().fingerprint();

    let populate = producer.cycle(|writer| {
        add(writer, &[(9, "Never")])?;
        Err(Error::new(ErrorKind::Unavailable, "the database is gone"))
    });
    assert!(populate.await.unwrap_err().to_string().contains("the database is gone"));
    for place in ["places/deltas", "places/reverse", "places/manifests"] {
        fixture.store.answer(place, Answer::Fail);
        let failed = producer.incremental(|writer| upsert(writer, &[(9, "Never")])).await.unwrap_err();
        assert_eq!(failed.kind(), ErrorKind::Unavailable, "{place}: {failed}");
        fixture.store.recover();
    }
    assert_eq!(fixture.objects("log").await, log);
    assert_eq!((producer.version().0, producer.state().fingerprint()), (1, before));
    assert_eq!(consumer.refresh().await.unwrap().to.0, 1);

    let next = published(producer.incremental(|writer| upsert(writer, &[(4, "Cairo")])).await);
    assert_eq!(next.version.0, 2);
    assert_eq!(consumer.refresh().await.unwrap().to.0, 2);
    assert_eq!(cities(&consumer.read()), city_map(&[(1, "Rome"), (2, "Oslo"), (3, "Lima"), (4, "Cairo")]));
}

#[tokio::test]
async fn no_change_is_no_version_semantics_2() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    let empty = producer.cycle(|_| Ok(())).await.unwrap();
    assert!(matches!(empty, CycleOutcome::Unchanged(version) if version.0 == 0));
    published(producer.cycle(|writer| add(writer, &FIRST)).await);

    fixture.store.requests();
    let mut reversed = FIRST;
    reversed.reverse();
    let again = producer.cycle(|writer| add(writer, &reversed)).await.unwrap();
    assert!(matches!(again, CycleOutcome::Unchanged(version) if version.0 == 1));
    let back_and_forth = producer.incremental(|writer| {
        upsert(writer, &[(1, "Roma"), (8, "New")])?;
        upsert(writer, &[(1, "Rome")])?;
        delete(writer, 8)
    });
    assert!(matches!(back_and_forth.await.unwrap(), CycleOutcome::Unchanged(version) if version.0 == 1));
    assert_eq!(fixture.store.writes(), [""; 0]);
}

#[tokio::test]
async fn a_type_is_emptied_only_if_allowed_semantics_2() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let refused = producer.cycle(|_| Ok(())).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Invalid);
    assert!(refused.to_string().contains("City"), "{refused}");
    let options = CycleOptions { allow_empty: true, ..CycleOptions::default() };
    assert_eq!(published(producer.cycle_with(options, |_| Ok(())).await).version.0, 2);
    assert!(cities(producer.state()).is_empty());
}

#[tokio::test]
async fn a_full_cycle_states_everything_and_an_incremental_one_the_changes_semantics_3() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let changes = producer.incremental(|writer| {
        upsert(writer, &[(2, "Christiania"), (4, "Giza"), (5, "Bonn")])?;
        upsert(writer, &[(4, "Cairo")])?;
        delete(writer, 3)?;
        delete(writer, 77)?;
        delete(writer, 5)?;
        delete(writer, 2)?;
        upsert(writer, &[(2, "Oslo")])
    });
    published(changes.await);
    assert_eq!(cities(producer.state()), city_map(&[(1, "Rome"), (2, "Oslo"), (4, "Cairo")]));
    published(producer.cycle(|writer| add(writer, &[(2, "Oslo"), (6, "Kyiv")])).await);
    assert_eq!(cities(producer.state()), city_map(&[(2, "Oslo"), (6, "Kyiv")]));
}

/// A full cycle can leave some types as they are.
#[tokio::test]
async fn a_full_cycle_can_be_limited_to_some_types_semantics_3() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let rivers = |names: &'static [&str]| {
        move |writer: &Writer| {
            let river = writer.type_index("River")?;
            writer.carry_over_all_but(&[river]);
            names.iter().try_for_each(|name| writer.add_words(river, &text_record(Some(name))))
        }
    };
    published(producer.cycle(rivers(&["Po", "Don"])).await);
    published(producer.cycle(rivers(&["Don", "Ob"])).await);
    assert_eq!(cities(producer.state()), city_map(&FIRST));
    let found = producer.state().table("River").unwrap();
    let found: BTreeSet<_> =
        found.rows().map(|row| row.reader().text(0).unwrap().unwrap().to_owned()).collect();
    assert_eq!(found, BTreeSet::from(["Don".to_owned(), "Ob".to_owned()]));

    let mixed = producer.cycle(|writer| {
        writer.carry_over_all_but(&[]);
        add(writer, &[(1, "Roma"), (2, "Oslo"), (9, "Bern")])
    });
    published(mixed.await);
    let expected = city_map(&[(1, "Roma"), (2, "Oslo"), (3, "Lima"), (9, "Bern")]);
    assert_eq!(cities(producer.state()), expected, "records added to a type that is carried over");
    let twice = producer.cycle(|writer| {
        writer.carry_over_all_but(&[]);
        add(writer, &[(1, "Roma"), (1, "Rome")])
    });
    assert_eq!(twice.await.unwrap_err().kind(), ErrorKind::Invalid);
    let emptied = producer.cycle(rivers(&[])).await.unwrap_err();
    assert!(emptied.to_string().contains("River"), "{emptied}");
    assert_eq!(producer.version().0, 4);
}

#[tokio::test]
async fn invalid_records_fail_the_cycle_with_an_error_that_names_them_semantics_4() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let log = fixture.objects("log").await;
    let twice = producer.cycle(|writer| add(writer, &[(1, "Rome"), (7, "Seven"), (7, "Sept")])).await;
    let null =
        producer.cycle(|writer| writer.add_words(writer.type_index("River")?, &text_record(None))).await;
    let torn = producer.cycle(|writer| writer.add_words(writer.type_index("City")?, &[u64::MAX])).await;
    let unknown = producer.cycle(|writer| writer.type_index("Lake").map(drop)).await;
    let expected: [&[&str]; 4] = [&["City", "7"], &["River", "name"], &["City"], &["Lake"]];
    for (failed, words) in [twice, null, torn, unknown].into_iter().zip(expected) {
        let failed = failed.unwrap_err();
        assert_eq!(failed.kind(), ErrorKind::Invalid, "{failed}");
        assert!(words.iter().all(|word| failed.to_string().contains(word)), "{failed}");
    }
    assert_eq!(fixture.objects("log").await, log);
    assert_eq!(cities(producer.state()), city_map(&FIRST));
}

#[tokio::test]
async fn an_invalid_record_fails_the_cycle_even_if_the_closure_ignores_it_semantics_4() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let ignored = producer.cycle(|writer| {
        let _ = add(writer, &[(7, "Seven"), (7, "Sept")]);
        Ok(())
    });
    assert_eq!(ignored.await.unwrap_err().kind(), ErrorKind::Invalid);
    assert_eq!(producer.version().0, 1);
}

#[tokio::test]
async fn equal_records_without_a_key_are_one_semantics_5() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    let mottos = ["E pluribus unum", "Fluctuat nec mergitur", "E pluribus unum"];
    let stated = producer.cycle(|writer| {
        let index = writer.type_index("Motto")?;
        mottos.iter().try_for_each(|motto| writer.add_words(index, &text_record(Some(motto))))
    });
    let publication = published(stated.await);
    let (_, records, counts) = publication.types.iter().find(|(name, ..)| name == "Motto").unwrap();
    assert_eq!((*records, counts.added), (2, 2));
}

#[tokio::test]
async fn tags_belong_to_their_version_semantics_12() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    let tagged = |month: &str| CycleOptions {
        tags: BTreeMap::from([("month".to_owned(), month.to_owned())]),
        ..CycleOptions::default()
    };
    published(producer.cycle_with(tagged("May"), |writer| add(writer, &FIRST)).await);
    let consumer = fixture.consumer().await;
    let month = || consumer.read().tags().get("month").cloned();
    assert_eq!(month().as_deref(), Some("May"));
    published(producer.incremental_with(tagged("June"), |writer| delete(writer, 1)).await);
    consumer.refresh().await.unwrap();
    assert_eq!(month().as_deref(), Some("June"));
    published(producer.incremental(|writer| delete(writer, 2)).await);
    consumer.refresh().await.unwrap();
    assert_eq!(month(), None);
}

/// The closure may borrow, and many threads may add records.
#[tokio::test]
async fn a_cycle_can_use_scoped_threads_semantics_1() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    let caller = std::thread::current().id();
    let calls = AtomicUsize::new(0);
    let names: Vec<String> = (0..400).map(|id| format!("City {id}")).collect();
    let stated = producer.cycle(|writer| {
        assert_eq!(std::thread::current().id(), caller);
        std::thread::scope(|scope| {
            for part in names.chunks(100) {
                let (first, calls) = (calls.fetch_add(100, Ordering::Relaxed) as u32, &calls);
                scope.spawn(move || {
                    for (id, name) in (first..).zip(part) {
                        add(writer, &[(id, name)]).unwrap();
                    }
                    calls.load(Ordering::Relaxed)
                });
            }
        });
        Ok(())
    });
    published(stated.await);
    assert_eq!(cities(producer.state()).len(), 400);
}

/// Threads that add the same record at the same time: one record without a key, an error with a key.
#[tokio::test(flavor = "multi_thread")]
async fn equal_records_of_parallel_threads_are_found_semantics_1_5() {
    let in_parallel = |writer: &Writer, state: &(dyn Fn(&Writer, u32) -> Result<()> + Sync)| {
        let start = Barrier::new(8);
        let stated = || (0..2000).try_for_each(|id| state(writer, id));
        std::thread::scope(|scope| {
            let threads = (0..8).map(|_| {
                scope.spawn(|| {
                    start.wait();
                    stated()
                })
            });
            let threads: Vec<_> = threads.collect();
            threads.into_iter().try_for_each(|thread| thread.join().unwrap())
        })
    };
    let fixture = Fixture::new();
    let mut producer = fixture.producer().await;
    let keyless = |writer: &Writer, id: u32| {
        writer.add_words(writer.type_index("Motto")?, &text_record(Some(&format!("Motto {id}"))))
    };
    published(producer.cycle(|writer| in_parallel(writer, &keyless)).await);
    assert_eq!(producer.state().table("Motto").unwrap().len(), 2000);
    let keyed = |writer: &Writer, id: u32| add(writer, &[(id, "Rome")]);
    let refused = producer.cycle(|writer| in_parallel(writer, &keyed)).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Invalid);
    assert!(refused.to_string().contains("two records with the key"), "{refused}");
}

#[tokio::test]
async fn a_version_says_who_published_it_and_why_and_what_changed_semantics_12() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).writer("importer@jobs-2").start().await.unwrap();
    let because = |message: &str| CycleOptions { message: message.to_owned(), ..CycleOptions::default() };
    published(producer.cycle_with(because("first import"), |writer| add(writer, &FIRST)).await);
    let changed = producer.incremental(|writer| {
        upsert(writer, &[(1, "Roma"), (4, "Cairo"), (5, "Quito")])?;
        delete(writer, 2)
    });
    published(changed.await);
    published(producer.rollback(Version(1)).await);
    published(producer.rollback_with(Version(2), because("version 1 was right")).await);

    let manifests = Chain::open(&fixture.dataset()).await.unwrap().manifests().await.unwrap();
    let told = manifests.iter().rev().map(|(_, manifest)| {
        assert_eq!(manifest.writer, "importer@jobs-2");
        let changes = manifest.types[0].changes.unwrap();
        let changes = (changes.added, changes.removed, changes.changed);
        (manifest.message.as_str(), changes, manifest.restores)
    });
    let expected = [
        ("first import", (3, 0, 0), None),
        ("", (2, 1, 1), None),
        ("back to version 1", (1, 2, 1), Some(Version(1))),
        ("version 1 was right", (2, 1, 1), Some(Version(2))),
    ];
    assert_eq!(told.collect::<Vec<_>>(), expected);
}

#[tokio::test]
async fn a_message_that_is_too_long_is_refused_before_any_work_semantics_12() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let options = CycleOptions { message: "m".repeat(4097), ..CycleOptions::default() };
    let refused = producer.cycle_with(options.clone(), |_| panic!("no record is needed")).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Invalid);
    assert!(
        refused.to_string().contains("the length of the message: it is 4097, expected at most 4096 bytes")
    );
    assert_eq!(
        producer.rollback_with(Version(1), options).await.unwrap_err().to_string(),
        refused.to_string()
    );
    let Err(refused) = fixture.producer_builder(schema()).writer("w".repeat(4097)).stand_by() else {
        panic!("the name is too long")
    };
    assert!(refused.to_string().contains("the length of the name of the writer"), "{refused}");
}

#[tokio::test(start_paused = true)]
async fn a_cycle_is_not_unchanged_after_a_delayed_commit() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    fixture.store.hang_after_append();
    let hanging = producer.incremental(|writer| delete(writer, 1));
    tokio::time::timeout(Duration::from_secs(1), hanging).await.unwrap_err();
    let commit = format!("SHOW {}", fixture.objects("log").await.pop().unwrap());
    fixture.store.script(move |request| if request == commit { Answer::NotFound } else { Answer::Normal });
    let overtaken = producer.cycle(|writer| {
        fixture.store.recover();
        add(writer, &FIRST)
    });
    assert_eq!(overtaken.await.unwrap_err().kind(), ErrorKind::Conflict);
    assert_eq!(published(producer.cycle(|writer| add(writer, &FIRST)).await).version, Version(3));
}

#[tokio::test]
async fn a_deleted_state_directory_is_created_again() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).memory(fixture.mapped()).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &FIRST)).await);
    let consumer =
        fixture.quiet_consumer().memory(fixture.mapped()).pinned(Version(1)).start().await.unwrap();
    std::fs::remove_dir_all(&fixture.folder).unwrap();
    published(producer.incremental(|writer| delete(writer, 1)).await);
    producer.stop().await;
    std::fs::remove_dir_all(&fixture.folder).unwrap();
    consumer.unpin().await.unwrap();
    assert_eq!(cities(&consumer.read()), city_map(&FIRST[1..]));
}
