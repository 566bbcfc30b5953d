//! Reports with titles, sums and footers: following the advice gives their records, and never the opposite advice.

use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, RngSeed};

use super::advice::advised;
use super::pasted::pasted;
use super::{NEW, dataset, first, publish, records};
use crate::support::waiting::WithDeadline;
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

/// Follows each proposed command, or else names the key and follows the advice to skip lines. Returns the dataset and
/// the last result.
fn follow(content: &str, given: &[&str]) -> (Sandbox, RunResult) {
    let mut options: Vec<_> = given.iter().map(|&option| option.to_owned()).collect();
    for _ in 0..5 {
        let sandbox = Sandbox::new();
        let mut result =
            publish(&sandbox, "1.csv", content, &options.iter().map(String::as_str).collect::<Vec<_>>());
        if result.stderr.contains("command below") {
            result = RunResult::from(sandbox.program().args(pasted(&result, "\n  hollowcast ")).run_to_end())
                .succeeds();
            return (sandbox, result);
        }
        assert!(!result.stderr.contains("fewer"), "{options:?}: {result:?}");
        if result.code != 0 && !options.contains(&"--key".to_owned()) {
            options.extend(NEW.map(str::to_owned));
            continue;
        }
        let flags = [" --comment", " --skip-lines", " --skip-footer"];
        match flags.iter().find_map(|flag| result.stderr.find(flag)) {
            Some(at) => options.extend(advised(&result.stderr[at..], "")),
            None => return (sandbox, result.succeeds()),
        }
    }
    panic!("{options:?} do not read the file");
}

#[test]
fn an_ambiguous_date_gets_both_patterns_and_a_clear_date_its_own() {
    let table = |days: [&str; 2]| format!("id,day\n1,{}\n2,{}\n", days[0], days[1]);
    let sandbox = dataset(&table(["2026-03-01", "2026-07-01"]));
    for (days, expected) in [
        (["01/03/2026", "01/07/2026"], &["date(%m/%d/%Y)", "date(%d/%m/%Y)"][..]),
        (["01.03.2026", "01.07.2026"], &["date(%d.%m.%Y)"]),
        (["03.01.2026", "07.01.2026"], &[]),
        (["46082", "46204"], &[]),
    ] {
        let result = publish(&sandbox, "2.csv", table(days), &["--dry-run"]);
        result.fails(0, &[&["changes its spelling"], expected].concat());
        assert_eq!(result.stderr.matches("date(").count(), expected.len(), "{result:?}");
    }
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
        fn the_advice_leads_to_the_records_and_then_ends(report in reports(), names_key: bool) {
            let (sandbox, result) = follow(&report.content, if names_key { &NEW } else { &[] });
            prop_assert_eq!(records(&sandbox), report.expected);
            for advice in ["fewer", "--skip", "--comment", "counts as"] {
                prop_assert!(!result.stderr.contains(advice), "{:?}", result);
            }
        }
    }

    #[test]
    fn a_sum_at_the_end_gets_a_note_until_it_is_skipped() {
        for label in ["Total (4 items)", "Total revenue", "Total Revenue", "SUBTOTAL:", "Grand Total"] {
            let content = format!("{FILMS}{label},19,479.75\n");
            first("1.csv", &content, &[]).1.fails(0, &["1.csv:4", label, "--skip-footer 1"]);
            let skipped = first("1.csv", &content, &["--skip-footer=1"]).1.succeeds();
            assert!(!skipped.stderr.contains("1.csv"), "{skipped:?}");
        }
    }

    #[test]
    fn punctuation_and_other_languages_hide_no_sum() {
        let marked = ["Sub-total", "Grand-Total", "Total*", "Total.", "** Total **", "Total, all items"];
        for label in marked.into_iter().chain(["Gesamtergebnis", "Totaal", "Totale", "合計"]) {
            let content = format!("{FILMS}\"{label}\",19,479.75\n");
            first("1.csv", content, &[]).1.fails(0, &["1.csv:4", "like a sum", "--skip-footer 1"]);
        }
        let result = first("1.csv", format!("{FILMS}requests_total,1,2.5\n"), &[]).1.succeeds();
        assert!(!result.stderr.contains("counts as"), "{result:?}");
    }

    #[test]
    fn a_sum_in_any_cell_of_the_key_gets_a_note() {
        let rows = |region| (0..200).map(|id| format!("{region},T-{id},1\n")).collect::<String>();
        for (rest, advice) in [(String::new(), "--skip-footer 1"), (rows("S"), "remove all sums")] {
            let content = format!("region,name,n\n{}N,Total,200\n{rest}", rows("N"));
            publish(&Sandbox::new(), "1.csv", content, &["--type=Tea", "--key=region,name"])
                .fails(0, &["1.csv:202", "\"Total\"", advice]);
        }
    }

    #[test]
    fn the_sums_of_accounts_get_a_note_and_films_do_not() {
        let accounts =
            "id,n\nSales,12\nFees,8\nTotal Income,20\nRent,3\nWages,9\nTotal Expenses,12\nNet Profit,8\n";
        first("1.csv", accounts, &[]).1.fails(0, &["1.csv:4", "remove all sums"]);
        for films in
            ["Total Recall", "Total Eclipse,1,2.5\nTotal Recall", "Dim Sum,1,2.5\nJaws,1,2.5\nTotal Recall"]
        {
            let result = first("1.csv", format!("{FILMS}{films},3,4.5\nUp,1,2.5\n"), &[]).1.succeeds();
            assert!(!result.stderr.contains("counts as"), "{result:?}");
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

    #[test]
    fn a_date_with_a_short_year_gets_each_pattern() {
        for (day, expected) in [
            ("26/03/01", &["day comes first", "%d/%m/%y", "year comes first", "%y/%m/%d"][..]),
            ("01/03/26", &["month comes first", "%m/%d/%y", "%d/%m/%y", "%y/%m/%d"]),
            ("26.03.01", &["%d.%m.%y", "%y.%m.%d"]),
        ] {
            first("1.csv", format!("id,day\n1,{day}\n"), &["--column=day=date"]).1.fails(3, expected);
        }
    }

    #[test]
    fn records_of_another_sort_are_no_footer() {
        for count in [3, 300] {
            let rows = |prefix: &str| {
                (0..count).map(|id| format!("{prefix}{id},{prefix}{id}\n")).collect::<String>()
            };
            let result =
                first("1.csv", format!("id,last\n{}{}", rows("10.0.0."), rows("2c0f::")), &[]).1.succeeds();
            assert!(!result.stderr.contains("counts as a record"), "{result:?}");
        }
    }

    #[test]
    fn among_many_records_a_sum_gets_a_note_and_a_name_does_not() {
        let films = |from| (from..from + 200).map(|id| format!("Part {id},1,2.5\n")).collect::<String>();
        for (label, is_sum) in [
            ("Subtotal:", true),
            ("Total revenue", true),
            ("Total (4 items)", true),
            ("Sub-total", true),
            ("** Total **", true),
            ("Total Recall", false),
            ("total.example", false),
            ("TOTAL RECALL (1990)", false),
            ("Dim Sum", false),
        ] {
            let result =
                first("1.csv", format!("{FILMS}{}{label},3,4.5\n{}", films(0), films(200)), &[]).1.succeeds();
            assert_eq!(result.stderr.contains("1.csv:204"), is_sum, "{result:?}");
            assert!(!result.stderr.contains("--skip-footer"), "{result:?}");
        }
    }
}
