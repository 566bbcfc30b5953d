//! Compares scans, filters and sorts with a map of structs, while a seeded history changes the dataset.
//!
//! The history has deltas, nulls, a change of the schema and compactions. Its consumers have plain rows, packed rows
//! under a growing overlay, packed rows that are compacted, and parts.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Bound::{self, Excluded, Included, Unbounded};
use std::ops::RangeBounds;

use hollowcast::internal::format::sections::sharding::ShardSizes;
use hollowcast::internal::prelude::*;
use hollowcast::schema::TypeIndex;
use hollowcast::state::CompactionThresholds;
use hollowcast::{Producer, Record, Result, State};
use hollowcast_records::filter::{Condition, Operator, Query};

use super::{Random, ids_of, start_without_plain_rows};
use crate::{Fixture, waiting};

/// The number of steps of a history.
const STEPS: usize = 5;
/// The step that adds the last two of [`FIELDS`].
const WIDER_STEP: usize = 2;
/// The step that changes enough for a compaction.
const LARGE_STEP: usize = 3;
const FIELDS: [&str; 13] = [
    "id", "count", "stock", "price", "weight", "ratio", "stamp", "is_sold", "brand", "name", "size",
    "rating", "colour",
];

#[derive(Clone, Copy, Debug, PartialEq, Record)]
enum Size {
    Small,
    Large,
}

/// Declares a struct with the first fields, and further ones.
macro_rules! item {
    ($name:ident { $($field:ident: $type:ty),* }) => {
        #[derive(Clone, Debug, PartialEq, Record)]
        #[hollowcast(name = "Item")]
        struct $name {
            #[hollowcast(key)]
            id: u32,
            count: i32,
            stock: Option<u16>,
            price: Option<f64>,
            weight: f32,
            /// No decimal, so it gets no column.
            ratio: f64,
            /// Has too wide a range for a column.
            stamp: i64,
            is_sold: bool,
            brand: Option<String>,
            name: String,
            size: Size,
            serials: Vec<u64>,
            $($field: $type),*
        }
    };
}

item!(First {});
item!(Item { rating: Option<i8>, colour: Option<String> });

/// The value of a field in the model.
#[derive(Clone, Debug, PartialEq, PartialOrd)]
enum Value {
    Number(f64),
    Text(String),
    Bool(bool),
}

impl Item {
    fn random(id: u32, is_wide: bool, random: &mut Random) -> Self {
        let text = |random: &mut Random| random.pick(&["", "Acme", "Bolt", "acme", "Čerta"]).to_owned();
        Self {
            id,
            count: random.below(200) as i32 - 100,
            stock: random.optional(|random| random.pick(&[0, 1, 2, 63, 64, 65, u16::MAX])),
            price: random.optional(|random| (random.below(5000) as f64 - 500.0) / 100.0),
            weight: random.below(300) as f32 / 10.0,
            ratio: (random.below(1000) as f64).sqrt() - 9.0,
            stamp: (random.next() as i64) >> 20,
            is_sold: random.below(3) == 0,
            brand: random.optional(text),
            name: format!("the name of {}", random.below(2000)),
            size: random.pick(&[Size::Small, Size::Large]),
            serials: (0..5).map(|_| random.next()).collect(),
            rating: random.optional(|random| random.pick(&[i8::MIN, -1, 0, 5, i8::MAX])).filter(|_| is_wide),
            colour: random.optional(text).filter(|_| is_wide),
        }
    }

    fn first(&self) -> First {
        let Self {
            id, count, stock, price, weight, ratio, stamp, is_sold, brand, name, size, serials, ..
        } = self.clone();
        First { id, count, stock, price, weight, ratio, stamp, is_sold, brand, name, size, serials }
    }

