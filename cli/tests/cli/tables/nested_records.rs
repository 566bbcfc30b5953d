//! No record inside a JSON document is lost, invented or mixed up in silence.

use super::pasted::pasted;
use super::{first, publish, records};
use crate::support::{RunResult, Sandbox};

/// Publishes JSON with apostrophes for quotes. Spaces separate the options.
fn json(content: &str, options: &str) -> (Sandbox, RunResult) {
    first("1.json", content.replace('\'', "\""), &options.split(' ').collect::<Vec<_>>())
}

/// Checks the records, and that there is no note on the file.
#[track_caller]
fn reads(content: &str, options: &str, expected: &str) {
    let (sandbox, result) = json(content, options);
    assert!(!result.succeeds().stderr.contains("1.json"), "{content}");
    assert_eq!(records(&sandbox), expected);
}

#[test]
fn a_header_with_another_order_or_other_names_is_refused() {
    for (content, path) in [
        ("[['id','b','a'],['x','2','1']]", "."),
        ("[['B','\\u0061','id'],['2','1','x']]", "."),
        ("[['id','b','c'],['x','2','1']]", "."),
        ("[['id','a','c'],['x','p','q']]", "."),
        ("[['id','sell','buy'],['x','2','1']]", "."),
        ("[['b','land','buy'],[2,'x',1]]", "."),
        ("[['code','sell','buy'],['x','2','1']]", "."),
        ("[{'in':[['id','a','b'],['x','1','2']]},{'in':[['id','d','c'],['y','4','3']]}]", "*.in"),
        ("{'fields':['id','b','a'],'in':[['x',2,1]]}", "in"),
        ("[['id','a','b'],['x','1','2'],['id','b','a'],['y','4','3']]", "."),
        ("[{'in':[['id','a','b'],['x','1','2']]},{'in':[['id','b','a'],['y','4','3']]}]", "*.in"),
    ] {
        json(content, &format!("--names=id,a,b --records={path}"))
            .1
            .fails(3, &["the header \"id,a,b\"", "--names"]);
    }
}

