//! Periods and bands: half-open ends, fields that must be equal, fractions, ranges over plain text, and `--no-overlap`.

use hollowcast::consumer::Memory;
use hollowcast::environment::{Random, SeededRandom};
use hollowcast::state::{IndexDefinition, IndexValue, IntervalDefinition, Row};
use hollowcast::{Consumer, Dataset};

use crate::support::Sandbox;

const PRICE: [&str; 2] = ["--type=Price", "--key=id"];
const SKUS: [&str; 4] = ["", "A", "AB", "ABCD"];
/// Whether the start and the end are excluded.
const EXCLUDED: [(bool, bool); 4] = [(false, false), (false, true), (true, false), (true, true)];

/// An empty `sku` is null.
#[derive(Clone, Copy)]
struct Band {
    sku: &'static str,
    low: Option<i32>,
    high: Option<i32>,
}

impl Band {
    fn random(random: &SeededRandom) -> Self {
        let below = |bound| (random.next_u64() % bound) as i32;
        let low = below(12) - 6;
        let [low, high] = [low, low + below(4)].map(|end| (below(12) > 0).then_some(end));
        Self { sku: SKUS[below(4) as usize], low, high }
    }

    fn contains(self, sku: &str, point: f64, (excludes_start, excludes_end): (bool, bool)) -> bool {
        let begins = |low: f64| if excludes_start { low < point } else { low <= point };
        let reaches = |high: f64| if excludes_end { point < high } else { point <= high };
        self.sku == sku
            && self.low.map(f64::from).is_none_or(begins)
            && self.high.map(f64::from).is_none_or(reaches)
    }
}

/// The points on, beside and between all ends.
fn points() -> impl Iterator<Item = f64> {
    (-14..=18).map(|halves| f64::from(halves) / 2.0)
}

fn table(bands: &[Band]) -> String {
    let cell = |end: Option<i32>| end.map_or_default(|end| end.to_string());
    let rows = bands
        .iter()
        .enumerate()
        .map(|(id, band)| format!("{id},{},{},{}", band.sku, cell(band.low), cell(band.high)));
    format!("id,sku,low,high\n{}\n", rows.collect::<Vec<_>>().join("\n"))
}

fn ids(sandbox: &Sandbox, arguments: &str) -> Vec<u64> {
    let found = sandbox.run("find", &arguments.split(' ').collect::<Vec<_>>()).succeeds();
    assert!(!found.stderr.contains("warning"), "{}", found.stderr);
    found.lines().iter().map(|record| record["id"].as_u64().unwrap()).collect()
}

async fn indexed(sandbox: &Sandbox, index: IntervalDefinition) -> hollowcast::Result<Consumer> {
    let dataset = Dataset::open(sandbox.dataset())?;
    Consumer::builder(&dataset).memory(Memory::Heap).interval_index(index).start().await
}

#[tokio::test]
async fn an_index_can_only_compare_base64_for_equality() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,raw,to\n1,AP8=,5\n", &[PRICE[0], PRICE[1], "--column=raw=bytes"]).succeeds();
    let dataset = Dataset::open(sandbox.dataset()).unwrap();
    let ordinary = |index| Consumer::builder(&dataset).memory(Memory::Heap).index(index).start();
    for refused in [
        ordinary(IndexDefinition::sorted("raw", "Price", ["to", "raw"])).await,
        indexed(&sandbox, IntervalDefinition::between("raw", "Price", "raw", "raw")).await,
        indexed(&sandbox, IntervalDefinition::of("raw", "Price", "raw")).await,
    ] {
        let error = refused.err().unwrap().to_string();
        assert!(error.contains("base64") && error.contains("--column raw=Data"), "{error}");
    }
    ordinary(IndexDefinition::hash("raw", "Price", ["raw"])).await.unwrap();
    indexed(&sandbox, IntervalDefinition::between("raw", "Price", "id", "to").per(["raw"])).await.unwrap();
}

