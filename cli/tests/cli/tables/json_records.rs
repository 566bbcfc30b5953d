//! JSON with its records inside, and its words for null.

use super::advice::advised;
use super::{first, is_unchanged, publish, records};
use crate::support::{RunResult, Sandbox};

/// Publishes JSON with apostrophes for quotes.
fn json(content: &str, options: &[&str]) -> (Sandbox, RunResult) {
    first("1.json", content.replace('\'', "\""), options)
}

#[test]
fn a_document_that_would_become_one_record_is_refused() {
    let keyed = r#"{"a":{"n":1},"b":{"n":2}}"#;
    publish(&Sandbox::new(), "1.json", keyed, &["--type=T", "--no-key"]).fails(3, &["--records ."]);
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
        // With only brackets and quotes matched, the member `next` would seem to contain the second page.
        (
            "{'items':[{'id':1}],'next':{'n':1,\n{'items':[{'id':2}]}}}",
            "1.json:2:1: expected a member's name",
        ),
        ("{'meta':[1},'items':[{'id':1}]}", "1.json:1:11"),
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

#[test]
fn advice_names_all_options_that_a_document_needs() {
    let both = "{'id':'a','n':1}{'id':'b','n':2}";
    for (content, options, expected) in [
        ("{'version':3,'a':{'n':1},'b':{'n':2}}", "--records . --omit version", both),
        ("{'fields':['id','n'],'data':[['a',1],['b',2]]}", "--records data --names id,n", both),
        ("[['id','n'],['a',1],['b',2]]", "--records . --names id,n", both),
        (
            "{'in':{'x':[{'id':1}],'y':[{'id':2}]}}",
            "--records in.* --records-key group",
            "{'group':'x','id':1}{'group':'y','id':2}",
        ),
    ] {
        let (said, options) =
            (json(content, &[]).1.stderr.replace('\'', ""), options.split(' ').collect::<Vec<_>>());
        for option in options.chunks(2) {
            assert!(said.contains(option.join(" ").trim_end_matches(" id,n")), "{said}");
        }
        assert_eq!(records(&json(content, &options).0), expected);
    }
    let nested = "{'in':[{'of':{'id':1}},{'of':{'id':2}}]}";
    json(nested, &[]).1.fails(3, &["--records in with --key of.id"]);
    assert!(json(nested, &["--records=in"]).1.stderr.contains("--key of.id"));
    assert_eq!(records(&json(nested, &["--records=.in[].of"]).0), "{'id':1}{'id':2}");
}

#[test]
fn the_name_of_a_group_becomes_the_first_column_of_the_key() {
    let (sandbox, content) = (Sandbox::new(), r#"{"DE":[{"from":1},{"from":2}],"FR":[{"from":1}]}"#);
    let options = ["--type=Tea", "--key=land,from", "--records=*"];
    publish(&sandbox, "1.json", content, &options[..2]).fails(3, &["`*` (3)"]);
    let deep = r#"{"DE":[{"from":1,"but":[{"x":1},{"x":2}]}],"FR":[{"from":1,"but":[]}]}"#;
    publish(&sandbox, "1.json", deep, &options[..2]).fails(3, &["`*` (2)"]);
    publish(&sandbox, "1.json", content, &options).succeeds();
    assert_eq!(records(&sandbox), "{'land':'DE','from':1}{'land':'DE','from':2}{'land':'FR','from':1}");
}

#[test]
fn no_option_loses_values_or_takes_columns_for_records() {
    for content in ["{'id':{'0':1,'1':2},'n':{'0':3,'1':4}}", "{'id':[1,2],'n':[3,4]}"] {
        let said = json(content, &[]).1.stderr;
        assert!(said.contains("are columns") && !said.contains("--records"), "{said}");
    }
    json("{'a':{'b':[{'n':1}]}}", &["--records=*.*"]).1.fails(3, &["only one can give a key"]);
    json("[[1,2],[3,4,5]]", &["--records=.", "--names=id,n"]).1.fails(3, &["2 values", "found 3"]);
    assert_eq!(records(&json("{'n':{'n':1}}", &["--records=.", "--omit=n"]).0), "{'id':'n'}");
}

#[test]
fn strings_can_be_open_ends_and_durations() {
    let (content, options) = (
        "{'id':1,'to':'','at':'25:00:01'}",
        ["--column=to=date", "--column=at=duration(ms)", "--json-null=to="],
    );
    assert_eq!(advised(&json(content, &options[..2]).1.stderr, ""), ["--json-null", "to="]);
    assert_eq!(records(&json(content, &options).0), "{'id':1,'to':null,'at':90001000}");
}

#[test]
fn sparse_objects_become_maps_on_request_or_if_they_are_large() {
    let lines = |count| {
        (0..count).map(|id| format!("{{'id':{id},'a':{{'b':{{'k{id}':1}}}}}}")).collect::<Vec<_>>().join("\n")
    };
    for (count, options, is_map) in
        [(40, &["--column=a.b=map"][..], true), (40, &[], false), (5, &[], false), (600, &[], true)]
    {
        let (sandbox, result) = json(&lines(count), options);
        assert!(!result.succeeds().stderr.contains("--column"));
        assert_eq!(sandbox.run("schema", &[]).succeeds().stdout.contains("k3"), !is_map);
    }
}

mod busy {
    use super::*;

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
            ("{'pages':[{'in':[{'id':'a','n':1}]},{'in':null},{},{'in':[{'id':'b','n':2}]}]}", both),
            ("[[{'id':'a','n':1}],[],[{'id':'b','n':2}]]", both),
            (
                "{'in':{'a':[{'n':1},{'n':2},{'n':3}],'b':[{'n':4}]}}",
                "{'id':'a','value':[{'n':1},{'n':2},{'n':3}]}{'id':'b','value':[{'n':4}]}",
            ),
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
}
