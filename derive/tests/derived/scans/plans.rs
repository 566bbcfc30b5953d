//! Which records a query reads if it has indexes.

use hollowcast::state::IndexDefinition;
use hollowcast::{Consumer, Record, Result};

use super::{ids_of, query};
use crate::Fixture;

const RECORDS: u32 = 8000;

#[derive(Clone, Debug, Record)]
#[hollowcast(name = "Item")]
struct Item {
    #[hollowcast(key)]
    id: u32,
    name: String,
    /// The numbers up to 50 that divide the id.
    tags: Vec<String>,
    shelf: u32,
}

fn item(id: u32) -> Item {
    let beginnings = ["a", "ab", "Ab", "ac", "b", "\u{d7ff}", "\u{e000}", "a\u{10ffff}", "\u{10ffff}"];
    Item {
        id,
        name: format!("{}{}", beginnings[id as usize % beginnings.len()], id * 7 % 5000),
        tags: (2..=50).filter(|tag| id.is_multiple_of(*tag)).map(|tag| tag.to_string()).collect(),
        shelf: id % 5,
    }
}

async fn consumer(indexes: impl IntoIterator<Item = (IndexDefinition, bool)>) -> Result<Consumer> {
    let fixture = Fixture::new();
    fixture.publish_packed(&(0..RECORDS).map(item).collect::<Vec<_>>()).await?;
    let builder = indexes.into_iter().fold(fixture.consumer(), |builder, (index, ignores_case)| {
        if ignores_case { builder.index_ignoring_case(index) } else { builder.index(index) }
    });
    Box::pin(builder.start()).await
}

/// Type-ahead read and sorted all matches, although the index has their order.
#[tokio::test]
async fn a_beginning_reads_only_its_first_matches_from_a_sorted_index() -> Result<()> {
    for ignores_case in [false, true] {
        let state =
            consumer([(IndexDefinition::sorted("name", "Item", ["name"]), ignores_case)]).await?.state();
        for beginning in ["", "a", "ab", "ab1", "A", "\u{d7ff}", "a\u{10ffff}", "\u{10ffff}", "z"] {
            for order in ["name", "-name"] {
                let mut matches: Vec<_> =
                    (0..RECORDS).map(item).filter(|it| it.name.starts_with(beginning)).collect();
                matches
                    .sort_by(|a, b| if order == "name" { a.name.cmp(&b.name) } else { b.name.cmp(&a.name) });
                let found =
                    query(&state, &[&format!("name^={beginning}")]).sort_by(&[order])?.limit(5).find()?;
                let first: Vec<_> = matches.iter().take(5).map(|item| item.id).collect();
                assert_eq!(
                    (ids_of(&found.rows), found.matches),
                    (first, matches.len() as u64),
                    "{beginning}"
                );
                assert!(ignores_case || found.searched <= 6, "{beginning}: {}", found.searched);
            }
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_large_share_of_the_records_is_left_to_a_scan_only_if_columns_make_it_fast() -> Result<()> {
    let indexes = ["tags", "shelf"].map(|field| (IndexDefinition::hash(field, "Item", [field]), false));
    let state = consumer(indexes).await?.state();
    for (filters, matches, searched) in [
        (&["tags=4"][..], 2000, 2000),
        (&["shelf=1"], 1600, 8000),
        (&["tags=5", "id<100"], 20, 1600),
        (&["tags=3", "id<100"], 34, 8000),
    ] {
        let found = query(&state, filters).limit(20).find()?;
        assert_eq!((found.matches, found.searched), (matches, searched), "{filters:?}");
    }
    Ok(())
}

/// Only the first filter on a field used its index, so the order of two tags decided how many records were read.
#[tokio::test]
async fn indexes_that_answer_all_filters_read_only_the_matches_and_count_without_reading() -> Result<()> {
    let hashed = ["tags", "shelf"].map(|field| (IndexDefinition::hash(field, "Item", [field]), false));
    let sorted = ["id", "name"].map(|field| (IndexDefinition::sorted(field, "Item", [field]), false));
    let state = consumer(hashed.into_iter().chain(sorted)).await?.state();
    let multiples = |of: usize| (0..RECORDS).step_by(of).collect::<Vec<_>>();
    for (filters, matches, index) in [
        (&["tags=2", "tags=49"][..], multiples(98), "tags"),
        (&["tags=49", "tags=2"], multiples(98), "tags"),
        (&["tags=2", "shelf=0", "tags=3"], multiples(30), "shelf"),
        (&["tags=2"], multiples(2), "tags"),
        (&["tags=2", "tags=51"], Vec::new(), "tags"),
        (&["name^=b"], (4..RECORDS).step_by(9).collect(), "name"),
    ] {
        let counted = query(&state, filters).limit(0).find()?;
        assert_eq!((counted.matches, counted.searched), (matches.len() as u64, 0), "{filters:?}");
        let found = query(&state, filters).find()?;
        assert_eq!((found.searched, found.index.unwrap().name.as_str()), (counted.matches, index));
        assert_eq!(ids_of(&found.rows), matches, "{filters:?}");
    }
    let narrowest = query(&state, &["id>5", "id>=7990"]).find()?;
    assert_eq!((narrowest.matches, narrowest.searched), (10, 10));
    Ok(())
}

#[tokio::test]
async fn candidates_are_tested_if_their_index_finds_more_than_the_filter() -> Result<()> {
    #[derive(Clone, Debug, Record)]
    #[hollowcast(name = "Item")]
    struct Odd {
        #[hollowcast(key)]
        id: u32,
        name: String,
        tags: Option<Vec<String>>,
        score: f64,
    }

    let odd = |id, name: &str, tags, score| Odd { id, name: name.to_owned(), tags, score };
    let fixture = Fixture::new();
    fixture.publish_packed(&[odd(1, "Tea", None, 2.0), odd(2, "tea", Some(Vec::new()), f64::NAN)]).await?;
    let builder = fixture.consumer().index_ignoring_case(IndexDefinition::sorted("name", "Item", ["name"]));
    let builder = builder.index(IndexDefinition::hash("tags", "Item", ["tags"]));
    let state =
        Box::pin(builder.index(IndexDefinition::sorted("score", "Item", ["score"])).start()).await?.state();
    for filter in ["name=Tea", "name^=T", "tags=null", "score>1"] {
        let (counted, found) = (query(&state, &[filter]).limit(0).find()?, query(&state, &[filter]).find()?);
        assert_eq!((counted.matches, found.searched, ids_of(&found.rows)), (1, 2, vec![1]), "{filter}");
        assert!(found.index.is_some(), "{filter}");
    }
    assert_eq!(query(&state, &["name~=TEA"]).limit(0).find()?.matches, 2);
    Ok(())
}
