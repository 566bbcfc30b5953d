//! Indexes of intervals, and indexes that ignore letter case, compared with scans (semantics 28).

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::sync::Arc;

use hollowcast::consumer::{CompactionThresholds, ConsumerBuilder};
use hollowcast::environment::{Random, SeededRandom};
use hollowcast::internal::prelude::*;
use hollowcast::internal::state::fold_case;
use hollowcast::producer::ChangeWriter;
use hollowcast::schema::Type::{Float64, Int16, Int64, List, Text, UInt32};
use hollowcast::schema::{MemberDeclaration, StructIndex};
use hollowcast::state::{IndexDefinition, IndexValue, IntervalDefinition, Point, Row};
use hollowcast::{Producer, Schema, State, Version};
use serde_json::{Value, json};

use crate::rules::fixture::{Events, Fixture};
use crate::support::declarations;
use crate::support::published;
use crate::support::waiting::until;

/// The ends of ranges are positions below this one. Each axis spells them in its own way.
const POSITIONS: u32 = 48;
/// The name of each index, and the label of its fields `NAME0` and `NAME1`.
const AXES: [(&str, &str); 8] = [
    ("int", ""),
    ("float", ""),
    ("text", ""),
    ("day", "date"),
    ("clock", "time(ms)"),
    ("at", "timestamp(ms,utc)"),
    ("sum", "decimal"),
    ("ip", "ip"),
];
/// Letters that CaseFolding.txt folds to the first of their group.
const LETTERS: [&str; 9] = ["σΣς", "kK\u{212a}", "ßẞ", "sSſ", "iI", "İ", "ı", "\0", "\u{1}"];
const IPV4: u128 = 0xffff << 32;

fn schema() -> Schema {
    let mut members = vec![MemberDeclaration::field("id", 0, UInt32)];
    for (at, (name, value_type)) in
        (0..).zip([("int0", Int16), ("int1", Int64), ("float0", Int64), ("float1", Float64)])
    {
        members.push(MemberDeclaration::optional(name, 1 + 2 * at, value_type));
    }
    let ends =
        AXES[2..].iter().flat_map(|(name, _)| [(format!("{name}0"), Text), (format!("{name}1"), Text)]);
    let others = [("word".to_owned(), Text), ("networks".to_owned(), List(Box::new(Text)))];
    let texts = (9..).zip(ends.chain(others));
    members.extend(texts.map(|(ordinal, (name, of))| MemberDeclaration::field(&name, ordinal, of)));
    let mut schema = declarations::schema(vec![("Range", &["id"], members)]);
    let ends = AXES[3..].iter().flat_map(|(name, label)| [0, 1].map(|end| (format!("{name}{end}"), *label)));
    for (field, label) in ends.chain([("networks".to_owned(), "network")]) {
        schema.set_logical(StructIndex(0), &field, label.parse().unwrap()).unwrap();
    }
    schema
}

/// Addresses ascend with the position: below IPv4, within it, and above it.
fn address(position: u32) -> u128 {
    [0, IPV4 | 0x0a00_00f8, 0x2001_0db8 << 96][position as usize / 16] + u128::from(position % 16)
}

/// The values ascend with the position, but most of their texts do not.
fn spelled(axis: &str, position: u32) -> Value {
    let signed = i64::from(position) - 20;
    match axis {
        "int" | "float" => json!(signed * 40),
        "text" => {
            json!(format!("{}{}", "a\0".repeat(position as usize / 2 * 5), "a".repeat(position as usize % 2)))
        }
        "day" => json!(format!("{}-02-{:02}", 2024 + position / 24, 1 + position % 24)),
        "clock" => json!(format!("09:00:{:02}.{}", position / 2, position % 2 * 5)),
        "at" => json!(format!("2026-03-04T10:00:{:02}.{}+02:00", position / 2, position % 2 * 5)),
        "sum" => json!((signed as f64 * 0.75).to_string()),
        _ => json!(Ipv6Addr::from_bits(address(position)).to_string()),
    }
}

#[derive(Clone, Debug)]
struct Record {
    ends: [Option<u32>; 2],
    /// The first and last address of each.
    networks: Vec<(u128, u128)>,
    word: Option<String>,
}

type Records = BTreeMap<u32, Record>;

struct Dice(SeededRandom);

impl Dice {
    fn below(&self, limit: u32) -> u32 {
        (self.0.next_u64() % u64::from(limit)) as u32
    }

