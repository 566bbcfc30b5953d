//! The first refusal of a file ends with a command that publishes it.

use zip::CompressionMethod::Stored;

use super::pasted::pasted;
use super::shipped::zip;
use super::{dataset, first, publish, records};
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

/// Runs the proposed command, and checks its end and its records. It must begin with all that was given.
#[track_caller]
pub(super) fn proposes(name: &str, content: impl AsRef<[u8]>, given: &[&str], end: &str, expected: &str) {
    let sandbox = Sandbox::new();
    let refused = publish(&sandbox, name, content, given);
    assert!(refused.code != 0 && refused.stderr.trim_end().ends_with(end), "{refused:?}");
    let command = pasted(&refused, "\n  hollowcast ");
    let file = command.iter().position(|word| word.ends_with(name)).unwrap_or_else(|| panic!("{command:?}"));
    assert_eq!(command[file + 1..][..given.len()], *given);
    RunResult::from(sandbox.program().args(command).run_to_end()).succeeds();
    let found = records(&sandbox);
    assert_eq!(found, expected);
    assert!(refused.stderr.contains(&format!("publishes {} ", found.split("}{").count())), "{refused:?}");
}

#[test]
fn a_key_is_made_of_names_and_periods_and_not_of_amounts() {
    let content = "land,year,people\na,1,7\na,2,8\nb,1,9\n";
    let expected =
        "{'land':'a','year':1,'people':7}{'land':'a','year':2,'people':8}{'land':'b','year':1,'people':9}";
    proposes("1.csv", content, &["--type=T"], "1.csv --type=T --key land,year", expected);
    publish(&Sandbox::new(), "1.csv", content, &["--type=T"]).fails(2, &["try --key land,year"]);
}

#[test]
fn a_command_keeps_each_given_option() {
    let (table, expected) = ("id|n\na|1\nb|NA\na|1\n", "{'id':'a','n':1}{'id':'b','n':null}");
    for (given, end) in [
        (&["--key", "id"][..], "--duplicates first"),
        (&["--duplicates=last", "--message", "it's new"], "--key id"),
        (&["--null=-", "--tag=a=b"], "--key id --duplicates first"),
        (&["--delimiter", "|", "--column", "n=Int8", "--type=T"], "--key id --duplicates first"),
    ] {
        proposes("1.csv", table, given, end, expected);
    }
}