    fn value(&self, field: &str) -> Option<Value> {
        Some(match field {
            "id" => Value::Number(self.id.into()),
            "count" => Value::Number(self.count.into()),
            "stock" => Value::Number(self.stock?.into()),
            "price" => Value::Number(self.price?),
            "weight" => Value::Number((f64::from(self.weight) * 10.0).round() / 10.0),
            "ratio" => Value::Number(self.ratio),
            "stamp" => Value::Number(self.stamp as f64),
            "is_sold" => Value::Bool(self.is_sold),
            "brand" => Value::Text(self.brand.clone()?),
            "name" => Value::Text(self.name.clone()),
            "size" => Value::Text(format!("{:?}", self.size)),
            "rating" => Value::Number(self.rating?.into()),
            "colour" => Value::Text(self.colour.clone()?),
            _ => unreachable!("{field} is no field"),
        })
    }
}

/// A condition of a query.
#[derive(Debug)]
struct Filter(&'static str, Operator, Option<Value>);

impl Filter {
    fn random(fields: &[&'static str], items: &[&Item], random: &mut Random) -> Self {
        use Operator::{AtLeast, AtMost, BeginsWith, Equal, Greater, Less, NotEqual};
        let field = random.pick(fields);
        let value = random.pick(items).value(field);
        let operator = match value {
            Some(Value::Number(_)) => random.pick(&[Equal, NotEqual, Less, AtMost, Greater, AtLeast]),
            Some(Value::Text(_)) => random.pick(&[Equal, Equal, NotEqual, NotEqual, Less, BeginsWith]),
            Some(Value::Bool(_)) | None => random.pick(&[Equal, NotEqual]),
        };
        let value = match value {
            Some(Value::Number(number)) if !matches!(operator, Equal | NotEqual) => {
                Some(Value::Number(near(number, random)))
            }
            other => other,
        };
        Self(field, operator, value)
    }

    fn holds(&self, item: &Item) -> bool {
        let (own, operand) = (item.value(self.0), &self.2);
        match self.1 {
            Operator::Equal => own == *operand,
            Operator::NotEqual => own != *operand,
            _ if own.is_none() => false,
            Operator::Less => own < *operand,
            Operator::AtMost => own <= *operand,
            Operator::Greater => own > *operand,
            Operator::AtLeast => own >= *operand,
            Operator::BeginsWith => {
                matches!((own, operand), (Some(Value::Text(own)), Some(Value::Text(start))) if own.starts_with(start))
            }
        }
    }

    fn condition(&self) -> Condition {
        let value = self.2.clone().map(|value| match value {
            Value::Number(number) => number.to_string(),
            Value::Text(text) => text,
            Value::Bool(value) => value.to_string(),
        });
        Condition { field: self.0.to_owned(), operator: self.1, value, is_quoted: true }
    }
}

/// Returns the number itself, or one that lies between the values of its field.
fn near(number: f64, random: &mut Random) -> f64 {
    number + random.pick(&[0.0, 0.0, 0.125, -0.125])
}

/// Checks the states that together have `items`: a whole one, or all parts.
struct Check<'a> {
    states: &'a [&'a State],
    items: Vec<&'a Item>,
    /// The fields that the schema has.
    fields: &'static [&'static str],
}

