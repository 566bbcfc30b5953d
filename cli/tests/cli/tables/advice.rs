//! Whoever follows the advice of a message gets the records of the clean file.

use super::{dataset, first, is_unchanged, publish, records};
use crate::support::Sandbox;

const CLEAN: &str = "id,name,price\n1,Assam,1250\n2,Thé vert,\n3,Mate,\n";

/// Returns the first option that a message recommends. `choice` is the value of one that only the user can know.
pub(super) fn advised(message: &str, choice: &str) -> Vec<String> {
    let start = message.find(" --").unwrap_or_else(|| panic!("no advice in {message}"));
    let mut words = message[start..].split_whitespace();
    let flag = words.next().unwrap();
    let value = match flag.trim_end_matches([';', ',']) {
        "--names" | "--delimiter" => Some(choice),
        bare if bare != flag => None,
        _ => words.next().map(|value| value.trim_end_matches([';', ',']).trim_matches('\'')),
    };
    [flag.trim_end_matches([';', ','])].into_iter().chain(value).map(str::to_owned).collect()
}

/// Publishes a file over the `clean` one, with the first advice of each refusal. Returns the options.
#[track_caller]
fn follow(clean: &Sandbox, content: &[u8], choice: &str) -> Vec<String> {
    let (expected, mut options) = (records(clean), Vec::<String>::new());
    for _ in 0..3 {
        let result =
            publish(clean, "2.csv", content, &options.iter().map(String::as_str).collect::<Vec<_>>());
        if result.code == 0 {
            assert!(!options.is_empty(), "the file was not refused");
            assert_eq!(records(clean), expected, "{options:?}");
            return options;
        }
        options.extend(advised(result.stderr.lines().last().unwrap(), choice));
    }
    panic!("{options:?} do not read {}", String::from_utf8_lossy(content));
}

#[test]
fn the_advice_on_quotes_and_backslashes_gives_the_clean_records() {
    let table = |cells: [&str; 3]| format!("id,a\n1,{}\n2,{}\n3,{}\n", cells[0], cells[1], cells[2]);
    let clean = dataset(&table([r#""27""""#, r"docs\new\table", r#""a,b\c""#]));
    let of_spark = table([r#""27\"""#, r"docs\new\table", r#""a,b\\c""#]);
    assert_eq!(follow(&clean, of_spark.as_bytes(), ""), ["--quoted-escapes"]);
    let of_mysql = table([r#""27\"""#, r"docs\\new\\table", r"a\,b\\c"]);
    for tried in [&[][..], &["--quoted-escapes"]] {
        publish(&clean, "2.csv", &of_mysql, tried).fails(3, &["pass --escapes"]);
    }
    is_unchanged(publish(&clean, "2.csv", of_mysql, &["--escapes"]));
    follow(&dataset("id,a\n1,\"\"\"Earl\"\" Grey\"\n"), b"id\ta\n1\t\"Earl\" Grey\n", "");
}

#[test]
fn an_option_that_would_damage_the_records_is_not_named() {
    for (content, harmful) in [
        ("id,a,b\n1,x,y\n2,x\n3,y,z\n", "--skip-footer"),
        ("id,a,b\nGreen teas,,\nT-1,y,z\n", "--skip-footer"),
        ("id,a\n1,x\n# old\n2,y\n", "--short-rows"),
        ("id,a\n1,\"5\\\" tin\"\n", "--no-quotes"),
    ] {
        let refused = first("1.csv", content, &[]).1;
        assert!(refused.code == 3 && !refused.stderr.contains(harmful), "{refused:?}");
    }
}

#[test]
fn the_advice_on_dates_and_times_gives_the_clean_records() {
    let clean = first("1.csv", "id,to\n1,2026-03-04\n2,\n", &["--column=to=date"]).0;
    for word in ["N/A", "-", "0000-00-00", r"\N"] {
        follow(&clean, format!("id,to\n1,2026-03-04\n2,{word}\n").as_bytes(), "");
    }
    let times = "id,at\n1,4:44:00\n2,100:15:01\n";
    let options = advised(&first("1.csv", times, &["--column=at=time"]).1.stderr, "");
    let sandbox = first("1.csv", times, &[&options[0], &options[1]]).0;
    publish(&sandbox, "2.csv", times, &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'at':17040}{'id':2,'at':360901}");
    publish(&sandbox, "3.csv", "id,at\n1,3:45\n", &[]).fails(3, &["3:45"]);
}

#[test]
fn different_records_with_one_key_get_a_longer_key() {
    let prices = "id,name,land,until,price\n1,a,DE,May,5\n1,a,DE,,6\n1,a,FR,,7\n";
    assert_eq!(advised(&first("1.csv", prices, &[]).1.stderr, ""), ["--key", "id,land,until"]);
    let sandbox = Sandbox::new();
    publish(&sandbox, "1.csv", prices, &["--type=Tea", "--key=id,land,until"]).succeeds();
    let expected = "{'id':1,'name':'a','land':'DE','until':'','price':6}\
                    {'id':1,'name':'a','land':'DE','until':'May','price':5}\
                    {'id':1,'name':'a','land':'FR','until':'','price':7}";
    assert_eq!(records(&sandbox), expected);
    assert_eq!(advised(&first("1.csv", "id,a,b\n1,x,y\n1,x,y\n", &[]).1.stderr, "")[0], "--duplicates");
}

mod busy {
    use super::*;

    #[test]
    fn only_patterns_that_read_the_date_are_advised() {
        let clean = first("1.csv", "id\n2026-03-24\n", &["--column=id=date"]).0;
        follow(&clean, b"id\n24-Mar-26\n", "");
        publish(&clean, "2.csv", "id\n03/04/2026\n", &[]).fails(3, &["date(%m/%d/%Y)", "date(%d/%m/%Y)"]);
        assert!(!publish(&clean, "2.csv", "id\nsoon\n", &[]).stderr.contains('%'));
    }

    #[test]
    fn the_advice_on_the_layout_gives_the_clean_records() {
        let (clean, rows) = (dataset(CLEAN), CLEAN.split_once('\n').unwrap().1);
        for content in [
            format!("Tea,,March\n{CLEAN}"),
            rows.to_owned(),
            CLEAN.replace("\n2", "\n// sold out\n2"),
            CLEAN.replace(",\n", "\n"),
            CLEAN.replace("Mate,", "Mate"),
            CLEAN.replace("Mate,", "\"Mate\"").replace(',', "\t"),
            format!("{CLEAN}1,Assam,1250\n"),
        ] {
            follow(&clean, content.as_bytes(), "id,name,price");
        }
    }

    #[test]
    fn the_advice_on_cells_gives_the_clean_records() {
        let clean = dataset(CLEAN);
        for content in [
            CLEAN.replace(',', ";").replace("1250", "1.250"),
            CLEAN.replace(",\n", ",-\n"),
            CLEAN.replace(",\n", ",#N/A\n"),
        ] {
            follow(&clean, content.as_bytes(), "");
        }
        let networks = first("1.csv", "id\n192.0.2.0/24\n2001:db8::/32\n", &["--column=id=network"]).0;
        follow(&networks, b"id\n192.0.2.67/24\n2001:db8::1/32\n", "");
    }
}