#[test]
fn no_command_is_proposed_against_a_given_option() {
    for (name, content, given) in [
        ("1.csv", "id,n\na,1\nb,2\na,3\n", "--key=id"),
        ("1.csv", "land,year,n\na,1,7\na,2,8\nb,1,9\n", "--key=land"),
        ("1.csv", "code,n\na,1\nb,2\n", "--key=id"),
        ("1.csv", "Prices\nof March\nid,n,m\na,1,2\nb,2,3\n", "--skip-lines=1"),
        ("1.csv", "id,n\na,1\n", "--require=price>0"),
        ("1.json", r#"{"a":{"n":1},"b":"x"}"#, "--records=."),
        ("1.json", r#"{"rows":[{"id":1},{"id":2}]}"#, "--records=items"),
    ] {
        let refused = publish(&Sandbox::new(), name, content, &["--type=T", given]);
        assert!(refused.code != 0 && !refused.stderr.contains("command below"), "{refused:?}");
    }
}

#[test]
fn columns_keys_and_cells_are_not_taken_for_secrets() {
    let lines = "{\"id\":\"user:ann@a\",\"per_token\":1.5}\n{\"id\":\"b\",\"per_token\":\"N/A\"}";
    let expected = "{'id':'b','per_token':null}{'id':'user:ann@a','per_token':1.5}";
    proposes("1.jsonl", lines, &["--key=id"], "--json-null per_token=N/A", expected);
    proposes("1.jsonl", lines, &["--json-null", "per_token=N/A"], "--key id", expected);
    first("1.jsonl", lines, &[]).1.fails(3, &["pass --json-null per_token=N/A", r#"{"id":"user:ann@a""#]);
    first("1.csv", "id,n\nuser:ann@a,1\nuser:ann@a,2\n", &[]).1.fails(3, &["key user:ann@a;"]);
    let result = first("1.csv", "id,per_token\n1,2\n2,3\n3,pass=on\n", &[]).1;
    result.fails(3, &[r#""pass=on""#, "--null per_token=pass=on"]);
    dataset("id,per_token\n1,2\n").run("find", &["per_token=x"]).fails(2, &["per_token=x"]);
}

#[test]
fn a_command_hides_secrets_and_says_so() {
    let given = ["--message", "from postgres://ann:hunter2@host/shop"];
    let refused = publish(&Sandbox::new(), "1.csv", "id,n\na,1\n", &given);
    assert!(refused.stderr.contains("hides secrets") && !refused.stderr.contains("hunter2"), "{refused:?}");
}

#[test]
fn documents_get_their_path_and_types() {
    for (content, end, expected) in [
        (
            "{'a':{'w':1,'x':2},'b':{'y':3,'z':4}}",
            "value=map --key key",
            "{'key':'a','value':{'w':1,'x':2}}{'key':'b','value':{'y':3,'z':4}}",
        ),
        ("[{'id':1,'n':false},{'id':2,'n':'x'}]", "n=json --key id", "{'id':1,'n':false}{'id':2,'n':'x'}"),
        ("['a','b']", "--key key", "{'key':'a'}{'key':'b'}"),
        ("{'a':[1,2,3],'b':[4]}", "--key key", "{'key':'a','value':[1,2,3]}{'key':'b','value':[4]}"),
        ("[['id','n'],['a',1],['b']]", "--short-rows --key id", "{'id':'a','n':1}{'id':'b','n':null}"),
        ("[['a',1],['b',2]]", "--key column1", "{'column1':'a','column2':1}{'column1':'b','column2':2}"),
        ("{'in':[{'id':1,'n':[1]},{'id':2,'n':3}]}", "n=json --key id", "{'id':1,'n':[1]}{'id':2,'n':3}"),
        (
            "{'features':[{'type':'F','properties':{'code':'a'},'geometry':[[1,2],[3,4]]}]}",
            "--records features --key properties.code",
            "{'type':'F','properties':{'code':'a'},'geometry':[[1,2],[3,4]]}",
        ),
    ] {
        proposes("1.json", content.replace('\'', "\""), &[], end, expected);
    }
    let (mixed, expected) =
        (r#"{"a":{"n":1},"b":"x"}"#, "{'key':'a','value':{'n':1}}{'key':'b','value':'x'}");
    proposes("1.json", mixed, &["--records=.:entries"], "--column value=json --key key", expected);
}

#[test]
fn many_mixed_members_of_an_object_get_one_option() {
    let members: Vec<_> = (0..20).map(|at| format!(r#""m{at}":[1,"x"]"#)).collect();
    let refused = first("1.json", format!(r#"[{{"id":1,"o":{{{}}}}},{{"id":2}}]"#, members.join(",")), &[]).1;
    assert_eq!(pasted(&refused, "pass "), ["--column", "o=json"]);
}

#[test]
fn a_command_reads_all_files_of_an_archive() {
    let files: [(&str, &[u8]); 2] = [("a.csv", b"n\n1\n"), ("b.csv", b"id,m\n1,2\n")];
    let refused = publish(&Sandbox::new(), "1.zip", zip(&files, Stored), &[]);
    assert!(refused.code != 0 && !refused.stderr.contains("command below"), "{refused:?}");
    let files: [(&str, &[u8]); 2] = [("a.csv", b"id,m\n3,4\n"), ("b.csv", b"id,m\n1,2\n")];
    proposes("1.zip", zip(&files, Stored), &[], "1.zip --type Item --key id", "{'id':1,'m':2}{'id':3,'m':4}");
}

#[test]
fn what_the_command_leaves_out_is_named() {
    let document = r#"{"licence":"x","data":{"rows":[{"id":1},{"id":2}],"units":{"kg":1}}}"#;
    let refused = publish(&Sandbox::new(), "1.json", document, &[]);
    assert!(refused.stderr.contains("leaves out licence, data.units\n"), "{refused:?}");
    assert!(refused.stderr.contains("add --parent-field"), "{refused:?}");
}

#[test]
fn an_unreadable_file_of_an_archive_is_not_recommended() {
    let files: [(&str, &[u8]); 2] = [("a.dbf", b"\x03\0\0\0\x01\x02\0\0\0\x04"), ("b.csv", b"id\n1\n")];
    let refused = first("1.zip", zip(&files, Stored), &[]).1;
    assert!(refused.stderr.contains("1.zip/b.csv"), "{refused:?}");
}

#[test]
fn later_versions_and_failed_checks_get_no_command() {
    let later = publish(&dataset("id,n\n1,2\n"), "2.csv", "code,n\n1,2\n", &[]);
    for refused in [later, first("1.csv", "id,n\n1,2\n", &["--min-count=5"]).1] {
        assert!(refused.code != 0 && !refused.stderr.contains("command below"), "{refused:?}");
    }
}

#[test]
fn years_are_names_of_columns() {
    let result = publish(&Sandbox::new(), "1.csv", "land,1990,1991\na,0.5,\n", &["--type=T", "--no-key"]);
    assert!(!result.succeeds().stderr.contains("header"));
}

#[test]
fn both_ends_of_a_band_become_decimals_if_a_fraction_is_in_the_key() {
    let (bands, rule) = ("id,upto\n0.5,2.5\n2.5,10\n", "--no-overlap=id:exclusive,upto");
    let expected = "{'id':'0.5','upto':'2.5'}{'id':'2.5','upto':'10'}";
    for key in ["--key=id", "--key=id,upto"] {
        proposes("1.csv", bands, &[key, rule], "--column id=decimal --column upto=decimal", expected);
    }
    for given in ["--column=id=Text", "--column=id=decimal"] {
        let advised = pasted(&first("1.csv", bands, &[rule, given]).1, "pass ");
        let options: Vec<_> = [rule, given].into_iter().chain(advised.iter().map(String::as_str)).collect();
        assert_eq!(records(&first("1.csv", bands, &options).0), expected);
    }
    let sandbox = first("1.csv", bands, &["--column=id=Text"]).0;
    sandbox.run("rules", &[rule]).fails(2, &["--drop-type Tea"]);
    publish(&sandbox, "1.csv", bands, &["--column=id=decimal", "--column=upto=decimal", "--drop-type=Tea"])
        .succeeds();
    sandbox.run("rules", &[rule]).succeeds();
    assert_eq!(records(&sandbox), expected);
    proposes("1.csv", "id\n1.10\n", &["--key=id"], "--column id=Text", "{'id':'1.10'}");
}

#[test]
fn tables_get_their_key() {
    let named = "{'id':'a','n':1}{'id':'b','n':2}";
    proposes("1.csv", "id,n\na,1\nb,2\na,1\n", &[], "--key id --duplicates first", named);
    proposes("1.csv", "w,n\n0.5,7\n", &[], "--no-key", "{'w':0.5,'n':7}");
}