    /// Some words are longer than a byte can count.
    fn word(&self, most: u32) -> String {
        let letters: Vec<char> = LETTERS.concat().chars().collect();
        let start = if self.below(8) == 0 { "k".repeat(252) } else { String::new() };
        start
            .chars()
            .chain((0..self.below(most + 1)).map(|_| letters[self.below(letters.len() as u32) as usize]))
            .collect()
    }

    fn record(&self) -> Record {
        let first = self.below(POSITIONS);
        let last = if self.below(5) == 0 {
            self.below(POSITIONS)
        } else {
            (first + self.below(4)).min(POSITIONS - 1)
        };
        let network = |_| {
            let hosts = u128::MAX
                .checked_shr([128, 128, 127, 126, 125, 124, 119, 96, 64, 0][self.below(10) as usize]);
            let (inside, hosts) = (address(self.below(POSITIONS)), hosts.unwrap_or(0));
            (inside & !hosts, inside | hosts)
        };
        Record {
            ends: [first, last].map(|end| (self.below(15) > 0).then_some(end)),
            networks: (0..self.below(3)).map(network).collect(),
            word: (self.below(10) > 0).then(|| self.word(2)),
        }
    }
}

fn upsert(writer: &ChangeWriter, id: u32, record: &Record) -> hollowcast::Result<()> {
    let network = |(first, last): &(u128, u128)| {
        format!("{}/{}", Ipv6Addr::from_bits(*first), (first ^ last).leading_zeros())
    };
    let mut object = json!({"id": id, "word": record.word, "networks": record.networks.iter().map(network).collect::<Vec<_>>()});
    for (axis, _) in AXES {
        for (at, end) in record.ends.iter().enumerate() {
            object[format!("{axis}{at}")] = end.map_or(Value::Null, |end| spelled(axis, end));
        }
    }
    writer.upsert_serialized("Range", &object)
}

fn folded(word: &str) -> String {
    word.chars()
        .map(|letter| LETTERS.iter().find(|group| group.contains(letter)).unwrap().chars().next().unwrap())
        .collect()
}

fn ids<'s>(rows: impl IntoIterator<Item = Row<'s>>) -> Vec<u32> {
    rows.into_iter().map(|row| row.reader().u32(0)).collect()
}

/// Checks that records come in the order of their ranks. Those of equal rank may come in any order.
#[track_caller]
fn assert_ranked<R: Ord>(mut found: Vec<u32>, expected: impl Iterator<Item = (R, u32)>, what: &str) {
    let mut expected: Vec<_> = expected.collect();
    expected.sort();
    expected.dedup();
    let mut rest = &mut found[..];
    for equal in expected.chunk_by(|left, right| left.0 == right.0) {
        rest.split_off_mut(..equal.len()).unwrap_or_default().sort_unstable();
    }
    assert_eq!(found, expected.iter().map(|(_, id)| *id).collect::<Vec<_>>(), "{what}");
}

#[track_caller]
fn assert_finds<R: Ord>(
    state: &State,
    name: &str,
    point: Point<'_>,
    expected: impl Iterator<Item = (R, u32)>,
) {
    let (index, what) =
        (state.interval_index(name).unwrap(), format!("{name} {point:?} in {}", state.version()));
    let found = ids(index.find(point).unwrap());
    assert_eq!(ids(index.get(point).unwrap()).first(), found.first(), "{what}");
    assert_ranked(found, expected, &what);
}

fn check_ranges(state: &State, records: &Records) {
    for position in 0..POSITIONS {
        let ranges = records
            .iter()
            .map(|(id, record)| ((Reverse(record.ends[0]), record.ends[1].unwrap_or(u32::MAX)), *id));
        let ranges = ranges.filter(|((first, last), _)| first.0 <= Some(position) && position <= *last);
        for (axis, _) in AXES {
            let value = spelled(axis, position);
            let point = value.as_str().map_or_else(|| value.as_i64().into(), Point::from);
            assert_finds(state, axis, point, ranges.clone());
        }
        let number = address(position);
        let ip: IpAddr = Ipv6Addr::from_bits(number).to_canonical();
        assert_finds(state, "ip", ip.into(), ranges);
        let networks =
            records.iter().flat_map(|(id, record)| record.networks.iter().map(move |ends| (*ends, *id)));
        let networks = networks.filter(|((first, last), _)| (*first..=*last).contains(&number));
        assert_finds(state, "networks", ip.into(), networks.map(|((first, last), id)| (last - first, id)));
    }
}

