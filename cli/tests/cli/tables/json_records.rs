//! JSON with its records inside, and its words for null.

use super::advice::advised;
use super::{first, is_unchanged, publish, records};
use crate::support::{RunResult, Sandbox};

/// Publishes JSON with apostrophes for quotes.
fn json(content: &str, options: &[&str]) -> (Sandbox, RunResult) {
    first("1.json", content.replace('\'', "\""), options)
}

#[test]
fn the_advised_option_gives_the_records() {
    let both = "{'id':'a','n':1}{'id':'b','n':2}";
    for (content, expected) in [
        (
            "{'links':[{'x':1},{'x':2},{'x':3}],'v1.0':{'items':[{'id':'a','n':1},{'id':'b','n':2}]},'z':'}'}",
            both,
        ),
        ("{'items':[{'id':'a','n':1}]}\n{'items':[]}\n{'items':[{'id':'b','n':2}]}", both),
        ("[{'page':1},[{'id':'a','n':1},{'id':'b','n':2}]]", both),
        ("{\n'a': {'n':1},\n'\\u0062': {'n':2,'id':'b'}\n}", both),
        ("{'meta':{'count':2},'data':{'a':{'n':1},'b':{'n':2}}}", both),
        ("{'de':{'n':[1]},'id':{'n':[2]}}", "{'id':'de','n':[1]}{'id':'id','n':[2]}"),
        ("{'base':'EUR','rates':{'a':1.5,'b':null}}", "{'id':'a','value':1.5}{'id':'b','value':null}"),
        ("['a','b']", "{'id':'a'}{'id':'b'}"),
        ("[{'id':1,'n':NaN},{'id':2,'n':3}]", "{'id':1,'n':null}{'id':2,'n':3}"),
        ("[{'id':'NA','n':'NA'},{'id':'b','n':3}]", "{'id':'NA','n':null}{'id':'b','n':3}"),
    ] {
        let options = advised(&json(content, &[]).1.stderr, "");
        let options: Vec<_> = options.iter().map(String::as_str).collect();
        let (sandbox, result) = json(content, &options);
        result.succeeds();
        assert_eq!(records(&sandbox), expected);
        is_unchanged(publish(&sandbox, "2.json", content.replace('\'', "\""), &options));
    }
}

#[test]
fn a_document_that_becomes_one_record_gets_a_note() {
    json("{'id':'all','items':[{'id':1},{'id':2}]}", &[]).1.fails(0, &["one record", "--records items"]);
    let keyed = r#"{"a":{"n":1},"b":{"n":2}}"#;
    publish(&Sandbox::new(), "1.json", keyed, &["--type=T", "--no-key"]).fails(0, &["--records ."]);
}

#[test]
fn a_key_never_replaces_a_member() {
    let content = "{'a':{'id':7}}";
    json(content, &["--records=."]).1.fails(3, &["\"a\"", "--records-key key"]);
    assert_eq!(records(&json(content, &["--records=.", "--records-key=code"]).0), "{'code':'a','id':7}");
}

#[test]
fn wrong_paths_and_damaged_documents_are_refused() {
    for (content, part) in [
        ("{'rows':[{'id':1}]}", "--records rows"),
        ("{'items':[{'id':1}]}\n{'error':'busy'}", "1.json:2"),
        ("{'items':[{'id':1}],'items':[]}", "a second one"),
        ("{'items':{'a':{},'version':3}}", "an object for each record"),
        ("{'items':[{'id':1}],'next':'x", "the end of the file"),
        ("{'items':[{'id':1} {'id':2}]}", "1.json:1:20"),
        ("{'items':{\n 'a': {'n':x}}}", "1.json:2:12"),
    ] {
        json(content, &["--records=items"]).1.fails(3, &[part]);
    }
}

#[test]
fn only_their_own_option_names_the_nulls_of_json() {
    let content = "{'id':1,'a':'-','b':{'n':-1},'c':-1}\n{'id':2,'a':'x','b':{'n':5},'c':6}";
    let (sandbox, result) = json(content, &["--null=-"]);
    result.fails(0, &["--json-null=-"]);
    assert_eq!(records(&sandbox), content.replace('\n', ""));
    let sandbox = json(content, &["--json-null=-", "--json-null=b.n=-1"]).0;
    assert!(records(&sandbox).starts_with("{'id':1,'a':null,'b':{'n':null},'c':-1}"));
}

#[test]
fn strings_with_thousands_separators_fit_fields_of_numbers() {
    let sandbox = json("{'id':'1,000','n':'1,234.50'}", &["--thousands", "--column=n=Float64"]).0;
    assert_eq!(records(&sandbox), "{'id':'1,000','n':1234.5}");
}
