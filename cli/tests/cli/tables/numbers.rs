//! Numbers, bools and nulls in the spellings of people.

use super::{dataset, first, is_unchanged, publish, reads, records};

#[test]
fn points_between_thousands_are_not_decimal_points() {
    let german = "id;stock;price;code\n1;2.500;1.024,50;1.5\n2;8;-3,25;1.200\n3;1 000 000;7;x\n";
    let numbers = "{'id':1,'stock':2500,'price':1024.5,'code':'1.5'}{'id':2,'stock':8,'price':-3.25,'code':'1.200'}\
                   {'id':3,'stock':1000000,'price':7.0,'code':'x'}";
    reads(german, &["--decimal-comma"], numbers, &[]);
    let texts = "{'id':1,'a':'2.500','b':'3,5'}{'id':2,'a':'8','b':'4'}";
    reads(
        "id;a;b\n1;2.500;3,5\n2;8;4\n",
        &[],
        texts,
        &["column a stays Text", "\"2.500\"", "\"3,5\"", "--decimal-comma"],
    );
    reads("id;a\n1;2.500\n", &["--column=a=Float64"], "{'id':1,'a':2.5}", &[]);
    reads("id;a\n1;2.500\n2;0.75\n", &[], "{'id':1,'a':2.5}{'id':2,'a':0.75}", &[]);
    reads("id,a\n1,2.500\n", &[], "{'id':1,'a':2.5}", &[]);
}

#[test]
fn the_note_on_a_decimal_comma_says_that_a_published_column_keeps_its_type() {
    let content = "id,price\nA,\"1.200,50\"\n";
    let (sandbox, result) = first("1.csv", content, &[]);
    result.fails(0, &["--decimal-comma", "already published as Text keeps its type"]);
    is_unchanged(publish(&sandbox, "2.csv", content, &["--decimal-comma"]));
}

#[test]
fn a_comma_before_three_digits_may_separate_thousands() {
    for (cell, is_ambiguous) in [("1,250", true), ("1,25", false)] {
        let result = publish(&dataset("id,a\n1,7\n"), "2.csv", format!("id,a\n1,\"{cell}\"\n"), &[]);
        result.fails(3, &[cell, "--decimal-comma"]);
        assert_eq!(result.stderr.contains("separates thousands"), is_ambiguous, "{result:?}");
    }
}

#[test]
fn decimals_may_have_a_decimal_comma() {
    let content = "id;small;large\n1;1.024,5;98.765.432.109.876.543,21\n";
    let options = ["--decimal-comma", "--column=small=decimal(9,2)", "--column=large=decimal(20,2)"];
    let (sandbox, result) = first("1.csv", content, &options);
    result.succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'small':1024.5,'large':'98765432109876543.21'}");
    is_unchanged(publish(&sandbox, "2.csv", content, &["--decimal-comma"]));
}