#[tokio::test]
async fn addresses_in_texts_fail_the_start_of_an_interval_index_but_no_later_version() {
    let sandbox = Sandbox::new();
    let index = || IntervalDefinition::between("ranges", "Price", "from", "to");
    sandbox
        .publish(
            "1.csv",
            "id,from,to
1,aa,bb
",
            &PRICE,
        )
        .succeeds();
    let running = indexed(&sandbox, index()).await.unwrap();
    sandbox
        .publish(
            "1.csv",
            "id,from,to
1,10.0.0.1,10.0.0.9
",
            &[],
        )
        .succeeds();
    assert_eq!(running.refresh().await.unwrap().to.0, 2);
    let error = indexed(&sandbox, index()).await.err().unwrap().to_string();
    assert!(error.contains("ranges") && error.contains("--column from=ip --column to=ip"), "{error}");
}

#[tokio::test]
async fn histories_of_bands_give_the_answers_of_a_scan() {
    let (sandbox, random) = (Sandbox::new(), SeededRandom::new(3));
    let mut bands: Vec<_> = (0..80).map(|_| Band::random(&random)).collect();
    sandbox.publish("bands.csv", &table(&bands), &PRICE).succeeds();
    let index = |name| IntervalDefinition::between(name, "Price", "low", "high").per(["sku"]);
    let builder = Consumer::builder(&Dataset::open(sandbox.dataset()).unwrap()).memory(Memory::Heap);
    let builder = builder.interval_index(index("closed")).interval_index(index("half-open").excluding_end());
    let builder = builder.interval_index(index("over").excluding_start());
    let builder = builder.interval_index(index("open").excluding_start().excluding_end());
    let consumer = builder.start().await.unwrap();
    for step in [7, 9, 11] {
        bands.pop();
        bands.iter_mut().step_by(step).for_each(|band| *band = Band::random(&random));
        sandbox.publish("bands.csv", &table(&bands), &PRICE).succeeds();
        consumer.refresh().await.unwrap();
        let state = consumer.state();
        for (index, excluded) in state.interval_indexes().iter().zip(EXCLUDED) {
            for (sku, point) in points().flat_map(|point| SKUS.map(|sku| (sku, point))) {
                let equal = [IndexValue::from(Some(sku).filter(|sku| !sku.is_empty()))];
                let id = |row: Row<'_>| row.reader().data_word(0) as usize;
                let mut found: Vec<_> = index.find_for(&equal, point).unwrap().map(id).collect();
                let first = index.get_for(&equal, point.to_string().as_str()).unwrap().map(id);
                assert_eq!(first, found.first().copied());
                found.sort_unstable();
                let expected = (0..bands.len()).filter(|id| bands[*id].contains(sku, point, excluded));
                assert_eq!(found, expected.collect::<Vec<_>>(), "{sku} {point} {excluded:?}");
            }
            assert!(index.get(1).unwrap_err().to_string().contains("expected values for sku and"));
        }
    }
}

#[test]
fn find_takes_fractions_and_excludes_ends() {
    let sandbox = Sandbox::new();
    let bands = "id,low,high\n1,-3,0\n2,0,2\n3,2,10\n4,9007199254740993,\n";
    sandbox.publish("bands.csv", bands, &[&PRICE[..], &["--column=high=UInt8"]].concat()).succeeds();
    let cases: [(&str, &[u64]); 15] = [
        ("--all --containing low:exclusive,high=2", &[2]),
        ("--all --containing low:exclusive,high=2.01", &[3]),
        ("--all --containing low:exclusive,high:exclusive=9", &[3]),
        ("--all --containing low:exclusive,high:exclusive=-2.5", &[1]),
        ("--all --containing low,high=2", &[3, 2]),
        ("--all --containing low,high=2.0", &[3, 2]),
        ("--all --containing low,high:exclusive=2", &[3]),
        ("--all --containing low,high:exclusive=1.99", &[2]),
        ("--all --containing low,high=2.5", &[3]),
        ("--all --containing low,high=-0.5", &[1]),
        ("--all --containing low,high:exclusive=1e300", &[4]),
        ("low<-2.5", &[1]),
        ("low>9007199254740992.5", &[4]),
        ("low>=9007199254740993.1", &[]),
        ("high<=-0.5", &[]),
    ];
    for (arguments, expected) in cases {
        assert_eq!(ids(&sandbox, arguments), expected, "{arguments}");
    }
    sandbox.run("find", &["--containing=id,low,high=1,2"]).fails(2, &["a filter such as"]);
}