#[test]
fn the_values_below_a_renamed_header_reach_their_fields() {
    let sandbox = json("[['id','buy','sell'],['x','1','2']]", "--records=. --names=id,buy,sell").0;
    let renamed = r#"[["id","ask","bid"],["x","4","3"]]"#;
    let again =
        |options: &[&str]| publish(&sandbox, "2.json", renamed, &[&["--records=."], options].concat());
    again(&["--names=id,buy,sell"]).fails(3, &["--names id,ask,bid"]);
    again(&["--names=id,ask,bid"]).fails(3, &["--fill"]);
    again(&["--names=id,ask,bid", "--fill=buy=bid", "--fill=sell=ask"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':'x','buy':'3','sell':'4'}");
}

#[test]
fn the_header_of_each_page_is_skipped() {
    let (content, expected) = (
        "[{'in':[['id',2020],['x',1]]},{'in':[['ID',2020],['y',2]]}]",
        "{'id':'x','2020':1}{'id':'y','2020':2}",
    );
    reads(content, "--names=id,2020 --records=*.in", expected);
}

#[test]
fn what_may_be_a_record_or_a_header_is_refused() {
    for (content, names) in [
        ("{'in':[['id','Indonesian','n/a'],['de','German','5']]}", "id,Indonesian,n/a"),
        ("{'in':[['basic','free','unlimited'],['pro','1','2']]}", "basic,free,unlimited"),
        ("{'in':[['id','a','b'],['x','1','2']]}{'in':[['code','q','r'],['y','4','3']]}", "code,q,r"),
    ] {
        json(content, "--names=id,a,b --records=in").1.fails(3, &[&format!("--names {names}"), "--all-rows"]);
        let sandbox = json(content, "--names=id,a,b --records=in --all-rows").0;
        sandbox.run("get", &[names.split(',').next().unwrap()]).succeeds();
    }
    reads("{'fields':['id','a'],'in':[['a',1]]}", "--names=id,a --records=in", "{'id':'a','a':1}");
}

#[test]
fn an_entry_without_the_path_gets_a_note() {
    for (content, path, note) in [
        ("[{'n':1,'in':[{'id':1}]},\n{'n':2}]", "*.in", "1.json:2: entry number 2 has no records"),
        ("[null,{'in':[{'id':1}]},'busy',{'in':null}]", "*.in", "entry number 1 and 2 more have"),
        ("{'a':{'x':{'in':[{'n':1}]}},'b':{'x':{}}}", "*.x.in", "the entry \"b\" has"),
        ("[{'b':0,'a':[{'in':[{'id':1}]}]},{'b':1}]", "*.a.*.in", "entry number 2 has"),
        ("[{'a':[{'in':[{'id':1}]},{},{}]}]", "*.a.*.in", "entry number 2 and 1 more"),
    ] {
        json(content, &format!("--records={path}")).1.fails(0, &[note]);
    }
    reads("[{'a':[{'in':[{'id':1}]},{'in':[]}]},{'a':[]}]", "--records=*.a.*.in", "{'id':1}");
}

#[test]
fn a_null_among_records_is_refused_wherever_the_list_stands() {
    for list in ["[{'n':1},null]", "[null,{'n':1}]", "[null]"] {
        for (wrapper, path) in
            [("LIST", None), ("LIST", Some(".")), ("{'in':LIST}", Some("in")), ("{'a':LIST}", Some("*"))]
        {
            let (content, path) =
                (wrapper.replace("LIST", list), path.map(|path| format!("--records={path}")));
            let options: Vec<_> = ["--type=T", "--no-key"].into_iter().chain(path.as_deref()).collect();
            publish(&Sandbox::new(), "1.json", content.replace('\'', "\""), &options)
                .fails(3, &["an object for each record"]);
        }
    }
}

#[test]
fn omit_leaves_out_an_entry_unless_a_column_has_the_name() {
    let content = "{'example':{'id':'its id','n':'a number'},'a':{'n':1}}";
    let (sandbox, result) = json(content, "--records=. --omit=example");
    result.fails(0, &["the entry \"example\" is left out"]);
    // The dataset remembers the omission.
    publish(&sandbox, "2.json", content.replace('\'', "\""), &["--records=."]).fails(0, &["is left out"]);
    assert_eq!(records(&sandbox), "{'id':'a','n':1}");
    assert_eq!(records(&json("{'x':[{'n':0}],'a':[{'n':1}]}", "--records=* --omit=x").0), "{'id':'a','n':1}");
    let (sandbox, result) = json("{'cost':{'n':1},'a':{'n':2,'cost':5}}", "--records=. --omit=cost");
    result.fails(0, &["the entry \"cost\" is published"]);
    assert_eq!(records(&sandbox), "{'id':'a','n':2}{'id':'cost','n':1}");
}

#[test]
fn records_take_the_fields_of_their_parents() {
    let both = "{'sku':'A','id':1}{'sku':'A','id':2}{'sku':'B','id':3}";
    for (content, options, expected) in [
        (
            "[{'sku':'A','in':[{'id':1},{'id':2}]},{'in':[{'id':3}],'sku':'B'}]",
            "*.in --parent-field=sku",
            both,
        ),
        ("{'sku':'A','in':[{'id':1},{'id':2}]}\n{'in':[{'id':3}],'sku':'B'}", "in --parent-field=sku", both),
        ("[{'id':'A','in':[1,2]},{'id':'B','in':[3]}]", "*.in --parent-field=sku=id", both),
        ("[{'sku':'A','in':[[1],[2]]},{'sku':'B','in':[[3]]}]", "*.in --names=id --parent-field=sku", both),
        (
            "[{'sku':'A','in':[{'id':1}]},{'in':[{'id':2}]}]",
            "*.in --parent-field=sku",
            "{'sku':'A','id':1}{'sku':null,'id':2}",
        ),
        (
            "{'rates':{'USD':1.5,'XXX':null},'base':'EUR'}",
            "rates --parent-field=base",
            "{'id':'USD','base':'EUR','value':1.5}{'id':'XXX','base':'EUR','value':null}",
        ),
        (
            "{'all':[{'id':7,'in':[{}]}],'id':'x'}",
            "all.*.in --parent-field=all.*.id --parent-field=shop=.id",
            "{'id':7,'shop':'x'}",
        ),
    ] {
        reads(content, &format!("--records={options}"), expected);
    }
    let (sandbox, options) =
        (Sandbox::new(), ["--type=T", "--key=sku,tag", "--records=*.tags", "--parent-field=sku"]);
    publish(&sandbox, "1.json", r#"[{"sku":"A","tags":["x"]}]"#, &options).succeeds();
    assert_eq!(records(&sandbox), "{'sku':'A','tag':'x'}");
}

#[test]
fn a_parent_field_that_is_not_clear_is_refused() {
    for (content, problem) in [
        ("[{'sku':'A','in':[{'id':1}]}]", "check its spelling"),
        ("[{'n':1,'in':[{'id':1,'n':2}]}]", "parent_n=n"),
        ("[{'n':1,'n':2,'in':[{'id':1}]}]", "twice"),
    ] {
        json(content, "--records=*.in --parent-field=n").1.fails(3, &[problem]);
    }
    json("{'n':1,'a':[{'n':2,'in':[{'id':1}]}]}", "--records=a.*.in --parent-field=n")
        .1
        .fails(3, &[r#"".n" or ".a.*.n""#]);
}

#[test]
fn a_bare_parent_field_never_moves_to_another_level() {
    let (sandbox, _) = json("{'a':[{'n':2,'in':[{'id':1}]}]}", "--records=a.*.in --parent-field=of=n");
    let moved = r#"{"n":9,"a":[{"in":[{"id":1}]}]}"#;
    let again =
        |field: &str| publish(&sandbox, "2.json", moved, &["--records=a.*.in", "--parent-field", field]);
    let refused = again("of=n");
    assert_eq!(records(&sandbox), "{'of':2,'id':1}");
    again(&pasted(&refused, "write ")[0]).succeeds();
    assert_eq!(records(&sandbox), "{'of':9,'id':1}");
    reads("{'n':9,'in':{'x':[{}]}}", "--records=in.* --parent-field=n", "{'id':'x','n':9}");
}

/// A page with an error gave only a warning, and its records were removed from the dataset.
#[test]
fn a_page_without_records_is_refused_if_only_it_has_some_member() {
    let page = "{'n':1,'in':[{'id':1}]}";
    for failed in ["{'error':'busy'}", "{'n':2,'in':[],'error':{'code':429}}", "{'in':null,'error':1}"] {
        for content in [format!("[{page},\n{failed}]"), format!("[\n{failed},{page}]")] {
            json(&content, "--records=*.in").1.fails(3, &["1.json:2", r#"the member "error""#, "--all-rows"]);
            assert_eq!(records(&json(&content, "--records=*.in --all-rows").0), "{'id':1}");
        }
    }
    json(&format!("{page}\n{{'in':[],'error':1}}"), "--records=in").1.fails(3, &["1.json:2", "error"]);
    for empty in ["{'n':2}", "{'n':2,'in':[]}", "{'in':[],'error':null}"] {
        assert_eq!(records(&json(&format!("[{page},{empty}]"), "--records=*.in").0), "{'id':1}");
    }
}

#[test]
fn an_empty_page_has_no_records_and_a_failed_one_is_refused() {
    let (page, options) = ("{'a':[{'n':2,'in':[{'id':1}]}]}", "--records=a.*.in --parent-field=n");
    for empty in ["{'a':[]}", "{'a':{}}", "{'a':[{'in':[]}]}"] {
        reads(&format!("{empty}\n{page}\n{empty}"), options, "{'n':2,'id':1}");
    }
    for failed in ["{}", "{'a':null}", "{'a':[{'error':'busy'}]}"] {
        json(&format!("{page}\n{{'a':[]}}\n{failed}"), options).1.fails(3, &["1.json:3", "found none"]);
    }
    let sandbox = json("[{'in':[{'id':1}]}]", "--records=*.in").0;
    let last = sandbox.file("last.json", "[]").display().to_string();
    publish(&sandbox, "2.json", r#"[{"in":[{"id":1},{"id":2}]}]"#, &[&last, "--records=*.in"]).succeeds();
    sandbox.run("publish", &[&last, "--records=*.in"]).fails(3, &["has no records"]);
    assert_eq!(records(&sandbox), "{'id':1}{'id':2}");
}

#[test]
fn a_key_that_only_the_parent_has_is_advised_as_a_parent_field() {
    let content = "{'id':'page','a':[{'id':'x','in':[{'n':1}]}]}";
    for path in ["--records=a.*.in", "--records=.a[].in[]"] {
        let field = pasted(&json(content, path).1, "add the parent field ");
        reads(content, &format!("{path} --parent-field={}", field[0]), "{'id':'x','n':1}");
    }
    json("[{'sku':'A','in':[{'id':1}]},{'sku':'B','in':[{'id':1}]}]", "--records=*.in")
        .1
        .fails(3, &["a parent field such as '*.sku'"]);
}