impl Check<'_> {
    fn run(&self, random: &mut Random) -> Result<()> {
        self.compare(|state| state.all()?.collect(), |_| true, "all")?;
        for field in FIELDS {
            self.all_where(field, random)?;
        }
        (0..20).try_for_each(|_| self.query(random))
    }

    fn compare(
        &self,
        read: impl Fn(&State) -> Result<Vec<Item>>,
        holds: impl Fn(&Item) -> bool,
        case: &str,
    ) -> Result<()> {
        let mut found = self.states.iter().map(|state| read(state)).collect::<Result<Vec<_>>>()?.concat();
        found.sort_by_key(|item| item.id);
        assert!(found.iter().eq(self.items.iter().copied().filter(|item| holds(item))), "{case}");
        Ok(())
    }

    fn all_where(&self, field: &str, random: &mut Random) -> Result<()> {
        let mut any_value = || {
            let lacking = || if field == "colour" { Value::Text(String::new()) } else { Value::Number(0.0) };
            (0..50).find_map(|_| random.pick(&self.items).value(field)).unwrap_or_else(lacking)
        };
        let (value, other) = (any_value(), any_value());
        let (is_equal, case) =
            (|item: &Item| item.value(field).as_ref() == Some(&value), format!("{field} {value:?}"));
        match (&value, other) {
            (Value::Number(one), Value::Number(other)) => {
                let [start, end]: [Bound<f64>; 2] = [one.min(other), one.max(other)].map(|end| {
                    let end = near(end, random);
                    random.pick(&[Included(end), Included(end), Excluded(end), Excluded(end), Unbounded])
                });
                let holds = |item: &Item| match item.value(field) {
                    Some(Value::Number(own)) => (start, end).contains(&own),
                    _ => false,
                };
                self.compare(
                    |state| state.all_where(field, (start, end))?.collect(),
                    holds,
                    &format!("{field} {start:?} {end:?}"),
                )
            }
            (Value::Text(text), _) => {
                self.compare(|state| state.all_where(field, text)?.collect(), is_equal, &case)
            }
            (Value::Bool(own), _) => {
                self.compare(|state| state.all_where(field, own)?.collect(), is_equal, &case)
            }
            (Value::Number(_), _) => unreachable!("a field has one type"),
        }
    }

    fn query(&self, random: &mut Random) -> Result<()> {
        let filters: Vec<_> = (0..random.pick(&[0, 1, 1, 1, 2, 3]))
            .map(|_| Filter::random(self.fields, &self.items, random))
            .collect();
        let (sorted, is_descending) = (random.pick(self.fields), random.below(2) == 0);
        let (limit, only_odd) = (random.pick(&[0, 0, 1, 7, 7, 100, usize::MAX]), random.below(6) == 0);
        let case =
            format!("{filters:?}, by {sorted}, descending {is_descending}, limit {limit}, odd {only_odd}");

        let matches = self
            .items
            .iter()
            .filter(|item| filters.iter().all(|it| it.holds(item)) && (!only_odd || item.id % 2 == 1));
        let mut expected: Vec<_> = matches.map(|item| (item.value(sorted), item.id)).collect();
        expected.sort_by(|(left, _), (right, _)| match (left, right) {
            (Some(_), Some(_)) if is_descending => right.partial_cmp(left).unwrap(),
            (Some(_), Some(_)) => left.partial_cmp(right).unwrap(),
            (None, None) => Ordering::Equal,
            _ => left.is_none().cmp(&right.is_none()),
        });

        let (conditions, mut matches) = (filters.iter().map(Filter::condition).collect::<Vec<_>>(), 0);
        for state in self.states {
            let mut query = Query::new(state, TypeIndex(0), &conditions)?.limit(limit);
            query = query.sort_by(&[format!("{}{sorted}", if is_descending { "-" } else { "" })])?;
            if only_odd {
                query = query.and_record(|_, record| record.u32(0) % 2 == 1);
            }
            let (found, table) = (query.find()?, &state.tables()[0]);
            let is_held = |id: &u32| self.states.len() == 1 || table.get_bytes(&id.to_le_bytes()).is_some();
            let first: Vec<_> = expected.iter().map(|(_, id)| *id).filter(is_held).take(limit).collect();
            assert_eq!(ids_of(&found.rows), first, "{case}");
            matches += found.matches;

            // A scan that is continued later.
            let (query, middle) = (query.limit(0), random.below(4));
            let (begun, rest) = (query.scan(0..middle)?, query.scan(middle..usize::MAX)?);
            assert_eq!(
                (begun.matches + rest.matches, begun.searched + rest.searched),
                (found.matches, table.len()),
                "{case}"
            );
        }
        assert_eq!(matches, expected.len() as u64, "{case}");
        Ok(())
    }
}