#[test]
fn texts_that_are_in_order_can_be_compared() {
    let sandbox = Sandbox::new();
    let content = "id,name,day,at,slash\n1,Pot 1,2026-03-04,9:00,1/2/2026\n";
    sandbox.publish("1.csv", content, &[PRICE[0], PRICE[1], "--column=slash=Text"]).succeeds();
    assert_eq!(ids(&sandbox, r#"name>A day>2026-01-01 at>"1:00""#), [1]);
    for (filter, advice) in [("day<2026-3-1", "day=date"), ("slash>1/2/2026", "if the day comes first")] {
        sandbox.run("find", &[filter]).fails(2, &[advice]);
    }
}

#[test]
fn periods_that_cannot_be_checked_are_refused() {
    for (rows, rule, status, message) in [
        ("1,1,2\n2,2,3", "from,to", 3, "write to:exclusive"),
        ("1,1,2\n2,2,3", "from,to", 3, "write from:exclusive"),
        ("1,1,2\n2,3,4", "to,from", 3, "end before they begin"),
        ("1,1,x", "from,to", 2, "the same type"),
        ("1,1,2", "form,to", 2, "did you mean from?"),
        ("1,1,2", "from", 2, "as in sku,from,to"),
    ] {
        let options = [PRICE[0], PRICE[1], "--no-overlap", rule];
        Sandbox::new().publish("1.csv", &format!("id,from,to\n{rows}\n"), &options).fails(status, &[message]);
    }
    let lines =
        r#"[{"id":1,"from":"01.01.2025","to":"02.03.2025"},{"id":2,"from":"03.02.2025","to":"04.02.2025"}]"#;
    Sandbox::new()
        .publish("1.json", lines, &[PRICE[0], PRICE[1], "--no-overlap=from,to"])
        .fails(3, &["--column 'to=date(%d.%m.%Y)'"]);
}

#[test]
fn a_stored_rule_warns_of_spark_and_checks_changes() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,from,to\n1,2025-01-01,2026-01-01\n2,2026-01-01,\n", &PRICE).succeeds();
    let said = sandbox.run("rules", &["--no-overlap=from,to:exclusive"]).succeeds().stderr;
    assert!(said.contains("Spark cannot check") && !said.contains("violates"), "{said}");
    sandbox.run("set", &["1", "to=2026-01-02"]).fails(3, &["stored rule no-overlap", "2 in all"]);
    sandbox.run("set", &["1", "to=2025-12-31"]).succeeds();
}

#[test]
fn find_refuses_a_question_that_differs_from_the_stored_rule() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,sku,from,to\n1,A,1,5\n2,B,2,6\n", &PRICE).succeeds();
    sandbox.run("rules", &["--no-overlap=sku,from,to:exclusive"]).succeeds();
    sandbox.run("find", &["sku=A", "--containing=from,to=5"]).fails(2, &["write to:exclusive"]);
    sandbox.run("find", &["--containing=from,to:exclusive=3"]).fails(2, &["add a filter on sku"]);
    assert_eq!(ids(&sandbox, "sku=A --containing=from,to:exclusive=3"), [1]);
    assert_eq!(ids(&sandbox, "--all --containing=from,to:exclusive=3"), [2, 1]);
}

