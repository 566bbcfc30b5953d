//! Reports with titles, sums and footers: following the advice gives their records, and never the opposite advice.

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, RngSeed};

use super::advice::advised;
use super::{dataset, first, publish, records};
use crate::support::{RunResult, Sandbox};

const FILMS: &str = "id,seats,takings\nAlien,12,234.5\nHeat,7,245.25\n";

/// A generated table, and its records as [`records`] prints them.
#[derive(Debug)]
struct Report {
    content: String,
    expected: String,
}

fn reports() -> impl Strategy<Value = Report> {
    let titles = vec!["", "Sales\n", "Sales 2026\nof March\n\n", "Sales,March,\n,,\n", "# Sales\n"];
    let footers = vec![
        "Total,9,9",
        "Grand Total,9,9",
        "TOTAL REVENUE,9,9",
        "Total (4 items),9,9",
        "Subtotal:,9,",
        "Report total,9",
        "Source: the shop,,",
        "* provisional figures",
        "(4 rows)",
        "EOF,,",
    ];
    let gap = || select(vec!["", "", "\n", ",,\n"]);
    (
        (select(titles), select(vec!["", "T-", "Tea"]), prop_oneof![3..9_usize, 150..160_usize]),
        (gap(), prop::collection::vec((gap(), select(footers)), 0..4), gap()),
        (select(vec![",", ";", "\t"]), select(vec!["\n", "\r\n"])),
    )
        .prop_map(|((title, prefix, count), (inner_gap, footer, end), (delimiter, line_end))| {
            let (mut lines, mut expected) = (vec![format!("{title}id,n,m\n")], Vec::new());
            for id in 100..100 + count {
                lines.push(format!("{}{prefix}{id},{},5\n", if id == 102 { inner_gap } else { "" }, id % 7));
                let key = if prefix.is_empty() { id.to_string() } else { format!("'{prefix}{id}'") };
                expected.push(format!("{{'id':{key},'n':{},'m':5}}", id % 7));
            }
            lines.extend(footer.iter().map(|(gap, row)| format!("{gap}{row}\n")));
            let content = (lines.concat() + end).replace(',', delimiter).replace('\n', line_end);
            Report { content, expected: expected.concat() }
        })
}

/// Follows the advice to skip lines. Returns the dataset and the last result.
fn follow(content: &str) -> (Sandbox, RunResult) {
    let mut options = BTreeMap::new();
    for _ in 0..5 {
        let words: Vec<_> = options.iter().map(|(flag, value)| format!("{flag}={value}")).collect();
        let (sandbox, result) =
            first("1.csv", content, &words.iter().map(String::as_str).collect::<Vec<_>>());
        let Some(at) = result.stderr.find(" --skip-") else { return (sandbox, result.succeeds()) };
        let [flag, value] = advised(&result.stderr[at..], "").try_into().unwrap();
        options.insert(flag, value);
    }
    panic!("{options:?} do not read the file");
}

mod busy {
    use super::*;

    proptest! {
        #![proptest_config(Config {
            cases: 32,
            max_shrink_iters: 32,
            rng_seed: RngSeed::Fixed(1),
            failure_persistence: None,
            ..Config::default()
        })]

        #[test]
        fn the_advice_leads_to_the_records_and_then_ends(report in reports()) {
            let (sandbox, result) = follow(&report.content);
            prop_assert_eq!(records(&sandbox), report.expected);
            for advice in ["fewer", "--skip", "--comment", "counts as"] {
                prop_assert!(!result.stderr.contains(advice), "{:?}", result);
            }
        }
    }

    #[test]
    fn a_sum_at_the_end_is_refused_until_it_is_skipped() {
        for label in ["Total (4 items)", "Total revenue", "Total Revenue", "SUBTOTAL:", "Grand Total"] {
            let content = format!("{FILMS}{label},19,479.75\n");
            first("1.csv", &content, &[]).1.fails(3, &["1.csv:4", label, "--skip-footer 1"]);
            let skipped = first("1.csv", &content, &["--skip-footer=1"]).1.succeeds();
            assert!(!skipped.stderr.contains("1.csv"), "{skipped:?}");
        }
    }

    #[test]
    fn punctuation_and_other_languages_hide_no_sum() {
        let marked = ["Sub-total", "Grand-Total", "Total*", "Total.", "** Total **"];
        for label in marked.into_iter().chain(["Gesamtergebnis", "Totaal", "Totale", "合計"]) {
            let content = format!("{FILMS}{label},19,479.75\n");
            first("1.csv", content, &[]).1.fails(3, &["1.csv:4", label, "--skip-footer 1"]);
        }
        for rows in ["requests_total,1,2.5", "Total Recall,3,4.5\nUp,1,2.5"] {
            first("1.csv", format!("{FILMS}{rows}\n"), &[]).1.succeeds();
        }
    }

    #[test]
    fn a_header_with_known_names_is_not_called_a_title() {
        let sandbox = dataset("id,name,age\na,Lee,3\n");
        for content in ["id,name,age\na,Lee, Ann,3\n", "id,name,age,,\na,Lee, Ann,3,\n"] {
            for refused in [publish(&sandbox, "2.csv", content, &[]), first("2.csv", content, &[]).1] {
                refused.fails(3, &["2.csv:2"]);
                assert!(!refused.stderr.contains("--skip-lines"), "{refused:?}");
            }
        }
    }
}