/// Publishes random changes of `items`.
async fn change(
    producer: &mut Producer,
    items: &mut BTreeMap<u32, Item>,
    step: usize,
    random: &mut Random,
) -> Result<()> {
    let is_wide = step >= WIDER_STEP;
    if step == WIDER_STEP {
        producer.declare::<Item>()?;
    }
    let (count, end) = (items.len() / if step == LARGE_STEP { 3 } else { 100 }, items.len() * 11 / 10);
    let changes = (0..count).map(|_| {
        let id = random.below(end) as u32;
        (id, random.optional(|random| Item::random(id, is_wide, random)))
    });
    let changes: BTreeMap<_, _> = changes.collect();
    Box::pin(producer.incremental(|writer| {
        changes.iter().try_for_each(|(id, item)| match item {
            Some(item) if is_wide => writer.upsert_record(item),
            Some(item) => writer.upsert_record(&item.first()),
            None => writer.delete_record::<First>(id),
        })
    }))
    .await?;
    items.retain(|id, _| !changes.contains_key(id));
    items.extend(changes.into_iter().filter_map(|(id, item)| Some((id, item?))));
    Ok(())
}

async fn run_history(seed: u64, records: u32) -> Result<()> {
    let (fixture, random) = (Fixture::new(), &mut Random(seed));
    let mut items: BTreeMap<_, _> = (0..records).map(|id| (id, Item::random(id, false, random))).collect();
    let mut producer = Box::pin(fixture.producer().packed_snapshots(true).parts(2).start()).await?;
    producer.declare::<First>()?;
    Box::pin(producer.cycle(|writer| items.values().try_for_each(|item| writer.add_record(&item.first()))))
        .await?;

    let thresholds = CompactionThresholds { base_records: 0, ..CompactionThresholds::default() };
    let plain = Box::pin(fixture.consumer().packed(false).start()).await?;
    let (overlaid, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    let (compacted, _folder) = start_without_plain_rows(fixture.consumer().compaction(thresholds)).await?;
    let (lower, _folder) = start_without_plain_rows(fixture.consumer().part(0, 2, ["Item"])).await?;
    let (upper, _folder) = start_without_plain_rows(fixture.consumer().part(1, 2, ["Item"])).await?;
    let (consumers, first_base) =
        ([&plain, &overlaid, &compacted, &lower, &upper], compacted.read().column_owners());

    for step in 0..STEPS {
        println!("seed {seed}, step {step}");
        if step > 0 {
            change(&mut producer, &mut items, step, random).await?;
            for consumer in consumers {
                consumer.refresh().await?;
            }
        }
        if step == LARGE_STEP {
            waiting::until(|| compacted.read().column_owners() != first_base).await;
        }
        let [plain, overlaid, compacted, lower, upper] = consumers.map(hollowcast::Consumer::state);
        let fields = &FIELDS[..FIELDS.len() - if step < WIDER_STEP { 2 } else { 0 }];
        for states in [&[&*plain][..], &[&*overlaid], &[&*compacted], &[&*lower, &*upper]] {
            Check { states, items: items.values().collect(), fields }.run(random)?;
        }
        assert_eq!(plain.column_bytes(), 0);
        for state in [overlaid, compacted] {
            assert!((1..=state.memory_bytes() / 4).contains(&state.column_bytes()));
            assert!(state.tables()[0].lacks_plain_rows());
        }
    }
    Box::pin(producer.stop()).await;
    Ok(())
}

/// Runs a history on one thread, whose shards have about `shard_bytes` of plain rows.
fn check_history(seed: u64, records: u32, shard_bytes: u64) -> Result<()> {
    hollowcast::internal::workers::on_one_thread(|| {
        ShardSizes::intend_on_this_thread(shard_bytes);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.unwrap().block_on(Box::pin(run_history(seed, records)))
    })
}

mod busy {
    use super::*;

    #[test]
    fn scans_of_many_shards_agree_with_the_model() -> Result<()> {
        (0..3).try_for_each(|seed| check_history(seed, 1200, 100_000))
    }

    #[tokio::test]
    async fn parallel_scans_of_a_large_shard_agree_with_the_model() -> Result<()> {
        Box::pin(run_history(3, 9000)).await
    }
}