#[test]
fn a_stored_rule_can_exclude_the_start_of_capitalised_columns() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,Over,Upto\n1,0,2\n2,2,5\n", &PRICE).succeeds();
    let said = sandbox.run("rules", &["--no-overlap=Over:exclusive,Upto"]).succeeds().stderr;
    assert!(said.contains("Spark cannot check") && !said.contains("violates"), "{said}");
    assert_eq!(ids(&sandbox, "--all --containing=Over:exclusive,Upto=2"), [1]);
    sandbox.run("find", &["--containing=Over,Upto:exclusive=2"]).fails(2, &["write Over:exclusive"]);
    sandbox.run("set", &["1", "Upto=3"]).fails(3, &["stored rule no-overlap", "2 in all"]);
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_range_over_text_names_the_type_that_gives_the_right_answer() {
        for (from, to, value, advised) in [
            ("2026-03-07 08:00:00", "2026-03-07 17:59:59", "2026-03-07T09:00:00", "timestamp"),
            ("2026-03-07T11:00:00+02:00", "2026-03-07T12:00:00+02:00", "2026-03-07T09:30:00Z", "timestamp"),
            ("30.01.2025", "01.12.2025", "2025-06-15", "date(%d.%m.%Y)"),
            ("9/2/2025", "12/31/2025", "2025-10-15", "date(%m/%d/%Y)"),
            ("9/2/2025 8:00", "31/12/2025 9:00", "2025-03-15", "timestamp(%d/%m/%Y %H:%M)"),
            ("4 March 2025", "1 June 2025", "2025-04-15", "date(%d %B %Y)"),
            ("8:00:00", "12:00:00", "9:00:00", "time"),
            ("8:00:00", "25:10:00", "9:00:00", "duration(s)"),
            ("008", "012", "9", "decimal"),
            ("8", "12", "9", "Int64"),
            ("8", "12.5", "9", "Float64"),
            ("10.0.0.8", "10.0.0.12", "10.0.0.9", "ip"),
        ] {
            let (plain, typed) = (Sandbox::new(), Sandbox::new());
            for (sandbox, of) in [(&plain, "Text"), (&typed, advised)] {
                let (first, last) = (format!("--column=from={of}"), format!("--column=to={of}"));
                sandbox
                    .publish(
                        "1.csv",
                        &format!("id,from,to\n1,{from},{to}\n"),
                        &[PRICE[0], PRICE[1], &first, &last],
                    )
                    .succeeds();
            }
            let index = IntervalDefinition::between("periods", "Price", "from", "to");
            indexed(&typed, index.clone()).await.unwrap();
            match indexed(&plain, index).await {
                Ok(_) => assert!(from.starts_with("2026-03-07 "), "only these texts are in order: {from}"),
                Err(error) => {
                    let text = error.to_string().replace('\'', "");
                    assert!(text.contains(&format!("--column to={advised}")), "{advised}: {text}");
                }
            }
            // A filter is judged by its own value, and dates of ISO 8601 have the order of texts.
            for question in [format!("--containing=from,to={value}"), format!("to>={value}")] {
                assert_eq!(ids(&typed, &question), [1], "{question}");
                if !value.starts_with("2025-") {
                    plain.run("find", &[&question]).fails(2, &["the type Text", "double quotes"]);
                }
            }
        }
    }

    #[test]
    fn overlaps_are_those_that_a_comparison_of_all_pairs_finds() {
        let (random, mut passed) = (SeededRandom::new(5), 0);
        for count in 3..13 {
            let bands: Vec<_> = (0..count).map(|_| Band::random(&random)).collect();
            let rules = [
                "sku,low,high",
                "Price:sku,low,high:exclusive",
                "sku,low:exclusive,high",
                "sku,low:exclusive,high:exclusive",
            ];
            for (rule, excluded) in rules.into_iter().zip(EXCLUDED) {
                let holders =
                    |sku, point| bands.iter().filter(|band| band.contains(sku, point, excluded)).count();
                let overlapping = bands.iter().filter(|band| {
                    points()
                        .any(|point| band.contains(band.sku, point, excluded) && holders(band.sku, point) > 1)
                });
                let published = Sandbox::new().publish(
                    "1.csv",
                    &table(&bands),
                    &[PRICE[0], PRICE[1], "--no-overlap", rule],
                );
                match overlapping.count() {
                    0 => {
                        published.succeeds();
                        passed += 1;
                    }
                    count => {
                        published
                            .fails(3, &["periods with the same sku overlap", &format!(", {count} in all")]);
                    }
                }
            }
        }
        assert!((6..34).contains(&passed), "{passed}");
    }
}
