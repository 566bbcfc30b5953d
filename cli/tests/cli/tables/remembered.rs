//! The dataset remembers the words for null, and the spellings of numbers and dates.

use std::fs;
use std::process::Command;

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
