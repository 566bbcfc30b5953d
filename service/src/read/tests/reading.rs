//! Records, pages, searches and differences of versions.

use std::collections::{BTreeMap, BTreeSet};

use super::airports::is_equal;
use super::answers::{Change, ChangeCounts, TypeDifference};
use super::*;

fn query(q: &str, after: Option<String>, limit: usize) -> RecordQuery {
    RecordQuery { after, ..RecordQuery::new(q, limit, soon()) }
}

/// The changes between two releases, by key.
fn expected(airports: &Airports, from: usize, to: usize) -> (ChangeCounts, BTreeMap<String, u64>) {
    let (older, newer) = (airports.release(from), airports.release(to));
    let (mut counts, mut fields) = (ChangeCounts::default(), BTreeMap::new());
    counts.added = newer.keys().filter(|code| !older.contains_key(*code)).count() as u64;
    counts.removed = older.keys().filter(|code| !newer.contains_key(*code)).count() as u64;
    for (code, after) in newer {
        let Some(before) = older.get(code).filter(|before| *before != after) else { continue };
        counts.changed += 1;
        for (column, cell) in after {
            if before[column] != *cell {
                *fields.entry(column.clone()).or_default() += 1;
            }
        }
    }
    (counts, fields)
}

/// Checks that all records are there, in the order of their rarest change.
fn check_records(found: &TypeDifference, fields: &BTreeMap<String, u64>) {
    let rarity = found.changed.iter().map(|changed| {
        let Change::Changed { fields: changed } = &changed.change else { panic!("expected changed fields") };
        changed.iter().map(|field| fields[&field.field]).min().unwrap()
    });
    let rarity: Vec<u64> = rarity.collect();
    assert!(rarity.is_sorted(), "{rarity:?}");
    let lengths = [found.changed.len(), found.added.len(), found.removed.len()].map(|length| length as u64);
    assert_eq!(lengths, [found.counts.changed, found.counts.added, found.counts.removed]);
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn records_are_those_of_the_files() {
        let airports = airports();
        let (_state, _datasets, followed) = service(&airports).await;
        for version in [4, 1] {
            let view = followed.at(Some(version as u64)).await.unwrap();
            assert_eq!(view.version(), version as u64);
            for (code, row) in airports.release(version) {
                let record = view.record("Airport", code).unwrap().unwrap();
                assert!(is_equal(&json(&record), row), "{} is not {row:?}", record.get());
            }
            assert!(view.record("Airport", "no such code").unwrap().is_none());
        }
        let view = followed.current().unwrap();
        let error = view.record("City", "x").unwrap_err();
        assert_eq!(error.to_string(), "version 4 has no type City; it has Airport");
        assert_eq!(error.status().as_u16(), 404);
    }

    #[tokio::test]
    async fn pages_have_all_records_in_the_order_of_their_keys() {
        let airports = airports();
        let (_state, _datasets, followed) = service(&airports).await;
        let view = followed.current().unwrap();
        let (mut keys, mut after) = (Vec::new(), None);
        loop {
            let page = view.records("Airport", query("", after, 10_000)).await.unwrap();
            assert_eq!(page.records.len(), page.keys.len());
            assert_eq!(page.total, airports.release(4).len() as u64);
            keys.extend(page.keys);
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        assert!(keys.iter().eq(airports.release(4).keys()));
        let error = view.records("Airport", query("", Some("x".to_owned()), 1)).await.unwrap_err();
        assert_eq!(error.status().as_u16(), 400, "{error}");
    }

    #[tokio::test]
    async fn a_search_finds_keys_first_and_then_words() {
        let airports = airports();
        let (_state, _datasets, followed) = service(&airports).await;
        let view = followed.current().unwrap();
        let has = |row: &BTreeMap<String, String>, word: &str| {
            // Numbers are not searched.
            let texts =
                row.iter().filter(|(column, _)| !["elevation", "lat", "lon"].contains(&column.as_str()));
            texts.into_iter().any(|(_, cell)| cell.to_lowercase().contains(word))
        };
        for (q, words) in [
            ("Frankfurt", vec!["frankfurt"]),
            ("MÜNCHEN", vec!["münchen"]),
            ("germany  berlin", vec!["germany", "berlin"]),
            ("de ber", vec!["de", "ber"]),
        ] {
            let found = airports.release(4).iter().filter(|(_, row)| words.iter().all(|word| has(row, word)));
            let expected: Vec<&String> = found.map(|(code, _)| code).collect();
            let (mut keys, mut after) = (Vec::new(), None);
            loop {
                let page = view.records("Airport", query(q, after, 100)).await.unwrap();
                assert_eq!(page.matches, Some(expected.len() as u64), "{q}");
                assert_eq!(page.searched, page.total);
                keys.extend(page.keys);
                after = page.next;
                if after.is_none() {
                    break;
                }
            }
            assert_eq!(keys.iter().collect::<Vec<_>>(), expected, "{q}");
        }
        let page = view.records("Airport", query("EDDF", None, 50)).await.unwrap();
        assert_eq!(page.keys[0], "EDDF");
        assert_eq!(page.matches, Some(page.keys.len() as u64));
        assert_eq!(page.keys.iter().collect::<BTreeSet<_>>().len(), page.keys.len(), "no record comes twice");
    }

    #[tokio::test]
    async fn a_search_that_takes_too_long_continues_on_the_next_page() {
        let airports = airports();
        let (_state, _datasets, followed) = service(&airports).await;
        let view = followed.current().unwrap();
        let all = view.records("Airport", query("international", None, 100_000)).await.unwrap();
        // Small pages end at their limit. A page with room for all matches ends only because of the time.
        for limit in [100, all.keys.len()] {
            let (mut keys, mut after, mut pages, mut searched) = (Vec::new(), None, 0, 0);
            loop {
                let previous = after.clone();
                let late = RecordQuery { deadline: Instant::now(), ..query("international", after, limit) };
                let page = view.records("Airport", late).await.unwrap();
                assert_eq!(page.searched < page.total, page.matches.is_none());
                assert_ne!(page.next, previous, "each page advances");
                // One page may search nothing, because a part of the table can have only empty slots.
                searched += page.searched;
                keys.extend(page.keys);
                pages += 1;
                after = page.next;
                if after.is_none() {
                    break;
                }
            }
            keys.sort();
            assert!(pages > 1 && keys == all.keys, "{pages} pages");
            assert!(searched >= all.total, "only {searched} of {} records were searched", all.total);
        }
        let deadline = Instant::now() - Duration::from_secs(10);
        let sorted = RecordQuery { sort: "name".to_owned(), ..RecordQuery::new("", 1, deadline) };
        assert_eq!(view.records("Airport", sorted).await.unwrap_err().status().as_u16(), 504);
    }

    #[tokio::test]
    async fn filters_and_words_have_sorted_pages() {
        let airports = airports();
        let (_state, _datasets, followed) = service(&airports).await;
        let view = followed.current().unwrap();
        let mut expected: Vec<_> = airports.release(4).values().collect();
        expected.retain(|row| row["subd"] == "New York" && row["elevation"].parse::<f64>().unwrap() > 1000.0);
        expected.retain(|row| row.values().any(|cell| cell.to_lowercase().contains("field")));
        expected.sort_by_key(|row| std::cmp::Reverse(&row["city"]));
        assert!(expected.len() > 10);
        let mut after = None;
        for rows in expected.chunks(5) {
            let asked = query(r#"subd="New York" field elevation>1000"#, after, 5);
            let asked = RecordQuery { sort: "-city".to_owned(), select: "name".to_owned(), ..asked };
            let page = view.records("Airport", asked).await.unwrap();
            let names = rows.iter().map(|row| serde_json::json!({"name": row["name"]}));
            assert!(page.records.iter().map(|record| json(record)).eq(names), "{page:?}");
            assert_eq!(page.matches, Some(expected.len() as u64));
            after = page.next;
        }
        assert_eq!(after, None);
        let by_key = view.records("Airport", query("country=DE icao=EDDF", None, 5)).await.unwrap();
        assert_eq!((by_key.matches, by_key.searched), (Some(1), 1));
        for wrong in ["contry=DE", "elevation > 1000", &"lat>0 ".repeat(101)] {
            assert_eq!(
                view.records("Airport", query(wrong, None, 5)).await.unwrap_err().status().as_u16(),
                400
            );
        }
    }

    #[tokio::test]
    async fn a_difference_counts_all_changes_and_shows_the_rarest_first() {
        let airports = airports();
        let (_state, _datasets, followed) = service(&airports).await;
        for (from, to) in [(1, 4), (3, 4), (2, 1), (2, 3)] {
            let difference = followed.difference(from, to, 100_000, None).await.unwrap();
            let [found] = &difference.types[..] else { panic!("one type") };
            let (counts, fields) = expected(&airports, from as usize, to as usize);
            assert_eq!((found.counts, found.compared), (counts, counts.changed), "{from} to {to}");
            let counted: BTreeMap<String, u64> =
                found.fields.iter().map(|count| (count.field.clone(), count.records)).collect();
            assert_eq!(counted, fields);
            assert!(found.fields.is_sorted_by_key(|count| count.records));
            check_records(found, &fields);
            let few = followed.difference(from, to, 3, Some("Airport")).await.unwrap();
            assert_eq!(few.types[0].counts, counts);
            let keys = |found: &TypeDifference| {
                found.changed.iter().map(|change| change.key.clone()).take(3).collect::<Vec<_>>()
            };
            assert_eq!(keys(&few.types[0]), keys(found));
            assert!(few.types[0].added.len() <= 3);
        }
        let error = followed.difference(1, 4, 1, Some("City")).await.unwrap_err();
        assert_eq!(error.status().as_u16(), 404, "{error}");
    }

    #[tokio::test]
    async fn the_schema_has_keys_types_and_sizes() {
        let airports = airports();
        let (_state, _datasets, followed) = service(&airports).await;
        let view = followed.current().unwrap();
        until(|| view.counted_schema().unwrap().types[0].fields[0].bytes.is_some()).await;
        let schema = view.counted_schema().unwrap();
        let [airport] = &schema.types[..] else { panic!("one type") };
        assert_eq!((airport.name.as_str(), &airport.key[..]), ("Airport", &["icao".to_owned()][..]));
        let field = |name: &str| airport.fields.iter().find(|field| field.name == name).unwrap();
        assert_eq!((field("lat").value_type.as_str(), field("lat").is_optional), ("Float64", true));
        assert_eq!((field("icao").value_type.as_str(), field("icao").is_optional), ("Text", false));
        let countries: BTreeSet<&String> = airports.release(4).values().map(|row| &row["country"]).collect();
        // Each delta stores its texts again.
        assert_eq!(field("country").distinct, Some(countries.len() as u64));
        assert!(schema.text.contains("struct Airport"));
    }
}