fn check_words(state: &State, records: &Records, dice: &Dice) {
    let words = records.iter().filter_map(|(id, record)| Some((record.word.clone()?, *id)));
    let caseless: Vec<_> = words.clone().map(|(word, id)| (folded(&word), id)).collect();
    let longest = |(word, id): (String, u32)| (Reverse(word.len()), id);
    for _ in 0..40 {
        let text = dice.word(3);
        let (point, values, plain) = (text.as_str().into(), [text.as_str().into()], folded(&text));
        assert_eq!(fold_case(&text), plain);
        assert_finds(
            state,
            "prefix",
            point,
            words.clone().filter(|(word, _)| text.starts_with(word)).map(longest),
        );
        let matching = |test: fn(&str, &str) -> bool| {
            caseless.iter().filter(|(word, _)| test(word, &plain)).cloned().collect::<Vec<_>>().into_iter()
        };
        assert_finds(state, "any prefix", point, matching(|word, text| text.starts_with(word)).map(longest));
        for name in ["hash", "sorted"] {
            let index = state.index(name).unwrap();
            assert_ranked(ids(index.find(&values).unwrap()), matching(|word, text| word == text), &text);
            assert_eq!(index.get(&values).unwrap().is_some(), matching(|word, text| word == text).len() > 0);
        }
        if !text.is_empty() {
            let found = ids(state.index("sorted").unwrap().starting_with(&values).unwrap());
            assert_ranked(found, matching(|word, text| word.starts_with(text)), &text);
        }
        let exact = words.clone().filter(|(word, _)| *word == text);
        assert_ranked(ids(state.index("exact").unwrap().find(&values).unwrap()), exact, &text);
    }
}

fn between(axis: &str) -> IntervalDefinition {
    IntervalDefinition::between(axis, "Range", &format!("{axis}0"), &format!("{axis}1"))
}

fn with_indexes(builder: ConsumerBuilder) -> ConsumerBuilder {
    AXES.iter()
        .fold(builder, |builder, (axis, _)| builder.interval_index(between(axis)))
        .interval_index(IntervalDefinition::of("networks", "Range", "networks"))
        .interval_index(IntervalDefinition::of("prefix", "Range", "word"))
        .interval_index(IntervalDefinition::of("any prefix", "Range", "word").ignoring_case())
        .index(IndexDefinition::hash("exact", "Range", ["word"]))
        .index_ignoring_case(IndexDefinition::hash("hash", "Range", ["word"]))
        .index_ignoring_case(IndexDefinition::sorted("sorted", "Range", ["word", "id"]))
}

#[tokio::test]
async fn ranges_are_counted_in_each_version() {
    let (fixture, dice) = (Fixture::new(), Dice(SeededRandom::new(4)));
    let members =
        vec![MemberDeclaration::field("id", 0, UInt32), MemberDeclaration::optional("day", 1, Int64)];
    let schema = declarations::schema(vec![("Rate", &["id"], members)]);
    let mut producer = fixture.producer_builder(schema).start().await.unwrap();
    let (mut days, mut consumer) = (BTreeMap::new(), None);
    for count in [3000, 500, 20] {
        let day = || (dice.below(20) > 0).then(|| i64::from(dice.below(1500)));
        let changes: BTreeMap<_, _> = (0..count).map(|_| (dice.below(3000), day())).collect();
        let written = producer.incremental(|writer| {
            changes
                .iter()
                .try_for_each(|(id, day)| writer.upsert_serialized("Rate", &json!({"id": id, "day": day})))
        });
        published(written.await);
        days.extend(changes);
        if consumer.is_none() {
            let builder = fixture.quiet_consumer().index(IndexDefinition::sorted("day", "Rate", ["day"]));
            consumer = Some(builder.start().await.unwrap());
        }
        let consumer = consumer.as_ref().unwrap();
        consumer.refresh().await.unwrap();
        let state = consumer.state();
        let ends: Vec<_> = (0..40).map(|_| [0, 1].map(|_| i64::from(dice.below(1600)))).collect();
        let keys: Vec<_> = ends.iter().map(|ends| ends.map(|end| [IndexValue::from(end)])).collect();
        let count = |from, to| state.indexes()[0].count(from, to).unwrap() as usize;
        for (&[low, high], [from, to]) in ends.iter().zip(&keys) {
            let scan = |range: std::ops::Range<i64>| {
                days.values().flatten().filter(|day| range.contains(day)).count()
            };
            assert_eq!(count(Included(&from[..]), Excluded(&to[..])), scan(low..high), "{low}..{high}");
            assert_eq!(count(Unbounded, Included(&to[..])), scan(0..high + 1), "..={high}");
            assert_eq!(count(Excluded(&from[..]), Unbounded), scan(low + 1..1500), "{low}..");
        }
    }
}

