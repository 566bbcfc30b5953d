//! Findings and downloads on the web pages.

use super::{line, publish, start};
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox};

#[test]
fn a_download_keeps_text_as_text_and_numbers_as_numbers() {
    let sandbox = Sandbox::new();
    let marked = ["=1+1", "-2", "@a", "00123", "1E5", "SEPT2", "1/2", "true"]
        .map(|text| (text, format!("\"'{text}\"")));
    let plain = ["Zürich", "May", "A1", "5th Avenue"].map(|text| (text, text.to_owned()));
    let (mut input, mut expected) = (String::new(), "\u{feff}".to_owned());
    for file in [&mut input, &mut expected] {
        file.push_str("id,text,number,exact,day\n");
    }
    for (id, (text, cell)) in marked.into_iter().chain(plain).enumerate() {
        input += &format!("{id},{text},-0.02,-1.50,2026-03-04\n");
        expected += &format!("{id},{cell},-0.02,-1.50,2026-03-04\n");
    }
    let options =
        ["--type=T", "--key=id", "--column=text=Text", "--column=exact=decimal(30,2)", "--column=day=date"];
    sandbox.publish("1.csv", &input, &options).succeeds();
    let (_service, port) = start(&sandbox, &["data/airports"]);
    let file = port.awaits("/airports/T?format=csv", "", 200);
    assert_eq!(file.body, expected);
    assert!(file.head.contains("attachment; filename=\"airports-t-v1.csv\""), "{file:?}");
}

#[test]
fn a_comparison_names_the_key_of_each_version() {
    let sandbox = Sandbox::new();
    sandbox.file("rows.csv", "k,n\na,b\n");
    for options in [&["--key=k"][..], &["--key=n", "--accept-break"][..]] {
        let words = [&["publish", "data/letters", "rows.csv", "--type=T"][..], options].concat();
        RunResult::from(sandbox.program().current_dir(sandbox.folder()).args(words).run_to_end()).succeeds();
    }
    let (_service, port) = start(&sandbox, &["data/letters"]);
    let answer = port.awaits("/api/letters/diff/1/2", "", 200).body;
    assert!(answer.contains(r#""key_change":{"from":["k"],"to":["n"]}"#), "{answer}");
    let page = port.awaits("/letters/diff/1/2", "", 200).body;
    assert!(page.contains("The key of T changes from (k) to (n)."), "{page}");
    let removed = page.split_once("id=\"T-removed\"").unwrap().1;
    assert!(removed.find(">k</th>").unwrap() < removed.find(">n</th>").unwrap(), "{removed}");
}

mod busy {
    use super::*;

    #[test]
    fn a_record_tells_of_another_value_only_if_it_differs_and_the_token_may_know() {
        let sandbox = Sandbox::new();
        for rows in
            ["a,Old\nb,Same\nc,Back\n", "a,Secret\nb,Same\nc,Forth\n", "a,Secret\nb,Same\nc,Back\nd,New\n"]
        {
            publish(&sandbox, "prices", rows, "next");
        }
        let run = |words: &[&str]| {
            RunResult::from(sandbox.program().current_dir(sandbox.folder()).args(words).run_to_end())
        };
        run(&["pin", "data/prices", "1", "--message=stocktaking"]).succeeds();
        sandbox.file("tokens.toml", line("reader", "read = ['*']") + &line("historian", "history = ['*']"));
        let (_service, port) = start(&sandbox, &["data/prices", "--tokens-file=tokens.toml"]);
        let shows = |path: &str, name, words: &str| {
            until(|| {
                let body = port.get(path, name).body;
                if body.contains(words) { Ok(body) } else { Err(body) }
            })
        };
        let status = run(&["status", "data/prices", "--json"]).json();
        let finding = &status["findings"][0]["message"].as_str().unwrap()[1..];
        shows("/prices", "historian", &finding.replacen('`', "<code>", 1).replacen('`', "</code>", 1));
        for (key, differs) in [("a", true), ("b", false), ("c", false), ("d", true)] {
            let page = port.awaits(&format!("/prices/Item/{key}?history=all"), "historian", 200).body;
            assert_eq!(
                [page.contains("It has another value"), page.contains("stocktaking")],
                [differs, true],
                "{page}"
            );
        }
        for key in ["a", "b"] {
            let page = shows(&format!("/prices/Item/{key}"), "reader", "Pinned at version 1");
            assert!(page.contains("possibly another value") && !page.contains("Secret"), "{page}");
        }
        assert_eq!(port.get("/prices/Item?format=csv&version=3", "reader").status, 403);
        assert!(port.get("/prices/Item?format=csv&version=3", "historian").body.contains("a,Secret"));
        run(&["unpin", "data/prices", "latest"]).succeeds();
        run(&["pin", "data/prices", "1", "--ring=canary"]).succeeds();
        shows("/prices/Item/a?history=all", "historian", "Ring canary serves another value");
        assert!(!port.get("/prices/Item/a", "reader").body.contains("canary"));
    }

    #[test]
    fn a_download_has_all_matches_or_is_refused() {
        let sandbox = Sandbox::new();
        let rows =
            |ids: &mut dyn Iterator<Item = u32>| ids.map(|id| format!("k{id:06},x\n")).collect::<String>();
        publish(&sandbox, "many", &rows(&mut (0..=100_000)), "first");
        let (_service, port) = start(&sandbox, &["data/many"]);
        let file = port.awaits("/many/Item?format=csv&q=id%3Ck000600&sort=-id&after=50", "", 200).body;
        assert_eq!(file, format!("\u{feff}id,name\n{}", rows(&mut (0..600).rev())));
        assert!(port.awaits("/many/Item?format=csv", "", 400).body.contains("at most 100000 records"));
        assert!(port.get("/many/Item", "").body.contains("narrow the search to 100,000 records"));
        assert_eq!(port.get("/many/Item?format=csv&q=wrong%3D1", "").status, 400);
    }
}