#[test]
fn a_known_number_shows_its_ambiguous_cell() {
    let sandbox = dataset("id;stock;price\n1;500;0.5\n");
    for cell in ["2.500", "2.000", "2,5"] {
        let refused = publish(&sandbox, "2.csv", format!("id;stock;price\n1;{cell};1\n"), &[]);
        refused.fails(3, &["2.csv:2: field stock", cell, "--decimal-comma"]);
        assert!(!refused.stderr.contains("--widen"), "{refused:?}");
    }
    publish(&sandbox, "2.csv", "id;stock;price\n1;5;1.5\n", &["--decimal-comma"])
        .fails(3, &["field price", "\"1.5\""]);
    publish(&sandbox, "2.csv", "id;stock;price\n1;5;1.500\n", &[])
        .fails(0, &["\"1.500\"", "--decimal-comma"]);
    publish(&sandbox, "2.csv", "id;stock;price\n1;2.000;1,5\n", &["--decimal-comma"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'stock':2000,'price':1.5}");
    publish(&sandbox, "2.csv", "id;stock;price\n1;2.500;1\n", &["--widen"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'stock':'2.500','price':1.0}");
}

#[test]
fn digits_and_codes_are_not_lost_without_a_word() {
    let long = "id,a\n1,98765432109876543.21\n";
    reads(long, &[], "{'id':1,'a':'98765432109876543.21'}", &["--column a=Float64"]);
    publish(&dataset("id,a\n1,0.5\n"), "2.csv", long, &[]).fails(0, &["98765432109876543.21", "is rounded"]);
    reads("id,a\n1,0.00012345678901234567000\n", &[], "{'id':1,'a':0.00012345678901234567}", &[]);
    reads(
        "id,a\n1,2.20\n2,2.2\n",
        &[],
        "{'id':1,'a':2.2}{'id':2,'a':2.2}",
        &["\"2.20\" and \"2.2\"", "--column a=Text"],
    );
    reads("id,a\n1,3\n2,3.0\n", &[], "{'id':1,'a':3.0}{'id':2,'a':3.0}", &["--column a=Text"]);
    reads("id,a\n1,7E2\n", &[], "{'id':1,'a':700.0}", &["\"7E2\"", "--column a=Text"]);
    reads("id,a\n1,4.50\n2,4.50\n3,0.5\n", &[], "{'id':1,'a':4.5}{'id':2,'a':4.5}{'id':3,'a':0.5}", &[]);
    reads("id,a\n1,$5\n2,\"1,200.50\"\n", &[], "{'id':1,'a':'$5'}{'id':2,'a':'1,200.50'}", &["\"$5\""]);
}

#[test]
fn other_spellings_count_where_a_number_or_bool_is_expected() {
    let content = "id,on,ratio\n1,t,.25\n2,No,+2.\n3,1,-inf\n";
    let typed = "{'id':1,'on':true,'ratio':0.25}{'id':2,'on':false,'ratio':2.0}{'id':3,'on':true,'ratio':'-Infinity'}";
    reads(content, &["--column=on=Bool", "--column=ratio=Float64"], typed, &[]);
    reads("id,on,phone\n1,t,+4930\n", &[], "{'id':1,'on':'t','phone':'+4930'}", &[]);
    let sandbox = dataset("id,stock\n1,40\n2,-7\n");
    is_unchanged(publish(&sandbox, "2.csv", "id,stock\n1.0,40.00\n2,−7 \n", &[]));
    publish(&sandbox, "2.csv", "id,stock\n1,040\n", &[]).fails(3, &["the cell is \"040\""]);
    publish(&sandbox, "2.csv", "id,stock\n1,40.5\n", &[]).fails(3, &["--widen", "the cell is \"40.5\""]);
}

#[test]
fn a_word_for_null_can_be_limited_to_a_column() {
    let content = "id,land,farms\n1,\"NA\",NA\n2,KE,12\n";
    let rest = "'farms':null}{'id':2,'land':'KE','farms':12}";
    reads(content, &["--null=farms=NA"], &format!("{{'id':1,'land':'NA',{rest}"), &[]);
    reads(
        content,
        &["--null=NA"],
        &format!("{{'id':1,'land':null,{rest}"),
        &["column land", "--null COLUMN=NA"],
    );
    first("1.csv", content, &["--null=farm=NA"]).1.fails(0, &["has no column farm,"]);
}

#[test]
fn a_point_before_three_digits_gets_a_note_between_tabs() {
    reads(
        "id\ta\n1\t2.750\n2\t8\n",
        &[],
        "{'id':1,'a':2.75}{'id':2,'a':8.0}",
        &["\"2.750\"", "--decimal-comma"],
    );
    reads("id\ta\n1\t2.750\n", &["--column=a=Float64"], "{'id':1,'a':2.75}", &[]);
    for other in ["0.125", "1234.125", "2.5"] {
        let expected = format!("{{'id':1,'a':2.75}}{{'id':2,'a':{other}}}");
        reads(&format!("id\ta\n1\t2.750\n2\t{other}\n"), &[], &expected, &[]);
    }
    let (sandbox, later) = (dataset("id,a\n1,7\n"), "id\ta\n1\t2.750\n");
    publish(&sandbox, "2.tsv", later, &[]).fails(3, &["found \"2.750\": if the point separates thousands"]);
    publish(&sandbox, "2.tsv", later, &["--widen"]).fails(0, &["\"2.750\"", "--decimal-comma"]);
}

#[test]
fn a_key_of_whole_floats_names_the_type_for_them() {
    first("1.csv", "id\n4.0\n", &[]).1.fails(3, &["--column id=Int64"]);
    reads("id\n4.0\n", &["--column=id=Int64"], "{'id':4}", &[]);
}