async fn one_range(fixture: &Fixture) -> Producer {
    let mut producer = fixture.producer_builder(schema()).start().await.unwrap();
    let record = Record { ends: [Some(17), Some(30)], networks: Vec::new(), word: None };
    published(producer.incremental(|writer| upsert(writer, 1, &record)).await);
    producer
}

#[tokio::test]
async fn values_are_converted_or_refused() {
    let fixture = Fixture::new();
    one_range(&fixture).await;
    let consumer = with_indexes(fixture.quiet_consumer())
        .interval_index(IntervalDefinition::between("open", "Range", "word", "text1"))
        .index(IndexDefinition::sorted("first", "Range", ["ip0"]));
    let state = consumer.start().await.unwrap().state();
    let get =
        |name, point: Point<'_>| state.interval_index(name).unwrap().get(point).map(|row| row.is_some());
    for (name, point, is_found) in [
        ("ip", Point::from(Ipv4Addr::new(10, 0, 1, 6)), true),
        ("ip", "10.0.1.7".into(), false),
        ("ip", 0x0a00_00f9.into(), true),
        ("ip", 0x0a00_00f8.into(), false),
        ("networks", "::".into(), false),
        ("int", "-120".into(), true),
        ("int", u64::MAX.into(), false),
        ("float", (-120.5).into(), false),
        ("float", "399.5".into(), true),
        ("open", "".into(), true),
        ("open", IndexValue::Null.into(), false),
    ] {
        assert_eq!(get(name, point).unwrap(), is_found, "{name} {point:?}");
    }
    for (name, point, expected) in [
        ("ip", Point::from("10.0.0"), "index ip: ip0: expected an IP address"),
        ("networks", (-1).into(), "expected a value of type ip for networks, found Int(-1)"),
        ("day", "soon".into(), "expected a date"),
        ("int", Ipv4Addr::LOCALHOST.into(), "found the address 127.0.0.1"),
    ] {
        let error = get(name, point).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
    let first = state.index("first").unwrap();
    for value in [IndexValue::from("::FFFF:a00:f9"), 0x0a00_00f9.into()] {
        assert_eq!(
            [ids(first.get(&[value]).unwrap()), ids(first.starting_with(&[value]).unwrap())],
            [[1], [1]]
        );
    }
    assert!(first.starting_with(&["10.0.".into()]).is_err());
}

#[tokio::test]
async fn fields_that_make_no_interval_fail_the_start() {
    let fixture = Fixture::new();
    one_range(&fixture).await;
    let between = |first, last| IntervalDefinition::between("wrong", "Range", first, last);
    for (definition, expected) in [
        (between("day0", "at1"), "no interval can be made of day0 (date) and at1 (timestamp(ms,utc))"),
        (between("ip0", "word"), "ip0 (ip) and word (Text)"),
        (between("int0", "word"), "int0 (Int16) and word (Text)"),
        (between("networks", "networks"), "networks (network) and"),
        (IntervalDefinition::of("wrong", "Range", "id"), "made of id (UInt32);"),
        (IntervalDefinition::of("wrong", "Range", "ip0"), "made of ip0 (ip);"),
        (IntervalDefinition::of("id", "Range", "word"), "declared twice"),
    ] {
        let builder = fixture.quiet_consumer().index(IndexDefinition::hash("id", "Range", ["id"]));
        let error = builder.interval_index(definition).start().await.err().unwrap().to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[tokio::test]
async fn an_empty_list_has_no_interval() {
    let fixture = Fixture::new();
    let members = declarations::fields(&[("id", UInt32), ("starts", List(Box::new(Int16))), ("last", Int16)]);
    let schema = declarations::schema(vec![("Range", &["id"], members)]);
    let mut producer = fixture.producer_builder(schema).start().await.unwrap();
    let records =
        [json!({"id": 1, "starts": [], "last": 9}), json!({"id": 2, "starts": [1, 3, 3, 8], "last": 9})];
    published(
        producer.cycle(|writer| records.iter().try_for_each(|one| writer.add_serialized("Range", one))).await,
    );
    let definition = IntervalDefinition::between("lists", "Range", "starts", "last");
    let state = fixture.quiet_consumer().interval_index(definition).start().await.unwrap().state();
    assert_eq!(ids(state.interval_indexes()[0].find(5).unwrap()), [2, 2]);
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn histories_give_the_answers_of_a_scan_semantics_28() {
        for (seed, most, base_share, steps) in [(1, 8, 8, 2), (2, 30, 0, 3), (3, 120, 8, 4)] {
            let (fixture, dice, events) =
                (Fixture::new(), Dice(SeededRandom::new(seed)), Arc::new(Events::default()));
            let mut producer = fixture.producer_builder(schema()).start().await.unwrap();
            // Without a share, a compaction merges only the changes.
            let thresholds = CompactionThresholds { base_share, steps, ..CompactionThresholds::default() };
            let start = || {
                let builder =
                    fixture.quiet_consumer().memory(fixture.mapped()).compaction(thresholds).kept_states(1);
                with_indexes(builder.listener(Arc::clone(&events) as _)).start()
            };
            let (mut history, mut consumer) = (vec![Records::new()], None);
            for version in 1..=14 {
                let mut records = history[version - 1].clone();
                let count = if version == 1 { most } else { 1 + most / 10 };
                let changes: Records = (0..count).map(|_| (dice.below(most), dice.record())).collect();
                let removed = Some(dice.below(most))
                    .filter(|id| !changes.contains_key(id) && records.remove(id).is_some());
                let written = producer.incremental(|writer| {
                    removed.iter().try_for_each(|id| {
                        writer.delete_bytes(writer.type_index("Range")?, &id.to_le_bytes())
                    })?;
                    changes.iter().try_for_each(|(id, record)| upsert(writer, *id, record))
                });
                published(written.await);
                records.extend(changes);
                history.push(records);
                if version == 1 || version == 10 {
                    drop(consumer.take());
                    consumer = Some(start().await.unwrap());
                }
                let consumer = consumer.as_ref().unwrap();
                let back = (version % 4 == 0).then(|| version - 1 - dice.below(3) as usize);
                for shown in [version].into_iter().chain(back) {
                    consumer.pin(Version(shown as u64)).await.unwrap();
                    // So a way back and further deltas begin at a compacted state.
                    until(|| shown < 8 || !events.compactions().is_empty()).await;
                    check_ranges(&consumer.read(), &history[shown]);
                    check_words(&consumer.read(), &history[shown], &dice);
                }
                consumer.unpin().await.unwrap();
            }
            assert_eq!(events.failed_compactions(), [""; 0]);
        }
    }

    #[tokio::test]
    async fn deeply_nested_intervals_are_found_and_skipped() {
        const COUNT: u32 = 70_000;
        let fixture = Fixture::new();
        let members = declarations::fields(&[("first", UInt32), ("last", UInt32)]);
        let schema = declarations::schema(vec![("Range", &["first"], members)]);
        let mut producer = fixture.producer_builder(schema).start().await.unwrap();
        // A few intervals in between end as late as much earlier ones.
        let last = |first: u32| if first % 50_000 == 49_999 { 3 * COUNT - 7 } else { 3 * COUNT - first };
        let written = producer.cycle(|writer| {
            let index = writer.type_index("Range")?;
            (0..COUNT).try_for_each(|first| {
                writer.add_words(index, &[1 << 32, u64::from(last(first)) << 32 | u64::from(first)])
            })
        });
        published(written.await);
        let definition = IntervalDefinition::between("nested", "Range", "first", "last");
        let consumer = fixture.quiet_consumer().memory(fixture.mapped()).interval_index(definition);
        let state = consumer.start().await.unwrap().state();
        let index = state.interval_index("nested").unwrap();
        for value in (0..=3 * COUNT + 1).rev().take(10).chain((0..3 * COUNT).step_by(9973)) {
            let expected = (0..COUNT).rev().filter(|first| (*first..=last(*first)).contains(&value));
            assert!(ids(index.find(value).unwrap()).into_iter().eq(expected), "{value}");
        }
        // Without jumps, this would take billions of steps.
        assert!((1..=COUNT).all(|beyond| index.get(3 * COUNT + beyond).unwrap().is_none()));
    }
}
