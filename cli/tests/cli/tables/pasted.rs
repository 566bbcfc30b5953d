//! The options in a message work when they are pasted into a shell.

use std::process::Command;

use super::{NEW, first, publish, records};
use crate::support::{RunResult, Sandbox};

/// Returns the arguments that a shell makes of the text between `after` and the end of that clause.
#[track_caller]
pub(super) fn pasted(result: &RunResult, after: &str) -> Vec<String> {
    let (_, rest) = result.stderr.split_once(after).unwrap_or_else(|| panic!("{result:?}"));
    let script = format!(r"printf '%s\n' {}", rest.split([';', '\n']).next().unwrap());
    let output = Command::new("sh").args(["-c", &script]).output().unwrap();
    String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned).collect()
}

#[track_caller]
fn records_with(sandbox: &Sandbox, name: &str, content: &str, options: &[String]) -> String {
    let options: Vec<_> = NEW.into_iter().chain(options.iter().map(String::as_str)).collect();
    publish(sandbox, name, content, &options).succeeds();
    records(sandbox)
}

#[test]
fn one_refusal_names_all_columns_of_mixed_types() {
    let lines = "{'id':1,'a b':'none','n':'NA','o':{'l':[null]}}\n{'id':2,'a b':['x'],'n':5,'o':{'l':[1]}}\n\
                 {'id':3,'a b':'y','n':'-','o':{'l':[]}}";
    let (content, all) = (lines.replace('\'', "\""), lines.replace('\n', ""));
    let refused = first("1.json", &content, &[]).1;
    let follow = |after| records_with(&Sandbox::new(), "1.json", &content, &pasted(&refused, after));
    assert_eq!(follow("pass "), all.replace("'NA'", "null").replace("'-'", "null"));
    assert_eq!(follow("their values, pass "), all.replace('5', "'5'"));
}

#[test]
fn a_repeated_key_in_json_gets_a_longer_key() {
    first("1.json", r#"[{"id":1,"a":"x","b":"y"},{"id":1,"a":"x","b":"z"}]"#, &[])
        .1
        .fails(3, &["try --key id,b"]);
}

#[test]
fn columns_are_quoted() {
    let refused = first("1.csv", "id,maker's name,n\n1,a,5\n1,b,5\n", &[]).1;
    assert_eq!(pasted(&refused, "try "), ["--key", "id,maker's name"]);
    let refused = first("1.json", r#"[{"id":1,"$a b":1},{"id":2,"$a b":"x"}]"#, &[]).1;
    assert_eq!(pasted(&refused, "pass "), ["--column", "$a b=Text"]);
}

#[test]
fn an_object_of_many_different_entries_is_offered_as_a_whole() {
    let entries: Vec<_> = (0..20).map(|at| format!(r#""r{at}":[{{"a{at}":1}},{{"b{at}":2}}]"#)).collect();
    let content = format!(r#"{{"version":1,"region":{{{}}}}}"#, entries.join(","));
    let refused = first("1.json", content, &[]).1;
    assert_eq!(pasted(&refused, "pass "), ["--records", "region"]);
    assert!(!refused.stderr.contains("region.r"), "{refused:?}");
}

#[test]
fn a_missing_path_is_not_taken_for_a_misspelled_column() {
    for option in ["--column=n=Text", "--omit=n"] {
        let refused = first("1.json", r#"{"in":[{"id":1,"n":1},{"id":2,"n":2}]}"#, &[option]).1;
        assert_eq!(pasted(&refused, "pass "), ["--records", "in"]);
        assert!(!refused.stderr.contains("spelling"), "{refused:?}");
    }
}

#[test]
fn a_key_with_fractions_is_advised_to_be_a_decimal() {
    let content = "id,n\n9.5,1\n10.5,2\n";
    let options = pasted(&first("1.csv", content, &[]).1, "as numbers, pass ");
    let sandbox = first("1.csv", content, &["--column=id=Text"]).0;
    sandbox
        .run("find", &["id>10"])
        .fails(2, &["compared letter by letter", "or decimal if there are fractions"]);
    records_with(&sandbox, "1.csv", content, &options);
    assert_eq!(sandbox.run("find", &["id>10"]).stdout, "{\"id\":\"10.5\",\"n\":2}\n");
}

#[test]
fn a_word_for_null_is_advised_for_its_column_only() {
    let content = "id,name,n\n1,a,2\n2,-,3\n3,c,-\n";
    let options = pasted(&first("1.csv", content, &[]).1, "no value, pass ");
    assert_eq!(options, ["--null", "n=-"]);
    let found = records_with(&Sandbox::new(), "1.csv", content, &options);
    assert!(found.contains("'name':'-'") && found.contains("'n':null"), "{found}");
}

#[test]
fn ends_of_different_types_get_a_whole_command() {
    let refused = first("1.csv", "id,a,b\n1,2,x\n", &["--no-overlap=a,b"]).1;
    assert!(refused.stderr.contains("`hollowcast publish DATASET FILE --column"), "{refused:?}");
}

#[test]
fn an_object_of_records_is_advised_with_its_key() {
    let (sandbox, content) = (Sandbox::new(), r#"{"a":"x","b":"y"}"#);
    let refused = publish(&sandbox, "1.json", content, &["--type=Tea"]);
    assert!(refused.stderr.contains("pass --records . with --key key"), "{refused:?}");
    publish(&sandbox, "1.json", content, &["--type=Tea", "--records=.", "--key=key"]).succeeds();
    assert_eq!(records(&sandbox), "{'key':'a','value':'x'}{'key':'b','value':'y'}");
}

#[test]
fn entries_with_too_many_members_are_offered_as_maps() {
    let members: Vec<_> = (0..600).map(|at| format!(r#""m{at}":true"#)).collect();
    let content = format!(r#"{{"a":{{{0}}},"b":{{{0}}}}}"#, members.join(","));
    let options = pasted(&first("1.json", &content, &[]).1, "pass ");
    assert_eq!(options, ["--records", ".:entries"]);
    assert!(
        records_with(&Sandbox::new(), "1.json", &content, &options).contains("{'id':'b','value':{'m0':true,")
    );
}
