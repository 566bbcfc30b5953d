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
