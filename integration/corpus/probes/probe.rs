//! The probe in Rust. `references.py` describes its arguments and requests.

use std::error::Error;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use hollowcast::consumer::{Compacted, RefreshListener, StateChange};
use hollowcast::state::{IndexDefinition, IndexValue, Row, Search};
use hollowcast::{Consumer, Dataset, State, Version};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

static COMPACTIONS: AtomicUsize = AtomicUsize::new(0);

struct CompactionCounter;

impl RefreshListener for CompactionCounter {
    fn compacted(&self, _: &Compacted) {
        COMPACTIONS.fetch_add(1, Ordering::Relaxed);
    }
}

/// The verb, the index and the keys of a step.
fn parse(step: &str) -> (&str, &str, Vec<Vec<IndexValue<'_>>>) {
    let value = |text| match text {
        "null" => IndexValue::Null,
        _ => text.parse().map_or(IndexValue::Text(text), IndexValue::Int),
    };
    let words: Vec<_> = step.split('|').collect();
    let keys = words[2..].iter().map(|key| key.split_terminator(',').map(value).collect());
    (words[0], words[1], keys.collect())
}

fn bounds<'k>(keys: &'k [Vec<IndexValue<'k>>]) -> [Bound<&'k [IndexValue<'k>]>; 2] {
    let key = |at: usize| Some(&keys[at][..]).filter(|key| !key.is_empty());
    [key(0).map_or(Bound::Unbounded, Bound::Included), key(1).map_or(Bound::Unbounded, Bound::Excluded)]
}

fn narrowed<'s>(search: Search<'s>, step: &str) -> hollowcast::Result<Search<'s>> {
    let (verb, index, keys) = parse(step);
    match verb {
        "equal" => search.equal(index, &keys[0][..]),
        "any" => search.any_of(index, keys.iter().map(|key| &key[..])),
        "prefix" => search.starting_with(index, &keys[0][..]),
        "range" => search.range::<&[IndexValue<'_>]>(index, <(_, _)>::from(bounds(&keys))),
        "words" => search.words(index, step.rsplit('|').next().unwrap_or_default()),
        "order" => search.order_by(index),
        "backward" => search.order_by(index)?.reversed(),
        _ => search.after(&keys[0][..]),
    }
}

fn look_up<'s>(state: &'s State, step: &str, is_backward: bool) -> Result<Vec<Row<'s>>> {
    let (verb, name, keys) = parse(step);
    let index = state.index(name).ok_or("no such index")?;
    let rows: Box<dyn DoubleEndedIterator<Item = Row<'s>>> = match verb {
        "equal" => return Ok(index.find(&keys[0])?.collect()),
        "prefix" => Box::new(index.starting_with(&keys[0])?),
        _ => Box::new(index.range(bounds(&keys)[0], bounds(&keys)[1])?),
    };
    Ok(if is_backward { rows.rev().collect() } else { rows.collect() })
}

async fn answer(consumer: &Consumer, held: &mut Vec<Arc<State>>, words: &[&str]) -> Result<Vec<String>> {
    if words == ["refresh"] {
        consumer.refresh().await?;
        held.push(consumer.state());
    }
    let state = consumer.state();
    let (count, rows) = match *words {
        ["refresh"] => {
            let derived = state.derived::<Version>().ok_or("no derived value")?;
            return Ok(vec![state.version().to_string(), derived.to_string()]);
        }
        ["deep", type_name, old, new] => {
            let (previous, state) = (&held[old.parse::<usize>()?], &held[new.parse::<usize>()?]);
            let change = StateChange { previous: Arc::clone(previous), state: Arc::clone(state) };
            let keys = change.deep_keys(type_name)?;
            let kinds = [("added", keys.added), ("removed", keys.removed), ("changed", keys.changed)];
            let words =
                kinds.iter().flat_map(|(kind, keys)| keys.iter().map(move |key| format!("{kind}:{key}")));
            return Ok(words.collect());
        }
        ["lookup", _, _, backward, step] => (None, look_up(&state, step, backward.parse()?)?),
        ["search", type_name, _, limit, ref steps @ ..] => {
            let search = steps.iter().copied().try_fold(state.search(type_name)?, narrowed)?;
            (Some(search.count()), search.rows()?.take(limit.parse()?).collect())
        }
        _ => return Ok(vec![COMPACTIONS.load(Ordering::Relaxed).to_string()]),
    };
    // The requested fields are always those of the key.
    let records = state.records(words[1])?;
    let keys = rows.into_iter().map(|row| Ok(records.key(row)?.to_string()));
    count.map(|count| Ok(count.to_string())).into_iter().chain(keys).collect()
}

#[tokio::main]
async fn main() -> Result<()> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let mut builder = Consumer::builder(&Dataset::open(&arguments[0])?)
        .listener(Arc::new(CompactionCounter))
        .derive(|_: Option<&Version>, change| Ok(change.state.version()));
    for declaration in &arguments[1..] {
        let words: Vec<_> = declaration.split(',').collect();
        let index = || match words[0].starts_with("hash") {
            true => IndexDefinition::hash(words[1], words[2], &words[3..]),
            false => IndexDefinition::sorted(words[1], words[2], &words[3..]),
        };
        builder = match words[0] {
            "track" => builder.track_references_except(words[1], &words[2..]),
            "hash" | "sorted" => builder.index(index()),
            _ => builder.index_ignoring_case(index()),
        };
    }
    let (consumer, mut held) = (Box::pin(builder.start()).await?, Vec::new());
    for line in std::io::stdin().lines() {
        println!(
            "{}",
            answer(&consumer, &mut held, &line?.split('\t').collect::<Vec<_>>()).await?.join("\t")
        );
    }
    Ok(())
}
