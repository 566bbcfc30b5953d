//! The dataset remembers the words for null, and the spellings of numbers and dates.

use std::fs;
use std::process::Command;

use hollowcast::internal::format::MAX_TAGS;

use super::{dataset, first, is_unchanged, publish, records};
use crate::support::Sandbox;

#[test]
fn the_words_for_null_hold_until_others_replace_them() {
    let content = "id,a\n1,n/a\n2,none\n3,x\n";
    let (sandbox, _) = first("1.csv", content, &["--null=n/a"]);
    is_unchanged(publish(&sandbox, "2.csv", content, &[]));
    for (option, [one, two]) in [("--null=none", ["'n/a'", "null"]), ("--null=", ["'n/a'", "'none'"])] {
        publish(&sandbox, "2.csv", content, &[option]).succeeds();
        is_unchanged(publish(&sandbox, "2.csv", content, &[]));
        assert_eq!(records(&sandbox), format!("{{'id':1,'a':{one}}}{{'id':2,'a':{two}}}{{'id':3,'a':'x'}}"));
    }
}

#[test]
fn a_version_without_room_for_what_is_remembered_is_refused() {
    let (sandbox, _) = first("1.csv", "id,a\n1,x\n2,none\n", &["--null=none"]);
    let tags: Vec<_> = (1..MAX_TAGS).map(|number| format!("--tag={number}=x")).collect();
    let tags: Vec<_> = tags.iter().map(String::as_str).collect();
    publish(&sandbox, "2.csv", "id,a\n1,y\n2,none\n", &tags).fails(3, &["no room", "fewer tags"]);
    assert_eq!(sandbox.versions(), [1]);
}

#[test]
fn a_file_with_two_readings_gets_the_earlier_one() {
    let sandbox = dataset("id;price;day\n1;0,5;1/15/2026\n");
    publish(&sandbox, "2.csv", "id;price;day\n1;2.500;2/1/2026\n", &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':2500.0,'day':'2026-02-01'}");
    publish(&sandbox, "3.csv", "id;price;day\n1;2.5;13/2/2026\n", &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'price':2.5,'day':'2026-02-13'}");
}

/// The sample was published with `--null name=-`, from a file with decimal commas and American dates.
#[test]
fn the_sample_keeps_its_spellings() {
    let (sandbox, sample) =
        (Sandbox::new(), concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/golden/spellings-1"));
    fs::create_dir(sandbox.dataset().parent().unwrap()).unwrap();
    assert!(Command::new("cp").args(["-R", sample]).arg(sandbox.dataset()).status().unwrap().success());
    publish(&sandbox, "2.csv", "id;name;price;day\n1;-;2.500;2/1/2026\n", &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'name':null,'price':2500.0,'day':'2026-02-01'}");
}

#[test]
fn after_files_with_both_readings_an_ambiguous_one_is_refused() {
    for (cells, option, value) in [
        ([";1,50", ";1.25", ";1.250"], "--decimal-comma", "1250.0"),
        ([",1.25", ",\"1,50\"", ",1.250"], "--thousands", "1.25"),
        ([";1/15/2026", ";13/2/2026", ";2/1/2026"], "--column=a=date(%m/%d/%Y)", "'2026-02-01'"),
    ] {
        let [one, other, ambiguous] = cells.map(|cell| format!("id{}a\n1{cell}\n", &cell[..1]));
        let sandbox = dataset(&one);
        publish(&sandbox, "2.csv", other, &[]).succeeds();
        publish(&sandbox, "3.csv", &ambiguous, &[]).fails(3, &["3.csv:2: field a", "one reading"]);
        publish(&sandbox, "3.csv", &ambiguous, &[option]).succeeds();
        assert_eq!(records(&sandbox), format!("{{'id':1,'a':{value}}}"));
    }
}

#[test]
fn quotes_do_not_prove_a_decimal_point() {
    let (sandbox, quoted) = (dataset("id;a\n1;1,50\n"), "id;a\n1;\"1.250\"\n");
    publish(&sandbox, "2.csv", quoted, &[]).fails(3, &["2.csv:2: field a", "--decimal-comma", "--thousands"]);
    publish(&sandbox, "2.csv", quoted, &["--decimal-comma"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'a':1250.0}");
    publish(&sandbox, "3.csv", "id;a\n1;1.350\n", &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'a':1350.0}");
}

#[test]
fn the_advice_on_a_word_for_null_keeps_the_remembered_ones() {
    let sandbox = first("1.csv", "id,name,price\n1,-,5\n2,x,6\n", &["--null=-"]).0;
    let later = "id,name,price\n1,-,5\n2,x,?\n";
    publish(&sandbox, "2.csv", later, &[]).fails(3, &["pass --null 'price=?' --null=-"]);
    publish(&sandbox, "2.csv", later, &["--null", "price=?", "--null", "-"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'name':null,'price':5}{'id':2,'name':'x','price':null}");
}
